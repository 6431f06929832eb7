"""tools/bench --sweep: the CPU time of every admin call, route and long command, at a usual size and at ten times it.

The usual size is 1000 keys, 300 people, 100 000 logged requests and a body of 20 KB.
Exit 1: a load fails or exceeds its bound, or a call or route has neither a load nor a stated reason.
"""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from support.sweep import commands, coverage
from support.sweep.company import Company, companies
from support.sweep.load import LINEAR, Load, cpu_ms

ROWS_BY_GROWTH = 25


class Result(NamedTuple):
    name: str
    usual_ms: float
    large_ms: float
    bound: float

    @property
    def growth(self) -> float:
        return self.large_ms / self.usual_ms

    def __str__(self) -> str:
        verdict = "ok" if self.growth <= self.bound else "MISS"
        return (
            f"{self.usual_ms:9.1f}{self.large_ms:10.1f}{self.growth:8.1f}  {verdict:<4} <= {self.bound:<3g} {self.name}"
        )


def print_table(title: str, results: Sequence[Result]) -> None:
    print(f"\n{title}\n{'usual ms':>9}{'x10 ms':>10}{'growth':>8}")
    print(*results, sep="\n")


def measure(loads: list[Load], both: Sequence[Company], problems: list[str]) -> list[Result]:
    results = []
    for load in loads:
        try:
            usual, large = cpu_ms(load, both)
        except (AssertionError, OSError) as error:
            problems.append(f"{load.name} has failed: {error}")
            continue
        results.append(Result(load.name, usual, large, load.bound))
        if sys.stderr.isatty():
            print(results[-1], file=sys.stderr)
    return results


def measure_repricing(both: Sequence[Company], problems: list[str]) -> list[Result]:
    try:
        usual, large = map(commands.reprice_cpu_ms, both)
    except AssertionError as error:
        problems.append(f"{commands.REPRICE} has failed: {error}")
        return []

    floor = commands.rewrite_cpu_ms(both[-1])
    text = f"repricing a million rows takes {large / floor:.1f} times the {floor:.0f} ms in which SQLite rewrites them"
    print(text)
    if large > commands.REPRICE_BOUND * floor:
        problems.append(f"{text}, and the bound is {commands.REPRICE_BOUND}")
    return [Result(commands.REPRICE, usual, large, LINEAR)]


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/bench --sweep", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="only the loads whose name contains one of these")
    parser.add_argument("--list", action="store_true", help="print the loads, and the reasons for what has none")
    parser.add_argument("--json", type=Path, help="also write the results here")
    args = parser.parse_args()
    if args.list:
        print(*(load.name for load in coverage.loads()), commands.REPRICE, sep="\n")
        print(*(f"no load: {name} {reason}" for name, reason in coverage.reasons().items()), sep="\n")
        return 0

    def is_chosen(name: str) -> bool:
        return not args.names or any(part in name for part in args.names)

    loads = [load for load in coverage.loads() if is_chosen(load.name)]
    if not loads and not is_chosen(commands.REPRICE):
        parser.error("no load has such a name; see --list")

    with companies() as both:
        problems = coverage.gaps(both[0].node, coverage.loads())
        results = measure(loads, both, problems)
        results += measure_repricing(both, problems) if is_chosen(commands.REPRICE) else []

    print_table("By CPU", sorted(results, key=lambda one: -one.large_ms))
    print_table(
        "By growth, beside its bound", sorted(results, key=lambda one: -one.growth / one.bound)[:ROWS_BY_GROWTH]
    )
    problems += [f"{one.name} grows {one.growth:.1f} times" for one in results if one.growth > one.bound]
    print(f"\n{len(results)} loads, {len(problems)} problems", *problems, sep="\n")
    if args.json:
        args.json.write_text(json.dumps([one._asdict() for one in results], indent=1) + "\n")
    return int(bool(problems))


if __name__ == "__main__":
    sys.exit(main())
