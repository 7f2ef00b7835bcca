"""job_submit.lua does not get the descriptors that the controller's libraries opened without close-on-exec."""

import os
import subprocess
import tempfile
import unittest
from unittest import mock

from harness.cluster import Cluster, main
from harness.observed import ours_only

# Stands for a name service module that keeps a connection open.
LIBRARY = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>
__attribute__((constructor)) static void leak(void) {
  if (strcmp(program_invocation_short_name, "flurmctld") == 0) dup2(open("/dev/zero", O_RDONLY | O_CLOEXEC), 200);
}
"""
SCRIPT = """
function slurm_job_submit()
  slurm.log_user(io.open("/proc/self/fd/200") and "inherited" or "closed")
  return slurm.ERROR
end
function slurm_job_modify() return slurm.SUCCESS end
"""


@ours_only
class Inherited(unittest.TestCase):
    def test_job_submit(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        os.chmod(folder, 0o755)
        subprocess.run(["cc", "-shared", "-fPIC", "-o", folder + "/leak.so", "-xc", "-"], input=LIBRARY.encode(),
                       check=True)
        with mock.patch.dict(os.environ, LD_PRELOAD=folder + "/leak.so"):
            c = self.enterContext(Cluster(1))
        for name, text in (("job_submit.lua", SCRIPT), ("slurm.conf", "JobSubmitPlugins=lua\n")):
            with open(f"{c.dir}/etc/{name}", "a") as file:
                file.write(text)
        c.run("scontrol", "reconfigure")
        self.assertEqual(os.readlink(f"/proc/{c.pid('flurmctld')}/fd/200"), "/dev/zero")
        self.assertIn("closed", c.refused("sbatch", "--wrap=true"))


if __name__ == "__main__":
    main()
