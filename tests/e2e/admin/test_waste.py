"""`flurm report idle`, `flurm report efficiency` and RequestAdvice. Advice on memory needs runs of a minute."""

import time
import unittest

from harness.attempts import report
from harness.cluster import wait_for
from harness.configured import WithAccounting
from harness.observed import OPENAPI, check
from harness.slurm_site import main

ANN, BOB = "daemon", "bin"
HOLDS_MEMORY = "/usr/bin/python3 -c 'import time; held = b\"x\" * (20 << 20); time.sleep(61)'"
ODD = "odd\x1b[2J"
LARGE = ("-c4", "--mem=400", "-t120", "-o/dev/null")


def described(c, name, *words, **options):
    value = report(c, name, *words, **options)
    check(value, OPENAPI["components"]["schemas"][name.capitalize()], name)
    return value


def cpus(parts, key="cpus"):
    return {name: each[key] for name, each in parts.items() if each[key]}


def add_users(c):
    c.sacctmgr("add", "account", "lab")
    c.sacctmgr("add", "user", f"{ANN},{BOB}", "account=lab")
    wait_for(lambda: BOB in c.run("scontrol", "show", "assoc_mgr", "flags=assoc"), 60, "the users")


def wait_for_runs(c, count):
    wait_for(lambda: report(c, "efficiency")["total"]["runs"] == count, 150, "the records")


