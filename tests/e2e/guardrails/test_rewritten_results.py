"""Responses, results of tools and Realtime events after a webhook has deleted CUT, which joins the text around it."""

import base64
import json

import pytest
from limits.test_limits import new_key
from support.realtime_provider import Realtime
from websocket_api.test_websocket import VOICE, read_until, session

from guardrails.test_disguised_requests import CLOSE, EMAIL, Recording, code, responding

CUT = f"<{EMAIL}>"
DATA = base64.b64encode(EMAIL.encode()).decode()


@pytest.fixture(scope="module")
def rig():
    voice = Realtime()
    own = Recording(voice.toml())
    own.respond = responding({})
    try:
        own.node.start()
        hook = {"type": "webhook", "config": {"url": f"{own.url}/hook/replace"}}
        own.put("guardrails", "cut", direction="output", user_path="/cut", **hook)
        own.put("guardrails", "lenient", on_error="allow", user_path="/lenient", **hook)
        own.put("guardrails", "pii", type="pii_redact", direction="input", user_path="/pii")
        own.put("guardrails", "out", type="pii_redact", direction="output", user_path="/out")
        stars = {"type": "pii_redact", "config": {"replacement": "***"}}
        own.put("guardrails", "stars", direction="output", user_path="/stars", **stars)
        own.put("mcp-servers", "s", url=f"{own.url}/mcp")
        yield own
    finally:
        own.node.stop()
        own.upstream.stop()
        voice.stop()


def result_of(rig, members, path="/cut"):
    call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "a"}}
    result = {"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}, "tools": [], **members}
    key = new_key(rig.node, {}, user_path=path, tools=["*"])
    respond = responding({"jsonrpc": "2.0", "id": 1, "result": result})
    return rig.send(key, "/mcp/s", call, respond=respond).body.decode()


@pytest.mark.parametrize(
    "members",
    [
        {"structuredContent": {"u": f"da{CUT}ta:text/plain;ba{CUT}se64,{DATA}"}},
        {"structuredContent": {"uri": "a", f"bl{CUT}ob": DATA}},
        {"content": [{"type": "resource", "resource": {"uri": "a", f"bl{CUT}ob": DATA}}]},
        {"content": [{"type": "image", "mimeType": "text/plain", f"da{CUT}ta": DATA}]},
        {f"con{CUT}tent": [{"type": "document", "source": {"type": "base64", "data": DATA}}]},
    ],
)
def test_a_replacement_gives_a_result_no_file(rig, members):
    result = result_of(rig, members)
    assert DATA not in result and "guardrail" in result.lower()


def test_the_files_of_a_result_can_be_replaced(rig):
    def files(data):
        return {"structuredContent": {"uri": "a", "blob": data}, "_meta": {"u": f"data:text/plain;base64,{data}"}}

    assert files("WA==").items() <= json.loads(result_of(rig, files(DATA)))["result"].items()


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        (f"text/plain;name=123-45-6789.txt;base64,{DATA}", "text/plain;name=[US_SSN].txt;base64,W0VNQUlMXQ=="),
        ("text/plain;name=123-45-6789.txt;base64,aGk=", "text/plain;name=[US_SSN].txt;base64,aGk="),
        ("image/png;base64,iVBORw0KGgoAAAANSUhEUgAAAAEAAAAB/+4915112345678/AAAA", "image/png;base64,"),
    ],
)
def test_a_data_url_is_redacted_as_a_text_and_as_a_file(rig, url, expected):
    result = json.loads(result_of(rig, {"structuredContent": {"u": f"data:{url}"}}, "/out"))["result"]
    assert result["structuredContent"]["u"] == f"data:{expected}"


def test_a_match_in_base64_leaves_nothing_to_decode(rig):
    file = {"uri": "a", "blob": f"{DATA}IG8/4526452644674467/w=="}
    assert json.loads(result_of(rig, {"file": file}, "/out"))["result"]["file"]["blob"] == ""


def test_base64_in_brackets_is_no_placeholder(rig):
    assert "<BASE64_DATA>" in result_of(rig, {"u": "data:text/plain;base64,<BASE64_DATA>"}, "/out")
    result = result_of(rig, {"u": "data:text/plain;base64,<MTI0LTQ1LTY4OTA=>"}, "/out")
    assert "MTI0" not in result and "Guardrail 'out'" in result


