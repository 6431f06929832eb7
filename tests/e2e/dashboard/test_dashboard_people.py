"""In a company of 8 teams, 40 people and 60 keys, each role does its task in at most five clicks."""

import hashlib
import json
import time
from typing import Any

import pytest
from support.browser import Browser, why_none
from support.node import Node, until
from usage.test_spend import SINCE, apply, call

from dashboard.test_dashboard import look, quiet, sign_in
from dashboard.test_dashboard_first_run import look_everywhere
from dashboard.test_dashboard_usage import saved

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

TEAMS = "eng sales support data legal design ops finance".split()
PEOPLE = [(f"{name}.{team}@example.com", team) for team in TEAMS for name in ("ann", "bob", "cem", "dora", "eli")]
ANN, BOB, CEM = (name for name, _ in PEOPLE[:3])
MARKUP = "<img src=x> =1+1"
SUBMIT = "dialog button[type=submit]"
UNDECIDED = ("demo", "demo-anthropic")  # Their requests without a price are unpriced.


def secret_of(key: str) -> str:
    return f"sk-secret-of-{key}-0123456789"


def key_document(name: str, team: str, **spec: Any) -> tuple[str, str, dict[str, Any]]:
    digest = hashlib.sha256(secret_of(name).encode()).hexdigest()
    return "AuthKey", name, {"name": name, "user_path": f"/{team}", "sha256": digest, **spec}


@pytest.fixture(scope="module")
def company(shared: Node) -> Node:
    """A request costs a dollar. Ann has spent 3 with three keys, and Bob all of his 12."""
    budgets = {"budget_usd": 50, "person_budget_usd": 12}
    apply(
        shared,
        ("Pricing", f"demo/demo@{SINCE}", {"per_request": 1}),
        ("Workflow", "/#/eng", {"features": {"audit": True}}),
        *[("Team", f"/{team}", budgets | {"display_name": MARKUP if team == "ops" else ""}) for team in TEAMS],
        *[key_document(f"laptop-{i}", team, owner=name) for i, (name, team) in enumerate(PEOPLE)],
        *[key_document(f"script-{i}", team, owner=name) for i, (name, team) in enumerate(PEOPLE[:11])],
        *[key_document(f"{team}-bot", f"{team}/bot") for team in TEAMS],
        key_document("chat-app", "eng", person_from_body=True),
    )
    keys = [*(f"laptop-{i}" for i in range(40)), *["laptop-1"] * 11, *["laptop-2"] * 9, "sales-bot"]
    assert {shared.chat(secret_of(key)).status for key in keys} == {200}
    assert shared.chat(secret_of("laptop-1")).status == 429
    assert shared.chat(secret_of("laptop-2"), "demo/demo-tool").status == 200
    assert shared.chat(secret_of("chat-app"), user=ANN).status == 200
    # Requests that two loops log in one batch can change places, and the next one must be the newest.
    until(lambda: call(shared, "GET", "usage/summary")["total"]["requests"] == len(keys) + 3, "these are logged")
    messages = [{"role": "system", "content": "Be careful. " * 3000}, {"role": "user", "content": f"Ship it {MARKUP}"}]
    assert shared.chat(secret_of("script-0"), messages=messages).status == 200
    until(lambda: call(shared, "GET", "usage/summary")["total"]["requests"] == len(keys) + 4, "all are counted")
    return shared


class Task:
    """Signs in at the start page, and counts the clicks."""

    def __init__(self, browser: Browser, node: Node, token: str = "") -> None:
        self.browser = sign_in(browser, f"http://{node.host}:7949", token or node.token, "")
        self.clicks = 0

    def click(self, *selectors: str) -> None:
        for selector in selectors:
            self.clicks += 1
            assert self.clicks <= 5
            self.browser.click(selector)


def test_finance_exports_a_month_in_which_nothing_unpriced_looks_free(browser: Browser, company: Node) -> None:
    Task(browser, company).click("nav >> text=Teams", "[aria-label='Paths below /eng']")
    browser.see(f"[data-team='/eng/{ANN}'] td:text-is('$3.00')")
    assert MARKUP in browser.text("[data-team='/ops']") and browser.count("main img") == 0
    assert browser.text(".tile:has(dt:text-is('People')) .tile-value") == "40"
    look_everywhere(browser, "teams")

    file, rows = saved(browser, "usage")
    assert file == time.strftime("aurora-usage-%Y-%m.csv", time.gmtime())
    costs = {(row["team"], row["person"], row["model"]): row["cost_usd"] for row in rows}
    assert (float(costs["/eng", ANN, "demo"]), float(costs["/sales", "", "demo"])) == (3, 1)
    assert costs["/eng", CEM, "demo-tool"] == ""
    quiet(browser)


