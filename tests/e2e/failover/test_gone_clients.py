"""An allocation whose srun or salloc is gone is terminated; one whose client lives is not."""

import os
import pathlib
import re
import subprocess
import time
import unittest

from harness.cluster import Cluster, kill, wait_for
from harness.configured import Configured
from harness.federation import federation
from harness.outages import frozen
from harness.slurm_site import main

QUIET = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
# Runs for as long as the file does not exist.
SLOW_SUBMISSION = """
function slurm_job_submit(job) io.open("{work}/submitting", "w"):close()
  while not io.open("{work}/go") do os.execute("sleep 0.05") end return slurm.SUCCESS end
function slurm_job_modify() return slurm.SUCCESS end
"""


def pending_client(site, *argv):
    """Returns the process and its job."""
    client = site.spawn(*argv, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    return client, next(found[1] for line in client.stderr if (found := re.search(r"job (\d+) queued", line)))


def kill_client(client):
    client.kill()
    client.wait()
    client.stderr.close()


def kill_with_children(client):
    """salloc's command has inherited its listening socket, and srun's child would release the allocation."""
    if client.poll() is None:
        with frozen(client.pid):
            for child in pathlib.Path(f"/proc/{client.pid}/task/{client.pid}/children").read_text().split():
                kill(int(child))
            client.kill()
        client.wait()


class OneController(unittest.TestCase):
    def site(self, *lines, **options):
        return self.enterContext(Configured("SlurmctldDebug=verbose", *lines, nodes=2, **options))

    def test_killed_while_pending(self):
        c = self.site()
        c.run("scontrol", "update", "partition=debug", "state=down")
        jobs = []
        for argv in (("srun", "true"), ("salloc", "true"), ("salloc", "--no-shell"),
                     ("srun", "-n1", ":", "-n1", "true"), ("salloc", "--no-shell", "-n1", ":", "-n1")):
            client, job = pending_client(c, *argv)
            kill_client(client)
            jobs.append(job)
        c.run("scontrol", "update", "partition=debug", "state=up")
        for job in jobs:
            c.wait_state(job, "FAILED", seconds=60)
        wait_for(lambda: not c.squeue("%i"), 60, "an empty queue")

    def test_living_clients_keep_their_allocations_through_a_restart(self):
        c = self.site()
        c.run("scontrol", "update", "partition=debug", "state=down")
        no_shell, first = pending_client(c, "salloc", "--no-shell")
        stopped, second = pending_client(c, "salloc", "sh", "-c", c.gate("end"))
        with frozen(stopped.pid):
            c.run("scontrol", "update", "partition=debug", "state=up")
            no_shell.communicate(timeout=60)
            c.kill("slurmctld")
            c.start("slurmctld")
            time.sleep(12)  # for two rounds of checks
            self.assertEqual([c.state(first), c.state(second)], ["RUNNING"] * 2)
        c.open_gate("end")
        stopped.communicate(timeout=60)
        self.assertEqual(stopped.returncode, 0)

    def test_gone_without_a_release(self):
        c = self.site()
        clients = {name: c.spawn("srun", "-J" + name, "sh", "-c", f"echo >{name}; {c.gate('end')}; exit {code}",
                                 **QUIET)
                   for name, code in (("good", 0), ("bad", 3), ("living", 0))}
        c.try_run("salloc", "-Jsalloc", "sh", "-c", "srun true; kill -9 $PPID")
        for name in clients:
            c.wait_text(name, "\n")
        jobs = dict(c.squeue("%j %i"))
        for name in ("good", "bad"):
            kill_with_children(clients[name])
        with frozen(clients["living"].pid):
            c.open_gate("end")
            ended = [c.wait_end(jobs[name], 60) for name in ("good", "bad")]
            self.assertEqual([(job["JobState"], job["ExitCode"]) for job in ended],
                             [("COMPLETED", "0:0"), ("FAILED", "3:0")])
            self.assertEqual([c.state(jobs[name]) for name in ("living", "salloc")], ["RUNNING"] * 2)
        self.assertEqual(clients["living"].wait(60), 0)

    def test_gone_before_the_request_is_read(self):
        c = self.site()

        def unread():
            return any(int(line.split()[0]) > 200
                       for line in c.run("ss", "-Htn", "state", "established", f"sport = :{c.port}").splitlines())

        with frozen(c.pid("slurmctld")):
            client = c.spawn("salloc", "--no-shell", "-N2", "--exclusive", **QUIET)
            wait_for(unread, 30, "the request")
            client.kill()
            client.wait()
        c.wait_log("slurmctld", "rpc.given_up")
        self.assertEqual(c.squeue("%i"), [])

    def test_gone_while_the_request_is_handled(self):
        c = self.site("JobSubmitPlugins=lua", "MessageTimeout=60", files={"job_submit.lua": SLOW_SUBMISSION})
        client = c.spawn("salloc", "--no-shell", "-N2", "--exclusive", **QUIET)
        c.wait_text("submitting", "", 60)
        client.kill()
        client.wait()
        pathlib.Path(c.work, "go").touch()
        c.wait_state("1", "FAILED", "CANCELLED", seconds=60)

    def test_a_controller_without_munged_notifies_the_client_later(self):
        c = self.site()
        client, job = pending_client(c, "srun", "--begin=now+5", "true")
        munged = int(pathlib.Path(c.dir, "munge/pid").read_text())
        command = pathlib.Path(f"/proc/{munged}/cmdline").read_text().split("\0")[:-1]
        kill(munged)
        c.wait_log("slurmctld", "client.not_told")
        c.run(*command)
        client.communicate(timeout=45)  # srun itself asks again after a minute
        self.assertEqual((client.returncode, c.wait_end(job)["JobState"]), (0, "COMPLETED"))

    def test_a_controller_that_reaches_no_node_draws_no_conclusion(self):
        c = self.site()
        client, job = pending_client(c, "srun", "--hold", "-wn1", "true")
        kill_client(client)
        c.stop("n1")
        c.run("scontrol", "release", job)
        wait_for(lambda: c.log("slurmctld").count("client.not_told") > 4, 60, "several attempts")
        self.assertEqual(c.state(job), "RUNNING")
        c.start("n1")
        c.wait_state(job, "FAILED", seconds=60)


class ChangeOfLeader(unittest.TestCase):
    def start(self, c, *argv):
        client = subprocess.Popen(argv, env={**os.environ, "SLURM_CONF": c.conf}, cwd=c.work, stdin=subprocess.DEVNULL,
                                  start_new_session=True, **QUIET)
        self.addCleanup(kill_with_children, client)
        return client

    def test_clients_that_are_gone_with_the_leader(self):
        c = self.enterContext(Cluster(nodes=3, controllers=3))
        clients = [self.start(c, "salloc", "-J" + name, *options, "sleep", "600")
                   for name, options in (("pending", ["--hold"]), ("granted", []), ("living", []))]
        wait_for(lambda: sorted(c.squeue("%t")) == [["PD"], ["R"], ["R"]], 60, "three jobs")
        jobs = dict(c.squeue("%j %i"))
        status = c.run(c.bin + "/flurm", "cluster", "status", "--json")
        kill(c.pid(re.search(r'"leader":"([^"]+)"', status)[1]))
        for client in clients[:2]:
            kill_with_children(client)
        wait_for(lambda: c.try_run("scontrol", "release", jobs["pending"]).returncode == 0, 60, "a new leader")
        for name in ("pending", "granted"):
            c.wait_state(jobs[name], "FAILED", seconds=60)
        self.assertEqual(c.state(jobs["living"]), "RUNNING")


class Federation(unittest.TestCase):
    def test_killed_while_pending_and_started_by_a_sibling(self):
        with federation(["flurm", "flurm"], "flurm") as (origin, sibling):
            for member in (origin, sibling):
                member.set_partition("down")
            client, job = pending_client(origin, "srun", "true")
            kill_client(client)
            sibling.set_partition("up")
            sibling.wait_record(job, JobState="FAILED")
            wait_for(lambda: not origin.squeue("%i", "--federation"), 60, "an empty queue")


if __name__ == "__main__":
    main()
