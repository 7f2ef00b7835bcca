"""A green run means that the tests passed: runner.py, tests/sandbox.py, tools/run-tests and tools/skipped_cases.py."""

import os
import subprocess
import sys
import tempfile
import unittest

from harness import ROOT

HERE = ROOT + "/tests/harness"
TOOLS = ROOT + "/tools/"
PASSES = "def test_a(self): pass"
FAILS = "def test_b(self): self.fail()"
SKIPS = "def test_c(self): self.skipTest('needs a GPU')"
CLASS_SKIPS = "def setUpClass(): raise unittest.SkipTest('needs root')"


def run_file(*methods):
    program = "import runner, unittest\nclass Cases(unittest.TestCase):\n " + "\n ".join(methods) + "\nrunner.main()"
    return subprocess.run([sys.executable, "-c", program], cwd=HERE, capture_output=True, text=True)


class Runner(unittest.TestCase):
    def test_exit_status(self):
        for status, *methods in ((0, PASSES, SKIPS), (1, PASSES, FAILS), (1, FAILS, SKIPS), (77, SKIPS),
                                 (77, CLASS_SKIPS, PASSES)):
            self.assertEqual(run_file(*methods).returncode, status, methods)

    def test_skipped_cases_are_listed(self):
        log = (f"1/4 Test: a\n{run_file(PASSES, SKIPS).stderr}2/4 Test: b\n{run_file(CLASS_SKIPS, PASSES).stderr}"
               "3/4 Test: c\nsrc/x_test.cpp:9: Skipped\nneeds two users\n[  SKIPPED ] Task.Runs (0 ms)\n"
               "[  SKIPPED ] 1 test, listed below:\n[  SKIPPED ] Task.Runs\n4/4 Test: d\nNot run: no mirror\n")
        listed = subprocess.check_output([TOOLS + "skipped_cases.py", "/dev/stdin"], input=log, text=True)
        self.assertEqual(listed.replace("skipped: ", "").splitlines(), [
            "Skipped cases (4):", "  a Cases.test_c: needs a GPU", "  b Cases: needs root",
            "  c Task.Runs: needs two users", "  d (all cases): no mirror"])

    def test_a_missing_package_is_a_failure(self):
        for reason, status in (("needs sview and Xvfb", 1), ("No chroot of Debian sid: debootstrap is missing", 1),
                               ("needs a kernel with NUMA", 0), ("only MariaDB limits a statement", 0)):
            done = subprocess.run([TOOLS + "skipped_cases.py", "--strict", "/dev/stdin"], capture_output=True,
                                  text=True, input=f"1/1 Test: booted_cgroups\nSkipped A.test_b: {reason}\n")
            self.assertEqual(done.returncode, status, reason)

    def test_a_failure_on_the_first_try_only_fails_the_run(self):
        build = self.enterContext(tempfile.TemporaryDirectory())
        with open(build + "/CTestTestfile.cmake", "w") as file:
            file.write('add_test(planted sh -c "! mkdir tried")\n')
        for passes, summary in ((False, "0 passed, 1 failed"), (True, "1 passed, 0 failed")):
            done = subprocess.run([TOOLS + "run-tests", build], capture_output=True, text=True)
            self.assertEqual((done.returncode == 0, done.stdout.splitlines()[-1]), (passes, summary))

    def test_a_resumed_run_repeats_only_what_has_not_passed_for_the_commit(self):
        top = self.enterContext(tempfile.TemporaryDirectory())
        with open(top + "/CTestTestfile.cmake", "w") as file:
            file.write('add_test(good sh -c "echo >>runs")\nadd_test(flaky sh -c "! mkdir tried")\n'
                       'add_test(long sh -c "test -e quick || sleep 600")\n')

        def run(*words):
            return subprocess.run(words, cwd=top, capture_output=True, text=True,
                                  env=os.environ | {"XDG_CACHE_HOME": top})

        def commit():
            run("git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "--allow-empty", "-m", "x")

        def expect(counts, *options):
            done = run(TOOLS + "test_record.py", top, *options)
            self.assertIn("quick: {} passed, {} failed, 0 skipped, {} not run".format(*counts), done.stdout)
            self.assertEqual(done.returncode, int(counts[0] != 3))

        run("git", "init")
        commit()
        expect((1, 1, 1), "--minutes=0.1")
        run("touch", "quick")
        expect((3, 0, 0))
        self.assertEqual(run("cat", "runs").stdout, "\n")
        commit()
        expect((0, 0, 3), "--status")
        expect((3, 0, 0), "--status", "--since=HEAD~")


class Sandbox(unittest.TestCase):
    def run_script(self, script):
        return subprocess.run([HERE + "/../sandbox.py", "sh", "-c", script], capture_output=True, text=True,
                              env=os.environ | {"FLURM_EXIT_TIMEOUT": "0"})

    def test_exit_status(self):
        for script, status in (("true", 0), ("exit 77", 77), ("kill -9 $$", 137)):
            self.assertEqual(self.run_script(script).returncode, status)

    def test_a_leftover_daemon_is_killed_and_fails_the_test(self):
        done = self.run_script("setsid sleep 1000 & echo $!")
        self.assertEqual(done.returncode, 1)
        self.assertIn("left a process running", done.stdout)
        self.assertFalse(os.path.exists("/proc/" + done.stdout.split()[0]))

    def test_etc_is_read_only(self):
        if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode:
            self.skipTest("needs root and a mount namespace")
        self.assertEqual(self.run_script("test -w /etc").returncode, 1)


if __name__ == "__main__":
    unittest.main()  # not the runner under test
