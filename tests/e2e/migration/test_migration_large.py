"""200 jobs of every kind are taken over, the nodes exchanged, 200 more submitted, and all is given back.

Every job has to end once, with its code and output, and sacct has to say what it says where Slurm ran undisturbed:
migration.expected, which FLURM_REAL=1 (no FLURM at all) checks, and with FLURM_UPDATE_GOLDEN=1 writes.

FLURM_KILLS=10      kill -9 each program at so many random moments; FLURM_SEED gives the same plan again
FLURM_VICTIMS=a,b   only these programs
FLURM_EXCHANGE=0    slurmd stays on the nodes

Nothing is killed where Slurm's own programs would lose by it: slurmctld and slurmd only while no job begins or ends,
and nobody while an srun asks for a step or launches it, which it does not try again.
"""

import collections
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import random
import re
import subprocess
import sys
import time
import unittest

from harness.cluster import REAL, wait_for
from harness.slurm_site import RELEASE, SlurmSite, main

KILLS = int(os.environ.get("FLURM_KILLS", 0))
SEED = int(os.environ.get("FLURM_SEED", random.randrange(10**9)))
EXCHANGE = os.environ.get("FLURM_EXCHANGE") != "0" and not REAL
EXPECTED = pathlib.Path(__file__).parent / "expected/migration.expected"
PATIENCE = 200  # a slurmstepd that found no controller tries again after a minute

# When jobs end. Some more do while the controller changes.
STAGES = ("taken", "exchanged", "doubled", "returned", "restored")
# When each program may be killed.
MOMENTS = {"flurm": ("take-over", "roll-back"),
           "flurmctld": ("take-over", "taken", "exchanged", "submission", "doubled", "roll-back"),
           "flurmnd": ("exchanged", "submission", "doubled", "roll-back") if EXCHANGE else (),
           "slurmd": ("take-over", "exchange", "exchange back"),
           "slurmdbd": ("take-over", "submission", "roll-back", *STAGES),
           "slurmctld": ("take-over", "roll-back")}
VICTIMS = [name for name in os.environ.get("FLURM_VICTIMS", ",".join(MOMENTS)).split(",")
           if MOMENTS[name] and not (REAL and name.startswith("flurm"))]

CONF = """AccountingStorageEnforce=associations,limits,qos
MessageTimeout=30
PartitionName=main Nodes=n[1-6] Default=YES
PartitionName=gpu Nodes=n7
PartitionName=booked Nodes=n8
"""
OWNERS = {0: ("daemon", "physics"), 3: ("games", "biology")}  # by the job's exit code
SAME = "User,Group,Account,Partition,QOS,Reservation,State,ExitCode,Timelimit,NNodes,NTasks,ReqTRES,AllocTRES"
LASTING = "Submit,Start,NodeList"


def one_of(*slots):
    """Shell commands by which a job tells if more use a thing at once than may."""
    tries = " || ".join(f"{{ exec 9>>slots/{slot}; flock -n 9; }}" for slot in slots)
    return f"umask 0; {tries} || echo overbooked"


def without_slurms_quirks(kind, row):
    """Both show with FLURM_REAL=1: 26.05 bills no heterogeneous job, and after kills of Slurm's daemons the record of a
    cancelled job may have the script's signal in place of who cancelled it."""
    if RELEASE == "26.05" and kind == "het":
        row["AllocTRES"] = re.sub(r"^cpu=(\d+)", r"billing=\1,\g<0>", row["AllocTRES"])
    if KILLS and {"slurmctld", "slurmdbd"} & set(VICTIMS) and (row["State"], row["ExitCode"]) == ("CANCELLED", "0:15"):
        row.update(State="CANCELLED by 0", ExitCode="0:0")
    return row


@dataclasses.dataclass
class Job:
    kind: str
    name: str
    code: int
    stage: str
    output: tuple = ("begin", "end")
    id: str = ""
    client: subprocess.Popen = None
    terminal: int = None
    screen: str = ""


