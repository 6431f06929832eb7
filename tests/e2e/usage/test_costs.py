"""The cost of real model names, tiers and units at each type of provider, and alias targets on real processes."""

import json
import re
import subprocess
from pathlib import Path

import pytest
from support.node import BIN, Node, request, until
from support.upstream import Mock

ROOT = Path(__file__).resolve().parents[3]
IN, OUT = 100_000, 10_000
CHAT = {"choices": [], "usage": {"prompt_tokens": IN, "completion_tokens": OUT}}
RESPONSE = {"object": "response", "output": [], "usage": {"input_tokens": IN, "output_tokens": OUT}}
MESSAGE = {"type": "message", "content": [], "usage": {"input_tokens": IN, "output_tokens": OUT}}
GEMINI = {"candidates": [], "usageMetadata": {"promptTokenCount": IN, "candidatesTokenCount": OUT}}
CONVERSE = {"stopReason": "end_turn", "usage": {"inputTokens": IN, "outputTokens": OUT}}
PROVIDERS = {
    "openai": 'base_url = "URL/v1"',
    "anthropic": 'base_url = "URL"',
    "gemini": 'base_url = "URL"',
    "azure": 'base_url = "URL"',
    "openrouter": 'base_url = "URL/v1"',
    "bedrock": 'base_url = "URL"\nregion = "us-east-1"',
    "vertex": 'base_url = "URL/v1/projects/p/locations/global"',
    "cerebras": 'base_url = "URL/v1"',
}


class Rig:
    """One node, whose providers all lead to one server. `respond` maps a request's head and body to (status, JSON)."""

    def __init__(self):
        self.respond = None
        self.upstream = Mock(self.serve)
        self.url = f"http://127.0.0.1:{self.upstream.port}"
        self.node = Node(
            "".join(f'[providers.{n}]\napi_key = "k"\n{t.replace("URL", self.url)}\n' for n, t in PROVIDERS.items())
        )

    def serve(self, connection, call):
        if call.method == "GET":
            connection.answer("{}", 404)
            return
        status, response = self.respond(call.head, call.json())
        connection.answer(json.dumps(response, separators=(",", ":")), status)

    def post(self, path, body):
        return request(self.node.proxy, "POST", path, body, {"authorization": f"Bearer {self.key}"})

    def apply(self, kind, name, spec):
        path = Path(self.node.dir, "document.json")
        path.write_text(json.dumps({"kind": kind, "name": name, "spec": spec}), "utf-8")
        return self.node.ctl("apply", "-f", str(path), "--wait", "all", "--wait-timeout-ms", "25000", check=False)

    def row(self, response):
        def find():
            admin = {"authorization": f"Bearer {self.node.token}"}
            entries = request(self.node.rest, "GET", "/admin/api/v1/usage/log", None, admin).json()["entries"]
            return next((e for e in entries if e["request_id"] == response.headers["x-request-id"]), None)

        assert response.status == 200, response.body
        return until(find, "the request is in the usage log")

    def send(self, path, body, response):
        self.respond = lambda head, body: (200, response)
        return self.post(path, body)


@pytest.fixture(scope="module")
def rig():
    made = Rig()
    try:
        made.key = made.node.start().create_key()[1]
        yield made
    finally:
        made.node.stop()
        made.upstream.stop()


def chat(model):
    return "/v1/chat/completions", {"model": model, "messages": [{"role": "user", "content": "hi"}]}


def messages(model):
    return "/v1/messages", {"model": model, "max_tokens": 9, "messages": [{"role": "user", "content": "hi"}]}


def gemini(model):
    return f"/v1beta/models/{model}:generateContent", {"contents": [{"parts": [{"text": "hi"}]}]}


def grounded(model):
    path, body = gemini(model)
    return path, body | {"tools": [{"googleSearch": {}}]}


def converse(model):
    path = f"/model/{model.replace('/', '%2F').replace(':', '%3A')}/converse"
    return path, {"messages": [{"role": "user", "content": [{"text": "hi"}]}]}


def more(response, member, **fields):
    return response | {member: response[member] | fields}


