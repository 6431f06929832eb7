"""The faults of docs/reference/failures.md on six nodes: tests/e2e/run soak_outage.py -s"""

import os
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support.elastic import PLANES, admitted, elastic, eventually, freeze, kill, new_key
from support.netns import Net, NetNode, probe
from support.node import until
from support.outage import (
    PATIENT,
    add_leaves,
    assert_serving,
    assert_spent,
    await_serving,
    make_keys,
    name_of,
    replace_hubs,
    revoke,
    served_throughout,
    start_planes,
)

DOWN = float(os.environ.get("AURORA_E2E_DOWN", "60"))
KEEP_LOST = 120  # the default
IN_NAMESPACE = {"AURORA_ADMIN_ALLOW_INSECURE": "true"}  # their addresses are not loopback ones


def lacking(propagation):
    return sorted(propagation["pending"] + propagation["unreachable"] + propagation["gone"])


@pytest.fixture(params=["auto", "never"])
def hub_setting(request):
    return request.param


@pytest.fixture
def six(hub_setting):
    with elastic() as cluster:
        leaves = add_leaves(cluster, 3, hub_setting)
        yield cluster, leaves, make_keys(cluster)


@pytest.fixture
def net():
    why, user = probe()
    if why:
        pytest.skip(why)
    with Net(6, user) as made:
        NetNode.net = made
        yield made


@pytest.mark.parametrize("count", [2, 3])
def test_killed_hubs_stop_no_other_node(six, count):
    cluster, leaves, keys = six
    survivors = cluster.nodes[count:] + leaves
    with served_throughout(survivors, keys, 40):  # longer than cluster.leaf_timeout
        for hub in cluster.nodes[:count]:
            kill(hub)
    assert_serving(survivors, keys)


def test_frozen_hubs_stop_no_leaf(six):
    cluster, leaves, keys = six
    with served_throughout(leaves, keys, 40):
        for hub in cluster.nodes:
            freeze(hub)
    assert_serving(leaves, keys)


@pytest.mark.parametrize("which", ["one", "all"])
def test_nodes_serve_while_control_planes_are_down(six, which):
    cluster, leaves, keys = six
    nodes = cluster.running()
    down = leaves[:1] if which == "one" else nodes
    with served_throughout(nodes, keys, DOWN):
        for node in down:
            node.kill("controlplane")
    assert_serving(nodes, keys)
    with served_throughout(nodes, keys, 10):
        for node in down:
            node.spawn("controlplane")
    assert_serving(nodes, keys)


def test_a_data_plane_that_restarts_without_its_control_plane_serves(six):
    cluster, leaves, keys = six
    nodes = [cluster.nodes[0], leaves[0]]
    _, unused = new_key(nodes[0], "unused", "--rpd", "60", *PATIENT)
    for node in nodes:
        kill(node)
        node.extra_env["CLUSTER_PROVIDER_FORWARDING"] = "off"  # so it has only its own share
        node.spawn("dataplane")
    began = time.monotonic()
    for node in nodes:
        await_serving(node, began + 20 - time.monotonic())
    print(f"both served after {time.monotonic() - began:.1f} s")
    assert_serving(nodes, keys)
    assert [admitted([node], unused, 60) for node in nodes] == [20, 10]  # a third for a hub, a sixth for a leaf
    nodes[0].spawn("controlplane")
    eventually(lambda: admitted(nodes[:1], unused, 1), 1)


def test_a_leaf_that_restarts_alone_serves_unless_it_has_lost_its_policy(six):
    cluster, (kept, wiped, _), keys = six
    for node in cluster.running():
        kill(node)
    for path in Path(wiped.state).glob("aurora.db*"):
        path.unlink()
    start_planes(wiped)
    until(lambda: not Path(wiped.state, "serving").exists(), "it knows that its policy is gone")
    start_planes(kept)
    await_serving(kept, 20)
    assert_serving([kept], keys)
    assert wiped.get_status(wiped.proxy) == 503


