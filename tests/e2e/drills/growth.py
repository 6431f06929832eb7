"""tools/bench --growth: costs that could grow with the company or the machine, at their usual size and at ten times it.

Exit 1: a figure exceeds its bound.
"""

from __future__ import annotations

import argparse
import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path

from support.growth_idle import idle
from support.growth_policy import Report, budget_edit, cpu_ms, key_search, people, running_node
from support.node import Node, until
from support.plans import apply, document, key_document, secret_of


def figure_of(node: Node, process: str, file: str, name: str) -> int:
    """A line such as "Pss: 12 kB" of a file in /proc."""
    lines = Path(f"/proc/{node.children[process].pid}/{file}").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{name}:"))


def scrape(node: Node) -> str:
    return str(node.request(node.dataplane_ops, "GET", "/metrics").body.decode())


def loops(report: Report, scale: int) -> None:
    count = 64 if scale > 1 else 1
    with running_node(AURORA_SERVER_LOOPS=str(count)) as node:
        report(
            f"an empty data plane with {count} loops",
            figure_of(node, "dataplane", "smaps_rollup", "Pss") / 1024,
            "MB",
            64,
        )
        key = node.create_key()[1]
        for _ in range(10_000):
            assert node.chat(key).status == 200
        report("the same after 10 000 requests", figure_of(node, "dataplane", "smaps_rollup", "Pss") / 1024, "MB")


def models(report: Report, scale: int) -> None:
    names = [f"m{i}" for i in range(50 * scale)]
    with running_node() as node:
        entries = (document("Model", f"demo/{name}", provider="demo", id=name, upstream_id="demo") for name in names)
        apply(node, key_document("app", "/team"), *entries)
        for name in names:
            assert node.chat(secret_of("app"), f"demo/{name}").status == 200
        until(
            lambda: f'aurora_usage_tokens_total{{team="/team",provider="demo",model="{names[-1]}"' in scrape(node),
            "usage",
        )

        spent = []
        for _ in range(9):
            before = cpu_ms(node)["dataplane"]
            size = len(scrape(node))
            spent.append(cpu_ms(node)["dataplane"] - before)
        report(f"a scrape with {len(names)} models in use", statistics.median(spent), "ms of CPU")
        report("its size", size / 1e6, "MB")


def fullest_budgets(report: Report, scale: int) -> None:
    budgets = 1000 * scale
    full = {f"path:/t{i}@month" for i in range(0, budgets, budgets // 20)}
    with running_node() as node:
        names = [f"path:/t{i}@month" for i in range(budgets)]
        for first in range(0, budgets, 2000):
            part = names[first : first + 2000]
            apply(
                node,
                *(document("Budget", name, limit_usd=100, imported_usd=95 if name in full else 5) for name in part),
            )
        until(lambda: "aurora_budget_spent_ratio{" in scrape(node), "the budgets are counted")

        before = cpu_ms(node)["dataplane"]
        time.sleep(5)
        report(
            f"an idle data plane with {budgets} budgets", (cpu_ms(node)["dataplane"] - before) / 5, "ms of CPU a second"
        )
        text = scrape(node)
        report("of 20 that are nearly spent, the metrics omit", sum(f'"{name}"' not in text for name in full), "", 0)


def writes(report: Report, scale: int) -> None:
    """It counts what both processes write to files, so the periodic work of an idle node is a part of it."""
    rate, seconds, count = 5, 60, 200 * scale
    body = {"model": "demo/demo", "messages": [{"role": "user", "content": "hello"}]}
    with running_node() as node:
        budgets = (document("Budget", name, limit_usd=1000) for name in ("path:/team@month", "path:/team/*@month"))
        price = document("Pricing", "demo/", input_per_mtok=1, output_per_mtok=2)
        apply(node, key_document("app", "/team", person_header="x-user"), price, *budgets)

        def send(person: int) -> None:
            headers = {"authorization": f"Bearer {secret_of('app')}", "x-user": f"p{person}"}
            assert node.request(node.proxy, "POST", "/v1/chat/completions", body, headers).status == 200

        def written() -> int:
            return sum(figure_of(node, process, "io", "wchar") for process in ("dataplane", "controlplane"))

        for person in range(count):
            send(person)
        time.sleep(15)  # Their first counts are saved meanwhile.
        before, began = written(), time.monotonic()
        for i in range(rate * seconds):
            time.sleep(max(0.0, began + i / rate - time.monotonic()))
            send(i * 7 % count)
        each = (written() - before) / rate / seconds / 1000
        report(f"written for each of {rate} requests a second, with {count} people", each, "KB", 6)


LOADS: dict[str, Callable[[Report, int], None]] = {
    "loops": loops,
    "models": models,
    "fullest-budgets": fullest_budgets,
    "writes": writes,
    "idle": idle,
    "people": people,
    "budget-edit": budget_edit,
    "key-search": key_search,
}


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/bench --growth", description=__doc__)
    parser.add_argument("loads", nargs="*", metavar="LOAD", help=f"by default all: {', '.join(LOADS)}")
    names = parser.parse_args().loads or list(LOADS)
    if unknown := [name for name in names if name not in LOADS]:
        parser.error(f"there is no load {unknown[0]}; want one of {', '.join(LOADS)}")

    missed = []

    def report(name: str, value: float, unit: str, bound: float | None = None) -> None:
        verdict = "" if bound is None else f"  {'ok' if value <= bound else 'MISS'} <= {bound:g}"
        print(f"  {name:<62}{value:9.2f} {unit}{verdict}", flush=True)
        missed.append(bound is not None and value > bound)

    for name in names:
        print(name)
        for scale in (1, 10):
            LOADS[name](report, scale)
    return int(any(missed))


if __name__ == "__main__":
    sys.exit(main())
