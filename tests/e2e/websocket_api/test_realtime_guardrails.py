"""Output guardrails in a Realtime session."""

import contextlib
import json
import threading

import pytest
from support.node import request, until
from support.realtime_provider import KEY, Realtime
from support.upstream import Mock

from websocket_api.test_websocket import (
    VOICE,
    closed,
    create,
    new_key,
    read_until,
    rows,
    session,
    started,
    status_of,
    write,
)

USAGE = {"input_tokens": 10, "output_tokens": 20}
PII = {"type": "pii_redact", "direction": "output"}
BAN = {"type": "regex_block", "direction": "output", "config": {"patterns": ["top secret"]}}


@pytest.fixture(scope="module")
def voice():
    own = Realtime()
    yield own
    own.stop()


@pytest.fixture(scope="module")
def gateway(voice):
    yield from started(voice, AURORA_ADMIN_ALLOW_PRIVATE_NETWORKS="true")


def guarded_key(node, name, guardrail):
    write(node, f"guardrails/{name}", {**guardrail, "user_path": f"/{name}"})
    return new_key(node, user_path=f"/{name}")


def response(name, *deltas, kind="response.output_text"):
    place = {"response_id": name, "item_id": f"item_{name}", "output_index": 0, "content_index": 0}
    item = {"id": f"item_{name}", "role": "assistant", "content": [{"type": "output_text", "text": "".join(deltas)}]}
    return [
        {"type": "response.created", "response": {"id": name}},
        *({"type": f"{kind}.delta", **place, "delta": delta} for delta in deltas),
        {"type": f"{kind}.done", **place, "text": "".join(deltas)},
        {"type": "conversation.item.done", "item": item},
        {"type": "response.done", "response": {"id": name, "status": "completed", "output": [item], "usage": USAGE}},
    ]


def play(ws, voice, script):
    voice.script = script
    create(ws, response={"instructions": "script", "output_modalities": ["text"]})


def events_until(ws, kind="response.done", count=1):
    events = []
    while sum(event["type"] == kind for event in events) < count:
        events.append(json.loads(ws.recv(30)))
    return events


def text_of(events, name):
    return "".join(event.get("delta", "") for event in events if event.get("response_id") == name)


def update(ws, **settings):
    ws.send(json.dumps({"type": "session.update", "session": settings}))


@pytest.mark.parametrize("kind", ["response.output_text", "response.audio_transcript"])
def test_interleaved_responses_are_redacted(gateway, voice, kind):
    key = guarded_key(gateway, "pii", PII)
    first, second = response("a", "to ann@exa", "mple.org", kind=kind), response("b", "no", "thing", kind=kind)
    with session(gateway, key, VOICE) as ws:
        play(ws, voice, [event for pair in zip(first, second, strict=True) for event in pair])
        events = events_until(ws, count=2)
    assert (text_of(events, "a"), text_of(events, "b")) == ("to [EMAIL]", "nothing")
    assert "ann@" not in json.dumps(events)
    assert sorted(row["guardrails"] for row in rows(gateway, key, 2)) == ["passed", "redacted"]


def test_a_large_event_is_checked_on_another_thread_and_keeps_its_place(gateway, voice):
    with session(gateway, guarded_key(gateway, "pii", PII), VOICE) as ws:
        play(ws, voice, response("a", "word " * 20_000 + "ann@exa", "mple.org"))
        events = events_until(ws)
    assert text_of(events, "a") == "word " * 20_000 + "[EMAIL]"
    assert "ann@" not in json.dumps(events)


