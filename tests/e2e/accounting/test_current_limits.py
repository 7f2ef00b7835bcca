"""Accounting, limits, licenses and reservations as current Slurm has them.

FLURM_SLURM selects the clients, and FLURM_DAEMONS=slurm checks the expected results against Slurm's daemons.
"""

import re
import time
import unittest

from harness.cluster import wait_for
from harness.side_by_side import since, site_of_variant
from harness.slurm_site import RELEASE, main

USER, OTHER = "daemon", "bin"
SETTINGS = """AccountingStorageEnforce=limits,qos
EnforcePartLimits=ANY
PriorityType=priority/multifactor
PartitionName=debug Nodes=ALL Default=YES MaxTime=100
PartitionName=billed Nodes=n1 TRESBillingWeights=CPU=1,Mem=1G,GRES/gpu=10
PartitionName=brief Nodes=ALL MaxTime=20
PartitionName=closed Nodes=ALL AllowQos=normal
PartitionName=science Nodes=ALL AllowAccounts=science
PartitionName=arts Nodes=ALL DenyAccounts=science
"""
SETTINGS += "AccountingStoreFlags=no_stdio\n" * (RELEASE >= "24.05")
SETTINGS += "PriorityFlags=MAX_TRES_GRES\n" * (RELEASE >= "25.05")
site = None


def setUpModule():
    global site
    site = unittest.enterModuleContext(site_of_variant(accounting=True, extra=SETTINGS))
    wait_for(lambda: any(row["ControlHost"] for row in site.table("cluster")), 60, "the registration")
    sacctmgr("add account science")
    sacctmgr("add account lab parent=science")
    sacctmgr(f"add user {USER},{OTHER} account=lab")
    wait_accepted()


def sacctmgr(line, **options):
    return site.sacctmgr("-nP", *line.split(), **options).strip()


def wait_accepted(*options):
    wait_for(lambda: site.try_run("sbatch", "--test-only", "-t1", *options, "--wrap=true", user=USER).returncode == 0,
             60, "the accounting update")


class Case(unittest.TestCase):
    def tearDown(self):
        site.run("scancel", "--state=pending")
        site.run("scancel", "--state=running")
        wait_for(lambda: not site.run("squeue", "-h"), 60, "an empty queue")

    def submit(self, options="", command="sleep 900", user=USER):
        return site.submit("-o/dev/null", "-t5", *options.split(), "--wrap", command, user=user)

    def running(self, options="", **more):
        job = self.submit(options, **more)
        site.wait_state(job, "RUNNING")
        return job

    def refusal(self, options, user=USER):
        return site.refused("sbatch", *options.split(), "--wrap=true", user=user)

    def qos(self, name, limits):
        sacctmgr(f"add qos {name} {limits}")
        sacctmgr(f"modify user {USER} set qos+={name}")
        wait_accepted("-q" + name)


