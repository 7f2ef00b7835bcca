"""Slurm's releases for tests: 22.05 is that of a Debian 12 host. Each later one is in a directory with its Debian.

A release is used by mounting that Debian's /usr over the host's. `srun` is then the release's wherever it is called."""

import subprocess
import unittest

from harness import CACHE, ROOT

OLDEST, DEFAULT = "22.05", "24.11"
DEBIAN = {"24.11": "trixie", "26.05": "sid"}
PACKAGES = ["slurm-client", "slurmctld", "slurmd", "slurmdbd", "slurm-wlm-mysql-plugin", "slurm-wlm-jwt-plugin",
            "procps", "slurmrestd", "sackd", "libslurm-dev", "libpam-slurm-adopt", "slurm-wlm-elasticsearch-plugin"]
MORE_PACKAGES = {"24.11": ["slurm-wlm-hdf5-plugin", "libpmi0t64"],
                 "26.05": ["slurm-wlm-influxdb-plugin", "slurm-wlm-kafka-plugin"]}

# A shell script for a private mount namespace. $1 is the directory of a release, or empty for the host's.
MOUNT = """
set -e
if grep -q '^slurm-release /usr ' /proc/self/mounts; then umount --lazy /usr; fi
if [ -n "$1" ]; then
  mount -t overlay slurm-release -o "lowerdir=$1/usr:/usr" /usr
  for plugins in "$1"/usr/lib/*/slurm-wlm; do mount --bind "$plugins" "${plugins#"$1"}"; done
fi
"""


def with_hosts_usr(*command: str) -> list[str]:
    """Returns a command line that does not see the release of the test. apt and debootstrap need that."""
    with open("/proc/self/mounts") as mounts:
        if "slurm-release /usr " not in mounts.read():
            return list(command)
    return ["unshare", "--mount", "sh", "-c", MOUNT + 'shift; exec "$@"', "sh", "", *command]


def installed_release(root: str = "") -> str:
    query = ["dpkg-query", f"--admindir={root}/var/lib/dpkg", "-W", "-f", "${source:Upstream-Version}", "slurm-client"]
    return subprocess.check_output(query, text=True)[:5]


def with_oldest_release(*command: str) -> list[str]:
    """Returns a command line that runs Slurm 22.05. Skips the test if the host has another release."""
    release_folder(OLDEST)
    return with_hosts_usr(*command)


def release_folder(release: str) -> str:
    """Returns the directory of the release, and creates it if necessary. It is empty for the host's release."""
    if release == OLDEST:
        if installed_release() != OLDEST:  # an older /usr would hide the libraries that FLURM was built with
            raise unittest.SkipTest(f"no Slurm {OLDEST} here: only Debian 12 has it")
        return ""
    command = with_hosts_usr(ROOT + "/tools/debian-folder", DEBIAN[release], f"{CACHE}/site-{release}",
                             *PACKAGES, *MORE_PACKAGES[release])
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    if done.returncode:
        raise unittest.SkipTest(f"no Slurm {release} here; the reason is above")
    root = done.stdout.strip()
    if (found := installed_release(root)) != release:  # Debian sid changes
        raise unittest.SkipTest(f"Debian now has Slurm {found} instead of {release}; see docs/develop/testing.md")
    return root
