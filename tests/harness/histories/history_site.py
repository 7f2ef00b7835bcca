"""A cluster of Slurm's or FLURM's daemons with a stepped clock, and the steps of a history on it."""

import contextlib
import functools
import itertools
import os
import pathlib
import re
import shlex
import subprocess
import tempfile
import threading
import time
import types
import zoneinfo

from harness import PROGRAMS, built_programs
from harness.accounted import MariaDb
from harness.cluster import wait_for
from harness.histories.clock import Clock, build_library, time_text
from harness.histories.history import HOUR, START, History
from harness.side_by_side import DAEMONS, SideBySide
from harness.slurm_site import SLURMDBD_CONF

IN_MEMORY = "/dev/shm"
UNKNOWN_JOB = "999999"
# CompleteWait: when several jobs end at once, the order of their cleanup must not decide where the next one runs.
COMMON = """AuthInfo=socket={dir}/munge/socket,cred_expire=1800
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost=127.0.0.1
AccountingStoragePass={dir}/munge/socket
JobAcctGatherType=jobacct_gather/none
SchedulerType=sched/builtin
SchedulerParameters=batch_sched_delay=0,sched_interval=0,sched_min_interval=0,bf_interval=1
PriorityType=priority/multifactor
PriorityCalcPeriod=10
PriorityDecayHalfLife=0
PriorityUsageResetPeriod=YEARLY
CompleteWait=600
PreemptParameters=suspend_grace_time=0
MessageTimeout=100
SlurmdTimeout=0
FirstJobId=770001
MinJobAge=1800
MailProg={work}/scripts/mail
RebootProgram={work}/scripts/reboot
ResvProlog={work}/scripts/resv-prolog
ResvEpilog={work}/scripts/resv-epilog
"""
JOB = """#!/bin/sh
exec ../history_job $SLURM_JOB_NAME${SLURM_ARRAY_TASK_ID:+_$SLURM_ARRAY_TASK_ID}
"""
SCRIPTS = {"mail": "$2 to $3", "reboot": "", "resv-prolog": "$1", "resv-epilog": "$1", "suspend": "$1", "resume": "$1",
           "resume-failed": "$1"}


class Shared(contextlib.ExitStack):
    """What all sites of a run use: the clock's library, the jobs' program, and a database server."""

    def __init__(self) -> None:
        super().__init__()
        directory = self.new_directory("/tmp")
        self.library, self.job_program = build_library(directory), directory + "/history_job"
        subprocess.run(["cc", "-o", self.job_program, PROGRAMS + "/history_job.c"], check=True)
        self.answers = self.new_directory(IN_MEMORY)
        self.programs = os.path.realpath(built_programs())
        self.server: MariaDb | None = None
        self.starting, self.numbers = threading.Lock(), itertools.count()

    def new_directory(self, parent: str) -> str:
        directory = self.enter_context(tempfile.TemporaryDirectory(prefix="flurm-histories-", dir=parent))
        os.chmod(directory, 0o755)
        return directory

    def new_database(self) -> str:
        """Returns a name, and slurmdbd creates the database. The caller holds `starting`."""
        if not self.server:
            self.server = MariaDb(self.new_directory(IN_MEMORY) + "/database")
            self.server.memory = "512M"
            self.callback(self.server.stop)
            self.server.start()
        return f"acct{next(self.numbers)}"


def is_busy(pid: int | str) -> bool:
    """Whether a thread of the process or of a descendant could use a CPU. Unlike a pause, this holds under any load."""
    def read(path: str) -> bytes:
        descriptor = os.open(path, os.O_RDONLY)
        try:
            return os.read(descriptor, 4096)
        finally:
            os.close(descriptor)

    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError):
                if read(f"/proc/{pid}/task/{thread}/stat").rpartition(b") ")[2][:1] in b"RD":
                    return True
                if any(map(is_busy, read(f"/proc/{pid}/task/{thread}/children").decode().split())):
                    return True
    return False


