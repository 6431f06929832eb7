"""A guardrail blocks a message on a stream that the client has resumed."""

import json
import re

import pytest
from guardrails.test_disguised_requests import CLOSE, Recording
from limits.test_limits import new_key
from support.node import request

STREAM = f"HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\n{CLOSE}\r\n"


class Resumable(Recording):
    """Its MCP server ends the stream of a call early, and sends the remaining messages when that is resumed."""

    later = ()

    def serve(self, connection, call):
        message = call.json()
        reply = {"jsonrpc": "2.0", "id": message.get("id")}
        if call.head.startswith("GET /mcp"):
            seen = int(re.search(r"(?i)last-event-id: (\d+)", call.head)[1])
            events = [f"id: {number}\ndata: {json.dumps(one)}\n\n" for number, one in enumerate(self.later, 2)]
            connection.send(STREAM + "".join(events[seen - 1 :]))
        elif message.get("method") == "tools/call":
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


def result(text):
    return {"jsonrpc": "2.0", "id": 7, "result": {"content": [{"type": "text", "text": text}]}}


def messages(response):
    return [json.loads(data) for data in fields(response, "data") if data]


def errors(response):
    return [(message["id"], message["error"]["data"]["code"]) for message in messages(response)]


def call(rig):
    """Returns the stream of a call, and a function that resumes a stream after its last id."""
    key = new_key(rig.node, {}, tools=["*"])
    headers = {"authorization": f"Bearer {key}", "accept": "application/json, text/event-stream"}
    initialize = {"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"protocolVersion": "2025-11-25"}}
    message = {"jsonrpc": "2.0", "id": 7, "method": "tools/call", "params": {"name": "a"}}
    headers["mcp-session-id"] = request(rig.node.proxy, "POST", "/mcp/s", initialize, headers).headers["mcp-session-id"]

    def resume(stream):
        return request(rig.node.proxy, "GET", "/mcp/s", headers={**headers, "last-event-id": fields(stream, "id")[-1]})

    return request(rig.node.proxy, "POST", "/mcp/s", message, headers), resume


def test_a_blocked_result_on_a_resumed_stream_is_an_error_with_the_id_of_its_call(rig):
    rig.later = [result("top secret")]
    stream, resume = call(rig)

    resumed = resume(stream)

    assert resumed.status == 200 and b"top secret" not in resumed.body
    assert errors(resumed) == [(7, "guardrail_violation")]


def test_a_blocked_notification_on_a_resumed_stream_is_an_error_and_the_client_can_resume_after_it(rig):
    log = {"jsonrpc": "2.0", "method": "notifications/message", "params": {"level": "info", "data": "top secret"}}
    rig.later = [log, result("done")]
    stream, resume = call(rig)

    resumed = resume(stream)

    assert resumed.status == 200 and b"top secret" not in resumed.body
    assert errors(resumed) == [(None, "guardrail_violation")]
    assert messages(resume(resumed)) == [result("done")]
