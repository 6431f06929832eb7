"""A denied model is denied under all of its names, wherever a request names it.

Source: docs/reference/keys.md#model-names.
"""

import itertools
import json
from pathlib import Path
from urllib.parse import quote

import pytest
from support.node import Node
from support.released import admin
from support.upstream import Mock
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

OPUS = "us.anthropic.claude-opus-4-6-v1"
ARN = f"arn:aws:bedrock:us-east-1:123456789012:inference-profile/{OPUS}"
SONNET = "us.anthropic.claude-sonnet-4-6"
CHAT = {"max_tokens": 9, "messages": [{"role": "user", "content": "hello"}]}
numbers = itertools.count()


@pytest.fixture(scope="module")
def gateway():
    """Its providers accept any model, and `sent` has the requests that reached them."""

    def serve(connection, call):
        if call.method == "POST":
            connection.answer('{"error":{"message":"reached"}}', 422)
        else:
            connection.answer("{}", 404)

    provider = Mock(serve)
    kinds = {"openai": "openai", "router": "openai", "azure": "azure", "bedrock": "bedrock", "gemini": "gemini"}
    toml = "".join(
        f'[providers.{name}]\ntype = "{kind}"\nbase_url = "http://{provider.host}:{provider.port}"\napi_key = "up"\n'
        + ('region = "us-east-1"\n' if kind == "bedrock" else "")
        for name, kind in kinds.items()
    )
    node = Node(toml)
    node.sent = provider.calls
    try:
        node.start()
        admin(node, "PUT", "models/azure/prod", {"upstream_id": "deployment-7", "base_model": "gpt-4o"})
        admin(node, "PUT", "models/azure/small", {"base_model": "gpt-4o-mini"})
        admin(node, "PUT", "models/bedrock/smart", {"upstream_id": OPUS})
        node.key = new_key(node, denied_models=["claude-opus-*", "gpt-4o", "antigravity-*"])
        yield node
    finally:
        node.stop()
        provider.stop()


def new_key(node, **spec):
    return admin(node, "POST", "auth-keys?wait=all", {"name": f"k{next(numbers)}", **spec})


def outcome(node, path, body, key=None):
    before = len(node.sent)
    headers = {"authorization": f"Bearer {(key or node.key)['value']}"}
    response = node.request(node.proxy, "POST", path, body, headers)
    if len(node.sent) > before:
        return "sent"
    return "denied" if response.status == 403 and b"denied_models" in response.body else response.body


def chat(node, model, key=None, **more):
    return outcome(node, "/v1/chat/completions", {"model": model, **CHAT, **more}, key)


def test_each_name_of_a_denied_model_is_denied(gateway):
    names = [f"bedrock/{name}" for name in (OPUS, ARN, "anthropic.claude-opus-4-5-20251101-v1:0", "smart")]
    names += ["router/anthropic/claude-opus-4.6", "router/Claude-Opus-4-5@20251101", "router/openai/gpt-4o:nitro"]
    names += ["openai/gpt-4o-2024-08-06", "openai/ft:gpt-4o-2024-08-06:acme::abc", "openai/GPT-4O"]
    names += ["prod", "azure/prod", "azure/deployment-7"]
    assert {name: chat(gateway, name) for name in names} == dict.fromkeys(names, "denied")


def test_other_models_are_served(gateway):
    names = [f"bedrock/{SONNET}", "openai/gpt-4o-mini", "openai/ft:gpt-4o-mini-2024-07-18:acme::abc", "azure/small"]
    assert {name: chat(gateway, name) for name in names} == dict.fromkeys(names, "sent")


PLACES = {
    "messages": lambda m: ("/v1/messages", {"model": f"bedrock/{m}", **CHAT}),
    "path": lambda m: (f"/model/{quote(f'bedrock/{m}', safe='')}/converse", {"messages": []}),
    "relayed path": lambda m: (f"/p/bedrock/model/{m}/converse", {"messages": []}),
    "relayed body": lambda m: ("/p/router/chat/completions", {"model": m, **CHAT}),
    "Google's path": lambda m: ("/p/gemini/v1beta/cachedContents", {"model": f"models/{m}"}),
    "fallback": lambda m: ("/v1/chat/completions", {"model": "router/x", "models": [m], **CHAT}),
    "tool": lambda m: ("/p/router/responses", {"model": "x", "tools": [{"type": "advisor", "model": m}]}),
    "batch": lambda m: ("/p/router/messages/batches", {"model": "x", "requests": [{"params": {"model": m}}]}),
    "grader": lambda m: ("/p/router/evals", {"model": "x", "testing_criteria": [{"type": "score_model", "model": m}]}),
    "agent": lambda m: ("/p/gemini/v1beta/triggers", {"model": "x", "interaction": {"agent": m}}),
    "base agent": lambda m: ("/p/gemini/v1beta/agents", {"model": "x", "base_agent": m}),
    "agent's model": lambda m: ("/p/router/sessions", {"model": "x", "agent": {"model": {"id": m}}}),
    "tuning": lambda m: ("/p/gemini/v1beta/tunedModels", {"model": "x", "baseModel": f"models/{m}"}),
}


