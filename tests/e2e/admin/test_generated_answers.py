"""`flurm where` and `flurm explain` agree with Slurm's commands, and with what happens, for generated jobs.

FLURM_SEED selects the jobs, FLURM_REQUESTS the number of requests for `where`, and FLURM_SLURM the clients."""

import json
import os
import random
import re
import shlex
import unittest

from harness.attempts import explained
from harness.cluster import wait_for
from harness.labs import ANN, BOB, SLEEP, Labs
from harness.slurm_site import main

SEED = int(os.environ.get("FLURM_SEED", "1"))
REQUESTS = int(os.environ.get("FLURM_REQUESTS", "60"))
JOB_SUBMIT = """function slurm_job_submit(job)
  if job.comment == "forbidden" then slurm.log_user("not here") return slurm.ERROR end
  return slurm.SUCCESS
end
function slurm_job_modify() return slurm.SUCCESS end
"""
# A request has at most one option of each row.
OPTIONS = (
    "-N1 | -N2 | -N1-2 | -N3",
    "-n1 | -n2 | -n5 | -n9",
    "-c2 | -c4 | -c5",
    "--ntasks-per-node=2 | --ntasks-per-node=5 | --ntasks-per-core=1 | --ntasks-per-socket=1 | --ntasks-per-gpu=2",
    "--sockets-per-node=2 | --sockets-per-node=3 | --cores-per-socket=2 | --threads-per-core=1 | --threads-per-core=2",
    "-wn1 | -wn2 | -wn1,n2 | -wn7",
    "-xn1 | -xn[1-2]",
    "-G1 | -G2 | -G3 | --gres=gpu:1 | --gres=gpu:3 | --gpus-per-node=2 | --gpus-per-task=1 | --gpus-per-socket=1",
    "--cpus-per-gpu=2 | --mincpus=3 | --overcommit | --contiguous",
    "--mem=100 | --mem=17G | --mem-per-cpu=5G",
    "--exclusive | --oversubscribe | --exclusive --oversubscribe",
    "-t5 | -t90 | -t20 --time-min=30",
    "-qown | -qborrow | -qown,borrow | -qclosed",
    "-Alab | -Anone",
    "-Lsolver | -Lsolver:3 | -Cnone | --gres=fpga",
    "-a1-2%1 | -a1-9999",
    "-H | --begin=now+1hour | --begin=2099-01-01 | -dafterok:{busy} | -dafterok:9999 | --deadline=now+10",
    "--comment=forbidden | --nice=-5 | --nice=5 | --reboot | --reservation=none | --no-such | --acctg-freq=task=0",
)


def seconds(text):
    """Of a time in squeue or sacct; None if it is no number."""
    if not (found := re.fullmatch(r"(?:(\d+)-)?(?:(\d+):)?(\d+):(\d+)", text)):
        return None
    return sum(int(part or 0) * unit for part, unit in zip(found.groups(), (86400, 3600, 60, 1)))


