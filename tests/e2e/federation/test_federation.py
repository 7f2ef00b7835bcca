"""Three clusters in a federation; jobs are submitted to the first.

FLURM_MEMBERS says which run FLURM and which Slurm, and FLURM_DBD the same of the accounting daemon.
"""

import functools
import os
import time
import unittest

from harness.cluster import wait_for
from harness.federation import RECORD_RUN, Member, federation
from harness.slurm_site import main

MEMBERS = os.environ.get("FLURM_MEMBERS", "flurm,flurm,flurm").split(",")
DBD = os.environ.get("FLURM_DBD", "flurm")
USER = "daemon"


class Federation(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        make = functools.partial(Member, extra="RequeueExitHold=6")
        cls.a, cls.b, cls.c = cls.all = cls.enterClassContext(federation(MEMBERS, DBD, make))
        cls.sacctmgr("modify cluster a set features=a")
        cls.sacctmgr("modify cluster b set features=b,remote")
        cls.sacctmgr("modify cluster c set features=c,remote")
        cls.wait_shown("Features:c,remote")

    @classmethod
    def sacctmgr(cls, words):
        cls.a.run("sacctmgr", "-i", *words.split())

    @classmethod
    def wait_shown(cls, text, times=1):
        for member in cls.all:
            wait_for(lambda: member.run("scontrol", "show", "federation").count(text) == times, 60, text)

    def setUp(self):
        self.gate = self.a.gate(self.id())
        self.addCleanup(self.a.open_gate, self.id())

    def submit(self, *options, script="", at=None):
        return (at or self.a).submit("-o/dev/null", *options, script=f"{RECORD_RUN}\n{script}", user=USER)

    def close_partitions(self):
        for member in self.all:
            member.set_partition("down")
            self.addCleanup(member.set_partition, "up")

    def pending_everywhere(self, *options):
        self.close_partitions()
        job = self.submit(*options)
        for member in self.all:
            member.wait_record(job, JobState="PENDING")
        return job

    def running_at_b(self, *options):
        job = self.submit("--cluster-constraint=b", *options, script=self.gate)
        wait_for(lambda: self.a.runs(job) == ["b"], 75, "the start")
        if self.a.kind == "flurm":
            self.a.wait_record(job, StartTime=self.b.record(job)["StartTime"])
        else:
            wait_for(lambda: f"kind=start job_id={job}" in self.b.log("slurmctld"), 30, "the report to the origin")
        return job

    def test_a_job_runs_on_the_cluster_that_has_resources(self):
        job = self.pending_everywhere()
        self.assertEqual(int(job) >> 26, 1)
        self.a.wait_record(job, FedOrigin="a", FedViableSiblings="a,b,c", FedActiveSiblings="a,b,c")
        self.assertEqual(self.c.run("squeue", "--federation", "-ho%i", user=USER).split().count(job), 1)
        self.b.set_partition("up")
        self.b.wait_record(job, JobState="COMPLETED")
        self.a.wait_record(job, JobState="REVOKED", FedActiveSiblings="b")
        self.c.wait_record(job, JobState=None)
        self.assertEqual(self.a.runs(job), ["b"])

        def records(*options):
            return sorted(self.a.run("sacct", "--federation", "-nPXj", job, "-ocluster,state", *options).split())
        wait_for(lambda: records("-D") == ["a|REVOKED", "b|COMPLETED", "c|REVOKED"], 60, "the accounting records")
        self.assertEqual(records(), ["b|COMPLETED"])

    def test_each_of_many_jobs_runs_once(self):
        jobs = [self.submit(at=member) for _ in range(12) for member in self.all]
        wait_for(lambda: not {*jobs} & {*self.a.run("squeue", "--sibling", "-ho%i").split()}, 120, "an empty queue")
        self.assertEqual([len(self.a.runs(job)) for job in jobs], [1] * len(jobs))

    def test_users_see_the_running_copy(self):
        job = self.running_at_b()
        rows = self.a.run("squeue", "--federation", "-hOjobid,cluster,state", user=USER).splitlines()
        self.assertEqual([row.split() for row in rows if job in row], [[job, "b", "RUNNING"]])
        if self.a.programs.get("slurmctld") == "flurmctld":
            self.assertIn(" federation.sent ", self.a.log("slurmctld"))
        self.a.run("scontrol", "suspend", job)
        self.b.wait_record(job, JobState="SUSPENDED")
        self.c.run("scontrol", "resume", job)
        self.b.wait_record(job, JobState="RUNNING")

    def test_a_suspended_exclusive_task_makes_way_for_the_next(self):
        array = self.submit("-a1-2", "--exclusive", script=self.gate, at=self.b)
        self.b.wait_record(array + "_1", JobState="RUNNING")
        self.a.run("scontrol", "suspend", array + "_1")
        self.b.wait_record(array + "_2", JobState="RUNNING")
        self.b.run("scancel", array)

    def test_the_exit_code_reaches_the_origin(self):
        self.a.wait_record(self.submit("--cluster-constraint=remote", script="exit 3"), ExitCode="3:0")

    def test_a_copy_keeps_its_owner_and_source(self):
        job = self.pending_everywhere()
        self.b.wait_record(job, UserId="daemon(1)", GroupId="daemon(1)", FedViableSiblings="a,b,c",
                           **{"AllocNode:Sid": self.a.record(job)["AllocNode:Sid"]})
        self.a.run("scontrol", "update", "job", job, "clusters=a,b")
        self.b.wait_record(job, FedViableSiblings="a,b")
        self.a.run("scancel", job)

    def test_srun_and_salloc(self):
        for words in (["srun", "--cluster-constraint=b"], ["salloc", "--cluster-constraint=b", "srun"]):
            self.assertEqual(self.a.run(*words, "printenv", "SLURMD_NODENAME", user=USER), "b1\n")

    def test_constraints(self):
        for options, error in ((["--cluster-constraint=none"], "Invalid cluster feature"),
                               (["--cluster-constraint=!a,remote"], "Invalid cluster feature"),
                               (["-Ma", "--cluster-constraint=b"], "No eligible clusters"),
                               (["-a1-2", "--cluster-constraint=b"], "must run on local cluster")):
            self.assertIn(error, self.a.refused("sbatch", *options, "--wrap=true"))
        self.a.wait_record(self.submit("--cluster-constraint=!remote"), FedViableSiblings="a", JobState="COMPLETED")

    def test_cancel_a_pending_job(self):
        job = self.pending_everywhere()
        self.a.run("scancel", "--sibling=c", job, user=USER)
        self.c.wait_record(job, JobState=None)
        self.assertIn("denied", self.c.refused("scancel", job, user="nobody"))
        self.c.run("scancel", job, user=USER)
        self.a.wait_record(job, JobState="CANCELLED")
        self.b.wait_record(job, JobState=None)

    def test_cancel_a_running_job(self):
        job = self.running_at_b()
        self.c.run("scancel", job, user=USER)
        self.b.wait_record(job, JobState="CANCELLED")

    def test_update_hold_and_release(self):
        job = self.pending_everywhere("-t10")
        self.b.run("scontrol", "update", "job", job, "name=renamed", "timelimit=5", user=USER)
        self.c.wait_record(job, JobName="renamed", TimeLimit="00:05:00")
        self.c.run("scontrol", "hold", job, user=USER)
        self.b.wait_record(job, JobState=None)
        self.c.run("scontrol", "release", job, user=USER)
        self.b.wait_record(job, JobState="PENDING", JobName="renamed", TimeLimit="00:05:00")
        self.a.run("scontrol", "update", "job", job, "clusters=c", user=USER)
        self.b.wait_record(job, JobState=None)
        self.c.set_partition("up")
        self.c.wait_record(job, JobState="COMPLETED")

    def test_constraints_of_a_held_job(self):
        job = self.submit("--hold", "--cluster-constraint=a")
        self.a.wait_record(job, JobState="PENDING", FedActiveSiblings="a")
        for features, state, viable in ("remote", "REVOKED", "b,c"), ("", "PENDING", "a,b,c"), ("c", "PENDING", "c"):
            self.a.run("scontrol", "update", "job", job, "clusterfeatures=" + features, user=USER)
            self.a.wait_record(job, JobState=state, FedViableSiblings=viable, FedActiveSiblings="(null)")
        self.a.run("scontrol", "release", job)  # after these updates, slurmctld denies it to the job's user
        self.c.wait_record(job, JobState="COMPLETED")

    def test_clusters_and_features_can_be_changed_one_after_the_other(self):
        job = self.pending_everywhere()
        for change, viable in ("clusters=b", "b"), ("clusterfeatures=c", None), ("clusters=c", "c"):
            self.a.run("scontrol", "update", "job", job, change, user=USER)
            self.a.wait_record(job, JobState="REVOKED", FedViableSiblings=viable)
        self.c.set_partition("up")
        self.c.wait_record(job, JobState="COMPLETED")

    def test_requeue(self):
        job = self.running_at_b()
        if self.b.kind == "slurm":  # it gives copies that arrive in the same second one accounting record
            time.sleep(1)
        self.c.run("scontrol", "requeue", job, user=USER)
        self.b.wait_record(job, JobState="RUNNING", Restarts="1")
        wait_for(lambda: {"REQUEUED", "RUNNING"} <= {*self.b.run("sacct", "-DnXj", job, "-ostate").split()}, 60,
                 "a record of each run")
        self.a.open_gate(self.id())
        self.b.wait_record(job, JobState="COMPLETED")
        self.assertEqual(self.a.runs(job), ["b", "b"])

    def test_requeue_with_special_exit(self):
        job = self.running_at_b()
        self.a.run("scontrol", "requeuehold", "state=specialexit", job, user=USER)
        self.a.wait_record(job, JobState="SPECIAL_EXIT", Restarts="1")
        self.a.run("scancel", job)

    def test_the_origin_applies_requeue_exit_hold(self):
        job = self.submit("--cluster-constraint=b", script="exit 6")
        self.a.wait_record(job, JobState="SPECIAL_EXIT", Restarts="1")
        wait_for(lambda: self.a.run("sacct", "-DnXj", job, "-ostate").split() == ["REQUEUED", "PENDING"], 60,
                 "the origin's records")
        self.a.run("scancel", job)

    def test_node_failure(self):
        job = self.running_at_b()
        self.b.run("scontrol", "update", "node=b1", "state=down", "reason=test")
        self.a.open_gate(self.id())
        self.b.try_run("scontrol", "update", "node=b1", "state=resume")  # it may have registered again by itself
        self.b.wait_record(job, JobState="COMPLETED", Restarts="1")
        self.assertEqual(self.a.runs(job), ["b", "b"])

    def test_dependencies(self):
        first = self.running_at_b("-Jsingle")
        after_ok, after_not_ok = (self.submit(f"-d{kind}:{first}", at=self.c) for kind in ("afterok", "afternotok"))
        singleton = self.submit("-Jsingle", "-dsingleton", at=self.c)
        after_start = self.submit(f"-dafter:{first}", at=self.c)
        if self.a.kind == "flurm":  # to Slurm, a job that runs elsewhere is still pending
            wait_for(lambda: self.a.runs(after_start), 75, "the job that waits for the start")
        self.assertEqual(self.a.runs(after_ok) + self.a.runs(singleton), [])
        self.a.open_gate(self.id())
        wait_for(lambda: self.a.runs(after_ok) and self.a.runs(singleton), 120, "the dependent jobs")
        self.c.wait_record(after_not_ok, Reason="DependencyNeverSatisfied")
        self.c.run("scancel", after_not_ok)

    def test_origin_is_down(self):
        running, pending = self.running_at_b(), self.pending_everywhere()
        (self.a.kill if self.a.kind == "flurm" else self.a.stop)("slurmctld")  # Slurm would lose the jobs
        try:
            self.a.open_gate(self.id())
            self.b.wait_record(running, JobState="COMPLETED")
            self.b.set_partition("up")
            self.b.wait_record(self.submit(at=self.b), JobState="COMPLETED")
            if self.a.kind == self.c.kind == "flurm":
                self.b.wait_record(pending, JobState="PENDING", Reason="FedJobLock")
            else:
                self.b.wait_record(pending, JobState="COMPLETED")
        finally:
            self.a.start("slurmctld")
        for member in self.all:
            member.wait_synced(2)
        last = self.submit(f"-dafterany:{running}:{pending}")
        wait_for(lambda: self.a.runs(last), 120, "the job after both")
        self.assertEqual([len(self.a.runs(job)) for job in (running, pending)], [1, 1])

    def test_sibling_is_down(self):
        self.b.stop("slurmctld")
        try:
            waits, runs = self.submit("--cluster-constraint=b"), self.submit()
            wait_for(lambda: self.a.runs(runs), 75, "the job that any cluster can run")
        finally:
            self.b.start("slurmctld")
        self.b.wait_record(waits, JobState="COMPLETED")
        for member in self.all:
            member.wait_synced(2)

    def test_the_idle_origin_becomes_drained(self):
        self.addCleanup(self.wait_shown, "ID:1 FedState:ACTIVE")
        self.addCleanup(self.sacctmgr, "modify cluster a set fedstate=active")
        self.sacctmgr("modify cluster a set fedstate=drain")
        self.wait_shown("ID:1 FedState:DRAINED")

    def test_withdrawal_by_draining_and_rejoining(self):
        job = self.running_at_b()
        self.sacctmgr("modify cluster b set fedstate=drain")
        self.wait_shown("FedState:DRAIN ")
        self.assertIn("submissions disabled", self.b.refused("sbatch", "--wrap=true"))
        self.a.wait_record(self.submit(), FedViableSiblings="a,c")
        self.a.open_gate(self.id())
        self.wait_shown("FedState:DRAINED")
        self.b.wait_record(job, JobState="COMPLETED")
        self.sacctmgr("modify cluster b set fedstate=drain+remove")
        wait_for(lambda: not self.b.run("scontrol", "show", "federation"), 60, "the removal")
        self.b.wait_record(job, Requeue="0")
        self.assertLess(int(self.submit(at=self.b)), 1 << 26)
        self.sacctmgr("modify federation fed set clusters+=b")
        for member in self.all:
            member.wait_synced(2)
        self.b.wait_record(self.submit("--cluster-constraint=b"), JobState="COMPLETED")


if __name__ == "__main__":
    main()