def test_a_blocked_turn_is_cancelled_and_metered_and_the_session_continues(gateway, voice):
    key = guarded_key(gateway, "ban", BAN)
    script = response("a", "it is top ", "secret now", " and more")
    with session(gateway, key, VOICE) as ws:
        play(ws, voice, [*script[:3], None, *script[3:]])
        *events, error, done = events_until(ws)
        assert (text_of(events, "a"), error["error"]["code"]) == ("it is ", "guardrail_violation")
        assert (done["response"]["status"], done["response"]["output"]) == ("incomplete", [])
        assert (voice.events[-1]["type"], voice.events[-1]["response_id"]) == ("response.cancel", "a")
        play(ws, voice, [{**script[-2], "type": "conversation.item.retrieved"}, *response("b", "fine")])
        events = events_until(ws)
        assert (events[0]["error"]["code"], text_of(events, "b")) == ("guardrail_violation", "fine")
    blocked, passed = rows(gateway, key, 2)
    assert (blocked["guardrails"], passed["guardrails"]) == ("blocked by ban", "passed")
    assert int(blocked["cost_nano_usd"]) == int(passed["cost_nano_usd"]) > 0


def test_a_transcription_is_checked(gateway, voice):
    key = guarded_key(gateway, "pii", PII)
    kind = "conversation.item.input_audio_transcription"
    deltas = [{"type": f"{kind}.delta", "item_id": "i", "delta": delta} for delta in ("ann@exa", "mple.org")]
    last = {"type": f"{kind}.completed", "item_id": "i", "transcript": "ann@example.org", "usage": {"seconds": 1}}
    with session(gateway, key, VOICE) as ws:
        play(ws, voice, [*deltas, last, *response("a", "hi")])
        assert "ann@" not in json.dumps(events_until(ws))
    assert [row["guardrails"] for row in rows(gateway, key, 2)] == ["redacted", "passed"]


@contextlib.contextmanager
def webhook(node, name, **config):
    """Checks both directions. It blocks "no", deletes "<cut>", and responds about output only while `go_on` is set."""

    def serve(connection, call):
        check = call.json()
        if check["direction"] == "output":
            hook.go_on.wait(30)
        texts = [text.replace("<cut>", "") for text in check["texts"]]
        action = "block" if "no" in texts else "allow" if texts == check["texts"] else "replace"
        with contextlib.suppress(OSError):
            connection.answer(json.dumps({"action": action, "texts": texts}))

    hook = Mock(serve)
    hook.go_on = threading.Event()
    try:
        config["url"] = f"{hook.url}/"
        hook.key = guarded_key(node, name, {"type": "webhook", "direction": "both", "config": config})
        yield hook
    finally:
        hook.go_on.set()
        hook.stop()


def test_a_webhook_reads_a_whole_response_while_the_client_goes_on_typing(gateway, voice):
    with webhook(gateway, "hook") as hook, session(gateway, hook.key, VOICE) as ws:
        play(ws, voice, response("a", "n", "o") + response("b", "y", "es"))
        until(lambda: any(call["direction"] == "output" for call in hook.bodies), "the webhook is called")
        update(ws, instructions="typed meanwhile")
        hook.go_on.set()
        events = events_until(ws, "session.updated")
        assert [event["type"] for event in events[1:4]] == ["error", "response.done", "response.created"]
        assert (text_of(events, "a"), text_of(events, "b")) == ("", "yes")
        assert [call["texts"] for call in hook.bodies if call["direction"] == "output"] == [["no"], ["yes"]]
        assert [row["guardrails"] for row in rows(gateway, hook.key, 2)] == ["blocked by hook", "passed"]


def test_a_detector_checks_events_and_responses_in_chunks(gateway, voice):
    words = "".join(f"word {number} " for number in range(400))
    with webhook(gateway, "chunks", chunk_bytes=1024) as hook, session(gateway, hook.key, VOICE) as ws:
        hook.go_on.set()
        play(ws, voice, response("a", words, "<cut>end"))
        assert text_of(events_until(ws), "a") == words + "end"
        update(ws, instructions="no")
        assert events_until(ws, "error")[-1]["error"]["code"] == "guardrail_violation"
        assert max(len("".join(call["texts"])) for call in hook.bodies) <= 1024


