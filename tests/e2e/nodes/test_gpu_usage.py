"""gres/gpuutil, gres/gpumem and GPU energy in sstat and sacct, with mock drivers."""

import os
import unittest

from harness.cluster import wait_for
from harness.devices import Driver, GpuSite
from harness.slurm_site import main

MEASURED = "JobAcctGatherType=jobacct_gather/linux\nAccountingStorageTRES=gres/gpu,gres/gpumem,gres/gpuutil\n"


def gpu_use(site, step, *source):
    used = site.usage(step, *source)
    return tuple(int(used[name]) if name in used else None for name in ("gres/gpuutil", "gres/gpumem"))


def wait_use(site, step, expected, *source):
    wait_for(lambda: gpu_use(site, step, *source) == expected, 60, f"a use of {expected}")


def has_helper(site):
    return site.try_run("pgrep", "-x", "-P", site.pid("n1"), "flurmdev").returncode == 0


class Accounted(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.gpus = cls.enterClassContext(Driver("nvml"))
        cls.site = cls.enterClassContext(GpuSite(nodes=2, accounting=True, extra=(
            "AcctGatherEnergyType=acct_gather_energy/gpu\nAcctGatherNodeFreq=1\nJobAcctGatherFrequency=task=1")))

    def tearDown(self):
        self.site.end_jobs()

    def test_current_use_and_peaks(self):
        site, gpus = self.site, self.gpus
        job, pids = site.start_step("-N2", "--gres=gpu:2", tasks=3)
        step = job + ".0"
        gpus.use(0, os.getpid(), 5, 5)
        wait_use(site, step, (0, 0))
        gpus.use(0, pids[0], 10, 100)
        gpus.use(0, pids[1], 70, 200)
        gpus.use(1, pids[1], 60, 50)
        gpus.use(1, pids[2], 30, 400)
        wait_use(site, step, (170, 750))
        self.assertEqual(gpu_use(site, job + ".batch"), (0, 0))
        gpus.use(0, pids[1], 0, 20)
        wait_use(site, step, (100, 570))
        self.assertEqual(gpu_use(site, step, "TRESUsageInMax"), (130, 400))
        self.assertEqual(gpu_use(site, step, "TRESUsageInMaxTask"), (1, 2))

        site.kill("n2")  # the step ends without its daemon
        for pid in pids:
            os.kill(pid, 9)
        site.start("n2")
        wait_use(site, step, (170, 750), "TRESUsageInTot", "sacct")
        self.assertEqual(gpu_use(site, step, "TRESUsageInMax", "sacct"), (130, 400))

    @unittest.skipIf("FLURM_DAEMONS" in os.environ, "slurmctld explains nothing")
    def test_the_report_after_the_end(self):
        with GpuSite(accounting=True, extra="JobAcctGatherFrequency=task=1\nMinJobAge=2") as site:
            jobs = {}
            for percent in (0, 30):
                job, (pid,) = site.start_step("--gres=gpu:2")
                self.gpus.use(0, pid, percent, 800 << 20)
                wait_use(site, job + ".0", (percent, 800 << 20))
                os.kill(pid, 9)
                site.end_jobs()
                jobs[job] = f"GPUs    {percent / 100} of 2 and 800 MiB at peak"
                self.assertIn(jobs[job], site.run("flurm", "explain", job))
            wait_for(lambda: not site.squeue("%i", "-tall"), 60, "the purge")
            for job, line in jobs.items():
                told = site.run("flurm", "explain", job)
                self.assertEqual((line in told, "No sample showed any use" in told), (True, "0.0" in line))

    def test_energy_of_the_steps_gpus(self):
        site, gpus = self.site, self.gpus
        for gpu in range(4):
            gpus.set("watts", gpu, 50 + gpu)
        wait_for(lambda: site.node("n1")["CurrentWatts"] == "206", 60, "the power of all GPUs")
        step = site.start_step("-wn1", "--gres=gpu:1")[0] + ".0"
        without = site.start_step("-wn1")[0] + ".0"
        self.assertEqual(site.usage(step, "TRESUsageOutTot")["energy"], "50")
        gpus.set("joules", 1, 7)
        gpus.set("joules", 0, 300)
        wait_for(lambda: site.usage(step)["energy"] == "300", 60, "the energy")
        site.kill("n1")
        gpus.set("joules", 0, 420)
        site.start("n1")
        wait_for(lambda: site.usage(step).get("energy") == "420", 60, "the energy used during the restart")
        self.assertEqual(site.usage(without)["energy"], "0")
        site.end_jobs()
        wait_for(lambda: site.run("sacct", "-nP", "-j", step, "-o", "ConsumedEnergyRaw") == "420\n", 60, "the record")


@unittest.skipIf("FLURM_DAEMONS" in os.environ, "slurmctld tracks no TRES without a database")
class Sampling(unittest.TestCase):
    def test_a_hung_driver_blocks_nothing(self):
        with Driver("nvml") as gpus, GpuSite(extra=MEASURED + "MessageTimeout=3") as site:
            self.assertFalse(has_helper(site))
            job, (pid,) = site.start_step("--gres=gpu:1")
            step = job + ".0"
            gpus.use(0, pid, 90, 600)
            wait_use(site, step, (90, 600))
            gpus.set("hang", 0, 1)
            wait_use(site, step, (None, None))
            self.assertEqual(gpu_use(site, step, "TRESUsageInMax"), (90, 600))
            gpus.set("no_utilization", 0, 1)
            self.assertEqual(site.run("srun", "--gres=gpu:1", "echo", "ran"), "ran\n")
            gpus.set("hang", 0, 0)
            wait_use(site, step, (None, 600))
            self.assertRegex(site.log("n1"), "noded.device_not_read .*not responding")
            site.end_jobs()
            wait_for(lambda: not has_helper(site), 60, "the release of the driver")

    def test_amd(self):
        with Driver("rsmi") as gpus, GpuSite("AutoDetect=rsmi", gpus=2, extra=(
                MEASURED + "AcctGatherEnergyType=acct_gather_energy/rsmi")) as site:
            gpus.set("watts", 0, 700)
            gpus.set("watts", 1, 50)
            job, (pid,) = site.start_step("--gres=gpu:2")
            gpus.use(0, pid, 35, 800)
            wait_use(site, job + ".0", (35, 800))
            self.assertEqual(site.usage(job + ".0", "TRESUsageOutTot")["energy"], "750")
            wait_for(lambda: int(site.usage(job + ".0")["energy"]) >= 750, 60, "energy from power")

    def test_amd_jobs_that_are_confined_to_one_gpu(self):
        with Driver("rsmi") as gpus, GpuSite("AutoDetect=rsmi", gpus=2, extra=MEASURED) as site:
            jobs = [site.start_step("--gres=gpu:1") for _ in range(2)]
            jobs.sort(key=lambda job: "IDX:1" in site.run("scontrol", "-d", "show", "job", job[0]))
            (idle, (first,)), (busy, (second,)) = jobs
            for is_rocm_6_0, memory in ((0, 800), (1, 900)):
                gpus.set("rocm_6_0", 0, is_rocm_6_0)
                gpus.use(0, first, 0, memory)
                gpus.use(1, second, 50, memory)
                wait_use(site, idle + ".0", (0, memory))
                wait_use(site, busy + ".0", (50, memory))
            gpus.set("no_utilization", 0, 1)
            wait_use(site, idle + ".0", (None, 900))
            self.assertEqual(gpu_use(site, busy + ".0"), (50, 900))

    def test_idle_gpus_are_reported(self):
        for driver, count in (("nvml", 4), ("rsmi", 2)):
            with self.subTest(driver), Driver(driver) as gpus, GpuSite(
                    "AutoDetect=" + driver, gpus=count, nodes=2, extra=MEASURED + "JobAcctGatherFrequency=1") as site:
                job, (pid,) = site.start_step("-wn1", "--gres=gpu:2")
                gpus.use(0, pid, 30, 800)
                site.run("salloc", "--no-shell", "-wn2", "--gres=gpu:2")
                wait_for(lambda: "1 of 2 allocated GPUs has been idle" in site.run("flurm", "explain", job), 60)
                self.assertRegex(site.run("flurm", "explain", job), "GPUs +0.3 of 2")
                scrape = ("curl", "-s", "--noproxy", "*", f"http://127.0.0.1:{site.http_port}/metrics")
                wait_for(lambda: 'idle_allocated_gpus{partition="debug"} 3' in site.run(*scrape), 60, "the metric")
                gpus.set("hang", 0, 1)
                wait_for(lambda: "idle" not in site.run("flurm", "explain", job), 60, "no claim without a measurement")

    def test_sampling_follows_a_reconfiguration(self):
        with Driver("nvml"), GpuSite(extra=MEASURED + "JobAcctGatherFrequency=3600") as site:
            job, _ = site.start_step("--gres=gpu:1")
            site.run("sed", "-i", "s/Frequency=3600/Frequency=1/", site.conf)
            site.run("scontrol", "reconfigure")
            wait_for(lambda: "has been idle" in site.run("flurm", "explain", job), 60, "ten samples")

    def test_disabled(self):
        with Driver("nvml"), GpuSite(extra=MEASURED + "JobAcctGatherParams=DisableGPUAcct") as site:
            job, _ = site.start_step("--gres=gpu:1")
            self.assertFalse(has_helper(site))
            self.assertEqual(gpu_use(site, job + ".0"), (None, None))


if __name__ == "__main__":
    main()
