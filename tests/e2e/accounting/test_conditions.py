"""Every condition of sacctmgr and sacct narrows the selection, in changes as in queries."""

import unittest

from harness import runner
from harness.accounted import Accounted
from harness.cluster import wait_for


class Conditions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Accounted(1, "", ours=True))

    def names(self, entity):
        return self.c.run("sacctmgr", "-nP", "list", entity, "format=" + entity).split()

    def test_deleting_clusters_by_protocol_version(self):
        self.c.sacctmgr("add", "cluster", "spare")
        self.c.try_run("sacctmgr", "-i", "delete", "cluster", "spare", "rpc=1")
        self.assertIn("spare", self.names("cluster"))

    def test_deleting_federations_by_member(self):
        for name in "ab":
            self.c.sacctmgr("add", "cluster", name)
            self.c.sacctmgr("add", "federation", "with" + name, "clusters=" + name)
        self.c.sacctmgr("delete", "federation", "witha,withb", "clusters=a")
        self.assertEqual(self.names("federation"), ["withb"])

    def test_jobs_by_parts_of_their_constraint(self):
        self.c.run("scontrol", "update", "node=n1", "availablefeatures=fast,big", "activefeatures=fast,big")
        jobs = [self.c.submit("-C", constraint, "--wrap=true") for constraint in ("fast&big", "fast")]
        listing = ("sacct", "-nXojobid")
        wait_for(lambda: self.c.run(*listing).split() == jobs, 30, "the records")
        self.assertEqual(self.c.run(*listing, "-Cfast").split(), jobs)
        self.assertEqual(self.c.run(*listing, "-Cbig,fast").split(), jobs[:1])


if __name__ == "__main__":
    runner.main()
