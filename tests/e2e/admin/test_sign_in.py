"""Links of `flurm web`, session cookies, and users whom a trusted proxy names."""

import http.client
import os
import shutil
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from harness import runner
from harness.cluster import is_root, wait_for
from harness.observed import SAME_SITE, Observed, events, ours_only

SECRET = "0123456789abcdef"


def status(c, headers, path="/api/limits", **more):
    with c.open(path, headers, **more) as response:
        return response.status


@ours_only
@unittest.skipUnless(is_root(), "needs other users")
class Sessions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Observed(1, controllers=3))

    def use(self, link, controller=1):
        return status(self.c, SAME_SITE, "/api/sign-in", method="POST", body={"link": link}, controller=controller)

    def test_a_link_works_once_in_the_whole_cluster(self):
        with ThreadPoolExecutor(3) as pool:
            self.assertCountEqual(pool.map(self.use, [self.c.link()] * 3, (1, 2, 3)), [200, 403, 403])

    def test_invalid_links(self):
        session = self.c.session("daemon")["Cookie"].split("=")[-1]
        for link in ("", "x", self.c.link("--valid=0"), "0" + self.c.link(user="daemon")[1:], session):
            self.assertEqual(self.use(link), 403, link)
        self.assertIn("300", self.c.tool("web", "--valid=301").stderr)

    def test_a_session_begins_and_ends_on_every_controller(self):
        c = self.c
        first, second, other = c.session("daemon"), c.session("daemon"), c.session("bin")
        self.assertEqual([c.ask("/api/limits", first, controller=each)["user"] for each in (2, 3)], ["daemon"] * 2)
        c.ask("/api/sign-out", first, "POST")
        self.assertEqual([status(c, each, controller=2) for each in (first, second, other)], [401, 200, 200])
        c.tool("web", "--sign-out", user="daemon")
        self.assertEqual([status(c, each, controller=3) for each in (first, second, other)], [401, 401, 200])

    def test_a_session_survives_a_restart(self):
        session = self.c.session("daemon")
        self.c.down()
        self.assertEqual(status(self.c.up(), session), 200)

    def test_a_uid_without_a_name_gets_no_link(self):
        self.assertIn("uid 54321 has no name", self.c.refused(
            "setpriv", "--reuid=54321", "--regid=54321", "--clear-groups", self.c.bin + "/flurm", "web"))

    def test_root_and_slurm_user_sign_others_out(self):
        c = self.c
        other = c.session("bin")
        for user, name in (("root", "daemon"), ("slurm", "1")):
            session, link = c.session("daemon"), c.link(user="daemon")
            c.flurm("web", "--sign-out", "--user", name, user=user)
            self.assertEqual([status(c, session, controller=2), self.use(link)], [401, 403])
        self.assertIn("only root and SlurmUser", c.flurm_refused("web", "--sign-out", "--user", "bin", user="daemon"))
        for headers in (c.session("root"), c.token()):
            c.ask("/api/sign-out/user", headers, "POST", 403, body={"user": "bin"})
        for name, error in (("nosuch", "no user and no session"), ("", "1 to 256"), ("x" * 257, "1 to 256")):
            self.assertIn(error, c.flurm_refused("web", "--sign-out", "--user", name))
        self.assertIn("requires --sign-out", c.flurm_refused("web", "--user", "bin"))
        self.assertEqual(status(c, other), 200)

    def test_a_link_can_leave_another_users_session_alone(self):
        c = self.c
        session, body = c.session("daemon"), {"link": c.link(user="bin"), "keep_other_user": True}
        self.assertIn("signed in as daemon, but this link is for bin",
                      c.ask("/api/sign-in", session, "POST", 412, body=body)["error"])
        c.ask("/api/sign-in", session, "POST", body={"link": body["link"]})
        c.ask("/api/sign-in", session, "POST", body=body | {"link": c.link(user="daemon")})

    def test_the_number_of_sessions_is_bounded(self):
        sessions = [self.c.session("sys") for _ in range(17)]
        self.assertEqual([status(self.c, each) for each in sessions[:2]], [401, 200])

    def test_another_site_cannot_use_the_cookie(self):
        c = self.c
        session, job = c.session("daemon"), c.submit("-H", user="daemon")
        c.ask(f"/api/jobs/{job}/cancel", {"Cookie": session["Cookie"]}, "POST", 401)
        c.ask("/api/sign-in", {}, "POST", 403, body={"link": c.link()})
        c.ask("/api/sign-in/links", session, "POST", 403)
        c.ask(f"/api/jobs/{job}/cancel", session, "POST")

    def standbys(self, headers):
        with self.c.open("/api/events", headers) as stream:
            return next(events(stream))[1]["standbys"]

    def resume(self, ticket, controller=2, origin=None):
        """As a browser posts the form. Returns the status and the cookie."""
        connection = http.client.HTTPConnection(f"127.0.0.{controller}", self.c.port, timeout=60)
        self.addCleanup(connection.close)
        connection.request("POST", "/api/resume-session", "ticket=" + ticket,
                           {"Origin": origin or f"http://127.0.0.1:{self.c.port}"})
        response = connection.getresponse()
        return response.status, response.headers.get("Set-Cookie", "").split(";")[0]

    def test_a_ticket_carries_a_session_to_one_controller(self):
        c, session = self.c, self.c.session("daemon")
        cookie = session["Cookie"].split("; ")[1]
        second, third = self.standbys(session)
        self.assertEqual([each["origin"] for each in (second, third)], [f"http://127.0.0.{i}:{c.port}" for i in (2, 3)])
        self.assertEqual(self.resume(second["ticket"]), (303, cookie))
        for ticket in (third["ticket"], second["challenge"], second["proof"], "", "1.", "1." + "z" * 40, cookie[15:]):
            self.assertEqual(self.resume(ticket), (303, ""), ticket)
        self.assertEqual(status(c, {"Cookie": cookie[:15] + second["ticket"]}), 401)
        for origin in ("http://elsewhere.example", "null", "http://127.0.0.1:1", f"https://127.0.0.1:{c.port}"):
            self.assertEqual(self.resume(second["ticket"], origin=origin), (403, ""), origin)
        c.ask("/api/sign-out", session, "POST")
        self.assertEqual(self.resume(second["ticket"]), (303, ""))
        for name in ("ctl1", "ctl2"):
            for secret in (cookie[15:], second["ticket"]):
                self.assertNotIn(secret, c.log(name))

    def test_only_the_named_controller_answers_a_challenge_and_only_to_the_others(self):
        c, (second, _) = self.c, self.standbys(self.c.session("daemon"))
        path = "/api/standby?challenge=" + second["challenge"]
        self.assertEqual([c.ask(path, controller=each)["proof"] for each in (1, 2, 3)], ["", second["proof"], ""])
        for origin, is_allowed in ((f"http://127.0.0.1:{c.port}", True), ("http://elsewhere.example", False)):
            with c.open(path, {"Origin": origin}, controller=2) as response:
                self.assertEqual(response.headers["Access-Control-Allow-Origin"], origin if is_allowed else None)
                self.assertNotIn("Access-Control-Allow-Credentials", response.headers)

    def test_tickets_are_only_for_sessions_at_a_controllers_own_address(self):
        c, session = self.c, self.c.session("daemon")
        for host in (f"portal.example:{c.port}", "127.0.0.1:1"):
            self.assertEqual(self.standbys(session | {"Host": host}), [], host)
        for headers in ({}, c.token("bin") | session, session | {"Host": "localhost:18080"}):
            self.assertEqual([each["ticket"] for each in self.standbys(headers)], ["", ""])

    def test_a_proxy_is_not_trusted_by_default(self):
        basic = {"Authorization": "Basic YTpi"}
        self.assertEqual(status(self.c, {"X-Forwarded-User": "daemon", **basic}), 401)
        self.c.ask("/metrics", basic)
        self.c.ask("/api/limits", {"X-SLURM-USER-TOKEN": self.c.token()["Authorization"].split()[1], **basic})

    def test_only_readers_learn_the_controllers_process(self):
        c, remote = self.c, {"X-Forwarded-For": "192.0.2.1"}
        whole = c.ask("/api/controller")
        self.assertEqual((whole["pid"], whole["program"]), (c.pid("ctl1"), os.path.realpath(c.bin + "/flurmctld")))
        self.assertEqual(c.ask("/api/controller", remote | c.token("daemon")), whole)
        for headers in (remote, remote | {"Authorization": "Bearer invalid"}):
            self.assertEqual(c.ask("/api/controller", headers), whole | {"pid": None, "program": "flurmctld"})

    def test_the_tunnel_has_every_controller(self):
        self.assertRegex(self.c.tool("web", user="bin").stdout, rf"ssh -N( -L \d+:127.0.0.\d:{self.c.port}){{3}} bin@")


