"""Every field and filter of `squeue` and `sinfo`, and every filter of `scancel`, on our controller and on Debian's with the same
configuration and the same jobs. What may differ is named here with the reason."""

import collections
import json
import re

from harness.cluster import main, wait_for
from harness.compared import Compared, GRES_CONF

EXTRA = """GresTypes=gpu,net
NodeName=DEFAULT CPUs=8 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=4096 TmpDisk=1000 Feature=fast,big Gres=gpu:tesla:2,net:4
PartitionName=debug Nodes=ALL Default=YES MaxTime=INFINITE State=UP OverSubscribe=YES:4
PartitionName=short Nodes=n[1-2] MaxTime=30 DefaultTime=10 PriorityTier=5
PartitionName=shut Nodes=n3 State=DOWN Hidden=YES RootOnly=YES
Licenses=lic:4,other:2
"""

# In JSON: measured, or of the cluster itself.
OWN = "port slurmd_version cpu_load free_memory current_working_directory".split()

# The jobs that are looked at, with the state in which they stay.
JOBS = (
    ("--hold -J one -A a --comment=words --wckey=key --tmp=10 -t 5 --time-min=2 --nice=5", "PENDING"),
    ("--begin=now+1day -p short -N2 -n4 -c2 --mem-per-cpu=30 -L lic:1 -C fast --contiguous --mail-type=END --delay-boot=5", "PENDING"),
    ("--hold -p short,debug --array=1-5%2 --gpus-per-node=1 --cpus-per-gpu=2 --gpu-bind=closest -J many", "PENDING"),
    ("-w n1 -n2 -J run -t 30 --mem=100 --gres=gpu:1 -L lic:1,other:1 --no-requeue --ntasks-per-node=2 -o /dev/null", "RUNNING"),
    ("-w n2 --exclusive -J run --prefer=big --switches=1@5 --profile=task -S 0 --cores-per-socket=2 -o /dev/null", "RUNNING"),
)

# Moments, durations, paths, and what the scheduler thought last.
MOMENTS = "starttime endtime submittime eligibletime accruetime lastschedeval timeleft timeused pendingtime preempttime deadline " \
          "allocsid workdir command stdout stderr priority prioritylong".split()
SQUEUE_FIELDS = """account container jobid gres batchhost burstbuffer burstbufferstate cluster delayboot mincpus numcpus mintmpdisk
numnodes numtasks endtime dependency feature clusterfeature prefer arrayjobid groupname groupid oversubscribe sockets jobarrayid cores
name threads admin_comment system_comment comment arraytaskid timelimit timeleft minmemory timeused reqnodes nodelist command contiguous
priority partition qos prioritylong reason reasonlist selectjobinfo starttime lastschedeval statecompact state userid username reservation
submittime pendingtime wckey licenses corespec nice schednodes sct workdir accruetime allocnodes allocsid associd batchflag boardspernode
cpus-per-task derivedec eligibletime exit_code origin originraw siblingsactive siblingsactiveraw siblingsviable siblingsviableraw maxcpus
maxnodes network ntpercore ntpernode ntpersocket ntperboard preempttime profile reboot reqswitch requeue resizetime restartcnt sperboard
stderr stdin stdout mintime cpus-per-tres mem-per-tres tres-alloc tres-bind tres-freq tres-per-job tres-per-node tres-per-socket
tres-per-task mcslabel deadline hetjobid hetjoboffset hetjobidset nosuch""".split()
STEP_FIELDS = """cluster container numtasks gres stepid stepname timelimit nodes partition userid username arrayjobid arraytaskid jobid
network numcpus cpufreq resvports stepstate cpus-per-tres mem-per-tres tres-bind tres-freq tres-per-job tres-per-step tres-per-node
tres-per-socket tres-per-task nosuch""".split()
SINFO_FIELDS = """allocmem allocnodes available cluster comment cpus cpusstate cores defaulttime disk extra features features_act groups
gres gresused maxcpuspernode memory nodes nodeaddr nodeai nodeaiot nodehost nodelist partition partitionname preemptmode
priorityjobfactor prioritytier reason root oversubscribe size statecompact statecomplete statelong sockets socketcorethread time
timestamp threads user userlong weight nosuch""".split()

