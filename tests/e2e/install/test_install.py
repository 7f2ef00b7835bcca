"""Installed where there is no checkout, FLURM runs jobs: from the Debian packages with systemd, from the RPMs, and
from a clone of the repository. Each case has a minimal Debian of its own (FLURM_GUEST: 12 or 13) under systemd-nspawn,
with the example configuration of Debian's slurm-client."""

import os
import re
import shutil
import unittest

from harness.container import CODENAME, FLAGS, LOCALE, ContainerTest, build_rpms, main, run
from harness.guest import DEBIAN, PROGRAMS, SOURCE, build_root, tool

# What an administrator does with the example that Debian's slurm-client brings.
CONFIGURE = r"""
echo 10.0.0.1 workstation >/etc/hosts
node=$(flurmnd -C | grep NodeName=)
zcat -f /usr/share/doc/slurm-client/examples/slurm.conf.simple* |
  sed "s/^NodeName=.*/$node/" >/etc/slurm/slurm.conf
"""

RUN_JOB = r"""
wait_for 'sinfo -h -o %T | grep -qx idle'
cd /tmp
sbatch --wait -o job.out --wrap 'echo "job $SLURM_JOB_ID on $(hostname)"'
cat job.out
"""

NO_TIMER = r"""
[ "$(systemctl is-active flurm-backup.timer)" = inactive ]
[ -z "$(find /etc/systemd -name flurm-backup.timer)" ]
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

systemctl is-enabled flurm-backup.timer
dpkg --purge flurmctld flurmnd flurmdbd flurm
[ -z "$(pgrep flurm)" ]
""" + NO_TIMER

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
systemctl is-enabled flurm-backup.timer
rpm --erase --force-debian flurmctld flurmnd flurmdbd flurm
wait_for '[ -z "$(pgrep flurm)" ]'
[ "$(systemctl show --value -p LoadState flurmctld flurmnd flurmdbd | xargs)" = "not-found not-found not-found" ]
""" + NO_TIMER

# As docs/start/install.md says.
INSTALL_CLONE = f"""
git clone --quiet file:///srv/install/origin /tmp/flurm && cd /tmp/flurm
{LOCALE} CXXFLAGS="{FLAGS}"
cmake -B build/package -G Ninja -DBUILD_TESTING=OFF
ninja -C build/package -j"$(tools/build-jobs 3072)"
DESTDIR=/srv/install cmake --install build/package --prefix /opt/flurm
rm -rf /tmp/flurm /srv/install/origin
"""


class Install(ContainerTest):
    def test_packages_with_systemd(self):
        said = self.machine(UNITS, f"--bind-ro={self.packages}:/packages", boot=True)
        self.assertIn("\njob 1 on workstation\n", said)
        self.assertIn("\nsurvived\n", said)

    @unittest.skipIf(DEBIAN != 12, "the RPMs are tested on Debian 12")
    def test_rpms(self):
        rpms = build_rpms()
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
    main()
