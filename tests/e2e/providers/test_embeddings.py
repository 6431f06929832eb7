"""Embeddings with real clients, at providers that enforce their limits on texts and tokens."""

import itertools
import threading
from collections.abc import Iterator
from typing import Any

import openai
import pytest
from langchain_openai import OpenAIEmbeddings
from support import converse
from support.billed_cluster import ProviderlessNode, admin, new_key, set_budget, spent, usage_rows
from support.google_client import gemini_client, vertex_client
from support.node import until
from support.strict.google import PROJECT, Json, JsonServer, only, require
from support.upstream import Call

GEMINI, TITAN = "gemini/gemini-embedding-001", "bedrock/amazon.titan-embed-text-v2:0"
VERTEX = ["vertex/text-embedding-005", "vertex/gemini-embedding-001", "vertex/gemini-embedding-2"]
TEXTS = [f"{number:0100}" for number in range(1000)]
numbers = itertools.count()


class Embedders(JsonServer):
    """A text is a number, each of whose digits is a token. Its vector repeats that number."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.billed = 0
        self.options: set[tuple[Any, ...]] = set()
        self.failures: dict[str, int] = {}  # The call with this text fails once with this status.
        super().__init__()

    def embed(self, texts: list[str], most: int, dimensions: int | None = None) -> tuple[list[list[int]], int]:
        require(0 < len(texts) <= most, f"At most {most} texts")
        with self.lock:
            for text in texts:
                require(text not in self.failures, "Failed on purpose", self.failures.pop(text, 0))
            self.billed += (tokens := sum(map(len, texts)))
        return [[int(text)] * (dimensions or 1) for text in texts], tokens

    def gemini(self, requests: list[Json]) -> bytes:
        for one in requests:
            only(one, "model content taskType title outputDimensionality")
            require(one.get("model") == "models/gemini-embedding-001", "Model does not match")
            self.options.add((one.get("taskType"), one.get("title")))
        dimensions = requests[0].get("outputDimensionality", 1)
        vectors, tokens = self.embed([one["content"]["parts"][0]["text"] for one in requests], 100)
        # The numbers take as many bytes as in Google's indented responses.
        rows = ['{"values": [' + ",".join([f"\n        {one[0]}.00000000"] * dimensions) + "]}" for one in vectors]
        return f'{{"embeddings": [{",".join(rows)}], "usageMetadata": {{"promptTokenCount": {tokens}}}}}'.encode()

    def vertex(self, path: str, body: Json) -> Json:
        if path.endswith("gemini-embedding-2:embedContent"):
            only(body, "content embedContentConfig")
            config = body.get("embedContentConfig", {})
            self.options.add((config.get("taskType"), config.get("title")))
            vectors, tokens = self.embed([body["content"]["parts"][0]["text"]], 1, config.get("outputDimensionality"))
            return {"embedding": {"values": vectors[0]}, "usageMetadata": {"promptTokenCount": tokens}}

        only(body, "instances parameters")
        texts = [one["content"] for one in body["instances"]]
        require(path.endswith(":predict") and sum(map(len, texts)) <= 20_000, "The model supports up to 20000 tokens")
        self.options |= {(one.get("task_type"), one.get("title")) for one in body["instances"]}
        vectors, _ = self.embed(
            texts, 1 if "gemini" in path else 250, body.get("parameters", {}).get("outputDimensionality")
        )
        rows = [{"values": v, "statistics": {"token_count": len(text)}} for v, text in zip(vectors, texts, strict=True)]
        return {"predictions": [{"embeddings": row} for row in rows]}

    def respond(self, call: Call) -> Json | bytes:
        require(call.method == "POST", "No such path", 404)
        body = call.json()
        if call.path == "/v1beta/models/gemini-embedding-001:batchEmbedContents":
            return self.gemini(body["requests"])
        if call.path.startswith(f"/v1/{PROJECT}/publishers/google/models/"):
            return self.vertex(call.path, body)
        if call.path == "/v2/embed":
            vectors, tokens = self.embed(body["texts"], 96)
            return {"embeddings": {"float": vectors}, "meta": {"billed_units": {"input_tokens": tokens}}}

        require(call.path.endswith("/invoke") and not converse.signature_fault(call.head, call.body), "Forbidden", 403)
        if "cohere" in call.path:
            vectors, call.reply_headers["x-amzn-bedrock-input-token-count"] = self.embed(body["texts"], 96)
            return {"embeddings": vectors}
        vectors, tokens = self.embed([body["inputText"]], 1)
        return {"embedding": vectors[0], "inputTextTokenCount": tokens}


class Rig:
    def __init__(self) -> None:
        self.provider = Embedders()
        url, self.path, self.key = self.provider.url, "", ""
        self.node = ProviderlessNode(
            f'[providers.gemini]\nbase_url = "{url}"\napi_key = "k"\n'
            f'[providers.cohere]\nbase_url = "{url}"\napi_key = "k"\n'
            f'[providers.vertex]\nbase_url = "{url}/v1/{PROJECT}"\napi_key = "k"\n'
            f'[providers.bedrock]\nbase_url = "{url}"\nregion = "{converse.REGION}"\n'
            f'api_key = "{converse.KEY_ID}:{converse.SECRET}:{converse.TOKEN}"\n'
        )

    def embed(self, model: str, **more: Any) -> list[list[float]]:
        client = OpenAIEmbeddings(
            model=model,
            base_url=f"{self.node.url}/v1",
            api_key=self.key,
            check_embedding_ctx_length=False,
            max_retries=0,
            **more,
        )
        return client.embed_documents(TEXTS)

    def check_bill(self) -> None:
        def logged() -> int:
            return sum(int(row.get("input_tokens", 0)) for row in usage_rows(self.node, self.path))

        until(lambda: logged() == spent(self.node, self.path) == self.provider.billed > 0, "the provider's bill", 30)


@pytest.fixture(scope="module")
def started() -> Iterator[Rig]:
    rig = Rig()
    try:
        admin(rig.node.start(), "PUT", "model-pricing/%2F", {"input_per_mtok": 1, "output_per_mtok": 0})
        yield rig
    finally:
        rig.node.stop()
        rig.provider.stop()


@pytest.fixture
def rig(started: Rig) -> Rig:
    started.path = f"/team{next(numbers):03}"
    started.key = new_key(started.node, started.path)
    set_budget(started.node, started.path)
    started.provider.billed, started.provider.options = 0, set()
    return started


@pytest.mark.parametrize("model", (GEMINI, *VERTEX, "cohere/embed-v4.0", "bedrock/cohere.embed-english-v3", TITAN))
def test_langchain_embeds_a_thousand_texts(rig: Rig, model: str) -> None:
    assert rig.embed(model) == [[number] for number in range(1000)]
    rig.check_bill()


def test_the_responses_together_may_exceed_the_limit_on_one_body(rig: Rig) -> None:
    assert [(one[-1], len(one)) for one in rig.embed(GEMINI, dimensions=3072)] == [(n, 3072) for n in range(1000)]


def test_paid_calls_are_billed_although_another_one_fails(rig: Rig) -> None:
    rig.provider.failures[TEXTS[550]] = 400
    with pytest.raises(openai.BadRequestError, match="Failed on purpose"):
        rig.embed(GEMINI)
    rig.check_bill()


@pytest.mark.parametrize("status", (500, 429))
def test_a_retry_repeats_no_paid_call(rig: Rig, status: int) -> None:
    rig.provider.failures[TEXTS[550]] = status
    assert rig.embed("cohere/embed-v4.0") == [[number] for number in range(1000)]
    assert (rig.provider.billed, rig.provider.failures) == (100_000, {})
    rig.check_bill()


@pytest.mark.parametrize("status", (500, 429))
def test_attempts_that_add_vectors_use_up_no_retries(rig: Rig, status: int) -> None:
    rig.provider.failures = dict.fromkeys(TEXTS[50::100], status)
    assert rig.embed(TITAN) == [[number] for number in range(1000)]
    assert (rig.provider.billed, rig.provider.failures) == (100_000, {})
    rig.check_bill()


@pytest.mark.parametrize("target", (GEMINI, *VERTEX))
def test_googles_sdk_keeps_dimensions_task_and_title_in_both_modes(rig: Rig, target: str) -> None:
    config = {"output_dimensionality": 3, "task_type": "CODE_RETRIEVAL_QUERY", "title": "Notes"}
    vertex, gemini = vertex_client(rig.node.url, rig.key), gemini_client(rig.node.url, rig.key)
    # In its mode for Vertex AI, the SDK chooses one of three methods by the name and the number of texts.
    for sdk, alias in ((vertex, "gemini-embedding-001-ours"), (vertex, "ours"), (gemini, "ours")):
        admin(rig.node, "PUT", f"aliases/{alias}?wait=all", {"targets": [{"model": target}]})
        for count in (1, 2, 101):
            embeddings = sdk.models.embed_content(model=alias, contents=TEXTS[:count], config=config).embeddings
            assert [one.values for one in embeddings] == [[number] * 3 for number in range(count)]
    assert rig.provider.options == {("CODE_RETRIEVAL_QUERY", "Notes")}
    rig.check_bill()
