"""Every condition, setting and field that sacctmgr, sacct, sreport, sshare and sprio take, a word or two each.

As in test_accounting.py, what the clients print is kept in accounting.options.expected, accounting.history.expected and accounting.shares.expected, made
with Debian's slurmdbd and slurmctld.
"""

import re
import shlex
import unittest

from harness.accounted import Accounted, AsSlurmdbd, cleaned, transcript
from harness.cluster import main, wait_for
from harness.past import BEGIN, accounts, feed

# What may be listed, of anything; numbers of the database are its own.
FIELDS = "format=" + ",".join("""
Account ActionRaw Action Actor AdminLevel Allowed Associations TRES Classification ClusterNodes Clusters Coordinators ControlHost Count CountAllowed
CountUsed CPUCount DefaultAccount DefaultQOS DefaultWCKey Description Duration EventRaw Event Features Federation FedState FedStateRaw Flags GraceTime
GrpCPUs GrpCPUMins GrpCPURunMins GrpTRES GrpTRESMins GrpTRESRunMins GrpJobs GrpJobsAccrue GrpMemory GrpNodes GrpSubmitJobs GrpWall Info ServerType
MaxCPUMinsPerJob MaxCPURunMinsPerUser MaxCPUsPerJob MaxCPUsPerUser MaxTRES MaxTRESPerNode MaxTRESMinsPerJob MaxTRESRunMinsPerAccount
MaxTRESRunMinsPerUser MaxTRESPerAccount MaxTRESPerUser MaxJobs MaxJobsAccrue MaxJobsAccruePerAccount MaxJobsAccruePerUser MaxJobsPerAccount
MaxJobsPerUser MaxNodesPerJob MaxNodesPerUser MinPrioThreshold MaxSubmitJobs MaxSubmitJobsPerAccount MaxSubmitJobsPerUser MaxWallDurationPerJob
MinCPUsPerJob MinTRESPerJob Name NodeCount NodeInx NodeNames Organization ParentName Partition PluginIDSelect PreemptMode Preempt PreemptExemptTime
Priority Problem QOSLevel QOSRAWLevel Reason RPC Server Share StateRaw State TimeStamp TimeEligible TimeEnd TimeStart TimeSubmit Type UnusedWall
UsageFactor UsageThreshold LimitFactor Allocated User WCKeys Where""".split())

BEGINNING = """
add qos high,low priority=10
add account science description=research organization=uni fairshare=5
add account physics,chemistry parent=science
add user daemon,games account=physics,chemistry
add user mail account=physics wckey=red defaultwckey=red
add user daemon wckey=green,blue
add user games account=chemistry partition=debug
list user format=user,defaultaccount,defaultwckey,admin
"""

