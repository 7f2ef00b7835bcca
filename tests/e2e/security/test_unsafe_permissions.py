"""No daemon uses a program or file that users can change. An unsafe directory shows in `flurm health`."""

import contextlib
import pathlib
import shutil
import unittest

from harness.cluster import wait_for
from harness.configured import WithAccounting
from harness.slurm_site import main


class UnsafePermissions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting(
            "Prolog={etc}/prolog", "MailProg={etc}/mail", "JobContainerType=job_container/tmpfs", "PrologFlags=Contain",
            nodes=2, scripts={"prolog": "touch prolog-ran", "mail": ""},
            files={"job_container.conf": "AutoBasePath=true\nBasePath={dir}/base-%n\n"}))
        cls.etc = pathlib.Path(cls.c.dir, "etc")

    def health(self):
        return self.c.try_run("flurm", "health")

    def wait_health(self, text):
        wait_for(lambda: text in self.health().stdout, 60, f"{text!r} in flurm health")

    def wait_nodes(self, text):
        wait_for(lambda: self.c.run("sinfo", "-hN", "-o%T %E").count(text) == 2, 60, f"{text!r} for both nodes")

    @contextlib.contextmanager
    def mode(self, path, mode):
        before = path.stat().st_mode
        path.chmod(mode)
        try:
            yield
        finally:
            path.chmod(before)

    def check_config(self, status, text):
        done = self.c.try_run("flurm", "config", "check", self.c.conf)
        self.assertIn(text, done.stdout)
        self.assertEqual(done.returncode, status)

    def test_a_prolog_that_users_can_write(self):
        path = self.etc / "prolog"
        problem = f"users can change {path}, because it is writable by all users"
        with self.mode(path, 0o757):
            self.check_config(1, "error: Prolog: " + problem)
            self.assertIn(problem, self.c.try_run("flurm", "upgrade", "--node", "n1").stderr)
            self.c.run("scontrol", "reconfigure")
            self.wait_nodes("drained Cannot launch jobs: Prolog has unsafe permissions")
            self.c.wait_log("n1", f'conf.unsafe_permissions key=Prolog problem="{problem}')
        self.wait_nodes("idle")

    def test_a_prolog_that_became_writable_is_not_run(self):
        self.wait_nodes("idle")
        pathlib.Path(self.c.work, "prolog-ran").unlink(missing_ok=True)
        with self.mode(self.etc / "prolog", 0o757):
            job = self.c.submit("-wn1", "--no-requeue", script="true")
            wait_for(lambda: "Prolog" in self.c.run("sinfo", "-hn", "n1", "-o%E"), 60, "the drain")
            self.c.run("scancel", str(job))
        self.assertFalse(pathlib.Path(self.c.work, "prolog-ran").exists())
        self.c.run("scontrol", "update", "NodeName=n1", "State=RESUME")

    def test_a_trusted_owner_and_group(self):
        path, own = self.etc / "mail", self.etc / "flurm.conf"
        self.addCleanup(self.c.run, "scontrol", "reconfigure")
        self.addCleanup(own.write_text, own.read_text())
        self.addCleanup(shutil.chown, path, "root", "root")
        shutil.chown(path, "bin", "adm")
        with self.mode(path, 0o775):
            for line, advice in (("TrustedUsers=bin", "that user in TrustedUsers"),
                                 ("TrustedGroups=adm", "that group in TrustedGroups")):
                self.check_config(1, advice)
                self.assertNotEqual(self.c.try_run("scontrol", "reconfigure").returncode, 0)
                own.write_text(own.read_text() + line + "\n")
            self.check_config(0, "0 errors")
            self.c.run("scontrol", "reconfigure")
            self.c.run("flurmctld", "-T")

    def test_the_base_path_of_one_node(self):
        path = pathlib.Path(self.c.dir, "base-n2")
        path.mkdir(exist_ok=True)
        with self.mode(path, 0o1777):
            self.c.run("scontrol", "reconfigure")
            self.check_config(0, f"warning: BasePath: users can change {path},")
            self.wait_health("unsafe permissions for BasePath (see the log of flurmnd on n2)")
        self.c.run("scontrol", "reconfigure")
        self.wait_health("healthy: ")

    def test_a_program_of_the_controller(self):
        path = self.etc / "mail"
        with self.mode(path, 0o757):
            self.check_config(1, f"error: MailProg: users can change {path},")
            self.assertNotEqual(self.c.try_run("scontrol", "reconfigure").returncode, 0)
            self.assertIn(f"MailProg: users can change {path},", self.c.try_run("flurmctld", "-D").stderr)

    def test_an_included_file(self):
        conf = pathlib.Path(self.c.conf)
        self.addCleanup(conf.write_text, conf.read_text())
        self.c.write("more.conf", "KillOnBadExit=0\n")
        conf.write_text(conf.read_text() + "Include more.conf\n")
        with self.mode(self.etc / "more.conf", 0o666):
            for argv in (("flurmctld", "-T"), ("flurmnd", "-T", "-N", "n1")):
                self.assertIn(f"users can change {self.etc}/more.conf", self.c.try_run(*argv).stderr)

    def test_a_password_that_users_can_read(self):
        path = self.etc / "password.conf"
        self.c.write("password.conf", "StoragePass=secret\n", secret=True)
        with open(self.etc / "slurmdbd.conf", "a") as file:
            file.write("Include password.conf\n")
        problem = f"StoragePass: all users can read the secret in {path}:"
        with self.mode(path, 0o644):
            self.check_config(1, problem)
            self.assertIn(problem, self.c.try_run("flurmdbd", "-D").stderr)
            self.c.run("sacctmgr", "reconfigure")
            self.wait_health("unsafe permissions for StoragePass (see the log of flurmdbd)")
        self.c.run("sacctmgr", "reconfigure")
        self.wait_health("healthy: ")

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