ARN = "arn:aws:bedrock:us-east-1:123456789012:inference-profile/us.anthropic.claude-sonnet-4-6"
IMAGE = {"candidatesTokenCount": 1120, "candidatesTokensDetails": [{"modality": "IMAGE", "tokenCount": 1120}]}
GROUNDED = GEMINI | {"candidates": [{"groundingMetadata": {"webSearchQueries": ["a", "b"]}}]}
HOUR = {"cacheWriteInputTokens": 10_000, "cacheDetails": [{"ttl": "1h", "inputTokens": 10_000}]}
BYOK = {"cost": 0.03, "is_byok": True, "cost_details": {"upstream_inference_cost": 0.60}}
SEARCH = {"model": "openai/gpt-6.1-sol", "input": "hi", "tools": [{"type": "web_search"}]}
SEARCHED = RESPONSE | {"output": [{"type": "web_search_call"}] * 3}
TWO_SEARCHES = more(MESSAGE, "usage", server_tool_use={"web_search_requests": 2})
# The request, the provider's response, and dollars.
COSTS = [
    (converse("bedrock/us.anthropic.claude-sonnet-4-6"), CONVERSE, 0.495),
    (converse(f"bedrock/{ARN}"), CONVERSE, 0.495),
    (messages("vertex/claude-sonnet-4-5@20250929"), MESSAGE, 0.45),
    (messages("vertex/claude-3-5-haiku@20241022"), MESSAGE, 0.15),
    (converse("bedrock/us.anthropic.claude-sonnet-4-6"), more(CONVERSE, "usage", **HOUR), 0.561),
    (chat("openai/gpt-4o"), more(CHAT, "usage", completion_tokens_details={"reasoning_tokens": 2 * OUT}), 0.55),
    (chat("openai/ft:gpt-4o-2024-08-06:acme::abc123"), CHAT, 0.525),
    (messages("anthropic/claude-opus-5"), more(MESSAGE, "usage", service_tier="standard", speed="standard"), 0.75),
    (messages("anthropic/claude-opus-5"), more(MESSAGE, "usage", service_tier="standard", speed="fast"), 1.5),
    (chat("openai/gpt-6.1-sol"), CHAT, 0.3),
    (chat("openai/gpt-6.1-sol"), CHAT | {"service_tier": "ultrafast"}, 1.8),
    (converse("bedrock/amazon.nova-pro-v1:0"), CONVERSE | {"serviceTier": {"type": "priority"}}, 0.196),
    (gemini("vertex/gemini-2.5-pro"), more(GEMINI, "usageMetadata", trafficType="ON_DEMAND"), 0.225),
    (gemini("vertex/gemini-2.5-pro"), more(GEMINI, "usageMetadata", trafficType="ON_DEMAND_PRIORITY"), 0.405),
    (chat("openrouter/openai/gpt-4o"), more(CHAT, "usage", **BYOK), 0.63),
    (gemini("gemini/gemini-3-pro-image"), {"candidates": [], "usageMetadata": IMAGE}, 0.1344),
    (messages("anthropic/claude-sonnet-4-5"), TWO_SEARCHES, 0.47),
    (grounded("gemini/gemini-2.5-flash"), GROUNDED, 0.09),
    (grounded("gemini/gemini-3.8-flash"), GROUNDED, 0.253),
    (("/v1/responses", SEARCH), SEARCHED, 0.33),
    (("/v1/audio/speech", {"model": "openai/tts-1", "input": "é" * 1000, "voice": "alloy"}), "mp3", 0.015),
    (("/v1/images/generations", {"model": "openai/drawer", "prompt": "x"}), {"data": [{"url": "u"}] * 2}, 0.08),
    (chat("azure/prod-eu"), CHAT, 0.35),
]


def test_each_request_costs_what_its_provider_bills(rig):
    assert rig.apply("Model", "azure/prod-eu", {"base_model": "gpt-4o"}).returncode == 0
    assert rig.apply("Pricing", "openai/drawer@2020-01-01", {"per_image": 0.04}).returncode == 0
    sent = [(body.get("model", path), rig.send(path, body, response), usd) for (path, body), response, usd in COSTS]
    for name, response, usd in sent:
        row = rig.row(response)
        assert (name, row["cost_nano_usd"], row["partly_priced"]) == (name, round(usd * 1e9), False)


