"""A booted Debian with its own kernel, systemd and pure cgroup v2, emulated by QEMU without a network device.

    with Guest() as guest:
        guest.write("/etc/slurm/slurm.conf", ...)
        guest.install()
        guest.run("sbatch --wait --wrap nproc")

Its host name is "guest". tools/debian-guest lists what is installed; Slurm's daemons are there, but disabled.
FLURM_GUEST=12 selects Debian 12 instead of 13. With FLURM_GUEST_BUILD=host, install() uses the programs in FLURM_BIN
instead of building packages for the guest's release.
"""

import glob
import json
import os
import re
import shlex
import shutil
import socket
import subprocess
import tempfile
import unittest

from harness import CACHE, built_programs

HERE = os.path.dirname(os.path.abspath(__file__))
SOURCE = os.path.dirname(os.path.dirname(HERE))
BIN = built_programs()
CODENAMES = {12: "bookworm", 13: "trixie"}
DEBIAN = int(os.environ.get("FLURM_GUEST", 13))
DAEMONS = ("flurmdbd", "flurmctld", "flurmnd")
PROGRAMS = {"flurm", *DAEMONS, "flurmdev", "flurmstepd", "flurmspank", "flurmpmix", "flurmx11", "flurmcred", "flurmlua",
            "flurmlua51", "flurmhdf5"}
BOOT_TIMEOUT = 1200
# With a thread for each CPU, QEMU 7.2 can run a breakpoint that the kernel has removed again, and the kernel panics.
ACCELERATOR = "tcg,thread=single"
# These only slow down an emulated boot.
MASKED = ("ldconfig", "systemd-binfmt", "systemd-journal-catalog-update", "systemd-hwdb-update", "systemd-sysusers",
          "modprobe@", "systemd-pstore")
KERNEL_OPTIONS = ("root=/dev/vda rw console=ttyS0 TERM=dumb loglevel=5 panic=-1 mitigations=off no_timer_check",
                  "cryptomgr.notests systemd.show_status=1 systemd.wants=guest-agent.service",
                  *(f"systemd.mask={unit}.service" for unit in MASKED))


def tool(name, *arguments):
    """Runs a script of tools/ and returns its output. Skips the test if this machine cannot run it."""
    done = subprocess.run([f"{SOURCE}/tools/{name}", *arguments], capture_output=True, text=True)
    if done.returncode == 77:
        raise unittest.SkipTest(done.stderr.strip())
    if done.returncode:
        raise AssertionError(f"{name} exited with {done.returncode}:\n{done.stdout[-6000:]}{done.stderr[-6000:]}")
    return done.stdout.strip()


def build_root(release):
    """The Debian directory of `tool("debian-build", release, ...)`."""
    return f"{CACHE}/build-{release}"


