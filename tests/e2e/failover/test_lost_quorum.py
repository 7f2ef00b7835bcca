"""The quorum is lost, and the controller that remains has missed the latest changes. Nothing may act on its state."""

import contextlib
import os
import re

from harness.cluster import wait_for
from harness.hosts.case import SiteTest, main
from harness.hosts.common import read, write
from harness.hosts.faults import cut
from harness.hosts.site import hosts, hosts_of, login

PROLOG = "#!/bin/sh\ntouch /run/host/entered\nwhile [ -e /run/host/gate ]; do sleep 0.1; done\n"


class LaggingController(SiteTest):
    def setUp(self):
        super().setUp()
        self.lagging, *self.quorum = hosts_of("ctl")
        self.node = hosts["n1"]
        for node in hosts_of("node"):
            write(node.dir + "/prolog", PROLOG, 0o755)
        self.lead("ctl2")

    @contextlib.contextmanager
    def missed_changes(self):
        """Only the quorum gets the changes, and then its controllers stop."""
        self.run_client("sinfo", via=self.lagging)
        with cut([self.lagging], self.quorum):
            wait_for(lambda: login().run("sinfo", via=self.lagging).rc != 0, 60, "a withdrawn controller")
            yield
            for host in self.quorum:
                host.stop()
        self.addCleanup(self.restore_quorum)
        wait_for(lambda: login().run("sinfo", via=self.lagging).rc == 0, 60, "a response without a quorum")

    def restore_quorum(self):
        for host in self.quorum:
            if not host.wanted:
                host.start()

    def queries(self, *kinds):
        """How many such requests the lagging controller has responded to."""
        statistics = self.run_client("sdiag", via=self.lagging)
        return sum(map(int, re.findall(rf"REQUEST_(?:{'|'.join(kinds)})_INFO_SINGLE .*?count:(\d+)", statistics)))

    def submit_to_prolog(self, *options):
        write(self.node.dir + "/gate", "")
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.node.dir + "/entered")
        job = self.run_client("sbatch", "--parsable", "-o/dev/null", "-D/tmp", *options,
                              "--wrap=echo $SLURM_JOB_ID >>/run/host/ran")
        wait_for(lambda: os.path.exists(self.node.dir + "/entered"), 60, "the prolog")
        return job

    def leave_prolog(self):
        os.unlink(self.node.dir + "/gate")

    def nodes_that_ran(self, job):
        return [node.name for node in hosts_of("node") for each in read(node.dir + "/ran").split() if each == job]

    def wait_end(self, job):
        wait_for(lambda: login().run("squeue", "-h", "-j", job).rc == 0 and self.field(job, "T") not in
                 ("PENDING", "RUNNING", "COMPLETING"), 60, f"the end of job {job}")
        return self.field(job, "T")

    def test_a_job_whose_launch_fails_is_requeued(self):
        self.run_client("scontrol", "update", "node=n1", "state=drain", "reason=maintenance")
        with self.missed_changes():
            self.run_client("scontrol", "update", "node=n1", "state=resume")
            job = self.submit_to_prolog()
        self.node.run("mount", "--bind", "-o", "ro", "/run/host/data", "/run/host/data")
        self.addCleanup(wait_for, lambda: self.run_client("sinfo", "-hnn1", "-o%t") == "idle", 90, "a node in service")
        self.addCleanup(lambda: self.node.spawn("umount", "-l", "/run/host/data").wait(30))
        before = self.queries("NODE", "JOB")
        self.leave_prolog()
        wait_for(lambda: self.queries("NODE", "JOB") >= before + 2, 60, "the node's queries")
        self.restore_quorum()
        self.assertEqual((self.wait_end(job), self.nodes_that_ran(job)), ("COMPLETED", ["n2"]))

    def restart_node(self):
        before = self.queries("JOB")
        self.node.start()
        self.leave_prolog()
        wait_for(lambda: self.queries("JOB") > before, 60, "the node's query")

    def test_a_restarted_node_continues_a_launch(self):
        with self.missed_changes():
            job = self.submit_to_prolog("-wn1", "--no-requeue")
            self.node.stop()
        self.restart_node()
        self.restore_quorum()
        self.assertEqual((self.wait_end(job), self.nodes_that_ran(job)), ("COMPLETED", ["n1"]))

    def test_a_restarted_node_does_not_launch_a_cancelled_job(self):
        job = self.submit_to_prolog("-wn1")
        self.node.stop()
        with self.missed_changes():
            self.run_client("scancel", job)
        self.restart_node()
        self.restore_quorum()
        self.assertEqual((self.wait_end(job), self.nodes_that_ran(job)), ("CANCELLED", []))

    def test_a_job_that_it_has_not_seen_is_not_called_invalid(self):
        with self.missed_changes():
            job = self.submit("-H")
        for command in (["squeue", "-j", job], ["squeue", "-j", "1," + job], ["squeue"], ["squeue", "--steps"],
                        ["squeue", "-uroot"], ["scontrol", "show", "job"], ["scontrol", "show", "job", job],
                        ["scontrol", "write", "batch_script", job, "-"]):
            with self.subTest(command=command):
                self.assertIn("Unable to contact", login().run(*command).err)
        self.assertIn("no quorum", login().run("flurm", "explain", job).err)
        self.assertIn("no quorum", login().run("flurm", "explain").err)


if __name__ == "__main__":
    main(nodes=2, slurm_conf="Prolog=/run/host/prolog")