class Where(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Labs("PartitionName=short Nodes=n2 MaxTime=30", "Licenses=solver:2",
                                           "JobSubmitPlugins=lua", files={"job_submit.lua": JOB_SUBMIT}))

    def occupy(self, draw):
        """Returns the options of the running jobs, by their IDs."""
        self.c.end_jobs()
        loads = [("-wn1", f"-c{draw.randint(1, 4)}", f"--gres=gpu:{draw.randint(0, 2)}", "-qown"),
                 ("-wn2", f"-c{draw.randint(1, 4)}", f"--gres=gpu:{draw.randint(0, 2)}", "-qborrow", "--no-requeue")]
        return {self.c.start_job(*each, user=BOB): each for each in loads[:draw.randint(1, 2)]}

    def end(self, job, load):
        """Ends the job, and replaces those that it has preempted."""
        c = self.c
        c.run("scancel", job)
        wait_for(lambda: all(each in load and state == "R" for each, state in c.squeue("%F %t")), 60, "the job's end")
        for preempted in set(load) - {line[0] for line in c.squeue("%F")}:
            options = load.pop(preempted)
            load[c.start_job(*options, user=BOB)] = options

    def has_started(self, job, load):
        """Waits until the job runs, or is pending with a reason and preempts nothing."""
        def decided():
            rows = self.c.squeue("%F %t %r")
            own = [row for row in rows if row[0] == job]
            if any(state == "R" for _, state, _ in own):
                return "started"
            is_intact = {each for each, state, _ in rows if state == "R"} >= set(load)
            return is_intact and all(reason != "None" for _, _, reason in own) and "waits"

        return wait_for(decided, 60, "the scheduler") == "started"

    def check_request(self, options, load):
        c = self.c
        asked = c.try_run("flurm", "where", "--json", *options, user=ANN)
        request = json.loads(asked.stdout)["partitions"][0]["request"] if asked.stdout else {"text": "rejected"}
        tested = c.try_run("sbatch", "--test-only", *options, *SLEEP, user=ANN)
        submitted = c.try_run("sbatch", "--parsable", "-o/dev/null", *options, *SLEEP, user=ANN)
        said = f"{request['text']} {asked.stderr}\n{tested.stderr}{submitted.stderr}"
        is_now = request["text"].startswith("now")
        if submitted.returncode != 0:
            is_partial = "Not considered" in asked.stdout  # then a job that would wait is not known to be rejected
            self.assertTrue(request["text"].startswith("rejected") or (is_partial and not is_now), said)
            return "rejected"
        job = submitted.stdout.strip()
        try:
            self.assertIn("start", request, said)
            self.assertEqual(is_now, self.has_started(job, load), said)
            if is_now:
                self.assertEqual(tested.returncode, 0, said)
                self.assertEqual("Preempts" in tested.stderr, request["preempted_jobs"] > 0, said)
        finally:
            self.end(job, load)
        return "now" if is_now else "waits"

    def test_requests(self):
        draw, verdicts, load = random.Random(SEED), [], {}
        for number in range(REQUESTS):
            load = load if number % 15 else self.occupy(draw)
            chosen = [draw.choice(row.split(" | ")) for row in draw.sample(OPTIONS, draw.randint(1, 3))]
            options = [draw.choice(("-pdebug", "-pdebug", "-pshort")), *" ".join(chosen).format(busy=min(load)).split()]
            with self.subTest(seed=SEED, options=" ".join(options), load=list(load.values())):
                verdicts.append(self.check_request(options, load))
        self.assertEqual(set(verdicts), {"now", "waits", "rejected"})

    def test_requests_whose_result_depends_on_the_client(self):
        load = self.occupy(random.Random(0))
        for options in ("-wn1,n2 -N1", "-wn1,n2 -n1", "-G1 -N2", "-c2 -G1 --cpus-per-gpu=1", "--gpus-per-task=1",
                        "--gres=gpu:1 --gpus-per-node=1", "-n3 --ntasks-per-node=2",
                        "--ntasks-per-gpu=1 --gpus-per-task=1", "-N1-2 --ntasks-per-node=5 -c5", "-N2-3 -c2"):
            with self.subTest(options):
                self.check_request(["-pdebug", *options.split()], load)

    def test_offers(self):
        c, draw = self.c, random.Random(SEED)
        for qos in ("own", "borrow", "own,borrow"):
            load = self.occupy(draw)
            answer = json.loads(c.run("flurm", "where", "--json", "-pdebug", "-q" + qos, user=ANN))
            for offer in answer["partitions"][0]["offers"]:
                smallest = f"sbatch -pdebug -q{qos} -t1" + (" -G1" if offer["resource"] == "gpus" else "")
                with self.subTest(seed=SEED, offer=offer, load=list(load.values())):
                    job = c.submit(*shlex.split(offer.get("command", smallest))[1:], "-o/dev/null", *SLEEP, user=ANN)
                    started = self.has_started(job, load)
                    self.end(job, load)
                    self.assertEqual(started, offer["count"] > 0)


