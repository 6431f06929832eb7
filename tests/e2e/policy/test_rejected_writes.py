"""A write that would grant more than it appears to is rejected, and an explicit 0 means what it says."""

from __future__ import annotations

import hashlib
import json
from typing import Any

import pytest
from support.node import Node, until
from support.released import admin

from policy.test_authority import call, ctl, expect, export, new_token


def rest(node: Node, method: str, path: str, body: Any = None) -> Any:
    return call(node, node.token, method, path, body)


def rejection(node: Node, method: str, path: str, body: Any = None, status: int = 400) -> str:
    response = rest(node, method, path, body)
    assert response.status == status, response.body
    return str(response.json()["error"]["message"])


def doc(kind: str, name: str, **spec: Any) -> dict[str, Any]:
    return {"kind": kind, "name": name, "spec": spec}


def is_enabled(node: Node, key_id: str) -> bool:
    return bool(admin(node, "GET", f"auth-keys/{key_id}")["enabled"])


def import_keys(node: Node, **fields: Any) -> str:
    """Imports one key, and returns its secret."""
    secret = "sk-from-litellm-0123456789"
    key = {"token": hashlib.sha256(secret.encode()).hexdigest(), "key_alias": "moved", **fields}
    path = f"{node.dir}/keys.json"
    with open(path, "w") as file:
        json.dump({"keys": [key]}, file)
    node.ctl("import", "litellm", path, "--apply", "--wait", "all")
    return secret


@pytest.mark.parametrize("flags", [(), ("--owner", "git", "--prune")], ids=["no owner", "owner"])
def test_an_unchanged_export_leaves_a_disabled_key_disabled(node: Node, flags: tuple[str, ...]) -> None:
    key_id, secret = node.create_key("leaked")
    files = export(node)
    ctl(node, "apply", *flags, files=files)
    node.ctl("keys", "update", "leaked", "--enabled", "false")

    for _ in range(2):
        assert "--enabled true` enables it" in ctl(node, "apply", *flags, files=files).stderr
        assert not is_enabled(node, key_id)
    expect(node, secret, works=False)
    node.ctl("keys", "update", "leaked", "--enabled", "true")
    expect(node, secret, works=True)


def test_an_edit_of_the_owners_files_enables_a_key_that_was_disabled_by_hand(node: Node) -> None:
    def apply(enabled: bool) -> bool:
        ctl(node, "apply", "--owner", "git", files=[doc("AuthKey", "app", enabled=enabled)])
        return is_enabled(node, "app")

    apply(True)
    node.ctl("keys", "update", "app", "--enabled", "false")
    assert [apply(True), apply(False), apply(True)] == [False, False, True]

    # A disable by hand that follows that of the files outlasts their edit.
    apply(False)
    node.ctl("keys", "update", "app", "--enabled", "false")
    assert [apply(False), apply(True)] == [False, False]


def test_a_repeated_import_leaves_a_disabled_key_disabled(node: Node) -> None:
    secret = import_keys(node)
    expect(node, secret, works=True)
    node.ctl("keys", "update", "moved", "--enabled", "false")
    import_keys(node)
    assert not is_enabled(node, "moved")
    expect(node, secret, works=False)


def test_an_import_leaves_no_key_without_its_budget(node: Node) -> None:
    secret = import_keys(node, max_budget=5, spend=5, budget_duration="14d")
    assert admin(node, "GET", "budgets/key:moved@month")["limit_usd"] == 5
    until(lambda: node.chat(secret).status == 429, "the budget is spent")

    import_keys(node, model_max_budget={"gpt-4o": {"budget_limit": 1, "time_period": "1d"}})
    expect(node, secret, works=False)


def test_a_misspelt_team_is_rejected_on_every_way_in(node: Node) -> None:
    node.ctl("teams", "create", "sales", "--budget", "5")
    key_id, _ = node.create_key("crm", "--team", "sales")
    for path in ("/slaes", "/Sales", "/salez", "/sale/app"):
        assert "write /sales" in ctl(node, "keys", "create", "--name", "x", "--team", path[1:], code=1).stderr
        assert "write /sales" in rejection(node, "POST", "auth-keys", {"name": "x", "user_path": path})
        assert "write /sales" in rejection(node, "PATCH", f"auth-keys/{key_id}", {"user_path": path})
        assert "write /sales" in ctl(node, "diff", files=[doc("AuthKey", "x", user_path=path)], code=2).stderr
        assert "write /sales" in ctl(node, "budgets", "set", path, "--usd", "1", code=2).stderr
    assert "is empty" in ctl(node, "keys", "create", "--name", "x", "--user-path", "", code=2).stderr
    assert [key["user_path"] for key in admin(node, "GET", "auth-keys")["auth_keys"]] == ["/sales"]

    together = [doc("AuthKey", "y", user_path="/lgeal"), doc("Team", "/legal", budget_usd=1)]
    assert "write /legal" in ctl(node, "apply", files=together, code=2).stderr


