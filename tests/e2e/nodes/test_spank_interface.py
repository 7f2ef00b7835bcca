"""What SPANK plugins can do to a task, where they are found, and what `flurm config check` says of them."""

import glob
import os
import pathlib
import subprocess
import unittest

import harness
from harness.configured import ConfiguredVariant
from harness.side_by_side import only_flurm
from harness.slurm_site import RELEASE, main

SOURCE = pathlib.Path(harness.__file__).parent / "programs/spank_interface.c"


def build(path, *flags, release=RELEASE):
    major, minor = map(int, release.split("."))
    subprocess.run(["cc", "-shared", "-fPIC", f"-DRELEASE={major << 16 | minor << 8}", *flags, "-o", path, SOURCE],
                   check=True)


class Site(ConfiguredVariant):
    """The plugin is in Slurm's default directory, and slurm.conf has no PluginDir."""

    def configure(self):
        os.mkdir(self.dir + "/plugins")
        build(self.dir + "/plugins/interface.so")
        default, = glob.glob("/usr/lib/*/slurm-wlm")
        self.run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={self.dir}/plugins:{default}", default)
        self.write("plugstack.conf", "required interface.so\n")
        super().configure()

    def inside(self, user=None, cwd=None, host=None):
        return super().inside(user, cwd, host) + ["SITE=ours"] * (host == "n1")


class Interface(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Site())

    def srun(self, mode, *words):
        return self.c.try_run("srun", *words, env={"MODE": mode}, user="daemon")

    def test_prepended_words(self):
        self.assertEqual(self.srun("prepend", "-n2", "/bin/false", "a").stdout, "outer inner /bin/false a\n" * 2)
        self.c.write("programs", "0 /bin/false %t\n")
        self.assertEqual(self.srun("prepend", "--multi-prog", self.c.dir + "/etc/programs").stdout,
                         "outer inner /bin/false 0\n")

    def test_edited_arguments(self):
        self.assertEqual(self.srun("argv", "false", "one", "two", "three").stdout, "Xne two\n")
        self.c.write("script", "#!/bin/false\n")
        self.c.run("sbatch", "-oedited", self.c.dir + "/etc/script", "a", "b", "c", env={"MODE": "argv"})
        self.c.wait_text("edited", "X b\n", 60)

    def test_only_the_plugins_descriptors_are_inherited(self):
        for option in "-n1", "--unbuffered", "--error=errors":
            listed = self.srun("fd", option, "ls", "/proc/self/fd").stdout
            self.assertEqual(listed.split(), ["0", "1", "2", "3", "76", "77"], option)

    def test_daemons_environment_and_one_call_for_an_option(self):
        done = self.srun("env", "--counted=x", "printenv", "SITE")
        self.assertIn("SITE=ours calls=1", done.stderr)
        self.assertEqual(done.stdout, "")

    def test_positive_codes(self):
        for mode, stops in ("error", True), ("one", RELEASE >= "25.05"):
            done = self.srun(mode, "echo", "ran")
            self.assertEqual((done.returncode, done.stdout), (1, "") if stops else (0, "ran\n"), mode)

    @only_flurm
    def test_config_check(self):
        c = self.c
        self.addCleanup(c.write, "plugstack.conf", "required interface.so\n")
        build(c.work + "/old.so", release="21.08")
        build(c.work + "/undefined.so", "-DUNDEFINED")
        for line, status, expected in (
                ("", 0, "0 errors, 0 warnings"),
                ("required absent.so", 1, "conf:2: error: absent.so: cannot be loaded: not found in PluginDir /usr/"),
                ("optional /absent.so", 0, "warning: /absent.so: cannot be loaded, and is skipped: No such file"),
                ("required {dir}/etc/slurm.conf", 1, "cannot be loaded: invalid ELF header"),
                ("required {work}/old.so", 1, "built for Slurm 21.08.0, which is too old"),
                ("required {work}/undefined.so", 0, "undefined symbol: undefined_function"),
                ("required interface.so", 1, "listed twice"),
                ("# comment\rrequired a.so", 1, "a carriage return alone"),
                ("requierd a.so", 1, "cannot parse line")):
            c.write("plugstack.conf", f"required interface.so\n{line}\n")
            for name in "slurm.conf", "plugstack.conf":
                done = c.try_run("flurm", "config", "check", f"{c.dir}/etc/{name}")
                self.assertIn(expected, done.stdout)
                self.assertEqual(done.returncode, status, line)


if __name__ == "__main__":
    main()
