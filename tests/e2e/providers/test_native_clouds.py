"""Claude and GPT on the native routes of the clouds, and Anthropic's clients in their cloud modes."""

import json
from collections.abc import Iterator
from typing import Any

import anthropic
import botocore.session
import openai
import pytest
from openai.providers.vertex import vertex as vertex_provider
from support.billed_cluster import admin, new_key
from support.native_clouds import Json, NativeClouds, native_clouds, without_network

CLAUDE, PROFILE = "claude-sonnet-4-5", "us.anthropic.claude-sonnet-4-5-20250929-v1:0"
BEDROCK, AZURE, GPT = f"bedrock/{PROFILE}", f"azure/{CLAUDE}", "bedrock/us.openai.gpt-5.6-sol"
COMPUTER = {"type": "computer_20250124", "name": "computer", "display_width_px": 8, "display_height_px": 8}
GUARDRAIL = {"guardrailIdentifier": "g1", "guardrailVersion": "2"}


def ask(model: str, text: str = "hello", **more: Any) -> Json:
    return {"model": model, "max_tokens": 50, "messages": [{"role": "user", "content": text}], **more}


@pytest.fixture(scope="module")
def running() -> Iterator[NativeClouds]:
    with native_clouds() as clouds:
        yield clouds


@pytest.fixture
def clouds(running: NativeClouds) -> NativeClouds:
    running.begin()
    return running


@pytest.mark.parametrize("stream", [False, True])
@pytest.mark.parametrize("model", [BEDROCK, AZURE])
def test_claude_gets_what_the_client_sent(clouds: NativeClouds, model: str, stream: bool) -> None:
    fields = {
        "safeguards": [{"type": "dangerous_tool_use"}],
        "context_management": {"edits": [{"type": "compact_20260112"}]},
        "tools": [COMPUTER, {"name": "late", "input_schema": {"type": "object"}, "defer_loading": True}],
    }
    betas = ["compact-2026-01-12", "computer-use-2025-01-24", "compact-2099-01-01"]
    headers = {"anthropic-beta": ",".join(betas), "accept": "text/event-stream"}
    response = clouds.post("/v1/messages", ask(model, stream=stream, **fields), headers)
    assert response.status == 200 and b"tool_use" in response.body, response.body
    assert (b"event: message_stop\n" in response.body) == stream

    (call,) = clouds.calls
    assert {name: call.json()[name] for name in fields} == fields and call.betas == betas
    (row,) = clouds.rows(1)
    at_list_price = 7 * 3000 + 5 * 15000 + 1000 * 300 + 100 * 3750
    assert int(row["cost_nano_usd"]) == round(at_list_price * (1.1 if model == BEDROCK else 1))


@pytest.mark.parametrize("model", [BEDROCK, AZURE])
def test_the_cloud_counts_tokens(clouds: NativeClouds, model: str) -> None:
    body = {"model": model, "messages": ask(model)["messages"], "tools": [COMPUTER]}
    assert clouds.post("/v1/messages/count_tokens", body).json() == {"input_tokens": 42}


@pytest.mark.parametrize("stream", [False, True])
@pytest.mark.parametrize(
    ("path", "model", "route"),
    [
        ("/v1/chat/completions", GPT, "chat"),
        ("/v1/responses", GPT, "responses"),
        ("/v1/messages", GPT, "responses"),
        ("/v1/chat/completions", "bedrock/openai.gpt-oss-120b-1:0", "converse"),
        ("/v1/responses", "bedrock/openai.gpt-oss-120b-1:0", "converse"),
        ("/v1/chat/completions", BEDROCK, "converse"),
        ("/v1/chat/completions", AZURE, "azure"),
        ("/v1/responses", AZURE, "azure"),
    ],
)
def test_model_and_client_select_the_route(
    clouds: NativeClouds, path: str, model: str, route: str, stream: bool
) -> None:
    body = {"model": model, "input": "hello"} if path == "/v1/responses" else ask(model)
    response = clouds.post(path, body | {"stream": stream})
    assert b"hello" in response.body and clouds.routes() == [route]
    if stream and route == "chat":
        assert clouds.calls[0].json()["stream_options"] == {"include_usage": True} and b"usage" not in response.body


