"""The effect of each key of cgroup.conf on batch scripts and steps. test_pam_adopt.py covers logins, test_gres.py
ConstrainDevices, and test_booted_node.py the keys about systemd."""

import os
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import cgroups
from harness.cgroups import MIB, PRODUCTION, V2, CgroupTest, allocate
from harness.cluster import Cluster, main, wait_for

ESCAPE = f"taskset -c 0-{os.cpu_count() - 1} nproc"
RAM, SWAP = "ConstrainRAMSpace=yes ", "ConstrainSwapSpace=yes "
HAS_SWAP = len(Path("/proc/swaps").read_text().splitlines()) > 1


class Cores(CgroupTest):
    def test_task_affinity_binds_the_script(self):
        self.configure("", "TaskPlugin=task/affinity")
        self.assertEqual(self.output("nproc; " + ESCAPE, "-c1"), ["1", str(os.cpu_count())])
        self.assertEqual(self.output("nproc", "-c2"), ["2"])

    def test_constrain_cores_with_any_proctrack_type(self):
        for proctrack in ("cgroup", "linuxproc", "pgid"):
            with self.subTest(proctrack):
                self.configure("ConstrainCores=yes", "ProctrackType=proctrack/" + proctrack)
                self.assertEqual(self.output(f"{ESCAPE}; srun {ESCAPE}", "-c1"), ["1", "1"])

    def test_a_step_with_fewer_cores_than_its_job(self):
        self.configure("ConstrainCores=yes")
        self.assertEqual(self.output(f"{ESCAPE}; srun --exact -n1 {ESCAPE}", "-n2"), ["2", "1"])

    def test_two_jobs_get_different_cores(self):
        self.configure("ConstrainCores=yes", "TaskPlugin=task/cgroup,task/affinity")
        first, second = (os.sched_getaffinity(self.start("-c1")) for _ in range(2))
        self.assertEqual((len(first), len(second), first & second), (1, 1, set()))


