"""The Responses API over WebSocket, and Realtime."""

import contextlib
import json
import signal
import socket
import time
from datetime import datetime

import openai
import pytest
from support.billed_cluster import admin
from support.elastic import eventually
from support.failover import ActivePassive
from support.issuer import Issuer
from support.mcp_peers import LEGACY, Client, Server
from support.node import Node, free_address, request, until
from support.polyglot import Said, responses_events
from support.realtime_provider import KEY, PRICE, Realtime
from support.upstream import Mock
from websockets.exceptions import ConnectionClosed, InvalidStatus
from websockets.sync.client import connect

VOICE = "/v1/realtime?model=voice/gpt-realtime"
HANDSHAKE = {
    "connection": "Upgrade",
    "upgrade": "websocket",
    "sec-websocket-version": "13",
    "sec-websocket-key": "A" * 22 + "==",
}
SLOW = {"model": "demo-anthropic/demo-slow", "input": "word " * 400}


@pytest.fixture(scope="module")
def voice():
    own = Realtime()
    yield own
    own.stop()


def started(voice, **env):
    down = voice.toml("down").replace(voice.host, free_address())
    node = Node(voice.toml() + voice.toml("azure", "azure", "") + down, **env)
    try:
        node.start()
        write(node, "model-pricing/voice%2Fgpt-realtime", PRICE)
        yield node
    finally:
        node.stop()


@pytest.fixture(scope="module")
def gateway(voice):
    yield from started(voice)


@pytest.fixture
def small(voice):
    yield from started(
        voice,
        AURORA_SERVER_LIMITS_WEBSOCKET_SESSIONS_MAX="3",
        AURORA_SERVER_LIMITS_WEBSOCKET_MESSAGE_MAX_BYTES="100000",
        AURORA_SERVER_LIMITS_BODY_MAX_BYTES="400000",
        AURORA_SERVER_DRAIN_TIMEOUT="1h",
    )


@pytest.fixture
def short_drain(voice):
    yield from started(voice, AURORA_SERVER_DRAIN_TIMEOUT="1s")


def write(node, path, body, method="PUT"):
    return admin(node, method, f"{path}?wait=all&timeout_ms=30000", body)


def new_key(node, **more):
    return write(node, "auth-keys", {"name": "k", **more}, "POST")


def rows(node, key, count):
    def found():
        return [
            row for row in admin(node, "GET", "usage/log?page_size=500")["entries"] if row["auth_key_id"] == key["id"]
        ]

    eventually(lambda: len(found()), count)
    return sorted(found(), key=lambda row: (datetime.fromisoformat(row["started_at"]), int(row["id"])))


def session(node, key, path="/v1/responses", **more):
    headers = {"authorization": f"Bearer {key['value']}"} if key else {}
    return connect(
        f"ws://{node.host}:8080{path}",
        additional_headers=headers,
        proxy=None,
        max_size=None,
        **{"max_queue": None, **more},
    )


def status_of(node, key, path, **more):
    try:
        with session(node, key, path, **more):
            return 101
    except InvalidStatus as error:
        return error.response.status_code


def read_until(ws, *kinds):
    while (event := json.loads(ws.recv(30)))["type"] not in (*kinds, "error"):
        pass
    return event


def create(ws, **event):
    ws.send(json.dumps({"type": "response.create", **event}))


def turn(ws, model="demo/demo", **event):
    create(ws, model=model, store=False, **event)
    return read_until(ws, "response.completed")


def speak(ws, wish="", last="response.done"):
    create(ws, response={"instructions": wish})
    return read_until(ws, last)


def hear_out(ws):
    with contextlib.suppress(ConnectionClosed):
        ws.send('{"type":"input_audio_buffer.clear"}')
    return read_until(ws, "response.done")


def closed(ws):
    with pytest.raises(ConnectionClosed):
        while True:
            ws.recv(30)
    return ws.close_code


