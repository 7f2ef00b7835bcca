"""Trackable resources of jobs, nodes and partitions: what is billed for them (TRESBillingWeights) and what priority they give
(PriorityWeightTRES). What Debian's slurmctld and slurmdbd say is kept in accounting.tres.expected (see test_accounting.py)."""

import json
import re

from harness.accounted import Accounted, AsSlurmdbd
from harness.cluster import main, wait_for
from harness.compared import GRES_CONF

EXTRA = """GresTypes=gpu,net
AccountingStorageTRES=gres/gpu,gres/gpu:tesla,license/lic
PriorityType=priority/multifactor
PriorityWeightTRES=CPU=1000,Mem=2000,GRES/gpu=3000,License/lic=500,Billing=100,Node=10
NodeName=DEFAULT CPUs=8 Sockets=2 CoresPerSocket=2 ThreadsPerCore=2 RealMemory=4096 TmpDisk=1000 Gres=gpu:tesla:2,net:4
PartitionName=debug Nodes=ALL Default=YES MaxTime=INFINITE State=UP
PartitionName=priced Nodes=n[1-2] TRESBillingWeights="CPU=1.5,Mem=2.25G,GRES/gpu=2.1,License/lic=3"
PartitionName=cheap Nodes=n1 TRESBillingWeights="CPU=0.25"
Licenses=lic:4,other:2
"""
JOBS = ("-n1", "-n3 --mem=1000", "-N2 --gpus-per-node=1 --mem=500", "-n1 --gpus=2 -L lic:2 --exclusive", "-n2 --gpus=1 --mem-per-gpu=700",
        "-n1 --mem=0")


class Billed(AsSlurmdbd):
    flags, partitions = "", ("debug", "priced", "cheap")

    def test_as_slurm_says(self):
        with Tracked(2, extra=EXTRA + self.flags, ours=True) as c:
            self.compare("tres" + self.flags.strip().lower().replace("priorityflags=", "."), self.told(c))

    def told(self, c):
        text = "".join(f"== {what}\n{self.configured(c, what)}" for what in ("node", "partition"))
        asked = [(partition, job) for partition in self.partitions for job in JOBS if partition != "cheap" or "-N2" not in job]
        for partition, job in asked:
            number = c.submit("-p", partition, *job.split(), "-o", "/dev/null", "--wrap", "sleep 300")
            c.wait_state(number, "RUNNING")
            shown = next(each for each in json.loads(c.run("squeue", "--json"))["jobs"] if each["job_id"] == int(number))
            text += f"== {partition} {job}\nbillable={shown['billable_tres']['number']}\nasked {shown['tres_req_str']}\ngot {shown['tres_alloc_str']}\n"
            text += "".join(line.strip() + "\n" for line in c.run("scontrol", "show", "node", "n1").splitlines() if "AllocTRES" in line)
            c.run("scancel", number)
            wait_for(lambda: not c.squeue("%A"), 30, "the end of the job")
        c.run("scontrol", "update", "node=n[1-2]", "state=drain", "reason=jobs shall wait")
        waiting = [c.submit("-p", partition, *job.split(), "-o", "/dev/null", "--wrap", "true") for partition, job in asked]
        wait_for(lambda: len(c.run("sprio", "-h", "-o", "%i").split()) == len(waiting), 30, "priorities")
        for line in c.run("sprio", "-h", "-o", "%i|%r|%Y|%T").splitlines():
            text += re.sub(r"^ *\d+ *\|", "== priority\n", line) + "\n"
        wait_for(lambda: len(c.sacct("-a", "-X", "-S", "now-1hour")) == 2 * len(waiting), 30, "the records")
        rows = sorted(c.sacct("-a", "-X", "-S", "now-1hour", form="JobIDRaw,Partition,ReqTRES,AllocTRES"), key=lambda row: int(row["JobIDRaw"]))
        return text + "".join(f"== record\n{row['Partition']} {row['ReqTRES']} {row['AllocTRES']}\n" for row in rows)

    def configured(self, c, what):
        lines = c.run("scontrol", "show", what).splitlines()
        return "".join(line.strip() + "\n" for line in lines if re.match(r" +(CfgTRES|TRES|TRESBillingWeights)=", line))


class Dearest(Billed):
    flags, partitions = "PriorityFlags=MAX_TRES\n", ("priced",)


class Tracked(Accounted):
    def local_up(self):
        with open(self.dir + "/etc/gres.conf", "w") as file:
            file.write(GRES_CONF)
        return super().local_up()


if __name__ == "__main__":
    main()
