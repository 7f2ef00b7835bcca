"""Podman, in namespaces of the test's own, with images that are built from a clean clone of HEAD.

No registry is used: debian:12 and debian:13 are made by tools/debian-folder. Only a build has this machine's network,
for apt. It also has this machine's compiler cache, which has the release build's results if this is Debian 12. Layers
with Debian's packages are kept in ~/.cache/flurm/containers.
"""

import contextlib
import ctypes
import fcntl
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import CACHE, namespaces
from harness.cluster import wait_for

TOP = Path(__file__).resolve().parents[2]
CLONE_NEWCGROUP = 0x2000000
STORAGE = Path("/var/lib/containers")
KEPT = STORAGE / "kept"
SOCKET = "/run/podman.sock"
RELEASES = {"12": "bookworm", "13": "trixie"}
# BUILD_TESTING=OFF turns it off, and the compiler cache would miss.
CMAKE_OPTIONS = "-DFLURM_WERROR=ON"

# The default limits can exceed this machine's hard limits, and the pids controller may belong to cgroup v1.
CONTAINERS_CONF = """
[containers]
default_ulimits = ["nofile=16384:16384", "nproc=16384:16384"]
pids_limit = 0
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "/run/podman-networks"
"""


def run(*argv, timeout=600, **options):
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout, **options)
    if done.returncode:
        raise AssertionError(f"{' '.join(map(str, argv))}: status {done.returncode}\n"
                             f"{done.stdout[-4000:]}{done.stderr[-4000:]}")
    return done.stdout


def podman(*argv, **options):
    return run("podman", *argv, **options)


def try_podman(*argv):
    return subprocess.run(["podman", *argv], capture_output=True, text=True, timeout=600)


def logs(container):
    done = try_podman("logs", container)
    return done.stdout + done.stderr


def all_logs():
    names = podman("ps", "--all", "--format={{.Names}}").split()
    return "".join(f"\n== {name}\n{logs(name)[-2000:]}" for name in names)


def remove_containers():
    """With their pods, volumes and networks."""
    podman("pod", "rm", "--all", "--force", "--time=0")
    podman("rm", "--all", "--force", "--time=0")
    podman("volume", "rm", "--all", "--force")
    podman("network", "prune", "--force")


def debian_folder(release):
    done = subprocess.run([TOP / "tools/debian-folder", release, f"{CACHE}/minimal-{release}", "ca-certificates"],
                          capture_output=True, text=True)
    if done.returncode:
        raise unittest.SkipTest(done.stderr.strip())
    return Path(done.stdout.strip())