class Measured(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        c = cls.c = cls.enterClassContext(WithAccounting(
            "JobAcctGatherType=jobacct_gather/linux", "JobAcctGatherFrequency=2", nodes=3, cpus=16,
            flurm_extra="RequestAdvice=yes\n"))
        add_users(c)
        c.run("scontrol", "update", "node=n3", "state=drain", "reason=fan")
        c.submit("-H", "-n3")
        c.submit("-Jtrain", "-a1-3", *LARGE, script=HOLDS_MEMORY, user=ANN)
        c.submit("-Jcrash", *LARGE, script=HOLDS_MEMORY + "; false", user=ANN)
        c.submit("-J", ODD, "-t60", "-o/dev/null", script="true", user=BOB)
        wait_for(lambda: report(c, "idle")["now"]["allocated"]["cpus"] == 16, 60, "the starts")
        cls.while_running = described(c, "idle")["now"]
        wait_for_runs(c, 5)

    def hint(self, *options, user=ANN):
        done = self.c.try_run("sbatch", "--parsable", "-H", "--wrap=true", *options, user=user)
        self.c.run("scancel", done.stdout.strip())
        return done.stderr

    def test_idle_time_has_its_causes_and_survives_a_restart(self):
        c = self.c
        self.assertEqual(cpus(self.while_running["idle_by_cause"]), {"holds": 3, "no_demand": 13})
        self.assertEqual(cpus(self.while_running["unavailable_by_cause"]), {"drained": 16})
        wait_for(lambda: report(c, "idle")["hours"], 120, "the first record")
        c.stop("slurmctld")
        c.start("slurmctld")
        total = wait_for(lambda: c.try_run("flurm", "report", "idle").returncode == 0 and described(c, "idle"), 60,
                         "the restart")["total"]
        causes = cpus(total["idle_by_cause"], "cpu_hours")
        self.assertLessEqual({"holds", "no_demand"}, set(causes))
        self.assertAlmostEqual(sum(causes.values()), total["idle"]["cpu_hours"], delta=0.003)
        capacity = 48 * total["recorded_seconds"] / 3600
        self.assertAlmostEqual(total["capacity"]["cpu_hours"], capacity, delta=0.001)
        self.assertAlmostEqual(sum(total[each]["cpu_hours"] for each in ("allocated", "idle", "unavailable")), capacity,
                               delta=0.003)
        self.assertRegex(c.run("flurm", "report", "idle"), r"\n  now +29\.0 +- +- +3\.0 +- +- +- +16\.0\n")
        self.assertEqual(report(c, "idle", "--until=2020-02-29")["hours"], [])

    def test_efficiency_advises_only_after_success(self):
        found = described(self.c, "efficiency")
        ann = found["users"][0]
        self.assertEqual((ann["name"], ann["runs"], found["accounts"][0]["runs"]), (ANN, 4, 5))
        self.assertLess(0, ann["memory_gib"]["used_percent"])
        self.assertLess(ann["memory_gib"]["used_percent"], 25)
        elapsed = sum(map(int, self.c.run("sacct", "-nXP", "-u", ANN, "-oCPUTimeRAW", "--name=train,crash").split()))
        self.assertAlmostEqual(ann["cpus"]["requested_hours"], elapsed / 3600, delta=0.001)
        advice = {each["job_name"]: each["options"] for each in found["advice"]}
        self.assertEqual(set(advice), {"train", ODD})
        self.assertRegex(advice["train"], r"^--mem=100M --time=00:0\d:00 --ntasks=1 --cpus-per-task=1$")
        self.assertEqual(self.c.try_run("sbatch", "--test-only", *advice["train"].split(), "--wrap=true").returncode, 0)
        text = self.c.run("flurm", "report", "efficiency")
        self.assertIn("bin, odd?[2J: 1 run with 1 h\n    --time=00:02:00\n", text)

    def test_filters_and_bad_input(self):
        c = self.c
        for words, runs in ((["--user", BOB], 1), (["--account=LAB"], 5), (["--account=root"], 5),
                            (["--account=other"], 0),
                            (["--until", str(int(time.time()) - 3600)], 0), (["--days=366"], 5)):
            self.assertEqual(report(c, "efficiency", *words)["total"]["runs"], runs, words)
        for words, text in (("efficiency --user=nosuch", "unknown user"),
                            ("efficiency --account=a;b", "invalid account"),
                            ("efficiency --since=2001-01-01", "at most 366 days"), ("idle --days=0", "1 to 366"),
                            ("idle --since=yesterday", "not a valid time"),
                            ("idle --since=2099-01-01", "after its end"),
                            ("idle --days=1 --since=2020-01-01", "only one of")):
            self.assertIn(text, c.refused("flurm", "report", *words.split()))

    def test_request_advice(self):
        self.assertRegex(self.hint("-Jtrain", *LARGE),
                         r"^sbatch: 3 recent runs of this job used at most \d+ MiB per node "
                         r"and \d min; consider --mem=100M --time=00:0\d:00\n$")
        self.assertEqual(self.hint("-Jtrain", "-c4", "--mem=100", "-t3"), "")
        self.assertEqual(self.hint("-Jtrain", *LARGE, user=BOB), "")
        self.assertEqual(self.hint("-Jcrash", *LARGE), "")


class Unmeasured(unittest.TestCase):
    def test_nothing_is_made_up_and_private_data_applies(self):
        with WithAccounting("JobAcctGatherType=jobacct_gather/none") as c:
            add_users(c)
            for user in (ANN, ANN, ANN, BOB):
                c.submit("-Jtrain", "-t60", "-o/dev/null", script="sleep 1", user=user)
            wait_for_runs(c, 4)
            found = described(c, "efficiency", user=BOB)
            self.assertIsNone(found["total"]["memory_gib"]["used_percent"])
            self.assertIn("The use of memory was not measured.", c.run("flurm", "report", "efficiency"))
            self.assertIn("Set JobAcctGatherType", found["notes"][-1])
            self.assertEqual(len(found["users"]), 2)
            self.assertEqual(c.try_run("sbatch", "-H", "-Jtrain", "-t60", "--wrap=true", user=ANN).stderr, "")
            for private in ("jobs", "usage"):
                c.reconfigure("PrivateData=" + private)
                own = report(c, "efficiency", user=BOB)
                self.assertEqual((own["accounts"][0]["runs"], {each["user"] for each in own["advice"]}), (1, {BOB}))
            self.assertIn("PrivateData=usage", c.refused("flurm", "report", "idle", user=BOB))
            c.reconfigure("PrivateData=nodes")
            self.assertIn("only operators", c.refused("flurm", "report", "idle", user=BOB))


if __name__ == "__main__":
    main()
