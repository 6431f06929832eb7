"""What a guardrail stops in a relayed response, it also stops in a translated one."""

import base64
import json

import pytest
from support.outcomes import outcome_of
from support.wire import PROTOCOLS, Rig, events_of, stream, whole

EMAIL = "ann@example.org"
HALVES = ("Write to ann@exa", "mple.org today.")
INTERRUPTIONS = {
    "signature": {"reasoning_details": [{"type": "reasoning.encrypted", "data": "c2lnbmF0dXJl", "index": 0}]},
    "reasoning": {"reasoning_content": "hm"},
    "call": {"tool_calls": [{"index": 0, "id": "c", "type": "function", "function": {"name": "f", "arguments": "{}"}}]},
}
modes = pytest.mark.parametrize("streamed", [False, True], ids=["whole", "stream"])
guardrails = pytest.mark.parametrize("guardrail", ["pii_redact", "webhook"])


def clients_of(provider):
    return pytest.mark.parametrize("client", [protocol for protocol in PROTOCOLS if protocol != provider])


@pytest.fixture(scope="module")
def rig():
    own = Rig({})
    own.verdict = lambda texts: {"action": "replace", "texts": [text.replace(EMAIL, "[EMAIL]") for text in texts]}
    try:
        own.node.start()
        own.guarded = {kind: own.key(kind) for kind in ("pii_redact", "webhook")}
        yield own
    finally:
        own.stop()


def event(document):
    return f"data: {json.dumps(document)}\n\n".encode()


def gemini(parts, streamed=True):
    def document(own, last):
        return {"candidates": [{"content": {"role": "model", "parts": own}, "finishReason": "STOP" if last else None}]}

    if streamed:
        return stream([event(document([part], part is parts[-1])) for part in parts])
    return whole(document(parts, True))


def file(media_type, content):
    return {"inlineData": {"mimeType": media_type, "data": base64.b64encode(content).decode()}}


def interrupted(front, back, delta):
    events = events_of("chat", front, back)
    return stream([*events[:2], event({"choices": [{"index": 0, "delta": delta}]}), *events[2:]])


def text_of(client, response):
    return outcome_of(client, response.status, response.body).text


@clients_of("gemini")
@modes
@guardrails
def test_a_generated_text_file_is_redacted(rig, client, streamed, guardrail):
    for media_type in ("text/csv", "image/svg+xml"):
        rig.always(gemini([{"text": "Here"}, file(media_type, f'"Ann",{EMAIL}'.encode())], streamed))
        response = rig.post(rig.guarded[guardrail], client, "gemini", streamed=streamed)
        assert text_of(client, response) == 'Here\n"Ann",[EMAIL]\n'


@clients_of("gemini")
@modes
def test_on_error_applies_to_a_generated_document_but_not_to_a_picture(rig, client, streamed):
    lenient = rig.key()
    rig.guardrail(lenient["name"], "pii_redact", user_path=f"/{lenient['name']}", on_error="allow")
    document, picture = file("application/pdf", b"%PDF-1.4 a text"), file("image/png", b"\x89PNG\r\n\x1a\n" + bytes(40))
    strict = rig.guarded["pii_redact"]
    for key, part, passes in ((strict, document, False), (lenient, document, True), (strict, picture, True)):
        rig.always(gemini([{"text": "Here"}, part], streamed))
        body = rig.post(key, client, "gemini", streamed=streamed).body
        assert (part["inlineData"]["data"][:4].encode() in body, b"cannot check" in body) == (passes, not passes)


@clients_of("gemini")
@guardrails
def test_a_signature_on_the_last_chunk_does_not_cut_the_text(rig, client, guardrail):
    rig.always(gemini([{"text": HALVES[0]}, {"text": HALVES[1], "thoughtSignature": "c2lnbmF0dXJl"}]))
    assert text_of(client, rig.post(rig.guarded[guardrail], client, "gemini")) == "Write to [EMAIL] today."


@clients_of("chat")
@guardrails
def test_an_interrupted_text_passes_unless_a_match_spans_the_interruption(rig, client, guardrail):
    for name, delta in INTERRUPTIONS.items():
        rig.always(interrupted(*HALVES, delta))
        body = rig.post(rig.guarded[guardrail], client, "chat").body
        assert b"mple.org" not in body and b"cannot check" in body, name
        rig.always(interrupted("Write to", " me today.", delta))
        assert text_of(client, rig.post(rig.guarded[guardrail], client, "chat")) == "Write to me today.", name


@guardrails
def test_a_call_of_gemini_ends_its_text(rig, guardrail):
    rig.always(gemini([{"text": EMAIL}, {"functionCall": {"name": "f", "args": {}}}, {"text": "Next"}]))
    assert text_of("messages", rig.post(rig.guarded[guardrail], "messages", "gemini")) == "[EMAIL]Next"


@clients_of("chat")
@modes
@guardrails
def test_an_error_that_quotes_the_model_is_checked(rig, client, streamed, guardrail):
    error = {"error": {"message": f"no tool {EMAIL}", "type": "invalid_request_error", "failed_generation": EMAIL}}
    rig.always(stream([event(error)]) if streamed else whole(error, 400))
    response = rig.post(rig.guarded[guardrail], client, "chat", streamed=streamed)
    expected = b"a guardrail withholds" if streamed and guardrail == "webhook" else b"no tool [EMAIL]"
    assert response.status >= 400 and expected in response.body and EMAIL.encode() not in response.body
