"""What the request log, the sums and the audit log say of fallbacks, refused keys, missing prices and names of keys."""

from __future__ import annotations

import csv
import io
import json
import re
import socket
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from support.node import BIN, Node, until

UNDECIDED = ("demo",)  # Their requests without a price are unpriced.


def command(node: Node, form: str, *args: str) -> list[str]:
    return [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "-o", form, *args]


def shown(node: Node, form: str, *args: str) -> str:
    return subprocess.run(command(node, form, *args), capture_output=True, text=True, timeout=30, check=True).stdout


def sheet(node: Node, *args: str) -> list[dict[str, str]]:
    return list(csv.DictReader(io.StringIO(shown(node, "csv", *args))))


def logged(node: Node, key_id: str, model: str) -> dict[str, Any]:
    """The row of this key's one request for the model, once it is written."""
    ask = ("requests", "list", "--key", key_id, "--model", model)
    [row] = until(lambda: json.loads(node.ctl(*ask).stdout)["entries"], "the request is logged")
    return dict(row)


def test_a_request_that_fell_back_names_the_target_that_failed(shared: Node) -> None:
    shared.ctl("aliases", "set", "second", "--models", "demo/demo-fail-500,demo-anthropic/demo", "--wait", "all")
    key_id, secret = shared.create_key("fallback")
    assert shared.chat(secret, model="second").status == 200
    row = logged(shared, key_id, "demo-anthropic/demo")
    assert (row["outcome"], row["attempts"]) == ("success", 2)
    assert row["error"] == "Failed before: demo/demo-fail-500 (server error)"
    told = shown(shared, "table", "requests", "get", row["request_id"])
    assert "provider demo-anthropic was called in the last of 2 attempts: success" in told
    assert sheet(shared, "requests", "list", "--key", key_id, "--errors") == []


def test_requests_with_a_revoked_key_are_logged_and_rationed(shared: Node) -> None:
    def refused() -> float:
        page = shared.request(shared.dataplane_ops, "GET", "/metrics").body.decode()
        return sum(map(float, re.findall(r'aurora_auth_attempts_total\{result="unauthenticated"\} (\S+)', page)))

    key_id, secret = shared.create_key("leaked")
    shared.ctl("keys", "revoke", key_id)
    before = refused()
    head = f"GET /v1/models HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {secret}\r\n"
    with socket.create_connection(shared.proxy, 30) as client:  # all at once, so faster than the ration
        client.sendall((f"{head}\r\n" * 99 + f"{head}Connection: close\r\n\r\n").encode())
        assert client.makefile("rb").read().count(b"HTTP/1.1 401") == 100
    until(lambda: refused() == before + 100, "each one counts as refused")
    rows = until(lambda: sheet(shared, "requests", "list", "--key", "leaked", "--errors"), "one is logged")
    assert (rows[0]["status"], rows[0]["error"]) == ("401", "This API key has been deactivated.")
    assert len(rows) < 50


def test_a_cost_that_nobody_knows_is_not_shown_as_zero(shared: Node) -> None:
    key_id, secret = shared.create_key("unpriced")
    assert shared.chat(secret).status == 200
    row = logged(shared, key_id, "demo")
    mine = ("--key", key_id, "--model", "demo/demo")
    for args in (("requests", "list", *mine), ("usage", "summary", *mine), ("requests", "get", row["request_id"])):
        assert " unpriced" in shown(shared, "table", *args), args
    assert [(r["cost_usd"], r["attempts"]) for r in sheet(shared, "requests", "list", *mine)] == [("", "1")]
    assert {(r["cost_usd"], r["unpriced"]) for r in sheet(shared, "usage", "summary", *mine)} == {("", "1")}


def test_usage_is_summed_by_key_path_hour_and_day(shared: Node) -> None:
    key_id, secret = shared.create_key("summed", "--user-path", "/team/summed")
    assert shared.chat(secret).status == 200
    began = logged(shared, key_id, "demo")["started_at"]
    for group_by, group in (("key", key_id), ("user_path", "/team/summed"), ("hour", began[:13]), ("day", began[:10])):
        rows = sheet(shared, "usage", "summary", "--key", key_id, "--model", "demo", "--group-by", group_by)
        assert [(row["group"][: len(group)], row["requests"]) for row in rows[:-1]] == [(group, "1")], group_by


def test_a_provider_s_latency_is_known_after_any_request(node: Node) -> None:
    _, secret = node.create_key()
    assert node.provider("demo")["answers_after_ms"] == 0
    until(lambda: node.chat(secret).status == 200 and node.provider("demo")["answers_after_ms"] > 0, "it is measured")


def test_the_changes_of_a_key_are_found_by_its_name(shared: Node) -> None:
    key_id, _ = shared.create_key("audited")
    shared.ctl("keys", "revoke", key_id)
    shared.ctl("keys", "delete", key_id)
    rows = sheet(shared, "audit", "list", "--id", "audited")
    assert [row["action"] for row in rows] == ["delete", "deactivate", "create"]
    assert {(row["id"], row["detail"]) for row in rows} == {(key_id, "audited")}


@pytest.mark.parametrize("log", ["requests", "audit"])
def test_a_log_is_followed_into_one_spreadsheet(shared: Node, tmp_path: Path, log: str) -> None:
    path = tmp_path / "followed.csv"

    def has(name: str) -> Callable[[], bool]:
        return lambda: name in path.read_text()

    with path.open("w") as out, subprocess.Popen(command(shared, "csv", log, "tail", "-F"), stdout=out) as tail:
        try:
            for name in (f"{log}-first", f"{log}-second"):
                assert shared.chat(shared.create_key(name)[1]).status == 200
                until(has(name), f"{name} is printed")
        finally:
            tail.kill()
    lines = path.read_text().splitlines()
    assert lines.count(lines[0]) == 1
