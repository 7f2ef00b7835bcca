#!/usr/bin/env python3
"""Shards, generic resources per task, and --gres-flags, with clients of 24.11 or later.

Each node has two sockets with two GPUs each, and four shards per GPU. FLURM_DAEMONS=slurm checks the expectations.
"""

import os
import pathlib
import re
import unittest

from harness.cluster import wait_for
from harness.side_by_side import DAEMONS, SideBySide
from harness.slurm_site import DEVICES, RELEASE, main

SIDE = os.environ.get("FLURM_DAEMONS", "flurm")


class Site(SideBySide):
    def __init__(self, parameters=""):
        super().__init__(RELEASE, *DAEMONS[SIDE], nodes=2, gpus=0,
                         extra="GresTypes=gpu,shard,slot\nSelectTypeParameters=CR_Core_Memory" + parameters)

    def hardware(self):
        return super().hardware() + " Gres=gpu:4,shard:16,slot:4"

    def configure(self):
        super().configure()
        for number, device in enumerate(DEVICES):
            pathlib.Path(self.dir, f"gpu{number}").symlink_to(device)
        self.write("gres.conf", "Name=gpu File={dir}/gpu[0-1] Cores=0-3\nName=gpu File={dir}/gpu[2-3] Cores=4-7\n"
                                "Name=shard Count=16\nName=slot Count=4 Flags=CountOnly\n")

    def alone(self, command):
        """The output of a command whose job has the cluster to itself."""
        wait_for(lambda: not self.squeue("%i"), 60, "an empty queue")
        return self.run("sh", "-c", command)

    def of_tasks(self, options, variable="CUDA_VISIBLE_DEVICES"):
        return self.alone(f"srun -l {options} printenv {variable} | sort").split()[1::2]

    def detail(self, options, field):
        shown = self.alone(f"salloc {options} sh -c 'scontrol -d show job $SLURM_JOB_ID'")
        return re.findall(rf" {field}=(\S+)", shown)


class SharedGres(unittest.TestCase):
    def test_defaults(self):
        with Site() as site:
            self.assertIn(":3(3/4,0/4,0/4,0/4)", site.alone("salloc -wn1 --gres=shard:3 sinfo -hn n1 -O gresused:200"))
            self.assertEqual(site.of_tasks("-N1 -n2 --tres-per-task=gres/shard:1", "SLURM_SHARDS_ON_NODE"), ["2", "2"])
            for kind in ("shard", "slot") if SIDE == "flurm" else ("shard",):  # with slots, Slurm 26.05 waits
                self.assertEqual(site.of_tasks(f"-n4 --tres-per-task=gres/{kind}:2", "SLURM_NODEID"), list("0011"))
            self.assertIn("MULTIPLE_SHARING_GRES_PJ", site.refused(
                "srun", "-n2", "--tres-per-task=gres/shard:1", "--gres-flags=one-task-per-sharing", "true"))
            if SIDE == "flurm":  # Slurm leaves both pending
                site.refused("srun", "--gres=shard:5", "true")
                self.assertEqual(site.detail("--exclusive --gres=shard:1", "GRES"),
                                 ["shard:16(4/4,4/4,4/4,4/4),slot(CNT:4)"])

    def test_multiple_sharing(self):
        with Site(",MULTIPLE_SHARING_GRES_PJ") as site:
            self.assertEqual(site.detail("--gres=shard:6", "GRES"), ["shard:6(4/4,2/4,0/4,0/4)"])
            self.assertEqual(site.of_tasks("--gres=shard:6"), ["0,1"])
            self.assertEqual(site.of_tasks("-N1 -n3 --tres-per-task=gres/shard:2"), list("001"))
            self.assertEqual(site.of_tasks("-N1 -n2 --tres-per-task=gres/shard:1 --gres-flags=one-task-per-sharing"),
                             list("01"))

    def test_one_task_per_sharing(self):
        with Site(",MULTIPLE_SHARING_GRES_PJ,ONE_TASK_PER_SHARING_GRES") as site:
            tasks = "-N1 -n2 --tres-per-task=gres/shard:1"
            self.assertEqual(site.of_tasks(tasks), list("01"))
            self.assertEqual(site.of_tasks(tasks + " --gres-flags=multiple-tasks-per-sharing"), list("00"))

    def test_least_loaded(self):
        with Site(",LL_SHARED_GRES") as site:
            for _ in range(4):
                site.run("salloc", "--no-shell", "-wn1", "--gres=shard:1")
            self.assertIn("(1/4,1/4,1/4,1/4)", site.run("sinfo", "-hn", "n1", "-O", "gresused:200"))

    def test_enforce_binding(self):
        with Site(",ENFORCE_BINDING_GRES") as site:
            self.assertEqual(site.detail("-n1 --gres=gpu:4", "CPU_IDs"), ["0,4"])
            self.assertEqual(site.detail("-n1 --gres=gpu:4 --gres-flags=disable-binding", "NumCPUs"), ["1"])


if __name__ == "__main__":
    main()
