"""`aurora-ctl upgrade check` lists what the new defaults affect. soak_upgrade_check.py runs it on the last release."""

import json
import subprocess

import pytest
from support.elastic import elastic, kill
from support.node import BIN, until
from support.released import Versioned, admin

PROVIDERS = ("demo", "demo-anthropic", "demo-gemini")
DOCUMENTS = """
- {kind: Budget, name: "path:/@month", spec: {limit_usd: 100}}
- {kind: Budget, name: "path:/eng/ann@example.com@month", spec: {limit_usd: 5}}
- {kind: ModelBudget, name: "path:/eng@large", spec: {models: [gpt-4o], limit_usd: 100}}
- {kind: Model, name: demo/gpt-4o-2024-08-06, spec: {upstream_id: demo}}
- {kind: Model, name: "demo/ft:gpt-4.1:acme::abc", spec: {upstream_id: demo}}
- {kind: Workflow, name: "/#/sales", spec: {features: {fallback: false}}}
- {kind: SessionCap, name: "path:/agents", spec: {}}
- {kind: Guardrail, name: for-ann, spec: {type: sensitive_data, user_path: /eng/ann@example.com}}
"""


@pytest.fixture
def programs():
    return BIN


@pytest.fixture
def node(programs):
    made = Versioned()
    made.provider, made.programs = made.host, programs
    try:
        yield made.start()
    finally:
        made.stop()


def affected(node):
    rows = json.loads(node.ctl("upgrade", "check").stdout)["affected"]
    return {(row["id"], row["name"]) for row in rows} - {("forwarded-headers", name) for name in PROVIDERS}


def unpriced(node):
    """The mock's model has no price, for which this version already charges an estimate."""
    return set() if node.programs == BIN else {("estimated-costs", "demo")}


def test_a_gateway_without_teams_and_rules_is_not_affected(node):
    assert node.chat(node.create_key("app")[1]).status == 200
    until(lambda: admin(node, "GET", "usage/summary")["total"]["input_tokens"] > 0, "it is logged")
    assert affected(node) == unpriced(node)


def test_only_a_node_that_is_down_is_reported_as_unchecked(programs):
    def make(host, **env):
        made = Versioned(host=host, **env)
        made.provider, made.programs = host, programs
        return made

    with elastic(make=make) as cluster:
        first, _, third = cluster.nodes
        assert affected(first) == set()
        kill(third)
        assert affected(first) == {("unreachable-nodes", third.extra_env["CLUSTER_NODE_ID"])}


def test_each_key_object_and_rule_that_a_new_default_affects_is_named(node, tmp_path):
    (tmp_path / "policy.yaml").write_text(DOCUMENTS)
    node.ctl("apply", "-f", str(tmp_path / "policy.yaml"), "--wait", "all")
    node.create_key("intern")
    node.create_key("bot", "--team", "sales", "--providers", "demo")
    node.ctl("keys", "update", node.create_key("leaked", "--team", "eng")[0], "--enabled", "false")
    ann = node.create_key("laptop", "--team", "eng", "--owner", "ann@example.com")[1]
    for model in ("gpt-4o-2024-08-06", "ft:gpt-4.1:acme::abc"):
        assert node.chat(ann, model).status == 200
    node.request(node.proxy, "GET", "/v1/files", None, {"authorization": f"Bearer {ann}"})
    until(lambda: admin(node, "GET", "usage/summary?group_by=endpoint")["total_groups"] >= 3, "they are logged")
    node.ctl("overrides", "set", "gpt-4o", "--user-paths", "/sales")
    admin(node, "PUT", "catalog/demo", {"models": [{"id": "own"}]})

    assert affected(node) == unpriced(node) | {
        ("limits-on-root", "intern"),
        ("keys-without-team", "intern"),
        *(("unowned-objects", name) for name in PROVIDERS),
        ("personal-objects", "laptop"),
        ("tuned-models", "demo/ft:gpt-4.1:acme::abc"),
        ("override-names", "gpt-4o"),
        ("model-budget-names", "path:/eng@large"),
        ("stored-catalogs", "demo"),
        ("no-fallback", "/#/sales"),
        ("guardrails-of-people", "for-ann"),
        ("guarded-identifiers", "for-ann"),
        ("team-restrictions", "bot"),
        ("team-restrictions", "leaked"),
        ("explicit-zero", "path:/agents"),
        ("disabled-keys", "leaked"),
        ("metrics-of-people", "path:/eng/ann@example.com@month"),
    }

    viewer = tmp_path / "token"
    viewer.write_text(json.loads(node.ctl("tokens", "create", "--name", "v", "--role", "viewer").stdout)["value"])
    command = [f"{BIN}/aurora-ctl", "--addr", f"{node.host}:7948", "--token-file", viewer, "upgrade", "check"]
    table = until(lambda: subprocess.run(command, capture_output=True, text=True).stdout, "a viewer may run it")
    assert "Limits on / also count the keys without a team." in table and "against Budget path:/@month of $100" in table
