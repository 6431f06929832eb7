"""How guardrails are validated and stored, with their secrets and the placeholder key."""

from __future__ import annotations

import base64
import json
import re
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any

from support import policy_fields, released
from support.elastic import CHAT, PLANES, elastic, new_key, shut_down
from support.node import Node, until
from support.released import admin

URL = "http://127.0.0.1:9/check"  # No request has the path of the guardrails that name it.
SECRET = "Bearer the-secret-of-the-detector"
HEADER = {"name": "Authorization", "value": SECRET}
HIDING = {"type": "sensitive_data"}


def spec_of(kind: str, action: str | None = None, **config: Any) -> dict[str, Any]:
    return {"name": "g", "type": kind, "action": action, "user_path": "/unused", "config": config}


def rejection(node: Node, spec: dict[str, Any], status: int = 400) -> str:
    response = policy_fields.write(node, "Guardrail", spec)
    assert response.status == status, response.body
    return str(response.json()["error"]["message"])


def restart(node: Node) -> None:
    shut_down(node)
    for plane in PLANES:
        node.spawn(plane)
    node.wait_ready(60)


INVALID = [
    (spec_of("pii_redact", "block"), "action: block is not supported by this type; allowed are monitor, redact"),
    (spec_of("system_prompt", "monitor", text="x"), "action: is not allowed"),
    (spec_of("webhook", "withhold", url=URL), "config.chunk_bytes: is required"),
    (spec_of("sensitive_data", files="allow"), "config.files: no such field; it belongs beside type"),
    (spec_of("webhook", url=URL) | {"headers": [HEADER]}, "headers: no such field; it belongs in config"),
    (spec_of("webhook", url=URL, headers={"Authorization": SECRET}), "config.headers: want an array.*name.*value"),
    (spec_of("webhook", url=URL, headers=[HEADER | {"name": f"A: {SECRET}"}]), "name of a header alone"),
    (spec_of("webhook", url=URL, headers=[HEADER | {"name": "Content-Length"}]), "controlled by the node"),
    (spec_of("presidio", url=URL, headers=[HEADER | {"value": "a\r\nb"}]), "printable ASCII"),
    (spec_of("presidio", url=URL, headers=[HEADER | {"value": ""}]), "value: is required"),
    (spec_of("presidio", url=URL, headers=[HEADER, HEADER | {"name": "authorization"}]), "listed twice"),
    (spec_of("sensitive_data", entities=["none"]), "config.patterns: at least one"),
    (spec_of("sensitive_data", entities=["none", "email"]), "none is not allowed together"),
    (spec_of("sensitive_data", allow=["*"]), "needs more than wildcards"),
    (spec_of("sensitive_data", patterns=[{"name": "a b", "pattern": "x"}]), "such as employee_id"),
    (spec_of("sensitive_data", patterns=[{"name": "a", "pattern": "x*"}]), "matches the empty text"),
    (spec_of("sensitive_data", patterns=[{"name": "a", "pattern": "("}]), "not an RE2 pattern"),
    (spec_of("openai_moderation"), "config.model: is required"),
    (spec_of("openai_moderation", model="m", headers=[HEADER]), "needs config.url"),
    (spec_of("openai_moderation", model="omni-moderation-latest", categories=["self_harm"]), "self-harm"),
    (spec_of("llama_guard", model="m", categories=["hate"]), "a code such as S1"),
    (spec_of("bedrock_guardrail", provider="p", guardrail_id="My guardrail"), "ID or ARN"),
    (spec_of("bedrock_guardrail", provider="p", guardrail_id="a", guardrail_version="v1"), "a number or DRAFT"),
]


def test_an_invalid_guardrail_is_rejected_with_advice(shared: Node) -> None:
    for spec, advice in INVALID:
        message = rejection(shared, spec)
        assert re.search(advice, message) and SECRET not in message


def test_a_detector_that_cannot_work_gets_a_warning(shared: Node) -> None:
    for spec, warning in (
        (spec_of("llama_guard", model="gone/guard"), "cannot run"),
        (spec_of("openai_moderation", "monitor", model="gone/m"), "cannot run"),
        (spec_of("bedrock_guardrail", provider="demo", guardrail_id="a"), "not of type bedrock"),
    ):
        assert warning in str(admin(shared, "PUT", "guardrails/g", spec)["warnings"])
    assert "config.provider" in str(admin(shared, "GET", "dependents?kind=Provider&name=demo"))


def test_a_trial_stops_at_a_remote_detector(shared: Node, tmp_path: Path) -> None:
    (tmp_path / "body").write_text(json.dumps(CHAT))
    for spec in (
        spec_of("bedrock_guardrail", provider="p", guardrail_id="a"),
        spec_of("webhook", url=URL, headers=[HEADER]),
    ):
        admin(shared, "PUT", "guardrails/g", spec)
        shown = shared.ctl("workflows", "test", "-f", f"{tmp_path}/body", "--user-path", "/unused").stdout
        assert json.loads(shown)["result"] == "calls a judge"


