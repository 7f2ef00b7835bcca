"""strigger's events about controllers and accounting."""

import contextlib
import json
import pathlib
import sqlite3
import unittest

from harness.cluster import Cluster, kill, wait_for
from harness.configured import Configured, WithAccounting
from harness.slurm_site import main


class DaemonTriggers(unittest.TestCase):
    def watch(self, c, *events):
        self.events = pathlib.Path(c.work, "events")
        program = c.work + "/note"
        c.run("install", "-m666", "/dev/null", str(self.events))
        c.run("install", "/dev/stdin", program, stdin=f"#!/bin/sh\necho $1 >>{self.events}\n")
        user = c.run("sed", "-n", "s/^SlurmUser=//p", c.conf).strip()
        for event in events:
            c.run("strigger", "--set", "--flags=perm", "--" + event, "--program=" + program, user=user)

    def expect(self, *events):
        wait_for(lambda: set(events) <= set(self.events.read_text().split()), 90, events)

    def test_failover(self):
        with Cluster(nodes=1, controllers=3) as c:
            events = [f"{role}_slurmctld_{event}" for role in ("primary", "backup")
                      for event in ("failure", "resumed_operation")]
            self.watch(c, *events, "backup_slurmctld_assumed_control")
            status = json.loads(c.run(c.bin + "/flurm", "cluster", "status", "--json", "--dir", c.dir))
            if not status["details"][0].get("leads"):
                c.run(c.bin + "/flurm", "cluster", "transfer-leadership", "ctl1", "--dir", c.dir)
            for name, (failure, resumed) in ("ctl2", events[2:]), ("ctl1", events[:2]):
                kill(c.pid(name))
                self.expect(failure)
                c.up()
                self.expect(resumed)
            self.expect("backup_slurmctld_assumed_control")

    def test_restart(self):
        with Configured() as c:
            self.watch(c, "primary_slurmctld_resumed_control")
            c.stop("slurmctld")
            c.start("slurmctld")
            self.expect("primary_slurmctld_resumed_control")

    def test_accounting(self):
        with WithAccounting("MaxDBDMsgs=10000", "MaxJobCount=20000", "MaxArraySize=20000") as c:
            self.watch(c, "primary_slurmctld_acct_buffer_full", *(
                f"primary_{part}_{event}" for part in ("slurmdbd", "database")
                for event in ("failure", "resumed_operation")))
            c.submit()
            wait_for(lambda: "COMPLETED" in c.run("sacct"), 60, "the first record")
            with contextlib.closing(sqlite3.connect(c.dir + "/flurm/accounting.db", timeout=60)) as database:
                database.execute("begin exclusive")
                c.submit()
                self.expect("primary_database_failure")
            self.expect("primary_database_resumed_operation")
            c.stop("slurmdbd")
            self.expect("primary_slurmdbd_failure")
            array = c.submit("-H", "-a0-10002")
            c.run("scontrol", "update", f"job={array}_[0-10001]", "name=split")
            c.run("scancel", array)
            self.expect("primary_slurmctld_acct_buffer_full")
            c.start("slurmdbd")
            self.expect("primary_slurmdbd_resumed_operation")


if __name__ == "__main__":
    main()
