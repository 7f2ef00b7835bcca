"""flurmnd under systemd with pure cgroup v2, in a booted guest: the scope, signals, reboots, upgrades."""

from harness.booted import SCOPE, BootedTest
from harness.cgroups import MIB, ROOT, allocate
from harness.cluster import main

LOG = "/var/log/slurm/slurmd.log"
STOP = "systemctl stop flurmnd; systemctl stop slurmstepd.scope || true; systemctl reset-failed\n"


class Node(BootedTest):
    def restart_with(self, settings, before=""):
        """Starts the daemon without a scope, now and again with the usual settings after the test."""
        self.addCleanup(self.root, STOP + "systemctl start flurmnd; scontrol update node=guest state=resume || true")
        self.addCleanup(self.write_cgroup_conf)
        self.cancel_all()
        self.write_cgroup_conf(settings)
        self.root(f"{STOP}: >{LOG}\n{before}\nsystemctl start flurmnd")

    def scope_is_active(self):
        return self.guest.try_run("systemctl is-active slurmstepd.scope").returncode == 0

    def assert_confines(self):
        done = self.guest.try_run(f"srun --mem=40 sh -c 'taskset -c 0-2 nproc; {allocate(60)}'", user="alice")
        self.assertEqual(done.stdout, "1\n", done.stderr)
        self.assertIn("Out Of Memory", done.stderr)

    def test_jobs_and_step_daemons_are_in_a_delegated_scope(self):
        job, cgroup = self.start(before="cut -d: -f3 /proc/$PPID/cgroup; ulimit -Hn")
        self.assertEqual(cgroup, f"{SCOPE}/job_{job}/step_batch/user/task_0")
        self.assertEqual(self.root("systemctl show -P Delegate slurmstepd.scope"), "yes")
        self.assertEqual(self.root(f"cd {ROOT}{SCOPE}/job_{job}; cat cpuset.cpus memory.max"), f"0\n{100 * MIB}")
        service = f"{ROOT}/system.slice/flurmnd.service"
        self.assertEqual(self.root(f"cat {service}/cgroup.procs"), self.root("systemctl show -P MainPID flurmnd"))
        self.wait(f"grep -qx {300 * MIB} {service}/memory.max")
        self.assertEqual(self.resume(job).split(), [f"{SCOPE}/job_{job}/step_batch/slurm", "131072"])
        self.assertEqual(self.root(f"cd {ROOT}{SCOPE}; echo */"), "system/")

    def test_jobs_leave_the_service_without_any_cgroup_plugin(self):
        self.addCleanup(self.root, "mv /etc/slurm/slurm.conf{.kept,}; systemctl restart flurmnd")
        self.addCleanup(self.write_cgroup_conf)
        self.root("sed -i.kept -e s,proctrack/cgroup,proctrack/linuxproc, -e /cgroup/d /etc/slurm/slurm.conf\n"
                  "sed -i /^Constrain/d /etc/slurm/cgroup.conf\n"
                  "systemctl restart flurmnd")
        self.assertEqual(self.start()[1], SCOPE + "/system")

    def test_a_job_keeps_its_limits_whatever_happens_to_the_unit(self):
        job, _ = self.start("--mem=40", after=f"taskset -c 0-2 nproc; {allocate(60)}")
        since = self.root("date +@%s")
        for action in ("kill -s USR2", "kill -s HUP", "kill -s USR1", "restart", "kill -s KILL", "restart"):
            self.root(f"systemctl {action} flurmnd")
        self.root("systemctl daemon-reload")
        self.assertEqual(self.resume(job, "OUT_OF_MEMORY").split()[0], "1")
        self.assertNotIn("(flurmstepd)", self.root(f"journalctl -u flurmnd --since {since}"))

    def test_a_stopped_scope_is_created_again(self):
        job, _ = self.start()
        self.root("systemctl stop slurmstepd.scope")
        self.wait_state(job, "FAILED")
        self.assert_confines()
        self.assertTrue(self.scope_is_active())

    def test_a_reboot_terminates_jobs_before_it_unmounts(self):
        self.root("mkdir -p /scratch; mount -t tmpfs none /scratch")
        job, _ = self.start(before="cd /scratch")
        stubborn, _ = self.start(before="cd /scratch; trap '' TERM")
        shutdown = self.guest.reboot()
        self.assertRegex(shutdown, r"(?s)Stopped[^\n]*FLURM jobs.*Unmounted[^\n]*scratch")
        self.assertNotRegex(shutdown, "Failed unmounting|Waiting for process")
        for each, signal in ((job, 15), (stubborn, 9)):
            self.wait(f"scontrol show job {each} | grep -q ExitCode=0:{signal}")
        self.assert_confines()

    def test_a_power_failure_leaves_no_sockets(self):
        job, _ = self.start("--no-requeue")
        self.root("sync")
        self.guest.power_cut()
        self.guest.boot()
        self.wait_state(job, "NODE_FAIL")
        self.assertEqual(self.root("find /var/lib/slurm/slurmd -type s"), "")

    def test_an_ssh_login_is_confined(self):
        self.root("sed -i /pam_systemd/d /etc/pam.d/common-session\n"
                  "echo account required $(find /usr/lib -name pam_slurm_adopt.so) >>/etc/pam.d/sshd\n"
                  "systemctl start ssh")
        self.alice("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519; cp .ssh/id_ed25519.pub .ssh/authorized_keys")
        job, _ = self.start("--mem=40")
        login = f"cut -d: -f3 /proc/self/cgroup; nproc; true </dev/nvidia0; echo $?; {allocate(60)}; echo $?"
        self.assertEqual(self.alice(f"ssh -o StrictHostKeyChecking=no 127.0.0.1 '{login}'").split(),
                         [f"{SCOPE}/job_{job}/step_extern/user/task_special", "1", "1", "137"])

    def test_ignore_systemd(self):
        self.restart_with("IgnoreSystemd=yes")
        self.assert_confines()
        self.assertFalse(self.scope_is_active())

    def test_ignore_systemd_on_failure(self):
        self.restart_with("CgroupSlice=masked.slice", "systemctl mask masked.slice")
        self.wait("sinfo -h -o %E | grep -q '^Cannot confine jobs: systemd did not start slurmstepd.scope'")
        self.write_cgroup_conf("CgroupSlice=masked.slice IgnoreSystemdOnFailure=yes")
        self.cancel_all()
        self.root("systemctl restart flurmnd")
        self.assert_confines()

    def test_systemd_timeout(self):
        self.guest.write("/run/systemd/system/slow.service",
                         "[Unit]\nBefore=slurmstepd.scope\n[Service]\nType=oneshot\nExecStart=sleep 300\n")
        self.addCleanup(self.root, "rm /run/systemd/system/slow.service")
        self.restart_with("SystemdTimeout=77", "systemctl start --no-block slow")
        self.assertIn("not ready after SystemdTimeout=77 ms", self.root("cat " + LOG))
        self.root("systemctl stop slow")
        self.assert_confines()

    def test_without_a_dbus_daemon(self):
        self.restart_with("", "mv /run/dbus/system_bus_socket{,.away}")
        self.root("mv /run/dbus/system_bus_socket{.away,}")
        self.assertTrue(self.scope_is_active())

    def test_a_local_cluster_leaves_no_scope(self):
        scopes = "systemctl list-units --no-legend 'n[12]_slurmstepd.scope'"
        self.addCleanup(self.root, "flurm local down")
        self.root("echo ProctrackType=proctrack/cgroup >extra; flurm local up --nodes 2 --conf-extra extra\n"
                  'eval "$(flurm local env)"; srun -w n1 true; srun -w n2 sh -c "touch ran; sleep 300" &>/dev/null &')
        self.wait("test -e ran")
        self.assertEqual(len(self.root(scopes).splitlines()), 2)
        self.root("flurm local down")
        self.wait(f'[ -z "$({scopes})" ]')

    def test_in_a_container_without_systemd(self):
        self.addCleanup(self.root, "systemctl stop container; systemctl start flurmnd")
        self.root("systemctl stop flurmnd; systemd-run -u container -p Delegate=yes unshare -Cm sh -ec "
                  f"'umount {ROOT}; mount -t cgroup2 none {ROOT}; mount -t tmpfs none /run/systemd; exec flurmnd -D'")
        job, _ = self.start()
        self.root(f"test -d {ROOT}/system.slice/container.service{SCOPE}/job_{job}")
        self.assert_confines()

    def test_cgroup_slice_and_cgroup_job_id_paths(self):
        self.restart_with("CgroupSlice=hpc-jobs.slice CgroupJobIdPaths=no")
        job, cgroup = self.start(before="echo $SLURM_JOB_SLUID")
        sluid = self.resume(job)
        self.assertEqual(cgroup, f"/hpc.slice/hpc-jobs.slice/slurmstepd.scope/{sluid}/step_batch/user/task_0")

    def test_enable_controllers_and_enable_extra_controllers(self):
        def controllers():
            return set(self.root(f"cat {ROOT}{self.start()[1]}/cgroup.controllers").split())

        self.restart_with("EnableExtraControllers=pids,hugetlb")  # systemd does not delegate the second
        self.assertEqual(controllers(), {"cpuset", "cpu", "memory", "pids"})
        self.assertIn("hugetlb is not available", self.root("cat " + LOG))
        self.restart_with("EnableExtraControllers=hugetlb EnableControllers=yes")
        self.assertEqual(controllers(), {"cpuset", "cpu", "memory", "hugetlb"})

    def test_cpus_that_the_scope_does_not_have_drain_the_node(self):
        self.restart_with("")
        self.root("systemctl set-property --runtime slurmstepd.scope AllowedCPUs=2")
        self.assertNotEqual(self.guest.try_run("srun true", user="alice").returncode, 0)
        self.wait("sinfo -h -o %E | grep -q 'needs CPUs 0, but its parent has only 2'")


if __name__ == "__main__":
    main()
