"""The company of the manual's screenshots: three nodes, five teams, and generated usage of the last 30 days."""

from __future__ import annotations

import hashlib
import random
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from support import usage_rows
from support.cluster import NAMES
from support.node import Node, until
from support.periods import DAY, HOUR
from support.sign_in import Company
from usage.test_spend import SINCE, apply

from dashboard.soak_console import secret_of, summed


class Model(NamedTuple):
    provider: str
    name: str
    input_usd: float  # for a million tokens
    output_usd: float


class Key(NamedTuple):
    name: str
    team: str
    weight: int  # its share of the requests
    owner: str = ""


MODELS = [
    Model("anthropic", "claude-sonnet-4-5", 3, 15),
    Model("openai", "gpt-5", 1.25, 10),
    Model("gemini", "gemini-2.5-pro", 1.25, 10),
    Model("openai", "gpt-5-mini", 0.25, 2),
]
MODEL_WEIGHTS = (5, 3, 2, 2)
TEAMS = {
    "/eng": {"display_name": "Engineering", "budget_usd": 3000, "person_budget_usd": 900},
    "/support": {"display_name": "Support", "budget_usd": 850},
    "/research": {"display_name": "Research", "budget_usd": 1500},
    "/sales": {"display_name": "Sales", "budget_usd": 800},
    "/ops": {"display_name": "Operations", "budget_usd": 500},
}
KEYS = [
    Key("ann-laptop", "/eng", 14, "ann@example.com"),
    Key("bob-laptop", "/eng", 11, "bob@example.com"),
    Key("code-review", "/eng", 17),
    Key("help-desk", "/support", 24),
    Key("carol-notebook", "/research", 18, "carol@example.com"),
    Key("crm-bot", "/sales", 10),
    Key("on-call-bot", "/ops", 6),
]
# The chance of each finding, and its text as in shared/schema/usage_findings.h.
FINDINGS = [
    (0.02, "\n#!\tsensitive\temail\tredacted\t1\tmessages[1]"),
    (0.006, "\n#!\tsensitive\tphone\tredacted\t1\tmessages[1]"),
    (0.001, "\n#!\tinjection\toverride\tblocked\t1\tmessages[3]"),
]


def zoned_node(**settings: Any) -> Node:
    zone = "abc"[NAMES.index(settings["CLUSTER_NODE_ID"])]
    return CompanyNode(CLUSTER_REGION="eu-west", CLUSTER_ZONE=f"eu-west-{zone}", **settings)


class CompanyNode(Node):
    def write_config(self) -> None:
        """The demo provider plays each vendor."""
        with open(f"{self.dir}/aurora.toml", "w", encoding="utf-8") as file:
            for vendor, path in (("openai", "/v1"), ("anthropic", ""), ("gemini", "")):
                models = [model.name for model in MODELS if model.provider == vendor]
                file.write(f'[providers.{vendor}]\ntype = "{vendor}"\napi_key = "demo"\nmodels = {models}\n')
                file.write(f'base_url = "http://{self.host}:9400{path}"\n')


def past_request(rng: random.Random, at_s: float) -> usage_rows.Row:
    [key] = rng.choices(KEYS, [key.weight for key in KEYS])
    [model] = rng.choices(MODELS, MODEL_WEIGHTS)
    path = f"{key.team}/{key.owner}".rstrip("/")
    row = usage_rows.Row(int(at_s * 1e6), key.name, path, model.provider, model.name, 200, "success", 0, 0, 0, 0)
    if rng.random() < 0.0004:
        return row._replace(status=502, outcome="server_error", latency_us=90_000)

    read, written = rng.randrange(2000, 190_000), rng.randrange(50, 1500)
    cached = int(read * rng.uniform(0.4, 0.9))  # Cached tokens cost a tenth.
    return row._replace(
        latency_us=400_000 + written * rng.randrange(3000, 7000),
        input_tokens=read,
        cached_input_tokens=cached,
        output_tokens=written,
        retried=rng.random() < 0.005,
        cost_nano_usd=int(1000 * ((read - 0.9 * cached) * model.input_usd + written * model.output_usd)),
        findings="".join(text for chance, text in FINDINGS if rng.random() < chance),
    )


