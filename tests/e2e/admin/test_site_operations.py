"""Operations on nodes, partitions and reservations."""

import json
import time
import unittest

from harness.cluster import fields, wait_for
from harness.configured import Configured, WithAccounting
from harness.slurm_site import main


def script_site():
    return Configured("ResvProlog={etc}/prolog", "ResvEpilog={etc}/epilog", nodes=3, release="24.11",
                      scripts={name: f"echo {name}.$1 >>ran" for name in ("prolog", "epilog")})


def reserve(site, name, *words):
    site.run("scontrol", "create", "reservation=" + name, "users=root", *words)


def reservations(site):
    lines = site.run("scontrol", "-o", "show", "reservation").splitlines()
    return {each["ReservationName"]: each for each in map(fields, lines) if "ReservationName" in each}


class ReservationScripts(unittest.TestCase):
    def test_each_runs_once_despite_an_outage(self):
        c = self.enterContext(script_site())
        moment = int(time.time()) + 15
        start, end = (time.strftime("%FT%T", time.localtime(moment + offset)) for offset in (0, 1))
        reserve(c, "ends", "nodes=n1", "start=now", "end=" + start)
        reserve(c, "stays", "nodes=n1", "start=now", "duration=60", "flags=overlap")
        reserve(c, "begins", "nodes=n2", "start=" + start, "duration=60")
        reserve(c, "daily", "nodes=n3", "start=" + start, "end=" + end, "flags=daily")
        wait_for(lambda: len(c.words("ran")) == 2, 30, "two prologs")
        c.stop("slurmctld")
        self.assertEqual(sorted(c.words("ran")), ["prolog.ends", "prolog.stays"])
        wait_for(lambda: time.time() > moment + 2, 30, "the end of the outage")
        c.start("slurmctld")
        wait_for(lambda: len(c.words("ran")) >= 6, 30, "the missed scripts")
        self.assertEqual(sorted(c.words("ran")[2:]), ["epilog.daily", "epilog.ends", "prolog.begins", "prolog.daily"])

    def test_a_floating_reservation_with_an_end(self):
        c = self.enterContext(script_site())
        reserve(c, "ends", "nodes=n1", "start=now", "end=now+3", "flags=time_float")
        reserve(c, "stays", "nodes=n2", "start=now", "duration=1", "flags=time_float")
        wait_for(lambda: list(reservations(c)) == ["stays"] and len(c.words("ran")) == 3, 30, "the end")
        self.assertEqual(sorted(c.words("ran")), ["epilog.ends", "prolog.ends", "prolog.stays"])


