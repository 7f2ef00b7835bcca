"""A prolog that fails drains its node, however it fails and whoever asked for the job; also with FLURM_REAL=1."""

import unittest
from pathlib import Path

from harness.cluster import REAL, Cluster, main, wait_for


def with_prolog(body, extra="", mode=0o755):
    c = Cluster(1, extra)
    program = Path(c.folder, "prolog")
    if body:
        program.write_text(f"#!/bin/sh\n{body}\n")
        program.chmod(mode)
    with open(c.extra, "a") as file:
        file.write(f"Prolog={program}\n")
    return c


class FailingProlog(unittest.TestCase):
    def drained(self, c):
        wait_for(lambda: "Prolog error" in c.run("sinfo", "-hR"), 30, "the node's reason")

    def test_ways_to_fail(self):
        for what, made in (("no file", ["true"]), ("no permission", ["true"]), ("a signal", ["kill -9 $$"]),
                           ("too long", ["sleep 100", "PrologEpilogTimeout=1\n"]),
                           ("at the allocation", ["false", "PrologFlags=Alloc\n"])):
            with self.subTest(what), with_prolog(*made) as c:
                # Only now, because flurmnd drains its node at once if it starts with such a program.
                if what == "no file":
                    Path(c.folder, "prolog").unlink()
                elif what == "no permission":
                    Path(c.folder, "prolog").chmod(0o644)
                job = c.submit()
                self.drained(c)
                c.wait_state(job, "PENDING")

    def test_what_becomes_of_the_job(self):
        for extra, held in (("", True), ("SchedulerParameters=nohold_on_prolog_fail\n", False)):
            with self.subTest(extra), with_prolog("false", extra) as c:
                job = c.submit()
                self.drained(c)
                c.wait_state(job, "PENDING")
                self.assertEqual(c.job(job)["Priority"] == "0", held)

    def test_jobs_that_cannot_come_back(self):
        with with_prolog("false") as c:
            job = c.submit("--no-requeue")
            self.drained(c)
            self.assertNotEqual(c.wait_end(job)["JobState"], "COMPLETED")
            c.run("scontrol", "update", "nodename=n1", "state=resume")
            # slurmd's answer to the launch may come before the controller's words.
            self.assertIn("Job prolog failed" if REAL else "Prolog failure on node n1", c.refused("srun", "true"))
            self.drained(c)


if __name__ == "__main__":
    main()
