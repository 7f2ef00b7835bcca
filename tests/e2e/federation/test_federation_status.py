"""What an administrator sees of a federation, and the release of a lock whose holder is gone."""

import json
import unittest

from harness.cluster import wait_for
from harness.federation import RECORD_RUN, federation
from harness.observed import Observed
from harness.slurm_site import main

OWNER, OTHER_USER = "daemon", "bin"
REACHABLE = 'flurm_federation_sibling_reachable{sibling="b"}'
QUEUED = 'flurm_federation_messages_queued{sibling="b"}'


class Api:
    """A member's HTTP port. Responses are checked against the OpenAPI description."""

    open, ask, metrics = Observed.open, Observed.ask, Observed.metrics

    def __init__(self, member):
        self.port = member.http_port


class FederationStatus(unittest.TestCase):
    def setUp(self):
        self.a, self.b = self.enterContext(federation(["flurm", "flurm"], "flurm"))
        self.api = Api(self.a)

    def wait_sibling(self, **wanted):
        wait_for(lambda: wanted.items() <= self.api.ask("/api/v1/federation/clusters")[1].items(), 75, str(wanted))

    def stranded(self, user=None):
        status = json.loads(self.a.run("flurm", "federation", "status", "--json", user=user))
        return [each["job"]["label"] for each in status["stranded_jobs"]], status["other_stranded_jobs"]

    def test_the_lock_of_a_killed_cluster_is_shown_and_released(self):
        a, b, api = self.a, self.b, self.api
        a.run("sacctmgr", "-i", "modify", "cluster", "b", "set", "features=gpu")
        a.set_partition("down")
        job = a.submit("-o/dev/null", "--requeue", script=f"{RECORD_RUN}\n{a.gate('end')}", user=OWNER)
        release = ("flurm", "federation", "release", job)
        wait_for(lambda: a.runs(job) and "is running on cluster b" in a.run("flurm", "explain", job), 75, "the start")
        self.wait_sibling(name="b", id=2, state="ACTIVE", features=["gpu"], address=f"127.0.0.1:{b.port}",
                          software="FLURM", reachable=True, synced=True, queued_messages=0, locks=1)
        wait_for(lambda: {REACHABLE: 1, QUEUED: 0}.items() <= api.metrics().items(), 30, "the metrics")
        self.assertEqual(self.stranded(), ([], 0))
        self.assertIn("is reachable", a.refused(*release))

        b.kill("slurmctld")
        self.wait_sibling(reachable=False, locks=1)
        self.assertEqual(api.metrics()[REACHABLE], 0)
        status = api.ask("/api/v1/federation")
        self.assertEqual((status["name"], [each["self"] for each in status["clusters"]]), ("fed", [True, False]))
        self.assertIsNotNone(status["clusters"][1]["since"])
        self.assertRegex(a.run("flurm", "federation", "status"), rf"\n{job} +{OWNER} +b +yes\n")
        self.assertIn("b: running, unreachable", a.run("flurm", "explain", job))
        self.assertIn({"cluster": "b", "origin": False, "reachable": False, "copy": "running"},
                      api.ask(f"/api/jobs/{job}/explain")["federation"])

        with open(a.conf, "a") as file:
            file.write("PrivateData=jobs\n")
        a.run("scontrol", "reconfigure")
        wait_for(lambda: self.stranded(OTHER_USER) == ([], 1), 30, "PrivateData")
        api.ask("/api/v1/federation", {"X-Forwarded-For": "proxy"}, status=401)
        api.ask("/api/v1/federation/release", method="POST", status=401)
        self.assertIn("permission denied", a.refused(*release, user=OWNER))
        self.assertIn("must be an integer", a.refused(*release[:-1], job + "x"))
        self.assertEqual(self.stranded(OWNER), ([job], 0))

        self.assertRegex(a.run(*release, "--help"), r"runs\s+twice")
        a.run(*release)
        wait_for(lambda: "federation.lock_released" in a.log("slurmctld"), 30, "the log event")
        self.assertRegex(a.log("slurmctld"), rf"federation\.lock_released.*{job}.*uid\W+0")
        self.assertEqual(self.stranded(), ([], 0))
        self.assertGreater(api.metrics()[QUEUED], 0)  # the revocation of b's copy
        self.assertIn("no other cluster holds", a.refused(*release))
        a.set_partition("up")
        wait_for(lambda: a.runs(job) == ["b", "a"], 75, "the second run")


if __name__ == "__main__":
    main()
