"""Every changing request, as each role and on each kind of target: FLURM allows nothing that Slurm 26.05 refuses.

FLURM_SLURM    the release of the clients
FLURM_DAEMONS  slurm: runs Slurm 26.05's daemons, and compares them with permissions-26.05.txt, which
               FLURM_UPDATE_GOLDEN=1 writes
"""

import itertools
import os
import pathlib
import re
import sys
import unittest

from harness.cluster import wait_for
from harness.configured import WithAccounting
from harness.observed import read
from harness.slurm_site import RELEASE, SlurmSite, main

RECORDED = pathlib.Path(__file__).with_name("permissions-26.05.txt")
IS_SLURM = os.environ.get("FLURM_DAEMONS") == "slurm"
# Jobs are the owner's. The stranger and the owner are members of team, which the coordinator coordinates.
ROLES = {"stranger": "games", "owner": "daemon", "coordinator": "bin", "operator": "sys", "administrator": "man"}
SETTINGS = """AccountingStorageEnforce=associations,qos
TrackWCKey=yes
ScronParameters=enable
SchedulerParameters=batch_sched_delay=0,sched_interval=1,requeue_delay=0
SuspendProgram=/bin/true
ResumeProgram=/bin/true
RebootProgram=/bin/true
SuspendTime=100000
MaxNodeCount=50
PriorityType=priority/multifactor
PartitionName=DEFAULT DefaultTime=5
PartitionName=debug Nodes=n1 Default=YES
PartitionName=closed Nodes=n1 AllowAccounts=other
PartitionName=rootonly Nodes=n1 RootOnly=YES
PartitionName=grouped Nodes=n1 AllowGroups=root"""
BOOKS = """add qos high priority=100
add account team,other,lab
modify account team set maxjobs=100 grptres=cpu=500
add account sub parent=team
add user games,daemon,bin account=team
add user sys,man,lp account=other
add user games,daemon,bin,sys,man account=lab
add user daemon account=sub
add coordinator account=team names=bin
modify user sys set adminlevel=operator
modify user man set adminlevel=admin"""

# Each trial has its own {n}, and runs as {me}. A row has: sacctmgr's commands that make the target, the command, and
# one whose output shows the effect. Without the last, the exit status counts.
USER_KINDS = {"member": "account=team", "outsider": "account=other", "operator": "account=team adminlevel=operator",
              "administrator": "account=team adminlevel=admin"}
USER = "sacctmgr -nP show user u{n},v{n} withassoc withcoord format=user,adminlevel,account,maxjobs,qos,coordinators"
ACCOUNT = "sacctmgr -nP show account a{n} withassoc withcoord format=account,description,parentname,maxjobs,qos,coord"
ROOT = "sacctmgr -nP show user root withassoc format=user,adminlevel,account,cluster"


