"""Hubs and leaves, in runs that are too long for the suite: tests/e2e/run soak_leaves.py -s"""

import json
import re
import signal
import sqlite3
import statistics
import subprocess
import time
from contextlib import closing, suppress
from pathlib import Path

import pytest
from security.test_audit_archive import add_former_writers
from support.elastic import PLANES, admitted, elastic, eventually, kill, new_key, shut_down
from support.failover import ActivePassive
from support.load import Load
from support.node import BIN, Node, request, until
from support.upstream import Mock

PATIENT = ("--wait-timeout-ms", "9000")
IDLE_SECONDS = 30
GONE_MAX = 32  # leaves that a hub remembers


def name_of(node):
    return node.extra_env["CLUSTER_NODE_ID"]


def grow(cluster, count, hub_count=3, **env):
    """Starts further nodes at once, and returns (hubs, leaves) when all are healthy."""
    seeds = ",".join(f"{n.host}:7946" for n in cluster.nodes)
    for i in range(len(cluster.running()), count):
        cluster.launch(f"n{i + 1}", CLUSTER_SEED_NODES=seeds, **env)
    for node in cluster.running():
        node.wait_ready(240)

    def by_role():
        nodes = cluster.running()
        statuses = [cluster.status(node) for node in nodes]
        leaves = [node for node, status in zip(nodes, statuses, strict=True) if status.get("role") == "leaf"]
        settled = all(s.get("healthy_count") == count for s in statuses) and count - len(leaves) == hub_count
        settled = settled and all(len(cluster.hubs_of(leaf)) == 2 for leaf in leaves)
        return settled and ([node for node in nodes if node not in leaves], leaves)

    return until(by_role, f"{count} healthy nodes", 240)


def sample(node):
    """CPU seconds of both processes, and the bytes sent on each of its connections between nodes."""
    pids = [node.children[plane].pid for plane in PLANES]
    tasks = [task for pid in pids for task in Path(f"/proc/{pid}/task").iterdir()]
    seconds = sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9
    listed = subprocess.run(["ss", "-tnpiHO", "sport = :7947 or dport = :7947"], capture_output=True, text=True).stdout
    own = [line for line in listed.splitlines() if f"pid={pids[1]}," in line]
    return seconds, [int(n) for line in own for n in re.findall(r"bytes_sent:(\d+)", line)]


def private_mb(node):
    rollups = [Path(f"/proc/{node.children[plane].pid}/smaps_rollup").read_text() for plane in PLANES]
    return sum(int(kb) for text in rollups for kb in re.findall(r"Private_\w+:\s+(\d+)", text)) / 1000


def is_copied(cluster, leaf, requests):
    """Whether a hub has stored the usage of this leaf."""
    query = "SELECT SUM(requests) FROM block WHERE source = ?"
    for hub in cluster.nodes:
        uri = f"file:{hub.state}/usage_sums.db?mode=rw"
        with suppress(sqlite3.OperationalError), closing(sqlite3.connect(uri, uri=True)) as db:
            if (db.execute(query, (name_of(leaf),)).fetchone()[0] or 0) >= requests:
                return True
    return False


def succeeded(cluster, node):
    total = cluster.get(node, "usage/summary")["total"]
    return int(total["requests"]) - int(total["errors"])


def assert_counted(cluster, node, key_id, served):
    """A request may count twice when its leaf changes the hub, but never not at all."""

    def counted():
        limit = cluster.limit(node, key_id)
        return limit["max"] - limit["left"] - limit["set_aside"]

    until(lambda: served <= counted() <= served * 1.1, lambda: f"{counted()} of {served} requests are counted")


def median_ms(node, secret):
    def one():
        began = time.monotonic()
        assert node.chat(secret).status == 200
        return (time.monotonic() - began) * 1000

    return statistics.median(one() for _ in range(200))


@pytest.fixture(scope="module")
def among_three():
    """The idle cost of a node among three, once it is measured."""
    return []


