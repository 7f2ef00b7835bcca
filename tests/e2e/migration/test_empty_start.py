"""flurmctld without state of its own does not start over the unfinished jobs of a stopped slurmctld."""

import re
import shutil
import subprocess
import unittest
from pathlib import Path

from harness.cluster import wait_for
from harness.slurm_site import SlurmSite, main

REMEDIES = "'flurm migrate take-over'.* -c"


class StoppedSlurm(unittest.TestCase):
    def setUp(self):
        self.site = self.enterContext(SlurmSite(nodes=1))
        self.job = self.site.submit("--wrap", "echo started >started; " + self.site.gate("end"))
        self.site.wait_text("started", "started", seconds=60)
        self.job_state = Path(self.site.state_dir, "job_state")

    def finish_job(self):
        self.site.open_gate("end")
        self.assertEqual(self.site.wait_end(self.job, seconds=60)["JobState"], "COMPLETED")


class OneController(StoppedSlurm):
    def assert_refused(self, reason):
        self.assertRegex(self.site.refused("flurmctld"), f"{self.site.state_dir} {reason}.*{REMEDIES}")
        self.assertEqual(list(Path(self.site.dir, "flurm/ra").iterdir()), [])

    def test_the_advised_take_over_keeps_the_jobs(self):
        site = self.site
        held = site.submit("--hold")
        self.assertRegex(site.refused("flurmctld"), "is in use by slurmctld.*'flurm migrate take-over'")
        site.stop("slurmctld")
        for _ in range(2):
            self.assert_refused("has 2 unfinished Slurm jobs")
        site.migrate("take-over")

        # Slurm's files are stale from now on. They only matter to a controller that has lost its state.
        site.stop("flurmctld")
        shutil.rmtree(site.state_dir + "/flurm-migration")
        shutil.rmtree(site.state_dir + "/flurm-copy")
        self.assertIn("correct RaDataDir", site.refused(f"FLURM_RA_DATA_DIR={site.dir}/flurm/other", "flurmctld"))
        site.start("flurmctld")
        self.assertEqual(site.state(held), "PENDING")
        self.finish_job()

    def test_jobs_are_discarded_on_request(self):
        self.site.stop("slurmctld")
        self.assert_refused("has 1 unfinished Slurm job")
        for options in (["-c"], []):
            self.site.start("flurmctld", *options)
            self.assertEqual(self.site.squeue("%i"), [])
            self.site.stop("flurmctld")

    def test_the_state_of_an_earlier_trial_is_refused(self):
        site = self.site
        self.finish_job()
        site.stop("slurmctld")
        site.start("flurmctld")
        wait_for(Path(site.state_dir, "flurm-copy/flurm-log").exists, 20, "the copy")
        site.stop("flurmctld")
        site.start("slurmctld")
        held = site.submit("--hold")
        site.stop("slurmctld")
        for _ in range(2):  # with the data directory, and then with only its copy
            self.assertRegex(site.refused("flurmctld"), "slurmctld has run since.*" + REMEDIES)
            shutil.rmtree(site.dir + "/flurm/ra")
        site.migrate("take-over")
        self.assertEqual(site.squeue("%i"), [[held]])

    def test_only_the_backup_of_the_job_state_is_left(self):
        self.site.stop("slurmctld")
        self.job_state.rename(self.job_state.with_suffix(".old"))
        self.assert_refused("has 1 unfinished")

    def test_finished_jobs_allow_the_start_only_if_they_can_be_read(self):
        self.finish_job()
        self.site.stop("slurmctld")
        saved = self.job_state.read_bytes()
        header, tag, rest = saved.partition(b"PROTOCOL_VERSION\0")
        other_releases = [header + tag + protocol + rest[2:] for protocol in (b"\x20\0", b"\x7f\0")]
        for content in (b"", saved[:-3], *other_releases):
            self.job_state.write_bytes(content)
            self.assert_refused("may have unfinished Slurm jobs, but cannot be read")
        self.job_state.write_bytes(saved)
        for path in (self.job_state, self.job_state.parent):
            path.chmod(0)
            self.assert_refused("may have .*Permission denied")
            path.chmod(0o755)
        self.site.start("flurmctld")
        self.assertEqual(self.site.wait_end(self.site.submit(), seconds=60)["JobState"], "COMPLETED")


class SeveralControllers(StoppedSlurm):
    def setUp(self):
        super().setUp()
        self.site.stop("slurmctld")
        # Not earlier: slurmctld listens on all addresses, and would shut itself down as its own backup.
        conf = Path(self.site.conf)
        hosts = "".join(f"SlurmctldHost=c{index}(127.0.0.{index + 1})\n" for index in range(3))
        conf.write_text(re.sub(r"SlurmctldHost=.*\n", hosts, conf.read_text()))

    def start(self, index, *options, **popen):
        return self.site.spawn(f"FLURM_NODE_NAME=c{index}",
                               f"FLURM_RA_DATA_DIR={self.site.dir}/flurm/{index}/ra", "flurmctld", *options, **popen)

    def started(self):
        return self.site.log("slurmctld").count("ctld.started")

    def assert_refused(self, *indexes):
        for process in [self.start(index, stderr=subprocess.PIPE, text=True) for index in indexes]:
            self.assertRegex(process.communicate(timeout=60)[1], REMEDIES + " on every controller")
            self.assertEqual(process.returncode, 1)
        self.assertEqual(self.started(), 0)

    def test_bootstrap_needs_the_option_everywhere_and_joining_does_not(self):
        self.assert_refused(0, 1, 2)
        for index in (0, 1):
            self.start(index, "--systemd", "-c")
        self.assert_refused(2)
        third = self.start(2, "--systemd", "-c")
        wait_for(lambda: self.started() == 3, 60, "three controllers")

        third.terminate()
        third.wait(60)
        clearing = self.start(2, "-c", stderr=subprocess.PIPE, text=True)
        self.assertIn("-c would clear only one of 3 controllers", clearing.communicate(timeout=60)[1])
        shutil.rmtree(self.site.dir + "/flurm/2")
        self.start(2, "--systemd")
        wait_for(lambda: self.started() == 4, 60, "the controller with a new disk")


if __name__ == "__main__":
    main()
