"""SlurmctldParameters=rl_enable and its options."""

import subprocess
import unittest

from harness.configured import Configured
from harness.slurm_site import main, wait_for

USER, OTHER = "daemon", "bin"
ONE_REQUEST = "scontrol", "-v", "show", "licenses"


def limited(options, release="22.05"):
    """Refusals can be counted only with the clients of 22.05. Later ones retry until they are served."""
    return Configured("SlurmctldParameters=rl_enable," + options, release=release)


def accepted(c, user, requests):
    return sum(c.try_run(*ONE_REQUEST, user=user).returncode == 0 for _ in range(requests))


class RateLimits(unittest.TestCase):
    def test_clients_back_off(self):
        with limited("rl_bucket_size=1,rl_refill_period=3600", release="24.11") as c:
            c.submit("-H", user=USER)
            client = c.spawn("sbatch", "-v", "-H", "--wrap=true", user=USER, text=True, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT)
            self.assertTrue(any("RPC rate limited" in line for line in client.stdout))
            c.submit("-H", user=OTHER)
            c.reconfigure("SlurmctldParameters=rl_enable")
            self.assertIn("Submitted batch job 3", client.communicate(timeout=60)[0])

    def test_bucket_table_and_log(self):
        with limited("rl_bucket_size=3,rl_refill_period=3600,rl_table_size=1,rl_log_freq=3600") as c:
            self.assertEqual([accepted(c, user, 6) for user in ("root", "slurm", USER, OTHER)], [6, 6, 3, 6])
            c.wait_log("slurmctld", "rpc.rate_limit_table_full")
            self.assertEqual(c.log("slurmctld").count("rpc.rate_limited"), 1)

    def test_refill_rate(self):
        with limited("rl_bucket_size=4,rl_refill_rate=4,rl_refill_period=8") as c:
            wait_for(lambda: not accepted(c, USER, 1), 60, "an empty bucket")
            wait_for(lambda: accepted(c, USER, 1), 60, "the refill")
            self.assertEqual(accepted(c, USER, 3), 3)

    def test_old_clients_are_delayed(self):
        with limited("rl_bucket_size=1,rl_refill_rate=1") as c:
            self.assertEqual(c.run("srun", "echo", "ran", user=USER), "ran\n")
            c.run("scontrol", stdin="show licenses\n" * 3, user=USER)
            c.wait_log("slurmctld", "rpc.rate_limited")


if __name__ == "__main__":
    main()
