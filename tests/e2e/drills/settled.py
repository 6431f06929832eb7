"""Kills data planes under load, and compares what the nodes have counted with what the provider has served.

tests/e2e/script settled.py [--requests 100000] [--rate 900] [--kill-every 5]
Each request that a node's usage log names must be one that the provider has answered, once, with the provider's count
of tokens. What is missing was lost with a killed process. Exits 1 if a request is counted twice, wrongly or for
nothing, or if a kill lost more than --lost-max requests.
"""

import argparse
import itertools
import signal
import sys
import time
from collections import Counter
from collections.abc import Iterator
from typing import Any

from support.cluster import Cluster
from support.load import Load
from support.node import Node


def log_of(cluster: Cluster, node: Node) -> Iterator[dict[str, Any]]:
    token = ""
    while True:
        page = cluster.rest(node, "GET", f"usage/log?page_size=1000&page_token={token}").json()
        yield from page["entries"]
        token = page["next_page_token"]
        if not token:
            return


def check(cluster: Cluster, node: Node) -> tuple[int, int, int, int]:
    """What the provider answered, what the log names, what it names wrongly, and the tokens that it lacks."""
    served = Counter(arrival["request_id"] for arrival in node.demo_json("/arrivals")["arrivals"])
    stats = node.demo_json("/stats")
    named: Counter[str] = Counter()
    tokens, node_id = 0, f"n{cluster.nodes.index(node) + 1}"
    for entry in log_of(cluster, node):
        if entry["outcome"] == "success" and entry["node_id"] == node_id:  # the log is that of the whole cluster
            named[entry["request_id"]] += 1
            tokens += entry["input_tokens"] + entry["output_tokens"]
    wrong = sum(count != 1 or served[request] == 0 for request, count in named.items())
    each = (stats["input_tokens"] + stats["output_tokens"]) // max(stats["requests"], 1)  # all requests are the same
    lacking = stats["input_tokens"] + stats["output_tokens"] - tokens - each * (stats["requests"] - named.total())
    return stats["requests"], named.total(), wrong, lacking


def main() -> int:
    arguments = argparse.ArgumentParser()
    arguments.add_argument("--requests", type=int, default=100_000)
    arguments.add_argument("--rate", type=float, default=900)
    arguments.add_argument("--kill-every", type=float, default=5)
    arguments.add_argument("--lost-max", type=int, default=100)
    options = arguments.parse_args()
    cluster = Cluster()
    kills = 0
    try:
        cluster.start()
        limits = {"requests_per_minute": 10**9, "tokens_per_minute": 10**12, "tokens_per_day": 10**12}
        made = cluster.rest(cluster.nodes[0], "POST", "auth-keys?wait=all", {"name": "counted", "rate_limits": limits})
        assert made.status == 201, made.body
        targets = [node.proxy for node in cluster.nodes]
        victims = itertools.cycle(cluster.nodes)
        with Load(targets, made.json()["value"], rate=options.rate / len(targets)) as sent:
            due = time.monotonic() + options.kill_every
            while len(sent.samples) < options.requests:
                time.sleep(0.05)
                if time.monotonic() > due:
                    victim = next(victims)
                    victim.kill("dataplane")
                    victim.spawn("dataplane")
                    kills += 1
                    due = time.monotonic() + options.kill_every
        for node in cluster.nodes:
            assert node.kill("dataplane", signal.SIGTERM) == 0  # it writes its last rows
        found = [check(cluster, node) for node in cluster.nodes]
    finally:
        cluster.stop()
    served, named, wrong, lacking = (sum(column) for column in zip(*found, strict=True))
    print(
        f"{len(sent.samples)} requests, {kills} data planes killed: the provider answered {served}, the nodes counted "
        f"{named}, {wrong} of them wrongly, {lacking} tokens too few; {served - named} were lost"
    )
    return int(wrong > 0 or lacking != 0 or served - named > kills * options.lost_max)


if __name__ == "__main__":
    sys.exit(main())
