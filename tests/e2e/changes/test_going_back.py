"""An undo and an exact restore bring policy back, but no credential that may have leaked."""

import base64
import hashlib
import json
import shutil
from pathlib import Path

import pytest
from policy.test_plans import at_terminal
from support.elastic import elastic, new_key
from support.mistakes import alias, api_key, apply, changes, provider
from support.node import Node, until
from support.plans import secret_of
from support.released import admin

from changes.test_undo import EVERY_KIND, call, latest, query, refusal, target_of

URL = "http://127.0.0.1:9/v1"
WITH_SECRET = {
    "Provider": lambda secret: provider(URL, secret),
    "McpServer": lambda secret: ("McpServer", "main", {"url": URL, "secret": secret, "enabled": False}),
    "Webhook": lambda secret: (
        "Webhook",
        "main",
        {"url": URL, "secret": "whsec_" + base64.b64encode(secret.encode()).decode(), "enabled": False},
    ),
    "Guardrail": lambda secret: (
        "Guardrail",
        "main",
        {"type": "webhook", "user_path": "/x", "config": {"url": URL, "headers": [{"name": "x-key", "value": secret}]}},
    ),
}
OLD, NEW = "the-secret-that-has-leaked-0001", "the-secret-that-replaces-it-0002"


@pytest.fixture
def node():
    own = Node()
    try:
        own.start()
        yield own
    finally:
        own.stop()


def stored(node, kind):
    return query(node, f"SELECT spec FROM resolved WHERE kind = '{kind}'")


def restore(node, *flags):
    return json.loads(node.ctl("backup", "restore", "yesterday", *flags).stdout)


def kept(restored):
    return {(one["kind"], one["name"]): one["action"] for one in restored["kept"]}


@pytest.mark.parametrize("kind", WITH_SECRET)
def test_a_rotated_secret_returns_only_on_request(node, kind):
    apply(node, [WITH_SECRET[kind](OLD)])
    leaked = stored(node, kind)
    node.ctl("backup", "create", "yesterday")
    apply(node, [WITH_SECRET[kind](NEW)])
    change, rotated = latest(node), stored(node, kind)

    for flags in ([], ["--yes"], ["--force", "--partial"]):
        assert "--restore-secrets" in refusal(node, *flags)
    assert call(node, "POST", f"changes/{change}/undo").status == 409
    plan = admin(node, "POST", f"plan/changes/{change}/undo")
    assert plan["harmful"] and plan["restores_secrets"]
    restored = node.ctl("backup", "restore", "yesterday", "--exact", "--yes")
    [left] = json.loads(restored.stdout)["kept"]
    assert "--restore-secrets" in restored.stderr
    assert left["kind"] == kind and "a secret that was replaced" in left["permanent"]
    assert stored(node, kind) == rotated

    assert restore(node, "--exact", "--restore-secrets")["reverted"] == 1 and stored(node, kind) == leaked
    node.ctl("undo", "--restore-secrets")
    assert stored(node, kind) == rotated
    node.ctl("undo", change, "--restore-secrets")
    assert stored(node, kind) == leaked


def test_a_person_is_asked_before_a_rotated_secret_returns(node):
    apply(node, [provider(URL, OLD)])
    leaked = stored(node, "Provider")
    apply(node, [provider(URL, NEW)])
    code, seen = at_terminal(node, "undo")
    assert code == 1 and "a secret that was replaced would be in use again" in seen
    assert stored(node, "Provider") != leaked
    assert at_terminal(node, "undo", answer=lambda: "y")[0] == 0 and stored(node, "Provider") == leaked


def test_a_secret_that_was_replaced_by_deleting_its_entity_needs_the_same_confirmation(node):
    apply(node, [provider(URL, OLD)])
    node.ctl("providers", "delete", "main")
    first_delete = latest(node)
    apply(node, [provider(URL, NEW)])
    node.ctl("providers", "delete", "main")
    second_delete = latest(node)
    assert "--restore-secrets" in refusal(node, first_delete)
    node.ctl("undo", second_delete)


@pytest.mark.parametrize("stop", [{"enabled": False}, {"expires_at": "2026-01-01T00:00:00Z"}, "prune"])
def test_the_undo_of_a_larger_change_leaves_its_keys_stopped(node, stop):
    secret = secret_of("leaked")
    sha256 = hashlib.sha256(secret.encode()).hexdigest()
    apply(node, [alias("demo/demo"), api_key("leaked", sha256=sha256)], "--owner", "git")
    until(lambda: node.models(secret).status == 200, "the key works")
    keys = [] if stop == "prune" else [api_key("leaked", sha256=sha256, **stop)]
    apply(node, [alias("demo/typo"), *keys], "--owner", "git", "--prune")
    change = latest(node)

    assert f"aurora-ctl undo {change} --enable-keys" in node.ctl("undo", "--yes").stderr
    assert target_of(node, "chat") == "demo/demo" and node.models(secret).status == 401
    assert changes(node, change)[0]["state"] == "partly_undone"
    node.ctl("undo", change, "--enable-keys")
    until(lambda: node.models(secret).status == 200, "the key works again")


