"""`flurm simulate` beside a live cluster. FLURM_SLURM selects the clients, and FLURM_DAEMONS=slurm Slurm's daemons."""

import csv
import json
import pathlib
import unittest

from harness.cluster import wait_for
from harness.side_by_side import only_flurm, site_of_variant
from harness.slurm_site import main

SETTINGS = """AccountingStorageEnforce=limits,qos
AccountingStorageTRES=gres/gpu
PriorityType=priority/multifactor
PriorityWeightQOS=1000
SchedulerParameters=bf_interval=1,sched_interval=1
PartitionName=debug Nodes=ALL Default=YES
"""
USER = "daemon"
site = None


def setUpModule():
    global site
    site = unittest.enterModuleContext(site_of_variant(accounting=True, extra=SETTINGS))
    wait_for(lambda: any(row["ControlHost"] for row in site.table("cluster")), 60, "the registration")
    for line in ("add qos high priority=10 maxjobspu=1 maxwall=2-0 gracetime=30 flags=DenyOnLimit",
                 "add account lab grptres=gres/gpu=6 qos=normal,high", f"add user {USER} account=lab"):
        site.sacctmgr(*line.split())
    wait_for(lambda: site.try_run("sbatch", "--test-only", "--wrap=true", user=USER).returncode == 0, 60, "the user")


def save(name, text):
    pathlib.Path(site.work, name).write_text(text)
    return name


def simulate(*options):
    """The summary, and the schedule by scenario and job."""
    summary = json.loads(site.run(site.bin + "/flurm", "simulate", "--json", "--schedule=out.csv", *options))
    return summary, {(row["scenario"], row["job"]): row for row in csv.DictReader(site.read("out.csv").splitlines())}


def account_options():
    site.sacctmgr("dump", site.table("cluster")[0]["Cluster"], "file=dump.cfg")
    return "--accounts", "dump.cfg", save("qos.txt", site.run("sacctmgr", "-P", "show", "qos"))


class Live(unittest.TestCase):
    def tearDown(self):
        site.run("scancel", "--partition=debug")
        wait_for(lambda: not site.squeue("%i"), 60, "an empty queue")

    def test_exports_load(self):
        site.run("scontrol", "create", "reservation", "ReservationName=r", "Nodes=n3", "StartTime=now", "Duration=60",
                 "Users=" + USER)
        plain = site.submit("-t5", "-Ja|b", "--gres=gpu:2", "--qos=high", "--wrap=srun true", user=USER)
        # slurmdbd 22.05 omits the reservation of a job that starts in its first second.
        array = site.submit("-t5", "--array=1-2", "--begin=now+2", "--reservation=r", user=USER)
        het = site.run("sbatch", "--parsable", "-t5", "--wrap=true", ":", "-t5", user=USER).strip()
        site.run("scancel", site.submit("--hold", user=USER))
        expected = {plain, array + "_1", array + "_2", het + "+0", het + "+1"}
        wait_for(lambda: {row.split("|")[0] for row in site.run("sacct", "-anXP", "-oJobID,State").splitlines()
                          if row.endswith("COMPLETED")} >= expected, 120, "the records")
        files = (*account_options(), "--reservations", save("r.txt", site.run("scontrol", "show", "reservation")))
        suggested = site.refused(site.bin + "/flurm", "simulate").splitlines()[-1].split()
        exports = [suggested, suggested + ["--delimiter=,"], ["sacct", "-ap", "-Snow-1days", "-oALL"]]
        if site.try_run("sacct", "--json").returncode == 0:  # Slurm may be built without it
            exports.append(["sacct", "-aD", "-Snow-1days", "--json"])
        sources = [("--jobs", save(f"jobs{n}", site.run(*command)), *files) for n, command in enumerate(exports)]
        for source in (*sources, ("--accounting", "--since=2020-01-01")):
            with self.subTest(source=source):
                summary, rows = simulate(*source)
                self.assertEqual({job for (_, job), row in rows.items() if row["outcome"] == "completed"}, expected)
                self.assertNotIn("malformed", str(summary["skipped"]))
                if source[1] == "jobs3" and site.run("sacct", "-V").split()[1].startswith("22.05"):
                    self.assertRegex(str(summary["assumptions"]), "does not define .*first: #")  # its JSON has no names
                    continue
                self.assertEqual(rows["baseline", array + "_1"]["nodes"], "n3")
                self.assertNotRegex(str(summary["assumptions"]), "does not define|There is no|no job uses")
        wait_for(lambda: site.try_run("scontrol", "delete", "ReservationName=r").returncode == 0, 60, "its deletion")

    @only_flurm
    def test_queue(self):
        running = site.submit("-N2", "--exclusive", "-t10", script=site.gate("never"))
        site.wait_state(running, "RUNNING")
        array = site.submit("-N3", "--exclusive", "-t20", "--array=4,6")
        dependent = site.submit("-t1", "--dependency=afterok:" + array)
        held = site.submit("--hold")
        _, rows = simulate("--queue", "--set", "NodeName=n[4-5] CPUs=8 RealMemory=8000")
        begin = int(rows["baseline", running]["start"])
        starts = [int(rows["baseline", job]["start"]) - begin for job in (array + "_4", array + "_6", dependent)]
        self.assertEqual(starts, [600, 1800, 3000])
        self.assertEqual(rows["baseline", held]["reason"], "JobHeldUser")
        self.assertEqual(rows["proposed", array + "_4"]["wait_s"], "0")

    @only_flurm
    def test_same_order(self):
        """Live jobs end when their simulated twins do. Then the same jobs must be running."""
        # nodes, GPUs per node, QOS, time limit, seconds
        jobs = [(1, 4, "normal", 600, 13), (1, 4, "normal", 200, 3), (3, 0, "normal", 100, 2),
                (1, 0, "normal", 2000, 1), (1, 0, "normal", 30, 2), (1, 0, "high", 60, 4),
                (1, 0, "high", 90, 5), (1, 0, "normal", 45, 4)]
        lines = [f"{n}|{USER}|2026-02-02|{qos}|{limit}|{run}|cpu={8 * nodes},gres/gpu={gpus},node={nodes}\n"
                 for n, (nodes, gpus, qos, limit, run) in enumerate(jobs)]
        save("jobs", "JobID|User|Submit|QOS|Timelimit|ElapsedRaw|AllocTRES\n" + "".join(lines))
        spans = {row["job"]: (int(row["start"]), int(row["end"]))
                 for row in simulate("--jobs=jobs", *account_options())[1].values()}
        self.assertEqual(sorted(spans, key=spans.get), list("45076123"))

        site.run("scontrol", "update", "PartitionName=debug", "State=DOWN")
        for n, (nodes, gpus, qos, limit, _) in enumerate(jobs):
            site.submit(f"-J{n}", f"-N{nodes}", "-c8", f"--gres=gpu:{gpus}", f"--qos={qos}", f"-t{limit}",
                        script=site.gate(str(n)), user=USER)
        site.run("scontrol", "update", "PartitionName=debug", "State=UP")
        for now in sorted({time for span in spans.values() for time in span}):
            for name in (name for name, (_, end) in spans.items() if end == now):
                site.open_gate(name)
            running = {name for name, (start, end) in spans.items() if start <= now < end}
            wait_for(lambda: set(site.run("squeue", "-h", "-tR,CG", "-o%j").split()) == running, 30, f"jobs {running}")


if __name__ == "__main__":
    main()
