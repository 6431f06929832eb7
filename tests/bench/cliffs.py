"""tools/bench --cliffs: large requests and responses, at their usual size and at ten times it.

The gateway is set up as a company has it: tracing, export of usage, the recommended guardrails, a file of another
team, and 10 000 keys. Two more gateways lack only tracing and export, or only the file. With --against, a fourth
runs another data plane. CPU is that of all threads, and a ratio is the median of the ratios of interleaved rounds.
"Held" is the most CPU that the loop used between two looks at its sockets (loop_hold.cc), as a median over requests.
Exit 1: a target is missed.
"""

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
import shutil
import statistics
import struct
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import turns
import workload

KEYS = 10_000
KEYS_PER_APPLY = 2000
DIMENSIONS = 1536
HELD_MS_MAX = 5
GROWTH_MAX = 12
SECRET = b"ann.lee@example.com"
NO_TRACING, NO_FILE, OTHER = "without tracing", "without the file", "the other program"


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


class Provider(http.server.BaseHTTPRequestHandler):
    """Embeds texts, stores files and collects telemetry."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self) -> None:
        request = self.rfile.read(int(self.headers["content-length"]))
        count = request.count(b"a text to embed")
        self.send_response(200)
        if self.path.startswith("/otlp"):
            body = b""
        elif self.path.endswith("/files"):
            body = b'{"id":"file-6F2ksmvXxt4VdoqmHRw6kL","object":"file"}'
        elif b"compressed" in request:
            body = compressed(count)
            self.send_header("Content-Encoding", "gzip")
        else:
            body = vectors(count, google=b"base64" in request or "batchEmbed" in self.path)
        self.send_header("Content-Type", "application/json")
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


def screenshots(model: str, text: bytes, scale: int) -> bytes:
    rng = random.Random(1)
    images = [base64.b64encode(b"\x89PNG\r\n\x1a\n" + rng.randbytes(375_000)).decode() for _ in range(4 * scale)]
    blocks = [{"type": "image", "source": {"type": "base64", "media_type": "image/png", "data": d}} for d in images]
    messages = [{"role": "user", "content": [{"type": "text", "text": text.decode()}, block]} for block in blocks]
    return str(workload.encode({"model": model, "stream": True, "max_tokens": 100, "messages": messages})).encode()


@dataclasses.dataclass
class Load:
    body: Callable[[int], bytes]
    provider: str = "vectors"
    # The gateway that lacks a feature, and the bound of the CPU relative to it.
    relative_to: dict[str, float] = dataclasses.field(default_factory=dict)


LOADS = {
    "embeddings": Load(functools.partial(texts, "vectors/m", "float"), relative_to={NO_TRACING: 1.3}),
    "base64": Load(functools.partial(texts, "google/m", "base64")),
    "compressed": Load(functools.partial(texts, "vectors/compressed", "float")),
    "turn": Load(conversation, "gap", {NO_FILE: 1.05}),
    "screenshots": Load(functools.partial(screenshots, "messages-gap/claude-sonnet-4-5", b"Look."), "gap"),
    "rewritten": Load(functools.partial(screenshots, "chat-tls/gpt-4o", SECRET), "tls"),
}


class Proxy:
    def __init__(self, tool: Any, pid: int, port: int, key: str = "") -> None:
        """Only Aurora takes a key."""
        self.tool, self.pids, self.key = tool, tool.children(pid), key
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)

    def post(self, path: str, body: bytes, content_type: str = "application/json") -> tuple[int, bytes]:
        headers = {"Authorization": f"Bearer {self.key}", "Content-Type": content_type}
        self.connection.request("POST", path if self.key else "/turn" + path, body, headers)
        response = self.connection.getresponse()
        return response.status, response.read()

    def cpu_ms(self, load: Load, body: bytes) -> float:
        embeds = load.provider == "vectors"
        before = self.tool.cpu_us(self.pids)
        status, response = self.post("/v1/embeddings" if embeds else "/v1/messages", body)
        assert status == 200 and (len(response) > 500_000 if embeds else b"message_stop" in response), response[:600]
        time.sleep(0.005)  # The proxy frees its buffers after the last byte.
        return float(self.tool.cpu_us(self.pids) - before) / 1000


class Company(turns.Rig):
    """One gateway with its own mock providers and nginx."""

    def __init__(self, tool: Any, args: argparse.Namespace, variant: str, provider_port: int) -> None:
        super().__init__(tool, args)
        self.variant, self.ports["vectors"] = variant, provider_port
        self.bench.dataplane = os.path.abspath(args.against) if variant == OTHER else None

        with open(f"{self.bench.dir}/hold", "w+b") as file:
            file.truncate(16)
            self.page = mmap.mmap(file.fileno(), 16)
        self.prefix = ["env", f"LD_PRELOAD={args.bin}/../bench/libloop_hold.so", f"LOOP_HOLD_FILE={file.name}"]

    def start_aurora(self, settings: str = "") -> None:
        url = f"http://127.0.0.1:{self.ports['vectors']}"
        for name, kind in (("vectors", "openai"), ("google", "gemini")):
            settings += f'[providers.{name}]\ntype = "{kind}"\nbase_url = "{url}/v1"\napi_key = "sk-mock"\n'
            settings += 'models = ["m", "compressed"]\n'
        if self.variant != NO_TRACING:
            settings += f'[telemetry]\nendpoint = "{url}/otlp"\nrecords = true\n'
        super().start_aurora(settings)

        path = Path(self.bench.dir, "keys.yaml")
        for first in range(0, KEYS, KEYS_PER_APPLY):
            specs = {n: {"user_path": f"/team-{n % 100}"} for n in range(first, first + KEYS_PER_APPLY)}
            keys = [json.dumps({"kind": "AuthKey", "name": f"key-{n}", "spec": spec}) for n, spec in specs.items()]
            path.write_text("\n---\n".join(keys))
            self.bench.ctl("apply", "-f", str(path))
        if self.variant != NO_FILE:
            self.store_file()

    def store_file(self) -> None:
        form = b'--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\ntext\r\n--b--\r\n'
        owner = Proxy(self.tool, self.pids["aurora"], self.port, self.keys[True])
        status, stored = owner.post("/p/vectors/v1/files", form, "multipart/form-data; boundary=b")
        assert status == 200, stored

        # A figure without isolation would be no result.
        named = conversation(1).replace(b'"tool_0"', json.dumps(json.loads(stored)["id"]).encode())
        assert b"no stored object" in self.proxy().post("/v1/messages", named)[1]

    def proxy(self) -> Proxy:
        return Proxy(self.tool, self.pids["aurora"], self.port, self.keys[turns.SENSITIVE])

    def held_ms(self, load: Load, body: bytes) -> list[float]:
        proxy, held = self.proxy(), []
        for _ in range(5):
            struct.pack_into("qq", self.page, 0, 1, 0)
            proxy.cpu_ms(load, body)
            held.append(struct.unpack("qq", self.page)[1] / 1e6)
        struct.pack_into("qq", self.page, 0, 0, 0)
        assert min(held) > 0, "libloop_hold.so has measured nothing; run tools/build release loop_hold"
        return held


def measure(report: turns.Report, gateways: dict[str, Company], name: str) -> None:
    load, own, tool = LOADS[name], gateways["aurora"], report.tool
    proxies = {key: one.proxy() for key, one in gateways.items() if key in ("aurora", OTHER, *load.relative_to)}
    proxies["nginx"] = Proxy(tool, own.pids["nginx"], own.ports[f"nginx {load.provider}"])
    bodies = {scale: load.body(scale) for scale in (1, 10)}

    # Only many rounds can show a difference of 5 %. The first one warms the gateways up.
    rounds = (6 if report.args.quick else 11) * (6 if load.relative_to else 1)
    cases = [(key, scale) for scale in bodies for key in proxies]
    cpu: dict[tuple[str, int], list[float]] = {case: [] for case in cases}
    for _ in range(1 + rounds):
        for key, scale in random.sample(cases, len(cases)):
            cpu[key, scale].append(proxies[key].cpu_ms(load, bodies[scale]))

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
            compare(title, f"CPU / {key}", scale, (key, scale), load.relative_to.get(key))
        if scale > 1:
            compare(title, "CPU / usual size", scale, ("aurora", 1), GROWTH_MAX)
        for key, row, bound in (("aurora", "held, ms", HELD_MS_MAX), (OTHER, "the other held, ms", None)):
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
        *(key for name in names for key in LOADS[name].relative_to),
        *([OTHER] if args.against else []),
    ]
    provider = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Provider)
    threading.Thread(target=provider.serve_forever, daemon=True).start()

    report = turns.Report(tool, args)
    with contextlib.ExitStack() as stack:
        gateways = {key: stack.enter_context(Company(tool, args, key, provider.server_port)) for key in variants}
        for name in names:
            measure(report, gateways, name)
    if args.json:
        Path(args.json).write_text(json.dumps(report.figures, indent=1))
    return int(report.missed)
