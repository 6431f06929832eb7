"""One model behind six protocols: Chat Completions, Responses, Messages, Gemini, Converse and Cohere's chat.

Each provider first rejects what the real one rejects (strict/).

What it answers follows from what it was asked, so a test sees in the answer what has arrived:
tools: it calls each of them for two cities at once; results: it repeats them; a schema: it fills it in; files: it names
their types and sizes; "fail 429" or "fail context": it fails like that; anything else: it repeats the text. It thinks
if it was asked to, and wants its thinking back, signed, with the results of its calls.

As a program it serves coding agents on a port: it runs two commands in parallel, then a third, and tells what came
out. An agent without tools is given a file instead, until its tests pass.
"""

import base64
import json
import re
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import unquote

from support import strict
from support.converse import frame
from support.upstream import Call, Connection, Mock

MODELS = {
    "chat": ("together", "/v1", "openai/gpt-oss-120b"),  # this type has no Responses API of its own
    "responses": ("openai", "/v1", "gpt-5.1-codex"),
    "messages": ("anthropic", "", "claude-sonnet-4-5"),
    "gemini": ("gemini", "", "gemini-3-pro"),
    "converse": ("bedrock", "", "anthropic.claude-sonnet-4-5-v1:0"),
    "cohere": ("cohere", "", "command-a-reasoning-08-2025"),
}
# Providers with other rules for the same protocols.
MORE_MODELS = {
    "gpt-4o": ("openai", "/v1", "gpt-4o"),
    "o3": ("openai", "/v1", "o3"),
    "gpt-5-6": ("openai", "/v1", "gpt-5.6"),
    "azure": ("azure", "", "gpt-5-pro"),
    "deepseek": ("deepseek", "/v1", "deepseek-v4-pro"),
    "groq": ("groq", "/v1", "openai/gpt-oss-120b"),
    "mistral": ("mistral", "/v1", "mistral-medium-latest"),
    "xai": ("xai", "/v1", "grok-4"),
    "qwen": ("openai", "/v1", "Qwen/Qwen3.5-9B"),  # a server without Responses
    "openrouter": ("openrouter", "/v1", "anthropic/claude-sonnet-4.6"),
    "sonnet-4-6": ("anthropic", "", "claude-sonnet-4-6"),
    "opus-5-5": ("anthropic", "", "claude-opus-5-5"),
    "gemini-2-5-pro": ("gemini", "", "gemini-2.5-pro"),
    "gemini-2-5-flash": ("gemini", "", "gemini-2.5-flash"),
    "gemini-3-8": ("gemini", "", "gemini-3.8-flash"),
    "nova": ("bedrock", "", "us.amazon.nova-pro-v1:0"),
    "llama": ("bedrock", "", "us.meta.llama4-maverick-17b-instruct-v1:0"),
}
ALL_MODELS = MODELS | MORE_MODELS
CITIES = ("Paris", "Rome")
STEPS = (("echo one > a.txt", "echo two > b.txt"), ("paste -d ' ' a.txt b.txt",))
SHELLS = ("shell", "shell_command", "exec_command", "bash", "Bash", "run_shell_command", "exec", "functions__exec")
THOUGHT = "They want to know more."
SIGNATURE = base64.b64encode(b"signed by the model").decode()
SCHEMA: dict[str, Any] = {
    "type": "object",
    "properties": {"city": {"type": "string"}},
    "required": ["city"],
    "additionalProperties": False,
}


@dataclass
class Asked:
    """A request, whatever its protocol."""

    protocol: str = ""
    text: str = ""
    files: list[str] = field(default_factory=list)
    results: list[str] = field(default_factory=list)
    tools: dict[str, Any] = field(default_factory=dict)  # their schemas, by name
    schema: Any = None
    thinks: bool = False
    thought: str = ""  # the signature, or the text if there is none, that came back with the latest calls

    def add_file(self, kind: str, data: str) -> None:
        self.files.append(f"{kind} {len(base64.b64decode(data, validate=True))}")

    def add_uri(self, uri: str) -> None:
        head, _, data = uri.partition(",")
        self.add_file(head[5:].partition(";")[0], data)


