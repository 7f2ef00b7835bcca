"""`flurm state`, and each command that has --json, print strict JSON on a cluster that has been used."""

import json
import os
import pathlib
import re
import subprocess
import unittest

from harness import built_programs
from harness.cluster import wait_for
from harness.labs import ANN, BOB, SLEEP, Labs
from harness.slurm_site import main

ODD = os.fsdecode(b'a"b\\c\x01\t\xff\xc3 \xc3\xa9 \xed\xa0\x80 </script>')

# The arguments with which each command runs. A command that gains --json needs a row.
COMMANDS = {
    "explain": ["", "{running}", "{failed}", "{pending}", "{array}", "{array}_1", "--node n1", "--node n2"],
    "where": ["", "-G1 -J {odd}", "--account {odd}", "-N9"],
    "status": [""],
    "health": [""],
    "nodes": [""],
    "inspect": [""],
    "scheduler status": [""],
    "federation status": [""],
    "report goodput": [""],
    "report idle": [""],
    "report efficiency": [""],
    "report nodes": [""],
    "audit": ["", "--node n2", "--user root"],
    "config plan": ["", "changed.conf"],
    "config history": [""],
    "accounts plan": ["accounts.cfg"],
    "accounts apply": ["--yes accounts.cfg"],
    "budget list": [""],
    "balance": ["", "lab", "--statement"],
    "cluster status": [""],
    "versions": [""],
    "migrate status": [""],
    "migrate sync": [""],
    "simulate": ["--queue", "--accounting --since=2020-01-01 --set BackfillOrder=shortest"],
    "gpu list": ["", "n1"],
    "wait": ["{failed}", "{array}_1"],
    "rerun": ["{array}_1"],
}


def strict(data):
    def unique(pairs):
        names = [name for name, _ in pairs]
        # The writer of `flurm state` numbers a repeated name, which no part of the state should need.
        assert len(set(names)) == len(names) and not any(re.search(r"#\d+$", name) for name in names), names
        return dict(pairs)

    def no_constant(name):
        raise AssertionError(f"{name} is not JSON")

    return json.loads(data.decode("utf-8"), object_pairs_hook=unique, parse_constant=no_constant)


def commands_with_json(*command):
    text = subprocess.run([built_programs() + "/flurm", *command, "--help"], capture_output=True, text=True).stdout
    if " COMMAND\n" not in text:
        return [" ".join(command)] if re.search(r"^  --json\b", text, re.M) else []
    names = re.findall(r"^  ([a-z][-a-z]+)\s", text, re.M)
    return [found for name in names for found in commands_with_json(*command, name)]


class Output(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        c = cls.c = cls.enterClassContext(Labs("PriorityType=priority/multifactor", "PriorityWeightFairshare=1000",
                                               "JobAcctGatherType=jobacct_gather/linux", "Licenses=solver:2"))
        odd = ("-J", ODD, "--comment", ODD, "-o/dev/null")
        failed = c.submit(*odd, "-G1", "-Lsolver", script="#FLURM --retry=1\nsrun sleep 2; exit 3", user=ANN)
        array = c.submit(*odd, "-a1-3%1", script="[ $SLURM_ARRAY_TASK_ID = 1 ] && exit 1; sleep 600", user=BOB)
        wait_for(lambda: [failed, "F"] in c.squeue("%i %t", "-tall"), 120, "the failure")
        running = c.submit(*odd, "-wn1", "-G2", script="srun sleep 600", user=ANN)
        wait_for(lambda: [running + ".0"] in c.squeue("%i", "-s"), 60, "the step")
        pending = c.submit(*odd, "-G1", *SLEEP, user=ANN)
        c.run("scontrol", "update", "node=n2", "state=drain", "reason=" + ODD)
        c.run("scontrol", "create", "reservation=r", "nodes=n2", "users=root", "start=now+1hour", "duration=5")
        c.run("strigger", "--set", "--node", "--down", "--program=/bin/true", user="slurm")
        c.run("flurm", "web")
        c.run("flurm", "budget", "grant", "lab", "1Mh", "--name", "é \\ </script>")
        c.run("flurm", "backup", "create", "backup")
        changed = pathlib.Path(c.conf).read_text() + "PartitionName=new Nodes=n1\n"
        pathlib.Path(c.work, "changed.conf").write_text(changed)
        pathlib.Path(c.work, "accounts.cfg").write_text(
            "Cluster - 'site'\nParent - 'root'\nAccount - 'other':Description='é \\ x':GrpTRES=gres/gpu=1\n")
        cls.names = {"running": running, "failed": failed, "pending": pending, "array": array, "odd": ODD}

    def output(self, *words, user=None):
        process = self.c.spawn("flurm", *words, user=user, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        out, error = process.communicate(timeout=120)
        self.assertTrue(out, error)
        return strict(out)

    def test_each_command_is_covered(self):
        self.assertCountEqual(commands_with_json(), COMMANDS)

    def test_each_output_is_json(self):
        for command, variants in COMMANDS.items():
            for arguments in variants:
                with self.subTest(command=command, arguments=arguments):
                    words = [word.format(**self.names) for word in arguments.split()]
                    user = ANN if command in ("explain", "where") else None
                    self.assertTrue(self.output(*command.split(), "--json", *words, user=user))

    def test_the_state(self):
        def usage():
            return {each["key"]: each["value"] for each in self.output("state")["assoc_usage"]}

        root = wait_for(usage, 60, "the usage")[1]
        shown = int(self.c.run("sshare", "-nP", "-Aroot", "-oRawUsage").split()[0])
        self.assertGreater(shown, 0)
        self.assertAlmostEqual(root["raw"], shown, delta=60)
        self.assertIn(1, [each["key"] for each in root["tres"]])
        state = self.output("state")
        names = {job["request"]["name"] for job in state["jobs"]}
        self.assertEqual({name[:9] for name in names}, {'a"b\\c\x01\t\ufffd\ufffd'})

    def test_each_earlier_state(self):
        for line in self.c.run("flurm", "log", "list").splitlines()[::2]:
            self.assertIn("jobs", self.output("state", "--index", line.split()[0]))


if __name__ == "__main__":
    main()
