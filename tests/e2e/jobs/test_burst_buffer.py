"""BurstBufferType=burst_buffer/lua: a site's burst_buffer.lua is called as by Slurm's plugin, and jobs wait for it."""

import os
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import frames
from harness.accounted import Accounted
from harness.cluster import REAL, Cluster, is_root, kill, main, wait_for

# With the arguments of 22.05. Each function writes down its call, waits while there is a file hold.NAME, and fails
# where there is one named fail.NAME.
SCRIPT = r"""
local function there(name)
  local file = io.open("WORK/" .. name)
  return file and file:close()
end
local function called(name, ...)
  local file = io.open("WORK/calls", "a")
  file:write(table.concat({name, ...}, " "), "\n")
  file:close()
  while there("hold." .. name) do os.execute("sleep 0.1") end
  if there("fail." .. name) then return slurm.ERROR, "broken" end
  return slurm.SUCCESS
end
local function directives(path)
  local found = {}
  for line in io.lines(path) do found[#found + 1] = line:match("^#BB_LUA.*") end
  return table.concat(found, ";")
end
function slurm_bb_pools()
  return slurm.SUCCESS, '{\n"pools":\n  [\n {"id":"fast", "quantity":10, "granularity":1024},\n{"id":"odd"}]\n}'
end
function slurm_bb_job_process(script)
  if directives(script):find("refuse") then return slurm.ERROR, "not like this" end
  return called("job_process", directives(script))
end
function slurm_bb_setup(job, uid, gid, pool, size, script) return called("setup", job, uid, gid, pool, size) end
function slurm_bb_data_in(job, script) return called("data_in", job, directives(script)) end
function slurm_bb_real_size(job) return called("real_size", job), "5120" end
function slurm_bb_paths(job, script, path)
  io.output(path)
  io.write("SCRATCH=/fast/" .. job .. "\n")
  return called("paths", job)
end
function slurm_bb_pre_run(job, script) return called("pre_run", job) end
function slurm_bb_post_run(job, script) return called("post_run", job) end
function slurm_bb_data_out(job, script) return called("data_out", job) end
function slurm_bb_job_teardown(job, script, hurry) return called("teardown", job, hurry) end
function slurm_bb_get_status(...) return slurm.SUCCESS, "status of " .. table.concat({...}, "+") .. "\n" end
"""
# What later releases added.
NEWER = r"""
function slurm_bb_pre_run(job, script, uid, gid, info)
  return called("pre_run", info.job_id, uid, info.nodes, info.name)
end
function slurm_bb_test_data_in(job)
  called("test_data_in", job)
  return slurm.SUCCESS, there("busy") and slurm.SLURM_BB_BUSY or ""
end
function slurm_bb_get_status(uid, gid, ...) return slurm.SUCCESS, uid .. " asks " .. table.concat({...}) .. "\n" end
"""
# What Slurm 24.11 requires, and the arguments that it passes.
CURRENT = SCRIPT + r"""
function slurm_bb_test_data_in(job, script, uid, gid) return called("test_data_in", job, uid, gid) end
function slurm_bb_test_data_out(job, script, uid, gid) return called("test_data_out", job, uid, gid) end
function slurm_bb_get_status(uid, gid, ...) return slurm.SUCCESS, table.concat({uid, gid, ...}, "+") .. "\n" end
"""
SOME = "#BB_LUA capacity=3000 pool=fast"


class Buffered(Cluster):
    def __init__(self, conf="", script=SCRIPT, extra="", **more):
        super().__init__(2, "BurstBufferType=burst_buffer/lua\n" + extra, **more)
        os.makedirs(self.dir + "/etc")
        for name, text in (("burst_buffer.conf", conf), ("burst_buffer.lua", script.replace("WORK", self.work))):
            with open(f"{self.dir}/etc/{name}", "w") as file:
                file.write(text)
        self.touch("calls")
        os.chmod(self.work + "/calls", 0o666)

    def up(self):
        super().up()
        wait_for(lambda: "fast" in self.run("scontrol", "show", "burst"), 60, "the pools")
        return self

    def touch(self, *names):
        for name in names:
            open(f"{self.work}/{name}", "a").close()

    def remove(self, name):
        os.unlink(f"{self.work}/{name}")

    def ask(self, directives=SOME, *options, body="true"):
        return self.submit(*options, script=f"{directives}\n{body}", user="nobody")

    def calls(self, job):
        return [words[0] for words in map(str.split, self.read("calls").splitlines()) if words[1:2] == [job]]

    def wait_call(self, name, job):
        wait_for(lambda: name in self.calls(job), 60, f"{name} of job {job}")

    def shown(self, job):
        """State, reason and the state of its buffer."""
        return self.run("squeue", "-h", "-t", "all", "-j", job, "-O", "state,reason:99,burstbufferstate").split()

    def wait_buffer(self, job, state):
        wait_for(lambda: self.shown(job)[-1] == state, 60, f"the buffer of job {job} {state}")

    def burst(self, **options):
        """Without the state of a buffer, which Slurm always calls allocated."""
        return re.sub(r"(CreateTime|State)=[-\w:]+ ", "", self.run("scontrol", "show", "burst", **options))


