"""Runs the cases of a test file. Unlike unittest.main(), it does not report a file that skips them all as passed."""

import re
import sys
import unittest

SKIPPED = 77


class Result(unittest.TextTestResult):
    any_passed = False

    def addSuccess(self, test):
        super().addSuccess(test)
        self.any_passed = True

    def addSubTest(self, test, subtest, err):
        super().addSubTest(test, subtest, err)
        self.any_passed |= err is None


class Runner(unittest.TextTestRunner):
    resultclass = Result


def main():
    result = unittest.main(testRunner=Runner, verbosity=2, exit=False).result
    for test, reason in result.skipped:
        name = re.search(r"\.([\w.]+)", test.id())  # also finds the class in "setUpClass (__main__.Class)"
        print(f"Skipped {name[1] if name else 'module'}: {reason}", file=sys.stderr)
    if not result.wasSuccessful():
        sys.exit(1)
    sys.exit(0 if result.any_passed else SKIPPED)
