"""job_submit.lua runs as under the Slurm that it was written for: its Lua version, GRES spelling and surroundings."""

import os
import pathlib
import re
import subprocess
import unittest

from harness.cluster import main
from harness.guest import SOURCE
from harness.observed import Observed
from harness.side_by_side import SideBySide
from harness.slurm_site import RELEASE

CONF = "JobSubmitPlugins=lua\nPartitionName=private Nodes=ALL AllowGroups=daemon"
SHOW = "say(job.tres_per_node)"


class Site(SideBySide):
    def __init__(self, flurm_extra=""):
        super().__init__(RELEASE, nodes=1, extra=CONF, flurm_extra=flurm_extra)
        self.write_script("")

    def script(self, *parts, **more):
        self.write_script(*parts, **more)
        self.run("scontrol", "reconfigure")

    def write_script(self, submit, modify="", top=""):
        self.write("job_submit.lua", f"""function say(value) slurm.log_user("%s", tostring(value)) end {top}
            function slurm_job_submit(job, parts, uid) {submit}\n end
            function slurm_job_modify(job, record, parts, uid) {modify} end""")

    def messages(self, *options, user=None):
        done = self.try_run("sbatch", "-H", "--wrap=true", *options, user=user)
        return re.sub(r"(?m)^sbatch: (error: )?", "", done.stderr).splitlines()

    def says(self, submit, *options, top=""):
        self.script(submit, top=top)
        return self.messages(*options)


