"""Steps, for bench/vs-slurm: how soon srun's tasks run and end, and how fast their output comes.

What is started runs as the caller, on the nodes of one machine: all of them share its processors.

A row "bound" stands below the row that it bounds: what would be left if the cluster's daemons cost nothing.

  one srun      Its own processor time, and the 10 ms for which it waits for a further node after the last one has
                connected for output, before it reads any (slurm 22.05 api/step_io.c, _is_fd_ready). About 1 ms of
                that time falls into the wait and is counted twice; munged's, which is more, is not counted.
  64 tasks      The same, and the processor time of munged and of as many `true`, shared among the processors.
  eight shells  The processors, by the time that srun, munged and `true` take of them; the waits overlap.
  output        srun's own processor time: one thread of it makes four system calls for each 1024 bytes.
  Open MPI      The same program under Open MPI's own launcher, without a cluster: a comparison, not a limit.
"""

import contextlib
import os
import re
import resource
import select
import shutil
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

import vs_slurm_rival

MPI_PROGRAM = """
#include <mpi.h>
int main(int argc, char** argv) { MPI_Init(&argc, &argv); MPI_Barrier(MPI_COMM_WORLD); return MPI_Finalize(); }
"""
SRUN_WAITS_S = 0.010
WIDE_TASKS = 64
SHELLS = 8
CPUS = len(os.sched_getaffinity(0))

Rows = dict[str, tuple[float, str, bool]]


class Took(NamedTuple):
    """Seconds. cpu: of the command and its children, which tasks are not."""

    wall: float
    cpu: float


def took(env: dict[str, str], argv: list[str], limit: float) -> Took:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    begin = time.monotonic()
    with subprocess.Popen(argv, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, cwd="/tmp") as child:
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


def middle(env: dict[str, str], command: str, times: int, limit: float) -> Took:
    runs = [took(env, command.split(), limit) for _ in range(times)]
    return Took(statistics.median(run.wall for run in runs), statistics.median(run.cpu for run in runs))


def in_shells(env: dict[str, str], command: str, shells: int, times: int, limit: float) -> Took:
    """For each run of the command, when each of the shells runs it that many times."""
    script = (f'for shell in $(seq {shells}); do (for i in $(seq {times}); do {command}; done) & all="$all $!"; done; '
              "for each in $all; do wait $each; done")
    whole = took(env, ["sh", "-ec", script], limit)
    return Took(whole.wall / (shells * times), whole.cpu / (shells * times))


def munged_cpu(cluster: Any) -> float:
    """Seconds since it started."""
    with open(os.path.join(cluster.dir, "munge", "pid")) as file:
        return time.clock_gettime(~int(file.read()) << 3 | 2)  # what clock_getcpuclockid(3) gives


@contextlib.contextmanager
def allocation(cluster: Any, size: str, limit: float) -> Iterator[dict[str, str]]:
    """The environment in which srun starts steps of a new job."""
    said = subprocess.run(["salloc", "--no-shell", size], env=cluster.env, check=True, stderr=subprocess.PIPE,
                          text=True, timeout=limit, cwd="/tmp").stderr
    job = re.findall(r"Granted job allocation (\d+)", said)[0]
    try:
        yield cluster.env | {"SLURM_JOB_ID": job}
    finally:
        subprocess.run(["scancel", job], env=cluster.env, check=True, timeout=limit)


def short_steps(cluster: Any, plan: dict[str, Any], limit: float) -> Rows:
    rows: Rows = {}
    # So often that the start of the shell does not count; its fork does, which any launcher has to make.
    task = in_shells(cluster.env, shutil.which("true") or "/bin/true", 1, 500, limit).cpu

    step = middle(cluster.env, "srun -n1 true", plan["srun"], limit)
    rows["srun -n1 true, p50"] = (1000 * step.wall, "ms", False)
    rows["  bound of srun -n1"] = (1000 * (step.cpu + SRUN_WAITS_S), "ms", False)

    before = munged_cpu(cluster)
    step = middle(cluster.env, f"srun -N{cluster.nodes} -n{WIDE_TASKS} -O true", plan["wide"], limit)
    shared = (munged_cpu(cluster) - before) / plan["wide"] + WIDE_TASKS * task
    rows[f"srun -n{WIDE_TASKS} true on all nodes, p50"] = (1000 * step.wall, "ms", False)
    rows[f"  bound of srun -n{WIDE_TASKS}"] = (1000 * (step.cpu + SRUN_WAITS_S + shared / CPUS), "ms", False)

    with allocation(cluster, "-n1", limit) as env:
        step = middle(env, "srun -n1 true", plan["srun"], limit)
        rows["srun -n1 true in a job, p50"] = (1000 * step.wall, "ms", False)
        rows["  bound in a job"] = (1000 * (step.cpu + SRUN_WAITS_S), "ms", False)
        step = in_shells(env, "srun -n1 true", 1, plan["steps"], limit)
        rows[f"{plan['steps']} steps in one allocation"] = (1 / step.wall, "/s", True)
        rows["  bound of one shell"] = (1 / (step.cpu + SRUN_WAITS_S), "/s", True)

    with allocation(cluster, f"-N{cluster.nodes}", limit) as env:
        times = max(1, plan["steps"] // SHELLS)
        before = munged_cpu(cluster)
        step = in_shells(env, "srun -Q --overlap -N1 -n1 true", SHELLS, times, limit)
        others = step.cpu + task + (munged_cpu(cluster) - before) / (SHELLS * times)
        rows[f"steps from {SHELLS} shells at once"] = (1 / step.wall, "/s", True)
        rows[f"  bound of {SHELLS} shells"] = (min(CPUS / others, SHELLS / (step.cpu + SRUN_WAITS_S)), "/s", True)
    return rows


def output(cluster: Any, plan: dict[str, Any], limit: float) -> Rows:
    size = plan["output"]
    run = middle(cluster.env, f"srun -n1 head -c {size}000000 /dev/zero", plan["wide"], limit)
    return {f"{size} MB of output": (size / run.wall, "MB/s", True),
            "  bound of output": (size / run.cpu, "MB/s", True)}


def open_mpi(cluster: Any, plan: dict[str, Any], limit: float) -> Rows:
    if not shutil.which("mpicc.openmpi") or vs_slurm_rival.is_entered():  # this machine's is built for another PMIx
        return {}
    ranks = plan["ranks"]
    with tempfile.TemporaryDirectory(prefix="flurm-steps-", dir="/tmp") as folder:
        os.chmod(folder, 0o755)
        program = folder + "/hello"
        subprocess.run(["mpicc.openmpi", "-o", program, "-x", "c", "-"], input=MPI_PROGRAM, text=True, check=True)
        # On one node: several of Slurm's on one machine take each other's files.
        # Its ranks wait by spinning; with many more of them than CPUs one run says little.
        step = middle(cluster.env, f"srun --mpi=pmix -N1 -n{ranks} -O {program}", plan["wide"], limit)
        own = middle(cluster.env, f"mpirun.openmpi --allow-run-as-root --oversubscribe -n {ranks} {program}",
                     plan["wide"], limit)
    return {f"Open MPI, {ranks} ranks through PMIx, p50": (1000 * step.wall, "ms", False),
            "  bound: under its own mpirun": (1000 * own.wall, "ms", False)}


def measure(cluster: Any, plan: dict[str, Any], limit: float) -> Rows:
    """{row: (value, unit, higher is better)}"""
    return short_steps(cluster, plan, limit) | output(cluster, plan, limit) | open_mpi(cluster, plan, limit)