class Records(Case):
    def sacct(self, job, fields, *options):
        return site.run("sacct", "-nXPj", job, "-o", fields, *options).strip()

    def ended(self, options=""):
        job = self.submit(options, "true")
        wait_for(lambda: self.sacct(job, "state") == "COMPLETED", 60, "the job's record")
        return job

    def test_a_change_of_a_job_needs_a_commit(self):
        job = self.ended()
        for answer, expected in ("N", "0:0"), ("y", "0:7"):
            site.try_run("sacctmgr", "modify", "job", "where", f"jobid={job}", "set", "derivedexitcode=7", stdin=answer)
            self.assertEqual(self.sacct(job, "derivedexitcode"), expected)

    def test_a_job_is_listed_until_its_end(self):
        job = self.ended()
        end = time.mktime(time.strptime(self.sacct(job, "end"), "%Y-%m-%dT%H:%M:%S"))
        for start, expected in (end, job), (end + 1, ""):
            self.assertEqual(self.sacct(job, "jobid", time.strftime("-S%FT%T", time.localtime(start)), "-Enow+1day"),
                             expected)

    @since("25.11")
    def test_the_tres_of_a_job_can_be_corrected(self):
        job = self.ended()
        sacctmgr(f"modify job where jobid={job} set tres=energy=500")
        self.assertIn("cpu=1,energy=500,", self.sacct(job, "alloctres"))

    @since("26.05")
    def test_exclusive_and_oversubscribe(self):
        for option, expected in ("", "NO|NO"), ("--exclusive", "NODE|NO"), ("--exclusive=user", "USER|NO"):
            self.assertEqual(self.sacct(self.ended(option), "exclusive,oversubscribe"), expected)

    @since("24.05")
    def test_no_stdio(self):
        self.assertEqual(self.sacct(self.ended("-e/dev/null"), "stdin,stdout,stderr"), "||")

    @since("23.02")
    def test_extra_is_not_stored_by_default(self):
        self.assertEqual(self.sacct(self.ended("--extra=note"), "extra"), "")

    @since("25.05")
    def test_max_tres_gres(self):
        self.assertIn("billing=14,", self.sacct(self.ended("-pbilled -c2 --mem=4G -G1"), "alloctres"))

    @since("25.11")
    def test_increments_of_tres_limits(self):
        for kind, listed in ("qos", "qos amended"), ("account", "assoc cluster=site account=amended"):
            sacctmgr(f"add {kind} amended MaxTRES=cpu=10,node=2")
            for change, expected in (("cpu-=3", "cpu=7,node=2"), ("cpu+=5,node-=1", "cpu=12,node=1"),
                                     ("cpu-=50,node=-1", "cpu=0"), ("node+=4", "cpu=0,node=4")):
                sacctmgr(f"modify {kind} amended set MaxTRES={change}")
                self.assertEqual(sacctmgr(f"list {listed} format=MaxTRES"), expected)

    @since("24.05")
    def test_users_are_coords(self):
        sacctmgr("add account team flags=UsersAreCoords")
        sacctmgr(f"add user {OTHER},{USER} account=team")
        wait_accepted("-Ateam")
        self.assertEqual(sacctmgr("list account where flags=UsersAreCoords format=account,flags"),
                         "team|UsersAreCoords")
        sacctmgr("add user games account=team", user=OTHER)
        job = self.submit("-Ateam --hold")
        rename = ("scontrol", "update", "job", job, "name=other")
        site.run(*rename, user=OTHER)
        sacctmgr("modify account team set flags=NoUsersAreCoords")
        site.refused("sacctmgr", "-i", "add", "user", "man", "account=team", user=OTHER)
        wait_for(lambda: site.try_run(*rename, user=OTHER).returncode, 30, "the loss of the permission")


