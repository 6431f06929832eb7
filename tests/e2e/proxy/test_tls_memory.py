"""What streams with TLS on both sides keep in memory, and how keys and people share the budget."""

from __future__ import annotations

import contextlib
import socket

import pytest
from support.node import BIN, until
from support.tls_streams import CHAT, MESSAGES, MIB, OPENING, REJECTIONS, delta, tls_node

STREAM_BYTES_MAX = 64_000


@pytest.mark.long
def test_a_running_stream_keeps_at_most_64_kb_whatever_has_passed_through() -> None:
    count = 60
    with tls_node(512 * MIB) as node:
        for name, path, model in (
            ("relayed", MESSAGES, "chat"),
            ("translated", CHAT, "chat"),
            ("adapted", MESSAGES, "cached"),
            ("guarded", MESSAGES, "chat"),
            ("workflows", MESSAGES, "chat"),
            ("long-response", MESSAGES, "chat"),
        ):
            key = node.create_key(name, "--user-path", f"/{name}")[1]
            if name == "long-response":
                node.main.start = OPENING + delta("x" * 4000) * 100 + delta("hello")
            # The heap grows in steps, and the first streams also fill the scratch buffers of each thread.
            for _ in range(4):
                resident, counted = node.memory(), node.counted()
                assert node.open_streams(count, 1, key, path=path, model=model) == {"running": count}
                kept, charged = (node.memory() - resident) / count, (node.counted() - counted) / count
                if kept <= STREAM_BYTES_MAX:
                    break
            print(f"{name}: a stream keeps {kept:.0f} bytes, and is charged {charged:.0f}")
            assert kept <= STREAM_BYTES_MAX or "san/" in BIN, name  # a sanitizer multiplies it
            assert STREAM_BYTES_MAX / 2 <= charged <= STREAM_BYTES_MAX, name
        node.finish_streams()
        node.disconnect()
        until(lambda: node.counted() == 0, "all memory is given back")


@pytest.mark.parametrize("size", [100, 100_000])
def test_streams_beyond_the_budget_get_a_readable_error_and_another_key_is_served(size: int) -> None:
    with tls_node(8 * MIB) as node:
        busy, other = node.create_key("busy")[1], node.create_key("other")[1]
        assert node.open_streams(100, 2, busy, size=size) == {"running": 100}
        outcomes = node.open_streams(100, 50, busy, size=size, path=CHAT)
        assert outcomes["running"] < 60 and set(outcomes) - {"running"} <= REJECTIONS, outcomes
        until(lambda: node.counted() <= 6 * MIB, "a quarter is free")
        assert node.outcome(node.send(other)) == "running"
        node.finish_streams()
        assert node.outcome(node.send(busy, size)) == "running"


def test_websocket_sessions_beyond_the_budget_are_rejected() -> None:
    with tls_node(MIB) as node:

        def upgrade(key: str) -> int:
            headers = {"authorization": f"Bearer {key}", "connection": "upgrade", "upgrade": "websocket"}
            headers |= {"sec-websocket-version": "13", "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ=="}
            node.connections.append(node.connect())
            node.connections[-1].request("GET", "/v1/responses", headers=headers)
            return node.connections[-1].getresponse().status

        busy, other = node.create_key("busy")[1], node.create_key("other")[1]
        assert {upgrade(busy) for _ in range(30)} == {101}
        assert 429 in {upgrade(busy) for _ in range(15)}
        assert upgrade(other) == 101


def test_clients_that_do_not_read_stay_within_the_budget() -> None:
    with tls_node(2 * MIB) as node:
        assert node.open_streams(24, 1, node.create_key()[1], size=100) == {"running": 24}
        until(lambda: len(node.main.held) == 24, "the provider has all streams")
        before, events = node.counted(), delta("x" * 4000) * 16
        for connection in node.main.held:
            connection.settimeout(0.1)
            with contextlib.suppress(OSError):
                while True:
                    connection.sendall(events)
        until(lambda: node.counted() > before, "the write queues are counted")
        assert node.counted() < 2 * MIB  # their watermarks add up to 6 MiB


def test_300_slow_requests_of_one_key_are_kept_for_their_fallback() -> None:
    with tls_node(512 * MIB) as node:  # the default under 1 GiB
        key = node.create_key()[1]
        node.main.start = b""
        connections = [node.send(key) for _ in range(300)]
        until(lambda: len(node.main.held) == 300, "the provider has all requests", 60)
        assert node.counted() - node.metric("connection_memory_bytes") < 300 * 410_000
        node.main.start = node.spare.start  # a long conversation may retry its own target first
        node.main.finish(300, b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
        assert {node.outcome(connection) for connection in connections} == {"running"}


@pytest.mark.parametrize("naming", [("--person-header", "x-user"), ("--person-from-body", "true")])
def test_a_person_who_fills_their_share_leaves_room_for_colleagues(naming: tuple[str, ...]) -> None:
    with tls_node(16 * MIB) as node:
        key = node.create_key("team", "--user-path", "/team", *naming)[1]
        node.main.start = b""

        def is_sent(person: str) -> bool:
            before, connection = len(node.main.held), node.send(key, 100_000, CHAT, person=person)

            def rejected() -> bool:
                return node.metric(r'http_requests_total\S*"429"') > errors

            until(lambda: len(node.main.held) > before or rejected(), "the request is sent or rejected")
            assert not rejected() or b"one person of an API key" in connection.getresponse().read()
            return not rejected()

        errors = 0
        assert not all(is_sent("ann") for _ in range(60))
        errors = 1
        assert all(is_sent(person) for person in ("bob", "bob", "eve"))


def test_a_client_is_told_to_keep_its_connection_and_resumes_its_session_on_every_loop() -> None:
    with tls_node(16 * MIB) as node:
        assert node.outcome(node.send(node.create_key()[1], 100)) == "running"
        assert node.streams[0].getheader("keep-alive") == "timeout=50"
        session = None
        for _ in range(12):
            plain = socket.create_connection(node.proxy, 30)
            with node.trust.wrap_socket(plain, server_hostname=node.host, session=session) as connection:
                connection.sendall(b"GET /livez HTTP/1.1\r\nHost: g\r\n\r\n")
                assert connection.recv(4096).startswith(b"HTTP/1.1 200")
                assert connection.session_reused == (session is not None)
                session = connection.session
