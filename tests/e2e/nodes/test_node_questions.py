"""What scontrol asks a node's daemon."""

import re

from harness.cluster import ClusterTest, main


class NodeQuestions(ClusterTest):
    nodes = 1

    def test_the_job_of_a_process(self):
        job = self.c.submit("-t5", "-o", "out", "--wrap", "scontrol pidinfo $$; scontrol pidinfo 1")
        self.c.wait_end(job, 60)
        self.assertRegex(self.c.read("out"), rf"(?s)^Slurm JobId={job} ends at .*Failed to locate job")

    def test_the_hardware_is_the_measured_one(self):
        measured = re.search(r"CPUs=(\d+)", self.c.run(self.c.bin + "/flurmnd", "-C"))[1]
        self.assertRegex(self.c.run("srun", "scontrol", "show", "slurmd"), rf"Actual CPUs += {measured}\n")


if __name__ == "__main__":
    main()
