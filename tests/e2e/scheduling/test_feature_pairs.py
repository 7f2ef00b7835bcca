"""Features that are right on their own, used together. The variant with Slurm's daemons checks the expectations."""

import datetime
import os
import time
import unittest

from harness.cluster import wait_for
from harness.configured import Configured, ConfiguredVariant, WithAccounting
from harness.side_by_side import only_flurm, since
from harness.slurm_site import main

TIERS = ("PreemptType=preempt/partition_prio", "PartitionName=low Nodes=ALL Default=YES PriorityTier=1",
         "PartitionName=high Nodes=ALL PriorityTier=5 PreemptMode=OFF")
# Writes the signals that have arrived when SIGTERM does.
SIGNAL_LOG = """import os, signal, sys
wanted = {signal.SIGURG, signal.SIGTERM}
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
open(sys.argv[1] + ".ready", "w").close()
got = [signal.sigwait(wanted)]
while signal.SIGTERM not in got:
    got.append(signal.sigwait(wanted))
got += signal.sigpending()
print(*sorted(signal.Signals(each).name for each in got), file=open(sys.argv[1], "w"))
"""
LAYERS = """- resource: watts
  mode: MODE_3
  layers:
    - {nodes: ["n[1-2]"], count: 1000, base: [{name: switch, value: 100}]}
    - {nodes: ["n3"], count: 1000}
    - {nodes: ["n[1-3]"], count: 300}
- resource: amps
  mode: MODE_3
  layers:
    - {nodes: ["n[1-2]"], count: 150}
    - {nodes: ["n3"], count: 150}
    - {nodes: ["n[1-3]"], count: 1000}
"""


def accounted(*lines, **options):
    lines += ("AccountingStorageEnforce=associations,limits,qos",)
    if os.environ.get("FLURM_DAEMONS") == "slurm":
        return ConfiguredVariant(*lines, accounting=True, **options)
    return WithAccounting(*lines, **options)


def wait_file(site, name):
    wait_for(lambda: os.path.exists(f"{site.work}/{name}"), 60, name)


class SignalsAtTheEnd(unittest.TestCase):
    def preempt(self, mode, option, command):
        with ConfiguredVariant(*TIERS, f"PreemptMode={mode}", "PreemptParameters=send_user_signal",
                               files={"log.py": SIGNAL_LOG}) as c:
            c.submit("--exclusive", "-t30", option, script=f"{command} python3 {c.dir}/etc/log.py got")
            wait_file(c, "got.ready")
            c.run("srun", "-phigh", "true", timeout=120)
            wait_for(lambda: c.words("got"), 30, "the signals")
            self.assertEqual(c.words("got"), ["SIGTERM", "SIGURG"])

    def test_the_tasks_of_a_requeued_job_get_theirs_without_a_grace_time(self):
        self.preempt("REQUEUE", "--signal=URG@120", "trap : TERM; srun")

    def test_so_does_the_script_of_a_cancelled_one(self):
        self.preempt("CANCEL", "--signal=B:URG@120", "exec")


class Partitions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(ConfiguredVariant("PartitionName=paid Nodes=n1", "PartitionName=free Nodes=n2",
                                                        nodes=2))

    def test_the_first_of_the_list_is_used(self):
        for names in "free,paid", "paid,free":
            first = names.partition(",")[0]
            self.assertEqual(self.c.run("srun", "-p", names, "printenv", "SLURM_JOB_PARTITION").strip(), first)
            self.assertEqual(self.c.wait_end(self.c.submit("-p", names))["Partition"], first)
            self.assertIn(f"in partition {first}", self.c.try_run("sbatch", "--test-only", "-p", names,
                                                                  "--wrap=true").stderr)

    def test_also_after_a_run_in_another(self):
        c = self.c
        c.run("scontrol", "update", "partition=free", "state=down")
        job = c.submit("-pfree,paid", "--wrap=[ $SLURM_RESTART_COUNT ] || sleep 300")
        self.assertEqual(c.wait_state(job, "RUNNING")["Partition"], "paid")
        c.run("scontrol", "update", "partition=free", "state=up")
        c.run("scontrol", "requeue", job)
        c.wait_state(job, "PENDING")
        c.start_now(job)
        self.assertEqual(c.wait_state(job, "COMPLETED", seconds=200)["Partition"], "free")

    def test_one_that_a_pending_job_lists_later_can_be_deleted(self):
        c = self.c
        c.run("scontrol", "create", "partition=extra", "nodes=ALL")
        first, later = c.submit("-H", "-pextra,paid"), c.submit("-H", "-ppaid,extra")
        self.assertIn("Partition is in use", c.refused("scontrol", "delete", "partition=extra"))
        c.run("scancel", first)
        c.run("scontrol", "delete", "partition=extra")
        self.assertEqual(c.squeue("%T %P", "-j", later), [["PENDING", "paid"]])
        c.run("scancel", later)


