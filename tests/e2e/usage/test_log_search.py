"""Results from the request logs of a cluster: long searches, large reports, and nodes that have stopped."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from datetime import UTC, datetime

import pytest
from dashboard.test_dashboard import quiet, sign_in
from support import usage_rows
from support.browser import Browser, why_none
from support.elastic import Elastic, elastic, eventually, new_key, shut_down
from support.node import until
from support.released import chat_in_session

ROWS = 15_000
# No index covers the latency, so this search reads the whole log.
UNINDEXED = "min_latency_ms=600000"
HURRIED = f"{UNINDEXED}&time_limit_ms=1"
# Turns the dashboard's search for 418 into that one, which finds the same rows. It shortens the first call, and holds
# those that continue the search until the test resumes them.
HOLD_SEARCH = """{
  const real = window.fetch, held = new Promise((resume) => (window.resume = resume));
  window.fetch = async (url, options) => {
    if (url.includes('usage/log')) url = url.replace(/\\w+=418\\b/, 'UNINDEXED');
    if (url.includes('page_token')) return held.then(() => real(url, options));
    return real(url.replace('time_limit_ms=1000', 'time_limit_ms=1'), options);
  };
}""".replace("UNINDEXED", UNINDEXED)


@pytest.fixture(scope="module")
def cluster() -> Iterator[Elastic]:
    """n2 has many old sessions. n3 and a leaf have each served a request and stopped."""
    with elastic() as made:
        first, second, third = made.nodes
        began = int(time.time() - 2 * 86_400) * 10**6
        like = usage_rows.Row(0, "key", "/old", "demo", "demo", 200, "success", 1000, 10, 10, 1)
        rare = like._replace(status=418, latency_us=700 * 10**6)
        rows = (
            (like if i % 5000 else rare)._replace(id=began + i * 1000, session=f"{i:060}", cost_nano_usd=i + 1)
            for i in range(ROWS)
        )
        key = new_key(first, "agent")[1]
        leaf = made.join("leaf", CLUSTER_HUB="never")
        for node in (*made.nodes, leaf):
            assert chat_in_session(node, key, "today").status == 200
        eventually(lambda: made.requests(first), 4)
        usage_rows.write(f"{second.state}/traffic.db", "n2", rows)
        for name, node in (("leaf", leaf), ("n3", third)):
            shut_down(node)
            made.await_status([first], name, "left")
        yield made


def test_every_result_names_the_nodes_that_have_stopped(cluster: Elastic) -> None:
    first = cluster.nodes[0]
    now = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%fZ}"

    def gone(path: str) -> set[str]:
        return {part["node_id"] for part in cluster.get(first, f"usage/{path}")["nodes"] if part["gone"]}

    for path in ("log?page_size=9", "findings?page_size=9", "summary?group_by=session", "summary?group_by=minute"):
        until(lambda path=path: gone(path) == {"n3", "leaf"}, f"{path} names both", 30)
        assert gone(f"{path}&since={now}") == gone(f"{path}&node_id=n2") == set()
    commands = ("requests list", "requests tail", "requests get x", "guardrails findings")
    for command in (*commands, "usage summary --group-by session"):
        assert "leaf, n3" in first.ctl(*command.split(), check=False).stderr, command


def test_a_gate_does_not_pass_on_requests_that_have_left_with_their_nodes(cluster: Elastic) -> None:
    first = cluster.nodes[0]
    change = ("aliases", "set", "unused", "--models", "demo/demo")
    planned = json.loads(first.ctl(*change, "--plan").stdout)
    assert planned["traffic"]["requests"] == planned["missing_requests"] == 2 and planned["traffic"]["affected"] == 0

    for command in (change, ("rehearse", "--only", "zone")):
        stopped = first.ctl(*command, "--max-affected", "5", check=False)
        assert stopped.returncode == 7 and "could not be read" in stopped.stderr, stopped
    assert first.ctl("aliases", "get", "unused", check=False).returncode != 0
    first.ctl(*change, "--max-affected", "100")
    first.ctl(*change, "--max-affected", "5")  # It changes nothing now.
    assert json.loads(first.ctl("aliases", "delete", "unused", "--plan").stdout)["harmful"]


def test_a_sorted_list_has_the_highest_values_of_all_nodes(cluster: Elastic) -> None:
    page = cluster.get(cluster.nodes[0], "usage/log?sort=-cost&page_size=3&user_path=/old")
    assert [entry["cost_nano_usd"] for entry in page["entries"]] == [ROWS, ROWS - 1, ROWS - 2]
    assert not page["next_page_token"] and not page["searched_back_to"]
    hurried = cluster.get(cluster.nodes[0], f"usage/log?sort=-cost&{HURRIED}")
    assert hurried["searched_back_to"] and not hurried["next_page_token"]


def test_a_search_that_runs_out_of_time_continues_with_its_token(cluster: Elastic) -> None:
    first, query = cluster.nodes[0], f"usage/log?{HURRIED}"
    pages = [cluster.get(first, query)]
    while token := pages[-1]["next_page_token"]:
        assert pages[-1]["searched_back_to"]
        pages.append(cluster.get(first, f"{query}&page_token={token}"))
    assert len(pages) > 1 and not pages[-1]["searched_back_to"]
    assert [int(entry["session"]) for page in pages for entry in page["entries"]] == [10_000, 5000, 0]
    rejected = cluster.rest(first, "GET", "usage/log?time_limit_ms=9000")
    assert rejected.status == 400 and b"to 1000" in rejected.body


def test_the_sessions_of_another_node_may_exceed_a_frame(cluster: Elastic) -> None:
    first, second, _ = cluster.nodes
    until(lambda: usage_rows.indexed(second.state) >= ROWS - 1024, "the log is indexed", 90)
    command = "usage summary --group-by session --since 30d --user-path /old --sort=-cost_nano_usd --limit 2"
    report = json.loads(first.ctl(*command.split()).stdout)
    assert report["total"]["requests"] == report["total_groups"] == ROWS
    assert [group["cost_nano_usd"] for group in report["groups"]] == [ROWS, ROWS - 1]
    [entry] = cluster.get(first, f"usage/log?session={7:060}")["entries"]
    assert json.loads(first.ctl("requests", "get", entry["request_id"]).stdout)["served"]["cost_nano_usd"] == 8


@pytest.mark.skipif(bool(why_none()), reason=why_none())
def test_the_dashboard_shows_the_progress_of_a_search(browser: Browser, cluster: Elastic) -> None:
    first = cluster.nodes[0]
    sign_in(browser, f"http://{first.host}:7949", first.token, "requests")
    browser.see("text=Without leaf, n3")
    browser.evaluate(HOLD_SEARCH)
    browser.fill("input[aria-label='Search requests']", "418")
    browser.see("text=found so far")
    assert "No matching requests" not in browser.text()
    browser.evaluate("window.resume()")
    browser.gone("text=found so far")
    assert browser.count("tr[data-request]") == 3
    browser.fill("input[aria-label='Search requests']", "")
    browser.click("button:has-text('By session')")
    browser.see("tr[data-session]")
    browser.see("text=Without leaf, n3")
    quiet(browser)
