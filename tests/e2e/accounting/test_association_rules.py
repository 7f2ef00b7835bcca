"""Defaults of new users, what coordinators may change, and associations of partitions.

FLURM_SLURM selects the clients, and FLURM_DAEMONS=slurm checks the expected results against Slurm's daemons.
"""

import unittest

from harness.cluster import wait_for
from harness.side_by_side import site_of_variant
from harness.slurm_site import main

SETTINGS = """AccountingStorageEnforce=limits,qos
PartitionName=debug Nodes=ALL Default=YES
PartitionName=closed Nodes=ALL
"""


class Rules(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = cls.enterClassContext(site_of_variant(accounting=True, nodes=1, extra=SETTINGS))
        wait_for(lambda: any(row["ControlHost"] for row in cls.site.table("cluster")), 60, "the registration")

    def sacctmgr(self, *lines, **options):
        return "".join(self.site.sacctmgr("-nP", *line.split(), **options) for line in lines).strip()

    def assert_refused(self, message, *lines, **options):
        for line in lines:
            with self.subTest(line):
                before = self.sacctmgr("show assoc tree")
                done = self.site.try_run("sacctmgr", "-i", *line.split(), **options)
                self.assertIn(message, done.stdout + done.stderr)
                self.assertEqual(self.sacctmgr("show assoc tree"), before)

    def test_the_first_account_and_wckey_are_the_defaults(self):
        self.sacctmgr("add account lab,art,zoo,new")
        later_wckey = "" if self.site.programs["slurmdbd"] == "slurmdbd" else " wckey=new"  # an intended difference
        for lists in "account=lab,art,zoo wckey=mid,first,top", "account=new" + later_wckey:
            self.sacctmgr("add user games " + lists)
            self.assertEqual(self.sacctmgr("show user games format=defaultaccount,defaultwckey"), "lab|mid")

    def test_the_default_qos_must_be_usable(self):
        self.sacctmgr("add qos fast,other", "add account physics qos=normal,fast",
                      "add user mail account=physics defaultqos=fast")
        self.assert_refused("access to their default qos", "add user news account=physics defaultqos=other",
                            "modify user mail set defaultqos=other", "modify user mail set qos-=fast",
                            "modify account physics set qos=normal", "modify account physics set defaultqos=other")
        self.sacctmgr("modify user mail set qos=other defaultqos=other")
        self.assertEqual(self.sacctmgr("show assoc user=mail format=qos,defaultqos"), "other|other")

    def test_coordinators_stay_within_their_account(self):
        self.sacctmgr("add account team maxjobs=5 maxtres=cpu=8", "add account left,right parent=team",
                      "add user daemon account=team", "add coordinator account=team names=daemon")
        self.assert_refused("can not increase", "modify user daemon set maxjobs=6",
                            "modify account left set maxtres=cpu=9", user="daemon")
        self.assert_refused("denied", "modify account left set parent=root", user="daemon")
        self.sacctmgr("modify account left set maxjobs=4", "modify account left set parent=right", user="daemon")
        self.assertEqual(self.sacctmgr("show assoc account=left format=parentname,maxjobs"), "right|4")

    def test_an_association_does_not_extend_to_other_partitions(self):
        self.sacctmgr("add account guests", "add user bin account=guests partition=debug")
        sbatch = "sbatch", "--hold", "--parsable", "--wrap=true"
        job = wait_for(lambda: self.site.try_run(*sbatch, user="bin").stdout.strip(), 60, "the accounting update")
        self.assertIn("Multiple partition job request", self.site.refused(*sbatch, "-pdebug,closed", user="bin"))
        self.site.refused("scontrol", "update", "job=" + job, "partition=debug,closed", user="bin")
        self.site.run(*sbatch, "-pdebug,closed")


if __name__ == "__main__":
    main()