class HistorySite(SideBySide):
    """`daemons`: "slurm" or "flurm"."""

    def __init__(self, shared: Shared, release: str, daemons: str, history: History) -> None:
        super().__init__(release, *DAEMONS[daemons], cpus=4, gpus=0)
        self.shared, self.history, self.is_slurm = shared, history, daemons == "slurm"
        self.bin = shared.programs
        self.lines = history.lines_of("slurm.conf")
        self.zone = zoneinfo.ZoneInfo((history.lines_of("zone") or ["UTC"])[0])
        self.clock = Clock(self.folder + "/clock", START)
        self.booted = dict.fromkeys(self.names, START - HOUR)
        self.job_ids: dict[str, str] = {}  # by name, of the submissions that were accepted
        self.job_names: dict[str, list[str]] = {}  # by ID, which a wrap can give to several
        self.fifos, self.ledger = pathlib.Path(self.work, "fifos"), pathlib.Path(self.work, "scripts/ledger")
        self.reports = pathlib.Path(self.work, "reports")
        self.database_name = ""

    def hardware(self) -> str:
        return "Sockets=1 CoresPerSocket=4 ThreadsPerCore=1"

    def inside(self, user: str | None = None, cwd: str | None = None, host: str | None = None) -> list[str]:
        booted = [f"STEPPED_CLOCK_BOOTED={self.booted[host]}"] if host in self.booted else []
        # Otherwise a new MariaDB client insists on TLS, and slurmdbd's start takes five seconds.
        return [*super().inside(user, cwd, host), "MARIADB_TLS_DISABLE_PEER_VERIFICATION=1",
                f"STEPPED_CLOCK={self.clock.path}", f"TZ={self.zone.key}",
                f"LD_PRELOAD={self.shared.library}", "LC_ALL=C", *booted]

    def make_namespaces(self) -> None:
        """Daemons sync their state often, which is cheaper in memory."""
        super().make_namespaces()
        for name in ("state", "flurm"):
            self.run("mount", "-t", "tmpfs", "-o", "uid=slurm,gid=slurm,mode=755", "none", f"{self.dir}/{name}")

    def write_slurm_conf(self) -> None:
        own = {line.partition("=")[0] for line in self.lines}
        common = [line for line in COMMON.splitlines() if line.partition("=")[0] not in own]
        self.extra = "\n".join([*common, f"AccountingStoragePort={self.dbd_port}", *self.lines])
        super().configure()

    def configure(self) -> None:
        self.write_slurm_conf()
        for directory in (self.fifos, self.reports, self.ledger.parent):
            directory.mkdir()
            directory.chmod(0o1777)
        self.ledger.touch()
        self.ledger.chmod(0o666)
        pathlib.Path(self.work, "job").write_text(JOB)
        os.symlink(self.shared.job_program, self.work + "/history_job")
        # Written by a child: another thread's fork would keep our descriptor open, and exec would fail.
        subprocess.run(["sh", "-ec", "".join(
            f"printf '#!/bin/sh\\necho \"{name} {words}\" >>{self.ledger}\\n' >{name}; chmod 755 {name}\n"
            for name, words in SCRIPTS.items())], cwd=self.ledger.parent, check=True)
        if self.is_slurm:
            self.database_name = self.shared.new_database()
        server = self.shared.server if self.is_slurm else types.SimpleNamespace(port=0)
        text = SLURMDBD_CONF.format(dir=self.dir, port=self.dbd_port, database_host="127.0.0.1",
                                    database_port=server.port).replace("=acct\n", f"={self.database_name}\n")
        if not self.is_slurm:
            text = text.partition("StorageType")[0]
            text += "StorageType=accounting_storage/sqlite\nStorageLoc={dir}/flurm/accounting.db\n"
        self.write("slurmdbd.conf", text + "\n".join(self.history.lines_of("slurmdbd.conf")) + "\n", secret=True)
        self.start("slurmdbd")

    def up(self) -> "HistorySite":
        # The database server creates one cluster's tables at a time, and slurmctld does not answer until it has.
        with self.shared.starting if self.is_slurm else contextlib.nullcontext():
            super().up()
            wait_for(lambda: "127.0.0.1" in self.run("sacctmgr", "-n", "list", "cluster"), 60, "the registration")
        self.try_run("sacctmgr", "-i", stdin="\n".join([*self.history.lines_of("sacctmgr"), "exit\n"]))
        return self

    def __exit__(self, *details: object) -> None:
        if "shell" in vars(self):
            self.shell.communicate()
        super().__exit__(*details)
        if self.database_name:
            self.shared.server.sql("drop database " + self.database_name)

    @functools.cached_property
    def shell(self) -> subprocess.Popen[str]:
        # Without a terminal type, readline cuts off a long echo.
        return self.spawn("COLUMNS=10000", "sh", stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env={})

    def ask(self, *words: str, stdin: str = "") -> str:
        """The output of a client that root runs. A shell that stays in the site halves the cost of that."""
        answer = pathlib.Path(self.shared.answers, os.path.basename(self.folder))
        self.shell.stdin.write(f"{shlex.join(words)} >{answer} 2>/dev/null <<'END'\n{stdin}\nEND\necho\n")
        self.shell.stdin.flush()
        self.shell.stdout.readline()
        return answer.read_text()

    def wait_until_idle(self, *daemons: str) -> None:
        """By default the controller and the accounting daemon."""
        files = ["munge/pid", *(f"run/{name}.pid" for name in daemons or ("slurmdbd", "slurmctld"))]
        pids = [each for name in files if os.path.exists(path := f"{self.dir}/{name}")
                for each in pathlib.Path(path).read_text().split()]
        start = time.monotonic()
        while any(map(is_busy, pids)):
            waited = time.monotonic() - start
            assert waited < 600, "a daemon does not come to rest"
            time.sleep(min(0.02 + waited / 2, 2))

    def open_fifo(self, name: str) -> int | None:
        """None unless the job's script is waiting."""
        try:
            return os.open(self.fifos / name, os.O_WRONLY | os.O_NONBLOCK)
        except OSError:
            return None

    def live_scripts(self) -> set[str]:
        opened = {name: self.open_fifo(name) for name in os.listdir(self.fifos)}
        return {name for name, descriptor in opened.items() if descriptor is not None and not os.close(descriptor)}

    def note_job(self, job_id: str, name: str) -> None:
        if name not in self.job_names.setdefault(job_id, []):
            self.job_names[job_id].append(name)

    def time_text(self, seconds: int) -> str:
        return time_text(seconds, self.zone)

    def expand(self, text: str) -> str:
        """{j3} is that job's ID, and {+90} is 90 minutes after the start of this hour."""
        text = re.sub(r"\{(j\d+)\}", lambda name: self.job_ids.get(name[1], UNKNOWN_JOB), text)
        return re.sub(r"\{([+-]\d+)\}",
                      lambda minutes: self.time_text(self.clock.now // HOUR * HOUR + 60 * int(minutes[1])), text)

    # Steps. Those that run a client return it.

    def client(self, user: str, command: str) -> subprocess.CompletedProcess[str]:
        words = shlex.split(self.expand(command))
        if words[0] == "srun":
            return self.start_step(user, words)
        if words[0] != "sbatch":
            return self.try_run(*words, user=user, timeout=300)
        done = self.try_run(*words, "-o/dev/null", f"-D{self.fifos}", "job", user=user, timeout=300)
        if accepted := re.search(r"Submitted batch job (\d+)", done.stdout):
            name = words[words.index("-J") + 1]
            self.job_ids[name] = accepted[1]
            self.note_job(accepted[1], name)
        return done

    def start_step(self, user: str, words: list[str]) -> subprocess.CompletedProcess[str]:
        """srun stays outside of the job. Inside, it would get the job's signals too, and race them to its task."""
        name = words[words.index("-J") + 1]
        with tempfile.TemporaryFile("w+") as errors:
            srun = self.spawn(*words, "-N1", "-n1", "--overlap", f"-D{self.fifos}", self.work + "/history_job", name,
                              user=user, stdout=subprocess.DEVNULL, stderr=errors)
            wait_for(lambda: srun.poll() is not None or name in self.live_scripts(), 120, "the start of " + name)
            errors.seek(0)
            return subprocess.CompletedProcess(words, srun.poll() or 0, "", errors.read())

    def step_exit(self, job: str, code: str) -> None:
        if (descriptor := self.open_fifo(job)) is not None:
            os.write(descriptor, code.encode() + b"\n")
            os.close(descriptor)
            wait_for(lambda: job not in self.live_scripts(), 60, "the exit of " + job)

    def step_restart(self, daemon: str) -> None:
        self.stop(daemon)
        self.start(daemon)

    def step_boot(self, node: str) -> None:
        self.stop(node)
        self.clock.move_to(self.clock.now + 2)
        self.booted[node] = self.clock.now
        self.start(node)

    def step_configure(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Replaces the line of slurm.conf that has this key, or names this partition. "-KEY" removes it."""
        def key(line: str) -> str:
            return line.split()[0] if line.startswith(("PartitionName", "NodeName")) else line.partition("=")[0]

        line = " ".join(words)
        self.lines = [each for each in self.lines if key(each) != key(line.lstrip("-"))] + [line] * (line[0] != "-")
        self.write_slurm_conf()
        return self.client("root", "scontrol reconfigure")

    def step_dump(self) -> subprocess.CompletedProcess[str]:
        return self.client("root", "sacctmgr dump site file=dump")

    def step_load(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Loads the last dump. "NAME:KEY=VALUE" first changes the line of that account or user."""
        path = pathlib.Path(self.work, "dump")
        text = path.read_text() if path.exists() else ""
        for name, _, setting in (word.partition(":") for word in words if ":" in word):
            old = re.compile(f":{setting.partition('=')[0]}=[^:]*", re.I)
            text = re.sub(f"^(Account|User) - '{name}'.*", lambda line: f"{old.sub('', line[0])}:{setting}", text,
                          flags=re.M)
        pathlib.Path(self.work, "edited").write_text(text)
        return self.client("root", "sacctmgr -i load file=edited" + " clean" * ("clean" in words))
