"""A shared file system or munged hangs: what does not need it goes on, and the health report names it."""

import os
import pathlib
import shutil
import subprocess
import unittest

from harness import bystander
from harness.configured import Configured, WithAccounting
from harness.outages import frozen, hung_file_system, wait_health
from harness.slurm_site import main

HANGS = "the file system of {} is not responding"


def shared_file(c, name, text):
    path = pathlib.Path(c.dir, "shared", name)
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path


class HungFiles(unittest.TestCase):
    def test_state_save_location_with_a_jwt_key(self):
        with Configured() as c:
            c.write("jwt_hs256.key", "k" * 32, secret=True)
            shutil.move(c.dir + "/etc/jwt_hs256.key", c.dir + "/state")
            c.reconfigure("AuthAltTypes=auth/jwt")
            with hung_file_system(c.dir + "/state", c.inside()):
                c.reconfigure("MaxArraySize=77")
                bystander.is_served(c, "scontrol token")
                self.assertRegex(c.run("scontrol", "show", "config"), "MaxArraySize += 77")
                wait_health(c, HANGS.format("StateSaveLocation"))
            wait_health(c, "^healthy")

    def test_start_without_state_save_location(self):
        with Configured("AuthAltTypes=auth/jwt") as c:
            job = c.submit("-H")
            c.stop("slurmctld")
            with hung_file_system(c.dir + "/state", c.inside()):
                c.start("slurmctld")
                self.assertEqual(c.state(job), "PENDING")
                bystander.is_served(c)
                wait_health(c, HANGS.format("StateSaveLocation"))
                c.stop("slurmctld")
                shutil.rmtree(c.dir + "/flurm/ra")
                with c.spawn("flurmctld", "-D", stderr=subprocess.PIPE, text=True) as new:
                    warning = next(line for line in new.stderr if "ctld.state_save_location_hangs" in line)
                    new.kill()
                self.assertIn("the start is delayed", warning)

    def check_script(self, key):
        c = self.enterContext(Configured())
        script = shared_file(c, "script", "#!/bin/sh\n")
        running = c.running("--mem=1", user=bystander.USER)
        c.reconfigure(f"{key}={script}")
        c.wait_log("n1", "noded.reconfigured")
        self.enterContext(hung_file_system(script.parent, c.inside()))
        c.wait_state(c.submit("--mem=1"), "RUNNING", "CONFIGURING")
        for command in "squeue", "sbatch -H --wrap=true", f"srun --overlap --jobid={running['JobId']} true":
            c.run(*command.split(), user=bystander.USER)
        return c, script

    def test_script_of_the_controller(self):
        c, script = self.check_script("PrologSlurmctld")
        wait_health(c, HANGS.format(script))

    def test_script_of_a_node(self):
        self.check_script("Prolog")

    def test_tmp_fs(self):
        c = Configured("TmpFS={dir}/shared")
        os.mkdir(c.dir + "/shared")
        with c, hung_file_system(c.dir + "/shared", c.inside()):
            c.reconfigure()  # the node registers again
            c.wait_log("n1", "noded.reconfigured")
            bystander.is_served(c)

    def test_configuration(self):
        with WithAccounting() as c:
            clients_conf = shutil.copy(c.conf, c.work)
            c.conf_of = lambda host: clients_conf
            shutil.copy(c.dir + "/etc/flurm.conf", c.work)
            included = shared_file(c, "included", "")
            for name in "slurm.conf", "slurmdbd.conf":
                with open(f"{c.dir}/etc/{name}", "a") as file:
                    file.write(f"\nInclude {included}\n")
            with hung_file_system(included.parent, c.inside()):
                for _ in range(5):  # more than there are workers
                    c.spawn("scontrol", "reconfigure", stderr=subprocess.DEVNULL)
                c.run("kill", "-HUP", c.pid("n1"), c.pid("slurmdbd"))
                for daemon in "n1", "slurmdbd":
                    c.wait_log(daemon, "daemon.reload_delayed")
                wait_health(c, HANGS.format("slurm.conf"))
                bystander.is_served(c, "sacct")
                c.run("kill", "-HUP", c.pid("n1"), c.pid("slurmdbd"))
            c.wait_log("n1", "noded.reconfigured")
            c.wait_log("slurmdbd", "dbd.reconfigured")

    def test_munged(self):
        with Configured() as c:
            with frozen(int(pathlib.Path(c.dir, "munge/pid").read_text())):
                wait_health(c, "munged is not responding")
                wait_health(c, "^unhealthy")
            wait_health(c, "^healthy")


if __name__ == "__main__":
    main()
