"""Providers and MCP servers quote their credentials in every kind of error, and no client sees one."""

import base64
import gzip
import hashlib
import html
import json
import struct
from urllib.parse import quote, unquote

import pytest
from botocore.eventstream import EventStreamBuffer
from google import genai
from support import converse, mcp_peers, polyglot, wire
from support.billed_cluster import admin, usage_rows
from support.node import request, until
from support.scripted_vendors import cut, event, response, scripted_vendors
from support.upstream import Mock
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

# Each secret has this mark on both sides of the characters that encoders escape, and looks like no vendor's key.
# No encoder escapes the dot, and no random id contains one.
MARK = "q.x"
KEY, HEADER, SESSION, TOKEN, QUERY = (
    f"{MARK}{name}/+=&{name}{MARK}" for name in ("key", "header", "session", "token", "query")
)
ACCESS_KEY_ID = f"AKIA{MARK}7"
MODELS = {
    "openai": "openai/gpt-4o",
    "anthropic": "anthropic/claude-sonnet-4-5",
    "gemini": "gemini/gemini-2.5-flash",
    "bedrock": "bedrock/us.anthropic.claude-sonnet-4-5-20250929-v1:0",
    "azure": "azure/gpt-4o",
}
FRAMES = wire.type_of("converse")
CREDENTIAL_HEADERS = ("authorization", "x-api-key", "x-goog-api-key", "x-amz-security-token", "x-gateway-key")


@pytest.fixture(scope="module")
def running():
    def issue(connection, call):
        connection.answer(json.dumps({"access_token": TOKEN, "expires_in": 3600}))

    tokens = Mock(issue, keep_alive=False)
    with scripted_vendors() as vendors:
        headers = [{"name": "X-Gateway-Key", "value": HEADER}]
        for kind in ("openai", "anthropic", "gemini"):
            vendors.add(kind, kind, KEY, headers=headers)
        vendors.add("bedrock", "bedrock", f"{ACCESS_KEY_ID}:signing-secret:{SESSION}", headers=headers)
        vendors.add("azure", "azure", "tenant:app:secret", token_url=f"{tokens.url}/token")
        vendors.begin()

        def has_token():
            vendors.send(*wire.request_of("chat", MODELS["azure"], streamed=False))
            return any(TOKEN in one.headers.get("authorization", "") for one in vendors.calls)

        until(has_token, "Azure's access token")
        yield vendors
    tokens.stop()


@pytest.fixture
def vendors(running):
    running.begin()
    return running


def echo(received):
    """A sentence with each credential of the request as it is, and encoded for a URL and for HTML."""
    values = [received.headers[name] for name in CREDENTIAL_HEADERS if name in received.headers]
    assert any(MARK in value for value in values)
    forms = [form for value in values for form in (value, quote(value, safe=""), html.escape(value))]
    return f"Suspended: {' '.join(forms)}; sorry"


def dumps(document):
    """With the escapes of PHP and Go."""
    return json.dumps(document).replace("/", "\\/").replace("&", "\\u0026").encode()


def error_of(received, padding=""):
    text = echo(received) + padding
    if received.provider == "bedrock":
        return {"message": text}
    error = {"message": text, "type": "invalid_request_error", "param": received.headers.get("x-gateway-key")}
    return {"type": "error", "error": error} if received.provider == "anthropic" else {"error": error}


def whole(status, data, lines="", content_type="application/json"):
    head = f"HTTP/1.1 {status} X\r\ncontent-type: {content_type}\r\nconnection: close\r\n{lines}"
    return f"{head}content-length: {len(data)}\r\n\r\n".encode() + data


def seen_in(answer):
    """All that the client has received. Frames are decoded by botocore, which checks their checksums."""
    text = answer.body.decode("latin-1") + json.dumps(answer.headers)
    if answer.headers.get("content-type") == FRAMES:
        frames = EventStreamBuffer()
        frames.add_data(answer.body)
        for frame in frames:
            text += base64.b64decode(json.loads(frame.payload).get("bytes", "")).decode()
    return text


def assert_masked(answer, case=None):
    seen = seen_in(answer)
    assert MARK not in seen, (case, seen[:2000])
    assert "Suspended" in seen and "***" in seen and "sorry" in seen, (case, seen[:2000])


