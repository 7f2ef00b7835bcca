"""One of three controllers is partly broken. Clients with the ordinary slurm.conf must be served, and no job lost.

How long each fault delayed a client is printed, never asserted."""

import concurrent.futures
import contextlib
import glob
import signal
import subprocess

from harness.cluster import wait_for
from harness.hosts.case import SiteTest, main
from harness.hosts.common import children, now, read, send
from harness.hosts.faults import cut, delayed, others
from harness.hosts.site import healthy, hosts, hosts_of, leader, login


@contextlib.contextmanager
def turned(host, **knobs):
    host.turn(**knobs)
    try:
        yield
    finally:
        host.turn()


@contextlib.contextmanager
def with_hung_munged(host):
    pids = children(host.munged.pid)
    send(pids, signal.SIGSTOP)
    try:
        yield
    finally:
        send([*pids, host.munged.pid], signal.SIGCONT)  # nsenter stops with its child


@contextlib.contextmanager
def frozen(host):
    wait_for(lambda: any(read(f"/proc/{pid}/comm") == "flurmwatchdog\n" and ") S " in read(f"/proc/{pid}/stat")
                         for pid in host.below()), 30, "the watchdog")
    host.kill(signal.SIGSTOP)
    try:
        yield
    finally:
        host.kill(signal.SIGCONT)


@contextlib.contextmanager
def without_munged(host):
    send(children(host.munged.pid), signal.SIGTERM)
    host.munged.wait(30)
    try:
        yield
    finally:
        host.start_munged()


@contextlib.contextmanager
def without_descriptors(host):
    subprocess.run(["prlimit", "--pid", str(host.pids()[0]), "--nofile=3:"], check=True, user="slurm", group="slurm")
    try:
        yield
    finally:
        subprocess.run(["prlimit", "--pid", str(host.pids()[0]), "--nofile=8192:"], check=True, user="slurm",
                       group="slurm")


class FirstHost(SiteTest):
    """Clients try ctl1 first."""

    def survives(self, fault, leads, health, at_once=True):
        """`at_once`: even the first request succeeds."""
        self.lead(leads)
        old = self.submit("--no-requeue")
        self.wait_state(old, "RUNNING")
        with fault:
            begun = now()
            if not at_once:
                wait_for(lambda: login().run("squeue", timeout=1).rc == 0 and leader() is not hosts["ctl1"], 60,
                         "a read")
            first = self.submit(seconds=0)
            served = now()
            self.wait_state(first, "COMPLETED")
            print(f"served after {served - begun:.1f} s, a job ran after {now() - begun:.1f} s", end=" ", flush=True)

            victim = self.submit("-Jvictim", via=hosts["ctl3"])
            self.assertEqual(self.field(victim, "j"), "victim")
            self.run_client("scancel", "-n", "victim")
            self.wait_state(victim, "CANCELLED", via=hosts["ctl3"])
            self.assertEqual(self.run_client("srun", "-D/tmp", "echo", "ran"), "ran")
            self.wait_health(health)
            self.assertEqual(self.field(old, "T"), "RUNNING")
        wait_for(lambda: login().run("squeue", via=hosts["ctl1"]).rc == 0, 60, "the return of ctl1")

    def test_follower_cut_from_the_controllers(self):
        self.survives(cut([hosts["ctl1"]], others(hosts["ctl1"], role="ctl")), "ctl2", "ctl1 is unreachable")

    def test_follower_cut_from_the_leader(self):
        self.survives(cut([hosts["ctl1"]], [hosts["ctl2"]]), "ctl2", "ctl1 is unreachable")

    def test_a_follower_behind_a_slow_link_keeps_serving(self):
        self.lead("ctl2")
        before = len(hosts["ctl1"].log())
        with delayed(hosts["ctl1"], 300), concurrent.futures.ThreadPoolExecutor(4) as clients:
            jobs = set(clients.map(lambda _: self.submit("-H"), range(24)))
            self.assertNotIn("ctld.withdrawn", hosts["ctl1"].log()[before:])
        self.assertEqual(set(self.run_client("squeue", "-h", "-o%i").split()), jobs)

    def test_follower_with_a_full_disk(self):
        self.survives(turned(hosts["ctl1"], errno=28), "ctl2", "No space left")

    def test_follower_with_a_hung_disk(self):
        self.survives(turned(hosts["ctl1"], delay_ms=10**7), "ctl2", "the disk of the Raft log is not responding")

    def test_frozen_follower(self):
        pid = hosts["ctl1"].pids()
        self.survives(frozen(hosts["ctl1"]), "ctl2", "ctl1 is unreachable")
        self.assertEqual(hosts["ctl1"].pids(), pid)
        self.assertIn("ctld.was_frozen", hosts["ctl1"].log())

    def test_frozen_leader(self):
        self.survives(frozen(hosts["ctl1"]), "ctl1", "ctl1 is unreachable")

    def test_leader_cut_from_the_controllers(self):
        self.survives(cut([hosts["ctl1"]], others(hosts["ctl1"], role="ctl")), "ctl1", "ctl1 is unreachable")

    def test_leader_cut_from_the_nodes(self):
        self.survives(cut([hosts["ctl1"]], hosts_of("node")), "ctl1", "3 of 3 nodes up")

    def test_leader_with_a_full_disk(self):
        self.survives(turned(hosts["ctl1"], errno=28), "ctl1", "No space left")

    def test_leader_without_munged(self):
        self.survives(without_munged(hosts["ctl1"]), "ctl1", "munged is not responding", at_once=False)

    def test_leader_with_a_hung_munged(self):
        self.survives(with_hung_munged(hosts["ctl1"]), "ctl1", "munged is not responding", at_once=False)

    def test_leader_without_descriptors(self):
        self.survives(without_descriptors(hosts["ctl1"]), "ctl1", "cannot open a file descriptor", at_once=False)

    def test_leader_with_a_clock_that_is_a_day_ahead(self):
        self.survives(turned(hosts["ctl1"], clock_s=86400), "ctl1", "the clock of ctl1 is 86400 s ahead", at_once=False)
        self.assertAlmostEqual(int(self.field(self.submit(), "V")), now(), delta=600)


