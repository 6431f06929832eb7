"""The dashboard and the key's page show the state that the gateway has computed for a budget."""

from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from support.billed_cluster import admin, new_key
from support.browser import why_none
from support.budgets import put_budget, set_price
from support.clock import Clock
from support.gated_provider import gated_cluster, generate
from support.node import Node, until

from dashboard.test_dashboard import look, quiet, sign_in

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
            open_portal(browser, node, keys[path])
            browser.see(f".notice:has-text('{text}')")


def open_portal(browser, node, key):
    browser.goto(f"{node.url}/key")
    browser.fill("#key", key)
    browser.press("Enter")


def test_a_budget_rolls_over_at_midnight_in_its_zone(browser, tmp_path, monkeypatch):
    zone = ZoneInfo("Asia/Kolkata")
    midnight = datetime.now(zone).replace(hour=0, minute=0, second=0, microsecond=0) + timedelta(days=2)
    browser.open()  # The browser keeps the real clock.
    clock = Clock(tmp_path, monkeypatch)
    clock.move_to(midnight.timestamp() - 1200)
    node = Node()

    def resets(moment):
        """As the pages write it. September has two short names."""
        return f"text=/Resets {moment.day} {moment:%b}.*00:00 Asia.(Kolkata|Calcutta)/"

    try:
        set_price(node.start(), 1)
        admin(node, "PUT", "budgets/path:%2Feast@day?wait=all", {"limit_usd": 2, "time_zone": zone.key})
        put_budget(node, "path:/east@total", 500)
        key = new_key(node, "/east")
        until(lambda: node.chat(key).status == 429, "the budget is used up")

        daily, url = "[data-limit='/east micro_usd day']", f"http://{node.host}:7949"
        sign_in(browser, url, node.token, "overview?refresh=2")
        browser.see("[data-fault=budgets_used_up]:has-text('/east (per day)')")
        for page in ("keys", "teams"):
            browser.goto(f"{url}/admin/dashboard/{page}")
            browser.see(f"tbody tr:has-text('Used up') >> {resets(midnight)}")
        open_portal(browser, node, key)
        browser.see(f".notice.bad >> {resets(midnight)}")
        browser.see("section[aria-label=Models] [data-column='Per request']:text-is('$1.00')")

        browser.call("setViewportSize", {"width": 390, "height": 844})
        browser.goto(f"{url}/admin/dashboard/limits?refresh=2")
        browser.see(f"{daily}:has-text('Used up') >> {resets(midnight)}")
        browser.see(f"{daily} >> text=$2.00 per day")
        browser.see("[data-limit='/east micro_usd total']:has-text('Never resets') >> text=$500.00 in total")
        look(browser, "budgets-phone")

        clock.move_to(midnight.timestamp() + 2)  # It is 18:30 in UTC.
        browser.see(f"{daily}:has(.badge:text-is('OK')):has(.share:text-is('0%')) >> {resets(midnight + timedelta(1))}")
        browser.goto(f"{url}/admin/dashboard/overview?refresh=2")
        browser.see("[data-verdict=all_clear]")
        open_portal(browser, node, key)
        browser.see(".notice.ok:has-text('You can send requests'):has-text('$2.00 left')")
        assert node.chat(key).status == 200
    finally:
        node.stop()
