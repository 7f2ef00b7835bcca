"""Requests that no installed command sends: those of later releases, and of programs that use libslurm."""

import pathlib
import re
import signal
import socket
import struct
import time

from harness import ROOT, frames
from harness.cluster import ClusterTest, main, wait_for

REQUEST_PING, REQUEST_CANCEL_JOB_STEP, REQUEST_KILL_JOB = 1008, 5005, 5032
KILL_ARRAY_TASK, KILL_NO_SIG_FAIL, KILL_FAIL_JOB = 1 << 1, 1 << 10, 1 << 13
KILL_STEPS_ONLY = 1 << 2
REQUEST_BUILD_INFO, REQUEST_JOB_INFO, REQUEST_JOB_STEP_INFO, REQUEST_NODE_INFO = 2001, 2003, 2005, 2007
REQUEST_CONFIG, REQUEST_UPDATE_JOB, REQUEST_SUSPEND, REQUEST_JOB_REQUEUE = 2015, 3001, 5014, 5023
JOB_LAUNCH_FAILED, JOB_GETENV_FAILED, JOB_RECONFIG_FAIL = 1 << 8, 1 << 9, 1 << 17
PROTOCOL_VERSION_ERROR, NO_CHANGE_IN_DATA = 1005, 1900
SLURM_23_11, SLURM_26_05, SLURM_26_11, SLURM_27_05 = 40 << 8, 45 << 8, 46 << 8, 47 << 8


def current_step_id(job):
    return struct.pack(">Q3I", 0, int(job), frames.NO_VAL, frames.NO_VAL)


def job_description(release, **given):
    """Laid out as the protocol reference says. `given` has packed values; the other fields are unset."""
    unset = {"u8": b"\xfe", "u16": b"\xff\xfe", "u32": b"\xff" * 3 + b"\xfe", "u64": b"\xff" * 7 + b"\xfe",
             "time": bytes(8), "str": bytes(4), "str[]": bytes(4), "CronEntry?": bytes(1)}
    given = {"bitflags": bytes(8), **given}
    table = pathlib.Path(ROOT, "docs/develop/protocol/messages.md").read_text().split("### JobDesc\n")[1]
    rows = re.findall(r"(?m)^\| (\w+) \| (\S+) \| (?:([\d.]+)\+|until ([\d.]+))? \|", table.split("###")[0])
    return b"".join(given.get(name) or unset[kind] for name, kind, first, last in rows
                    if first <= release <= (last or release))


