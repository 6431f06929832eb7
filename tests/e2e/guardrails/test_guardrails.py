"""Guardrails and workflows with the official SDKs. The provider records what it was sent."""

import json
import os
import threading
from collections.abc import Iterator
from typing import Any
from unittest import mock

import anthropic
import cohere
import openai
import pytest
from botocore.exceptions import ClientError, EventStreamError
from clients.test_clients import AmazonConverse
from google import genai
from limits.test_limits import admin, new_key
from support.billed_cluster import usage_rows
from support.converse import Converse
from support.node import Node, request, until
from support.upstream import Call, Connection, Mock, Scripted, Upstream

GUARDRAILS = """
kind: Guardrail
name: no-secrets
spec: {type: regex_block, direction: both, order: 1, config: {patterns: ["top secret \\\\d+"]}}
---
kind: Guardrail
name: pii
spec: {type: pii_redact, direction: both, order: 2}
---
kind: Guardrail
name: manners
spec: {type: system_prompt, order: 3, config: {text: "Be kind.", mode: append}}
"""
ANSWER = ["Write to ann", "@example", ".org", " or call", " nobody"]
SECRET = ["It is to", "p sec", "ret 4", "2, they say"]


class Provider:
    """Speaks three protocols, and answers with the words that the model's name asks for."""

    def __init__(self) -> None:
        self.bodies: list[str] = []
        self.upstream = Scripted({"answer": self.serve, "secret": self.serve, "judge": self.judge, "echo": self.serve})

    def judge(self, connection: Connection, _head: str, body: bytes) -> bool:
        """Says yes if the text is loud."""
        self.bodies.append(body.decode())
        opinion = "Yes." if "LOUD" in body.decode() else "No."
        connection.answer(json.dumps({"choices": [{"message": {"content": opinion}}]}))
        return True

    def serve(self, connection: Connection, head: str, body: bytes) -> bool:
        self.bodies.append(body.decode())
        asked = json.loads(body)
        words = SECRET if asked["model"] == "secret" else ANSWER
        if asked["model"] == "echo":
            said = asked["messages"][-1]["content"]
            words = [said[at : at + 3] for at in range(0, len(said), 3)]
        messages = "/messages" in head.split("\r\n")[0]
        if not asked.get("stream"):
            text = "".join(words)
            message = {"role": "assistant", "content": text}
            connection.answer(
                json.dumps(
                    {
                        "id": "m",
                        "type": "message",
                        "role": "assistant",
                        "model": "m",
                        "stop_reason": "end_turn",
                        "content": [{"type": "text", "text": text}],
                        "usage": {"input_tokens": 1, "output_tokens": 1},
                    }
                    if messages
                    else {
                        "id": "c",
                        "object": "chat.completion",
                        "created": 1,
                        "model": "m",
                        "choices": [{"index": 0, "finish_reason": "stop", "message": message}],
                    }
                )
            )
            return True
        events = self.message_events(words) if messages else self.chat_events(words)
        connection.sse(*events)
        connection.send("0\r\n\r\n")
        return True

    def chat_events(self, words: list[str]) -> list[str]:
        def chunk(delta: dict[str, str], finish: str | None = None) -> str:
            return json.dumps(
                {
                    "id": "c",
                    "object": "chat.completion.chunk",
                    "created": 1,
                    "model": "m",
                    "choices": [{"index": 0, "delta": delta, "finish_reason": finish}],
                }
            )

        return [
            chunk({"role": "assistant", "content": ""}),
            *(chunk({"content": w}) for w in words),
            chunk({}, "stop"),
            "[DONE]",
        ]

    def message_events(self, words: list[str]) -> list[str]:
        usage = {"input_tokens": 1, "output_tokens": 1}
        message = {"id": "m", "type": "message", "role": "assistant", "model": "m", "content": [], "usage": usage}
        events: list[dict[str, Any]] = [
            {"type": "message_start", "message": message},
            {"type": "content_block_start", "index": 0, "content_block": {"type": "text", "text": ""}},
            *({"type": "content_block_delta", "index": 0, "delta": {"type": "text_delta", "text": w}} for w in words),
            {"type": "content_block_stop", "index": 0},
            {"type": "message_delta", "delta": {"stop_reason": "end_turn"}, "usage": usage},
            {"type": "message_stop"},
        ]
        return [f"{json.dumps(event)}\nevent: {event['type']}" for event in events]


@pytest.fixture(scope="module")
def provider():
    own = Provider()
    yield own
    own.upstream.stop()


@pytest.fixture(scope="module")
def converse() -> Iterator[Converse]:
    own = Converse()
    yield own
    own.stop()


