"""Budgets against the usage report: long random runs, absent nodes, a large company, and an upgrade."""

import os
import shutil
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest
from dashboard.soak_console import days_left, summed
from support import released, usage_rows
from support.billed_cluster import new_key
from support.budget_kills import Kills
from support.budgets import USD, RandomRun, billed, period_start, put_budget, spent
from support.clock import Clock, shifted_clock
from support.elastic import admitted, elastic, eventually, kill, shut_down
from support.gated_provider import gated_cluster, generate
from support.netns import NET, Net, NetNode, probe
from support.node import Node, until
from support.outage import start_planes

from limits.test_budgets import await_spent, spend

SEEDS = [int(seed) for seed in os.environ.get("AURORA_E2E_SEED", "1").split()]


@pytest.mark.parametrize("seed", SEEDS)
def test_budgets_equal_the_report_across_restarts_and_periods(seed, tmp_path, monkeypatch):
    clock = Clock(tmp_path, monkeypatch)
    month = period_start("month", time.time() + 40 * 86400)
    while month.weekday() != 0:  # so that all four periods end together
        month = period_start("month", month.timestamp() + 32 * 86400)
    clock.move_to(month.timestamp() - 7000)
    with elastic() as cluster:
        run = RandomRun(cluster, seed, clock)
        for number in range(10):
            if number in (3, 6, 8):
                clock.move_to(clock() // 3600 * 3600 + 3599)
            run.round(requests=1000, changes=10)
            run.restart()
        assert clock() > month.timestamp()
        print(f"seed {seed}: {len(run.budgets)} budgets, {len(run.credits)} credits, {run.crossing.total()} crossing")


def partition(net, run, node):
    """It serves requests while the others write a budget."""
    cluster, own = run.cluster, int(node.host.rsplit(".", 1)[1]) - 1
    others, hub = [k for k in range(len(net.nodes)) if k != own], next(n for n in cluster.nodes if n is not node)
    net.cut([own], others)
    net.cut(others, [own])
    cluster.await_status([hub], node.extra_env["CLUSTER_NODE_ID"], "failed")
    for key in run.keys * 5:
        run.send(node, key["value"], run.random.choice(run.MODELS))
    run.put(hub, wait="local")
    net.heal()


def start_again(node):
    start_planes(node)
    node.wait_ready(60)


def replace(run, node, name, host):
    """Its disk is lost, with the rows that no other node had added up."""
    cluster, old = run.cluster, node.extra_env["CLUSTER_NODE_ID"]
    hub = next(n for n in cluster.nodes if n is not node)
    cluster.await_status([hub], old, "failed")
    hub.ctl("nodes", "remove", old)
    new = cluster.join(name, host, CLUSTER_HUB="always" if node in cluster.nodes else "never")
    if node in cluster.nodes:
        cluster.nodes[cluster.nodes.index(node)], cluster.others[-1] = new, node


@pytest.mark.parametrize("seed", SEEDS)
def test_budgets_exceed_the_report_only_within_the_bound_after_kills_partitions_and_lost_disks(seed, request):
    if probe()[0]:
        pytest.skip(probe()[0])
    if "AURORA_E2E_ISOLATED" not in os.environ:  # only there may the test connect itself to the nodes' bridge
        again = [sys.executable, "-m", "pytest", "-qs", "-p", "no:cacheprovider", f"{__file__}::{request.node.name}"]
        subprocess.run(["unshare", "-Urn", *again], env={**os.environ, "AURORA_E2E_ISOLATED": "1"}, check=True)
        return
    with Net(6) as net:
        link = f"link add test type veth peer name client netns {net.hub.holder.pid}"
        for words in (link, f"addr add {NET}.254/24 dev test", "link set test up"):
            subprocess.run(["ip", *words.split()], check=True)
        net.hub.run("ip", "link", "set", "client", "master", "br0", "up")
        make = type("BridgedNode", (NetNode,), {"net": net, "request": Node.request})
        hosts = [net.address(k) for k in range(6)]
        env = {"AURORA_METRICS_DATAPLANE_LISTEN": "127.0.0.1:9091", "AURORA_ADMIN_ALLOW_INSECURE": "true"}
        with elastic(make, hosts[:3], **env) as cluster:
            leaf = cluster.join("leaf", hosts[3], CLUSTER_HUB="never")
            run = RandomRun(cluster, seed)
            kills = Kills(run)
            for number in range(10):
                victim = leaf if number in (3, 4, 8) else run.random.choice(cluster.nodes)
                if number in (3, 5):
                    partition(net, run, victim)
                elif number >= 8:
                    kills.kill(
                        victim, partial(replace, run, victim, f"new{number}", hosts[number - 4]), loses_disk=True
                    )
                elif number > 0:
                    kills.kill(victim, partial(start_again, victim))
                run.await_connected()
                run.round(requests=1000, changes=10)
            print(f"seed {seed}: {len(run.budgets)} budgets agree, apart from {kills.without_row} lost rows")
            assert kills.excess >= run.PRICE_MAX * USD, "the kills have not exercised the bound"


def test_the_usage_of_an_absent_node_is_added_when_it_returns():
    with elastic() as cluster:
        first, _, absent = cluster.nodes
        key = spend([first], "/team", 2)
        absent.kill("controlplane")
        assert admitted([absent], key, 3) == 3
        cluster.await_status([first], "n3", "failed")
        assert "earlier usage until n3" in put_budget(first, "path:/team@month", 100, wait="local")[0]
        await_spent([first], "path:/team@month", 2)
        assert admitted([absent], key, 1) == 1  # it does not know the budget
        absent.spawn("controlplane")
        absent.wait_ready(60)
        await_spent(cluster.nodes, "path:/team@month", 6)


def test_a_budget_that_is_created_while_a_hub_is_dead_gets_the_usage_of_the_others_and_later_its_own():
    with elastic() as cluster:
        (first, _, dead), name = cluster.nodes, "path:/team@month"
        leaf = cluster.join("leaf", CLUSTER_HUB="never")
        spend([first, dead, leaf], "/team", 6)
        kill(dead)
        assert "provisional" in put_budget(first, name, 100, wait="local")[0]
        await_spent([first], name, 4)
        start_planes(dead)
        dead.wait_ready(60)
        await_spent(cluster.nodes, name, 6)


def test_a_node_that_is_restored_from_an_old_snapshot_erases_no_usage(tmp_path):
    with elastic() as cluster:
        node, name = cluster.nodes[2], "path:/team@month"
        put_budget(node, name, 1000)
        key = spend([node], "/team", 20)
        kill(node)
        shutil.copytree(node.state, tmp_path / "snapshot")
        start_again(node)
        assert admitted([node], key, 50) == 50
        eventually(lambda: [summed(hub.state) for hub in cluster.nodes], [70] * 3, 60)

        kill(node)
        shutil.rmtree(node.state)
        shutil.copytree(tmp_path / "snapshot", node.state)
        start_again(node)
        assert admitted([node], key, 60) == 60
        eventually(lambda: [summed(hub.state) for hub in cluster.nodes], [130] * 3, 60)
        assert [billed(hub, name)[1] for hub in cluster.nodes] == [130] * 3
        await_spent(cluster.nodes, name, 130)


@pytest.mark.parametrize("hub", ["always", "never"])
def test_a_spent_budget_stays_spent_on_a_node_whose_clock_is_35_days_ahead(hub, tmp_path):
    def set_clock(days):
        with (tmp_path / "ahead").open("r+b") as file:
            file.write((days * 86400).to_bytes(8, sys.byteorder))

    with elastic() as cluster:
        node, name = cluster.join("wrong", CLUSTER_HUB=hub, **shifted_clock(tmp_path, 0)), "path:/team@month"
        key = spend([node], "/team", 3)
        put_budget(cluster.nodes[0], name, 3)
        await_spent([node], name, 3)

        set_clock(35)
        assert admitted([node], key, 100) == 0
        kill(node)
        start_again(node)
        assert admitted([node], key, 100) == 0
        set_clock(0)
        assert admitted([node], key, 100) == 0
        await_spent([node, *cluster.nodes], name, 3)


@pytest.mark.parametrize("hub", ["always", "never"])
def test_the_requests_of_a_node_whose_clock_is_35_days_ahead_are_in_this_months_report(hub, tmp_path):
    with elastic() as cluster:
        first, name = cluster.nodes[0], "path:/team@month"
        put_budget(first, name, 100)
        node = cluster.join("wrong", CLUSTER_HUB=hub, **shifted_clock(tmp_path, 35 * 86400))
        spend([node], "/team", 3)
        await_spent([first], name, 3)
        shut_down(node)
        eventually(lambda: billed(first, name), (3 * USD, 3))


def test_a_leaf_that_returns_to_its_preferred_hubs_under_load_counts_each_request_once():
    def send():
        served = 0
        while not done.is_set():
            assert leaf.chat(key).status == 200
            served += 1
        return served

    with elastic() as cluster, ThreadPoolExecutor(4) as pool:
        leaf, name, done = cluster.join("leaf", CLUSTER_HUB="never"), "path:/team@month", threading.Event()
        put_budget(cluster.nodes[0], name, 10**6)
        key, served = spend([leaf], "/team", 1), 1
        eventually(lambda: len(cluster.hubs_of(leaf)), 2)
        preferred = set(cluster.hubs_of(leaf))
        hubs = [node for node in cluster.nodes if node.extra_env["CLUSTER_NODE_ID"] in preferred]
        for _ in range(4):
            shut_down(*hubs)
            until(lambda: set(cluster.hubs_of(leaf)) - preferred, "the leaf uses the third hub", 60)
            done.clear()
            clients = [pool.submit(send) for _ in range(4)]
            try:
                for hub in hubs:
                    start_planes(hub)
                eventually(lambda: set(cluster.hubs_of(leaf)), preferred, 60)
            finally:
                done.set()
            served += sum(client.result() for client in clients)
            for hub in hubs:
                hub.wait_ready(60)
            await_spent(cluster.nodes, name, served)
        print(f"{served} requests counted once across 4 handovers")


def test_a_budget_over_10_000_keys_and_a_month_of_usage_is_enforced_within_two_seconds():
    each, end_us = 100_000, int(time.time() - 60) * 10**6
    step_us = 30 * 86400 * 10**6 // each
    with elastic(AURORA_STORAGE_TRAFFIC_MAX_AGE="90d") as cluster:
        for n, node in enumerate(cluster.nodes):
            keys = ((end_us - (each - i) * step_us, (3 * i + n) % 10_000) for i in range(each))
            request = ("demo", "demo", 200, "success", 1000, 10, 10, 10**6)
            rows = (usage_rows.Row(at, f"key{k}", f"/corp/t{k % 100}/u{k}", *request) for at, k in keys)
            usage_rows.write(f"{node.state}/traffic.db", f"n{n + 1}", rows)
        for node in cluster.nodes:
            until(lambda node=node: summed(node.state) == 3 * each and not days_left(node.state), "the sums", 180)
        cost, requests = billed(cluster.nodes[0], "path:/corp@month")
        began = time.monotonic()
        put_budget(cluster.nodes[0], "path:/corp@month", 10_000)
        await_spent(cluster.nodes, "path:/corp@month", cost / USD)
        took = time.monotonic() - began
        print(f"a budget over {requests} requests of 10 000 keys is enforced by three nodes after {took:.2f} s")
        assert took < 2


def test_a_budget_that_is_written_on_a_hub_just_after_its_start_counts_no_request_twice():
    with elastic() as cluster:
        nodes, name = cluster.nodes, "path:/team@month"
        put_budget(nodes[0], name, 10_000)
        key, served = spend(nodes, "/team", 3), 3
        for turn in range(1, 16):
            node = nodes[turn % 3]
            shut_down(node)
            start_planes(node)
            node.wait_ready(60)
            served += admitted([other for other in nodes if other is not node], key, 10)
            put_budget(node, name, 10_000 + turn, wait="local")
            await_spent(nodes, name, served)


@pytest.mark.parametrize("older", [("n1", "n2", "n3"), ("n2", "leaf"), ("leaf",)], ids="+".join)
def test_the_end_of_a_budget_beside_nodes_of_the_last_release(older):
    class Mixed(Node):
        def command(self, name):
            is_older = name != "demo" and self.extra_env["CLUSTER_NODE_ID"] in older
            return [f"{released.programs('0.6.0')}/aurora-{name}"] if is_older else super().command(name)

    with gated_cluster(node_type=Mixed) as (cluster, provider):
        nodes, name = [*cluster.nodes, cluster.join("leaf", CLUSTER_HUB="never")], "path:/mixed@month"
        put_budget(nodes[0], name, 3.1)  # The rest covers one more estimate, which version 0.6.0 requires.
        key = new_key(nodes[0], "/mixed")
        for node in nodes:
            assert generate(node, key, 8000).status == 200
        for node in nodes:
            assert generate(node, key, 1, prompt_bytes=4_000_000).json()["error"]["code"] == "insufficient_quota"
        eventually(lambda: [spent(node)[name] for node in nodes], [round(sum(provider.bill) * USD)] * 4)
        assert len(provider.bill) == 4 and generate(nodes[3], key, 1).status == 200
