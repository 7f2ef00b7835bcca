"""#FLURM --continue, the control of retries, and flurm update. test_long_run.py has a job that meets every fault."""

import unittest

from harness.attempts import IS_FIRST, explained, last_text, outcomes
from harness.cluster import wait_for
from harness.configured import Configured
from harness.slurm_site import main

SOON = ("-t1", "--signal=B:USR1@57")


def trapping(action, options="--continue=2", finishes='[ "$SLURM_RESTART_COUNT" = 2 ]'):
    return f"#FLURM {options}\n{finishes} && exit\ntrap '{action}' USR1\nsleep 300 & wait"


def texts(c, job):
    return [each["text"] for each in explained(c, job)["attempts"]]


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Configured(
            "PreemptType=preempt/partition_prio", "PreemptMode=CANCEL", "DefMemPerCPU=10", "KillWait=2",
            "PartitionName=urgent Nodes=ALL PriorityTier=9", nodes=3,
            flurm_extra='RetryMax="--continue=5 --retry=5"\n'))

    def flurm(self, *words, **options):
        return self.c.try_run(self.c.bin + "/flurm", *words, **options)

    def test_each_usual_trap_continues_the_job(self):
        c = self.c
        jobs = [c.submit(*SOON, "--no-requeue", script=trapping(action))
                for action in ("exit 0", "exit 99", "scontrol requeue $SLURM_JOB_ID; sleep 300")]
        for job in jobs:
            self.assertEqual(c.wait_end(job, 60)["JobState"], "COMPLETED")
            self.assertEqual(texts(c, job), ["Ran out of time. Continuation 1 of 2.",
                                             "Ran out of time. Continuation 2 of 2.", "Succeeded."])

    def test_a_job_that_has_not_finished_is_no_success(self):
        c = self.c
        job = c.submit(*SOON, script=trapping("exit 0", "--continue=1"))
        after = c.submit(f"-dafterok:{job}")
        record = c.wait_end(job, 60)
        self.assertEqual((record["JobState"], record["ExitCode"], record["Restarts"]), ("TIMEOUT", "1:0", "1"))
        self.assertIn("--continue=1 is used up", last_text(c, job))
        c.wait_reason(after, "DependencyNeverSatisfied")

    def test_a_script_can_say_after_the_signal_that_it_has_finished(self):
        job = self.c.submit(*SOON, script=trapping("scontrol update job=$SLURM_JOB_ID Requeue=0; exit 0"))
        record = self.c.wait_end(job, 60)
        self.assertEqual((record["JobState"], record["Restarts"]), ("COMPLETED", "0"))

    def test_the_last_task_cannot_declare_its_array_finished(self):
        """Its SLURM_JOB_ID is that of the array."""
        c = self.c
        for name, states in (("$SLURM_JOB_ID", {"TIMEOUT"}), ("${SLURM_ARRAY_JOB_ID}_2", {"TIMEOUT", "COMPLETED"})):
            job = c.submit(*SOON, "-a1-2", script=trapping(
                f"[ $SLURM_ARRAY_TASK_ID = 1 ] || scontrol update job={name} Requeue=0; exit 0", "--continue=1"))
            c.wait_state(c.submit(f"-dafterany:{job}"), "COMPLETED", seconds=60)
            self.assertEqual({c.job(f"{job}_{task}")["JobState"] for task in (1, 2)}, states)

    def test_a_preempted_job_is_eligible_at_once(self):
        c = self.c
        job = c.submit("-N3", "--exclusive", "-t60", "--signal=B:USR1@60", script=(
            f"#FLURM --continue=1\n{IS_FIRST} || exit 0\ntrap 'echo saved >saved; exit' USR1\n"
            "trap '' TERM\necho up >up\nsleep 300 & wait"))
        c.wait_text("up", "up")
        urgent = c.submit("-purgent")
        self.assertEqual(c.wait_end(job)["JobState"], "COMPLETED")
        self.assertEqual(texts(c, job), [f"Was preempted by job {urgent}. Continuation 1 of 1.", "Succeeded."])
        self.assertEqual(c.words("saved"), ["saved"])

    def test_a_wide_job_keeps_its_sound_node(self):
        c = self.c
        third = c.submit("-wn3", "--exclusive", script=c.gate("third"))
        c.wait_state(third, "RUNNING")
        job = c.submit("-N2", "--exclusive", script=f"#FLURM --continue=1\n! {IS_FIRST} || sleep 300")
        c.wait_state(job, "RUNNING")
        other = c.submit("--exclusive", "-t1", script=c.gate("other"))
        c.run("scontrol", "update", f"job={other}", "priority=4000000000")
        c.run("scontrol", "update", "node=n2", "state=down", "reason=test")
        self.addCleanup(c.run, "scontrol", "update", "node=n2", "state=resume")
        wait_for(lambda: "keeps its share of 1 node" in explained(c, job)["retry"]["text"], 30, "the kept node")
        wait_for(lambda: "It keeps resources on n1." in self.flurm("explain", other).stdout, 30, "the explanation")
        c.wait_reason(job, "Resources")  # after a run of less than a second, it is eligible only in the next one
        c.open_gate("third")
        record = c.wait_end(job)
        self.assertEqual((record["JobState"], record["NodeList"]), ("COMPLETED", "n[1,3]"))
        c.open_gate("other")
        c.wait_state(other, "COMPLETED")

    def test_a_requeue_for_the_signal_of_a_stall_uses_a_retry(self):
        c = self.c
        job = c.submit("-t30", "--signal=B:USR1@90", script=trapping(
            "scontrol requeue $SLURM_JOB_ID; sleep 300", "--retry=1 --stall-timeout=0:02", "false"))
        self.assertEqual(c.wait_end(job, 60)["JobState"], "FAILED")
        self.assertEqual(outcomes(c, job), ["stall", "stall"])

    def test_exit_codes_and_the_delay(self):
        c = self.c
        job = c.submit(script="#FLURM --retry=5 --retry-exit=75,130-143 --retry-delay=0:02\n"
                              "case $SLURM_RESTART_COUNT in '') exit 75;; 1) kill $$;; *) exit 1;; esac")
        self.assertEqual(c.wait_end(job, 60)["JobState"], "FAILED")
        first, second, third = explained(c, job)["attempts"]
        self.assertGreaterEqual(second["start_time"] - first["end_time"], 2)
        self.assertEqual(third["text"],
                         "Exited with code 1. Not retried: --retry-exit=75,130-143 does not have its exit code.")

    def test_variables_and_updates_act_as_the_options_of_a_script(self):
        c = self.c

        def by_variables(options, *words, script):
            env = {"FLURM_" + name[2:].upper().replace("-", "_"): value
                   for name, value in (option.split("=") for option in options.split())}
            return c.submit(*words, script=script, env=env)

        def by_update(options, *words, script):
            job = c.submit("-H", *words, script=script)
            c.run(c.bin + "/flurm", "update", job, *options.split())
            c.run("scontrol", "release", job)
            return job

        cases = (("--retry=3 --retry-exit=75 --retry-delay=0:02", (), f"! {IS_FIRST} || exit 75; exit 1",
                  r"Retry 1 of 3.*after 2 s.*Not retried: --retry-exit=75"),
                 ("--retry=1 --retry-on=stall --stall-timeout=0:02 --stall-file=none", (),
                  f"! {IS_FIRST} || sleep 300; exit 1", r"/none, which.*Retry 1 of 1.*Exited with code 1\.$"),
                 ("--continue=1", SOON, "trap exit USR1; sleep 300 & wait",
                  r"Continuation 1 of 1.*--continue=1 is used up"))
        jobs = [(submit(options, *words, script=script), expected)
                for submit in (by_variables, by_update) for options, words, script, expected in cases]
        for job, expected in jobs:
            c.wait_end(job, 60)
            self.assertRegex(" ".join(texts(c, job)), expected)

    def test_retries_can_be_added_to_a_queued_job(self):
        c = self.c
        job = c.submit("-H", "-a1-3", user="nobody", script=f"! {IS_FIRST}")
        self.assertIn("access denied", self.flurm("update", job, "--retry=1", user="daemon").stderr)
        for options, why in (("--retry=6",), "the maximum is --retry=5"), (("--retry-mem=2x",), "need --retry"), \
                (("--retry=x",), "--retry: "), ((), "no option"):
            self.assertIn(why, self.flurm("update", job, *options, user="nobody").stderr)
        self.assertEqual(self.flurm("update", job, "--retry=1", user="nobody").stdout,
                         f"Updated 3 tasks of job {job}.\n")
        self.assertEqual(self.flurm("update", job + "_[2]", "--retry=0", user="nobody").returncode, 0)
        c.run("scontrol", "release", job)
        c.wait_state(c.submit(f"-dafterany:{job}"), "COMPLETED")
        self.assertEqual([outcomes(c, f"{job}_{task}") for task in (1, 2, 3)],
                         [["error", "success"], ["error"], ["error", "success"]])
        self.assertIn("has ended", self.flurm("update", job, "--retry=2").stderr)
        self.assertIn('retry: "0" -> "1"', self.flurm("audit", "--job", job).stdout)

    def test_a_signal_at_the_start_is_rejected(self):
        self.assertIn("must be shorter than the time limit", self.c.refused(
            "sbatch", "-t1", "--signal=USR1@60", "--wrap=true", env={"FLURM_CONTINUE": "1"}))


class NoReplacement(unittest.TestCase):
    def test_kept_nodes_are_free_after_their_time(self):
        with Configured(nodes=2, flurm_extra="RetryKeepNodesTime=0:03\n") as c:
            job = c.submit("-N2", "--exclusive", script="#FLURM --retry=1\nsleep 300")
            c.wait_state(job, "RUNNING")
            other = c.submit()
            c.run("scontrol", "update", "node=n2", "state=down", "reason=test")
            c.wait_state(other, "COMPLETED")
            failed, started = (explained(c, each)["attempts"][0] for each in (job, other))
            self.assertGreaterEqual(started["start_time"] - failed["end_time"], 3)


if __name__ == "__main__":
    main()