class Guest:
    """Use as a context manager; the disk is discarded at the end. The host directory `share` is the guest's /share."""

    def __init__(self, debian=DEBIAN, smp="2", memory_mib=2048):
        """`smp` is the value of QEMU's -smp, for example "sockets=1,cores=2,threads=2"."""
        if not (shutil.which("qemu-system-x86_64") and shutil.which("qemu-img")):
            raise unittest.SkipTest("needs qemu-system-x86 and qemu-utils")
        self.codename, self.smp, self.memory_mib = CODENAMES[debian], smp, memory_mib
        self.image = tool("debian-guest", self.codename)
        self.qemu = None

    def __enter__(self):
        self.directory = tempfile.mkdtemp(prefix="flurm-guest-")
        self.share = self.directory + "/share"
        try:
            os.mkdir(self.share)
            os.chmod(self.share, 0o1777)
            shutil.copy(HERE + "/programs/guest_agent.py", self.share + "/.guest_agent.py")
            subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", self.image + "/disk",
                            self.directory + "/disk"], check=True)
            self.boot()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.power_cut()
        shutil.rmtree(self.directory)

    def boot(self):
        """Starts the machine, and returns when it has reached multi-user.target."""
        self.agent, port = socket.socketpair()
        self.responses = self.agent.makefile()
        with port, open(self.directory + "/console", "a") as console:
            self.qemu = subprocess.Popen([
                "setpriv", "--pdeathsig", "KILL", "qemu-system-x86_64", "-accel", ACCELERATOR, "-cpu", "Nehalem",
                "-smp", str(self.smp), "-m", str(self.memory_mib), "-nodefaults", "-nic", "none", "-display", "none",
                "-no-reboot", "-serial", "stdio", "-device", "virtio-rng-pci",
                "-drive", f"file={self.directory}/disk,if=virtio",
                "-virtfs", f"local,path={self.share},mount_tag=share,security_model=none",
                "-chardev", f"socket,id=agent,fd={port.fileno()}", "-device", "virtio-serial-pci",
                "-device", "virtserialport,chardev=agent,name=agent",
                "-kernel", self.image + "/kernel", "-initrd", self.image + "/initrd",
                "-append", " ".join(KERNEL_OPTIONS),
            ], stdin=subprocess.DEVNULL, stdout=console, stderr=console, pass_fds=[port.fileno()])
        self._receive(BOOT_TIMEOUT)

    def power_cut(self):
        """Stops the machine at once: what its kernel has not written is lost. boot() starts it again."""
        if self.qemu:
            self.qemu.kill()
            self.qemu.wait()
            self.responses.close()
            self.agent.close()
            self.qemu = None

    def reboot(self):
        """Runs `systemctl reboot` and waits for the next boot. Returns the console output of the shutdown."""
        start = len(self.console())
        self._send(["systemctl", "reboot"], "", BOOT_TIMEOUT)
        try:
            self.qemu.wait(BOOT_TIMEOUT)
        except subprocess.TimeoutExpired:
            raise AssertionError("the guest did not shut down:\n" + self.console()[start:]) from None
        shutdown = self.console()[start:]
        self.power_cut()
        self.boot()
        return shutdown

    def console(self):
        """The console output of all boots so far, without colours."""
        with open(self.directory + "/console", errors="replace") as file:
            return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", file.read())

    def _send(self, argv, stdin, timeout):
        self.agent.sendall(json.dumps({"argv": argv, "stdin": stdin, "timeout": timeout}).encode() + b"\n")

    def _receive(self, timeout):
        self.agent.settimeout(timeout)
        try:
            return json.loads(self.responses.readline())
        except (OSError, ValueError) as error:
            raise AssertionError("the guest does not respond; its console:\n" + self.console()[-4000:]) from error

    def try_run(self, script, user=None, stdin="", timeout=300):
        """Runs a script with `bash -e` as root or `user`, in the home directory. Returns a CompletedProcess.

        Scripts run one at a time. Processes that they start in the background keep running."""
        as_user = ["runuser", "-u", user, "--"] if user else []
        self._send([*as_user, "bash", "-ec", "cd 2>/dev/null || cd /tmp; " + script], stdin, timeout)
        status, out, err = self._receive(timeout + 60)
        if status is None:
            raise AssertionError(f"timed out after {timeout} s: {script}\n{out}{err}")
        return subprocess.CompletedProcess(script, status, out, err)

    def run(self, script, **options):
        """Runs a script that must succeed, and returns its standard output."""
        done = self.try_run(script, **options)
        if done.returncode:
            raise AssertionError(f"exit status {done.returncode}: {script}\n{done.stdout}{done.stderr}")
        return done.stdout

    def write(self, path, text, mode=0o644):
        self.run(f"install -D -m {mode:o} /dev/stdin {shlex.quote(path)}", stdin=text)

    def install(self):
        """Installs FLURM. All daemons are enabled, and those that have a configuration file are started."""
        if os.environ.get("FLURM_GUEST_BUILD") == "host":
            self.install_host_build()
        else:
            self.install_packages()

    def share_packages(self):
        """Builds the packages for the guest's release, and puts them in its /share/packages."""
        packages = self.share + "/packages"
        if not os.path.isdir(packages):
            tool("debian-build", self.codename, "--packages", packages)

    def install_packages(self):
        """Returns the output of dpkg."""
        self.share_packages()
        return self.run("dpkg -i /share/packages/*.deb 2>&1", timeout=BOOT_TIMEOUT)

    def install_host_build(self, programs=BIN):
        """Installs this machine's programs, the shared libraries that the guest lacks, and this checkout's units.

        Daemons that are already running keep their old program."""
        self.install_host_programs(programs)
        self.install_units()
        self.run("systemctl enable --now " + " ".join(DAEMONS))

    def install_host_programs(self, programs=BIN):
        files = {("/usr/bin/" if name == "flurm" else "/usr/sbin/") + name: f"{programs}/{name}"
                 for name in glob.glob("flurm*", root_dir=programs) if name != "flurm-sim"}
        linked = subprocess.run(["ldd", *files.values()], capture_output=True, text=True).stdout
        libraries = shlex.join(set(re.findall(r"=> (/\S+)", linked)))
        files |= {path: path for path in self.run(f'for f in {libraries}; do [ -e "$f" ] || echo "$f"; done').split()}
        with tempfile.TemporaryDirectory(dir=self.share) as staged:
            for target, path in files.items():
                shutil.copy(path, staged)
                self.run(f"install -D /share/{os.path.basename(staged)}/{os.path.basename(path)} {target}")

    def install_units(self):
        """Puts this checkout's units and drop-ins where the packages do, without reloading systemd."""
        units = "/usr/lib/systemd/system"
        targets = {f"{name}.service.in": f"{units}/{name}.service" for name in (*DAEMONS, "flurm-backup")}
        targets["flurmdbd-basic.conf.in"] = units + "/flurmdbd.service.d/40-basic.conf"
        targets["flurmdbd-strict.conf"] = units + "/flurmdbd.service.d/50-strict.conf"
        targets["flurmctld-strict.conf"] = "/usr/share/flurm/flurmctld-strict.conf"
        for name, target in targets.items():
            with open(f"{SOURCE}/packaging/systemd/{name}") as file:
                self.write(target, file.read().replace("@SBIN@", "/usr/bin" if "backup" in name else "/usr/sbin"))
