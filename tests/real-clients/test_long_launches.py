"""What a launch brings to a node, as long as the kernel lets it be and for many tasks: the step runs or is refused,
and the node's daemon serves others meanwhile."""

import bystander
from cluster import ClusterTest, main

MANY_TASKS = ("srun", "-wn1", "-O", "-n100")


class LongLaunches(ClusterTest):
    nodes = 1
    extra = "TaskPlugin=task/affinity\n"

    def test_many_variables(self):
        variables = {f"V{number}": "x" for number in range(15_000)}  # srun itself takes the square of their number
        with bystander.is_served_meanwhile(self.c):
            printed = self.c.run("srun", "-n2", "/usr/bin/env", env=variables).splitlines()
            self.assertEqual(sum(line.startswith("V") and line.endswith("=x") for line in printed), 30_000)
            self.c.run("sbatch", "--wait", "-o/dev/null", stdin="#!/usr/bin/env true\n", env=variables)

    def test_more_variables_than_a_job_may_have(self):
        variables = {f"V{number}": "" for number in range(70_000)}
        self.assertIn("too long", self.c.refused("sbatch", "--wrap=true", env=variables))

    def test_a_variable_that_names_many_nodes(self):
        named = {"SLURM_ARBITRARY_NODELIST": "x[1-65000],x1"}
        with bystander.is_served_meanwhile(self.c):
            self.c.run("sbatch", "--wait", "--array=1-10", "-oeach", "--wrap=echo $SLURM_TASKS_PER_NODE", env=named)
        with open(self.c.work + "/each") as file:
            self.assertEqual(file.readline(), "2,1(x64999)\n")

    def test_many_arguments_for_many_tasks(self):
        names = [f"input-{number}.dat" for number in range(40_000)]
        with bystander.is_served_meanwhile(self.c):
            printed = self.c.run(*MANY_TASKS, "sh", "-c", 'echo $# $1 "${40000}"', "sh", *names)
        self.assertEqual(printed.splitlines(), ["40000 input-0.dat input-39999.dat"] * 100)
        self.assertLess(self.c.peak_mib("n1"), 200)

    def test_a_long_name_many_times_in_the_name_of_the_output(self):
        with bystander.is_served_meanwhile(self.c):
            said = self.c.refused(*MANY_TASKS, "-J", "x" * 1000, "-o", "%t" + "%x" * 2000, "true")
            self.assertRegex(said, r"--output of \d+ bytes, at most 4096")
        self.assertLess(self.c.peak_mib("n1"), 200)

    def test_long_lists_of_bindings(self):
        with bystander.is_served_meanwhile(self.c):
            self.c.run(*MANY_TASKS, "--cpu-bind=mask_cpu:0*30000", "--mem-bind=map_mem:0*60000", "true")
            in_a_job = ("salloc", "-Q", *MANY_TASKS)  # where no controller sees the list
            said = self.c.refused(*in_a_job, "--mem-bind=map_mem:0*70000", "true")
            self.assertRegex(said, r"--mem-bind of \d+ bytes, at most 131072")


if __name__ == "__main__":
    main()
