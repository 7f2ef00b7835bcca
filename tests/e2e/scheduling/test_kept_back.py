"""What nodes keep from jobs (CoreSpecCount, CpuSpecList, MemSpecLimit) and how partitions place them (ExclusiveUser, LLN,
MaxCPUsPerNode, MaxMemPerCPU), on our controller and on Debian's with the same configuration: where each job runs, on which CPUs, or why it waits."""

from harness.cluster import main
from harness.compared import Placed, QUICK, SHAPE


# Jobs that are there together, submitted one after the other, some by nobody.
KEPT_CORES = """
-w n1 --exclusive
-w n1 -n6
-w n1 -n7
-w n1 -n1; -w n1 -n4; -w n1 -n1
-w n1 -n2 --ntasks-per-core=1
-w n1 --sockets-per-node=2 -n2 --ntasks-per-socket=1
-w n1 --sockets-per-node=2 --cores-per-socket=2
-w n1 -S2 -n1
-N3 --exclusive
-n18
-n19
"""
KEPT_MEMORY = """
-w n3 --mem=3000
-w n3 --mem=3001
-w n3 --mem=0
-w n3 -n1 --mem=2000; -w n3 -n1 --mem=1000; -w n3 -n1 --mem=1
-w n3 --exclusive --mem-per-cpu=500
-w n3 --exclusive --mem-per-cpu=501
"""
PLACED = """
-p alone -n1; -p alone -n1; nobody -p alone -n1; nobody -p alone -n1
-p alone -n1 -w n1; nobody -p alone -n1 -w n1; -p alone -n1 -w n1
-p alone -n1 -w n1; nobody -n1 -w n1
-n1 -w n1; nobody -p alone -n1 -w n1
-p spread -n1; -p spread -n1; -p spread -n1; -p spread -n1
-n4 -w n3; -p spread -n1; -p spread -n1; -n1
-p spread -n2 -N2; -p spread -n1
-p few -n2
-p few -n3
-p few -n6
-p few -n7
-p few -c2
-p few -c3
-p few -n1 -w n3; -p few -n1 -w n3; -p few -n1 -w n3; -n1 -w n3
-p few -n4 -N2; -p few -n1
-p few --exclusive
-p few --exclusive -w n3
-p few -n1; -p few -n2; -p few -n3
-p thin --mem-per-cpu=100
-p thin --mem-per-cpu=250
-p thin -n2 --mem-per-cpu=250
-p thin -n2 -c2 --mem-per-cpu=150
-p thin --hold --mem-per-cpu=250
-p thin --begin=now+1day -n2 --mem-per-cpu=250
"""


class CoresByNumber(Placed):
    extra = SHAPE + " CoreSpecCount=1\n" + QUICK

    def test_cores(self):
        self.nodes()
        self.compare(KEPT_CORES)


class CoresByName(Placed):
    extra = SHAPE + " CPUSpecList=2,3 MemSpecLimit=1000\n" + QUICK

    def test_cores_and_memory(self):
        self.nodes()
        self.compare(KEPT_CORES + KEPT_MEMORY)


class Partitions(Placed):
    extra = SHAPE + """
PartitionName=alone Nodes=ALL ExclusiveUser=YES
PartitionName=spread Nodes=ALL LLN=YES
PartitionName=few Nodes=ALL MaxCPUsPerNode=2
PartitionName=thin Nodes=ALL MaxMemPerCPU=100
""" + QUICK

    def test_places(self):
        self.compare(PLACED)


if __name__ == "__main__":
    main()
