"""Takeover and rollback of cluster a, whose sibling b runs Slurm and whose sibling c runs FLURM."""

import os
import re
import signal
import subprocess
import unittest

from harness.cluster import wait_for
from harness.federation import RECORD_RUN, federation
from harness.slurm_site import main


class FederationMember(unittest.TestCase):
    def setUp(self):
        members = federation(["slurm", "slurm", "flurm"], os.environ.get("FLURM_DBD", "flurm"))
        self.a, self.b, self.c = self.all = self.enterContext(members)
        for member in self.all:
            self.a.run("sacctmgr", "-i", "modify", "cluster", member.name, "set", "features=" + member.name)
            member.run("scontrol", "create", "partition=late", "nodes=ALL", "state=down")
        for member in self.all:
            wait_for(lambda: "Features:c" in member.run("scontrol", "show", "federation"), 60, "the features")
        self.c.run("scontrol", "create", "partition=other", "nodes=ALL", "default=yes")
        self.jobs = {}  # the clusters on which each must have run in the end

    def submit(self, at, where, *options, script=""):
        job = at.submit("-o/dev/null", "--cluster-constraint=" + ",".join(where), *options,
                        script=f"{RECORD_RUN}\n{script}", user="daemon")
        self.jobs[job] = where
        return job

    def migrate(self, verb):
        self.a.migrate(verb)
        for member in self.all:
            member.wait_synced(2)

    def expect_one_run_each(self, keeps_copies_of_b=None):
        def queue():
            return [(member.name, job, state) for member in self.all
                    for job, state in map(str.split, member.run("squeue", "--local", "-aho%i %T").splitlines())
                    if (member, int(job) >> 26, state) != (keeps_copies_of_b, 2, "PENDING")]
        try:
            wait_for(lambda: all(map(self.a.runs, self.jobs)) and not any(queue()), 180, "the end of all jobs")
        except AssertionError:
            self.fail(f"not run: {[job for job in self.jobs if not self.a.runs(job)]}; queued: {queue()}")
        for job, where in self.jobs.items():
            self.assertIn(self.a.runs(job), [[name] for name in where], job)

    def check_jobs_survive(self, verb):
        a, b, c = self.all
        gate = a.gate(verb)
        running = {(at, on): self.submit(at, on.name, f"-J{at.name}{on.name}", script=gate)
                   for at, on in ((a, a), (a, b), (a, c), (b, a), (c, a))}
        to_cancel = self.submit(a, "c", script=gate)
        wait_for(lambda: all(map(a.runs, self.jobs)), 75, "the starts")
        waiting = [self.submit(at, where, "-plate") for at in self.all for where in ("a", "abc")]
        waiting += [self.submit(a, where, "-plate") for where in "bc"]
        for job in waiting:
            for member in self.all:
                if member.name in self.jobs[job]:
                    member.wait_record(job, JobState="PENDING")
        held = {on: self.submit(a, on.name, "-H", "-Jheld", "-n2", "-t7", "--mem=30") for on in (b, c)}
        for sibling in b, c:
            waiting += [self.submit(sibling, "abc", "-dafterok:" + running[a, sibling]),
                        self.submit(a, "abc", "-dafterok:" + running[sibling, a]),
                        self.submit(sibling, "abc", "-Jaa", "-dsingleton") if sibling is b else
                        self.submit(a, "abc", "-Jca", "-dsingleton")]
        for sibling in b, c:  # messages arrive in order, so a has these dependencies once it has this job
            a.wait_record(self.submit(sibling, "a", "-plate"), JobState="PENDING")
        last = max(int(job) for job in self.jobs if int(job) >> 26 == 1)

        self.migrate(verb)

        self.assertEqual(int(self.submit(a, "abc")), last + 1)
        for (_, on), job in running.items():
            on.wait_record(job, JobState="RUNNING")
        a.wait_record(running[a, b], JobState="REVOKED", FedActiveSiblings="b")
        a.run("scancel", to_cancel, user="daemon")
        c.wait_record(to_cancel, JobState="CANCELLED")
        for on, job in held.items():
            a.run("scontrol", "release", job, user="daemon")
            on.wait_record(job, JobState="COMPLETED", JobName="held", NumTasks="2", TimeLimit="00:07:00",
                           MinMemoryNode="30M", Partition="other" if on is c else "debug")
        self.assertEqual([job for job in waiting if a.runs(job)], [])
        a.open_gate(verb)
        self.set_late("up")
        self.expect_one_run_each()
        self.set_late("down")

    def set_late(self, state):
        for member in self.all:
            member.run("scontrol", "update", "partition=late", "state=" + state)

    def test_jobs_in_every_role(self):
        self.a.migrate("shadow")
        refused = self.a.try_migrate("active", "--partitions=debug")
        self.assertIn("member of a federation", refused.stdout + refused.stderr)
        self.check_jobs_survive("take-over")
        self.check_jobs_survive("roll-back")

    def test_jobs_that_start_during_the_migration(self):
        for verb in "take-over", "roll-back", "take-over":
            for member in self.all * 10:
                self.submit(member, "abc", "-plate", "-n2")
            self.set_late("up")
            self.migrate(verb)
            # Slurm sends no revocation while disconnected, and slurmctld does not make up for it. FLURM must.
            self.expect_one_run_each(keeps_copies_of_b=self.a if verb == "roll-back" else None)
            self.set_late("down")

    def test_takeover_waits_for_revocations(self):
        a, b, c = self.all
        job = self.submit(a, "abc", "-plate")
        for member in self.all:
            member.wait_record(job, JobState="PENDING")
        a.migrate("shadow")
        for sibling in b, c:
            os.kill(sibling.pid("slurmctld"), signal.SIGSTOP)
        try:
            a.run("scontrol", "update", "partition=late", "state=up")
            wait_for(lambda: a.runs(job), 75, "the start")
            takeover = a.spawn(*a.migrate_command("take-over"), stdout=subprocess.DEVNULL)
            wait_for(lambda: a.partition("late")["State"] == "DOWN", 60, "the paused partition")
        finally:
            for sibling in b, c:
                os.kill(sibling.pid("slurmctld"), signal.SIGCONT)
        self.assertEqual(takeover.wait(180), 0)
        self.assertEqual(a.run("sinfo", "-aho%R %a").split(), ["debug", "up", "late", "up"])
        self.set_late("up")
        self.expect_one_run_each()

    def test_failed_takeover_restores_the_partitions(self):
        self.a.migrate("shadow")
        os.mkdir(self.a.state_dir + "/clustername.flurm")  # prevents the fence
        self.assertNotEqual(self.a.try_migrate("take-over").returncode, 0)
        self.assertTrue(os.path.exists(self.a.state_dir + "/fed_mgr_state"), "slurmctld did not save its state")
        wait_for(lambda: self.a.run("sinfo", "-aho%R %a").split() == ["debug", "up", "late", "down"], 60, "the states")

    def test_job_that_a_sibling_started_while_slurmctld_was_down(self):
        job = self.submit(self.a, "abc", "-plate")
        for member in self.all:
            member.wait_record(job, JobState="PENDING")
        self.a.migrate("shadow")
        self.a.stop("slurmctld")
        self.c.run("scontrol", "update", "partition=late", "state=up")
        self.c.wait_record(job, JobState="COMPLETED")
        self.migrate("take-over")
        self.set_late("up")
        self.a.wait_record(job, JobState="REVOKED", FedActiveSiblings="c")
        self.expect_one_run_each()

    def test_rollback_while_a_sibling_is_down(self):
        a, c = self.a, self.c
        self.migrate("take-over")
        job = self.submit(a, "c", script=a.gate("never"))
        wait_for(lambda: a.runs(job), 75, "the start")
        a.wait_record(job, StartTime=c.record(job)["StartTime"])
        c.stop("slurmctld")
        a.run("scancel", job)
        refused = a.try_migrate("roll-back")
        self.assertIn("cluster c has not acknowledged a 'cancel' message", refused.stdout + refused.stderr)
        c.start("slurmctld")
        c.wait_record(job, JobState="CANCELLED")
        self.expect_one_run_each()
        c.stop("slurmctld")
        wait_for(lambda: re.search(" c:.*Recv:No/", a.run("scontrol", "show", "federation")), 60, "the loss of c")
        self.submit(a, "c")
        a.migrate("roll-back")
        c.start("slurmctld")
        self.expect_one_run_each()


if __name__ == "__main__":
    main()
