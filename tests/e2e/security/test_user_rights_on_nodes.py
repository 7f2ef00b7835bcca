"""What a node does for a user, it does with that user's rights and no others."""

import glob
import os
import re
import stat
import subprocess
import unittest
from pathlib import Path

from harness.cluster import main, wait_for
from harness.local_users import WithUsers, needs_local_users, stat_fields

OCI = 'RunTimeRun="%@"\nRunTimeQuery="true"\nRunTimeKill="echo %@"\nRunTimeDelete="true"\nCreateEnvFile=newline\n'


@needs_local_users
class UserRights(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithUsers("NodeName=DEFAULT CPUs=4\n", {"oci.conf": OCI}))
        cls.message = cls.c.write(Path(cls.c.work, "message"), "from bob\n", "bob", 0o777)

    def tearDown(self):
        self.c.run("scancel", "-ubob")
        self.c.run("scancel", "-ualice")
        wait_for(lambda: not self.c.squeue("%i"), 30, "an empty queue")
        for user in self.c.uids:
            (self.c.home(user) / ".profile").unlink(missing_ok=True)

    def running(self, *options, script="", user="bob"):
        job = self.c.submit("-o%j.out", *options, script=script + "\necho running; sleep 300", user=user)
        self.c.wait_text(job + ".out", "running")
        return job

    def shared_directory_of_alice(self):
        """A path that leads into her closed home directory, for whoever may trace her process."""
        shared = self.c.home("alice") / self.id()
        shared.mkdir()
        shared.chmod(0o777)
        self.c.write(shared / "notes", "from alice\n", "alice", 0o666)
        process = subprocess.Popen(["cat"], stdin=subprocess.PIPE, cwd=shared, user=self.c.uids["alice"])
        self.enterContext(process)
        return shared, f"/proc/{process.pid}/cwd"

    def test_sbcast_does_not_reach_a_closed_directory(self):
        shared, link = self.shared_directory_of_alice()
        job = self.running()
        for name in ("notes", "new"):
            self.assertIn("Permission denied",
                          self.c.refused("sbcast", "-f", "-j", job, self.message, f"{link}/{name}", user="bob"))
        self.assertEqual({each.name: each.read_text() for each in shared.iterdir()}, {"notes": "from alice\n"})

    def test_sbcast_does_not_reach_the_daemons_descriptors(self):
        c, job = self.c, self.running()
        c.write(c.home("alice") / ".profile", f"echo begun > {c.work}/profile; sleep 300\n", "alice")
        c.submit("--export=NONE", user="alice")
        c.wait_text("profile", "begun")
        for number in os.listdir(f"/proc/{c.pid('n1')}/fd"):
            for process in ("self", c.pid("n1")):
                c.refused("sbcast", "-f", "-j", job, self.message, f"/proc/{process}/fd/{number}", user="bob")

    def test_sbcast_does_not_change_the_mode_of_roots_file(self):
        target = self.c.write(Path(self.c.work, "of_root"), "", mode=0o660)
        os.chown(target, 0, self.c.gid)
        self.c.refused("sbcast", "-f", "-j", self.running(), self.message, target, user="bob")
        self.assertEqual(stat.S_IMODE(target.stat().st_mode), 0o660)

    def test_the_output_reader_does_not_tell_what_exists_in_a_closed_directory(self):
        _, link = self.shared_directory_of_alice()
        job = self.running()
        output = Path(self.c.work, job + ".out")
        for name in ("notes", "missing"):
            output.unlink()
            output.symlink_to(f"{link}/{name}")
            with self.c.open(f"/api/jobs/{job}/output", self.c.token("bob")) as response:
                self.assertIn("Permission denied", response.read().decode())

    def test_output_is_written_without_capabilities(self):
        """The kernel clears the set-user-ID bit unless the writer has CAP_FSETID."""
        labelled, errors = (self.c.write(Path(self.c.work, name), "", "bob", 0o4644) for name in ("m0", "errors"))
        self.c.run("srun", "-l", "--open-mode=append", "-om%t", "echo", "text", user="bob")
        self.c.run("scontrol", "notify", self.running("--open-mode=append", "-e", errors), "a line")
        self.c.wait_text("errors", "a line")
        self.assertEqual(labelled.read_text(), "0: text\n")
        self.assertEqual([stat.S_IMODE(each.stat().st_mode) for each in (labelled, errors)], [0o644, 0o644])

    def test_a_terminal_in_a_bundle_does_not_control_the_daemon(self):
        bundle = self.c.home("bob") / "terminal"
        bundle.mkdir()
        master, slave = os.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, slave)
        os.fchown(slave, self.c.uids["bob"], self.c.gid)
        (bundle / "config.json").symlink_to(os.ttyname(slave))
        self.c.refused("srun", "--container", bundle, "true", user="bob")
        self.assertIn("not a regular file", self.c.log("n1"))
        self.assertEqual(stat_fields(self.c.pid("n1"))[4], "0")

    def test_the_primary_group_cannot_read_a_containers_files(self):
        c = self.c
        c.write(Path(c.work, "config.json"), '{"root": {"path": "files"}}')
        self.running(script=f"SECRET=sesame srun --container={c.work} sh -c 'echo inside; sleep 300' sesame > inside &")
        c.wait_text("inside", "inside")
        files = glob.glob(c.dir + "/**/oci-job*", recursive=True)
        readable = {user: c.try_run("grep", "-rl", "sesame", *files, user=user).stdout.split() for user in c.uids}
        self.assertEqual(readable["alice"], [])
        self.assertEqual({Path(each).name for each in readable["bob"]}, {"config.json", "environment"})

    def test_connections_to_srun_belong_to_the_user(self):
        c = self.c
        self.running(script="srun sh -c 'echo $PPID; sleep 300' > supervisor &")
        c.wait_text("supervisor", "\n")
        pid = c.read("supervisor").strip()
        sockets = [line for line in c.run("ss", "-Htnpe").splitlines() if f"pid={pid}," in line]
        self.assertEqual([re.findall(r"uid:(\d+)", line) for line in sockets], [[str(c.uids["bob"])]])

    def test_the_login_environment_is_that_of_su(self):
        c = self.c
        c.write(c.home("bob") / ".profile", "export MINE=$PWD\nsetsid sleep 300 &\n", "bob")
        job = self.running("--export=NONE", script="env; pgrep -u bob -f '^sleep 300$' | sed s/^/LEFT=/")
        ours = dict(line.split("=", 1) for line in c.read(job + ".out").splitlines() if "=" in line)
        c.write(c.home("bob") / ".profile", "export MINE=$PWD\n", "bob")
        of_su = dict(line.split("=", 1) for line in c.run("su", "-", "bob", "-c", "env").splitlines())
        names = [name for name in ("MINE", "HOME", "USER", "LOGNAME", "SHELL", "PATH", "LANG") if name in of_su]
        self.assertEqual({name: ours.get(name) for name in names}, {name: of_su[name] for name in names})
        self.assertNotIn("LEFT", ours)


if __name__ == "__main__":
    main()
