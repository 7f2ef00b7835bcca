"""What the clients show of a site, as {"KIND/NAME/KEY": value}. Jobs go by name, because their IDs may differ."""

import collections
import json
import os
import re
import subprocess
from collections.abc import Callable, Iterator

from harness.differential.fields import flattened, record
from harness.histories.history import HOUR, START
from harness.histories.history_site import HistorySite
from harness.histories.job_reports import process_state, runs

Fields = dict[str, str]

# Identifiers, measurements, running totals and the scheduler's notes. test_generated.py compares the request's fields.
UNSTEADY = {
    "job": "JobId ArrayJobId ArrayTaskId RunTime LastSchedEval Scheduler AllocNode:Sid SubmitLine SchedNodeList "
           "SecsPreSuspend",
    "node": "CPULoad FreeMem OS Version Port SlurmdStartTime LastBusyTime",
}
SACCT = ("JobID,JobName,User,Account,QOS,Partition,State,ExitCode,Submit,Eligible,Start,End,Timelimit,NodeList,"
         "AllocTRES,Reservation,Comment,DerivedExitCode")
SACCT_OF_STEPS = ("JobName", "State", "ExitCode", "Start", "End", "NodeList")
LIMITS = "GrpJobs,GrpSubmit,GrpTRES,GrpTRESMins,GrpTRESRunMins,GrpWall,MaxTRES,MaxTRESMins,MaxWall,Priority"
# The number of columns that name a row, and the query.
SACCTMGR = {
    "association": (3, "assoc format=Account,User,Partition,ParentName,Lineage,Share,QOS,DefaultQOS,MaxJobs,MaxSubmit,"
                       + LIMITS),
    "account": (1, "account withcoord"),
    "user": (1, "user format=User,DefaultAccount,AdminLevel"),
    "qos": (1, "qos format=Name,Flags,GraceTime,Preempt,PreemptMode,UsageFactor,MaxJobsPU,MaxSubmitPU,MaxTRESPU,"
               + LIMITS),
    "cluster": (1, "cluster format=Cluster,ControlHost,TRES"),
    "event": (1, "event start=2030-01-01 format=NodeName,TimeStart,TimeEnd,State,Reason"),
    "reservation-record": (1, "reservation start=2030-01-01 end=2031-01-01 "
                              "format=Name,TimeStart,TimeEnd,NodeName,TRES"),
}
SREPORT = {
    "utilization": (1, "cluster utilization"),
    "used": (2, "cluster AccountUtilizationByUser format=Accounts,Login,Used"),
}
JOB_ID = re.compile(r"77(?<![\d.]77)\d{4}(?!\d)")
JSON_QUERIES = {"jobs": "name", "nodes": "name", "partitions": "name", "reservations": "name"}
UNSTEADY_JSON = re.compile(
    r"(array_)?job_id|step_id\..*|array_task_.*|last_sched_evaluation|allocating_node|submit_line|scheduled_nodes|"
    r"pre_sus_time|association_id|cpu_load|free_mem|operating_system|version|port|slurmd_start_time|last_busy|"
    r"flags\.(BACKFILL|SCHEDULING|TESTING)\w*")


def masked(site: HistorySite, text: str, job: str = "j9999") -> str:
    """In a text about `job`, an ID stands for the job that had it when that one was submitted."""
    def name(found: re.Match[str]) -> str:
        names = site.job_names.get(found[0], ["j0"])
        return max((each for each in names if int(each[1:]) <= int(job[1:])), key=names.index,
                   default=names[-1])

    return JOB_ID.sub(name, text.replace(site.folder, "/SITE"))


def tasks(name: str, indices: str) -> list[str]:
    """Pending tasks share a record, and when they get their own is not specified."""
    ranges = re.findall(r"(\d+)(?:-(\d+))?(?::(\d+))?", indices.partition("%")[0])
    return [f"{name}_{index}" for first, last, step in ranges
            for index in range(int(first), int(last or first) + 1, int(step or 1))] or [name]


def row(kind: str, name: str, values: Fields) -> Fields:
    unsteady = UNSTEADY.get(kind, "").split()
    return {f"{kind}/{name}/": "present"} | {f"{kind}/{name}/{key}": value for key, value in values.items()
                                             if key not in unsteady}


def rows(fields: Fields, kind: str, key: str = "", *values: str) -> list[str]:
    """The names of the rows that have this key, and one of `values` in it."""
    prefix, suffix = kind + "/", "/" + key
    return sorted(name[len(prefix):-len(suffix)] for name, value in fields.items()
                  if name.startswith(prefix) and name.endswith(suffix) and name.count("/") == suffix.count("/") + 1
                  and (not values or any(each in value for each in values)))


