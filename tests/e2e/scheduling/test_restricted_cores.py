"""RestrictedCoresPerGPU. Each node has two sockets with four cores and one GPU each, which restricts three of them.

FLURM_DAEMONS=slurm checks the expectations.
"""

import re
import unittest

from harness.cluster import wait_for
from harness.devices import GpuSite, private_dev
from harness.side_by_side import only_flurm
from harness.slurm_site import main


class Site(GpuSite):
    def __init__(self):
        super().__init__("Name=gpu File=/dev/null Cores=0-3\nName=gpu File=/dev/zero Cores=4-7", gpus=2, nodes=2)

    def hardware(self):
        return super().hardware() + " RestrictedCoresPerGPU=3"

    def cores(self, options):
        """Of a job that keeps running."""
        job = self.submit(*options.split(), script="sleep 600")
        self.wait_state(job, "RUNNING", seconds=60)
        return " ".join(re.findall(r"CPU_IDs=(\S+)", self.run("scontrol", "-d", "show", "job", job)))


class DenseSite(GpuSite):
    def hardware(self):
        return super().hardware() + " RestrictedCoresPerGPU=1"


class RestrictedCores(unittest.TestCase):
    def test_cores_of_jobs(self):
        with Site() as site:
            self.assertIn("RestrictedCoresPerGPU=3(0-2,4-6)", site.run("scontrol", "show", "node", "n1"))
            for options, cores in (("-n1", "3"), ("-n4", "3,7"), ("-c2 --gres=gpu:1", "0-1"),
                                   ("-c5 --gres=gpu:1", "0-3,7"),
                                   ("-c8 --gres=gpu:2", "0-7"), ("-n1 -c5 --gpus=1", "0-3,7"),
                                   ("-n2 -c5 --gpus-per-task=1", "0-3,7")):
                with self.subTest(options):
                    self.assertEqual(set(site.cores(options).split()), set(cores.split()))
                site.end_jobs()
            for options in ("-c3", "-N2 -n5", "-c6 --gres=gpu:1"):
                with self.subTest(options):
                    self.assertIn("not available", site.refused("sbatch", *options.split(), "--wrap=true"))

    def test_other_jobs_cannot_strand_a_gpu(self):
        with Site() as site:
            self.assertEqual(site.cores("-wn1 -c2"), "3,7")
            pending = site.submit("-wn1")
            site.wait_reason(pending, "Resources", 60)
            site.run("scancel", pending)
            self.assertEqual([site.cores("-wn1 -c3 --gres=gpu:1") for _ in range(2)], ["0-2", "4-6"])

    def test_gpus_belong_to_the_cores(self):
        private_dev()
        gres = "\n".join(f"Name=gpu File=/dev/nvidia24{n} Cores={'0-3' if n < 2 else '4-7'}" for n in range(4))
        with DenseSite(gres) as site:
            shown = site.run("salloc", "-n3", "-c2", "--gpus-per-task=1", "scontrol", "-d", "show", "job")
            self.assertIn("GRES=gpu:3(IDX:0,2-3)", shown)

    @only_flurm
    def test_too_few_cores(self):
        with Site() as site:
            site.write("gres.conf", "Name=gpu File=/dev/null Cores=0-3\nName=gpu File=/dev/zero Cores=0-3\n")
            site.stop("n1")
            site.start("n1")
            wait_for(lambda: "GPU 1 has too few cores" in site.run("sinfo", "-hn", "n1", "-o%E"), 60, "an invalid node")


if __name__ == "__main__":
    main()
