"""`nodes cordon` moves the traffic of a node, and never leaves the load balancer without one."""

import json
import shutil
import signal
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from failover.test_failover_lb import Balancer
from support.elastic import CHAT, Elastic, elastic, eventually, kill, new_key
from support.load import Load
from support.node import BIN, Node, request, until
from websocket_api.test_websocket import closed, session, turn

NAMES = ("n1", "n2", "n3", "leaf1", "leaf2")


def ready(cluster: Elastic) -> set[str]:
    return {n.extra_env["CLUSTER_NODE_ID"] for n in cluster.running() if n.get_status(n.proxy) == 200}


def cordoned(node: Node) -> set[str]:
    return {row["node_id"] for row in json.loads(node.ctl("nodes", "list").stdout)["nodes"] if row.get("cordoned")}


def cordon(at: Node, *names: str) -> list[int]:
    """Cordons the nodes at the same time, and returns the exit codes."""
    with ThreadPoolExecutor(len(names)) as pool:
        return list(pool.map(lambda name: at.ctl("nodes", "cordon", name, check=False).returncode, names))


def provider_calls(node: Node) -> int:
    return len(node.demo_json("/arrivals?since=0")["arrivals"])


@pytest.fixture(scope="module")
def started() -> Iterator[Elastic]:
    with elastic() as made:
        for name in NAMES[3:]:
            made.join(name, CLUSTER_HUB="never")
        eventually(lambda: [made.status(node).get("healthy_count") for node in made.running()], [5] * 5, 60)
        made.key = new_key(made.nodes[0], "app", "--wait-timeout-ms", "9000")[1]
        yield made


@pytest.fixture
def cluster(started: Elastic) -> Elastic:
    for name in NAMES:
        started.nodes[0].ctl("nodes", "uncordon", name)
    eventually(lambda: ready(started), set(NAMES))
    return started


@pytest.mark.parametrize("kind", ["haproxy", "nginx"])
def test_a_cordon_moves_the_traffic_and_fails_no_request(cluster: Elastic, kind: str) -> None:
    if not shutil.which(kind):
        pytest.skip(f"{kind} is not installed")
    node, balancer = cluster.nodes[1], Balancer(kind, cluster)
    try:
        before = provider_calls(node)
        with Load([balancer.address], cluster.key, rate=30) as load:
            until(lambda: provider_calls(node) > before, "the node serves", 30)
            assert cordon(cluster.nodes[0], "n2") == [0]
        assert len(load.good()) == len(load.samples)

        before, headers = provider_calls(node), {"x-api-key": cluster.key}
        for _ in range(12):
            assert request(balancer.address, "POST", "/v1/chat/completions", CHAT, headers).status == 200
        assert provider_calls(node) == before
    finally:
        balancer.stop()


def test_a_cordoned_leaf_finishes_its_requests_and_sends_its_clients_away(cluster: Elastic) -> None:
    hub, leaf = cluster.nodes[0], cluster.others[0]
    connection, stream = leaf.open_stream(cluster.key, words=60)
    with closing(connection), session(leaf, {"value": cluster.key}) as idle:
        response = cluster.rest(cluster.others[1], "POST", "cluster/nodes/leaf1/cordon")
        assert response.status == 200 and int(response.json()["running_requests"]) >= 1
        assert b"cordoned" in leaf.request(leaf.proxy, "GET", "/readyz").body
        assert closed(idle) == 1012
        assert b"[DONE]" in stream.read()

    assert leaf.chat(cluster.key).headers["connection"] == "close"
    with session(leaf, {"value": cluster.key}) as late:
        assert turn(late, input="hi")["type"] == "response.completed"
    eventually(lambda: [cordoned(node) for node in cluster.running()], [{"leaf1"}] * 5)
    until(lambda: "nodes uncordon leaf1" in hub.ctl("status", check=False).stdout, "the status names it")
    eventually(lambda: hub.ctl("status", check=False).returncode, 0)

    back = json.loads(leaf.ctl("nodes", "uncordon").stdout)
    assert (back["node_id"], back["result"]["code"]) == ("leaf1", "changed")
    eventually(lambda: ready(cluster), set(NAMES))
    assert cordon(hub, "absent") == [5]


