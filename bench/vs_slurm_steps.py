"""Steps, for bench/vs-slurm: how soon srun's tasks run and end, and how fast their output comes.

What is started runs as the caller, on the nodes of one machine: all of them share its processors.

A row "bound" stands below the row that it bounds: what would be left if the cluster's daemons cost nothing.

  one srun      Its own processor time, and the 10 ms for which it waits for a further node after the last one has
                connected for output, before it reads any (slurm 22.05 api/step_io.c, _is_fd_ready). About 1 ms of
                that time falls into the wait and is counted twice; munged's, which is more, is not counted.
  64 tasks      The same, and the processor time of munged and of as many `true`, shared among the processors.
  eight shells  The same shells with a server that does only what srun, munged and the disk demand (bare_steps.cpp).
                Below it: the processors, divided by the time that srun, munged and `true` take of them. That leaves
                out the other end of each connection, the disk, and what the kernel does for them in its own threads.
  output        srun's own processor time: one thread of it makes four system calls for each 1024 bytes.
  Open MPI      The same program under Open MPI's own launcher, without a cluster: a comparison, not a limit.
"""

import contextlib
import os
import re
import shutil
import statistics
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import vs_slurm_rival
from timing import Took, munged_cpu, took

MPI_PROGRAM = """
#include <mpi.h>
int main(int argc, char** argv) { MPI_Init(&argc, &argv); MPI_Barrier(MPI_COMM_WORLD); return MPI_Finalize(); }
"""
SRUN_WAITS_S = 0.010
WIDE_TASKS = 64
SHELLS = 8
TRUE = shutil.which("true") or "/bin/true"
CPUS = len(os.sched_getaffinity(0))

Rows = dict[str, tuple[float, str, bool]]


def middle(env: dict[str, str], command: str, times: int, limit: float) -> Took:
    runs = [took(env, command.split(), limit) for _ in range(times)]
    return Took(statistics.median(run.wall for run in runs), statistics.median(run.cpu for run in runs))


def in_shells(env: dict[str, str], command: str, shells: int, times: int, limit: float) -> Took:
    """For each run of the command, when each of the shells runs it that many times."""
    script = (f'for shell in $(seq {shells}); do (for i in $(seq {times}); do {command}; done) & all="$all $!"; done; '
              "for each in $all; do wait $each; done")
    whole = took(env, ["sh", "-ec", script], limit)
    return Took(whole.wall / (shells * times), whole.cpu / (shells * times))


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


def bare_server(programs: str) -> str:
    """Where a build with these programs has it. Beside Slurm's there is none."""
    return os.path.normpath(programs + "/../tests/bare_steps")


@contextlib.contextmanager
def bare_cluster(cluster: Any, env: dict[str, str], server: str) -> Iterator[dict[str, str]]:
    """The environment in which srun takes bench/bare_steps.cpp for its job's controller and nodes."""
    conf = Path(env["SLURM_CONF"])
    settings = conf.read_text()
    words = [server, cluster.dir + "/munge/socket", re.findall(r"SlurmctldPort=(\d+)", settings)[0], cluster.dir, TRUE]
    # In a session of its own, as daemons are: Linux shares the processors among sessions first.
    with subprocess.Popen(words, stdout=subprocess.PIPE, start_new_session=True) as bare:
        try:
            assert bare.stdout
            port = int(bare.stdout.readline())
            other = conf.with_name("bare.conf")
            other.write_text(re.sub(r"\b(SlurmctldPort|Port)=\S+", rf"\1={port}", settings))
            yield env | {"SLURM_CONF": str(other)}
        finally:
            bare.kill()


def short_steps(cluster: Any, plan: dict[str, Any], limit: float) -> Rows:
    rows: Rows = {}
    # So often that the start of the shell does not count; its fork does, which any launcher has to make.
    task = in_shells(cluster.env, TRUE, 1, 500, limit).cpu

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
    return rows | many_shells(cluster, plan, task, limit)


def many_shells(cluster: Any, plan: dict[str, Any], task_cpu: float, limit: float) -> Rows:
    """In turns with the bound, since a machine's speed changes by more than the two differ."""
    command = "srun -Q --overlap -N1 -n1 true"
    times = plan["in_turn"]
    server = bare_server(os.path.dirname(cluster.flurm))
    real, bare, munged = [], [], 0.0
    with allocation(cluster, f"-N{cluster.nodes}", limit) as env, contextlib.ExitStack() as stack:
        bare_env = stack.enter_context(bare_cluster(cluster, env, server)) if os.path.exists(server) else None
        for _ in range(plan["turns"]):
            before = munged_cpu(cluster)
            real.append(in_shells(env, command, SHELLS, times, limit))
            munged += munged_cpu(cluster) - before
            if bare_env:
                bare.append(in_shells(bare_env, command, SHELLS, times, limit).wall)
    srun = statistics.mean(turn.cpu for turn in real)
    others = srun + task_cpu + munged / (len(real) * SHELLS * times)
    rates = {f"steps from {SHELLS} shells at once": 1 / statistics.mean(turn.wall for turn in real)}
    if bare:
        rates["  bound: with a bare server"] = 1 / statistics.mean(bare)
    rates["  by others' processor time alone"] = min(CPUS / others, SHELLS / (srun + SRUN_WAITS_S))
    return {row: (rate, "/s", True) for row, rate in rates.items()}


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
