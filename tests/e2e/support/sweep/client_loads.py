"""The loads of the client API: one for each row of its table, chosen by the row's rules. Bodies grow with the size."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any, NamedTuple

from support.plans import secret_of
from support.sweep.company import Company
from support.sweep.load import FLAT, LINEAR, Load, Values, filled

TABLE = Path(__file__).resolve().parents[4] / "dataplane/http/routes/table.cc"
# The paths of the patterns that have a model in them. "%s" is the pattern's last argument.
PATHS = {
    "GoogleMethod": "/v1beta/models/{model}%s",
    "AroundModel": "/model/{model}%s",
    "BedrockClaude": "/model/{model}%s",
    "VertexClaude": "/v1/publishers/anthropic/models/{model}%s",
    "kVertexCounter": "/v1/publishers/anthropic/models/count-tokens:rawPredict%s",
}
PROVIDERS = {"Chat": "openai", "Responses": "openai", "Messages": "anthropic", "Gemini": "gemini", "Cohere": "cohere"}


class Row(NamedTuple):
    path: str
    protocol: str
    rules: str

    @property
    def name(self) -> str:
        return f"{self.path} ({self.rules})"


class Request(NamedTuple):
    body: Any = None  # Without one it is a GET.
    model: str = "chat"
    below: str = ""  # It follows a prefix.
    status: int = 200


def rows() -> list[Row]:
    text = TABLE.read_text()
    pattern = r'\{\s*(\w+)(?:\((?:"[^"]*", )?"([^"]*)"\))?,\s*"[^"]*",\s*Protocol::k(\w+),[^{}]*?rules::k(\w+)'
    found = [
        Row(PATHS.get(form, "%s") % path, protocol, rules) for form, path, protocol, rules in re.findall(pattern, text)
    ]
    assert len(found) == text.count("rules::k"), f"{TABLE} has a row of an unknown form"
    return list(dict.fromkeys(found))


TURNS = [
    {"role": "user", "content": "{text}"},
    {"role": "assistant", "content": "Yes."},
    {"role": "user", "content": "Hi"},
]
MESSAGES = Request({"model": "{model}", "max_tokens": 100, "messages": TURNS})
CONTENTS = {"contents": [{"role": "user", "parts": [{"text": "{text}"}]}, {"role": "user", "parts": [{"text": "Hi"}]}]}
CONVERSE = Request({"system": [{"text": "{text}"}], "messages": [{"role": "user", "content": [{"text": "Hi"}]}]})
INPUT = Request({"model": "{model}", "input": "{text}"}, "{provider}/m")
PROMPT = Request({"model": "{model}", "prompt": "{text}"}, "{provider}/m")
STORED = Request({"description": "{text}"})
EMBEDDING = {"content": {"parts": [{"text": "{text}"}]}}

REQUESTS = {
    **dict.fromkeys(("Chat", "Messages", "CohereChat", "CountTokens"), MESSAGES),
    **dict.fromkeys(
        ("Responses", "InputTokens"), Request({"model": "{model}", "instructions": "{text}", "input": "Hi"})
    ),
    **dict.fromkeys(("GoogleGenerate", "GoogleStream", "GoogleCount"), Request(CONTENTS)),
    **dict.fromkeys(("Converse", "ConverseStream"), CONVERSE),
    **dict.fromkeys(("Embedding", "Moderation", "Opaque", "Speech", "Recognition", "Interaction", "GoogleCall"), INPUT),
    **dict.fromkeys(("Completion", "Image", "Video"), PROMPT),
    **dict.fromkeys(("Account", "FreeStorage", "PaidStorage", "Conversations"), STORED),
    **dict.fromkeys(("Batch", "GoogleStored", "GoogleVideo", "StoredResponse", "StoredChat"), Request(below="object1")),
    **dict.fromkeys(("GooglePredict", "GoogleNewVideo"), Request({"instances": [{"prompt": "{text}"}]}, "gemini/m")),
    **dict.fromkeys(("GoogleNewBatch", "GoogleNewEmbeddingBatch"), Request({"batch": STORED.body}, "gemini/m")),
    **dict.fromkeys(("Key", "KeyUsage", "KeyPage", "LiteLlm"), Request()),
    "ModelList": Request(below="chat"),
    "Rerank": Request({"model": "{model}", "query": "Hi", "documents": ["{text}"]}, "{provider}/m"),
    "GoogleEmbedOne": Request(EMBEDDING, "gemini/m"),
    "GoogleEmbed": Request({"requests": [EMBEDDING]}, "gemini/m"),
    "GoogleNewCache": Request({"model": "{model}"} | CONTENTS, "gemini/m"),
    "Passthrough": Request(MESSAGES.body, "demo", below="demo/v1/chat/completions"),
    "Mcp": Request({"jsonrpc": "2.0", "id": 1, "method": "tools/list"}),
    "Unsupported": Request(below="calls", status=400),
}
BY_PATH = {"/model/{model}/count-tokens": Request({"input": {"invokeModel": {"body": "{encoded}"}}})}
REASONS = {
    **dict.fromkeys(("SocketTurns", "Realtime"), "is a WebSocket, whose messages tools/bench --agents times"),
    **dict.fromkeys(("AgentBudget", "Discard"), "is served only with an identity provider"),
    "RealtimeSecret": "signs one small token for a WebSocket",
    **dict.fromkeys(("SignIn", "McpMetadata"), "needs an identity provider; tools/bench --tokens times its tokens"),
}
# These show a key its own usage or settings.
OF_ONE_KEY = {"Key", "KeyUsage", "KeyPage", "LiteLlm", "ModelList"}


def load_of(row: Row, request: Request) -> Load:
    provider = PROVIDERS.get(row.protocol, "")
    is_of_account = request is STORED or request.below == "object1"
    # A developer's key of the team with a guardrail makes every call that such a key may make.
    secret = secret_of("key-6" if not is_of_account and request.model == "chat" else "operator")
    headers = {"authorization": f"Bearer {secret}"} | ({"x-aurora-provider": provider} if is_of_account else {})
    is_collection = row.path.endswith("/") or row.rules in ("GoogleVideo", "Unsupported")
    path = f"{row.path.rstrip('/')}/{request.below}" if request.below and is_collection else row.path

    def run(company: Company, values: Values) -> None:
        values = values | {"model": filled(request.model, {"provider": provider})}
        method = "GET" if request.body is None else "POST"
        response = company.node.request(
            company.node.proxy, method, filled(path, values), filled(request.body, values), headers
        )
        assert response.status == request.status, f"{response.status} {response.body[:300]!r}"

    return Load(f"client {row.path}", run, (row.name,), FLAT if row.rules in OF_ONE_KEY else LINEAR)


def loads() -> list[Load]:
    return [load_of(row, BY_PATH.get(row.path, REQUESTS[row.rules])) for row in rows() if row.rules in REQUESTS]


def reasons() -> dict[str, str]:
    return {row.name: REASONS[row.rules] for row in rows() if row.rules in REASONS}
