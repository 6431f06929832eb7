"""Voters in zones, on full nodes: where the votes are, and what the status says of a zone that all depends on."""

import json
from collections.abc import Iterator

import pytest
from cluster import Cluster
from node import Node, free_address, until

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
