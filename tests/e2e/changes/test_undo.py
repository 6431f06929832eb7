"""The history of changes, and what an undo restores and never restores."""

import base64
import json
import sqlite3
from contextlib import closing

import pytest
from support.elastic import elastic, kill, new_key
from support.mistakes import PROVIDER_KEY, alias, api_key, apply, changes, events, provider
from support.node import Node, until
from support.released import admin


@pytest.fixture(scope="module")
def node():
    own = Node()
    try:
        own.start()
        yield own
    finally:
        own.stop()


def call(node, method, path, body=None, token=None):
    return node.request(
        node.rest, method, f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {token or node.token}"}
    )


def latest(node):
    return changes(node, "--limit", "1")[0]["id"]


def refusal(node, *args):
    result = node.ctl("undo", *args, check=False)
    assert result.returncode == 6, result
    return result.stderr


def target_of(node, name):
    return admin(node, "GET", f"aliases/{name}")["targets"][0]["model"]


def query(node, sql):
    with closing(sqlite3.connect(f"file:{node.state}/aurora.db?mode=ro", uri=True)) as db:
        return db.execute(sql).fetchall()


def stored_provider(node):
    return query(node, "SELECT spec FROM resolved WHERE kind = 'Provider'")[0][0]


def restart(node):
    kill(node)
    for plane in ("controlplane", "dataplane"):
        node.spawn(plane)
    node.wait_ready(60)


EVERY_KIND = [
    provider("http://127.0.0.1:9/v1"),
    alias("demo/demo", "kept"),
    api_key("kept"),
    ("Model", "main/demo", {"context_window": 1000}),
    ("ModelOverride", "demo/demo-hang", {"enabled": False}),
    ("Guardrail", "data", {"type": "sensitive_data", "action": "monitor", "user_path": "/x"}),
    ("Workflow", "/#/x", {"guardrails": [{"ref": "data", "step": 1}]}),
    ("Pricing", "main/demo@2026-01-01T00:00:00Z", {"input_per_mtok": 2, "output_per_mtok": 8}),
    ("Budget", "path:/x@month", {"limit_usd": 100}),
    ("RateLimit", "path:/x", {"requests_per_minute": 100}),
    ("McpServer", "wiki", {"url": "http://127.0.0.1:9/mcp", "secret": "the-secret-of-the-wiki", "enabled": False}),
]


def test_a_wrong_prune_is_undone_after_a_kill_with_its_secrets_and_the_undo_can_be_undone(node):
    apply(node, EVERY_KIND, "--owner", "all")
    whole, encrypted = node.ctl("export").stdout, stored_provider(node)
    apply(node, [], "--owner", "all", "--prune")
    pruned, change = node.ctl("export").stdout, latest(node)
    assert changes(node, change[:6].upper())[0]["entity_count"] == len(EVERY_KIND)
    assert len(json.loads(node.ctl("audit", "list", "--search", change).stdout)["entries"]) == len(EVERY_KIND)
    restart(node)

    undo = json.loads(node.ctl("undo", "--enable-keys").stdout)["change"]["id"]
    assert (node.ctl("export").stdout, stored_provider(node)) == (whole, encrypted)
    assert "give its id" in refusal(node)
    assert not json.loads(node.ctl("undo", change).stdout).get("change")
    node.ctl("undo", undo)
    assert node.ctl("export").stdout == pruned and changes(node, change)[0]["state"] == "applied"
    node.ctl("undo", change, "--enable-keys")
    apply(node, [], "--owner", "all", "--prune")
    assert node.ctl("export").stdout == pruned, "the owner has its entities again"
    assert not any(PROVIDER_KEY.encode() in record for (record,) in query(node, "SELECT record FROM change_record"))


def test_a_deleted_workflow_returns_as_the_active_one(node):
    apply(node, [("Workflow", "/#/gone", {"description": "mine"})])
    node.ctl("workflows", "delete", "/#/gone")
    node.ctl("undo")
    assert json.loads(node.ctl("workflows", "get", "/#/gone").stdout)["active"]


