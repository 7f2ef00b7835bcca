"""Where daemons listen, and how they find each other. Runs in a network of its own."""

import contextlib
import ctypes
import os
import pathlib
import re
import socket
import struct
import subprocess
import threading
import unittest
from unittest import mock

from harness import frames, namespaces
from harness.cluster import wait_for
from harness.configured import Configured, WithAccounting
from harness.federation import Member
from harness.slurm_site import main

CLONE_NEWUTS = 0x4000000
PIDFD_GETFD = 438


def setUpModule():
    namespaces.private_network()
    if ctypes.CDLL(None).unshare(CLONE_NEWUTS) != 0:
        raise unittest.SkipTest("needs a UTS namespace")
    socket.sethostname("head")
    namespaces.private_directory("/etc")
    hosts = "127.0.0.1 localhost\n127.0.0.5 head\n127.0.0.6 both\n::1 both\n"
    for name, text in (("hosts", hosts), ("resolv.conf", "nameserver 127.0.0.1\n")):
        pathlib.Path("/etc", name).unlink(missing_ok=True)
        pathlib.Path("/etc", name).write_text(text)
    pathlib.Path("/etc/slurm/slurm.conf").unlink(missing_ok=True)


class Addressed(Configured):
    def __init__(self, *lines, node="NodeHostname=head", **options):
        super().__init__(*lines, **options)
        self.node_address = node

    def machines(self):
        return f"SlurmctldPort={self.port}\nSlurmdPort={self.port + 10}\nNodeName=n1 {self.node_address}\n"


def serve_srv_records(server, records):
    """Answers one query with these (priority, port) pairs of localhost."""
    query, client = server.recvfrom(512)
    question = query[12:query.index(b"\0", 12) + 5]
    assert question.startswith(b"\x0a_slurmctld\x04_tcp"), question
    answers = [struct.pack("!3HI4H", 0xc00c, 33, 1, 0, 17, priority, 0, port) + b"\x09localhost\0"
               for priority, port in records]
    server.sendto(query[:2] + struct.pack("!5H", 0x8180, 1, len(answers), 0, 0) + question + b"".join(answers), client)


def keepalive_of(pid, port):
    """Time, interval and probes of the process's connections with this port at either end."""
    found, process = set(), os.pidfd_open(pid)
    for fd in os.listdir(f"/proc/{pid}/fd"):
        copy = ctypes.CDLL(None).syscall(PIDFD_GETFD, process, int(fd), 0)
        if copy < 0:
            continue
        with contextlib.suppress(OSError), socket.fromfd(copy, socket.AF_INET6, socket.SOCK_STREAM) as connection:
            if (port,) in (connection.getpeername()[1:2], connection.getsockname()[1:2]):
                options = socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT
                found.add(tuple(connection.getsockopt(socket.IPPROTO_TCP, each) for each in options))
        os.close(copy)
    os.close(process)
    return found


class Communication(unittest.TestCase):
    def test_keepalive(self):
        with WithAccounting("KeepAliveTime=31", "CommunicationParameters=keepaliveinterval=7,keepaliveprobes=3") as c:
            c.stop("slurmdbd")
            with open(c.dir + "/etc/slurmdbd.conf", "a") as file:
                file.write("CommunicationParameters=keepalivetime=32,keepaliveinterval=8,keepaliveprobes=4\n")
            c.start("slurmdbd")
            for daemon, values in ("slurmctld", (31, 7, 3)), ("slurmdbd", (32, 8, 4)):
                wait_for(lambda: keepalive_of(c.pid(daemon), c.dbd_port) == {values}, 30, f"{values} in {daemon}")

    def test_keepalive_time_as_a_parameter(self):
        with WithAccounting("CommunicationParameters=keepalivetime=33") as c:
            wait_for(lambda: {each[0] for each in keepalive_of(c.pid("slurmctld"), c.dbd_port)} == {33}, 30, "the time")

    def test_host_unreach_retry_count(self):
        subprocess.run(["ip", "route", "add", "unreachable", "192.0.2.7"], check=True)
        with Configured("CommunicationParameters=host_unreach_retry_count=1000", "MessageTimeout=90",
                        "SlurmctldDebug=verbose") as c:
            c.run("scontrol", "update", "node=n1", "nodeaddr=192.0.2.7")
            job = c.submit()
            c.wait_log("slurmctld", "io.connect_retry")
            subprocess.run(["ip", "address", "add", "192.0.2.7/32", "dev", "lo"], check=True)
            c.wait_state(job, "COMPLETED")
            self.assertNotIn("job.launch_retry", c.log("slurmctld"))

    def test_block_null_hash(self):
        def pings_without_hash():
            return [frames.is_authenticated(c, c.port, "daemon", each) for each in frames.PINGS_WITHOUT_HASH]

        with Configured() as c:
            self.assertEqual(pings_without_hash(), [True, True])
            c.reconfigure("CommunicationParameters=block_null_hash")
            self.assertEqual(pings_without_hash(), [False, False])
            c.run("srun", "true")


