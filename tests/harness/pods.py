"""A cluster of the production images in podman's pods, started as Slinky's operator has Kubernetes start them.

Names, files, users, modes, mounts and arguments are those of the operator of August 2026 (internal/builder), for a
release "slurm" in the namespace "hpc". A service is a name of its pod here, so its address changes with the pod.
"""

import contextlib
import http.client
import itertools
import os
import shutil
import socket
import tempfile
from pathlib import Path

from harness.cluster import wait_for
from harness.containers import podman, remove_containers, run, try_podman

CONTROLLER, ACCOUNTING = "slurm-controller-0", "slurm-accounting-0"
SLURM = 401
STATE = "/var/spool/slurmctld/hpc_slurm"
AUTH = """SlurmUser=slurm
AuthType=auth/slurm
AuthAltTypes=auth/jwt
AuthAltParameters=jwt_key=/etc/slurm/jwt.key
AuthInfo=use_client_ids
"""
SLURM_CONF = AUTH + f"""ClusterName=hpc_slurm
SlurmctldPort=6817
SlurmctldAddr=slurm-controller.hpc
StateSaveLocation={STATE}
SlurmdUser=root
SlurmdPort=6818
SlurmdSpoolDir=/var/spool/slurmd
MaxNodeCount=1024
SlurmctldLogFile=/var/log/slurm/slurmctld.log
SlurmSchedLogFile=/var/log/slurm/slurmctld.log
SlurmdLogFile=/var/log/slurm/slurmd.log
CredType=cred/slurm
SlurmctldParameters=enable_configless,reconfig_on_restart
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost=slurm-accounting
AccountingStoragePort=6819
PrologSlurmctld=/etc/slurm/prolog-slurmctld.sh
Prolog=prolog.sh
NodeSet=compute Feature=compute
PartitionName=compute Nodes=compute Default=YES
"""
SLURMDBD_CONF = AUTH + f"""DbdHost={ACCOUNTING}
DbdPort=6819
StorageType=accounting_storage/mysql
StorageHost=mariadb
StoragePort=3306
StorageUser=slurm
StorageLoc=slurm_acct_db
StoragePass=secret
LogFile=/dev/null
"""
FILES = {"cgroup.conf": "CgroupPlugin=cgroup/v2\nIgnoreSystemd=yes\n",
         "topology.yaml": "- {topology: none, cluster_default: true, flat: true}\n"
                          "- {topology: racks, cluster_default: false, tree: {switches: [{switch: rack1}]}}\n",
         "prolog-slurmctld.sh": "#!/bin/sh\ntouch /tmp/prolog.$SLURM_JOB_ID\n",
         "prolog.sh": "#!/bin/sh\ntouch /tmp/prolog.$SLURM_JOB_ID\n"}
NODE_ARGUMENTS = ("-Z", "--conf-server", "slurm-controller.hpc:6817",
                  "--conf", """'Features=compute Topology='"$SLINKY_TOPOLOGY"''""")
PRE_STOP = "scontrol update nodename=$(hostname) state=down reason='slurm-operator: Pod is terminating';"
# Like the operator's sidecar, it is not reading for a second after the daemon has closed the pipe.
READ_LOG = 'trap exit TERM; [ -p "$0" ] || mkfifo -m 777 "$0"; while :; do cat "$0"; sleep 1; done'


