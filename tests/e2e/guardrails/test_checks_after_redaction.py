"""A redaction changes how a body can be read. The guardrails that run after it must still see all of its text."""

import json

import pytest
from limits.test_limits import new_key

from guardrails.test_disguised_requests import CLOSE, EMAIL, Recording, code, responding, streaming

BAD = "forbidden plan"
PRIVATE = "private note"
CARD = 4111111111111111
VALUES_MAX = 1 << 20  # of a JSON document, in which a list of numbers is one value until it holds a placeholder


class Judging(Recording):
    """Its webhook blocks BAD, and masks PRIVATE."""

    def serve(self, connection, call):
        if call.head.startswith("POST /hook"):
            texts = [text.replace(PRIVATE, "[MASK]") for text in call.json()["texts"]]
            action = "block" if BAD.encode() in call.body else "replace"
            connection.answer(json.dumps({"action": action, "texts": texts}), headers=CLOSE)
        elif call.method == "GET":
            connection.answer('{"data":[]}', headers=CLOSE)
        else:
            self.received = call.body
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
        own.put("guardrails", "judged", type="webhook", config=hook, direction="output", user_path="/restore/judged")
        own.keys = {path: new_key(own.node, {}, user_path=f"/{path}") for path in ("strict", "lenient", "restore")}
        own.keys["restore-judged"] = new_key(own.node, {}, user_path="/restore/judged")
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


@pytest.mark.parametrize("stream", [False, True])
def test_halves_of_surrogate_pairs_do_not_move_a_redaction(rig, stream):
    text = "\ud83d\U0001f600" * 20 + f" ask {EMAIL} now"
    choice = {"index": 0, "delta" if stream else "message": {"content": text}, "finish_reason": "stop"}
    respond = streaming(json.dumps({"choices": [choice]}), "[DONE]") if stream else responding({"choices": [choice]})
    body = {"model": "first/m", "stream": stream, "messages": [{"role": "user", "content": text}]}
    response = rig.send(rig.keys["strict"], "/v1/chat/completions", body, respond=respond)
    assert b" ask [EMAIL] now" in rig.received and b" ask [EMAIL] now" in response.body


CALL = [{"index": 0, "id": "t", "type": "function", "function": {"name": "f", "arguments": ""}}]


def deltas(phrase):
    """In each, pii_redact still holds the last word of a text when the next text begins."""
    first, last = phrase.split()
    return {
        "a call": [{"content": f"{first} "}, {"content": last, "tool_calls": CALL}],
        "the response": [{"reasoning": f"{first} "}, {"reasoning": last, "content": "Hello"}, {"content": " you all"}],
        "held reasoning": [{"reasoning": "Hmm", "content": "So "}, {"content": f"{first} "}, {"content": last}],
        "the provider": [{"reasoning": f"{first} "}, {"content": "Hello you"}, {"reasoning": last}],
    }


def stream_of(rig, parts):
    chunks = [{"choices": [{"index": 0, "delta": delta}]} for delta in parts]
    chunks.append({"choices": [{"index": 0, "delta": {}, "finish_reason": "stop"}]})
    body = {"model": "first/m", "stream": True, "messages": [{"role": "user", "content": "hi"}]}
    respond = streaming(*map(json.dumps, chunks), "[DONE]")
    return rig.send(rig.keys["strict"], "/v1/chat/completions", body, respond=respond).body.decode()


def received_deltas(stream):
    chunks = [json.loads(line.removeprefix("data: ")) for line in stream.splitlines() if line.startswith("data: {")]
    return [choice["delta"] for chunk in chunks for choice in chunk["choices"]]


@pytest.mark.parametrize("cut_by", deltas(BAD))
def test_a_webhook_gets_a_text_whole_although_the_next_one_has_begun(rig, cut_by):
    assert "Guardrail 'hook-strict' blocked" in stream_of(rig, deltas(BAD)[cut_by])
    sent = deltas(PRIVATE)[cut_by]
    received = received_deltas(stream_of(rig, sent))
    for name in ("reasoning", "content"):
        before, after = ("".join(delta.get(name, "") for delta in parts) for parts in (sent, received))
        assert after == before.replace(PRIVATE, "[MASK]")


def test_a_replacement_keeps_the_order_of_texts_that_follow_each_other(rig):
    stream = stream_of(rig, [{"reasoning": f"a {PRIVATE}"}, {"content": "Hello you"}, {"tool_calls": CALL}])
    filled = [(name, value) for delta in received_deltas(stream) for name, value in delta.items() if value]
    assert filled == [("reasoning", "a [MASK]"), ("content", "Hello you"), ("tool_calls", CALL)]