@pytest.mark.parametrize(("count", "hub_count"), [(3, 3), (16, 16), (16, 3), (64, 4)])
def test_a_cluster_of_any_size_keeps_its_guarantees(count, hub_count, among_three):
    with elastic(CLUSTER_HEARTBEAT_INTERVAL_SECONDS="30") as cluster:
        hubs, leaves = grow(cluster, count, hub_count, CLUSTER_HUB="always" if hub_count == count else "auto")
        measured = {"hub": hubs[1], **({"leaf": leaves[0]} if leaves else {})}
        before = {role: sample(node) for role, node in measured.items()}
        time.sleep(IDLE_SECONDS)  # the interval that is measured
        for role, node in measured.items():
            seconds, sent = sample(node)
            cpu_ms = (seconds - before[role][0]) * 1000 / IDLE_SECONDS
            cost = [private_mb(node), cpu_ms, (sum(sent) - sum(before[role][1])) / 1000 / IDLE_SECONDS]
            print(
                f"\n{count} nodes, {len(hubs)} hubs; an idle {role}: {len(sent)} connections, {cost[0]:.0f} MB,"
                f" {cost[1]:.1f} ms of CPU per second, {cost[2]:.2f} kB/s sent on 7947"
            )
            if count == 3:
                among_three[:] = cost
            elif role == "leaf":
                assert len(sent) == 4
                assert all(own <= 1.3 * base for own, base in zip(cost, among_three, strict=False)), among_three

        last = (leaves or hubs)[-1]
        key_id, secret = new_key(last, "limited", "--rpd", "600", *PATIENT)
        served = admitted(cluster.running(), secret, 700)
        assert 570 <= served <= 600 + len(hubs)
        for node in (hubs[0], last):
            eventually(lambda node=node: succeeded(cluster, node), served)
        began = time.monotonic()
        revoked = json.loads(last.ctl("keys", "deactivate", key_id, *PATIENT).stdout)
        took = time.monotonic() - began
        assert revoked["propagation"]["enforced"] == count
        assert {node.models(secret).status for node in cluster.running()} == {401}
        plain, limited = (new_key(last, "timed", *flags, *PATIENT)[1] for flags in ((), ("--rpd", "100000")))
        plain_ms, limited_ms = median_ms(last, plain), median_ms(last, limited)
        print(
            f"a limit of 600 admitted {served}; a revocation with wait=all took {took:.2f} s; the median request on the"
            f" last node took {plain_ms:.1f} ms, and {limited_ms:.1f} ms with a limit"
        )
        if leaves:  # sixteen hubs under a limit saturate two cores
            assert took < 1 and limited_ms - plain_ms <= 1


@pytest.mark.parametrize("together", [False, True])
def test_leaves_take_over_from_all_hubs_without_a_failed_request(together):
    with elastic(AURORA_SERVER_DRAIN_GRACE="5s") as cluster:
        hubs, leaves = grow(cluster, 7)
        key_id, secret = new_key(leaves[0], "limited", "--rpd", "1000000", *PATIENT)
        assert admitted(hubs, secret, 32) == 32
        with Load([leaf.proxy for leaf in leaves], secret, rate=10) as load:
            for wave in [hubs] if together else [[hub] for hub in hubs]:
                shut_down(*wave)
            eventually(lambda: [cluster.status(leaf).get("role") for leaf in leaves].count("leaf") <= 1, True, 60)
            eventually(lambda: {cluster.status(leaf).get("healthy_count") for leaf in leaves}, {4}, 60)
        assert not load.bad()
        served = 32 + len(load.good())
        for node in leaves:
            eventually(lambda node=node: cluster.requests(node), served)
            assert_counted(cluster, node, key_id, served)
        assert cluster.audited(leaves[0], "limited") == {"limited"}
        assert json.loads(leaves[0].ctl("keys", "deactivate", key_id).stdout)["propagation"]["enforced"] == 4


def test_hubs_step_down_when_a_mesh_outgrows_sixteen_nodes_and_their_limits_stay_counted():
    with elastic() as cluster:
        hubs, _ = grow(cluster, 16, 16, CLUSTER_BOOTSTRAP_EXPECT="16")
        key_id, secret = new_key(hubs[0], "limited", "--rpd", "1000000", *PATIENT)
        with Load([hub.proxy for hub in hubs[-4:]], secret, rate=10) as load:
            hubs, leaves = grow(cluster, 18, 5, CLUSTER_REGION="other")
        assert not load.bad()
        assert not any("CLUSTER_REGION" in leaf.extra_env for leaf in leaves)
        served = len(load.good())
        eventually(lambda: cluster.requests(hubs[-1]), served)
        assert_counted(cluster, hubs[-1], key_id, served)


