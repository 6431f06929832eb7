"""Requests that a target would reject or misread as the client has sent them, but that the alias can serve."""

import json
from collections.abc import Iterator
from dataclasses import dataclass

import pytest
from support import replay
from support.node import Node, Response, until
from support.own_servers import CONTEXT, SERVERS, Json, OwnServers, limit_of, tokens_of
from support.released import admin
from support.upstream import Scripted

DATA = "AAAA"
IMAGE = {"type": "image_url", "image_url": {"url": f"data:image/png;base64,{DATA}"}}
AUDIO = {"type": "input_audio", "input_audio": {"data": DATA, "format": "wav"}}
VIDEO = {"type": "video_url", "video_url": {"url": f"data:video/mp4;base64,{DATA}"}}
PDF = {"type": "file", "file": {"filename": "a.pdf", "file_data": f"data:application/pdf;base64,{DATA}"}}
SOURCE = {"type": "base64", "media_type": "image/png", "data": DATA}
IMAGES: dict[str, Json] = {
    "chat": {"messages": [{"role": "user", "content": [IMAGE]}]},
    "cohere": {"messages": [{"role": "user", "content": [IMAGE]}]},
    "messages": {"messages": [{"role": "user", "content": [{"type": "image", "source": SOURCE}]}]},
    "responses": {
        "input": [{"role": "user", "content": [{"type": "input_image", "image_url": f"data:image/png;base64,{DATA}"}]}]
    },
    "gemini": {"contents": [{"parts": [{"inlineData": {"mimeType": "image/png", "data": DATA}}]}]},
    "converse": {"messages": [{"role": "user", "content": [{"image": {"format": "png", "source": {"bytes": DATA}}}]}]},
}


@dataclass
class Rig:
    node: Node
    servers: OwnServers
    key: str

    def send(self, protocol: str, model: str, more: Json, stream: bool = False, key: str = "") -> Response:
        """Afterwards `servers.calls` has only the calls for this request."""
        self.servers.calls.clear()
        return replay.send(self.node, key or self.key, protocol, model, replay.HELLO[protocol] | more, stream)

    def alias(self, name: str, *targets: str | Json, **more: object) -> str:
        listed = [({"model": one} if isinstance(one, str) else one) | {"order": i} for i, one in enumerate(targets)]
        admin(self.node, "PUT", f"aliases/{name}?wait=all", {"targets": listed, **more})
        return name

    def called(self) -> list[str]:
        return [call["model"] for call in self.servers.bodies]

    def limits(self) -> list[int]:
        return [limit_of(call) for call in self.servers.bodies]


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    servers = OwnServers()
    node = Node(OwnServers.toml(f"{servers.host}:{servers.port}"))
    try:
        node.start()
        admin(node, "PUT", "models/vllm/stored-text?wait=all", {"modalities": ["text"]})
        admin(node, "PUT", "models/vllm/text-vl-7b?wait=all", {"modalities": ["text"]})
        admin(node, "PUT", "models/vllm/sees?wait=all", {"modalities": ["text", "image"]})
        admin(node, "PUT", "models/ollama/listed?wait=all", {})
        yield Rig(node, servers, node.create_key()[1])
    finally:
        node.stop()
        servers.stop()


def long_request(protocol: str, tokens: int, limit: int) -> Json:
    text = "word" * tokens
    messages = [{"role": "user", "content": [{"text": text}] if protocol == "converse" else text}]
    requests: dict[str, Json] = {
        "responses": {"input": text, "max_output_tokens": limit},
        "gemini": {"contents": [{"parts": [{"text": text}]}], "generationConfig": {"maxOutputTokens": limit}},
        "converse": {"messages": messages, "inferenceConfig": {"maxTokens": limit}},
    }
    return requests.get(protocol, {"messages": messages, "max_tokens": limit})


@pytest.mark.parametrize("stream", (False, True))
@pytest.mark.parametrize("server", [name for name in SERVERS if name != "ollama"])
def test_a_prompt_that_fits_is_served_whatever_its_token_limit(rig: Rig, server: str, stream: bool) -> None:
    for limit in (32_000, 64_000):
        for protocol in replay.HELLO:
            response = rig.send(protocol, f"{server}/m", long_request(protocol, 20_000, limit), stream)
            assert response.status == 200 and b"accepted" in response.body, (protocol, limit, response.body)
            assert rig.limits()[-1] >= 4096


@pytest.mark.parametrize("server", ("vllm-8", "vllm-11", "tgi"))
def test_the_retry_has_the_room_that_the_error_states_and_the_next_request_its_own_limit(rig: Rig, server: str) -> None:
    response = rig.send("messages", f"{server}/m", long_request("messages", 20_000, 32_000))
    assert rig.limits() == [32_000, CONTEXT - tokens_of(rig.servers.bodies[0])]
    assert "max_" in response.headers["x-aurora-dropped"]
    assert rig.send("messages", f"{server}/m", {"max_tokens": 32_000}).status == 200 and rig.limits() == [32_000]


