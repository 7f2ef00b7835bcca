"""A running controller follows `sacctmgr modify user set newname`: ours or Slurm's, told by either daemon."""

import unittest

from harness.accounted import Accounted
from harness.cluster import main, wait_for

OLD, NEW = "games", "mail"


class Renamed(unittest.TestCase):
    def follow(self, **daemons):
        with Accounted(1, enforce="associations", **daemons) as c:
            def may_submit(user):
                return c.try_run("setpriv", "--reuid", user, "sbatch", "--test-only", "--wrap", "true").returncode == 0

            def names():
                return c.run("sshare", "-a", "-n", "-A", "arts", "-o", "User").split()

            c.sacctmgr("add", "account", "arts")
            c.sacctmgr("add", "user", OLD, "account=arts")
            wait_for(lambda: may_submit(OLD), 20, "the user at the controller")
            self.assertFalse(may_submit(NEW))
            c.sacctmgr("modify", "user", OLD, "set", "newname=" + NEW)
            wait_for(lambda: names() == [NEW], 20, "the new name at the controller")
            self.assertTrue(may_submit(NEW))
            self.assertFalse(may_submit(OLD))

    def test_both_ours(self):
        self.follow(ours=True)

    def test_told_by_slurmdbd(self):
        self.follow(ours=True, slurmdbd=True)

    def test_slurmctld_is_told(self):
        self.follow(ours=False)


if __name__ == "__main__":
    main()
