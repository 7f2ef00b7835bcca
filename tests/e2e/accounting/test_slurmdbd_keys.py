"""The keys of slurmdbd.conf that restrict, purge, or secure the connection to the database."""

import os
import pathlib
import shutil
import sqlite3
import subprocess
import unittest
from contextlib import closing
from unittest import mock

from harness import runner
from harness.accounted import Accounted, MariaDb, PostgreSql
from harness.cluster import wait_for

USER = "daemon"
DAYS_S = 3 * 86400


class Site(Accounted):
    def __init__(self, dbd):
        super().__init__(1, "AccountingStoreFlags=job_script,job_env", dbd=dbd, ours=True)

    def ended_job(self, script):
        job = self.submit("-o/dev/null", script=script, env={"MARK": script})
        wait_for(lambda: self.sacct("-Xj", job, form="State") == [{"State": "COMPLETED"}] and all(self.texts(job)), 60,
                 "the job's record")
        return job

    def texts(self, job):
        """Whether its script and its environment are stored."""
        return "#!" in self.run("sacct", "-Bj", job), "MARK=" in self.run("sacct", "--env-vars", "-j", job)

    def backdate(self, seconds):
        """Moves all records into the past."""
        path = self.run("sacctmgr", "list", "config").partition("StorageLoc")[2].split()[1]
        with closing(sqlite3.connect(path, timeout=30)) as database, database:
            times = (f"time_{name} = time_{name} - {seconds}" for name in ("submit", "eligible", "start"))
            database.execute(f"UPDATE jobs SET {', '.join(times)}, time_end = time_end - {seconds} + 60")
            database.execute(f"UPDATE events SET time_start = time_start - {seconds}")

    def dump(self):
        """Purges, and returns the archives."""
        self.sacctmgr("archive", "dump", "Directory=" + self.work)
        return list(pathlib.Path(self.work).glob("*_archive_*"))

    def reconfigure_dbd(self, line):
        with open(self.dir + "/etc/slurmdbd.conf", "a") as file:
            file.write(line + "\n")
        self.sacctmgr("reconfigure")
        wait_for(lambda: "dbd.reconfigured" in self.log("flurmdbd"), 30, "the new configuration")


class Keys(unittest.TestCase):
    @mock.patch.dict(os.environ, FLURM_WAIVED_SETTINGS="TLSType,KeyOfALaterRelease")
    def test_waived_keys_are_warnings(self):
        with Site("HashPlugin=hash/sha3\nTLSType=tls/s2n\nTLSParameters=x\nKeyOfALaterRelease=1\n") as c:
            for key in "TLSType", "KeyOfALaterRelease":
                self.assertRegex(c.log("flurmdbd"), f"warn.*{key}.*waived")

    def test_disable_coord_dbd(self):
        with Site("PrivateData=users\n") as c:
            c.sacctmgr("add", "account", "lab")
            c.sacctmgr("add", "user", USER, "account=lab")
            c.sacctmgr("add", "coordinator", "account=lab", "names=" + USER)
            c.sacctmgr("add", "user", "games", "account=lab", user=USER)
            self.assertIn("games", c.sacctmgr("list", "assoc", user=USER))
            c.reconfigure_dbd("DisableCoordDBD=yes")
            before = c.table("assoc"), c.table("account", "withcoord")
            for line in ("add user man account=lab", "add account sub parent=lab", "modify user games set maxjobs=1",
                         "delete user games", f"delete coordinator account=lab names={USER}"):
                c.try_run("sacctmgr", "-i", *line.split(), user=USER)
                self.assertEqual((c.table("assoc"), c.table("account", "withcoord")), before, line)
            self.assertNotIn("games", c.sacctmgr("list", "assoc", user=USER))

    def test_allow_no_def_acct(self):
        with Site("AllowNoDefAcct=yes\n") as c:
            c.sacctmgr("add", "account", "first,second,third")
            c.sacctmgr("add", "user", USER, "account=first,second,third", "defaultaccount=first")
            c.sacctmgr("delete", "user", USER, "account=first,second")
            self.assertEqual(c.table("user", USER, "withassoc", "format=account,defaultaccount"),
                             [{"Account": "third", "Def Acct": ""}])

    def test_clearing_the_default_account(self):
        with Site("AllowNoDefAcct=yes\n") as c:
            c.sacctmgr("add", "account", "first")
            c.sacctmgr("add", "user", USER, "account=first", "defaultaccount=first")

            def account_of_a_job():
                return c.job(c.submit("--hold", user=USER))["Account"]

            wait_for(lambda: account_of_a_job() == "first", what="the default account")
            c.sacctmgr("modify", "user", USER, "set", "defaultaccount=")
            self.assertEqual(c.table("user", USER, "format=defaultaccount"), [{"Def Acct": ""}])
            wait_for(lambda: account_of_a_job() == "(null)", what="a job without an account")

    def test_disable_archive_commands(self):
        with Site("DisableArchiveCommands=yes\n") as c:
            for words in ["dump"], ["load", "file=" + c.conf]:
                self.assertIn("disabled", c.refused("sacctmgr", "-i", "archive", *words))

    def test_disable_rollups(self):
        with Site("DisableRollups=yes\n") as c:
            def report():
                c.sacctmgr("rollup", "now-5days", "now")
                return c.run("sreport", "-n", "cluster", "AccountUtilizationByUser", "start=now-5days", "end=now")
            c.ended_job("true")
            c.backdate(DAYS_S)
            self.assertNotIn("root", report())
            c.reconfigure_dbd("DisableRollups=no")
            self.assertIn("root", report())

    def test_scripts_and_environments_are_purged_before_their_jobs(self):
        for kind, left in ("Script", (False, True)), ("Env", (True, False)):
            with self.subTest(kind), Site(f"PurgeJob{kind}After=1day\nArchiveJob{kind}=yes\n") as c:
                old, _ = c.ended_job("true old"), c.ended_job("true shared")
                c.backdate(DAYS_S)
                recent = c.ended_job("true shared")
                archive, = c.dump()
                self.assertEqual((c.texts(old), c.texts(recent)), (left, (True, True)))
                c.sacctmgr("archive", "load", f"file={archive}")
                self.assertEqual(c.texts(old), (True, True))

    def test_max_purge_limit(self):
        with Site("PurgeJobMonths=1\nArchiveJobs=yes\nArchiveJobEnv=no\nMaxPurgeLimit=2\n") as c:
            jobs = [c.ended_job(f"true {number}") for number in range(3)]
            c.backdate(30 * DAYS_S)
            texts = [path.read_text() for path in c.dump()]
            self.assertEqual([("#!" in text, "MARK=" in text) for text in texts], [(True, False)] * 2)
            self.assertEqual(c.sacct("-j", ",".join(jobs)), [])

    def test_earlier_names_of_purge_ages(self):
        kinds = "Event", "Job", "Step", "Suspend", "TXN", "Usage"
        with Site("".join(f"Purge{kind}Months=3\n" for kind in kinds)) as c:
            for kind in kinds:
                self.assertRegex(c.sacctmgr("list", "config"), f"Purge{kind}After += 3 months")
            c.reconfigure_dbd("JobPurge=0\nStepPurge=2")
            self.assertRegex(c.sacctmgr("list", "config"), "(?s)PurgeJobAfter += NONE.*PurgeStepAfter += 2 months")


