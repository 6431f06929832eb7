"""Credits, model budgets and session caps on real nodes."""

import csv
import json
import signal
import subprocess

import pytest
from support.billed_cluster import admin, new_key
from support.budgets import USD, billed, put_budget, reprice, set_price, spent
from support.elastic import CHAT, elastic, eventually, kill
from support.node import BIN, Node, request, until
from support.upstream import Mock

from limits.test_budgets import await_spent, spend
from limits.test_leaf_shares import await_totals

DEAR, CHEAP = "demo/demo", "demo/demo-tool"


def put(node, path, **spec):
    return admin(node, "PUT", f"{path}?wait=all", spec)


def call(node, key, session="", header="x-session-id", **body):
    headers = {"authorization": f"Bearer {key}", **({header: session} if session else {})}
    return request(node.proxy, "POST", "/v1/chat/completions", {**CHAT, **body}, headers)


def served(node, key, session="", **more):
    """How many requests pass before the first 429."""
    statuses = [call(node, key, session, **more).status for _ in range(8)]
    assert statuses == sorted(statuses) and set(statuses) <= {200, 429}
    return statuses.count(200)


def table(node, *words):
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "-o", "csv", *words]
    return list(csv.DictReader(subprocess.check_output(command, text=True).splitlines()))


def alias(node, name, *models):
    put(node, f"aliases/{name}", targets=[{"model": model, "order": i} for i, model in enumerate(models)])


def test_a_credit_raises_a_budget_once_and_is_audited(shared):
    put_budget(shared, "path:/credited@month", 2)
    key = spend([shared], "/credited", 2)
    for _ in range(2):
        shared.ctl("credits", "set", "/credited@launch", "--usd", "3", "--reason", "Load tests")
    assert served(shared, key) == 3
    assert b"a budget of 2 USD per month plus a credit of 3 USD" in call(shared, key).body
    own = request(shared.proxy, "GET", "/v1/key", None, {"authorization": f"Bearer {key}"}).json()
    assert own["budgets"][0].items() >= {"limit_usd": 5, "credit_usd": 3, "remaining_usd": 0}.items()
    assert "3 USD: Load tests" in shared.ctl("audit", "list", "--kind", "Credit").stdout
    shared.ctl("credits", "delete", "/credited@launch")
    assert b"credit of" not in call(shared, key).body


def test_a_credit_applies_to_one_person_and_one_period(shared):
    put_budget(shared, "path:/staff/*@month", 1)
    key = spend([shared], "/staff", 0, person_from_body=True)
    credit = {"amount_usd": 2, "reason": "r"}
    assert not put(shared, "credits/path:/staff/ann@now", **credit).get("warnings")
    put(shared, "credits/path:/staff/Ann@spelled", **credit)
    put(shared, "credits/path:/staff/bob@later", **credit, expires_at="2100-01-01T00:00:00Z")
    put(shared, "credits/path:/staff/bob@old", **credit, expires_at="2020-01-01T00:00:00Z")
    assert "has expired" in put(shared, "credits/path:/staff/bob@old", **credit)["warnings"][0]
    assert "no budget per day" in put(shared, "credits/path:/staff/bob@d", **credit, period="day")["warnings"][0]
    assert [served(shared, key, user=user) for user in ("ann", "bob")] == [5, 1]


