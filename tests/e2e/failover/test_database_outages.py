"""The accounting database restarts, moves or hangs, and the controller's queue of records fills up."""

import unittest

from harness import bystander, namespaces
from harness.accounted import Accounted, MariaDb, PostgreSql
from harness.cluster import wait_for
from harness.configured import WithAccounting
from harness.outages import frozen, wait_health
from harness.slurm_site import main


def setUpModule():
    namespaces.private_network()


def site(store="mysql", dbd=""):
    c = Accounted(1, dbd=dbd, ours=True)
    c.store, c.database = store, {"mysql": MariaDb, "pgsql": PostgreSql}[store](c.folder + "/server")
    return c


def wait_recorded(c, job, state="COMPLETED"):
    wait_for(lambda: state in c.try_run("sacct", "-Xj", job).stdout, 180, f"the record of job {job}")


class Database(unittest.TestCase):
    def test_first_change_after_a_restart(self):
        for store in "mysql", "pgsql":
            with self.subTest(store), site(store) as c:
                wait_recorded(c, c.submit())
                c.database.stop()
                c.database.run()
                c.sacctmgr("add", "account", "physics")

    def test_backup_host(self):
        with site(dbd="StorageBackupHost=127.0.0.2\n") as c:
            for account, address in ("a", "127.0.0.2"), ("b", "127.0.0.1"):
                c.database.stop()
                c.database.address = address
                c.database.run()
                c.sacctmgr("add", "account", account)
                wait_recorded(c, c.submit())
                self.assertIn("store.host_changed host=" + address, c.log("flurmdbd"))

    def test_hung_database(self):
        with site() as c:
            wait_recorded(c, c.submit())
            with frozen(c.database.process.pid):
                job = c.submit()
                bystander.is_served(c)
                wait_health(c, "database")
                self.assertIn("database", c.refused("sacct"))
            wait_recorded(c, job)
            wait_health(c, "^healthy")

    def test_max_dbd_msg_action(self):
        with WithAccounting("SlurmctldParameters=max_dbd_msg_action=exit", "MaxDBDMsgs=10000",
                            "MaxJobCount=20000") as c:
            c.wait_log("slurmctld", "accounting.connected")
            c.stop("slurmdbd")
            job = c.submit("--wait", "--wrap=srun -J kept true")
            # Each change of a reservation is one record.
            c.run(*"scontrol create res res=r users=root nodes=n1 start=tomorrow duration=1".split())
            c.try_run("scontrol", stdin="update res=r duration=2\n" * 10001, timeout=400)
            c.wait_log("slurmctld", "max_dbd_msg_action=exit is set")
            wait_for(lambda: not c.pid("slurmctld"), 30, "the controller's exit")
            c.start("slurmdbd")
            c.start("slurmctld")
            wait_recorded(c, c.submit("-t1"))  # ends before the reservation
            self.assertIn("kept", c.run("sacct", "-j", job))


if __name__ == "__main__":
    main()