def history(node: str, now_s: int) -> Iterator[usage_rows.Row]:
    """Usage grows over the month, and is highest in working hours."""
    rng = random.Random(node)
    start_s = now_s - 30 * DAY
    at_s = float(start_s)
    while at_s < now_s:
        yield past_request(rng, at_s)
        moment = time.gmtime(at_s)
        per_hour = 35 if moment.tm_wday < 5 and 8 <= moment.tm_hour < 18 else 7
        growth = 1 + 0.7 * (at_s - start_s) / (now_s - start_s)
        at_s += 1 + rng.expovariate(per_hour * growth / HOUR)


def agents(now_s: int) -> Iterator[usage_rows.Row]:
    """Ann has used a coding agent today, with breaks, and Bob's has changed its model."""
    for number in range(8):
        key, at_s = KEYS[number % 2], now_s - (10 - number) * HOUR
        for turn in range(1, 30):
            has_paused, has_switched = key is KEYS[0] and turn % 6 == 5, key is KEYS[1] and turn >= 20
            model, tokens = MODELS[has_switched], 60_000 + 3000 * turn
            cached = 0 if has_paused or (has_switched and turn == 20) else tokens - 3000
            cost = int(1000 * ((tokens - 0.9 * cached) * model.input_usd + 500 * model.output_usd))
            at_s += 400 if has_paused else 20
            head = (at_s * 10**6 + number, key.name, f"{key.team}/{key.owner}", model.provider, model.name)
            row = usage_rows.Row(*head, 200, "success", 5_000_000, tokens, 500, cost)
            yield row._replace(session=f"session-{number}", cached_input_tokens=cached)


def key_spec(key: Key) -> dict[str, str]:
    digest = hashlib.sha256(secret_of(key.name).encode()).hexdigest()
    return {"name": key.name, "user_path": key.team, "owner": key.owner, "sha256": digest}


def populate(company: Company, now_s: int) -> None:
    first = company.nodes[0]
    prices = {model.name: {"input_per_mtok": model.input_usd, "output_per_mtok": model.output_usd} for model in MODELS}
    apply(first, *[("Pricing", f"{name}@{SINCE}", price) for name, price in prices.items()])
    apply(first, *[("AuthKey", key.name, key_spec(key)) for key in KEYS])

    total = 0
    for node, name in zip(company.nodes, NAMES, strict=True):
        rows = sorted([*history(name, now_s), *(agents(now_s) if node is first else ())])
        usage_rows.write(f"{node.state}/traffic.db", name, rows)
        total += len(rows)
    until(lambda: all(summed(node.state) >= total for node in company.nodes), "the history is summed", 120)

    # A new budget starts with the usage of its period, so the teams come after the history.
    apply(first, *[("Team", path, spec) for path, spec in TEAMS.items()])
    for name, kind in (("sensitive", "sensitive_data"), ("injection", "prompt_injection")):
        apply(first, ("Guardrail", name, {"type": kind, "action": "monitor"}))
    targets = [{"model": "anthropic/claude-sonnet-4-5"}, {"model": "openai/gpt-5", "order": 1}]
    apply(first, ("Alias", "chat", {"targets": targets}))
    company.ctl("budgets", "set", "/research", "--usd", "1200")


def send_requests(company: Company) -> None:
    """Gives the pages that show the last minute something to show."""
    for i in range(84):
        key, model = KEYS[i % len(KEYS)], MODELS[i % len(MODELS)]
        response = company.nodes[i % len(NAMES)].chat(secret_of(key.name), model.name, "word " * (100 + 7 * i))
        assert response.status == 200, response.body
