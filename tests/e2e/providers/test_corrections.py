"""The provider decides what a model takes: the retry after a rejected parameter, and mismatches that are known."""

from collections.abc import Iterator

import pytest
from support import replay
from support.polyglot import Said
from support.released import admin
from support.vendors import Json, Rig, running

NO_TEMPERATURE = "Unsupported parameter: 'temperature' is not supported with this model."
NO_TOP_P = "Unsupported parameter: 'top_p' is not supported with this model."
OFF = {"thinking": {"type": "disabled"}}
LATER_SYSTEM = {"messages": [{"role": "user", "content": "hi"}, {"role": "system", "content": "Be brief."}]}


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    with running() as started:
        yield started


def sent(rig: Rig, name: str) -> list[object]:
    return [call.json().get(name) for call in rig.vendors.calls]


@pytest.mark.parametrize("stream", (False, True))
@pytest.mark.parametrize("model", ("openai/listed", "openai/gpt-9"))
def test_a_correction_is_remembered_for_its_key_target_and_value(rig: Rig, model: str, stream: bool) -> None:
    path, key = rig.key()
    body = {"temperature": 0.2, "stream": stream}
    rig.vendors.errors = [NO_TEMPERATURE]
    for temperatures in ([0.2, None], *[[None]] * 8):  # Each connection may reach another event loop.
        response = rig.send(key, "chat", model, body)
        assert (response.status, response.headers["x-aurora-dropped"]) == (200, "temperature")
        assert sent(rig, "temperature") == temperatures
    assert sorted((row["attempts"], row["input_tokens"]) for row in rig.rows(path, 9)) == [(1, 7)] * 8 + [(2, 7)]

    for other_key, other_model, value in ((rig.key()[1], model, 0.2), (key, "openai/other", 0.2), (key, model, 0.3)):
        rig.send(other_key, "chat", other_model, {"temperature": value})
        assert sent(rig, "temperature")[0] == value


def test_there_is_one_retry_and_its_failure_teaches_nothing(rig: Rig) -> None:
    _, key = rig.key()
    body = {"temperature": 0.2, "top_p": 0.5}
    rig.vendors.errors = [NO_TEMPERATURE, NO_TOP_P]
    assert rig.send(key, "chat", "openai/listed", body).json()["error"]["message"] == NO_TOP_P
    assert sent(rig, "temperature") == [0.2, None]
    assert rig.send(key, "chat", "openai/listed", body).status == 200 and sent(rig, "temperature") == [0.2]


def test_a_new_model_that_rejects_several_parameters_like_its_family_is_always_served(rig: Rig) -> None:
    _, key = rig.key()
    rig.vendors.behaves_as["gpt-8"] = "gpt-5"
    large = [{"role": "user", "content": "word " * 50_000}]  # It is corrected off the event loop.
    body = {"max_tokens": 9, "temperature": 0.2, "top_p": 0.5, "stop": ["END"], "messages": large}
    for _ in range(5):
        response = rig.send(key, "chat", "openai/gpt-8", body)
        assert response.status == 200, response.body
    assert sent(rig, "max_completion_tokens") == [9]


def test_adapt_relayed_false_relays_the_error(rig: Rig) -> None:
    rig.vendors.errors = [NO_TEMPERATURE]
    assert rig.send(rig.key()[1], "chat", "verbatim/listed", {"temperature": 0.2}).status == 400
    assert sent(rig, "temperature") == [0.2]


def test_a_fallback_gets_the_request_without_the_corrections_of_another_target(rig: Rig) -> None:
    alias = rig.alias("retried/listed", "ollama/listed")
    rig.vendors.errors = [NO_TEMPERATURE, "Your credit balance is too low to access the API."]
    response = rig.send(rig.key()[1], "chat", alias, {"temperature": 0.2})
    assert response.status == 200 and sent(rig, "temperature") == [0.2, None, 0.2]


def test_a_default_of_the_target_is_corrected_too(rig: Rig) -> None:
    target = {"model": "openai/listed", "reasoning_effort": "minimal"}
    admin(rig.node, "PUT", "aliases/terse?wait=all", {"targets": [target]})
    rig.vendors.errors = ["'reasoning_effort' does not support 'minimal'. Supported values are: 'low' and 'high'."]
    assert rig.send(rig.key()[1], "chat", "terse").status == 200
    assert sent(rig, "reasoning_effort") == ["minimal", "low"]


