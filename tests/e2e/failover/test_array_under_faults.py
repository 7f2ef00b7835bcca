"""Each task of a large array has one result, although leaders and nodes are killed while it runs.

FLURM_TASKS gives the number of tasks, and FLURM_SEED repeats the choice of faults.
"""

import collections
import contextlib
import os
import random
import signal
import time
import unittest

from harness.accounted import Accounted
from harness.attempts import kill_leader
from harness.cluster import kill, main, wait_for
from harness.sweeps import waited

TASKS, NODES, FAULTS = int(os.environ.get("FLURM_TASKS", 100_000)), 4, 12
SEED = int(os.environ.get("FLURM_SEED", 1))
# Two runs of a task at once would hold the same lock.
SCRIPT = """#FLURM --retry=3 --retry-on=all --retry-delay=0
exec 9>>locks/$SLURM_ARRAY_TASK_ID
flock -n 9 || echo $SLURM_ARRAY_TASK_ID >>overlaps
echo $SLURM_ARRAY_TASK_ID.${SLURM_RESTART_COUNT:-0} >>runs
"""


def with_descendants(pid):
    """Stops each process, so that it starts no further one."""
    children = []
    with contextlib.suppress(OSError):
        os.kill(pid, signal.SIGSTOP)
        for thread in os.listdir(f"/proc/{pid}/task"):
            with open(f"/proc/{pid}/task/{thread}/children") as file:
                children += file.read().split()
    return [pid, *(each for child in children for each in with_descendants(int(child)))]


def kill_node(c, name, with_jobs):
    daemon = c.pid(name)
    for pid in with_descendants(daemon)[1:] if with_jobs else []:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    kill(daemon)


class ArrayUnderFaults(unittest.TestCase):
    def test_each_task_has_one_result(self):
        chance = random.Random(SEED)
        c = self.enterContext(
            Accounted(NODES, f"MaxArraySize={TASKS + 1}\nReturnToService=2\n", ours=True, controllers=3))
        os.mkdir(c.work + "/locks")
        with open(c.work + "/runs", "w"), open(c.work + "/overlaps", "w"):
            array = c.submit(f"-a1-{TASKS}", "--mem=1", "-o/dev/null", script=SCRIPT)
        for fault in range(FAULTS):
            while c.read("runs").count("\n") < TASKS * (fault + 1) // (FAULTS + 1):
                self.assertTrue(c.squeue("%i", "-j", array), "the array has ended early")
                time.sleep(1)
            if fault % 2 == 0:
                kill_leader(c)
            else:
                kill_node(c, f"n{chance.randint(1, NODES)}", with_jobs=fault % 4 == 1)
            time.sleep(chance.uniform(0, 3))
            c.local_up()
        self.assertEqual(waited(c, array, timeout=900), (0, f"{array}: COMPLETED ({TASKS} completed)"))

        runs = c.read("runs").split()
        self.assertEqual(len(runs), len(set(runs)), "a run was launched twice")
        self.assertEqual({int(each.split(".")[0]) for each in runs}, set(range(1, TASKS + 1)))
        self.assertEqual(c.read("overlaps"), "")
        wait_for(lambda: "DBD Agent queue size: 0" in c.run("sdiag"), 120, "accounting")
        listing = c.run("sacct", "-nPXD", "-j", array, "-ojobid,state", timeout=600)
        records = [line.split("|") for line in listing.splitlines()]
        self.assertEqual(collections.Counter(job for job, state in records if state == "COMPLETED"),
                         collections.Counter(f"{array}_{task}" for task in range(1, TASKS + 1)))
        self.assertEqual([each for each in records if each[1] in ("PENDING", "RUNNING")], [])
        print(f"{len(runs)} runs and {len(records)} records for {TASKS} tasks", flush=True)


if __name__ == "__main__":
    main()
