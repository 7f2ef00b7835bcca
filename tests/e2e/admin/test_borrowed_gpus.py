"""What `flurm explain`, `where` and `audit` say on a cluster with quotas and preemption."""

import json
import shlex
import unittest

from harness.attempts import explained, last_text
from harness.cluster import wait_for
from harness.labs import ANN, BOB, SLEEP, Labs
from harness.slurm_site import main

OUTLIVES_SIGTERM = ("--wrap", "trap '' TERM; touch $SLURM_JOB_ID; until [ -e $SLURM_JOB_ID.go ]; do sleep 0.2; done")


def where(c, *options, user=ANN):
    return json.loads(c.run("flurm", "where", "--json", *options, user=user))["partitions"][0]


def gpu_offers(c, *options):
    return [each for each in where(c, *options)["offers"] if each["resource"] == "gpus"]


def in_grace_time(c):
    """Returns Ann's job, which is being preempted, and Bob's, which preempts it."""
    victim = c.start_job("-qborrow", "-N2", "--exclusive", *OUTLIVES_SIGTERM)
    wait_for(lambda: c.try_run("test", "-e", victim).returncode == 0, 30, "the trap")
    preemptor = c.submit("-o/dev/null", *SLEEP, user=BOB)
    wait_for(lambda: c.job(victim)["PreemptTime"] != "None", 30, "the preemption")
    return victim, preemptor


class Borrowing(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Labs(grace_s=300))

    def tearDown(self):
        self.c.end_jobs()

    def test_a_job_in_its_grace_time(self):
        c = self.c
        victim, preemptor = in_grace_time(c)
        told = explained(c, victim, user=ANN)
        self.assertRegex(told["summary"],
                         rf"is being preempted by job {preemptor}, .* Its grace time ends at .*in [45] min")
        self.assertEqual(told["preempted_by"], int(preemptor))
        self.assertIn(f"being preempted by job {preemptor}", c.run("flurm", "explain", user=ANN))
        c.run("touch", victim + ".go")
        c.wait_state(preemptor, "RUNNING")
        self.assertEqual(last_text(c, victim), f"Was preempted by job {preemptor}.")

    def test_a_job_that_is_not_requeued(self):
        c = self.c
        victim = c.start_job("-qborrow", "-N2", "--exclusive", "--no-requeue", "--wrap", "exec srun sleep 600")
        wait_for(lambda: c.squeue("%i", "-s").count([victim + ".0"]), 30, "the step")
        preemptor = c.start_job(user=BOB)
        self.assertEqual(explained(c, victim)["failure"]["text"], f"The job was preempted by job {preemptor}.")

    def test_another_qos_would_start_it(self):
        c = self.c
        c.start_job("-G2")
        job = c.submit("-G2", "-t30", *SLEEP, user=ANN)
        c.wait_reason(job, "QOSGrpGRES")
        (change,) = explained(c, job, user=ANN)["changes"]
        self.assertEqual((change["text"], change["starts_now"], change["note"]),
                         ("--qos=borrow", True, "can be preempted"))
        self.assertEqual(explained(c, job, user=BOB)["changes"], [])
        self.assertRegex(gpu_offers(c)[0]["reason"],
                         r"QOSGrpGRES; one with --qos=borrow would start \(can be preempted\)")
        self.assertRegex(gpu_offers(c, "-qown")[0]["reason"], "QOSGrpGRES$")

        c.run("scontrol", "update", "partition=debug", "DenyQos=borrow")
        denied = explained(c, job, user=ANN)["changes"]
        c.run("scontrol", "update", "partition=debug", "DenyQos=closed")
        self.assertEqual(denied, [])
        line = next(each for each in c.run("flurm", "explain", job, user=ANN).splitlines() if "--qos=borrow" in each)
        c.run("sh", "-c", line.split(None, 1)[1], user=ANN)
        self.assertEqual(c.wait_state(job, "RUNNING")["QOS"], "borrow")

    def test_where_with_a_list_of_qos(self):
        c = self.c
        c.start_job("-G2")
        self.assertEqual(where(c, "-qown,borrow", "-G2")["request"]["text"], "now")
        (offer,) = gpu_offers(c, "-qown,borrow")
        self.assertEqual(offer["count"], 2)
        c.wait_state(c.submit(*shlex.split(offer["command"])[1:], *SLEEP, user=ANN), "RUNNING")

    def test_where_when_all_gpus_are_borrowed(self):
        c = self.c
        victim = c.start_job("-qborrow", "-N2", "-G4", "--wrap", "exec srun sleep 600", user=BOB)
        wait_for(lambda: c.squeue("%i", "-s").count([victim + ".0"]), 30, "the step")
        request = where(c, "-G1")["request"]
        self.assertRegex(request["text"], "^now, by preempting 1 job; it runs (by|about) ")
        self.assertEqual([each["count"] for each in gpu_offers(c, "-qborrow")], [0])
        (offer,) = gpu_offers(c)
        self.assertEqual((offer["count"], offer["note"]), (2, "preempts 1 job"))
        c.wait_state(c.submit(*shlex.split(offer["command"])[1:], *SLEEP, user=ANN), "RUNNING", seconds=60)

    def test_audit_has_changes_by_sacctmgr(self):
        c = self.c
        for gpus in (3, 0):
            c.sacctmgr("modify", "qos", "closed", "set", f"GrpTRES=gres/gpu={gpus}")
        change = 'GrpTRES: "gres/gpu=3" -> "gres/gpu=0"'
        wait_for(lambda: change in c.run("flurm", "audit", "--user=root"), 60, "the record")
        self.assertIn("note: 'sacctmgr list transactions' has", c.run("flurm", "audit", "--user=root"))


