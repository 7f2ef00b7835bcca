"""The packages with Slurm's names (flurmctld-compat and so on), under systemd and against Debian's Slurm packages."""

import glob
import os
import shutil
import unittest

from harness.container import CODENAME, ContainerTest, build_rpms, main, run
from harness.guest import DEBIAN, build_root, tool

DOWNLOAD_SLURM = """
rm -rf /srv/slurm; mkdir -p /srv/slurm/partial /tmp/lists/partial
apt='apt-get -qq -o Dir::State::Lists=/tmp/lists -o Dir::Cache=/tmp -o Dir::Cache::Archives=/srv/slurm'
$apt update
$apt install --download-only --no-install-recommends slurmctld slurmd slurmdbd
"""

COMMON = r"""
export DEBIAN_FRONTEND=noninteractive
printf '127.0.0.1 localhost\n10.0.0.1 workstation\n' >/etc/hosts
cd /tmp
add() { apt-get install -qy --no-install-recommends "$@" 2>&1; }
ours() { for name; do echo /packages/${name}_*.deb; done; }
refused() {  # MESSAGE COMMAND...
  if "${@:2}" >/tmp/refusal 2>&1; then cat /tmp/refusal; echo "not refused: ${*:2}"; exit 1; fi
  grep -F "$1" /tmp/refusal || { cat /tmp/refusal; exit 1; }
}
pid() { systemctl show --value -p MainPID $1; }
runs() { [ "$(readlink /proc/$(pid $1)/exe)" = /usr/sbin/$2 ]; }
options() { xargs -0 </proc/$(pid $1)/cmdline | cut -d' ' -f2-; }
inactive() { [ "$(systemctl is-active "$@" | sort -u)" = inactive ]; }
boot() { systemctl start multi-user.target; }  # starts every enabled unit
configure() {
  cat >/etc/slurm/slurm.conf <<END
ClusterName=cluster
SlurmctldHost=workstation
SlurmUser=slurm
StateSaveLocation=/var/lib/slurm/slurmctld
SlurmdSpoolDir=/var/lib/slurm/slurmd
SlurmctldPidFile=/run/slurmctld.pid
SlurmdPidFile=/run/slurmd.pid
SlurmctldParameters=enable_configless
ProctrackType=proctrack/linuxproc
NodeName=workstation CPUs=1
PartitionName=main Nodes=ALL Default=YES MaxTime=INFINITE
END
}
configure_accounting() {
  echo AccountingStorageType=accounting_storage/slurmdbd >>/etc/slurm/slurm.conf
  printf '%s\n' DbdHost=workstation SlurmUser=slurm StorageType=accounting_storage/sqlite \
    StorageLoc=/var/lib/flurm/accounting.sqlite | install -o slurm -m 600 /dev/stdin "$1"
}
submit_jobs() {
  wait_for 'sinfo -h -o %T | grep -qx idle'
  sbatch -o long.out --wrap 'touch started; until [ -e go ]; do sleep 0.1; done; echo survived'
  sbatch --hold --wrap true
  wait_for '[ -e started ]'
}
has_jobs() { [ "$(squeue -h -S i -o '%i %T' | xargs)" = '1 RUNNING 2 PENDING' ]; }
finish_job() {
  wait_for has_jobs
  touch go
  wait_for 'scontrol show job 1 | grep -q JobState=COMPLETED'
  grep -x survived long.out
}
"""

