"""Builds requests in the shapes of Claude Code and Codex from prepared bytes, and reads their prompts back.

Every text stands between two tildes and begins with a label. So the mock finds the texts without parsing JSON, also
after a translation. The label of the last text is the request's id.
"""

from __future__ import annotations

import functools
import json
import re
import uuid
from typing import Any

from support.day.accounting import Prefix
from support.day.traffic import CLAUDE, FIRST_TOKENS, OTHER_CLAUDE, TURN_TOKENS, Request

BYTES_PER_TOKEN = 4
MAX_TOKENS, SHORT_MAX_TOKENS, SHORT_TOKENS = 32_000, 512, 500
TOOLS, TOOL_TOKENS, SYSTEM_TOKENS, RULES_TOKENS, REPLY_TOKENS = 16, 900, 3600, 1280, 100
TASK_TOKENS = FIRST_TOKENS - TOOLS * TOOL_TOKENS - SYSTEM_TOKENS - RULES_TOKENS
LINE = '    if (status != kOk) return Error("cannot read the file", path);  // The caller retries.\n'
SCHEMA = {"type": "object", "properties": {"path": {"type": "string"}}, "required": ["path"]}
MARK = {"cache_control": {"type": "ephemeral"}}
# Every fifth result has a secret and an address for guardrails to find.
SETTINGS = "DB_PASSWORD=x7Kq9-@-Zp2m DB_HOST=10.20.30.41 "
OPAQUE = "RXJVQkNrWUlC" * 10


def encode(value: Any) -> bytes:
    return json.dumps(value, separators=(",", ":")).encode()


def text(label: str, tokens: int) -> str:
    lines, rest = divmod(tokens * BYTES_PER_TOKEN - len(label) - 1, len(encode(LINE)) - 2)
    return f"~{label} {LINE * lines}{'.' * rest}~"


@functools.cache
def preamble(model: str) -> bytes:
    """Returns the members that all turns of a model share."""
    tools = [{"name": f"tool{i}", "description": text("preamble", TOOL_TOKENS)} for i in range(TOOLS)]
    system = text("preamble", SYSTEM_TOKENS)
    if model == CLAUDE:
        members = {
            "system": [{"type": "text", "text": system, **MARK}],
            "tools": [{**tool, "input_schema": SCHEMA} for tool in tools],
            "max_tokens": MAX_TOKENS,
            "thinking": {"type": "enabled", "budget_tokens": MAX_TOKENS - 1},
        }
    else:
        members = {
            "instructions": system,
            "tools": [{"type": "function", **tool, "strict": False, "parameters": SCHEMA} for tool in tools],
            "max_output_tokens": MAX_TOKENS,
            "reasoning": {"effort": "medium", "summary": "auto"},
            "store": False,
            "include": ["reasoning.encrypted_content"],
        }
    return encode(members)[1:-1]


def first_items(model: str, same_start: bool, mark: dict[str, Any]) -> list[Any]:
    rules, task = text("rules" if same_start else "@", RULES_TOKENS), text("@/0", TASK_TOKENS)
    if model == CLAUDE:
        return [{"role": "user", "content": [{"type": "text", "text": rules}, {"type": "text", "text": task, **mark}]}]
    return [{"type": "message", "role": "user", "content": [{"type": "input_text", "text": t} for t in (rules, task)]}]


def later_items(model: str, turn: int, mark: dict[str, Any]) -> list[Any]:
    reply, result, call = text("reply", REPLY_TOKENS), text(f"@/{turn}", TURN_TOKENS - REPLY_TOKENS), f"call_{turn}"
    if turn % 5 == 0:
        result = text(f"@/{turn} {SETTINGS}", TURN_TOKENS - REPLY_TOKENS)
    if model == CLAUDE:
        thinking = {"type": "thinking", "thinking": "I need the file.", "signature": OPAQUE}
        use = {"type": "tool_use", "id": call, "name": "tool0", "input": {"path": "main.cc"}}
        return [
            {"role": "assistant", "content": [thinking, {"type": "text", "text": reply}, use]},
            {"role": "user", "content": [{"type": "tool_result", "tool_use_id": call, "content": result, **mark}]},
        ]
    return [
        {"type": "reasoning", "summary": [], "encrypted_content": OPAQUE},
        {"type": "message", "role": "assistant", "content": [{"type": "output_text", "text": reply}]},
        {"type": "function_call", "name": "tool0", "arguments": '{"path":"main.cc"}', "call_id": call},
        {"type": "function_call_output", "call_id": call, "output": result},
    ]


