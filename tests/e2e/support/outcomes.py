"""What a response says, whatever its protocol, whole or streamed. It shares no code with the gateway's readers."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from botocore.eventstream import EventStreamBuffer

Json = dict[str, Any]
STOPS = {
    "end": "stop end_turn stop_sequence complete completed eos tool_calls tool_use tool_call function_call",
    "limit": "length max_tokens max_output_tokens pause_turn model_context_window_exceeded",
    "filter": "content_filter content_filtered guardrail_intervened refusal safety model_armor recitation",
}
# Any other reason leaves a response incomplete, unless it names a failure.
FAILURES = re.compile("error|fail|malformed|unexpected|timeout|cancel|other|no_image|queued|in_progress")
TOOL_STOPS = ("tool_calls", "tool_use", "tool_call")


@dataclass
class Outcome:
    text: str = ""
    calls: dict[Any, list[str]] = field(default_factory=dict)  # name and arguments, by the protocol's key
    images: int = 0
    reason: str = ""
    failed: bool = False
    usage: tuple[int, int] = (0, 0)  # all input and all output tokens
    open_blocks: int = 0
    overlap: bool = False
    streamed: bool = False

    @property
    def stop(self) -> str:
        reason = self.reason.lower() or "stop"
        if self.failed or FAILURES.search(reason):
            return "error"
        return next((kind for kind, words in STOPS.items() if reason in words.split()), "limit")

    def summary(self) -> Json:
        """Generated files may be Markdown."""
        if self.stop == "error":
            return {"stop": "error"}
        text, images = re.subn(r"(?:!\[image\]|\[file\])\(data:[^)]*\)", "", self.text)
        calls = [(name, arguments_of(arguments)) for name, arguments in self.calls.values()]
        return {"text": text, "calls": calls, "images": self.images + images, "stop": self.stop, "usage": self.usage}

    def add_to_call(self, key: Any, name: str | None, arguments: Any) -> None:
        call = self.calls.setdefault(key, ["", ""])
        call[0] = call[0] or name or ""
        call[1] += json.dumps(arguments) if isinstance(arguments, dict) and arguments else arguments or ""

    def count_block(self, change: int) -> None:
        self.open_blocks += change
        self.overlap |= self.open_blocks > 1


def arguments_of(text: str) -> Any:
    try:
        value = json.loads("{}" if text in ("", "null") else text)
    except ValueError:
        return {"raw": text}
    return value if isinstance(value, dict) else {"raw": text}


def number(holder: Json, *names: str) -> int:
    return int(sum(holder.get(name) or 0 for name in names))


def read_chat(event: Json, out: Outcome) -> None:
    if usage := event.get("usage") or (event.get("x_groq") or {}).get("usage"):
        prompt = number(usage, "prompt_tokens")  # some providers count reasoning only in the total
        out.usage = prompt, max(number(usage, "completion_tokens"), number(usage, "total_tokens") - prompt)
    for choice in (event.get("choices") or [])[:1]:
        # Perplexity has both members. In a stream, `message` repeats the text so far.
        whole = "message" in choice and not (out.streamed and "delta" in choice)
        message = choice.get("message" if whole else "delta") or {}
        content = message.get("content") or ""
        out.text += content if isinstance(content, str) else "".join(part.get("text", "") for part in content)
        out.text += message.get("refusal") or ""
        out.images += len(message.get("images") or [])
        for position, call in enumerate(message.get("tool_calls") or []):
            key = position if whole else call.get("index", position)
            out.add_to_call(key, call["function"].get("name"), call["function"].get("arguments"))
        if call := message.get("function_call"):
            out.add_to_call(0, call.get("name"), call.get("arguments"))
        out.reason = choice.get("finish_reason") or out.reason


def read_responses(event: Json, out: Outcome) -> None:
    kind = event.get("type", "")
    if kind in ("response.output_text.delta", "response.refusal.delta"):
        out.text += event["delta"]
    out.count_block({"response.output_item.added": 1, "response.output_item.done": -1}.get(kind, 0))
    response = event if event.get("object") == "response" else event.get("response") or {}
    whole = response.get("output") or [] if response is event else []
    for item in [event["item"]] if kind == "response.output_item.done" else whole:
        if item["type"] == "function_call":
            out.add_to_call(len(out.calls), item["name"], item["arguments"])
        elif item["type"] == "message" and whole:
            out.text += "".join(part.get("text") or part.get("refusal") or "" for part in item["content"])
        out.images += item["type"] == "image_generation_call" and bool(item.get("result"))
    if response:
        out.reason = (response.get("incomplete_details") or {}).get("reason") or response.get("status") or ""
    if usage := response.get("usage"):
        out.usage = number(usage, "input_tokens"), number(usage, "output_tokens")


def read_messages(event: Json, out: Outcome) -> None:
    kind, delta = event.get("type"), event.get("delta") or {}
    out.count_block({"content_block_start": 1, "content_block_stop": -1}.get(kind or "", 0))
    blocks = (
        [(event["index"], event["content_block"])] if "content_block" in event else enumerate(event.get("content", []))
    )
    for key, block in [*blocks, (event.get("index"), delta)]:
        out.text += block.get("text", "")
        if block.get("type") in ("compaction", "compaction_delta") and block["content"]:
            out.text += block["content"] + "\n\n"
        if block.get("type") == "tool_use" or (key in out.calls and "partial_json" in block):
            out.add_to_call(key, block.get("name"), block.get("input") or block.get("partial_json"))
    out.reason = event.get("stop_reason") or delta.get("stop_reason") or out.reason
    if usage := event.get("usage") or event.get("message", {}).get("usage"):
        runs = usage.get("iterations") or [usage]  # compaction and advisors are billed beside the response
        inputs = sum(
            number(run, "input_tokens", "cache_read_input_tokens", "cache_creation_input_tokens") for run in runs
        )
        out.usage = inputs or out.usage[0], sum(number(run, "output_tokens") for run in runs)


def read_gemini(event: Json, out: Outcome) -> None:
    if usage := event.get("usageMetadata"):
        inputs = number(usage, "promptTokenCount", "toolUsePromptTokenCount")
        outputs = number(usage, "candidatesTokenCount", "thoughtsTokenCount")
        total = number(usage, "totalTokenCount")
        out.usage = (inputs, total - inputs if total else outputs) if inputs or total else out.usage
    if event.get("promptFeedback", {}).get("blockReason"):
        out.reason = "safety"
    for candidate in event.get("candidates", [])[:1]:
        for part in candidate.get("content", {}).get("parts", []):
            if not part.get("thought"):
                out.text += part.get("text", "")
                out.images += "inlineData" in part
            if call := part.get("functionCall"):
                out.add_to_call(len(out.calls), call["name"], call.get("args"))
        out.reason = candidate.get("finishReason") or out.reason


def read_converse(event: Json, out: Outcome) -> None:
    whole = event.get("output", {}).get("message", {}).get("content", [])
    piece = event.get("start") or event.get("delta")
    for key, block in [(event["contentBlockIndex"], piece)] if piece else enumerate(whole):
        out.text += block.get("text", "") + "".join(
            p["text"] for p in block.get("citationsContent", {}).get("content", [])
        )
        call = block.get("toolUse")
        if call and call.get("type") != "server_tool_use" and ("name" in call or key in out.calls):
            out.add_to_call(key, call.get("name"), call.get("input"))
    out.reason = event.get("stopReason") or out.reason
    if usage := event.get("usage"):
        inputs = number(usage, "inputTokens", "cacheReadInputTokens", "cacheWriteInputTokens")
        out.usage = inputs, number(usage, "outputTokens")
    out.failed |= "message" in event


def read_cohere(event: Json, out: Outcome) -> None:
    holder = event.get("delta") or event
    message = holder.get("message") or {}
    content, calls = message.get("content") or [], message.get("tool_calls") or []
    out.text += "".join(part.get("text", "") for part in ([content] if isinstance(content, dict) else content))
    for key, call in [(event["index"], calls)] if isinstance(calls, dict) else enumerate(calls):
        out.add_to_call(key, call["function"].get("name"), call["function"].get("arguments"))
    # The protocol has no reason for a filter. An error without a message stands for it.
    reason = holder.get("finish_reason")
    out.reason = "content_filter" if reason == "ERROR" and not holder.get("error") else reason or out.reason
    if usage := holder.get("usage", {}).get("billed_units"):
        out.usage = number(usage, "input_tokens"), number(usage, "output_tokens")


READERS = {
    "chat": read_chat,
    "responses": read_responses,
    "messages": read_messages,
    "gemini": read_gemini,
    "converse": read_converse,
    "cohere": read_cohere,
}


def documents_of(body: bytes) -> Iterator[Json]:
    if body.lstrip().startswith(b"{"):
        yield json.loads(body)
    elif body.startswith(b"\0"):
        frames = EventStreamBuffer()
        frames.add_data(body)
        yield from (json.loads(frame.payload) for frame in frames)
    else:
        lines = (line[5:].strip() for line in body.split(b"\n") if line.startswith(b"data:"))
        yield from (json.loads(line) for line in lines if line != b"[DONE]")


def outcome_of(protocol: str, status: int, body: bytes) -> Outcome:
    out = Outcome(failed=status >= 300 or b"\nerror: {" in body, streamed=not body.lstrip().startswith(b"{"))
    for document in () if out.failed else documents_of(body):
        out.failed |= bool(document.get("error")) or document.get("type") == "error"
        READERS[protocol](document, out)
    out.failed |= not (out.reason or out.text or out.calls)  # it is no response of this protocol
    return out
