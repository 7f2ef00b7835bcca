"""TaskPluginParam=OOMKillStep and --oom-kill-step, which clients have from 24.11 on."""

import subprocess

from harness import debian13
from harness.cgroups import PRODUCTION, CgroupTest, allocate
from harness.cluster import main

SURVIVES = allocate(70) + "; echo survived $SLURM_OOM_KILL_STEP"
IS_KILLED = allocate(70) + "; sleep 300"


class OomKillStep(CgroupTest):
    nodes = 2

    @classmethod
    def setUpClass(cls):
        if subprocess.check_output(["dpkg-query", "-Wf", "${Version}", "slurm-client"], text=True) < "24.11":
            debian13.mounts_or_stop()
            cls.cluster_type = debian13.Debian13Cluster
            cls.cluster_type.root = debian13.folder()
        super().setUpClass()

    def test_by_default_only_the_process_is_killed(self):
        self.configure(PRODUCTION)
        self.assertIn("survived", self.batch(SURVIVES, "--mem=50")[1])
        self.assertIn("survived 0", self.c.try_run("srun", "--mem=50", "sh", "-c", SURVIVES).stdout)

    def test_the_option_kills_a_script(self):
        self.configure(PRODUCTION)
        state, text = self.batch("echo inherits $SLURM_OOM_KILL_STEP; " + IS_KILLED, "--mem=50", "--oom-kill-step")
        self.assertEqual(state, "OUT_OF_MEMORY")
        self.assertIn("inherits 1", text)
        self.assertEqual(self.c.job(self.job)["OOMKillStep"], "1")

    def test_the_option_kills_a_step_on_all_nodes(self):
        self.configure(PRODUCTION)
        errors = self.c.refused("srun", "-N2", "-n4", "--mem=50", "--oom-kill-step", "sh", "-c",
                                "[ $SLURM_PROCID != 3 ] || " + IS_KILLED)
        self.assertIn("Out Of Memory", errors)

    def test_a_job_overrides_the_sites_default(self):
        self.configure(PRODUCTION, "TaskPluginParam=OOMKillStep")
        self.assertEqual(self.batch(IS_KILLED, "--mem=50")[0], "OUT_OF_MEMORY")
        self.assertIn("Out Of Memory", self.c.refused("srun", "--mem=50", "sh", "-c", IS_KILLED))
        self.assertIn("survived 0", self.batch(SURVIVES, "--mem=50", "--oom-kill-step=0")[1])


if __name__ == "__main__":
    main()
