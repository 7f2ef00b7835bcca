"""Clusters of `flurm local` for benchmarks, with FLURM's daemons or with Slurm's in their place."""

import atexit
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import vs_slurm_rival as rival

ROOT = Path(__file__).resolve().parent.parent
# Both keep more jobs than Slurm's default of 10,000, and forget none while they are counted.
SETTINGS = "MaxJobCount=150000\nMinJobAge=3600\nPartitionName=closed Nodes=ALL MaxTime=INFINITE State=DOWN\n"


def run(argv: list[str], **more: Any) -> str:
    return str(subprocess.run(argv, check=True, text=True, stdout=subprocess.PIPE, **more).stdout)


def scratch_folder() -> str:
    """It is removed when the program ends."""
    folder = tempfile.mkdtemp(prefix="flurm-bench-", dir="/tmp")
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the clusters are taken down
    os.chmod(folder, 0o755)
    return folder


class Cluster:
    """One cluster in a folder of its own; `programs` holds flurm, flurmctld and flurmnd, whatever they are."""

    def __init__(self, programs: str, folder: str, nodes: int, controllers: int = 1, settings: str = SETTINGS,
                 has_accounting: bool = False) -> None:
        os.mkdir(folder)
        os.chmod(folder, 0o755)
        self.flurm = os.path.join(programs, "flurm")
        self.dir = os.path.join(folder, "c")
        self.nodes = nodes
        self.controllers = controllers
        self.has_accounting = has_accounting
        self.extra = os.path.join(folder, "extra.conf")
        Path(self.extra).write_text(settings)
        if rival.is_entered():  # its slurmd would ask systemd for a control group
            os.makedirs(self.dir + "/etc")
            Path(self.dir, "etc/cgroup.conf").write_text("CgroupPlugin=disabled\n")

    def __enter__(self) -> "Cluster":
        try:
            self.local("up", "--nodes", str(self.nodes), "--controllers", str(self.controllers), "--conf-extra",
                       self.extra, *(["--dbd"] if self.has_accounting else []))
        except subprocess.SubprocessError:
            self.local("down")  # what did start
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.local("down")

    def local(self, command: str, *words: str) -> None:
        run([self.flurm, "local", command, *words, "--dir", self.dir], timeout=300)

    @property
    def env(self) -> dict[str, str]:
        env = {key: value for key, value in os.environ.items() if not key.startswith("SLURM")}
        return env | {"SLURM_CONF": os.path.join(self.dir, "etc", "slurm.conf")}

    def pid(self, daemon: str) -> int:
        return int(Path(self.dir, "run", daemon + ".pid").read_text())

    def load(self, program: str, deadline: float, *words: object) -> dict[str, float]:
        """Runs the load program; returns its figures by name."""
        left = max(1.0, deadline - time.monotonic())
        out = run([program, *map(str, words)], env=self.env, timeout=left)
        return {key: float(value) for key, value in (word.split("=") for word in out.split())}


def stand_in(folder: str, programs: str) -> str:
    """A folder in which Slurm's daemons have the names of ours."""
    if not os.listdir("/sys/fs/cgroup"):
        print("Debian's slurmd does not start where no cgroups are mounted")
        sys.exit(77)
    os.mkdir(folder)
    shutil.copy(os.path.join(programs, "flurm"), folder)
    for name, daemon in (("flurmctld", "slurmctld"), ("flurmnd", "slurmd")):
        found = shutil.which(daemon, path=os.environ.get("PATH", "") + ":/usr/sbin")
        if not found:
            raise SystemExit(f"{daemon} is missing: apt-get install slurmctld slurmd munge libslurm-dev")
        os.symlink(found, os.path.join(folder, name))
    return folder


def machine() -> str:
    lines = Path("/proc/cpuinfo").read_text().splitlines()
    model = next((line.partition(":")[2].strip() for line in lines if line.startswith("model name")),
                 "unknown processor")
    memory = int(Path("/proc/meminfo").read_text().split()[1]) // 1024 // 1024
    return f"{os.cpu_count()} CPUs ({model}), {memory} GiB; load before the run {os.getloadavg()[0]:.1f}"


def commit() -> str:
    done = subprocess.run(["git", "-C", ROOT, "describe", "--always", "--dirty"], capture_output=True, text=True)
    return done.stdout.strip() or "no git"
