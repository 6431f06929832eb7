"""Every path that the official SDKs know, and what passes on the way: bodies, headers, ids."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType

import anthropic
import openai
import pytest
from support.node import Node, request
from support.upstream import Connection, Scripted

# What a key of the gateway must not reach is the administration of the account. What is a call by voice is not served.
NOT_SERVED = re.compile(
    r"/(v1/)?(organizations?|projects|safety|compliance|tunnels|webhook_[a-z_]+|realtime|live|models)([/?]|$)"
)
CALL = re.compile(
    r"self\._(get|post|put|patch|delete|get_api_list)\("
    r"\s*(?:path_template\(\s*)?f?\"(/[^\"]*)\"([^\n]*\n){0,14}"
)

NO_SUCH_LIST = ("GET", "/chat/completions")  # of stored answers; each of them can be read by its id

Rig = tuple[Node, dict[str, Scripted], str]


def answers(c: Connection, head: str, body: bytes) -> bool:
    method, path, _ = head.split("\r\n")[0].split(" ")
    if "archived" in path:
        c.answer('{"error":{"message":"no such file"}}', 404)
        return True
    c.answer(json.dumps({"id": "id-1", "object": "thing", "method": method, "path": path, "text": "heard"}))
    return True


def cut_off(c: Connection, head: str, body: bytes) -> bool:
    """A header that belongs to the connection, and one that does not."""
    c.answer("{}", headers="connection: x-hop\r\nx-hop: 1\r\nx-kept: 2\r\nrequest-id: req_9\r\n")
    return True


def archive(c: Connection, head: str, body: bytes) -> bool:
    c.answer('{"id":"archived-1","object":"file","bytes":2,"filename":"a","purpose":"batch","created_at":1}')
    return True


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    behaviours = {"default": answers, "m": answers, "cut_off": cut_off}
    up = {"one": Scripted(behaviours), "claude": Scripted(behaviours), "past": Scripted({"default": archive})}
    claude = up["claude"].toml("claude", kind="anthropic", base="")
    node = Node(up["one"].toml("one") + claude + up["past"].toml("past"))
    try:
        yield node.start(), up, node.create_key("sdk", "--providers", "one,claude")[1]
    finally:
        node.stop()
        for provider in up.values():
            provider.stop()


def calls_of(sdk: ModuleType) -> list[tuple[str, str]]:
    """(method, path) of every request that the SDK can send."""
    found = set()
    for file in Path(str(sdk.__file__)).parent.joinpath("resources").rglob("*.py"):
        for call in CALL.finditer(file.read_text()):
            method = "GET" if call[1] == "get_api_list" else call[1].upper()
            if call[1] == "get_api_list" and 'method="post"' in call[0]:
                method = "POST"
            if not NOT_SERVED.search(call[2]) and (method, call[2]) != NO_SUCH_LIST:
                found.add((method, re.sub(r"\{[^}]*\}", "id-1", call[2])))
    return sorted(found)


@pytest.mark.parametrize("sdk,base", [(openai, "/v1"), (anthropic, "")])
def test_every_path_of_the_sdks_reaches_its_provider(rig: Rig, sdk: ModuleType, base: str) -> None:
    node, _, key = rig
    headers = {"x-api-key": key} | ({"anthropic-version": "2023-06-01"} if sdk is anthropic else {})
    calls = calls_of(sdk)
    assert len(calls) > 20
    wrong = []
    for method, path in calls:
        body = {"model": "m", "messages": []} if method in ("POST", "PUT", "PATCH") else None
        answer = request(node.proxy, method, base + path, body, headers)
        said = answer.json()
        if (answer.status, said.get("method"), said.get("path")) != (200, method, "/v1" + path.removeprefix("/v1")):
            wrong.append((method, path, answer.status, answer.body[:200]))
    assert not wrong, "\n".join(map(str, wrong))


def test_forms_and_missing_models_reach_the_provider_as_the_sdk_sent_them(rig: Rig) -> None:
    node, up, key = rig
    client = openai.OpenAI(base_url=f"{node.url}/v1", api_key=key, max_retries=0, timeout=30)
    before = up["one"].seen()
    assert client.audio.transcriptions.create(model="m", file=("a.wav", b"RIFF" * 50_000)).text == "heard"
    assert client.audio.translations.create(model="m", file=("a.wav", b"RIFF")).text == "heard"
    client.images.edit(image=("a.png", b"\x89PNG\r\n--"), prompt="a hat")
    client.images.generate(prompt="a hat")
    client.moderations.create(input="x")
    paths = [head.split(" ")[1] for head in up["one"].heads[before:]]
    assert paths == [
        "/v1/audio/transcriptions",
        "/v1/audio/translations",
        "/v1/images/edits",
        "/v1/images/generations",
        "/v1/moderations",
    ]
    assert "content-type: multipart/form-data; boundary=" in up["one"].heads[before].lower()


def test_an_id_leads_to_the_provider_that_gave_it(rig: Rig) -> None:
    node, up, _ = rig
    _, key = node.create_key("archive", "--providers", "one,past")
    client = openai.OpenAI(base_url=f"{node.url}/v1", api_key=key, max_retries=0, timeout=30)
    before = up["one"].seen(), up["past"].seen()
    assert client.files.retrieve("archived-1").id == "archived-1"
    assert (up["one"].seen(), up["past"].seen()) == (before[0] + 1, before[1] + 1)


def test_headers_pass_in_both_directions_except_those_of_one_connection(rig: Rig) -> None:
    node, up, key = rig
    sent = {
        "X-Goog-Upload-Protocol": "resumable",
        "x-grok-conv-id": "c1",
        "X-Client-Request-Id": "r1",
        "OpenAI-Organization": "org-of-the-client",
        "OpenAI-Project": "project-of-the-client",
        "authorization": f"Bearer {key}",
    }
    body = {"model": "one/cut_off", "messages": []}
    answer = request(node.proxy, "POST", "/v1/chat/completions", body, sent)
    got = up["one"].heads[-1].lower().split("\r\n")
    assert "x-client-request-id: r1" in got
    assert not {"x-goog-upload-protocol: resumable", "x-grok-conv-id: c1"} & set(got), "they are for other vendors"
    assert not [line for line in got if "of-the-client" in line or key.lower() in line]
    assert "x-hop" not in answer.headers
    assert answer.headers["x-kept"] == "2"


def test_anthropic_s_client_finds_the_request_id_where_it_looks(rig: Rig) -> None:
    node, _, key = rig
    client = anthropic.Anthropic(base_url=node.url, api_key=key, max_retries=0, timeout=30)
    raw = client.messages.with_raw_response.create(
        model="claude/cut_off", max_tokens=9, messages=[{"role": "user", "content": "x"}]
    )
    assert raw.headers["request-id"] == raw.headers["x-request-id"]
    assert raw.headers["x-upstream-request-id"] == "req_9"
