"""Every kind of policy is written, changed and deleted in the browser, and in force on all three nodes."""

from __future__ import annotations

import json
import time
from typing import Any

import pytest
from limits.test_budgets import await_spent, spend
from limits.test_spending import served
from support import usage_rows
from support.browser import Balancer, Browser, why_none
from support.cluster import Cluster
from support.mcp_peers import MODERN, Client
from support.node import Node, until
from support.released import admin

from dashboard.test_dashboard import act, look, quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

KINDS: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {
    # what is added, and what is then changed
    "providers": (
        {
            "name": "shown",
            "type": "openai",
            "base_url": "http://127.0.0.1:1/v1",
            "credentials": [{"api_key": "sk-shown"}],
        },
        {"enabled": False},
    ),
    "aliases": ({"name": "shown", "targets": [{"model": "demo/demo"}]}, {"strategy": "cost"}),
    "models": ({"provider": "demo", "id": "shown"}, {"display_name": "Shown"}),
    "model-overrides": ({"selector": "demo/shown", "enabled": True}, {"enabled": False}),
    "guardrails": (
        {"name": "shown", "type": "regex_block", "user_path": "/shown", "config": {"patterns": ["x"]}},
        {"order": 3},
    ),
    "capacities": ({"name": "shown", "models": ["demo/*"]}, {"requests_per_minute": 6000}),
    "mcp-servers": ({"name": "shown", "url": "http://127.0.0.1:1/mcp"}, {"enabled": False}),
    "rate-limits": ({"scope": "path:/shown", "requests_per_minute": 5}, {"requests_per_minute": 7}),
    "budgets": ({"scope": "path:/shown", "period": "month", "limit_usd": 5}, {"limit_usd": 7}),
    "model-budgets": ({"scope": "path:/shown", "name": "m", "models": ["demo/*"], "limit_usd": 5}, {"limit_usd": 7}),
    "credits": ({"scope": "path:/shown", "name": "c", "amount_usd": 5, "reason": "r"}, {"amount_usd": 7}),
    "session-caps": ({"scope": "path:/shown", "max_requests": 5}, {"limit_usd": 7}),
}


def add(browser: Browser) -> None:
    browser.click("text=/^Add an? .+…/")
    browser.see("dialog label")
    look(browser, "policy-form")
    browser.click("text=Edit as JSON")


def edit(browser: Browser, name: str) -> None:
    act(browser, f"tbody tr:has-text('{name}')", "Edit…")
    browser.click("text=Edit as JSON")


def save(browser: Browser, entity: dict[str, Any]) -> None:
    browser.fill("dialog textarea", json.dumps(entity, indent=2))
    browser.click("dialog button[type=submit]")
    browser.gone("dialog")
    browser.see(".toast >> text=Enforced on 3 of 3 nodes")


@pytest.mark.parametrize("kind", KINDS)
def test_a_kind_is_added_changed_and_deleted(browser: Browser, balanced: Balancer, trio: Cluster, kind: str) -> None:
    entity, change = KINDS[kind]
    sign_in(browser, balanced.url, trio.nodes[0].token, f"policy?kind={kind}")
    add(browser)
    save(browser, entity)
    edit(browser, "shown")
    shown = json.loads(browser.call("inputValue", "dialog textarea"))
    assert "sk-shown" not in json.dumps(shown)
    save(browser, shown | change)
    for node in trio.nodes:
        listed = trio.rest(node, "GET", kind).json()[kind.replace("-", "_")]
        [stored] = [one for one in listed if "shown" in json.dumps(one)]
        assert {name: stored[name] for name in change} == change
    look(browser, f"policy-{kind}")
    act(browser, "tbody tr:has-text('shown')", "Delete…")
    browser.click("dialog button[type=submit]")
    browser.see(".toast >> text=Deleted")
    browser.gone("tbody tr:has-text('shown')")
    quiet(browser)


