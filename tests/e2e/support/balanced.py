"""HAProxy in front of any number of active_active nodes, and light traffic of several keys through it."""

from __future__ import annotations

import itertools
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass

from support.elastic import CHAT, Elastic, new_key
from support.node import Node, request, until

PATIENT = ("--wait-timeout-ms", "20000")
PRICE_MICRO_USD = 1_000_000
NOTICED_S = 3  # two checks of a frozen node have timed out
CONFIG = """
global
  maxconn 400
  nbthread 1
defaults
  mode http
  timeout connect 1s
  timeout client 30s
  timeout server 10s
  timeout check 1s
  retries 16
  retry-on conn-failure
  option redispatch 1
listen aurora
  bind {host}:8000
  balance roundrobin
  option httpchk GET /readyz
  http-after-response set-header x-server %s
  default-server check inter 500ms fastinter 100ms fall 2 rise 1
"""


@contextmanager
def haproxy(host: str, servers: Sequence[str]) -> Iterator[tuple[str, int]]:
    """It repeats no request that a node has received."""

    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((host, 8000)) == 0

    with tempfile.NamedTemporaryFile("w") as config, tempfile.TemporaryFile() as log:
        config.write(CONFIG.format(host=host) + "".join(f"  server {each} {each}:8080\n" for each in servers))
        config.flush()
        with subprocess.Popen(["haproxy", "-db", "-f", config.name], stderr=log) as process:
            try:
                until(listens, lambda: f"HAProxy listens: {log.seek(0) or log.read()!r}")
                yield host, 8000
            finally:
                process.terminate()


@dataclass(frozen=True)
class Call:
    id: str
    key: str  # its name
    began: float
    ended: float
    server: str
    status: int  # 0: no response
    error: str


@contextmanager
def traffic(address: tuple[str, int], secrets: Mapping[str, str], each_second: Sequence[str]) -> Iterator[list[Call]]:
    """Sends a request with each of these keys every second, whether or not earlier ones have ended."""
    calls: list[Call] = []
    done = threading.Event()

    def send(call_id: str, key: str) -> None:
        began, headers = time.monotonic(), {"authorization": f"Bearer {secrets[key]}", "x-request-id": call_id}
        try:
            response = request(address, "POST", "/v1/chat/completions", CHAT, headers)
            error = "" if response.status == 200 else response.body[:300].decode(errors="replace")
            result = response.headers.get("x-server", ""), response.status, error
        except OSError as failure:
            result = "", 0, repr(failure)
        calls.append(Call(call_id, key, began, time.monotonic(), *result))

    def pace() -> None:
        due = time.monotonic()
        with ThreadPoolExecutor(100) as pool:
            for number, key in enumerate(itertools.cycle(each_second)):
                due += 1 / len(each_second)
                if done.wait(max(0, due - time.monotonic())):
                    return
                pool.submit(send, f"call-{number}", key)

    pacer = threading.Thread(target=pace)
    pacer.start()
    try:
        yield calls
    finally:
        done.set()
        pacer.join()


def budgeted_key(cluster: Elastic, name: str, requests: int, *flags: str) -> tuple[str, str]:
    """(id, secret) of a key with a monthly budget for this many requests."""
    node = cluster.running()[0]
    price = {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": 1}
    assert cluster.rest(node, "PUT", "model-pricing/demo%2Fdemo", price).status in (200, 201)
    assert cluster.rest(node, "PUT", f"budgets/path:%2F{name}@month", {"limit_usd": requests}).status == 201
    return new_key(node, name, "--user-path", f"/{name}", *flags, *PATIENT)


def charged(cluster: Elastic, node: Node, key_id: str) -> int:
    """The requests that the budget of a budgeted_key() has counted."""
    budget = max(cluster.get(node, f"limits?auth_key={key_id}")["limits"], key=lambda limit: limit["max"])
    return int(budget["max"] - budget["left"] - budget["set_aside"]) // PRICE_MICRO_USD
