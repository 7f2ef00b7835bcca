"""The exit status of a test file (runner.py), and the list of skipped cases that ./test prints."""

import os
import subprocess
import sys
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
PASSES = "def test_a(self): pass"
FAILS = "def test_b(self): self.fail()"
SKIPS = "def test_c(self): self.skipTest('needs a GPU')"
CLASS_SKIPS = "def setUpClass(): raise unittest.SkipTest('needs root')"


def run_file(*methods):
    program = "import runner, unittest\nclass Cases(unittest.TestCase):\n " + "\n ".join(methods) + "\nrunner.main()"
    return subprocess.run([sys.executable, "-c", program], cwd=HERE, capture_output=True, text=True)


class Runner(unittest.TestCase):
    def test_exit_status(self):
        for status, *methods in ((0, PASSES, SKIPS), (1, PASSES, FAILS), (1, FAILS, SKIPS), (77, SKIPS),
                                 (77, CLASS_SKIPS, PASSES)):
            self.assertEqual(run_file(*methods).returncode, status, methods)

    def test_skipped_cases_are_listed(self):
        log = (f"1/4 Test: a\n{run_file(PASSES, SKIPS).stderr}2/4 Test: b\n{run_file(CLASS_SKIPS, PASSES).stderr}"
               "3/4 Test: c\nsrc/x_test.cpp:9: Skipped\nneeds two users\n[  SKIPPED ] Task.Runs (0 ms)\n"
               "[  SKIPPED ] 1 test, listed below:\n[  SKIPPED ] Task.Runs\n4/4 Test: d\nNot run: no mirror\n")
        listed = subprocess.check_output([HERE + "/../../tools/skipped_cases.py", "/dev/stdin"], input=log, text=True)
        self.assertEqual(listed.splitlines(), [
            "Skipped cases (4):", "  a Cases.test_c: needs a GPU", "  b Cases: needs root",
            "  c Task.Runs: needs two users", "  d (all cases): no mirror"])


if __name__ == "__main__":
    unittest.main()  # not the runner under test