ASSOCS = """
id=4,5; account=physics; parent=science; partition=debug; user=games; user=; onlydefaults; qos=high; defaultqos=normal; account=science withsub;
account=nothere; wopinfo; woplimits; wolimits; withrawqoslevel; tree; nonsense; nonsense=3
"""
ACCOUNTS = "physics; description=research; organization=uni; withassoc withcoord; withassoc user=games; withassoc woplimits; withdeleted; nonsense=3"
USERS = """
games; adminlevel=operator; adminlevel=none; adminlevel=foo; defaultaccount=chemistry; defaultaccount=nothere; defaultwckey=red; wckeys=blue; withassoc;
withassoc withrawqoslevel; withcoord; cluster=nowhere; nonsense=3
"""
OTHERS = """
qos normal,low format=name; qos id=1,3 format=name; qos description=high format=name; qos preemptmode=cancel format=name; qos preemptmode=cluster format=name;
cluster classification=capacity; cluster rpc=1; cluster pluginidselect=1; wckey name=red; wckey user=daemon; wckey id=1; wckey cluster=nowhere;
cluster flags=registered format=cluster; cluster wolimits format=cluster,share,grpjobs; tres type=cpu; tres id=1,2; tres name=disk;
wckey user=daemon withdeleted; wckey start=2025-01-30 end=2025-01-31; account withassoc withrawqoslevel format=account,user,qosraw; problem; problem account=science; problem user=games; problem tree
"""
LIMITS = """
fairshare=3 fairshare=parent grpcpumins=100 grpcpurunmins=50 grpcpus=8 grpjobs=4 grpjobsaccrue=5 grpmemory=4000 grpnodes=3 grpsubmitjobs=6
grptres=cpu=5,mem=100 grptres=mem=-1 grptres+=node=2 grptres=gres/gpu=3 grptresmins=cpu=10 grptresrunmins=cpu=10 grpwall=60 maxcpumins=30
maxcpurunmins=31 maxcpus=9 maxjobs=3 maxjobs=abc maxjobsaccrue=4 maxnodes=2 minpriothresh=10 maxsubmitjobs=5 maxtres=cpu=3,node=1 maxtrespernode=cpu=2
maxtresmins=cpu=5,mem=7 maxtresrunmins=cpu=6 maxwall=90:30 maxwall=-1 priority=5 qoslevel=normal,high qoslevel-=normal qoslevel+=low qos=nothere
defaultqos=high defaultqos=nothere grpjobs=-1 rawusage=5 rawusage=0 nonsense=3
"""
CLUSTER = """
classification=capability classification=foo features=big features+= federation=nothere fedstate=foo fairshare=7 grpcpus=8 grpjobs=4 grpsubmitjobs=6 grptres=cpu=5,mem=100
grptresmins=cpu=10 grptresrunmins=cpu=10 grpwall=60 maxjobs=3 maxsubmitjobs=5 maxtres=cpu=3,node=1 maxtrespernode=cpu=2 maxtresmins=cpu=5 maxwall=90:30
qoslevel=normal,high defaultqos=high maxjobs=-1 maxtres=cpu=-1 nonsense=3
"""
QOS = """
description=better flags=DenyOnLimit flags+=EnforceUsageThreshold,NoReserve flags-=NoReserve flags=PartitionMaxNodes,PartitionMinNodes,OverPartQOS
flags+=RequiresReservation,NoDecay,UsageFactorSafe flags=nonsense gracetime=30 grpcpumins=4 grpcpurunmins=5 grpcpus=6 grpjobs=7 grpjobsaccrue=8
grpmemory=90 grpnodes=10 grpsubmitjobs=11 grptresmins=cpu=100 grptresrunmins=cpu=50,mem=5 grpwall=120 limitfactor=2.5 maxcpumins=12 maxcpus=13
maxcpusperuser=14 maxjobsaccruepa=15 maxjobsaccruepu=16 maxjobspa=17 maxjobspu=18 maxnodes=19 maxnodesperuser=20 maxsubmitjobspa=21
maxsubmitjobspu=22 maxtresperaccount=cpu=23 maxtrespernode=cpu=25 maxtresrunminspa=cpu=28 maxtresrunminspu=cpu=29 maxwall=30 mincpus=31
minpriothresh=32 preemptmode=requeue preemptmode=cancel,within preemptmode=foo preempt=normal preempt+=low preempt-=normal preempt=high
preemptexempttime=60 priority=77 usagefactor=0.5 usagethreshold=0.2 maxtresperuser=cpu=-1 rawusage=0 rawusage=5 nonsense=1
"""
ENDING = """
modify account where name=physics set description=d2 organization=o2
modify account where organization=o2 set maxjobs=50
modify account where description=d2 set maxjobs=49
modify account where parent=science set maxjobs=51
modify user where defaultaccount=chemistry set maxjobs=45
modify user where partition=debug set maxjobs=47
modify user where wckeys=blue set maxjobs=48
modify qos where id=1 set priority=4
modify qos set priority=6
add coordinator account=physics user=mail
modify user where name=mail set newname=gamer
list wckey user=gamer format=wckey,user
list account physics withcoord format=account,coordinators
modify user where name=gamer set newname=mail
modify user where name=games set adminlevel=foo
modify user where defaultwckey=red set defaultaccount=physics
modify user where defaultwckey=nothere set adminlevel=admin
modify user set adminlevel=none
list user format=user,admin
games: modify user games set defaultqos=low
games: modify user games set defaultaccount=physics
games: modify user games set maxjobs=1000
games: list assoc user=games format=account,partition,maxjobs,defaultqos
games: list problem
games: remove coordinator account=physics user=mail
daemon: list stats
daemon: add coordinator account=science user=games
remove coordinator user=mail
list transaction account=chemistry format=action,actor,where
list transaction user=mail format=action,actor,where
list transaction actor=games withassoc format=action,account,user
list transaction 'action=Add Users' format=action,where
list transaction id=3,4 format=action,where
list transaction action=foo
list transaction format=id,action,actor,where
add cluster far classification=capacity
list cluster classification=capacity format=cluster,class
remove cluster where classification=capacity
list cluster withdeleted format=cluster
remove account chemistry
list user format=user,defaultaccount
remove user where defaultwckey=nothere
remove user where defaultaccount=physics
remove account where organization=o2
remove qos where description=better
list assoc withdeleted format=account,user,partition
archive load
archive foo
clear foo
roll now foo bar quux
dump
load file=/nothere
modify job set comment=x
add
modify
remove
list
list transaction 'action=Remove Clusters,Remove Accounts,Remove Users' format=action,actor,where
list transaction 'action=Remove WCKeys,Remove Account Coords' format=action,actor,where
"""


