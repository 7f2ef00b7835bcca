"""flurm rerun, and the failures in flurm explain. test_rerun_sweep.py has a large array, with time limits."""

import json
import pathlib
import unittest

from harness.attempts import IS_FIRST, explained, outcomes
from harness.cluster import wait_for
from harness.configured import Configured, WithAccounting
from harness.slurm_site import main
from harness.sweeps import LIMITS_MEMORY, flurm, needs_memory, refusal, wait_purged, waited

FAILS_ONCE = f"! {IS_FIRST}"
SWEEP = f"""
echo $SLURM_ARRAY_TASK_ID >>runs.$SLURM_ARRAY_JOB_ID
case $SLURM_ARRAY_TASK_ID in
  1) {needs_memory(100)};;
  2|3) ! {IS_FIRST} || exit 3;;
  5) ! {IS_FIRST} || exit 4;;
esac"""
SITE_RULES = """
function slurm_job_submit() return slurm.SUCCESS end
function slurm_job_modify(desc, job)
  if job.name ~= "frozen" then return slurm.SUCCESS end
  slurm.log_user("this job is frozen")
  return slurm.ERROR
end
"""
USER, STRANGER = "games", "daemon"


def runs(c, array):
    return sorted(map(int, c.words("runs." + array)))


def groups(c, array):
    return [(each["cause"], each["exit_code"], each["tasks"]) for each in explained(c, array)["array"]["causes"]]


def can_submit(c):
    return c.try_run("sbatch", "--test-only", "--wrap=true", user=USER).returncode == 0


