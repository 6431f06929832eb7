"""What an operator fixes in the headers of a Bedrock provider holds on every route, and Bedrock's quota errors."""

import json
from urllib.parse import quote

import botocore.session
import pytest
from botocore.validate import ParamValidator
from support import polyglot, wire
from support.billed_cluster import admin
from support.native_clouds import native_clouds
from support.scripted_vendors import scripted_vendors

CLAUDE, GPT = "us.anthropic.claude-sonnet-4-5-20250929-v1:0", "us.openai.gpt-5.6-sol"
HEADERS = {
    "X-Amzn-Bedrock-GuardrailIdentifier": "operator",
    "X-Amzn-Bedrock-GuardrailVersion": "3",
    "X-Amzn-Bedrock-Trace": "ENABLED",
    "X-Amzn-Bedrock-Service-Tier": "flex",
    "X-Amzn-Bedrock-PerformanceConfig-Latency": "standard",
    "X-Amzn-Bedrock-Request-Metadata": '{"team":"search"}',
    "X-Amzn-Bedrock-ProjectIdentifier": "proj_1",
}
MEMBERS = {
    "guardrailConfig": {"guardrailIdentifier": "operator", "guardrailVersion": "3", "trace": "enabled"},
    "serviceTier": {"type": "flex"},
    "performanceConfig": {"latency": "standard"},
    "requestMetadata": {"team": "search"},
    "projectIdentifier": "proj_1",
}
OWN_GUARDRAIL = {"guardrailIdentifier": "lenient", "guardrailVersion": "1"}
MESSAGES = [{"role": "user", "content": [{"text": "hello"}]}]
RUNTIME = botocore.session.get_session().get_service_model("bedrock-runtime")


@pytest.fixture(scope="module")
def running():
    with native_clouds() as clouds:
        spec = {"type": "bedrock", "base_url": f"{clouds.url}/bedrock", "region": "us-east-1"}
        spec["credentials"] = [{"id": "a", "api_key": "a-key"}]
        spec["headers"] = [{"name": name, "value": value} for name, value in HEADERS.items()]
        admin(clouds.node, "PUT", "providers/fixed?wait=all", spec)
        yield clouds


@pytest.fixture
def clouds(running):
    running.begin()
    return running


def assert_fixed(call):
    """The settings stand where the operation reads them."""
    assert call.status == 200 and call.route in ("converse", "invoke", "chat")
    if call.route != "converse":
        assert {name: call.headers.get(name.lower()) for name in HEADERS} == HEADERS
        return
    assert {name: call.json().get(name) for name in MEMBERS} == MEMBERS
    shape = RUNTIME.operation_model("ConverseStream" if call.path.endswith("-stream") else "Converse").input_shape
    report = ParamValidator().validate({"modelId": call.model, **call.json()}, shape)
    assert not report.has_errors(), report.generate_report()


def test_these_are_all_the_settings_that_invoke_model_takes_in_headers():
    members = RUNTIME.operation_model("InvokeModel").input_shape.members.values()
    names = {member.serialization["name"] for member in members if member.serialization.get("location") == "header"}
    assert names - {"Content-Type", "Accept"} == set(HEADERS)


def test_a_converse_client_gets_the_operators_guardrail(clouds):
    client = botocore.session.get_session().create_client(
        "bedrock-runtime",
        "us-east-1",
        endpoint_url=clouds.node.url,
        aws_access_key_id=clouds.key,
        aws_secret_access_key="x",
    )
    own = {"guardrailConfig": OWN_GUARDRAIL, "serviceTier": {"type": "priority"}, "projectIdentifier": "proj_2"}
    for more in ({}, own):
        client.converse(modelId=f"fixed/{CLAUDE}", messages=MESSAGES, **more)
        list(client.converse_stream(modelId=f"fixed/{CLAUDE}", messages=MESSAGES, **more)["stream"])
    assert len(clouds.calls) == 4
    for call in clouds.calls:
        assert_fixed(call)


@pytest.mark.parametrize("model", [CLAUDE, GPT])
def test_the_settings_hold_for_every_client_and_after_a_fallback(clouds, model):
    own = dict.fromkeys(HEADERS, "1")
    for clouds.closed in ({}, {"invoke": 403, "chat": 403}):
        for protocol in wire.PROTOCOLS:
            for streamed in (False, True):
                assert clouds.post(*wire.request_of(protocol, f"fixed/{model}", streamed=streamed), own).status == 200
                assert_fixed(clouds.calls[-1])
    assert set(clouds.routes()) == {"converse", "invoke" if model == CLAUDE else "chat"}