def read_chat(body: dict[str, Any], cohere: bool = False) -> Asked:
    """Cohere's messages have the form of OpenAI's."""
    asked = Asked(tools={t["function"]["name"]: t["function"]["parameters"] for t in body.get("tools", [])})
    form = body.get("response_format", {})
    asked.schema = form.get("json_schema") if cohere else form.get("json_schema", {}).get("schema")
    asked.thinks = body.get("thinking", {}).get("type") == "enabled" if cohere else "reasoning_effort" in body
    for message in body["messages"]:
        content = message.get("content") or ""
        if message["role"] == "assistant":
            asked.thought = message.get("tool_plan" if cohere else "reasoning_content", "").strip()
        elif message["role"] == "tool":
            asked.results.append(text_of(content))
        elif message["role"] == "user":
            for part in blocks_of(message):
                if part["type"] == "text":
                    asked.text = part["text"]
                else:
                    asked.add_uri(
                        part["image_url"]["url"] if part["type"] == "image_url" else part["file"]["file_data"]
                    )
    return asked


def blocks_of(message: dict[str, Any]) -> list[dict[str, Any]]:
    """The content of a message, which may be a text alone."""
    content = message["content"]
    return [{"type": "text", "text": content}] if isinstance(content, str) else content


def text_of(content: Any) -> str:
    return content if isinstance(content, str) else "".join(part.get("text", "") for part in content)


def read_responses(body: dict[str, Any]) -> Asked:
    functions = [tool for tool in body.get("tools", []) if tool["type"] == "function"]
    asked = Asked(tools={tool["name"]: tool["parameters"] for tool in functions})
    asked.thinks = bool((body.get("reasoning") or {}).get("effort"))
    asked.schema = body.get("text", {}).get("format", {}).get("schema")
    for item in strict.items_of(body):
        if item.get("type") == "reasoning":
            asked.thought = item["encrypted_content"]
        elif item.get("type") == "function_call_output":
            asked.results.append(text_of(item["output"]))
        elif item.get("role") == "user":
            for part in blocks_of(item):
                if "text" in part:
                    asked.text = part["text"]
                else:
                    asked.add_uri(part.get("image_url") or part.get("file_data") or part["file_url"])
    return asked


def read_messages(body: dict[str, Any]) -> Asked:
    asked = Asked(tools={tool["name"]: tool.get("input_schema") for tool in body.get("tools", [])})
    asked.thinks = "thinking" in body
    asked.schema = body.get("output_config", {}).get("format", {}).get("schema")
    for message in body["messages"]:
        for block in blocks_of(message):
            if block["type"] == "text" and message["role"] == "user":
                asked.text = block["text"]
            elif block["type"] == "thinking":
                asked.thought = block["signature"] if block["thinking"] == THOUGHT else "changed"
            elif block["type"] == "tool_result":
                asked.results.append(text_of(block.get("content", "")))
            elif block["type"] in ("image", "document"):
                asked.add_file(block["source"]["media_type"], block["source"]["data"])
    return asked


def read_gemini(body: dict[str, Any]) -> Asked:
    config = body.get("generationConfig", {})
    asked = Asked(schema=config.get("responseJsonSchema"), thinks="thinkingConfig" in config)
    for group in body.get("tools", []):
        asked.tools |= {f["name"]: f.get("parametersJsonSchema", {}) for f in group.get("functionDeclarations", [])}
    for content in body["contents"]:
        for part in content["parts"]:
            asked.thought = part.get("thoughtSignature", asked.thought)
            if "inlineData" in part:
                file = part["inlineData"]  # Google takes both alphabets of base64, and both spellings of names
                data = file["data"].replace("-", "+").replace("_", "/")
                asked.add_file(file.get("mimeType") or file["mime_type"], data)
            elif "functionResponse" in part:
                response = part["functionResponse"]["response"]
                asked.results.append(response.get("output") or json.dumps(response))
            elif "text" in part and content["role"] == "user":
                asked.text = part["text"]
    return asked


