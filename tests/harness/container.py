"""Runs a test's script in a minimal Debian (FLURM_GUEST: 12 or 13) under systemd-nspawn, without a network."""

import contextlib
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from harness import CACHE, cluster
from harness.cluster import wait_for
from harness.guest import CODENAMES, DEBIAN, SOURCE, tool

SKIPPED = 77
CODENAME = CODENAMES[DEBIAN]

SCRIPT = """exec >/test/out 2>&1 </dev/null
wait_for() {
  { set +x; } 2>/dev/null
  local end=$((SECONDS + 30))
  until eval "$1"; do
    if [ $SECONDS -gt $end ]; then echo "never: $1"; exit 1; fi
    sleep 0.1
  done
  set -x
}
set -eux
%s
echo came to its end
"""

UNIT = """[Unit]
After=multi-user.target
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
Type=exec
Environment=HOME=/root
ExecStart=/bin/bash /test/script
"""

# With the flags, locale and build directory of the Debian packages, the compiler cache has every object.
LOCALE = "export LANG=C.UTF-8 LC_ALL=C.UTF-8"
FLAGS = "$(DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags --get CXXFLAGS) $(dpkg-buildflags --get CPPFLAGS)"


def run(*argv):
    """What the program prints; an error with all that it said when it fails."""
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    if done.returncode == SKIPPED:
        print("Not run: " + done.stderr, file=sys.stderr)
        sys.exit(SKIPPED)
    if done.returncode:
        said = done.stdout[-4000:] + done.stderr[-4000:]
        raise AssertionError(f"{' '.join(argv)} ended with {done.returncode}:\n{said}")
    return done.stdout


def build_rpms():
    """Returns their paths, relative to the checkout in build_root()."""
    flags = FLAGS.replace("DEB_", "DEB_BUILD_PATH=$PWD/build/rpm/BUILD/flurm-$(tools/version --package) DEB_")
    build = f'CXXFLAGS="{flags}" tools/make-rpms --define "__spec_build_pre %___build_pre; {LOCALE}"'
    return tool("debian-build", CODENAME, "bash", "-c", build).splitlines()


def names(relations):
    """The packages in a field like Depends."""
    return re.findall(r"(?:^|, )([^ ,]+)", relations)


def removed(group):
    """Whether the control group and those in it could be removed, which need be empty."""
    try:
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)
    except OSError:
        return False
    return True


@contextlib.contextmanager
def control_group():
    """A control group in each hierarchy that systemd uses. Gives what puts its caller there."""
    tops = [top for top in ("/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd")
            if os.path.exists(top + "/cgroup.procs")]
    groups = [f"{top}/flurm-install-{os.getpid()}" for top in tops]
    for group in groups:
        os.mkdir(group)

    def enter():
        for group in groups:
            with open(group + "/cgroup.procs", "w") as file:
                file.write(str(os.getpid()))

    try:
        yield enter
    finally:
        for group in groups:
            wait_for(lambda: removed(group), 10, "the end of all in " + group)


class ContainerTest(unittest.TestCase):
    """`packages` is a directory with the four main packages, and `debian` a system that has their dependencies."""

    @classmethod
    def setUpClass(cls):
        cls.packages = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="flurm-packages-"))
        tool("debian-build", CODENAME, "--packages", cls.packages)
        depends = [name for package in glob.glob(cls.packages + "/*.deb")
                   for name in names(run("dpkg-deb", "-f", package, "Depends"))]
        # debootstrap knows no packages by what they provide; those that are meant are installed where we built.
        provided = {}
        for line in tool("debian-build", CODENAME, "dpkg-query", "-W", "-f", "${Package}:${Provides}\n").splitlines():
            package, provides = line.split(":", 1)
            provided |= dict.fromkeys(names(provides), package)
        needed = {provided.get(name, name) for name in depends if not name.startswith("flurm")}
        needed |= {"slurm-client", "systemd-sysv", "dbus", "logrotate", "rpm"}
        folder = f"{CACHE}/debian{DEBIAN}"
        cls.debian = run(SOURCE + "/tools/debian-folder", CODENAME, folder, *sorted(needed)).strip()

    def setUp(self):
        self.dir = tempfile.mkdtemp(prefix="flurm-install-")
        self.addCleanup(shutil.rmtree, self.dir)

    def write(self, name, text):
        with open(f"{self.dir}/{name}", "w") as file:
            file.write(text)

    def network(self):
        """One without others, with an address beside 127.0.0.1: Slurm's clients look up no names without."""
        name = f"flurm-install-{os.getpid()}"
        run("ip", "netns", "add", name)
        self.addCleanup(run, "ip", "netns", "del", name)
        run("ip", "-n", name, "link", "set", "lo", "up")
        run("ip", "-n", name, "address", "add", "10.0.0.1/32", "dev", "lo")
        return "/run/netns/" + name

    def machine(self, script, *options, boot, timeout=100):
        """Runs the script in a Debian that forgets it afterwards: a service under systemd, or alone. What it said."""
        self.write("script", SCRIPT % script)
        self.write("test.service", UNIT)
        name = f"flurm-install-{os.getpid()}"
        # Nothing outlives this process: all that runs there is below the first process of a space of its own.
        argv = ["setpriv", "--pdeathsig", "KILL", "unshare", "--pid", "--fork", "--kill-child", "--mount-proc",
                "systemd-nspawn", "--quiet", "--directory=" + self.debian, "--volatile=overlay", "--register=no",
                "--keep-unit", "--machine=" + name, "--hostname=workstation",
                "--network-namespace-path=" + self.network(), f"--bind={self.dir}:/test", *options]
        if boot:
            argv += [f"--bind-ro={self.dir}/test.service:/etc/systemd/system/test.service", "--console=read-only",
                     "--boot", "systemd.wants=test.service", "systemd.hostname=workstation"]
        else:
            argv += ["--console=pipe", "--as-pid2", "/bin/bash", "/test/script"]
        with control_group() as enter, open(self.dir + "/console", "w+") as console:
            with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=console, stderr=console,
                                  preexec_fn=enter) as process:
                try:
                    process.wait(timeout)
                except subprocess.TimeoutExpired:
                    process.kill()
            console.seek(0)
            self.assertTrue(os.path.exists(self.dir + "/out"), console.read())
        with contextlib.suppress(OSError):  # nspawn leaves it where /run is on a disk
            os.rmdir("/run/systemd/nspawn/propagate/" + name)
        with open(self.dir + "/out") as file:
            said = file.read()
        self.assertTrue(said.endswith("\ncame to its end\n"), said)
        return said


def main():
    if not shutil.which("systemd-nspawn") or os.geteuid() != 0:
        print("Not run: needs root and systemd-nspawn (systemd-container).", file=sys.stderr)
        sys.exit(SKIPPED)
    cluster.main()