@pytest.fixture(scope="module")
def guarded(provider: Provider, converse: Converse):
    toml = provider.upstream.toml("oai") + provider.upstream.toml("ant", kind="anthropic", base="")
    node = Node(toml=toml + converse.toml())
    try:
        node.start()
        apply(node, GUARDRAILS)
        yield node
    finally:
        node.stop()


@pytest.fixture(scope="module")
def secret(guarded: Node) -> str:
    return guarded.create_key("team", "--user-path", "/team")[1]


def apply(node: Node, documents: str) -> str:
    path = f"{node.dir}/guardrails.yaml"
    with open(path, "w", encoding="utf-8") as f:
        f.write(documents)
    return node.ctl("apply", "-f", path, "--wait", "all").stderr


def wait_for_usage(node: Node, *expected: str) -> None:
    """Waits until the latest usage rows say this of the guardrails, the newest first."""

    def latest() -> tuple[str, ...]:
        return tuple(row["guardrails"] for row in usage_rows(node, "/team")[: len(expected)])

    until(lambda: latest() == expected, f"the usage log says {expected}")


def test_openai_s_client_gets_and_sends_no_personal_data(guarded: Node, secret: str, provider: Provider) -> None:
    client = openai.OpenAI(base_url=f"{guarded.url}/v1", api_key=secret, max_retries=0)
    hello: Any = [
        {"role": "system", "content": "Own rules."},
        {"role": "user", "content": "I am bob@example.org, card 4111 1111 1111 1111"},
    ]
    whole = client.chat.completions.create(model="oai/answer", messages=hello)
    assert whole.choices[0].message.content == "Write to [EMAIL] or call nobody"
    sent = json.loads(provider.bodies[-1])["messages"]
    assert [m["content"] for m in sent] == ["Own rules.\n\nBe kind.", "I am [EMAIL], card [CREDIT_CARD]"]
    chunks = list(client.chat.completions.create(model="oai/answer", messages=hello, stream=True))
    assert "".join(c.choices[0].delta.content or "" for c in chunks) == "Write to [EMAIL] or call nobody"
    assert chunks[-1].choices[0].finish_reason == "stop"
    wait_for_usage(guarded, "redacted", "redacted")


def test_a_blocked_request_reaches_no_provider(guarded: Node, secret: str, provider: Provider) -> None:
    seen = len(provider.bodies)
    client = openai.OpenAI(base_url=f"{guarded.url}/v1", api_key=secret, max_retries=0)
    with pytest.raises(openai.BadRequestError) as e:
        client.chat.completions.create(model="oai/answer", messages=[{"role": "user", "content": "top secret 1"}])
    assert e.value.code == "guardrail_violation"
    assert "no-secrets" in e.value.message and "top secret" not in e.value.message
    with pytest.raises(anthropic.BadRequestError, match="no-secrets"):
        anthropic.Anthropic(base_url=guarded.url, api_key=secret, max_retries=0).messages.create(
            model="ant/answer", max_tokens=9, messages=[{"role": "user", "content": "top secret 1"}]
        )
    google = genai.Client(api_key=secret, http_options={"base_url": guarded.url})
    with pytest.raises(genai.errors.ClientError, match="no-secrets"):
        google.models.generate_content(model="oai/answer", contents="top secret 1")
    assert len(provider.bodies) == seen


@pytest.mark.parametrize("model", ["oai/secret", "ant/secret"])
def test_a_blocked_answer_reaches_no_client_in_any_protocol(guarded: Node, secret: str, model: str) -> None:
    hello: Any = [{"role": "user", "content": "hello"}]
    oai = openai.OpenAI(base_url=f"{guarded.url}/v1", api_key=secret, max_retries=0)
    ant = anthropic.Anthropic(base_url=guarded.url, api_key=secret, max_retries=0)
    with pytest.raises(openai.BadRequestError, match="no-secrets"):
        oai.chat.completions.create(model=model, messages=hello)
    text = ""
    with pytest.raises(openai.APIError, match="no-secrets"):
        for chunk in oai.chat.completions.create(model=model, messages=hello, stream=True):
            text += chunk.choices[0].delta.content or ""
    assert text == "It is "
    text = ""
    with pytest.raises(anthropic.APIStatusError, match="no-secrets"):
        with ant.messages.stream(model=model, max_tokens=9, messages=hello) as stream:
            for part in stream.text_stream:
                text += part
    assert text == "It is "
    google = genai.Client(api_key=secret, http_options={"base_url": guarded.url})
    with pytest.raises(genai.errors.ClientError, match="no-secrets"):
        google.models.generate_content(model=model, contents="hello")


