"""A file server or a name server that does not answer keeps no job from its end, and no other from its start."""

import ctypes
import errno
import os
import pathlib
import select
import struct
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from harness import PROGRAMS, bystander
from harness.cluster import Cluster, main, wait_for
from harness.namespaces import private_mounts

LIBC = ctypes.CDLL(None)
LOOKUP, FORGET, GETATTR, SETATTR, OPEN, WRITE, FLUSH, INIT, INTERRUPT, BATCH_FORGET = 1, 2, 3, 4, 14, 16, 25, 26, 36, 42
DIRECT_IO, NO_FLUSH, MNT_DETACH = 1, 32, 2


def setUpModule():
    private_mounts()


class DyingServer:
    """A folder of FUSE in which every name is one file. From its first write on, `dead_for` is never answered."""

    def __init__(self, path, dead_for):
        self.path, self.dead_for = path, dead_for
        self.written = self.hangs = self.over = False
        self.minor = 0

    def __enter__(self):
        os.mkdir(self.path)
        self.device = LIBC.open(b"/dev/fuse", os.O_RDWR | os.O_CLOEXEC)
        options = f"fd={self.device},rootmode=40000,user_id=0,group_id=0"
        if LIBC.mount(b"dying", self.path.encode(), b"fuse", 0, options.encode()) != 0:
            raise unittest.SkipTest("needs FUSE")
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.over = True
        self.thread.join()
        os.close(self.device)  # lets go of all who wait
        LIBC.umount2(self.path.encode(), MNT_DETACH)

    def answer(self, kind, node, body):
        def attributes(number):
            return struct.pack("=Q52xII20x", number, 0o40777 if number == 1 else 0o100666, 1)

        if kind == INIT:
            self.minor = struct.unpack_from("=II", body)[1]
            return struct.pack("=II12xI40x", 7, 31, 4096)
        return {LOOKUP: struct.pack("=Q32x", 2) + attributes(2), GETATTR: bytes(16) + attributes(node),
                SETATTR: bytes(16) + attributes(node), WRITE: body[16:20] + bytes(4), FLUSH: b"",
                OPEN: struct.pack("=8xI4x", DIRECT_IO | (NO_FLUSH if self.dead_for == WRITE else 0))}.get(kind)

    def serve(self):
        while not self.over:
            if not select.select([self.device], [], [], 0.1)[0]:
                continue
            request = os.read(self.device, 1 << 17)
            kind, unique, node = struct.unpack_from("=4xIQQ", request)
            self.written |= kind == WRITE
            if self.written and kind == self.dead_for:
                self.hangs = True
            elif kind not in (FORGET, BATCH_FORGET, INTERRUPT):
                body = self.answer(kind, node, request[40:])
                code, body = (-errno.ENOSYS, b"") if body is None else (0, body)
                os.write(self.device, struct.pack("=IiQ", 16 + len(body), code, unique) + body)


class DeadServers(unittest.TestCase):
    def test_files(self):
        c = self.enterContext(Cluster(3, "KillWait=1\n"))
        notices, lines, closing = (self.enterContext(DyingServer(f"{c.work}/{name}", kind))
                                   for name, kind in (("notices", WRITE), ("lines", WRITE), ("closing", FLUSH)))
        if wait_for(lambda: notices.minor) < 35:
            self.skipTest("this kernel's FUSE would hold the tasks, too")
        jobs = [c.submit("-wn1", "-o", "notices/out", "--wrap", "sh -c 'echo runs >began'; sleep 300"),
                c.submit("-wn2", "--wrap", "srun -l -o lines/%t yes"),
                c.submit("-wn3", "--wrap", "srun -l -o closing/%t echo line")]
        c.wait_text("began", "runs", 60)
        wait_for(lambda: lines.hangs and closing.hangs, 60, "the servers' death")
        self.assertEqual([c.state(job) for job in jobs], ["RUNNING"] * 3)
        bystander.is_served(c)
        c.run("scancel", *jobs)
        wait_for(lambda: c.run("sinfo", "-h", "-o%T") == "idle\n", 50, "idle nodes")
        self.assertTrue(notices.hangs)

    def test_names(self):
        c = Cluster(2)
        library, over = c.folder + "/slow_names.so", pathlib.Path(c.folder, "over")
        source = pathlib.Path(PROGRAMS, "slow_names.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
        self.enterContext(mock.patch.dict(os.environ, LD_PRELOAD=library, SLOW_NAMES_OVER=str(over),
                                          ASAN_OPTIONS="verify_asan_link_order=0"))
        self.enterContext(c)
        pool = self.enterContext(ThreadPoolExecutor(4))
        self.addCleanup(over.touch)
        job = c.submit("-wn1", "--wrap", "sleep 300")
        c.wait_state(job, "RUNNING", seconds=60)
        for _ in range(4):
            pool.submit(c.try_run, "unshare", "--uts", "sh", "-c",
                        f"hostname slow && exec srun --overlap --jobid={job} sh -c 'echo >>began; sleep 300'")
        c.wait_text("began", "\n" * 4, 60)
        c.run("scancel", job)  # which each srun is to be told
        bystander.is_served(c)
        c.wait_end(job, 60)
        c.run("scontrol", "update", "node=n2", "nodeaddr=localhost")
        c.wait_state(c.submit("-wn2"), "COMPLETED", seconds=40)


if __name__ == "__main__":
    main()
