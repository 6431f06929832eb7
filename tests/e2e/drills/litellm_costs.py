"""Compares the cost of every model of the built-in catalog with what the litellm package computes.

    tests/e2e/script --venv litellm litellm_costs.py

A node serves one request for each model and kind of usage, in a network namespace that has only loopback. Exits 1 after
a difference that REASONS does not explain, and if a reason no longer explains any.
"""

from __future__ import annotations

import collections
import json
import math
import os
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.node import BIN, Node, until
from support.upstream import Call, Connection, Mock

Json = dict[str, Any]
CATALOG = Path(__file__).parents[3] / "shared/catalog/models.jsonl"
SERVICES = {
    "aws_polly": "bedrock",
    "azure_ai": "azure",
    "bedrock_converse": "bedrock",
    "cohere_chat": "cohere",
    "fireworks_ai": "fireworks",
    "nvidia_nim": "nvidia",
    "text-completion-openai": "openai",
    "together_ai": "together",
}
# Input, of which read from the cache and written to it; the service tier.
USAGES = {
    "plain": (1000, 0, 0, "default"),
    "cached": (10_000, 6000, 2000, "default"),
    "long": (300_000, 100_000, 0, "default"),
    "batch": (10_000, 6000, 0, "batch"),
    "priority": (10_000, 6000, 2000, "priority"),
}
OUTPUT = 100


@dataclass
class Case:
    service: str
    model: str
    key: str  # of `entry` in LiteLLM's list
    entry: Json
    price: Json  # the latest one in the catalog
    kind: str
    ours: float = 0
    theirs: float = 0

    def usage(self) -> Json:
        """A provider reports reads and writes of a cache only for the models that have one."""
        tokens, read, written, _ = USAGES[self.kind]
        has_reads = "cached_input_per_mtok" in self.price or self.kind == "cached"
        details = {"cached_tokens": read if has_reads else 0}
        details["cache_write_tokens"] = written if self.entry.get("cache_creation_input_token_cost") else 0
        return {"prompt_tokens": tokens, "completion_tokens": OUTPUT, "prompt_tokens_details": details}

    def is_ours_without(self, usd: float) -> bool:
        return math.isclose(self.ours - usd, self.theirs, rel_tol=1e-5, abs_tol=2e-9)


REASONS: dict[str, Callable[[Case], bool]] = {
    "the price has a part for each request or search, which LiteLLM adds in another function": lambda case: (
        "per_request" in case.price and (case.kind == "batch" or case.is_ours_without(case.price["per_request"]))
    ),
    "LiteLLM halves every batch; Aurora does so only at the vendors whose batches have this discount": lambda case: (
        case.kind == "batch"
        and case.service not in ("openai", "anthropic", "gemini", "mistral", "groq")
        and all(tier.get("service_tier") != "batch" for tier in case.price.get("tiers", []))
    ),
    "LiteLLM takes the output of an image model's batch for free text": lambda case: (
        case.kind == "batch" and case.entry.get("mode") == "image_generation" and case.ours > case.theirs
    ),
    "LiteLLM's formula for Perplexity ignores rates of its own list; Perplexity reports each cost itself": (
        lambda case: case.service == "perplexity"
    ),
    "LiteLLM's formula for Fireworks ignores the priority rates of its own list": lambda case: (
        (case.service, case.kind) == ("fireworks", "priority") and "input_cost_per_token_priority" in case.entry
    ),
    "LiteLLM computes 0 for this batch, although its list has the rates": lambda case: (
        (case.key, case.kind, case.theirs) == ("azure/mistral-large-latest", "batch", 0)
    ),
}


def cases_of(listed: Json, skipped: collections.Counter[str]) -> list[Case]:
    keys: dict[tuple[str, str], str] = {}
    for key, entry in listed.items():
        provider = entry.get("litellm_provider", "")
        service = "vertex" if provider.startswith("vertex_ai") else SERVICES.get(provider, provider)
        name = key.removeprefix(f"{provider}/").removeprefix("vertex_ai/")
        keys.setdefault((service, f"polly-{name}" if provider == "aws_polly" else name), key)

    cases = []
    for document in map(json.loads, CATALOG.read_text().splitlines()):
        for model in document["spec"]["models"]:
            service, name = document["name"], model["id"]
            if "prices" not in model:
                skipped["without a price in the catalog"] += 1
            elif (service, name) not in keys:
                skipped["no longer in LiteLLM's list"] += 1
            else:
                key = keys[service, name]
                cases += [Case(service, name, key, listed[key], model["prices"][-1], kind) for kind in USAGES]
    return cases


