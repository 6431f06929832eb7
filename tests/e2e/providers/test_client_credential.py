"""Providers that get the client's own Authorization header."""

import base64
import json
import re
from pathlib import Path

import pytest
from support import leaks
from support.billed_cluster import ProviderlessNode, admin, new_key, set_budget, spent
from support.collector import Collector
from support.failover import ActivePassive
from support.node import free_address, request, until
from support.upstream import Mock
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

SECRET = leaks.mark()
OWN = f"bearer  {SECRET}"  # unusual, to show that it is not rewritten
USAGE = {"input_tokens": 10, "output_tokens": 10}


class Vendors(Mock):
    """The first segment of a path is the provider's name. The header anthropic-fail says how `own` fails."""

    def __init__(self):
        super().__init__(keep_alive=False)

    def handle(self, connection, call):
        fail = re.search(r"(?m)^anthropic-fail: (\w+)", call.head) if call.head.startswith("POST /own/") else None
        headers = "connection: close\r\nanthropic-ratelimit-unified-status: of-the-account\r\n"
        if fail and fail[1] == "hang":
            connection.wait_closed()
        elif fail:
            error = {"type": "error", "error": {"type": "error", "message": f"The token {SECRET} is not valid."}}
            connection.answer(json.dumps(error), int(fail[1]), f"{headers}retry-after: 600\r\n")
        elif "/responses" in call.head:
            connection.sse(json.dumps({"type": "response.completed", "response": {"id": "r", "usage": USAGE}}))
            connection.send("0\r\n\r\n")
        else:
            message = {"type": "message", "content": [{"type": "text", "text": "no"}], "stop_reason": "end_turn"}
            connection.answer(json.dumps(message | {"usage": USAGE}), headers=headers)

    def spec(self, name, *models, **more):
        return {"type": "anthropic", "base_url": f"http://{self.host}:{self.port}/{name}", "models": models, **more}

    def take(self):
        """The providers that were called since the last time, with a star if they got the secret."""
        heads, self.calls = self.heads, []
        for head in heads:
            assert "sk_aur_" not in head and (SECRET in head) == (f"\r\nAuthorization: {OWN}\r\n" in head)
        return [head.split("/")[1] + "*" * (SECRET in head) for head in heads]


@pytest.fixture(scope="module")
def vendors():
    server = Vendors()
    yield server
    server.stop()


@pytest.fixture(scope="module")
def gateway(vendors):
    host = free_address()
    node = ProviderlessNode(
        f'[providers.other]\ntype = "openai"\nbase_url = "{vendors.spec("other")["base_url"]}"\n'
        "client_credential = true\n",
        host=host,
        AURORA_CACHE_MAX_BYTES="1MiB",
        AURORA_LOG_LEVEL="debug",
        AURORA_SERVER_LOOPS="1",
        AURORA_SERVER_JWT_ISSUER=f"http://{host}:9400",
        AURORA_SERVER_JWT_AUDIENCES="aurora",
        AURORA_SERVER_JWT_DEFAULT_KEY="none",
        OTEL_EXPORTER_OTLP_ENDPOINT=f"http://{host}:4318",
        OTEL_BSP_SCHEDULE_DELAY="50",
    )
    node.collector = Collector(host)
    try:
        node.start()
        admin(node, "PUT", "providers/own", vendors.spec("own", "mine", "both", "twice", client_credential=True))
        admin(node, "PUT", "providers/company", vendors.spec("company", "both", credentials=[{"api_key": "stored"}]))
        node.ctl("pricing", "set", "/", "--input", "1", "--output", "1")
        node.key = new_key(node, "/all")
        yield node
    finally:
        node.stop()
        node.collector.stop()


def ask(node, model="mine", key=None, own=OWN, path="/v1/messages", text="hi", **more):
    headers = {"x-aurora-key": node.key if key is None else key, "authorization": own}
    headers |= {name.replace("_", "-"): value for name, value in more.items()}
    body = {"model": model, "max_tokens": 10, "temperature": 0, "messages": [{"role": "user", "content": text}]}
    return request(node.proxy, "POST", path, body, {name: value for name, value in headers.items() if value})