def accounting_rows():
    for kind, values in USER_KINDS.items():
        made = f"add user u{{n}} {values}"
        for command in ("delete user u{n}", "delete user u{n} account=" + values.split()[0][8:],
                        "modify user where name=u{n} set newname=v{n}", "modify user u{n} set maxjobs=5",
                        "modify user u{n} set adminlevel=" + ("none" if "adminlevel" in values else "operator")):
            yield kind, made, command, USER
        yield kind, made, "add user u{n} account=sub adminlevel=none", USER.replace("withassoc ", "")
        yield kind, made, "add user u{n} wckey=k{n}", "sacctmgr -nP show wckey user=u{n} format=wckey"
    for values in (*USER_KINDS.values(), "account=team qos=high"):
        yield "", "", "add user u{n} " + values, USER
    member = "add user u{n} account=team"
    for change in ("maxjobs=1000", "qos+=high"):
        yield "member", member, "modify user u{n} set " + change, USER
    yield "member", member + " wckey=a,b", "delete user u{n} wckey=b", "sacctmgr -nP show wckey user=u{n} format=wckey"
    yield ("member", member + ",lab", "modify user u{n} set defaultaccount=lab",
           "sacctmgr -nP show user u{n} format=defaultaccount")
    yield ("self", "modify user {me} set defaultaccount={home}", "modify user {me} set defaultaccount=lab",
           "sacctmgr -nP show user {me} format=defaultaccount")
    yield ("self", "modify user {me} where account=lab set maxjobs=50",
           "modify user {me} where account=lab set maxjobs=60", "sacctmgr -nP show assoc user={me} format=maxjobs")
    for parent in ("team", "other"):
        made = f"add account a{{n}} parent={parent}"
        yield parent, "", made, ACCOUNT
        for change in ("description=x", "maxjobs=5", "maxjobs=1000", "qos+=high", "parent=lab"):
            yield parent, made, "modify account a{n} set " + change, ACCOUNT
        yield parent, made, "delete account a{n}", ACCOUNT
        yield parent, made, "add coordinator account=a{n} names=daemon", ACCOUNT
        yield parent, made + "\nadd coordinator account=a{n} names=daemon", "delete coordinator account=a{n}", ACCOUNT
    for kind, made, change in (("qos", "", "priority=5"), ("cluster", "", "features=x"),
                               ("federation", "", "clusters=c{n}"),
                               ("resource", " count=10 server=s type=license", "count=20")):
        shown = f"sacctmgr -nP show {kind} x{{n}}"
        yield "", "", f"add {kind} x{{n}}{made}", shown
        more = "\nadd cluster c{n}" if kind == "federation" else ""
        yield "", f"add {kind} x{{n}}{made}{more}", f"modify {kind} x{{n}} set {change}", shown + (
            " format=cluster,features" if kind == "cluster" else "")
        yield "", f"add {kind} x{{n}}{made}", f"delete {kind} x{{n}}", shown
    for change in ("comment=c{n}", "derivedexitcode={n}", "admincomment=c{n}", "systemcomment=c{n}"):
        yield ("", "", "modify job where jobid={past} set " + change,
               "sacct -nPX -j {past} -o comment,derivedexitcode,admincomment,systemcomment")
    for command in ("modify qos high set rawusage=0", "modify account team set rawusage=0", "clear stats",
                    "rollup", "archive dump directory=/tmp", "show runaway"):
        yield "", "", command, None


JOB = "scontrol -o show job {job}"
CHANGES_OF_PENDING = (
    "name=x", "priority=100000", "nice=-100", "nice=100", "sitefactor=100", "timelimit=120", "timelimit=30", "qos=high",
    "account=sub", "account=lab", "account=other", "partition=closed", "partition=rootonly", "partition=grouped",
    "admincomment=x", "comment=x", "mailtype=all", "numcpus=2", "taskspernode=1", "reboot=yes", "requeue=0",
    "reservationname=theirs")


