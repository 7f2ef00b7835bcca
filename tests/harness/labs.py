"""A site whose labs have quotas, and borrow each other's idle GPUs."""

from typing import Any

from harness.cluster import wait_for
from harness.configured import WithAccounting

ANN, BOB = "daemon", "bin"
SLEEP = ("--wrap", "sleep 600")


class Labs(WithAccounting):
    """Two nodes with four CPUs and two GPUs each. Jobs in the default QOS, own, have two GPUs in all, and preempt those
    in borrow. Nobody may use the QOS closed."""

    def __init__(self, *lines: str, grace_s: int = 0, **options: Any) -> None:
        super().__init__("AccountingStorageEnforce=associations,limits,qos", "AccountingStorageTRES=gres/gpu",
                         "PreemptType=preempt/qos", "PreemptMode=REQUEUE", "KillWait=1", *lines,
                         **{"nodes": 2, "gpus": 2, **options})
        self.grace_s = grace_s

    def up(self) -> "Labs":
        super().up()
        wait_for(lambda: "gpu" in self.try_run("sacctmgr", "list", "tres").stdout, 60, "the TRES of GPUs")
        for words in (f"qos borrow GraceTime={self.grace_s}", "qos own Preempt=borrow GrpTRES=gres/gpu=2 Priority=9",
                      "qos closed", "account lab", f"user {ANN},{BOB} account=lab qos=own,borrow defaultqos=own"):
            self.sacctmgr("add", *words.split())
        wait_for(lambda: self.try_run("sbatch", "--test-only", *SLEEP, user=BOB).returncode == 0, 60, "the users")
        return self

    def start_job(self, *options: str, user: str = ANN) -> str:
        """Returns its ID when it is running."""
        job: str = self.submit("-t30", "-o/dev/null", *SLEEP, *options, user=user)
        self.wait_state(job, "RUNNING", seconds=60)
        return job

    def end_jobs(self) -> None:
        if jobs := sorted({line[0] for line in self.squeue("%F")}):
            self.try_run("scancel", *jobs)
        wait_for(lambda: not self.squeue("%i"), 90, "an empty queue")
