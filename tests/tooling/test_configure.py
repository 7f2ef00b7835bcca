"""CMake says what to install if the compiler or a library is missing or too old, and flurmstepd survives an rpath."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Configure(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return str(path)

    def configure(self, *options, **env):
        done = subprocess.run(["cmake", "-S", ROOT, "-B", self.directory / "build", "-G", "Ninja",
                               "-DBUILD_TESTING=OFF", *options], env=os.environ | env, capture_output=True, text=True)
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    def test_an_old_compiler(self):
        status, output = self.configure(CXX=self.write("g++", '#!/bin/sh\nexec g++ -w -D__GNUC__=11 "$@"\n'))
        self.assertEqual(status, 1)
        self.assertRegex(output, r"g\+\+ is version 11\..* install gcc-toolset-14")

    def test_all_libraries_are_reported_at_once_and_found_after_their_repair(self):
        for name, version in ("fmt", "7.1.3"), ("rdkafka", "0.11"):
            self.write(f"old/lib/pkgconfig/{name}.pc", f"Name: {name}\nDescription: old\nVersion: {version}\n")
        self.write("old/include/nlohmann/json.hpp",
                   "#define NLOHMANN_JSON_VERSION_MAJOR 3\n#define NLOHMANN_JSON_VERSION_MINOR 6\n")
        status, output = self.configure(f"-DCMAKE_PREFIX_PATH={self.directory}/old")
        self.assertEqual(status, 1)
        self.assertIn("{fmt} is version 7.1.3, but 8.1 or later is required. Install libfmt-dev (Debian, Ubuntu) or "
                      "fmt-devel (RHEL).", output)
        self.assertIn("JSON for Modern C++ is version 3.6, but", output)
        self.assertRegex(output, r"librdkafka is version 0.11, [^-]*\S+ .* or configure with -DFLURM_WITH_KAFKA=OFF")
        (self.directory / "old").rename(self.directory / "removed")
        status, output = self.configure()
        self.assertEqual(status, 0, output)

    def test_an_rpath_keeps_flurmstepd_static(self):
        status, output = self.configure(LDFLAGS="-Wl,-rpath,/opt/lib")
        self.assertEqual(status, 0, output)
        self.assertNotIn("linked dynamically", output)

    def test_without_static_libraries_it_is_dynamic(self):
        compiler = self.write("g++", '#!/bin/sh\ncase "$*" in *-static-pie*) exit 1; esac\nexec g++ "$@"\n')
        status, output = self.configure(CXX=compiler)
        self.assertEqual(status, 0, output)
        self.assertIn("flurmstepd is linked dynamically", output)
        self.assertNotIn("-static-pie", (self.directory / "build/build.ninja").read_text())

    def test_the_recommended_packages_are_those_that_get_installed(self):
        text = (ROOT / "cmake/libraries.cmake").read_text()
        for keyword, path, optional in ("DEB", "packages", set()), ("RPM", "packages-dnf", {"compat-lua-devel"}):
            recommended = set(" ".join(re.findall(keyword + r" ([a-z][-a-z0-9. ]*)", text)).split())
            self.assertIn("libfmt-dev" if keyword == "DEB" else "fmt-devel", recommended)
            self.assertEqual(recommended - set((ROOT / "tools" / path).read_text().split()), optional)


if __name__ == "__main__":
    unittest.main()
