"""Replays recorded provider traffic through a node. FOLDER is searched for the YAML cassettes of VCR.py and VCR.

  replay.py responses FOLDER   each recorded response goes to clients of all six protocols, which must read the same
                               text, tool calls, images, stop reason and usage
  replay.py requests FOLDER    each recorded request is translated for each provider of polyglot.py, which must take it
  replay.py rejected FOLDER    the same, but it groups the requests that the gateway rejects by cause
  replay.py rules FOLDER       the rules of strict/ must accept what the real providers accepted
  replay.py guarded FOLDER     the recommended guardrails, with `files: allow`, must let each successful exchange pass
  replay.py documents FOLDER   prints each recorded JSON body and event as a line, and checks nothing

It prints the differences by kind, and exits with 1 if less than 99.5 % pass (guarded: 99.7 %). No file URL is fetched.
"""

import argparse
import base64
import gzip
import json
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import yaml

from support import strict
from support.node import Node, Response
from support.outcomes import TOOL_STOPS, outcome_of
from support.polyglot import ALL_MODELS, Polyglot
from support.recommended import GUARDRAILS
from support.released import admin
from support.upstream import Call, Connection, Mock

PASS_MIN = 0.995
GUARDED_PASS_MIN = 0.997
URLS = {
    "chat": r"/chat/completions$",
    "responses": r"/responses$",
    "messages": r"/v1/messages$",
    "gemini": r"/models/([^/:]+):(?:streamG|g)enerateContent$",
    "converse": r"/model/(.+)/converse(?:-stream)?$",
    "cohere": r"/v2/chat$",
}
VENDORS = ("openrouter", "azure", "groq", "mistral", "deepseek", "anthropic", "cohere", "openai")
# For each protocol, a provider that speaks nothing else.
PROVIDERS = {
    "chat": 'type = "openai"\ncapability_overrides = ["api=chat"]',
    "responses": 'type = "openai"\ncapability_overrides = ["api=responses"]',
    "messages": 'type = "anthropic"',
    "gemini": 'type = "gemini"',
    "converse": 'type = "bedrock"\nregion = "eu-west-1"\ncapability_overrides = ["native_api=none"]',
    "cohere": 'type = "cohere"',
}
HELLO: dict[str, dict[str, Any]] = {
    "chat": {"messages": [{"role": "user", "content": "hi"}]},
    "responses": {"input": "hi", "store": False},
    "messages": {"messages": [{"role": "user", "content": "hi"}], "max_tokens": 99},
    "gemini": {"contents": [{"parts": [{"text": "hi"}]}]},
    "converse": {"messages": [{"role": "user", "content": [{"text": "hi"}]}]},
    "cohere": {"messages": [{"role": "user", "content": "hi"}]},
}
# The name of a case, and how it differs; "" = it passes, None = it does not count.
Result = tuple[str, str | None]


@dataclass
class Recording:
    name: str
    request: strict.Request
    status: int
    response: bytes

    @property
    def stream(self) -> bool:
        return self.status < 300 and not self.response.lstrip().startswith(b"{")


def body_of(holder: dict[str, Any]) -> bytes:
    if "parsed_body" in holder:
        return json.dumps(holder["parsed_body"], default=str).encode()
    body = holder.get("body") or holder.get("content") or b""
    if isinstance(body, dict):
        body = body.get("string") or base64.b64decode(body.get("base64_string", ""))
    data = body.encode() if isinstance(body, str) else bytes(body)
    return gzip.decompress(data) if data.startswith(b"\x1f\x8b") else data


def interactions_in(path: Path) -> list[Any]:
    """Ruby writes binary data with a tag of its own."""
    cassette = yaml.load(path.read_bytes().replace(b" !binary ", b" !!binary "), yaml.CSafeLoader)
    return cassette.get("interactions", cassette.get("http_interactions", [])) if isinstance(cassette, dict) else []


def recordings_in(folder: Path) -> Iterator[Recording]:
    for path in sorted(folder.rglob("*.y*ml")):
        for index, pair in enumerate(interactions_in(path)):
            url = pair.get("request", {}).get("uri", "").partition("?")[0]
            for protocol, form in URLS.items():
                if (match := re.search(form, url)) and pair["request"]["method"].upper() == "POST":
                    try:
                        body = json.loads(body_of(pair["request"]))
                    except ValueError:
                        body = {}  # edited by hand; its response still counts
                    model = unquote(match[1]) if match.groups() else body.get("model", "")
                    vendor = next((name for name in VENDORS if name in url.split("/")[2]), "other")
                    request = strict.Request(protocol, vendor, model, body)
                    response = pair["response"]
                    status = response.get("status_code") or response["status"]["code"]
                    yield Recording(f"{path.stem}#{index}", request, status, body_of(response))