@pytest.mark.parametrize(
    "path", ["/v1/chat/completions", "/v1/live/sessions", "/mcp", "/p/demo/v1/responses", "/nothing"]
)
def test_an_upgrade_that_is_not_served_gets_426(gateway, path):
    assert status_of(gateway, new_key(gateway), path) == 426


def test_an_offer_of_http2_is_ignored(gateway):
    headers = {"authorization": f"Bearer {new_key(gateway)['value']}", "connection": "Upgrade", "upgrade": "h2c"}
    assert request(gateway.proxy, "GET", "/v1/models", None, headers).status == 200


@pytest.mark.parametrize("model", ["demo/demo", "demo-anthropic/demo", "demo-gemini/demo"])
def test_each_turn_is_a_request(gateway, model):
    key = new_key(gateway, denied_models=["demo-anthropic/demo-slow"])
    with session(gateway, key) as ws:
        previous = turn(ws, model, generate=False, input="to be kept")["response"]["id"]
        for _ in range(10):
            response = turn(ws, model, input="more words", previous_response_id=previous)["response"]
            previous = response["id"]
        denied = turn(ws, **SLOW)
        assert (denied["status"], denied["error"]["code"]) == (403, "model_not_allowed")
        assert (
            turn(ws, model, input="x", previous_response_id="resp_1")["error"]["code"] == "previous_response_not_found"
        )
        assert turn(ws, model, input="x")["type"] == "response.completed"
    tokens = [int(row["input_tokens"]) for row in rows(gateway, key, 12)[:10]]
    assert tokens[-1] == response["usage"]["input_tokens"]
    assert tokens == sorted(set(tokens)) or model == "demo/demo"  # whose Responses API counts only the last message


def test_lanes_run_side_by_side_and_a_turn_can_be_steered(gateway):
    key = new_key(gateway)
    with session(gateway, key) as ws:
        create(ws, stream_id="slow", **SLOW)
        assert turn(ws, stream_id="quick", input="hi")["stream_id"] == "quick"
    with session(gateway, key) as ws:
        create(ws, model="demo-anthropic/demo-slow", input="word " * 40, store=False)
        first = read_until(ws, "response.created")["response"]["id"]
        ws.send(json.dumps({"type": "response.steer", "previous_response_id": first, "input": "shorter"}))
        assert read_until(ws, "response.steer.accepted")["steer"]["previous_response_id"] == first
        assert [read_until(ws, "response.completed")["type"] for _ in range(2)] == ["response.completed"] * 2
    assert sorted(row["outcome"] for row in rows(gateway, key, 4)) == ["cancelled"] + ["success"] * 3


def test_a_rejected_turn_leaves_the_session_open(small):
    write(small, "guardrails/secrets", {"type": "regex_block", "config": {"patterns": ["top secret"]}})
    with session(small, new_key(small, rate_limits={"requests_per_day": 1})) as ws:
        assert turn(ws, input="top secret")["status"] == 400
        for text in ["[]", "{", '{"type":"response.create","model":"a","Model":"b"}', '{"type":"other"}']:
            ws.send(text)
            assert read_until(ws)["status"] == 400
        assert turn(ws, input="hi")["type"] == "response.completed"
        assert turn(ws, input="hi")["status"] == 429
        ws.send("x" * 100_001)
        assert closed(ws) == 1009


@pytest.mark.parametrize("path", ["/v1/responses", VOICE])
@pytest.mark.parametrize("inside", [False, True])
def test_revocation_ends_a_session(gateway, voice, path, inside):
    key = new_key(gateway)
    with session(gateway, key, path) as ws:
        if inside:
            create(ws, **({"response": {"instructions": "hold"}} if path == VOICE else SLOW))
            read_until(ws, "response.output_audio.delta", "response.output_text.delta")
        gateway.ctl("keys", "deactivate", key["id"])
        assert (read_until(ws)["error"]["code"], closed(ws)) == ("deactivated_api_key", 1008)
    if inside:
        row = rows(gateway, key, 1)[0]
        assert row["outcome"] == "cancelled" and int(row["output_tokens"]) > 0
    assert status_of(gateway, key, path) == 401


