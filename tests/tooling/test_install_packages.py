"""tools/install-packages on a machine where another program changes packages, as a new cloud machine does for minutes.

apt-get, dpkg-query and sudo are programs of the test: nothing is installed.
"""

import os
import shutil
import subprocess
import tempfile
import unittest

TOOL = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../tools/install-packages")
HELD = "E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 4711 (unattended-upgr)"
PROGRAMS = {
    "id": "echo 1000",
    "dpkg-query": "exit 1",
    "sleep": "true",
    "sudo": 'if [ "$1" = env ]; then exec "$@"; fi',  # what it does beside running apt-get would change this machine
    "apt-get": 'echo "$*" >>"$FOLDER/calls"\n'
               '[ "$1" = install ] && [ "$(grep -c ^install "$FOLDER/calls")" -le "$HELD_TIMES" ] || exit "$STATUS"\n'
               f'echo "{HELD}"; exit 100',
}
# The package "added" enables its unit. Meanwhile an administrator enables that of "present".
ENABLING = {
    "apt-get": 'echo "$*" >>"$FOLDER/calls"',
    "find": '[ ! -e "$FOLDER/calls" ] || printf "%s.service\\n" added present',
    "dpkg-query": 'if [ "$1" = -L ]; then printf "/lib/systemd/system/%s.service\\n" "${@:2}"; exit; fi\n'
                  'echo installed present; [ ! -e "$FOLDER/calls" ] || echo installed added',
    "sudo": 'case $1 in env) exec "$@" ;; find) echo "disable:${4##*/}" >>"$FOLDER/calls" ;; tee) cat ;; esac',
}


class InstallPackages(unittest.TestCase):
    def run_with(self, held_times, status=0, **programs):
        with tempfile.TemporaryDirectory() as folder:
            for name, text in (PROGRAMS | programs).items():
                with open(f"{folder}/{name}", "w") as file:
                    file.write("#!/bin/bash\n" + text + "\n")
                os.chmod(f"{folder}/{name}", 0o755)
            env = {"PATH": folder + ":" + os.environ["PATH"], "FOLDER": folder, "HELD_TIMES": str(held_times),
                   "STATUS": str(status)}
            done = subprocess.run([TOOL, "use"], env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                  timeout=60)
            with open(folder + "/calls") as file:
                return done, [line.split()[0] for line in file]

    def test_it_waits_for_whoever_holds_the_lock_and_says_so_once(self):
        done, calls = self.run_with(held_times=3)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(done.stdout.count("Waiting for process 4711 (unattended-upgr)"), 1, done.stdout)
        self.assertEqual(calls, ["update"] + ["install"] * 4)

    def test_what_cannot_be_installed_fails_at_once(self):
        done, calls = self.run_with(held_times=0, status=100)
        self.assertEqual(done.returncode, 100)
        self.assertIn("could not be installed", done.stdout)
        self.assertEqual(calls, ["update", "install"])

    def test_only_the_units_of_added_packages_are_disabled(self):
        done, calls = self.run_with(held_times=0, **ENABLING)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(calls, ["update", "install", "disable:added.service"])


class Dnf(unittest.TestCase):
    """A PATH without apt-get. Only "cmake" and "munge" are installed."""

    def run_with(self, release, *kinds, status=0, **more):
        programs = {"id": "echo 0", "dnf": f'echo "dnf $*"; exit {status}',
                    "rpm": f'[ "$1" != --eval ] || {{ echo {release}; exit; }}; [[ $4 = cmake || $4 = munge ]]', **more}
        with tempfile.TemporaryDirectory() as folder:
            for name in "awk", "dirname", "readlink":
                os.symlink(shutil.which(name), f"{folder}/{name}")
            for name, text in programs.items():
                with open(f"{folder}/{name}", "w") as file:
                    file.write("#!/bin/bash\n" + text + "\n")
                os.chmod(f"{folder}/{name}", 0o755)
            return subprocess.run([TOOL, *kinds], env={"PATH": folder}, capture_output=True, text=True, timeout=60)

    def installed(self, *arguments, **programs):
        done = self.run_with(*arguments, **programs)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.partition("dnf install -y -q --setopt=install_weak_deps=False")[2].split()

    def test_only_release_9_gets_a_newer_compiler(self):
        self.assertEqual(set(self.installed(9, "build")) - set(self.installed(10, "build")), {"gcc-toolset-14"})
        self.assertNotIn("cmake", self.installed(10, "build"))

    def test_a_sites_own_slurm_is_kept(self):
        self.assertEqual(self.installed(9, "use"), ["slurm", "procps-ng"])
        self.assertEqual(self.installed(9, "use", sbatch="true"), ["procps-ng"])

    def test_a_failure_names_the_repositories(self):
        done = self.run_with(9, "build", status=1)
        self.assertEqual(done.returncode, 1)
        self.assertIn("epel-release", done.stdout)

    def test_the_tests_need_debian(self):
        done = self.run_with(9, "build", "test")
        self.assertEqual(done.returncode, 1)
        self.assertEqual(done.stdout, 'Packages of the kind "test" are listed only for Debian.\n')


if __name__ == "__main__":
    unittest.main()