class Engine(contextlib.ExitStack):
    """Entering it moves the test into the namespaces for good, so a process can do so only once."""

    def __enter__(self):
        for program in ("podman", "runc", "catatonit", "iptables", "docker-compose", "ccache"):
            if not shutil.which(program):
                raise unittest.SkipTest(f"needs {program}")
        with contextlib.ExitStack() as undo:
            undo.push(super().__enter__())
            self.set_up()
            undo.pop_all()
        return self

    def set_up(self):
        self.built = set()
        namespaces.private_mounts()
        folders = {version: debian_folder(release) for version, release in RELEASES.items()}
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="flurm-containers-")))
        self.source = self.folder / "source"
        run("git", "clone", "--quiet", "--no-local", "--depth=1", TOP, self.source)
        self.outer_network = self.enter_context(open("/proc/self/ns/net"))
        self.private_files()
        self.private_cgroups()
        namespaces.private_network()
        remove_containers()  # of a run that was killed
        self.callback(self.remove_images)
        self.callback(remove_containers)
        for version, folder in folders.items():
            self.import_debian(version, folder)
        service = self.enter_context(subprocess.Popen(["podman", "system", "service", "--time=0", "unix://" + SOCKET],
                                                      stderr=subprocess.DEVNULL))
        self.callback(service.terminate)
        wait_for(lambda: os.path.exists(SOCKET), 60, "podman's socket")

    def private_files(self):
        storage = Path(CACHE, "containers")
        storage.mkdir(exist_ok=True)
        fcntl.flock(self.enter_context(open(CACHE + "/containers.lock", "w")), fcntl.LOCK_EX)
        if not STORAGE.exists():
            STORAGE.mkdir()
            self.callback(STORAGE.rmdir)
        run("mount", "--bind", storage, STORAGE)
        self.callback(run, "umount", "--lazy", STORAGE)
        resolver = Path("/etc/resolv.conf").resolve()
        servers = resolver.read_text()
        for path in ("/run", "/dev/shm"):
            run("mount", "-t", "tmpfs", "tmpfs", path)
        if resolver.is_relative_to("/run"):
            resolver.parent.mkdir(parents=True, exist_ok=True)
            resolver.write_text(servers)
        Path("/run/lock").mkdir(exist_ok=True)
        Path("/run/containers.conf").write_text(CONTAINERS_CONF)
        os.environ.update(CONTAINERS_CONF="/run/containers.conf", DOCKER_HOST="unix://" + SOCKET)
        os.environ["AARDVARK_NO_PROXY"] = "1"  # an unknown name fails at once, and is not passed on
        os.environ["COMPOSE_INTERACTIVE_NO_CLI"] = "1"  # or `docker-compose exec` needs Docker's client
        os.environ.pop("CONTAINER_HOST", None)

    def private_cgroups(self):
        """Podman sees only cgroup v2, as on a node of Kubernetes, and only a subtree that is removed afterwards."""
        root = Path("/run/cgroup")
        mounted = run("findmnt", "--noheadings", "--first-only", "--types=cgroup2", "--output=TARGET").strip()
        run("mount", "--mkdir", "--bind", mounted, root)
        outer = root / Path("/proc/self/cgroup").read_text().rpartition("0::/")[2].strip()
        own = root / f"flurm-containers-{os.getpid()}"
        (own / "test").mkdir(parents=True)
        self.callback(self.remove_cgroups, own)
        (own / "cgroup.procs").write_text("0")
        self.callback(self.leave_cgroup, outer, self.enter_context(open("/proc/self/ns/cgroup")))
        if ctypes.CDLL(None).unshare(CLONE_NEWCGROUP):
            raise unittest.SkipTest("needs a cgroup namespace")
        (own / "test/cgroup.procs").write_text("0")
        run("mount", "-t", "tmpfs", "tmpfs", "/sys/fs/cgroup")  # a file system cannot be mounted on itself
        run("mount", "-t", "cgroup2", "cgroup2", "/sys/fs/cgroup")

    @staticmethod
    def leave_cgroup(outer, namespace):
        ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWCGROUP)
        (outer / "cgroup.procs").write_text("0")

    @staticmethod
    def remove_cgroups(top):
        (top / "cgroup.kill").write_text("1")  # the monitor of an exec through the socket stays for five minutes
        wait_for(lambda: "populated 0" in (top / "cgroup.events").read_text(), 60, "the end of podman's processes")
        for directory, _, _ in os.walk(top, topdown=False):
            os.rmdir(directory)

    def import_debian(self, version, folder):
        """Like Docker's image, it has its apt sources in debian.sources, starts no services and keeps no archives."""
        mirror = (folder / "etc/apt/sources.list").read_text().split()[1]
        files = {
            "etc/apt/sources.list.d/debian.sources":
                f"Types: deb\nURIs: {mirror}\nSuites: {RELEASES[version]}\nComponents: main\n"
                "Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg\n",
            "etc/apt/apt.conf.d/image": run("apt-config", "dump", "Acquire::Check-Valid-Until")
                + 'Dir::Cache::pkgcache "";\nDir::Cache::srcpkgcache "";\nAcquire::Languages "none";\n'
                'DPkg::Post-Invoke { "rm -f /var/cache/apt/archives/*.deb"; };\n',
            "etc/dpkg/dpkg.cfg.d/image": "force-unsafe-io\n",
            "usr/sbin/policy-rc.d": "#!/bin/sh\nexit 101\n",
            # With a smaller limit, a build would evict this machine's results.
            "etc/ccache.conf": f"cache_dir = /var/cache/ccache\nmax_size = {run('ccache', '-k', 'max_size')}",
        }
        changes = ["ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "CMD bash"]
        changes += [f"ENV {name}={os.environ[name]}"  # ccache hashes these
                    for name in ("LANG", "LC_ALL", "LC_CTYPE", "LC_MESSAGES") if name in os.environ]
        digest = hashlib.sha256(repr((files, changes, folder.stat().st_mtime)).encode()).hexdigest()
        name = f"docker.io/library/debian:{version}"
        if try_podman("image", "inspect", "--format={{.Labels.settings}}", name).stdout.strip() == digest:
            return
        for path, text in files.items():
            file = self.folder / version / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
            file.chmod(0o755 if text.startswith("#!") else 0o644)
        archive = self.folder / "debian.tar"
        run("tar", "-cf", archive, "--one-file-system", "--exclude=./etc/apt/sources.list",
            "--exclude=./var/cache/apt/*.bin", "-C", folder, ".", "-C", self.folder / version, *files)
        podman("import", *(f"--change={change}" for change in [*changes, f"LABEL settings={digest}"]), archive, name)
        archive.unlink()

    def build(self, dockerfile, name, target=None):
        """Once for each name."""
        if name in self.built:
            return
        ccache = run("ccache", "-k", "cache_dir").strip()
        os.makedirs(ccache, exist_ok=True)
        output = run("nsenter", f"--net=/proc/{os.getpid()}/fd/{self.outer_network.fileno()}",
                     "podman", "build", "--network=host", "--pull-never", "--layers", "--force-rm",
                     f"--volume={ccache}:/var/cache/ccache", f"--build-arg=CMAKE_OPTIONS={CMAKE_OPTIONS}",
                     f"--file={self.source / dockerfile}", f"--tag={name}",
                     *([f"--target={target}"] if target else []), self.source, timeout=6000)
        steps = re.findall(r"STEP [\d/]+: (RUN [^\n]*).*?^--> ([0-9a-f]+)$", output, re.MULTILINE | re.DOTALL)
        KEPT.mkdir(exist_ok=True)
        (KEPT / name).write_text("\n".join(image for step, image in steps if re.search("apt-get|-packages", step)))
        self.built.add(name)

    @staticmethod
    def remove_images():
        """Keeps Debian, and the steps that installed packages in the last build of each image."""
        images = json.loads(podman("images", "--all", "--format=json"))
        parents = {image["Id"]: image["ParentId"] for image in images}
        wanted = tuple(line for file in KEPT.glob("*") for line in file.read_text().split())
        kept = {image["Id"] for image in images
                if image["Id"].startswith(wanted) or "library/debian:" in str(image.get("Names"))}
        while more := {parents.get(image) for image in kept} - kept - {None}:
            kept |= more
        while leaves := parents.keys() - kept - set(parents.values()):
            podman("rmi", "--force", "--no-prune", *leaves)
            parents = {image: parent for image, parent in parents.items() if image not in leaves}