def test_an_expired_token_ends_its_client_secrets_and_its_sessions(voice):
    issuer = Issuer()
    with contextlib.ExitStack() as stack:
        stack.callback(issuer.stop)
        node = stack.enter_context(contextlib.contextmanager(started)(voice, **issuer.settings("voice=k")))
        new_key(node)

        def open_all():
            """False: this machine took longer than the token's last seconds."""
            # A token is accepted for 60 s after its end, because clocks differ.
            token["value"] = issuer.token(groups=["voice"], email="ann@example.org", exp=int(time.time()) - 57)
            headers = {"authorization": f"Bearer {token['value']}"}
            issued = request(node.proxy, "POST", "/v1/realtime/client_secrets", {}, headers)
            with contextlib.suppress(InvalidStatus, ConnectionClosed):
                sessions[:] = [stack.enter_context(session(node, token, path)) for path in (VOICE, "/v1/responses")]
                secret.update(issued.json())
                sessions.append(stack.enter_context(session(node, secret, VOICE)))
                audio = "response.output_audio.delta"
                return speak(sessions[0], "hold", audio)["type"] == audio
            return False

        token, secret, sessions = {}, {}, []
        until(open_all, "the token is accepted", 60)
        for ws in sessions:  # one inside a turn, and two that are idle
            assert (read_until(ws)["error"]["code"], closed(ws)) == ("invalid_token", 1008)
        assert (status_of(node, token, VOICE), status_of(node, secret, VOICE)) == (401, 401)


def test_a_session_ends_when_its_key_expires_or_its_secret_is_rotated_out(gateway):
    expiring, rotated = new_key(gateway), new_key(gateway)
    with session(gateway, expiring) as first, session(gateway, rotated, VOICE) as second:
        gateway.ctl("keys", "update", expiring["id"], "--expires", "2s")
        gateway.ctl("keys", "rotate", rotated["id"], "--overlap", "1s")
        assert (read_until(first)["error"]["code"], closed(first)) == ("expired_api_key", 1008)
        assert (read_until(second)["error"]["code"], closed(second)) == ("rotated_api_key", 1008)


def test_a_drain_ends_sessions_between_turns(small):
    key = new_key(small)
    with session(small, key) as idle, session(small, key) as busy, session(small, key, VOICE) as talking:
        assert status_of(small, key, "/v1/responses") == 503
        create(busy, model="demo-anthropic/demo-slow", input="word " * 10)
        read_until(busy, "response.created")
        speak(talking, "hold", "response.output_audio.delta")
        small.children["dataplane"].terminate()
        assert read_until(busy, "response.completed")["type"] == "response.completed"
        assert [closed(ws) for ws in (idle, busy)] == [1012] * 2
        assert small.children["dataplane"].poll() is None, "it waits for the turn that is held"
    assert small.children["dataplane"].wait(30) == 0


def test_the_timeout_of_a_drain_ends_a_session_inside_a_turn(short_drain):
    with session(short_drain, new_key(short_drain), VOICE) as talking:
        speak(talking, "hold", "response.output_audio.delta")
        assert short_drain.kill("dataplane", signal.SIGTERM) == 0
        assert closed(talking) == 1012


def test_a_frame_may_follow_the_handshake_at_once(gateway):
    head = "".join(
        f"{k}: {v}\r\n" for k, v in {**HANDSHAKE, "host": "a", "x-api-key": new_key(gateway)["value"]}.items()
    )
    for path in ["/v1/responses", VOICE]:
        with socket.create_connection(gateway.proxy, 30) as sock:
            sock.sendall(f"GET {path} HTTP/1.1\r\n{head}\r\n".encode() + b"\x89\x82\0\0\0\0hi" + b"\x81\x01x")
            got = sock.makefile("rb").read()
        assert got.startswith(b"HTTP/1.1 101") and b"\x8a\x02hi" in got and b"\x03\xeaa client must mask" in got


