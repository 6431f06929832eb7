"""Nodes that come and go, in runs that are too long for the suite: tests/e2e/run soak_elastic.py"""

import json
import os
import signal
import sqlite3
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

import pytest
from support.elastic import PLANES, admitted, elastic, eventually, freeze, kill, new_key, shut_down
from support.failover import ActivePassive
from support.load import Load
from support.netns import Net, NetNode, probe
from support.node import until
from websocket_api.test_websocket import create, session, turn
from websockets.exceptions import ConnectionClosed

from cluster.test_node_health import disk_shim, full_disk, reasons

SHORT_LIVED = int(os.environ.get("AURORA_E2E_SHORT_LIVED", "70"))
HUB = ("always", "never")


@contextmanager
def active_passive(**env):
    cluster = ActivePassive(**env)
    try:
        yield cluster.start()
    finally:
        cluster.stop()


@contextmanager
def two_sides(**env):
    """Four nodes and a fifth address. Calling the last value cuts the third and fourth node off."""
    why, user = probe()
    if why:
        pytest.skip(f"network namespaces: {why}")
    with Net(5, user) as net:
        make = type("Here", (NetNode,), {"net": net})
        hosts = [net.address(k) for k in range(4)]
        with elastic(make, hosts, ("n1", "n2", "n3", "n4"), AURORA_ADMIN_ALLOW_INSECURE="true", **env) as cluster:

            def cut():
                net.cut([2, 3], [0, 1, 4])
                net.cut([0, 1, 4], [2, 3])
                for side, others in ((cluster.nodes[:2], ("n3", "n4")), (cluster.nodes[2:], ("n1", "n2"))):
                    for name in others:
                        cluster.await_status(side, name, "failed")

            yield cluster, net.address(4), cut


def test_a_node_that_dies_before_its_data_plane_ran_changes_nothing():
    with elastic() as cluster:
        first = cluster.nodes[0]
        key_id, secret = new_key(first, "limited", "--rpm", "60")
        assert cluster.rest(first, "PUT", f"budgets/key:{key_id}@week", {"limit_usd": 10000}).status == 201
        node = cluster.launch("never-ran", programs=["controlplane"], CLUSTER_HUB="always")
        cluster.await_status(cluster.nodes, "never-ran", "alive")
        kill(node)
        cluster.await_status(cluster.nodes, "never-ran", "failed")
        assert 60 <= admitted(cluster.nodes, secret, 80) <= 62
        assert not any("budget_spent" in node.log("dataplane") for node in cluster.nodes)


def test_killed_nodes_cost_neither_limits_nor_places():
    with elastic(AURORA_QUOTA_KEEP_LOST="5s") as cluster:
        key_id, secret = new_key(cluster.nodes[0], "limited", "--rpm", "60")
        for wave in (range(4), range(4, 8), range(8, 13)):
            nodes = [cluster.join(f"spot{i}", CLUSTER_HUB="always") for i in wave]
            for i, node in zip(wave, nodes, strict=True):
                cluster.await_status(cluster.nodes, f"spot{i}", "alive")
                kill(node)
            for i in wave:
                cluster.await_status(cluster.nodes, f"spot{i}", "failed")
        newcomer = cluster.join("newcomer", CLUSTER_HUB="always")
        assert cluster.status(cluster.nodes[0])["node_count"] == 17
        for node in (*cluster.nodes, newcomer):
            eventually(lambda node=node: cluster.limit(node, key_id)["left"], 60)
        assert 60 <= admitted([*cluster.nodes, newcomer], secret, 80) <= 63


def test_a_node_that_was_not_accepted_counts_for_nothing():
    with elastic() as cluster:
        first = cluster.nodes[0]
        other_keys = {"AURORA_MASTER_KEY": "another-master-key-0123456789", "AURORA_ENCRYPTION_KEY": ""}
        rejected = cluster.launch("stranger", **other_keys)
        until(lambda: "shares no secret" in rejected.log("controlplane"), "it is rejected", 60)
        _, secret = new_key(first, "limited", "--rpm", "60")
        assert 60 <= admitted(cluster.nodes, secret, 80) <= 62


