"""What `flurm explain` says comes true, and its commands work when they are pasted. FLURM_SLURM selects the clients."""

import os
import unittest

from harness.attempts import explained
from harness.cluster import wait_for
from harness.configured import Configured, WithAccounting
from harness.slurm_site import RELEASE, main

SLEEP = ("--wrap", "sleep 600")


def text(c, *words, **options):
    return c.run(c.bin + "/flurm", "explain", *words, **options)


def end_jobs(c):
    for partition in ("debug", "short"):
        c.run("scancel", "--partition=" + partition)
    wait_for(lambda: not c.squeue("%i"), 60, "an empty queue")


class Remedies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Configured(
            "PartitionName=short Nodes=ALL MaxTime=30", "EnforcePartLimits=NO", "DefMemPerCPU=10",
            "SelectTypeParameters=CR_Core_Memory", nodes=2, gpus=2, release=RELEASE))
        cls.c.run("scontrol", "update", "node=n1", "AvailableFeatures=big", "ActiveFeatures=big")

    def tearDown(self):
        end_jobs(self.c)

    def test_each_command_starts_the_job(self):
        c = self.c
        for options in (("-wn1", "--exclusive"), ("-wn2", "-c2", "--gres=gpu:1", "--mem=100")):
            c.wait_state(c.submit("-t60", *options, *SLEEP), "RUNNING")
        most = int(c.run("sinfo", "-hnn2", "-pdebug", "-o%m"))
        for options, change in (
                ("-N2", "--nodes=1"), ("-N2 --ntasks-per-node=2", "--nodes=1"), ("-n4", "--ntasks=2"),
                ("-c3", "--cpus-per-task=2"),
                ("-n2 -c2", "--cpus-per-task=1"), ("--gres=gpu:2", "--gpus-per-node=1"), ("--gpus=2", "--gpus=1"),
                (f"--mem={most}", f"--mem={most - 100}M"), (f"--mem-per-cpu={most}", f"--mem-per-cpu={most - 100}M"),
                ("-wn1", "remove --nodelist"), ("-xn2", "remove --exclude"),
                ("-Cbig", "remove --constraint"), ("-pshort -t2:00:00", "--time=0:30:00"),
                ("-pshort -t2:00:00", "--partition=debug"), ("-a1 -xn2", "remove --exclude"),
                ("-a1,3,7-11:2 -c3", "--cpus-per-task=2")):
            with self.subTest(options=options, change=change):
                job = c.submit("-t5", *options.split(), *SLEEP, user="daemon")
                try:
                    commands = {each["text"]: each["command"] for each in explained(c, job)["changes"]}
                    self.assertIn(commands[change], text(c, job))
                    c.run("sh", "-c", commands[change], user="daemon")
                    wait_for(lambda: len(c.squeue("%i", "-tR")) > 2, 15, "the start")
                finally:
                    c.run("scancel", job)
                    wait_for(lambda: len(c.squeue("%i")) == 2, 30, "the end of the job")

    def test_what_only_operators_may_update_has_no_command(self):
        c = self.c
        c.wait_state(c.submit("-N2", "-t60", *SLEEP), "RUNNING")
        self.assertRegex(text(c, c.submit("--exclusive", "-t5")), r"remove --exclusive +\(submit the job again\)")

    def test_a_maintenance_bounds_each_start_time(self):
        c = self.c
        c.wait_end(c.submit("-t720", "--wrap=true"))  # its run time predicts the next job's
        c.run("scontrol", "create", "reservation=m", "nodes=ALL", "users=bin", "flags=maint", "start=now+5hours",
              "duration=60")
        self.addCleanup(c.run, "scontrol", "delete", "reservation=m")
        job = c.submit("-t720", *SLEEP)
        told = explained(c, job)
        self.assertEqual([told["start"][key] for key in ("time", "earliest_time", "likely_time")],
                         [told["obstacles"][0]["until"]] * 2 + [None])
        c.run("scontrol", "update", "reservation=m", "flags=daily")
        self.assertFalse(explained(c, job)["start"]["never"])
        told = explained(c, c.submit("-t1-0", *SLEEP))
        self.assertEqual((told["start"]["never"], told["start"]["time"]), (True, None))
        self.assertIn("--time=23:00:00", [each["text"] for each in told["changes"] if not each["starts_now"]])

    def test_time_min_within_the_partitions_limit_is_enough(self):
        c = self.c
        job = c.submit("-pshort", "-t60", "--time-min=5", *SLEEP)
        self.assertEqual(c.wait_state(job, "RUNNING")["TimeLimit"], "00:30:00")

    def test_a_begin_time(self):
        job = self.c.submit("--begin=2099-01-01T12:00", *SLEEP)
        self.assertRegex(text(self.c, job), r"Expected start\n  Not before 2099-01-01 12:00 \w+ ")

    def test_a_failed_step_of_a_completed_job(self):
        job = self.c.submit("-t600", "--wrap", "srun false; echo done")
        self.c.wait_end(job)
        told = explained(self.c, job)
        self.assertEqual((told["step_failure"], told["advice"]),
                         ("The job's script succeeded, but step 0 exited with code 1.", []))

    def test_the_request_names_the_output_file(self):
        c = self.c
        job = c.submit("-Jx", "-c2", "--gres=gpu:1", "-t90", "-o%x.%j.log", "--wrap", "echo hello")
        c.wait_end(job)
        request = explained(c, job)["request"]
        self.assertRegex(request["options"], "--cpus-per-task=2 .*--gres=gpu:1 --time=01:30:00$")
        self.assertEqual((request["stdout"], c.read(f"x.{job}.log")), (f"{c.work}/x.{job}.log", "hello\n"))

    def test_all_jobs_of_a_user(self):
        c = self.c
        c.wait_end(failed := c.submit("--wrap=exit 3", "-o/dev/null", user="bin"))
        c.wait_state(c.submit("-N2", "--exclusive", "-t60", "-o/dev/null", *SLEEP, user="bin"), "RUNNING")
        c.submit("-H", "-a1-7", user="bin")
        c.submit("-H")
        c.wait_reason(c.submit("-t5", user="bin"), "Resources")
        told = explained(c, user="bin")
        self.assertEqual(told["counts"], {"running": 1, "suspended": 0, "pending": 8, "failed": 1, "other_ended": 0})
        self.assertEqual([(each["reason"], each["count"], each["start"]["certainty"]) for each in told["pending"]],
                         [("JobHeldUser", 7, "unknown"), ("Resources", 1, "firm")])
        self.assertRegex(text(c, user="bin"), rf"Failed\n  {failed} .* exited with code 3")


