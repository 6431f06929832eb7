"""A leaf without a hub admits against its share, and gives its totals to the next hub. There are three nodes."""

import sqlite3
import time
from contextlib import closing, contextmanager

from support.elastic import admitted, elastic, eventually, kill, new_key
from support.node import until

PATIENT = ("--wait-timeout-ms", "9000")
SHARE = "aurora_ratelimit_local_share_ratio"


def gauge(node, name):
    lines = node.request(node.dataplane_ops, "GET", "/metrics").body.decode().splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(f"{name} "))


def stored(node, query):
    with closing(sqlite3.connect(f"file:{node.state}/limits.db?mode=ro", uri=True, timeout=30)) as db:
        return db.execute(query).fetchone()[0]


def await_totals(*leaves):
    """Returns when the leaves know what was spent before the call. Hubs tell each other within 0.1 s."""
    known_at = time.monotonic() + 0.3

    def knows(leaf):
        passed = time.monotonic() - known_at
        return 0 <= gauge(leaf, "aurora_ratelimit_totals_age_seconds") < passed

    until(lambda: all(knows(leaf) for leaf in leaves), "the leaves have the totals", 30)


@contextmanager
def hub_and_leaves(second=None, **env):
    with elastic(names=["n1"], **env) as cluster:
        settings = ({}, second or {})
        leaves = [cluster.launch(f"leaf{i}", CLUSTER_HUB="never", **own) for i, own in enumerate(settings)]
        for leaf in leaves:
            leaf.wait_ready(60)
        for leaf in leaves:
            eventually(lambda leaf=leaf: stored(leaf, "SELECT MAX(nodes) FROM share"), 3)
        yield cluster, cluster.nodes[0], leaves


def test_budgets_outlive_the_only_hub_a_restart_of_a_leaf_and_the_replacement_of_the_hub():
    with hub_and_leaves() as (cluster, hub, leaves):
        _, spent = new_key(hub, "spent", "--rpd", "5", *PATIENT)
        half_id, half = new_key(hub, "half", "--rpd", "48", *PATIENT)
        assert (admitted([hub], spent, 7), admitted([hub], half, 24)) == (5, 24)
        await_totals(*leaves)
        kill(hub)
        for leaf in leaves:
            assert (admitted([leaf], spent, 3), admitted([leaf], half, 12)) == (0, 8)
            assert leaf.get_status(leaf.proxy) == 200
        beyond = leaves[0].chat(half)
        assert (beyond.status, beyond.json()["error"]["code"]) == (429, "rate_limit_exceeded")
        assert int(beyond.headers["retry-after"]) <= 60

        eventually(lambda: stored(leaves[0], "SELECT SUM(units) FROM share_amount"), 8)
        leaves[0].kill("dataplane")
        leaves[0].spawn("dataplane")
        eventually(lambda: leaves[0].get_status(leaves[0].proxy), 200)
        assert (admitted(leaves[:1], spent, 3), admitted(leaves[:1], half, 3)) == (0, 0)

        new = cluster.launch("n2")
        eventually(lambda: new.get_status(new.proxy), 200, 60)
        assert admitted([new, *leaves], spent, 6) == 0
        for leaf in leaves:
            eventually(lambda leaf=leaf: stored(leaf, "SELECT COUNT(*) FROM share_amount"), 0)
        limit = cluster.limit(new, half_id)
        assert limit["left"] + limit["set_aside"] == 8  # the killed hub has its part until quota.keep_lost
        assert limit["left"] <= admitted([new, *leaves], half, 12) <= 8


def test_a_leaf_serves_without_its_control_plane_and_the_last_node_gets_all_that_was_free():
    with hub_and_leaves({"AURORA_QUOTA_POLICY": "fail_closed"}, AURORA_QUOTA_KEEP_LOST="1s") as (cluster, hub, leaves):
        leaf, strict = leaves
        key_id, secret = new_key(hub, "daily", "--rpd", "30", *PATIENT)
        for each in leaves:
            each.kill("controlplane")
        assert admitted([leaf], secret, 14) == 10
        rejected = strict.chat(secret)
        assert (rejected.status, rejected.json()["error"]["code"]) == (503, "limits_unavailable")
        assert (leaf.get_status(leaf.proxy), strict.get_status(strict.proxy)) == (200, 503)

        leaf.spawn("controlplane")
        eventually(lambda: cluster.limit(hub, key_id)["left"], 20)
        await_totals(leaf)
        kill(hub)
        eventually(lambda: gauge(leaf, SHARE), 1, 60)
        assert admitted([leaf], secret, 24) == 20
