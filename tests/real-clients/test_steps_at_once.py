"""Hundreds of sruns of one job ask for their steps in the same moment, as from a node with many processors."""

import contextlib
import re
import socket
import struct

import frames
from cluster import REAL, Cluster, ClusterTest, main

CPUS = 2 * 256
MORE = 40


class AtOnce(ClusterTest):
    nodes = 2
    extra = "NodeName=DEFAULT CPUs=256 CoresPerSocket=256 RealMemory=262144\n"

    def ask_all(self, kind, bodies):
        """Of the controllers in turn. Returns the kinds of the answers."""
        with open(self.c.conf) as conf:
            hosts = re.findall(r"^SlurmctldHost=.*\((.*)\)", conf.read(), re.M)
        port = int(frames.setting(self.c, "SlurmctldPort"))
        requests = [frames.frame(self.c, kind, body) for body in bodies]
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(socket.create_connection((hosts[at % len(hosts)], port), timeout=120))
                           for at in range(len(requests))]
            for connection, request in zip(connections, requests, strict=True):
                connection.sendall(request)
            return [struct.unpack_from(">H", frames.receive(each), 4)[0] for each in connections]

    def steps(self):
        """Numbers and nodes of those that run."""
        listed = [line.split() for line in self.c.run("squeue", "-hs", "-o", "%i %N").splitlines()]
        return {int(step[0].split(".")[1]): step[1] for step in listed if step[0].split(".")[1].isdigit()}

    def test_each_cpu_gets_one_and_the_rest_wait(self):
        nobody = self.enterContext(socket.socket())
        nobody.bind(("", 0))
        job = int(re.search(r"allocation (\d+)", self.c.try_run("salloc", "--no-shell", "-N2", "--exclusive").stderr)[1])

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


class AtThreeControllers(AtOnce):
    @staticmethod
    def cluster_type(nodes, extra):
        return Cluster(nodes, extra, controllers=3)


if __name__ == "__main__":
    main()