@pytest.mark.parametrize("stream", (False, True))
@pytest.mark.parametrize("server", SERVERS)
def test_without_enough_room_the_client_learns_that_its_prompt_is_too_long(rig: Rig, server: str, stream: bool) -> None:
    tokens = 41_000 if server in ("vllm", "ollama") else 37_000
    response = rig.send("messages", f"{server}/m", long_request("messages", tokens, 32_000), stream)
    assert response.status == 400 and response.json()["error"]["message"].startswith("prompt is too long")
    assert rig.limits() == ([32_000, 4096] if server == "vllm-17" else [32_000])


@pytest.mark.parametrize("stream", (False, True))
def test_only_a_prompt_that_does_not_fit_goes_to_the_fallback_for_long_prompts(rig: Rig, stream: bool) -> None:
    alias = rig.alias("roomy", "tgi/small", context_window_fallbacks=["vllm/large"])
    for tokens, called in ((20_000, ["small", "small"]), (37_000, ["small", "large"])):
        assert rig.send("chat", alias, long_request("chat", tokens, 32_000), stream).status == 200
        assert rig.called() == called


@pytest.mark.parametrize("protocol", IMAGES)
def test_an_image_skips_a_target_that_is_known_to_take_only_text(rig: Rig, protocol: str) -> None:
    alias = rig.alias("mixed", "vllm/stored-text", "vllm/sees")
    assert rig.send(protocol, alias, IMAGES[protocol]).status == 200 and rig.called() == ["sees"]
    assert rig.send(protocol, alias, {}).status == 200 and rig.called() == ["stored-text"]


@pytest.mark.parametrize(
    ("first", "part", "called"),
    (
        ("vllm/stored-text", PDF, ["other"]),
        ("vllm/stored-text", VIDEO, ["other"]),
        ("vllm/sees", AUDIO, ["other"]),
        ("vllm/sees", PDF, ["sees"]),  # Lists of modalities often leave documents out.
        ("vllm/text-vl-7b", IMAGE, ["other"]),  # The operator knows better than the name.
        ("tgi/gpt-3.5-turbo", IMAGE, ["other"]),  # The catalog knows it.
        ("vllm/unknown", IMAGE, ["unknown"]),
        ("vllm/unknown-text", IMAGE, ["unknown-text", "other"]),  # Its error says so.
    ),
)
def test_only_what_is_known_about_a_target_moves_a_request(rig: Rig, first: str, part: Json, called: list[str]) -> None:
    alias = rig.alias("media", first, "vllm/other")
    assert rig.send("chat", alias, {"messages": [{"role": "user", "content": [part]}]}).status == 200
    assert rig.called() == called


def test_the_input_of_a_tool_is_no_image(rig: Rig) -> None:
    call = {"type": "tool_use", "id": "a", "name": "export", "input": {"type": "image", "format": "pdf"}}
    result = {"type": "tool_result", "tool_use_id": "a", "content": "done"}
    turns = [("user", "Export it."), ("assistant", [call]), ("user", [result])]
    messages = [{"role": role, "content": content} for role, content in turns]
    assert (
        rig.send("messages", rig.alias("mixed", "vllm/stored-text", "vllm/sees"), {"messages": messages}).status == 200
    )
    assert rig.called() == ["stored-text"]


def test_the_provider_decides_if_no_target_is_known_to_see(rig: Rig) -> None:
    response = rig.send("chat", rig.alias("blind", "vllm/stored-text", "vllm/text-vl-7b"), IMAGES["chat"])
    assert response.status == 400 and "is not a multimodal model" in response.json()["error"]["message"]


@pytest.mark.parametrize("first", ("stored-text", "unknown-text"))
def test_an_image_stays_at_the_first_target_if_fallbacks_are_off(rig: Rig, first: str) -> None:
    admin(rig.node, "PUT", "workflows/%2F%23%2Falone?wait=all", {"features": {"fallback": False}})
    key = rig.node.create_key(first, "--user-path", "/alone")[1]
    assert rig.send("chat", rig.alias("strict", f"vllm/{first}", "vllm/sees"), IMAGES["chat"], key=key).status == 400
    assert rig.called() == [first]


def function_tools(count: int, **members: object) -> list[Json]:
    parameters = {"type": "object", "properties": {"path": {"type": "string", "default": None}}}
    return [
        {"type": "function", "function": {"name": f"f{i}", "parameters": parameters, **members}} for i in range(count)
    ]


@pytest.mark.parametrize("count", (1, 128))  # The error for 128 tools is longer than 16 KiB.
def test_nulls_are_omitted_where_they_are_rejected_and_only_the_first_request_is_retried(rig: Rig, count: int) -> None:
    body = {"tools": function_tools(count, strict=None)}
    for calls in (2, 1):
        assert rig.send("chat", f"sglang/m{count}", body).status == 200
        assert len(rig.servers.calls) == calls and rig.servers.bodies[-1]["tools"] == function_tools(count)
    assert rig.send("chat", "vllm/m", body).status == 200 and rig.servers.bodies[0]["tools"] == body["tools"]


