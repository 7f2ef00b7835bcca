"""`sacctmgr dump` and `load`, what sacctmgr shows of associations, and resets and moves of usage.

FLURM_SLURM selects the clients, and FLURM_DAEMONS=slurm checks the expected results against Slurm's daemons.
FLURM_SEEDS says how many sets of associations are dumped and loaded, FLURM_SEED which is the first.
"""

import json
import os
import random
import re
import unittest
from pathlib import Path

from harness.cluster import wait_for
from harness.side_by_side import only_flurm, since, site_of_variant
from harness.slurm_site import RELEASE, main

SETTINGS = """AccountingStorageEnforce=associations,limits,qos
PriorityType=priority/multifactor
PriorityDecayHalfLife=0
PriorityUsageResetPeriod=YEARLY
"""
COUNTS = ("Fairshare GrpJobs GrpJobsAccrue GrpSubmitJobs GrpWall MaxJobs MaxJobsAccrue MaxSubmitJobs MaxWall "
          "MinPrioThresh Priority").split()
AMOUNTS = "GrpTRES GrpTRESMins GrpTRESRunMins MaxTRES MaxTRESMins MaxTRESPerNode".split()
# Without PreemptExemptTime, which sacctmgr dumps in seconds and loads as minutes.
QOS_COUNTS = ("GraceTime GrpJobs GrpJobsAccrue GrpSubmitJobs GrpWall LimitFactor MaxJobsPA MaxJobsPU MaxJobsAccruePA "
              "MaxJobsAccruePU MaxSubmitJobsPA MaxSubmitJobsPU MaxWall MinPrioThresh Priority UsageFactor "
              "UsageThreshold").split()
QOS_AMOUNTS = AMOUNTS + "MaxTRESPA MaxTRESPU MinTRES".split()


def some_limits(chance, counts, amounts):
    return " ".join([f"{name}={chance.randint(1, 500)}" for name in chance.sample(counts, chance.randint(0, 4))] +
                    [f"{name}=cpu={chance.randint(1, 500)}{chance.choice(['', ',mem=2G', ',node=3'])}"
                     for name in chance.sample(amounts, chance.randint(0, 2))])


def some_entities(seed):
    """Lines for sacctmgr that fill a new cluster."""
    chance, on = random.Random(seed), f"cluster=c{seed}"
    qos = [f"q{seed}x{number}" for number in range(3)]
    refused = ("GrpWall", "GrpTRESMins", "GrpTRESRunMins")  # by sacctmgr, for a cluster
    of_cluster = ([name for name in names if name not in refused] for names in (COUNTS, AMOUNTS))
    lines = [f"add cluster c{seed} {some_limits(chance, *of_cluster)}"]
    for number, name in enumerate(qos):
        more = ["", "flags=denyonlimit,nodecay", "preemptmode=requeue", *(f"preempt={other}" for other in qos[:number])]
        lines.append(f"add qos {name} {chance.choice(more)} {some_limits(chance, QOS_COUNTS, QOS_AMOUNTS)}")
    accounts = []
    for number in range(6):
        more = ["", f"qos=normal,{qos[0]}", f"qos+={qos[1]}", "defaultqos=normal", "fairshare=parent"]
        if RELEASE >= "24.05":
            more += ["flags=usersarecoords", "comment=note"]
        lines.append(f"add account a{seed}x{number} {on} parent={chance.choice(['root', *accounts])} "
                     f"description=d{number} organization=o{number} "
                     f"{some_limits(chance, COUNTS, AMOUNTS)} {chance.choice(more)}")
        accounts.append(f"a{seed}x{number}")
    for user in (f"u{seed}x{number}" for number in range(4)):
        for account in chance.sample(accounts, chance.randint(1, 3)):
            more = ["", "partition=debug", f"qos+={qos[2]}", "wckey=red,blue"]
            lines.append(f"add user {user} {on} account={account} {some_limits(chance, COUNTS, AMOUNTS)} "
                         f"{chance.choice(more)}")
        lines += chance.choice([[], [f"add coordinator account={chance.choice(accounts)} names={user}"],
                                [f"modify user {user} set adminlevel=operator"]])
    return lines


