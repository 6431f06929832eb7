"""The dashboard and the key's page show the state that the gateway has computed for a budget."""

import pytest
from support.billed_cluster import new_key
from support.browser import why_none
from support.budgets import put_budget
from support.gated_provider import gated_cluster, generate

from dashboard.test_dashboard import quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())


def test_a_budget_is_red_if_it_rejects_requests_and_not_used_up_while_it_admits_them(browser):
    with gated_cluster(names=["n1"]) as (cluster, _):
        node, keys = cluster.nodes[0], {}
        for path, usd in (("/rejects", 1.05), ("/admits", 0.62), ("/spent", 0.5)):
            put_budget(node, f"path:{path}@month", usd)
            keys[path] = new_key(node, path)
            assert generate(node, keys[path], 8000).status == 200
        assert generate(node, keys["/rejects"], 1, prompt_bytes=2_000_000).status == 429
        assert generate(node, keys["/admits"], 1).status == 200

        sign_in(browser, f"http://{node.host}:7949", node.token, "")
        browser.see(".attention li:has-text('Budgets rejecting requests'):has-text('/rejects')")
        browser.click("nav >> text=Budgets and limits")
        browser.see("[data-limit='/rejects micro_usd month']:has-text('Rejecting requests'):has-text('57%')")
        browser.see("[data-limit='/rejects micro_usd month']:has-text('00:00 UTC')")
        browser.see("[data-limit='/admits micro_usd month'] .badge:has-text('Nearly used up')")
        browser.see("[data-limit='/spent micro_usd month'] .badge:has-text('Used up'):not(:has-text('Nearly'))")
        quiet(browser)

        for path, text in (("/rejects", "is rejecting"), ("/admits", "You can send"), ("/spent", "is used up")):
            browser.goto(f"{node.url}/key")
            browser.fill("#key", keys[path])
            browser.press("Enter")
            browser.see(f".notice:has-text('{text}')")
