"""One sbatch takes a checkpointing job on two nodes through every interruption. The script also runs on Slurm."""

import os
import pathlib
import signal
import unittest

from harness.attempts import kill_leader, outcomes
from harness.cluster import Cluster, kill, main, wait_for
from harness.configured import Configured

SCRIPT = """#SBATCH --nodes=2 --exclusive --time=1 --signal=USR1@45
#FLURM --continue=10
srun ./train"""

# It counts steps until the file "enough" exists, and saves its count only when it is told to end.
TRAIN = """#!/bin/bash
step=$(cat checkpoint 2>/dev/null || echo 0)
save() { [ $SLURM_PROCID != 0 ] || { echo $step >checkpoint.new; mv checkpoint.new checkpoint; }; exit; }
trap save USR1 TERM
echo $SLURMD_NODENAME $step $PPID $$ >start.${SLURM_RESTART_COUNT:-0}.$SLURM_PROCID
until [ -e enough ]; do sleep 0.1 & wait; step=$((step + 1)); done
echo $step >result
"""


def write_program(c):
    path = pathlib.Path(c.work, "train")
    path.write_text(TRAIN)
    path.chmod(0o755)


def started(c, run):
    """The node, first step, step daemon and process of the run's second task."""
    for task in 0, 1:
        c.wait_text(f"start.{run}.{task}", "\n", 90)
    node, *numbers = c.read(f"start.{run}.1").split()
    return node, *map(int, numbers)


class LongRun(unittest.TestCase):
    def test_it_finishes_with_one_submission(self):
        settings = ("SlurmdTimeout=5\nPreemptType=preempt/partition_prio\nPreemptMode=REQUEUE\n"
                    "PartitionName=long Nodes=ALL GraceTime=5\nPartitionName=urgent Nodes=ALL PriorityTier=9\n")
        with Cluster(nodes=3, controllers=3, extra=settings) as c:
            write_program(c)
            job = c.submit("-plong", script=SCRIPT)
            after = c.submit(f"-dafterok:{job}")
            steps = [started(c, 0)[1], started(c, 1)[1]]
            kill_leader(c)
            steps.append(started(c, 2)[1])
            c.submit("-purgent", "-N3", "--exclusive")
            node, step, step_daemon, task = started(c, 3)
            kill(c.pid(node))
            for pid in step_daemon, task:
                os.kill(pid, signal.SIGKILL)
            replacement, last_step, *_ = started(c, 4)
            pathlib.Path(c.work, "enough").touch()
            c.wait_state(after, "COMPLETED", seconds=60)
            self.assertEqual(outcomes(c, job), ["timeout", "timeout", "preempted", "node", "success"])
            self.assertNotEqual(replacement, node)
            self.assertTrue(0 == steps[0] < steps[1] < steps[2] <= step <= last_step <= int(c.read("result")))

    def test_slurm_runs_the_same_script(self):
        with Configured(nodes=2, controller="slurmctld", node="slurmd") as c:
            write_program(c)
            c.wait_state(c.submit(script=SCRIPT), "COMPLETED", seconds=120)
            saved = int(c.read("checkpoint"))
            pathlib.Path(c.work, "enough").touch()
            c.wait_state(c.submit(script=SCRIPT), "COMPLETED", seconds=60)
            wait_for(lambda: int(c.read("result")) == saved, 10, "the result")


if __name__ == "__main__":
    main()
