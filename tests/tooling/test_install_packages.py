"""tools/install-packages on a machine where another program changes packages, as a new cloud machine does for minutes.

apt-get, dpkg-query and sudo are programs of the test: nothing is installed.
"""

import os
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


if __name__ == "__main__":
    unittest.main()
