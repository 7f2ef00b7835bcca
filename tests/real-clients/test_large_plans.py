"""One pass that starts more jobs than go into one entry of the log."""

import re
import socket
import subprocess
import unittest

from cluster import Cluster, main, wait_for

TASKS = 2500


class LargePlans(unittest.TestCase):
    def test_every_task_of_an_array_starts_once(self):
        with socket.socket() as held:  # not listening: nobody else is given the port, and the node can take it
            held.bind(("127.0.0.1", 0))
            held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            extra = (f"MaxArraySize={TASKS + 1}\nPartitionName=wide Nodes=e1\n"
                     f"NodeName=e1 NodeHostname=localhost NodeAddr=127.0.0.9 Port={held.getsockname()[1]} "
                     f"CPUs={TASKS} Sockets=1 CoresPerSocket={TASKS} ThreadsPerCore=1 RealMemory=1000000\n")
            with Cluster(1, extra) as c, subprocess.Popen([c.bin + "/flurmnd", "-D", "-f", c.conf, "--emulate", "e1"],
                                                          stderr=subprocess.DEVNULL) as node:
                try:
                    self.start_array(c)
                finally:
                    node.kill()

    def start_array(self, c):
        wait_for(lambda: c.node("e1")["State"] == "IDLE", 30, "the node")
        c.submit("-p", "wide", f"--array=1-{TASKS}", "-o", "/dev/null", "--wrap", "sleep 1d")
        wait_for(lambda: len(c.squeue("%K", "-t", "R")) == TASKS, 120, "all tasks to run")
        self.assertEqual(sorted(int(row[0]) for row in c.squeue("%K", "-r")), list(range(1, TASKS + 1)))
        said = c.run("sdiag")
        self.assertEqual(re.search(r"Jobs started: +(\d+)", said)[1], str(TASKS))
        self.assertEqual(re.search(r"Total cycles: +(\d+)", said)[1], "1", "one pass has planned them all")


if __name__ == "__main__":
    main()
