"""BadNodes and `flurm report goodput`, with a node that fails every job at once."""

import pathlib
import unittest

from harness.attempts import events, explained, health, kill_leader, local_cluster, metrics, report
from harness.cluster import wait_for
from harness.configured import Configured
from harness.slurm_site import main

FAILS_ON_N1 = '[ $SLURMD_NODENAME != n1 ]'
WAITS = "until [ -e $SLURM_JOB_ID.go ]; do sleep 0.1; done"
USERS = ("daemon", "bin", "nobody")


def run_jobs(c, count, script=FAILS_ON_N1, *options, **more):
    """One after the other, so that each gets the first node that it may use. Returns their records."""
    jobs = []
    for _ in range(count):
        job = c.submit("-o/dev/null", *options, script=script, **more)
        jobs.append(c.wait_end(job))
        wait_for(lambda: explained(c, job)["attempts"], 30, "the end of its epilog")
    return jobs


def nodes_of(jobs):
    return [job["NodeList"] for job in jobs]


class Acting(unittest.TestCase):
    def setUp(self):
        self.c = self.enterContext(Configured(nodes=4, release="26.05", flurm_extra='BadNodes="mode=act max=1"\n'))

    def test_a_user_avoids_the_node(self):
        c = self.c
        self.assertEqual(nodes_of(run_jobs(c, 6, user="bin")), ["n1"] * 4 + ["n2"] * 2)
        self.assertEqual((c.node("n1")["State"], health(c, "n1")["status"]), ("IDLE", "avoided"))
        c.wait_log("slurmctld", "node.avoided node=n1 uid=2 failures=4 mode=act")
        held = c.submit("-H", user="bin")
        self.assertIn("The last 4 runs of this user on n1 failed.", explained(c, held)["failed_nodes"][0]["text"])
        self.assertNotIn("failed_nodes", explained(c, held, user="daemon"))

        with self.subTest("other users are not affected"):
            self.assertEqual(nodes_of(run_jobs(c, 1, "true", user="daemon")), ["n1"])
        with self.subTest("unless a job needs it"):
            for options in (["-xn[2-4]"], ["-N4"], ["-wn1"]):
                self.assertIn("n1", c.run("srun", *options, "sh", "-c", "echo $SLURMD_NODENAME; exit 0", user="bin"))

    def test_three_users_quarantine_it_and_a_resume_clears_it(self):
        c = self.c
        for user in USERS:
            self.assertEqual(c.node("n1")["State"], "IDLE")
            first = run_jobs(c, 5, user=user)[0]["JobId"]
        wait_for(lambda: "DRAIN" in c.node("n1")["State"], 30, "the quarantine")
        told = explained(c, first, user=USERS[-1])
        for text in (told["failure"]["text"], told["attempts"][0]["text"]):
            self.assertRegex(text, "ode 1.* Node n1 was quarantined at .*, and may be the cause.$")
        self.assertRegex(c.run("flurm", "audit", "--node=n1"),
                         r'^\d+ .* node.quarantine  via policy\n +node n1\n.*DRAIN"\n'
                         r' +reason: "" -> "Quarantined: 12 .*\n$')
        self.assertIn("Quarantined: 12 runs of 3 users failed and 0 succeeded", c.run("sinfo", "-Rho%E"))
        c.wait_log("slurmctld", "node.health node=n1 change=quarantine")
        self.assertEqual({each["node"]: each["status"] for each in report(c, "nodes")["nodes"]}, {"n1": "quarantined"})

        with self.subTest("the maximum"):
            for user in ("root", "games", "sys"):
                run_jobs(c, 5, '[ $SLURMD_NODENAME != n2 ]', user=user)
            wait_for(lambda: events(c, "n2") == ["suspect"], 30, "the report")
            self.assertIn("the maximum of 1 in quarantine is reached", health(c, "n2")["events"][0]["text"])
            self.assertEqual(c.node("n2")["State"], "IDLE")
            self.assertLessEqual({"nodes_quarantined 1", "nodes_suspect 1",
                                  'node_health_events_total{event="quarantine"} 1',
                                  'node_health_events_total{event="suspect"} 1'}, metrics(c))
        c.run("scontrol", "update", "node=n1", "state=resume")
        wait_for(lambda: "DRAIN" in c.node("n2")["State"], 30, "the next quarantine")
        self.assertEqual((health(c, "n1")["status"], events(c, "n1")), ("ok", ["quarantine", "resume"]))
        self.assertEqual(nodes_of(run_jobs(c, 1, "true", user="bin")), ["n1"])

    def test_users_who_pick_a_node_or_fail_everywhere_drain_nothing(self):
        c = self.c
        for user in USERS:
            run_jobs(c, 5, "false", "-wn1", user=user)
        self.assertEqual(health(c, "n1")["evidence"], "")
        self.assertEqual(nodes_of(run_jobs(c, 21, "false", user="bin"))[-1], "n1")
        self.assertEqual(report(c, "nodes")["nodes"], [])

    def test_a_run_that_got_a_signal_is_no_evidence(self):
        c = self.c
        for command in ("scancel --full --signal=TERM {}", "scancel {}.0",
                        "scontrol update stepid={}.0 timelimit=1"):
            job = c.submit(user="bin", script=f"srun sh -c 'echo x >$SLURM_JOB_ID; {WAITS}; false'")
            wait_for(lambda: c.words(job), 30, "the step")
            c.run(*command.format(job).split(), user="slurm")
            pathlib.Path(c.work, job + ".go").touch()
            self.assertEqual(c.wait_end(job)["JobState"], "FAILED")
            wait_for(lambda: explained(c, job)["attempts"], 30, "the end of its epilog")
            self.assertEqual(health(c, "n1")["evidence"], "", command)
        run_jobs(c, 1, user="bin")
        self.assertNotEqual(health(c, "n1")["evidence"], "")