class Site(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(site_of_variant(accounting=True, nodes=1, extra=SETTINGS))
        wait_for(lambda: any(row["ControlHost"] for row in cls.site.table("cluster")), 60, "the registration")
        cls.file = Path(cls.site.work, "dump")

    def sacctmgr(self, *lines):
        return "".join(self.site.sacctmgr("-nP", *line.split()) for line in lines).strip()

    def dump(self, cluster="site"):
        self.sacctmgr(f"dump {cluster} file={self.file}")
        return self.file.read_text()

    def load(self, text, options=""):
        self.file.write_text(text)
        return self.sacctmgr(f"load file={self.file} {options}")

    def wait_until(self, ask, expected):
        try:
            wait_for(lambda: ask() == expected, 60, "the update")
        except AssertionError:
            self.assertEqual(ask(), expected)

    def usage(self, *names):
        """Raw usage of accounts, and of users as "account/user"."""
        rows = [line.split("|") for line in self.site.run("sshare", "-anP", "-oaccount,user,rawusage").split()]
        found = {f"{account}/{user}".rstrip("/"): int(raw) for account, user, raw in rows}
        return [found.get(name) for name in names]

    def use(self, account, *users, qos="normal"):
        """Runs a job of each user, and returns their usage."""
        names = [f"{account}/{user}" for user in users]
        wait_for(lambda: None not in self.usage(*names), 60, "the associations")
        srun = "srun", "-A", account, "-q", qos, "-c2", "sleep", "1.1"
        for job in [self.site.spawn(*srun, user=user) for user in users]:
            self.assertEqual(job.wait(), 0)
        wait_for(lambda: all(self.usage(*names)), 60, "the usage")
        return self.usage(*names)

    def qos_usage(self, name):
        text = self.site.run("scontrol", "show", "assoc_mgr", "flags=qos", "qos=" + name)
        return float(re.search(r"UsageRaw=([\d.]+)", text)[1]), int(re.search(r"GrpTRESMins=.*?mem=N\((\d+)", text)[1])

    def test_a_dump_describes_accounts(self):
        self.sacctmgr("add account dumped description=optics organization=science")
        text = self.dump()
        self.assertIn("Account - 'dumped':Description='optics':Organization='science'", text)
        self.assertNotIn("Preempt=''", text)
        self.load(text)
        self.assertEqual(self.sacctmgr("show account dumped"), "dumped|optics|science")

    def test_a_load_changes_accounts(self):
        top = "Cluster - 'site'\nParent - 'root'\nAccount - 'upper'\n"
        self.load(top + "Account - 'loaded':Fairshare=100:GrpTRESMins=cpu=6000\n")
        self.load(top + "Parent - 'upper'\nAccount - 'loaded':Description='new':Fairshare=50:GrpTRESMins=cpu=9000\n")
        self.assertEqual(self.sacctmgr("show assoc account=loaded format=fairshare,grptresmins,parentname"),
                         "50|cpu=9000|upper")
        self.assertEqual(self.sacctmgr("show account loaded format=description"), "new")

    @only_flurm  # Slurm's dump lacks the description of an account with UsersAreCoords
    def test_dump_and_load_change_nothing(self):
        shown = ["show " + each for each in "assoc,assoc wopl,account withcoord,user withcoord,qos,wckey".split(",")]
        first = int(os.environ.get("FLURM_SEED", 1))
        for seed in range(first, first + int(os.environ.get("FLURM_SEEDS", 3))):
            with self.subTest(seed=seed):
                self.sacctmgr(*some_entities(seed))
                before, text = self.sacctmgr(*shown), self.dump(f"c{seed}")
                self.load(text)
                self.assertEqual(self.sacctmgr(*shown), before)
                self.assertEqual(self.dump(f"c{seed}"), text)
                self.load(text.replace(f"Cluster - 'c{seed}'", f"Cluster - 'copy{seed}'"))
                copy, original = (self.sacctmgr(f"show assoc wopl cluster={name}").replace(name + "|", "").split()
                                  for name in (f"copy{seed}", f"c{seed}"))
                self.assertCountEqual(copy, original)
            self.sacctmgr(f"delete cluster c{seed},copy{seed}")

    def test_the_controller_follows_a_clean_load(self):
        for replace in (lambda: self.load(self.dump(), "clean"),
                        lambda: self.sacctmgr("delete cluster site", "add cluster site")):
            replace()
            self.sacctmgr("add account later", "add user nobody account=later")
            self.wait_until(lambda: self.usage("later/nobody"), [0])
            self.assertNotEqual(self.sacctmgr("show cluster site format=controlport"), "0")
            self.sacctmgr("delete user nobody", "delete account later")
            self.wait_until(lambda: self.usage("later"), [None])

    @since("23.11")
    def test_a_lineage_begins_below_root(self):
        self.sacctmgr("add account lineal", "add user man account=lineal partition=debug")
        self.assertEqual(self.sacctmgr("show assoc account=root,lineal format=lineage").split(),
                         ["/", "/0-root/", "/lineal/", "/lineal/0-man/debug/"])
        wait_for(lambda: "Lineage=/lineal/0-man/debug/ " in self.site.run("scontrol", "show", "assoc_mgr"),
                 60, "the update")

    def test_the_controller_shows_the_accounting_settings_in_effect(self):
        shown = self.site.run("scontrol", "show", "config")
        self.assertRegex(shown, r"MaxDBDMsgs += 20004\n")
        self.assertRegex(shown, "AccountingStorageTRES += cpu,mem,energy,node,billing,fs/disk,vmem,pages,gres/gpu")

    def test_the_controller_shows_shares(self):
        self.sacctmgr("add account shared", "add user lp account=shared fairshare=3", "add user news account=shared")
        wait_for(lambda: self.usage("shared/news") == [0], 60, "the update")
        self.assertIn("SharesRaw/Norm/Level/Factor=3/0.75/4/",
                      self.site.run("scontrol", "show", "assoc_mgr", "flags=assoc", "users=lp"))

    @since("24.05")
    def test_users_who_coordinate_by_a_flag_are_not_dumped_as_coordinators(self):
        self.sacctmgr("add account club flags=usersarecoords", "add user uucp,proxy account=club")
        self.assertNotRegex(self.dump(), "Coordinator=.*club")
        self.assertEqual(self.sacctmgr("show assoc account=club user=uucp format=user"), "uucp")
        shown = json.loads(self.site.run("sacctmgr", "--json", "show", "assoc", "account=club"))["associations"]
        self.assertEqual([each["flags"] for each in shown if not each["user"]], [["UsersAreCoords"]])
        sbatch = "sbatch", "--parsable", "-H", "--wrap=true"
        job = wait_for(lambda: self.site.try_run(*sbatch, user="uucp").stdout.strip(), 60, "a job")
        self.site.run("scancel", job, user="proxy")
        wait_for(lambda: "CANCELLED" in self.site.run("sacct", "-nX", "-ostate%20", "-j", job), 60, "the cancellation")

    @since("23.11")
    def test_an_account_with_only_subaccounts_is_a_problem(self):
        self.sacctmgr("add account hollow", "add account full parent=hollow", "add user mail account=full")
        self.assertIn("site|hollow||Account has no users", self.sacctmgr("show problem"))

    @since("25.11")
    def test_a_user_has_a_default_qos(self):
        self.sacctmgr("add account plain", "add user list account=plain defaultqos=normal",
                      "add user irc account=plain")
        self.assertEqual(self.sacctmgr("show user list,irc format=user,defaultqos").split(), ["irc|", "list|normal"])
        self.assertEqual(json.loads(self.site.run("sacctmgr", "--json", "show", "user"))["warnings"], [])

    def test_a_moved_account_takes_its_usage_along(self):
        self.sacctmgr("add account phys,chem", "add account grp parent=phys", "add user daemon,bin account=grp")
        self.use("grp", "daemon", "bin")
        used, = self.usage("grp")
        self.sacctmgr("delete user bin account=grp", "modify account grp set parent=chem")
        self.wait_until(lambda: self.usage("phys", "chem", "grp"), [0, used, used])
        self.sacctmgr("modify account grp set rawusage=0")
        self.wait_until(lambda: self.usage("phys", "chem", "grp", "grp/daemon"), [0, 0, 0, 0])

    def test_the_usage_of_a_user_and_a_qos_is_reset(self):
        self.sacctmgr("add qos budget flags=nodecay", "add account lab qos=budget", "add user games,sys account=lab")
        _, other = self.use("lab", "games", "sys", qos="budget")
        self.sacctmgr("modify user games where account=lab set rawusage=0")
        self.wait_until(lambda: self.usage("lab", "lab/games", "lab/sys"), [other, 0, other])
        _, minutes = self.qos_usage("budget")
        self.assertGreater(minutes, 0)
        if RELEASE >= "23.11":
            self.sacctmgr("modify qos budget set rawusage=600")
            self.wait_until(lambda: self.qos_usage("budget"), (600, minutes))
        self.sacctmgr("modify qos budget set rawusage=0")
        self.wait_until(lambda: self.qos_usage("budget"), (0, 0))
        if RELEASE >= "25.05":
            wait_for(lambda: self.site.run("sacct", "-anX", "-qbudget", "-ostate").split() == ["COMPLETED"] * 2,
                     60, "the records")
            self.sacctmgr("modify account lab set qos=normal", "delete qos budget")
            self.assertEqual(self.sacctmgr("show qos budget withdeleted format=description,flags"),
                             "budget|Deleted,NoDecay")

    @since("26.05")
    def test_allocated_is_the_sum_of_a_shared_pool(self):
        self.sacctmgr("add cluster second",
                      "add resource pool server=x count=10 flags=sharedpool cluster=site,second allowed=100")
        self.assertEqual(self.sacctmgr("show resource pool format=allocated"), "200")
        self.sacctmgr("delete resource pool server=x", "delete cluster second")


if __name__ == "__main__":
    main()