def test_neither_an_edit_nor_a_short_name_declares_another_team(node: Node) -> None:
    for team in ("sales", "acme/research"):
        node.ctl("teams", "create", team)
    assert "write /sales" in rejection(node, "PUT", "teams/%2Fslaes", {"denied_models": ["demo/demo"]})
    assert "write /sales" in ctl(node, "teams", "set", "slaes", "--deny-models", "demo/demo", code=2).stderr
    assert "write /acme/research" in rejection(node, "POST", "auth-keys", {"name": "x", "user_path": "/research"})
    assert [team["path"] for team in admin(node, "GET", "teams")["teams"]] == ["/acme/research", "/sales"]


def test_an_unchanged_export_leaves_a_key_stopped_whose_expiry_was_set_to_the_past(node: Node) -> None:
    _, secret = node.create_key("leaked")
    files = export(node)
    node.ctl("keys", "update", "leaked", "--expires", "2020-01-01")
    assert "stays so" in ctl(node, "apply", "--exact", files=files).stderr
    expect(node, secret, works=False)

    node.ctl("keys", "update", "leaked", "--expires", "2099-01-01")
    ctl(node, "apply", "--exact", files=files)
    expect(node, secret, works=True)


def test_a_pruned_key_keeps_its_budget(node: Node) -> None:
    files = [doc("Team", "/sales")]
    key_id, secret = node.create_key("mine", "--budget", "1")
    ctl(node, "apply", "--exact", files=files)
    expect(node, secret, works=False)
    ctl(node, "diff", "--exact", files=files)
    assert [one["scope"] for one in admin(node, "GET", "budgets")["budgets"]] == [f"key:{key_id}"]


def test_a_path_that_is_meant_is_accepted(node: Node) -> None:
    for team in ("sales", "sale", "team-1"):
        node.ctl("teams", "create", team)
    node.ctl("budgets", "set", "/sales/john", "--usd", "1")
    for path in ("sale", "team-2", "marketing", "sales/jon"):
        node.create_key(path.replace("/", "-"), "--team", path)

    # A stray key from before its team was declared can still be edited and applied.
    key_id, _ = node.create_key("early", "--team", "lgeal")
    node.ctl("teams", "create", "legal")
    assert rest(node, "PUT", f"auth-keys/{key_id}", admin(node, "GET", f"auth-keys/{key_id}")).status == 200
    ctl(node, "apply", files=export(node))


def test_a_team_learns_no_other_teams_name_from_a_rejection(node: Node) -> None:
    node.ctl("teams", "create", "merger")
    token = new_token(node, "team", "--user-path", "/eng")
    for path, body in (
        ("auth-keys", {"name": "x", "user_path": "/mreger"}),
        ("budgets", {"scope": "key:merger", "period": "day", "limit_usd": 1}),
    ):
        response = call(node, token, "POST", path, body)
        assert response.status == 403 and b"/merger" not in response.body, response.body


def test_a_budget_for_a_key_that_is_not_meant_is_rejected(node: Node) -> None:
    node.ctl("teams", "create", "sales")
    key_id, _ = node.create_key("crm-bot", "--team", "emea/retail", "--owner", "cy@example.com")
    meant = {"sales": "/sales", "Retail": "/emea/retail", "cy@example.com": "/emea/retail/cy@example.com"}
    for name, path in meant.items():
        assert f"write {path}" in ctl(node, "budgets", "set", name, "--usd", "5", code=2).stderr
    assert "write /sales" in ctl(node, "session-caps", "set", "sales", "--usd", "5", code=2).stderr
    assert "did you mean crm-bot" in ctl(node, "budgets", "set", "crm-bto", "--usd", "5", code=2).stderr
    assert f"write key:{key_id}" in rejection(node, "PUT", "budgets/key:crm-bot@month", {"limit_usd": 5})
    assert admin(node, "GET", "budgets")["budgets"] == []

    assert "limits nothing yet" in node.ctl("budgets", "set", "tomorrow", "--usd", "5").stderr
    ctl(node, "apply", files=[doc("Budget", "key:sales@month", limit_usd=5), doc("AuthKey", "sales")])


