"""A log entry or a job that crashes every controller is named and neutralized, and everything else is kept."""

import os
import pathlib
import re
import resource
import subprocess
import tarfile
import unittest

from harness.administered import Administered
from harness.cluster import kill, main, wait_for


class Crashing(Administered):
    """Its controllers have the bugs of programs/planted_crashes.cpp, and until() restarts them as systemd would."""

    def __init__(self, controllers):
        super().__init__(1, "Licenses=crash:9\n", controllers=controllers)
        self.names = ["flurmctld"] if controllers == 1 else ["ctl1", "ctl2", "ctl3"]
        self.daemons = {}

    def __exit__(self, *_):
        for name in list(self.daemons):
            self.stop(name)
        super().__exit__()

    def data_dir(self, name):
        return f"{self.dir}/state/{'ra' if self.controllers == 1 else name}"

    def start(self, name):
        env = {"FLURM_RA_DATA_DIR": self.data_dir(name), "FLURM_RAFT_SNAPSHOT_INTERVAL": "64"}
        if self.controllers > 1:
            env["FLURM_NODE_NAME"] = name
        with open(f"{self.dir}/log/{name}.log", "a") as log:
            self.daemons[name] = subprocess.Popen([self.bin + "/../tests/flurmctld-crashing", "-D", "-f", self.conf],
                                                  env=os.environ | env, stderr=log)

    def stop(self, name):
        daemon = self.daemons.pop(name)
        daemon.kill()
        daemon.wait()

    def plant(self, *names):
        for name in names or self.names:
            kill(self.pid(name))
            self.start(name)
        self.health("^healthy")

    def until(self, condition, what):
        def restart_and_check():
            for name, daemon in self.daemons.items():
                if daemon.poll() is not None:
                    self.start(name)
            return condition()
        return wait_for(restart_and_check, 120, what)

    def health(self, pattern, *options):
        return self.until(lambda: re.search(pattern, self.try_run(self.bin + "/flurm", "health", *options).stdout),
                          pattern)

    def halted(self, details):
        """Waits until all controllers are halted and have a leader; returns the entry's index."""
        for name in self.daemons:
            options = ["--controller", name] if self.controllers > 1 else []
            found = self.health(rf"^unhealthy: log entry (\d+) \({details}\) crashes(?!.*no leader)", *options)
        return found[1]

    def crashes(self, name):
        path = pathlib.Path(self.data_dir(name), "crashes.log")
        return path.read_text().count("crashed time=") if path.exists() else 0


class CrashLoops(unittest.TestCase):
    def cluster(self, controllers, *planted):
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        c = self.c = self.enterContext(Crashing(controllers))
        self.running = c.submit("--mem=1", script="echo started; until [ -e end ]; do sleep 0.2; done")
        self.held = c.submit("-H", "--mem=1")
        c.wait_text(f"slurm-{self.running}.out", "started")
        c.plant(*planted)
        return c

    def assert_others_kept(self):
        self.c.run("touch", "end")
        self.c.run("scontrol", "release", self.held)
        for job in self.running, self.held, self.c.submit():
            self.assertEqual(self.c.wait_state(job, "COMPLETED", seconds=90)["Restarts"], "0")

    def test_submission_crashes_a_single_controller(self):
        c = self.cluster(1)
        self.assertIn("not halted", c.flurm_refused("cluster", "skip-entry", "5"))
        c.refused("sbatch", "-J", "crash-on-submit", "--wrap", "true")
        entry = c.halted("SubmitJob, job 3")
        self.assertEqual(c.crashes("flurmctld"), 2)
        c.flurm("support-bundle", "bundle.tgz")
        with tarfile.open(c.work + "/bundle.tgz") as bundle:
            self.assertRegex(bundle.extractfile("flurm-support/crashes.log").read().decode(),
                             r"check=planted.id.v == 0\n.*flurmctld-crashing\(.*\+0x")
        self.assertIn(f"halted at entry {entry}", c.flurm_refused("cluster", "skip-entry", "5"))
        self.assertIn("does not exist", c.flurm_refused("cluster", "skip-entry", entry, "--cancel=3"))
        c.flurm("cluster", "skip-entry", entry)
        c.stop("flurmctld")
        c.start("flurmctld")
        c.health("^healthy")
        self.assertEqual(c.crashes("flurmctld"), 2)
        self.assert_others_kept()
        self.assertNotIn("crash-on-submit", c.run("squeue", "-tall", "-o%j") + c.flurm("state"))

    def test_job_start_crashes_all_controllers(self):
        c = self.cluster(3)
        c.stop("ctl3")
        for action, state in ("--hold", "PENDING"), ("--cancel", "CANCELLED"):
            job = c.submit("-J", "crash-on-start", "--mem=1", "--begin=now+2")
            c.flurm("cluster", "skip-entry", c.halted(f"Schedule, job {job}"), action, job)
            c.wait_state(job, state)
        c.start("ctl3")
        c.health("^healthy")
        self.assert_others_kept()
        for _ in range(64):  # up to a snapshot
            c.run("scontrol", "update", "node=n1", "comment=x")
        for name in c.names:
            wait_for(lambda: "snapshot, equal" in c.run(c.bin + "/flurm", "replay", c.data_dir(name)), 30, "a snapshot")
            self.assertNotIn("cluster.states_differ", c.log(name))

    def test_entry_that_others_apply_is_not_skipped(self):
        c = self.cluster(3, "ctl3")
        job = c.submit("-J", "crash-on-submit")
        c.until(lambda: re.search("crashes this controller, but ctl[12] has applied it", c.log("ctl3")), "the advice")
        self.assert_others_kept()
        c.wait_state(job, "COMPLETED")

    def test_job_that_crashes_the_scheduler_is_held(self):
        c = self.cluster(3)
        job = c.submit("-Lcrash", "--begin=now+2")
        c.until(lambda: any(f"sched.job_held_after_crash job_id={job}" in c.log(name) for name in c.names), "the hold")
        c.health("^healthy")
        self.assertEqual((c.job(job)["Reason"], c.job(job)["SystemComment"]),
                         ("JobHeldAdmin", "held because it crashed the controller"))
        self.assert_others_kept()

    def test_scheduler_that_keeps_crashing_is_suspended(self):
        c = self.cluster(1)
        c.run("scontrol", "update", "partition=debug", "state=down")
        jobs = [c.submit("-Lcrash") for _ in range(5)]
        c.try_run("scontrol", "update", "partition=debug", "state=up")
        c.health(rf"^degraded: the scheduler is suspended .*job {jobs[2]}")
        c.run("scancel", *jobs)
        c.stop("flurmctld")
        c.start("flurmctld")
        c.health("^healthy")
        self.assert_others_kept()


if __name__ == "__main__":
    main()
