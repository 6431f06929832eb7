"""The Providers page names the state of each server of a pool."""

import pytest
from support.browser import why_none
from support.node import free_address, until
from support.replicas import replicated

from dashboard.test_dashboard import look, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())


def test_each_server_of_a_pool_has_a_row_with_its_state(browser):
    with replicated() as (node, key, replicas):
        gone = free_address()
        node.resolve_to([replicas[0].host, gone])
        node.wait_resolved()
        texts = (f"conversation {i}" for i in range(1000))
        until(lambda: node.chat(key, "pool/m", next(texts)) and node.states()[gone] == "unreachable", "it is noticed")

        sign_in(browser, "http://{}:{}".format(*node.rest), node.token, "providers")
        browser.see(f'tr[data-server="{gone}"] >> text=Cannot be reached')
        browser.see(f'tr[data-server="{replicas[0].host}"] >> text=Working')
        browser.see(f"tr[data-provider=pool] >> text=Server {gone} is unreachable")
        look(browser, "providers-pool")
