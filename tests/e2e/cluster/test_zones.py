"""Voters in zones, on full nodes: where the votes are, and what the status says of a zone that all depends on."""

import json
from collections.abc import Callable, Iterator

import pytest
from support.cluster import Cluster
from support.member import Member, whole
from support.node import Node, free_address, until

ZONES = {"n1": "a", "n2": "a", "n3": "b", "n4": "c"}


def in_its_zone(host: str, **env: str) -> Node:
    return Node(host=host, **env, CLUSTER_ZONE=ZONES[env["CLUSTER_NODE_ID"]])


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    three = Cluster(make=in_its_zone, CLUSTER_FAILOVER_MODE="active_passive")
    try:
        yield three.start()
    finally:
        three.stop()


def voters(node: Node) -> list[str]:
    listed = node.ctl("voters", "list", check=False)
    return sorted(row["node_id"] for row in json.loads(listed.stdout)["voters"]) if listed.returncode == 0 else []


def test_a_vote_moves_to_a_third_zone_and_the_warning_goes(cluster: Cluster) -> None:
    first = cluster.nodes[0]
    until(lambda: voters(first) == ["n1", "n2", "n3"], "all three vote", 30)
    (warning,) = until(lambda: cluster.status(first).get("warnings"), "the status warns")
    assert "losing zone a would stop the cluster" in warning and "n1, n2" in warning, warning
    fourth = cluster.build("n4", free_address())
    cluster.nodes.append(fourth)
    fourth.start()
    until(
        lambda: sorted(ZONES[voter] for voter in voters(first)) == ["a", "b", "c"],
        lambda: f"a voter in each zone; voters are {voters(first)}",
        90,
    )
    until(lambda: cluster.status(first).get("warnings") == [], lambda: f"the warning is gone: {cluster.status(first)}")


@pytest.mark.parametrize("mode", ["active_active", "active_passive"])
def test_serving_nodes_in_one_zone_are_told_until_one_is_elsewhere(members: Callable[..., Member], mode: str) -> None:
    first = members("n1", CLUSTER_FAILOVER_MODE=mode, CLUSTER_ZONE="a", CLUSTER_BOOTSTRAP_EXPECT="1").start()

    def join(name: str, zone: str, **env: str) -> Member:
        return members(name, [first.host], CLUSTER_FAILOVER_MODE=mode, CLUSTER_ZONE=zone, **env).start()

    def told() -> list[str]:
        return [text for text in first.get("status").get("warnings", []) if "serving nodes" in text]

    until(lambda: whole([first]), "founds alone", 40)
    assert told() == []
    join("n2", "a")
    expected = ["losing zone a would stop the cluster: all 2 serving nodes are in it; run one in another zone"]
    until(lambda: told() == expected, "the status warns", 40)
    if mode == "active_active":
        join("w", "b", CLUSTER_ROLE="witness")
        until(lambda: whole([first], 3) and told() == expected, "a witness serves nobody", 40)
    join("n3", "b")
    until(lambda: first.status_of("n3") == "alive" and told() == [], "the warning is gone", 40)
