"""A rule that cannot be enforced is an error at startup, on reconfiguration and before an upgrade. Jobs go on."""

import contextlib
import pathlib
import re
import unittest

from harness.cluster import wait_for
from harness.configured import Configured, WithAccounting
from harness.slurm_site import main


class Unenforceable(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting(release="24.11"))

    @contextlib.contextmanager
    def added(self, name, *lines):
        path = pathlib.Path(self.c.dir, "etc", name)
        before = path.read_text()
        path.write_text(before + "".join(line + "\n" for line in lines))
        try:
            yield
        finally:
            path.write_text(before)

    def refused(self, message, *argv):
        done = self.c.try_run(*argv)
        self.assertNotEqual(done.returncode, 0, argv)
        self.assertIn(message, done.stdout + done.stderr)

    def wait_node(self, text):
        wait_for(lambda: text in self.c.run("sinfo", "-hN", "-o%T %E"), 60, f"{text!r} in sinfo")

    def signal_node(self):
        self.c.run("kill", "-HUP", str(self.c.pid("n1")))

    def test_the_controller(self):
        c = self.c
        for name, line, message in (
                ("slurm.conf", "JobSubmitPlugins=lau", "lau is not implemented"),
                ("slurm.conf", "SchedulerParameters=max_array_tasks=1k", "max_array_tasks cannot be '1k'"),
                ("slurm.conf", "MailProg=/bin/nothing", "/bin/nothing does not exist"),
                ("slurm.conf", "PrologSlurmctld=/etc/passwd", "/etc/passwd is not an executable file"),
                ("slurm.conf", "JobCompLoc=/var/log/jobs", "no record is written without JobCompType"),
                ("slurm.conf", "AuthAltParameters=jwks=/etc/passwd", "jwks needs jwks_issuer and jwks_audience"),
                ("flurm.conf", "AuditRetention=365", "'365' has no unit"),
                ("flurm.conf", 'RetryMax="partition=gpuu --retry=1"', "has no partition gpuu")):
            with self.subTest(line), self.added(name, line):
                self.refused(message, "flurm", "config", "check")
                self.refused("", "scontrol", "reconfigure")
                self.assertIn(message, c.log("slurmctld"))
                self.refused(message, "flurm", "upgrade")
                self.refused(message, "flurmctld", "-D")

    def test_a_waiver(self):
        with self.added("slurm.conf", "JobSubmitPlugins=pbs"):
            self.refused("WaivedSettings=JobSubmitPlugins:pbs", "flurm", "config", "check")
            self.c.run("flurmnd", "-T", "-N", "n1")  # its controller might be a slurmctld
            with self.added("flurm.conf", "WaivedSettings=JobSubmitPlugins:pbs"):
                self.assertRegex(self.c.run("flurm", "config", "check"), r"warning: .*pbs is not impl.*\(waived\)")
                self.c.run("scontrol", "reconfigure")
        self.c.run("scontrol", "reconfigure")

    def test_a_node_drains_itself_and_keeps_its_jobs(self):
        c, typo = self.c, "ConstrainDevice: is unknown; did you mean ConstrainDevices?"
        job = c.submit(script=c.gate("node") + "; srun touch step")
        c.wait_state(job, "RUNNING", seconds=60)
        with self.added("cgroup.conf", "ConstrainDevice=yes"):
            self.refused("", "scontrol", "reconfigure")
            self.refused(typo, "flurm", "upgrade", "--node", "n1")
            self.signal_node()
            self.wait_node("draining Cannot launch jobs: the configuration has errors")
            c.exchange("n1", "flurmnd")
            c.open_gate("node")
            c.wait_state(job, "COMPLETED", seconds=60)
            self.wait_node("drained Cannot launch jobs")
            wait_for(lambda: not list(pathlib.Path(c.dir, "spool/n1").glob("job*")), 30, "an empty spool")
            c.stop("n1")
            self.refused(typo, "flurmnd", "-D", "-N", "n1")
        c.start("n1")
        self.wait_node("idle")
        with self.added("cgroup.conf", "ConstrainCores=ye"):
            self.signal_node()
            self.wait_node("drained Cannot launch jobs")
        c.run("scontrol", "reconfigure")
        self.wait_node("idle")

    def test_accounting(self):
        for line, message in (("ArchiveJob=yes", "did you mean ArchiveJobs?"), ("PrivateData=jbos", "'jbos'"),
                              ("DbdBackupHost=other", "a second database"),
                              ("StorageParameters=SSL_CAPATH=/etc/ssl", "does not turn on TLS")):
            with self.subTest(line), self.added("slurmdbd.conf", line):
                self.refused(message, "flurmdbd", "-T")
                self.refused(message, "flurmdbd", "-D")
                self.c.run("sacctmgr", "reconfigure")  # which ignores the response
                wait_for(lambda: re.search("dbd.reconfigure_failed.*" + re.escape(message), self.c.log("slurmdbd")),
                         30, "the refusal")
        wait_for(lambda: "rejected slurmdbd.conf" in self.c.try_run("flurm", "health").stdout, 30, "a health problem")
        self.c.run("flurmdbd", "-T")
        self.c.run("sacctmgr", "reconfigure")

    def test_sqlite_belongs_to_one_host(self):
        with self.added("slurmdbd.conf", "DbdHost=192.0.2.77"):
            self.refused("DbdHost=192.0.2.77 is not this host", "flurmdbd", "-D")

    def test_no_job_starts_in_a_partition_without_its_qos(self):
        c = self.c
        with self.added("slurm.conf", "PartitionName=small Nodes=ALL QOS=capped"):
            self.refused("", "scontrol", "reconfigure")
            c.stop("slurmctld")
            c.start("slurmctld")
            job = c.submit("-psmall", script="true")
            wait_for(lambda: c.run("squeue", "-hj", str(job), "-o%r") == "PartitionConfig\n", 30, "the reason")
            self.assertIn("QOS does not exist", c.run("flurm", "explain", str(job)))
            wait_for(lambda: "whose QOS does not exist" in c.try_run("flurm", "health").stdout, 30, "a health problem")
            c.sacctmgr("add", "qos", "capped")
            c.wait_state(job, "COMPLETED", seconds=60)
        c.run("scontrol", "reconfigure")

    def test_a_partition_cannot_deny_an_unknown_account_or_qos(self):
        for key in ("DenyAccounts", "DenyQos"):
            with self.subTest(key), self.added("slurm.conf", f"PartitionName=closed Nodes=ALL {key}=gests"):
                self.refused(f"{key}=gests, which does not exist", "flurm", "config", "plan")
                self.refused("", "scontrol", "reconfigure")
                self.assertRegex(self.c.log("slurmctld"), f"{key}.*gests")
                self.assertNotIn("closed", self.c.run("sinfo", "-ho%R"))

    def test_a_container_needs_oci_conf(self):
        c = self.c
        self.assertNotEqual(c.try_run("srun", "--container=/bundle", "touch", "on-host").returncode, 0)
        job = c.submit("--container=/bundle", script="touch on-host")
        wait_for(lambda: c.job(job)["Reason"] == "launch_failed_requeued_held", 30, "the hold")
        self.assertFalse(pathlib.Path(c.work, "on-host").exists())
        self.assertIn("this node has no oci.conf", c.log("n1"))
        self.wait_node("idle")


class Configless(unittest.TestCase):
    def test_nodes_get_the_waivers_and_nothing_else(self):
        with Configured("SlurmctldParameters=enable_configless", release="24.11",
                        flurm_extra="WaivedSettings=NewKey") as c:
            c.write("mpi.conf", "NewKey=1\n")
            c.run("scontrol", "reconfigure")
            c.stop("n1")
            c.start("n1", "--conf-server", f"127.0.0.1:{c.port}", "--authinfo", f"socket={c.dir}/munge/socket")
            self.assertEqual(c.run("srun", "echo", "ran"), "ran\n")
            self.assertEqual(pathlib.Path(c.dir, "spool/n1/conf-cache/flurm.conf").read_text(),
                             'WaivedSettings="NewKey"\n')


if __name__ == "__main__":
    main()
