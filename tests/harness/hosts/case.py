"""A base class for tests of single faults. All tests of a file share one site."""

import unittest

from harness import runner
from harness.cluster import wait_for
from harness.hosts.common import RUN, enter_namespaces
from harness.hosts.site import build_site, healthy, hosts, leader, login


class SiteTest(unittest.TestCase):
    def setUp(self):
        self.addCleanup(self.recover)

    def recover(self):
        wait_for(lambda: healthy("north"), 120, "a healthy cluster")
        self.run_client("scancel", "-u", "root")
        wait_for(lambda: not self.run_client("squeue", "-h"), 60, "an empty queue")

    def run_client(self, *command, **options):
        result = login().run(*command, **options)
        self.assertEqual(result.rc, 0, f"{command}: {result.out} {result.err}")
        return result.out

    def submit(self, *options, seconds=600, **more):
        return self.run_client("sbatch", "--parsable", "-o/dev/null", "-D/tmp", *options, f"--wrap=sleep {seconds}",
                               **more)

    def field(self, job, letter, **options):
        return self.run_client("squeue", "-h", "-tall", "-j", job, f"-o%{letter}", **options)

    def wait_state(self, job, state, seconds=60, **options):
        wait_for(lambda: self.field(job, "T", **options) == state, seconds, f"job {job} in state {state}")

    def lead(self, name):
        wait_for(lambda: login().run("flurm", "cluster", "transfer-leadership", name) and leader() is hosts[name], 60,
                 f"{name} as the leader")
        return hosts[name]

    def wait_health(self, text):
        try:
            wait_for(lambda: text in login().run("flurm", "health").out, 30, f"{text!r} in the health report")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{login().run('flurm', 'health').out}") from None


def main(**settings):
    """`settings` replace those of RUN."""
    enter_namespaces()
    vars(RUN).update(settings)
    build_site()
    runner.main()
