"""Discounts, surcharges, scheduled and imported prices, and what a change of a price leaves as it was."""

import json
import re
import subprocess

import pytest
from support.litellm_proxy import MASTER_KEY, LiteLlmProxy, serving
from support.node import BIN, Node, until
from support.released import admin
from support.upstream import Mock

PLAIN = {"usage": {"prompt_tokens": 100_000, "completion_tokens": 10_000}}
TURN = {"usage": {"input_tokens": 1000, "cache_read_input_tokens": 150_000, "output_tokens": 200}}
PATHS = {
    "openai": "/v1",
    "anthropic": "",
    "gemini": "",
    "vertex": "/v1/projects/p/locations/us-east5",
}
MESSAGES = [{"role": "user", "content": "hi"}]


class Gateway:
    """A node whose providers respond with the usage that the test has chosen."""

    def __init__(self, paths):
        self.response = {}
        self.upstream = Mock(self.serve)
        self.url = self.upstream.url
        self.node = Node(
            "".join(f'[providers.{n}]\napi_key = "k"\nbase_url = "{self.url}{p}"\n' for n, p in paths.items())
        )

    def serve(self, connection, call):
        connection.answer(*(("{}", 404) if call.method == "GET" else (json.dumps(self.response),)))

    def send(self, model, response, path=None):
        """Returns the id of the request."""
        self.response = response
        path = path or ("/v1/messages" if "claude" in model else "/v1/chat/completions")
        body = {"model": model, "max_tokens": 9, "messages": MESSAGES}
        if "gemini" in model:
            path, body = f"/v1beta/models/{model}:generateContent", {"contents": [{"parts": [{"text": "hi"}]}]}
        sent = self.node.request(self.node.proxy, "POST", path, body, {"authorization": f"Bearer {self.key}"})
        assert sent.status == 200, sent.body
        return sent.headers["x-request-id"]

    def logged(self, request_id):
        """Returns the dollars that the request costs now."""
        query = f"usage/log?request_id={request_id}"
        return until(lambda: admin(self.node, "GET", query)["entries"], "it is logged")[0]["cost_nano_usd"] / 1e9

    def cost(self, model, response=PLAIN, path=None):
        return self.logged(self.send(model, response, path))

    def price(self, name, *flags):
        self.node.ctl("pricing", "set", name, *flags, "--wait", "all")

    def put(self, path, spec):
        headers = {"authorization": f"Bearer {self.node.token}"}
        return self.node.request(self.node.rest, "PUT", f"/admin/api/v1/{path}?wait=all", spec, headers)

    def latest_change(self):
        return json.loads(self.node.ctl("changes", "--limit", "1").stdout)["changes"][0]["id"]

    def let_seconds_pass(self, seconds):
        started = admin(self.node, "GET", "node/status")["uptime_seconds"]
        until(lambda: admin(self.node, "GET", "node/status")["uptime_seconds"] > started + seconds, "they have passed")

    def undo(self, change, request_id, usd):
        """Returns when the undo has given that request this cost."""
        self.node.ctl("undo", change, "--wait", "all")
        until(lambda: self.logged(request_id) == usd, "it is repriced")

    def reprice(self):
        return json.loads(self.node.ctl("usage", "reprice", "--since", "1h").stdout)["changed"]


@pytest.fixture
def gateway(request):
    made = Gateway(getattr(request, "param", PATHS))
    try:
        made.key = made.node.start().create_key()[1]
        yield made
    finally:
        made.node.stop()
        made.upstream.stop()


def test_a_discount_of_20_percent_makes_a_cached_turn_20_percent_cheaper(gateway):
    model = "anthropic/claude-sonnet-4-5"
    long_turn = {"usage": TURN["usage"] | {"cache_creation_input_tokens": 100_000}}
    assert gateway.cost(model, TURN) == 0.051
    discounted = pytest.approx([0.8 * gateway.cost(model, turn) for turn in (TURN, long_turn)])

    gateway.price("anthropic/", "--multiplier", "0.8")
    assert [gateway.cost(model, turn) for turn in (TURN, long_turn)] == discounted
    assert gateway.cost("openai/gpt-4o") == 0.35

    # A stored price is what the contract says, so the provider's multiplier does not reduce it again.
    gateway.price(model, "--input", "2.4", "--output", "12")
    assert [gateway.cost(model, turn) for turn in (TURN, long_turn)] == discounted


