"""Guardrails on responses that break off, are retried, or are not what the provider should send."""

import gzip
import json

import pytest
from limits.test_limits import admin, new_key
from support.node import Node, request, until
from support.upstream import Mock

ERROR = {"message": 'maximum context length "failed_generation": ' + "x" * 200, "param": 'a"failed_generation'}


def chat_event(text, finish=None):
    choice = {"index": 0, "delta": {"content": text}, "finish_reason": finish}
    return json.dumps({"id": "c", "object": "chat.completion.chunk", "model": "m", "choices": [choice]})


def gemini_event(text, **more):
    return json.dumps({"candidates": [{"content": {"role": "model", "parts": [{"text": text}]}, **more}]})


class Rig:
    """Its provider closes each connection after one response, whether that is complete or not."""

    MODELS = ["m"]

    def __init__(self, more_toml="", **env):
        self.respond, self.before_verdict = None, lambda: None
        self.upstream = Mock(self.serve, keep_alive=False)
        self.url = f"http://127.0.0.1:{self.upstream.port}"
        toml = "[admin]\nallow_private_networks = true\n"
        for name, kind in (("first", "openai"), ("second", "openai"), ("google", "gemini"), ("claude", "anthropic")):
            toml += f'[providers.{name}]\ntype = "{kind}"\nbase_url = "{self.url}/{name}"\napi_key = "k"\n'
            toml += f"models = {self.MODELS}\n[providers.{name}.resilience]\nmax_retries = 1\nbreaker_failures = 0\n"
        self.node = Node(toml=toml + more_toml, AURORA_SERVER_LOOPS="1", **env)

    def serve(self, connection, call):
        if call.head.startswith("POST /hook"):
            self.before_verdict()
            connection.answer('{"action":"allow"}', headers="connection: close\r\n")
        elif call.method == "POST" or "/content" in call.head:
            self.respond(connection, call.provider)
        else:
            connection.answer('{"data":[]}', headers="connection: close\r\n")

    def key(self, name, kind, **config):
        spec = {"type": kind, "direction": "output", "user_path": f"/{name}", "config": config}
        admin(self.node, "PUT", f"guardrails/{name}", spec)
        return new_key(self.node, {}, user_path=f"/{name}")

    def post(self, secret, path, **body):
        return request(self.node.proxy, "POST", path, body, {"authorization": f"Bearer {secret}"})


@pytest.fixture(scope="module")
def rig():
    own = Rig()
    try:
        own.node.start()
        own.redacted = own.key("redacted", "pii_redact")
        own.judged = own.key("judged", "webhook", url=f"{own.url}/hook")
        yield own
    finally:
        own.node.stop()
        own.upstream.stop()


HI = [{"role": "user", "content": "hi"}]
STREAMS = {
    "/v1/responses": {"input": "hi"},
    "/v1/chat/completions": {"messages": HI},
    "/v1/messages": {"messages": HI, "max_tokens": 9},
}


@pytest.mark.parametrize("path", STREAMS)
@pytest.mark.parametrize("finished", [False, True])
def test_the_end_of_a_translated_stream_that_broke_off_is_checked(rig, path, finished):
    last = gemini_event(" or bob@example.org", **({"finishReason": "STOP"} if finished else {}))
    rig.respond = lambda connection, _: connection.sse(gemini_event("Ask ann@example.org first"), last)
    text = rig.post(rig.redacted, path, model="google/m", stream=True, **STREAMS[path]).body.decode()
    assert "@" not in text and "Ask [EMAIL]" in text
    if finished:
        assert text.count("[EMAIL]") >= 2
    text = rig.post(rig.judged, path, model="google/m", stream=True, **STREAMS[path]).body.decode()
    assert "@" not in text and "error" in text


def test_a_held_stream_that_stalls_after_a_keep_alive_ends_with_an_error_and_is_billed():
    def respond(connection, _):
        connection.sse(chat_event("word " * 100), chat_event("", "stop"))
        connection.wait_closed(30)

    own = Rig('[providers.first.timeouts]\nidle = "2s"\n', AURORA_SERVER_KEEPALIVE_INTERVAL="100ms")
    own.respond = respond
    try:
        own.node.start()
        secret = own.key("judged", "webhook", url=f"{own.url}/hook")
        text = own.post(secret, "/v1/messages", model="first/m", stream=True, messages=HI, max_tokens=999).body.decode()
        assert text.startswith(": keep-alive") and "provider_timeout" in text and "message_stop" not in text
        (row,) = until(lambda: admin(own.node, "GET", "usage/log").json()["entries"], "the request is logged", 30)
        assert row["outcome"] == "timeout" and row["output_tokens"] > 50
    finally:
        own.node.stop()
        own.upstream.stop()