def test_the_surviving_region_has_the_whole_limit_after_keep_lost():
    with two_sides(AURORA_QUOTA_KEEP_LOST="15s") as (cluster, _, cut):
        first = cluster.nodes[0]
        key_id, secret = new_key(first, "limited", "--rpd", "60")
        cut()
        eventually(lambda: cluster.limit(first, key_id)["set_aside"], 30)
        eventually(lambda: [cluster.limit(n, key_id)["left"] for n in cluster.nodes[:2]], [60, 60])
        assert 60 <= admitted(cluster.nodes[:2], secret, 70) <= 61


def test_a_node_that_joins_during_a_partition_leaves_the_other_side_its_share():
    with two_sides(AURORA_QUOTA_KEEP_LOST="10m") as (cluster, address, cut):
        _, secret = new_key(cluster.nodes[0], "limited", "--rpd", "120")
        cut()
        newcomer = cluster.join("newcomer", address)
        here = admitted([newcomer], secret, 130) + admitted(cluster.nodes[:2], secret, 20)
        assert 120 <= here + admitted(cluster.nodes[2:], secret, 80) <= 124


def test_wait_all_ends_after_nodes_left_during_writes():
    with elastic() as cluster:
        first = cluster.nodes[0]
        done = threading.Event()

        def write():
            while not done.is_set():
                assert cluster.rest(first, "POST", "auth-keys", {"name": "busy"}).status < 300

        with ThreadPoolExecutor(1) as pool:
            writing = pool.submit(write)
            try:
                for wave in range(6):
                    shut_down(*[cluster.join(f"short{wave}-{i}", CLUSTER_HUB=HUB[i % 2]) for i in range(4)])
            finally:
                done.set()
            writing.result()
        for node in cluster.nodes:
            key_id, _ = new_key(node, "afterwards")
            assert json.loads(node.ctl("keys", "deactivate", key_id).stdout)["propagation"]["members"] == 3


def test_short_lived_nodes_lose_no_usage_and_no_audit_entry():
    with elastic() as cluster:
        for i in range(SHORT_LIVED):
            node = cluster.join(f"short{i}", CLUSTER_HUB=HUB[i % 2])
            assert admitted([node], new_key(node, f"by-{i}")[1], 10) == 10
            shut_down(node)
            node.stop()
        for node in cluster.nodes:
            assert cluster.requests(node) == 10 * SHORT_LIVED
            assert len(cluster.audited(node, "by-")) == SHORT_LIVED
        assert json.loads(cluster.nodes[0].ctl("audit", "verify").stdout)["complete"]


def test_hubs_that_left_stay_left_after_gossip_has_forgotten_them():
    with elastic(names=("n1",)) as cluster:
        first = cluster.nodes[0]
        for wave in range(50, 0, -1):  # the ids sort from the newest to the oldest
            hubs = [cluster.launch(f"hub{wave:02}-{i}", CLUSTER_HUB="always") for i in range(2)]
            for hub in hubs:
                hub.wait_ready(60)
            shut_down(*hubs)
            for hub in hubs:
                hub.stop()
        others = [node for node in cluster.get(first, "cluster/nodes")["nodes"] if node["node_id"] != "n1"]
        assert {node["status"] for node in others} == {"left"} and len(others) <= 64
        new_key(first, "waits for all")
        assert json.loads(first.ctl("audit", "verify").stdout)["complete"]


def test_audit_verify_reports_entries_that_no_node_has_copied():
    with elastic(names=("n1",)) as cluster:
        first, victim = cluster.nodes[0], cluster.join("victim")
        new_key(victim, "lost")

        def remembered():
            with sqlite3.connect(f"{first.state}/aurora.db") as db:
                return db.execute("SELECT COUNT(*) FROM audit_mark").fetchone()[0]

        until(remembered, "the newest entry is remembered", 30)
        kill(victim)
        until(lambda: first.ctl("nodes", "remove", "victim", check=False).returncode == 0, "it is removed", 60)
        until(lambda: "gone without a handover" in first.ctl("audit", "verify", check=False).stderr, "a warning")
        assert json.loads(first.ctl("audit", "verify").stdout)["complete"]
        with sqlite3.connect(f"{first.state}/audit_copies.db") as db:
            db.executescript("DELETE FROM entry; DELETE FROM log")
        verified = first.ctl("audit", "verify", check=False)
        assert not json.loads(verified.stdout)["complete"] and "were not copied" in verified.stderr