def assert_not_recorded(vendors):
    until(lambda: usage_rows(vendors.node, vendors.user_path), "usage rows")
    records = [usage_rows(vendors.node, vendors.user_path), admin(vendors.node, "GET", "events")]
    records += [vendors.node.ctl("status", check=False).stdout, *map(vendors.node.log, ("dataplane", "controlplane"))]
    assert MARK not in json.dumps(records)


def relayed_requests(streamed):
    """Those whose responses are not translated: by model, through /p/, and for stored objects."""
    own = {"openai": "chat", "anthropic": "messages", "gemini": "gemini", "bedrock": "converse", "azure": "chat"}
    requests = [wire.request_of(protocol, MODELS[name], streamed=streamed) for name, protocol in own.items()]
    path, body = wire.request_of("chat", "gpt-4o", streamed=streamed)
    return [*requests, (f"/p/openai{path}", body), wire.request_of("responses", MODELS["openai"], streamed=streamed)]


OTHER_REQUESTS = [
    ("/v1/files", None),
    ("/v1/batches", None),
    ("/v1beta/files", None),
    ("/p/anthropic/v1/anything", None),
    ("/v1/embeddings", {"model": "openai/text-embedding-3-small", "input": "hi"}),
    ("/v1/audio/speech", {"model": "openai/tts-1", "input": "hi", "voice": "alloy"}),
]
ERRORS = {
    "403": lambda got: whole(403, dumps(error_of(got))),
    "400": lambda got: whole(400, dumps(error_of(got))),
    "500 byte by byte": lambda got: response(500, cut(dumps(error_of(got)), 1)),
    "large": lambda got: response(422, cut(dumps(error_of(got, "x" * 70_000 + echo(got))), 4099)),
    "compressed": lambda got: response(
        403, cut(gzip.compress(dumps(error_of(got))), 7), lines="content-encoding: gzip\r\n"
    ),
}


def pinned(path):
    """Two providers have the files and batches of OpenAI's API."""
    return {"x_aurora_provider": "openai"} if path in ("/v1/files", "/v1/batches") else {}


def test_googles_client_does_not_get_the_suspended_key(vendors):
    def suspend(received):
        message = f"Permission denied: Consumer 'api_key:{received.headers['x-goog-api-key']}' has been suspended."
        return wire.whole({"error": {"code": 403, "message": message, "status": "PERMISSION_DENIED"}}, 403)

    vendors.script = suspend
    with genai.Client(api_key=vendors.key, http_options={"base_url": vendors.node.url}) as client:
        with pytest.raises(genai.errors.ClientError) as raised:
            client.models.generate_content(model=MODELS["gemini"], contents="hi")
    assert raised.value.message == f"Permission denied: Consumer 'api_key:{'*' * len(KEY)}' has been suspended."


@pytest.mark.parametrize("shape", ERRORS)
def test_an_error_is_masked_for_every_client_of_every_provider(vendors, shape):
    vendors.script = ERRORS[shape]
    requests = [wire.request_of(one, model, streamed=False) for one in wire.PROTOCOLS for model in MODELS.values()]
    invoke = ("/model/anthropic%2Fclaude-sonnet-4-5/invoke", wire.request_of("messages", "", streamed=False)[1])
    for path, body in [*requests, *relayed_requests(streamed=True), *OTHER_REQUESTS, invoke]:
        answer = vendors.send(path, body, **pinned(path))
        assert answer.status >= 400 and answer.json(), (path, body)
        assert_masked(answer, (path, body))
    assert_not_recorded(vendors)


def test_a_page_and_its_headers_are_masked(vendors):
    def page(received):
        names = ("www-authenticate", "location", "x-request-id", "x-debug")
        lines = "".join(f"{name}: {echo(received)}\r\n" for name in names)
        return whole(401, f"<title>{echo(received)}</title>".encode(), lines, "text/html")

    vendors.script = page
    for path, body in [*relayed_requests(streamed=False), *OTHER_REQUESTS]:
        answer = vendors.send(path, body, **pinned(path))
        assert_masked(answer, path)
        assert answer.headers["www-authenticate"].startswith("Suspended")
    assert_not_recorded(vendors)


