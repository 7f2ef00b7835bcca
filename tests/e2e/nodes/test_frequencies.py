"""--gpu-freq with mock drivers, and --cpu-freq with a mock of the kernel's files."""

import glob
import os
import pathlib
import unittest

from harness.cluster import wait_for
from harness.devices import PCI_DEVICES, Driver, GpuSite, covered
from harness.side_by_side import since
from harness.slurm_site import main

CPUS = "/sys/devices/system/cpu"
POLICY = {"governor": "powersave", "min_freq": "1000000", "max_freq": "3000000", "setspeed": "<unsupported>",
          "cur_freq": "1000000", "available_frequencies": "3000000 2500000 2000000 1000000",
          "available_governors": "powersave performance userspace ondemand"}
UNCHANGED = ["powersave", "1000000", "3000000"]
# Only the first line counts, because writes do not truncate these files.
SHOW = (f"cd {CPUS}/cpu$(grep -oP 'Cpus_allowed_list:\\s*\\K\\d+' /proc/self/status)/cpufreq; "
        "head -qn1 scaling_governor scaling_min_freq scaling_max_freq")


class GpuClocks(unittest.TestCase):
    def start(self, kind, **options):
        self.gpus = self.enterContext(Driver(kind))
        self.site = self.enterContext(GpuSite("AutoDetect=" + kind, gpus=2, **options))

    def wait_clocks(self, *expected):
        wait_for(lambda: self.gpus.clocks(0) == expected, 60, f"clocks of {expected}")

    def seen(self, *options):
        """The graphics clock when the task starts, and its standard error."""
        done = self.site.try_run("srun", "-Q", "-G2", *options, "cat", self.gpus.folder / "graphics0")
        self.wait_clocks(0, 0)
        return int(done.stdout), done.stderr.strip()

    def test_nvml(self):
        self.start("nvml")
        for value, mhz in (("low", 300), ("medium", 1200), ("highm1", 1575), ("high", 1590), ("700", 900),
                           ("9999", 1590)):
            self.assertEqual(self.seen("--gpu-freq=" + value), (mhz, ""))
        self.assertEqual(self.seen("--gpu-freq=high,memory=low,verbose"),
                         (645, "GpuFreq=memory_freq:405,graphics_freq:645"))
        self.assertEqual(self.seen(), (0, ""))

    def test_rsmi(self):
        self.start("rsmi")
        self.assertEqual(self.seen("--gpu-freq=low,memory=high,verbose"),
                         (500, "GpuFreq=memory_freq:1300,graphics_freq:500"))

    def test_oneapi(self):
        self.enterContext(covered("/sys/bus/pci/devices", PCI_DEVICES))
        self.start("oneapi")
        self.assertEqual(self.seen("--gpu-freq=highm1"), (1550, ""))
        self.assertIn("memory clock cannot be controlled", self.seen("--gpu-freq=memory=low")[1])

    def test_oneapi_with_each_kind_of_sysman(self):
        self.enterContext(covered("/sys/bus/pci/devices", PCI_DEVICES))
        for kind in ("xe", "old_runtime"):
            with self.subTest(kind), Driver("oneapi") as gpus:
                gpus.set(kind, 0, 1)
                with GpuSite("AutoDetect=oneapi", gpus=2) as site:
                    site.start_step("-G1", "--gpu-freq=low")
                    self.assertEqual([gpus.clocks(0), gpus.clocks(1)], [(200, 0), (0, 0)])

    def test_hopper_cannot_lock_its_memory_clock(self):
        self.gpus = self.enterContext(Driver("h100"))
        self.site = self.enterContext(GpuSite(gpus=2, extra="GpuFreqDef=high,memory=high"))
        self.assertEqual(self.seen(), (1980, ""))
        self.assertEqual(self.seen("--gpu-freq=low,verbose"), (345, "GpuFreq=memory_freq:2619,graphics_freq:345"))
        self.assertIn("Not Supported", self.seen("--gpu-freq=memory=low")[1])

    def test_gpu_default(self):
        self.start("nvml", extra="GpuFreqDef=medium,memory=high")
        self.assertEqual(self.seen(), (1200, ""))
        self.assertEqual(self.seen("--gpu-freq=low,verbose"), (300, "GpuFreq=memory_freq:5001,graphics_freq:300"))

    def test_clocks_follow_the_steps(self):
        self.start("nvml")
        site = self.site
        job, (pid,) = site.start_step("-G1", "--gpu-freq=low,memory=high")
        self.assertEqual([self.gpus.clocks(0), self.gpus.clocks(1)], [(300, 5001), (0, 0)])
        site.kill("n1")
        site.start("n1")
        self.assertEqual(site.run("srun", "--jobid", job, "--overlap", "--gpu-freq=high",
                                  "cat", self.gpus.folder / "graphics0"), "1590")
        self.wait_clocks(300, 5001)
        site.run("scontrol", "suspend", job)
        self.wait_clocks(0, 0)
        site.run("scontrol", "resume", job)
        self.wait_clocks(300, 5001)
        site.kill("n1")
        os.kill(pid, 9)
        site.start("n1")
        self.wait_clocks(0, 0)

    def test_hung_driver(self):
        self.start("nvml")
        self.gpus.set("hang", 0, 1)
        done = self.site.try_run("srun", "-G1", "--gpu-freq=low", "echo", "ran")
        self.assertEqual(done.stdout, "ran\n")
        self.assertIn("cannot set the frequency of /dev/nvidia240: the driver is not responding", done.stderr)


