"""The reports of a month of 3000 people, on a node that has served all of them."""

from __future__ import annotations

import subprocess

import pytest
from support.node import BIN, until
from support.released import admin, chat_in_session
from support.usage_rows import indexed

from usage.soak_log import SESSION, ago, medians_ms, serving, size, start, stored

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
