"""What flurmctld tells by HTTP on the port of Slurm's programs, as slurmctld does from 25.11 on.

Earlier clients refuse the key that asks for metrics.
"""

import re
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

    def page(self, path):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}{path}", timeout=20) as answer:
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


if __name__ == "__main__":
    debian13.mounts_or_stop()
    debian13.Debian13Cluster.root = debian13.folder()
    main()
