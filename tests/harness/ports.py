"""TCP ports for tests that run at the same time.

A probe is not enough, because nothing listens while a daemon restarts. A block of ports is therefore reserved by
binding an abstract Unix socket, which the kernel releases when the test exits. docs/develop/testing.md lists the
ranges.
"""

import random
import socket
import threading
from collections.abc import Iterator

BLOCK = 50
BLOCKS = range(61000, 65500, BLOCK)


def try_claim(name: str) -> socket.socket | None:
    claim = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    try:
        claim.bind("\0" + name)
    except OSError:
        claim.close()
        return None
    return claim


def is_free(port: int) -> bool:
    try:
        socket.create_server(("", port)).close()
    except OSError:
        return False
    return True


def try_block(first: int) -> socket.socket | None:
    claim = try_claim(f"flurm test ports from {first}")
    if claim and not all(map(is_free, range(first, first + BLOCK))):
        claim.close()
        return None
    return claim


def reserve_block() -> tuple[int, socket.socket]:
    """The first of BLOCK ports, and the socket that reserves them until it is closed."""
    for first in random.SystemRandom().sample(BLOCKS, len(BLOCKS)):
        if claim := try_block(first):
            return first, claim
    raise AssertionError(f"no free ports between {BLOCKS.start} and {BLOCKS.stop}")


def _single_ports() -> Iterator[int]:
    while True:
        first, claim = reserve_block()
        claim.detach()
        yield from range(first, first + BLOCK)


_PORTS, _LOCK = _single_ports(), threading.Lock()


def free_port() -> int:
    """A port that is reserved until this process exits."""
    with _LOCK:
        return next(_PORTS)
