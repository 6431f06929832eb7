"""The dashboard shows what an erasure removes before it asks, and afterwards what remains."""

from people.test_erasure import LOGGING, new_key, paths, text_of
from support.node import until
from usage.test_spend import apply

from dashboard.test_dashboard import quiet, sign_in
from dashboard.test_dashboard_first_run import look_everywhere


def test_an_administrator_erases_a_text_and_then_its_person(browser, node):
    apply(node, LOGGING)
    key = new_key(node, "laptop", "--user-path", "/sales", "--owner", "ann@example.com")
    ids = [node.chat(key).headers["x-request-id"] for _ in range(2)]
    until(lambda: text_of(node, ids[1]), "the requests are logged")

    sign_in(browser, f"http://{node.host}:7949", node.token, "people?name=ann%40example.com")
    browser.click("[data-request] button")
    browser.click("text=Erase the logged text…")
    browser.see(f"dialog form:has-text('This permanently erases'):has-text('{ids[1]}')")
    browser.click("dialog button[type=submit]")
    browser.click("dialog button:text-is('Done')")
    browser.see("dialog:has-text('It succeeded'):not(:has-text('Read the conversation'))")
    assert text_of(node, ids[1]) == "" and text_of(node, ids[0])
    browser.press("Escape")

    browser.click("button:text-is('Erase…')")
    browser.see("dialog:has-text('2 requests of ann@example.com'):has-text('1 logged prompt,')")
    look_everywhere(browser, "erase")
    assert len(paths(node)) == 2
    browser.click("dialog button[type=submit]")
    browser.see("dialog:has-text('Erased 2 requests') [aria-label='What remains']:has-text('Usage totals')")
    browser.click("dialog button:text-is('Done')")
    browser.see("text=The log has none of this month.")
    quiet(browser)