class Database(unittest.TestCase):
    def test_tls_and_storage_pass_script(self):
        c = Site("")
        self.addCleanup(c.__exit__)
        key, certificate, script = (pathlib.Path(c.folder, name) for name in ("key", "pem", "pass"))
        conf = pathlib.Path(c.folder, "tls/slurmdbd.conf")
        conf.parent.mkdir()
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost",
                        "-keyout", key, "-out", certificate], check=True, capture_output=True)
        shutil.chown(key, "mysql")
        script.write_text("#!/bin/sh\necho $SLURM_STORAGE_USER\necho a warning >&2\n")
        script.chmod(0o700)
        server = MariaDb(c.folder + "/server")
        server.options = ["--skip-ssl"]  # a recent MariaDB would create a certificate
        self.addCleanup(server.stop)
        server.start()

        def connect(parameters):
            conf.write_text(f"StorageType=accounting_storage/mysql\nStorageHost=127.0.0.1\nStoragePort={server.port}\n"
                            f"StorageUser=slurm\nStorageLoc=acct\nStoragePassScript={script}\n{parameters}\n")
            done = c.try_run(c.bin + "/flurmdbd", "-f", str(conf), "-u")
            return done.stdout + done.stderr
        tls = f"StorageParameters=SSL_CA={certificate},SSL_CERT={certificate},SSL_KEY={key}"
        self.assertIn("The database is empty", connect(""))
        self.assertRegex(connect(tls), "does not use TLS|SSL is required")
        server.sql("alter user slurm@'127.0.0.1', slurm@localhost require x509").check_returncode()
        server.stop()
        server.options = [f"--ssl-ca={certificate}", f"--ssl-cert={certificate}", f"--ssl-key={key}"]
        server.run()
        self.assertIn("Access denied", connect(""))
        self.assertIn("The database is empty", connect(tls))

    def test_a_password_of_postgresql_with_special_characters(self):
        c = Site("")
        self.addCleanup(c.__exit__)
        server = PostgreSql(c.folder + "/server")
        self.addCleanup(server.stop)
        server.start()
        password = "it's  a \\ \"b\" =&%41é"
        server.as_postgres("psql", "-h", "127.0.0.1", "-p", str(server.port), "-U", "slurm", "acct", "-c",
                           f"alter user slurm password $${password}$$")
        script, conf = pathlib.Path(c.folder, "pass"), pathlib.Path(c.folder, "server.conf")
        script.write_text(f"#!/bin/sh\ncat <<'END'\n{password}\nEND\n")
        script.chmod(0o700)
        conf.write_text(f"StorageType=accounting_storage/pgsql\nStorageHost=127.0.0.1\nStoragePort={server.port}\n"
                        f"StorageUser=slurm\nStorageLoc=acct\nStoragePassScript={script}\n")
        done = c.try_run(c.bin + "/flurmdbd", "-f", str(conf), "-u")
        self.assertIn("The database is empty", done.stdout + done.stderr)


if __name__ == "__main__":
    runner.main()
