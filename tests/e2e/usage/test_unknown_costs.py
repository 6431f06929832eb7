"""A request is free only if Aurora knows that. Everything else spends a budget, at an estimate if need be."""

import io
import itertools
import json
import re
import socket
import threading
import time
import wave
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import openai
import pytest
from support import polyglot
from support.any_vendor import SAID, Gateway, send_text
from support.billed_cluster import ProviderlessNode, admin, spent, usage_rows
from support.node import request, until
from support.upstream import Mock

HELLO = [{"role": "user", "content": "hello"}]
USAGE = {"prompt_tokens": 100_000, "completion_tokens": 10_000}  # It costs $0.35 at gpt-4o.
GPT_4O = 350_000_000
numbers = itertools.count()


class Vendor(Mock):
    """The first segment of a path names the provider."""

    def __init__(self):
        self.fixed, self.jobs, self.owners = {}, {}, {"gpu": "vllm", "reseller": "acme"}
        self.release = threading.Event()
        super().__init__()

    def handle(self, connection, call):
        provider, path = re.match(r"\w+ /(\w+)(?:/openai)?(?:/v1)?([^? ]*)", call.head).groups()
        response = self.fixed.get(path) or self.respond(provider, path, call.body)
        response(connection) if callable(response) else connection.answer(json.dumps(response))

    def respond(self, provider, path, body):
        if path == "/models":
            owner = self.owners.get(provider)
            listing = {"data": [{"id": name, "owned_by": owner} for name in ("house-model", "gpt-4o")]}
            return listing if owner else lambda connection: connection.answer(status=503)
        if path == "/files":
            return {"id": f"file-{next(numbers):06}", "bytes": len(body)}
        if path in ("/batches", "/messages/batches", "/fine_tuning/jobs"):
            name = f"job-{next(numbers):06}"
            self.jobs[name] = {"id": name, "status": "in_progress"}
            return self.jobs[name]
        if job := self.jobs.get(path.rpartition("/")[2]):
            return job
        if provider == "anthropic":
            return lambda connection: connection.answer(json.dumps({"error": {"type": "overloaded_error"}}), 529)
        if provider == "bedrock":
            tokens = {"inputTokens": 100_000, "outputTokens": 10_000, "input_tokens": 100_000, "output_tokens": 10_000}
            output = {"message": {"role": "assistant", "content": [{"text": "ok"}]}}
            return polyglot.messages_whole(SAID) | {"output": output, "stopReason": "end_turn", "usage": tokens}
        message = {"role": "assistant", "content": "no"}
        choices = [{"index": 0, "message": message, "finish_reason": "stop"}]
        return {"model": "gpt-4o" if provider == "azure" else "other", "choices": choices, "usage": USAGE}


@pytest.fixture(scope="module")
def shared():
    vendor = Vendor()
    providers = {
        "openai": 'type = "openai"\nmodels = ["gpt-4o", "gpt-5", "whisper-1", "mystery", "mystery-embed"]',
        "azure": 'type = "azure"',
        "anthropic": 'type = "anthropic"\nmodels = ["claude-opus-4-6"]',
        "bedrock": 'type = "bedrock"\nregion = "us-east-1"',
        "cohere": 'type = "cohere"\nmodels = ["rerank-v3.5"]',
        "gpu": 'type = "openai"',
        "reseller": 'type = "openai"',
        "declared": 'type = "openai"\nmodels = ["gpt-4o"]\nself_hosted = true',
        "ollama": 'type = "ollama"\nmodels = ["house-model"]',
        "rented": 'type = "ollama"\nmodels = ["house-model"]\nself_hosted = false',
    }
    url = vendor.url
    settings = "".join(
        f'[providers.{name}]\n{spec}\napi_key = "k"\nbase_url = "{url}/{name}"\n' for name, spec in providers.items()
    )
    node = ProviderlessNode(settings, AURORA_SERVER_LOOPS="1")  # Each loop learns from its own requests.
    try:
        yield Gateway(node.start(), vendor)
    finally:
        node.stop()
        vendor.stop()


