"""Lists and searches that cannot return everything at once still lose nothing, or say so."""

from __future__ import annotations

import json
import time
from typing import Any

from support import usage_rows
from support.elastic import elastic, new_key
from support.node import until

PEOPLE = 9000


def test_a_command_reads_a_long_report_whole_from_a_hub_and_through_a_leaf() -> None:
    with elastic() as cluster:
        hub = cluster.nodes[0]
        leaf = cluster.join("leaf", CLUSTER_HUB="never")
        began = int(time.time() - 3600) * 10**6
        like = usage_rows.Row(0, "key", "", "demo", "demo", 200, "success", 1000, 10, 10, 1)
        rows = (like._replace(id=began + i, path=f"/eng/{i:0240}", cost_nano_usd=i + 1) for i in range(PEOPLE))
        usage_rows.write(f"{hub.state}/traffic.db", "n1", rows)

        # The report is larger than a response to a client, and much larger than one between nodes.
        for node in (hub, leaf):
            words = ("usage", "summary", "--group-by", "user_path", "--sort=-cost_nano_usd", "--limit", "99999")
            groups = json.loads(node.ctl(*words).stdout)["groups"]
            assert [group["cost_nano_usd"] for group in groups] == list(range(PEOPLE, 0, -1))


def test_a_key_learns_that_its_failures_may_be_incomplete_while_a_node_does_not_respond() -> None:
    with elastic() as cluster:
        first, second, _ = cluster.nodes
        key = new_key(first, "agent")[1]

        def usage() -> Any:
            return first.request(first.proxy, "GET", "/v1/key/usage", None, {"authorization": f"Bearer {key}"}).json()

        assert second.chat(key, "no-such-model").status == 404
        whole = until(lambda: (read := usage()).get("failures") and read, "the failure is listed")
        assert whole["failures_complete"] is True

        second.kill("controlplane")
        partial = until(lambda: (read := usage()).get("failures") == [] and read, "the node is missing")
        assert partial["failures_complete"] is False
