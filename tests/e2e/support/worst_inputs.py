"""The most expensive requests that one key can send, and a provider that takes them.

As a program: worst_inputs.py HOST KEY LISTENER_FD. It prints a line at the first response, sends until its
standard input is closed, and then prints the results of each kind as JSON.
"""

from __future__ import annotations

import asyncio
import contextlib
import gzip
import json
import os
import random
import re
import resource
import socket
import sys
import time
from collections import Counter
from dataclasses import dataclass

import zstandard

MIB = 1 << 20
CHAT = "/v1/chat/completions"
# Both protocols can read it.
RESPONSE = (
    b'{"type":"message","content":[{"type":"text","text":"ok"}],"stop_reason":"end_turn",'
    b'"choices":[{"message":{"content":"ok"},"finish_reason":"stop"}]}'
)
SCRATCH = memoryview(bytearray(MIB))
DOWNLOAD = b"A line of a large file.\n" * (30 * MIB // 24)


@dataclass
class Kind:
    name: str
    body: bytes
    connections: int = 2
    path: str = CHAT
    headers: str = ""
    chunked: bool = False
    # "stalls": the last byte never comes. "leaves": the client goes without its response. "unread": it takes one line.
    manner: str = ""


def chat(text: bytes, model: str = "sink/m", more: bytes = b"") -> bytes:
    return b'{"model":"%s",%s"messages":[{"role":"user","content":"%s"}]}' % (model.encode(), more, text)


def kinds() -> list[Kind]:
    large = 31 * MIB
    plain = chat(b"word " * (large // 5))
    thousand = b"".join(b"u%d#@ex.org " % i for i in range(1000))
    emails = b"".join(thousand.replace(b"#", b"x%d" % i) for i in range(1500))
    values = b'"tools":[{"type":"function","function":{"name":"f","parameters":{"enum":[%s""]}}}],' % (
        b'"",' * 1_000_000
    )
    parts = b'{"model":"other/m","messages":[{"role":"user","name":"%s","content":[%s]}]}' % (
        b"n" * 64,
        b",".join([b'{"type":"text","text":"x"}'] * 99_000),
    )
    form = b'--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\n%s\r\n--b--\r\n' % (b"\r" * large)
    gzipped, zstd = "content-encoding: gzip\r\n", "content-encoding: zstd\r\n"
    return [
        Kind("gzip of 31 MiB", gzip.compress(plain, 6), 4, headers=gzipped),
        Kind("gzip of 1 GiB", gzip.compress(bytes(16 * MIB)) * 64, 4, headers=gzipped),
        Kind("gzip of empty members", gzip.compress(b"") * 200_000, headers=gzipped),
        Kind("zstd of 31 MiB", zstandard.compress(plain), 4, headers=zstd),
        Kind("zstd of 1 GiB", zstandard.compress(bytes(64 * MIB)) * 16, 4, headers=zstd),
        Kind("31 MiB", plain),
        Kind("31 MiB in chunks", plain, chunked=True),
        Kind("31 MiB, stalled", plain, manner="stalls"),
        Kind("31 MiB, abandoned", plain, manner="leaves"),
        Kind("31 MiB, translated", chat(b"Y" * large, "other/m")),
        Kind("deep JSON", chat(b"x", more=b'"a":%s%s,' % (b"[" * (15 * MIB), b"]" * (15 * MIB)))),
        Kind("wide JSON", chat(b"x", more=b'"model0":0,' * (large // 11))),
        Kind("a million values, translated", chat(b"x", "other/m", values)),
        Kind("99 000 named parts, translated", parts),
        Kind("a million models", chat(b"x", more=b'"models":[%s""],' % (b'"a-model-name-of-usual-size",' * 1_000_000))),
        Kind("1.5 million addresses", chat(emails)),
        Kind("ACGT", chat(b"ACGT" * (large // 4))),
        Kind("escapes", chat(b"\\\\n1" * (large // 4))),
        Kind(
            "form of carriage returns", form, path="/p/sink/v1/files", headers="content-type: multipart/form-data\r\n"
        ),
        Kind("unread download", b"", 4, path="/p/sink/v1/large/content", manner="unread"),
        Kind("60 KB of addresses", chat(emails[:60_000]), 100),
        Kind("small gzip of 60 KB", gzip.compress(chat(b"1 " * 30_000, "other/m")), 100, headers=gzipped),
        Kind("8 KB of digits", chat(b"1 " * 4000, "other/m"), 100),
        Kind("60 KB, stalled", chat(b"x" * 60_000), 500, manner="stalls"),
    ]


async def serve(sock: socket.socket) -> None:
    loop = asyncio.get_running_loop()
    with sock, contextlib.suppress(OSError):
        while first := await loop.sock_recv(sock, 65536):  # the gateway writes the headers in one piece
            head, _, begun = first.partition(b"\r\n\r\n")
            length = re.search(rb"(?i)content-length: *(\d+)", head)
            left = int(length[1]) - len(begun) if length else 0
            while left > 0 and (got := await loop.sock_recv_into(sock, SCRATCH[:left])):
                left -= got
            body = DOWNLOAD if b"/content " in head else RESPONSE
            await loop.sock_sendall(
                sock, b"HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: %d\r\n\r\n" % len(body)
            )
            await loop.sock_sendall(sock, body)


async def accept(listener: socket.socket) -> None:
    listener.setblocking(False)
    tasks = set()
    while True:
        sock, _ = await asyncio.get_running_loop().sock_accept(listener)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        tasks.add(asyncio.create_task(serve(sock)))


async def send(host: str, key: str, kind: Kind) -> str:
    """The status, or what happened instead."""
    loop = asyncio.get_running_loop()
    framing = "transfer-encoding: chunked" if kind.chunked else f"content-length: {len(kind.body)}"
    method = "POST" if kind.body else "GET"
    head = f"{method} {kind.path} HTTP/1.1\r\nhost: g\r\nx-api-key: {key}\r\n{kind.headers}{framing}\r\n\r\n"
    with socket.socket() as sock:
        sock.setblocking(False)
        await loop.sock_connect(sock, (host, 8080))
        with contextlib.suppress(OSError):  # it was rejected, and the response may be there
            await loop.sock_sendall(sock, head.encode() + (b"%x\r\n" % len(kind.body) if kind.chunked else b""))
            await loop.sock_sendall(sock, memoryview(kind.body)[: -1 if kind.manner == "stalls" else None])
            await loop.sock_sendall(sock, b"\r\n0\r\n\r\n" if kind.chunked else b"")
        try:
            line = await asyncio.wait_for(loop.sock_recv(sock, 12), {"stalls": 5, "leaves": 0.1}.get(kind.manner))
        except TimeoutError:
            return "left"
        except OSError:
            return "reset"
        if kind.manner == "unread":
            await asyncio.sleep(3)
        return line[9:].decode() or "closed"


async def main() -> None:
    host, key, listener = sys.argv[1], sys.argv[2], socket.socket(fileno=int(sys.argv[3]))
    everything = kinds()
    results: dict[str, Counter[str]] = {kind.name: Counter() for kind in everything}

    async def repeat(kind: Kind, delay: float) -> None:
        # The small kinds would keep the key's share full, and no large body would get as far as its expensive part. So
        # they pause in the first 20 of every 30 seconds, except at the start.
        await asyncio.sleep(delay)
        while True:
            into = (time.monotonic() - began + 25) % 30
            if kind.connections >= 100 and into < 20:
                await asyncio.sleep(20 - into + delay)
            results[kind.name][await send(host, key, kind)] += 1
            responded.set()

    began = time.monotonic()
    responded = asyncio.Event()
    tasks = [asyncio.create_task(accept(listener))]
    tasks += [
        asyncio.create_task(repeat(kind, random.random())) for kind in everything for _ in range(kind.connections)
    ]
    await responded.wait()
    print("sending", flush=True)
    await asyncio.to_thread(sys.stdin.read)
    for task in tasks:
        if task.done():
            task.result()
    print(json.dumps(results), flush=True)
    os._exit(0)  # closes all connections at once


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    asyncio.run(main())
