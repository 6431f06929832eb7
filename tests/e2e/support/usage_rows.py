"""Writes past requests into a traffic.db, in the format of shared/schema/usage_batch.h."""

from __future__ import annotations

import sqlite3
import struct
from collections.abc import Iterable
from contextlib import closing
from itertools import islice
from typing import NamedTuple

MASK = 2**64 - 1
ROWS_PER_BATCH = 500


class Row(NamedTuple):
    id: int  # when it ended, in microseconds
    key: str
    path: str
    provider: str
    model: str
    status: int
    outcome: str
    latency_us: int
    input_tokens: int
    output_tokens: int
    cost_nano_usd: int  # 0 with tokens: it has no price
    findings: str = ""  # as in shared/schema/usage_findings.h
    endpoint: str = "chat"
    session: str = ""
    cached_input_tokens: int = 0
    retried: bool = False  # Its first attempt got 503, as in shared/schema/usage_attempts.h.


def varint(number: int) -> bytes:
    out = bytearray()
    while number >= 0x80:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    out.append(number)
    return bytes(out)


def text(value: str) -> bytes:
    return varint(len(value)) + value.encode()


def checksum(data: bytes) -> int:
    state = 0x2545F4914F6CDD1D ^ len(data)
    padded = data + bytes(16 - len(data) % 8)
    for word in struct.unpack(f"<{len(padded) // 8}Q", padded):
        state = (state ^ word) * 0x9E3779B97F4A7C15 & MASK
        state = (state << 29 | state >> 35) & MASK
    return state


def encode(rows: list[Row], node_id: str) -> bytes:
    known: list[dict[str, bytes]] = [{} for _ in range(7)]
    blank = b"\0\0"  # The first use of a name has its text.
    out, last_id = [b"\x01"], 0
    for row in rows:
        parts = [varint(row.id - last_id), text(f"req-{row.id:x}")]
        for names, name in zip(
            known, (row.key, row.path, row.endpoint, row.provider, row.model, row.outcome, node_id), strict=True
        ):
            parts.append(names.get(name) or names.setdefault(name, varint(len(names))) + text(name))
        parts += [varint(2 * row.latency_us), b"\0", varint(2 * row.status), b"\0"]
        parts += [varint(2 * row.input_tokens), varint(2 * row.output_tokens)]
        parts += [varint(2 * row.cached_input_tokens), bytes(4)]
        attempts = bool(row.provider) + row.retried
        parts += [varint(2 * attempts), varint(2 * row.cost_nano_usd), bytes(7)]
        parts.append(b"\2" if row.cost_nano_usd else b"\0")  # cost_source
        if row.findings or row.session or row.retried:
            earlier = f"{row.provider}\t{row.model}\t503\t6\t90\n" if row.retried else ""
            parts += [bytes(9), blank, text(earlier), bytes(2), text(row.session), b"\0", blank, b"\0"]
            parts += [text(row.findings), blank, bytes(4), varint(2 * row.retried)]
            blank = b"\0"
        data = b"".join(parts)
        out += [struct.pack("<H", len(data)), data]
        last_id = row.id
    data = b"".join(out)
    return data + struct.pack("<Q", checksum(data))


def write(path: str, node_id: str, rows: Iterable[Row]) -> None:
    """The rows ascend by id, and are older than any that the file has."""
    left = iter(rows)
    with closing(sqlite3.connect(path)) as db, db:
        while batch := list(islice(left, ROWS_PER_BATCH)):
            values = (batch[-1].id, batch[0].id, batch[-1].id, len(batch), encode(batch, node_id))
            db.execute("INSERT INTO usage_batch VALUES (?, ?, ?, ?, ?)", values)


def indexed(state: str) -> int:
    """The number of rows in the index of this state directory."""
    try:
        with closing(sqlite3.connect(f"file:{state}/traffic_index.db?mode=rw", uri=True)) as db:
            return int(db.execute("SELECT total(row_count) FROM segment").fetchone()[0])
    except sqlite3.OperationalError:  # The node has not created it yet.
        return 0
