"""Federated views of the clients, and the settings that change a federation's behaviour.

FLURM_DAEMONS=slurm checks the expected results against Slurm.
"""

import concurrent.futures
import functools
import os
import time
import unittest

from harness.cluster import wait_for
from harness.federation import Member, federation
from harness.slurm_site import main

DAEMONS = os.environ.get("FLURM_DAEMONS", "flurm")
SETTINGS = """FederationParameters=fed_display
DependencyParameters=disable_remote_singleton
PriorityType=priority/multifactor
PriorityWeightJobSize=1000
"""
USER = "daemon"


class Clients(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # sreport ends a report at the full hour nearest to now. In this time zone, that is the next one.
        os.environ["TZ"] = f"LOC-0:{(31 - time.gmtime().tm_min) % 60:02}"
        time.tzset()
        make = functools.partial(Member, extra=SETTINGS)
        cls.a, cls.b = cls.enterClassContext(federation([DAEMONS] * 2, DAEMONS, make))

    def submit(self, *options, script="true"):
        job = self.a.submit("-o/dev/null", *options, script=script, user=USER).split(";")[0]
        self.addCleanup(self.a.try_run, "scancel", job)
        return job

    def words(self, *command):
        return sorted(self.a.run(*command, user=USER).split())

    def test_fed_display(self):
        self.assertRegex(self.a.run("scontrol", "show", "config"), "FederationParameters += fed_display")
        job = self.submit("-Mb", "--hold")
        self.assertIn(job, self.words("squeue", "-ho%i"))
        self.assertNotIn(job, self.words("squeue", "--local", "-ho%i"))

    def test_sinfo(self):
        self.assertEqual(self.words("sinfo", "-hNo%V:%N:%R"), ["a:a1:debug", "b:b1:debug"])
        self.assertEqual(self.words("sinfo", "--local", "-hNo%N"), ["a1"])

    def test_sprio(self):
        for member in self.a, self.b:
            member.wait_record(self.submit("-M" + member.name, "-c4", script="sleep 900"), JobState="RUNNING")
        both, only_b = self.submit(), self.submit("-Mb")
        self.b.wait_record(both, JobState="PENDING")
        self.assertEqual(self.words("sprio", "-ho%i"), sorted([both, only_b]))
        self.assertEqual(self.words("sprio", "--local", "-ho%i"), [both])
        self.assertEqual(self.words("sprio", "--sibling", "-ho%c:%i"),
                         sorted([f"a:{both}", f"b:{both}", f"b:{only_b}"]))

    def test_sreport_counts_each_job_once(self):
        self.a.run("sacctmgr", "-i", "add", "account", "reported")
        self.a.run("sacctmgr", "-i", "add", "user", "bin", "account=reported")
        for member in self.a, self.b:
            wait_for(lambda: "UserName=bin" in member.run("scontrol", "show", "assoc_mgr", "flags=assoc"), 60, "bin")
        for idle, runner in (self.a, self.b), (self.b, self.a):
            idle.set_partition("down")
            runner.wait_record(self.a.submit("-o/dev/null", "--wrap=sleep 2", user="bin"), JobState="COMPLETED")
            idle.set_partition("up")
        sacct = ("sacct", "-nXP", "-ubin", "-Snow-1hour")
        wait_for(lambda: self.words(*sacct, "-ostate") == ["COMPLETED"] * 2, 60, "the accounting records")
        period = [time.strftime("%FT%H:00", time.localtime(time.time() + shift)) for shift in (-3600, 3600)]
        self.a.run("sacctmgr", "-i", "rollup", *period)
        sreport = ("sreport", "-nP", "-tseconds")
        where = ("start=" + period[0], "end=" + period[1])
        for option, cluster, count in ("--federation", "FED:fed", 2), ("--local", "a", 1):
            seconds = sum(map(int, self.words(*sacct, option, "-ocputimeraw")))
            self.assertEqual(self.words(*sreport, option, "cluster", "UserUtilizationByAccount", "user=bin", *where,
                                        "format=cluster,used"), [f"{cluster}|{seconds}"])
            sizes = self.words(*sreport, option, "job", "SizesByAccount", "user=bin", "PrintJobCount", *where)
            self.assertEqual(sum(int(row.split("|")[2]) for row in sizes), count)

    def test_disable_remote_singleton(self):
        self.b.wait_record(self.submit("-Mb", "-Jsingle", script="sleep 900"), JobState="RUNNING")
        same_cluster = self.submit("-Mb", "-Jsingle", "-dsingleton")
        self.a.wait_record(self.submit("-Ma", "-Jsingle", "-dsingleton"), JobState="COMPLETED")
        self.b.wait_record(same_cluster, JobState="PENDING", Reason="Dependency")

    def test_a_job_for_several_clusters_may_have_a_begin_time(self):
        begin = time.strftime("%FT%T", time.localtime(time.time() + 3600))
        self.assertIn("to start at " + begin,
                      self.a.try_run("sbatch", "--test-only", "--begin", begin, "--wrap=true", user=USER).stderr)
        self.a.wait_record(self.submit("-Ma,b", "--begin", begin), JobState="PENDING", Reason="BeginTime")

    def check_remote_allocations(self):
        for words in ["srun", "-Mb"], ["salloc", "-Mb", "srun"], ["srun", "-Mb", "--begin=now+2"]:
            self.assertEqual(self.words(*words, "printenv", "SLURMD_NODENAME"), ["b1"])
        job = self.submit("-Mb", script="sleep 900")
        self.b.wait_record(job, JobState="RUNNING")
        self.assertEqual(self.words("srun", "-Mb", "--jobid", job, "printenv", "SLURMD_NODENAME"), ["b1"])

    def test_srun_on_nodes_whose_names_only_their_controller_knows(self):
        self.check_remote_allocations()

    def test_srun_on_a_cluster_outside_the_federation(self):
        self.a.run("sacctmgr", "-i", "modify", "federation", "fed", "set", "clusters-=b")
        try:
            wait_for(lambda: not self.b.run("scontrol", "show", "federation"), 60, "the removal")
            self.check_remote_allocations()
        finally:
            self.a.run("sacctmgr", "-i", "modify", "federation", "fed", "set", "clusters+=b")
            for member in self.a, self.b:
                member.wait_synced(1)

    def test_srun_prints_its_job_id_even_on_an_idle_cluster(self):
        done = self.a.try_run("srun", "-Ma", "true", user=USER)
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r"job \d+ queued and waiting")

    def test_a_later_copy_has_all_concurrent_updates(self):
        job = self.submit("--hold", "--begin=now+1day", "-t60")
        changes = {"JobName": "renamed", "TimeLimit": "00:30:00", "Comment": "text", "Requeue": "0",
                   "MinCPUsNode": "2"}
        with concurrent.futures.ThreadPoolExecutor(len(changes)) as pool, self.a.paused_until_requests(len(changes)):
            updates = [pool.submit(self.a.run, "scontrol", "update", "job", job, f"{key}={value}")
                       for key, value in changes.items()]
        for update in updates:
            update.result()
        self.a.run("scontrol", "release", job)
        self.b.wait_record(job, **changes)


if __name__ == "__main__":
    main()
