"""A one-node site in a booted guest, configured for production: systemd, cgroup v2, two stand-in GPUs, accounting."""

import shlex
import time
import unittest

from harness.cgroups import PRODUCTION
from harness.cluster import wait_for
from harness.guest import Guest

SLURM_CONF = """\
ClusterName=cluster
SlurmctldHost=guest
SlurmUser=slurm
SlurmdSpoolDir=/var/lib/slurm/slurmd
SlurmdLogFile=/var/log/slurm/slurmd.log
MessageTimeout=60
KillWait=5
ReturnToService=2
ProctrackType=proctrack/cgroup
TaskPlugin=task/cgroup,task/affinity
JobAcctGatherType=jobacct_gather/cgroup
PrologFlags=Contain
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
DefMemPerCPU=100
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageTRES=gres/gpu
GresTypes=gpu
NodeName=guest Sockets=1 CoresPerSocket=3 RealMemory=1500 MemSpecLimit=300 Gres=gpu:2
PartitionName=main Nodes=ALL Default=YES
"""
SLURMDBD_CONF = """\
DbdHost=localhost
SlurmUser=slurm
StorageType=accounting_storage/sqlite
StorageLoc=/var/lib/slurm/accounting/accounting.sqlite
"""
SCOPE = "/system.slice/slurmstepd.scope"


class BootedTest(unittest.TestCase):
    """The tests of a class share the guest. Jobs are alice's."""

    @classmethod
    def setUpClass(cls):
        cls.guest = guest = cls.enterClassContext(Guest(smp="sockets=1,cores=3"))
        guest.write("/etc/slurm/slurm.conf", SLURM_CONF)
        guest.write("/etc/slurm/slurmdbd.conf", SLURMDBD_CONF, 0o600)
        guest.write("/etc/slurm/gres.conf", "Name=gpu File=/dev/nvidia[0-1]\n")
        # The numbers of /dev/full and /dev/kmsg, which can be opened and which no job needs.
        guest.write("/etc/tmpfiles.d/gpus.conf", "c /dev/nvidia0 666 - - - 1:7\nc /dev/nvidia1 666 - - - 1:11\n")
        cls.write_cgroup_conf()
        guest.run("systemd-tmpfiles --create gpus.conf; useradd -m -s /bin/bash alice\n"
                  "chown slurm /etc/slurm/slurmdbd.conf; install -d -o slurm /var/lib/slurm/accounting")
        guest.install()

    @classmethod
    def write_cgroup_conf(cls, settings=""):
        """Emulation is slow, so systemd gets more time."""
        lines = f"{PRODUCTION} SystemdTimeout=30000 {settings}".split()
        cls.guest.write("/etc/slurm/cgroup.conf", "\n".join(lines) + "\n")

    def tearDown(self):
        self.cancel_all()

    def cancel_all(self):
        self.root("scancel -u alice")
        self.wait('[ -z "$(squeue -h)" ]')

    def root(self, script):
        return self.guest.run(script).strip()

    def alice(self, script, **options):
        return self.guest.run(script, user="alice", **options).strip()

    def wait(self, script):
        """Waits until the script succeeds."""
        try:
            wait_for(lambda: self.guest.try_run(script).returncode == 0 or time.sleep(0.5), 180, script)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.root('tail -20 /var/log/slurm/slurmd.log; sinfo -R')}") from None

    def wait_state(self, job, state):
        self.wait(f"scontrol show job {job} | grep -q JobState={state}")

    def start(self, options="", before=":", after=":"):
        """Starts a job that runs `before`, waits for resume(), and runs `after`. Returns its ID and its cgroup."""
        script = f"{before}; f=~/$SLURM_JOB_ID; mkfifo $f.go; cat /proc/self/cgroup >$f.cgroup; read x <$f.go; {after}"
        job = self.alice(f"sbatch --parsable -o %j.out {options} --wrap {shlex.quote(script)}")
        self.wait(f"[ -s ~alice/{job}.cgroup ]")
        return job, self.root(f"cut -d: -f3 ~alice/{job}.cgroup")

    def resume(self, job, state="COMPLETED"):
        """Returns the job's output."""
        self.alice(f"echo >{job}.go", timeout=60)
        self.wait_state(job, state)
        return self.alice(f"cat {job}.out")