def read_converse(body: dict[str, Any]) -> Asked:
    specs = [tool["toolSpec"] for tool in body.get("toolConfig", {}).get("tools", [])]
    asked = Asked(tools={spec["name"]: spec["inputSchema"]["json"] for spec in specs})
    asked.thinks = "thinking" in body.get("additionalModelRequestFields", {})
    if "textFormat" in body.get("outputConfig", {}):
        asked.schema = json.loads(body["outputConfig"]["textFormat"]["structure"]["jsonSchema"]["schema"])
    for message in body["messages"]:
        for block in message["content"]:
            if "text" in block and message["role"] == "user":
                asked.text = block["text"]
            elif "reasoningContent" in block:
                text = block["reasoningContent"]["reasoningText"]
                asked.thought = text["signature"] if text["text"] == THOUGHT else "changed"
            elif "toolResult" in block:
                asked.results.append(text_of(block["toolResult"]["content"]))
            elif "image" in block:
                asked.add_file(f"image/{block['image']['format']}", block["image"]["source"]["bytes"])
            elif "document" in block:
                asked.add_file(f"application/{block['document']['format']}", block["document"]["source"]["bytes"])
    return asked


@dataclass
class Said:
    """An answer, whatever its protocol."""

    thought: str
    text: str
    calls: list[tuple[str, str, dict[str, Any]]]  # id, name, arguments

    @property
    def pieces(self) -> list[str]:
        return re.findall(r"\S+\s*", self.text)


def answer_to(asked: Asked) -> Said:
    thought = THOUGHT if asked.thinks else ""
    if asked.results:
        return Said(thought, "It is " + " and ".join(asked.results), [])
    if asked.tools:
        calls = [(f"call{city:0<5}", name, {"city": city}) for name in asked.tools for city in CITIES]
        return Said(thought, "", calls)
    if asked.schema:
        return Said(thought, json.dumps({name: CITIES[0] for name in asked.schema["properties"]}), [])
    return Said(thought, ", ".join(asked.files) or asked.text, [])


def arguments_for(schema: dict[str, Any], command: str) -> dict[str, Any]:
    """What a shell tool must be told to run the command."""
    out: dict[str, Any] = {}
    for name, kind in schema["properties"].items():
        if name in ("command", "cmd"):
            out[name] = ["bash", "-c", command] if kind.get("type") == "array" else command
        elif name == "input":  # Codex gives its newest models one tool, which runs JavaScript
            out[name] = f"text((await tools.exec_command({json.dumps({'cmd': command})})).output)"
        elif name in schema.get("required", []):
            out[name] = "a step" if kind.get("type") == "string" else 1000
    return out


LOOP = "Never stop."  # a prompt after which the model repeats its command


def next_step(asked: Asked, steps: Sequence[Sequence[str]] = STEPS) -> Said:
    shell = next((name for name in asked.tools if name in SHELLS), "")
    done = len(asked.results)
    if not shell:
        wanted = re.findall(r"wants (\d+)", asked.text)
        return Said("", f"steps.txt\n```\n{wanted[-1] if wanted else 1}\n```\n", [])
    if LOOP in asked.text or any(LOOP in result for result in asked.results):
        steps = [[f"echo {LOOP}"]] * (done + 1)
    for commands in steps:
        if done < len(commands):
            first = len(asked.results)
            calls = [(f"call_{first + i}", shell, arguments_for(asked.tools[shell], c)) for i, c in enumerate(commands)]
            return Said(THOUGHT if asked.thinks else "", "", calls)
        done -= len(commands)
    return Said("", f"It says: {asked.results[-1]}", [])


CHUNK = {"id": "c", "object": "chat.completion.chunk", "created": 1, "model": "m"}