class Pods(contextlib.ExitStack):
    """A pod's daemon is the container POD.daemon, and the reader of its log POD.log."""

    def __init__(self, controllers=1):
        super().__init__()
        self.controllers = [f"slurm-controller-{number}" for number in range(controllers)]

    def __enter__(self):
        super().__enter__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="flurm-pods-")))
        self.callback(remove_containers)
        self.numbers = itertools.count()
        self.keys = {name: os.urandom(512).hex() for name in ("slurm.key", "jwt.key")}
        self.state, self.etc = self.volume(0o755), self.volume(0o1777, SLURM)
        podman("network", "create", "--internal", "cluster")
        return self

    def volume(self, mode, group=0):
        path = self.folder / str(next(self.numbers))
        path.mkdir()
        os.chown(path, 0, group)
        path.chmod(mode | (0o2000 if group else 0))
        return path

    def project(self, volume, files, mode):
        """Replaces the files of a projected volume at once: they are links through the link ..data."""
        version = volume / f"..{next(self.numbers)}"
        version.mkdir()
        for name, text in files.items():
            (version / name).write_text(text)
            (version / name).chmod(mode)
            if not (volume / name).is_symlink():
                (volume / name).symlink_to(f"..data/{name}")
        previous = (volume / "..data").resolve()
        (volume / "..new").symlink_to(version.name)
        (volume / "..new").rename(volume / "..data")
        if previous.name != "..data":
            shutil.rmtree(previous)
        return volume

    def configure(self, more=""):
        hosts = "".join(f"SlurmctldHost={pod}({pod}.slurm-controller-internal.hpc)\n" for pod in self.controllers)
        self.project(self.etc, {"slurm.conf": hosts + SLURM_CONF + more} | FILES | self.keys, 0o650)

    def create(self, pod, *services):
        podman("pod", "create", f"--name={pod}", f"--hostname={pod}", "--network=cluster",
               "--share-parent=false",  # podman cannot make a pod's cgroup if cgroup v1 has all controllers
               *(f"--network-alias={name}" for name in services))

    def start(self, pod, *arguments, container="daemon"):
        podman("run", "--detach", f"--pod={pod}", f"--name={pod}.{container}", *arguments)

    def start_log(self, pod, name, group):
        """Returns the option that mounts the pipe's directory."""
        volume = self.volume(0o1777, group)
        mount = f"--volume={volume}:/var/log/slurm"
        self.start(pod, mount, f"--user={group}:{group}", "--entrypoint=tini", "flurmctld",
                   "-g", "--", "sh", "-c", READ_LOG, f"/var/log/slurm/{name}", container="log")
        wait_for((volume / name).exists, 60, "the pipe")
        return mount

    def start_database(self):
        self.create("mariadb")
        self.start("mariadb", "slurm-full", "/scripts/start-mysql.sh")

    def start_accounting(self):
        etc = self.project(self.volume(0o1777, SLURM), {"slurmdbd.conf": SLURMDBD_CONF} | self.keys, 0o640)
        self.create(ACCOUNTING, "slurm-accounting")
        self.start(ACCOUNTING, f"--user={SLURM}:{SLURM}", f"--volume={etc}:/etc/slurm:ro",
                   f"--volume={self.volume(0o1777, SLURM)}:/run", "flurmdbd")

    def start_controller(self, pod=CONTROLLER):
        # What fsGroup does to a persistent volume whenever it is mounted.
        run("chgrp", "-R", str(SLURM), self.state)
        run("chmod", "-R", "ug+rwX", self.state)
        run("find", self.state, "-type", "d", "-exec", "chmod", "g+s", "{}", "+")
        self.auth_socket = self.volume(0o777, SLURM)
        self.create(pod, "slurm-controller.hpc", f"{pod}.slurm-controller-internal.hpc")
        self.start(pod, f"--user={SLURM}:{SLURM}", self.start_log(pod, "slurmctld.log", SLURM),
                   f"--volume={self.etc}:/etc/slurm:ro", f"--volume={self.volume(0o1777, SLURM)}:/run",
                   f"--volume={self.auth_socket}:/run/slurmctld", f"--volume={self.state}:{STATE}", "flurmctld")

    def start_node(self, pod, **variables):
        etc = self.project(self.volume(0o1777), {"slurm.key": self.keys["slurm.key"]}, 0o600)
        variables = {"SLINKY_TOPOLOGY": "", "POD_CPUS": 0, "POD_MEMORY": 0} | variables
        self.create(pod)
        self.start(pod, "--privileged", "--cgroupns=host", self.start_log(pod, "slurmd.log", 0),
                   f"--volume={etc}:/etc/slurm:ro", *(f"--env={name}={value}" for name, value in variables.items()),
                   "flurmnd", *NODE_ARGUMENTS)

    def reconfigure(self):
        """With the mounts and programs of the operator's sidecar."""
        podman("run", "--rm", f"--pod={CONTROLLER}", f"--user={SLURM}:{SLURM}", f"--volume={self.etc}:/etc/slurm:ro",
               f"--volume={self.auth_socket}:/run/slurmctld:ro", "--entrypoint=tini", "flurmctld", "-g", "--",
               "bash", "-ec", "date; find /etc/slurm/*.conf -exec sha256sum {} + | sort; scontrol reconfigure")

    def delete(self, pod):
        """Returns the daemon's exit status: 137 if SIGTERM did not end it within Kubernetes' default grace period."""
        podman("stop", "--time=30", f"{pod}.daemon")
        status = int(podman("inspect", "--format={{.State.ExitCode}}", f"{pod}.daemon"))
        podman("pod", "rm", "--force", "--time=0", pod)
        return status

    def run(self, pod, *argv, user=None):
        return podman("exec", "--workdir=/tmp", *([f"--user={user}"] if user else []), f"{pod}.daemon", *argv).strip()

    def output(self, pod, *argv):
        """Of a command that may fail."""
        return try_podman("exec", f"{pod}.daemon", *argv).stdout.strip()

    def address(self, pod):
        return podman("inspect", "--format={{.NetworkSettings.Networks.cluster.IPAddress}}", f"{pod}.daemon").strip()

    def probe(self, pod, port, path=None):
        """An HTTP probe, or without a path a TCP probe."""
        if not (address := self.address(pod)):
            raise AssertionError(f"the daemon of {pod} has exited")
        try:
            if path is None:
                socket.create_connection((address, port), 10).close()
                return True
            with contextlib.closing(http.client.HTTPConnection(address, port, timeout=10)) as connection:
                connection.request("GET", path, headers={"User-Agent": "kube-probe/1.33", "Connection": "close"})
                return 200 <= connection.getresponse().status < 400
        except (OSError, http.client.HTTPException):
            return False