@pytest.fixture
def rig(shared):
    shared.vendor.fixed.clear()
    return shared


def chat(team, model):
    return team.call("POST", "/v1/chat/completions", {"model": model, "messages": HELLO})


def sdk(team):
    headers = {"x-aurora-provider": "openai"}
    return openai.OpenAI(base_url=f"{team.node.url}/v1", api_key=team.key, default_headers=headers, max_retries=0)


def costs(rows):
    return [(row["cost_source"], int(row["cost_nano_usd"])) for row in rows if row["status"] == 200]


def total(team, requests):
    until(lambda: int(team.total()["requests"]) == requests, "the report has all requests")
    return {name: int(team.total()[name]) for name in ("cost_nano_usd", "estimated_cost_nano_usd", "unpriced")}


def leave(team, body, when):
    """Sends a request, and closes the connection once `when` has returned."""
    data = json.dumps(body).encode()
    with socket.create_connection(team.node.proxy) as client:
        head = f"POST /v1/chat/completions HTTP/1.1\r\nhost: x\r\nauthorization: Bearer {team.key}\r\n"
        client.sendall(f"{head}content-type: application/json\r\ncontent-length: {len(data)}\r\n\r\n".encode() + data)
        when()


def test_a_budget_stops_an_azure_deployment_with_a_name_of_its_own(rig):
    team = rig.team("--usd", "1")
    assert [chat(team, "azure/prod").status for _ in range(20)] == [200] * 3 + [429] * 17
    assert costs(team.rows(20)) == [("catalog", GPT_4O)] * 3


def test_a_request_without_a_response_costs_what_the_latest_model_of_its_deployment_does(rig):
    team, arrived = rig.team(), threading.Event()
    assert chat(team, "azure/silent").status == 200
    rig.vendor.fixed["/deployments/silent/chat/completions"] = lambda one: (arrived.set(), one.wait_closed())
    leave(team, {"model": "azure/silent", "messages": HELLO, "max_tokens": 1}, lambda: arrived.wait(30))

    row = team.rows(2)[1]
    assert row["cost_source"] == "catalog" and row["tokens_unread"]
    assert int(row["cost_nano_usd"]) == 2500 * int(row["input_tokens"]) + 10_000 * int(row["output_tokens"])


@pytest.mark.parametrize("model", ["openai/mystery", "reseller/house-model", "rented/house-model"])
def test_a_hosted_model_that_the_catalog_lacks_spends_a_budget_until_it_gets_a_price(rig, model):
    team = rig.team("--usd", "1")
    statuses = [chat(team, model).status for _ in range(20)]
    served = statuses.count(200)
    assert statuses == [200] * served + [429] * (20 - served)
    ((source, each),) = set(costs(team.rows(20)))
    assert source == "estimate" and (served - 1) * each < 10**9 <= served * each
    assert total(team, 20) == {"cost_nano_usd": served * each, "estimated_cost_nano_usd": served * each, "unpriced": 0}

    rig.node.ctl("usage", "reprice", "--since", "1h")
    assert set(costs(team.rows(20))) == {("estimate", each)}
    rig.node.ctl("pricing", "set", model, "--input", "0", "--output", "0", "--wait", "all")
    rig.node.ctl("usage", "reprice", "--since", "1h")
    assert set(costs(team.rows(20))) == {("stored", 0)}
    assert chat(team, model).status == 200


def test_an_unknown_embedding_model_is_estimated_like_other_embedding_models(rig):
    team = rig.team()
    rig.vendor.fixed["/embeddings"] = {"data": [], "usage": {"prompt_tokens": 10**6}}
    assert team.call("POST", "/v1/embeddings", {"model": "mystery-embed", "input": "hello"}).status == 200
    ((source, cost),) = costs(team.rows(1))
    assert source == "estimate" and 10**7 <= cost <= 2 * 10**8


