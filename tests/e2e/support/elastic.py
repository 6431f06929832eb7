"""A cluster whose nodes come and go: further nodes have fresh ids and empty disks."""

from __future__ import annotations

import json
import os
import signal
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

from support.cluster import Cluster
from support.node import Node, free_address, until

PLANES = ("dataplane", "controlplane")
CHAT = {"model": "demo/demo", "messages": [{"role": "user", "content": "hi"}]}


class Elastic(Cluster):
    def __init__(self, *args: Any, **env: Any) -> None:
        super().__init__(*args, **{"CLUSTER_FAILOVER_MODE": "active_active", "AURORA_SERVER_LOOPS": "1", **env})
        self.others: list[Node] = []

    def stop(self) -> None:
        super().stop()
        for node in self.others:
            node.stop()

    def launch(self, name: str, host: str = "", programs: Sequence[str] = ("demo", *PLANES), **env: str) -> Node:
        seeds = ",".join(f"{n.host}:7946" for n in self.running())
        env = {"CLUSTER_BOOTSTRAP_EXPECT": "0", "CLUSTER_SEED_NODES": seeds, **env}
        node: Node = self.build(name, host or free_address(), **env)
        self.others.append(node)
        node.write_config()
        for program in programs:
            node.spawn(program)
        return node

    def join(self, name: str, host: str = "", **env: str) -> Node:
        node = self.launch(name, host, **env)
        node.wait_ready(60)
        return node

    def running(self) -> list[Node]:
        return [n for n in self.nodes + self.others if "controlplane" in n.children]

    def get(self, node: Node, path: str) -> Any:
        response = self.rest(node, "GET", path)
        assert response.status == 200, response.body
        return response.json()

    def await_status(self, at: Sequence[Node], name: str, status: str) -> None:
        def seen(node: Node) -> bool:
            return any((n["node_id"], n["status"]) == (name, status) for n in self.get(node, "cluster/nodes")["nodes"])

        until(lambda: all(seen(node) for node in at), f"{name} is {status}", 60)

    def hubs_of(self, leaf: Node) -> list[str]:
        return [peer["node_id"] for peer in self.get(leaf, "sync/status")["peers"] if peer["caught_up"]]

    def limit(self, node: Node, key_id: str) -> dict[str, Any]:
        """The first limit of this key."""
        return dict(self.get(node, f"limits?auth_key={key_id}")["limits"][0])

    def requests(self, node: Node) -> int:
        return int(self.get(node, "usage/summary")["total"]["requests"])

    def audited(self, node: Node, prefix: str) -> set[str]:
        """The names with this prefix of the keys whose creation is in the audit log."""
        entries = json.loads(node.ctl("audit", "list", "--kind", "AuthKey", "--limit", "1000").stdout)["entries"]
        return {e["detail"] for e in entries if e["detail"].startswith(prefix)}


@contextmanager
def elastic(*args: Any, **env: Any) -> Iterator[Elastic]:
    cluster = Elastic(*args, **env)
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.stop()


def new_key(node: Node, name: str, *flags: str, wait: str = "all") -> tuple[str, str]:
    """(id, secret)"""
    made = json.loads(node.ctl("keys", "create", "--name", name, "--wait", wait, *flags).stdout)
    return made["id"], made["value"]


def kill(node: Node) -> None:
    for plane in PLANES:
        if plane in node.children:
            node.kill(plane)


def freeze(node: Node) -> None:
    """Returns when all threads have stopped. On a busy machine they may serve a request after the signal was sent."""
    for plane in PLANES:
        node.children[plane].send_signal(signal.SIGSTOP)
    for plane in PLANES:
        os.waitid(os.P_PID, node.children[plane].pid, os.WSTOPPED)


def shut_down(*nodes: Node) -> None:
    """SIGTERM to both processes of all of them at once."""
    children = [node.children.pop(plane) for node in nodes for plane in PLANES]
    for child in children:
        child.send_signal(signal.SIGTERM)
    assert [child.wait(60) for child in children] == [0] * len(children)


def admitted(nodes: Sequence[Node], secret: str, attempts: int, at_once: int = 4) -> int:
    """Sends the requests to the nodes in turn, and again those that only waited for a confirmation or for others."""

    headers = {"authorization": f"Bearer {secret}"}

    def send(i: int) -> bool:
        def decided() -> Any:
            node = nodes[i % len(nodes)]  # its own request(), which enters its network namespace if it has one
            response = node.request(node.proxy, "POST", "/v1/chat/completions", CHAT, headers)
            assert response.status in (200, 429), response.body
            waited = b"have not yet confirmed" in response.body or b"have reserved the remainder" in response.body
            return not waited and response

        return bool(until(decided, "a decision", 30).status == 200)

    with ThreadPoolExecutor(at_once) as pool:
        return sum(pool.map(send, range(attempts)))


def eventually(value: Callable[[], Any], expected: Any, seconds: float = 30) -> None:
    until(lambda: value() == expected, lambda: f"{value()!r} is {expected!r}", seconds)
