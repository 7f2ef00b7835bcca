"""A later Slurm as the rival of bench/vs-slurm: Debian's build of it, set up as its guide to high throughput says.

The benchmark starts again in a mount namespace in which the /usr of a Debian with that release lies over this
machine's, as in tests/harness/slurm_site.py. So both sides are asked by the clients of that release.
"""

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
DEBIAN = {"24.11": "trixie", "26.05": "sid"}
PACKAGES = ["slurm-client", "slurmctld", "slurmd", "slurmdbd", "libslurm-dev"]
ENTERED = "FLURM_BENCH_ENTERED"
ENTER = """
set -e
mount -t overlay overlay -o "lowerdir=$1/usr:/usr" /usr
for plugins in "$1"/usr/lib/*/slurm-wlm; do mount --bind "$plugins" "${plugins#"$1"}"; done
shift
exec "$@"
"""
# Source: slurm 26.05 doc/html/high_throughput.shtml. Accounting and job completion are off in every cluster here.
QUIET = "SlurmctldDebug=error\nSlurmdDebug=error\n"
HIGH_THROUGHPUT = ("SchedulerParameters=batch_sched_delay=20,bf_continue,bf_interval=300,bf_min_age_reserve=10800,"
                   "bf_resolution=600,bf_yield_interval=1000000,partition_job_depth=500,sched_max_job_start=200,"
                   "sched_min_interval=2000000\n")
# For short jobs. With the guide's batch_sched_delay, Slurm refills the nodes only every 20 s.
EAGER = "SchedulerParameters=batch_sched_delay=0,sched_interval=1,sched_min_interval=0\n"


def enter(release: str) -> None:
    """Returns only in the namespace."""
    if os.environ.get(ENTERED) == release:
        return
    folder = Path.home() / ".cache/flurm" / f"bench-{release}"
    subprocess.run([ROOT / "tools/debian-folder", DEBIAN[release], folder, *PACKAGES], check=True,
                   stdout=subprocess.DEVNULL)
    found = subprocess.check_output(["dpkg-query", f"--admindir={folder}/var/lib/dpkg", "-W", "-f",
                                     "${source:Upstream-Version}", "slurmctld"], text=True)
    if not found.startswith(release):
        sys.exit(f"Cannot compare with Slurm {release}: Debian {DEBIAN[release]} now has {found}.")
    os.execvpe("unshare", ["unshare", "--mount", "sh", "-c", ENTER, "sh", str(folder), sys.executable, *sys.argv],
               os.environ | {ENTERED: release})


def is_entered() -> bool:
    return ENTERED in os.environ
