"""100 000 people on three nodes."""

import json
import os
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from pathlib import Path

from drills.limited_keys import memory_mb
from support.elastic import CHAT, elastic
from support.node import until

from limits.test_people import PRICE, ask, remaining, team, write

PEOPLE = int(os.environ.get("AURORA_E2E_PEOPLE", "100000"))


def send_for_each(nodes, key, prefix, expected):
    def send(first):
        connection = HTTPConnection(*nodes[first % len(nodes)].proxy)
        for i in range(first, PEOPLE, 6):
            body = json.dumps({**CHAT, "user": f"{prefix}{i}@example.com"}).encode()
            connection.request("POST", "/v1/chat/completions", body, {"authorization": f"Bearer {key}"})
            response = connection.getresponse()
            text = response.read()
            assert response.status == expected, text

    with ThreadPoolExecutor(6) as pool:
        list(pool.map(send, range(6)))


def resting_mb(node):
    """The least of ten seconds, because a hub takes more while it compares its budgets with the usage."""
    samples, end = [], time.monotonic() + 10
    until(lambda: samples.append(memory_mb(node)) or time.monotonic() > end, "the samples", 20)
    return min(samples)


def test_100_000_people_are_counted_and_idle_ones_take_no_memory():
    with elastic() as cluster:
        nodes = cluster.nodes
        write(nodes[0], "model-pricing/%2F", PRICE)
        rejected = team(nodes[0], "/idle", 0.25, person_from_body=True)
        served = team(nodes[0], "/busy", 0.75, person_from_body=True, person_header="x-person")
        send_for_each(nodes, rejected, "warm-up", 429)  # fills the buffers of the request log
        before = resting_mb(nodes[0])
        send_for_each(nodes, rejected, "p", 429)
        idle = resting_mb(nodes[0])
        send_for_each(nodes, served, "p", 200)
        busy = resting_mb(nodes[0])
        print(
            f"\n{PEOPLE} people: {idle - before:.1f} MB with nothing spent, {busy - idle:.1f} MB with spend this month"
        )
        assert idle - before < 2 and busy - idle < 50

        # A node that has lost its counters gets them all from the others.
        nodes[2].kill("dataplane")
        for file in Path(nodes[2].state).glob("limits.db*"):
            file.unlink()
        nodes[2].spawn("dataplane")
        nodes[2].wait_ready(60)
        assert remaining(nodes[2], served, x_person="p0@example.com") == [0.25]
        send_for_each(nodes[2:], served, "p", 429)
        assert ask(nodes[2], served, {"user": "new"}).status == 200
