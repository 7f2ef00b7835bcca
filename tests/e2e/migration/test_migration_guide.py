"""docs/start/migration.md against Slurm's own daemons: its commands, refusals and failure cases."""

import os
import pathlib
import re
import shutil
import signal
import subprocess

from harness.cluster import wait_for
from harness.migration import SENT_ON, MigrationCase
from harness.slurm_site import SlurmSite, main

GUIDE = pathlib.Path(__file__).parents[3] / "docs/start/migration.md"


class Guide(MigrationCase):
    def follow(self, section):
        text = GUIDE.read_text().split(f"## {section}\n")[1].split("\n## ")[0]
        commands = re.findall(r"^flurm migrate [^#\n]*", text, re.M)
        self.assertTrue(commands)
        return "".join(self.site.run("sh", "-c", each, timeout=120) for each in commands)

    def test_the_commands_of_the_guide(self):
        site = self.begin(SENT_ON)
        self.assertIn("n[1-2] accepted a request", self.follow("Preparation"))
        for way in ("Direct takeover", "Staged migration"):
            self.assertIn("to undo: flurm migrate roll-back", self.follow(way))
            self.assertIsNone(site.pid("slurmctld"))
            self.assertEqual(site.run("sinfo", "-h", "-o%R %a %t"), "batch up mix\ndebug up idle\n")
            second = site.try_run("slurmctld", "-D")
            self.assertIn("FLURM has this cluster", second.stdout + second.stderr)
            self.refused("run 'flurm migrate roll-back' first", "active")
            self.assertIn("0 missing", self.follow("Rollback"))
            self.assertTrue(site.pid("slurmctld"))
        self.finish()

    def test_what_cannot_work_changes_nothing(self):
        site = self.begin()
        conf = pathlib.Path(site.conf).read_text()
        for change, words in ((conf + "BurstBufferType=burst_buffer/datawarp\n", "PROBLEM +plugins .*BurstBufferType"),
                              (conf.replace("SlurmUser=slurm", "SlurmUser=root"), "PROBLEM +(SlurmUser|slurmctld)"),
                              (conf.replace(f"Port={site.port + 11}", f"Port={site.port + 30}"), "PROBLEM +nodes +n2")):
            site.write("other.conf", change)
            self.refused(words, "check", "-f", site.dir + "/etc/other.conf")
        self.refused("primary cannot follow shadow; allowed: active", "primary")
        self.refused("unknown partition 'nosuch'", "active", "--partitions", "nosuch")
        self.refused("add AccountingStoragePass=", "active")
        self.refused("node 'n9' is not in slurm.conf", "active", "--nodes", "n9")
        self.assertIn("only root and SlurmUser", site.try_run("flurm", "migrate", "take-over", user="nobody").stderr)
        pid = site.pid("slurmctld")
        with open(site.state_dir + "/last_config_lite", "ab") as written_once:
            written_once.write(b"x")
        self.refused("PROBLEM +state +last_config_lite", "check")
        self.refused("last_config_lite", "take-over")
        self.assertEqual(site.pid("slurmctld"), pid)
        self.finish()

    def test_a_step_that_fails_halfway_leaves_a_controller(self):
        site = self.begin()
        held = site.submit("--hold", "--wrap", "true")
        script = pathlib.Path(site.state_dir, f"hash.{int(held) % 10}/job.{held}/script")
        script.chmod(0)  # scripts are read only when slurmctld has stopped
        self.refused("(?s)started slurmctld.*nothing was taken over: .*script", "take-over")
        self.assertTrue(site.pid("slurmctld"))
        script.chmod(0o700)
        site.migrate("take-over")
        site.stop("flurmctld")
        # The copy would fill the empty data directory, and the cluster's identity would be checked first.
        hidden = {f"{site.state_dir}/{name}": f"{site.dir}/flurm/{name}" for name in ("flurm-copy", "flurm-cluster")}
        for path, aside in hidden.items():
            os.rename(path, aside)
        elsewhere = site.try_run(f"FLURM_RA_DATA_DIR={site.dir}/flurm/other", *site.migrate_command("roll-back"))
        self.assertIn("Slurm's files are out of date", elsewhere.stderr)
        for path, aside in hidden.items():
            shutil.rmtree(path, ignore_errors=True)
            os.replace(aside, path)
        os.chmod(site.state_dir, 0o555)
        self.refused("FLURM keeps the cluster", "roll-back")
        os.chmod(site.state_dir, 0o755)
        later = self.running()
        self.refused("NO CONTROLLER IS MANAGING THEM", "roll-back", "--start", "false")
        site.migrate("take-over")
        site.run("scontrol", "release", held)
        self.finish(held, later)

    def test_a_slurmctld_that_hangs_does_not_keep_the_cluster(self):
        site = self.begin("MessageTimeout=3")
        site.stop("slurmctld")
        site.start("slurmctld")
        os.kill(site.pid("slurmctld"), signal.SIGSTOP)
        self.assertIn("killed slurmctld", site.migrate("take-over"))
        self.finish()

    def test_users_keep_their_rights_and_no_more(self):
        site = self.begin(SENT_ON + "PrivateData=jobs")
        site.migrate("shadow")
        self.lead_traffic(site.port, site.shadow_port)
        site.migrate("active", "--partitions", "debug")
        roots = self.running("-pdebug")
        there, here = self.running(user="nobody"), self.running("-pdebug", user="nobody")
        self.assertEqual(set(self.queue("nobody")), {str(there), str(here)})
        self.assertEqual(site.run("sinfo", "-hN", "-o%N %t"), "n1 mix\nn2 mix\n")
        for partition in ("batch", "debug"):
            self.assertEqual(site.run("srun", "-p", partition, "whoami", user="nobody"), "nobody\n")
        for command in (f"scontrol requeue {self.job}", f"scontrol requeue {roots}", "scontrol reconfigure",
                        "scontrol update nodename=n1 state=down reason=x",
                        "scontrol update partition=batch state=down"):
            self.assertRegex(site.try_run(*command.split(), user="nobody").stderr, "denied|Invalid user id", command)
        self.assertIn("cannot depend on job", site.try_run("sbatch", f"-dafterany:{here}", "--wrap=true").stderr)
        after, never = (site.submit("-pdebug", f"-d{kind}:{there}", "--kill-on-invalid-dep=yes", "--wrap=true")
                        for kind in ("afterok", "afternotok"))
        site.migrate("sync")
        self.assertEqual([self.queue()[str(job)] for job in (after, never)], ["PD", "PD"])
        self.finish(roots, there, here, after)
        self.wait(never, "CA")

    def test_slurmctld_stays_the_one_that_slurmdbd_tells(self):
        site = self.begin(accounting=True)
        site.migrate("active", "--partitions", "debug")
        wait_for(lambda: "RUNNING" in site.run("sacct", "-j", self.job), 60, "Slurm's last report")
        self.lead_traffic(site.port, site.shadow_port)
        job = site.submit("-pdebug", "--wrap", "true")
        wait_for(lambda: "COMPLETED" in site.run("sacct", "-Xj", job), 60, "FLURM's last report")
        for _ in range(3):
            site.migrate("sync")
        site.stop("flurmctld")
        self.lead_traffic(site.shadow_port, site.port)
        site.run("sacctmgr", "-i", "add", "account", "physics")
        wait_for(lambda: "physics" in site.run("scontrol", "show", "assoc"), 20, "the account in slurmctld")

    def test_a_launch_that_slurmd_gets_twice_runs_once(self):
        site = self.begin()
        site.migrate("take-over")
        self.wait(site.submit("-pdebug", "--wrap", "true"), "CD")  # flurmctld learns how to talk to this node
        os.kill(site.pid("n2"), signal.SIGSTOP)
        job = site.submit("-pdebug", "--wrap", "echo ran >> runs; " + site.gate("end"))
        waiting = ("ss", "-Htn", "state", "established", f"sport = {site.port + 11}")
        wait_for(lambda: re.search(r"^\d{3}", site.run(*waiting), re.M), 30, "a request in the node's socket")
        os.kill(site.pid("flurmctld"), signal.SIGSTOP)
        os.kill(site.pid("n2"), signal.SIGCONT)
        runs = pathlib.Path(site.work, "runs")
        wait_for(runs.exists, 30, "the job's start")
        site.kill("flurmctld")
        site.start("flurmctld")
        wait_for(lambda: "job.launch_repeated" in site.log("flurmctld"), 30, "slurmd's complaint")
        self.finish(job)
        self.assertEqual(runs.read_text(), "ran\n")

    def test_three_controllers_and_a_client_that_ended_in_the_gap(self):
        site = self.begin(kind=ThreeControllers)
        clients = [site.spawn("salloc", "-Q", "sh", "-c", site.gate(name)) for name in ("gap", "end")]
        wait_for(lambda: list(self.queue().values()) == ["R"] * 3, 60, "two allocations")
        controllers = {name: site.spawn("FLURM_NODE_NAME=" + name, "FLURM_RA_DATA_DIR=" + f"{site.dir}/flurm/{name}/ra",
                                        "flurmctld", "--systemd", "--shadow") for name in site.controller_names}
        wait_for(lambda: site.log("flurmctld").count("ctld.started") == 3, 60, "three controllers")
        clients[0].kill()
        clients[0].wait()
        site.open_gate("gap")
        taking = site.spawn(*site.migrate_command("take-over"), stdout=subprocess.DEVNULL)
        leader = re.search(r'"leader":"([^"]+)"', site.run("flurm", "cluster", "status", "--json"))[1]
        wait_for(lambda: "stopped slurmctld" in site.log("flurmctld"), 60, "the stop of slurmctld")
        controllers[leader].send_signal(signal.SIGKILL)
        self.assertEqual(taking.wait(120), 0, site.log("flurmctld"))
        wait_for(lambda: "job.client_gone" in site.log("flurmctld"), 60, "the end of one allocation")
        wait_for(lambda: sorted(self.queue().values()) == ["CD", "R", "R"], 60, "the other two jobs alone")
        later = self.running()
        site.migrate("roll-back")
        self.finish(later)
        self.assertEqual(clients[1].wait(60), 0)


class ThreeControllers(SlurmSite):
    def machines(self):
        lines = super().machines().replace("\n", "\nSlurmctldHost=b(127.0.0.2)\nSlurmctldHost=c(127.0.0.3)\n", 1)
        self.controller_names = re.findall(r"SlurmctldHost=(.*)\(", lines)
        # Otherwise slurmctld 24.11 receives the requests to give up control that it sends to its backups.
        lines += "CommunicationParameters=NoCtldInAddrAny\n"
        return lines


if __name__ == "__main__":
    main()
