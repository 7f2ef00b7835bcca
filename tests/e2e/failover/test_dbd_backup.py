"""DbdBackupHost: the standby serves clients and the controller when the active flurmdbd fails, and only one writes.

Each case prints how long that took. FLURM_STORE=pgsql selects PostgreSQL.
"""

import contextlib
import os
import pathlib
import socket
import subprocess
import sys
import time
import unittest

from harness import namespaces
from harness.accounted import MariaDb, PostgreSql, store_test
from harness.cluster import wait_for
from harness.dbd_hosts import CLUSTER, DATABASE, HOSTS, DbdHosts
from harness.outages import frozen, wait_health
from harness.slurm_site import main

STORE = os.environ.get("FLURM_STORE", "mysql")


def setUpModule():
    namespaces.private_network()


def watchdog_of(pid):
    child, = pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return int(child)


def is_refused(c, host):
    with socket.socket() as probe:
        return probe.connect_ex((HOSTS[host], c.dbd_port)) != 0


class Failover(unittest.TestCase):
    def site(self, **options):
        c = self.enterContext(DbdHosts(STORE, ("primary", "backup"), **options))
        c.wait_log("backup", "dbd.standby")
        c.add_user("bin")
        c.wait_users(["bin"])
        return c

    @contextlib.contextmanager
    def survives(self, c, fault):
        """The backup serves during the fault, and stays active afterwards."""
        wait_health(c, "^healthy")
        self.assertNotIn("dbd.active", c.log("backup"))
        job = c.submit(script=c.gate("end"))
        c.wait_state(job, "RUNNING")
        with fault:
            began = time.monotonic()
            wait_for(lambda: f"accounting.connected to={HOSTS['backup']}" in c.log("slurmctld"), 90, "the takeover")
            controller_s = time.monotonic() - began
            wait_for(lambda: c.try_run("sacct").returncode == 0, 90, "a response to sacct")
            print(f"controller after {controller_s:.1f} s, sacct after {time.monotonic() - began:.1f} s ... ",
                  end="", file=sys.stderr)
            c.add_user("daemon")
            c.sacctmgr("delete", "user", "bin")
            c.wait_users(["daemon"], ["bin"])
            c.open_gate("end")
            c.wait_recorded(job)
            yield
        wait_health(c, "^healthy")
        wait_for(lambda: is_refused(c, "primary"), 60, "the primary's retreat")
        self.assertEqual([row["User"] for row in c.table("users")], ["daemon", "root"])
        self.assertEqual([row["State"] for row in c.sacct("-DXj", job, form="state")], ["COMPLETED"])
        self.assertEqual(c.control_host(), CLUSTER)

    def test_killed(self):
        c = self.site()

        @contextlib.contextmanager
        def killed():
            c.kill("primary")
            yield
            c.start("primary")

        with self.survives(c, killed()):
            wait_health(c, "is not available as a standby")
        c.stop("backup")
        wait_for(lambda: c.log("primary").count("dbd.active") == 2, 60, "the primary's return")
        c.add_user("games")
        c.wait_users(["games", "daemon"], ["bin"])
        c.wait_recorded(c.submit())

    def test_frozen(self):
        c = self.site()
        with self.survives(c, frozen(c.pid("primary"))):
            self.assertTrue(is_refused(c, "primary"), "clients would wait for it")

    def test_cut_off(self):
        c = self.site()
        with self.survives(c, c.cut("primary", CLUSTER, DATABASE)):
            pass

    def test_cut_off_from_the_cluster(self):
        c = self.site()
        with self.survives(c, c.cut("primary", CLUSTER)):
            pass

    def test_cut_off_from_the_database(self):
        c = self.site()
        with self.survives(c, c.cut("primary", DATABASE)):
            pass

    def test_munged(self):
        c = self.site()

        @contextlib.contextmanager
        def without_munged():
            c.kill("munged-primary")
            yield
            c.start_munged("primary")

        with self.survives(c, without_munged()):
            pass

    def test_a_commit_that_waited_in_a_frozen_daemon_is_refused(self):
        c = self.site()
        primary = c.pid("primary")
        client = c.spawn("sacctmgr", "add", "account", "late", stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                         stderr=subprocess.STDOUT)
        self.enterContext(client)
        shown = b""
        while b"(N/y)" not in shown:
            shown += client.stdout.read1() or self.fail(shown)
        with frozen(watchdog_of(primary)), frozen(primary):
            client.stdin.write(b"y\n")
            client.stdin.flush()
            c.wait_log("backup", "dbd.active")
        client.wait(120)
        c.wait_log("primary", "dbd.standby")
        self.assertEqual([row["Account"] for row in c.table("accounts")], ["lab", "root"])

    def test_database_restart(self):
        c = self.site()
        c.server.stop()
        wait_health(c, "accounting daemon")
        job = c.submit()
        c.server.run()
        c.wait_recorded(job)
        wait_health(c, "^healthy")

    def test_slurmctld(self):
        c = self.site(controller="slurmctld")
        c.kill("primary")
        c.wait_log("backup", "dbd.active")
        c.add_user("daemon")
        c.wait_users(["daemon"])
        c.wait_recorded(c.submit())
        c.wait_log("backup", "dbd.registered")


class Storage(unittest.TestCase):
    def test_fencing(self):
        store_test("Leases", PostgreSql if STORE == "pgsql" else MariaDb)


if __name__ == "__main__":
    main()