def lines_of(text):
    return [line for line in text.strip().splitlines() if line]


def conditions(kind, text, suffix=""):
    return [f"list {kind} {' '.join(each.split())}{suffix}" for each in text.split(";") if each.strip()]


OPTIONS = [
    *lines_of(BEGINNING),
    *conditions("assoc", ASSOCS, " format=account,user,partition,parentname,share,qos,defaultqos"),
    *conditions("account", ACCOUNTS), *conditions("user", USERS), *(line.replace("list  ", "list ") for line in conditions("", OTHERS)),
    *(f"modify account where name=physics set {each}" for each in LIMITS.split()),
    *(f"modify user where name=games account=chemistry set {each}" for each in LIMITS.split()),
    *(f"modify cluster where name=local set {each}" for each in CLUSTER.split()),
    *(f"modify qos where name=high set {each}" for each in QOS.split()),
    *(f"list {each} {FIELDS}" for each in ("account withassoc", "assoc", "cluster", "qos", "user withassoc", "wckey", "tres", "problem")),
    *lines_of(ENDING),
]


def job(number, **values):
    """An hour of the third day, of daemon's in physics, on n1."""
    start = BEGIN + 50 * 3600 + number * 60
    usual = {"submit": start - 60, "start": start, "end": start + 3600, "uid": 1, "gid": 1, "account": "physics", "cpus": 4, "tres": "1=4,2=4000,4=1,5=4",
             "nodes": "n1", "inx": 0, "step": 1}
    return f"job id={number} " + " ".join(f"{name}={value}" for name, value in (usual | values).items() if value is not None)


def history(assocs):
    daemon, games, chemistry = (assocs[each] for each in (("physics", "daemon"), ("physics", "games"), ("chemistry", "games")))
    theirs = {"assoc": games, "uid": 5, "gid": 60}
    jobs = [{"name": "alpha"}, {"name": "beta", **theirs}, {"name": "gamma", "partition": "long", "qos": 2}, {"name": "delta", "limit": 10, "state": 6},
            {"nnodes": 4, "nodes": "n[1-4]", "inx": "0-3", "cpus": 16, "tres": "1=16,2=16000,4=4,5=16"}, {"nnodes": 2, "nodes": "n[2-3]", "inx": "1-2"},
            *({"state": state, "exit": 256 if state == 5 else 0} for state in (4, 5, 7, 8, 9, 10, 11)), {"wckey": "red"},
            {"start": 0, "end": None, "nodes": None, "inx": None, "tres": None, "nnodes": 0, "step": 0, "name": "waits"},
            {"start": 0, "state": 4, "nodes": None, "inx": None, "tres": None, "nnodes": 0, "step": 0, "name": "never"},
            {"end": None, "name": "runs"}, {"limit": 4294967295}, {"account": "chemistry", "assoc": chemistry, "uid": 5, "gid": 60}, {"resv": 1}]
    lines = [f"tres time={BEGIN} tres=1=64,2=256000,4=8,5=64 nodes=n[1-8]",
             f"down node=n2 time={BEGIN + 3600} tres=1=8,2=32000,5=8 reason=Broken~fan", f"up node=n2 time={BEGIN + 9000}",
             f"down node=n3 time={BEGIN + 90000} tres=1=8,2=32000,5=8 reason=lost",
             f"reserve id=1 name=lecture start={BEGIN + 180000} end={BEGIN + 190800} tres=1=16 nodes=n[5-6] inx=4-5 assocs={daemon}",
             f"reserve id=2 name=repair start={BEGIN + 200000} end={BEGIN + 203600} tres=1=8 nodes=n7 inx=6 flags=1 assocs={daemon}"]
    lines += [job(number, **{"assoc": daemon, **each}) for number, each in enumerate(jobs, 1)]
    lines += [job(30 + task, assoc=daemon, array=30, task=task, name="array") for task in (1, 2)]
    lines += [job(50 + offset, assoc=daemon, het=50, offset=offset, name="het") for offset in (0, 1)]
    lines.append(job(60, assoc=daemon, suspend=BEGIN + 51 * 3600 + 600, resume=BEGIN + 51 * 3600 + 1200))
    return "\n".join(lines) + "\n"


