"""The settings of backfill reach the scheduler. src/domain/sched/backfill tests their details."""

import json
import unittest

from harness.cluster import wait_for
from harness.configured import Configured
from harness.slurm_site import main


class Busy(Configured):
    """A node of four CPUs, of which `held` are in use."""

    def __init__(self, options="defer", policy="", held=("-c3", "-t600"), **more):
        super().__init__("SchedulerParameters=" + options, flurm_extra=policy + "\n", licenses="x:4", **more)
        self.held = held

    def up(self):
        super().up()
        self.running(*self.held)
        return self

    def planned(self, *options, **more):
        """Submits a job, and asserts that backfill gives it a later start."""
        job = self.submit(*options, script=self.gate("end"), **more)
        wait_for(lambda: self.job(job)["StartTime"] != "Unknown", 30, "a start time")
        assert self.state(job) == "PENDING", self.job(job)
        return job

    def explain(self, job):
        return json.loads(self.run(self.bin + "/flurm", "explain", "--json", job))


class BackfillPolicy(unittest.TestCase):
    def test_flood(self):
        with Busy() as c:
            for _ in range(26):
                c.submit("-c4", "-t60", "-a1-30")
            c.planned("-c4", "-t60", user="nobody")
            c.running("-t10")

    def test_bf_max_job_test(self):
        with Busy("bf_max_job_test=2") as c:
            c.planned("-c4", "-t60")
            beyond = [c.submit("-c4", "-t60") for _ in range(2)][-1]
            c.running("-t10")
            c.planned("-c4", "-t60", "--priority=TOP")
            self.assertEqual(c.job(beyond)["StartTime"], "Unknown")

    def test_bf_max_job_user(self):
        with Busy("bf_max_job_user=1") as c:
            c.planned("-c4", "-t60")
            excluded = c.submit("-t10")
            c.wait_end(c.submit("-t10", user="nobody"))
            self.assertEqual(c.state(excluded), "PENDING")
            self.assertIn("bf_max_job_", str(c.explain(excluded)["obstacles"]))

    def test_bf_interval(self):
        with Busy("bf_interval=-1") as c:
            c.submit("-c4", "-t60")
            c.wait_reason(c.submit("-t10"), "Priority")

    def test_bf_licenses(self):
        with Busy("bf_licenses", held=("-Lx", "-t600")) as c:
            self.assertEqual(c.job(c.planned("-Lx:4", "-t60"))["Reason"], "Licenses")
            c.planned("-Lx", "-t700")
            c.running("-Lx", "-t60")

    def test_bf_min_age_reserve(self):
        with Busy("bf_min_age_reserve=3600") as c:
            c.submit("-c4", "-t60")
            c.running("-t700")

    def test_bf_hetjob_immediate(self):
        """The job is ordered by its component with the lowest priority."""
        with Busy("bf_hetjob_immediate\nPriorityType=priority/basic", held=("-c4", "-t600"), nodes=2) as c:
            job = c.planned("-c4", "-t60", "-wn1", ":", "-c4", "-t60")
            c.run("scontrol", "update", f"job={job}+1", "priority=1")
            c.running("-t700")

    def test_starvation_time(self):
        with Busy(policy="BackfillStarvationTime=0", held=("-c3",)) as c:
            c.planned("-c4", "-t60")
            started = c.job(1)["StartTime"]
            wait_for(lambda: c.run("date", "+%FT%T").strip() > started, 30, "the next second")
            c.planned()
            c.running("-t10")

    def test_guard_time(self):
        for policy, expect in ("", Busy.running), ("BackfillGuardTime=0", Busy.planned):
            with self.subTest(policy), Busy(policy="BackfillOrder=shortest\n" + policy, nodes=2,
                                            held=("-c4", "-t600", "-wn1")) as c:
                c.planned("-c4", "-t60", "-wn1")
                c.planned("-c4", "-t60", "-N2")
                expect(c, "-t900")

    def test_shortest_first(self):
        """A user's history counts, and survives a restart."""
        with Busy(policy="BackfillOrder=shortest") as c:
            c.wait_end(c.submit("-t500", user="nobody"))
            c.stop("slurmctld")
            c.start("slurmctld")
            blocker = c.submit("-t1", script=c.gate("end"), user="daemon")
            c.wait_state(blocker, "RUNNING")
            c.planned("-c4", "-t60")
            jobs = c.planned("-t300"), c.planned("-t100"), c.planned("-t500", user="nobody")
            for job in reversed(jobs):
                c.run("scancel", blocker)
                c.wait_state(blocker := job, "RUNNING")

    def test_likely_start(self):
        with Busy() as c:
            c.wait_end(c.submit("-t500", user="nobody"))
            c.planned("-c4", "-t500", user="nobody")
            job = c.planned("-c4", "-t60")
            start = c.explain(job)["start"]
            self.assertGreater(start["time"] - start["likely_time"], 490 * 60)
            self.assertIn("Likely start", c.run(c.bin + "/flurm", "explain", job))


if __name__ == "__main__":
    main()
