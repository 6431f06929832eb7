"""A turn over WebSocket continues with the model's reasoning, although the provider stores nothing."""

import json

import pytest
from support.node import Node
from support.polyglot import SIGNATURE, Said, responses_events
from support.upstream import Scripted

from websocket_api.test_websocket import create, new_key, read_until, session


@pytest.fixture(scope="module")
def rig():
    bodies = []

    def respond(connection, head, data):
        bodies.append(body := json.loads(data))
        encrypts = "reasoning.encrypted_content" in body.get("include", [])
        if encrypts and body["model"] == "plain":
            connection.answer('{"error":{"message":"Encrypted content is not supported with this model."}}', 400)
            return True
        events = [e.replace('"object":', '"store": false, "object":') for e in responses_events(Said("Hm", "Yes", []))]
        connection.sse(*(e if encrypts else e.replace(f'"{SIGNATURE}"', "null") for e in events))
        connection.send("0\r\n\r\n")
        return True

    provider = Scripted({"thinker": respond, "plain": respond})
    node = Node(provider.toml())
    try:
        yield node.start(), new_key(node), bodies
    finally:
        node.stop()
        provider.stop()


def two_turns(rig, model, **settings):
    node, key, bodies = rig
    bodies.clear()
    with session(node, key) as ws:
        for text in ("one", "two"):
            create(ws, model=f"up/{model}", input=text, **settings)
            settings["previous_response_id"] = read_until(ws, "response.completed")["response"]["id"]
    return bodies


@pytest.mark.parametrize("settings", ({"store": False}, {}, {"include": ["message.output_text.logprobs"]}))
def test_the_next_turn_has_the_reasoning_whoever_chose_not_to_store(rig, settings):
    _, second = two_turns(rig, "thinker", **settings)
    assert "previous_response_id" not in second and second["include"][:-1] == settings.get("include", [])
    assert [item.get("encrypted_content") for item in second["input"]] == [None, SIGNATURE, None, None]


def test_a_model_that_rejects_encrypted_reasoning_is_called_without_it(rig):
    bodies = two_turns(rig, "plain", store=False)
    assert [("include" in body, len(body["input"])) for body in bodies] == [(True, 1), (False, 1), (False, 3)]