def test_amazon_s_client_is_guarded_like_the_others(guarded: Node, secret: str, provider: Provider) -> None:
    amazon = AmazonConverse(guarded.url, secret)

    def said(text: str) -> list[Any]:
        return [{"role": "user", "content": [{"text": text}]}]

    def stream(model: str) -> Iterator[str]:
        with mock.patch.dict(os.environ, amazon.variables):
            answer = amazon.client.converse_stream(modelId=model, messages=said("hello"))
        for event in answer["stream"]:
            yield event.get("contentBlockDelta", {"delta": {"text": ""}})["delta"]["text"]

    answer = amazon.ask("oai/answer", said("I am bob@example.org"), system=[{"text": "Own rules."}])
    assert answer["output"]["message"]["content"] == [{"text": "Write to [EMAIL] or call nobody"}]
    sent = json.dumps(json.loads(provider.bodies[-1])["messages"])
    assert "Own rules." in sent and "Be kind." in sent and "I am [EMAIL]" in sent and "bob@" not in sent
    assert "".join(stream("ant/answer")) == "Write to [EMAIL] or call nobody"
    seen = len(provider.bodies)
    with pytest.raises(ClientError, match="no-secrets"):
        amazon.ask("oai/answer", said("top secret 1"))
    assert len(provider.bodies) == seen
    with pytest.raises(ClientError, match="no-secrets"):
        amazon.ask("oai/secret", said("hello"))
    text = ""
    with pytest.raises(EventStreamError, match="no-secrets"):
        for part in stream("oai/secret"):
            text += part
    assert text == "It is "


def test_cohere_s_client_is_guarded_like_the_others(guarded: Node, secret: str, provider: Provider) -> None:
    client: Any = cohere.ClientV2(secret, base_url=guarded.url, timeout=30)

    def said(text: str) -> list[Any]:
        return [{"role": "user", "content": text}]

    answer = client.chat(model="oai/answer", messages=said("I am bob@example.org"))
    assert answer.message.content[0].text == "Write to [EMAIL] or call nobody"
    sent = json.dumps(json.loads(provider.bodies[-1])["messages"])
    assert "Be kind." in sent and "I am [EMAIL]" in sent
    seen = len(provider.bodies)
    with pytest.raises(cohere.BadRequestError, match="no-secrets"):
        client.chat(model="oai/answer", messages=said("top secret 1"))
    assert len(provider.bodies) == seen
    with pytest.raises(cohere.BadRequestError, match="no-secrets"):
        client.chat(model="ant/secret", messages=said("hello"))
    events = list(client.chat_stream(model="ant/secret", messages=said("hello")))
    assert "".join(e.delta.message.content.text for e in events if e.type == "content-delta") == "It is "
    assert events[-1].delta.finish_reason == "ERROR" and "no-secrets" in events[-1].delta.error


def test_an_answer_gets_back_what_was_taken_out_of_its_request(guarded: Node, provider: Provider) -> None:
    apply(
        guarded,
        """
kind: Guardrail
name: borrowed
spec: {type: pii_redact, user_path: /restored, config: {restore: true}}
---
kind: Workflow
name: /#/restored
spec: {guardrails: [{ref: borrowed}]}
""",
    )
    key = guarded.create_key("restored", "--user-path", "/restored")[1]
    text = "Mail bob@example.org and ann@example.org, then bob@example.org"
    hello: Any = [{"role": "user", "content": text}]
    client = openai.OpenAI(base_url=f"{guarded.url}/v1", api_key=key, max_retries=0)
    assert client.chat.completions.create(model="oai/echo", messages=hello).choices[0].message.content == text
    assert "Mail [EMAIL_1] and [EMAIL_2], then [EMAIL_1]" in provider.bodies[-1]
    chunks = client.chat.completions.create(model="oai/echo", messages=hello, stream=True)
    assert "".join(c.choices[0].delta.content or "" for c in chunks) == text
    amazon = AmazonConverse(guarded.url, key)  # to a provider that speaks the same, whose frames are cut
    for model in ("bedrock/demo", "oai/echo"):
        with mock.patch.dict(os.environ, amazon.variables):
            said = [{"role": "user", "content": [{"text": text}]}]
            answer = amazon.client.converse_stream(modelId=model, messages=said)
        deltas = [e["contentBlockDelta"]["delta"]["text"] for e in answer["stream"] if "contentBlockDelta" in e]
        assert "".join(deltas) == text