SQUEUE = """

-a
--hide
-r
--array-unique
-A a
-A b
-j JOBS
-j 4711
-j x
-l
-L lic
-L nothing
--me
-n one
-n run,many
-n nosuch
-w n1
-w n[1-2]
-w n9
-p short
-p shut
-p nosuch
-P
-q normal
-R nosuch
-S -i
-S u,-t
-S nosuch
--start
-s
-t all
-t PD
-t r,pending
-t nosuch
-u nobody
-u root,nobody
-u nosuch
-u 0
--noconvert
-M nosuch
--local
--sibling
--federation
""".splitlines()[1:]

SINFO = """

-a
-d
-e
--hide
-l
-n n1
-n n[2-3]
-n n9
-N
-Nl
-p short
-p shut
-p nosuch
-r
-R
-s
-S -P
-S nosuch
-t idle
-t alloc,mix
-t down
-t drain&idle
-t nosuch
-T
--noconvert
-M nosuch
--local
--federation
""".splitlines()[1:]

VARIABLES = """
SQUEUE_ACCOUNT=a squeue
SQUEUE_ALL=1 squeue
SQUEUE_ARRAY=1 squeue
SQUEUE_ARRAY_UNIQUE=1 squeue
SQUEUE_FORMAT=%i|%T|%r squeue
SQUEUE_FORMAT2=jobid,state squeue
SQUEUE_LICENSES=lic squeue
SQUEUE_NAMES=one squeue
SQUEUE_PARTITION=short squeue
SQUEUE_QOS=normal squeue
SQUEUE_SORT=-i squeue
SQUEUE_STATES=PD squeue
SQUEUE_STATES=all squeue
SQUEUE_USERS=nobody squeue
SINFO_ALL=1 sinfo
SINFO_FORMAT=%P|%n sinfo
SINFO_PARTITION=short sinfo
SINFO_SORT=-P sinfo
SLURM_CLUSTERS=nosuch squeue
SLURM_CLUSTERS=nosuch sinfo
""".splitlines()[1:]

# A job that waits is asked to take a signal again and again; that is not waited for. Each line gets three jobs that wait: one of root's, one of nobody's and an array, the numbers of which are ONE, OTHER and ARRAY.
SCANCEL = """
ONE
ONE OTHER
ARRAY
ARRAY_2
ARRAY_[1-2]
ARRAY_7
4711
x
ONE.0
ONE.batch
-n one
--jobname=nosuch
-n one ARRAY
-t R
-t S
-t nosuch
-t CG
-t PD ONE
-t R ONE
-p short
-p nosuch
-p debug OTHER
-q normal
-R nosuch
-u nobody
-u root
-u nosuch
-u nobody ONE
-A a
-A nosuch
--wckey=key
-w n1
-w n9
-s USR1 ONE
-s KILL ONE
-s 9 ARRAY_1
-s nosuch ONE
-b ONE
-b -s TERM ONE
-f ONE
-f -s USR1 ONE
-H ONE
-Q 4711
-Q ONE
-i ONE
-M nosuch ONE
--sibling=x ONE
SCANCEL_STATE=R -u root
SCANCEL_STATE=PD -u root
SCANCEL_NAME=one
SCANCEL_PARTITION=short
SCANCEL_USER=nobody
SCANCEL_VERBOSE=1 ONE

""".splitlines()[1:]