class Counted(Buffered, Accounted):
    """With accounting, and a pool of 10 GiB. FLURM_REAL=1: Debian's daemons."""

    def __init__(self):
        extra = ("AccountingStorageTRES=bb/lua\nPartitionName=dear Nodes=ALL TRESBillingWeights=cpu=1,bb/lua=2G\n"
                 "SchedulerParameters=batch_sched_delay=0,sched_interval=1,bf_interval=1\n")
        script = SCRIPT.replace('"granularity":1024', '"granularity":1073741824')
        super().__init__(script=script, extra=extra, ours=True, enforce="limits,qos")


def life_of_a_buffer(real):
    """What is to be seen, step by step."""
    quick = "SchedulerParameters=batch_sched_delay=0,sched_interval=1,bf_interval=1\n"
    with Buffered("DenyUsers=daemon\n", CURRENT, extra=quick, real=real) as c:
        seen = {"at first": c.burst(), "status": c.run("scontrol", "show", "bbstat", "a", "b")}
        c.touch("hold.data_in", "hold.pre_run", "hold.data_out")
        job = c.ask("#BB_LUA capacity=3000 \\\n#BB_LUA   pool=fast\n# other\n#BB_LUA to=%u.%j", "-o", "out",
                    body="echo $SCRATCH\n#BB_LUA too late")
        c.wait_call("data_in", job)
        c.wait_reason(job, "BurstBufferStageIn")
        seen["staging in"] = c.shown(job), c.burst()
        seen["directives"] = c.run("squeue", "-h", "-j", job, "-O", "burstbuffer:99").strip()
        c.remove("hold.data_in")
        c.wait_call("pre_run", job)
        seen["before the run"] = c.shown(job), c.burst()
        c.remove("hold.pre_run")
        c.wait_call("data_out", job)
        c.wait_state(job, "STAGE_OUT")
        seen["staging out"] = c.shown(job)[-1], c.read("out")
        c.remove("hold.data_out")
        c.wait_buffer(job, "complete")
        seen["at the end"] = c.state(job), c.burst(), c.read("calls")
        for user, line in (("root", SOME), ("daemon", SOME), ("nobody", "#BB_LUA refuse"),
                           ("nobody", "#BB_LUA capacity=1 pool=slow"), ("nobody", "#BB_LUA capacity=0 pool=fast")):
            said = c.refused("sbatch", stdin=f"#!/bin/sh\n{line}\ntrue\n", user=user).splitlines()
            seen[user, line] = said[-1:] if "capacity" in line and user == "nobody" else said
        return seen


