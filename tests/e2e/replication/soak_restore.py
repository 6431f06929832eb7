"""Backups of the usual size and of ten times that, beside the last release, and the slow cases of a restore."""

import re
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support import usage_rows
from support.elastic import admitted, elastic, eventually, kill, new_key
from support.failover import ActivePassive
from support.node import until
from support.released import LATEST, Versioned, programs

from replication.test_restore import PATIENT, added, bill, import_backup, key_changes, left, restart, shown, single

DAYS = 25
DAY_US = 86_400_000_000


def history(keys):
    """Each key makes one request a day."""
    start = time.time_ns() // 1000 - (DAYS + 1) * DAY_US
    for i in range(DAYS * len(keys)):
        key, at = keys[i % len(keys)]["id"], start + i * DAY_US // len(keys)
        yield usage_rows.Row(at, key, f"/team{i % 50}/{key}", "demo", "demo", 200, "success", 9000, 10, 20, i + 1)


def peak_mib(node):
    status = Path(f"/proc/{node.children['controlplane'].pid}/status").read_text()
    return int(re.search(r"VmHWM:\s+(\d+)", status)[1]) // 1024


@pytest.mark.parametrize("count", [2000, 20_000])
def test_all_records_of_many_keys_return(tmp_path, count):
    with elastic(names=["n1", "n2"]) as cluster:
        n1, n2 = cluster.nodes
        leaf = cluster.join("leaf", CLUSTER_HUB="never", AURORA_STORAGE_BACKUP_DIR=str(tmp_path))

        def create(i):
            response = cluster.rest(n1, "POST", "auth-keys", {"name": f"k{i}", "rate_limits": {"requests_per_day": 1}})
            assert response.status == 201, response.body
            return response.json()

        def statuses(node, keys):
            with ThreadPoolExecutor(8) as pool:
                return set(pool.map(lambda key: node.chat(key["value"]).status, keys))

        def timed(path, body):
            began, headers = time.monotonic(), {"authorization": f"Bearer {leaf.token}"}
            response = leaf.request(leaf.rest, "POST", f"/admin/api/v1/{path}", body, headers, 600)
            assert response.status in (200, 201), response.body
            print(f"{count} keys, {path}: {time.monotonic() - began:.1f} s, peak memory {peak_mib(leaf)} MiB")
            return response.json()

        def total(node):
            sums = shown(node, "usage", "summary", "--since", "720h")["total"]
            return sums["requests"], sums["total_tokens"], sums["cost_nano_usd"]

        with ThreadPoolExecutor(32) as pool:
            keys = list(pool.map(create, range(count)))
        new_key(n1, "last", *PATIENT)
        assert statuses(n1, keys) == {200}
        usage_rows.write(f"{n2.state}/traffic.db", "n2", history(keys))
        made = timed("backups", {"name": "all"})
        print({name: made[name] for name in ("bytes", "rows", "limit_totals", "usage_requests", "audit_entries")})
        assert (made["lacks"], made["limit_totals"], made["usage_requests"]) == ([], count, count * (DAYS + 1))
        billed = total(n1)

        restart([n1, n2, leaf], wipe=True)
        timed("backups/all/restore", {"new_cluster": True})
        assert added(timed("backups/all/restore", {"new_cluster": True})) == (0, 0, 0)
        for hub in (n1, n2):
            assert total(hub) == billed
            verified = shown(hub, "audit", "verify")
            assert verified["good"] and sum(log["entries"] for log in verified["logs"]) > made["audit_entries"] > count
        last = max(keys, key=lambda key: key["id"])  # rows are restored in this order
        eventually(lambda: n2.models(last["value"]).status, 200, 120)
        assert statuses(n2, keys) == {429}


def test_backups_pass_between_this_version_and_the_previous_release(tmp_path):
    def make(host, **env):
        node = Versioned(host=host, **env)
        node.provider = host
        if env["CLUSTER_NODE_ID"] == "old":
            node.programs = programs(LATEST)
        return node

    with elastic(make=make, names=["old", "new"]) as cluster, single(tmp_path) as alone:
        old, new = cluster.nodes
        _, secret = new_key(old, "daily", "--rpd", "100", *PATIENT)
        assert admitted([old, new], secret, 6) == 6
        old.ctl("backup", "create", "old")
        assert shown(new, "backup", "create", "new")["lacks"] == []
        billed, changes = bill(new), key_changes(new)
        import_backup(alone, "old", f"{old.state}/backups/old.backup")
        import_backup(alone, "new", f"{new.state}/backups/new.backup")
        warnings = alone.ctl("backup", "restore", "old", "--new-cluster").stderr
        assert "an older version made it" not in warnings
        eventually(lambda: alone.models(secret).status, 200)

        restart([old, new], wipe=True)
        for node in (old, new):
            import_backup(node, "new", tmp_path / "new.backup")
            node.ctl("backup", "restore", "new", "--new-cluster")
            eventually(lambda: old.models(secret).status, 200)
        eventually(lambda: (bill(old), key_changes(old), left(old, "daily")), (billed, changes, [94]), 60)


def test_a_restore_without_a_data_plane_changes_nothing_and_succeeds_when_it_is_back(tmp_path):
    with single(tmp_path) as node:
        _, secret = node.create_key("daily", "--rpd", "2")
        assert admitted([node], secret, 2) == 2
        made = shown(node, "backup", "create", "all")
        restart([node], wipe=True)
        node.kill("dataplane")
        failed = node.ctl("backup", "restore", "all", check=False)
        assert failed.returncode == 6 and "the spent totals cannot be restored" in failed.stderr
        node.spawn("dataplane")
        assert added(shown(node, "backup", "restore", "all")) == (1, made["usage_requests"], made["audit_entries"])
        eventually(lambda: node.models(secret).status, 200)
        assert admitted([node], secret, 1) == 0


def test_an_active_passive_cluster_gets_its_totals_back(tmp_path):
    cluster = ActivePassive()
    try:
        cluster.start()
        nodes = cluster.nodes
        _, secret = new_key(nodes[0], "daily", "--rpd", "10", *PATIENT)
        assert admitted(nodes, secret, 6) == 6
        passive = next(node for node in nodes if node.get_status(node.proxy, "/passive") == 200)
        assert shown(passive, "backup", "create", "all")["lacks"] == []
        passive.ctl("backup", "download", "all", "-f", str(tmp_path / "all"))
        restart(nodes, wipe=True)
        import_backup(passive, "all", tmp_path / "all")
        passive.ctl("backup", "restore", "all", "--new-cluster")
        eventually(lambda: [node.models(secret).status for node in nodes], [200] * 3)
        assert admitted(nodes, secret, 9) == 4
    finally:
        cluster.stop()


def test_the_backup_of_a_leaf_without_a_hub_has_what_it_admitted_alone(tmp_path):
    with elastic(names=["n1"]) as cluster:
        (hub,) = cluster.nodes
        leaf = cluster.join("leaf", CLUSTER_HUB="never", AURORA_STORAGE_BACKUP_DIR=str(tmp_path))
        _, key = new_key(hub, "daily", "--rpd", "100")
        kill(hub)
        assert admitted([leaf], key, 20) == 20
        leaf.ctl("backup", "create", "alone")
        restart([hub, leaf], wipe=True)
        leaf.ctl("backup", "restore", "alone", "--new-cluster")
        until(lambda: hub.models(key).status == 200, "the key is restored")
        assert admitted([hub], key, 100) == 80
