"""The audit logs of many former nodes: hubs keep only their entries, and still notice every change."""

import hashlib
import json
import os
import signal
import sqlite3
import struct
import time
from contextlib import closing, suppress

import pytest
from support.elastic import PLANES, elastic, eventually, freeze, new_key, shut_down
from support.node import until

FORMER = int(os.environ.get("AURORA_E2E_FORMER", "4500"))  # more than one request or response holds
ROWS_MAX = 32 + 4  # former nodes and members


def query(node, file, sql, *values):
    with closing(sqlite3.connect(f"file:{node.state}/{file}?mode=rw", uri=True, timeout=30)) as db, db:
        return db.execute(sql, values).fetchall()


def count(node, file, table):
    with suppress(sqlite3.OperationalError):  # the file is created by the first poll
        return query(node, file, f"SELECT COUNT(*) FROM {table}")[0][0]
    return None


def first_hash(at_ms, texts):
    """Of entry 1 of a chain (controlplane/policy/audit/chain.cc)."""
    fields = b"".join(struct.pack("<q", len(text)) + text.encode() for text in texts)
    return hashlib.sha256(struct.pack("<5q", 0, 1, 0, 0, at_ms) + fields).digest()


def texts_of(uid, actor="token ci"):
    return [actor, "put", "Alias", uid, "", "", "", "{}"]


def add_former_writers(node, numbers):
    """As if these nodes had each written an entry in the last hour, and had handed it over to this hub."""
    hour_ago_ms = int(time.time() - 3600) * 1000
    logs = [(f"gone{i:028}", hour_ago_ms + i) for i in numbers]
    marks = [(uid, first_hash(at, texts_of(uid)), at) for uid, at in logs]
    until(lambda: count(node, "audit_copies.db", "log") is not None, "a poll")
    with closing(sqlite3.connect(f"{node.state}/audit_copies.db", timeout=30)) as db, db:
        db.executemany("INSERT INTO log VALUES (?1, ?1, 1, ?2, ?2, 1, 0)", logs)
        entries = [(*mark, *texts_of(mark[0])) for mark in marks]
        db.executemany(f"INSERT INTO entry VALUES (?1, 1, 0, 0, ?3, ?2{', ?' * 8}, ?1, 0, 0, 0)", entries)
    with closing(sqlite3.connect(f"{node.state}/aurora.db", timeout=30)) as db, db:
        db.executemany("INSERT INTO audit_mark VALUES (?1, ?1, 1, ?2, ?3)", marks)


def await_archived(node):
    eventually(lambda: count(node, "audit_copies.db", "entry WHERE uid LIKE 'gone%'"), FORMER, 120)
    until(lambda: count(node, "audit_copies.db", "log") <= ROWS_MAX, "the logs are archived", 30)
    until(lambda: count(node, "aurora.db", "audit_mark") <= ROWS_MAX, "their marks are deleted", 60)


def verify(node):
    done = node.ctl("audit", "verify", check=False)
    assert done.stdout, done.stderr
    return done.returncode, done.stderr, json.loads(done.stdout)["logs"]


@pytest.fixture(scope="module")
def cluster():
    with elastic(names=("n1", "n2")) as started:
        away = started.join("away", CLUSTER_HUB="always")
        for name in ("kept", "evidence"):
            new_key(away, name)
        shut_down(away)
        for node in started.nodes:
            query(node, "audit_copies.db", "UPDATE log SET heard_ms = heard_ms - 7200000 WHERE node_id = 'away'")
        add_former_writers(started.nodes[0], range(FORMER))
        for node in started.nodes:
            await_archived(node)
        yield started


def test_a_new_hub_fetches_lists_and_verifies_all_archived_logs(cluster):
    late = cluster.join("late", CLUSTER_HUB="always")
    await_archived(late)
    began = time.time()
    code, warnings, logs = verify(late)
    verified = time.time()
    assert (code, warnings) == (0, "")
    former = [log for log in logs if log["node_id"].startswith("gone") or log["node_id"].endswith("older nodes")]
    assert sum(log["entries"] for log in former) == FORMER and len(former) <= 1001
    assert {log["witnesses"] for log in former if log["entries"] > 1} == {3}
    listed = json.loads(late.ctl("audit", "list", "--kind", "Alias", "--limit", "1000").stdout)["entries"]
    print(f"\n{FORMER} former nodes: verify {verified - began:.1f} s, a page of 1000 {time.time() - verified:.1f} s")
    assert [entry["node_id"] for entry in listed] == [f"gone{FORMER - 1 - i:028}" for i in range(1000)]
    assert late.ctl("audit", "get", f"gone{7:028}/1").returncode == 0


