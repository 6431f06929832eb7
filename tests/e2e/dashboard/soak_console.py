"""A company on three nodes: 100 teams, 10 000 keys and a million requests over 60 days.

Sums are exact, and every page and search responds within a second. AURORA_SHOTS names a folder for screenshots.
"""

from __future__ import annotations

import hashlib
import math
import os
import random
import re
import sqlite3
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass, field
from typing import Any

import pytest
from support import usage_rows
from support.browser import Browser, why_none
from support.cluster import NAMES, Cluster
from support.node import until
from support.periods import HOUR, stay_within
from usage.test_spend import SINCE, apply, call

from dashboard.test_dashboard import act, look, quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

ROWS = int(os.environ.get("AURORA_E2E_USAGE_ROWS", "1000000"))
DAYS = 60
WEEK_REQUESTS_MIN = 10_000  # a week with fewer gets no rollup (controlplane/admin/usage/weeks.h)
WITHIN_S = 1.0
AREAS = "search ads billing support research mobile data growth security platform".split()
TEAMS = [f"/{area}{suffix}" for suffix in ("", *(f"-{i}" for i in range(2, 11))) for area in AREAS]
KEYS = [(f"key-{t:02}-{i:02}", f"{team}/user-{i // 2:02}") for t, team in enumerate(TEAMS) for i in range(100)]
PROVIDERS = "openai-us openai-eu azure-east azure-west bedrock vertex mistral groq together local".split()
PRICES = {
    "gpt-4o": 3,
    "gpt-4o-mini": 1,
    "o3": 10,
    "in-house": 0,
}  # USD for a million input tokens; output costs 4 times


@dataclass
class Company:
    cluster: Cluster
    spent: Counter[str] = field(default_factory=Counter)  # nano-USD by team, of the written rows


def secret_of(key: str) -> str:
    return f"sk-secret-of-{key}-0123456789"


def history(company: Company, seed: int, rows: int, end_s: int) -> Iterator[usage_rows.Row]:
    rng = random.Random(seed)
    models = [*PRICES, "gpt-4o", "gpt-4o-mini", "gpt-4o-mini"]
    start_s = end_s - DAYS * 86_400
    for i in range(rows):
        day = DAYS * i / rows
        at_s = start_s + 86_400 * (day + 0.1 * math.sin(2 * math.pi * day))  # days are busier than nights
        key, path = KEYS[int(100 * rng.random() ** 2) * 100 + int(100 * rng.random())]
        model, luck = rng.choice(models), rng.random()
        provider = "local" if model == "in-house" else PROVIDERS[int(9 * rng.random() ** 2)]
        tokens = 200 + int(8000 * rng.random() ** 3), 20 + int(900 * rng.random())
        row = usage_rows.Row(int(at_s * 1e6), key, path, provider, model, 200, "success", 0, 0, 0, 0)
        if luck < 0.02:
            yield row._replace(provider="", status=429, outcome="rate_limited")
        elif luck < 0.03:
            yield row._replace(status=502, outcome="server_error", latency_us=90_000)
        else:
            cost = 1000 * PRICES[model] * (tokens[0] + 4 * tokens[1])
            company.spent[path[: path.index("/", 1)]] += cost
            took = 300_000 + tokens[1] * int(9000 * rng.random())
            yield row._replace(latency_us=took, input_tokens=tokens[0], output_tokens=tokens[1], cost_nano_usd=cost)


def policy(host: str) -> list[tuple[str, str, dict[str, Any]]]:
    provider = {"type": "openai", "base_url": f"http://{host}:9400/v1", "credentials": [{"id": "k", "api_key": "sk-k"}]}
    paid = [model for model, price in PRICES.items() if price]
    models = {"local": ["in-house"], "groq": ["demo-fail-500"]}
    targets = [{"model": "groq/demo-fail-500"}, {"model": "openai-us/gpt-4o", "order": 1}]
    documents: list[tuple[str, str, dict[str, Any]]] = [
        *[("Provider", name, provider | {"models": models.get(name, paid)}) for name in PROVIDERS],
        *[
            (
                "Pricing",
                f"{model}@{SINCE}",
                {"input_per_mtok": PRICES[model], "output_per_mtok": 0, "per_request": 0.02},
            )
            for model in paid
        ],
        *[("Alias", f"{area}-default", {"targets": [{"model": "gpt-4o-mini"}]}) for area in AREAS],
        ("Alias", "fast", {"targets": targets}),
        ("Guardrail", "no-mail", {"type": "pii_redact", "user_path": "/support", "config": {"entities": ["email"]}}),
    ]
    for key, path in KEYS:
        digest = hashlib.sha256(secret_of(key).encode()).hexdigest()
        documents.append(
            ("AuthKey", key, {"name": f"{path[1:].replace('/', ' ')} {key[-2:]}", "user_path": path, "sha256": digest})
        )
    # Only budgets of an hour have counted all requests of their period, because the history ends before it.
    documents += [("Budget", f"path:{team}@hour", {"limit_usd": 0.2 + t % 7 * 0.25}) for t, team in enumerate(TEAMS)]
    documents += [("Budget", f"key:{key}@hour", {"limit_usd": 5}) for key, _ in KEYS[::10]]
    return documents + [("RateLimit", f"path:{team}", {"requests_per_minute": 6000}) for team in TEAMS[:20]]