class Memory(CgroupTest):
    def assert_limit_between(self, fits, exceeds, *options):
        state, text = self.batch(f"{allocate(fits)} && echo fits; {allocate(exceeds)} && echo exceeds", *options)
        self.assertEqual((state, "fits\n" in text, "exceeds\n" in text), ("OUT_OF_MEMORY", True, False), text)

    def limits(self, *options):
        """The job's limits on memory and on swap."""
        job = cgroups.of_job(self.start(*options), "memory")
        limits = cgroups.memory_limit(job), cgroups.swap_limit(job)
        self.cancel()
        return limits

    def test_constrain_ram_space_with_any_proctrack_type(self):
        for proctrack in ("cgroup", "linuxproc", "pgid"):
            with self.subTest(proctrack):
                self.configure(RAM + SWAP, "ProctrackType=proctrack/" + proctrack)
                self.assert_limit_between(30, 70, "--mem=50")

    def test_allowed_ram_space(self):
        self.configure(RAM + SWAP + "AllowedRAMSpace=150")
        self.assert_limit_between(120, 160, "--mem=100")
        self.configure(RAM + SWAP + "AllowedRAMSpace=50.5")
        self.assert_limit_between(30, 70, "--mem=100")

    def test_min_ram_space(self):
        self.configure(RAM + SWAP)
        self.assert_limit_between(15, 40, "--mem=1")
        self.configure(RAM + SWAP + "MinRAMSpace=60")
        self.assert_limit_between(40, 70, "--mem=1")

    def test_max_ram_percent(self):
        self.configure(RAM + SWAP + "MaxRAMPercent=5")
        self.assert_limit_between(30, 70, "--mem=500")

    def test_constrain_swap_space_alone_limits_ram(self):
        self.configure(SWAP + "AllowedSwapSpace=100")
        self.assert_limit_between(70, 120, "--mem=50")

    def test_swap_limits(self):
        cases = {"": cgroups.UNLIMITED, SWAP: 0, SWAP + "AllowedSwapSpace=200": 100 * MIB,
                 SWAP + "AllowedSwapSpace=200 MaxRAMPercent=5 MaxSwapPercent=1": 10 * MIB}
        for settings, swap in cases.items():
            with self.subTest(settings):
                self.configure(RAM + settings)
                self.assertEqual(self.limits("--mem=50"), (50 * MIB, swap))
                fits = HAS_SWAP and swap >= 100 * MIB
                self.assertEqual(self.batch(allocate(70), "--mem=50")[0], "COMPLETED" if fits else "OUT_OF_MEMORY")

    def test_memory_swappiness(self):
        self.configure(RAM + SWAP + "MemorySwappiness=7")
        if V2:
            self.assertIn("MemorySwappiness has no effect with cgroup v2", self.c.log("n1"))
        else:
            self.assertEqual(cgroups.number(cgroups.of_process(self.start(), "memory") / "memory.swappiness"), 7)

    def test_steps_share_the_limit_of_their_job(self):
        self.configure(RAM + SWAP)
        with tempfile.NamedTemporaryFile(dir="/dev/shm") as held:
            step = f"srun {allocate(60)} && echo fits"
            text = self.batch(f"{step}; head -c 60M /dev/zero >{held.name}; {step}", "--mem=100")[1]
        self.assertEqual(text.count("fits\n"), 1, text)
        self.assertIn("oom-kill", text)

    def test_memory_that_cannot_be_reclaimed_does_not_hang_the_step_daemon(self):
        self.configure(RAM + SWAP)
        with tempfile.NamedTemporaryFile(dir="/dev/shm") as held:
            self.assertEqual(self.batch(f"exec head -c 60M /dev/zero >{held.name}", "--mem=30")[0], "OUT_OF_MEMORY")
        self.assertNotIn("DRAIN", self.c.node("n1")["State"])

    def test_an_oom_kill_is_reported_without_the_step_daemon(self):
        self.configure(RAM + SWAP)
        Path(self.c.work, "task").write_text("$@; kill -KILL $PPID; sleep 300")
        for mib, state, message in ((70, "OUT_OF_MEMORY", "Out Of Memory"), (10, "FAILED", "Killed")):
            with self.subTest(state):
                self.assertEqual(self.batch(f"exec sh task {allocate(mib)}", "--mem=50")[0], state)
                self.assertIn("task 0: " + message, self.c.refused("srun", "--mem=50", "sh", "task", allocate(mib)))

    def test_mem_spec_limit(self):
        self.configure(RAM + SWAP, node="MemSpecLimit=100")
        daemon = cgroups.of_process(self.c.pid("n1"), "memory")
        self.assertEqual(cgroups.memory_limit(daemon), 100 * MIB)
        self.assertEqual(self.output(allocate(130) + " && echo fits", "--mem=200"), ["fits"])
        self.configure(RAM + SWAP)
        self.assertEqual(cgroups.memory_limit(daemon), cgroups.UNLIMITED)


class Tracking(CgroupTest):
    def test_paths_are_slurms_and_go_with_the_job(self):
        self.configure(PRODUCTION)
        task = self.start(launcher="srun")
        above, below = (r"/system.slice/\w*slurmstepd.scope", "/user") if V2 else (r"/memory/slurm\w*/uid_0", "")
        self.assertRegex(str(cgroups.of_process(task, "memory")), f"{above}/job_{self.job}/step_0{below}/task_0$")
        directories = cgroups.all_of_job(task)
        self.cancel()
        self.assertEqual([each for each in directories if os.path.exists(each)], [])

    def test_two_clusters_on_one_host_do_not_share_cgroups(self):
        self.configure("", "ProctrackType=proctrack/cgroup")
        ours = self.start()
        with Cluster(1, f"ProctrackType=proctrack/cgroup\nFirstJobId={self.job}\n") as other:
            other.run("sbatch", "--wait", "-o", "out", "--wrap", "cat /proc/self/cgroup")
            self.assertIn(f"/job_{self.job}/step_batch", other.read("out"))
        self.assertEqual(cgroups.of_job(ours, "freezer").name, "job_" + self.job)

    def test_signal_children_processes(self):
        # The child has received any signal before the one that its parent sends it.
        Path(self.c.work, "task").write_text(
            "trap : USR1\n"
            "sh -c 'trap \"echo child\" USR1; trap exit TERM; echo ready; while :; do sleep 0.1; done' 2>/dev/null &\n"
            "wait; echo task; until [ -e $SLURM_JOB_ID.go ]; do sleep 0.1; done; kill $!; wait\n")
        for setting, expected in (("no", {"task"}), ("yes", {"task", "child"})):
            with self.subTest(setting):
                self.configure("SignalChildrenProcesses=" + setting, "ProctrackType=proctrack/cgroup")
                job = self.c.submit("-o", "%j.out", "-e", "/dev/null", script="srun sh task")
                self.c.wait_text(job + ".out", "ready", 60)
                self.c.run("scancel", "-s", "USR1", job + ".0")
                self.c.wait_text(job + ".out", "task")
                Path(self.c.work, job + ".go").touch()
                self.c.wait_end(job)
                self.assertEqual(set(self.c.read(job + ".out").split()), {"ready"} | expected)

    def test_the_daemons_signals_do_not_kill_a_step_daemon(self):
        self.configure(PRODUCTION)
        script = "for signal in USR1 USR2 HUP TERM; do kill -$signal $PPID; done; srun echo survived"
        self.assertEqual(self.output(script), ["survived"])

    def test_a_killed_step_daemon_leaves_nothing_behind(self):
        self.configure(PRODUCTION)
        task = self.start("--no-requeue", launcher="env -i")
        directories = cgroups.all_of_job(task)
        os.kill(int(Path(f"/proc/{task}/stat").read_text().split()[3]), signal.SIGKILL)
        self.c.wait_end(self.job)
        self.assertEqual([each for each in directories if os.path.exists(each)], [])
        self.assertEqual(list(Path(self.c.dir, "spool/n1").glob(f"n1_{self.job}.*")), [])

    def test_cgroup_plugin_disabled(self):
        self.configure("CgroupPlugin=disabled", "ProctrackType=proctrack/cgroup")
        self.assertEqual(cgroups.of_process(self.start(), "freezer"), cgroups.of_process(self.c.pid("n1"), "freezer"))