def test_a_team_lead_sees_who_is_over_budget_and_the_forecast(browser: Browser, company: Node) -> None:
    token = call(company, "POST", "admin-tokens?wait=all", {"name": "lead", "role": "team", "user_path": "/eng"})
    task = Task(browser, company, token["value"])
    browser.see(f".attention li:has-text('Over budget'):has-text('{BOB}')")
    browser.see(f".attention li:has-text('Near the limit'):has-text('{CEM}')")
    # Early in a month there is no forecast, and late in it the budget lasts.
    budget = call(company, "GET", "usage/teams?user_path=/eng")["parent"]["budget"]
    browser.see(".tile:has-text('Budget now')")
    assert ("The budget runs out" in browser.text(".tiles")) == bool(budget["exhausted_at"])
    look_everywhere(browser, "team-lead")

    task.click("nav >> text=Budgets and limits")
    browser.see("[data-limit='/eng/* micro_usd month'] >> text=1 over budget")
    look_everywhere(browser, "budgets")
    task.click(f"text={BOB}")
    browser.see(".tile:has-text('$12.00 of $12.00')")
    browser.see("[data-request] .badge:has-text('429')")
    task.click("nav >> text=People")
    browser.see("[data-person]")
    assert browser.count("[data-person]") == 5
    quiet(browser)


def test_security_reads_what_a_person_sent_and_only_that_is_audited(browser: Browser, company: Node) -> None:
    def reads() -> int:
        return sum(entry["action"] == "read_prompt" for entry in call(company, "GET", "audit/log")["entries"])

    task = Task(browser, company)
    task.click("nav >> text=People")
    browser.see("[data-person]")
    look_everywhere(browser, "people")
    task.click(f"[data-person='{ANN}'] a")
    browser.see("[data-key=chat-app]")
    browser.see("[data-request]")
    look_everywhere(browser, "person")
    task.click("[data-request] button")
    browser.see("text=Read the conversation")
    assert reads() == 0

    task.click("text=Read the conversation")
    assert browser.text("[aria-label=Prompt] .user .said") == f"Ship it {MARKUP}"
    assert "Be careful" not in browser.text("[aria-label=Prompt]") and browser.count("dialog img") == 0
    look_everywhere(browser, "conversation")
    assert reads() == 1
    quiet(browser)


def test_security_blocks_a_person_and_lifts_the_block(browser: Browser, company: Node) -> None:
    def statuses() -> list[int]:
        own = [company.models(secret_of(key)).status for key in ("laptop-0", "script-0")]
        return [*own, company.chat(secret_of("chat-app"), user=ANN).status]

    task = Task(browser, company)
    task.click("nav >> text=People", f"[data-person='{ANN}'] a", "text=Block…")
    browser.fill("dialog input", MARKUP)
    task.click(SUBMIT)
    browser.see("[aria-label=Ended]:has-text('laptop-0'):has-text('script-0')")
    browser.see("[aria-label='Left alone']:has-text('chat-app')")
    assert set(statuses()) <= {401, 403}
    look_everywhere(browser, "blocked")
    task.click("text=Done")
    assert MARKUP in browser.text(".notice:has-text('Blocked everywhere')")

    browser.click("text=Unblock…")
    browser.click(SUBMIT)
    browser.see(".toast >> text=Lifted the block")
    assert [status == 200 for status in statuses()] == [False, False, True]
    quiet(browser)


