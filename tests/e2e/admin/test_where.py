"""`flurm where`: what it offers starts at once, and its start times are those of a real submission."""

import json
import os
import pathlib
import shlex
import unittest
import urllib.parse

from harness import runner
from harness.cluster import wait_for
from harness.observed import Observed, ours_only

as_root = unittest.skipUnless(os.geteuid() == 0, "needs other users")
SLEEP = ("--wrap", "sleep 600")
CONF = """GresTypes=gpu
NodeName=DEFAULT Gres=gpu:t4:1,gpu:v100:2
PartitionName=short Nodes=n2 MaxTime=30
PartitionName=staff Nodes=ALL AllowGroups=bin
PartitionName=secret Nodes=ALL Hidden=YES
EnforcePartLimits=NO
"""
GPUS = "Name=gpu Type=t4 File=/dev/zero\nName=gpu Type=v100 File=/dev/full\nName=gpu Type=v100 File=/dev/random\n"


@ours_only
class Where(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        c = Observed(2, CONF)
        os.makedirs(c.dir + "/etc")
        pathlib.Path(c.dir, "etc/gres.conf").write_text(GPUS)
        cls.c = cls.enterClassContext(c)

    def setUp(self):
        self.holder = self.c.submit("-wn1", "-c3", "--gres=gpu:v100:1", "-t60", *SLEEP)
        self.c.wait_state(self.holder, "RUNNING")

    def tearDown(self):
        self.c.run("scancel", "--me")
        wait_for(lambda: not self.c.squeue("%i"), 30, "an empty queue")

    def partitions(self, options="", user=None):
        answer = self.c.ask("/api/where?" + urllib.parse.urlencode({"options": options}), self.c.token(user))
        return {each["name"]: each for each in answer["partitions"]}

    def test_each_offer_starts_at_once(self):
        c = self.c
        self.assertEqual(self.partitions()["debug"]["free"], {
            "nodes": 2, "idle_nodes": 1, "cpus": 5, "memory_mib": 8192 - 768,
            "gpus": [{"type": "t4", "count": 2}, {"type": "v100", "count": 3}]})
        c.submit("-N2", "--exclusive", "-t60", *SLEEP)
        offers = self.partitions()["debug"]["offers"]
        self.assertEqual([(each["gpu_type"], each["count"]) for each in offers],
                         [("", 4), ("", 5), ("t4", 1), ("t4", 2), ("v100", 2), ("v100", 3)])
        for offer in offers + self.partitions()["short"]["offers"][:1]:
            self.assertIn(offer["time_limit_minutes"], (30, 57, 58, 59))
            self.assertRegex(c.flurm("where"), offer["command"].split(" --time")[0])
            job = c.submit(*shlex.split(offer["command"])[1:], *SLEEP)
            c.wait_state(job, "RUNNING")
            c.run("scancel", job)
            wait_for(lambda: len(c.squeue("%i")) == 2, 30, "the end of the job")

    def test_a_start_is_that_of_the_submitted_job(self):
        c = self.c
        for options in ("-N2 -c2", "-n 6", "--ntasks-per-node=4 -N 2", "--gpus=v100:4", "-N2 --gres gpu:v100:2",
                        "-n4 --gpus-per-task=v100:1", "-N2 --mem=4000", "-n2 --mem-per-cpu=4G", "-w n1 --exclusive",
                        "-xn2 -G1 --cpus-per-gpu=2", "-xn2 -G1 --mem-per-gpu=4000", "-n5", "-N1-2 -n4"):
            with self.subTest(options):
                told = self.partitions("-pdebug -t10 " + options)["debug"]["request"]["start"]
                job = c.submit("-t10", *options.split(), *SLEEP)
                try:
                    if told["certainty"] == "now":
                        c.wait_state(job, "RUNNING")
                    else:
                        moving = {"likely_time": None}  # it follows the clock while a job outlasts its prediction
                        self.assertEqual(c.ask(f"/api/jobs/{job}/explain")["start"] | moving, told | moving)
                finally:
                    c.run("scancel", job)
                    wait_for(lambda: len(c.squeue("%i")) == 1, 30, "the end of the job")

    def test_a_script_with_options_that_override_it(self):
        c = self.c
        pathlib.Path(c.work, "job.sh").write_text(
            "#!/bin/sh\n#SBATCH -n8 -t 2:00:00 # why\n#SBATCH -J 'a b' --hint nomultithread\n#PBS -l x\n"
            "true\n#SBATCH -N99\n")
        self.assertRegex(c.tool("where", "job.sh", "argument").stdout, r"(?s)debug +by .*\n  short +(never|rejected)")
        told = json.loads(c.tool("where", "--json", "-n1", "-pshort", "-t5", "job.sh").stdout)
        self.assertEqual(([each["request"]["text"] for each in told["partitions"]], told["remarks"]),
                         (["now"], ["Not considered: --hint, #PBS."]))
        self.assertEqual(len(c.squeue("%i")), 1)

    def test_variables_for_memory(self):
        c = self.c
        for variable in ("SBATCH_MEM_PER_NODE", "SBATCH_MEM_PER_CPU"):
            env = {variable: "900G"}
            self.assertRegex(c.tool("where", "-n1", "-t5", env=env).stdout,
                             r"(?s)debug +(rejected|never).*short +(rejected|never)")
            self.assertRegex(c.tool("where", "-n1", "-t5", "--mem=10", env=env).stdout, r"debug +now\n")

    def test_a_failure_of_test_only_counts_without_ignored_options(self):
        told = self.c.ask("/api/where?options=-pdebug&test_error=no", self.c.token())
        self.assertEqual(told["partitions"][0]["request"]["text"], "rejected: sbatch --test-only: no")

    def test_a_directive_after_the_first_command(self):
        c = self.c
        pathlib.Path(c.work, "late.sh").write_text("#!/bin/sh\n#SBATCH -t 5\necho\n#FLURM --retry=2\n")
        self.assertNotEqual(c.try_run("sbatch", "late.sh").returncode, 0)
        self.assertRegex(c.tool("where", "late.sh").stdout, r"short +rejected: #FLURM in line 4 .* follows the first")

    def test_a_start_after_the_deadline(self):
        late, in_time = (self.partitions(f"-pdebug -N2 --exclusive -t1 --deadline=now+{minutes}minutes")["debug"]
                         for minutes in (5, 90))
        self.assertRegex(late["request"]["text"], "^unknown.* The job would miss its deadline")
        self.assertRegex(in_time["request"]["text"], "^by ")

    def test_a_held_job_has_no_id(self):
        self.assertEqual(self.partitions("-H")["debug"]["request"]["text"],
                         "unknown. The job would be held until it is released.")

    def test_wrong_options(self):
        for options, error in (("-n x", "expected a number"), ("--mem=1X", "a size"), ("-t", "needs a value"),
                               ("nosuch.sh", "neither an option"), ("-pno", "partition no does not exist"),
                               ("-n1 : -n2", "heterogeneous"), ("--mem=1 --mem-per-cpu=1", "mutually exclusive"),
                               ("-J" + "x" * 17000, "longer than")):
            self.assertIn(error, self.c.tool("where", *options.split()).stderr)
        for options, answer in (("-a5-1", "rejected"), ("-pshort -t60", "never")):
            self.assertRegex(self.partitions(options)["short"]["request"]["text"], "^" + answer)
        is_accepted = self.c.try_run("sbatch", "-N5", *SLEEP).returncode == 0  # that depends on the release
        self.assertRegex(self.partitions("-N5")["debug"]["request"]["text"], "^never" if is_accepted else "^rejected")

    def test_drained_and_reserved_nodes_are_not_free(self):
        c = self.c
        for take, give in (("update node=n2 state=drain reason=x", "update node=n2 state=resume"),
                           ("create reservation=r nodes=n2 users=bin start=now duration=9", "delete reservation=r")):
            c.run("scontrol", *take.split())
            short = self.partitions()["short"]
            c.run("scontrol", *give.split())
            self.assertEqual((short["free"]["cpus"], {each["count"] for each in short["offers"]}), (0, {0}))
            wait_for(lambda: self.partitions()["short"]["free"]["cpus"] == 4, 30, "the node")

    def test_the_holders_of_a_type_come_first(self):
        c = self.c
        c.wait_state(c.submit("-wn1", "--gres=gpu:t4:1", "-t5", *SLEEP), "RUNNING")
        (busy,) = c.ask(f"/api/jobs/{c.submit('-wn1', '--gres=gpu:v100:2')}/explain")["obstacles"]
        self.assertEqual(busy["jobs"][0]["job"]["label"], self.holder)
        self.assertIn("0 CPUs, 1 v100 GPU,", busy["detail"])

    @as_root
    def test_each_user_has_other_partitions(self):
        self.assertEqual((list(self.partitions(user="daemon")), list(self.partitions(user="bin"))),
                         (["debug", "short"], ["debug", "short", "staff"]))
        self.assertNotIn("offers", self.c.ask("/api/where")["partitions"][0])


@ours_only
class Submission(unittest.TestCase):
    """`where` runs the checks of a submission, and has none of its effects."""

    @staticmethod
    def starts(c, options, **parameters):
        answer = c.ask("/api/where?" + urllib.parse.urlencode({"options": options, **parameters}), c.token())
        return [each["request"]["text"] for each in answer["partitions"]]

    def test_the_release_of_sbatch(self):
        with Observed(2) as c:
            options = "-wn1,n2 -N1"
            self.assertRegex(self.starts(c, options)[0],
                             "^rejected: .*, if sbatch is of Slurm 22.05; that of .* accepts it")
            self.assertEqual([self.starts(c, options, release=each)[0][:8] for each in ("22.05", "24.11")],
                             ["rejected", "now"])
            c.ask("/api/where?release=1", c.token(), status=400)
            c.submit("-H")
            self.assertEqual(self.starts(c, options) == ["now"],
                             c.try_run("sbatch", *options.split(), *SLEEP).returncode == 0)

    def test_what_only_the_whole_request_or_the_state_rejects(self):
        with Observed(1, "MaxJobCount=1\nEnforcePartLimits=ALL\nPartitionName=short Nodes=n1 MaxTime=30\n") as c:
            self.assertEqual(self.starts(c, "-t60")[0], "now")
            for options in ("-t60 -pdebug,short", "#FLURM --retry=many"):
                self.assertEqual({text[:8] for text in self.starts(c, options)}, {"rejected"}, options)
            self.assertRegex(c.tool("where", "-n1", env={"SBATCH_TIMELIMIT": "60"}).stdout, r"short +rejected")
            c.submit("-H")
            self.assertEqual({text[:8] for text in self.starts(c, "-t10")}, {"rejected"})

    def test_the_sites_plugins(self):
        c = Observed(1, "JobSubmitPlugins=lua,throttle\nSchedulerParameters=jobs_per_user_per_hour=1\n")
        os.makedirs(c.dir + "/etc")
        pathlib.Path(c.dir, "etc/job_submit.lua").write_text(
            "function slurm_job_submit(job)\n"
            "  return (job.min_cpus > 3 or job.time_limit > 100) and slurm.ERROR or slurm.SUCCESS\n"
            "end\nfunction slurm_job_modify() return slurm.SUCCESS end\n")
        with c:
            (offer,) = c.page("where")["partitions"][0]["offers"]
            self.assertEqual((offer["count"], offer.get("time_limit_minutes")), (3, 100))
            c.wait_state(c.submit(*shlex.split(offer["command"])[1:], *SLEEP), "RUNNING")
            self.assertIn("jobs per hour", self.starts(c, "-t1")[0])


@ours_only
class Gang(unittest.TestCase):
    def test_a_job_that_would_suspend_others(self):
        with Observed(1, "PreemptType=preempt/partition_prio\nPreemptMode=SUSPEND,GANG\n"
                         "PartitionName=high Nodes=ALL PriorityTier=5\n") as c:
            options = "-phigh -n4 --mem=10 -t5"
            self.assertEqual(Submission.starts(c, options), ["now"])
            c.wait_state(low := c.submit("-n4", "--mem=10", "-t30", *SLEEP), "RUNNING")
            self.assertEqual(Submission.starts(c, options), ["now, by suspending 1 job"])
            self.assertRegex(c.flurm("where", "-phigh"), "sbatch --partition=high .*# suspends 1 job")
            c.wait_state(c.submit(*options.split(), *SLEEP), "RUNNING")
            c.wait_state(low, "SUSPENDED")
            told = c.ask("/api/explain", c.token())
            self.assertRegex(told["summary"], "has 1 job running, 1 suspended and 0 pending")
            self.assertEqual([each["job"]["label"] for each in told["suspended"]], [low])


@ours_only
class Shards(unittest.TestCase):
    def test_a_gpu_with_a_shard_in_use_is_not_free(self):
        c = Observed(1, "GresTypes=gpu,shard\nNodeName=DEFAULT Gres=gpu:t4:1,gpu:v100:2,shard:12\n")
        os.makedirs(c.dir + "/etc")
        pathlib.Path(c.dir, "etc/gres.conf").write_text(GPUS + "Name=shard Count=12\n")
        with c:
            c.wait_state(c.submit("--gres=shard:1", "-t5", *SLEEP), "RUNNING")
            self.assertEqual(sum(each["count"] for each in c.ask("/api/where")["partitions"][0]["free"]["gpus"]), 2)
            self.assertEqual(c.ask("/api/nodes")[0]["gpus_used"], 1)
            self.assertRegex(c.flurm("explain", c.submit("--gpus=3")), r"(?s)2 GPUs.*is using 1 CPU and 1 shard ")


@ours_only
@as_root
class Private(unittest.TestCase):
    def test_private_data(self):
        with Observed(1, "PrivateData=jobs,nodes\n") as c:
            job, user = c.submit("-H", "-a1-2", "-Jsecret"), c.token("nobody")
            self.assertEqual(list(c.ask("/api/where?options=-n1", user)["partitions"][0]),
                             ["name", "max_time_minutes", "request"])
            self.assertEqual([c.ask("/api/explain?user=root", each)["counts"]["pending"] for each in (user, c.token())],
                             [0, 2])
            for part in ("explain", "script"):
                c.ask(f"/api/jobs/{job}/{part}", user, status=404)
        with Observed(1, "PrivateData=partitions\n") as c:
            c.ask("/api/where", c.token("nobody"), status=403)
            job = c.submit("-H", script="echo mine")
            c.ask(f"/api/jobs/{job}/script", c.token("nobody"), status=403)
            self.assertEqual([c.ask(f"/api/jobs/{job}/explain", viewer)["request"]["work_dir"]
                              for viewer in ({}, c.token("nobody"))], ["", c.work])
            self.assertIn("echo mine", c.ask(f"/api/jobs/{job}/script", c.token())["script"])


if __name__ == "__main__":
    runner.main()
