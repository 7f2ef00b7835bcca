"""FLURM's daemons with given settings and files, for the tests that src/domain/conf/support.tsv names. Needs root."""

import os
import pathlib

from harness.cluster import wait_for
from harness.side_by_side import DAEMONS, SideBySide
from harness.slurm_site import RELEASE, overridden


class Configured(SideBySide):
    """`files` go beside slurm.conf, and so do `scripts`, which are shell programs. {etc} stands for that directory."""

    parent = "/var/tmp"  # jobs with a private /tmp must see it

    def __init__(self, *lines, files=None, scripts=None, release=RELEASE, **options):
        extra = "\n".join(lines).replace("{etc}", "{dir}/etc")
        super().__init__(release, extra=extra, **{"nodes": 1, "cpus": 4, "gpus": 0, **options})
        for name, text in (files or {}).items():
            self.write(name, text.replace("{etc}", "{dir}/etc"))
        for name, text in (scripts or {}).items():
            self.write(name, f"#!/bin/sh\nexport PATH=/usr/bin SLURM_CONF={self.conf}\ncd {self.work}\n{text}\n")
            pathlib.Path(self.dir, "etc", name).chmod(0o755)

    def words(self, name):
        """Of a file in the work directory; none if it does not exist."""
        path = pathlib.Path(self.work, name)
        return path.read_text().split() if path.exists() else []

    def running(self, *options, **more):
        """The record of a new job that runs until open_gate("end")."""
        return self.wait_state(self.submit(*options, script=self.gate("end"), **more), "RUNNING", seconds=60)

    def reconfigure(self, *lines):
        """Replaces the lines of slurm.conf that have these keys."""
        self.write("slurm.conf", overridden(pathlib.Path(self.conf).read_text(), "\n".join(lines)))
        self.run("scontrol", "reconfigure")

    def wait_log(self, daemon, text):
        wait_for(lambda: text in self.log(daemon), 60, f"{text!r} in the log of {daemon}")


class ConfiguredVariant(Configured):
    """With the release and daemons that FLURM_SLURM and FLURM_DAEMONS name."""

    def __init__(self, *lines, **options):
        controller, node = DAEMONS[os.environ.get("FLURM_DAEMONS", "flurm")]
        super().__init__(*lines, controller=controller, node=node, **options)


class WithAccounting(Configured):
    """With flurmdbd on SQLite."""

    def configure(self):
        self.extra += ("\nAccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageHost=127.0.0.1\n"
                       f"AccountingStoragePort={self.dbd_port}\nAccountingStoragePass={self.dir}/munge/socket\n")
        super().configure()
        self.start_sqlite_dbd()
