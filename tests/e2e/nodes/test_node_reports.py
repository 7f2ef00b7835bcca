"""What the controller does with each field of a node's reports. The test sends them, so it knows every value."""

import os
import re
import socket
import struct
import time
import unittest

from harness import frames
from harness.cluster import Cluster, wait_for
from harness.configured import WithAccounting
from harness.frames import NO_VAL, packed
from harness.slurm_site import main

REGISTRATION, REGISTRATION_RESPONSE, CANCEL_JOB_STEP, COMPLETE_BATCH_SCRIPT = 1002, 1024, 5005, 5018
PROLOG_FAILED, KILL_OOM = 4022, 1 << 6
HARDWARE = {"cpus": 8, "boards": 1, "sockets": 2, "cores": 2, "threads": 2, "memory": 100, "disk": 10}


class Registration(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        shape = "NodeAddr=127.0.0.1 CPUs=8 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=100 TmpDisk=10"
        ports = [cls.enterClassContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(5)]
        nodes = "x1", "x2", "x3", "f1 State=FUTURE", "f2 State=FUTURE Features=blue"
        lines = "".join(f"NodeName={node} Port={port} {shape}\n" for node, port in zip(nodes, ports))
        cls.c = cls.enterClassContext(Cluster(nodes=1, extra="SlurmdParameters=\n" + lines))

    def register(self, name, status=0, host="host", conf_hash=NO_VAL, job=None, flags=0, feature=None, uptime=70,
                 **hardware):
        self.now = int(time.time())
        body = struct.pack(">2QI", self.now, self.now - 50, status)
        body += b"".join(map(packed, ("", "", host, name, "vax", "", "Ultrix")))
        body += struct.pack(">5HQI", *(HARDWARE | hardware).values()) + struct.pack(">3IQ", uptime, conf_hash, 125, 42)
        body += struct.pack(">4I", 1, job, 0, NO_VAL) if job else bytes(4)
        body += struct.pack(">HI", flags, 0) + struct.pack(">QIQI2Q", 11, 150, 12, 200, 13, 14) + packed("22.05.1")
        body += struct.pack(">B", feature is not None) + packed("") + packed(feature or "")
        return frames.ask(self.c, REGISTRATION, body)

    def test_shown_values(self):
        self.assertEqual(self.register("x1")[0], frames.RESPONSE_SLURM_RC)
        self.assertEqual(self.register("x1", flags=2)[0], REGISTRATION_RESPONSE)
        shown = self.c.run("scontrol", "show", "node", "x1", env={"SLURM_TIME_FORMAT": "%s"}).split()
        for field in ("Arch=vax", "OS=Ultrix", "Version=22.05.1", "CPULoad=1.25", "FreeMem=42", "CurrentWatts=200",
                      "AveWatts=150", f"BootTime={self.now - 70}", f"SlurmdStartTime={self.now - 50}"):
            self.assertIn(field, shown)
        _, record = frames.ask(self.c, 2040, packed("x1") + bytes(2))  # REQUEST_NODE_INFO_SINGLE
        self.assertIn(struct.pack(">QIQI2Q", 11, 150, 12, 200, 13, 14), record)

    def test_missing_hardware(self):
        for name in HARDWARE.keys() - {"boards"}:
            self.register("x2", **{name: 1})
            self.assertIn("INVALID_REG", self.c.node("x2")["State"], name)
            self.register("x2")
            self.assertNotIn("INVALID_REG", self.c.node("x2")["State"], name)

    def test_status_and_unknown_job(self):
        job = self.c.submit("--hold")  # an ID that the cluster has never issued would be another cluster's
        self.register("x3", status=PROLOG_FAILED, job=int(job))
        self.assertIn("Reason=Prolog error", self.c.run("scontrol", "show", "node", "x3"))
        wait_for(lambda: f"job.stray job_id={job} " in self.c.log("flurmctld"), 30, "the stray job in the log")

    def test_a_job_is_stray_only_if_the_node_still_has_it(self):
        with Cluster(nodes=1) as self.c:
            running = self.c.submit("--no-requeue", script="echo $$ >pid; exec sleep 600")
            self.c.wait_text("pid", "\n")
            for state in ("noresp", "down"):  # a silent node is not told to terminate its jobs
                self.c.run("scontrol", "update", "nodename=n1", "state=" + state, "reason=test")
            self.c.run("scontrol", "update", "nodename=n1", "state=resume")
            wait_for(lambda: not os.path.exists("/proc/" + self.c.read("pid").strip()), 30, "the end of the stray job")
            completed = self.c.wait_end(self.c.submit())["JobId"]
            self.register("n1", job=int(completed), cpus=1024, sockets=1024, memory=1 << 30)
            self.c.wait_state(self.c.submit(), "COMPLETED")  # not srun: the node now counts as one of 22.05
            self.assertEqual(set(re.findall(r"job.stray job_id=(\d+)", self.c.log("flurmctld"))), {running})

    def test_a_list_from_before_the_launch_loses_no_job(self):
        with Cluster(nodes=1, extra="BatchStartTimeout=1\n") as self.c:
            job = self.c.submit("--no-requeue", script="echo >up; exec sleep 600")
            self.c.wait_text("up", "\n")
            time.sleep(2)
            self.register("n1", cpus=1024, sockets=1024, memory=1 << 30, uptime=10**8)
            self.assertEqual(self.c.state(job), "RUNNING")

    def test_different_configuration(self):
        with open(self.c.conf, "a") as file:
            file.write("DebugFlags=NO_CONF_HASH\n")
        for command, name in ("reconfigure", "x1"), ("setdebugflags -NO_CONF_HASH", "x2"):
            self.c.run("scontrol", *command.split())
            self.register(name, conf_hash=1)
        self.assertEqual(wait_for(lambda: re.findall(r"config_differs node=(x\d)", self.c.log("flurmctld"))), ["x2"])

    def test_future_nodes(self):
        def assigned(host, feature="", **hardware):
            kind, body = self.register(host, host=host, flags=2, feature=feature, **hardware)
            return body[-3:-1].decode() if kind == REGISTRATION_RESPONSE else None
        self.assertEqual([assigned("a", boards=2), assigned("a", "red"), assigned("a", "blue"), assigned("b"),
                          assigned("c"), assigned("a", "blue")], [None, None, "f2", "f1", None, "f2"])
        self.register("f2", host="a", feature="blue")
        self.c.run("scontrol", "reconfigure")
        self.assertEqual(self.c.node("f2")["NodeHostName"], "a")
        self.assertIn("IDLE+DYNAMIC_FUTURE", self.c.node("f2")["State"])
        self.c.run("scontrol", "update", "node=f2", "state=future")
        self.assertEqual(assigned("c"), "f2")


class Completion(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting(nodes=2))

    def test_failed_batch_script(self):
        job = self.c.submit("-wn1", "--no-requeue", "-obatch", "--wrap=echo up; sleep 600")
        self.c.wait_text("batch", "up")
        self.addCleanup(self.c.try_run, "scontrol", "update", "node=n1", "state=resume")
        for node, state in ("n2", "RUNNING"), ("n1", "FAILED"):
            frames.ask(self.c, COMPLETE_BATCH_SCRIPT,
                       struct.pack(">B4I", 0, int(job), 0, PROLOG_FAILED, 0) + packed(node))
            self.c.wait_state(job, state)
        self.assertIn("DRAIN", self.c.node("n1")["State"])

    def test_step_out_of_memory(self):
        job = self.c.submit("-ooom", "--wrap=srun sh -c 'echo up; sleep 600'")
        self.c.wait_text("oom", "up")
        frames.ask(self.c, CANCEL_JOB_STEP, struct.pack(">5I2H", int(job), 0, NO_VAL, 0, 0, 9, KILL_OOM))
        wait_for(lambda: "OUT_OF_MEMORY" in self.c.run("sacct", "-nPostate", f"-j{job}.0"), 30, "the step's state")

    def test_usage_of_a_step(self):
        job = self.c.submit("-wn1,n2", "-n4", "-ostep", "--wrap=srun sh -c 'echo up; sleep 600'")
        self.c.wait_text("step", "up")
        usage = struct.pack(">BQIQIIQ", 1, 7, 250000, 3, 500000, 0, 900) + struct.pack(">3I", 1, 6, NO_VAL)  # fs/disk
        usage += b"".join(struct.pack(">IQ", 1, value) for value in (9, 0, 0, 5, 1, 3, 20, 9, 0, 0, 5, 1, 2, 20))
        frames.ask(self.c, frames.REQUEST_STEP_COMPLETE, struct.pack(">6I", int(job), 0, NO_VAL, 0, 1, 0) + usage)
        columns = ("UserCPU,SystemCPU,ConsumedEnergyRaw,TRESUsageInMinNode,TRESUsageInMinTask,TRESUsageOutMinNode,"
                   "TRESUsageOutMinTask")
        wait_for(lambda: "COMPLETED" in self.c.run("sacct", f"-j{job}.0"), 30, "the step's record")
        self.assertEqual(self.c.run("sacct", "-nPo" + columns, f"-j{job}.0"),
                         "00:07.250|00:03.500|900|fs/disk=n2|fs/disk=3|fs/disk=n2|fs/disk=2\n")


if __name__ == "__main__":
    main()
