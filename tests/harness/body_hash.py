"""The payload of a credential: the hash that binds it to one of Slurm's messages."""

import hashlib
import struct

K12, SHA3 = 2, 4
LANE = (1 << 64) - 1
RATE, CHUNK = 168, 8192
ROUND_CONSTANTS = (0x8000808b, 0x800000000000008b, 0x8000000000008089, 0x8000000000008003, 0x8000000000008002,
                   0x8000000000000080, 0x800a, 0x800000008000000a, 0x8000000080008081, 0x8000000000008080, 0x80000001,
                   0x8000000080008008)


def rotated(lane, bits):
    return (lane << bits | lane >> (64 - bits)) & LANE


def permute(lanes):
    """Keccak-p[1600, 12] of FIPS 202."""
    for constant in ROUND_CONSTANTS:
        columns = [lanes[x] ^ lanes[x + 5] ^ lanes[x + 10] ^ lanes[x + 15] ^ lanes[x + 20] for x in range(5)]
        parities = [columns[x - 1] ^ rotated(columns[(x + 1) % 5], 1) for x in range(5)]
        lanes = [lane ^ parities[i % 5] for i, lane in enumerate(lanes)]
        x, y, carried = 1, 0, lanes[1]
        for step in range(24):
            x, y = y, (2 * x + 3 * y) % 5
            carried, lanes[x + 5 * y] = lanes[x + 5 * y], rotated(carried, (step + 1) * (step + 2) // 2 % 64)
        lanes = [lanes[row + x] ^ (~lanes[row + (x + 1) % 5] & lanes[row + (x + 2) % 5])
                 for row in range(0, 25, 5) for x in range(5)]
        lanes[0] ^= constant
    return lanes


def turbo_shake(data, domain):
    """32 bytes of TurboSHAKE128 (RFC 9861)."""
    padded = bytearray(data + bytes([domain]) + bytes(-(len(data) + 1) % RATE))
    padded[-1] ^= 0x80
    lanes = [0] * 25
    for block in struct.iter_unpack("<21Q", padded):
        lanes = permute([lane ^ word for lane, word in zip(lanes, block + (0,) * 4)])
    return struct.pack("<4Q", *lanes[:4])


def body_hash(kind, body):
    """KangarooTwelve, which every release accepts. Long bodies get SHA-3, which Python computes much faster."""
    message = body + struct.pack(">H", kind)
    chunk = message + b"\2\1"  # the length of the type, and of that length
    if len(chunk) > CHUNK:
        return bytes([SHA3]) + hashlib.sha3_256(message).digest()
    return bytes([K12]) + turbo_shake(chunk, 0x07)
