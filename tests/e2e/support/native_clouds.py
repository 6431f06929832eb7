"""Strict mocks of Bedrock, Vertex AI and Azure, and a node in front of them. The model is that of polyglot.py.

The paths, headers and members are those of Anthropic's and OpenAI's SDKs for each cloud.
"""

import base64
import functools
import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any
from urllib.parse import unquote

import pytest

from support import converse, polyglot, strict
from support.billed_cluster import ProviderlessNode, admin, new_key, usage_rows
from support.node import Response, request, until
from support.upstream import Call, Connection

Json = dict[str, Any]
FRAMES = "application/vnd.amazon.eventstream"
USAGE = {"input_tokens": 7, "output_tokens": 5, "cache_read_input_tokens": 1000, "cache_creation_input_tokens": 100}
ROUTES = {
    "invoke": r"/bedrock/model/([^/]+)/invoke(?:-with-response-stream)?",
    "count": r"/bedrock/model/([^/]+)/count-tokens",
    "converse": r"/bedrock/model/([^/]+)/converse(?:-stream)?",
    "chat": r"/(?:bedrock/openai/v1|azure/openai/deployments/[^/]+|openai/v1)/chat/completions",
    "responses": r"/bedrock/openai/v1/responses",
    "vertex": r"/vertex/v1/projects/p/locations/global/publishers/anthropic/models/(.+):(?:r|streamR)awPredict",
    "azure": r"/azure/anthropic/v1/messages(?:/count_tokens)?",
    "anthropic": r"/anthropic/v1/messages(?:/count_tokens)?",
}
MEMBERS = {"max_tokens", "messages", "system", "stop_sequences", "temperature", "top_p", "top_k", "tools"}
MEMBERS |= {"tool_choice", "thinking", "metadata", "output_config", "safeguards", "context_management", "compaction"}
BEDROCK_BETAS = (
    *("interleaved-thinking", "tool-search-tool", "per-turn-control", "thinking-", "effort", "context-"),
    *("mid-conversation", "compact", "computer-use", "dangerous-tool-use", "inline-tools"),
)


class CloudCall(Call):
    """Its route is "" if no cloud has its path."""

    def __init__(self, head: str) -> None:
        super().__init__(head)
        matches = ((name, match) for name, form in ROUTES.items() if (match := re.fullmatch(form, self.path)))
        self.route, self.match = next(matches, ("", None))
        self.status = 200

    def json(self) -> Json:
        """For Bedrock's counter, this is the request that it counts."""
        body = super().json()
        return json.loads(base64.b64decode(body["input"]["invokeModel"]["body"])) if self.route == "count" else body

    @property
    def model(self) -> str:
        return unquote(self.match[1]) if self.match.groups() else self.json()["model"]

    @property
    def version(self) -> str | None:
        in_header = self.route in ("azure", "anthropic")
        return self.headers.get("anthropic-version") if in_header else self.json().get("anthropic_version")

    @property
    def betas(self) -> list[str]:
        in_header = re.findall(r"[^, ]+", self.headers.get("anthropic-beta", ""))
        return list(self.json().get("anthropic_beta", [])) if self.route in ("invoke", "count") else in_header


def problem_of(call: CloudCall) -> str:
    """Why the cloud would return 400; "" if it would not."""
    body = call.json()
    if call.route in ("converse", "chat", "responses"):
        return str(strict.problem_of(strict.Request(call.route, "bedrock", call.model, body)) or "")

    bedrock = call.route in ("invoke", "count")
    if bedrock:
        own, first_version = {"anthropic_version", "anthropic_beta"}, "bedrock-2023-05-31"
    elif call.route == "vertex":
        own, first_version = {"anthropic_version", "stream"}, "vertex-2023-10-16"
    else:
        own, first_version = {"model", "stream", "cache_control"}, "2023-06-01"

    extra = set(body) - MEMBERS - own
    if "context_management" in body and not any(beta.startswith(("context-m", "compact")) for beta in call.betas):
        extra.add("context_management")
    problems = {
        "Invalid API version": call.version not in (first_version, "2026-10-21"),
        f"{min(extra, default='')}: Extra inputs are not permitted": bool(extra),
        "max_tokens: only a counter takes none": ("max_tokens" in body) == call.path.endswith("/count_tokens"),
        "invalid beta flag": bedrock and not all(beta.startswith(BEDROCK_BETAS) for beta in call.betas),
        "The provided Accept Type is invalid.": bedrock and call.headers.get("accept") != "application/json",
        "The provided model identifier is invalid.": call.route == "count" and call.model.startswith("us."),
    }
    of_model = strict.problem_of(strict.Request("messages", "anthropic", call.model, body))
    return next((text for text, found in problems.items() if found), str(of_model or ""))


def send_stream(connection: Connection, kind: str, data: bytes) -> None:
    """No chunk is a whole event."""
    connection.send(f"HTTP/1.1 200 OK\r\ncontent-type: {kind}\r\ntransfer-encoding: chunked\r\n\r\n")
    for at in range(0, len(data), 97):
        connection.send(b"%x\r\n%s\r\n" % (len(data[at : at + 97]), data[at : at + 97]))
    connection.send("0\r\n\r\n")


