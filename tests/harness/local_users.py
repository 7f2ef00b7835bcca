"""A node with users of its own, who exist only in the test's mount namespace. Needs root."""

import os
import shutil
import subprocess
import unittest
from pathlib import Path

from harness.cluster import is_root
from harness.namespaces import namespaces_work, private_mounts
from harness.observed import Observed

needs_local_users = unittest.skipUnless(is_root() and namespaces_work(), "needs root and mount namespaces")
PF_EXITING = 4


def add_users(folder, uids, gid):
    """Mounts an /etc/passwd that has these users too, with their homes in `folder`."""
    lines = [line for line in Path("/etc/passwd").read_text().splitlines() if line.split(":")[0] not in uids]
    for name, uid in uids.items():
        Path(folder, name).mkdir(mode=0o700)
        os.chown(Path(folder, name), uid, gid)
        lines.append(f"{name}:*:{uid}:{gid}::{folder}/{name}:/bin/sh")
    passwd = Path(folder, "passwd")
    passwd.write_text("\n".join(lines) + "\n")
    passwd.chmod(0o644)
    private_mounts()
    subprocess.run(["mount", "--bind", passwd, "/etc/passwd"], check=True)


class WithUsers(Observed):
    """alice and bob share a primary group. No other test has their UIDs, so all their processes belong to this one.

    `files` go beside slurm.conf, and are executable if they start with "#!". {folder} is the cluster's directory."""

    parent = "/var/tmp"  # jobs with a private /tmp must see it

    def __init__(self, extra="", files=None):
        super().__init__(1, extra)
        self.gid = 1_000_000 + 2 * os.getpid()
        self.uids = {"alice": self.gid, "bob": self.gid + 1}
        os.makedirs(self.dir + "/etc")
        Path(self.extra).write_text(Path(self.extra).read_text().replace("{folder}", self.folder))
        for name, text in (files or {}).items():
            self.write(Path(self.dir, "etc", name), text.replace("{folder}", self.folder))
        add_users(self.folder, self.uids, self.gid)

    def __exit__(self, *details):
        self.local("down")
        subprocess.run(["umount", "--lazy", "/etc/passwd"], check=True)
        super().__exit__(*details)

    def home(self, user):
        return Path(self.folder, user)

    def write(self, path, text, owner=None, mode=None):
        path.write_text(text)
        if owner:
            shutil.chown(path, self.uids[owner], self.gid)
        path.chmod(mode or (0o755 if text.startswith("#!") else 0o644))
        return path

    def processes(self, user):
        """The command lines of the user's living processes by PID, except the clients that this test runs."""
        found = {}
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            try:
                status = Path(f"/proc/{pid}/status").read_text()
                if f"\nUid:\t{self.uids[user]}\t" in status and is_alive(pid) and not is_client(pid):
                    found[pid] = Path(f"/proc/{pid}/cmdline").read_text().replace("\0", " ").strip()
            except (FileNotFoundError, ProcessLookupError):
                pass
        return found


def stat_fields(pid):
    return Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()


def is_alive(pid):
    try:
        return not int(stat_fields(pid)[6]) & PF_EXITING
    except (FileNotFoundError, ProcessLookupError):
        return False


def is_client(pid):
    while pid > 1 and pid != os.getpid():
        pid = int(stat_fields(pid)[1])
    return pid == os.getpid()
