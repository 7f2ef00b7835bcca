"""The faults of hosts and links that can be injected into a site."""

import contextlib
import itertools
import os
import shutil
import signal
import subprocess
import threading
import time
import traceback

from harness.hosts.common import RUN, SLURMD_TIMEOUT, children, find, now, say, send, sh, until
from harness.hosts.site import OVER_QUOTA, configure, hosts, hosts_of, leader, login

PORTS = "{ 6817, 6818, 6819, 8080, 9101 }"
FAULTS, faults, rules, rules_lock = {}, [], {}, threading.Lock()


def fault(group):
    """A fault is a generator. It injects, yields (seconds, the hosts that it harms, a remark), and heals."""

    def register(function):
        FAULTS[function.__name__] = (group, contextlib.contextmanager(function))
        return function

    return register


@contextlib.contextmanager
def filtered(*lines):

    def apply():
        body = "\n".join(line for each in rules.values() for line in each)
        sh("nft -f -",
           input=f"flush ruleset\ntable bridge t {{ chain c {{ type filter hook forward priority 0;\n{body}\n}}\n}}\n")

    key = object()
    with rules_lock:
        rules[key] = lines
        apply()
    try:
        yield
    finally:
        with rules_lock:
            del rules[key]
            apply()


def flow(sources, targets):
    return "ip saddr { %s } ip daddr { %s }" % tuple(", ".join(h.ip for h in side) for side in (sources, targets))


def cut(left, right):
    return filtered(flow(left, right) + " drop", flow(right, left) + " drop")


def others(*these, role=None):
    return [h for h in hosts.values() if h not in these and role in (None, h.role)]


def some_controller(rng, cluster):
    any_one, wants_leader = rng.choice(hosts_of("ctl", cluster)), rng.random() < 0.6
    return (leader(cluster) or any_one) if wants_leader else any_one


def admin(host, *command, tries=1):
    for _ in range(tries):
        if (result := host.run(*command, timeout=200)).rc == 0:
            return result
        time.sleep(3)
    find("HARNESS", "an administrator's command failed",
         f"at {now() - RUN.start:.0f}: {command}: {result.out} {result.err}")


@fault("net")
def isolate_controller(rng, cluster):
    host = some_controller(rng, cluster)
    with cut([host], others(host)):
        yield rng.uniform(5, 25), [host], ""


@fault("net")
def split_controllers(rng, cluster):
    host = some_controller(rng, cluster)
    with cut([host], others(host, role="ctl")):
        yield rng.uniform(5, 25), [host], "clients and nodes still reach it"


@fault("net")
def leader_with_nodes(rng, cluster):
    side = [leader(cluster) or hosts_of("ctl", cluster)[0]] + rng.sample(hosts_of("node", cluster), 2) + hosts_of(
        "login", cluster)[-1:]
    with cut(side, others(*side)):
        yield rng.choice((15, SLURMD_TIMEOUT + 15)), side, ""


@fault("net")
def bridge(rng, cluster):
    one = some_controller(rng, cluster)
    other = rng.choice([h for h in hosts_of("ctl", cluster) if h is not one])
    with cut([one], [other]):
        yield rng.uniform(5, 25), [one, other], "the third reaches both"


@fault("net")
def one_way(rng, cluster):
    host = some_controller(rng, cluster)
    a, b = rng.sample([[host], others(host, role="ctl")], 2)
    with filtered(f"{flow(a, b)} tcp dport {PORTS} drop"):
        yield rng.uniform(5, 25), [host], "cannot call out" if host in a else "cannot be called"


@fault("net")
def no_quorum(rng, cluster):
    with filtered(flow(hosts_of("ctl", cluster), hosts_of("ctl", cluster)) + " drop"):
        yield rng.uniform(5, 20), hosts_of("ctl", cluster), ""


@fault("net")
def cut_node(rng, cluster):
    node = rng.choice(hosts_of("node", cluster))
    with cut([node], hosts_of("ctl")):
        yield rng.choice((15, SLURMD_TIMEOUT + 25)), [node], ""


@fault("net")
def cut_dbd(rng, cluster):
    host = rng.choice(hosts_of("dbd"))
    side = rng.choice([hosts_of("ctl")] + [hosts_of("database"), others(host)] * RUN.mariadb)
    with cut([host], side):
        yield rng.uniform(5, 25), [host], "from " + ",".join(each.name for each in side)


