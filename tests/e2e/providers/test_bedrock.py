"""Amazon Bedrock as a provider: the official clients of other protocols reach it, and every request is signed."""

import base64
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import openai
import pytest
from clients.test_clients import (
    TEXT,
    AmazonConverse,
    AnthropicMessages,
    Client,
    CohereChat,
    GoogleGenai,
    OpenAiChat,
    OpenAiResponses,
)
from support.converse import KEY_ID, REGION, SECRET, TOKEN, Converse, png
from support.node import Node
from support.upstream import Call, Connection, Mock

CLIENTS: tuple[type[Client], ...] = (
    OpenAiChat,
    OpenAiResponses,
    AnthropicMessages,
    GoogleGenai,
    AmazonConverse,
    CohereChat,
)


@pytest.fixture(scope="module")
def converse() -> Iterator[Converse]:
    mock = Converse()
    yield mock
    mock.stop()


@pytest.fixture(scope="module")
def node(converse: Converse) -> Iterator[Node]:
    mock = f"http://{converse.host}:{converse.port}"
    # Whatever reads Amazon's variables finds the mock.
    own = Node(
        converse.toml() + converse.toml("bedrock-wrong", "AKIDEXAMPLE:another:session/token=="),
        AWS_ENDPOINT_URL=mock,
        AWS_ENDPOINT_URL_BEDROCK_RUNTIME=mock,
        AWS_EC2_METADATA_SERVICE_ENDPOINT=mock,
        AWS_EC2_METADATA_DISABLED="true",
        AURORA_SERVER_FETCH_FILES="any",  # the pictures of these tests are on a loopback address
    )
    try:
        yield own.start()
    finally:
        own.stop()


@pytest.fixture(scope="module")
def secret(node: Node) -> str:
    return str(node.create_key()[1])


@pytest.fixture(params=CLIENTS, ids=lambda c: c.__name__)
def client(request: pytest.FixtureRequest, node: Node, secret: str, converse: Converse) -> Iterator[Client]:
    """Every request that it causes has a right signature and a body that Amazon's description allows."""
    converse.faults.clear()
    yield request.param(node.url, secret)
    assert not converse.faults


def test_a_chat_and_a_stream_have_their_text(client: Client) -> None:
    assert client.chat("bedrock/demo") == TEXT
    assert client.stream("bedrock/demo") == TEXT


def test_a_model_whose_name_must_be_encoded_is_signed_as_well(client: Client) -> None:
    assert client.chat("bedrock/arn:aws:bedrock:x/demo") == TEXT


def test_a_tool_is_called_and_its_result_is_read(client: Client) -> None:
    arguments, answer = client.tool("bedrock/demo-tool")
    assert arguments == {"city": "demo"}
    assert answer.startswith("The tool says: ") and "sunny" in answer


def test_an_error_has_its_class(client: Client) -> None:
    with pytest.raises(client.errors[429], match="busy on purpose"):
        client.chat("bedrock/demo-429")
    with pytest.raises(client.errors[500], match="failed on purpose"):
        client.chat("bedrock/demo-fail-500")


@pytest.mark.parametrize("model,why", [("demo-cut", "incomplete"), ("demo-exception", "lost on purpose")])
def test_a_stream_that_does_not_end_well_is_an_error(node: Node, secret: str, model: str, why: str) -> None:
    with pytest.raises(openai.APIError, match=why):
        OpenAiChat(node.url, secret).stream(f"bedrock/{model}")


def test_a_picture_arrives_and_the_tokens_are_metered(node: Node, secret: str, converse: Converse) -> None:
    content = [
        {"type": "text", "text": "what is it"},
        {"type": "image_url", "image_url": {"url": f"data:image/png;base64,{png()}"}},
    ]
    body = {"model": "bedrock/demo", "messages": [{"role": "user", "content": content}]}
    answer = node.request(node.proxy, "POST", "/v1/chat/completions", body, {"authorization": f"Bearer {secret}"})
    assert answer.json()["usage"]["total_tokens"] == 12
    assert converse.calls[-1].json()["messages"][0]["content"][1] == {
        "image": {"format": "png", "source": {"bytes": png()}}
    }


def test_a_picture_is_fetched_from_its_address(node: Node, secret: str, converse: Converse) -> None:
    def serve(connection: Connection, call: Call) -> None:
        assert call.head.startswith("GET /cat.png ")
        picture = base64.b64decode(png())
        connection.send(f"HTTP/1.1 200 OK\r\ncontent-type: image/png\r\ncontent-length: {len(picture)}\r\n\r\n")
        connection.send(picture)

    files = Mock(serve, keep_alive=False)
    try:
        picture = {"type": "image_url", "image_url": {"url": f"{files.url}/cat.png"}}
        messages: Any = [{"role": "user", "content": [{"type": "text", "text": "what is it"}, picture]}]
        client = OpenAiChat(node.url, secret).client
        client.chat.completions.create(model="bedrock/demo", messages=messages)
    finally:
        files.stop()
    assert converse.calls[-1].json()["messages"][0]["content"][1] == {
        "image": {"format": "png", "source": {"bytes": png()}}
    }
    with pytest.raises(openai.BadRequestError, match="cat.png cannot be used: its server cannot be reached") as refused:
        client.chat.completions.create(model="bedrock/demo", messages=messages)
    assert refused.value.param == "messages[0]"