@pytest.mark.parametrize("model", ["ollama/house-model", "declared/gpt-4o", "gpu/house-model", "gpu/gpt-4o"])
def test_a_self_hosted_model_is_free_and_never_unpriced(rig, model):
    team = rig.team("--usd", "0", "--reject-unpriced", "true")
    assert chat(team, model).status == 200
    assert team.call("POST", "/v1/images/generations", {"model": model, "prompt": "a cat"}).status == 200
    assert costs(team.rows(2)) == [("self_hosted", 0)] * 2
    assert total(team, 2) == {"cost_nano_usd": 0, "estimated_cost_nano_usd": 0, "unpriced": 0}


def test_a_known_server_stays_free_after_a_restart_during_which_its_list_fails(rig):
    team = rig.team("--usd", "0")
    owner = rig.vendor.owners.pop("gpu")
    try:
        rig.node.kill("dataplane")
        rig.node.spawn("dataplane")
        rig.node.wait_ready()
        assert chat(team, "gpu/house-model").status == 200
    finally:
        rig.vendor.owners["gpu"] = owner


def test_a_new_stored_provider_gets_estimates_until_it_is_declared_self_hosted(rig):
    team = rig.team("--usd", "0")
    url = f"{rig.vendor.url}/stored/v1"
    spec = {"type": "openai", "base_url": url, "models": ["house-model"]}
    admin(rig.node, "PUT", "providers/stored?wait=all", spec)
    assert chat(team, "stored/house-model").status == 429
    admin(rig.node, "PUT", "providers/stored?wait=all", spec | {"self_hosted": True})
    assert chat(team, "stored/house-model").status == 200
    assert "Are these providers" not in rig.node.ctl("status", check=False).stdout


def wav(seconds):
    with wave.open(file := io.BytesIO(), "wb") as sound:
        sound.setparams((1, 1, 8000, 0, "NONE", ""))
        sound.writeframes(bytes(8000 * seconds))
    return file.getvalue()


RECORDINGS = {"a.wav": wav(60), "a.mp3": b"\xff\xf3\x40\x00" + bytes(4000 * 60), "a.m4a": bytes(16_000 * 60)}
RECORDINGS["chunks.wav"] = wav(60).replace(b"WAVE", b"WAVEJUNK\x03\0\0\0abc\0bext\x04\0\0\0fmt ", 1)
RECORDINGS["endless-chunk.wav"] = b"RIFF\0\0\0\0WAVEJUNK\xff\xff\xff\xff" + bytes(16_000 * 60)


@pytest.mark.parametrize("name", RECORDINGS)
def test_a_transcript_as_text_costs_the_length_of_its_recording(rig, name):
    team = rig.team("--usd", "0.006")
    rig.vendor.fixed["/audio/transcriptions"] = lambda connection: send_text(connection, "hello")
    asked = {"model": "whisper-1", "file": (name, RECORDINGS[name]), "response_format": "text"}
    assert sdk(team).audio.transcriptions.create(**asked) == "hello"
    assert costs(team.rows(1)) == [("estimate", 6_000_000)]
    with pytest.raises(openai.RateLimitError):
        sdk(team).audio.transcriptions.create(**asked)


def test_a_reranking_costs_the_units_that_its_provider_reports(rig):
    team = rig.team()
    rig.vendor.fixed["/v2/rerank"] = {"results": [], "meta": {"billed_units": {"search_units": 7}}}
    assert team.call("POST", "/v2/rerank", {"model": "rerank-v3.5", "query": "q", "documents": ["d"]}).status == 200
    assert costs(team.rows(1)) == [("catalog", 7 * 2_000_000)]


@contextmanager
def judged(team, model="openai/gpt-4o", direction="input"):
    config = {"model": model, "prompt": "Is this harmful? {{text}}"}
    guardrail = {"type": "llm_judge", "direction": direction, "user_path": team.path, "config": config}
    admin(team.node, "PUT", "guardrails/judge?wait=all", guardrail)
    try:
        yield
    finally:
        admin(team.node, "DELETE", "guardrails/judge?wait=all")


