"""Clusters of FLURM and of Slurm in one federation. They share the first cluster's munged and accounting daemon.

FLURM_SLURM selects the release of Slurm's daemons and of all clients.
"""

import contextlib
import os
import pathlib
import signal

from harness.cluster import wait_for
from harness.slurm_site import SlurmSite


class Member(SlurmSite):
    """One node with four CPUs. `kind` is "flurm" or "slurm"; so is `dbd`, which the first member runs."""

    def __init__(self, name, kind, first=None, dbd=None, extra=""):
        super().__init__(nodes=1, accounting=dbd == "slurm")
        self.name, self.kind, self.first = name, kind, first or self
        self.names = [name + "1"]
        self.programs = {"slurmctld": kind + "ctld", name + "1": "flurmnd" if kind == "flurm" else "slurmd"}
        self.work = self.first.work
        socket = self.first.dir + "/munge/socket"
        self.extra = (f"ClusterName={name}\nAuthInfo=socket={socket},cred_expire=5\nAccountingStoragePass={socket}\n"
                      "AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageHost=127.0.0.1\n"
                      f"AccountingStoragePort={self.first.dbd_port}\nDebugFlags=Federation\n{extra}\n")

    def configure(self):
        super().configure()
        if self is self.first and not self.database:
            self.start_sqlite_dbd()

    def record(self, job):
        """This cluster's own record of the job; empty if it has none."""
        done = self.try_run("scontrol", "--local", "-a", "-o", "show", "job", job)
        return dict(word.split("=", 1) for word in done.stdout.split() if "=" in word)

    def wait_record(self, job, **wanted):
        """JobState=None waits until there is no record."""
        def shown():
            record = self.record(job)
            return {key: record.get(key) for key in wanted}
        try:
            wait_for(lambda: shown() == wanted, 75, f"{wanted} of job {job} at {self.name}")
        except AssertionError as error:
            raise AssertionError(f"{error}: {shown()}") from None

    def set_partition(self, state):
        self.run("scontrol", "update", "partition=debug", "state=" + state)

    def wait_synced(self, siblings):
        wait_for(lambda: self.run("scontrol", "show", "federation").count("Yes/Yes Synced:Yes") == siblings, 90,
                 f"the siblings of {self.name}")

    @contextlib.contextmanager
    def paused_until_requests(self, count):
        """The controller gets the requests of the clients that are started in this block all at once."""
        def unread():
            sockets = self.run("ss", "-Htn", "state", "established", f"sport = :{self.port}")
            return sum(int(line.split()[0]) > 200 for line in sockets.splitlines())  # not a sibling's ping
        pid = self.pid("slurmctld")
        os.kill(pid, signal.SIGSTOP)
        try:
            yield
            wait_for(lambda: unread() >= count, 30, "the requests")
        finally:
            os.kill(pid, signal.SIGCONT)

    def runs(self, job):
        """The clusters on which a job of the script RECORD_RUN has started."""
        path = pathlib.Path(self.work, f"ran.{job}")
        return path.read_text().split() if path.exists() else []


RECORD_RUN = "echo $SLURM_CLUSTER_NAME >>ran.$SLURM_JOB_ID"


@contextlib.contextmanager
def federation(kinds, dbd, make=Member):
    """Yields the members, named a, b, c and so on. `make` takes the arguments of Member."""
    with contextlib.ExitStack() as stack:
        members = [stack.enter_context(make("a", kinds[0], dbd=dbd))]
        members += [stack.enter_context(make(name, kind, members[0])) for name, kind in zip("bcdefg", kinds[1:])]
        wait_for(lambda: members[0].run("sacctmgr", "-n", "list", "cluster").count("127.0.0.1") == len(members), 60,
                 "the registrations")
        members[0].run("sacctmgr", "-i", "add", "federation", "fed", "clusters=" + ",".join(m.name for m in members))
        for member in members:
            member.wait_synced(len(members) - 1)
        yield members
