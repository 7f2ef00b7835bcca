"""Every key of `scontrol update` for jobs, nodes and partitions, with right and wrong values, on our controller and on Debian's
with the same configuration: what is said, the exit code, and what is shown afterwards. What may differ is named here with the
reason, and in docs/reference/differences.md."""

import re

from harness.cluster import fields, main, wait_for
from harness.compared import Compared, GRES_CONF, settled

# ReturnToService: a node that was set down stays so, also when it answers between two lines of a test.
EXTRA = """GresTypes=gpu,net
NodeName=DEFAULT CPUs=8 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=4096 TmpDisk=1000 Feature=fast,big Gres=gpu:tesla:2,net:4
PartitionName=debug Nodes=ALL Default=YES MaxTime=INFINITE State=UP OverSubscribe=YES:4
PartitionName=short Nodes=n[1-2] MaxTime=30 DefaultTime=10 PriorityTier=5
PartitionName=shut Nodes=n3 State=DOWN Hidden=YES RootOnly=YES AllowAccounts=a,b
PartitionName=last Nodes=n3 State=UP
Licenses=lic:4,other:2
AllowSpecResourcesUsage=YES
SlurmdTimeout=60
ReturnToService=0
"""

# Of a job that waits for another day. OTHER is a job that is held.
WAITING = """
account=a
qos=normal
qos=
name=other
reqnodes=2
reqprocs=2
admincomment=words
arraytaskthrottle=3
arraytaskthrottle=-3
burstbuffer=words
burstbuffer=
clusters=x
clusterfeatures=x
comment=words
contiguous=yes
contiguous=no
corespec=1
corespec=-1
corespec=*
threadspec=1
cpuspertask=2
cpuspertask=99
cpuspertres=gpu:2
mempertres=gpu:10
tresbind=gpu:closest
tresfreq=gpu:low
tresperjob=gpu:1
tresperjob=gres:gpu:1
trespernode=gres:gpu:1
trespersocket=gres:gpu:1
trespertask=gres:gpu:1
gres=gpu:1
gres=gpu:tesla:2,net:1
gres=gpu:9
gres=none
deadline=now+2days
deadline=2001-01-01
delayboot=10
dependency=afterok:OTHER
dependency=afterany:OTHER:OTHER
dependency=singleton
dependency=after:OTHER+5
dependency=nonsense
dependency=
eligibletime=now+2hours
starttime=now+3hours
endtime=now+1hour
excnodelist=n1
excnodelist=n9
excnodelist=
features=fast
features=fast&big
features=nothing
prefer=big
prefer=nothing
jobname=other
licenses=lic:1
licenses=lic:1,other:2
licenses=lic:9
licenses=nothing
mailtype=END
mailtype=nosuch
mailuser=somebody
mincpusnode=2
mincpusnode=99
minmemorycpu=100
minmemorycpu=0
minmemorynode=100
minmemorynode=999999
mintmpdisknode=10
nodelist=n1
reqnodelist=n1,n2
reqnodelist=n9
nice=5
nice=-5
nice
numcpus=2
numcpus=2-4
numcpus=4-2
numcpus=0
numnodes=2
numnodes=1-2
numnodes=0
numnodes=ALL
numtasks=3
numtasks=0
oversubscribe=yes
oversubscribe=no
shared=2
partition=short
partition=short,debug
partition=debug
partition=nosuch
partition=shut
partition=
priority=5
priority=0
priority=4294967290
reboot=yes
reboot=no
reqsockets=1
reqcores=2
reqthreads=1
requeue=0
requeue=7
reservationname=nosuch
reservationname=
resetaccruetime
sitefactor=5
stdout=/tmp/other
switches=1
switches=1@5
switches=1@500
wait-for-switch=10
tasksPerNode=2
timelimit=5
timelimit=+5
timelimit=-5
timelimit=-500
timelimit=UNLIMITED
timelimit=1-2:03:04
timemin=5
timemin=500
userid=nobody comment=words
wckey=key
workdir=/tmp
endtime=2001-01-01
jobname=a comment=b nice=3 features=fast
timelimit=60 partition=short
numnodes=2 numtasks=4 cpuspertask=2
nosuch=1
""".strip().splitlines()

