"""A build without the optional features needs none of their libraries, runs jobs, and refuses what it cannot do."""

import glob
import os

from harness.cluster import ClusterTest, main
from harness.guest import SOURCE, tool

BIN = SOURCE + "/build/minimal/bin"


def setUpModule():
    tool("build", "--preset", "minimal", "programs")
    os.environ["FLURM_BIN"] = BIN


class Minimal(ClusterTest):
    nodes = 1

    def assert_refused(self, daemon, name, text, key, option):
        path = f"{self.c.work}/{name}"
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
            file.write(text)
        for program, *arguments in (("flurm", "config", "check"), (*daemon.split(), "-D", "-f")):
            done = self.c.try_run(f"{BIN}/{program}", *arguments, path)
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stdout + done.stderr, f"{key}: FLURM was built without .* -DFLURM_WITH_{option}=ON")

    def test_libraries_are_not_linked(self):
        self.assertNotRegex(self.c.try_run("ldd", *glob.glob(BIN + "/*")).stdout,
                            r"lib(rdkafka|lua|pmix|pam|soci|hdf5|freeipmi|ipmimonitoring)")

    def test_settings_of_slurm_conf(self):
        conf = self.c.read(self.c.conf)
        self.c.run("touch", "job_submit.lua", "burst_buffer.lua", "burst_buffer.conf")
        for daemon, key, value, option in (("flurmctld", "JobCompType", "jobcomp/kafka", "KAFKA"),
                                           ("flurmctld", "JobSubmitPlugins", "require_timelimit,lua", "LUA"),
                                           ("flurmctld", "BurstBufferType", "burst_buffer/lua", "LUA"),
                                           ("flurmnd -N n1", "MpiDefault", "pmix_v4", "PMIX"),
                                           ("flurmnd -N n1", "AcctGatherEnergyType", "acct_gather_energy/ipmi", "IPMI"),
                                           ("flurmnd -N n1", "AcctGatherProfileType", "acct_gather_profile/hdf5",
                                            "HDF5"),
                                           ("flurmnd -N n1", "UsePAM", "1", "PAM")):
            with self.subTest(key):
                self.assert_refused(daemon, "slurm.conf", f"{conf}{key}={value}\n", key, option)

    def test_database_servers(self):
        for kind in ("mysql", "pgsql"):
            self.assert_refused("flurmdbd", "slurmdbd.conf", f"StorageType=accounting_storage/{kind}\n", "StorageType",
                                "SQL_SERVERS")

    def test_a_pmix_step_fails_and_the_node_stays_usable(self):
        self.assertIn("not supported", self.c.refused("srun", "--mpi=pmix", "true"))
        self.assertIn("FLURM was built without PMIx", self.c.log("n1"))
        self.assertEqual(self.c.run("srun", "--mpi=pmi2", "echo", "ran"), "ran\n")


if __name__ == "__main__":
    main()
