"""The README's commands, beginning with ./quickstart, work in a minimal Debian 13."""

import unittest

from harness.cluster import main
from harness.guest import tool


class Debian13(unittest.TestCase):
    def test_readme(self):
        self.assertIn("The README's commands work.", tool("debian-build", "trixie", "tests/tooling/readme"))
        self.assertRegex(tool("debian-build", "trixie", "file", "build/release/bin/flurmstepd"), "static.* linked")


if __name__ == "__main__":
    main()
