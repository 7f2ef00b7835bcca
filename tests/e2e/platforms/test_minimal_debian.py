"""The README's commands and ./test pass in a minimal Debian (FLURM_GUEST: 12 or 13), with what they install there."""

import re
import subprocess
import unittest
from pathlib import Path

from harness import ROOT
from harness.cluster import main
from harness.guest import CODENAMES, DEBIAN, build_root, tool

SYSTEM = CODENAMES[DEBIAN] + "-test"
# debian-build fills in .source-revision for a copy. A clone has the placeholder, and git is not installed yet.
COMMAND = 'printf %s "$1" >.source-revision && XDG_CACHE_HOME=/srv/cache .ci/run'
NEED_SLURM_22_05 = ["real_clients_batch_22_05", "real_clients_generated_22_05", "real_clients_simulate_live"]


class MinimalDebian(unittest.TestCase):
    def test_quickstart_and_the_quick_tier(self):
        tool("debian-build", SYSTEM, "true")
        for words in ["init"], ["fetch", ROOT, "HEAD"], ["reset", "FETCH_HEAD"]:  # the linters need the history
            subprocess.run(["git", "-C", build_root(SYSTEM) + "/srv/flurm", *words], check=True, capture_output=True)
        output = tool("debian-build", SYSTEM, "sh", "-c", COMMAND, "sh", Path(ROOT, ".source-revision").read_text())
        summary = output[output.index("Total Test time"):]
        print(summary)
        self.assertIn("The README's commands work.", output)
        self.assertRegex(tool("debian-build", SYSTEM, "file", "build/release/bin/flurmstepd"), "static.* linked")
        self.assertCountEqual(re.findall(r" - (\S+) \(Skipped\)", summary), [] if DEBIAN == 12 else NEED_SLURM_22_05)
        self.assertRegex(summary, r"\n\d{3} passed, 0 failed$")


if __name__ == "__main__":
    main()
