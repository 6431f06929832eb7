"""Policy in files: applied whole or not at all, compared, exported, pruned, and taken over from LiteLLM."""

from __future__ import annotations

import hashlib
import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
from support.cluster import Cluster
from support.node import BIN, Node, until

GOOD = """kind: Provider
name: second
spec:
  type: openai
  base_url: http://{host}:9400/v1
  credentials:
  - api_key: env:SECOND_KEY
---
kind: Alias
name: swift
spec:
  targets:
  - model: second/demo
---
kind: AuthKey
name: in-git
spec:
  allowed_models: [swift]
"""


def ctl(node: Node, *args: str, text: str = "", **env: str) -> subprocess.CompletedProcess[str]:
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", *args]
    return subprocess.run(command, input=text, capture_output=True, text=True, timeout=30, env=env)


def warnings(node: Node) -> list[str]:
    return list(json.loads(node.ctl("status").stdout)["warnings"])


def test_a_file_with_one_mistake_changes_nothing_and_names_its_line(shared: Node, tmp_path: Path) -> None:
    path = tmp_path / "policy.yaml"
    path.write_text(GOOD.replace("{host}", shared.host) + "---\nkind: Alias\nname: x\nspec:\n  targets: []\n")
    refused = ctl(shared, "apply", "-f", str(path), SECOND_KEY="sk-2")
    assert refused.returncode == 2
    assert f"{path} line 23: Alias x: spec.targets: at least one is required; nothing was applied" in refused.stderr
    assert ctl(shared, "providers", "get", "second").returncode == 5
    unset = ctl(shared, "apply", "-f", str(path))
    assert unset.returncode == 2 and "line 7: Provider second: spec.credentials[0].api_key: " in unset.stderr
    assert 'the environment variable "SECOND_KEY" is not set' in unset.stderr


def test_files_are_applied_compared_changed_and_pruned(shared: Node, tmp_path: Path) -> None:
    path = tmp_path / "policy.yaml"
    path.write_text(GOOD.replace("{host}", shared.host))
    file = ("-f", str(path), "--owner", "git")
    assert ctl(shared, "diff", *file, SECOND_KEY="sk-2").returncode == 9
    applied = ctl(shared, "apply", *file, SECOND_KEY="sk-2")
    assert applied.returncode == 0 and "has no secret yet" in applied.stderr
    assert ctl(shared, "diff", *file, SECOND_KEY="sk-2").stdout == ""
    key = json.loads(shared.ctl("keys", "rotate", "in-git").stdout)["value"]
    until(lambda: shared.chat(key, model="swift").status == 200, "the key works with the alias")
    # A file that says nothing of credentials keeps them, whatever else it changes.
    text = path.read_text().replace("  credentials:\n  - api_key: env:SECOND_KEY\n", "  timeouts: {total_ms: 90000}\n")
    path.write_text(text)
    assert "timeouts.total_ms: - -> 90000" in ctl(shared, "diff", *file).stdout
    assert ctl(shared, "apply", *file).returncode == 0
    assert json.loads(shared.ctl("providers", "get", "second").stdout)["credentials"][0]["redacted_value"]
    # What leaves the file goes with --prune; a key is only disabled.
    path.write_text(text.split("---")[0])
    assert "Alias swift: deleted" in ctl(shared, "diff", *file, "--prune").stdout
    assert ctl(shared, "apply", *file, "--prune").returncode == 0
    assert ctl(shared, "aliases", "get", "swift").returncode == 5
    assert json.loads(shared.ctl("keys", "get", "in-git").stdout)["enabled"] is False
    shared.ctl("providers", "delete", "second")


