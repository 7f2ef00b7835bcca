"""Energy that nodes and steps use. The daemons see a /sys with counters as Cray's nodes have them, which the test moves itself, so that each number
is known. With FLURM_REAL=1 all daemons are Debian's, whose acct_gather_energy_pm_counters reads the same files; mixed pairs work as well."""

import os
import subprocess
import threading
import time
import unittest

from harness.accounted import Accounted, Measured, ORACLE
from harness.cluster import REAL_CONTROLLER, REAL_NODES, is_root, main, wait_for

SLURMS_NODES = ORACLE or REAL_NODES

# /sys as it is, and the folder $1 as its cray/pm_counters. Then the rest of the words.
ENTER = """set -e
counters=$1 new=$2
shift 2
mount -t tmpfs none "$new"
for each in /sys/*; do
  mkdir "$new/${each##*/}"
  mount --rbind "$each" "$new/${each##*/}"
done
mkdir -p "$new/cray/pm_counters"
mount --bind "$counters" "$new/cray/pm_counters"
mount --rbind "$new" /sys
exec "$@"
"""


def can_mount():
    return is_root() and subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode == 0


class Metered(Measured):
    """A cluster whose nodes share these counters."""

    def __init__(self, **options):
        super().__init__(ours=not REAL_CONTROLLER, **options)
        self.counters = self.folder + "/counters"
        os.mkdir(self.counters)
        os.mkdir(self.folder + "/sys")
        self.joules = 70000
        self.use(0)
        self.set_power(321)

    def use(self, joules):
        self.joules += joules
        self.say("energy", f"{self.joules} J 1600000000000000 us\n")

    def set_power(self, watts):
        self.say("power", f"{watts} W 1600000000000000 us\n")

    def say(self, name, text):
        """At once, as the kernel would: nobody may find the file half written."""
        with open(self.counters + "/new", "w") as file:
            file.write(text)
        os.rename(self.counters + "/new", f"{self.counters}/{name}")

    def local(self, *words):
        return super().local(*words, prefix=("unshare", "-m", "sh", "-c", ENTER, "enter", self.counters, self.folder + "/sys"))


def tres(text):
    return dict(pair.split("=") for pair in text.split(","))


@unittest.skipUnless(can_mount(), "needs root and mount namespaces")
class Energy(unittest.TestCase):
    extra = ""

    @classmethod
    def setUpClass(cls):
        cls.c = Metered(extra="JobAcctGatherFrequency=task=1\nAcctGatherEnergyType=acct_gather_energy/pm_counters\nAcctGatherNodeFreq=1\n" +
                        "DebugFlags=Energy\n" + cls.extra)
        cls.c.__enter__()

    @classmethod
    def tearDownClass(cls):
        cls.c.__exit__()

    FORM = "JobID,ConsumedEnergy,ConsumedEnergyRaw,TRESUsageInTot,TRESUsageInMax,TRESUsageInMaxTask,TRESUsageOutTot,TRESUsageOutMax"

    def sstat(self, step):
        lines = self.c.run("sstat", "-nP", "--noconvert", "-j", step, "-o", self.FORM).splitlines()
        return dict(zip(self.FORM.split(","), lines[0].split("|")))

    def task(self, name):
        """A program that says that it runs, and ends with end()."""
        return f"sh -c 'echo > {name}.begun.$SLURM_PROCID; until [ -e {name}.end ]; do sleep 0.1; done'"

    def end(self, name):
        open(f"{self.c.work}/{name}.end", "w").close()

    def begun(self, name, tasks, job, *steps):
        """Waits until all tasks run and each step has looked at the counters."""
        wait_for(lambda: all(os.path.exists(f"{self.c.work}/{name}.begun.{task}") for task in range(tasks)), 60, "the tasks")
        for step in steps:
            wait_for(lambda: "energy=0" in self.c.try_run("sstat", "-nP", "-j", f"{job}.{step}", "-o", "TRESUsageInTot").stdout, 30,
                     f"step {step}")

    def recorded(self, job):
        def over():
            rows = {row["JobID"]: row for row in self.c.sacct("--noconvert", "-j", job)}
            done = all(row["End"] != "Unknown" and (row["JobID"] == job or row["TRESUsageInTot"]) for row in rows.values())
            return rows if len(rows) > 1 and done else None

        return wait_for(over, 30, "the records of the job")

    def check(self, row, joules):
        self.assertEqual((row["ConsumedEnergy"], row["ConsumedEnergyRaw"]), (str(joules), str(joules)))
        self.assertEqual(tres(row["TRESUsageInTot"])["energy"], str(joules))
        self.assertNotIn("energy", row["TRESUsageInMaxTask"])


