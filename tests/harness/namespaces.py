"""Moves the test, and all that it starts afterwards, into namespaces of its own. Skips it where that is not allowed."""

import ctypes
import shutil
import subprocess
import tempfile
import unittest

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def private_mounts():
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0 or subprocess.run(["mount", "--make-rprivate", "/"]).returncode:
        raise unittest.SkipTest("needs root and a mount namespace")


def private_directory(path):
    """Covers the directory with a writable copy."""
    private_mounts()
    with tempfile.TemporaryDirectory() as copy:
        shutil.copytree(path, copy, symlinks=True, dirs_exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", path], check=True)
        shutil.copytree(copy, path, symlinks=True, dirs_exist_ok=True)


def private_network():
    """A network with only a loopback interface. The names of `ip netns` are private too."""
    private_mounts()
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        raise unittest.SkipTest("needs a network namespace")
    subprocess.run(["mount", "--mkdir", "-t", "tmpfs", "tmpfs", "/run/netns"], check=True)
    # Slurm's clients resolve no names unless there is an address besides 127.0.0.1.
    subprocess.run(["ip", "-batch", "-"], input=b"link set lo up\naddress add 192.0.2.1/32 dev lo\n", check=True)


def namespaces_work():
    return subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode == 0
