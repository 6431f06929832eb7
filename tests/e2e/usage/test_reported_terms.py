"""A request is priced by what its response reports: the service tier, and the model behind an Azure deployment."""

import base64
import json

import pytest
from support import converse, polyglot, wire
from support.billed_cluster import admin, set_budget, spent
from support.node import until
from support.scripted_vendors import cut, event, response, scripted_vendors

SAID = polyglot.Said("", "Hi", [])  # Every response reports 7 input and 5 output tokens.
NOVA, CLAUDE = "amazon.nova-pro-v1:0", "us.anthropic.claude-sonnet-4-5-20250929-v1:0"
FRAMES = wire.type_of("converse")
STANDARD, PRIORITY, FLEX = 12_000, 24_000, 6_000  # nano-USD
TIERS = [
    {"service_tier": "priority", "input_per_mtok": 2, "output_per_mtok": 2},
    {"service_tier": "flex", "input_per_mtok": 0.5, "output_per_mtok": 0.5},
]
GPT_4O, GPT_4O_MINI = 7 * 2500 + 5 * 10_000, 7 * 150 + 5 * 600


def set_price(vendors, selector, **more):
    price = {"selector": selector, "input_per_mtok": 1, "output_per_mtok": 1, **more}
    admin(vendors.node, "POST", "model-pricing?wait=all", price)


@pytest.fixture(scope="module")
def running():
    with scripted_vendors() as vendors:
        for kind in ("bedrock", "gemini"):
            vendors.add(kind, kind)
            set_price(vendors, f"{kind}/", tiers=TIERS)
        vendors.add("azure", "azure", models=["prod", "fixed", "based", "later", "gpt-4o-mini"])
        vendors.add("unlisted", "azure")
        yield vendors


@pytest.fixture
def vendors(running):
    running.begin()
    return running


def costs(vendors, count):
    return [(int(row.get("cost_nano_usd", 0)), row.get("partly_priced", False)) for row in vendors.rows(count)]


def bedrock(lines="", **members):
    """InvokeModel reports its terms in headers, and Converse in its body."""

    def respond(received):
        if received.path.endswith("/converse"):
            return response(200, cut(json.dumps(polyglot.converse_whole(SAID) | members).encode(), 9))
        if received.path.endswith("/converse-stream"):
            usage = polyglot.converse_whole(SAID)["usage"]
            last = converse.frame("metadata", {"usage": usage, "metrics": {"latencyMs": 1}, **members})
            return response(200, [*wire.events_of("converse", "Hi")[:-1], last], FRAMES)
        if received.path.endswith("/invoke"):
            body = polyglot.messages_whole(SAID)
            return wire.whole(body | {"usage": body["usage"] | {"service_tier": "standard"}}, more=lines)
        chunks = [{"bytes": base64.b64encode(text.encode()).decode()} for text in polyglot.messages_events(SAID)]
        return response(200, [converse.frame("chunk", chunk) for chunk in chunks], FRAMES, lines)

    return respond


def send_on_every_route(vendors, provider):
    requests = [
        wire.request_of(protocol, f"{provider}/{CLAUDE}", streamed=streamed)
        for protocol in ("messages", "converse", "chat")
        for streamed in (False, True)
    ]
    for operation in ("invoke", "invoke-with-response-stream", "converse", "converse-stream"):
        requests.append((f"/p/{provider}/model/{CLAUDE}/{operation}", {"messages": []}))
    for path, body in requests:
        assert vendors.send(path, body).status == 200, path
    return len(requests)


@pytest.mark.parametrize(
    ("tier", "cost"), [("priority", PRIORITY), ("flex", FLEX), ("default", STANDARD), ("reserved", STANDARD)]
)
def test_bedrocks_tier_is_billed_on_every_route(vendors, tier, cost):
    vendors.script = bedrock(f"X-Amzn-Bedrock-Service-Tier: {tier}\r\n", serviceTier={"type": tier})
    count = send_on_every_route(vendors, "bedrock")
    assert costs(vendors, count) == [(cost, False)] * count


def test_bedrocks_optimized_latency_is_partly_priced(vendors):
    lines = "X-Amzn-Bedrock-PerformanceConfig-Latency: optimized\r\n"
    vendors.script = bedrock(lines, performanceConfig={"latency": "optimized"})
    count = send_on_every_route(vendors, "bedrock")
    assert costs(vendors, count) == [(STANDARD, True)] * count


def test_a_tier_is_partly_priced_even_if_no_price_has_tiers():
    with scripted_vendors() as vendors:
        vendors.add("own", "bedrock", models=["custom"])
        set_price(vendors, "own/custom")
        vendors.begin()
        vendors.script = bedrock(serviceTier={"type": "priority"})
        vendors.send(*wire.request_of("converse", "own/custom", streamed=False))
        assert costs(vendors, 1) == [(STANDARD, True)]


@pytest.mark.parametrize(
    ("lines", "usage"),
    [
        ("x-gemini-service-tier: priority\r\n", {}),
        ("", {"serviceTier": "priority"}),
        ("", {"trafficType": "ON_DEMAND_PRIORITY"}),
    ],
)
def test_googles_tier_is_billed(vendors, lines, usage):
    chunk = polyglot.gemini_chunk(polyglot.gemini_parts(SAID), True)
    chunk["usageMetadata"] |= usage
    vendors.script = lambda got: (
        response(200, [event(chunk)], wire.EVENT_STREAM, lines)
        if "stream" in got.path
        else wire.whole(chunk, 200, lines)
    )
    for protocol in ("gemini", "chat"):
        for streamed in (False, True):
            vendors.send(*wire.request_of(protocol, "gemini/gemini-2.5-flash", streamed=streamed))
    assert costs(vendors, 4) == [(PRIORITY, False)] * 4