def answers(site: HistorySite, program: str, option: str, queries: list[str]) -> list[str]:
    """One process answers all queries. It echoes each after its prompt."""
    text = site.ask(program, *option.split(), stdin="\n".join([*queries, "exit"]))
    parts = re.split(rf"^{program}: (?:show|cluster|exit).*\n?", text, flags=re.M)[1:]
    return (parts + [""] * len(queries))[:len(queries)]


def table_rows(text: str) -> Iterator[Fields]:
    header, *lines = [line.split("|") for line in text.splitlines() if "|" in line] or [[]]
    return ({key: value.strip() for key, value in zip(header, line)} for line in lines)


def table(kind: str, naming_columns: int, text: str) -> Fields:
    """Rows with the same name are numbered, the last as 1, so that a purge does not rename them."""
    out: Fields = {}
    seen: collections.Counter[str] = collections.Counter()
    for values in reversed(sorted(table_rows(text), key=lambda each: each.get("TimeStart", ""))):
        name = ":".join(list(values.values())[:naming_columns]).rstrip(":")
        seen[name] += 1
        out |= row(kind, name + f"#{seen[name]}" * (seen[name] > 1), dict(list(values.items())[naming_columns:]))
    return out


def jobs(site: HistorySite, text: str) -> Fields:
    for job_id, name in re.findall(r"^JobId=(\d+) .*?JobName=(\S+)", text, re.M):
        site.note_job(job_id, name)
    out: Fields = {}
    for line, job in re.findall(r"^(JobId=.*?JobName=(\S+).*)", text, re.M):
        values = record(masked(site, line, job))
        if values["JobState"] == "PENDING":  # estimates
            del values["StartTime"], values["EndTime"]
        for name in tasks(values["JobName"], values.get("ArrayTaskId", "")):
            out |= row("job", name, values)
    return out


def steps(text: str) -> Fields:
    """Those of srun, whose names begin with that of their job."""
    out: Fields = {}
    for values in (record(line) for line in text.splitlines() if re.match(r"StepId=\S+\.\d", line)):
        out |= row("step", values["Name"], {key: values[key] for key in ("Partition", "NodeList")})
    return out


def scripts(site: HistorySite) -> Fields:
    """The variables of the scripts and steps that are alive, and the signals of every run."""
    out: Fields = {}
    alive = site.live_scripts()
    for name in os.listdir(site.reports):
        reported = runs(site, name)
        for number, run in enumerate(reported, 1):
            if run.signals:
                out[f"signals/{name}{f'#{number}' * (number > 1)}/"] = " ".join(run.signals)
        if name in alive:
            job = re.split("[_.]", name)[0]
            out |= row("script", name, {key: masked(site, value, job)
                                        for key, value in reported[-1].variables.items()})
            out[f"script/{name}/process"] = process_state(reported[-1])
    return out


def cached_limits(text: str) -> Iterator[tuple[str, str, Fields]]:
    """The controller's associations and QOS, with the counters of their limits."""
    for block in re.split(r"^(?=ClusterName=|QOS=)", text, flags=re.M)[1:]:
        values = dict(reversed(re.findall(r"(\w+)=([^\s,]*)", block.partition("Account Limits")[0])))
        if block.startswith("QOS="):
            yield "qos", values["QOS"].partition("(")[0], values
        else:
            names = (values["Account"], values["UserName"].partition("(")[0], values["Partition"])
            yield "association", ":".join(names).rstrip(":"), values


def controller(site: HistorySite) -> Fields:
    kinds = {"node": "NodeName", "partition": "PartitionName", "reservation": "ReservationName",
             "license": "LicenseName"}
    job_text, step_text, limits, *others = answers(
        site, "scontrol", "-oa", ["show " + each for each in ("job", "step", "assoc_mgr flags=assoc,qos", *kinds)])
    out = jobs(site, job_text) | steps(step_text) | scripts(site)
    for (kind, key), text in zip(kinds.items(), others):
        for values in (record(line) for line in text.splitlines() if line.startswith(key + "=")):
            out |= row(kind, values.pop(key), values)
    for kind, name, values in cached_limits(limits):
        counted = {key: values[key] for key in ("GrpJobs", "GrpSubmitJobs", "GrpTRES", "MaxJobs") if key in values}
        if "AccountingStorageEnforce=limits" not in site.extra:  # then Slurm does not count
            counted = {key: value.partition("(")[0] for key, value in counted.items()}
        out |= row("cached-" + kind, name, counted | {"GrpTRESMins": values["GrpTRESMins"].partition("(")[0]})
    calls = re.sub(r"(?<= time) [\d:-]+| \(77\d{4}\)|77\d{4}", "", site.ledger.read_text())
    for call, count in collections.Counter(calls.splitlines()).items():
        out["program/" + call.replace("/", " ").strip() + "/"] = f"{count} calls"
    return out


