"""acct_gather_profile/hdf5: Slurm's sh5util merges and extracts the files. Node counters are simulated in /sys."""

import csv
import os
import pathlib
import re
import time
import unittest

from harness.cluster import wait_for
from harness.side_by_side import SideBySide
from harness.slurm_site import RELEASE, main

CONF = """JobAcctGatherType=jobacct_gather/linux
JobAcctGatherFrequency=task=1,network=1,filesystem=1
DebugFlags=Interconnect
AcctGatherProfileType=acct_gather_profile/hdf5
AcctGatherEnergyType=acct_gather_energy/rapl
AcctGatherFilesystemType=acct_gather_filesystem/lustre
AcctGatherInterconnectType=acct_gather_interconnect/ofed,acct_gather_interconnect/sysfs"""
GATHER = "ProfileHDF5Dir={work}/profiles\nProfileHDF5Default=task\nInfinibandOFEDPort=2\nSysfsInterfaces=hsn0\n"
# Sets every counter to a multiple of $1.
COUNT = r"""
put() { mkdir -p ${1%/*}; printf "$2\n" >$1.new; mv $1.new $1; }
mib=$(($1 << 20))
put /sys/kernel/debug/lustre/llite/scratch-ffff/stats "snapshot_time 1.5 secs.nsecs
read_bytes $1 samples [bytes] 1 9 $((2 * mib)) 81
write_bytes $(($1 * 3)) samples [bytes] 1 9 $((4 * mib)) 81"
put /sys/class/infiniband/mlx5_0/ports/1/counters/port_rcv_data $mib
put /sys/class/infiniband/mlx5_0/ports/2/counters/port_rcv_data $mib
put /sys/class/infiniband/mlx5_0/ports/2/counters/port_xmit_packets $(($1 * 7))
put /sys/class/net/hsn0/statistics/rx_packets $(($1 * 5))
put /sys/class/net/hsn0/statistics/tx_bytes $((6 * mib))
put /sys/class/powercap/intel-rapl:0/name package-0
put /sys/class/powercap/intel-rapl:0/max_energy_range_uj 262143328850
put /sys/class/powercap/intel-rapl:0/energy_uj $((mib * 100))
"""


class Profiled(SideBySide):
    def configure(self):
        self.write("acct_gather.conf", GATHER)
        for directory in ("/sys/class", "/sys/kernel"):
            self.run("mount", "-t", "tmpfs", "none", directory)
        self.run("sh", "-c", COUNT, "count", "100")
        super().configure()
        # For sh5util: Debian's Slurm has no ofed plugin.
        os.makedirs(self.dir + "/etc/client")
        self.write("client/slurm.conf", re.sub(r"AcctGather[EFI]\w+Type.*", "", pathlib.Path(self.conf).read_text()))
        self.write("client/acct_gather.conf", GATHER.partition("Infiniband")[0])

    def sh5util(self, *options, user):
        self.run("sh5util", *options, user=user, env={"SLURM_CONF": self.dir + "/etc/client/slurm.conf"})

    def extract(self, job, series, user=None):
        if not os.path.exists(f"{self.work}/job_{job}.h5"):
            self.sh5util("-j", str(job), user=user)
        self.sh5util("-j", str(job), "-E", "-l", "Node:TimeSeries", "-s", series, user=user)
        return list(csv.DictReader(self.read(f"extract_{job}.csv").splitlines()))

    def srun(self, script, *options, user=None):
        return self.run("srun", *options, "sh", "-c", script + "\necho $SLURM_JOB_ID", user=user).split()[-1]


def totals(rows, *items):
    return [sum(float(row[item]) for row in rows) for item in items]


