"""The live page: a cluster for tests/web_ui/page.test.js, which drives Chromium with Playwright."""

import os
import shutil
import subprocess
import sys
import unittest

from harness import runner
from harness.observed import ROOT, Observed, ours_only

FOLDER = os.path.join(ROOT, "tests/web_ui")


@ours_only
class Page(unittest.TestCase):
    def test_in_a_browser(self):
        subprocess.run(["npm", "ci", "--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=FOLDER,
                       check=True)
        with Observed(2) as c:
            print(c.run("node", FOLDER + "/page.test.js", timeout=400,
                        env={"PAGE_URL": f"http://127.0.0.1:{c.port}/", "CHROMIUM": shutil.which("chromium")}))


if __name__ == "__main__":
    if not (shutil.which("chromium") and shutil.which("npm")):
        print("Not run: needs chromium and npm")
        sys.exit(77)
    runner.main()