@pytest.mark.parametrize(
    ("path", "model", "status", "routes"),
    [
        ("/v1/messages", BEDROCK + "a", 403, ["invoke", "converse"]),
        ("/v1/messages", BEDROCK + "b", 405, ["invoke", "converse"]),
        ("/v1/chat/completions", GPT + "-a", 404, ["chat", "converse"]),
        ("/v1/messages", AZURE + "-a", 401, ["azure", "chat"]),
        ("/v1/chat/completions", AZURE + "-b", 404, ["azure", "chat"]),
    ],
)
def test_a_closed_route_falls_back(clouds: NativeClouds, path: str, model: str, status: int, routes: list[str]) -> None:
    clouds.closed[routes[0]] = status
    response = clouds.post(path, ask(model, "hello " * 30_000))  # It is translated on another thread.
    assert response.status == 200 and b"hello" in response.body and clouds.routes() == routes


def test_what_only_a_closed_route_serves_gets_its_error_or_another_target(clouds: NativeClouds) -> None:
    clouds.closed["invoke"] = 403
    error = clouds.post("/v1/messages", ask(BEDROCK, tools=[COMPUTER])).json()["error"]
    assert error == {"type": "permission_error", "message": "not authorized to perform this action"}
    clouds.alias("either", {"model": BEDROCK}, {"model": AZURE, "order": 1})
    assert clouds.post("/v1/messages", ask("either", tools=[COMPUTER])).status == 200


def test_an_unknown_beta_costs_only_itself(clouds: NativeClouds) -> None:
    response = clouds.post("/v1/messages", ask(BEDROCK), {"anthropic-beta": "new-2099-01-01,effort-2025-11-24"})
    assert clouds.routes() == ["invoke", "invoke"] and clouds.calls[1].betas == ["effort-2025-11-24"]
    assert "new-2099-01-01" in response.headers["x-aurora-dropped"]


def test_a_request_that_translation_repairs_is_still_served(clouds: NativeClouds) -> None:
    content = [{"type": "text", "text": ""}, {"type": "text", "text": "hello"}]
    assert clouds.post("/v1/messages", ask(BEDROCK, messages=[{"role": "user", "content": content}])).status == 200
    assert clouds.routes() == ["invoke", "converse"]


def test_a_full_context_window_is_reported_in_the_words_of_anthropic(clouds: NativeClouds) -> None:
    error = clouds.post("/v1/messages", ask(BEDROCK, "fail context", stream=True)).json()["error"]
    assert error["message"].startswith("prompt is too long") and clouds.routes() == ["invoke"]


def test_a_bedrock_guardrail_is_never_lost(clouds: NativeClouds) -> None:
    headers = {f"X-Amzn-Bedrock-{name}": value for name, value in GUARDRAIL.items()}
    clouds.alias("guarded", {"model": BEDROCK, "extra_body": {"guardrailConfig": GUARDRAIL}})
    clouds.post("/v1/messages", ask("guarded"), dict.fromkeys(headers, "9"))
    clouds.post("/v1/chat/completions", ask(GPT, guardrailConfig=GUARDRAIL))
    clouds.closed["invoke"] = 403
    clouds.post("/v1/messages", ask(BEDROCK), headers)

    assert clouds.calls.pop(2).headers["x-amzn-bedrock-guardrailidentifier"] == "g1"
    assert [(call.route, call.json().get("guardrailConfig")) for call in clouds.calls] == [("converse", GUARDRAIL)] * 3


def test_guardrails_read_the_stream_of_invoke_model(clouds: NativeClouds) -> None:
    spec = {"type": "regex_block", "direction": "output", "user_path": clouds.user_path}
    admin(clouds.node, "PUT", "guardrails/out?wait=all", {**spec, "config": {"patterns": ["top secret"]}})
    assert b"message_stop" in clouds.post("/v1/messages", ask(BEDROCK, stream=True)).body
    blocked = clouds.post("/v1/messages", ask(BEDROCK, "top secret", stream=True)).body
    assert b"guardrail" in blocked and b"secret" not in blocked