# Of a job of one core that runs. Slurm without accounting takes no second change of it, so each has its own.
RUNNING = """
admincomment=words
comment=words
contiguous=yes
cpuspertask=2
deadline=now+2days
delayboot=10
dependency=nonsense
dependency=singleton
excnodelist=n1
features=fast
gres=gpu:1
jobname=other
licenses=lic:1
licenses=lic:9
mailtype=END
minmemorynode=100
nice=5
numcpus=2
numtasks=2
partition=debug
partition=nosuch
priority=5
reboot=yes
requeue=0
resetaccruetime
starttime=now+1hour
switches=1
tasksPerNode=2
timelimit=5
timelimit=+5
timemin=5
wckey=key
workdir=/tmp
""".strip().splitlines()

PARTITION = """
maxtime=30
maxtime=UNLIMITED
maxtime=words
cpubind=core
cpubind=off
defaulttime=5
defaulttime=UNLIMITED
maxcpuspernode=2
maxcpuspernode=UNLIMITED
maxnodes=2
maxnodes=UNLIMITED
minnodes=2
minnodes=0
default=yes
default=no
disablerootjobs=yes
disablerootjobs=no
exclusiveuser=yes
exclusiveuser=no
hidden=yes
hidden=no
lln=yes
lln=no
rootonly=yes
rootonly=no
reqresv=yes
reqresv=no
oversubscribe=exclusive
oversubscribe=yes:2
oversubscribe=force
oversubscribe=force:1
oversubscribe=no
overtimelimit=5
overtimelimit=UNLIMITED
preemptmode=requeue
preemptmode=suspend,gang
preemptmode=gang
preemptmode=within
preemptmode=off
priority=7
priorityjobfactor=3
prioritytier=9
state=inactive
state=down
state=drain
state=up
nodes=n1
nodes=n[2-3],n1
nodes=ALL
nodes=
nodes=n3
allowgroups=root
allowgroups=ALL
allowaccounts=a,b
allowaccounts=
denyaccounts=c
denyaccounts=
allowqos=normal
allowqos=ALL
allocnodes=n1
allocnodes=ALL
alternate=debug
alternate=NONE
gracetime=10
defmempercpu=100
defmempernode=200
defmempercpu=0
maxmempercpu=100
maxmempernode=200
maxmempernode=0
jobdefaults=DefCpuPerGpu=2,DefMemPerGpu=10
jobdefaults=nosuch=1
jobdefaults=
tresbillingweights=CPU=1.0,Mem=0.25G
tresbillingweights=CPU=1.0,GRES/gpu=2.0
tresbillingweights=nosuch=1
tresbillingweights=
maxtime=20 defaulttime=30
nosuch=1
""".strip().splitlines()

NODE = """
nodehostname=
nodeaddr=a,b
activefeatures=nothing
features=other
features=
availablefeatures=fast,big,more
cpubind=core
cpubind=off
extra=words
extra=
weight=5
weight=2k
weight=1
comment=words
comment=
reason=words
state=drain
state=drain reason=a
reason=b
state=undrain
state=fail reason=c
state=undrain
state=fail reason=c
state=resume
state=resume
state=allocated
state=mixed
state=power_down
state=power_up
state=power_down_asap
state=power_down_force
state=noresp
state=resume
state=cancel_reboot
state=down reason=d
state=drain reason=e
state=undrain
state=resume
state=future
state=future
state=idle
state=resume
nosuch=1
""".strip().splitlines()

KEPT = "memory that follows from the number of CPUs is shown as it will be; Slurm shows what it was"
BILLED = {"TRES": KEPT}
PARTLY = "Slurm keeps the part that it had done when it found the fault"
# What need not agree for a line, each with its reason.
ALLOWED = {
    "numcpus=2": BILLED, "numcpus=2-4": BILLED, "mincpusnode=2": BILLED, "minmemorycpu=0": BILLED, "minmemorynode=100": BILLED,
    "minmemorycpu=100": BILLED, "cpuspertask=2": BILLED, "cpuspertask=99": BILLED,
    "mincpusnode=99": {"MinCPUsNode": PARTLY, "NumCPUs": PARTLY}, "partition=shut": {"Partition": PARTLY},
    "timelimit=60 partition=short": {"Partition": PARTLY},
}