class Addresses(unittest.TestCase):
    def test_only_the_hosts_address_and_no_http(self):
        with Addressed("SlurmctldHost=head", "CommunicationParameters=NoInAddrAny,NoCtldInAddrAny,disable_http") as c:
            c.wait_state(c.submit(), "COMPLETED")
            for port in c.port, c.port + 10:
                self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", port))
            with socket.create_connection(("head", c.port), 60) as connection:
                connection.sendall(b"GET /livez HTTP/1.1\r\n\r\n")
                self.assertNotIn(b"HTTP", connection.recv(100))

    def test_the_same_in_topology_param(self):
        with Addressed("SlurmctldHost=head", "TopologyParam=NoInAddrAny,NoCtldInAddrAny") as c:
            for port in c.port, c.port + 10:
                self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", port))

    def test_ipv6(self):
        # Without another address than ::1, Slurm's commands resolve no name to IPv6.
        subprocess.run(["ip", "address", "add", "fd00::1", "dev", "lo"], check=True)
        self.addCleanup(subprocess.run, ["ip", "address", "del", "fd00::1/128", "dev", "lo"])
        with Addressed("SlurmctldHost=head(both)", "CommunicationParameters=EnableIPv6,DisableIPv4",
                       "SlurmctldParameters=enable_configless", "DebugFlags=WorkQueue",
                       node="NodeHostname=head NodeAddr=both") as c:
            c.stop("n1")
            c.run("mount", "--mkdir", "-t", "tmpfs", "none", "/run/slurm")
            c.start("n1", f"--conf-server=[::1]:{c.port}", f"--authinfo=socket={c.dir}/munge/socket")
            c.wait_end(c.submit("-oout", script="srun printenv SLURM_LAUNCH_NODE_IPADDR"), 60)
            self.assertEqual(c.read("out"), "::1\n")
            for daemon in "slurmctld", "n1":
                self.assertEqual(set(re.findall(r"peer=\"?(\S+):", c.log(daemon))), {"[::1]"})

    def test_old_names_of_slurmctld_host(self):
        c = Addressed("ControlMachine=head", "ControlAddr=127.0.0.6", "BackupController=b", "BackupAddr=127.0.0.7")
        start = c.start

        def start_both(name):
            if name == "slurmctld":
                c.spawn("env", "FLURM_NODE_NAME=b", f"FLURM_RA_DATA_DIR={c.dir}/flurm/b", "flurmctld", "-D",
                        stderr=subprocess.DEVNULL)
            start(name)
        c.start = start_both
        with c:
            c.wait_state(c.submit(), "COMPLETED")
            self.assertEqual(c.run("scontrol", "ping").count(" is UP"), 2)

    def test_controllers_of_flurm_conf(self):
        with (mock.patch.dict(os.environ, FLURM_COOKIE="x" * 32),
              Addressed("SlurmctldHost=head", "SlurmctldHost=absent(127.0.0.9)",
                        flurm_extra="Controllers=localhost\nControllerName=localhost\nLinkTls=require") as c):
            c.wait_state(c.submit(), "COMPLETED")

    def test_controller_name_and_cookie(self):
        """The host's own name is not in the list, and TLS needs the secret."""
        with Addressed("SlurmctldHost=head") as c:
            c.stop("slurmctld")
            c.write("flurm.conf", secret=True, text=f"RaDataDir={c.dir}/flurm/new\nHttpPort=0\nMetricsPort=0\n"
                    f"Controllers=127.0.0.8:{c.raft_port},127.0.0.9:{c.raft_port + 4},127.0.0.10:1\n"
                    f"ControllerName=127.0.0.9\nLinkTls=require\nCookie={'x' * 32}\n")
            c.spawn("flurmctld", "-D", "-c", stderr=subprocess.DEVNULL)
            wait_for(lambda: f":{c.raft_port + 4} " in c.run("ss", "-ltn"), 30, "the second controller's port")

    def test_slurmctld_addr(self):
        with Addressed("SlurmctldHost=head(198.51.100.1)", "SlurmctldAddr=127.0.0.7") as c:  # no route to the first
            c.wait_state(c.submit(), "COMPLETED")

    def test_accounting_backup_host(self):
        c = Member("a", "flurm", dbd="flurm")
        c.extra = c.extra.replace("Host=127.0.0.1", "Host=198.51.100.1\nAccountingStorageBackupHost=127.0.0.1")
        with c:
            c.stop("slurmdbd")
            with open(c.dir + "/etc/slurmdbd.conf", "a") as file:
                file.write("DbdAddr=127.0.0.1\n")
            c.start("slurmdbd")
            self.assertRaises(ConnectionRefusedError, socket.create_connection, ("head", c.dbd_port))
            job = c.submit()
            wait_for(lambda: "COMPLETED" in c.run("sacct", "-j", job), 60, "the record")

    def test_accounting_on_its_own_address_with_its_own_munged(self):
        with Member("a", "flurm", dbd="flurm") as c:
            for name in "slurmctld", "slurmdbd":
                c.stop(name)
            other = c.dir + "/munge/other"
            pathlib.Path(other + "-key").touch(0o600)
            pathlib.Path(other + "-key").write_bytes(os.urandom(128))
            c.run("munged", "--force", "--origin=127.0.0.1", "--socket=" + other,
                  *(f"--{name}-file={other}-{name}" for name in ("key", "pid", "log", "seed")))
            c.run("sed", "-i", f"/^AuthInfo/cAuthInfo=socket={other}\\nDbdAddr=127.0.0.7", c.dir + "/etc/slurmdbd.conf")
            c.run("sed", "-i", "-e", "/^AccountingStoragePass/cAccountingStoragePass=" + other,
                  "-e", "/^AccountingStorageHost/cAccountingStorageHost=127.0.0.7", c.conf)
            for name in "slurmdbd", "slurmctld":
                c.start(name)
            job = c.submit()
            wait_for(lambda: "COMPLETED" in c.run("sacct", "-j", job), 30, "the record")

    def test_a_name_as_dbd_addr_means_all_addresses(self):
        with Member("a", "flurm", dbd="flurm") as c:
            c.stop("slurmdbd")
            with open(c.dir + "/etc/slurmdbd.conf", "a") as file:
                file.write("DbdAddr=localhost\n")
            c.start("slurmdbd")
            socket.create_connection(("head", c.dbd_port)).close()
            job = c.submit()
            wait_for(lambda: "COMPLETED" in c.run("sacct", "-j", job), 60, "the record")

    def test_configless_node_asks_dns(self):
        with (Addressed("SlurmctldHost=head", "SlurmctldParameters=enable_configless") as c,
              socket.socket(type=socket.SOCK_DGRAM) as server):
            c.stop("n1")
            c.run("mount", "--mkdir", "-t", "tmpfs", "none", "/run/slurm")
            server.bind(("127.0.0.1", 53))
            threading.Thread(target=serve_srv_records, args=(server, [(20, c.port), (10, 1)]), daemon=True).start()
            c.spawn("env", "-u", "SLURM_CONF", "flurmnd", "-D", "-N", "n1", f"--authinfo=socket={c.dir}/munge/socket",
                    stderr=subprocess.DEVNULL)
            c.wait_state(c.submit(), "COMPLETED", seconds=60)
            self.assertTrue(pathlib.Path(c.dir, "spool/n1/conf-cache/slurm.conf").exists())


if __name__ == "__main__":
    main()
