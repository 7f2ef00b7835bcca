"""What flurmctld tells by HTTP on the port of Slurm's programs, as slurmctld does from 25.11 on.

Earlier clients refuse the key that asks for metrics.
"""

import os
import pathlib
import re
import shutil
import urllib.error
import urllib.request

from harness import debian13
from harness.cluster import ClusterTest, main


class WebPages(ClusterTest):
    cluster_type = debian13.Debian13Cluster
    nodes = 2

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # This machine's own clients, which saw the nodes come up, do not know the key.
        with open(cls.cluster.conf, "a") as file:
            file.write("MetricsType=metrics/openmetrics\n")
        cls.cluster.run("scontrol", "reconfigure")

    @property
    def port(self):
        with open(self.c.conf) as file:
            return re.search(r"SlurmctldPort=(\d+)", file.read())[1]

    def page(self, path, headers=()):
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", headers=dict(headers))
        try:
            with urllib.request.urlopen(request, timeout=20) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def value(self, path, name):
        found = re.search("^" + re.escape(name) + r" (\d+)$", self.page("/metrics/" + path)[1], re.M)
        self.assertTrue(found, f"{name} in /metrics/{path}")
        return int(found.group(1))

    def test_it_lives(self):
        for path in ("/livez", "/readyz", "/healthz"):
            self.assertEqual(self.page(path), (204, ""))
        self.assertEqual(self.page("/nothing")[0], 404)

    def test_metrics(self):
        job = self.c.submit("-N1", "-n1", "-w", "n1", "--wrap", "sleep 100")
        self.c.wait_state(job, "RUNNING")
        self.c.submit("--hold", "--array=1-5")
        self.assertEqual(self.value("jobs", "slurm_jobs_running"), 1)
        self.assertEqual(self.value("jobs", "slurm_jobs_hold"), 5)
        self.assertEqual(self.value("jobs", "slurm_jobs_nodes_alloc"), 1)
        self.assertEqual(self.value("nodes", "slurm_nodes"), 2)
        self.assertEqual(self.value("nodes", 'slurm_node_cpus_alloc{node="n1"}'), 1)
        self.assertEqual(self.value("partitions", 'slurm_partition_jobs_running{partition="debug"}'), 1)
        self.assertEqual(self.value("jobs-users-accts", 'slurm_user_jobs_running{username="root"}'), 1)
        self.assertGreater(self.value("scheduler", "slurm_sdiag_jobs_submitted"), 0)

    def test_access_to_metrics(self):
        conf, key = pathlib.Path(self.c.conf), pathlib.Path(self.c.folder, "jwt.key")
        key.touch(0o600)
        key.write_bytes(os.urandom(32))
        shutil.chown(key, re.search(r"SlurmUser=(\w+)", conf.read_text())[1])
        before = conf.read_text()
        self.addCleanup(self.c.run, "scontrol", "reconfigure")
        self.addCleanup(conf.write_text, before)
        for lines, expected in (
                ("", [200] * 5),
                ("PrivateData=jobs", [401, 401, 200, 403, 403]),
                ("PrivateData=jobs MetricsParameters=ignore_private_data", [200] * 5),
                ("MetricsAuthUsers=bin,daemon", [401, 401, 200, 200, 403]),
                ("MetricsAuthUsers=daemon PrivateData=jobs MetricsParameters=ignore_private_data",
                 [401, 401, 200, 200, 403])):
            settings = "AuthAltTypes=auth/jwt", f"AuthAltParameters=jwt_key={key}", *lines.split(), ""
            conf.write_text(before + "\n".join(settings))
            self.c.run("scontrol", "reconfigure")
            root, daemon, games = (self.c.run("scontrol", "token", "username=" + name).strip().partition("=")[2]
                                   for name in ("root", "daemon", "games"))
            headers = ({}, {"Authorization": f"Bearer {root[:-4]}AAAA"}, {"Authorization": "Bearer " + root},
                       {"X-SLURM-USER-TOKEN": daemon}, {"X-SLURM-USER-TOKEN": games})
            for path in "/metrics", "/metrics/jobs-users-accts":
                self.assertEqual([self.page(path, each)[0] for each in headers], expected, lines)
            self.assertEqual(self.page("/livez")[0], 204)


if __name__ == "__main__":
    debian13.mounts_or_stop()
    debian13.Debian13Cluster.root = debian13.folder()
    main()