def ask_free_model(team):
    """Each request and response has a new text, because a judge's findings are remembered."""
    messages = [{"role": "user", "content": f"question {next(numbers)}"}]
    return team.call("POST", "/v1/chat/completions", {"model": "ollama/house-model", "messages": messages}).status


def test_the_calls_of_a_judge_spend_the_budget_of_the_checked_request(rig):
    team = rig.team("--usd", "1")
    with judged(team):
        assert chat(team, "ollama/house-model").status == 200
        rows = team.rows(2)
        assert sorted(costs(rows)) == [("catalog", GPT_4O), ("self_hosted", 0)]
        assert len({row["request_id"] for row in rows}) == 1
        assert spent(rig.node, team.path) == GPT_4O // 1000


@pytest.mark.parametrize("by_model", [False, True])
def test_a_spent_budget_stops_a_free_model_whose_judge_costs_money(rig, by_model):
    team = rig.team() if by_model else rig.team("--usd", "0.5")
    if by_model:
        budget = {"scope": f"path:{team.path}", "name": "judge", "models": ["gpt-4o"], "period": "month"}
        admin(rig.node, "POST", "model-budgets?wait=all", budget | {"limit_usd": 0.5})
    with judged(team):
        assert [ask_free_model(team) for _ in range(10)] == [200] + [429] * 9
        assert sum(cost for _, cost in costs(team.rows(12))) == 2 * GPT_4O
    assert ask_free_model(team) == 200


@pytest.mark.parametrize("direction", ["input", "output"])
@pytest.mark.parametrize(("model", "status"), [("openai/gpt-4o", 429), ("ollama/house-model", 200)])
def test_a_budget_of_zero_allows_only_a_free_judge(rig, direction, model, status):
    team = rig.team("--usd", "0")
    with judged(team, model, direction):
        assert ask_free_model(team) == status


@pytest.mark.parametrize("lost", [False, True])
def test_rebuilt_counters_take_only_the_cost_of_a_judge(rig, lost):
    team = rig.team("--usd", "9", rate_limits={"requests_per_day": 100, "tokens_per_day": 10**7})

    def remaining():
        own = team.call("GET", "/v1/key").json()
        return [own["budgets"][0]["remaining_usd"], *(one["remaining"] for one in own["limits"])]

    with judged(team):
        assert [ask_free_model(team) for _ in range(2)] == [200] * 2
    team.rows(4)
    rig.node.kill("dataplane")
    for file in Path(rig.node.state).glob("limits.db*") if lost else ():
        file.unlink()
    rig.node.spawn("dataplane")
    rig.node.wait_ready()
    until(lambda: remaining() == [8.3, 98, 10**7 - 220_000], remaining)


@pytest.mark.parametrize(
    ("usd", "large", "count"),
    [("1000", {"model": "openai/gpt-4o", "max_tokens": 999_999_999}, 3), ("1", {"model": "openai/gpt-5"}, 1)],
)
def test_a_large_output_limit_does_not_stop_others_under_a_budget_with_room(rig, usd, large, count):
    team, arrived, release = rig.team("--usd", usd), threading.Semaphore(0), threading.Event()
    whole = polyglot.chat_whole(SAID)
    rig.vendor.fixed["/chat/completions"] = lambda c: (arrived.release(), release.wait(60), c.answer(json.dumps(whole)))
    with ThreadPoolExecutor(count) as pool:
        asked = large | {"messages": HELLO}
        running = [pool.submit(team.call, "POST", "/v1/chat/completions", asked) for _ in range(count)]
        try:
            assert all(arrived.acquire(timeout=30) for _ in running)
            rig.vendor.fixed["/chat/completions"] = whole
            assert chat(team, "openai/gpt-5").status == 200
        finally:
            release.set()
    assert {call.result().status for call in running} == {200}