def test_a_multiplier_follows_later_list_prices_and_survives_an_export(gateway, tmp_path):
    gateway.price("openai/gpt-4o@2020-01-01", "--multiplier", "0.5")
    assert gateway.cost("openai/gpt-4o") == 0.175
    entry = {"litellm_provider": "openai", "input_cost_per_token": 5e-06, "output_cost_per_token": 2e-05}
    (tmp_path / "list.json").write_text(json.dumps({"gpt-4o": entry}))
    gateway.node.ctl("catalog", "import", str(tmp_path / "list.json"), "--wait", "all")
    assert gateway.cost("openai/gpt-4o") == 0.35

    gateway.price("openai/own@2020-01-01", "--input", "1", "--output", "0")
    (tmp_path / "policy.json").write_text(gateway.node.ctl("export").stdout)
    for name in ("openai/gpt-4o", "openai/own"):
        gateway.node.ctl("pricing", "delete", name)
    gateway.node.ctl("apply", "-f", str(tmp_path / "policy.json"), "--wait", "all")
    assert [gateway.cost(model) for model in ("openai/gpt-4o", "openai/own")] == [0.35, 0.1]

    percent = gateway.node.ctl("pricing", "set", "openai/", "--multiplier", "80", check=False)
    assert percent.returncode != 0 and "0.01 to 10" in percent.stderr


def test_an_omitted_output_rate_keeps_its_ratio_or_is_rejected(gateway):
    for name, spec in (("openai%2Fown", {"input_per_mtok": 1}), ("openai%2F", {"input_per_mtok": 1}), ("gpt-4o", {})):
        rejected = gateway.put(f"model-pricing/{name}", spec)
        assert (rejected.status, rejected.json()["error"]["param"]) == (400, "output_per_mtok")
    assert gateway.node.ctl("pricing", "set", "openai/own", "--input", "1", check=False).returncode != 0
    assert admin(gateway.node, "GET", "model-pricing")["model_pricing"] == []

    assert gateway.put("model-pricing/text-embedding-3-small", {"input_per_mtok": 0.01}).status == 201
    assert gateway.put("model-pricing/openai%2Fgpt-4o", {"input_per_mtok": 2}).status == 201
    assert gateway.cost("openai/gpt-4o") == 0.28


def test_gemini_s_flash_models_cost_their_scheduled_price(gateway):
    usage = {"usageMetadata": {"promptTokenCount": 100_000, "candidatesTokenCount": 10_000}}
    assert [gateway.cost(f"gemini/gemini-{v}-flash", usage) for v in ("3.6", "3.7", "3.8")] == [0.225] * 3


def test_a_region_in_the_response_or_the_url_costs_the_surcharge_of_the_model(gateway):
    def processed_in(geography):
        return {"usage": {"input_tokens": 100_000, "output_tokens": 10_000, "inference_geo": geography}}

    assert gateway.cost("anthropic/claude-opus-5", processed_in("global")) == 0.75
    assert gateway.cost("anthropic/claude-opus-5", processed_in("us")) == 0.825
    assert gateway.cost("vertex/claude-opus-5", processed_in("not_available")) == 0.825
    usage = {"usageMetadata": {"promptTokenCount": 100_000, "candidatesTokenCount": 10_000}}
    assert gateway.cost("vertex/gemini-3.8-flash", usage) == 0.2475
    assert gateway.cost("vertex/gemini-2.5-pro", usage) == 0.225
    assert gateway.reprice() == 0


