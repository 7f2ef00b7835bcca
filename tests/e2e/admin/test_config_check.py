"""flurm config check on values without effect, and on the files beside slurm.conf."""

import pathlib
import subprocess
import tempfile
import unittest

from harness import built_programs
from harness.cluster import is_root, main

USUAL = "ClusterName=c\nSlurmctldHost=localhost\nNodeName=a\nSelectType=select/cons_tres\n"
CLEAN = "0 errors, 0 warnings"


class ConfigCheck(unittest.TestCase):
    def setUp(self):
        self.etc = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text, encoding="utf-8"):
        (self.etc / name).write_text(text + "\n", encoding=encoding)

    def expect(self, status, pattern, *also):
        for name in ("slurm.conf", *also):
            done = subprocess.run([built_programs() + "/flurm", "config", "check", self.etc / name],
                                  capture_output=True, text=True)
            self.assertRegex(done.stdout, pattern)
            self.assertEqual(done.returncode, status, done.stdout)

    def test_values_without_effect(self):
        for line in ("AuthAltTypes=auth/jtw", "JobContainerType=tmpfs", "MetricsType=metrics/opn", "RequeueExit=1-x",
                     "NamespaceType=namespace/tmpf\nPrologFlags=Contain", "JobAcctGatherFrequency=tsk=30",
                     "AccountingStorageEnforce=limits", "AccountingStorageTRES=gres/gpuu", "SuspendExcNodes=b",
                     "JobSubmitPlugins=job_sbmit/lua", "JobAcctGatherParams=OverMemoryKill", "DownNodes=b",
                     "SchedulerParameters=kill_invalid_depend", "TLSType=tls/s2n", "JobCompType=jobcomp/mysql",
                     "AccountingStorageTRES=foo", "SlurmctldParameters=node_reg_mem_percent=abc",
                     "SwitchParameters=imex_channel_count=x",
                     "AccountingStorageType=accounting_storage/ctld_relay"):
            with self.subTest(line):
                self.write("slurm.conf", USUAL + line)
                self.expect(1, "slurm.conf:5: error: " + line.split("=")[0])
        self.write("slurm.conf", USUAL + "PartitionName=a Alternate=b")
        self.expect(1, "Alternate: 'b' is not allowed")
        self.write("slurm.conf", USUAL + "GresTypes=gpu\nAccountingStorageTRES=gres/gpu:a,gres/gpumem,license/x\n"
                                         "JobAcctGatherFrequency=30,energy=0\nAuthInfo=/run/munge/other")
        self.expect(0, CLEAN)
        self.write("gres.conf", "Name=gpuu Count=2")
        self.expect(1, "gpuu is not in GresTypes")

    def test_a_second_line_does_not_drop_a_rule(self):
        for lines, status, pattern in (("PrivateData=jobs\nprivatedata=usage", 1, "slurm.conf:6: .*'jobs' is lost"),
                                       ("PrivateData=jobs\nPrivateData=usage,Jobs", 0, "0 errors"),
                                       ("TaskPlugin=task/none\nTaskPlugin=task/affinity", 0, "0 errors"),
                                       ("PartitionName=a DenyQos=x DenyQos=y", 1, "'x' is lost"),
                                       ("PartitionName=a DenyAccounts=x", 1, "DenyAccounts: is not enforced without"),
                                       ("PartitionName=a DenyQos=x\nPartitionName=b DenyQos=y\n"
                                        "AccountingStorageType=accounting_storage/slurmdbd", 0, CLEAN)):
            with self.subTest(lines):
                self.write("slurm.conf", USUAL + lines)
                self.expect(status, pattern)
        self.write("flurm.conf", 'BadNodes="mode=act"\nBadNodes="max=1"')
        self.expect(1, "BadNodes: is set more than once")
        self.write("flurm.conf", "")
        self.write("slurmdbd.conf", "PrivateData=jobs\nPrivateData=usage")
        self.expect(1, "'jobs' is lost", "slurmdbd.conf")

    def test_limits_need_the_cgroup_plugin(self):
        self.write("slurm.conf", USUAL)
        self.write("cgroup.conf", "ConstrainRAMSpace=yes")
        self.expect(1, "ConstrainRAMSpace: is not enforced without TaskPlugin=task/cgroup")
        self.write("flurm.conf", "WaivedSettings=ConstrainRAMSpace")
        self.expect(0, "0 errors, 1 warning")

    def test_slurmdbd_conf(self):
        self.write("slurm.conf", USUAL)
        for line, status in (("PurgeJobAfter=1year", 1), ("ArchiveJobs=ye", 1), ("PrivateData=jbos", 1),
                             ("AuthInfo=sockt=/x", 1), ("AuthAltTypes=auth/jtw", 1), ("StorageHost=db", 1),
                             ("StorageLoc=slurm_acct_db", 1), ("AuthAltParameters=disable_token_creation", 0)):
            with self.subTest(line):
                self.write("slurmdbd.conf", line)
                self.expect(status, "slurmdbd.conf:.* " + line.split("=")[0], "slurmdbd.conf")

    def test_job_submit(self):
        self.write("slurm.conf", USUAL + "JobSubmitPlugins=lua")
        self.expect(1, "job_submit.lua: error: cannot be read")
        for version, script, encoding, error in (
                ("5.4", f"io.open('{self.etc}/ran', 'w')\r\nx = 4 // 2\r", "utf-8-sig", ""),
                ("5.4", "x = 1\nif x != 1 then end", "utf-8", "job_submit.lua:2: 'then' expected"),
                ("5.4", "x [[a]] = [[b\nok]]", "utf-8", "job_submit.lua:1:"),
                ("5.4", "x = 1", "utf-16", "save the file as UTF-8"),
                ("5.1", "x = 1\r", "utf-8", ""),
                ("5.1", "x = 4 // 2", "utf-8", "job_submit.lua:1: unexpected symbol"),
                ("5.1", "x = 1", "utf-8-sig", "without a byte-order mark")):
            with self.subTest(script, version=version):
                self.write("flurm.conf", "JobSubmitLuaVersion=" + version)
                self.write("job_submit.lua", script, encoding)
                self.expect(1 if error else 0, error or CLEAN, "job_submit.lua")
        self.assertFalse((self.etc / "ran").exists())

    def test_os_execute_needs_a_known_version(self):
        self.write("slurm.conf", USUAL + "JobSubmitPlugins=lua\nPluginDir=/nowhere")
        self.write("job_submit.lua", "x = 1 -- os.execute()")
        self.expect(0, CLEAN)
        self.write("job_submit.lua", "x = os.execute('true') == 0")
        self.expect(1, "calls os.execute.*set JobSubmitLuaVersion")
        self.write("flurm.conf", "JobSubmitLuaVersion=5.4")
        self.expect(0, CLEAN)

    def test_burst_buffer(self):
        self.write("slurm.conf", USUAL + "BurstBufferType=burst_buffer/lua")
        self.write("flurm.conf", "JobSubmitLuaVersion=5.1")
        self.write("burst_buffer.lua", "x = 4 // 2\nend")
        self.expect(1, "does not compile: .*burst_buffer.lua:2:", "burst_buffer.lua")

    def test_acct_gather(self):
        self.write("slurm.conf", USUAL + "AcctGatherProfileType=acct_gather_profile/hdf5\n"
                                         "AcctGatherEnergyType=acct_gather_energy/ipmi")
        for line, status, pattern in (("", 0, CLEAN), ("malformed", 1, "1 error, 0 warnings"),
                                      ("EnergyIPMIFrequency=often", 1, "conf:2: error: EnergyIPMIFrequency"),
                                      ("ProfileHDF5Default=Task,Filesystem", 1, "'Filesystem' is not .* Lustre")):
            with self.subTest(line):
                self.write("acct_gather.conf", "ProfileHDF5Dir=/profiles\n" + line)
                self.expect(status, pattern, "acct_gather.conf")
        self.write("slurm.conf", USUAL + "AcctGatherProfileType=acct_gather_profile/influxdb")
        self.write("acct_gather.conf", "ProfileInfluxDBDatabase=profiles")
        self.expect(1, "ProfileInfluxDBHost: is required", "acct_gather.conf")

    def test_invisible_characters(self):
        self.write("slurm.conf", USUAL)
        self.write("plugstack.conf", "optional a.so x=1\xa0y=2")
        self.expect(1, "plugstack.conf:1: a no-break space", "plugstack.conf")
        self.write("namespace.yaml", "defaults:\n  shared:\xa0true\n  base_path: /a")
        self.expect(1, "the file contains a no-break space", "namespace.yaml")

    def test_files_as_people_save_them(self):
        resource = "- resource: power\n  mode: MODE_1\n  layers:\n    - nodes: a\n      count: 5"
        for name, text, error in (
                ("resources.yaml", resource + "\n---", ""),
                ("resources.yaml", resource.replace("\n  mode", "\n\tmode"), "line 2"),
                ("resources.yaml", resource.replace("count: ", "count:\xa0"), "resources.yaml"),
                ("resources.yaml", resource.rpartition("\n")[0], "'count' is missing"),
                ("resources.yaml", f"{resource}\n---\n{resource}", "line 7: a second document"),
                ("flurm.conf", "# ours\rHttpRead=token", "a carriage return alone"),
                ("cgroup.conf", "Include cgroup.conf\n" * 8, "check for an include loop\n1 error")):
            with self.subTest(text):
                self.write("slurm.conf", USUAL)
                self.write(name, text)
                self.expect(1 if error else 0, error or CLEAN, name)
            (self.etc / name).unlink()

    def test_programs(self):
        here = "SlurmctldHost=localhost\nClusterName=c\nSelectType=select/cons_tres\nProlog=prolog\nNodeName=a"
        self.write("slurm.conf", here)
        self.expect(0, "prolog does not exist on this host")
        self.write("slurm.conf", here + " NodeAddr=127.0.0.1")
        self.expect(1, "prolog does not exist")
        for text, mode, error in (("#!/bin/sh", 0o644, "not an executable file"), ("#!/bin/sh\r", 0o755, "CRLF"),
                                  ("#!/bin/nosh -e", 0o755, "needs /bin/nosh"), ("#! /bin/sh -e", 0o755, "")):
            self.write("prolog", text)
            (self.etc / "prolog").chmod(mode)
            self.expect(1 if error else 0, error or CLEAN)

    def issue_certificate(self, *options):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-subj", "/CN=c", "-keyout", "key.pem",
                        "-out", "chain.pem", *options], cwd=self.etc, check=True, capture_output=True)
        self.write("flurm.conf", f"HttpCertFile={self.etc}/chain.pem\nHttpKeyFile={self.etc}/key.pem")
        self.write("slurm.conf", USUAL)

    def test_forms_of_pem_files(self):
        self.issue_certificate("-nodes")
        for name in ("chain.pem", "key.pem"):
            self.write(name, (self.etc / name).read_text().replace("\n", "\r\n"), "utf-8-sig")
        self.expect(0, CLEAN)
        for options in (("-passout", "pass:secret"), ("-nodes", "-outform", "DER")):
            self.issue_certificate(*options)
            self.expect(0, "cannot serve HTTPS: .*expected PEM text without a passphrase")

    @unittest.skipUnless(is_root(), "needs root")
    def test_a_key_that_only_root_can_read(self):
        self.issue_certificate("-nodes")
        self.expect(0, CLEAN)
        self.write("slurm.conf", USUAL + "SlurmUser=daemon")
        self.expect(0, "HttpKeyFile: only root can read .*key.pem, but SlurmUser is daemon")
        subprocess.run(["chown", "daemon", self.etc / "key.pem"], check=True)
        self.expect(0, CLEAN)


if __name__ == "__main__":
    main()
