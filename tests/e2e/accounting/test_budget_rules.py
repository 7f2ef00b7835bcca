"""Budgets stop, move and charge real jobs, and agree with sacct through a failover and a restore."""

import shutil
import unittest
from pathlib import Path

from harness.accounted import Accounted
from harness.administered import Administered
from harness.cluster import kill, main, wait_for

USER, COORDINATOR = "daemon", "bin"
NODE_FAIL = ("NODE_FAIL",)
OTHER_ENDS = ("COMPLETED", "FAILED", "CANCELLED", "REQUEUED", "RESIZING")


class Site(Administered, Accounted):
    def __init__(self, controllers=1):
        super().__init__(2, "KillWait=1\nBatchStartTimeout=1\nSchedulerParameters=permit_job_expansion\n",
                         enforce="associations,qos", ours=True, controllers=controllers)
        program = Path(self.folder, "mail")
        program.write_text(f'#!/bin/sh\n(echo "$3: $2"; cat) >> {self.work}/mails\n')
        program.chmod(0o755)
        with open(self.extra, "a") as file:
            file.write(f"MailProg={program}\n")

    def add_account(self, name, *options):
        self.sacctmgr("add", "account", name, *options)
        self.sacctmgr("add", "user", USER, f"account={name}")
        test = ("sbatch", "--test-only", "-t1", "-A", name, "--wrap=true")
        wait_for(lambda: self.try_run(*test, user=USER).returncode == 0, 30, "the association")

    def budget(self, line):
        return self.flurm("budget", *line.split())

    def gated(self, account, gate, *options):
        """A job of one CPU and ten minutes that ends when the file `gate` exists."""
        return self.submit("-A", account, "-t10", "--mem=1", "-o/dev/null", *options, user=USER,
                           script=f"sleep 1.1; until [ -e {gate} ]; do sleep 0.2; done")

    def has_run(self, job):
        wait_for(lambda: self.state(job) == "RUNNING" and self.job(job)["RunTime"] > "00:00:01", 60, f"job {job}")
        return job

    def balance(self, account):
        return self.page("balance", account)["budgets"][0]

    def recorded_s(self, account, states):
        """Billing times the elapsed time, of the runs with these states."""
        rows = self.sacct("-XDa", "-A", account, form="state,elapsedraw,alloctres")
        return sum(int(row["ElapsedRaw"]) * int(row["AllocTRES"].split("billing=")[1].split(",")[0])
                   for row in rows if row["State"].split()[0] in states and row["AllocTRES"])

    def wait_agreement(self, account, *subaccounts):
        """Returns what is charged and refunded, once all jobs have ended and that equals accounting's records."""
        wait_for(lambda: not self.squeue("%i", "-tR,CG") and self.balance(account)["set_aside_seconds"] == 0, 60,
                 "the settlement")
        statement = self.page("balance", account, "--statement")["statements"][0]
        booked = [statement["charged_seconds"], statement["refunded_seconds"]]
        names = ",".join((account, *subaccounts))
        wait_for(lambda: [self.recorded_s(names, states) for states in (OTHER_ENDS, NODE_FAIL)] == booked, 30,
                 f"{booked} in sacct")
        return booked