class Large(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.began = time.monotonic()
        self.say(f"FLURM_SLURM={RELEASE} FLURM_SEED={SEED}")
        self.random = random.Random(SEED)
        self.plan = collections.defaultdict(list)
        for victim in self.random.sample(VICTIMS * KILLS, len(VICTIMS) * KILLS):
            self.plan[self.random.choice(MOMENTS[victim])].append(victim)
        self.jobs, self.passed, self.lasting = {}, set(), {}
        self.lengths, self.next_verb = {"take-over": 2, "roll-back": 2}, "take-over"
        self.c = self.enterContext(SlurmSite(8, CONF, accounting=True, cpus=64, gpus=4, licenses="solver:4"))
        self.c.run("mkdir", "-m777", "slots")
        for user, account in OWNERS.values():
            self.c.sacctmgr("add", "account", account)
            self.c.sacctmgr("add", "user", user, "account=" + account)
            wait_for(lambda: not self.c.try_run("sbatch", "--test-only", "--wrap=true", user=user).returncode, 60, user)
        self.c.run("scontrol", "create", "reservation", "reservationname=course", "nodes=n8", "users=daemon,games",
                   "starttime=now", "duration=600")

    def say(self, text):
        print(f"{time.monotonic() - self.began:6.1f} s  {text}", file=sys.stderr, flush=True)

    # The jobs.

    def some(self, count, kind, stages, **more):
        for number in range(count):
            code = 3 * (number % 2)
            job = Job(kind, f"{kind}.{len(self.jobs)}", code, stages[number % len(stages)], **more)
            self.jobs[job.name] = job
            yield job

    def ids(self, job):
        return self.c.run("squeue", "-h", "-tall", "-o%F", "-n", job.name).split()

    def body(self, job):
        return f"echo begin; {self.c.gate(job.stage)}; echo end; exit {job.code}"

    def submit(self, job, *options, first="", script=None):
        """A job that ran twice says all twice. Where a kill took the answer, the queue tells whether it came."""
        output = job.name + ("_%a" if job.kind == "array" else "") + ".out"
        for attempts_left in range(KILLS, -1, -1):
            try:
                known = attempts_left < KILLS and self.ids(job)
                job.id = known[0] if known else self.c.submit(
                    "-J", job.name, "-t120", "-o", output, "--open-mode=append", *options,
                    script=script or f"{first}\n{self.body(job)}", user=OWNERS[job.code][0])
                return job
            except AssertionError:
                if not attempts_left:
                    raise

    def submit_without_steps(self, stages, verb):
        """168 jobs."""
        plain = [self.submit(job) for job in self.some(54, "plain", stages)]
        for job in self.some(6, "plain", [verb]):
            self.submit(job)
        for job, before in zip(self.some(24, "dependent", stages[::-1]), plain):
            self.submit(job, f"--dependency={'afternotok' if before.code else 'afterok'}:{before.id}",
                        first=f"grep -q end {before.name}.out || echo early")
        for job in self.some(12, "held", stages):
            self.submit(job, "--hold", first=f"test -e {job.stage}.released || echo early")
        for job in self.some(3, "array", stages[::-2]):
            self.submit(job, "--array=0-9%2", first=one_of(job.name + "a", job.name + "b"))
        for job in self.some(10, "reserved", stages, output=("course n8", "begin", "end")):
            self.submit(job, "-pbooked", "--reservation=course", "-c16",
                        first="echo $SLURM_JOB_RESERVATION $SLURMD_NODENAME; " + one_of("r1", "r2", "r3", "r4"))
        for job in self.some(12, "licensed", stages):
            self.submit(job, "-Lsolver", first=one_of("l1", "l2", "l3", "l4"))
        for job in self.some(12, "gpu", stages):
            self.submit(job, "-pgpu", "--gres=gpu:1", first=one_of("gpu${SLURM_JOB_GPUS:?}"))
        for job in self.some(4, "cancelled", stages[1:], output=("begin", "CANCELLED")):
            self.submit(job, script="echo begin; exec " + self.c.gate("never"))
        for job in self.some(4, "signalled", stages[1:]):
            self.submit(job, script=f"trap 'kill $!; echo end; exit {job.code}' USR1\n"
                                    f"{self.c.gate('never')} & echo begin; wait")

    def submit_with_steps(self, stages):
        """32 jobs. A step runs through the changes; another begins after them."""
        def script(job, option):
            return (f"srun {option} sh -c '{self.body(job)}' 2>{job.name}.err; code=$?\n"
                    f"{self.c.gate(job.stage + '-calm')}; srun --quiet -N1 -n1 echo again; exit $code")

        output = ("begin", "begin", "end", "end", "again")
        started = [self.submit(job, "-N2", script=script(job, "-n2"))
                   for job in self.some(16, "steps", stages, output=output)]
        started += [self.submit(job, "-n1", ":", "-J", job.name, "-t120", "-c2", script=script(job, "--het-group=0,1"))
                    for job in self.some(4, "het", stages[1:], output=output)]
        for program in ("srun", "salloc"):
            started += [self.at_terminal(job, program) for job in self.some(3, program, stages[::-1])]
        for program, stage in (("srun", stages[1]), ("salloc", stages[-1])):
            for job in self.some(1, "held-" + program, [stage]):
                self.at_terminal(job, program, "--hold")
        self.wait_none(lambda: [(job, self.output(job)) for job in started
                                if self.output(job).count("begin") < job.output.count("begin")], "steps did not begin")

    def at_terminal(self, job, program, *options):
        job.terminal, other = os.openpty()
        os.set_blocking(job.terminal, False)
        self.addCleanup(os.close, job.terminal)
        options += ("--pty",) if program == "srun" else ()
        # salloc gives its command the terminal after the start. One that reads before that would be stopped for good.
        read = "trap '' TTIN; for _ in $(seq 300); do read -r _ word && break; sleep 0.1; done"
        script = f"echo begin; {read}; {'srun' if program == 'salloc' else ''} echo $word; exit {job.code}"
        job.client = self.c.spawn("setsid", "--ctty", program, "-J", job.name, "-t120", *options, "sh", "-c", script,
                                  user=OWNERS[job.code][0], stdin=other, stdout=other, stderr=other)
        os.close(other)
        job.id = wait_for(lambda: self.ids(job), PATIENCE, job.name)[0]
        return job

    def output(self, job, task=""):
        if job.client:
            with contextlib.suppress(OSError):
                job.screen += os.read(job.terminal, 65536).decode().replace("\a", "")  # salloc rings after a wait
            return tuple(line for line in job.screen.splitlines() if line in job.output)
        with contextlib.suppress(FileNotFoundError):
            return tuple(re.sub(r".*\*\*\* JOB .* (CANCELLED) AT .*", r"\1", line)
                         for line in self.c.read(f"{job.name}{task}.out").splitlines())
        return ()

    def let_end(self, stage):
        with self.kills(stage):
            self.c.open_gate(stage)
        self.c.open_gate(stage + "-calm")
        pathlib.Path(self.c.work, stage + ".released").touch()
        for job in (job for job in self.jobs.values() if job.stage == stage):
            if job.kind.startswith("held"):
                self.c.run("scontrol", "release", job.id)
            if job.kind in ("cancelled", "signalled"):
                self.c.run("scancel", *(["--batch", "--signal=USR1"] if job.kind == "signalled" else []), job.id)
            if job.client:
                self.wait_none(lambda: not self.output(job) and job, "no prompt")
                os.write(job.terminal, b"say end\n")
        self.passed.add(stage)
        self.settle()

    # What is seen.

    def wait_none(self, left, what):
        deadline = time.monotonic() + PATIENCE
        while found := left():
            self.assertLess(time.monotonic(), deadline, f"{what}: {found}")
            time.sleep(0.3)

    def queue(self):
        return sorted(map(tuple, self.c.squeue("%i %j %T %N %u %P", "--array")))

    def records(self):
        return self.c.sacct("--allusers", "--duplicates", "-Snow-1days", form=f"JobID,JobName,End,{LASTING},{SAME}")

    def busy(self):
        """Jobs that have yet to begin or end, as the gates stand."""
        for number, name, state, *_ in self.queue():
            job = self.jobs[name]
            if state == "PENDING" and job.kind in ("dependent", "reserved", "licensed", "gpu"):
                continue
            task = "".join(number.partition("_")[1:])
            waits = state == "PENDING" and job.kind.startswith(("held", "array"))
            if job.stage in self.passed or not (waits or "begin" in self.output(job, task)):
                yield number, name, state

    def settle(self):
        try:
            self.wait_none(lambda: list(self.busy()), "jobs did not begin or end")
        except AssertionError:
            for number, name, _ in list(self.busy())[:3]:
                steps = self.c.try_run("scontrol", "-o", "show", "step", number).stdout
                logged = re.findall(rf".*JobId={re.escape(number)}\b.*", self.c.log("slurmctld"))
                self.say(f"{self.output(self.jobs[name])} {self.jobs[name]}\n{steps}" + "\n".join(logged[-10:]))
            raise

    def rest(self):
        """Until nothing changes any more, accounting knows it, and a slurmctld that may be killed has saved it."""
        def changes():
            self.settle()
            before = set(self.queue())
            time.sleep(7 if KILLS else 2)
            recorded = {row["JobID"] for row in self.records() if row["State"] == "RUNNING" and "." not in row["JobID"]}
            return before ^ set(self.queue()) or recorded ^ {row[0] for row in before if row[2] == "RUNNING"}

        self.wait_none(changes, "the queue still changes, or sacct differs from it")
        for row in self.records():
            if row["State"] != "PENDING":
                self.lasting.setdefault(row["JobID"], [row[field] for field in LASTING.split(",")])

    # The changes.

    def kill(self, victim, restart=True):
        """Says whether it ran."""
        nodes = [name for name in self.c.names if self.c.programs[name] == victim]
        name = self.random.choice(nodes) if nodes else victim
        ran = self.c.kill(name)
        if ran:
            self.say(f"  killed {victim} {name if nodes else ''}")
            if restart:
                self.c.start(name)
        return ran

    @contextlib.contextmanager
    def kills(self, moment):
        def work():
            for victim in self.plan.pop(moment, ()):
                time.sleep(self.random.uniform(0, 0.6))
                self.assertTrue(self.kill(victim), victim + " had ended by itself")

        self.say(moment)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            killer = pool.submit(work)
            yield
            killer.result()

    def cross(self):
        verb = self.next_verb
        if not REAL:
            self.c.migrate(verb)
            self.assertEqual((self.c.status()["mode"], bool(self.c.pid("slurmctld"))),
                             ("standalone", False) if verb == "take-over" else ("shadow", True))
        self.next_verb = "roll-back" if verb == "take-over" else "take-over"

    def interrupt(self, victim):
        """Kills during a change of the controller; says whether the victim ran at that moment."""
        if REAL:
            return self.kill(victim)
        verb, began = self.next_verb, time.monotonic()
        delay = self.random.uniform(0, self.lengths[verb])
        self.say(f"  {verb}, for {victim} after {delay:.2f} s")
        with open(self.c.dir + "/log/flurm.log", "a") as log:
            flurm = self.c.spawn(*self.c.migrate_command(verb), stdout=log, stderr=log)
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.assertEqual(flurm.wait(delay), 0, self.c.log("flurm")[-3000:])
            self.lengths[verb] = time.monotonic() - began
            return False
        self.lengths[verb] *= 1.2  # until a moment lies behind the end
        if victim == "flurm":
            flurm.kill()
        hit = victim == "flurm" or self.kill(victim, restart=not victim.endswith("ctld"))
        flurm.wait(300)
        return hit

    def change_controller(self, verb):
        """For each kill the cluster goes to the other side once more, so that none meets a step with nothing to do."""
        def seen():
            queue = [row for row in self.queue() if self.jobs[row[1]].stage != verb]
            return queue, sorted(row for row in self.c.squeue("%i %N", "--steps") if not row[0].endswith(".batch"))

        self.rest()
        self.say(verb)
        before, victims = seen(), self.plan.pop(verb, [])
        while victims or self.next_verb != verb:
            if victims and self.interrupt(victims[-1]):
                victims.pop()
            self.cross()
            self.assertEqual(seen(), before)
        self.c.open_gate(verb)
        self.passed.add(verb)
        self.cross()
        self.assertEqual(seen(), before)

    def exchange(self, program):
        for node in self.c.names if EXCHANGE else ():
            self.c.exchange(node, program)

    def kill_at_rest(self, moment):
        if self.plan[moment]:
            self.rest()
        with self.kills(moment):
            pass

    # The outcome.

    def check_outputs(self):
        wrong = []
        for job in self.jobs.values():
            if job.client and job.client.wait(PATIENCE) != job.code:
                wrong.append((job, job.client.returncode))
            tasks = [f"_{task}" for task in range(10)] if job.kind == "array" else [""]
            wrong += [(job, task, self.output(job, task)) for task in tasks if self.output(job, task) != job.output]
        self.assertEqual(wrong, [])

    def check_accounting(self):
        self.wait_none(lambda: sum("." not in row["JobID"] for row in self.records()) < 400, "jobs without a record")
        self.wait_none(lambda: [row for row in self.records() if row["End"] == "Unknown"], "open records")
        rows = self.records()
        self.assertEqual([each for each in collections.Counter(row["JobID"] for row in rows).items() if each[1] > 1],
                         [], "recorded twice")
        jobs = {row["JobID"]: self.jobs[row["JobName"]] for row in rows if "." not in row["JobID"]}
        alike, changed = collections.defaultdict(list), []
        for row in rows:
            number, _, step = row["JobID"].partition(".")
            job, now = jobs[number], [row[field] for field in LASTING.split(",")]
            self.assertEqual(re.split("[_+]", number)[0], job.id)
            self.assertTrue(row["Submit"] <= row["Start"] <= row["End"], row)
            if self.lasting.get(row["JobID"], now) != now:
                changed.append((row["JobID"], self.lasting[row["JobID"]], now))
            row = row if step else without_slurms_quirks(job.kind, row)
            alike["|".join([f"{job.kind}-{job.code}", step and f"{step} {row['JobName']}",
                            *(row[field] for field in SAME.split(","))])].append(row["JobID"])
        lines = {f"{line}|{len(numbers)} times": numbers for line, numbers in sorted(alike.items())}
        if REAL and not KILLS and os.environ.get("FLURM_UPDATE_GOLDEN"):
            EXPECTED.write_text("".join(line + "\n" for line in lines))
        differences = [f"+ {line}: {' '.join(lines[line][:6])}" if line in lines else "- " + line
                       for line in sorted(lines.keys() ^ set(EXPECTED.read_text().splitlines()))]
        self.assertFalse(bool(differences or changed), "\n".join([SAME, *differences, LASTING, *map(str, changed)]))
        self.assertEqual(len(jobs), 400)

    def test_there_and_back(self):
        self.submit_with_steps(STAGES)
        self.submit_without_steps(STAGES, "take-over")
        self.change_controller("take-over")
        self.let_end("taken")
        self.kill_at_rest("exchange")
        self.exchange("flurmnd")
        self.let_end("exchanged")
        self.submit_with_steps(STAGES[2:])
        with self.kills("submission"):
            self.submit_without_steps(STAGES[2:], "roll-back")
        self.settle()
        self.let_end("doubled")
        self.change_controller("roll-back")
        self.let_end("returned")
        self.exchange("slurmd")
        self.kill_at_rest("exchange back")
        self.let_end("restored")
        self.wait_none(self.queue, "jobs are left")
        for check in (self.check_outputs, self.check_accounting):
            with self.subTest(check.__name__):
                check()
        self.assertEqual(self.c.run("sinfo", "-hR"), "", "nodes are drained or down")
        self.assertIn("Used=0", self.c.run("scontrol", "show", "licenses"))


if __name__ == "__main__":
    main()
