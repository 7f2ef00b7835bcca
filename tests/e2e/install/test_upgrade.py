"""Programs are replaced while they serve: in place, with clients that never stop, and none of them sees an error.

FLURM_UPGRADES=N (default 2): how many times three controllers, one after the other, take up another file.
"""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import unittest
import unittest.mock

from harness.administered import Administered, Load
from harness.cluster import REAL, REAL_CONTROLLER, REAL_NODES, kill, main, wait_for

UPGRADES = int(os.environ.get("FLURM_UPGRADES", "2"))


def next_release(c):
    """The controller as if it were of the next release (src/programs/programs.cmake)."""
    return os.path.realpath(c.bin + "/../tests/flurmctld-next")


def newest_in_use(c):
    """The format of the state that is in use, once that is the newest that all controllers know."""
    def page():
        found = c.page("versions")
        return found["format"], min(row["formats"][1] for row in found["members"])

    wait_for(lambda: len(set(page())) == 1, 10, "the newest format in use")
    return page()[0]


@unittest.skipIf(REAL or REAL_CONTROLLER, "Slurm's controllers are not replaced while they serve")
class InPlace(unittest.TestCase):
    def cluster(self, controllers):
        c = Administered(nodes=2, controllers=controllers, extra="MinJobAge=3600\n")
        self.addCleanup(c.__exit__)
        return c.up()

    def test_one_controller(self):
        self.upgrade_under_load(self.cluster(1), ["flurmctld"], 2 * UPGRADES)

    def test_three_controllers(self):
        self.upgrade_under_load(self.cluster(3), ["ctl1", "ctl2", "ctl3"], UPGRADES)

    def upgrade_under_load(self, c, names, times):
        # Another file than the one they run now.
        new = c.folder + "/flurmctld"
        shutil.copy(c.bin + "/flurmctld", new)
        pids = [c.pid(name) for name in names]
        with Load(c, c.work + "/begun", c.addresses()) as load:
            for program in [new, c.bin + "/flurmctld"] * (times // 2):
                wait_for(lambda at=load.done: load.done > at + 20, 20, "work between upgrades")
                c.flurm("upgrade", program)
                for pid in pids:
                    self.assertEqual(os.readlink(f"/proc/{pid}/exe"), os.path.realpath(program))
            wait_for(lambda at=load.done: load.done > at + 20, 20, "work after them")
        load.check(self)
        self.assertEqual([c.pid(name) for name in names], pids)

    def test_what_cannot_serve_does_not_take_over(self):
        c = self.cluster(1)
        before = os.readlink(f"/proc/{c.pid('flurmctld')}/exe")
        refused = c.folder + "/refused"
        for text in ("exit 1", "echo flurmctld version 9 newest-format 2", "echo hello"):
            with open(refused, "w") as file:
                file.write("#!/bin/sh\n" + text + "\n")
            os.chmod(refused, 0o755)
            c.flurm_refused("upgrade", refused)
        c.flurm_refused("upgrade", c.folder)
        # Nor with a configuration that it could not read.
        with open(c.conf) as file:
            good = file.read()
        with open(c.conf, "a") as file:
            file.write("SlurmctldPort=none\n")
        told = c.refused(c.bin + "/flurm", "upgrade", "--dir", c.dir)
        with open(c.conf, "w") as file:
            file.write(good)
        self.assertTrue(told)
        self.assertEqual(os.readlink(f"/proc/{c.pid('flurmctld')}/exe"), before)
        self.assertEqual(c.wait_end(c.submit())["JobState"], "COMPLETED")


@unittest.skipIf(REAL or REAL_CONTROLLER, "Slurm's controllers do not work side by side")
class Rolling(unittest.TestCase):
    """From this build to one that knows a format of the state more, and back for as long as that goes."""

    NAMES = ("ctl1", "ctl2", "ctl3")

    def setUp(self):
        self.c = c = Administered(nodes=2, controllers=3, extra="MinJobAge=3600\n")
        self.addCleanup(c.__exit__)
        self.old, self.new = os.path.realpath(c.bin + "/flurmctld"), next_release(c)
        # Snapshots and comparisons of the states' hashes all the time, between the two releases, too.
        with unittest.mock.patch.dict(os.environ, FLURM_RAFT_SNAPSHOT_INTERVAL="20"):
            c.up()

    def formats(self):
        page = self.c.page("versions")
        return page["format"], {row["name"]: row["formats"][1] for row in page["members"]}

    def test_one_after_the_other_and_back(self):
        c = self.c
        old = newest_in_use(c)
        new = old + 1
        self.assertEqual(self.formats(), (old, dict.fromkeys(self.NAMES, old)))
        with Load(c, c.work + "/begun", c.addresses()) as load:
            for i, name in enumerate(self.NAMES[:2]):
                c.flurm("upgrade", self.new, "--controller", name)
                self.assertEqual(self.formats(), (old, {each: new if each in self.NAMES[: i + 1] else old for each in self.NAMES}))
                wait_for(lambda at=load.done: load.done > at + 20, 20, "work with two releases")
            # Back, and forth again.
            c.flurm("upgrade", self.old, "--controller", "ctl1")
            self.assertEqual(self.formats(), (old, {"ctl1": old, "ctl2": new, "ctl3": old}))
            wait_for(lambda at=load.done: load.done > at + 20, 20, "work with two releases")
            c.flurm("upgrade", self.new)
            wait_for(lambda: self.formats() == (new, dict.fromkeys(self.NAMES, new)), 10, "the newer format in use")
            wait_for(lambda at=load.done: load.done > at + 20, 20, "work in the newer format")
        load.check(self)
        c.flurm("drain", "--reason", "it works")
        self.assertIn("it works", c.refused("sbatch", "--wrap", "true"))
        # There is no way back from here.
        told = c.flurm_refused("upgrade", self.old)
        self.assertIn(f"supports state formats up to {old}, but the cluster uses format {new}", told)
        self.assertTrue(c.page("cluster", "status")["healthy"])
        for name in self.NAMES:
            self.assertTrue([file for file in os.listdir(f"{c.dir}/state/{name}") if file.startswith("snapshot-")], name)
            self.assertNotIn("states_differ", c.log(name))


@unittest.skipIf(REAL or REAL_CONTROLLER, "Slurm's controllers are not replaced while they serve")
class Alone(unittest.TestCase):
    def test_a_stop_and_an_upgrade_leave_nothing_to_replay(self):
        c = self.enterContext(Administered(nodes=1))

        def last_snapshot():
            """Replays the log, and returns the index of the newest snapshot and how many entries follow it."""
            *_, snapshot, end = (line.split() for line in c.run(c.bin + "/flurm", "replay", c.dir + "/state/ra").splitlines())
            self.assertEqual(snapshot[3:], ["snapshot,", "equal"])
            return int(snapshot[0]), int(end[0]) - int(snapshot[0])

        jobs = [c.submit("-H")]
        submitted = int(c.flurm("log", "list").splitlines()[-1].split()[0])
        c.flurm("upgrade")
        self.assertGreaterEqual(last_snapshot()[0], submitted)
        jobs.append(c.submit("-H"))
        c.down()
        self.assertEqual(last_snapshot()[1], 0)
        self.assertEqual([line[0] for line in c.up().squeue("%i")], jobs[::-1])

    def test_a_new_cluster_starts_in_the_newest_format(self):
        c = self.enterContext(Administered(nodes=1))
        commands = [line.split()[2] for line in c.flurm("log", "list").splitlines()]
        self.assertEqual((commands.index("UseFormat"), commands.count("UseFormat"), commands.count("Configure")), (0, 1, 1))
        self.assertEqual(c.page("versions")["format"], c.page("versions")["members"][0]["formats"][1])

    def test_a_format_before_the_last_release_cannot_be_kept(self):
        c = self.enterContext(Administered(nodes=1))
        told = c.refused(c.bin + "/flurmctld", "-T", "-f", c.conf, env={"FLURM_STATE_FORMAT": "15"})
        self.assertIn("a format from 21", told)

    def test_the_format_of_the_last_release_has_no_configuration_versions(self):
        with unittest.mock.patch.dict(os.environ, FLURM_STATE_FORMAT="21"):
            c = self.enterContext(Administered(nodes=1))
        self.assertIn("StateFormat allows it", c.flurm("versions"))
        reason = "no versions before state format 22"
        self.assertIn(reason, c.flurm("config", "history"))
        for words in (["export", c.folder + "/copy"], ["rollback", "--yes"], ["apply", "--yes"]):
            self.assertIn(reason, c.flurm_refused("config", *words))

    def test_a_single_controller_can_go_back_when_told_beforehand(self):
        c = Administered(nodes=1, extra="MinJobAge=3600\n")
        self.addCleanup(c.__exit__)
        old, new = os.path.realpath(c.bin + "/flurmctld"), next_release(c)
        c.up()
        in_use = newest_in_use(c)
        c.down()
        with unittest.mock.patch.dict(os.environ, FLURM_STATE_FORMAT=str(in_use)):
            c.up()
        jobs = [c.submit("-H")]
        for program in (new, old, new):
            c.flurm("upgrade", program)
            jobs.append(c.submit("-H"))
            self.assertEqual([line[0] for line in c.squeue("%i")], jobs[::-1])
            self.assertEqual(newest_in_use(c), in_use)
        # To the next release drains are new.
        self.assertFalse(c.page("versions")["features"]["made-up"])
        self.assertIn("until the cluster uses a newer state format", c.flurm_refused("drain"))
        c.down()
        c.bin = shutil.copytree(c.bin, c.folder + "/bin")
        shutil.copy(new, c.bin + "/flurmctld")
        c.up()
        wait_for(lambda: c.page("versions")["features"]["made-up"], 10, "the newer format in use")
        self.assertEqual(c.page("versions")["format"], in_use + 1)
        c.flurm("drain")
        self.assertEqual([line[0] for line in c.squeue("%i")], jobs[::-1])


@unittest.skipIf(REAL or REAL_NODES, "Slurm's node daemons are not replaced while they serve")
class Nodes(unittest.TestCase):
    def test_jobs_and_submissions_go_on(self):
        c = Administered(nodes=2, extra="MinJobAge=3600\n")
        self.addCleanup(c.__exit__)
        # A folder of its own, where files can be replaced as a package does it.
        c.bin = shutil.copytree(c.bin, c.folder + "/installed")
        c.up()
        pid, installed = c.pid("n1"), c.bin + "/flurmnd"
        long = c.submit("-w", "n1", "-o", "/dev/null",
                        script="until [ -e long.go ]; do sleep 0.1; done; echo ended >> ended")
        c.wait_state(long, "RUNNING")
        with open(c.conf) as file:
            port = next(int(line.split("=")[1]) for line in file if line.startswith("SlurmctldPort=")) + 1
        with Load(c, c.work + "/begun", [("127.0.0.1", port)]) as load:
            for _ in range(3):
                # By another process: a file that this one has open for writing, its threads' children have, too, for a moment.
                subprocess.run(["cp", installed, installed + ".new"], check=True)
                os.rename(installed + ".new", installed)
                self.assertTrue(os.readlink(f"/proc/{pid}/exe").endswith(" (deleted)"))
                c.flurm("upgrade", "--node", "n1")
                self.assertEqual(os.readlink(f"/proc/{pid}/exe"), os.path.realpath(installed))
                wait_for(lambda at=load.done: load.done > at + 20, 20, "work after it")
        c.run("touch", "long.go")
        load.check(self)
        record = c.wait_end(long)
        self.assertEqual(record["JobState"], "COMPLETED", f"{record}\n{c.log('n1')[-5000:]}")
        self.assertEqual(c.read("ended"), "ended\n")
        self.assertEqual(c.pid("n1"), pid)
        wait_for(lambda: not self.zombies(pid), 5, "every supervisor reaped")
        # What cannot start does not take over.
        with open(installed + ".new", "w") as file:
            file.write("#!/bin/sh\nexit 1\n")
        os.chmod(installed + ".new", 0o755)
        os.rename(installed + ".new", installed)
        os.kill(pid, signal.SIGUSR1)
        wait_for(lambda: "noded.upgrade_refused" in c.log("n1"), 10, "a refusal")
        self.assertEqual(c.wait_end(c.submit("-w", "n1"))["JobState"], "COMPLETED")

    def test_a_step_of_an_unsupported_protocol_is_refused_and_keeps_running(self):
        c = Administered(nodes=1, extra="MinJobAge=3600\n")
        self.addCleanup(c.__exit__)
        c.up()
        job = c.submit("-o", "out", script="echo up; until [ -e go ]; do sleep 0.1; done")
        c.wait_text("out", "up\n")
        [state] = pathlib.Path(c.dir, "spool/n1").glob("job*/step_batch.state")
        wait_for(lambda: b"slurm_script" in state.read_bytes(), 20, "the state that the step daemon writes")
        written = state.read_bytes()
        state.write_bytes(b"\0\x08" + written[2:])
        refusal = f"{state} belongs to a step of protocol 8, and this release needs 9 or later"

        self.assertIn(refusal, c.refused(c.bin + "/flurmnd", "-T", "-Nn1"))
        self.assertIn(refusal, c.flurm_refused("upgrade", "--node", "n1"))
        os.kill(c.pid("n1"), signal.SIGUSR1)
        wait_for(lambda: refusal in c.log("n1"), 20, "the daemon's own refusal")
        kill(c.pid("n1"))
        self.assertIn(refusal, c.refused(c.bin + "/flurmnd", "-D", "-Nn1"))

        state.write_bytes(written)
        c.up()
        c.run("touch", "go")
        record = c.wait_end(job)
        self.assertEqual((record["JobState"], record["Restarts"]), ("COMPLETED", "0"))

        # A file without a step daemon blocks an upgrade, but not a start, which reports and removes it.
        wait_for(lambda: not state.parent.exists(), 20, "the removal of the job's directory")
        kill(c.pid("n1"))
        state.parent.mkdir(0o700)
        state.write_bytes(b"\0\x08" + written[2:])
        self.assertIn(refusal, c.refused(c.bin + "/flurmnd", "-T", "-Nn1"))
        c.up()
        wait_for(lambda: "noded.step_state" in c.log("n1") and not state.exists(), 20, "the removal of the file")

    @staticmethod
    def zombies(parent):
        with open(f"/proc/{parent}/task/{parent}/children") as file:
            children = file.read().split()
        found = []
        for child in children:
            with contextlib.suppress(OSError), open(f"/proc/{child}/stat") as file:
                if file.read().rsplit(")", 1)[1].split()[0] == "Z":
                    found.append(child)
        return found


if __name__ == "__main__":
    main()
