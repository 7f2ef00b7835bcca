"""Mock GPUs, BMC and kernel files. The machine's own /dev, /proc and /sys are covered, never written to. Needs root.

    with Driver("nvml") as gpus, GpuSite(extra="AccountingStorageTRES=gres/gpu\\n...") as site:
        gpus.use(0, pid, percent=80, memory=1 << 30)    # at any time; sstat shows it about a second later
"""

import contextlib
import functools
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from unittest import mock

from harness import PROGRAMS
from harness.cluster import wait_for
from harness.namespaces import private_mounts
from harness.side_by_side import DAEMONS, SideBySide
from harness.slurm_site import RELEASE

LIBRARIES = {"nvml": "libnvidia-ml.so.1", "h100": "libnvidia-ml.so.1", "h200": "libnvidia-ml.so.1",
             "rsmi": "librocm_smi64.so", "oneapi": "libze_loader.so.1", "ipmi": "ipmi.so"}
# A shell script; $0 is an empty directory.
COVER_DEV = ('mount -t tmpfs -o mode=755 none "$0"; cd /dev; '
             'cp -a null zero full random urandom tty ptmx fd std* "$0"; '
             'for each in pts shm; do mount --mkdir --rbind $each "$0/$each"; done; mount --move "$0" /dev')
FILES = [*(f"nvidia{n}" for n in (0, 1, 240, 241, 242, 243)), "dri/renderD128", "dri/renderD129",
         *(f"nvidia-caps/nvidia-cap{n}" for n in range(32))]
PCI_DEVICES = {"0000:1a:00.0/local_cpulist": "0-3\n", "0000:1a:00.0/drm/card0/dev": "",
               "0000:1a:00.0/drm/renderD128/dev": "", "0000:1b:00.0/local_cpulist": "4-7\n",
               "0000:1b:00.0/drm/renderD129/dev": ""}


@functools.cache
def private_dev() -> None:
    """Covers /dev with one that has the basic devices and those of the mock GPUs, which are all /dev/null."""
    private_mounts()
    with tempfile.TemporaryDirectory() as new:
        subprocess.run(["sh", "-ec", COVER_DEV, new], check=True)
    for name in FILES:
        os.makedirs(os.path.dirname("/dev/" + name), exist_ok=True)
        os.mknod("/dev/" + name, 0o20666, os.makedev(1, 3))


@contextlib.contextmanager
def covered(directory: str, files: dict[str, str]) -> Iterator[None]:
    """Meanwhile the directory has only these files."""
    private_dev()
    subprocess.run(["mount", "-t", "tmpfs", "none", directory], check=True)
    try:
        for name, text in files.items():
            path = pathlib.Path(directory, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        yield
    finally:
        subprocess.run(["umount", "-l", directory], check=True)


class Driver:
    """programs/fake_KIND.c, for all daemons that start within the context."""

    def __init__(self, kind: str) -> None:
        private_dev()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="flurm-driver-"))
        self.folder.chmod(0o755)
        self.processes: dict[int, dict[int, str]] = {}
        library = str(self.folder / LIBRARIES[kind])
        subprocess.run(["cc", "-shared", "-fPIC", f'-DCONTROL="{self.folder}"', "-o", library,
                        f"{PROGRAMS}/fake_{kind}.c"], check=True)
        path = ":".join(filter(None, (str(self.folder), os.environ.get("LD_LIBRARY_PATH"))))
        self.environment = mock.patch.dict(
            os.environ, {"LD_PRELOAD": library} if kind == "ipmi" else {"LD_LIBRARY_PATH": path})

    def __enter__(self) -> "Driver":
        self.environment.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.environment.stop()
        shutil.rmtree(self.folder)

    def set(self, name: str, index: int, value: int | str) -> None:
        """`name`: watts, joules, no_utilization; or, with index 0, hang and what the mock's header names."""
        (self.folder / "new").write_text(str(value))
        (self.folder / "new").rename(self.folder / f"{name}{index}")

    def use(self, gpu: int, pid: int, percent: int = 0, memory: int = 0) -> None:
        self.processes.setdefault(gpu, {})[pid] = f"{pid} {percent} {memory}\n"
        self.set("processes", gpu, "".join(self.processes[gpu].values()))

    def clocks(self, gpu: int) -> tuple[int, ...]:
        """Graphics and memory, in MHz; 0: not locked."""
        files = (self.folder / f"{name}{gpu}" for name in ("graphics", "memory"))
        return tuple(int(file.read_text() or -1) if file.exists() else 0 for file in files)


class GpuSite(SideBySide):
    """Nodes that detect their GPUs; several nodes all find the same. FLURM_DAEMONS chooses the daemons."""

    def __init__(self, gres_conf: str = "AutoDetect=nvml", **options: object) -> None:
        super().__init__(RELEASE, *DAEMONS[os.environ.get("FLURM_DAEMONS", "flurm")], **{"nodes": 1, **options})
        self.gres_conf = gres_conf

    def configure(self) -> None:
        super().configure()
        self.write("gres.conf", self.gres_conf + "\n")

    def start_step(self, *options: str, tasks: int = 1) -> tuple[str, list[int]]:
        """Submits a job whose step 0 runs until cancelled. Returns its ID, and the PID of a child of each task."""
        job = self.submit(f"-n{tasks}", *options,
                          script="srun sh -c 'sleep 600 & echo $! >pid.$SLURM_JOB_ID.$SLURM_PROCID; wait'")
        for task in range(tasks):
            self.wait_text(f"pid.{job}.{task}", "\n", 60)
        return job, [int(self.read(f"pid.{job}.{task}")) for task in range(tasks)]

    def end_jobs(self) -> None:
        self.run("scancel", "-u", "root")
        wait_for(lambda: not self.squeue("%i"), 60, "an empty queue")

    def usage(self, step: str, field: str = "TRESUsageInTot", program: str = "sstat") -> dict[str, str]:
        text = self.try_run(program, "-nP", "--noconvert", "-j", step, "-o", field).stdout.strip()
        return dict(pair.split("=") for pair in text.split(",") if pair)
