"""Tests that run at the same time never get the same ports."""

import re
import shutil
import socket
import unittest
from pathlib import Path

from harness import ports
from harness.cluster import Cluster, kill, main


def first_port(cluster):
    return int(re.search(r"FirstPort=(\d+)", Path(cluster.dir, "etc/local.conf").read_text())[1])


class Ports(unittest.TestCase):
    def test_a_cluster_keeps_its_ports_while_its_daemons_are_dead(self):
        with Cluster(1) as c:
            before = first_port(c)
            for name in ("flurmctld", "n1", "munged"):
                kill(c.pid(name))
            shutil.rmtree(c.dir)  # a new cluster in the same directory prefers the same ports
            c.up()
            self.assertNotEqual(first_port(c), before)

    def test_a_block_is_reserved_without_a_listener(self):
        first, claim = ports.reserve_block()
        with claim:
            self.assertIsNone(ports.try_block(first))

    def test_a_listener_on_any_address_is_noticed(self):
        port = ports.free_port()
        self.assertTrue(ports.is_free(port))
        with socket.create_server(("127.0.0.2", port)):
            self.assertFalse(ports.is_free(port))

    def test_no_port_is_returned_twice(self):
        taken = [ports.free_port() for _ in range(ports.BLOCK + 1)]
        self.assertEqual(len(set(taken)), len(taken))


if __name__ == "__main__":
    main()
