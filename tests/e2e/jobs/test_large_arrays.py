"""Arrays with more tasks than MaxJobCount. failover/test_array_under_faults.py has one with failures."""

import unittest

from harness.attempts import IS_FIRST
from harness.cluster import wait_for
from harness.configured import WithAccounting
from harness.slurm_site import main
from harness.sweeps import flurm, refusal, waited

TASKS, JOB_COUNT = 150, 10


class LargeArrays(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(
            WithAccounting(f"MaxJobCount={JOB_COUNT}", "MaxArraySize=1000001", "MinJobAge=3600"))

    def test_ended_tasks_leave_room_and_keep_their_results(self):
        c = self.c
        array = c.submit(f"-a1-{TASKS}", "--mem=1", "-o/dev/null",
                         script=f"[ $SLURM_ARRAY_TASK_ID != 3 ] || ! {IS_FIRST} || exit 7")
        self.assertEqual(waited(c, array), (7, f"{array}: FAILED ({TASKS - 1} completed, 1 error)"))
        wait_for(lambda: len(c.squeue("%i", "-tall", "-j", array)) <= JOB_COUNT + 1, 60, "the early purge")
        self.assertEqual(waited(c, c.submit("--mem=1", script="true", user="games"))[0], 0)

        expected = {f"{array}_{task}|{'FAILED' if task == 3 else 'COMPLETED'}" for task in range(1, TASKS + 1)}
        wait_for(lambda: sorted(c.run("sacct", "-nPX", "-j", array, "-ojobid,state").split()) == sorted(expected), 60,
                 "a record for each task")
        dependent = c.submit("--mem=1", f"-dafterok:{array}_3:{array}_4", script="true")
        c.wait_reason(dependent, "DependencyNeverSatisfied")
        flurm(c, "rerun", array)
        self.assertEqual(waited(c, array, dependent)[0], 0)

    def test_sbatch_wait_exits_with_the_code_of_a_purged_task(self):
        script = ("case $SLURM_ARRAY_TASK_ID in 2) exit 7;; 3) exit 5;; 40) "
                  "while squeue -h -tF -j$SLURM_ARRAY_JOB_ID | grep -q .; do sleep 0.2; done;; esac")
        done = self.c.try_run("sbatch", "--wait", "-a1-40%1", "--mem=1", "-o/dev/null", "--wrap", script, timeout=120)
        self.assertEqual(done.returncode, 7)

    def test_explain_shows_why_the_last_tasks_wait(self):
        c = self.c
        first = c.submit("-H", "-a1-3", "--mem=1", script="[ $SLURM_ARRAY_TASK_ID != 1 ]")
        second = c.submit("-a1-3%1", "--mem=1", f"-daftercorr:{first}", script="true")
        c.run("scontrol", "update", "job=" + first, "arraytaskthrottle=1")
        c.run("scontrol", "release", first)
        self.assertEqual(waited(c, f"{second}_[2-3]")[0], 0)
        self.assertIn("never", flurm(c, "explain", second))
        c.run("scancel", second)

    def test_single_tasks_of_a_million(self):
        c = self.c
        array = c.submit("-H", "-a1-1000000", "--mem=1", "-o/dev/null", script="true")
        c.run("scontrol", "release", f"{array}_777777")
        self.assertEqual(waited(c, f"{array}_777777")[0], 0)
        c.run("scancel", f"{array}_[2-60000]")  # scancel takes 65,536 in a range
        self.assertIn(f"Job {array}_5 (sbatch, root) ended as CANCELLED before it started",
                      flurm(c, "explain", f"{array}_5"))
        left = f"{array}_[1,60001-777776,777778-1000000]\n"

        def queued():
            return c.run("squeue", "-h", "-o%i", "-j", array, env={"SLURM_BITSTR_LEN": "100"})
        self.assertEqual(queued(), left)

        many = f"{array}_[600001-750000]"
        self.assertIn("room for 100000", c.refused("scontrol", "update", "job=" + many, "timelimit=5"))
        self.assertIn("room for 100000", refusal(c, "update", many, "--retry=1"))
        self.assertIn("at most 100000 tasks", c.refused("sbatch", "-a1-1000000", f"-daftercorr:{array}", "--wrap=true"))
        self.assertEqual(queued(), left)
        c.run("scontrol", "update", f"job={array}_[600001-650000]", "timelimit=5")
        c.run("scancel", array)
        self.assertEqual(queued(), "")


if __name__ == "__main__":
    main()
