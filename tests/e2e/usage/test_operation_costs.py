"""Every route in the table of operations is free, or adds to the bill and is stopped by a spent budget."""

import itertools
import json
import re
from pathlib import Path

import pytest
from support.billed_cluster import ProviderlessNode, admin
from support.node import request, until
from support.upstream import Mock

TABLE = Path(__file__).parents[3] / "dataplane/http/operations/table.cc"
TYPE_OF_TABLE = {
    "kRestricted": "openai",
    "kOpenAi": "openai",
    "kAnthropic": "anthropic",
    "kGoogle": "gemini",
    "kBedrock": "bedrock",
    "kMistral": "mistral",
    "kCohere": "cohere",
    "kSelfHosted": "vllm",
}
BODY = {"model": "unheard-of", "messages": [{"role": "user", "content": "hello"}], "input": "hello"}
FINISHED = {"status": "completed", "model": "unheard-of", "usage": {"input_tokens": 900}, "trained_tokens": 900}
numbers = itertools.count()


def routes_of(table):
    """Returns the method, the path and the billing of every alternative of every row."""
    rows = re.search(rf"constexpr Operation {table}\[\] = \{{(.*?)\n\}};", TABLE.read_text(), re.DOTALL)[1]
    found = re.findall(r'\{(k[\w |]+),\s*((?:"[^"]*"\s*)+),\s*k(\w+)', rows)
    assert len(found) == len(re.findall(r"^    \{", rows, re.MULTILINE))

    any_start = "models/unheard-of/" if table == "kGoogle" else "x/"
    for methods, quoted, billing in found:
        pattern = "".join(re.findall(r'"([^"]*)"', quoted)).removesuffix("/**")
        pattern = re.sub(r"^\*\*/", any_start, pattern).replace("**", "unheard-of")
        segments = [one.replace("*", "x1").replace("{id}", "obj1").split("|") for one in pattern.split("/")]
        names = ["GET", "POST"] if methods == "kAnyMethod" else [one.strip()[1:].upper() for one in methods.split("|")]
        for method, path in itertools.product(names, itertools.product(*segments)):
            yield method, "/".join(path), billing


def serve(connection, call):
    """No response to a call has any usage. Only the status of a job does."""
    job = re.match(r"GET \S*/(job\d+x)\b", call.head)
    connection.answer(json.dumps(FINISHED | {"id": job[1]} if job else {"id": f"job{next(numbers)}x"}))


@pytest.fixture(scope="module")
def node():
    vendor = Mock(serve)
    settings = "".join(
        f'[providers.{kind}]\ntype = "{kind}"\nbase_url = "http://{vendor.host}:{vendor.port}"\napi_key = "k"\n'
        'models = ["unheard-of"]\nself_hosted = false\n' + ('region = "us-east-1"\n' if kind == "bedrock" else "")
        for kind in set(TYPE_OF_TABLE.values())
    )
    started = ProviderlessNode(settings)
    try:
        yield started.start()
    finally:
        started.stop()
        vendor.stop()


class Key:
    def __init__(self, node, limit_usd):
        made = admin(node, "POST", "auth-keys?wait=all", {"name": f"k{next(numbers)}", "provider_admin": True})
        self.node, self.id, self.secret = node, made["id"], made["value"]
        admin(node, "POST", "budgets?wait=all", {"scope": f"key:{self.id}", "period": "month", "limit_usd": limit_usd})

    def call(self, kind, method, path, request_id="other"):
        headers = {"authorization": f"Bearer {self.secret}", "x-request-id": request_id}
        version = {"gemini": "/v1beta", "bedrock": ""}.get(kind, "/v1")
        body = None if method in ("GET", "DELETE") else BODY
        return request(self.node.proxy, method, f"/p/{kind}{version}/{path}", body, headers)

    def costs(self):
        rows = admin(self.node, "GET", f"usage/log?auth_key_id={self.id}&page_size=1000")["entries"]
        return {row["request_id"]: int(row["cost_nano_usd"]) for row in rows}


def test_the_test_knows_every_table():
    assert set(re.findall(r"constexpr Operation (\w+)\[\]", TABLE.read_text())) == set(TYPE_OF_TABLE)


@pytest.mark.parametrize("table", TYPE_OF_TABLE)
def test_a_spent_budget_stops_every_operation_that_is_not_free(node, table):
    key = Key(node, 0.01)
    assert key.call("openai", "POST", "vector_stores").status == 200  # Its estimate is the whole budget.
    until(lambda: key.call("openai", "POST", "chat/completions").status == 429, "the budget is spent")

    wrong = []
    for method, path, billing in routes_of(table):
        status = key.call(TYPE_OF_TABLE[table], method, path).status
        # A spent budget also defines nothing that is there to be run, such as an agent.
        allowed = {429} if billing != "Free" else {200, 429} if method == "POST" else {200}
        if status not in allowed:
            wrong.append((method, path, billing, status))
    assert wrong == []


@pytest.mark.parametrize("table", TYPE_OF_TABLE)
def test_every_operation_that_is_not_free_adds_to_the_bill(node, table):
    key, kind = Key(node, 1000), TYPE_OF_TABLE[table]
    routes = {}  # by the id of the row that has the cost
    for number, (method, path, billing) in enumerate(routes_of(table)):
        request_id = f"route-{number}"
        response = key.call(kind, method, path, request_id)
        assert response.status == 200, (method, path, response.body)
        if billing == "Job" or (method, path) == ("POST", "fine_tuning/jobs"):
            request_id = response.json()["id"]
            assert key.call(kind, "GET", f"{'batches' if kind == 'gemini' else path}/{request_id}").status == 200
        routes[request_id] = (method, path, billing)

    until(lambda: key.costs().keys() >= routes.keys(), lambda: [routes[one] for one in routes.keys() - key.costs()])
    costs = key.costs()
    assert [route for name, route in routes.items() if (costs[name] == 0) != (route[2] == "Free")] == []
