"""Providers as companies reach them: with fixed headers, through a role, and with each cloud's own formats."""

import base64
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs

import pytest
from support import converse, polyglot, replay
from support.node import Node, Response, until
from support.released import admin
from support.upstream import Call, Connection, Mock

Json = dict[str, Any]
OK = polyglot.Said("", "ok", [])
ROLE, OWN_SECRET, TENANT = "arn:aws:iam::123456789012:role/team/bedrock", "own-secret", "tenant0secret0value0123456789"
EXTERNAL_ID = "team+a=1@example"
OWN_KEYS = f"{converse.KEY_ID}:{OWN_SECRET}:{converse.TOKEN}"


def assume_role(head: str, body: bytes) -> tuple[int, str]:
    form = parse_qs(body.decode())
    if converse.signature_fault(head, body, "sts", OWN_SECRET) or (form["Action"], form["RoleArn"]) != (
        ["AssumeRole"],
        [ROLE],
    ):
        return 403, "<ErrorResponse/>"
    if form.get("ExternalId") != [EXTERNAL_ID]:
        return 403, "<ErrorResponse/>"
    keys = {
        "AccessKeyId": converse.KEY_ID,
        "SecretAccessKey": converse.SECRET,
        "SessionToken": converse.TOKEN,
        "Expiration": "2099-01-01T00:00:00Z",
    }
    return 200, "".join(f"<{name}>{value}</{name}>" for name, value in keys.items())


def vertex_embeddings(path: str, body: Json) -> tuple[int, Json]:
    """A vector has the length of its text and the requested dimensions."""
    if path.endswith("/publishers/google/models/gemini-embedding-2:embedContent"):
        values = [len(body["content"]["parts"][0]["text"]), body["embedContentConfig"]["outputDimensionality"]]
        return 200, {"embedding": {"values": values}, "usageMetadata": {"promptTokenCount": 4}}
    if not path.endswith(":predict") or "embedding-2" in path or ("gemini" in path and len(body["instances"]) > 1):
        return 400, {}
    vectors = [[len(each["content"]), body["parameters"]["outputDimensionality"]] for each in body["instances"]]
    return 200, {"predictions": [{"embeddings": {"values": v, "statistics": {"token_count": 4}}} for v in vectors]}


def respond(head: str, body: bytes) -> tuple[int, Any]:
    path = head.split()[1]
    if path == "/":
        return assume_role(head, body)
    if path.endswith("/converse"):
        return (403, {}) if converse.signature_fault(head, body) else (200, polyglot.converse_whole(OK))
    if "embedding" in path:
        return vertex_embeddings(path, json.loads(body))
    detail = [{"type": "extra_forbidden", "loc": ["body", "tools", 0], "msg": "Extra inputs", "input": "private"}]
    return {
        "bedrock": (200, {"embeddings": [[0.5]]}),
        "vertex": (200, polyglot.messages_whole(OK)),
        "mistral": (422, {"object": "error", "message": {"detail": detail}, "type": "invalid_request_error"}),
        "anthropic": (404, {"type": "error", "error": {"type": "not_found_error", "message": "model: claude-2"}}),
        "openai": (200, polyglot.chat_whole(OK)),
    }[path.split("/")[1]]


