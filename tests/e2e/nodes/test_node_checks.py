"""NodeCheck: the site's program runs on whole idle nodes."""

import json
import os
import pathlib
import unittest

from harness.attempts import events, health, kill_leader, local_cluster, metrics, report
from harness.cluster import wait_for
from harness.configured import Configured, WithAccounting
from harness.slurm_site import main

CHECK = """echo $SLURMD_NODENAME,$FLURM_CHECK_REASON,$(id -u),$SLURM_CPUS_ON_NODE,$SLURM_JOB_GPUS >>checks
while [ -e hold ]; do sleep 0.1; done
echo verdict
[ ! -e broken.$SLURMD_NODENAME ]"""


def site(options, *lines, kind=Configured, files=(), **more):
    c = kind(*lines, scripts={"check": CHECK, "reboot": "touch rebooting"},
             flurm_extra=f'NodeCheck="program={{dir}}/etc/check {options}"\n'
                         "WaivedSettings=NodeCheck:checked\n", **more)  # a partition that scontrol creates
    for name in files:
        pathlib.Path(c.work, name).touch()
    return c


def wait_events(c, node, *kinds):
    wait_for(lambda: events(c, node)[-len(kinds):] == list(kinds), 60, f"the events {kinds} of {node}")


class Checks(unittest.TestCase):
    def test_each_node_is_checked(self):
        with site("mode=act max=1", "AccountingStorageEnforce=limits,qos", kind=WithAccounting, files=["hold"], nodes=3,
                  gpus=2, release="26.05") as c:
            wait_for(lambda: c.words("checks"), 30, "a check")
            self.assertEqual(c.squeue("%j %u %N"), [["node-check", "root", "n1"]])
            self.assertEqual(health(c, "n1")["status"], "checking")
            c.run("scancel", "--name=node-check")
            wait_events(c, "n1", "no_check")
            os.unlink(c.work + "/hold")
            wait_events(c, "n3", "check_passed")
            self.assertEqual(c.words("checks"), [f"n{node},period,0,4,0,1" for node in (1, 2, 3)])
            self.assertEqual(c.run("sinfo", "-ho%T").split(), ["idle"])

    def test_a_broken_program_quarantines_no_more_than_the_maximum(self):
        with site("mode=act max=100% output={dir}/checks", nodes=3,
                  files=[f"broken.n{node}" for node in (1, 2, 3)]) as c:
            statuses = ["quarantined", "suspect", "suspect"]
            wait_for(lambda: sorted(each["status"] for each in report(c, "nodes")["nodes"]) == statuses, 30, "verdicts")
            self.assertRegex(c.run("sinfo", "-Rho%E"), r"^Quarantined: check job \d+ exited with code 1\n$")
            self.assertEqual(pathlib.Path(c.dir, "checks/node-check.n2.out").read_text(), "verdict\n")
            self.assertLessEqual({"nodes_check_failed 3", 'node_health_events_total{event="check_failed"} 3',
                                  'job_runs_ended_total{outcome="error"} 0'}, metrics(c))

    def test_mode_report_drains_nothing(self):
        with site("period=0:04 time=0:01", files=["broken.n1"]) as c:
            wait_for(lambda: events(c, "n1")[:2] == ["check_failed", "suspect"], 60, "the first verdict")
            self.assertNotIn("DRAIN", c.node("n1")["State"])
            os.unlink(c.work + "/broken.n1")
            wait_events(c, "n1", "check_passed")
            c.running("--exclusive")
            wait_for(lambda: "overdue" in c.run("flurm", "explain", "--node", "n1"), 30, "the deadline")
            self.assertNotIn("DRAIN", c.node("n1")["State"])

    def test_a_node_without_a_gap_is_drained_for_its_check(self):
        with site("mode=act period=0:08 time=0:01") as c:
            wait_events(c, "n1", "check_passed")
            c.running()
            wait_events(c, "n1", "drain")
            self.assertEqual(c.run("sinfo", "-ho%T %E"), "draining Waiting for a node check\n")
            checks = len(c.words("checks"))
            later = c.submit(script="wc -l <checks >seen")
            c.open_gate("end")
            c.wait_end(later)
            self.assertGreater(int(c.read("seen")), checks)

    def test_a_check_does_not_delay_a_planned_job(self):
        with site("mode=act max=100% time=60 partition=checked", nodes=3) as c:
            c.running("-wn1", "-t5", "--exclusive")
            wide = c.submit("-wn[1-2]", "-t5", "--exclusive", script="cat checks >seen")
            wait_for(lambda: c.job(wide).get("SchedNodeList") == "n[1-2]", 30, "its plan")
            c.run("scontrol", "create", "PartitionName=checked", "Nodes=ALL")
            wait_events(c, "n3", "check_passed")
            c.open_gate("end")
            c.wait_end(wide)
            self.assertEqual(c.words("seen"), ["n3,period,0,4,"])
            wait_events(c, "n2", "check_passed")

    def test_a_failed_node_is_rebooted_checked_and_returned(self):
        with site("mode=act reboot=yes", "RebootProgram={etc}/reboot", files=["broken.n1"]) as c:
            wait_for(lambda: os.path.exists(c.work + "/rebooting"), 30, "the reboot")
            os.unlink(c.work + "/broken.n1")
            c.kill("n1")
            c.start("n1", "-b")
            wait_events(c, "n1", "check_failed", "quarantine", "reboot", "check_passed", "resume")
            self.assertEqual([each.split(",")[1] for each in c.words("checks")], ["period", "quarantine"])
            self.assertEqual(c.run("sinfo", "-ho%T %E"), "idle none\n")
            records = json.loads(c.run("flurm", "audit", "--node=n1", "--json"))["records"]
            self.assertEqual([each["action"] for each in records], ["node.end_quarantine", "node.quarantine"])

    def test_a_check_outlives_the_leader(self):
        c = local_cluster('NodeCheck="mode=act program={work}/check"\n', nodes=1)
        script = pathlib.Path(c.work, "check")
        script.write_text(f"#!/bin/sh\ncd {c.work}\n{CHECK}\n")
        script.chmod(0o755)
        for name in ("hold", "broken.n1"):
            pathlib.Path(c.work, name).touch()
        with c:
            c.wait_text("checks", "n1")
            kill_leader(c)
            os.unlink(c.work + "/hold")
            wait_for(lambda: "DRAIN" in c.node("n1")["State"], 30, "the quarantine")
            self.assertEqual(c.read("checks").count("\n"), 1)


if __name__ == "__main__":
    main()
