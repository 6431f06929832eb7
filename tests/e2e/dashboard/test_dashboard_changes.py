"""An administrator makes a mistake in the browser, sees the warning and the alarm, and undoes it."""

from __future__ import annotations

import json

import pytest
from support.browser import Browser, why_none
from support.node import Node, until
from support.plans import apply, await_logged, document, key_document, secret_of
from support.released import admin

from dashboard.test_dashboard import act, look, quiet, sign_in
from dashboard.test_dashboard_policy import edit

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

KEYS = ("agents", "search", "support")
QUESTION = "dialog:has-text('This change may do harm')"


def statuses(node: Node) -> set[int]:
    return {node.chat(secret_of(key), "chat").status for key in KEYS}


@pytest.fixture(scope="module")
def busy(shared: Node) -> Node:
    alias = document("Alias", "chat", targets=[{"model": "demo/demo"}])
    price = document("Pricing", "demo/", input_per_mtok=3, output_per_mtok=15)
    apply(shared, alias, price, *(key_document(key, f"/{key}") for key in KEYS))
    for _ in range(20):
        assert statuses(shared) == {200}
    await_logged(shared, 60)
    return shared


def visit(browser: Browser, node: Node, page: str) -> None:
    sign_in(browser, f"http://{node.host}:7949", node.token, page)


def retarget(browser: Browser, node: Node, model: str) -> None:
    visit(browser, node, "policy?kind=aliases")
    edit(browser, "chat")
    browser.fill("dialog textarea", json.dumps({"name": "chat", "targets": [{"model": model}]}))


def test_a_change_is_previewed_and_undone_from_its_toast(browser: Browser, busy: Node) -> None:
    retarget(browser, busy, "demo/demo-tool")
    browser.click("dialog >> text=Preview")
    browser.see("dialog li:has-text('rerouted'):has-text('from demo/demo to demo/demo-tool')")
    browser.click("text=Make the change")
    browser.see(".toast >> text=Saved")
    look(browser, "undo-toast")
    browser.click(".toast button:text-is('Undo')")
    browser.see(".toast >> text=Undone")
    assert admin(busy, "GET", "aliases/chat")["targets"][0]["model"] == "demo/demo"
    quiet(browser)


def test_rotating_a_key_in_use_asks(browser: Browser, busy: Node) -> None:
    visit(browser, busy, "keys")
    act(browser, "tbody tr:has-text('search')", "Rotate…")
    browser.click("dialog button[type=submit]")
    browser.see(f"{QUESTION} >> text=cannot be undone")
    browser.press("Escape")
    browser.gone(QUESTION)
    assert statuses(busy) == {200}


def test_a_mistake_is_announced_named_and_undone(browser: Browser, busy: Node) -> None:
    retarget(browser, busy, "dmeo/demo")
    browser.click("dialog button[type=submit]")
    browser.see(f"{QUESTION} li:has-text('newly rejected'):has-text('agents in /agents')")
    look(browser, "plan-question")
    browser.click("text=Go back")
    assert statuses(busy) == {200}
    browser.click("dialog button[type=submit]")
    browser.click("text=Change it anyway")
    browser.see(".toast >> text=Saved")
    until(lambda: statuses(busy) == {404} and admin(busy, "GET", "node/status")["alarms"], "the alarm is raised", 60)

    visit(browser, busy, "requests")
    browser.click("tbody tr button")
    browser.see("dialog dd:has-text('dmeo/demo')")
    look(browser, "skipped-targets")

    visit(browser, busy, "overview?range=1h")
    alarm = ".attention li:has-text('Requests failing'):has-text('Alias chat')"
    browser.see(alarm)
    browser.see(".change-marks")
    assert "All clear" not in browser.text(".attention")
    look(browser, "alarm")
    browser.click(f"{alarm} button")
    browser.see(".toast >> text=Undone")
    assert statuses(busy) == {200}

    browser.click("nav >> text=History")
    browser.see("[aria-label=Changes] > li:nth-child(2) .badge:has-text('Undone')")
    look(browser, "history")
    browser.click("[aria-label=Changes] > li:first-child button.undo")
    browser.see(f"{QUESTION} li:has-text('newly rejected')")
    browser.click("text=Go back")
    assert statuses(busy) == {200}
    quiet(browser)


def test_a_team_is_not_told_all_clear_while_its_requests_fail(browser: Browser, busy: Node) -> None:
    token = admin(busy, "POST", "admin-tokens", {"name": "search", "role": "team", "user_path": "/search"})["value"]
    for _ in range(20):
        assert busy.chat(secret_of("search"), "gone").status == 404
    sign_in(browser, f"http://{busy.host}:7949", token, "overview")
    browser.see(".attention >> text=Recent failures")
    quiet(browser)


def test_an_undo_asks_before_it_restores_a_secret_and_offers_to_enable_keys(browser: Browser, busy: Node) -> None:
    def server(secret: str) -> dict[str, object]:
        return document("McpServer", "rotated", url="http://127.0.0.1:9/mcp", secret=secret, enabled=False)

    apply(busy, server("the-secret-that-has-leaked"), key_document("leaked", "/leaked"))
    apply(busy, server("the-secret-that-replaces-it"), key_document("leaked", "/leaked", enabled=False))
    visit(browser, busy, "history")
    browser.click("button.undo >> nth=0")
    browser.see(f"{QUESTION} >> text=/secret that was replaced would be in use again/")
    browser.click("dialog >> text=Change it anyway")
    browser.see("text=/has its earlier secrets again/")
    assert not admin(busy, "GET", "auth-keys/leaked")["enabled"]

    browser.click("text=Enable the keys too")
    browser.click("dialog >> text=Change it anyway")
    until(lambda: admin(busy, "GET", "auth-keys/leaked")["enabled"], "the key is enabled")
