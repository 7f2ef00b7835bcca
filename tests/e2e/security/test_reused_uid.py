"""A user is deleted, and the next one gets the UID. Runs with its own /etc."""

import os
import pathlib
import unittest

from harness import namespaces, runner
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


if __name__ == "__main__":
    runner.main()
