"""What Aurora tells an operator is true, and a command that would surprise them warns first."""

import csv
import json
import time
from collections import Counter

import pytest
from support.cluster import Cluster
from support.exporting import set_price
from support.mistakes import alarms, changes
from support.node import Node, until
from support.plans import apply, document
from support.released import admin


@pytest.fixture(scope="module")
def node():
    # A refund can take longer than the default on a busy host. Each loop has its own estimates, so only with one loop
    # is the first rejection by a budget final.
    own = Node(AURORA_QUOTA_PARK="1s", AURORA_SERVER_LOOPS="1")
    try:
        set_price(own.start(), 1000)
        apply(own, document("Alias", "chat", targets=[{"model": "demo/demo"}]))
        yield own
    finally:
        own.stop()


def ctl(node, *args):
    return json.loads(node.ctl(*args).stdout)


def new_key(node, name, *flags):
    return ctl(node, "keys", "create", "--name", name, "--wait", "all", *flags)["value"]


def usage(node, path, requests, *flags):
    def logged():
        summary = ctl(node, "usage", "summary", "--user-path", path, *flags)
        return summary["total"]["requests"] == requests and summary

    return until(logged, "all is logged", 30)


def spend_all(node, key):
    """Returns the number of requests that it took."""
    return next(sent for sent in range(1, 100) if node.chat(key, "chat", max_tokens=5).status == 429)


def limit_of(node, name):
    budgets = admin(node, "GET", "budgets")["budgets"]
    return {budget["scope"]: budget["limit_usd"] for budget in budgets}.get(name)


def test_a_person_with_money_left_is_not_over_budget_when_the_team_is(node):
    node.ctl("teams", "create", "legal", "--budget", "0.15", "--person-budget", "0.21", "--wait", "all")
    usage(node, "/legal", spend_all(node, new_key(node, "ann", "--team", "legal", "--owner", "ann")))

    def person():
        return ctl(node, "people", "list", "--team", "legal")["people"][0]

    until(lambda: person()["state"] == "team_over_budget", person)
    assert person()["budget"]["used"] < 0.8
    limits = {limit["user_path"]: limit for limit in admin(node, "GET", "limits?people=true")["limits"]}
    assert limits["/legal/*"]["people_over_budget"] == 0
    assert ctl(node, "people", "list", "--team", "legal", "--state", "over_budget")["people"] == []


@pytest.mark.parametrize(("team", "name"), [("hr", "bob@example.com"), ("it", "Bob@example.com")])
def test_a_budget_on_the_owner_of_a_key_is_enforced_and_not_called_idle(node, team, name):
    key = new_key(node, f"of-{team}", "--team", team, "--owner", "bob@example.com")
    assert "limits nothing" not in node.ctl("budgets", "set", f"/{team}/{name}", "--usd", "0", "--wait", "all").stderr
    assert node.chat(key, "chat").status == 429
    assert "limits nothing" in node.ctl("budgets", "set", f"/{team}/nobody@example.com", "--usd", "1").stderr

    def idle():
        warnings = admin(node, "GET", "node/status")["warnings"]
        return [warning for warning in warnings if f"/{team}/" in warning and "limits nothing" in warning]

    [warning] = until(idle, "the status has the idle budget")
    assert "nobody@" in warning


def test_retry_after_of_a_limit_per_minute_is_within_the_minute(node):
    key = new_key(node, "eager", "--rpm", "3")
    responses = [node.chat(key, "chat") for _ in range(30)]
    waits = [int(response.headers["retry-after"]) for response in responses if response.status == 429]
    assert len(waits) >= 24 and max(waits) <= 61, waits


