"""A call that the vendor bills has its cost or an estimate, also where Aurora only relays it."""

import json

import openai
import pytest
from support import polyglot
from support.any_vendor import SAID, VENDORS, gateway, send_text
from support.billed_cluster import admin
from support.node import until

TOKENS = {"total_input_tokens": 200_000, "total_output_tokens": 20_000, "total_tokens": 220_000}
CACHE = {"model": "gemini-2.5-flash", "contents": [{"role": "user", "parts": [{"text": "a book"}]}], "ttl": "9000s"}
STRICT = ("--usd", "9", "--reject-unpriced", "true")


@pytest.fixture(scope="module")
def rig():
    with gateway() as running:
        yield running


def sdk(team):
    return openai.OpenAI(base_url=f"{team.node.url}/v1", api_key=team.key, max_retries=0)


def estimated(team, requests):
    team.rows(requests)
    until(lambda: int(team.total()["requests"]) == requests, "the report has all requests")
    assert int(team.total()["unpriced"]) == 0
    return int(team.total()["estimated"])


def spend_budget(rig, team):
    rig.vendor.fixed["/chat/completions"] = polyglot.chat_whole(SAID) | {"usage": {"prompt_tokens": 10**6}}
    chat = {"model": "gpt-4o", "messages": [{"role": "user", "content": "hello"}]}
    until(lambda: team.call("POST", "/v1/chat/completions", chat).status == 429, "the budget is spent")


@pytest.mark.parametrize("prefix", ["", "/p/gemini"])
@pytest.mark.parametrize("agent", ["antigravity-preview-09-2026", "an-agent-of-the-team"])
def test_the_runs_of_an_agent_spend_a_budget(rig, prefix, agent):
    team = rig.team("--usd", "1")
    rig.vendor.fixed["/interactions"] = {"id": "v1_1", "agent": agent, "status": "completed", "usage": TOKENS}
    run = {"agent": agent, "input": "work"}
    statuses = [team.call("POST", f"{prefix}/v1beta/interactions", run).status for _ in range(20)]
    assert statuses == [200] * 2 + [429] * 18

    def served():
        return [(row["cost_source"], int(row["cost_nano_usd"])) for row in team.rows(20) if row["status"] == 200]

    assert served() == [("estimate", 640_000_000)] * 2
    rig.node.ctl("usage", "reprice", "--since", "1h")
    assert served() == [("estimate", 640_000_000)] * 2


@pytest.mark.parametrize("form", ["text", "srt", "vtt"])
def test_a_transcript_without_usage_gets_an_estimate(rig, form):
    rig.vendor.fixed["/audio/transcriptions"] = lambda connection: send_text(connection, "hello")
    team = rig.team()
    sdk(team).audio.transcriptions.create(model="whisper-1", file=("a.mp3", b"sound"), response_format=form)
    assert estimated(team, 1) == 1
    assert int(team.rows(1)[0]["cost_nano_usd"]) > 0

    with pytest.raises(openai.PermissionDeniedError, match=r"pricing set openai/api:audio\.transcriptions"):
        sdk(rig.team(*STRICT)).audio.transcriptions.create(model="whisper-1", file=b"sound", response_format=form)


def test_a_transcript_with_its_duration_has_its_cost(rig):
    rig.vendor.fixed["/audio/transcriptions"] = {"text": "hello", "usage": {"type": "duration", "seconds": 60}}
    team = rig.team(*STRICT)
    sdk(team).audio.transcriptions.create(model="whisper-1", file=("a.mp3", b"sound"))
    assert estimated(team, 1) == 0
    assert int(team.rows(1)[0]["cost_nano_usd"]) == 6_000_000


