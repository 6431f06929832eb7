"""The search tool of each vendor runs at the others."""

import json
from collections.abc import Iterator
from typing import Any

import anthropic
import openai
import pytest
from support import replay, searching
from support.node import Node, Response, until
from support.outcomes import outcome_of
from support.released import admin
from support.searching import CITED, FOUND, QUERY, URL, Json, Searching

from translation.rig import dropped

CLAUDE, LLAMA = "messages/claude-sonnet-4-5", "llama/us.meta.llama4-maverick-17b-instruct-v1:0"
TARGETS = {"responses": "openai/gpt-5", "messages": CLAUDE, "gemini": "gemini/gemini-3-pro", "chat": "perplexity/sonar"}
SEARCH: dict[str, Json] = {
    "chat": {"web_search_options": {}},
    "responses": {"tools": [{"type": "web_search"}]},
    "messages": {"tools": [{"type": "web_search_20250305", "name": "web_search"}]},
    "gemini": {"tools": [{"googleSearch": {}}]},
}
PAIRS = [(c, p) for c in SEARCH for p in TARGETS if c != p and (c, p) != ("chat", "responses")]


class Gateway:
    def __init__(self, node: Node, models: Searching) -> None:
        self.node, self.models, self.key = node, models, node.create_key()[1]

    def send(self, client: str, model: str, body: Json, stream: bool = False, key: str = "") -> Response:
        return replay.send(self.node, key or self.key, client, model, replay.HELLO[client] | body, stream)

    def alias(self, name: str, model: str, **more: Any) -> None:
        admin(self.node, "PUT", f"aliases/{name}?wait=all", {"targets": [{"model": model}], **more})


@pytest.fixture(scope="module")
def gateway() -> Iterator[Gateway]:
    models = Searching()
    node = Node(searching.toml(f"{models.host}:{models.port}"))
    try:
        yield Gateway(node.start(), models)
    finally:
        node.stop()
        models.stop()


@pytest.mark.parametrize("stream", (False, True))
@pytest.mark.parametrize(("client", "provider"), PAIRS)
def test_a_request_for_a_search_gets_the_text_and_its_source(
    gateway: Gateway, client: str, provider: str, stream: bool
) -> None:
    response = gateway.send(client, TARGETS[provider], SEARCH[client], stream)
    assert outcome_of(client, response.status, response.body).text == FOUND.text, response.body
    assert URL.encode() in response.body and dropped(response) == []


def test_anthropics_sdk_reads_the_search_and_claude_does_not_get_it_back(gateway: Gateway) -> None:
    client = anthropic.Anthropic(base_url=gateway.node.url, api_key=gateway.key)
    request = {"model": "openai/gpt-5", **replay.HELLO["messages"], **SEARCH["messages"]}
    with client.messages.stream(**request) as stream:
        messages = [stream.get_final_message(), client.messages.create(**request)]
    for message in messages:
        use, result, text = anthropic.types.Message.model_validate(message.to_dict()).content
        assert (use.input, result.tool_use_id, result.content[0].url) == ({"query": QUERY}, use.id, URL)
        assert text.citations[0].url == URL and message.usage.server_tool_use.web_search_requests == 1
    turn = {"role": "assistant", "content": message.to_dict()["content"]}
    gateway.send("messages", CLAUDE, {"messages": [*request["messages"], turn, *request["messages"]]})
    assert gateway.models.sent["messages"][1]["content"] == [{"type": "text", "text": FOUND.text}]


def test_openai_gets_the_blocked_domains_of_anthropics_sdk(gateway: Gateway) -> None:
    client = anthropic.Anthropic(base_url=gateway.node.url, api_key=gateway.key)
    tool = SEARCH["messages"]["tools"][0] | {"blocked_domains": ["a.org"]}
    client.messages.create(model="openai/gpt-5", tools=[tool], **replay.HELLO["messages"])
    assert gateway.models.sent["tools"] == [{"type": "web_search", "filters": {"blocked_domains": ["a.org"]}}]


def test_openais_sdk_reads_one_message_with_the_cited_span(gateway: Gateway) -> None:
    client = openai.OpenAI(base_url=f"{gateway.node.url}/v1", api_key=gateway.key)
    request = {"model": CLAUDE, "input": "hi", **SEARCH["responses"]}
    with client.responses.stream(**request) as stream:
        responses = [stream.get_final_response(), client.responses.create(**request)]
    for response in responses:
        search, message = response.output
        (citation,) = message.content[0].annotations
        assert (search.action.query, search.action.sources[0].url) == (QUERY, URL)
        assert response.output_text[citation.start_index : citation.end_index] == CITED


def test_each_search_has_its_providers_price(gateway: Gateway) -> None:
    key_id, key = gateway.node.create_key("billed")
    for client, provider in (("messages", "responses"), ("responses", "messages")):
        for stream in (False, True):
            gateway.send(client, TARGETS[provider], SEARCH[client], stream, key)

    def rows() -> list[Json]:
        entries = admin(gateway.node, "GET", "usage/log")["entries"]
        return [row for row in entries if row["auth_key_id"] == key_id and row["provider"]]

    until(lambda: len(rows()) == 4, "the rows are written")
    assert {(int(row["web_searches"]), int(row["cost_nano_usd"]) // 10**6) for row in rows()} == {(1, 10)}


def test_a_search_beside_functions_runs_only_if_the_alias_allows_it(gateway: Gateway) -> None:
    function = {"type": "function", "name": "f"}
    for enabled, live in ((False, True), (True, False), (True, True)):
        gateway.alias("agent", CLAUDE, web_search=enabled)
        response = gateway.send(
            "responses", "agent", {"tools": [function, {"type": "web_search", "external_web_access": live}]}
        )
        assert dropped(response) == ([] if enabled and live else ["web_search"])
        assert ("web_search" in json.dumps(gateway.models.sent)) == (enabled and live)


def test_the_search_model_serves_only_searches_and_only_for_keys_that_may_use_it(gateway: Gateway) -> None:
    gateway.alias("local", LLAMA, search_model="openai/gpt-5")
    assert URL.encode() in gateway.send("messages", "local", SEARCH["messages"]).body
    assert gateway.send("messages", "local", {}).status == 200 and "/llama/" in gateway.models.paths[-1]
    assert gateway.send("chat", "local", {"logit_bias": {"1": 1}}).status == 400
    key = admin(gateway.node, "POST", "auth-keys?wait=all", {"name": "k", "allowed_providers": ["llama"]})["value"]
    response = gateway.send("messages", "local", SEARCH["messages"], key=key)
    assert response.status == 400 and b"search_model" in response.body