def test_an_event_is_admitted_as_a_webhook_has_left_it(gateway):
    with webhook(gateway, "cut"):
        key = new_key(gateway, user_path="/cut", denied_models=["whisper-1"])
        with session(gateway, key, VOICE) as ws:
            read_until(ws, "session.created")
            update(ws, input_audio_transcription={"model": "whis<cut>per-1"})
            assert json.loads(ws.recv(30))["error"]["code"] == "model_not_allowed"


def test_a_webhook_that_does_not_respond_blocks_the_turn(gateway, voice):
    with webhook(gateway, "late", timeout_ms=1000) as hook, session(gateway, hook.key, VOICE) as ws:
        play(ws, voice, response("a", "yes"))
        assert read_until(ws, "response.created")["error"]["code"] == "guardrail_violation"


def test_a_session_that_ends_while_a_webhook_waits_meters_its_turn(gateway, voice):
    with webhook(gateway, "slow", timeout_ms=30_000) as hook, session(gateway, hook.key, VOICE) as ws:
        play(ws, voice, response("a", "yes"))
        until(lambda: any(call["direction"] == "output" for call in hook.bodies), "the webhook is called")
        gateway.ctl("keys", "deactivate", hook.key["id"])
        assert read_until(ws, "response.created")["error"]["code"] == "deactivated_api_key"
        assert int(rows(gateway, hook.key, 1)[0]["output_tokens"]) == USAGE["output_tokens"]


def assert_rejected_for_audio(ws):
    events = events_until(ws, "error")
    assert (events[-1]["error"]["code"], closed(ws)) == ("guardrail_unsupported", 1008)
    assert "'pii'" in events[-1]["error"]["message"] and "AAAA" not in json.dumps(events)


@pytest.mark.parametrize(
    "event",
    [
        {"type": "session.update", "session": {"output_modalities": ["audio"]}},
        {"type": "session.update", "session": {"modalities": ["text", "audio"]}},
        {"type": "response.create", "response": {"output_modalities": ["audio"]}},
        {"type": "response.create"},  # by the provider's default
        {"type": "input_audio_buffer.commit"},  # the provider begins the turn
        {"type": "response.create", "response": {"output_modalities": ["text"]}},  # it sends audio all the same
    ],
)
def test_audio_ends_the_session_with_the_reason(gateway, event):
    with session(gateway, guarded_key(gateway, "pii", PII), VOICE) as ws:
        read_until(ws, "session.created")
        ws.send(json.dumps(event))
        assert_rejected_for_audio(ws)


def test_a_session_that_is_set_to_text_needs_no_modalities_in_its_turns(gateway, voice):
    voice.script = response("a", "hi")
    with session(gateway, guarded_key(gateway, "pii", PII), VOICE) as ws:
        update(ws, output_modalities=["text"])
        create(ws, response={"instructions": "script"})
        assert text_of(events_until(ws), "a") == "hi"


def test_the_handshake_is_rejected_if_a_guardrail_cannot_be_enforced(gateway):
    headers = {"x-api-key": guarded_key(gateway, "pii", PII)["value"]}
    for modality, status in [("audio", 403), ("text", 101)]:
        settings = {"session": {"output_modalities": [modality]}}
        secret = request(gateway.proxy, "POST", "/v1/realtime/client_secrets", settings, headers).json()
        assert status_of(gateway, secret, VOICE) == status
    prompt = {"type": "system_prompt", "config": {"text": "Be brief."}}
    assert status_of(gateway, guarded_key(gateway, "prompt", prompt), VOICE) == 403
    restore = {"type": "pii_redact", "config": {"restore": True}}
    assert status_of(gateway, guarded_key(gateway, "restore", restore), VOICE) == 403


