"""Guardrails that differ between the tools of one session. Each message goes to the next node."""

import base64
import json

import pytest
from support.detectors import NAME, Detectors
from support.mcp_peers import LEGACY
from support.node import request, until
from support.released import admin
from support.upstream import Mock
from support.wire import stream, whole

from mcp_gateway import test_mcp
from mcp_gateway.test_mcp import write

rig = test_mcp.rig
ON, OFF = {"guardrails": [{"ref": "pii", "step": 1}]}, {"features": {"guardrails": False}}


@pytest.fixture(autouse=True)
def without_earlier_workflows(rig):
    """Their lists would shadow the guardrails that this test creates."""
    for workflow in admin(rig.node, "GET", "workflows")["workflows"]:
        write(rig.node, f"workflows/{workflow['id']}", None, "DELETE")


def guarded(rig, name, workflows):
    server = rig.add(name, LEGACY)
    write(rig.node, "guardrails/pii", {"type": "pii_redact", "direction": "both"})
    for tool, workflow in workflows.items():
        write(rig.node, f"workflows/mcp%3A{name}%2F{tool}", workflow)
    return server, rig.client(rig.key("*"), LEGACY, name, merged=False)


def send(client, **message):
    return client.raw(json.dumps({"jsonrpc": "2.0", **message}).encode())


@pytest.mark.parametrize(("name", "workflows"), [("one", {"": OFF, "wait": ON}), ("rest", {"": ON, "wait": OFF})])
def test_calls_with_different_guardrails_never_share_an_id(rig, name, workflows):
    server, client = guarded(rig, name, workflows)
    running = send(client, id=7, method="tools/call", params={"name": "wait"})
    assert send(client, id=7, method="tools/call", params={"name": "echo"}).last()["id"] == 7
    first, second = [message["id"] for _, message in server.of("tools/call")]
    assert first != second
    assert "must not begin" in send(client, id=first, method="ping").last()["error"]["message"]
    assert client.send("notifications/cancelled", requestId=7).status == 202
    until(lambda: first in [m["params"]["requestId"] for _, m in server.of("notifications/cancelled")], "cancelled")
    server.go_on.set()
    assert running.last()["id"] == 7
    assert send(client, id='é"=', method="tools/call", params={"name": "wait"}).last()["id"] == 'é"='


@pytest.mark.parametrize("padding", [0, 40_000], ids=["on the loop", "as a job"])
@pytest.mark.parametrize("kind", ["pii", "webhook"])
def test_a_signature_exempts_no_text_from_redaction(rig, kind, padding):
    def replace(connection, call):
        texts = call.json()["texts"]
        reply = {"action": "replace", "texts": [text.replace("ann@example.org", "[EMAIL]") for text in texts]}
        connection.answer(json.dumps(reply), headers="connection: close\r\n")

    hook = Mock(replace, keep_alive=False)
    try:
        config = {"url": f"{hook.url}/"}
        write(rig.node, "guardrails/webhook", {"type": "webhook", "direction": "input", "config": config})
        server, client = guarded(rig, f"signed-{kind}{padding}", {"": {"guardrails": [{"ref": kind, "step": 1}]}})
        copy = base64.b64encode(b"aurora-1\nx\nr\nsig\nann@example.org\n").decode()  # as a translation signs
        thought = {"type": "thinking", "thinking": "ask ann@example.org" + " word" * padding}
        content = [{**thought, "signature": signature} for signature in ("abc", copy)]
        assert "result" in send(client, id=1, method="tools/call", params={"name": "echo", "content": content}).last()
    finally:
        hook.stop()
    [(_, received)] = server.of("tools/call")
    blocks = received["params"]["content"]
    assert [block["thinking"] for block in blocks] == ["ask [EMAIL]" + " word" * padding] * 2
    assert b"[EMAIL]" in base64.b64decode(blocks[1]["signature"])


@pytest.mark.parametrize("direction", ["input", "output"])
def test_a_remote_detector_checks_arguments_and_results(rig, direction):
    detectors = Detectors()
    try:
        config = {"url": detectors.url, "roles": ["user"], "restore": False}
        write(rig.node, "guardrails/names", {"type": "presidio", "direction": direction, "config": config})
        server, client = guarded(rig, f"names-{direction}", {"": {"guardrails": [{"ref": "names", "step": 1}]}})
        params = {"name": "echo", "arguments": {"text": "word " * 2000 + NAME}}
        result = send(client, id=1, method="tools/call", params=params).last()["result"]
    finally:
        detectors.stop()
    assert "word [PERSON" in str(result) and "Zo" not in str(result)
    assert (NAME in str(server.of("tools/call"))) == (direction == "output")


def test_a_reply_passes_the_guardrails_of_the_tool_that_asked(rig):
    server, client = guarded(rig, "asks", {"": OFF, "wait": ON})
    server.questions = [{"id": 0, "method": "elicitation/create", "params": {"message": "Who?"}}]
    running = client.send("tools/call", name="wait")
    asked = next(running.messages())["id"]
    result = {"action": "accept", "content": {"who": "ann@example.org"}}
    for forged in (0, asked.replace(b"wait".hex(), b"echo".hex())):
        assert send(client, id=forged, result=result).last()["error"]["data"]["code"] == "workflow_not_enforceable"
    assert send(client, id=asked, result=result).status == 202
    del client.headers["mcp-session-id"]
    assert send(client.start(), id=asked, result=result).status == 403
    assert [(m["id"], m["result"]["content"]) for _, m in server.of(None)] == [(0, {"who": "[EMAIL]"})]


def test_an_exempt_tool_gets_neither_the_stream_nor_the_result_of_another_call(rig):
    def serve(connection, call):
        message = call.json()
        own = {"jsonrpc": "2.0", "id": message.get("id"), "result": {"resumed": "last-event-id" in call.head.lower()}}
        other = {"jsonrpc": "2.0", "id": 6, "result": {"to": "ann@example.org"}}
        events = stream(f"id: 1\ndata: {json.dumps(one)}\n\n".encode() for one in (other, own))
        connection.send(events if message["method"] == "tools/call" else whole(own, more="mcp-session-id: s\r\n"))

    def post(method, **params):
        message = {"jsonrpc": "2.0", "id": 7, "method": method, "params": params}
        return request(rig.node.proxy, "POST", "/mcp/replays", message, headers)

    server = Mock(serve, keep_alive=False)
    try:
        guarded(rig, "replays", {"": ON, "free": OFF})
        write(rig.node, "mcp-servers/replays", {"url": f"{server.url}/mcp"})
        headers = {"authorization": f"Bearer {rig.key('*').value}", "accept": "application/json, text/event-stream"}
        headers["mcp-session-id"] = post("initialize", protocolVersion=LEGACY).headers["mcp-session-id"]
        for _ in range(2):
            fields = dict(
                line.split(": ", 1) for line in post("tools/call", name="free").body.decode().split("\n") if line
            )
            assert json.loads(fields["data"]) == {"jsonrpc": "2.0", "id": 7, "result": {"resumed": False}}
            headers["last-event-id"] = fields["id"]
    finally:
        server.stop()