def placeholder(node: Node, key_name: str) -> str:
    body = json.dumps(CHAT | {"messages": [{"role": "user", "content": "ann@acme.io"}]})
    explained = admin(node, "POST", "explain", {"auth_key": key_name, "body": body})
    [found] = re.findall(r"\[EMAIL_\w+\]", explained["changed_body"])
    return str(found)


def restores(node: Node, key: str, known: str) -> bool:
    """The demo provider repeats both words, and a node restores the first only if it makes the same placeholder."""
    return b"ann@acme.io ann@acme.io" in node.chat(key, text=f"{known} ann@acme.io").body


def placeholder_keys(node: Node) -> list[bytes]:
    with closing(sqlite3.connect(f"file:{node.state}/aurora.db?mode=ro", uri=True)) as db:
        specs = [row[0] for row in db.execute("SELECT spec FROM resolved WHERE kind = 'PlaceholderKey'")]
    return [spec.partition(b"\n\x20")[2][:32] for spec in specs]


def test_secrets_stay_hidden_and_survive_a_rotation_and_a_restore(node: Node, tmp_path: Path) -> None:
    key = node.create_key()[1]
    admin(node, "PUT", "guardrails/data?wait=all", HIDING)
    admin(node, "PUT", "guardrails/g", spec_of("presidio", url=URL, roles=["user"], headers=[HEADER]))
    before, [secret] = placeholder(node, "e2e"), placeholder_keys(node)
    exported = node.ctl("export").stdout
    (tmp_path / "all.json").write_text(exported)
    rows = released.rows(node)
    node.ctl("apply", "-f", str(tmp_path / "all.json"))
    assert released.rows(node) == rows
    moved = node.ctl("guardrails", "set", "g", "--url", "http://127.0.0.2:9", check=False)
    assert "a stored secret is not sent to another host" in moved.stderr

    old_key = node.env()["AURORA_ENCRYPTION_KEY"]
    node.extra_env["AURORA_ENCRYPTION_KEY"] = base64.b64encode(b"n" * 32).decode()
    restart(node)
    until(lambda: "Guardrail" in node.ctl("status", check=False).stdout, "the unreadable header is reported", 30)
    node.extra_env["AURORA_ENCRYPTION_KEY_PREVIOUS"] = old_key
    restart(node)
    done = node.ctl("providers", "reencrypt").stdout
    assert "Guardrail/g" in done and "resealed" in done and "Guardrail/data" not in done
    node.ctl("backup", "create", "all")

    entries = [admin(node, "GET", f"audit/log/{each['seq']}") for each in admin(node, "GET", "audit/log")["entries"]]
    shown = "".join([exported, json.dumps(entries), *map(node.log, PLANES)])
    assert "presidio" in json.dumps(entries) and "regex_block" not in shown
    for hidden in (SECRET, "PlaceholderKey", secret.hex(), base64.b64encode(secret).decode()):
        assert hidden not in shown
    assert not any(SECRET.encode() in file.read_bytes() for file in Path(node.state).rglob("*.*") if file.is_file())

    other = Node(AURORA_ENCRYPTION_KEY=node.extra_env["AURORA_ENCRYPTION_KEY"])
    try:
        Path(node.state, "backups").rename(Path(other.state, "backups"))
        other.start().ctl("backup", "restore", "all")
        until(lambda: restores(other, key, before), "the same placeholder")
        rows = released.rows(other)
        admin(other, "PUT", "guardrails/g", spec_of("presidio", url=URL, roles=["user"], headers=[HEADER]))
        assert released.rows(other) == rows  # It has decrypted the header, and found it equal.
    finally:
        other.stop()


def test_hubs_and_leaves_agree_on_the_oldest_of_two_placeholder_keys(node: Node) -> None:
    admin(node, "PUT", "guardrails/data?wait=all", HIDING)
    key = node.create_key()[1]
    oldest = placeholder(node, "e2e")
    node.ctl("backup", "create", "all")
    with elastic(names=["n1"]) as cluster:
        hub, leaf = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never")
        own = new_key(hub, "own")[1]
        admin(leaf, "PUT", "guardrails/data?wait=all", HIDING)
        assert restores(leaf, own, placeholder(hub, "own")) and not restores(leaf, own, oldest)
        shutil.copytree(Path(node.state, "backups"), Path(hub.state, "backups"), dirs_exist_ok=True)
        hub.ctl("backup", "restore", "all", "--new-cluster")
        until(lambda: all(restores(n, key, oldest) for n in (hub, leaf)), "one key")
        assert len(placeholder_keys(leaf)) == 2
