"""Settings that change how a topology places jobs and orders tasks."""

import unittest

from harness.configured import Configured
from harness.slurm_site import main

TOPOLOGIES = {
    "tree": "SwitchName=a Nodes=n[1,3]\nSwitchName=b Nodes=n[2,4]\nSwitchName=c Nodes=n[5-6]\n"
            "SwitchName=top Switches=a,b,c\n",
    "block": "BlockName=a Nodes=n[1,3]\nBlockName=b Nodes=n[2,4]\nBlockSizes=2,4\n"}


def site(plugin, setting):
    return Configured("TopologyPlugin=topology/" + plugin, setting, nodes=6,
                      files={"topology.conf": TOPOLOGIES[plugin]}, release="26.05")


class TopologyParameters(unittest.TestCase):
    def test_order_of_tasks(self):
        for plugin, setting, block, cyclic in (
                ("tree", "", "1324", "1234"),
                ("tree", "SelectTypeParameters=CR_Core,CR_NO_DIST_TOPO_BLOCK", "1234", "1234"),
                ("tree", "TopologyParam=SwitchAsNodeRank", "1324", "1324"),
                ("block", "TopologyParam=BlockAsNodeRank", "1324", "1324")):
            with self.subTest(setting), site(plugin, setting) as c:
                for distribution, nodes in ("block", block), ("cyclic", cyclic):
                    lines = c.run("srun", "-lwn[1-4]", "-m" + distribution, "printenv", "SLURMD_NODENAME").splitlines()
                    self.assertEqual("".join(line[-1] for line in sorted(lines)), nodes, distribution)

    def test_dragonfly(self):
        with site("tree", "TopologyParam=Dragonfly") as c:
            for size, nodes in ("-N2", "n[1,3]"), ("-N3", "n[1-2,5]"), ("-n12", "n[1-2,5]"):
                self.assertEqual(c.wait_end(c.submit(size))["NodeList"], nodes, size)


if __name__ == "__main__":
    main()
