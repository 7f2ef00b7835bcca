"""Our daemons in the place of Slurm's: a site's own slurm.conf and slurmdbd.conf, its start commands and unit files.

The site is a machine to itself: the test runs in namespaces of its own, with the usual ports, and with nothing in /run,
/var/lib, /var/log and /var/spool. Root starts the daemons, for a SlurmUser who may write nowhere.
"""

import contextlib
import glob
import os
import pwd
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

from harness import built_programs, runner
from harness.accounted import MariaDb
from harness.cluster import fields, is_root, kill, wait_for

APART = "FLURM_TEST_IS_APART"  # set once the namespaces are there, whose processes end with the test
APART_COMMAND = ("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
                 "--propagation", "private")
EMPTY = ("/var/lib", "/var/log", "/var/spool")
SITE = "/run/site"
USER = "nobody"
BUILT = built_programs()
OURS = {"slurmctld": "flurmctld", "slurmd": "flurmnd", "slurmdbd": "flurmdbd"}
LOG = {name: f"/var/log/slurm/{name}.log" for name in OURS}
PID = {name: f"/run/{name}.pid" for name in OURS}

SLURM_CONF = """
ClusterName=site
SlurmctldHost={host}(127.0.0.1)
SlurmUser=nobody
StateSaveLocation=/var/spool/slurmctld
SlurmdSpoolDir=/var/spool/slurm/d
SlurmctldPidFile=/run/slurmctld.pid
SlurmdPidFile=/run/slurmd.pid
SlurmctldLogFile=/var/log/slurm/slurmctld.log
SlurmdLogFile=/var/log/slurm/slurmd.log
ProctrackType=proctrack/linuxproc
SlurmdParameters=config_overrides
ReturnToService=2
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost=127.0.0.1
NodeName={host} NodeAddr=127.0.0.1 CPUs=2 RealMemory=1000
PartitionName=all Nodes=ALL Default=YES
"""

# A name service that knows one user as soon as a file is there.
NSS = """
#include <errno.h>
#include <nss.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>
enum nss_status _nss_late_getpwnam_r(const char *name, struct passwd *out, char *buffer, size_t size, int *error) {
  if (access("/run/site/directory", F_OK) != 0) {
    *error = ECONNREFUSED;
    return NSS_STATUS_UNAVAIL;
  }
  if (strcmp(name, "late") != 0 || size < 5) return NSS_STATUS_NOTFOUND;
  strcpy(buffer, "late");
  *out = (struct passwd){buffer, buffer + 4, 12345, 12345, buffer + 4, buffer + 4, buffer + 4};
  return NSS_STATUS_SUCCESS;
}
"""

SLURMDBD_CONF = """
DbdHost=localhost
SlurmUser=nobody
LogFile=/var/log/slurm/slurmdbd.log
PidFile=/run/slurmdbd.pid
StorageType=accounting_storage/{store}
"""


def write(path, text):
    with open(path, "w") as file:
        file.write(text)


def read(path):
    with contextlib.suppress(OSError):
        with open(path) as file:
            return file.read()
    return ""


def cover(path):
    """Nothing is there from now on, in our namespace; nothing is removed."""
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=0755", "tmpfs", path], check=True)


def runs(pid):
    """Nobody reaps here what has detached."""
    return read(f"/proc/{pid}/stat").rpartition(")")[2].split()[:1] not in ([], ["Z"])


def owner(path):
    return pwd.getpwuid(os.stat(path).st_uid).pw_name


class Systemd:
    """The socket on which systemd listens to a service."""

    def __init__(self, name):
        self.name = name
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind("\0" + name[1:] if name.startswith("@") else name)
        if not name.startswith("@"):
            os.chmod(name, 0o777)
        self.heard = []

    def wait(self, word, seconds=15):
        """The messages up to one that has the line."""
        heard = []
        self.socket.settimeout(seconds)
        while not heard or word not in heard[-1].split("\n"):
            try:
                heard.append(self.socket.recv(4096).decode())
            except TimeoutError:
                raise AssertionError(f"no {word} after {heard}") from None
        return heard

    def close(self):
        self.socket.close()


