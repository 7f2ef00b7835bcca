"""Runs inside the guest of guest.py: reads commands from a virtio serial port and writes their results.

Each request and each response is one line of JSON."""

import json
import os
import signal
import subprocess
import tempfile
import time

PORT = "/dev/virtio-ports/agent"


def execute(argv, stdin, timeout):
    """The status is None after a timeout. Output goes to files, because a background process would keep a pipe open."""
    with tempfile.TemporaryFile(dir="/run") as out, tempfile.TemporaryFile(dir="/run") as err:
        with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=out, stderr=err, start_new_session=True) as process:
            try:
                process.communicate(stdin.encode(), timeout)
                status = process.returncode
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGKILL)
                status = None
        out.seek(0)
        err.seek(0)
        return status, out.read().decode(errors="replace"), err.read().decode(errors="replace")


def main():
    while not os.path.exists(PORT):
        time.sleep(0.1)
    port = os.open(PORT, os.O_RDWR)
    with open(port) as requests, open(os.dup(port), "w") as responses:
        print(json.dumps("ready"), file=responses, flush=True)
        for line in requests:
            print(json.dumps(execute(**json.loads(line))), file=responses, flush=True)


if __name__ == "__main__":
    main()