class InTheQueue(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting(
            *LIMITS_MEMORY, "JobSubmitPlugins=lua", "MaxMemPerNode=4000", "PartitionName=other Nodes=ALL MaxTime=10",
            files={"job_submit.lua": SITE_RULES}, nodes=2))

    def failed(self, *options, script=FAILS_ONCE, **more):
        job = self.c.submit("--mem=50", *options, script=script, **more)
        self.assertNotEqual(waited(self.c, job)[0], 0)
        return job

    def test_one_command_completes_an_array_and_its_dependent(self):
        c = self.c
        array = c.submit("-a1-8", "--mem=50", "--no-requeue", script=SWEEP)
        dependent = c.submit(f"-dafterok:{array}")
        self.assertEqual(waited(c, array), (4, f"{array}: FAILED (4 completed, 3 error, 1 oom)"))
        c.wait_reason(dependent, "DependencyNeverSatisfied")
        self.assertEqual(groups(c, array), [("error", 3, "2-3"), ("error", 4, "5"), ("oom", None, "1")])
        report = explained(c, array)["array"]
        self.assertEqual(sum(each["count"] for each in report["nodes"]), 4)
        self.assertEqual(report["rerun"], f"flurm rerun {array} --mem=2x")
        self.assertRegex(flurm(c, "explain", array),
                         r"(?s)by cause\n +2  error, exit code 3 +2-3\n.*by node\n +\d  n\d ")

        self.assertEqual(c.run(*report["rerun"].split()),
                         f"Rerunning 4 tasks of job array {array} (3 error, 1 oom) with --mem=100M.\n"
                         f"Waiting for it again: job {dependent}.\n")
        self.assertEqual(waited(c, dependent, "--timeout=1:00"), (0, f"{dependent}: COMPLETED"))
        self.assertEqual(runs(c, array), [1, 1, 2, 2, 3, 3, 4, 5, 5, 6, 7, 8])
        self.assertIn("has succeeded", refusal(c, "rerun", array))
        record = json.loads(flurm(c, "audit", "--json"))["records"][0]
        self.assertEqual((record["action"], record["user"]), ("job.rerun", "root"))
        wait_for(lambda: c.run("sacct", "-DXnP", "-j", array + "_5", "-oState").split() == ["FAILED", "COMPLETED"], 30,
                 "both runs in sacct")

    def test_selection(self):
        c = self.c
        array = c.submit("-H", "-a2-6", script=SWEEP)
        c.run("scancel", array + "_4")
        c.run("scontrol", "release", array + "_[2,3,5,6]")
        waited(c, array)
        self.assertIn("it has 3 error, 1 cancelled; to rerun that, use --cause=cancelled,error",
                      refusal(c, "rerun", array, "--cause=oom,node"))
        self.assertIn(f"job {array}_5 (error).\nNot selected: 2 error, 1 cancelled.",
                      flurm(c, "rerun", array, "--exit-code=4-9"))
        self.assertEqual(json.loads(flurm(c, "rerun", array + "_[3-4]", "--json"))["tasks"], "3")
        waited(c, array)
        self.assertEqual(runs(c, array), [2, 3, 3, 5, 5, 6])
        self.assertIn("still held", flurm(c, "rerun", array, "--cause=all"))
        c.run("scontrol", "release", array + "_4")
        self.assertEqual(waited(c, array), (0, f"{array}: COMPLETED (5 completed)"))

    def test_a_job_gets_its_retries_anew_and_never_less_than_it_had(self):
        c = self.c
        job = self.failed("-t5", "-o%j.out", script="#FLURM --retry=1 --retry-mem=2x\necho run\n"
                                                    f"{needs_memory(100)}\n[ $SLURM_RESTART_COUNT = 3 ]")
        self.assertIn(f"To run it again\n  flurm rerun {job}\n", flurm(c, "explain", job))
        self.assertEqual(flurm(c, "rerun", job, "--mem=60M", "--time=7"),
                         f"Rerunning job {job} (error) with --time=7 (already has at least that memory).\n")
        self.assertEqual(waited(c, job)[0], 0)
        self.assertEqual(outcomes(c, job), ["oom", "error", "error", "success"])
        self.assertEqual([c.job(job)[key] for key in ("MinMemoryNode", "TimeLimit")], ["100M", "00:07:00"])
        self.assertEqual(c.words(job + ".out").count("run"), 4)

    def test_cancelled_dependents_wait_again(self):
        c = self.c
        first, other = (c.submit("-H", script=FAILS_ONCE) for _ in range(2))
        dies = "--kill-on-invalid-dep=yes"
        third = c.submit("-H", dies)
        second = c.submit(dies, f"-dafterok:{first}")
        c.run("scontrol", "update", f"job={third}", f"dependency=afterok:{second}")
        c.run("scontrol", "release", third)
        last, of_both = c.submit(f"-dafterok:{third}"), c.submit(dies, f"-dafterok:{first}:{other}")
        by_hand = c.submit(f"-dafterok:{first}")
        c.run("scontrol", "release", f"{first},{other}")
        waited(c, first, other)
        c.run("scancel", by_hand)
        self.assertEqual(waited(c, third), (1, f"{third}: CANCELLED (its dependency can never be satisfied)"))
        self.assertIn("rerun the job that it waited for", refusal(c, "rerun", third, "--cause=cancelled"))
        self.assertIn(f"Waiting for it again: jobs {third}, {second}, {last}.", flurm(c, "rerun", first))
        self.assertEqual(waited(c, last)[0], 0)
        self.assertEqual([c.state(each) for each in (of_both, by_hand)], ["CANCELLED"] * 2)
        flurm(c, "rerun", other)
        self.assertEqual(waited(c, of_both)[0], 0)

    def test_a_heterogeneous_job(self):
        c = self.c
        job = c.run("sbatch", "--parsable", "-n1", "--mem=50", ":", "-n1", "--mem=50",
                    stdin="#!/bin/sh\n" + FAILS_ONCE).strip()
        self.assertEqual(waited(c, job)[0], 1)
        self.assertIn("as a whole", refusal(c, "rerun", job + "+1"))
        flurm(c, "rerun", job)
        self.assertEqual(waited(c, job), (0, f"{job}: COMPLETED"))

    def test_it_is_new_work_of_the_owner(self):
        c = self.c
        job = self.failed("-pother", "-t6", user=USER)
        self.assertIn("access denied", refusal(c, "rerun", job, user=STRANGER))
        self.assertNotIn("rerun", explained(c, job, user=STRANGER))
        self.assertIn("with --time=12: MaxTime of partition other is 10 minutes", refusal(c, "rerun", job, "--time=2x"))
        self.assertIn("cannot run again with --mem=5120M", refusal(c, "rerun", job, "--mem=5G"))
        for close, reopen, why in (("flurm drain", "flurm resume", "job submission is disabled"),
                                   ("state=drain", "state=up", "accepts no new jobs"),
                                   ("allowgroups=root", "allowgroups=ALL", "AllowGroups")):
            prefix = () if close.startswith("flurm") else ("scontrol", "update", "partition=other")
            c.run(*prefix, *close.split())
            self.assertIn(why, refusal(c, "rerun", job, user=USER))
            c.run(*prefix, *reopen.split())
        self.assertEqual((c.state(job), c.job(job)["Restarts"]), ("FAILED", "0"))
        flurm(c, "rerun", job, user=USER)
        self.assertEqual(waited(c, job)[0], 0)
        self.assertIn("this job is frozen", refusal(c, "rerun", self.failed("-Jfrozen")))

    def test_a_limit_above_max_time_is_granted_for_one_run(self):
        c = self.c
        job = c.submit("-H", "-pother", "-t2", script=FAILS_ONCE, user=USER)
        c.run("scontrol", "update", f"job={job}", "TimeLimit=600")
        c.run("scontrol", "release", job)
        waited(c, job)
        self.assertIn("is 10 minutes; use --time=10 or less", refusal(c, "rerun", job, user=USER))
        self.assertEqual(explained(c, job, user=USER)["rerun"], f"flurm rerun {job} --time=10")
        self.assertIn("with --time=8.", flurm(c, "rerun", job, "--time=8", user=USER))
        self.assertEqual((waited(c, job)[0], c.job(job)["TimeLimit"]), (0, "00:08:00"))

    def test_more_time_is_advised_only_where_it_helps(self):
        c = self.c
        continued = c.submit("-t1", "--mem=50", "--signal=B:USR1@58",
                             script="#FLURM --continue=1\ntrap 'exit 1' USR1\nsleep 300 & wait")
        c.run("scontrol", "create", "partition=brief", "nodes=ALL", "maxtime=1")
        at_max, below_max = (c.submit("-t1", "--mem=50", "-p" + each, script="sleep 300")
                             for each in ("brief", "other"))
        for job in at_max, below_max:
            c.wait_state(job, "RUNNING")
            c.run("scontrol", "update", f"job={job}", "EndTime=now+2")
        for job, options in (continued, ""), (at_max, ""), (below_max, " --time=2x"):
            self.assertIn("TIMEOUT", waited(c, job, "--timeout=0:30")[1])
            self.assertEqual(explained(c, job)["rerun"], f"flurm rerun {job}{options}")

    def test_no_more_time_is_advised_after_the_end_of_its_reservation(self):
        c = self.c
        c.run("scontrol", "create", "reservation=brief", "start=now", "end=now+5", "users=root", "nodes=n1",
              "flags=ignore_jobs")
        job = c.submit("--reservation=brief", "-t10", "--mem=50", script="sleep 300")
        self.assertIn("TIMEOUT", waited(c, job)[1])
        self.assertEqual(explained(c, job)["rerun"], f"flurm rerun {job}")

    def test_mistakes(self):
        c = self.c
        held = c.submit("-H")
        for words, text in (((held,), "has not finished"), (("999999",), "not found"), (("x/y",), "not a valid job ID"),
                            ((held, "--cause=oom,typo"), "--cause: 'oom,typo' is not allowed"),
                            ((held, "--exit-code=0"), "from 1 to 255"), ((held, "--mem=0.5x"), "1x to 100x"),
                            ((held, "--mem=1G -n2"), "--mem: "), ((held, "--time=soon"), "such as 4:00:00")):
            self.assertIn(text, refusal(c, "rerun", *words))
        c.try_run("srun", "-Jinteractive", "false")
        [[job]] = c.squeue("%i", "-tall", "-ninteractive")
        waited(c, job)
        self.assertIn("not a batch job", refusal(c, "rerun", job))


