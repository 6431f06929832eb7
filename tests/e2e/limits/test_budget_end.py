"""Near its end, a budget gives the same final answer on all nodes, is not overrun, and says what it does."""

import json
import sqlite3
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest
from support.billed_cluster import admin, new_key
from support.budgets import USD, billed, put_budget, set_price, spent
from support.elastic import PLANES, elastic, eventually, shut_down
from support.gated_provider import gated_cluster, generate
from support.node import until


@pytest.fixture(scope="module")
def rig():
    """Three hubs, then a leaf."""
    with gated_cluster() as (cluster, provider):
        yield [*cluster.nodes, cluster.join("leaf", CLUSTER_HUB="never")], provider


def key_with_budget(node, path, usd):
    put_budget(node, f"path:{path}@month", usd)
    return new_key(node, path)


def code_of(response):
    return "served" if response.status == 200 else response.json()["error"]["code"]


def budget_of(node, path):
    return next(one for one in admin(node, "GET", "limits")["limits"] if one["user_path"] == path)


def await_state(nodes, key, path, state):
    def states():
        headers = {"authorization": f"Bearer {key}"}
        own = [node.request(node.proxy, "GET", "/v1/key", headers=headers).json()["budgets"][0] for node in nodes]
        listed = [
            one for one in json.loads(nodes[0].ctl("usage", "limits").stdout)["limits"] if one["user_path"] == path
        ]
        return {one["state"] for one in [*own, *listed, *(budget_of(node, path) for node in nodes)]}

    eventually(states, {state})


def all_at_once(nodes, provider, count, send):
    """No response ends before each request has reached the provider or is rejected."""
    provider.open.clear()
    before = len(provider.bill)
    with ThreadPoolExecutor(count) as pool:
        calls = [pool.submit(send, nodes[i % len(nodes)]) for i in range(count)]
        try:
            until(lambda: len(provider.bill) - before + sum(c.done() for c in calls) == count, "all are decided", 60)
        finally:
            provider.open.set()
        return [call.result() for call in calls], sum(provider.bill[before:])


@pytest.mark.parametrize(("name", "which", "hubs"), [("one", [0], 1), ("leaf", [3], 1), ("all", [0, 1, 2, 3], 3)])
def test_parallel_streams_exceed_a_budget_by_at_most_one_for_each_hub(rig, name, which, hubs):
    nodes, provider = [rig[0][i] for i in which], rig[1]
    key = key_with_budget(rig[0][0], f"/{name}", 2)
    responses, bill = all_at_once(nodes, provider, 40, lambda node: generate(node, key, 8000, stream=True))
    assert 0.6 * 3 <= bill <= 2 + 0.601 * hubs
    for response in (one for one in responses if one.status != 200):
        assert code_of(response) == "rate_limit_exceeded" and "x-should-retry" not in response.headers
        assert int(response.headers["retry-after"]) <= 5

    until(lambda: code_of(generate(nodes[0], key, 8000)) == "insufficient_quota", "the budget is spent")
    await_state(rig[0], key, f"/{name}", "exhausted")
    assert {code_of(generate(node, key, 1)) for node in rig[0]} == {"insufficient_quota"}


def test_all_nodes_serve_a_request_that_fits_whatever_they_have_seen_before(rig):
    nodes, _ = rig
    key = key_with_budget(nodes[0], "/same", 2.2)
    assert generate(nodes[0], key, 6933).status == 200
    eventually(lambda: [round(budget_of(node, "/same")["left"] / USD, 2) for node in nodes[:3]], [1.68] * 3)

    # Each costs $0.50, and finds $1.68 left.
    for node, usd in zip(nodes, (2.2, 2.7, 3.2, 3.7), strict=True):
        put_budget(nodes[0], "path:/same@month", usd)
        assert generate(node, key, 1, max_tokens=64000, prompt_bytes=200_000).status == 200
        expected = round((0.52 + usd - 1.7) * 100)
        eventually(lambda: {round(spent(hub)["path:/same@month"] / 10_000) for hub in nodes[:3]}, {expected})

    too_large = [generate(node, key, 1, prompt_bytes=7_000_000) for node in nodes]
    assert [(code_of(one), one.headers["x-should-retry"]) for one in too_large] == [("insufficient_quota", "false")] * 4


