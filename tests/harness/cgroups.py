"""Tests of cgroups that run on a host of either version. test_booted_cgroups.py repeats them on pure v2."""

import glob
import os
import unittest
from pathlib import Path

from harness.cluster import Cluster, ClusterTest, is_root, wait_for

ROOT = "/sys/fs/cgroup"
V2 = os.path.exists(ROOT + "/cgroup.controllers")
UNIFIED = ROOT if V2 else ROOT + "/unified"
PRODUCTION = "ConstrainCores=yes ConstrainDevices=yes ConstrainRAMSpace=yes ConstrainSwapSpace=yes"
MIB = 1 << 20
# More than any limit in these tests, and less than the kernel's value for "unlimited".
UNLIMITED = 1 << 60


def has(*controllers):
    """Whether we can create cgroups with these controllers."""
    if not V2:
        return is_root() and all(os.access(f"{ROOT}/{name}/cgroup.procs", os.W_OK) for name in controllers)
    available = {"devices", "freezer", "cpuacct", *Path(ROOT, "cgroup.controllers").read_text().split()}
    return is_root() and os.access(ROOT + "/cgroup.procs", os.W_OK) and available.issuperset(controllers)


def of_process(pid, controller):
    """The directory of the process's cgroup."""
    for line in Path(f"/proc/{pid}/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if controllers == "" if V2 else controller in controllers.split(","):
            return Path(ROOT + path if V2 else f"{ROOT}/{controller}{path}")
    raise AssertionError(f"process {pid} has no {controller} cgroup")


def of_job(pid, controller):
    return next(each for each in of_process(pid, controller).parents if each.name.startswith("job_"))


def all_of_job(pid):
    """The directories of its job in all hierarchies."""
    job = str(of_job(pid, "freezer"))
    return glob.glob(job.replace("/freezer/", "/*/"))


def number(path):
    text = path.read_text().strip()
    return UNLIMITED if text == "max" else min(int(text), UNLIMITED)


def memory_limit(directory):
    return number(directory / ("memory.max" if V2 else "memory.limit_in_bytes"))


def swap_limit(directory):
    if V2:
        return number(directory / "memory.swap.max")
    total = number(directory / "memory.memsw.limit_in_bytes")
    return total if total == UNLIMITED else total - memory_limit(directory)


def seconds(text):
    """Of sacct's [HH:]MM:SS[.mmm]."""
    return sum(float(part) * 60 ** at for at, part in enumerate(reversed(text.split(":"))))


def allocate(mib):
    """A command that uses this much memory for a moment. Not zeros: since Linux 6.12 those can be reclaimed."""
    return f"dd if=/dev/urandom of=/dev/null bs={mib}M count=1 iflag=fullblock status=none"


@unittest.skipUnless(has("freezer", "cpuset", "memory", "devices", "cpuacct") and os.cpu_count() > 1,
                     "needs root, writable cgroups and two CPUs")
class CgroupTest(ClusterTest):
    """Each test configures the shared cluster for itself. A node has two CPUs and 1000 MiB."""

    nodes = 1
    extra = "NodeName=DEFAULT CPUs=2 CoresPerSocket=2 RealMemory=1000\nTaskPlugin=task/cgroup\nMessageTimeout=30\n"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.slurm_conf = Path(cls.cluster.conf).read_text()

    def configure(self, cgroup_conf, slurm_conf="", node=""):
        """All are space-separated settings. Those of slurm.conf replace the cluster's own."""
        keys = tuple(setting.split("=")[0] + "=" for setting in slurm_conf.split())
        lines = self.slurm_conf.replace("NodeName=DEFAULT", "NodeName=DEFAULT " + node).splitlines()
        lines = [line for line in lines if not line.startswith(keys)] + slurm_conf.split()
        Path(self.c.conf).write_text("\n".join(lines) + "\n")
        Path(self.c.dir, "etc/cgroup.conf").write_text("\n".join(cgroup_conf.split()) + "\n")

        def counts():
            return [self.c.log(f"n{n + 1}").count("noded.reconfigured") for n in range(self.nodes)]

        before = counts()
        self.c.run("scontrol", "reconfigure")
        wait_for(lambda: all(new > old for new, old in zip(counts(), before)), 60, "the reconfiguration")

    def batch(self, script, *options):
        """Runs a job; returns its state and output."""
        self.job = self.c.submit("-o", "%j.out", *options, script=script)
        return self.c.wait_end(self.job, 120)["JobState"], self.c.read(self.job + ".out")

    def output(self, script, *options):
        """The words that a successful job prints."""
        state, text = self.batch(script, *options)
        self.assertEqual(state, "COMPLETED", text)
        return text.split()

    def start(self, *options, launcher="", **more):
        """Starts a job that keeps running; returns the process ID of its script, or of the launcher's task."""
        self.job = self.c.submit("-o", "%j.out", *options, **more,
                                 script=f"exec {launcher} sh -c 'echo $$; exec sleep 300'")
        self.c.wait_text(self.job + ".out", "\n", 60)
        return int(self.c.read(self.job + ".out"))

    def cancel(self):
        self.c.run("scancel", self.job)
        self.c.wait_end(self.job)


class WithAccounting(Cluster):
    def local(self, *words):
        return super().local(*words, *(["--dbd"] if words[0] == "up" else []))