@pytest.mark.parametrize("setting", [{"CLUSTER_STALE_POLICY": "refuse"}, {"CLUSTER_LEAF_TIMEOUT": "15s"}])
def test_a_leaf_stops_without_a_hub_if_a_setting_says_so(setting):
    with elastic(AURORA_QUOTA_KEEP_LOST="1s", **setting) as cluster:
        leaf = cluster.join("leaf")
        _, secret = new_key(leaf, "plain", *PATIENT)
        for hub in cluster.nodes:
            kill(hub)
        eventually(lambda: leaf.get_status(leaf.proxy), 503, 35)
        assert leaf.chat(secret).json()["error"]["code"] == "stale_policy"
        assert cluster.status(leaf)["role"] == "leaf" and not Path(leaf.state, "serving").exists()


def test_leaves_that_are_cut_off_serve_and_every_hub_names_them(net, hub_setting):
    hosts = [net.address(k) for k in range(6)]
    with elastic(make=NetNode, hosts=hosts[:3], **IN_NAMESPACE, CLUSTER_MAX_STALENESS="45s") as cluster:
        leaves = add_leaves(cluster, 3, hub_setting, hosts[3:])
        first, second, third = cluster.nodes
        names = [name_of(leaf) for leaf in leaves]
        keys = make_keys(cluster)
        key_id, secret = new_key(first, "revoked", *PATIENT)
        net.cut([0, 1, 2], [3, 4, 5])
        net.cut([3, 4, 5], [0, 1, 2])
        code, propagation, _ = revoke(first, key_id)
        assert (code, lacking(propagation)) == (8, names)
        cluster.await_status([first], "leaf1", "failed")
        assert revoke(first, key_id)[0] == 8
        eventually(lambda: revoke(first, key_id)[1]["gone"], names, 60)
        code, _, stderr = revoke(first, key_id)
        assert code == 8 and ", ".join(names) in stderr
        assert_serving(leaves, keys)
        assert [leaf.models(secret).status for leaf in leaves] == [200] * 3

        kill(leaves[2])
        first.ctl("nodes", "remove", "leaf3")
        kill(second)
        kill(third)
        for path in Path(third.state).iterdir():
            if path.is_file():
                path.unlink()
        third.extra_env["CLUSTER_HUB"] = "always"
        for hub in (second, third):
            start_planes(hub)
        for hub in (second, third):
            hub.wait_ready(60)
        for hub in cluster.nodes:
            eventually(lambda hub=hub: revoke(hub, key_id)[1]["gone"], names[:2])

        net.heal()
        eventually(lambda: [leaf.models(secret).status for leaf in leaves[:2]], [401] * 2, 60)

        def still_named(hub):
            named = lacking(revoke(hub, key_id)[1])
            if "leaf3" in named:  # the other leaves may report that gossip showed it after its removal
                hub.ctl("nodes", "remove", "leaf3")
            return named

        eventually(lambda: [still_named(hub) for hub in cluster.nodes], [[]] * 3, 60)
        eventually(lambda: revoke(first, key_id, "--strict")[0], 0)


def test_a_leaf_behind_a_firewall_names_the_port_and_stays_unready(net):
    hosts = [net.address(k) for k in range(4)]
    with elastic(make=NetNode, hosts=hosts[:3], **IN_NAMESPACE) as cluster:
        net.faults(3, inbound=["tcp dport 7947 drop"], outbound=["tcp dport 7947 drop"])
        leaf = cluster.launch("leaf", hosts[3], CLUSTER_HUB="never")
        until(lambda: ":7947 (" in str(cluster.status(leaf).get("reasons")), lambda: cluster.status(leaf), 30)
        print(cluster.status(leaf)["reasons"])
        assert leaf.get_status(leaf.proxy) == 503
        net.heal()
        leaf.wait_ready(60)


@pytest.mark.parametrize(("leaf_count", "new_count"), [(1, 1), (2, 3)])
@pytest.mark.parametrize("after", [0, 30])  # seconds: before and after gossip has given the hubs up
def test_empty_nodes_that_replace_the_hubs_join_the_leaves(hub_setting, leaf_count, new_count, after):
    with elastic() as cluster:
        leaves = add_leaves(cluster, leaf_count, hub_setting)
        keys = make_keys(cluster)
        with served_throughout(leaves, keys, after):
            for hub in cluster.nodes:
                kill(hub)
        replace_hubs(cluster, new_count, keys)
        assert_serving(cluster.running(), keys)
        write = ("keys", "create", "--name", "after")
        until(lambda: leaves[0].ctl(*write, check=False).returncode == 0, "a leaf takes a write", 30)


