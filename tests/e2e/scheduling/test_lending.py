"""Quotas that lend: DefaultQOSList, promotions, and preemption for a group limit. See docs/configure/preemption.md."""

import json
import pathlib
import re
import unittest

from harness import ROOT, simulation
from harness.cluster import wait_for
from harness.configured import WithAccounting
from harness.slurm_site import main

ANN, BOB = "daemon", "bin"
PAGE = pathlib.Path(ROOT, "docs/configure/preemption.md").read_text()
ACCOUNTS = "".join(re.findall(r"(?m)^sacctmgr (add .*\n)", PAGE)) + f"""add user {ANN} Account=physics
add user {BOB} Account=chemistry"""


class Lending(unittest.TestCase):
    """The cluster has eight GPUs, the department four, and each of its two labs a quota of two."""

    def setUp(self):
        c = self.c = self.enterContext(WithAccounting(
            "AccountingStorageEnforce=associations,limits,qos", "AccountingStorageTRES=gres/gpu", "KillWait=1",
            "PreemptType=preempt/qos", "PreemptMode=REQUEUE", nodes=2, gpus=4, flurm_extra="DefaultQOSList=own,borrow"))
        wait_for(lambda: "gpu" in c.try_run("sacctmgr", "list", "tres").stdout, 60, "the TRES of GPUs")
        wait_for(lambda: "DefaultQOSList has QOS own, which does not exist" in self.flurm("health"), 30, "a problem")
        for line in ACCOUNTS.splitlines():
            c.sacctmgr(*line.split())
        wait_for(lambda: c.try_run("sbatch", "--test-only", "--wrap=true", user=BOB).returncode == 0, 60, "the users")
        wait_for(lambda: "DefaultQOSList" not in self.flurm("health"), 30, "the end of the problem")

    def flurm(self, *words):
        done = self.c.try_run(self.c.bin + "/flurm", *words)
        return done.stdout + done.stderr

    def submit(self, user):
        return self.c.submit("--gres=gpu:2", "-t10", "--mem=10", "-o/dev/null", "--wrap=trap '' TERM; sleep 600",
                             user=user)

    def start(self, user):
        job = self.submit(user)
        self.c.wait_state(job, "RUNNING", seconds=60)
        return job

    def qos(self, job):
        return self.c.run("squeue", "-h", "-o%q", "-j", job).strip()

    def records(self, job):
        return self.c.sacct("-X", "-D", "-j", job, form="QOS,State,Start,End")

    def wait_records(self, job, *expected):
        wait_for(lambda: tuple((row["QOS"], row["State"]) for row in self.records(job)) == expected, 60, str(expected))

    def test_a_lab_borrows_is_promoted_and_gives_back(self):
        c = self.c
        first, second = self.start(ANN), self.start(ANN)
        self.assertEqual((self.qos(first), self.qos(second)), ("own", "borrow"))
        wait_for(lambda: c.job(second)["RunTime"] != "00:00:00", 10, "some usage")
        c.run("scancel", first)
        wait_for(lambda: self.qos(second) == "own", 30, "the promotion")
        self.wait_records(second, ("borrow", "RESIZING"), ("own", "RUNNING"))
        borrowed, promoted = self.records(second)
        self.assertEqual(borrowed["End"], promoted["Start"])

        self.assertEqual(c.run("srun", "--gres=gpu:1", "--mem=10", "printenv", "SLURM_JOB_QOS", user=ANN), "borrow\n")

        third = self.start(ANN)
        owner = self.submit(BOB)
        wait_for(lambda: "fill a group limit" in self.flurm("explain", owner), 30, "the explanation")
        c.wait_state(owner, "RUNNING", seconds=60)
        c.wait_state(third, "PENDING", seconds=60)
        self.assertEqual([self.qos(job) for job in (owner, second, third)], ["own", "own", "own,borrow"])
        self.assertEqual(c.state(second), "RUNNING")
        c.run("scancel", second, third, owner)
        self.wait_records(second, ("borrow", "RESIZING"), ("own", "CANCELLED by 0"))

        conf = pathlib.Path(c.dir, "etc/flurm.conf")
        conf.write_text(conf.read_text().replace("own,borrow", "own,borow"))
        self.assertIn("Invalid qos", c.try_run("scontrol", "reconfigure").stderr)

    def test_a_promoted_job_pays_each_price_for_its_time(self):
        c = self.c
        c.sacctmgr("modify", "qos", "borrow", "set", "UsageFactor=0.5")
        wait_for(lambda: "Available now" in self.flurm("budget", "grant", "physics", "1h", "--tres=gres/gpu"), 30,
                 "the grant")

        def budget():
            return json.loads(self.flurm("balance", "physics", "--json"))["budgets"][0]

        def price(minutes):
            return c.try_run("sbatch", "--test-only", "--gres=gpu:2", f"-t{minutes}", "--wrap=true", user=ANN).stderr

        wait_for(lambda: "up to 0.75 gres/gpu hours in QOS borrow;" in price(45), 30, "the price of a loan")
        self.assertIn("up to 0.5 gres/gpu hours;", price(15))
        first, second = self.start(ANN), self.start(ANN)
        self.assertEqual(budget()["set_aside_seconds"], 1200 + 600)
        wait_for(lambda: c.job(second)["RunTime"] > "00:00:01", 10, "some usage")
        c.run("scancel", first)
        wait_for(lambda: self.qos(second) == "own" and c.job(second)["RunTime"] > "00:00:04", 30, "the promotion")
        c.run("scancel", second)
        self.wait_records(second, ("borrow", "RESIZING"), ("own", "CANCELLED by 0"))
        wait_for(lambda: budget()["set_aside_seconds"] == 0, 30, "the settlement")
        runs = c.sacct("-XD", "-j", f"{first},{second}", form="QOS,ElapsedRaw")
        self.assertEqual(budget()["charged_seconds"],
                         sum(int(run["ElapsedRaw"]) * {"own": 2, "borrow": 1}[run["QOS"]] for run in runs))
        efficiency = json.loads(self.flurm("report", "efficiency", "--json"))["total"]
        self.assertEqual((efficiency["runs"], efficiency["time"]["requested_hours"]), (2, 0.333))
        self.assertAlmostEqual(efficiency["time"]["used_hours"] * 3600, sum(int(run["ElapsedRaw"]) for run in runs),
                               delta=1.8)


