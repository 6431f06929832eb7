"""Measures how a budget with ample room rejects and delays coding agents, beside the previous release.

    tests/e2e/script agents_under_budget.py

Forty agents take their turns on three hubs and a leaf, and each turn may generate 64 000 tokens. The delay of a turn is
the time until its response begins. Exits 1 if this build rejects or holds up more turns than the release.
"""

from __future__ import annotations

import http.client
import json
import random
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from support import released
from support.billed_cluster import new_key
from support.budgets import put_budget
from support.elastic import PLANES
from support.gated_provider import MODEL, gated_cluster
from support.node import BIN, Node

AGENTS = 40
TURNS = 15
STREAM_S = 0.4
BUDGETS_USD = (200, 2000)  # All turns together cost about $45.
HELD_UP_S = 0.5  # Half of the longest wait for a budget, and far more than a busy machine adds.


@dataclass
class Outcome:
    rejected: int
    delays: list[float]

    def held_up(self) -> int:
        return sum(delay > HELD_UP_S for delay in self.delays)


def take_turn(node: Node, key: str, tokens: int) -> tuple[int, float]:
    """Returns the status and the delay."""
    messages = [{"role": "user", "content": f"{tokens} " + "x" * 20_000}]
    body = json.dumps({"model": MODEL, "max_tokens": 64_000, "stream": True, "messages": messages})
    connection = http.client.HTTPConnection(*node.proxy, timeout=60)
    began = time.monotonic()
    connection.request("POST", "/v1/chat/completions", body, {"authorization": f"Bearer {key}"})
    response = connection.getresponse()
    delay = time.monotonic() - began

    response.read()
    connection.close()
    return response.status, delay


def run_agents(nodes: list[Node], usd: int) -> Outcome:
    put_budget(nodes[0], f"path:/{usd}@month", usd)
    keys = [new_key(nodes[0], f"/{usd}/{agent}") for agent in range(AGENTS)]

    def work(agent: int) -> list[tuple[int, float]]:
        draw = random.Random(agent)
        return [take_turn(draw.choice(nodes), keys[agent], draw.randrange(50, 600)) for _ in range(TURNS)]

    with ThreadPoolExecutor(AGENTS) as pool:
        turns = [turn for of_agent in pool.map(work, range(AGENTS)) for turn in of_agent]
    return Outcome(sum(status != 200 for status, _ in turns), [delay for _, delay in turns])


def measure(name: str, folder: str) -> list[Outcome]:
    class OfRelease(Node):  # type: ignore[misc]
        def command(self, program: str) -> list[str]:
            return [f"{folder}/aurora-{program}"] if program in PLANES else list(super().command(program))

    with gated_cluster(OfRelease) as (cluster, provider):
        provider.stream_seconds = STREAM_S
        nodes = [*cluster.nodes, cluster.join("leaf", CLUSTER_HUB="never")]
        outcomes = [run_agents(nodes, usd) for usd in BUDGETS_USD]

    for usd, outcome in zip(BUDGETS_USD, outcomes, strict=True):
        ms = [1000 * one for one in statistics.quantiles(outcome.delays, n=100)]
        print(
            f"{name:10} ${usd:<5} {len(outcome.delays)} turns, {outcome.rejected} rejected,",
            f"{outcome.held_up()} held up; delay p50 {ms[49]:.1f} ms, p99 {ms[98]:.1f} ms,",
            f"max {1000 * max(outcome.delays):.1f} ms",
        )
    return outcomes


def main() -> int:
    before = measure(released.LATEST, released.programs(released.LATEST))
    now = measure("this build", BIN)
    pairs = zip(now, before, strict=True)
    return int(any(new.rejected > old.rejected or new.held_up() > old.held_up() for new, old in pairs))


if __name__ == "__main__":
    sys.exit(main())
