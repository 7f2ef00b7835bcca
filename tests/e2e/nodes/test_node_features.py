"""NodeFeaturesPlugins=node_features/helpers and PowerAction: nodes are rebooted for the features that jobs ask for."""

import os
import shutil
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness.cloud import Cloud
from harness.cluster import Cluster, is_root, kill, main, wait_for

# Tells or sets what stands in a file of its own name; fails where there is NAME.fails, and forgets with NAME.deaf.
HELPER = """#!/bin/sh
if [ $# = 0 ]; then cat "$0.now"; echo nonsense; exit; fi
[ ! -e "$0.fails" ] || exit 1
[ -e "$0.deaf" ] || echo "$1" > "$0.now"
"""
RECORDER = '#!/bin/sh\necho "$@" $SLURM_NODE_NAME >> "${0%/*}/work/calls"\n'


def write(path, text):
    with open(path, "w") as file:
        file.write(text)
    os.chmod(path, 0o755 if text.startswith("#!") else 0o666)


def add_helpers(c, conf, extra="RebootProgram=HERE/record\n"):
    os.makedirs(c.dir + "/etc")
    for name, now in (("numa", "nps1"), ("mig", "mig=off")):
        write(f"{c.folder}/{name}", HELPER)
        write(f"{c.folder}/{name}.now", now + "\n")
    write(c.folder + "/record", RECORDER)
    write(c.work + "/calls", "")
    write(c.dir + "/etc/helpers.conf", conf.replace("HERE", c.folder))
    os.chmod(c.dir + "/etc/helpers.conf", 0o644)
    with open(c.extra, "a") as file:
        file.write("NodeFeaturesPlugins=node_features/helpers\n" + extra.replace("HERE", c.folder))


def features(c, name="n1"):
    node = c.node(name)
    return sorted(node["AvailableFeatures"].split(",")), sorted(node["ActiveFeatures"].split(","))