class OtherSites(unittest.TestCase):
    def test_the_advice_on_time_covers_all_attempts(self):
        with Configured(release=RELEASE) as c:
            job = c.submit("-t30", script='#FLURM --retry=1\n[ -n "$SLURM_RESTART_COUNT" ] || { sleep 49; exit 1; }')
            c.wait_state(job, "COMPLETED", seconds=120)
            self.assertRegex(explained(c, job)["advice"][0], "^--time=3:")  # the last run alone would give 2

    def test_a_node_that_is_out_of_service(self):
        with Configured("SlurmdTimeout=5", nodes=2, release=RELEASE) as c:
            c.run("scontrol", "update", "node=n1", "state=drain", "reason=fan")
            c.kill("n2")
            wait_for(lambda: c.node("n2")["State"].startswith("DOWN"), 90, "the node's timeout")
            self.assertRegex(text(c, "--node=n1"), r"Health\n  The node is drained. Reason, since .*: fan.\n")
            self.assertRegex(text(c, "--node=n2"),
                             r"\n  The node is down and not responding. Reason, .*: Not responding.\n")
            self.assertEqual(explained(c, "--node=n2")["health"]["status"], "down")
            self.assertEqual(["present reason" in c.run("flurm", "audit", "--node", node) for node in ("n1", "n2")],
                             [False, True])

    def test_a_request_above_a_limit_never_starts(self):
        with WithAccounting("AccountingStorageEnforce=associations,limits", cpus=8, release=RELEASE) as c:
            c.run("sacctmgr", "-i", "add", "account", "lab", "GrpTRES=cpu=6")
            c.run("sacctmgr", "-i", "add", "user", "root", "account=lab")
            wait_for(lambda: c.try_run("sbatch", "-Alab", "-c6", *SLEEP).returncode == 0, 30, "the association")
            (first,), = wait_for(lambda: c.squeue("%i", "-tR"), 30, "the start")
            self.assertFalse(explained(c, c.submit("-H", "-Alab", "-c6"))["start"]["never"])
            job = c.submit("-Alab", "-c8", *SLEEP)
            told = explained(c, job)
            cause = told["obstacles"][told["cause"]]
            self.assertEqual((told["start"]["never"], cause["text"], cause["jobs"]),
                             (True, "Account lab has GrpTRES=cpu=6.", []))
            (change,) = told["changes"]
            self.assertEqual((change["text"], change["starts_now"]), ("--cpus-per-task=6", False))
            c.run("sh", "-c", change["command"])
            c.run("scancel", first)
            c.wait_state(job, "RUNNING")

    def test_a_failed_prolog(self):
        with Configured("Prolog={etc}/prolog", scripts={"prolog": "exit 1"}, release=RELEASE) as c:
            job = c.submit(*SLEEP)
            wait_for(lambda: "The Prolog or the launch failed on n1, so the job was requeued and held" in text(c, job),
                     60, "the cause")

    def test_an_array_whose_first_tasks_were_purged(self):
        for site in WithAccounting, Configured:
            with self.subTest(site), site("MinJobAge=2", release=RELEASE) as c:
                array = c.submit("-H", "-a1-5", script="exit $(( SLURM_ARRAY_TASK_ID / 2 == 1 ? 7 : 0 ))")
                c.run("scontrol", "release", array + "_[1-4]")
                wait_for(lambda: len(c.squeue("%i", "-tall")) == 1, 60, "the purge")
                wait_for(lambda: "has 5 tasks: 2 completed, 2 failed, 1 pending." in text(c, array), 30, "the summary")
                if site is Configured:
                    continue
                c.run("scontrol", "release", array)
                wait_for(lambda: not c.squeue("%i", "-tall"), 60, "the purge")
                told = explained(c, array + "_*")
                self.assertIn("3 completed, 2 failed", told["summary"])
                self.assertEqual((told["array"]["failed_tasks"], told["array"]["first_failure"]["job"]["label"]),
                                 ("2-3", array + "_2"))
                self.assertRegex(text(c, array), rf"exited with code 7.*\n  Output: .*/slurm-{array}_2.out\n")
                self.assertIn("ended as COMPLETED", text(c, array + "_5"))


if __name__ == "__main__":
    if os.geteuid() != 0:
        raise SystemExit(77)
    main()