def test_wait_all_ignores_a_leaf_only_when_it_no_longer_serves():
    with elastic(CLUSTER_LEAF_TIMEOUT="15s") as cluster:
        first, leaf = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never")
        key_id, secret = new_key(first, "revoked")
        leaf.kill("controlplane")
        early = first.ctl("keys", "deactivate", key_id, "--wait-timeout-ms", "1000", check=False)
        assert early.returncode != 0 and "leaf" in early.stdout + early.stderr
        assert leaf.chat(secret).status == 200
        later = ("keys", "create", "--name", "later", "--wait", "all", "--wait-timeout-ms", "500")
        until(lambda: first.ctl(*later, check=False).returncode == 0, "wait=all ends", 30)
        assert leaf.chat(secret).json()["error"]["code"] == "stale_policy"
        assert cluster.status(first)["state"] == "healthy"
        leaf.spawn("controlplane")
        eventually(lambda: leaf.chat(secret).status, 401)


def test_a_frozen_hub_delays_a_limited_request_but_does_not_fail_it():
    with elastic() as cluster:
        _, (leaf,) = grow(cluster, 4, CLUSTER_HUB="never")
        _, secret = new_key(leaf, "limited", "--rpd", "1000")
        for hub in cluster.nodes:
            hub.children["dataplane"].send_signal(signal.SIGSTOP)
            try:
                assert leaf.chat(secret).status == 200
            finally:
                hub.children["dataplane"].send_signal(signal.SIGCONT)


def test_a_restarted_hub_waits_for_its_leaves_and_a_new_one_reads_the_policy_from_them():
    with elastic(names=("n1",), AURORA_QUOTA_KEEP_LOST="1s") as cluster:
        hub, leaf = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never")
        _, secret = new_key(hub, "kept", "--rpd", "1000")
        until((Path(hub.state) / "role.pb").exists, "the hub has stored its leaves")
        hub.kill("controlplane")
        hub.spawn("controlplane")
        until(lambda: hub.get_status(hub.controlplane_ops) == 200, "the hub is back")
        made = json.loads(hub.ctl("keys", "create", "--name", "after", "--wait", "all", *PATIENT).stdout)
        assert made["propagation"]["enforced"] == 2
        kill(hub)
        successor = cluster.join("successor")
        assert successor.models(secret).status == 200
        eventually(lambda: leaf.chat(secret).status, 200)


def test_what_a_leaf_has_spent_outlasts_a_kill_of_all_nodes():
    def saved(hub):
        with closing(sqlite3.connect(f"{hub.state}/limits.db")) as db:
            return db.execute("SELECT COALESCE(SUM(units), 0) FROM total").fetchone()[0]

    with elastic() as cluster:
        first, leaf = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never")
        key_id, secret = new_key(first, "limited", "--rpd", "100", *PATIENT)
        for spent in (12, 24):
            until(lambda: len(cluster.hubs_of(leaf)) == 2, "it has two hubs", 60)
            assert admitted([leaf], secret, 12) == 12
            until(lambda spent=spent: max(map(saved, cluster.nodes)) >= spent, "a hub has saved the count", 4)
            nodes = cluster.running()
            for node in nodes:
                kill(node)
            for node in nodes:
                for plane in PLANES:
                    node.spawn(plane)
            for node in nodes:
                node.wait_ready(60)
            until(lambda spent=spent: cluster.limit(first, key_id)["left"] <= 100 - spent, "it is counted", 30)


def test_an_idle_hub_refunds_the_tokens_of_a_leafs_failed_request():
    provider = Mock(lambda connection, _: connection.answer('{"error":{"message":"bad"}}', 400))
    toml = f'[providers.bad]\ntype = "openai"\nbase_url = "{provider.url}/v1"\napi_key = "x"\nmodels = ["m"]\n'
    try:
        with elastic(lambda **more: Node(toml=toml, **more), names=("n1",)) as cluster:
            hub, leaf = cluster.nodes[0], cluster.join("l1", CLUSTER_HUB="never")
            key_id, key = new_key(hub, "agent", "--tpm", "10000")
            until(lambda: leaf.models(key).status == 200, "the leaf knows the key")
            for trial in range(10):
                time.sleep(2 + trial / 10)  # The hub rests, and each claim comes at another moment of its second.
                assert leaf.chat(key, "bad/m", "word " * 6000, max_tokens=1000).status == 400
                eventually(lambda: cluster.limit(hub, key_id)["left"], 10_000)
    finally:
        provider.stop()


def test_a_leaf_that_loses_both_hubs_finds_the_third_in_time():
    with elastic() as cluster:
        leaf = cluster.join("leaf", CLUSTER_HUB="never")
        _, secret = new_key(leaf, "limited", "--rpd", "1000", *PATIENT)
        until(lambda: len(cluster.hubs_of(leaf)) == 2, "it has two hubs", 60)
        hubs = dict(zip(("n1", "n2", "n3"), cluster.nodes, strict=True))
        for name in cluster.hubs_of(leaf):
            kill(hubs[name])
        assert leaf.chat(secret).status == 200


