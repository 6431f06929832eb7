"""Whatever a client gets, it can send back, and the provider finds in it what it needs."""

import json
import random
import re

import pytest
from support.converse import frame
from support.outcomes import outcome_of
from support.polyglot import MODELS, SCHEMA, SIGNATURE, Said, gemini_chunk

from translation.history import call_ids, conversation, results, turn_of, user
from translation.rig import PAIRS, stream_of, whole_of

FUNCTION = {"name": "f", "parameters": SCHEMA}
TOOLS = {"tools": [{"type": "function", "function": FUNCTION}]}
THINKING = {"thinking": {"type": "enabled", "budget_tokens": 2000}}
SETTINGS = {
    "chat": TOOLS | {"reasoning_effort": "low"},
    "cohere": TOOLS | {"thinking": {"type": "enabled"}},
    "responses": {"tools": [{"type": "function", **FUNCTION}], "reasoning": {"effort": "low"}},
    "messages": {"tools": [{"name": "f", "input_schema": SCHEMA}], "max_tokens": 9000} | THINKING,
    "gemini": {
        "tools": [{"functionDeclarations": [FUNCTION]}],
        "generationConfig": {"thinkingConfig": {"thinkingBudget": 2000}},
    },
    "converse": {
        "toolConfig": {"tools": [{"toolSpec": {"name": "f", "inputSchema": {"json": SCHEMA}}}]},
        "additionalModelRequestFields": THINKING,
    },
}
STREAMS = pytest.mark.parametrize("stream", (False, True))


def strings_of(value):
    if isinstance(value, str):
        return strings_of(json.loads(value)) if value.startswith('{"') else [value]
    inner = value.values() if isinstance(value, dict) else value if isinstance(value, list) else []
    return [text for part in inner for text in strings_of(part)]


@pytest.mark.parametrize(("client", "provider"), PAIRS)
def test_a_random_conversation_returns_to_its_provider_with_every_text_call_result_and_signature(rig, client, provider):
    for seed in range(5):
        check_conversation(rig, client, provider, random.Random(f"{client} {provider} {seed}"))


def check_conversation(rig, client, provider, rng):
    def word():
        return "w" + "".join(rng.choices('ab"\\/é😀<{', k=6)) + str(rng.getrandbits(40))

    history, ordered, thoughts, ids = [user(client, "hi")], [], [], []
    for _ in range(6):
        calls = [(f"call_{i}", "f", {"city": word()}) for i in range(rng.randrange(4))]
        said = Said(f"{word()}\n{word()}", word() if not calls or rng.random() < 0.5 else "", calls)
        response = rig.send(
            client, provider, SETTINGS[client] | conversation(client, history), said, rng.random() < 0.5
        )
        turn, sent = turn_of(client, response), strings_of(rig.sent)
        assert not rig.problem(provider)
        assert [text for text in sent if text in ordered] == ordered
        # Providers need the reasoning before calls. Gemini takes only its signature, and two protocols have none.
        assert provider == "gemini" or [text for text in sent if text in thoughts] == thoughts
        assert provider in ("chat", "cohere") or sent.count(SIGNATURE) >= len(thoughts)

        outputs = {call: word() for call in call_ids(client, turn)}
        ids += outputs
        assert len(outputs) == len(calls) and len(set(ids)) == len(ids)
        history += turn + (results(client, outputs) if calls else [user(client, "more")])
        ordered += [*filter(None, [said.text]), *(call[2]["city"] for call in calls), *outputs.values()]
        thoughts += [said.thought] * bool(calls)


@STREAMS
@pytest.mark.parametrize("client", [name for name in MODELS if name != "gemini"])
def test_a_generated_image_returns_as_an_image(rig, client, stream):
    image = {"inlineData": {"mimeType": "image/png", "data": "iVBORw0KGgoAAAAA"}, "thoughtSignature": SIGNATURE}
    reply = gemini_chunk([{"text": "Here"}, image], True)
    turn = turn_of(client, rig.send(client, "gemini", {}, [json.dumps(reply)] if stream else reply, stream))
    body = conversation(client, [user(client, "draw"), *turn, user(client, "in blue")])
    for provider in (name for name in MODELS if name != client):
        assert rig.send(client, provider, body).status == 200 and not rig.problem(provider)
        assert "iVBORw0KGgoAAAAA" in json.dumps(rig.sent) and "![image]" not in json.dumps(rig.sent)
        if provider == "gemini":
            part = rig.sent["contents"][1]["parts"][-1]
            assert part == image or (client == "cohere" and part["inlineData"] == image["inlineData"])


URL, TEXT = "https://example.com/a", "Zürich is wet"
PAGE = {"url": URL, "title": "A page"}


def cited(provider, stream):
    """A response whose 13 characters, or 14 bytes, cite PAGE."""
    whole, events = whole_of(provider, Said("", TEXT, [])), stream_of(provider, Said("", TEXT, []))
    span = PAGE | {"start_index": 0, "end_index": 13}
    if provider == "chat":
        notes = {"annotations": [{"type": "url_citation", "url_citation": span}]}
        whole["choices"][0]["message"] |= notes
        events.insert(-3, json.dumps({"choices": [{"delta": notes}]}))
    elif provider == "responses":
        whole["output"][0]["content"][0]["annotations"] = [note := {"type": "url_citation", **span}]
        events.insert(-2, json.dumps({"type": "response.output_text.annotation.added", "annotation": note}))
    elif provider == "messages":
        whole["content"][0]["citations"] = [note := {"type": "web_search_result_location", **PAGE}]
        events.insert(
            2, json.dumps({"type": "content_block_delta", "delta": {"type": "citations_delta", "citation": note}})
        )
    elif provider == "gemini":
        whole["candidates"][0]["groundingMetadata"] = {
            "groundingChunks": [{"web": {"uri": URL, "title": "A page"}}],
            "groundingSupports": [{"segment": {"endIndex": 14}, "groundingChunkIndices": [0]}],
        }
        events = [json.dumps(whole)]
    elif provider == "converse":
        note = {"title": "A page", "location": {"web": {"url": URL}}}
        whole["output"]["message"]["content"] = [
            {"citationsContent": {"content": [{"text": TEXT}], "citations": [note]}}
        ]
        events.insert(1, frame("contentBlockDelta", {"contentBlockIndex": 0, "delta": {"citation": note}}))
    else:
        whole["message"]["citations"] = [note := {"start": 0, "end": 13, "sources": [{"document": PAGE}]}]
        events.insert(-2, json.dumps({"type": "citation-start", "delta": {"message": {"citations": note}}}))
    return events if stream else whole


@STREAMS
@pytest.mark.parametrize(("client", "provider"), PAIRS)
def test_a_citation_reaches_the_client_and_is_accepted_back(rig, client, provider, stream):
    response = rig.send(client, provider, {}, cited(provider, stream), stream)
    assert outcome_of(client, response.status, response.body).text == TEXT
    assert URL.encode() in response.body and b"A page" in response.body
    ends = {int(end) for end in re.findall(rb'"end(?:_index|Index)?":(\d+)', response.body)}
    assert ends == {"gemini": {14}, "messages": set(), "converse": set()}.get(client, {13})
    body = conversation(client, [user(client, "hi"), *turn_of(client, response), user(client, "more")])
    assert rig.send(client, provider, body).status == 200 and "Zürich" in "".join(strings_of(rig.sent))
    if client == "messages":  # Anthropic verifies its own citations
        assert rig.send(client, client, body).status == 200 and URL not in json.dumps(rig.sent)
