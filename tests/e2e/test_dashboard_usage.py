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