def test_an_administrator_creates_a_team_and_a_key_and_corrects_a_typo(browser: Browser, company: Node) -> None:
    task = Task(browser, company)
    task.click("nav >> text=Teams", "text=Add a team…")
    for name, text in {"path": "/sales/emea", "budget_usd": "30", "person_budget_usd": "5"}.items():
        browser.fill(f"dialog [name={name}]", text)
    look_everywhere(browser, "new-team")
    task.click(SUBMIT)
    browser.see(".toast >> text=Saved")
    assert call(company, "GET", "budgets/path:%2Fsales%2Femea@month")["limit_usd"] == 30

    task = Task(browser, company)
    task.click("nav >> text=API keys", "text=Create key")
    browser.fill("dialog [name=name]", "crm")
    for name, typed, offered in (("user_path", "/sales/", "/sales/emea"), ("owner", "eli.sa", "eli.sales@example.com")):
        browser.fill(f"dialog [name={name}]", typed)
        browser.call("waitForSelector", f"dialog option[value='{offered}']", {"state": "attached"})
        browser.fill(f"dialog [name={name}]", offered)
    browser.fill("dialog [name=user_path]", "/slaes")
    browser.see("dialog [role=status]:has-text('/slaes is not a known team')")
    look_everywhere(browser, "new-key")
    task.click(SUBMIT)
    browser.see("dialog >> text=write /sales,")
    browser.fill("dialog [name=user_path]", "/sales")
    task.click(SUBMIT, "text=Done")
    browser.see("[data-key=crm] >> text=eli.sales@example.com")
    look(browser, "keys-with-owners")
    quiet(browser, "400")


def test_a_logged_conversation_of_each_protocol_is_readable(browser: Browser, company: Node) -> None:
    said, reply, tool = [{"text": "asked"}], [{"text": "replied"}], {"name": "ls"}
    logged = [
        (
            {
                "messages": [
                    {"role": "assistant", "tool_calls": [{"function": tool}]},
                    {"role": "user", "content": "asked"},
                ]
            },
            {"choices": [{"message": {"content": "replied"}}]},
        ),
        (
            {"system": said, "messages": [{"role": "user", "content": [tool | {"type": "tool_use"}, *said]}]},
            {"role": "assistant", "content": reply},
        ),
        ({"input": [tool | {"type": "function_call"}, {"content": said}]}, {"output": [{"content": reply}]}),
        ({"contents": [{"parts": [{"functionCall": tool}, *said]}]}, {"candidates": [{"content": {"parts": reply}}]}),
        ({"messages": [{"content": [{"toolUse": tool}, *said]}]}, {"output": {"message": {"content": reply}}}),
    ]
    served = call(company, "GET", "usage/log")["entries"][0]
    sign_in(browser, f"http://{company.host}:7949", company.token, "requests")
    for request, response in logged:
        texts = {"request_text": json.dumps(request), "answer_text": json.dumps(response)}
        browser.send(fulfil={"url": "**/explain", "json": {"served": served, "has_texts": True, **texts}})
        browser.click("[data-request] button")
        browser.click("text=Read the conversation")
        browser.see("[aria-label=Prompt]:has-text('Tool call ls') .user div.said:text-is('asked')")
        assert browser.text("[aria-label=Response] .said") == "replied"
        browser.press("Escape")
    quiet(browser)


def test_the_playground_compares_three_models_and_renders_no_html(browser: Browser, company: Node) -> None:
    text = "## Plan\n\n1. **Read** `a<b`\n2. [Docs](https://example.com/)\n\n| a | b |\n|---|---|\n| 1 | 2 |\n\n"
    text += "- [x] done\n- [ ] open\n\n<div>one</div>\n\n<script>two</script>\n\n"
    text += f"```\nx = 1\n```\n\n[run](javascript:void(0)) ![pixel](/pixel.png) {MARKUP}"
    sign_in(browser, f"http://{company.host}:7949", company.token, "playground?model=demo/demo")
    browser.fill("input[name=key]", secret_of("data-bot"))
    for name, model in (("model2", "demo-anthropic/demo"), ("model3", "demo/demo-fail-500")):
        browser.click("button:text-is('Compare')")
        browser.fill(f"input[name={name}]", model)
    browser.fill("textarea", text)
    browser.click("text=Send")

    for column, shown in enumerate(("$1.00", "unpriced", "No response"), 1):
        browser.see(f".turn.assistant:nth-child({column}):has-text('{shown}')")
    counts = {tag: browser.count(f".markdown {tag}") for tag in ("ol strong", "table", "pre", "a", "img")}
    assert counts == {"ol strong": 2, "table": 2, "pre": 2, "a": 2, "img": 0}
    assert MARKUP in browser.text(".markdown") and browser.text(".markdown code") == "a<b"
    assert browser.text(".markdown ul").splitlines() == ["☑ done", "☐ open"]
    assert {"<div>one</div>", "<script>two</script>"} <= set(browser.text(".markdown").splitlines())
    look_everywhere(browser, "compare")
    quiet(browser, "500.*/playground")
