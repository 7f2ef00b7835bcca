"""The sandboxed units in a booted guest: what they allow, and what they deny."""

import re
import unittest

from harness.cluster import main, wait_for
from harness.guest import Guest

SLURM_CONF = """ClusterName=cluster
SlurmctldHost=guest
SlurmUser=slurm
StateSaveLocation=/var/lib/slurm/slurmctld
SlurmdSpoolDir=/var/lib/slurm/slurmd
SlurmctldLogFile=/var/log/slurm/slurmctld.log
MessageTimeout=60
ProctrackType=proctrack/linuxproc
AccountingStorageType=accounting_storage/slurmdbd
PrologSlurmctld=/usr/local/bin/probe
MailProg=/usr/local/bin/site-mail
ReturnToService=2
NodeName=guest CPUs=1
PartitionName=main Nodes=ALL Default=YES
"""
DBD_CONF = "DbdHost=guest\nSlurmUser=slurm\nLogFile=/var/log/flurm/flurmdbd.log\n"

# Records what it may do. SlurmUser owns the directories, so only the sandbox can deny them.
PROBE = """#!/bin/sh
exec >/var/tmp/allowed 2>/dev/null
touch /etc/site/file && echo etc
touch /home/site/file && echo home
[ "$(/usr/local/bin/setuid-id -u)" = 0 ] && echo setuid
unshare --user true && echo namespace
setarch -R true && echo personality
exit 0
"""
# Like Postfix's sendmail, it needs a set-group-ID program. Otherwise it sends to a port, like an SMTP client.
MAIL = """#!/bin/bash
echo "queue: $*" | /usr/local/bin/setgid-tee -a /var/mail/queue || echo "port: $*" >/dev/tcp/127.0.0.1/2525
"""
MAIL_SERVER = """import socket
server = socket.create_server(("127.0.0.1", 2525))
while True:
    with server.accept()[0] as client, open("/var/mail/queue", "ab") as queue:
        queue.write(client.makefile("rb").read())
"""
SETUP = """
chown slurm /etc/slurm/slurmdbd.conf
install -d -o slurm /etc/site /home/site
install -m 4755 /usr/bin/id /usr/local/bin/setuid-id
install -m 2755 -g mail /usr/bin/tee /usr/local/bin/setgid-tee
install -m 660 -g mail /dev/null /var/mail/queue
python3 /usr/local/bin/mail-server </dev/null >/dev/null 2>&1 &
"""
STRICT = "/etc/systemd/system/flurmctld.service.d/50-strict.conf"
UNRESTRICTED = ["etc", "home", "setuid", "namespace"]
OLD_EVENT = ("insert into cluster_event_table (node_name, cluster, tres, period_start, period_end, reason, "
             "cluster_nodes, state) values ('old', 'cluster', '1=1', 1000000000, 1000003600, 'old', '', '1');")