def row_of(node, response):
    def find():
        rows = json.loads(node.ctl("requests", "list").stdout)["entries"]
        return next((row for row in rows if row["request_id"] == response.headers["x-request-id"]), None)

    return until(find, "the usage row")


def test_the_header_is_forwarded_unchanged_and_never_cached_or_billed(gateway, vendors):
    key = new_key(gateway, "/free")
    set_budget(gateway, "/free")
    responses = [ask(gateway, key=key), ask(gateway, key=key), ask(gateway, key=key, path="/p/own/v1/messages")]
    assert vendors.take() == ["own*"] * 3, "and no discovery has called `other`"
    assert responses[0].headers["anthropic-ratelimit-unified-status"] == "of-the-account"
    row_of(gateway, responses[2])
    gateway.ctl("usage", "reprice", "--since", "1h")
    for row in (row_of(gateway, response) for response in responses):
        assert (row["cost_source"], int(row["cost_nano_usd"]), int(row["output_tokens"])) == ("client", 0, 10)
    assert spent(gateway, "/free") == 0


def test_no_credential_of_aurora_is_forwarded(gateway, vendors):
    claims = json.dumps({"iss": gateway.extra_env["AURORA_SERVER_JWT_ISSUER"]}).replace("/", "\\/")
    jwt = "eyJhbGciOiJSUzI1NiJ9." + base64.urlsafe_b64encode(claims.encode()).decode().rstrip("=") + ".c2ln"
    tokens = (gateway.key, gateway.token, jwt, "sk_aur_deleted", "sk_adm_x", "aurora_at_x", "ek_aurora_x")
    for path in ("/v1/messages", "/p/own/v1/messages"):
        responses = [ask(gateway, own=f"Bearer {token}", path=path) for token in tokens]
        responses += [ask(gateway, own="", path=path), ask(gateway, key="", own=f"Bearer {gateway.key}", path=path)]
        responses.append(ask(gateway, key="", own="Basic eDp5", x_api_key=gateway.key, path=path))
        for response in responses:
            assert response.status == 400 and b"x-aurora-key" in response.body, response.body
    assert ask(gateway, key="wrong", own=f"Bearer {gateway.key}").status == 401
    assert vendors.take() == []
    assert ask(gateway, "both", own="").status == 200 and vendors.take() == ["company"]


def test_the_credential_reaches_only_the_provider_for_which_it_is_meant(gateway, vendors):
    assert b"own protocol" in ask(gateway, "other/gpt").body
    admin(gateway, "PUT", "providers/second", vendors.spec("second", "twice", "theirs", client_credential=True))
    try:
        assert b"own or second" in ask(gateway, "twice").body
        assert b"second or own" in ask(gateway, "theirs").body
        assert b"own or second" in ask(gateway, path="/v1/messages/batches/b/cancel").body
        assert ask(gateway, "twice", x_aurora_provider="own", anthropic_fail="429").status == 429
        assert vendors.take() == ["own*"]
    finally:
        admin(gateway, "DELETE", "providers/second")


def test_a_fallback_spends_the_budget_and_a_spent_budget_removes_only_the_fallback(gateway, vendors):
    key = new_key(gateway, "/paid")
    set_budget(gateway, "/paid")
    assert ask(gateway, "both", key, anthropic_fail="429").status == 200 and vendors.take() == ["own*", "company"]
    until(lambda: spent(gateway, "/paid") == 20, "the fallback's cost")
    gateway.ctl("budgets", "set", "/paid", "--period", "month", "--usd", "0.00001", "--wait", "all")
    until(lambda: ask(gateway, "both", key, own="", text=leaks.mark()).status == 429, "a spent budget")
    vendors.take()
    assert ask(gateway, "both", key, text="x" * 100_000).status == 200
    assert ask(gateway, "both", key, anthropic_fail="429").status == 429 and vendors.take() == ["own*"] * 2