@functools.cache
def items(model: str, turn: int, same_start: bool, last: bool) -> bytes:
    """Returns what a turn adds to the history, with @ for the conversation's name."""
    mark = MARK if last else {}
    return encode(later_items(model, turn, mark) if turn else first_items(model, same_start, mark))[1:-1]


def plant(request: Request, body: bytes) -> bytes:
    """Makes the changes that the agent has made so far."""
    changes = request.changes
    match request.planted:
        case "model" if changes % 2:
            return body.replace(CLAUDE.encode(), b"anthropic-primary/" + OTHER_CLAUDE.encode(), 1)
        case "tools":
            return body.replace(b'"description":"~preamble ', b'"description":"~preamble %d ' % changes, 1)
        case "system_prompt":
            return re.sub(rb'"(text|instructions)":"~preamble ', rb"\g<0>12:%02d " % changes, body)
        case "no_cache_marks":
            return body.replace(b"," + encode(MARK)[1:-1], b"")
        case "cleared" if changes:
            return re.sub(rb'("(?:content|output)":"~\S+ )[^~]*', rb"\1cleared", body, count=3 * changes)
        case "edited" if changes:
            return body.replace(b"~reply ", b"~reply edited ", changes)
    return body


def build(request: Request) -> tuple[str, dict[str, str], bytes]:
    """Returns the path, the headers and the body."""
    model, claude = request.group.model, request.group.model == CLAUDE
    headers = {"anthropic-version": "2023-06-01"} if claude else {}
    members: dict[str, Any] = {"stream": True}
    if request.turn is None:
        members["max_tokens" if claude else "max_completion_tokens"] = SHORT_MAX_TOKENS
        members["messages"] = [{"role": "user", "content": text(request.id, SHORT_TOKENS)}]
        return "/v1/messages" if claude else "/v1/chat/completions", headers, encode({"model": model, **members})
    if request.session_id:
        session = str(uuid.uuid5(uuid.NAMESPACE_OID, request.conversation))
        headers["x-claude-code-session-id" if claude else "session-id"] = session
        user = f"user_{request.person}_account__session_{session}"
        members |= {"metadata": {"user_id": user}} if claude else {"prompt_cache_key": session}
    name, last = request.conversation.encode(), request.turn
    history = b",".join(items(model, n, request.same_start, n == last).replace(b"@", name) for n in range(last + 1))
    parts = (model.encode(), b"messages" if claude else b"input", history, preamble(model), encode(members)[1:])
    body = plant(request, b'{"model":"%b","%b":[%b],%b,%b' % parts)
    return "/v1/messages?beta=true" if claude else "/v1/responses", headers, body


def read(body: bytes) -> tuple[str, list[Prefix]]:
    """Returns the request's id and its prefixes. The preamble is the first, wherever the body has it."""
    shared: list[tuple[bytes, bool]] = []
    own: list[tuple[bytes, bool]] = []
    begin = body.find(b"~")
    while begin >= 0:
        end = body.index(b"~", begin + 1)
        content, begin = body[begin + 1 : end], body.find(b"~", end + 1)
        marked = body.find(b'"cache', end, begin) >= 0  # It is cache_control, or Converse's cachePoint.
        (shared if content.startswith(b"preamble ") else own).append((content, marked))
    if shared:
        own.insert(0, (b"".join(content for content, _ in shared), any(marked for _, marked in shared)))
    prefixes, digest, size = [], int(OTHER_CLAUDE.encode() in body[:100]), 0  # Each model has its own cache.
    for content, marked in own:
        digest, size = hash((digest, content)), size + len(content)
        prefixes.append(Prefix(digest, size // BYTES_PER_TOKEN, marked))
    return own[-1][0].partition(b" ")[0].decode(), prefixes
