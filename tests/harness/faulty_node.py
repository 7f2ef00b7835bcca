"""A site whose node n1 has a spool, a munged, a clock and programs of its own, so that a test can break them."""

import os
import pathlib
import signal
import subprocess
from unittest import mock

from harness import PROGRAMS
from harness.cluster import copy_program, wait_for
from harness.configured import ConfiguredVariant

UNDER_SLURMCTLD = os.environ.get("FLURM_DAEMONS") == "slurmctld"


class FaultyNode(ConfiguredVariant):
    """Jobs go to n1 for as long as it takes them."""

    def __init__(self, *lines, nodes=2, **options):
        super().__init__(*lines, nodes=nodes, **options)
        self.own = pathlib.Path(self.folder, "n1")
        self.spool, self.stepd = self.dir + "/spool/n1", self.own / "flurmstepd"
        self.own.mkdir()

    def configure(self):
        super().configure()
        conf = pathlib.Path(self.conf).read_text()
        (self.own / "slurm.conf").write_text(conf.replace(self.dir + "/munge/socket", f"{self.own}/socket"))
        for program in ("flurmnd", "flurmstepd"):
            copy_program(f"{self.bin}/{program}", self.own)
        subprocess.run(["cc", "-shared", "-fPIC", f'-DFAULTS="{self.own}"', "-o", self.own / "faults.so",
                        PROGRAMS + "/faulty_host.c"], check=True)
        self.run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=1m,nr_inodes=100,mode=755", "none", self.spool)
        self.start_munged()

    def up(self):
        super().up()
        for name in self.names[1:]:
            self.run("scontrol", "update", "nodename=" + name, "weight=10")
        return self

    def conf_of(self, host):
        return f"{self.own}/slurm.conf" if host == "n1" else self.conf

    def preload(self):
        asan = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
        return mock.patch.dict(os.environ, LD_PRELOAD=f"{self.own}/faults.so", ASAN_OPTIONS=asan)

    def start(self, name, *options, **more):
        if name != "n1":
            return super().start(name, *options, **more)
        with self.preload(), mock.patch.object(self, "bin", str(self.own)):
            return super().start(name, *options, **more)

    def start_munged(self):
        with self.preload():
            self.run("munged", "--force", "--origin=127.0.0.1", f"--socket={self.own}/socket",
                     f"--key-file={self.dir}/munge/key",
                     *(f"--{name}-file={self.own}/{name}" for name in ("pid", "log", "seed")))

    def stop_munged(self):
        pid = int((self.own / "pid").read_text())
        os.kill(pid, signal.SIGKILL)
        wait_for(lambda: not self.owns(pid), 20, "the exit of munged")

    def set_clock_ahead(self, seconds):
        (self.own / "clock").write_bytes(bytes(seconds))

    def reason(self, node="n1"):
        """Empty unless the node is drained."""
        state, reason = self.run("sinfo", "-hN", "-n", node, "-o", "%T|%E").strip().split("|")
        return reason if state.startswith("drain") else ""
