"""Slurm's clients say the same of every kind of record before and after a take-over, and before and after a roll-back.

Each kind is made once under either controller. In the end slurmctld brings all jobs to their ends, and each has one row
in accounting. FLURM_SLURM: the release. FLURM_DBD=flurmdbd: that in place of slurmdbd.
"""

import collections
import contextlib
import os
import re
import subprocess
import time
import unittest

from harness.cluster import fields, wait_for
from harness.slurm_site import DEVICES, SlurmSite, main

CONF = """PriorityType=priority/multifactor
PriorityWeightQOS=1000
AccountingStorageEnforce=associations,limits,qos
AccountingStoreFlags=job_script
ScronParameters=enable
GresTypes=gpu,shard
AccountingStorageTRES=gres/gpu
MaxNodeCount=10
TreeWidth=65533
MessageTimeout=30
Epilog={dir}/etc/epilog
PartitionName=debug Nodes=n[1-3] Default=YES
PartitionName=other Nodes=n[1-2]
PartitionName=spare Nodes=n[3,5]
"""
PATIENCE = 90
USER = "daemon"

# What goes on by itself, or is measured anew.
PASSING = {"RunTime", "LastSchedEval", "CPULoad", "FreeMem", "LastBusyTime", "BootTime"}
# What FLURM shows in another way than Slurm also of its own jobs, or Slurm in another way after any restart.
SHOWN_OTHERWISE = re.compile("|".join([
    "(late|cron|array) (AccrueTime|EligibleTime)", "suspended Priority", "salloc Command", "cron OOMKillStep",
    "(late|held|dependent|array|cron) NumNodes", "late (NumTasks|NumCPUs|MinCPUsNode)",
    "shard (GRES|shares)", "het AllocTRES", "GresUsed", "NodeName=n2 +(ReservationName|State)",
    "NodeName=n[35] +(AllocMem|AllocTRES|CPUAlloc|State)"]))  # Slurm frees what a completing job has


class Site(SlurmSite):
    def machines(self):
        """Not in the order of their names, which is that of Slurm's arrays."""
        lines = super().machines().splitlines()
        return "\n".join([*lines[:2], *(line + " Gres=gpu:4,shard:16" for line in reversed(lines[2:])), ""])

    def configure(self):
        super().configure()
        self.programs["slurmdbd"] = os.environ.get("FLURM_DBD", "slurmdbd")
        self.write("gres.conf", "".join(f"Name=gpu File={device}\n" for device in DEVICES) + "Name=shard Count=16\n")
        self.write("epilog", f"#!/bin/sh\n[ ! -e {{work}}/slow.$SLURM_JOB_ID ] || /usr/bin/{self.gate('end')}\n")
        os.chmod(self.dir + "/etc/epilog", 0o755)


