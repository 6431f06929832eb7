"""Drains with the times of the chart and the systemd units: tests/e2e/run soak_drain.py -n 6 -rP"""

import json
import signal
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

import pytest
from support.elastic import PLANES, elastic, eventually
from support.failover import ActivePassive
from support.node import Node, until
from support.released import LATEST, Versioned, programs
from support.sick_nodes.rig import Rig
from support.sick_nodes.rows import reset
from support.sick_nodes.sandbox import sandboxed
from support.upstream import Call, Connection, Mock

SUPERVISED = {"AURORA_SERVER_STOP_TIMEOUT": "660s", "AURORA_SERVER_DRAIN_GRACE": "5s"}


def stream_ten_minutes(connection: Connection, _call: Call) -> None:
    """Streams by the clock. The many short pauses of the demo provider grow on a busy host."""
    connection.send("HTTP/1.0 200 OK\r\ncontent-type: text/event-stream\r\n\r\n")
    ends = time.monotonic() + 600
    while (left := ends - time.monotonic()) > 0:
        connection.send('data: {"choices":[{"index":0,"delta":{"content":"word "}}]}\n\n')
        time.sleep(min(left, 5))
    connection.send('data: {"choices":[{"index":0,"delta":{},"finish_reason":"stop"}]}\n\ndata: [DONE]\n\n')


@contextmanager
def supervised(mode: str) -> Iterator[ActivePassive]:
    provider = Mock(stream_ten_minutes, keep_alive=False)
    toml = f'[providers.slow]\ntype = "openai"\nbase_url = "{provider.url}/v1"\napi_key = "k"\nmodels = ["m"]\n'

    cluster = ActivePassive(mode=mode, toml=toml, **SUPERVISED)
    try:
        for node in cluster.nodes:
            cluster.launch(node)
        for node in cluster.nodes:
            node.wait_ready(60)
        eventually(lambda: [cluster.status(node).get("state") for node in cluster.nodes], ["healthy"] * 3, 60)
        cluster.key = json.loads(cluster.nodes[0].ctl("keys", "create", "--name", "a", "--wait", "all").stdout)["value"]
        yield cluster
    finally:
        cluster.stop()
        provider.stop()
        provider.server_close()


def stop_during_calls(nodes: list[Node], key: str) -> tuple[list[bytes], float]:
    """Stops the nodes while each has a call. Returns how the calls ended, and the seconds until all had exited."""
    calls = [node.open_stream(key, "slow/m") for node in nodes]
    children = [node.children[plane] for node in nodes for plane in PLANES]
    began = time.monotonic()
    for child in children:
        child.send_signal(signal.SIGTERM)

    def ending(index: int) -> bytes:
        connection, response = calls[index]
        with closing(connection):
            return response.read()[-400:]

    with ThreadPoolExecutor(len(calls)) as pool:
        endings = list(pool.map(ending, range(len(calls))))
    assert [child.wait(25) for child in children] == [0] * len(children)
    took = time.monotonic() - began
    print(f"{len(nodes)} nodes stopped after {took:.0f} s")
    return endings, took


@pytest.mark.parametrize("mode", ["active_active", "active_passive"])
def test_a_call_of_ten_minutes_finishes_and_is_recorded_while_another_node_serves(mode: str) -> None:
    with supervised(mode) as cluster:
        # In active_passive these are the active node and a standby that relays to it.
        *stopped, stays = sorted(cluster.nodes, key=lambda node: node.get_status(node.proxy, "/active"))
        endings, took = stop_during_calls(stopped, cluster.key)
        assert all(b"[DONE]" in ending and b"error" not in ending for ending in endings), endings
        assert took > 595
        eventually(lambda: int(cluster.rest(stays, "GET", "usage/summary").json()["total"]["requests"]), 2)


@pytest.mark.parametrize("mode", ["active_active", "active_passive"])
def test_a_cluster_that_stops_as_a_whole_drains_for_two_minutes(mode: str) -> None:
    with supervised(mode) as cluster:
        endings, took = stop_during_calls(cluster.nodes, cluster.key)
        assert all(b"shutting_down" in ending for ending in endings), endings
        assert 120 < took < 160


@pytest.mark.parametrize("older", ["dataplane", "controlplane"])
def test_a_cordon_works_while_one_process_of_the_node_is_of_the_last_release(older: str) -> None:
    class Mixed(Versioned):  # type: ignore[misc]
        def command(self, name: str) -> list[str]:
            return [f"{programs(LATEST)}/aurora-{name}"] if name == older else super().command(name)

    def make(host: str, **env: str) -> Versioned:
        node = (Mixed if env["CLUSTER_NODE_ID"] == "mixed" else Versioned)(host=host, **env)
        node.provider = host
        return node

    with elastic(make, names=["new", "mixed"]) as cluster:
        new, mixed = cluster.nodes
        key = json.loads(new.ctl("keys", "create", "--name", "a", "--wait", "all").stdout)["value"]
        until(lambda: new.ctl("nodes", "cordon", "mixed", check=False).returncode == 0, "it is cordoned", 30)
        assert b"cordoned" in mixed.request(mixed.proxy, "GET", "/readyz").body
        assert "traffic_reason" not in mixed.ctl("status", check=False).stdout

        new.ctl("nodes", "uncordon", "mixed")
        until(lambda: new.ctl("nodes", "cordon", check=False).returncode == 0, "the mixed node takes the traffic", 30)
        assert (mixed.get_status(mixed.proxy), mixed.chat(key).status) == (200, 200)


@sandboxed
def test_cordoned_nodes_serve_while_the_last_other_one_has_lost_its_provider() -> None:
    with Rig("active_active") as rig:
        rig.start()
        others = [node for node in rig.nodes if node is not rig.sick]
        for node in others:
            node.ctl("nodes", "cordon")
        assert [rig.caller(node) for node in rig.nodes] == ["n2"] * 3

        reset(rig)
        until(lambda: all(node.is_ready() for node in others), "the cordoned nodes are ready", 30)
        assert {rig.caller(node) for node in rig.nodes} == {"n1", "n3"}

        rig.repair()
        until(lambda: not any(node.is_ready() for node in others), "the cordons are in effect again", 60)