def test_a_response_that_bedrock_stores_belongs_to_its_team(clouds: NativeClouds) -> None:
    body = {"model": GPT, "input": "hello"}
    body["previous_response_id"] = clouds.post("/v1/responses", body).json()["id"]
    assert clouds.post("/v1/responses", body).status == 200
    assert clouds.calls[1].json()["previous_response_id"] == "resp_1"
    response = clouds.post("/v1/responses", body, {"x-api-key": new_key(clouds.node, "/other")})
    assert response.status in (400, 404) and len(clouds.calls) == 2


def test_a_clouds_name_finds_an_alias_or_that_cloud(clouds: NativeClouds) -> None:
    clouds.alias("claude-haiku-4-5", {"model": AZURE})
    vertex = "/v1/projects/x/locations/y/publishers/anthropic/models"
    clouds.post("/model/eu.anthropic.claude-haiku-4-5-20251001-v1%3A0/invoke", ask("ignored"))
    clouds.post(f"{vertex}/claude-haiku-4-5@20251001:rawPredict", ask("ignored"))
    clouds.post(f"/model/{PROFILE}/invoke", ask("ignored"))
    clouds.post(f"{vertex}/{CLAUDE}:rawPredict", ask("ignored"))
    assert clouds.routes() == ["azure", "azure", "invoke", "vertex"]


def test_the_effort_of_a_target_turns_thinking_on(clouds: NativeClouds) -> None:
    clouds.alias("budget", {"model": BEDROCK, "reasoning_effort": "high"})
    clouds.alias("adaptive", {"model": "bedrock/us.anthropic.claude-sonnet-4-6", "reasoning_effort": "high"})
    clouds.post("/v1/messages", ask("budget", max_tokens=30_000))
    clouds.post("/v1/messages", ask("budget"))
    clouds.post("/v1/messages", ask("adaptive"))
    clouds.post("/v1/messages", ask("budget", max_tokens=30_000, temperature=0))

    budget = {"type": "enabled", "budget_tokens": 4096}
    assert clouds.calls.pop().json()["additionalModelRequestFields"]["thinking"] == budget
    sent = [(call.json().get("thinking"), call.json().get("output_config")) for call in clouds.calls]
    assert sent == [(budget, None), (None, None), ({"type": "adaptive"}, {"effort": "high"})]


@pytest.mark.parametrize("model", ["bedrock/us.anthropic.claude-opus-5-5", "anthropic/claude-opus-5-5"])
def test_a_rejected_budget_becomes_an_effort(clouds: NativeClouds, model: str, monkeypatch: pytest.MonkeyPatch) -> None:
    errors = {"enabled": '"thinking.type.enabled" is not supported for this model.', "adaptive": ""}
    monkeypatch.setattr("support.native_clouds.problem_of", lambda call: errors[call.json()["thinking"]["type"]])
    body = ask(model, max_tokens=30_000, thinking={"type": "enabled", "budget_tokens": 1024})
    for more, effort in (({}, "low"), ({"output_config": {}}, "low"), ({"output_config": {"effort": "high"}}, "high")):
        assert clouds.post("/v1/messages", body | more).status == 200
        assert clouds.calls[-1].json()["output_config"] == {"effort": effort}


def test_a_stream_of_invoke_model_is_billed_on_passthrough(clouds: NativeClouds) -> None:
    body = {"anthropic_version": "bedrock-2023-05-31", "max_tokens": 50, "messages": ask("")["messages"]}
    for operation in ("invoke", "invoke-with-response-stream"):
        response = clouds.post(f"/p/bedrock/model/{PROFILE}/{operation}", body, {"accept": "application/json"})
        assert response.status == 200, response.body
    assert [int(row["cost_nano_usd"]) for row in clouds.rows(2)] == [848_100] * 2


