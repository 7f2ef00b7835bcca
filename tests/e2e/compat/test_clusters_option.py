"""Clients that are told to ask a cluster by its name (-M).

They learn from the accounting daemon where its controller is and which protocol it speaks. They are of 22.05, and of a
release that does not speak that protocol any more (debian13.py).
"""

import unittest

from harness import debian13
from harness.cluster import Cluster, main
from harness.accounted import Accounted24


class ClustersOption(unittest.TestCase):
    def check(self, run):
        self.assertIn("CLUSTER: local", run("sinfo", "-M", "local"))
        self.assertIn("CLUSTER: local", run("squeue", "-M", "local"))
        job = run("sbatch", "-M", "local", "--parsable", "--hold", "--wrap", "true").split(";")[0].strip()
        self.assertIn("JobHeldUser", run("scontrol", "-M", "local", "show", "job", job))
        run("scancel", "-M", "local", job)
        self.assertIn("CANCELLED", run("scontrol", "-M", "local", "show", "job", job))
        self.assertEqual(run("srun", "-M", "local", "echo", "here"), "here\n")
        self.assertIn("No runaway jobs", run("sacctmgr", "-i", "show", "runaway"))

    def test_both_releases(self):
        with Accounted24(1, ours=True) as c:
            self.check(c.run)
            with self.subTest("22.05"):
                self.check(lambda *argv: Cluster.try_run(c, *argv).stdout)
            version = c.run("sacctmgr", "-nP", "show", "cluster", "format=rpc").strip()
            # Of the asking program, where the controller speaks a later one.
            self.assertEqual(int(version), {"24.11": 0x2a00, "26.05": 0x2d00}[debian13.RELEASE])
            told = "SLURMDBD_CONF" if debian13.RELEASE == "24.11" else "SlurmDBD configuration"
            self.assertIn(told, c.run("sacctmgr", "show", "config"))
            self.assertIn("Cluster/Account/QOS", c.run("sreport", "cluster", "AccountUtilizationByQOS"))


if __name__ == "__main__":
    debian13.mounts_or_stop()
    Accounted24.root = debian13.folder()
    main()