class Rules(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Site(controllers=3))

    def tearDown(self):
        self.c.run("scancel", "-u", USER)
        wait_for(lambda: not self.c.squeue("%i"), 60, "an empty queue")

    def test_worst_cases_are_set_aside_from_the_budget_of_the_parent(self):
        c = self.c
        c.add_account("dept")
        c.add_account("group", "parent=dept")
        c.budget("grant dept 25min")
        first, second = c.has_run(c.gated("group", "first")), c.gated("dept", "never")
        third = c.gated("group", "never")
        c.wait_reason(third, "AssocGrpBillingRunMinutes")
        self.assertEqual(c.balance("dept")["set_aside_seconds"], 1200)
        self.assertRegex(c.flurm("explain", third), r"(?s)Running jobs have set aside too much.*\b" + first)
        self.assertIn("accounting/QOS policy", c.refused("scontrol", "update", f"jobid={second}", "timelimit=16"))
        c.run("scontrol", "update", f"jobid={second}", "timelimit=15")
        self.assertEqual(c.balance("dept")["available_seconds"], 0)
        c.run("scontrol", "update", f"jobid={second}", "timelimit=1")
        c.wait_state(third, "RUNNING")
        self.assertIn("needs a time limit", c.refused("sbatch", "-A", "group", "--wrap=true", user=USER))

    def test_an_empty_budget_holds_rejects_or_moves(self):
        c = self.c
        c.add_account("poor")
        c.sacctmgr("add", "qos", "free")
        c.budget("grant poor 9min")
        held = c.gated("poor", "never")
        c.wait_reason(held, "AssocGrpBillingMinutes")
        c.budget("set poor --when-empty=reject")
        self.assertIn("the budget of account poor has 0.15 left",
                      c.refused("sbatch", "-A", "poor", "-t10", "--wrap=true", user=USER))
        self.assertEqual(c.state(held), "PENDING")
        c.budget("set poor --when-empty=qos:free")
        whole = c.gated("poor", "never", "-t5", "--exclusive")  # only its allocation costs too much
        for job in (held, whole):
            self.assertEqual(c.wait_state(job, "RUNNING")["QOS"], "free")
        covered = c.gated("poor", "never", "-t9")
        self.assertEqual(c.wait_state(covered, "RUNNING")["QOS"], "normal")
        self.assertEqual(c.balance("poor")["set_aside_seconds"], 540)

    def test_a_moved_job_gets_only_the_qos_of_its_budget(self):
        c = self.c
        c.add_account("moving")
        c.sacctmgr("add", "qos", "spare")
        c.sacctmgr("add", "qos", "gone")
        c.budget("grant moving 1min")
        c.budget("set moving --when-empty=qos:spare")
        job = c.gated("moving", "never")
        self.assertEqual(c.wait_state(job, "RUNNING")["QOS"], "spare")
        self.assertIn("Invalid qos", c.refused("sbatch", "-Amoving", "-t1", "--qos=spare,normal", "--wrap=true",
                                               user=USER))
        c.sacctmgr("modify", "account", "moving", "set", "qos=gone", "defaultqos=gone")
        wait_for(lambda: "gone" in c.job(c.gated("moving", "never", "-H"))["QOS"], 30, "the new QOS")
        c.budget("remove --yes moving")
        c.run("scontrol", "requeue", job)
        c.start_now(job)
        c.wait_reason(job, "InvalidQOS")

    def test_a_deleted_qos_is_reported(self):
        c = self.c
        c.add_account("stranded")
        c.sacctmgr("add", "qos", "brief")
        c.budget("grant stranded 1min")
        c.budget("set stranded --when-empty=qos:brief")
        c.sacctmgr("delete", "qos", "brief")
        wait_for(lambda: "no QOS brief" in c.try_run(c.bin + "/flurm", "health").stdout, 30, "the problem")
        self.assertIn("cannot start without a further grant",
                      c.try_run("sbatch", "-Astranded", "-t10", "--wrap=true", user=USER).stderr)
        c.budget("remove --yes stranded")

    def test_no_change_of_a_job_escapes_the_budget(self):
        c = self.c
        c.add_account("tight")
        c.budget("grant tight 15min")
        first = c.has_run(c.gated("tight", "never", "-wn1"))
        c.run("sh", "-c", f"salloc --no-shell -Jmore -Atight -t10 --mem=1 -wn2 -c2 -dexpand:{first} >/dev/null 2>&1 &",
              user=USER)
        ((more,),) = wait_for(lambda: c.squeue("%i", "-nmore"), 30, "the allocation")
        c.wait_reason(more, "AssocGrpBillingMinutes")
        c.run("scontrol", "update", f"jobid={more}", "timelimit=1")
        c.wait_state(more, "RUNNING")
        self.assertIn("accounting/QOS policy", c.refused("scontrol", "update", f"jobid={more}", "numnodes=0"))
        c.add_account("empty")
        c.budget("grant empty 0h")
        short = c.gated("empty", "never", "-H")
        c.run("scontrol", "update", f"jobid={short}", "timelimit=0", user=USER)
        c.run("scontrol", "release", short)
        c.wait_reason(short, "AssocGrpBillingMinutes")

    def test_a_time_limit_of_zero_with_a_deadline(self):
        c = self.c
        job = c.submit("-H", "-t10", "--deadline=now+1hour", "-o/dev/null", "--wrap=true")
        c.run("scontrol", "update", f"jobid={job}", "timelimit=0")
        c.run("scontrol", "release", job)
        wait_for(lambda: c.state(job) in ("COMPLETED", "TIMEOUT"), 30, "its end")

    def test_a_heterogeneous_job_is_priced_as_a_whole(self):
        c = self.c
        c.add_account("whole")
        c.sacctmgr("add", "qos", "rest")
        c.budget("grant whole 15min")
        c.budget("set whole --when-empty=reject")
        words = "-Awhole -t10 --mem=1 -o/dev/null : -Awhole -t10 --mem=1 --wrap=true".split()
        self.assertIn("accounting/QOS policy", c.refused("sbatch", *words, user=USER))
        c.budget("set whole --when-empty=qos:rest")
        job = c.submit(*words, user=USER)
        wait_for(lambda: c.squeue("%q %T", "-tall", "-j", job) == [["normal", "COMPLETED"], ["rest", "COMPLETED"]], 30,
                 "the run")

    def test_a_held_job_starts_when_a_grant_begins(self):
        c = self.c
        c.add_account("later")
        c.budget("grant later 1min")
        job = c.gated("later", "never")
        c.wait_reason(job, "AssocGrpBillingMinutes")
        c.budget("grant later 1h --from=" + c.run("date", "-ud", "3 seconds", "+%FT%TZ").strip())
        c.wait_state(job, "RUNNING", seconds=90)

    def test_charges_equal_sacct_through_a_failover(self):
        c = self.c
        c.add_account("busy")
        c.budget("grant busy 100h --every=month")
        wide, requeued = c.gated("busy", "end", "-N2"), c.gated("busy", "end", "-wn1", "-c2")
        failed = c.has_run(c.gated("busy", "end", "-wn2", "--no-requeue"))
        c.run("scontrol", "update", f"jobid={wide}", "numnodes=1")
        c.run("scontrol", "requeue", requeued)
        c.start_now(requeued)
        c.run("scontrol", "update", "node=n2", "state=down", "reason=test")
        c.wait_state(failed, "NODE_FAIL")
        c.run("scontrol", "update", "node=n2", "state=resume")
        c.lead("ctl2")
        c.lead("ctl3")
        c.run("scontrol", "suspend", c.has_run(requeued))
        c.run("sleep", "1")
        c.run("scontrol", "resume", requeued)
        c.run("touch", "end")
        charged, refunded = c.wait_agreement("busy")
        self.assertGreater(min(charged, refunded), 0)
        self.assertEqual(c.balance("busy")["available_seconds"], 100 * 3600 - charged)

    def test_coordinators_get_one_mail_near_the_end(self):
        c = self.c
        c.add_account("near")
        c.sacctmgr("add", "user", COORDINATOR, "account=near")
        c.sacctmgr("add", "coordinator", "account=near", f"names={COORDINATOR}")
        c.budget("grant near 100s")
        c.budget("set near --warn-at=99%")
        Path(c.work, "mails").touch(0o666)
        for _ in range(2):
            c.wait_state(c.gated("near", ".", "-t1"), "COMPLETED")
        c.wait_text("mails", "flurm balance near")
        subject = f"{COORDINATOR}: The budget of account near on local is near its end"
        self.assertEqual(c.read("mails").count(subject), 1)


