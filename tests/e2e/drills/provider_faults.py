"""Runs providers' quotas and faults against three nodes. Exits 1 if Aurora misses a required value with any seed.

LiteLLM's router runs the first seven scenarios too, once `tests/e2e/venv litellm` has installed it.
"""

from __future__ import annotations

import argparse
import asyncio
import collections
import contextlib
import json
import math
import os
import resource
import signal
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.faults import gateways
from support.faults.provider import serve
from support.faults.scenarios import SCENARIOS
from support.faults.trial import Figure, Scenario, Trial

LAG_MAX_S = 0.5
STAGGER_S = 0.25  # so that the bursts do not delay each other


@dataclass
class Outcome:
    gateway: str
    trial: Trial
    figures: list[Figure]

    def errors(self) -> dict[str, int]:
        return dict(collections.Counter(result.error for result in self.trial.results if result.error))

    def to_json(self) -> dict[str, Any]:
        trial = self.trial
        return {
            "gateway": self.gateway,
            "scenario": trial.scenario.name,
            "seed": trial.seed,
            "figures": {f.name: f.value if math.isfinite(f.value) else None for f in self.figures},
            "missed": [f.name for f in self.figures if not f.holds()],
            "errors": self.errors(),
            "calls": {
                provider.name: [(round(c.at - trial.began, 3), c.request, c.status) for c in provider.calls]
                for provider in (trial.primary, trial.fallback)
            },
        }


async def run(gateway: str, scenarios: list[Scenario], seed: int, leaves: bool = False) -> list[Outcome]:
    """Runs the scenarios at the same time, each with providers and keys of its own."""

    async def play(index: int, trial: Trial) -> Outcome:
        await asyncio.sleep(index * STAGGER_S)
        return Outcome(gateway, trial, await trial.play())

    trials = [Trial(scenario, seed) for scenario in scenarios]
    with contextlib.ExitStack() as stack:
        for trial in trials:
            for provider in (trial.primary, trial.fallback):
                server = stack.enter_context(contextlib.closing(await serve(provider)))
                trial.urls[provider.name] = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/v1"
        if gateway == "Aurora":
            groups = [[t for t in trials if not t.scenario.kills], *([t] for t in trials if t.scenario.kills)]
            for group in filter(None, groups):
                stack.enter_context(gateways.aurora(group, leaves))
        else:
            for trial in trials:  # on a thread, because it calls a mock while it starts
                await asyncio.to_thread(stack.enter_context, gateways.litellm(trial))
        outcomes = await asyncio.gather(*(play(i, trial) for i, trial in enumerate(trials)))
    lag = max(trial.lag_s for trial in trials)
    print(f"{gateway}, seed {seed}: load average {os.getloadavg()[0]:.1f}, requests sent up to {lag:.2f} s late")
    for outcome in outcomes:
        if errors := ", ".join(f"{error} ({n})" for error, n in outcome.errors().items()):
            print(f"  client errors in {outcome.trial.scenario.name}: {errors}")
    sys.stdout.flush()
    return outcomes


def print_table(outcomes: list[Outcome]) -> None:
    names = list(dict.fromkeys(outcome.gateway for outcome in outcomes))
    cells: dict[tuple[str, str], dict[str, list[Figure]]] = {}
    for outcome in outcomes:
        for figure in outcome.figures:
            row = cells.setdefault((outcome.trial.scenario.name, figure.name), {name: [] for name in names})
            row[outcome.gateway].append(figure)
    lines = [["scenario", "figure", *names, "required", ""]]
    for (scenario, name), row in cells.items():
        first = next(figure for figures in row.values() for figure in figures)
        digits = 1 if first.unit == "%" else 2
        values = [" / ".join(f"{figure.value:.{digits}f}" for figure in figures) for figures in row.values()]
        bound = "".join(f"{sign} {n:g}" for sign, n in ((">=", first.least), ("<=", first.most)) if math.isfinite(n))
        verdict = "FAIL" if not all(figure.holds() for figure in row["Aurora"]) else "pass" if bound else ""
        lines.append([scenario, f"{name}, {first.unit}" if first.unit else name, *values, bound, verdict])
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    for line in lines:
        print("  ".join(map(str.ljust, line, widths, strict=True)).rstrip())


def main() -> int:
    names = [scenario.name for scenario in SCENARIOS]
    parser = argparse.ArgumentParser(prog="tools/bench --faults", description=__doc__)
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO", help=f"default: all of {', '.join(names)}")
    parser.add_argument("--seeds", nargs="+", type=int, default=[1, 2, 3], metavar="SEED", help="default: 1 2 3")
    parser.add_argument("--leaves", action="store_true", help="one hub and two leaves instead of three hubs")
    parser.add_argument("--no-litellm", action="store_true", help="skip LiteLLM although it is installed")
    parser.add_argument("--json", type=Path, help="also write the figures and every provider call to this file")
    args = parser.parse_args()
    if unknown := [name for name in args.scenarios if name not in names]:
        parser.error(f"unknown scenario {unknown[0]}; allowed are {', '.join(names)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the nodes are stopped
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    os.environ["no_proxy"] = "*"
    chosen = [scenario for scenario in SCENARIOS if scenario.name in (args.scenarios or names)]
    compare = not args.no_litellm and (gateways.LITELLM_VENV / "installed.txt").exists()
    outcomes = []
    for seed in args.seeds:
        outcomes += asyncio.run(run("Aurora", chosen, seed, args.leaves))
        for scenario in chosen:  # in turn, so that LiteLLM is not short of CPU
            if compare and scenario.compared:
                outcomes += asyncio.run(run("LiteLLM", [scenario], seed))
    print_table(outcomes)
    if any(outcome.trial.lag_s > LAG_MAX_S for outcome in outcomes):
        print("The figures are unreliable: this machine was too busy to send on schedule. Run fewer scenarios at once.")
    if args.json:
        args.json.write_text(json.dumps([outcome.to_json() for outcome in outcomes]))
    return int(any(not f.holds() for outcome in outcomes if outcome.gateway == "Aurora" for f in outcome.figures))


if __name__ == "__main__":
    sys.exit(main())
