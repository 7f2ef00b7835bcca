#!/usr/bin/env python3
"""slurmd and flurmnd take each other's place under running jobs.

Odd nodes begin with slurmd, even ones with flurmnd. Every kind of job is started on n1 and on n2; then these two change
their daemons three times, so each test sees a slurmstepd under flurmnd and a flurmstepd under slurmd. The tests run in
the order of their names. FLURM_SLURM names Slurm's release; FLURM_CONTROLLER=flurmctld replaces slurmctld;
FLURM_EXTRA has more lines for slurm.conf.
"""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import unittest

from harness import slurm_site
from harness.cluster import wait_for

CONTROLLER = os.environ.get("FLURM_CONTROLLER", "slurmctld")
BOTH = ("n1", "n2")
OTHER = {"slurmd": "flurmnd", "flurmnd": "slurmd"}
USER = "nobody"

EXTRA = """Prolog={dir}/etc/prolog
Epilog={dir}/etc/epilog
JobAcctGatherType=jobacct_gather/linux
"""

# Each task learns what the first one put, through a fence that begins after the exchange.
FENCE = """ask() { echo "$1" >&"$PMI_FD"; read -r answer <&"$PMI_FD"; }
ask "cmd=init pmi_version=1 pmi_subversion=1"
ask "cmd=put kvsname=x key=k$PMI_RANK value=v$PMI_RANK"
echo ready
"$@"
ask cmd=barrier_in
ask "cmd=get kvsname=x key=k0"
echo "$answer"
ask cmd=finalize
"""

# Asks for the step's end, which only root may, and then keeps more connections open than a supervisor has room for.
CROWD = """import signal, socket, struct, sys
held = [socket.socket(socket.AF_UNIX) for _ in range(100)]
held[0].connect(sys.argv[1])
held[0].send(struct.pack("ii", 0x2600, 12))
answer = held[0].makefile("rb").read()
for each in held[1:]:
    each.connect(sys.argv[1])
print(len(answer), flush=True)
signal.pause()
"""


