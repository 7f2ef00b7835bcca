"""A controller refuses and logs sibling messages that are malformed or not authorised. The test acts as cluster b."""

import contextlib
import re
import socket
import struct
import unittest

from harness import frames
from harness.cluster import wait_for
from harness.federation import federation
from harness.slurm_site import main

PING, BATCH, SIBLING_MESSAGE, LOCK, WATCH, SHUTDOWN, PERSIST_INIT = 1008, 4500, 4502, 4503, 4505, 1005, 6500
CANCEL, SUBMIT, SYNC, UPDATE = 1, 6, 9, 10
FEDERATION_CONNECTION, ACCOUNTING_CONNECTION = 2, 5
ERROR, ACCESS_DENIED, USER_ID_MISSING, INVALID_CLUSTER_NAME = 0xffffffff, 2002, 2010, 7104
JOB_OF_B = 2 << 26 | 1


def sibling_message(job, kind=0, data=b"", version=frames.VERSION):
    return struct.pack(">IHHQIIIQIIHIH", 2, 0, version, 0, int(job), 0, 0, 0, 0, 0, kind, 0, bool(data)) + data


def watch(job, dependency):
    return (struct.pack(">II", 0, frames.NO_VAL) + frames.packed(dependency) + struct.pack(">BI", 0, int(job))
            + frames.packed("name") + bytes(4))


def send(connection, kind, body):
    connection.sendall(struct.pack(">IH", len(body) + 2, kind) + body)


def last_number(body):
    return struct.unpack(">I", body[-4:])[0]


def batch_codes(connection, *messages):
    items = (struct.pack(">IIH", len(body) + 2, len(body) + 2, kind) + body for kind, body in messages)
    send(connection, BATCH, struct.pack(">I", len(messages)) + b"".join(items))
    return [item[-1] for item in struct.iter_unpack(">IIHI", frames.receive(connection)[6:])]


class SiblingMessages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.a, cls.b = cls.enterClassContext(federation(["flurm", "flurm"], "flurm"))
        for member in cls.a, cls.b:
            member.set_partition("down")
        cls.job = cls.a.submit("--wrap=true")
        cls.b.wait_record(cls.job, JobState="PENDING")

    def tearDown(self):
        record = self.a.record(self.job)
        self.assertEqual((record["JobState"], record["FedActiveSiblings"]), ("PENDING", "a,b"))
        self.assertNotEqual(record["Reason"], "FedJobLock")

    def connect(self, cluster="b", user="slurm", kind=FEDERATION_CONNECTION, expected=0, port=0):
        connection = self.enterContext(frames.connect(self.a.port))
        body = struct.pack(">H", frames.VERSION) + frames.packed(cluster) + struct.pack(">HH", kind, port)
        connection.sendall(frames.frame(self.a, PERSIST_INIT, body, user))
        self.assertEqual(last_number(frames.receive(connection)[:-2]), expected)
        return connection

    @contextlib.contextmanager
    def logged(self, pattern):
        start = len(self.a.log("slurmctld"))
        yield
        wait_for(lambda: re.search(pattern, self.a.log("slurmctld")[start:]), 30, pattern)

    def test_a_user_cannot_connect_as_a_sibling(self):
        with self.logged(r"REQUEST_PERSIST_INIT.*uid=1\b"):
            self.assertEqual(self.connect(user="daemon", expected=USER_ID_MISSING).recv(1), b"")

    def test_a_sibling_is_called_at_the_port_that_it_names(self):
        self.b.stop("slurmctld")
        self.addCleanup(self.b.start, "slurmctld")
        wait_for(lambda: " b::0 " in self.a.run("scontrol", "show", "federation"), 60, "the loss of b")
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(60)
            self.connect(port=server.getsockname()[1])
            with server.accept()[0] as connection:
                self.assertEqual(struct.unpack_from(">H", frames.receive(connection), 4), (PERSIST_INIT,))

    def test_only_other_members_can_connect(self):
        for name in "a", "unknown":
            with self.logged(f"federation.refused cluster={name} .*not a sibling"):
                self.assertEqual(self.connect(name, expected=INVALID_CLUSTER_NAME).recv(1), b"")

    def test_a_lock_needs_a_siblings_connection(self):
        lock = sibling_message(self.job)
        for user, code, event in (("daemon", ACCESS_DENIED, r"REQUEST_SIB_JOB_LOCK.*uid=1\b"),
                                  ("slurm", INVALID_CLUSTER_NAME, "federation.refused.*not a sibling")):
            with self.logged(event):
                self.assertEqual(last_number(frames.ask(self.a, LOCK, lock, user)[1]), code)
            connection = self.connect(user=user, kind=ACCOUNTING_CONNECTION)
            send(connection, LOCK, lock)
            self.assertEqual(last_number(frames.receive(connection)), code)

    def test_only_its_origin_sends_the_dependencies_of_a_job(self):
        connection = self.connect()
        self.assertEqual(batch_codes(connection, (WATCH, watch(JOB_OF_B, f"afterok:{self.job}"))), [0])
        with self.logged(f"federation.refused cluster=b .*not the origin of job {self.job}"):
            self.assertEqual(batch_codes(connection, (WATCH, watch(self.job, "singleton"))), [ERROR])

    def test_a_malformed_message_does_not_affect_the_rest_of_its_batch(self):
        connection = self.connect()
        bodies = [b"", sibling_message(self.job)[:-9], sibling_message(self.job, 99),
                  sibling_message(JOB_OF_B, SUBMIT, bytes(64), version=1),
                  *(sibling_message(JOB_OF_B, kind, b"\xff" * 7) for kind in (CANCEL, SUBMIT, SYNC, UPDATE))]
        for message in (*((SIBLING_MESSAGE, body) for body in bodies), (SHUTDOWN, bytes(2)), (BATCH, bytes(4)),
                        (WATCH, watch(JOB_OF_B, "sometime:1"))):
            with self.subTest(message), self.logged("federation.refused cluster=b "):
                self.assertEqual(batch_codes(connection, (PING, b""), message, (PING, b"")), [0, ERROR, 0])

    def test_a_malformed_frame_closes_the_connection(self):
        for kind, body in (BATCH, struct.pack(">I", 1 << 30)), (BATCH, struct.pack(">III", 1, 99, 99)), (LOCK, b"x"):
            connection = self.connect()
            with self.subTest(body), self.logged("rpc.refuse"):
                send(connection, kind, body)
                self.assertEqual(connection.recv(1), b"")


if __name__ == "__main__":
    main()
