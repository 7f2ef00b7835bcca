"""Requests that want the same things come in the same moment, as from a node with many processors."""

import contextlib
import os
import re
import signal
import socket
import struct
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import frames
from harness.cluster import REAL, Cluster, ClusterTest, main

CPUS = 2 * 256
MORE = 40


class AtOnce(ClusterTest):
    nodes = 2

    def ask_all(self, kind, bodies, **how):
        """Of the controllers in turn. Returns the kinds of the answers."""
        with open(self.c.conf) as conf:
            hosts = re.findall(r"^SlurmctldHost=.*\((.*)\)", conf.read(), re.M)
        port = int(frames.setting(self.c, "SlurmctldPort"))
        requests = [frames.frame(self.c, kind, body, **how) for body in bodies]
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(socket.create_connection((hosts[at % len(hosts)], port), timeout=120))
                           for at in range(len(requests))]
            for connection, request in zip(connections, requests, strict=True):
                connection.sendall(request)
            return [struct.unpack_from(">H", frames.receive(each), 4)[0] for each in connections]


class Steps(AtOnce):
    extra = "NodeName=DEFAULT CPUs=256 CoresPerSocket=256 RealMemory=262144\n"

    def steps(self):
        """Numbers and nodes of those that run."""
        listed = [line.split() for line in self.c.run("squeue", "-hs", "-o", "%i %N").splitlines()]
        return {int(step[0].split(".")[1]): step[1] for step in listed if step[0].split(".")[1].isdigit()}

    def test_each_cpu_gets_one_and_the_rest_wait(self):
        nobody = self.enterContext(socket.socket())
        nobody.bind(("", 0))
        said = self.c.try_run("salloc", "--no-shell", "-N2", "--exclusive").stderr
        job = int(re.search(r"allocation (\d+)", said)[1])

        def made(sruns):
            bodies = [frames.step_of_one_cpu(job, srun, nobody.getsockname()[1]) for srun in sruns]
            return self.ask_all(frames.REQUEST_JOB_STEP_CREATE, bodies).count(frames.RESPONSE_JOB_STEP_CREATE)

        self.assertEqual(made(range(CPUS + MORE)), CPUS)
        steps = self.steps()
        self.assertEqual(sorted(steps.values()), ["n1"] * 256 + ["n2"] * 256)
        if not REAL:  # slurmctld gives numbers to those that wait, too
            self.assertEqual(sorted(steps), list(range(CPUS)))

        self.ask_all(frames.REQUEST_STEP_COMPLETE, [frames.end_of_step(job, step) for step in list(steps)[::64]])
        self.assertEqual(made(range(1000, 1000 + MORE)), CPUS // 64, "as many as have ended")


class StepsAtThreeControllers(Steps):
    @staticmethod
    def cluster_type(nodes, extra):
        return Cluster(nodes, extra, controllers=3)


class Reservations(ClusterTest):
    nodes = 12

    def test_each_gets_a_node(self):
        def create(number):
            return self.c.try_run("scontrol", "create", "reservation", f"reservationname=r{number}", "users=root",
                                  "starttime=now", "duration=5", "nodecnt=1").stderr

        controller = self.c.pid("flurmctld")
        with ThreadPoolExecutor(self.nodes) as pool:
            os.kill(controller, signal.SIGSTOP)
            try:
                complaints = pool.map(create, range(self.nodes))
                time.sleep(2)  # until they have asked
            finally:
                os.kill(controller, signal.SIGCONT)
        self.assertEqual(set(complaints), {""})
        nodes = re.findall(r"\bNodes=(\S+)", self.c.run("scontrol", "show", "reservation"))
        self.assertEqual(len(set(nodes)), self.nodes, nodes)


@unittest.skipIf(REAL, "a request of 23.02")
class NodesThatStayOn(AtOnce):
    extra = ("SuspendProgram=/bin/true\nResumeProgram=/bin/true\nSuspendTime=3000\n"
             "NodeName=c[1-300] NodeAddr=127.0.0.9 State=CLOUD\n")

    def test_each_adds_itself(self):
        bodies = [frames.packed(f"c{number}") + struct.pack(">I", 1) for number in range(1, 301)]  # UPDATE_ADD
        self.ask_all(1025, bodies, version=39 << 8)  # REQUEST_SET_SUSPEND_EXC_NODES
        self.assertEqual(re.findall(r"SuspendExcNodes += (.*)", self.c.run("scontrol", "show", "config")), ["c[1-300]"])


if __name__ == "__main__":
    main()
