"""Faults of an MCP server or of its client, while a response is relayed."""

import json
import threading

import pytest
from support.mcp_peers import LEGACY, text_result
from support.node import Node, until
from support.upstream import Mock

from mcp_gateway.test_mcp import Rig, write

BYTE_ORDER_MARK = b"\xef\xbb\xbf"
PROGRESS = b'data: {"jsonrpc":"2.0","method":"notifications/progress","params":{"progress":1}}\n\n'


@pytest.fixture(scope="module")
def rig():
    own = Rig([Node(AURORA_SERVER_KEEPALIVE_INTERVAL="100ms", AURORA_ADMIN_ALLOW_PRIVATE_NETWORKS="true")])
    try:
        own.node.start()
        own.server = own.add("docs", LEGACY)
        write(own.node, "guardrails/pii", {"type": "pii_redact", "direction": "output", "user_path": "/pii"})
        yield own
    finally:
        own.stop()
        own.node.stop()


def result_event(client):
    message = {"jsonrpc": "2.0", "id": client.id + 1, "result": text_result("ann@example.org")}
    return f"data: {json.dumps(message)}\n\n".encode()


def call_raw(rig, client, content_type, body):
    rig.server.raw = f"HTTP/1.1 200 OK\r\ncontent-type: {content_type}\r\nconnection: close\r\n\r\n".encode() + body
    return client.text("raw")


def test_a_stream_may_begin_with_a_byte_order_mark(rig):
    client = rig.client(rig.key("*", user_path="/pii"), LEGACY, "docs", False)
    assert call_raw(rig, client, "text/event-stream", BYTE_ORDER_MARK + result_event(client)) == "[EMAIL]"


def test_an_event_of_another_type_is_no_malformed_message(rig):
    client = rig.client(rig.key("*"), LEGACY, "docs", False)
    for kind, expected in ((b"ping", "ann@example.org"), (b"message", "malformed message")):
        body = b"event: %s\r\ndata: 2026-07-28 10:00\r\n\r\n" % kind + result_event(client)
        assert expected in call_raw(rig, client, "text/event-stream", body)


def test_the_first_list_has_a_server_that_is_slow_but_responds(rig):
    slow = rig.add("slow", LEGACY)
    slow.tools, slow.latency = {"echo": "A tool."}, 0.8
    slow.responsive.clear()
    assert rig.client(rig.key("slow/*"), LEGACY).tools() == ["slow__echo"]


def test_a_mislabelled_stream_is_an_error(rig):
    client = rig.client(rig.key("*", user_path="/pii"), LEGACY, "docs", False)
    assert "malformed message" in call_raw(rig, client, "text/plain", BYTE_ORDER_MARK + result_event(client))


def test_half_a_stream_is_a_failure_although_its_connection_closes_in_order(rig):
    client = rig.client(key := rig.key("*"), LEGACY, "docs", False)
    assert "sent no result" in call_raw(rig, client, "text/event-stream", PROGRESS + result_event(client)[:-20])
    assert rig.rows(key, 1)[0]["outcome"] == "server_error"


def test_a_stream_gets_keep_alives_while_a_webhook_holds_its_result(rig):
    def serve(connection, call):
        asked.set()
        go_on.wait(30)
        connection.answer('{"action":"allow"}', 200, "connection: close\r\n")

    asked, go_on, hook = threading.Event(), threading.Event(), Mock(serve, keep_alive=False)
    try:
        client = rig.client(rig.key("*", user_path="/held"), LEGACY, "docs", False)
        config = {"url": f"{hook.url}/", "timeout_ms": 30_000}
        guardrail = {"type": "webhook", "direction": "output", "user_path": "/held", "config": config}
        write(rig.node, "guardrails/hook", guardrail)
        reply = client.send("tools/call", name="flood")
        assert asked.wait(30)
        assert [reply.response.readline() for _ in range(10)] == [b": keep-alive\n", b"\n"] * 5
        go_on.set()
        assert reply.last()["result"] == text_result("flooded")
    finally:
        go_on.set()
        hook.stop()


def test_a_slow_client_pauses_the_server_until_it_reads(rig):
    def server_has_stopped():
        left.append(rig.server.flood_left)
        return len(left) > 40 and left[-1] == left[-40]

    client = rig.client(rig.key("*"), LEGACY, "docs", False)
    rig.server.flood_left, left = 4000, []  # 256 MB, because the kernel's buffers alone may hold 70
    try:
        reply = client.send("tools/call", name="flood")
        until(server_has_stopped, "the server sends no more", 60)
    finally:
        rig.server.flood_left = 0
    assert left[-1] > 0
    assert reply.last()["result"] == text_result("flooded")
