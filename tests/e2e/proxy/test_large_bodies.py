"""Bodies that are edited, signed and translated on other threads, and written in slices, arrive intact."""

import json
import random
import zlib
from collections.abc import Iterator
from typing import Any

import openai
import pytest
from support import converse
from support.billed_cluster import ProviderlessNode
from support.node import request, until
from support.strict.google import Json, JsonServer, require
from support.upstream import Call

ENCODINGS = {"zlib": ("deflate", 15), "raw": ("deflate", -15)}  # by model, with the window that selects the format
FILLER = " ".join(random.Random(1).choices(["red", "green", "blue", "grey"], k=1_300_000))
FEATURES = """
{kind: Workflow, name: "/#/features", spec: {features: {audit: true}, guardrails: [{ref: prompt}]}}
---
{kind: Guardrail, name: prompt, spec: {type: system_prompt, user_path: /features, config: {text: Be brief.}}}
---
kind: Alias
name: limited
spec: {targets: [{model: openai/gpt-4o, max_tokens: 77, extra_body: {metadata: {team: a}}}]}
"""


def vector(text: str) -> list[float]:
    return [int(text) / 1024, -0.25] * 768


class Echo(JsonServer):
    def respond(self, call: Call) -> Json | bytes:
        require(call.method == "POST", "No such path", 404)
        body = call.json()
        if "requests" in body:
            return {"embeddings": [{"values": vector(one["content"]["parts"][0]["text"])} for one in body["requests"]]}

        message = {**body["messages"][-1], "role": "assistant"}
        if call.path.endswith("/converse"):
            require(not converse.signature_fault(call.head, call.body), "Forbidden", 403)
            return {"output": {"message": message}, "stopReason": "end_turn"}
        call.reply_headers["content-encoding"], window = ENCODINGS.get(body["model"], ("gzip", 31))
        usage = {"prompt_tokens": 1, "completion_tokens": 1}
        response = json.dumps({"choices": [{"index": 0, "message": message, "finish_reason": "stop"}], "usage": usage})
        return zlib.compress(response.encode(), 1, window)


@pytest.fixture(scope="module")
def node() -> Iterator[Any]:
    provider = Echo()
    own = ProviderlessNode(
        f'[providers.gemini]\nbase_url = "{provider.url}"\napi_key = "k"\n'
        f'[providers.openai]\nbase_url = "{provider.url}/v1"\napi_key = "k"\n'
        f'[providers.bedrock]\nbase_url = "{provider.url}"\nregion = "{converse.REGION}"\n'
        f'api_key = "{converse.KEY_ID}:{converse.SECRET}:{converse.TOKEN}"\n'
        '[cache]\nmax_bytes = "256MiB"\n'
    )
    own.calls = provider.calls
    try:
        yield own.start()
    finally:
        own.stop()
        provider.stop()


@pytest.mark.parametrize("model", ["openai/gpt-4o", "bedrock/amazon.nova-pro-v1:0"])
def test_a_redacted_request_of_6_mb_and_its_response_arrive_intact(node, model, tmp_path):
    (tmp_path / "pii.yaml").write_text("kind: Guardrail\nname: pii\nspec: {type: pii_redact}")
    node.ctl("apply", "-f", str(tmp_path / "pii.yaml"), "--wait", "all")
    headers = {"x-api-key": node.create_key(model[:6])[1], "accept-encoding": "identity"}

    def echo(text: str) -> str:
        body = json.dumps({"messages": [{"role": "user", "content": text}], "model": model}).encode()
        response = request(node.proxy, "POST", "/v1/chat/completions", body, headers)
        assert response.status == 200, response.body[:500]
        return str(response.json()["choices"][0]["message"]["content"])

    until(lambda: echo("ann@example.org") == "[EMAIL]", "the guardrail applies")
    assert echo(f"ann@example.org {FILLER} b@c.de end").split(FILLER) == ["[EMAIL] ", " [EMAIL] end"]


@pytest.mark.parametrize("model", ENCODINGS)
def test_deflate_is_read_with_and_without_its_header(node, model):
    response = node.chat(node.create_key(model)[1], f"openai/{model}", text=FILLER[:5000])
    assert response.json()["choices"][0]["message"]["content"] == FILLER[:5000]


@pytest.mark.parametrize("count", [100, 350])
def test_many_embeddings_keep_their_values_and_their_order_in_base64(node, count):
    client = openai.OpenAI(base_url=f"{node.url}/v1", api_key=node.create_key(f"embeds-{count}")[1], max_retries=0)
    texts = [str(number) for number in range(count)]
    data = client.embeddings.create(model="gemini/gemini-embedding-001", input=texts).data
    assert [one.index for one, text in zip(data, texts, strict=True) if one.embedding == vector(text)] == [
        *range(count)
    ]


@pytest.mark.parametrize("path", ["/v1/chat/completions", "/v1/messages"])
def test_a_request_of_6_mb_gets_its_prompt_and_defaults_and_is_logged_and_cached(node, path, tmp_path):
    (tmp_path / "features.yaml").write_text(FEATURES)
    node.ctl("apply", "-f", str(tmp_path / "features.yaml"), "--wait", "all")
    headers = {"x-api-key": node.create_key(path.split("/")[-1], "--user-path", "/features")[1]}

    def send(end: str) -> Any:
        messages = [{"role": "user", "content": f"{FILLER} {end}"}]
        body = json.dumps({"max_tokens": None, "messages": messages, "model": "limited", "metadata": {}}).encode()
        response = request(node.proxy, "POST", path, body, headers)
        assert response.status == 200 and f"{FILLER} {end}".encode() in response.body, response.body[:500]
        return response

    first = send("one")
    sent = node.calls[-1].json()
    assert [message["content"] for message in sent["messages"]] == ["Be brief.", f"{FILLER} one"]
    assert (sent["model"], sent["max_completion_tokens"], sent["metadata"]) == ("gpt-4o", 77, {"team": "a"})
    assert [one.headers["x-aurora-cache"] for one in (first, send("one"), send("two"))] == ["miss", "hit", "miss"]

    def logged() -> str:
        found = node.ctl("requests", "get", first.headers["x-request-id"], check=False)
        return str(json.loads(found.stdout)["request_text"]) if found.returncode == 0 else ""

    until(logged, "the prompt is logged")
    text = json.loads(logged())["messages"][-1]["content"]
    assert text.startswith(FILLER[:1000]) and text.endswith(f"{FILLER[-1000:]} one")
