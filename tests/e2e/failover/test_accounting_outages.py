"""After an outage, the controller and the accounting daemon agree again without help, and health shows the outage."""

import pathlib
import subprocess
import unittest

from harness import namespaces
from harness.accounted import Accounted
from harness.cluster import kill, wait_for
from harness.dbd_hosts import CLUSTER, DATABASE, SECOND_DATABASE, DbdHosts
from harness.outages import frozen, wait_health
from harness.slurm_site import main

WITH_SLURMCTLD = {"controller": "slurmctld"}
WITH_SLURMDBD = {"program": "slurmdbd", "store": "mysql"}


def setUpModule():
    namespaces.private_network()


class Registration(unittest.TestCase):
    def test_old_connection_ends_after_the_new_registration(self):
        with DbdHosts() as c:
            def peer_ports():
                lines = c.run("ss", "-Htn", f"sport = {c.dbd_port}", host="primary").splitlines()
                return [line.rpartition(":")[2].strip() for line in lines]

            old, = wait_for(lambda: len(ports := peer_ports()) == 1 and ports)
            with c.dropped("primary", f"ipproto tcp dport {old}", f"ipproto tcp sport {old}"):
                c.kill("slurmctld")
                c.start("slurmctld")
                wait_for(lambda: c.log("slurmctld").count("accounting.connected") == 2, 60, "the new connection")
            wait_for(lambda: old not in peer_ports(), 120, "the end of the old connection")
            c.add_user("daemon")
            c.wait_users(["daemon"])
            self.assertEqual(c.control_host(), CLUSTER)
            self.assertNotIn("accounting.registration_lost", c.log("slurmctld"))

    def test_restart_under_an_idle_slurmctld(self):
        with DbdHosts(dbd="TrackSlurmctldDown=yes\n", **WITH_SLURMCTLD) as c:
            c.stop("primary")
            c.start("primary")
            wait_for(lambda: c.try_run("sacctmgr", "list", "cluster").returncode == 0, 60, "the daemon")
            c.add_user("daemon")
            c.wait_users(["daemon"])
            wait_for(lambda: c.log("primary").count("dbd.registered") > 1, 60, "the new registration")
            self.assertNotIn("disconnect", c.run("sacctmgr", "-P", "list", "events"))

    def delete_and_add(self, **options):
        with DbdHosts(**options) as c:
            c.add_user("bin")
            c.wait_users(["bin"])
            c.sacctmgr("delete", "cluster", "site")
            if options != WITH_SLURMCTLD:
                wait_health(c, "the cluster was deleted")
            c.sacctmgr("add", "cluster", "site")
            c.sacctmgr("add", "account", "other")
            c.sacctmgr("add", "user", "daemon", "account=other")
            c.wait_users(["daemon", "root"], ["bin"])
            self.assertEqual(c.control_host(), CLUSTER)
            c.wait_recorded(c.submit(user="daemon"))
            if options != WITH_SLURMCTLD:
                wait_health(c, "^healthy")

    def test_delete_cluster(self):
        self.delete_and_add()

    def test_delete_cluster_of_slurmctld(self):
        self.delete_and_add(**WITH_SLURMCTLD)

    def test_delete_cluster_in_slurmdbd(self):
        self.delete_and_add(**WITH_SLURMDBD)

    def test_load_clean(self):
        with DbdHosts() as c:
            c.add_user("bin")
            c.wait_recorded(c.submit())
            c.sacctmgr("dump", "site", "file=dump")
            dump = pathlib.Path(c.work, "dump")
            dump.write_text(dump.read_text().replace("'bin'", "'daemon'"))
            c.sacctmgr("load", "file=dump", "clean")
            c.wait_users(["daemon", "root"], ["bin"])
            self.assertEqual(c.control_host(), CLUSTER)