def test_one_request_may_need_every_kind_of_correction(rig: Rig) -> None:
    body = long_request("chat", 20_000, 64_000) | {"tools": function_tools(1, strict=None)}
    assert rig.send("chat", "sglang/all", body).status == 200
    assert rig.limits() == [64_000, 64_000, CONTEXT, CONTEXT - tokens_of(rig.servers.bodies[-1]) - 1]


def test_a_target_does_not_get_the_fields_that_it_drops(rig: Rig) -> None:
    paths = ["parallel_tool_calls", "tools[*].function.strict", "top_k", "stop", "dimensions"]
    alias = rig.alias("lean", {"model": "vllm/sees", "drop_fields": paths, "extra_body": {"top_k": 5}})

    body = {"tools": function_tools(2, strict=True), "parallel_tool_calls": False, "top_k": 9, "seed": 1}
    response = rig.send("chat", alias, body, stream=True)
    (sent,) = rig.servers.bodies
    assert (sent["tools"], sent["top_k"], sent["seed"]) == (function_tools(2), 5, 1)
    assert "parallel_tool_calls" not in sent and sent["stream_options"] == {"include_usage": True}
    assert response.headers["x-aurora-dropped"] == "tools.function.strict, parallel_tool_calls, top_k"

    assert rig.send("messages", alias, {"stop_sequences": ["END"]}).headers["x-aurora-dropped"] == "stop"
    assert "stop" not in rig.servers.bodies[0]

    embed = {"model": alias, "input": "a", "dimensions": 2}
    assert rig.node.request(rig.node.proxy, "POST", "/v1/embeddings", embed, {"x-api-key": rig.key}).status == 200
    assert rig.servers.bodies[-1] == {"model": "sees", "input": "a", "top_k": 5}


def test_a_cached_response_is_not_used_after_the_dropped_fields_have_changed() -> None:
    servers = OwnServers()
    node = Node(OwnServers.toml(f"{servers.host}:{servers.port}"), AURORA_CACHE_MAX_BYTES="1MiB")
    try:
        cached = Rig(node.start(), servers, node.create_key()[1])
        body = {"temperature": 0, "seed": 1}
        alias = cached.alias("cached", {"model": "vllm/m", "drop_fields": ["top_k"]})
        until(lambda: cached.send("chat", alias, body).status == 200 and not servers.calls, "a cached response")

        cached.alias(alias, {"model": "vllm/m", "drop_fields": ["seed"]})
        assert cached.send("chat", alias, body).status == 200 and cached.called() == ["m"]
    finally:
        node.stop()
        servers.stop()


@pytest.mark.parametrize("path", ("model", "stream", "stream_options.include_usage", "tools[0].a", "a..b"))
def test_a_field_that_aurora_needs_cannot_be_dropped(rig: Rig, path: str) -> None:
    alias = {"targets": [{"model": "vllm/m", "drop_fields": ["seed", path]}]}
    headers = {"authorization": f"Bearer {rig.node.token}"}
    response = rig.node.request(rig.node.rest, "PUT", "/admin/api/v1/aliases/bad", alias, headers)
    assert response.status == 400 and "targets[0].drop_fields[1]" in response.body.decode(), response.body


@pytest.mark.parametrize(
    ("model", "switch"),
    (
        ("ollama/qwen3", {"reasoning_effort": "none"}),
        ("ollama/listed", {"reasoning_effort": "none"}),
        ("vllm/sees", {"chat_template_kwargs": {"enable_thinking": False, "thinking": False}}),
        ("sglang/qwen3", {"chat_template_kwargs": {"enable_thinking": False, "thinking": False}}),
    ),
)
def test_thinking_is_turned_off_in_the_way_that_the_server_reads(rig: Rig, model: str, switch: Json) -> None:
    off: Json = {"thinking": {"type": "disabled"}}
    requests = {
        "chat": off,
        "messages": off,
        "cohere": off,
        "responses": {"reasoning": {"effort": "none"}},
        "gemini": {"generationConfig": {"thinkingConfig": {"thinkingBudget": 0}}},
        "converse": {"additionalModelRequestFields": off},
    }
    for protocol, body in requests.items():
        response = rig.send(protocol, model, body)
        assert (response.status, response.headers.get("x-aurora-dropped")) == (200, None), protocol
        assert switch.items() <= rig.servers.bodies[0].items(), protocol
        rig.send(protocol, model, {})
        assert not switch.keys() & rig.servers.bodies[0].keys(), protocol


def test_a_server_that_rejects_the_switch_for_thinking_still_serves(request: pytest.FixtureRequest) -> None:
    def mistral(connection, _head, body):
        if b"chat_template_kwargs" in body:
            error = {"error": {"message": "chat_template is not supported for Mistral tokenizers.", "code": 400}}
            return connection.answer(json.dumps(error), 400) or True
        return connection.answer('{"choices": []}') or True

    request.addfinalizer((server := Scripted({"devstral-small": mistral, "own-name": mistral})).stop)
    request.addfinalizer((node := Node(server.toml(kind="vllm", retries=2))).stop)
    key = node.start().create_key()[1]
    for model in ("devstral-small", "own-name"):
        response = node.chat(key, f"up/{model}", thinking={"type": "disabled"})
        assert response.status == 200, response.body
    assert server.seen() == 3
