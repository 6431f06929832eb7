"""Budgets against the usage report: long random runs, absent nodes, a large company, and an upgrade."""

import os
import time

import pytest
from dashboard.soak_console import days_left, summed
from support import released, usage_rows
from support.billed_cluster import new_key
from support.budgets import USD, RandomRun, billed, put_budget, reprice, set_price, spent
from support.elastic import PLANES, admitted, elastic, shut_down
from support.node import BIN, until

from limits.test_budgets import await_spent, spend

SEED = int(os.environ.get("AURORA_E2E_SEED", "1"))


@pytest.mark.parametrize("faults", [False, True], ids=["restarts", "leaves_and_kills"])
def test_budgets_equal_the_report_after_each_round_of_a_random_run(faults):
    with elastic() as cluster:
        leaf = cluster.join("leaf", CLUSTER_HUB="never") if faults else None
        run = RandomRun(cluster, SEED)
        for number in range(10):
            run.round(requests=1000, changes=10)
            if leaf and number % 4 == 1:  # its rows are lost with its disk
                shut_down(leaf)
                leaf = cluster.join(f"leaf{number}", CLUSTER_HUB="never")
            run.restart(killed=faults)
        print(f"seed {SEED}: {len(run.budgets)} budgets agree after 10 000 requests and 100 changes")


def test_the_usage_of_an_absent_node_is_added_when_it_returns():
    with elastic() as cluster:
        first, _, absent = cluster.nodes
        key = spend([first], "/team", 2)
        absent.kill("controlplane")
        assert admitted([absent], key, 3) == 3
        cluster.await_status([first], "n3", "failed")
        assert "latest usage of n3" in put_budget(first, "path:/team@month", 100, wait="local")[0]
        await_spent([first], "path:/team@month", 2)
        assert admitted([absent], key, 1) == 1  # it does not know the budget
        absent.spawn("controlplane")
        absent.wait_ready(60)
        await_spent(cluster.nodes, "path:/team@month", 6)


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


def test_an_upgrade_keeps_the_stored_amount_and_older_nodes_enforce_a_base():
    def make(host, **env):
        node = released.Versioned(host=host, **env)
        node.provider, node.programs = host, released.programs(released.WITH_LEAVES)
        return node

    def upgrade(node):
        node.end()
        node.programs = BIN
        for plane in PLANES:
            node.spawn(plane)
        node.wait_ready(60)
        until(lambda: all(cluster.status(n).get("healthy_count") == 3 for n in nodes), "all nodes are healthy", 60)
        cluster.everywhere()

    with elastic(make=make) as cluster:
        nodes, name = cluster.nodes, "path:/team@month"
        key = spend(nodes[:1], "/team", 5)
        put_budget(nodes[0], name, 3)
        upgrade(nodes[0])
        reprice(nodes[0])  # it changes no cost, and waits for a pass over all budgets
        put_budget(nodes[0], name, 3)  # no change either
        assert admitted(nodes[:1], key, 1) == 1
        await_spent(nodes, name, 1)
        put_budget(nodes[0], name, 6)
        await_spent(nodes, name, 6)
        assert admitted(nodes, new_key(nodes[0], "/team"), 3) == 0
        set_price(nodes[0], 0.5)
        reprice(nodes[0])
        await_spent(nodes[:1], name, 3)
        assert spent(nodes[1])[name] == 6 * USD
        for node in nodes[1:]:
            upgrade(node)
        await_spent(nodes, name, 3)
