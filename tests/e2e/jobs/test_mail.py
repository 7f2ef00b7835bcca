"""MailProg is called as by Debian's slurmctld: subject, recipient and variables."""

import re
import shutil
import tempfile
from pathlib import Path

from harness.cluster import main, wait_for
from harness.compared import Compared


class Mails(Compared):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.mkdtemp(prefix="flurm-")
        cls.addClassCleanup(shutil.rmtree, folder)
        Path(folder).chmod(0o755)
        program = Path(folder, "mail")
        program.write_text('#!/bin/sh\ncd "${SLURM_JOB_WORK_DIR:?}"\nSUBJECT=$2 TO=$3 /usr/bin/env > $$\n'
                           '/bin/mv $$ "$SLURM_JOB_NAME.$$.mail"\n')
        program.chmod(0o755)
        cls.extra = f"MailProg={program}\nMailDomain=example.org\n"
        super().setUpClass()

    def compare(self, name, count, seconds=30):
        """Later releases have added variables, so only those of this one are compared."""
        both = []
        for c in self.both:
            def files():
                return list(Path(c.work).glob(name + ".*.mail"))
            wait_for(lambda: len(files()) >= count, seconds, f"{count} mails")
            texts = (re.sub(r"00:0\d:\d\d", "TIME", file.read_text().replace(c.work, "WORK")) for file in files())
            texts = (re.sub(r"(?m)(?<=_TIME=)[1-9]\d{9}$", "MOMENT", text) for text in texts)
            mails = (dict(re.findall(r"^(S\w+|TO)=(.*)", text, re.M)) for text in texts)
            both.append(sorted(mails, key=lambda mail: mail["SUBJECT"]))
        self.assertEqual(len(both[0]), count)
        for ours, theirs in zip(*both):
            self.same(theirs["SUBJECT"], {key: ours.get(key, "(null)") for key in theirs}, theirs)

    def test_begin_and_failure(self):
        jobs = [c.submit("-Ja", "-wn1", "--mail-type=BEGIN,FAIL", "--wrap", "sleep 1; exit 3") for c in self.both]
        self.same("MailUser", *(c.job(job)["MailUser"] for c, job in zip(self.both, jobs)))
        self.compare("a", 2)

    def test_array_to_a_named_user(self):
        for c in self.both:
            c.submit("-Jb", "-wn1", "-a1-2", "--mail-type=END", "--mail-user=me", "--wrap", "exit $SLURM_ARRAY_TASK_ID")
        self.compare("b", 1)

    def test_invalid_dependency(self):
        for c in self.both:
            first, second = c.submit("--hold"), c.submit("--hold")
            c.submit("-Jc", "--mail-type=INVALID_DEPEND", f"--dependency=afterok:{first}:{second}")
            c.run("scancel", first)
            c.run("scancel", second)
            c.wait_end(c.submit())
        self.compare("c", 1, 70)

    def test_time_limit(self):
        kinds = "--mail-type=TIME_LIMIT,TIME_LIMIT_90,TIME_LIMIT_80,TIME_LIMIT_50"
        for c in self.both:
            c.submit("-Jd", "-wn1", "-t1", kinds, "--wrap", "sleep 200")
        self.compare("d", 4, 100)
        mails = "".join(file.read_text() for file in Path(self.both[0].work).glob("d.*.mail"))
        self.assertRegex(mails, r"50% of time limit, Run time 00:00:3\d")


if __name__ == "__main__":
    main()
