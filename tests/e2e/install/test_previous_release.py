"""A rolling upgrade of a whole cluster from 0.2.0, built from this checkout's history, while clients never stop."""

import os
import re
import shutil
import unittest
import unittest.mock

from harness.administered import Administered, Load
from harness.cluster import copy_program, main, wait_for
from harness.guest import BIN, tool

RELEASE, FORMAT = "6ac2109", 14
PROGRAMS = ("flurm", "flurmctld", "flurmdbd", "flurmnd", "flurmstepd")
CONTROLLERS = ("ctl1", "ctl2", "ctl3")


class WithAccounting(Administered):
    def local(self, *words):
        return super().local(*words, *(["--dbd"] if words[0] == "up" else []))


class RollingUpgrade(unittest.TestCase):
    def setUp(self):
        released = os.path.dirname(tool("build-release", RELEASE, *PROGRAMS))
        self.c = c = WithAccounting(nodes=2, controllers=3, extra="MinJobAge=3600\nMaxJobCount=100000\n")
        self.addCleanup(c.__exit__)
        # Frequent snapshots, at each of which the controllers compare their states.
        self.enterContext(unittest.mock.patch.dict(os.environ, FLURM_RAFT_SNAPSHOT_INTERVAL="200"))
        c.bin = shutil.copytree(released, c.folder + "/bin")
        self.old_controller = shutil.copy(released + "/flurmctld", c.folder)
        c.up()

    def install(self, *programs):
        """As a package manager does."""
        for program in programs:
            copy_program(f"{BIN}/{program}", self.c.bin + "/new")
            os.rename(self.c.bin + "/new", f"{self.c.bin}/{program}")

    def assert_runs(self, daemon, program):
        self.assertEqual(os.readlink(f"/proc/{self.c.pid(daemon)}/exe"), program)

    def upgrade_node(self, node):
        self.c.flurm("upgrade", "--node", node)
        self.assert_runs(node, self.c.bin + "/flurmnd")

    def upgrade_accounting(self):
        pid = self.c.pid("flurmdbd")
        self.c.run("kill", pid)
        wait_for(lambda: not os.path.exists(f"/proc/{pid}/exe"), 30, "the exit of flurmdbd")
        self.c.up()
        self.assert_runs("flurmdbd", self.c.bin + "/flurmdbd")

    def lead(self, name):
        """Under load a transfer may time out, which leaves the old leader in place."""
        command = [self.c.bin + "/flurm", "cluster", "transfer-leadership", name, "--dir", self.c.dir]
        done = f"{name} (leads|is (now|already) the leader)"  # either release may respond
        wait_for(lambda: re.search(done, self.c.try_run(*command).stdout), 20, f"{name} as the leader")

    def test_no_command_fails_and_no_job_is_lost(self):
        c = self.c
        new, old = c.bin + "/flurmctld", self.old_controller
        wait_for(lambda: c.page("versions")["format"] == FORMAT, 20, "the release's format")
        spanning = c.submit("-N2", "--mem=1", "-o", "spanning", script=(
            "srun sh -c 'echo before; until [ -e go ]; do sleep 0.5; done' && srun echo after"))
        c.wait_text("spanning", "before\nbefore\n")

        with Load(c, c.work + "/begun", c.addresses()) as load:
            def work(commands=60):
                wait_for(lambda at=load.done: load.done > at + commands, 60, "completed commands")

            work(300)
            self.install(*PROGRAMS)  # from here on, old node daemons start new supervisors
            work()
            self.upgrade_node("n1")
            # One step back, and each release as the leader of each mixture.
            for name, program in (("ctl1", new), ("ctl1", old), ("ctl1", new), ("ctl2", new)):
                c.flurm("upgrade", program, "--controller", name)
                self.assert_runs(name, program)
                for leader in (name, "ctl3"):
                    self.lead(leader)
                    work()
                self.assertEqual(c.page("versions")["format"], FORMAT)
            self.upgrade_accounting()
            work()
            c.flurm("upgrade", new, "--controller", "ctl3")
            wait_for(lambda: c.page("versions")["format"] > FORMAT, 20, "the new format")
            work()
            self.upgrade_node("n2")
            work()

        c.run("touch", "go")
        load.check(self)
        self.assertEqual(c.wait_end(spanning)["JobState"], "COMPLETED")
        self.assertEqual(c.read("spanning"), "before\nbefore\nafter\nafter\n")
        jobs = sorted([spanning, *load.jobs])

        def accounted():  # by ID: a time range leaves out held jobs, which were never eligible
            rows = c.run("sacct", "-nXP", "--duplicates", "-j", ",".join(jobs), "-o", "jobid,end").splitlines()
            return sorted(row.split("|")[0] for row in rows if not row.endswith("Unknown"))

        wait_for(lambda: len(accounted()) >= len(jobs), 60, "all jobs in accounting")
        self.assertEqual(accounted(), jobs)
        for name in CONTROLLERS:
            self.assertNotIn("states_differ", c.log(name))


if __name__ == "__main__":
    main()
