"""Generated jobs in every state: the web UI's routes and `flurm top` say what squeue, sacct and sshare say.

FLURM_SEED selects other jobs."""

import itertools
import os
import pathlib
import random
import re
import shlex
import time
import unittest

from harness import runner
from harness.cluster import ENDED, wait_for
from harness.observed import ObservedWithAccounting, events, ours_only
from harness.terminal import Terminal

SEED = int(os.environ.get("FLURM_SEED", "1"))
CONF = """NodeName=DEFAULT CPUs=64 CoresPerSocket=64 RealMemory=64000 Gres=gpu:2
GresTypes=gpu
AccountingStorageTRES=gres/gpu
PartitionName=debug Nodes=n[1-2] Default=YES MaxTime=600 MaxMemPerCPU=500 PreemptMode=off
PartitionName=long Nodes=n[1-2] DefaultTime=900 PreemptMode=off
PartitionName=low Nodes=n3 PriorityTier=1
PartitionName=high Nodes=n3 PriorityTier=2
PreemptType=preempt/partition_prio
PreemptMode=CANCEL
PriorityType=priority/multifactor
PriorityWeightFairshare=100
JobAcctGatherFrequency=1
JobAcctGatherParams=OverMemoryKill
MinJobAge=3600
"""
PARENTS = {"science": "root", "physics": "science", "chem": "science", "arts": "root"}
SIZES = ("", "-c3", "-n4", "-N2", "-N2 --ntasks-per-node=2", "-n2 -c2", "-N1-2 -n3")
MEMORY = ("", "--mem=200", "--mem-per-cpu=100", "--mem=900")
TIMES = ("", "-t30", "-t2:00:00", "-plong", "-plong -tUNLIMITED", "-plong,debug -t45")
SLEEP = "--wrap=sleep 3000"
GREEDY = "--wrap=/usr/bin/python3 -c 'import time; held = b\"x\" * (90 << 20); time.sleep(600)'"
EPOCH = {"SLURM_TIME_FORMAT": "%s"}
# The API gives these as the state PENDING, with `held`.
HELD_STATES = {"REQUEUE_HOLD", "SPECIAL_EXIT"}


def seconds(text):
    """Of [[DAYS-]HOURS:]MINUTES:SECONDS; None for UNLIMITED and the like."""
    parts = [int(each) for each in re.findall(r"\d+", text)]
    return sum(each * unit for each, unit in zip(reversed(parts), (1, 60, 3600, 86400))) if parts else None


def number(text):
    return int(text) if text.isdigit() else None


def short(label):
    """Without a list of pending tasks, which each release of squeue writes in its own way."""
    return re.sub(r"\[.*", "[", label)