JOBS = """
-A physics; -A nothere; -D; -j 1,2 -X; -j 1.batch; -j 1.0; -j 30; -j 30_2; -j 99; -j abc; -g 60; -g nothere; -i 1 -X; -i 2-4 -X; -I 4 -X; -I 5-20 -X; -I x;
-k 5 -K 10; -K 10; -N n1 -X; -N n[2-3]; -N n7; -q high; -q nothere; -r long; -r none; -s CD -X; -s F; -s F,TO,NF -X; -s PD; -s R; -s CA -X; -s OOM; -s DL; -s BF; -s PR;
-s foo; -u games; -u 5; -u nobodyhere; -W red; -W nothere; --name=alpha,beta; --name=nothere; -C gpu; -F SchedMain; -F foo; -T -s R; --whole-hetjob=yes -j 1;
--whole-hetjob=yes -X -j 50+1; --whole-hetjob=yes -X -j 51; -X -j 51; --whole-hetjob=yes -X -u games; --whole-hetjob=foo;
-s S -X; -s S -X -S 2025-02-01T03:05 -E 2025-02-01T03:15; -s S -X -S 2025-02-01T03:30 -E 2025-02-01T03:40; --units=x; -B -j 1; --env-vars -j 1; -B; -t xyz; -x 99999; -x abc; -b -j 1; -c; -L -X -j 1; --local -X -j 1; --federation -X -j 1;
--noconvert -j 5 -o jobid,reqmem,alloctres; --units=K -j 5 -o jobid,reqmem,alloctres; -R None -X; --use-local-uid -X -u games; --delimiter=, -j 1
"""
EVENTS = """
all_time; event=node all_time; event=cluster all_time; event=foo; nodes=n2 all_time; nodes=n7 all_time; reason=broken all_time; state=down all_time;
state=idle all_time; state=foo; user=root all_time; user=5 all_time; mincpus=8 all_time; mincpus=9 maxcpus=64 all_time; condflags=open all_time; condflags=open;
start=2025-01-30T02:00:00 end=2025-01-30T02:10:00; nonsense=3
"""
RESERVATIONS = "name=lecture; names=lecture,repair; id=2; id=77; nodes=n5; nodes=n7; nodes=n1; cluster=nowhere; nonsense=4"
SPAN = "start=2025-01-30 end=2025-02-03"
REPORTS = """
cluster utilization format=cluster,tresname,allocated,down,idle,planned,reported,count,over,planneddown; cluster utilization -t percent;
cluster accountutilizationbyuser format=account,login,proper,used,energy,tresname,cluster; cluster accountutilizationbyuser users=games tree;
cluster accountutilizationbyuser accounts=nothere; cluster userutilizationbywckey wckeys=red; cluster userutilizationbyaccount users=games;
cluster utilization nonsense=3; cluster utilization format=foo; job sizesbyaccount acctasparent; job sizesbyaccount flatview printjobcount;
job sizesbyaccount accounts=physics,chemistry; job sizesbyaccount gid=60; job sizesbyaccount grouping=individual; job sizesbyaccount jobs=1,2;
job sizesbyaccount nodes=n1; job sizesbyaccount partitions=long; job sizesbyaccount users=games; job sizesbyaccountandwckey wckeys=red;
job sizesbywckey wckeys=nothere; reservation utilization names=lecture; reservation utilization nodes=n7; reservation utilization flags=maint;
reservation utilization format=allocated,cluster,end,flags,idle,name,nodes,reservationid,start,totaltime,trescount,tresname,trestime;
job sizesbyaccount format=cluster,account,duration,jobcount,nodecount,trescount; job sizesbyaccount associations=99999; job sizesbyaccount foo=3;
cluster wckeyutilizationbyuser; cluster utilization all_clusters; cluster utilization -T all; cluster utilization -T cpu,mem; cluster utilization -T foo;
cluster utilization -t secper; cluster utilization -t minper; cluster utilization -t hourper; cluster utilization -t hours; cluster utilization -t minutes;
cluster utilization -t foo; reservation utilization ids=2; reservation utilization foo; user topusage format=accounts,cluster,energy,login,proper,tresname,used;
user topusage group; user topusage topcount=1; user topusage accounts=chemistry; user topusage users=nobody; user foo; cluster foo
"""


