"""AutoDetect=nvml: the GPUs that NVIDIA's library tells of, laid over gres.conf and slurm.conf. The library is a fake; that Slurm's
slurmd makes the same of the same GPUs is seen with its own fake, fake_gpus.conf, which it reads beside slurm.conf."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from harness.cluster import REAL, REAL_CONTROLLER, REAL_NODES, Cluster, ClusterTest, is_root, main, need_slurms_nodes
from harness.devices import Driver, covered

FLURMND = os.path.join(os.environ.get("FLURM_BIN", ""), "flurmnd")
CAPABILITIES = (21, 22, 30, 31)

# What slurmd is told: type, CPUs, cores, links, file, unique id, flags.
FAKE_GPUS = """tesla_v100-sxm2-16gb|8|0-3|-1,2,0,0|/dev/nvidia240|(null)|nvidia_gpu_env
tesla_v100-sxm2-16gb|8|0-3|2,-1,0,0|/dev/nvidia241|(null)|nvidia_gpu_env
tesla_t4|8|4-7|0,0,-1,0|/dev/nvidia242|(null)|nvidia_gpu_env
tesla_t4|8|4-7|0,0,0,-1|/dev/nvidia243|(null)|nvidia_gpu_env
"""

CONF = """ClusterName=c
SlurmctldHost=localhost
SlurmUser=root
SlurmdSpoolDir={folder}/spool
GresTypes=gpu,net
SlurmdParameters=config_overrides
NodeName=n1 NodeHostname=localhost CPUs=8 Sockets=2 CoresPerSocket=4 ThreadsPerCore=1 Gres={gres}
PartitionName=p Nodes=ALL
"""

WITHOUT_MUNGE = "AuthType=auth/none\nCredType=cred/none\n"
NVML = "AutoDetect=nvml\n"
CASES = (
    ("gpu:4", NVML),
    ("gpu:v100:2,gpu:t4:2", NVML),
    ("gpu:V100:2,gpu:t4:2,net:3", NVML + "Name=net Count=3\n"),
    ("gpu:2", NVML),
    ("gpu:v100:1,gpu:t4:2", NVML),
    ("gpu:tesla_v100-sxm2-16gb:2,gpu:tesla_t4:1", NVML),
    ("gpu:tesla:2,gpu:tesla_t4:2", NVML),
    ("gpu:a100:4", NVML),
    ("gpu:6", NVML),
    ("gpu:4", "NodeName=n1 AutoDetect=nvml\n"),
    ("gpu:v100:2,gpu:t4:2", NVML + "Name=gpu Type=t4 File=/dev/nvidia[242-243] Flags=amd_gpu_env\n"),
    ("gpu:4", NVML + "Name=gpu File=/dev/nvidia240 Links=-1,1,0,0\n"),
    ("gpu:3", NVML + "Name=gpu File=/dev/nvidia242\nName=gpu File=/dev/full\n"),
)
PLAIN_GPU = "Links=(null) Flags=HAS_FILE,ENV_NVML,ENV_RSMI,ENV_ONEAPI,ENV_OPENCL,ENV_DEFAULT"
INSTANCE = "Links=(null) Flags=HAS_FILE,HAS_TYPE,ENV_NVML,UUID"
NO_NET = "Gres Name=net Type=(null) Count=0 ID=7628142 Links=(null) Flags="
# Without looking. Slurm's fake is always looked at, so that these have no oracle.
UNDETECTED = (
    ("gpu:4", "", ""),
    ("gpu:2", "AutoDetect=off\nName=gpu File=/dev/nvidia[240-241]\n",
     "Gres Name=gpu Type=(null) Count=2 Index=0 ID=7696487 File=/dev/nvidia[240-241] " + PLAIN_GPU),
    ("gpu:1", NVML + "NodeName=n1 AutoDetect=off Name=gpu File=/dev/nvidia243\n",
     "Gres Name=gpu Type=(null) Count=1 Index=243 ID=7696487 File=/dev/nvidia243 " + PLAIN_GPU),
    ("gpu:1", "NodeName=n2 AutoDetect=nvml\nName=gpu File=/dev/nvidia241\n",
     "Gres Name=gpu Type=(null) Count=1 Index=241 ID=7696487 File=/dev/nvidia241 " + PLAIN_GPU),
)


def lines(text):
    """Those about resources, in the order of the devices' files: kinds come in either order."""
    return sorted(re.sub(r"^\S+: (?=Gres)", "", line).strip() for line in text.splitlines() if re.match(r"(slurmd-n1: )?Gres Name", line))


