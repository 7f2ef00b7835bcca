"""The build fails when a library uses one that it may not use, or a file makes a system call that it may not make."""

import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import ROOT
from harness.runner import main


class Build(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tree = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run([ROOT + "/tools/copy-source", cls.tree], check=True)
        subprocess.run(["cmake", "-B", "build", "-G", "Ninja", "-DBUILD_TESTING=OFF"], cwd=cls.tree, check=True,
                       stdout=subprocess.DEVNULL)

    def build(self):
        """Builds the smallest library."""
        return subprocess.run(["ninja", "flurm_version"], cwd=self.tree / "build", capture_output=True, text=True)

    def assert_fails(self, file, old, new, *messages):
        self.assertEqual(self.build().returncode, 0)
        path = self.tree / "src" / file
        self.addCleanup(path.write_text, path.read_text())
        path.write_text(path.read_text().replace(old, new, 1))
        done = self.build()
        self.assertNotEqual(done.returncode, 0)
        for message in messages:
            self.assertIn(message, done.stdout)

    def test_controller_includes_node(self):
        self.assert_fails("controller/leader/mail.cpp", "#include", '#include "stepd/pmi_text.hpp"\n#include',
                          "leader must not include stepd/pmi_text.hpp")

    def test_node_daemon_makes_dangerous_calls(self):
        calls = {"open": ["Fd f(open(path, 0));", "std::ofstream out(path);"], "signal": ["a && ::kill(pid, 9);"],
                 "create": ["std::filesystem::remove_all(path);"], "identity": ["syscall(SYS_setfsuid, uid);"],
                 "process": ["return fork();"], "owner": ["(void)!lchown(path, 0, 0);"]}
        lines = [(kind, line) for kind, each in calls.items() for line in each]
        messages = [f"src/node/noded/jobs/lz4.cpp:{number}: this file must not make calls of the kind '{kind}'; "
                    "see src/system_calls.txt" for number, (kind, _) in enumerate(lines, 1)]
        self.assert_fails("node/noded/jobs/lz4.cpp", "", "".join(line + "\n" for _, line in lines), *messages)

    def test_cli_includes_accounting_by_its_group(self):
        self.assert_fails("cli/cli.cpp", "#include", '#include "accounting/store/columns.hpp"\n#include',
                          "must start with the name of a library")

    def test_accounting_depends_on_controller(self):
        self.assert_fails("accounting/dbd/library.cmake", "DEPS", "DEPS leader", "group accounting must not use leader")


if __name__ == "__main__":
    main()