def test_the_call_to_a_webhook_ends_at_its_timeout_while_the_request_goes_on() -> None:
    """A call that stayed open could be repeated on a new connection, from memory that had been freed."""
    closed = threading.Event()

    def stall(connection: Connection) -> None:
        connection.read_head()
        if connection.wait_closed():
            closed.set()

    def respond(connection: Connection, _head: str, _body: bytes) -> bool:
        connection.answer(json.dumps({"hook_closed": closed.wait(30)}))
        return True

    hook, upstream = Upstream(stall), Scripted({"m": respond})
    node = Node(upstream.toml("up"))
    try:
        node.start()
        config = {"url": f"{hook.url}/", "timeout_ms": 1000}
        spec = {"type": "webhook", "on_error": "allow", "config": config}
        apply(node, json.dumps({"kind": "Guardrail", "name": "hook", "spec": spec}))
        assert node.chat(node.create_key("k")[1], "up/m").json() == {"hook_closed": True}
    finally:
        node.stop()
        hook.stop()
        upstream.stop()


def test_a_webhook_blocks_and_replaces_texts(guarded: Node, provider: Provider) -> None:
    asked: list[dict[str, Any]] = []

    def check(connection: Connection, call: Call) -> None:
        assert call.head.startswith("POST /v1/texts HTTP/1.1\r\n")
        asked.append(call.json())
        texts = asked[-1]["texts"]
        if any("forbidden" in text for text in texts):
            connection.answer(json.dumps({"action": "block", "message": "Ask your manager."}))
        else:
            replaced = [text.replace("colour", "color") for text in texts]
            connection.answer(json.dumps({"action": "replace", "texts": replaced}))

    hook = Mock(check)
    apply(
        guarded,
        f"""
kind: Guardrail
name: hook
spec: {{type: webhook, direction: both, user_path: /hooked, config: {{url: "http://{hook.host}:{hook.port}/v1/texts"}}}}
---
kind: Workflow
name: /#/hooked
spec: {{guardrails: [{{ref: hook}}]}}
""",
    )
    key = guarded.create_key("hooked", "--user-path", "/hooked/x")[1]
    answer = guarded.chat(key, "oai/echo", "a colour")
    assert answer.json()["choices"][0]["message"]["content"] == "a color"
    assert "a color" in provider.bodies[-1]
    assert asked == [
        {"guardrail": "hook", "direction": "input", "user_path": "/hooked/x", "texts": ["a colour"]},
        {"guardrail": "hook", "direction": "output", "user_path": "/hooked/x", "texts": ["a color"]},
    ]
    until(lambda: b'provider="webhook/hook"' in request(guarded.dataplane_ops, "GET", "/metrics").body, "it is counted")
    seen = len(provider.bodies)
    refused = guarded.chat(key, "oai/echo", "forbidden")
    assert refused.status == 400 and refused.json()["error"]["message"] == "Ask your manager. (guardrail 'hook')"
    hook.stop()
    guarded.ctl("guardrails", "delete", "hook", "--wait", "all")
    assert guarded.chat(key, "oai/echo", "a colour").status == 503, "the workflow's guardrail is missing"
    assert len(provider.bodies) == seen


def test_a_long_conversation_is_checked_too(guarded: Node, secret: str, provider: Provider) -> None:
    story = "A long story. " * 100_000
    assert guarded.chat(secret, "oai/answer", story + "bob@example.org").status == 200
    sent = json.loads(provider.bodies[-1])["messages"]
    assert sent == [{"role": "system", "content": "Be kind."}, {"role": "user", "content": story + "[EMAIL]"}]
    seen = len(provider.bodies)
    assert guarded.chat(secret, "oai/answer", story + "top secret 1").status == 400
    assert len(provider.bodies) == seen


def test_a_workflow_decides_for_its_path_and_model(guarded: Node, provider: Provider) -> None:
    warned = apply(
        guarded,
        """
kind: Workflow
name: oai/answer#/free
spec: {features: {usage: true, guardrails: false}}
---
kind: Workflow
name: /#/free/strict
spec: {guardrails: [{ref: no-secrets}]}
""",
    )
    assert "no guardrail checks the requests" in warned and "not enforced" not in warned
    free = guarded.create_key("free", "--user-path", "/free/x")[1]
    strict = guarded.create_key("strict", "--user-path", "/free/strict")[1]
    mail = "mail bob@example.org, top secret 5"
    assert guarded.chat(free, "oai/answer", mail).status == 200
    assert mail in provider.bodies[-1] and "Be kind" not in provider.bodies[-1]
    assert guarded.chat(strict, "oai/answer", mail).status == 400
    assert guarded.chat(strict, "oai/answer", "mail bob@example.org").status == 200
    assert "bob@example.org" in provider.bodies[-1]
    assert guarded.chat(free, "ant/answer", mail).status == 400, "another model, so the guardrails of the path"