class DropIn(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if APART not in os.environ:
            raise unittest.SkipTest("needs the namespaces that main() makes")
        cls.host = socket.gethostname().split(".")[0]
        cls.bin = SITE + "/sbin"
        os.makedirs(cls.bin)
        for name, ours in OURS.items():
            os.symlink(f"{BUILT}/{ours}", f"{cls.bin}/{name}")
        cls.database = MariaDb(SITE + "/mariadb")
        cls.database.start()
        cls.start_munged()

    @classmethod
    def tearDownClass(cls):
        cls.munged.kill()
        cls.munged.wait()
        cls.database.stop()

    def setUp(self):
        self.started = []
        for path in EMPTY:
            cover(path)
        for path in filter(os.path.exists, PID.values()):
            os.unlink(path)
        os.mkdir("/var/spool/slurmctld")
        shutil.chown("/var/spool/slurmctld", USER)
        self.configure()

    def tearDown(self):
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):  # of this namespace
            with contextlib.suppress(OSError):
                if os.readlink(f"/proc/{pid}/exe").startswith(BUILT):
                    kill(pid)
        for process in self.started:
            process.wait()
            process.stderr.close()

    @classmethod
    def start_munged(cls):
        os.makedirs("/run/munge", exist_ok=True)
        key = SITE + "/munge.key"
        if not os.path.exists(key):
            write(key, "a key for this test alone, " * 8)
            os.chmod(key, 0o600)
        cls.munged = subprocess.Popen(
            ["munged", "--foreground", "--force", "--key-file=" + key, "--seed-file=/run/munge/seed",
             "--log-file=/run/munge/log"],
            stderr=subprocess.DEVNULL)
        wait_for(lambda: subprocess.run(["munge", "-n"], capture_output=True).returncode == 0, 10, "munged")

    def configure(self, slurm="", dbd="", store="sqlite"):
        write(SITE + "/slurm.conf", SLURM_CONF.format(host=self.host) + slurm)
        write(SITE + "/slurmdbd.conf", SLURMDBD_CONF.format(store=store) + dbd)
        os.chown(SITE + "/slurmdbd.conf", 0, pwd.getpwnam(USER).pw_gid)
        os.chmod(SITE + "/slurmdbd.conf", 0o640)

    def on_server(self, user):
        return f"StorageHost=127.0.0.1\nStoragePort={self.database.port}\nStorageUser={user}\nStoragePass={user}\n"

    def start(self, name, *options, user=None, env=None):
        """A start command, without waiting for it."""
        who = pwd.getpwnam(user) if user else None
        extra = {"user": who.pw_uid, "group": who.pw_gid, "extra_groups": []} if who else {}
        process = subprocess.Popen([f"{self.bin}/{name}", *options], stdin=subprocess.DEVNULL,
                                   stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
                                   env={**os.environ, **(env or {})}, **extra)
        self.started.append(process)
        return process

    def command(self, name, *options, **more):
        """A start command that returns: its status, and what it said."""
        process = self.start(name, *options, **more)
        return process.wait(30), process.stderr.read()

    def run_client(self, *argv):
        return subprocess.run(argv, capture_output=True, text=True, timeout=60, cwd="/tmp")

    def wait_idle(self):
        wait_for(lambda: self.run_client("sinfo", "-h", "-o", "%T").stdout.strip() == "idle", 20, "an idle node")

    def config(self, key):
        for line in self.run_client("scontrol", "show", "config").stdout.splitlines():
            if line.split("=")[0].strip() == key:
                return line.split("=")[1].strip()
        return None

    def signal(self, name, number):
        os.kill(int(read(PID[name])), number)

    def end(self, name):
        """As `systemctl stop` or `kill` does it."""
        pid = int(read(PID[name]))
        os.kill(pid, signal.SIGTERM)
        wait_for(lambda: not runs(pid), 10, f"the end of {name}")
        self.assertEqual(read(PID[name]), "")

    def test_after_a_power_cut(self):
        """Everything starts at once and in the wrong order; what others need is not there yet."""
        slurm, dbd = "SlurmctldParameters=enable_configless\n", self.on_server("slurm") + "StorageLoc=acct\n"
        self.configure(slurm, dbd, "mysql")
        self.munged.kill()
        self.munged.wait()
        self.database.stop()
        begun = {"slurmd": self.start("slurmd", "--conf-server", "127.0.0.1"), "slurmctld": self.start("slurmctld"),
                 "slurmdbd": self.start("slurmdbd")}
        for name, what in (("slurmd", "the configuration"), ("slurmctld", "munged"), ("slurmdbd", "the database")):
            self.assertEqual(begun[name].wait(20), 0)
            self.assertIn(f"{name}: waiting for {what}", begun[name].stderr.read())
        self.assertEqual(read(LOG["slurmdbd"]).count("daemon.waiting"), 1)
        self.configure(slurm + "KillWait=55\n", dbd, "mysql")
        self.signal("slurmctld", signal.SIGHUP)  # is not forgotten
        self.database.run()
        self.start_munged()
        self.wait_idle()
        wait_for(lambda: self.config("KillWait") == "55 sec", 10, "another KillWait")
        clusters = ("sacctmgr", "-n", "list", "cluster", "format=cluster")
        wait_for(lambda: "site" in self.run_client(*clusters).stdout, 20, "accounting")
        done = self.run_client("srun", "id", "-u")
        self.assertEqual(done.stdout.strip(), "0", done.stderr)
        # Made by root, and SlurmUser's.
        for path in ("/var/lib/flurm/ra", LOG["slurmctld"], LOG["slurmdbd"], PID["slurmctld"], PID["slurmdbd"]):
            self.assertEqual(owner(path), USER, path)
        for name in ("slurmctld", "slurmdbd"):
            self.assertIn(f"\nUid:\t{pwd.getpwnam(USER).pw_uid}\t", read(f"/proc/{int(read(PID[name]))}/status"))
        for name in OURS:
            self.end(name)

    def test_a_directory_service_that_comes_late(self):
        """SlurmUser is in LDAP or the like, whose daemon starts after ours."""
        write(SITE + "/nss.c", NSS)
        subprocess.run(["gcc", "-shared", "-fPIC", "-o", SITE + "/libnss_late.so.2", SITE + "/nss.c"], check=True)
        write(SITE + "/nsswitch.conf", "passwd: files late\ngroup: files\nhosts: files\n")
        subprocess.run(["mount", "--bind", SITE + "/nsswitch.conf", "/etc/nsswitch.conf"], check=True)
        self.addCleanup(subprocess.run, ["umount", "/etc/nsswitch.conf"])
        for name in ("slurm", "slurmdbd"):
            write(f"{SITE}/{name}.conf", read(f"{SITE}/{name}.conf").replace("SlurmUser=nobody", "SlurmUser=late"))
        for name in OURS:
            status, said = self.command(name, env={"LD_LIBRARY_PATH": SITE})
            self.assertEqual(status, 0)
            self.assertRegex(said, f"{name}: waiting for the name service: .*user late: Connection refused\n$")
        write(SITE + "/directory", "")
        for name in OURS:
            wait_for(lambda: re.search("ctld.started|noded.started|dbd.ready", read(LOG[name])), 10, name)
        self.assertEqual(os.stat("/var/lib/flurm/ra").st_uid, 12345)
        write(SITE + "/slurm.conf", read(SITE + "/slurm.conf").replace("SlurmUser=late", "SlurmUser=nobodys"))
        status, said = self.command("slurmctld")
        self.assertEqual(status, 1)
        self.assertIn("unknown user nobodys", said)

    def test_signals(self):
        for name in ("slurmdbd", "slurmctld", "slurmd"):
            self.assertEqual(self.command(name), (0, ""))
        self.wait_idle()
        job = self.run_client("sbatch", "--parsable", "-o", "/dev/null", "--wrap", "sleep 100").stdout.strip()
        wait_for(lambda: self.run_client("squeue", "-h", "-o", "%t").stdout.strip() == "R", 10, "the job")
        # Log rotation: the old file is moved, and the daemon goes on in a new one.
        for name, path in LOG.items():
            os.rename(path, path + ".1")
            self.signal(name, signal.SIGUSR2)
            wait_for(lambda: os.path.exists(path), 10, path)
        # Another configuration.
        self.configure(slurm="KillWait=77\nSlurmdDebug=debug\n", dbd="MaxQueryTimeRange=3-0\n")
        for name in OURS:
            self.signal(name, signal.SIGHUP)
        wait_for(lambda: self.config("KillWait") == "77 sec", 10, "another KillWait")
        wait_for(lambda: "3-00:00:00" in self.run_client("sacctmgr", "show", "configuration").stdout, 10,
                 "another slurmdbd.conf")
        wait_for(lambda: "noded.reconfigured" in read(LOG["slurmd"]), 10, "the node's configuration")
        # What Slurm's daemons pass over.
        for number in (signal.SIGUSR1, signal.SIGALRM, signal.SIGXCPU, signal.SIGPROF, signal.SIGPIPE):
            for name in ("slurmctld", "slurmdbd"):
                self.signal(name, number)
        time.sleep(0.2)
        # Jobs do not notice the end of daemons.
        for name in OURS:
            self.end(name)
        for name in ("slurmctld", "slurmd"):
            self.assertEqual(self.command(name), (0, ""))
        self.wait_state(job, "RUNNING")
        self.run_client("scancel", job)
        self.wait_state(job, "CANCELLED")
        self.signal("slurmctld", signal.SIGQUIT)
        wait_for(lambda: not read(PID["slurmctld"]), 10, "the end by SIGQUIT")

    def wait_state(self, job, state):
        def reached():
            return fields(self.run_client("scontrol", "-o", "show", "job", job).stdout).get("JobState") == state

        wait_for(reached, 20, state)

    def test_units(self):
        """Slurm's own unit files: Type=notify with --systemd as SlurmUser; Type=simple with -D -s."""
        systemd = Systemd("@flurm-test")
        self.addCleanup(systemd.close)
        told = {"NOTIFY_SOCKET": systemd.name}
        controller = self.start("slurmctld", "--systemd", user=USER, env=told)
        self.assertIn("STATUS=serving cluster site on port 6817", systemd.wait("READY=1")[-1])
        self.assertEqual(self.config("ClusterName"), "site")
        # He can make no folder in /var/lib, nor in /var/log.
        self.assertTrue(glob.glob("/var/spool/slurmctld/flurm.*/flurm-log"))
        controller.send_signal(signal.SIGHUP)
        self.assertIn("MONOTONIC_USEC=", systemd.wait("RELOADING=1")[-1])
        systemd.wait("READY=1")
        node = self.start("slurmd", "--systemd", env=told)
        self.assertIn(f"STATUS=serving node {self.host} on port 6818", systemd.wait("READY=1")[-1])
        self.wait_idle()
        node.send_signal(signal.SIGUSR1)  # another program takes the place of this one, under the same number
        systemd.wait("RELOADING=1")
        systemd.wait("READY=1")
        node.send_signal(signal.SIGTERM)
        systemd.wait("STOPPING=1")
        controller.send_signal(signal.SIGTERM)
        systemd.wait("STOPPING=1")
        self.assertEqual([node.wait(10), controller.wait(10)], [0, 0])
        shutil.chown("/var/log/slurm", USER)  # which the node's daemon made
        accounting = self.start("slurmdbd", "-D", "-s")
        wait_for(lambda: "dbd.ready" in read(LOG["slurmdbd"]), 10, "slurmdbd")
        self.assertEqual(os.readlink(f"/proc/{accounting.pid}/cwd"), "/var/log/slurm")
        accounting.send_signal(signal.SIGTERM)
        self.assertEqual(accounting.wait(10), 0)
        self.assertIn("dbd.ready", accounting.stderr.read())  # for the journal

    def test_every_option(self):
        """Of slurmctld, slurmd and slurmdbd 22.05 to 26.05."""
        taken = {
            "slurmctld": "-c -d -D -i -r -R -s -v --systemd -f x -L x -n 1",
            "slurmd": "-b -c -D -M -s -v -Z --systemd -d x -f x -F -Fgpu -L x -n 1 -N x --authinfo socket=x "
                      "--ca-cert-file x --conf CPUs=1 --conf-server x --extra x --instance-id x --instance-type x "
                      "--parameters x",
            "slurmdbd": "-D -R -Rsite -s -u -v -n 1",
        }
        silent = {"slurmctld": {"-i"}, "slurmd": {"-d", "--ca-cert-file"}, "slurmdbd": {"-R"}}
        for name, options in taken.items():
            for last in ("-V", "--version", "-h", "--help"):
                status, said = self.command(name, *options.split(), last)
                self.assertEqual(status, 0, said)
                self.assertEqual({line.split(": ")[1] for line in said.splitlines()}, silent[name], said)
        self.assertEqual(self.command("slurmctld", "-x")[0], 1)
        # And some that act.
        self.assertEqual(self.command("slurmctld", "-R", "-r", "-v", "-n", "3", "-L", "/var/log/other/log"), (0, ""))
        self.assertIn("ctld.started", read("/var/log/other/log"))
        pid = int(read(PID["slurmctld"]))
        self.assertEqual(os.getpriority(os.PRIO_PROCESS, pid), 3)
        self.assertEqual(os.readlink(f"/proc/{pid}/cwd"), "/var/log/other")
        self.assertEqual(self.command("slurmd", "--extra", "rack=7", "-M"), (0, ""))
        self.wait_idle()
        self.assertIn("Extra=rack=7", self.run_client("scontrol", "show", "node").stdout)
        node = subprocess.run([self.bin + "/slurmd", "-C"], capture_output=True, text=True)
        self.assertIn("NodeName=", node.stdout)
        status, _ = self.command("slurmdbd", "-u")
        self.assertEqual(status, 1)  # the next start makes the database
        self.assertEqual(self.command("slurmdbd"), (0, ""))
        self.assertEqual(self.command("slurmdbd", "-u")[0], 0)

    def test_a_port_that_is_taken(self):
        """By Slurm's own daemon, which somebody forgot to stop, or by ours."""
        os.symlink(sys.executable, SITE + "/slurmctld")
        self.addCleanup(os.unlink, SITE + "/slurmctld")
        listen = "import socket, time; held = socket.create_server(('', 6817)); time.sleep(60)"
        listener = "1AA1 00000000:0000 0A"
        wait_for(lambda: listener not in read("/proc/net/tcp"), 10, "the daemon of the test before to end")
        slurms = subprocess.Popen([SITE + "/slurmctld", "-c", listen])
        try:
            wait_for(lambda: listener in read("/proc/net/tcp"), 10, "a listener")
            status, said = self.command("slurmctld")
            self.assertEqual(status, 1)
            self.assertIn(f"port 6817 is in use by slurmctld (process {slurms.pid}): stop it first with "
                          "'systemctl stop slurmctld'", said)
        finally:
            slurms.kill()
            slurms.wait()
        self.assertFalse(os.path.exists(PID["slurmctld"]))
        for name, port in (("slurmctld", 6817), ("slurmd", 6818), ("slurmdbd", 6819)):
            self.assertEqual(self.command(name), (0, ""))
            pid = int(read(PID[name]))
            said = (f"{OURS[name]}: port {port} is in use by {name} (process {pid}): stop it first with "
                    f"'systemctl stop {name}' or 'kill {pid}'\n")
            self.assertEqual(self.command(name), (1, said))
            self.assertEqual(int(read(PID[name])), pid)

    def test_folders_of_others(self):
        """What is there belongs to the site: nothing changes hands but a log that root wrote."""
        os.makedirs("/var/lib/flurm/ra/of_root")
        os.mkdir("/var/log/slurm")
        write(LOG["slurmctld"], "old\n")
        status, said = self.command("slurmctld")
        self.assertEqual(status, 1)
        self.assertIn("/var/lib/flurm/ra (RaDataDir in flurm.conf) is owned by root and is not writable by nobody",
                      said)
        self.assertEqual(read(PID["slurmctld"]), "")
        self.assertEqual(owner("/var/lib/flurm/ra"), "root")
        self.assertEqual([owner(LOG["slurmctld"]), owner("/var/log/slurm")], [USER, "root"])
        self.assertTrue(read(LOG["slurmctld"]).startswith("old\n"))

    def test_a_test_cluster_stays_out_of_the_daemons_directory(self):
        """If root creates /var/lib/flurm, flurmdbd cannot create its default database there."""
        self.assertIn("no cluster in /var/lib/flurm-local;", self.run_client(BUILT + "/flurm", "local", "env").stderr)
        os.makedirs("/var/lib/flurm/local/etc")
        write("/var/lib/flurm/local/etc/local.conf", "Nodes=many\n")  # of an earlier release; the error names the file
        self.assertIn("/var/lib/flurm/local/", self.run_client(BUILT + "/flurm", "local", "env").stderr)

    def test_a_backup_is_restored_by_root(self):
        """For SlurmUser, into a folder of root's."""
        os.mkdir("/var/lib/flurm")
        self.assertEqual(self.command("slurmctld"), (0, ""))
        job = self.run_client("sbatch", "--parsable", "-H", "--wrap", "true").stdout.strip()
        made = self.run_client(BUILT + "/flurm", "backup", "create", SITE + "/backup")
        self.assertEqual(made.returncode, 0, made.stderr)
        self.end("slurmctld")
        shutil.rmtree("/var/lib/flurm/ra")
        self.assertEqual(self.command("slurmctld", "-R", SITE + "/backup"), (0, ""))
        self.assertEqual({owner(path) for path in glob.glob("/var/lib/flurm/ra/*") + ["/var/lib/flurm/ra"]}, {USER})
        self.assertEqual(self.command("slurmctld"), (0, ""))
        self.wait_state(job, "PENDING")

    def test_log_dir(self):
        """Logs that no file is named for."""
        write(SITE + "/flurm.conf", "LogDir=/var/log/flurm\n")
        self.addCleanup(os.unlink, SITE + "/flurm.conf")
        for name, key in (("slurm", "LogFile="), ("slurmdbd", "LogFile=")):
            text = read(f"{SITE}/{name}.conf")
            write(f"{SITE}/{name}.conf", "\n".join(line for line in text.splitlines() if key not in line) + "\n")
        for name, ours in OURS.items():
            self.assertEqual(self.command(name), (0, ""))
            self.assertRegex(read(f"/var/log/flurm/{ours}.log"), r"started|ready")

    def test_a_wrong_password(self):
        """Is told, and may be put right in the database: slurmdbd tries on, too."""
        self.configure(store="mysql", dbd=self.on_server("late") + "StorageLoc=acct\n")
        status, said = self.command("slurmdbd")
        self.assertEqual(status, 0)
        self.assertIn("Access denied for user 'late'", said)
        for place in ("127.0.0.1", "localhost"):
            made = self.database.sql(f"create user 'late'@'{place}' identified by 'late';"
                                     f"grant all on *.* to 'late'@'{place}'")
            self.assertEqual(made.returncode, 0, made.stderr)
        wait_for(lambda: "dbd.ready" in read(LOG["slurmdbd"]), 10, "slurmdbd")
        # One that waits ends at once, and a database of slurmdbd's own is left alone.
        self.end("slurmdbd")
        self.configure(store="mysql", dbd="StorageHost=127.0.0.1\nStoragePort=1\nStorageLoc=acct\n")
        self.assertEqual(self.command("slurmdbd")[0], 0)
        self.end("slurmdbd")
        self.database.sql("create database slurm_acct_db; use slurm_acct_db; create table cluster_table (name int);"
                          "create table acct_table (name int);")
        self.configure(store="mysql", dbd=self.on_server("slurm"))
        status, said = self.command("slurmdbd")
        self.assertEqual(status, 1)
        self.assertIn("the database belongs to slurmdbd", said)


def main():
    if not is_root():
        print("Not run: root starts the daemons.", file=sys.stderr)
        sys.exit(77)
    if APART not in os.environ:
        if subprocess.run([*APART_COMMAND, "true"], capture_output=True).returncode != 0:
            print("Not run: there can be no namespaces here.", file=sys.stderr)
            sys.exit(77)
        os.environ[APART] = "1"
        os.execvp(APART_COMMAND[0], [*APART_COMMAND, sys.executable, os.path.abspath(__file__), *sys.argv[1:]])
    cover("/run")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    # Slurm's clients resolve no address, not even 127.0.0.1, where there is no other.
    subprocess.run(["ip", "addr", "add", "192.0.2.1/32", "dev", "lo"], check=True)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    os.environ["SLURM_CONF"] = SITE + "/slurm.conf"
    for name in [name for name in os.environ if name.startswith("FLURM_") and name not in (APART, "FLURM_BIN")]:
        del os.environ[name]
    tempfile.tempdir = "/tmp"
    runner.main()


if __name__ == "__main__":
    main()
