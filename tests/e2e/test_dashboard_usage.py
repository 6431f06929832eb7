"""What one node has served and logged, as the dashboard shows it: costs, texts, spans of time and files."""

from __future__ import annotations

from typing import Any

import pytest
from browser import Browser, why_none
from node import Node, until
from test_dashboard import look, quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())


def rest(node: Node, method: str, path: str, body: object = None) -> Any:
    answer = node.request(node.rest, method, f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {node.token}"})
    assert answer.status < 300, answer.body
    return answer.json()


def logged(node: Node, query: str, requests: int) -> None:
    until(lambda: len(rest(node, "GET", f"usage/log?{query}")["entries"]) == requests, "all are logged", 20)


def visit(browser: Browser, node: Node, page: str) -> None:
    sign_in(browser, f"http://{node.host}:7949", node.token, page)


def choose_times(browser: Browser, since: str, until: str) -> None:
    browser.select("select[aria-label=Range]", "own")
    browser.fill("input[name=since]", since)
    browser.fill("input[name=until]", until)
    browser.click("form.times button")


def test_usage_without_a_price_is_never_shown_as_free(browser: Browser, shared: Node) -> None:
    key, secret = shared.create_key("mixed")
    assert shared.chat(secret).status == 200
    logged(shared, f"auth_key_id={key}", 1)
    visit(browser, shared, f"requests?key={key}")
    browser.see("[data-request] td:text-is('unpriced')")
    browser.goto(f"http://{shared.host}:7949/admin/dashboard/overview?key={key}")
    browser.see(".tile:has(dt:text-is('Cost')) .tile-value:text-is('unpriced')")
    browser.see("[aria-label='Spend by key'] td:text-is('unpriced')")
    browser.see("figure:has(h2:text-is('Cost')):has(td:text-is('unpriced')) >> text=Without 1 unpriced request")

    price = {"selector": "demo-anthropic/", "input_per_mtok": 1000, "effective_from": "2020-01-01T00:00:00Z"}
    rest(shared, "POST", "model-pricing?wait=all", price)
    assert shared.chat(secret, "demo-anthropic/demo").status == 200
    logged(shared, f"auth_key_id={key}", 2)
    browser.call("reload")
    browser.see(".tile:has-text('Without 1 unpriced request') .tile-value:has-text('$')")
    browser.see("[aria-label='Spend by key'] td:has-text('$'):has-text('+ 1 unpriced')")
    quiet(browser)


def test_kept_texts_are_shown_as_text_to_those_who_may_read_them(browser: Browser, shared: Node) -> None:
    workflow = {"kind": "Workflow", "name": "/#/kept", "spec": {"features": {"audit": True}}}
    rest(shared, "POST", "apply?wait=all", {"documents": [workflow]})
    text = "<b>bold</b> <img src=none> " + "long" * 40
    answer = shared.chat(shared.create_key("kept", "--user-path", "/kept")[1], text=text)
    request = answer.headers["x-request-id"]
    logged(shared, "user_path=/kept", 1)
    until(lambda: rest(shared, "POST", "explain", {"request_id": request})["answer_text"], "the texts are kept", 20)
    visit(browser, shared, f"requests?id={request}")
    assert text in browser.text("[aria-label='What was asked'] pre")
    assert "<b>bold</b>" in browser.text("[aria-label='What was answered'] pre")
    assert browser.count("dialog b, dialog img") == 0
    look(browser, "kept-texts")
    quiet(browser)
    viewer = rest(shared, "POST", "admin-tokens?wait=all", {"name": "looks", "role": "viewer"})["value"]
    sign_in(browser, f"http://{shared.host}:7949", viewer, f"requests?id={request}")
    browser.see("[aria-label='What was asked'] >> text=may not read it")
    assert "bold" not in browser.text("dialog")
    quiet(browser)


def test_the_overview_shows_every_spender_and_any_span_of_time(browser: Browser, shared: Node) -> None:
    for i in range(9):
        assert shared.chat(shared.create_key(f"many {i}", "--user-path", "/many")[1]).status == 200
    logged(shared, "user_path=/many", 9)
    visit(browser, shared, "overview?path=/many")
    rows = "[aria-label='Spend by key'] tbody tr"
    browser.see("text=Show all 9")
    assert browser.count(rows) == 8
    browser.click("text=Show all 9")
    until(lambda: browser.count(rows) == 9, "all keys are listed")

    requests = ".tile:has(dt:text-is('Requests')) .tile-value"
    choose_times(browser, "2020-01-01T06:00", "2020-01-01T12:00")
    browser.see(f"{requests}:text-is('0')")
    assert browser.count("[aria-label='Over time'] figure:first-child tbody tr") == 6  # one bar for each hour
    choose_times(browser, "1980-01-01T00:00", "9000-01-01T00:00")
    browser.see(f"{requests}:text-is('9')")
    browser.see("figure:has-text('Requests') rect.fill-1")
    quiet(browser)


def test_older_changes_come_on_demand_and_a_time_narrows_them(browser: Browser, shared: Node) -> None:
    rest(shared, "PUT", "aliases/oldest", {"targets": [{"model": "demo/demo"}]})
    spec = {"targets": [{"model": "demo/demo"}]}
    rest(shared, "POST", "apply", {"documents": [{"kind": "Alias", "name": f"a{i}", "spec": spec} for i in range(200)]})
    visit(browser, shared, "changes?q=oldest")
    browser.see("text=Only the latest 200 are searched")
    browser.see("text=Nothing fits")
    browser.click("text=Load older changes")
    browser.see("ol.cards li:has-text('Alias oldest')")
    browser.gone("text=Load older changes")
    detail = next(entry["detail"] for entry in rest(shared, "GET", "audit/log?page_size=1000")["entries"] if entry["detail"])
    browser.fill("input[type=search]", detail.upper())
    until(lambda: detail in browser.text("main .card"), "the search looks at details")
    choose_times(browser, "2020-01-01T00:00", "2020-01-02T00:00")
    browser.see("text=Nothing was changed in this time")
    choose_times(browser, "2020-01-01T00:00", "")
    browser.see("text=Only the latest 200 are searched")
    quiet(browser)
