"""This version on the disk of a node of an earlier release. drills/upgrade.py upgrades a cluster under load."""

from __future__ import annotations

import json
import subprocess
import tarfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from support.clock import shifted_clock
from support.collector import Collector
from support.elastic import eventually
from support.exporting import export_to
from support.node import BIN, Node, free_address, until
from support.released import (
    HAVE_HISTORY,
    HAVE_LEAVES,
    HAVE_SIGN_IN,
    HAVE_TEAMS,
    SIGN_IN,
    STORED_PROVIDER,
    WITH_HOURLY_TOTALS,
    admin,
    chat_in_session,
    rows,
)

DATA = Path(__file__).parent / "data"  # made by released.py
# The archives age, and what is in them must not expire.
RETENTION = {f"AURORA_STORAGE_{name}_MAX_AGE": "3650d" for name in ("TRAFFIC", "USAGE_SUMS", "CHANGES")}


class Upgraded(Node):  # type: ignore[misc]
    release: str
    told: dict[str, Any]  # what keys.json says: the keys, and which rows there were


@contextmanager
def started_on(
    release: str, then: bool = False, only: str = "", data_plane: bool = True, **env: str
) -> Iterator[Upgraded]:
    """`then`: the clock shows the time of the archive. `only`: the node gets just the files with this ending."""
    host = free_address()
    node = Upgraded(host=host, CLUSTER_ENABLED="true", CLUSTER_NODE_ID="n1", CLUSTER_BIND_ADDR=host,
                    CLUSTER_SYNC_BIND_ADDR=host, CLUSTER_BOOTSTRAP_EXPECT="1", **RETENTION, **env)  # fmt: skip
    with tarfile.open(DATA / f"state-{release}.tar.xz") as archive:
        wanted = [member for member in archive if member.name.endswith((only, "keys.json"))]
        archive.extractall(node.state, wanted, filter="data")
    node.release = release
    node.told = json.loads(Path(node.state, "keys.json").read_text())
    if then:
        node.extra_env |= shifted_clock(Path(node.dir), int(node.told["ended_at"] + 1 - time.time()))
    try:
        if data_plane:
            node.start()
        else:
            node.write_config()
            node.spawn("controlplane")
            until(lambda: node.get_status(node.controlplane_ops, "/readyz") == 200, "the control plane runs", 60)
        yield node
    finally:
        node.stop()


@pytest.fixture(scope="module", params=["0.1.0", WITH_HOURLY_TOTALS, *HAVE_LEAVES])
def upgraded(request: pytest.FixtureRequest) -> Iterator[Upgraded]:
    with started_on(request.param) as node:
        yield node


def test_policy_of_every_kind_is_still_there(upgraded: Upgraded) -> None:
    held = {f"{kind} {name}" for kind, name in rows(upgraded)}
    assert set(upgraded.told["rows"]) <= held
    kinds = {row.split()[0] for row in upgraded.told["rows"]}
    newer = 2 * (upgraded.release in HAVE_SIGN_IN) + 2 * (upgraded.release in HAVE_TEAMS)
    assert len(kinds) == 10 + newer, kinds
    shown = {
        "aliases/usual": ("name", "usual"),
        "models/stored/demo": ("display_name", "kept"),
        "model-overrides/demo%2Fdemo-hang": ("enabled", False),
        "guardrails/no-secrets": ("type", "regex_block"),
        "model-pricing/demo%2Fdemo": ("output_per_mtok", 8),
        "budgets/path:%2Fteam@month": ("limit_usd", 100),
        "workflows/demo%2F%23%2Fteam": ("description", "the team's"),
    }
    for path, (field, value) in shown.items():
        assert admin(upgraded, "GET", path)[field] == value, path


def test_keys_work_and_revoked_ones_do_not(upgraded: Upgraded) -> None:
    until(lambda: upgraded.models(upgraded.told["kept"]).status == 200, "the key works")
    assert upgraded.models(upgraded.told["revoked"]).status == 401
    assert upgraded.chat(upgraded.told["kept"], model="usual").status == 200


def test_a_stored_credential_can_still_be_opened(upgraded: Upgraded) -> None:
    provider = subprocess.Popen([f"{BIN}/demo-provider", "--listen", STORED_PROVIDER], stdin=subprocess.DEVNULL)
    try:
        key = upgraded.told["kept"]
        until(lambda: upgraded.chat(key, model="stored/demo").status == 200, "the stored provider answers", 30)
    finally:
        provider.kill()
        provider.wait()


def test_usage_of_before_is_counted(upgraded: Upgraded) -> None:
    total = json.loads(upgraded.ctl("usage", "summary", "--since", "2020-01-01T00:00:00Z").stdout)["total"]
    assert int(total["requests"]) >= 3


@pytest.mark.parametrize("release", ["0.1.0", "0.4.0"])
def test_the_request_log_opens_before_the_new_data_plane_has_started(release: str) -> None:
    with started_on(release, data_plane=False) as node:
        assert len(admin(node, "GET", "usage/log?since=2020-01-01T00:00:00Z")["entries"]) >= 3


