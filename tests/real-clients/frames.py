"""Messages of release 22.05 that no command of Slurm's sends, for the daemons of a test's own cluster."""

import re
import socket
import struct

VERSION = 38 << 8
MUNGE = 101
NO_VAL = 0xfffffffe
RESPONSE_SLURM_RC = 8001


def setting(cluster, key, file="slurm.conf"):
    with open(f"{cluster.dir}/etc/{file}") as text:
        return re.search(rf"\b{key}=([^\s,]+)", text.read())[1]


def connect(port):
    return socket.create_connection(("127.0.0.1", int(port)), timeout=30)


def packed(text):
    return struct.pack(">I", len(text) + 1) + text.encode() + b"\0"


def frame(cluster, kind, body, user=None, forward=b"\0\0"):
    """With a credential of `user`."""
    signed = f"{cluster.work}/signed"
    with open(signed, "wb") as file:
        file.write(struct.pack(">BH", 1, kind))
    credential = cluster.run("munge", "-S", setting(cluster, "socket"), "-i", signed, user=user).strip()
    header = struct.pack(">HHHI", VERSION, 0, kind, len(body)) + forward + struct.pack(">HH", 0, 0)
    whole = header + struct.pack(">I", MUNGE) + packed(credential) + body
    return struct.pack(">I", len(whole)) + whole


def receive(connection):
    with connection.makefile("rb") as stream:
        return stream.read(*struct.unpack(">I", stream.read(4)))


def ask(cluster, kind, body, user=None):
    """Type and body of the controller's answer."""
    request = frame(cluster, kind, body, user)
    with connect(setting(cluster, "SlurmctldPort")) as connection:
        connection.sendall(request)
        answer = receive(connection)
    kind, length = struct.unpack_from(">HI", answer, 4)
    return kind, answer[len(answer) - length:]
