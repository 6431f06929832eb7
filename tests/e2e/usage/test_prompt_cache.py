"""Usage rows name the credential, and reports and metrics show what the providers' prompt caches have saved."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from support.caching_provider import CachingProvider, secret_of, set_price, turn
from support.elastic import eventually, new_key
from support.node import Node
from support.released import admin

from usage.test_request_log import sheet, shown


@pytest.fixture
def provider(node: Node) -> Iterator[CachingProvider]:
    own = CachingProvider()
    try:
        own.register(node, "east", "west")
        yield own
    finally:
        own.stop()


def logged(node: Node, count: int) -> Any:
    """The oldest first."""
    eventually(lambda: len(admin(node, "GET", "usage/log")["entries"]), count)
    return admin(node, "GET", "usage/log")["entries"][::-1]


def report(node: Node, query: str) -> dict[str, tuple[float, float]]:
    groups = admin(node, "GET", f"usage/summary?group_by={query}")["groups"]
    return {group["group"]: (group["prompt_cache_hit_rate"], group["prompt_cache_savings_usd"]) for group in groups}


def serve_two_teams(node: Node) -> None:
    """At $4 for input, a read saves $3 and a write costs $1 more. Only /warm reads what it has written."""
    warm, cold = (new_key(node, team, "--user-path", f"/{team}/ann")[1] for team in ("warm", "cold"))
    turn(node, warm, 0, 89_000)
    turn(node, warm, 89_000, 20_000, stream=True)
    for _ in range(3):
        turn(node, cold, 0, 10_000, "small")
    logged(node, 5)


@pytest.mark.usefixtures("provider")
def test_reports_and_metrics_show_the_hit_rate_and_the_net_savings_by_team_and_model(node: Node) -> None:
    serve_two_teams(node)
    warm, cold = (0.445, 0.158), (0, -0.03)
    assert report(node, "team") == {"/warm": warm, "/cold": cold}
    assert report(node, "model") == {"large": warm, "small": cold}
    for field in ("prompt_cache_hit_rate", "prompt_cache_savings_usd"):
        assert report(node, f"provider,model&top=1&sort=-{field}") == {"caching,large": warm, "caching,(other)": cold}
    for command in (("usage", "teams"), ("usage", "summary", "--group-by", "team")):
        rows = sheet(node, *command, "--sort=prompt_cache_savings_nano_usd", "--no-total")
        assert [(float(r["prompt_cache_hit_rate"]), float(r["prompt_cache_savings_usd"])) for r in rows] == [cold, warm]
        assert re.search(r"(?m)^TOTAL .* 38\.2% +\$0\.128( +-)?$", shown(node, "table", *command))

    def metrics(team: str) -> list[float]:
        page = node.request(node.dataplane_ops, "GET", "/metrics").body.decode()
        lines = sorted(re.findall(rf'(?m)^aurora_usage_prompt_cache_.*team="{team}".*', page))
        return [float(line.split()[-1]) for line in lines]

    eventually(lambda: metrics("/warm"), [0.247, 0.089, 89_000, 109_000])  # gain, loss, read, write
    eventually(lambda: metrics("/cold"), [0, 0.03, 0, 30_000])


@pytest.mark.usefixtures("provider")
def test_repricing_recalculates_the_savings_and_keeps_the_credentials(node: Node) -> None:
    serve_two_teams(node)
    before = [row["credential_id"] for row in logged(node, 5)]
    set_price(node, 2)
    node.ctl("usage", "reprice", "--since", "1h")
    eventually(lambda: report(node, "team"), {"/warm": (0.445, -0.238), "/cold": (0, -0.09)})
    rows = logged(node, 5)
    assert [row["credential_id"] for row in rows] == before
    assert all(r["cost_nano_usd"] + r["prompt_cache_savings_nano_usd"] == 2000 * r["input_tokens"] for r in rows)


def test_every_attempt_names_the_credential_that_the_provider_saw(node: Node, provider: CachingProvider) -> None:
    key = new_key(node, "agent")[1]
    provider.faults = ["overloaded", "429"]
    request = turn(node, key, 5000, 0, stream=True)
    failed, served = logged(node, 2)
    assert [attempt["credential_id"] for attempt in served["attempt_log"]] == provider.credentials
    assert len(provider.credentials) == 3
    assert [failed["credential_id"], served["credential_id"]] == provider.credentials[::2]
    assert failed["prompt_cache_savings_nano_usd"] == 15_000_000
    assert re.search(rf"credential.id:? +{served['credential_id']}\n", shown(node, "table", "requests", "get", request))

    assert [node.chat(key, model).status for model in ("demo/demo", "missing/model")] == [200, 404]
    logged(node, 4)
    exported = [row["credential_id"] for row in sheet(node, "requests", "list")]
    assert sorted(exported) == sorted(["", "environment", *provider.credentials[::2]])
    assert not any(secret_of("").encode() in path.read_bytes() for path in Path(node.state).glob("traffic.db*"))


def test_a_long_credential_id_is_kept_whole_and_hides_no_attempt(node: Node, provider: CachingProvider) -> None:
    name = "x" * 128
    provider.register(node, name)
    provider.faults = ["429", "429"]
    turn(node, new_key(node, "agent")[1], 0, 0, stream=True)
    [row] = logged(node, 1)
    assert [attempt["credential_id"] for attempt in row["attempt_log"]] == [name, "", name]
