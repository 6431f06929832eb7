"""One run of a scenario: the same traffic through Aurora and directly, at the same time, each with its own mock."""

from __future__ import annotations

import asyncio
import asyncio.sslproto
import collections
import contextlib
import random
import shutil
import time
import zlib
from dataclasses import dataclass
from typing import Any

from support.collector import Collector
from support.day import edits, export, gateway, misses
from support.day.client import TLS_BUFFER, Client, Result
from support.day.figures import Figure, Measure, Side
from support.day.provider import Mock
from support.day.scenarios import MEMORY_LIMIT_MIB, Scenario
from support.day.traffic import Request
from support.exporting import export_to
from support.node import Node, free_address
from support.upstream import Certificates

OVERLOADED_S = 5  # A run that lags this much ends, because its timeouts and retries would only add to the load.


@dataclass
class Outcome:
    scenario: str
    seed: int
    seconds: float
    lag_s: float
    figures: list[Figure]
    errors: dict[str, int]  # These and the rest describe Aurora's side.
    requests: list[dict[str, Any]]


class Trial:
    def __init__(self, scenario: Scenario, seed: int, exports: bool = False) -> None:
        self.scenario, self.seed, self.exports = scenario, seed, exports
        rng = random.Random(seed)
        self.plans = [p for group in scenario.groups for p in group.plan(rng, -scenario.warm_up_s, scenario.seconds)]
        self.zero = 0.0
        self.of_edits: list[Figure] = []
        self.lag_s = 0.0  # A request was sent this late at most, because this process was not running.

    def now(self) -> float:
        return time.monotonic() - self.zero

    def own_account(self, request: Request) -> str:
        provider = next(p for p in self.scenario.providers if p.primary and p.model == request.group.model)
        return provider.credentials[zlib.crc32(request.conversation.encode()) % provider.accounts]

    async def drive(self, client: Client, mock: Mock) -> Side:
        results: list[Result] = []

        async def follow(plan: list[Request]) -> None:
            for request in plan:
                if (early := request.due - self.now()) > 0:
                    await asyncio.sleep(early)
                    self.lag_s = max(self.lag_s, self.now() - request.due)
                if self.lag_s > OVERLOADED_S:
                    return
                results.append(await client.send(request))

        with contextlib.closing(client):
            await asyncio.gather(*map(follow, self.plans))
        return Side(mock, results)

    async def play(self, nodes: list[Node], certificates: Certificates) -> list[Side]:
        scenario, requests = self.scenario, [request for plan in self.plans for request in plan]
        tls = certificates.server_context("provider", "IP:127.0.0.1")
        mocks = [Mock(scenario.providers, scenario.fault, requests, self.seed, self.now) for _ in range(2)]
        addresses = []
        with contextlib.ExitStack() as stack:
            for mock in mocks:
                server = await asyncio.start_server(mock.serve, "127.0.0.1", 0, ssl=tls, limit=1 << 20, backlog=1024)
                stack.callback(server.close)
                addresses.append(server.sockets[0].getsockname())
            keys = await asyncio.to_thread(gateway.write_policy, nodes[0], scenario, addresses[0], certificates.ca)
            aurora = Client([node.proxy for node in nodes], lambda r: keys[r.group.key], certificates.ca, self.seed)
            direct = Client([addresses[1]], self.own_account, certificates.ca, self.seed)
            self.zero = time.monotonic() + scenario.warm_up_s
            sides = asyncio.gather(*map(self.drive, (aurora, direct), mocks, strict=True))
            if scenario.edited:
                self.of_edits = await edits.administer(scenario, nodes, self.now)
            return await sides

    def run(self) -> Outcome:
        asyncio.sslproto.SSLProtocol.max_size = TLS_BUFFER  # By default, every read allocates 256 KiB.
        certificates = Certificates()
        sink_host = free_address()
        sink = Collector(sink_host) if self.exports else None
        try:
            with gateway.cluster(self.scenario, certificates, **(export_to(sink_host) if sink else {})) as nodes:
                at_start = export.cpu_ns(nodes)
                aurora, direct = asyncio.run(self.play(nodes, certificates))
                of_export = export.figures(export.cpu_ns(nodes) - at_start, sink) if sink else []
                of_misses = misses.figures(aurora, nodes[0]) if self.scenario.explained else []
                peak = max(map(gateway.peak_memory_mib, nodes))
                redacted = sum(map(gateway.redacted_requests, nodes))
                if self.scenario.edited:
                    self.of_edits.append(edits.alarms(nodes))
        finally:
            shutil.rmtree(certificates.directory)
            if sink:
                sink.stop()
        lag = Figure("abandoned, because it lagged by, s", self.lag_s, None, OVERLOADED_S)
        figures = compare(self.scenario, aurora, direct) if lag.holds() else [lag]
        figures.append(Figure("peak memory of a data plane, MiB", round(peak), None, MEMORY_LIMIT_MIB))
        figures += self.of_edits + of_export + of_misses
        if self.scenario.guarded:
            assert redacted > 0, "the guardrails have found nothing, so the run shows nothing about them"
            figures.append(Figure("redacted requests", redacted, None, None))
        errors = dict(collections.Counter(f.summary() for result in aurora.results for f in result.failures))
        return Outcome(self.scenario.name, self.seed, self.scenario.seconds, self.lag_s, figures, errors, log(aurora))


def compare(scenario: Scenario, aurora: Side, direct: Side) -> list[Figure]:
    # A late success must not count against the side that has it, if the other side failed.
    both = set.intersection(*({r.request.id for r in side.results if r.succeeded} for side in (aurora, direct)))
    common = [
        Measure("requests", lambda side: len(side.results)),
        Measure("failed", Side.failed, 0, above_direct=not scenario.none_fails),
        Measure("errors before clients' retries", Side.errors),
        Measure("first token p50, s", lambda side: side.first_token(0.5, both)),
        Measure("first token p99, s", lambda side: side.first_token(0.99, both), scenario.added_p99_s, True),
        Measure("input read from the cache, %", Side.cached),
        Measure("bill, USD", Side.bill),
        Measure("bill above the ideal, %", Side.above_ideal, scenario.above_ideal),
        Measure("most moves in five minutes", Side.most_moves),
    ]
    measures = {measure.name: measure for measure in (*common, *scenario.measures)}
    return [measure.take(aurora, direct) for measure in measures.values()]


def log(side: Side) -> list[dict[str, Any]]:
    calls = collections.defaultdict(list)
    for call in side.mock.calls:
        usage = call.usage and call.usage._asdict()
        calls[call.request.id].append({"at": round(call.at, 3), "account": call.account, "usage": usage})
    return [
        {
            "id": result.request.id,
            "due": round(result.request.due, 3),
            "first_token_s": round(result.first_token_s, 3) if result.succeeded else None,
            "errors": [f"{failure.status} {failure.text}" for failure in result.failures],
            "calls": calls[result.request.id],
        }
        for result in sorted(side.results, key=lambda result: result.request.due)
    ]
