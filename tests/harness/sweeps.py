"""What the tests of flurm rerun and flurm wait share."""

from harness.cgroups import allocate
from harness.cluster import wait_for

LIMITS_MEMORY = ("JobAcctGatherType=jobacct_gather/linux", "JobAcctGatherFrequency=1",
                 "JobAcctGatherParams=OverMemoryKill")


def needs_memory(mib):
    """A command that is killed for its memory, unless the job has that much."""
    return f"[ $SLURM_MEM_PER_NODE -ge {mib} ] || {allocate(mib + 30).replace('count=1', 'count=10000')}"


def flurm(c, *words, **options):
    return c.run(c.bin + "/flurm", *words, **options)


def refusal(c, *words, **options):
    return c.refused(c.bin + "/flurm", *words, **options)


def waited(c, *words, timeout=120, **options):
    """The exit status and the output of flurm wait."""
    done = c.try_run(c.bin + "/flurm", "wait", *words, timeout=timeout, **options)
    return done.returncode, (done.stdout + done.stderr).strip()


def wait_purged(c, job, left=0):
    """Until the queue has only so many records of the job or array."""
    wait_for(lambda: sum(each == [job] for each in c.squeue("%F", "-tall")) == left, 90, f"the purge of job {job}")
