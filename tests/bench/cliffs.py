"""tools/bench --cliffs: large requests and responses, at their usual size and at ten times it.

The gateway is set up as a company has it: tracing, export of usage, the recommended guardrails, a file of another
team, and 10 000 keys. Two more gateways lack only tracing and export, or only the file. With --against, a fourth
runs another data plane. The loads of FEATURES each switch a feature on for one key or alias, and most are compared
with a body of the same size that is only relayed.
CPU is that of all threads, and a ratio is the median of the ratios of interleaved rounds.
"Held" is the most CPU that the loop used between two looks at its sockets (loop_hold.cc), as a median over requests.
A static program cannot preload that library, so a further gateway with shared libraries gives this figure.
Exit 1: a target is missed.
"""

from __future__ import annotations

import argparse
import base64
import contextlib
import dataclasses
import functools
import gzip
import http.client
import http.server
import json
import mmap
import os
import random
import re
import shutil
import statistics
import struct
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import agent_loads
import shipped
import turns
import workload

KEYS = 10_000
KEYS_PER_APPLY = 2000
DIMENSIONS = 1536
HELD_MS_MAX = 5
GROWTH_MAX = 12
SECRET = b"ann.lee@example.com"
NO_TRACING, NO_FILE, OTHER = "without tracing", "without the file", "the other program"
RELAYED, PRELOADED = "relayed", "preloaded"
MCP_VERSION = "2026-07-28"
MCP_BYTES = 700_000  # A message may have at most 8 MiB.
CLAUDE = "messages-gap/claude-sonnet-4-5"
MEDIA_MODELS = ["gemini-2.5-flash-image", "gemini-2.5-flash-preview-tts", "gemini-2.5-flash"]
EVERYTHING = "/agents/sensitive/everything"
STRICT_KEY = ["--person-from-body", "true", "--deny-models", "gap/*"]
# The user path of each key, and its other options.
FEATURE_KEYS = {
    "plain": ["/agents/plain", "--tools", "docs/*"],
    "logged": ["/agents/logged", "--tools", "docs/*"],
    "guarded": ["/agents/guarded"],
    "cached": ["/agents/cached"],
    "prompted": ["/agents/prompted"],
    "ruled": ["/agents/ruled", *STRICT_KEY],
    "everything": [EVERYTHING, *STRICT_KEY],
}
POLICY = f"""
{{kind: Workflow, name: "/", spec: {{features: {{cache: false}}}}}}
---
{{kind: Workflow, name: "/#/agents/logged", spec: {{features: {{cache: false, audit: true}}}}}}
---
{{kind: Workflow, name: "/#/agents/cached", spec: {{features: {{cache: true}}}}}}
---
{{kind: Workflow, name: "/#{EVERYTHING}", spec: {{features: {{cache: true, audit: true}}}}}}
---
kind: Guardrail
name: prompt
spec: {{type: system_prompt, user_path: /agents/prompted, config: {{text: Be brief.}}}}
---
kind: Guardrail
name: prompt-too
spec: {{type: system_prompt, user_path: {EVERYTHING}, config: {{text: Be brief.}}}}
---
{{kind: SessionCap, name: "path:/agents/ruled", spec: {{max_requests: 1000000}}}}
---
{{kind: SessionCap, name: "path:{EVERYTHING}", spec: {{max_requests: 1000000}}}}
---
{{kind: Alias, name: limited, spec: {{targets: [{{model: {CLAUDE}, max_tokens: 100}}]}}}}
---
{{kind: Alias, name: extended, spec: {{targets: [{{model: {CLAUDE}, extra_body: {{metadata: {{team: a}}}}}}]}}}}
---
{{kind: Alias, name: marked, spec: {{auto_cache: true, targets: [{{model: {CLAUDE}}}]}}}}
---
{{kind: Alias, name: adapted, spec: {{targets: [{{model: {CLAUDE}}}]}}}}
---
kind: Alias
name: ruled
spec:
  targets: [{{model: {CLAUDE}}}]
  rules:
    - above_input_tokens: 100
      targets: [{{model: {CLAUDE}, hedge_after_ms: 1}}, {{model: chat-gap/gpt-4o, order: 1}}]
---
kind: Alias
name: everything
spec:
  auto_cache: true
  targets: [{{model: {CLAUDE}}}]
  rules:
    - above_input_tokens: 100
      targets:
        - {{model: chat-tls/gpt-4o, max_tokens: 100, extra_body: {{metadata: {{team: a}}}}, hedge_after_ms: 1}}
        - {{model: {CLAUDE}, order: 1}}
"""


