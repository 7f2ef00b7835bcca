"""Health checks, prolog flags and other settings that act on nodes."""

import os
import pathlib
import re
import time
import unittest
from unittest import mock

from harness.cluster import wait_for
from harness.configured import Configured
from harness.outages import frozen
from harness.slurm_site import main

NOTE = "echo $SLURMD_NODENAME >>ran"
GATE = "flock -s {work}/script.gate true"


class SlurmdTimeout(unittest.TestCase):
    def test_lowering_it_keeps_responsive_nodes_up(self):
        with Configured() as c:
            c.run("srun", "sleep", "16")  # longer than the new timeout, without a ping
            with frozen(c.pid("n1")):
                c.reconfigure("SlurmdTimeout=15")
                time.sleep(2)  # the node is slow to register again
            self.assertNotIn("node.down", c.log("slurmctld"))


class DefaultBinding(unittest.TestCase):
    """One task with two cores, each on its own socket."""

    def cpus(self, line, *options):
        with Configured("TaskPlugin=task/affinity", line, cpus=2) as c:
            return int(c.run("salloc", "-Q", "-n2", *options, "srun", "-n1", "nproc"))

    def test_of_a_partition(self):
        self.assertEqual(self.cpus("PartitionName=p Nodes=ALL", "-pp"), 2)
        self.assertEqual(self.cpus("PartitionName=p Nodes=ALL CpuBind=core", "-pp"), 1)

    def test_autobind(self):
        self.assertEqual(self.cpus("TaskPluginParam=Autobind=cores"), 1)


class HealthChecks(unittest.TestCase):
    def site(self, *lines, script=NOTE, **options):
        return self.enterContext(
            Configured("HealthCheckProgram={etc}/check", *lines, scripts={"check": script}, **options))

    def test_at_start_and_with_a_timeout(self):
        c = self.site("HealthCheckInterval=60000", "HealthCheckTimeout=2", script=NOTE + "; sleep 50; echo late >>ran",
                      release="26.05")
        self.assertEqual(c.words("ran"), ["n1"])

    def test_start_only(self):
        c = self.site("HealthCheckInterval=1", "HealthCheckNodeState=START_ONLY", release="26.05")
        c.wait_end(c.submit("--begin=now+3"), 60)
        self.assertEqual(c.words("ran"), ["n1"])

    def test_reboot_only(self):
        c = self.site("HealthCheckInterval=1", "HealthCheckNodeState=REBOOT_ONLY", "RebootProgram=/bin/true",
                      "SlurmdParameters=config_overrides,shutdown_on_reboot", release="26.05", nodes=2)
        c.run("scontrol", "reboot", "n1")
        wait_for(lambda: not c.pid("n1"), 60, "the exit of the daemon")
        c.wait_end(c.submit("--begin=now+3"), 60)
        self.assertEqual(c.words("ran"), [])
        c.start("n1", "-b")
        wait_for(lambda: c.words("ran") == ["n1"], 60, "the check")

    def test_states(self):
        c = self.site("HealthCheckInterval=2", "HealthCheckNodeState=NONDRAINED_IDLE,ALLOC,MIXED", nodes=4,
                      release="24.11")
        c.run("scontrol", "update", "node=n4", "state=drain", "reason=test")
        c.running("-wn2")
        c.running("-wn3", "-n4")
        os.unlink(c.work + "/ran")
        wait_for(lambda: min(map(c.words("ran").count, ("n1", "n2", "n3"))) >= 3, 60, "three rounds")
        self.assertLessEqual(c.words("ran").count("n4"), 1)

    def test_cycle(self):
        """The turn of n1, the last of a thousand nodes, comes a thousandth of the interval after the start."""
        c = Configured("HealthCheckProgram={etc}/check", "HealthCheckInterval=3000", "HealthCheckNodeState=ANY,CYCLE",
                       "NodeName=a[1-999] NodeAddr=127.0.0.1 Port=[1-999] State=FUTURE", scripts={"check": NOTE})
        with c:
            c.stop("slurmctld")
            os.unlink(c.work + "/ran")
            c.start("slurmctld")
            c.wait_text("ran", "n1", 60)

    def test_verdict_of_slurmctld(self):
        c = self.site("HealthCheckInterval=1", "SlurmctldParameters=health_check_report", release="26.05",
                      script="echo $SLURM_NODE_IS_HEALTHY >>ran", controller="slurmctld")
        c.wait_text("ran", "yes", 60)