@unittest.skipUnless(is_root(), "needs root, to submit as others")
class BurstBuffers(unittest.TestCase):
    maxDiff = None

    @unittest.skipUnless(os.path.exists("/usr/sbin/slurmctld"), "needs Debian's slurmctld")
    def test_as_slurm(self):
        with ThreadPoolExecutor() as pool:
            self.assertEqual(*pool.map(life_of_a_buffer, (True, False)), "Slurm's is the first")

    def test_a_buffer_is_a_tres(self):
        with Counted() as c:
            c.sacctmgr("add", "account", "lab")
            c.sacctmgr("add", "user", "nobody", "account=lab", "grptres=bb/lua=3072")
            c.sacctmgr("modify", "qos", "normal", "set", "maxtresperjob=bb/lua=4096", "flags=DenyOnLimit")
            wait_for(lambda: "bb/lua=4096" in c.run("scontrol", "show", "assoc_mgr", "flags=qos"), 20, "the limits")
            self.assertIn("QOSMaxBBPerJob", c.refused("sbatch", user="nobody",
                                                      stdin="#!/bin/sh\n#BB_LUA capacity=5GiB pool=fast\ntrue\n"))
            first = c.ask("#BB_LUA capacity=2GiB pool=fast", "-pdear", body="sleep 300")
            c.wait_state(first, "RUNNING", seconds=70)
            second = c.ask("#BB_LUA capacity=2GiB pool=fast")
            c.wait_reason(second, "AssocGrpBB")
            self.assertIn("billing=5,bb/lua=2G", c.run("scontrol", "show", "job", first))
            wait_for(lambda: "bb/lua=2G" in c.run("sacct", "-PXj", first, "-o", "alloctres"), 30, "its record")
            c.run("scancel", first)
            c.wait_state(second, "COMPLETED", seconds=70)
            if not REAL:  # Slurm tells it some minutes later
                wait_for(lambda: "bb/lua=10G" in c.table("cluster", "format=tres")[0]["TRES"], 30, "the pools' size")

    def test_a_mail_tells_of_the_stage_out(self):
        c = Buffered()
        with open(c.work + "/mail", "w") as file:
            file.write(f'#!/bin/sh\necho "$2" >> {c.work}/calls\n')
        os.chmod(file.name, 0o755)
        with open(c.extra, "a") as file:
            file.write(f"MailProg={c.work}/mail\n")
        with c:
            c.touch("hold.data_out")
            job = c.ask(SOME, "-Jcopy", "--mail-type=STAGE_OUT")
            c.wait_call("data_out", job)
            self.assertNotIn("Job_id", c.read("calls"))
            c.remove("hold.data_out")
            c.wait_text("calls", f"Slurm Job_id={job} Name=copy StageOut/Teardown")
            self.assertEqual(c.read("calls").count("Job_id"), 1)

    def test_one_user_does_not_take_all_calls(self):
        waits = 'function slurm_bb_get_status() return called("status") end\n'
        with Buffered(script=SCRIPT + waits, extra="MessageTimeout=60\n") as c, ThreadPoolExecutor(40) as pool:
            c.touch("hold.status")
            asked = [pool.submit(c.try_run, "scontrol", "show", "bbstat", user="daemon") for _ in range(40)]
            try:
                wait_for(lambda: sum(each.done() for each in asked) == 32, 40, "the refusal of all but eight")
                self.assertEqual(c.wait_end(c.ask())["JobState"], "COMPLETED")
            finally:
                c.remove("hold.status")

    def test_pools_arrays_and_what_later_releases_added(self):
        with Buffered("PollInterval=1\nFlags=PrivateData\n", SCRIPT + NEWER) as c:
            self.assertEqual("65534 asks this\n", c.run("scontrol", "show", "bbstat", "this", user="nobody"))
            c.touch("busy")
            first = c.ask("#BB_LUA capacity=8KiB pool=fast", "-J", "big", "-w", "n1")
            huge, second = c.ask("#BB_LUA capacity=1GB pool=fast"), c.ask()
            after = c.submit("-d", "afterburstbuffer:" + first)
            wait_for(lambda: c.calls(first).count("test_data_in") > 4, 50, "polls more often than by default")
            self.assertEqual(["PENDING", "BurstBufferResources", "pending"], c.shown(second))
            self.assertIn("JobID=" + first, c.burst(user="nobody"))
            self.assertNotIn("JobID", c.burst(user="daemon"))
            c.touch("hold.teardown")
            c.remove("busy")
            c.wait_call("teardown", first)
            self.assertIn(f"pre_run {first} 65534 n1 big\n", c.read("calls"))
            self.assertEqual(("Dependency", []), (c.job(after)["Reason"], c.calls(second)))
            c.remove("hold.teardown")
            self.assertEqual(["COMPLETED"] * 2, [c.wait_end(job)["JobState"] for job in (after, second)])
            c.run("scancel", huge)
            self.assertEqual(("complete", []), (c.shown(huge)[-1], c.calls(huge)))

            array = c.ask("#BB_LUA task=%a", "--array=1-3", "-o", "task.%a", body="echo $SCRATCH")
            c.wait_end(c.submit("-d", "afterburstbuffer:" + array))
            self.assertEqual(3, len({c.read(f"task.{task}") for task in (1, 2, 3)}))
            self.assertEqual(["1", "2", "3"], sorted(re.findall(r"data_in \d+ #BB_LUA task=(\d)", c.read("calls"))))
            parts = c.ask(SOME + "\n#SBATCH hetjob", "-o", "parts", body="echo $SCRATCH")
            c.wait_text("parts", f"/fast/{parts}\n")
            self.assertRegex(c.run("srun", "--bb=" + SOME, "printenv", "SCRATCH", user="nobody"), r"^/fast/\d+\n$")
            self.assertIn("--bb must begin with #BB_LUA", c.refused("srun", "--bb=capacity=1", "true", user="nobody"))

    def test_other_keys(self):
        conf = ("AllowUsers=nobody\nDirective=SITE\nFlags=TeardownFailure,PrivateData\nOtherTimeout=3\n"
                "StageOutTimeout=3\n")
        with Buffered(conf, extra="DebugFlags=BurstBuffer\n") as c:
            request = SOME.replace("BB_LUA", "SITE")
            self.assertIn("permission denied", c.refused("sbatch", stdin=f"#!/bin/sh\n{request}\n", user="daemon"))
            waiting = c.ask(request, body="sleep 300")
            c.wait_state(waiting, "RUNNING", seconds=60)
            self.assertEqual(["JobID=" in c.run("scontrol", "show", "burst", user=user)
                              for user in ("nobody", "daemon")],
                             [True, False])
            for function in "data_out", "setup":
                c.touch("hold." + function)
                c.wait_call("teardown", c.ask(request))
            self.assertIn(" burst_buffer.call ", c.log("flurmctld"))

    def test_functions_that_fail_or_hang(self):
        with Buffered("StageInTimeout=3\n") as c:
            c.run("install", "/dev/stdin", "note", stdin='#!/bin/sh\necho $1 >"$0.out"\n')
            c.run("strigger", "--set", "--burst_buffer", f"-p{c.work}/note", user=frames.setting(c, "SlurmUser"))
            c.touch("hold.data_in")
            job = c.ask()
            wait_for(lambda: c.job(job)["Priority"] == "0", 60, "the hold")
            c.wait_text("note.out", "burst_buffer")
            self.assertEqual("burst_buffer/lua: slurm_bb_data_in: timed out", c.squeue("%r", "-j", job)[0][0])
            self.assertIn("JobID=" + job, c.burst(), "it is kept for somebody to look at")
            c.remove("hold.data_in")
            c.touch("fail.data_out")
            c.run("scontrol", "release", job)
            wait_for(lambda: "data_out: broken" in c.run("scontrol", "show", "job", job), 60, "the failure")
            self.assertEqual("STAGE_OUT", c.state(job))
            c.run("scancel", "--hurry", job)
            c.wait_buffer(job, "complete")
            self.assertEqual("setup data_in teardown setup data_in real_size paths pre_run post_run data_out teardown",
                             " ".join(c.calls(job)))

            c.touch("fail.pre_run")
            job = c.ask(SOME, "-o", "never")
            c.wait_call("teardown", job)
            self.assertEqual("0", c.wait_state(job, "PENDING")["Priority"])
            self.assertFalse(os.path.exists(c.work + "/never"))
            c.touch("fail.paths")
            c.refused("srun", "--bb=" + SOME, "true", user="nobody")
            self.assertIn("burst_buffer.failed", c.log("flurmctld"))

    def test_the_next_leader_goes_on_where_a_killed_one_was(self):
        with Buffered(controllers=3) as c:
            c.touch("hold.data_in")
            job = c.ask()
            c.wait_call("data_in", job)
            kill(c.pid(next(name for name in ("ctl1", "ctl2", "ctl3")
                            if re.findall(r"ctld.leadership leads=(\w+)", c.log(name))[-1:] == ["yes"])))
            wait_for(lambda: c.calls(job).count("data_in") == 2, 60, "another call")
            c.remove("hold.data_in")
            c.wait_buffer(job, "complete")
            self.assertEqual("setup data_in data_in real_size paths pre_run post_run data_out teardown",
                             " ".join(c.calls(job)))


if __name__ == "__main__":
    main()
