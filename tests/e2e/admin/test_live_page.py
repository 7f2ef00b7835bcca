"""The web UI: clusters for the scripts in tests/web_ui, which drive Chromium with Playwright."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from harness import runner
from harness.cluster import wait_for
from harness.devices import Driver, GpuSite
from harness.funded import Funded
from harness.labs import BOB
from harness.observed import ROOT, Observed, ObservedWithAccounting, ours_only, read
from harness.ports import free_port
from harness.tls import openssl

FOLDER = os.path.join(ROOT, "tests/web_ui")
HAPROXY = shutil.which("haproxy", path="/usr/sbin:/usr/bin")
LONG_IDS = "FirstJobId=12345670\n"


def browse(c, script, *options, **variables):
    variables |= {"CHROMIUM": shutil.which("chromium"), "FLURM": c.bin + "/flurm"}
    print(c.run("node", *options, f"{FOLDER}/{script}.test.js", timeout=900, env=variables))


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

    def test_jobs(self):
        with Observed(2, LONG_IDS) as c:
            browse(c, "jobs", PAGE_URL=f"http://127.0.0.1:{c.port}/")

    def browse_accounting(self, slurmdbd):
        conf = LONG_IDS + "PrivateData=jobs\nMinJobAge=2\nPriorityType=priority/multifactor\n"
        with ObservedWithAccounting(2, conf, enforce="limits", ours=True, slurmdbd=slurmdbd) as c:
            browse(c, "accounting", PAGE_URL=f"http://127.0.0.1:{c.port}/")

    def test_with_flurmdbd(self):
        self.browse_accounting(slurmdbd=False)

    def test_with_slurmdbd(self):
        self.browse_accounting(slurmdbd=True)

    def test_gpu_charts(self):
        conf = "JobAcctGatherFrequency=task=1"
        with Driver("nvml") as gpus, GpuSite(accounting=True, extra=conf) as site:
            job, (pid,) = site.start_step("--gres=gpu:2")
            gpus.use(0, pid, 60, 300 << 20)
            browse(site, "gpus", PAGE_URL=f"http://127.0.0.1:{site.http_port}/", JOB=job)

    def test_budgets(self):
        with Funded() as site:
            site.start_job("-G1", "-t360")
            job = site.start_job("-G1", "-c2", "-t20-0", "--qos=borrow", user=BOB)
            browse(site, "budgets", PAGE_URL=f"http://127.0.0.1:{site.http_port}/", JOB=job)

    def test_failover_with_default_settings(self):
        with Observed(1, controllers=3) as c:
            rules = {}
            for i in (1, 2, 3):
                rules |= dict.fromkeys((f"ctl{i}:{c.port}", f"localhost:{18079 + i}"), f"127.0.0.{i}:{c.port}")
            browse(c, "failover", PAGE_URL=f"http://127.0.0.1:{c.port}/", LOCAL_DIR=c.dir,
                   OTHER_URLS=" ".join(f"http://{each}/" for each in (*rules, *rules.values())),
                   HOST_RULES=",".join(f"MAP {name} {address}" for name, address in rules.items()))

    def test_failover_with_https(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=flurm",
                "-addext", "subjectAltName=IP:127.0.0.1,IP:127.0.0.2,IP:127.0.0.3", "-keyout", "key", "-out", "chain",
                cwd=folder)
        os.chmod(folder, 0o755)
        shutil.chown(folder + "/key", "slurm")
        self.enterContext(mock.patch.dict(os.environ, FLURM_HTTP_CERT_FILE=folder + "/chain",
                                          FLURM_HTTP_KEY_FILE=folder + "/key", FLURM_HTTP_CA_FILE=folder + "/chain"))
        with Observed(1, controllers=3) as c:
            first, *others = (f"https://127.0.0.{i}:{c.port}/" for i in (1, 2, 3))
            browse(c, "failover", "--test-name-pattern=SIGKILL", PAGE_URL=first, OTHER_URLS=" ".join(others),
                   LOCAL_DIR=c.dir)

    @unittest.skipUnless(HAPROXY, "needs HAProxy")
    def test_failover_behind_haproxy(self):
        address = f"127.0.0.10:{free_port()}"
        self.enterContext(mock.patch.dict(os.environ, FLURM_HTTP_URL=f"http://{address}/"))
        c = self.enterContext(Observed(1, controllers=3))
        example = re.sub(r"(?s)listen slurm.*?\n\n", "", read("packaging/examples/haproxy.cfg"))
        values = {"192.0.2.10:8080": address, "192.0.2.": "127.0.0.", "8080": str(c.port)}
        config = pathlib.Path(c.work, "haproxy.cfg")
        config.write_text(re.sub("|".join(values), lambda found: values[found[0]], example))
        proxy = self.enterContext(subprocess.Popen([HAPROXY, "-q", "-db", "-n", "100", "-f", config]))
        self.addCleanup(proxy.kill)
        wait_for(lambda: c.try_run("curl", "-sf", "--noproxy", "*", address + "/health").returncode == 0, 30, "HAProxy")
        browse(c, "balancer", PAGE_URL=f"http://{address}/", LOCAL_DIR=c.dir)


if __name__ == "__main__":
    if not (shutil.which("chromium") and shutil.which("npm")):
        print("Not run: needs chromium and npm")
        sys.exit(77)
    runner.main()
