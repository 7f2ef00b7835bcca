"""Lists of licenses as people write them. What is expected here, Debian's slurmctld says, too (FLURM_REAL=1)."""

import re
import unittest

from harness.cluster import REAL, ClusterTest, main, wait_for


class Licenses(ClusterTest):
    nodes, extra = 1, "Licenses=a:4,,b:4;none:,\n"

    def shown(self, field):
        return dict(re.findall(rf"LicenseName=(\S+).* {field}=(\d+)", self.c.run("scontrol", "-o", "show", "licenses")))

    def used_by(self, licenses):
        job = self.c.submit("-L", licenses, "-o", "/dev/null", "--wrap", "sleep 100")
        self.c.wait_state(job, "RUNNING")
        self.assertEqual(self.c.job(job)["Licenses"], licenses)
        used = self.shown("Used")
        self.c.run("scancel", job)
        wait_for(lambda: set(self.shown("Used").values()) == {"0"}, 20, "the licenses to be free")
        return int(used["a"]), int(used["b"])

    def test_configured_with_gaps(self):
        self.assertEqual(self.shown("Total"), {"a": "4", "b": "4", "none": "0"})

    def test_what_a_job_holds(self):
        for licenses, used in (("a", (1, 0)), ("a:1;b:2", (1, 2)), ("a,,b", (1, 1)), (",a,", (1, 0)), ("a:,b", (0, 1)),
                               ("a:1,b,a:2", (3, 1)), ("a:+2", (2, 0))):
            with self.subTest(licenses):
                self.assertEqual(self.used_by(licenses), used)

    @unittest.skipIf(REAL, "Slurm 22.05 does not know it")
    def test_a_count_after_an_equals_sign(self):
        self.assertEqual(self.used_by("a=2"), (2, 0))

    def test_refused(self):
        for licenses in ("a:5", "a:3,a:3", "a:4294967295,a:2", "a, b", "a:-1", "a:2k", "a*2", "A", "none"):
            with self.subTest(licenses):
                said = self.c.refused("sbatch", "-L", licenses, "--wrap", "true")
                self.assertIn("Invalid license specification", said)


if __name__ == "__main__":
    main()