class Exchange(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        site = cls.site = slurm_site.SlurmSite(nodes=8, cpus=32, extra=EXTRA + os.environ.get("FLURM_EXTRA", ""))
        programs = dict(zip(site.names, ("slurmd", "flurmnd") * 4))
        if CONTROLLER == "slurmctld":  # else only a slurmd that was there tells flurmnd the form of cred_state
            site.programs.update(programs)
        for script in ("prolog", "epilog"):
            site.write(script, f"#!/bin/sh\necho {script} $SLURM_JOB_ID $SLURMD_NODENAME >> {{work}}/scripts\n")
            os.chmod(f"{site.dir}/etc/{script}", 0o755)
        pathlib.Path(site.work, "fence").write_text(FENCE)
        cls.enterClassContext(site)
        if CONTROLLER != "slurmctld":
            site.stop("slurmctld")
            for each in pathlib.Path(site.state_dir).glob("*_state*"):
                each.unlink()
            site.write("flurm.conf", f"RaDataDir={site.dir}/flurm/ra\nControllerPort={site.raft_port}\n"
                                     "HttpPort=0\nMetricsPort=0\n")
            site.start(CONTROLLER)
            for node in site.names:  # a controller without a state learns their releases as they register
                site.exchange(node, programs[node])
        cls.start_jobs()
        cls.exchange(signal.SIGTERM)
        cls.exchange(signal.SIGKILL)
        cls.exchange(signal.SIGKILL, meanwhile=lambda: cls.let_end("gap"))
        for job in cls.jobs["limit"].values():
            site.run("scontrol", "update", "jobid=" + job, "endtime=now+1")

    @classmethod
    def start_jobs(cls):
        site, gate = cls.site, cls.site.gate
        never = gate("never")
        scripts = {
            "ends": f"srun sh -c 'echo ready; {gate('ends')}; echo after; exit 3'; echo srun $?; srun echo new; exit 4",
            "gap": f"echo ready $$; {gate('gap')}; exit 5",
            "away": f"echo ready $$; {gate('away')}; exit 6",
            "signal": f"trap 'exit 7' USR1; echo ready; {never} & wait",
            "suspend": f"echo ready $$; {never}",
            "stubborn": f"trap '' TERM; echo ready; {never}",
            "limit": f"echo ready; {never}",
            "watched": f"srun sh -c 'echo ready; {gate('watched')}; echo seen'",
            "tree": f"srun --mpi=pmi2 bash fence {gate('tree')}; echo srun $?; {never}",
            "between": f"srun true; echo ready; {gate('between')}; srun true",
        }
        # From seven nodes on ends climb a tree, whose root is the first node.
        places = {("tree", "n1"): "n[1-8]", ("tree", "n2"): "n[2-8]"}
        cls.jobs = {kind: {} for kind in scripts}
        for kind, script in scripts.items():
            for node in BOTH:
                place = ["-w", places.get((kind, node), node)]
                if kind == "between":
                    place = ["-w", "n[1-2]"]
                cls.jobs[kind][node] = site.submit(*place, "-t30", "-o", f"{kind}.{node}", script=script, user=USER)
        for kind in scripts:
            for node in BOTH:
                site.wait_text(f"{kind}.{node}", "ready", 60)
        wait_for(lambda: sum(site.read("tree." + node).count("ready") for node in BOTH) == 15, 60, "all tasks")

    @classmethod
    def exchange(cls, how, meanwhile=lambda: None):
        for node in BOTH:
            cls.site.stop(node, how)
        meanwhile()
        for node in BOTH:
            cls.site.start(node, program=OTHER[cls.site.programs[node]])
        for job in cls.jobs["limit"].values():
            wait_for(lambda: cls.tasks_of(job + ".batch"), 60, "an answer of the new daemon")

    @classmethod
    def tasks_of(cls, step):
        return cls.site.try_run("sstat", "-nP", "-o", "ntasks", "-j", step, user=USER).stdout.strip().strip("0")

    @classmethod
    def shell_of(cls, kind, node):
        return pathlib.Path("/proc", cls.site.read(f"{kind}.{node}").split()[1])

    @classmethod
    def let_end(cls, kind):
        cls.site.open_gate(kind)
        wait_for(lambda: not any(cls.shell_of(kind, node).exists() for node in BOTH), 30, "the end of the scripts")

    def expect(self, kind, state, code=None, text=""):
        for node, job in self.jobs[kind].items():
            with self.subTest(node=node):
                record = self.site.wait_end(job, 90 if kind in ("limit", "gap", "away") else 30)
                self.assertEqual(record["JobState"], state)
                if code is not None:
                    self.assertEqual(record["ExitCode"], f"{code}:0")
                self.assertRegex(self.site.read(f"{kind}.{node}"), text or "ready")

    def test_1_steps_end_and_new_ones_start(self):
        self.site.open_gate("ends")
        self.expect("ends", "FAILED", 4, "(?s)after\n.*srun 3\n.*new\n")

    def test_1_a_node_without_a_step_knows_the_job(self):
        self.site.open_gate("between")
        self.expect("between", "COMPLETED", 0)

    def test_1_a_signal_reaches_the_script_whatever_users_do_to_its_socket(self):
        path = f"{self.site.dir}/spool/n2/n2_{self.jobs['signal']['n2']}.4294967291"
        crowd = self.site.spawn("python3", "-c", CROWD, path, user="daemon", stdout=subprocess.PIPE)
        with crowd.stdout:
            self.assertEqual(crowd.stdout.readline(), b"4\n")
        self.site.run("scancel", "-b", "-s", "USR1", *self.jobs["signal"].values(), user=USER)
        self.expect("signal", "FAILED", 7)

    def test_1_suspend_and_resume(self):
        for verb, state in (("suspend", "T"), ("resume", "S")):
            self.site.run("scontrol", verb, ",".join(self.jobs["suspend"].values()))
            for node in BOTH:
                stat = self.shell_of("suspend", node) / "stat"
                wait_for(lambda: stat.read_text().split()[2] == state, 30, f"{verb} on {node}")
        self.site.run("scancel", *self.jobs["suspend"].values())
        self.expect("suspend", "CANCELLED")

    def test_1_what_ignores_sigterm_is_killed(self):
        for node, job in self.jobs["stubborn"].items():
            self.site.run("scontrol", "notify", job, "last call")
            self.site.wait_text("stubborn." + node, "last call")
        self.site.run("scancel", *self.jobs["stubborn"].values())
        self.expect("stubborn", "CANCELLED", text="CANCELLED AT")

    def test_1_sstat_and_sattach(self):
        attached = {}
        for node, job in self.jobs["watched"].items():
            self.assertEqual(self.tasks_of(job + ".0"), "1")
            with open(f"{self.site.work}/attached.{node}", "w") as out:
                attached[node] = self.site.spawn("sattach", job + ".0", user=USER, stdout=out, stderr=subprocess.STDOUT)
            self.site.wait_text("attached." + node, "ready")
        self.site.open_gate("watched")
        for node, client in attached.items():
            self.assertEqual(client.wait(30), 0)
            self.assertIn("seen", self.site.read("attached." + node))

    def test_1_a_fence_and_the_end_of_a_step_on_mixed_nodes(self):
        self.site.open_gate("tree")
        for (node, job), tasks in zip(self.jobs["tree"].items(), (8, 7)):
            self.site.wait_text("tree." + node, "srun 0", 30)
            self.assertEqual(self.site.read("tree." + node).count("value=v0"), tasks)
            wait_for(lambda: [job + ".0"] not in self.site.squeue("%i", "-s"), 40, "the end of the step")
            self.site.run("scancel", job)
        for node in self.site.names:
            self.assertNotIn("node_above_silent", self.site.log(node))
        self.expect("tree", "CANCELLED")

    def test_2_the_time_limit_holds(self):
        self.expect("limit", "TIMEOUT", text="DUE TO TIME LIMIT")

    def test_3_an_end_without_a_node_daemon_arrives(self):
        self.expect("gap", "FAILED", 5)

    def test_4_an_end_waits_for_the_controller_and_outlives_its_deputy(self):
        self.site.stop(CONTROLLER)
        before = len(self.site.log("n2"))
        self.let_end("away")
        wait_for(lambda: "controller_silent" in self.site.log("n2")[before:], 60, "a report in vain")
        deputy = int(re.search(r"\[(\d+)\] warn noded.controller_silent", self.site.log("n2")[before:])[1])
        os.kill(deputy, signal.SIGKILL)
        self.site.start(CONTROLLER)
        self.expect("away", "FAILED", 6)

    def test_5_each_script_ran_once_and_nothing_is_left(self):
        wait_for(lambda: not self.site.squeue("%i"), 30, "an empty queue")
        expected = [f"{script} {job} {node}" for jobs in self.jobs.values() for job in jobs.values()
                    for node in self.site.run("scontrol", "show", "hostnames", self.site.job(job)["NodeList"]).split()
                    for script in ("prolog", "epilog")]
        self.assertCountEqual(self.site.read("scripts").splitlines(), expected)
        for node in self.site.names:
            self.assertNotIn(" error noded.", self.site.log(node))
        spool = pathlib.Path(self.site.dir, "spool")

        def left():
            return [each for name in ("job*", "n?_*", "sock.*") for each in spool.glob("*/" + name)]

        with contextlib.suppress(AssertionError):
            wait_for(lambda: not left())
        self.assertEqual(left(), [])


if __name__ == "__main__":
    slurm_site.main()
