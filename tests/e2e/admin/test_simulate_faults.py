"""`flurm simulate --faults`, and with it the policies for bad nodes over weeks."""

import pathlib
import tempfile
import unittest

from harness.runner import main
from harness.training_site import simulate, write_site

ACT = 'BadNodes="mode=act"'


def total(result, key):
    return sum(each[key] for each in result["faults"]["by_width"])


def quarantines(result):
    return result["faults"]["right_quarantines"], result["faults"]["wrong_quarantines"]


class Faults(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.dir = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        write_site(cls.dir, nodes=64, days=21, seed=86)

    def test_bad_nodes_are_reported_or_quarantined(self):
        reported, acted = (simulate(self.dir, "nodes=2 errors=5%", *rule) for rule in ([], [ACT]))
        self.assertEqual((quarantines(reported), quarantines(acted)), ((0, 0), (2, 0)))
        self.assertGreaterEqual(reported["faults"]["right_reports"], 2)
        self.assertLess(3 * total(acted, "failed_by_nodes"), total(reported, "failed_by_nodes"))

    def test_no_user_can_cause_a_quarantine(self):
        for seed in range(3):
            for faults in ("user=u0", "user=u0 user-nodes=n1", "user=u0 user-nodes=n[7,20,41] after=0:01"):
                with self.subTest(faults, seed=seed):
                    result = simulate(self.dir, f"{faults} errors=10% seed={seed}", ACT)
                    self.assertEqual(quarantines(result), (0, 0))

    def test_failures_everywhere_quarantine_nothing(self):
        for errors in (30, 100):
            self.assertEqual(quarantines(simulate(self.dir, f"errors={errors}%", ACT)), (0, 0))

    def test_retries(self):
        result = simulate(self.dir, "errors=10%", 'RetryDefault="--retry=9"')
        self.assertGreater(total(result, "failed"), 100)
        self.assertEqual(result["cut_short"], [])

    def test_checks_keep_their_period_and_find_nodes_that_jobs_do_not(self):
        result = simulate(self.dir, "nodes=2 fail=0% detect=100%", 'NodeCheck="mode=act program=/check period=7-0"')
        self.assertEqual(quarantines(result), (2, 0))
        self.assertLessEqual(result["node_checks"]["longest_interval_s"], 7 * 86400)

    def test_mistakes(self):
        for faults, message in (("node=1", "unknown option 'node'"), ("fail=3", "0% to 100%"), ("bad=x", "no node x"),
                                ("user=ada", "user ada has no job"), ("user-nodes=n1", "needs user=")):
            with self.assertRaisesRegex(RuntimeError, message):
                simulate(self.dir, faults)


if __name__ == "__main__":
    main()