def test_a_redirect_is_masked(vendors):
    location = f"location: https://login.example/?key={quote(KEY, safe='')}&next={quote(quote(HEADER, safe=''))}\r\n"
    vendors.always(whole(302, b"", location))
    answer = vendors.send(*wire.request_of("chat", MODELS["openai"]))
    assert "https://login.example/?key=***" in answer.json()["error"]["message"] and MARK not in seen_in(answer)
    assert_not_recorded(vendors)


def test_an_error_that_cannot_be_decompressed_is_replaced(vendors):
    vendors.script = lambda got: whole(403, dumps(error_of(got)), "content-encoding: unknown\r\n")
    answer = vendors.send(*wire.request_of("chat", MODELS["openai"]))
    assert (answer.status, answer.json()["error"]["code"]) == (403, "provider_error") and MARK not in seen_in(answer)


@pytest.mark.parametrize("size", [None, 1, 50])
def test_an_error_with_status_200_is_masked(vendors, size):
    def fail(received):
        data = dumps({"error": {"code": 400, "message": echo(received)}})
        return whole(200, data) if size is None else response(200, cut(data, size))

    vendors.script = fail
    translated = [wire.request_of("messages", MODELS[name], streamed=False) for name in ("openai", "gemini")]
    for path, body in [*relayed_requests(streamed=False), *translated, *OTHER_REQUESTS[3:]]:
        assert_masked(vendors.send(path, body), path)


def test_a_200_with_neither_output_nor_usage_is_masked(vendors):
    vendors.script = lambda got: whole(200, dumps({"base_resp": {"status_msg": echo(got)}}))
    assert_masked(vendors.send(*wire.request_of("chat", MODELS["openai"], streamed=False)))


def broken_stream(received, padding):
    """The start of a stream in the provider's protocol, and then its error."""
    error = error_of(received, padding + echo(received))
    if received.provider == "bedrock":
        start = [] if "invoke" in received.path else wire.events_of("converse", "Hi")[:2]
        return FRAMES, [*start, converse.frame("validationException", error, exception=True)]
    if received.path.endswith("/responses"):
        failed = {"type": "response.failed", "response": {"instructions": padding, "status": "failed", **error}}
        return wire.EVENT_STREAM, [*wire.events_of("responses", "Hi")[:2], event(failed, "response.failed")]
    protocol = {"anthropic": "messages", "gemini": "gemini"}.get(received.provider, "chat")
    name = "error" if protocol == "messages" else ""
    return wire.EVENT_STREAM, [wire.events_of(protocol, "Hi", "there")[0], event(error, name)]


@pytest.mark.parametrize(("padding", "size"), [("", 3), ("x" * 70_000, 61)], ids=["short", "long"])
def test_an_error_event_is_masked(vendors, padding, size):
    def fail(received):
        content_type, events = broken_stream(received, padding)
        return response(200, cut(b"".join(events), size), content_type)

    vendors.script = fail
    translated = [wire.request_of(one, model) for one in wire.PROTOCOLS for model in MODELS.values()]
    for path, body in [*relayed_requests(streamed=True), *(translated[::7] if padding else translated)]:
        assert_masked(vendors.send(path, body), (path, body))
    assert_not_recorded(vendors)


@pytest.mark.parametrize("form", [": {}\n\n", "{}\n\n", 'data: {{"detail":"{}"}}\n\n', "event: error\ndata: {}\n\n"])
def test_an_error_in_an_unusual_event_is_masked(vendors, form):
    start = wire.events_of("chat", "Hi")[0]
    vendors.script = lambda got: wire.stream([start, *cut(form.format(echo(got)).encode(), 1)])
    assert_masked(vendors.send(*wire.request_of("chat", MODELS["openai"])))


def test_an_error_inside_a_chunk_of_invoke_model_is_masked(vendors):
    def fail(received):
        data = dumps({"type": "error", "error": {"type": "api_error", "message": echo(received)}})
        return response(200, [converse.frame("chunk", {"bytes": base64.b64encode(data).decode()})], FRAMES)

    vendors.script = fail
    model = MODELS["bedrock"].removeprefix("bedrock/")
    for prefix in ("/p/bedrock", ""):
        body = wire.request_of("messages", "", streamed=False)[1]
        assert_masked(vendors.send(f"{prefix}/model/{model}/invoke-with-response-stream", body), prefix)