@unittest.skipIf(REAL or REAL_NODES or REAL_CONTROLLER or not is_root(), "ours, with device files")
class Printed(unittest.TestCase):
    """flurmnd -G and slurmd -G."""

    maxDiff = None

    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="flurm-")
        self.addCleanup(shutil.rmtree, self.folder)

    def write(self, gres, gres_conf):
        for name, text in (("slurm.conf", CONF.format(folder=self.folder, gres=gres)), ("gres.conf", gres_conf)):
            with open(f"{self.folder}/{name}", "w") as file:
                file.write(text)

    def ours(self, **env):
        done = subprocess.run([FLURMND, "-G", "-N", "n1", "-f", self.folder + "/slurm.conf"], capture_output=True, text=True,
                              env={**os.environ, **env})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def test_the_same_as_slurmd(self):
        need_slurms_nodes()
        with Driver("nvml"):
            for gres, gres_conf in CASES:
                with self.subTest(gres=gres, gres_conf=gres_conf):
                    self.write(gres, gres_conf)
                    detected = lines(self.ours().stdout)
                    fake = pathlib.Path(self.folder, "fake_gpus.conf")
                    fake.write_text(FAKE_GPUS)
                    # No munged runs here, and Debian's slurmd has no plugin for the library, so it must not find it.
                    conf = pathlib.Path(self.folder, "slurmd.conf")
                    conf.write_text(CONF.format(folder=self.folder, gres=gres) + WITHOUT_MUNGE)
                    theirs = subprocess.run(["/usr/sbin/slurmd", "-G", "-N", "n1", "-f", conf], env={},
                                            capture_output=True, text=True)
                    simulated = lines(self.ours(FAKE_NVML="none").stdout)
                    fake.unlink()
                    self.assertEqual(lines(theirs.stdout + theirs.stderr), detected, "Slurm's first")
                    self.assertEqual(simulated, detected, "from fake_gpus.conf")

    def test_nobody_looks_unasked(self):
        with Driver("nvml"):
            for gres, gres_conf, expected in UNDETECTED:
                with self.subTest(gres=gres, gres_conf=gres_conf):
                    self.write(gres, gres_conf)
                    self.assertEqual(lines(self.ours().stdout), [*expected.splitlines(), NO_NET])

    def test_without_a_driver_files_are_all(self):
        with Driver("nvml"):
            self.write("gpu:1", NVML + "Name=gpu File=/dev/nvidia240\n")
            told = self.ours(FAKE_NVML="none")
            self.assertIn("File=/dev/nvidia240", told.stdout)
            self.assertIn("Driver Not Loaded", told.stderr)

    def test_a_divided_gpu(self):
        """Its instances are devices. The driver tells their files in /proc, over which a private one is laid."""
        minors = "".join(f"gpu243/gi{i + 7}/access {gi}\ngpu243/gi{i + 7}/ci0/access {ci}\n"
                         for i, (gi, ci) in enumerate((CAPABILITIES[:2], CAPABILITIES[2:])))
        with Driver("nvml"), covered("/proc/driver", {"nvidia-caps/mig-minors": minors}):
            self.write("gpu:v100:2,gpu:tesla_t4:1,gpu:t4_1g.5gb:2", NVML)
            done = self.ours(FAKE_NVML_DIVIDED="1")
        parts = [line for line in lines(done.stdout) if "1g.5gb" in line]
        self.assertEqual(parts, [
            "Gres Name=gpu Type=t4_1g.5gb Count=1 Index=22 ID=7696487 "
            "File=/dev/nvidia243,/dev/nvidia-caps/nvidia-cap21,/dev/nvidia-caps/nvidia-cap22 Cores=4-7 CoreCnt=8 "
            + INSTANCE,
            "Gres Name=gpu Type=t4_1g.5gb Count=1 Index=31 ID=7696487 "
            "File=/dev/nvidia243,/dev/nvidia-caps/nvidia-cap30,/dev/nvidia-caps/nvidia-cap31 Cores=4-7 CoreCnt=8 "
            + INSTANCE])


class FoundCluster(Cluster):
    """Its nodes detect their GPUs."""

    def up(self):
        os.makedirs(self.dir + "/etc")
        with open(self.dir + "/etc/gres.conf", "w") as file:
            file.write(NVML)
        return super().up()


@unittest.skipIf(REAL or REAL_NODES or REAL_CONTROLLER or not is_root(), "ours, with device files")
class Jobs(ClusterTest):
    """A job gets GPUs that no file names, those that are linked and near its cores."""

    nodes = 1
    cluster_type = FoundCluster
    extra = "GresTypes=gpu\nNodeName=DEFAULT Gres=gpu:v100:2,gpu:t4:2\n"

    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(Driver("nvml"))
        super().setUpClass()

    def test_devices(self):
        job = self.c.submit("--gres=gpu:t4:2", "-n1", "-o", "told", script="echo $CUDA_VISIBLE_DEVICES; echo ${ROCR_VISIBLE_DEVICES-none}")
        self.c.wait_state(job, "COMPLETED")
        self.assertEqual(self.c.read("told").split(), ["2,3", "none"])
        self.assertIn("GRES=gpu:t4:2(IDX:2-3)", self.c.run("scontrol", "-d", "show", "job", job))


if __name__ == "__main__":
    main()
