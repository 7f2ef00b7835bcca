"""Each kind of AutoDetect, and the GPUs of dynamic nodes, with mock drivers. test_autodetect.py covers the merging."""

import pathlib
import re
import subprocess
import tempfile
import unittest

from harness.cluster import wait_for
from harness.devices import PCI_DEVICES, Driver, GpuSite, covered
from harness.slurm_site import BUILT, RELEASE, main

SHAPE = "Sockets=2 CoresPerSocket=4 ThreadsPerCore=1"
INFORMATION = """Model: \t\t NVIDIA A100-SXM4-80GB
IRQ:   \t\t 112
GPU UUID: \t GPU-0000000{0}-aaaa-bbbb-cccc-123456789abc
Bus Type: \t PCIe
Device Minor: \t {0}
GPU Excluded:\t {1}
"""
NVIDIA = {f"nvidia/gpus/0000:{bus}:00.0/information": INFORMATION.format(minor, excluded)
          for bus, minor, excluded in (("1a", 1, "No"), ("1b", 0, "No"), ("1c", 2, "Yes"))}
VARIABLES = "env | grep -E '^(CUDA_VISIBLE|ROCR|ZE_|GPU_DEV)'"


class Detection(unittest.TestCase):
    def setUp(self):
        self.enterContext(covered("/sys/bus/pci/devices", PCI_DEVICES))
        self.enterContext(covered("/proc/driver", {}))

    def detected(self, gres_conf, *options, gres="", extra=""):
        """Type, files and cores of each GPU that `flurmnd -G` prints. Without `gres` the node is dynamic."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "gres.conf").write_text(gres_conf + "\n")
        (folder / "slurm.conf").write_text(
            "ClusterName=c\nSlurmctldHost=localhost\nGresTypes=gpu,net\nSlurmdParameters=config_overrides\n"
            f"MaxNodeCount=4\n{extra}\n" + (f"NodeName=n1 {SHAPE} Gres={gres}\n" if gres else ""))
        dynamic = [] if gres else ["-Z", "--conf", " ".join((*options, SHAPE))]
        self.done = subprocess.run([BUILT + "/flurmnd", "-G", "-Nn1", "-f", folder / "slurm.conf", *dynamic],
                                   capture_output=True, text=True, timeout=60)
        self.assertEqual(self.done.returncode, 0, self.done.stderr)
        return re.findall(r"Type=(\S+) .* File=/dev/(\S+)(?: Cores=(\S+))?", self.done.stdout)

    def test_nvidia(self):
        with covered("/proc/driver", NVIDIA):
            self.assertEqual(self.detected("AutoDetect=nvidia", gres="gpu:a100:2"),
                             [("a100", "nvidia0", "4-7"), ("a100", "nvidia1", "0-3")])
            with GpuSite("AutoDetect=nvidia", gpus=2) as site:
                self.assertEqual(site.node("n1")["Gres"], "gpu:2(S:0-1)")
                self.assertEqual(site.run("srun", "-G2", "sh", "-c", VARIABLES), "CUDA_VISIBLE_DEVICES=0,1\n")

    def test_rsmi(self):
        with Driver("rsmi"):
            with covered("/sys/devices/system/node", {"node0/cpulist": "0-3\n", "node1/cpulist": "4-7\n"}):
                self.assertEqual(self.detected("AutoDetect=rsmi", gres="gpu:mi300x:2"),
                                 [("mi300x", "dri/renderD129", "0-3"), ("mi300x", "dri/renderD128", "4-7")])
            with GpuSite("AutoDetect=rsmi", gpus=2) as site:
                self.assertEqual(site.run("srun", "-G2", "sh", "-c", VARIABLES), "ROCR_VISIBLE_DEVICES=0,1\n")

    def test_oneapi(self):
        with Driver("oneapi"), GpuSite("AutoDetect=oneapi", gpus=2) as site:
            name = "data_center_gpu_max_1550"
            self.assertEqual(self.detected("AutoDetect=oneapi"),
                             [(name, "dri/renderD128", "0-3"), (name, "dri/renderD129", "4-7")])
            self.assertEqual(site.run("srun", "-G2", "sh", "-c", VARIABLES), "ZE_AFFINITY_MASK=0,1\n")

    def test_full(self):
        self.assertEqual(self.detected("AutoDetect=full"), [])
        for source, first in ((lambda: Driver("oneapi"), "data_center_gpu_max_1550"),
                              (lambda: Driver("rsmi"), "amd_instinct_mi300x"),
                              (lambda: covered("/proc/driver", NVIDIA), "nvidia_a100-sxm4-80gb"),
                              (lambda: Driver("nvml"), "tesla_v100-sxm2-16gb")):
            self.enterContext(source())
            found = self.detected("AutoDetect=full")
            self.assertEqual(found[0][0], first)
        self.assertEqual(self.detected("AutoDetect=full", gres=f"gpu:{first}:1"), found[:1])  # not a dynamic node

    def test_mig_profiles_of_an_h200(self):
        minors = "".join(f"gpu0/gi{i}/access {i}0\ngpu0/gi{i}/ci0/access {i}1\n" for i in (1, 2, 3))
        profiles = ["1g.18gb", "2g.35gb", "3g.71gb"]
        with Driver("h200") as gpus, covered("/proc/driver", {"nvidia-caps/mig-minors": minors}):
            found = self.detected("AutoDetect=nvml", gres=",".join(f"gpu:{name}:1" for name in profiles))
            self.assertEqual([gpu[0] for gpu in found], profiles)
            self.assertEqual([gpu[0] for gpu in self.detected("")], ["nvidia_h200_" + name for name in profiles])
            gpus.set("unnamed", 2, 1)  # as with an older driver
            gpus.set("divided", 2, 1)
            self.assertIn("nvidia_h200_1c.2g.33gb", [gpu[0] for gpu in self.detected("")])

    def test_hung_driver(self):
        with Driver("nvml") as gpus:
            gpus.set("hang", 0, 1)
            found = self.detected("AutoDetect=nvml\nName=gpu File=/dev/nvidia0", gres="gpu:1", extra="MessageTimeout=1")
            self.assertEqual(found, [("(null)", "nvidia0", "")])
            self.assertIn("the driver is not responding", self.done.stderr)

    def test_configuration_of_a_dynamic_node_counts_first(self):
        with Driver("nvml"):
            self.assertEqual(len(self.detected("", "Gres=net:3")), 4)
            self.assertIn("Name=net Type=(null) Count=3", self.done.stdout)
            self.assertEqual(len(self.detected("AutoDetect=nvml", "Gres=net:3,gpu:t4:1")), 1)
            self.assertEqual(self.detected("AutoDetect=off"), [])
            self.assertEqual(self.detected("Name=gpu File=/dev/nvidia0"), [])

    def test_dynamic_node_runs_jobs(self):
        with covered("/proc/driver", NVIDIA), GpuSite("", gpus=0, extra="GresTypes=gpu\nMaxNodeCount=4") as site:
            program = site.programs["n1"]
            if program == "slurmd" and RELEASE < "26.05":
                self.skipTest("new in 26.05")
            self.assertIn(" Gres=gpu:nvidia_a100-sxm4-80gb:2\n", site.run(program, "-C"))
            site.start("d1", "-Z", "-Nd1", "--conf", f"{SHAPE} NodeAddr=127.0.0.1 Port={site.port + 20}",
                       program=program)
            wait_for(lambda: "idle" in site.run("sinfo", "-hn", "d1", "-o%t"), 60, "the node")
            job = site.submit("--gres=gpu:nvidia_a100-sxm4-80gb:2", "-oout", script=VARIABLES)
            site.wait_state(job, "COMPLETED")
            self.assertEqual(site.read("out"), "CUDA_VISIBLE_DEVICES=0,1\n")


if __name__ == "__main__":
    main()
