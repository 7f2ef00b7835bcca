"""Settings of slurm.conf that limit, place and order jobs."""

import unittest

from harness.cluster import wait_for
from harness.configured import Configured
from harness.slurm_site import main

USER = "daemon"


class Limits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Configured(
            "MaxStepCount=2", "MaxTasksPerNode=3", "JobRequeue=0", "DisableRootJobs=yes", "FirstJobId=500",
            "DefMemPerNode=70", "MaxMemPerNode=900", "MaxArraySize=5", "EnforcePartLimits=ALL", "MCSPlugin=mcs/label",
            "PriorityType=priority/basic",  # with multifactor and no weights, every job has the lowest priority
            "SchedulerParameters=enable_user_top,max_switch_wait=60", "SlurmctldParameters=user_resv_delete",
            "NodeName=x[1-2] NodeAddr=127.0.0.1 Port=[1-2] Feature=red Boards=2 SocketsPerBoard=2 CPUs=8 TmpDisk=50",
            "NodeName=y NodeAddr=127.0.0.1 Port=3 Procs=6 CoresPerSocket=3 Features=blue State=DRAIN Reason=new",
            "DownNodes=x1 State=DRAIN Reason=fan",
            "NodeSet=reds Feature=red", "NodeSet=first Nodes=n1", "PartitionName=sets Nodes=reds,first",
            "PartitionName=own Nodes=n1 DisableRootJobs=no DefMemPerCPU=20 DefaultTime=9 Hidden=yes MaxMemPerNode=50",
            "PartitionName=whole Nodes=n1 OverSubscribe=EXCLUSIVE DefMemPerNode=30"))

    def test_steps(self):
        job = self.c.submit("-oout", script="srun -O -n4 true; for i in 1 2 3; do srun echo step$i; done", user=USER)
        self.c.wait_end(job, 60)
        self.assertRegex(self.c.read("out"), "(?s)Task count specification invalid.*step1.*step2.*Step limit reached")

    def test_defaults(self):
        record = self.c.wait_end(self.c.submit("--switches=1@60", "--mcs-label=any", user=USER), 60)
        self.assertGreaterEqual(int(record["JobId"]), 500)
        self.assertIn("mem=70M", record["AllocTRES"])
        self.assertEqual((record["Switches"], record["MCS_label"]), ("1@00:01:00", "any"))
        self.assertIn("disabled", self.c.refused("scontrol", "requeue", record["JobId"]))

    def test_refusals(self):
        self.assertIn("Invalid user id", self.c.refused("sbatch", "--wrap=true"))
        self.assertIn("Memory", self.c.refused("sbatch", "--mem=901", "--wrap=true", user=USER))
        self.assertIn("array", self.c.refused("sbatch", "-a5", "--wrap=true", user=USER))

    def test_partitions(self):
        record = self.c.wait_end(self.c.submit("-pown", "-n2"), 60)
        self.assertIn("mem=40M", record["AllocTRES"])
        self.assertEqual(record["TimeLimit"], "00:09:00")
        self.assertIn("Memory", self.c.refused("sbatch", "-pown", "--mem=51", "--wrap=true"))
        self.assertNotIn("own", self.c.run("sinfo", "-ho%R", user=USER))
        self.assertIn("cpu=4,mem=30M", self.c.wait_end(self.c.submit("-pwhole", user=USER), 60)["AllocTRES"])

    def test_nodes(self):
        self.assertEqual(self.c.partition("sets")["Nodes"], "n1,x[1-2]")
        self.assertEqual(self.c.run("sinfo", "-hN", "-pdebug", "-tdrain", "-o%N %E"), "x1 fan\ny new\n")
        self.assertEqual(self.c.run("sinfo", "-hnx2", "-pdebug", "-o%X %c"), "4 8\n")
        self.assertEqual(self.c.run("sinfo", "-hny", "-pdebug", "-o%c %f"), "6 blue\n")
        self.c.submit("-wx2", "--tmp=50", user=USER)
        self.c.refused("sbatch", "-wx2", "--tmp=51", "--wrap=true", user=USER)

    def test_users_reorder_jobs_and_delete_reservations(self):
        first, second = (self.c.submit("--begin=now+1hour", user="nobody") for _ in range(2))
        self.c.run("scontrol", "top", second, user="nobody")
        self.assertGreater(int(self.c.job(second)["Priority"]), int(self.c.job(first)["Priority"]))
        self.c.run("scontrol", "create", "reservation=r", "start=now+400days", "duration=1", "nodes=n1", "users=nobody")
        self.c.run("scontrol", "delete", "reservation=r", user="nobody")


