"""A Claude with a prompt cache, which gives Claude Code a fixed job: some commands, then subagents, then one more.

tests/e2e/script caching_claude.py PORT serves until its input ends. A token is four bytes of JSON.
"""

from __future__ import annotations

import itertools
import json
import sys
import threading
import time
from typing import Any

from support.day.accounting import Cache, Prefix, Usage
from support.upstream import Call, Connection, Mock

JOB, SUBJOB = "Count the lines.", "Count for your parent."
MODELS = ["claude-sonnet-4-5", "claude-opus-4-5", "claude-haiku-4-5"]
COMMAND = {"command": "seq 100000 103000"}


def blocks_of(content: Any) -> list[dict[str, Any]]:
    return [{"type": "text", "text": content}] if isinstance(content, str) else list(content)


def prefixes_of(body: dict[str, Any]) -> list[Prefix]:
    system = [b for b in blocks_of(body.get("system", [])) if not b["text"].startswith("x-anthropic-billing-header")]
    messages = [block for message in body["messages"] for block in blocks_of(message["content"])]
    prefixes, digest, size = [], hash(body["model"]), 0
    for block in [*body.get("tools", []), *system, *messages]:
        text = json.dumps({name: value for name, value in block.items() if name != "cache_control"}, sort_keys=True)
        digest, size = hash((digest, text)), size + len(text)
        prefixes.append(Prefix(digest, size // 4, "cache_control" in block))
    return prefixes


def next_calls(body: dict[str, Any]) -> list[tuple[str, dict[str, str]]]:
    opening = json.dumps(body["messages"][0])
    step = sum(message["role"] == "assistant" for message in body["messages"])
    tools = {tool["name"] for tool in body.get("tools", [])}
    if "Bash" not in tools or (JOB not in opening and SUBJOB not in opening):
        return []
    if SUBJOB in opening:
        return [("Bash", COMMAND)] if step < 2 else []
    if step in (2, 3):
        [name] = tools & {"Agent", "Task"}
        jobs = [f"{SUBJOB} Part {step}.{part}." for part in range(4 - step)]
        return [(name, {"description": "Count", "prompt": job, "subagent_type": "general-purpose"}) for job in jobs]
    return [("Bash", COMMAND)] if step < 5 else []


class CachingClaude:
    def __init__(self) -> None:
        self.cache, self.lock, self.ids = Cache("anthropic"), threading.Lock(), itertools.count()

    def events(self, body: dict[str, Any], usage: Usage) -> list[dict[str, Any]]:
        counts = {"input_tokens": usage.plain, "output_tokens": usage.output}
        counts |= {"cache_read_input_tokens": usage.read, "cache_creation_input_tokens": usage.written}
        message = {"id": f"msg_{next(self.ids)}", "type": "message", "role": "assistant", "model": body["model"]}
        events: list[dict[str, Any]] = [
            {"type": "message_start", "message": {**message, "content": [], "usage": counts}}
        ]

        calls = next_calls(body)
        blocks: list[tuple[dict[str, Any], dict[str, str]]] = [
            (
                {"type": "tool_use", "id": f"toolu_{next(self.ids)}", "name": name, "input": {}},
                {"type": "input_json_delta", "partial_json": json.dumps(arguments)},
            )
            for name, arguments in calls
        ]
        text = {"type": "text_delta", "text": "<summary>There are 3001 lines.</summary>"}
        for index, (block, delta) in enumerate(blocks or [({"type": "text", "text": ""}, text)]):
            events.append({"type": "content_block_start", "index": index, "content_block": block})
            events.append({"type": "content_block_delta", "index": index, "delta": delta})
            events.append({"type": "content_block_stop", "index": index})
        end = {"stop_reason": "tool_use" if calls else "end_turn"}
        return [*events, {"type": "message_delta", "delta": end, "usage": counts}, {"type": "message_stop"}]

    def serve(self, connection: Connection, call: Call) -> None:
        if not call.head.startswith(("POST /v1/messages ", "POST /v1/messages?")):
            connection.answer('{"type": "error", "error": {"type": "not_found_error", "message": "No."}}', 404)
            return
        body = call.json()
        with self.lock:
            prompt = prefixes_of(body)
            events = self.events(body, self.cache.usage(prompt, 20, time.monotonic()))
            self.cache.store(prompt, time.monotonic())
        if not body.get("stream"):
            content = {"content": [{"type": "text", "text": "Yes."}], "stop_reason": "end_turn"}
            connection.answer(json.dumps(events[0]["message"] | content))
            return
        connection.sse()
        for event in events:
            text = f"event: {event['type']}\ndata: {json.dumps(event)}\n\n"
            connection.send(f"{len(text):x}\r\n{text}\r\n")
        connection.send("0\r\n\r\n")


if __name__ == "__main__":
    Mock(CachingClaude().serve, port=int(sys.argv[1]))
    print("ready", flush=True)
    sys.stdin.read()
