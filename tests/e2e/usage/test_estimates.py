"""A model that is newer than the catalog is never free."""

import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any, get_args

import anthropic.types
import openai.types
import pytest
from support.node import BIN, until
from support.released import admin
from support.vendors import Rig, running

NEWEST = Path(__file__).parents[1] / "support/newest"
VENDOR_OF = {"messages": "anthropic", "chat": "openai", "responses": "openai", "gemini": "gemini"}
TOKENS = 900_000
ONE_REQUEST = ("--usd", "0.1")


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    with running(TOKENS) as started:
        yield started


def printed(rig: Rig, *words: str) -> str:
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{rig.node.socket}", *words]
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=30).stdout


def test_an_estimate_is_counted_and_marked_until_repricing_replaces_it(rig: Rig) -> None:
    path, key = rig.key(*ONE_REQUEST)
    model = "anthropic/claude-opus-9"

    def total() -> tuple[int, int, int]:
        found = admin(rig.node, "GET", f"usage/summary?user_path={path}")["total"]
        return found["estimated"], found["estimated_cost_nano_usd"], found["unpriced"]

    assert rig.send(key, "messages", model).status == 200
    (row,) = rig.rows(path, 1)
    assert row["cost_source"] == "estimate" and row["cost_nano_usd"] > 0
    until(lambda: total() == (1, row["cost_nano_usd"], 0), "the report has the estimate")
    for report in ("log", "summary", "keys", "teams"):
        assert "estimated)" in printed(rig, "usage", report), report
        assert re.search(r",estimated?\b", printed(rig, "-o", "csv", "usage", report)), report
    assert "estimate" in printed(rig, "models", "list")
    assert "estimated at that of claude-opus-" in rig.node.log("dataplane")
    assert rig.send(key, "chat", model).json()["error"]["code"] == "insufficient_quota"

    admin(rig.node, "POST", "model-pricing?wait=all", {"selector": model, "input_per_mtok": 1, "output_per_mtok": 0})
    rig.node.ctl("usage", "reprice", "--since", "1h")
    assert [(r["cost_source"], r["cost_nano_usd"]) for r in rig.rows(path, 2) if r["status"] == 200] == [
        ("stored", 1000 * TOKENS)
    ]
    until(lambda: total() == (0, 0, 0), "the report has no estimate")


def test_an_estimate_does_not_satisfy_reject_unpriced(rig: Rig) -> None:
    _, key = rig.key("--usd", "9", "--reject-unpriced", "true")
    assert rig.send(key, "chat", "openai/gpt-9-sol").json()["error"]["code"] == "model_not_priced"
    admin(
        rig.node, "POST", "model-pricing?wait=all", {"selector": "gpt-9-sol", "input_per_mtok": 1, "output_per_mtok": 0}
    )
    assert rig.send(key, "chat", "openai/gpt-9-sol").status == 200


def test_a_self_hosted_model_spends_no_budget_and_a_hosted_one_with_open_weights_gets_the_median(rig: Rig) -> None:
    path, key = rig.key()
    models = ("ollama/claude-opus-9", "openai/gpt-oss-2-200b", "openai/Qwen3.5-27B-Claude-4.6-Opus-Distilled")
    assert [rig.send(key, "chat", model).status for model in models] == [200] * 3
    costs = {(row["provider"], row["cost_source"], row["cost_nano_usd"]) for row in rig.rows(path, 3)}
    assert sorted((*cost[:2], cost[2] > 0) for cost in costs) == [
        ("ollama", "self_hosted", False),
        ("openai", "estimate", True),
    ]


def literals_in(kind: Any) -> list[str]:
    return [kind] if isinstance(kind, str) else [name for part in get_args(kind) for name in literals_in(part)]


def test_every_chat_model_that_the_sdks_name_has_a_price_or_an_estimate(rig: Rig) -> None:
    lines = [line.split() for line in (NEWEST / "sdk_models.txt").read_text().splitlines()]
    lines += [["anthropic", *literals_in(anthropic.types.Model)], ["openai", *literals_in(openai.types.ResponsesModel)]]
    # Gemma has open weights, and Lyria makes music.
    models = {f"{vendor}/{name}" for vendor, *names in lines for name in names if not re.match("gemma|lyria", name)}
    assert len(models) > 150

    path, key = rig.key()
    for model in models:
        assert rig.send(key, "chat", model).status == 200, model
    assert [row["model"] for row in rig.rows(path, len(models)) if row["cost_nano_usd"] == 0] == []


def test_requests_for_a_newer_generation_arrive_unchanged_and_budgets_stop_them() -> None:
    """The rules and prices are compiled in, so each model is also requested under a version beyond them.
    correct_test.cc removes the rules themselves."""
    with running(TOKENS) as rig:
        paths = []
        for recorded in map(json.loads, (NEWEST / "requests.jsonl").read_text().splitlines()):
            protocol, body = recorded["protocol"], recorded["body"]
            for model in (recorded["model"], re.sub(r"\d", "9", recorded["model"], count=1)):
                rig.vendors.behaves_as[model] = recorded["model"]
                alias = rig.alias(f"{VENDOR_OF[protocol]}/{model}")
                path, key = rig.key(*ONE_REQUEST)
                if model != recorded["model"]:
                    paths.append(path)

                response = rig.send(key, protocol, alias, body)
                assert response.status == 200 and "x-aurora-dropped" not in response.headers, (model, response.body)
                (call,) = rig.vendors.calls
                assert all(call.json()[name] == body[name] for name in body.keys() - {"model"}), model

                stopped = rig.send(key, protocol, alias, body)
                assert stopped.status >= 400 and b"budget" in stopped.body and not rig.vendors.calls, model
        assert {row["cost_source"] for path in paths for row in rig.rows(path, 2) if row["status"] == 200} == {
            "estimate"
        }
