"""test_sanitizer_reports.py SANITIZERS BUILD: a report fails a test even if nobody watches the faulty process."""

import os
import subprocess
import sys

from harness import ROOT

REPORTS = {"address": "heap-buffer-overflow", "undefined": "signed integer overflow", "thread": "data race"}

if os.geteuid() != 0:
    print("Not run: needs root")
    sys.exit(77)
for sanitizer in sys.argv[1].split(","):
    build = sys.argv[2]
    done = subprocess.run([ROOT + "/tests/sandbox.py", "--reports", build + "/reports", "sh", "-c",
                           'env -i "$0" "$1" >/dev/null 2>&1; exit 0', build + "/tests/planted_fault", sanitizer],
                          capture_output=True, text=True)
    assert done.returncode == 1 and REPORTS[sanitizer] in done.stdout, done