def upload(team, requests, purpose="batch"):
    """Each request of the batch is estimated at about $0.025, nearly all of it for the input."""
    body = {"model": "gpt-4o", "max_tokens": 1, "messages": [{"role": "user", "content": "word " * 16_000}]}
    line = json.dumps({"custom_id": "c", "method": "POST", "url": "/v1/chat/completions", "body": body})
    return sdk(team).files.create(file=("in.jsonl", f"{line}\n".encode() * requests), purpose=purpose).id


def start_batch(team, file):
    asked = {"input_file_id": file, "endpoint": "/v1/chat/completions", "completion_window": "24h"}
    return team.call("POST", "/v1/batches", asked, x_aurora_provider="openai")


def test_ten_batches_that_do_not_fit_are_rejected(rig):
    team = rig.team("--usd", "1")
    file = upload(team, 100)
    before = len(rig.vendor.jobs)
    assert [start_batch(team, file).status for _ in range(10)] == [429] * 10

    params = {"model": "claude-opus-4-6", "max_tokens": 1, "messages": [{"role": "user", "content": "word " * 16_000}]}
    inline = {"requests": [{"custom_id": "c", "params": params}] * 50}
    assert team.call("POST", "/v1/messages/batches", inline).status == 429
    assert len(rig.vendor.jobs) == before


@pytest.mark.parametrize("scope", ["", "/*"])
def test_the_estimate_of_a_batch_counts_until_it_is_charged(rig, scope):
    parent = rig.team()
    rig.node.ctl("budgets", "set", parent.path + scope, "--usd", "1")
    made = admin(rig.node, "POST", "auth-keys?wait=all", {"name": f"a{next(numbers)}", "user_path": f"{parent.path}/a"})
    team = type(parent)(rig.node, f"{parent.path}/a", made["value"])
    file = upload(team, 16)
    with ThreadPoolExecutor(10) as pool:
        responses = list(pool.map(lambda _: start_batch(team, file), range(10)))
    assert sorted(response.status for response in responses) == [200] * 2 + [429] * 8

    # The estimate is in the job's row, so neither a lost counter nor a restart frees the budget.
    rig.node.kill("dataplane")
    rig.node.spawn("dataplane")
    rig.node.wait_ready()
    assert start_batch(team, file).status == 429

    job = next(response.json()["id"] for response in responses if response.status == 200)
    rig.vendor.jobs[job] |= {"status": "completed", "model": "gpt-4o", "usage": {"input_tokens": 1000}}
    assert team.call("GET", f"/v1/batches/{job}").status == 200
    until(lambda: start_batch(team, file).status == 200, "the budget has room again")


@pytest.mark.parametrize("status", ["failed", "cancelled"])
def test_a_batch_that_has_served_nothing_frees_its_estimate_when_a_client_reads_it(rig, status):
    team = rig.team("--usd", "1")
    job = start_batch(team, upload(team, 30)).json()["id"]
    until(lambda: spent(rig.node, team.path) > 0, "the estimate counts")
    rig.vendor.jobs[job] |= {"status": status, "request_counts": {"total": 30, "completed": 0, "failed": 0}}
    assert team.call("GET", f"/v1/batches/{job}").status == 200
    until(lambda: spent(rig.node, team.path) == 0, "the estimate is free")


def test_a_request_that_only_the_estimate_of_a_job_stops_may_be_retried(rig):
    team = rig.team("--usd", "1")
    file = upload(team, 30)
    assert start_batch(team, file).status == 200
    until(lambda: spent(rig.node, team.path) > 0, "the estimate counts")

    held = start_batch(team, file)
    assert (held.json()["error"]["code"], held.headers["retry-after"]) == ("rate_limit_exceeded", "5")
    assert "x-should-retry" not in held.headers
    final = start_batch(team, upload(team, 50))
    assert (final.json()["error"]["code"], final.headers["x-should-retry"]) == ("insufficient_quota", "false")


