"""How much memory a data plane needs for 100 000 keys with four limits each, beside as many keys without any.

tests/e2e/script limited_keys.py
"""

import json
import re
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from pathlib import Path

from policy.test_scale import KEYS, multiply, secret_of, served
from support.node import Node, until

LIMITS = ("--rpm", "1000", "--tpm", "1000000", "--rpd", "100000", "--concurrent", "10")
CLIENTS = 4
BODY = json.dumps({"model": "demo/demo", "messages": [{"role": "user", "content": "hi"}]})


def memory_mb(node: Node) -> float:
    status = Path(f"/proc/{node.children['dataplane'].pid}/status").read_text()
    found = re.search(r"VmRSS:\s*(\d+)", status)
    assert found
    return int(found[1]) / 1000


def ask(node: Node, first: int) -> None:
    """One request of every fourth key."""
    connection = HTTPConnection(*node.proxy)
    for i in range(first, KEYS, CLIENTS):
        head = {"authorization": f"Bearer {secret_of(i)}", "content-type": "application/json"}
        connection.request("POST", "/v1/chat/completions", BODY, head)
        answer = connection.getresponse()
        answer.read()
        assert answer.status == 200


def measure(flags: Sequence[str]) -> tuple[float, float]:
    """Megabytes once all keys are served, and after a request of each."""
    node = Node()
    try:
        node.start()
        key, secret = node.create_key("many", *flags)
        node.kill("dataplane")
        node.kill("controlplane", 15)
        multiply(node, key, secret)
        node.spawn("controlplane")
        until(lambda: node.get_status(node.controlplane_ops) == 200, "the control plane is ready", 120)
        node.spawn("dataplane")
        until(lambda: served(node, secret_of(KEYS - 1)), "all keys are served", 60)
        loaded = memory_mb(node)
        with ThreadPoolExecutor(CLIENTS) as clients:
            list(clients.map(lambda first: ask(node, first), range(CLIENTS)))
        return loaded, memory_mb(node)
    finally:
        node.stop()


if __name__ == "__main__":
    plain, limited = measure(()), measure(LIMITS)
    print(f"{KEYS} keys: {plain[0]:.0f} MB, {plain[1]:.0f} MB after a request of each")
    print(f"with four limits: {limited[0] - plain[0]:.0f} MB more, {limited[1] - plain[1]:.0f} MB more after that")