def test_an_export_is_applied_without_a_change_and_exported_the_same(shared: Node) -> None:
    documents: list[dict[str, Any]] = [
        {"kind": "Alias", "name": "ex", "spec": {"strategy": "cost", "targets": [{"model": "demo/demo", "weight": 2}]}},
        {"kind": "Guardrail", "name": "ex", "spec": {"type": "pii_redact", "user_path": "/ex", "config": {}}},
        {"kind": "Workflow", "name": "/#/ex", "spec": {"guardrails": [{"ref": "ex"}]}},
        {"kind": "Pricing", "name": "demo/ex", "spec": {"input_per_mtok": 1.25, "output_per_mtok": 0.1}},
        {"kind": "Budget", "name": "path:/ex@day", "spec": {"limit_usd": 7.5}},
        {"kind": "RateLimit", "name": "path:/ex", "spec": {"requests_per_minute": 1000}},
        {"kind": "AuthKey", "name": "ex", "spec": {"allowed_models": [], "expires_at": "2999-01-01T00:00:00Z"}},
        {"kind": "ModelOverride", "name": "demo/ex", "spec": {"enabled": False, "user_paths": ["/ex"]}},
        {"kind": "Model", "name": "demo/ex", "spec": {"context_window": 1000}},
    ]
    assert ctl(shared, "apply", "-f", "-", text=json.dumps(documents)).returncode == 0
    first = ctl(shared, "export")
    assert first.returncode == 0 and all(d["kind"] in first.stdout for d in documents)
    assert ctl(shared, "diff", "-f", "-", text=first.stdout).returncode == 0
    again = json.loads(ctl(shared, "apply", "-f", "-", "-o", "json", text=first.stdout).stdout)
    assert {row["result"] for row in again["applied"]} == {"unchanged"}
    assert ctl(shared, "export").stdout == first.stdout
    shared.ctl("workflows", "delete", "/#/ex")  # Its list would shadow the guardrails of other tests.
    assert json.loads(ctl(shared, "export", "alias", "-o", "json").stdout)[0]["kind"] == "Alias"


def test_a_name_that_leads_nowhere_is_told_until_it_is_mended_and_pages_nobody(shared: Node) -> None:
    headers = {"authorization": f"Bearer {shared.token}"}
    body = {"targets": [{"model": "dmeo/demo"}]}
    wrong = shared.request(shared.rest, "PUT", "/admin/api/v1/aliases/typo", body, headers)
    told = 'targets[0].model: no provider "dmeo" is here; did you mean demo?'
    assert wrong.status == 201 and wrong.json()["warnings"] == [told]
    shared.request(shared.rest, "PUT", "/admin/api/v1/models/dmeo/m", {}, headers)
    assert f"Alias typo: {told}" in warnings(shared)
    _, key = shared.create_key("after the typo")  # the data plane has read everything before it
    metrics = shared.request(shared.dataplane_ops, "GET", "/metrics").body
    assert b"aurora_config_last_reload_successful 1" in metrics and b"aurora_policy_left_out 0" in metrics
    body["targets"][0]["model"] = "demo/demo"
    right = shared.request(shared.rest, "PUT", "/admin/api/v1/aliases/typo", body, headers)
    assert "warnings" not in right.json() and shared.chat(key, model="typo").status == 200
    shared.ctl("models", "delete", "dmeo/m")
    assert not [w for w in warnings(shared) if "dmeo" in w]


def test_diff_apply_and_status_warn_of_the_same_rows(node: Node) -> None:
    documents = [
        {"kind": "ModelOverride", "name": "demo/demo", "spec": {"enabled": False}},
        {"kind": "Alias", "name": "shut", "spec": {"targets": [{"model": "demo/demo"}]}},
        {"kind": "Pricing", "name": "dmeo/demo", "spec": {"input_per_mtok": 1, "output_per_mtok": 0}},
        {"kind": "Budget", "name": "key:nokey@day", "spec": {"limit_usd": 1}},
        {"kind": "RateLimit", "name": "path:/nobody", "spec": {"requests_per_minute": 1}},
    ]
    told = {
        "Alias shut": 'the model override "demo/demo" denies it to all keys',
        "Pricing dmeo/demo": "did you mean demo?",
        "Budget key:nokey@day": 'no API key "nokey" is here',
        "RateLimit path:/nobody": "no API key has the user path /nobody",
    }

    def rows_in(lines: list[str]) -> list[str]:
        return [row for row, why in told.items() if any(row in line and why in line for line in lines)]

    for command in (("diff",), ("apply", "--dry-run"), ("apply",)):
        said = ctl(node, *command, "-f", "-", text=json.dumps(documents)).stderr
        assert rows_in(said.splitlines()) == list(told), said
    until(lambda: rows_in(warnings(node)) == list(told), lambda: f"the status has them all: {warnings(node)}")
    mended = [
        {"kind": "ModelOverride", "name": "demo/demo", "spec": {"enabled": True}},
        {"kind": "AuthKey", "name": "nokey", "spec": {"user_path": "/nobody"}},
    ]
    assert ctl(node, "apply", "-f", "-", text=json.dumps(mended)).returncode == 0
    until(lambda: rows_in(warnings(node)) == ["Pricing dmeo/demo"], lambda: f"only the price is left: {warnings(node)}")


