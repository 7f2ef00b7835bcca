"""Empty, older or foreign state never overrules a running cluster."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import sqlite3
import subprocess
import time
import unittest

from harness.administered import Administered
from harness.cluster import kill, wait_for
from harness.configured import WithAccounting
from harness.side_by_side import SideBySide
from harness.slurm_site import RELEASE, main


class SingleController:
    node_daemon = "flurmnd"

    def setUp(self):
        self.site = site = self.enterContext(SideBySide(RELEASE, node=self.node_daemon, nodes=2, gpus=0))
        self.data, self.shared = site.dir + "/flurm/ra", site.state_dir

    def start_jobs(self):
        site = self.site
        self.running = site.submit("-wn1", "--wrap", "echo ran >>runs; " + site.gate("end"))
        site.wait_text("runs", "ran")
        self.held = site.submit("--hold")

    def image(self, name, *directories):
        """Returns what puts the directories back as they are now."""
        for number, directory in enumerate(directories):
            subprocess.run(["cp", "-a", directory, f"{self.site.folder}/{name}{number}"], check=True)

        def put_back():
            for number, directory in enumerate(directories):
                shutil.rmtree(directory, ignore_errors=True)
                subprocess.run(["cp", "-a", f"{self.site.folder}/{name}{number}", directory], check=True)

        return put_back

    def empty(self, *directories):
        for directory in directories:
            subprocess.run(["find", directory, "-mindepth", "1", "-delete"], check=True)

    def crash(self):
        self.site.stop("slurmctld", signal.SIGKILL)

    def check_nothing_is_lost(self):
        site = self.site
        site.start("slurmctld")
        self.assertEqual(site.squeue("%i %T", "-Si"), [[self.running, "RUNNING"], [self.held, "PENDING"]])
        self.assertEqual(int(site.submit("--hold")), int(self.held) + 1)
        site.open_gate("end")
        self.assertEqual(site.wait_end(self.running)["JobState"], "COMPLETED")
        self.assertEqual(site.read("runs"), "ran\n")

    def wait_for_contradiction(self):
        site = self.site
        site.start("slurmctld")
        wait_for(lambda: "node n1 has worked for another" in site.try_run("flurm", "health").stdout, 30, "health")
        self.assertIn("flurm cluster accept-state", site.refused("sbatch", "--wrap=true"))
        for command in ["squeue"], ["scontrol", "show", "job", "1"], ["scontrol", "release", "1"]:
            site.refused(*command)

    def test_nodes_contradict_an_empty_state(self):
        self.start_jobs()
        self.crash()
        put_back = self.image("right", self.data, self.shared)
        self.empty(self.data, self.shared)
        self.wait_for_contradiction()
        self.crash()
        put_back()
        self.check_nothing_is_lost()


class FlurmsNodes(SingleController, unittest.TestCase):
    def test_a_reinstalled_host_continues_from_the_copy(self):
        self.start_jobs()
        self.crash()
        shutil.rmtree(self.data)
        self.check_nothing_is_lost()

    def test_a_deleted_copy_is_written_again(self):
        self.start_jobs()
        self.empty(self.shared)
        wait_for(lambda: "replog.copy_failed" in self.site.log("slurmctld"), 30, "the error")
        wait_for(lambda: self.site.try_run("flurm", "health").stdout.startswith("healthy"), 60, "a new copy")
        self.crash()
        self.empty(self.data)
        self.check_nothing_is_lost()

    def test_an_older_data_directory_continues_from_the_copy(self):
        self.crash()
        age = self.image("old", self.data)
        self.site.start("slurmctld")
        self.start_jobs()
        self.crash()
        age()
        self.check_nothing_is_lost()

    def test_without_a_copy_an_empty_controller_does_not_start(self):
        self.start_jobs()
        self.crash()
        put_back = self.image("right", self.data)
        self.empty(self.data, self.shared + "/flurm-copy")
        self.assertRegex(self.site.refused("flurmctld"), "is empty, but StateSaveLocation .* belongs to cluster .* -c")
        put_back()
        self.check_nothing_is_lost()

    def test_the_data_directory_of_another_cluster_is_refused(self):
        self.crash()
        swap = self.image("trial", self.data)
        self.site.start("slurmctld", "-c")
        self.start_jobs()
        self.crash()
        swap()
        self.assertIn("from another cluster, or from before a restore", self.site.refused("flurmctld"))
        shutil.rmtree(self.data)
        self.check_nothing_is_lost()

    def test_nodes_contradict_an_older_state_until_it_is_accepted(self):
        site = self.site
        site.wait_end(site.submit("-wn1"))
        job = site.submit("--hold", "-wn1", "--wrap", "echo ran >>runs")
        self.crash()
        age = self.image("old", self.data, self.shared)
        site.start("slurmctld")
        stamp = pathlib.Path(site.dir, "spool/n1/cluster_stamp")
        before = stamp.read_text()
        site.run("scontrol", "release", job)
        site.wait_end(job)
        wait_for(lambda: stamp.read_text() != before, 20, "a new stamp")
        self.crash()
        age()
        self.wait_for_contradiction()
        self.crash()
        self.wait_for_contradiction()
        self.assertIn("accept-state", site.refused("flurm", "backup", "rotate", site.work + "/backups"))
        site.run("flurm", "cluster", "accept-state")
        later = site.submit("-wn1")
        self.assertGreater(int(later), int(job) + 1000)
        self.assertEqual(site.wait_end(later)["JobState"], "COMPLETED")
        self.assertEqual((site.state(job), site.read("runs")), ("PENDING", "ran\n"))

    def test_another_clusters_jobs_drain_only_their_node(self):
        site = self.site
        site.wait_end(site.submit("-wn2"))
        self.crash()
        production = self.image("production", self.data, self.shared)
        site.start("slurmctld", "-c")
        self.start_jobs()
        wait_for(pathlib.Path(site.dir, "spool/n1/cluster_stamp").exists, 20, "a stamp")
        self.crash()
        trial = self.image("trial", self.data, self.shared)
        production()
        site.start("slurmctld")
        wait_for(lambda: "did not start" in site.node("n1").get("Reason", ""), 30, "the drain")
        self.assertEqual(site.wait_end(site.submit())["NodeList"], "n2")
        self.crash()
        trial()
        self.check_nothing_is_lost()

    def test_an_idle_node_returns_from_another_cluster(self):
        site = self.site
        site.wait_end(site.submit("-wn1"))
        stamp = pathlib.Path(site.dir, "spool/n1/cluster_stamp")
        wait_for(stamp.exists, 20, "a stamp")
        started = site.node("n1")["SlurmdStartTime"]
        site.stop("n1")
        stamp.write_text(foreign := "flurm-cluster 1 1 999999 9999999999")
        time.sleep(1)  # start times have whole seconds
        site.start("n1")
        wait_for(lambda: site.node("n1")["SlurmdStartTime"] != started, 20, "the registration")
        job = site.submit("-wn1", "--wrap", "sleep 3")
        self.assertEqual(site.wait_end(job)["JobState"], "COMPLETED")
        self.assertNotEqual(stamp.read_text(), foreign)
        self.assertNotIn("DRAIN", site.node("n1")["State"])


class SlurmsNodes(SingleController, unittest.TestCase):
    node_daemon = "slurmd"  # which has no stamps


class WithoutNodes(unittest.TestCase):
    """As in a cloud, where the nodes that could contradict a state are gone."""

    image, empty, crash = SingleController.image, SingleController.empty, SingleController.crash

    def setUp(self):
        self.site = site = self.enterContext(WithAccounting())
        self.directories = site.dir + "/flurm/ra", site.state_dir
        site.run("scontrol", "update", "node=n1", "state=down", "reason=gone")
        site.stop("n1")
        self.submit_recorded()

    def stamp(self):
        with contextlib.closing(sqlite3.connect(self.site.dir + "/flurm/accounting.db")) as database:
            return database.execute("SELECT name FROM meta WHERE name LIKE 'stamp:%'").fetchall()

    def submit_recorded(self):
        before, job = self.stamp(), self.site.submit()
        wait_for(lambda: self.site.sacct("-Xj", job, form="jobid") and self.stamp() != before, 30, "a new stamp")
        return job

    def expect_health(self, text):
        wait_for(lambda: text in self.site.try_run("flurm", "health").stdout, 60, text)

    def test_the_database_contradicts_an_empty_or_older_state(self):
        site = self.site
        self.crash()
        age = self.image("old", *self.directories)
        site.start("slurmctld")
        wait_for(lambda: site.log("slurmdbd").count("dbd.registered") > 1, 30, "the registration")
        second = self.submit_recorded()
        self.crash()
        put_back = self.image("right", *self.directories)
        for damage in age, lambda: self.empty(*self.directories):
            damage()
            site.start("slurmctld")
            self.expect_health("the accounting database has worked for another")
            self.assertIn("flurm cluster accept-state", site.refused("sbatch", "--wrap=true"))
            self.crash()
        self.assertEqual(site.run("sacct", "-nXP", "-ostate").split(), ["PENDING", "PENDING"])
        put_back()
        site.start("slurmctld")
        self.assertEqual(int(self.submit_recorded()), int(second) + 1)

    def test_a_new_cluster_with_later_job_ids_uses_the_database(self):
        self.crash()
        self.empty(*self.directories)
        self.site.write("slurm.conf", pathlib.Path(self.site.conf).read_text() + "FirstJobId=100\n")
        self.site.start("slurmctld")
        self.assertEqual(self.submit_recorded(), "100")

    def test_another_cluster_of_that_name_does_not_use_the_database(self):
        site = self.site
        self.crash()
        self.empty(*self.directories)
        site.stop("slurmdbd")
        site.start("slurmctld")
        site.submit("-Jsecond")
        site.start("slurmdbd", program="flurmdbd")
        self.expect_health("belongs to another cluster")
        self.assertEqual(site.run("sacct", "-nXDP", "-ojobname").split(), ["wrap"])
        site.run("flurm", "cluster", "accept-database")
        wait_for(lambda: "second" in site.run("sacct", "-nXDP", "-ojobname"), 30, "the record")


class GoingOnWithAnOlderState(unittest.TestCase):
    """Accounting tells what the state lacks, whether it is accepted or restored."""

    image, empty, crash = SingleController.image, SingleController.empty, SingleController.crash

    def check(self, go_on):
        self.site = site = self.enterContext(WithAccounting())
        self.directories = site.dir + "/flurm/ra", site.state_dir
        first = site.running()["JobId"]
        waiting = site.submit("--begin=now+1hour")
        self.crash()
        age = self.image("old", *self.directories)
        time.sleep(1)  # records have whole seconds
        site.start("slurmctld")
        site.open_gate("end")
        site.wait_end(first)
        lost = site.submit("--wrap=sleep 600")
        wait_for(lambda: self.recorded() == {first: "COMPLETED", waiting: "PENDING", lost: "RUNNING"}, 30, "records")
        self.crash()
        age()
        site.start("slurmctld")
        wait_for(lambda: "out of date" in site.try_run("flurm", "health").stdout, 30, "the contradiction")
        go_on(site)
        site.wait_log("slurmctld", "restore.reconciled")
        self.assertEqual(self.recorded(), {first: "COMPLETED", waiting: "PENDING", lost: "CANCELLED"})
        self.assertEqual((site.state(first), site.job(waiting)["Priority"]), ("COMPLETED", "0"))
        self.assertGreater(int(site.submit()), int(lost))

    def recorded(self):
        return dict(line.split("|") for line in self.site.run("sacct", "-nXDP", "-j1,2,3", "-ojobid,state").split())

    def test_accepted(self):
        self.check(lambda site: site.run("flurm", "cluster", "accept-state"))

    def test_restored(self):
        def restore(site):
            site.run("flurm", "backup", "create", "backup")
            self.crash()
            self.empty(self.directories[0])
            site.run("flurm", "backup", "restore", "backup")
            site.start("slurmctld")

        self.check(restore)


class ThreeControllers(unittest.TestCase):
    def setUp(self):
        self.c = c = self.enterContext(Administered(nodes=1, controllers=3))
        self.data = {name: pathlib.Path(c.dir, "state", name) for name in ("ctl1", "ctl2", "ctl3")}

    def crash(self):
        for name in self.data:
            kill(self.c.pid(name))

    def test_a_controller_from_before_a_restore_joins_the_restored_ones(self):
        c, data = self.c, self.data
        kept = c.submit("--hold")
        c.flurm("backup", "create", "backup")
        c.submit("--hold")
        for name in data:  # so its term is higher than theirs will be
            c.lead(name)
        self.crash()
        for directory in data.values():
            directory.rename(f"{directory}.old")
        c.flurm("backup", "restore", "backup")
        shutil.rmtree(data["ctl1"])
        os.rename(f"{data['ctl1']}.old", data["ctl1"])
        c.up()
        job = c.submit("--hold")
        c.lead("ctl1")
        self.assertEqual(c.squeue("%i", "-Si"), [[kept], [job]])
        self.assertTrue((data["ctl1"] / "damaged-1/flurm-log").exists())

    def test_the_others_refuse_another_clusters_data_directory(self):
        c, data, shared = self.c, self.data, pathlib.Path(self.c.dir, "state/flurm-cluster")
        wait_for(shared.exists, 20, "the first cluster's file")
        self.crash()
        for path in (*data.values(), shared):
            path.rename(f"{path}.trial")
        c.up()
        wait_for(shared.exists, 20, "the second cluster's file")
        job = c.submit("--hold")
        kill(c.pid("ctl1"))
        shutil.rmtree(data["ctl1"])
        # As if StateSaveLocation were not shared. The others would write a missing file again.
        for path in data["ctl1"], shared:
            os.rename(f"{path}.trial", path)
        c.local("up")
        wait_for(lambda: re.search("from another cluster.*flurm cluster rebuild", c.log("ctl1")), 20, "the refusal")
        self.assertEqual(c.squeue("%i"), [[job]])


if __name__ == "__main__":
    main()
