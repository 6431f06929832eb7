"""What the vendors send: rate limit headers, errors and streams."""

from __future__ import annotations

import base64
import math
import re
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NamedTuple

from support.converse import frame
from support.day.accounting import Account, Usage
from support.day.bodies import encode
from support.day.traffic import CLAUDE, GPT

WORD = "Certainly"
SPENDING_CAP = "You have reached your API usage limits: your organization has crossed its monthly API usage threshold."


@dataclass(frozen=True)
class Error:
    status: int
    retry_after: int = 0
    reset_s: float = 0  # Only OpenAI and OpenRouter name such a pause, in headers that SDKs do not read.
    spending_cap: bool = False


class Stream(NamedTuple):
    opening: bytes
    content: bytes
    ending: bytes
    content_type: str = "text/event-stream"


def head(first_line: str, headers: dict[str, Any]) -> bytes:
    return "\r\n".join([first_line, *(f"{name}: {value}" for name, value in headers.items()), "", ""]).encode()


def parse_head(data: bytes) -> tuple[str, dict[str, str]]:
    """Returns a request's path or a response's status, and the headers."""
    first, *lines = data.decode().rstrip().split("\r\n")
    return first.split()[1], {name.lower(): value.strip() for name, value in (line.split(":", 1) for line in lines)}


def duration(seconds: float) -> str:
    milliseconds = math.ceil(seconds * 1000)
    return f"{milliseconds}ms" if milliseconds < 1000 else f"{milliseconds / 1000:g}s"


def quota_headers(account: Account, now: float) -> dict[str, Any]:
    headers: dict[str, Any] = {}
    for unit, bucket in account.buckets.items():
        values: dict[str, Any] = {"limit": bucket.limit, "remaining": bucket.remaining(now)}
        if account.vendor == "anthropic":
            values["remaining"] = round(values["remaining"], 0 if unit == "requests" else -3)
            values["reset"] = time.strftime("%FT%TZ", time.gmtime(math.ceil(time.time() + bucket.reset_s(now))))
            headers |= {f"anthropic-ratelimit-{unit}-{name}": value for name, value in values.items()}
        elif account.vendor == "openai":
            values["reset"] = duration(bucket.reset_s(now))
            headers |= {f"x-ratelimit-{name}-{unit}": value for name, value in values.items()}
    return headers


def error_response(account: Account, error: Error, now: float) -> bytes:
    status = 503 if error.status == 529 and account.vendor != "anthropic" else error.status
    message = {429: "Rate limit reached.", 500: "Internal server error"}.get(status, "Overloaded")
    headers = quota_headers(account, now) if status == 429 and (error.retry_after or error.reset_s) else {}
    if error.retry_after and account.vendor != "bedrock":
        headers["retry-after"] = error.retry_after
    body: dict[str, Any]
    if account.vendor == "anthropic":
        kind = {429: "rate_limit_error", 529: "overloaded_error"}.get(status, "api_error")
        body = {"type": "error", "error": {"type": kind, "message": message}}
        if error.spending_cap:
            body["error"] |= {"message": SPENDING_CAP, "details": {"error_code": "enforced_spend_limit_reached"}}
    elif account.vendor == "bedrock":
        kind = {429: "Throttling", 500: "InternalServer"}.get(status, "ServiceUnavailable")
        headers["x-amzn-errortype"] = f"{kind}Exception"
        body = {"message": "Too many tokens, please wait before trying again." if status == 429 else message}
    elif account.vendor == "openrouter":
        body = {"error": {"message": message, "code": status}}
        if error.reset_s:
            reset = math.ceil((time.time() + error.reset_s) * 1000)
            values = {"Limit": account.buckets["requests"].limit, "Remaining": 0, "Reset": reset}
            headers |= {f"X-RateLimit-{name}": str(value) for name, value in values.items()}
            body["error"]["metadata"] = {"headers": headers}
    else:
        kind, code = ("requests", "rate_limit_exceeded") if status == 429 else ("server_error", None)
        body = {"error": {"message": message, "type": kind, "param": None, "code": code}}
        if error.reset_s:
            headers |= {"x-ratelimit-remaining-requests": 0, "x-ratelimit-reset-requests": duration(error.reset_s)}
    data = encode(body)
    headers |= {"content-type": "application/json", "content-length": len(data)}
    return head(f"HTTP/1.1 {status} Error", headers) + data