def test_a_model_may_be_denied_before_it_exists_but_not_by_a_misspelt_name(node: Node) -> None:
    create = ("keys", "create", "--name", "x", "--deny-models")
    assert "write demo/demo-slow" in ctl(node, *create, "demo/demo-solw", code=1).stderr
    assert "write demo," in ctl(node, *create, "dmeo/*", code=1).stderr
    ctl(node, *create, "gpt-9,next-vendor/*")


def test_create_does_not_overwrite(node: Node) -> None:
    node.ctl("teams", "create", "ops", "--budget", "500")
    assert "already exists" in ctl(node, "teams", "create", "ops", "--budget", "5", code=6).stderr
    assert "Team /ops already exists" in rejection(node, "POST", "teams", {"path": "/ops"}, 409)
    budget = {"scope": "path:/ops", "period": "month", "limit_usd": 5}
    assert rest(node, "POST", "budgets", budget).json()["error"]["code"] == "already_exists"
    assert admin(node, "GET", "teams/ops")["budget_usd"] == 500

    node.ctl("budgets", "set", "/undeclared", "--usd", "7")
    assert "already exists" in ctl(node, "teams", "create", "undeclared", "--budget", "70", code=6).stderr
    node.ctl("teams", "create", "undeclared")
    assert admin(node, "GET", "teams/undeclared")["budget_usd"] == 7


def test_a_second_workflow_for_a_scope_does_not_stop_the_guardrails_of_the_first(node: Node) -> None:
    _, secret = node.create_key("app", "--team", "eng")
    words = {"type": "regex_block", "user_path": "/other", "config": {"patterns": ["forbidden"]}}
    admin(node, "PUT", "guardrails/words", words)
    admin(node, "POST", "workflows?wait=all", {"user_path": "/eng", "guardrails": [{"ref": "words"}]})
    second = {"user_path": "/eng", "features": {"cache": False}}
    assert "already exists; replace it with PUT" in rejection(node, "POST", "workflows", second, 409)
    assert node.chat(secret, text="forbidden").status == 400

    admin(node, "PUT", "workflows/%2F%23%2Feng?wait=all", second)
    assert node.chat(secret, text="forbidden").status == 200


def test_a_team_with_working_keys_is_deleted_only_together_with_them(node: Node) -> None:
    node.ctl("teams", "create", "eng", "--models", "demo/demo")
    inside = [node.create_key(name, "--team", team)[1] for name, team in (("a", "eng"), ("b", "eng/ml"))]
    _, outside = node.create_key("c", "--team", "engine")
    assert "2 working keys" in ctl(node, "teams", "delete", "eng", code=6).stderr
    assert "disable_keys" in rejection(node, "DELETE", "teams/eng", status=409)
    assert rest(node, "GET", "teams/eng").status == 200

    node.ctl("teams", "delete", "eng", "--disable-keys")
    assert [node.models(secret).status == 200 for secret in (*inside, outside)] == [False, False, True]
    node.ctl("teams", "create", "eng")
    node.ctl("teams", "delete", "eng")
    node.ctl("teams", "create", "engine")
    admin(node, "DELETE", "teams/engine?disable_keys=true")
    expect(node, outside, works=False)


def test_a_team_is_pruned_only_if_its_keys_stop(node: Node) -> None:
    owned = ("--owner", "git", "--prune")
    ctl(node, "apply", *owned, files=[doc("Team", "/eng", budget_usd=5), doc("AuthKey", "app", user_path="/eng")])
    node.create_key("by-hand", "--team", "eng")
    for command in ("diff", "apply"):
        assert "1 working key (by-hand)" in ctl(node, command, *owned, files=[], code=1).stderr
    assert admin(node, "GET", "teams/eng")["budget_usd"] == 5 and is_enabled(node, "app")

    node.ctl("keys", "update", "by-hand", "--enabled", "false")
    ctl(node, "apply", *owned, files=[])
    assert rest(node, "GET", "teams/eng").status == 404


@pytest.mark.parametrize(
    "lines", ["allowed_models:\n  # - demo/demo", "user_path:", 'user_path: ""', "rate_limits: {tokens_per_day: }"]
)
def test_a_restriction_without_a_value_is_rejected_with_its_line(shared: Node, lines: str) -> None:
    text = f"kind: AuthKey\nname: blank\nspec:\n  {lines}\n  name: blank\n"
    said = ctl(shared, "apply", files=text, code=2).stderr
    assert "line 4: " in said and "has no value" in said, said
    assert rest(shared, "GET", "auth-keys/blank").status == 404


