"""Rolling upgrades of a whole cluster from 0.4.0, which is built from this checkout's history, while clients never
stop."""

import os
import pathlib
import shutil
import subprocess
import unittest
import unittest.mock

from harness import PROGRAMS
from harness.administered import Administered, Load
from harness.cluster import copy_program, main, wait_for
from harness.frames import setting
from harness.guest import BIN, tool
from harness.observed import Observed
from harness.own_files import OwnFiles

CONTROLLERS = ("ctl1", "ctl2", "ctl3")
COUNT = 'i=0; until [ -e "$0" ]; do echo $SLURM_PROCID $i; i=$((i + 1)); sleep 0.5; done; echo $SLURM_PROCID end'


class WithAccounting(Observed):
    def local(self, *words):
        return super().local(*words, *(["--dbd"] if words[0] == "up" else []))

    def up(self):
        """Does not wait for the newest format, since the releases may be mixed."""
        Administered.up(self)
        self.port = int(setting(self, "HttpPort", "flurm.conf"))


class LongSteps:
    """Three steps with a task on each node: output through srun, labelled output in files, and PMIx."""

    def __init__(self, test, job, name):
        self.test, self.c, self.job, self.name = test, test.c, job, name
        self.gate = name + ".go"
        self.clients = {"flowing": self.start("flowing", "sh", "-c", COUNT),
                        "label": self.start("label", "--label", f"-o{name}.label.%t", "sh", "-c", COUNT),
                        "pmix": self.start("pmix", "--mpi=pmix", "./pmix_fences")}
        self.wait_for_output()
        wait_for(lambda: sorted(self.lines("pmix")) == ["0 met", "1 met"], 60, f"the first fence of {name}")

    def start(self, kind, *words):
        with open(f"{self.c.work}/{self.name}.{kind}", "w") as output:
            client = subprocess.Popen(["srun", "--jobid", self.job, "--overlap", "-N2", "-n2", *words, self.gate],
                                      stdin=subprocess.DEVNULL, stdout=output, stderr=output, cwd=self.c.work,
                                      env={"PATH": os.environ["PATH"], "SLURM_CONF": self.c.conf})
        self.test.addCleanup(client.wait)
        self.test.addCleanup(client.kill)
        return client

    def lines(self, kind):
        path = pathlib.Path(self.c.work, f"{self.name}.{kind}")
        return path.read_text().splitlines() if path.exists() else []

    def counted(self):
        """The lines of each counting task, and how they must begin."""
        for task in "01":
            yield [line for line in self.lines("flowing") if line.startswith(task)], f"{task} "
            yield self.lines(f"label.{task}"), f"{task}: {task} "

    def wait_for_output(self):
        before = [len(lines) for lines, _ in self.counted()]
        wait_for(lambda: all(len(lines) > count for (lines, _), count in zip(self.counted(), before)), 60,
                 f"more output of {self.name}")

    def finish(self):
        """They still run, end with success, and have neither lost nor repeated a line."""
        self.wait_for_output()
        self.c.run("touch", self.gate)
        for kind, client in self.clients.items():
            self.test.assertEqual(client.wait(60), 0, (self.name, kind, self.lines(kind)[-5:]))
        for lines, prefix in self.counted():
            self.test.assertEqual(lines, [f"{prefix}{word}" for word in [*range(len(lines) - 1), "end"]], self.name)
        self.test.assertCountEqual(self.lines("pmix"), ["0 met", "1 met", "0 received 1", "1 received 0"], self.name)


