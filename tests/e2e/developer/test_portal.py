"""The portal at /key: what a developer sees when they are blocked, and how they manage personal keys.

With PORTAL_SCREENSHOTS=FOLDER, the page is saved there in both themes and at the width of a phone.
"""

import os

import pytest
from support.budgets import USD, spent
from support.node import until
from support.released import admin
from support.sign_in import Visitor, direct, query_of, running_company

from developer.team import approve


@pytest.fixture(scope="module")
def company():
    with running_company(("n1", "n2"), AURORA_SERVER_OAUTH_PERSONAL_KEY_LIFETIME="7d") as own:
        own.ctl("pricing", "set", "demo", "--input", "1500", "--output", "1500")
        for path, limit in (("/eng/*", 12), ("/eng", 500)):
            admin(own.nodes[0], "PUT", f"budgets/path:{path}@month?wait=all", {"limit_usd": limit})
        yield own


def on_page(company):
    return {"client_id": "aurora-web", "redirect_uri": f"{company.url}/key"}


def create(company, person, name=""):
    return company.post("token", **company.code(person, **on_page(company), scope="personal_key"), name=name)


def call(company, path, token, **form):
    headers = {"authorization": f"Bearer {token}"}
    return direct().request("POST" if form else "GET", f"{company.url}/{path}", data=form, headers=headers, timeout=40)


def await_rejected(company, token):
    until(lambda: all(node.models(token).status == 401 for node in company.nodes), "the token is rejected")


def open_portal(company, browser, person):
    browser.open()
    browser.goto(f"{company.url}/key")
    browser.click("text=Sign in with your company account")
    approve(browser, person, "section[aria-label='Personal keys']")


def check_looks(browser, name):
    for theme, width in (("dark", 390), ("dark", 1280), ("light", 1280)):
        browser.call("emulateMedia", {"colorScheme": theme})
        browser.call("setViewportSize", {"width": width, "height": 860})
        assert browser.send(axe=True) == [] and browser.evaluate("document.documentElement.scrollWidth") <= width
        if folder := os.environ.get("PORTAL_SCREENSHOTS"):
            browser.screenshot(f"{folder}/{name}-{theme}-{width}.png")


def test_one_click_shows_why_a_developer_is_blocked_and_which_key_spent_it(company, browser):
    node, own = company.nodes[0], create(company, "ann", "Cursor").json()
    spec = {"name": "<b>batch</b>", "user_path": "/eng", "owner": "ann@example.com"}
    batch = admin(node, "POST", "auth-keys?wait=all", spec)["value"]
    colleague = company.sign_in("bob")["access_token"]
    assert node.chat(colleague).status == node.chat(own["access_token"]).status == 200
    assert node.chat(colleague, model="of-bob").status == 404
    until(lambda: node.chat(batch, text="word " * 200).status == 429, "the budget is used up", 30)

    def usage():
        read = call(company, "oauth/account/usage", own["page_token"]).json()
        return read.get("failures") and read["total"]["errors"] and read

    total = until(usage, "the rejection is logged", 30)["total"]["cost_usd"]
    assert total == admin(node, "GET", "usage/summary?user_path=/eng/ann@example.com")["total"]["cost_usd"]
    open_portal(company, browser, "ann")
    until(lambda: browser.count(".notice.bad") and "Your budget" in browser.text(".notice"), browser.text)
    browser.see("section[aria-label='Recent failures']:has-text('budget')")
    assert f"Spend this month: ${total:.2f}" in browser.text() and "<b>batch</b>" in browser.text()
    assert "of-bob" not in browser.text()
    check_looks(browser, "blocked")

    browser.goto(f"{company.url}/key")
    browser.fill("#key", own["access_token"])
    browser.press("Enter")
    browser.see("section[aria-label^='Spend in']")
    assert "batch" not in browser.text() and "Cursor" not in browser.text()
    assert "Of all your personal keys and sessions together" in browser.text()
    check_looks(browser, "pasted")

    browser.fill("#key", batch)
    browser.press("Enter")
    browser.see("text=Of this key only")
    browser.click("button:text-is('Sign out')")
    browser.see("text=You are signed out")
    assert browser.call("inputValue", "#key") == "" and "batch" not in browser.text()


