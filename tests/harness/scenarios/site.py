"""The cluster that a file of scenarios describes. Needs root."""

import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess

from harness import PROGRAMS
from harness.devices import COVER_DEV
from harness.scenarios.files import ScenarioFile
from harness.side_by_side import SideBySide
from harness.slurm_site import overridden

LIBRARY = pathlib.Path(__file__).with_name("library.sh")
FIRST_JOB_ID = 870001
JOB_ID = re.compile(r"(?<!\d)87\d{4}(?!\d)")
TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?")
USERS = {"alice": 1_500_001, "bob": 1_500_002, "carol": 1_500_003}
GROUPS = "lab:x:1500010:alice,bob\n"
SECONDS_PER_SCRIPT = 240
CGROUP_LOCK = "/run/lock/flurm-scenario-cgroups"


def remove_job_cgroups() -> None:
    """Those that an earlier site left. Slurm cannot launch a job in one that has a lower memory limit."""
    for job in pathlib.Path("/sys/fs/cgroup").glob("*/slurm*/uid_*/job_87????"):
        for directory, _, _ in os.walk(job, topdown=False):
            with contextlib.suppress(OSError):
                os.rmdir(directory)


class ScenarioSite(SideBySide):
    parent = "/var/tmp"  # jobs with a private /tmp must see it

    def __init__(self, source: ScenarioFile, release: str, controller: str, node: str):
        self.source, self.options = source, source.options()
        counts = {key: int(self.options[key]) for key in ("nodes", "cpus", "gpus", "threads") if key in self.options}
        self.accounting = "accounting" in self.options or "mariadb" in self.options
        self.sqlite = self.accounting and controller == "flurmctld" and "mariadb" not in self.options
        super().__init__(release, controller, node, accounting=self.accounting and not self.sqlite,
                         **{"nodes": 2, "gpus": 0, **counts})
        self.node_program, self.all_names = node, self.names
        self.names = [name for name in self.names if name not in self.options.get("stopped", "").split(",")]
        self.spare_ports = {f"port{number}": self.port + 4 + number for number in range(1, 6)}
        self.host = socket.gethostname().split(".")[0]
        self.extra = overridden(f"FirstJobId={FIRST_JOB_ID}", source.text_of("conf"))
        self.lock = None

    def machines(self):
        more = dict(line.split(None, 1) for line in self.source.text_of("nodes").splitlines() if line.strip())
        return f"SlurmctldHost={self.host}(127.0.0.1)\nSlurmctldPort={self.port}\n" + "".join(
            f"NodeName={name} NodeHostname={self.host} NodeAddr=127.0.0.1 Port={port} {more.get(name, '')}\n"
            for port, name in enumerate(self.all_names, self.port + 10))

    def write(self, name, text, secret=False):
        for key, value in {**self.spare_ports, "host": self.host}.items():
            text = text.replace("{" + key + "}", str(value))
        super().write(name, text, secret)
        if text.startswith("#!"):
            pathlib.Path(self.dir, "etc", name).chmod(0o755)

    def make_namespaces(self):
        if "cgroups" in self.options:  # equal node names and job IDs give equal paths
            self.lock = open(CGROUP_LOCK, "w")
            fcntl.flock(self.lock, fcntl.LOCK_EX)
            remove_job_cgroups()
        super().make_namespaces()
        passwd, group = (pathlib.Path("/etc", name).read_text() for name in ("passwd", "group"))
        for name, uid in USERS.items():
            os.makedirs(f"{self.folder}/home/{name}")
            os.chown(f"{self.folder}/home/{name}", uid, uid)
            passwd += f"{name}:*:{uid}:{uid}::{self.folder}/home/{name}:/bin/bash\n"
            group += f"{name}:x:{uid}:\n"
        for name, text in ("passwd", passwd), ("group", group + GROUPS):
            pathlib.Path(self.dir, name).write_text(text)
            self.run("mount", "--bind", f"{self.dir}/{name}", "/etc/" + name)
        self.run("mount", "-t", "tmpfs", "-o", "mode=755", "none", "/run")
        self.run("install", "-d", "-o", "slurm", "/run/slurmdbd")  # for the socket of auth/slurm
        if "private-dev" in self.options:
            self.run("sh", "-ec", 'mkdir "$0"; ' + COVER_DEV, "/run/dev")

    def configure(self):
        files = self.source.files()
        dbd_lines = files.pop("slurmdbd.conf", "")
        self.flurm_extra = files.pop("flurm.conf", "")
        if self.sqlite:
            self.write_sqlite_dbd_conf()
            self.extra = overridden(self.accounting_lines(), self.extra)
        super().configure()
        if self.accounting:
            text = pathlib.Path(self.dir, "etc/slurmdbd.conf").read_text()
            self.write("slurmdbd.conf", overridden(text, dbd_lines), secret=True)
        for name, text in files.items():
            self.write(name, text, secret=name.endswith((".key", ".jwks")))
        if self.sqlite:
            self.start("slurmdbd")

    def __exit__(self, *error):
        super().__exit__(*error)
        if self.lock:
            self.lock.close()

    def variables(self) -> dict[str, str]:
        def path(program):
            return f"{self.bin if program.startswith('flurm') else '/usr/sbin'}/{program}"
        return {"DIR": self.dir, "ETC": self.dir + "/etc", "WORK": self.work, "HOST": self.host, "LC_ALL": "C",
                "TZ": "UTC", "NODES": " ".join(self.names), "CTLD_PORT": str(self.port), "HOME": "/root",
                "CTLD": path(self.programs["slurmctld"]), "DBD": path(self.programs["slurmdbd"]),
                "NODED": path(self.node_program), "SLURM_ROOT": self.root, "PROGRAMS": PROGRAMS,
                "DB_SOCKET": self.database.socket if self.database else "",
                **{name.upper(): str(port) for name, port in self.spare_ports.items()}}

    def shell(self, script: str) -> tuple[int, str]:
        """The status and output of a script. What it leaves in its process group is killed."""
        output, names, path = (pathlib.Path(self.dir, each) for each in ("output", "job-names", "script"))
        output.unlink(missing_ok=True)
        names.write_text("")
        path.write_text(f". {self.dir}/library.sh\n{script}")
        with output.open("a") as out:
            child = self.spawn(*(f"{name}={value}" for name, value in self.variables().items()), "bash", path,
                               stdout=out, stderr=out, start_new_session=True, env={})
            with contextlib.suppress(subprocess.TimeoutExpired):
                child.wait(SECONDS_PER_SCRIPT)
            late = "\nThe script timed out." if child.poll() is None else ""
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child.pid, signal.SIGKILL)
        jobs = dict(line.split() for line in names.read_text().splitlines())
        return child.wait(), self.normalized(output.read_text(errors="replace") + late, jobs)

    def normalized(self, text: str, jobs: dict[str, str]) -> str:
        """Without what differs between runs."""
        paths = {"$ETC": self.dir + "/etc", "$DIR": self.dir, "$WORK": self.work, "$SITE": self.folder}
        for name, value in paths.items():
            text = text.replace(value, name)
        text = re.sub(rf"\b{re.escape(self.host)}\b", "$HOST", TIME.sub("TIME", text))
        text = JOB_ID.sub(lambda found: "$" + jobs[found[0]] if found[0] in jobs else "JOB", text)
        return "\n".join(line.rstrip() for line in text.strip("\n").splitlines())

    def up(self):
        shutil.copy(LIBRARY, self.dir)
        super().up()
        status, output = self.shell(f"set -e\n{self.source.text_of('setup')}\nremember_configuration")
        if status:
            raise AssertionError("the setup failed:\n" + output)
        return self

    def clean(self) -> None:
        status, output = self.shell("clean_cluster")
        if status:
            raise AssertionError("the cluster did not return to its first state:\n" + output)
