"""When a session of the dashboard ends, and when it does not."""

from collections.abc import Iterator

import pytest
from support.browser import Browser, why_none
from support.clock import Clock
from support.node import Node, until
from support.periods import HOUR

from dashboard.test_dashboard import look, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

ENDED = "text=Your session has ended"
MINUTE = 60


@pytest.fixture(scope="module")
def timed(browser: Browser, tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Node, Clock]]:
    """The browser has started before, so only the node gets the other clock."""
    with pytest.MonkeyPatch.context() as patch:
        clock, node = Clock(tmp_path_factory.mktemp("clock"), patch), Node()
        try:
            yield node.start(), clock
        finally:
            node.stop()


def begin(browser: Browser, node: Node) -> None:
    """This page makes no call by itself, which would count as a use."""
    sign_in(browser, f"http://{node.host}:7949", node.token, "objects")
    browser.see("text=No stored objects yet")


def use_after(browser: Browser, clock: Clock, seconds: int) -> bool:
    """Returns whether the session still works."""
    clock.move_to(clock() + seconds)
    browser.fill("main input[type=search]", str(clock.ahead))
    has_succeeded = f"(call) => call.name.includes('search={clock.ahead}&') && call.responseStatus === 200"
    is_done = f"!!document.querySelector('.signin') || performance.getEntriesByType('resource').some({has_succeeded})"
    until(lambda: browser.evaluate(is_done), browser.text)
    return browser.count(".signin") == 0


def test_a_session_ends_after_an_idle_hour_and_the_page_is_back_after_signing_in(browser: Browser, timed) -> None:
    node, clock = timed
    begin(browser, node)
    assert use_after(browser, clock, 50 * MINUTE) and use_after(browser, clock, 50 * MINUTE)
    assert not use_after(browser, clock, 61 * MINUTE)
    browser.see(ENDED)
    look(browser, "session-ended")

    browser.fill("input[type=password]", node.token)
    browser.press("Enter")
    browser.see("[aria-current=page]:text-is('Stored objects')")


def test_a_session_that_is_in_use_ends_after_twelve_hours(browser: Browser, timed) -> None:
    node, clock = timed
    begin(browser, node)
    uses = [use_after(browser, clock, 50 * MINUTE) for _ in range(12 * HOUR // (50 * MINUTE))]
    assert uses == [True] * 14
    assert not use_after(browser, clock, 21 * MINUTE)
    browser.see(ENDED)


def test_signing_out_while_the_node_is_down_says_so_and_can_be_repeated(browser: Browser, timed) -> None:
    node, _ = timed
    begin(browser, node)
    browser.evaluate("sessionStorage.setItem('aurora_playground_key', 'sk_aur_remembered')")
    node.kill("controlplane")
    browser.click("text=Sign out")
    browser.see(".toast:has-text('You are still signed in') >> text=The node does not respond")
    assert browser.evaluate("sessionStorage.length") == 0 and browser.send(cookies=True)
    look(browser, "sign-out-failed")

    node.spawn("controlplane")
    node.wait_ready()
    browser.click(".toast >> text=Try again")
    browser.see("h1:text-is('Sign in')")
    assert browser.send(cookies=True) == []
