"""Runs cases on a site, and collects their raw outputs as {source: text}."""

import contextlib
import json
import pathlib
import re
import shutil
import socket
import subprocess
import time

from harness.cluster import wait_for
from harness.differential.scenario import Job
from harness.differential.generated_site import USER

ENVIRONMENT = {"PATH": "/usr/bin", "LC_ALL": "C", "HOME": "/nonexistent"}
TRANSIENT_REASONS = ("None", "WaitingForScheduling", "Prolog", "Cleaning")
TIMEOUT = 60


def make_empty(path):
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir()
    path.chmod(0o777)


def shell(site, command):
    done = site.try_run("sh", "-fc", "exec 2>&1; " + command)
    return f"{done.stdout}exit {done.returncode}\n"


class JobRun:
    def __init__(self, site, case):
        self.site, self.case = site, case
        self.directory, self.output = pathlib.Path(site.work, "cwd"), site.seen / "client.text"
        self.neighbour = self.client = None
        self.texts = {}

    def start(self, argv, output):
        environment = ENVIRONMENT | {"SLURM_CONF": self.site.conf}
        if not self.site.config.shape:
            environment["SHOW_BINDING"] = "1"
        return subprocess.Popen([*self.site.inside(USER, str(self.directory))[:-1], *argv], env=environment,
                                stdin=subprocess.DEVNULL, stdout=output, stderr=output, umask=0o22, text=True,
                                start_new_session=True)

    def job_id(self):
        if named := re.search(r"(?:batch job|job allocation|srun: job) (\d+)", self.output.read_text()):
            return named[1]
        hooks = {path.name.split(".")[1] for path in self.site.seen.glob("*.hook")}
        return min(hooks - {self.neighbour}, default=None)

    def queue(self):
        return [row for row in self.site.squeue("%A %T %r") if row[0] != self.neighbour]

    def looks_finished(self):
        """Cheaper than squeue."""
        if self.client.poll() is None:
            return False
        job = self.job_id()
        prologs, epilogs = (len(list(self.site.seen.glob(f"{kind}*.{job}.hook"))) for kind in ("prolog", "epilog"))
        return not job or epilogs >= max(prologs, 2) or "pending.record" in self.texts

    def cancel_pending(self, job):
        record = self.site.run("scontrol", "-d", "show", "job", job)
        if "Reason=None" not in record:  # Slurm resets it for a moment while it tries several partitions
            self.texts["pending.record"] = record
            self.site.run("scancel", job)

    def wait(self):
        """Until the job has ended. A job that the scheduler has left pending is recorded and cancelled."""
        deadline, previous = time.monotonic() + TIMEOUT, None
        while time.monotonic() < deadline:
            with contextlib.suppress(AssertionError):
                wait_for(self.looks_finished, 2)
            time.sleep(0.05)
            exited, rows = self.client.poll() is not None, self.queue()
            if exited and not rows:
                return
            for job, state, reason in rows if rows == previous else ():
                if state == "PENDING" and reason not in TRANSIENT_REASONS:
                    self.cancel_pending(job)
            previous = rows
        self.texts["timeout.text"] = "the job did not end"
        self.client.kill()

    def run(self):
        for path in (self.directory, self.site.seen):
            make_empty(path)
        if self.case.neighbour:
            said = self.start(["salloc", "--no-shell", "-I30", *self.case.neighbour], subprocess.PIPE).communicate()[1]
            self.neighbour = min(re.findall(r"Granted job allocation (\d+)", said), default=None)
        with self.output.open("a") as output:
            self.client = self.start(self.case.argv(), output)
        if self.case.update and self.client.wait(TIMEOUT) == 0:
            update = f"scontrol update JobId={self.job_id()} {' '.join(self.case.update)}"
            self.texts["update.text"] = shell(self.site, update)
            self.texts["update.text"] += self.site.try_run("scontrol", "release", self.job_id()).stderr
        self.wait()
        if self.neighbour or "timeout.text" in self.texts:
            self.site.run("scancel", "--user=" + USER)
            wait_for(lambda: not self.site.squeue("%A"), TIMEOUT, "an empty queue")
        return self.collect()

    def collect(self):
        job = self.texts["id"] = self.job_id() or ""
        for path in self.site.seen.iterdir():
            if not path.name.endswith(f".{self.neighbour}.hook"):
                self.texts[path.name.replace(f".{job}.hook", ".env")] = path.read_text()
        self.texts["client.text"] += f"exit {self.client.wait()}\n"
        self.texts["files.text"] = "".join(f"{path.name}\n{path.read_text()}" for path in self.directory.iterdir())
        return self.texts


def run_changes(site, case):
    texts = {"create.text": shell(site, case.create)}
    for number, command in enumerate(case.changes):
        texts[f"change{number}.text"] = shell(site, command)
    texts["object." + ("table" if case.show.startswith("sacctmgr") else "record")] = site.run(*case.show.split())
    return texts | {"delete.text": shell(site, case.delete)}


def add_final_records(site, jobs):
    """One query serves all jobs, which are {ID: texts}."""
    for record in site.run("scontrol", "show", "job").split("\n\n"):
        if job := re.match(r"JobId=(\d+)", record):
            jobs.get(job[1], {})["ended.record"] = record
    if site.release != "22.05":  # its scontrol has no --json
        for record in json.loads(site.run("scontrol", "--json", "show", "job"))["jobs"]:
            jobs.get(str(record["job_id"]), {})["json.json"] = json.dumps(record)


def add_accounting(site, jobs):
    def sacct(*options):
        return site.run("sacct", "-aP", *options).splitlines()

    def all_ended():
        """Slurm 22.05 can send a short job's end before its start, which has the partition."""
        rows = (line.split("|") for line in sacct("-nXj", ",".join(jobs), "-oJobIDRaw,End,Partition"))
        ends = {job: end for job, end, partition in rows if partition}
        return all(ends.get(job, "Unknown") != "Unknown" for job in jobs)

    with contextlib.suppress(AssertionError):  # a missing record shows as a difference
        wait_for(all_ended, 30)
    header, *rows = sacct("-j", ",".join(jobs), "-oALL")
    for row in rows:
        job, _, step = row.split("|")[header.split("|").index("JobIDRaw")].partition(".")
        jobs.get(job, {})[f"sacct.{step or 'job'}.table"] = f"{header}\n{row}\n"
    windows = {"before": ("-Snow-2days", "-Enow-1days"), "during": ("-Snow-1days", "-Enow+60"),
               "after": ("-Snow+60", "-Enow+120"), "completed": ("-Snow-1days", "-Enow+60", "-sCD")}
    listed = {name: sacct("-nX", "-oJobIDRaw", *options) for name, options in windows.items()}
    for job, texts in jobs.items():
        texts["sacct.windows.text"] = " ".join(name for name in windows if job in listed[name])


def observe(site, cases):
    results = [JobRun(site, case).run() if isinstance(case, Job) else run_changes(site, case) for case in cases]
    if jobs := {texts["id"]: texts for texts in results if texts.get("id")}:
        add_final_records(site, jobs)
        if site.config.accounting:
            add_accounting(site, jobs)
    name = socket.gethostname()
    host = re.compile(rf"\b({re.escape(name)}|{re.escape(name.split('.')[0])}|localhost)\b")
    return [{source: host.sub("HOST", text.replace(site.folder, "/SITE")) for source, text in sorted(texts.items())}
            for texts in results]