def test_the_node_is_the_one_it_was(upgraded: Upgraded) -> None:
    def status() -> dict[str, object]:
        seen: dict[str, object] = admin(upgraded, "GET", "cluster/status")
        return seen

    if upgraded.release in HAVE_LEAVES:
        until(lambda: status()["reasons"] == ["the leaf leaf is suspect: it is connected to no hub"], status)
    else:
        until(lambda: status()["state"] == "healthy", "a cluster of one")
    events = {event["type"] for event in admin(upgraded, "GET", "events?last=1000")["events"]}
    assert "cluster_founded" in events and not events & {"node_disk_lost", "aurora_db_missing", "disk_rolled_back"}


def test_the_hourly_totals_of_a_former_node_are_still_counted() -> None:
    with started_on(WITH_HOURLY_TOTALS) as node:
        summary = "usage/summary?since=2020-01-01T00:00:00Z"
        # Five chats of five tokens each, of which the former node has served two.
        eventually(lambda: admin(node, "GET", summary)["total"]["input_tokens"], 25)
        assert json.loads(node.ctl("audit", "verify", check=False).stdout)["good"]


@pytest.mark.parametrize("release", HAVE_LEAVES)
def test_what_a_hub_has_stored_of_other_nodes_is_still_there(release: str) -> None:
    """These nodes are gone, so their usage is in usage_sums.db, their audit log in audit_copies.db, and the leaf in
    role.pb."""
    with started_on(release) as node:
        leaves = [n["status"] for n in admin(node, "GET", "cluster/nodes")["nodes"] if n["node_id"] == "leaf"]
        assert leaves == ["suspect"]
        assert admin(node, "GET", "usage/summary?node_id=former&since=2020-01-01T00:00:00Z")["total"]["requests"] == 2
        entries = json.loads(node.ctl("audit", "list", "--node", "former").stdout)["entries"]
        assert "by-former" in [entry["detail"] for entry in entries]
        assert json.loads(node.ctl("audit", "verify", check=False).stdout)["good"]


@pytest.mark.parametrize("release", HAVE_SIGN_IN)
def test_sign_in_tokens_sign_outs_and_agent_sessions_continue(release: str) -> None:
    with started_on(release, then=True, **SIGN_IN) as node:
        ann, bob = (node.told["tokens"][name]["access_token"] for name in ("ann", "bob"))
        eventually(lambda: node.models(ann).status, 200)
        assert node.models(bob).status == 401
        assert chat_in_session(node, ann, "begun").status == 200
        assert chat_in_session(node, ann, "begun").json()["error"]["code"] == "session_cap_exceeded"
        assert chat_in_session(node, ann, "another").status == 200


@pytest.mark.parametrize("release", HAVE_SIGN_IN)
def test_a_backup_of_a_cluster_restores_keys_spent_totals_usage_and_audit_logs(release: str) -> None:
    with started_on(release, then=True, only=".backup") as node:
        restored, made = json.loads(node.ctl("backup", "restore", "whole", "--new-cluster").stdout), node.told["backup"]
        assert restored["usage_requests_added"] == made["usage_requests"] > 0
        assert restored["audit_entries_added"] == made["audit_entries"] > 0
        eventually(lambda: node.models(node.told["kept"]).status, 200)
        assert node.models(node.told["revoked"]).status == 401
        eventually(lambda: [one["left"] for one in admin(node, "GET", "limits?auth_key=eng")["limits"]], [99])


@pytest.mark.parametrize("release", HAVE_HISTORY)
def test_an_earlier_change_can_be_undone_and_tags_are_still_counted(release: str) -> None:
    with started_on(release, then=True) as node:
        assert admin(node, "GET", "aliases/changed")["targets"][0]["model"] == "demo/demo-slow"
        node.ctl("undo", node.told["change"])
        assert admin(node, "GET", "aliases/changed")["targets"][0]["model"] == "demo/demo"

        eventually(lambda: len(admin(node, "GET", "usage/log?tag=nightly")["entries"]), 2)
        eventually(lambda: admin(node, "GET", "usage/summary?tag=nightly")["total"]["requests"], 2)


@pytest.mark.parametrize("release", HAVE_TEAMS)
def test_a_blocked_person_stays_blocked(release: str) -> None:
    with started_on(release) as node:
        eventually(lambda: node.chat(node.told["helpdesk"], user="bob").status, 200)
        assert node.chat(node.told["helpdesk"], user="eve").json()["error"]["code"] == "person_blocked"


@pytest.mark.parametrize("release", HAVE_HISTORY)
def test_the_export_continues_at_its_cursor(release: str) -> None:
    host = free_address()
    collector = Collector(host)
    try:
        with started_on(release, OTEL_BSP_SCHEDULE_DELAY="50", **export_to(host)) as node:
            until(lambda: collector.find(request_id=node.told["unexported"]), "the backlog is exported", 30)
            assert not collector.find(request_id=node.told["exported"])
    finally:
        collector.stop()
