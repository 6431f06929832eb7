"""5000 streams with TLS on both sides and requests of 400 KB, under a hard limit on the data plane's memory.

The limit is RLIMIT_DATA, which needs no privileges. Unlike a container's limit, it includes pages that were never
touched, such as most of each thread's stack, and leaves out the kernel's socket buffers.
"""

from __future__ import annotations

import contextlib
import resource
from collections.abc import Iterator

from support.node import until
from support.tls_streams import MIB, REJECTIONS, TlsNode, tls_node

STREAMS = 5000


@contextlib.contextmanager
def limited_node(limit: int) -> Iterator[TlsNode]:
    with tls_node(limit // 2) as node:  # the default in a container with this limit
        resource.prlimit(node.children["dataplane"].pid, resource.RLIMIT_DATA, (limit, limit))
        yield node
        print(f"peak resident memory: {node.memory('VmHWM') // MIB} MiB of {limit // MIB}")
        node.finish_streams()
        node.disconnect()
        until(lambda: node.counted() == 0, "all memory is given back", 60)


def test_all_streams_run_under_1_gib() -> None:
    with limited_node(1024 * MIB) as node:
        key, before = node.create_key()[1], node.memory()
        assert node.open_streams(STREAMS, 8, key) == {"running": STREAMS}
        kept, charged = (node.memory() - before) / STREAMS, node.counted() / STREAMS
        print(f"\n{STREAMS} streams: each keeps {kept / 1000:.1f} KB, and is charged {charged / 1000:.1f} KB")
        assert kept <= min(64_000, 1.25 * charged)


def test_the_excess_is_rejected_under_256_mib() -> None:
    with limited_node(256 * MIB) as node:
        key, other = node.create_key("busy")[1], node.create_key("other")[1]
        # A request waits 2 s before it is rejected, so more of them are opened at once near the limit.
        outcomes = node.open_streams(2000, 8, key) + node.open_streams(STREAMS - 2000, 200, key)
        print(f"\n{STREAMS} streams: {dict(outcomes)}")
        assert 2000 <= outcomes.pop("running") < STREAMS and set(outcomes) <= REJECTIONS
        assert node.open_streams(100, 8, other) == {"running": 100}


def test_an_idle_connection_keeps_only_its_session() -> None:
    with limited_node(1024 * MIB) as node:
        key, before = node.create_key()[1], node.memory()
        for _ in range(200):
            assert node.open_streams(10, 1, key) == {"running": 10}
            node.finish_streams()
        connections = node.metric(r"connections\b")
        assert connections >= 2000
        kept = (node.memory() - before) / connections
        print(f"\nan idle keep-alive connection keeps {kept / 1000:.1f} KB")
        assert kept <= 32_000