def send(node: Node, key: str, protocol: str, model: str, body: dict[str, Any], stream: bool) -> Response:
    paths = {
        "gemini": f"/v1beta/models/{model}:{'streamGenerateContent?alt=sse' if stream else 'generateContent'}",
        "converse": f"/model/{model.replace('/', '%2F')}/converse{'-stream' if stream else ''}",
        "chat": "/v1/chat/completions",
        "cohere": "/v2/chat",
    }
    if protocol not in ("gemini", "converse"):
        body = {**body, "model": model, "stream": stream}
    if protocol == "chat":
        body["stream_options"] = (body.get("stream_options") or {}) | {"include_usage": True} if stream else None
    return node.request(node.proxy, "POST", paths.get(protocol, f"/v1/{protocol}"), body, {"x-api-key": key})


class Player(Mock):
    """Responds with `recording`, whatever it is sent."""

    recording: Recording

    def __init__(self) -> None:
        super().__init__()

    def handle(self, connection: Connection, call: Call) -> None:
        r = self.recording
        kind = "application/vnd.amazon.eventstream" if r.request.protocol == "converse" else "text/event-stream"
        headers = f"content-type: {kind if r.stream else 'application/json'}\r\ncontent-length: {len(r.response)}"
        connection.send(f"HTTP/1.1 {r.status} X\r\n{headers}\r\n\r\n".encode() + r.response)

    def toml(self) -> str:
        return "".join(
            f'[providers.{name}]\n{settings}\nbase_url = "http://{self.host}:{self.port}"\n'
            'api_key = "k"\nmodels = ["m"]\n'
            f'[providers.{name}.resilience]\nmax_retries = 0\nbreaker_failures = 0\ncooldown = "0s"\n'
            for name, settings in PROVIDERS.items()
        )


def difference(recording: Recording, client: str, response: Response) -> str:
    provider = recording.request.protocol
    recorded = outcome_of(provider, recording.status, recording.response)
    try:
        seen = outcome_of(client, response.status, response.body)
    except ValueError:
        return f"{provider}: invalid JSON"
    wanted, got = recorded.summary(), seen.summary()
    if wanted["stop"] != got["stop"]:
        return f"{provider}: stop reason {recorded.reason or recording.status} became {got['stop']}"
    faults = [name for name in wanted if wanted[name] != got[name]]
    if client != provider and got["stop"] == "end" and client not in ("responses", "gemini"):
        faults += ["tool stop reason"] * ((seen.reason.lower() in TOOL_STOPS) != bool(seen.calls))
    faults += ["overlapping blocks"] * (seen.overlap and client != provider)
    return f"{provider}: {', '.join(faults)}" if faults else ""


def replay_responses(recordings: Iterator[Recording]) -> Iterator[Result]:
    player = Player()
    node = Node(player.toml(), AURORA_SERVER_FETCH_FILES="none")
    try:
        key = node.start().create_key()[1]
        for recording in sorted(recordings, key=lambda r: r.status == 429):  # a 429 starts a cooldown
            player.recording = recording
            for client, body in HELLO.items():
                response = send(node, key, client, f"{recording.request.protocol}/m", body, recording.stream)
                yield f"{recording.name} to {client}", difference(recording, client, response)
    finally:
        node.stop()
        player.stop()


def send_everywhere(recordings: Iterator[Recording]) -> Iterator[tuple[Recording, str, str, Response]]:
    """With each provider's name and the path at which it was called; "" = it was not."""
    providers = Polyglot(respond=None)
    node = Node(providers.toml(f"{providers.host}:{providers.port}", "60s"), AURORA_SERVER_FETCH_FILES="none")
    try:
        key = node.start().create_key()[1]
        for recording in (r for r in recordings if r.status == 200 and r.request.body):
            client = recording.request.protocol
            for name, (_, _, model) in ALL_MODELS.items():
                providers.calls.clear()
                response = send(node, key, client, f"{name}/{model}", recording.request.body, False)
                yield recording, name, "".join(providers.paths[-1:]).partition("?")[0], response
    finally:
        node.stop()
        providers.stop()