def each_of(text):
    return [" ".join(each.split()) for each in text.split(";") if each.strip()]


HISTORY = [
    "sacct -o jobid,jobname,user,account,partition,qos,state,start,end,alloctres,nodelist,exitcode,timelimit,wckey,reservation",
    *(f"sacct -o jobid,state {each}" for each in each_of(JOBS)),
    "sacct -l -j 1,5", "sacct --json -j 1,5,30", "sacct --yaml -j 2",
    "sacctmgr modify job where jobid=1 set comment=hello derivedexitcode=3", "sacctmgr modify job where jobid=1 set admincomment=adm systemcomment=sys",
    "daemon: sacctmgr modify job where jobid=3 set comment=mine", "games: sacctmgr modify job where jobid=3 set comment=theirs",
    "daemon: sacctmgr modify job where jobid=3 set admincomment=mine", "sacctmgr modify job where user=games set comment=x",
    "sacct -X -o jobid,comment,admincomment,systemcomment,derivedexitcode -j 1,2,3", "sacctmgr modify job where jobid=1 set comment=",
    "sacct -X -o jobid,comment -j 1", "sacctmgr list transaction 'action=Modify Job' format=action,actor,cluster",
    *(f"sacctmgr list event {each} format=cluster,nodename,start,end,state,reason,user,event,tres,clusternodes" for each in each_of(EVENTS)),
    *(f"sacctmgr list reservation {each} start=2025-01-01 end=2025-03-01 format=name,tres,start,end,unused,nodenames,flags" for each in each_of(RESERVATIONS)),
    "sacctmgr modify job where account=chemistry set derivedexitstring=chem", "sacctmgr modify job where wckeys=red set newwckey=blue",
    "sacctmgr modify job where starttime=2025-02-01T02:00:00 endtime=2025-02-01T02:05:00 user=daemon set derivedexitcode=1", "sacctmgr modify job where jobid=99 set comment=x",
    "sacctmgr modify job where jobid=abc set comment=x", "sacctmgr modify job where nonsense=1 set comment=x", "sacctmgr modify job where jobid=1 set nonsense=x",
    "sacctmgr roll 2025-01-30 2025-02-04 0", "sacct -X -o jobid,wckey,comment,derivedexitcode -u daemon,games", "sacctmgr list runaway", *(f"sreport {each} {SPAN}" for each in each_of(REPORTS)),
]


SHARES = """
-a; -l -a; -m -a; -n -a; -p -a; -A science -a; -A science,chemistry; -A nothere; -u games; -u games,mail -l; -u nobodyhere; -U; -U -a; -M local; -M nowhere; -v -u games;
-a -o account,cluster,effectvusage,fairshare,grptresmins,grptresraw,id,levelfs,normshares,normusage,partition,rawshares,rawusage,tresrunmins,user; -a -o foo; --helpformat
"""
PRIORITIES = """
-l; -n; -h; -w; -w -n; -w -l; -j1,3; -j99; -jabc; -p long; -p nothere; -u games; -u 5,1; -u nobodyhere; -S -y; -S u,-Y; -S -i; -S foo; --local; --sibling; --federation; -M local; -M nowhere; -v;
-o "%i %r %u %a %A %b %B %c %f %F"; -o "%i %j %J %N %p %P %q %Q %S %t %T %y %Y"; -o "%.5i|%10r|%.3u"; -o foo; -o %z
"""
WEIGHTS = """PriorityType=priority/multifactor
PriorityCalcPeriod=1
PriorityWeightFairshare=10000
PriorityWeightQOS=1000
PriorityWeightAssoc=500
PriorityWeightPartition=300
PriorityWeightJobSize=200
PriorityWeightTRES=CPU=1000,Mem=2000
PartitionName=long Nodes=ALL PriorityJobFactor=10
PartitionName=debug Nodes=ALL Default=YES PriorityJobFactor=5
"""


