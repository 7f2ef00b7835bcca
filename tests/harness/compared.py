"""A cluster of ours and one of Debian's slurmctld and slurmd with the same configuration, to which a test gives the same commands."""

import os
import re
import shutil
import time
import unittest

from harness.cluster import Cluster, need_slurms_nodes, wait_for


class Compared(unittest.TestCase):
    """`extra` is added to slurm.conf, `gres` is gres.conf. Job 1, which others may name, is held."""

    maxDiff = None
    extra = gres = ""

    @classmethod
    def setUpClass(cls):
        if not shutil.which("slurmctld", path="/usr/sbin"):
            raise unittest.SkipTest("needs Debian's slurmctld to compare with")
        need_slurms_nodes()
        cls.both = []
        for real in (False, True):
            cluster = Cluster(nodes=3, extra=cls.extra, real=real)
            os.makedirs(cluster.dir + "/etc")
            with open(cluster.dir + "/etc/gres.conf", "w") as file:
                file.write(cls.gres)
            cls.both.append(cluster.__enter__())
            cluster.submit("--hold", "-o", "/dev/null", user="nobody")

    @classmethod
    def tearDownClass(cls):
        for cluster in cls.both:
            cluster.__exit__()

    def tearDown(self):
        for cluster in self.both:
            jobs = {line[0] for line in cluster.squeue("%A")} - {"1"}
            if jobs:
                cluster.run("scancel", *jobs)
            wait_for(lambda: {line[0] for line in cluster.squeue("%A")} <= {"1"}, 30, "the end of the jobs")

    def same(self, what, ours, theirs):
        """Of texts and the like, or of fields by name."""
        if isinstance(ours, dict):
            other = [key for key in ours.keys() | theirs.keys() if ours.get(key) != theirs.get(key)]
            ours, theirs = ({key: each.get(key) for key in other} for each in (ours, theirs))
        with self.subTest(what):
            self.assertEqual(theirs, ours, "Slurm's is the first")

    @staticmethod
    def said(done, *jobs):
        """Exit code and words of a client, with JOB for the numbers of these jobs and without what differs between any two clusters."""
        text = settled(done.stdout + done.stderr)
        for job in jobs:
            text = re.sub(r"(?<!\d)%s(?!\d)" % job, "JOB", text)
        return done.returncode, text


# Lines that are other in any two clusters: moments, paths, ports, process ids, what was measured.
OTHER = [
    (r"\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", "MOMENT"),
    (r"/tmp/flurm-[^/\s]*", "DIR"),
    (r"\bPort=\d+", "Port=N"),
    (r"\b(CPULoad|FreeMem|AllocNode:Sid|RunTime|LastSchedEval|Version|OS|UserId|GroupId)=\S*", r"\1=N"),
    (r"(Last slurmctld msg time|Slurmd PID|Version|Active Steps|Boot time|Actual.*|Hostname|Slurmd (?:Debug|Logfile)|Now|Start time)(\s*=).*", r"\1\2 N"),
]


def settled(text):
    for pattern, instead in OTHER:
        text = re.sub(pattern, instead, text)
    return text


DIFFERENT = {
    "config": {
        "BOOT_TIME": "moment of start",
        "HASH_VAL": "paths and ports in the two files differ",
        "NEXT_JOB_ID": "not a promise",
        "SLURM_CONF": "path", "AuthInfo": "path", "SlurmctldLogFile": "path", "SlurmctldPidFile": "path",
        "SlurmdLogFile": "path", "SlurmdPidFile": "path", "SlurmdSpoolDir": "path", "StateSaveLocation": "path",
        "SlurmctldPort": "port",
        "SLURM_VERSION": "FLURM names its own maintenance release",
        "TreeWidth": "FLURM keeps the default of 22.05",
        "PowerPlugin": "an empty text and none are one in FLURM",
        **{"PMIx" + key: "settings of Slurm's plugin mpi/pmix, where libpmix is installed" for key in (
            "CliTmpDirBase", "CollFence", "Debug", "DirectConn", "DirectConnEarly", "DirectConnUCX", "DirectSameArch", "Env",
            "FenceBarrier", "NetDevicesUCX", "Timeout", "TlsUCX")},
    },
    "job": {
        "AllocNode:Sid": "session of the submitter",
        "LastSchedEval": "moment of the scheduler's last look", "AccrueTime": "moment", "SubmitTime": "moment",
        "EligibleTime": "moment", "StartTime": "moment", "EndTime": "moment", "RunTime": "moment",
        "PreemptEligibleTime": "moment", "Scheduler": "which of Slurm's two schedulers ran first; we have one",
        "WorkDir": "path", "StdErr": "path", "StdOut": "path", "Command": "path",
    },
    "node": {
        "BootTime": "measured", "SlurmdStartTime": "moment", "LastBusyTime": "moment", "CPULoad": "measured",
        "FreeMem": "measured", "OS": "measured", "Port": "port", "Version": "FLURM says which Slurm it behaves like",
    },
    "partition": {},
}


GRES_CONF = """NodeName=n[1-3] Name=gpu Type=tesla File=/dev/null
NodeName=n[1-3] Name=gpu Type=tesla File=/dev/zero
Name=net Count=4
"""


SHAPE = "NodeName=DEFAULT CPUs=8 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=4000"


QUICK = "SchedulerParameters=batch_sched_delay=0,sched_interval=1,bf_interval=1\n"


class Placed(Compared):
    """Each class has clusters of its own: what a node keeps is said where it is configured."""

    def where(self, cluster, jobs):
        """Of each job its state, why it waits, and the CPUs and memory that it has on each node."""
        shown = []
        for job in jobs:
            text = cluster.run("scontrol", "-d", "show", "job", job) if job else ""
            text = re.sub(r"ReqNodeNotAvail\S*", "Resources", text)  # Slurm says so of a named node that is full for its partition
            shown.append(re.findall(r"(?:JobState|Reason|TRES|MinMemoryCPU|CPUs/Task)=\S+|Nodes=\S+ CPU_IDs=\S+ Mem=\d+", text))
        return shown

    def compare(self, lines):
        for line in lines.strip().splitlines():
            jobs, said = ([], []), ([], [])
            for of_one in line.split("; "):
                user = "nobody" if of_one.startswith("nobody ") else None
                for cluster, numbers, words in zip(self.both, jobs, said):
                    done = cluster.try_run("sbatch", "--parsable", "-o", "/dev/null", "--wrap", "sleep 300",
                                           *of_one.removeprefix("nobody ").split(), user=user)
                    numbers.append(done.stdout.strip())
                    words.append((done.returncode, done.stderr))
            self.same("said: " + line, *said)
            deadline = time.monotonic() + 6
            while True:
                places = [self.where(cluster, numbers) for cluster, numbers in zip(self.both, jobs)]
                settled = places[0] == places[1] and "Reason=None" not in [each for job in places[0] if "JobState=PENDING" in job for each in job]
                if settled or time.monotonic() > deadline:
                    break
                time.sleep(0.1)
            self.same("place: " + line, *places)
            self.tearDown()

    def nodes(self):
        keys = ("CfgTRES", "CPUEfctv", "CPUTot", "CoreSpecCount", "CPUSpecList", "MemSpecLimit", "RealMemory")
        self.same("nodes", *([{key: cluster.node(name).get(key) for key in keys} for name in ("n1", "n3")] for cluster in self.both))
        self.same("partition", *(cluster.partition("debug") for cluster in self.both))