def test_a_redaction_turns_no_picture_into_a_text_file(rig):
    picture = {"type": "image", "mimeType": "image/png", "data": f"4111111111111111 {DATA}"}
    result = result_of(rig, {"content": [picture]}, "/stars")
    assert DATA not in result and "Guardrail 'stars'" in result


@pytest.mark.parametrize("direction", ["input", "output"])
def test_a_file_that_vanishes_hides_no_new_one(rig, direction):
    path, letters = f"/{direction}", {"type": "pii_redact", "config": {"replacement": "XXXX"}}
    rig.put("guardrails", direction, direction=direction, user_path=path, **letters)
    shifted = base64.b64encode(b"\x90 mail " + EMAIL.encode()).decode()
    files = {"image/png": f"4111 1111 1111 1111\n{shifted}", "image/svg@example.org": "Y2Fm6SBhdSBsYWl0"}
    body = {"parts": [{"inlineData": {"mimeType": kind, "data": data}} for kind, data in files.items()]}
    response = rig.send(new_key(rig.node, {}, user_path=path), "/p/first/chat", body, respond=responding(body))
    assert code(response) == "guardrail_violation"


@pytest.mark.parametrize(("name", "expected"), [("data", b"WA=="), (f"da{CUT}ta", b"guardrail_violation")])
def test_a_replacement_gives_the_results_of_a_batch_no_file(rig, name, expected):
    parts = [{"inlineData": {"mimeType": "text/plain", name: DATA}}]
    lines = [{"key": key, "response": {"candidates": [{"content": {"parts": parts}}]}} for key in "ab"]
    results = "".join(f"{json.dumps(line)}\n" for line in lines)
    key = new_key(rig.node, {}, user_path="/cut")
    response = rig.send(key, "/p/first/results", {}, respond=lambda server: server.answer(results, headers=CLOSE))
    assert expected in response.body and DATA.encode() not in response.body


def test_a_value_is_restored_in_a_file(rig):
    def body(data):
        return {"inlineData": {"mimeType": "text/plain", "data": data}}

    rig.put("guardrails", "back", type="pii_redact", direction="both", user_path="/back", config={"restore": True})
    key, placeholder = new_key(rig.node, {}, user_path="/back"), base64.b64encode(b"[EMAIL_1]").decode()
    response = rig.send(key, "/p/first/chat", body(DATA), respond=responding(body(placeholder)))
    assert placeholder in rig.received and json.loads(response.body) == body(DATA)


def test_the_parameters_of_a_media_type_are_redacted(rig):
    file = {"uri": "a", "mimeType": "text/plain;name=123-45-6789", "blob": DATA}
    redacted = {"uri": "a", "mimeType": "text/plain;name=[US_SSN]", "blob": "W0VNQUlMXQ=="}
    assert json.loads(result_of(rig, {"file": file}, "/out"))["result"]["file"] == redacted


@pytest.mark.parametrize(("text", "expected"), [(b"caf\xe9", b"caf\xe9"), (b"\xe9 " + EMAIL.encode(), b"? X")])
def test_a_webhook_can_parse_a_file_in_latin_1(rig, text, expected):
    file = {"uri": "a", "mimeType": "text/csv", "blob": base64.b64encode(text).decode()}
    result = json.loads(result_of(rig, {"contents": [file]}))["result"]
    assert base64.b64decode(result["contents"][0]["blob"]) == expected


def test_a_replacement_gives_a_response_no_file(rig):
    def response(name):
        body = {"inlineData": {"mimeType": "text/plain", name: DATA}}
        return rig.send(new_key(rig.node, {}, user_path="/cut"), "/p/first/chat", {}, respond=responding(body))

    assert json.loads(response("data").body)["inlineData"]["data"] == "WA=="
    assert code(response(f"da{CUT}ta")) == "guardrail_violation"


@pytest.mark.parametrize(
    ("path", "members"), [("/pii", {EMAIL: 1, "bob@example.org": 2}), ("/lenient", {f"ty{CUT}pe": "response.create"})]
)
def test_a_replacement_gives_an_event_no_duplicate_member(rig, path, members):
    with session(rig.node, {"value": new_key(rig.node, {}, user_path=path)}, VOICE) as ws:
        ws.send(json.dumps({"type": "session.update", "session": {}, **members}))
        assert read_until(ws, "session.updated", "response.created")["error"]["code"] == "invalid_event"