@pytest.fixture(scope="module")
def company() -> Iterator[Company]:
    made = Company(Cluster(AURORA_STORAGE_TRAFFIC_MAX_AGE="90d"))
    try:
        nodes = made.cluster.start().nodes
        documents = policy(nodes[0].host)
        for i in range(0, len(documents), 2000):
            apply(nodes[0], *documents[i : i + 2000])
        end_s = int(time.time()) // 3600 * 3600
        for i, (node, name) in enumerate(zip(nodes, NAMES, strict=True)):
            usage_rows.write(f"{node.state}/traffic.db", name, history(made, i, (ROWS + i) // 3, end_s))
        for node in nodes:
            until(lambda node=node: summed(node.state) >= ROWS, lambda node=node: summed(node.state), 120)
        for node in nodes:
            until(lambda node=node: not days_left(node.state), "the past days are rolled up", 120)
        yield made
    finally:
        made.cluster.stop()


def summed(state: str) -> int:
    with closing(sqlite3.connect(f"{state}/usage_sums.db")) as db:
        return int(db.execute("SELECT TOTAL(requests) FROM block").fetchone()[0])


def days_left(state: str) -> int:
    """How many past days lack a weekly rollup. In a running company that is yesterday, for 30 s after midnight."""
    query = """SELECT COUNT(DISTINCT day) FROM (
                 SELECT id, day, SUM(requests) OVER (
                   PARTITION BY day - (strftime('%d', day * 86400, 'unixepoch') - 1) % 7) AS in_week
                 FROM block WHERE day < ?)
               WHERE in_week >= ? AND id NOT IN (SELECT value FROM week, json_each('[' || block_ids || ']'))"""
    with closing(sqlite3.connect(f"{state}/usage_sums.db")) as db:
        return int(db.execute(query, (int(time.time()) // 86_400, WEEK_REQUESTS_MIN)).fetchone()[0])


def test_the_sums_of_teams_equal_the_rows_and_their_budgets_and_add_up_to_the_total(company: Company) -> None:
    nodes = company.cluster.nodes
    for node in nodes:
        report = call(node, "GET", f"usage/summary?group_by=team&since={SINCE}")
        assert {group["group"]: group["cost_nano_usd"] for group in report["groups"]} == company.spent
        assert (report["total"]["cost_nano_usd"], report["total"]["requests"]) == (company.spent.total(), ROWS)

    stay_within(HOUR, 60)
    hour = time.strftime("%Y-%m-%dT%H:00:00Z", time.gmtime())
    rng = random.Random(0)
    statuses: Counter[int] = Counter()
    for i in range(1500):
        key = KEYS[i % 100 * 100 + rng.randrange(100)][0]
        statuses[nodes[i % 3].chat(secret_of(key), rng.choice(["fast", "gpt-4o", "o3", "search-default"])).status] += 1
    assert set(statuses) == {200, 429}, statuses

    def differences(node: Any) -> dict[str, tuple[int, int]]:
        report = call(node, "GET", f"usage/summary?group_by=team&since={hour}")
        sums = {group["group"]: group["cost_nano_usd"] for group in report["groups"]}
        teams = call(node, "GET", "usage/teams")
        assert sum(team["cost_nano_usd"] for team in teams["teams"]) == teams["parent"]["cost_nano_usd"] > 0
        # `left` stops at 0, so it does not tell by how much the last request has exceeded a budget.
        budgets = {team["user_path"]: team["budget"] for team in teams["teams"]}
        pairs = {
            team: (min(sums.get(team, 0), 1000 * b["max"]), 1000 * (b["max"] - b["left"]))
            for team, b in budgets.items()
        }
        assert len(pairs) == len(TEAMS)
        return {team: pair for team, pair in pairs.items() if pair[0] != pair[1]}

    for node in nodes:
        until(lambda node=node: not differences(node), lambda node=node: differences(node), 20)
    print(f"\n{ROWS} written rows and {statuses.total()} requests: the sums of {len(TEAMS)} teams are exact")


PAGES = {
    "overview": "[aria-label='Spend by key'] tbody tr",
    "overview?range=1h": "figure canvas",
    "overview?range=30d&by=subteam": ".legend >> text=/search",
    "overview?range=last_month&by=model": ".legend >> text=gpt-4o",
    "teams": "[data-team='/search']",
    "teams?path=/search": "[data-team]",
    "requests": "[data-request]",
    "running": "h1",
    "playground": "textarea",
    "providers": "[data-provider=groq] .badge.tone-bad",
    "models": "[data-model]",
    **{
        f"policy?kind={kind}": "[data-entity]"
        for kind in ("aliases", "model-pricing", "budgets", "rate-limits", "guardrails")
    },
    **{f"policy?kind={kind}": "main .empty" for kind in ("models", "model-overrides", "workflows", "webhooks")},
    **dict.fromkeys(("tools", "policy?kind=mcp-servers"), "main .empty"),
    "keys": "[data-key]",
    "keys?sort=-cost_nano_usd": "[data-key]",
    "limits": "[data-limit]",
    "cluster": "[data-node=n3]",
    **dict.fromkeys(("events", "changes"), "ol.cards li"),
    **dict.fromkeys(("sync", "joining", "backups", "files", "access"), "main .card"),
    "settings/routing": "[data-key='cluster.node_id']",
}
SEARCHES = [
    ("keys", "platform-10 user-49 99", "[data-key='platform-10 user-49 99']"),
    ("teams", "platform-10/user-49", "[data-team='/platform-10/user-49']"),
    ("requests", "platform-10 user-49 99", "[data-request]:first-child:has-text('platform-10 user-49 99')"),
    ("requests", "/platform-10/USER-48", "[data-request]:first-child:has-text('/platform-10/user-48')"),
    ("requests", "502", "[data-request]:first-child .badge:has-text('502')"),
    ("requests", "no-such-request", "text=No matching requests"),
    ("limits", "platform-10 user-45", "[data-limit^='platform-10 user-45']:only-child"),
    ("policy?kind=budgets", "key-99-90", "[data-entity]:only-child"),
    ("models", "in-house", "[data-model]:only-child"),
    ("changes", "together", "ol.cards li:has-text('Provider together')"),
]


def wait_for(browser: Browser, condition: str) -> None:
    """Playwright's own waiting looks less and less often, which would count as time of the page."""
    loop = f"while (!({condition}) && Date.now() < end) await new Promise((later) => setTimeout(later, 10));"
    assert browser.evaluate(f"(async (end) => {{ {loop} return Date.now() < end; }})(Date.now() + 30000)"), condition


def wait_until_loaded(browser: Browser, there: str) -> None:
    wait_for(browser, "document.querySelector('h1') && !document.querySelector('.skeleton, [aria-busy=true]')")
    browser.see(there)


@pytest.mark.parametrize(
    ("name", "dark", "width"), [("light", False, 1440), ("dark", True, 1440), ("phone", False, 390)]
)
def test_every_page_is_accessible(browser: Browser, company: Company, name: str, dark: bool, width: int) -> None:
    node = company.cluster.nodes[2]
    sign_in(browser, f"http://{node.host}:7949", node.token, dark=dark, width=width, height=900)
    for page, there in PAGES.items():
        browser.goto(f"http://{node.host}:7949/admin/dashboard/{page}")
        wait_until_loaded(browser, there)
        if page == "teams":
            browser.click("[aria-label='Paths below /ads']")
            browser.see("[data-team^='/ads/']")
        look(browser, f"{name}-{re.sub(r'[^a-z0-9]+', '-', page)}")
    browser.goto(f"http://{node.host}:7949/admin/dashboard/keys")
    browser.click("[aria-haspopup=menu] >> nth=0")
    look(browser, f"{name}-menu")
    browser.press("Escape")
    act(browser, "tbody tr:first-child", "Edit…")
    browser.click("dialog button[type=submit]")
    browser.see(".toast >> text=Enforced on 3 of 3 nodes")
    look(browser, f"{name}-toast")
    quiet(browser)


def test_every_page_and_search_responds_within_a_second(browser: Browser, company: Company) -> None:
    """Each is measured once, on its first load. A node reuses a report only for a search or a further page."""
    node = company.cluster.nodes[1]
    sign_in(browser, f"http://{node.host}:7949", node.token)
    took: dict[str, float] = {}
    for page, typed, there in [(page, "", there) for page, there in PAGES.items()] + SEARCHES:
        began = time.monotonic()
        browser.goto(f"http://{node.host}:7949/admin/dashboard/{page}")
        if typed:
            wait_until_loaded(browser, "input[type=search]")
            began = time.monotonic()
            browser.evaluate("performance.clearResourceTimings()")
            browser.fill("input[type=search] >> nth=0", typed)
            wait_for(browser, "performance.getEntriesByType('resource').some(r => /search=|audit.log/.test(r.name))")
        wait_until_loaded(browser, there)
        name = f"{page} {typed}".strip()
        took[name] = time.monotonic() - began
        print(f"{name:45} {took[name]:.2f} s", flush=True)
    quiet(browser)
    assert {name: seconds for name, seconds in took.items() if seconds > WITHIN_S} == {}
