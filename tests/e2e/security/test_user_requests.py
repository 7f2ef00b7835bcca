"""What a user must not gain or learn by changing their own jobs, or by filters."""

import unittest

from harness.cluster import wait_for
from harness.configured import Configured
from harness.slurm_site import main

USER, OTHER = "daemon", "bin"
DENIED = "ermission denied"


class UserRequests(unittest.TestCase):
    def site(self, *lines, **options):
        return self.enterContext(Configured(*lines, **options))

    def test_an_operators_hold_outlasts_the_end_of_a_run(self):
        c = self.site()
        job = c.running("-o/dev/null", user=USER)["JobId"]
        c.run("scontrol", "hold", job)
        c.open_gate("end")
        c.wait_state(job, "COMPLETED")
        c.run("scontrol", "requeue", job, user=USER)
        c.try_run("scontrol", "hold", job, user=USER)
        self.assertIn(DENIED, c.refused("scontrol", "release", job, user=USER))
        c.run("scontrol", "release", job)
        self.assertNotEqual(c.job(job)["Priority"], "0")

    def test_nodes_are_not_given_to_another_users_job(self):
        c = self.site("SchedulerParameters=permit_job_expansion", nodes=2)
        target = c.running("-wn1", "-t60", "-o/dev/null", user=OTHER)["JobId"]
        c.run("salloc", "--no-shell", "-wn2", "-Jgiver", "--dependency=expand:" + target, user=USER)
        (giver,), = c.squeue("%i", "-ngiver")
        self.assertIn(DENIED, c.refused("scontrol", "update", "job=" + giver, "numnodes=0", user=USER))
        self.assertEqual(c.job(target)["NodeList"], "n1")

    def test_filters_of_scancel_do_not_reveal_private_jobs(self):
        c = self.site("PrivateData=jobs", release="24.11")
        hidden, own = (c.submit("-H", "-Jsecret", user=user) for user in (OTHER, USER))

        def scancel(*words):
            done = c.try_run("scancel", "--ctld", "-v", *words, user=USER)
            return done.returncode, [line for line in done.stderr.splitlines() if "Kill job error" in line]

        self.assertEqual(scancel("--name=secret", hidden), scancel("--name=other", hidden))
        self.assertEqual(scancel("--name=secret"), (0, []))
        wait_for(lambda: [c.state(each) for each in (hidden, own)] == ["PENDING", "CANCELLED"])

    def test_an_update_of_a_reservation_is_not_taken_for_a_skip(self):
        c = self.site("SlurmctldParameters=user_resv_delete")
        c.run(*f"scontrol create res res=r users={USER} nodes=n1 start=now+1hour duration=5 flags=daily".split())
        before = c.run("scontrol", "show", "res")
        self.assertIn("Invalid user id", c.refused("scontrol", "update", "res=r", "duration=10", user=USER))
        self.assertEqual(c.run("scontrol", "show", "res"), before)
        c.run("scontrol", "update", "res=r", "skip", user=USER)
        self.assertNotEqual(c.run("scontrol", "show", "res"), before)


if __name__ == "__main__":
    main()