class CpuClocks(unittest.TestCase):
    def start(self, extra="", gpus=0, **policy):
        self.cpus = glob.glob(CPUS + "/cpu[0-9]*")
        for cpu in self.cpus:
            files = {"topology/" + file.name: file.read_text() for file in pathlib.Path(cpu).glob("topology/*")}
            files |= {"cpufreq/scaling_" + name: value + "\n" for name, value in (POLICY | policy).items() if value}
            self.enterContext(covered(cpu, files))
        self.site = self.enterContext(
            GpuSite("AutoDetect=nvml" * gpus, gpus=gpus, cpus=2, extra="TaskPlugin=task/affinity\n" + extra))

    def changed(self):
        def state(cpu):
            return [pathlib.Path(f"{cpu}/cpufreq/scaling_{name}").read_text().split()[0] for name in list(POLICY)[:3]]

        return [cpu for cpu in self.cpus if state(cpu) != UNCHANGED]

    def seen(self, *options, more=""):
        shown = self.site.run("srun", *options, "sh", "-c", SHOW + more).split()
        wait_for(lambda: not self.changed(), 60, "the original settings")
        return shown

    def test_frequencies_and_governors(self):
        self.start()
        self.assertEqual(self.seen(), UNCHANGED)
        for value, khz in (("low", "1000000"), ("medium", "2000000"), ("highm1", "2500000"), ("2600000", "3000000")):
            self.assertEqual(self.seen("--cpu-freq=" + value, more=" scaling_setspeed"), ["userspace", khz, khz, khz])
        self.assertEqual(self.seen("--cpu-freq=performance"), ["performance", *UNCHANGED[1:]])
        self.assertEqual(self.seen("--cpu-freq=2000000-2500000:ondemand"), ["ondemand", "2000000", "2500000"])
        self.site.run("sbatch", "--cpu-freq=low", "-oout", "--wrap", SHOW)
        self.site.wait_text("out", "\n".join(UNCHANGED))
        _, (pid,) = self.site.start_step("--cpu-freq=low")
        self.assertEqual(set(self.changed()), {f"{CPUS}/cpu{cpu}" for cpu in os.sched_getaffinity(pid)})

    @since("26.05")
    def test_asynchronous_step(self):
        gpus = self.enterContext(Driver("nvml"))
        self.start("SlurmctldParameters=enable_stepmgr\nPrologFlags=Contain", gpus=1)
        pathlib.Path(self.site.work, "show").write_text(f"{SHOW} {gpus.folder}/graphics0")
        self.site.submit("-G1",
                         script="srun --async --cpu-freq=low-medium:ondemand --gpu-freq=low -oout sh show; swait")
        self.site.wait_text("out", "ondemand\n1000000\n2000000\n300")

    def test_intel_pstate(self):
        self.start(available_frequencies="", available_governors="performance powersave")
        self.assertEqual(self.seen("--cpu-freq=high"), ["powersave", "3000000", "3000000"])
        self.assertIn("the governor ondemand is not available",
                      self.site.try_run("srun", "--cpu-freq=ondemand", "true").stderr)

    def test_cpu_defaults(self):
        self.start("CpuFreqDef=Performance\nDebugFlags=CpuFrequency\n"
                   "LaunchParameters=batch_step_set_cpu_freq,interactive_step_set_cpu_freq,use_interactive_step\n"
                   'InteractiveStepOptions="--interactive sh show"')
        self.assertEqual(self.seen()[0], "performance")
        wait_for(lambda: "governor=performance" in self.site.log("n1"), 60, "the log event")
        pathlib.Path(self.site.work, "show").write_text(SHOW)
        self.assertEqual(self.site.run("salloc", "--cpu-freq=ondemand").split()[0], "ondemand")
        self.site.run("sbatch", "--cpu-freq=low", "-oout", "--wrap", SHOW)
        self.site.wait_text("out", "userspace\n1000000\n1000000")

    def test_governor_that_is_not_allowed(self):
        """Clients check this too, but with whatever slurm.conf their user chooses."""
        self.start("CpuFreqGovernors=OnDemand")
        own = pathlib.Path(self.site.work, "slurm.conf")
        own.write_text(pathlib.Path(self.site.conf).read_text().replace("=OnDemand", "=Performance"))
        done = self.site.try_run("srun", "--cpu-freq=performance", "sh", "-c", SHOW, env={"SLURM_CONF": str(own)})
        self.assertEqual(done.stdout.split(), UNCHANGED)
        self.assertIn("CpuFreqGovernors does not allow", done.stderr)


if __name__ == "__main__":
    main()
