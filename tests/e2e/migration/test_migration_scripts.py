"""The scripts of tools/migration, docker and scripts, and the Compose files, whose commands run in namespaces."""

import json
import os
import pathlib
import re
import shlex
import subprocess
import tempfile
import unittest

from harness.cluster import Cluster, wait_for
from harness.site_network import TOP, Composed, services_of
from harness.slurm_site import BUILT, main

TOOLS = TOP / "tools/migration"
PATH = {"PATH": f"{BUILT}:/usr/sbin:/usr/bin"}

# In the place of ssh: HOST systemctl VERB flurmctld.
REMOTE_SHELL = """#!/bin/sh
echo "$3" >>orders
read -r pid _ <"{dir}/run/$1.process"
if [ "$3" = stop ]; then kill -9 "$pid"; else flurm local up --dir {dir}; fi
"""


class Scripts(unittest.TestCase):
    def test_shellcheck(self):
        scripts = [path for folder in ("docker", "scripts", "tools/migration") for path in (TOP / folder).rglob("*.sh")]
        subprocess.run(["shellcheck", "--external-sources", *scripts], cwd=TOP, check=True)

    def test_verification_passes_and_fails(self):
        with Cluster(1) as c:
            self.assertEqual(c.run(TOOLS / "run_all_tests.sh").count("PASS"), 4)
            self.assertIn("in state FAILED", c.refused(TOOLS / "test_basic_submit.sh", "--wrap=false"))
            self.assertIn("needs three", c.refused(TOOLS / "test_failover.sh", env=PATH))
            c.run("scontrol", "update", "nodename=n1", "state=drain", "reason=fan")
            self.assertEqual(c.refused(TOOLS / "run_all_tests.sh", env={"PATIENCE": "0"}).count("FAIL:"), 4)
            self.assertEqual(c.squeue("%i"), [])

    def test_failover(self):
        with Cluster(1, controllers=3) as c:
            shell = pathlib.Path(c.folder, "remote")
            shell.write_text(REMOTE_SHELL.format(dir=c.dir))
            shell.chmod(0o755)
            wait_for(lambda: not c.try_run("flurm", "cluster", "status", env=PATH).returncode, 60, "health")
            c.run(TOOLS / "test_failover.sh", env=PATH | {"REMOTE_SHELL": str(shell)}, timeout=200)
            self.assertEqual(c.read("orders"), "stop\nstart\n")

    def eight_phases(self, name):
        c = self.enterContext(Composed(services_of(name), release="22.05"))
        done = c.try_run(c.path("/scripts/test-migration.sh"), timeout=400)
        logs = "".join(f"\n== {service}\n{c.log(service)[-1000:]}" for service in c.services)
        self.assertEqual(done.returncode, 0, done.stdout[-2000:] + done.stderr[-1000:] + logs)
        self.assertEqual("".join(re.findall(r"Phase (\d)", done.stdout)), "12345678")
        self.assertIsNone(json.loads(c.run("cat", "/var/spool/work/results.json"))["failed"])
        return c

    def test_small_environment(self):
        c = self.eight_phases("migration")
        c.migrate("shadow")
        for script in ("trigger-import.sh", "start-flurm-active.sh"):
            c.run(c.path("/scripts/" + script), host="flurmctld")
        self.assertEqual(c.status()["mode"], "active")

    def test_large_environment(self):
        c = self.eight_phases("migration-e2e")
        wait_for(lambda: c.sacct("--name=load", form="JobID"), 60, "a job of the load generator")

    def test_runner(self):
        runner, results = TOP / "scripts/run-migration-e2e-tests.sh", self.enterContext(tempfile.TemporaryDirectory())
        self.assertEqual(subprocess.run([runner, "--stage", "none"], capture_output=True).returncode, 2)
        done = subprocess.run([runner, "--quick", "--verbose", "--keep-running"], capture_output=True, text=True,
                              env=os.environ | {"FLURM_BIN": BUILT, "FLURM_RESULTS": results})
        said = dict(re.findall(r"^([\w -]+): (.*)", done.stdout, re.M))
        self.addCleanup(subprocess.run, said.get("To end them", "true"), shell=True)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("$ flurm migrate primary", done.stdout)
        self.assertEqual(len(os.listdir(results)), 4)
        self.assertIn(b"is UP", subprocess.check_output(shlex.split(said["test-orchestrator"]), input=b"scontrol ping"))


if __name__ == "__main__":
    main()