# For both package formats, which define install_all and remove_names.
NEW_CLUSTER = r"""
names='slurmdbd slurmctld slurmd' own='flurmdbd flurmctld flurmnd'
install_all
[ -z "$(systemd-analyze verify --man=no /usr/lib/systemd/system/flurm*.service 2>&1)" ]
systemctl start $names
inactive $own
for name in $names; do $name --version | grep flurm; done

: No file is in /etc/slurm, so only the options tell the daemons where the configuration is.
configure
mkdir -p /etc/site /etc/sysconfig /etc/flurm
configure_accounting /etc/site/slurmdbd.conf
mv /etc/slurm/slurm.conf /etc/site
export SLURM_CONF=/etc/site/slurm.conf
echo 'SLURMDBD_OPTIONS="-f /etc/site/slurmdbd.conf -n -3"' >/etc/default/slurmdbd
echo 'SLURMCTLD_OPTIONS="-f /etc/site/slurm.conf"' >/etc/default/slurmctld
echo "SLURMD_OPTIONS='--conf-server workstation'" >/etc/sysconfig/slurmd
systemctl disable $names
[ "$(systemctl is-enabled $own | sort -u)" = disabled ]
systemctl enable $names
[ "$(systemctl is-enabled $own | sort -u)" = enabled ]
systemctl start $names
systemctl is-active slurmdbd && systemctl is-active slurmctld && systemctl is-active slurmd || exit 1
[ "$(pid "$names")" = "$(pid "$own")" ]
[ "$(ps -o nice= -p "$(pid slurmdbd)")" -eq -3 ]  # the strict sandbox forbids this, unless it knows the option
submit_jobs

sed -i 's/MaxTime=INFINITE/MaxTime=77/' $SLURM_CONF
systemctl reload $names
wait_for 'scontrol show partition | grep -q MaxTime=01:17:00'
printf '%s\n' FLURMND_OPTIONS=-v SITE=flurm >/etc/flurm/flurm.env
echo SITE=slurm >>/etc/sysconfig/slurmd
systemctl restart $names
[ "$(options slurmd)" = '--systemd --conf-server workstation -v' ]
grep -zx SITE=flurm /proc/$(pid slurmd)/environ

: An upgrade and a removal leave the controller and the node daemon running.
echo SLURM_CONF=$SLURM_CONF >>/etc/flurm/flurm.env
before=$(pid 'flurmctld flurmnd')
install_all
wait_for 'runs slurmctld flurmctld && runs slurmd flurmnd'
[ -z "$(find /etc/systemd/system -name replaced-by-flurm.conf)" ]
remove_names >removal 2>&1
grep 'flurmctld no longer reads /etc/default/slurmctld' removal
[ "$(pid 'flurmctld flurmnd')" = "$before" ]
finish_job
wait_for 'sacct -nXP -j 1 -o state | grep -qx COMPLETED'

: Now no unit with these names starts, whatever provides it.
for name in $names; do
  [ ! -L /usr/sbin/$name ]
  printf '[Service]\nType=oneshot\nExecStart=/bin/touch /tmp/ran\n' >/run/systemd/system/$name.service
done
systemctl daemon-reload
systemctl start $names
[ ! -e ran ]
wait_for 'journalctl -u slurmctld | grep "Not started: flurmctld replaced slurmctld.*/replaced-by-flurm.conf"'
rm /run/systemd/system/slurm*.service
install_all
systemctl restart $names
wait_for 'runs slurmctld flurmctld && runs slurmd flurmnd && runs slurmdbd flurmdbd'
srun true
"""

DEBS = """
install_all() { dpkg -i /packages/*.deb; }
remove_names() { dpkg --purge flurm{ctld,nd,dbd}-compat; }
"""

RPMS = r"""
rpm() { command rpm --force-debian "$@"; }
install_all() { rpm --upgrade --replacepkgs --nodeps /packages/flurm{,{ctld,nd,dbd}{,-compat}}-[0-9]*.rpm; }
remove_names() { rpm --erase flurm{ctld,nd,dbd}-compat; }
"""

SLURM_WITH_JOBS = """
add /srv/slurm/*.deb
configure
systemctl start slurmctld slurmd
submit_jobs
"""

NODE_AND_ACCOUNTING = SLURM_WITH_JOBS + r"""
controller=$(pid slurmctld)
add $(ours flurmnd)
inactive flurmnd
add $(ours flurmnd-compat)
[ ! -e /usr/sbin/slurmd-wlm ]
runs slurmd flurmnd
systemctl is-enabled flurmnd
systemctl disable slurmd
[ -z "$(find /etc/systemd/system -path '*.wants/*' '(' -name slurmd.service -o -name flurmnd.service ')')" ]
finish_job
srun true
[ "$(pid slurmctld)" = "$controller" ]

: Back to slurmd, which does not start beside flurmnd.
add /srv/slurm/slurmd_*.deb
inactive slurmd
runs flurmnd flurmnd
systemctl disable --now flurmnd
rm /etc/systemd/system/slurmd.service.d/replaced-by-flurm.conf
systemctl daemon-reload
systemctl enable --now slurmd
wait_for 'runs slurmd slurmd-wlm'

configure_accounting /etc/slurm/slurmdbd.conf
add $(ours flurmdbd flurmdbd-compat)
runs slurmdbd flurmdbd
systemctl restart slurmctld
wait_for 'sinfo -h -o %T | grep -qx idle'
sbatch --wait -J mixed --wrap true
wait_for 'sacct -nXP --name mixed -o state | grep -qx COMPLETED'
runs slurmctld slurmctld-wlm
runs slurmd slurmd-wlm
"""

