"""The form of the Debian packages, for Debian 12 or 13 (FLURM_GUEST). test_install.py runs them."""

import glob
import os
import re
import subprocess
import tempfile
import unittest

from harness import hardening
from harness.cluster import main
from harness.guest import CODENAMES, DEBIAN, PROGRAMS, build_root, tool

CODENAME = CODENAMES[DEBIAN]


def readelf(*arguments):
    return subprocess.run(["readelf", *arguments], capture_output=True, text=True, errors="replace").stdout


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        tool("debian-build", CODENAME, "tools/install-packages", "chroot")
        cls.packages = tool("debian-build", CODENAME, "tools/make-packages").splitlines()
        cls.root = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="flurm-packages-"))
        for package in cls.packages:
            subprocess.run(["dpkg-deb", "-x", f"{build_root(CODENAME)}/srv/flurm/{package}", cls.root], check=True)

    def test_lintian_reports_no_error(self):
        print(tool("debian-build", CODENAME, "lintian", "--allow-root", "--fail-on", "error", *self.packages))

    def test_programs_are_hardened_and_optimized_and_have_debug_symbols(self):
        programs = [path for path in glob.glob(self.root + "/usr/*bin/*") if not os.path.islink(path)]
        self.assertCountEqual(map(os.path.basename, programs), PROGRAMS)
        for program in programs:
            with self.subTest(os.path.basename(program)):
                build_id = re.search(r"Build ID: (\w+)", readelf("--notes", program))[1]
                symbols = f"{self.root}/usr/lib/debug/.build-id/{build_id[:2]}/{build_id[2:]}.debug"
                self.assertEqual(hardening.missing(program, symbols), [])
                compilations = re.findall(r"GNU C\+\+2.*", readelf("--debug-dump=info", "--dwarf-depth=1", symbols))
                self.assertEqual({tuple(re.findall(r"-O\w*", flags)) for flags in compilations}, {("-O2",)})

    def test_examples_completion_and_manual(self):
        for path in ("doc/flurm/examples/slurm.conf", "bash-completion/completions/flurm",
                     "doc/flurm/docs/start/install.md", "man/man8/flurmnd.8.gz"):
            self.assertTrue(os.path.getsize(f"{self.root}/usr/share/{path}"), path)
        self.assertFalse(os.path.exists(f"{self.root}/usr/share/doc/flurm/docs/develop/protocol"))


if __name__ == "__main__":
    main()
