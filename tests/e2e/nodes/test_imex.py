"""switch/nvidia_imex, in a private /dev. The channels' device files are never opened."""

import os
import pathlib
import unittest

from harness.cluster import wait_for
from harness.devices import covered, private_dev
from harness.side_by_side import SideBySide, only_flurm, site_of_variant
from harness.slurm_site import main

CHANNELS = "/dev/nvidia-caps-imex-channels"
SETTINGS = "SwitchType=switch/nvidia_imex\nSwitchParameters=imex_channel_count=2,imex_dev_major=60\nDebugFlags=Switch\n"
SHOW = f"cd {CHANNELS} && stat -c '%n %Hr:%Lr %a' *"


class Imex(unittest.TestCase):
    def setUp(self):
        private_dev()

    def test_each_job_has_a_channel(self):
        with site_of_variant(nodes=2, extra=SETTINGS) as site:
            def submit(name):
                return site.submit("-N2", "-o", name, script=f'{SHOW}; srun sh -c "{SHOW}"; {site.gate(name)}')

            for channel in (1, 2):
                submit(f"job{channel}")
                site.wait_text(f"job{channel}", f"channel{channel} 60:{channel} 666\n" * 3, 60)
            site.stop("slurmctld")
            site.start("slurmctld")
            third = submit("third")
            site.wait_reason(third, "NvidiaImexChannels", 60)
            if os.environ.get("FLURM_DAEMONS") not in ("slurm", "slurmctld"):
                self.assertIn("All IMEX channels are in use", site.run("flurm", "explain", third))
            site.open_gate("job2")
            site.wait_text("third", "channel2 60:2 666\n" * 3, 60)
            self.assertEqual(site.run("ls", CHANNELS), "")
            site.run("scancel", "-u", "root")  # these steps have left the site's mount namespace
            wait_for(lambda: not site.squeue("%i"), 60, "an empty queue")

    @unittest.skipIf(os.environ.get("FLURM_DAEMONS") in ("slurm", "slurmd"), "slurmd gives no warning")
    def test_a_channel_that_the_driver_lacks(self):
        with covered("/proc/driver", {"nvidia/params": "ResmanDebugLevel: 0\nImexChannelCount: 2\n"}), \
                site_of_variant(nodes=1, extra=SETTINGS) as site:
            self.assertEqual(site.try_run("srun", "-Q", "true").stderr, "")
            wait_for(lambda: not site.squeue("%i"), 60, "an empty queue")
            site.run("salloc", "--no-shell")
            self.assertIn("the driver has no IMEX channel 2", site.try_run("srun", "true").stderr)

    def add_channel_of_host(self):
        os.makedirs(CHANNELS, exist_ok=True)
        pathlib.Path(CHANNELS, "channel0").touch()
        self.addCleanup(os.unlink, CHANNELS + "/channel0")

    def test_a_step_without_a_channel_sees_none(self):
        self.add_channel_of_host()
        with SideBySide("22.05", nodes=1, extra=SETTINGS) as site:  # its credentials have no channel
            site.write("client.conf", pathlib.Path(site.conf).read_text().replace("nvidia_imex", "none"))
            self.assertEqual(site.run("srun", "ls", CHANNELS, env={"SLURM_CONF": site.dir + "/etc/client.conf"}), "")
            self.assertEqual(site.run("ls", CHANNELS), "channel0\n")

    @only_flurm
    def test_in_a_job_namespace(self):
        site = site_of_variant(nodes=1, extra=SETTINGS + "JobContainerType=job_container/tmpfs\nPrologFlags=Contain")
        if site.programs["n1"] == "slurmd":
            site.__exit__()
            self.skipTest("slurmd would use cgroups")
        site.write("job_container.conf", "AutoBasePath=true\nBasePath={dir}/private Dirs=/var/tmp\n")
        self.add_channel_of_host()
        with site:
            self.assertEqual(site.run("srun", "sh", "-c", SHOW + "; ls -A /var/tmp"), "channel1 60:1 666\n")
            wait_for(lambda: " channel=1" in site.log("n1"), 60, "the log event")


if __name__ == "__main__":
    main()