def test_a_fine_tuning_job_holds_its_estimate_and_is_charged_for_its_trained_tokens(rig):
    team = rig.team("--usd", "3")
    file = upload(team, 1, "fine-tune")  # Three epochs of 20 000 tokens cost about $1.80.
    job = sdk(team).fine_tuning.jobs.create(model="gpt-4o", training_file=file).id
    until(lambda: 1_700_000 < spent(rig.node, team.path) < 1_900_000, lambda: spent(rig.node, team.path))
    with pytest.raises(openai.RateLimitError):
        sdk(team).fine_tuning.jobs.create(model="gpt-4o", training_file=file)

    rig.vendor.jobs[job] |= {"status": "succeeded", "trained_tokens": 10_000}
    sdk(team).fine_tuning.jobs.retrieve(job)

    def charged():
        return costs(row for row in usage_rows(rig.node, team.path) if row["request_id"] == job)

    assert until(charged, "the job is charged") == [("estimate", 300_000_000)]
    until(lambda: spent(rig.node, team.path) == 300_000, lambda: spent(rig.node, team.path))
    rig.node.ctl("pricing", "set", "openai/api:fine_tuning.jobs", "--input", "25", "--output", "0", "--wait", "all")
    rig.node.ctl("usage", "reprice", "--since", "1h")
    assert charged() == [("stored", 250_000_000)]


@pytest.mark.parametrize("stream", [False, True])
def test_a_client_that_leaves_during_unseen_reasoning_pays_for_the_time_that_the_model_ran(rig, stream):
    team, arrived = rig.team("--usd", "9"), threading.Event()
    usage = {"prompt_tokens": 9, "completion_tokens": 8000, "completion_tokens_details": {"reasoning_tokens": 7990}}
    rig.vendor.fixed["/chat/completions"] = polyglot.chat_whole(SAID) | {"usage": usage}
    began = time.monotonic()
    assert chat(team, "openai/gpt-5").status == 200
    whole_s = time.monotonic() - began

    def reason(connection):
        if stream:
            connection.sse(json.dumps({"choices": [{"index": 0, "delta": {"role": "assistant"}}]}))
        arrived.set()
        connection.wait_closed()

    def outlast_a_response():
        assert arrived.wait(30)
        since = time.monotonic()
        until(lambda: time.monotonic() - since > max(4 * whole_s, 0.5), "the model has run as long as before")

    rig.vendor.fixed["/chat/completions"] = reason
    leave(team, {"model": "openai/gpt-5", "messages": HELLO, "stream": stream}, outlast_a_response)
    whole, left = team.rows(2)
    assert (int(left["output_tokens"]), left["tokens_unread"]) == (8000, True)
    assert total(team, 2)["estimated_cost_nano_usd"] == int(left["cost_nano_usd"]) >= 80_000_000
    assert spent(rig.node, team.path) * 1000 >= int(whole["cost_nano_usd"]) + int(left["cost_nano_usd"])


def test_a_model_budget_counts_the_fallback_to_the_same_model_at_bedrock(rig):
    team = rig.team()
    targets = [{"model": "anthropic/claude-opus-4-6"}, {"model": "bedrock/us.anthropic.claude-opus-4-6-v1", "order": 1}]
    admin(rig.node, "PUT", "aliases/opus?wait=all", {"targets": targets})
    budget = {"scope": f"path:{team.path}", "name": "opus", "models": ["claude-opus-*"], "period": "month"}
    admin(rig.node, "POST", "model-budgets?wait=all", budget | {"limit_usd": 1})

    asked = {"model": "opus", "max_tokens": 10, "messages": HELLO}
    headers = {"x-api-key": team.key}
    statuses = [request(rig.node.proxy, "POST", "/v1/messages", asked, headers).status for _ in range(13)]
    assert statuses == [200] * 2 + [429] * 11
    assert {row["provider"] for row in team.rows(13) if row["status"] == 200} == {"bedrock"}
