"""The images of docker/, built from a clean clone of HEAD and run by podman. Uncommitted changes are not in them."""

import contextlib
import json
import re
import unittest
import urllib.request
from pathlib import Path

from harness import runner
from harness.cluster import wait_for
from harness.containers import Engine, all_logs, logs, podman, remove_containers, run, try_podman
from harness.pods import ACCOUNTING, CONTROLLER, PRE_STOP, Pods
from harness.site_network import services_of

DAEMONS = {"flurmctld": "slurmctld", "flurmnd": "slurmd", "flurmdbd": "slurmdbd"}
engine = Engine()


def setUpModule():
    unittest.enterModuleContext(engine)


@contextlib.contextmanager
def logs_on_failure():
    try:
        yield
    except AssertionError as error:
        error.add_note(all_logs())
        raise


def until(condition, what):
    with logs_on_failure():
        return wait_for(condition, 60, what)


class Compose(unittest.TestCase):
    def migrate(self, name, test_service):
        """Compose cannot mount the compiler cache, so podman builds the images, under the names that it expects."""
        def compose(*argv):
            return run("docker-compose", "-f", f"docker-compose.{name}.yml", *argv, cwd=engine.source / "docker")

        self.addCleanup(remove_containers)
        services = services_of(name, engine.source)
        for service, settings in services.items():
            dockerfile = settings["build"]["dockerfile"]
            self.assertEqual(Path(settings["build"]["context"]), engine.source)
            image = dockerfile.rpartition(".")[2]
            engine.build(dockerfile, image)
            podman("tag", image, f"docker.io/library/docker_{service}")
        with logs_on_failure():
            compose("up", "-d", "--no-build")
            output = compose("exec", "-T", test_service, "/scripts/test-migration.sh")
        self.assertEqual("".join(re.findall(r"Phase (\d)", output)), "12345678")
        results = json.loads(compose("exec", "-T", test_service, "cat", "/var/spool/work/results.json"))
        self.assertEqual((len(results["passed"]), results["failed"]), (7, None))
        self.assertEqual(len(podman("ps", "--quiet").split()), len(services))
        published = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with published.open("http://127.0.0.1:8080/api/v1/migration/status", timeout=60) as response:
            self.assertEqual(json.load(response)["mode"], "active")
        compose("down", "--volumes", "--timeout=1")
        self.assertEqual(podman("ps", "--all", "--quiet") + podman("volume", "ls", "--quiet"), "")

    def test_small_environment(self):
        self.migrate("migration", "test-runner")

    def test_large_environment(self):
        self.migrate("migration-e2e", "test-orchestrator")


def build_daemons():
    for daemon in DAEMONS:
        engine.build("docker/Dockerfile", daemon, target=daemon)


