"""flurmnd is upgraded, restarted or killed while the site's scripts run. FLURM_DAEMONS=slurmctld: also there."""

import os
import signal
import time
import unittest

from harness.cluster import wait_for
from harness.configured import ConfiguredVariant
from harness.faulty_node import UNDER_SLURMCTLD
from harness.outages import frozen
from harness.slurm_site import main

SCRIPT = """mkdir running.$SLURM_JOB_ID || echo overlap >>overlaps
echo $SLURM_JOB_ID >>runs
flock -s script.gate true
rmdir running.$SLURM_JOB_ID"""
FLAGS = ("", "PrologFlags=Alloc", "PrologFlags=Contain,DeferBatch")


class Scripts(unittest.TestCase):
    def begin(self, *lines):
        """Returns when the script runs for two jobs."""
        c = ConfiguredVariant(*lines, scripts={"script": SCRIPT})
        c.gate("script")
        self.c = c.__enter__()
        self.addCleanup(c.__exit__)
        self.jobs = [c.submit(option, script=c.gate("both") + "; srun echo $SLURM_JOB_ID >>ran")
                     for option in ("--requeue", "--no-requeue")]
        # slurmctld starts no job on a node that is running an epilog.
        wait_for(lambda: not c.squeue("%i", "-t", "pending"), 60, "the start of both jobs")
        c.open_gate("both")
        wait_for(lambda: len(c.words("runs")) == 2, 60, "two scripts")
        return c

    def finish(self, runs):
        c = self.c
        c.open_gate("script")
        for job in self.jobs:
            record = c.wait_end(job, 60)
            self.assertEqual((record["JobState"], record["Restarts"]), ("COMPLETED", "0"))
        self.assertEqual(c.words("overlaps"), [])
        self.assertEqual(sorted(c.words("ran")), self.jobs)
        self.assertEqual(sorted(c.words("runs")), sorted(self.jobs * runs))
        self.assertEqual(c.node("n1")["State"], "IDLE")
        wait_for(lambda: not any(name.startswith(("job", "saved", "run")) for name in os.listdir(c.dir + "/spool/n1")),
                 20, "a clean spool")

    def signal(self, number):
        os.kill(self.c.pid("n1"), number)
        wait_for(lambda: any(f"noded.{event}" in self.c.log("n1") for event in ("waits_for_scripts", "stopped")), 60,
                 "the daemon's reaction")

    def test_upgrade(self):
        for lines in (*(("Prolog={etc}/script", flags) for flags in FLAGS), ("Epilog={etc}/script",)):
            with self.subTest(lines):
                c = self.begin(*lines)
                self.signal(signal.SIGUSR1)
                time.sleep(1)
                c.open_gate("script")
                wait_for(lambda: c.log("n1").count("noded.started") == 2, 60, "the new daemon")
                self.finish(runs=1)
            self.doCleanups()

    def test_stop_and_start(self):
        c = self.begin("Prolog={etc}/script", "PrologFlags=Alloc")
        self.signal(signal.SIGTERM)
        c.open_gate("script")
        wait_for(lambda: not c.pid("n1"), 60, "the exit of the daemon")
        c.start("n1")
        self.finish(runs=1)

    def test_kill_during_the_prolog(self):
        for flags in FLAGS:
            with self.subTest(flags):
                c = self.begin("Prolog={etc}/script", flags)
                c.kill("n1")
                c.start("n1")
                time.sleep(2)  # for a second prolog to start too early
                self.finish(runs=2)
            self.doCleanups()

    @unittest.skipIf(UNDER_SLURMCTLD, "slurmctld takes a minute to repeat its request")
    def test_kill_during_the_epilog(self):
        c = self.begin("Epilog={etc}/script")
        for name in ("n1", "slurmctld"):  # a new controller repeats its requests at once
            c.kill(name)
            c.start(name)
        time.sleep(2)
        self.finish(runs=2)

    def test_an_inherited_prolog_keeps_its_timeout(self):
        c = self.begin("Prolog={etc}/script", "PrologEpilogTimeout=8")
        c.kill("n1")
        c.start("n1")
        c.run("scancel", *self.jobs)
        for job in self.jobs:
            c.wait_state(job, "CANCELLED", seconds=60)
        wait_for(lambda: c.try_run("pgrep", "--ns", c.keeper.pid, "--nslist", "mnt", "flock").returncode == 1, 20,
                 "the end of the prologs")


