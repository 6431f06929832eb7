"""A guardrail blocks a result on a stream that the client has resumed."""

import json

import pytest
from guardrails.test_disguised_requests import CLOSE, Recording
from limits.test_limits import new_key
from support.node import request

STREAM = f"HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\n{CLOSE}\r\n"


class Resumable(Recording):
    """Its MCP server ends the stream of a call early, and sends the result when that stream is resumed."""

    def serve(self, connection):
        if (head := connection.read_head()) is None:
            return
        message = json.loads(connection.read_body(head) or "{}")
        reply = {"jsonrpc": "2.0", "id": message.get("id")}
        if head.startswith("GET /mcp"):
            connection.send(f"{STREAM}id: 2\ndata: {json.dumps(self.pending)}\n\n")
        elif message.get("method") == "tools/call":
            self.pending = {**reply, "result": {"content": [{"type": "text", "text": "top secret"}]}}
            connection.send(f"{STREAM}id: 1\ndata:\n\n")
        else:
            result = {"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}, "tools": []}
            connection.answer(json.dumps({**reply, "result": result}), headers=f"{CLOSE}mcp-session-id: s\r\n")


@pytest.fixture
def rig():
    own = Resumable()
    try:
        own.node.start()
        own.put("guardrails", "ban", type="regex_block", direction="output", config={"patterns": ["top secret"]})
        own.put("mcp-servers", "s", url=f"{own.url}/mcp")
        yield own
    finally:
        own.node.stop()
        own.upstream.stop()


def fields(response, name):
    return [line.partition(": ")[2] for line in response.body.decode().splitlines() if line.startswith(f"{name}: ")]


def test_a_blocked_result_on_a_resumed_stream_is_an_error_with_the_id_of_its_call(rig):
    key = new_key(rig.node, {}, tools=["*"])
    headers = {"authorization": f"Bearer {key}", "accept": "application/json, text/event-stream"}
    initialize = {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"protocolVersion": "2025-11-25"}}
    call = {"jsonrpc": "2.0", "id": 7, "method": "tools/call", "params": {"name": "a"}}
    headers["mcp-session-id"] = request(rig.node.proxy, "POST", "/mcp/s", initialize, headers).headers["mcp-session-id"]
    [headers["last-event-id"]] = fields(request(rig.node.proxy, "POST", "/mcp/s", call, headers), "id")

    resumed = request(rig.node.proxy, "GET", "/mcp/s", headers=headers)

    assert resumed.status == 200 and b"top secret" not in resumed.body
    messages = [json.loads(data) for data in fields(resumed, "data")]
    assert [(message["id"], message["error"]["data"]["code"]) for message in messages] == [(7, "guardrail_violation")]