class RawRequests(ClusterTest):
    extra = "SlurmctldParameters=enable_configless\n"

    def code(self, kind, body, version=frames.VERSION):
        """None if the response is not a return code."""
        kind, response = frames.ask(self.c, kind, body, version=version)
        return struct.unpack(">I", response)[0] if kind == frames.RESPONSE_SLURM_RC else None

    def running(self, *options):
        job = self.c.submit("--mem=1", *options, "--wrap=sleep 600")
        self.c.wait_state(job, "RUNNING")
        return job

    def kill(self, job, flags, step=frames.NO_VAL, version=SLURM_23_11):
        body = struct.pack(">3I", int(job), step, frames.NO_VAL) + frames.packed(job) + bytes(4)
        kind = REQUEST_KILL_JOB if step == frames.NO_VAL else REQUEST_CANCEL_JOB_STEP
        self.assertEqual(self.code(kind, body + struct.pack(">2H", signal.SIGKILL, flags), version), 0)

    def test_a_later_release_gets_a_version_error(self):
        with frames.connect(frames.setting(self.c, "SlurmctldPort")) as connection:
            connection.sendall(frames.frame(self.c, REQUEST_PING, b"", version=SLURM_27_05))
            answer = frames.receive(connection)
        self.assertEqual(struct.unpack_from(">H2xH", answer), (SLURM_26_11, frames.RESPONSE_SLURM_RC))
        self.assertEqual(answer[-4:], struct.pack(">I", PROTOCOL_VERSION_ERROR))
        wait_for(lambda: self.c.try_run("grep", "-rq", "Slurm 27.05", f"{self.c.dir}/log").returncode == 0, 30,
                 "the release in the log")

    def test_kill_fail_job(self):
        job = self.c.submit("--wrap=sleep 600")
        self.c.wait_state(job, "RUNNING")
        self.kill(job, KILL_FAIL_JOB)
        self.c.wait_state(job, "FAILED")

    def test_kill_array_task(self):
        job = self.c.submit("-a0-1", "--mem=1", "--wrap=sleep 600")
        self.c.wait_state(job + "_1", "RUNNING")
        self.kill(job, KILL_ARRAY_TASK)
        self.c.wait_state(job + "_1", "CANCELLED")
        self.assertEqual(self.c.state(job + "_0"), "RUNNING")

    def test_kill_job_array(self):
        job = self.c.submit("-a0-1", "--mem=1", "--wrap=sleep 600")
        self.c.wait_state(job + "_1", "RUNNING")
        self.kill(job, KILL_ARRAY_TASK, version=frames.VERSION)  # which calls the bit KILL_JOB_ARRAY
        self.c.wait_state(job + "_0", "CANCELLED")

    def test_kill_no_sig_fail(self):
        job = self.c.submit("--wrap=srun sh -c 'touch up; sleep 600'; true")
        wait_for(lambda: self.c.try_run("test", "-e", "up").returncode == 0, 30, "the step")
        self.kill(job, KILL_NO_SIG_FAIL, step=0)
        self.c.wait_state(job, "COMPLETED")
        self.assertEqual(self.c.run("squeue", "-htall", "-j", job, "-Oderivedec").strip(), "0:0")

    def test_kill_steps_only(self):
        job = self.c.submit("-osteps", "--wrap=srun sh -c 'echo up; exec sleep 600'; true")
        self.c.wait_text("steps", "up")
        self.kill(job, KILL_STEPS_ONLY)
        self.c.wait_state(job, "COMPLETED")

    def test_unchanged_lists(self):
        for kind, rest in ((REQUEST_BUILD_INFO, b""), (REQUEST_NODE_INFO, bytes(2)),
                           (REQUEST_JOB_INFO, struct.pack(">HI", 0, frames.NO_VAL)),
                           (REQUEST_JOB_STEP_INFO, struct.pack(">3IH", *[frames.NO_VAL] * 3, 0))):
            self.assertEqual([self.code(kind, struct.pack(">Q", since) + rest) for since in (1, int(time.time()) + 99)],
                             [None, NO_CHANGE_IN_DATA], kind)

    def test_list_of_given_jobs(self):
        wanted, _ = (self.c.submit("-H", "-J" + name) for name in ("wanted", "omitted"))
        _, body = frames.ask(self.c, REQUEST_JOB_INFO, struct.pack(">QH2I", 0, 0, 1, int(wanted)))
        self.assertEqual((b"wanted" in body, b"omitted" in body), (True, False))

    def test_update_by_number(self):
        job = self.c.submit("-H")
        for release, version in ("22.05", frames.VERSION), ("26.05", SLURM_26_05):
            update = job_description(release, job_id=struct.pack(">I", int(job)), step_id=current_step_id(job),
                                     name=frames.packed(release))
            self.assertEqual(self.code(REQUEST_UPDATE_JOB, update, version), 0)
            self.assertEqual(self.c.job(job)["JobName"], release)

    def test_suspend_and_requeue_by_number(self):
        job = self.running()
        self.code(REQUEST_SUSPEND, struct.pack(">H2I", 0, int(job), 0))
        self.assertEqual(self.c.state(job), "SUSPENDED")
        self.code(REQUEST_SUSPEND, current_step_id(job) + struct.pack(">HI", 1, 0), SLURM_26_05)
        self.assertEqual(self.c.state(job), "RUNNING")
        self.assertNotEqual(self.code(REQUEST_JOB_REQUEUE, struct.pack(">3I", int(job), 0, JOB_RECONFIG_FAIL)), 0)
        self.code(REQUEST_JOB_REQUEUE, struct.pack(">3I", int(job), 0, 0))
        wait_for(lambda: self.c.job(job)["Restarts"] == "1", 30, "the requeue")

    def test_failed_launch_of_a_current_slurmd(self):
        for flags, reason in (0, "launch_failed"), (JOB_GETENV_FAILED, "user_env_retrieval_failed"):
            job = self.running()
            body = current_step_id(job) + struct.pack(">2I", 0, JOB_LAUNCH_FAILED | flags)
            self.code(REQUEST_JOB_REQUEUE, body, SLURM_26_05)
            record = self.c.wait_state(job, "PENDING")
            self.assertEqual((record["Priority"], record["Reason"]), ("0", reason + "_requeued_held"))

    def test_sackd_gets_a_new_configuration(self):
        with socket.create_server(("127.0.0.1", 0)) as sackd:
            sackd.settimeout(30)
            self.code(REQUEST_CONFIG, struct.pack(">IH", 2, sackd.getsockname()[1]), SLURM_26_05)
            self.c.run("scontrol", "reconfigure")
            with sackd.accept()[0] as connection:
                self.assertIn(b"enable_configless", frames.receive(connection))


if __name__ == "__main__":
    main()
