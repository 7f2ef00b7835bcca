"""A cluster with generic resources, and queries of what its jobs hold."""

import os
import re
import shutil

from harness.cluster import ClusterTest

# Devices that every machine has. Two of a node's gpus are near its first socket, two near its second.
GRES_CONF = """NodeName=n[1-3] Name=gpu Type=tesla File=/dev/null Cores=0-3
NodeName=n[1-3] Name=gpu Type=tesla File=/dev/zero Cores=0-3
NodeName=n[1-3] Name=gpu Type=tesla File=/dev/full Cores=4-7
NodeName=n[1-3] Name=gpu Type=tesla File=/dev/random Cores=4-7
Name=net Count=4
"""


TOLD = ("env | grep -E '^(SLURM_(JOB|STEP)_GPUS|(CUDA|ROCR)_VISIBLE_DEVICES|"
        "SLURM_GPUS_ON_NODE|CUDA_MPS_.*|SLURM_SHARDS.*)=' | sort")


class GresTest(ClusterTest):
    gres_conf = GRES_CONF
    extra = ("GresTypes=gpu,net\nSchedulerParameters=sched_interval=1,bf_interval=1,sched_min_interval=1\n"
             "NodeName=DEFAULT CPUs=8 Sockets=2 CoresPerSocket=4 Gres=gpu:tesla:4,net:4\n"
             "PartitionName=some Nodes=ALL DefCpuPerGPU=2 DefMemPerGPU=50\n")

    @classmethod
    def setUpClass(cls):
        if not shutil.which("sbatch"):
            raise AssertionError("sbatch is missing: apt-get install slurm-client")
        cls.cluster = cls.cluster_type(cls.nodes, cls.extra)
        os.makedirs(cls.cluster.dir + "/etc")
        cls.write_gres_conf(cls.gres_conf)
        cls.cluster.__enter__()

    @classmethod
    def write_gres_conf(cls, text):
        with open(cls.cluster.dir + "/etc/gres.conf", "w") as file:
            file.write(text)

    def shown(self, node, key):
        found = re.search(rf" {key}=(\S*)", self.c.run("scontrol", "-d", "-o", "show", "node", node))
        return found.group(1) if found else None

    def used(self, node):
        return self.shown(node, "GresUsed")

    def running(self, *options):
        job = self.c.submit(*options, "--wrap", "sleep 1000")
        self.c.wait_state(job, "RUNNING", seconds=70)
        return job

    def held(self, job):
        """CPUs and generic resources of the job on each of its nodes."""
        text = self.c.run("scontrol", "-d", "-o", "show", "job", job)
        rows = re.findall(r" Nodes=(\S+) CPU_IDs=(\S+) Mem=\S+ GRES=(\S*)", text)
        return {nodes: (cpus, gres) for nodes, cpus, gres in rows}

    def told(self, *options, command=TOLD):
        """What a batch script is told, as a dict."""
        job = self.c.submit(*options, "-o", "told.%j", script=command)
        record = self.c.wait_end(job, seconds=70)
        self.assertEqual(record["JobState"], "COMPLETED", record)
        return dict(line.split("=", 1) for line in self.c.read(f"told.{job}").splitlines())
