"""A cluster whose nodes c1, c2, … are in a cloud. Its programs only write down what they are asked; the test starts and
stops the machines, each of which is a node daemon."""

import os
import socket
import subprocess

from harness.cluster import Cluster, wait_for

PROGRAM = """#!/bin/sh
cd "${0%/*}/work"
[ -z "$SLURM_RESUME_FILE" ] || cat "$SLURM_RESUME_FILE" > resume.json
echo "${0##*/}" $(scontrol show hostnames "$1") >> calls
while [ -e hang ]; do sleep 0.1; done
"""


class Cloud(Cluster):
    def __init__(self, count, extra, node="", real=False):
        super().__init__(1, extra, real=real)
        self.machines = {}
        self.held = []
        lines = ["SuspendExcNodes=n1", "PrivateData=cloud"]
        for name in ("Resume", "Suspend", "ResumeFail"):
            with open(f"{self.folder}/{name}", "w") as file:
                file.write(PROGRAM)
            os.chmod(file.name, 0o755)
            lines.append(f"{name}Program={file.name}")
        for number in range(1, count + 1):
            # Bound but not listening: nobody else is given the port, and the node's daemon can still take it.
            self.held.append(held := socket.socket())
            held.bind(("127.0.0.1", 0))
            held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            lines.append(f"NodeName=c{number} NodeHostname=localhost NodeAddr=127.0.0.9 Port={held.getsockname()[1]} "
                         f"State=CLOUD {node}")
        with open(self.extra, "a") as file:
            file.write("\n".join(lines) + "\n")

    def __exit__(self, *_):
        for name in list(self.machines):
            self.halt(name)
        super().__exit__()
        for held in self.held:
            held.close()

    def boot(self, name, emulated=False):
        if name not in self.machines:
            how = ["--emulate", name] if emulated else ["-b", "-N", name]
            self.machines[name] = subprocess.Popen([self.node_program(), "-D", "-f", self.conf, *how],
                                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def halt(self, name):
        if machine := self.machines.pop(name, None):
            machine.kill()
            machine.wait()

    def calls(self):
        """[("Resume", "c1"), …] so far."""
        lines = self.read("calls").split("\n")[:-1] if os.path.exists(self.work + "/calls") else []
        return [(words[0], name) for words in map(str.split, lines) for name in words[1:]]

    def wait_call(self, program, name, times=1):
        try:
            wait_for(lambda: self.calls().count((program, name)) >= times, 60, f"{program}Program for {name}")
        except AssertionError as error:
            raise AssertionError(f"{'Slurm' if self.real else 'FLURM'}: {error}\n{self.node(name)}") from None

    def wait_node(self, name, flag):
        """Waits until the node's state has the flag; returns its record."""
        return wait_for(lambda: flag in (node := self.node(name))["State"].split("+") and node, 60, f"{name} {flag}")

    def set_node(self, name, *words):
        self.run("scontrol", "update", f"nodename={name}", *words)
