"""A plan over 10 000 keys and a million recent requests."""

from __future__ import annotations

import http.client
import json
import statistics
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from support import usage_rows
from support.node import Node
from support.plans import apply, document, key_document, plan, secret_of

KEYS, ROWS, PLANS = 10_000, 1_000_000, 8
MODELS = ("demo", "demo-tool", "demo-big")


def p99_ms(node: Node, done: Callable[[], bool]) -> float:
    """Sends about 500 requests a second."""
    body = json.dumps({"model": "demo/demo", "messages": [{"role": "user", "content": "hello"}]}).encode()
    headers = {"authorization": f"Bearer {secret_of('k0')}", "content-type": "application/json"}
    times = []
    with closing(http.client.HTTPConnection(*node.proxy, timeout=30)) as connection:
        while not done():
            began = time.perf_counter()
            connection.request("POST", "/v1/chat/completions", body, headers)
            response = connection.getresponse()
            assert response.read() and response.status == 200
            times.append(1000 * (time.perf_counter() - began))
            time.sleep(0.002)
    return statistics.quantiles(times, n=100)[-1]


def fill(node: Node) -> None:
    for first in range(0, KEYS, 2000):
        limits = {"requests_per_minute": 100_000}
        apply(
            node, *(key_document(f"k{i}", f"/t{i % 40}/p{i}", rate_limits=limits) for i in range(first, first + 2000))
        )
    apply(node, *(document("Budget", f"path:/t{i}/*@month", limit_usd=1000) for i in range(40)))
    apply(
        node,
        document("Guardrail", "data", type="sensitive_data", config={}),
        document("Pricing", "demo/", input_per_mtok=1, output_per_mtok=2),
    )
    began = int(time.time() - 3000) * 10**6
    like = usage_rows.Row(0, "", "", "demo", "", 200, "success", 1000, 100, 10, 1, endpoint="chat_completions")
    rows = (
        like._replace(id=began + i * 2900, key=f"k{i % KEYS}", path=f"/t{i % 40}/p{i % KEYS}", model=MODELS[i % 3])
        for i in range(ROWS)
    )
    usage_rows.write(f"{node.state}/traffic.db", "n1", rows)


def test_a_plan_over_a_million_requests_is_quick_and_does_not_slow_requests(node: Node) -> None:
    fill(node)

    def timed_plan() -> tuple[float, int]:
        start = time.monotonic()
        planned = plan(node, document("ModelOverride", "demo/demo-tool", enabled=False))
        return time.monotonic() - start, planned["traffic"]["newly_rejected"]

    for _ in range(2):  # During the first round, the node adds the new rows to its usage totals.
        end = time.monotonic() + 10
        alone = p99_ms(node, lambda end=end: time.monotonic() > end)
    with ThreadPoolExecutor(1) as pool:
        plans = [pool.submit(timed_plan) for _ in range(PLANS)]
        beside = p99_ms(node, plans[-1].done)
    seconds, rejected = zip(*(each.result() for each in plans), strict=True)
    print(
        f"a plan takes {min(seconds):.2f} to {max(seconds):.2f} s; p99 {alone:.2f} ms alone, {beside:.2f} ms beside it"
    )
    assert set(rejected) == {ROWS // 3}
    assert max(seconds) <= 3 and beside - alone <= 2
