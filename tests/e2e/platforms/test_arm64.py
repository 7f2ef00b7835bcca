"""A cross build for arm64 passes the unit tests, and its flurmnd detects the hardware, under qemu-user."""

import unittest

from harness.cluster import main
from harness.guest import tool


def inside(*command):
    return tool("debian-build", "trixie-arm64", *command)


class Arm64(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        inside("tools/install-packages", "--arch", "arm64", "build", "use", "cross")
        inside("tools/build", "--preset", "arm64", "programs")

    def test_hardware_detection(self):
        self.assertIn("ARM aarch64", inside("file", "build/arm64/bin/flurmnd"))
        self.assertRegex(inside("build/arm64/emulated/flurmnd", "-C"), r"^NodeName=\S+ CPUs=[1-9]")

    def test_unit_tests(self):
        print(inside("tools/test-preset", "arm64"))


if __name__ == "__main__":
    main()
