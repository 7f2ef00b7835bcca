"""`flurm simulate` on files, without a daemon. The expected times follow from the settings."""

import bz2
import gzip
import json
import lzma
import os
import pathlib
import resource
import subprocess
import sys

from harness import ROOT
from harness.runner import main
from harness.simulation import BEGIN, NODE, Case, job

ACCOUNTING = "AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageEnforce=limits,qos\n"
MULTIFACTOR = ACCOUNTING + "PriorityType=priority/multifactor\nPriorityWeightFairshare=1000\n"
PREEMPTION = """PreemptType=preempt/partition_prio
PartitionName=high Nodes=ALL PriorityTier=2
PartitionName=graceful Nodes=ALL GraceTime=45
"""


class Scheduling(Case):
    def test_backfill_against_fifo(self):
        jobs = [job(tres=NODE), job(1), job(2, 50, 10, NODE)]
        self.assertEqual(self.starts(jobs, "--set=SchedulerType=sched/builtin"), [0, 100, 2, 0, 100, 200])
        self.assertEqual((self.result["baseline"]["mean_wait_s"], self.result["later"]), (33, 1))

    def test_utilization(self):
        self.starts([job(tres="cpu=2,gres/gpu=2,node=1", Partition="half")], conf="PartitionName=half Nodes=n1")
        cluster, partition = self.result["baseline"], self.result["by_partition"][0]["baseline"]
        self.assertEqual((cluster["utilization"], cluster["gpu_utilization"]), (0.25, 0.5))
        self.assertEqual(partition["utilization"], 0.5)

    def test_shortest_first(self):
        jobs = [job(run=3000, tres=NODE), job(1), job(2, 100, 30, NODE), job(2, 100, 5, NODE)]
        self.assertEqual(self.starts(jobs, "--set=BackfillOrder=shortest"), [0, 3000, 2, 102, 0, 3000, 102, 2])
        self.file("flurm.conf", "BackfillOrder=shortest")
        self.assertEqual(self.starts(jobs, "--set=BackfillOrder=priority"), [0, 3000, 102, 2, 0, 3000, 2, 102])

    def test_memory_gpus_and_licenses(self):
        self.file("gres.conf", "AutoDetect=nvml")
        for tres in ("mem=3G", "mem=1G,gres/gpu=2", "mem=1G,gres/gpu:a=2", "mem=1G,license/x=1"):
            self.assertEqual(self.starts([job(tres="cpu=1,node=1," + tres)] * 3, conf="Licenses=x:2"), [0, 0, 100])

    def test_uneven_allocations(self):
        conf = "NodeName=big CoresPerSocket=12 RealMemory=4096"
        self.assertEqual(self.starts([job(tres="cpu=16,mem=1G,node=2"), job(tres="cpu=5,mem=1G,gres/gpu=3,node=2")],
                                     conf=conf), [0, 100])

    def test_cpus_are_threads(self):
        conf = ("SelectTypeParameters=CR_Core,CR_ONE_TASK_PER_CORE\nNodeName=t CoresPerSocket=4 ThreadsPerCore=2\n"
                "PartitionName=t Nodes=t")
        for tres in ("cpu=4", "cpu=4,node=1"):
            self.assertEqual(self.starts([job(tres=tres, Partition="t")] * 3, conf=conf), [0, 0, 100])

    def test_topology(self):
        self.file("topology.conf", "SwitchName=a Nodes=n1\nSwitchName=b Nodes=n2")
        self.assertEqual(self.starts([job()], "--set=TopologyPlugin=topology/tree"),
                         [0, "no node has the requested configuration"])

    def test_begin_times_and_time_limits(self):
        jobs = [job(eligible=77, run=500, limit=1), job(80, run=0), job(80)]
        self.assertEqual(self.starts(jobs, "--set=OverTimeLimit=2"), [77, 137, 137, 77, 257, 257])
        self.assertEqual((self.rows[0]["wait_s"], self.rows[0]["reason"]), ("0", "TIMEOUT"))

    def test_arrays_and_heterogeneous_jobs(self):
        tasks = [job(run=run, tres=NODE, JobID=f"1_{run}") for run in (5, 20, 30)]
        self.assertEqual(self.starts(tasks + [job(tres=NODE, JobID=f"2+{n}") for n in (0, 1)]), [0, 0, 5, 35, 35])
        self.assertEqual(self.starts(tasks, conf="MaxArraySize=2"), ["invalid job array"] * 3)

    def test_preemption(self):
        for mode, partition, expected, end in (("CANCEL", "all", [0, 10], 10), ("CANCEL", "graceful", [0, 55], 55),
                                               ("REQUEUE", "all", [131, 10], 1131),
                                               ("SUSPEND,GANG", "all", [0, 10], 1100),
                                               ("CANCEL\nPreemptExemptTime=2:10", "all", [0, 130], 130)):
            with self.subTest(mode=mode, partition=partition):
                jobs = [job(run=1000, Partition=partition), job(10, Partition="high")]
                self.assertEqual(self.starts(jobs, conf=PREEMPTION + "PreemptMode=" + mode), expected)
                self.assertEqual((int(self.rows[0]["end"]) - BEGIN, self.rows[0]["preemptions"]), (end, "1"))

    def test_gang_scheduling(self):
        self.starts([job(run=50, Partition="g")] * 2,
                    conf="PreemptMode=GANG\nPartitionName=g Nodes=ALL OverSubscribe=FORCE:2")
        self.assertEqual(sorted(int(row["end"]) - BEGIN for row in self.rows), [80, 100])

    def test_fair_share_without_accounts(self):
        jobs = [job(run=1000), job(1), job(2, User="Ben")]
        self.assertEqual(self.starts(jobs, "--set=PriorityWeightFairshare=0", conf=MULTIFACTOR),
                         [0, 1100, 1000, 0, 1000, 1100])
        self.assert_assumes("Associations that --accounts does not define (2)")

    def test_limits(self):
        proposal = "--compare-accounts=" + self.file("qos", "Name|MaxSubmitPU|Priority\nnormal|1|")
        self.assertEqual(self.starts([job(tres=NODE)] * 2, self.accounts("User - ada:MaxJobs=1"), proposal,
                                     conf=ACCOUNTING), [0, 100, 0, "QOSMaxSubmitJobPerUserLimit"])

    def test_usage_is_reset_at_local_midnight(self):
        conf = MULTIFACTOR + "PriorityDecayHalfLife=0\nPriorityUsageResetPeriod=DAILY"
        starts = self.starts([job(run=240, limit=4), job(1, limit=1)], self.accounts("User - ada:GrpWall=4"),
                             conf=conf, zone="CET-1")
        self.assertEqual(starts, [0, 15 * 3600])

    def test_recurring_reservation(self):
        self.file("r", "ReservationName=r StartTime=2026-02-01T08:30:00 EndTime=2026-02-01T09:00:00\n"
                       " Nodes=n1 Flags=DAILY")
        jobs = [job(), job(limit=5, tres=NODE, Reservation="r"), job(86400)]
        self.assertEqual(self.starts(jobs, "--reservations=r"), [3600, 1800, 90000])

    def test_reservation_of_cores(self):
        self.file("r", f"Name|TimeStart|TimeEnd|NodeName|TRES\nr|{BEGIN}|{BEGIN + 500}|n1|cpu=2")
        self.assertEqual(self.starts([job(tres="cpu=6,mem=1G"), job()], "--reservations=r"), [0, 500])

    def test_jobs_that_cannot_run(self):
        jobs = [job(Partition="short"), job(Partition="gone"), job(10**8)]
        self.assertEqual(self.starts(jobs, conf=MULTIFACTOR + "PartitionName=short Nodes=ALL MaxTime=1"),
                         ["PartitionTimeLimit", "no such partition", 10**8])

    def test_warm_up(self):
        jobs = [job(run=1000, Start=BEGIN + 500), job(900, Start=BEGIN + 1530)]
        self.assertEqual(self.starts(jobs, "--since=2026-02-02T09:10", zone="CET-1"), [500, 1500])
        self.assertEqual((self.result["jobs"], self.result["accuracy"]["mean_error_s"]), (1, 30))

    def test_settings_that_need_the_outside_world(self):
        conf = """SuspendProgram=/missing\nResumeProgram=/missing\nSuspendTime=10\nJobSubmitPlugins=require_timelimit
            PrologSlurmctld=/missing\nEpilogSlurmctld=/missing\nPrologFlags=Contain\nSlurmUser=missing\nCompleteWait=30
            NodeName=cloud[1-2] CPUs=4 RealMemory=4096 State=CLOUD\nDownNodes=n2 State=DOWN
            PartitionName=cloud Nodes=cloud[1-2] AllowGroups=missing AllocNodes=login"""
        self.assertEqual(self.starts([job(Partition="cloud")] * 2, conf=conf), [0, 100])
        self.assert_assumes("Power saving", "JobSubmitPlugins", "AllowGroups", "throughout: n2.", "no job uses a GRES")

    def test_forecasts(self):
        self.starts([job(run=600), job(1000, 600), job(1000, 600)], "--forecasts=1")
        ratios = {name: round(each["median_ratio"]) for name, each in self.result["baseline"]["forecasts"].items()}
        self.assertEqual(ratios, {"by_time_limits": 6, "likely": 1})


