"""A node in front of a provider of each vendor. One server plays them all, with the bytes that a test gives it."""

import json
import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import Any

from support import wire
from support.billed_cluster import ProviderlessNode, admin, new_key, usage_rows
from support.node import Response, request, until
from support.upstream import Call, Connection, Mock

Json = dict[str, Any]
BASES = {"openai": "/v1", "anthropic": "", "gemini": "", "bedrock": "", "azure": ""}


def response(status: int, parts: Iterable[bytes], content_type: str = "application/json", lines: str = "") -> bytes:
    """Each part is a chunk, which the node reads on its own."""
    head = f"HTTP/1.1 {status} X\r\ncontent-type: {content_type}\r\nconnection: close\r\n{lines}"
    chunks = b"".join(wire.chunk(part) for part in parts if part)
    return f"{head}transfer-encoding: chunked\r\n\r\n".encode() + chunks + wire.LAST_CHUNK


def cut(data: bytes, size: int) -> list[bytes]:
    return [data[at : at + size] for at in range(0, len(data), size)]


def event(data: Json, name: str = "") -> bytes:
    return ((f"event: {name}\n" if name else "") + f"data: {json.dumps(data)}\n\n").encode()


class ScriptedVendors(Mock):  # type: ignore[misc]
    def __init__(self) -> None:
        self.script: Callable[[Call], bytes] = lambda _call: wire.whole({}, 404)
        self.list_models: Callable[[Call], bytes] = lambda _call: wire.whole({"data": [], "models": []})
        self.node = ProviderlessNode("")
        super().__init__(keep_alive=False)

    def handle(self, connection: Connection, call: Call) -> None:
        script = self.list_models if call.path.endswith("/models") else self.script
        connection.send(script(call))
        if "upgrade" in call.headers:
            connection.wait_closed(5)

    def add(self, name: str, kind: str, api_key: str = "a-provider-key", **more: Any) -> None:
        spec = {
            "type": kind,
            "base_url": f"{self.url}/{name}{BASES[kind]}",
            "credentials": [{"id": "a", "api_key": api_key}],
            "resilience": {"max_retries": -1, "breaker_failures": -1},
            "queue_ms": 0,
        }
        region = {"region": "us-east-1"} if kind == "bedrock" else {}
        admin(self.node, "PUT", f"providers/{name}?wait=all", spec | region | more)

    def begin(self) -> None:
        """Makes a key that has no history."""
        self.calls, self.user_path = [], f"/{os.urandom(4).hex()}"
        self.key = new_key(self.node, self.user_path, tools=["*"])

    def always(self, data: bytes) -> None:
        self.script = lambda _call: data

    def send(self, path: str, body: Json | bytes | None = None, **headers: str) -> Response:
        lines = {"x-api-key": self.key} | {name.replace("_", "-"): value for name, value in headers.items()}
        return request(self.node.proxy, "GET" if body is None else "POST", path, body, lines)

    def rows(self, count: int) -> list[Json]:
        """The oldest comes first."""
        until(lambda: len(usage_rows(self.node, self.user_path)) == count, f"{count} usage rows")
        return list(reversed(usage_rows(self.node, self.user_path)))


@contextmanager
def scripted_vendors() -> Iterator[ScriptedVendors]:
    vendors = ScriptedVendors()
    try:
        vendors.node.start()
        yield vendors
    finally:
        vendors.node.stop()
        vendors.stop()