class Limits(Case):
    def test_an_operators_time_limit_overrides_max_wall_and_max_time(self):
        self.qos("short", "MaxWall=10")
        job = self.submit("-qshort -t30")
        site.run("scontrol", "update", "job", job, "timelimit=20", user=USER)
        site.wait_reason(job, "QOSMaxWallDurationPerJobLimit")
        site.run("scontrol", "update", "job", job, "timelimit=120")
        site.wait_state(job, "RUNNING")
        self.assertEqual(site.job(job)["TimeLimit"], "02:00:00")

    def test_a_users_change_ends_the_override(self):
        self.qos("brief", "MaxWall=10")
        job = self.submit("-qbrief --hold")
        site.run("scontrol", "update", "job", job, "timelimit=20")
        site.run("scontrol", "update", "job", job, "timelimit=30", user=USER)
        site.run("scontrol", "release", job)
        site.wait_reason(job, "QOSMaxWallDurationPerJobLimit")

    def test_an_operators_size_overrides_tres_limits(self):
        self.qos("small", "MaxTRES=cpu=4,node=1,mem=1000")
        for options, reason, change in (("-n5", "QOSMaxCpuPerJobLimit", "numtasks=6 numcpus=6"),
                                        ("--mem=2000", "QOSMaxMemoryPerJob", "minmemorynode=1500")):
            with self.subTest(change):
                job = self.submit("-qsmall " + options)
                site.wait_reason(job, reason)
                site.run("scontrol", "update", "job", job, *change.split())
                site.wait_state(job, "RUNNING")

    @since("23.11")
    def test_relative_qos(self):
        self.qos("quarter", "flags=Relative,DenyOnLimit MaxTRESPerUser=cpu=25")
        site.run("scontrol", "reconfigure")  # Slurm needs it
        self.assertIn("QOSMaxCpuPerUserLimit", self.refusal("-qquarter -n7"))
        self.running("-qquarter -n6")
        site.wait_reason(self.submit("-qquarter"), "QOSMaxCpuPerUserLimit")

    @since("23.11")
    def test_relative_qos_of_a_partition(self):
        self.qos("half", "flags=Relative MaxTRES=cpu=50")
        site.run("scontrol", "create", "partitionname=half", "nodes=n1", "qos=half")
        site.wait_reason(self.submit("-phalf -n5"), "QOSMaxCpuPerJobLimit")
        self.running("-phalf -n4")
        self.assertIn("Invalid qos", self.refusal("-qhalf"))

    @since("24.11")
    def test_running_minutes_per_user_and_account(self):
        for scope in "User", "Account":
            self.qos(scope.lower() + "_minutes", f"MaxTRESRunMinsPer{scope}=cpu=7")
            self.running(f"-q{scope.lower()}_minutes")
            site.wait_reason(self.submit(f"-q{scope.lower()}_minutes"), "MaxCpuRunMinsPer" + scope)

    def test_the_components_of_a_heterogeneous_job_count_together(self):
        self.qos("deny", "flags=DenyOnLimit MaxTRESPerUser=cpu=4")
        self.assertIn("violates accounting/QOS policy", self.refusal("-qdeny -n3 : -qdeny -n2"))
        self.submit("-qdeny -n2 : -qdeny -n2")

    @since("26.05")
    def test_each_component_counts_towards_its_own_qos(self):
        self.qos("left", "flags=DenyOnLimit MaxTRESPerUser=cpu=2")
        self.qos("right", "GrpTRES=node=1")
        self.submit("-qleft -n2 : -qright -n2")
        self.assertIn("violates accounting/QOS policy", self.refusal("-qright -N1 : -qright -N1"))

    def test_a_qos_waives_the_node_limits_of_a_partition(self):
        self.qos("free", "flags=PartitionMinNodes,PartitionMaxNodes")
        site.run("scontrol", "create", "partitionname=pairs", "nodes=n[1-3]", "minnodes=2", "maxnodes=2")
        for nodes in "1", "3":
            self.assertEqual(site.job(self.running("-ppairs -qfree -N" + nodes))["NumNodes"], nodes)

    def test_partitions_include_subaccounts(self):
        if RELEASE >= "23.02":
            self.running("-pscience")
        else:
            self.assertIn("Invalid account", self.refusal("-pscience"))
        if RELEASE >= "23.02" or site.programs["slurmctld"] == "flurmctld":
            self.assertIn("Invalid account", self.refusal("-parts"))

    @since("26.05")
    def test_one_partition_that_allows_the_qos_is_enough(self):
        self.qos("special", "")
        self.assertIn("Invalid qos", self.refusal("-qspecial -pclosed"))
        for partitions in "closed,debug", "debug,closed":
            self.assertEqual(site.job(self.running("-qspecial -p" + partitions))["Partition"], "debug")


class DefaultAccount(Case):
    def test_it_cannot_be_cleared(self):
        refusal = site.refused("sacctmgr", "-i", "modify", "user", USER, "set", "defaultaccount=")
        self.assertIn("remove the default account", refusal)
        self.assertEqual(sacctmgr(f"show user {USER} format=defaultaccount"), "lab")