class WithAssociations(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        c = cls.c = cls.enterClassContext(
            WithAccounting("AccountingStorageEnforce=associations", nodes=3, release="24.11"))
        c.run("sacctmgr", "-i", "add", "account", "optics,fluids")
        c.run("sacctmgr", "-i", "add", "user", "daemon", "account=optics")
        wait_for(lambda: "daemon" in c.run("scontrol", "show", "assoc_mgr", "flags=assoc"), 30, "the association")

    def tearDown(self):
        self.c.run("scancel", "-udaemon")
        self.c.try_run("scontrol", "delete", "reservation=r")

    def test_a_reservation_needs_associations(self):
        create = "scontrol", "create", "reservation=r", "nodes=n1", "start=now", "duration=10"
        for owners in "users=daemon,bin", "users=-bin", "accounts=nosuch", "users=daemon accounts=fluids":
            self.assertIn("Invalid account", self.c.refused(*create, *owners.split()), owners)
        self.c.run(*create, "users=daemon", "accounts=optics")
        self.assertIn("Invalid account", self.c.refused("scontrol", "update", "reservation=r", "users+=bin"))

    def test_an_update_cannot_shut_out_a_job(self):
        c = self.c
        c.run("scontrol", "create", "reservation=r", "nodes=n1", "start=now", "duration=10", "users=daemon,root")
        job = c.submit("-H", "--reservation=r", user="daemon")
        self.assertIn("in use", c.refused("scontrol", "update", "reservation=r", "users=root"))
        c.run("scancel", job)
        c.run("scontrol", "update", "reservation=r", "users=root")

    def test_a_change_starts_a_new_record(self):
        c = self.c

        def records():
            listed = c.run("sacctmgr", "-nP", "show", "reservation", "name=grows", "format=start,end,nodename")
            return sorted(line.split("|") for line in listed.splitlines())

        reserve(c, "grows", "nodes=n3", "start=now-60", "duration=10")
        self.addCleanup(c.try_run, "scontrol", "delete", "reservation=grows")
        start = reservations(c)["grows"]["StartTime"]
        c.run("scontrol", "update", "reservation=grows", "nodecnt=2")
        shown = reservations(c)["grows"]
        self.assertEqual((shown["PartitionName"], shown["StartTime"]), ("debug", start))
        first, second = wait_for(lambda: len(records()) == 2 and records(), 30, "a second record")
        self.assertEqual((first, second[1:]), ([start, second[0], "n3"], [shown["EndTime"], "n[1,3]"]))
        c.run("scontrol", "delete", "reservation=grows")
        wait_for(lambda: records()[-1][1] != shown["EndTime"], 30, "the end of the second record")
        self.assertEqual(records()[0], first)

    def test_a_partition_needs_a_known_qos(self):
        self.assertIn("Invalid qos", self.c.refused("scontrol", "update", "partition=debug", "qos=nosuch"))
        self.assertEqual(self.c.partition("debug")["QoS"], "N/A")


class Nodes(unittest.TestCase):
    def test_without_a_timeout_a_node_stays_down_until_it_registers(self):
        c = self.enterContext(Configured("SlurmdTimeout=0", "ReturnToService=2", nodes=2, release="24.11"))
        c.run("scontrol", "update", "node=n1", "state=down", "reason=dead", "resumeafter=3600")
        c.run("srun", "-wn2", "sleep", "12")  # longer than the interval of pings
        self.assertEqual(c.node("n1")["State"], "DOWN")
        c.stop("n1")
        c.start("n1")
        wait_for(lambda: c.node("n1")["State"] == "IDLE", 30, "the node's return")
        self.assertEqual(c.node("n1").get("ResumeAfterTime"), "None")

    def test_jobs_are_terminated_when_their_node_is_set_down(self):
        c = self.enterContext(Configured("SlurmdTimeout=3000", "ReturnToService=0", "Epilog={etc}/epilog",
                                         scripts={"epilog": "echo epilog.$SLURM_JOB_USER >>ran"}, release="24.11"))
        job = c.submit("-oout", script="trap 'echo term >>ran; exit' TERM; echo up >>ran; sleep 600 & wait; sleep 1")
        c.wait_text("ran", "up")
        c.run("scontrol", "update", "node=n1", "state=down", "reason=dead")
        c.wait_text("ran", "epilog")
        self.assertEqual(c.words("ran"), ["up", "term", "epilog." + c.job(job)["UserId"].partition("(")[0]])
        self.assertIn("DUE TO NODE FAILURE", c.read("out"))
        self.assertEqual((c.state(job), c.node("n1")["State"]), ("PENDING", "DOWN"))

    def test_no_kill_does_not_shrink_a_job_that_has_not_begun(self):
        c = self.enterContext(Configured("RebootProgram=/bin/true", "ResumeTimeout=600", nodes=2, release="24.11"))
        job = c.submit("-N2", "--no-kill", "--reboot", user="root")
        c.wait_state(job, "CONFIGURING")
        c.run("scontrol", "update", "node=n2", "state=down", "reason=dead")
        c.wait_state(job, "PENDING")

    def test_power_commands_without_a_suspend_time(self):
        c = self.enterContext(Configured(
            "SuspendProgram={etc}/suspend", "ResumeProgram={etc}/resume", "SuspendTime=-1", "SuspendTimeout=1", nodes=2,
            scripts={name: f"echo {name}.$1 >>ran" for name in ("suspend", "resume")}, release="24.11"))
        c.run("scontrol", "update", "node=n1", "state=power_down")
        c.wait_text("ran", "suspend.n1")
        c.stop("n1")
        wait_for(lambda: "POWERED_DOWN" in c.node("n1")["State"], 30, "a node that is off")
        job = c.submit("-wn1")
        wait_for(lambda: c.job(job)["Reason"].startswith("ReqNodeNotAvail"), 30, "a job that leaves the node off")
        self.assertEqual(c.words("ran"), ["suspend.n1"])
        c.run("scontrol", "update", "node=n1", "state=power_up")
        c.wait_text("ran", "resume.n1")
        c.start("n1", "-b")
        self.assertEqual(c.wait_end(job)["JobState"], "COMPLETED")

    def test_one_reboot_program_for_all_nodes(self):
        c = self.enterContext(Configured("RebootProgram={etc}/reboot", "SlurmctldParameters=reboot_from_controller",
                                         scripts={"reboot": "echo $1 >>ran"}, nodes=3, release="24.11"))
        c.run("scontrol", "reboot", "n[1-3]")
        self.assertEqual(wait_for(lambda: c.words("ran"), 30, "the program"), ["n[1-3]"])

    def test_what_only_json_shows(self):
        c = self.enterContext(Configured(release="24.11"))
        c.run("scontrol", "update", "node=n1", "state=drain", "reason=disk")
        c.run("scontrol", "update", "node=n1", "state=undrain")
        node = json.loads(c.run("scontrol", "--json", "show", "node"))["nodes"][0]
        self.assertEqual((node["reason_changed_at"]["number"], node["reason_set_by_user"]), (0, ""))

        def used():
            job = json.loads(c.run("scontrol", "--json", "-d", "show", "job"))["jobs"][0]
            share = job["job_resources"]["nodes"]["allocation"][0]
            cores = [core["status"] for socket in share["sockets"] for core in socket["cores"]]
            return share["cpus"]["used"], share["memory"]["used"], sum("IN_USE" in status for status in cores)

        c.wait_state(c.submit("-n3", script=f"srun -n2 --exact {c.gate('step')}; {c.gate('job')}"), "RUNNING")
        wait_for(lambda: used() == (2, 200, 2), 30, "the step's resources")
        c.open_gate("step")
        wait_for(lambda: used() == (0, 0, 0), 30, "no step")
        c.open_gate("job")


if __name__ == "__main__":
    main()
