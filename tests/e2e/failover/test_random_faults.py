"""A random workload of Slurm's clients under random faults of every kind; see docs/develop/testing.md."""

import os
import unittest

from harness import runner
from harness.hosts.common import RUN, enter_namespaces, findings
from harness.hosts.random_run import run

SITES = {"three": {"scripts": True}, "pair": {"controllers": 2}, "federation": {"federation": True},
         "mariadb": {"mariadb": True}}


class RandomFaults(unittest.TestCase):
    def test_nothing_is_lost_or_wrong(self):
        site = os.environ.get("FLURM_SITE", "three")
        vars(RUN).update(SITES[site], seed=int(os.environ.get("FLURM_SEED", 1)), dir=os.environ.get("FLURM_KEEP"))
        # Two controllers cannot lose a disk's contents or change their membership without the administrator.
        unwanted = ["revert", "wipe_controller", "replace_member", "bridge"] if site == "pair" else []
        wanted = os.environ.get("FLURM_FAULTS", "all").split(",")
        print(run(int(os.environ.get("FLURM_SECONDS", 600)), wanted, unwanted))
        for (level, kind), texts in sorted(findings.items()):
            print(f"{level}: {kind} ({len(texts)})", *(text[:700] for text in texts[:5]), sep="\n    ")
        self.assertEqual([kind for level, kind in findings if level != "expected"], [])


if __name__ == "__main__":
    enter_namespaces()
    runner.main()