class Cluster(SiteTest):
    def test_a_clock_that_was_ahead_for_a_moment_leaves_no_trace(self):
        host = self.lead("ctl2")
        job = self.submit("-t120")
        self.wait_state(job, "RUNNING")
        self.run_client("scontrol", "create", "res", "reservation=later", "start=now+9000", "duration=60", "nodes=n3",
                        "user=root")
        self.addCleanup(login().run, "scontrol", "delete", "reservation=later")
        with turned(host, clock_s=86400):
            self.submit("-H", via=hosts["ctl1"])  # the leader writes its time into the log
        self.assertAlmostEqual(int(self.field(self.submit(), "V")), now(), delta=600)
        self.assertEqual(self.field(job, "T"), "RUNNING")
        self.assertIn("later", self.run_client("scontrol", "show", "res"))

    def test_a_launch_just_after_the_leaders_clock_has_jumped(self):
        for _ in range(3):  # the leader notices within half a second
            host = self.lead("ctl2")
            self.wait_state(self.submit("-wn1", seconds=0), "COMPLETED")  # its connection to the node stays open
            with turned(host, clock_s=600):
                job = self.submit("-wn1", "--no-requeue", seconds=0, via=hosts["ctl1"])
                wait_for(lambda: self.field(job, "T") in ("COMPLETED", "FAILED"), 60, "the job's end")
            self.assertEqual(self.field(job, "T"), "COMPLETED")

    def test_a_leader_that_cannot_reach_flurmdbd_steps_down(self):
        host = self.lead("ctl2")
        with cut([host], hosts_of("dbd")):
            job = self.submit(seconds=0)
            wait_for(lambda: "COMPLETED" in self.run_client("sacct", "-nXj", job, "-ostate"), 90, "the job's record")

    def test_a_controller_that_starts_without_a_quorum_serves_no_old_state(self):
        while not glob.glob(hosts["ctl1"].dir + "/data/ra/snapshot*"):
            self.submit("-H")
        job = self.submit("-H")
        for host in hosts_of("ctl"):
            host.stop(signal.SIGTERM)
        try:
            hosts["ctl1"].start()
            wait_for(lambda: "replog.open" in hosts["ctl1"].log().rpartition("ctld.data_dir")[2], 30, "the start")
            self.assertIn("Unable to contact", login().run("squeue", "-j", job).err)
        finally:
            for host in hosts_of("ctl")[1:]:
                host.start()

    def test_without_any_quorum_only_nodes_are_listed(self):
        job = self.submit("-H")
        self.field(job, "T", via=hosts["ctl1"])
        for host in hosts_of("ctl")[1:]:
            host.stop()
            self.addCleanup(host.start)
        self.run_client("sinfo")
        self.assertIn("Unable to contact", login().run("squeue", "-j", job).err)

    def test_a_request_that_may_have_taken_effect_times_out(self):
        self.lead("ctl2")
        with turned(hosts["ctl2"], delay_ms=10**7), turned(hosts["ctl3"], delay_ms=10**7):
            self.assertIn("timed out", login().run("sbatch", "-H", "-Jlate", "-D/tmp", "--wrap=true").err)
        wait_for(lambda: healthy("north"), 120, "a healthy cluster")
        self.assertLessEqual(len(self.run_client("squeue", "-h", "-nlate").splitlines()), 1)

    def test_no_node_up_is_not_healthy(self):
        self.run_client("scontrol", "update", "node=n[1-3]", "state=down", "reason=test")
        self.addCleanup(login().run, "scontrol", "update", "node=n[1-3]", "state=resume")
        self.wait_health("degraded: no node is up")
        self.run_client("scontrol", "update", "node=n1", "state=resume")
        self.run_client("scontrol", "update", "node=n1", "state=drain", "reason=test")
        self.wait_health("degraded: every node is drained or down")


if __name__ == "__main__":
    main(nodes=3, scripts=True, flurm_conf=["RaftSnapshotInterval=50"])
