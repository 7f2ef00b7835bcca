"""The cluster of bench/commands: emulated nodes with GPUs, users with limits, reservations, a queue and a history."""

import contextlib
import ctypes
import importlib
import os
import runpy
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
FIRST_UID, FIRST_PORT, FIRST_PAST_ID, WEEK_S = 50_000, 11_000, 10_000_000, 7 * 86400
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


class Size:
    """A scale of 10 is the usual cluster."""

    def __init__(self, scale: int) -> None:
        self.nodes, self.gpu_nodes, self.accounts, self.users = 8 * scale, 2 * scale, 2 * scale, 20 * scale
        self.reservations, self.jobs, self.past_jobs = (scale + 1) // 2, 200 * scale, 2000 * scale


def add_users(folder: str, count: int) -> None:
    """Only for this process and its children. They also get their own network, for the ports of the emulated nodes."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise SystemExit("Run it as root.")
    users = "".join(f"u{i}:x:{FIRST_UID + i}:100::/tmp:/bin/sh\n" for i in range(count))
    Path(folder, "passwd").write_text(Path("/etc/passwd").read_text() + users)
    # With 127.0.0.1 alone, getaddrinfo() tells Slurm's clients that the machine has no IPv4.
    for command in ("mount --make-rprivate /", f"mount --bind {folder}/passwd /etc/passwd", "ip link set lo up",
                    "ip address add 127.0.0.2/8 dev lo"):
        subprocess.run(command.split(), check=True)


def settings(size: Size) -> str:
    node = f"NodeHostname={os.uname().nodename.split('.')[0]} NodeAddr=127.0.0.1 CPUs=32 Sockets=2 CoresPerSocket=16 " \
        "RealMemory=256000"
    first_gpu_port = FIRST_PORT + size.nodes
    return f"""ClusterName=bench
SchedulerParameters=bf_continue
SlurmctldDebug=error
MaxJobCount={10 * size.jobs}
MinJobAge=3600
TreeWidth=65533
MessageTimeout=60
GresTypes=gpu
Licenses=solver:100
AccountingStorageTRES=gres/gpu
AccountingStoreFlags=job_script
PriorityType=priority/multifactor
PriorityWeightFairshare=10000
PriorityWeightAge=1000
ScronParameters=enable
NodeName=c[1-{size.nodes}] {node} Port=[{FIRST_PORT}-{first_gpu_port - 1}]
NodeName=g[1-{size.gpu_nodes}] {node} Gres=gpu:4 Port=[{first_gpu_port}-{first_gpu_port + size.gpu_nodes - 1}]
PartitionName=debug Nodes=n1 Default=YES
PartitionName=cpu Nodes=c[1-{size.nodes}] MaxTime=2-0
PartitionName=gpu Nodes=g[1-{size.gpu_nodes}] MaxTime=2-0
"""


def account_lines(size: Size) -> Iterator[str]:
    yield "Cluster - 'bench':QOS='normal'\nParent - 'root'"
    for account in range(size.accounts):
        yield f"Account - 'a{account}':Fairshare={1 + account % 7}:GrpTRES=cpu=256,gres/gpu=8"
    for account in range(size.accounts):
        yield f"Parent - 'a{account}'"
        for user in range(account, size.users, size.accounts):
            yield f"User - 'u{user}':DefaultAccount='a{account}':MaxJobs=20"


def write_history(c: Any, size: Size, is_ours: bool) -> None:
    """Copies job 1 over the last week, for all users."""
    wait_for = importlib.import_module("harness.cluster").wait_for
    c.submit(script="echo done")
    wait_for(lambda: c.run("sacct", "-j1", "-ostate").count("COMPLETED") == 2, 120, "the first job's record")
    users = [(row["User"], FIRST_UID + int(row["User"][1:]), row["ID"])
             for row in c.table("association", "format=user,id") if row["User"].startswith("u")]
    history = runpy.run_path(str(ROOT / "bench/accounting"))["History"](c, users, not is_ours)
    history.prepare()
    submitted = f"{int(time.time()) - WEEK_S - 3660} + n * {WEEK_S} / {size.past_jobs}"
    history.write(FIRST_PAST_ID, FIRST_PAST_ID, size.past_jobs, submitted, "(n * 31) % 3600")
    history.finish()
    c.sacctmgr("rollup", "now-1days", timeout=3600)


def fill_queue(c: Any, size: Size) -> None:
    wait_for = importlib.import_module("harness.cluster").wait_for
    for number in range(size.reservations):
        c.run("scontrol", "create", "reservation", f"reservation=course{number}", f"accounts=a{number}",
              f"nodes=c[{8 * number + 1}-{8 * number + 4}]", f"starttime=now+{6 + number}hours", "duration=240")
    c.run("cc", "-O2", "-o", "load", ROOT / "bench/vs_slurm_load.c", "-lslurm")
    c.run("./load", "site", size.jobs, 4, size.users, timeout=3600)
    counts = [0]

    def is_steady() -> bool:
        time.sleep(3)
        counts.append(len(c.run("squeue", "-htR", "-o%i").split()))
        return counts[-1] == counts[-2] != 0
    wait_for(is_steady, 600, "the starts of jobs")
    wait_for(lambda: "DBD Agent queue size: 0" in c.run("sdiag"), 600, "accounting of the queue")


@contextlib.contextmanager
def site(size: Size, is_ours: bool) -> Iterator[Any]:
    """Its one real node is in the default partition. FLURM's accounting is in SQLite, and Slurm's in MariaDB."""
    wait_for = importlib.import_module("harness.cluster").wait_for
    kind = importlib.import_module("harness.observed").ObservedWithAccounting if is_ours else \
        importlib.import_module("harness.accounted").Accounted
    cluster = kind(1, settings(size), enforce="limits,qos", ours=is_ours, slurmdbd=not is_ours)
    os.makedirs(cluster.dir + "/etc")
    Path(cluster.dir, "etc/gres.conf").write_text(f"NodeName=g[1-{size.gpu_nodes}] Name=gpu File=/dev/tty[1-4]\n")
    emulation = [cluster.bin + "/flurmnd", "-D", "-f", cluster.conf,
                 "--emulate", f"c[1-{size.nodes}],g[1-{size.gpu_nodes}]"]
    with cluster as c, subprocess.Popen(emulation, stderr=subprocess.DEVNULL) as nodes:
        try:
            Path(c.work, "accounts.cfg").write_text("\n".join(account_lines(size)) + "\n")
            c.sacctmgr("load", "accounts.cfg", timeout=3600)
            wait_for(lambda: set(c.run("sinfo", "-h", "-o%t").split()) == {"idle"}, 300, "all nodes")
            write_history(c, size, is_ours)
            for account in range(size.accounts if is_ours else 0):
                c.run(c.bin + "/flurm", "budget", "grant", f"a{account}", "1Mh", "--every=month")
            fill_queue(c, size)
            yield c
        finally:
            nodes.terminate()