def cost_in_litellm(case: Case) -> float:
    from litellm.cost_calculator import batch_cost_calculator, cost_per_token
    from litellm.types.utils import Usage

    provider = case.entry["litellm_provider"]
    provider = "vertex_ai" if provider.startswith("vertex_ai") else provider.removesuffix("_converse")
    reported = case.usage()
    details = reported["prompt_tokens_details"]
    details["cache_creation_tokens"] = details.pop("cache_write_tokens")
    usage = Usage(**reported, total_tokens=reported["prompt_tokens"] + OUTPUT)
    if case.kind == "batch":
        return float(sum(batch_cost_calculator(usage, case.key, provider)))

    tier = "priority" if case.kind == "priority" else None
    costs = cost_per_token(
        case.key, usage.prompt_tokens, OUTPUT, custom_llm_provider=provider, usage_object=usage, service_tier=tier
    )
    return float(sum(costs))


def echo(connection: Connection, call: Call) -> None:
    """Responds with the text of the request's message."""
    if call.method == "GET":
        connection.answer("{}", 404)
    else:
        connection.answer(call.json()["messages"][0]["content"])


def send(node: Node, key: str, case: Case) -> str:
    response = {"choices": [], "usage": case.usage(), "service_tier": USAGES[case.kind][3]}
    sent = node.chat(key, f"{case.service}/{case.model}", json.dumps(response))
    assert sent.status == 200, (case.key, sent.body)
    return str(sent.headers["x-request-id"])


def logged_costs(node: Node, count: int) -> dict[str, float]:
    def get(path: str) -> Any:
        headers = {"authorization": f"Bearer {node.token}"}
        return node.request(node.rest, "GET", f"/admin/api/v1/usage/{path}", None, headers).json()

    until(lambda: get("summary")["total"]["requests"] >= count, "all requests are logged")
    costs: dict[str, float] = {}
    page = {"next_page_token": ""}
    while not costs or page["next_page_token"]:
        page = get(f"log?page_size=1000&page_token={page['next_page_token']}")
        entries: Any = page["entries"]
        costs |= {entry["request_id"]: entry["cost_nano_usd"] / 1e9 for entry in entries}
    return costs


def measure(cases: list[Case]) -> None:
    # The catalog is searched by the provider's name first, so one protocol serves for all services.
    upstream = Mock(echo)
    settings = f'type = "together"\nbase_url = "http://{upstream.host}:{upstream.port}/v1"\napi_key = "k"\n'
    node = Node("".join(f"[providers.{name}]\n{settings}" for name in {case.service for case in cases}))
    try:
        key = node.start().create_key()[1]
        requests = []
        for case in cases:
            hour = None
            while hour != time.time() // 3600:  # Both must see the same off-peak hour.
                hour = time.time() // 3600
                request_id, case.theirs = send(node, key, case), cost_in_litellm(case)
            requests.append(request_id)
        costs = logged_costs(node, len(requests))
    finally:
        node.stop()
        upstream.stop()
    for case, request_id in zip(cases, requests, strict=True):
        case.ours = costs[request_id]


def compare() -> int:
    import litellm

    listed = json.loads(Path(litellm.__file__).with_name("model_prices_and_context_window_backup.json").read_text())
    skipped: collections.Counter[str] = collections.Counter()
    cases = cases_of(listed, skipped)
    measure(cases)

    explained: collections.Counter[str] = collections.Counter()
    differing = [case for case in cases if not case.is_ours_without(0)]
    for case in differing:
        if reason := next((text for text, applies in REASONS.items() if applies(case)), None):
            explained[reason] += 1
        else:
            print(f"UNEXPLAINED {case.service}/{case.model}, {case.kind}: {case.ours:.9f} and not {case.theirs:.9f}")
    print(f"{len(cases) // len(USAGES)} models, {len(cases)} costs, {len(cases) - len(differing)} equal")
    for reason in REASONS:
        print(f"{explained[reason]:5} differ: {reason}")
    for reason, count in skipped.items():
        print(f"{count:5} models are {reason}")
    return 0 if explained.total() == len(differing) and len(explained) == len(REASONS) else 1


def main() -> int:
    if os.environ.get("AURORA_IN_NAMESPACE") == "1":
        return compare()
    environment = {name: os.environ[name] for name in ("PATH", "PYTHONPATH")}
    environment |= {"AURORA_BIN": BIN, "AURORA_IN_NAMESPACE": "1"}
    environment |= {"LITELLM_LOCAL_MODEL_COST_MAP": "True", "LITELLM_LOG": "CRITICAL"}
    inside = ["sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-BP", *sys.argv]
    return subprocess.run(["unshare", "-Urn", *inside], env=environment).returncode


if __name__ == "__main__":
    sys.exit(main())
