"""A month of 2000 developers in the request log of one node: its size, its upgrade, and the time of lookups."""

from __future__ import annotations

import json
import sqlite3
import statistics
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from datetime import UTC, datetime, timedelta
from typing import Any

from support.elastic import PLANES, eventually
from support.node import BIN, until
from support.released import LATEST, Versioned, admin, chat_in_session, programs
from support.usage_rows import indexed

ROWS = 4_000_000
SESSION = "00000000-0000-4000-8000-000000000007"  # one of the oldest
DEAREST = "usage/summary?group_by=session,user_path,auth_key&sort=-cost_nano_usd&page_size=100"


def ago(days: float) -> str:
    return f"{datetime.now(UTC) - timedelta(days):%Y-%m-%dT%H:%M:%SZ}"


def stored(node: Versioned, file: str, sql: str) -> int:
    with closing(sqlite3.connect(f"{node.state}/{file}")) as db:
        return int(db.execute(sql).fetchone()[0])


def size(node: Versioned, file: str) -> int:
    return stored(node, file, "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")


def logged(node: Versioned) -> int:
    return stored(node, "traffic.db", "SELECT total(row_count) FROM usage_batch")


def start(node: Versioned, folder: str) -> None:
    node.programs = folder
    for plane in PLANES:
        node.spawn(plane)
    node.wait_ready(60)


def set_price(node: Versioned, year: int, usd: int) -> None:
    spec = {"input_per_mtok": usd, "output_per_mtok": usd}
    with open(f"{node.dir}/price.json", "w") as file:
        json.dump({"kind": "Pricing", "name": f"demo/demo@{year}-01-01T00:00:00Z", "spec": spec}, file)
    node.ctl("apply", "-f", file.name, "--wait", "all")


@contextmanager
def serving(folder: str) -> Iterator[tuple[Versioned, str]]:
    """A node and the key of a developer."""
    node = Versioned(CLUSTER_NODE_ID="aurora-leaf-7d9f8b6c5d-x2k4q")
    node.provider, node.programs = node.host, folder
    try:
        node.start()
        set_price(node, 2020, 3)
        yield node, node.create_key("agent", "--user-path", "/engineering/team17/dev1017@example.com")[1]
    finally:
        node.stop()


@contextmanager
def upgraded(rows: int) -> Iterator[tuple[Versioned, str]]:
    """A node that has just started on a log of the last release."""
    with serving(programs(LATEST)) as (node, key):
        assert chat_in_session(node, key, SESSION).status == 200
        node.end()
        subprocess.run([f"{BIN}/../bench/fill_log", f"{node.state}/traffic.db", str(rows)], check=True)
        start(node, BIN)
        yield node, key


