"""A redaction changes how a body can be read. The guardrails that run after it must still see all of its text."""

import json

import pytest
from limits.test_limits import new_key

from guardrails.test_disguised_requests import CLOSE, EMAIL, Recording, code, responding, streaming

BAD = "forbidden plan"
CARD = 4111111111111111
VALUES_MAX = 1 << 20  # of a JSON document, in which a list of numbers is one value until it holds a placeholder


class Judging(Recording):
    """Its webhook blocks BAD."""

    def serve(self, connection):
        if (head := connection.read_head()) is None:
            return
        body = connection.read_body(head)
        if head.startswith("POST /hook"):
            connection.answer(json.dumps({"action": "block" if BAD.encode() in body else "allow"}), headers=CLOSE)
        elif head.startswith("GET"):
            connection.answer('{"data":[]}', headers=CLOSE)
        else:
            self.received = body
            self.respond(connection)


@pytest.fixture(scope="module")
def rig():
    own = Judging()
    try:
        own.node.start()
        for path, on_error in (("strict", "block"), ("lenient", "allow")):
            scope = {"direction": "both", "user_path": f"/{path}", "on_error": on_error}
            own.put("guardrails", f"pii-{path}", type="pii_redact", **scope)
            hook = {"url": f"{own.url}/hook", "timeout_ms": 60000}
            own.put("guardrails", f"hook-{path}", type="webhook", config=hook, **scope)
        own.put("guardrails", "restore", type="pii_redact", user_path="/restore", config={"restore": True})
        own.keys = {path: new_key(own.node, {}, user_path=f"/{path}") for path in ("strict", "lenient", "restore")}
        yield own
    finally:
        own.node.stop()
        own.upstream.stop()


def plain(text):
    head = f"HTTP/1.1 200 OK\r\ncontent-type: text/plain\r\ncontent-length: {len(text)}\r\n{CLOSE}\r\n"
    return lambda connection: connection.send(head + text)


def chat(text, zeros):
    return {"model": "first/m", "messages": [{"role": "user", "content": text, "json": [CARD] + [0] * zeros}]}


@pytest.mark.parametrize("zeros", [3, VALUES_MAX])
def test_a_placeholder_in_a_list_of_numbers_hides_no_request_from_a_webhook(rig, zeros):
    response = rig.send(rig.keys["strict"], "/v1/chat/completions", chat(BAD, zeros))
    assert code(response) == "guardrail_violation" and rig.received is None


@pytest.mark.parametrize("zeros", [3, VALUES_MAX])
@pytest.mark.parametrize("stream", [False, True])
def test_a_placeholder_in_a_list_of_numbers_hides_no_response_from_a_webhook(rig, zeros, stream):
    parts = [{"text": BAD}, {"functionCall": {"name": "f", "args": {"rows": [CARD] + [0] * zeros}}}]
    body = {"candidates": [{"content": {"parts": parts}, "finishReason": "STOP"}]}
    path = "/v1beta/models/google/m:" + ("streamGenerateContent?alt=sse" if stream else "generateContent")
    respond = streaming(json.dumps(body)) if stream else responding(body)
    response = rig.send(rig.keys["strict"], path, {"contents": []}, respond=respond)
    assert b"Guardrail '" in response.body and BAD.encode() not in response.body


def test_a_request_whose_known_values_cannot_be_removed_is_blocked(rig):
    rig.send(rig.keys["restore"], "/v1/chat/completions", chat(f"{CARD} ID{CARD}", 3))
    assert b"ID[CREDIT_CARD_1]" in rig.received
    response = rig.send(rig.keys["restore"], "/v1/chat/completions", chat(f"{CARD} ID{CARD}", VALUES_MAX))
    assert code(response) == "guardrail_violation" and rig.received is None


@pytest.mark.parametrize("key", ["strict", "lenient"])
@pytest.mark.parametrize("rest", ["is mine", "is {mine}"])
def test_a_text_that_begins_with_a_placeholder_is_still_a_text(rig, key, rest):
    response = rig.send(rig.keys[key], "/p/first/inference", {}, respond=plain(f"{EMAIL} {rest}"))
    assert (response.status, response.body.decode()) == (200, f"[EMAIL] {rest}")
    response = rig.send(rig.keys[key], "/p/first/inference", {}, respond=plain(f"{EMAIL} {rest}, a {BAD}"))
    assert code(response) == "guardrail_violation"


@pytest.mark.parametrize("text", ["[0.25,0.5]", f"[Music] write to {EMAIL}", f'[null,"{EMAIL}"]', " \n"])
def test_a_response_that_is_no_list_of_events_keeps_all_but_its_matches(rig, text):
    response = rig.send(rig.keys["strict"], "/p/first/inference", {}, respond=plain(text))
    assert (response.status, response.body.decode()) == (200, text.replace(EMAIL, "[EMAIL]"))


def test_a_list_of_events_that_breaks_off_is_not_read_as_a_text(rig):
    response = rig.send(rig.keys["strict"], "/p/first/inference", {}, respond=plain('[null,{"text":"a"},{"te'))
    assert code(response) == "guardrail_violation"