class Failures(CgroupTest):
    def assert_drained(self, reason):
        wait_for(lambda: "DRAIN" in self.c.node("n1")["State"], 60, "the drained node")
        self.assertRegex(self.c.run("sinfo", "-h", "-o", "%E"), "^Cannot confine jobs: .*" + reason)

    def tearDown(self):
        super().tearDown()
        self.configure("")
        wait_for(lambda: "DRAIN" not in self.c.node("n1")["State"], 60, "the resumed node")

    def test_a_batch_job_runs_after_the_repair(self):
        self.configure(RAM + "CgroupMountpoint=" + self.c.work)
        self.assert_drained("controller is not available in " + self.c.work)
        job = self.c.submit("-o", "%j.out", script="echo ran")
        self.c.wait_state(job, "PENDING")
        self.assertFalse(Path(self.c.work, job + ".out").exists())
        self.configure(RAM + f"CgroupPlugin=cgroup/v{2 if V2 else 1}")
        self.c.wait_text(job + ".out", "ran", 60)

    def test_a_step_fails(self):
        plugin = f"CgroupPlugin=cgroup/v{1 if V2 else 2}"
        self.c.run("salloc", "--no-shell")
        job = self.c.squeue("%i")[0][0]
        self.configure("ConstrainCores=yes " + plugin)
        self.assertIn("cannot confine the step: " + plugin, self.c.refused("srun", "--jobid=" + job, "touch", "ran"))
        self.assert_drained(plugin)
        self.assertFalse(Path(self.c.work, "ran").exists())

    def test_limits_with_cgroups_disabled(self):
        with self.assertRaises(AssertionError):
            self.configure(RAM + "CgroupPlugin=disabled")
        self.assertIn("CgroupPlugin: is disabled, so the limits", self.c.log("flurmctld"))

    def test_config_check_names_settings_without_effect(self):
        self.configure("AllowedSwapSpace=5", "TaskPlugin=task/affinity")
        report = self.c.run(self.c.bin + "/flurm", "config", "check", self.c.conf)
        self.assertIn("AllowedSwapSpace: has no effect without ConstrainSwapSpace=yes", report)


@unittest.skipIf(V2, "CgroupAutomount is for cgroup v1")
class Automount(CgroupTest):
    def test_controllers_are_mounted(self):
        root = tempfile.mkdtemp(prefix="flurm-cgroups-")
        self.addCleanup(subprocess.run, f"umount {root}/*; rmdir {root}/* {root}", shell=True)
        self.addCleanup(self.configure, "ConstrainCores=yes")
        self.configure(f"ConstrainCores=yes CgroupAutomount=yes CgroupMountpoint={root}")
        self.assertTrue(os.path.ismount(root + "/cpuset"))
        self.assertEqual(self.output(ESCAPE, "-c1"), ["1"])


if __name__ == "__main__":
    main()
