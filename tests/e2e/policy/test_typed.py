"""What people type, and files as editors save them, mean the same as clean input, or are asked back."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest
from support.node import BIN, Node, until

ALIAS = "kind: Alias\nname: {name}\nspec:\n  targets:\n  - model: demo/demo\n    weight: 3\n"


def apply(node: Node, path: Path, text: str, encoding: str = "utf-8") -> str:
    """Returns the error, or "" if everything was applied."""
    path.write_bytes(text.encode(encoding))
    done = node.ctl("apply", "-f", str(path), check=False)
    return "" if done.returncode == 0 else str(done.stderr)


@pytest.mark.parametrize(
    ("name", "text", "encoding"),
    [
        ("plain", ALIAS, "utf-8"),
        ("bom", ALIAS, "utf-8-sig"),
        ("utf16", ALIAS.replace("\n", "\r\n"), "utf-16"),
        ("list", "- " + ALIAS.replace("\n", "\n  ").rstrip() + "\n", "utf-8"),
        ("case", ALIAS.replace("kind: Alias", "Kind: alias"), "utf-8"),
        ("tabs", "kind: Alias\nname: {name}\nspec:\n\ttargets:\n\t- model: demo/demo\n\t  weight: 3\n", "utf-8"),
    ],
)
def test_a_file_means_the_same_however_it_was_saved(
    shared: Node, tmp_path: Path, name: str, text: str, encoding: str
) -> None:
    assert apply(shared, tmp_path / "a.yaml", text.replace("{name}", f"typed-{name}"), encoding) == ""
    stored = json.loads(shared.ctl("aliases", "get", f"typed-{name}").stdout)
    unset = {"only_in_regions": [], "reasoning_effort": "", "max_tokens": None, "extra_body": None, "drop_fields": []}
    unset |= dict.fromkeys(["timeout_ms", "first_token_timeout_ms", "idle_timeout_ms", "hedge_after_ms"])
    assert stored["targets"] == [{"model": "demo/demo", "weight": 3, "order": 0, **unset}]


def test_a_file_in_another_encoding_is_refused_with_its_line(shared: Node, tmp_path: Path) -> None:
    text = "kind: AuthKey\nname: encoded\nspec:\n  description: Café\n"
    assert "line 4: a character is not UTF-8" in apply(shared, tmp_path / "c.yaml", text, "cp1252")
    assert shared.ctl("keys", "get", "encoded", check=False).returncode == 5
    assert apply(shared, tmp_path / "c.yaml", text, "utf-16") == ""
    assert json.loads(shared.ctl("keys", "get", "encoded").stdout)["description"] == "Café"


def test_a_number_that_can_mean_two_is_asked_back(shared: Node, tmp_path: Path) -> None:
    budget = 'kind: Budget\nname: "path:/typed@month"\nspec:\n  limit_usd: '
    assert '"1.000" can mean 1 or 1000' in apply(shared, tmp_path / "b.yaml", budget + "1.000\n")
    assert apply(shared, tmp_path / "b.yaml", budget + "0,15\n") == ""
    assert json.loads(shared.ctl("budgets", "get", "path:/typed@month").stdout)["limit_usd"] == 0.15
    refused = shared.ctl("keys", "create", "--name", "typed", "--rpm", "1.000", check=False)
    assert refused.returncode == 2 and "can mean 1 or 1000" in refused.stderr


@pytest.mark.parametrize("date", ["2999-12-31", "31.12.2999", "12/31/2999"])
def test_a_date_in_a_file_is_the_last_day_of_a_key(shared: Node, tmp_path: Path, date: str) -> None:
    document = "kind: AuthKey\nname: dated\nspec:\n  expires_at: "
    assert apply(shared, tmp_path / "k.yaml", document + date) == ""
    assert json.loads(shared.ctl("keys", "get", "dated").stdout)["expires_at"] == "3000-01-01T00:00:00Z"
    assert "can mean 2999-04-03 or 2999-03-04" in apply(shared, tmp_path / "k.yaml", document + "03/04/2999")


def test_usage_until_a_date_has_the_requests_of_that_day(shared: Node) -> None:
    key_id, secret = shared.create_key("of a day")
    assert shared.chat(secret).status == 200

    def listed(*flags: str) -> list[dict[str, str]]:
        return list(json.loads(shared.ctl("requests", "list", "--key", key_id, *flags).stdout)["entries"])

    entries = until(lambda: [row for row in listed() if row["model"] == "demo"], "the request is logged")
    day = entries[0]["started_at"][:10]
    assert entries[0] in listed("--since", day, "--until", day)
    path = f"/admin/api/v1/usage/log?auth_key_id={key_id}&since={day}&until={day}"
    answer = shared.request(shared.rest, "GET", path, headers={"authorization": f"Bearer {shared.token}"})
    assert entries[0] in answer.json()["entries"]


def test_a_node_starts_with_settings_and_secrets_as_windows_saves_them(tmp_path: Path) -> None:
    node = Node(AURORA_LOG_FORMAT="JSON", CLUSTER_ENABLED="False", AURORA_MASTER_KEY="")
    secret = tmp_path / "master.key"
    secret.write_bytes(f"{node.token} \r\n".encode("utf-16"))
    settings = tmp_path / "aurora.toml"
    settings.write_bytes(f'[log]\r\nlevel = "INFO"\r\n[admin]\r\nmaster_key_file = "{secret}"\r\n'.encode("utf-16"))
    node.extra_env["AURORA_CONFIG"] = str(settings)
    try:
        node.start()
        command = [f"{BIN}/aurora-ctl", "--addr", f"{node.host}:7948", "--token-file", str(secret), "keys", "list"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=30)
        assert done.returncode == 0, done.stderr
    finally:
        node.stop()


def test_the_word_of_a_flag_may_have_any_case(shared: Node) -> None:
    made = json.loads(shared.ctl("keys", "create", "--name", "cased", "--enabled", "False", "--wait", "ALL").stdout)
    assert made["enabled"] is False
    assert "groups" in json.loads(shared.ctl("usage", "summary", "--group-by", "Model").stdout)
    assert json.loads(shared.ctl("tokens", "create", "--name", "cased", "--role", "Viewer").stdout)["role"] == "viewer"


def test_a_refused_name_is_repeated_as_it_was_typed(shared: Node, tmp_path: Path) -> None:
    assert 'name: "Zürich" is not a name' in apply(shared, tmp_path / "a.yaml", ALIAS.replace("{name}", "Zürich"))


def test_a_revoked_key_is_not_shown_as_enabled(shared: Node) -> None:
    key_id, _ = shared.create_key("shown")
    for verb in ("revoke", "get"):
        command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{shared.socket}", "keys", verb, key_id]
        shown = subprocess.run(command, capture_output=True, text=True, timeout=30, check=True).stdout
        assert ["enabled", "false"] in [line.split() for line in shown.splitlines()]


def test_a_key_is_found_by_its_name_unless_two_have_it(shared: Node) -> None:
    made = json.loads(shared.ctl("keys", "create", "--name", "by-name", "--expires", "31.12.2999").stdout)
    assert made["expires_at"].startswith("3000-01-01T00:00:00")  # the end of that day
    assert json.loads(shared.ctl("keys", "get", "by-name").stdout)["id"] == made["id"]
    shared.ctl("keys", "create", "--name", "by-name")
    refused = shared.ctl("keys", "deactivate", "by-name", check=False)
    assert refused.returncode == 2 and "2 keys have the name" in refused.stderr and made["id"] in refused.stderr


def test_a_providers_key_may_end_in_a_line_end_and_a_model_be_written_in_capitals(
    shared: Node, key: str, tmp_path: Path
) -> None:
    host, port = shared.demo
    spec = {
        "type": "OpenAI",
        "base_url": f"http://{host}:{port}/v1",
        "models": ["demo"],
        "credentials": [{"api_key": " sk-1\r\n"}],
    }
    text = json.dumps({"kind": "Provider", "name": "typed", "spec": spec})
    assert apply(shared, tmp_path / "p.json", text) == ""
    until(lambda: b"typed/demo" in shared.models(key).body, "the provider is in force")
    answer = shared.chat(key, model="Typed/DEMO")
    assert answer.status == 200, answer.body
    spec["credentials"] = [{"api_key": "sk 1"}]
    text = json.dumps({"kind": "Provider", "name": "typed", "spec": spec})
    assert "credentials[0].api_key" in apply(shared, tmp_path / "p.json", text)