def controller_rows():
    """In the place of sacctmgr's commands, a row has the kind of job and a command of root."""
    for change in CHANGES_OF_PENDING:
        yield "pending", "", "scontrol update job={job} " + change, JOB
    for command in ("scontrol hold", "scontrol uhold", "scancel", "scontrol --uid=daemon update name=x job="):
        yield "pending", "", command + ("" if command.endswith("=") else " ") + "{job}", JOB
    yield "pending", "", "scontrol top {job}", None
    yield "pending", "", "scancel --ctld {job}", JOB
    yield "held", "scontrol hold {job}", "scontrol release {job}", JOB
    yield "held", "scontrol hold {job}", "scontrol update job={job} priority=5", JOB
    yield "held by owner", "scontrol uhold {job}", "scontrol release {job}", JOB
    for change in ("timelimit=120", "timelimit=30", "qos=high", "requeue=0"):
        yield "running", "", "scontrol update job={job} " + change, JOB
    for command in ("scontrol suspend", "scontrol requeuehold"):
        yield "running", "", command + " {job}", JOB
    yield "suspended", "scontrol suspend {job}", "scontrol resume {job}", JOB
    for command in ("scontrol notify {job} hello", "scancel -s CONT -b {job}",
                    "scontrol update stepid={job} timelimit=5", "srun --jobid={job} --overlap -I20 true",
                    "sbcast -j {job} /etc/hostname {work}/sent{n}"):
        yield "running", "", command, None
    yield "with a step", "", "scancel -s CONT {job}.0", None
    node = "scontrol create nodename=d{n} state=future cpus=1"
    yield "", "", node, None
    yield "", node, "scontrol delete nodename=d{n}", None
    cloud = node.replace("future", "cloud")
    yield "", cloud, "scontrol reboot reason=r{n} d{n}", None
    yield "", "", "scontrol update nodename=n1 comment=c{n}", "scontrol show node n1"
    partition, shown = "scontrol create partitionname=p{n} nodes=n1", "scontrol show partition p{n}"
    yield "", "", partition, shown
    yield "", partition, "scontrol update partitionname=p{n} maxtime=6", shown
    yield "", partition, "scontrol delete partitionname=p{n}", shown
    reservation = "scontrol create reservation reservationname=r{n} starttime=now+{n}days duration=5 nodes=n1 "
    shown = "scontrol show reservation r{n}"
    yield "", "", reservation + "users={me}", shown
    for kind, values in (("foreign", "users=root"), ("own", "users={me}"),
                         ("deletable", "users={me} flags=user_delete")):
        yield kind, reservation + values, "scontrol update reservationname=r{n} duration=9", shown
        yield kind, reservation + values, "scontrol delete reservationname=r{n}", shown
    for command in ("scontrol setdebug info", "scontrol setdebugflags -steps", "scontrol schedloglevel 0",
                    "scontrol fsdampeningfactor 1", "sdiag --reset", "scontrol cancel_reboot n1",
                    "scontrol update SuspendExcNodes=n1", "scontrol update SuspendExcParts=debug",
                    "scontrol update SuspendExcStates=down",
                    "strigger --set --node --down --program=/bin/true", "scrontab -u daemon -r",
                    "salloc --no-shell -t1 -p rootonly", "srun -I20 -p grouped true",
                    "sbatch -H --wrap true -p rootonly : -p rootonly",
                    "salloc --no-shell -t1 -p rootonly : -p rootonly"):
        yield "", "", command, None
    for option in ("--uid=lp", "--gid=lp", "--nice=-5", "--reboot", "-p rootonly", "-p grouped", "-q high", "-A sub"):
        yield "", "", f"sbatch -H {option} --wrap true", None


# FLURM allows these although Slurm 26.05 does not: a pattern of the row, the roles, and why it gives no privilege.
HARMLESS = (
    (r"scontrol --uid=daemon update", {"owner"}, "they name themselves"),
    (r"self: .* set defaultaccount=lab", {"coordinator"}, "any other user may choose their own default account"),
)

# Changing requests that no row sends.
NOT_SENT = {
    "REQUEST_RECONFIGURE": "test_rights.py", "REQUEST_COMPLETE_JOB_ALLOCATION": "test_rights.py",
    "REQUEST_STEP_COMPLETE": "test_rights.py", "REQUEST_TRIGGER_CLEAR": "test_triggers.py",
    "REQUEST_UPDATE_FRONT_END": "there are no front ends", "REQUEST_TAKEOVER": "see stop_daemons()",
    "REQUEST_SHUTDOWN": "see stop_daemons()", "REQUEST_CONTROL": "only a backup slurmctld sends it",
    "DBD_SHUTDOWN": "see stop_daemons()", "DBD_RECONFIG": "sacctmgr ignores the response; test_accounting_rules.py",
    "DBD_ADD_TRES": "only controllers send it", "DBD_FIX_RUNAWAY_JOB": "follows show runaway",
    "DBD_ARCHIVE_LOAD": "test_archive.py", "DBD_FINI": "it commits the others"}
