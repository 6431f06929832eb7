"""Six nodes of the previous release are upgraded one by one behind HAProxy: tests/e2e/run soak_upgrade.py -s"""

from collections import Counter

import pytest
from support.balanced import PATIENT, budgeted_key, charged, haproxy, traffic
from support.elastic import admitted, elastic, eventually, kill, new_key
from support.node import BIN, free_address, until
from support.outage import remembers, start_planes
from support.released import LATEST, Versioned, programs

EACH_SECOND = ("plain", "far", "small", "far", "spent", "far", "plain")


def await_healthy(cluster):
    eventually(lambda: [cluster.status(node).get("healthy_count") for node in cluster.running()], [6] * 6, 60)


def assert_revocations_are_enforced(cluster):
    nodes = cluster.running()
    for node in nodes:
        key_id, secret = new_key(node, "revoked", *PATIENT)
        assert [each.models(secret).status for each in nodes] == [200] * 6
        node.ctl("keys", "deactivate", key_id, *PATIENT)
        assert [each.models(secret).status for each in nodes] == [401] * 6


def upgrade(cluster, node):
    node.end()
    node.programs = BIN
    start_planes(node)
    node.wait_ready(60)
    await_healthy(cluster)


@pytest.fixture
def cluster():
    def make(host, **env):
        node = Versioned(host=host, **env)
        node.provider, node.programs = host, programs(LATEST)
        return node

    with elastic(make, AURORA_SERVER_DRAIN_GRACE="2s") as started:
        for k in (4, 5, 6):
            started.join(f"n{k}")
        await_healthy(started)
        roles = [started.status(node)["role"] for node in started.running()]
        assert roles.count("leaf") == 3
        yield started


@pytest.mark.parametrize("order", ["123456", "654321"])
def test_an_upgrade_fails_no_request_and_loses_no_total(cluster, order):
    nodes = cluster.running()
    # Under "small" each request on a leaf waits for its hub.
    keys = {name: budgeted_key(cluster, name, most) for name, most in (("far", 10**6), ("small", 999), ("spent", 30))}
    secrets = {name: secret for name, (_, secret) in keys.items()} | {"plain": new_key(nodes[0], "p", *PATIENT)[1]}
    for _ in range(30):
        until(lambda: nodes[0].chat(secrets["spent"]).status == 200, "the budget admits a request")
    with haproxy(free_address(), [n.host for n in nodes]) as address, traffic(address, secrets, EACH_SECOND) as calls:

        def await_traffic():
            wanted = len(calls) + len(EACH_SECOND) * len(nodes)
            until(lambda: len(calls) >= wanted, "each node has had each key", 30)

        await_traffic()
        for number in order:
            upgrade(cluster, nodes[int(number) - 1])
            assert_revocations_are_enforced(cluster)
            await_traffic()
    assert [call for call in calls if call.status != (429 if call.key == "spent" else 200)] == []
    served = Counter(call.key for call in calls)
    for name in ("far", "small"):
        summary, key_id, count = f"usage/summary?user_path=/{name}", keys[name][0], served[name]
        eventually(lambda path=summary: {int(cluster.get(n, path)["total"]["requests"]) for n in nodes}, {count})
        until(lambda i=key_id, least=count: all(charged(cluster, n, i) >= least for n in nodes), "all are charged")
        counted = charged(cluster, nodes[0], key_id)
        print(f"\norder {order}: none of {len(calls)} failed; {name}: {count} served, {counted} charged")
        assert counted <= count + len(nodes)  # a request in flight at a change of hub may count twice
    if leaves := [node for node in nodes if cluster.status(node)["role"] == "leaf"]:
        until(lambda: all(remembers(leaf, nodes) for leaf in leaves), "the leaves no longer need a hub", 30)
        for hub in set(nodes) - set(leaves):
            kill(hub)
        assert [admitted(leaves, secrets[name], 6) for name in ("far", "spent")] == [6, 0]


def test_a_leaf_is_ready_beside_older_hubs_of_a_cluster_without_limits(cluster):
    leaf = next(node for node in cluster.others if cluster.status(node)["role"] == "leaf")
    upgrade(cluster, leaf)
    assert admitted([leaf], new_key(leaf, "plain", *PATIENT)[1], 3) == 3
    assert admitted([leaf], budgeted_key(cluster, "first", 5)[1], 8) == 5


def test_a_hub_and_a_leaf_beside_nodes_that_are_too_old_name_the_steps_of_the_upgrade():
    def make(host, **env):
        node = Versioned(host=host, **env)
        node.provider, node.programs = host, programs("0.5.0")
        return node

    steps = "stop all nodes, upgrade them, and start them"
    with elastic(make) as cluster:
        hub, leaf = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never")
        for node in (hub, leaf):
            node.end()
            node.programs = BIN
            start_planes(node)
        until(lambda: steps in hub.log("controlplane"), "the hub rejects the others", 60)
        until(lambda: steps in leaf.ctl("status", check=False).stdout, "the leaf names a hub that is too old", 60)