def chat_events(said: Said) -> Iterator[str]:
    def chunk(delta: dict[str, Any], reason: str | None = None) -> str:
        return json.dumps({**CHUNK, "choices": [{"index": 0, "delta": delta, "finish_reason": reason}]})

    yield chunk({"role": "assistant", "content": ""})
    if said.thought:
        yield chunk({"reasoning_content": said.thought})
    for piece in said.pieces:
        yield chunk({"content": piece})
    for index, (id, name, _) in enumerate(said.calls):
        call = {"index": index, "id": id, "type": "function", "function": {"name": name, "arguments": ""}}
        yield chunk({"tool_calls": [call]})
    for index, (_, _, arguments) in enumerate(said.calls):
        yield chunk({"tool_calls": [{"index": index, "function": {"arguments": json.dumps(arguments)}}]})
    yield chunk({}, "tool_calls" if said.calls else "stop")
    yield json.dumps({**CHUNK, "choices": [], "usage": {"prompt_tokens": 7, "completion_tokens": 5}})
    yield "[DONE]"


def chat_whole(said: Said) -> dict[str, Any]:
    message: dict[str, Any] = {"role": "assistant", "content": said.text or None}
    if said.thought:
        message["reasoning_content"] = said.thought
    if said.calls:
        message["tool_calls"] = [
            {"id": id, "type": "function", "function": {"name": name, "arguments": json.dumps(arguments)}}
            for id, name, arguments in said.calls
        ]
    choice = {"index": 0, "message": message, "finish_reason": "tool_calls" if said.calls else "stop"}
    return {
        **CHUNK,
        "object": "chat.completion",
        "choices": [choice],
        "usage": {"prompt_tokens": 7, "completion_tokens": 5},
    }


def responses_whole(said: Said) -> dict[str, Any]:
    output: list[dict[str, Any]] = []
    if said.thought:
        summary = [{"type": "summary_text", "text": said.thought}]
        output.append({"id": "rs_1", "type": "reasoning", "summary": summary, "encrypted_content": SIGNATURE})
    if said.text:
        content = [{"type": "output_text", "text": said.text, "annotations": []}]
        output.append(
            {"id": "msg_1", "type": "message", "role": "assistant", "status": "completed", "content": content}
        )
    for id, name, arguments in said.calls:
        call = {"call_id": id, "name": name, "arguments": json.dumps(arguments)}
        output.append({"id": f"fc_{id}", "type": "function_call", "status": "completed", **call})
    usage = {"input_tokens": 7, "output_tokens": 5, "total_tokens": 12}
    return {"id": "resp_1", "object": "response", "model": "m", "status": "completed", "output": output, "usage": usage}


def responses_events(said: Said) -> Iterator[str]:
    whole = responses_whole(said)
    yield json.dumps({"type": "response.created", "response": {**whole, "status": "in_progress", "output": []}})
    for index, item in enumerate(whole["output"]):
        place = {"output_index": index, "item_id": item["id"], "content_index": 0, "summary_index": 0}
        blank, kind, pieces = {
            "reasoning": ({"summary": []}, "reasoning_summary_text", [said.thought]),
            "message": ({"content": []}, "output_text", said.pieces),
            "function_call": ({"arguments": ""}, "function_call_arguments", [item.get("arguments")]),
        }[item["type"]]
        yield json.dumps({"type": "response.output_item.added", **place, "item": {**item, **blank}})
        if item["type"] == "message":
            part = {**item["content"][0], "text": ""}
            yield json.dumps({"type": "response.content_part.added", **place, "part": part})
        for piece in pieces:
            yield json.dumps({"type": f"response.{kind}.delta", **place, "delta": piece})
        yield json.dumps({"type": "response.output_item.done", **place, "item": item})
    yield json.dumps({"type": "response.completed", "response": whole})


def messages_whole(said: Said) -> dict[str, Any]:
    content: list[dict[str, Any]] = []
    if said.thought:
        content.append({"type": "thinking", "thinking": said.thought, "signature": SIGNATURE})
    if said.text:
        content.append({"type": "text", "text": said.text})
    content += [{"type": "tool_use", "id": id, "name": name, "input": given} for id, name, given in said.calls]
    reason = "tool_use" if said.calls else "end_turn"
    usage = {"input_tokens": 7, "output_tokens": 5}
    return {
        "id": "m",
        "type": "message",
        "role": "assistant",
        "content": content,
        "stop_reason": reason,
        "usage": usage,
    }


