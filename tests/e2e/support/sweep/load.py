"""A load of the sweep, and how its CPU time is measured."""

from __future__ import annotations

import itertools
import re
import statistics
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from support.sweep.company import Company

Values = dict[str, Any]
Step = Callable[[Company, Values], Any]

# How many times the CPU a load may take at ten times the size.
LINEAR, FLAT = 12, 2
ROUNDS_MIN, ROUNDS_MAX, ENOUGH_MS = 3, 9, 100
_numbers = itertools.count(1)


@dataclass(frozen=True)
class Load:
    name: str
    run: Step
    covers: tuple[str, ...] = ()  # routes and calls, as coverage.py names them
    bound: float = LINEAR
    before: Step | None = None  # It is not measured, and `run` gets its result as {made}.
    after: Step | None = None  # It is not measured either, and gets the result of `run` as {result}.


def filled(template: Any, values: Values) -> Any:
    """Replaces each {name} in the texts of a JSON value."""
    if isinstance(template, dict):
        return {name: filled(value, values) for name, value in template.items()}
    if isinstance(template, list):
        return [filled(value, values) for value in template]
    return re.sub(r"\{(\w+)\}", lambda name: str(values[name[1]]), template) if isinstance(template, str) else template


def cpu_ms_once(load: Load, company: Company) -> float:
    values: Values = company.values | {"n": next(_numbers)}
    if load.before:
        values["made"] = load.before(company, values)
        company.settle(0.2)

    began = company.cpu_ms()
    values["result"] = load.run(company, values)
    spent = company.cpu_ms() - began

    if load.after:
        load.after(company, values)
    return spent


def cpu_ms(load: Load, companies: Sequence[Company]) -> list[float]:
    """The median at each size. The sizes take turns, so that a busy machine slows both alike."""
    for company in companies:
        company.settle(1)
        cpu_ms_once(load, company)  # This only warms the node up.

    rounds: list[list[float]] = []
    while True:
        rounds.append([cpu_ms_once(load, company) for company in companies])
        usual, large = (statistics.median(size) for size in zip(*rounds, strict=True))
        # A miss gets further rounds, because the node's periodic work may have fallen into the first ones.
        least = ROUNDS_MIN if large <= load.bound * usual else 2 * ROUNDS_MIN + 1
        if len(rounds) >= ROUNDS_MAX or (len(rounds) >= least and sum(map(sum, rounds)) >= ENOUGH_MS):
            return [usual, large]
