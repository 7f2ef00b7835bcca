"""A migration survives an administrator's mistakes, and a staged one keeps accounting and reservations right."""

import http.client
import json
import pathlib
import shutil
import unittest

from harness.cluster import wait_for
from harness.migration import SENT_ON, MigrationCase
from harness.slurm_site import RELEASE, SlurmSite, main


class Mistakes(MigrationCase):
    def test_each_step_reads_the_configuration(self):
        site = self.begin("Licenses=a:1")
        site.migrate("shadow")
        conf = pathlib.Path(site.conf)
        text = conf.read_text().replace("a:1", "a:5") + "PrivateData=jobs\n"
        conf.write_text(text)
        site.run("scontrol", "reconfigure")
        site.migrate("take-over")
        self.assertEqual(self.queue("nobody"), {})
        self.assertIn("Total=5", site.run("scontrol", "show", "licenses"))
        site.run("scontrol", "create", "partitionname=made", "nodes=n2")
        conf.write_text(text + "MaxArraySize=77\n")
        site.migrate("roll-back")
        self.assertIn("made", site.run("sinfo"))
        self.finish()

    def test_a_corrected_configuration_is_accepted(self):
        site = self.begin()
        conf = pathlib.Path(site.conf)
        text = conf.read_text()
        site.stop("slurmctld")  # saves the running job
        site.start("slurmctld")
        conf.write_text(text.replace("=n1 ", "=other "))
        self.refused("n1", "take-over")
        conf.write_text(text)
        site.migrate("take-over")
        self.assertEqual(site.run("sinfo", "-hN", "-o%N %R"), "n1 batch\nn2 debug\n")
        self.finish()

    def test_checks_after_a_takeover(self):
        site = self.begin()
        site.migrate("take-over")
        with self.subTest("migrate check"):
            self.assertIn("already taken over", site.migrate("check"))
        with self.subTest("config check"):
            self.assertEqual(site.run("flurm", "config", "check"), site.run("flurm", "config", "check", site.conf))
        with self.subTest("sdiag"):
            site.run("scancel", self.job)
            self.assertRegex(site.run("sdiag"), r"Jobs canceled: +1\n")

    def test_a_wrong_release_is_refused_or_corrected(self):
        site = self.begin()
        wrong = "24.11" if site.release == "22.05" else "22.05"
        site.migrate("take-over")
        later = self.running()
        self.refused(f"is Slurm {site.release}, not {wrong}", "roll-back", "--release", wrong)
        self.wait(later, "R")
        self.refused("NO CONTROLLER", "roll-back", "--release", wrong, "--force", "--start", "false")
        self.assertRegex(site.try_run("flurm", "health").stdout, "^unhealthy: .*slurmctld has not started")
        probe = http.client.HTTPConnection("127.0.0.1", site.http_port)
        self.addCleanup(probe.close)
        probe.request("GET", "/health")
        self.assertEqual(probe.getresponse().status, 503)
        self.assertRegex(site.migrate("roll-back"), f"(?s)for Slurm {site.release}.*0 missing")
        self.finish(later)

    def test_offline_rollback(self):
        site = self.begin()
        site.migrate("take-over")
        later, held = self.running(), site.submit("-H", "--wrap=true")
        self.refused("a flurmctld is running", "roll-back", "--offline")
        index = site.run("flurm", "log", "list").splitlines()[-1].split()[0]
        omitted = site.submit("-H", "--wrap=true")
        site.kill("flurmctld")
        self.refused("(?s)wrote 4 job.*NO CONTROLLER", "roll-back", "--offline", "--start", "false")
        site.migrate("roll-back", "--offline", "--index", index)
        self.assertEqual(self.queue(), {self.job: "R", later: "R", held: "PD"}, f"without {omitted}")
        self.refused("slurmctld is running", "roll-back", "--offline")
        site.run("scontrol", "release", held)
        self.wait(held, "CD")
        site.stop("slurmctld")
        self.refused("out of date", "roll-back", "--offline")
        self.refused("rolled back to Slurm offline", "take-over")
        shutil.rmtree(site.dir + "/flurm/ra")
        site.migrate("take-over")
        self.finish(later)

    def test_licenses_are_not_shared_unasked(self):
        site = self.begin(SENT_ON + "\nLicenses=solver:1")
        self.refused("--separate-limits", "active", "--partitions", "debug")
        site.migrate("active", "--partitions", "debug", "--separate-limits")

    def test_offline_rollback_with_jobs_on_both_sides(self):
        site = self.begin(SENT_ON)
        site.migrate("active", "--partitions", "debug")
        self.lead_traffic(site.port, site.shadow_port)
        ours = self.running("-pdebug")
        site.kill("flurmctld")
        site.stop("slurmctld")
        self.lead_traffic(site.shadow_port, site.port)
        site.migrate("roll-back", "--offline")
        self.assertEqual(self.queue(), {self.job: "R", ours: "R"})
        self.assertNotIn("FLURM", site.run("sinfo", "-R"))

    def test_a_restore_after_a_takeover_ends_later_jobs(self):
        site = self.begin()
        site.migrate("take-over")
        site.run("flurm", "backup", "create", "backup")
        site.submit("--wrap", "flock alive " + site.gate("end"))
        wait_for(lambda: site.try_run("flock", "-n", "alive", "true").returncode, 60, "the job's process")
        site.kill("flurmctld")
        shutil.rmtree(site.dir + "/flurm/ra")
        site.run("flurm", "backup", "restore", "backup")
        site.start("flurmctld")
        site.run("flock", "-w30", "alive", "true")
        self.finish()


