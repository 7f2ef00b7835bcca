"""Where jobs and their scripts go, and how nodes are named and shown: the same as with Debian's daemons."""

import itertools
import re

from harness.cluster import main, wait_for
from harness.compared import Compared

GPU_OPTIONS = """--gpus=4 -N2-3
--gpus=9 -N2-3
--gpus=4 --gpus-per-task=1
--gpus=4 --gpus-per-task=2
--gpus=4 --gpus-per-task=1 -N2-3
--gpus=4 --cpus-per-gpu=2 -N2-3
--gpus=4 --gpus-per-socket=2 --sockets-per-node=1
--gpus-per-node=2 --gpus-per-task=1 -N2
--ntasks-per-gpu=2 -n1""".splitlines()
# Each alone and each pair, in each size.
GPUS = ("--gpus=4", "--gpus=3", "--gpus-per-node=2", "--gpus-per-task=1", "--gpus-per-task=2",
        "--gpus-per-socket=2 --sockets-per-node=1", "--gpus-per-socket=1 --sockets-per-node=2", "--ntasks-per-gpu=2",
        "--cpus-per-gpu=2", "--mem-per-gpu=100", "--gres=gpu:2")
SIZES = ("", "-n1", "-n4", "-N2", "-N2-3", "-N2 -n4", "--ntasks-per-node=2")
PAIRS = [f"{a} {b}" for a, b in itertools.combinations(GPUS, 2) if a.split("=")[0] != b.split("=")[0]]
GPU_OPTIONS += [f"{gpus} {size}".strip() for gpus in (*GPUS, *PAIRS) for size in SIZES]
# Our CPUs and nodes where Slurm 24.11 has others (docs/reference/differences.md).
SOCKET = "--gpus-per-socket=2 --sockets-per-node=1"
OURS = {
    # It rejects these, although an allocation satisfies all their options.
    "--gpus-per-node=2 --gpus-per-task=1 -N2": (4, "n[1-2]"),
    "--gpus-per-task=1 --gres=gpu:2 -N2": (4, "n[1-2]"),
    f"--gpus-per-task=1 {SOCKET} -N2": (2, "n[1-2]"),
    "--gpus-per-task=1 --gpus-per-socket=1 --sockets-per-node=2 -n4": (4, "n[1-2]"),
    f"--gpus-per-task=2 {SOCKET} -n4": (4, "n[1-2]"),
    **{f"--gpus=3 --ntasks-per-gpu=2 {size}": (6, "n[1-2]") for size in ("-N2", "-N2 -n4")},
    # It allocates more than two CPUs for each GPU.
    **{f"--gpus={gpus} --cpus-per-gpu=2 {size}": (2 * gpus, "n[1-2]")
       for gpus in (3, 4) for size in ("-N2", "-N2-3", "-N2 -n4")},
    "--gpus-per-task=1 --cpus-per-gpu=2 -N2 -n4": (8, "n[1-2]"),
    **{f"{SOCKET} --cpus-per-gpu=2{size}": (4, "n1") for size in ("", " -n1", " -n4", " --ntasks-per-node=2")},
    **{f"{SOCKET} --cpus-per-gpu=2 {size}": (8, "n[1-2]") for size in ("-N2", "-N2 -n4")},
    f"{SOCKET} --cpus-per-gpu=2 -N2-3": (12, "n[1-3]"),
    # It allocates CPUs only for the tasks of two of the three nodes.
    "--gpus-per-node=2 --ntasks-per-gpu=2 -N2-3": (12, "n[1-3]"),
    "--ntasks-per-gpu=2 --gres=gpu:2 -N2-3": (12, "n[1-3]"),
}
# These have more nodes than tasks. 24.11 rejects them too, but our message is that of 26.05.
TOO_FEW_TASKS = "--gpus=4 --gpus-per-node=2 -n1", "--gpus=4 --gres=gpu:2 -n1"


class Placement(Compared):
    extra = ("GresTypes=gpu\nNodeName=DEFAULT CPUs=8 Sockets=2 CoresPerSocket=4 Gres=gpu:4\n"
             "SchedulerParameters=batch_sched_delay=0,bf_interval=1\nMaxNodeCount=9\n")
    gres = "".join(f"Name=gpu File=/dev/{name} Cores={cores}\n"
                   for name, cores in (("null", "0-3"), ("zero", "0-3"), ("full", "4-7"), ("random", "4-7")))

    def test_gpu_options_together(self):
        def given(c, options):
            said = c.try_run("sbatch", "--test-only", *options.split(), "--wrap", "true").stderr
            return re.findall(r"using \d+ processors on nodes \S+", said) or said

        for options in GPU_OPTIONS:
            ours, theirs = (given(c, options) for c in self.both)
            if options in OURS:
                theirs = ["using %d processors on nodes %s" % OURS[options]]
            elif options in TOO_FEW_TASKS:
                theirs = "allocation failure: Task count specification invalid\n"
            self.same(options, ours, theirs)

    def test_batch_features_and_overcommit(self):
        for c in self.both:
            for name, feature in (("n1", "a"), ("n2", "b"), ("n3", "c")):
                c.run("scontrol", "update", f"nodename={name}", f"features={feature}", f"activefeatures={feature}")
            for batch, more, expected in (("b", ["-O"], "n2 1\n"), ("b&c", [], "n1\n"), ("c|b", [], "n2\n")):
                job = c.submit("-N3", "-C", "a|b|c", f"--batch={batch}", *more, "-o", "%j",
                               script="echo $SLURMD_NODENAME $SLURM_OVERCOMMIT; srun true")
                self.assertEqual(("COMPLETED", expected), (c.wait_end(job)["JobState"], c.read(job)))
        for options in (["--batch=a"], ["-C", "a", "--batch=b"], ["-C", "a", "--batch=a&none"]):
            self.same(options, *(c.refused("sbatch", *options, "--wrap", "true") for c in self.both))

    def test_nodes_by_their_host_names(self):
        for c in self.both:
            c.run("scontrol", "create", "nodename=d1", "nodehostname=host1", "nodeaddr=127.0.0.1", "state=future")
            c.run("scontrol", "update", "nodename=host1", "comment=found")
            self.assertIn("Comment=found", c.run("scontrol", "-F", "show", "node", "d1"))
            c.run("scontrol", "delete", "nodename=host1")
            self.assertNotIn("NodeName=d1", c.run("scontrol", "-F", "show", "node"))

    def test_idle_nodes_that_are_planned(self):
        for c in self.both:
            def states():
                return c.run("sinfo", "-hN", "-o", "%T").split()

            c.wait_state(c.submit("-w", "n1", "--exclusive", "-t5", "--wrap", "sleep 1000"), "RUNNING")
            job = c.submit("-N3", "-t5")
            wait_for(lambda: states() == ["allocated", "planned", "planned"], 60, "planned nodes")
            self.assertEqual("IDLE+PLANNED", c.node("n2")["State"])
            c.run("scancel", job)
            wait_for(lambda: c.real or states() == ["allocated", "idle", "idle"], 60, "idle nodes")


if __name__ == "__main__":
    main()
