"""What one node has served and logged, as the dashboard shows it: costs, texts, spans of time and files."""

from __future__ import annotations

import csv
import io
import re
import time
from typing import Any

import pytest
from support.browser import Browser, why_none
from support.caching_provider import CachingProvider, turn
from support.node import Node, until
from support.vendors import running
from usage.test_month_end import PADDING, Agent

from dashboard.test_dashboard import look, quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())
UNDECIDED = ("demo",)  # Their requests without a price are unpriced.


def rest(node: Node, method: str, path: str, body: object = None) -> Any:
    answer = node.request(node.rest, method, f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {node.token}"})
    assert answer.status < 300, answer.body
    return answer.json()


def make_key(node: Node, name: str, user_path: str) -> str:
    """Returns its secret. `Node.create_key` would try the key, and that request would be counted."""
    return str(rest(node, "POST", "auth-keys?wait=all", {"name": name, "user_path": user_path})["value"])


def logged(node: Node, query: str, requests: int) -> None:
    until(lambda: len(rest(node, "GET", f"usage/log?{query}")["entries"]) == requests, "all are logged")


def visit(browser: Browser, node: Node, page: str) -> None:
    sign_in(browser, f"http://{node.host}:7949", node.token, page)


def choose_times(browser: Browser, since: str, until: str) -> None:
    browser.select("select[aria-label=Range]", "own")
    browser.fill("input[name=since]", since)
    browser.fill("input[name=until]", until)
    browser.click("form.times button")


def catch_files(browser: Browser) -> None:
    """The next file that the page saves goes into the variable `file`."""
    browser.evaluate("""{
      window.file = {};
      URL.createObjectURL = (blob) => (file.blob = blob, "blob:none");
      HTMLAnchorElement.prototype.click = function () { file.name = this.download; };
      null;
    }""")


def saved(browser: Browser, what: str) -> tuple[str, list[dict[str, str]]]:
    """Clicks the button for a CSV. Returns the name and the rows of the file that the browser is given."""
    catch_files(browser)
    browser.click(f"button[aria-label$='CSV: {what}']")
    name = until(lambda: browser.evaluate("file.name"), "the file is made", 60)
    return name, list(csv.DictReader(io.StringIO(browser.evaluate("file.blob.text()"), newline="")))


def test_usage_without_a_price_is_never_shown_as_free(browser: Browser, shared: Node) -> None:
    secret = make_key(shared, "mixed", "/mixed")
    body = {"model": "demo/demo", "messages": [{"role": "user", "content": "hello"}]}
    headers = {"authorization": f"Bearer {secret}", "x-session-id": "free"}
    assert shared.request(shared.proxy, "POST", "/v1/chat/completions", body, headers).status == 200
    logged(shared, "user_path=/mixed", 1)
    visit(browser, shared, "requests?path=/mixed")
    browser.see("[data-request] td:text-is('unpriced')")
    browser.click("text=By session")
    browser.see("[data-session=free] td:text-is('unpriced')")
    browser.goto(f"http://{shared.host}:7949/admin/dashboard/overview?path=/mixed")
    browser.see(".tile:has(dt:text-is('Cost')) .tile-value:text-is('unpriced')")
    browser.see("[aria-label='Spend by key'] td:text-is('unpriced')")
    browser.see("figure:has(h2:text-is('Cost')):has(td:text-is('unpriced')) >> text=Without 1 unpriced request")

    price = {
        "selector": "demo-anthropic/",
        "input_per_mtok": 1000,
        "output_per_mtok": 0,
        "effective_from": "2020-01-01T00:00:00Z",
    }
    rest(shared, "POST", "model-pricing?wait=all", price)
    assert shared.chat(secret, "demo-anthropic/demo").status == 200
    logged(shared, "user_path=/mixed", 2)
    browser.call("reload")
    browser.see(".tile:has-text('Without 1 unpriced request') .tile-value:has-text('$')")
    browser.see("[aria-label='Spend by key'] td:has-text('$'):has-text('+ 1 unpriced')")
    quiet(browser)


def test_an_estimated_price_is_marked(browser: Browser) -> None:
    with running() as rig:
        path, key = rig.key()
        assert rig.send(key, "messages", "anthropic/claude-opus-9").status == 200
        rig.rows(path, 1)
        visit(browser, rig.node, "overview")
        browser.see(".tile:has-text('of it is estimated') .tile-value:has-text('≈')")
        browser.see("[aria-label='Needs attention'] li:has-text('Estimated prices'):has-text('claude-opus-9')")
        browser.goto(f"http://{rig.node.host}:7949/admin/dashboard/requests")
        browser.see("[data-request] td:has-text('(estimated price)')")
        quiet(browser)


def test_the_prompt_cache_is_shown_by_team_model_and_request(browser: Browser, node: Node) -> None:
    provider = CachingProvider()
    try:
        provider.register(node, "east")
        request = turn(node, make_key(node, "warm", "/warm"), 990_000, 9000)
        turn(node, make_key(node, "cold", "/cold"), 0, 999_000, "small")
    finally:
        provider.stop()
    logged(node, "", 2)
    visit(browser, node, "overview")
    browser.see(".tile:has-text('Prompt cache'):has-text('49.5%'):has-text('$1.96 saved')")
    browser.see("[aria-label='Prompt cache by team'] tr:has-text('/warm'):has-text('99.0%'):has-text('$2.96 saved')")
    browser.see("[aria-label='Prompt cache by model'] tr:has-text('small') td:has-text('$0.999 extra')")
    look(browser, "prompt-cache-overview")
    assert [float(row["prompt_cache_savings_usd"]) for row in saved(browser, "usage by team")[1]] == [-0.999, 2.961]
    browser.goto(f"http://{node.host}:7949/admin/dashboard/teams")
    browser.see("[data-team='/warm'] td:has-text('99.0%'):has-text('$2.96 saved')")
    look(browser, "prompt-cache-teams")
    browser.goto(f"http://{node.host}:7949/admin/dashboard/requests")
    assert [row["credential_id"] for row in saved(browser, "requests")[1]] == ["east", "east"]
    browser.click(f"[data-request='{request}'] button")
    browser.see("dt:text-is('Credential') + dd:text-is('east')")
    browser.see("dd:text-is('990,000 tokens read, 9,000 written, $2.96 saved')")
    look(browser, "prompt-cache-request")
    quiet(browser)


def test_a_bar_of_the_cost_leads_to_its_causes_and_the_missed_caches(browser: Browser, node: Node) -> None:
    provider = CachingProvider()
    try:
        provider.register(node, "east")
        agent = Agent(make_key(node, "agent", "/eng/ann"), "clock")
        agent.send(node)
        agent.send(node, hit=False, system=f"It is 12:01. {PADDING}")
    finally:
        provider.stop()
    logged(node, "", 2)
    visit(browser, node, "overview?range=7d")
    plot = "figure:has(h2:text-is('Cost')) .u-over"
    browser.see(plot)
    width = browser.evaluate("document.querySelector('.u-over').clientWidth")
    browser.call("click", plot, {"position": {"x": 0.9 * width, "y": 50}})
    browser.see("[aria-label='Causes of the difference'] tr:has-text('/eng/ann'):has-text('more requests, 0 to 2')")
    browser.see("[aria-label='Missed prompt caches'] tr:has-text('clock'):has-text('A changed system prompt')")
    look(browser, "spend")
    quiet(browser)


def test_kept_texts_are_shown_as_text_to_those_who_may_read_them(browser: Browser, shared: Node) -> None:
    workflow = {"kind": "Workflow", "name": "/#/kept", "spec": {"features": {"audit": True}}}
    rest(shared, "POST", "apply?wait=all", {"documents": [workflow]})
    text = "<b>bold</b> <img src=none> " + "long" * 40
    answer = shared.chat(make_key(shared, "kept", "/kept"), text=text)
    request = answer.headers["x-request-id"]
    logged(shared, "user_path=/kept", 1)
    until(lambda: rest(shared, "POST", "explain", {"request_id": request})["answer_text"], "the texts are kept")
    visit(browser, shared, f"requests?id={request}")
    browser.click("text=Read the conversation")
    assert text in browser.text("[aria-label='Prompt'] .said")
    assert "<b>bold</b>" in browser.text("[aria-label='Response'] .said")
    assert browser.count("dialog b, dialog img") == 0
    look(browser, "kept-texts")
    quiet(browser)
    viewer = rest(shared, "POST", "admin-tokens?wait=all", {"name": "looks", "role": "viewer"})["value"]
    sign_in(browser, f"http://{shared.host}:7949", viewer, f"requests?id={request}")
    browser.click("text=Read the conversation")
    browser.see("[aria-label='Prompt'] >> text=may not read it")
    assert "bold" not in browser.text("dialog")
    quiet(browser)


def test_the_overview_shows_every_spender_and_any_span_of_time(browser: Browser, shared: Node) -> None:
    for i in range(9):
        assert shared.chat(make_key(shared, f"many {i}", "/many")).status == 200
    logged(shared, "user_path=/many", 9)
    visit(browser, shared, "overview?path=/many")
    rows = "[aria-label='Spend by key'] tbody tr"
    browser.see("text=Show all 9")
    assert browser.count(rows) == 8
    browser.click("text=Show all 9")
    until(lambda: browser.count(rows) == 9, "all keys are listed")

    requests = ".tile:has(dt:text-is('Requests')) .tile-value"
    day = time.strftime("%Y-%m-%d", time.gmtime(time.time() - 2 * 86_400))
    choose_times(browser, f"{day}T06:00", f"{day}T12:00")
    browser.see(f"{requests}:text-is('0')")
    until(lambda: browser.count("[aria-label='Over time'] figure:first-child tbody tr") == 6, "one bar for each hour")
    choose_times(browser, "1980-01-01T00:00", "9000-01-01T00:00")
    browser.see(f"{requests}:text-is('9')")
    bars = "[aria-label='Over time'] figure:first-child tbody tr"
    until(lambda: browser.count(bars) in (1, 2), "only the days with requests are drawn")
    browser.select("select[aria-label=Range]", "1h")
    until(lambda: browser.count(bars) in (60, 61), "one bar for each minute")
    browser.select("select[aria-label=Series]", "model")
    browser.see("figure:has(h2:text-is('Cost')) .legend >> text=demo")
    quiet(browser)


def test_another_filter_begins_with_the_latest_requests(browser: Browser, shared: Node) -> None:
    secret = make_key(shared, "paged", "/paged")
    for _ in range(51):
        assert shared.chat(secret).status == 200
    logged(shared, "user_path=/paged", 51)
    visit(browser, shared, "requests?path=/paged")
    browser.click("button:text-is('Older')")
    until(lambda: browser.count("[data-request]") == 1, "the second page is shown")
    browser.select("select[aria-label=Range]", "24h")
    until(lambda: browser.count("[data-request]") == 50, "the first page is shown")
    quiet(browser)


def test_files_for_spreadsheets_follow_the_filter_and_hold_no_formula(browser: Browser, shared: Node) -> None:
    names = {'=SUM(1,"2")': '\'=SUM(1,"2")', "@ann": "'@ann", "-1+x": "'-1+x", "-12": "-12"}
    names |= {"a;=1+1": "a;'=1+1", 'a; "@A1': "a;' \"@A1"}
    for name in names:
        made = rest(shared, "POST", "auth-keys?wait=all", {"name": name, "user_path": "/sheet"})
        assert shared.chat(made["value"]).status == 200
    logged(shared, "user_path=/sheet", len(names))
    visit(browser, shared, "overview?path=/sheet")
    file, rows = saved(browser, "usage by key")
    assert re.fullmatch(r"aurora-usage-by-key-sheet-20[-\dT]+-to-20[-\dT]+\.csv", file)
    assert {row["cost_usd"] for row in rows} == {""}
    assert {row["name"]: row["unpriced"] for row in rows} == dict.fromkeys(names.values(), "1")
    assert sum(int(row["requests"]) for row in saved(browser, "usage by hour")[1]) == len(names)

    browser.goto(f"http://{shared.host}:7949/admin/dashboard/requests?path=/sheet")
    rows = saved(browser, "requests")[1]
    assert {row["auth_key_name"]: row["unpriced"] for row in rows} == dict.fromkeys(names.values(), "true")
    browser.see("text=The file has 6 rows.")

    browser.goto(f"http://{shared.host}:7949/admin/dashboard/changes?q={made['id']}")
    assert [(row["kind"], row["id"]) for row in saved(browser, "changes")[1]] == [("AuthKey", made["id"])]
    quiet(browser)


def test_a_file_that_is_cut_or_lacks_a_node_says_so(browser: Browser, shared: Node) -> None:
    visit(browser, shared, "changes")
    # A log without an end stands for one that is too long.
    page = {"entries": [{"seq": 1}] * 1000, "nodes": [{"node_id": "n9", "trouble": "down"}], "next_page_token": "1"}
    browser.send(fulfil={"url": "**/audit/log?*page_size=1000*", "json": page})
    file, rows = saved(browser, "changes")
    assert re.fullmatch(r"aurora-changes-[-\w]+-incomplete\.csv", file) and len(rows) == 10_000
    browser.see("text=/truncated to the latest 10,000 entries.* n9 did not respond/")
    quiet(browser)


def test_older_changes_come_on_demand_and_a_time_narrows_them(browser: Browser, shared: Node) -> None:
    rest(shared, "POST", "usage/reprice", {"since": "2020-01-01T00:00:00Z"})  # its entry has a detail
    detail = rest(shared, "GET", "audit/log?page_size=1")["entries"][0]["detail"]
    assert detail
    spec = {"targets": [{"model": "demo/demo"}]}
    rest(shared, "PUT", "aliases/oldest", spec)
    newer = [{"kind": "Alias", "name": f"a{i}", "spec": spec} for i in range(1000)]
    rest(shared, "POST", "apply", {"documents": newer})
    visit(browser, shared, "changes?q=oldest")
    browser.see("ol.cards li:has-text('Alias oldest')")  # it is not on the first page of the log
    assert all("search=oldest" in url for _, _, url, _ in quiet(browser) if "audit/log" in url)
    browser.fill("input[aria-label=Filter]", "")
    browser.see("text=Only the latest 50 are shown")
    browser.fill("input[aria-label='Id of the entity']", "oldest")
    browser.see("ol.cards li:has-text('Alias oldest')")
    browser.fill("input[aria-label='Id of the entity']", "")
    browser.see("text=Only the latest 50 are shown")
    browser.click("text=Load older changes")
    browser.see("text=Only the latest 100 are shown")
    browser.fill("input[type=search]", detail.upper())
    browser.see(f"ol.cards li:has-text('{detail}')")
    browser.gone("text=Load older changes")
    choose_times(browser, "2020-01-01T00:00", "2020-01-02T00:00")
    browser.see("text=No matches")
    choose_times(browser, "2020-01-01T00:00", "")
    browser.see(f"ol.cards li:has-text('{detail}')")
    choose_times(browser, "2020-01-01T00:00", "2020-01-02T00:00")
    browser.fill("input[aria-label=Filter]", "")
    browser.see("text=Nothing was changed in this time")
    quiet(browser)


def test_a_page_that_cannot_be_loaded_or_shown_says_so(browser: Browser, shared: Node) -> None:
    visit(browser, shared, "keys")
    browser.see("h1:text-is('API keys')")
    browser.send(fulfil={"url": "**/assets/changes-*.js", "status": 404})
    browser.click("nav >> text='Audit log'")
    browser.see("h1:text-is('This page could not be loaded')")
    look(browser, "not-loaded")
    browser.send(unfulfil="**/assets/changes-*.js")
    browser.send(fulfil={"url": "**/audit/log?*", "json": {"entries": [None], "nodes": []}})
    browser.click("text=Reload")
    browser.see("h1:text-is('This page cannot be shown')")
    browser.click("nav >> text='API keys'")
    browser.see("h1:text-is('API keys')")


def test_long_lists_are_sorted_and_searched_as_a_whole(browser: Browser, shared: Node) -> None:
    visit(browser, shared, "sync?q=x")
    until(lambda: any("sync/conflicts?search=x" in url for _, _, url, _ in quiet(browser)), "a search")
    tools = [{"name": f"t{i}", "merged_name": f"s__t{i}", "description": "", "state": "unpinned"} for i in range(300)]
    server = {"name": "s", "protocol_version": "", "error": "", "tools": tools, "warnings": [], "took_ms": 1}
    browser.send(fulfil={"url": "**/mcp-tools", "json": {"servers": [server]}})
    browser.goto(f"http://{shared.host}:7949/admin/dashboard/tools")
    browser.click("th >> button:has-text('Tool')")
    browser.see("[data-tool=s__t299]")
    browser.click("button:text-is('Next')")
    browser.see("[data-tool=s__t274]")
