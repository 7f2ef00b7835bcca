"""Settings of the controller and the accounting daemon that no other test observes."""

import os
import pathlib
import re
import signal
import time
import unittest
import urllib.request
from unittest import mock

from harness.accounted import Accounted
from harness.cloud import Cloud
from harness.cluster import Cluster, wait_for
from harness.configured import Configured
from harness.slurm_site import main, overridden

POWER = ("SuspendProgram={etc}/off", "ResumeProgram=/bin/true", "SlurmctldParameters=power_save_interval=1")
OFF = {"off": "echo $1 >>off"}


def page(port, path):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{port}{path}") as body:
        return body.read()


class Controller(unittest.TestCase):
    def test_debug_flags(self):
        with Configured("DebugFlags=JobComp,ConMgr,Metrics,Route", "JobCompType=jobcomp/filetxt", "TreeWidth=1",
                        "JobCompLoc={work}/done", "SlurmdDebug=verbose", nodes=3, release="26.05") as c:
            c.run("srun", "-N3", "true")
            page(c.port, "/livez")
            for daemon, event in (("slurmctld", " jobcomp."), ("slurmctld", " rpc.accepted "),
                                  ("slurmctld", " rpc.page "), ("n1", " rpc.route "),
                                  ("n1", "verbose noded.step_complete")):
                c.wait_log(daemon, event)

    def test_resume_rate(self):
        """One node a minute."""
        extra = "SuspendTime=600\nResumeTimeout=600\nResumeRate=1\nSlurmctldParameters=power_save_interval=1\n"
        with Cloud(4, extra + "DebugFlags=Power\nSlurmctldDebug=error\n") as c:
            c.run("scontrol", "update", "node=c[1-4]", "state=power_up")
            c.wait_call("Resume", "c1")
            self.assertNotIn(("Resume", "c4"), c.calls())
            self.assertIn(" power.", c.log("flurmctld"))

    def test_suspend_rate(self):
        with Configured(*POWER, "SuspendTime=600", "SuspendRate=1", scripts=OFF, nodes=3) as c:
            c.run("scontrol", "update", "node=n[1-3]", "state=power_down")
            self.assertEqual(wait_for(lambda: c.words("off"), 60, "SuspendProgram")[0], "n1")

    def test_exceptions_from_suspension(self):
        lines = ("SuspendTime=1", "SuspendExcNodes=n1", "SuspendExcParts=kept", "SuspendExcStates=DRAIN")
        with Configured(*POWER, "PartitionName=kept Nodes=n2", scripts=OFF, nodes=5, release="26.05") as c:
            c.run("scontrol", "update", "node=n3", "state=drain", "reason=test")
            text = pathlib.Path(c.conf).read_text().replace("NodeName=n4 ", "NodeName=n4 SuspendTime=600 ")
            c.write("slurm.conf", text + "\n".join(lines))
            c.run("scontrol", "reconfigure")
            c.wait_text("off", "5", 60)
            c.wait_end(c.submit("-wn1", "--begin=now+3"), 60)
            self.assertEqual(c.words("off"), ["n5"])

    def test_power_times_of_a_partition(self):
        with Configured(*POWER, "SuspendTimeout=600", "ResumeTimeout=600", scripts=OFF) as c:
            with open(c.conf, "a") as file:
                file.write("PartitionName=p Nodes=n1 SuspendTime=1 SuspendTimeout=1 ResumeTimeout=1\n")
            c.stop("n1")
            c.run("scontrol", "reconfigure")
            wait_for(lambda: "POWERED_DOWN" in c.node("n1")["State"], 60, "the end of SuspendTimeout")
            c.run("scontrol", "update", "node=n1", "state=power_up")
            wait_for(lambda: "ResumeTimeout" in c.node("n1").get("Reason", ""), 60, "the end of ResumeTimeout")

    def test_power_save_intervals(self):
        """With the default intervals, n2 would be suspended within 3 s."""
        for options in "power_save_interval=600", "power_save_interval=1,power_save_min_interval=600":
            with Configured(*POWER[:2], "SlurmctldParameters=" + options, "SuspendTime=1", "SuspendExcNodes=n1",
                            scripts=OFF, nodes=2) as c:
                c.wait_end(c.submit("-wn1", "--begin=now+12"), 60)
                self.assertEqual(c.words("off"), [], options)

    def test_job_outlasts_its_reservation(self):
        with Configured("ResvOverRun=30") as c:
            c.run("scontrol", "create", "reservation=r", "start=now", "duration=10", "nodes=n1", "users=root")
            job = c.running("--reservation=r", "-t5")["JobId"]
            c.run("scontrol", "update", "reservation=r", "endtime=now+2")
            c.wait_end(c.submit("--begin=now+4"), 60)
            self.assertEqual(c.state(job), "RUNNING")

    @mock.patch.dict(os.environ, FLURM_RAFT_ELECTION_TIMEOUT="6000", FLURM_RAFT_HEARTBEAT_INTERVAL="3000")
    def test_heartbeat_interval(self):
        """By default, the leader would send something every 50 ms."""
        with Cluster(1, controllers=3) as c:
            port = re.search(r"ControllerPort=(\d+)", pathlib.Path(c.dir, "etc/flurm.conf").read_text())[1]

            def quiet_connections():
                ages_ms = re.findall(r"lastrcv:(\d+)", c.run("ss", "-ti", "sport", port))
                return sum(int(age) > 1500 for age in ages_ms)
            wait_for(lambda: quiet_connections() >= 3 * 2, 30, "a pause from each controller to each other")

    def test_auth_info_with_only_a_path(self):
        with Configured("AuthInfo={dir}/munge/socket", release="24.11") as c:
            self.assertEqual(c.run("srun", "echo", "ran"), "ran\n")

    def test_sack(self):
        with Configured() as c:
            c.write("slurm.key", "k" * 32, secret=True)
            c.run("mount", "-t", "tmpfs", "none", "/run")
            tokens = "AuthType=auth/slurm\nCredType=cred/slurm\nDebugFlags=Sack\nAuthInfo="
            for starts, (option, serves) in enumerate((("disable_sack", False), ("cred_expire=60", True)), 1):
                c.stop("n1")
                c.write("slurm.conf", overridden(pathlib.Path(c.conf).read_text(), tokens + option))
                c.start("n1")
                wait_for(lambda: c.log("n1").count(" noded.started ") > starts, 60, "the start")
                self.assertEqual(" sack.serves " in c.log("n1"), serves)
                self.assertEqual(c.try_run("test", "-S", "/run/slurm/sack.socket").returncode == 0, serves)

    @mock.patch.dict(os.environ, FLURM_RAFT_ELECTION_TIMEOUT="10000")
    def test_no_election_within_the_timeout(self):
        with Cluster(1, controllers=3) as c:
            def leaders():
                return [name for name in ("ctl1", "ctl2", "ctl3") if "replog.leadership leads=1" in c.log(name)]
            leader, = leaders()
            os.kill(c.pid(leader), signal.SIGSTOP)
            time.sleep(1)  # the outage: three times the default timeout
            os.kill(c.pid(leader), signal.SIGCONT)
            c.submit()
            self.assertEqual(leaders(), [leader])

    def test_return_to_service(self):
        for value, state in ("0", "DOWN"), ("1", "IDLE"):
            with Configured("ReturnToService=" + value, "SlurmdTimeout=5") as c:
                c.stop("n1")
                wait_for(lambda: "DOWN" in c.node("n1")["State"], 60, "SlurmdTimeout")
                started = c.node("n1")["SlurmdStartTime"]
                c.start("n1")
                wait_for(lambda: c.node("n1")["SlurmdStartTime"] != started, 60, "the registration")
                self.assertIn(state, c.node("n1")["State"])

    def test_sync_interval(self):
        """By default, the copy would have the job within 10 s."""
        with Configured(controller="slurmctld", flurm_extra="SyncInterval=3600") as c:
            c.migrate("shadow")
            c.wait_end(c.submit("-Jlate", "--begin=now+12"), 60)
            self.assertNotIn(b'"late"', page(c.http_port, "/api/jobs"))

    def test_slurm_address(self):
        with Configured(controller="slurmctld", flurm_extra="SlurmAddress=127.0.0.8") as c:
            self.assertIn(f"at 127.0.0.8:{c.port} accepts", c.try_migrate("check").stdout)


