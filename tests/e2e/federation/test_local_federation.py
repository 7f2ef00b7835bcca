#!/usr/bin/env python3
"""flurm local up --clusters."""

import pathlib
import unittest

from harness.cluster import Cluster, main


class LocalFederation(unittest.TestCase):
    def setUp(self):
        self.c = Cluster()
        self.addCleanup(self.c.__exit__)

    def local(self, *words, member="", status=0):
        done = self.c.try_run(self.c.bin + "/flurm", "local", *words, "--dir", f"{self.c.dir}/{member}", timeout=240)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        if status == 0:
            self.c.reserve_ports()
        return done.stdout + done.stderr

    def cluster_of_a_job(self):
        return self.c.run("srun", "printenv", "SLURM_CLUSTER_NAME").strip()

    def test_life_cycle(self):
        self.local("up", "--clusters=2", "--nodes=1")
        held = self.c.submit("--hold", "-Mlocal2")
        self.c.run("scontrol", "update", "partition=debug", "state=down")
        self.assertEqual(self.cluster_of_a_job(), "local2")
        self.assertEqual(self.local("status").count("running"), 6)
        self.assertIn("/local2/etc/slurm.conf", self.local("env", member="local2"))

        self.local("down", member="local2")
        self.assertEqual(self.local("status", status=3).count("stopped"), 2)
        self.local("up", member="local2")
        self.local("down")
        self.assertNotIn("running", self.local("status", status=3))
        self.assertIn("belongs to a federation", self.local("up", member="local2", status=1))
        self.assertIn("has 2 clusters", self.local("up", "--clusters=1", status=1))

        self.local("up")
        self.assertIn([held], self.c.squeue("%i", "--federation"))
        self.c.run("sacctmgr", "-i", "modify", "federation", "local", "set", "clusters-=local2")
        self.local("up", "--clusters=3")
        self.assertNotIn("local2", self.c.run("scontrol", "show", "federation"))
        self.c.run("scontrol", "update", "partition=debug", "state=down")
        self.assertEqual(self.cluster_of_a_job(), "local3")

    def test_invalid_options(self):
        for count in ("0", "9"):
            self.assertIn("not in range", self.c.local("up", "--clusters", count).stderr)
        pathlib.Path(self.c.extra).write_text("ClusterName=mine\n")
        self.assertIn("ClusterName=mine", self.local("up", "--clusters=2", "--conf-extra", self.c.extra, status=1))


if __name__ == "__main__":
    main()
