"""Messages of release 22.05 that Slurm's commands do not send, or too slowly, for the daemons of a test's cluster."""

import re
import socket
import struct

from harness.body_hash import body_hash

VERSION = 38 << 8
MUNGE = 101
NO_VAL = 0xfffffffe
RESPONSE_SLURM_RC = 8001
REQUEST_JOB_STEP_CREATE, RESPONSE_JOB_STEP_CREATE, REQUEST_STEP_COMPLETE = 5001, 5002, 5016
NO_FORWARD = b"\0\0"
REQUEST_PING = 1008
PINGS_WITHOUT_HASH = b"", struct.pack(">BH", 1, REQUEST_PING)  # payloads


def setting(cluster, key, file="slurm.conf"):
    with open(f"{cluster.dir}/etc/{file}") as text:
        return re.search(rf"\b{key}=([^\s,]+)", text.read())[1]


def connect(port):
    return socket.create_connection(("127.0.0.1", int(port)), timeout=30)


def packed(text):
    return struct.pack(">I", len(text) + 1) + text.encode() + b"\0"


def step_of_one_cpu(job, srun, port):
    """What root's `srun -n1 --exact` asks for. Each `srun` has a loopback address of its own."""
    no_text, no_val16, exclusive, block = bytes(4), 0xfffe, 1, 2
    numbers = struct.pack(">6I", job, NO_VAL, NO_VAL, 0, 1, 1) + no_text + struct.pack(
        ">5IQI2HI4H2I", 1, NO_VAL, NO_VAL, NO_VAL, 1, 0, NO_VAL, no_val16, no_val16, block, no_val16, port, 0,
        no_val16, srun, exclusive)
    host = packed(f"127.{1 + srun // 65536}.{srun // 256 % 256}.{srun % 256}")
    return numbers + host + packed("true") + no_text * 8 + struct.pack(">H", no_val16) + no_text * 7


def end_of_step(job, step):
    """Of its only node, without figures."""
    return struct.pack(">6IB", job, step, NO_VAL, 0, 0, 0, 0)


def frame(cluster, kind, body, user=None, forward=NO_FORWARD, version=VERSION, payload=None):
    """With a credential of `user`, which contains the hash of the message unless another `payload` is given."""
    signed = f"{cluster.work}/signed"
    with open(signed, "wb") as file:
        file.write(body_hash(kind, body) if payload is None else payload)
    credential = cluster.run("munge", "-S", setting(cluster, "socket"), "-i", signed, user=user).strip()
    return with_credential(kind, body, credential, forward, version)


def with_credential(kind, body, credential, forward=NO_FORWARD, version=VERSION):
    index = bytes(2 if version < VERSION else 0)  # a field that 22.05 dropped
    header = struct.pack(">HH", version, 0) + index + struct.pack(">HI", kind, len(body)) + forward + bytes(4)
    whole = header + struct.pack(">I", MUNGE) + packed(credential) + body
    return struct.pack(">I", len(whole)) + whole


def receive(connection):
    with connection.makefile("rb") as stream:
        return stream.read(*struct.unpack(">I", stream.read(4)))


def ask(cluster, kind, body, user=None, version=VERSION, payload=None):
    """Type and body of the controller's answer."""
    request = frame(cluster, kind, body, user, version=version, payload=payload)
    with connect(setting(cluster, "SlurmctldPort")) as connection:
        connection.sendall(request)
        answer = receive(connection)
    kind, length = struct.unpack_from(">HI", answer, 4)
    return kind, answer[len(answer) - length:]


def is_authenticated(cluster, port, user, payload=None, version=VERSION):
    """Whether the daemon answers a ping at all; otherwise it closes the connection."""
    with connect(port) as connection:
        connection.sendall(frame(cluster, REQUEST_PING, b"", user, version=version, payload=payload))
        return connection.recv(1) != b""
