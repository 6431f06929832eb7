"""Three nodes with the settings of the Helm chart, and TLS towards clients, providers and each other."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from support.day.client import PERSON_HEADER
from support.day.scenarios import Scenario
from support.day.traffic import OTHER_CLAUDE
from support.elastic import elastic, new_key
from support.faults.client import Address
from support.node import Node, free_address
from support.recommended import GUARDRAILS
from support.released import admin
from support.upstream import Certificates

MODEL_IDS = {"bedrock": "global.anthropic.claude-sonnet-4-5-20250929-v1:0", "openrouter": "openai/gpt-5"}
BASE_PATHS = {"openai": "/v1", "openrouter": "/api/v1"}


class TlsNode(Node):
    def get_status(self, where: Address, path: str = "/readyz") -> int:
        return super().get_status(self.dataplane_ops if where == self.proxy else where, path)


@contextmanager
def cluster(scenario: Scenario, certificates: Certificates, **env: str) -> Iterator[list[Node]]:
    hosts = [free_address() for _ in range(3)]
    certificate, key = certificates.leaf("aurora", ",".join(["DNS:aurora", *(f"IP:{host}" for host in hosts)]))
    settings = {
        "AURORA_SERVER_LOOPS": "2",
        "AURORA_SERVER_LIMITS_BODY_MEMORY_BYTES": f"{scenario.body_memory_mib}MiB",
        "AURORA_SERVER_TLS_CERT": certificate,
        "AURORA_SERVER_TLS_KEY": key,
        "AURORA_ADMIN_ON_PROXY_PORT": "false",
        "CLUSTER_TLS_CERT": certificate,
        "CLUSTER_TLS_KEY": key,
        "CLUSTER_TLS_CA": certificates.ca,
        "CLUSTER_GOSSIP_KEYS": base64.b64encode(b"g" * 32).decode(),
        "CLUSTER_HEARTBEAT_INTERVAL_SECONDS": "30",
    }
    with elastic(make=TlsNode, hosts=hosts, **settings, **env) as started:
        yield started.nodes


def write_policy(node: Node, scenario: Scenario, mock: Address, ca: str) -> dict[str, str]:
    """Returns the secret of each key, once all nodes enforce the policy."""
    aliases: dict[str, list[dict[str, str | int]]] = {}
    for provider in scenario.providers:
        model = MODEL_IDS.get(provider.vendor, provider.model)
        spec = {
            "type": provider.vendor,
            "base_url": f"https://{mock[0]}:{mock[1]}{BASE_PATHS.get(provider.vendor, '')}",
            "ca_file": ca,
            "models": [model, OTHER_CLAUDE] if provider.vendor == "anthropic" else [model],
            "credentials": [{"id": f"account{i}", "api_key": key} for i, key in enumerate(provider.credentials)],
        }
        admin(node, "PUT", f"providers/{provider.name}", spec)
        if provider.capacity:
            admin(node, "PUT", f"capacities/{provider.name}", {"models": [f"{provider.name}/*"], **provider.capacity})
        order = 0 if provider.primary or scenario.strategy else 1
        aliases.setdefault(provider.model, []).append({"model": f"{provider.name}/{model}", "order": order})
    for name, targets in aliases.items():
        admin(node, "PUT", f"aliases/{name}", {"targets": targets, "strategy": scenario.strategy or "weighted"})
    for name in GUARDRAILS if scenario.guarded else ():
        admin(node, "PUT", f"guardrails/{name}", GUARDRAILS[name])
    options = ("--person-header", PERSON_HEADER, "--wait-timeout-ms", "20000")
    keys = {group.key for group in scenario.groups}
    return {key: new_key(node, key, "--user-path", f"/{key}", *options)[1] for key in keys}


def redacted_requests(node: Node) -> int:
    metrics = node.request(node.dataplane_ops, "GET", "/metrics").body.decode()
    return int(sum(map(float, re.findall(r'^aurora_guardrail_requests_total{result="redacted"} (.+)', metrics, re.M))))


def peak_memory_mib(node: Node) -> float:
    assert not node.dead(), "\n".join(node.dead())
    status = Path(f"/proc/{node.children['dataplane'].pid}/status").read_text()
    return int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) / 1024
