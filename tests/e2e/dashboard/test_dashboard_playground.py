"""The playground, the limits and the trial of guardrails, as a user sees them."""

from __future__ import annotations

import json

import pytest
from support.browser import Browser, why_none
from support.node import Node, until
from support.released import admin as call

from dashboard.test_dashboard import look, quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())


@pytest.fixture(scope="module")
def secret(shared: Node) -> str:
    made = json.loads(shared.ctl("keys", "create", "--name", "player", "--user-path", "/play", "--rpm", "100").stdout)
    admin = {"authorization": f"Bearer {shared.token}"}
    spec = {"limit_usd": 5}
    assert shared.request(shared.rest, "PUT", "/admin/api/v1/budgets/path:%2Fplay@month", spec, admin).status < 300
    rail = {"type": "regex_block", "user_path": "/play", "direction": "input", "config": {"patterns": ["project-x"]}}
    assert shared.request(shared.rest, "PUT", "/admin/api/v1/guardrails/no-x", rail, admin).status < 300
    pii = {"type": "pii_redact", "user_path": "/play", "direction": "input", "config": {"entities": ["email"]}}
    assert shared.request(shared.rest, "PUT", "/admin/api/v1/guardrails/no-mail", pii, admin).status < 300
    return str(made["value"])


def ask(browser: Browser, node: Node, key: str) -> None:
    """Fills the form."""
    sign_in(browser, f"http://{node.host}:7949", node.token, "playground?model=demo/demo")
    browser.fill("input[name=key]", key)
    browser.fill("textarea", "good morning")


def test_a_conversation_streams_and_leads_to_its_request(browser: Browser, shared: Node, secret: str) -> None:
    sign_in(browser, f"http://{shared.host}:7949", shared.token, "playground")
    browser.fill("input[name=key]", secret)
    browser.fill("input[name=model]", "demo/demo")
    browser.fill("textarea", "good morning")
    browser.fill("input[name=temperature]", "0.5")
    sample = browser.text("[aria-label=Code] pre")
    assert json.loads(sample.split("-d '")[1].rstrip("'"))["temperature"] == 0.5 and secret not in sample
    browser.click("text=Send")
    browser.see(".turn.assistant >> text=good morning")
    browser.see("text=First token after")
    browser.fill("textarea", "project-x")
    browser.click("text=Send")
    browser.see("[role=alert] >> text=no-x")
    look(browser, "playground")
    until(lambda: secret not in browser.call("evaluate", "document.cookie"), "no cookie has the key")
    browser.click("text=How it was served")
    browser.see("dialog >> text=player")
    browser.goto(f"http://{shared.host}:7949/admin/dashboard/playground")
    assert browser.call("inputValue", "input[name=key]") == secret
    quiet(browser, "400")


@pytest.mark.parametrize(
    ("delta", "reason", "shown"),
    [
        ({"refusal": "I cannot <b>help</b>."}, "stop", ["The model refused. I cannot <b>help</b>."]),
        ({"reasoning_content": "Let me think"}, "length", ["Let me think", "only reasoning", "the limit of tokens"]),
        ({}, "content_filter", ["returned no text", "content filter"]),
        ({"tool_calls": [{"function": {"name": "ls", "arguments": "{}"}}]}, "tool_calls", ["ls {}", "called a tool"]),
    ],
)
def test_a_response_without_text_shows_what_came_and_why_it_ended(
    browser: Browser, shared: Node, secret: str, delta: dict, reason: str, shown: list[str]
) -> None:
    chunks = [{"choices": [{"delta": delta}]}, {"choices": [{"delta": {}, "finish_reason": reason}]}]
    body = "".join(f"data: {data}\n\n" for data in [*map(json.dumps, chunks), "[DONE]"])
    ask(browser, shared, secret)
    browser.send(fulfil={"url": "**/api/v1/playground", "status": 200, "body": body})
    browser.click("text=Send")
    browser.see(".turn.assistant .card-facts")
    assert [text for text in shown if text not in browser.text(".turn.assistant")] == []
    assert browser.call("inputValue", "textarea") == ""
    quiet(browser)


def test_what_is_not_a_key_is_named_and_not_stored(browser: Browser, shared: Node, secret: str) -> None:
    shortened = call(shared, "POST", "auth-keys/find", {"secret": secret})["auth_key"]["redacted_value"]
    ask(browser, shared, secret)
    for typed, error in ((shortened, "the shortened form"), ("sk_aur_é", "visible ASCII"), (shared.token, "key")):
        browser.fill("input[name=key]", typed)
        browser.click("text=Send")
        browser.see(f".turn [role=alert]:has-text('{error}')")
    browser.see("text=Why it failed")
    assert browser.evaluate("sessionStorage.length") == 0
    quiet(browser, "401")


def test_what_is_left_is_shown(browser: Browser, shared: Node, secret: str) -> None:
    assert shared.chat(secret).status == 200
    browser.goto(f"http://{shared.host}:7949/admin/dashboard/limits")
    browser.see("tr[data-limit='/play micro_usd month']")
    browser.fill("input[aria-label='Limits of a key']", "player")
    browser.click("text=Show")
    browser.see("tr[data-limit='player requests minute']:has-text('100 requests') td >> text=/^9[0-9]$/")
    look(browser, "limits")
    quiet(browser)


def test_guardrails_are_tried_without_a_provider(browser: Browser, shared: Node, secret: str) -> None:
    assert secret
    before = shared.demo_json("/stats")["requests"]
    browser.goto(f"http://{shared.host}:7949/admin/dashboard/policy?kind=guardrails")
    browser.click("text=Try them…")
    browser.fill("dialog textarea", "write to ann@example.com")
    browser.fill("dialog input[name=key]", "player")
    browser.fill("dialog input[name=model]", "demo/demo")
    browser.click("dialog button[type=submit]")
    browser.see("dialog >> text=The provider gets: write to")
    assert "ann@example.com" not in browser.call("innerText", "dialog [role=status]")
    browser.fill("dialog textarea", "project-x")
    browser.click("dialog button[type=submit]")
    browser.see("dialog >> text=rejected")
    assert shared.demo_json("/stats")["requests"] == before
    quiet(browser)


def test_the_pages_of_policy_and_access_are_accessible_in_the_dark(browser: Browser, shared: Node, secret: str) -> None:
    admin = {"authorization": f"Bearer {shared.token}"}
    alias = {"targets": [{"model": "demo/demo"}]}
    assert shared.request(shared.rest, "PUT", "/admin/api/v1/aliases/at-night", alias, admin).status < 300
    shared.ctl("tokens", "create", "--name", "owl", "--role", "viewer")
    sign_in(browser, f"http://{shared.host}:7949", shared.token, "playground", dark=True)
    browser.fill("input[name=key]", secret)
    browser.fill("input[name=model]", "demo/demo")
    browser.fill("textarea", "good night")
    browser.click("text=Send")
    browser.see("text=How it was served")
    look(browser, "playground-dark")
    pages = {
        "Budgets and limits": "tr[data-limit]",
        "Access": "tr[data-token=owl]",
        "Models": "tr[data-model='demo/demo'] >> text=at-night",
        "Guardrails": "main >> text=no-mail",
    }
    for label, there in pages.items():
        browser.click(f"nav#pages >> text='{label}'")
        browser.see(there)
        look(browser, f"{label.split()[0].lower()}-dark")
    quiet(browser)