class EveryQuery(Compared):
    extra, gres = EXTRA, GRES_CONF

    def same_of(self, *words, **options):
        """Lines come in any order unless they are sorted by job: clients sort them so that what is equal stands anyhow."""
        answers = []
        for cluster in self.both:
            code, text = self.said(cluster.try_run(*words, **options))
            text = re.sub(r"(?m)^[A-Z][a-z]{2} [A-Z][a-z]{2} .*$", "date", text)
            answers.append((code, sorted(re.sub(r"\b\d+:\d\d\b", "TIME", line) for line in text.splitlines())))
        self.same(" ".join(words), *answers)

    def submit(self):
        jobs = []
        for options, state in JOBS:
            pair = [cluster.submit(*options.split(), "--wrap", "sleep 300") for cluster in self.both]
            self.assertEqual(*pair, "job ids")
            for cluster in self.both:
                cluster.wait_state(pair[0], state)
            jobs.append(pair[0])
        return jobs

    def test_squeue_and_sinfo(self):
        jobs = self.submit()
        for cluster in self.both:
            wait_for(lambda: len(cluster.run("squeue", "-hs", "-o", "%i").splitlines()) == 2, 20, "two steps")
        for field in SQUEUE_FIELDS:
            if field not in MOMENTS:
                self.same_of("squeue", "-a", "-O", "jobid,%s:100" % field)
        for field in STEP_FIELDS:
            self.same_of("squeue", "-s", "-O", "stepid,%s:100" % field)
        for field in SINFO_FIELDS:
            for more in ((), ("-N",)):
                self.same_of("sinfo", *more, "-O", field + ":100")
        for line in SQUEUE:
            self.same_of("squeue", *line.replace("JOBS", ",".join(jobs)).split())
        for line in SINFO:
            self.same_of("sinfo", *line.split())
        for line in VARIABLES:
            self.same_of("env", *line.split())
        for command in ("squeue -h -o %i", "sinfo -h -o %n"):  # again and again, with the time before each
            self.same_of("sh", "-c", f"timeout 3 {command} -i 1 | grep -v : | sort -u")
        self.same_of("squeue", "--me", user="nobody")
        self.same_of("sinfo", user="nobody")
        for command in ("squeue", "sinfo"):
            theirs, ours = [collections.Counter(line for line in self.flat(json.loads(cluster.run(command, "--json")))
                                                if line.split("=")[0].rsplit(".")[-1] not in OWN) for cluster in self.both]
            self.same(command + " --json", sorted(theirs - ours), sorted(ours - theirs))


    def flat(self, value, path=""):
        """A line for each value; what is a moment, or measured, by its kind."""
        if isinstance(value, dict):
            return [line for key in value for line in self.flat(value[key], f"{path}.{key}")]
        if isinstance(value, list):
            return [line for each in value for line in self.flat(each, path + "[]")] or [path + "=[]"]
        return [f"{path}={'moment' if isinstance(value, int) and value > 1_000_000_000 else value}"]


class Scancel(Compared):
    extra, gres = EXTRA, GRES_CONF

    def test_every_filter(self):
        waits = ("--begin=now+1day", "-o", "/dev/null")
        for user, lines in ((None, SCANCEL), ("nobody", SCANCEL[::4])):
            for line in lines:
                answers = []
                for cluster in self.both:
                    numbers = {"ONE": cluster.submit(*waits, "-J", "one", "-A", "a", "--wckey=key"),
                               "OTHER": cluster.submit(*waits, "-p", "short", user="nobody"), "ARRAY": cluster.submit(*waits, "--array=1-3")}
                    words = re.sub("ONE|OTHER|ARRAY", lambda found: numbers[found[0]], line).split()
                    variables = [word for word in words if word.startswith("SCANCEL_")]
                    code, text = self.said(cluster.try_run("env", *variables, "timeout", "3", "scancel", "-v", *words[len(variables):],
                                                           user=user, stdin="y\n"))
                    names = {number: name for name, number in numbers.items()}
                    text = re.sub(r"\d+", lambda found: names.get(found[0], found[0]), text)
                    left = sorted([names[job], place.replace(job, "JOB"), state] for job, place, state in cluster.squeue("%F %i %T", "-r")
                                  if job in names)
                    answers.append([code, sorted(text.splitlines()), left])
                    cluster.run("scancel", *numbers.values())
                self.same(f"scancel {line} as {user or 'root'}", *answers)


if __name__ == "__main__":
    main()
