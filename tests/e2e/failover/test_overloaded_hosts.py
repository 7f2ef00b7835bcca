"""Load alone does not change the leader. FLURM_SECONDS makes the run longer."""

import os
import subprocess

from harness.hosts.case import SiteTest, main
from harness.hosts.checks import elections
from harness.hosts.common import now

BUSY_PROCESSES_PER_CPU = 10


class Overloaded(SiteTest):
    def test_the_leader_stays(self):
        before, end = elections(), now() + int(os.environ.get("FLURM_SECONDS", 120))
        for _ in range(BUSY_PROCESSES_PER_CPU * len(os.sched_getaffinity(0))):
            # With automatic scheduling groups, the processes of one session would compete as one.
            busy = self.enterContext(subprocess.Popen(["sh", "-c", "while :; do :; done"], start_new_session=True))
            self.addCleanup(busy.kill)
        jobs = 0
        while now() < end:
            self.wait_state(self.submit(seconds=0), "COMPLETED")
            jobs += 1
        print(f"{jobs} jobs, load {os.getloadavg()[0]:.0f}, {elections() - before} elections")
        self.assertEqual(elections(), before)


if __name__ == "__main__":
    main(nodes=2)