class Arrays(unittest.TestCase):
    def test_a_failed_prolog_affects_only_its_task(self):
        """The last task has the array's ID."""
        c = self.enterContext(ConfiguredVariant("Prolog={etc}/prolog", nodes=2, scripts={
            "prolog": '[ $SLURMD_NODENAME = n1 ] || { until rm first; do sleep 0.1; done; exit 1; }'}))
        for option, state in [("--requeue", "PD")] + [("--no-requeue", "CA")] * (not UNDER_SLURMCTLD):
            array = c.submit("-a1-2", "--exclusive", option, script="touch first; sleep 600")
            wait_for(lambda: [f"{array}_2", state] in c.squeue("%i %t", "-tall") and "DRAIN" in c.node("n2")["State"],
                     60, "the failure")
            self.assertIn([f"{array}_1", "R"], c.squeue("%i %t"))
            c.run("scancel", array)
            wait_for(lambda: not c.squeue("%i"), 60, "an empty queue")
            c.run("scontrol", "update", "nodename=n2", "state=resume")


def set_down_unnoticed(site):
    """flurmctld does not tell a silent node to terminate its jobs."""
    for state in ("down",) if UNDER_SLURMCTLD else ("noresp", "down"):
        site.run("scontrol", "update", "nodename=n1", "state=" + state, "reason=test")


class LateFailure(unittest.TestCase):
    def test_a_prolog_that_fails_after_the_job_has_moved(self):
        c = self.enterContext(ConfiguredVariant("Prolog={etc}/prolog", "ReturnToService=0", nodes=2, scripts={
            "prolog": '[ $SLURMD_NODENAME = n2 ] || { echo >waiting; flock -s fail.gate true; exit 1; }'}))
        c.gate("fail")
        job = c.submit(script="sleep 600")
        c.wait_text("waiting", "\n")
        set_down_unnoticed(c)
        c.wait_reason(job, "BeginTime", 60)
        c.start_now(job)
        c.wait_state(job, "RUNNING", seconds=60)
        with frozen(c.pid("slurmctld")):  # so that the node is not told to abort the job first
            c.open_gate("fail")
            c.wait_log("n1", "noded.launch_failed")
        time.sleep(2)
        self.assertEqual((c.state(job), c.job(job)["Restarts"]), ("RUNNING", "1"))


class Cleanup(unittest.TestCase):
    def start(self):
        self.c = self.enterContext(ConfiguredVariant("Epilog={etc}/epilog", scripts={"epilog": "echo ran >>epilogs"}))
        self.c.submit("--no-requeue", script="echo $PPID >stepd; " + self.c.gate("end"))
        self.c.wait_text("stepd", "\n")
        return self.c

    def assert_cleaned_up(self):
        wait_for(lambda: self.c.words("epilogs"), 30, "the epilog")
        wait_for(lambda: not any(name.startswith("job") for name in os.listdir(self.c.dir + "/spool/n1")), 20,
                 "a clean spool")
        self.assertEqual(self.c.words("epilogs"), ["ran"])

    @unittest.skipIf(UNDER_SLURMCTLD, "slurmctld terminates jobs on a node that is set down")
    def test_a_job_that_ended_while_its_node_was_down(self):
        c = self.start()
        set_down_unnoticed(c)
        c.open_gate("end")
        c.wait_log("slurmctld", "job.batch_complete")
        c.run("scontrol", "update", "nodename=n1", "state=resume")
        self.assert_cleaned_up()

    def test_a_step_daemon_that_is_killed_after_the_end(self):
        c = self.start()
        c.stop("slurmctld")
        c.open_gate("end")
        c.wait_log("n1", "REQUEST_COMPLETE_BATCH_SCRIPT")
        os.kill(int(c.words("stepd")[0]), signal.SIGKILL)
        c.start("slurmctld")
        self.assert_cleaned_up()


if __name__ == "__main__":
    main()
