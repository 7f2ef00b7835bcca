"""Slurm's daemons of a current release, or FLURM's, on one configuration. Needs root.

The clients are that release's, inside jobs too. The controller and the node daemon are chosen separately:

    with SideBySide("24.11", controller="slurmctld", node="flurmnd", extra="MaxMemPerCPU=200") as site:
        site.run("srun", "-N2", "hostname")

From a shell, on three nodes with 8 CPUs and 4 stand-in GPUs each:

    tests/sandbox.py tests/harness/side_by_side.py --release 26.05 --conf MaxMemPerCPU=200 'srun -N2 hostname'
"""

import argparse
import os
import sys
import unittest

from harness.slurm_site import RELEASE, SlurmSite

DAEMONS = {"flurm": ("flurmctld", "flurmnd"), "slurm": ("slurmctld", "slurmd"),
           "slurmctld": ("slurmctld", "flurmnd"), "slurmd": ("flurmctld", "slurmd")}
only_flurm = unittest.skipIf(os.environ.get("FLURM_DAEMONS") == "slurm", "Slurm differs")


class SideBySide(SlurmSite):
    """`threads`: per core, 1 or 2. Other options are SlurmSite's."""

    def __init__(self, release, controller="flurmctld", node="flurmnd", threads=1, **options):
        super().__init__(**{"nodes": 3, "cpus": 8, "gpus": 4, **options}, release=release)
        self.threads = threads
        self.programs.update(dict.fromkeys(self.names, node), slurmctld=controller,
                             slurmdbd=controller.replace("ctld", "dbd"))

    def hardware(self):
        return f"Sockets=2 CoresPerSocket={self.cpus // 2 // self.threads} ThreadsPerCore={self.threads}"


def since(release):
    return unittest.skipIf(RELEASE < release, f"new in {release}")


def site_of_variant(**options):
    """With the daemons that FLURM_DAEMONS names, so that a variant can check a test's expectations on Slurm."""
    return SideBySide(RELEASE, *DAEMONS[os.environ.get("FLURM_DAEMONS", "flurm")], **options)


def main():
    parser = argparse.ArgumentParser(description="Runs a shell command on a temporary cluster.")
    parser.add_argument("--release", choices=("22.05", "24.11", "26.05"), default="24.11")
    parser.add_argument("--daemons", choices=DAEMONS, default="flurm",
                        help="slurmctld and slurmd: only that daemon is Slurm's")
    parser.add_argument("--conf", action="append", default=[], metavar="LINE", help="a line of slurm.conf")
    parser.add_argument("--threads", type=int, choices=(1, 2), default=1)
    parser.add_argument("--accounting", action="store_true")
    parser.add_argument("command")
    options = parser.parse_args()
    with SideBySide(options.release, *DAEMONS[options.daemons], threads=options.threads,
                    extra="\n".join(options.conf), accounting=options.accounting) as site:
        return site.spawn("bash", "-c", options.command, stdin=None).wait()


if __name__ == "__main__":
    sys.exit(main())
