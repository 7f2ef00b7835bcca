"""One pass that starts more jobs than go into one entry of the log."""

import contextlib
import re
import signal
import socket
import subprocess
import unittest

from harness import bystander
from harness.cluster import Cluster, is_root, main, wait_for

TASKS = 2500


@contextlib.contextmanager
def wide_cluster():
    """The cluster, and the process of its node e1, which has room for TASKS jobs and one more."""
    with socket.socket() as held:  # not listening: nobody else is given the port, and the node can take it
        held.bind(("127.0.0.1", 0))
        held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        extra = (f"MaxArraySize={TASKS + 1}\nPartitionName=wide Nodes=e1\n"
                 f"NodeName=e1 NodeHostname=localhost NodeAddr=127.0.0.9 Port={held.getsockname()[1]} "
                 f"CPUs={TASKS + 1} Sockets=1 CoresPerSocket={TASKS + 1} ThreadsPerCore=1 RealMemory=1000000\n")
        with Cluster(1, extra) as c, subprocess.Popen([c.bin + "/flurmnd", "-D", "-f", c.conf, "--emulate", "e1"],
                                                      stderr=subprocess.DEVNULL) as node:
            try:
                wait_for(lambda: c.node("e1")["State"] == "IDLE", 30, "the node")
                yield c, node
            finally:
                node.kill()


class LargePlans(unittest.TestCase):
    @unittest.skipUnless(is_root(), "needs a second user")
    def test_another_users_job_is_launched_before_most_of_an_array(self):
        with wide_cluster() as (c, node):
            node.send_signal(signal.SIGSTOP)  # so the launches pile up
            c.submit("-p", "wide", f"--array=1-{TASKS}", "-o", "/dev/null")
            wait_for(lambda: len(c.squeue("%K", "-t", "R")) == TASKS, 120, "all tasks to start")
            self.assertLess(self.ends_before_another_users(c, node), TASKS // 2)

    @unittest.skipUnless(is_root(), "needs a second user")
    def test_another_users_job_is_launched_before_most_of_a_cancelled_array_is_ended(self):
        with wide_cluster() as (c, node):
            self.start_array(c)
            c.wait_end(c.submit("-p", "wide", "-o", "/dev/null"), 120)  # so the tasks before it are launched
            node.send_signal(signal.SIGSTOP)
            c.run("scancel", "-p", "wide")
            self.assertLess(self.ends_before_another_users(c, node), TASKS // 2)

    def ends_before_another_users(self, c, stopped_node):
        other = c.submit("-p", "wide", "-o", "/dev/null", user=bystander.USER)
        c.wait_state(other, "RUNNING")
        c.run("scontrol", "setdebugflags", "+TraceJobs")
        stopped_node.send_signal(signal.SIGCONT)
        wait_for(lambda: not c.squeue("%A"), 120, "all jobs to end")
        ended = re.findall(r"trace.job job_id=(\d+) .*state=(?:COMPLETED|CANCELLED)", c.log("flurmctld"))
        return ended.index(str(other))

    def test_every_task_of_an_array_starts_once(self):
        with wide_cluster() as (c, _):
            self.start_array(c)

    def start_array(self, c):
        c.submit("-p", "wide", f"--array=1-{TASKS}", "-o", "/dev/null", "--wrap", "sleep 1d")
        wait_for(lambda: len(c.squeue("%K", "-t", "R")) == TASKS, 120, "all tasks to run")
        self.assertEqual(sorted(int(row[0]) for row in c.squeue("%K", "-r")), list(range(1, TASKS + 1)))
        said = c.run("sdiag")
        self.assertEqual(re.search(r"Jobs started: +(\d+)", said)[1], str(TASKS))
        self.assertEqual(re.search(r"Total cycles: +(\d+)", said)[1], "1", "one pass has planned them all")


if __name__ == "__main__":
    main()
