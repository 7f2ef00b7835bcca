"""A site that runs Slurm's own daemons, for tests of the migration. Needs root; standard library only.

FLURM_SLURM names the release (releases.py). The whole site, with FLURM's programs and the jobs, runs in a mount
namespace of its own that has this release. Paths and process ids are the same inside and outside.

    with SlurmSite(nodes=2, accounting=True, gpus=2, licenses="solver:3") as site:
        job = site.submit("--wrap", "srun " + site.gate("end"))     # all of Cluster's clients are there
        site.migrate("take-over")
        site.exchange("n1", "flurmnd")
        site.migrate("roll-back")
        site.open_gate("end")

Daemons are named slurmctld, slurmdbd, flurmctld, n1, n2, … FLURM_KEEP=1 keeps the folder with the logs.
"""

import contextlib
import fcntl
import json
import os
import pathlib
import pwd
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

from harness import built_programs, debian13, runner
from harness.accounted import Accounted, MariaDb
from harness.cluster import Cluster, need_slurms_nodes, wait_for
from harness.ports import reserve_block
from harness.releases import MOUNT, installed_release, release_folder

RELEASE = os.environ.get("FLURM_SLURM") or installed_release()
BUILT = built_programs()
DEVICES = ("/dev/null", "/dev/zero", "/dev/full", "/dev/random")

# Holds the namespace. When its input ends, however the test has ended, it kills all that was started in there.
# With cgroup v1, a frozen process outlives SIGKILL until it is thawed.
KEEPER = MOUNT + """
echo ready
set +e
read -r _
found=yes
while [ -n "$found" ]; do
  found=
  for each in /proc/[0-9]*; do
    [ "$each" != /proc/$$ ] && [ "$each/ns/mnt" -ef /proc/$$/ns/mnt ] && kill -9 "${each#/proc/}" 2>&- || continue
    found=yes
    while IFS=: read -r _ controller path; do
      case $controller:$path in freezer:/slurm*) echo THAWED >"/sys/fs/cgroup/freezer$path/freezer.state" ;; esac
    done 2>&- <"$each/cgroup"
  done
done
"""

SLURM_CONF = """ClusterName=site
AuthType=auth/munge
AuthInfo=socket={dir}/munge/socket
SlurmUser=slurm
StateSaveLocation={dir}/state
SlurmctldPidFile={dir}/run/slurmctld.pid
SlurmctldLogFile={dir}/log/slurmctld.log
SlurmdPidFile={dir}/run/%n.pid
SlurmdLogFile={dir}/log/%n.log
SlurmdSpoolDir={dir}/spool/%n
SlurmdParameters=config_overrides
SchedulerParameters=batch_sched_delay=0,sched_interval=1,bf_interval=1
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
DefMemPerCPU=100
ProctrackType=proctrack/linuxproc
MailProg=/bin/true
MpiDefault=none
ReturnToService=2
MinJobAge=3600
KillWait=5
"""

SLURMDBD_CONF = """AuthInfo=socket={dir}/munge/socket
DbdHost=localhost
DbdPort={port}
SlurmUser=slurm
LogFile={dir}/log/slurmdbd.log
PidFile={dir}/run/slurmdbd.pid
StorageType=accounting_storage/mysql
StorageHost={database_host}
StoragePort={database_port}
StorageUser=slurm
StoragePass=slurm
StorageLoc=acct
"""


def overridden(defaults, extra):
    """Lines of a configuration, without those whose key `extra` has too; nodes and partitions add up."""
    keys = {line.partition("=")[0] for line in extra.splitlines()} - {"NodeName", "PartitionName"}
    return "".join(line + "\n" for line in defaults.splitlines() if line.partition("=")[0] not in keys) + extra + "\n"