def test_rest_applies_all_or_nothing_too(shared: Node) -> None:
    headers = {"authorization": f"Bearer {shared.token}"}
    alias = {"kind": "Alias", "name": "rest", "spec": {"targets": [{"model": "demo/demo"}]}}
    wrong = {"kind": "Alias", "name": "rest2", "spec": {"target": []}}
    refused = shared.request(shared.rest, "POST", "/admin/api/v1/apply", {"documents": [alias, wrong]}, headers)
    assert refused.status == 400 and refused.json()["error"]["param"] == "documents[1].spec.target"
    done = shared.request(shared.rest, "POST", "/admin/api/v1/apply", {"documents": [alias]}, headers)
    assert done.status == 200 and done.json()["documents"][0]["result"] == "created"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_litellm_configuration_is_taken_over(shared: Node, tmp_path: Path, encoding: str) -> None:
    config = f"""model_list:
  - model_name: chat
    litellm_params:
      model: openai/demo
      api_base: http://{shared.host}:9400/v1
      api_key: os.environ/UPSTREAM_KEY
      tpm: 500000
general_settings:
  master_key: sk-1234
"""
    path = tmp_path / "config.yaml"
    path.write_bytes(config.replace("\n", "\r\n").encode(encoding))
    shown = ctl(shared, "import", "litellm", str(path))
    assert shown.returncode == 0 and 'api_key: "env:UPSTREAM_KEY"' in shown.stdout
    assert f"{path} line 7: model_list[0].litellm_params.tpm: becomes a Capacity" in shown.stderr
    assert "sk-1234" not in shown.stdout + shown.stderr
    done = ctl(shared, "import", "litellm", str(path), "--apply", UPSTREAM_KEY="sk-u")
    assert done.returncode == 0, done.stderr
    _, key = shared.create_key("litellm")
    assert shared.chat(key, model="chat").status == 200
    shared.ctl("aliases", "delete", "chat")
    shared.ctl("capacities", "delete", "openai-demo")
    shared.ctl("providers", "delete", "openai")


def test_included_files_teams_and_guardrails_of_litellm_can_be_applied(shared: Node, tmp_path: Path) -> None:
    (tmp_path / "config.yaml").write_text("""include: [more/models.yaml]
guardrails:
- {guardrail_name: pii, litellm_params: {guardrail: presidio, mode: pre_call}}
- guardrail_name: words
  litellm_params: {guardrail: litellm_content_filter, mode: post_call, blocked_words: [{keyword: a-b, action: BLOCK}]}
""")
    (tmp_path / "more").mkdir()
    (tmp_path / "more/models.yaml").write_text("""include: [../config.yaml]
model_list:
- model_name: moved
  litellm_params: {model: azure/prod, api_base: "http://127.0.0.1:9", api_key: none, timeout: 700, temperature: 0}
  model_info: {base_model: azure/gpt-4o}
""")
    teams = [
        {"team_id": str(i), "team_alias": name, "max_budget": 1, "budget_duration": "30d", "rpm_limit": 5}
        | {"keys": [{"token": f"{i}" * 64, "key_alias": name}]}
        for i, name in enumerate(("研究", "営業", "R&D / a@b"))
    ]
    done = ctl(shared, "import", "litellm", str(tmp_path / "config.yaml"), "-", "--dry-run", text=json.dumps(teams))
    assert done.returncode == 0, done.stderr
    for name in ("azure/prod", "moved", "words", "path:/研究@month", "path:/営業@month", "path:/R&D %2F a%40b"):
        assert name in done.stdout
    assert done.stderr.splitlines()[-1].startswith("Documents: 14. Lost protections: 2.")


def test_a_key_of_litellm_goes_on_working(shared: Node) -> None:
    keys = {"keys": [{"token": hashlib.sha256(b"sk-of-a-client").hexdigest(), "key_alias": "moved", "models": []}]}
    assert ctl(shared, "import", "litellm", "-", "--apply", text=json.dumps(keys)).returncode == 0
    until(lambda: shared.models("sk-of-a-client").status == 200, "the old key is accepted")


