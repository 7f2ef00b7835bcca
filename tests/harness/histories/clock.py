"""A clock that moves only when the test says so. It applies to the processes that preload stepped_clock.c."""

import ctypes
import datetime
import mmap
import os
import pathlib
import platform
import struct
import subprocess
import time

from harness import PROGRAMS

SYS_FUTEX, FUTEX_WAKE = {"x86_64": 202, "aarch64": 98}[platform.machine()], 1
LAYOUT = struct.Struct("3li")
LIBC = ctypes.CDLL(None)


def build_library(directory: str) -> str:
    library = directory + "/stepped_clock.so"
    subprocess.run(["cc", "-O1", "-shared", "-fPIC", "-o", library, PROGRAMS + "/stepped_clock.c"], check=True)
    return library


def time_text(seconds: int, zone: datetime.tzinfo) -> str:
    return datetime.datetime.fromtimestamp(seconds, zone).strftime("%Y-%m-%dT%H:%M:%S")


class Clock:
    def __init__(self, path: str, start: int) -> None:
        self.path, self.start, self.now = path, start, start
        pathlib.Path(path).write_bytes(LAYOUT.pack(start, time.monotonic_ns(), 0, 0))
        with open(path, "r+b") as file:
            self.memory = mmap.mmap(file.fileno(), 0)
        self.words = (ctypes.c_long * 3).from_buffer(self.memory)
        self.moves = ctypes.c_int.from_buffer(self.memory, ctypes.sizeof(self.words))

    def move_to(self, now: int) -> None:
        """Also wakes the daemons' timers, even if the time stays the same."""
        if now != self.now:
            self.now = self.words[0] = now
            self.words[1], self.words[2] = time.monotonic_ns(), now - self.start
        self.moves.value += 1
        LIBC.syscall(SYS_FUTEX, ctypes.byref(self.moves), FUTEX_WAKE, 1 << 30, None, None, 0)
        os.utime(self.path)