def messages_events(said: Said) -> Iterator[str]:
    whole = messages_whole(said)
    yield json.dumps({"type": "message_start", "message": {**whole, "content": [], "stop_reason": None}})
    for index, block in enumerate(whole["content"]):
        kind = block["type"]
        blanks: dict[str, dict[str, Any]] = {
            "thinking": {"thinking": "", "signature": ""},
            "text": {"text": ""},
            "tool_use": {"input": {}},
        }
        deltas: list[dict[str, str]]
        if kind == "thinking":
            deltas = [
                {"type": "thinking_delta", "thinking": said.thought},
                {"type": "signature_delta", "signature": SIGNATURE},
            ]
        elif kind == "text":
            deltas = [{"type": "text_delta", "text": piece} for piece in said.pieces]
        else:
            deltas = [{"type": "input_json_delta", "partial_json": json.dumps(block["input"])}]
        yield json.dumps({"type": "content_block_start", "index": index, "content_block": {**block, **blanks[kind]}})
        for delta in deltas:
            yield json.dumps({"type": "content_block_delta", "index": index, "delta": delta})
        yield json.dumps({"type": "content_block_stop", "index": index})
    end = {"stop_reason": whole["stop_reason"], "stop_sequence": None}
    yield json.dumps({"type": "message_delta", "delta": end, "usage": {"output_tokens": 5}})
    yield json.dumps({"type": "message_stop"})


def gemini_chunk(parts: list[dict[str, Any]], last: bool) -> dict[str, Any]:
    candidate: dict[str, Any] = {"content": {"role": "model", "parts": parts}, "index": 0}
    if not last:
        return {"candidates": [candidate]}
    usage = {"promptTokenCount": 7, "candidatesTokenCount": 5, "totalTokenCount": 12}
    return {"candidates": [{**candidate, "finishReason": "STOP"}], "usageMetadata": usage}


def gemini_parts(said: Said) -> list[dict[str, Any]]:
    parts: list[dict[str, Any]] = [{"text": said.thought, "thought": True}] if said.thought else []
    parts += [{"text": piece} for piece in said.pieces]
    parts += [{"functionCall": {"name": name, "args": arguments}} for _, name, arguments in said.calls]
    if said.calls:  # only the first call is signed
        parts[-len(said.calls)]["thoughtSignature"] = SIGNATURE
    return parts


def converse_whole(said: Said) -> dict[str, Any]:
    content: list[dict[str, Any]] = []
    if said.thought:
        content.append({"reasoningContent": {"reasoningText": {"text": said.thought, "signature": SIGNATURE}}})
    if said.text:
        content.append({"text": said.text})
    content += [{"toolUse": {"toolUseId": id, "name": name, "input": given}} for id, name, given in said.calls]
    return {
        "output": {"message": {"role": "assistant", "content": content}},
        "stopReason": "tool_use" if said.calls else "end_turn",
        "usage": {"inputTokens": 7, "outputTokens": 5, "totalTokens": 12},
        "metrics": {"latencyMs": 1},
    }


def converse_frames(said: Said) -> Iterator[bytes]:
    whole = converse_whole(said)
    yield frame("messageStart", {"role": "assistant"})
    for index, block in enumerate(whole["output"]["message"]["content"]):
        deltas: list[dict[str, Any]] = [{"text": piece} for piece in said.pieces]
        if "reasoningContent" in block:
            half = len(SIGNATURE) // 2
            pieces = ({"text": said.thought}, {"signature": SIGNATURE[:half]}, {"signature": SIGNATURE[half:]})
            deltas = [{"reasoningContent": piece} for piece in pieces]
        elif call := block.get("toolUse"):
            start = {"toolUse": {"toolUseId": call["toolUseId"], "name": call["name"]}}
            yield frame("contentBlockStart", {"contentBlockIndex": index, "start": start})
            deltas = [{"toolUse": {"input": json.dumps(call["input"])}}]
        for delta in deltas:
            yield frame("contentBlockDelta", {"contentBlockIndex": index, "delta": delta})
        yield frame("contentBlockStop", {"contentBlockIndex": index})
    yield frame("messageStop", {"stopReason": whole["stopReason"]})
    yield frame("metadata", {"usage": whole["usage"], "metrics": {"latencyMs": 1}})


