"""What only one vendor knows reaches that vendor, and a relayed request is fitted to the target of its alias."""

import json
from typing import Any

import pytest
from support import polyglot, replay, strict
from support.node import Response
from support.released import admin

from translation.rig import OK, Rig, dropped, whole_of

GUARDRAIL = {"guardrailIdentifier": "g", "guardrailVersion": "1"}


def through_alias(rig: Rig, provider: str, body: dict[str, Any], **target: Any) -> Response:
    model = f"{provider}/{polyglot.ALL_MODELS[provider][2]}"
    admin(rig.node, "PUT", "aliases/fitted?wait=all", {"targets": [{"model": model, **target}]})
    rig.reply = whole_of(provider if provider in polyglot.MODELS else "chat", OK)
    return replay.send(rig.node, rig.key, "chat", "fitted", replay.HELLO["chat"] | body, False)


@pytest.mark.parametrize(
    ("vendor", "field", "value", "operators"),
    [
        ("messages", "thinking", {"type": "enabled", "budget_tokens": 2000}, {"type": "disabled"}),
        ("converse", "guardrailConfig", GUARDRAIL | {"trace": "enabled"}, GUARDRAIL | {"guardrailVersion": "2"}),
        ("gemini", "tools", [{"googleSearch": {}}], [{"urlContext": {}}]),
        ("gemini", "safetySettings", [{"threshold": "OFF"}], [{"threshold": "BLOCK_ONLY_HIGH"}]),
    ],
)
def test_a_field_reaches_only_its_vendor_and_extra_body_wins(
    rig: Rig, vendor: str, field: str, value: Any, operators: Any
) -> None:
    assert dropped(rig.send("chat", vendor, {field: value})) == []
    assert rig.sent[field] == value and not rig.problem(vendor)
    if field == "guardrailConfig":
        assert rig.send("chat", "responses", {field: value}).json()["error"]["param"] == (name := field)
    else:
        (name,) = dropped(rig.send("chat", "responses", {field: value}))
        assert name.startswith(field) and field not in rig.sent
    assert dropped(through_alias(rig, vendor, {field: value}, extra_body={field: operators})) == [name]
    assert rig.sent[field] == operators


@pytest.mark.parametrize(
    ("provider", "listed"), [("gpt-5-6", "temperature"), ("o3", "temperature"), ("gpt-4o", "reasoning_effort")]
)
def test_one_request_suits_each_of_openais_models(rig: Rig, provider: str, listed: str) -> None:
    response = through_alias(rig, provider, {"max_tokens": 9, "temperature": 0, "reasoning_effort": "low"})
    assert dropped(response) == [listed] and 9 in rig.sent.values()
    assert not strict.problem_of(strict.Request("chat", "openai", rig.sent["model"], rig.sent))


def test_what_extra_body_sets_decides_what_else_the_model_accepts(rig: Rig) -> None:
    assert dropped(through_alias(rig, "gpt-5-6", {"temperature": 0}, extra_body={"reasoning_effort": "none"})) == []
    thinking = {"thinking": {"type": "enabled", "budget_tokens": 2000}}
    assert dropped(through_alias(rig, "messages", thinking, extra_body={"top_k": 5})) == ["thinking"]
    assert not rig.problem("messages")


def test_a_search_never_replaces_the_domains_of_extra_body(rig: Rig) -> None:
    tools = [{"type": "web_search_20250305", "name": "web_search", "allowed_domains": ["example.com"]}]
    assert through_alias(rig, "messages", {"web_search_options": {}}, extra_body={"tools": tools}).status == 400


@pytest.mark.parametrize("content", ({"city": 'a "b"'}, [{"city": "Rome"}], [1, 2], 7))
def test_content_that_is_no_text_arrives_as_its_json(rig: Rig, content: Any) -> None:
    reply = whole_of("chat", OK)
    reply["choices"][0]["message"]["content"] = content
    assert json.loads(rig.send("messages", "chat", {}, reply).json()["content"][0]["text"]) == content
