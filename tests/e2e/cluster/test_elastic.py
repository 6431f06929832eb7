"""Nodes that leave or die take neither limits, usage nor audit entries with them. Longer runs: soak_elastic.py."""

import json
import re
import sqlite3
import time
from contextlib import closing

import pytest
from support.elastic import admitted, elastic, eventually, kill, new_key, shut_down
from support.node import until


@pytest.fixture(scope="module")
def cluster():
    with elastic(AURORA_QUOTA_KEEP_LOST="4s") as started:
        yield started


def test_a_node_that_leaves_hands_over_its_usage_and_audit_log(cluster):
    first = cluster.nodes[0]
    for _ in range(2):  # the same id returns with an empty disk
        node = cluster.join("short", CLUSTER_HUB="always")
        _, secret = new_key(node, f"by-{len(cluster.others)}")
        assert admitted([node], secret, 10) == 10
        shut_down(node)
    for node in cluster.nodes:
        eventually(lambda node=node: cluster.requests(node), 20)
        assert cluster.audited(node, "by-") == {"by-1", "by-2"}
    verified = json.loads(first.ctl("audit", "verify").stdout)
    assert verified["good"] and verified["complete"]
    assert [log["node_id"] for log in verified["logs"]] == ["n1", "n2", "n3", "short", "short"]
    assert not [part for part in verified["nodes"] if part["silent"]]
    entry = json.loads(first.ctl("audit", "list", "--node", "short").stdout)["entries"][0]
    assert "by-2" in first.ctl("audit", "get", f"short/{entry['seq']}").stdout
    key_id, _ = new_key(first, "afterwards")
    assert json.loads(first.ctl("keys", "deactivate", key_id).stdout)["propagation"]["members"] == 3


def test_the_share_of_a_killed_node_is_set_aside_and_then_free(cluster):
    first = cluster.nodes[0]
    key_id, secret = new_key(first, "limited", "--rpd", "8")
    never_ran = cluster.launch("never-ran", programs=["controlplane"], CLUSTER_HUB="always")
    victim = cluster.join("victim", CLUSTER_HUB="always")
    assert victim.chat(new_key(victim, "plain")[1]).status == 200
    for name in ("never-ran", "victim"):
        cluster.await_status(cluster.nodes, name, "alive")
    assert admitted([first], secret, 6) == 6
    kill(never_ran)
    kill(victim)
    until(lambda: cluster.limit(first, key_id)["set_aside"] > 0, "a share is set aside", 60)
    limit = cluster.limit(first, key_id)
    assert limit["set_aside"] in (1, 2) and limit["left"] + limit["set_aside"] == 2  # a quarter of what was free
    assert admitted([first], secret, limit["left"]) == limit["left"]
    rejected = first.chat(secret)
    assert rejected.status == 429 and "reserved for unreachable nodes" in rejected.json()["error"]["message"]
    assert int(rejected.headers["retry-after"]) <= 4 and "x-should-retry" not in rejected.headers
    eventually(lambda: cluster.limit(first, key_id)["set_aside"], 0)
    assert admitted([first], secret, 3) == limit["set_aside"]


def test_the_logs_of_members_are_verified_after_thousands_of_nodes_have_left(cluster):
    def remember(nodes, numbers):
        rows = [{"uid": f"gone{i:028}", "at": int(time.time()) * 1000} for i in numbers]
        for node in nodes:
            with closing(sqlite3.connect(f"{node.state}/aurora.db", timeout=30)) as db, db:
                db.executemany("INSERT INTO audit_mark VALUES (:uid, :uid, 1, zeroblob(32), :at)", rows)

    def verify():
        return json.loads(cluster.nodes[0].ctl("audit", "verify", check=False).stdout)

    def verified():
        result = verify()
        gaps = [p["error"] for p in result["nodes"] if p["node_id"].startswith("gone") and "not copied" in p["error"]]
        older = sum(int(count) for gap in gaps for count in re.findall(r"(\d+) older nodes", gap))
        assert len(gaps) <= 1001
        return {log["node_id"] for log in result["logs"]} & {"n1", "n2", "n3"}, len(gaps) + older

    remember(cluster.nodes, range(4000))
    eventually(verified, ({"n1", "n2", "n3"}, 4000), 30)
    remember(cluster.nodes[1:2], range(4000, 10_000))  # more than one response can hold
    eventually(verified, ({"n1", "n2", "n3"}, 10_000), 30)