def test_ten_turns_of_the_sdk_match_the_bill(gateway, voice):
    key = new_key(gateway)
    client = openai.OpenAI(
        base_url=f"{gateway.url}/v1", websocket_base_url=f"ws://{gateway.host}:8080/v1", api_key=key["value"]
    )
    with client.realtime.connect(
        model="voice/gpt-realtime", websocket_connection_options={"proxy": None}
    ) as connection:
        for _ in range(10):
            connection.input_audio_buffer.append(audio="A" * 6400)
            connection.response.create()
            done = next(event for event in connection if event.type == "response.done")
    found = rows(gateway, key, 10)
    assert [int(row["cost_nano_usd"]) for row in found] == voice.bill[-10:]
    assert {row["credential_id"] for row in found} == {"environment"}
    assert (int(found[-1]["input_tokens"]), int(found[-1]["audio_output_tokens"])) == (
        done.response.usage.input_tokens,
        90,
    )
    assert key["value"] not in str(voice.requests[-1])


def test_turns_that_the_provider_begins_and_transcriptions_are_metered(gateway):
    write(
        gateway,
        "model-pricing/voice%2Fwhisper-1",
        {"input_per_mtok": 0, "output_per_mtok": 0, "per_audio_minute": 0.006},
    )
    key = new_key(gateway)
    with session(gateway, key, VOICE) as ws:
        ws.send(
            json.dumps(
                {"type": "session.update", "session": {"audio": {"input": {"transcription": {"model": "whisper-1"}}}}}
            )
        )
        ws.send('{"type":"input_audio_buffer.commit"}')
        read_until(ws, "response.done")
    assert [(row["model"], int(row["cost_nano_usd"])) for row in rows(gateway, key, 2)][0] == ("whisper-1", 3_000_000)


def test_the_handshake_falls_back_and_reaches_azure(gateway, voice):
    write(
        gateway,
        "aliases/talk",
        {"targets": [{"model": "down/gpt-realtime"}, {"model": "azure/gpt-realtime", "order": 1}]},
    )
    with session(gateway, new_key(gateway), "/openai/v1/realtime?model=talk") as ws:
        assert speak(ws)["type"] == "response.done"
    assert voice.requests[-1].headers["api-key"] == KEY
    assert status_of(gateway, new_key(gateway), "/v1/realtime?model=down/gpt-realtime") == 502
    assert status_of(gateway, new_key(gateway, allowed_models=["demo/demo"]), VOICE) == 403
    assert status_of(gateway, new_key(gateway), "/v1/realtime?call_id=1") == 400


def test_a_workflow_can_turn_the_fallback_of_the_handshake_off(gateway, voice):
    targets = [{"model": "down/gpt-realtime"}, {"model": "azure/gpt-realtime", "order": 1}]
    write(gateway, "aliases/only-first", {"targets": targets})
    write(gateway, "workflows/%2F%23%2Fno-fallback", {"features": {"fallback": False}})
    before = len(voice.requests)
    assert status_of(gateway, new_key(gateway, user_path="/no-fallback"), "/v1/realtime?model=only-first") == 502
    assert len(voice.requests) == before
    with session(gateway, new_key(gateway), "/v1/realtime?model=only-first") as ws:
        assert speak(ws)["type"] == "response.done"


def test_a_spent_budget_ends_a_voice_session(gateway, voice):
    write(gateway, "budgets/path:/talkers@month", {"limit_usd": 0.05})
    key = new_key(gateway, user_path="/talkers", rate_limits={"concurrent_requests": 1})
    with session(gateway, key, VOICE) as ws:
        assert status_of(gateway, key, VOICE) == 429
        turns = 0
        while speak(ws, "wait", "response.created") and (last := hear_out(ws))["type"] != "error":
            turns += 1
        assert (1 < turns < 6, last["status"], closed(ws)) == (True, 429, 1008)
    until(lambda: {"type": "response.cancel"} in voice.events[-3:], "the turn is cancelled")