class Simulated(simulation.Case):
    CONF = ("AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageEnforce=limits,qos\n"
            "PreemptType=preempt/qos\nPreemptMode=REQUEUE\n")
    DUMP = ("QOS - 'borrow'\nQOS - 'own':MaxTRESPerAccount=cpu=4:Preempt=borrow\n"
            "Cluster - 'c':QOS='normal,own,borrow'\nParent - 'root'\nAccount - 'lab'\n")

    def jobs(self, qos):
        return [simulation.job(at, run, tres=simulation.NODE, QOS=qos, Account="lab")
                for at, run in ((0, 100), (1, 200))]

    def test_lists_in_records(self):
        self.assertEqual(self.starts(self.jobs("own,borrow"), self.accounts(self.DUMP), conf=self.CONF), [0, 1])
        self.assertEqual(self.result["baseline"]["promoted"], 1)

    def test_the_default_list(self):
        accounts = self.accounts(self.DUMP)
        self.assertEqual(self.starts(self.jobs("own"), accounts, "--set=DefaultQOSList=own,borrow", conf=self.CONF),
                         [0, 100, 0, 1])
        self.assertRegex(self.flurm("--jobs=jobs", accounts, "--set=DefaultQOSList=own,borrow"), r"jobs promoted +0 +1")
        self.assertIn("QOS borow", self.flurm("--jobs=jobs", accounts, "--set=DefaultQOSList=own,borow", status=1))

    def test_grants(self):
        dump = self.DUMP + "#FLURM Grant - 'lab':Name='base':Amount=4h:Every=day\n"
        self.assertEqual(self.starts(self.jobs("normal"), self.accounts(dump), conf=self.CONF), [0, 16 * 3600])
        self.assertEqual(self.result["baseline"]["held_by_budget"], 1)
        late = [self.jobs("normal")[0], self.jobs("normal")[0] | {"Submit": simulation.BEGIN + 500}]
        rejecting = self.accounts(dump + "#FLURM Budget - 'lab':WhenEmpty=reject\n")
        self.assertEqual(self.starts(late, rejecting, conf=self.CONF), [0, "budget"])
        self.assertEqual(self.result["baseline"]["rejected_by_budget"], 1)


if __name__ == "__main__":
    main()
