"""Nodes that are switched on for jobs and off when idle; compared with Debian's slurmctld and slurmd."""

import json
import os
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness.cloud import Cloud
from harness.cluster import is_root, kill, main, wait_for
from harness.slurm_site import RELEASE

# Nothing happens by time, except where a partition says so.
PATIENT = "SuspendTime=3000\nSuspendTimeout=3000\nResumeTimeout=3000\nSlurmctldParameters=power_save_interval=1"


def life_of_nodes(real):
    """What is to be seen, step by step."""
    extra = (PATIENT + "\nPartitionName=brief Nodes=c2 SuspendTime=1 SuspendTimeout=1\n"
             "PartitionName=hasty Nodes=c3 ResumeTimeout=10\n")
    with Cloud(3, extra, real=real) as c:
        seen = {"at first": c.wait_node("c1", "IDLE")["State"]}
        # Current Slurm leaves the variable unset. FLURM sets it to (null) for older scripts.
        script = 'echo "${SLURM_NODE_ALIASES-(null)}"; sleep 1000'
        job = c.submit("-w", "c1", "--exclusive", "-o", "out", script=script)
        c.wait_call("Resume", "c1")
        told = json.loads(c.read("resume.json"))
        seen["file"] = told["all_nodes_resume"], [(each["job_id"], each["nodes_resume"]) for each in told["jobs"]]
        seen["booting"] = c.node("c1")["State"], c.state(job)
        c.set_node("c1", "nodeaddr=127.0.0.1")
        c.boot("c1")

        c.set_node("c2", "state=power_up")
        c.wait_call("Resume", "c2")
        seen["asked up"] = c.node("c2")["State"]
        c.boot("c2")
        lost = c.submit("-w", "c3", "--no-requeue")
        failed = c.wait_node("c3", "DOWN")
        seen["no boot"] = "POWERED_DOWN" in failed["State"], failed["Reason"].split(" [")[0]
        seen["its job"] = c.wait_end(lost)["JobState"]
        c.wait_call("ResumeFail", "c3")
        c.wait_call("Suspend", "c2")
        c.halt("c2")
        seen["idle too long"] = c.wait_node("c2", "POWERED_DOWN")["State"]

        c.wait_text("out", "\n", 90)  # Slurm looks at jobs that are configuring every 30 s
        seen["running"] = c.node("c1")["State"], c.state(job), c.read("out")
        for word in ("power_down", "power_down_asap"):
            c.set_node("c1", f"state={word}")
            seen[word] = c.node("c1")["State"], c.state(job)
        c.set_node("c1", "state=power_down_force")
        c.wait_call("Suspend", "c1")
        c.halt("c1")
        seen["forced"] = c.node("c1")["State"], c.state(job)
        c.run("scancel", job)
        c.set_node("c1", "state=resume")
        seen["resumed"] = c.node("c1")["State"]
        seen["calls"] = sorted(c.calls())
        return seen


class PowerSaving(unittest.TestCase):
    maxDiff = None

    @unittest.skipUnless(is_root() and os.path.exists("/usr/sbin/slurmctld"), "needs root and Debian's slurmctld")
    def test_as_slurm(self):
        with ThreadPoolExecutor() as pool:
            self.assertEqual(*pool.map(life_of_nodes, (True, False)), "Slurm's is the first")

    def test_a_daemon_that_reports_a_boot_replaces_the_running_one(self):
        with Cloud(1, PATIENT + ",cloud_reg_addrs\n") as c:
            job = c.submit("-wc1")
            c.wait_call("Resume", "c1")
            c.boot("c1")
            c.wait_end(job)
            old = c.machines["old"] = c.machines.pop("c1")
            c.boot("c1")
            self.assertEqual(old.wait(60), 0)
            self.assertEqual(c.wait_end(c.submit("-wc1"))["JobState"], "COMPLETED")

    def test_machines_with_gpus_at_addresses_of_their_own(self):
        c = Cloud(2, PATIENT + ",cloud_reg_addrs,idle_on_node_suspend\nGresTypes=gpu\n", "Gres=gpu:2")
        os.makedirs(c.dir + "/etc")
        with open(c.dir + "/etc/gres.conf", "w") as file:
            file.write("NodeName=c[1-2] Name=gpu File=/dev/null\nNodeName=c[1-2] Name=gpu File=/dev/zero\n")
        with ThreadPoolExecutor() as pool, c:
            script = "echo $CUDA_VISIBLE_DEVICES; sleep 1000"
            jobs = [c.submit("-w", "c2", "--gpus=1", "-o", "%j", script=script) for _ in range(2)]
            srun = pool.submit(c.run, "srun", "-w", "c2", "sh", "-c", "echo $SLURMD_NODENAME $SLURM_NODE_ALIASES")
            wait_for(lambda: c.squeue("%T") == [["CONFIGURING"]] * 3, 60, "three jobs on c2")
            c.wait_call("Resume", "c2")
            c.boot("c2")
            # Since 23.11, srun asks the controller for the address.
            self.assertRegex(srun.result(), r"^c2 c2:\[127\.0\.0\.1\]:" if RELEASE == "22.05" else "^c2\n$")
            for job in jobs:
                c.wait_text(job, "\n")
            self.assertEqual(["0\n", "1\n"], [c.read(job) for job in jobs])
            c.run("scancel", *jobs)
            c.run("scontrol", "reconfigure")
            self.assertEqual("127.0.0.1", c.wait_node("c2", "IDLE")["NodeAddr"])

            c.set_node("c2", "weight=100")
            self.assertEqual("c2", c.wait_end(c.submit("--gpus=1"))["NodeList"], "it is on, and c1 is not")
            c.set_node("c2", "state=down", "reason=broken")
            c.set_node("c2", "state=power_down")
            self.assertEqual("IDLE+CLOUD+POWERING_DOWN", c.wait_node("c2", "POWERING_DOWN")["State"])
            c.halt("c2")
            c.set_node("c2", "state=resume")
            self.assertEqual("127.0.0.9", c.node("c2")["NodeAddr"])

    def test_a_program_that_was_cut_short_runs_again_for_nodes_that_are_not_there(self):
        with Cloud(2, PATIENT + ",cloud_dns\n") as c:
            open(c.work + "/hang", "w").close()
            job = c.submit("-N2", "-w", "c[1-2]", "-o", "out", script="echo $SLURM_NODE_ALIASES")
            c.wait_call("Resume", "c2")
            c.boot("c1")
            wait_for(lambda: "POWERING_UP" not in c.node("c1")["State"], 60, "c1")
            kill(c.pid("flurmctld"))
            os.remove(c.work + "/hang")
            c.up()
            c.wait_call("Resume", "c2", times=2)
            self.assertEqual((1, "CONFIGURING"), (c.calls().count(("Resume", "c1")), c.state(job)))
            c.boot("c2")
            self.assertEqual(("COMPLETED", "(null)\n"), (c.wait_end(job)["JobState"], c.read("out")))

    def test_an_outage_does_not_count_towards_resume_timeout(self):
        timeout = 8
        with Cloud(1, PATIENT + f"\nPartitionName=hasty Nodes=c1 ResumeTimeout={timeout}\n") as c:
            job = c.submit("-wc1", "--no-requeue")
            c.wait_call("Resume", "c1")
            time.sleep(1)  # a program that is cut short would run again
            kill(c.pid("flurmctld"))
            time.sleep(timeout)
            restarted = time.monotonic()
            c.up()
            self.assertEqual(c.wait_end(job)["JobState"], "NODE_FAIL")
            self.assertGreater(time.monotonic() - restarted, timeout - 1)


if __name__ == "__main__":
    main()