def test_a_fallback_does_not_send_what_a_webhook_has_held_of_the_failed_attempt(rig):
    def respond(connection, provider):
        connection.sse(chat_event(f"from {provider}"))
        if provider == "second":
            connection.event(chat_event("", "stop"))
            connection.event("[DONE]")
            connection.send("0\r\n\r\n")

    rig.respond = respond
    targets = [{"model": "first/m"}, {"model": "second/m", "order": 1}]
    admin(rig.node, "PUT", "aliases/both", {"targets": targets})

    def fallback():
        """A failure that takes more than half a second is not retried."""
        text = rig.post(rig.judged, "/v1/messages", model="both", stream=True, messages=HI, max_tokens=9).body.decode()
        return "from second" in text and text

    text = until(fallback, "the fallback responds", 60)
    assert "from first" not in text and text.count("event: message_start") == 1


def test_a_reworded_error_outlasts_its_check(rig):
    def respond(connection, provider):
        status, body = (400, {"error": ERROR}) if provider == "first" else (200, {"choices": []})
        connection.answer(json.dumps(body), status, "connection: close\r\n")

    def ask(secret, model):
        return rig.post(secret, "/v1/chat/completions", model=model, messages=HI)

    rig.respond = respond
    expected = ask(rig.redacted, "first/m").json()
    assert expected["error"]["code"] == "context_length_exceeded"
    others = []
    rig.before_verdict = lambda: others.append(ask(rig.redacted, "second/m").status)
    try:
        assert ask(rig.judged, "first/m").json() == expected and others == [200]
    finally:
        rig.before_verdict = lambda: None


def test_a_stream_is_unreadable_where_a_translation_expects_none(rig):
    def respond(connection, _):
        connection.sse('{"totalTokens":3}')
        connection.send("0\r\n\r\n")

    rig.respond = respond
    assert rig.post(rig.redacted, "/v1/embeddings", model="google/m", input="hi").status == 502
    counted = rig.post(rig.redacted, "/v1/messages/count_tokens", model="google/m", messages=HI)
    assert (counted.status, counted.headers["x-aurora-estimated"]) == (200, "tokens")


def raw_response(body, status=200, headers="content-type: text/event-stream"):
    head = f"HTTP/1.1 {status} X\r\n{headers}\r\nconnection: close\r\ncontent-length: {len(body)}\r\n\r\n"
    return lambda connection, _: connection.send(head.encode() + body)


@pytest.mark.parametrize("form", ["{}", "{}\n{}\n", "data: {{}}\n{}\n\n", "data: [DONE] {}\n\n"])
def test_text_outside_of_events_cannot_be_checked(rig, form):
    rig.respond = raw_response(form.format(*[chat_event("ann@example.org")] * 2).encode())
    text = rig.post(rig.redacted, "/v1/chat/completions", model="first/m", stream=True, messages=HI).body.decode()
    assert "@" not in text and "cannot check" in text


def test_comments_and_other_fields_of_events_pass(rig):
    stream = f"\ufeff: hi\r\n\r\nid: 1\r\nretry: 5\r\ndata:{chat_event('a ', 'stop')}\r\n\r\ndata: [DONE] \n\n"
    rig.respond = raw_response(stream.encode())
    text = rig.post(rig.redacted, "/v1/chat/completions", model="first/m", stream=True, messages=HI).body.decode()
    assert '"a "' in text and "[DONE]" in text and "error" not in text


def test_a_part_of_a_download_is_not_sent(rig):
    def download(respond):
        rig.respond = respond
        headers = {"authorization": f"Bearer {rig.redacted}"}
        return request(rig.node.proxy, "GET", "/p/first/files/file-1/content", None, headers)

    packed, plain = gzip.compress(b"to ann@example.org"), "content-type: text/plain"
    assert download(raw_response(packed, 200, plain + "\r\ncontent-encoding: gzip")).body == b"to [EMAIL]"
    assert download(raw_response(packed[:-12], 200, plain + "\r\ncontent-encoding: gzip")).status == 502
    assert download(raw_response(b"to ann@", 206, plain)).json()["error"]["code"] == "guardrail_violation"


@pytest.mark.parametrize("path", STREAMS)
def test_a_stream_that_is_made_of_a_whole_response_is_checked_as_a_stream(rig, path):
    body = gemini_event("Ask ann@example.org", finishReason="STOP").encode()
    rig.respond = raw_response(body, 200, "content-type: application/json")
    for secret, expected in ((rig.redacted, "Ask [EMAIL]"), (rig.judged, "Ask ann@example.org")):
        response = rig.post(secret, path, model="google/m", stream=True, **STREAMS[path])
        assert response.headers["content-type"].startswith("text/event-stream")
        lines = response.body.decode().splitlines()
        events = [json.loads(line[6:]) for line in lines if line.startswith("data: ") and line != "data: [DONE]"]
        deltas = [event.get("delta") or (event.get("choices") or [{}])[0].get("delta", {}) for event in events]
        assert "".join(d if isinstance(d, str) else d.get("text") or d.get("content") or "" for d in deltas) == expected


def test_a_stream_through_p_breaks_off_in_the_protocol_of_its_provider(rig):
    rig.respond = lambda connection, _: connection.sse('{"type":"ping"}')
    response = rig.post(rig.redacted, "/p/claude/v1/messages", model="m", stream=True, messages=HI, max_tokens=9)
    assert b'event: error\ndata: {"type":"error"' in response.body
