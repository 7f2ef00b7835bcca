"""The HTTP API, and the commands of `flurm` that print it: what they say, and to whom."""

import contextlib
import itertools
import os
import subprocess
import unittest
from unittest import mock

from harness import runner
from harness.cluster import wait_for
from harness.observed import OPENAPI, Observed, ObservedWithAccounting, events, ours_only, promised
from harness.outages import Directory

as_root = unittest.skipUnless(os.geteuid() == 0, "needs other users")
SLEEP = ("--wrap", "sleep 600")
# For a held job and an idle node, without accounting or a request body.
REFUSED_HERE = {"/api/jobs/{job}/usage": 409, "/api/jobs/{job}/output": 409, "/api/history": 409,
                "/api/history/{job}": 409, "/api/history/{job}/output": 409, "/api/history/{job}/script": 409,
                "/api/jobs/{job}/rerun": 409, "/api/jobs/{job}/retry-options": 400, "/api/wait": 400,
                "/api/efficiency": 409,
                "/api/nodes/{node}/drain": 400, "/api/nodes/{node}/resume": 409, "/api/nodes/{node}/check": 409,
                "/api/nodes/{node}/drain-gpus": 400, "/api/nodes/{node}/resume-gpus": 400,
                **{"/api/budgets/" + each: 400 for each in ("grant", "change", "revoke", "set", "remove", "apply")},
                "/api/resume-session": 400, "/api/sign-in/links": 403, "/api/sign-in": 403, "/api/sign-out/user": 403}


def reasons(told):
    return [each["reason"] for each in told["obstacles"]]


class Description(unittest.TestCase):
    def test_each_operation_has_a_unique_id(self):
        ids = [operation.get("operationId", "") for path in OPENAPI["paths"].values() for operation in path.values()]
        for each in ids:
            self.assertRegex(each, "^[a-z][A-Za-z]+$")  # generators make it the name of a function
        self.assertCountEqual(ids, set(ids))


