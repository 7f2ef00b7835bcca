"""./test passes in a minimal Debian 12, which has only the packages that it installs."""

import subprocess
import unittest

from harness import ROOT
from harness.cluster import main
from harness.guest import build_root, tool

SYSTEM = "bookworm-test"
COMMAND = "git checkout .source-revision && XDG_CACHE_HOME=/srv/cache ./test"  # that file is filled in for a copy


class MinimalDebian(unittest.TestCase):
    def test_the_quick_tier(self):
        tool("debian-build", SYSTEM, "true")
        for words in ["init"], ["fetch", ROOT, "HEAD"], ["reset", "FETCH_HEAD"]:  # the linters need the history
            subprocess.run(["git", "-C", build_root(SYSTEM) + "/srv/flurm", *words], check=True, capture_output=True)
        output = tool("debian-build", SYSTEM, "sh", "-c", COMMAND)
        print(output[output.index("Total Test time"):])
        self.assertNotIn("skipped entirely", output)
        self.assertRegex(output, r"\n\d{3} passed, 0 failed$")


if __name__ == "__main__":
    main()
