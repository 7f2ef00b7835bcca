"""The modes of the migration on machines of their own, against Slurm's daemons. Each test has a new site.

scripts/run-migration-e2e-tests.sh runs this. FLURM_SWITCH=haproxy: traffic is switched by HAProxy, not by a name.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import threading
import unittest

from harness.cluster import wait_for
from harness.observed import promised
from harness.site_network import PILOT, TOP, Switched, services_of
from harness.slurm_site import main

MODES = ("shadow", "active", "primary", "standalone")
USER, OTHER = "daemon", "games"
PATIENCE = 90
QUEUE = ("squeue", "-h", "--array", "-Si", "-o%i %j %u %P %T %N %V %l %k")
NODES = ("sinfo", "-hN", "-o%N %P %a %T %C %E")


def setUpModule():
    Migration.services = services_of("migration-e2e")


def tearDownModule():
    site = Migration.c
    if not (site and os.environ.get("FLURM_KEEP_RUNNING")):
        return Migration.stack.close()
    holder = subprocess.Popen(["sleep", "infinity"], stdin=subprocess.DEVNULL, stdout=site.keeper.stdin,
                              stderr=subprocess.DEVNULL, start_new_session=True)
    site.children.append(holder)
    for name in site.addresses:
        print(f"{name}: {shlex.join(site.inside(host=name))} SLURM_CONF={site.conf_of(name)} bash")
    print(f"To end them: kill {holder.pid}; rm -r {site.folder}")


class Migration(unittest.TestCase):
    maxDiff = None
    c, stack = None, contextlib.ExitStack()  # a site lasts until the next, so that the last can be kept

    def setUp(self):
        self.begin(os.environ.get("FLURM_SWITCH", "dns"))

    def begin(self, switch):
        self.stack.close()
        Migration.c, self.mode, self.gates = None, None, {}
        Migration.c = self.stack.enter_context(Switched(self.services, switch))
        if "FLURM_RESULTS" in os.environ:
            self.addCleanup(self.save_logs, pathlib.Path(os.environ["FLURM_RESULTS"]))

    def save_logs(self, folder):
        for name, daemons in (("flurm-controller.log", ["flurmctld"]), ("slurm-controller.log", ["slurmctld"]),
                              ("container-logs.txt", [*self.c.DAEMONS, *self.c.names])):
            with open(folder / name, "a") as file:
                file.writelines(f"== {self.id()}: {daemon}\n{self.c.log(daemon)}" for daemon in daemons)

    def becomes(self, look, expected):
        try:
            wait_for(lambda: look() == expected, PATIENCE)
        except AssertionError:
            self.assertEqual(look(), expected, self.c.log("flurmctld")[-2000:])

    def step(self, verb):
        said = self.c.migrate(verb, *(["--partitions", "pilot"] if verb == "active" else []))
        if os.environ.get("FLURM_VERBOSE"):
            print(f"\n$ flurm migrate {verb}\n{said}", file=sys.stderr)
        if not self.mode:
            self.c.lead_to("flurm")
        self.mode, status = "shadow" if verb == "roll-back" else verb, self.c.status()
        self.assertEqual((status["mode"], status["phase"]), (self.mode, "none"), status)

    def go(self, mode):
        """Forward, through the modes between."""
        for each in MODES[MODES.index(self.mode) + 1 if self.mode else 0:MODES.index(mode) + 1]:
            self.step(each)

    def submit(self, *options, host=None):
        """A job whose step waits for finish(), after which it runs another and ends with 3."""
        gate = os.urandom(4).hex()
        job = self.c.submit("-t60", "--open-mode=append", *options, user=USER, host=host, script=(
            f"srun -N1 -n1 sh -c 'echo begin; {self.c.gate(gate)}; echo end'; srun -Q -N1 -n1 id -un; exit 3"))
        self.gates[job] = gate
        return job

    def start(self, *options, **more):
        job = self.submit(*options, **more)
        self.c.wait_state(job, "RUNNING", seconds=PATIENCE)
        self.c.wait_text(f"slurm-{job}.out", "begin", PATIENCE)
        return job

    def finish(self, *jobs):
        for job in jobs:
            self.c.open_gate(self.gates[job])
        for job in jobs:
            record = self.c.wait_end(job, PATIENCE)
            self.assertEqual((record["ExitCode"], record["Restarts"], self.c.read(f"slurm-{job}.out")),
                             ("3:0", "0", f"begin\nend\n{USER}\n"), job)

    def slurms_jobs(self):
        return set(self.c.at("slurm", "squeue", "-h", "-tall", "-o%F").split())

    def assert_local(self, *jobs):
        self.assertFalse(self.slurms_jobs() & set(jobs))
        self.assertGreaterEqual(min(map(int, jobs)), self.c.status()["first_job_id"])

    def assert_copy_is_good(self):
        for question in (QUEUE, NODES):
            self.becomes(lambda: self.c.at("flurm", *question), self.c.at("slurm", *question))
        self.becomes(lambda: self.c.status()["copy"]["differences"], [])

    def assert_recorded(self, *jobs):
        """These and no others, each once with its steps."""
        rows = ("|FAILED|3:0", ".batch|FAILED|3:0", ".0|COMPLETED|0:0", ".1|COMPLETED|0:0")
        self.becomes(lambda: sorted(self.c.run("sacct", "-anPD", "-Snow-1days", "-oJobID,State,ExitCode").split()),
                     sorted(job + row for job in jobs for row in rows))


class Shadow(Migration):
    def test_shadow_mode_observation(self):
        c = self.c
        jobs = [self.start(), self.submit("-H")]
        c.migrate("check")
        self.go("shadow")
        self.assert_copy_is_good()
        for port in (c.http_port, c.shadow_port):
            self.assertCountEqual([str(job["id"]) for job in c.http("/api/jobs", port=port)[1]], jobs)
            self.assertCountEqual([node["name"] for node in c.http("/api/nodes", port=port)[1]], c.names)
        for path, fields in promised("migration"):
            for field in fields.split():
                value = c.http(path)[1]
                for part in field.split("."):
                    value = value[part]
        self.assertEqual([c.status()["copy"][key] for key in ("jobs", "nodes", "partitions")], [2, 3, 2])
        self.assertIn("squeue 1, FLURM 1", c.run(TOP / "tools/migration/hot_migration_check.sh", "--once",
                                                 host="flurmctld", env={"FLURM_URL": "http://localhost:8080"}))

    def test_shadow_mode_no_job_interference(self):
        jobs, slurmctld = [self.start("-N2", "--exclusive"), self.submit()], self.c.pid("slurmctld")
        before = [self.c.run(*question) for question in (QUEUE, NODES)]
        self.go("shadow")
        self.c.migrate("sync")
        self.assertEqual([self.c.at("slurm", *question) for question in (QUEUE, NODES)], before)
        jobs.append(self.start("-ppilot"))
        jobs.append(self.submit("-ppilot"))
        self.assertIn(jobs[-1:], self.c.squeue("%i"), "a script that waits for its job would think that it has ended")
        self.assertEqual((self.slurms_jobs(), self.c.status()["own_jobs"]), (set(jobs), 0))
        self.c.lead_to("slurm")
        self.assertTrue(self.c.kill("flurmctld"))
        self.finish(*jobs)
        self.assertEqual(self.c.pid("slurmctld"), slurmctld)
        self.assert_recorded(*jobs)

    def test_shadow_mode_state_sync(self):
        self.go("shadow")
        self.c.lead_to("slurm")
        job, array = self.start(), self.submit("-H", "--array=1-4")
        self.assert_copy_is_good()
        self.finish(job)
        self.c.run("scancel", array + "_2")
        self.c.run("scontrol", "update", "nodename=slurm-node-2", "state=drain", "reason=fan")
        self.c.run("scontrol", "update", "partitionname=pilot", "state=down")
        self.assert_copy_is_good()


class Active(Migration):
    def test_active_mode_forwarding(self):
        self.go("active")
        before = self.c.status()["forwarded"]
        job, held = self.start(), self.submit("-H")
        self.c.try_run("scancel", held, user=OTHER)
        self.assertEqual(self.c.at("slurm", "squeue", "-h", "-Si", "-o%i %u"), f"{job} {USER}\n{held} {USER}\n")
        self.c.run("scancel", held, user=USER)
        self.assertEqual(self.c.at("slurm", "squeue", "-h", "-o%i"), job + "\n")
        self.assertEqual(self.c.run("srun", "-wslurm-node-2", "hostname", user=USER), "slurm-node-2\n")
        self.assertGreater(self.c.status()["forwarded"], before)
        self.finish(job)

    def test_active_mode_local_execution(self):
        self.go("shadow")
        earlier = self.start("-ppilot")
        (path, body), = promised("order")
        order = (path, "-XPUT", "--json", json.dumps(json.loads(body) | {"partitions": "pilot"}))
        self.assertIn(self.c.http(*order)[0], (401, 403))
        for user, accepted in ((USER, False), ("root", True)):
            self.assertEqual(self.c.status()["mode"], "shadow")
            token = self.c.run("scontrol", "token", user=user).strip().partition("=")[2]
            code, answer = self.c.http(*order, "-H", "Authorization: Bearer " + token, host=None)
            self.assertEqual(code < 300, accepted, answer)
        self.becomes(lambda: self.c.status()["given_nodes"], PILOT)
        job = self.submit("-ppilot")
        self.c.migrate("sync")
        self.assertEqual((self.c.state(job), self.c.status()["held_nodes"]), ("PENDING", ""))
        self.finish(earlier, job)
        self.assert_local(job)
        self.assertEqual(self.c.status()["held_nodes"], PILOT)
        self.assertIn("drained", self.c.at("slurm", *NODES, "-n", PILOT))
        self.assertEqual(self.c.run("srun", "-ppilot", "hostname", user=USER), PILOT + "\n")

    def test_active_mode_mixed_workload(self):
        self.go("active")
        jobs = [self.submit("-p", partition, host="load-generator") for partition in ("batch", "pilot") * 4]
        after = self.submit("-ppilot", "--dependency=afternotok:" + jobs[0])
        self.becomes(lambda: sorted(self.c.squeue("%i %t")), sorted([[job, "R"] for job in jobs] + [[after, "PD"]]))
        self.becomes(lambda: self.c.run("sinfo", "-h", "-SP", "-o%R %C"), "batch 4/12/0/16\npilot 4/4/0/8\n")
        self.assertEqual(self.slurms_jobs(), set(jobs[::2]))
        self.finish(*jobs, after)


class Primary(Migration):
    def test_primary_mode_drain(self):
        job = self.start("-wslurm-node-1")
        self.go("primary")
        with self.assertRaisesRegex(AssertionError, "partition not available"):
            self.c.at("slurm", "sbatch", "--wrap=true")
        self.becomes(lambda: self.c.status()["held_nodes"], PILOT + ",slurm-node-2")
        self.finish(job)
        self.becomes(lambda: self.c.status()["held_nodes"], PILOT + ",slurm-node-[1-2]")
        self.assertEqual(self.c.at("slurm", *QUEUE), "")

    def test_primary_mode_new_jobs_local(self):
        self.go("primary")
        jobs = self.start("-N2"), self.start("-ppilot")
        self.assert_local(*jobs)
        self.finish(*jobs)

    def test_primary_mode_forwarded_jobs_complete(self):
        self.go("active")
        jobs = self.start("--exclusive"), self.submit("-N2")
        self.go("primary")
        self.finish(*jobs, self.submit("-N2"))
        self.assertEqual(self.c.at("slurm", "squeue", "-h", "-tF", "-Si", "-o%i").split(), list(jobs))


class Standalone(Migration):
    def test_standalone_cutover(self):
        job, daemons = self.start(), [self.c.pid(name) for name in self.c.names]
        self.go("standalone")
        self.assertEqual([self.c.pid(name) for name in ("slurmctld", *self.c.names)], [None, *daemons])
        self.c.run(TOP / "tools/migration/run_all_tests.sh")
        self.finish(job)

    def test_standalone_no_slurm_deps(self):
        c = self.c
        running, held = self.start(), self.submit("-H")
        self.go("standalone")
        for node in c.names[:2]:
            c.exchange(node, "flurmnd")
        c.stop("slurmdbd")
        self.assertTrue(c.kill("flurmctld"))
        c.run("find", c.state_dir, "-mindepth", 1, "-delete")
        c.start("flurmctld")
        c.run("scontrol", "release", held)
        self.finish(running, held, self.start("-N2"))

    def test_standalone_all_local(self):
        self.go("standalone")
        before = self.c.status()["forwarded"]
        self.becomes(lambda: self.c.run("sinfo", "-hN", "-o%a %T"), "up idle\n" * 3)
        self.finish(self.start("-N2"), self.start("-ppilot"))
        self.assertCountEqual(self.c.run("srun", "-N2", "hostname", user=USER).split(), self.c.names[:2])
        self.assertEqual(self.c.status()["forwarded"], before)


class Rollback(Migration):
    def test_rollback_from_active(self):
        self.go("active")
        jobs = [self.start(), self.start("-ppilot", "--exclusive"), self.submit("-ppilot")]
        self.step("roll-back")
        self.assertEqual(self.slurms_jobs(), set(jobs))
        self.c.lead_to("slurm")
        self.assertTrue(self.c.stop("flurmctld"))
        self.finish(*jobs)
        self.assert_recorded(*jobs)

    def test_rollback_from_primary(self):
        jobs = [self.start()]
        self.go("primary")
        jobs.append(self.start("-ppilot"))
        self.step("active")
        jobs.append(self.start("-N2"))
        self.assertEqual(self.slurms_jobs(), {jobs[0], jobs[2]})
        self.step("primary")
        self.step("roll-back")
        jobs += self.start("-N2"), self.start("-ppilot")
        self.assertEqual(self.slurms_jobs(), set(jobs))
        self.finish(*jobs)

    def test_rollback_preserves_state(self):
        c = self.c
        jobs = [self.start("-wslurm-node-1"), self.submit("-H", "--comment=kept")]
        c.run("scontrol", "update", "nodename=slurm-node-2", "state=drain", "reason=fan")
        self.go("standalone")
        jobs += self.start("-ppilot"), self.submit("--dependency=afterany:" + jobs[0])
        c.run("scontrol", "update", "jobid=" + jobs[0], "timelimit=77")
        c.run("scontrol", "update", "partitionname=pilot", "maxtime=99")
        c.run("scontrol", "create", "reservation", "reservationname=later", "nodes=" + PILOT, "users=" + USER,
              "starttime=now+2days", "duration=60")
        questions = (QUEUE, NODES, ("sinfo", "-T"), ("sinfo", "-o%R %l"), ("squeue", "-Si", "-o%i %E"))
        before = [c.run(*question) for question in questions]
        self.assertIn("fan", before[1])
        for _ in range(2):
            self.step("roll-back")
            self.becomes(lambda: [c.at("slurm", *question) for question in questions], before)
        c.run("scontrol", "release", jobs[1], user=USER)
        self.assertGreater(int(self.submit("-H")), max(map(int, jobs)))
        self.finish(*jobs)


class Continuity(Migration):
    def test_job_continuity(self):
        jobs = [self.start()]
        for verb in (*MODES, "roll-back"):
            self.step(verb)
            jobs.append(self.start("-pbatch" if verb == "shadow" else "-ppilot"))
            self.assertCountEqual(self.c.squeue("%i %t"), [[job, "R"] for job in jobs])
        self.finish(*jobs)
        self.assert_recorded(*jobs)

    def test_waiting_srun_hears_of_its_start(self):
        """A controller calls it back where its request came from, which for slurmctld is FLURM's machine."""
        def released(name):
            job = wait_for(lambda: self.c.squeue("%i", "-n", name), PATIENCE, name)[0][0]
            self.c.run("scontrol", "release", job)
            return clients[name].wait(PATIENCE)

        self.start()
        self.go("active")
        clients = {name: self.c.spawn("srun", "-QH", "-J", name, "-p", partition, "true", user=USER)
                   for name, partition in (("passed-on", "batch"), ("taken", "batch"), ("given-back", "pilot"))}
        self.becomes(lambda: len(self.c.squeue("%i", "-tPD")), 3)
        self.assertEqual(released("passed-on"), 0)
        self.go("standalone")
        self.assertEqual(released("taken"), 0)
        self.step("roll-back")
        self.assertEqual(released("given-back"), 0)

    def survive(self, first, second):
        jobs = [self.start()]
        self.go(first)
        jobs += self.start("-ppilot", "--exclusive"), self.submit("-ppilot"), self.submit("-dafterany:" + jobs[0])
        self.becomes(lambda: len(self.c.squeue("%i")), len(jobs))
        before = self.c.run(*QUEUE)
        self.go(second)
        self.assertEqual(self.c.run(*QUEUE), before)
        self.finish(*jobs)

    def test_job_survives_shadow_to_active(self):
        self.survive("shadow", "active")

    def test_job_survives_active_to_primary(self):
        self.survive("active", "primary")

    def test_job_survives_primary_to_standalone(self):
        self.survive("primary", "standalone")