class RollingUpgrade(unittest.TestCase):
    commit, format = "58c6bc9e", 21
    programs = ("flurm", "flurmctld", "flurmdbd", "flurmnd", "flurmstepd", "flurmpmix", "flurmdev", "flurmcred")

    def setUp(self):
        self.released = os.path.dirname(tool("build-release", self.commit, *self.programs))
        self.c = c = WithAccounting(nodes=2, controllers=3, extra="MinJobAge=3600\nMaxJobCount=100000\n")
        self.addCleanup(c.__exit__)
        # Frequent snapshots, at each of which the controllers compare their states.
        self.enterContext(unittest.mock.patch.dict(os.environ, FLURM_RAFT_SNAPSHOT_INTERVAL="200"))
        c.bin = shutil.copytree(self.released, c.folder + "/bin")
        self.old_controller = shutil.copy(self.released + "/flurmctld", c.folder)
        c.up()
        wait_for(lambda: c.page("versions")["format"] == self.format, 20, "the release's format")
        c.run("sh", "-c", f"cc -o pmix_fences {PROGRAMS}/pmix_fences.c $(pkg-config --cflags --libs pmix)")

    def install(self, source=BIN, programs=()):
        """As a package manager does."""
        for program in programs or sorted(os.listdir(source)):
            copy_program(f"{source}/{program}", self.c.bin + "/new")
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

    def wait_for_new_format(self):
        wait_for(lambda: self.c.page("versions")["format"] > self.format, 20, "the new format")

    def test_no_command_fails_and_no_job_is_lost(self):
        c = self.c
        new, old = c.bin + "/flurmctld", self.old_controller
        spanning = c.submit("-N2", "--mem=1", "-o", "spanning", script=(
            "srun sh -c 'echo before; until [ -e go ]; do sleep 0.5; done' && srun echo after"))
        c.wait_text("spanning", "before\nbefore\n")
        steps = [LongSteps(self, spanning, "released")]

        with Load(c, c.work + "/begun", c.addresses()) as load:
            load.work(300)
            self.install()  # from here on, old node daemons start new step daemons
            load.work()
            steps.append(LongSteps(self, spanning, "installed"))
            self.upgrade_node("n1")
            steps.append(LongSteps(self, spanning, "mixed"))
            # One step back, and each release as the leader of each mixture.
            for name, program in (("ctl1", new), ("ctl1", old), ("ctl1", new), ("ctl2", new)):
                c.flurm("upgrade", program, "--controller", name)
                self.assert_runs(name, program)
                for leader in (name, "ctl3"):
                    c.lead(leader)
                    load.work()
                self.assertEqual(c.page("versions")["format"], self.format)
            self.upgrade_accounting()
            load.work()
            c.flurm("upgrade", new, "--controller", "ctl3")
            self.wait_for_new_format()
            load.work()
            self.upgrade_node("n2")
            load.work()

        for each in steps:
            each.finish()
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

    def test_controllers_with_different_files_keep_the_settings(self):
        """The followers, which are a quorum, have stale files, and are restarted with them."""
        self.c.__exit__()
        self.c = c = OwnFiles()
        c.bin = shutil.copytree(self.released, c.folder + "/bin")
        self.enterContext(c)
        c.lead("ctl1")
        c.append([None, "ctl1"], "WaitTime=7\nPartitionName=new Nodes=n2")
        c.append(["ctl1"], "HttpRead=token", "flurm.conf")
        c.restart("ctl1")
        c.lead("ctl1")
        self.assertEqual(c.through("ctl1", "scontrol", "reconfigure").returncode, 0)
        c.run("scontrol", "update", "PartitionName=debug", "MaxTime=10")
        before = c.run("scontrol", "show", "partition")
        self.install()
        for name in ("ctl2", "ctl3", "ctl1"):
            c.restart(name)
        wait_for(c.versions, 30, "the first version")
        for name in CONTROLLERS:
            c.restart(name)
            c.lead(name)
            self.assertEqual((c.setting(name, "WaitTime"), c.run("scontrol", "show", "partition")), ("7 sec", before))
            c.ask("/api/jobs", status=401, controller=int(name[-1]))
        self.assertEqual([each["act"] for each in c.versions()], ["upgrade"])
        self.assertNotIn("edit_not_applied", "".join(map(c.log, ("flurmctld", *CONTROLLERS))))

    def test_back_to_the_release_with_a_backup_and_forward_again(self):
        c, directory = self.c, pathlib.Path(self.c.dir)

        def upgrade():
            self.install()
            self.upgrade_accounting()
            for node in ("n1", "n2"):  # first, because a node that had no stamps is not offered one for ten minutes
                self.upgrade_node(node)
            c.flurm("upgrade")
            self.wait_for_new_format()

        held = c.submit("--hold")
        c.flurm("backup", "create", "backup")
        upgrade()
        c.run("srun", "-N2", "true")
        wait_for(lambda: len(list(directory.glob("spool/*/cluster_stamp"))) == 2, 20, "the stamps of the nodes")
        c.down()
        for name in CONTROLLERS:
            shutil.rmtree(directory / "state" / name)
        c.run("sh", "-c", 'rm state/flurm-cluster spool/*/cluster_stamp && rm -rf state/flurm-copy*', cwd=c.dir)
        self.install(self.released, self.programs)
        c.flurm("backup", "restore", "backup")
        c.up()
        job = c.submit("-N2", script="srun sh -c 'until [ -e go ]; do sleep 0.2; done'")
        c.wait_state(job, "RUNNING")
        upgrade()
        c.run("srun", "--immediate=20", "-N2", "true")
        c.flurm("cluster", "accept-state")
        c.run("touch", "go")
        self.assertEqual((c.wait_end(job)["JobState"], c.state(held)), ("COMPLETED", "PENDING"))
        self.assertEqual(c.run("sinfo", "-hR"), "")
        wait_for(lambda: c.run("sacct", "-nXPj", job, "-oState") == "COMPLETED\n", 30, "the record of the job")

    def test_the_released_node_daemon_works_with_the_new_programs(self):
        c = self.c
        self.install()
        self.assertTrue(os.readlink(f"/proc/{c.pid('n1')}/exe").endswith("(deleted)"))
        job = c.submit("-N2", "--mem=1", "--export=NONE", "-o", "out", user="root", script=(
            f"export SLURM_CONF={c.conf} PATH=/usr/bin; sbcast -f /etc/passwd copy.%n && echo copied; "
            "until [ -e go ]; do sleep 0.2; done"))
        c.wait_text("out", "copied")
        LongSteps(self, job, "installed").finish()
        c.run("touch", "go")
        self.assertEqual(c.wait_end(job)["JobState"], "COMPLETED")

    def test_the_released_tool_upgrades_and_sessions_stay(self):
        c, session = self.c, self.c.session("daemon")
        self.assertIn(BIN + "/flurmctld", c.flurm("upgrade", BIN + "/flurmctld"))
        self.wait_for_new_format()
        for controller in (1, 2, 3):
            with c.open("/api/limits", session, controller=controller) as response:
                self.assertEqual(response.status, 200)


if __name__ == "__main__":
    main()
