"""Settings that other tests use only with their default, or beside others that imply them. Each has another value."""

import pathlib
import re
import subprocess
import unittest

from harness.configured import Configured
from harness.slurm_site import main, wait_for


def edited(*pairs, **options):
    """A site whose slurm.conf has had each (pattern, replacement) applied."""
    site = Configured(*options.pop("lines", ()), **options)
    configure = site.configure

    def configure_and_edit():
        configure()
        text = pathlib.Path(site.conf).read_text()
        for pattern, replacement in pairs:
            text, count = re.subn(pattern, replacement, text)
            assert count, pattern
        site.write("slurm.conf", text)

    site.configure = configure_and_edit
    return site


class Daemons(unittest.TestCase):
    def test_pid_files(self):
        with Configured(accounting=True) as c:
            for name, program in ("slurmctld", "flurmctld"), ("n1", "flurmnd"), ("slurmdbd", "flurmdbd"):
                pid = c.read(f"{c.dir}/run/{name}.pid").strip()
                self.assertEqual(c.read(f"/proc/{pid}/comm"), program + "\n")

    def test_log_level_and_sack_of_the_accounting_daemon(self):
        with Configured() as c:
            c.write("slurm.key", "k" * 32, secret=True)
            c.run("mount", "-t", "tmpfs", "none", "/run")
            for starts, (option, serves) in enumerate((("disable_sack", False), ("ttl=60", True)), 1):
                c.write_sqlite_dbd_conf()
                c.run("sed", "-i", f"/^AuthInfo/cAuthType=auth/slurm\\nAuthInfo={option}\\nDebugLevel=verbose",
                      c.dir + "/etc/slurmdbd.conf")
                daemon = c.spawn(c.bin + "/flurmdbd", "-D", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                wait_for(lambda: c.log("slurmdbd").count(" dbd.ready ") == starts, 30, "the start")
                self.assertEqual("verbose sack.serves " in c.log("slurmdbd"), serves)
                c.stop("slurmdbd")
                daemon.wait(30)

    def test_state_directory(self):
        with Configured() as c:
            c.submit("-H", "-Jfound-in-the-log")
            self.assertTrue(c.run("grep", "-rl", "found-in-the-log", c.dir + "/flurm/ra"))

    def test_slurmd_port(self):
        with edited((r" (Port=\d+)\n", r"\nSlurmd\1\n")) as c:
            self.assertEqual(c.run("srun", "echo", "ran"), "ran\n")

    def test_scheduler_log_level(self):
        with Configured("SlurmSchedLogFile={work}/sched.log", "SlurmSchedLogLevel=1") as c:
            c.wait_text("sched.log", "sched.allocate job_id=" + c.submit())

    def test_suspend_timeout(self):
        """The default is 30 s."""
        with Configured("SuspendProgram=/bin/true", "ResumeProgram=/bin/true", "SuspendTime=600", "SuspendTimeout=1",
                        "SlurmctldParameters=power_save_interval=1") as c:
            c.run("scontrol", "update", "node=n1", "state=power_down")
            wait_for(lambda: "POWERED_DOWN" in c.node("n1")["State"], 25, "the end of SuspendTimeout")


class Jobs(unittest.TestCase):
    def test_select_linear(self):
        with edited((r"SelectTypeParameters=.*\n", ""), lines=["SelectType=select/linear"]) as c:
            self.assertEqual(c.running("-n1")["NumCPUs"], "4")

    def test_cpus_of_a_node(self):
        with edited((r"Sockets=\d+ CoresPerSocket=\d+ ThreadsPerCore=\d+", "CPUs=3")) as c:
            self.assertEqual(c.running("--exclusive")["NumCPUs"], "3")

    def test_default_partition(self):
        with Configured("PartitionName=a Nodes=ALL", "PartitionName=b Nodes=ALL Default=YES",
                        "PartitionName=c Nodes=ALL") as c:
            self.assertEqual(c.running()["Partition"], "b")

    def test_time_slice(self):
        """The default is 30 s."""
        with Configured("PreemptMode=GANG", "SchedulerTimeSlice=5",
                        "PartitionName=p Nodes=ALL Default=YES OverSubscribe=FORCE:2") as c:
            first = c.running("-n4")["JobId"]
            c.submit("-n4", script=c.gate("end"))
            for state in "SUSPENDED", "RUNNING":
                c.wait_state(first, state, seconds=25)

    def test_associations_are_enforced(self):
        with Configured("AccountingStorageEnforce=associations", accounting=True) as c:
            self.assertIn("Invalid account", c.refused("sbatch", "--wrap=true", user="daemon"))

    def test_what_accounting_stores(self):
        with Configured("AccountingStoreFlags=job_comment,job_script,job_env", accounting=True) as c:
            job = c.submit("--comment=remark", "--wrap=true # in the script", env={"IN_THE": "environment"})
            wait_for(lambda: "COMPLETED" in c.run("sacct", "-Xj", job), 30, "the record")
            self.assertIn("remark", c.run("sacct", "-j", job, "-oComment"))
            self.assertIn("in the script", c.run("sacct", "-j", job, "--batch-script"))
            self.assertIn("IN_THE=environment", c.run("sacct", "-j", job, "--env-vars"))

    def test_a_container_that_remains_is_killed(self):
        oci = 'RunTimeRun=true\nRunTimeQuery=true\nRunTimeKill="touch {work}/killed"\nRunTimeDelete=true\n'
        with Configured(files={"oci.conf": oci}) as c:
            c.run("tee", "config.json", stdin='{"root": {"path": "files"}, "process": {"args": ["sh"]}}')
            c.run("srun", "--container=" + c.work, "true")
            wait_for(pathlib.Path(c.work, "killed").exists, 20, "RunTimeKill")

    def test_track_wckey(self):
        with Configured("TrackWCKey=yes", accounting=True) as c:
            c.sacctmgr("add", "user", "root", "defaultwckey=blue")
            wait_for(lambda: c.job(c.submit("-H")).get("WCKey") == "*blue", 20, "the default wckey")


if __name__ == "__main__":
    main()
