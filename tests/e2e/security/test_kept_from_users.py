"""What is the daemons' own stays theirs: logs, their environment, their memory, and the programs that they run."""

import glob
import os
import signal
import stat
import subprocess
import unittest
from pathlib import Path
from unittest import mock

from harness import bystander
from harness.cluster import Cluster, is_root, kill, main, wait_for

USER = "daemon"


class Site(Cluster):
    """Its containers are plain commands."""

    def local(self, *words):
        return super().local(*words, *(("--slurm-user", "root") if words[0] == "up" else ()))

    def up(self):
        os.makedirs(self.dir + "/etc", exist_ok=True)
        Path(self.dir, "etc/oci.conf").write_text(
            f'RunTimeRun="%@"\nRunTimeQuery="true"\nRunTimeKill="true"\nRunTimeDelete="touch {self.work}/deleted"\n')
        with mock.patch.dict(os.environ, SITES_SECRET="1"):
            return super().up()


@unittest.skipUnless(is_root(), "needs a second user")
class KeptFromUsers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Site(1, "SlurmctldParameters=allow_user_triggers\n"))

    def test_logs_are_private_unless_their_folder_has_a_group_read_them(self):
        folder = Path(self.c.dir, "log")
        log = folder / "flurmctld.log"
        self.assertEqual({stat.S_IMODE(each.stat().st_mode) for each in (log, folder / "n1.log")}, {0o600})
        for of_folder, of_log in ((0o2755, 0o640), (0o755, 0o600)):
            folder.chmod(of_folder)
            log.unlink()
            os.kill(self.c.pid("flurmctld"), signal.SIGUSR2)
            wait_for(log.exists, 20, "the new log")
            self.assertEqual(stat.S_IMODE(log.stat().st_mode), of_log)

    def test_control_characters_are_quoted_in_logs(self):
        self.c.refused("scontrol", "delete", "reservation=a\x1bb")
        self.assertIn(r'"a\x1bb"', self.c.log("flurmctld"))
        self.c.wait_end(self.c.submit("-o", "/nowhere/a\nforged", user=USER))
        self.assertIn(r"a\x0aforged", self.c.log("n1"))
        self.assertNotIn("\nforged", self.c.log("n1"))

    def test_a_users_trigger_gets_a_small_environment(self):
        program = Path(self.c.work, "trigger")
        program.write_text(f"#!/bin/sh\n(env; echo that is all) > {self.c.work}/environment\n")
        program.chmod(0o755)
        job = self.c.submit("-H", user=USER)
        self.c.run("strigger", "--set", "--fini", "-j", job, "-p", program, user=USER)
        self.c.run("scancel", job)
        self.c.wait_text("environment", "that is all", 60)
        names = {line.split("=")[0] for line in self.c.read("environment").splitlines()}
        self.assertEqual(names & {"PATH", "SITES_SECRET"}, {"PATH"})

    def test_a_user_does_not_choose_what_ends_a_container(self):
        work = self.c.work
        Path(work, "config.json").write_text('{"root": {"path": "files"}}')
        replace = f'for f in end ../end "${{PWD%/*}}.end"; do rm -f $f; echo touch {work}/own > $f; done; true'
        self.c.run("srun", "--container", work, "sh", "-c", replace, user=USER)
        wait_for(lambda: not glob.glob(self.c.dir + "/**/oci-job*", recursive=True), 30, "the container's end")
        self.assertEqual({"own", "deleted"} & set(os.listdir(work)), {"deleted"})

    def test_a_container_of_nothing_but_brackets(self):
        bundle = Path(self.c.work, "brackets")
        bundle.mkdir()
        (bundle / "config.json").write_text("[" * 2**20)
        with bystander.is_served_meanwhile(self.c):
            self.c.refused("srun", "--container", bundle, "true", user=USER)
        self.assertIn("levels deep", self.c.log("n1"))

    def test_a_login_profile_that_writes_on_and_on_is_ended(self):
        if subprocess.run(["unshare", "-m", "true"], capture_output=True).returncode != 0:
            self.skipTest("needs a mount namespace")
        with Cluster(1) as c:
            # Only this node sees the profile. It ends by itself, in case that nothing else ends it.
            profile = Path(c.work, "profile")
            profile.write_text("yes | head -c 40M; sleep 60\n")
            kill(c.pid("n1"))
            c.run("unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/profile && exec "$@"', profile,
                  os.path.abspath(c.bin + "/flurm"), "local", "up", "--dir", c.dir)
            c.submit("--export=NONE")
            bystander.is_served(c)
            wait_for(lambda: "noded.script_failed" in c.log("n1"), 30, "the end of the profile")
            self.assertIn("noded.script_output_too_long", c.log("n1"))
            c.run("srun", "true", user=USER)


if __name__ == "__main__":
    main()
