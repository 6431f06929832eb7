"""What requests cost: by the catalog, by the provider's own figure, by a stored price, and computed anew."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from support.member import TOKEN
from support.node import Node, Response, request, until
from support.upstream import Connection, Scripted

TOOL = Path(__file__).resolve().parents[3] / "tools/catalog"
USAGE = {"prompt_tokens": 1000, "completion_tokens": 100, "prompt_tokens_details": {"cached_tokens": 400}}
MEDIAN = 3_500_000  # One request costs this at the median price of OpenAI's models.


def plain(c: Connection, head: str, body: bytes) -> bool:
    c.answer(json.dumps({"choices": [], "usage": USAGE, "service_tier": "default"}))
    return True


def urgent(c: Connection, head: str, body: bytes) -> bool:
    c.answer(json.dumps({"choices": [], "usage": USAGE, "service_tier": "priority"}))
    return True


def charged(c: Connection, head: str, body: bytes) -> bool:
    c.answer(json.dumps({"choices": [], "usage": USAGE | {"cost": 0.0123}}))
    return True


def reports(document: dict[str, Any]) -> Any:
    return lambda c, head, body: c.answer(json.dumps(document)) or True


AUDIO = {
    "promptTokenCount": 1100,
    "cachedContentTokenCount": 900,
    "promptTokensDetails": [{"modality": "AUDIO", "tokenCount": 1000}],
    "cacheTokensDetails": [{"modality": "AUDIO", "tokenCount": 900}],
}
WRITES = {"cache_write_tokens": 1000, "cache_write_tokens_details": {"ttl_12h_tokens": 600, "ttl_30m_tokens": 400}}
HIDDEN = {"prompt_tokens": 300, "completion_tokens": 1, "total_tokens": 301}
# The usage of each model's response, and its cost in nano-USD.
CACHE_USES = {
    "gemini-2.5-flash": ({"usageMetadata": AUDIO}, 100 * 300 + 100 * 1000 + 900 * 100),
    "gpt-5.6-luna": ({"usage": {"input_tokens": 1000, "input_tokens_details": WRITES}}, 400 * 250 + 600 * 500),
    "gpt-4.1": ({"usage": USAGE | HIDDEN}, 300 * 500 + 8000),
}
Rig = tuple[Node, str]


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    behaviours = {"gpt-4o": plain, "gpt-4o-mini": urgent, "charged": charged}
    behaviours |= dict.fromkeys(("my-model", "nameless", "late"), plain)
    behaviours |= {model: reports(document) for model, (document, _) in CACHE_USES.items()}
    up = Scripted(behaviours)
    node = Node(up.toml("up"), AURORA_MASTER_KEY=TOKEN)
    try:
        yield node.start(), node.create_key()[1]
    finally:
        node.stop()
        up.stop()


def rest(node: Node, method: str, path: str, body: object = None) -> Response:
    return request(node.rest, method, f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {TOKEN}"})


def cost_of(node: Node, key: str, model: str) -> tuple[str, int]:
    """(source, nano-USD) of a new request."""
    answer = node.chat(key, model=f"up/{model}")
    assert answer.status == 200, answer.body

    def row() -> dict[str, Any] | None:
        entries = rest(node, "GET", "usage/log").json()["entries"]
        return next((e for e in entries if e["request_id"] == answer.headers["x-request-id"]), None)

    entry: dict[str, Any] = until(row, "the request is in the usage log")
    return entry["cost_source"], entry["cost_nano_usd"]


def test_a_model_of_the_catalog_costs_what_its_maker_charges(rig: Rig) -> None:
    node, key = rig
    # 600 tokens for 2.5 dollars a million, 400 cached for 1.25, 100 of output for 10
    assert cost_of(node, key, "gpt-4o") == ("catalog", 600 * 2500 + 400 * 1250 + 100 * 10_000)
    # the same for 0.25, 0.125 and 1, because the answer names the priority tier
    assert cost_of(node, key, "gpt-4o-mini") == ("catalog", 600 * 250 + 400 * 125 + 100 * 1000)


@pytest.mark.parametrize("model", CACHE_USES)
def test_cached_audio_and_long_cache_writes_have_their_own_prices_and_no_token_counts_twice(
    rig: Rig, model: str
) -> None:
    assert cost_of(*rig, model) == ("catalog", CACHE_USES[model][1])
    assert json.loads(rig[0].ctl("usage", "reprice", "--from", "1h").stdout)["changed"] == 0


def test_a_price_field_of_the_source_is_applied_or_ignored_with_a_reason_or_reported(tmp_path: Path) -> None:
    ranges = [
        {"input_cost_per_token": 1e-6, "range": [0, 32000]},
        {"input_cost_per_token": 2e-6, "range": [32000, 1e6]},
    ]
    entry = {"litellm_provider": "xai", "tiered_pricing": ranges, "cost_per_second": 1, "cost_per_smell": 1}
    (tmp_path / "list").write_text(json.dumps({"m": entry}))
    command = [TOOL, "--from", tmp_path / "list", "--out", tmp_path / "out"]
    done = subprocess.run([*command, "--fields"], capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (1, "cost_per_smell: this price is unknown and not applied\n")
    assert "tiered_pricing: applied" in done.stdout and "cost_per_second: ignored: provisioned" in done.stdout
    assert subprocess.run(command, capture_output=True).returncode == 1 and not (tmp_path / "out").exists()
    del entry["cost_per_smell"]
    (tmp_path / "list").write_text(json.dumps({"m": entry}))
    subprocess.run(command, check=True)
    (price,) = json.loads((tmp_path / "out").read_text())["spec"]["models"][0]["prices"]
    assert price == {"input_per_mtok": 1, "tiers": [{"above_input_tokens": 32000, "input_per_mtok": 2}]}


def test_what_the_provider_charges_counts_before_the_catalog(rig: Rig) -> None:
    node, key = rig
    assert cost_of(node, key, "charged") == ("provider", 12_300_000)


def test_the_list_of_models_shows_what_is_known_of_each(rig: Rig) -> None:
    node, key = rig
    models = {m["id"]: m for m in node.models(key).json()["data"]}
    assert models["gpt-4o"]["context_window"] == 128_000
    assert models["gpt-4o"]["max_output_tokens"] == 16_384
    assert "image" in models["gpt-4o"]["input_modalities"]
    assert "context_window" not in models["nameless"]


def test_a_model_without_a_price_is_told_once(rig: Rig) -> None:
    node, key = rig
    for _ in range(3):
        assert cost_of(node, key, "nameless") == ("estimate", MEDIAN)

    def told() -> list[dict[str, Any]]:
        events = json.loads(node.ctl("events", "tail").stdout)["events"]
        return [e for e in events if e["type"] == "model_without_price" and "nameless" in e["message"]]

    until(told, "the event")
    assert len(told()) == 1


def test_past_requests_cost_what_a_new_price_says_when_that_is_asked_for(rig: Rig) -> None:
    node, key = rig
    assert cost_of(node, key, "my-model") == ("estimate", MEDIAN)
    price = {"selector": "up/my-model", "effective_from": "2020-01-01T00:00:00Z", "input_per_mtok": 1}
    price["output_per_mtok"] = 2
    assert rest(node, "POST", "model-pricing", price).status == 201
    assert cost_of(node, key, "my-model") == ("stored", 1000 * 1000 + 100 * 2000)
    assert summary(node, "my-model")["cost_nano_usd"] == MEDIAN + 1_200_000
    done = json.loads(node.ctl("usage", "reprice", "--from", "1h").stdout)
    assert done["changed"] == 1
    assert done["after_nano_usd"] - done["before_nano_usd"] == 1_200_000 - MEDIAN
    assert summary(node, "my-model")["cost_nano_usd"] == 2_400_000
    assert json.loads(node.ctl("usage", "reprice", "--from", "1h").stdout)["changed"] == 0
    assert node.ctl("usage", "reprice", check=False).returncode == 2
    assert rest(node, "POST", "usage/reprice", {}).status == 400


def test_a_price_that_came_late_counts_for_the_requests_that_had_none(rig: Rig) -> None:
    node, key = rig

    def price_of_now(usd: str) -> None:
        """Younger than all that was before: prices count from whole seconds on."""
        second = int(time.time())
        until(lambda: int(time.time()) > second, "the next second")
        node.ctl("pricing", "set", "up/late", "--input", usd, "--output", "2")

    assert cost_of(node, key, "late") == ("estimate", MEDIAN)
    price_of_now("1")
    assert json.loads(node.ctl("usage", "reprice", "--since", "1h").stdout)["changed"] == 1
    assert summary(node, "late")["cost_nano_usd"] == 1_200_000
    price_of_now("5")
    assert json.loads(node.ctl("usage", "reprice", "--since", "1h").stdout)["changed"] == 0


def summary(node: Node, model: str) -> dict[str, Any]:
    groups = rest(node, "GET", "usage/summary?group_by=model").json()["groups"]
    found: dict[str, Any] = next(g for g in groups if g["group"] == model)
    return found


def test_a_catalog_is_imported_as_people_save_it_and_counts_at_once(rig: Rig) -> None:
    node, key = rig
    row = {"id": "nameless", "context_window": 999, "prices": [{"input_per_mtok": 0.5, "output_per_mtok": 0}]}
    text = json.dumps({"kind": "Catalog", "name": "up", "spec": {"models": [row]}}, indent=1).replace("\n", "\r\n")
    path = f"{node.dir}/models.json"
    for encoding in ("utf-16", "utf-8-sig"):  # with a byte order mark
        with open(path, "w", encoding=encoding, newline="") as f:
            f.write(text)
        node.ctl("catalog", "import", path, "--wait", "local")
    shown = json.loads(node.ctl("catalog", "show", "up/nameless").stdout)["matches"]
    assert [(m["service"], m["stored"], m["model"]["context_window"]) for m in shown] == [("up", True, 999)]
    assert cost_of(node, key, "nameless") == ("catalog", 500_000)
    built_in = json.loads(node.ctl("catalog", "show", "openai/gpt-4o").stdout)["matches"]
    assert [(m["service"], m["stored"]) for m in built_in] == [("openai", False)]
    assert node.ctl("catalog", "show", "no-such-model", check=False).returncode == 5
    node.ctl("catalog", "delete", "up", "--wait", "local")
    assert cost_of(node, key, "nameless") == ("estimate", MEDIAN)


def test_the_catalog_s_script_keeps_decimals_and_earlier_prices(tmp_path: Path) -> None:
    source, out = tmp_path / "list.json", tmp_path / "models.jsonl"

    def build(input_cost: str) -> list[dict[str, Any]]:
        entry = f"""{{"litellm_provider": "xai", "mode": "chat", "max_input_tokens": 8192,
            "input_cost_per_token": {input_cost}, "output_cost_per_token": 7.9e-07,
            "output_cost_per_token_flex": 3.95e-07, "output_cost_per_token_above_128k_tokens": 1e-06}}"""
        source.write_text(f'{{"xai/llama": {entry}}}', "utf-8")
        subprocess.run([TOOL, "--from", source, "--version", "1.2.3", "--out", out], check=True, capture_output=True)
        (line,) = out.read_text("utf-8").splitlines()
        (model,) = json.loads(line)["spec"]["models"]
        assert (model["id"], model["context_window"]) == ("llama", 8192)
        prices: list[dict[str, Any]] = model["prices"]
        return prices

    first = {
        "input_per_mtok": 0.59,
        "output_per_mtok": 0.79,
        "tiers": [
            {"above_input_tokens": 128_000, "output_per_mtok": 1},
            {"service_tier": "flex", "output_per_mtok": 0.395},
        ],
    }
    assert build("5.9e-07") == [first]
    assert build("5.9e-07") == [first]
    before, now = build("5e-08")
    assert before == first
    assert now["input_per_mtok"] == 0.05
    assert now["effective_from"].endswith("T00:00:00Z")


def test_a_mistake_in_a_catalog_is_named_and_nothing_of_it_is_stored(rig: Rig) -> None:
    node, _ = rig
    path = f"{node.dir}/bad.json"
    good = {"kind": "Catalog", "name": "good", "spec": {"models": [{"id": "m"}]}}
    for model, said in (
        ({"id": "m", "context_window": -1}, "models[0].context_window: -1"),
        ({"id": "m", "prices": [{"input_per_mtok": -2}]}, "models[0].prices[0].input_per_mtok: -2"),
        ({"id": "m", "prices": [{"tiers": [{"service_tier": "slow"}]}]}, 'service_tier: "slow" is unknown'),
        ({"id": ""}, "models[0].id: is required"),
        ({"id": "m", "context": 5}, "context"),
    ):
        bad = {"kind": "Catalog", "name": "bad", "spec": {"models": [model]}}
        with open(path, "w", encoding="utf-8") as f:
            f.write(json.dumps(good) + "\n" + json.dumps(bad))
        refused = node.ctl("catalog", "import", path, check=False)
        assert refused.returncode in (1, 2), refused
        assert said in refused.stderr
    assert json.loads(node.ctl("catalog", "list").stdout)["catalog"] == []


def test_a_price_that_is_stored_already_is_not_waited_for(shared):
    def put():
        path = "/admin/api/v1/model-pricing/unchanged?wait=all&timeout_ms=20000"
        price = {"input_per_mtok": 1, "output_per_mtok": 2}
        return shared.request(shared.rest, "PUT", path, price, {"authorization": f"Bearer {shared.token}"}).json()

    first, second = put(), int(time.time())
    until(lambda: time.time() >= second + 1, "a new price would get another date")
    again = put()
    assert (again["effective_from"], again["propagation"]["pending"]) == (first["effective_from"], [])