@pytest.mark.parametrize("guardrail", [{"type": "sensitive_data"}, {**PII, "action": "monitor"}])
def test_sensitive_data_and_a_monitor_leave_a_session_with_audio_alone(gateway, voice, guardrail):
    with session(gateway, guarded_key(gateway, "lenient", guardrail), VOICE) as ws:
        voice.script = response("a", "to ann@exa", "mple.org")
        create(ws, response={"instructions": "script", "output_modalities": ["audio"]})
        assert text_of(events_until(ws), "a") == "to ann@example.org"


def test_a_guardrail_applies_to_a_running_session_even_if_streams_are_not_revoked(voice):
    with contextlib.contextmanager(started)(voice, AURORA_SERVER_REVOKE_RUNNING_STREAMS="false") as node:
        script = response("a", "to ", "ann@exa", "mple.org")
        with session(node, new_key(node), VOICE) as ws:
            play(ws, voice, [*script[:2], None, script[2], None, *script[3:]])
            read_until(ws, "response.output_text.delta")
            write(node, "guardrails/pii", PII)
            ws.send('{"type":"input_audio_buffer.clear"}')
            read_until(ws, "response.output_text.delta")
            write(node, "guardrails/pii", {**PII, "enabled": False})
            ws.send('{"type":"input_audio_buffer.clear"}')
            assert text_of(events_until(ws), "a") == "[EMAIL]"
            write(node, "guardrails/pii", PII)
            ws.send('{"type":"input_audio_buffer.commit"}')
            assert_rejected_for_audio(ws)


def test_a_delta_after_the_end_of_its_response_is_dropped(gateway, voice):
    created, delta, *_, done = response("a", "to ann@exa")
    with session(gateway, guarded_key(gateway, "late", PII), VOICE) as ws:
        play(ws, voice, [created, delta, done, {**delta, "delta": "mple.org now "}, *response("a", " again")])
        assert text_of(events_until(ws, count=2), "a") == "to ann@exa again"


def test_a_session_cannot_change_to_a_model_with_other_guardrails(gateway):
    write(gateway, "guardrails/strict", {**BAN, "direction": "input", "user_path": "/nobody"})
    write(gateway, "workflows/voice%2Fstrict", {"guardrails": [{"ref": "strict", "step": 1}]})
    with session(gateway, new_key(gateway), VOICE) as ws:
        read_until(ws, "session.created")
        for members in ('"model":"strict"', '"mod\\u0065l":"strict"', '"model":"gpt-realtime","model":"strict"'):
            ws.send('{"type":"session.update","session":{"instructions":"top secret",' + members + "}}")
            assert events_until(ws, "error")[-1]["error"]["code"] == "workflow_not_enforceable"
        update(ws, model="gpt-realtime")
        assert [event["type"] for event in events_until(ws, "session.updated")] == ["session.updated"]
    with session(gateway, new_key(gateway), VOICE + "&intent=transcription") as ws:
        update(ws, audio={"input": {"transcription": {"model": "strict"}}})
        assert events_until(ws, "error")[-1]["error"]["code"] == "workflow_not_enforceable"
    write(gateway, "workflows/voice%2Fstrict", None, "DELETE")  # Its list would shadow the guardrails of other tests.


def test_an_alias_in_another_case_gets_the_guardrails_of_its_unlisted_target(gateway, voice):
    url, credentials = f"http://{voice.host}:9800/v1", [{"id": "a", "api_key": KEY}]
    write(gateway, "providers/open", {"type": "openai", "base_url": url, "credentials": credentials})
    write(gateway, "guardrails/of-unlisted", {**PII, "user_path": "/nobody"})
    write(gateway, "workflows/open%2Fgpt-realtime", {"guardrails": [{"ref": "of-unlisted", "step": 1}]})
    write(gateway, "aliases/talk", {"targets": [{"model": "open/gpt-realtime"}]})
    with session(gateway, new_key(gateway), "/v1/realtime?model=TALK") as ws:
        play(ws, voice, response("a", "ann@example.org"))
        assert text_of(events_until(ws), "a") == "[EMAIL]"