@functools.cache
def vectors(count: int, google: bool) -> bytes:
    rng = random.Random(1)
    some = [[float(f"{rng.gauss(0, 0.03):.8g}") for _ in range(DIMENSIONS)] for _ in range(100)]
    if google:
        return json.dumps({"embeddings": [{"values": some[n % 100]} for n in range(count)]}, indent=2).encode()
    data = [{"object": "embedding", "index": n, "embedding": some[n % 100]} for n in range(count)]
    usage = {"prompt_tokens": count, "total_tokens": count}
    return json.dumps({"object": "list", "data": data, "model": "m", "usage": usage}).encode()


@functools.cache
def compressed(count: int) -> bytes:
    return gzip.compress(vectors(count, google=False), 1)


@functools.cache
def media(scale: int) -> str:
    """2 MB of base64."""
    return base64.b64encode(random.Random(1).randbytes(1_500_000 * scale)).decode()


@functools.cache
def long_response(operation: str, scale: int) -> bytes:
    """A response of 2 MB at the usual size, by the end of the request's path."""
    text = ("".join(workload.pieces()[:600]) * scale)[: 1_800_000 * scale]
    choice = {"index": 0, "message": {"role": "assistant", "content": text}, "finish_reason": "stop"}
    usage = {"prompt_tokens": 1, "completion_tokens": 1, "total_tokens": 2}
    audio = {"inlineData": {"mimeType": "audio/L16;rate=24000", "data": media(scale)}}  # also read as an image
    image = {"type": "image", "mimeType": "image/png", "data": media(scale)[: MCP_BYTES * scale]}
    result = {"resultType": "complete", "content": [image]}
    documents = {
        "completions": {"id": "c", "object": "chat.completion", "model": "m", "choices": [choice], "usage": usage},
        "generateContent": {"candidates": [{"content": {"parts": [audio]}, "finishReason": "STOP"}]},
        "rawPredict": {"pages": [{"index": 0, "markdown": text}], "usage_info": {"pages_processed": 1}},
        "mcp": {"jsonrpc": "2.0", "id": 1, "result": result},
    }
    return json.dumps(documents[operation]).encode()