class Clouds(Mock):
    def __init__(self, folder: Path) -> None:
        super().__init__()
        self.key = ""
        profile = folder / "credentials"
        profile.write_text(
            f"[own]\naws_access_key_id={converse.KEY_ID}\naws_secret_access_key={OWN_SECRET}\naws_session_token={converse.TOKEN}\n"
        )
        self.node = Node(
            f'[providers.chained]\ntype = "bedrock"\nbase_url = "{self.url}"\ntoken_url = "{self.url}"\n'
            f'region = "{converse.REGION}"\napi_key = "profile:own"\nrole_arn = "{ROLE}"\n'
            f'external_id = "{EXTERNAL_ID}"\n',
            AWS_SHARED_CREDENTIALS_FILE=str(profile),
        )

    def handle(self, connection: Connection, call: Call) -> None:
        status, reply = respond(call.head, call.body)
        count = "x-amzn-bedrock-input-token-count: 11\r\n" if "/invoke " in call.head else ""
        connection.answer(reply if isinstance(reply, str) else json.dumps(reply), status, count)

    def spec(self, kind: str, **more: Any) -> Json:
        return {"type": kind, "base_url": f"{self.url}/{kind}", "credentials": [{"api_key": "a-key"}], **more}

    def store(self, kind: str, **more: Any) -> None:
        admin(self.node, "PUT", f"providers/{kind}?wait=all", self.spec(kind, **more))

    def post(self, path: str, body: Json, headers: dict[str, str] | None = None) -> Response:
        return self.node.request(self.node.proxy, "POST", path, body, {"x-api-key": self.key, **(headers or {})})

    def message(self, model: str, headers: dict[str, str] | None = None) -> Response:
        return self.post("/v1/messages", replay.HELLO["messages"] | {"model": model}, headers)

    def sent(self, header: str) -> list[str]:
        return re.findall(rf"^{header}: ([^\r]*)", self.calls[-1].head, re.I | re.M)

    def restart(self, **env: str) -> None:
        self.node.extra_env |= env
        for action in (self.node.kill, self.node.spawn):
            for plane in ("controlplane", "dataplane"):
                action(plane)
        self.node.wait_ready()


@pytest.fixture(scope="module")
def clouds(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Clouds]:
    clouds = Clouds(tmp_path_factory.mktemp("clouds"))
    try:
        clouds.key = clouds.node.start().create_key()[1]
        yield clouds
    finally:
        clouds.node.stop()
        clouds.stop()


def test_stored_keys_and_an_identity_assume_a_role(clouds: Clouds) -> None:
    clouds.store(
        "bedrock",
        role_arn=ROLE,
        external_id=EXTERNAL_ID,
        region=converse.REGION,
        token_url=clouds.url,
        credentials=[{"api_key": OWN_KEYS}],
    )
    until(lambda: clouds.message("bedrock/m").status == 200, "the role is assumed")
    assert clouds.message("chained/m").status == 200


@pytest.mark.parametrize(
    ("kind", "fields", "error"),
    [
        ("bedrock", {"role_arn": "bedrock"}, "want arn:aws:iam::ACCOUNT:role/NAME"),
        ("bedrock", {"role_arn": ROLE}, "role_arn needs ACCESS_KEY_ID:SECRET"),
        ("bedrock", {"external_id": "abc"}, "only with role_arn"),
        ("bedrock", {"role_arn": ROLE, "external_id": "a b"}, "want 2 to 1224"),
        ("openai", {"role_arn": ROLE}, "only for the type bedrock"),
        ("openai", {"headers": [{"name": "Host", "value": "v"}]}, "controlled by the node"),
        ("openai", {"headers": [{"name": "authorization", "value": "v"}]}, "credential; remove one"),
        ("openai", {"headers": [{"name": "a", "value": "v\r\nb: c"}]}, "printable ASCII"),
        ("openai", {"headers": [{"name": "a", "value": " "}]}, "required"),
    ],
)
def test_an_invalid_provider_is_rejected(clouds: Clouds, kind: str, fields: Json, error: str) -> None:
    with pytest.raises(AssertionError, match=error):
        clouds.store(kind, token_url=clouds.url, **fields)


@pytest.mark.parametrize("model", ("text-embedding-005", "gemini-embedding-001", "gemini-embedding-2"))
def test_vertex_ai_embeds_texts(clouds: Clouds, model: str) -> None:
    clouds.store("vertex")
    response = clouds.post(
        "/v1/embeddings", {"model": f"vertex/{model}", "input": ["a", "abc"], "dimensions": 2}
    ).json()
    assert ([row["embedding"] for row in response["data"]], response["usage"]["total_tokens"]) == ([[1, 2], [3, 2]], 8)
    body = {"content": {"parts": [{"text": "a"}]}, "outputDimensionality": 2}
    assert clouds.post(f"/v1beta/models/vertex/{model}:embedContent", body).json()["embedding"] == {"values": [1, 2]}


