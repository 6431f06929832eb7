"""Quotas, held opening events, hedging and pools on a real node. tools/bench --faults measures them on three."""

import json
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import anthropic
import pytest
from support.node import Node, free_address, until
from support.pooled import Pooled
from support.upstream import Scripted

POLICY = """
{kind: Capacity, name: one, spec: {models: [up/held], concurrent_requests: 1}}
---
{kind: Alias, name: queued, spec: {queue_ms: 60000, targets: [{model: up/held}]}}
---
{kind: Alias, name: busy, spec: {targets: [{model: claude/overloaded}, {model: demo/demo, order: 1}]}}
---
{kind: Alias, name: hedged, spec: {targets: [{model: up/slow, hedge_after_ms: 200}, {model: demo/demo, order: 1}]}}
"""
released = threading.Event()
stall_closed = threading.Event()


def held(connection, head, body):
    released.wait(60)
    connection.answer()
    return True


def overloaded(connection, head, body):
    start = {"type": "message_start", "message": {"id": "lost", "content": [], "usage": {"input_tokens": 5}}}
    connection.sse(json.dumps(start), '{"type":"ping"}', '{"type":"error","error":{"type":"overloaded_error"}}')


def slow(connection, head, body):
    if b"stall" not in body:
        connection.answer()
        return True
    connection.sse('{"id":"lost","choices":[{"delta":{"role":"assistant"}}]}')
    if connection.wait_closed():
        stall_closed.set()
    return False


@pytest.fixture(scope="module")
def gateway():
    with ExitStack() as stack:
        provider = Scripted({"held": held, "overloaded": overloaded, "slow": slow})
        stack.callback(provider.stop)
        node = Node(provider.toml(retries=2) + provider.toml("claude", 2, "anthropic", ""), AURORA_SERVER_LOOPS="1")
        stack.callback(node.stop)
        Path(node.start().dir, "policy.yaml").write_text(POLICY)
        node.ctl("apply", "-f", f"{node.dir}/policy.yaml")
        yield node, node.create_key()[1], provider


def test_a_wait_is_shown_and_a_revoked_request_is_never_sent(gateway):
    node, key, provider = gateway
    revoked_id, revoked = node.create_key("revoked")
    before = provider.seen()
    Path(node.dir, "request.json").write_text('{"model": "queued", "messages": []}')

    def waiting():
        lines = node.request(node.dataplane_ops, "GET", "/metrics").body.decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith("aurora_capacity_waiting_requests"))

    with ThreadPoolExecutor() as pool:
        calls = [pool.submit(node.chat, key, "queued") for _ in range(2)]
        until(lambda: waiting() == 1, "the second request waits")
        doomed = pool.submit(node.chat, revoked, "queued")
        until(lambda: waiting() == 2, "the third request waits")
        explained = node.ctl("explain", "-f", f"{node.dir}/request.json", "--as", "e2e").stdout
        node.ctl("keys", "deactivate", revoked_id)
        assert doomed.result().status == 401
        released.set()
        assert [call.result().status for call in calls] == [200, 200]
    assert "it is full (concurrency), with 2 waiting" in explained
    assert provider.seen() == before + 2
    until(lambda: node.ctl("usage", "log").stdout.count('"concurrency"') == 2, "both rows have the cause")


def test_an_overload_after_message_start_reaches_the_fallback_relayed_and_translated(gateway):
    node, key, _ = gateway
    client = anthropic.Anthropic(base_url=node.url, api_key=key, max_retries=0)
    with client.messages.stream(model="busy", max_tokens=50, messages=[{"role": "user", "content": "hi"}]) as stream:
        assert stream.get_final_text() and stream.get_final_message().id != "lost"
    body = node.chat(key, "busy", stream=True).body
    assert body.endswith(b"[DONE]\n\n") and b"overloaded" not in body


def test_a_hedge_serves_a_stalled_request_and_closes_the_loser(gateway):
    node, key, _ = gateway
    for _ in range(19):
        assert node.chat(key, "hedged").status == 200
    body = node.chat(key, "hedged", "stall", stream=True).body
    assert body.endswith(b"[DONE]\n\n") and b"lost" not in body
    assert stall_closed.wait(30)


def test_conversations_keep_their_servers_while_others_fail_or_leave_the_pool():
    def serve(connection, head, body):
        connection.answer(json.dumps({"id": connection.sock.getsockname()[0]}), headers="connection: close\r\n")

    def homes():
        return [node.chat(key, "pool/m", f"conversation {i}").json()["id"] for i in range(60)]

    with ExitStack() as stack:
        dying, leaving, staying = (Scripted({"m": serve}, host=free_address(), port=8080) for _ in range(3))
        stack.callback(leaving.stop)
        stack.callback(staying.stop)
        node = Pooled(8080, [dying.host, leaving.host, staying.host])
        stack.callback(node.stop)
        key = node.start().create_key()[1]
        node.wait_resolved()
        first = homes()
        assert set(first) == node.addresses and homes() == first
        until(
            lambda: (
                {row["server"] for row in json.loads(node.ctl("requests", "list").stdout)["entries"]} - {""}
                == node.addresses
            ),
            "the log names each server",
        )
        dying.stop()
        assert all(old in (new, dying.host) for old, new in zip(first, homes(), strict=True))
        node.resolve_to([staying.host])
        node.wait_resolved()
        assert set(homes()) == {staying.host}