def test_null_still_means_any(shared: Node) -> None:
    ctl(shared, "apply", files="kind: AuthKey\nname: any\nspec:\n  allowed_models: null\n  expires_at: ~\n")


def test_an_owner_keeps_its_leading_zeros_so_that_a_block_stops_the_key(node: Node) -> None:
    text = "kind: AuthKey\nname: clerk\nspec:\n  user_path: /hr\n  owner: 004711\n  rate_limits: {tokens_per_day: 0900}"
    ctl(node, "apply", files=text)
    secret = json.loads(node.ctl("keys", "rotate", "clerk").stdout)["value"]
    assert admin(node, "GET", "auth-keys/clerk")["rate_limits"]["tokens_per_day"] == 900
    node.ctl("people", "block", "004711")
    expect(node, secret, works=False)
    assert "put it in quotes" in ctl(node, "apply", files="kind: AuthKey\nname: 007\nspec: {}\n", code=2).stderr


def test_the_second_document_of_a_key_cannot_drop_the_restrictions_of_the_first(shared: Node) -> None:
    first = doc("AuthKey", "twin", allowed_models=["demo/demo"])
    assert "merge the two" in ctl(shared, "apply", files=[first, doc("AuthKey", "twin")], code=2).stderr
    ctl(shared, "apply", files=[first, first])


def test_a_target_with_the_weight_0_gets_no_request(node: Node) -> None:
    _, secret = node.create_key()
    targets = [{"model": "demo/demo-slow", "weight": 0}, {"model": "demo/demo"}]
    admin(node, "PUT", "aliases/chat?wait=all", {"targets": targets})
    assert {node.chat(secret, "chat").json()["model"] for _ in range(30)} == {"demo"}

    node.ctl("aliases", "set", "chat", "--queue-ms", "5")
    assert [target["weight"] for target in admin(node, "GET", "aliases/chat")["targets"]] == [0, None]
    assert "none would serve" in rejection(node, "PUT", "aliases/chat", {"targets": targets[:1]})


def test_a_rate_limit_rejects_0_and_can_be_written_back_as_it_was_read(node: Node) -> None:
    key_id, _ = node.create_key("app", "--team", "eng", "--rpm", "5")
    node.ctl("rate-limits", "set", "/eng", "--tpm", "900")
    for zero in (0, 0.0, "0"):
        limits = {"requests_per_minute": zero, "tokens_per_day": 5}
        assert "write a number above 0, or null" in rejection(node, "PUT", "rate-limits/path:/eng", limits)
        assert "0 is not allowed" in rejection(node, "PATCH", f"auth-keys/{key_id}", {"rate_limits": limits})
    assert "0 is not allowed" in ctl(node, "keys", "update", "app", "--rpm", "0", code=2).stderr
    assert "0 is not allowed" in ctl(node, "rate-limits", "set", "/eng", "--rpm", "0", code=2).stderr

    for path in (f"auth-keys/{key_id}", "rate-limits/path:/eng"):
        read = admin(node, "GET", path)
        assert read.get("rate_limits", read)["requests_per_day"] is None
        admin(node, "PUT", path, read)
        assert admin(node, "GET", path) == read
    node.ctl("keys", "update", "app", "--rpm", "none")
    assert admin(node, "GET", f"auth-keys/{key_id}")["rate_limits"]["requests_per_minute"] is None


@pytest.mark.parametrize("flag", ["--usd", "--requests"])
def test_a_session_cap_of_0_admits_no_request(node: Node, flag: str) -> None:
    _, secret = node.create_key("agent", "--team", "eng")
    body = {"model": "demo/demo", "messages": [{"role": "user", "content": "hello"}]}
    headers = {"authorization": f"Bearer {secret}", "x-session-id": "one"}
    node.ctl("session-caps", "set", "/eng", flag, "0", "--wait", "all")
    response = node.request(node.proxy, "POST", "/v1/chat/completions", body, headers)
    assert (response.status, response.json()["error"]["code"]) == (429, "session_cap_exceeded")
    assert ctl(node, "diff", files=export(node)).stdout == ""

    team = new_token(node, "team", "--user-path", "/eng")
    assert call(node, team, "PUT", "session-caps/path:/eng", {}).status == 403
    node.ctl("session-caps", "set", "/eng", flag, "none", "--wait", "all")
    assert node.request(node.proxy, "POST", "/v1/chat/completions", body, headers).status == 200
