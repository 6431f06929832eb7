"""What developers see of sign-in: both clients, the page /key and Claude Code's budget; and sign-out."""

from datetime import datetime

import pytest
from support.billed_cluster import admin, new_key
from support.browser import why_none
from support.node import request, until

from developer.machine import BOTH, Machine, finish, shown
from developer.team import approve, billed, personal_key, running_team

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())
UNIFIED = "anthropic-ratelimit-unified-"


@pytest.fixture(scope="module")
def team(tmp_path_factory):
    with running_team(tmp_path_factory.mktemp("team")) as running:
        yield running


@pytest.mark.parametrize("kind", BOTH)
def test_a_client_signs_in_refreshes_and_signs_out(team, browser, tmp_path, kind):
    machine = Machine(kind, tmp_path)
    login = machine.start("login", team.url, "--browser")
    browser.open()
    browser.goto(shown(login))
    approve(browser, "alice", ":text('go back to the terminal')")
    finish(login)
    first = machine.token()
    machine.age(expired=True)
    second = machine.token()
    assert first != second and team.node.chat(second).status == 200
    machine.run("logout")
    until(lambda: all(node.models(second).status == 401 for node in team.nodes), "the end of the session")


def test_the_page_signs_in_and_gives_a_personal_key(team, browser):
    key = personal_key(team.url, browser, "bob")
    browser.see("section[aria-label=Budgets]:has-text('$200.00')")
    assert "Signed in as bob@example.com" in browser.text() and f"aurora login {team.url}" in browser.text()
    assert browser.evaluate("[location.search, sessionStorage.length, localStorage.length]") == ["", 0, 0]
    assert browser.send(axe=True) == []
    assert team.node.chat(key).status == 200
    until(lambda: billed(team, "bob"), "the person's usage")


def test_the_page_redeems_no_code_that_it_has_not_requested(team, browser):
    browser.open()
    browser.goto(f"{team.url}/key?code=of-another&state=x&iss={team.url}")
    browser.see("[role=alert]:has-text('not started in this tab')")
    assert not [one for one in team.balancer.relayed if b"of-another" in one.body]


def test_claude_code_is_shown_the_fullest_budget(team):
    node = team.node
    admin(node, "PUT", "model-pricing/demo-anthropic%2F", {"per_request": 4})
    node.ctl("budgets", "set", "/shown", "--usd", "100")
    node.ctl("budgets", "set", "/shown", "--usd", "10", "--period", "day")
    headers = {"authorization": f"Bearer {new_key(node, '/shown')}"}

    def ask(model="demo"):
        body = {"model": f"demo-anthropic/{model}", "max_tokens": 9, "messages": [{"role": "user", "content": "hi"}]}
        response = request(node.proxy, "POST", "/v1/messages", body, headers)
        return {name.removeprefix(UNIFIED): value for name, value in response.headers.items() if UNIFIED in name}

    def read_usage(cents):
        usage = request(node.proxy, "GET", "/api/oauth/usage", headers=headers).json()
        return usage["extra_usage"]["used_credits"] == cents and usage

    assert ask("demo-fail-500") == {}
    until(lambda: read_usage(0), "the return of the failed request's reservation")
    first, second = until(ask, "a response"), until(ask, "a response")
    assert (first["status"], first["overage-utilization"], first["representative-claim"]) == (
        "allowed",
        "0.40",
        "overage",
    )
    assert (second["status"], second["overage-surpassed-threshold"]) == ("allowed_warning", "0.75")
    usage = until(lambda: read_usage(800), "the cost of both")
    assert [usage["extra_usage"][name] for name in ("monthly_limit", "used_credits", "utilization")] == [1000, 800, 80]
    assert [(row["group"], row["is_active"]) for row in usage["limits"]] == [("daily", True), ("monthly", False)]
    assert datetime.fromisoformat(usage["limits"][0]["resets_at"]).timestamp() == int(second["overage-reset"])
    until(lambda: ask().get("status") == "rejected", "a spent budget")
    assert ask()["overage-period"] == "daily" and "representative-claim" not in ask()


def test_an_error_after_the_providers_success_does_not_show_the_budget(team):
    node = team.node
    node.ctl("budgets", "set", "/blocked", "--usd", "1000")
    guardrail = {"type": "regex_block", "direction": "output", "user_path": "/blocked"}
    admin(node, "PUT", "guardrails/veto", guardrail | {"config": {"patterns": ["veto"]}})
    headers = {"authorization": f"Bearer {new_key(node, '/blocked')}"}

    def ask(text):
        body = {"model": "demo-anthropic/demo", "max_tokens": 9, "messages": [{"role": "user", "content": text}]}
        response = request(node.proxy, "POST", "/v1/messages", body, headers)
        return response.status, UNIFIED + "status" in response.headers

    until(lambda: ask("hi") == (200, True), "the budget")
    assert ask("veto") == (400, False)


def test_telemetry_is_accepted_only_with_sign_in(team, shared):
    for node, status in ((team.node, 200), (shared, 404)):
        headers = {"authorization": f"Bearer {new_key(node, '/plain')}"}
        for path in ("/v1/metrics", "/v1/logs", "/v1/traces"):
            assert request(node.proxy, "POST", path, {"data": "x" * 200_000}, headers).status == status
        usage = request(node.proxy, "GET", "/api/oauth/usage", headers=headers)
        assert usage.status == status and (status == 404 or usage.json() == {"limits": []})
        assert request(node.proxy, "GET", "/managed/settings", headers=headers).status == 404


def test_the_dashboard_signs_a_person_out_and_names_an_unreached_node(team, browser):
    key = personal_key(team.url, browser, "dora")
    assert team.node.chat(key).status == 200
    until(lambda: "dora" in str(admin(team.node, "GET", "usage/teams?user_path=/eng")), "the person's row", 30)
    browser.goto(f"http://{team.node.host}:7949/admin/dashboard/teams?path=/eng")
    browser.fill("input[type=password]", team.node.token)
    browser.press("Enter")
    browser.click("[data-team='/eng/dora@example.com'] button[aria-haspopup]")
    browser.click("text=Sign out…")
    team.nodes[2].kill("controlplane")
    try:
        browser.click("dialog button:text-is('Sign out')")
        browser.see("[aria-label='Status of each node'] li:has-text('n3'):not(:has-text('Enforced'))", 40)
        assert team.nodes[1].models(key).json()["error"]["code"] == "signed_out"
    finally:
        team.nodes[2].spawn("controlplane")
