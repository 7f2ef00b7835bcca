"""DebugFlags and `scontrol setdebugflags`: events come with their flag, at a level that would hide them."""

import pathlib
import re
import unittest

from harness import debian13
from harness.accounted import Accounted
from harness.cluster import Cluster, main, wait_for
from harness.configured import Configured

SOURCE = pathlib.Path(__file__).resolve().parents[3]
CONTROLLER = {
    "Accrue": "trace.accrue", "Agent": "rpc.call", "Backfill": "sched.backfill", "BackfillMap": "trace.planned",
    "Dependency": "trace.dependency", "Hetjob": "trace.component", "License": "trace.licenses", "Network": "rpc.frame",
    "NetworkRaw": "rpc.raw", "NodeFeatures": "trace.features", "Priority": "trace.priority", "Protocol": "rpc.handled",
    "Reservation": "trace.reservation", "Script": "script.ended", "SelectType": "trace.share", "Steps": "step.created",
    "TraceJobs": "trace.job", "Trigger": "trace.trigger", "Data": "log.flag_logs_nothing"}
NODE = {"Cgroup": "noded.cgroup", "CPU_Bind": "noded.cpu_bind", "JobAccountGather": "noded.usage", "MPI": "noded.mpi"}
ACCOUNTING = {"DB_Job": "db.job", "DB_Step": "db.step", "DB_Query": "db.query", "AuditRPCs": "rpc.request",
              "NoSuch": "log.unknown_flag"}


class DebugFlags(unittest.TestCase):
    def test_flags_of_the_files(self):
        extra = f"DebugFlags={','.join(CONTROLLER | NODE)}\nLicenses=seat:1\nPrologSlurmctld=/bin/true\n"
        with Accounted(1, extra, dbd=f"DebugFlags={','.join(ACCOUNTING)}\n", ours=True) as c:
            c.run("srun", "-L", "seat", "--mpi=pmi2", "true")
            first, _, _ = (c.submit("--exclusive", "-t5", "--wrap", "sleep 300") for _ in range(3))
            c.submit("-d", "afterok:" + first)
            c.submit("-H", ":", "-H", script="true")
            c.run("strigger", "--set", "--down", "--program=/bin/true")
            c.run("scontrol", "update", "node=n1", "availablefeatures=red")
            c.run("scontrol", "create", "reservation", "start=now+1day", "duration=1", "users=root", "nodes=n1")
            for daemon, events in (("flurmctld", CONTROLLER), ("n1", NODE), ("flurmdbd", ACCOUNTING)):
                for event in events.values():
                    wait_for(lambda: f" {event} " in c.log(daemon), 60, event)
            self.assertNotIn(" db.qos ", c.log("flurmdbd"))
            c.run("scancel", "-u", "root")

    def test_audit_of_requests(self):
        """Older clients reject this flag."""
        with Configured("DebugFlags=AuditRPCs", release="24.11") as c:
            c.run("sdiag")
            c.wait_log("slurmctld", " rpc.request type=REQUEST_STATS_INFO ")

    def test_scontrol(self):
        with Cluster(2) as c:
            for words, on in (("ping", False), ("setdebugflags +TraceJobs", True), ("setdebugflags -TraceJobs", False),
                              ("setdebugflags +TraceJobs", True), ("reconfigure", False)):
                c.run("scontrol", *words.split())
                self.assertEqual("TraceJobs" in c.run("scontrol", "show", "config"), on)
                self.assertEqual(f"trace.job job_id={c.submit('-H')} state=PENDING" in c.log("flurmctld"), on)
            c.root = debian13.folder_or_none()
            if not c.root or c.try_run("unshare", "--mount", "true").returncode:
                self.skipTest("needs a newer scontrol for nodes=")
            wait_for(lambda: all("noded.reconfigured" in c.log(node) for node in ("n1", "n2")), 60, "the nodes")
            for words, user in (("setdebugflags +CPU_Bind nodes=n2", None), ("setdebug verbose nodes=n2", None),
                                ("setdebugflags +CPU_Bind nodes=n1", "daemon")):
                debian13.Debian13Cluster.try_run(c, "scontrol", *words.split(), user=user)
            c.run("srun", "-N2", "true")
            self.assertEqual(["noded.cpu_bind" in c.log(node) for node in ("n1", "n2")], [False, True])
            wait_for(lambda: "verbose noded.step_complete" in c.log("n2"), 60, "a line of the new level")

    def test_each_event_of_the_page_is_written_somewhere(self):
        code = "".join(file.read_text() for file in SOURCE.glob("src/**/*.cpp") if "debug_flags" not in file.name)
        page = (SOURCE / "docs/reference/debug-flags.md").read_text()
        for events in re.findall(r"^\| [\w, ]+ \| `(.*?)` \|", page, re.M):
            for event in set(events.split()):
                self.assertTrue(f'"{event}"'.removesuffix('*"') in code, event)


if __name__ == "__main__":
    main()