def test_a_hedge_goes_without_the_credential(gateway, vendors):
    targets = [{"model": "own/both", "hedge_after_ms": 1000}, {"model": "company/both", "order": 1}]
    admin(gateway, "PUT", "aliases/hedged?wait=all", {"targets": targets})
    for _ in range(20):  # they earn one hedge
        ask(gateway, "hedged")
    vendors.take()
    assert ask(gateway, "hedged", anthropic_fail="hang").status == 200 and vendors.take() == ["own*", "company"]


@pytest.mark.parametrize("status", (401, 403, 429))
def test_the_failures_of_one_account_affect_no_other(gateway, vendors, status):
    assert [ask(gateway, anthropic_fail=str(status)).status for _ in range(10)] == [status] * 10
    response = ask(gateway, "both", own="Bearer of-another")
    assert response.status == 200 and vendors.take() == ["own*"] * 10 + ["own"]
    assert int(row_of(gateway, response)["queue_ms"]) == 0


def test_guardrails_and_rate_limits_apply_and_a_judge_uses_a_stored_key(gateway, vendors):
    judge = {"type": "llm_judge", "direction": "input", "user_path": "/judged"}
    admin(gateway, "PUT", "guardrails/judge", judge | {"config": {"model": "both", "prompt": "Bad? {{text}}"}})
    key = new_key(gateway, "/judged", rate_limits={"requests_per_minute": 1})
    assert [ask(gateway, key=key).status for _ in range(2)] == [200, 429]
    assert vendors.take() == ["company", "own*"]


def test_a_responses_socket_forwards_it_and_realtime_skips_the_provider(gateway, vendors):
    options = {"additional_headers": {"x-aurora-key": gateway.key, "authorization": OWN}, "proxy": None}
    with connect(f"ws://{gateway.host}:8080/v1/responses", **options) as socket:
        socket.send(json.dumps({"type": "response.create", "model": "other/gpt", "input": "hi", "store": False}))
        assert json.loads(socket.recv(30))["type"] == "response.completed"
    with pytest.raises(InvalidStatus, match="400"):
        connect(f"ws://{gateway.host}:8080/v1/realtime?model=other/gpt", **options)
    assert vendors.take() == ["other*"]


def test_it_is_in_no_file_trace_or_metric_although_the_provider_repeats_it(gateway, vendors):
    admin(gateway, "POST", "workflows?wait=all", {"name": "logged", "features": {"audit": True}})
    prompt = leaks.mark()
    for status in ("", "400", "401"):
        response = ask(gateway, text=prompt, anthropic_fail=status)
        row_of(gateway, response)
        until(lambda: gateway.collector.trace_of(response.headers["x-request-id"]), "the trace")  # noqa: B023
    assert vendors.take() == ["own*"] * 3
    places = {str(path): path.read_bytes() for path in Path(gateway.dir).rglob("*") if path.is_file()}
    places["row"] = gateway.ctl("requests", "get", response.headers["x-request-id"]).stdout.encode()
    places |= {"traces": gateway.collector.raw, "metrics": request(gateway.dataplane_ops, "GET", "/metrics").body}
    assert prompt.encode() in places["row"] and leaks.found({"credential": SECRET}, places) == []


def test_it_excludes_a_stored_key_and_its_header_names_no_person(gateway, vendors):
    failed = gateway.ctl("providers", "set", "company", "--client-credential", "true", check=False)
    assert "client_credential: true excludes credentials" in failed.stderr + failed.stdout
    failed = gateway.ctl("keys", "create", "--name", "p", "--person-header", "x-aurora-key", check=False)
    assert "holds a credential" in failed.stderr + failed.stdout
    assert "only clients" in json.dumps(admin(gateway, "POST", "providers/own/test", {})) and vendors.take() == []


def test_a_passive_node_forwards_it(vendors):
    cluster = ActivePassive()
    try:
        cluster.start()
        admin(cluster.nodes[0], "PUT", "providers/own?wait=all", vendors.spec("own", "mine", client_credential=True))
        assert [ask(node, key=cluster.key).status for node in cluster.nodes] == [200] * 3
        assert vendors.take() == ["own*"] * 3
    finally:
        cluster.stop()