class Site(ObservedWithAccounting):
    def __init__(self):
        super().__init__(3, CONF, ours=True)
        self.chance, self.names = random.Random(SEED), itertools.count()
        os.makedirs(self.dir + "/etc")
        pathlib.Path(self.dir, "etc/gres.conf").write_text("Name=gpu File=/dev/zero\nName=gpu File=/dev/full\n")
        epilog = pathlib.Path(self.folder, "epilog")
        epilog.write_text(f"#!/bin/sh\nwhile [ -e {self.work}/stay.$SLURM_JOB_ID ]; do sleep 0.5; done\n")
        epilog.chmod(0o755)
        with open(self.extra, "a") as file:
            file.write(f"Epilog={epilog}\n")

    def add_accounts(self):
        for account, parent in PARENTS.items():
            self.sacctmgr("add", "account", account, "parent=" + parent, f"fairshare={self.chance.randint(1, 9)}")
        self.sacctmgr("add", "user", "daemon", "account=" + ",".join(PARENTS))
        wait_for(lambda: self.run("sshare", "-ahn", "-oUser").count("daemon") == len(PARENTS), 60, "the associations")

    def drawn(self, *lists):
        words = " ".join(self.chance.choice(each) for each in lists).split()
        return [f"-Jj{next(self.names)}", "-A" + self.chance.choice(list(PARENTS)), *words]

    def generate(self, *options, lists=(SIZES, MEMORY, TIMES)):
        return self.submit("-o/dev/null", *self.drawn(*lists), *options, user="daemon")

    def start(self, *options, **more):
        job = self.generate(*options, SLEEP, **more)
        self.wait_state(job, "RUNNING", seconds=60)
        return job

    def fill(self):
        """Returns the IDs of the held jobs."""
        self.end_on_third_node()
        for script in ("true", "exit 3", "kill -USR1 $$", "srun true"):
            self.generate("--wrap=" + script)
        self.generate("--mem=30", GREEDY, lists=())
        self.generate("-H", "--deadline=now+10", SLEEP, "-plong", "-tUNLIMITED", lists=())
        self.generate("-a1-3", "--wrap=exit $((SLURM_ARRAY_TASK_ID % 2))", lists=(MEMORY, TIMES))
        self.generate("-a1-9:2%2", SLEEP, lists=(MEMORY, TIMES))
        self.run("scancel", self.generate("-H", SLEEP), self.generate("-H", "-a1-4", SLEEP))
        held = [self.generate("-H", *each, SLEEP) for each in ((), (), (), ("--exclusive",), ("--gpus-per-node=1",))]
        for options in (("--begin=now+1day",), ("-dafterok:" + held[0],)):
            self.generate(*options, SLEEP)
        self.generate("-n100", "--begin=now+1day", SLEEP, lists=(TIMES,))
        for options in ((), ("-H",)):
            self.submit("-o/dev/null", *options, *self.drawn(SIZES), ":", *options, *self.drawn(SIZES), SLEEP,
                        user="daemon")
        self.start("--gres=gpu:1")
        self.change_running_jobs()
        self.generate("-N2", "--exclusive", SLEEP, lists=(MEMORY, TIMES))
        return held

    def end_on_third_node(self):
        preempted = self.start("-plow", "--exclusive", "--no-requeue", lists=())
        lost = self.start("-phigh", "--exclusive", "--no-requeue", lists=())
        self.wait_state(preempted, "PREEMPTED", seconds=60)
        self.run("scontrol", "update", "node=n3", "state=down", "reason=test")
        self.wait_state(lost, "NODE_FAIL", seconds=60)

    def change_running_jobs(self):
        names = ("cancelled", "timeout", "requeued", "requeued and held", "restarted", "completing", "suspended",
                 "resumed", "resumed and cancelled", "suspended and cancelled")
        jobs = {name: self.start() for name in names}
        paused = [job for name, job in jobs.items() if name.startswith(("suspended", "resumed"))]
        # The jobs' clocks must advance, so that a wrong calculation gives another result.
        time.sleep(2)
        self.run("scontrol", "suspend", ",".join(paused))
        self.run("scontrol", "update", "job=" + jobs["timeout"], "timelimit=0")
        self.run("scontrol", "requeue", jobs["requeued"] + "," + jobs["restarted"])
        self.run("scontrol", "requeuehold", jobs["requeued and held"])
        self.start_now(jobs["restarted"])
        time.sleep(4)
        self.run("scontrol", "resume", jobs["resumed"] + "," + jobs["resumed and cancelled"])
        time.sleep(1)
        self.run("scancel", *(job for name, job in jobs.items() if name.endswith("cancelled")))
        self.wait_state(jobs["restarted"], "RUNNING", seconds=60)
        self.wait_state(jobs["timeout"], "TIMEOUT", seconds=90)
        pathlib.Path(self.work, "stay." + jobs["completing"]).touch()
        self.run("scancel", jobs["completing"])

    def queue(self):
        """By job ID: the fields that change only with the job, then its run time and its time left."""
        rows = self.run("squeue", "-h", "-tall", "-o%A|%i|%T|%u|%a|%q|%P|%D|%C|%l|%N|%S|%M|%L", env=EPOCH).splitlines()
        jobs = {}
        for job, label, state, user, account, qos, partition, nodes, cpus, limit, hosts, start, used, left in (
                row.split("|") for row in rows):
            fixed = {"label": short(label), "state": "PENDING" if state in HELD_STATES else state,
                     "user": user, "account": account, "qos": qos, "partition": partition, "node_count": int(nodes),
                     "cpus": int(cpus), "time_limit_minutes": seconds(limit) and seconds(limit) // 60}
            if hosts:
                fixed |= {"nodes": hosts, "start_time": int(start)}
            jobs[int(job)] = fixed, seconds(used), seconds(left) if state in ("RUNNING", "SUSPENDED") else None
        return jobs

    def between_listings(self, read):
        """Returns squeue before, what `read` returned, and squeue after, of a moment at which no job changed."""
        def steady():
            before, found, after = self.queue(), read(), self.queue()
            first, second = ({job: each[0] for job, each in jobs.items()} for jobs in (before, after))
            return first == second and (before, found, after)

        return wait_for(steady, 120, "a steady queue")

    def streamed(self, token):
        """The jobs of the event stream, whose clocks run on as they do in the page."""
        with self.open("/api/events", token) as stream:
            seen = events(stream)
            columns = next(seen)[1]["columns"]
            jobs = [dict(zip(columns, row)) for name, data in itertools.takewhile(lambda each: each[0] != "ready", seen)
                    if name == "jobs" for row in data["changed"]]
        for job in jobs:
            passed = int(time.time()) - job["counted_at"] if job["counted_at"] else 0
            job["run_seconds"] += passed
            job["left_seconds"] = job["left_seconds"] and job["left_seconds"] - passed
        return jobs


@ours_only
class SameFacts(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        print("seed", SEED)
        c = cls.c = cls.enterClassContext(Site())
        c.add_accounts()
        cls.held, cls.token = c.fill(), c.token()
        states = {"PENDING", "RUNNING", "SUSPENDED", "COMPLETING", "PREEMPTED", *ENDED} - {"BOOT_FAIL"}
        wait_for(lambda: states <= {state for state, in c.squeue("%T", "-tall")}, 120, "a job in each state")

    def request_of(self, label):
        return self.c.ask(f"/api/jobs/{label.partition('_[')[0]}/explain", self.token)["request"]

    def check_queue(self, read):
        before, jobs, after = self.c.between_listings(read)
        self.assertCountEqual([job["id"] for job in jobs], before)
        for job in jobs:
            (fixed, least_used, most_left), (_, most_used, least_left) = before[job["id"]], after[job["id"]]
            with self.subTest(job=job):
                self.assertEqual({key: job[key] for key in fixed} | {"label": short(job["label"])}, fixed)
                self.assertIn(job["run_seconds"], range(least_used, most_used + 1))
                self.assertIn(job["left_seconds"], [None] if most_left is None else range(least_left, most_left + 1))

    def test_1_the_list_of_jobs(self):
        self.check_queue(lambda: self.c.ask("/api/jobs?state=all", self.token))

    def test_1_the_events_of_the_queue(self):
        self.check_queue(lambda: self.c.streamed(self.token))

    def test_1_the_page_of_each_job(self):
        self.check_queue(lambda: [self.c.ask(f"/api/jobs/{job}", self.token) for job in self.c.queue()])

    def test_1_top(self):
        c = self.c
        top = self.enterContext(Terminal(c, c.bin + "/flurm", "top", "--all", columns=160, rows=200))
        wrong = []

        def agrees():
            before, screen, after = c.between_listings(top.screen)
            rows = {short(line.split()[0]): line for line in re.findall(r"(?m)^\d.*", screen.split("Explanation")[0])}
            wrong[:] = set(rows) ^ {fixed["label"] for fixed, _, _ in before.values()}
            for job, (fixed, least_used, most_left) in before.items():
                line, (_, most_used, least_left) = rows.get(fixed["label"], ""), after[job]
                clocks = [seconds(each) for each in re.findall(r"\d+:\d\d:\d\d", line)] + [None, None]
                # The screen is drawn before it is read, and top knows the controller's time only to a second.
                used = fixed["state"] == "PENDING" or clocks[0] in range(
                    least_used - (fixed["state"] == "RUNNING"), most_used + 1)
                left = fixed["state"] == "PENDING" or clocks[1] in (
                    [None] if most_left is None else range(least_left, most_left + 1 + (fixed["state"] == "RUNNING")))
                if not (used and left and re.search(rf" {fixed['state'][:9]}\S* +{fixed['cpus']} ", line)):
                    wrong.append((line, before[job]))
            counts = [len(c.squeue("%i", "-r", "-t" + state)) for state in ("R", "PD")]
            if "{} running, {} pending".format(*counts) not in screen:
                wrong.append((screen.splitlines()[:1], counts))
            return not wrong

        try:
            wait_for(agrees, 30)
        except AssertionError:
            self.fail(wrong)

    def test_1_the_options_of_a_job_submit_an_equal_one(self):
        c = self.c
        for job in self.held:
            options = self.request_of(job)["options"]
            again = c.submit("-H", *shlex.split(options), user="daemon")
            self.assertEqual(*(c.squeue("%a %q %P %D %C %c %m %l %h %b", "-j", each) for each in (job, again)), options)

    def test_1_accounts(self):
        c = self.c

        def shares():
            return [line.split("|") for line in c.run("sshare", "-hP", "-oAccount,User,NormShares,RawUsage,NormUsage")
                    .splitlines() if not line.split("|")[1]]

        def read():
            return shares(), c.ask("/api/accounts", self.token), c.squeue("%a %T %C %b", "-r", "-tR,PD"), shares()

        def below(account, top):
            return account == top or (account in PARENTS and below(PARENTS[account], top))

        _, (before, accounts, jobs, after), _ = c.between_listings(read)
        self.assertEqual([" " * each["depth"] + each["name"] for each in accounts], [row[0] for row in before])
        for account, least, most in zip(accounts, before, after):
            own = [job for job in jobs if below(job[0], account["name"])]
            running = [job for job in own if job[1] == "RUNNING"]
            with self.subTest(account=account):
                self.assertEqual([account[key] for key in ("running", "pending", "cpus")],
                                 [len(running), len(own) - len(running), sum(int(job[2]) for job in running)])
                self.assertEqual(account["gpus"] > 0, any("gpu" in job[3] for job in running))
                self.assertTrue(int(least[3]) - 1e-6 <= account["billed_hours"] * 3600 <= int(most[3]) + 1, least)
                if account["depth"] > 0:
                    self.assertAlmostEqual(account["shares"], float(least[2]), 5)
                    usage = sorted(float(each[4]) for each in (least, most))
                    self.assertTrue(usage[0] - 1e-5 <= account["usage"] <= usage[1] + 1e-5, usage)

    def test_2_history_after_the_purge(self):
        c = self.c
        options = {job: self.request_of(fixed["label"])["options"] for job, (fixed, _, _) in c.queue().items()}
        for path in pathlib.Path(c.work).glob("stay.*"):
            path.unlink()
        c.run("scancel", "-udaemon")
        conf = pathlib.Path(c.conf)
        conf.write_text(conf.read_text().replace("MinJobAge=3600", "MinJobAge=2"))
        c.run("scontrol", "reconfigure")
        wait_for(lambda: not c.squeue("%i", "-tall"), 120, "the purge")
        wait_for(lambda: "DBD Agent queue size: 0" in c.run("sdiag"), 60, "the records")
        form = "JobIDRaw,JobID,State,Account,Partition,NCPUS,NNodes,Start,End,ElapsedRaw,ExitCode"
        rows = [dict(zip(form.split(","), line.split("|")))
                for line in c.run("sacct", "-anP", "-o", form, "-j", ",".join(map(str, options)),
                                  env=EPOCH).splitlines()]
        jobs = [row for row in rows if "." not in row["JobID"]]
        self.assertLessEqual(set(options), {int(row["JobIDRaw"]) for row in jobs})
        listed = c.ask("/api/history?limit=1000", self.token)["jobs"]
        for array in [each["array"]["id"] for each in listed if each["array"]]:
            listed += c.ask(f"/api/history?job={array}", self.token)["jobs"]
        listed = {each["job"]["id"]: each for each in listed if not each["array"]}
        for row in jobs:
            job = int(row["JobIDRaw"])
            expected = {"state": row["State"].split()[0], "account": row["Account"], "partition": row["Partition"],
                        "start_time": number(row["Start"]), "end_time": int(row["End"]),
                        "run_seconds": int(row["ElapsedRaw"])}
            if expected["start_time"]:
                expected |= {"cpus": int(row["NCPUS"]), "node_count": int(row["NNodes"])}
            page = c.ask(f"/api/history/{job}", self.token)
            with self.subTest(row=row):
                for shown in (listed[job], page):
                    self.assertEqual({key: shown["job"][key] for key in expected}, expected)
                    self.assertEqual(shown["exit_code"], row["ExitCode"])
                self.assertEqual({step["id"]: step["run_seconds"] for step in page["steps"]},
                                 {step["JobIDRaw"].partition(".")[2]: int(step["ElapsedRaw"]) for step in rows
                                  if step["JobIDRaw"].startswith(f"{job}.")})
                request = self.request_of(row["JobID"])
                self.assertIn(request["options"], ("", options.get(job)))
                self.assertRegex(request["submit_line"], "^sbatch ")


if __name__ == "__main__":
    runner.main()
