"""A user is deleted, and the next one gets the UID. Runs with its own /etc."""

import os
import pathlib
import unittest

from harness import namespaces, runner
from harness.cluster import wait_for
from harness.configured import Configured, WithAccounting
from harness.observed import SAME_SITE, Observed, ours_only

UID = 27100


def set_user(name):
    """Gives the UID to this user, or to nobody."""
    lines = [line for line in pathlib.Path("/etc/passwd").read_text().splitlines() if f":{UID}:" not in line]
    lines += [f"{name}:x:{UID}:100::/tmp:/bin/sh"] if name else []
    pathlib.Path("/etc/passwd.new").write_text("".join(line + "\n" for line in lines))
    os.chmod("/etc/passwd.new", 0o644)
    os.replace("/etc/passwd.new", "/etc/passwd")


def setUpModule():
    namespaces.private_directory("/etc")


@ours_only
class Sessions(unittest.TestCase):
    def setUp(self):
        set_user("erin")
        self.c = self.enterContext(Observed(1))
        self.session, self.link = self.c.session("erin"), self.c.link(user="erin")
        self.assertEqual(self.c.ask("/api/limits", self.session)["user"], "erin")

    def assert_ended(self):
        self.c.ask("/api/limits", self.session, status=401)
        self.c.ask("/api/sign-in", SAME_SITE, "POST", 403, body={"link": self.link})

    def test_they_end_with_their_user(self):
        set_user(None)
        self.assert_ended()
        self.c.ask("/api/sign-in", self.session, "POST", body={"link": self.c.link(user="daemon")})

    def test_they_do_not_pass_to_the_next_user(self):
        c = self.c
        set_user("frank")
        job = c.submit("-H", user="frank")
        c.ask(f"/api/jobs/{job}/cancel", self.session, "POST", 401)
        c.run("scontrol", "reconfigure")  # the controller's cache of users expires
        self.assert_ended()
        franks = c.session("frank")
        self.assertEqual(c.ask("/api/limits", franks)["user"], "frank")
        self.assert_ended()

    def test_the_name_in_a_cookie_cannot_be_changed(self):
        set_user("frank")
        name = self.c.link(user="frank").rpartition(".")[2]
        self.c.ask("/api/limits", {"Cookie": self.session["Cookie"].rpartition(".")[0] + "." + name}, status=401)

    def test_root_signs_a_deleted_user_out(self):
        for name in ("erin", str(UID)):
            with self.subTest(name):
                self.session, self.link = self.c.session("erin"), self.c.link(user="erin")
                set_user(None)
                self.c.run("scontrol", "reconfigure")
                self.c.flurm("web", "--sign-out", "--user", name)
                set_user("erin")
                self.assert_ended()


class Programs(unittest.TestCase):
    def setUp(self):
        set_user("erin")

    def pass_on(self, c):
        set_user("frank")
        c.run("scontrol", "reconfigure")  # the controller's cache of users expires

    def test_a_pending_job_waits_for_an_operator(self):
        c = self.enterContext(Configured("PrologFlags=Alloc"))
        job = c.submit("-H", "--no-requeue", "--wrap=id -un >>ran", user="erin")
        self.pass_on(c)
        c.run("scontrol", "release", job)
        held = wait_for(lambda: (found := c.job(job)) and (found["Restarts"] == "1" or c.words("ran")) and found)
        self.assertEqual((c.words("ran"), held["Reason"]), ([], "JobHeldAdmin"))
        self.assertEqual(held["SystemComment"], f"submitted by erin, but uid {UID} now belongs to frank")
        c.refused("scontrol", "release", job, user="frank")
        c.run("scontrol", "release", job)
        c.start_now(job)
        c.wait_state(job, "COMPLETED")
        self.assertEqual(c.words("ran"), ["frank"])

    def test_the_job_of_a_user_whom_accounting_renamed_runs(self):
        c = self.enterContext(WithAccounting("AccountingStorageEnforce=associations"))
        c.run("sacctmgr", "-i", "add", "user", "erin", "account=root")
        wait_for(lambda: "erin" in c.run("sshare", "-a"), what="the user")
        job = c.submit("-H", user="erin")
        self.pass_on(c)
        c.run("sacctmgr", "-i", "modify", "user", "erin", "set", "newname=frank")
        wait_for(lambda: "frank" in c.run("sshare", "-a"), what="the new name")
        c.run("scontrol", "release", job)
        self.assertEqual(c.wait_state(job, "COMPLETED")["Restarts"], "0")

    def test_a_trigger_does_not_run(self):
        c = self.enterContext(Configured("SlurmUser=root", "SlurmctldParameters=allow_user_triggers",
                                         scripts={"note": "id -un >>ran"}))
        trigger = ("strigger", "--set", "--fini", f"--program={c.dir}/etc/note")
        jobs = [c.submit("-H") for _ in range(2)]
        for job in jobs:
            c.run(*trigger, "--jobid", job, user="erin")
        c.run("scancel", jobs[0])
        wait_for(lambda: c.words("ran"), 60, "the first trigger")
        self.pass_on(c)
        c.run("scancel", jobs[1])
        wait_for(lambda: "now belongs to frank" in c.log("slurmctld") or c.words("ran")[1:], 60, "the second trigger")
        self.assertEqual(c.words("ran"), ["erin"])


if __name__ == "__main__":
    runner.main()
