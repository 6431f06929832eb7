"""The model rules of teams, who may lift a restriction, and the names by which overrides and budgets know a model."""

import csv
import json
import subprocess

import pytest
from support.elastic import eventually
from support.node import BIN, Node, until
from support.released import admin

OPUS_AT_BEDROCK = "us.anthropic.claude-opus-4-5-20251101-v1:0"
MODELS = ["gpt-4o", "gpt-4o-2024-08-06", "gpt-4o-mini", "claude-opus-4-5", OPUS_AT_BEDROCK, "deployment"]


@pytest.fixture
def node():
    """The provider `main` has the names of real models, and the demo provider serves them."""
    made = Node()
    try:
        made.start()
        store_provider(made, "main")
        for name in MODELS:
            base = {"base_model": "gpt-4o"} if name == "deployment" else {}
            admin(made, "PUT", f"models/main/{name}", {"upstream_id": "demo", **base})
        yield made
    finally:
        made.stop()


def store_provider(node, name, **more):
    spec = {"type": "openai", "base_url": f"http://{node.host}:9400/v1", "credentials": [{"api_key": "stored"}]}
    admin(node, "PUT", f"providers/{name}?wait=all", spec | more)


def outcome(node, key, model):
    response = node.chat(key, model)
    return "served" if response.status == 200 else response.json()["error"]["code"]


def as_team(node, path):
    token = json.loads(node.ctl("tokens", "create", "--name", "t", "--role", "team", "--user-path", path).stdout)
    headers = {"authorization": f"Bearer {token['value']}"}
    until(lambda: node.request(node.rest, "GET", "/admin/api/v1/teams", None, headers).status == 200, "it works")
    return lambda method, url, body=None: node.request(node.rest, method, f"/admin/api/v1/{url}", body, headers)


def test_a_team_cannot_lift_the_provider_to_which_an_administrator_has_restricted_its_key(node):
    key_id, key = node.create_key("app", "--team", "eng", "--providers", "main")
    team = as_team(node, "/eng")
    for providers in (None, ["main", "demo"], ["demo"]):
        lifted = team("PATCH", f"auth-keys/{key_id}", {"allowed_providers": providers})
        assert lifted.status == 403 and b"allowed_providers" in lifted.body, lifted.body
    assert team("PUT", f"auth-keys/{key_id}", {"name": "app", "user_path": "/eng"}).status == 403
    assert team("PATCH", f"auth-keys/{key_id}", {"description": "ours"}).status == 200
    assert outcome(node, key, "demo/demo") == "model_not_allowed"


def test_the_rules_of_a_team_bind_every_key_that_it_creates_for_itself(node):
    node.ctl("teams", "create", "eng", "--providers", "main", "--deny-models", "claude-opus-*", "--wait", "all")
    node.ctl("teams", "set", "eng", "--budget", "100", "--wait", "all")
    team = as_team(node, "/eng")
    assert team("PUT", "teams/eng", {"display_name": "no rules"}).status == 403
    key = team("POST", "auth-keys?wait=all", {"name": "own", "user_path": "/eng/search"}).json()["value"]

    assert outcome(node, key, "main/gpt-4o") == "served"
    assert b"the provider is not in the allowed_providers of its team /eng" in node.chat(key, "demo/demo").body
    assert b"the denied_models of its team /eng" in node.chat(key, f"main/{OPUS_AT_BEDROCK}").body
    assert node.chat(key, "main/gpt-4o", models=["claude-opus-4-5"]).status == 403
    assert node.request(node.proxy, "GET", "/p/demo/models", None, {"authorization": f"Bearer {key}"}).status == 403
    listed = {model["id"] for model in node.models(key).json()["data"]}
    assert any("gpt-4o" in name for name in listed) and not any("claude" in name for name in listed), listed

    other = node.create_key("other", "--team", "sales")[1]
    assert outcome(node, other, "demo/demo") == "served"


def test_the_models_of_a_team_from_litellm_bind_its_later_keys(node, tmp_path):
    teams = tmp_path / "teams.json"
    teams.write_text(json.dumps([{"team_id": "1", "team_alias": "eng", "models": ["gpt-4o-mini"]}]))
    node.ctl("import", "litellm", str(teams), "--apply", "--wait", "all")
    key = node.create_key("later", "--team", "eng")[1]
    assert (outcome(node, key, "gpt-4o-mini"), outcome(node, key, "gpt-4o")) == ("served", "model_not_allowed")


def test_a_new_rule_of_a_team_ends_the_running_streams_that_it_forbids(node):
    key = node.create_key("app", "--team", "eng")[1]
    connection, stream = node.open_stream(key, words=2400)
    node.ctl("teams", "create", "eng", "--models", "gpt-4o")
    assert b"model_not_allowed" in stream.read()
    connection.close()


def test_an_override_reserves_a_model_under_all_its_names(node):
    owner, other = (node.create_key(team, "--team", team)[1] for team in ("sales", "eng"))
    node.ctl("overrides", "set", "gpt-4o", "--user-paths", "/sales", "--wait", "all")
    for model in ("gpt-4o", "gpt-4o-2024-08-06", "main/gpt-4o-2024-08-06", "deployment"):
        assert (outcome(node, owner, model), outcome(node, other, model)) == ("served", "model_not_allowed"), model
    assert outcome(node, other, "gpt-4o-mini") == "served"


@pytest.mark.parametrize(("pattern", "other_name"), [("claude-opus-*", OPUS_AT_BEDROCK), ("gpt-4o", "deployment")])
def test_a_model_budget_counts_a_model_under_all_its_names(node, pattern, other_name):
    key = node.create_key("app", "--team", "eng")[1]
    node.ctl("pricing", "set", "main/", "--input", "1000", "--output", "1000")
    node.ctl("model-budgets", "set", "/eng@large", "--models", pattern, "--usd", "0.5", "--wait", "all")

    outcomes = [outcome(node, key, other_name) for _ in range(100)]
    assert outcomes[0] == "served" and outcomes[-1] == "insufficient_quota"
    assert outcome(node, key, "gpt-4o-mini") == "served"

    def agrees_with_the_bill():
        command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "-o", "csv", "usage", "limits"]
        (row,) = csv.DictReader(subprocess.check_output(command, text=True).splitlines())
        return float(row["billed"]) > 0.4 and float(row["difference"]) == 0

    until(agrees_with_the_bill, "the budget and the report count the same requests")


def restart_with(node, **variables):
    for plane in ("dataplane", "controlplane"):
        node.kill(plane)
    node.extra_env |= variables
    for plane in ("controlplane", "dataplane"):
        node.spawn(plane)
    node.wait_ready()


def test_variables_replace_a_stored_provider_but_leave_a_disabled_one_disabled(node):
    key = node.create_key()[1]
    store_provider(node, "openai", enabled=False)
    restart_with(node, OPENAI_BASE_URL=f"http://{node.host}:9400/v1", OPENAI_API_KEY="of-the-node")

    def warnings():
        return node.ctl("status", check=False).stdout

    assert outcome(node, key, "openai/demo") == "model_not_found"
    assert admin(node, "GET", "providers/openai")["enabled"] is False
    assert "Provider openai: is disabled, so this node ignores its variables" in warnings()

    node.ctl("providers", "set", "openai", "--enabled", "true")
    eventually(lambda: outcome(node, key, "openai/demo"), "served")
    assert node.provider("openai")["source"] == "environment"
    assert "Provider openai: this node's variables replace the stored provider" in warnings()

    node.ctl("providers", "delete", "openai")
    assert "Provider openai" not in warnings()
    assert "read-only here" in node.ctl("providers", "delete", "openai", check=False).stderr
