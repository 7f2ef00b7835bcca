"""LaunchParameters, TaskPluginParam=SlurmdOffSpec and `scontrol callerid`; with FLURM_REAL=1 of Debian's daemons."""

import glob
import grp
import os
import pwd
import re
import socket
import subprocess
import unittest
from pathlib import Path
from unittest import mock

from harness import PROGRAMS, cluster
from harness.cluster import Cluster, ClusterTest, main, wait_for
from harness.namespaces import private_mounts

SLURMS_NODES = cluster.REAL or cluster.REAL_NODES
USER = "daemon" if cluster.is_root() else cluster.me()

# Debian packages no nss_slurm. This asks what that module asks, through the functions of Slurm's that it calls.
ASK = r'''
import ctypes as c, glob, os, sys
slurm = c.CDLL(glob.glob("/usr/lib/*/slurm-wlm/libslurmfull.so")[0])
for name in ("stepd_getpw", "stepd_getgr", "stepd_gethostbyname"):
    getattr(slurm, name).restype = c.POINTER(c.c_void_p)
spool, job, step, uid, user, gid, group = sys.argv[1:]
job = job or os.environ["SLURM_JOB_ID"]
version = c.c_uint16()
step_id = (c.c_uint32 * 6)(0, 0, int(job), 0xfffffffe, int(step))  # it begins with a SLUID
fd = slurm.stepd_connect(spool.encode(), b"n1", step_id, c.byref(version))
assert fd >= 0
def name_in(record):
    return c.string_at(record[0]).decode() if record else "-"
def groups(*question):
    found = slurm.stepd_getgr(fd, version, *question)
    return name_in(c.cast(found[0], c.POINTER(c.c_void_p))) if found else "-"
NONE = 0xfffffffe
print(*(name_in(slurm.stepd_getpw(fd, version, *question)) for question in
        ((0, int(uid), None), (0, NONE, user.encode()), (2, NONE, None), (0, 4711, None), (0, NONE, b"nosuch"))))
print(*(groups(*question) for question in
        ((0, int(gid), None), (0, NONE, group.encode()), (2, NONE, None), (0, 4711, None))))
print(*(name_in(slurm.stepd_gethostbyname(fd, version, *question)) for question in
        ((2, b"far"), (4, b"far"), (6, b"nosuch"))))
'''


def status(pid, field):
    return re.search(rf"^{field}:\s*(.*)$", Path(f"/proc/{pid}/status").read_text(), re.M)[1]


def sleeping_job(c, *options, user=None):
    """Its number, and the process of its supervisor."""
    job = c.submit(*options, "--wrap", "echo $PPID runs; exec sleep 300", user=user)
    c.wait_text(f"slurm-{job}.out", "runs")
    return job, int(c.read(f"slurm-{job}.out").split()[0])


class Names(ClusterTest):
    nodes = 1
    extra = ("LaunchParameters=enable_nss_slurm,slurmstepd_memlock_all,test_exec,mpir_use_nodeaddr\n"
             "NodeName=far NodeAddr=127.0.0.9 Port=1 State=FUTURE\n")
    who = pwd.getpwnam(USER)
    group = grp.getgrgid(who.pw_gid).gr_name

    def asking(self, job, step):
        return ["/usr/bin/python3", "-c", ASK, self.c.dir + "/spool/n1", job, step, self.who.pw_uid, USER,
                self.who.pw_gid, self.group]

    def test_a_step_is_told_its_user_its_groups_and_nodes(self):
        said = self.c.run("srun", *self.asking("", 0), user=USER)
        self.assertEqual(said, f"{USER} {USER} {USER} - -\n{self.group} {self.group} {self.group} -\nfar - -\n")

    def test_others_are_told_nothing(self):
        job, _ = sleeping_job(self.c, user=USER)
        users, groups, hosts = self.c.run(*self.asking(job, 0xfffffffb), user=USER).splitlines()
        self.assertEqual((users, hosts), ("- - - - -", "- - -"))
        self.assertEqual(groups, "- - - -")

    def test_scontrol_getent_and_gethost(self):
        job, _ = sleeping_job(self.c, user=USER)
        who = self.who
        groups = [f"{grp.getgrgid(gid).gr_name}:*:{gid}:{USER}" for gid in set(os.getgrouplist(USER, who.pw_gid))]
        lines = self.c.run("scontrol", "getent", "n1").strip().splitlines()
        self.assertEqual(lines[:4], [f"JobId={job}.batch:", "User:",
                                     f"{USER}:*:{who.pw_uid}:{who.pw_gid}:{who.pw_gecos}:{who.pw_dir}:{who.pw_shell}",
                                     "Groups:"])
        self.assertCountEqual(lines[4:], groups)
        self.assertEqual(self.c.run("scontrol", "gethost", "n1", "far").split(),
                         [f"JobId={job}.batch:", "Host:", "127.0.0.9", "far", "far"])

    @unittest.skipUnless(cluster.is_root(), "users may lock little")
    def test_the_supervisor_is_locked_in_memory(self):
        _, supervisor = sleeping_job(self.c)
        self.assertNotEqual(status(supervisor, "VmLck"), "0 kB")

    def test_srun_looks_for_the_program_first(self):
        self.assertIn("Can not execute nosuch", self.c.refused("srun", "nosuch"))
        self.assertEqual(self.c.run("srun", "echo", "there"), "there\n")


