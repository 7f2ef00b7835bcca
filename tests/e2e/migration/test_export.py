"""flurmdbd export: after Slurm -> FLURM -> Slurm, a real slurmdbd has every job and account once."""

import pathlib
import time
import unittest

from harness import past
from harness.cluster import wait_for
from harness.migration import MigrationCase
from harness.slurm_site import RELEASE, main

SETTINGS = "AccountingStoreFlags=job_comment,job_script,job_env\nAccountingStorageEnforce=associations,qos\n"

BEFORE = """
add qos high priority=100 flags=DenyOnLimit maxtresperuser=cpu=8,node=2 maxjobsperuser=3 preempt=normal
add qos obsolete
add account lab fairshare=7 grpjobs=20 grptres=cpu=100,mem=4000 qos=normal,high
add account sub parent=lab maxjobs=3 qos=normal
add account closed
add user daemon account=lab
add user lp,news account=sub
add coordinator account=lab user=lp
add resource name=far server=host count=40 type=license cluster=site percentallowed=25
"""

# What is added and removed at once leaves gaps in the IDs.
MEANWHILE = """
add qos gap
add account gap
remove qos gap
remove account gap
add qos low maxwall=60 description=scavenger usagefactor=0.5
add account physics description=new organization=uni grptresmins=cpu=5000 qos=normal,low defaultqos=low
add user games account=physics maxjobs=2 adminlevel=operator
add user daemon account=physics partition=debug fairshare=parent
add user lp account=physics
add account faculty
add account brief
add user mail account=brief
modify account physics set parent=faculty
modify user lp set defaultaccount=physics
modify user news set newname=uucp
modify qos high set maxtresperuser=node=-1 maxjobsperuser=-1 preempt=low flags=NoReserve
modify account lab set grpjobs=-1 grptres=mem=-1 description=changed
modify account sub set qos=
modify user daemon where account=lab set qos+=low
remove coordinator account=lab user=lp
add coordinator account=physics user=games
remove account closed
remove qos obsolete
modify resource name=far server=host set count=80
modify resource name=far server=host cluster=site set percentallowed=50
add resource name=near server=host count=4 type=license cluster=site percentallowed=100
add user games wckey=blue
add cluster other
add federation stars clusters=other
"""

JOB_FIELDS = ("jobid,jobidraw,jobname,user,account,associd,qos,partition,state,exitcode,submit,eligible,start,end,"
              "nodelist,reqtres,alloctres,comment,reservationid,timelimit,workdir,submitline,totalcpu,maxrss,"
              "tresusageinave")
ASSOC_LIMITS = "share,grpjobs,grptres,grptresmins,maxjobs,qos,defaultqos"
QUERIES = f"""
sacctmgr -nP list assoc format=cluster,id,account,user,partition,parentname,{ASSOC_LIMITS}
sacctmgr -nP list account withcoord
sacctmgr -nP list user
sacctmgr -nP list qos
sacctmgr -nP list qos format=id,name,description
sacctmgr -nP list tres
sacctmgr -nP list wckey name=blue
sacctmgr -nP list resource withclusters
sacctmgr -nP list federation
sacctmgr -nP list events event=node format=nodename,start,end,state,reason
sacctmgr -nP list reservation format=name,start,end,tres
sacct -anPD -S now-1day -o {JOB_FIELDS}
sacct -anPD -S now-1day -E now -s CD -o jobid,elapsed,suspended
"""


