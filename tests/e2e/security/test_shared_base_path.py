"""What a user can prepare in BasePath, or leave behind in a job's private directories."""

import fcntl
import os
import pathlib
import resource
import subprocess
import unittest

from harness.cluster import is_root, wait_for
from harness.configured import Configured
from harness.namespaces import namespaces_work
from harness.slurm_site import main

NEST = """import os
os.chdir("/tmp")
for _ in range(3000):
    os.mkdir("d")
    os.chdir("d")
"""


@unittest.skipUnless(is_root() and namespaces_work(), "needs root and mount namespaces")
class SharedBasePath(unittest.TestCase):
    def setUp(self):
        self.c = self.enterContext(Configured("JobContainerType=job_container/tmpfs", "PrologFlags=Contain",
                                              files={"job_container.conf":
                                                     "AutoBasePath=true\nBasePath={work}/base\n"}))
        self.base = pathlib.Path(self.c.work, "base")
        self.base.mkdir(exist_ok=True)
        self.base.chmod(0o777)  # the kernel protects no links here

    def finish(self, script, user):
        job = self.c.submit("-o", "out", script=script, user=user)
        wait_for(lambda: self.c.state(job) == "COMPLETED", 60, "the job's end")
        return job

    def test_a_link_does_not_lead_into_another_jobs_namespace(self):
        first = self.c.submit("-o", "first", user="daemon",
                              script=f"echo secret > /tmp/note; echo up\n{self.c.gate('end')}")
        self.c.wait_text("first", "up")
        self.c.run("ln", "-s", first, f"base/{int(first) + 1}", user="bin")
        self.finish("stat -c %U /tmp", "bin")
        self.assertEqual(self.c.read("out"), "bin\n")
        self.assertEqual(self.c.run("srun", "--overlap", "--jobid", first, "cat", "/tmp/note", user="daemon"),
                         "secret\n")

    def test_a_users_directory_is_neither_used_nor_removed(self):
        job = int(self.finish("true", "bin")) + 1
        self.c.run("mkdir", "-p", f"base/{job}/kept", user="daemon")
        self.finish(f"stat -c %U {self.base}/{job}", "bin")
        self.assertEqual(self.c.read("out"), "root\n")
        self.assertEqual(len(list(self.base.glob(f"{job}.untrusted.*/kept"))), 1)

    def test_a_lock_on_the_base_path_does_not_block_jobs(self):
        directory = os.open(self.base, os.O_RDONLY)  # all that a user needs
        self.addCleanup(os.close, directory)
        fcntl.flock(directory, fcntl.LOCK_EX)
        self.finish("true", "bin")

    def test_a_tree_that_is_deeper_than_the_limit_of_open_files_is_removed(self):
        resource.prlimit(self.c.pid("n1"), resource.RLIMIT_NOFILE, (1000, 1000))
        self.addCleanup(subprocess.run, ["rm", "-rf", self.base], check=True)  # too deep for shutil
        self.finish(f"python3 -c '{NEST}'", "bin")
        self.assertEqual(os.listdir(self.base), [])
        self.assertNotIn("DRAIN", self.c.node("n1")["State"])

    def test_what_cannot_be_removed_drains_the_node(self):
        job = self.c.submit("-o", "out", user="bin",
                            script=f"touch /tmp/stuck /tmp/other; echo up\n{self.c.gate('end')}")
        self.c.wait_text("out", "up")
        stuck = self.base / job / f".{job}/_tmp/stuck"
        if subprocess.run(["chattr", "+i", stuck]).returncode != 0:
            self.skipTest("the kernel's file system has no immutable files")
        self.addCleanup(subprocess.run, ["chattr", "-i", stuck], check=True)
        self.c.open_gate("end")
        wait_for(lambda: self.c.state(job) == "COMPLETED", 60, "the job's end")
        self.assertIn(f"Cannot remove the private directories of job {job}", self.c.node("n1").get("Reason", ""))
        self.assertEqual(os.listdir(stuck.parent), ["stuck"])
        self.assertIn(f"{stuck}: Operation not permitted", self.c.log("n1"))


if __name__ == "__main__":
    main()
