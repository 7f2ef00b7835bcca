"""A task that speaks PMI 1.1 to its step daemon: pmi_task.py mapping | exchange | abort | abort2."""

import os
import pathlib
import signal
import socket
import sys
import time

RANK, SIZE = int(os.environ["PMI_RANK"]), int(os.environ["PMI_SIZE"])
STREAM = socket.socket(fileno=int(os.environ["PMI_FD"])).makefile("rw")


def call(command: str) -> dict[str, str]:
    print("cmd=" + command, file=STREAM, flush=True)
    return dict(word.split("=", 1) for word in STREAM.readline().split())


def terminated(*_: object) -> None:
    print("terminated", flush=True)
    os._exit(0)


mode = sys.argv[1]
call(f"init pmi_version={2 if mode == 'abort2' else 1} pmi_subversion={0 if mode == 'abort2' else 1}")
if mode.startswith("abort"):
    ready = pathlib.Path("ready." + os.environ["SLURM_JOB_ID"])
    if RANK:
        signal.signal(signal.SIGTERM, terminated)
        ready.touch()
    else:
        while not ready.exists():
            time.sleep(0.1)
        text = "cmd=abort;isworld=TRUE;msg=test;"
        STREAM.write(f"{len(text):<6}{text}" if mode == "abort2" else "cmd=abort exitcode=3\n")
        STREAM.flush()
    time.sleep(20)
    sys.exit()
name = call("get_my_kvsname")["kvsname"]
if mode == "mapping" and RANK == 0:
    print(call(f"get kvsname={name} key=PMI_process_mapping")["value"])
if mode == "exchange":
    for turn in range(20):
        call(f"put kvsname={name} key=k{turn}-{RANK} value=v{RANK}")
        call("barrier_in")
    print(call(f"get kvsname={name} key=k19-{(RANK + 1) % SIZE}")["value"])
call("finalize")