def test_a_credit_re_arms_the_alert_and_webhooks_get_its_details(shared):
    def alerts():
        received = [call.json()["data"] for call in endpoint.calls]
        return [one for one in received if one["details"]["auth_key_name"] == "alerted"]

    endpoint = Mock(lambda connection, _call: connection.answer())
    try:
        url, secret = f"{endpoint.url}/", "whsec_" + "a" * 32
        put(shared, "webhooks/alerts", url=url, secret=secret, events=["budget_spent"])
        key = spend([shared], "/alerted", 0, name="alerted")
        shared.ctl("budgets", "set", "alerted", "--usd", "1")
        assert served(shared, key) == 1
        eventually(lambda: len(alerts()), 1)
        shared.ctl("credits", "set", "alerted@more", "--usd", "2", "--reason", "r")
        assert served(shared, key) == 2
        eventually(lambda: len(alerts()), 2)
    finally:
        endpoint.stop()
    message, details = alerts()[1]["message"], alerts()[1]["details"]
    assert details.items() >= {"user_path": "/alerted", "limit_usd": 3, "credit_usd": 2, "spent_usd": 3}.items()
    assert message.endswith("user path /alerted)")
    events = admin(shared, "GET", "events?last=99")["events"]
    assert (message, details) in [(event["message"], event["details"]) for event in events]


def test_a_model_budget_follows_the_bill_of_its_models(shared):
    key = spend([shared], "/models", 2)
    set_price(shared, 0.25, CHEAP)
    assert served(shared, key, model=CHEAP) == 8
    shared.ctl("model-budgets", "set", "/models@dear", "--models", DEAR, "--usd", "3")
    await_spent([shared], "path:/models@dear", 2)
    assert [served(shared, key, model=model) for model in (DEAR, "demo/DEMO", CHEAP)] == [1, 0, 8]
    assert b"the budget 'dear' of 3 USD per month for demo/demo," in call(shared, key).body
    assert call(shared, key, model=CHEAP, models=["demo"]).status == 403
    eventually(lambda: billed(shared, "path:/models@month")[0], 7 * USD)
    assert [row["billed"] for row in table(shared, "usage", "limits") if row["whose"] == "/models"] == ["3.00"]
    set_price(shared, 0.5)
    reprice(shared)
    await_spent([shared], "path:/models@dear", 1.5)
    shared.ctl("model-budgets", "set", "/models@dear", "--models", "demo/demo-t*", "--usd", "9")
    await_spent([shared], "path:/models@dear", 4)


def test_each_person_has_a_model_budget_beside_their_budget(shared):
    key = spend([shared], "/each", 0, person_from_body=True)
    put(shared, "model-budgets/path:/each/*@dear", models=[DEAR], limit_usd=1)
    put(shared, "model-budgets/path:/each/bob@dear", models=[DEAR], limit_usd=9)
    put(shared, "credits/path:/each/cy@more", model_budget="dear", amount_usd=1, reason="r")
    put_budget(shared, "path:/each/*@month", 4)
    put_budget(shared, "path:/each/ann@month", 9)
    assert [served(shared, key, user=user) for user in ("ann", "bob", "cy")] == [1, 4, 2]


def test_an_alias_skips_a_spent_model_and_does_not_cache_its_substitute(tmp_path):
    node = Node(AURORA_CACHE_MAX_BYTES="8MiB")
    try:
        key = spend([node.start()], "/alias", 0)
        put(node, "model-budgets/path:/alias@dear", models=[DEAR], limit_usd=2)
        alias(node, "smart", DEAR, CHEAP)
        alias(node, "thrifty", CHEAP, DEAR)
        alias(node, "failing", "demo/demo-fail-500", DEAR)
        assert node.chat(key, "thrifty").json()["model"] == "demo-tool"
        await_spent([node], "path:/alias@dear", 0)
        assert node.chat(key, "failing").json()["model"] == "demo"
        assert [node.chat(key, "smart", text).json()["model"] for text in "ab"] == ["demo", "demo-tool"]
        assert node.chat(key, "failing", "c").status >= 500
        (tmp_path / "body.json").write_text(json.dumps({**CHAT, "model": "smart"}))
        assert "sent to demo/demo-tool" in node.ctl("explain", "--as", "k", "-f", tmp_path / "body.json").stdout
        put(node, "model-budgets/path:/alias@dear", models=[DEAR], limit_usd=3)
        assert node.chat(key, "smart", "b").json()["model"] == "demo"
    finally:
        node.stop()


