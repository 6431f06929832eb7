"""Tokens of real answers, as the usage log has them: each provider counts in its own way."""

from __future__ import annotations

import gzip
import json
from collections.abc import Iterator
from typing import Any

import pytest
from support.member import TOKEN
from support.node import Node, Response, request, until
from support.upstream import Connection, Scripted

LONG_USAGE = {"input_tokens": 36, "output_tokens": 87, "output_tokens_details": {"reasoning_tokens": 30}}
XAI_USAGE = {
    "prompt_tokens": 10,
    "completion_tokens": 15,
    "total_tokens": 53,
    "completion_tokens_details": {"reasoning_tokens": 28},
}
GOOGLE_USAGE = {"promptTokenCount": 10, "candidatesTokenCount": 5, "thoughtsTokenCount": 20, "totalTokenCount": 35}


def long_event(c: Connection, head: str, body: bytes) -> bool:
    """The last event of a Responses stream repeats the whole answer."""
    output = [{"type": "message", "content": [{"type": "output_text", "text": "x" * 90_000}]}]
    c.sse(json.dumps({"type": "response.completed", "response": {"output": output, "usage": LONG_USAGE}}))
    c.send("0\r\n\r\n")
    return True


def usage_first(c: Connection, head: str, body: bytes) -> bool:
    data = [{"embedding": [0.25] * 80_000}]
    c.answer(json.dumps({"usage": {"prompt_tokens": 8, "total_tokens": 8}, "data": data}))
    return True


def packed(c: Connection, head: str, body: bytes) -> bool:
    answer = {"choices": [], "usage": {"prompt_tokens": 7, "completion_tokens": 3}}
    c.answer(gzip.compress(json.dumps(answer).encode()), headers="content-encoding: gzip\r\n")
    return True


def grok(c: Connection, head: str, body: bytes) -> bool:
    c.answer(json.dumps({"choices": [], "usage": XAI_USAGE}))
    return True


def silent_about_it(c: Connection, head: str, body: bytes) -> bool:
    c.answer('{"choices":[]}')
    return True


def claude(c: Connection, head: str, body: bytes) -> bool:
    start = {"input_tokens": 15, "cache_read_input_tokens": 100, "output_tokens": 1}
    c.sse(
        json.dumps({"type": "message_start", "message": {"usage": start}}),
        json.dumps({"type": "message_delta", "delta": {}, "usage": {"input_tokens": 0, "output_tokens": 9}}),
        json.dumps({"type": "message_stop"}),
    )
    c.send("0\r\n\r\n")
    return True


def gemini(c: Connection, head: str, body: bytes) -> bool:
    c.answer(json.dumps({"candidates": [], "usageMetadata": GOOGLE_USAGE}))
    return True


Rig = tuple[Node, str]
BEHAVIOURS = {f.__name__: f for f in (long_event, usage_first, packed, grok, silent_about_it, claude)}


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    up, google = Scripted(BEHAVIOURS), Scripted({"default": gemini})
    toml = up.toml("up") + up.toml("xai", kind="xai") + up.toml("claude", kind="anthropic", base="")
    node = Node(toml + google.toml("google", kind="gemini", base=""), AURORA_MASTER_KEY=TOKEN)
    try:
        yield node.start(), node.create_key()[1]
    finally:
        node.stop()
        up.stop()
        google.stop()


def entry_of(node: Node, answer: Response) -> dict[str, Any]:
    """The row of the usage log for this answer."""
    authorized = {"authorization": f"Bearer {TOKEN}"}

    def row() -> dict[str, Any] | None:
        entries = request(node.rest, "GET", "/admin/api/v1/usage/log", headers=authorized).json()["entries"]
        return next((e for e in entries if e["request_id"] == answer.headers["x-request-id"]), None)

    found: dict[str, Any] = until(row, "the request is in the usage log")
    return found


@pytest.mark.parametrize(
    "path,model,stream,tokens",
    [
        ("/v1/responses", "up/long_event", True, (36, 87)),
        ("/v1/embeddings", "up/usage_first", False, (8, 0)),
        ("/v1/chat/completions", "up/packed", False, (7, 3)),
        ("/v1/chat/completions", "xai/grok", False, (10, 43)),
        ("/v1/messages", "claude/claude", True, (115, 9)),
        ("/v1beta/models/google%2Fdefault:generateContent", "", False, (10, 25)),
    ],
)
def test_the_usage_log_has_the_tokens_that_the_provider_counted(
    rig: Rig, path: str, model: str, stream: bool, tokens: tuple[int, int]
) -> None:
    node, key = rig
    body = {"model": model, "stream": stream, "max_tokens": 9} if model else {"contents": []}
    answer = request(node.proxy, "POST", path, body, {"authorization": f"Bearer {key}"})
    assert answer.status == 200, answer.body[:300]
    entry = entry_of(node, answer)
    assert (entry.get("input_tokens", 0), entry.get("output_tokens", 0)) == tokens
    assert not entry.get("tokens_unread")


def test_an_answer_without_a_count_is_marked_and_not_taken_for_zero(rig: Rig) -> None:
    node, key = rig

    def unread() -> float:
        lines = request(node.dataplane_ops, "GET", "/metrics").body.decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith("aurora_usage_unread_total"))

    before = unread()
    answer = node.chat(key, model="up/silent_about_it")
    assert entry_of(node, answer)["tokens_unread"] is True
    assert unread() == before + 1