def job_records(site: HistorySite) -> Fields:
    out: Fields = {}
    seen: collections.Counter[str] = collections.Counter()
    text = site.ask("sacct", "-aDP", "-S2030-01-01", "-E2031-01-01", "-o" + SACCT)
    records: list[list[Fields]] = []  # of a job, and of its steps
    for values in table_rows(text):
        if "." not in values["JobID"]:
            records.append([])
        records[-1].append(values)
    # When a pending job gets its record is not specified.
    started = (each for each in records if each[0]["State"] != "PENDING")
    for values, *of_steps in reversed(sorted(started, key=lambda each: each[0]["Submit"])):
        for name in tasks(values.pop("JobName"), values.pop("JobID").partition("_")[2]):
            seen[name] += 1
            name += f"#{seen[name]}" * (seen[name] > 1)
            out |= row("sacct", name, values)
            for step in of_steps:
                out |= row("sacct-step", name + "." + step["JobID"].partition(".")[2],
                           {key: step[key] for key in SACCT_OF_STEPS})
    return out


def database(site: HistorySite) -> Fields:
    texts = answers(site, "sacctmgr", "-P", ["show " + query for _, query in SACCTMGR.values()])
    return {name: value for (kind, (columns, _)), text in zip(SACCTMGR.items(), texts)
            for name, value in table(kind, columns, text).items()}


def usage(site: HistorySite) -> Fields:
    out = table("sshare", 2, site.ask("sshare", "-aP", "-oAccount,User,RawShares,NormShares,RawUsage"))
    for _, name, values in cached_limits(site.ask("scontrol", "show", "assoc_mgr", "flags=qos")):
        out |= row("qos-usage", name, {"UsageRaw": values["UsageRaw"].partition(".")[0]})
    period = f" start={site.time_text(START)} end={site.time_text(site.clock.now // HOUR * HOUR)}"
    texts = answers(site, "sreport", "-P -tseconds", [query + period for _, query in SREPORT.values()])
    for (kind, (columns, _)), text in zip(SREPORT.items(), texts):
        out |= table("sreport-" + kind, columns, text)
    return out


def json_documents(site: HistorySite) -> Fields:
    out: Fields = {}
    for kind, key in JSON_QUERIES.items():
        text = site.ask("scontrol", "-a", "--json", "show", kind)
        for each in json.loads(text or "{}").get(kind, []):
            values = flattened(each)
            names = [values[key]]
            if kind == "jobs":
                names = tasks(values[key], values["array_task_string"] or values["array_task_id"])
                if "PENDING" in values["job_state"]:
                    del values["start_time"], values["end_time"]
            values = {name: site.time_text(int(value)) if re.fullmatch(r"19\d{8}", value)
                      else masked(site, value, each[key] if kind == "jobs" else "j0")
                      for name, value in values.items() if not UNSTEADY_JSON.fullmatch(name)}
            for name in names:
                out |= row("json-" + kind, name, values)
    return out


def client(site: HistorySite, done: subprocess.CompletedProcess[str] | None) -> Fields:
    if not done:
        return {}
    lines = sorted(masked(site, done.stderr).splitlines())
    return row("client", "", {"exit": str(done.returncode), "errors": " | ".join(line.strip() for line in lines)})


VIEWS: dict[str, Callable[[HistorySite], Fields]] = {
    each.__name__: each for each in (controller, job_records, database, usage, json_documents)}


def further_views(step: str, changed_kinds: set[str]) -> list[str]:
    """Those that the step can have changed, given the kinds of rows that changed in the controller; all after a wait.
    Usage is brought up to date periodically, so it is only comparable then."""
    if step.startswith(("wait", "outage")):
        return ["job_records", "database", "usage"]
    is_about_jobs = re.match(r"exit|json|\w+: (sbatch|srun|scancel|scontrol .*\{j)", step)
    return [*["job_records"] * (bool(changed_kinds & {"job", "step"})
                                or not is_about_jobs and "scontrol" not in step),
            *["database"] * (not is_about_jobs or bool(changed_kinds & {"node", "reservation"})),
            *["json_documents"] * (step == "json")]
