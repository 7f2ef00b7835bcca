"""`flurm top` in a terminal."""

import os
import pathlib
import pty
import re
import signal
import subprocess
import time
import unittest

from harness import runner
from harness.attempts import kill_leader
from harness.cluster import kill
from harness.observed import Observed, ours_only
from harness.terminal import Terminal

SLEEP = ("--wrap", "sleep 600")


@ours_only
class Top(unittest.TestCase):
    def start(self, extra="", controllers=1, **options):
        c = self.enterContext(Observed(2, extra, controllers=controllers))
        return c, self.enterContext(Terminal(c, c.bin + "/flurm", "top", "--all", **options))

    def test_jobs_their_details_and_nodes_are_live(self):
        c, top = self.start("JobAcctGatherType=jobacct_gather/linux\nJobAcctGatherFrequency=1\n")
        top.see("No jobs.")
        first = c.submit("-Jsolver", "-N2", "--exclusive", "-t60",
                         script="seq 200; until [ -e go ]; do sleep 0.1; done; echo converged; sleep 600")
        c.submit("-Jwaiter", "-t5", *SLEEP)
        top.see("1 running, 1 pending")
        top.see("Resource usage")
        top.press("Tab")
        top.see("\n200\n", absent="\n100\n")
        pathlib.Path(c.work, "go").touch()
        top.see("converged")
        top.press("b")
        top.see("\n160\n", absent="converged")
        top.press("Tab", "Tab", "Down")
        top.see("Other jobs are using the required resources")
        top.press("/", "wait", "Enter")
        top.see("filter: wait", absent="solver")
        top.press("Escape")
        top.see("solver")
        c.run("scancel", first)
        top.see("has been running")
        top.press("n")
        c.run("scontrol", "update", "node=n2", "state=drain", "reason=new fan")
        top.see("new fan")
        top.press("q")
        top.see("status 0")

    def test_it_exits_when_its_terminal_is_gone(self):
        c = self.enterContext(Observed(1))
        master, slave = pty.openpty()
        # This is not its controlling terminal, so it gets no SIGHUP.
        top = self.enterContext(subprocess.Popen([c.bin + "/flurm", "top"], stdin=slave, stdout=slave,
                                                 env=os.environ | {"SLURM_CONF": c.conf, "TERM": "xterm"}))
        self.addCleanup(top.kill)
        os.close(slave)
        shown = b""
        while b"No jobs." not in shown:
            shown += os.read(master, 4096)
        os.close(master)
        self.assertEqual(top.wait(30), 0)

    def test_names_and_output_send_no_control_sequences(self):
        c, top = self.start()
        top.see("No jobs.")
        title = top.tmux("display", "-p", "#{pane_title}")
        c.submit("-J", "a\x1b[2Jb\u202e\x9b", script=r"printf '1%%\r\033[1mbold\033]2;x\007\377\n'; sleep 600")
        top.see("a?[2Jb??")
        top.press("Tab")
        top.see("\nbold?]2;x?\ufffd\n")
        self.assertEqual(top.tmux("display", "-p", "#{pane_title}"), title)

    def test_narrow_and_tiny_windows(self):
        c, top = self.start(columns=44, rows=20)
        c.submit("-H", "-J", "日本語の長いジョブの名前")
        top.see("PENDING JobHeld")
        top.see("held until")
        for size in ("1", "3", "5"):
            top.tmux("resize-window", "-x", size, "-y", size)
            top.press("n", "Down", "n", "Tab", "Space", "End")
        top.tmux("resize-window", "-x", "120", "-y", "30")
        top.see("PARTITION")

    def test_it_goes_on_with_another_controller(self):
        c, top = self.start(controllers=3)
        top.see("No jobs.")
        kill(c.pid("ctl1"))
        c.submit("-H", "-Jafter")
        top.see("held until")
        kill_leader(c)
        top.see("there is no quorum")

    def test_clocks_stop_for_a_suspended_job_and_without_a_controller(self):
        c, top = self.start()
        paused = c.submit("-Jpaused", "-t1", *SLEEP)
        c.wait_state(paused, "RUNNING")
        c.run("scontrol", "suspend", paused)
        c.submit("-Jrunner", *SLEEP)
        top.see("SUSPENDED")
        top.see("RUNNING")
        os.kill(c.pid("flurmctld"), signal.SIGSTOP)
        try:
            time.sleep(8)  # top takes five seconds of silence for a failure
            before = re.search("runner.*", top.screen())[0]
            time.sleep(2)
            self.assertEqual(re.search("runner.*", top.screen())[0], before)
        finally:
            os.kill(c.pid("flurmctld"), signal.SIGCONT)
        minutes, seconds = map(int, c.squeue("%L", "-j", paused)[0][0].split(":"))
        top.see(f"0:{minutes:02}:{seconds:02}")
        left = "1 min" if minutes else f"{seconds} s"
        self.assertRegex(c.flurm("explain"), rf"\nSuspended\n +{paused} +paused .*, {left} left\n")

    @unittest.skipUnless(os.geteuid() == 0, "needs other users")
    def test_private_data(self):
        c, top = self.start("PrivateData=jobs,nodes\n", user="nobody")
        c.submit("-H", "-Jsecret")
        c.submit("-H", "-Jmine", user="nobody")
        top.see("(mine, nobody)", absent="secret")
        top.press("n")
        top.see("Only operators can view nodes")
        self.assertIn("needs a terminal", c.tool("top").stderr)


if __name__ == "__main__":
    runner.main()
