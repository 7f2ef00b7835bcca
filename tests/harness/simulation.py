"""What the tests of `flurm simulate` on files share."""

import csv
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from harness import built_programs

BEGIN = 1770019200  # 2026-02-02T08:00:00Z
CLUSTER = """ClusterName=c
SlurmctldHost=localhost
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
PriorityType=priority/basic
GresTypes=gpu
NodeName=n[1-2] Sockets=1 CoresPerSocket=4 RealMemory=4096 Gres=gpu:a:2
PartitionName=all Nodes=ALL Default=YES
"""
NODE = "cpu=4,mem=1G,node=1"


def job(at=0, run=100, limit=60, tres="cpu=8,mem=2G,node=2", eligible=0, **more):
    return {"User": "ada", "Submit": BEGIN + at, "Eligible": BEGIN + eligible, "ElapsedRaw": run, "Timelimit": limit,
            "AllocTRES": tres, **more}


class Case(unittest.TestCase):
    def setUp(self):
        self.dir = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def file(self, name, text):
        (self.dir / name).write_text(text)
        return name

    def flurm(self, *options, status=0, zone="UTC", **more):
        done = subprocess.run([os.path.abspath(built_programs() + "/flurm"), "simulate", *options], text=True,
                              env=os.environ | {"SLURM_CONF": "slurm.conf", "TZ": zone}, timeout=120,
                              **{"cwd": self.dir, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **more})
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr if status else done.stdout

    def starts(self, jobs, *options, conf="", **more):
        """Of each scenario in turn; the reason for a job that does not start."""
        with open(self.dir / "jobs", "w") as file:
            table = csv.DictWriter(file, sorted({"JobID"}.union(*jobs)), delimiter="|")
            table.writeheader()
            table.writerows({"JobID": number, **each} for number, each in enumerate(jobs, 1))
        self.file("slurm.conf", CLUSTER + conf)
        self.result = json.loads(self.flurm("--jobs=jobs", "--json", "--schedule=out.csv", *options, **more))
        self.rows = list(csv.DictReader((self.dir / "out.csv").read_text().splitlines()))
        return [int(row["start"]) - BEGIN if row["start"] else row["reason"] for row in self.rows]

    def accounts(self, text):
        return "--accounts=" + self.file("accounts", text)

    def assert_assumes(self, *words):
        for word in words:
            self.assertIn(word, " ".join(self.result["assumptions"]))
