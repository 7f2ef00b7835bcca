"""A cluster with accounting: Debian's slurmctld over our nodes, and flurmdbd, which Debian's sacctmgr and sacct ask.

With FLURM_REAL=1 the accounting daemon is Debian's slurmdbd on a MariaDB of its own: the oracle. A test may have flurmctld
in the place of slurmctld, and slurmdbd in that of flurmdbd. Standard library only.
"""

import contextlib
import difflib
import glob
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest

from harness import ROOT, built_programs, cluster, debian13
from harness.cluster import Cluster, REAL_NODES, copy_program, need_slurms_nodes, wait_for
from harness.ports import free_port

ORACLE = cluster.REAL
FOLDER = ROOT + "/tests/e2e/accounting/expected"
# Where flurmdbd keeps its accounting: sqlite, mysql or pgsql.
STORE = "mysql" if ORACLE else os.environ.get("FLURM_STORE", "sqlite")


@contextlib.contextmanager
def open_session(client, statement):
    """The client has run the statement, and stays connected."""
    with subprocess.Popen(client, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as session:
        print(statement + "; select 1;", file=session.stdin, flush=True)
        if session.stdout.readline() != "1\n":
            raise AssertionError(statement + " failed")
        yield


class MariaDb:
    """A private database server in a folder."""

    memory = "64M"
    port = None
    address, enter = "127.0.0.1", ()  # where it listens, and the words before a command that is to run there
    options = ()  # of mariadbd

    def __init__(self, folder):
        if not os.path.exists("/usr/sbin/mariadbd") or os.geteuid() != 0:
            raise unittest.SkipTest("needs mariadb-server, and root to start it as its user")
        self.folder, self.process = folder, None
        os.mkdir(folder)
        os.chmod(folder, 0o755)
        self.socket = folder + "/socket"

    def start(self):
        shutil.chown(self.folder, "mysql", "mysql")
        if os.path.exists(self.folder + "/data/mysql"):
            self.port = self.port or free_port()  # data that was kept from another run has none yet
            self.run()
            return
        # With a folder of temporary files of its own: several at once have failed in the usual one.
        subprocess.run([*self.enter, "/usr/bin/mariadb-install-db", "--user=mysql", f"--datadir={self.folder}/data", "--skip-test-db",
                        f"--tmpdir={self.folder}"], check=True, capture_output=True)
        self.port = free_port()
        self.run()
        made = self.sql("create database acct; create user 'slurm'@'127.0.0.1' identified by 'slurm';"
                        "create user 'slurm'@'localhost' identified by 'slurm';"
                        "grant all on *.* to 'slurm'@'127.0.0.1'; grant all on *.* to 'slurm'@'localhost';")
        if made.returncode != 0:
            raise AssertionError(made.stderr)

    def run(self):
        self.process = subprocess.Popen(
            [*self.enter, "/usr/sbin/mariadbd", "--no-defaults", "--user=mysql", f"--datadir={self.folder}/data", f"--socket={self.socket}",
             f"--pid-file={self.folder}/pid", f"--bind-address={self.address}", f"--port={self.port}", "--skip-log-bin",
             *self.options,
             f"--tmpdir={self.folder}/data",  # another server that starts clears the usual one
             # Each commit reaches the kernel: it outlives the server, not the machine.
             f"--innodb-buffer-pool-size={self.memory}", "--innodb-flush-log-at-trx-commit=2", f"--log-error={self.folder}/log"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_for(lambda: self.sql("select 1").returncode == 0, 60, "mariadbd")

    def sql(self, text):
        return subprocess.run(["/usr/bin/mariadb", "--skip-ssl", "-S", self.socket, "-e", text], capture_output=True,
                              text=True)

    def locked(self):
        """A context in which writes wait, as during a snapshot."""
        return open_session(["/usr/bin/mariadb", "-S", self.socket, "-nN"], "flush tables with read lock")

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()


class PostgreSql:
    """The same of PostgreSQL."""

    address = "127.0.0.1"

    def __init__(self, folder):
        found = sorted(glob.glob("/usr/lib/postgresql/*/bin"))
        if not found or os.geteuid() != 0:
            raise unittest.SkipTest("needs postgresql, and root to start it as its user")
        self.bin, self.folder, self.process = found[-1], folder, None
        os.mkdir(folder)
        os.chmod(folder, 0o755)

    def start(self):
        shutil.chown(self.folder, "postgres", "postgres")
        with open(self.folder + "/password", "w") as file:
            file.write("slurm\n")
        shutil.chown(self.folder + "/password", "postgres")
        self.as_postgres("initdb", "-D", self.folder + "/data", "-U", "slurm", "-A", "scram-sha-256", "--pwfile", self.folder + "/password",
                         "-E", "UTF8", "--locale=C", "--no-sync")
        with open(self.folder + "/data/pg_hba.conf", "a") as file:
            file.write("host all all all scram-sha-256\n")
        self.port = free_port()
        self.run()
        self.as_postgres("createdb", "-h", "127.0.0.1", "-p", str(self.port), "-U", "slurm", "acct")

    def run(self):
        self.process = subprocess.Popen(
            [self.bin + "/postgres", "-D", self.folder + "/data", "-p", str(self.port), "-k", self.folder, "-h", self.address, "-F"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, user="postgres", group="postgres",
            extra_groups=[], cwd=self.folder)
        wait_for(lambda: self.as_postgres("pg_isready", "-h", "127.0.0.1", "-p", str(self.port), check=False).returncode == 0, 60, "postgres")

    def as_postgres(self, program, *words, check=True):
        return subprocess.run([f"{self.bin}/{program}", *words], check=check, capture_output=True, user="postgres", group="postgres",
                              extra_groups=[], cwd=self.folder, env={"PATH": "/usr/bin:/bin", "PGPASSWORD": "slurm"})

    def locked(self):
        return open_session([self.bin + "/psql", "-qAt", f"postgresql://slurm:slurm@127.0.0.1:{self.port}/acct"],
                            "begin; lock table meta in exclusive mode")

    def stop(self):
        if self.process:
            self.process.send_signal(signal.SIGINT)  # ends its children, too
            self.process.wait()


def store_test(suite, database, program="store_test"):
    """Runs a suite of src/accounting's unit tests on a new MariaDb or PostgreSql."""
    built = built_programs()
    with tempfile.TemporaryDirectory(prefix="flurm-store-") as folder:
        os.chmod(folder, 0o755)
        server = database(folder + "/database")
        try:
            server.start()
            named = f"{'mysql' if database is MariaDb else 'pgsql'} 127.0.0.1 {server.port} acct slurm slurm"
            done = subprocess.run([f"{built}/../tests/{program}", f"--gtest_filter={suite}.*"], capture_output=True, text=True,
                                  env=os.environ | {"FLURM_TEST_DATABASE": named})
        finally:
            server.stop()
    if done.returncode != 0 or f"OK ] {suite}." not in done.stdout:
        raise AssertionError(done.stdout[-5000:] + done.stderr[-1000:])


class Accounted(Cluster):
    slurm_user = "root"

    def __init__(self, nodes=2, extra="", enforce="", dbd="", ours=False, slurmdbd=ORACLE, controllers=1):
        """`ours`: flurmctld, except that FLURM_REAL=1 means Debian's here, too; `slurmdbd`: Debian's, on MariaDB; `dbd`: lines of
        slurmdbd.conf."""
        self.ours, self.slurmdbd = ours and not ORACLE, slurmdbd
        if not os.path.exists("/usr/sbin/slurmctld") or os.geteuid() != 0:
            raise unittest.SkipTest("needs Debian's slurmctld, and root to start it")
        lines = ["JobAcctGatherType=jobacct_gather/linux"]
        if enforce:
            lines.append("AccountingStorageEnforce=" + enforce)
        super().__init__(nodes, "\n".join(lines) + "\n" + extra, real=False, controllers=controllers)
        self.store = "mysql" if slurmdbd else STORE
        databases = {"mysql": MariaDb, "pgsql": PostgreSql}
        self.database = databases[self.store](self.folder + "/database") if self.store in databases else None
        self.dbd_extra = dbd

    def _programs(self):
        built = built_programs()
        folder = self.folder + "/bin"
        os.mkdir(folder)
        copy_program(built + "/flurm", folder)
        for name, program in (("flurmnd", built + "/flurmnd"),
                              ("flurmctld", built + "/flurmctld" if self.ours else "/usr/sbin/slurmctld"),
                              ("flurmdbd", "/usr/sbin/slurmdbd" if self.slurmdbd else built + "/flurmdbd")):
            os.symlink(os.path.abspath(program), f"{folder}/{name}")
        return folder

    def up(self):
        lines = self.dbd_extra
        if self.database:
            self.database.start()
            lines += (f"DebugLevel=verbose\nStorageType=accounting_storage/{self.store}\nStorageHost=127.0.0.1\n"
                      f"StoragePort={self.database.port}\nStorageUser=slurm\nStoragePass=slurm\nStorageLoc=acct\n")
        os.makedirs(self.dir + "/etc", exist_ok=True)
        with open(self.dir + "/etc/slurmdbd.extra", "w") as file:
            file.write(lines)
        return self.local_up()

    def local_up(self):
        """Also starts what was killed."""
        done = self.local("up", "--dbd", "--slurm-user", self.slurm_user, "--nodes", str(self.nodes), "--controllers",
                          str(self.controllers), "--conf-extra", self.extra)
        if done.returncode != 0:
            raise AssertionError("flurm local up failed:\n" + done.stdout + done.stderr + self.log("flurmdbd")[-3000:])
        # slurmctld does not begin to serve without its accounting daemon.
        if self.ours:
            wait_for(lambda: any(row["ControlHost"] for row in self.table("cluster")), 60, "the controller's registration")
        return self

    def __exit__(self, *rest):
        super().__exit__(*rest)
        if self.database:
            self.database.stop()

    # Clients.

    def sacctmgr(self, *words, **options):
        return self.run("sacctmgr", "-i", *words, **options)

    def table(self, *words):
        """Rows of `sacctmgr -P list …`, each a dict."""
        lines = self.run("sacctmgr", "-P", "list", *words).splitlines()
        names = lines[0].split("|") if lines else []
        return [dict(zip(names, line.split("|"))) for line in lines[1:]]

    def sacct(self, *words, form="ALL"):
        lines = self.run("sacct", "-P", "-o", form, *words).splitlines()
        names = lines[0].split("|")
        return [dict(zip(names, line.split("|"))) for line in lines[1:]]


def cleaned(text):
    """Without what differs in any two runs."""
    text = re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d", "TIME", text)
    text = re.sub(r"/tmp/flurm-\w+", "FOLDER", re.sub(r"usec=\d+", "usec", text))
    return re.sub(r"\bsacctmgr: (fatal|error|warning)", r"\1", text)


def transcript(cluster, actions):
    """What sacctmgr says to each line of `actions`, answering all questions with yes; a line may begin with a user's name and a
    colon: it is he who asks."""
    lines = []
    for line in actions:
        user, words = line.split(": ", 1) if re.match(r"\w+: ", line) else (None, line)
        argv = ["sacctmgr", "-i", "-P"] + shlex.split(words.replace("DUMP", cluster.work + "/dump"))
        done = cluster.try_run(*argv, user=user)
        lines += [f"== {line}", *(word.rstrip() for word in cleaned(done.stdout + done.stderr).splitlines()), f"-- {done.returncode}"]
    return "\n".join(lines) + "\n"


def parts(text):
    """The transcript by action."""
    found = {}
    for part in re.split(r"^== ", text, flags=re.M)[1:]:
        head, body = part.split("\n", 1)
        found.setdefault(head, []).append(body)
    return found


class AsSlurmdbd(unittest.TestCase):
    maxDiff = None

    def compare(self, name, text):
        path = f"{FOLDER}/accounting.{name}.expected"
        if os.environ.get("FLURM_WRITE_EXPECTED"):
            with open(path, "w") as file:
                file.write(text)
        with open(path) as file:
            expected = parts(file.read())
        ours = parts(text)
        self.assertEqual(list(ours), list(expected))
        different = []
        for head in ours:
            theirs, mine = ("".join(each[head]).replace(" ", "\n").splitlines() for each in (expected, ours))
            different += list(difflib.unified_diff(theirs, mine, "slurmdbd: " + head, "flurmdbd", lineterm="", n=2))
        self.assertFalse(different, "\n" + "\n".join(different))


class Accounted24(Accounted):
    try_run = debian13.Debian13Cluster.try_run
    root = None


class Measured(Accounted):
    def _programs(self):
        folder = super()._programs()
        if ORACLE or REAL_NODES:
            need_slurms_nodes()
            os.unlink(folder + "/flurmnd")
            os.symlink("/usr/sbin/slurmd", folder + "/flurmnd")
        return folder


# Numbers of the database, paths, and what depends on when the scheduler looked.
OWN = {"DBIndex", "WorkDir", "SubmitLine", "Priority", "Flags", "Reason", "AssocID", "WCKeyID", "Container", "Timelimit",
       "TimelimitRaw"}
