"""Clients of a later release, from a folder with a Debian that has it, against a cluster of this machine.

They are those of 24.11 (Debian 13), or of the release that FLURM_CLIENTS names: 26.05 (sid)."""

import os
import subprocess
import sys

from harness.cluster import Cluster

SKIPPED = 77  # what ctest counts as "not run"
RELEASE = os.environ.get("FLURM_CLIENTS", "24.11")
TOOLS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../tools/")
FOLDERS = {"24.11": [TOOLS + "debian13-clients"],
           "26.05": [TOOLS + "debian-folder", "sid", os.path.expanduser("~/.cache/flurm/slurm-26.05"),
                     "slurm-client", "slurmrestd", "slurm-wlm-jwt-plugin"]}

# In mounts of its own that end with the process: the folder sees this machine's /proc, /dev, users and test folder, and
# the cluster's MUNGE where programs without a configuration look for it.
ENTER = """
set -e
root=$1 shared=$2 cwd=$3 who=$4
shift 4
mount --bind /proc "$root/proc"
mount --rbind /dev "$root/dev"
for file in passwd group hosts; do mount --bind "/etc/$file" "$root/etc/$file"; done
mount -t tmpfs none "$root/tmp"
mkdir "$root$shared"
mount --bind "$shared" "$root$shared"
mount -t tmpfs none "$root/run"
mkdir "$root/run/munge"
ln -s "$shared/c/munge/socket" "$root/run/munge/munge.socket.2"
exec chroot ${who:+"--userspec=$who"} "$root" env -C "$cwd" "$@"
"""


def mounts_or_stop():
    """Ends the test as not run where a process cannot have mounts of its own (not root, or a root that is no mount)."""
    done = subprocess.run(["unshare", "--mount", "true"], stderr=subprocess.PIPE, text=True)
    if done.returncode:
        print("Not run: no mounts of one's own here: " + done.stderr.strip(), file=sys.stderr)
        sys.exit(SKIPPED)


def release_in(root):
    """The Slurm release that is installed in a Debian directory, e.g. "26.05"."""
    query = ["dpkg-query", f"--admindir={root}/var/lib/dpkg", "-W", "-f", "${source:Upstream-Version}", "slurm-client"]
    return subprocess.check_output(query, text=True)[:5]


def expect_release(root, release):
    """Debian sid changes. A test of another release than it has would claim, or fail for, the wrong thing."""
    if (found := release_in(root)) != release:
        print(f"Not run: Debian now has Slurm {found} instead of {release}; see docs/development/testing.md.", file=sys.stderr)
        sys.exit(SKIPPED)
    return root


def folder_or_none():
    """Path of the folder, made when it is not there; None, with the reason printed, when it cannot be made."""
    done = subprocess.run(FOLDERS[RELEASE], stdout=subprocess.PIPE, text=True)
    return None if done.returncode else expect_release(done.stdout.strip(), RELEASE)


def folder():
    """The same; ends the test as not run when there is no folder."""
    path = folder_or_none()
    if not path:
        print(f"Not run: no clients of release {RELEASE} here; the reason is above.", file=sys.stderr)
        sys.exit(SKIPPED)
    return path


class Debian13Cluster(Cluster):
    """A cluster whose try_run() runs that release's programs; `root` is what folder() gave."""

    root = None

    def try_run(self, *argv, user=None, cwd=None, **options):
        enter = ["unshare", "--mount", "sh", "-c", ENTER, "enter", self.root, self.folder, cwd or self.work, user or ""]
        return Cluster.try_run(self, *enter, *argv, **options)