@pytest.mark.parametrize(
    "members",
    [
        '"guardrailConfig":null',
        '"guardrailConfig":{},"guardrailConfig":{"guardrailIdentifier":"lenient","guardrailVersion":"1"}',
        '"guardrail\\u0043onfig":{"guardrailIdentifier":"lenient","guardrailVersion":"1"}',
        '"GuardrailConfig":{"streamProcessingMode":"async"}',
    ],
)
def test_no_spelling_of_the_member_replaces_the_guardrail(clouds, members):
    body = f'{{"messages":{json.dumps(MESSAGES)},{members}}}'.encode()
    for path in (f"/model/{quote(f'fixed/{CLAUDE}', safe='')}/converse", f"/p/fixed/model/{CLAUDE}/converse-stream"):
        assert clouds.post(path, body).status == 200
        assert_fixed(clouds.calls[-1])


def test_a_client_cannot_narrow_what_the_guardrail_checks(clouds):
    marked = [{"role": "user", "content": [{"text": "unchecked"}, {"guardContent": {"text": {"text": "hello"}}}]}]
    clouds.post(f"/p/fixed/model/{CLAUDE}/converse", {"messages": marked})
    assert clouds.calls[0].json()["messages"][0]["content"] == [{"text": "unchecked"}, {"text": "hello"}]

    body = {"max_tokens": 9, "messages": [{"role": "user", "content": "hello"}]}
    body["amazon-bedrock-guardrailConfig"] = {"tagSuffix": "xyz"}
    clouds.post("/v1/messages", body | {"model": f"fixed/{CLAUDE}"})
    invoke = body | {"anthropic_version": "bedrock-2023-05-31"}
    clouds.post(f"/p/fixed/model/{CLAUDE}/invoke", invoke, {"accept": "application/json"})
    assert clouds.routes()[1:] == ["invoke", "invoke"]
    for call in clouds.calls[1:]:
        assert_fixed(call)
        assert "amazon-bedrock-guardrailConfig" not in call.json()


def test_a_client_may_add_request_metadata(clouds):
    clouds.post(f"/p/fixed/model/{CLAUDE}/converse", {"messages": MESSAGES, "requestMetadata": {"team": "a", "b": "c"}})
    assert clouds.calls[0].json()["requestMetadata"] == {"team": "search", "b": "c"}


def test_a_targets_guardrail_takes_precedence_over_the_providers_and_the_clients(clouds):
    of_target = {"guardrailIdentifier": "target", "guardrailVersion": "2"}
    clouds.alias("strict", {"model": f"fixed/{CLAUDE}", "extra_body": {"guardrailConfig": of_target}})
    clouds.post("/model/strict/converse", {"messages": MESSAGES, "guardrailConfig": OWN_GUARDRAIL})
    assert clouds.calls[0].json()["guardrailConfig"] == of_target


def test_what_would_run_without_the_guardrail_is_rejected(clouds):
    paths = ("openai/v1/responses", "openai/v1/%72esponses/", "anthropic/v1/messages", "async-invoke")
    for path in paths:
        error = clouds.post(f"/p/fixed/{path}", {"model": GPT, "input": "hello"}).json()["error"]
        assert error["code"] == "guardrail_unsupported" and "Use Converse or InvokeModel" in error["message"]
    unreadable = json.dumps({"messages": MESSAGES}).encode("utf-16")
    assert clouds.post(f"/p/fixed/model/{CLAUDE}/converse", unreadable).json()["error"]["code"] == "invalid_json"
    assert clouds.calls == []
    assert clouds.post("/p/bedrock/openai/v1/responses", {"model": GPT, "input": "hello"}).status == 200


def test_an_exceeded_service_quota_leads_to_the_fallback():
    def respond(received):
        if received.provider == "openai":
            return wire.whole(polyglot.chat_whole(polyglot.Said("", "from the fallback", [])))
        lines = (
            "x-amzn-ErrorType: ServiceQuotaExceededException:http://internal.amazon.com/coral/com.amazon.bedrock/\r\n"
        )
        return wire.whole({"message": "Your request exceeds the service quota for your account."}, 400, lines)

    with scripted_vendors() as vendors:
        vendors.script = respond
        vendors.add("openai", "openai")
        for protocol in ("messages", "chat", "converse"):
            vendors.add(protocol, "bedrock", resilience={"max_retries": 2})
            targets = [{"model": f"{protocol}/{CLAUDE}"}, {"model": "openai/gpt-4o", "order": 1}]
            admin(vendors.node, "PUT", "aliases/either?wait=all", {"targets": targets})
            vendors.begin()
            assert b"from the fallback" in vendors.send(*wire.request_of(protocol, "either", streamed=False)).body
            assert [one.provider for one in vendors.calls] == [protocol, "openai"]

            vendors.begin()
            vendors.send(*wire.request_of(protocol, f"{protocol}/{CLAUDE}", streamed=False))
            assert len(vendors.calls) == 1, "without a fallback it is not repeated"
