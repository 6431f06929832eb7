"""One run of a scenario: its providers, its open-loop load, and the figures that can be taken from them."""

from __future__ import annotations

import asyncio
import collections
import math
import random
import time
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field

from support.faults.client import Address, Result, chat
from support.faults.provider import Call, Provider, prompt
from support.node import Node


@dataclass
class Figure:
    name: str
    value: float  # NaN: there was nothing to measure, which meets no bound
    unit: str = ""
    least: float = -math.inf
    most: float = math.inf

    def holds(self) -> bool:
        return self.least <= self.value <= self.most


@dataclass
class Scenario:
    name: str
    play: Callable[[Trial], Awaitable[list[Figure]]]
    keys: Sequence[str] = ("app",)
    capacity: dict[str, int] = field(default_factory=dict)  # of the primary
    fallback: bool = False
    key_limits: dict[str, int] = field(default_factory=dict)
    compared: bool = False  # LiteLLM runs it too
    kills: bool = False  # so it needs a cluster of its own


class Trial:
    """Clients request the alias NAME, or NAME-other for a second model of the same providers."""

    def __init__(self, scenario: Scenario, seed: int) -> None:
        self.scenario, self.seed = scenario, seed
        self.primary = Provider(f"{scenario.name}-primary", seed)
        self.fallback = Provider(f"{scenario.name}-fallback", seed)
        self.urls: dict[str, str] = {}  # by provider, the primary first
        self.aliases = {scenario.name: "main", f"{scenario.name}-other": "other"}
        # The gateway fills in these three.
        self.secrets: dict[str, str] = {}
        self.addresses: list[Address] = []  # where new requests go
        self.nodes: list[Node] = []
        self.began = 0.0
        self.results: list[Result] = []
        self.lag_s = 0.0  # the most that a request was sent late, because this process was not running

    async def play(self) -> list[Figure]:
        self.began = time.monotonic()
        figures = await self.scenario.play(self)
        completed = collections.Counter(call.request for call in self.calls() if call.completed)
        invariants = [
            Figure("mixed responses", sum(len(set(r.text.split())) > 1 for r in self.results), most=0),
            Figure("requests completed twice", sum(n > 1 for n in completed.values()), most=0),
        ]
        return figures + [figure for figure in invariants if not figure.holds()]

    async def reach(self, second: float) -> None:
        if (left := self.began + second - time.monotonic()) > 0:
            await asyncio.sleep(left)

    async def load(
        self,
        count: int,
        seconds: float,
        key: str = "app",
        *,
        start: float = 0,
        nodes: int = 3,
        model: str = "",
        padding: int = 0,
        tokens: int = 10,
    ) -> list[Result]:
        """Sends each request at a random time within its slot, to the first `nodes` nodes in turn."""
        rng = random.Random(f"{self.seed} {self.scenario.name} {key}")
        tasks = []
        for i in range(count):
            due = start + (i + rng.random()) * seconds / count
            await self.reach(due)
            self.lag_s = max(self.lag_s, time.monotonic() - self.began - due)
            address = self.addresses[i % min(nodes, len(self.addresses))]
            text = prompt(key, i, tokens) + " the" * padding
            tasks.append(asyncio.create_task(chat(address, self.secrets[key], model or self.scenario.name, text)))
        results = await asyncio.gather(*tasks)
        self.results += results
        return results

    def calls(self, since: float = 0, until: float = math.inf) -> list[Call]:
        return [call for call in self.primary.calls + self.fallback.calls if since <= call.at - self.began < until]

    def served(self, since: float, until: float) -> list[int]:
        """What each key got of the quota."""
        assert self.primary.quota
        accepted = [call for call in self.calls(since, until) if call.status == 200]
        return [sum(self.primary.quota.cost(c) for c in accepted if c.key == key) for key in self.scenario.keys]

    def quota_used(self, since: float, until: float, least: float) -> Figure:
        assert self.primary.quota
        offered = self.primary.quota.rate * (until - since)
        return Figure("quota used", 100 * sum(self.served(since, until)) / offered, "%", least)

    def fairness(self, since: float, until: float) -> Figure:
        served = self.served(since, until)
        return Figure("Jain's index", ratio(sum(served) ** 2, len(served) * sum(n * n for n in served)), least=0.95)

    def rate_limited(self, most: float = math.inf, since: float = 0) -> Figure:
        return Figure("calls with 429", percent([call.status == 429 for call in self.calls(since)]), "%", most=most)

    def calls_per_request(self) -> Figure:
        return Figure("calls per request", ratio(len(self.calls()), len(self.results)), most=1.2)


def ratio(part: float, whole: float) -> float:
    return part / whole if whole else math.nan


def percent(flags: list[bool]) -> float:
    return ratio(100 * sum(flags), len(flags))


def succeeded(results: list[Result], least: float = 100) -> Figure:
    return Figure("succeeded", percent([not r.error for r in results]), "%", least)


def p99(results: list[Result], most: float = math.inf) -> Figure:
    times = sorted(r.first_token_s for r in results if not r.error)
    return Figure("p99 first token", times[math.ceil(0.99 * len(times)) - 1] if times else math.nan, "s", most=most)
