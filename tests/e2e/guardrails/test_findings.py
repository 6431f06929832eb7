"""What a monitor finds on three nodes is in the reports, the metrics and the dashboard, without the values."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from dashboard.test_dashboard import act, look, quiet, sign_in
from dashboard.test_dashboard_fields import named, save, unfold
from support.browser import Browser, why_none
from support.cluster import Cluster
from support.elastic import new_key
from support.node import Node, until
from support.released import admin

needs_browser = pytest.mark.skipif(bool(why_none()), reason=why_none())
MAIL = "ann@acme.io"
FOUND = {"guardrail": "data", "rule": "email", "effect": "redacted", "monitored": True, "position": "messages[0]"}


@pytest.fixture(scope="module")
def watched(trio: Cluster) -> Node:
    first: Node = trio.nodes[0]
    first.ctl("guardrails", "set", "data", "--type", "sensitive_data", "--action", "monitor", "--wait", "all")
    ann = new_key(first, "ann", "--user-path", "/eng/ann")[1]
    for node in trio.nodes:
        assert MAIL.encode() in node.chat(ann, text=MAIL).body
    first.chat(ann)
    first.chat(new_key(first, "bob", "--user-path", "/ads/bob")[1], text=f"{MAIL} pays with 4539 1488 0343 6467")
    until(lambda: len(admin(first, "GET", "usage/log")["entries"]) == 5, "the requests are logged")
    return first


@pytest.fixture(scope="module")
def team_token(watched: Node) -> str:
    return str(admin(watched, "POST", "admin-tokens", {"name": "eng", "role": "team", "user_path": "/eng"})["value"])


def counts(report: Any) -> list[tuple[str, str, int]]:
    return [(group["rule"], group["user_path"], group["requests"]) for group in report["findings"]]


def test_the_report_counts_the_requests_of_all_nodes(watched: Node) -> None:
    report = json.loads(watched.ctl("guardrails", "findings").stdout)
    assert counts(report) == [("email", "/eng", 3), ("credit_card", "/ads", 1), ("email", "/ads", 1)]
    assert [(total["guardrail"], total["requests"]) for total in report["guardrails"]] == [("data", 4)]
    assert counts(admin(watched, "GET", "usage/findings?group_by=rule&rule=email")) == [("email", "", 4)]
    for query in ("effect=blocked", "guardrail=dat", "period=2020-01"):
        assert counts(admin(watched, "GET", f"usage/findings?{query}")) == []
    explained = watched.ctl("explain", report["findings"][0]["last_request_id"]).stdout
    assert json.loads(explained)["findings"] == [FOUND] and MAIL not in explained
    [entry] = json.loads(watched.ctl("requests", "list", "--rule", "credit_card").stdout)["entries"]
    assert (entry["guardrails"], entry["user_path"]) == ("monitored by data", "/ads/bob")
    metrics = watched.request(watched.dataplane_ops, "GET", "/metrics").body.decode()
    assert (
        'aurora_guardrail_findings_total{guardrail="data",rule="email",effect="redacted",mode="monitor"} 2' in metrics
    )


def test_a_team_sees_only_its_own_findings(watched: Node, team_token: str) -> None:
    def get(query: str) -> Any:
        headers = {"authorization": f"Bearer {team_token}"}
        return watched.request(watched.rest, "GET", f"/admin/api/v1/usage/findings?{query}", None, headers)

    assert counts(get("").json()) == [("email", "/eng/ann", 3)]
    assert get("").json()["guardrails"][0]["requests"] == 3
    assert [get(query).status for query in ("user_path=/ads", "effect=block", "group_by=day")] == [403, 400, 400]


def test_a_trial_names_the_rule_and_the_position(watched: Node, tmp_path: Path) -> None:
    body = tmp_path / "body.json"
    body.write_text(json.dumps({"model": "demo/demo", "messages": [{"role": "user", "content": MAIL}]}))
    for command in (("workflows", "test"), ("explain", "--as", "ann")):
        shown = watched.ctl(*command, "-f", str(body)).stdout
        assert (json.loads(shown)["guardrails"], json.loads(shown)["findings"]) == (["data"], [FOUND])
        assert MAIL not in shown


@needs_browser
def test_the_dashboard_leads_from_findings_to_requests_and_enforces(
    watched: Node, browser: Browser, team_token: str
) -> None:
    url = f"http://{watched.host}:7949"
    sign_in(browser, url, team_token, "requests", width=390)
    browser.click("text=Guardrail findings")
    browser.see('[data-finding="email /eng/ann"]')
    look(browser, "findings-team")
    quiet(browser)

    sign_in(browser, url, watched.token, "policy?kind=guardrails")
    browser.click("main >> text='Findings'")
    browser.see("[data-monitor=data] >> text=4 requests would be redacted")
    look(browser, "findings")
    browser.click('[data-finding="email /eng"] a')
    until(lambda: browser.count("[data-request]") == 3, "the requests with that finding")
    browser.click("[data-request] button")
    browser.see("text=data: email in messages[0] would be redacted")
    look(browser, "findings-request")
    browser.goto(f"{url}/admin/dashboard/findings")
    browser.click("text=Enforce…")
    browser.select(named("action"), "withhold")
    look(browser, "findings-enforce")
    browser.click("dialog button[type=submit]")
    browser.click("text=Change it anyway")  # The plan counts the requests that the monitor has flagged.
    browser.gone("[data-monitor]")
    assert admin(watched, "GET", "guardrails/data")["action"] == "withhold"
    watched.ctl("guardrails", "set", "data", "--action", "monitor", "--wait", "all")
    quiet(browser)


@needs_browser
def test_a_renamed_header_does_not_inherit_a_removed_secret(watched: Node, browser: Browser) -> None:
    config = {"url": "http://127.0.0.1:9", "headers": [{"name": "A", "value": "one"}, {"name": "B", "value": "two"}]}
    admin(watched, "PUT", "guardrails/hook", {"type": "webhook", "enabled": False, "config": config})
    sign_in(browser, f"http://{watched.host}:7949", watched.token, "policy?kind=guardrails", height=1200)
    browser.click("main button.primary")
    assert browser.evaluate("document.querySelector('dialog [name=type]').value") == "sensitive_data"
    look(browser, "guardrail-new")
    browser.press("Escape")
    act(browser, "[data-entity=hook]", "Edit…")
    browser.see("dialog form")
    unfold(browser)
    browser.click('[aria-label="Remove header 1"]')
    browser.fill(named("config.headers[0].name"), "A")
    for button in ("dialog button[type=submit]", "text=Edit as JSON"):
        browser.click(button)
        browser.see("text=Header 1 has a new name")
    browser.fill(named("config.headers[0].value"), "three")
    save(browser)
    assert [header["name"] for header in admin(watched, "GET", "guardrails/hook")["config"]["headers"]] == ["A"]
