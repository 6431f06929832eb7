"""A primary region has the traffic while it can serve. soak_primary_region.py has the faults that take minutes."""

import json
from pathlib import Path

from support.elastic import PLANES, Elastic, elastic, eventually, kill, new_key
from support.node import Node, until


def taking_traffic(cluster: Elastic) -> set[str]:
    return {n.extra_env["CLUSTER_NODE_ID"] for n in cluster.running() if n.get_status(n.proxy, "/traffic") == 200}


def start(node: Node) -> None:
    for plane in PLANES:
        node.spawn(plane)


def test_the_secondary_takes_over_and_a_switch_outlasts_a_crash_of_all_nodes() -> None:
    with elastic(names=["eu1"], CLUSTER_REGION="eu", CLUSTER_PRIMARY_REGION="eu") as cluster:
        (hub,) = cluster.nodes
        leaf, far = cluster.join("eu2", CLUSTER_HUB="never"), cluster.join("us1", CLUSTER_REGION="us")
        key = new_key(hub, "app", "--wait-timeout-ms", "20000")[1]
        eventually(lambda: taking_traffic(cluster), {"eu1", "eu2"}, 90)
        assert b"passive_region" in far.request(far.dataplane_ops, "GET", "/traffic").body
        assert (far.chat(key).status, far.get_status(far.proxy, "/active")) == (200, 200)
        eventually(lambda: cluster.status(leaf)["traffic_region"], "eu")

        kill(hub)
        kill(leaf)
        eventually(lambda: taking_traffic(cluster), {"us1"})
        until(lambda: "traffic goes to us, and not" in str(cluster.get(far, "events")), "an event names the region")
        gauge = b'aurora_cluster_region_takes_traffic{region="eu"} 0'
        until(lambda: gauge in far.request(far.controlplane_ops, "GET", "/metrics").body, "the gauge shows it")

        assert far.ctl("failover", "region", check=False).returncode == 2
        assert "regions with ready nodes: us" in far.ctl("failover", "region", "uss", check=False).stderr
        assert json.loads(far.ctl("failover", "region", "us").stdout)["primary_region"] == "us"
        kill(far)
        for node in (far, hub, leaf):
            start(node)
        eventually(lambda: [cluster.status(node).get("primary_region") for node in cluster.running()], ["us"] * 3, 60)
        until(Path(leaf.state, "region.pb").exists, "the leaf has stored the choice")
        for node in cluster.running():
            node.wait_ready(60)
        eventually(lambda: taking_traffic(cluster), {"us1"}, 90)

        assert cluster.rest(hub, "POST", "failover/region", {}).json()["primary_region"] == "eu"
        until(lambda: taking_traffic(cluster) >= {"eu1", "eu2"}, "the traffic returns", 30)
        entries = json.loads(hub.ctl("audit", "list", "--kind", "Region").stdout)["entries"]
        assert {entry["action"] for entry in entries} == {"switch"}
