"""OverMemoryKill relies on samples, so a step cannot turn them off or slow them down."""

import unittest

from harness.configured import Configured
from harness.slurm_site import main

HOG = "import time; held = b'x' * (200 << 20); time.sleep(30)"


class MemorySampling(unittest.TestCase):
    def test_a_steps_interval_does_not_lift_the_limit(self):
        with Configured("JobAcctGatherType=jobacct_gather/linux", "JobAcctGatherParams=OverMemoryKill",
                        "JobAcctGatherFrequency=task=1") as c:
            for interval in ("task=0", "task=600"):
                error = c.refused("salloc", "--mem=50", "srun", "--acctg-freq", interval, "python3", "-c", HOG,
                                  user="bin")
                self.assertIn("Exceeded job memory limit", error)
                self.assertIn("OverMemoryKill needs a sample at least every 1 s", error)


if __name__ == "__main__":
    main()