def test_a_tier_that_only_the_first_event_names_is_billed(vendors):
    created = {"id": "i1", "status": "in_progress", "service_tier": "priority"}
    completed = {"id": "i1", "status": "completed", "usage": {"total_input_tokens": 7, "total_output_tokens": 5}}
    events = {"interaction.created": created, "interaction.completed": completed}
    vendors.always(wire.stream(event({"event_type": name, "interaction": one}, name) for name, one in events.items()))
    vendors.send("/v1beta/interactions", {"model": "gemini/gemini-2.5-flash", "input": "hi", "stream": True})
    assert costs(vendors, 1) == [(PRIORITY, False)]


def azure(model):
    """As Azure does, it writes the model after the choices, and in the Responses API only into a header."""

    def respond(received):
        request = json.loads(received.body)
        if "/responses" in received.path:
            lines = f"x-ms-served-model: {model}\r\n"
            if request.get("stream"):
                return response(200, wire.events_of("responses", "Hi"), wire.EVENT_STREAM, lines)
            return wire.whole(polyglot.responses_whole(SAID) | {"model": request["model"]}, more=lines)
        if not request.get("stream"):
            body = polyglot.chat_whole(polyglot.Said("", "Hi " * 9000, [])) | {"model": model}
            return response(200, cut(json.dumps(body, sort_keys=True).encode(), 1000))
        chunks = [json.loads(text) | {"model": model} for text in polyglot.chat_events(SAID) if text != "[DONE]"]
        filtered = {"choices": [], "id": "", "model": "", "prompt_filter_results": []}
        return wire.stream([*map(event, [filtered, *chunks]), b"data: [DONE]\n\n"])

    return respond


def unpriced_events(vendors, model):
    events = admin(vendors.node, "GET", "events")["events"]
    return [one["message"] for one in events if one["type"] == "model_without_price" and model in one["message"]]


@pytest.mark.parametrize("deployment", ["azure/prod", "unlisted/prod"])
def test_a_deployment_is_priced_by_the_model_that_its_response_names(vendors, deployment):
    vendors.script = azure("gpt-4o-2024-08-06")
    set_budget(vendors.node, vendors.user_path)
    for protocol in ("chat", "responses", "messages"):
        for streamed in (False, True):
            assert vendors.send(*wire.request_of(protocol, deployment, streamed=streamed)).status == 200
    provider = deployment.partition("/")[0]
    vendors.send(f"/p/{provider}/openai/deployments/prod/chat/completions", {"messages": []})

    def priced():
        return [(row["model"], row.get("cost_source"), int(row.get("cost_nano_usd", 0))) for row in vendors.rows(7)]

    assert priced() == [("prod", "catalog", GPT_4O)] * 7
    total = admin(vendors.node, "GET", f"usage/summary?user_path={vendors.user_path}")["total"]
    assert (int(total["cost_nano_usd"]), int(total.get("unpriced", 0))) == (7 * GPT_4O, 0)
    until(lambda: spent(vendors.node, vendors.user_path) == 7 * 68, "the budget has each cost, rounded up")
    assert not unpriced_events(vendors, "model prod ")

    vendors.node.ctl("usage", "reprice", "--since", "1h")
    assert priced() == [("prod", "catalog", GPT_4O)] * 7


def test_a_stored_price_a_base_model_and_a_known_name_take_precedence(vendors):
    vendors.script = azure("gpt-4o-2024-08-06")
    set_price(vendors, "azure/fixed")
    admin(vendors.node, "PUT", "models/azure/based?wait=all", {"base_model": "gpt-4o-mini"})
    for name in ("fixed", "based", "gpt-4o-mini"):
        vendors.send(*wire.request_of("chat", f"azure/{name}"))
    assert costs(vendors, 3) == [(STANDARD, False), (GPT_4O_MINI, False), (GPT_4O_MINI, False)]


def test_a_deployment_of_a_new_model_or_of_an_unknown_one_gets_an_estimate(vendors):
    for deployment, model in (("new", "gpt-9"), ("odd", "something-else")):
        vendors.script = azure(model)
        vendors.send(*wire.request_of("chat", f"unlisted/{deployment}"))
    assert [row.get("cost_source", "") for row in vendors.rows(2)] == ["estimate", "estimate"]
    until(lambda: unpriced_events(vendors, "model odd "), "the event")
    estimates = until(lambda: unpriced_events(vendors, "model new "), "the event of the estimate")
    assert "are estimated at that of gpt-" in estimates[0]


def test_reject_unpriced_needs_the_price_of_a_deployment_in_advance(vendors):
    vendors.script = azure("gpt-4o-2024-08-06")
    budget = {"scope": f"path:{vendors.user_path}", "period": "month", "limit_usd": 1, "reject_unpriced": True}
    admin(vendors.node, "POST", "budgets?wait=all", budget)
    assert vendors.send(*wire.request_of("chat", "azure/later")).json()["error"]["code"] == "model_not_priced"
    admin(vendors.node, "PUT", "models/azure/later?wait=all", {"base_model": "gpt-4o"})
    assert vendors.send(*wire.request_of("chat", "azure/later")).status == 200
