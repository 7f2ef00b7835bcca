"""Controllers of the first release, built from this checkout's history, beside this build's: they work together, and
one becomes the other, while clients never stop and none of them sees an error."""

import os
import shutil
import signal
import subprocess
import sys
import unittest
import unittest.mock

from harness.administered import Administered, Load
from harness.cluster import main, wait_for

FIRST_RELEASE, FIRST_FORMAT = "cdc7535", 9
NAMES = ("ctl1", "ctl2", "ctl3")


def first_controller():
    tool = os.path.join(os.path.dirname(os.path.realpath(__file__)), "../../../tools/build-release")
    built = subprocess.run([tool, FIRST_RELEASE], stdout=subprocess.PIPE, text=True)
    if built.returncode != 0:
        sys.exit(built.returncode)
    return built.stdout.strip()


class FirstRelease(unittest.TestCase):
    def begin(self, controllers, **environment):
        self.c = c = Administered(nodes=2, controllers=controllers, extra="MinJobAge=3600\nMaxJobCount=100000\n")
        self.addCleanup(c.__exit__)
        self.enterContext(unittest.mock.patch.dict(os.environ, FLURM_RAFT_SNAPSHOT_INTERVAL="200", **environment))
        self.old = shutil.copy(first_controller(), c.folder + "/first-flurmctld")
        self.new = os.path.realpath(c.bin + "/flurmctld")
        c.bin = shutil.copytree(c.bin, c.folder + "/bin")
        self.install(self.old)
        return c.up()

    def install(self, program):
        """What `up` starts from now on."""
        os.remove(self.c.bin + "/flurmctld")
        os.symlink(program, self.c.bin + "/flurmctld")

    def kill(self, name):
        pid = self.c.pid(name)
        os.kill(pid, signal.SIGKILL)
        wait_for(lambda: not os.path.exists(f"/proc/{pid}/exe"), 10, f"the end of {name}")

    def all_have_all(self):
        def level():
            return all(row["reached"] and row["lag"] == 0 for row in self.c.page("cluster", "status")["details"])

        wait_for(level, 30, "all controllers with all entries")
        for name in NAMES:
            self.assertNotRegex(self.c.log(name), "states_differ|replog.message")

    def test_three_are_upgraded_one_after_the_other(self):
        c = self.begin(3)
        with Load(c, c.work + "/begun", c.addresses()) as load:
            load.work(400)
            # With a step back, and each release leading each mixture.
            for name, program in (("ctl1", self.new), ("ctl1", self.old), ("ctl1", self.new), ("ctl2", self.new)):
                c.flurm("upgrade", program, "--controller", name)
                self.assertEqual(os.readlink(f"/proc/{c.pid(name)}/exe"), program)
                for leader in (name, "ctl3"):
                    c.lead(leader)
                    load.work()
                self.assertEqual(c.page("versions")["format"], FIRST_FORMAT)
            c.flurm("upgrade", self.new, "--controller", "ctl3")
            wait_for(lambda: c.page("versions")["format"] > FIRST_FORMAT, 10, "a newer format in use")
            load.work()
        load.check(self)
        self.all_have_all()
        self.assertIn(f"supports state formats up to {FIRST_FORMAT}", c.flurm_refused("upgrade", self.old))
        c.down()
        for name in NAMES:
            self.assertNotIn("metadata1", os.listdir(f"{c.dir}/state/{name}"))
            c.run(c.bin + "/flurm", "replay", f"{c.dir}/state/{name}")

    def test_both_releases_elect_and_fill_each_other(self):
        c = self.begin(3)
        c.flurm("upgrade", self.new, "--controller", "ctl1")
        # More entries than a log keeps behind its snapshot.
        jobs = [c.submit("-H")]
        c.run("scontrol", stdin="".join(f"update JobId={jobs[0]} Comment=c{i}\n" for i in range(1500)), timeout=200)
        for leader, program in (("ctl1", self.old), ("ctl2", self.new)):
            c.lead("ctl3")
            self.kill("ctl3")
            jobs.append(c.submit("-H"))  # takes a vote of one release for the other
            c.lead(leader)
            shutil.rmtree(f"{c.dir}/state/ctl3")
            restored = c.log("ctl3").count("ctld.state_restored")
            self.install(program)
            c.up()
            self.all_have_all()
            self.assertGreater(c.log("ctl3").count("ctld.state_restored"), restored)
        self.assertEqual(sorted(line[0] for line in c.squeue("%i")), sorted(jobs))

    def test_what_a_killed_controller_left_opens_and_the_way_back_stays_open(self):
        c = self.begin(1, FLURM_STATE_FORMAT=str(FIRST_FORMAT))
        jobs = [c.submit("-H") for _ in range(450)]
        self.kill("flurmctld")
        past, moment = c.flurm("log", "list"), c.flurm("state", "--index", "300")
        self.install(self.new)
        c.up()
        self.assertIn("replog.converted", c.log("flurmctld"))
        self.assertTrue(c.flurm("log", "list").startswith(past))
        self.assertEqual(c.flurm("state", "--index", "300"), moment)
        for program in (self.old, self.new):
            jobs.append(c.submit("-H"))
            c.flurm("upgrade", program)
            self.assertEqual(sorted(line[0] for line in c.squeue("%i")), sorted(jobs))


if __name__ == "__main__":
    first_controller()
    main()
