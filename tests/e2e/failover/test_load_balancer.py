"""The shipped HAProxy example in front of three controllers, on loopback addresses."""

import concurrent.futures
import json
import pathlib
import re
import shutil
import subprocess
import unittest
import urllib.request

from harness.administered import Administered
from harness.cluster import REAL, is_root, kill, main, wait_for

EXAMPLE = pathlib.Path(__file__).parents[3] / "packaging/examples/haproxy.cfg"
HAPROXY = shutil.which("haproxy", path="/usr/sbin:/usr/bin")


@unittest.skipIf(REAL, "FLURM's controllers")
@unittest.skipUnless(HAPROXY and is_root(), "needs HAProxy, and root for its transparent mode")
class LoadBalancer(unittest.TestCase):
    def test_clients_use_one_address_across_a_failover(self):
        c = self.enterContext(Administered(nodes=1, controllers=3))
        slurm_port = c.addresses()[0][1]
        http_port = re.search(r"HttpPort=(\d+)", pathlib.Path(c.dir, "etc/flurm.conf").read_text())[1]
        values = {"192.0.2.": "127.0.0.", "6817": str(slurm_port), "8080": http_port}
        config = pathlib.Path(c.work, "haproxy.cfg")
        config.write_text(re.sub("|".join(values), lambda found: values[found[0]], EXAMPLE.read_text()))
        proxy = self.enterContext(subprocess.Popen([HAPROXY, "-q", "-db", "-n", "100", "-f", config]))
        self.addCleanup(proxy.kill)
        conf = pathlib.Path(c.work, "slurm.conf")
        conf.write_text(
            "SlurmctldHost=slurm(127.0.0.10)\n" + re.sub(r"SlurmctldHost=.*\n", "", pathlib.Path(c.conf).read_text()))
        env = {"SLURM_CONF": str(conf)}

        blocker = c.submit("--exclusive", "--wrap", "sleep 600", env=env)
        c.wait_state(blocker, "RUNNING")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waiting = pool.submit(c.run, "srun", "echo", "ran", env=env)
            wait_for(lambda: c.squeue("%i", "-tPD"), 30, "the pending srun")
            kill(c.pid(c.page("cluster", "status")["leader"]))
            jobs = [c.submit("-H", env=env) for _ in range(6)]
            c.run("scancel", blocker, env=env)
            self.assertEqual(waiting.result(), "ran\n")
        self.assertCountEqual(c.run("squeue", "-h", "-tPD", "-o%i", env=env).split(), jobs)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        names = {json.load(direct.open(f"http://127.0.0.10:{http_port}/api/controller"))["name"] for _ in range(6)}
        self.assertEqual(len(names), 2)


if __name__ == "__main__":
    main()