class Accounting(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(accounted("PriorityType=priority/multifactor", "PriorityWeightAge=1000", nodes=3))

    def tearDown(self):
        self.c.run("scancel", "-uroot")
        wait_for(lambda: not self.c.run("squeue", "-h"), 60, "an empty queue")

    def sacct(self, job, fields):
        return self.c.run("sacct", "-nP", "-j", job, "-o", fields).splitlines()

    def test_a_job_under_a_limit_on_nodes_joins_its_users_node(self):
        c = self.c
        c.run("sacctmgr", "-i", "modify", "qos", "normal", "set", "maxtresperuser=node=1")
        self.addCleanup(c.run, "sacctmgr", "-i", "modify", "qos", "normal", "set", "maxtresperuser=node=-1")
        c.running("-wn3")
        wait_for(lambda: "node=1(1)" in c.run("scontrol", "show", "assoc_mgr", "flags=qos"), 30, "the limit")
        self.assertEqual(c.running("-n2")["NodeList"], "n3")
        c.wait_reason(c.submit("-n2"), "QOSMaxNodePerUserLimit", seconds=60)

    def test_time_on_hold_is_no_age(self):
        c = self.c
        c.running("-N3", "--exclusive")
        job = c.submit("-N3")

        def since():
            text = c.job(job)["AccrueTime"]
            return text != "Unknown" and datetime.datetime.fromisoformat(text).timestamp()

        submitted = wait_for(since, 60, "an AccrueTime")
        c.run("scontrol", "hold", job)
        self.assertFalse(since())
        wait_for(lambda: time.time() >= submitted + 2, 10, "two seconds")
        c.run("scontrol", "release", job)
        self.assertGreaterEqual(wait_for(since, 60, "a new AccrueTime"), submitted + 2)

    def test_a_step_that_dies_with_its_job_counts_in_the_derived_exit_code(self):
        job = self.c.submit("--wrap=trap : TERM; srun sh -c 'touch step.ready; exec sleep 100'")
        wait_file(self.c, "step.ready")
        self.c.run("scancel", job)
        wait_for(lambda: self.sacct(job, "DerivedExitCode")[:1] == ["0:15"], 60, "the derived exit code")

    def test_the_interactive_step_has_that_name(self):
        c = self.c
        job = c.try_run("salloc", "--no-shell").stderr.split("Granted job allocation ")[1].split()[0]
        with open(c.work + "/said", "w") as said:
            shell = c.spawn("srun", f"--jobid={job}", "--interactive", "sh", "-c", "touch shell.ready; exec sleep 100",
                            stderr=said)
        wait_file(c, "shell.ready")
        c.run("scancel", job)
        shell.wait(60)
        self.assertIn(f"STEP {job}.interactive ON", c.read("said"))
        wait_for(lambda: f"{job}.interactive|interactive" in self.sacct(job, "JobID,JobName"), 60, "its record")

    @since("26.05")
    def test_kill_on_bad_exit_names_its_cause(self):
        said = self.c.refused("srun", "-K", "-N1", "-n2", "sh", "-c", "[ $SLURM_PROCID = 0 ] || exit 3; sleep 100")
        self.assertIn("DUE TO TASK FAILURE", said)

    def test_a_mistyped_account_leaves_no_user_behind(self):
        self.c.refused("sacctmgr", "-i", "add", "user", "nobody", "account=mistyped")
        self.assertEqual(self.c.run("sacctmgr", "-nP", "show", "user", "nobody"), "")


class Layers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(ConfiguredVariant(nodes=3, files={"resources.yaml": LAYERS}))

    def test_the_base_of_a_layer_counts_in_those_around_it(self):
        for node in "n1", "n2":
            self.c.running("-w", node, "-Lwatts:100")
        third = self.c.submit("-wn3", "-Lwatts:100")
        wait_for(lambda: self.c.job(third)["Reason"] in ("Licenses", "Resources"), 60, "a reason to wait")

    def test_a_job_that_its_layers_can_never_serve_is_rejected(self):
        self.assertEqual(self.c.wait_end(self.c.submit("-N2", "-Lamps:100"), 60)["JobState"], "COMPLETED")
        for option in "-N3", "-wn[1-2]", "-n12":
            with self.subTest(option):
                self.c.refused("sbatch", option, "-Lamps:100", "--wrap=true")


class PowerSaving(unittest.TestCase):
    def test_a_forced_power_down_keeps_its_reason_and_a_shutdown_reaches_the_node(self):
        with ConfiguredVariant("SuspendProgram=/bin/true", "ResumeProgram=/bin/true", "SuspendTime=3600",
                               "SuspendTimeout=8", "SlurmctldParameters=idle_on_node_suspend,power_save_interval=1,"
                               "power_save_min_interval=1", nodes=2) as c:
            daemon = c.pid("n2")
            c.run("scontrol", "update", "node=n2", "state=power_down_force", "reason=unhealthy")
            node = wait_for(lambda: "POWERING_DOWN" in (seen := c.node("n2"))["State"] and seen, 60, "the power-down")
            self.assertIn("unhealthy", node.get("Reason", ""))
            wait_for(lambda: "POWERED_DOWN" in c.node("n2")["State"], 60, "its end")
            c.run("scontrol", "shutdown")
            wait_for(lambda: not c.owns(daemon), 30, "the exit of the node's daemon")


@only_flurm
class Gang(unittest.TestCase):
    def test_an_srun_that_asked_during_a_suspension_starts_at_the_resume(self):
        """By itself, srun would ask again only after more than a minute."""
        with Configured(*TIERS, "PreemptMode=SUSPEND,GANG", "SlurmctldDebug=verbose") as c:
            low = c.running("--exclusive")["JobId"]
            high = c.submit("-phigh", script=c.gate("high"))
            c.wait_state(low, "SUSPENDED")
            self.assertRegex(c.node("n1")["AllocTRES"], r"^cpu=4\b")
            step = c.spawn("srun", f"--jobid={low}", "true")
            c.wait_log("slurmctld", f"step.refused job_id={low}")
            self.assertIn("busy", c.refused("scontrol", "resume", low))
            c.open_gate("high")
            c.wait_end(high)
            self.assertEqual(step.wait(50), 0)


@only_flurm
class Requeues(unittest.TestCase):
    def test_a_dependent_job_and_the_summary_follow_the_last_run_of_each_task(self):
        with Configured("MailProg={etc}/mail", scripts={"mail": 'echo "$2" >>mails'}) as c:
            array = c.submit("-a1-3", "--mail-type=END,FAIL", "--wrap=[ $SLURM_ARRAY_TASK_ID != 2 -o -e fixed ]")
            after = c.submit(f"-dafterok:{array}")
            c.wait_reason(after, "DependencyNeverSatisfied")
            c.wait_text("mails", "Failed, Mixed, ExitCode [0-1]")
            c.run("touch", "fixed")
            c.run("scontrol", "requeue", f"{array}_2")
            c.wait_reason(after, "Dependency")
            c.start_now(f"{array}_2")
            self.assertEqual(c.wait_end(after)["JobState"], "COMPLETED")
            c.wait_text("mails", "Ended, COMPLETED, ExitCode [0-0]")


if __name__ == "__main__":
    main()