class Sandbox(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        guest = cls.guest = cls.enterClassContext(Guest(smp=1))
        guest.write("/etc/slurm/slurm.conf", SLURM_CONF)
        guest.write("/etc/slurm/slurmdbd.conf", DBD_CONF, 0o600)
        for name, text in ("probe", PROBE), ("site-mail", MAIL), ("mail-server", MAIL_SERVER):
            guest.write("/usr/local/bin/" + name, text, 0o755)
        guest.run(SETUP)
        guest.install()

    def exposure(self, unit):
        return float(re.search(r"exposure level for \S+: (\S+)", self.guest.run("systemd-analyze security " + unit))[1])

    def allowed(self):
        return self.guest.run("cat /var/tmp/allowed; rm /var/tmp/allowed").split()

    def run_job(self, mailed_by):
        """Runs a job, and waits for its record and its mail."""
        guest = self.guest
        job = guest.run("sbatch --parsable --mail-type=END -o /tmp/out --wrap 'srun echo ran'").strip()
        wait_for(lambda: "COMPLETED" in guest.try_run(f"sacct -nXj {job} -o state").stdout, 300, "the job's record")
        self.assertEqual(guest.run("cat /tmp/out; rm /tmp/out"), "ran\n")
        wait_for(lambda: re.search(f"{mailed_by}: .*Job_id={job} ", guest.run("cat /var/mail/queue")), 120, "the mail")

    def back_up(self):
        self.guest.run("""rm -rf /var/backups/flurm; systemctl start flurm-backup
            flurm backup verify /var/backups/flurm/state-*.flurm""")
        count = "import sqlite3, sys; print(*sqlite3.connect(sys.argv[1]).execute('select count(*) from jobs'))"
        self.assertRegex(self.guest.run(f'python3 -c "{count}" /var/backups/flurm/accounting-*.sqlite'), r"^\([1-9]")

    def upgrade(self):
        """Replaces the programs as a package does, while a job runs."""
        guest = self.guest
        job = guest.run("rm -f go; sbatch --parsable --wrap 'until [ -e go ]; do sleep 1; done'").strip()
        wait_for(lambda: guest.run(f"squeue -hj {job} -o %T") == "RUNNING\n", 300, "the job's start")
        pid = guest.run("systemctl show --value -p MainPID flurmctld").strip()
        guest.run("""cd /usr/sbin; for name in flurmctld flurmdbd; do cp $name $name.new; mv $name.new $name; done
            flurm upgrade; systemctl restart flurmdbd; systemctl reload flurmctld flurmdbd; touch ~/go""")
        self.assertEqual(guest.run(f"readlink /proc/{pid}/exe"), "/usr/sbin/flurmctld\n")
        wait_for(lambda: "dbd.reconfigured" in guest.run("cat /var/log/flurm/flurmdbd.log"), 120, "the reload")
        wait_for(lambda: "COMPLETED" in guest.try_run(f"sacct -nXj {job} -o state").stdout, 300, "the job's record")

    def restart_dbd(self, lines):
        """As an administrator does it, without reloading systemd."""
        self.guest.write("/etc/slurm/slurmdbd.conf", DBD_CONF + lines, 0o600)
        self.guest.run("chown slurm /etc/slurm/slurmdbd.conf; systemctl restart flurmdbd")

    def archive(self, directory):
        self.guest.write("/tmp/old.sql", OLD_EVENT)
        self.guest.run(f"""sacctmgr -i archive load file=/tmp/old.sql
            sacctmgr -i archive dump Events PurgeEventAfter=12months
            systemctl restart flurmdbd; ls {directory}/cluster_event_table_archive_*""")

    def test_default_units(self):
        self.run_job(mailed_by="queue")
        self.assertEqual(self.allowed(), UNRESTRICTED)
        self.back_up()
        self.upgrade()
        self.assertLessEqual(self.exposure("flurmdbd"), 2.5)
        self.guest.run("sacctmgr -i archive dump Script=/usr/local/bin/probe PurgeJobAfter=12months")
        self.assertEqual(self.allowed(), [])
        self.archive("/var/lib/flurm/archive")
        self.assertEqual(self.guest.run("systemctl stop flurmdbd; cat /run/slurmdbd.pid; systemctl start flurmdbd"), "")

    def test_flurmdbd_gets_what_its_configuration_needs(self):
        self.addCleanup(self.restart_dbd, "")
        self.restart_dbd("ArchiveScript=/usr/local/bin/probe\n")
        self.guest.run("sacctmgr -i archive dump PurgeJobAfter=12months")
        self.assertEqual(self.allowed(), UNRESTRICTED)
        self.guest.write("/etc/flurm/flurm.env", "FLURMDBD_OPTIONS=-n -3\n")
        self.addCleanup(self.guest.run, "rm /etc/flurm/flurm.env")
        self.restart_dbd("ArchiveDir=/home/site\nLogFile=/usr/local/slurm/dbd.log\n")
        self.archive("/home/site")
        self.guest.run("grep dbd.archived /usr/local/slurm/dbd.log")
        self.assertEqual(self.guest.run("ps -o nice=,user= -C flurmdbd").split(), ["-3", "slurm"])
        self.guest.run("sacctmgr -i archive dump Script=/usr/local/bin/probe PurgeJobAfter=12months")
        self.assertEqual(self.allowed(), ["etc", "home"])

    def test_strict_controller(self):
        self.addCleanup(self.guest.run, f"rm {STRICT}; systemctl daemon-reload; systemctl restart flurmctld")
        self.guest.run(f"""mkdir -p $(dirname {STRICT}); ln -s /usr/share/flurm/flurmctld-strict.conf {STRICT}
            systemctl daemon-reload; systemctl restart flurmctld""")
        self.assertLessEqual(self.exposure("flurmctld"), 2.6)  # HttpRead=local needs AF_NETLINK
        self.run_job(mailed_by="port")
        self.assertEqual(self.allowed(), [])
        self.back_up()
        self.upgrade()


if __name__ == "__main__":
    main()