class Handover(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.c = c = self.enterContext(Site(5, CONF, accounting=True, cpus=24, licenses="solver:8"))
        c.sacctmgr("add", "qos", "fast", "priority=10")
        c.sacctmgr("add", "account", "physics", "fairshare=3")
        c.sacctmgr("add", "user", USER, "account=physics", "qos=normal,fast")
        wait_for(lambda: not c.try_run("sbatch", "--test-only", "--wrap=true", user=USER).returncode, PATIENCE, USER)
        self.jobs, self.clients, self.begun = collections.defaultdict(list), [], 0
        self.wait = f"sh -c 'echo >>begun; exec {c.gate('end')}'"
        self.cron = c.try_run("which", "scrontab").returncode == 0  # Debian 12 has none
        c.run("install", "-m666", "/dev/null", "begun")

    def submit(self, name, *options, script=None, tasks=0):
        """`tasks`: how many of it begin to wait."""
        self.jobs[name].append(self.c.submit("-J", name, "-t60", *options, script=script or self.wait, user=USER))
        self.begun += tasks
        return self.jobs[name][-1]

    def scontrol(self, words):
        return self.c.run("scontrol", *words.split())

    def make_cluster_records(self, tag, node):
        self.scontrol(f"create reservation reservationname=cores{tag} nodes={node} corecnt=2 users={USER},root "
                      "licenses=solver:1 starttime=now duration=600")
        self.scontrol(f"create reservation reservationname=later{tag} nodes={node} accounts=physics flags=maint,weekly "
                      f"starttime=now+{tag}days duration=60")
        self.scontrol(f"create partitionname=made{tag} nodes=n[1-2] maxtime=90 allowaccounts=physics")
        self.scontrol(f"update partitionname=other maxtime=10{tag} prioritytier={tag + 1}")
        self.scontrol(f"create nodename=dynamic{tag} cpus=2 realmemory=100 state=future")
        self.scontrol(f"update nodename=n4 state=drain reason=fan{tag} comment=rack{tag}")
        self.c.run("strigger", "--set", "--node=" + node, "--down", f"--offset={tag}", "--flags=perm",
                   "--program=/bin/true", user="slurm")

    def make_jobs(self, tag):
        c, step = self.c, "srun " + self.wait
        first = self.submit("steps", "-N2", "-n3", "--mem=300", "--comment=text", "--qos=fast", tasks=4,
                            script=f"srun --overlap -N1 -n1 {self.wait} & {step}; wait")
        self.submit("gpu", "-N2", "--gres=gpu:1", "-Lsolver:2", "--mail-type=end", script=step, tasks=2)
        self.submit("shard", "--gres=shard:2", "-wn1", script=step, tasks=1)
        self.submit("het", "-n1", ":", "-Jhet", "-t60", "-c2", script="srun --het-group=0,1 " + self.wait, tasks=2)
        self.submit("reserved", f"--reservation=cores{tag}", tasks=1)
        self.submit("made", f"-pmade{tag},debug", "--signal=B:USR1@30", tasks=1)
        array = self.submit("array", "--array=1-7:2%2", tasks=2)
        self.submit("dependent", f"--dependency=afterok:{first},afterany:{array}", "--gpus=1", "-n2", script=step)
        self.submit("held", "--hold", "--exclusive", "--nice=5", "-xn1")
        self.submit("late", "--begin=now+1hour", "--ntasks-per-node=2", "-N1-2")
        suspended, failed = self.submit("suspended", tasks=1), self.submit("failed", script="exit 3")
        self.clients.append(c.spawn("sh", "-c", f"salloc -Jsalloc -t60 {step}", user=USER, stderr=subprocess.DEVNULL))
        self.begun += 1
        if self.cron:
            c.run("scrontab", "-", stdin="#SCRON -J cron -t 5\n1-3 4 1 2 * true\n", user=USER if tag == 1 else None)
        c.run("strigger", "--set", "--jobid=" + first, "--fini", "--program=/bin/true", user="slurm")
        wait_for(lambda: len(c.read("begun")) == self.begun, PATIENCE, "all tasks")
        c.wait_state(failed, "FAILED", seconds=PATIENCE)
        self.scontrol("suspend " + suspended)

    def make_completing(self, node):
        job = self.submit("completing", "-pspare", "-w" + node, script="touch slow.$SLURM_JOB_ID")
        self.c.wait_state(job, "COMPLETING", seconds=PATIENCE)

    def seen(self):
        out = {}
        for kind in ("job", "step", "node", "reservation", "partition", "licenses"):
            for line in self.scontrol("-o -d --future show " + kind).splitlines():
                record = fields(line)
                name = f"{line.split()[0]} {record.get('JobName', '')}"
                out.update({f"{name} {key}": sorted(value.split(",")) if key == "TRES" else value
                            for key, value in record.items() if key not in PASSING})
                out[name + " shares"] = re.findall(r"CPU_IDs=\S+ Mem=\S+ GRES=\S*", line)
        for command in ("squeue -r -o%i,%j,%T,%N,%P,%q,%E", "sshare -aP -oaccount,user,rawshares,normshares",
                        "strigger --get", *["scrontab -l -u " + USER] * self.cron):
            out.update({f"{command.split()[0]}: {line}": True for line in self.c.run(*command.split()).splitlines()})
        return out

    def cross(self, verb):
        wait_for(lambda: os.path.exists(self.c.state_dir + "/job_state"), PATIENCE, "slurmctld's first files")
        # slurmctld loses count of shards at a start, and excuses that only for jobs of an earlier second than its own.
        time.sleep(1)
        before = self.seen()
        self.c.migrate(verb)
        wait_for(lambda: self.scontrol("show node n[1-5]").count("OS=Linux") == 5, PATIENCE, "registrations")
        after = self.seen()
        changed = [f"{key}: {before.get(key)} -> {after.get(key)}" for key in sorted(before | after)
                   if before.get(key) != after.get(key) and not SHOWN_OTHERWISE.search(key)]
        with self.subTest(verb):
            self.assertFalse(bool(changed), "\n" + "\n".join(changed))

    def wait_none(self, left):
        with contextlib.suppress(AssertionError):
            wait_for(lambda: not left(), PATIENCE)
        self.assertEqual(left(), [])

    def let_all_end(self):
        for name, words in (("suspended", "resume "), ("held", "release "), ("late", "update starttime=now jobid=")):
            for job in self.jobs[name]:
                self.scontrol(words + job)
        self.c.open_gate("end")
        self.wait_none(lambda: [row for row in self.c.squeue("%j %i %T %r") if row[0] != "cron"])
        self.assertEqual([client.wait(PATIENCE) for client in self.clients], [0, 0])

    def check_accounting(self):
        def rows():
            found = self.c.sacct("-aD", "-Snow-1days", form="JobID,JobName,User,State,ExitCode,End")
            return [row for row in found if row["JobName"] != "cron"]

        once = {**dict.fromkeys(self.jobs, 1), "het": 2, "array": 4, "salloc": 1, "batch": 16, "sh": 8}
        # sacct does not show a job that was held until it has heard more of it, so no open row does not mean all rows.
        with contextlib.suppress(AssertionError):
            wait_for(lambda: sum(row["End"] != "Unknown" for row in rows()) >= 2 * sum(once.values()), PATIENCE)
        self.assertEqual(dict(collections.Counter(row["JobName"] for row in rows())),
                         {name: 2 * count for name, count in once.items()},
                         " ".join(f"{row['JobID']}:{row['JobName']}" for row in rows()))
        for row in rows():
            failed = row["JobID"].partition(".")[0] in self.jobs["failed"]
            self.assertEqual((row["State"], row["ExitCode"]), ("FAILED", "3:0") if failed else ("COMPLETED", "0:0"))
            self.assertEqual(row["User"], "" if "." in row["JobID"] else USER)
        for job in self.jobs["held"]:
            self.assertIn(self.wait, self.c.run("sacct", "--batch-script", "-j", job))

    def test_there_and_back(self):
        for tag, verb in ((1, "take-over"), (2, "roll-back")):
            self.make_cluster_records(tag, "n2")
            self.make_jobs(tag)
            self.c.stop("slurmdbd")  # so that records are left over for the other controller
            self.make_completing(f"n{1 + 2 * tag}")  # nothing starts on a completing node
            self.cross(verb)
            self.c.start("slurmdbd")
        # While slurmctld 22.05 delivers its backlog, its own record of a pending job can arrive after the job's end.
        wait_for(lambda: self.c.sacct("-Xj", self.jobs["completing"][-1], form="JobID"), PATIENCE, "the backlog")
        self.let_all_end()
        self.check_accounting()
        self.assertEqual(re.findall(r".*(?:underflow|Orphan|Purged|fatal|error: gres).*", self.c.log("slurmctld")), [])


if __name__ == "__main__":
    main()
