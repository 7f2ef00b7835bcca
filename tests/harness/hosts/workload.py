"""Clients that keep a site busy, and record what they were told."""

import collections
import random
import re
import threading
import time

from harness.hosts.common import BEAT, RUN, USERS, now, save, until
from harness.hosts.faults import admin, faults
from harness.hosts.site import hosts_of, leader, login

history, jobs, stopping = [], {}, threading.Event()


def client(host, kind, *command, tag=None, **options):
    result = host.run(*command, **options)
    result.kind, result.tag, result.host, result.cluster = kind, tag, host.name, host.cluster
    result.via = getattr(options.get("via"), "name", None)
    history.append(result)
    save("history", vars(result) | dict(command=command, t=round(result.start - RUN.start, 2), out=result.out[:300]))
    return result


class Job:
    """One submission, with a tag of its own, and what the clients did to it."""

    def __init__(self, rng, kind, seconds, *options, tasks=1, licenses=0, mode="batch"):
        self.rng, self.kind, self.tasks, self.licenses, self.ops = rng, kind, tasks, licenses, collections.defaultdict(
            list)
        self.tag, self.user, self.host = f"{kind}-{rng.number}", rng.choice(list(USERS)), rng.choice(hosts_of("login"))
        while self.tag in jobs:
            self.tag += "+"
        self.exit, self.id, self.submitted, self.after = rng.choice(
            (0, 0, 0, 0, 3)) if kind != "first" else 0, None, None, None
        jobs[self.tag] = self
        command = ["srun"] if kind == "srun" else ["sbatch", "--parsable", "-o/dev/null"]
        command += [f"-J{self.tag}", "-t10", "-D/tmp", *options, *([f"-Llic:{licenses}"] if licenses else [])]
        self.submitted = self.do(command[0], *command, f"{RUN.dir}/job", self.tag, round(seconds / BEAT), self.exit,
                                 "task" if kind == "srun" else mode, timeout=240 if kind == "srun" else 100)
        if kind != "srun" and self.submitted.rc == 0:
            self.id = int(self.submitted.out.split(";")[0])

    def do(self, kind, *command, pinned=False, root=False, **options):
        via = self.rng.choice(hosts_of("ctl", self.host.cluster)) if pinned or self.rng.random() < 0.3 else None
        result = client(self.host, kind, *command, tag=self.tag, user=None if root else self.user, via=via, **options)
        self.ops[kind].append(result)
        return result

    def insist(self, kind, *command):
        return until(lambda: self.do(kind, *command).rc == 0, 240, 3)

    def show(self):
        return self.do("show", "scontrol", "-o", "show", "job", self.id, pinned=True)


def short(rng):
    job = Job(rng, "short", rng.choice((0, 0, 0.5, 2)), f"-c{rng.choice((1, 1, 2, 4))}")
    if job.id and not RUN.federation and rng.random() < 0.5:
        job.show()


def array(rng):
    Job(rng, "array", rng.choice((0, 0, 0, 1)), f"-a1-{RUN.array}", f"-c{rng.choice((1, 2))}", tasks=RUN.array)


def gpu(rng):
    Job(rng, "gpu", rng.choice((1, 4, 10, 70 if rng.random() < 0.5 else 4)), f"--gres=gpu:{rng.choice((1, 1, 2))}")


def license(rng):
    Job(rng, "license", rng.choice((1, 2, 6)), licenses=rng.choice((1, 1, 2)))


def long(rng):
    Job(rng, "long", rng.uniform(40, 90), rng.choice(("--requeue", "--requeue", "--no-requeue")))


def steps(rng):
    Job(rng, "steps", rng.choice((1, 5, 15)), "-N2", mode="step")


def srun(rng):
    Job(rng, "srun", rng.choice((0, 1, 5)), f"-N{rng.choice((1, 2))}")


def abandon(rng):
    """An srun is killed while its job is pending, as when a login host fails."""
    rng.choice(hosts_of("login")).run("srun", f"-Jabandoned-{rng.number}", "-t10", "--begin=now+8", "true", timeout=4)