def test_a_catalog_with_one_model_leaves_the_vendor_s_other_models_their_prices(gateway):
    own = {"id": "own", "prices": [{"input_per_mtok": 1, "output_per_mtok": 2}]}
    assert gateway.put("catalog/openai", {"models": [own, {"id": "gpt-4o-mini", "context_window": 9}]}).status == 201
    costs = [gateway.cost(f"openai/{model}") for model in ("own", "gpt-4o", "gpt-4o-mini")]
    assert costs == [0.12, 0.35, 0.021]
    (shown,) = json.loads(gateway.node.ctl("catalog", "show", "openai/gpt-4o-mini").stdout)["matches"]
    assert (shown["model"]["context_window"], shown["model"]["prices"][0]["input_per_mtok"]) == (9, 0.15)


def test_the_undo_of_a_backdated_price_restores_the_bill_and_reprices_no_other_model(gateway):
    wrong, other = gateway.send("openai/gpt-4o", PLAIN), gateway.send("openai/gpt-4o-mini", PLAIN)
    assert (gateway.logged(wrong), gateway.logged(other)) == (0.35, 0.021)
    gateway.let_seconds_pass(3)

    gateway.price("openai/gpt-4o@2020-01-01", "--input", "250", "--output", "1000")
    change = gateway.latest_change()
    assert (gateway.reprice(), gateway.logged(wrong)) == (1, 35)
    gateway.price("openai/gpt-4o-mini@2020-01-01", "--multiplier", "2")

    gateway.node.ctl("undo", change, "--wait", "all")
    until(lambda: admin(gateway.node, "GET", "usage/summary")["total"]["cost_nano_usd"] == 371_000_000, "the old bill")
    assert (gateway.logged(wrong), gateway.logged(other)) == (0.35, 0.021)


@pytest.mark.parametrize("flags", [("--multiplier", "0.8"), ("--input", "2", "--output", "8")])
def test_the_undo_of_a_price_leaves_the_requests_before_its_date_alone(gateway, flags):
    gateway.price("openai/gpt-4o", "--input", "1", "--output", "1")
    earlier = gateway.send("openai/gpt-4o", PLAIN)
    assert gateway.logged(earlier) == 0.11
    gateway.node.ctl("pricing", "delete", "openai/gpt-4o", "--wait", "all")
    gateway.let_seconds_pass(1)

    gateway.price("openai/", *flags)
    later = gateway.send("openai/gpt-4o", PLAIN)
    assert gateway.logged(later) == 0.28
    gateway.undo(gateway.latest_change(), later, 0.35)
    assert gateway.logged(earlier) == 0.11


def test_the_undo_of_a_price_takes_it_from_earlier_requests_that_were_given_it(gateway):
    earlier = gateway.send("openai/own", PLAIN)
    estimate = gateway.logged(earlier)
    gateway.let_seconds_pass(1)
    gateway.price("openai/own", "--input", "30", "--output", "60")
    change = gateway.latest_change()
    assert (gateway.reprice(), gateway.logged(earlier)) == (1, 3.6)
    gateway.undo(change, earlier, estimate)


def test_the_undo_of_a_catalog_reprices_only_the_requests_of_its_service(gateway):
    spec = {"type": "openai", "base_url": f"{gateway.url}/v1", "credentials": [{"id": "k", "api_key": "k"}]}
    assert gateway.put("providers/moved", spec).status == 201
    others = [gateway.send(model, PLAIN) for model in ("moved/gpt-4o", "openai/gpt-4o")]
    assert [gateway.logged(sent) for sent in others] == [0.35, 0.35]
    assert gateway.put("providers/moved", spec | {"self_hosted": True}).status == 200

    prices = [{"input_per_mtok": 1, "output_per_mtok": 2}]
    assert gateway.put("catalog/openai", {"models": [{"id": "gpt-4o", "prices": prices}]}).status == 201
    assert gateway.put("catalog/anthropic", {"models": [{"id": "claude-opus-5", "prices": prices}]}).status == 201
    sent = gateway.send("anthropic/claude-opus-5", {"usage": {"input_tokens": 100_000, "output_tokens": 10_000}})
    assert gateway.logged(sent) == 0.12
    gateway.undo(gateway.latest_change(), sent, 0.75)
    assert [gateway.logged(sent) for sent in others] == [0.35, 0.35]