def test_the_probes_the_status_and_every_list_of_nodes_give_the_same_reason(cluster: Elastic) -> None:
    def listed(node: Node) -> dict[str, str]:
        rows = cluster.rest(node, "GET", "cluster/nodes").json()["nodes"]
        return {row["node_id"]: row["traffic_reason"] for row in rows if "traffic_reason" in row}

    hub, leaf = cluster.nodes[0], cluster.others[0]
    assert cordon(hub, "n2", "leaf1") == [0, 0]
    (reason,) = leaf.request(leaf.proxy, "GET", "/readyz").json()["reasons"]
    assert leaf.request(leaf.proxy, "GET", "/traffic").json()["reasons"] == [reason]
    assert json.loads(leaf.ctl("status", check=False).stdout)["traffic_reason"] == reason
    assert "traffic_reason" not in json.loads(hub.ctl("status", check=False).stdout)
    eventually(lambda: [listed(node) for node in cluster.running()], [{"n2": reason, "leaf1": reason}] * 5)
    wide = [f"{BIN}/aurora-ctl", "--addr", f"unix://{hub.socket}", "-o", "wide", "nodes", "list"]
    assert reason in subprocess.check_output(wide, text=True, timeout=30)

    for name in ("n2", "leaf1"):
        hub.ctl("nodes", "uncordon", name)
    eventually(lambda: [listed(node) for node in cluster.running()], [{}] * 5)

    frozen = "frozen: the data plane has not responded for 3 s"
    leaf.children["dataplane"].send_signal(signal.SIGSTOP)
    try:
        eventually(lambda: listed(hub), {"leaf1": frozen})
        assert json.loads(leaf.ctl("status", check=False).stdout)["traffic_reason"] == frozen
    finally:
        leaf.children["dataplane"].send_signal(signal.SIGCONT)
    eventually(lambda: listed(hub), {})


@pytest.mark.long
def test_operators_who_cordon_all_nodes_at_once_leave_one_ready(cluster: Elastic) -> None:
    with ThreadPoolExecutor(1) as pool:
        commands = pool.submit(cordon, cluster.nodes[0], *NAMES)
        while not commands.done():
            assert ready(cluster)

    accepted = {name for name, code in zip(NAMES, commands.result(), strict=True) if code == 0}
    assert accepted != set(NAMES)
    eventually(lambda: (cordoned(cluster.nodes[0]), ready(cluster)), (accepted, set(NAMES) - accepted))


@pytest.mark.long
def test_cordoned_nodes_serve_while_the_last_other_one_is_down(cluster: Elastic) -> None:
    hub, last = cluster.nodes[0], cluster.others[1]
    assert cordon(hub, *NAMES[:4]) == [0] * 4
    assert "no other node is ready" in last.ctl("nodes", "cordon", check=False).stderr
    eventually(lambda: ready(cluster), {"leaf2"})

    kill(last)
    eventually(lambda: ready(cluster), set(NAMES[:4]))
    assert [node.chat(cluster.key).status for node in cluster.running()] == [200] * 4
    until(lambda: "n2 is cordoned, but takes traffic" in str(cluster.status(hub)), "the status says why")

    last.spawn("controlplane")
    last.spawn("dataplane")
    eventually(lambda: ready(cluster), {"leaf2"}, 60)


@pytest.mark.long
def test_a_cordon_needs_a_node_of_the_region_and_lasts_until_the_node_restarts() -> None:
    with elastic(names=["n1"]) as cluster:
        far = cluster.join("far", CLUSTER_REGION="us")
        until(lambda: "--any-region" in far.ctl("nodes", "cordon", check=False).stderr, "the error names the flag")
        far.ctl("nodes", "cordon", "--any-region")

        # Without its control plane a node cannot know whether another one serves.
        far.kill("controlplane")
        eventually(lambda: far.get_status(far.proxy), 200)
        far.spawn("controlplane")
        eventually(lambda: far.get_status(far.proxy), 503)

        far.kill("dataplane", signal.SIGTERM)
        far.kill("controlplane")
        far.spawn("controlplane")
        far.spawn("dataplane")
        far.wait_ready(60)
        assert cordoned(far) == set()