SONG = {"candidates": [{"finishReason": "STOP"}], "usageMetadata": {"promptTokenCount": 9}}
PROMPT = {"contents": [{"parts": [{"text": "a song"}]}]}
WITHOUT_COST = {
    "speech": ("/v1/audio/speech", {"model": "gpt-4o-mini-tts", "input": "hello"}, {}),
    "chat": ("/v1/chat/completions", {"model": "gpt-4o", "messages": []}, {"choices": [{"finish_reason": "stop"}]}),
    "video": ("/v1/videos", {"model": "sora-next"}, None),
    "vector store": ("/v1/vector_stores", {}, None),
    "agent session": ("/v1/agents/sessions", {"agent": {"model": "gpt-4o"}}, None),
    "fine-tuning": ("/v1/fine_tuning/jobs", {"model": "gpt-4o"}, {"object": "a job without an id"}),
    "trigger": ("/v1beta/triggers", {}, None),
    "song": ("/v1beta/models/lyria-3.5:generateContent", PROMPT, SONG),
    "embedding": ("/v1beta/models/gemini-embedding-001:embedContent", {"content": {}}, {"embedding": {}}),
    "Veo": ("/p/gemini/v1beta/models/veo-next:predictLongRunning", {}, {"name": "operations/o1"}),
    "Nova Canvas": ("/p/bedrock/model/amazon.nova-canvas-v1:0/invoke", {}, {"images": ["AAAA"]}),
    "Nova Reel": ("/p/bedrock/async-invoke", {"modelId": "amazon.nova-reel-v1:0"}, None),
}


@pytest.mark.parametrize("case", WITHOUT_COST)
def test_a_call_whose_cost_is_unknown_is_never_free(rig, case):
    path, body, response = WITHOUT_COST[case]
    if response is not None:
        rig.vendor.fixed["/" + path.split("/", 4 if "/p/gemini" in path else 3 if "/p/" in path else 2)[-1]] = response
    team = rig.team()
    assert team.call("POST", path, body).status == 200
    assert estimated(team, 1) == 1
    assert int(team.rows(1)[0]["cost_nano_usd"]) > 0


def test_calls_that_the_vendor_does_not_bill_get_no_estimate(rig):
    team = rig.team(*STRICT)
    rig.vendor.fixed |= {"/moderations": {"results": []}, "/messages/count_tokens": {"input_tokens": 1}}
    agent = team.call("POST", "/v1/agents", {"model": "gpt-4o"}).json()["id"]
    for method, path, body in (
        ("POST", f"/v1/agents/{agent}", {}),
        ("GET", "/p/gemini/v1beta/triggers", None),
        ("POST", "/v1/moderations", {"model": "omni-moderation-latest", "input": "hello"}),
        ("POST", "/p/anthropic/v1/messages/count_tokens", {"model": "claude-sonnet-4-6"}),
    ):
        assert team.call(method, path, body).status == 200
    assert estimated(team, 5) == 0


def test_a_failed_call_gets_no_estimate(rig):
    team = rig.team()
    assert team.call("POST", "/p/openai/v1/nothing", {}).status == 404
    assert estimated(team, 1) == 0
    assert not rig.events("api:nothing")


@pytest.mark.parametrize("tool", ["image_generation", "code_interpreter", "file_search"])
def test_a_tool_that_the_provider_bills_beside_the_tokens_gets_an_estimate_once_it_has_run(rig, tool):
    team = rig.team()
    response = polyglot.responses_whole(SAID)
    for output in (response["output"], [{"type": f"{tool}_call", "id": "c1"}]):
        rig.vendor.fixed["/responses"] = response | {"output": output}
        sdk(team).responses.create(model="gpt-4o", input="hello", tools=[{"type": tool}])
    assert estimated(team, 2) == 1
    assert [(int(row["cost_nano_usd"]) > 0, row["partly_priced"]) for row in team.rows(2)] == [
        (True, False),
        (True, True),
    ]


