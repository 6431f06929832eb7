"""A node with TLS on both sides, a provider whose streams stay open, and clients that hold them."""

from __future__ import annotations

import contextlib
import http.client
import json
import re
import resource
import shutil
import socket
import ssl
import threading
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.node import Node, Response, free_address, request, until
from support.upstream import Certificates

MIB = 1 << 20
MODEL = "claude-sonnet-4-5"
MESSAGES, CHAT = "/v1/messages", "/v1/chat/completions"
REJECTIONS = {"429 body_memory_exceeded", "503 gateway_busy"}
POLICY = """
kind: Guardrail
name: pii
spec: {type: pii_redact, direction: input, user_path: /guarded, config: {}}
---
kind: Workflow
name: "spare/#/workflows"
spec: {features: {audit: true}}
"""


def event(kind: str, **members: object) -> bytes:
    text = f"event: {kind}\ndata: {json.dumps({'type': kind, **members})}\n\n".encode()
    return b"%x\r\n%s\r\n" % (len(text), text)


def delta(text: str) -> bytes:
    return event("content_block_delta", index=0, delta={"type": "text_delta", "text": text})


OPENING = (
    b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n"
    + event("message_start", message={"id": "m", "role": "assistant", "content": [], "usage": {"input_tokens": 9}})
    + event("content_block_start", index=0, content_block={"type": "text", "text": ""})
)
ENDING = (
    delta("goodbye")
    + event("content_block_stop", index=0)
    + event("message_delta", delta={"stop_reason": "end_turn"}, usage={"output_tokens": 2})
    + event("message_stop")
    + b"0\r\n\r\n"
)


class HoldingProvider:
    """Reads a request, sends `start`, and leaves the connection in `held`."""

    def __init__(self, context: ssl.SSLContext) -> None:
        self.context = context
        self.start = OPENING + delta("hello")
        self.held: list[ssl.SSLSocket] = []
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=1024)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, plain: socket.socket) -> None:
        with contextlib.suppress(OSError):
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection = self.context.wrap_socket(plain, server_side=True)
            with connection.makefile("rb") as reader:
                if not reader.readline().startswith(b"POST"):
                    connection.close()
                    return
                json.loads(reader.read(int(http.client.parse_headers(reader)["content-length"])))
            connection.sendall(self.start)
            self.held.append(connection)

    def finish(self, count: int, rest: bytes = ENDING) -> None:
        until(lambda: len(self.held) == count, lambda: f"{count} requests have arrived, not {len(self.held)}", 60)
        held, self.held = self.held, []
        for connection in held:
            with connection:
                connection.sendall(rest)

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        for one in (self.listener, *self.held):
            one.close()


class TlsNode(Node):
    """The alias `chat` has the targets `main` and `spare`."""

    def __init__(self, certificates: Certificates, budget: int) -> None:
        host = free_address()
        self.trust = ssl.create_default_context(cafile=certificates.ca)
        context = certificates.server_context("provider", "IP:127.0.0.1")
        self.main, self.spare = HoldingProvider(context), HoldingProvider(context)
        self.connections: list[http.client.HTTPSConnection] = []
        self.streams: list[http.client.HTTPResponse] = []
        toml = "".join(
            f'[providers.{name}]\ntype = "anthropic"\nbase_url = "https://127.0.0.1:{one.listener.getsockname()[1]}"\n'
            f'api_key = "k"\nmodels = ["{MODEL}"]\nca_file = "{certificates.ca}"\ntimeouts.connect = "60s"\n'
            for name, one in (("main", self.main), ("spare", self.spare))
        )
        chain, key = certificates.leaf("node", f"IP:{host}")
        super().__init__(
            toml,
            host,
            AURORA_SERVER_TLS_CERT=chain,
            AURORA_SERVER_TLS_KEY=key,
            AURORA_SERVER_LOOPS="2",
            AURORA_SERVER_LIMITS_BODY_MEMORY_BYTES=str(budget),
            # A slow host needs longer than the default to open all the connections that a test measures.
            AURORA_SERVER_LIMITS_IDLE_TIMEOUT="1h",
        )

    def connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(*self.proxy, timeout=60, context=self.trust)

    def request(
        self,
        where: tuple[str, int],
        method: str,
        path: str,
        body: bytes | None = None,
        headers: dict[str, str] | None = None,
        timeout: float = 30,
    ) -> Response:
        if where != self.proxy:
            return request(where, method, path, body, headers, timeout)
        with contextlib.closing(self.connect()) as connection:
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            return Response(response.status, dict(response.getheaders()), response.read())

    def send(
        self, key: str, size: int = 400_000, path: str = MESSAGES, model: str = "chat", person: str = ""
    ) -> http.client.HTTPSConnection:
        messages = [{"role": "user", "content": "ann@example.com " + "word " * (size // 5)}]
        body = {"model": model, "max_tokens": 100, "stream": True, "messages": messages}
        body |= {"user": person} if person else {}
        connection = self.connect()
        self.connections.append(connection)
        connection.request("POST", path, json.dumps(body).encode(), {"x-api-key": key, "x-user": person})
        return connection

    def outcome(self, connection: http.client.HTTPSConnection) -> str:
        """Returns "running" once the stream has its first text, or the status and code of an error."""
        response = connection.getresponse()
        if response.status != 200:
            error = json.loads(response.read())["error"]
            assert response.getheader("retry-after") and "body_memory_bytes" in error["message"], error
            return f"{response.status} {error.get('code')}"
        while b"hello" not in (line := response.readline()):
            assert line and b'"error"' not in line, line
        self.streams.append(response)
        return "running"

    def open_streams(self, count: int, at_once: int, key: str, **how: str | int) -> Counter[str]:
        with ThreadPoolExecutor(at_once) as pool:
            return Counter(pool.map(lambda _: self.outcome(self.send(key, **how)), range(count)))

    def finish_streams(self) -> None:
        self.main.finish(len(self.streams))
        while self.streams:
            assert b"goodbye" in self.streams.pop().read()

    def disconnect(self) -> None:
        for one in (*self.streams, *self.connections):
            one.close()

    def metric(self, pattern: str) -> float:
        page = request(self.dataplane_ops, "GET", "/metrics").body.decode()
        return sum(map(float, re.findall(rf"(?m)^aurora_{pattern}\S* (\S+)", page)))

    def counted(self) -> float:
        return self.metric("body_memory_bytes")

    def memory(self, field: str = "RssAnon") -> int:
        status = Path(f"/proc/{self.children['dataplane'].pid}/status").read_text()
        return int(re.findall(rf"{field}:\s*(\d+)", status)[0]) * 1024


@contextlib.contextmanager
def tls_node(budget: int) -> Iterator[TlsNode]:
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    certificates = Certificates()
    node = TlsNode(certificates, budget)
    try:
        node.start()
        Path(node.dir, "policy.yaml").write_text(POLICY)
        node.ctl("apply", "-f", f"{node.dir}/policy.yaml")
        node.ctl("aliases", "set", "chat", "--models", f"main/{MODEL},spare/{MODEL}")
        node.ctl("aliases", "set", "cached", "--models", f"main/{MODEL}", "--auto-cache", "true")
        yield node
        assert not node.dead()
    finally:
        node.stop()
        node.disconnect()
        node.main.close()
        node.spare.close()
        shutil.rmtree(certificates.directory)
