#!/usr/bin/env python3
"""Flag bits of 26.05's job requests that no test of a feature observes."""

import re
import unittest

from harness.cluster import wait_for
from harness.side_by_side import SideBySide
from harness.slurm_site import main


class JobFlags(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(SideBySide("26.05"))

    def test_pack_nodes(self):
        def tasks(site, flag):
            return site.run(*f"salloc -Q -N2 -n8 --exclusive -m block{flag} printenv SLURM_TASKS_PER_NODE".split())

        self.assertEqual([tasks(self.site, flag) for flag in ("", ",Pack")], ["4(x2)\n", "7,1\n"])
        with SideBySide("26.05", extra="SelectTypeParameters=CR_Core_Memory,CR_Pack_Nodes") as site:
            self.assertEqual([tasks(site, flag) for flag in ("", ",NoPack")], ["7,1\n", "4(x2)\n"])

    def test_reset_accrue_time(self):
        def accrues_since():
            return re.search(r"AccrueTime=(\d\S+)", self.site.run("scontrol", "show", "job", job))[1]

        self.addCleanup(self.site.run, "scancel", "--user=root")
        self.site.run("salloc", "--no-shell", "--exclusive", "-wn1")
        job = str(self.site.submit("-wn1", "--wrap", "true"))
        before = accrues_since()
        wait_for(lambda: self.site.run("date", "+%FT%T").strip() > before)
        self.site.run("scontrol", "update", "JobId=" + job, "ResetAccrueTime")
        self.assertGreater(accrues_since(), before)

    def test_step_manager(self):
        self.assertEqual(self.site.try_run("sbatch", "--wait", "--stepmgr", "--wrap", "swait").returncode, 0)
        self.assertNotEqual(self.site.try_run("sbatch", "--wait", "--wrap", "swait").returncode, 0)


if __name__ == "__main__":
    main()