class Provider(http.server.BaseHTTPRequestHandler):
    """Embeds texts, writes long responses, stores files and collects telemetry."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        request = self.rfile.read(int(self.headers["content-length"]))
        count = request.count(b"a text to embed")
        kind = "application/json"
        self.send_response(200)
        if self.path.startswith("/otlp"):
            body = b""
        elif self.path.endswith("/files"):
            body = b'{"id":"file-6F2ksmvXxt4VdoqmHRw6kL","object":"file"}'
        elif asked := re.search(rb"Respond at scale (\d+)", request[:1000]):
            body = long_response(re.split("[/:]", self.path)[-1], int(asked[1]))
        elif asked := re.search(rb"Write a file at scale (\d+)", request[:1000]):
            kind, body = "text/event-stream", agent_loads.file_events(int(asked[1]))
        elif self.path.endswith("/mcp"):
            tools = [{"name": "look", "inputSchema": {"type": "object"}}]
            listed = {"resultType": "complete", "supportedVersions": [MCP_VERSION], "tools": tools, "ttlMs": 300_000}
            body = json.dumps({"jsonrpc": "2.0", "id": json.loads(request).get("id"), "result": listed}).encode()
        elif self.path.endswith(":generateContent"):
            body = b'{"candidates":[{"content":{"parts":[{"text":"A transcript."}]},"finishReason":"STOP"}]}'
        elif b"compressed" in request:
            body = compressed(count)
            self.send_header("Content-Encoding", "gzip")
        else:
            body = vectors(count, google=b"base64" in request or "batchEmbed" in self.path)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            super().handle()

    def log_message(self, *_: Any) -> None:
        pass


def texts(model: str, encoding: str, scale: int) -> bytes:
    return json.dumps(
        {"model": model, "encoding_format": encoding, "input": ["a text to embed"] * 100 * scale}
    ).encode()


def conversation(scale: int) -> bytes:
    body: bytes = workload.Conversation("messages-gap/claude-sonnet-4-5", 400_000 * scale).next()
    return body.replace(b"Make the failing test pass.", rb"Why is '\\u005c' no backslash here?")


def screenshots(model: str, text: bytes, scale: int, together: bool = False, **settings: Any) -> bytes:
    """`together`: they are in one message, so the prompt log keeps a part of each."""
    rng = random.Random(1)
    images = [base64.b64encode(b"\x89PNG\r\n\x1a\n" + rng.randbytes(375_000)).decode() for _ in range(4 * scale)]
    blocks = [{"type": "image", "source": {"type": "base64", "media_type": "image/png", "data": d}} for d in images]
    messages = [{"role": "user", "content": [{"type": "text", "text": text.decode()}, block]} for block in blocks]
    if together:
        messages = [{"role": "user", "content": [{"type": "text", "text": text.decode()}, *blocks]}]
    settings = settings or {"max_tokens": 100}
    return str(workload.encode({"model": model, "stream": True, "messages": messages, **settings})).encode()


def ask(model: str, scale: int) -> bytes:
    messages = [{"role": "user", "content": f"Respond at scale {scale}."}]
    return json.dumps({"model": model, "max_tokens": 100, "messages": messages}).encode()


def order(model: str, member: str, scale: int, **settings: Any) -> bytes:
    return json.dumps({"model": model, member: f"Respond at scale {scale}.", **settings}).encode()


def scanned_document(scale: int) -> bytes:
    document = {"type": "document_url", "document_url": f"data:application/pdf;base64,{media(scale)}"}
    return order("cloud/mistral-ocr-2505", "id", scale, document=document)


def recording(scale: int) -> bytes:
    part = b"--b\r\nContent-Disposition: form-data; name=%s\r\n\r\n%s\r\n"
    audio = part % (b'"file"; filename="a.mp3"', random.Random(1).randbytes(1_500_000 * scale))
    return audio + part % (b'"model"', b"google/gemini-2.5-flash") + b"--b--\r\n"


def tool_call(scale: int) -> bytes:
    meta = {"io.modelcontextprotocol/protocolVersion": MCP_VERSION, "io.modelcontextprotocol/clientCapabilities": {}}
    arguments = {"task": f"Respond at scale {scale}.", "data": media(scale)[: MCP_BYTES * scale]}
    params = {"name": "look", "arguments": arguments, "_meta": meta}
    return json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}).encode()


@dataclasses.dataclass
class Load:
    body: Callable[[int], bytes]
    provider: str = "vectors"
    # The gateway that lacks a feature, and the bound of the CPU relative to it.
    relative_to: dict[str, float] = dataclasses.field(default_factory=dict)
    path: str = ""  # By default it is that of embeddings or of messages, as the provider says.
    key: str = ""  # of FEATURE_KEYS. By default it is the one with the recommended guardrails.
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    expected: bytes = b""  # A response has it. By default one of `vectors` must be long, and another one be complete.
    relayed: Load | None = None  # the same body without the feature
    relayed_max: float | None = None  # the bound of the CPU relative to that


def with_screenshots(key: str, model: str, bound: float | None = None, **settings: Any) -> Load:
    relayed = Load(functools.partial(screenshots, CLAUDE, b"Look."), "gap", key="plain")
    body = functools.partial(screenshots, model, SECRET if key == "everything" else b"Look.", **settings)
    headers = {"x-claude-code-session-id": "0f8fad5b-d9cb-469f-a165-70867728950e"}
    return Load(body, "gap", key=key, headers=headers, relayed=relayed, relayed_max=bound)


def with_long_response(key: str, path: str, body: Callable[[int], bytes] | None = None, **others: Any) -> Load:
    relayed = Load(functools.partial(ask, "vectors/m"), path=CHAT, key="plain")
    return Load(body or relayed.body, path=path, key=key, relayed=relayed, **others)


CHAT = "/v1/chat/completions"
USER = {"user_id": "ann"}
MCP_HEADERS = {"MCP-Protocol-Version": MCP_VERSION, "Mcp-Method": "tools/call", "Mcp-Name": "look"}
FEATURES = {
    "prompt-log": with_screenshots("logged", CLAUDE, 2, together=True),
    "max-tokens": with_screenshots("plain", "limited", 2, metadata=USER),
    "extra-body": with_screenshots("plain", "extended", 2),
    "cache": with_screenshots("cached", CLAUDE),
    "auto-cache": with_screenshots("plain", "marked"),
    "adapted": with_screenshots("plain", "adapted", max_tokens=100, temperature=0.5, top_p=0.5),
    "system-prompt": with_screenshots("prompted", CLAUDE),
    "rules": with_screenshots("ruled", "ruled", max_tokens=100, metadata=USER),
    "everything": with_screenshots("everything", "everything", metadata=USER),
    "logged-response": with_long_response("logged", CHAT),
    "cached-response": with_long_response("cached", CHAT),
    "translated-response": with_long_response("plain", "/v1/messages"),
    "everything-response": with_long_response("everything", "/v1/messages"),
    "image": with_long_response(
        "plain", "/v1/images/generations", functools.partial(order, "google/gemini-2.5-flash-image", "prompt")
    ),
    "speech": with_long_response(
        "plain",
        "/v1/audio/speech",
        functools.partial(order, "google/gemini-2.5-flash-preview-tts", "input", voice="Kore", response_format="wav"),
    ),
    "transcription": Load(
        recording,
        path="/v1/audio/transcriptions",
        key="plain",
        headers={"Content-Type": "multipart/form-data; boundary=b"},
        expected=b"A transcript.",
    ),
    "ocr": Load(scanned_document, path="/v1/ocr", key="plain"),
    "mcp": Load(tool_call, path="/mcp/docs", key="logged", headers=MCP_HEADERS),
}

LOADS = {
    "embeddings": Load(functools.partial(texts, "vectors/m", "float"), relative_to={NO_TRACING: 1.3}),
    "base64": Load(functools.partial(texts, "google/m", "base64")),
    "compressed": Load(functools.partial(texts, "vectors/compressed", "float")),
    "turn": Load(conversation, "gap", {NO_FILE: 1.05}),
    "screenshots": Load(functools.partial(screenshots, "messages-gap/claude-sonnet-4-5", b"Look."), "gap"),
    "gemini-turn": Load(
        agent_loads.gemini_turn, "gap", path=f"/v1beta/models/{CLAUDE}:streamGenerateContent?alt=sse", expected=b"STOP"
    ),
    "converse-turn": Load(
        agent_loads.converse_turn,
        "gap",
        path=f"/model/{CLAUDE.replace('/', '%2F')}/converse-stream",
        expected=b"end_turn",
    ),
    "responses-turn": Load(
        functools.partial(agent_loads.responses_turn, CLAUDE),
        "gap",
        path="/v1/responses",
        expected=b"response.completed",
    ),
    "many-tools": Load(
        functools.partial(agent_loads.many_tools, CLAUDE.replace("gap", "brief")), "brief", key="guarded"
    ),
    "arguments": Load(
        functools.partial(agent_loads.ask_for_file, "claude/m"),
        path="/v1/messages",
        key="guarded",
        expected=b"message_stop",
    ),
    "rewritten": Load(functools.partial(screenshots, "chat-tls/gpt-4o", SECRET), "tls"),
    **FEATURES,
}


class Proxy:
    def __init__(self, tool: Any, pid: int, port: int, key: str = "") -> None:
        """Only Aurora takes a key."""
        self.tool, self.pids, self.key = tool, tool.children(pid), key
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)

    def post(self, path: str, body: bytes, others: dict[str, str] | None = None) -> tuple[int, bytes]:
        # The response cache computes its key and stores the response, but every request reaches the provider.
        headers = {"Content-Type": "application/json", "Cache-Control": "no-cache", **(others or {})}
        headers["Authorization"] = f"Bearer {self.key}"
        self.connection.request("POST", path if self.key else "/turn" + path, body, headers)
        response = self.connection.getresponse()
        return response.status, response.read()

    def cpu_ms(self, load: Load, body: bytes) -> float:
        embeds = load.provider == "vectors"
        path, expected = load.path or "/v1/embeddings", load.expected
        if not embeds and not (self.key and load.path):  # The mock behind nginx streams only what looks like this.
            path, expected = "/v1/messages", b"message_stop"
            body = body if b'"stream":true' in body[:200] else b'{"stream":true,' + body[1:]

        before = self.tool.cpu_us(self.pids)
        status, response = self.post(path, body, load.headers)
        assert status == 200 and (expected in response if expected else len(response) > 500_000), response[:600]
        time.sleep(0.005)  # The proxy frees its buffers after the last byte.
        return float(self.tool.cpu_us(self.pids) - before) / 1000


class Company(turns.Rig):
    """One gateway with its own mock providers and nginx."""

    def __init__(self, tool: Any, args: argparse.Namespace, variant: str, provider_port: int) -> None:
        super().__init__(tool, args)
        self.variant, self.ports["vectors"] = variant, provider_port
        if variant == OTHER:
            self.bench.dataplane = os.path.abspath(args.against)
        elif variant == PRELOADED:
            self.bench.dataplane = shipped.with_shared_libraries(args.bin)

        with open(f"{self.bench.dir}/hold", "w+b") as file:
            file.truncate(16)
            self.page = mmap.mmap(file.fileno(), 16)
        self.prefix = ["env", f"LD_PRELOAD={args.bin}/../bench/libloop_hold.so", f"LOOP_HOLD_FILE={file.name}"]

    def start_aurora(self, settings: str = "") -> None:
        url = f"http://127.0.0.1:{self.ports['vectors']}"
        for name, kind in (("vectors", "openai"), ("google", "gemini"), ("claude", "anthropic")):
            settings += f'[providers.{name}]\ntype = "{kind}"\nbase_url = "{url}/v1"\napi_key = "sk-mock"\n'
            settings += f"models = {json.dumps(['m', 'compressed', *(MEDIA_MODELS if name == 'google' else [])])}\n"
        settings += f'[providers.cloud]\ntype = "vertex"\nbase_url = "{url}/v1/projects/p/locations/global"\n'
        settings += 'api_key = "sk-mock"\nmodels = ["mistral-ocr-2505"]\n[cache]\nmax_bytes = "1GiB"\n'
        if self.variant != NO_TRACING:
            settings += f'[telemetry]\nendpoint = "{url}/otlp"\nrecords = true\ncontent = "all"\n'
        super().start_aurora(settings)
        self.add_features(url)

        path = Path(self.bench.dir, "keys.yaml")
        for first in range(0, KEYS, KEYS_PER_APPLY):
            specs = {n: {"user_path": f"/team-{n % 100}"} for n in range(first, first + KEYS_PER_APPLY)}
            keys = [json.dumps({"kind": "AuthKey", "name": f"key-{n}", "spec": spec}) for n, spec in specs.items()]
            path.write_text("\n---\n".join(keys))
            self.bench.ctl("apply", "-f", str(path))
        if self.variant != NO_FILE:
            self.store_file()

    def add_features(self, url: str) -> None:
        path = Path(self.bench.dir, "features.yaml")
        path.write_text(POLICY)
        self.bench.ctl("apply", "-f", str(path))
        self.bench.ctl("mcp-servers", "set", "docs", "--url", f"{url}/mcp")
        for name, options in FEATURE_KEYS.items():
            made = self.bench.ctl("keys", "create", "--name", name, "--user-path", *options)
            self.keys[name] = json.loads(made)["value"]

    def store_file(self) -> None:
        form = b'--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\ntext\r\n--b--\r\n'
        owner = Proxy(self.tool, self.pids["aurora"], self.port, self.keys[True])
        status, stored = owner.post("/p/vectors/v1/files", form, {"Content-Type": "multipart/form-data; boundary=b"})
        assert status == 200, stored

        # A figure without isolation would be no result.
        named = conversation(1).replace(b'"tool_0"', json.dumps(json.loads(stored)["id"]).encode())
        assert b"no stored object" in self.proxy().post("/v1/messages", named)[1]

    def proxy(self, key: str = "") -> Proxy:
        return Proxy(self.tool, self.pids["aurora"], self.port, self.keys[key or turns.SENSITIVE])

    def held_ms(self, load: Load, body: bytes) -> list[float]:
        proxy, held = self.proxy(load.key), []
        for _ in range(5):
            struct.pack_into("qq", self.page, 0, 1, 0)
            proxy.cpu_ms(load, body)
            held.append(struct.unpack("qq", self.page)[1] / 1e6)
        struct.pack_into("qq", self.page, 0, 0, 0)
        assert min(held) > 0, "libloop_hold.so has measured nothing; run tools/build release loop_hold"
        return held


def measure(report: turns.Report, gateways: dict[str, Company], name: str) -> None:
    load, own, tool = LOADS[name], gateways["aurora"], report.tool
    wanted = ("aurora", OTHER, *load.relative_to)
    proxies = {key: one.proxy(load.key) for key, one in gateways.items() if key in wanted}
    if name not in FEATURES:
        proxies["nginx"] = Proxy(tool, own.pids["nginx"], own.ports[f"nginx {load.provider}"])
    bodies = {scale: load.body(scale) for scale in (1, 10)}
    sent = {(key, scale): (load, body) for key in proxies for scale, body in bodies.items()}
    if load.relayed is not None:
        proxies[RELAYED] = own.proxy(load.relayed.key)
        sent |= {(RELAYED, scale): (load.relayed, load.relayed.body(scale)) for scale in bodies}

    # Only many rounds can show a difference of 5 %. The first one warms the gateways up.
    rounds = (6 if report.args.quick else 11) * (6 if load.relative_to else 1)
    cases = [(key, scale) for scale in bodies for key in proxies]
    cpu: dict[tuple[str, int], list[float]] = {case: [] for case in cases}
    for _ in range(1 + rounds):
        for key, scale in random.sample(cases, len(cases)):
            cpu[key, scale].append(proxies[key].cpu_ms(*sent[key, scale]))

    def compare(title: str, row: str, scale: int, base: tuple[str, int], bound: float | None) -> None:
        ours, theirs = cpu["aurora", scale][1:], cpu[base][1:]
        ratios = [a / b for a, b in zip(ours, theirs, strict=True)]
        low, high = turns.interval(ratios)
        note = (
            f"95 %: {low:.2f} to {high:.2f}; {statistics.median(ours):.1f} ms against {statistics.median(theirs):.1f}"
        )
        missed = report.missed
        report.row(title, row, statistics.median(ratios), bound, note=note)
        report.missed = missed or (bound is not None and low > bound)  # A miss within the noise does not fail the run.

    for scale, body in bodies.items():
        title = f"{name}, {'usual size' if scale == 1 else 'ten times the size'}"
        for key in list(proxies)[1:]:
            most = load.relayed_max if key == RELAYED else load.relative_to.get(key)
            compare(title, f"CPU / {key}", scale, (key, scale), most)
        if scale > 1:
            compare(title, "CPU / usual size", scale, ("aurora", 1), GROWTH_MAX)
        for key, row, bound in ((PRELOADED, "held, ms", HELD_MS_MAX), (OTHER, "the other held, ms", None)):
            if key in gateways:
                held = gateways[key].held_ms(load, body)
                report.row(title, row, statistics.median(held), bound, note=f"at most {max(held):.1f}")


def run(tool: Any, args: argparse.Namespace) -> int | str:
    """`tool` is the module tools/bench."""
    if not shutil.which("nginx"):
        return "bench: nginx is missing; run tools/install-deps test"
    names = args.cliffs or list(LOADS)
    variants = [
        "aurora",
        PRELOADED,
        *(key for name in names for key in LOADS[name].relative_to),
        *([OTHER] if args.against else []),
    ]
    provider = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Provider)
    threading.Thread(target=provider.serve_forever, daemon=True).start()

    report = turns.Report(tool, args)
    with contextlib.ExitStack() as stack:
        gateways = {
            key: stack.enter_context(Company(tool, args, key, provider.server_port)) for key in dict.fromkeys(variants)
        }
        for name in names:
            measure(report, gateways, name)
    if args.json:
        Path(args.json).write_text(json.dumps(report.figures, indent=1))
    return int(report.missed)
