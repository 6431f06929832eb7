"""A client of streaming chat that never retries."""

from __future__ import annotations

import asyncio
import contextlib
import json
import math
import re
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field

from support.faults.provider import OUTPUT_TOKENS

Address = tuple[str, int]
TIMEOUT_S = 45


@dataclass
class Result:
    sent: float = field(default_factory=time.monotonic)
    first_token_s: float = math.inf
    text: str = ""
    error: str = ""  # "": the response is complete


async def body_of(headers: bytes, reader: asyncio.StreamReader) -> AsyncIterator[bytes]:
    if length := re.search(rb"content-length: *(\d+)", headers):
        yield await reader.readexactly(int(length[1]))
    elif b"chunked" in headers:
        while size := int(await reader.readuntil(b"\r\n"), 16):
            yield (await reader.readexactly(size + 2))[:-2]
    else:
        while data := await reader.read(65536):
            yield data


async def read_response(reader: asyncio.StreamReader, result: Result) -> str:
    """Returns the error."""
    headers = (await reader.readuntil(b"\r\n\r\n")).lower()
    if (status := int(headers.split()[1])) != 200:
        code = re.search(rb'"code": *"(\w+)"', b"".join([data async for data in body_of(headers, reader)]))
        return f"{status} {code[1].decode()}" if code else str(status)
    rest, done = b"", False
    async for data in body_of(headers, reader):
        *lines, rest = (rest + data).split(b"\n")
        done |= b"data: [DONE]" in lines
        for event in (json.loads(line[6:]) for line in lines if line.startswith(b"data: {")):
            if "error" in event:
                return "error event"
            if text := "".join(choice["delta"].get("content") or "" for choice in event["choices"]):
                result.first_token_s = min(result.first_token_s, time.monotonic() - result.sent)
                result.text += text
    return "" if done and len(result.text.split()) == OUTPUT_TOKENS else "incomplete"


async def chat(address: Address, secret: str, model: str, text: str) -> Result:
    messages = [{"role": "user", "content": text}]
    body = json.dumps({"model": model, "stream": True, "max_tokens": 16, "messages": messages})
    request = (
        f"POST /v1/chat/completions HTTP/1.1\r\nhost: {address[0]}\r\nauthorization: Bearer {secret}\r\n"
        f"content-type: application/json\r\ncontent-length: {len(body)}\r\n\r\n{body}"
    )
    result = Result()
    try:
        async with asyncio.timeout(TIMEOUT_S):
            reader, writer = await asyncio.open_connection(*address)
            with contextlib.closing(writer):
                writer.write(request.encode())
                result.error = await read_response(reader, result)
    except (OSError, EOFError) as e:
        result.error = "timeout" if isinstance(e, TimeoutError) else "connection lost"
    return result
