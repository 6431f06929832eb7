"""A backup brings back budgets, bills and the audit log after every state directory is deleted."""

import base64
import json
import math
import os
import shutil
import signal
import sqlite3
import subprocess
import time
from contextlib import closing, contextmanager
from pathlib import Path

from support.billed_cluster import admin
from support.elastic import PLANES, admitted, elastic, eventually, kill, new_key, shut_down
from support.node import BIN, Node, until

PATIENT = ("--wait-timeout-ms", "20000")
PRICE = {
    "kind": "Pricing",
    "name": "demo/demo@2020-01-01T00:00:00Z",
    "spec": {"input_per_mtok": 100, "output_per_mtok": 0},
}


def shown(node, *args):
    return json.loads(node.ctl(*args).stdout)


def apply(node, documents):
    path = Path(node.dir, "policy.yaml")
    path.write_text("\n---\n".join(map(json.dumps, documents)))
    node.ctl("apply", "-f", str(path))


def bill(node):
    groups = shown(node, "usage", "summary", "--group-by", "auth_key")["groups"]
    return {g["group"]: (g["total_tokens"], g["cost_nano_usd"]) for g in groups if g["total_tokens"]}


def key_changes(node):
    return shown(node, "audit", "list", "--kind", "AuthKey", "--limit", "1000")["entries"]


def left(node, key):
    return [limit["left"] for limit in shown(node, "usage", "limits", "--key", key)["limits"]]


def metric(node, name):
    lines = node.request(node.controlplane_ops, "GET", "/metrics").body.decode().splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(f"aurora_backup_{name} "))


def restart(nodes, wipe=False):
    for node in nodes:
        kill(node)
        if wipe:
            shutil.rmtree(node.state)
            os.mkdir(node.state)
    for node in nodes:
        for plane in PLANES:
            node.spawn(plane)
    for node in nodes:
        node.wait_ready(60)


def import_backup(node, name, path):
    subprocess.run([f"{BIN}/aurora-ctl", "backup", "import", name, "-f", path], env=node.env(), check=True)


def added(restored):
    return restored["changed"], restored["usage_requests_added"], restored["audit_entries_added"]


@contextmanager
def single(directory, **env):
    node = Node(AURORA_STORAGE_BACKUP_DIR=str(directory), AURORA_SERVER_LOOPS="1", **env)
    try:
        node.start()
        yield node
    finally:
        node.stop()


def test_a_leaf_backs_up_the_cluster_and_restores_it_after_every_state_directory_is_deleted(tmp_path):
    with elastic(names=["n1", "n2"], AURORA_SERVER_DRAIN_GRACE="0s") as cluster:
        n1, n2 = cluster.nodes
        leaf, former = cluster.join("leaf", CLUSTER_HUB="never"), cluster.join("former", CLUSTER_HUB="always")
        nodes = [n1, n2, leaf]
        apply(n1, [PRICE, {"kind": "Budget", "name": "path:/team@month", "spec": {"limit_usd": 100}}])
        _, spent = new_key(n1, "spent", "--rpd", "30", *PATIENT)
        _, half = new_key(n2, "half", "--rpd", "30", *PATIENT)
        _, team = new_key(former, "team", "--user-path", "/team", *PATIENT)
        unspent = left(n1, "team")
        assert admitted([*nodes, former], team, 8) == 8
        shut_down(former)
        cluster.await_status(nodes, "former", "left")
        assert (admitted(nodes, spent, 30), admitted(nodes, half, 12)) == (30, 12)
        made = shown(leaf, "backup", "create", "all")
        assert (made["lacks"], made["missing_nodes"], made["usage_requests"]) == ([], [], cluster.requests(n1))
        billed, changes, budget = bill(n1), key_changes(n1), left(n1, "team")
        assert len(billed) == 3 and budget < unspent and {e["node_id"] for e in changes} == {"n1", "n2", "former"}
        leaf.ctl("backup", "download", "all", "-f", str(tmp_path / "all"))

        assert admitted(nodes, half, 3) == 3
        leaf.ctl("backup", "restore", "all")  # into the running cluster
        eventually(lambda: [left(hub, "half") for hub in (n1, n2)], [[15], [15]])
        assert key_changes(n1) == changes

        shutil.rmtree(former.state)
        restart(nodes, wipe=True)
        assert [node.models(spent).status for node in nodes] == [401] * 3
        assert (bill(n1), key_changes(n1)) == ({}, [])
        import_backup(leaf, "all", tmp_path / "all")
        restored = shown(leaf, "backup", "restore", "all", "--new-cluster")
        assert added(restored) == (made["rows"], made["usage_requests"], made["audit_entries"])
        for node in nodes:
            eventually(lambda node=node: node.models(spent).status, 200)
            assert admitted([node], spent, 2) == 0
            assert (bill(node), key_changes(node), left(node, "team")) == (billed, changes, budget)
            verified = shown(node, "audit", "verify")
            assert verified["good"] and verified["complete"]
            assert sum(log["entries"] for log in verified["logs"]) > made["audit_entries"]

        assert admitted(nodes, half, 6) == 6
        import_backup(n2, "all", tmp_path / "all")
        assert added(shown(n2, "backup", "restore", "all", "--new-cluster")) == (0, 0, 0)
        eventually(lambda: [left(hub, "half") for hub in (n1, n2)], [[12], [12]])
        assert admitted([n2], half, 20) == 12  # two hubs at once may both admit the last request


