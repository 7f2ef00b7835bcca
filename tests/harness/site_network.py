"""The services of a Compose file in docker/ as machines: namespaces with a name and an address each, on one bridge.

No route leads out of them. They share the files and the process ids of their site.
"""

import json
import os
import pathlib
import shlex
import shutil
import subprocess

from harness.cluster import wait_for
from harness.slurm_site import SlurmSite

TOP = pathlib.Path(__file__).resolve().parents[2]
SLURM, FLURM, BALANCER = "172.31.0.10", "172.31.0.20", "172.31.0.2"
PILOT = "flurm-node-1"

HAPROXY_CONF = f"""defaults
  mode tcp
  timeout connect 5s
  timeout client 5m
  timeout server 5m
  timeout server-fin 5s
listen slurm_controllers
  bind {BALANCER}:6817
  server controller %s
"""


def services_of(name, top=TOP):
    """As Compose understands the file. Debian's Python has the reader of YAML."""
    text = subprocess.check_output(["docker-compose", "-f", top / f"docker/docker-compose.{name}.yml", "config"])
    convert = "import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)"
    return json.loads(subprocess.check_output(["/usr/bin/python3", "-c", convert], input=text))["services"]


class Machines(SlurmSite):
    """`host=` names a service or its daemon; without it a command runs on the service whose name begins with test-."""

    DAEMONS = {"slurmctld": "slurm-controller", "flurmctld": "flurm-controller", "slurmdbd": "slurm-dbd"}

    def __init__(self, services, **options):
        super().__init__(**options)
        self.services, self.holders = services, {}
        self.addresses = {name: each["networks"]["migration-net"]["ipv4_address"] for name, each in services.items()}
        self.client = next(name for name in services if name.startswith("test-"))

    def inside(self, user=None, cwd=None, host=None):
        words = super().inside(user, cwd)
        holder = self.holders[self.DAEMONS.get(host, host or self.client)]
        return [words[0], f"--target={holder}", "--net", "--uts", *words[2:]]

    def hostname(self, service):
        return self.services.get(service, {}).get("hostname", service)

    def name_service(self, more=""):
        """Writes over the old text, so that no reader finds the file empty."""
        with open(self.folder + "/hosts", "r+") as file:
            file.write("127.0.0.1 localhost\n" + "".join(
                f"{address} {self.hostname(name)} {name}\n" for name, address in self.addresses.items()) + more)

    def make_namespaces(self):
        super().make_namespaces()
        for name in ("switch", *self.addresses):
            script = f"hostname {self.hostname(name)} && ip link set lo up && echo && exec sleep infinity"
            holder = subprocess.Popen([*super().inside(), "unshare", "--net", "--uts", "sh", "-c", script],
                                      stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            self.children.append(holder)
            with holder.stdout:
                if (said := holder.stdout.readline()) != b"\n":
                    raise AssertionError(f"no machine {name}: {said}")
            self.holders[name] = holder.pid
        self.run("ip", "-batch", "-", host="switch", stdin="link add net up type bridge\n" + "".join(
            f"link add port{number} up master net type veth peer name eth0 netns {self.holders[name]}\n"
            for number, name in enumerate(self.addresses)))
        for name, address in self.addresses.items():
            self.run("ip", "-batch", "-", host=name, stdin=f"address add {address}/24 dev eth0\nlink set eth0 up\n")
        pathlib.Path(self.folder, "hosts").touch()
        self.name_service()
        self.run("mount", "--bind", self.folder + "/hosts", "/etc/hosts")


class Composed(Machines):
    """Each service runs the command that the file gives it."""

    def path(self, text):
        """Where the site has what the images have at their root."""
        return f"{self.folder}/docker{text}" if text.startswith("/") else text

    @property
    def conf(self):
        return self.path(self.services[self.client]["environment"]["SLURM_CONF"])

    def up(self):
        self.make_namespaces()
        for folder in ("docker/config", "docker/jobs", "docker/scripts", "tools/migration"):
            shutil.copytree(TOP / folder, f"{self.folder}/{folder}")
        for folder in ("/run", "/var/lib", "/var/log", "/var/spool"):
            self.run("mount", "-t", "tmpfs", "-o", "mode=755", "none", folder)
        for name, service in self.services.items():
            with open(f"{self.dir}/log/{name}.log", "w") as log:
                self.spawn(*self.path(service["command"]).split(), host=name, stdout=log, stderr=log)
        return self


class Switched(Machines):
    """The services of docker-compose.migration-e2e.yml, with daemons that a test starts and stops.

    `switch` is how traffic finds the controller: "dns", "haproxy" or "slurmctldhost"."""

    dbd_host, database_host = "slurm-dbd", "mysql"

    def __init__(self, services, switch):
        self.switch, self.rerouted = switch, ()
        port = 6817 if switch == "dns" else 16817  # a name cannot change the port
        super().__init__(services, accounting=True, cpus=8, extra=(
            "AuthAltTypes=auth/jwt\nAuthAltParameters=jwt_key={dir}/etc/jwt.key\n"
            f"PartitionName=batch Nodes=slurm-node-[1-2] Default=YES\nPartitionName=pilot Nodes={PILOT}\n"),
            flurm_extra=f"SlurmAddress={SLURM}\nSyncInterval=1\n")
        self.port, self.dbd_port, self.shadow_port, self.http_port, self.raft_port = 6817, 6819, port, 8080, 9101
        self.programs = {"slurm-node-1": "slurmd", "slurm-node-2": "slurmd", PILOT: "flurmnd"}
        self.names = list(self.programs)
        self.database.address = self.addresses["mysql"]
        if switch == "haproxy":
            self.addresses["load-balancer"] = BALANCER

    def machines(self):
        address = {"dns": "controller", "haproxy": BALANCER, "slurmctldhost": SLURM}[self.switch]
        return f"SlurmctldHost=slurm-controller({address})\nSlurmctldPort=6817\nNodeName={','.join(self.names)}\n"

    def configure(self):
        super().configure()
        self.database.sql("grant all on *.* to 'slurm'@'%' identified by 'slurm'").check_returncode()
        self.write("jwt.key", os.urandom(16).hex(), secret=True)
        text = pathlib.Path(self.conf).read_text()
        for name, address, port in (("slurm", SLURM, 6817), ("flurm", FLURM, self.shadow_port)):
            self.write(f"to-{name}.conf", text.replace(self.machines().partition("NodeName")[0], (
                f"SlurmctldHost={name}-controller({address})\nSlurmctldPort={port}\n")))
        self.lead_to("slurm")

    def lead_to(self, whom):
        """Sends the traffic to "slurm" or "flurm"."""
        address, port = (SLURM, 6817) if whom == "slurm" else (FLURM, self.shadow_port)
        if self.switch == "dns":
            self.name_service(address + " controller\n")
        elif self.switch == "haproxy":
            self.write("haproxy.cfg", HAPROXY_CONF % f"{address}:{port}")
            old = self.pid("haproxy")
            self.run("haproxy", "-D", "-n", 200, "-f", self.dir + "/etc/haproxy.cfg",
                     "-p", self.dir + "/run/haproxy.pid", *(["-sf", old] if old else []), host="load-balancer")
            wait_for(lambda: not (old and self.owns(old)), 60, "the end of the former HAProxy")
        else:
            self.rerouted = (None, "load-generator", PILOT) if whom == "flurm" else ()
            if self.stop(PILOT):
                self.start(PILOT)

    def conf_of(self, host):
        return self.dir + "/etc/to-flurm.conf" if host in self.rerouted else self.conf

    def at(self, whom, *argv):
        """A client's output that asks "slurm" or "flurm", wherever the traffic goes."""
        return self.run(*argv, env={"SLURM_CONF": f"{self.dir}/etc/to-{whom}.conf"})

    def start_command(self):
        return shlex.join(self.inside(host="slurmctld")) + " " + super().start_command()

    def http(self, path, *options, port=8080, host="flurmctld"):
        """Status and content; `options` are curl's."""
        where = "localhost" if host == "flurmctld" else FLURM
        text = self.run("curl", "-sS", "-w", "%{http_code}", *options, f"http://{where}:{port}{path}", host=host)
        return int(text[-3:]), json.loads(text[:-3])
