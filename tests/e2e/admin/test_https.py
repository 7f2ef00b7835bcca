"""HTTPS on the controller's port, for browsers and the flurm command."""

import http.client
import json
import os
import re
import socket
import ssl
import unittest

from harness.cluster import wait_for
from harness.observed import SAME_SITE, events
from harness.side_by_side import SideBySide
from harness.slurm_site import RELEASE, main
from harness.tls import openssl

CONF = """HttpCertFile={dir}/etc/chain.pem
HttpKeyFile={dir}/etc/key.pem
HttpCaFile={work}/first.pem
HttpServerName=cluster.invalid
"""


class Site(SideBySide):
    def __init__(self, more=""):
        super().__init__(RELEASE, nodes=1, gpus=0, flurm_extra=CONF + more)
        self.issue("first")

    def create(self, name, *options):
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                "-subj", "/CN=" + name, "-addext", "subjectAltName=DNS:cluster.invalid,IP:127.0.0.1",
                "-keyout", name + ".key", "-out", name + ".pem", *options, cwd=self.work)

    def install(self, name, *issuers):
        self.write("chain.pem", "".join(self.read(each + ".pem") for each in (name, *issuers)))
        self.write("key.pem", self.read(name + ".key"), secret=True)

    def issue(self, name):
        self.create(name)
        self.install(name)

    def request(self, path, trusted="first", body=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=60)
        if trusted:
            context = ssl.create_default_context(cafile=f"{self.work}/{trusted}.pem")
            connection = http.client.HTTPSConnection("127.0.0.1", self.http_port, timeout=60, context=context)
        connection.request("POST" if body else "GET", path, body and json.dumps(body), SAME_SITE)
        return connection.getresponse()

    def status_of(self, *arguments):
        with self.request(*arguments) as response:
            response.read()
            return response.status


class Https(unittest.TestCase):
    def test_nobody_signs_in_without_it(self):
        with Site() as c:
            link = {"link": re.search(r"link=(\S+)", c.run("flurm", "web"))[1]}
            self.assertEqual([c.status_of("/", None), c.status_of("/api/sign-in", None, link)], [307, 403])
            self.assertEqual(c.status_of("/api/sign-in", "first", link), 200)

    def test_both_protocols_and_a_renewal(self):
        with Site() as c:
            self.assertEqual([c.status_of("/api/openapi.json", each) for each in ("first", None)], [200, 200])
            self.assertNotIn("HTTPS", c.run("flurm", "config", "check", c.conf))
            c.write("chain.pem", "truncated")
            self.assertIn("cannot serve HTTPS", c.run("flurm", "config", "check", c.conf))
            wait_for(lambda: "certificate cannot be loaded" in c.try_run("flurm", "health").stdout, what="the report")
            with c.request("/api/events") as stream:
                c.issue("second")
                wait_for(lambda: "cannot verify" in c.try_run("flurm", "status").stderr, what="the new certificate")
                self.assertEqual(c.status_of("/health", "second"), 200)
                job = c.submit("-H")
                self.assertEqual(next(data for name, data in events(stream) if name == "jobs")["changed"][0][1], job)

    def test_certificates_are_checked_as_curl_does(self):
        with Site() as c:
            c.create("root")
            c.create("intermediate", "-CA", "root.pem", "-CAkey", "root.key")
            c.create("common.invalid", "-CA", "intermediate.pem", "-CAkey", "intermediate.key")
            c.install("common.invalid", "intermediate")

            def status(trusted, name="cluster.invalid"):
                env = {"FLURM_HTTP_CA_FILE": f"{c.work}/{trusted}.pem", "FLURM_HTTP_SERVER_NAME": name}
                return c.try_run("flurm", "status", env=env)

            wait_for(lambda: status("root").returncode == 0, what="the new certificate")
            self.assertEqual(status("intermediate").stderr, "")
            self.assertEqual(status("root", "Cluster.INVALID").stderr, "")
            self.assertRegex(status("root", "common.invalid").stderr, "cannot verify .* no alternative certificate")
            self.assertRegex(status("first").stderr, "cannot verify .* issuer certificate")
            self.assertRegex(status("absent").stderr, "cannot load the certificate authorities: .*absent.pem")

    def test_required(self):
        with Site("HttpTls=require") as c:
            self.assertEqual(c.status_of("/api/jobs", None), 403)
            plain = http.client.HTTPConnection("127.0.0.1", c.http_port)
            self.addCleanup(plain.close)
            plain.request("GET", "/")
            self.assertEqual(plain.getresponse().headers["Location"], f"https://127.0.0.1:{c.http_port}/")
            for start in (b"\x16", b"\x16\x03\x01\x00\x05hello"):  # clients that stall or send nonsense
                self.enterContext(socket.create_connection(("127.0.0.1", c.http_port))).sendall(start)
            c.run("flurm", "backup", "create", "saved")
            self.assertGreater(os.path.getsize(c.work + "/saved"), 0)
            self.assertIn("verif", c.refused("flurm", "status", env={"FLURM_HTTP_SERVER_NAME": "other.invalid"}))
            wait_for(lambda: "off until" not in c.run("flurm", "versions"), what="the newest format")
            link = re.search(r"https://cluster.invalid:\d+/#sign-in\?link=(\S+)", c.run("flurm", "web"))[1]
            with c.request("/api/sign-in", body={"link": link}) as response:
                self.assertRegex(response.headers["Set-Cookie"], "; HttpOnly; SameSite=Strict; Secure$")


if __name__ == "__main__":
    main()