def test_a_backup_names_the_nodes_that_it_lacks_and_holds_what_the_hub_had_copied(tmp_path):
    with elastic(names=["n1", "n2"]) as cluster, single(tmp_path) as alone:
        n1, n2 = cluster.nodes
        leaf, dead = (cluster.join(name, CLUSTER_HUB="never") for name in ("leaf", "dead"))
        key_id, secret = new_key(n2, "daily", "--rpd", "100", *PATIENT)
        assert admitted([n2, dead], secret, 4) == 4

        def copied(file, query):
            with closing(sqlite3.connect(f"file:{n1.state}/{file}?mode=ro", uri=True, timeout=30)) as db:
                return db.execute(query).fetchone()[0]

        eventually(lambda: copied("usage_sums.db", "SELECT SUM(requests) FROM block"), 4)
        eventually(lambda: copied("audit_copies.db", f"SELECT COUNT(*) > 0 FROM entry WHERE id = '{key_id}'"), 1)
        billed, changes = bill(n1), key_changes(n1)
        kill(n2)
        kill(dead)
        cluster.await_status([n1], "dead", "failed")
        for node in (n1, leaf):
            made = node.ctl("backup", "create", "part")
            assert json.loads(made.stdout)["missing_nodes"] == ["dead", "n2"]
            assert "warning: the backup lacks" in made.stderr and metric(node, "incomplete") == 1

        import_backup(alone, "part", f"{leaf.state}/backups/part.backup")
        assert shown(alone, "backup", "restore", "part", "--new-cluster")["missing_nodes"] == ["dead", "n2"]
        eventually(lambda: alone.models(secret).status, 200)
        assert (bill(alone), key_changes(alone), left(alone, "daily")) == (billed, changes, [96])

        kill(n1)
        made = shown(leaf, "backup", "create", "cut-off")
        assert "n1" in made["missing_nodes"] and "no hub has responded" in made["lacks"][0]


