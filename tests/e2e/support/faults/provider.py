"""A mock of OpenAI's streaming chat API with quotas and faults. It records every call.

A fault depends only on the seed, the provider, the request and the number of its attempt. A 429 has Retry-After and no
x-ratelimit headers, so a gateway cannot read the quota from it.
"""

from __future__ import annotations

import asyncio
import collections
import contextlib
import json
import math
import random
import re
import time
from dataclasses import dataclass, field
from typing import Any

FIRST_TOKEN_S, RESPONSE_S, STALL_S = 0.3, 0.5, 20
OUTPUT_TOKENS = 2


class Quota:
    """A token bucket of requests or tokens, with `rate` per second, that holds `burst_s` seconds of it."""

    def __init__(self, rate: float, burst_s: float = 1, of_tokens: bool = False) -> None:
        self.rate, self.burst_s, self.of_tokens = rate, burst_s, of_tokens
        self.level, self.at = rate * burst_s, time.monotonic()

    def cost(self, call: Call) -> int:
        return call.input_tokens + OUTPUT_TOKENS if self.of_tokens else 1

    def take(self, call: Call) -> int:
        """The Retry-After in seconds; 0 if the call is accepted."""
        self.level, self.at = min(self.level + (call.at - self.at) * self.rate, self.rate * self.burst_s), call.at
        if self.level < self.cost(call):
            return math.ceil((self.cost(call) - self.level) / self.rate)
        self.level -= self.cost(call)
        return 0


@dataclass
class Call:
    at: float
    key: str
    request: str
    input_tokens: int
    status: int = 200
    completed: bool = False


@dataclass
class Provider:
    name: str
    seed: int
    quota: Quota | None = None
    fault: str = ""  # stall, overload, break or 503
    fault_share: float = 1
    limited_models: dict[str, int] = field(default_factory=dict)  # always 429, with this Retry-After
    limited_once: dict[str, int] = field(default_factory=dict)  # the same for the next call of a key
    calls: list[Call] = field(default_factory=list)
    attempts: collections.Counter[str] = field(default_factory=collections.Counter)

    async def respond(self, body: Any, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        found = re.search(r"request ((\w+)-\d+) of (\d+) tokens", str(body["messages"]))
        assert found, body
        call = Call(time.monotonic(), found[2], found[1], int(found[3]))
        self.calls.append(call)
        self.attempts[call.request] += 1
        draw = random.Random(f"{self.seed} {self.name} {call.request} {self.attempts[call.request]}").random()
        fault = self.fault if draw < self.fault_share else ""
        wait = self.limited_models.get(body["model"]) or self.limited_once.pop(call.key, 0)
        if wait := wait or (self.quota.take(call) if self.quota else 0):
            call.status = 429
            writer.write(error(429, "rate_limit_exceeded", "Rate limit reached.", f"retry-after: {wait}\r\n"))
        elif fault == "503":
            call.status = 503
            writer.write(error(503, "server_error", "The service is unavailable."))
        else:
            await self.stream(call, fault, reader, writer)

    async def stream(self, call: Call, fault: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        word = f"{self.name}#{len(self.calls)} "  # shows the client which call each part came from
        writer.write(b"HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\ntransfer-encoding: chunked\r\n\r\n")
        writer.write(delta({"role": "assistant", "content": ""}))
        await asyncio.sleep({"stall": STALL_S, "overload": 0.05}.get(fault, FIRST_TOKEN_S))
        if fault == "overload":
            overloaded = {"message": "The server is overloaded.", "type": "server_error", "code": "overloaded"}
            writer.write(event(json.dumps({"error": overloaded})) + b"0\r\n\r\n")
            return
        writer.write(delta({"content": word}))
        await asyncio.sleep(RESPONSE_S - FIRST_TOKEN_S)
        if fault == "break" or reader.at_eof() or writer.is_closing():
            raise ConnectionResetError
        usage = {"prompt_tokens": call.input_tokens, "completion_tokens": OUTPUT_TOKENS}
        usage["total_tokens"] = sum(usage.values())
        last = delta({"content": word}) + delta({}, "stop") + chunk(choices=[], usage=usage)
        writer.write(last + event("[DONE]") + b"0\r\n\r\n")
        call.completed = True


def prompt(key: str, number: int, tokens: int = 10) -> str:
    """Tells the mock whose request it is, and how many tokens to count for it."""
    return f"request {key}-{number} of {tokens} tokens"


def error(status: int, code: str, message: str, headers: str = "") -> bytes:
    body = json.dumps({"error": {"message": message, "type": code, "code": code}})
    headers += f"content-type: application/json\r\ncontent-length: {len(body)}\r\n"
    return f"HTTP/1.1 {status} Error\r\n{headers}\r\n{body}".encode()


def event(data: str) -> bytes:
    text = f"data: {data}\n\n"
    return f"{len(text):x}\r\n{text}\r\n".encode()


def chunk(**members: Any) -> bytes:
    return event(json.dumps({"id": "c", "object": "chat.completion.chunk", "created": 1, "model": "m", **members}))


def delta(value: dict[str, str], finish_reason: str | None = None) -> bytes:
    return chunk(choices=[{"index": 0, "delta": value, "finish_reason": finish_reason}])


async def serve(provider: Provider) -> asyncio.Server:
    async def connection(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            while length := re.search(rb"(?i)content-length: *([1-9]\d*)", await reader.readuntil(b"\r\n\r\n")):
                await provider.respond(json.loads(await reader.readexactly(int(length[1]))), reader, writer)

    return await asyncio.start_server(connection, "127.0.0.1", 0, backlog=1024)