def added(name, index):
    return {"type": "response.output_item.added", "output_index": index, "item": {"type": "message", "id": name}}


def delta(text, **address):
    return {"type": "response.output_text.delta", **address, "delta": text}


def responses_stream(rig, key, *events):
    """The deltas that the client gets, and whether a guardrail has ended the stream."""
    events = [*events, {"type": "response.completed", "response": {"output": []}}]
    body = {"model": "first/m", "stream": True, "store": False, "input": f"I am {EMAIL}"}
    response = rig.send(rig.keys[key], "/v1/responses", body, respond=streaming(*map(json.dumps, events)))
    lines = [line.removeprefix("data: ") for line in response.body.decode().splitlines() if line.startswith("data: {")]
    return [event for event in map(json.loads, lines) if "delta" in event], b"Guardrail '" in response.body


@pytest.mark.parametrize(
    ("address", "next_item"),
    [
        ({"output_index": 0}, ("second", 0)),
        ({"output_index": 0, "item_id": "not-announced"}, ("second", 0)),
        ({"output_index": 0, "item_id": "first"}, ("second", 0)),
        ({"item_id": "first"}, ("first", 1)),
    ],
)
def test_a_webhook_gets_a_text_whole_although_the_next_item_has_its_address(rig, address, next_item):
    deltas, _ = responses_stream(rig, "strict", added("first", 0), delta(f"a {PRIVATE}", **address), added(*next_item))
    assert "".join(event["delta"] for event in deltas) == "a [MASK]"


def test_a_text_is_rejected_if_no_event_could_carry_its_held_end(rig):
    assert responses_stream(rig, "strict", added("a b", 1), delta(f"a {PRIVATE}", item_id="a b")) == ([], True)
    deltas, _ = responses_stream(rig, "strict", added("a b", 1), delta(f"a {PRIVATE}", item_id="a b", output_index=1))
    assert "".join(event["delta"] for event in deltas) == "a [MASK]"


CALL_ENDS = {**added("call", 0), "type": "response.output_item.done"}


@pytest.mark.parametrize(
    ("first_id", "between", "second_id"),
    [
        (None, [added("call", 0)], None),
        (None, [added("call", 0), CALL_ENDS], None),
        (None, [added("call", 0), added("next", 0)], None),
        ("first", [added("call", 0)], None),
        ("late", [added("late", 0)], "late"),
        ("unknown", [added("call", 0)], "unknown"),
    ],
)
def test_a_delta_that_could_continue_the_text_of_another_item_is_rejected(rig, first_id, between, second_id):
    first, second = ({"output_index": 0, **({"item_id": name} if name else {})} for name in (first_id, second_id))
    events = [added("first", 0), delta("forbidden ", **first), *between, delta("plan", **second)]
    assert responses_stream(rig, "strict", *events) == ([], True)


@pytest.mark.parametrize(
    ("kinds", "pieces"),
    [
        (["reasoning_text", "output_text"], [["I ", "think"], ["Hello ", "you"]]),
        (["function_call_arguments"] * 2, [['{"a"', ":1}"], ['{"b"', ":2}"]]),
    ],
)
def test_items_that_all_have_one_index_pass_if_their_texts_cannot_be_confused(rig, kinds, pieces):
    events = []
    for number, (kind, parts) in enumerate(zip(kinds, pieces, strict=True)):
        events.append(added(f"item{number}", 0))
        events += [delta(part, output_index=0) | {"type": f"response.{kind}.delta"} for part in parts]
    deltas, rejected = responses_stream(rig, "strict", *events)
    assert not rejected and "".join(event["delta"] for event in deltas) == "".join(map("".join, pieces))


def test_a_choice_that_occurs_twice_in_an_event_keeps_the_order_of_its_text(rig):
    event = {"choices": [{"index": 0, "delta": {"content": "Hello dear world"}}, {"index": 0, "finish_reason": "stop"}]}
    response = rig.send(rig.keys["strict"], "/p/first/other", {}, respond=streaming(json.dumps(event), "[DONE]"))
    assert b'"Hello dear world"' in response.body


def test_restoring_joins_no_texts_that_a_webhook_has_read_apart(rig):
    events = [delta(f"{PRIVATE} forbidden ", content_index=1), delta("plan", content_index=0)]
    deltas, _ = responses_stream(rig, "restore-judged", *events)
    texts = ["".join(event["delta"] for event in deltas if event["content_index"] == index) for index in (0, 1)]
    assert texts == ["plan", "[MASK] forbidden "]
