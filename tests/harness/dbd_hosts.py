"""A site whose accounting daemons have hosts of their own, with links that a test can cut. Needs a private network."""

import contextlib
import os
import subprocess

from harness.accounted import MariaDb, PostgreSql
from harness.cluster import wait_for
from harness.configured import Configured

CLUSTER = "10.9.0.1"  # of the controller and the clients
DATABASE, SECOND_DATABASE = "10.9.1.1", "10.9.1.2"  # both reach the same server
HOSTS = {"primary": "10.9.0.2", "backup": "10.9.0.3"}


class DbdHosts(Configured):
    """Daemons and hosts are named "primary" and "backup". `dbd`: more lines of slurmdbd.conf."""

    def __init__(self, store="sqlite", hosts=("primary",), program="flurmdbd", dbd="", **options):
        super().__init__("AccountingStorageEnforce=associations", **options)
        self.store, self.hosts, self.dbd, self.holders = store, hosts, dbd, {}
        self.programs.update(dict.fromkeys(hosts, program))
        servers = {"mysql": MariaDb, "pgsql": PostgreSql}
        self.server = servers[store](self.folder + "/server") if store in servers else None

    def __exit__(self, *rest):
        if self.keeper:
            self.try_run("ip", "-force", "-batch", "-",
                         stdin="".join(f"link delete {name}\n" for name in ("switch", *self.hosts)))
        if self.server:
            self.server.stop()
        super().__exit__(*rest)

    def inside(self, user=None, cwd=None, host=None):
        words = super().inside(user, cwd)
        if host not in self.holders:
            return words
        return [words[0], f"--target={self.holders[host]}", "--net", "--uts", *words[2:]]

    def ip(self, *lines, host=None):
        self.run("ip", "-batch", "-", stdin="\n".join(lines) + "\n", host=host)

    def make_hosts(self):
        def drop_table(device):
            """Table 9 routes to a neighbour that does not exist."""
            return (f"neighbour add 10.9.0.9 lladdr 02:00:00:00:00:09 dev {device}",
                    "route add default via 10.9.0.9 table 9")

        self.ip("link add switch up type bridge", f"address add {CLUSTER}/24 dev switch",
                *(f"address add {address}/32 dev switch" for address in (DATABASE, SECOND_DATABASE)),
                *drop_table("switch"))
        for name in self.hosts:
            holder = self.spawn("unshare", "--net", "--uts", "sh", "-c",
                                f"hostname {name} && echo && exec sleep infinity", stdout=subprocess.PIPE)
            with holder.stdout:
                holder.stdout.readline()
            self.holders[name] = holder.pid
            self.ip(f"link add {name} up master switch type veth peer name eth0 netns {holder.pid}")
            self.ip("link set lo up", "link set eth0 up", f"address add {HOSTS[name]}/24 dev eth0",
                    f"route add default via {CLUSTER}", *drop_table("eth0"), host=name)

    def start_server(self):
        self.server.address, self.server.options = "0.0.0.0", ("--skip-name-resolve",)
        self.server.start()
        if self.store == "mysql":
            self.server.sql("grant all on acct.* to 'slurm'@'%' identified by 'slurm'").check_returncode()

    def start_munged(self, host):
        """Each host has its own."""
        self.run("munged", "--force", "--origin=127.0.0.1", f"--key-file={self.dir}/munge/key",
                 f"--socket={self.dir}/munge/{host}", f"--pid-file={self.dir}/run/munged-{host}.pid",
                 *(f"--{name}-file={self.dir}/munge/{host}.{name}" for name in ("log", "seed")))
        self.programs["munged-" + host] = "munged"

    def dbd_conf(self, host):
        lines = [f"AuthInfo=socket={self.dir}/munge/{host}", "DbdHost=primary", f"DbdAddr={HOSTS['primary']}",
                 f"DbdPort={self.dbd_port}", "SlurmUser=slurm", f"LogFile={self.dir}/log/{host}.log",
                 f"PidFile={self.dir}/run/{host}.pid", f"StorageType=accounting_storage/{self.store}"]
        if "backup" in self.hosts:
            lines.append("DbdBackupHost=backup")
        if self.server:
            lines += [f"StorageHost={DATABASE}", f"StoragePort={self.server.port}", "StorageUser=slurm",
                      "StoragePass=slurm", "StorageLoc=acct"]
        else:
            lines.append(f"StorageLoc={self.dir}/disk/accounting.db")
        return "\n".join(lines) + "\n" + self.dbd

    def conf_of(self, host):
        return f"{self.dir}/etc/{host}/slurm.conf" if host in self.hosts else self.conf

    def configure(self):
        self.extra += (f"\nAccountingStorageType=accounting_storage/slurmdbd\nAccountingStoragePort={self.dbd_port}\n"
                       f"AccountingStorageHost={HOSTS['primary']}\nAccountingStoragePass={self.dir}/munge/socket\n")
        if "backup" in self.hosts:
            self.extra += f"AccountingStorageBackupHost={HOSTS['backup']}\n"
        super().configure()
        self.make_hosts()
        self.run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=16m,uid=slurm,mode=755", "none", self.dir + "/disk")
        if self.server:
            self.start_server()
        for host in self.hosts:
            os.mkdir(f"{self.dir}/etc/{host}")
            self.write(host + "/slurmdbd.conf", self.dbd_conf(host), secret=True)
            self.start_munged(host)
            self.start(host)
            wait_for(lambda: self.try_run("sacctmgr", "list", "cluster").returncode == 0, 90, "the accounting daemon")

    def up(self):
        super().up()
        wait_for(self.control_host, 60, "the controller's registration")
        self.sacctmgr("add", "account", "lab")
        return self

    @contextlib.contextmanager
    def dropped(self, host, outgoing, incoming=None):
        """Silently drops the host's packets that match these selectors of `ip rule`."""
        rules = [(host, outgoing)] + ([(None, f"{incoming} to {HOSTS[host]}")] if incoming else [])
        with contextlib.ExitStack() as repair:
            for where, selector in rules:
                self.ip(f"rule add {selector} table 9", host=where)
                repair.callback(self.ip, f"rule delete {selector} table 9", host=where)
            yield

    @contextlib.contextmanager
    def cut(self, host, *addresses):
        with contextlib.ExitStack() as cuts:
            for address in addresses:
                cuts.enter_context(self.dropped(host, f"to {address}", f"from {address}"))
            yield

    def updates_dropped(self):
        """The daemon cannot connect to the controller, but the controller's own connection works."""
        return self.dropped("primary", f"ipproto tcp dport {self.port}")

    def control_host(self):
        return self.try_run("sacctmgr", "-nP", "list", "cluster", "format=controlhost").stdout.strip()

    def add_user(self, user):
        self.sacctmgr("add", "user", user, "account=lab")

    def may_submit(self, user):
        return self.try_run("sbatch", "--test-only", "--wrap=true", user=user).returncode == 0

    def wait_users(self, allowed, denied=()):
        wait_for(lambda: all(map(self.may_submit, allowed)) and not any(map(self.may_submit, denied)), 90,
                 f"a controller that accepts {allowed} and rejects {denied}")

    def wait_recorded(self, job):
        wait_for(lambda: "COMPLETED" in self.try_run("sacct", "-Xj", job).stdout, 120, f"the record of job {job}")
