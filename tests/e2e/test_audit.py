"""The audit logs of a cluster: one list, what changed in an entity, and a log that somebody has tampered with."""

from __future__ import annotations

import csv
import io
import json
import sqlite3
import subprocess
from collections.abc import Iterator

import pytest
from cluster import NAMES, Cluster
from node import BIN, Node, request, until


def ctl(node: Node, *args: str, form: str = "json") -> subprocess.CompletedProcess[str]:
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "-o", form, *args]
    return subprocess.run(command, capture_output=True, text=True, timeout=60)


@pytest.fixture(scope="module")
def trio() -> Iterator[Cluster]:
    cluster = Cluster()
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.stop()


def test_a_change_says_who_from_where_and_what(trio: Cluster) -> None:
    node = trio.nodes[1]
    token = {"authorization": f"Bearer {node.token}"}
    for target in ("demo", "other"):
        put = request(node.rest, "PUT", "/admin/api/v1/aliases/fast",
                      {"name": "fast", "targets": [{"model": f"demo/{target}"}]}, token)
        assert put.status < 300, put.body
    found = json.loads(ctl(trio.nodes[0], "audit", "list", "--kind", "alias", "--id", "fast").stdout)["entries"]
    assert [entry["node_id"] for entry in found] == [NAMES[1]] * 2
    assert found[0]["address"] == "127.0.0.1" and found[0]["actor"] == "token"
    one = json.loads(ctl(trio.nodes[0], "audit", "get", f"{NAMES[1]}/{found[0]['seq']}").stdout)
    assert one["before"]["targets"][0]["model"] == "demo/demo"
    assert one["after"]["targets"][0]["model"] == "demo/other"
    assert "targets" in [row["field"] for row in one["differences"]]
    rows = csv.DictReader(io.StringIO(ctl(trio.nodes[2], "audit", "list", "--who", "TOKEN", form="csv").stdout))
    assert {row["actor"] for row in rows} == {"token"}


def test_what_changes_the_cluster_is_noted_and_so_are_wrong_tokens(trio: Cluster) -> None:
    node = trio.nodes[0]
    made = json.loads(ctl(node, "cluster", "token", "create").stdout)
    for _ in range(3):
        refused = request(node.rest, "GET", "/admin/api/v1/auth-keys", None, {"authorization": "Bearer wrong"})
        assert refused.status == 401

    def noted() -> bool:
        entries = json.loads(ctl(node, "audit", "list").stdout)["entries"]
        seen = {(entry["action"], entry["kind"], entry["id"]) for entry in entries}
        return ("create", "JoinToken", made["id"]) in seen and ("refuse", "SignIn", "127.0.0.1") in seen
    until(noted, "both are in the audit log", 20)


def test_a_log_that_was_tampered_with_is_noticed(trio: Cluster) -> None:
    asked, bad = trio.nodes[0], trio.nodes[2]
    ctl(bad, "keys", "create", "--name", "evidence")

    def remembered() -> bool:
        done = ctl(asked, "audit", "verify")
        logs = {log["node_id"]: log for log in json.loads(done.stdout)["logs"]}
        last = json.loads(ctl(asked, "audit", "list", "--node", NAMES[2], "--limit", "1").stdout)["entries"][0]["seq"]
        with sqlite3.connect(f"{asked.state}/aurora.db") as db:
            kept = db.execute("SELECT seq FROM audit_mark WHERE node_id = ?", (NAMES[2],)).fetchone()
        return done.returncode == 0 and logs[NAMES[2]]["witnesses"] == 2 and kept == (last,)
    until(remembered, "the others remember the newest entry", 40)
    bad.kill("controlplane")
    with sqlite3.connect(f"{bad.state}/aurora.db") as db:
        last = db.execute("SELECT max(seq) FROM audit_admin").fetchone()[0]
        db.execute("UPDATE audit_admin SET actor = 'nobody' WHERE seq = ?", (last - 1,))
        db.execute("DELETE FROM audit_admin WHERE seq = ?", (last,))
        db.execute("DELETE FROM audit_link WHERE seq = ?", (last,))
    bad.spawn("controlplane")

    def found() -> bool:
        done = ctl(asked, "audit", "verify", form="table")
        return (done.returncode == 1 and f"{NAMES[2]}: entry {last - 1} was changed" in done.stderr
                and f"{NAMES[2]}: entry {last} was truncated" in done.stderr)
    until(found, "verify names the node and both entries", 60)