def test_a_successful_response_stays_untouched(vendors):
    text = f'The "error": "{KEY}"'
    said = polyglot.Said("", text, [])
    with_tool = polyglot.messages_whole(said)
    with_tool["content"].append({"type": "tool_use", "id": "t", "name": "log", "input": {"error": KEY}})
    chat = json.dumps(polyglot.chat_whole(said) | {"error": None}).encode()
    events = wire.events_of("messages", text, "x" * 70_000 + text)
    for protocol, provider, streamed, data, sent in [
        ("chat", "openai", False, chat, whole(200, chat)),
        ("chat", "openai", False, chat, response(200, cut(chat, 5))),
        ("messages", "anthropic", False, dumps(with_tool), whole(200, dumps(with_tool))),
        ("messages", "anthropic", True, b"".join(events), wire.stream(cut(b"".join(events), 999))),
    ]:
        vendors.always(sent)
        assert vendors.send(*wire.request_of(protocol, MODELS[provider], streamed=streamed)).body == data


def test_the_playground_and_a_providers_test_show_no_credential(vendors, monkeypatch):
    vendors.script = ERRORS["403"]
    headers = {"authorization": f"Bearer {vendors.node.token}", "x-aurora-playground-key": vendors.key}
    body = wire.request_of("chat", MODELS["openai"], streamed=False)[1]
    assert_masked(request(vendors.node.rest, "POST", "/admin/api/v1/playground", body, headers))

    for script in (ERRORS["403"], lambda got: whole(200, dumps(error_of(got))), lambda got: echo(got).encode()):
        monkeypatch.setattr(vendors, "list_models", script)
        result = json.dumps(admin(vendors.node, "POST", "providers/openai/test", {}))
        assert "/openai/v1/models" in result or "list" in result, result
        assert MARK not in result
    assert_not_recorded(vendors)


def open_socket(vendors, path):
    return connect(f"ws://{vendors.node.host}:8080{path}", additional_headers={"x-api-key": vendors.key}, proxy=None)


def test_an_error_on_the_socket_of_responses_is_masked(vendors):
    def fail_later(received):
        return wire.stream(broken_stream(received, "")[1])

    for vendors.script in (ERRORS["403"], fail_later):
        with open_socket(vendors, "/v1/responses") as socket:
            socket.send(json.dumps({"type": "response.create", "model": MODELS["openai"], "input": "hi"}))
            while "Suspended" not in (message := socket.recv(30)):
                assert MARK not in message
            assert MARK not in message and "***" in message


@pytest.mark.parametrize(
    ("reason", "shown"),
    [(f"Bad key {KEY}", f"Bad key {'*' * len(KEY)}"), (f"{'x' * 105} {KEY}"[:123], f"{'x' * 105} ")],
    ids=["whole", "cut"],
)
def test_the_errors_and_the_close_reason_of_a_realtime_session_are_masked(vendors, reason, shown):
    def talk(received):
        key = received.headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        accept = base64.b64encode(hashlib.sha1(key.encode()).digest()).decode()
        lines = f"upgrade: websocket\r\nconnection: upgrade\r\nsec-websocket-accept: {accept}\r\n"
        error = error_of(received)
        failed = {"id": "r", "status": "failed", "status_details": {"type": "failed", **error}}
        texts = [dumps({"type": "error", **error}), dumps({"type": "response.done", "response": failed})]
        frames = b"".join(struct.pack(">BBH", 0x81, 126, len(text)) + text for text in texts)
        close = struct.pack(">BBH", 0x88, 2 + len(reason), 1008) + reason.encode()
        return f"HTTP/1.1 101 Switching Protocols\r\n{lines}\r\n".encode() + frames + close

    vendors.script = talk
    with open_socket(vendors, "/v1/realtime?model=openai/gpt-realtime") as socket:
        for message in (socket.recv(30), socket.recv(30)):
            assert MARK not in message and "***" in message and json.loads(message)
        with pytest.raises(ConnectionClosed) as closed:
            socket.recv(30)
    assert (closed.value.rcvd.code, closed.value.rcvd.reason) == (1008, shown)
    assert_not_recorded(vendors)


