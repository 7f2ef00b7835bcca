"""A daemon starts despite unsafe permissions, and they show in its log, `flurm config check` and `flurm health`."""

import pathlib
import unittest

from harness.cluster import wait_for
from harness.configured import WithAccounting
from harness.slurm_site import main


class UnsafePermissions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting(
            "Prolog={etc}/prolog", "MailProg={etc}/mail", "JobContainerType=job_container/tmpfs", "PrologFlags=Contain",
            nodes=2, scripts={"prolog": "", "mail": ""},
            files={"job_container.conf": "AutoBasePath=true\nBasePath={dir}/base-%n\n"}))
        cls.etc = pathlib.Path(cls.c.dir, "etc")

    def health(self):
        return self.c.try_run("flurm", "health")

    def wait_health(self, text):
        wait_for(lambda: text in self.health().stdout, 60, f"{text!r} in flurm health")

    def check_reported(self, path, mode, key, daemon, log, problem, command="scontrol"):
        self.wait_health("healthy: ")
        self.assertNotIn(str(path) + ",", self.c.run("flurm", "config", "check", self.c.conf))
        before = path.stat().st_mode
        path.chmod(mode)
        try:
            self.c.run(command, "reconfigure")
            self.assertIn(f"warning: {key}: {problem}", self.c.run("flurm", "config", "check", self.c.conf))
            self.c.wait_log(log, f'conf.unsafe_permissions key={key} problem="{problem}')
            self.wait_health(f"degraded: unsafe permissions for {key} (see the log of {daemon}); 2 of 2 nodes")
            self.assertEqual(self.health().returncode, 1)
        finally:
            path.chmod(before)
            self.c.run(command, "reconfigure")
        self.wait_health("healthy: ")

    def test_a_prolog_that_users_can_write(self):
        path = self.etc / "prolog"
        self.check_reported(path, 0o757, "Prolog", "flurmnd on n[1-2]", "n1",
                            f"users can change {path}, because it is writable by all users")

    def test_the_base_path_of_one_node(self):
        path = pathlib.Path(self.c.dir, "base-n2")
        path.mkdir()
        self.check_reported(path, 0o1777, "BasePath", "flurmnd on n2", "n2", f"users can change {path},")

    def test_a_program_of_the_controller(self):
        path = self.etc / "mail"
        self.check_reported(path, 0o757, "MailProg", "flurmctld", "slurmctld", f"users can change {path},")

    def test_a_password_that_users_can_read(self):
        path = self.etc / "password.conf"
        self.c.write("password.conf", "StoragePass=secret\n", secret=True)
        with open(self.etc / "slurmdbd.conf", "a") as file:
            file.write("Include password.conf\n")
        self.check_reported(path, 0o644, "StoragePass", "flurmdbd", "slurmdbd",
                            f"all users can read the secret in {path}:",
                            command="sacctmgr")

    def test_daemons_start_and_report_again_after_a_restart(self):
        spool = pathlib.Path(self.c.dir, "spool/n1")
        text = "unsafe permissions for SlurmdSpoolDir (see the log of flurmnd on n1)"
        spool.chmod(0o1777)
        self.addCleanup(self.c.run, "scontrol", "reconfigure")
        self.addCleanup(spool.chmod, 0o755)
        self.c.exchange("n1", "flurmnd")
        self.wait_health(text)
        self.c.stop("slurmctld")
        self.c.start("slurmctld")
        self.wait_health(text)
        self.assertEqual(self.c.run("srun", "-wn1", "echo", "ran", user="bin"), "ran\n")


if __name__ == "__main__":
    main()
