"""Asks for more than a key may have, at real nodes, and counts what is admitted in each minute.

tests/e2e/script limits.py [--nodes 3,5] [--windows 5] [--limit 600] [--times 5] [--csv FILE]
Load of --times the limit comes evenly to all nodes, to one node, and to another node every two seconds, each with a key
of its own at the same time. Each line: the nodes, the load, the minute, how much was admitted, the most in any 60
seconds that ended in it, and how much was refused although more than 5 % of the limit was left. Exits 1 if more than
limit + nodes - 1 was admitted in 60 seconds, or more than 2 % was refused too early.
"""
import argparse
import bisect
import json
import sys
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor

from support.cluster import Cluster
from support.load import Load, Sample

MINUTE = 60.0
LOADS = ("even", "one", "jumping")
Target = tuple[str, int]
Row = tuple[int, str, int, int, int, int, int]


def samples_of(load: str, targets: Sequence[Target], key: str, rate: float, seconds: float) -> list[Sample]:
    """`rate`: requests a second to all nodes together."""
    if load != "jumping":
        chosen = targets if load == "even" else targets[:1]
        with Load(chosen, key, rate=rate / len(chosen)) as sent:
            time.sleep(seconds)
        return list(sent.samples)
    seen: list[Sample] = []
    ends, turn = time.monotonic() + seconds, 0
    while time.monotonic() < ends:
        with Load([targets[turn % len(targets)]], key, rate=rate) as sent:
            time.sleep(2)
        seen += sent.samples
        turn += 1
    return seen


def minutes(samples: Sequence[Sample], limit: int, windows: int) -> Iterator[tuple[int, int, int, int]]:
    """For each minute: admitted, the most in 60 seconds that ended in it, refused, refused too early."""
    begin = min(s.began for s in samples)
    admitted = sorted(s.began for s in samples if s.status == 200)
    refused = sorted(s.began for s in samples if s.status == 429)

    def before(at: float) -> int:
        """Admitted in the 60 seconds that end at `at`."""
        return bisect.bisect_right(admitted, at) - bisect.bisect_right(admitted, at - MINUTE)

    for window in range(windows):
        since, until = begin + window * MINUTE, begin + (window + 1) * MINUTE
        here = [at for at in admitted if since <= at < until]
        away = [at for at in refused if since <= at < until]
        early = sum(before(at) < 0.95 * limit for at in away)
        yield len(here), max(map(before, here), default=0), len(away), early


def new_key(cluster: Cluster, limit: int) -> str:
    made = cluster.rest(cluster.nodes[0], "POST", "auth-keys?wait=all",
                        {"name": "limited", "rate_limits": {"requests_per_minute": limit}})
    assert made.status == 201, made.body
    return str(json.loads(made.body)["value"])


def measure(nodes: int, limit: int, times: float, windows: int) -> Iterator[Row]:
    cluster = Cluster(names=[f"n{k + 1}" for k in range(nodes)])
    try:
        cluster.start()
        targets = [node.proxy for node in cluster.nodes]
        keys = [new_key(cluster, limit) for _ in LOADS]

        def ask(load: str, key: str) -> list[Sample]:
            return samples_of(load, targets, key, times * limit / MINUTE, windows * MINUTE + 1)

        with ThreadPoolExecutor(len(LOADS)) as pool:
            for load, seen in zip(LOADS, pool.map(ask, LOADS, keys), strict=True):
                for window, numbers in enumerate(minutes(seen, limit, windows)):
                    yield (nodes, load, window + 1, *numbers)
    finally:
        cluster.stop()


def main() -> int:
    arguments = argparse.ArgumentParser()
    arguments.add_argument("--nodes", default="3,5")
    arguments.add_argument("--windows", type=int, default=5)
    arguments.add_argument("--limit", type=int, default=600)
    arguments.add_argument("--times", type=float, default=5)
    arguments.add_argument("--csv")
    options = arguments.parse_args()
    lines = ["nodes,load,minute,admitted,most_in_60_s,refused,refused_too_early"]
    print(lines[0], flush=True)
    broken = 0
    for count in map(int, options.nodes.split(",")):
        for row in measure(count, options.limit, options.times, options.windows):
            lines.append(",".join(map(str, row)))
            print(lines[-1], flush=True)
            most, refused, early = row[4:]
            broken += most > options.limit + count - 1 or early > 0.02 * refused
    if options.csv:
        with open(options.csv, "w", encoding="utf-8") as file:
            file.write(f"# tests/e2e/script limits.py {' '.join(sys.argv[1:])}\n")
            file.write("\n".join(lines) + "\n")
    return min(broken, 1)


if __name__ == "__main__":
    sys.exit(main())
