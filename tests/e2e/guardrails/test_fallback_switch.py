"""A workflow with `fallback: false` whose target is not the first one of its alias."""

import pytest
from limits.test_limits import admin, new_key
from support.node import Node, request
from support.upstream import Upstream
from websocket_api.test_websocket import HANDSHAKE


@pytest.mark.parametrize("realtime", [False, True], ids=["http", "realtime"])
def test_no_other_target_follows_also_if_the_first_was_passed_over(realtime):
    tried = []

    def serve(connection):
        head = connection.read_head()
        connection.read_body(head)
        if "/models" in head.split()[1]:
            return connection.answer('{"data":[]}', headers="connection: close\r\n")
        tried.append(head.split("/")[1])
        status, header = (429, "retry-after: 4\r\n") if tried[-1] == "a" else (503, "")
        return connection.answer('{"error":{"message":"no"}}', status, f"{header}connection: close\r\n")

    provider = Upstream(serve)
    node = Node(
        "".join(
            f'[providers.{name}]\ntype = "openai"\nbase_url = "http://{provider.host}:{provider.port}/{name}/v1"\n'
            f'api_key = "k"\nmodels = ["m"]\n[providers.{name}.resilience]\nmax_retries = 2\nbreaker_failures = 0\n'
            for name in "abc"
        )
    )
    try:
        node.start()
        node.ctl("aliases", "set", "any", "--models", "a/m,b/m,c/m")
        admin(node, "PUT", "workflows/b%2F?wait=all", {"features": {"fallback": False}})
        key = {"authorization": f"Bearer {new_key(node, {})}"}
        orders = []
        for _ in range(4):
            if realtime:
                response = request(node.proxy, "GET", "/v1/realtime?model=any", None, {**key, **HANDSHAKE})
            else:
                response = request(node.proxy, "POST", "/v1/chat/completions", {"model": "any", "messages": []}, key)
            assert response.status >= 500
            orders.append("".join(tried))
            tried.clear()
    finally:
        node.stop()
        provider.stop()
    assert any(order.startswith("b") for order in orders), orders  # a is in its cooldown
    assert all(set(order.lstrip("a")) == {"b"} for order in orders), orders
