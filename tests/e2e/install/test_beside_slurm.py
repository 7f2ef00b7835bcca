"""Our packages beside those of Slurm's daemons, in a booted guest: service activation and log rotation."""

import unittest

from harness.cluster import main, wait_for
from harness.guest import Guest

SLURM_CONF = """ClusterName=cluster
SlurmctldHost=guest
SlurmUser=slurm
StateSaveLocation=/var/lib/slurm/slurmctld
SlurmdSpoolDir=/var/lib/slurm/slurmd
SlurmctldLogFile=/var/log/slurm/slurmctld.log
SlurmdLogFile=/var/log/slurm/slurmd.log
MessageTimeout=60
ProctrackType=proctrack/linuxproc
ReturnToService=2
NodeName=guest CPUs=1
PartitionName=main Nodes=ALL Default=YES
"""
OURS, SLURMS = "flurmctld flurmnd flurmdbd", "slurmctld slurmd slurmdbd"
SYSTEMCTL = "SYSTEMCTL_SKIP_SYSV=1 systemctl --no-reload"  # each reload of systemd is slow under emulation


class BesideSlurm(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.guest = cls.enterClassContext(Guest(smp=1))
        cls.guest.write("/etc/slurm/slurm.conf", SLURM_CONF)

    def setUp(self):
        self.guest.run(f"dpkg --purge flurm {OURS}; {SYSTEMCTL} disable --now {SLURMS}; rm -rf /var/lib/flurm")

    def units(self, query):
        return self.guest.try_run(f"systemctl {query} {OURS}").stdout.split()

    def test_enabled_slurm_units_keep_ours_disabled(self):
        self.guest.run(f"{SYSTEMCTL} enable {SLURMS}")
        self.assertIn("slurmd is enabled or running here", self.guest.install_packages())
        self.assertEqual(self.units("is-enabled"), ["disabled"] * 3)
        self.assertEqual(self.units("is-active"), ["inactive"] * 3)

    def test_the_cluster_returns_after_a_reboot_and_a_power_cut(self):
        guest = self.guest
        guest.install_packages()
        self.assertEqual(self.units("is-enabled"), ["enabled"] * 3)
        guest.reboot()
        job = guest.run("sbatch --parsable --no-requeue --wrap 'touch started; sleep 1000'").strip()
        guest.run("until [ -e started ]; do sleep 1; done")
        guest.power_cut()
        guest.boot()
        for event in ("node.rebooted node=guest", "job.node_failed job_id=" + job):
            wait_for(lambda: event in guest.run("cat /var/log/slurm/slurmctld.log"), 120, event)
        self.assertEqual(guest.run("srun hostname"), "guest\n")

    def test_logrotate_serves_whichever_daemon_runs(self):
        guest = self.guest
        guest.install_packages()
        guest.run("touch /var/log/slurm/slurmdbd.log; systemctl stop " + OURS)
        for daemons in (("flurmctld", "flurmnd"), ("slurmctld", "slurmd")):
            guest.run("systemctl start " + " ".join(daemons))
            guest.run("srun true; systemctl start logrotate; rm -f /var/log/slurm/*.log.*")
            guest.run("logrotate -f /etc/logrotate.conf")
            for daemon, log in zip(daemons, ("/var/log/slurm/slurmctld.log", "/var/log/slurm/slurmd.log")):
                guest.run(f"test -s {log}.1")
                open_files = f"readlink /proc/$(systemctl show --value -p MainPID {daemon})/fd/*"
                wait_for(lambda: log in guest.try_run(open_files).stdout.splitlines(), 60, f"{daemon}'s new log")
            guest.run("systemctl stop " + " ".join(daemons))


if __name__ == "__main__":
    main()