class PurgedTasks(unittest.TestCase):
    def test_they_run_again_in_their_array(self):
        with Configured(*LIMITS_MEMORY, "MinJobAge=2", "MaxArraySize=100001") as c:
            script = SWEEP.replace("esac", f"  8) {c.gate('last')};;\nesac")
            array = c.submit("-a1-8", "--mem=25", script=script)
            dependent = c.submit(f"-dafterok:{array}")
            wait_for(lambda: len(runs(c, array)) == 8, 60, "all tasks")
            wait_purged(c, array, left=1)
            self.assertIn("8 tasks: 3 completed, 3 failed, 1 out_of_memory, 1 running.", flurm(c, "explain", array))
            self.assertEqual(groups(c, array), [("error", 3, "2-3"), ("error", 4, "5"), ("oom", None, "1")])
            self.assertEqual(waited(c, array + "_5"), (4, f"{array}_5: FAILED (error, exit code 4)"))

            filler = c.submit("-H", "-a1-100000", f"-daftercorr:{array}")
            self.assertIn("too many array tasks wait", refusal(c, "rerun", array))
            self.assertEqual(len(c.squeue("%i", "-tall", "-j", array)), 1)
            c.run("scancel", filler)
            wait_purged(c, filler)

            flurm(c, "rerun", array, "--mem=2x")
            self.assertEqual(waited(c, array + "_[1-7]")[1], f"{array}_[1-7]: OUT_OF_MEMORY (6 completed, 1 oom)")
            wait_purged(c, array, left=1)
            c.stop("slurmctld")
            c.start("slurmctld")
            self.assertIn("(oom) with --mem=100M.", flurm(c, "rerun", array, "--mem=2x"))
            waited(c, array + "_1")
            self.assertEqual(outcomes(c, array + "_1"), ["oom", "oom", "success"])
            c.open_gate("last")
            self.assertEqual(waited(c, array, dependent)[0], 0)
            self.assertEqual(runs(c, array), [1, 1, 1, 2, 2, 3, 3, 4, 5, 5, 6, 7, 8])

            wait_purged(c, array)
            self.assertIn("the site needs accounting with AccountingStoreFlags=job_script,job_env",
                          refusal(c, "rerun", array))