def test_a_person_names_and_revokes_personal_keys(company, browser):
    other = create(company, "cy", "Gemini CLI").json()["access_token"]
    open_portal(company, browser, "cy")
    browser.fill("[aria-label='Name of the new key']", "<i>laptop</i>")
    browser.click("text=Create a personal key")
    approve(browser, "cy", "tr:has-text('<i>laptop</i>')")
    key = browser.text("pre:text-matches('^aurora_')")
    assert company.nodes[1].chat(key).status == 200
    check_looks(browser, "created")

    browser.click("tr:has-text('laptop') button")
    browser.click("text=Confirm")
    await_rejected(company, key)
    browser.gone("tr:has-text('laptop')")
    assert company.nodes[1].chat(other).status == 200
    browser.click("button:text('Revoke all')")
    browser.click("text=Confirm")
    await_rejected(company, other)


def test_a_reload_repeats_the_sign_in_and_stores_no_token(company, browser):
    open_portal(company, browser, "gil")
    browser.call("reload")
    approve(browser, "gil", "h1:has-text('Signed in as gil')")
    browser.see("section[aria-label='Personal keys']")
    stored = browser.evaluate("[location.search, sessionStorage.length, localStorage.length, history.state]")
    assert stored == ["", 0, 0, {"signedIn": True}]

    browser.click("button:text('Revoke all')")
    browser.click("text=Confirm")
    browser.see("text=You are signed out everywhere")
    browser.call("reload")
    browser.see("text=Sign in with your company account")
    assert browser.evaluate("history.state") is None


def test_a_sign_out_revokes_the_pages_token_and_no_personal_key(company, browser):
    key = create(company, "hal", "Cursor").json()["access_token"]
    open_portal(company, browser, "hal")
    browser.evaluate("{ const real = fetch; window.fetch = (url, init) => (window.sent = init, real(url, init)); }")
    browser.click("button:text-is('Sign out')")
    browser.see("text=You are signed out")
    assert "hal@" not in browser.text() and browser.evaluate("history.state") is None
    await_rejected(company, browser.evaluate("sent.body.get('token')"))
    assert company.nodes[0].chat(key).status == 200


def test_a_team_budget_that_has_rejected_a_request_is_named_until_it_is_raised(company, browser):
    node, key = company.nodes[0], create(company, "ivy").json()["access_token"]
    assert node.chat(key).status == 200
    team = "budgets/path:/eng@month?wait=all"
    admin(node, "PUT", team, {"limit_usd": spent(node)["path:/eng@month"] / USD + 0.2})
    try:
        until(lambda: node.chat(key, text="word " * 1000).status == 429, "the team's budget rejects a request")
        open_portal(company, browser, "ivy")
        browser.see(".notice.bad:has-text('The shared budget of /eng')")
    finally:
        admin(node, "PUT", team, {"limit_usd": 500})

    open_portal(company, browser, "ivy")
    browser.see(".notice:has-text('You can send requests')")
    assert node.chat(key).status == 200


def test_only_the_owners_page_manages_a_bounded_list(company):
    first, *_ = (create(company, "dee").json() for _ in range(20))
    assert "Revoke one first" in create(company, "dee").text
    one = call(company, "oauth/account/keys", first["page_token"]).json()["data"][0]["id"]
    for token in (first["access_token"], company.sign_in("dee")["access_token"], "wrong"):
        for path, form in (("keys", {}), ("usage", {}), ("revoke", {"id": "all"})):
            assert call(company, f"oauth/account/{path}", token, **form).status_code == 401

    colleague = company.sign_in("eve", **on_page(company))["access_token"]
    assert call(company, "oauth/account/revoke", colleague, id=one).status_code == 404
    assert call(company, "oauth/account/revoke", first["page_token"], id=one).status_code == 200
    assert "key.name" in create(company, "dee", "x" * 201).text
    assert create(company, "dee").json()["listed"]


def test_a_blocked_person_is_told_so_and_gets_no_token(company):
    session = company.sign_in("fay")
    admin(company.nodes[0], "PUT", "people/fay@example.com/block", {"reason": "left"})
    assert "has blocked" in company.refresh(session).text
    assert "has blocked" in query_of(Visitor("fay").visit(company.begin()[0]))["error_description"]
    admin(company.nodes[0], "DELETE", "people/fay@example.com/block?wait=all")
    assert company.refresh(session).status_code == 400 and create(company, "fay").status_code == 200
