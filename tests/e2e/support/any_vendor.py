"""A provider that stores objects in any collection, in the style of each vendor, and a node before it."""

import itertools
import json
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from support import polyglot
from support.billed_cluster import ProviderlessNode, admin, usage_rows
from support.node import Response, request, until
from support.upstream import Call, Connection, Mock

Json = dict[str, Any]
VENDORS = ("openai", "anthropic", "gemini", "bedrock")
COLLECTIONS = re.compile(
    r"/(agents|agents/(automations|templates|sessions|environments/templates)|async-invoke|cachedContents|credentials"
    r"|environments|triggers|tunnels|user_profiles|vaults|vector_stores|videos|widgets|agents/widgets)$"
)
SAID = polyglot.Said("", "hello", [])


class VendorCall(Call):
    def __init__(self, head: str) -> None:
        super().__init__(head)
        self.resource = re.sub(r"^/[^/]+(/v1(beta)?(?=/))?", "", self.path)  # without the vendor and the version

    def json(self) -> Json:
        return super().json() if self.body.startswith(b"{") else {}


class AnyVendor(Mock):
    call_type = VendorCall

    def __init__(self) -> None:
        self.objects: dict[tuple[str, str], dict[str, Json]] = {}  # by vendor and collection, then by id
        self.threads: dict[str, str] = {}  # the API key that has stored each message
        self.fixed: dict[str, Json | Callable[[Connection], None]] = {}  # the responses at these paths
        self.numbers = itertools.count(1000)
        super().__init__()

    def handle(self, connection: Connection, call: VendorCall) -> None:
        fixed = self.fixed.get(call.resource)
        if callable(fixed):
            fixed(connection)
        elif fixed is not None:
            connection.answer(json.dumps(fixed))
        elif call.resource == "/messages":
            self.respond_to_message(connection, call)
        else:
            status, body = self.stored(call)
            connection.answer(json.dumps(body), status)

    def respond_to_message(self, connection: Connection, call: VendorCall) -> None:
        """A thread exists only in the workspace of the key that has created it."""
        thread, key = call.json().get("thread") or {}, call.headers.get("x-api-key", "")
        if thread.get("type") == "continue" and self.threads.get(thread["previous_message_id"]) != key:
            error = {"type": "not_found_error", "message": "No thread", "details": {"error_code": "thread_not_found"}}
            connection.answer(json.dumps({"type": "error", "error": error}), 404)
            return

        message = polyglot.messages_whole(SAID) | {"id": f"msg_01{next(self.numbers)}"}
        if thread:
            self.threads[message["id"]] = key
        if not call.json().get("stream"):
            connection.answer(json.dumps(message))
            return
        events = [
            {"type": "message_start", "message": message | {"content": []}},
            {"type": "message_delta", "delta": {"stop_reason": "end_turn"}, "usage": {"output_tokens": 1}},
            {"type": "message_stop"},
        ]
        send_text(connection, "".join(f"event: {e['type']}\ndata: {json.dumps(e)}\n\n" for e in events), "event-stream")

    def stored(self, call: VendorCall) -> tuple[int, Json]:
        if COLLECTIONS.fullmatch(call.resource):
            objects = self.objects.setdefault((call.provider, call.resource), {})
            if call.method == "GET":
                return 200, {
                    call.resource.split("/")[-1] if call.provider != "openai" else "data": list(objects.values())
                }
            name = call.json().get("id") or f"obj{next(self.numbers)}x"
            if call.provider == "bedrock":
                objects[name] = {"thingArn": f"arn:aws:bedrock:us-east-1:1:thing/{name}"}
            elif call.resource == "/cachedContents":
                objects[name] = {"name": f"cachedContents/{name}", "usageMetadata": {"totalTokenCount": 10_000}}
            else:
                objects[name] = {"id": name}
            return 200, objects[name]

        for (vendor, collection), objects in self.objects.items():
            name, _, below = call.resource.removeprefix(f"{collection}/").partition("/")
            if vendor == call.provider and name in objects:
                return 200, objects.pop(name) if call.method == "DELETE" and not below else objects[name]
        return 404, {"error": {"message": "There is no such object."}}


def send_text(connection: Connection, text: str, kind: str = "plain") -> None:
    connection.send(f"HTTP/1.1 200 OK\r\ncontent-type: text/{kind}\r\ncontent-length: {len(text)}\r\n\r\n{text}")


@dataclass
class Team:
    node: ProviderlessNode
    path: str
    key: str

    def call(self, method: str, path: str, body: Json | None = None, **headers: str) -> Response:
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        return request(self.node.proxy, method, path, body, {"authorization": f"Bearer {self.key}"} | named)

    def rows(self, count: int) -> list[Json]:
        """Its rows of the request log, the oldest first."""
        until(lambda: len(usage_rows(self.node, self.path)) == count, "all requests are logged", 30)
        return list(reversed(usage_rows(self.node, self.path)))

    def total(self) -> Json:
        return dict(json.loads(self.node.ctl("usage", "summary", "--user-path", self.path).stdout)["total"])


@dataclass
class Gateway:
    node: ProviderlessNode
    vendor: AnyVendor
    teams: int = 0

    def team(self, *budget: str, **key: Any) -> Team:
        """`budget`: flags of `budgets set`; `key`: fields of its API key."""
        self.teams += 1
        path = f"/team{self.teams}"
        if budget:
            self.node.ctl("budgets", "set", path, *budget)
        made = admin(self.node, "POST", "auth-keys?wait=all", {"name": path[1:], "user_path": path, **key})
        return Team(self.node, path, made["value"])

    def events(self, text: str) -> list[Json]:
        raised = admin(self.node, "GET", "events?page_size=1000")["events"]
        return [event for event in raised if text in event["message"]]


@contextmanager
def gateway() -> Iterator[Gateway]:
    vendor = AnyVendor()
    url = vendor.url
    node = ProviderlessNode(
        f"""
[providers.openai]
type = "openai"
base_url = "{url}/openai/v1"
api_key = "k"
models = ["gpt-4o", "gpt-4o-mini-tts", "omni-moderation-latest", "sora-2", "sora-next", "whisper-1"]
[providers.gemini]
type = "gemini"
base_url = "{url}/gemini"
api_key = "k"
models = ["gemini-2.5-flash", "gemini-embedding-001", "lyria-3.5", "veo-3.1-generate-preview", "veo-next"]
[providers.bedrock]
type = "bedrock"
base_url = "{url}/bedrock"
region = "us-east-1"
api_key = "k"
"""
    )
    try:
        node.start()
        credentials = [{"api_key": "first"}, {"api_key": "second"}]
        anthropic = {"base_url": f"{url}/anthropic", "credentials": credentials, "models": ["claude-sonnet-4-6"]}
        admin(node, "PUT", "providers/anthropic?wait=all", {"type": "anthropic"} | anthropic)
        yield Gateway(node, vendor)
    finally:
        node.stop()
        vendor.stop()