@pytest.mark.parametrize("guarded", [False, True])
def test_a_spent_budget_stops_the_priced_fallback_of_a_free_target(guarded):
    node = Node()
    try:
        key = spend([node.start()], "/local", 0)
        put_budget(node, "path:/local@month", 2)
        for name, free in (("failing", "demo/demo-fail-500"), ("working", CHEAP)):
            put(node, "model-pricing/" + free.replace("/", "%2F"), per_request=0)
            alias(node, name, free, DEAR)
        if guarded:
            put(node, "guardrails/pii", type="pii_redact")
        assert node.chat(key, "working").json()["model"] == "demo-tool"
        await_spent([node], "path:/local@month", 0)
        assert [node.chat(key, "failing").status == 200 for _ in range(4)] == [True, True, False, False]
        assert node.chat(key, "working").json()["model"] == "demo-tool"
        await_spent([node], "path:/local@month", 2)
    finally:
        node.stop()


def test_an_alias_skips_a_spent_model_that_is_priced_per_image():
    def serve(connection, call):
        model = call.json().get("model")
        body = {"model": model, "data": [{"url": "u"}] if model else []}
        connection.answer(json.dumps(body), headers="connection: close\r\n")

    provider = Mock(serve, keep_alive=False)
    url = f"http://127.0.0.1:{provider.port}/v1"
    node = Node(toml=f'[providers.art]\ntype = "openai"\nbase_url = "{url}"\napi_key = "k"\n')
    try:
        headers = {"authorization": f"Bearer {spend([node.start()], '/art', 0)}"}
        put(node, "model-pricing/art%2Fdear", per_image=1)
        put(node, "model-budgets/path:/art@dear", models=["art/dear"], limit_usd=1)
        alias(node, "draw", "art/dear", "art/plain")
        for model in ("dear", "plain"):
            response = request(node.proxy, "POST", "/v1/images/generations", {"model": "draw", "prompt": "a"}, headers)
            assert response.json().get("model") == model
            await_spent([node], "path:/art@dear", 1)
    finally:
        node.stop()
        provider.stop()


def test_a_budget_under_another_spelling_is_listed_billed_and_repriced_with_its_person(shared):
    key = spend([shared], "/spelled", 0, person_from_body=True)
    put_budget(shared, "path:/spelled/Ann@month", 2)
    assert served(shared, key, user="ann") == 2
    eventually(lambda: billed(shared, "path:/spelled@month")[0], 2 * USD)
    (row,) = json.loads(shared.ctl("usage", "teams", "--user-path", "/spelled").stdout)["teams"]
    assert (row["user_path"], row["budget"]["max"]) == ("/spelled/ann", 2 * USD)
    assert [row["billed"] for row in table(shared, "usage", "limits") if row["whose"] == "/spelled/Ann"] == ["2.00"]
    set_price(shared, 0.5)
    reprice(shared)
    await_spent([shared], "path:/spelled/Ann@month", 1)


def test_a_cap_stops_one_session_and_the_log_is_grouped_by_session(shared):
    key = spend([shared], "/agents", 0, name="agent")
    shared.ctl("session-caps", "set", "/agents", "--requests", "3")
    assert [served(shared, key, session) for session in ("a", "x" * 99, "x" * 100, "")] == [3, 3, 3, 8]
    assert served(shared, new_key(shared, "/agents"), "a") == 3
    stopped = call(shared, key, "a")
    assert (stopped.json()["error"]["code"], stopped.headers["x-should-retry"]) == ("session_cap_exceeded", "false")
    shared.ctl("session-caps", "set", "agent", "--usd", "2", "--header", "X-Job", "--require-session", "true")
    assert served(shared, key, "job", header="x-job") == 2
    assert call(shared, key).json()["error"]["code"] == "session_required"
    assert shared.models(key).status == 200
    eventually(lambda: len(table(shared, "requests", "list", "--session", "job")), 8)
    rows = table(shared, "usage", "summary", "--group-by", "session", "--key", "agent", "--no-total")
    costs = sorted((row["group"][:3], float(row["cost_usd"])) for row in rows)
    assert costs == [("a", 3), ("job", 2), *[("xxx", 3)] * 2]