def serve_until_indexed(node: Versioned, key: str, rows: int) -> None:
    began, served = time.monotonic(), []

    def has_indexed(count: int) -> bool:
        served.append(node.chat(key).status)
        return bool(indexed(node.state) >= count)

    until(lambda: has_indexed(rows // 3), "a third is indexed", 600)
    node.kill("controlplane")
    node.spawn("controlplane")
    until(lambda: has_indexed(rows - 1024), "the log is indexed", 900)
    print(f"{rows} rows: indexed in {time.monotonic() - began:.0f} s with one kill -9, beside {len(served)} requests")
    assert set(served) == {200}
    eventually(lambda: logged(node), rows + len(served), 120)
    until(lambda: stored(node, "usage_sums.db", "SELECT total(requests) FROM block") >= rows, "it is counted", 600)
    for file in ("traffic.db", "traffic_index.db"):
        print(f"  {file}: {size(node, file) / rows:.0f} bytes per row")


def lookups(node: Versioned) -> dict[str, Callable[[], bool]]:
    def listed(query: str) -> Any:
        page = admin(node, "GET", f"usage/log?{query}")
        assert not page["searched_back_to"]
        return page["entries"]

    def explained(request_id: str) -> int:
        headers = {"authorization": f"Bearer {node.token}"}
        return int(node.request(node.rest, "POST", "/admin/api/v1/explain", {"request_id": request_id}, headers).status)

    oldest, unknown = listed(f"session={SESSION}")[-1]["request_id"], uuid.uuid4().hex
    total = f"usage/summary?group_by=session&session={SESSION}&since={ago(30)}"
    return {
        "an old request id": lambda: explained(oldest) == 200,
        "an unknown request id": lambda: explained(unknown) == 404,
        "a search for the start of an id": lambda: len(listed(f"search={oldest[:12]}")) == 1,
        "a search without a match": lambda: not listed("search=nobody"),
        "the requests of a session": lambda: len(listed(f"session={SESSION}")) == 50,
        "the total of a session": lambda: admin(node, "GET", total)["total"]["requests"] == 50,
        "50 requests of 20 days ago": lambda: len(listed(f"until={ago(20)}&page_size=50")) == 50,
    }


def medians_ms(*checks: Callable[[], bool], runs: int = 41) -> list[float]:
    """The checks take turns, so that other load on the machine affects them alike."""
    times = []
    for check in checks * runs:
        began = time.monotonic()
        assert check()
        times.append(1000 * (time.monotonic() - began))
    return [statistics.median(times[i :: len(checks)]) for i in range(len(checks))]


def test_lookups_do_not_slow_down_with_the_size_of_the_log() -> None:
    with ExitStack() as stack:
        nodes = []
        for rows in (ROWS // 10, ROWS):
            node, key = stack.enter_context(upgraded(rows))
            serve_until_indexed(node, key, rows)
            nodes.append(node)
        small, large = map(lookups, nodes)
        times = {name: medians_ms(small[name], large[name]) for name in small}
        for name, (tenth, whole) in times.items():
            print(f"{name}: {whole:.1f} ms, and {tenth:.1f} ms with a tenth of the rows")

        def finds_dearest() -> bool:
            report = admin(node, "GET", f"{DEAREST}&since={ago(30)}")
            found = report["total"]["requests"], report["total_groups"], report["groups"][0]["cost_nano_usd"]
            return found == (ROWS, ROWS // 50, 50 * (1_000_000 + ROWS // 50 - 1))

        [dearest] = medians_ms(finds_dearest, runs=5)
        print(f"the most expensive of {ROWS // 50} sessions of 30 days: {dearest:.0f} ms")
        with open(f"/proc/{node.children['controlplane'].pid}/status") as status:
            peak_kib = next(int(line.split()[1]) for line in status if line.startswith("VmHWM"))
        print(f"peak memory of the control plane: {peak_kib // 1024} MiB")
        began = time.monotonic()
        scan = node.ctl("requests", "list", "--status", "418")
        print(f"a scan without a match: {time.monotonic() - began:.1f} s in {len(scan.stderr.splitlines()) + 1} calls")
        assert json.loads(scan.stdout)["entries"] == []
        assert all(whole <= min(100, 2 * tenth) for tenth, whole in times.values()) and dearest <= 2000


def test_the_index_follows_what_the_last_release_does_after_a_rollback() -> None:
    with upgraded(20_000) as (node, key):
        query = f"{DEAREST}&since={ago(30)}"
        until(lambda: indexed(node.state) >= 15_000, "the log is indexed", 120)
        before = admin(node, "GET", query)
        node.end()
        node.extra_env["AURORA_STORAGE_TRAFFIC_MAX_AGE"] = "480h"
        start(node, programs(LATEST))
        added = chat_in_session(node, key, "added").headers["x-request-id"]
        set_price(node, 2021, 7)
        node.ctl("usage", "reprice", "--since", "10d")
        until(lambda: logged(node) < 13_800, "retention has deleted nine days", 180)
        node.end()
        del node.extra_env["AURORA_STORAGE_TRAFFIC_MAX_AGE"]
        reports = []
        for folder in (programs(LATEST), BIN):
            start(node, folder)
            reports.append(admin(node, "GET", query)["total"])
            assert admin(node, "POST", "explain", {"request_id": added})["served"]["session"] == "added"
            node.end()
        for field in ("requests", "cost_nano_usd"):
            assert reports[0][field] == reports[1][field] != before["total"][field]


def test_the_size_of_real_rows() -> None:
    with serving(BIN) as (node, key):
        node.ctl("aliases", "set", "claude-sonnet-4-5-20250929", "--models", "demo/demo", "--wait", "all")
        body = {"model": "claude-sonnet-4-5-20250929", "messages": [{"role": "user", "content": "word " * 200}]}

        def send(_: int) -> None:
            headers = {"authorization": f"Bearer {key}", "x-claude-code-session-id": str(uuid.uuid4())}
            assert node.request(node.proxy, "POST", "/v1/chat/completions", body, headers).status == 200

        before = until(lambda: logged(node), "the first use of the key is logged")
        empty = size(node, "traffic.db")
        for i in range(500):
            send(i)
            eventually(lambda: logged(node), before + i + 1)
        alone, began = size(node, "traffic.db"), time.monotonic()
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(send, range(5000)))
        rate = 5000 / (time.monotonic() - began)
        eventually(lambda: logged(node), before + 5500)
        print(f"a request that is written alone: {(alone - empty) / 500:.0f} bytes")
        print(f"at {rate:.0f} requests per second of one key: {(size(node, 'traffic.db') - alone) / 5000:.0f} bytes")
        assert (alone - empty) / 500 <= 460, "docs/reference/sizing.md plans with this size"