def test_an_estimate_above_the_rest_rejects_no_request(rig):
    nodes, _ = rig
    key = key_with_budget(nodes[0], "/estimate", 2.2)
    assert generate(nodes[0], key, 20_000, max_tokens=64000).status == 200  # This node now expects $1.50.
    for node in nodes:
        assert generate(node, key, 1, max_tokens=64000).status == 200


def test_the_state_follows_what_the_budget_does(rig):
    nodes, _ = rig
    key = key_with_budget(nodes[0], "/state", 1.05)
    await_state(nodes, key, "/state", "ok")
    assert generate(nodes[0], key, 8000).status == 200
    until(lambda: code_of(generate(nodes[3], key, 1, prompt_bytes=2_000_000)) == "insufficient_quota", "a rejection")
    await_state(nodes, key, "/state", "rejecting")
    budget = budget_of(nodes[1], "/state")
    assert int(100 * budget["used"]) == 57 and budget["resets_at"].endswith("-01T00:00:00Z")

    put_budget(nodes[0], "path:/state@month", 2)
    await_state(nodes, key, "/state", "ok")


def test_agents_with_ample_room_all_run_at_once(rig):
    """Their output limits would cost $4.80 each, which for all together is more than the budget."""
    nodes, provider = rig
    key = key_with_budget(nodes[0], "/agents", 200)

    def turn(node):
        return generate(node, key, 300, max_tokens=64000, prompt_bytes=20_000, stream=True)

    for count in (16, 80):  # The nodes know nothing of this key before the first round.
        responses, _ = all_at_once(nodes, provider, count, turn)
        assert Counter(map(code_of, responses)) == {"served": count}
        eventually(
            lambda: abs(spent(nodes[0])["path:/agents@month"] - billed(nodes[0], "path:/agents@month")[0]) < 100, True
        )


def make_budgets_old(node):
    """A budget of an earlier period is not open, so no pass would correct it."""
    with closing(sqlite3.connect(f"{node.state}/aurora.db")) as db, db:
        db.execute("UPDATE meta SET value = '9999999999999' WHERE key = 'budgets_reconciled_since_ms'")


@pytest.mark.parametrize(("names", "losing"), [(["n1"], 1), (["n1", "n2", "n3"], 3), (["n1", "n2", "n3"], 1)])
def test_lost_counters_are_rebuilt_from_the_usage_and_count_once(names, losing):
    with elastic(names=names) as cluster:
        nodes, used = cluster.nodes, 2 * len(names)
        set_price(nodes[0], 1)
        put_budget(nodes[0], "path:/lost@total", used + 1)
        key = new_key(nodes[0], "/lost/ann")
        daily = new_key(nodes[0], "/daily", rate_limits={"requests_per_day": 100, "tokens_per_day": 10**6})
        for node in nodes * 2:
            until(lambda node=node: node.chat(key).status == 200, "the request is served")
            assert node.chat(daily).status == 200

        def remaining(node):
            own = [node.request(node.proxy, "GET", "/v1/key", headers={"authorization": f"Bearer {secret}"}).json()
                   for secret in (key, daily)]  # fmt: skip
            return [own[0]["budgets"][0]["remaining_usd"], *(one["remaining"] for one in own[1]["limits"])]

        def expected():
            total = admin(nodes[0], "GET", "usage/summary?user_path=/daily")["total"]
            return [1, 100 - used, 10**6 - total["input_tokens"] - total["output_tokens"]]

        until(lambda: all(remaining(node) == expected() for node in nodes), "all nodes have the counts")
        before = expected()
        shut_down(*nodes)
        for node in nodes[:losing]:
            for file in Path(node.state).glob("limits.db*"):
                file.unlink()
        for node in nodes:
            make_budgets_old(node)
            for plane in PLANES:
                node.spawn(plane)
        for node in nodes:
            node.wait_ready(60)

        assert len(nodes) > 1 or remaining(nodes[0]) == before
        eventually(lambda: [remaining(node) for node in nodes], [before] * len(nodes))
        put_budget(nodes[0], "path:/lost@total", used + 2)  # It waits for a pass.
        assert [nodes[0].chat(key).status for _ in range(3)] == [200, 200, 429]