CONTROLLER = SLURM_WITH_JOBS + r"""
add $(ours flurm flurmctld)
refused 'CANCELS ALL JOBS' add $(ours flurmctld-compat)
runs slurmctld slurmctld-wlm
has_jobs

: Without a takeover, neither the installation nor a tool nor a reboot starts a controller.
rm -f /run/slurmctld.pid
apt-get remove -qy slurmctld
add $(ours flurmctld-compat) | grep 'flurmctld is not enabled'
boot
inactive slurmctld flurmctld
dpkg --purge flurmctld-compat flurmctld
add $(ours flurmctld flurmctld-compat)
refused 'has 2 unfinished Slurm jobs' slurmctld -D
refused 'failed' systemctl start slurmctld
wait_for 'journalctl -u flurmctld | grep "has 2 unfinished Slurm jobs"'
systemctl stop slurmctld
[ -z "$(ls -A /var/lib/flurm/ra)" ]

echo SLURMCTLD_OPTIONS=--shadow >/etc/default/slurmctld
systemctl start slurmctld
flurm migrate take-over
: >/etc/default/slurmctld
systemctl restart slurmctld
wait_for has_jobs

refused 'is a link to flurmctld' flurm migrate roll-back
refused 'is a link to flurmctld' flurm migrate roll-back --start 'systemctl start slurmctld'
refused 'also in package flurmctld-compat' add /srv/slurm/slurmctld_*.deb
runs slurmctld flurmctld
has_jobs

apt-get remove -qy flurmctld-compat
add -o Dpkg::Options::=--force-confold /srv/slurm/slurmctld_*.deb
flurm migrate roll-back
finish_job
"""

# No migration has left a mark in StateSaveLocation here, so slurmctld itself would start.
SLURM_OVER_OUR_JOBS = r"""
configure
add /packages/*.deb
submit_jobs
apt-get purge -qy flurmctld-compat flurmctld
add /srv/slurm/slurmctld_*.deb
systemctl enable --now slurmctld
boot
wait_for '[ "$(journalctl -u slurmctld | grep -c "Not started: flurmctld replaced")" -ge 2 ]'
inactive slurmctld
[ -z "$(ls -A --ignore='flurm-*' /var/lib/slurm/slurmctld)" ]

rm -f /run/slurmctld.pid
apt-get remove -qy slurmctld
add $(ours flurmctld flurmctld-compat)
systemctl start slurmctld
finish_job
"""

FROM_SOURCE = r"""
cmake -B /tmp/build -G Ninja -DBUILD_TESTING=OFF >&2
install_names() { cmake --install /tmp/build --prefix /tmp/prefix --component "$1" >&2; }
install_names flurmnd-compat
install_names flurmnd-compat
echo Slurm >/tmp/prefix/sbin/slurmctld
if install_names flurmctld-compat; then exit 1; fi
find /tmp/prefix ! -type d -printf '%P>%l\n' | sort
"""


class Compat(ContainerTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for package in glob.glob(build_root(CODENAME) + "/srv/flurm/build/packages/*-compat_*.deb"):
            shutil.copy(package, cls.packages)
        os.chmod(cls.packages, 0o755)  # for the user _apt
        tool("debian-chroot", cls.debian, "sh", "-ec", DOWNLOAD_SLURM)

    def check(self, script, packages=None):
        self.machine(COMMON + script, f"--bind-ro={packages or self.packages}:/packages", boot=True, timeout=600)

    def test_new_cluster(self):
        self.check(DEBS + NEW_CLUSTER)

    def test_node_and_accounting_daemons_are_replaced_alone(self):
        self.check(NODE_AND_ACCOUNTING)

    def test_the_controller_is_replaced_alone_and_keeps_slurms_jobs(self):
        self.check(CONTROLLER)

    def test_slurmctld_does_not_start_over_our_jobs(self):
        self.check(SLURM_OVER_OUR_JOBS)

    def test_debian_packages_provide_slurms_names(self):
        for ours, name in (("flurmctld", "slurmctld"), ("flurmnd", "slurmd"), ("flurmdbd", "slurmdbd")):
            [package] = glob.glob(f"{self.packages}/{ours}-compat_*.deb")
            self.assertEqual(run("dpkg-deb", "-f", package, "Provides"), f"slurm-smd-{name}, {name}\n")
            self.assertIn("slurm-smd-" + name, run("dpkg-deb", "-f", package, "Conflicts"))

    @unittest.skipIf(DEBIAN != 12, "the RPMs are tested on Debian 12")
    def test_rpms(self):
        rpms = build_rpms()
        for ours, name in (("flurmctld", "slurmctld"), ("flurmnd", "slurmd"), ("flurmdbd", "slurmdbd")):
            [package] = [path for path in rpms if f"/{ours}-compat-" in path]
            for relation in ("--provides", "--conflicts"):
                listed = tool("debian-build", CODENAME, "rpm", "-qp", relation, package).splitlines()
                self.assertEqual([each for each in listed if each.startswith("slurm")],
                                 [f"slurm-{name}", f"slurm-{name}-ohpc"])
        self.check(RPMS + NEW_CLUSTER, f"{build_root(CODENAME)}/srv/flurm/{os.path.dirname(package)}")

    def test_component_for_installations_from_source(self):
        self.assertEqual(tool("debian-build", CODENAME, "bash", "-ec", FROM_SOURCE).splitlines(), [
            "lib/systemd/system/flurmnd.service.d/30-compat.conf>", "lib/systemd/system/slurmd.service>flurmnd.service",
            "sbin/slurmctld>", "sbin/slurmd>flurmnd"])


if __name__ == "__main__":
    main()