def test_an_entity_that_was_edited_since_needs_a_decision(node):
    apply(node, [alias("demo/a", "one"), alias("demo/a", "two")])
    apply(node, [alias("demo/b", "one"), alias("demo/b", "two")])
    change = latest(node)
    apply(node, [alias("demo/c", "two")])
    assert "Alias two: it was edited since" in refusal(node, change)
    assert target_of(node, "one") == "demo/b"
    node.ctl("undo", change, "--partial")
    assert (target_of(node, "one"), target_of(node, "two")) == ("demo/a", "demo/c")
    node.ctl("undo", change, "--force")
    assert target_of(node, "two") == "demo/a"


@pytest.mark.parametrize("verb", ["rotate", "deactivate", "delete"])
def test_no_undo_revives_a_secret(node, verb):
    key, secret = new_key(node, verb)
    admin(node, "PATCH", f"auth-keys/{key}", {"description": "edited"})
    edit = latest(node)
    node.ctl("keys", verb, key)
    assert changes(node)[0]["state"] == "permanent" and "never works again" in refusal(node, "--force", "--partial")
    node.ctl("undo", edit, "--force")
    assert node.models(secret).status == 401


def test_a_revoked_admin_token_stays_revoked(node):
    token = admin(node, "POST", "admin-tokens", {"name": "old", "role": "admin"})
    node.ctl("tokens", "revoke", "old")
    assert "never undone" in refusal(node)
    assert call(node, "GET", "changes", token=token["value"]).status == 401


@pytest.mark.parametrize("repair", ["undo", "apply"])
def test_only_the_disable_of_a_prune_is_lifted(node, repair):
    keys = [api_key(f"{repair}-{name}") for name in ("pruned", "before", "after")]
    apply(node, keys, "--owner", repair)
    admin(node, "PATCH", f"auth-keys/{repair}-before", {"enabled": False})
    apply(node, [], "--owner", repair, "--prune")
    admin(node, "PATCH", f"auth-keys/{repair}-after", {"enabled": False})
    node.ctl("undo") if repair == "undo" else apply(node, keys, "--owner", repair)
    assert [admin(node, "GET", f"auth-keys/{name}")["enabled"] for _, name, _ in keys] == [True, False, False]


def test_a_key_that_was_disabled_twice_stays_disabled(node):
    key, secret = new_key(node, "twice")
    first = call(node, "PATCH", f"auth-keys/{key}?wait=all", {"enabled": False}).headers["aurora-change"]
    admin(node, "PATCH", f"auth-keys/{key}", {"enabled": False})
    assert "stays disabled" in node.ctl("undo", first).stderr
    assert node.models(secret).status == 401


def test_an_undo_warns_of_what_still_needs_the_entity_that_it_deletes(node):
    apply(node, [("Guardrail", "needed", {"type": "pii_redact", "user_path": "/y"})])
    change = latest(node)
    apply(node, [("Workflow", "/#/y", {"guardrails": [{"ref": "needed", "step": 1}]})])
    assert "Workflow /#/y" in node.ctl("undo", change).stderr


def test_a_forced_undo_says_that_an_earlier_secret_returns(node):
    apply(node, [provider("http://127.0.0.1:9/v1")])
    apply(node, [provider("http://127.0.0.1:9/v1", queue_ms=5)])
    change = latest(node)
    apply(node, [provider("http://127.0.0.1:9/v1", "another")])
    assert "earlier secrets would return" in refusal(node, change)
    assert "--restore-secrets" in refusal(node, change, "--force")
    assert "has its earlier secrets again" in node.ctl("undo", change, "--force", "--restore-secrets").stderr


@pytest.mark.parametrize("field", [{"expires_at": "2026-01-01T00:00:00Z"}, {"enabled": False}])
def test_a_rotation_warns_if_its_secret_does_not_work(node, field):
    [name] = field
    apply(node, [api_key(name, **field)])
    assert f"warning: {name}: " in node.ctl("keys", "rotate", name).stderr
    assert admin(node, "POST", f"auth-keys/{name}/rotate")["warnings"][0].startswith(name)


