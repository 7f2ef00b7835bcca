"""Fields of 26.05's requests to the controller that no test of a feature observes."""

import re
import struct
import unittest

from harness import frames
from harness.cluster import wait_for
from harness.configured import Configured, WithAccounting
from harness.slurm_site import main

USER = "daemon"
REQUEST_JOB_STATE, REQUEST_KILL_JOB, KILL_NO_CRON, SLURM_23_11 = 2057, 5032, 1 << 9, 40 << 8
TOPOLOGIES = """- {topology: plain, cluster_default: true, flat: true}
- {topology: racks, block: {block_sizes: [2], blocks: [{block: a, nodes: 'n[1-2]'}, {block: b, nodes: 'n[3-4]'}]}}
- topology: tree
  tree: {switches: [{switch: s1, nodes: 'n[1-2]'}, {switch: s2, nodes: 'n[3-4]'}, {switch: top, children: 's[1-2]'}]}
"""


class RequestFields(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.c = cls.enterClassContext(WithAccounting(
            "PartitionName=debug Nodes=n[1-3] Default=yes", "MailProg={etc}/note",
            "ScronParameters=enable,explicit_scancel",
            "PriorityType=priority/multifactor", "PriorityFlags=NO_FAIR_TREE", "PreemptType=preempt/partition_prio",
            "PreemptMode=suspend,gang", release="26.05", nodes=4, gpus=2,
            files={"topology.yaml": TOPOLOGIES,
                   "oci.conf": 'RunTimeRun="%@"\nRunTimeQuery=false\nRunTimeKill=true\nRunTimeDelete=true\n'},
            scripts={"note": 'echo "$@" >>notes'}))
        wait_for(lambda: cls.c.run("sacctmgr", "-n", "list", "cluster"), 60, "the cluster's record")
        for words in "add qos high", "add account physics", f"add user {USER} account=physics qos=normal,high":
            cls.c.run("sacctmgr", "-i", *words.split())
        wait_for(lambda: USER in cls.c.run("sshare", "-a"), 60, "the association")

    def tearDown(self):
        for user in "root", USER:
            self.c.run("scancel", "-u" + user)
        wait_for(lambda: not self.c.squeue("%i"), 60, "the end of all jobs")

    def scontrol(self, words, **options):
        return self.c.run("scontrol", *words.split(), **options)

    def partition(self, words):
        self.scontrol("create partition=p " + words)
        self.addCleanup(self.scontrol, "delete partition=p")

    def test_hidden_without_all(self):
        self.partition("nodes=n[3-4]")
        self.c.running("-pp", "-Jsecret")
        self.c.submit("-H", "-pp,debug", "-Jboth")
        queries = (("sinfo -ho%R", "p"), ("squeue -ho%j", "secret"), ("squeue -uroot -ho%j", "secret"),
                   ("squeue --steps -ho%P", "p"), ("scontrol show nodes", "NodeName=n4"), ("sinfo -nn4 -ho%N", "n4"))
        for setting, shown in ("allowgroups=bin", False), ("allowgroups=bin,daemon", True), ("hidden=yes", False):
            self.scontrol("update partition=p " + setting)
            for query, word in queries:
                program, *options = query.split()
                self.assertEqual([word in self.c.run(program, *more, *options, user=USER).split()
                                  for more in ([], ["-a"])], [shown, True], (setting, query))
            self.assertIn("both", self.c.run("squeue", user=USER))
            self.assertIn("NodeName=n3", self.scontrol("show nodes", user=USER))

    def test_filters_of_scancel(self):
        self.partition("nodes=n4")
        self.scontrol(f"create reservation=r nodes=n1 start=now+1day duration=9 users={USER}")
        self.addCleanup(self.scontrol, "delete reservation=r")
        other = self.c.submit("-H")
        for option in "--account=physics", "--partition=p", "--qos=high", "--reservation=r", "--wckey=w", None:
            job = self.c.submit("-H", option or "-H", user=USER)
            self.c.run("scancel", "--ctld", option or "--user=" + USER)
            self.assertEqual((self.c.state(job), self.c.state(other)), ("CANCELLED", "PENDING"), option)

    def test_admin_comment_of_scancel(self):
        job = self.c.running(user=USER)["JobId"]
        self.c.try_run("scancel", "--admin-comment=mine", job, user=USER)
        self.c.try_run("scancel", "--admin-comment=" + "x" * 1025, job)
        self.assertEqual(self.c.state(job), "RUNNING")
        self.c.run("scancel", "--admin-comment=abuse", job)
        wait_for(lambda: self.c.run("sacct", "-nPXoadmincomment", "-j" + job) == "abuse\n", 30, "the comment")

    def test_signal_to_the_full_job(self):
        job = self.c.submit("-ofull", script="""trap 'echo script; exit' URG
            sh -c 'trap "echo child >child; exit" URG; echo up; sleep 600 & wait'""")
        self.c.wait_text("full", "up")
        self.c.run("scancel", "--ctld", "--full", "--signal=URG", job)
        self.c.wait_text("child", "child")
        self.c.wait_text("full", "script")

    def test_states_of_named_jobs(self):
        array, het = self.c.submit("-H", "-a1-3"), self.c.submit("-H", ":", "-H")
        self.scontrol(f"release {array}_2")
        self.c.wait_end(array + "_2")
        self.assertEqual(self.c.squeue("%T", "--only-job-state", "-tall", f"-j{array}_2"), [["COMPLETED"]])
        for job, task, component in (array, 2, frames.NO_VAL), (het, frames.NO_VAL, 1):
            request = struct.pack(">4I", 1, int(job), task, component)
            _, response = frames.ask(self.c, REQUEST_JOB_STATE, request, version=SLURM_23_11)
            self.assertEqual(struct.unpack_from(">I", response), (1,), "the number of jobs")

    def test_job_by_sluid(self):
        job = self.c.submit("-H")
        sluid = self.c.run("squeue", "-hOsluid", "-j", job).strip()
        self.assertIn(f"JobId={job} ", self.scontrol("show job " + sluid))

    def test_origin_of_a_job(self):
        session, job = self.c.run("setsid", "-w", "sh", "-c", "echo $$; sbatch --parsable -H --wrap=true").split()
        shown = self.scontrol("show job " + job)
        self.assertRegex(shown, rf"AllocNode:Sid=\S+:{session}\n")
        self.assertIn("SubmitLine=sbatch --parsable -H --wrap=true", shown)

    def test_site_factor(self):
        job = self.c.submit("-bnow+1day")
        self.scontrol(f"update job={job} sitefactor=500")
        wait_for(lambda: int(self.c.job(job)["Priority"]) >= 500, 30, "the priority")

    def test_contiguous(self):
        self.partition("nodes=n[1,3-4]")
        self.scontrol("update node=n4 weight=9")
        self.addCleanup(self.scontrol, "update node=n4 weight=1")
        self.assertEqual([self.c.running("-pp", "-N2", *more)["NodeList"] for more in ([], ["--contiguous"])],
                         ["n[1,3]", "n[3-4]"])

    def test_switches(self):
        self.partition("nodes=ALL topology=tree")
        self.c.running("-pp", "-wn1,n4", "--exclusive")
        patient, hasty = (self.c.submit("-pp", "-N2", *options) for options in (
            ["--switches=1@5:00", "--nice=9"], ["--switches=1@0:01"]))
        self.assertEqual(self.c.wait_end(hasty, 60)["NodeList"], "n[2-3]")
        self.assertEqual(self.c.state(patient), "PENDING")

    def test_topology_of_a_partition(self):
        self.partition("nodes=ALL topology=racks exclusive=topo")
        self.assertCountEqual([self.c.running("-pp")["NodeList"] for _ in range(2)], ["n1", "n3"])
        self.tearDown()
        self.scontrol("update partition=p exclusive=no")
        self.c.running("-pp", "-wn1")
        self.c.running("-pp", "-wn2")

    def test_preempt_mode_of_a_partition(self):
        self.partition("nodes=n1 prioritytier=0 preemptmode=off")
        for mode, shown in ("cancel,priority", "CANCEL,PRIORITY"), ("suspend", "SUSPEND"):
            self.scontrol("update partition=p preemptmode=" + mode)
            self.assertCountEqual(self.c.partition("p")["PreemptMode"].split(","), shown.split(","))
        low = self.c.running("-pp", "-n4", "--mem=1")["JobId"]
        self.c.running("-wn1", "-n4", "--mem=1")
        self.c.wait_state(low, "SUSPENDED")

    def test_fields_of_a_step(self):
        job = self.c.submit("-a4", "-N2", "--gres=gpu:2", "--mem=500", script=self.c.gate("end")) + "_4"
        nodes = self.scontrol("show hostnames " + self.c.wait_state(job, "RUNNING")["NodeList"]).split()
        self.scontrol(f"update node={nodes[1]} availablefeatures=blue activefeatures=blue")
        self.c.run("tee", "config.json", stdin='{"root": {"path": "files"}, "process": {"args": ["sh"]}}')
        srun = (f"srun --jobid={job} -N1 -Cblue --gpus-per-socket=1 --sockets-per-node=1 --mem-per-gpu=30 "
                f"--gpu-bind=closest --network=x --container={self.c.work} scontrol show step {job}.0")
        pid, shown = self.c.run("sh", "-c", "echo $$; exec " + srun).split("\n", 1)
        for pattern in (f"NodeList={nodes[1]}", rf"SrunHost:Pid=\S+:{pid}", "mem=60M", "TresBind=gres/gpu:closest",
                        "TresPerSocket=gres/gpu:1", "Network=x", "Container=" + self.c.work):
            self.assertRegex(shown, pattern)
        wait_for(lambda: srun in self.c.run("sacct", "-nPosubmitline", "-j" + job), 30, "the step's command line")

    def test_binding_of_a_job(self):
        self.assertEqual(self.c.running("-G1", "--gpu-bind=closest")["TresBind"], "gres/gpu:closest")
        nested = "unset ${!SLURM_CPU_BIND*}; srun --overlap -v true"
        for unit in "sockets", "threads":
            said = self.c.try_run("srun", "--cpu-bind=" + unit, "bash", "-c", nested).stderr
            self.assertRegex(said, r"CpuBindType=\S*" + unit)

    def test_array_task_by_index(self):
        array = self.c.submit("-a0-1", "--exclusive", script=self.c.gate("end"))
        first, _ = (self.c.wait_state(f"{array}_{task}", "RUNNING") for task in "01")
        self.assertEqual(self.c.run("srun", f"--jobid={array}_0", "printenv", "SLURMD_NODENAME").strip(),
                         first["NodeList"])
        said = self.c.try_run("sbcast", "-v", f"-j{array}_0", "/etc/passwd", self.c.work + "/copy").stderr
        self.assertRegex(said, r"node_list *= " + first["NodeList"])

    def test_options_without_effect(self):
        for option in "--wait-all-nodes=0", "--network=x":
            said = self.c.try_run("sbatch", "-H", option, "--wrap=true").stderr
            self.assertIn("ignored: " + option.removesuffix("=x"), said)

    def test_mail_of_a_requeue(self):
        self.scontrol("requeue " + self.c.running("--mail-type=requeue", "-Jagain")["JobId"])
        self.c.wait_text("notes", "Name=again Requeued")

    def test_crontab(self):
        self.c.run("scrontab", "-", stdin="0 0 1 1 * true\n", user=USER)
        ((job, group),) = self.c.squeue("%i %g")
        self.assertEqual(group, "daemon")
        for flags, state in (KILL_NO_CRON, "PENDING"), (0, "CANCELLED"):
            body = struct.pack(">5I2H", int(job), frames.NO_VAL, frames.NO_VAL, 0, 0, 9, flags)
            frames.ask(self.c, REQUEST_KILL_JOB, body, version=SLURM_23_11)
            self.assertEqual(self.c.state(job), state)

    def test_triggers_of_a_user(self):
        self.c.run("strigger", "--set", "--node", "--fail", "--flags=perm", f"-p{self.c.dir}/etc/note", user="slurm")
        self.c.try_run("strigger", "--clear", "--user=" + USER)
        self.scontrol("update node=n2 state=fail reason=test")
        self.addCleanup(self.scontrol, "update node=n2 state=resume")
        self.c.wait_text("notes", "n2\n")
        self.c.run("strigger", "--clear", "--user=slurm")
        self.assertEqual(self.c.run("strigger", "--get"), "")

    def test_filters_of_assoc_mgr(self):
        for words, pattern, found in ((f"flags=users users={USER}", r"UserName=(\w+)", USER),
                                      ("flags=assoc accounts=physics", r" Account=(\w+)", "physics"),
                                      ("flags=qos qos=high", r"(?m)^QOS=(\w+)", "high")):
            self.assertEqual(set(re.findall(pattern, self.scontrol("show assoc_mgr " + words))), {found})

    def test_settings_at_run_time(self):
        self.scontrol("fsdampeningfactor 3")
        self.assertRegex(self.scontrol("show config"), r"FairShareDampeningFactor *= 3")
        for level in "error", "info":
            self.scontrol("setdebug " + level)
            self.scontrol(f"update node=n1 comment=x reason=at-{level}")
        self.c.wait_log("slurmctld", "at-info")
        self.assertNotIn("at-error", self.c.log("slurmctld"))


class Daemons(unittest.TestCase):
    def test_reports_of_slurmd(self):
        with Configured("Prolog={etc}/prolog", "Epilog=/bin/true", "PrologFlags=Alloc,DeferBatch", release="26.05",
                        node="slurmd", scripts={"prolog": "test ! -e fail"}) as c:
            c.wait_state(c.submit(), "COMPLETED", seconds=60)
            job = c.run("salloc", "srun", "printenv", "SLURM_JOB_ID").strip()
            c.wait_state(job, "COMPLETED", seconds=60)
            c.run("touch", "fail")
            job = c.submit(script="echo ran >ran")
            wait_for(lambda: c.job(job)["Priority"] == "0", 60, "the hold")
            c.wait_log("slurmctld", "job.prolog_failed")
            self.assertEqual(c.words("ran"), [])

    def test_slurmd_as_a_future_node(self):
        with Configured(release="26.05", node="slurmd") as c:
            c.stop("n1")
            shape = c.run("/usr/sbin/slurmd", "-C").splitlines()[0].split(maxsplit=1)[1]
            with open(c.conf) as file:
                node = f"NodeName=f1 State=FUTURE Port={c.port + 10} {shape}"
                c.write("slurm.conf", re.sub("NodeName=n1 .*", node, file.read()) + f"SlurmdPort={c.port + 10}\n")
            c.run("scontrol", "reconfigure")
            c.spawn("/usr/sbin/slurmd", "-F").wait(60)
            wait_for(lambda: c.run("sinfo", "-ho%T") == "idle\n", 60, "the node")
            self.assertEqual(c.wait_state(c.submit(), "COMPLETED", seconds=60)["NodeList"], "f1")

    def test_identity_of_a_node(self):
        with Configured(release="26.05", node="slurmd") as c:
            c.stop("n1")
            c.start("n1", "--extra=e", "--instance-id=i", "--instance-type=t")
            c.run("scontrol", "update", "node=n1", "nodehostname=h")
            keys = "Extra", "InstanceId", "InstanceType", "NodeHostName"
            wait_for(lambda: list(map(c.node("n1").get, keys)) == list("eith"), 60, keys)

    def test_power_actions(self):
        with Configured('PowerAction=cold Location=slurmctld Program="{etc}/note cold"', "SuspendTime=3000",
                        "SuspendProgram=/bin/true", "ResumeProgram=/bin/true", "RebootProgram=/bin/true",
                        "PartitionName=p Nodes=ALL Default=yes PowerDownOnIdle=yes", release="26.05", nodes=2,
                        scripts={"note": 'echo "$@" >>notes'}) as c:
            c.run("scontrol", "update", "partition=p", "powerdownonidle=no")
            c.wait_end(c.submit("-N2"))
            self.assertEqual(c.node("n1")["State"], "IDLE")
            c.run("scontrol", "power", "down", "n1", "action=cold")
            c.wait_text("notes", "cold n1")
            c.run("scontrol", "reboot", "nextstate=down", "action=cold", "n2")
            c.wait_text("notes", "cold n2")
            self.assertEqual(c.node("n2")["NextState"], "DOWN")

    def test_shutdown(self):
        with Configured(release="26.05") as c:
            c.run("scontrol", "shutdown", "slurmctld")
            wait_for(lambda: not c.pid("slurmctld"), 60, "the end of the controller")
            c.start("slurmctld")
            c.run("srun", "true")
            c.run("scontrol", "shutdown")
            wait_for(lambda: not c.pid("slurmctld") and not c.pid("n1"), 60, "the end of both daemons")


if __name__ == "__main__":
    main()