def add_bedrock(clouds: NativeClouds, name: str, **more: Any) -> None:
    spec = {"type": "bedrock", "base_url": f"{clouds.url}/bedrock", "region": "us-east-1", **more}
    admin(clouds.node, "PUT", f"providers/{name}?wait=all", spec | {"credentials": [{"id": "a", "api_key": "a-key"}]})


@pytest.mark.parametrize("path", ["/v1/messages", "/v1/responses", "/v1/chat/completions"])
def test_a_clients_guardrail_holds_unless_the_operator_has_one(clouds: NativeClouds, path: str) -> None:
    add_bedrock(clouds, "fixed", headers=[{"name": f"X-Amzn-Bedrock-{name}", "value": "9"} for name in GUARDRAIL])
    body = ({"input": "hello"} if path == "/v1/responses" else ask("")) | {"guardrailConfig": GUARDRAIL}
    responses = [clouds.post(path, body | {"model": model}) for model in (BEDROCK, f"fixed/{PROFILE}")]
    assert [call.json()["guardrailConfig"] for call in clouds.calls] == [GUARDRAIL, dict.fromkeys(GUARDRAIL, "9")]
    assert [response.headers.get("x-aurora-dropped") for response in responses] == [None, "guardrailConfig"]


def test_a_response_that_the_gateway_stores_continues_on_another_model() -> None:
    with native_clouds(settings='[server]\nkept_responses_bytes = "1MiB"\n') as clouds:
        first = clouds.post("/v1/responses", {"model": GPT, "input": "hello"}).json()["id"]
        clouds.post("/v1/responses", {"model": BEDROCK, "input": "more", "previous_response_id": first})
        clouds.post("/v1/responses", {"model": GPT, "input": "hello", "store": False})
        assert clouds.routes() == ["converse", "converse", "responses"] and len(clouds.calls[1].json()["messages"]) == 3


def test_the_betas_of_target_and_client_are_united(clouds: NativeClouds) -> None:
    betas = ["context-1m-2025-08-07", "effort-2025-11-24"]
    clouds.alias("long", {"model": BEDROCK, "extra_body": {"anthropic_beta": betas[:1]}})
    clouds.post("/v1/messages", ask("long"), {"anthropic-beta": betas[1]})
    assert [call.betas for call in clouds.calls] == [betas]


def test_a_request_that_must_stay_unchanged_is_not_repaired(clouds: NativeClouds) -> None:
    add_bedrock(clouds, "verbatim", capability_overrides=["adapt_relayed=false"])
    body = ask("verbatim/us.anthropic.claude-sonnet-5-5", thinking={"type": "disabled"})
    assert clouds.post("/v1/messages", body).status == 400 and clouds.routes() == ["invoke"]


def check_anthropic_client(client: Any) -> None:
    for model in (BEDROCK, AZURE, f"vertex/{CLAUDE}", f"anthropic/{CLAUDE}", "openai/gpt-4o"):
        assert client.messages.create(**ask(model)).content[0].text == "hello"
        with client.beta.messages.stream(**ask(model, "one two"), betas=["effort-2025-11-24"]) as stream:
            assert stream.get_final_text() == "one two"
    with client.messages.stream(**ask(BEDROCK, "x" * 300_000)) as stream:
        assert stream.get_final_text() == "x" * 300_000
    with pytest.raises(anthropic.NotFoundError, match="There is no model"):
        client.messages.create(**ask("unknown"))
    with pytest.raises(anthropic.APIError, match="busy on purpose"):
        list(client.messages.create(**ask(BEDROCK, "fail later"), stream=True))
    if not isinstance(client, anthropic.AnthropicBedrock):  # It counts only in later versions, as botocore does below.
        assert client.messages.count_tokens(model=AZURE, messages=ask("")["messages"]).input_tokens == 42