def cancel(rng):
    job = Job(rng, "cancel", 100, *rng.choice(([], [], ["--begin=now+5"])))
    if job.id:
        time.sleep(rng.choice((0, 0, 1, 6)))
        job.insist("scancel", "scancel", *rng.choice(([job.id], [job.id], ["-n", job.tag])))


def hold(rng):
    job = Job(rng, "hold", 0, "--begin=now+6")
    if job.id:
        job.do("hold", "scontrol", "hold", job.id)
        job.show()
        time.sleep(12)
        until(lambda: (r := job.do("release", "scontrol", "release", job.id)).rc == 0 or "finished" in r.err, 240, 3)


def requeue(rng):
    job = Job(rng, "requeue", 6)
    if job.id:
        time.sleep(rng.uniform(0, 5))
        for _ in range(rng.choice((1, 1, 2))):
            job.do("requeue", "scontrol", "requeue", job.id)
            if rng.random() < 0.5:
                job.do("update", "scontrol", "update", f"job={job.id}", "StartTime=now")
                time.sleep(rng.uniform(0, 2))


def suspend(rng):
    job = Job(rng, "suspend", 10)
    if job.id:
        time.sleep(rng.uniform(0, 3))
        job.do("suspend", "scontrol", "suspend", job.id, root=True)
        time.sleep(rng.choice((0, 8)))
        until(
            lambda: not re.search("contact|imed out|Unexpected|Zero|endpoint|standby",
                                  job.do("resume", "scontrol", "resume", job.id, root=True).err), 240, 3)


def limit(rng):
    Job(rng, "limit", 200, "-t1")


def chain(rng):
    first = Job(rng, "first", 2)
    if first.id:
        Job(rng, "second", 0, f"-dafterany:{first.id}").after = first


WORK = {
    short: 40, array: 4, gpu: 10, license: 6, long: 2, steps: 3, srun: 4, cancel: 8, hold: 4, requeue: 5, chain: 4,
    suspend: 2, limit: 0.5, abandon: 0.3
}


def submit_register(cluster):
    result = admin(login(cluster), "sbatch", "--parsable", "-H", "-Jregister", "--comment=0", "--wrap=true")
    return int(result.out.split(";")[0])


def register(cluster, job):
    """One writer counts upwards in a held job's comment; readers ask each controller in turn."""
    host = login(cluster)

    def reader(controller):
        while not stopping.wait(2):
            client(host, "read", "squeue", "-hj", job, "-o%k", via=controller)

    for controller in hosts_of("ctl", cluster):
        threading.Thread(target=reader, args=(controller, ), daemon=True).start()
    value = 0
    while not stopping.wait(1):
        value += 1
        client(host, "write", "scontrol", "update", f"job={job}", f"comment={value}", tag=value)
    until(lambda: host.run("scancel", job).rc == 0, 200, 3)


def workload(end, registers):
    """`registers`: each cluster's job from submit_register()."""
    threads = [threading.Thread(target=register, args=each, daemon=True) for each in registers.items()]
    number = backlog = 0
    for each in threads:
        each.start()
    while now() < end or any(f["end"] > now() for f in faults):
        time.sleep(1 / RUN.rate)
        threads = [each for each in threads if each.is_alive()]
        if now() > backlog:
            seen = login().run("curl", "-sm1", f"http://{(leader() or hosts_of('ctl')[0]).name}:9090/health").out
            crowded, backlog = int((re.findall(r'"pending":(\d+)', seen) or [0])[0]) > 60 + 3 * RUN.array, now() + 3
        if len(threads) < 40 and not crowded:
            number += 1
            rng = random.Random(f"{RUN.seed}/{number}")
            rng.number = number
            threads.append(threading.Thread(target=rng.choices(list(WORK), WORK.values())[0], args=(rng, ),
                                            daemon=True))
            threads[-1].start()
    stopping.set()
    until(lambda: not any(each.is_alive() for each in threads), 120)
