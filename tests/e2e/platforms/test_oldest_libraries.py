"""The build that is closest to RHEL 9 and Ubuntu 24.04 (tools/oldest-build) runs jobs, MPI and accounting."""

import glob
import os
import re
import subprocess
import unittest

from harness import ROOT, built_programs
from harness.accounted import Accounted
from harness.cluster import main, wait_for
from harness.guest import tool

MPI_PROGRAM = r"""
#include <mpi.h>
#include <stdio.h>
#include <stdlib.h>
int main(int argc, char** argv) {
  int rank, sum;
  MPI_Init(&argc, &argv);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  printf("%d:%s:%d\n", rank, getenv("SLURMD_NODENAME"), sum);
  return MPI_Finalize();
}
"""
# Open MPI names its shared memory by host, so the ranks of two nodes on one host would collide there.
OVER_LOOPBACK = {"OMPI_MCA_btl": "self,tcp", "OMPI_MCA_btl_tcp_if_include": "lo", "OMPI_MCA_mpi_yield_when_idle": "1",
                 "OMPI_MCA_hwloc_base_binding_policy": "none"}
# What depends most on a library's version or on the linker: TLS, plugins that call the program, Lua, HDF5, SOCI.
OTHER_TESTS = (("admin/test_https.py", {}), ("nodes/test_spank.py", {}), ("jobs/test_job_submit.py", {}),
               ("nodes/test_profile.py", {}), ("accounting/test_import.py", {"FLURM_STORE": "mysql"}))


def setUpModule():
    prefix = tool("oldest-build")
    subprocess.run(["ln", "-sfT", os.path.abspath(built_programs() + "/../tests"), prefix + "/tests"], check=True)
    os.environ["FLURM_BIN"] = prefix + "/bin"


def output_of(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


class OldestLibraries(unittest.TestCase):
    def test_what_is_linked(self):
        programs = os.environ["FLURM_BIN"]
        needed = re.findall(r"\bGLIBC_2\.(\d+)", output_of("readelf", "-V", *glob.glob(programs + "/flurm*")))
        self.assertEqual(max(map(int, needed)), 34)
        self.assertRegex(output_of("ldd", programs + "/flurmnd"), r"libfmt\.so\.8 => \S+/oldest/libraries/")
        self.assertRegex(output_of("readelf", "-d", programs + "/flurmnd"), "RPATH|RUNPATH")
        self.assertNotRegex(output_of("readelf", "-d", programs + "/flurmstepd"), "RPATH|RUNPATH|NEEDED")
        self.assertIn(".lto_priv", output_of("nm", programs + "/flurmctld"))

    def test_mpi_on_two_nodes_is_accounted(self):
        with Accounted(2, ours=True, enforce="associations") as c:
            for library, interface in ("openmpi", "pmix"), ("mpich", "pmi2"):
                c.run("mpicc." + library, "-o", library, "-xc", "-", stdin=MPI_PROGRAM)
                job = c.submit("-N2", "--ntasks-per-node=2", "-o", library + ".out", "-e", "/dev/null", "--wrap",
                               f"srun --mpi={interface} ./{library}", env=OVER_LOOPBACK)
                self.assertEqual(c.wait_end(job, 240)["JobState"], "COMPLETED")
                self.assertEqual(sorted(c.read(library + ".out").split()), ["0:n1:6", "1:n1:6", "2:n2:6", "3:n2:6"])
                step = {"JobName": library, "State": "COMPLETED", "NNodes": "2", "NTasks": "4"}
                wait_for(lambda: step in c.sacct("-j", job, form=",".join(step)), 30, "the step's record")

    def test_other_features(self):
        for name, env in OTHER_TESTS:
            with self.subTest(name):
                done = subprocess.run([ROOT + "/tests/sandbox.py", f"{ROOT}/tests/e2e/{name}"], env=os.environ | env,
                                      capture_output=True, text=True)
                self.assertEqual(done.returncode, 0, done.stdout[-3000:] + done.stderr[-6000:])


if __name__ == "__main__":
    main()