@fault("net")
def loss(rng, cluster):
    host, percent = rng.choice((some_controller(rng, cluster), rng.choice(hosts_of("node", cluster)))), rng.choice(
        (5, 20, 40))
    with filtered(*(f"ip {side} {host.ip} numgen random mod 100 lt {percent} drop" for side in ("saddr", "daddr"))):
        yield rng.uniform(10, 25), [host], f"{percent}%"


@contextlib.contextmanager
def delayed(host, ms):
    name = f"d{len(faults)}"
    sh(f"""set -e; ip link add {name} type bridge; ip link set {name} up; ip tuntap add {name}a mode tap
        ip tuntap add {name}b mode tap; ip link set {name}a master {name} up; ip link set {name}b master br0 up""")
    quiet = dict(stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    line = [subprocess.Popen(["vde_switch", "--hub", "--tap", f"{name}a", "--sock", f"{RUN.dir}/{name}"], **quiet)]
    until(lambda: os.path.exists(f"{RUN.dir}/{name}/ctl"), 20)
    line.append(
        subprocess.Popen(["wirefilter", "-v", f"{RUN.dir}/{name}:tap://{name}b", "-d", f"{ms}+{ms // 4}"], **quiet))
    try:
        # The kernel can take a second to notice that a tap was opened. Until then the bridge drops its packets.
        assert until(lambda: all("forwarding" in sh(f"bridge link show dev {name}{end}") for end in "ab"), 20)
        sh(f"ip link set v-{host.name} master {name}")
        yield
    finally:
        sh(f"ip link set v-{host.name} master br0")
        for each in line:
            with each:
                each.kill()
        sh(f"ip link del {name}a; ip link del {name}b; ip link del {name}")


@fault("net")
def delay(rng, cluster):
    host, ms = some_controller(rng, cluster), rng.choice((20, 60, 200))
    with delayed(host, ms):
        yield rng.uniform(10, 25), [host], f"{ms} ms each way"


def down(victims, seconds):
    for host in victims:
        host.stop()
    yield seconds, victims, ""
    for host in victims:
        host.start()


def frozen(host, seconds):
    host.kill(signal.SIGSTOP)
    yield seconds, [host], ""
    host.kill(signal.SIGCONT)


@fault("process")
def kill_controller(rng, cluster):
    yield from down([some_controller(rng, cluster)], rng.uniform(1, 15))


@fault("process")
def kill_all_controllers(rng, cluster):
    yield from down(hosts_of("ctl", cluster), rng.uniform(1, 10))


@fault("process")
def kill_flurmnd(rng, cluster):
    yield from down(rng.sample(hosts_of("node", cluster), 2), rng.uniform(1, 12))


@fault("process")
def kill_dbd(rng, cluster):
    yield from down([rng.choice(hosts_of("dbd"))], rng.uniform(1, 15))


@fault("process")
def kill_stepd(rng, cluster):
    node = rng.choice(hosts_of("node", cluster))
    send(node.stepds()[:3], signal.SIGKILL)
    yield 2, [node], ""


@fault("process")
def crash_node(rng, cluster):
    node = rng.choice(hosts_of("node", cluster))
    node.kill(signal.SIGSTOP)
    send(node.below(), signal.SIGKILL)
    send(node.pids() + node.below(), signal.SIGKILL)
    node.wanted = False
    node.kill(signal.SIGCONT)
    yield from down([node], rng.choice((5, SLURMD_TIMEOUT + 10)))


@fault("process")
def stop_controller(rng, cluster):
    yield from frozen(some_controller(rng, cluster), rng.uniform(2, 25))


@fault("process")
def stop_flurmnd(rng, cluster):
    yield from frozen(rng.choice(hosts_of("node", cluster)), rng.choice((12, SLURMD_TIMEOUT + 20)))


@fault("process")
def stop_dbd(rng, cluster):
    yield from frozen(rng.choice(hosts_of("dbd")), rng.uniform(5, 25))


@fault("process")
def stop_stepd(rng, cluster):
    node = rng.choice(hosts_of("node", cluster))
    send(pids := node.stepds(), signal.SIGSTOP)
    yield rng.uniform(5, 20), [node], ""
    send(pids, signal.SIGCONT)


def turned(host, seconds, **knobs):
    host.turn(**knobs)
    yield seconds, [host], str(knobs)
    host.turn()


@fault("clock")
def clock_offset(rng, cluster):
    yield from turned(some_controller(rng, cluster), rng.uniform(5, 20), clock_s=rng.choice((-90, -20, 20, 90)))


@fault("far")
def clock_beyond_ttl(rng, cluster):
    yield from turned(some_controller(rng, cluster), rng.choice((10, 45)), clock_s=rng.choice((-3600, 600, 86400)))


@fault("deaf")
def leader_cut_from_nodes(rng, cluster):
    host = leader(cluster) or hosts_of("ctl", cluster)[0]
    with cut([host], hosts_of("node", cluster)):
        yield SLURMD_TIMEOUT + 15, [host], "the followers reach them"


@fault("deaf")
def kill_leaders_munged(rng, cluster):
    host = leader(cluster) or hosts_of("ctl", cluster)[0]
    send(children(host.munged.pid), signal.SIGTERM)
    host.munged.wait(30)
    yield SLURMD_TIMEOUT + 15, [host], ""
    host.start_munged()


@fault("disk")
def slow_disk(rng, cluster):
    yield from turned(some_controller(rng, cluster), rng.uniform(10, 25), delay_ms=rng.choice((100, 1000, 100000)))


@fault("disk")
def failing_disk(rng, cluster):
    yield from turned(some_controller(rng, cluster), rng.uniform(5, 20), errno=rng.choice((5, 28)))


@fault("disk")
def full_disk(rng, cluster):
    yield from filled(rng.choice((some_controller(rng, cluster), hosts["dbd"])), rng.uniform(10, 25))


def filled(host, seconds):
    used = shutil.disk_usage(f"{host.dir}/data").used
    sh(f"mount -o remount,size={used + 2**20} {host.dir}/data; cat /dev/zero >{host.dir}/data/filler 2>/dev/null; true")
    yield seconds, [host], ""
    sh(f"rm {host.dir}/data/filler; mount -o remount,size=400m {host.dir}/data")


@fault("outage")
def dead_rack(rng, cluster):
    nodes = hosts_of("node", cluster)
    rack = rng.sample(nodes, 2 * len(nodes) // 3)
    with cut(rack, others(*rack)):
        yield rng.choice((15, SLURMD_TIMEOUT + 20)), rack, ""


@contextlib.contextmanager
def all_turned(cluster, knobs):
    for host, own in zip(hosts_of("ctl", cluster), knobs):
        host.turn(**own)
    yield hosts_of("ctl", cluster)
    for host in hosts_of("ctl", cluster):
        host.turn()


@fault("outage")
def all_disks_slow(rng, cluster):
    delay_ms = rng.choice((1200, 1900))
    with all_turned(cluster, itertools.repeat({"delay_ms": delay_ms})) as controllers:
        yield rng.uniform(10, 25), controllers, f"{delay_ms} ms"
        if not leader(cluster):
            find("ANOMALY", "no controller leads while all disks are slow", context(now()))


@fault("outage")
def all_clocks_wrong(rng, cluster):
    with all_turned(cluster, ({"clock_s": each} for each in rng.sample((7, -7, 14), 3))) as controllers:
        yield rng.uniform(5, 20), controllers, ""


@fault("outage")
def no_directory(rng, cluster):
    with all_turned(cluster, itertools.repeat({"no_directory": True})) as controllers:
        for host in controllers:  # so that they have nothing cached
            host.stop()
            host.start()
        yield rng.uniform(10, 30), controllers, ""


@fault("outage")
def user_over_quota(rng, cluster):
    def ask(*command):
        return login(cluster).run(*command).out

    def drained():
        return ask("sinfo", "-hNo", "%N %E").count("Prolog error")

    if RUN.scripts:
        job = ask("setpriv", f"--reuid={OVER_QUOTA}", "--regid=60", "--clear-groups", "sbatch", "--parsable", "-N3",
                  "-Jover-quota", "-o/dev/null", "-D/tmp", "--wrap=true")
        ask("scontrol", "update", f"job={job}", "priority=4294967000")
        if until(lambda: drained() == 3, 60, 0.5) and not until(lambda: not drained(), 60, 1):
            find("ANOMALY", "a user's prolog was blamed on nodes", ask("sinfo", "-R") + context(now()))
        admin(login(cluster), "scancel", job)
        for line in ask("sinfo", "-hNo", "%N %E").splitlines():  # the job's end can overtake a node's prolog
            if line.endswith("Prolog error"):
                find("expected", "fewer than three nodes stayed drained for a user's prolog", line)
                admin(login(cluster), "scontrol", "update", "state=undrain", "nodename=" + line.split()[0])
        admin(login(cluster), "scontrol", "reconfigure", tries=3)
    yield 0, [], ""


@fault("spool")
def full_spool(rng, cluster):
    yield from filled(rng.choice(hosts_of("node", cluster)), rng.uniform(5, 15))


@fault("revert")
def revert_controller(rng, cluster):
    """A follower's virtual machine goes back to a snapshot that is some seconds old."""
    host = rng.choice([each for each in hosts_of("ctl", cluster) if each is not leader(cluster)])
    host.stop()
    sh(f"cp -a {host.dir}/data/ra {host.dir}/data/old")
    host.start()
    time.sleep(10)
    host.stop()
    sh(f"cd {host.dir}/data; rm -r ra; mv old ra")
    yield 1, [host], ""
    host.start()


@fault("admin")
def wipe_controller(rng, cluster):
    host = some_controller(rng, cluster)
    host.stop()
    shutil.rmtree(f"{host.dir}/data/ra")
    yield 3, [host], ""
    host.start()


@fault("admin")
def replace_member(rng, cluster):
    host = some_controller(rng, cluster)
    host.wanted = False
    if admin(login(cluster), "flurm", "cluster", "remove", host.name):
        until(lambda: host.process.poll() is not None, 30)
        host.stop()
        shutil.rmtree(f"{host.dir}/data/ra")
    yield 5, [host], ""
    admin(login(cluster), "flurm", "cluster", "add", host.name)
    if not host.pids():
        host.start()


@fault("admin")
def upgrade(rng, cluster):
    admin(login(cluster), "flurm", "upgrade")
    for node in hosts_of("node", cluster):
        node.kill(signal.SIGUSR1)
    yield 2, hosts_of("ctl", cluster), ""


@fault("admin")
def reconfigure(rng, cluster):
    configure(cluster, f"MaxJobCount={rng.randrange(20000, 30000)}")
    admin(login(cluster), "scontrol", "reconfigure")
    yield 2, [], ""


@fault("admin")
def transfer_leadership(rng, cluster):
    for _ in range(3):
        admin(login(cluster), "flurm", "cluster", "transfer-leadership", tries=2)
    yield 1, [], ""


@fault("federation")
def split_clusters(rng, cluster):
    with cut(*(hosts_of("ctl", each) for each in RUN.clusters)):
        yield rng.uniform(5, 35), [], ""


@fault("federation")
def one_way_clusters(rng, cluster):
    with filtered(
            f"{flow(hosts_of('ctl', cluster), others(*hosts_of('ctl', cluster), role='ctl'))} tcp dport 6817 drop"):
        yield rng.uniform(5, 35), [], f"from {cluster}"


def inject(name, rng, cluster):
    record = dict(name=name, cluster=cluster, start=now(), end=float("inf"), hosts=[],
                  leader=getattr(leader(cluster), "name", None))
    faults.append(record)
    try:
        with FAULTS[name][1](rng, cluster) as (seconds, victims, remark):
            seconds *= RUN.pace
            record.update(hosts=[h.name for h in victims], remark=remark)
            say(f"{name} {','.join(record['hosts'])} {remark} for {seconds:.0f} s (leader {record['leader']})")
            time.sleep(seconds)
            record["healed"] = now()
    except Exception:
        find("HARNESS", "a fault could not be injected", traceback.format_exc())
    record["end"] = now()
    return record


def during(start, end, host=None, names=None, slack=0):
    return [
        f for f in faults if f["start"] <= end and start <= f["end"] + slack and (
            host is None or host in f["hosts"]) and (names is None or f["name"] in names)
    ]


def context(start, end=None):
    active = [f["name"] + ":" + ",".join(f["hosts"]) for f in during(start, end or start, slack=5)]
    return f"at {start - RUN.start:.1f}, during {active}"
