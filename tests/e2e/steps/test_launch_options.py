"""Options of srun that the node applies, with the clients of a current release."""

import os
import pathlib
import unittest
from unittest import mock

from harness.cluster import wait_for
from harness.configured import Configured
from harness.slurm_site import main

CGROUPS = "CgroupPlugin=autodetect\nIgnoreSystemd=yes\nConstrainDevices=yes\n"
GPUS = "Name=gpu File=/dev/full Cores=0-1\nName=gpu File=/dev/zero Cores=2-3\n"


class Launch(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(mock.patch.dict(os.environ, HWLOC_SYNTHETIC="package:2 core:2 pu:1"))
        cls.c = Configured("ProctrackType=proctrack/cgroup", "TaskPlugin=task/cgroup,task/affinity", "GresTypes=gpu",
                           "JobAcctGatherType=jobacct_gather/linux", "JobAcctGatherParams=OverMemoryKill",
                           "JobAcctGatherFrequency=task=3000", "HashPlugin=hash/sha3", release="26.05", nodes=2,
                           files={"cgroup.conf": CGROUPS, "gres.conf": GPUS})
        cls.c.hardware = lambda: "Sockets=2 CoresPerSocket=2 Gres=gpu:2"
        cls.enterClassContext(cls.c)

    def tasks(self, options, script):
        return self.c.run("srun", *options.split(), "sh", "-c", script).split()

    def test_wait_for_children(self):
        orphan = "(while kill -0 $$ 2>&-; do sleep 0.1; done; sleep 1; echo child) & exit 3"
        done = self.c.try_run("srun", "-n2", "--wait-for-children", "sh", "-c", orphan)
        self.assertEqual((done.returncode, done.stdout), (3, "child\n" * 2), done.stderr)
        done = self.c.try_run("srun", "-K", "--wait-for-children", "sh", "-c", "sleep 1000 & exit 4")
        self.assertEqual(done.returncode, 4)
        job = self.c.submit("-oleft", script="srun --wait-for-children sh -c 'sleep 1000 & echo up'")
        self.c.wait_text("left", "up", 60)
        self.c.run("scancel", job + ".0")
        self.c.wait_end(job, 60)

    def test_accel_bind(self):
        done = self.c.try_run("srun", "-l", "-N1", "-n2", "-c2", "--gres=gpu:2", "--accel-bind=gv", "true")
        self.assertRegex(done.stderr, "(?s)usable_gres=0x1;.*usable_gres=0x2;")

    def test_allow_task_sharing(self):
        count = "head -qc1 /dev/full /dev/zero 2>&- | wc -c"
        self.assertEqual(self.tasks("-N1 -n2 --gpus-per-task=1", count), ["1", "1"])
        self.assertEqual(self.tasks("-N1 -n2 --gpus-per-task=1 --gres-flags=allow-task-sharing", count), ["2", "2"])

    def test_cpus_per_gpu_decide_the_binding(self):
        mask, = self.tasks("-n1 -G1 --cpus-per-gpu=2 --cpu-bind=cores", "echo $SLURM_CPU_BIND_LIST")
        self.assertEqual(int(mask, 16).bit_count(), 2)

    def test_sampling_interval(self):
        hog = "python3 -c 'import time; kept = b\"x\" * (40 << 20); time.sleep(1000)'"
        self.assertIn("exceeded memory", self.c.refused("srun", "--mem=20", "--acctg-freq=task=1", "sh", "-c", hog))
        self.c.wait_end(self.c.submit("--mem=20", "--acctg-freq=task=1", "-ohog", script=hog), 60)
        self.assertIn("exceeded memory", self.c.read("hog"))

    def test_open_mode(self):
        for mode, words in ("truncate", ["x"]), ("append", ["x", "x"]), ("truncate", ["x"]):
            self.c.run("srun", "-omode.%t", "--open-mode=" + mode, "echo", "x")
            self.assertEqual(self.c.words("mode.0"), words)

    def test_warnings(self):
        self.assertIn("--accel-bind=n is not implemented", self.c.try_run("srun", "--accel-bind=n", "true").stderr)

    def test_sattach(self):
        job = self.c.submit("-oattached", script=f"srun sh -c 'echo early; {self.c.gate('attached')}'")
        self.addCleanup(self.c.open_gate, "attached")
        self.c.wait_text("attached", "early", 60)
        with open(self.c.work + "/replayed", "w") as output:
            self.c.spawn("sattach", job + ".0", stdout=output)
        self.c.wait_text("replayed", "early", 60)

    def test_addresses_of_nodes(self):
        self.assertEqual(self.c.run("scontrol", "getaddrs", "n2"), f"n2: 127.0.0.1:{self.c.port + 11}\n")

    def test_names_of_a_heterogeneous_step(self):
        job = self.c.submit("-N2", script=f"srun -N1 {self.c.gate('het')} : -N1 {self.c.gate('het')}")
        self.addCleanup(self.c.open_gate, "het")
        wait_for(lambda: len(list(pathlib.Path(self.c.dir, "spool").glob(f"n?/n?_{job}.0.[01]"))) == 2, 60, "sockets")


if __name__ == "__main__":
    main()