class WithoutGraceTime(unittest.TestCase):
    def test_the_preemptor_is_named_during_the_cleanup_and_after_its_purge(self):
        with Labs("KillWait=300", "MinJobAge=2") as c:
            victim, preemptor = in_grace_time(c)
            wait_for(lambda: [victim, "COMPLETING"] in c.squeue("%i %T"), 30, "the cleanup")
            self.assertIn(f"was preempted by job {preemptor},", explained(c, victim, user=ANN)["summary"])
            c.run("touch", victim + ".go")
            c.wait_state(preemptor, "RUNNING", seconds=60)
            c.run("scontrol", "hold", victim)
            c.run("scancel", preemptor)
            wait_for(lambda: [preemptor] not in c.squeue("%i", "-tall"), 90, "the purge")
            (attempt,) = explained(c, victim, user=ANN)["attempts"]
            self.assertEqual(attempt["text"], f"Was preempted by job {preemptor}.")


class SiteRules(unittest.TestCase):
    def test_another_qos_among_many_that_the_site_may_refuse(self):
        script = ("function slurm_job_submit() return slurm.SUCCESS end\n"
                  "function slurm_job_modify() return slurm.ERROR end\n")
        with Labs("JobSubmitPlugins=lua", files={"job_submit.lua": script}) as c:
            useless = ",".join(f"q{number}" for number in range(15))
            c.sacctmgr("add", "qos", useless, "Priority=5", "GrpTRES=gres/gpu=0")
            c.sacctmgr("modify", "user", ANN, "set", "qos+=" + useless)
            wait_for(lambda: c.try_run("sbatch", "--test-only", "-qq14", *SLEEP, user=ANN).returncode == 0, 60, "q14")
            c.start_job("-G2")
            job = c.submit("-G2", "-t30", *SLEEP, user=ANN)
            c.wait_reason(job, "QOSGrpGRES")
            self.assertEqual([(each["text"], each["note"]) for each in explained(c, job, user=ANN)["changes"]],
                             [("--qos=borrow", "can be preempted; the site's rules may refuse this")])


class Private(unittest.TestCase):
    def test_a_hidden_job_is_not_named(self):
        with Labs("PrivateData=jobs", grace_s=300) as c:
            victim, preemptor = in_grace_time(c)
            self.assertIn(f"by job {preemptor},", explained(c, victim)["summary"])
            told = explained(c, victim, user=ANN)
            self.assertEqual(("by another job," in told["summary"], "preempted_by" in told), (True, False))
            c.run("touch", victim + ".go")
            c.wait_state(preemptor, "RUNNING")
            (attempt,) = explained(c, victim, user=ANN)["attempts"]
            self.assertEqual((attempt["text"], attempt["preempted_by"]), ("Was preempted.", None))


if __name__ == "__main__":
    main()
