"""Past jobs in the API and in `flurm explain`. With FLURM_DBD=slurmdbd, they come from Slurm's daemon."""

import os
import signal
import unittest

from harness import runner
from harness.cluster import wait_for
from harness.observed import ObservedWithAccounting, ours_only

CONF = "MinJobAge=2\nJobAcctGatherFrequency=1\nJobAcctGatherParams=OverMemoryKill\nAccountingStoreFlags=job_script\n"
JOBS = {
    "array": ("-a1-5", "--wrap=test $SLURM_ARRAY_TASK_ID != 2"),
    "exit_code": ("-n2", "--mem=300", "--wrap=srun -Jsolver true; nosuch"),
    "output_file": ("-o/proc/nosuch/out", "--wrap=true"),
    "signal": ("--wrap=kill -USR1 $$",),
    "memory": ("--mem=30", "--wrap=/usr/bin/python3 -c 'import time; held = b\"x\" * (90 << 20); time.sleep(600)'"),
    "time_limit": ("-t5", "-wn1", "--wrap=sleep 600"),
    "cancelled": ("-H", "-a1-9", "--wrap=true"),
}


@ours_only
class History(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        c = cls.c = cls.enterClassContext(ObservedWithAccounting(
            2, CONF, dbd="PrivateData=jobs\n", ours=True, slurmdbd=os.environ.get("FLURM_DBD") == "slurmdbd"))
        lost = c.submit("-Jnode", "-wn2", "--no-requeue", "--wrap=sleep 600", user="bin")
        c.wait_state(lost, "RUNNING")
        c.run("scontrol", "update", "node=n2", "state=down", "reason=test")
        cls.jobs = {name: c.submit("-J", name, *options, user="daemon") for name, options in JOBS.items()}
        cls.jobs["node"] = lost
        c.run("scancel", cls.jobs["cancelled"])
        c.wait_state(cls.jobs["time_limit"], "RUNNING", seconds=60)
        c.run("scontrol", "update", "job=" + cls.jobs["time_limit"], "timelimit=0")
        wait_for(lambda: not c.squeue("%i", "-tall"), 120, "the purge")
        wait_for(lambda: all(row["End"] != "Unknown" for row in c.sacct("-a", form="End")), 60, "the records")
        cls.root = c.token()

    def test_output_and_script_are_the_owners(self):
        c, path = self.c, "/api/history/" + self.jobs["exit_code"]
        self.assertIn(" nosuch: ", c.ask(path + "/output", c.token("daemon"))["text"])
        for viewer in (c.token("daemon"), self.root):
            self.assertIn("srun -Jsolver true", c.ask(path + "/script", viewer)["script"])
        c.ask(path + "/output", self.root, status=403)
        for part in ("/output", "/script"):
            c.ask(path + part, c.token("bin"), status=404)

    def rows(self, query="", viewer=None):
        rows, cursor = [], ""
        while cursor is not None:
            page = self.c.ask(f"/api/history?cursor={cursor}&{query}", self.root if viewer is None else viewer)
            rows, cursor = rows + page["jobs"], page["cursor"]
        return rows

    def names(self, *arguments):
        return sorted(row["job"]["name"] for row in self.rows(*arguments))

    def test_pages_have_each_job_once_newest_first(self):
        rows = self.rows()
        self.assertEqual(self.names(), sorted(self.jobs))
        self.assertEqual(rows, sorted(rows, key=lambda row: -row["job"]["end_time"]))
        self.assertEqual(self.rows("limit=1"), rows)

    def test_an_array_is_one_row(self):
        self.assertEqual({row["job"]["name"]: row["array"]["tasks"] for row in self.rows() if row["array"]},
                         {"array": {"COMPLETED": 4, "FAILED": 1}, "cancelled": {"CANCELLED": 9}})
        array = self.jobs["array"]
        self.assertEqual(len(self.rows(f"job={array}&limit=2")), 5)
        self.assertEqual([row["job"]["label"] for row in self.rows(f"job={array}&state=failed")], [array + "_2"])
        self.assertIn("exited with code 1", self.c.flurm("explain", array + "_2"))

    def test_search(self):
        for query, names in (("name=PUT_", ["output_file"]), ("user=bin", ["node"]), ("partition=other", []),
                             ("state=timeout,node_fail&partition=debug", ["node", "time_limit"]), ("until=1000", [])):
            self.assertEqual(self.names(query), names, query)
        for query in ("state=running", "limit=0", "cursor=x", "color=red", "user=nosuch", "account=o'brien",
                      "name=a%00", "name=" + "x" * 256):
            self.c.ask("/api/history?" + query, self.root, status=400)

    def test_a_name_is_not_a_pattern(self):
        for name in ("%25", "s_gnal", "signal%5C", "signal'", "signal%C3%A9", "%FF"):
            self.assertEqual(self.names("name=" + name), [], name)

    def test_a_page_says_how_far_the_search_came(self):
        page = self.c.ask("/api/history?limit=1", self.root)
        first, second = (row["job"]["end_time"] for row in self.rows()[:2])
        self.assertTrue(second <= page["searched_to"] <= first, page)

    def test_a_job_with_its_steps(self):
        past = self.c.ask("/api/history/" + self.jobs["exit_code"], self.root)
        self.assertEqual([past["job"][key] for key in ("user", "cpus", "memory_mib")], ["daemon", 2, 300])
        self.assertEqual(past["exit_code"], "127:0")
        self.assertCountEqual([(step["name"], step["exit_code"]) for step in past["steps"]],
                              [("batch", "127:0"), ("solver", "0:0")])

    def test_why_jobs_failed(self):
        reports = {kind: self.c.ask(f"/api/jobs/{job}/explain", self.root) for kind, job in self.jobs.items()}
        self.assertEqual(reports.pop("array")["array"]["failed_tasks"], "2")
        self.assertEqual([each["failure"]["kind"] for each in reports.values()], list(reports))
        self.assertRegex(reports["memory"]["advice"][0], r"^--mem=\d+M or more")
        self.assertEqual(reports["cancelled"]["failure"]["text"], "The job was cancelled by user root.")

    def test_private_data_of_the_accounting_daemon(self):
        other = self.c.token("bin")
        self.assertEqual((self.names("", other), self.names("user=daemon", other), self.names("", {})),
                         (["node"], [], []))
        self.assertEqual(self.names("job=" + self.jobs["array"], other), [])
        for path in ("history/{}", "jobs/{}/explain"):
            self.c.ask("/api/" + path.format(self.jobs["signal"]), other, status=404)

    def test_a_hung_daemon(self):
        os.kill(self.c.pid("flurmdbd"), signal.SIGSTOP)
        self.addCleanup(os.kill, self.c.pid("flurmdbd"), signal.SIGCONT)
        self.assertIn("accounting is unavailable", self.c.flurm_refused("explain", self.jobs["signal"]))


if __name__ == "__main__":
    runner.main()
