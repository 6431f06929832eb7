"""The dashboard answers a security team's questions, and shows the models that retire."""

from providers.test_retirements import dated
from security.test_leaks_and_departures import github_token
from support.plans import apply, await_logged, document
from support.released import admin

from dashboard.test_dashboard import quiet, sign_in
from dashboard.test_dashboard_access import downloaded
from dashboard.test_dashboard_first_run import look_everywhere


def test_access_secrets_and_retirements_are_shown_and_exported(browser, node):
    apply(
        node,
        document("Alias", "chat", targets=[{"model": "demo/demo"}, {"model": "demo-gemini/demo", "order": 1}]),
        document("Catalog", "demo", models=[dated("demo", 20, "demo-2")]),
        document("Guardrail", "secrets", type="sensitive_data", action="monitor"),
    )
    key = node.create_key("=laptop", "--team", "sales", "--owner", "ann@example.com", "--models", "chat")[1]
    admin(node, "POST", "admin-tokens", {"name": "ann", "role": "viewer"})
    assert node.chat(key, "chat", github_token(1)).status == 200
    await_logged(node, 1)

    def saved():
        return downloaded(browser, "text=Save as CSV")[1].decode()

    sign_in(browser, f"http://{node.host}:7949", node.token, "access")
    browser.click("[data-token=ann] button[aria-haspopup]")
    browser.click("text=Change the owner…")
    browser.fill("dialog input[name=owner]", "ann@example.com")
    browser.click("dialog button[type=submit]")
    browser.see("[data-token=ann]:has-text('ann@example.com')")

    browser.click("nav >> text=Who can use what")
    browser.select("select[name=by]", "person")
    browser.fill("input[name=of]", "ann@example.com")
    browser.press("Enter")
    browser.see("[data-grant='demo-gemini/demo']:has-text('laptop'):has-text('chat (fallback)')")
    look_everywhere(browser, "grants")
    assert "\r\n'=laptop," in saved()

    browser.click("nav >> text=Review")
    browser.see("[data-credential='=laptop']:has-text('No budget')")
    look_everywhere(browser, "review")
    assert "no_budget" in saved()

    browser.click("nav >> text=Secrets in prompts")
    browser.see("[data-secret]:has-text('laptop'):has-text('demo')")
    look_everywhere(browser, "secrets")
    assert ",true,demo,1," in saved()
    browser.click("text=Find by secret…")
    browser.fill("dialog textarea", github_token(1))
    browser.click("dialog button[type=submit]")
    browser.see("dialog [aria-label=Matches]")
    browser.press("Escape")

    browser.click("#pages >> text=Models")
    browser.click("nav >> text=Retiring")
    browser.see("[data-model='demo/demo']:has-text('in 20 days'):has-text('demo-2')")
    look_everywhere(browser, "retiring")
    assert "ann@example.com,/sales,1," in saved()
    browser.click("[data-model='demo/demo'] button")
    browser.see("dialog:has-text('ann@example.com'):has-text('demo-gemini')")
    browser.press("Escape")

    browser.click("nav >> text=Aliases")
    browser.click("[data-entity=chat] button[aria-haspopup]")
    browser.click("text=Compare targets")
    browser.see("dialog [data-group='demo/demo']:has-text('0 (0%)')")
    browser.press("Escape")

    browser.click("#pages >> text=API keys")
    browser.click("button[aria-label='Actions for =laptop']")
    browser.click("text=Client addresses")
    browser.see("dialog [data-group^='127.']")
    quiet(browser)