def test_the_end_of_either_side_reaches_the_other(gateway, voice):
    key = new_key(gateway)
    with session(gateway, key, VOICE) as ws:
        create(ws, response={"instructions": "close"})
        assert (closed(ws), ws.close_reason) == (4321, "the provider's reason")
    with session(gateway, key, VOICE) as ws:
        assert (speak(ws, "die")["error"]["code"], closed(ws)) == ("provider_error", 1011)
    with session(gateway, key, VOICE) as ws:
        ws.close(4000, "the client's reason")
    until(lambda: (4000, "the client's reason") in voice.closes, "the provider is told")
    assert [row["tokens_unread"] for row in rows(gateway, key, 2)] == [True, True]


def test_a_slow_client_pauses_the_provider(gateway, voice):
    with session(gateway, new_key(gateway), VOICE, max_queue=1) as ws:
        voice.flood_left, left = 4000, []  # 256 MB, because the kernel's buffers alone may hold 70
        speak(ws, "flood", "response.output_audio.delta")

        def provider_has_stopped():
            left.append(voice.flood_left)
            return len(left) > 40 and left[-1] == left[-40]

        until(provider_has_stopped, "the provider sends no more", 60)
        voice.flood_left = 0
        assert left[-1] > 0
        assert read_until(ws, "response.done")["type"] == "response.done"


def test_guardrails_check_what_a_voice_client_types(small, voice):
    write(small, "guardrails/pii", {"type": "pii_redact", "direction": "input"})
    key = new_key(small)
    with session(small, key, VOICE) as ws:
        speak(ws, "call ann@example.org")
        assert "ann@" not in json.dumps(voice.events[-1])
        write(small, "guardrails/pii", {"type": "pii_redact", "direction": "both"})
        assert (read_until(ws)["error"]["code"], closed(ws)) == ("guardrail_unsupported", 1008)


def test_a_passive_node_forwards_and_a_client_secret_works_on_any_node(voice):
    cluster, tools = ActivePassive(), Server(LEGACY)
    try:
        active = cluster.start().leader()
        first, second = (node for node in cluster.nodes if node is not active)
        spec = {
            "type": "openai",
            "base_url": f"http://{voice.host}:9800/v1",
            "models": ["gpt-realtime"],
            "credentials": [{"id": "a", "api_key": KEY}],
        }
        write(active, "providers/voice", spec)
        write(active, "mcp-servers/docs", {"url": tools.url})
        key = new_key(active, tools=["*"])
        assert (
            Client([n.proxy for n in cluster.nodes], key["value"], LEGACY, "/mcp/docs").start().text("echo")
            == "echo: hi"
        )
        with session(first, key) as ws:
            assert turn(ws, input="hi")["type"] == "response.completed"
        settings = {"session": {"type": "realtime", "model": "voice/gpt-realtime", "instructions": "Be brief."}}
        secret = request(
            first.proxy, "POST", "/v1/realtime/client_secrets", settings, {"x-api-key": key["value"]}
        ).json()["value"]
        browser = {"subprotocols": ["realtime", f"openai-insecure-api-key.{secret}"]}
        assert KEY not in secret and active.chat(secret).status == 401
        with session(second, None, "/v1/realtime", **browser) as ws:
            assert ws.subprotocol == "realtime" and secret not in str(voice.requests[-1])
            assert read_until(ws, "session.updated")["session"]["instructions"] == "Be brief."
            assert speak(ws)["type"] == "response.done"
            active.ctl("failover", "to", cluster.id(first))
            until(lambda: active.get_status(active.proxy, "/active") == 503, "the gate is closed")
            assert (speak(ws)["error"]["code"], closed(ws)) == ("no_active_node", 1012)
        first.ctl("keys", "deactivate", key["id"])
        assert [status_of(node, None, "/v1/realtime", **browser) for node in cluster.nodes] == [401] * 3
    finally:
        cluster.stop()
        tools.stop()