def test_a_single_node_rejects_damaged_files_and_keeps_a_restore_across_a_kill(tmp_path):
    with single(tmp_path) as node:
        _, secret = node.create_key("daily", "--rpd", "5")
        assert admitted([node], secret, 3) == 3
        assert shown(node, "backup", "create", "all")["lacks"] == []
        billed, changes = bill(node), key_changes(node)
        assert added(shown(node, "backup", "restore", "all")) == (0, 0, 0)
        assert left(node, "daily") == [2]
        restart([node], wipe=True)

        whole = (tmp_path / "all.backup").read_bytes()
        with closing(sqlite3.connect(tmp_path / "all.backup")) as db:
            records = [data for (data,) in db.execute("SELECT data FROM backup_record GROUP BY kind")]
        assert len(records) == 3
        flipped = [whole.replace(data, data[:-1] + bytes([data[-1] ^ 1])) for data in records]
        for damaged in (b"", whole[:100], whole[: len(whole) // 2], whole[:-1], *flipped):
            (tmp_path / "bad.backup").write_bytes(damaged)
            rejected = node.ctl("backup", "restore", "bad", check=False)
            assert rejected.returncode == 1 and "is damaged" in rejected.stderr, rejected.stderr
        assert (node.models(secret).status, bill(node), key_changes(node)) == (401, {}, [])
        assert node.request(node.dataplane_ops, "POST", "/limits/restore", records[0]).status == 404

        node.ctl("backup", "restore", "all")
        restart([node])
        assert (bill(node), key_changes(node), left(node, "daily")) == (billed, changes, [2])
        assert admitted([node], secret, 1) == 1

        node.ctl("backup", "create", "second")  # it also holds what the first one restored
        billed = bill(node)
        restart([node], wipe=True)
        for name in ("second", "all"):
            node.ctl("backup", "restore", name)
        eventually(lambda: node.models(secret).status, 200)
        assert (bill(node), key_changes(node), admitted([node], secret, 3)) == (billed, changes, 1)
        assert [log["wrong"] for log in shown(node, "audit", "verify")["logs"]] == [0, 0, 0]
        oldest = changes[-1]  # all three disks have an entry of this number
        assert shown(node, "audit", "get", f"local/{oldest['seq']}")["entry"]["id"] != oldest["id"]
        assert shown(node, "audit", "get", f"local@{oldest['at']}/{oldest['seq']}")["entry"]["id"] == oldest["id"]
        assert "want NODE or NODE@TIME" in node.ctl("audit", "get", "local@noon/1", check=False).stderr

        node.kill("dataplane")
        (lack,) = shown(node, "backup", "create")["lacks"]
        assert lack.startswith("the spent totals") and "data plane" in lack


def test_a_backup_in_the_earlier_format_restores_its_policy_and_says_what_it_lacks(tmp_path):
    with single(tmp_path) as node:
        _, secret = node.create_key()
        node.ctl("backup", "create", "old")
        with closing(sqlite3.connect(tmp_path / "old.backup")) as db, db:
            db.execute("DROP TABLE backup_record")
            db.execute("DELETE FROM backup WHERE key NOT IN ('created_ms', 'rows', 'sha256')")
        restart([node], wipe=True)
        warning = node.ctl("backup", "restore", "old").stderr
        assert "lacks the spent totals of limits and budgets, usage totals and the audit log" in warning
        eventually(lambda: node.models(secret).status, 200)


def test_scheduled_backups_rotate_but_spare_manual_ones_and_those_of_a_lost_disk(tmp_path):
    def scheduled():
        return set(tmp_path.glob("scheduled-*.backup"))

    def await_rotation(kept):
        first = min(until(lambda: scheduled() - kept, "a scheduled backup", 30))
        until(lambda: not first.exists() and len(scheduled() - kept) == 2, "two later ones replace it", 30)

    small = {"AURORA_STORAGE_TRAFFIC_MAX_BYTES": "1MiB", "AURORA_STORAGE_PROMPT_LOG_MAX_BYTES": "1MiB"}
    with single(tmp_path, AURORA_STORAGE_BACKUP_INTERVAL="1s", AURORA_STORAGE_BACKUP_KEEP="2", **small) as node:
        node.ctl("backup", "create", "manual")
        began = time.monotonic()
        await_rotation(set())
        assert 0 < metric(node, "age_seconds") < time.monotonic() - began + 1, "it is that of a later backup"
        assert metric(node, "interval_seconds") == 1
        assert node.kill("controlplane", signal.SIGTERM) == 0
        kept = scheduled()
        restart([node], wipe=True)
        await_rotation(kept)
        assert kept < scheduled() and (tmp_path / "manual.backup").exists()
        assert not os.path.exists(f"{node.state}/backups")


def test_a_scheduled_backup_fails_rather_than_take_the_space_of_usage_records(tmp_path):
    disk = str(shutil.disk_usage(tmp_path).total)
    with single(tmp_path, AURORA_STORAGE_BACKUP_INTERVAL="1s", AURORA_STORAGE_TRAFFIC_MAX_BYTES=disk) as node:
        until(lambda: "stay free for usage records" in node.ctl("events", "tail").stdout, "the event", 30)
        assert metric(node, "failures_total") > 0 and metric(node, "age_seconds") == math.inf
        assert os.listdir(tmp_path) == []


def test_a_restore_changes_nothing_unless_the_node_can_decrypt_the_secrets_that_it_brings(tmp_path):
    with single(tmp_path) as node:
        url = f"http://{node.host}:9400/v1"
        provider = {"type": "openai", "base_url": url, "credentials": [{"api_key": "demo"}]}
        documents = [
            {"kind": "Provider", "name": "stored", "spec": provider},
            {"kind": "Webhook", "name": "hook", "spec": {"url": url, "format": "slack", "enabled": False}},
            {"kind": "McpServer", "name": "tools", "spec": {"url": url, "secret": "s3cret"}},
        ]
        admin(node, "POST", "apply", {"documents": documents})
        _, secret = node.create_key()
        assert admitted([node], secret, 1) == 1
        node.ctl("backup", "create", "all")
        old_key = node.env()["AURORA_ENCRYPTION_KEY"]
        for key in ("", base64.b64encode(b"n" * 32).decode()):
            node.extra_env["AURORA_ENCRYPTION_KEY"] = key
            restart([node], wipe=True)
            rejected = node.ctl("backup", "restore", "all", check=False)
            assert rejected.returncode == 6 and "McpServer tools, Provider stored, Webhook hook;" in rejected.stderr
            assert (node.models(secret).status, bill(node), key_changes(node)) == (401, {}, [])

        admin(node, "POST", "apply", {"documents": documents})  # what remains to do if the key is lost
        node.ctl("backup", "restore", "all")
        eventually(lambda: node.chat(secret, "stored/demo").status, 200)

        node.extra_env["AURORA_ENCRYPTION_KEY_PREVIOUS"] = old_key
        restart([node], wipe=True)
        node.ctl("backup", "restore", "all")
        eventually(lambda: node.chat(secret, "stored/demo").status, 200)


def run_import(name, data, env, *flags):
    command = [f"{BIN}/aurora-ctl", *flags, "backup", "import", name, "-f", "-"]
    return subprocess.run(command, input=data, env=env, capture_output=True, check=False)


def test_an_import_rejects_a_truncated_file(tmp_path):
    with single(tmp_path) as node:
        node.ctl("backup", "create", "all")
        whole = (tmp_path / "all.backup").read_bytes()
        for size in (16, 100, 4096, 65536, len(whole) - 1):
            rejected = run_import("cut", whole[:size], node.env())
            assert rejected.returncode == 1 and f"is truncated: it has {size} bytes".encode() in rejected.stderr
        assert os.listdir(tmp_path) == ["all.backup"]


def test_an_import_finds_the_addressed_node_whatever_other_settings_its_shell_has(tmp_path):
    state = tmp_path / "n1"
    (state / "run").mkdir(parents=True)
    node = Node()
    node.state, node.runtime, node.socket = str(state), f"{state}/run", f"{state}/run/admin/control.sock"
    try:
        node.start().ctl("backup", "create", "all")
        whole = (state / "backups/all.backup").read_bytes()
        shell = {"CLUSTER_ENABLED": "true", "CLUSTER_BOOTSTRAP_EXPECT": "3", "AURORA_MASTER_KEY_FILE": f"{state}/none"}
        (tmp_path / "n1.toml").write_text(f'[cluster]\nenabled = true\n[storage]\nstate_dir = "{state}"\n')
        for name, env, *flags in (
            ("variable", {"AURORA_CTL_ADDR": f"unix://{node.socket}"}),
            ("flag", {}, "--addr", f"unix://{node.socket}"),
            ("file", {"AURORA_CONFIG": f"{tmp_path}/n1.toml"}),
        ):
            done = run_import(name, whole, shell | env, *flags)
            assert done.returncode == 0, done.stderr
            node.ctl("backup", "verify", name)
    finally:
        node.stop()