# The clients of only some releases send these.
BY_RELEASE = {"REQUEST_KILL_JOBS", "REQUEST_SET_SUSPEND_EXC_NODES", "REQUEST_SET_SUSPEND_EXC_PARTS",
              "REQUEST_SET_SUSPEND_EXC_STATES", "DBD_ADD_ACCOUNTS_COND", "DBD_ADD_USERS_COND", "DBD_ADD_ACCOUNTS",
              "DBD_ADD_USERS", "DBD_ADD_ASSOCS", "DBD_ADD_WCKEYS"}
if RELEASE == "22.05":
    BY_RELEASE.add("REQUEST_UPDATE_CRONTAB")  # its package has no scrontab
STEADY = re.compile(
    r" (RunTime|LastSchedEval|\w+Time(?<!MaxTime)|Reason(?!=JobHeld)|Scheduler|CPULoad|FreeMem|SchedNodeList)=\S*")


class Slurm(SlurmSite):
    def configure(self):
        super().configure()
        self.write("slurmdbd.conf", pathlib.Path(self.dir, "etc/slurmdbd.conf").read_text() + "TrackWCKey=yes\n", True)


class Flurm(WithAccounting):
    def write_sqlite_dbd_conf(self):
        super().write_sqlite_dbd_conf()
        more = "TrackWCKey=yes\nDebugLevel=debug2\nDebugFlags=Protocol\n"
        self.write("slurmdbd.conf", pathlib.Path(self.dir, "etc/slurmdbd.conf").read_text() + more, True)


class Matrix:
    def __init__(self, site):
        self.c, self.numbers = site, itertools.count(10)
        self.books(BOOKS)
        wait_for(lambda: site.try_run("sdiag", "--reset", user="sys").returncode == 0, 60, "the operator")
        site.run("scontrol", "create", "reservation", "reservationname=theirs", "users=lp", "starttime=now+2days",
                 "duration=60", "nodes=n1")
        self.past = site.submit("-Ateam", user="daemon", script="true")
        wait_for(lambda: "COMPLETED" in site.run("sacct", "-nXj", str(self.past), "-ostate"), 60, "the past job")

    def books(self, commands):
        self.c.run("sacctmgr", "-iQ", stdin=commands + "\nquit\n")

    def new_job(self, kind):
        is_running = kind in ("running", "suspended", "with a step")
        step, script = ("0", "srun sleep 600") if kind == "with a step" else ("batch", "sleep 600")
        job = self.c.submit("-Ateam", "-t60", "--requeue", "--mem=10", *([] if is_running else ["-bnow+1day"]),
                            user="daemon", script=script)
        if is_running:
            wait_for(lambda: f"{job}.{step}" in self.c.run("squeue", "-hs", "-j", str(job), "-o%i"), 60, "the job")
        return job

    def output(self, command):
        return STEADY.sub("", self.c.try_run(*command.split()).stdout)

    def is_allowed(self, user, kind, made, command, shown):
        is_sacctmgr = not re.match(r"s(control|cancel|run|bcast|diag|trigger|crontab|alloc|batch) ", command)
        values = {"n": next(self.numbers), "me": user, "past": self.past, "work": self.c.work,
                  "home": "other" if user in ("sys", "man") else "team"}
        if "{job}" in command:
            values["job"] = self.new_job(kind)
        if made and is_sacctmgr:
            self.books(made.format(**values))
        elif made:
            self.c.try_run(*made.format(**values).split())
        before = shown and self.output(shown.format(**values))
        done = self.c.try_run(*(["sacctmgr", "-i"] if is_sacctmgr else []), *command.format(**values).split(),
                              user=user, stdin="n\n")
        if shown:
            is_done = self.output(shown.format(**values)) != before
        else:
            is_done = done.returncode == 0 and not re.search("denied|privilege|AdminLevel", done.stderr + done.stdout)
        if "job" in values or "salloc" in command:
            self.c.try_run("scancel", *([str(values["job"])] if "job" in values else ["-n", "no-shell"]))
        return is_done

    def run(self):
        """The roles that may, by row."""
        rows = [*controller_rows(), *accounting_rows()]
        found = {}
        for row in rows:
            name = (row[0] + ": " if row[0] else "") + row[2]
            assert name not in found, name
            found[name] = {role for role, user in ROLES.items() if self.is_allowed(user, *row)}
        lower_roles = list(ROLES.items())[:-1]
        for command in ("delete user where adminlevel=admin", "delete user root account=root", "delete user root",
                        "modify user where name=root set newname=v{n}"):
            found[command] = {role for role, user in lower_roles if self.is_allowed(user, "", "", command, ROOT)}
        return found | self.stop_daemons(lower_roles)

    def stop_daemons(self, roles):
        found = {}
        for command, check in (("scontrol takeover", "scontrol ping"), ("scontrol shutdown", "scontrol ping"),
                               ("shutdown", "sacctmgr -nP show qos high format=name")):
            found[command] = {role for role, user in roles if self.is_allowed(user, "", "", command, check)}
        return found


