"""A node in front of the providers of polyglot.py, which record each request and respond as a test says."""

import json
from collections.abc import Iterator

from support import polyglot, replay, strict
from support.node import Node
from support.polyglot import ALL_MODELS, MODELS, Polyglot, Said
from support.upstream import Mock

PAIRS = [(client, provider) for client in MODELS for provider in MODELS if client != provider]
OK = Said("", "ok", [])


def whole_of(protocol, said):
    if protocol == "gemini":
        return polyglot.gemini_chunk(polyglot.gemini_parts(said), True)
    return getattr(polyglot, f"{protocol}_whole")(said)


def stream_of(protocol, said):
    if protocol == "converse":
        return list(polyglot.converse_frames(said))
    if protocol == "gemini":
        parts = polyglot.gemini_parts(said)
        return [json.dumps(polyglot.gemini_chunk([part], part is parts[-1])) for part in parts]
    return list(getattr(polyglot, f"{protocol}_events")(said))


class Rig:
    def __init__(self, **env):
        self.provider = Mock(self.serve)
        toml = Polyglot.toml(f"{self.provider.host}:{self.provider.port}", "60s")
        self.node = Node(toml.replace("max_retries = 3", "max_retries = 0"), AURORA_SERVER_FETCH_FILES="none", **env)
        self.key, self.path, self.sent, self.reply = "", "", None, {}

    def running(self) -> Iterator[Rig]:
        try:
            self.key = self.node.start().create_key()[1]
            yield self
        finally:
            self.node.stop()
            self.provider.stop()

    def serve(self, connection, call):
        if not call.body:
            connection.answer(status=404)
            return
        self.path, self.sent = call.target, call.json()
        if isinstance(self.reply, dict):
            connection.answer(json.dumps(self.reply))
            return
        data = b"".join(e if isinstance(e, bytes) else f"data: {e}\n\n".encode() for e in self.reply)
        kind = "text/event-stream" if data.startswith(b"data") else "application/vnd.amazon.eventstream"
        connection.send(
            f"HTTP/1.1 200 OK\r\ncontent-type: {kind}\r\ncontent-length: {len(data)}\r\n\r\n".encode() + data
        )

    def send(self, client, provider, body, reply=OK, stream=False):
        """`body` adds to a minimal request. `reply` may also be a document, or a list of events."""
        self.sent = None
        self.reply = (stream_of if stream else whole_of)(provider, reply) if isinstance(reply, Said) else reply
        model = f"{provider}/{ALL_MODELS[provider][2]}"
        return replay.send(self.node, self.key, client, model, replay.HELLO[client] | body, stream)

    def problem(self, provider):
        """Why the real provider would have rejected the last request."""
        return strict.problem_of(strict.Request(provider, MODELS[provider][0], MODELS[provider][2], self.sent))


def dropped(response):
    return [name for name in response.headers.get("x-aurora-dropped", "").split(", ") if name]
