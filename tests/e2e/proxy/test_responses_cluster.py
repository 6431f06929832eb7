"""A translated response is continued on any node, by the key that made it."""

import json
from collections.abc import Iterator
from typing import Any

import pytest
from support.elastic import Elastic, elastic, eventually, new_key, shut_down
from support.issuer import Issuer
from support.node import Node, Response, until
from support.upstream import Connection, Scripted


def repeat_conversation(connection: Connection, head: str, body: bytes) -> bool:
    """Responds with the lengths of the messages that it got."""
    lengths = [sum(len(block["text"]) for block in message["content"]) for message in json.loads(body)["messages"]]
    content = [{"type": "text", "text": " ".join(map(str, lengths))}]
    usage = {"input_tokens": 1, "output_tokens": 1}
    connection.answer(json.dumps({"type": "message", "content": content, "stop_reason": "end_turn", "usage": usage}))
    return True


def toml_of(provider: Scripted) -> str:
    url = f"http://{provider.host}:{provider.port}"
    return f'[providers.up]\ntype = "anthropic"\nbase_url = "{url}"\napi_key = "k"\nmodels = ["m"]\n'


@pytest.fixture(scope="module")
def cluster() -> Iterator[Elastic]:
    provider = Scripted({"m": repeat_conversation})
    toml = toml_of(provider)
    try:
        env = {"AURORA_SERVER_KEPT_RESPONSES_BYTES": "16MiB"}
        with elastic(lambda **more: Node(toml, **more), names=("n1", "n2"), **env) as started:
            for name in ("leaf1", "leaf2"):
                started.join(name, CLUSTER_HUB="never")
            for node in started.running():
                eventually(lambda node=node: started.status(node).get("healthy_count"), 4, 60)
            yield started
    finally:
        provider.stop()


def create(node: Node, secret: str, **body: Any) -> Response:
    def decided() -> Any:
        headers = {"authorization": f"Bearer {secret}"}
        response = node.request(node.proxy, "POST", "/v1/responses", {"model": "up/m", **body}, headers)
        return response.status != 503 and response  # clients retry this, and a busy machine may cause it

    response: Response = until(decided, "a response other than 503", 60)
    return response


def text_of(response: Response) -> str:
    assert response.status == 200, response.body
    return str(response.json()["output"][0]["content"][0]["text"])


def test_a_conversation_moves_between_hubs_and_leaves(cluster: Elastic) -> None:
    hub, other_hub, leaf, other_leaf = cluster.running()
    _, secret = new_key(hub, "moving", "--wait-timeout-ms", "20000")
    response = create(hub, secret, input="x" * 1_500_000)
    lengths = [1_500_000]
    for node in (other_hub, leaf, other_leaf, hub):
        lengths += [len(text_of(response)), 2]
        response = create(node, secret, input="on", previous_response_id=response.json()["id"])
        assert text_of(response) == " ".join(map(str, lengths))


def test_an_item_of_another_node_is_found_by_its_reference(cluster: Elastic) -> None:
    hub, _, leaf, _ = cluster.running()
    _, secret = new_key(hub, "referring", "--wait-timeout-ms", "20000")
    item = create(leaf, secret, input="x" * 100).json()["output"][0]["id"]
    user = {"role": "user", "content": "hello"}
    assert text_of(create(hub, secret, input=[user, {"type": "item_reference", "id": item}, user])) == "5 3 5"


def test_another_key_finds_nothing_and_neither_does_the_owner_after_the_node_has_left(cluster: Elastic) -> None:
    hub, other_hub, _, leaf = cluster.running()
    owner, stranger = (new_key(hub, name, "--wait-timeout-ms", "20000")[1] for name in ("owner", "stranger"))
    more = {"input": "on", "previous_response_id": create(leaf, owner, input="secret").json()["id"]}
    assert text_of(create(hub, owner, **more)) == "6 1 2"
    for node in cluster.running():
        assert create(node, stranger, **more).json()["error"]["code"] == "previous_response_not_found"
    shut_down(leaf)
    assert create(other_hub, owner, **more).json()["error"]["code"] == "previous_response_not_found"


def test_people_who_sign_in_to_one_key_cannot_continue_each_others_responses() -> None:
    provider, issuer = Scripted({"m": repeat_conversation}), Issuer()
    node = Node(toml_of(provider), AURORA_SERVER_KEPT_RESPONSES_BYTES="16MiB", **issuer.settings("eng=signed-in"))
    try:
        new_key(node.start(), "signed-in", "--user-path", "/eng")
        ann, bob = (issuer.token(email=f"{name}@example.com", groups=["eng"]) for name in ("ann", "bob"))
        until(lambda: node.models(ann).status == 200, "the token is accepted")
        more = {"input": "on", "previous_response_id": create(node, ann, input="secret").json()["id"]}
        assert text_of(create(node, ann, **more)) == "6 1 2"
        assert create(node, bob, **more).json()["error"]["code"] == "previous_response_not_found"
    finally:
        node.stop()
        provider.stop()
        issuer.stop()