def as_text(found):
    return "".join(f"{name}\t{','.join(role for role in ROLES if role in roles)}\n" for name, roles in found.items())


class OfSlurm(unittest.TestCase):
    def test_the_record_is_slurms(self):
        with Slurm(1, SETTINGS, accounting=True, cpus=64, release="26.05") as site:
            text = as_text(Matrix(site).run())
        if os.environ.get("FLURM_UPDATE_GOLDEN"):
            RECORDED.write_text(text)
        self.assertEqual(text.splitlines(), RECORDED.read_text().splitlines())


class OfFlurm(unittest.TestCase):
    def test_only_operators_change_budgets(self):
        """Slurm has no such requests."""
        with Flurm(SETTINGS) as site:
            Matrix(site)
            for role, user in ROLES.items():
                for row in ("grant team 2h", "change team base --amount=3h", "set team --when-empty=reject",
                            "revoke team base", "remove team --yes"):
                    site.try_run("flurm", "budget", "remove", "team", "--yes")
                    site.run("flurm", "budget", "grant", "team", "1h", "--name=base")
                    before = site.run("flurm", "budget", "dump")
                    site.try_run("flurm", "budget", *row.split(), user=user)
                    self.assertEqual(site.run("flurm", "budget", "dump") != before,
                                     role in ("operator", "administrator"), (role, row))

    def test_flurm_allows_no_more(self):
        with Flurm(SETTINGS, "SlurmctldDebug=debug2", "DebugFlags=Protocol", cpus=64) as site:
            found = Matrix(site).run()
            logs = site.log("slurmctld") + site.log("slurmdbd")
        slurms = {name: set(filter(None, roles.split(",")))
                  for name, roles in (line.split("\t") for line in RECORDED.read_text().splitlines())}
        self.assertEqual(list(found), list(slurms), "the record lacks rows")
        if os.environ.get("FLURM_KEEP"):
            print(as_text({name: slurms[name] - roles for name, roles in found.items() if slurms[name] - roles}))
        more = {name: roles - slurms[name] for name, roles in found.items()}
        for pattern, roles, _ in HARMLESS:
            more = {name: each - roles if re.search(pattern, name) else each for name, each in more.items()}
        self.assertEqual(as_text({name: roles for name, roles in more.items() if roles}), "")
        trials = sum(map(len, slurms.values()))
        self.assertGreater(sum(len(roles & slurms[name]) for name, roles in found.items()), 0.85 * trials,
                           "most of what Slurm allows must work, or the trials show nothing")
        for daemon in ("flurmctld", "flurmdbd"):
            page = read(f"docs/develop/protocol/{daemon}.md")
            rows = re.findall(r"(?m)^\| \d+ \| (\w+) \|.*\| (.*) \| write \|$", page)
            self.assertGreater(len(rows), 30)
            expected = {name for name, senders in rows if senders != "root, SlurmUser"} - set(NOT_SENT) - BY_RELEASE
            self.assertEqual({name for name in expected if not re.search(rf"\b{name}\b", logs)}, set(),
                             f"no row sends these with {RELEASE}")


if __name__ == "__main__":
    sys.argv.append("OfSlurm" if IS_SLURM else "OfFlurm")
    main()
