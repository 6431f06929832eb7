"""Requests that real providers reject unless they are adapted, sent to the strict providers of polyglot.py."""

import json
from collections.abc import Iterator

import pytest
import yaml
from support import replay, strict
from support.node import Node, until
from support.outcomes import outcome_of
from support.polyglot import ALL_MODELS, SIGNATURE, Polyglot, Said, chat_events, messages_whole

MARK = {"cache_control": {"type": "ephemeral"}}
UNION = {"anyOf": [{"type": "object", "properties": {"city": {"$ref": "#/definitions/name"}}}, {"type": "object"}]}
SCHEMA = {**UNION, "definitions": {"name": {"type": "string"}}}
CALL = {"id": "functions.f:0", "type": "function", "function": {"name": "f", "arguments": "{}"}}
USE = {"type": "tool_use", "id": "toolu_01", "name": "f", "input": {}}
TEXT = {"type": "text", "text": "go on", **MARK}
REQUESTS = {
    "Claude Code": (
        "messages",
        {
            "max_tokens": 32000,
            "system": [TEXT, TEXT],
            "tools": [{"name": "f", "input_schema": SCHEMA, **MARK}],
            "thinking": {"type": "enabled", "budget_tokens": 31999},
            "metadata": {"user_id": json.dumps({"device": "x" * 80})},
            "messages": [
                {"role": "user", "content": [TEXT]},
                {"role": "assistant", "content": [{"type": "thinking", "thinking": "Hm", "signature": ""}, USE]},
                {"role": "user", "content": [{"type": "tool_result", "tool_use_id": "toolu_01", "content": "1"}, TEXT]},
            ],
        },
    ),
    "no reasoning": (
        "messages",
        {
            "max_tokens": 1,
            "thinking": {"type": "disabled"},
            "stop_sequences": ["\n", "END"],
            "temperature": 0.2,
            "top_p": 1,
            "top_k": 900,
            "messages": [{"role": "user", "content": "hi"}],
        },
    ),
    "Codex": (
        "responses",
        {
            "instructions": "Be brief.",
            "input": [{"role": role, "content": "hi"} for role in ("developer", "user", "developer", "user")],
            "reasoning": {"effort": "xhigh"},
            "text": {"verbosity": "low", "format": {"type": "json_object"}},
            "prompt_cache_key": "k",
            "store": False,
        },
    ),
    "repeated ids": (
        "chat",
        {
            "user": "ann@example.com",
            "tools": [{"type": "function", "function": {"name": "f", "parameters": SCHEMA, "strict": True}}],
            "messages": [
                {"role": "user", "content": "hi"},
                *[
                    {"role": "assistant", "tool_calls": [CALL]},
                    {"role": "tool", "tool_call_id": CALL["id"], "content": ""},
                ]
                * 2,
            ],
        },
    ),
}
# A provider of the client's own protocol gets the request unchanged.
RELAYS = {
    "messages": {"anthropic"},
    "responses": {"openai", "azure", "groq", "xai", "openrouter"},
    "chat": {"openai", "together", "deepseek", "groq", "mistral", "xai", "openrouter"},
}


@pytest.fixture(scope="module")
def providers() -> Iterator[Polyglot]:
    mock = Polyglot()
    yield mock
    mock.stop()


@pytest.fixture(scope="module")
def gateway(providers: Polyglot) -> Iterator[tuple[Node, str]]:
    node = Node(providers.toml(f"{providers.host}:{providers.port}", first_byte="60s"))
    try:
        yield node.start(), node.create_key()[1]
    finally:
        node.stop()


def send(gateway, protocol, provider, body, stream=False):
    return replay.send(*gateway, protocol, f"{provider}/{ALL_MODELS[provider][2]}", body, stream)


@pytest.mark.parametrize("name", REQUESTS)
def test_every_provider_accepts_the_translated_request(gateway, providers, name, monkeypatch):
    monkeypatch.setattr(providers, "respond", None)
    protocol, body = REQUESTS[name]
    for provider, (kind, _, _) in ALL_MODELS.items():
        if kind not in RELAYS[protocol] or (provider, protocol) in (("qwen", "responses"), ("responses", "chat")):
            response = send(gateway, protocol, provider, body)
            assert response.status == 200, (provider, response.body)


