"""A controller stops leading while an effect waits for its job's launch."""

import unittest

from harness.cluster import wait_for
from harness.configured import Configured
from harness.outages import frozen
from harness.slurm_site import main


class StopDuringLaunch(unittest.TestCase):
    def test_a_job_with_mem_update(self):
        lines = "JobAcctGatherType=jobacct_gather/linux", "PrologFlags=Contain", "MessageTimeout=3"
        with Configured(*lines, release="26.05") as c, frozen(c.pid("n1")):
            c.wait_state(c.submit("--mem=100", "--mem-update=20@1"), "RUNNING")
            pid = c.pid("slurmctld")
            c.spawn("scontrol", "shutdown")  # which waits for the node
            wait_for(lambda: not c.owns(pid), 20, "the controller's exit")


if __name__ == "__main__":
    main()