class PendingJobs(Case):
    def untimed(self, options):
        return site.submit("-o/dev/null", *options.split(), "--wrap=sleep 900", user=USER)

    def update(self, job, changes):
        site.run("scontrol", "update", "job", job, *changes.split(), user=USER)

    def wait_limit(self, job, limit):
        wait_for(lambda: site.job(job)["TimeLimit"] == limit, 30, "the time limit " + limit)

    def test_a_job_without_a_time_limit_gets_that_of_its_new_qos(self):
        if RELEASE < "26.05" and site.programs["slurmctld"] != "flurmctld":
            self.skipTest("this release does not apply the new MaxWall")
        self.qos("ten", "MaxWall=10")
        self.qos("thirty", "MaxWall=30")
        job = self.untimed("--hold")
        for qos, limit in ("thirty", "00:30:00"), ("ten", "00:10:00"):
            self.update(job, "qos=" + qos)
            self.assertEqual(site.job(job)["TimeLimit"], limit)

    def test_a_job_without_a_time_limit_follows_max_wall(self):
        self.qos("moving", "")
        sacctmgr("add account moving")
        sacctmgr(f"add user {USER} account=moving")
        wait_accepted("-Amoving")
        for kind in "qos", "account":
            job, updated, timed = (self.untimed(f"--hold --{kind}=moving {more}") for more in ("", "", "-t30"))
            self.update(updated, "timelimit=30")
            for minutes in 30, 10, 40:
                sacctmgr(f"modify {kind} moving set MaxWall={minutes}")
                self.wait_limit(job, f"00:{minutes}:00")
            self.assertEqual([site.job(each)["TimeLimit"] for each in (updated, timed)], ["00:30:00"] * 2)

    @since("24.11")
    def test_a_requeued_job_gets_the_max_time_of_its_next_partition(self):
        job = self.untimed("-pbrief")
        site.wait_state(job, "RUNNING")
        site.run("scontrol", "requeuehold", job)
        site.wait_state(job, "PENDING")
        site.run("scontrol", "update", "job", job, "partition=debug")
        self.assertEqual(site.job(job)["TimeLimit"], "01:40:00")

    @since("24.11")
    def test_a_job_without_a_time_limit_gets_the_lowest_of_its_partitions(self):
        for name, minutes, state in ("wide", 45, "down"), ("narrow", 10, "up"):
            self.qos(name, f"MaxWall={minutes}")
            site.run("scontrol", "create", "partitionname=" + name, "nodes=n1", "qos=" + name, "state=" + state)
        job, held = self.untimed("-pwide,narrow"), self.untimed("-pwide,narrow --hold")
        site.wait_state(job, "RUNNING")
        self.assertEqual(site.job(job)["TimeLimit"], "00:10:00")
        if site.programs["slurmctld"] == "flurmctld":
            sacctmgr("modify qos narrow set MaxWall=12")
            self.wait_limit(held, "00:12:00")

    def test_max_wall_does_not_shorten_time_min(self):
        if site.programs["slurmctld"] != "flurmctld":
            self.skipTest("Slurm starts the job with a limit above MaxWall")
        self.qos("tight", "MaxWall=10")
        self.qos("denying", "MaxWall=10 flags=DenyOnLimit")
        self.assertIn("QOSMaxWallDurationPerJobLimit", self.refusal("-qdenying --time-min=20"))
        job, moved = self.untimed("-qtight --time-min=20"), self.untimed("--time-min=20 --hold")
        self.update(moved, "qos=tight")
        site.run("scontrol", "release", moved)
        for each in job, moved:
            site.wait_reason(each, "QOSMaxWallDurationPerJobLimit")
        sacctmgr("modify qos tight set MaxWall=30")
        site.wait_state(job, "RUNNING")
        self.assertEqual(site.job(job)["TimeLimit"], "00:30:00")

    def test_a_default_time_does_not_follow_max_wall(self):
        self.qos("equal", "MaxWall=30")
        site.run("scontrol", "create", "partitionname=timed", "nodes=n1", "defaulttime=30")
        job, timed = self.untimed("-qequal --hold"), self.untimed("-qequal -ptimed --hold")
        sacctmgr("modify qos equal set MaxWall=50")
        self.wait_limit(job, "00:50:00")
        self.assertEqual(site.job(timed)["TimeLimit"], "00:30:00")

    def test_a_requeued_job_gets_a_max_wall_that_was_lowered(self):
        self.qos("lowered", "MaxWall=45")
        job, pending = self.untimed("-qlowered"), self.untimed("-qlowered --hold")
        site.wait_state(job, "RUNNING")
        sacctmgr("modify qos lowered set MaxWall=25")
        self.wait_limit(pending, "00:25:00")
        self.assertEqual(site.job(job)["TimeLimit"], "00:45:00")
        site.run("scontrol", "requeuehold", job)
        self.wait_limit(job, "00:25:00")

    def test_a_requeued_job_gets_a_max_wall_that_was_raised(self):
        self.qos("raised", "MaxWall=25")
        job, pending = self.untimed("-qraised"), self.untimed("-qraised --hold")
        site.wait_state(job, "RUNNING")
        sacctmgr("modify qos raised set MaxWall=45")
        self.wait_limit(pending, "00:45:00")
        site.run("scontrol", "requeuehold", job)
        self.wait_limit(job, "00:45:00")

    def test_a_job_without_a_time_limit_gets_that_of_the_new_partition_qos(self):
        if site.programs["slurmctld"] != "flurmctld":
            self.skipTest("Slurm starts the job with a limit above MaxWall")
        self.qos("before", "MaxWall=40")
        self.qos("after", "MaxWall=15")
        site.run("scontrol", "create", "partitionname=walled", "nodes=n1", "qos=before", "state=down")
        job, timed = self.untimed("-pwalled"), self.untimed("-pwalled -t40")
        self.assertEqual(site.job(job)["TimeLimit"], "00:40:00")
        site.run("scontrol", "update", "partitionname=walled", "qos=after", "state=up")
        site.wait_state(job, "RUNNING")
        self.assertEqual([site.job(each)["TimeLimit"] for each in (job, timed)], ["00:15:00", "00:40:00"])

    @since("24.11")
    def test_an_update_checks_each_qos_of_a_list(self):
        sacctmgr("add qos forbidden")
        self.qos("listed", "priority=10")
        job = self.submit("--hold")
        for other in "forbidden", "unknown":
            refusal = site.refused("scontrol", "update", "job", job, "qos=listed," + other, user=USER)
            self.assertIn("Invalid qos", refusal)
        self.update(job, "qos=listed,normal")
        self.assertIn("listed", site.job(job)["QOS"])

    def test_a_partition_change_is_checked_against_the_current_time_limit(self):
        for changes in ["timelimit=15", "partition=brief"], ["timelimit=15 partition=brief"]:
            job = self.submit("--hold -t50")
            for change in changes:
                self.update(job, change)
            self.assertEqual(site.job(job)["Partition"], "brief")

    def test_req_resv_applies_to_pending_jobs(self):
        site.run("scontrol", "create", "partitionname=booked", "nodes=n1", "state=down")
        job = self.submit("-pbooked")
        site.run("scontrol", "update", "partitionname=booked", "reqresv=yes", "state=up")
        site.wait_reason(job, "PartitionConfig")
        site.run("scontrol", "update", "partitionname=booked", "reqresv=no")
        site.wait_state(job, "RUNNING")

    @since("24.11")
    def test_overlapping_a_reservation_requires_preemption(self):
        self.assertIn("Preemption is required", self.refusal("--signal=R:USR1@10"))


