"""Every changing request of the controller's request table gets an audit record, unless it is exempt here."""

import json
import re
import unittest

from harness import debian13
from harness.cluster import Cluster, main, wait_for
from harness.observed import ours_only, read

EXEMPT = {
    "accounting records the submission and the end of jobs and steps":
        "REQUEST_SUBMIT_BATCH_JOB REQUEST_SUBMIT_BATCH_HET_JOB REQUEST_RESOURCE_ALLOCATION REQUEST_HET_JOB_ALLOCATION "
        "REQUEST_COMPLETE_JOB_ALLOCATION REQUEST_JOB_STEP_CREATE",
    "reports of daemons":
        "MESSAGE_NODE_REGISTRATION_STATUS MESSAGE_EPILOG_COMPLETE REQUEST_COMPLETE_BATCH_SCRIPT "
        "REQUEST_COMPLETE_PROLOG REQUEST_STEP_COMPLETE REQUEST_STEPS_DRAINED_SUBSCRIBE REQUEST_TRIGGER_PULL "
        "ACCOUNTING_UPDATE_MSG REQUEST_PERSIST_INIT REQUEST_CTLD_MULT_MSG REQUEST_SIB_JOB_LOCK REQUEST_SIB_JOB_UNLOCK",
    "they change nothing in FLURM": "REQUEST_TAKEOVER REQUEST_UPDATE_FRONT_END",
    "only slurmctld sends it; it has the handler of REQUEST_SHUTDOWN": "REQUEST_CONTROL",
}
EXTRA = "PriorityType=priority/basic\nScronParameters=enable\nSlurmSchedLogFile={work}/sched.log\n"

# The command, its action, and the field of one of its changes with the old and the new value.
CASES = (
    ("scontrol update job={waiting} name=other", "job.update", "name", "wrap", "other"),
    ("scontrol top {behind}", "job.top", "priority", ".*", ".*"),
    ("scontrol hold {waiting}", "job.hold", "hold", "", "admin"),
    ("scontrol update step={running}.0 timelimit=3", "step.update", "time_limit", "UNLIMITED", "00:03:00"),
    ("scancel {running}.0", "step.signal", "signal", "", "9"),
    ("scontrol suspend {running}", "job.suspend", "state", "RUNNING", "SUSPENDED"),
    ("scontrol requeuehold {running}", "job.requeue", "state", "SUSPENDED", "PENDING"),
    ("scancel {waiting}", "job.cancel", "state", "PENDING", "CANCELLED"),
    ("scancel --ctld {behind}", "job.cancel", "state", "PENDING", "CANCELLED"),
    ("scontrol create nodename=extra state=future", "node.create", "exists", "no", "yes"),
    ("scontrol update node=extra weight=9", "node.update", "weight", "1", "9"),
    ("scontrol delete node=extra", "node.delete", "exists", "yes", "no"),
    ("scontrol create partition=p nodes=n1", "partition.create", "nodes", "", "n1"),
    ("scontrol update partition=p hidden=yes", "partition.update", "flags", "", "Hidden"),
    ("scontrol delete partition=p", "partition.delete", "exists", "yes", "no"),
    ("scontrol create reservation=r start=now+1hour duration=5 nodes=n1 users=root", "reservation.create",
     "nodes", "", "n1"),
    ("scontrol update reservation=r duration=6", "reservation.update", "duration", "00:05:00", "00:06:00"),
    ("scontrol delete reservation=r", "reservation.delete", "users", "root", ""),
    ("strigger --set --node --down --program=/bin/true", "trigger.create", "events", "", "down"),
    ("strigger --clear --id=1", "trigger.delete", "program", "/bin/true", ""),
    ("scrontab -", "crontab.update", "lines", "", r"0 0 1 1 \* true"),
    ("scontrol update SuspendExcNodes=n1", "cluster.update", "suspend_exc_nodes", "", "n1"),
    ("scontrol update SuspendExcParts=debug", "cluster.update", "suspend_exc_parts", "", "debug"),
    ("scontrol update SuspendExcStates=down", "cluster.update", "suspend_exc_states", "", "down"),
    ("scontrol fsdampeningfactor 3", "cluster.update", "fair_share_dampening", "1", "3"),
    ("scontrol setdebug verbose", "controller.debug_level", "debug_level", "info", "verbose"),
    ("scontrol setdebugflags +steps", "controller.debug_flags", "debug_flags", "", "Steps"),
    ("scontrol schedloglevel 1", "controller.sched_log_level", "sched_log_level", "0", "1"),
    ("sdiag --reset", "controller.reset_statistics"),
    ("scontrol reconfigure", "cluster.reconfigure", "slurmctld_debug", "4", "3"),
    ("scontrol reboot reason=kernel n2", "node.reboot", "reason", "", "kernel.*"),
)


class Site(debian13.Debian13Cluster):
    def flurm(self, *words):
        return Cluster.try_run(self, self.bin + "/flurm", *words, "--dir", self.dir).stdout

    def records(self):
        return json.loads(self.flurm("audit", "--json"))["records"]


@ours_only
class Coverage(unittest.TestCase):
    def test_every_changing_request(self):
        c = Site(2)
        with open(c.extra, "a") as file:
            file.write(EXTRA.format(work=c.work) + "RebootProgram=/bin/true\n")
        self.enterContext(c)
        wait_for(lambda: "off until" not in c.flurm("versions"), 30, "the newest format")
        jobs = {"running": c.submit("-wn1", "--wrap=/usr/bin/srun sh -c 'echo started; sleep 600'; sleep 600")}
        jobs |= {name: c.submit("--begin=now+1hour", "--wrap=true") for name in ("waiting", "behind")}
        c.wait_text(f"slurm-{jobs['running']}.out", "started")
        self.assertEqual(c.records(), [])
        for command, action, *change in CASES:
            with self.subTest(command):
                count = len(c.records()) + 1
                user = "slurm" if command.startswith("strigger") else None  # its programs run as SlurmUser
                c.run(*command.format(**jobs).split(), user=user, stdin="0 0 1 1 * true\n")
                records = c.records()
                self.assertEqual((records[0]["action"], len(records)), (action, count))
                self.assertRegex("\n".join("|".join(each.values()) for item in records[0]["objects"]
                                           for each in item["changes"]), "(?m)^" + r"\|".join(change) + "$")
        c.run("scontrol", "shutdown", "slurmctld")
        wait_for(lambda: "ctld.stopping" in c.log("flurmctld"), 30, "the shutdown")
        c.down()

        table = re.findall(r"(?m)^\| \d+ \| (\w+) \|.* write \|$", read("docs/develop/protocol/flurmctld.md"))
        audited = {record["request"] for record in c.up().records()}
        self.assertEqual(set(table) - audited, set(" ".join(EXEMPT.values()).split()))


if __name__ == "__main__":
    debian13.mounts_or_stop()
    Site.root = debian13.folder()
    main()