class Prologs(unittest.TestCase):
    def site(self, flags, script, *lines, **options):
        c = Configured("Prolog={etc}/prolog", "PrologFlags=" + flags, *lines, scripts={"prolog": script}, **options)
        c.gate("script")
        return self.enterContext(c)

    def test_defer_batch(self):
        c = self.site("Alloc,DeferBatch", f"[ $SLURMD_NODENAME = n1 ] || {GATE}; {NOTE}", nodes=2)
        job = c.submit("-N2", script="echo script >>ran")
        c.wait_text("ran", "n1", 60)
        c.kill("slurmctld")
        c.start("slurmctld")
        c.wait_end(c.submit("-wn1"), 60)
        c.open_gate("script")
        c.wait_state(job, "COMPLETED", seconds=60)
        self.assertEqual(c.words("ran"), ["n1", "n1", "n2", "script"])

    def test_force_requeue_on_fail_and_prolog_timeout(self):
        c = self.site("ForceRequeueOnFail", GATE, "PrologTimeout=1", release="26.05")
        job = c.submit("--no-requeue")
        wait_for(lambda: "DRAIN" in c.node("n1")["State"], 60, "the drain")
        self.assertEqual(c.wait_state(job, "PENDING")["Restarts"], "1")

    def test_epilog_timeout(self):
        c = self.site("Alloc", "[ $SLURM_SCRIPT_CONTEXT = prolog_slurmd ] || " + GATE, "Epilog={etc}/prolog",
                      "EpilogTimeout=1", release="26.05")
        c.wait_state(c.submit(), "COMPLETED", seconds=60)
        self.assertIn("Epilog", c.node("n1")["Reason"])

    def test_serial_and_no_hold(self):
        c = self.site("NoHold,Serial", f"echo begin >>ran; {GATE}; echo end >>ran")
        for _ in range(2):
            c.run("salloc", "--no-shell")
        c.wait_text("ran", "begin", 60)
        c.open_gate("script")
        wait_for(lambda: len(c.words("ran")) == 4, 60, "both prologs")
        self.assertEqual(c.words("ran"), ["begin", "end"] * 2)