def answers(c, lines):
    """What each says of the cluster "past"."""
    text = ""
    for line in lines:
        user, words = line.split(": ", 1) if re.match(r"\w+: ", line) else (None, line)
        program, *rest = shlex.split(words)
        if program == "sacct":
            rest = ["-P", "-a", "-M", "past", "-S", "2025-01-30", "-E", "2025-02-03", *rest]
        elif program == "sreport":
            times = ["-t", rest.pop(rest.index("-t") + 1)] if "-t" in rest else ["-t", "seconds"]
            rest = ["-P", "-M", "past", *times, *(each for each in rest if each != "-t")]
        else:
            at = next((number for number, each in enumerate(rest) if each in ("where", "event", "reservation", "runaway")), len(rest))
            past = [] if "roll" in rest or "transaction" in rest or "cluster=nowhere" in rest else ["cluster=past"]
            rest = ["-i", "-P", *rest[:at + 1], *past, *rest[at + 1:]]
        done = c.try_run(program, *rest, user=user)
        said = re.sub(r"^\w+: (error|fatal)", r"\1", done.stdout + done.stderr if "json" in line else cleaned_of_now(done.stdout + done.stderr), flags=re.M)
        text += f"== {line}\n" + "".join(row.rstrip() + "\n" for row in said.splitlines()) + f"-- {done.returncode}\n"
    return text


def cleaned_of_now(text):
    """Times of the past are compared, those of the test are not."""
    return re.sub(r"20(2[6-9]|[3-9]\d)-\d\d-\d\dT\d\d:\d\d:\d\d", "NOW", text)


class Options(AsSlurmdbd):
    def test_sacctmgr_takes_all_of_them(self):
        with Accounted(1, dbd="TrackWCKey=yes\n", extra="TrackWCKey=yes\n") as c:
            self.compare("options", transcript(c, OPTIONS))

    def test_what_is_over_is_found_by_all_of_them(self):
        with Accounted(1, dbd="TrackWCKey=yes\n", extra="TrackWCKey=yes\n") as c:
            c.sacctmgr("add", "qos", "high")
            feed(c, history(accounts(c)))
            c.sacctmgr("roll", "2025-01-30", "2025-02-04", "0")
            self.compare("history", answers(c, HISTORY))


    def test_shares_and_priorities_in_all_forms(self):
        with Accounted(2, WEIGHTS, enforce="associations,qos", ours=True) as c:
            for line in BEGINNING.strip().splitlines()[:-1]:
                c.sacctmgr(*line.split())
            c.sacctmgr("modify", "account", "science", "set", "qos+=high")
            ranked = lambda: "|0.000000" not in c.run("sshare", "-a", "-P", "-o", "user,fairshare") and "mail" in c.run("sshare", "-a")
            wait_for(ranked, 90, "ranks")  # Slurm's come with the next PriorityCalcPeriod
            c.run("scontrol", "update", "partition=debug", "state=down")
            c.run("scontrol", "update", "partition=long", "state=down")
            asked = (("daemon", "-n2"), ("games", "-plong", "--mem=100"), ("games", "--qos=high"), ("mail", "--nice=50", "-N2"), ("daemon", "-pdebug,long"))
            jobs = [c.submit(*words, "-o", "/dev/null", user=user) for user, *words in asked]
            wait_for(lambda: len(c.run("sprio", "-h").splitlines()) == 6, 60, "all jobs in the queue")
            text = ""
            for program, lines in (("sshare", SHARES), ("sprio", PRIORITIES)):
                for line in each_of(lines):
                    words = shlex.split(re.sub(r"-j1,3", f"-j{jobs[0]},{jobs[2]}", line))
                    done = c.try_run(program, *(["-P"] if program == "sshare" and "-p" not in words else []), *words)
                    said = re.sub(r"^(\s*)(\d+)\b", lambda found: f"job{jobs.index(found[2])}" if found[2] in jobs else found[0], done.stdout, flags=re.M)
                    text += f"== {program} {line}\n{said}{cleaned(done.stderr)}-- {done.returncode}\n"
            self.compare("shares", text)


if __name__ == "__main__":
    main()