class SlurmSite(Cluster):
    """`extra` and `flurm_extra`: lines of slurm.conf and flurm.conf, where {dir} and {work} are the site's folders.

    `cpus` and `gpus` (at most 4) are of each node. Without a default partition in `extra` there is one, debug."""

    sacct, sacctmgr, table = Accounted.sacct, Accounted.sacctmgr, Accounted.table
    dbd_host = database_host = "127.0.0.1"

    def __init__(self, nodes=2, extra="", accounting=False, cpus=4, gpus=0, licenses="", flurm_extra="",
                 release=RELEASE):
        need_slurms_nodes()
        self.release, self.root = release, release_folder(release)
        self.nodes, self.names = nodes, [f"n{number + 1}" for number in range(nodes)]
        self.cpus, self.gpus, self.licenses = cpus, gpus, licenses
        self.extra, self.flurm_extra = extra, flurm_extra
        self.folder = tempfile.mkdtemp(prefix="flurm-site-", dir=self.parent)
        os.chmod(self.folder, 0o755)
        self.dir, self.work, self.bin = self.folder + "/c", self.folder + "/work", BUILT
        self.state_dir = self.dir + "/state"
        for name in ("etc", "munge", "spool", "state", "run", "log", "flurm"):
            os.makedirs(f"{self.dir}/{name}")
        for name in ("state", "run", "log", "flurm"):
            shutil.chown(f"{self.dir}/{name}", "slurm", "slurm")
        os.mkdir(self.work)
        os.chmod(self.work, 0o1777)
        self.port, self.claim = reserve_block()
        self.shadow_port, self.http_port, self.raft_port, self.dbd_port = range(self.port + 1, self.port + 5)
        self.database = MariaDb(self.folder + "/database") if accounting else None
        self.programs = dict.fromkeys(self.names, "slurmd")  # what was started last under each name
        self.keeper, self.gates, self.children = None, {}, []

    def hardware(self):
        return f"CPUs={self.cpus} CoresPerSocket={self.cpus}"

    def machines(self):
        """The lines of slurm.conf that say where controller and nodes are."""
        host = socket.gethostname().split(".")[0]
        return f"SlurmctldHost={host}(127.0.0.1)\nSlurmctldPort={self.port}\n" + "".join(
            f"NodeName={name} NodeHostname={host} NodeAddr=127.0.0.1 Port={port}\n"
            for port, name in enumerate(self.names, self.port + 10))

    def write(self, name, text, secret=False):
        """A file beside slurm.conf."""
        path = pathlib.Path(self.dir, "etc", name)
        path.write_text(text.replace("{dir}", self.dir).replace("{work}", self.work))
        if secret:
            path.chmod(0o600)
            shutil.chown(path, "slurm", "slurm")

    def accounting_lines(self):
        return (f"AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageHost={self.dbd_host}\n"
                f"AccountingStoragePort={self.dbd_port}\nAccountingStoragePass={self.dir}/munge/socket\n"
                "JobAcctGatherType=jobacct_gather/linux\n" + ("AccountingStorageTRES=gres/gpu\n" if self.gpus else ""))

    def configure(self):
        lines = SLURM_CONF + f"NodeName=DEFAULT {self.hardware()} RealMemory=16000"
        lines += f" Gres=gpu:{self.gpus}\nGresTypes=gpu\n" if self.gpus else "\n"
        lines += self.machines()
        if self.gpus:
            self.write("gres.conf", "".join(f"Name=gpu File={device}\n" for device in DEVICES[:self.gpus]))
        if self.licenses:
            lines += f"Licenses={self.licenses}\n"
        if self.database:
            lines += self.accounting_lines()
            self.write("slurmdbd.conf", secret=True, text=SLURMDBD_CONF.format(
                dir=self.dir, port=self.dbd_port, database_host=self.database_host, database_port=self.database.port))
        if "default=yes" not in self.extra.lower():
            lines += "PartitionName=debug Nodes=ALL Default=YES\n"
        if self.root and not os.path.exists(self.dir + "/etc/cgroup.conf"):
            self.write("cgroup.conf", "CgroupPlugin=disabled\n")
        self.write("slurm.conf", overridden(lines, self.extra))
        self.write("flurm.conf", overridden(
            f"RaDataDir={self.dir}/flurm/ra\nHttpPort={self.http_port}\nMetricsPort=0\n"
            f"ControllerPort={self.raft_port}\nShadowPort={self.shadow_port}\n", self.flurm_extra))

    def make_namespaces(self):
        self.keeper = subprocess.Popen(["unshare", "--mount", "sh", "-c", KEEPER, "keeper", self.root],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                       start_new_session=True)
        if (said := self.keeper.stdout.readline().decode()) != "ready\n":
            raise unittest.SkipTest("the site's mounts cannot be made here: " + said)

    def up(self):
        self.make_namespaces()
        key = pathlib.Path(self.dir, "munge/key")
        key.touch(0o600)
        key.write_bytes(os.urandom(128))
        self.run("munged", "--force", "--origin=127.0.0.1", f"--socket={self.dir}/munge/socket",
                 *(f"--{name}-file={self.dir}/munge/{name}" for name in ("key", "pid", "log", "seed")))
        if self.database:
            # In memory: on a disk, making its tables takes most of the start.
            self.run("mount", "--mkdir", "-t", "tmpfs", "none", self.database.folder + "/data")
            self.database.enter = self.inside(host="mysql")
            self.database.start()
        self.configure()
        if self.database:
            self.start("slurmdbd")
        for name in ("slurmctld", *self.names):
            self.start(name)
        ready = {"idle"}
        if "NodeCheck=" in self.flurm_extra:  # the first check can start before a node is seen idle
            ready |= {"alloc", "comp", "drain", "drng", "boot^"}
        sinfo = "sinfo", "-hN", "-o%t", "-n", ",".join(self.names)
        wait_for(lambda: (states := self.run(*sinfo).split()) and ready.issuperset(states), 60, "idle nodes")
        return self

    def __exit__(self, *_):
        if self.keeper:
            self.keeper.communicate()
        for child in self.children:
            child.kill()
            child.wait()
        if self.database:
            self.database.stop()
        for each in (self.claim, *self.gates.values()):
            each.close()
        if os.environ.get("FLURM_KEEP"):
            print("Kept: " + self.folder, file=sys.stderr)
        else:
            shutil.rmtree(self.folder, ignore_errors=True)

    # Programs.

    def inside(self, user=None, cwd=None, host=None):
        """The words before a command that is to run in the site. `host` names a daemon; here all share one machine."""
        who = pwd.getpwnam(user or "root")
        return ["nsenter", f"--target={self.keeper.pid}", "--mount", f"--setuid={who.pw_uid}", f"--setgid={who.pw_gid}",
                "env", "-C", cwd or self.work, f"PATH={self.bin}:/usr/sbin:/usr/bin"]

    def conf_of(self, host):
        return self.conf

    def try_run(self, *argv, user=None, cwd=None, host=None, env=None, **options):
        env = {"SLURM_CONF": self.conf_of(host), **(env or {})}
        return super().try_run(*self.inside(user, cwd, host), *argv, env=env, **options)

    def spawn(self, *argv, user=None, host=None, **options):
        """Starts a program that ends with the site at the latest; `options` are Popen's."""
        options.setdefault("stdin", subprocess.DEVNULL)
        child = subprocess.Popen([*self.inside(user, host=host), "SLURM_CONF=" + self.conf_of(host), *map(str, argv)],
                                 **options)
        self.children.append(child)
        return child

    def gate(self, name):
        """A shell command that waits, without using a CPU, until open_gate(name)."""
        path = f"{self.work}/{name}.gate"
        if name not in self.gates:
            self.gates[name] = open(path, "w")
            fcntl.flock(self.gates[name], fcntl.LOCK_EX)
        return f"flock -s {path} true"

    def open_gate(self, name):
        fcntl.flock(self.gates[name], fcntl.LOCK_UN)

    # Daemons.

    def owns(self, pid):
        """Whether this process lives, and in the site. Its first thread may end before the others free its ports."""
        with contextlib.suppress(OSError):
            for thread in os.listdir(f"/proc/{pid}/task"):
                with contextlib.suppress(OSError):
                    return os.path.samefile(f"/proc/{pid}/task/{thread}/ns/mnt", f"/proc/{self.keeper.pid}/ns/mnt")
        return False

    def pid(self, name):
        """Of a daemon; None if it does not run."""
        for path in ("flurm/flurmctld", "run/slurmctld") if name == "flurmctld" else ("run/" + name,):
            with contextlib.suppress(OSError, ValueError):
                pid = int(pathlib.Path(self.dir, path + ".pid").read_text())
                if self.owns(pid) and self.programs.get(name, name) in pathlib.Path(f"/proc/{pid}/comm").read_text():
                    return pid
        return None

    def start(self, name, *options, program=None):
        """Starts a daemon as a site does, in the background; waits until slurmctld and slurmdbd answer."""
        program = self.programs[name] = program or self.programs.get(name, name)
        folder = self.bin if program.startswith("flurm") else "/usr/sbin"
        with open(f"{self.dir}/log/{name}.out", "a+") as out:
            if self.spawn(f"{folder}/{program}", *(["-N", name] if name in self.names else []), *options,
                          host=name, stdout=out, stderr=out).wait(120):
                out.seek(0)
                raise AssertionError(f"{program} did not start:\n{out.read()[-2000:]}{self.log(name)[-2000:]}")
        question = {"slurmctld": ("sinfo",), "slurmdbd": ("sacctmgr", "list", "cluster")}.get(name)
        try:
            wait_for(lambda: self.pid(name) and not (question and self.try_run(*question, host=name).returncode),
                     90, f"{program} as {name}")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log(name)[-3000:]}") from None

    def write_sqlite_dbd_conf(self):
        common = SLURMDBD_CONF.partition("StorageType")[0].format(dir=self.dir, port=self.dbd_port)
        storage = "StorageType=accounting_storage/sqlite\nStorageLoc={dir}/flurm/accounting.db\n"
        self.write("slurmdbd.conf", common + storage, secret=True)

    def start_sqlite_dbd(self):
        """Starts flurmdbd, for a site that has no database server."""
        self.write_sqlite_dbd_conf()
        self.start("slurmdbd", program="flurmdbd")

    def stop(self, name, how=signal.SIGTERM):
        """Waits until the daemon is gone; says whether it ran."""
        pid = self.pid(name)
        if pid:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, how)
            wait_for(lambda: not self.owns(pid), 150, "the end of " + name)
        return bool(pid)

    def kill(self, name):
        return self.stop(name, signal.SIGKILL)

    def exchange(self, node, program):
        """Puts "flurmnd" or "slurmd" in the place of the node's daemon."""
        self.stop(node)
        self.start(node, program=program)

    # The migration.

    def start_command(self):
        return "/usr/sbin/slurmctld -R -f " + self.conf

    def migrate_command(self, verb, *words):
        """With --start where the verb takes it and `words` have none."""
        if verb in ("take-over", "standalone", "roll-back") and "--start" not in words:
            words += ("--start", self.start_command())
        return [self.bin + "/flurm", "migrate", verb, *words]

    def try_migrate(self, *words):
        return self.try_run(*self.migrate_command(*words), host="flurmctld", timeout=300)

    def migrate(self, *words):
        """`flurm migrate …`, which must succeed; returns its output."""
        done = self.try_migrate(*words)
        if done.returncode:
            raise AssertionError(f"flurm migrate {' '.join(words)} gave {done.returncode}:\n{done.stdout}{done.stderr}"
                                 f"{self.log('flurmctld')[-3000:]}\n{self.log('slurmctld')[-2000:]}")
        return done.stdout

    def status(self):
        return json.loads(self.migrate("status", "--json"))


def site_or_stop(release=RELEASE):
    """Ends the test as not run where there can be no site."""
    debian13.mounts_or_stop()
    try:
        need_slurms_nodes()
        release_folder(release)
    except unittest.SkipTest as reason:
        print(f"Not run: {reason}.", file=sys.stderr)
        sys.exit(debian13.SKIPPED)


def main():
    site_or_stop()
    runner.main()
