"""A node reports to another controller long before MessageTimeout, in whatever way its own has failed."""

import contextlib
import pathlib
import re
import socket
import time
import unittest

from harness import frames
from harness.cluster import Cluster, kill, main, wait_for
from harness.outages import frozen


class NodeFailover(unittest.TestCase):
    def setUp(self):
        """Starts a job that ends when the file `go` appears. Afterwards the clients do not know ctl1."""
        c = self.c = self.enterContext(Cluster(nodes=1, controllers=3, extra="MessageTimeout=100\n"))
        c.wait_end(c.submit())
        self.job = c.submit(script="echo up >up; while [ ! -e go ]; do sleep 0.02; done")
        c.wait_text("up", "up")
        conf = pathlib.Path(c.conf).read_text()
        first = re.search(r"SlurmctldHost=ctl1\((.*)\)\n", conf)
        self.address = first[1], int(frames.setting(c, "SlurmctldPort"))
        self.others = pathlib.Path(c.folder, "others.conf")
        self.others.write_text(conf.replace(first[0], ""))

    def state(self):
        return self.c.try_run("squeue", "-h", "-tall", "-o%T", "-j", self.job,
                              env={"SLURM_CONF": str(self.others)}).stdout.strip()

    def finish_job(self):
        wait_for(lambda: self.state() == "RUNNING", 60, "a leader")
        start = time.monotonic()
        pathlib.Path(self.c.work, "go").touch()
        wait_for(lambda: self.state() == "COMPLETED", 45, "the job's completion")
        print(f"{self.id()}: completed after {time.monotonic() - start:.2f} s")

    def test_frozen(self):
        with frozen(self.c.pid("ctl1")):
            self.finish_job()

    def test_refuses_connections(self):
        kill(self.c.pid("ctl1"))
        self.finish_job()

    def free_the_port(self):
        """The controller's watchdog has the listening socket too, and exits a moment later."""
        kill(self.c.pid("ctl1"))
        wait_for(lambda: not self.c.run("ss", "-Hltn", "src", "{}:{}".format(*self.address)), 20, "a free port")

    def test_drops_requests(self):
        self.free_the_port()
        with socket.create_server(self.address):
            self.finish_job()

    def test_cut_off(self):
        """The kernel ignores connection attempts once the backlog is full."""
        self.free_the_port()
        with socket.create_server(self.address, backlog=0), contextlib.ExitStack() as stack:
            with contextlib.suppress(TimeoutError):
                for _ in range(10):
                    stack.enter_context(socket.create_connection(self.address, timeout=0.5))
            self.finish_job()


if __name__ == "__main__":
    main()