def serve_tools(received):
    """A server of the stateless protocol, whose tools say how they fail."""
    message = json.loads(received.body)
    text = f"{echo(received)} {unquote(received.target)} {quote(QUERY, safe='')}"
    reply = {"jsonrpc": "2.0", "id": message.get("id")}
    error = reply | {"error": {"code": -32000, "message": text, "data": {"sent": text}}}
    result = {"resultType": "complete", "content": [{"type": "text", "text": text}]}
    log = {"jsonrpc": "2.0", "method": "notifications/message", "params": {"level": "error", "data": text}}
    tools = {
        "error": whole(200, dumps(error)),
        "status": whole(500, dumps(error), f"retry-after: {KEY}\r\n"),
        "failed": whole(200, dumps(reply | {"result": result | {"isError": True}})),
        "streamed": wire.stream(cut(event(log) + event(error), 5)),
        "page": whole(502, text.encode(), content_type="text/plain"),
        "rejected": whole(401, dumps(error), f'www-authenticate: Bearer error="{KEY}"\r\n'),
        "works": whole(200, dumps(reply | {"result": result})),
    }
    if message["method"] == "tools/call":
        return tools[message["params"]["name"]]
    results = {
        "server/discover": {"supportedVersions": [mcp_peers.MODERN], "capabilities": {"tools": {}}},
        "tools/list": {"tools": [{"name": name, "inputSchema": {"type": "object"}} for name in tools]},
    }
    return whole(200, dumps(reply | {"result": results[message["method"]]} if message["method"] in results else error))


@pytest.mark.parametrize(("path", "prefix"), [("/mcp", "docs__"), ("/mcp/docs", "")])
def test_the_errors_of_an_mcp_server_are_masked(vendors, path, prefix):
    vendors.script = serve_tools
    spec = {"url": f"{vendors.url}/docs/mcp?token={quote(QUERY, safe='')}", "secret": KEY}
    admin(vendors.node, "PUT", "mcp-servers/docs?wait=all", spec)
    client = mcp_peers.Client([vendors.node.proxy], vendors.key, mcp_peers.MODERN, path)

    def call(tool):
        reply = client.send("tools/call", name=prefix + tool, arguments={})
        return json.dumps([reply.response.getheaders(), *reply.messages()])

    for tool in ("error", "status", "failed", "streamed"):
        seen = call(tool)
        assert MARK not in seen and "Suspended: Bearer ***" in seen, (tool, seen)
    for tool in ("page", "rejected"):
        seen = call(tool)
        assert MARK not in seen and "MCP server 'docs'" in seen, (tool, seen)
    assert KEY in call("works")
    assert_not_recorded(vendors)


def test_a_fixed_header_that_is_no_secret_leaves_a_success_untouched(vendors):
    vendors.add("tagged", "openai", KEY, headers=[{"name": "X-Environment", "value": "production"}])
    results = b'{"error": {"message": "bad"}}\n{"text": "Oil production rose."}\n'
    vendors.script = lambda _: whole(200, results, "location: /production/1\r\n", "application/octet-stream")
    answer = vendors.send("/p/tagged/files/file-1/content", None)
    assert (answer.body, answer.headers["location"]) == (results, "/production/1")


def failed_interaction(received):
    return {"id": "i1", "status": "failed", "errors": [{"message": echo(received)}], "usage": {"total_input_tokens": 1}}


INTERACTION = {"model": MODELS["gemini"], "input": "hello"}
CHAT = wire.request_of("chat", MODELS["openai"], streamed=False)
FAILURES_WITH_200 = {
    "interaction": (("/v1beta/interactions", INTERACTION), lambda got: whole(200, dumps(failed_interaction(got)))),
    "streamed interaction": (
        ("/v1beta/interactions", INTERACTION | {"stream": True}),
        lambda got: wire.stream(
            [event({"event_type": "interaction.completed", "interaction": failed_interaction(got)})]
        ),
    ),
    "last_error": (
        ("/p/openai/vector_stores/vs_1/files/file-1", None),
        lambda got: whole(200, dumps({"status": "failed", "last_error": {"message": echo(got)}})),
    ),
    "chunked": (CHAT, lambda got: response(200, [dumps({"base_resp": {"status_msg": echo(got)}})])),
    "page": (CHAT, lambda got: response(200, [f"<html>{echo(got)}</html>".encode()], "text/html")),
}


@pytest.mark.parametrize("case", FAILURES_WITH_200)
def test_a_failure_without_a_member_error_is_masked(vendors, case):
    asked, vendors.script = FAILURES_WITH_200[case]
    assert_masked(vendors.send(*asked))