class Submission(unittest.TestCase):
    def test_defaults_for_gpus(self):
        with Configured("DefCpuPerGPU=3", "DefMemPerGPU=70", "DefMemPerCPU=11", gpus=1) as c:
            self.assertIn("cpu=3,mem=70M", c.wait_end(c.submit("--gres=gpu:1"), 60)["AllocTRES"])
            self.assertIn("cpu=2,mem=22M", c.wait_end(c.submit("-n2"), 60)["AllocTRES"])

    def test_expedited_requeue(self):
        with Configured("SlurmctldParameters=enable_expedited_requeue", nodes=2, release="26.05") as c:
            job = c.running("--requeue=expedite")["JobId"]
            c.run("scontrol", "update", "node=n1", "state=down", "reason=test")
            self.assertEqual(c.wait_state(job, "RUNNING", seconds=60)["Restarts"], "1")

    def test_only_operators_update_an_expedited_job(self):
        with Configured("SlurmctldParameters=enable_expedited_requeue", release="26.05") as c:
            job = c.running("--requeue=expedite", "-t5", "-o/dev/null", user="daemon")["JobId"]
            c.run("scontrol", "update", "node=n1", "state=down", "reason=test")
            c.wait_state(job, "EXPEDITING")
            self.assertIn("not supported", c.refused("scontrol", "update", "job=" + job, "timelimit=60", user="daemon"))
            c.run("scontrol", "update", "job=" + job, "timelimit=60")

    def test_plugins_and_max_job_count(self):
        with Configured("JobSubmitPlugins=require_timelimit,all_partitions", "PartitionName=more Nodes=ALL",
                        "MaxJobCount=1") as c:
            self.assertIn("Time limit", c.refused("sbatch", "--wrap=true"))
            self.assertEqual(c.job(c.submit("-H", "-t1"))["Partition"], "debug,more")
            with open(c.work + "/full", "w") as errors:
                c.spawn("sbatch", "-t1", "--wrap=true", stderr=errors)
            c.wait_text("full", "retrying", 60)


