"""This version on the disk of a node of the release before. drills/upgrade.py upgrades a cluster under load."""

from __future__ import annotations

import json
import subprocess
import tarfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from support.node import BIN, Node, free_address, until
from support.released import STORED_PROVIDER, VERSION, admin, rows

KEPT = Path(__file__).parent / "data" / f"state-{VERSION}.tar.xz"  # made by released.py


class Upgraded(Node):  # type: ignore[misc]
    told: dict[str, Any]  # what keys.json says: the keys, and which rows there were


@pytest.fixture(scope="module")
def upgraded() -> Iterator[Upgraded]:
    host = free_address()
    node = Upgraded(host=host, CLUSTER_ENABLED="true", CLUSTER_NODE_ID="n1", CLUSTER_BIND_ADDR=host,
                    CLUSTER_SYNC_BIND_ADDR=host, CLUSTER_BOOTSTRAP_EXPECT="1")  # fmt: skip
    with tarfile.open(KEPT) as archive:
        archive.extractall(node.state, filter="data")
    node.told = json.loads(Path(node.state, "keys.json").read_text())
    try:
        yield node.start()
    finally:
        node.stop()


def test_policy_of_every_kind_is_still_there(upgraded: Upgraded) -> None:
    held = {f"{kind} {name}" for kind, name in rows(upgraded)}
    assert set(upgraded.told["rows"]) <= held
    kinds = {row.split()[0] for row in upgraded.told["rows"]}
    assert len(kinds) == 10, kinds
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


def test_the_node_is_the_one_it_was(upgraded: Upgraded) -> None:
    def status() -> dict[str, object]:
        seen: dict[str, object] = admin(upgraded, "GET", "cluster/status")
        return seen

    until(lambda: status()["state"] == "healthy", "a cluster of one")
    events = {event["type"] for event in admin(upgraded, "GET", "events?last=1000")["events"]}
    assert "cluster_founded" in events and not events & {"node_disk_lost", "aurora_db_missing", "disk_rolled_back"}