class EveryUpdate(Compared):
    extra, gres = EXTRA, GRES_CONF

    def same(self, what, ours, theirs):
        """Of texts, or of fields by name."""
        allowed = ALLOWED.get(what.split(": ")[-1], {})
        if isinstance(ours, dict):
            ours, theirs = ({key: value for key, value in each.items() if key not in allowed} for each in (ours, theirs))
        super().same(what, ours, theirs)

    def update_jobs(self, lines, *options, user=None, running=False):
        """Each line changes a job of its own."""
        answers, records = [], []
        for cluster in self.both:
            jobs = [cluster.submit("-t", "20", "-o", "/dev/null", "--wrap", "sleep 300", *options, user=user) for _ in lines]
            if running:
                wait_for(lambda: len(cluster.squeue("%i", "-t", "R")) == len(jobs), 60, "running jobs")
            answers.append([self.said(cluster.try_run("scontrol", "update", "jobid=" + job, *line.replace("OTHER", "1").split(), user=user), job)
                            for line, job in zip(lines, jobs)])
            found = {record["JobId"]: record for record in map(fields, cluster.run("scontrol", "-o", "show", "job").splitlines())}
            records.append([self.shown(found[job], job) for job in jobs])
        for line, *of_both in zip(lines, *answers):
            self.same("said: " + line, *of_both)
        for line, *of_both in zip(lines, *records):
            self.same("job: " + line, *of_both)

    @staticmethod
    def shown(record, job):
        # Reason and times of waiting are those of the scheduler's last look, a place is any that is free.
        other = ("JobId", "Priority", "AccrueTime", "LastSchedEval", "Scheduler", "Reason", "NodeList", "BatchHost", "RunTime",
                 "PreemptEligibleTime", "Power", "AllocNode:Sid", "StartTime", "EndTime", "SubmitTime")
        return {key: re.sub(r"(?<!\d)%s$" % job, "JOB", settled(value)) if key == "Dependency" else settled(value)
                for key, value in record.items() if key not in other}

    def test_waiting_jobs(self):
        self.update_jobs(WAITING, "--begin=now+1day")

    def test_waiting_jobs_as_their_owner(self):
        self.update_jobs(WAITING, "--begin=now+1day", user="nobody")

    def test_running_jobs(self):
        self.update_jobs(RUNNING, "-s", "-n1", "--mem=10", running=True)

    def test_running_jobs_as_their_owner(self):
        self.update_jobs(RUNNING, "-s", "-n1", "--mem=10", user="nobody", running=True)

    def test_partitions(self):
        for line in PARTITION:
            said, shown = [], []
            for cluster in self.both:
                said.append(self.said(cluster.try_run("scontrol", "update", "partitionname=last", *line.split())))
                shown.append(cluster.partition("last"))
                # Slurm counts what a partition bills when nodes change; test_tres.py compares that.
                shown[-1]["TRES"] = re.sub(",billing=.*", "", shown[-1]["TRES"])
            self.same("said: " + line, *said)
            self.same("partition: " + line, *shown)
        for cluster in self.both:
            cluster.run("scontrol", "update", "partitionname=debug", "default=yes")
        for words in (["create", "partitionname=made"], ["create", "partitionname=made"], ["create", "partitionname=all", "nodes=ALL"],
                      ["-o", "show", "partition"], ["delete", "partitionname=made"], ["delete", "partitionname=all"]):
            self.same(" ".join(words), *(self.said(cluster.try_run("scontrol", *words)) for cluster in self.both))

    def test_nodes(self):
        for line in NODE:
            said, shown = [], []
            for cluster in self.both:
                said.append(self.said(cluster.try_run("scontrol", "update", "nodename=n3", *line.split())))
                record = fields(settled(cluster.try_run("scontrol", "-o", "show", "node", "n3").stdout))
                # A node that is changed is asked whether it is there.
                record["State"] = record.get("State", "").replace("+NOT_RESPONDING", "")
                record.pop("LastBusyTime", None)
                shown.append(record)
            self.same("said: " + line, *said)
            self.same("node: " + line, *shown)
        for words in ("nodename=n[1-2] nodeaddr=a", "nodename=n[1-2] nodeaddr=127.0.0.1,127.0.0.2", "nodename=n[1-2] nodeaddr=127.0.0.1,127.0.0.1"):
            self.same(words, *(self.said(cluster.try_run("scontrol", "update", *words.split())) for cluster in self.both))
            self.same(words, *([cluster.node(name)["NodeAddr"] for name in ("n1", "n2")] for cluster in self.both))
        for words in ("n1", "ASAP n1", "nextstate=RESUME reason=words n1", "nextstate=nosuch n1", "ALL", ""):
            self.same("reboot " + words, *(self.said(cluster.try_run("scontrol", "reboot", *words.split())) for cluster in self.both))
            self.same("cancel_reboot", *(self.said(cluster.try_run("scontrol", "cancel_reboot", "n1")) for cluster in self.both))
        for cluster in self.both:
            wait_for(lambda: cluster.run("sinfo", "-hN", "-p", "debug", "-o", "%T").split() == ["idle"] * 3, 60, "idle nodes that answer")


if __name__ == "__main__":
    main()
