"""A secret that a response has restored stays hidden for its caller, on every node and after restarts."""

import itertools
import json
import signal
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
from support.detectors import completion
from support.elastic import Elastic, elastic, new_key
from support.node import Node, until
from support.released import admin
from support.upstream import Call, Connection, Mock

NUMBERS = itertools.count()


class Echo(Mock):
    """A provider that repeats the prompt, and the API key with which a developer calls it."""

    def __init__(self) -> None:
        self.prompt = self.key = ""
        super().__init__()
        self.toml = f'[providers.e]\ntype = "openai"\nbase_url = "http://{self.host}:{self.port}/v1"\napi_key = "k"\n'
        self.toml += 'models = ["m"]\n'

    def handle(self, connection: Connection, call: Call) -> None:
        request = call.json()
        self.prompt = request["messages"][0]["content"] if request else self.prompt
        if request.get("stream"):
            choice = {"index": 0, "delta": {"content": self.prompt}, "finish_reason": "stop"}
            connection.sse(json.dumps({"choices": [choice]}), "[DONE]")
            connection.send("0\r\n\r\n")
        else:
            connection.answer(json.dumps(completion(self.prompt)))

    def guard(self, node: Node) -> None:
        admin(node, "PUT", "guardrails/data?wait=all", {"type": "sensitive_data"})
        self.key = new_key(node, "team", "--user-path", "/eng", "--person-header", "x-person")[1]

    def seen(self, node: Node, text: str, person: str = "ann", key: str = "", stream: bool = False) -> str:
        body = {"model": "e/m", "stream": stream, "messages": [{"role": "user", "content": text}]}
        headers = {"authorization": f"Bearer {key or self.key}", "x-person": person}
        response = node.request(node.proxy, "POST", "/v1/chat/completions", body, headers)
        assert response.status == 200 and text.encode() in response.body, response.body
        return self.prompt

    def restore(self, node: Node, stream: bool = False) -> tuple[str, str]:
        """Returns a new password and its placeholder."""
        password = f"Xk9mQ{next(NUMBERS)}vLp7"
        placeholder = self.seen(node, f"DB_PASSWORD={password}", stream=stream).removeprefix("DB_PASSWORD=")
        assert placeholder.startswith("[SECRET_")
        return password, placeholder


@pytest.fixture(scope="module")
def echo() -> Iterator[Echo]:
    provider = Echo()
    yield provider
    provider.stop()


@pytest.fixture(scope="module")
def guarded(echo: Echo) -> Iterator[Elastic]:
    with elastic(make=partial(Node, echo.toml), CLUSTER_FAILOVER_MODE="active_active") as cluster:
        echo.guard(cluster.nodes[0])
        yield cluster


def test_the_next_request_hides_it_on_another_node(guarded: Elastic, echo: Echo) -> None:
    for (first, second), stream in itertools.product(itertools.permutations(guarded.nodes, 2), (False, True)):
        password, placeholder = echo.restore(first, stream)
        assert echo.seen(second, f"It is set to `{password}`") == f"It is set to `{placeholder}`"


def test_a_right_guess_of_another_caller_is_treated_like_a_wrong_one(guarded: Elastic, echo: Echo) -> None:
    node = guarded.nodes[0]
    other = new_key(node, "other", "--user-path", "/eng", "--person-header", "x-person")[1]
    for guess in echo.restore(node):
        assert echo.seen(node, guess, person="bob") == echo.seen(node, guess, key=other) == guess


def test_a_frozen_peer_fails_no_request_and_catches_up_after_its_restart(guarded: Elastic, echo: Echo) -> None:
    first, second, third = guarded.nodes
    third.children["dataplane"].send_signal(signal.SIGSTOP)
    password, placeholder = echo.restore(first, stream=True)
    assert echo.seen(second, password) == placeholder

    third.kill("dataplane")
    third.spawn("dataplane")
    third.wait_ready()
    until(lambda: echo.seen(third, password) == placeholder, "the node has pulled the fingerprint", 30)


def test_a_single_node_remembers_it_after_a_kill_without_storing_it() -> None:
    echo = Echo()
    node = Node(echo.toml)
    try:
        echo.guard(node.start())
        password, placeholder = echo.restore(node)
        until(Path(node.state, "restored.fingerprints").exists, "the fingerprint is saved")
        node.kill("dataplane")
        node.kill("controlplane")
        assert not [p for p in Path(node.dir).rglob("*") if p.is_file() and password.encode() in p.read_bytes()]

        node.spawn("dataplane")
        until(lambda: node.get_status(node.proxy) == 200, "the data plane serves", 30)
        assert echo.seen(node, password) == placeholder
    finally:
        node.stop()
        echo.stop()