def test_a_key_of_litellm_gets_no_more_than_it_had(shared: Node) -> None:
    limits: dict[str, dict[str, Any]] = {
        "no-requests": {"rpm_limit": 0},
        "no-money": {"max_budget": 0, "budget_duration": "30d"},
        "of-a-team": {"models": ["all-team-models"], "team_id": "t"},
        "free": {},
    }
    keys = [
        {"token": hashlib.sha256(f"sk-{name}".encode()).hexdigest(), "key_alias": name, **limit}
        for name, limit in limits.items()
    ]
    printed = ctl(shared, "import", "litellm", "-", text=json.dumps({"keys": keys}))
    assert all(field in printed.stderr for field in ("keys[0].rpm_limit", "keys[2].models"))
    applied = ctl(shared, "apply", "-f", "-", text=printed.stdout)
    assert applied.returncode == 0, applied.stderr
    until(lambda: shared.chat("sk-free").status == 200, "the keys are in force")
    assert [shared.chat(f"sk-{name}").status for name in limits] == [401, 429, 403, 200]


def test_a_private_address_of_litellm_never_becomes_the_public_one(shared: Node) -> None:
    config = """private: &private
  api_base: os.environ/PRIVATE_URL
  api_key: none
model_list:
  - model_name: inside
    litellm_params:
      <<: *private
      model: openai/demo
"""
    url = f"http://{shared.host}:9400/v1"
    assert url in ctl(shared, "import", "litellm", "-", text=config, PRIVATE_URL=url).stdout
    printed = ctl(shared, "import", "litellm", "-", text=config)
    assert "PRIVATE_URL is not set here" in printed.stderr
    refused = ctl(shared, "apply", "--dry-run", "-f", "-", text=printed.stdout)
    assert refused.returncode == 2 and "Provider openai: spec.base_url: " in refused.stderr, refused.stderr


def test_every_node_enforces_a_file_and_any_of_them_prunes(trio: Cluster) -> None:
    documents = [
        {"kind": "Alias", "name": name, "spec": {"targets": [{"model": "demo/demo"}]}} for name in ("stays", "goes")
    ]
    options = ("apply", "-f", "-", "--owner", "cluster", "--wait", "all")
    assert ctl(trio.nodes[0], *options, text=json.dumps(documents)).returncode == 0
    assert [ctl(node, "aliases", "get", "goes").returncode for node in trio.nodes] == [0, 0, 0]
    pruned = ctl(trio.nodes[1], *options, "--prune", text=json.dumps(documents[:1]))
    assert pruned.returncode == 0 and "deleted" in pruned.stdout, pruned.stderr
    assert [ctl(node, "aliases", "get", "goes").returncode for node in trio.nodes] == [5, 5, 5]
    assert ctl(trio.nodes[2], "sync", "verify").returncode == 0


def test_a_model_in_another_case_is_noticed_even_if_a_provider_has_no_list(node: Node) -> None:
    def denying(entry: str) -> str:
        return ctl(node, "-o", "json", "keys", "create", "--name", "k", "--deny-models", entry).stderr

    until(lambda: denying("absent"), "all providers have listed their models")
    node.ctl("providers", "set", "down", "--type", "openai", "--base-url", f"http://{node.host}:9/v1")
    documents = [
        {"kind": "Model", "name": "down/own", "spec": {}},
        {"kind": "Alias", "name": "quick", "spec": {"targets": [{"model": "demo/DEMO"}]}},
        {"kind": "ModelOverride", "name": "Demo", "spec": {"enabled": False}},
        {"kind": "Pricing", "name": "demo/Demo", "spec": {"input_per_mtok": 1, "output_per_mtok": 0}},
        {"kind": "Workflow", "name": "demo/Demo", "spec": {}},
    ]
    said = ctl(node, "apply", "-f", "-", text=json.dumps(documents)).stderr
    assert said.count("case-sensitive") == 4, said
    for entry in ("DEMO", "demo/DEMO", "DEM*", "demo/DEM*", "OWN", "down/Own"):
        assert f"case-sensitive; did you mean {entry.lower()}?" in denying(entry)
        assert denying(entry.lower()) == ""
    for entry in ("Demo/demo", "DEMO/", "Quick"):
        assert f"would restrict nothing; write {entry.lower()}," in denying(entry)
        assert denying(entry.lower()) == ""
    assert denying("Unknown,demo/Unknown,*") == ""