@pytest.mark.parametrize(("name", "provider"), (("Claude Code", "messages"), ("repeated ids", "gpt-4o")))
def test_the_same_request_is_rejected_if_it_is_relayed(gateway, name, provider):
    protocol, body = REQUESTS[name]
    response = send(gateway, protocol, provider, body)
    assert response.status == 400 and b"[strict: " in response.body


@pytest.mark.parametrize("provider", ("mistral", "groq", "deepseek", "o3"))
def test_a_chat_client_continues_another_vendors_conversation(gateway, providers, provider, monkeypatch):
    monkeypatch.setattr(providers, "respond", None)
    thought = {} if provider == "deepseek" else {"reasoning_content": "Hm"}
    turn = [{"role": "assistant", "tool_calls": [CALL], **thought}, {"role": "tool", "tool_call_id": CALL["id"]}]
    hi = replay.HELLO["chat"]["messages"]
    body = {"messages": [*hi, turn[0], turn[1] | {"content": "1"}, *hi], "stop": ["END"]}
    for stream in (False, True):
        response = send(gateway, "chat", provider, body, stream)
        assert response.status == 200, response.body
        dropped = {"deepseek": None, "o3": "messages.reasoning_content, stop"}.get(
            provider, "messages.reasoning_content"
        )
        assert response.headers.get("x-aurora-dropped") == dropped


def test_a_responses_object_repeats_the_request_but_not_the_prompt_of_a_guardrail(gateway):
    node, _ = gateway
    tool = {"type": "function", "name": "f", "parameters": {"type": "object"}}
    body = {"input": "hi", "instructions": "Be brief.", "metadata": {"a": "b"}, "tools": [tool], "store": True}
    own = send(gateway, "responses", "messages", body).json()
    assert (own["instructions"], own["metadata"]) == ("Be brief.", {"a": "b"})
    assert own["tools"] == [tool | {"description": None, "strict": False}]

    guardrail = {"type": "system_prompt", "user_path": "/guarded", "config": {"text": "A secret.", "mode": "prepend"}}
    admin = {"authorization": f"Bearer {node.token}"}
    stored = node.request(node.rest, "PUT", "/admin/api/v1/guardrails/secret", guardrail, admin)
    assert stored.status < 300, stored.body
    guarded = send((node, node.create_key("guarded", "--user-path", "/guarded")[1]), "responses", "messages", body)
    assert guarded.json()["instructions"] is None and b"A secret." not in guarded.body


def test_every_rule_names_its_source():
    assert all(rule.source and rule.message for rule in strict.RULES)


@pytest.mark.parametrize("stream", (False, True))
def test_a_messages_client_uses_tools_and_encrypted_reasoning_through_responses(gateway, providers, stream):
    body = {
        **replay.HELLO["messages"],
        "tools": [{"name": "f"}],
        "thinking": {"type": "enabled", "budget_tokens": 2048},
    }
    content = send(gateway, "messages", "gpt-5-6", body).json()["content"]
    results = [{"type": "tool_result", "tool_use_id": b["id"], "content": "warm"} for b in content if "id" in b]
    body["messages"] = [
        *body["messages"],
        {"role": "assistant", "content": content},
        {"role": "user", "content": results},
    ]
    response = send(gateway, "messages", "gpt-5-6", body, stream)
    assert outcome_of("messages", response.status, response.body).text == "It is warm and warm"
    assert (providers.paths[-1], providers.asked[-1].thought) == ("/gpt-5-6/v1/responses", SIGNATURE)


@pytest.mark.parametrize(
    ("provider", "more", "path"),
    (
        ("gpt-5-6", {}, "/v1/chat/completions"),
        ("gpt-5-6", {"tools": REQUESTS["repeated ids"][1]["tools"]}, "/v1/responses"),
        (
            "gpt-5-6",
            {"tools": [{"type": "function", "function": {"name": "f", "parameters": {}}}], "reasoning_effort": "none"},
            "/v1/chat/completions",
        ),
        ("responses", {}, "/v1/responses"),
        ("azure", {}, "/openai/v1/responses"),
    ),
)
def test_a_chat_client_is_translated_only_where_chat_completions_would_reject_it(
    gateway, providers, provider, more, path
):
    assert send(gateway, "chat", provider, replay.HELLO["chat"] | more).status == 200
    assert providers.paths[-1] == f"/{provider}{path}"


