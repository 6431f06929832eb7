"""What editors and agents send although their protocol does not allow it."""

import json

import openai
import pytest
from support import polyglot
from support.billed_cluster import admin
from support.node import request
from support.outcomes import outcome_of
from support.polyglot import MODELS, SCHEMA, Said
from support.replay import HELLO, send

from translation.history import turn_of
from translation.rig import OK, dropped, stream_of, whole_of

HI = {"role": "user", "content": "hi"}
GRAMMAR = {"type": "grammar", "syntax": "lark", "definition": "start: /.+/"}
PATCH = {"type": "custom", "name": "ApplyPatch", "description": "Edits files.", "format": GRAMMAR}
CALL = {"type": "function_call", "call_id": "c1", "name": "Read", "arguments": '{"city":"Oslo"}'}
OUTPUT = {"type": "function_call_output", "call_id": "c1", "output": "the result"}
FLAT = {"type": "function", "name": "Read", "parameters": SCHEMA}
# The forms that BerriAI/litellm#34029 and router-for-me/CLIProxyAPI#658 report of Cursor, and that of Messages.
FORMS = {
    "messages": {
        "system": [{"type": "text", "text": "Be brief.", "cache_control": {"type": "ephemeral"}}],
        "messages": [
            HI,
            {
                "role": "assistant",
                "content": [{"type": "tool_use", "id": "c1", "name": "Read", "input": {"city": "Oslo"}}],
            },
            {"role": "user", "content": [{"type": "tool_result", "tool_use_id": "c1", "content": "the result"}]},
        ],
        "tools": [{"name": "Read", "description": "Reads a file.", "input_schema": SCHEMA}],
        "tool_choice": {"type": "auto"},
    },
    "responses": {
        "input": [{"role": "system", "content": "Be brief."}, HI, CALL, OUTPUT],
        "tools": [FLAT, PATCH],
        "store": False,
    },
    "flat tools": {
        "messages": [{"role": "system", "content": "Be brief."}, {"role": "user", "content": "Oslo: the result"}],
        "tools": [{"type": "function", "function": {"name": "Read", "parameters": SCHEMA}}, PATCH],
    },
}
FORMS["blocks"] = FORMS["messages"] | {"system": "Be brief.", "tools": FORMS["flat tools"]["tools"][:1]}


def post(rig, provider, body, key=""):
    body = body | {"model": f"{provider}/{MODELS[provider][2]}"}
    return request(rig.node.proxy, "POST", "/v1/chat/completions", body, {"authorization": f"Bearer {key or rig.key}"})


@pytest.mark.parametrize("stream", (False, True))
@pytest.mark.parametrize("provider", MODELS)
@pytest.mark.parametrize("form", FORMS)
def test_cursors_forms_reach_every_provider_with_their_tools(rig, form, provider, stream):
    rig.reply = (stream_of if stream else whole_of)(provider, Said("", "", [("c2", "Read", {"city": "Rome"})]))
    usage = {"stream": True, "stream_options": {"include_usage": True}} if stream else {}
    response = post(rig, provider, FORMS[form] | usage)
    assert (response.status, rig.problem(provider)) == (200, ""), response.body
    assert "Rome" in str(outcome_of("chat", 200, response.body).calls) and b"prompt_tokens" in response.body

    tools = json.dumps(rig.sent.get("tools") or rig.sent["toolConfig"])
    assert '"Read"' in tools and ('"ApplyPatch"' in tools) == (PATCH in FORMS[form]["tools"])
    assert all(text in json.dumps(rig.sent) for text in ("Be brief.", "Oslo", "the result"))


def test_a_guardrail_replaces_the_system_prompt_of_each_form(rig):
    guardrail = {"type": "system_prompt", "user_path": "/kind", "config": {"mode": "replace", "text": "Be kind."}}
    admin(rig.node, "PUT", "guardrails/kind?wait=all", guardrail)
    key = admin(rig.node, "POST", "auth-keys?wait=all", {"name": "kind", "user_path": "/kind"})["value"]
    rig.reply = whole_of("chat", OK)
    for body in FORMS.values():
        assert post(rig, "chat", body, key).status == 200
        assert "Be kind." in json.dumps(rig.sent) and "Be brief." not in json.dumps(rig.sent)


def test_a_plain_request_that_only_resembles_them_is_relayed(rig):
    schema = {"type": "object", "properties": {"input_schema": {"enum": ["custom"]}}}
    body = {"messages": [HI], "tools": [{"type": "function", "function": {"name": "f", "parameters": schema}}], "x": 1}
    rig.reply = whole_of("chat", OK)
    assert post(rig, "chat", body).json() == rig.reply
    assert rig.sent == body | {"model": MODELS["chat"][2]}


@pytest.mark.parametrize("provider", sorted(MODELS.keys() - {"responses"}))
@pytest.mark.parametrize("place", ("first", "before a result", "after its result"))
def test_a_tools_output_without_its_call_is_served_as_text(rig, provider, place):
    stray = {"type": "function_call_output", "call_id": "gone", "output": "the stray one"}
    items = {
        "first": [stray, HI],
        "before a result": [HI, CALL, stray, OUTPUT],
        "after its result": [HI, CALL, OUTPUT, stray | {"call_id": "c1"}],
    }
    rig.reply = whole_of(provider, OK)
    client = openai.OpenAI(base_url=f"{rig.node.url}/v1", api_key=rig.key)
    response = client.responses.create(model=f"{provider}/{MODELS[provider][2]}", input=items[place], tools=[FLAT])
    assert (response.output_text, rig.problem(provider)) == ("ok", "")
    assert "the stray one" in json.dumps(rig.sent) and "gone" not in json.dumps(rig.sent)


@pytest.mark.parametrize("stream", (False, True))
def test_gemini_3_searches_beside_functions_and_gets_its_steps_back(rig, stream):
    admin(rig.node, "PUT", "aliases/a?wait=all", {"targets": [{"model": "gemini/gemini-3-pro"}], "web_search": True})
    step = {"toolType": "GOOGLE_SEARCH_WEB", "id": "s1"}
    parts = [
        {"toolCall": step | {"args": {"queries": ['"Oslo"']}}, "thoughtSignature": "b25l"},
        {"toolResponse": step | {"response": {"search_suggestions": "<p>\n"}}, "thoughtSignature": "dHdv"},
        {"functionCall": {"name": "Read", "id": "c1", "args": {}}, "thoughtSignature": "dGhy"},
    ]
    chunks = [json.dumps(polyglot.gemini_chunk([part], part is parts[-1])) for part in parts]
    rig.reply = chunks if stream else polyglot.gemini_chunk(parts, True)
    body = HELLO["responses"] | {"tools": [FLAT, {"type": "web_search"}]}
    response = send(rig.node, rig.key, "responses", "a", body, stream)
    assert (dropped(response), rig.problem("gemini"), rig.sent["tools"][1]) == ([], "", {"googleSearch": {}})

    send(rig.node, rig.key, "responses", "a", body | {"input": [HI, *turn_of("responses", response), OUTPUT]}, stream)
    assert (rig.sent["contents"][1]["parts"], rig.problem("gemini")) == (parts, "")
