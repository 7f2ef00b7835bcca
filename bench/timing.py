"""How long a command takes, and how much processor time others use meanwhile."""

import os
import resource
import select
import subprocess
import time
from pathlib import Path
from typing import Any, NamedTuple


class Took(NamedTuple):
    """Seconds. cpu: of the command and its children, which tasks are not."""

    wall: float
    cpu: float


def took(env: dict[str, str], argv: list[str], limit: float, stdout: int = subprocess.DEVNULL) -> Took:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    begin = time.monotonic()
    with subprocess.Popen(argv, env=env, stdin=subprocess.DEVNULL, stdout=stdout, cwd="/tmp") as child:
        # Not wait(limit), which looks for the end between sleeps of up to 50 ms.
        ended = os.pidfd_open(child.pid)
        in_time = select.select([ended], [], [], limit)[0]
        wall = time.monotonic() - begin
        os.close(ended)
        if not in_time:
            child.kill()
            raise subprocess.TimeoutExpired(argv, limit)
    if child.returncode != 0:
        raise subprocess.CalledProcessError(child.returncode, argv)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return Took(wall, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime)


def process_cpu(pid: int) -> float:
    """Seconds since it started."""
    return time.clock_gettime(~pid << 3 | 2)  # what clock_getcpuclockid(3) gives


def munged_cpu(cluster: Any) -> float:
    return process_cpu(int(Path(cluster.dir, "munge", "pid").read_text()))
