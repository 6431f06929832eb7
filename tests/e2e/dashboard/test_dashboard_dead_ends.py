"""Each figure, reason and entry of the dashboard can be followed or read to its end."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest
from support.browser import Browser, why_none
from support.node import Node, until
from support.plans import apply, await_logged, document, key_document, secret_of
from support.released import admin

from dashboard.test_dashboard import look, quiet, sign_in
from dashboard.test_dashboard_policy import edit

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

ROWS = "tr[data-request]"


@pytest.fixture(scope="module")
def company() -> Iterator[Node]:
    node = Node()
    try:
        node.start()
        rescued = [{"model": "demo-anthropic/demo-fail-500"}, {"model": "demo/demo", "order": 1}]
        apply(
            node,
            document("Alias", "chat", targets=[{"model": "demo/demo"}]),
            document("Alias", "rescued", targets=rescued),
            document("Alias", "down", targets=[{"model": "demo-gemini/demo-fail-500"}]),
            document("Pricing", "demo/", input_per_mtok=3, output_per_mtok=15),
            document("Budget", "path:/poor@month", limit_usd=0),
            *(key_document(team, f"/{team}") for team in ("eng", "sales", "poor")),
        )
        sent = [("sales", "down", 6), ("eng", "rescued", 1), ("poor", "chat", 3)]
        sent += [("eng", "chta", 2), ("eng", "chat", 28)]
        for team, model, times in sent:
            for _ in range(times):
                node.chat(secret_of(team), model)
        await_logged(node, 1)
        until(lambda: admin(node, "GET", "usage/summary")["total"]["requests"] == 40, "all is logged")
        yield node
    finally:
        node.stop()


def visit(browser: Browser, node: Node, page: str, width: int = 1280) -> None:
    sign_in(browser, f"http://{node.host}:7949", node.token, page, width=width)


def follow(browser: Browser, link: str, requests: int) -> None:
    browser.click(link)
    until(lambda: browser.count(ROWS) == requests, lambda: f"{link}: {browser.count(ROWS)} rows")
    browser.call("goBack")


def test_an_outage_of_one_team_stands_out(browser: Browser, company: Node) -> None:
    visit(browser, company, "overview")
    outage = ".attention li.urgent:has-text('Provider outage')"
    browser.see(f"{outage}:has-text('demo-gemini has failed 6 of 6 requests of /sales')")
    assert browser.count(".attention li.urgent") == 1
    browser.see("text=Spend by alias")
    assert not {"chat", "chta"} & set(browser.text("[aria-label='Spend by model']").split())
    assert browser.count(".tile") == browser.count("a.tile-value") == 8
    look(browser, "dead-ends-overview")
    follow(browser, f"{outage} a", 6)
    quiet(browser)


@pytest.mark.parametrize("width", [800, 1280])
def test_a_reason_is_shown_in_full(browser: Browser, company: Node, width: int) -> None:
    visit(browser, company, "requests?errors=true", width)
    [rejected, *_] = admin(company, "GET", "usage/log?status=rejected")["entries"]
    browser.see(f"{ROWS} .reason:has-text('budget')")
    assert browser.text(f"{ROWS} .reason:has-text('budget')") == rejected["error"]
    is_cut = "e => e.scrollWidth > e.clientWidth || e.scrollHeight > e.clientHeight"
    assert not browser.evaluate(f"[...document.querySelectorAll('.reason')].some({is_cut})")
    look(browser, f"dead-ends-reasons-{width}")
    quiet(browser)


def test_the_audit_log_counts_the_documents_of_an_apply(browser: Browser, company: Node) -> None:
    aliases = [document("Alias", name, targets=[{"model": "demo/demo"}]) for name in ("one", "two", "three")]
    apply(company, *aliases, owner="platform")
    visit(browser, company, "changes")
    browser.see("ol.cards li:has-text('applied 3 documents'):has-text('platform')")
    assert "ApplySet" not in browser.text("main")
    look(browser, "dead-ends-audit")
    quiet(browser)


def test_a_form_asks_before_it_saves_a_grant_without_tools(browser: Browser, company: Node) -> None:
    server = {"name": "wiki", "url": f"http://{company.host}:9400/mcp"}
    admin(company, "PUT", "mcp-servers/wiki", server)
    visit(browser, company, "policy?kind=mcp-servers")
    edit(browser, "wiki")
    browser.fill("dialog textarea", json.dumps(server | {"grants": [{"user_path": "/eng"}]}))
    browser.click("dialog button[type=submit]")
    browser.see("dialog:has-text('A part of this has no effect') >> text=the grant names no tool")
    look(browser, "dead-ends-grant")
    assert admin(company, "GET", "mcp-servers/wiki")["grants"] == []

    browser.click("text=Save it anyway")
    browser.see(".toast >> text=the grant names no tool")
    assert len(admin(company, "GET", "mcp-servers/wiki")["grants"]) == 1
    quiet(browser)