def test_a_new_hub_whose_control_plane_restarts_before_it_joins_still_waits_for_the_totals():
    with elastic() as cluster:
        (leaf,) = add_leaves(cluster, 1, "never")
        keys = make_keys(cluster)
        for node in cluster.running():
            kill(node)
        new = cluster.launch("new", cluster.seed, PLANES, CLUSTER_SEED_NODES=f"{leaf.host}:7946")
        until(Path(new.state, "limits.db").exists, "its data plane has read the empty policy", 30)
        new.kill("controlplane")
        time.sleep(4)  # the fault lasts longer than a data plane waits for its control plane
        new.spawn("controlplane")
        leaf.spawn("controlplane")
        eventually(lambda: new.models(keys.plain).status, 200, 60)
        assert new.chat(keys.spent).status != 200 and new.get_status(new.proxy) == 503
        leaf.spawn("dataplane")
        await_serving(new, 30)
        assert_spent([new], keys)


def test_a_hub_that_restarts_alone_admits_its_share_of_a_rate_limit():
    with elastic() as cluster:
        hub = cluster.nodes[0]
        _, secret = new_key(hub, "limited", "--rpm", "60", *PATIENT)
        cluster.everywhere()
        for node in cluster.nodes:
            kill(node)
        start_planes(hub)
        await_serving(hub, 20)
        assert hub.chat(secret).status == 200
        assert admitted([hub], secret, 60) == 19


def test_a_hub_that_starts_beside_a_frozen_data_plane_serves_limited_keys_when_it_is_ready():
    with elastic() as cluster:
        keys = make_keys(cluster)
        hub, _, frozen = cluster.nodes
        key_id, _ = new_key(hub, "unused", "--rpd", "60", *PATIENT)
        frozen.children["dataplane"].send_signal(signal.SIGSTOP)
        hub.kill("dataplane")
        hub.spawn("dataplane")
        began = time.monotonic()
        await_serving(hub, 20)
        print(f"it served after {time.monotonic() - began:.1f} s")
        assert (hub.chat(keys.limited).status, hub.chat(keys.spent).status) == (200, 429)
        frozen.children["dataplane"].send_signal(signal.SIGCONT)
        eventually(lambda: cluster.limit(hub, key_id)["left"], 60)


@pytest.mark.parametrize(
    ("survivors", "control_plane"),
    [("leaf1", "runs"), ("n1", "runs"), ("n1 n2", "runs"), ("leaf1", "killed"), ("n1", "killed"), ("leaf1", "frozen")],
)
def test_the_last_of_twelve_nodes_get_the_whole_limit_in_time(survivors, control_plane):
    keep_lost = 10
    with elastic(AURORA_QUOTA_KEEP_LOST=f"{keep_lost}s") as cluster:
        add_leaves(cluster, 9, "never")
        _, secret = new_key(cluster.nodes[0], "unused", "--rpd", "24", *PATIENT)
        keys = make_keys(cluster)
        alive = [node for node in cluster.running() if name_of(node) in survivors.split()]
        node = alive[0]
        if control_plane == "frozen":
            node.children["controlplane"].send_signal(signal.SIGSTOP)
        elif control_plane == "killed":
            node.kill("controlplane")
        began = time.monotonic()
        for other in set(cluster.running()) - set(alive):
            kill(other)
        for _ in range(24):
            until(lambda: node.chat(secret).status == 200, "it admits", began + keep_lost + 15 - time.monotonic())
        print(f"{survivors} used the whole limit after {time.monotonic() - began:.1f} s")
        assert time.monotonic() - began >= keep_lost - 1
        assert admitted([node], secret, 3) == 0
        assert_serving(alive, keys)