def test_a_tier_or_a_search_without_a_price_is_partly_priced(rig):
    search = rig.send("/v1/responses", SEARCH | {"model": "openai/gpt-4o"}, SEARCHED)
    tier = rig.send(*chat("openai/gpt-4o"), CHAT | {"service_tier": "ultrafast"})
    for response, cost in ((search, 380_000_000), (tier, 350_000_000)):  # Each search gets an estimate.
        assert (rig.row(response)["cost_nano_usd"], rig.row(response)["partly_priced"]) == (cost, True)
    assert rig.row(search)["web_searches"] == 3
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{rig.node.socket}", "usage", "log"]
    assert "0.35 (partly priced)" in subprocess.run(command, capture_output=True, text=True, check=True).stdout


def test_every_model_name_in_the_manual_has_a_price(rig):
    family = r"(?:gpt|claude|gemini|o[134]|text-embedding|command|llama|mistral|deepseek|grok|nova|titan|tts|whisper)"
    name = re.compile(rf"(?<![\w.:-])((?:arn:\S+?/|ft:)?(?:[a-z]+\.)*{family}-[\w.:@-]*\d[\w:@-]*(?:\.\d[\w:@-]*)*)")
    names = set()
    for page in [ROOT / "README.md", *ROOT.glob("docs/**/*.md"), *ROOT.glob("deploy/**/*.md")]:
        # In "gpt-4o@2026-08-01" the date belongs to a Pricing.
        names |= {re.sub(r"@\d{4}-.*|:$", "", found) for found in name.findall(page.read_text("utf-8"))}
    assert "gpt-4o" in names
    # The pattern finds each form of a name, and each form has a price, whether or not a page shows it.
    profile = "us.anthropic.claude-sonnet-4-6"
    arn = f"arn:aws:bedrock:us-east-1:123456789012:inference-profile/{profile}"
    forms = [profile, arn, "claude-sonnet-4-5@20250929", "ft:gpt-4o-2024-08-06:acme::abc123"]
    assert name.findall(" ".join(forms)) == forms
    examples_of_estimates = ("claude-opus-5-9", "us.anthropic.claude-opus-5-9-v1:0")
    names.update(forms, examples_of_estimates)
    sent = {}
    for model in names:
        if "anthropic." in model or "amazon." in model:
            sent[model] = rig.send(*converse(f"bedrock/{model}"), CONVERSE)
        elif model.startswith("claude"):
            sent[model] = rig.send(*messages(f"{'vertex' if '@' in model else 'anthropic'}/{model}"), MESSAGE)
        elif model.startswith("gemini"):
            sent[model] = rig.send(*gemini(f"gemini/{model}"), GEMINI)
        else:
            rig.respond = lambda head, body: (200, RESPONSE if "/responses " in head else CHAT)
            sent[model] = rig.post(*chat(f"openai/{model}"))
    sources = {model: rig.row(response)["cost_source"] for model, response in sent.items()}
    assert sources == dict.fromkeys(names, "catalog") | dict.fromkeys(examples_of_estimates, "estimate")


def test_a_key_without_credit_is_avoided_and_reported(rig):
    credentials = [{"id": "empty", "api_key": "no-credit"}, {"id": "full", "api_key": "good"}]
    admin = {"authorization": f"Bearer {rig.node.token}"}
    provider = {"type": "anthropic", "base_url": rig.url, "models": ["m"], "credentials": credentials}
    assert request(rig.node.rest, "PUT", "/admin/api/v1/providers/two", provider, admin).status in (200, 201)
    until(lambda: any(m.get("owned_by") == "two" for m in rig.node.models(rig.key).json()["data"]), "the provider")
    message = "Your credit balance is too low to access the Anthropic API."
    rejected = []

    def respond(head, body):
        if "no-credit" not in head:
            return 200, MESSAGE
        rejected.append(body)
        return 400, {"type": "error", "error": {"type": "invalid_request_error", "message": message}}

    rig.respond = respond
    assert [rig.post(*messages("two/m")).status for _ in range(30)] == [200] * 30
    assert 1 <= len(rejected) < 10  # once for each event loop that has not seen the cooldown

    def events():
        raised = json.loads(rig.node.ctl("events", "tail").stdout)["events"]
        return [e["message"] for e in raised if e["type"] == "credential_refused"]

    (text,) = until(events, "the event")
    assert "credential empty of provider two" in text