def test_several_texts_are_embedded_by_a_model_that_takes_one(node: Node, secret: str, converse: Converse) -> None:
    converse.faults.clear()
    client = OpenAiChat(node.url, secret).client
    texts = ["x" * length for length in range(1, 31)]
    answer = client.embeddings.create(model=f"bedrock/{converse.TITAN}", input=texts)
    assert [item.embedding for item in answer.data] == [[float(len(text))] for text in texts]
    assert answer.usage.prompt_tokens == 90
    with pytest.raises(openai.BadRequestError, match="refused on purpose"):
        client.embeddings.create(model=f"bedrock/{converse.TITAN}", input=["a", "fail 400", "b"])
    assert not converse.faults


def test_a_wrong_key_is_the_gateway_s_fault_and_is_told_to_nobody(node: Node, secret: str) -> None:
    answer = node.chat(secret, model="bedrock-wrong/demo")
    assert answer.status == 502
    assert answer.json()["error"]["code"] == "provider_authentication_failed"
    assert "another" not in json.dumps(answer.json()) + node.log("dataplane") + node.log("controlplane")


def test_any_path_of_bedrock_is_signed(node: Node, secret: str, converse: Converse) -> None:
    converse.faults.clear()
    body = {"messages": [{"role": "user", "content": [{"text": "as it is"}]}]}
    answer = node.request(
        node.proxy, "POST", "/p/bedrock/model/demo/converse", body, {"authorization": f"Bearer {secret}"}
    )
    assert answer.json()["output"]["message"]["content"] == [{"text": "as it is"}]
    assert not converse.faults


def test_requests_are_signed_with_what_the_machine_has(converse: Converse, tmp_path: Path) -> None:
    """Its role, a role that a signed token gives, and a profile. Everything is asked of a server of this test."""
    keys = {"AccessKeyId": KEY_ID, "SecretAccessKey": SECRET, "Token": TOKEN, "Expiration": "2999-01-01T00:00:00Z"}

    def serve(connection: Connection, call: Call) -> None:
        body = call.body.decode()
        path = call.target
        if path == "/latest/api/token" and call.method == "PUT":
            connection.answer("session")
        elif "x-aws-ec2-metadata-token: session" in call.head.lower():
            connection.answer("a-role" if path.endswith("/") else json.dumps(keys))
        elif "Action=AssumeRoleWithWebIdentity" in body and "WebIdentityToken=a.b.c" in body:
            tags = "".join(f"<{n}>{keys[k]}</{n}>" for n, k in (("SessionToken", "Token"), *((k, k) for k in keys)))
            connection.answer(f"<Credentials>{tags}</Credentials>")
        else:
            connection.answer("no", status=403)

    amazon = Mock(serve)
    (tmp_path / "jwt").write_text("a.b.c\n")
    profile = f"aws_access_key_id={KEY_ID}\r\naws_secret_access_key={SECRET}\r\naws_session_token={TOKEN}\r\n"
    (tmp_path / "credentials").write_text(f"[dev]\r\n{profile}")
    at = amazon.url
    identities = {"bedrock-role": "instance", "bedrock-web": "web-identity", "bedrock-file": "profile:dev"}
    node = Node(
        "".join(converse.toml(name, identity) for name, identity in identities.items()),
        AWS_EC2_METADATA_SERVICE_ENDPOINT=at,
        AWS_ENDPOINT_URL_STS=at,
        AWS_ROLE_ARN="arn:aws:iam::1:role/r",
        AWS_WEB_IDENTITY_TOKEN_FILE=str(tmp_path / "jwt"),
        AWS_SHARED_CREDENTIALS_FILE=str(tmp_path / "credentials"),
    )
    try:
        node.start()
        _, secret = node.create_key()
        converse.faults.clear()
        for name in identities:
            answer = node.chat(secret, model=f"{name}/demo")
            assert answer.status == 200, (name, converse.faults, node.log("dataplane"))
        assert not converse.faults
        stored = node.request(
            node.rest,
            "PUT",
            "/admin/api/v1/providers/b",
            {"name": "b", "type": "bedrock", "region": REGION, "credentials": [{"id": "a", "api_key": "instance"}]},
            {"authorization": f"Bearer {node.token}"},
        )
        assert stored.status == 400 and b"only that machine's own configuration" in stored.body
    finally:
        node.stop()
        amazon.stop()