def test_a_revocation_fails_without_waiting_for_a_hub_that_is_gone_for_max_staleness():
    with elastic(CLUSTER_MAX_STALENESS="15s") as cluster:
        (leaf,) = add_leaves(cluster, 1, "never")
        first, _, lost = cluster.nodes
        key_id, secret = new_key(first, "revoked", *PATIENT)
        began = time.monotonic()
        lost.kill("controlplane")
        eventually(lambda: revoke(first, key_id)[1]["gone"], ["n3"])
        assert time.monotonic() - began >= 15
        for node in (first, leaf):
            code, propagation, stderr = revoke(node, key_id)
            assert (code, lacking(propagation), propagation["members"]) == (8, ["n3"], 3)
            assert "nodes remove" in stderr and "n3" in stderr
        assert lost.models(secret).status == 401  # a peer has rejected it
        lost.spawn("controlplane")
        eventually(lambda: revoke(first, key_id, "--strict")[0], 0)
        assert lost.models(secret).status == 401
        key_id, _ = new_key(first, "second", *PATIENT)
        lost.kill("controlplane")
        assert revoke(first, key_id)[0] == 8


def test_a_killed_leaf_costs_the_others_nothing(six):
    cluster, leaves, keys = six
    key_id, secret = new_key(cluster.nodes[0], "small", "--rpd", "60", *PATIENT)
    others = cluster.nodes + leaves[1:]
    with served_throughout(others, keys, 10):
        kill(leaves[0])
        assert [others[i % 5].chat(secret).status for i in range(30)] == [200] * 30
    assert cluster.limit(others[0], key_id)["set_aside"] == 0
    assert 30 <= admitted(others, secret, 40) <= 32


def test_leaves_restore_the_hubs_of_twenty_nodes():
    with elastic() as cluster:
        leaves = add_leaves(cluster, 17, "auto")
        keys = make_keys(cluster)
        key_id, secret = new_key(leaves[0], "revoked", *PATIENT)
        for hub in cluster.nodes:
            kill(hub)
        began = time.monotonic()
        until(lambda: any("hubs_restored" in leaf.log("controlplane") for leaf in leaves), "a hub", KEEP_LOST + 15)
        assert time.monotonic() - began > KEEP_LOST - 2
        print(f"a leaf became a hub after {time.monotonic() - began:.0f} s")

        def write(leaf):
            path, body = f"rate-limits/path:%2F{name_of(leaf)}", {"requests_per_minute": 1000}
            until(lambda: cluster.rest(leaf, "PUT", path, body).status in (200, 201), "a write", 30)

        with ThreadPoolExecutor(len(leaves)) as pool:
            list(pool.map(write, leaves))
        print(f"all 17 nodes took a write {time.monotonic() - began:.0f} s after the hubs were killed")
        assert time.monotonic() - began <= KEEP_LOST + 15
        eventually(lambda: [cluster.status(leaf).get("role") for leaf in leaves].count("peer") >= 3, True, 60)
        eventually(lambda: sorted(revoke(leaves[0], key_id)[1]["unreachable"]), ["n1", "n2", "n3"])
        eventually(lambda: {leaf.models(secret).status for leaf in leaves}, {401})
        assert_serving(leaves, keys)
        replace_hubs(cluster, 3, keys)


def test_hubs_that_return_join_those_that_leaves_have_restored():
    with elastic(AURORA_QUOTA_KEEP_LOST="10s") as cluster:
        leaves = add_leaves(cluster, 3, "auto")
        keys = make_keys(cluster)
        key_id, secret = new_key(leaves[0], "revoked", *PATIENT)
        with served_throughout(leaves, keys, 3):
            for hub in cluster.nodes:
                kill(hub)
            eventually(lambda: [cluster.status(leaf).get("role") for leaf in leaves], ["peer"] * 3, 60)
        assert revoke(leaves[0], key_id)[0] == 8
        for hub in cluster.nodes:
            start_planes(hub)
        began = time.monotonic()
        for hub in cluster.nodes:  # a hub has the policy from one other hub, but is ready only with the counts of all
            await_serving(hub, began + 20 - time.monotonic())
        eventually(lambda: [cluster.status(node).get("healthy_count") for node in cluster.running()], [6] * 6, 60)
        eventually(lambda: revoke(leaves[0], key_id, "--strict")[0], 0)
        assert [node.models(secret).status for node in cluster.running()] == [401] * 6
        assert_serving(cluster.running(), keys)
