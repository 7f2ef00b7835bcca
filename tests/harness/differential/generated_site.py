"""A cluster of Slurm's or FLURM's daemons for a generated configuration."""

import pathlib
import re
import subprocess

from harness.cluster import wait_for
from harness.side_by_side import DAEMONS, SideBySide

PROBE = pathlib.Path(__file__).with_name("probe")
USER = "daemon"  # scancel 26.05 does not accept "nobody"
# The node's Gres=, and gres.conf.
GRES = {
    "gpus": ("gpu:4", "Name=gpu File={gpu}[0-3]"),
    "sockets": ("gpu:4", "Name=gpu File={gpu}[0-1] Cores={first}\nName=gpu File={gpu}[2-3] Cores={second}"),
    "typed": ("gpu:big:2,gpu:small:2", "Name=gpu Type=big File={gpu}[0-1]\nName=gpu Type=small File={gpu}[2-3]"),
    "shards": ("gpu:4,shard:16", "Name=gpu File={gpu}[0-3]\nName=shard Count=16"),
}
# Backfill and the recalculation of priorities are off, because their results depend on timing.
COMMON = """SchedulerType=sched/builtin
SchedulerParameters=batch_sched_delay=0,sched_interval=1,sched_min_interval=0
PriorityType=priority/multifactor
PriorityWeightJobSize=1000
PriorityCalcPeriod=365-0
JobAcctGatherType=jobacct_gather/none
MessageTimeout=60
FirstJobId=770001
Licenses=solver:4
Prolog={work}/hook
Epilog={work}/hook
PrologSlurmctld={work}/hook
EpilogSlurmctld={work}/hook
PartitionName=small Nodes=n[2-3] MaxTime=30 PriorityTier=2
"""
ACCOUNTING = """AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost=127.0.0.1
AccountingStoragePass={dir}/munge/socket
AccountingStorageEnforce=limits,qos
AccountingStoreFlags=job_comment
"""


class Site(SideBySide):
    """`daemons`: a key of DAEMONS."""

    def __init__(self, release, daemons, config):
        super().__init__(release, *DAEMONS[daemons], gpus=0,
                         accounting=config.accounting and DAEMONS[daemons][0] == "slurmctld")
        self.config = config
        self.seen = pathlib.Path(self.work, "seen")
        lines = [*config.lines, " ".join(["PartitionName=main Nodes=ALL Default=YES", *config.partition])]
        if not config.shape:
            lines.append("TaskPlugin=task/affinity")
        if config.gres:
            lines.append("GresTypes=gpu" + ",shard" * (config.gres == "shards"))
        if config.accounting:
            lines.append(f"{ACCOUNTING}AccountingStoragePort={self.dbd_port}")
            lines += ["AccountingStorageTRES=gres/gpu"] * bool(config.gres)
        self.extra = COMMON + "\n".join(lines)

    def hardware(self):
        gres = f" Gres={GRES[self.config.gres][0]}" if self.config.gres else ""
        if not self.config.shape:
            return re.search(r"CPUs=.*ThreadsPerCore=\d+", self.run("slurmd", "-C"))[0] + gres
        return "Sockets={} CoresPerSocket={} ThreadsPerCore={}".format(*self.config.shape) + gres

    def machines(self):
        return re.sub("(NodeName=n[23])", r"\1 Features=fast", super().machines())

    def configure(self):
        super().configure()
        if "DefMemPerNode" in self.extra:
            self.write("slurm.conf", pathlib.Path(self.conf).read_text().replace("DefMemPerCPU=100\n", ""))
        for name in ("job", "task", "hook"):
            # Written by a child: another thread's fork would keep our descriptor open, and exec would fail.
            subprocess.run(["install", "/dev/stdin", f"{self.work}/{name}"], check=True, text=True,
                           input=PROBE.read_text().replace("@SEEN@", str(self.seen)))
        if self.config.gres:
            self.configure_gres()
        if self.config.accounting and not self.database:
            self.start_sqlite_dbd()

    def configure_gres(self):
        for number, device in enumerate(("null", "zero", "full", "random")):
            pathlib.Path(self.dir, f"gpu{number}").symlink_to("/dev/" + device)
        cores = self.config.shape[1] if self.config.shape else 1
        self.write("gres.conf", GRES[self.config.gres][1].format(
            gpu=self.dir + "/gpu", first=f"0-{cores - 1}", second=f"{cores}-{2 * cores - 1}") + "\n")

    def up(self):
        super().up()
        if self.config.accounting:
            wait_for(lambda: "127.0.0.1" in self.run("sacctmgr", "-n", "list", "cluster"), 60, "the registration")
            if self.config.qos:
                self.run("sacctmgr", "-i", "modify", "qos", "normal", "set", *self.config.qos)
            self.run("sacctmgr", "-i", "add", "account", "lab")
            self.run("sacctmgr", "-i", "add", "user", USER, "account=lab")
            wait_for(lambda: "DefAccount=lab" in self.run("scontrol", "show", "assoc_mgr"), 60, "the new user")
        return self