@pytest.mark.parametrize("stream", (False, True))
def test_a_404_of_responses_falls_back_to_chat_completions(gateway, providers, stream):
    providers.calls.clear()
    response = send(gateway, "responses", "qwen", replay.HELLO["responses"], stream)
    assert outcome_of("responses", response.status, response.body).text == "hi"
    assert providers.paths[:-1] in ([], ["/qwen/v1/responses"])  # each event loop remembers the 404
    assert providers.paths[-1] == "/qwen/v1/chat/completions"


def test_a_404_for_a_stored_object_does_not_fall_back(gateway, providers):
    providers.calls.clear()
    assert send(gateway, "responses", "qwen", {"input": "hi", "previous_response_id": "resp_1"}).status == 404
    assert providers.paths == ["/qwen/v1/responses"]


def test_a_relayed_context_overflow_gets_the_code_that_clients_know(gateway):
    response = send(gateway, "chat", "qwen", {"messages": [{"role": "user", "content": "fail context"}]})
    error = response.json()["error"]
    assert (response.status, error["code"]) == (400, "context_length_exceeded")
    assert error["message"].endswith("the request exceeds the available context size")


def test_stored_overrides_of_a_provider_and_of_its_model_choose_the_api(gateway, providers):
    node, key = gateway

    def put(path, body):
        return node.request(node.rest, "PUT", f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {node.token}"})

    def path_of(model):
        response = replay.send(node, key, "responses", f"stored/{model}", replay.HELLO["responses"], False)
        return response.status == 200 and providers.paths[-1]

    provider = {"type": "openai", "base_url": f"http://{providers.host}:{providers.port}/gpt-4o/v1"}
    rejected = put("providers/stored", {**provider, "capability_overrides": ["api=soap"]})
    assert rejected.status == 400 and b"capability_overrides[0]" in rejected.body and b"both, chat" in rejected.body
    assert put("providers/stored", {**provider, "capability_overrides": ["api=chat"]}).status < 300
    until(lambda: path_of("a") == "/gpt-4o/v1/chat/completions", "the provider's override is in effect")
    assert put("models/stored/a", {"capability_overrides": ["api=responses"]}).status < 300
    until(lambda: path_of("a") == "/gpt-4o/v1/responses", "the model's override is in effect")


@pytest.mark.parametrize(
    ("protocol", "field"),
    (("messages", "mcp_servers"), ("gemini", "cachedContent"), ("converse", "guardrailConfig"), ("cohere", "logprobs")),
)
def test_a_rejection_names_the_field_in_every_error_format(gateway, protocol, field):
    response = send(gateway, protocol, "gpt-4o", {**replay.HELLO[protocol], field: "x"})
    assert response.status == 400 and f"{field}: ".encode() in response.body


def test_the_replay_command_compares_a_cassette_for_all_clients(tmp_path, capsys):
    said = Said("", "two calls", [("a", "f", {"n": 1}), ("b", "f", {"n": 2})])
    responses = {
        "https://api.groq.com/v1/chat/completions": {
            "body": {"string": "".join(f"data: {e}\n\n" for e in chat_events(said))}
        },
        "https://api.anthropic.com/v1/messages": {"parsed_body": messages_whole(said)},
    }
    interactions = [
        {
            "request": {"method": "POST", "uri": uri, "parsed_body": {}},
            "response": {"status": {"code": 200}, **response},
        }
        for uri, response in responses.items()
    ]
    (tmp_path / "cassette.yaml").write_text(yaml.dump({"interactions": interactions}))
    assert replay.report(replay.replay_responses(replay.recordings_in(tmp_path)))
    assert capsys.readouterr().out == "12 of 12 pass (100.00%)\n"