def replay_requests(recordings: Iterator[Recording]) -> Iterator[Result]:
    """A request that the gateway relays, or rejects itself, does not count."""
    for recording, name, path, response in send_everywhere(recordings):
        translated = path and not re.search(URLS[recording.request.protocol], path)
        rule = re.search(r'"([A-Z`\'a-z][^"\[:{]*)[^"]*\[strict: ', response.body.decode())
        fault = "" if response.status == 200 else f"{name}: {rule[1] if rule else response.status}"
        yield f"{recording.name} to {name}", fault if translated else None


def find_rejected(recordings: Iterator[Recording]) -> Iterator[Result]:
    for recording, name, path, response in send_everywhere(recordings):
        message = "" if path else response.json().get("error", response.json())["message"]
        yield (
            f"{recording.name} to {name}",
            re.sub(r"^\S+: | cannot be translated[^.]*| An (operator|alias) .*", "", message),
        )


def replay_guarded(recordings: Iterator[Recording]) -> Iterator[Result]:
    """An exchange that also fails without guardrails does not count."""
    player = Player()
    node = Node(player.toml(), AURORA_SERVER_FETCH_FILES="none")
    try:
        node.start()
        for name, spec in GUARDRAILS.items():
            admin(node, "PUT", f"guardrails/{name}", {**spec, "files": "allow", "user_path": "/team/guarded"})
        # The guarded key goes first and lies below the other, so that both may use the objects of a recording.
        keys = [
            node.create_key(name, "--user-path", path)[1] for name, path in (("a", "/team/guarded"), ("b", "/team"))
        ]
        for recording in (r for r in recordings if r.status == 200 and r.request.body):
            player.recording, protocol, body = recording, recording.request.protocol, recording.request.body
            guarded, plain = (send(node, key, protocol, f"{protocol}/m", body, recording.stream) for key in keys)
            error = re.search(rb"Guardrail '[^\"]*", guarded.body)
            fault = error[0].decode() if error else "" if guarded.status == 200 else f"status {guarded.status}"
            yield recording.name, fault if plain.status == 200 else None
    finally:
        node.stop()
        player.stop()


def check_rules(recordings: Iterator[Recording]) -> Iterator[Result]:
    for recording in (r for r in recordings if r.status == 200 and r.request.body):
        yield recording.name, strict.problem_of(recording.request)


def print_documents(recordings: Iterator[Recording]) -> None:
    decoder = json.JSONDecoder()
    for recording in recordings:
        print(json.dumps(recording.request.body))
        text, end = recording.response.decode(errors="replace"), 0
        while (start := text.find("{", end)) >= 0:
            try:
                document, end = decoder.raw_decode(text, start)
                print(json.dumps(document))
            except ValueError:
                end = start + 1  # The brace is a byte of a binary frame.


def report(results: Iterator[Result], pass_min: float = PASS_MIN) -> bool:
    kinds: dict[str | None, list[str]] = defaultdict(list)
    for name, kind in results:
        kinds[kind].append(name)
    skipped, passed = len(kinds.pop(None, [])), len(kinds.pop("", []))
    for kind, names in sorted(kinds.items(), key=lambda row: -len(row[1])):
        print(f"{len(names):6}  {kind}  (such as {names[0]})")
    total = passed + sum(map(len, kinds.values()))
    print(f"{passed} of {total} pass ({passed / max(total, 1):.2%})" + (f"; {skipped} do not count" if skipped else ""))
    return total > 0 and passed >= pass_min * total


MODES = {"responses": replay_responses, "requests": replay_requests, "rules": check_rules, "guarded": replay_guarded}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("mode", choices=[*MODES, "rejected", "documents"])
    parser.add_argument("folder", type=Path)
    arguments = parser.parse_args()
    if arguments.mode == "documents":
        print_documents(recordings_in(arguments.folder))
        sys.exit(0)
    if arguments.mode == "rejected":
        sys.exit(0 if report(find_rejected(recordings_in(arguments.folder)), 0) else 1)
    bound = GUARDED_PASS_MIN if arguments.mode == "guarded" else PASS_MIN
    sys.exit(0 if report(MODES[arguments.mode](recordings_in(arguments.folder)), bound) else 1)