class PurgedJobs(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting(
            "MinJobAge=2", "AccountingStoreFlags=job_script,job_env", "AccountingStorageEnforce=limits",
            "PartitionName=other Nodes=ALL"))
        cls.c.run("sacctmgr", "-i", "add", "account", "lab")
        cls.c.run("sacctmgr", "-i", "add", "user", USER, "account=lab")
        wait_for(lambda: can_submit(cls.c), 30, "the user")

    def submit_again(self, job, *options):
        wait_purged(self.c, job)
        return str(json.loads(flurm(self.c, "rerun", job, "--json", *options, user=USER, cwd="/"))["job_id"])

    def test_a_cancelled_array_keeps_its_throttle(self):
        c = self.c
        array = c.submit("-a1-4%2", "--mem=1", script="sleep 600", user=USER)
        wait_for(lambda: len(c.squeue("%i", "-tR", "-j", array)) == 2, 60, "two tasks")
        c.run("scancel", array)
        again = self.submit_again(array, "--cause=cancelled", "--yes")
        self.addCleanup(c.run, "scancel", again)
        self.assertIn("ArrayTaskThrottle=2", c.run("scontrol", "show", "job", again))

    def test_a_job_is_submitted_again_and_no_shell_reads_its_command(self):
        c = self.c
        path = pathlib.Path(c.work, "job.sh")
        path.write_bytes(b'#!/bin/sh\n# \xff\n'
                         b'printf "%s|" "$LINES2" "$SLURM_JOB_NAME" "$SLURM_MEM_PER_NODE" "$@" >seen\n'
                         b"[ $SLURM_MEM_PER_NODE = 100 ]")
        earlier = c.submit("-H", user=USER)
        job = c.run("sbatch", "--parsable", "-J", "my job", "-o", "my job.out", "--mem", "50",
                    f"-dafterok:{earlier}", "job.sh", "$(touch${IFS}pwned);", "-x", user=USER,
                    env={"LINES2": "a\n b"}).strip()
        dependent = c.submit(f"-dafterok:{job}", user=USER)
        c.run("scontrol", "release", earlier)
        waited(c, job)
        path.write_text("#!/bin/sh\nexit 9")
        wait_purged(c, job)
        self.assertEqual(explained(c, job, user=USER)["rerun"], f"flurm rerun {job}")
        self.assertIn("only its owner", refusal(c, "rerun", job))
        self.assertRegex(refusal(c, "rerun", job, user=USER), r"(?s)Arguments: '\$\(touch.*' '-x'.*add --yes")
        new = self.submit_again(job, "--mem=2x", "--yes")
        self.assertEqual(waited(c, job), (125, f"flurm: job {job} was submitted again as job {new}; "
                                               f"use 'flurm wait {new}'"))
        self.assertEqual(explained(c, job, user=USER)["replaced_by"], int(new))
        self.assertEqual(waited(c, new, dependent)[0], 0)
        self.assertEqual(c.read("seen"), "a\n b|my job|100|$(touch${IFS}pwned);|-x|")
        self.assertFalse(pathlib.Path(c.work, "pwned").exists())

    def test_a_chain_of_reruns_keeps_all_results_and_has_one_end(self):
        c = self.c
        first = c.submit("-a1-3", user=USER, script="echo $SLURM_ARRAY_TASK_ID/$SLURM_ARRAY_TASK_COUNT >>chain\n"
                         "[ $SLURM_ARRAY_TASK_ID = 1 -o -e mended ] || exit $SLURM_ARRAY_TASK_ID")
        dependent = c.submit(f"-dafterok:{first}", user=USER)
        waited(c, first)
        pathlib.Path(c.work, "mended").touch()
        second = self.submit_again(first, "--exit-code=2")
        self.assertIn(f"use 'flurm rerun {second}_3'", refusal(c, "rerun", first + "_3", user=USER))
        wait_purged(c, second)
        self.assertEqual(waited(c, second), (3, f"{second}: FAILED (2 completed, 1 error)"))
        self.assertEqual(waited(c, dependent)[0], 1)
        self.assertEqual(groups(c, second), [("error", 3, "3")])
        third = self.submit_again(second)
        self.assertEqual(waited(c, third, dependent)[0], 0)
        self.assertEqual(sorted(c.words("chain")), ["1/3", "2/3", "2/3", "3/3", "3/3"])
        self.assertIn(f"submitted again as job {third};", refusal(c, "rerun", first, user=USER))
        report = explained(c, first, user=USER)["array"]
        self.assertEqual((report["replaced_by"], "rerun" in report), (int(third), False))

    def test_the_new_job_is_like_the_old_one(self):
        c = self.c
        job = c.submit("--export=NONE", "-ofixed.log", user=USER,
                       script="echo $SLURM_JOB_PARTITION; exit 1", env={"SBATCH_PARTITION": "other"})
        unclear = c.submit("--comment=x -c3", script="exit 1", user=USER)
        waited(c, job, unclear)
        waited(c, self.submit_again(job))
        self.assertEqual(c.words("fixed.log"), ["other", "other"])
        wait_purged(c, unclear)
        self.assertIn("add --yes", refusal(c, "rerun", unclear, user=USER))

    def test_an_array_keeps_its_size_and_its_other_failures(self):
        c = self.c
        array = c.submit("-a1-4", "--wrap", "echo $SLURM_ARRAY_TASK_ID/$SLURM_ARRAY_TASK_COUNT >>tasks; "
                         f"[ -e fixed ] && {c.gate('fixed')} || exit $(( SLURM_ARRAY_TASK_ID - 1 ))", user=USER)
        dependent = c.submit(f"-dafterok:{array}", user=USER)
        waited(c, array)
        pathlib.Path(c.work, "fixed").touch()
        new = self.submit_again(array, "--exit-code=1,3")
        self.assertEqual(c.job(dependent)["Dependency"], f"afterok:{new}_*(unfulfilled)")
        self.assertEqual(groups(c, new), [("error", 2, "3")])
        self.assertIn(f'replaces: "" -> "{array}"', flurm(c, "audit"))

        c.run("sacctmgr", "-i", "modify", "user", USER, "set", "MaxSubmitJobs=3")
        wait_for(lambda: not can_submit(c), 30, "the limit")
        self.assertIn("AssocMaxSubmitJobLimit", refusal(c, "rerun", new, user=USER))
        c.run("sacctmgr", "-i", "modify", "user", USER, "set", "MaxSubmitJobs=-1")
        wait_for(lambda: not c.try_run("flurm", "rerun", new, user=USER).returncode, 30, "the rerun")
        c.open_gate("fixed")
        self.assertEqual(waited(c, new, dependent)[0], 0)
        self.assertEqual(sorted(c.words("tasks")), ["1/4", "2/4", "2/4", "3/4", "3/4", "4/4", "4/4"])


if __name__ == "__main__":
    main()
