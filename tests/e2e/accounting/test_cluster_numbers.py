"""Each cluster counts its associations and wckeys for itself; also with FLURM_REAL=1."""

import unittest

from harness.accounted import Accounted
from harness.cluster import kill, main, wait_for


def rows(c, *words):
    return c.run("sacctmgr", "-nP", "list", *words).split()


def known(c):
    return c.run("scontrol", "show", "assoc_mgr", "flags=assoc")


class Numbers(unittest.TestCase):
    maxDiff = None

    def test_two_clusters_have_the_same_numbers(self):
        with Accounted(1, "TrackWCKey=yes\n", enforce="associations,limits", ours=True,
                       dbd="TrackWCKey=yes\nPrivateData=jobs\n") as c:
            for line in ("add cluster far", "add account there cluster=far",
                         "add user games cluster=far account=there wckey=red,green",
                         "add account lab cluster=local", "add user daemon cluster=local account=lab wckey=blue"):
                c.sacctmgr(*line.split())
            form = "format=cluster,id,parentid,account,user"
            self.assertCountEqual(rows(c, "assoc", form), [
                "far|1|0|root|", "far|2|1|root|root", "far|3|1|there|", "far|4|3|there|games",
                "local|1|0|root|", "local|2|1|root|root", "local|3|1|lab|", "local|4|3|lab|daemon"])
            self.assertCountEqual(rows(c, "assoc", "id=4", "format=cluster,user"), ["far|games", "local|daemon"])
            self.assertCountEqual(rows(c, "wckey", "id=1", "format=cluster,user"), ["far|games", "local|daemon"])
            self.assertEqual(rows(c, "transactions", "action=Add Associations", "user=daemon", "withassoc",
                                  "format=where,user"), ["id_assoc=4|daemon"])

            # The controller knows the same numbers, and its jobs are found by them.
            wait_for(lambda: "UserName=daemon" in known(c), 20, "the news")
            self.assertRegex(known(c), r"UserName=daemon.* ID=4\b")
            job = c.submit("--wckey=blue", "--wrap", "sleep 300", user="daemon")
            asked = ["sacct", "-anPX", "-x4", "-o", "jobid,associd,wckeyid,user,account,state"]
            wait_for(lambda: c.run(*asked) == f"{job}|4|1|daemon|lab|RUNNING\n", 30, "the job's record")
            self.assertEqual(c.run(*asked, user="games"), "")

            # What runs on one cluster holds on to nothing of the other.
            self.assertRegex(c.refused("sacctmgr", "-i", "remove", "user", "daemon"), r"C = local +A = lab +U = daemon")
            c.sacctmgr("remove", "user", "games")
            c.run("scancel", job)
            wait_for(lambda: "CANCELLED" in c.run(*asked), 30, "the job's end")
            c.sacctmgr("remove", "user", "daemon")
            wait_for(lambda: "UserName=daemon" not in known(c), 20, "the news")

            kill(c.pid("flurmdbd"))
            c.local_up()
            c.sacctmgr("add", "user", "daemon", "cluster=local", "account=lab")
            c.sacctmgr("add", "account", "more", "cluster=far")
            self.assertEqual(rows(c, "assoc", "user=daemon", "format=id"), ["4"])
            self.assertEqual(rows(c, "assoc", "account=more", "format=id"), ["5"])


if __name__ == "__main__":
    main()
