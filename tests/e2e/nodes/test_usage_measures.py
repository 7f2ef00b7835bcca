"""JobAcctGatherType and JobAcctGatherParams: how memory and CPU time are measured, as sacct and sstat show them."""

import re
import tempfile
from pathlib import Path

from harness.cgroups import MIB, CgroupTest, WithAccounting, allocate, seconds
from harness.cluster import main, wait_for

PROGRAM = """
import mmap, os, sys, time
what = sys.argv[1]
if what == "spin":
    while time.process_time() < 2:
        pass
    sys.exit()
memory = mmap.mmap(-1, 100 << 20, mmap.MAP_SHARED if what == "shared" else mmap.MAP_PRIVATE)
for at in range(0, len(memory), mmap.PAGESIZE):
    memory[at] = 1
for _ in range(7 if what == "fork" else 0):
    if os.fork() == 0:
        time.sleep(300)
time.sleep(3)
"""
RUN = "/usr/bin/python3 -S program.py "


class Measures(CgroupTest):
    cluster_type = WithAccounting

    def gather(self, plugin, parameters="OverMemoryKill", interval=1):
        self.configure("", f"JobAcctGatherType=jobacct_gather/{plugin} JobAcctGatherParams={parameters} "
                           f"JobAcctGatherFrequency=task={interval}")
        Path(self.c.work, "program.py").write_text(PROGRAM)

    def sacct(self, field, step="batch"):
        def recorded():
            row = self.c.run("sacct", "-nP", "--noconvert", "-j", f"{self.job}.{step}", "-o", "State," + field).strip()
            return row.startswith("COMPLETED") and row.split("|")[1]

        return wait_for(recorded, 60, "the step's record")

    def max_rss_mib(self, script, step="batch"):
        self.output(script, "--mem=300", "-n2")
        return int(self.sacct("MaxRSS", step)) / MIB

    def test_rss_counts_shared_pages_for_each_process(self):
        self.gather("linux")
        self.assertIn("exceeded memory limit", self.batch(RUN + "fork", "--mem=300")[1])

    def test_use_pss_counts_them_once(self):
        self.gather("linux", "UsePss,OverMemoryKill")
        self.assertAlmostEqual(self.max_rss_mib(RUN + "fork"), 125, delta=25)

    def test_no_shared(self):
        self.gather("linux", "NoShared")
        self.assertLess(self.max_rss_mib(RUN + "shared"), 20)
        self.assertAlmostEqual(self.max_rss_mib(RUN + "private"), 110, delta=10)

    def test_the_cgroup_counts_shared_pages_once(self):
        self.gather("cgroup")
        self.assertAlmostEqual(self.max_rss_mib(RUN + "fork"), 125, delta=25)

    def test_the_cgroup_knows_each_tasks_peak_without_a_sample(self):
        self.gather("cgroup", interval=30)
        self.assertAlmostEqual(self.max_rss_mib(f"srun sh -c '{allocate('$((20 + 60 * SLURM_PROCID))')}'", 0), 85,
                               delta=5)
        self.assertEqual(self.sacct("MaxRSSTask", 0), "1")
        self.assertAlmostEqual(int(self.sacct("AveRSS", 0)) / MIB, 55, delta=5)

    def test_page_cache_counts_unless_no_file_cache_but_never_kills(self):
        with tempfile.TemporaryDirectory(dir="/var/tmp") as on_disk:
            script = f"head -c 80M /dev/zero >{on_disk}/$SLURM_JOB_ID; sleep 2"
            self.gather("cgroup")
            self.output(script, "--mem=40")
            self.assertGreater(int(self.sacct("MaxRSS")), 80 * MIB)
            self.gather("cgroup", "no_file_cache")
            self.assertLess(self.max_rss_mib(script), 20)

    def test_cpu_time_of_exited_children_counts_once(self):
        for plugin in ("linux", "cgroup"):
            with self.subTest(plugin):
                self.gather(plugin)
                script = f"mkfifo {plugin}; {RUN} spin; echo spun; cat {plugin}; times"
                self.job = self.c.submit("-o", "%j.out", script=script)
                self.c.wait_text(self.job + ".out", "spun", 120)
                running = self.c.run("sstat", "-nP", "-j", self.job + ".batch", "-o", "AveCPU")
                Path(self.c.work, plugin).write_text("")
                self.assertAlmostEqual(seconds(running), 2, delta=1)
                recorded = seconds(self.sacct("TotalCPU"))
                # The shell's own count, because starting a program takes much CPU time under emulation.
                used = sum(map(float, re.findall(r"0m([\d.]+)s", self.c.read(self.job + ".out"))))
                self.assertGreater(used, 1.9)
                self.assertAlmostEqual(recorded, used, delta=0.5)


if __name__ == "__main__":
    main()