class Accounting(Migration):
    def test_accounting_sync(self):
        self.go("active")
        self.c.sacctmgr("add", "account", "physics")
        self.c.sacctmgr("add", "user", USER, "account=physics")
        self.becomes(lambda: "physics" in self.c.at("slurm", "scontrol", "show", "assoc_mgr", "flags=users"), True)
        # slurmdbd tells only slurmctld; FLURM asks now and then.
        self.becomes(lambda: "accounting.books associations=4" in self.c.log("flurmctld"), True)
        jobs = self.start(), self.start("-ppilot")
        self.becomes(lambda: self.c.run("sacct", "-anPX", "-oJobID,Cluster,Account,State").split(),
                     [job + "|site|physics|RUNNING" for job in jobs])
        self.finish(*jobs)
        self.assert_recorded(*jobs)

    def test_accounting_no_double_count(self):
        def ended():
            return self.c.sacct("-D", "-j", ",".join(jobs[::2]), form="JobID,DBIndex,Start,End,CPUTimeRAW,AllocTRES")

        self.go("active")
        jobs = [self.start("-p", partition) for partition in ("batch", "batch", "pilot", "pilot")]
        self.finish(*jobs[::2])
        self.becomes(lambda: sum(row["End"] != "Unknown" for row in ended()), 8)
        before = ended()
        for verb in ("standalone", "roll-back", "standalone"):
            self.step(verb)
        self.finish(*jobs[1::2])
        self.assert_recorded(*jobs)
        self.assertEqual(ended(), before)
        self.assertEqual([row["Cluster"] for row in self.c.table("cluster")], ["site"])

    def test_accounting_sync_during_transition(self):
        """Jobs come and go all the time. One whose sbatch got no answer may exist or not, but not by half."""
        accepted, enough = [], threading.Event()

        def load():
            while not enough.wait(0.4):
                done = self.c.try_run("sbatch", "--parsable", "-t1", "-p", ("batch", "pilot")[len(accepted) % 2],
                                      "--wrap=echo $SLURM_JOB_ID >>ran", user=USER, host="load-generator")
                accepted.extend(done.stdout.split())

        with concurrent.futures.ThreadPoolExecutor() as pool:
            generator = pool.submit(load)
            try:
                for verb in (*MODES, "roll-back"):
                    self.step(verb)
                    count = len(accepted)
                    wait_for(lambda: len(accepted) > count + 3, PATIENCE, "submissions after " + verb)
            finally:
                enough.set()
            generator.result()
        self.becomes(lambda: self.c.at("slurm", *QUEUE), "")
        ran = self.c.read("ran").split()
        self.assertCountEqual([job for job in ran if job in accepted], accepted)
        self.becomes(lambda: sorted(self.c.run("sacct", "-anPD", "-Snow-1days", "-oJobID,State").split()),
                     sorted(f"{job}{step}|COMPLETED" for job in set(ran) for step in ("", ".batch")))

    def test_flurmdbd_takes_the_place_of_slurmdbd(self):
        c = self.c
        jobs = [self.start() for _ in range(3)]
        self.finish(jobs[0])
        self.go("standalone")
        c.stop("slurmdbd")
        self.finish(jobs[1])
        conf = pathlib.Path(c.dir, "etc/slurmdbd.conf")
        old = shutil.copy(conf, f"{conf}.old")
        c.write(conf.name, conf.read_text().partition("StorageType")[0]
                + "StorageType=accounting_storage/sqlite\nStorageLoc={dir}/flurm/accounting.sqlite\n")
        c.run("flurmdbd", "import", "--from-slurmdbd", old, "-f", conf, host="slurmdbd")
        c.database.stop()
        c.start("slurmdbd", program="flurmdbd")
        jobs.append(self.start())
        self.finish(*jobs[2:])
        self.assert_recorded(*jobs)


class Traffic(Migration):
    def setUp(self):
        """Each test names its switch."""

    def there_and_back(self, switch, mode):
        self.begin(switch)
        jobs = [self.start(), self.start()]
        self.go("active")
        jobs += self.start(), self.start("-ppilot")
        self.assert_local(jobs[-1])
        self.go(mode)
        self.finish(jobs[0])
        self.step("roll-back")
        self.c.lead_to("slurm")
        self.finish(*jobs[2:])  # their sruns keep the slurm.conf of the submission
        self.assertTrue(self.c.stop("flurmctld"))
        jobs.append(self.start("-ppilot"))
        self.finish(*jobs)
        self.assert_recorded(*jobs)

    def test_by_haproxy(self):
        self.there_and_back("haproxy", "standalone")

    def test_by_dns(self):
        self.there_and_back("dns", "standalone")

    def test_by_slurmctldhost(self):
        """Not as far as standalone: running steps report to the machine that their slurm.conf named."""
        self.there_and_back("slurmctldhost", "primary")


if __name__ == "__main__":
    main()
