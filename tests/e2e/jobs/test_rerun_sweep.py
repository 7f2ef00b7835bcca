"""One flurm rerun completes 2,000 tasks with three kinds of failure, also if the failed ones have been purged."""

import unittest

from harness.attempts import IS_FIRST, explained
from harness.configured import Configured
from harness.slurm_site import main
from harness.sweeps import LIMITS_MEMORY, flurm, needs_memory, wait_purged, waited

TASKS = 2000
SWEEP = f"""
task=$SLURM_ARRAY_TASK_ID
if [ $(( task % 200 )) = 1 ]; then {needs_memory(100)}
elif [ $task -le 5 ]; then [ $(( SLURM_JOB_END_TIME - SLURM_JOB_START_TIME )) -gt 60 ] || sleep 600
elif [ $(( task % 10 )) = 3 ] && {IS_FIRST}; then exit 3
fi
echo $task >>done
"""


class Sweep(unittest.TestCase):
    def run_sweep(self, *settings, is_purged):
        c = self.enterContext(Configured(*LIMITS_MEMORY, f"MaxArraySize={TASKS + 1}", *settings, nodes=3))
        last = f"[ $task != {TASKS} ] || {c.gate('last')}" if is_purged else ""
        array = c.submit("-H", f"-a1-{TASKS}", "--mem=50", "-t1", "-o/dev/null", script=SWEEP + last)
        dependent = c.submit(f"-dafterok:{array}", script="wc -l <done >count")
        if is_purged:
            c.run("scontrol", "update", f"job={array}_{TASKS}", "timelimit=30")
        c.run("scontrol", "release", array)
        if is_purged:
            self.assertEqual(waited(c, f"{array}_[1-{TASKS - 1}]", timeout=900)[0], 3)
            wait_purged(c, array, left=2)  # the running task, and the array's own record
        else:
            self.assertEqual(waited(c, array, timeout=900)[0], 3)
            c.wait_reason(dependent, "DependencyNeverSatisfied")
        report = explained(c, array)["array"]
        self.assertEqual([(each["cause"], each["count"]) for each in report["causes"]],
                         [("error", 199), ("oom", 10), ("timeout", 4)])
        self.assertEqual(report["rerun"], f"flurm rerun {array} --mem=2x --time=2x")
        self.assertIn(f"213 tasks of job array {array} (199 error, 10 oom, 4 timeout) with --mem=100M --time=2.",
                      flurm(c, *report["rerun"].split()[1:]))
        if is_purged:
            c.open_gate("last")
        self.assertEqual(waited(c, array, dependent, timeout=600)[0], 0)
        self.assertEqual((c.words("count"), len(set(c.words("done")))), ([str(TASKS)], TASKS))

    def test_in_the_queue(self):
        self.run_sweep("MinJobAge=3600", is_purged=False)

    def test_with_purged_tasks(self):
        self.run_sweep("MinJobAge=5", is_purged=True)


if __name__ == "__main__":
    main()
