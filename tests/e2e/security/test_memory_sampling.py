"""OverMemoryKill relies on samples. A job cannot turn them off, slow them down, or spread its memory over steps."""

import unittest

from harness.configured import Configured, ConfiguredVariant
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

    def test_overlapping_steps_share_the_limit(self):
        with ConfiguredVariant("JobAcctGatherType=jobacct_gather/linux", "JobAcctGatherParams=OverMemoryKill",
                               "JobAcctGatherFrequency=task=1", "HealthCheckProgram=/bin/true",
                               "HealthCheckInterval=1") as c:
            step = "srun --overlap perl -e '$held = 1; $held x= 100 << 20; sleep {}'"
            two_steps = f"{step} & {step}; wait"
            fitting = c.submit("--mem=300", script=two_steps.format(4, 4))
            exceeding = c.submit("--mem=170", script=two_steps.format(60, 60))
            self.assertEqual(c.wait_end(exceeding, 90)["JobState"], "CANCELLED")
            self.assertEqual(c.wait_end(fitting, 90)["JobState"], "COMPLETED")
            retried = c.submit("--mem=170", script="#FLURM --retry=1 --retry-mem=2x\n"
                               + f'[ -z "$SLURM_RESTART_COUNT" ] || exit 0\n{two_steps.format(60, 60)}')
            record = c.wait_end(retried, 90)
            self.assertEqual((record["JobState"], record["MinMemoryNode"]), ("COMPLETED", "340M"))

            step = step.replace("perl -e '", "perl -e 'warn qq(up\\n); sleep 1 until -e q(grow); ") + " 2>>started"
            exceeding = c.submit("--mem=170", script=f"{step} & {step}; wait".format(60, 60))
            c.wait_text("started", "up\nup")
            c.stop("n1")
            c.start("n1")
            c.run("touch", "grow")
            self.assertEqual(c.wait_end(exceeding, 90)["JobState"], "CANCELLED")


if __name__ == "__main__":
    main()