@pytest.mark.parametrize("place", PLACES)
def test_a_model_is_denied_wherever_a_request_names_it(gateway, place):
    assert [outcome(gateway, *PLACES[place](model)) for model in (OPUS, SONNET)] == ["denied", "sent"]


def test_a_deployment_and_an_arn_are_denied_in_a_path(gateway):
    assert outcome(gateway, "/p/azure/openai/deployments/deployment-7/chat/completions", CHAT) == "denied"
    assert outcome(gateway, *PLACES["path"](ARN)) == "denied"


def test_a_tool_that_a_message_adds_cannot_name_a_denied_model(gateway):
    def with_advisor(model):
        advisor = {"type": "advisor_20260301", "name": "advisor", "model": model}
        block = {"type": "tool_addition", "tool": {"type": "tool_definition", "definition": advisor}}
        return {"model": f"bedrock/{SONNET}", "max_tokens": 5, "messages": [{"role": "user", "content": [block]}]}

    assert outcome(gateway, "/v1/messages", with_advisor(OPUS)) == "denied"
    assert outcome(gateway, "/v1/messages", with_advisor(SONNET)) != "denied"


def test_a_denied_agent_does_not_run(gateway):
    for path in ("/v1beta/interactions", "/p/gemini/v1beta/interactions"):
        assert outcome(gateway, path, {"agent": "antigravity-preview-09-2026", "input": "hello"}) != "sent"


def test_websocket_sessions_deny_other_names(gateway):
    url, headers = f"ws://{gateway.host}:8080/v1", {"authorization": f"Bearer {gateway.key['value']}"}
    with pytest.raises(InvalidStatus) as rejected:
        connect(f"{url}/realtime?model=openai/gpt-4o-2024-08-06", additional_headers=headers, proxy=None)
    assert rejected.value.response.status_code == 403

    with connect(f"{url}/responses", additional_headers=headers, proxy=None) as session:
        session.send(json.dumps({"type": "response.create", "model": "azure/prod", "input": "hello"}))
        assert json.loads(session.recv(30))["error"]["code"] == "model_not_allowed"


def test_an_alias_the_list_of_models_and_explain_skip_other_names(gateway):
    targets = [{"model": "bedrock/smart"}, {"model": f"bedrock/{SONNET}", "order": 1}]
    admin(gateway, "PUT", "aliases/both?wait=all", {"targets": targets})
    assert chat(gateway, "both") == "sent" and "sonnet" in gateway.sent[-1].head and "opus" not in gateway.sent[-1].head

    listed = {model["id"] for model in gateway.models(gateway.key["value"]).json()["data"]}
    assert listed & {"prod", "smart", "small", "both"} == {"small", "both"}

    path = Path(gateway.dir, "request.json")
    path.write_text(json.dumps({"model": "both", **CHAT}))
    explained = json.loads(gateway.ctl("explain", "-f", str(path), "--as", gateway.key["id"]).stdout)
    assert [one["model"] for one in explained["targets"] if "denied_models" in one.get("reason", "")] == ["smart"]


def test_an_entry_with_a_provider_denies_only_there(gateway):
    key = new_key(gateway, denied_models=["openai/gpt-4o"])
    names = ("openai/gpt-4o-2024-08-06", "router/openai/gpt-4o-2024-08-06", "router/gpt-4o", "azure/prod")
    assert [chat(gateway, name, key) for name in names] == ["denied", "denied", "sent", "sent"]


def test_an_allow_list_does_not_become_wider(gateway):
    key = new_key(gateway, allowed_models=["gpt-4o", "claude-opus-*"])
    assert chat(gateway, "openai/gpt-4o", key) == "sent"
    for name in ("openai/gpt-4o-2024-08-06", "azure/prod", f"bedrock/{OPUS}"):
        assert b"allowed_models" in chat(gateway, name, key)
    assert chat(gateway, "openai/gpt-4o", key, session={"agent": "agent_1"}) == "sent"


def test_an_entry_that_matches_under_another_name_gets_no_warning(gateway):
    assert "warnings" not in new_key(gateway, denied_models=["azure/gpt-4o", "claude-opus-4-6"])