def test_reports_by_model_list_neither_typing_errors_nor_aliases(node):
    key = new_key(node, "typist", "--team", "docs", "--rpm", "3")
    assert [node.chat(key, "chat").status for _ in range(5)] == [200, 200, 200, 429, 429]
    other = new_key(node, "other-typist", "--team", "docs")
    assert node.chat(other, "chta").status == 404
    assert node.chat(other, "demo-gemini/demo-fail-500").status == 500

    groups = usage(node, "/docs", 7, "--group-by", "model")["groups"]
    assert not {"chat", "chta"} & {group["group"] for group in groups}
    assert [(group["requests"], group["errors"]) for group in groups if group["group"] == "demo"] == [(3, 0)]
    by_alias = usage(node, "/docs", 7, "--group-by", "alias")["groups"]
    assert [(group["requests"], group["errors"]) for group in by_alias if group["group"] == "chat"] == [(5, 2)]

    export = node.ctl("usage", "export", "--month", "this-month", "--team", "docs", "-f", "-").stdout
    requests = Counter()
    for row in csv.DictReader(export.splitlines()):  # A model has a row for each provider.
        requests[row["model"]] += int(row["requests"])
    assert requests == {"": 4, "demo": 3}
    assert "chta" in [entry["model"] for entry in admin(node, "GET", "usage/log?user_path=/docs")["entries"]]


def test_a_healthy_cluster_warns_of_nothing_although_its_nodes_start_far_apart():
    cluster = Cluster()
    first, *others = cluster.nodes
    try:
        first.write_config()
        first.spawn("dataplane")
        until(lambda: "policy file" in first.log("dataplane"), "it waits for its control plane")
        first.spawn("controlplane")

        def has_waited_long():
            return cluster.status(first) and admin(first, "GET", "node/status")["uptime_seconds"] > 16

        until(has_waited_long, "the first node waits for the others", 60)
        first.spawn("demo")
        for one in others:
            one.write_config()
            for program in ("demo", "controlplane", "dataplane"):
                one.spawn(program)
        for one in cluster.nodes:
            one.wait_ready(60)

        logs = "".join(one.log(plane) for one in cluster.nodes for plane in ("controlplane", "dataplane"))
        for text in ("requests are not admitted", "cannot be read; the last loaded policy", "no cluster yet"):
            assert [line for line in logs.splitlines() if text in line and '"warn"' in line] == []
    finally:
        cluster.stop()


@pytest.mark.parametrize(
    ("kind", "name", "spec"),
    [
        ("McpServer", "wiki", {"url": "http://127.0.0.1:1/mcp", "grants": [{"user_path": "/"}]}),
        ("AuthKey", "torn", {"allowed_models": ["chat"], "denied_models": ["chat"]}),
        ("RateLimit", "path:/quiet", {"requests_per_minute": 100, "requests_per_day": 10}),
        ("Alias", "fast", {"strategy": "cost", "targets": [{"model": "demo/demo"}, {"model": "demo/b", "order": 1}]}),
    ],
)
def test_a_write_names_its_parts_that_have_no_effect(node, kind, name, spec):
    [written] = admin(node, "POST", "apply", {"documents": [document(kind, name, **spec)]})["documents"]
    assert [warning for warning in written["warnings"] if "it has no effect, because" in warning]


def test_a_spent_budget_is_the_cause_and_not_the_changes_around_it(node):
    node.ctl("teams", "create", "ads", "--budget", "0.1", "--wait", "all")
    key = new_key(node, "ads", "--team", "ads")
    assert node.chat(key, "chat", max_tokens=5).status == 200
    targets = [{"model": "demo/demo"}, {"model": "demo/demo-tool", "order": 1}]
    apply(node, document("Workflow", "/#/ads", features={"cache": False}), document("Alias", "chat", targets=targets))
    apply(node, document("Pricing", "demo/demo", input_per_mtok=1100, output_per_mtok=3000))
    spend_all(node, key)
    apply(node, document("Workflow", "/", features={"audit": True}))
    [logging] = changes(node, "--limit", "1")
    apply(node, document("Alias", "later", targets=targets))
    judged_at = time.monotonic() + 9  # An alarm needs failures four seconds after its change, and two more rounds.

    def cause():
        assert node.chat(key, "chat", max_tokens=5).status == 429
        status = admin(node, "GET", "node/status")
        assert status["alarms"] == []
        return time.monotonic() > judged_at and [text for text in status["warnings"] if "is used up" in text]

    assert until(cause, "the status gives the cause", 60)[0].startswith("Budget path:/ads@month: ")
    node.ctl("undo")
    assert changes(node, logging["id"])[0]["state"] != "undone" and alarms(node) == []
