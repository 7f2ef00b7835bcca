"""Node sets, hostlist functions, ResumeAfter, forced reboots, extra constraints and the topology of single nodes."""

import unittest

from harness.cluster import wait_for
from harness.side_by_side import only_flurm, since, site_of_variant
from harness.slurm_site import main

CONF = """MaxNodeCount=5
TreeWidth=65533
NodeSet=late Feature=late
NodeSet=pair Nodes=n[2-3]
PartitionName=late Nodes=n1,late
ReturnToService=0
RebootProgram=/bin/true
SchedulerParameters=extra_constraints,batch_sched_delay=0,sched_interval=1"""
TOPOLOGIES = """- topology: tree
  cluster_default: true
  tree:
    switches:
      - {switch: root, children: "s[1-2]"}
      - {switch: s1, nodes: "n[1-2]"}
      - {switch: s2, nodes: n3}
- topology: blocks
  block:
    block_sizes: [2]
    blocks:
      - {block: b1, nodes: "n[1-2]"}
      - {block: b2, nodes: n3}
"""


class NodeUpdates(unittest.TestCase):
    def setUp(self):
        site = site_of_variant(gpus=0, extra=CONF)
        if site.release >= "25.05":
            site.write("topology.yaml", TOPOLOGIES)
        self.site = self.enterContext(site)

    def scontrol(self, words):
        return self.site.run("scontrol", *words.split())

    def create(self, words):
        return self.site.try_run("scontrol", "create", *words.split(), "nodeaddr=127.0.0.1", "state=cloud").stderr

    def test_a_new_node_joins_its_node_sets(self):
        self.scontrol("create partitionname=made nodes=late,pair")
        self.assertEqual(self.create("nodename=d1 feature=late") + self.create("nodename=d2"), "")
        self.assertEqual(self.site.partition("made")["Nodes"], "d1,n[2-3]")
        self.assertEqual(self.site.partition("late")["Nodes"], "d1,n1")
        self.scontrol("reconfigure")
        self.assertEqual(self.site.partition("late")["Nodes"], "d1,n1")
        self.assertIn("node table is full", self.create("nodename=d3"))

    def test_node_sets_in_commands(self):
        self.scontrol("update nodename=pair state=drain reason=test")
        self.assertEqual(self.site.run("sinfo", "-htdrain", "-o%N"), "n[2-3]\n")

    @only_flurm  # Slurm rejects a host with several nodes
    def test_host_names_in_commands(self):
        self.scontrol("create partitionname=host nodes=" + self.site.node("n1")["NodeHostName"])
        self.assertEqual(self.site.partition("host")["TotalNodes"], "1")

    def test_resume_after(self):
        self.scontrol("update nodename=n[2-3] state=drain reason=test resumeafter=3600")
        self.scontrol("update nodename=n3 state=drain reason=test resumeafter=-1")
        self.scontrol("update nodename=n1 state=drain reason=test resumeafter=1")
        wait_for(lambda: self.site.node("n1")["State"] == "IDLE", 90, "the resumption")
        self.assertEqual([self.site.node(name)["ResumeAfterTime"] == "None" for name in self.site.names],
                         [True, False, True])
        self.scontrol("update nodename=n2 state=down reason=test")
        self.assertEqual(self.site.node("n2")["ResumeAfterTime"], "None")

    def test_extra_constraints(self):
        self.scontrol('update nodename=n2 extra={"size":2,"fast":false,"rack":"a"}')
        self.scontrol('update nodename=n3 extra={"size":3.5,"fast":true,"rack":"b"}')
        for extra, node in (("size<=2", "n2"), ("fast=true", "n3"), ("(size>9|rack!=a)&size=3.500001", "n3")):
            self.assertEqual(self.site.run("srun", "--extra", extra, "printenv", "SLURMD_NODENAME"), node + "\n")
        for extra in ("size", "a==1", "a=1&b=2|c=3", "(a=1", "a=1(b=2)", "()"):
            self.assertIn("extra constraints", self.site.refused("sbatch", "--extra", extra, "--wrap=true"))
        job = self.site.submit("--extra=size=7", "--wrap=true")
        wait_for(lambda: self.site.job(job)["Reason"] != "None", 30, "a reason")
        self.scontrol('update nodename=n2 extra={"size":7}')
        self.site.wait_state(job, "COMPLETED")
        self.assertEqual(self.site.job(job)["NodeList"], "n2")

    @since("26.05")
    def test_forced_reboot(self):
        job = self.site.submit("-wn1", "--no-requeue", "--wrap=sleep 600")
        self.site.wait_state(job, "RUNNING")
        self.scontrol("reboot force n1")
        self.site.wait_state(job, "NODE_FAIL")
        wait_for(lambda: "REBOOT_ISSUED" in self.site.node("n1")["State"], 60, "the reboot")

    @since("25.05")
    def test_topology(self):
        def hosts(function):
            return sorted(self.scontrol("show hostnames " + function).split())
        self.assertEqual(self.create("nodename=d1 feature=late topology=tree:root:new:leaf"), "")
        self.scontrol("update nodename=n2 topology=tree:s2,blocks:b2")
        self.assertEqual(hosts("switchwith{n3}"), ["n2", "n3"])
        self.assertEqual(self.site.run("salloc", "-N2", "printenv", "SLURM_JOB_NODELIST"), "n[2-3]\n")
        self.assertRegex(self.scontrol("show topology blocks"), r"BlockName=b2 .*Nodes=n\[2-3\]")
        self.scontrol("reconfigure")
        self.assertEqual(hosts("switch{new}"), ["d1"])
        self.assertEqual(hosts("feature{late},n1"), ["d1", "n1"])
        for place in ("none:s1", "tree:none", "tree:root", "blocks:b3"):
            self.assertIn("topology", self.site.refused("scontrol", "update", "nodename=n1", "topology=" + place))
        self.assertEqual(hosts("switch{s1}"), ["n1", "n2"])
        self.site.refused("scontrol", "update", "partitionname=debug", "topology=none")

    @since("25.05")
    @only_flurm
    def test_topology_of_a_node_line(self):
        with open(self.site.conf) as file:
            self.site.write("slurm.conf", file.read().replace("NodeName=n1 ", "NodeName=n1 Topology=tree:s2 "))
        self.scontrol("reconfigure")
        self.assertEqual(self.site.run("salloc", "-N2", "printenv", "SLURM_JOB_NODELIST"), "n[1,3]\n")


if __name__ == "__main__":
    main()