def cohere_whole(said: Said) -> dict[str, Any]:
    message = chat_whole(said)["choices"][0]["message"]
    content = [{"type": "text", "text": said.text}] if said.text else []
    out: dict[str, Any] = {"role": "assistant", "content": content, "tool_calls": message.get("tool_calls", [])}
    if said.thought and said.calls:
        out["tool_plan"] = said.thought
    elif said.thought:
        content.insert(0, {"type": "thinking", "thinking": said.thought})
    tokens = {"input_tokens": 7, "output_tokens": 5}
    usage = {"billed_units": tokens, "tokens": tokens}
    return {"id": "c", "finish_reason": "TOOL_CALL" if said.calls else "COMPLETE", "message": out, "usage": usage}


def cohere_events(said: Said) -> Iterator[str]:
    def event(kind: str, index: int = 0, **message: Any) -> str:
        return json.dumps({"type": kind, "index": index, "delta": {"message": message}})

    whole = cohere_whole(said)
    yield event("message-start", role="assistant")
    if plan := whole["message"].get("tool_plan"):
        yield event("tool-plan-delta", tool_plan=plan)
    for index, part in enumerate(whole["message"]["content"]):
        kind = part["type"]
        yield event("content-start", index, content={"type": kind, kind: ""})
        for piece in said.pieces if kind == "text" else [said.thought]:
            yield event("content-delta", index, content={kind: piece})
        yield event("content-end", index)
    for index, call in enumerate(whole["message"]["tool_calls"]):
        begun = {**call, "function": {"name": call["function"]["name"], "arguments": ""}}
        yield event("tool-call-start", index, tool_calls=begun)
        yield event("tool-call-delta", index, tool_calls={"function": {"arguments": call["function"]["arguments"]}})
        yield event("tool-call-end", index)
    end = {"finish_reason": whole["finish_reason"], "usage": whole["usage"]}
    yield json.dumps({"type": "message-end", "delta": end})


# What the provider's own client would read of an error.
ERRORS = {
    "chat": {"error": {"message": "busy on purpose"}},
    "responses": {"error": {"message": "busy on purpose"}},
    "messages": {"type": "error", "error": {"type": "rate_limit_error", "message": "busy on purpose"}},
    "gemini": {"error": {"code": 429, "message": "busy on purpose", "status": "RESOURCE_EXHAUSTED"}},
    "converse": {"message": "busy on purpose", "__type": "ThrottlingException"},
    "cohere": {"message": "busy on purpose"},
}


def error_of(protocol: str, message: str) -> str:
    """A 400 in the provider's own form."""
    error = {"type": "invalid_request_error", "message": message, "code": 400 if protocol == "gemini" else None}
    return json.dumps({"message": message} if protocol in ("converse", "cohere") else {"error": error})


PATHS = {
    "chat": r"/v1/chat/completions",
    "responses": r"(?:/openai)?/v1/responses",
    "messages": r"/v1/messages(?:\?beta=true)?",
    "gemini": r"/v1beta/models/([^:]+):\w*[gG]enerateContent.*",
    "converse": r"/model/([^/]+)/converse.*",
    "cohere": r"/v2/chat",
}