class Files(Case):
    def test_compression(self):
        self.starts([job(), job(User="zoë")])
        data = (self.dir / "jobs").read_bytes()
        for encoded in (gzip.compress(data), bz2.compress(data), lzma.compress(data)):
            (self.dir / "jobs").write_bytes(encoded)
            self.assertEqual(json.loads(self.flurm("--jobs=jobs", "--json")), self.result)
        self.assertEqual(json.loads(self.flurm("--jobs=-", "--json", input=data.decode())), self.result)
        for compress in (gzip.compress, bz2.compress, lzma.compress):
            (self.dir / "jobs").write_bytes(compress(data)[:-5])
            self.assertIn("decompression failed", self.flurm("--jobs=jobs", status=1))

    def test_utf_16_is_named(self):
        self.starts([job()])
        text = (self.dir / "jobs").read_text()
        for data in (text.encode("utf-16"), text.encode("utf-16-be"), gzip.compress(text.encode("utf-16-le"))):
            (self.dir / "jobs").write_bytes(data)
            self.assertIn("encoded as UTF-16", self.flurm("--jobs=jobs", status=1))

    def test_a_huge_file_is_refused_without_being_read(self):
        self.starts([job()])
        os.truncate(self.dir / "jobs", 5 << 30)
        self.assertIn("more than 4 GiB", self.flurm("--jobs=jobs", status=1))
        self.assertLess(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss * 1024, 2 << 30)

    def test_mistakes(self):
        self.starts([job()])
        for option, words in (("--set=PriorityWieghtAge=1", "PriorityWieghtAge"),
                              ("--set=BackfillOrdr=x", "BackfillOrdr"),
                              ("--set=KillWait=soon", "soon"), ("--since=2030-01-01", "no jobs"),
                              ("--schedule=./jobs", "uses that file"), ("--report=slurm.conf", "uses that file"),
                              ("--until=yesterday", "--until"), ("--report=missing/x", "cannot write"),
                              ("--accounts=jobs", "AccountingStorageType"), ("--compare=missing", "cannot read")):
            self.assertIn(words, self.flurm("--jobs=jobs", option, status=1))
        self.assertIn("sacct -a", self.flurm("--jobs=slurm.conf", status=1))

    def test_options_without_effect_are_named(self):
        self.starts([job()], "--set=SchedulerParameters=bf_resolution=10")
        self.assert_assumes("bf_resolution")

    def test_names_stay_text(self):
        self.starts([job(Account="<b>\x1b[2J", User="=1,2"), job()], "--report=out.html")
        self.assertIn("<td>&#60;b&#62;?[2j</td>", (self.dir / "out.html").read_text())
        self.assertNotIn("\x1b", self.flurm("--jobs=jobs"))
        self.assertEqual(self.rows[0]["user"], "'=1,2")

    def test_progress_bar(self):
        self.starts([job()])
        terminal, device = (self.enterContext(open(fd, "r+b", buffering=0)) for fd in os.openpty())
        self.flurm("--jobs=jobs", stderr=device)
        device.write(b"\n")
        self.assertIn(b"0 of 1 jobs", terminal.readline())

    def test_shipped_example(self):
        example = pathlib.Path(ROOT, "packaging/examples/simulate")
        self.assertEqual(subprocess.check_output([sys.executable, ROOT + "/tools/example_workload.py"]),
                         (example / "jobs.txt").read_bytes())
        text = self.flurm("--jobs=jobs.txt", "--accounts=accounts.cfg", "--compare=proposed.conf", "--trials=1",
                          cwd=example)
        self.assertIn("Of the 600 jobs that run in both", text)
        self.assertRegex(text, r"Users who lose most\n(.+\n)+  ada ")
        self.assertNotIn("warning", text)


if __name__ == "__main__":
    main()
