"""Events of a site's life, with the results that Slurm 24.11 and 26.05 give."""

import http.client
import json
import unittest

from harness.cluster import wait_for
from harness.configured import Configured
from harness.slurm_site import main

PREEMPTION = ("PreemptType=preempt/partition_prio", "PreemptMode=REQUEUE",
              "PartitionName=low Nodes=n1 PriorityTier=1 GraceTime=600",
              "PartitionName=high Nodes=n1 PriorityTier=5 PreemptMode=OFF")


class SharedSite(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Configured(
            *PREEMPTION, "MailProg={etc}/mail", "Prolog=prolog", "RebootProgram=/bin/true", "ResvOverRun=0",
            scripts={"mail": 'echo "$*" >>mails', "prolog": "echo $SLURM_JOB_ID >>prologs"}, nodes=3, release="24.11"))

    def tearDown(self):
        c = self.c
        c.run("scancel", "-uroot")
        wait_for(lambda: not c.squeue("%i"), 60, "an empty queue")
        c.try_run("scontrol", "delete", "reservation=r")
        c.try_run("scontrol", "update", "node=n[1-3]", "state=resume")

    def reserve(self, *words):
        self.c.run("scontrol", "create", "reservation=r", "users=root", *words)

    def running(self, *options):
        return self.c.wait_state(self.c.submit(*options, script="sleep 600"), "RUNNING", seconds=60)


class Events(SharedSite):
    def test_a_job_that_exits_in_its_grace_time_was_preempted(self):
        c = self.c
        for option, expected in ("--requeue", ("PENDING", "1")), ("--no-requeue", ("PREEMPTED", "0")):
            job = c.submit("-plow", "--exclusive", option,
                           script="srun sh -c 'trap \"exit 0\" TERM; echo ready; while :; do sleep 0.1; done'")
            c.wait_text(f"slurm-{job}.out", "ready")
            c.run("srun", "-phigh", "true")
            self.assertEqual((c.job(job)["JobState"], c.job(job)["Restarts"]), expected)

    def test_mail_at_the_end_of_a_failed_job(self):
        for types in "END", "END,FAIL":
            job = self.c.submit("--mail-type=" + types, script="exit 3")
            self.c.wait_text("mails", f"Job_id={job} ")
        self.assertEqual([word for word in self.c.words("mails") if word in ("Ended,", "Failed,")],
                         ["Ended,", "Failed,"])

    def test_a_prolog_beside_slurm_conf(self):
        job = self.c.wait_end(self.c.submit())
        self.assertEqual(job["JobState"], "COMPLETED")
        self.assertIn(job["JobId"], self.c.words("prologs"))

    def test_a_reboot_ends_only_its_own_drain(self):
        c = self.c
        c.run("scontrol", "update", "node=n3", "state=drain", "reason=disk")
        c.run("scontrol", "reboot", "asap", "n[2-3]")
        wait_for(lambda: all("REBOOT_ISSUED" in c.node(name)["State"] for name in ("n2", "n3")), 30, "the reboots")
        self.assertEqual(c.node("n2")["NextState"], "UNDRAIN")
        for name in "n2", "n3":
            c.stop(name)
            c.start(name, "-b")
            wait_for(lambda: "REBOOT" not in c.node(name)["State"], 30, "the node's return")
        self.assertEqual([c.node(name)["State"] for name in ("n2", "n3")], ["IDLE", "IDLE+DRAIN"])

    def test_drain_replaces_fail(self):
        for state in "fail", "drain":
            self.c.run("scontrol", "update", "node=n3", "state=" + state, "reason=test")
        self.assertEqual(self.c.node("n3")["State"], "IDLE+DRAIN")

    def test_a_configured_node_cannot_be_deleted(self):
        self.c.refused("scontrol", "delete", "nodename=n3")
        self.assertEqual(self.c.node("n3")["State"], "IDLE")

    def test_probes_of_a_node(self):
        node = self.c.node("n1")
        for path, status in ("/livez", 204), ("/readyz", 204), ("/healthz", 204), ("/other", 404):
            connection = http.client.HTTPConnection(node["NodeAddr"], int(node["Port"]), timeout=30)
            self.addCleanup(connection.close)
            connection.request("GET", path)
            self.assertEqual(connection.getresponse().status, status)

    def test_a_node_names_its_reservation(self):
        self.reserve("nodes=n3", "start=now", "duration=10")
        self.assertEqual([self.c.node(name).get("ReservationName") for name in ("n2", "n3")], [None, "r"])
        self.assertEqual(self.c.run("scontrol", "show", "nodes").count("ReservationName=r"), 1)

    def test_an_occurrence_ends_its_jobs(self):
        self.reserve("nodes=n3", "start=now", "end=now+6", "flags=daily")
        self.assertEqual(self.c.wait_end(self.running("--reservation=r")["JobId"], 60)["JobState"], "TIMEOUT")
        self.assertIn("State=INACTIVE", self.c.run("scontrol", "show", "reservation", "r"))

    def test_flex_prefers_its_own_nodes(self):
        self.reserve("nodes=n3", "start=now", "duration=10", "flags=flex")
        self.assertEqual([self.running("--reservation=r", "--exclusive", "-t1")["NodeList"] for _ in range(2)],
                         ["n3", "n1"])

    def test_magnetic_draws_only_jobs_that_end_in_time(self):
        self.reserve("nodes=n1", "start=now", "duration=10", "flags=magnetic")
        self.assertEqual([self.running(limit).get("Reservation") for limit in ("-t60", "-t5")], [None, "r"])

    def test_time_min_before_a_maintenance(self):
        self.reserve("nodes=ALL", "start=now+1hour", "duration=120", "flags=maint")
        self.assertIn(self.running("-t240", "--time-min=20")["TimeLimit"], ("00:58:00", "00:59:00", "01:00:00"))

    def test_scancel_by_one_of_several_reservations(self):
        c = self.c
        self.reserve("nodes=n3", "start=now", "duration=10")
        c.run("scontrol", "create", "reservation=s", "users=root", "nodes=n2", "start=now", "duration=10")
        self.addCleanup(c.try_run, "scontrol", "delete", "reservation=s")
        held = c.submit("-H", "--reservation=r,s")
        inside, beside = (self.running("--reservation=r,s", "-w" + node)["JobId"] for node in ("n3", "n2"))
        c.run("scancel", "--ctld", "--reservation=r")
        for job in held, inside:
            c.wait_state(job, "CANCELLED")
        self.assertEqual(c.state(beside), "RUNNING")