class Explain(unittest.TestCase):
    def make_jobs(self, c, draw):
        """Returns the ID of a job in each state."""
        def submit(*options, script="sleep 600"):
            limit = draw.choice(((), (f"-t{draw.randint(5, 3000)}",)))
            return c.submit("-o/dev/null", "-qborrow", *limit, *options, script=script, user=draw.choice((ANN, BOB)))

        def running(*options, **more):
            job = submit(*options, **more)
            c.wait_state(job, "RUNNING", seconds=60)
            return job

        def has_run(job, least):
            wait_for(lambda: seconds(c.job(job)["RunTime"]) >= least, 60, "its run time")

        # sacct subtracts 128 from higher exit codes.
        jobs = [submit(script=f"sleep {draw.randint(0, 2)}; {end}")
                for end in ("true", f"exit {draw.randint(1, 127)}", f"kill -{draw.choice((9, 11, 15))} $$")]
        jobs += [submit("-t1", "--deadline=now+68", "-qown", "-G3"),
                 submit(f"-dafterok:{jobs[1]}"), submit("-H"), submit("--begin=now+1hour")]
        resumed, requeued, ended_late = running("-wn1"), running("-wn1"), running("-wn1", script=c.gate("late"))
        clock, cancelled, cancelled_suspended = running("-wn2"), running("-wn2"), running("-wn2")
        suspended = running("-wn2")
        has_run(suspended, draw.randint(1, 2))
        for job in (resumed, ended_late, cancelled_suspended, suspended):
            c.run("scontrol", "suspend", job)
        has_run(clock, seconds(c.job(clock)["RunTime"]) + draw.randint(3, 5))
        for job in (resumed, ended_late):
            c.run("scontrol", "resume", job)
        c.open_gate("late")
        c.run("scontrol", "requeuehold", requeued)
        c.run("scontrol", "update", "job=" + clock, f"TimeLimit={draw.randint(5, 500)}")
        never_ran = submit("-H")
        c.run("scancel", cancelled, cancelled_suspended, never_ran)
        lost = running("-wn3", "--no-requeue")
        c.run("scontrol", "update", "node=n3", "state=down", "reason=test")
        jobs += [resumed, ended_late, requeued, clock, cancelled, cancelled_suspended, suspended, never_ran, lost,
                 submit("-N2", "--exclusive"), submit("-wn3"), submit("-qown", "-G3"), submit(f"-dafterany:{clock}")]
        timed_out = running("-wn4", "-t5")
        c.run("scontrol", "update", "job=" + timed_out, "EndTime=now+2")
        c.wait_end(timed_out, 90)
        preempted = running("-wn4", "--exclusive", "--no-requeue", "-t5")
        jobs += [timed_out, preempted, running("-wn4", "-qown", "--exclusive")]
        for job in (*jobs[:4], ended_late):
            c.wait_end(job, 90)
        wait_for(lambda: not c.squeue("%i", "-tCG"), 60, "the cleanup")
        return jobs

    def check_in_queue(self, c, job):
        def shown():
            (row,) = c.squeue("%T %r %M %L %l", "-tall", "-j", job)
            return row

        before, told, after = shown(), explained(c, job), shown()
        state, reason, used, left, limit = after
        self.assertEqual(told["job"]["state"], state)
        self.assertEqual(told["job"]["time_limit_minutes"], seconds(limit) and seconds(limit) // 60)
        if state == "PENDING" and " " not in reason:  # or squeue shows a description in its place
            self.assertIn(told["job"]["reason"], (before[1], reason))
            self.assertIn(told["job"]["reason"], [each["reason"] for each in told["obstacles"]])
        if state in ("RUNNING", "SUSPENDED"):
            self.assertTrue(seconds(before[2]) <= told["job"]["run_seconds"] <= seconds(used), (before, told, after))
            self.assertEqual(told["job"]["left_seconds"], seconds(left) and seconds(limit) - told["job"]["run_seconds"])
        return state

    def check_in_accounting(self, c, job):
        def ended():
            rows = c.sacct("-X", "-j", job, form="State,End,ElapsedRaw,ExitCode")
            return rows and rows[-1]["End"] != "Unknown" and rows[-1]

        record, told = wait_for(ended, 60, "its record"), explained(c, job)
        state, ran = record["State"].split()[0], int(record["ElapsedRaw"])
        self.assertEqual((told["job"]["state"], told["job"]["run_seconds"]), (state, ran))
        code = record["ExitCode"] if state in ("COMPLETED", "FAILED") else None
        self.assertEqual(told.get("exit_code"), code)
        if told["attempts"]:
            ending = f"{state} with exit code {code}" if code else state
            self.assertIn(f"ended as {ending} after {ran if ran < 60 else ''}", told["summary"])
        for attempt in told["attempts"]:
            self.assertEqual(attempt["run_seconds"], ran)

    def test_jobs_in_every_state(self):
        with Labs("PartitionName=debug Nodes=ALL Default=YES MaxTime=3-0", nodes=4) as c:
            jobs, states = self.make_jobs(c, random.Random(SEED)), {}
            for job in jobs:
                with self.subTest(seed=SEED, job=job):
                    states[job] = self.check_in_queue(c, job)
            ended = [job for job, state in states.items() if state not in ("PENDING", "RUNNING", "SUSPENDED")]
            self.assertLessEqual({"PENDING", "RUNNING", "SUSPENDED", "COMPLETED", "FAILED", "CANCELLED", "NODE_FAIL",
                                  "PREEMPTED", "DEADLINE", "TIMEOUT"}, set(states.values()))
            for is_purged in (False, True):
                for job in ended:
                    with self.subTest(seed=SEED, job=job, state=states[job], is_purged=is_purged):
                        self.check_in_accounting(c, job)
                c.reconfigure("MinJobAge=2")
                wait_for(lambda: not c.job(ended[0]) and not c.job(ended[-1]), 90, "the purge")


if __name__ == "__main__":
    main()