def test_a_leaf_that_restarts_with_hub_always_is_promoted():
    with elastic(names=("n1",)) as cluster:
        leaf = cluster.join("leaf", CLUSTER_HUB="never")
        until((Path(leaf.state) / "role.pb").exists, "it has stored its role")
        leaf.extra_env["CLUSTER_HUB"] = "always"
        leaf.kill("controlplane")
        leaf.spawn("controlplane")
        eventually(lambda: cluster.status(leaf).get("role"), "peer")
        eventually(lambda: [cluster.status(node)["healthy_count"] for node in cluster.running()], [2, 2])
        _, secret = new_key(leaf, "limited", "--rpd", "10")
        assert 10 <= admitted(cluster.running(), secret, 20) <= 11


def test_forty_nodes_come_and_go_and_half_of_them_are_killed():
    with elastic(CLUSTER_LEAF_TIMEOUT="15s") as cluster:
        first = cluster.nodes[0]
        key_id, secret = new_key(first, "limited", "--rpd", "1000")
        for wave in range(5):
            leaves = [cluster.launch(f"spot{wave}-{i}") for i in range(8)]
            for leaf in leaves:
                leaf.wait_ready(60)
            assert admitted(leaves, secret, 80) == 80
            for leaf in leaves:
                new_key(leaf, f"by-{name_of(leaf)}", wait="local")
                assert cluster.rest(leaf, "PUT", "models/demo/demo", {"display_name": name_of(leaf)}).status < 300
            for leaf in leaves[4:]:
                until(lambda leaf=leaf: is_copied(cluster, leaf, 10), "a hub has its usage", 60)
            shut_down(*leaves[:4])
            for leaf in leaves[4:]:
                kill(leaf)
        for node in cluster.nodes:
            eventually(lambda node=node: cluster.requests(node), 400, 60)
            limit = cluster.limit(node, key_id)
            assert limit["set_aside"] == 0 and 570 <= limit["left"] <= 600
            assert len(cluster.audited(node, "by-")) == 40
        eventually(lambda: cluster.status(first)["node_count"], 3)
        # A failed leaf stays listed until gossip has given it up too, which takes a minute for so many.
        eventually(lambda: len(cluster.get(first, "cluster/nodes")["nodes"]), 3 + GONE_MAX, 180)
        with closing(sqlite3.connect(f"file:{first.state}/aurora.db?mode=ro", uri=True)) as db:
            peers = "SELECT COUNT(DISTINCT peer_uid) FROM cursor"
            until(lambda: db.execute(peers).fetchone()[0] <= 2 + GONE_MAX, "former peers are forgotten", 30)
            (size,) = db.execute("SELECT length(row) FROM row WHERE kind = 'Model'").fetchone()
            assert size < 400, "its version vector names more than the three hubs"
        assert json.loads(first.ctl("keys", "deactivate", key_id).stdout)["propagation"]["members"] == 3


def test_idle_nodes_send_no_more_after_a_thousand_former_nodes_with_audit_entries_than_after_a_hundred():
    def copied(node):
        with closing(sqlite3.connect(f"{node.state}/audit_copies.db")) as db:
            return db.execute("SELECT COUNT(*) FROM entry WHERE uid LIKE 'gone%'").fetchone()[0]

    with elastic() as cluster:
        first = cluster.nodes[0]
        until(lambda: all(Path(node.state, "audit_copies.db-wal").exists() for node in cluster.nodes), "a poll", 30)
        sent = []
        for numbers in (range(100), range(100, 1000)):
            add_former_writers(first, numbers)
            eventually(lambda: {copied(node) for node in cluster.nodes}, {numbers.stop}, 60)
            windows = []
            for _ in range(3):  # the first may still have the requests that follow a change
                before = sum(sample(first)[1])
                time.sleep(12)  # the interval that is measured: a poll of marks, and three of copies
                windows.append(sum(sample(first)[1]) - before)
            sent.append(min(windows))
        print(f"\nbytes sent in 12 s after 100 and after 1000 former nodes: {sent}")
        assert sent[1] <= 1.2 * sent[0]


