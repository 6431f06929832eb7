"""The audit logs of a cluster: one list, what changed in an entity, and a log that somebody has tampered with."""

from __future__ import annotations

import csv
import io
import json
import sqlite3
import subprocess
from collections.abc import Iterator

import pytest
from support.cluster import NAMES, Cluster
from support.node import BIN, Node, request, until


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
        put = request(
            node.rest,
            "PUT",
            "/admin/api/v1/aliases/fast",
            {"name": "fast", "targets": [{"model": f"demo/{target}"}]},
            token,
        )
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
    keys = until(lambda: json.loads(ctl(node, "cluster", "members-key", "list").stdout)["keys"], "a members' key", 60)
    ctl(node, "cluster", "members-key", "revoke", keys[0]["id"])
    for _ in range(3):
        refused = request(node.rest, "GET", "/admin/api/v1/auth-keys", None, {"authorization": "Bearer wrong"})
        assert refused.status == 401

    def noted() -> bool:
        entries = json.loads(ctl(node, "audit", "list").stdout)["entries"]
        seen = {(entry["action"], entry["kind"], entry["id"]) for entry in entries}
        return ("revoke", "MembersKey", keys[0]["id"]) in seen and ("refuse", "SignIn", "127.0.0.1") in seen

    until(noted, "both are in the audit log")


def test_the_nodes_search_their_logs(trio: Cluster) -> None:
    names = [f"needle-{i}" for i in range(6)]
    for i, name in enumerate(names):
        for alias in (name, f"hay-{i}"):
            put = trio.rest(trio.nodes[i % 3], "PUT", f"aliases/{alias}", {"targets": [{"model": "demo"}]})
            assert put.status < 300, put.body
    found, token = [], ""
    for _ in range(3):
        page = trio.rest(trio.nodes[1], "GET", f"audit/log?search=alias+NEEDLE&page_size=2&page_token={token}").json()
        found, token = found + [entry["id"] for entry in page["entries"]], page["next_page_token"]
    assert sorted(found) == names
    listed = json.loads(ctl(trio.nodes[0], "audit", "list", "--search", f"needle {NAMES[2]}").stdout)["entries"]
    assert [entry["id"] for entry in listed] == ["needle-5", "needle-2"]
    assert trio.rest(trio.nodes[0], "GET", "audit/log?search=" + "a" * 257).json()["error"]["param"] == "search"


def test_a_search_continues_through_a_long_log_and_finds_an_old_warning(node: Node) -> None:
    node.ctl("keys", "create", "--name", "needle")
    with sqlite3.connect(f"{node.state}/aurora.db", timeout=30) as db:
        hay = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?) INSERT INTO "
        db.execute(
            hay + "audit_admin (at_ms, actor, action, kind, id, detail) "
            "SELECT (SELECT max(at_ms) FROM audit_admin) + i, 'a', 'put', 'Alias', 'hay', '' FROM n",
            (50_001,),
        )
        db.execute(
            hay + "event (at_ms, severity, type, message) "
            "SELECT 1, iif(i = 1, 'critical', 'info'), 'made_up', '' FROM n",
            (1002,),
        )
    for command in ("list", "tail"):
        found = json.loads(ctl(node, "audit", command, "--search", "needle").stdout)["entries"]
        assert [entry["detail"] for entry in found] == ["needle"]
    events = json.loads(ctl(node, "events", "tail", "--severity", "warning", "--search", "made_up").stdout)["events"]
    assert [event["severity"] for event in events] == ["critical"]
    assert "allowed are info, warning, critical" in ctl(node, "events", "tail", "--severity", "bad").stderr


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
        return (
            done.returncode == 1
            and f"{NAMES[2]}: entry {last - 1} was changed" in done.stderr
            and f"{NAMES[2]}: entry {last} was truncated" in done.stderr
        )

    until(found, "verify names the node and both entries", 60)