def claude_events(call: CloudCall, said: polyglot.Said) -> Iterator[bytes]:
    for event in map(json.loads, polyglot.messages_events(said)):
        if event["type"] == "message_start":
            event["message"] |= {"model": call.model, "usage": USAGE | {"output_tokens": 1}}
        if call.route != "invoke":
            yield b'event: ping\ndata: {"type":"ping"}\n\n'
            yield f"event: {event['type']}\ndata: {json.dumps(event)}\n\n".encode()
            continue
        if event["type"] == "message_stop":
            event["amazon-bedrock-invocationMetrics"] = {"inputTokenCount": 7, "outputTokenCount": 5}
        if event["type"] == "content_block_stop" and said.text == "fail later":
            yield converse.frame("throttlingException", {"message": "busy on purpose"}, exception=True)
            return
        yield converse.frame("chunk", {"bytes": base64.b64encode(json.dumps(event).encode()).decode(), "p": "abc"})


class NativeClouds(polyglot.Polyglot):  # type: ignore[misc]
    call_type = CloudCall

    def __init__(self, respond: Callable[[polyglot.Asked], polyglot.Said]) -> None:
        self.closed: dict[str, int] = {}  # the status with which a policy rejects a route
        super().__init__(respond=respond)
        signing = f"{converse.KEY_ID}:{converse.SECRET}:{converse.TOKEN}"
        bases = {
            "bedrock": "",
            "azure": "",
            "anthropic": "",
            "openai": "/v1",
            "vertex": "/v1/projects/p/locations/global",
        }
        self.node = ProviderlessNode(
            "".join(
                f'[providers.{kind}]\ntype = "{kind}"\nbase_url = "{self.url}/{kind}{base}"\n'
                f'region = "{converse.REGION}"\napi_key = "{signing if kind == "bedrock" else "a-key"}"\n'
                f"[providers.{kind}.resilience]\nmax_retries = 0\n"
                for kind, base in bases.items()
            )
        )

    def handle(self, connection: Connection, call: CloudCall) -> None:
        route, headers = call.route, call.headers
        if not route:
            connection.answer("{}", 404)
            return

        has_key = headers.get("x-api-key") == "a-key" or headers.get("authorization") == "Bearer a-key"
        has_key = has_key or (route == "chat" and headers.get("api-key") == "a-key")
        if route in self.closed or (not has_key and converse.signature_fault(call.head, call.body)):
            self.reject(connection, call, self.closed.get(route, 401), "not authorized to perform this action")
        elif problem := problem_of(call):
            self.reject(connection, call, 400, problem)
        elif route in ("converse", "chat", "responses"):
            self.serve_one(connection, route, call.path, call.json())
        else:
            self.serve_claude(connection, call)

    @staticmethod
    def reject(connection: Connection, call: CloudCall, status: int, message: str) -> None:
        call.status = status
        error = {"type": "error", "error": {"type": "invalid_request_error", "message": message}}
        connection.answer(json.dumps({"message": message} if call.path.startswith("/bedrock") else error), status)

    def serve_claude(self, connection: Connection, call: CloudCall) -> None:
        body = call.json()
        said = self.respond(polyglot.read_messages(body))
        if call.path.endswith("tokens"):
            connection.answer('{"inputTokens":42}' if call.route == "count" else '{"input_tokens":42}')
        elif said.text == "fail context":
            self.reject(connection, call, 400, "Input is too long for requested model.")
        elif body.get("stream") or call.path.endswith("-stream"):
            kind = FRAMES if call.route == "invoke" else "text/event-stream"
            send_stream(connection, kind, b"".join(claude_events(call, said)))
        else:
            connection.answer(json.dumps(polyglot.messages_whole(said) | {"model": call.model, "usage": USAGE}))

    def begin(self) -> None:
        """Opens all routes, and makes a key that has no history."""
        self.calls, self.closed, self.user_path = [], {}, f"/{os.urandom(4).hex()}"
        self.key = new_key(self.node, self.user_path)

    def alias(self, name: str, *targets: Json) -> None:
        admin(self.node, "PUT", f"aliases/{name}?wait=all", {"targets": targets})

    def post(self, path: str, body: Json, headers: dict[str, str] | None = None) -> Response:
        return request(self.node.proxy, "POST", path, body, {"x-api-key": self.key, **(headers or {})})

    def routes(self) -> list[str]:
        return [call.route for call in self.calls]

    def rows(self, count: int) -> list[Json]:
        until(lambda: len(usage_rows(self.node, self.user_path)) == count, f"{count} usage rows")
        return list(usage_rows(self.node, self.user_path))


@contextmanager
def native_clouds(
    respond: Callable[[polyglot.Asked], polyglot.Said] = polyglot.answer_to, settings: str = ""
) -> Iterator[NativeClouds]:
    clouds = NativeClouds(respond)
    clouds.node.toml += settings
    try:
        clouds.node.start()
        clouds.begin()
        yield clouds
    finally:
        clouds.node.stop()
        clouds.stop()


def without_network(test: Callable[..., None]) -> Callable[..., None]:
    """Runs a test in a network namespace with loopback alone, so that no SDK can reach a metadata service."""

    @functools.wraps(test)
    def run(*args: Any, **kwargs: Any) -> None:
        if os.environ.get("AURORA_E2E_ISOLATED"):
            test(*args, **kwargs)
            return
        unshare = ["unshare", "-n" if os.geteuid() == 0 else "-Urn", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        if subprocess.run([*unshare, "true"]).returncode:
            pytest.skip("no network namespace")
        name = os.environ["PYTEST_CURRENT_TEST"].rpartition(" ")[0].partition("::")[2]
        again = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", f"{test.__code__.co_filename}::{name}"]
        subprocess.run([*unshare, *again], env={**os.environ, "AURORA_E2E_ISOLATED": "1"}, check=True)

    return run