def test_what_the_settings_file_describes_is_marked_and_an_edit_says_so(
    browser: Browser, balanced: Balancer, trio: Cluster
) -> None:
    def apply(name: str, owner: str) -> None:
        document = {"kind": "Alias", "name": name, "spec": {"targets": [{"model": "demo/demo"}]}}
        admin(trio.nodes[0], "POST", "apply?wait=all&timeout_ms=30000", {"documents": [document], "owner": owner})

    apply("of-the-file", "settings-file")
    apply("of-others", "others")
    sign_in(browser, balanced.url, trio.nodes[0].token, "policy?kind=aliases")
    browser.see("[data-entity=of-the-file] >> text='In file'")
    assert browser.count("[data-entity=of-others]") == 1 and browser.count("[data-entity=of-others] .chip") == 0
    act(browser, "[data-entity=of-the-file]", "Edit…")
    browser.see("dialog >> text=The settings file describes this")
    look(browser, "in-file")
    quiet(browser)


def test_a_delete_names_dependents(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    def put(path: str, entity: dict[str, Any]) -> None:
        assert trio.rest(trio.nodes[0], "PUT", f"{path}?wait=all&timeout_ms=30000", entity).status in (200, 201)

    put("aliases/contested", {"targets": [{"model": "demo/demo"}]})
    put("model-overrides/contested", {"enabled": True})
    sign_in(browser, balanced.url, trio.nodes[0].token, "policy?kind=aliases")
    act(browser, "tbody tr:has-text('contested')", "Delete…")
    browser.see("dialog li:has-text('ModelOverride contested')")
    for path in ("model-overrides/contested", "aliases/contested"):
        assert trio.rest(trio.nodes[0], "DELETE", f"{path}?wait=all&timeout_ms=30000").status == 200
    quiet(browser)


def test_a_team_with_a_key_is_deleted_only_if_the_key_stops(
    browser: Browser, balanced: Balancer, trio: Cluster
) -> None:
    node = trio.nodes[0]
    admin(node, "PUT", "teams/closing?wait=all", {})
    key = admin(node, "POST", "auth-keys?wait=all", {"name": "last", "user_path": "/closing"})["id"]
    sign_in(browser, balanced.url, node.token, "policy?kind=teams")
    act(browser, "tbody tr:has-text('closing')", "Delete…")
    browser.click("dialog button[type=submit]")
    browser.see("dialog >> text=has 1 working key (last)")
    browser.click("dialog >> text=Disable its keys")
    browser.click("dialog button[type=submit]")
    until(lambda: not admin(node, "GET", f"auth-keys/{key}")["enabled"], "the key is disabled", 30)
    quiet(browser, "409")


def test_a_workflow_warns_and_a_mistake_is_named(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    sign_in(browser, balanced.url, trio.nodes[0].token, "policy?kind=workflows", dark=True, width=390, height=800)
    add(browser)
    browser.fill("dialog textarea", "{")
    browser.click("dialog button[type=submit]")
    browser.see("text=This is not JSON")
    browser.fill("dialog textarea", '{"user_paht": "/shown"}')
    browser.click("dialog button[type=submit]")
    browser.see("text=did you mean user_path?")
    look(browser, "policy-mistake")
    save(browser, {"user_path": "/shown", "features": {"guardrails": True}, "guardrails": [{"ref": "gone", "step": 1}]})
    browser.see('text=no guardrail "gone" here')
    browser.see("tbody th >> text='/#/shown'")
    quiet(browser, "400")


def test_a_mistake_in_a_form_is_told_with_the_label_of_its_field(
    browser: Browser, balanced: Balancer, trio: Cluster
) -> None:
    sign_in(browser, balanced.url, trio.nodes[0].token, "policy?kind=providers")
    browser.click("text=/^Add a provider…/")
    browser.fill("dialog >> role=textbox[name='Name']", "formed")
    browser.fill("dialog >> role=textbox[name='Base URL']", "127.0.0.1:9400")
    browser.click("dialog button[type=submit]")
    browser.see("text=Base URL: a base URL begins with")
    sign_in(browser, balanced.url, trio.nodes[0].token, "keys")
    browser.click("main >> text=Create key")
    browser.fill("dialog >> role=textbox[name='Name']", "formed")
    browser.fill("dialog >> role=combobox[name='Team or user']", "search")
    browser.click("dialog button[type=submit]")
    browser.see('text=Team or user: "search" is not a path')
    quiet(browser, "400")


def test_the_client_credential_replaces_the_key_in_the_form(
    browser: Browser, balanced: Balancer, trio: Cluster
) -> None:
    sign_in(browser, balanced.url, trio.nodes[0].token, "policy?kind=providers")
    browser.click("text=/^Add a provider…/")
    browser.fill("dialog >> role=textbox[name='Name']", "own")
    browser.fill("dialog >> role=textbox[name='Base URL']", f"http://{trio.nodes[0].host}:9400/v1")
    browser.fill("dialog input[type=password]", "typed-before")
    browser.select("dialog >> role=combobox[name='Client credential']", "true")
    browser.gone("dialog input[type=password]")
    browser.click("dialog button[type=submit]")
    browser.see(".toast >> text=Enforced on 3 of 3 nodes")
    stored = admin(trio.nodes[1], "GET", "providers/own")
    assert (stored["client_credential"], stored["credentials"]) == (True, [])
    admin(trio.nodes[0], "DELETE", "providers/own?wait=all")


def test_a_name_that_leads_nowhere_is_shown_until_it_is_mended(
    browser: Browser, balanced: Balancer, trio: Cluster
) -> None:
    sign_in(browser, balanced.url, trio.nodes[0].token, "policy?kind=aliases")
    add(browser)
    save(browser, {"name": "astray", "targets": [{"model": "dmeo/demo"}]})
    browser.see(".toast >> text=did you mean demo?")
    browser.see("text=Alias astray: targets[0].model: no provider")
    look(browser, "policy-astray")
    edit(browser, "astray")
    save(browser, {"name": "astray", "targets": [{"model": "demo/demo"}]})
    browser.gone("text=Alias astray: targets")
    quiet(browser)


def test_a_price_is_added(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    sign_in(browser, balanced.url, trio.nodes[0].token, "policy?kind=model-pricing")
    add(browser)
    save(browser, {"selector": "demo/shown", "input_per_mtok": 1.5, "output_per_mtok": 6})
    browser.see("tbody tr:has-text('demo/shown')")
    second = int(time.time())
    act(browser, "tbody tr:has-text('demo/shown')", "Edit…")
    browser.fill("dialog label:text-is('Output') + input", "7")
    until(lambda: int(time.time()) > second, "a later price may begin, at a whole second")
    browser.click("dialog >> text=Save")
    browser.gone("dialog")
    browser.see(".toast >> text=Enforced on 3 of 3 nodes")
    browser.see("tbody tr:has-text('demo/shown') td >> text='$7.00'")
    browser.fill("input[aria-label=Model]", "gpt-4o")
    browser.click("text=Look up")
    browser.see("li:has-text('openai/gpt-4o') >> text=/for a million tokens in/")
    look(browser, "policy-prices")
    quiet(browser)


def test_the_mcp_page_shows_health_tools_and_calls(browser: Browser, balanced: Balancer, trio: Cluster) -> None:
    node = trio.nodes[0]
    node.ctl("mcp-servers", "set", "demo", "--url", f"http://{node.host}:9400/mcp", "--wait", "all")
    node.ctl("mcp-servers", "set", "down", "--url", f"http://{node.host}:1/mcp", "--wait", "all")
    _, key = node.create_key("agent", "--tools", "demo/*")
    assert Client([node.proxy], key, MODERN).text("demo__echo") == "hi"
    until(lambda: all(b"mcp:demo" in trio.rest(one, "GET", "usage/log").body for one in trio.nodes), "its row", 30)
    sign_in(browser, balanced.url, node.token, "tools")
    browser.see("[data-server=demo] >> text=Working")
    browser.see("[data-server=down] >> text=cannot be reached")
    look(browser, "mcp-tools")
    act(browser, "[data-tool=demo__echo]", "Calls")
    browser.see("tbody >> text=mcp:demo/echo")
    quiet(browser)


def test_usage_is_plotted_against_the_quota_of_all_credentials(browser: Browser, node: Node) -> None:
    credentials = [{"api_key": "one"}, {"api_key": "two"}]
    provider = {"type": "openai", "base_url": f"http://{node.host}:9400/v1", "credentials": credentials}
    admin(node, "PUT", "providers/acme", provider | {"models": ["large", "small", "own"]})
    admin(node, "PUT", "capacities/own", {"models": ["acme/own"]})
    now = int(time.time()) // 60
    rows = [
        usage_rows.Row((now - ago) * 60_000_000 + 1000 + i, "k", "", "acme", model, 200, "success", 1, 900, 100, 1)
        for ago in range(40, 1, -1)
        for i, model in enumerate(["large"] * (ago % 13) + ["small"] * 3 + ["own"] * 2)
    ]
    usage_rows.write(f"{node.state}/traffic.db", "n1", rows)
    sign_in(browser, f"http://{node.host}:7949", node.token, "policy?kind=capacities")
    browser.click("text=Add a capacity…")
    for label, text in {
        "Name": "acme",
        "Models": "acme/*",
        "Requests per minute": "10",
        "Tokens per minute": "15000",
    }.items():
        browser.fill(f"dialog >> internal:label={json.dumps(label)}s", text)
    browser.click("dialog button[type=submit]")
    browser.see("figure:has-text('acme: requests per minute') >> text=/Peak: 75.* of 20/")
    browser.see("figure:has-text('acme: tokens per minute') >> text=/Peak: 50/")
    browser.see("figure:has-text('own: requests per minute') .legend >> text=acme/own")
    look(browser, "capacity")


def test_a_credit_a_model_budget_and_a_session_cap_from_forms_are_enforced(
    browser: Browser, balanced: Balancer, trio: Cluster
) -> None:
    node = trio.nodes[0]
    key = spend([node], "/formed", 0)
    for kind, fields in {
        "model-budgets": {"Name": "dear", "Models": "demo/demo", "US dollars": "100"},
        "credits": {"Name": "launch", "US dollars": "50", "Reason": "Load tests", "Model budget": "dear"},
        "session-caps": {"Requests": "2"},
    }.items():
        sign_in(browser, balanced.url, node.token, f"policy?kind={kind}")
        browser.click("text=/^Add an? .+…/")
        for label, text in {"User path": "/formed", **fields}.items():
            role = "spinbutton" if text.isdigit() else "combobox" if label in ("User path", "Models") else "textbox"
            browser.fill(f"dialog >> role={role}[name='{label}']", text)
        browser.click("dialog button[type=submit]")
        browser.see(".toast >> text=Enforced on 3 of 3 nodes")
    assert [served(node, key, session) for session in ("first", "second")] == [2, 2]
    await_spent(trio.nodes, "path:/formed@dear", 4)
    sign_in(browser, balanced.url, node.token, "limits")
    browser.see("tr:has-text('/formed (dear)'):has-text('$146'):has-text('credit')")
    look(browser, "limits-credit")
    sign_in(browser, balanced.url, node.token, "requests")
    browser.click("text=By session")
    browser.see("[data-session=first]:has-text('$2.00')")
    look(browser, "requests-sessions")
    browser.click("[data-session=first] button")
    until(lambda: browser.count("[data-request]") == 8, "the requests of one session")
    quiet(browser)
