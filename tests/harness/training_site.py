"""A generated site with whole-node training jobs, for simulations with faults."""

import json
import random
import subprocess
from pathlib import Path
from typing import Any

from harness import built_programs

BEGIN = 1770019200
WIDTHS = {1: 50, 2: 14, 4: 12, 8: 9, 16: 6, 32: 4, 64: 4, 128: 1}  # with their weights


def write_site(directory: Path, nodes: int, days: int, seed: int, users: int = 40, load: float = 0.8) -> None:
    """Users differ in how much they submit. Half of the jobs run for less than an hour."""
    dice = random.Random(seed)
    widths = {width: weight for width, weight in WIDTHS.items() if width <= nodes // 4}
    jobs, node_seconds = [], 0
    while node_seconds < load * nodes * days * 86400:
        width = dice.choices(list(widths), list(widths.values()))[0]
        run = min(int(dice.lognormvariate(8.2, 1.1)) + 10, 86400)
        user = dice.choices(range(users), [1 / (rank + 2) for rank in range(users)])[0]
        jobs.append((BEGIN + dice.randrange(days * 86400), user, run, min(run // 30 + 5, 1441), width))
        node_seconds += width * run
    rows = (f"{number}|u{user}|{submit}|{run}|{limit}|cpu={width},node={width}\n"
            for number, (submit, user, run, limit, width) in enumerate(sorted(jobs), 1))
    (directory / "jobs").write_text("JobID|User|Submit|ElapsedRaw|Timelimit|AllocTRES\n" + "".join(rows))
    (directory / "slurm.conf").write_text(
        "ClusterName=c\nSlurmctldHost=localhost\nSelectType=select/linear\nPriorityType=priority/basic\n"
        f"MaxJobCount=1000000\nNodeName=n[1-{nodes}] CPUs=1\nPartitionName=all Nodes=ALL Default=YES MaxTime=1441\n")


def simulate(directory: Path, faults: str, *settings: str) -> dict[str, Any]:
    """`settings` are the baseline's flurm.conf."""
    (directory / "flurm.conf").write_text("".join(line + "\n" for line in settings))
    command = [str(Path(built_programs(), "flurm").resolve()), "simulate", "--config=slurm.conf", "--jobs=jobs",
               "--json", "--faults=" + faults]
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(done.stderr)
    result: dict[str, Any] = json.loads(done.stdout)["baseline"]
    return result
