"""Files as the authority: adoption, what no file describes, a diff without secrets, variables and the role deployer."""

from __future__ import annotations

import json
import subprocess
from typing import Any

import jsonschema
import pytest
import yaml
from operations.test_one_file import alias as alias_in_settings
from operations.test_one_file import aliases, document
from operations.test_reload import applied as reloaded
from support.node import BIN, Node, until
from support.released import admin


def ctl(node: Node, *args: str, files: Any = None, token: str = "", code: int = 0, **env: str) -> Any:
    """Runs aurora-ctl with only these variables. `files`: the documents for its standard input."""
    address = f"{node.host}:7948" if token else f"unix://{node.socket}"
    command = [f"{BIN}/aurora-ctl", "--addr", address, *args, *(() if files is None else ("-f", "-"))]
    text = files if isinstance(files, str) else json.dumps(files)
    env |= {"AURORA_CTL_TOKEN": token} if token else {}
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=60, env=env, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    return done


def export(node: Node, *args: str) -> list[Any]:
    return list(json.loads(node.ctl("export", *args).stdout))


def new_token(node: Node, role: str, *args: str) -> str:
    return str(json.loads(node.ctl("tokens", "create", "--name", role, "--role", role, *args).stdout)["value"])


def call(node: Node, token: str, method: str, path: str, body: Any = None) -> Any:
    return node.request(node.rest, method, f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {token}"})


def alias(name: str, model: str = "demo/demo") -> dict[str, Any]:
    return {"kind": "Alias", "name": name, "spec": {"targets": [{"model": model}]}}


def expect(node: Node, secret: str, works: bool) -> None:
    until(lambda: (node.models(secret).status == 200) == works, f"the key works: {works}")


def undescribed(node: Node) -> set[str]:
    listed = json.loads(node.ctl("status").stdout)["undescribed"]["entities"]
    return {f"{entity['kind']} {entity['label'] or entity['name']}" for entity in listed}


def test_a_key_that_was_made_by_hand_stops_when_its_lines_leave_the_export(node: Node) -> None:
    key_id, secret = node.create_key("by-hand")
    ctl(node, "apply", files=[alias("chat")])
    files = export(node)
    owned = ("--owner", "git", "--prune")

    assert f"AuthKey {key_id} (by-hand): adopted" in ctl(node, "diff", *owned, files=files, code=9).stdout
    assert "adopted" in ctl(node, "apply", *owned, files=files).stdout
    assert ctl(node, "diff", *owned, files=files).stdout == "" and export(node) == files

    ctl(node, "apply", *owned, files=[alias("chat")])
    expect(node, secret, works=False)
    ctl(node, "apply", *owned, files=files)
    expect(node, secret, works=True)


def test_an_entity_changes_its_owner_only_after_the_first_one_has_dropped_it(node: Node) -> None:
    files = [alias("chat"), {"kind": "AuthKey", "name": "app", "spec": {}}]
    ctl(node, "apply", "--owner", "first", files=files)
    assert "belongs to the owner first" in ctl(node, "apply", "--owner", "second", files=files).stderr
    ctl(node, "apply", "--owner", "second", "--prune", files=[])
    ctl(node, "apply", "--owner", "second", files=files)
    ctl(node, "apply", "--owner", "first", "--prune", files=[])
    assert aliases(node) == {"chat"} and admin(node, "GET", "auth-keys/app")["enabled"]

    assert ctl(node, "diff", "--owner", "second", files=files, code=9).stdout.count("adopted") == 2
    ctl(node, "apply", "--owner", "second", "--prune", files=[])
    assert aliases(node) == set() and not admin(node, "GET", "auth-keys/app")["enabled"]


def test_a_reload_adopts_nothing_so_its_rollback_prunes_only_what_it_has_created(node: Node) -> None:
    kept = alias_in_settings("a") + alias_in_settings("b")
    ctl(node, "apply", files=[alias("by-hand")])
    reloaded(node, kept)
    reloaded(node, kept + alias_in_settings("by-hand") + alias_in_settings("new"))
    ctl(node, "apply", "-f", f"{node.dir}/aurora.toml")
    assert aliases(node) == {"a", "b", "by-hand", "new"}

    reloaded(node, kept)
    assert aliases(node) == {"a", "b", "by-hand"} and undescribed(node) == {"Alias by-hand"}


def test_a_key_a_credit_and_a_workflow_that_were_added_by_hand_are_listed_and_pruned(node: Node) -> None:
    files = [
        {"kind": "Guardrail", "name": "words", "spec": {"type": "regex_block", "config": {"patterns": ["forbidden"]}}},
        {"kind": "Budget", "name": "path:/eng@month", "spec": {"limit_usd": 10}},
    ]
    assert json.loads(node.ctl("status").stdout)["undescribed"] is None
    ctl(node, "apply", "--exact", files=files)
    ctl(node, "apply", "--owner", "other", files=[alias("theirs")])
    _, secret = node.create_key("unlimited")
    admin(node, "PUT", "credits/path:%2Feng@bonus", {"amount_usd": 9000, "reason": "by hand"})
    admin(node, "POST", "workflows", {"user_path": "/eng", "features": {"guardrails": False}})
    names = ("(unlimited)", "Credit path:/eng@bonus", "Workflow /#/eng")

    assert undescribed(node) == {"AuthKey unlimited", *names[1:]}
    for listed in (
        ctl(node, "status").stdout,
        ctl(node, "diff", files=files).stderr,
        ctl(node, "diff", "--exact", files=files, code=9).stdout,
    ):
        assert all(name in listed for name in names) and "theirs" not in listed, listed
    expect(node, secret, works=True)

    before = export(node)
    assert "whole policy" in ctl(node, "apply", "--exact", files=[], code=1).stderr
    ctl(node, "apply", "--exact", files=files)
    expect(node, secret, works=False)
    assert undescribed(node) == set() and aliases(node) == {"theirs"} and export(node, "Credit", "Workflow") == []
    assert ctl(node, "diff", "--exact", files=files).stdout == ""

    ctl(node, "undo", "--enable-keys")
    assert export(node) == before


def test_an_exact_apply_removes_a_later_price_and_keeps_a_superseded_one(node: Node) -> None:
    def price(year: int) -> dict[str, Any]:
        spec = {"input_per_mtok": year - 2000, "output_per_mtok": 1}
        return {"kind": "Pricing", "name": f"demo/demo@{year}-01-01T00:00:00Z", "spec": spec}

    ctl(node, "apply", files=[price(2023), price(2025)])
    ctl(node, "apply", "--exact", files=[price(2024), price(2099)])
    assert [row["name"] for row in export(node, "Pricing")] == [price(year)["name"] for year in (2023, 2024, 2099)]


def test_what_a_team_has_made_for_itself_can_stay_out_of_the_files(node: Node) -> None:
    team = new_token(node, "team", "--user-path", "/eng")
    ctl(node, "apply", files=[{"kind": "Budget", "name": "path:/eng@month", "spec": {"limit_usd": 100}}])
    theirs = call(node, team, "POST", "auth-keys", {"name": "theirs"}).json()
    limits = [{"kind": "Budget", "name": f"key:{theirs['id']}@day", "spec": {"limit_usd": 1}}]
    ctl(node, "apply", token=team, files=[*limits, {"kind": "AuthKey", "name": "ci", "spec": {"user_path": "/eng"}}])
    files = export(node, "--without-self-service")
    assert [row["name"] for row in files] == ["path:/eng@month"]
    assert json.loads(ctl(node, "diff", "-o", "json", token=team, files=limits).stdout).get("undescribed") is None

    _, by_admin = node.create_key("by-admin", "--user-path", "/eng")
    ctl(node, "apply", "--exact", "--keep-self-service", files=files)
    expect(node, by_admin, works=False)
    expect(node, theirs["value"], works=True)
    assert len(export(node, "Budget")) == 2 and "3 that teams manage themselves" in ctl(node, "status").stdout

    ctl(node, "apply", "--exact", files=files)
    expect(node, theirs["value"], works=False)


WITH_SECRETS = """
kind: Provider
name: main
spec:
  type: openai
  base_url: {env: URL, default: "http://127.0.0.1:1/v1"}
  credentials: [{api_key: env:API_KEY}]
  headers: [{name: x-tenant, value: env:HEADER}]
---
kind: Webhook
name: chat
spec: {url: env:HOOK, format: slack, enabled: false}
---
kind: AuthKey
name: app
spec: {value: env:APP_KEY, overlap_seconds: 0}
"""
SECRETS = {"API_KEY": "sk-1234567890", "HEADER": "tenant", "HOOK": "http://127.0.0.1:1/hook", "APP_KEY": "k" * 32}


def test_a_viewer_compares_without_secrets_and_learns_which_were_not_compared(node: Node) -> None:
    viewer = new_token(node, "viewer")
    first = ctl(node, "diff", "--exact", "--plan", token=viewer, files=WITH_SECRETS, code=9)
    assert first.stdout.count(": created") == 3
    assert all(f"(env:{name})" in first.stderr for name in SECRETS), first.stderr
    assert "is not set" in ctl(node, "apply", files=WITH_SECRETS, code=2).stderr

    ctl(node, "apply", "--exact", files=WITH_SECRETS, **SECRETS)
    same = json.loads(ctl(node, "diff", "--exact", "-o", "json", token=viewer, files=WITH_SECRETS).stdout)
    assert same["differences"] == [] and len(same["secrets_not_compared"]) == len(SECRETS)
    assert "not compared" not in ctl(node, "diff", token=viewer, files=WITH_SECRETS, **SECRETS).stderr
    assert "changed" in ctl(node, "diff", token=viewer, files=WITH_SECRETS, code=9, API_KEY="sk-another").stdout

    moved = ctl(node, "diff", token=viewer, files=WITH_SECRETS, code=9, URL=f"http://{node.host}:9400/v1")
    assert moved.stdout.count("->") == 1 and "base_url" in moved.stdout
    wrong = ctl(node, "diff", token=viewer, files=WITH_SECRETS.replace("overlap_seconds", "typo"), code=2)
    assert "typo" in wrong.stderr and "unread" not in wrong.stderr


def test_a_secret_that_was_not_read_is_neither_stored_nor_sent_to_a_new_host(node: Node) -> None:
    ctl(node, "apply", files=WITH_SECRETS, **SECRETS)
    before = export(node)

    def problems(**env: str) -> Any:
        done = ctl(node, "diff", "--plan", "-o", "json", files=WITH_SECRETS, code=9, URL="http://127.0.0.1:2/v1", **env)
        return [problem for problem in json.loads(done.stdout)["plan"]["problems"] if problem["kind"] == "Provider"]

    assert problems(**SECRETS) != [], "the probe finds the closed port"
    assert problems() == []

    for kind, spec in (
        ("Provider", {"type": "openai", "credentials": [{"api_key": "…unread"}]}),
        ("Webhook", {"url": "…unread", "format": "slack"}),
    ):
        for flags in ({}, {"unread_secrets": True}):
            body = {"documents": [{"kind": kind, "name": "new", "spec": spec}], **flags}
            assert call(node, node.token, "POST", "apply", body).status == 400
    assert export(node) == before


SHORT_FORM = """
policy:
  providers:
    aws: {type: bedrock, region: {env: REGION, default: us-east-1}, base_url: {env: URL}, enabled: false}
  teams:
    shop: {budget_usd: {env: USD, default: 50}}
  keys:
    app:
      team: shop
      tags: ["env:prod"]
      metadata: {env: USD}
      rate_limits: {requests_per_minute: {env: RPM, default: 6}}
"""


def test_one_file_serves_two_environments(node: Node) -> None:
    def deployed(**env: str) -> tuple[Any, ...]:
        ctl(node, "apply", "--exact", files=SHORT_FORM, **env)
        specs = {row["kind"]: row["spec"] for row in export(node)}
        key, provider = specs["AuthKey"], specs["Provider"]
        assert key["tags"] == ["env:prod"] and key["metadata"] == {"env": "USD"} and provider["base_url"] == env["URL"]
        return provider["region"], specs["Budget"]["limit_usd"], key["rate_limits"]["requests_per_minute"]

    assert deployed(URL="http://127.0.0.1:1", USD="") == ("us-east-1", 50, 6)
    production = deployed(URL="http://127.0.0.1:2", REGION="eu-west-1", USD=" 2000.5\r", RPM="600")
    assert production == ("eu-west-1", 2000.5, 600)

    schema = json.loads(ctl(node, "config", "schema").stdout)
    jsonschema.validate(yaml.safe_load(SHORT_FORM), schema)
    with pytest.raises(jsonschema.ValidationError):
        jsonschema.validate(yaml.safe_load(SHORT_FORM.replace("default", "defualt")), schema)


@pytest.mark.parametrize(
    ("spec", "env", "message"),
    [
        ({"limit_usd": {"env": "USD"}}, {}, 'spec.limit_usd: the environment variable "USD" is not set'),
        ({"limit_usd": {"env": "USD", "defualt": 5}}, {"USD": "1"}, "want a value, {env: NAME} or"),
        ({"limit_usd": {"default": 5}}, {}, "want a value, {env: NAME} or"),
        ({"limit_usd": {"env": "USD", "default": None}}, {}, "default: want a text or a number"),
        ({"limit_usd": {"env": "USD"}}, {"USD": "much"}, "spec.limit_usd: "),
        ({"limit_usd": {"env": "USD"}}, {"USD": "1.000"}, "spec.limit_usd: "),
        ({"limit_usd": 1, "enabled": {"env": "ON"}}, {"ON": "false"}, "only for URLs, regions and numbers"),
    ],
)
def test_a_wrong_variable_is_an_error(shared: Node, spec: Any, env: dict[str, str], message: str) -> None:
    files = [{"kind": "Budget", "name": "path:/shop@month", "spec": spec}]
    for command in ("diff", "apply"):
        assert message in ctl(shared, command, files=files, code=2, **env).stderr
    assert export(shared, "Budget") == []


def test_a_node_takes_the_variables_of_its_settings_file_from_its_own_environment() -> None:
    budget = document("Budget", "path:/shop@month", 'limit_usd = {env = "SHOP_USD", default = 5}')
    node = Node(budget, SHOP_USD="70")
    try:
        node.start()
        assert export(node, "Budget")[0]["spec"]["limit_usd"] == 70
        node.kill("controlplane")
        node.extra_env["SHOP_USD"] = ""
        node.spawn("controlplane")
        until(lambda: '"limit_usd": 5' in node.ctl("export", check=False).stdout, "the default applies")
    finally:
        node.stop()


def test_a_deployer_applies_and_undoes_policy_and_nothing_else(node: Node) -> None:
    deployer = new_token(node, "deployer")
    ctl(node, "apply", "--exact", "--max-affected", "5", token=deployer, files=[alias("chat")])
    ctl(node, "apply", "--exact", token=deployer, files=[alias("other")])
    ctl(node, "undo", token=deployer)
    assert aliases(node) == {"chat"}
    ctl(node, "diff", "--exact", token=deployer, files=ctl(node, "export", token=deployer).stdout)
    ctl(node, "status", token=deployer)

    new_token(node, "viewer")
    assert "AdminToken" in ctl(node, "changes").stdout
    assert "AdminToken" not in ctl(node, "changes", token=deployer).stdout
    for words in (
        "tokens list",
        "tokens create --name more --role admin",
        "backup list",
        "backup create copy",
        "requests list",
        "audit list",
        "config view",
        "keys create --name more",
    ):
        ctl(node, *words.split(), token=deployer, code=4)
    token = {"kind": "AdminToken", "name": "more", "spec": {"role": "admin"}}
    ctl(node, "apply", token=deployer, files=[token], code=2)
