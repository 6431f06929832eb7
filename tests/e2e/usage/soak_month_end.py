"""The reports of a month of 3000 people, on a node that has served all of them, and beside an older node."""

from __future__ import annotations

import subprocess
from typing import Any

import pytest
from support.elastic import elastic, eventually, new_key
from support.node import BIN, until
from support.released import LATEST, Versioned, admin, chat_in_session, programs
from support.usage_rows import indexed

from usage.soak_log import SESSION, ago, medians_ms, serving, set_price, size, start, stored

ROWS = 3000 * 20 * 62


def test_each_report_takes_less_than_two_seconds() -> None:
    with serving(BIN) as (node, key):
        assert chat_in_session(node, key, SESSION).status == 200
        node.ctl("teams", "create", "engineering", "--metadata", '{"cost_center": "4711"}')
        node.end()
        subprocess.run([f"{BIN}/../bench/fill_log", f"{node.state}/traffic.db", str(ROWS), "turns"], check=True)
        node.extra_env["AURORA_STORAGE_TRAFFIC_MAX_AGE"] = "70d"
        start(node, BIN)
        until(lambda: indexed(node.state) >= ROWS - 1024, "the log is indexed", 900)
        until(lambda: stored(node, "usage_sums.db", "SELECT total(requests) FROM block") >= ROWS, "it is counted", 600)

        month = f"since={ago(31)}"
        reports = {
            "why": f"why?{month}",
            "cache misses": f"cache-misses?{month}",
            "cache misses of a team": f"cache-misses?{month}&user_path=/engineering/team7",
            "cache misses of a person": f"cache-misses?{month}&person=dev7@example.com",
            "by cost centre": f"summary?{month}&group_by=metadata.cost_center,provider,credential",
            "a page of the export": f"summary?{month}&group_by=nearest_team,person,model,provider&sort=group",
        }
        times = {}
        for name, path in reports.items():
            [times[name]] = medians_ms(lambda path=path: bool(admin(node, "GET", f"usage/{path}")), runs=3)
            print(f"{name}: {times[name]:.0f} ms")

        misses = admin(node, "GET", f"usage/cache-misses?{month}")
        [group] = misses["groups"]
        print(f"{group['misses']} of {ROWS // 20} misses, from one session in {misses['sample']}")
        assert (group["cause"], group["misses"]) == ("model", pytest.approx(ROWS / 20, rel=0.05))
        of_person = admin(node, "GET", f"usage/{reports['cache misses of a person']}")
        assert (of_person["sample"], of_person["groups"][0]["misses"]) == (1, pytest.approx(2 * 31, abs=2))
        print(f"traffic_index.db: {size(node, 'traffic_index.db') / ROWS:.0f} bytes per row")
        assert max(times.values()) < 2000


def test_a_node_of_the_last_release_reads_the_new_totals_and_is_named_in_the_new_reports() -> None:
    def make(**settings: Any) -> Versioned:
        node = Versioned(**settings)
        node.provider = node.host
        node.programs = programs(LATEST) if settings["CLUSTER_NODE_ID"] == "n3" else BIN
        return node

    with elastic(make=make) as cluster:
        new, _, old = cluster.nodes
        set_price(new, 2020, 3)
        key = new_key(new, "agent", "--user-path", "/eng/ann")[1]
        assert {node.chat(key).status for node in cluster.nodes} == {200}
        for node in cluster.nodes:
            eventually(lambda node=node: stored(node, "usage_sums.db", "SELECT total(requests) FROM block"), 3, 60)

        totals = [admin(node, "GET", "usage/summary?group_by=provider,model,user_path") for node in (new, old)]
        [cost] = {group["cost_nano_usd"] for report in totals for group in report["groups"]}
        assert [one["nano_usd"] for one in admin(new, "GET", "usage/why")["causes"]] == [cost]
        by_credential = admin(new, "GET", "usage/summary?group_by=credential")["groups"]
        assert {group["group"]: group["requests"] for group in by_credential} == {"environment": 2, "": 1}
        parts = admin(new, "GET", "usage/cache-misses")["nodes"]
        assert [part["node_id"] for part in parts if part["trouble"]] == ["n3"]
        print(parts)