@pytest.mark.parametrize("ending", [shut_down, kill])
def test_replacing_every_disk_loses_nothing(ending):
    with elastic() as cluster:
        nodes = list(cluster.nodes)
        key_id, secret = new_key(nodes[0], "by-first", "--rpd", "1000")
        for i, node in enumerate(nodes):
            new_key(node, f"by-{i}")
            assert admitted([node], secret, 31) == 31

        def has_copies(node):
            with suppress(sqlite3.OperationalError):  # the files may not exist yet
                with sqlite3.connect(f"file:{node.state}/usage_sums.db?mode=rw", uri=True) as db:
                    requests = db.execute("SELECT SUM(requests) FROM block").fetchone()[0]
                with sqlite3.connect(f"file:{node.state}/audit_copies.db?mode=rw", uri=True) as db:
                    return requests == 93 and db.execute("SELECT COUNT(*) FROM log").fetchone()[0] >= 2
            return False

        for i in range(3):
            if ending is kill:
                until(lambda: all(has_copies(node) for node in nodes), "the copies are up to date", 60)
            ending(nodes[i])
            nodes[i] = cluster.join(f"n{i + 1}")
        for node in nodes:
            eventually(lambda node=node: cluster.requests(node), 93)
            eventually(lambda node=node: len(cluster.audited(node, "by-")), 4)
            eventually(lambda node=node: cluster.limit(node, key_id)["left"], 1000 - 93)