def test_the_log_has_sessions_without_any_limit(node):
    key = spend([node], "/free", 0)
    for header in ("X-Claude-Code-Session-Id", "session_id", "x-request-id"):
        assert call(node, key, "one", header).status == 200
    eventually(lambda: billed(node, "path:/free@month")[1], 3)
    rows = table(node, "usage", "summary", "--group-by", "session", "--no-total")
    assert [(row["group"], row["requests"]) for row in rows] == [("one", "2")]


def test_a_session_counts_a_client_that_leaves_and_no_request_that_a_budget_rejects(shared):
    key = spend([shared], "/left", 0)
    put(shared, "session-caps/path:/left", max_requests=3)
    put_budget(shared, "path:/left@month", 1)
    assert served(shared, key, "a") == 1
    put_budget(shared, "path:/left@month", 1000)
    assert served(shared, key, "a") == 2
    put(shared, "model-pricing/demo%2Fdemo-slow", input_per_mtok=1000, output_per_mtok=1000)
    put(shared, "session-caps/path:/left", limit_usd=0.1, header="content-type")
    put(shared, "model-budgets/path:/left@slow", models=["demo-slow"], limit_usd=100)
    stream = shared.open_stream(key)
    assert b"running requests have reserved" in call(shared, key).body
    for part in stream:
        part.close()
    until(lambda: b"session_cap_exceeded" in call(shared, key).body, "the stream is charged")
    until(lambda: 0 < spent(shared)["path:/left@slow"] == billed(shared, "path:/left@month")[0] - 3 * USD, "the bill")


def test_counts_survive_a_restart_and_a_backup_has_the_new_kinds(node, tmp_path):
    key = spend([node], "/kept", 0)
    put(node, "session-caps/path:/kept", max_requests=1)
    put(node, "model-budgets/path:/kept@dear", models=[DEAR], limit_usd=5)
    put(node, "credits/path:/kept@more", model_budget="dear", amount_usd=1, reason="r")
    for usd, signum in enumerate((signal.SIGTERM, signal.SIGKILL), 1):
        assert served(node, key, str(usd)) == 1
        eventually(lambda: billed(node, "path:/kept@month")[0], usd * USD)
        node.kill("dataplane", signum)
        node.spawn("dataplane")
        node.wait_ready(60)
        assert served(node, key, "1") == 0
        assert spent(node)["path:/kept@dear"] == usd * USD
    for each in (node, new := Node()):
        each.extra_env["AURORA_STORAGE_BACKUP_DIR"] = str(tmp_path)
    node.kill("controlplane")
    node.spawn("controlplane")
    node.wait_ready(60)
    node.ctl("backup", "create", "all")
    try:
        new.start().ctl("backup", "restore", "all")
        await_spent([new], "path:/kept@dear", 2)
        assert [served(new, key, "new"), served(new, key)] == [1, 3]
    finally:
        new.stop()


def test_hubs_and_leaves_count_together_and_a_leaf_enforces_without_hubs():
    with elastic(names=["n1", "n2"]) as cluster:
        (first, second), leaf = cluster.nodes, cluster.join("leaf", CLUSTER_HUB="never")
        key = spend([first], "/all", 0)
        alias(first, "smart", DEAR, CHEAP)
        put(leaf, "session-caps/path:/all", max_requests=3)
        put(leaf, "model-budgets/path:/all@dear", models=[DEAR], limit_usd=1)
        put(leaf, "credits/path:/all@more", model_budget="dear", amount_usd=1, reason="r")
        for number, nodes in enumerate(((first, second, leaf), (leaf, first, second))):
            assert served(nodes[0], key, str(number), model=CHEAP) == 3
            eventually(lambda: billed(first, "path:/all@month")[1], 24 * number + 8)
            assert [served(node, key, str(number), model=CHEAP) for node in nodes[1:]] == [0, 0]
        for _ in range(2):
            until(lambda: call(leaf, key).status == 200, "the other hub has confirmed")
        assert call(leaf, key, model="smart").json()["model"] == "demo-tool"
        await_spent(cluster.nodes, "path:/all@dear", 2)
        await_totals(leaf)
        kill(first)
        kill(second)
        assert [served(leaf, key, session, model=CHEAP) for session in ("0", "alone")] == [0, 3]
        assert call(leaf, key, model="smart").json()["model"] == "demo-tool"
        assert served(leaf, key) == 0