class Restore(unittest.TestCase):
    def test_runs_since_the_backup_are_charged(self):
        c = self.enterContext(Site())
        c.add_account("lab")
        c.budget("grant lab 100h")
        first, lasting = c.has_run(c.gated("lab", "first", "-c2")), c.gated("lab", "last")
        c.wait_state(lasting, "RUNNING")
        paused = c.has_run(c.gated("lab", "never"))
        c.run("scontrol", "suspend", paused)
        c.run("sleep", "2")  # Its record will end before the backup.
        c.flurm("backup", "create", "backup")
        c.run("scancel", paused)
        later, lost = c.has_run(c.gated("lab", "first")), c.has_run(c.gated("lab", "never"))
        c.run("scontrol", "suspend", lost)
        c.run("touch", "first")
        wait_for(lambda: [row["State"] for row in c.sacct("-X", "-j", f"{first},{later}", form="state")] ==
                 ["COMPLETED"] * 2, 60, "the records")
        wait_for(lambda: "CANCELLED" in c.sacct("-X", "-j", paused, form="state")[0]["State"], 60, "the cancellation")
        kill(c.pid("flurmctld"))
        shutil.rmtree(c.dir + "/state/ra")
        c.flurm("backup", "restore", "backup")
        c.local_up()
        c.wait_state(c.gated("lab", "first"), "COMPLETED", seconds=60)
        c.run("touch", "last")
        self.assertGreater(c.wait_agreement("lab")[0], 0)
        self.assertGreater(int(c.sacct("-X", "-j", lost, form="elapsedraw")[0]["ElapsedRaw"]), 0)


if __name__ == "__main__":
    main()