def test_a_team_sees_and_undoes_only_its_own_entities(node):
    token = admin(node, "POST", "admin-tokens", {"name": "lead", "role": "team", "user_path": "/co/red"})["value"]
    apply(node, [api_key("red"), api_key("blue"), alias("demo/demo", "hidden")])
    mixed = latest(node)
    apply(node, [api_key("blue", description="theirs")])
    foreign = latest(node)
    apply(node, [("Budget", "path:/co/red@month", {"limit_usd": 5})])
    budget = latest(node)
    own = call(node, "PATCH", "auth-keys/red", {"description": "ours"}, token).headers["aurora-change"]

    listed = call(node, "GET", "changes", token=token)
    assert [change["id"] for change in listed.json()["changes"]] == [own, budget, mixed]
    assert b"blue" not in listed.body and b"hidden" not in listed.body
    statuses = [
        call(node, "POST", f"changes/{one}/undo", token=token).status for one in (foreign, budget, mixed, "latest")
    ]
    assert statuses == [404, 403, 409, 200]
    assert admin(node, "GET", "auth-keys/red")["description"] == ""


def test_the_history_is_paged_and_bad_options_write_nothing(node):
    for number in range(3):
        apply(node, [alias(f"demo/{number}", "paged")])
    ids = [change["id"] for change in changes(node, "--limit", "3")]
    for options in ("revert_on_errors=10", "revert_on_errors=2d", "revert_on_errors=1m&no_history=true"):
        refused = call(node, "DELETE", f"aliases/paged?{options}")
        assert (refused.status, refused.json()["error"]["param"]) == (400, "revert_on_errors")
    page = admin(node, "GET", "changes?page_size=2")
    rest = admin(node, "GET", f"changes?page_size=1&page_token={page['next_page_token']}")
    assert [change["id"] for change in page["changes"] + rest["changes"]] == ids


def test_a_failed_request_names_its_entity_and_the_targets_that_it_skipped(node):
    models = ["demo/demo-fail-500", "gone/model", "demo/demo"]
    admin(node, "PUT", "aliases/skips", {"targets": [{"model": m, "order": i} for i, m in enumerate(models)]})
    _, key = new_key(node, "skips", "--deny-models", "demo/demo")
    failed = node.chat(key, "skips").headers["x-request-id"]
    [row] = until(lambda: admin(node, "GET", f"usage/log?search={failed}")["entries"], "it is logged")
    assert (row["requested_model"], row["decided_by"]) == ("skips", "Provider demo")
    assert row["skipped_targets"] == [
        {"target": "demo/demo", "reason": "the API key may not use it"},
        {"target": "gone/model", "reason": "no enabled provider on this node has the model"},
    ]


@pytest.mark.parametrize("eraser", ["--no-history", "the encryption key was rotated"])
def test_earlier_secrets_are_erased(node, eraser):
    apply(node, [provider("http://127.0.0.1:9/v1", "leaked")])
    encrypted = stored_provider(node)[20:100]
    apply(node, [provider("http://127.0.0.1:9/v2", "leaked")])
    change = latest(node)
    assert any(encrypted in record for (record,) in query(node, "SELECT record FROM change_record"))
    if eraser == "--no-history":
        apply(node, [provider("http://127.0.0.1:9/v2", "new")])
        apply(node, [provider("http://127.0.0.1:9/v2", "new")], eraser)  # as an afterthought
    else:
        node.extra_env["AURORA_ENCRYPTION_KEY_PREVIOUS"] = node.env()["AURORA_ENCRYPTION_KEY"]
        node.extra_env["AURORA_ENCRYPTION_KEY"] = base64.b64encode(b"n" * 32).decode()
        restart(node)
        node.ctl("providers", "reencrypt")
    assert eraser in refusal(node) and eraser in refusal(node, change, "--force")
    assert not any(encrypted in record for (record,) in query(node, "SELECT record FROM change_record"))


def test_edits_that_meet_raise_an_event_and_a_node_that_was_away_fetches_the_history():
    with elastic(names=("n1", "n2")) as cluster:
        one, other = cluster.nodes
        other.kill("controlplane")
        apply(one, [alias("demo/a"), alias("demo/a", "alone")])
        change = latest(one)
        one.kill("controlplane")
        other.spawn("controlplane")
        until(lambda: apply(other, [alias("demo/b")], check=False).returncode == 0, "it writes alone", 30)
        one.spawn("controlplane")
        [message] = until(lambda: events(other, "concurrent_edits"), "the edits meet", 60)
        assert message.startswith("Alias chat was edited on several nodes")
        assert "Alias chat: it was edited since" in other.ctl("undo", change, "--partial").stderr
        assert call(other, "GET", "aliases/alone").status == 404