class Export(MigrationCase):
    maxDiff = None

    def change(self, lines):
        for line in lines.strip().splitlines():
            self.site.sacctmgr(*line.split())

    def answers(self, queries=QUERIES):
        return "\n".join(row for line in queries.strip().splitlines()
                         for row in (line, *sorted(self.site.run(*line.split()).splitlines())))

    def recorded(self, job, state):
        def states():
            return set(self.site.run("sacct", "-anP", "-j", job, "-ostate").replace(" by 0", "").split())
        wait_for(lambda: states() == {state}, 90, f"job {job} recorded as {state}")

    def use_flurmdbd(self):
        site = self.site
        site.stop("slurmdbd")
        self.theirs = pathlib.Path(site.dir, "etc/slurmdbd.conf").read_text()
        ours = self.theirs.partition("StorageType")[0]
        ours += "StorageType=accounting_storage/sqlite\nStorageLoc={dir}/flurm/db\n"
        for name, text in (("slurmdbd.conf.old", self.theirs), ("slurmdbd.conf", ours), ("flurmdbd.conf", ours)):
            site.write(name, text, secret=True)
        site.run("flurmdbd", "import", "--from-slurmdbd", site.dir + "/etc/slurmdbd.conf.old")
        site.start("slurmdbd", program="flurmdbd")
        self.recorded(site.submit("--wrap=true"), "COMPLETED")

    def use_slurmdbd(self):
        self.site.stop("slurmdbd")
        self.site.write("slurmdbd.conf", self.theirs, secret=True)
        self.site.start("slurmdbd", program="slurmdbd")

    def export(self, *options, refused=False):
        etc = self.site.dir + "/etc/"
        run = self.site.refused if refused else self.site.run
        return run("flurmdbd", "export", "--to-slurmdbd", etc + "slurmdbd.conf.old", "-f", etc + "flurmdbd.conf",
                   *options, timeout=300)

    def work(self):
        """Finished jobs of many kinds, a node event and a reservation."""
        site = self.site
        site.run("scontrol", "create", "reservation=course", "nodes=n2", "users=games", "start=now", "duration=60")
        paused = site.submit("-pdebug", "--reservation=course", "-t5", "--wrap", site.gate("paused"), user="games")
        self.recorded(paused, "RUNNING")
        site.run("scontrol", "suspend", paused)
        self.failed = site.submit("-n2", "-Jit's", "--comment=a comment", "--wrap", "srun sh -c 'exit 3'",
                                  user="daemon")
        self.recorded(self.failed, "FAILED")
        self.recorded(site.submit("--array=1-3", "--wrap=true", user="mail"), "COMPLETED")
        site.run("scontrol", "resume", paused)
        site.open_gate("paused")
        self.recorded(paused, "COMPLETED")
        site.run("scontrol", "delete", "reservation=course")
        site.run("scontrol", "update", "node=n2", "state=drain", "reason=fan")
        requeued = self.running()
        self.recorded(requeued, "RUNNING")
        site.run("scontrol", "requeuehold", requeued)
        self.recorded(requeued, "PENDING")
        site.run("scontrol", "update", "node=n2", "state=resume")
        site.run("scancel", requeued)
        self.recorded(requeued, "CANCELLED")
        self.change("remove user mail\nremove account brief")

    def assert_completed_once(self, job, account):
        self.recorded(job, "COMPLETED")
        self.assertEqual(self.site.run("sacct", "-anPD", "-j", job, "-ojobid,account").split(),
                         [f"{job}|{account}", f"{job}.batch|{account}"])

    def test_there_and_back(self):
        site = self.begin(SETTINGS, accounting=True)
        self.change(BEFORE)
        early = site.submit("--wrap", site.gate("early"))
        self.recorded(early, "RUNNING")
        site.migrate("take-over")
        self.use_flurmdbd()
        site.open_gate("early")
        with open(site.conf, "a") as conf:
            conf.write("Licenses=solver\nAccountingStorageTRES=license/solver\n")
        site.run("scontrol", "reconfigure")
        wait_for(lambda: "solver" in site.sacctmgr("list", "tres"), 60, "the new TRES")
        self.change(MEANWHILE)
        self.work()
        running, held = self.running(user="games"), site.submit("-H", "--wrap=true", user="games")
        self.recorded(held, "PENDING")
        site.stop("flurmctld")
        queries = QUERIES + f"sacct -B -j {self.failed}\nsacct --env-vars -j {self.failed}\nsacct -B -j {early}"
        expected = self.answers(queries)
        self.assertIn("stop flurmdbd", self.export(refused=True))
        self.use_slurmdbd()
        self.export()
        self.assertEqual(self.answers(queries), expected)
        self.assertNotRegex(self.export(), "[1-9]")

        site.migrate("roll-back")
        site.run("scontrol", "release", held)
        self.finish(running, held)
        for job, account in {self.job: "root", early: "root", running: "physics", held: "physics"}.items():
            self.assert_completed_once(job, account)
        if RELEASE == "22.05":
            self.assertNotIn("Incompatible", site.log("slurmdbd") + site.log("slurmctld"))

    def test_under_slurmctld(self):
        site = self.begin(SETTINGS, accounting=True)
        self.change("add user games account=root")
        self.recorded(self.job, "RUNNING")
        self.use_flurmdbd()
        jobs = [self.running(user="games"), self.running()]
        for job in jobs:
            self.recorded(job, "RUNNING")
        site.stop("slurmctld")
        self.use_slurmdbd()
        self.export()
        site.start("slurmctld")
        self.finish(*jobs)
        for job in (self.job, *jobs):
            self.assert_completed_once(job, "root")

        self.change("add account newer")
        self.assertIn("stop it until the export has finished", self.export(refused=True))
        site.stop("slurmctld")
        self.assertIn("add --force", self.export(refused=True))
        self.export("--force")
        self.assertEqual([row["Account"] for row in site.table("account")], ["root"])
        self.assert_completed_once(self.job, "root")

    @unittest.skipUnless(RELEASE == "22.05", "the history is fed in that protocol")
    def test_usage_of_a_job_that_ended_meanwhile(self):
        site = self.begin(accounting=True)
        assoc = past.accounts(site)["physics", "games"]
        start = (int(time.time()) // past.HOUR - 6) * past.HOUR
        job = (f"job id=1 account=physics assoc={assoc} uid=5 gid=5 submit={start} start={start} "
               "cpus=2 tres=1=2 nodes=n1")
        past.feed(site, f"tres time={start} tres=1=8 nodes=n1\n{job}\n")
        self.use_flurmdbd()
        past.feed(site, f"{job} end={start + 5000} state=3\n")
        site.stop("slurmctld")
        self.use_slurmdbd()
        self.export()
        self.assertEqual(site.run("sreport", "-nP", "-Mpast", "-tseconds", "user", "top", "start=now-8hours", "end=now",
                                  "format=login,used"), "games|10000\n")


if __name__ == "__main__":
    main()
