"""What tasks find around them on our nodes and on Slurm's: environment, limits, binding. For FLURM_REAL=controller."""

import difflib
import re
import unittest

from harness.cluster import REAL_CONTROLLER, Cluster, is_root, main, wait_for


@unittest.skipUnless(REAL_CONTROLLER and is_root(), "compares with Debian's slurmd")
class SameAsSlurmd(unittest.TestCase):
    """What tasks see, under Debian's slurmctld once with slurmd and once with flurmnd."""

    maxDiff = None
    extra = ""
    cases = {
        "several nodes": ("-N2", "-n3"),
        "cpus and memory": ("-n2", "-c2", "--mem=100", "-J", "a name"),
        "bound": ("-N2", "--exclusive", "--mem-bind=verbose,local", "--cpu-bind=verbose,none"),
        "pmi": ("-N2", "-n3", "--mpi=pmi2"),
        "distribution": ("-N2", "-n4", "-m", "cyclic", "--ntasks-per-node=2"),
    }

    @classmethod
    def setUpClass(cls):
        cls.real = Cluster(2, cls.extra, real=True).__enter__()
        try:
            cls.ours = Cluster(2, cls.extra).__enter__()
        except BaseException:
            cls.real.__exit__()
            raise

    @classmethod
    def tearDownClass(cls):
        cls.ours.__exit__()
        cls.real.__exit__()

    def normal(self, text, c):
        text = text.replace(c.folder, "FOLDER")
        text = re.sub(r"PMI_(FD|JOBID)=.*", r"PMI_\1=N", text)
        text = re.sub(r"(COMM_PORT|TASK_PID|JOB_ID|JOBID|LAUNCHER_PORT|PTY_PORT)=\d+", r"\1=N", text)
        text = re.sub(r"(JOB_START_TIME|JOB_END_TIME)=\d+", r"\1=N", text)
        text = re.sub(r"(WORKING_CLUSTER=local:[^:]*:)\d+", r"\1P", text)
        text = re.sub(r"slurmstepd(-n\d)?:", "slurmstepd:", text)
        # Whether the job before has left its nodes yet.
        text = re.sub(r"srun: job \d+ (queued and waiting for|has been allocated) resources\n", "", text)
        # Why tasks cannot be laid out is told in other words.
        text = re.sub(r"JobId=\d+ failed to distribute tasks .*|cannot place \d+ tasks with \d+ CPUs each on \d+ CPUs",
                      "NO LAYOUT", text)
        return re.sub(r"\[\d+\]", "[PID]", text)

    def sees(self, c, options, *command):
        # srun ends before its job has left the nodes, and the next job would get others in one of the clusters.
        wait_for(lambda: not c.squeue("%i"), 60, "the end of the job before")
        done = c.try_run("srun", *options, "--label", *command)
        return sorted(self.normal(done.stdout + done.stderr, c).splitlines()), done.returncode

    def same(self, options, *command):
        ours, real = self.sees(self.ours, options, *command), self.sees(self.real, options, *command)
        self.assertEqual(list(difflib.unified_diff(real[0], ours[0], "slurmd", "flurmnd", n=0, lineterm="")), [])
        self.assertEqual(ours[1], real[1])

    def test_environment(self):
        for name, options in self.cases.items():
            with self.subTest(name):
                self.same(options, "env")

    def test_surroundings(self):
        look = "ulimit -a; pwd; umask; id; grep -E 'Sig(Blk|Ign)|allowed' /proc/self/status; ls /proc/self/fd | wc -w"
        self.same(("-n2",), "sh", "-c", look)


class SameBinding(SameAsSlurmd):
    """The same with task/affinity."""

    extra = "TaskPlugin=task/affinity\n"
    cases = {
        "default": ("-n2", "--cpu-bind=verbose"),
        "whole nodes": ("-N2", "--exclusive", "--cpu-bind=verbose"),
        "a task per core": ("-n4", "-N1", "--exclusive", "--cpu-bind=verbose"),
        "cores": ("-n3", "--cpu-bind=verbose,cores"),
        "block": ("-n3", "-m", "block:block", "--cpu-bind=verbose,cores"),
        "threads": ("-n2", "-c2", "--cpu-bind=verbose,threads"),
        "sockets": ("-n2", "--cpu-bind=verbose,sockets"),
        "rank": ("-n2", "--exclusive", "--cpu-bind=verbose,rank"),
        "map": ("-n2", "--exclusive", "--cpu-bind=verbose,map_cpu:1,0"),
        "mask": ("-n2", "--exclusive", "--cpu-bind=verbose,mask_cpu:0x2,0x3"),
        "empty mask": ("-n2", "--exclusive", "--cpu-bind=verbose,mask_cpu:0x2,0"),
        "overcommitted": ("-n3", "-O", "-N1", "--cpu-bind=verbose,ldoms"),
        "none": ("-n2", "--cpu-bind=verbose,none"),
        "outside": ("-n1", "--cpu-bind=verbose,map_cpu:77"),
    }


class SameAsConfigured(SameAsSlurmd):
    """Where srun does not say how tasks are bound: CpuBind of partitions, TaskPluginParam."""

    extra = "TaskPlugin=task/affinity\nTaskPluginParam=autobind=threads\n" \
            "NodeName=DEFAULT CPUs=2 Sockets=1 CoresPerSocket=2\nPartitionName=debug Nodes=ALL Default=YES\n" \
            "PartitionName=cores Nodes=ALL CpuBind=cores\nPartitionName=free Nodes=ALL CpuBind=none\n"
    cases = {" ".join(options) + partition: (*options, "-wn1", "-p", partition, "--cpu-bind=verbose")
             for partition in ("debug", "cores", "free")
             for options in (("-n1", "-c2"), ("-n2",), ("-n2", "-O"), ("-n1", "--exclusive"))}


class SameHints(SameAsSlurmd):
    """The same on nodes with two threads a core, which the machine need not have; see also test_hints.py."""

    extra = "TaskPlugin=task/affinity\nNodeName=DEFAULT CPUs=8 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2\n"
    cases = {hint + " " + " ".join(size): (*size, "--hint=" + hint, "--cpu-bind=verbose")
             for hint in ("compute_bound", "memory_bound", "multithread", "nomultithread")
             for size in (("-n1",), ("-n2",), ("-n2", "-c2"), ("-N2", "-n4", "--exclusive"))}


if __name__ == "__main__":
    main()