def test_a_workflow_switches_budgets_off_and_leaves_rate_limits(guarded: Node) -> None:
    price = {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": 0.5}
    admin(guarded, "PUT", "model-pricing/oai%2Fanswer", price)
    admin(guarded, "PUT", "budgets/path:%2Fthrifty@month", {"limit_usd": 0.1})
    key = new_key(guarded, {"requests_per_minute": 1}, user_path="/thrifty")
    assert guarded.chat(key, "oai/answer", "hello").json()["error"]["code"] == "insufficient_quota"
    apply(guarded, "kind: Workflow\nname: /#/thrifty\nspec: {features: {budget: false, guardrails: true}}\n")
    assert guarded.chat(key, "oai/answer", "hello").status == 200
    assert guarded.chat(key, "oai/answer", "hello").json()["error"]["code"] == "rate_limit_exceeded"


def test_who_sends_too_much_is_told_how_much_may_be_sent(guarded: Node) -> None:
    apply(
        guarded,
        """
kind: Guardrail
name: short
spec: {type: length_limit, user_path: /short, config: {max_characters: 20, max_messages: 1}}
""",
    )
    short = guarded.create_key("short", "--user-path", "/short")[1]
    assert guarded.chat(short, "ant/answer", "a short question").status == 200
    refused = guarded.chat(short, "ant/answer", "a question of more than twenty")
    said = "No more than 20 characters and 1 message may be sent (guardrail 'short')"
    assert refused.status == 400 and refused.json()["error"]["message"] == said


def test_a_judge_decides_before_the_provider_is_asked(guarded: Node, provider: Provider) -> None:
    apply(
        guarded,
        """
kind: Guardrail
name: quiet
spec: {type: llm_judge, user_path: /judged, config: {model: oai/judge, prompt: "Is this loud? {{text}}"}}
""",
    )
    judged = guarded.create_key("judged", "--user-path", "/judged")[1]
    assert guarded.chat(judged, "ant/answer", "softly").status == 200
    assert "Is this loud? softly" in provider.bodies[-2] and "Is this loud" not in provider.bodies[-1]
    refused = guarded.chat(judged, "ant/answer", "VERY LOUD")
    assert refused.status == 400 and refused.json()["error"]["message"] == "Guardrail 'quiet' blocked this request."
    assert "Is this loud? VERY LOUD" in provider.bodies[-1]
    guarded.ctl("guardrails", "delete", "quiet", "--wait", "all")


def test_a_changed_guardrail_applies_to_a_text_that_has_passed_before(guarded: Node) -> None:
    rule = "kind: Guardrail\nname: word\nspec: {type: regex_block, user_path: /changed, config: {patterns: [%s]}}\n"
    key = guarded.create_key("changed", "--user-path", "/changed")[1]
    text = "a long text that is remembered " * 40 + "beta"
    for word, status in (("alpha", 200), ("beta", 400), ("gamma", 200), ("beta", 400)):
        apply(guarded, rule % word)
        assert [guarded.chat(key, "oai/answer", text).status for _ in range(2)] == [status, status]
    guarded.ctl("guardrails", "delete", "word", "--wait", "all")


def test_aurora_ctl_says_what_would_become_of_a_request(guarded: Node) -> None:
    path = f"{guarded.dir}/request.json"
    with open(path, "w", encoding="utf-8") as f:
        json.dump({"model": "oai/answer", "messages": [{"role": "user", "content": "I am bob@example.org"}]}, f)
    told = json.loads(guarded.ctl("workflows", "test", "-f", path).stdout)
    assert told["workflow"] is None and told["guardrails"] == ["no-secrets", "pii", "manners"]
    assert [m["content"] for m in told["body"]["messages"]] == ["Be kind.", "I am [EMAIL]"]
    told = json.loads(guarded.ctl("workflows", "test", "-f", path, "--user-path", "/free/strict").stdout)
    assert told == {"workflow": "/#/free/strict", "guardrails": ["no-secrets"], "result": "passed"}


def test_the_metric_counts_what_guardrails_did(guarded: Node, secret: str) -> None:
    assert guarded.chat(secret, "oai/answer", "top secret 1").status == 400
    wait_for_usage(guarded, "blocked by no-secrets")
    metrics = request(guarded.dataplane_ops, "GET", "/metrics").body.decode()
    assert 'aurora_guardrail_requests_total{result="blocked"}' in metrics
