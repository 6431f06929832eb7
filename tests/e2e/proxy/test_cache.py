"""The response cache in real processes, with the official client. The provider counts what it is asked."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import openai
import pytest
from support.node import Node, Response, request, until
from support.upstream import Connection, Scripted

USAGE = {"prompt_tokens": 7, "completion_tokens": 3, "total_tokens": 10}


class Provider:
    """Gives every answer a number, so that a repeated one is known."""

    def __init__(self) -> None:
        self.asked = 0
        self.upstream = Scripted({"m": self.serve, "other": self.serve})

    def serve(self, connection: Connection, _head: str, body: bytes) -> bool:
        self.asked += 1
        words = ["answer ", str(self.asked)]
        if not json.loads(body).get("stream"):
            message = {"role": "assistant", "content": "".join(words)}
            connection.answer(
                json.dumps(
                    {
                        "id": "c",
                        "object": "chat.completion",
                        "created": 1,
                        "model": "m",
                        "usage": USAGE,
                        "choices": [{"index": 0, "finish_reason": "stop", "message": message}],
                    }
                )
            )
            return True
        connection.sse(
            *(self.chunk([{"index": 0, "delta": {"content": w}, "finish_reason": None}]) for w in words),
            self.chunk([{"index": 0, "delta": {}, "finish_reason": "stop"}]),
            self.chunk([], usage=USAGE),
            "[DONE]",
        )
        connection.send("0\r\n\r\n")
        return True

    def chunk(self, choices: list[dict[str, Any]], **more: object) -> str:
        return json.dumps(
            {"id": "c", "object": "chat.completion.chunk", "created": 1, "model": "m", "choices": choices, **more}
        )


@pytest.fixture(scope="module")
def provider() -> Iterator[Provider]:
    own = Provider()
    yield own
    own.upstream.stop()


@pytest.fixture(scope="module")
def caching(provider: Provider) -> Iterator[Node]:
    node = Node(toml=provider.upstream.toml("up"), AURORA_CACHE_MAX_BYTES="1MiB", AURORA_SERVER_LOOPS="2")
    try:
        yield node.start()
    finally:
        node.stop()


def ask(node: Node, key: str, text: str, model: str = "m", **headers: str) -> Response:
    body = {"model": model, "messages": [{"role": "user", "content": text}]}
    return request(node.proxy, "POST", "/v1/chat/completions", body, {"authorization": f"Bearer {key}", **headers})


def content(response: Response) -> str:
    assert response.status == 200, response.body
    return str(response.json()["choices"][0]["message"]["content"])


def usage(node: Node) -> list[dict[str, Any]]:
    answer = request(node.rest, "GET", "/admin/api/v1/usage/log", None, {"authorization": f"Bearer {node.token}"})
    return list(answer.json()["entries"])


def test_an_equal_request_is_answered_without_the_provider_on_every_connection(
    caching: Node, provider: Provider
) -> None:
    key = caching.create_key("a")[1]
    first = ask(caching, key, "hello")
    assert first.headers["x-aurora-cache"] == "miss"
    before = provider.asked
    again = [ask(caching, key, "hello") for _ in range(8)]  # each on a connection of its own, so on both loops
    assert {r.headers["x-aurora-cache"] for r in again} == {"hit"}
    assert {content(r) for r in again} == {content(first)}
    assert provider.asked == before
    assert content(ask(caching, key, "hello!")) != content(first)
    newer = ask(caching, key, "hello", **{"cache-control": "no-cache"})
    assert content(newer) != content(first)
    assert content(ask(caching, key, "hello")) == content(newer)
    assert ask(caching, key, "unknown", **{"cache-control": "only-if-cached"}).json()["error"]["code"] == "not_cached"


def test_another_key_does_not_get_the_answer(caching: Node) -> None:
    one, two = (caching.create_key(name)[1] for name in ("one", "two"))
    mine = content(ask(caching, one, "who am I"))
    theirs = ask(caching, two, "who am I")
    assert theirs.headers["x-aurora-cache"] == "miss"
    assert content(theirs) != mine


def test_the_official_client_gets_a_stream_again_as_a_stream(caching: Node, provider: Provider) -> None:
    client = openai.OpenAI(base_url=caching.url + "/v1", api_key=caching.create_key("sdk")[1], max_retries=0)

    def stream() -> list[str]:
        events = client.chat.completions.create(
            model="m", messages=[{"role": "user", "content": "stream"}], stream=True
        )
        return [event.choices[0].delta.content or "" for event in events if event.choices]

    # The client is done with the last event, the gateway with the end of the answer.
    until(lambda: stream() == stream(), "the answer is kept")
    first = stream()
    before = provider.asked
    assert stream() == first
    assert len(first) == 3
    assert provider.asked == before


def test_a_hit_costs_nothing_but_counts_as_a_request(caching: Node) -> None:
    admin = {"authorization": f"Bearer {caching.token}"}
    price = {"input_per_mtok": 1, "output_per_mtok": 1, "per_request": 0.5, "effective_from": "2026-01-01T00:00:00Z"}
    assert request(caching.rest, "PUT", "/admin/api/v1/model-pricing/up%2Fm", price, admin).status < 300
    key = caching.create_key("limited", "--rpm", "3", "--tpm", "100000")[1]
    first = ask(caching, key, "cost")
    hit = ask(caching, key, "cost")
    assert [r.headers["x-ratelimit-remaining-requests"] for r in (first, hit)] == ["2", "1"]

    def rows() -> list[dict[str, Any]]:
        mine = [
            row for row in usage(caching) if (row["auth_key_name"], row["endpoint"]) == ("limited", "chat_completions")
        ]
        return sorted(mine, key=lambda row: bool(row["cache_hit"]))

    until(lambda: len(rows()) == 2, "both are in the usage log")
    dear, cheap = rows()
    assert (cheap["cache_hit"], dear["cache_hit"]) == (True, False)
    assert (cheap["cost_nano_usd"], cheap["input_tokens"], cheap["attempts"], cheap["provider"]) == (0, 0, 0, "up")
    assert dear["cost_nano_usd"] >= 500_000_000
    assert dear["input_tokens"] == 7
    assert [ask(caching, key, "cost").status for _ in range(2)] == [200, 429]
    hits = b'aurora_cache_requests_total{result="hit"}'
    until(lambda: hits in request(caching.dataplane_ops, "GET", "/metrics").body, "the hit is counted")


def test_a_workflow_switches_the_cache_off(caching: Node) -> None:
    workflow = f"{caching.dir}/workflow.yaml"
    with open(workflow, "w", encoding="utf-8") as f:
        f.write("kind: Workflow\nname: up/other\nspec: {features: {cache: false}}\n")
    caching.ctl("apply", "-f", workflow, "--wait", "all")
    key = caching.create_key("b")[1]
    answers = [ask(caching, key, "hello", "other") for _ in range(2)]
    assert not any("x-aurora-cache" in r.headers for r in answers)
    assert content(answers[0]) != content(answers[1])
    assert [ask(caching, key, "hello").headers["x-aurora-cache"] for _ in range(2)] == ["miss", "hit"]


def test_after_a_change_of_the_guardrails_no_earlier_answer_is_given(caching: Node) -> None:
    key = caching.create_key("guarded", "--user-path", "/guarded")[1]
    assert [ask(caching, key, "hello").headers["x-aurora-cache"] for _ in range(2)] == ["miss", "hit"]
    guardrail = f"{caching.dir}/guardrail.yaml"
    with open(guardrail, "w", encoding="utf-8") as f:
        f.write("kind: Guardrail\nname: no-answers\nspec: {type: pii_redact, direction: output, user_path: /guarded}\n")
    caching.ctl("apply", "-f", guardrail, "--wait", "all")
    answers = [ask(caching, key, "hello") for _ in range(2)]
    assert [r.headers["x-aurora-cache"] for r in answers] == ["miss", "hit"]
    assert content(answers[0]) == content(answers[1])


def test_the_cache_is_off_by_default(shared: Node, key: str) -> None:
    assert "x-aurora-cache" not in shared.chat(key).headers