def check_clients_of_plain_routes(clouds: NativeClouds) -> None:
    url, key = clouds.node.url, clouds.key
    clouds.calls.clear()
    mantle = anthropic.AnthropicBedrockMantle(base_url=f"{url}/anthropic", api_key=key, aws_region="us-east-1")
    assert mantle.messages.create(**ask(PROFILE)).content[0].text == "hello"
    assert mantle.messages.count_tokens(model=PROFILE, messages=ask("")["messages"]).input_tokens == 42
    bedrock = openai.BedrockOpenAI(base_url=f"{url}/openai/v1", api_key=key, aws_region="us-east-1")
    assert bedrock.responses.create(model=GPT.removeprefix("bedrock/"), input="hello").output_text == "hello"
    assert clouds.routes() == ["invoke", "count", "responses"]

    vertex = openai.OpenAI(provider=vertex_provider(base_url=f"{url}/v1", token_provider=lambda: key))
    assert vertex.responses.create(model=GPT, input="hello").output_text == "hello"
    for other in (
        anthropic.AnthropicAWS(base_url=url, api_key=key, workspace_id="w", aws_region="us-east-1"),
        anthropic.AnthropicGoogleCloud(base_url=url, token_provider=lambda: key, workspace_id="w"),
    ):
        assert other.messages.create(**ask(f"anthropic/{CLAUDE}")).content[0].text == "hello"


@without_network
def test_the_sdks_of_the_clouds_reach_any_target() -> None:
    with native_clouds() as clouds:
        url, key = clouds.node.url, clouds.key
        check_anthropic_client(anthropic.AnthropicBedrock(base_url=url, api_key=key, aws_region="us-east-1"))
        check_anthropic_client(
            anthropic.AnthropicVertex(base_url=f"{url}/v1", access_token=key, region="global", project_id="x")
        )
        assert {call.version for call in clouds.calls if call.route != "chat"} == {"2026-10-21"}
        check_anthropic_client(anthropic.AnthropicFoundry(base_url=f"{url}/anthropic", api_key=key))
        assert {call.status for call in clouds.calls} == {200}
        check_clients_of_plain_routes(clouds)

        amazon = botocore.session.get_session().create_client(
            "bedrock-runtime", "us-east-1", endpoint_url=url, aws_access_key_id=key, aws_secret_access_key="x"
        )
        body = json.dumps(ask("") | {"anthropic_version": "bedrock-2023-05-31"})
        events = amazon.invoke_model_with_response_stream(modelId=AZURE, body=body)["body"]
        types = [json.loads(event["chunk"]["bytes"])["type"] for event in events]
        assert (types[0], types[-1]) == ("message_start", "message_stop")
        assert amazon.count_tokens(modelId=BEDROCK, input={"invokeModel": {"body": body}})["inputTokens"] == 42
        with pytest.raises(amazon.exceptions.ResourceNotFoundException, match="There is no model"):
            amazon.invoke_model(modelId="unknown", body=body)


def test_a_name_of_mantle_finds_an_alias_or_a_listed_inference_profile(clouds: NativeClouds) -> None:
    profile = "us.anthropic.claude-opus-4-5-20251101-v1:0"
    add_bedrock(clouds, "listing", models=[profile])
    clouds.alias("claude-sonnet-4-6", {"model": AZURE})
    spec = {"type": "pii_redact", "user_path": clouds.user_path}  # It rewrites the body, which is then routed again.
    admin(clouds.node, "PUT", "guardrails/names?wait=all", spec)
    key = new_key(clouds.node, clouds.user_path, allowed_providers=["listing", "azure"])

    def status_of(model: str) -> int:
        return int(clouds.post("/anthropic/v1/messages", ask(model, "to a@example.org"), {"x-api-key": key}).status)

    assert [status_of("anthropic.claude-opus-4-5"), status_of("anthropic.claude-sonnet-4-6")] == [200, 200]
    assert [(call.route, call.model) for call in clouds.calls] == [("invoke", profile), ("azure", CLAUDE)]
    assert "a@example.org" not in json.dumps([call.json() for call in clouds.calls])
    assert [status_of(profile.replace("us.", "eu.", 1)), status_of("anthropic.claude-unknown")] == [404, 404]


def test_bedrock_gets_no_background_response_that_nobody_could_bill(clouds: NativeClouds) -> None:
    response = clouds.post("/v1/responses", {"model": GPT, "input": "hello", "background": True})
    assert (response.status, clouds.routes()) == (400, [])