def test_a_multiplier_scales_the_custom_price_of_the_same_name(gateway):
    gateway.price("openai/own@2020-01-01", "--input", "30", "--output", "60")
    for _ in range(2):  # Writing it again changes nothing.
        assert gateway.put("model-pricing/openai%2Fown@2021-01-01", {"multiplier": 0.8}).status in (200, 201)
    assert gateway.cost("openai/own") == 2.88
    for multiplier, usd in (("0.5", 1.8), ("1", 3.6)):
        gateway.price("openai/own", "--multiplier", multiplier)
        assert gateway.cost("openai/own") == usd

    # These two are usually written in the same second.
    gateway.put("model-pricing/openai%2Fother", {"input_per_mtok": 30, "output_per_mtok": 60})
    gateway.put("model-pricing/openai%2Fother", {"multiplier": 0.8})
    assert gateway.cost("openai/other") == 2.88


@pytest.mark.parametrize("gateway", [{"openrouter": "/v1", "openai": "/v1"}], indirect=True, ids=["two providers"])
def test_a_cost_of_0_from_openrouter_is_free_also_after_repricing(gateway):
    free = {"usage": PLAIN["usage"] | {"cost": 0}}
    byok = {"usage": free["usage"] | {"is_byok": True, "cost_details": {"upstream_inference_cost": 0.6}}}
    model = "openrouter/acme/new-coder:free"
    assert (gateway.cost(model, free), gateway.cost(model, byok)) == (0, 0.6)
    rows = admin(gateway.node, "GET", "usage/log?provider=openrouter")["entries"]
    assert [row["cost_source"] for row in rows] == ["provider", "provider"]
    assert gateway.cost(model, PLAIN) > 0
    assert gateway.cost("openai/gpt-4o", free) == 0.35
    assert gateway.reprice() == 0


def test_the_requests_of_a_deleted_provider_keep_their_cost(gateway):
    spec = {"type": "openai", "base_url": f"{gateway.url}/v1", "credentials": [{"id": "k", "api_key": "k"}]}
    assert gateway.put("providers/former", spec).status == 201
    sent = gateway.send("former/gpt-4o", PLAIN)
    assert gateway.logged(sent) == 0.35
    gateway.node.ctl("providers", "delete", "former", "--wait", "all")
    assert (gateway.reprice(), gateway.logged(sent)) == (0, 0.35)


@pytest.mark.parametrize("gateway", [{}], indirect=True, ids=["without providers"])
def test_an_import_from_a_proxy_stores_only_the_operator_s_prices_and_discounts(gateway):
    def deployment(model, **info):
        params = {"model": f"openai/{model}", "api_base": f"{gateway.url}/v1"}
        return {"model_name": f"my-{model}", "litellm_params": params, "model_info": {"pricing_overrides": []} | info}

    of_list = {"input_cost_per_token": 5e-06, "output_cost_per_token": 0, "output_cost_per_image_token": 4e-05}
    own = {"input_cost_per_token": 1e-06, "output_cost_per_token": 1e-05, "pricing_overrides": ["input_cost_per_token"]}
    deployments = [deployment("gpt-image-1", mode="image_generation", **of_list), deployment("gpt-4o", **own)]
    with serving(LiteLlmProxy(deployments=deployments, discounts={"openai": 0.1})) as proxy:
        command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{gateway.node.socket}", "import", "litellm"]
        command += ["--from", proxy.url, "--apply", "--wait", "all"]
        variables = {"LITELLM_MASTER_KEY": MASTER_KEY}
        report = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=60).stderr
        variables |= dict.fromkeys(re.findall(r"does not reveal: set (\w+)", report), "k")
        done = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr

    stored = admin(gateway.node, "GET", "model-pricing")["model_pricing"]
    assert sorted(price["selector"].split("/")[1] for price in stored) == ["", "gpt-4o"]
    image = {"data": [{"b64_json": ""}], "usage": {"input_tokens": 10, "output_tokens": 5250}}
    assert gateway.cost("my-gpt-image-1", image, "/v1/images/generations") == pytest.approx(0.9 * 0.21005)
    assert gateway.cost("my-gpt-4o") == pytest.approx(0.9 * 0.2)
