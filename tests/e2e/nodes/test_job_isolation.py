"""Scripts and mounts of a job's namespace, RunInJob, and SlurmdSpecOverride."""

import os
import pathlib
import unittest

from harness import cgroups
from harness.cluster import wait_for
from harness.configured import Configured
from harness.slurm_site import main

YAML = "defaults:\n  auto_base_path: true\n  base_path: {dir}/base\n"


class Namespaces(unittest.TestCase):
    def site(self, plugin, text, **scripts):
        files = {"namespace.yaml" if plugin == "linux" else "job_container.conf": text}
        c = Configured("NamespaceType=namespace/" + plugin, "PrologFlags=Contain", files=files, scripts=scripts,
                       release="26.05")
        for name in "private", "daemon", "memory":
            os.mkdir(f"{c.work}/{name}")
        return self.enterContext(c)

    def check_scripts(self, plugin, text, namespace):
        """Both outlast the default timeout."""
        inside = "sleep 11; nsenter --mount="
        c = self.site(plugin, text, before=inside + "$SLURM_NS touch {work}/private/$SLURM_JOB_USER",
                      after=inside + namespace + " ls {work}/private >left", task="touch private/epilog")
        job = c.submit(script=f"srun -l -oprivate/out.%t --task-epilog={c.dir}/etc/task true")
        c.wait_state(job, "COMPLETED", seconds=90)
        self.assertEqual((c.words("left"), os.listdir(c.work + "/private")), (["epilog", "out.0", "root"], []))

    def test_scripts_of_job_container_conf(self):
        self.check_scripts("tmpfs", "AutoBasePath=true\nBasePath={dir}/base Dirs={work}/private\n"
                           "CloneNSScript={etc}/before\nCloneNSEpilog={etc}/after\n"
                           "CloneNSScript_Wait=60\nCloneNSEpilog_Wait=60\n", "$SLURM_NS")

    def test_scripts_of_namespace_yaml(self):
        self.check_scripts("linux", YAML + "  dirs: {work}/private\n  clone_ns_script: {etc}/before\n"
                           "  clone_ns_epilog: {etc}/after\n  clone_ns_script_wait: 60\n  clone_ns_epilog_wait: 60\n",
                           "$SLURM_NS/mnt")

    def test_dir_confs(self):
        c = self.site("linux", YAML + "  dir_confs:\n  - {path: '{work}/%u', base_path: {dir}/fast, options: noexec}\n"
                      "  - {path: {work}/memory, tmpfs: true, options: 'size=1m,ro'}\n  dirs: /nowhere\n")
        job = c.submit("-oout", user="daemon",
                       script=f"touch daemon/own; grep {c.work} /proc/mounts; echo up; {c.gate('end')}")
        c.wait_text("out", "up\n", 60)
        self.assertRegex(c.read("out"), r"/daemon \S+ rw,\S*noexec.*\n.*/memory tmpfs ro,nosuid,nodev\S*size=1024k")
        self.assertTrue(list(pathlib.Path(c.dir, "fast", job).glob("*/own")))
        c.open_gate("end")
        c.wait_state(job, "COMPLETED", seconds=60)
        self.assertEqual(os.listdir(c.dir + "/fast"), [])

        os.symlink("private", c.work + "/nobody")
        c.submit(user="nobody")
        c.wait_log("n1", "/nobody: Not a directory")


class Cgroups(unittest.TestCase):
    def site(self, *lines, **options):
        conf = "IgnoreSystemd=yes\nConstrainDevices=yes\nConstrainRAMSpace=yes\nConstrainCores=yes\n"
        return Configured("TaskPlugin=task/cgroup", *lines, release="26.05", cpus=2, files={"cgroup.conf": conf},
                          **options)

    def test_run_in_job(self):
        script = "echo $(nproc) $(head -c1 /dev/zero | wc -c) >>seen; sleep 1000 >/dev/null 2>&1 & echo $! >>pids"
        c = self.site("PrologFlags=RunInJob", "Prolog={etc}/script", "Epilog={etc}/script", gpus=2,
                      scripts={"script": script})
        with c:
            job = c.running("-G1")["JobId"]  # the other GPU is /dev/zero
            left, = wait_for(lambda: c.words("pids"), 60, "the prolog")
            directory = cgroups.of_job(left, "memory")
            self.assertEqual(directory.name, "job_" + job)
            c.exchange("n1", "flurmnd")
            c.open_gate("end")
            c.wait_state(job, "COMPLETED", seconds=60)
            self.assertEqual(c.words("seen"), ["1", "0"] * 2)
            self.assertFalse(directory.exists() or any(map(c.owns, c.words("pids"))))

    def test_slurmd_spec_override(self):
        """The daemon is put into the cgroups of another cluster's job."""
        with self.site() as outer, self.site("TaskPluginParam=SlurmdSpecOverride") as c:
            job = outer.submit("--mem=1000", "-opid", script="echo $$; " + outer.gate("end"))
            task, = wait_for(lambda: outer.words("pid"), 60, "the outer job")
            for controller in "cpuset", "memory":
                (cgroups.of_process(task, controller) / "cgroup.procs").write_text(str(c.pid("n1")))
            c.run("scontrol", "reconfigure")
            wait_for(lambda: c.node("n1").get("MemSpecLimit") == "15000", 60, "the registration")
            c.stop("n1")
            c.run("scontrol", "reconfigure")
            for option in "-n2", "--mem=1001":
                c.refused("sbatch", "-N1", option, "--wrap=true")
            outer.open_gate("end")
            outer.wait_end(job)


if __name__ == "__main__":
    main()
