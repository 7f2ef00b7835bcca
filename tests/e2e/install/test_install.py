"""Installed where there is no checkout, FLURM runs jobs: from the Debian packages with systemd, from the RPMs, and
from a clone of the repository. Each case has a minimal Debian of its own (FLURM_GUEST: 12 or 13) under systemd-nspawn,
with the example configuration of Debian's slurm-client."""

import contextlib
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

from harness.cluster import main, wait_for
from harness.guest import CODENAMES, DEBIAN, PROGRAMS, SOURCE, build_root, tool

SKIPPED = 77
CODENAME = CODENAMES[DEBIAN]

SCRIPT = """exec >/test/out 2>&1 </dev/null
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

# What an administrator does with the example that Debian's slurm-client brings.
CONFIGURE = r"""
echo 10.0.0.1 workstation >/etc/hosts
node=$(flurmnd -C | grep NodeName=)
zcat -f /usr/share/doc/slurm-client/examples/slurm.conf.simple* |
  sed "s/^NodeName=.*/$node/" >/etc/slurm/slurm.conf
"""

RUN_JOB = r"""
wait_for() {
  { set +x; } 2>/dev/null
  local end=$((SECONDS + 30))
  until eval "$1"; do
    if [ $SECONDS -gt $end ]; then echo "never: $1"; exit 1; fi
    sleep 0.1
  done
  set -x
}
wait_for 'sinfo -h -o %T | grep -qx idle'
cd /tmp
sbatch --wait -o job.out --wrap 'echo "job $SLURM_JOB_ID on $(hostname)"'
cat job.out
"""

UNITS = r"""
dpkg -i /packages/*.deb
[ -z "$(systemd-analyze verify --man=no /usr/lib/systemd/system/flurm*.service 2>&1)" ]
# Without a configuration nothing starts, and nothing fails.
systemctl start flurmctld flurmnd flurmdbd
[ "$(systemctl is-active flurmctld flurmnd flurmdbd | sort -u)" = inactive ]
""" + CONFIGURE + "systemctl start flurmctld flurmnd" + RUN_JOB + r"""
systemctl is-enabled flurmctld flurmnd

: A new configuration, new log files, an upgrade: the daemons stay the processes they are, and the job goes on.
sbatch -o long.out --wrap 'until [ -e /tmp/go ]; do sleep 0.1; done; echo survived'
wait_for 'squeue -h -o %T | grep -qx RUNNING'
daemons() { systemctl show --value -p MainPID flurmctld flurmnd; }
before=$(daemons)
sed -i 's/MaxTime=INFINITE/MaxTime=77/' /etc/slurm/slurm.conf
systemctl reload flurmctld flurmnd
wait_for 'scontrol show partition | grep -q MaxTime=01:17:00'
logrotate -f /etc/logrotate.d/flurmctld
[ -s /var/log/slurm/slurmctld.log.1 ]
sbatch --hold --wrap true
wait_for 'grep -q job.submitted /var/log/slurm/slurmctld.log'
scancel --state=pending
dpkg -i /packages/*.deb
programs() { readlink $(printf '/proc/%s/exe ' $(daemons)) | xargs; }  # a replaced one is "(deleted)"
wait_for '[ "$(programs)" = "/usr/sbin/flurmctld /usr/sbin/flurmnd" ]'
[ "$before" = "$(daemons)" ]
systemctl restart flurmnd
touch go
wait_for '[ -z "$(squeue -h)" ]'
cat long.out

dpkg --purge flurmctld flurmnd flurmdbd flurm
[ -z "$(pgrep flurm)" ]
"""

BY_HAND = r"""
PATH=/opt/flurm/bin:/opt/flurm/sbin:$PATH
""" + CONFIGURE + r"""
unset NOTIFY_SOCKET  # nspawn waits for no word
install -d -o munge /run/munge
runuser -u munge munged
flurmctld
flurmnd
""" + RUN_JOB + r"""
flurm --version
flurm local up
eval "$(flurm local env)"
srun echo also alone
flurm local down
"""

RPMS = r"""
install_rpms() { rpm --upgrade --replacepkgs --nodeps --force-debian /packages/flurm{,ctld,nd,dbd}-[0-9]*.rpm; }
install_rpms
[ "$(systemctl is-enabled flurmctld flurmnd flurmdbd | sort -u)" = disabled ]
""" + CONFIGURE + "systemctl enable --now flurmctld flurmnd" + RUN_JOB + r"""
daemons=$(systemctl show --value -p MainPID flurmctld flurmnd)
install_rpms
wait_for '[ "$(readlink $(printf "/proc/%s/exe " $daemons) | xargs)" = "/usr/sbin/flurmctld /usr/sbin/flurmnd" ]'
rpm --erase --force-debian flurmctld flurmnd flurmdbd flurm
wait_for '[ -z "$(pgrep flurm)" ]'
"""

# With the flags, locale and build directory of the Debian packages, the compiler cache has every object.
LOCALE = "export LANG=C.UTF-8 LC_ALL=C.UTF-8"
FLAGS = "$(DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags --get CXXFLAGS) $(dpkg-buildflags --get CPPFLAGS)"

# As docs/admin/install.md says.
INSTALL_CLONE = f"""
git clone --quiet file:///srv/install/origin /tmp/flurm && cd /tmp/flurm
{LOCALE} CXXFLAGS="{FLAGS}"
cmake -B build/package -G Ninja -DBUILD_TESTING=OFF
ninja -C build/package -j"$(tools/build-jobs 3072)"
DESTDIR=/srv/install cmake --install build/package --prefix /opt/flurm
rm -rf /tmp/flurm /srv/install/origin
"""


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


class Install(unittest.TestCase):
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
        folder = os.path.expanduser(f"~/.cache/flurm/debian{DEBIAN}")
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

    def machine(self, script, *options, boot):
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
                    process.wait(100)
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

    def test_packages_with_systemd(self):
        said = self.machine(UNITS, f"--bind-ro={self.packages}:/packages", boot=True)
        self.assertIn("\njob 1 on workstation\n", said)
        self.assertIn("\nsurvived\n", said)

    @unittest.skipIf(DEBIAN != 12, "the RPMs are tested on Debian 12")
    def test_rpms(self):
        flags = FLAGS.replace("DEB_", "DEB_BUILD_PATH=$PWD/build/rpm/BUILD/flurm-$(tools/version --package) DEB_")
        build = f'CXXFLAGS="{flags}" tools/make-rpms --define "__spec_build_pre %___build_pre; {LOCALE}"'
        rpms = tool("debian-build", CODENAME, "bash", "-c", build).splitlines()
        symbols = tool("debian-build", CODENAME, "rpm", "-qlp", *(path for path in rpms if "-debuginfo-" in path))
        self.assertCountEqual(re.findall(r"bin/(flurm\w*).*\.debug", symbols), PROGRAMS - {"flurmlua51"})
        directory = f"{build_root(CODENAME)}/srv/flurm/{os.path.dirname(rpms[0])}"
        self.assertIn("\njob 1 on workstation\n", self.machine(RPMS, f"--bind-ro={directory}:/packages", boot=True))

    def test_clone_by_hand(self):
        tree = build_root(CODENAME) + "/srv/install"
        shutil.rmtree(tree, ignore_errors=True)
        self.addCleanup(shutil.rmtree, tree)
        run("git", "clone", "--quiet", "--bare", "--depth=1", "file://" + SOURCE, tree + "/origin")
        commit = run("git", "-C", tree + "/origin", "rev-parse", "HEAD")[:12]
        tool("debian-build", CODENAME, "bash", "-ec", INSTALL_CLONE)
        said = self.machine(BY_HAND, f"--bind-ro={tree}/opt/flurm:/opt/flurm", boot=False)
        self.assertIn("\njob 1 on workstation\n", said)
        self.assertIn(f" (commit {commit})\n", said)
        self.assertIn("\nalso alone\n", said)


if __name__ == "__main__":
    if not shutil.which("systemd-nspawn") or os.geteuid() != 0:
        print("Not run: needs root and systemd-nspawn (systemd-container).", file=sys.stderr)
        sys.exit(SKIPPED)
    main()