class Hdf5(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(Profiled(RELEASE, nodes=2, gpus=0, extra=CONF))

    def test_sh5util_merges_and_extracts(self):
        job = self.c.srun("sleep 2; head -c 3M /dev/zero >/dev/null; sleep 2", "-N2", "-n3", "--profile=task",
                          user="daemon")
        directory = pathlib.Path(self.c.work, "profiles/daemon")
        self.assertEqual(directory.stat().st_mode & 0o777, 0o700)
        self.assertEqual({each.name: each.owner() for each in directory.iterdir()},
                         {f"{job}_0_n1.h5": "daemon", f"{job}_0_n2.h5": "daemon"})
        rows = self.c.extract(job, "Tasks", user="daemon")
        self.assertEqual({(row["Node"], row["Series"]) for row in rows}, {("n1", "0"), ("n1", "1"), ("n2", "2")})
        self.assertAlmostEqual(totals(rows, "WriteMB")[0], 9, delta=0.1)
        self.assertGreater(totals(rows, "RSS")[0], 0)

    def test_a_batch_job_with_the_default(self):
        job = self.c.submit(script="srun --profile=none true")
        self.c.wait_end(job)
        self.assertEqual({row["Step"] for row in self.c.extract(job, "Tasks")}, {"batch"})

    def test_node_series(self):
        job = self.c.srun(f"sleep 2; set 110\n{COUNT}\nsleep 2", "--profile=all", "--acctg-freq=task=1,energy=1")
        self.assertEqual(totals(self.c.extract(job, "Filesystem"), "Reads", "ReadMB", "Writes", "WriteMB"),
                         [10, 20, 30, 40])
        self.assertEqual(totals(self.c.extract(job, "Network"), "InMB", "PacketsIn", "OutMB", "PacketsOut"),
                         [40, 50, 60, 70])
        self.assertRegex(self.c.log("n1") + self.c.log("n2"), f"noded.network_counters .*hsn0.* bytes_out={660 << 20}")
        self.assertGreater(totals(self.c.extract(job, "Energy"), "Power")[0], 0)

    def test_a_restarted_daemon_appends(self):
        job = self.c.submit("-wn2", script=self.c.gate("restart"))
        wait_for(pathlib.Path(self.c.work, f"profiles/root/{job}_batch_n2.h5").exists, 90, "the first batch")
        self.c.exchange("n2", "flurmnd")
        restarted = int(time.time())
        self.c.open_gate("restart")
        self.c.wait_end(job)
        times = [int(row["EpochTime"]) for row in self.c.extract(job, "Tasks")]
        self.assertLess(times[0], restarted - 10)
        self.assertGreaterEqual(times[-1], restarted)

    def test_a_series_without_an_interval_warns(self):
        self.assertIn("--acctg-freq=energy=", self.c.try_run("srun", "--profile=energy", "true").stderr)

    def test_files_are_written_with_the_users_permissions(self):
        protected = pathlib.Path(self.c.work, "protected")
        protected.write_text("kept")
        self.c.srun("true", user="bin")
        self.c.srun(f"ln -s {protected} profiles/bin/${{SLURM_JOB_ID}}_0_n1.h5", "-wn1", user="bin")
        self.assertEqual(protected.read_text(), "kept")
        wait_for(lambda: "noded.profile_lost" in self.c.log("n1"), what="the error")

    def test_another_users_directory_is_not_used(self):
        profiles = pathlib.Path(self.c.work, "profiles")
        profiles.mkdir(exist_ok=True)
        profiles.chmod(0o1777)
        self.addCleanup(profiles.chmod, 0o755)
        self.c.run("mkdir", "-m777", "profiles/games", "elsewhere", user="daemon")
        self.c.run("ln", "-s", "../elsewhere", "profiles/man", user="daemon")
        for user, directory in (("games", profiles / "games"), ("man", profiles.parent / "elsewhere")):
            self.c.srun("true", "-wn2", user=user)
            wait_for(lambda: f"profiles/{user} is owned by UID" in self.c.log("n2") or os.listdir(directory))
            self.assertEqual(os.listdir(directory), [])


if __name__ == "__main__":
    main()