@unittest.skipIf(SLURMS_NODES, "slurmstepd answers from a thread of its own")
class Module(unittest.TestCase):
    def test_a_supervisor_with_plugins_does_not_wait_for_itself(self):
        private_mounts()
        c = Cluster(1, "LaunchParameters=enable_nss_slurm\n")
        library = glob.glob("/usr/lib/*/slurm-wlm/libslurmfull.so")[0]
        module = c.folder + "/libnss_slurm.so.2"
        compiler = ["cc", "-shared", "-fPIC", PROGRAMS + "/nss_step.c"]
        subprocess.run([*compiler, f'-DSPOOL="{c.dir}/spool/n1"', library, f"-Wl,-rpath,{os.path.dirname(library)}",
                        "-o", module, "-Wl,-soname,libnss_slurm.so.2"], check=True)
        # A supervisor has no LD_LIBRARY_PATH: the plugin brings the module along.
        subprocess.run([*compiler, "-Wl,--no-as-needed", module, f"-Wl,-rpath,{c.folder}", "-o",
                        c.folder + "/plugin.so"], check=True)
        Path(c.folder, "plugstack.conf").write_text(f"required {c.folder}/plugin.so\n")
        Path(c.extra).write_text(Path(c.extra).read_text() + f"PlugStackConfig={c.folder}/plugstack.conf\n")
        Path(c.folder, "nsswitch.conf").write_text(
            "passwd: slurm[ SUCCESS=return ]files\ngroup: files\nhosts: files\n")
        subprocess.run(["mount", "--bind", c.folder + "/nsswitch.conf", "/etc/nsswitch.conf"], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", "/etc/nsswitch.conf"], check=True)
        with mock.patch.dict(os.environ, LD_LIBRARY_PATH=c.folder), c:
            uid = pwd.getpwnam(USER).pw_uid
            self.assertIn(":told by the step:", c.run("srun", "getent", "passwd", uid, user=USER, timeout=20))


class NoNames(ClusterTest):
    nodes = 1
    extra = 'LaunchParameters=disable_send_gids,use_interactive_step\nInteractiveStepOptions="--interactive printenv"\n'

    def test_the_node_looks_groups_up(self):
        self.assertEqual(self.c.run("srun", "id", user=USER), self.c.run("id", USER))
        job = self.c.submit("--wait", "--wrap", "id", user=USER)
        self.assertEqual(self.c.read(f"slurm-{job}.out"), self.c.run("id", USER))

    def test_nothing_is_told_or_locked_unasked(self):
        _, supervisor = sleeping_job(self.c)
        if not cluster.REAL_NODES:  # our credentials always have the user's record, as those of later releases do
            self.assertEqual(self.c.run("scontrol", "getent", "n1"), "")
        self.assertEqual(status(supervisor, "VmLck"), "0 kB")

    def test_salloc_goes_to_the_node(self):
        self.assertIn("SLURMD_NODENAME=n1\n", self.c.run("salloc", "--no-bell", "-Q"))


@unittest.skipIf(SLURMS_NODES or not cluster.is_root(), "only root may adopt, and Slurm 22.05 has no ulimit_pam_adopt")
class Adopted(unittest.TestCase):
    ADOPT = ("import ctypes as c, glob, sys; s = c.CDLL(glob.glob('/usr/lib/*/slurm-wlm/libslurmfull.so')[0]); "
             "v = c.c_uint16(); step = (c.c_uint32 * 6)(0, 0, int(sys.argv[2]), 0xfffffffe, 0xfffffffc); "
             "fd = s.stepd_connect(sys.argv[1].encode(), b'n1', step, c.byref(v)); "
             "sys.exit(s.stepd_add_extern_pid(fd, v, int(sys.argv[3])))")

    def limits_of_login(self, extra):
        lines = "PrologFlags=contain\nVSizeFactor=200\n" + extra
        with Cluster(1, lines) as c, subprocess.Popen(["sleep", "300"]) as login:
            try:
                job, _ = sleeping_job(c, "--mem=500")
                c.run("/usr/bin/python3", "-c", self.ADOPT, c.dir + "/spool/n1", job, login.pid)
                limits = Path(f"/proc/{login.pid}/limits").read_text()
                return re.findall(r"Max (?:resident set|address space) +(\w+)", limits)
            finally:
                login.kill()

    def test_a_login_gets_the_limits_of_tasks(self):
        self.assertEqual(self.limits_of_login("LaunchParameters=ulimit_pam_adopt\n"), [str(500 << 20), str(1000 << 20)])
        self.assertEqual(self.limits_of_login(""), ["unlimited"] * 2)


@unittest.skipUnless({0, 1} <= os.sched_getaffinity(0), "needs two CPUs")
class OffSpec(unittest.TestCase):
    def test_the_daemon_keeps_off_reserved_cores(self):
        with Cluster(1, "NodeName=DEFAULT CPUs=2 CoresPerSocket=2 CpuSpecList=0\nTaskPluginParam=SlurmdOffSpec\n"
                        "SlurmdParameters=config_overrides\n") as c:
            def masks():
                return [os.sched_getaffinity(int(thread)) for thread in os.listdir(f"/proc/{c.pid('n1')}/task")]

            self.assertNotIn(0, os.sched_getaffinity(sleeping_job(c)[1]))
            self.assertNotIn(0, os.sched_getaffinity(c.pid("n1")))
            if SLURMS_NODES:
                return
            self.assertFalse([mask for mask in masks() if 0 in mask])
            Path(c.conf).write_text(Path(c.conf).read_text().replace("TaskPluginParam=SlurmdOffSpec", ""))
            c.run("scontrol", "reconfigure")
            wait_for(lambda: all(0 in mask for mask in masks()), what="the daemon on all CPUs")


class Caller(ClusterTest):
    nodes = 1
    CALL = "import socket, sys, time; s = socket.create_connection((sys.argv[1], int(sys.argv[2]))); time.sleep(300)"

    def caller_of(self, accepted, user=None):
        """scontrol asks at SlurmdPort, which a node of a local cluster does not have."""
        conf = Path(self.c.conf).read_text()
        port = re.search(r" Port=\[?(\d+)", conf)[1]
        Path(self.c.work, "asking.conf").write_text(f"{conf}\nSlurmdPort={port}\n")
        done = self.c.try_run("scontrol", "callerid", *accepted.getpeername(), *accepted.getsockname(), user=user,
                              env={"SLURM_CONF": self.c.work + "/asking.conf"})
        return done.stdout + done.stderr

    def test_the_job_from_which_a_connection_comes(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(60)
            port = server.getsockname()[1]
            sleeping_job(self.c, "--mem=10")
            both_families = not SLURMS_NODES and os.path.exists("/proc/net/tcp6")
            for address in ["127.0.0.1"] + ["::ffff:127.0.0.1"] * both_families:
                calling = f"/usr/bin/python3 -c '{self.CALL}' {address} {port}"
                job = self.c.submit("--mem=10", "--wrap", calling, user=USER)
                with server.accept()[0] as accepted:
                    self.assertEqual(self.caller_of(accepted), f"{job} n1\n")
                    self.assertEqual(self.caller_of(accepted, USER), f"{job} n1\n")
                    if cluster.is_root():
                        self.assertIn("remote job id indeterminate", self.caller_of(accepted, "nobody"))
            with socket.create_connection(("127.0.0.1", port)), server.accept()[0] as accepted:
                self.assertIn("remote job id indeterminate", self.caller_of(accepted))

    def test_show_slurmd_names_the_steps(self):
        self.assertRegex(self.c.run("srun", "scontrol", "show", "slurmd"), r"Active Steps += \d+\.0\n")


if __name__ == "__main__":
    main()
