"""Calls models with OpenAI's and Anthropic's SDKs at their default retries, and prints each request's error.

It is a process of its own, because the SDKs would delay the mock providers and the other clients.
"""

from __future__ import annotations

import asyncio
import json
import sys
from typing import Any

import anthropic
import openai

from support.faults.provider import prompt

REQUESTS, PER_SECOND, TIMEOUT_S = 60, 4, 90


async def main(addresses: list[tuple[str, int]], secret: str, models: list[str]) -> list[list[str]]:
    apis: list[Any] = []
    for host, port in addresses:
        apis.append(openai.AsyncOpenAI(base_url=f"http://{host}:{port}/v1", api_key=secret).chat.completions)
        apis.append(anthropic.AsyncAnthropic(base_url=f"http://{host}:{port}", api_key=secret).messages)

    async def send(model: str, i: int) -> str:
        await asyncio.sleep(i / PER_SECOND)
        messages = [{"role": "user", "content": prompt("app", i)}]
        try:
            async with asyncio.timeout(TIMEOUT_S):
                stream = await apis[i % len(apis)].create(model=model, messages=messages, max_tokens=16, stream=True)
                return "" if [event async for event in stream] else "incomplete"
        except (openai.APIError, anthropic.APIError, TimeoutError) as e:
            return type(e).__name__

    return await asyncio.gather(*(asyncio.gather(*(send(model, i) for i in range(REQUESTS))) for model in models))


if __name__ == "__main__":
    print(json.dumps(asyncio.run(main(**json.load(sys.stdin)))))