@pytest.mark.parametrize("status", (401, 403))
def test_one_working_key_among_many_serves_every_request(rig, status):
    credentials = [{"id": f"k{i}", "api_key": "revoked" if i else "good"} for i in range(12)]
    provider = {"type": "openai", "base_url": f"{rig.url}/v1", "models": ["m"], "credentials": credentials}
    assert rig.apply("Provider", f"many-{status}", provider).returncode == 0
    rig.respond = lambda head, body: (status, {"error": {"message": "No."}}) if "revoked" in head else (200, CHAT)
    assert [rig.post(*chat(f"many-{status}/m")).status for _ in range(10)] == [200] * 10


def test_an_alias_places_cache_marks_for_every_client(rig):
    claude = "anthropic/claude-sonnet-4-5"
    rig.node.ctl("aliases", "set", "marked", "--models", claude, "--auto-cache", "true", "--wait", "local")
    for route in (chat, messages, gemini, converse):
        for model in ("marked", claude):
            assert rig.send(*route(model), MESSAGE).status == 200
            assert ("cache_control" in json.dumps(rig.upstream.calls[-1].json())) == (model == "marked")


def test_the_catalog_limits_a_model_that_is_not_listed(rig):
    path, body = messages("bedrock/us.amazon.nova-pro-v1:0")
    rig.send(path, body | {"max_tokens": 32000}, CONVERSE)
    assert rig.upstream.calls[-1].json()["inferenceConfig"] == {"maxTokens": 10000}


def test_base_model_decides_the_form_of_embeddings_on_bedrock(rig):
    assert rig.apply("Model", "bedrock/profile", {"base_model": "cohere.embed-v4:0"}).returncode == 0
    rig.send("/v1/embeddings", {"model": "bedrock/profile", "input": ["a", "b"]}, {"embeddings": [[1], [2]]})
    assert rig.upstream.calls[-1].json()["texts"] == ["a", "b"]


@pytest.mark.parametrize(
    ("route", "status", "error", "words"),
    [
        (chat("openai/m"), 413, {"code": "tokens_limit_reached", "message": "Too large."}, "context_length_exceeded"),
        (messages("openai/m"), 413, {"code": "tokens_limit_reached", "message": "Too large."}, "prompt is too long"),
        (messages("anthropic/m"), 400, {"message": "It exceeds the available context size."}, "prompt is too long"),
    ],
)
def test_a_compatible_servers_context_overflow_gets_the_words_of_the_client(rig, route, status, error, words):
    rig.respond = lambda head, body: (status, {"error": error})
    assert words in rig.post(*route).body.decode()


def test_an_alias_has_defaults_and_a_fallback_for_long_prompts(rig):
    target = {"model": "cerebras/small", "reasoning_effort": "low", "max_tokens": 77, "extra_body": {"a": {"b": [1]}}}
    spec = {"targets": [target], "context_window_fallbacks": ["openai/large"]}
    assert rig.apply("Alias", "fits", spec).returncode == 0
    stored = json.loads(rig.node.ctl("aliases", "get", "fits").stdout)
    assert stored["targets"][0]["extra_body"] == {"a": {"b": [1]}}
    assert stored["context_window_fallbacks"] == ["openai/large"]
    too_long = 400, {"message": "Please reduce the length.", "code": "context_length_exceeded"}
    rig.respond = lambda head, body: too_long if body["model"] == "small" else (200, CHAT)
    assert "cerebras (context window exceeded)" in rig.row(rig.post(*chat("fits")))["error"]
    assert rig.upstream.calls[-2].json() == chat("small")[1] | {
        "reasoning_effort": "low",
        "max_tokens": 77,
        "a": {"b": [1]},
    }
    assert rig.upstream.calls[-1].json() == chat("large")[1]


@pytest.mark.parametrize(
    ("target", "message"),
    [
        ({"reasoning_effort": "hard"}, 'targets[0].reasoning_effort: "hard" is unknown; allowed are none, minimal'),
        ({"max_tokens": -1}, "targets[0].max_tokens: -1"),
        ({"timeout_ms": -1}, "targets[0].timeout_ms: -1"),
        ({"extra_body": [1]}, "extra_body"),
        ({"extra_body": {"stream": True}}, "targets[0].extra_body.stream: is not allowed"),
        ({"extra_body": {"a": "x" * 9000}}, "at most 8192 are allowed"),
    ],
)
def test_a_mistake_in_a_target_is_named(rig, target, message):
    result = rig.apply("Alias", "bad", {"targets": [{"model": "openai/gpt-4o"} | target]})
    assert result.returncode != 0
    assert message in result.stderr