def test_a_restore_lists_a_deleted_alias_and_offers_to_bring_it_back(node):
    apply(node, [alias("demo/demo"), alias("demo/a", "same")])
    node.ctl("backup", "create", "yesterday")
    node.ctl("aliases", "delete", "chat")
    apply(node, [alias("demo/b", "same"), alias("demo/demo", "newer")])
    apply(node, [alias("demo/a", "same")])

    merged = node.ctl("backup", "restore", "yesterday")
    assert kept(json.loads(merged.stdout)) == {("Alias", "chat"): "deleted", ("Alias", "newer"): "created"}
    assert "--exact" in merged.stderr
    planned = {one["name"]: one["result"] for one in restore(node, "--exact", "--plan")["entities"]}
    assert planned == {"chat": "created", "newer": "deleted"}
    assert call(node, "GET", "aliases/chat").status == 404

    exact = restore(node, "--exact")
    assert (exact["reverted"], exact["kept"]) == (2, [])
    assert target_of(node, "chat") == "demo/demo" and call(node, "GET", "aliases/newer").status == 404
    assert restore(node, "--exact")["reverted"] == 0
    node.ctl("undo")
    assert call(node, "GET", "aliases/chat").status == 404 and target_of(node, "newer") == "demo/demo"


def test_an_exact_restore_covers_every_kind(node):
    others = [one for one in EVERY_KIND if one[0] != "AuthKey"]
    node.ctl("backup", "create", "empty")
    empty = node.ctl("export").stdout
    apply(node, others, "--owner", "all")
    whole = node.ctl("export").stdout
    node.ctl("backup", "create", "yesterday")

    node.ctl("workflows", "delete", "/#/x")
    node.ctl("backup", "restore", "empty", "--exact")
    assert node.ctl("export").stdout == empty
    assert restore(node, "--exact", "--restore-secrets")["reverted"] == len(others)
    assert node.ctl("export").stdout == whole


def test_revocations_and_blocks_outlast_an_exact_restore(node):
    keys = {name: new_key(node, name) for name in ("deactivate", "delete", "rotate", "disabled", "expired", "edited")}
    _, blocked = new_key(node, "owned", "--owner", "ana@example.com")
    token = admin(node, "POST", "admin-tokens", {"name": "old", "role": "admin"})["value"]
    node.ctl("backup", "create", "yesterday")

    for name, (key, _) in keys.items():
        admin(node, "PATCH", f"auth-keys/{key}", {"description": "edited"})
        if name in ("deactivate", "delete", "rotate"):
            node.ctl("keys", name, key)
    admin(node, "PATCH", f"auth-keys/{keys['disabled'][0]}", {"enabled": False})
    admin(node, "PATCH", f"auth-keys/{keys['expired'][0]}", {"expires_at": "2026-01-01T00:00:00Z"})
    node.ctl("people", "block", "ana@example.com")
    node.ctl("tokens", "revoke", "old")
    _, newer = new_key(node, "newer")

    assert any("stays" in warning for warning in restore(node, "--exact", "--plan")["warnings"])
    restored = restore(node, "--exact", "--restore-secrets")
    assert all(one["permanent"] for one in restored["kept"]) and restored["revertible"] == 0
    assert {"AdminToken", "PersonBlock"} < {kind for kind, _ in kept(restored)}
    assert [name for name, (_, secret) in keys.items() if node.models(secret).status == 200] == ["edited"]
    assert admin(node, "GET", f"auth-keys/{keys['edited'][0]}")["description"] == ""
    assert node.models(blocked).status != 200 and node.models(newer).status == 401
    assert call(node, "GET", "changes", token=token).status == 401


def test_options_that_need_an_exact_restore_are_rejected_without_it(node):
    node.ctl("backup", "create", "yesterday")
    for flag in ("--plan", "--restore-secrets"):
        assert node.ctl("backup", "restore", "yesterday", flag, check=False).returncode == 2
    assert call(node, "POST", "backups/yesterday/restore", {"restore_secrets": True}).status == 400
    assert call(node, "POST", "plan/backups/yesterday/restore", {}).status == 400
    assert call(node, "POST", "plan/backups/missing/restore", {"exact": True}).status == 404


def test_an_exact_restore_is_planned_and_made_on_the_node_that_has_the_file():
    with elastic(names=("n1", "n2")) as cluster:
        one, other = cluster.nodes
        apply(one, [alias("demo/demo")], "--wait", "all")
        one.ctl("backup", "create", "yesterday")
        other.ctl("aliases", "delete", "chat", "--wait", "all")
        assert [entity["name"] for entity in restore(other, "--node", "n1", "--exact", "--plan")["entities"]] == [
            "chat"
        ]
        restore(other, "--node", "n1", "--exact", "--wait", "all")
        assert target_of(other, "chat") == "demo/demo"


def test_the_plan_of_a_restore_into_a_new_cluster_includes_what_the_merge_brings(node):
    apply(node, [alias("demo/demo"), provider(URL), api_key("app")])
    node.ctl("backup", "create", "yesterday")
    fresh = Node()
    try:
        fresh.start()
        apply(fresh, [alias("demo/demo", "newer")])
        shutil.copytree(Path(node.state, "backups"), Path(fresh.state, "backups"), dirs_exist_ok=True)
        plan = restore(fresh, "--new-cluster", "--exact", "--plan")
        results = {one["name"]: one["result"] for one in plan["entities"]}
        assert results == {"chat": "created", "main": "created", "app": "created", "newer": "deleted"}
        assert restore(fresh, "--new-cluster", "--exact")["kept"] == []
        assert fresh.ctl("export").stdout == node.ctl("export").stdout
    finally:
        fresh.stop()