def test_the_storage_of_a_cache_gets_an_estimate_beside_its_tokens(rig):
    team = rig.team()
    cache = team.call("POST", "/v1beta/cachedContents", CACHE).json()["name"]
    assert team.call("GET", f"/v1beta/{cache}").status == 200
    assert team.call("PATCH", f"/v1beta/{cache}", {"ttl": "99000s"}).status == 200
    assert estimated(team, 3) == 2
    assert [int(row["cost_nano_usd"]) for row in team.rows(3)] == [13_000_000, 0, 10_000_000]
    assert rig.team(*STRICT).call("POST", "/v1beta/cachedContents", CACHE).status == 403


@pytest.mark.parametrize("prefix", ["", "/p/gemini"])
def test_a_spent_budget_starts_and_extends_nothing_but_can_stop_it(rig, prefix):
    team = rig.team("--usd", "1")
    cache = f"{prefix}/v1beta/" + team.call("POST", "/v1beta/cachedContents", CACHE).json()["name"]
    trigger = f"{prefix}/v1beta/triggers/" + team.call("POST", "/v1beta/triggers", {}).json()["id"]
    rig.node.ctl("objects", "assign", "sesn_1", "--team", team.path, "--provider", "anthropic", "--force")
    spend_budget(rig, team)

    for method, path, body in (
        ("PATCH", cache, {"ttl": "99000s"}),
        ("PATCH", trigger, {"status": "active"}),
        ("POST", f"{trigger}/executions", {}),
        ("POST", f"{prefix}/v1beta/interactions", {"agent": "unknown", "input": "work"}),
        ("POST", "/v1/files/file-1/invented", {}),
        ("PUT", "/v1/agents/invented", {}),
        ("POST", "/v1/sessions/sesn_1", {"budget": None}),
        ("POST", "/v1/assistants", {"model": "gpt-4o"}),
        ("POST", f"{prefix}/v1beta/voices", {}),
    ):
        assert team.call(method, path, body).status == 429, (method, path)
    for method, path, body in (
        ("PATCH", trigger, {"status": "paused"}),
        ("DELETE", trigger, None),
        ("DELETE", cache, None),
    ):
        assert team.call(method, path, body).status == 200, (method, path)


@pytest.mark.parametrize("vendor", VENDORS)
@pytest.mark.parametrize("name", ["widgets", "conjure"])
def test_an_invented_operation_is_served_gets_an_estimate_and_raises_one_event(rig, vendor, name):
    team = rig.team()
    rig.vendor.fixed["/conjure"] = {"result": "done"}
    for _ in range(3):
        assert team.call("POST", f"/p/{vendor}/v1/{name}", {}).status == 200
    assert estimated(team, 3) == 3

    (event,) = until(lambda: rig.events(f"api:{name} of provider {vendor} "), "the event")
    assert event["type"] == "model_without_price"
    assert ("teams share" in event["message"]) == (name == "conjure")
    rejected = rig.team(*STRICT).call("POST", f"/p/{vendor}/v1/{name}", {})
    assert rejected.status == 403 and rejected.json()["error"]["code"] == "model_not_priced"


def test_an_invented_operation_pays_for_the_tokens_that_it_reports_and_an_estimate(rig):
    team = rig.team()
    rig.vendor.fixed["/muse"] = {"usage": {"prompt_tokens": 1000}}
    assert team.call("POST", "/p/openai/v1/muse", {"model": "gpt-4o"}).status == 200
    assert estimated(team, 1) == 1
    assert int(team.rows(1)[0]["cost_nano_usd"]) == 12_500_000
    assert rig.team(*STRICT).call("POST", "/p/openai/v1/muse", {"model": "gpt-4o"}).status == 403


def test_the_price_of_an_operation_does_not_hide_a_model_without_one(rig):
    team = rig.team()
    rig.node.ctl("pricing", "set", "api:ponder", "--per-request", "0", "--wait", "all")
    rig.vendor.fixed["/ponder"] = {"usage": {"prompt_tokens": 1000}}
    assert team.call("POST", "/p/openai/v1/ponder", {"model": "unheard-of"}).status == 200
    assert estimated(team, 1) == 1
    assert rig.team(*STRICT).call("POST", "/p/openai/v1/ponder", {"model": "unheard-of"}).status == 403