class Budgets(MigrationCase):
    def funds(self):
        (budget,) = json.loads(self.site.run("flurm", "balance", "lab", "--json"))["budgets"]
        return budget["available_seconds"], budget["set_aside_seconds"]

    def too_costly(self):
        job = self.site.submit("-t20", "--wrap=true", user="daemon")
        wait_for(lambda: self.site.run("squeue", "-ho%r", "-j", job) == "AssocGrpBillingMinutes\n", 60, "the reason")
        return job

    def test_a_rollback_lifts_them_until_the_next_takeover(self):
        site = self.begin("AccountingStorageEnforce=associations\n", accounting=True)
        site.sacctmgr("add", "account", "lab")
        site.sacctmgr("add", "user", "daemon", "account=lab")
        site.migrate("take-over")
        wait_for(lambda: site.try_run("flurm", "budget", "grant", "lab", "15min").returncode == 0, 60, "the grant")
        covered = site.submit("-t10", "--wrap", site.gate("covered"), user="daemon")
        self.wait(covered, "R")
        held = self.too_costly()
        self.assertEqual(self.funds(), (300, 600))
        site.migrate("roll-back")
        site.open_gate("covered")
        for job in (covered, held):
            self.wait(job, "CD")
        site.migrate("take-over")
        self.assertEqual(self.funds(), (900, 0))
        self.too_costly()
        self.finish()


class WithGpuCores(SlurmSite):
    """Slurm reserves particular devices if they have Cores=."""

    def write(self, name, text, secret=False):
        super().write(name, text.replace("\n", " Cores=0-3\n") if name == "gres.conf" else text, secret)


@unittest.skipIf(RELEASE == "22.05", "that release cannot reserve GRES")
class ReservedGpus(MigrationCase):
    def reserve(self, name):
        self.site.run("scontrol", "create", "reservation=" + name, "nodes=n2", "tres=gres/gpu=1", "corecnt=1",
                      "users=root", "start=now", "duration=60")

    def gpu(self, *options):
        return self.site.run("srun", "-pdebug", "-t1", "--gres=gpu:1", *options, "printenv", "SLURM_STEP_GPUS")

    def test_devices_are_migrated(self):
        site, gpu = self.begin(kind=WithGpuCores, gpus=3, accounting=True), self.gpu
        self.reserve("old")
        old = gpu("--reservation=old")
        site.migrate("take-over")
        self.reserve("new")
        devices = [gpu("--reservation=old"), gpu("--reservation=new"), gpu()]
        self.assertEqual((devices[0], len(set(devices))), (old, 3))
        site.migrate("roll-back")
        self.assertEqual([gpu("--reservation=old"), gpu("--reservation=new"), gpu()], devices)

    def test_a_count_prevents_a_takeover(self):
        site = self.begin(gpus=3, accounting=True)
        self.reserve("counted")
        saved = pathlib.Path(site.state_dir, "resv_state")
        wait_for(lambda: saved.exists() and b"counted" in saved.read_bytes(), 30, "the saved reservation")
        self.refused("reservation counted: .*no devices", "take-over")
        site.run("scontrol", "delete", "reservation=counted")
        wait_for(lambda: b"counted" not in saved.read_bytes(), 30, "the saved deletion")
        site.migrate("take-over")
        self.reserve("new")
        device = self.gpu("--reservation=new")
        site.migrate("roll-back")
        self.assertEqual(self.gpu("--reservation=new"), device)