class Default(unittest.TestCase):
    def test_a_bad_node_takes_few_tasks_of_an_array(self):
        with Configured(nodes=3, release="24.11") as c:
            c.submit("-a1-20", "-c4", "-o/dev/null", script=f"{FAILS_ON_N1} && sleep 0.3 && echo x >>done")
            wait_for(lambda: not c.squeue("%i"), 40, "the end of the array")
            self.assertEqual(len(c.words("done")), 16)

    def test_a_user_who_mistyped_a_command_is_told_of_the_pause_and_can_end_it(self):
        with Configured(nodes=2, release="24.11") as c:
            c.running("-wn2", "--exclusive", "-t2-0")
            run_jobs(c, 4, "pyhton train.py", user="bin")
            job = c.submit("-o/dev/null", user="bin")
            self.assertIn("The job avoids n1 for now", explained(c, job)["obstacles"][0]["text"])
            offers = c.run("flurm", "where", user="bin")
            self.assertIn("Your jobs avoid n1 for now", offers)
            self.assertNotIn("sbatch --", offers)
            c.run("srun", "-wn1", "true", user="bin")
            c.wait_state(job, "COMPLETED")


class Reporting(unittest.TestCase):
    def test_the_default_avoids_but_only_reports_a_suspect(self):
        with Configured(nodes=4) as c:
            for user in USERS:
                self.assertEqual(nodes_of(run_jobs(c, 5, user=user)), ["n1"] * 4 + ["n2"])
            run_jobs(c, 1, FAILS_ON_N1, "-xn[2-4]", user="bin")
            wait_for(lambda: events(c, "n1") == ["suspect"], 30, "the report")
            self.assertEqual(c.node("n1")["State"], "IDLE")
            self.assertIn("Not quarantined: the policy is in mode report.", c.run("flurm", "explain", "--node", "n1"))
            self.assertIn("prefer other nodes", c.run("flurm", "explain", c.submit("-H", user="bin")))
            self.assertEqual([each["node"] for each in report(c, "goodput")["worst_nodes"]], ["n1"])

    def test_goodput_outlives_jobs_and_obeys_private_data(self):
        with Configured("PrivateData=jobs", "MinJobAge=2", nodes=2) as c:
            jobs = [c.submit("-n4", "-wn1", script="sleep 2"), c.submit("-n2", "-wn2", script="sleep 3; false")]
            ended = [c.wait_end(job) for job in jobs]
            useful, lost = (int(job["NumCPUs"]) * int(job["RunTime"][-2:]) / 3600 for job in ended)
            wait_for(lambda: not c.job(jobs[1]), 60, "the purge")
            goodput = report(c, "goodput", "--days=2")
            self.assertAlmostEqual(goodput["useful"]["cpu_hours"], useful, delta=0.0006)
            self.assertAlmostEqual(goodput["lost"]["cpu_hours"], lost, delta=0.0006)
            self.assertEqual([each["cause"] for each in goodput["causes"]], ["error"])
            self.assertEqual([str(each["job_id"]) for each in goodput["worst_jobs"]], jobs[1:])
            self.assertEqual(report(c, "goodput", user="bin")["worst_jobs"], [])
            self.assertIn("as if its job had no checkpoints", c.run("flurm", "report", "goodput"))
            self.assertEqual(report(c, "goodput", "--until=2020-02-29")["days"], [])
            self.assertIn("expected a date", c.refused("flurm", "report", "goodput", "--until=2021-02-29"))
            c.reconfigure("PrivateData=usage")
            self.assertIn("PrivateData=usage", c.refused("flurm", "report", "goodput", user="bin"))


class Failover(unittest.TestCase):
    def test_the_next_leader_has_the_evidence(self):
        with local_cluster('BadNodes="mode=act"\n', nodes=4) as c:
            for user in USERS[:2]:
                run_jobs(c, 5, user=user)
            kill_leader(c)
            self.assertEqual(nodes_of(run_jobs(c, 1, user=USERS[0])), ["n2"])
            run_jobs(c, 5, user=USERS[2])
            wait_for(lambda: "DRAIN" in c.node("n1")["State"], 30, "the quarantine")


if __name__ == "__main__":
    main()