class Images(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        build_daemons()
        print("\n" + podman("image", "inspect", "--format={{.RepoTags}} {{.Size}} bytes", *DAEMONS), flush=True)

    def shell(self, image, script):
        return podman("run", "--rm", "--network=none", "--user=0", "--entrypoint=bash", image, "-ec", script)

    def refusal(self, *arguments):
        done = try_podman("run", "--rm", "--network=none", *arguments)
        self.assertEqual(done.returncode, 1, done.stderr)
        return done.stderr

    def test_they_have_this_commit_under_both_names(self):
        commit = run("git", "-C", engine.source, "rev-parse", "HEAD")[:12]
        for daemon, name in DAEMONS.items():
            versions = self.shell(daemon, f"{daemon} --version; {name} --version")
            self.assertEqual(re.findall(commit + "(?!-dirty)", versions), [commit] * 2, versions)

    def test_every_program_finds_its_libraries(self):
        for daemon in DAEMONS:
            libraries = self.shell(daemon, "ldd /usr/local/*bin/flurm* 2>&1")
            self.assertIn("libc.so", libraries)
            self.assertNotIn("not found", libraries)

    def test_no_compiler_sources_or_key(self):
        for daemon in DAEMONS:
            found = self.shell(daemon, "shopt -s nullglob; echo /usr/bin/g[c]c /sourc[e] /etc/munge/*.key")
            self.assertEqual(found.split(), [])

    def test_the_controller_does_not_keep_its_state_in_the_container(self):
        self.assertIn("all jobs would be lost", self.refusal("--user=0", "flurmctld"))

    def test_a_limit_that_is_no_number(self):
        self.assertIn("POD_MEMORY=2Gi is not a number", self.refusal("--env=POD_MEMORY=2Gi", "flurmnd", "-Z"))


class Operator(unittest.TestCase):
    NODES = ("compute-0", "compute-1")

    @classmethod
    def setUpClass(cls):
        build_daemons()
        engine.build("docker/Dockerfile.slurm-full", "slurm-full")  # for MariaDB
        cls.pods = pods = cls.enterClassContext(Pods())
        pods.configure()
        # Kubernetes keeps no order. In this one, each daemon starts before the name of what it needs exists.
        for node in cls.NODES:
            pods.start_node(node)
        pods.start_controller()
        pods.start_accounting()
        pods.start_database()

    def setUp(self):
        self.wait_until_ready()
        self.addCleanup(self.pods.output, CONTROLLER, "scancel", "--partition=compute")

    def wait_until_ready(self):
        until(lambda: self.pods.probe(ACCOUNTING, 6819), "the accounting daemon's probe")
        until(lambda: self.pods.probe(CONTROLLER, 6817, "/readyz"), "the controller's probe")
        for node in self.NODES:
            self.wait_for_node(node, "idle")

    def wait_for_node(self, node, state):
        until(lambda: self.pods.output(CONTROLLER, "sinfo", "-hN", "-n", node, "-o%T") == state, f"{node} {state}")

    def submit(self, script, *options, user=None):
        return self.pods.run("compute-0", "sbatch", "--parsable", *options, f"--wrap={script}", user=user)

    def wait_for_job(self, job, state):
        until(lambda: self.pods.output(CONTROLLER, "squeue", "-h", "-tall", "-j", job, "-o%T") == state,
              f"job {job} {state}")

    def wait_for_record(self, job, fields, expected):
        until(lambda: self.pods.output(CONTROLLER, "sacct", "-anP", "-j", job, "-o", fields).split() == expected,
              f"the records {expected}")

    def wait_for_setting(self, line):
        for node in self.NODES:
            until(lambda: line in self.pods.output(node, "cat", "/run/slurm/conf/slurm.conf"), f"{line} on {node}")

    def test_probes(self):
        for pod, port in ((CONTROLLER, 6817), ("compute-0", 6818)):
            for path in ("/livez", "/readyz"):
                self.assertTrue(self.pods.probe(pod, port, path), (pod, path))
        self.assertTrue(self.pods.probe(ACCOUNTING, 6819))
        self.pods.run(CONTROLLER, "sacctmgr", "list", "cluster")  # by now it has seen the probe's connection end
        self.assertNotIn("error dbd.refuse", logs(f"{ACCOUNTING}.daemon"))

    def test_a_job_runs_and_is_accounted(self):
        job = self.submit("srun sh -c 'echo $(hostname) $(id -un)'", "--nodes=2", user="daemon")
        self.wait_for_record(job, "User,State,NNodes", ["daemon|COMPLETED|2", "|COMPLETED|1", "|COMPLETED|2"])
        self.assertEqual(sorted(self.pods.run("compute-0", "cat", f"slurm-{job}.out").splitlines()),
                         ["compute-0 daemon", "compute-1 daemon"])
        for pod in (CONTROLLER, *self.NODES):
            self.pods.run(pod, "test", "-e", f"prolog.{job}")

    def test_a_user_whom_only_the_submitting_host_knows(self):
        self.pods.run("compute-0", "useradd", "--uid=1234", "--no-user-group", "visitor")
        found = self.pods.run("compute-0", "srun", "--nodelist=compute-1", "sh", "-c", "id -u; echo $SLURM_JOB_USER",
                              user="1234")
        self.assertEqual(found.split(), ["1234", "visitor"])

    def test_a_job_stays_in_the_cgroup_of_its_container(self):
        job = self.submit("exec sleep 987", "--nodelist=compute-0")
        pid = until(lambda: self.pods.output("compute-0", "pgrep", "-fx", "sleep 987"), "the job's process")
        container = podman("inspect", "--format={{.State.CgroupPath}}", "compute-0.daemon").strip()
        self.assertRegex(self.pods.run("compute-0", "cat", f"/proc/{pid}/cgroup"), f"0::{container}/.*/job_{job}/")

    def test_logs_reach_the_sidecar_also_after_its_restart(self):
        for _ in range(2):
            job = self.submit("true", "--nodelist=compute-0")
            for pod in (CONTROLLER, "compute-0"):
                until(lambda: re.search(rf"job_id={job}\b", logs(f"{pod}.log")), f"job {job} in the log of {pod}")
            podman("stop", f"{CONTROLLER}.log", "compute-0.log")
            self.wait_for_job(self.submit("true", "--nodelist=compute-0"), "COMPLETED")
            podman("start", f"{CONTROLLER}.log", "compute-0.log")

    def test_reconfiguration(self):
        self.pods.configure("PartitionName=added Nodes=compute\n")
        self.pods.reconfigure()
        self.wait_for_setting("PartitionName=added")
        self.assertEqual(self.pods.run("compute-0", "srun", "-padded", "-wcompute-1", "hostname"), "compute-1")

    def test_a_new_controller_pod_keeps_the_jobs(self):
        # By default, this is also how the operator changes the configuration.
        running = self.submit("until [ -e go ]; do sleep 0.2; done", "--nodelist=compute-0")
        pending = self.submit("true", f"--dependency=afterok:{running}")
        self.wait_for_job(running, "RUNNING")
        self.assertEqual(self.pods.delete(CONTROLLER), 0)
        self.pods.configure("MinJobAge=777\n")
        self.pods.start_controller()
        self.wait_for_job(running, "RUNNING")
        self.wait_for_job(pending, "PENDING")
        self.wait_for_setting("MinJobAge=777")
        self.pods.run("compute-0", "touch", "go")
        for job in (running, pending):
            self.wait_for_record(job, "State", ["COMPLETED"] * 2)

    def test_a_new_accounting_pod_keeps_the_records(self):
        before = self.submit("true")
        self.wait_for_record(before, "State", ["COMPLETED"] * 2)
        self.assertEqual(self.pods.delete(ACCOUNTING), 0)
        meanwhile = self.submit("false")
        self.pods.start_accounting()
        self.wait_for_record(f"{before},{meanwhile}", "State", ["COMPLETED"] * 2 + ["FAILED"] * 2)

    def test_a_new_node_pod_takes_the_place_of_the_old(self):
        job = self.submit("sleep 1000", "--nodelist=compute-1", "--no-requeue")
        self.wait_for_job(job, "RUNNING")
        self.pods.run("compute-1", "/usr/bin/sh", "-c", PRE_STOP)
        self.assertEqual(self.pods.delete("compute-1"), 0)
        self.wait_for_job(job, "NODE_FAIL")
        self.pods.start_node("compute-1")
        address = f"NodeAddr={self.pods.address('compute-1')} "
        until(lambda: address in self.pods.output(CONTROLLER, "scontrol", "show", "node", "compute-1"), address)
        self.pods.run(CONTROLLER, "scontrol", "update", "nodename=compute-1", "state=resume")
        self.assertEqual(self.pods.run("compute-0", "srun", "--nodelist=compute-1", "hostname"), "compute-1")

    def test_a_node_has_the_limits_and_topology_of_its_pod(self):
        self.pods.start_node("compute-2", POD_CPUS=1, POD_MEMORY=500, SLINKY_TOPOLOGY="racks:rack1")
        self.addCleanup(self.pods.run, CONTROLLER, "scontrol", "delete", "nodename=compute-2")
        self.addCleanup(self.pods.delete, "compute-2")
        self.wait_for_node("compute-2", "idle")
        node = dict(re.findall(r"(\w+)=(\S+)", self.pods.run(CONTROLLER, "scontrol", "show", "node", "compute-2")))
        self.assertEqual(node["CPUEfctv"], node["ThreadsPerCore"])
        self.assertEqual(int(node["RealMemory"]) - int(node["MemSpecLimit"]), 500)
        self.assertRegex(logs(f"{CONTROLLER}.daemon"), "NodeName=compute-2 .* Topology=racks:rack1")


class Backup(unittest.TestCase):
    def test_controllers_start_in_order_and_are_replaced_in_turn(self):
        # Kubernetes starts the second pod only when the first answers its probe, which is that of the manual.
        def ready(pod):
            until(lambda: pods.probe(pod, 8080, "/api/controller"), f"the probe of {pod}")

        def serving(pod):
            until(lambda: pods.output(pod, "squeue", "-h", "-o%j") == "kept", f"the job on {pod}")

        build_daemons()
        pods = self.enterContext(Pods(controllers=2))
        pods.configure("AccountingStorageType=accounting_storage/none\n")
        for pod in pods.controllers:
            pods.start_controller(pod)
            ready(pod)
        for pod in pods.controllers:
            until(lambda: "cluster.tie_breaker" in logs(f"{pod}.daemon"), f"the tie-breaker on {pod}")
        pods.start_node("compute-0")
        until(lambda: pods.output("compute-0", "sinfo", "-h", "-o%T") == "idle", "the node")
        pods.run("compute-0", "sbatch", "--job-name=kept", "--hold", "--wrap=true")
        for pod, other in (pods.controllers[::-1], pods.controllers):
            self.assertEqual(pods.delete(pod), 0)
            serving(other)
            pods.start_controller(pod)
            ready(pod)
            until(lambda: "; healthy" in pods.output(pod, "flurm", "cluster", "status"), "a healthy cluster")
        self.assertEqual(pods.run("compute-0", "srun", "hostname"), "compute-0")


if __name__ == "__main__":
    runner.main()