def test_hubs_lack_at_most_five_seconds_of_a_leafs_usage():
    def copied_until(hub):
        with closing(sqlite3.connect(f"{hub.state}/usage_sums.db")) as db:
            return db.execute("SELECT COALESCE(MAX(last_id), 0) FROM block WHERE source = 'leaf'").fetchone()[0] / 1e6

    with elastic() as cluster:
        leaf = cluster.join("leaf", CLUSTER_HUB="never")
        _, secret = new_key(leaf, "steady", *PATIENT)
        assert leaf.chat(secret).status == 200
        until(lambda: is_copied(cluster, leaf, 1), "a hub has its usage", 60)
        began, lost = time.time(), 0.0
        while (now := time.time()) < began + 65:  # two of the leaf's own counts
            assert leaf.chat(secret).status == 200
            lost = max(lost, now - max(began, *map(copied_until, cluster.nodes)))
            time.sleep(0.05)  # the rate of requests
        print(f"\na kill at the worst moment would have lost {lost:.1f} s of usage")
        assert lost <= 5


def test_a_leaf_of_active_passive_follows_the_leader():
    cluster = ActivePassive()
    try:
        cluster.start()
        leaf = cluster.add("leaf", CLUSTER_HUB="never")
        eventually(lambda: leaf.chat(cluster.key).status, 200)
        (active,) = cluster.active()
        kill(active)
        eventually(lambda: leaf.chat(cluster.key).status, 200)
        voters = json.loads(leaf.ctl("voters", "list").stdout)["voters"]
        assert "leaf" not in {voter["node_id"] for voter in voters} and leaf not in cluster.active()
    finally:
        cluster.stop()


def test_leaves_become_voters_and_a_replaced_voter_gets_its_vote_back():
    with elastic() as cluster:
        first = cluster.nodes[0]
        _, leaves = grow(cluster, 5)

        def voters():
            listed = json.loads(first.ctl("voters", "list").stdout)["voters"]
            return {voter["node_id"]: voter.get("node_uid") for voter in listed}

        def added():
            done = first.ctl("voters", "add", "n4", "n5", check=False)
            assert done.returncode in (0, 7), done.stderr  # 7: there is no leader yet, or it may not change voters yet
            return done.returncode == 0

        until(added, "the voters may change", 30)
        before = until(lambda: len(found := voters()) == 5 and all(found.values()) and found, "five voters", 60)
        kill(leaves[0])
        cluster.await_status([first], "n4", "failed")
        cluster.join("n4")
        until(lambda: voters().get("n4") not in (None, "", before["n4"]), lambda: f"n4 votes again: {voters()}", 90)


def test_tools_up_starts_64_nodes(tmp_path_factory):
    home, tools = tmp_path_factory.mktemp("up"), Path(__file__).parents[3] / "tools"
    up = [tools / "up", "--nodes", "64", "--home", home, "--net", "127.79.64", "--bin", BIN, "--no-install", "--detach"]
    try:
        started = subprocess.run(up, capture_output=True, text=True, timeout=400)
        assert started.returncode == 0, started.stdout + started.stderr
        nodes = json.loads((home / "up.json").read_text())["nodes"]
        hosts = [node["proxy"].removeprefix("http://").split(":") for node in nodes]
        assert [request((host, int(port)), "GET", "/readyz").status for host, port in hosts] == [200] * 64
    finally:
        subprocess.run([tools / "down", "--home", home, "--wipe"], check=True, timeout=200)


def test_a_hub_with_a_long_audit_log_gets_the_logs_of_nodes_that_are_gone_again():
    def copied(node):
        copies = f"file:{node.state}/audit_copies.db?mode=rw"
        with suppress(sqlite3.Error), closing(sqlite3.connect(copies, uri=True)) as db:
            return dict(db.execute("SELECT node_id, last_seq FROM log"))
        return {}

    with elastic(names=("n1", "n2")) as cluster:
        first, second = cluster.nodes
        gone = cluster.join("gone", CLUSTER_HUB="always")
        new_key(gone, "by-gone")
        shut_down(gone)
        for weight in range(1, 901):  # more than one response holds
            alias = {"context_window_fallbacks": [f"demo/{n}" + "x" * 100 for n in range(4)]}
            alias["targets"] = [{"model": "demo/demo", "weight": weight}]
            assert cluster.rest(first, "PUT", "aliases/x?wait=local", alias).status in (200, 201)
        until(lambda: copied(second).get("n1", 0) >= 900, "the other hub has the long log", 60)
        first.kill("controlplane")
        for file in Path(first.state).glob("audit_copies.db*"):
            file.unlink()
        first.spawn("controlplane")
        until(lambda: copied(first).get("gone"), lambda: copied(first), 60)
