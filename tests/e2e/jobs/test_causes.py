"""The output, sacct and the mail name the cause of an end or a retry."""

import unittest
from pathlib import Path

from harness.attempts import IS_FIRST
from harness.cgroups import allocate
from harness.cluster import wait_for
from harness.configured import WithAccounting
from harness.slurm_site import main

# Jobs that are named "deaf" get a program that reads nothing.
MAIL = """name=$SLURM_JOB_ID.$SLURM_JOB_MAIL_TYPE
{ echo "$2"; [ "$SLURM_JOB_NAME" = deaf ] || cat; } >$name.new
mv $name.new $name"""
HUNGRY = f"! {IS_FIRST} || {allocate(80).replace('count=1', 'count=10000')}"


class Causes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting(
            "KillWait=2", "MailProg={etc}/mail", "PrivateData=jobs", "JobAcctGatherType=jobacct_gather/linux",
            "JobAcctGatherFrequency=1", "JobAcctGatherParams=OverMemoryKill", "PreemptType=preempt/partition_prio",
            "PreemptMode=REQUEUE", "PartitionName=urgent Nodes=ALL PriorityTier=2", nodes=2, scripts={"mail": MAIL}))
        Path(cls.c.work).chmod(0o777)

    def submit(self, *options, script, **more):
        return self.c.submit("--mail-type=ALL", "--mem=50", "-o%j.out", *options, script=script, **more)

    def mail(self, job, kind):
        """Its subject and its body."""
        self.c.wait_text(f"{job}.{kind}", "Slurm ", 60)
        return self.c.read(f"{job}.{kind}").split("\n", 1)

    def assert_accounted(self, job, *rows):
        def found():
            return tuple(self.c.run("sacct", "-nXPD", "-j", job, "-oState,SystemComment").splitlines())

        try:
            wait_for(lambda: found() == rows, 30, "the records")
        finally:
            self.assertEqual(found(), rows)

    def test_a_script_that_fails(self):
        c = self.c
        job = self.submit("-wn1", script="#FLURM --retry=1\necho run; env | grep RESTART_LINE; exit 3")
        subject, body = self.mail(job, "Failed")
        self.assertRegex(subject, rf"^Slurm Job_id={job} Name=sbatch Failed, Run time \S+, FAILED, ExitCode 3$")
        self.assertEqual(body, c.run(c.bin + "/flurm", "explain", job))
        self.assertIn("Not retried: --retry=1 is used up.", body)
        subject, body = self.mail(job, "Requeued")
        self.assertRegex(subject, r" Requeued, Run time \S+: retry 1 of 1 after error$")
        self.assertRegex(body, r"(?s)was requeued\.\n.*Exited with code 3\. Retry 1 of 1\.\n")
        self.assertEqual(self.mail(job, "Began")[1], "")
        self.assertEqual(c.read(job + ".out"),
                         f"run\n*** JOB {job} RESTARTED AFTER error: Exited with code 3. Retry 1 of 1. ***\nrun\n")
        self.assert_accounted(job, "REQUEUED|cause=error: Retry 1 of 1.", "FAILED|cause=error")

    def test_a_step_that_runs_out_of_memory(self):
        script = f"#FLURM --retry=1 --retry-mem=2x --retry-on={{}}\nsrun sh -c '{HUNGRY}' || exit 1"
        retried = self.submit(script=script.format("oom"))
        failed = self.submit(script=script.format("node").replace(" --retry-mem=2x", ""))
        self.assertRegex(self.mail(retried, "Requeued")[0], ": retry 1 of 1 after oom$")
        self.assert_accounted(retried, "REQUEUED|cause=oom: Retry 1 of 1, with --mem=100M.", "COMPLETED|")
        self.assertIn("RESTARTED AFTER oom: Ran out of memory.", self.c.read(retried + ".out"))
        self.assert_accounted(failed, "FAILED|cause=oom")

    def test_a_failed_node_and_the_comment_of_an_operator(self):
        c = self.c
        job = self.submit("-N2", script=f"#FLURM --retry=1\necho run; ! {IS_FIRST} || sleep 300")
        c.wait_text(job + ".out", "run")
        self.assert_accounted(job, "RUNNING|")
        c.run("sacctmgr", "-i", "modify", "job", "where", f"jobid={job}", "set", "SystemComment=ticket")
        c.run("scontrol", "update", "node=n2", "state=down", "reason=test")
        c.run("scontrol", "update", "node=n2", "state=resume")
        self.assertRegex(self.mail(job, "Requeued")[0], ": retry 1 of 1 after node$")
        self.assertEqual(c.wait_end(job, 60)["JobState"], "COMPLETED")
        self.assertRegex(c.read(job + ".out"), r"DUE TO NODE FAILURE.*\n.*\*\*\* REASON: Node n2 failed\. \*\*\*\n")
        self.assert_accounted(job, "NODE_FAIL|ticket; cause=node: Retry 1 of 1.", "COMPLETED|")

    def test_a_continuation_after_the_time_limit(self):
        job = self.submit("-t1", "--signal=B:USR1@58", script=(
            f"#FLURM --continue=2\n{IS_FIRST} || exec scontrol update job=$SLURM_JOB_ID Requeue=0\n"
            "trap 'exit 0' USR1; sleep 300 & wait"))
        self.assertRegex(self.mail(job, "Requeued")[0], ": continuation 1 of 2 after timeout$")
        self.assert_accounted(job, "REQUEUED|cause=timeout: Continuation 1 of 2.", "COMPLETED|")
        self.assertIn("RESTARTED AFTER timeout: Ran out of time. Continuation 1 of 2.", self.c.read(job + ".out"))

    def test_a_preemption_does_not_reveal_the_other_job(self):
        c = self.c
        job = self.submit("-wn1", "--exclusive", user="nobody",
                          script=f"#FLURM --continue=1\necho run; ! {IS_FIRST} || sleep 300")
        c.wait_text(job + ".out", "run")
        other = c.submit("-purgent", "-wn1", "--exclusive")
        subject, body = self.mail(job, "Requeued")
        self.assertRegex(subject, ": continuation 1 of 1 after preempted$")
        self.assertIn("Was preempted. Continuation 1 of 1.", body)
        self.assertIn(f"Was preempted by job {other}.", c.run(c.bin + "/flurm", "explain", job))
        self.assert_accounted(job, "PREEMPTED|cause=preempted: Continuation 1 of 1.", "COMPLETED|")

    def test_a_requeue_that_is_no_retry(self):
        c = self.c
        job = self.submit("-wn1", "--exclusive", script="#FLURM --retry=1\necho run; sleep 300")
        c.wait_text(job + ".out", "run")
        other = c.submit("-purgent", "-wn1", "--exclusive")
        subject, body = self.mail(job, "Requeued")
        self.assertRegex(subject, r"Run time \S+: preempted$")
        self.assertIn(f"Was preempted by job {other}.\n", body)
        c.run("scancel", job)

    def test_a_stalled_script_that_exits_at_its_signal(self):
        job = self.submit("-t60", "--signal=B:USR1@120",
                          script="#FLURM --stall-timeout=0:01\ntrap 'sleep 1; exit 0' USR1; sleep 300 & wait")
        self.assertIn("The job stalled.", self.mail(job, "Failed")[1])
        self.assertIn("The job has stalled, and gets its --signal: ", self.c.read(job + ".out"))
        self.assert_accounted(job, "FAILED|cause=stall")

    def test_a_job_without_options_gets_only_the_body(self):
        job = self.submit("-Jx\n~!id", script="exit 3")
        deaf = self.submit("-Jdeaf", script="true")
        self.assertRegex(self.mail(job, "Failed")[1], rf"^Job {job} \(x\?~!id, root\) ended as FAILED with exit code 3")
        self.assertEqual(self.mail(deaf, "Ended")[1], "")
        self.assert_accounted(job, "FAILED|")

    def test_an_array_gets_its_summary(self):
        job = self.submit("-a0-2", script="exit $SLURM_ARRAY_TASK_ID")
        self.assertIn("has 3 tasks: 1 completed, 2 failed.", self.mail(job, "Failed")[1])


if __name__ == "__main__":
    main()
