"""The pages about traffic: requests, providers and changes, on three nodes of which one does not answer."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest
from support.browser import Balancer, Browser, balancer_of, why_none
from support.cluster import Cluster
from support.elastic import shut_down
from support.node import until

from dashboard.test_dashboard import LOOKS, look, quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())


@pytest.fixture(scope="module")
def balanced(trio: Cluster) -> Iterator[Balancer]:
    balancer = balancer_of(trio.nodes[:2])
    yield balancer
    balancer.stop()


def test_a_failed_request_is_found_and_explained(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    made = json.loads(trio.nodes[0].ctl("keys", "create", "--name", "seen", "--wait", "all").stdout)
    for node in trio.nodes:
        assert node.chat(made["value"]).status == 200
    assert trio.nodes[2].chat(made["value"], model="nobody/none").status == 404
    log = f"usage/log?auth_key_id={made['id']}"
    until(lambda: len(trio.rest(trio.nodes[0], "GET", log).json()["entries"]) == 4, "all are logged")
    sign_in(browser, balanced.url, trio.nodes[0].token, "requests")
    browser.see("tr[data-request]")
    browser.select("select[aria-label=Outcome]", "true")
    browser.see("tr[data-request]:has-text('seen')")
    browser.click("tr[data-request]:has-text('seen') button")
    browser.see("dialog >> text=n3")
    quiet(browser)


def test_requests_are_narrowed_to_a_node_and_a_time(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    def shows(requests: list[str]) -> None:
        code = "[...document.querySelectorAll('[data-request]')].map(row => row.dataset.request)"
        until(lambda: sorted(browser.evaluate(code)) == sorted(requests), f"the page shows {requests}")

    first = trio.nodes[0]
    made = json.loads(first.ctl("keys", "create", "--name", "sifted", "--user-path", "/sifted", "--wait", "all").stdout)
    served = [node.chat(made["value"]).headers["x-request-id"] for node in trio.nodes]
    log = "usage/log?user_path=/sifted"
    until(lambda: len(trio.rest(first, "GET", log).json()["entries"]) == 3, "all are logged")
    team = {"name": "sifters", "role": "team", "user_path": "/sifted"}  # it may not list the nodes
    token = trio.rest(first, "POST", "admin-tokens?wait=all", team).json()["value"]
    sign_in(browser, balanced.url, token, "requests", timezoneId="Asia/Tokyo")
    shows(served)
    browser.select("select[aria-label=Node]", "n3")
    shows(served[2:])
    browser.select("select[aria-label=Range]", "own")
    browser.fill("input[name=until]", "2020-01-01T09:00")
    browser.click("form.times button")
    browser.see("text=No matching requests")
    assert browser.evaluate("new URLSearchParams(location.search).get('until')") == "2020-01-01T00:00:00.000Z"
    browser.call("reload")
    assert browser.call("inputValue", "input[name=until]") == "2020-01-01T09:00"
    browser.select("select[aria-label=Range]", "1h")
    shows(served[2:])
    quiet(browser)


def test_providers_show_where_a_request_goes(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    sign_in(browser, balanced.url, trio.nodes[0].token, "providers")
    browser.see("tr[data-provider=demo]")
    browser.click("text=Where would a request go?")
    browser.fill("dialog input[name=model]", "demo/demo")
    browser.fill("dialog input[name=key]", "seen")
    browser.click("dialog button[type=submit]")
    browser.see("dialog >> text=No workflow applies")
    browser.goto(f"{balanced.url}/admin/dashboard/changes")
    browser.see("text=/create/i")
    browser.click('li:has-text("AuthKey") summary >> nth=0')
    browser.see("dl ins")
    quiet(browser)


@LOOKS
def test_accessible(browser: Browser, balanced: Balancer, trio: Cluster, width: int, dark: bool) -> None:
    sign_in(browser, balanced.url, trio.nodes[0].token, dark=dark, width=width, height=860)
    pages = {"requests": "[data-request]", "providers": "tr[data-provider]", "changes": "ol.cards li"}
    for page, there in pages.items():
        browser.goto(f"{balanced.url}/admin/dashboard/{page}")
        browser.see(there)
        look(browser, f"{page}-{'dark' if dark else 'light'}-{width}")
    quiet(browser)


def test_a_node_that_does_not_answer_is_named(browser: Browser, own: Cluster) -> None:
    def failed_for_both() -> bool:
        lists = [own.rest(node, "GET", "cluster/nodes").json()["nodes"] for node in own.nodes[:2]]
        return all(rows[2]["status"] == "failed" for rows in lists)

    def status_of_second() -> str:
        return str(own.rest(own.nodes[0], "GET", "cluster/nodes").json()["nodes"][1]["status"])

    own.nodes[2].kill("controlplane")
    balancer = balancer_of(own.nodes[:2])
    try:
        sign_in(browser, balancer.url, own.nodes[0].token, "overview?refresh=5")
        browser.see("text=Get your first response")  # The other nodes have served nothing, which hides the figures.
        browser.see("text=/(Without|No response from) n3/")
        browser.goto(f"{balancer.url}/admin/dashboard/backups")
        browser.see("text=the backups of n3 could not be listed")
        browser.goto(f"{balancer.url}/admin/dashboard/cluster?refresh=2")
        browser.see("tr[data-node=n3] >> text=Failed", 30)
        until(failed_for_both, "either node can remove n3", 30)
        browser.click("tr[data-node=n3] button.link")
        browser.click("dialog >> text=Remove…")
        browser.fill("dialog input", "n3")
        browser.click("dialog button[type=submit]")
        browser.see("text=n3 is no longer a member")

        # A node that is shut down leaves the cluster, and its backups are still on its disk.
        for node in own.nodes[:2]:
            node.ctl("backup", "create", "nightly")
        browser.goto(f"{balancer.url}/admin/dashboard/backups")
        for name in ("n1", "n2"):
            browser.see(f"li[data-backup=nightly] >> text=On {name}")
        shut_down(own.nodes[1])
        until(lambda: status_of_second() == "left", status_of_second, 60)
        browser.goto(f"{balancer.url}/admin/dashboard/backups")
        browser.see("text=/the backups of n2.* could not be listed/")
        assert browser.count("li[data-backup]") == 1
    finally:
        balancer.stop()
