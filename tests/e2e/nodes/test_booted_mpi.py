"""An ordinary MPI job on a production configuration, in a booted guest with its own Slurm clients and Open MPI."""

import re
import subprocess

from harness import PROGRAMS
from harness.booted import BootedTest
from harness.cgroups import MIB, seconds
from harness.cluster import main

JOB = """\
#!/bin/bash
#SBATCH -N1 --ntasks-per-node=2 --mem=500 --gres=gpu:1 -o logs/%j/out
srun --mpi=pmix mpi_probe srun
mpirun mpi_probe mpirun
"""


class Mpi(BootedTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        subprocess.run(["mpicc.openmpi", "-o", cls.guest.share + "/mpi_probe", PROGRAMS + "/mpi_probe.c"],
                       check=True)
        cls.guest.run("install /share/mpi_probe /usr/local/bin")

    def sacct(self, job, step, fields):
        self.wait(f"sacct -nX -j {job} -o State | grep -q COMPLETED")
        return self.alice(f"sacct -nP --noconvert -j {job}.{step} -o {fields}").split("|")

    def test_srun_and_mpirun(self):
        self.start("--gres=gpu:1")  # a neighbour, on the first CPU and GPU
        job = self.alice("sbatch --parsable --wait || { cat logs/*/out; false; }", stdin=JOB, timeout=900)
        output = self.alice(f"cat logs/{job}/out")
        for launcher, step, ranks_per_task in (("srun", "0", 1), ("mpirun", "batch", 2)):
            with self.subTest(launcher):
                ranks = sorted(re.findall(f"^{launcher} (.*), seconds (.*)$", output, re.MULTILINE))
                self.assertEqual([place for place, _ in ranks],
                                 [f"rank {n} of 2 on CPU {n + 1} of 2, GPUs 01, visible 0" for n in range(2)], output)
                tres, cpu_time, max_rss = self.sacct(job, step, "AllocTRES,TotalCPU,MaxRSS")
                self.assertEqual(tres, "cpu=2,gres/gpu=1,mem=500M,node=1")
                # Beyond the ranks' own: the launchers' time, and libraries in the page cache.
                self.assertAlmostEqual(seconds(cpu_time) / sum(float(used) for _, used in ranks), 1.4, delta=0.41)
                self.assertAlmostEqual(int(max_rss) / MIB / ranks_per_task, 140, delta=40)

    def test_the_ranks_cannot_exceed_the_memory_of_the_job(self):
        job = self.alice("sbatch --parsable -N1 --ntasks-per-node=2 --mem=150 --wrap 'mpirun mpi_probe mpirun'")
        self.wait_state(job, "OUT_OF_MEMORY")


if __name__ == "__main__":
    main()