class Helped(Cluster):
    def __init__(self, conf, *extra, nodes=1, real=False):
        super().__init__(nodes, "NodeName=DEFAULT Features=fixed\n", real=real)
        add_helpers(self, conf, *extra)
        self.daemon = None

    def __exit__(self, *_):
        self.halt()
        super().__exit__()

    def halt(self):
        if self.daemon:
            self.daemon.kill()
            self.daemon.wait()

    def reboot(self):
        if not self.daemon:
            kill(self.pid("n1"))
        self.halt()
        self.daemon = subprocess.Popen([self.node_program(), "-D", "-b", "-f", self.conf, "-N", "n1"],
                                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


class WithActions(Cloud):
    """Clients of 22.05 do not take PowerAction lines, so they keep the slurm.conf that there was."""

    before = None

    def add_actions(self, lines):
        self.before = shutil.copy(self.conf, self.folder)
        with open(self.conf, "a") as file:
            file.write(lines.replace("HERE", self.folder))
        self.run("scontrol", "reconfigure")

    def try_run(self, *argv, **options):
        return super().try_run(*argv, env={"SLURM_CONF": self.before or self.conf}, **options)


NUMA = "Feature=nps1 Helper=HERE/numa\nFeature=nps2 Helper=HERE/numa\nMutuallyExclusive=nps1,nps2\n"


def change_of_features(real):
    """What is to be seen, step by step."""
    with Helped(NUMA + "AllowUserBoot=root\n", real=real) as c:
        wait_for(lambda: "nps2" in features(c)[0], 60, "the features of the helper")
        seen = {"at first": features(c), "active": c.wait_end(c.submit("-C", "nps1&fixed"))["JobState"]}
        for wish in ("nps1&nps2", "[nps1|nps2]", "nps2*1", "nps4"):
            seen[wish] = c.refused("sbatch", "-C", wish, "--wrap", "true")
        seen["not allowed"] = c.refused("sbatch", "-C", "nps2", "--wrap", "true", user="nobody").splitlines()[-1]
        seen["no calls"] = c.read("calls")
        job = c.submit("-C", "nps2&fixed", "-o", "out", "--wrap", f"cat {c.folder}/numa.now")
        c.wait_text("calls", "\n")
        seen["rebooting"] = c.state(job), c.read("../numa.now")
        before = c.node("n1")["SlurmdStartTime"]
        c.reboot()
        wait_for(lambda: c.node("n1")["SlurmdStartTime"] != before or c.state(job) != "CONFIGURING", 60, "the node")
        seen["afterwards"] = features(c)
        if not real:  # Slurm looks at jobs that are configuring every 30 s
            assert (c.wait_end(job)["JobState"], c.read("out")) == ("COMPLETED", "nps2\n")
            c.run("scontrol", "reconfigure")
            assert (seen["afterwards"], c.read("calls")) == (features(c), "nps2 n1\n")
        return seen


class NodeFeatures(unittest.TestCase):
    maxDiff = None

    @unittest.skipUnless(is_root() and os.path.exists("/usr/sbin/slurmctld"), "needs root and Debian's slurmctld")
    def test_as_slurm(self):
        with ThreadPoolExecutor() as pool:
            self.assertEqual(*pool.map(change_of_features, (True, False)), "Slurm's is the first")

    def test_rebootless_features_a_delay_and_helpers_that_fail(self):
        conf = "NodeName=n2 Feature=mig=on,mig=off Helper=HERE/mig Flags=rebootless\n"
        # With ReturnToService=2, any further registration would end the DOWN state that is expected below.
        with Helped(conf, "SchedulerParameters=delay_boot=60\nReturnToService=1\n", nodes=2) as c:
            wait_for(lambda: features(c, "n2") == (["fixed", "mig=off", "mig=on"], ["fixed", "mig=off"]), 60, "n2")
            self.assertEqual((["fixed"], ["fixed"]), features(c, "n1"))
            job = c.submit("-C", "mig=on")
            c.wait_reason(job, "Resources")
            self.assertEqual("01:00:00", c.job(job)["DelayBoot"])
            self.assertEqual("n2", c.wait_end(c.submit("-C", "mig=on|mig=off"))["NodeList"])
            self.assertEqual(["fixed", "mig=off"], features(c, "n2")[1])
            c.run("scontrol", "update", "jobid=" + job, "delayboot=0")
            self.assertEqual("COMPLETED", c.wait_end(job)["JobState"])
            self.assertEqual(["fixed", "mig=on"], features(c, "n2")[1])
            for fault in ("deaf", "fails"):
                write(f"{c.folder}/mig.{fault}", "")
                job = c.submit("-C", "mig=off", "--delay-boot=0", "--no-requeue")
                self.assertEqual("NODE_FAIL", c.wait_end(job)["JobState"])
                self.assertEqual("down Failed to set node feature(s): 'mig=off'\n",
                                 c.run("sinfo", "-hn", "n2", "-o", "%t %E"))
                c.run("scontrol", "update", "nodename=n2", "state=resume")

    def test_reboots_from_the_controller(self):
        c = Cluster(2, "SlurmctldParameters=reboot_from_controller\n")
        write(c.folder + "/record", RECORDER)
        write(c.work + "/calls", "")
        with open(c.extra, "a") as file:
            file.write(f"RebootProgram={c.folder}/record\n")
        with c:
            c.run("scontrol", "reboot", "n2")
            c.wait_text("calls", "\n")
            self.assertEqual("n2\n", c.read("calls"))
            self.assertIn("REBOOT_ISSUED", c.node("n2")["State"])

    def test_a_node_that_is_off_and_power_actions(self):
        c = WithActions(1, "SuspendTime=3000\nResumeTimeout=3000\n", "Features=nps1,nps2")
        add_helpers(c, "NodeName=c1 Feature=nps1,nps2 Helper=HERE/numa\n", "")
        with c:
            c.add_actions('PowerAction=on Location=slurmctld Program="HERE/record switch on"\nResumeProgram=ON\n'
                          'PowerAction=off Location=slurmd Program="HERE/record halt"\nSuspendProgram=off\n'
                          'PowerAction=reset Location=slurmctld Program="HERE/record reset"\nRebootProgram=reset\n')
            job = c.submit("-C", "nps2")
            c.wait_text("calls", "switch on c1\n")
            c.boot("c1")
            c.wait_text("calls", "reset c1 nps2\n")
            self.assertEqual("CONFIGURING", c.state(job))
            c.halt("c1")
            write(c.folder + "/numa.now", "nps2\n")
            c.boot("c1")
            self.assertEqual("COMPLETED", c.wait_end(job)["JobState"])
            c.set_node("c1", "state=power_down")
            c.wait_text("calls", "halt")
            self.assertEqual("switch on c1\nreset c1 nps2\nhalt c1 c1\n", c.read("calls"))

    def test_without_a_reboot_program_a_cloud_node_is_powered_up_for_features(self):
        c = Cloud(1, "SuspendTime=3000\nResumeTimeout=3000\nSuspendTimeout=1\n", "Features=nps1,nps2")
        add_helpers(c, "NodeName=c1 Feature=nps1,nps2 Helper=/bin/true\n", "")
        with c:
            first = c.submit("-C", "nps1")
            c.wait_call("Resume", "c1")
            c.boot("c1")
            self.assertEqual("COMPLETED", c.wait_end(first)["JobState"])
            second = c.submit("-C", "nps2")
            c.wait_reason(second, "Resources")
            c.set_node("c1", "state=power_down")
            c.halt("c1")
            c.wait_call("Resume", "c1", 2)
            c.boot("c1")
            self.assertEqual("COMPLETED", c.wait_end(second)["JobState"])


if __name__ == "__main__":
    main()