def test_a_session_cannot_keep_conversations_without_a_bound(small):
    with session(small, new_key(small)) as ws:
        previous = None
        for _ in range(4):
            previous = turn(ws, generate=False, input="x" * 90_000, previous_response_id=previous)["response"]["id"]
        assert turn(ws, generate=False, input="x" * 90_000, previous_response_id=previous)["status"] == 413
        for lane in range(7):
            assert turn(ws, generate=False, stream_id=str(lane), previous_response_id=previous)["stream_id"] == str(
                lane
            )
        create(ws, generate=False, stream_id="8", previous_response_id=previous)
        assert (read_until(ws)["error"]["code"], closed(ws)) == ("request_too_large", 1009)


def test_another_lane_can_continue_before_the_stream_of_a_response_has_ended():
    def serve(connection, call):
        if call.method == "POST":
            requests.append((call.head, call.json()))
            connection.sse(*responses_events(Said("", "hello", [])))
        else:
            connection.answer()

    requests, provider = [], Mock(serve)
    node = Node(
        f'[providers.p]\ntype = "openai"\nbase_url = "http://{provider.host}:{provider.port}/v1"\nmodels = ["gpt-5"]\n'
    )
    try:
        headers = {"x-api-key": new_key(node.start())["value"], "idempotency-key": "of-the-handshake"}
        with connect(f"ws://{node.host}:8080/v1/responses", additional_headers=headers, proxy=None) as ws:
            first = turn(ws, "p/gpt-5", input="one")["response"]["id"]
            assert (
                turn(ws, "p/gpt-5", input="two", stream_id="b", previous_response_id=first)["type"]
                == "response.completed"
            )
        assert [item["role"] for item in requests[1][1]["input"]] == ["user", "assistant", "user"]
        assert "of-the-handshake" not in requests[1][0], "a provider would take the turn for a repetition"
    finally:
        node.stop()
        provider.stop()


def transcribe_with(ws, model):
    ws.send(
        json.dumps({"type": "session.update", "session": {"audio": {"input": {"transcription": {"model": model}}}}})
    )
    return read_until(ws, "session.updated")


def test_a_transcription_model_loses_its_providers_prefix_before_the_keys_rules_apply(gateway):
    with session(gateway, new_key(gateway, denied_models=["scribe"]), VOICE) as ws:
        settings = transcribe_with(ws, "voice/whisper-1")["session"]
        assert settings["audio"]["input"]["transcription"] == {"model": "whisper-1"}
        assert transcribe_with(ws, "voice/scribe")["error"]["code"] == "model_not_allowed"


def test_a_spent_budget_ends_a_session_that_only_transcribes(gateway):
    write(gateway, "model-pricing/voice%2Fscribe", {"input_per_mtok": 0, "output_per_mtok": 0, "per_audio_minute": 1})
    write(gateway, "budgets/path:/scribes@month", {"limit_usd": 1})
    key = new_key(gateway, user_path="/scribes")
    with session(gateway, key, VOICE) as ws:
        transcribe_with(ws, "scribe")
        with contextlib.suppress(ConnectionClosed):  # the session may end before the last one
            for _ in range(5):
                ws.send('{"type":"input_audio_buffer.commit","event_id":"quiet"}')
        assert (read_until(ws)["status"], closed(ws)) == (429, 1008)
    assert [int(row["cost_nano_usd"]) for row in rows(gateway, key, 3)] == [500_000_000] * 3


def transcribe(ws, base64_bytes):
    ws.send(json.dumps({"type": "input_audio_buffer.append", "audio": "A" * base64_bytes}))
    ws.send('{"type":"input_audio_buffer.commit","event_id":"quiet"}')
    return read_until(ws, "conversation.item.input_audio_transcription.completed")


