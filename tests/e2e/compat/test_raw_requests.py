"""Requests that no installed command sends: those of later releases, and of programs that use libslurm."""

import signal
import struct

from harness import frames
from harness.cluster import ClusterTest, main, wait_for

REQUEST_PING, REQUEST_CANCEL_JOB_STEP, REQUEST_KILL_JOB = 1008, 5005, 5032
KILL_ARRAY_TASK, KILL_NO_SIG_FAIL, KILL_FAIL_JOB = 1 << 1, 1 << 10, 1 << 13
PROTOCOL_VERSION_ERROR = 1005
SLURM_26_11, SLURM_27_05 = 46 << 8, 47 << 8


class RawRequests(ClusterTest):
    def kill(self, job, flags, step=frames.NO_VAL):
        body = struct.pack(">3I", int(job), step, frames.NO_VAL) + frames.packed(job) + bytes(4)
        kind = REQUEST_KILL_JOB if step == frames.NO_VAL else REQUEST_CANCEL_JOB_STEP
        self.assertEqual(frames.ask(self.c, kind, body + struct.pack(">2H", signal.SIGKILL, flags)),
                         (frames.RESPONSE_SLURM_RC, bytes(4)))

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

    def test_kill_no_sig_fail(self):
        job = self.c.submit("--wrap=srun sh -c 'touch up; sleep 600'; true")
        wait_for(lambda: self.c.try_run("test", "-e", "up").returncode == 0, 30, "the step")
        self.kill(job, KILL_NO_SIG_FAIL, step=0)
        self.c.wait_state(job, "COMPLETED")
        self.assertEqual(self.c.run("squeue", "-htall", "-j", job, "-Oderivedec").strip(), "0")


if __name__ == "__main__":
    main()