class Defaults(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ["SITE"] = "set"
        cls.c = cls.enterClassContext(Site("JobSubmitLuaVersion=compatible"))

    def test_gres_follow_the_sites_release(self):
        self.assertEqual(self.c.says(SHOW + " -- gres:gpu", "--gres=gpu:2"), ["gres/gpu:2"])
        for option in ("--gpus-per-task=2", "--tres-per-task=gres/gpu:2"):
            self.assertEqual(self.c.says("say(job.tres_per_task)", "-n1", option), ["gres/gpu=2"])

    def test_an_old_client_does_not_evade_a_rule(self):
        self.c.script('if job.tres_per_node:match("^gres/gpu") then say("no GPUs") return slurm.ERROR end')
        self.assertEqual(self.c.messages("--gres=gpu:2")[0], "no GPUs")
        old = subprocess.run(["sbatch", "--gres=gpu:2", "--wrap=true"], capture_output=True, text=True,
                             env={**os.environ, "SLURM_CONF": self.c.conf})
        self.assertIn("no GPUs", old.stderr)

    def test_an_update_does_not_evade_a_rule(self):
        self.c.script("", modify='if job.tres_per_node:match("^gres/gpu") then return slurm.ERROR end')
        job = self.c.submit("-H")
        for change in ("gres=gpu:2", "TresPerNode=gres:gpu:2", "TresPerNode=gpu:2", "TresPerNode=GRES/gpu:2"):
            self.c.try_run("scontrol", "update", f"job={job}", change)
            self.assertNotIn("TresPerNode", self.c.job(job), change)

    def test_a_script_for_colons_gets_them(self):
        rule = 'say(job.gres:match("^gres:gpu:(%d+)"))'
        self.assertEqual(self.c.says(rule, "--gres=gpu:2"), ["2"])
        self.c.write("rules.lua", f"function check(job) {rule} end")
        self.assertEqual(self.c.says('dofile("{dir}/etc/rules.lua") check(job)', "--gres=gpu:3"), ["3"])
        self.assertEqual(self.c.says('say(job.tres_per_task:match("gpu:(%d+)"))', "-n1", "--gpus-per-task=2"), ["2"])

    def test_both_spellings_are_reported(self):
        self.assertEqual(self.c.says(SHOW, "--gres=gpu:2", top='a, b = "gres:gpu", "gres/gpu"'), ["gres:gpu:2"])
        self.assertIn("JobSubmitGresForm", self.c.log("slurmctld"))

    def test_either_form_can_be_assigned(self):
        for value in ("gres/gpu=2", "gres:gpu:2"):
            self.c.script(f'job.tres_per_task = "{value}"')
            self.assertEqual(self.c.job(self.c.submit("-H", "-n1"))["TresPerTask"], "gres/gpu=2")

    def test_idioms_of_lua_5_1(self):
        said = self.c.says('''say("uid" .. uid .. "-" .. job.time_limit)
            slurm.log_user("%d%% %s %u", job.time_limit / 60, 0.5, uid)
            say(loadstring("return table.getn({unpack({1, 2})})")()) say(job.time_limit // 60 | 2)''', "-t90")
        self.assertEqual(said, ["uid0-90", "1% 0.5 0", "2", "3"])

    def test_components_of_a_heterogeneous_job(self):
        said = self.c.says("say(job.het_job_offset .. type(job.script))", "-n1", ":", "-n1")
        self.assertEqual(re.findall(r"\d+[a-z]+", " ".join(said)), ["0string", "1nil"])

    def test_environment_and_standard_input(self):
        self.assertEqual(self.c.says('os.execute("cat") say(os.getenv("SITE")) say(os.getenv("SLURM_CONF"))'),
                         ["set", self.c.conf])

    def test_records_can_be_kept(self):
        self.c.script("")
        job = self.c.submit("-H", "-Jkept")
        self.c.script(f"""kept = kept or {{parts, slurm.jobs["{job}"]}} collectgarbage()
                          say(kept[1].private.name) say(kept[2].name)""")
        for user in ("daemon", "bin", "bin"):
            self.assertEqual(self.c.messages(user=user), ["private", "kept"])

    def test_an_update_has_the_owner_and_the_stored_values(self):
        self.c.script("", modify="""job.comment = table.concat({job.user_id, type(job.alloc_node), record.time_limit,
            record.total_cpus, record.array_task_cnt, record.script:sub(1, 2), record.tres_req_str:sub(1, 3)}, ",")""")
        job = self.c.submit("-H", "-a1-3", user="daemon")
        self.c.run("scontrol", "update", f"job={job}", "comment=x")
        self.assertEqual(self.c.job(job)["Comment"], "1,string,4294967294,0,3,#!,1=1")

    def test_memory_can_be_unset(self):
        self.assertEqual(self.c.says("job.pn_min_memory = slurm.NO_VAL64 say(job.min_mem_per_cpu)", "--mem=5"), ["nil"])

    def test_json_and_yaml(self):
        said = self.c.says("""say(slurm.to_json(slurm.from_yaml("a: [1, 2.5, '3', true]")))
            local loop = {} loop[1] = loop say(pcall(slurm.to_json, loop)) say(pcall(slurm.from_json, "[1"))""")
        self.assertEqual(said, ['{"a":[1,2.5,"3",true]}', "false", "false"])

    def test_the_user_learns_that_the_script_failed(self):
        self.c.script("")
        job = self.c.submit("-H")
        self.c.script("error('broken')", modify="error('broken')")
        for command in ("sbatch --wrap=true", "sbatch --test-only --wrap=true", "sbatch --wrap=true -n1 : -n1",
                        "srun true", "salloc -n1 : -n1 true", f"scontrol update job={job} comment=x"):
            with self.subTest(command):
                self.assertRegex(self.c.refused(*command.split()),
                                 r"(?s)job_submit.lua failed.*lua:\d: broken.*Unspecified error")

    def test_the_example_of_the_manual(self):
        page = pathlib.Path(SOURCE, "docs/configure/site-scripts.md").read_text()
        self.c.write("job_submit.lua", re.search(r"(?s)```lua\n(.*?)```", page)[1])
        self.c.run("scontrol", "reconfigure")
        for option in ("--gres=gpu:1", "--gpus=1", "--gpus-per-task=1"):
            self.assertEqual(self.c.messages("-n1", option)[0], "GPU jobs need --time")
        self.assertEqual(self.c.messages("--gpus=1", "-t5"), [])
        self.assertEqual(self.c.job(self.c.submit("-H"))["TimeLimit"], "01:00:00")


class Updates(unittest.TestCase):
    def test_a_message_reaches_scontrol_and_keeps_the_http_status(self):
        with Observed(1, "JobSubmitPlugins=lua\n") as c:
            pathlib.Path(c.conf).with_name("job_submit.lua").write_text("""function slurm_job_submit() end
                function slurm_job_modify(job)
                  slurm.log_user("noted") return job.priority == 0 and 0 or slurm.ESLURM_ACCESS_DENIED
                end""")
            c.run("scontrol", "reconfigure")
            job = c.submit("-H")
            for verb, status, http_status in (("hold", 0, 200), ("release", 1, 403)):
                done = c.try_run("scontrol", verb, job)
                self.assertEqual((done.returncode, "noted" in done.stderr), (status, True))
                c.ask(f"/api/jobs/{job}/{verb}", c.token(), "POST", http_status)


class Versions(unittest.TestCase):
    def test_lua_5_1(self):
        with Site() as c:  # Debian's Slurm links it
            job = c.submit("-H")
            said = c.says(r'''say(os.execute("true") .. "\." .. job.time_limit / 60)
                say(job.gres:match("gres:(.*)"))
                for id in pairs(slurm.jobs) do say(id) end''', "-t120", "--gres=gpu:1")
            self.assertEqual(said, ["0.2", "gpu:1", str(job)])
            self.assertNotIn("JobSubmitLuaVersion", c.run("flurm", "config", "check", c.conf))

    def test_os_execute_needs_a_known_version(self):
        with Site() as c:
            with open(c.conf, "a") as file:
                file.write("PluginDir=/nowhere\n")
            c.stop("slurmctld")
            c.write_script('if os.execute("true") == 0 then return 1 end')
            c.spawn("flurmctld", "-c").wait()  # or else the cluster keeps the version that it knows
            c.write("slurm.conf", pathlib.Path(c.conf).read_text().replace("PluginDir=/nowhere\n", ""))
            self.assertIn("set JobSubmitLuaVersion", c.messages()[0])

    def test_the_form_can_be_configured(self):
        with Site("JobSubmitGresForm=colon\nJobSubmitLuaVersion=5.4") as c:
            self.assertEqual(c.says(SHOW + " say(uid)", "--gres=gpu:2"), ["gres:gpu:2", "0.0"])


if __name__ == "__main__":
    main()