SPECS = {
    "model-budgets/path:/own@m": {"models": ["a*", "b*"], "limit_usd": 5},
    "credits/path:/own@c": {"amount_usd": 5, "reason": "r"},
    "session-caps/path:/own": {"limit_usd": 5, "max_requests": 5, "require_session": True},
}
MODELS, CREDIT, CAP = SPECS


def write(node, token, path, body):
    headers = {"authorization": f"Bearer {token}"}
    return request(node.rest, "PUT" if body else "DELETE", f"/admin/api/v1/{path}", body, headers)


def test_a_team_only_tightens_its_own_rules(shared):
    token = admin(shared, "POST", "admin-tokens", {"name": "lead", "role": "team", "user_path": "/own"})["value"]
    assert write(shared, token, CREDIT, SPECS[CREDIT]).status == 403
    for path, looser, tighter in (
        (MODELS, {"models": ["a*", "b*", "c*"], "limit_usd": 6, "period": "day", "enabled": False}, {"limit_usd": 4}),
        (CREDIT, {"amount_usd": 6, "expires_at": "2100-01-01T00:00:00Z", "model_budget": "m"}, {"amount_usd": 4}),
        (CAP, {"limit_usd": None, "max_requests": 6, "require_session": False, "header": "x"}, {"max_requests": 4}),
    ):
        put(shared, path, **SPECS[path])
        for field, value in looser.items():
            response = write(shared, token, path, {**SPECS[path], field: value})
            assert response.status == 403 and f"{field}: ".encode() in response.body
        assert write(shared, token, path, SPECS[path] | tighter).status == 200
        assert write(shared, token, path, None).status == (200 if path == CREDIT else 403)
        assert write(shared, token, path.replace("/own", "/own/ann"), SPECS[path]).status == 201
        assert write(shared, token, path.replace("/own", "/other"), SPECS[path]).status == 403


def test_a_team_cannot_start_an_inherited_model_budget_again(shared):
    token = admin(shared, "POST", "admin-tokens", {"name": "heir", "role": "team", "user_path": "/org/a"})["value"]
    put(shared, "model-budgets/path:/org/*@m", **SPECS[MODELS])
    statuses = [write(shared, token, f"model-budgets/path:/org/a@{name}", SPECS[MODELS]).status for name in "mn"]
    assert statuses == [403, 201]


@pytest.mark.parametrize(
    ("path", "field", "value"),
    [
        (MODELS, "models", []),
        (MODELS, "models", ["*opus*"]),
        (CREDIT, "reason", ""),
        (CREDIT, "amount_usd", -1),
        (CREDIT, "expires_at", "2100-01-15T00:00:00Z"),
        (CAP, "header", "Authorization"),
        (CAP, "max_requests", -1),
    ],
)
def test_a_mistake_names_its_field(shared, path, field, value):
    response = write(shared, shared.token, path, {**SPECS[path], field: value})
    assert response.status == 400 and response.json()["error"]["message"].startswith(field)


def test_an_export_of_the_new_kinds_applies_without_a_change(node, tmp_path):
    for path, spec in SPECS.items():
        put(node, path, **spec)
    (tmp_path / "policy.json").write_text(node.ctl("export").stdout)
    assert node.ctl("apply", "-f", tmp_path / "policy.json").stdout.count('"unchanged"') == 3