@ours_only
class Configured(unittest.TestCase):
    def cluster(self, proxies):
        secret = self.enterContext(tempfile.NamedTemporaryFile("w", buffering=1))
        secret.write(SECRET + "\n")
        shutil.chown(secret.name, "slurm")
        self.enterContext(mock.patch.dict(
            os.environ, FLURM_HTTP_TRUSTED_PROXIES=proxies, FLURM_HTTP_PROXY_SECRET_FILE=secret.name,
            FLURM_HTTP_PROXY_USER_HEADER="Remote-User", FLURM_HTTP_SESSION_TIME="0:01",
            FLURM_HTTP_URL="https://portal.example/flurm"))
        return self.enterContext(Observed(1))

    def test_keys_of_a_local_cluster_survive_a_restart(self):
        c = self.enterContext(Observed(1))
        with open(c.dir + "/etc/flurm.extra", "w") as file:
            file.write("HttpUrl=https://kept.example/\n")
        c.run(c.bin + "/flurm", "local", "down", "--dir", c.dir)
        self.assertIn("https://kept.example/#sign-in", c.up().tool("web").stdout)

    def test_a_trusted_proxy(self):
        c, proxied = self.cluster("127.0.0.1"), {"Remote-User": "daemon", "X-Flurm-Proxy-Secret": SECRET}
        self.assertEqual(c.ask("/api/limits", proxied)["user"], "daemon")
        for change in ({"X-Flurm-Proxy-Secret": ""}, {"Remote-User": "root"}, {"Remote-User": "nosuch"}):
            self.assertEqual(status(c, proxied | change), 401, change)
        self.assertIn("X-Flurm-Request", c.ask("/api/jobs/1/cancel", proxied, "POST", 401)["error"])

    def test_another_address_and_short_sessions(self):
        c = self.cluster("127.0.0.7")
        self.assertEqual(status(c, {"Remote-User": "daemon", "X-Flurm-Proxy-Secret": SECRET}), 401)
        self.assertIn("https://portal.example/flurm/#sign-in", c.tool("web").stdout)
        session = c.session()
        wait_for(lambda: status(c, session) == 401, what="the end of the session")


if __name__ == "__main__":
    runner.main()
