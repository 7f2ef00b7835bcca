"""FLURM builds with the compiler and libraries of Debian sid, and runs a job there."""

import unittest

from harness.cluster import main
from harness.guest import tool

SCRIPT = """
tools/install-packages build use
tools/build --preset quick programs
PATH=$PWD/build/quick/bin:$PATH
flurm local up --dir /tmp/cluster --nodes 1 --dbd
eval "$(flurm local env --dir /tmp/cluster)"
g++ --version | head -n 1
srun echo the job ran
"""


class Sid(unittest.TestCase):
    def test_a_job_runs(self):
        output = tool("debian-build", "sid", "bash", "-ec", SCRIPT)
        print(output)
        self.assertTrue(output.endswith("\nthe job ran"))


if __name__ == "__main__":
    main()
