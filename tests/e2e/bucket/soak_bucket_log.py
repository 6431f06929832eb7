"""A month of requests of former nodes in the bucket: the time of queries, what they fetch, and what the log costs."""

import json
import os
import re
import subprocess
import time
from collections import Counter
from pathlib import Path

from support.diskless import requests_to, terminate
from support.former_nodes import await_listed, serve, set_up
from support.node import BIN, until

from bucket.soak_bucket_cost import DAYS, USD_PER_1000, USD_PER_GB_MONTH

ROWS = int(os.environ.get("SOAK_ROWS", "10000000"))
MIB = 1 << 20
DOWNLOADED = 'aurora_bucket_bytes_total{direction="down"'


def peak_memory(task):
    statuses = [Path(f"/proc/{pid}/status").read_text() for pid in task.children()]
    return max(int(re.search(r"VmHWM:\s+(\d+)", status)[1]) * 1024 for status in statuses)


def test_ten_million_rows_of_fifty_former_nodes(deployment):
    (old,) = deployment.start_ready()
    await_listed(old, serve([old], set_up(deployment, old), 1))
    cluster_id = old.ctl("status")["cluster"]["cluster_id"]
    terminate(old)
    command = [f"{BIN}/../bench/fill_bucket", f"{old.state}/traffic.db", cluster_id, str(ROWS), "50"]
    filled = json.loads(subprocess.run(command, env=old.variables, stdout=subprocess.PIPE, check=True).stdout)
    deployment.front.requests.clear()
    print(f"{ROWS} rows take {filled['bytes'] / MIB:.0f} MiB in {filled['objects']} objects")

    (hub,) = deployment.start_ready()

    def timed(name, *words):
        began, before = time.monotonic(), hub.metric(DOWNLOADED)
        done = hub.run(*words)
        seconds, share = time.monotonic() - began, (hub.metric(DOWNLOADED) - before) / filled["bytes"]
        print(f"{name}: {seconds:.2f} s, {100 * share:.1f} % of the log fetched")
        return done, seconds, share

    plan, seconds, share = timed("a plan", "providers", "delete", "stored", "--plan", "--max-affected", "5")
    assert plan.returncode == 10 and seconds < 10 and share < 0.02, plan
    assert json.loads(plan.stdout)["traffic"]["requests"] > 0.9 * ROWS / 29 / 24

    for name in ("the oldest id", "the same id again"):
        found, seconds, share = timed(name, "requests", "get", filled["oldest_request_id"])
        assert found.returncode == 0 and seconds < 10 and share < 0.1, found
    found, seconds, share = timed("a search for it", "requests", "list", "--search", filled["oldest_request_id"])
    assert len(json.loads(found.stdout)["entries"]) == 1 and share < 0.01
    found, seconds, share = timed("an hour 20 days ago", "requests", "list", "--since", "481h", "--until", "480h")
    assert json.loads(found.stdout)["entries"] and share < 0.01

    for days in (1, 7, 30, 30, 30):
        findings, _, _ = timed(f"the findings of {days} days", "guardrails", "findings", "--since", f"{days}d")
        print(f"  {json.loads(findings.stdout)['guardrails'][0]['requests']} requests were read")
    found, _, _ = timed("a filter that reads all rows", "requests", "list", "--status", "418")
    assert found.returncode == 0 and not json.loads(found.stdout)["entries"]

    cache = sum(file.stat().st_size for file in (hub.state / "log_cache").iterdir())
    print(f"the cache has {cache / MIB:.0f} MiB; the peak of memory was {peak_memory(hub) / MIB:.0f} MiB")
    assert cache <= 512 * MIB and peak_memory(hub) < 256 * MIB


def test_the_log_of_three_nodes_costs_less_than_two_dollars_a_month(deployment):
    minutes, stored_gb = 3, 1  # Ten million rows take less.
    tasks = deployment.start_ready(3)
    key = deployment.set_up(tasks[0])

    def take_counts():
        sent = [one for one in deployment.front.requests if re.search("(log|prompts)(/|%2F)", one.target)]
        deployment.front.requests.clear()
        return Counter("list" if "list-type" in one.target else one.method.lower() for one in sent)

    def usd(counts):
        return sum(count * USD_PER_1000[name] / 1000 for name, count in counts.items())

    with requests_to(tasks, key):
        until(lambda: len(deployment.objects.names("log/")) >= 3, "each node has added a piece", 90)
        take_counts()
        began = time.monotonic()
        until(lambda: time.monotonic() - began >= 60 * minutes + 30, "the time is over", 120 * minutes)
        adding = take_counts()

    # A hub merges when it first gets the claim, as it does each hour. It reads each piece once.
    terminate(*tasks)
    take_counts()
    deployment.start_ready()
    until(lambda: not any("/added/" in name for name in deployment.objects.names("log/")), "the pieces are merged")
    merging = take_counts()

    each_minute = (usd(adding) + usd({"get": adding["put"]})) / minutes
    month = DAYS * 24 * (60 * each_minute + usd(merging)) + stored_gb * USD_PER_GB_MONTH
    print(f"in {minutes} minutes: {dict(adding)}; one merge: {dict(merging)}; ${month:.2f} a month")
    assert adding["put"] >= 3 * minutes and month < 2
