"""What operators and users type and see of budgets: commands, the accounts file, statements and prices."""

import csv
import io
import os
import pty
import subprocess
import unittest

from harness.cluster import wait_for
from harness.funded import COORDINATOR, GRANTS, OPERATOR, OUTSIDER, Funded
from harness.labs import ANN, BOB, SLEEP
from harness.observed import OPENAPI, check
from harness.slurm_site import main


class Budgets(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Funded("PrivateData=usage"))

    def tearDown(self):
        self.c.end_jobs()
        self.c.try_run("flurm", "budget", "remove", "--yes", "lab")

    def flurm(self, line, user=None):
        return self.c.run("flurm", *line.split(), user=user)

    def refused(self, line, user=None):
        return self.c.refused("flurm", *line.split(), user=user)

    def described(self, schema, line, user=None):
        report = self.c.report(*line.split(), user=user)
        check(report, OPENAPI["components"]["schemas"][schema], line)
        return report

    def test_commands(self):
        self.assertRegex(self.flurm("budget grant Lab 1.5kh --every=year", OPERATOR),
                         r"(?s)'grant-1': 1,500 billing hours every year from \d+-01-01.*Running jobs are not charged")
        self.assertIn("Available now: 1,502 billing hours", self.flurm("budget grant lab 120min"))
        self.assertIn("Available now: 1,503 billing hours", self.flurm("budget change lab grant-2 --amount=3h"))
        self.assertIn("are rejected", self.flurm("budget set lab --when-empty=reject --warn-at=5%"))
        self.assertIn("Available now: 3 billing hours", self.flurm("budget revoke lab grant-1"))
        self.assertRegex(self.flurm("budget list lab"), r"(?s)lab +billing +reject +5%.*lab +grant-2 +active +3 bill")
        self.assertIn("can cost 4 billing hours, and the budget of account lab has 3 left",
                      self.c.refused("sbatch", "-t240", *SLEEP, user=OUTSIDER))
        for line, cause in (("grant lab 5000", "write 5000h"), ("grant lab 1,000h", "ambiguous"),
                            ("grant lab 1h --name=Grant-2", "already has"),
                            ("grant lab 1h --name=grant-2", "already has"), ("grant lba 1h", "no account lba"),
                            ("grant lab 1h --tres=gpu", "gres/gpu"), ("grant lab 1h --until=2020-01-01", "expired"),
                            ("change lab base --amount=1h", "no grant"), ("set chem --warn-at=5%", "has no billing"),
                            ("set lab --when-empty=qos:none", "no QOS none"), ("remove lab", "--yes")):
            self.assertIn(cause, self.refused("budget " + line), line)
        self.assertIn("no longer limits", self.flurm("budget remove --yes lab"))
        self.assertEqual(self.c.price(user=OUTSIDER), "")

    def test_each_change_is_audited(self):
        for line, *change in (("grant lab 1h --name=a", "billing.grant.a", "", "1 billing hour from"),
                              ("change lab a --amount=2h", "billing.grant.a", "1 billing", "2 billing"),
                              ("set lab --when-empty=reject", "billing.when_empty", "hold", "reject"),
                              ("revoke lab a", "billing.grant.a", "2 billing", ""),
                              ("remove --yes lab", "billing.when_empty", "reject", "")):
            self.flurm("budget " + line, OPERATOR)
            record = self.c.report("audit")["records"][0]
            self.assertEqual((record["action"], record["user"]), ("budget.update", OPERATOR))
            self.assertRegex("\n".join("|".join(each.values()) for each in record["objects"][0]["changes"]),
                             r"[^|]*\|".join(change))

    def test_the_accounts_file(self):
        def accounts(verb, grants):
            return self.flurm(f"accounts {verb} {self.c.accounts_file(grants)}")

        self.assertRegex(self.c.applied, r"add grant science/base: Amount=5000h Every=month From=\d+-\d+-01\n")
        for same in (GRANTS, self.flurm("budget dump"), ""):
            self.assertIn("Changes (0)", accounts("apply --prune", same))
        self.flurm("budget grant lab 1h --name=extra")
        lab = GRANTS + "#FLURM Grant - 'lab':Name=base:Amount=2h\n"
        self.assertRegex(accounts("apply --yes", lab), r"(?s)add grant lab/base.*remove \(1\)\n  grant lab/extra")
        self.assertIn("change grant lab/base: Amount 2h -> 90min\n",
                      accounts("apply --yes --prune", lab.replace("=2h", "=1.5h")))
        self.assertEqual(self.described("Budgets", "budget list lab")["budgets"][0]["granted_seconds"], 5400)
        self.assertIn("remove budget lab", accounts("apply --yes --prune", GRANTS))
        self.assertNotIn("'lab'", self.flurm("budget dump"))
        for line, cause in (("#FLURM Grant - 'lba':Name=a:Amount=1h", "no account lba"),
                            ("# FLURM Grant - 'lab':Name=a:Amount=1h", "begin the line with #FLURM")):
            name = self.c.accounts_file(f"Account - 'new'\n{line}\n")
            self.assertRegex(self.refused(f"accounts apply --yes {name}"), f"accounts.cfg, line 18: .*{cause}")
        self.assertEqual(self.c.run("sacctmgr", "-n", "list", "account", "new"), "")

    def test_budgets_that_change_while_the_question_is_open(self):
        name = self.c.accounts_file(GRANTS + "Account - 'late'\n#FLURM Grant - 'late':Name=a:Amount=1h\n")
        keyboard, terminal = pty.openpty()
        for each in (keyboard, terminal):
            self.addCleanup(os.close, each)
        process = self.c.spawn("flurm", "accounts", "apply", name, stdin=terminal, stdout=subprocess.PIPE,
                               stderr=subprocess.PIPE, text=True)
        self.assertEqual(process.stdout.readline(), "Changes (3)\n")
        self.flurm("budget grant lab 1h")
        os.write(keyboard, b"y\n")
        self.assertIn("No budget or grant was changed. All other changes were applied", process.communicate()[1])
        self.assertIn("Changes (2)\n  add budget late", self.flurm(f"accounts plan {name}"))
        self.c.sacctmgr("delete", "account", "late")

    def test_prices(self):
        c = self.c
        self.assertRegex(c.price("-c2", "-t120"), r"^sbatch: As requested, this job costs up to 4 billing hours; "
                                                  r"account science has 5,[\d.]+ available.\n$")
        self.assertIn("each task costs up to 1 billing hour, and all 10 tasks up to 10", c.price("-a1-10", "-t60"))
        self.assertIn("(whole nodes can cost more)", c.price("--exclusive", "-t60"))
        self.assertIn("will move to QOS borrow", c.price("-G2", "-t600"))
        self.assertIn("No renewal will cover the job", c.price("-c4", "-t100-0"))
        for client in (("sbatch", "--test-only", *SLEEP), ("srun", "true"), ("salloc", "true")):
            self.assertIn("costs up to 0.5 billing hours", c.try_run(client[0], "-t30", *client[1:], user=BOB).stderr)
        self.assertIn("No renewal will cover the job", c.refused("sbatch", "--test-only", "-t999-0", *SLEEP, user=BOB))
        self.assertRegex(self.flurm("where -G2 -t600", ANN), r" now\n.*20 gres/gpu hours.*will move to QOS borrow")

    def test_a_job_that_waits_for_the_renewal(self):
        c = self.c
        self.flurm("budget grant lab 2h --name=now")
        self.flurm("budget grant lab 9h --name=later --from=2190-01-01")
        self.assertRegex(self.flurm("where", OUTSIDER), r"(?s)--ntasks=4 --time=00:30:00  # costs up to 2 billing hours"
                                                        r".*Available to your jobs: 2 billing hours of account lab")
        self.assertIn("wait until the budget is renewed on 2190-01-01", c.price("-t300", user=OUTSIDER))
        job = c.submit("-t300", *SLEEP, user=OUTSIDER)
        told = self.described("Explanation", f"explain {job}", OUTSIDER)
        self.assertEqual((told["start"]["earliest_time"], told["price"]["budgets"][0]["price_seconds"]),
                         (6942585600, 5 * 3600))
        self.assertIn("2 remain", told["obstacles"][0]["detail"])
        told = c.report("explain", str(job), user=ANN)
        self.assertEqual((told["obstacles"][0]["detail"], "price" in told, told["remedies"]), ("", False, []))

    def test_the_balance_and_a_running_job(self):
        job = self.c.start_job("-G1", "--qos=borrow", user=BOB)
        self.assertRegex(self.flurm(f"explain {job}", BOB), r"Account science: this run has cost .*, of 0.5 set aside")
        self.assertNotIn("charges", self.c.report("explain", str(job), user=OUTSIDER))
        self.assertRegex(self.flurm(f"explain {self.c.charged_job}", BOB), r"science: 0.0\d billing hours charged")
        self.assertRegex(self.flurm("balance", BOB),
                         r"(?s)science +billing +5,100 +[\d.]+ +0.5 .*"
                         r"chem +own +gres/gpu=2 \(shared\) +gres/gpu=0 +gres/gpu=1 in 1 job")
        for user, accounts in ((ANN, ["physics", "science"]), (BOB, ["science"]), (OUTSIDER, []),
                               (COORDINATOR, ["physics", "science"]), (OPERATOR, ["physics", "science"])):
            for schema, line in (("Balance", "balance"), ("Budgets", "budget list")):
                self.assertEqual([each["account"] for each in self.described(schema, line, user)["budgets"]], accounts)
        for line in ("balance science", "balance science --statement", "budget dump science"):
            self.assertIn("PrivateData hides", self.refused(line, OUTSIDER))

    def test_a_statement(self):
        (whole,) = self.described("Statements", "balance science --statement", COORDINATOR)["statements"]
        charged = whole["charged_seconds"]
        self.assertEqual((whole["opening_seconds"], whole["closing_seconds"]), (0, 5100 * 3600 - charged))
        (bobs,) = [each for each in whole["lines"] if each["user"] == BOB]
        (part,) = self.described("Statements", "balance chem --statement", BOB)["statements"]
        self.assertEqual((part["budget_account"], part["lines"], "opening_seconds" in part), ("science", [bobs], False))
        self.flurm("budget grant chem 1h")
        both = self.described("Statements", "balance chem --statement", BOB)["statements"]
        self.flurm("budget remove --yes chem")
        self.assertEqual([(each["budget_account"], each["lines"]) for each in both],
                         [("chem", []), ("science", [bobs])])
        text = self.flurm("balance science --statement", ANN)
        self.assertRegex(text, r"(?s)Granted +5,100\n.*\(other users\) +\d")
        self.assertNotRegex(text, rf"\b{BOB}\b")
        self.assertEqual(self.flurm("balance --statement --month=2020-01"), "No budget applied in 2020-01.\n")
        self.assertIn("has not begun", self.refused("balance --statement --month=2190-01"))

        self.c.sacctmgr("add", "account", "@sum(1)")
        self.flurm("budget grant @sum(1) 1h")
        self.flurm("budget remove --yes @sum(1)")
        self.c.sacctmgr("delete", "account", "@sum(1)")
        rows = list(csv.DictReader(io.StringIO(self.flurm("balance --statement --csv"))))
        self.assertEqual(rows[0]["account"], "'@sum(1)")
        self.assertIn(("charged", "chem", BOB, f"{bobs['charged_seconds'] / 3600:.4f}"),
                      [(row["item"], row["job_account"], row["user"], row["hours"]) for row in rows])


class Statements(unittest.TestCase):
    def test_they_hide_users_and_outlast_a_move(self):
        c = self.enterContext(Funded("PrivateData=users"))
        (seen,) = c.report("balance", "science", "--statement", user=OUTSIDER)["statements"]
        self.assertEqual([each["user"] for each in seen["lines"]], [""])
        before = c.report("balance", "chem", "--statement")
        c.sacctmgr("modify", "account", "chem", "set", "parent=root")
        wait_for(lambda: not c.price("-t1", user=BOB), 30, "the move")
        self.assertEqual(c.report("balance", "chem", "--statement"), before)


if __name__ == "__main__":
    main()
