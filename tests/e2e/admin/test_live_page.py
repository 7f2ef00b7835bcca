"""The web UI: clusters for the scripts in tests/web_ui, which drive Chromium with Playwright."""

import os
import shutil
import subprocess
import sys
import unittest
from unittest import mock

from harness import runner
from harness.observed import ROOT, Observed, ObservedWithAccounting, ours_only
from harness.ports import free_port

FOLDER = os.path.join(ROOT, "tests/web_ui")


def browse(c, script, **variables):
    variables |= {"CHROMIUM": shutil.which("chromium"), "FLURM": c.bin + "/flurm"}
    print(c.run("node", f"{FOLDER}/{script}.test.js", timeout=500, env=variables))


@ours_only
class Page(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        subprocess.run(["npm", "ci", "--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=FOLDER,
                       check=True)

    def test_in_a_browser(self):
        with Observed(2) as c:
            browse(c, "page", PAGE_URL=f"http://127.0.0.1:{c.port}/")

    def test_signed_in(self):
        url = f"http://127.0.0.1:{free_port()}/"
        self.enterContext(mock.patch.dict(os.environ, FLURM_HTTP_READ="token", FLURM_HTTP_URL=url))
        conf = "PrivateData=jobs,reservations\nMinJobAge=2\nJobAcctGatherFrequency=1\n"
        with ObservedWithAccounting(2, conf, ours=True, controllers=3) as c:
            browse(c, "signed_in", PAGE_URL=url, HTTP_PORT=str(c.port), DBD_PID=str(c.pid("flurmdbd")))


if __name__ == "__main__":
    if not (shutil.which("chromium") and shutil.which("npm")):
        print("Not run: needs chromium and npm")
        sys.exit(77)
    runner.main()