class Steps(unittest.TestCase):
    def test_surroundings(self):
        with Configured("TaskProlog={etc}/before", "TmpFS=/proc", "LaunchParameters=slurmstepd_memlock",
                        scripts={"before": "echo export SITE=here"}) as c:
            self.assertRegex(c.run("srun", "sh", "-c", "echo $SITE; grep VmLck /proc/$PPID/status"),
                             r"here\nVmLck:\s*[1-9]")
            self.assertRegex(c.run("scontrol", "show", "slurmd", env={"SLURMD_NODENAME": "n1"}), r"disk space *= 0 MB")
            self.assertIn(f"PATH={c.bin}:", c.run("srun", "sh", "-c", "cat /proc/$PPID/environ"), "for SPANK plugins")

    def test_task_epilog_priority_and_appending(self):
        with Configured("TaskEpilog={etc}/after", "PropagatePrioProcess=1", "JobFileAppend=1",
                        scripts={"after": NOTE}) as c:
            for _ in range(2):
                c.run("nice", "-n40", "srun", "-oout.%t", "nice")
            self.assertEqual((c.words("out.0"), c.words("ran")), (["19"] * 2, ["n1"] * 2))

    @mock.patch.dict(os.environ, HWLOC_SYNTHETIC="package:2 core:2 pu:1")
    def test_binding_of_a_node_and_block_distribution(self):
        c = Configured("TaskPlugin=task/affinity", "SelectTypeParameters=CR_Core,CR_CORE_DEFAULT_DIST_BLOCK")
        c.hardware = lambda: "Sockets=2 CoresPerSocket=2 CpuBind=core"
        with c:
            self.assertIn("SLURM_CPU_BIND_LIST=0x1,0x2\n", c.run("salloc", "--exclusive", "srun", "-n2", "env"))

    def test_topology_address(self):
        for plugin, text, address in (
                ("tree", "SwitchName=s Nodes=n[1-2]\nSwitchName=top Switches=s", "top.s.n2 switch.switch.node"),
                ("block", "BlockName=b Nodes=n[1-2]\nBlockSizes=2", "b.n2 block.node"),
                ("ring", "RingName=r Nodes=n[1-2]", "r:1.n2 ring:position.node"),
                ("flat", "- {topology: t, ring: {rings: [{ring: y, nodes: 'n2,n1'}]}}", "y:0.n2 ring:position.node")):
            files = {"topology.yaml" if plugin == "flat" else "topology.conf": text}
            with Configured("TopologyPlugin=topology/" + plugin, files=files, nodes=2, release="26.05") as c:
                shown = c.run("srun", "-wn2", "printenv", "SLURM_TOPOLOGY_ADDR", "SLURM_TOPOLOGY_ADDR_PATTERN")
                self.assertEqual(shown.split(), address.split())

    def test_efficiency_cores(self):
        def part(kind, index, mask, inside=""):
            return (f'<object type="{kind}" os_index="{index}" cpuset="{mask:#x}" complete_cpuset="{mask:#x}" '
                    f'nodeset="0x1" complete_nodeset="0x1">{inside}</object>')
        cores = "".join(part("Core", i, 1 << i, part("PU", i, 1 << i)) for i in range(4))
        xml = (f'<topology version="2.0">{part("Machine", 0, 15, part("NUMANode", 0, 15) + cores)}'
               '<cpukind cpuset="0xc"><info name="CoreType" value="IntelAtom"/></cpukind></topology>')
        for option, configured, found in ("", 2, 2), (",allow_ecores", 2, 4), ("", 4, 4):
            c = Configured("SlurmdParameters=config_overrides" + option, cpus=configured, files={"cpus.xml": xml})
            with mock.patch.dict(os.environ, HWLOC_XMLFILE=c.dir + "/etc/cpus.xml"), c:
                self.assertRegex(c.run("scontrol", "show", "slurmd", env={"SLURMD_NODENAME": "n1"}),
                                 f"Actual CPUs *= {found}")

    def test_gpu_variables(self):
        for flags, expected in (("nvidia_gpu_env,env_uuid", ["CUDA_VISIBLE_DEVICES=GPU-a"]), ("no_gpu_env", []),
                                ("amd_gpu_env", ["ROCR_VISIBLE_DEVICES=0"])):
            c = Configured("GresTypes=gpu", files={"gres.conf": "Name=gpu File=/dev/null Flags=" + flags,
                                                   "fake_gpus.conf": "(null)|4|0-3|(null)|/dev/null|GPU-a"})
            c.hardware = lambda: "CPUs=4 Gres=gpu:1"
            with c:
                self.assertEqual(re.findall(r"\w+_VISIBLE_DEVICES=.*", c.run("srun", "-G1", "env")), expected)

    def test_groups_come_from_the_node(self):
        """Only the node knows the user's second group."""
        with Configured("LaunchParameters=disable_send_gids", files={"group": "local:x:4242:daemon\n"}) as c:
            c.stop("n1")
            node = c.spawn("unshare", "-m", "sh", "-c",
                           f"mount --bind {c.dir}/etc/group /etc/group && exec flurmnd -D -N n1 2>/dev/null")
            c.wait_end(c.submit("-oout", script="id -G", user="daemon"), 60)
            node.terminate()
            node.wait()
            self.assertIn("4242", c.words("out"))

    def test_message_timeout(self):
        """By default, the node would give up on the missing prolog request after 20 s, and drain."""
        with Configured("MessageTimeout=100", nodes=2) as c:
            c.stop("n1")
            c.write("slurm.conf", pathlib.Path(c.conf).read_text() + "PrologFlags=Alloc\n")
            c.start("n1")
            job = c.submit("-wn1")
            c.wait_end(c.submit("-wn2", "--begin=now+23"), 90)
            self.assertEqual(c.state(job), "RUNNING")

    def test_kill_wait(self):
        with Configured("KillWait=0") as c:
            job = c.submit("-oout", script="trap '' TERM; echo up; sleep 25; echo late")
            c.wait_text("out", "up", 60)
            c.run("scancel", job)
            c.wait_end(job, 60)
            self.assertNotIn("late", c.words("out"))

    def test_plugin_dir(self):
        slurms = next(pathlib.Path("/usr/lib").glob("*/slurm-wlm"))
        with Configured(f"PluginDir={slurms}:{{etc}}", files={"site.so": ""}) as c:
            job = c.submit("-H")
            c.write("plugstack.conf", "required site.so\n")
            c.run("scontrol", "release", job)
            c.wait_log("n1", c.dir + "/etc/site.so")

    def test_unprivileged_node_daemon(self):
        with Configured() as c:
            c.stop("n1")
            c.stop("slurmctld")
            c.write("slurm.conf", pathlib.Path(c.conf).read_text() + "SlurmdUser=slurm\n")
            c.run("chown", "-R", "slurm", *(f"{c.dir}/{each}" for each in ("spool", "log", "run")))
            c.start("slurmctld")
            c.spawn("flurmnd", "-N", "n1", user="slurm")
            c.wait_state(c.submit(user="slurm"), "COMPLETED", seconds=60)

    def test_file_names(self):
        with Configured(release="26.05") as c:
            job = c.submit("-a7", "-obatch.%N.%S", script="srun -ostep.%A.%a.%r.%N.%S.%t true")
            c.wait_state(job, "COMPLETED", seconds=60)
            sluid = c.run("squeue", "-htall", "-Osluid").strip()
            self.assertEqual(sorted(os.listdir(c.work)), [f"batch.n1.{sluid}", f"step.{job}.7.0.n1.{sluid}.0"])

    def test_wait_for_children_needs_cgroups(self):
        with Configured(release="26.05") as c:
            c.write("slurm.conf", pathlib.Path(c.conf).read_text().replace("linuxproc", "cgroup"))  # srun checks that
            self.assertIn("needs cgroups", c.refused("srun", "--wait-for-children", "true"))

    def test_default_binding(self):
        for unit, mask in (("Threads", "1"), ("Cores", "3"), ("Sockets", "F"), ("None", None)):
            with (self.subTest(unit), mock.patch.dict(os.environ, HWLOC_SYNTHETIC="package:2 core:2 pu:2"),
                  Configured("TaskPlugin=task/affinity", f"TaskPluginParam={unit},Verbose", cpus=8, threads=2) as c):
                shown = c.run("salloc", "--exclusive", "srun", "-n1", "env")
                self.assertIn("SLURM_CPU_BIND_VERBOSE=verbose", shown)
                self.assertRegex(shown, f"SLURM_CPU_BIND_LIST=0x0*{mask}\n" if mask else "SLURM_CPU_BIND_TYPE=none")

    @mock.patch.dict(os.environ, HWLOC_SYNTHETIC="package:1 numa:2 l3:2 core:2 pu:1")
    def test_what_counts_as_a_socket(self):
        for option, sockets in (("numa_node_as_socket", "2"), ("l3cache_as_socket", "4")):
            with self.subTest(option), Configured("SlurmdParameters=config_overrides," + option, release="24.11") as c:
                shown = c.run("scontrol", "show", "slurmd", env={"SLURMD_NODENAME": "n1"})
                self.assertEqual(re.search(r"Actual sockets *= (\d+)", shown)[1], sockets)

    def test_gres_flags(self):
        gres = ("Name=gpu MultipleFiles=/dev/null,/dev/zero Flags=intel_gpu_env,opencl_env\nName=gpu File=/dev/full\n"
                "Name={} Count=4 Flags={}\nName=seat Count=2 Flags=CountOnly\n")
        for kind, sharing, state in (("shard", "one_sharing", "PENDING"), ("mps", "all_sharing", "COMPLETED")):
            c = Configured(f"GresTypes=gpu,{kind},seat", "DebugFlags=Gres",
                           files={"gres.conf": gres.format(kind, sharing)})
            c.hardware = lambda: f"CPUs=4 Gres=gpu:2,{kind}:4,seat:2"
            with self.subTest(sharing), c:
                shown = c.run("srun", "--gres=gpu:2,seat:2", "env")
                self.assertEqual(sorted(re.findall("^(ZE_AFFINITY|GPU_DEVICE|CUDA_VISIBLE)", shown, re.M)),
                                 ["GPU_DEVICE", "ZE_AFFINITY"])
                c.wait_log("slurmctld", " trace.gres ")
                c.running(f"--gres={kind}:2")
                second = c.submit(f"--gres={kind}:2")
                c.wait_reason(second, "Resources") if state == "PENDING" else c.wait_state(second, state)

    def test_gpus_are_chosen_by_their_links(self):
        gres = "".join(f"Name=gpu File=/dev/{name} Links={links}\n"
                       for name, links in (("full", "-1,0,4"), ("null", "0,-1,0"), ("zero", "4,0,-1")))
        c = Configured("GresTypes=gpu", files={"gres.conf": gres})
        c.hardware = lambda: "CPUs=4 Gres=gpu:3"
        with c:
            self.assertEqual(c.run("srun", "--gpus=2", "printenv", "SLURM_STEP_GPUS"), "0,2\n")

    def test_container_environment_file(self):
        oci = 'CreateEnvFile=newline\nRunTimeRun="grep -x SITE=here %e"\nRunTimeKill=true\nRunTimeDelete=true\n'
        bundle = '{"root": {"path": "/"}, "process": {"env": [], "args": []}}'
        with Configured(files={"oci.conf": oci, "config.json": bundle}, release="24.11") as c:
            self.assertEqual(c.run("srun", f"--container={c.dir}/etc", "/bin/true", env={"SITE": "here"}),
                             "SITE=here\n")

    def test_helper_that_hangs(self):
        with Configured("NodeFeaturesPlugins=node_features/helpers", scripts={"helper": "sleep 8; echo late >ran"},
                        files={"helpers.conf": "ExecTime=1\nFeature=a Helper={etc}/helper\n"}) as c:
            self.assertEqual(c.words("ran"), [])