def test_vertex_ai_loses_only_the_betas_that_it_is_known_to_reject(clouds: Clouds) -> None:
    clouds.store("vertex")
    files = "files-api-2025-04-14"
    for kept in ([], ["context-1m-2025-08-07"], ["novel"]):
        response = clouds.message("vertex/claude-sonnet-4-5", {"Anthropic-Beta": ", ".join([files, *kept])})
        assert (clouds.sent("anthropic-beta"), response.headers["x-aurora-dropped"]) == (
            kept,
            f"anthropic-beta.{files}",
        )


def test_coheres_embeddings_on_bedrock_are_billed_by_the_header(clouds: Clouds) -> None:
    clouds.store("bedrock")
    model = "cohere.embed-english-v3"
    assert (
        clouds.post("/v1/embeddings", {"model": f"bedrock/{model}", "input": "a"}).json()["usage"]["total_tokens"] == 11
    )

    def billed() -> list[int]:
        return [
            int(row["input_tokens"])
            for row in admin(clouds.node, "GET", "usage/log")["entries"]
            if row["model"] == model
        ]

    until(lambda: billed() == [11], "the tokens are recorded")


def test_mistrals_validation_error_keeps_its_message(clouds: Clouds) -> None:
    clouds.store("mistral")
    assert clouds.message("mistral/m").json()["error"]["message"] == "body.tools.0: Extra inputs"


def test_a_retired_model_falls_back_and_raises_one_event(clouds: Clouds) -> None:
    clouds.store("anthropic")
    clouds.store("openai")
    admin(
        clouds.node,
        "PUT",
        "aliases/old?wait=all",
        {"targets": [{"model": "anthropic/claude-2"}, {"model": "openai/m", "order": 1}]},
    )
    assert [clouds.message("old").status for _ in range(3)] == [200] * 3
    until(
        lambda: "model claude-2 of provider anthropic is unknown" in clouds.node.ctl("events", "tail").stdout,
        "the event is stored",
    )
    assert clouds.node.ctl("events", "tail").stdout.count("model_unknown") == 1


def test_a_fixed_header_replaces_the_clients_and_is_kept_like_a_credential(clouds: Clouds, tmp_path: Path) -> None:
    node, file = clouds.node, tmp_path / "policy.json"
    (tmp_path / "tenant").write_text(TENANT + "\n")
    spec = clouds.spec("openai", credentials=[], headers=[{"name": "X-Tenant", "value": "file:tenant"}])
    spec["forward_headers"] = ["x-tenant", "x-kept"]
    file.write_text(json.dumps({"kind": "Provider", "name": "fronted", "spec": spec}))
    node.ctl("apply", "-f", str(file))
    file.write_text(node.ctl("export").stdout)
    node.ctl("apply", "-f", str(file))
    node.ctl("providers", "set", "fronted", "--models", "m")
    moved = node.ctl("providers", "set", "fronted", "--base-url", "http://127.0.0.2:9", check=False)
    assert "a stored secret is not sent to another host" in moved.stderr

    old_key = node.env()["AURORA_ENCRYPTION_KEY"]
    clouds.restart(AURORA_ENCRYPTION_KEY=base64.b64encode(b"n" * 32).decode(), AURORA_ENCRYPTION_KEY_PREVIOUS=old_key)
    node.ctl("providers", "reencrypt")
    del node.extra_env["AURORA_ENCRYPTION_KEY_PREVIOUS"]
    clouds.restart()

    assert clouds.message("fronted/m", {"x-tenant": "other", "x-kept": "1"}).status == 200
    assert (clouds.sent("x-tenant"), clouds.sent("x-kept")) == ([TENANT], ["1"])
    assert TENANT not in file.read_text() + node.log("controlplane") + node.log("dataplane")
    assert not any(TENANT.encode() in path.read_bytes() for path in Path(node.state).rglob("*.*") if path.is_file())