class Licenses(Case):
    def wait_shown(self, name, text):
        wait_for(lambda: text in site.try_run("scontrol", "-o", "show", "licenses", name).stdout, 30, text)

    @since("23.02")
    def test_last_consumed(self):
        sacctmgr("add resource cad server=db count=10 cluster=site allowed=60")
        self.wait_shown("cad@db", "Total=6")
        self.running("-Lcad@db:1")
        sacctmgr("modify resource cad set lastconsumed=8")
        self.assertEqual(sacctmgr("list resource cad format=lastconsumed"), "8")
        self.wait_shown("cad@db", "LastConsumed=8 LastDeficit=3")
        self.running("-Lcad@db:2")
        job = self.submit("-Lcad@db:1")
        site.wait_reason(job, "Licenses")
        sacctmgr("modify resource cad set lastconsumed=3")
        site.wait_state(job, "RUNNING")

    @since("26.05")
    def test_shared_pool(self):
        sacctmgr("add cluster second")
        sacctmgr("add resource pool server=db count=10 flags=SharedPool cluster=site,second allowed=100")
        self.wait_shown("pool@db", "Total=10")
        for change in "cluster=site set allowed=50", "set flags-=SharedPool":
            site.try_run("sacctmgr", "-i", "modify", "resource", "pool", *change.split())
            self.assertEqual(sacctmgr("list resource pool withclusters format=allowed,allocated,flags").split(),
                             ["100|200|SharedPool"] * 2)
        sacctmgr("delete cluster second")

    @since("26.05")
    def test_a_requeued_job_is_held_if_its_licenses_are_gone(self):
        sacctmgr("add resource shrinks server=db count=4 cluster=site allowed=100")
        self.wait_shown("shrinks@db", "Total=4")
        job = self.running("-Lshrinks@db:3")
        sacctmgr("modify resource shrinks set count=2")
        self.wait_shown("shrinks@db", "Total=2")
        site.run("scontrol", "requeue", job)
        site.wait_reason(job, "License_request_'shrinks@db:3'_is_no_longer_valid,_holding_job")


