"""Requests that are small when they are sent, and that ranges, tasks or components would multiply: the controller and
accounting stay small, and serve others meanwhile."""

from harness import bystander
from harness.accounted import Accounted
from harness.cluster import ClusterTest, main, wait_for
from harness.releases import with_oldest_release

PEAK_MIB = 300
REPEATS = "n[2" + ",2" * 60_000 + "]"


def script(*lines):
    return "#!/bin/sh\n" + "".join(f"#SBATCH {line}\n" for line in lines) + "true\n"


class Multiplied(ClusterTest):
    extra = "MaxArraySize=20001\nMaxJobCount=50000\n"

    @staticmethod
    def cluster_type(nodes, extra):
        return Accounted(nodes, extra, ours=True)

    def tearDown(self):
        super().tearDown()
        self.assertLess(self.c.peak_mib("flurmctld"), PEAK_MIB)

    def array(self, *lines, arguments=(), sbatch=("sbatch",)):
        """Of 400 tasks that wait."""
        path = self.c.work + "/array.sh"
        with open(path, "w") as file:
            file.write(script("--begin=now+1day", "--array=0-399", *lines))
        return self.c.run(*sbatch, "--parsable", path, *arguments).strip()

    def split(self, array):
        self.c.run("scontrol", "update", f"job={array}_[1-399]", "nice=1")

    def test_brackets_in_a_host_list(self):
        with bystander.is_served_meanwhile(self.c):
            for hosts in ("n" * 10_000 + "[1-65536]", "n" + "[1]" * 300_000):
                self.assertIn("Invalid node name", self.c.refused("sbatch", stdin=script("--exclude=" + hosts)))

    def test_texts_that_nobody_brings_so_long(self):
        self.c.run("scontrol", "update", "node=n1", "availablefeatures=a", "activefeatures=a")
        for line in ("--batch=a" + "&a" * 600, "--container=/" + "x" * 5000, "--cluster-constraint=" + "x" * 2000):
            with self.subTest(line[:20]):
                self.assertIn("too long", self.c.refused("sbatch", stdin=script("-Ca", line)))

    def test_a_node_that_is_named_again_and_again(self):
        with bystander.is_served_meanwhile(self.c):
            array = self.array("--exclude=" + REPEATS)
            self.split(array)
            self.assertEqual(self.c.job(array + "_7")["ExcNodeList"], "n2")
            self.c.run("scontrol", "update", "job=" + array, "excnodelist=" + REPEATS.replace("2", "1"))
            self.c.run("scontrol", "update", "job=" + array, "partition=debug")
            self.assertEqual(self.c.job(array + "_7")["ExcNodeList"], "n1")

    def test_a_long_command_line(self):
        names = [f"input-{number}.dat" for number in range(20_000)]
        old_sbatch = with_oldest_release("sbatch")  # only the jobs of 22.05 show their arguments
        with bystander.is_served_meanwhile(self.c):
            array = self.array(arguments=names, sbatch=old_sbatch)
            self.split(array)
            shown = self.c.run("squeue", "-h", "-j", array + "_7", "-o", "%o")
        self.assertRegex(shown, r"array.sh input-0.dat .* input-1000.dat .*\.\.\.\n$")
        recorded = wait_for(lambda: self.c.run("sacct", "-nPX", "-j", array + "_399", "-o", "submitline"))
        self.assertLess(len(recorded), 30_000)
        alone = self.c.run(*old_sbatch, "--parsable", "--array=0-1", self.c.work + "/array.sh", *names).strip()
        self.assertTrue(self.c.run("squeue", "-h", "-j", alone, "-o", "%o").endswith(names[-1] + "\n"))
        self.assertEqual(self.c.squeue("%o", "-j", self.array(arguments=names)), [[self.c.work + "/array.sh"]])

    def test_many_dependencies(self):
        first = self.c.submit("-H")
        many = "after" + "".join(f":{first}+{minutes}" for minutes in range(1, 10_000))
        with bystander.is_served_meanwhile(self.c):
            array = self.array("--dependency=" + many)
            self.assertIn("too long", self.c.refused("scontrol", "update", f"job={array}_[1-399]", "nice=1"))
            self.assertIn("too long", self.c.refused("scontrol", "requeue", f"{array}_[1-399]"))
            corresponding = script("--array=0-399", f"--dependency=aftercorr:{array},{many}")
            self.assertIn("too long", self.c.refused("sbatch", stdin=corresponding))
            self.c.run("scontrol", "update", f"job={array}_7", "nice=1")
            self.c.run("scontrol", "update", "job=" + array, "dependency=")
            self.split(array)
            self.assertIn("too long", self.c.refused("scontrol", "update", "job=" + array, "dependency=" + many))
        self.assertIn("9999 dependencies for each of 400 job records exceed the total limit of 1000000",
                      self.c.log("flurmctld"))

    def test_tasks_in_many_ranges(self):
        array = self.c.submit("-H", "--array=0-20000:3,1-20000:3")
        with bystander.is_served_meanwhile(self.c):
            self.assertIn("too long", self.c.refused("scontrol", "update", f"job={array}_[1-20000]", "nice=1"))
            self.c.run("scontrol", "update", f"job={array}_[1-100]", "nice=1")

    def test_components_of_a_heterogeneous_job(self):
        def components(line):
            return script(*[line, "hetjob"] * 127, line)

        with bystander.is_served_meanwhile(self.c):
            self.assertIn("too long", self.c.refused("sbatch", stdin=components("-w " + "x" * 30_000)))
            self.c.run("sbatch", stdin=components("-H -x n[2" + ",2" * 15_000 + "]"))
            self.c.run("sbatch", stdin=components("-H") + "#" * 4_000_000 + "\n")

    def test_a_long_list_of_accounts(self):
        accounts = ",".join(f"x{number}" for number in range(15_000))
        with bystander.is_served_meanwhile(self.c):
            self.assertEqual(self.c.run("sacct", "-n", "-A", accounts, timeout=20), "")


if __name__ == "__main__":
    main()
