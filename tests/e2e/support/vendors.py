"""A node in front of strict providers that serve any model name, and keep every request that they get."""

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any
from urllib.parse import unquote

from support import polyglot, replay, strict
from support.node import Node, Response, until
from support.polyglot import Polyglot, error_of
from support.released import admin
from support.upstream import Call, Connection

Json = dict[str, Any]
URLS = replay.URLS | {"messages": r"/v1/messages$|/models/([^/:]+):\w*[rR]awPredict$"}
SAID = polyglot.Said("", "accepted", [])
WHOLE = {
    "chat": polyglot.chat_whole(SAID),
    "responses": polyglot.responses_whole(SAID),
    "messages": polyglot.messages_whole(SAID),
    "gemini": polyglot.gemini_chunk(polyglot.gemini_parts(SAID), True),
}
# By name: the type, the base path and the capability overrides.
PROVIDERS: dict[str, tuple[str, str, list[str]]] = {
    "openai": ("openai", "/v1", []),
    "anthropic": ("anthropic", "", []),
    "gemini": ("gemini", "", []),
    "vertex": ("vertex", "/v1/projects/p/locations/global", []),
    "bedrock": ("bedrock", "", []),
    "ollama": ("ollama", "/v1", []),
    "retried": ("openai", "/v1", []),  # Only this one has retries, which a fallback needs.
    "verbatim": ("openai", "/v1", ["adapt_relayed=false"]),
}


class VendorCall(Call):
    """Its protocol is "" if no vendor has its path."""

    def __init__(self, head: str) -> None:
        super().__init__(head)
        matches = ((protocol, match) for protocol, form in URLS.items() if (match := re.search(form, self.path)))
        self.protocol, self.match = next(matches, ("", None))
        self.betas = re.findall(r"[\w-]+", ",".join(re.findall(r"(?im)^anthropic-beta:(.*)", head)))


class Vendors(Polyglot):
    call_type = VendorCall

    def __init__(self) -> None:
        self.behaves_as: dict[str, str] = {}  # for a model that the rules of strict/ do not know
        self.errors: list[str] = []  # The next requests get these as a 400.
        self.input_tokens = 0  # that every response reports; 0: a few
        super().__init__(respond=None)

    def handle(self, connection: Connection, call: VendorCall) -> None:
        protocol, body = call.protocol, call.json()
        if not protocol:
            connection.answer("{}", 404)
            return

        model = unquote(call.match[1]) if call.match.lastindex else body["model"]
        request = strict.Request(protocol, PROVIDERS[call.provider][0], self.behaves_as.get(model, model), body)
        if problem := self.errors.pop(0) if self.errors else strict.problem_of(request):
            connection.answer(error_of(protocol, problem.partition(" [strict")[0]), 400)
        elif self.input_tokens:
            usage = rf'\1": {self.input_tokens}'
            connection.answer(re.sub(r'(_tokens|TokenCount)": (7|12)\b', usage, json.dumps(WHOLE[protocol])))
        else:
            self.serve_one(connection, protocol, call.path, body)


@dataclass
class Rig:
    node: Node
    vendors: Vendors
    keys: int = 0

    def key(self, *budget: str) -> tuple[str, str]:
        """The user path and the secret of a new key. `budget`: flags of `budgets set`."""
        self.keys += 1
        path = f"/team{self.keys}"
        if budget:
            self.node.ctl("budgets", "set", path, *budget)
        return path, admin(self.node, "POST", "auth-keys?wait=all", {"name": path[1:], "user_path": path})["value"]

    def alias(self, *models: str) -> str:
        name = "to-" + re.sub(r"\W", "-", "-".join(models))
        targets = [{"model": model, "order": order} for order, model in enumerate(models)]
        admin(self.node, "PUT", f"aliases/{name}?wait=all", {"targets": targets})
        return name

    def send(self, key: str, protocol: str, model: str, more: Json | None = None) -> Response:
        """Afterwards `vendors.calls` has only the calls for this request."""
        self.vendors.calls.clear()
        body = replay.HELLO[protocol] | (more or {})
        return replay.send(self.node, key, protocol, model, body, bool(body.get("stream")))

    def rows(self, path: str, count: int) -> list[Json]:
        def read() -> list[Json]:
            return list(admin(self.node, "GET", f"usage/log?user_path={path}&page_size=1000")["entries"])

        until(lambda: len(read()) == count, "all requests are logged", 30)
        return read()


@contextmanager
def running(input_tokens: int = 0) -> Iterator[Rig]:
    vendors = Vendors()
    vendors.input_tokens = input_tokens
    node = Node(
        "".join(
            f'[providers.{name}]\ntype = "{kind}"\nbase_url = "http://{vendors.host}:{vendors.port}/{name}{base}"\n'
            'region = "eu-west-1"\napi_key = "k"\n'
            f"capability_overrides = {json.dumps(overrides)}\n[providers.{name}.resilience]\n"
            f"max_retries = {int(name == 'retried')}\n"
            for name, (kind, base, overrides) in PROVIDERS.items()
        )
    )
    try:
        node.start()
        for model in ("openai/listed", "ollama/listed", "verbatim/listed", "anthropic/claude-opus-9"):
            admin(node, "PUT", f"models/{model}?wait=all", {})
        yield Rig(node, vendors)
    finally:
        node.stop()
        vendors.stop()