class Reservations(Case):
    def create(self, name, options, users=USER):
        site.run("scontrol", "create", "reservation=" + name, "start=now", "duration=120", "user=" + users,
                 *options.split())
        self.addCleanup(site.run, "scontrol", "delete", "reservation=" + name)
        return self.shown(name)

    def shown(self, name):
        return dict(re.findall(r"(\w+)=(\S*)", site.run("scontrol", "-o", "show", "reservation", name)))

    def gpus(self, job):
        return re.search(r"IDX:([\d,-]+)", site.run("scontrol", "-d", "show", "job", job))[1]

    def assert_waits(self, job):
        wait_for(lambda: site.state(job) != "PENDING" or site.job(job)["Reason"] != "None", 30, "the scheduler")
        self.assertEqual(site.state(job), "PENDING")
        site.run("scancel", job)

    @since("23.11")
    def test_reserved_gpus(self):
        self.assertEqual(self.create("gpus", "nodes=n1 TRES=gres/gpu=2,cpu=3")["TRES"], "cpu=3,gres/gpu=2")
        self.assert_waits(self.submit("-wn1 -N1 -G3", user=OTHER))
        self.assertEqual(self.gpus(self.running("--reservation=gpus -G2")), "0-1")
        self.assertEqual(self.gpus(self.running("-wn1 -N1 -G2", user=OTHER)), "2-3")

    @since("23.11")
    def test_reserved_gpus_are_not_those_of_jobs_or_other_reservations(self):
        self.running("-wn1 -G1")
        for name in "second", "third":
            self.create(name, "partition=billed nodecnt=1 TRES=gres/gpu=1,cpu=2")
        self.assertEqual([self.gpus(self.running("-G1 --reservation=" + name)) for name in ("third", "second")],
                         ["2", "1"])
        site.refused("scontrol", "create", "reservation", "start=now", "duration=1", "user=root", "partition=billed",
                     "TRES=gres/gpu=2")

    @since("23.11")
    def test_tres(self):
        for options, expected in (("nodecnt=2 TRESPerNode=gres/gpu=1,cpu=2", {"TRES": "cpu=4,gres/gpu=2"}),
                                  ("TRES=gres/gpu=6", {"NodeCnt": "2"}),
                                  ("nodecnt=2 TRESPerNode=cpu=3", {"NodeCnt": "2", "CoreCnt": "6"}),
                                  ("nodes=n[1-2] corecnt=4", {"NodeCnt": "2", "CoreCnt": "4"}),
                                  ("TRES=node=2", {"NodeCnt": "2", "CoreCnt": "16"})):
            with self.subTest(options):
                shown = self.create("tres", options)
                self.assertEqual({key: shown[key] for key in expected}, expected)
            self.doCleanups()

    @since("23.11")
    def test_root_and_slurm_user_may_use_any(self):
        self.create("theirs", "nodes=n3")
        self.assertEqual(site.job(self.running("--reservation=theirs", user="root"))["NodeList"], "n3")
        self.assertIn("Access denied", self.refusal("--reservation=theirs", OTHER))

    @since("26.05")
    def test_removing_a_user_who_is_not_listed(self):
        self.create("listed", "nodes=n1")
        self.assertIn("Invalid user id", site.refused("scontrol", "update", "reservation=listed", "users-=" + OTHER))

    def test_accounts_include_their_subaccounts(self):
        self.create("denied", "nodes=n1 accounts=-science")
        self.assertIn("Access denied", self.refusal("--reservation=denied"))
        self.create("allowed", "nodes=n2 accounts=science", users="-" + OTHER)
        self.running("--reservation=allowed")

    def test_a_qos_that_requires_one(self):
        sacctmgr("add qos reserved flags=RequiresReservation")
        sacctmgr(f"modify user {USER} set qos+=reserved")
        self.create("required", "nodes=n1")
        wait_accepted("-qreserved", "--reservation=required")
        self.assertIn("Invalid qos", self.refusal("-qreserved"))

    @since("25.11")
    def test_access_by_qos_and_partition(self):
        self.create("narrow", "nodes=n1 qos=normal allowedpartitions=billed")
        self.assertIn("Access denied", self.refusal("--reservation=narrow"))
        self.running("--reservation=narrow -pbilled")
        self.create("abnormal", "nodes=n2 qos=-normal")
        self.assertIn("Access denied", self.refusal("--reservation=abnormal"))

    @since("24.05")
    def test_comment_and_user_delete(self):
        self.assertEqual(self.create("own", "nodes=n1 comment=hello flags=daily,user_delete")["Comment"], "hello")
        site.run("scontrol", "update", "reservation=own", "skip", user=USER)
        site.run("scontrol", "update", "reservation=own", "flags-=user_delete")
        site.refused("scontrol", "delete", "reservation=own", user=USER)

    @since("25.05")
    def test_force_start(self):
        start = time.strftime("%FT%T", time.localtime(time.time() - 3600))
        shown = self.create("daily", f"nodes=n1 start={start} flags=daily,force_start")
        self.assertEqual((shown["StartTime"], shown["State"]), (start, "ACTIVE"))

    @since("26.05")
    def test_replacement_of_down_nodes(self):
        self.assertEqual(self.create("maintenance", "nodecnt=1 flags=maint")["Nodes"], "n1")
        self.assertEqual(self.create("plain", "nodecnt=1")["Nodes"], "n2")
        self.create("layered", "nodes=n3 flags=overlap")
        site.run("scontrol", "update", "node=n[1-2]", "state=drain", "reason=test")
        self.addCleanup(site.run, "scontrol", "update", "node=n[1-2]", "state=resume")
        wait_for(lambda: self.shown("plain")["Nodes"] == "n3", 90, "the replacement")
        self.assertEqual(self.shown("maintenance")["Nodes"], "n1")


if __name__ == "__main__":
    main()
