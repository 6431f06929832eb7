"""A workflow with `fallback: false`, where a cooldown or a spent budget would lead to another target."""

from types import SimpleNamespace

import pytest
from limits.test_limits import admin, new_key
from support.node import Node, request, until
from support.upstream import Mock
from websocket_api.test_websocket import HANDSHAKE

CLOSE = "connection: close\r\n"
COMPLETION = '{"choices":[],"usage":{"prompt_tokens":5000,"completion_tokens":5000}}'
both_apis = pytest.mark.parametrize("realtime", [False, True], ids=["http", "realtime"])


@pytest.fixture
def rig():
    """The alias `any` has the providers a, b and c, which respond with their status in `statuses`."""
    own = SimpleNamespace(tried=[], statuses=dict.fromkeys("abc", 503))

    def serve(connection, call):
        if "/models" in call.target:
            return connection.answer('{"data":[]}', headers=CLOSE)
        own.tried.append(call.provider)
        status = own.statuses[own.tried[-1]]
        body = COMPLETION if status == 200 else '{"error":{"message":"no"}}'
        return connection.answer(body, status, CLOSE + ("retry-after: 4\r\n" if status == 429 else ""))

    provider = Mock(serve, keep_alive=False)
    own.node = Node(
        "".join(
            f'[providers.{name}]\ntype = "openai"\nbase_url = "http://{provider.host}:{provider.port}/{name}/v1"\n'
            f'api_key = "k"\nmodels = ["m"]\n[providers.{name}.resilience]\nmax_retries = 2\nbreaker_failures = 0\n'
            for name in "abc"
        )
    )
    try:
        own.node.start()
        own.node.ctl("aliases", "set", "any", "--models", "a/m,b/m,c/m")
        own.headers = {"authorization": f"Bearer {new_key(own.node, {}, user_path='/team')}"}
        yield own
    finally:
        own.node.stop()
        provider.stop()


def ask(rig, realtime):
    """The status, and the providers in the order of their attempts."""
    rig.tried.clear()
    if realtime:
        response = request(rig.node.proxy, "GET", "/v1/realtime?model=any", None, {**rig.headers, **HANDSHAKE})
    else:
        body = {"model": "any", "messages": []}
        response = request(rig.node.proxy, "POST", "/v1/chat/completions", body, rig.headers)
    return response.status, "".join(rig.tried)


@both_apis
def test_no_other_target_follows_also_if_the_first_was_passed_over(rig, realtime):
    admin(rig.node, "PUT", "workflows/b%2F", {"features": {"fallback": False}})
    rig.statuses["a"] = 429
    results = [ask(rig, realtime) for _ in range(4)]
    assert any(order.startswith("b") for _, order in results), results  # a is in its cooldown
    assert all(status >= 500 and set(order.lstrip("a")) == {"b"} for status, order in results), results


@both_apis
def test_a_spent_model_budget_leads_to_no_other_target(rig, realtime):
    admin(rig.node, "PUT", "workflows/a%2F", {"features": {"fallback": False}})
    for name in "abc":
        admin(rig.node, "PUT", f"model-pricing/{name}%2Fm", {"input_per_mtok": 1000, "output_per_mtok": 1000})
    admin(rig.node, "PUT", "model-budgets/path:%2Fteam@dear", {"models": ["a/m"], "limit_usd": 1})
    rig.statuses["a"] = 200
    until(lambda: ask(rig, False)[0] == 429, "the budget is spent")
    assert ask(rig, realtime) == (429, "")
