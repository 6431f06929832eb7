"""litellm_router.py FD SETTINGS: serves LiteLLM's router on a listening socket.

LiteLLM's proxy needs a database for keys. This server replaces it, and limits the concurrency of the greedy key.
"""

from __future__ import annotations

import asyncio
import collections
import contextlib
import json
import os
import socket
import sys

import litellm
from aiohttp import web

GREEDY_PARALLEL = 4


async def relay(router: litellm.Router, request: web.Request) -> web.StreamResponse:
    response = web.StreamResponse(headers={"content-type": "text/event-stream"})
    try:
        async for chunk in await router.acompletion(**await request.json()):
            await response.prepare(request)
            await response.write(f"data: {chunk.model_dump_json(exclude_none=True)}\n\n".encode())
        await response.write(b"data: [DONE]\n\n")
    except Exception as e:  # the router's errors have no common base
        error = {"error": {"code": type(e).__name__}}
        if not response.prepared:
            return web.json_response(error, status=int(getattr(e, "status_code", 500)))
        await response.write(f"data: {json.dumps(error)}\n\n".encode())
    return response


async def main() -> None:
    litellm.suppress_debug_info = True
    settings = json.loads(sys.argv[2])
    router = litellm.Router(**settings)
    running: collections.Counter[str] = collections.Counter()

    async def chat(request: web.Request) -> web.StreamResponse:
        key = request.headers["authorization"].split()[1]
        if key == "greedy" and running[key] >= GREEDY_PARALLEL:
            return web.json_response({"error": {"code": "max_parallel_requests"}}, status=429)
        running[key] += 1
        try:
            return await relay(router, request)
        finally:
            running[key] -= 1

    # The first call imports modules, which must not count as latency. It goes to the fallback, which is healthy.
    messages = [{"role": "user", "content": "request warmup-0 of 1 tokens"}]
    async for _ in await router.acompletion(settings["model_list"][-1]["model_name"], messages, stream=True):
        pass
    app = web.Application()
    app.router.add_post("/v1/chat/completions", chat)
    runner = web.AppRunner(app)
    await runner.setup()
    await web.SockSite(runner, socket.socket(fileno=int(sys.argv[1]))).start()
    print("ready", flush=True)
    with open(os.devnull, "w") as sink, contextlib.redirect_stdout(sink):  # the pipe is no longer read
        await asyncio.Event().wait()


if __name__ == "__main__":
    asyncio.run(main())
