"""Large bodies: their memory is bounded, and one key's worst inputs leave another key's requests alone.

AURORA_E2E_WORST_SECONDS sets how long the worst inputs are sent. With it, the data plane also runs under a hard limit
of 1 GiB, and the latency is asserted.
"""

from __future__ import annotations

import gzip
import http.client
import json
import os
import re
import resource
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from limits.test_limits import admin
from support.node import BIN, Node, request, until

GIB = 1 << 30
SOAK_SECONDS = float(os.environ.get("AURORA_E2E_WORST_SECONDS", "0"))
POLICY = """
kind: Guardrail
name: no-secrets
spec: {type: regex_block, direction: both, order: 1, config: {patterns: ["top secret \\\\d+", "(a|c|g|t){20}x"]}}
---
kind: Guardrail
name: pii
spec: {type: pii_redact, direction: input, order: 2, config: {restore: true}}
"""


def reserved(node):
    text = request(node.dataplane_ops, "GET", "/metrics").body.decode()
    return float(re.search(r"(?m)^aurora_body_memory_bytes\S* (\S+)", text)[1])


def chat_body(text, model="demo/demo"):
    return json.dumps({"model": model, "max_tokens": 5, "messages": [{"role": "user", "content": text}]}).encode()


@pytest.fixture(scope="module")
def small() -> Iterator[Node]:
    node = Node(AURORA_SERVER_LIMITS_BODY_MEMORY_BYTES="16MiB")
    try:
        yield node.start()
    finally:
        node.stop()


def test_a_key_over_its_share_gets_429_while_another_key_is_served(small):
    noisy, other = small.create_key("noisy")[1], small.create_key("other")[1]
    body = chat_body("word " * 400_000, "demo-anthropic/demo")
    head = f"POST /v1/chat/completions HTTP/1.1\r\nhost: g\r\nx-api-key: {noisy}\r\ncontent-length: {len(body)}\r\n\r\n"
    with socket.create_connection(small.proxy) as stalled:
        stalled.sendall(head.encode())
        until(lambda: reserved(small) > 0, "the body has its memory")
        packed = gzip.compress(body)
        responses = [
            request(small.proxy, "POST", "/v1/chat/completions", packed, {"x-api-key": key, "content-encoding": "gzip"})
            for key in (noisy, other)
        ]
        assert [response.status for response in responses] == [429, 200]
        assert responses[0].json()["error"]["code"] == "body_memory_exceeded"
        assert small.chat(noisy).status == 200
    until(lambda: reserved(small) == 0, "all memory is given back")
    with ThreadPoolExecutor(3) as pool:  # they do not fit together, so they wait for each other
        statuses = list(
            pool.map(
                lambda _: request(small.proxy, "POST", "/v1/chat/completions", body, {"x-api-key": noisy}), range(3)
            )
        )
    assert 200 in [response.status for response in statuses]
    assert {response.status for response in statuses} <= {200, 429}