@ours_only
class OpenCluster(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        c = Observed(2, "Licenses=solver:1\nJobAcctGatherType=jobacct_gather/linux\nJobAcctGatherFrequency=1\n"
                        "PartitionName=short Nodes=ALL MaxTime=10 State=DOWN\n"
                        "GresTypes=gpu\nNodeName=DEFAULT Gres=gpu:2\n")
        os.makedirs(c.dir + "/etc")
        with open(c.dir + "/etc/gres.conf", "w") as file:
            file.write("Name=gpu File=/dev/zero\nName=gpu File=/dev/full\n")
        cls.c = cls.enterClassContext(c)

    def tearDown(self):
        self.c.run("scancel", "--me")
        wait_for(lambda: not self.c.squeue("%i"), 30, "an empty queue")

    def start(self, *options):
        job = self.c.submit(*options, *SLEEP)
        self.c.wait_state(job, "RUNNING")
        return job

    def test_all_that_is_promised_and_described(self):
        c = self.c
        self.start()
        for path, fields in promised("path"):
            for field in fields.split():
                value = c.ask(path)
                for part in field.split("."):
                    value = value[int(part) if part.isdigit() else part]
                self.assertIsNotNone(value, field)
        self.assertEqual(c.ask("/api/openapi.json"), OPENAPI)
        for path, methods in OPENAPI["paths"].items():
            if path == "/api/v1/federation/release":
                self.assertIn("not in a federation", c.tool("federation", "release", "1").stderr)
            elif path.startswith("/api/v1/federation/"):
                for method in methods:  # changes need a MUNGE credential
                    c.ask(path, c.token(), method.upper(), status=401 if method == "post" else 200)
            elif path not in ("/api/events", "/api/v1/migration/mode", "/api/v1/migration/roll-back"):
                c.ask(path.format(job=c.submit("-H"), node="n1"), c.token(), next(iter(methods)).upper(),
                      REFUSED_HERE.get(path, 200))

    def test_lists_agree_with_squeue(self):
        c = self.c
        ended = c.submit()
        c.wait_state(ended, "COMPLETED")
        running, array = self.start("-n3"), c.submit("-H", "--array=1-5")
        listed = [[job[key] for key in ("label", "state", "reason", "user")] for job in c.ask("/api/jobs")]
        self.assertCountEqual(listed, c.squeue("%i %T %r %u"))

        def ids(query):
            return [str(job["id"]) for job in c.ask("/api/jobs?" + query)]

        self.assertEqual((ids("state=R"), ids("state=all&limit=3"), ids("user=nosuch")),
                         ([running], [array, running, ended], []))
        self.assertEqual(c.ask(f"/api/jobs/{array}_2")["array_tasks"], 5)
        self.assertEqual(
            c.ask(f"/api/jobs/{running}")["allocation"], [{"node": "n1", "cpus": 3, "memory_mib": 768, "gpus": 0}])
        self.assertRegex(c.flurm("nodes"), r"n1 +mixed +3/4 +768/4096 ")
        self.assertIn("3 allocated, 5 idle", c.flurm("status"))
        self.assertRegex(c.flurm("scheduler", "status"), r" 5 JobHeld")
        self.assertIn("cycle over 1 pending", c.flurm("scheduler", "run-cycle"))
        self.assertIn("REQUEST_SUBMIT_BATCH_JOB", c.flurm("inspect"))

    def test_wrong_questions_are_told_what_is_allowed(self):
        for path in ("?state=asleep", "?limit=-1", "?limit=99999999999", "?colour=red", "/x", "/1_", "/"):
            self.assertIn("allowed", self.c.ask("/api/jobs" + path, status=400)["error"])
        self.assertIn("not a valid job ID; use 12", self.c.flurm_refused("explain", "my job"))
        self.assertIn("sacct", self.c.flurm_refused("explain", "999999"))
        self.assertIn("AccountingStorageEnforce=associations", self.c.flurm_refused("budget", "grant", "lab", "1h"))
        self.c.ask("/api/jobs/1/cancel", status=405)

    def test_the_status_line_has_the_standard_phrase(self):
        for path, phrase in (("jobs/x", "Bad Request"), ("inspect", "Unauthorized"), ("x", "Not Found")):
            with self.c.open("/api/" + path) as response:
                self.assertEqual(response.reason, phrase)
        with self.c.open("/api/sign-in", method="POST") as response:
            self.assertEqual(response.reason, "Forbidden")

    def test_a_name_stays_text(self):
        job = self.c.submit("-H", "-J", os.fsdecode(b'caf\xe9 "\x1b[2J\x9b\xc2\x9b'))
        self.assertEqual(self.c.ask(f"/api/jobs/{job}")["name"], 'caf\ufffd "\x1b[2J\ufffd\x9b')
        self.assertIn('(caf\ufffd "?[2J\ufffd?, ', self.c.flurm("explain", job))

    def test_all_that_is_in_the_way(self):
        c = self.c
        holder = self.start("-n8", "-t60", "-Lsolver")
        job = c.submit("-H", "-pshort", "-t20", "-Lsolver", "--begin=now+1hour", f"-dafterok:{holder}")
        told = c.ask(f"/api/jobs/{job}/explain")
        self.assertEqual(
            reasons(told),
            ["JobHeldUser", "Dependency", "BeginTime", "PartitionDown", "PartitionTimeLimit", "Resources", "Licenses"])
        self.assertEqual(told["obstacles"][-1]["jobs"][0]["job"]["label"], holder)
        self.assertEqual((told["start"]["certainty"], told["start"]["never"]), ("unknown", True))
        self.assertRegex(told["obstacles"][-1]["jobs"][0]["text"], "^holds solver")

    def test_the_deciding_cause_comes_first(self):
        c = self.c
        self.start("-n8", "-t60", "-Lsolver")
        for options, cause in ((["-Lsolver"], "Licenses"), (["-pshort,debug"], "Resources"),
                               (["-pshort", "--begin=now+1hour"], "PartitionDown")):
            job = c.submit("-t5", *options)
            told = c.ask(f"/api/jobs/{job}/explain")
            self.assertEqual(reasons(told)[told["cause"]], cause)
            self.assertRegex(c.flurm("explain", job), rf"\A.*\n\nCause\n  {cause}")
            c.run("scancel", job)

    def test_the_array_task_that_failed_is_named(self):
        c = self.c
        array = c.submit("-H", "--array=1-3", script="test $SLURM_ARRAY_TASK_ID != 1")
        jobs = c.submit(f"-dafterok:{array}"), c.submit("--array=1-3", f"-daftercorr:{array}") + "_1"
        c.run("scontrol", "release", array)
        for job in jobs:
            wait_for(lambda: "NeverSatisfied" in c.flurm("explain", job), 30, "the failure")
            named = c.ask(f"/api/jobs/{job}/explain")["obstacles"][0]["jobs"]
            self.assertEqual([(each["job"]["label"], each["text"]) for each in named],
                             [(array + "_1", "ended as FAILED with exit code 1:0")])

    def test_a_job_whose_srun_was_killed_while_it_waited(self):
        c = self.c
        with subprocess.Popen(["srun", "-H", "true"], env={**os.environ, "SLURM_CONF": c.conf},
                              stderr=subprocess.DEVNULL) as client:
            (job,), = wait_for(lambda: c.squeue("%i"), 30, "the job")
            client.kill()
        c.run("scontrol", "release", job)
        c.wait_state(job, "FAILED", seconds=60)
        self.assertIn("srun or salloc was gone", c.flurm("explain", job))

    def test_a_job_that_will_never_start(self):
        c = self.c
        first = c.submit("-H")
        job = c.submit(f"-dafterok:{first}")
        self.assertIn("Expected start\n  Unknown", c.flurm("explain", job))
        c.run("scancel", first)
        c.wait_reason(job, "DependencyNeverSatisfied")
        self.assertIn("Expected start\n  Never, unless the job that", c.flurm("explain", job))
        self.assertIsNone(c.ask(f"/api/jobs/{job}/explain")["start"]["time"])

    @as_root
    def test_who_cancelled_a_job(self):
        for user, text in (("daemon", "cancelled by its owner."), (None, "cancelled by user root.")):
            job = self.c.submit("-H", user="daemon")
            self.c.run("scancel", job, user=user)
            self.assertIn(text, self.c.flurm("explain", job))

    def test_a_short_job_has_one_run_time(self):
        for job in [self.c.submit("-t1", script="true") for _ in range(3)]:
            self.c.wait_end(job)
            self.assertRegex(self.c.flurm("explain", job), r"(?s)after (\d+ s) on .*\n  time +\1 of 1 min")

    def test_a_remedy_starts_the_job(self):
        c = self.c
        holder, wide = self.start("-n4", "-N1", "-t60"), c.submit("-n8", "-t60", *SLEEP)
        job = c.submit("-t120", *SLEEP)
        end = c.ask(f"/api/jobs/{holder}")["end_time"]
        first, second = (c.ask(f"/api/jobs/{each}/explain") for each in (wide, job))
        self.assertEqual((reasons(first), first["remedies"], first["start"]["certainty"]),
                         (["Resources"], ["--ntasks=4"], "firm"))
        self.assertEqual((reasons(second), second["start"]["certainty"]), (["Priority"], "likely"))
        self.assertEqual((first["start"]["time"], second["start"]["time"]), (end, end + 3600))
        (remedy,) = second["remedies"]
        self.assertRegex(remedy, "^--time=5[0-9]$")
        c.run("scontrol", "update", f"job={job}", "timelimit=" + remedy.split("=")[1])
        c.wait_state(job, "RUNNING")

    def test_gpus(self):
        c = self.c
        self.start("-N2", "--gres=gpu:1", "-t60")
        told = c.ask(f"/api/jobs/{c.submit('--gres=gpu:2')}/explain")
        self.assertEqual(told["remedies"], ["--gpus-per-node=1"])
        self.assertIn("Free: 6 CPUs, 2 GPUs,", told["obstacles"][0]["detail"])
        self.assertEqual(c.ask("/api/status")["gpus"], {"allocated": 2, "idle": 2, "unavailable": 0})

    def test_what_an_ended_job_used(self):
        c = self.c
        work = "import time\nheld = b'x' * (150 << 20)\nwhile time.process_time() < 1: pass\ntime.sleep(2.5)"
        job = c.submit("-t600", "--mem=1000", script=f'srun python3 -c "{work}"')
        c.wait_state(job, "COMPLETED", seconds=90)
        told = c.ask(f"/api/jobs/{job}/explain")
        used = {each["what"]: each for each in told["used"]}
        self.assertGreaterEqual(used["CPUs"]["used"], 900)
        self.assertTrue(150 <= used["memory"]["used"] < 250 and used["memory"]["asked"] == 1000, used)
        self.assertRegex(told["advice"][0], "^--time=[23]:")

    def test_events_are_differences(self):
        c = self.c
        old = c.submit("-H")
        with c.open("/api/events") as stream:
            seen = events(stream)
            while next(seen)[0] != "ready":
                pass
            new, labels = c.submit("-H"), []
            while new not in labels:
                name, data = next(seen)
                labels += [row[1] for row in data["changed"] if name == "jobs"]
        self.assertNotIn(old, labels)

    def test_one_viewer_leaves_room_for_others(self):
        c = self.c
        with contextlib.ExitStack() as streams:
            self.assertEqual([streams.enter_context(c.open("/api/events")).status for _ in range(17)][-1], 429)
            self.assertEqual(streams.enter_context(c.open("/api/events", c.token())).status, 200)
        wait_for(lambda: c.metrics()["flurm_page_viewers"] == 0, 30, "the end of the streams")

    def test_who_needs_a_token(self):
        c = self.c
        for elsewhere in ({"Host": "elsewhere.example"}, {"X-Forwarded-For": "127.0.0.9"}):
            self.assertIn("scontrol token", c.ask("/api/jobs", elsewhere, status=401)["error"])
            c.ask("/api/jobs", {**elsewhere, **c.token()})
            c.ask("/health", elsewhere)
        c.ask("/api/jobs", {"Authorization": c.token()["Authorization"][:-6] + "AAAAAA"}, status=401)
        c.ask(f"/api/jobs/{c.submit('-H')}/cancel", method="POST", status=401)
        c.ask("/api/inspect", status=401)


@ours_only
class LongQueue(unittest.TestCase):
    def test_the_first_jobs_of_a_long_queue_are_sent_ahead(self):
        c = self.enterContext(Observed(1))
        expected = [int(c.submit("-H")) for _ in range(103)]
        for _ in range(2):  # the second viewer shares the first one's events
            with c.open("/api/events") as stream:
                snapshot = itertools.takewhile(lambda each: each[0] != "ready", events(stream))
                parts = [[row[0] for row in data["changed"]] for name, data in snapshot if name == "jobs"]
            self.assertEqual(parts, [expected[:100], expected[100:]])


@ours_only
class ClosedCluster(unittest.TestCase):
    @as_root
    def test_private_data(self):
        self.enterContext(mock.patch.dict(os.environ, FLURM_HTTP_READ="token", FLURM_HTTP_ADDRESS="127.0.0.1"))
        with Observed(1, "PrivateData=jobs,nodes,partitions\n") as c:
            secret = c.submit("-n4", "-Jsecret", *SLEEP)
            c.wait_state(secret, "RUNNING")
            own, user = c.submit(user="nobody"), c.token("nobody")
            c.ask("/api/jobs", status=401)
            self.assertRaises(ConnectionRefusedError, c.ask, "/health", controller=2)
            self.assertEqual([job["label"] for job in c.ask("/api/jobs", user)], [own])
            for path, status in ((f"jobs/{secret}", 404), (f"jobs/{secret}/explain", 404), ("nodes", 403), ("inspect",
                                                                                                            403)):
                c.ask("/api/" + path, user, status=status)
            (obstacle,) = c.ask(f"/api/jobs/{own}/explain", user)["obstacles"]
            self.assertEqual((obstacle["jobs"], obstacle["other_jobs"], obstacle["detail"]), ([], 1, ""))
            self.assertIn("1 other job\n", c.tool("explain", own, user="nobody").stdout)
            self.assertNotIn("debug", c.ask("/metrics", user))
            c.ask("/api/nodes/n1", user, status=403)
            self.assertEqual(c.ask("/api/priorities", c.token("daemon"))["ids"], [])
            with c.open("/api/events", c.token()), c.open("/api/events", user) as stream:
                seen = events(stream)
                self.assertEqual(next(seen)[1]["user"], "nobody")
                name, data = next(seen)
                self.assertEqual((name, [row[1] for row in data["changed"]]), ("jobs", [own]))
            for order in ("hold", "release", "cancel"):
                c.ask(f"/api/jobs/{secret}/{order}", user, "POST", 403)
                c.ask(f"/api/jobs/{own}/{order}", user, "POST")
            self.assertEqual((c.state(secret), c.state(own)), ("RUNNING", "CANCELLED"))

    @as_root
    def test_limits_and_priorities_of_accounting(self):
        rule = "PriorityType=priority/multifactor\nPriorityWeightJobSize=800\nPriorityWeightPartition=100\n"
        with ObservedWithAccounting(2, rule, enforce="associations,limits,qos", ours=True) as c:
            c.sacctmgr("add", "account", "lab", "GrpTRES=cpu=3")
            c.sacctmgr("modify", "qos", "normal", "set", "MaxJobsPerUser=1")
            c.sacctmgr("add", "user", "root", "account=lab")
            wait_for(lambda: c.try_run("sbatch", "-Alab", "-n2", *SLEEP).returncode == 0, 30, "the association")
            wait_for(lambda: c.squeue("%i", "-tR"), 30, "the start")
            job = c.submit("-Alab", "-n2")
            c.wait_reason(job, "QOSMaxJobsPerUserLimit")
            told = c.ask(f"/api/jobs/{job}/explain")
            self.assertEqual(
                [(each["reason"], each["text"], each["detail"], len(each["jobs"])) for each in told["obstacles"]],
                [("QOSMaxJobsPerUserLimit", "QOS normal has MaxJobsPerUser=1.", "Requested: 1; already used: 1.", 1),
                 ("AssocGrpCpuLimit", "Account lab has GrpTRES=cpu=3.", "Requested: 2; already used: 2.", 1)])
            total, size, partition = map(int, c.run("sprio", "-h", "-j", job, "-o", "%Y %J %P").split())
            self.assertEqual((told["priority"]["total"], told["priority"]["parts"]),
                             (total, {"job_size": size, "partition": partition}))
            self.assertCountEqual([each["name"] for each in c.ask("/api/accounts")], ["root", "lab"])
            self.assertRegex(c.flurm("explain", job),
                             rf"total +job_size +partition\n +{job} +root +{total} +{size} +{partition}\n")
            self.assertEqual(c.ask("/api/priorities"), {"ids": [int(job)], "priorities": [total]})
            self.assertEqual([list(each.values()) for each in c.ask("/api/limits", c.token())["limits"]],
                             [["account lab", "GrpTRES", "cpu", 3, 2], ["QOS normal", "MaxJobsPerUser", "jobs", 1, 1]])
            c.ask("/api/limits?user=root", c.token("nobody"), status=403)
            self.assertEqual([(each["name"], len(each["limits"])) for each in c.ask("/api/qos")], [("normal", 1)])

    @as_root
    def test_accounts_have_usage_where_sshare_has(self):
        with ObservedWithAccounting(1, "PrivateData=usage\n", ours=True) as c:
            for words in ("account lab", "user daemon,bin account=lab", "coordinator account=lab names=bin"):
                c.run("sacctmgr", "-i", "add", *words.split())
            wait_for(lambda: "daemon" in c.run("sshare", "-ahP", "-oUser", user="bin"), 30, "the coordinator")
            for user, is_shown in (("daemon", False), ("bin", True)):
                (lab,) = [each for each in c.ask("/api/accounts", c.token(user)) if each["name"] == "lab"]
                self.assertEqual([key in lab for key in ("billed_hours", "usage", "shares")], [is_shown] * 3)
                self.assertEqual("lab|" in c.run("sshare", "-ahP", "-oAccount,User", user=user).split(), is_shown)

    @as_root
    def test_a_limit_that_only_backfill_meets(self):
        """The job asks for one CPU, but would be allocated the whole node once that is free."""
        with ObservedWithAccounting(1, enforce="associations,limits", ours=True) as c:
            c.sacctmgr("add", "account", "lab", "GrpTRES=cpu=3")
            c.sacctmgr("add", "user", "root", "account=lab")
            wait_for(lambda: c.try_run("sbatch", "-Alab", "-t10", *SLEEP).returncode == 0, 30, "the association")
            wait_for(lambda: c.squeue("%i", "-tR"), 30, "the start")
            job = c.submit("-Alab", "-t10", "--exclusive")
            told = c.ask(f"/api/jobs/{job}/explain")
            self.assertEqual(reasons(told), ["Resources", "AssocGrpCpuLimit"])
            self.assertEqual([told["obstacles"][told["cause"]][key] for key in ("text", "detail")],
                             ["Account lab has GrpTRES=cpu=3.", "Requested: 4."])
            self.assertTrue(told["start"]["never"])

    @as_root
    def test_who_cancelled_a_job_while_the_name_service_hangs(self):
        with Directory() as directory, ObservedWithAccounting(1, "MessageTimeout=4\n", ours=True) as c:
            c.sacctmgr("add", "user", "bin", "account=root", "adminlevel=operator")
            job = c.submit("-H", user="daemon")
            wait_for(lambda: c.try_run("scancel", job, user="bin") and c.state(job) == "CANCELLED", 30, "the operator")
            with directory.fault("hang", "2"):
                c.flurm("upgrade")  # empties the cache of names
                self.assertIn("cancelled by user 2.", c.flurm("explain", job))
            wait_for(lambda: "cancelled by user bin." in c.flurm("explain", job), 30, "the name")


if __name__ == "__main__":
    runner.main()