class Accounting(unittest.TestCase):
    def test_debug_flags(self):
        queries = {"Assoc": "assoc", "Event": "event", "QOS": "qos", "Reservation": "reservation",
                   "Resource": "resource", "TRES": "tres", "WCKey": "wckey"}
        flags = ",".join("DB_" + each for each in (*queries, "Archive", "Usage"))
        with Accounted(1, ours=True,
                       dbd=f"DebugFlags={flags},Network,NetworkRaw\nDebugLevel=error\nMaxQueryTimeRange=1-0\n") as c:
            for entity in queries.values():
                c.run("sacctmgr", "list", entity)
            c.run("sacctmgr", "-i", "rollup", "now-1hour")
            c.run("sacctmgr", "-i", "archive", "dump", "directory=" + c.work)
            for event in (*("db." + each for each in (*queries.values(), "usage", "archive")), "rpc.frame", "rpc.raw"):
                self.assertTrue(f" {event} " in c.log("flurmdbd"), event)
            self.assertTrue(" dbd.started " not in c.log("flurmdbd"))
            self.assertIn("Too wide", c.try_run("sacct", "-Snow-2days", user="daemon").stderr)

    def test_wckeys_partition_qos_and_priorities(self):
        extra = "PriorityType=priority/multifactor\nPriorityWeightAssoc=10\nPriorityFlags=NO_NORMAL_ASSOC\n"
        extra += "PartitionName=p Nodes=ALL QOS=normal\n"
        with Accounted(1, extra, enforce="all", dbd="TrackWCKey=yes\n", ours=True) as c:
            c.sacctmgr("add", "qos", "own")
            c.sacctmgr("modify", "qos", "normal", "set", "maxsubmitjobsperuser=0")
            c.sacctmgr("add", "user", "daemon", "account=root", "wckey=good", "priority=7", "qos=own")
            submit = ("sbatch", "--parsable", "--begin=now+1hour", "--wrap=true")
            job = wait_for(lambda: c.try_run(*submit, "--wckey=good", user="daemon").stdout.strip(), 60, "the user")
            self.assertEqual(c.job(job)["Priority"], "70")
            self.assertIn("Invalid wckey", c.refused(*submit, "--wckey=bad", user="daemon"))
            self.assertIn("QOSMaxSubmit", c.refused(*submit, "--wckey=good", "-pp", user="daemon"))

    def test_names_and_resources(self):
        with Configured("DebugFlags=DBD_Agent", release="26.05", accounting=True) as c:
            c.wait_log("slurmctld", " accounting.call ")
            c.stop("slurmdbd")
            with open(c.dir + "/etc/slurmdbd.conf", "a") as file:
                file.write("Parameters=PreserveCaseUser,PreserveCaseResource\nAllResourcesAbsolute=yes\n")
            c.start("slurmdbd")
            c.run("sacctmgr", "-i", "add", "user", "Ann", "account=root")
            c.run("sacctmgr", "-i", "add", "resource", "Solver", "count=5", "type=license")
            self.assertIn("Ann", c.run("sacctmgr", "list", "user"))
            self.assertEqual(c.run("sacctmgr", "-nP", "list", "resource", "format=name,flags"), "Solver|Absolute\n")


if __name__ == "__main__":
    main()