class Configuration(unittest.TestCase):
    def test_a_dynamic_node_with_an_empty_last_value(self):
        c = self.enterContext(Configured("MaxNodeCount=5"))
        c.stop("n1")
        daemon = c.spawn(c.bin + "/flurmnd", "-D", "-Z", "-Npod", "--conf",
                         f"Port={c.node('n1')['Port']} Features=pods Topology=")
        self.addCleanup(daemon.wait)
        self.addCleanup(daemon.terminate)
        wait_for(lambda: "pods" in c.try_run("scontrol", "show", "node", "pod").stdout, 30, "the node")

    def test_the_resume_file_has_priorities(self):
        c = self.enterContext(Configured(
            "SuspendProgram=/bin/true", "ResumeProgram={etc}/resume", "SuspendTime=3000", "SuspendTimeout=1",
            "PriorityType=priority/multifactor", "PriorityWeightJobSize=1000",
            scripts={"resume": "cp $SLURM_RESUME_FILE kept.new; mv kept.new kept"}))
        c.run("scontrol", "update", "node=n1", "state=power_down")
        wait_for(lambda: "POWERED_DOWN" in c.node("n1")["State"], 60, "a node that is off")
        job = c.submit()
        c.wait_text("kept", "job_id", 60)
        self.assertEqual(json.loads(c.read("kept"))["jobs"][0]["priority"], int(c.job(job)["Priority"]))


if __name__ == "__main__":
    main()