class OfSteps(Energy):
    def test_a_step_uses_what_its_nodes_use(self):
        self.c.set_power(100)
        job = self.c.submit("-N2", "-n2", "-o", "/dev/null", script="srun " + self.task("all"))
        self.begun("all", 2, job, "0", "batch")
        self.c.use(500)
        row = self.sstat(job + ".0")
        self.check(row, 1000)  # both nodes have the same counters
        self.assertEqual(tres(row["TRESUsageInMax"])["energy"], "500")
        self.assertEqual(tres(row["TRESUsageOutTot"])["energy"], "200")
        self.assertEqual(tres(row["TRESUsageOutMax"])["energy"], "100")
        self.check(self.sstat(job + ".batch"), 500)
        self.c.use(100)
        self.end("all")
        self.c.wait_end(job)
        rows = self.recorded(job)
        self.check(rows[job + ".0"], 1200)
        self.check(rows[job + ".batch"], 600)
        self.assertEqual(rows[job]["ConsumedEnergyRaw"], "1200")
        self.assertEqual(tres(rows[job]["AllocTRES"])["energy"], "1200")
        self.assertEqual(tres(self.c.job(job)["AllocTRES"])["energy"], "1200")

    def test_steps_of_a_job_add_up(self):
        job = self.c.submit("-N1", "-n1", "-o", "/dev/null", script=f"srun {self.task('one')}\nsrun {self.task('two')}")
        self.begun("one", 1, job, "0")
        self.c.use(30)
        self.end("one")
        self.begun("two", 1, job, "1")
        self.c.use(12)
        self.end("two")
        self.c.wait_end(job)
        rows = self.recorded(job)
        self.check(rows[job + ".0"], 30)
        self.check(rows[job + ".1"], 12)
        self.assertEqual(tres(rows[job]["AllocTRES"])["energy"], "42")

    @unittest.skipIf(SLURMS_NODES, "slurmd's own affair")
    def test_daemon_that_was_away(self):
        job = self.c.submit("-N1", "-n1", "-w", "n1", "-o", "/dev/null", script="srun " + self.task("away"))
        self.begun("away", 1, job, "0")
        self.c.use(10)
        os.kill(self.c.pid("n1"), 9)
        self.c.use(5)
        self.c.local_up()
        wait_for(lambda: self.c.try_run("sstat", "-nP", "-j", job + ".0", "-o", "JobID").stdout.strip(), 30, "the daemon")
        self.check(self.sstat(job + ".0"), 15)
        self.end("away")
        self.c.wait_end(job)
        self.check(self.recorded(job)[job + ".0"], 15)


class OfNodes(Energy):
    def test_power_of_nodes_follows(self):
        wait_for(lambda: ORACLE or REAL_NODES or " noded.energy " in self.c.log("n1"), 60, "its log")
        over = threading.Event()

        def burn():
            while not over.wait(0.1):
                self.c.use(20)

        self.c.set_power(200)
        thread = threading.Thread(target=burn)
        thread.start()
        try:
            wait_for(lambda: self.c.node("n1")["CurrentWatts"] == "200", 30, "the power of the node")
            time.sleep(3)
            self.assertGreater(int(self.c.node("n1")["AveWatts"]), 0)
            self.assertLess(int(self.c.node("n1")["AveWatts"]), 330)
            self.c.set_power(90)
            for name in ("n1", "n2"):
                wait_for(lambda: self.c.node(name)["CurrentWatts"] == "90", 30, "the power of " + name)
        finally:
            over.set()
            thread.join()


class OfJobsWithAnExternStep(Energy):
    extra = "PrologFlags=contain\n"

    def test_job_uses_what_its_extern_step_uses(self):
        job = self.c.submit("-N1", "-n1", "-o", "/dev/null", script="srun " + self.task("within"))
        self.begun("within", 1, job, "0", "extern")
        self.c.use(77)
        self.end("within")
        self.c.wait_end(job)
        wait_for(lambda: tres(self.recorded(job)[job]["AllocTRES"]).get("energy") == "77", 30, "the energy of the job")
        self.check(self.recorded(job)[job + ".extern"], 77)


@unittest.skipUnless(is_root(), "needs root")
class WithoutCounters(unittest.TestCase):
    def test_nothing_is_known(self):
        with Measured(ours=True, nodes=1, extra="AcctGatherEnergyType=acct_gather_energy/pm_counters\n") as cluster:
            self.assertEqual(cluster.node("n1")["CurrentWatts"], "n/a")
            job = cluster.submit("-o", "/dev/null", script="srun sleep 60")
            wait_for(lambda: cluster.try_run("sstat", "-nP", "-j", job + ".0", "-o", "JobID").stdout.strip(), 30, "the step")
            form = "ConsumedEnergyRaw,TRESUsageInTot,TRESUsageOutTot"
            energy, used, power = cluster.run("sstat", "-nP", "-j", job + ".0", "-o", form).strip().split("|")
            self.assertEqual(energy, "")
            self.assertNotIn("energy", tres(used))
            self.assertEqual(tres(power)["energy"], "0")
            if not SLURMS_NODES:
                self.assertIn("the counters of pm_counters cannot be read", cluster.log("n1"))


del Energy  # not a test itself

if __name__ == "__main__":
    main()
