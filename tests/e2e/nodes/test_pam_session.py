"""UsePAM: each step has a session of the PAM service "slurm", whose limits its tasks inherit."""

import os

from harness.cluster import Cluster, ClusterTest, main, wait_for
from harness.namespaces import private_directory

SERVICE = "/etc/pam.d/slurm"
USER = "nobody"
LOOK = "ulimit -n; ulimit -Hn; ulimit -c; nice; echo ${FROM_PAM-none}"


def setUpModule():
    private_directory("/etc/pam.d")


class PamCluster(Cluster):
    """A cluster with the PAM service beside it."""

    def __init__(self, nodes, extra):
        super().__init__(nodes, extra)
        self.notes = self.folder + "/notes"
        with open(self.folder + "/limits", "w") as file:
            file.write(f"{USER} soft nofile 222\n{USER} hard nofile 333\n{USER} - core 0\n{USER} - priority 3\n")
        with open(self.folder + "/env", "w") as file:
            file.write("FROM_PAM DEFAULT=yes\n")
        with open(self.folder + "/note", "w") as file:
            file.write(f"#!/bin/sh\necho $PAM_TYPE $PAM_USER $PAM_RUSER $PAM_RHOST >> {self.notes}\n")
        os.chmod(self.folder + "/note", 0o755)
        self.serve()

    def serve(self, *more):
        """What the service does; it holds from the next step on."""
        lines = [f"pam_limits.so conf={self.folder}/limits", f"pam_env.so conffile={self.folder}/env",
                 f"pam_exec.so {self.folder}/note", *more]
        with open(SERVICE, "w") as file:
            file.write("".join(f"session required {line}\n" for line in lines))


class Session(ClusterTest):
    nodes = 1
    extra = "UsePAM=1\nPrologFlags=contain\n"
    cluster_type = PamCluster

    def noted(self):
        """Waits for the end of a session; returns what was noted of it and of all before."""

        def both():
            try:
                with open(self.c.notes) as file:
                    lines = file.read().splitlines()
            except FileNotFoundError:
                return None
            return lines if lines[-1].startswith("close_session") else None

        return wait_for(both, 20, "the end of the session")

    def test_tasks_have_its_limits(self):
        host = os.uname().nodename.split(".")[0]
        session = [f"{what}_session {USER} {USER} {host}" for what in ("open", "close")]
        limits = ["222", "333", "0", "3", "none"]
        self.assertEqual(self.c.run("srun", "--propagate=NONE", "sh", "-c", LOOK, user=USER).split(), limits)
        self.assertEqual(self.noted(), session)  # and none for the extern step
        self.c.run("sbatch", "--wait", "--propagate=NONE", "-o", "batch", "--wrap", LOOK, user=USER)
        self.assertEqual(self.c.read("batch").split(), limits)
        self.assertEqual(self.noted(), session * 2)

    def test_whom_it_refuses(self):
        self.c.serve("pam_deny.so")
        self.addCleanup(self.c.serve)
        self.assertIn("could not execve job", self.c.try_run("srun", "true", user=USER).stderr)


if __name__ == "__main__":
    main()
