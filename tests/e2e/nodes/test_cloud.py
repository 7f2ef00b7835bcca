"""200 emulated nodes come and go under 2000 jobs. Some never boot, some boot too late, and the controller is killed.
Every job runs, and in the end every node is off and can be used.

FLURM_CLOUD_SECONDS=600 spreads the jobs over ten minutes, in waves between which the nodes go off. FLURM_SEED gives the
same choices again.
"""

import collections
import os
import random
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness.cloud import Cloud
from harness.cluster import kill, main, wait_for

NODES, JOBS, RESUME_TIMEOUT = 200, 2000, 6
SECONDS = int(os.environ.get("FLURM_CLOUD_SECONDS", "0"))
WAVES = max(1, min(SECONDS // 60, 10))
EXTRA = f"""SuspendTime=2
SuspendTimeout=2
ResumeTimeout={RESUME_TIMEOUT}
SuspendRate=0
ResumeRate=0
ReturnToService=1
SlurmdTimeout=30
MinJobAge=100000
MaxArraySize={JOBS + 1}
SlurmctldParameters=power_save_interval=1
SchedulerParameters=requeue_delay=1
PartitionName=cloud Nodes=c[1-{NODES}]
"""


def provide(c, dice, over):
    """The cloud's provider: does what the programs were asked, more or less."""
    names = dice.sample([f"c{number}" for number in range(1, NODES + 1)], 20)
    never, late = names[:10], names[10:]
    boots, done = {}, 0
    while not over.wait(0.1):
        calls = c.calls()
        for program, name in calls[done:]:
            if program == "Suspend":
                boots.pop(name, None)
                c.halt(name)
            elif name not in never and program == ("ResumeFail" if name in late else "Resume"):
                boots[name] = time.monotonic() + dice.uniform(0, 2)
        done = len(calls)
        for name in [name for name, when in boots.items() if when < time.monotonic()]:
            del boots[name]
            c.boot(name, emulated=True)


class ComingAndGoing(unittest.TestCase):
    def test_every_job_runs_and_no_node_is_lost(self):
        seed = int(os.environ.get("FLURM_SEED", random.randrange(1 << 30)))
        print(f"FLURM_SEED={seed}")
        over = threading.Event()
        with Cloud(NODES, EXTRA, "CPUs=1 CoresPerSocket=1") as c, ThreadPoolExecutor() as pool:
            provider = pool.submit(provide, c, random.Random(seed), over)
            try:
                self.work(c, random.Random(seed))
            finally:
                over.set()
                provider.result()

    def work(self, c, dice):
        def counted(*argv):
            time.sleep(0.5)
            return collections.Counter(c.run(*argv, "-h", "-p", "cloud", "-o", "%T").split())

        began = time.monotonic()
        for wave in range(WAVES):
            count = len(range(wave, JOBS, WAVES))
            before = len(c.calls())
            for nodes, jobs in ((3, count // 20), (1, count - count // 20)):
                c.submit("-p", "cloud", f"-N{nodes}", f"--array=1-{jobs}", script=f"sleep {10 if SECONDS else 0.2}")
            wait_for(lambda: len(c.calls()) > before, 120, "ResumeProgram")
            time.sleep(dice.uniform(0, 30 if SECONDS else 3))
            kill(c.pid("flurmctld"))
            c.up()
            time.sleep(max(0, began + SECONDS * (wave + 1) / WAVES - time.monotonic()))
        wait_for(lambda: not counted("squeue"), 240, "the end of the jobs")
        self.assertEqual({"COMPLETED": JOBS}, counted("squeue", "-t", "all"))
        # A node's last rest is about as long as all before it together.
        wait_for(lambda: counted("sinfo", "-N") == {"idle~": NODES}, 120 + time.monotonic() - began, "all nodes off")
        wait_for(lambda: not c.machines, 20, "the end of the machines")
        calls = collections.Counter(program for program, _ in c.calls())
        print(dict(calls))
        self.assertGreaterEqual(calls["ResumeFail"], 20)


if __name__ == "__main__":
    main()