def test_a_background_response_pays_for_its_searches(rig):
    team = rig.team()
    prices = ("--input", "0", "--output", "0", "--per-web-search", "0.01")
    rig.node.ctl("pricing", "set", "openai/researcher", *prices, "--wait", "all")
    job = polyglot.responses_whole(SAID) | {"id": "resp_1", "model": "researcher"}
    rig.vendor.fixed["/responses"] = job | {"status": "queued", "usage": None, "output": []}
    rig.vendor.fixed["/responses/resp_1"] = job | {"output": [{"type": "web_search_call"}] * 50}
    asked = {"model": "researcher", "input": "hello", "background": True}
    started = team.call("POST", "/p/openai/v1/responses", asked).json()["id"]
    assert team.call("GET", f"/v1/responses/{started}").status == 200
    assert sum(int(row["cost_nano_usd"]) for row in team.rows(3)) == 500_000_000


def test_the_command_in_the_event_prices_an_operation_also_for_past_requests(rig):
    team = rig.team("--usd", "9")
    rig.vendor.fixed["/spells/s1/cast"] = {}
    assert team.call("POST", "/p/openai/v1/spells/s1/cast", {}).status == 200
    (event,) = until(lambda: rig.events("api:spells.cast"), "the event")
    until(lambda: "openai/api:spells.cast" in rig.node.ctl("status", check=False).stdout, "the status names it")

    command = event["message"].split("aurora-ctl ")[1].split("USD")[0].split()
    rig.node.ctl(*command, "0.25", "--wait", "all")
    strict = rig.team(*STRICT)
    assert strict.call("POST", "/p/openai/v1/spells/s1/cast", {}).status == 200
    assert int(strict.rows(1)[0]["cost_nano_usd"]) == 250_000_000

    rig.node.ctl("usage", "reprice", "--since", "1h")
    assert int(team.rows(1)[0]["cost_nano_usd"]) == 250_000_000
    until(lambda: int(team.total()["estimated"]) == 0, "the report has the price")


def test_the_conversations_of_mistral_are_not_free_like_those_of_openai(rig):
    team = rig.team()
    url = f"http://{rig.vendor.host}:{rig.vendor.port}/mistral/v1"
    mistral = {
        "type": "mistral",
        "base_url": url,
        "credentials": [{"api_key": "k"}],
        "models": ["mistral-large-latest"],
    }
    admin(rig.node, "PUT", "providers/mistral?wait=all", mistral)
    try:
        rig.vendor.fixed["/conversations"] = {"conversation_id": "conv_1", "usage": {"prompt_tokens": 1000}}
        assert team.call("POST", "/p/mistral/v1/conversations", {"model": "mistral-large-latest"}).status == 200
        assert int(team.rows(1)[0]["cost_nano_usd"]) > 0
    finally:
        admin(rig.node, "DELETE", "providers/mistral?wait=all")


def test_clients_cannot_raise_more_than_a_hundred_events():
    with gateway() as rig:
        team = rig.team()
        for number in range(150):
            name = "op" + "".join(chr(ord("a") + int(digit)) for digit in str(number))
            rig.vendor.fixed[f"/{name}"] = {}
            assert team.call("POST", f"/p/openai/v1/{name}", {}).status == 200
        assert estimated(team, 150) == 150

        # The loops' requests are metered in any order, so only a request after the stored rows raises the last event.
        assert team.call("POST", "/v1/vector_stores", {}).status == 200
        assert estimated(team, 151) == 151
        until(lambda: rig.events("api:vector_stores"), "a known operation is still reported")
        assert len(rig.events("api:op")) == 100, json.dumps(rig.events("api:op")[:2])
        assert len(rig.events("Further unknown operations")) == 1