class Staged(MigrationCase):
    def reserve(self, name, *more):
        self.site.run("scontrol", "create", "reservation=" + name, "nodes=n2", "users=daemon", "duration=60", *more)

    def test_reservations_are_respected(self):
        site = self.begin(SENT_ON)
        self.reserve("early", "start=now")
        saved = pathlib.Path(site.state_dir, "resv_state")
        wait_for(lambda: saved.exists() and b"early" in saved.read_bytes(), 30, "the saved reservation")
        with self.subTest("reserved before"):
            self.refused("reservation early has n2", "active", "--partitions", "debug")
        site.run("scontrol", "delete", "reservation=early")
        wait_for(lambda: b"early" not in saved.read_bytes(), 30, "the saved deletion")
        site.migrate("active", "--partitions", "debug")
        self.lead_traffic(site.port, site.shadow_port)
        self.reserve("late", "start=now+30minutes")
        wait_for(lambda: b"late" in saved.read_bytes(), 30, "the saved reservation")
        site.migrate("sync")
        too_long, short = (site.submit("-pdebug", limit, "--wrap=true") for limit in ("-t60", "-t1"))
        self.wait(short, "CD")
        self.assertEqual(self.queue()[too_long], "PD")
        site.run("scontrol", "update", "reservation=late", "start=now")
        self.wait(site.submit("-pdebug", "--reservation=late", "-t1", "--wrap=true", user="daemon"), "CD")
        site.migrate("standalone")
        self.assertIn("Users=daemon", site.run("scontrol", "show", "reservation"))
        site.run("scontrol", "delete", "reservation=late")
        self.finish(too_long)

    def test_a_faulty_flurmnd_on_a_node_of_slurm_has_its_job_requeued(self):
        site = self.begin(SENT_ON)
        self.finish()
        site.migrate("active", "--partitions", "debug")
        self.lead_traffic(site.port, site.shadow_port)
        site.exchange("n1", "flurmnd")
        site.run("srun", "true")
        spool = site.dir + "/spool/n1"
        site.run("mount", "--bind", "-o", "ro", spool, spool)
        self.addCleanup(site.run, "umount", "-l", spool)
        job = site.submit("--no-requeue", "--wrap=true")
        wait_for(lambda: "Cannot launch jobs" in site.run("sinfo", "-hnn1", "-o%E"), 60, "a drained node")
        wait_for(lambda: "Restarts=1" in site.run("scontrol", "show", "job", job), 60, "the requeue")
        self.wait(job, "PD")
        wait_for(lambda: "Requeue=0" in site.run("scontrol", "show", "job", job), 60, "the job's own setting")

    def test_usage_adds_up_and_no_outage_is_recorded(self):
        # With limits, Slurm charges a job when it ends, and not only every PriorityCalcPeriod.
        site = self.begin("PriorityType=priority/multifactor\nPriorityDecayHalfLife=0\nPriorityUsageResetPeriod=NONE\n"
                          "AccountingStorageEnforce=limits", accounting=True)
        site.sacctmgr("add", "user", "games", "account=root")
        wait_for(lambda: "games" in site.run("sshare", "-a"), 30, "the user in slurmctld")
        slurms = self.running(user="games")
        site.migrate("active", "--partitions", "debug", "--separate-limits")
        self.lead_traffic(site.port, site.shadow_port)
        self.wait(site.submit("-pdebug", "-n4", "--wrap", "sleep 2", user="games"), "CD")
        site.migrate("primary")
        self.finish(slurms, site.submit("-pdebug", "-n4", "--wrap", "sleep 2", user="games"))
        site.migrate("standalone")
        wait_for(lambda: site.run("sacct", "-nPX", "-ugames", "-ostate").split() == ["COMPLETED"] * 3, 60,
                 "three records")
        with self.subTest("usage"):
            used = sum(map(int, site.run("sacct", "-nPX", "-ugames", "-ocputimeraw").split()))
            self.assertEqual(int(site.run("sshare", "-nPU", "-ugames", "-orawusage")), used)

        def outages():
            return [row for row in site.table("events", "event=node", "format=start,end") if len(set(row.values())) > 1]

        wait_for(lambda: not outages(), 20, "no outage")


if __name__ == "__main__":
    main()