@pytest.mark.parametrize(("audio", "bytes_of_6_s"), [("pcm", 384_000), ("pcmu", 64_000)])
def test_a_transcription_without_usage_is_estimated_and_limited(gateway, voice, monkeypatch, audio, bytes_of_6_s):
    monkeypatch.setattr(voice, "transcription_usage", None)
    write(gateway, f"model-pricing/voice%2F{audio}", {"input_per_mtok": 0, "output_per_mtok": 0, "per_audio_minute": 5})
    write(gateway, f"budgets/path:/heard-{bytes_of_6_s}@month", {"limit_usd": 1})
    key = new_key(gateway, user_path=f"/heard-{bytes_of_6_s}")
    with session(gateway, key, VOICE) as ws:
        settings = {"format": {"type": f"audio/{audio}"}, "transcription": {"model": audio}}
        ws.send(json.dumps({"type": "session.update", "session": {"audio": {"input": settings}}}))
        read_until(ws, "session.updated")
        for _ in range(3):
            transcribe(ws, bytes_of_6_s)
        error = read_until(ws)
        assert (error["status"], closed(ws)) == (429, 1008) and error["event_id"].startswith("event_")
    billed = [(int(row["input_tokens"]), int(row["cost_nano_usd"])) for row in rows(gateway, key, 3)]
    assert billed == [(60, 500_000_000)] * 3


def test_a_session_that_only_transcribes_needs_no_model_in_its_query(gateway, voice):
    path, key = "/v1/realtime?intent=transcription", new_key(gateway, denied_models=["voice/scribe"])
    write(gateway, "aliases/gpt-4o-transcribe", {"targets": [{"model": "voice/gpt-realtime"}]})
    assert status_of(gateway, new_key(gateway, allowed_models=["demo/demo"]), path) == 400
    with session(gateway, key, path) as ws:
        assert voice.requests[-1].path == path
        assert transcribe_with(ws, "scribe")["error"]["code"] == "model_not_allowed"
        assert transcribe_with(ws, "gpt-4o-transcribe")["type"] == "session.updated"
        assert transcribe(ws, 4)["transcript"] == "hi"
    assert rows(gateway, key, 1)[0]["model"] == "gpt-realtime"
    assert status_of(gateway, key, f"{path}&model=azure/gpt-realtime") == 101
    assert voice.requests[-1].path == f"/openai{path}"


def test_a_model_that_is_denied_during_a_session_cannot_transcribe(gateway):
    key = new_key(gateway)
    with session(gateway, key, VOICE) as ws:
        assert transcribe_with(ws, "whisper-1")["type"] == "session.updated"
        gateway.ctl("keys", "update", key["id"], "--deny-models", "voice/scribe", "--wait", "all")
        assert transcribe_with(ws, "scribe")["error"]["code"] == "model_not_allowed"


def test_the_model_of_a_client_secret_may_have_escapes(gateway):
    body = rb'{"session":{"type":"realtime","model":"voice\/gpt-realtime"}}'
    secret = request(
        gateway.proxy, "POST", "/v1/realtime/client_secrets", body, {"x-api-key": new_key(gateway)["value"]}
    )
    with session(gateway, secret.json(), "/v1/realtime") as ws:
        assert read_until(ws, "session.updated")["session"]["model"] == "gpt-realtime"


def test_a_provider_that_rejects_its_credential_leaves_the_session_open(gateway):
    def serve(connection, call):
        connection.answer('{"error":{"message":"Incorrect API key"}}', 401, "connection: close\r\n")

    provider = Mock(serve, keep_alive=False)
    try:
        write(
            gateway,
            "providers/locked",
            {"type": "openai", "base_url": f"{provider.url}/v1", "models": ["gpt-5"]},
        )
        with session(gateway, new_key(gateway)) as ws:
            assert turn(ws, "locked/gpt-5", input="hi")["status"] == 401
            assert turn(ws, input="hi")["type"] == "response.completed"
    finally:
        provider.stop()