class LostUpdates(unittest.TestCase):
    def site(self, **options):
        c = self.enterContext(DbdHosts(**options))
        c.add_user("bin")
        c.wait_users(["bin"])
        return c

    @staticmethod
    def replace_user(c):
        c.add_user("daemon")
        c.sacctmgr("delete", "user", "bin")

    def test_the_leader_reloads(self):
        c = self.site()
        with c.updates_dropped():
            self.replace_user(c)
            c.wait_users(["daemon"], ["bin"])
        c.sacctmgr("delete", "user", "daemon")
        c.wait_users([], ["daemon", "bin"])
        wait_health(c, "^healthy")

    def test_the_leader_compares_with_slurmdbd(self):
        # slurmdbd 24.11 does not give up on the update, and sacctmgr waits for it.
        c = self.site(release="22.05", **WITH_SLURMDBD)
        with c.updates_dropped():
            self.replace_user(c)
            c.wait_users(["daemon"], ["bin"])

    def test_they_are_repeated_for_slurmctld(self):
        c = self.site(**WITH_SLURMCTLD)
        with c.updates_dropped():
            self.replace_user(c)
            c.wait_log("primary", "timed out")
        c.wait_users(["daemon"], ["bin"])


class Dependencies(unittest.TestCase):
    def test_frozen_daemon_of_an_idle_cluster(self):
        with DbdHosts() as c:
            c.wait_recorded(c.submit("--wrap=sleep 3"))
            wait_health(c, "^healthy")
            with frozen(c.pid("primary")):
                wait_health(c, "the accounting daemon or its database is not responding")
            wait_health(c, "^healthy")

    def test_followers_report_a_dead_daemon(self):
        with Accounted(1, ours=True, controllers=3) as c:
            kill(c.pid("flurmdbd"))
            followers = [name for name in ("ctl1", "ctl2", "ctl3") if "accounting.connected" not in c.log(name)]

            def report():
                return c.try_run(c.bin + "/flurm", "health", "--controller", followers[0]).stdout

            wait_for(lambda: "the accounting daemon is unreachable" in report(), 60, "a follower's report")

    def test_munged(self):
        with DbdHosts() as c:
            c.stop("munged-primary")
            c.refused("sacct")
            wait_health(c, "accounting daemon: munged is not responding")
            c.start_munged("primary")
            wait_health(c, "^healthy")

    def test_full_disk(self):
        with DbdHosts() as c:
            c.try_run("dd", "if=/dev/zero", f"of={c.dir}/disk/filler", "bs=4k")
            c.refused("sacctmgr", "-i", "add", "account", "other")
            wait_health(c, "accounting daemon: cannot")
            job = c.submit()
            c.wait_end(job)
            c.run("rm", c.dir + "/disk/filler")
            c.wait_recorded(job)
            wait_health(c, "^healthy")

    def test_queries_fail_without_the_database(self):
        with DbdHosts("mysql") as c:
            c.server.stop()
            for query in ("sacctmgr list events", "sacctmgr list transactions", "sacctmgr list reservations",
                          "sreport cluster utilization", "sreport cluster accountutilizationbyuser"):
                with self.subTest(query):
                    self.assertIn("database", c.try_run(*query.split()).stderr)
            wait_health(c, "cannot reach its database")  # worded differently once the leader has reconnected
            c.server.run()
            wait_health(c, "^healthy")

    def test_database_host_vanishes_during_a_write(self):
        with DbdHosts("mysql", dbd=f"StorageBackupHost={SECOND_DATABASE}\n") as c:
            with subprocess.Popen(["mariadb", "-S", c.server.socket, "acct"], stdin=subprocess.PIPE) as locker:
                locker.stdin.write(b"LOCK TABLES jobs WRITE;\n")
                locker.stdin.flush()
                wait_for(lambda: "jobs" in c.server.sql("show open tables where in_use > 0").stdout, 60, "the lock")
                job = c.submit()
                wait_for(lambda: "metadata lock" in c.server.sql("show processlist").stdout, 60, "a waiting write")
                with c.cut("primary", DATABASE):
                    c.server.stop()
                    c.server.run()
                    c.wait_recorded(job)


if __name__ == "__main__":
    main()