def test_a_client_on_a_slow_link_reads_its_rejection_after_the_upload(small):
    size = 4 << 20
    head = f"POST /v1/chat/completions HTTP/1.1\r\nhost: g\r\nx-api-key: wrong\r\ncontent-length: {size}\r\n\r\n"
    with socket.create_connection(small.proxy, 30) as client:
        client.sendall(head.encode() + b" " * (size // 2))
        began = time.monotonic()
        until(lambda: client.send(b" ") and time.monotonic() > began + 6, "the upload has outlasted a pause", 30)
        assert client.recv(12) == b"HTTP/1.1 401"


def test_unpriced_models_of_budgeted_keys_are_listed_and_can_be_rejected(small):
    key = small.create_key("budgeted", "--user-path", "/priced")[1]

    def listed():
        return [
            w
            for w in json.loads(small.ctl("status", check=False).stdout).get("warnings", [])
            if w.startswith("Unpriced")
        ]

    small.ctl("budgets", "set", "/priced", "--usd", "5")
    until(lambda: small.chat(key).status == 200 and listed(), "the status lists the model")
    assert "use demo/demo," in listed()[0]
    small.ctl("budgets", "set", "/priced", "--reject-unpriced", "true")
    until(lambda: small.chat(key).status == 403, "the budget rejects the model")
    assert small.chat(key).json()["error"]["code"] == "model_not_priced"
    admin(small, "PUT", "model-pricing/demo%2Fdemo", {"input_per_mtok": 1, "output_per_mtok": 1})
    until(lambda: small.chat(key).status == 200 and not listed(), "the price counts")


def latencies(address, key, model, seconds, offset=0.0):
    """Of 10 requests a second with 1 KB each. A request that starts late counts from when it was due."""
    body = chat_body("word " * 190, model)
    connection = http.client.HTTPConnection(*address, timeout=60)
    began = time.monotonic()
    out = []
    for i in range(int(seconds * 10)):
        due = began + offset + i / 10
        time.sleep(max(0, due - time.monotonic()))
        connection.request("POST", "/v1/chat/completions", body, {"authorization": f"Bearer {key}"})
        response = connection.getresponse()
        text = response.read()
        assert response.status == 200, text
        out.append(time.monotonic() - due)
        if time.monotonic() > began + seconds:
            break
    connection.close()
    return sorted(out)


def summary(times):
    marks = {"p50": 0.5, "p99": 0.99, "max": 1}
    return f"{len(times)} requests, " + ", ".join(
        f"{n} {times[int(q * (len(times) - 1))] * 1000:.1f} ms" for n, q in marks.items()
    )


def test_one_key_s_worst_inputs_neither_end_the_process_nor_fail_another_key(tmp_path):
    seconds = SOAK_SECONDS or 4
    listener = socket.create_server(("127.0.0.1", 0), backlog=1024)
    toml = "".join(
        f'[providers.{name}]\ntype = "{kind}"\nbase_url = "http://127.0.0.1:{listener.getsockname()[1]}"\n'
        'api_key = "k"\nmodels = ["m"]\ndeny_unowned_objects = true\n'  # so that bodies are searched for ids too
        for name, kind in (("sink", "openai"), ("other", "anthropic"))
    )
    node = Node(
        toml, AURORA_SERVER_LIMITS_BODY_MEMORY_BYTES="512MiB", AURORA_SERVER_LOOPS="2"
    )  # the default under 1 GiB
    sender = None
    try:
        node.start()
        pid = node.children["dataplane"].pid
        if SOAK_SECONDS:
            resource.prlimit(pid, resource.RLIMIT_DATA, (GIB, GIB))
        (tmp_path / "policy.yaml").write_text(POLICY)
        node.ctl("apply", "-f", str(tmp_path / "policy.yaml"))
        noisy, quiet = node.create_key("noisy", "--user-path", "/noisy")[1], node.create_key("quiet")[1]
        command = [
            sys.executable,
            str(Path(__file__).parents[1] / "support/worst_inputs.py"),
            node.host,
            noisy,
            str(listener.fileno()),
        ]
        sender = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, pass_fds=[listener.fileno()])
        assert sender.stdout.readline() == b"sending\n"
        with ThreadPoolExecutor(11) as pool:  # several connections, so that both loops get some
            direct = pool.submit(latencies, node.demo, "demo", "demo", seconds)
            through = [pool.submit(latencies, node.proxy, quiet, "demo/demo", seconds, i / 100) for i in range(10)]
        assert not node.dead()
        times = sorted(t for one in through for t in one.result())
        results = json.loads(sender.communicate(timeout=60)[0])
        peak = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) * 1024
        for name, counts in results.items():
            print(f"{name}: {counts}")
        print(f"the other key: {summary(times)}\nthe provider alone, meanwhile: {summary(direct.result())}")
        print(
            f"peak resident memory: {peak >> 20} MiB; load average: {os.getloadavg()[1]:.1f} on {os.cpu_count()} cores"
        )
        until(lambda: reserved(node) == 0, "all memory is given back", 60)
        assert peak < GIB or "san/" in BIN  # a sanitizer multiplies it
        assert not SOAK_SECONDS or times[int(0.99 * len(times))] < 0.05
    finally:
        if sender is not None:
            sender.kill()
            sender.wait()
        listener.close()
        node.stop()