def event(kind: str, **members: Any) -> bytes:
    return b"event: %b\ndata: %b\n\n" % (kind.encode(), encode({"type": kind, **members}))


def messages_stream(usage: Usage) -> Stream:
    names = ("input_tokens", "cache_creation_input_tokens", "cache_read_input_tokens", "output_tokens")
    counts = dict(zip(names, usage, strict=True))
    message = {"id": "msg_1", "type": "message", "role": "assistant", "model": CLAUDE, "content": []}
    return Stream(
        event("message_start", message={**message, "usage": counts | {"output_tokens": 1}}),
        event("content_block_start", index=0, content_block={"type": "text", "text": ""})
        + event("content_block_delta", index=0, delta={"type": "text_delta", "text": WORD}),
        event("content_block_stop", index=0)
        + event("message_delta", delta={"stop_reason": "end_turn"}, usage=counts)
        + event("message_stop"),
    )


def openai_counts(usage: Usage, input_name: str, output_name: str) -> dict[str, Any]:
    counts = {input_name: usage.input, output_name: usage.output, "total_tokens": usage.input + usage.output}
    return {**counts, f"{input_name}_details": {"cached_tokens": usage.read}}


def responses_stream(usage: Usage) -> Stream:
    response = {"id": "resp_1", "object": "response", "model": GPT, "status": "in_progress", "output": []}
    item = {"id": "msg_1", "type": "message", "role": "assistant", "content": []}
    done = {**item, "content": [{"type": "output_text", "text": WORD, "annotations": []}]}
    counts = openai_counts(usage, "input_tokens", "output_tokens")
    return Stream(
        event("response.created", response=response),
        event("response.output_item.added", output_index=0, item=item)
        + event("response.output_text.delta", item_id="msg_1", output_index=0, content_index=0, delta=WORD),
        event("response.output_item.done", output_index=0, item=done)
        + event("response.completed", response={**response, "status": "completed", "output": [done], "usage": counts}),
    )


def chat_stream(usage: Usage) -> Stream:
    def chunk(**members: Any) -> bytes:
        return b"data: %b\n\n" % encode({"id": "c", "object": "chat.completion.chunk", "model": GPT, **members})

    return Stream(
        chunk(choices=[{"index": 0, "delta": {"role": "assistant", "content": ""}}]),
        chunk(choices=[{"index": 0, "delta": {"content": WORD}}]),
        chunk(choices=[{"index": 0, "delta": {}, "finish_reason": "stop"}])
        + chunk(choices=[], usage=openai_counts(usage, "prompt_tokens", "completion_tokens"))
        + b"data: [DONE]\n\n",
    )


def converse_stream(usage: Usage) -> Stream:
    names = ("inputTokens", "cacheWriteInputTokens", "cacheReadInputTokens", "outputTokens")
    return Stream(
        frame("messageStart", {"role": "assistant"}),
        frame("contentBlockDelta", {"contentBlockIndex": 0, "delta": {"text": WORD}}),
        frame("contentBlockStop", {"contentBlockIndex": 0})
        + frame("messageStop", {"stopReason": "end_turn"})
        + frame("metadata", {"usage": dict(zip(names, usage, strict=True), totalTokens=sum(usage))}),
        "application/vnd.amazon.eventstream",
    )


def invoke_stream(usage: Usage) -> Stream:
    opening, content, ending = (
        b"".join(frame("chunk", {"bytes": base64.b64encode(data).decode()}) for data in re.findall(b"data: (.*)", part))
        for part in messages_stream(usage)[:3]
    )
    return Stream(opening, content, ending, "application/vnd.amazon.eventstream")


# The last segment of a path selects the protocol.
STREAMS: dict[str, Callable[[Usage], Stream]] = {
    "messages": messages_stream,
    "responses": responses_stream,
    "completions": chat_stream,
    "converse-stream": converse_stream,
    "invoke-with-response-stream": invoke_stream,
}