@pytest.mark.parametrize(
    ("protocol", "model", "body", "dropped"),
    (
        ("messages", "anthropic/claude-sonnet-5-5", OFF, "thinking"),
        ("messages", "vertex/claude-sonnet-5-5", OFF, "thinking"),
        ("messages", "anthropic/claude-opus-5-6", OFF, "thinking"),
        ("messages", "anthropic/claude-sonnet-5", {"thinking": {"type": "between_tools"}}, "thinking"),
        ("messages", "anthropic/claude-sonnet-4-6", LATER_SYSTEM, "messages.role"),
        ("converse", "bedrock/us.openai.gpt-6-sol", {"inferenceConfig": {"topP": 0.5}}, "inferenceConfig.topP"),
        ("chat", "bedrock/us.openai.gpt-6-sol", {"temperature": 0.2}, "temperature"),
    ),
)
def test_a_known_mismatch_is_served_by_name_and_needs_no_retry_by_alias(
    rig: Rig, protocol: str, model: str, body: Json, dropped: str
) -> None:
    bodies = []
    for name in (model, rig.alias(model)):
        response = rig.send(rig.key()[1], protocol, name, body)
        assert (response.status, response.headers.get("x-aurora-dropped")) == (200, dropped), response.body
        bodies.append(rig.vendors.calls[-1].json())
    assert len(rig.vendors.calls) == 1 and bodies[0] == bodies[1]


def test_a_translated_request_for_a_new_model_is_corrected_too(rig: Rig) -> None:
    rig.vendors.behaves_as["claude-haiku-9"] = "claude-sonnet-5-5"
    assert rig.send(rig.key()[1], "chat", "anthropic/claude-haiku-9", {"reasoning_effort": "none"}).status == 200
    assert sent(rig, "thinking") == [{"type": "disabled"}, {"type": "between_tools"}]


def test_a_thinking_level_that_gemini_rejects_becomes_the_nearest(rig: Rig) -> None:
    body = {"generationConfig": {"thinkingConfig": {"thinkingLevel": "MINIMAL"}}}
    assert rig.send(rig.key()[1], "gemini", "gemini/gemini-3.8-flash", body).status == 200
    assert sent(rig, "generationConfig")[1] == {"thinkingConfig": {"thinkingLevel": "low"}}


def test_vertex_gets_unknown_betas_until_it_rejects_them(rig: Rig) -> None:
    betas = ["task-budgets-2026-03-13", "new-2027-01-01"]
    headers = {"x-api-key": rig.key()[1], "anthropic-beta": ",".join(betas)}
    config = {"task_budget": {"type": "tokens", "total": 20000}}
    body = replay.HELLO["messages"] | {"model": "vertex/claude-opus-5-5", "output_config": config}
    rig.vendors.calls.clear()
    rig.vendors.errors = ["Unexpected value(s) `new-2027-01-01` for the `anthropic-beta` header."]
    for _ in range(2):
        response = rig.node.request(rig.node.proxy, "POST", "/v1/messages", body, headers)
        assert (response.status, response.headers["x-aurora-dropped"]) == (200, "anthropic-beta.new-2027-01-01")
    assert [call.betas for call in rig.vendors.calls] == [betas, betas[:1], betas[:1]]
    assert sent(rig, "output_config") == [config] * 3


def test_ollama_gets_the_token_limit_under_the_name_that_it_reads(rig: Rig) -> None:
    assert rig.send(rig.key()[1], "chat", "ollama/listed", {"max_completion_tokens": 9}).status == 200
    assert (sent(rig, "max_tokens"), sent(rig, "max_completion_tokens")) == ([9], [None])


@pytest.mark.parametrize(
    ("provider", "errors"), (("ollama", []), ("openai", ["tools[0].type: unknown variant `namespace`"]))
)
def test_a_server_without_namespaces_gets_plain_functions(
    rig: Rig, provider: str, errors: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def call_the_tool(_: object) -> Said:
        return Said("", "", [("a", rig.vendors.calls[-1].json()["tools"][0]["function"]["name"], {})])

    _, key = rig.key()
    function = {"type": "function", "name": "find", "parameters": {"type": "object"}}
    tools = [{"type": "namespace", "name": "mcp__docs", "description": "Docs", "tools": [function]}]
    rig.vendors.errors = list(errors)
    with monkeypatch.context() as patch:
        patch.setattr(rig.vendors, "respond", call_the_tool)
        call = rig.send(key, "responses", f"{provider}/listed", {"tools": tools}).json()["output"][-1]
    assert (call["namespace"], call["name"]) == ("mcp__docs", "find")

    rig.send(key, "responses", f"{provider}/listed", {"tools": [function]})
    assert [call.protocol for call in rig.vendors.calls] == ["responses"]