class Placement(unittest.TestCase):
    def test_units(self):
        for unit, cpus in (("CR_CPU", "3"), ("CR_CPU_Memory", "3"), ("CR_Core,CR_ONE_TASK_PER_CORE", "6")):
            with self.subTest(unit), Configured("SelectTypeParameters=" + unit, cpus=8, threads=2) as c:
                self.assertEqual(c.running("-n3", "--mem=9000")["NumCPUs"], cpus)
                second = c.submit("--mem=9000")
                c.wait_reason(second, "Resources") if "Memory" in unit else c.wait_state(second, "COMPLETED")

    def test_least_loaded_nodes_and_packed_tasks(self):
        with Configured("SelectTypeParameters=CR_Core,CR_LLN,CR_Pack_Nodes", nodes=2) as c:
            self.assertEqual(c.run("srun", "--exclusive", "-N2", "-n5", "printenv", "SLURMD_NODENAME").count("n1"), 4)
            wait_for(lambda: not c.squeue("%i"), 60, "an empty queue")
            self.assertEqual([c.running()["NodeList"] for _ in range(2)], ["n1", "n2"])

    def preempted(self, c, victims, request, settings):
        """For each setting, the places in `victims` of the jobs that `request` would preempt. Their tiers ascend."""
        jobs = [c.running(f"-pt{tier}", *each.split())["JobId"] for tier, each in enumerate(victims)]
        for lines in settings:
            c.reconfigure(*lines.split())
            said = c.try_run("sbatch", "--test-only", "-pt4", *request.split(), "--wrap=true").stderr
            yield sorted(map(jobs.index, said.partition("Preempts: ")[2].strip().split(",")))

    def test_order_of_preemption(self):
        lines = ["PreemptType=preempt/partition_prio", "PreemptMode=CANCEL",
                 *(f"PartitionName=t{tier} Nodes=ALL PriorityTier={tier + 1}" for tier in range(5))]
        for option, shape, victims, request, usual, changed in (
                ("reorder_count=0", {"cpus": 8}, ("-n1", "-n1", "-n3", "-n3"), "-n6", [2, 3], [0, 1, 2, 3]),
                ("strict_order", {"nodes": 2}, ("-wn1", "-wn2", "-N2", "-N2 -c2"), "-N2 -c3", [2, 3], [0, 1, 3])):
            settings = ("", "SchedulerParameters=preempt_" + option,
                        "SchedulerParameters=bf_continue PreemptParameters=" + option)
            with self.subTest(option), Configured(*lines, release="24.11", **shape) as c:
                self.assertEqual(list(self.preempted(c, victims, request, settings)), [usual, changed, changed])

    def test_backfill_allows_for_the_boot_time(self):
        helpers = "Feature=a,b Helper={dir}/etc/helper\nBootTime="
        with Configured("NodeFeaturesPlugins=node_features/helpers", "RebootProgram=/bin/true", nodes=2,
                        scripts={"helper": "echo a"}, files={"helpers.conf": helpers + "3000"}) as c:
            c.running("--exclusive", "-t60")
            c.wait_reason(c.submit("--exclusive", "-N2", "-t60"), "Resources")
            longer, shorter = (c.submit("-Cb", "--exclusive", limit) for limit in ("-t30", "-t5"))
            c.wait_state(shorter, "CONFIGURING", seconds=60)
            self.assertEqual(c.state(longer), "PENDING")

    def test_weight_and_limits_of_partitions(self):
        with Configured("PartitionName=far Nodes=ALL AllocNodes=elsewhere", "SuspendProgram=/bin/true",
                        "PartitionName=once Nodes=n1 MaxCPUsPerSocket=1 PowerDownOnIdle=yes", "SuspendTime=3000",
                        "ResumeProgram=/bin/true", nodes=2, release="24.11") as c:
            c.run("sed", "-i", "s/^NodeName=n1 /&Weight=9 /", c.conf)
            c.reconfigure()
            self.assertEqual(c.running()["NodeList"], "n2")
            self.assertIn("denied", c.refused("sbatch", "-pfar", "--wrap=true"))
            c.refused("sbatch", "-ponce", "-n3", "--wrap=true")
            c.wait_end(c.submit("-ponce", "-n2"), 60)
            wait_for(lambda: "_DOWN" in c.node("n1")["State"], 60, "PowerDownOnIdle")

    def test_whole_nodes_that_share_by_memory(self):
        with Configured("SelectType=select/linear", "SelectTypeParameters=CR_Memory",
                        "PartitionName=p Nodes=ALL Default=yes OverSubscribe=FORCE") as c:
            self.assertEqual([c.running("--mem=7000")["NumCPUs"] for _ in range(2)], ["4"] * 2)
            c.wait_reason(c.submit("--mem=7000"), "Resources")

    def test_labels_that_do_not_select_nodes(self):
        with Configured("MCSPlugin=mcs/user", "MCSParameters=enforced,noselect") as c:
            for user in "daemon", "nobody":
                c.running("--exclusive=mcs", user=user)

    def test_no_requeue_overrides_exit_codes(self):
        with Configured("RequeueExit=3", "RequeueExitHold=4", "JobRequeue=0", release="24.11") as c:
            for code in 3, 4:
                self.assertEqual(c.wait_state(c.submit(script=f"exit {code}"), "FAILED")["Restarts"], "0")
            c.wait_state(c.submit("--requeue", script="exit 4"), "SPECIAL_EXIT")

    def test_unknown_preferred_feature(self):
        for release in "22.05", "24.11":
            with Configured("SchedulerParameters=ignore_prefer_validation", release=release) as c:
                self.assertEqual(c.running("--prefer=unknown")["NodeList"], "n1")

    def test_free_labels_select_nodes(self):
        with Configured("MCSPlugin=mcs/label", "MCSParameters=enforced,select", release="24.11") as c:
            for _ in range(2):
                c.running("--mcs-label=A")
            c.wait_reason(c.submit("--mcs-label=B"), "Resources")

    def test_one_partition_that_allows_the_group_is_enough(self):
        with Configured("EnforcePartLimits=ANY", "PartitionName=staff Nodes=ALL AllowGroups=root",
                        "PartitionName=open Nodes=ALL Default=yes", release="24.11") as c:
            self.assertEqual(c.running("-pstaff,open", user="daemon")["Partition"], "open")

    def test_link_speed(self):
        with Configured("TopologyPlugin=topology/tree",
                        files={"topology.conf": "SwitchName=s Nodes=n1 LinkSpeed=7"}) as c:
            self.assertIn("LinkSpeed=7", c.run("scontrol", "show", "topology"))

    def test_builtin_scheduler_does_not_backfill(self):
        with Configured("SchedulerType=sched/builtin") as c:
            c.running("-t60")
            c.submit("-n4", "-t60")
            c.wait_reason(c.submit("-t1"), "Priority")

    def test_exclusive_blocks_of_a_partitions_topology(self):
        topologies = ("- {topology: plain, cluster_default: true, flat: true}\n- topology: racks\n  block: "
                      "{block_sizes: [2], blocks: [{block: a, nodes: 'n[1-2]'}, {block: b, nodes: 'n[3-4]'}]}\n")
        with Configured("PartitionName=p Nodes=ALL Default=yes Topology=racks ExclusiveTopo=yes",
                        "PartitionName=whole Nodes=ALL Exclusive=NODE", nodes=4,
                        files={"topology.yaml": topologies}, release="26.05") as c:
            self.assertEqual(c.wait_end(c.submit("-pwhole"), 60)["NumCPUs"], "4")
            self.assertCountEqual([c.running()["NodeList"] for _ in range(2)], ["n1", "n3"])

    def test_anchors_of_a_torus(self):
        torus = ("- topology: t\n  torus3d:\n    toruses:\n    - {name: a, dims: {x: 4, y: 1, z: 1}, nodes: 'n[1-4]', "
                 "placements: [{dims: {x: 2, y: 1, z: 1}, anchor_seed: {x: 1, y: 0, z: 0}, "
                 "anchor_spacing: {x: 4, y: 1, z: 1}}]}\n")
        with Configured(files={"topology.yaml": torus}, nodes=4, release="26.05") as c:
            self.assertEqual(c.running("-N2", "--exclusive")["NodeList"], "n[2-3]")
            second = c.submit("-N2", "--exclusive")
            wait_for(lambda: "topology" in c.squeue("%r", "-j", second)[0][0], 60, "the reason")

    def test_running_jobs_keep_priority_factors(self):
        with Configured("PriorityType=priority/multifactor", "PriorityWeightPartition=10",
                        "PriorityFlags=CALCULATE_RUNNING,NO_NORMAL_ALL",
                        "PartitionName=p Nodes=ALL Default=yes Priority=7") as c:
            self.assertEqual(c.run("sprio", "-ho%Y", "-j", c.running()["JobId"]).split(), ["70"])

    def test_time_slices_are_logged(self):
        with Configured("PreemptMode=GANG", "DebugFlags=Gang",
                        "PartitionName=p Nodes=ALL Default=yes Shared=FORCE") as c:
            c.running("-n4")
            c.wait_state(c.submit("-n4", script=c.gate("end")), "SUSPENDED")
            c.wait_log("slurmctld", " trace.turn ")


if __name__ == "__main__":
    main()