class Namespaces(unittest.TestCase):
    def check(self, plugin, files, key="NamespaceType=namespace/"):
        """One directory is private, and the job sees what is mounted after its start."""
        with Configured(key + plugin, "PrologFlags=Contain", "DebugFlags=Namespace", files=files,
                        scripts={"init": NOTE}, release="26.05") as c:
            c.run("sh", "-ec", "mkdir private; mount --mkdir -t tmpfs none shared; mount --make-shared shared")
            job = c.submit("-oout", script=f"touch private/own; echo up; {c.gate('go')}; ls shared/later")
            c.wait_text("out", "up", 60)
            self.assertEqual(c.words("ran"), ["n1"])
            self.assertIn("own", c.run("find", c.dir + "/base", "-name", "own"))
            self.assertFalse(pathlib.Path(c.work, "private/own").exists())
            c.run("sh", "-ec", "mount --mkdir -t tmpfs none shared/later; touch shared/later/seen")
            c.open_gate("go")
            c.wait_end(job)
            self.assertEqual(c.words("out"), ["up", "seen"])
            c.wait_log("n1", " noded.namespace ")

    def test_job_container_conf(self):
        self.check("tmpfs", {"job_container.conf": "AutoBasePath=true\nBasePath={dir}/base Dirs={work}/private\n"
                                                   "Shared=true\nInitScript={etc}/init\n"})

    def test_former_key_without_prefix(self):
        self.check("tmpfs", key="JobContainerType=", files={"job_container.conf": (
            "AutoBasePath=true\nBasePath={dir}/base Dirs={work}/private\nShared=true\nInitScript={etc}/init\n")})
        self.check("linux", key="JobContainerType=", files={"namespace.yaml": (
            "defaults: {auto_base_path: true, base_path: {dir}/base, shared: true, clone_ns_flags: [CLONE_NEWNS],\n"
            "           init_script: {etc}/init, dirs: {work}/private}\n")})

    def test_namespace_yaml(self):
        for directories in ("dirs: {work}/private", "dir_confs: [{path: {work}/private}]"):
            self.check("linux", {"namespace.yaml": (
                "defaults: {auto_base_path: true, base_path: {dir}/base, shared: true, clone_ns_flags: [CLONE_NEWNS]}\n"
                "node_confs:\n- nodes: [n1]\n  options:\n    init_script: {etc}/init\n    " + directories)})


if __name__ == "__main__":
    main()