class Polyglot(Mock):
    def __init__(self, port: int = 0, respond: Callable[[Asked], Said] | None = answer_to) -> None:
        """Without `respond` a request is only checked, and gets the same text whatever it says."""
        self.respond = respond
        self.asked: list[Asked] = []
        # By protocol, how it fails from now on: "status", "event" (the first one of a stream), "silent".
        self.faults: dict[str, str] = {}
        super().__init__(port=port)

    @staticmethod
    def toml(address: str, first_byte: str = "1s") -> str:
        """The first segment of a path names the provider."""
        return "".join(
            f'[providers.{name}]\ntype = "{kind}"\nbase_url = "http://{address}/{name}{base}"\n'
            f'region = "eu-west-1"\napi_key = "a-key"\nmodels = ["{model}"]\n'
            f"""capability_overrides = {["native_api=none"] if name == "converse" else []}\n"""
            f'[providers.{name}.timeouts]\nfirst_byte = "{first_byte if name in MODELS else "60s"}"\n'
            f"[providers.{name}.resilience]\nmax_retries = 3\nbreaker_failures = 0\nresend_unanswered = true\n"
            'cooldown = "0s"\n'
            for name, (kind, base, model) in ALL_MODELS.items()
        )

    @property
    def paths(self) -> list[str]:
        return [call.target for call in self.calls if call.method == "POST"]

    def handle(self, connection: Connection, call: Call) -> None:
        _, name, path = call.target.split("/", 2)
        found = [(protocol, m) for protocol, form in PATHS.items() if (m := re.fullmatch(form, f"/{path}"))]
        if not found or (name == "qwen" and found[0][0] == "responses"):
            connection.answer('{"error":{"message":"File Not Found","type":"not_found_error","code":404}}', 404)
            return
        (protocol, match), body = found[0], call.json()
        model = unquote(match[1]) if match.groups() else body["model"]
        if problem := strict.problem_of(strict.Request(protocol, ALL_MODELS[name][0], model, body)):
            connection.answer(error_of(protocol, problem), 400)
        else:
            self.serve_one(connection, protocol, path, body)

    def serve_one(self, connection: Connection, protocol: str, path: str, body: dict[str, Any]) -> None:
        readers = {"messages": read_messages, "gemini": read_gemini, "converse": read_converse}
        readers["responses"] = read_responses
        if not self.respond:
            asked = Asked(text="accepted")
        else:
            asked = readers[protocol](body) if protocol in readers else read_chat(body, protocol == "cohere")
        asked.protocol = protocol
        self.asked.append(asked)
        streams = bool(body.get("stream")) or "stream" in path
        fault = self.faults.get(protocol)
        if fault == "silent":
            connection.wait_closed()
            return
        if fault == "status" or (fault and not streams):
            connection.answer(json.dumps(ERRORS[protocol]), 503)
            return
        if fault:
            connection.sse(json.dumps(ERRORS[protocol]))
            connection.send("0\r\n\r\n")
            return
        if asked.text == "fail context":
            connection.answer(error_of(protocol, "the request exceeds the available context size"), 400)
            return
        if asked.text == "fail 429":
            connection.answer(json.dumps(ERRORS[protocol]), 429)
            return
        said = (self.respond or answer_to)(asked)
        if not streams:
            whole: Any = {
                "chat": chat_whole,
                "responses": responses_whole,
                "messages": messages_whole,
                "gemini": lambda s: gemini_chunk(gemini_parts(s), True),
                "converse": converse_whole,
                "cohere": cohere_whole,
            }[protocol](said)
            connection.answer(json.dumps(whole))
        elif protocol == "converse":
            data = b"".join(converse_frames(said))
            kind = "application/vnd.amazon.eventstream"
            connection.send(f"HTTP/1.1 200 OK\r\ncontent-type: {kind}\r\ncontent-length: {len(data)}\r\n\r\n")
            connection.send(data)
        else:
            events = {
                "chat": chat_events,
                "responses": responses_events,
                "messages": messages_events,
                "cohere": cohere_events,
            }
            if protocol == "gemini":
                parts = gemini_parts(said)
                connection.sse(*(json.dumps(gemini_chunk([p], p is parts[-1])) for p in parts))
            else:
                connection.sse()
                for event in events[protocol](said):
                    named = protocol in ("messages", "responses") and f"event: {json.loads(event)['type']}\n"
                    text = f"{named or ''}data: {event}\n\n".encode()
                    connection.send(f"{len(text):x}\r\n".encode() + text + b"\r\n")
            connection.send("0\r\n\r\n")


if __name__ == "__main__":
    Polyglot(int(sys.argv[1]), next_step)
    print("ready", flush=True)
    sys.stdin.read()