def test_a_budget_is_rebuilt_from_the_usage_rows_after_all_nodes_were_killed():
    with elastic() as cluster:
        first = cluster.nodes[0]
        price = {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": 0.5}
        assert cluster.rest(first, "PUT", "model-pricing/demo%2Fdemo", price).status == 201
        assert cluster.rest(first, "PUT", "budgets/path:%2Fteam@month", {"limit_usd": 100}).status == 201
        key_id, secret = new_key(first, "spender", "--user-path", "/team/red")
        for done in range(1, 4):
            assert admitted(cluster.nodes, secret, 12) == 12
            eventually(lambda: cluster.requests(first), 12 * done)
            for node in cluster.nodes:
                kill(node)
            for node in cluster.nodes:
                for plane in PLANES:
                    node.spawn(plane)
            for node in cluster.nodes:
                node.wait_ready(60)
            for node in cluster.nodes:
                eventually(lambda node=node: cluster.limit(node, key_id)["left"], (100 - 6 * done) * 1_000_000)


def test_a_node_serves_again_once_its_disk_has_room(tmp_path):
    with full_disk(tmp_path) as (cluster, full, revoked, valid):
        (tmp_path / "disk").write_text("good")
        eventually(lambda: full.chat(valid).status, 200)
        assert full.chat(revoked).status == 401
        eventually(lambda: cluster.status(cluster.nodes[0])["state"], "healthy")


def test_votes_move_to_the_nodes_that_replace_two_of_three():
    with active_passive() as cluster:
        for old, name in ((cluster.nodes[1], "n4"), (cluster.nodes[2], "n5")):
            cluster.add(name)
            shut_down(old)
            cluster.nodes.remove(old)
            old.stop()
        first = cluster.nodes[0]
        eventually(lambda: sorted(n for n, uid in cluster.voters(first).items() if uid), ["n1", "n4", "n5"], 90)
        kill(first)
        active = until(lambda: cluster.settled(cluster.nodes[1:]), "a new node takes over", 30)
        assert active.chat(cluster.key).status == 200


def test_the_vote_of_a_killed_node_moves_after_voter_timeout():
    with active_passive(CLUSTER_VOTER_TIMEOUT="5s") as cluster:
        active = cluster.leader()
        victim = next(n for n in cluster.nodes if n is not active)
        cluster.add("n4")
        kill(victim)
        until(lambda: cluster.voters(active).get("n4"), "n4 votes", 90)
        assert cluster.id(victim) not in cluster.voters(active)


@pytest.mark.parametrize("together", [True, False])
def test_standbys_may_be_scaled_to_zero(together):
    with active_passive() as cluster:
        active = cluster.leader()
        standbys = [n for n in cluster.nodes if n is not active]
        with Load([active.proxy], cluster.key, rate=20) as load:
            for group in [standbys] if together else [[n] for n in standbys]:
                shut_down(*group)
            served = len(load.good())
            until(lambda: len(load.good()) > served + 100, "it serves alone for longer than a lease", 30)
            cluster.revive()
            until(lambda: all(cluster.voters(active).values()), "both vote again", 60)
        assert load.bad() == []
        kill(active)
        until(lambda: cluster.settled(standbys), "a standby takes over", 30)


def test_requests_forwarded_to_a_frozen_node_end():
    with active_passive() as cluster:
        active = cluster.leader()
        standby = next(n for n in cluster.nodes if n is not active)
        assert standby.chat(cluster.key).status == 200
        freeze(active)
        response = standby.chat(cluster.key, timeout=15)
        assert (response.status, response.json()["error"]["code"]) == (502, "active_node_lost")
        assert response.headers["retry-after"] == "1"
        assert standby.chat(cluster.key).status == 200


def test_streams_and_sessions_on_a_frozen_node_end():
    with active_passive() as cluster:
        active = cluster.leader()
        standby = next(n for n in cluster.nodes if n is not active)
        with session(standby, {"value": cluster.key}, ping_interval=None) as ws:
            turn(ws, input="hi")
            connection, stream = standby.open_stream(cluster.key, words=2000)
            freeze(active)
            create(ws, model="demo/demo", input="hi")
            with pytest.raises(ConnectionClosed):
                ws.recv(15)
            assert b"active_node_lost" in stream.read()
            connection.close()


def test_hubs_that_stop_with_a_leaf_take_over_its_usage_and_do_not_wait_for_it_afterwards():
    with elastic() as cluster, ThreadPoolExecutor(1) as pool:
        leaf = cluster.join("leaf", CLUSTER_HUB="never")
        _, secret = new_key(cluster.nodes[0], "key")
        assert admitted([leaf], secret, 10) == 10
        connection, stream = leaf.open_stream(secret, words=200)
        read = pool.submit(stream.read)
        shut_down(*cluster.running())
        assert b"[DONE]" in read.result()
        connection.close()
        for node in cluster.nodes:
            for plane in PLANES:
                node.spawn(plane)
        for node in cluster.nodes:
            node.wait_ready(20)  # less than cluster.leaf_timeout
            eventually(lambda node=node: cluster.requests(node), 11)


def test_a_leaf_that_cannot_store_its_sums_says_so_and_catches_up(tmp_path):
    with elastic(names=("n1",)) as cluster:
        first = cluster.nodes[0]
        leaf = cluster.join("leaf", CLUSTER_HUB="never", **disk_shim(tmp_path, "usage_sums.db"))
        _, secret = new_key(first, "key")
        (tmp_path / "disk").write_text("full")
        assert admitted([leaf], secret, 10) == 10
        until(lambda: "usage is not written to usage_sums.db" in reasons(leaf), lambda: reasons(leaf), 30)
        (tmp_path / "disk").write_text("")
        eventually(lambda: reasons(leaf), "")
        shut_down(leaf)
        assert cluster.requests(first) == 10


def test_a_former_active_node_that_runs_finishes_its_requests():
    with active_passive() as cluster, ThreadPoolExecutor(1) as pool:
        active = cluster.leader()
        standby = next(n for n in cluster.nodes if n is not active)
        provider = cluster.nodes[0].children["demo"]
        provider.send_signal(signal.SIGSTOP)
        slow = pool.submit(standby.chat, cluster.key)
        until(lambda: b"demo" in active.request(active.dataplane_ops, "GET", "/debug/exchanges").body, "it runs")
        active.kill("controlplane")
        until(lambda: cluster.settled([n for n in cluster.nodes if n is not active]), "another node takes over", 30)
        began = time.monotonic()
        until(lambda: slow.done() or time.monotonic() > began + 5, "longer than a frozen node is waited for")
        provider.send_signal(signal.SIGCONT)
        assert slow.result().status == 200