def test_an_archived_log_that_is_rewritten_or_deleted_on_one_hub_is_noticed(cluster):
    asked = cluster.nodes[1]
    uid = f"gone{3:028}"
    ((at_ms,),) = query(asked, "audit_copies.db", "SELECT at_ms FROM entry WHERE uid = ?", uid)

    def rewrite(actor):
        sql = "UPDATE entry SET actor = ?, hash = ? WHERE uid = ?"
        query(asked, "audit_copies.db", sql, actor, first_hash(at_ms, texts_of(uid, actor)), uid)

    rewrite("nobody")
    code, findings, _ = verify(asked)
    assert code == 1 and f"{uid}: entry 1 was rewritten: n1 remembers another hash" in findings
    rewrite("token ci")
    query(asked, "audit_copies.db", "DELETE FROM entry WHERE uid = ?", uid)
    code, findings, _ = verify(asked)
    fetched_again = count(asked, "audit_copies.db", f"entry WHERE uid = '{uid}'") == 1
    assert (code == 8 and f"{uid}: it is gone, and its entries 1 to 1 were not copied" in findings) or fetched_again


def test_a_node_that_returns_with_a_truncated_log_is_noticed_after_its_log_was_archived(cluster):
    asked, away = cluster.nodes[0], cluster.others[0]
    assert count(asked, "aurora.db", "audit_mark WHERE node_id = 'away'") == 0
    ((last,),) = query(away, "aurora.db", "SELECT MAX(seq) FROM audit_link")
    for table in ("audit_admin", "audit_link"):
        query(away, "aurora.db", f"DELETE FROM {table} WHERE seq = ?", last)
    away.spawn("controlplane")
    until(lambda: f"away: entry {last} was truncated" in verify(asked)[1], "verify names the entry", 60)
    until(lambda: count(asked, "aurora.db", "event WHERE type = 'audit_log_changed'"), "an event", 60)


def test_the_only_hub_hands_all_archived_logs_to_a_successor_that_has_just_started():
    with elastic(names=("n1",)) as cluster:
        add_former_writers(cluster.nodes[0], range(FORMER))
        successor = cluster.join("successor", CLUSTER_HUB="always")
        shut_down(cluster.nodes[0])
        assert count(successor, "audit_copies.db", "entry WHERE uid LIKE 'gone%'") == FORMER
        assert verify(successor)[:2] == (0, "")


def test_the_copy_of_a_node_that_left_before_any_poll_of_marks_has_witnesses():
    with elastic(names=("n1", "n2")) as cluster:
        brief = cluster.join("brief", CLUSTER_HUB="always")
        new_key(brief, "evidence")
        shut_down(brief)
        asked = cluster.nodes[0]
        for node in cluster.nodes:
            query(node, "aurora.db", "DELETE FROM audit_mark WHERE node_id = 'brief'")
        query(asked, "audit_copies.db", "UPDATE entry SET hash = zeroblob(32) WHERE node_id = 'brief'")
        assert "was rewritten: n2 remembers another hash" in verify(asked)[1]


def test_every_hub_lists_a_former_node_whose_id_a_leaf_has_taken():
    with elastic() as cluster:
        former = cluster.join("reused", CLUSTER_HUB="always")
        new_key(former, "by-former")
        shut_down(former)
        cluster.join("reused", CLUSTER_HUB="never")  # it attaches to two of the three hubs
        cluster.await_status(cluster.nodes, "reused", "alive")
        assert [cluster.audited(node, "by-") for node in cluster.nodes] == [{"by-former"}] * 3


def test_a_hub_that_missed_a_handover_learns_of_it_from_another():
    with elastic(names=("n1", "n2")) as cluster:
        brief, stalled = cluster.join("brief", CLUSTER_HUB="always"), cluster.nodes[1]
        until(lambda: count(stalled, "audit_copies.db", "log WHERE node_id = 'brief'"), "a poll", 30)
        freeze(stalled)
        shut_down(brief)
        for plane in PLANES:
            stalled.children[plane].send_signal(signal.SIGCONT)
        for node in cluster.nodes:
            eventually(lambda node=node: verify(node)[:2], (0, ""), 60)
