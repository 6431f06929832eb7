"""A provider sends a list of numbers where objects are expected. The parser keeps no elements of such a list."""

import json
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from guardrails.test_disguised_requests import CLOSE, Recording, responding
from limits.test_limits import new_key
from support.node import request

CHAT = {"model": "google/m", "messages": [{"role": "user", "content": "hi"}]}


@pytest.fixture
def rig():
    own = Recording()
    try:
        own.node.start()
        yield own
    finally:
        own.node.stop()
        own.upstream.stop()


def test_an_error_shows_nothing_of_the_response_that_was_translated_before_it(rig):
    waiting, released = threading.Event(), threading.Event()

    def respond(connection):
        if waiting.is_set():
            candidate = {"content": {"parts": [{"text": "hi"}]}, "finishReason": "STOP"}
            body = {"x": {"error": {"message": "of the other key"}}, "candidates": [candidate]}
            connection.answer(json.dumps(body), headers=CLOSE)
        else:
            waiting.set()
            released.wait(30)
            connection.answer("[1]", 400, CLOSE)

    def chat(key):
        return request(rig.node.proxy, "POST", "/v1/chat/completions", CHAT, {"authorization": f"Bearer {key}"})

    rig.respond = respond
    with ThreadPoolExecutor(1) as pool:
        first = pool.submit(chat, new_key(rig.node, {}))
        assert waiting.wait(30)
        second = chat(new_key(rig.node, {}))
        released.set()
    assert (first.result().status, second.status) == (400, 200)
    assert b"other key" not in first.result().body


def test_a_list_of_stored_objects_may_end_with_numbers(rig):
    key = new_key(rig.node, {}, user_path="/team")
    response = rig.send(key, "/v1/files", None, "GET", respond=responding({"data": [], "sizes": [1]}))
    assert response.status == 200 and response.json()["data"] == []
