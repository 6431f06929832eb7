"""Guardrails that call a detector on another server."""

import base64
import itertools
import json
import re
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from limits.test_limits import admin
from support.detectors import API_KEY, ARN, NAME, THREAT, Detectors, Json
from support.node import Node, Response, free_address, until

RULES = {"openai_moderation": "violence", "llama_guard": "s1", "bedrock_guardrail": "violence", "webhook": "webhook"}
TYPES = ["presidio", *RULES]
NUMBERS = itertools.count()


class Guarded:
    """An API key whose user path has one guardrail."""

    def __init__(self, node: Node, server: Detectors, kind: str, config: Json | None = None, **spec: str) -> None:
        defaults: dict[str, Json] = {
            "presidio": {"url": server.url, "roles": ["user"]},
            "openai_moderation": {"model": "omni-moderation-latest"},
            "llama_guard": {"model": "oai/llama-guard"},
            "bedrock_guardrail": {"provider": "aws", "guardrail_id": ARN},
            "webhook": {"url": f"{server.url}/hook", "chunk_bytes": 16384, "remember": True},
            "llm_judge": {"model": "aws/judge", "prompt": "{{text}}"},
        }
        self.node, self.name = node, f"g{next(NUMBERS)}"
        settings = {name: value for name, value in (defaults[kind] | (config or {})).items() if value is not None}
        self.put(self.name, type=kind, config=settings, **spec)
        self.key = node.create_key(self.name, "--user-path", f"/{self.name}")[1]
        server.reset()

    def put(self, name: str, **spec: object) -> None:
        admin(self.node, "PUT", f"guardrails/{name}", {"user_path": f"/{self.name}", **spec})

    def send(self, *messages: Json, **more: Any) -> Response:
        return self.node.chat(self.key, "oai/echo", messages=messages, **more)

    def reply(self, *messages: Json, **more: Any) -> str:
        response = self.send(*messages, **more)
        assert response.status == 200, response.body
        return str(response.json()["choices"][0]["message"]["content"])

    def error(self, *messages: Json) -> str:
        response = self.send(*messages)
        assert response.status == 400, response.body
        return str(response.json()["error"]["message"])


def user(text: str) -> Json:
    return {"role": "user", "content": text}


def tool_turn(number: int, result: str) -> list[Json]:
    call = {"id": f"call_{number}", "type": "function", "function": {"name": "read", "arguments": "{}"}}
    return [
        {"role": "assistant", "tool_calls": [call]},
        {"role": "tool", "tool_call_id": call["id"], "content": result},
    ]


def prose(seed: int, size: int) -> str:
    return "".join(f"Line {line:06} of the café's report {seed:02} 😀\n" for line in range(size // 42))


@pytest.fixture(scope="module")
def server() -> Iterator[Detectors]:
    own = Detectors()
    yield own
    own.stop()


@pytest.fixture(scope="module")
def gateway(server: Detectors) -> Iterator[Node]:
    node = Node(server.toml())
    try:
        node.start()
        yield node
    finally:
        node.stop()


@pytest.mark.parametrize("kind", ["presidio", "bedrock_guardrail"])
def test_a_name_is_hidden_from_the_provider_in_every_turn(gateway: Node, server: Detectors, kind: str) -> None:
    guarded = Guarded(gateway, server, kind)
    guarded.put(f"{guarded.name}-local", type="sensitive_data")
    text = f"😀 Claude Code, write to {NAME} at zoe@mueller.de today"
    assert guarded.reply(user(text)) == text
    assert guarded.reply(user(text), {"role": "assistant", "content": f"Dear {NAME}"}, user("Go on")) == "Go on"
    first, second = server.prompts
    sent = re.fullmatch(r"😀 Claude Code, write to (\[[A-Z]+_\w{12}\]) at \[EMAIL_\w{12}\] today", first[0]["content"])
    assert sent and second[0] == first[0] and second[1]["content"] == f"Dear {sent[1]}"
    assert "zoe@" not in "".join(server.texts)


def test_presidio_skips_tool_results_and_allowed_values(gateway: Node, server: Detectors) -> None:
    messages = [{"role": "system", "content": "Be brief."}, user("Read it"), *tool_turn(0, NAME)]
    assert Guarded(gateway, server, "presidio", {"restore": False}).reply(*messages) == NAME
    assert server.texts == ["Read it"]
    tools = {"roles": ["tool"], "restore": False}
    assert Guarded(gateway, server, "presidio", tools).reply(*messages).startswith("[PERSON")
    assert Guarded(gateway, server, "presidio", {**tools, "allow": ["Zo*"]}).reply(*messages) == NAME
    assert Guarded(gateway, server, "presidio", {**tools, "entities": ["person"]}).reply(*messages) == "[PERSON]"


@pytest.mark.parametrize("kind", TYPES)
def test_only_the_offending_one_of_many_small_texts_is_withheld(gateway: Node, server: Detectors, kind: str) -> None:
    guarded = Guarded(gateway, server, kind, {"roles": ["system", "user", "tool"]}, action="withhold")
    offence = NAME if kind == "presidio" else THREAT
    results = [offence if number == 7 else f"result {number}" for number in range(20)]
    messages = [user("Read"), *(message for turn in enumerate(results) for message in tool_turn(*turn))]
    schema = {
        "type": "object",
        "properties": {f"a{number}": {"description": f"option:{number}"} for number in range(300)},
    }
    guarded.reply(*messages, tools=[{"type": "function", "function": {"name": "read", "parameters": schema}}])
    changed = [(own, sent) for own, sent in zip(messages, server.prompts[0], strict=True) if own != sent]
    assert [(own["content"], sent["content"][:12]) for own, sent in changed] == [(offence, "[Withheld by")]
    assert "option:299" in "".join(server.texts) and len(server.checks) < 40
    error = guarded.error(user(offence))
    assert RULES.get(kind, "person") in error and offence not in error


@pytest.mark.parametrize("direction", ["input", "output"])
@pytest.mark.parametrize("kind", [*TYPES, "llm_judge"])
def test_a_finding_blocks(gateway: Node, server: Detectors, kind: str, direction: str) -> None:
    guarded = Guarded(gateway, server, kind, action="block", direction=direction)
    assert guarded.reply(user("Good morning")) == "Good morning"
    assert "cannot check" not in guarded.error(user(f"{NAME}, {THREAT}"))
    assert len(server.prompts) == (1 if direction == "input" else 2)


@pytest.mark.parametrize("kind", TYPES)
def test_a_monitor_changes_nothing(gateway: Node, server: Detectors, kind: str) -> None:
    messages = [user(NAME), user(THREAT)]
    guarded = Guarded(gateway, server, kind, action="monitor")
    guarded.reply(*messages)
    assert server.prompts == [messages] and NAME in server.texts

    def rules() -> list[str]:
        report = admin(gateway, "GET", f"usage/findings?guardrail={guarded.name}").json()
        return [group["rule"] for group in report.get("findings", [])]

    until(lambda: RULES.get(kind, "person") in rules(), "the finding is recorded")


def test_a_dead_server_fails_the_check_but_not_a_monitor(gateway: Node, server: Detectors) -> None:
    dead = {"url": f"http://{free_address()}:8080"}
    assert "the call to its server failed" in Guarded(gateway, server, "presidio", dead).error(user(NAME))
    for spec in ({"action": "monitor"}, {"on_error": "allow"}):
        Guarded(gateway, server, "presidio", dead, **spec).reply(user(NAME))
        assert server.prompts == [[user(NAME)]]


@pytest.mark.parametrize("kind", TYPES)
def test_a_conversation_of_2_mb_is_checked_to_its_end(gateway: Node, server: Detectors, kind: str) -> None:
    guarded = Guarded(gateway, server, kind, action="withhold")
    messages = [user(prose(0, 1_900_000)), user(f"{prose(1, 200_000)}{NAME}, {THREAT}"), *tool_turn(0, "Done")]
    guarded.reply(*messages, user("Go on"))
    assert server.prompts[0][0] == messages[0] and server.prompts[0][1]["content"].startswith("[Withheld by")


@pytest.mark.parametrize("kind", TYPES)
def test_30_turns_send_at_most_1_2_times_the_text(gateway: Node, server: Detectors, kind: str) -> None:
    guarded = Guarded(gateway, server, kind, {"roles": ["user", "tool"]})
    messages: list[Json] = []
    for turn in range(30):
        messages += [user(f"Read report {turn} of {NAME}"), *tool_turn(turn, prose(turn, 700 * (turn + 1)))]
        guarded.reply(*messages)
        if turn == 25:
            guarded.put(f"{guarded.name}-unrelated", type="regex_block", config={"patterns": ["unrelated"]})
    ratio = len("".join(server.texts)) / sum(len(message.get("content", "")) for message in messages)
    print(f"{kind} got {ratio:.2f} times the text")
    assert 1 <= ratio <= 1.2
    assert all(later[: len(earlier)] == earlier for earlier, later in itertools.pairwise(server.prompts))


def test_calls_run_in_parallel_up_to_their_bound(gateway: Node, server: Detectors) -> None:
    guarded = Guarded(gateway, server, "presidio", {"max_parallel": 6})
    together = threading.Barrier(6)
    server.before_response = lambda _connection, _body: together.wait(30)
    guarded.reply(*(user(f"Message {number}") for number in range(18)))
    assert server.most_running == 6


def test_a_retry_after_a_timeout_sends_only_what_is_missing(gateway: Node, server: Detectors) -> None:
    guarded = Guarded(gateway, server, "presidio", {"timeout_ms": 1500, "max_parallel": 1})
    server.before_response = lambda connection, body: b"Second" in body and connection.wait_closed()
    messages = [user("First one"), user("Second one"), user("Third one")]
    assert "did not respond within 1500 ms" in guarded.error(*messages)
    until(lambda: "Second one" in server.texts, "the call is closed")
    server.reset()
    guarded.reply(*messages)
    assert server.texts == ["Second one", "Third one"]


def test_a_plain_webhook_gets_the_whole_conversation_in_every_turn(gateway: Node, server: Detectors) -> None:
    guarded = Guarded(gateway, server, "webhook", {"chunk_bytes": None, "remember": None})
    for _ in range(2):
        guarded.reply({"role": "system", "content": "Be brief."}, user(" "), user("Hello"))
    name = guarded.name
    body = f'{{"guardrail":"{name}","direction":"input","user_path":"/{name}","texts":["Be brief."," ","Hello"]}}'
    head = (
        f"POST /hook HTTP/1.1\r\nHost: {server.host}:{server.port}\r\nContent-Type: application/json\r\n"
        f"Accept: application/json\r\nAccept-Encoding: identity\r\nContent-Length: {len(body)}"
    )
    assert "cannot check" in guarded.error(user(prose(0, 300_000)))
    assert [(call.head, call.body) for call in server.checks] == [(head, body.encode())] * 2


def test_explain_calls_no_detector(gateway: Node, server: Detectors) -> None:
    guarded = Guarded(gateway, server, "presidio")
    path = Path(gateway.dir, "request.json")
    path.write_text(json.dumps({"model": "oai/echo", "messages": [user(NAME)]}))
    assert "guardrails check it first" in gateway.ctl("explain", "--as", guarded.name, "-f", str(path)).stdout
    assert not server.checks


def restart_with(node: Node, **environment: str) -> None:
    node.kill("dataplane")
    node.extra_env = environment
    node.spawn("dataplane")
    node.wait_ready()


def test_headers_reach_only_their_server(gateway: Node, server: Detectors) -> None:
    headers = [{"name": "Authorization", "value": f"Bearer {API_KEY}"}]
    Guarded(gateway, server, "openai_moderation", {"url": f"{server.url}/v1", "headers": headers}).reply(user("Hi"))
    wrong = {"url": f"{server.url}/v1", "headers": [{"name": "X-Key", "value": API_KEY}]}
    error = Guarded(gateway, server, "openai_moderation", wrong).error(user("Hi"))
    assert "its server returned 401" in error
    hook = Guarded(gateway, server, "webhook", {"headers": headers, "chunk_bytes": None, "remember": None})
    hook.reply(user("Hi"))
    assert f"\r\nAuthorization: Bearer {API_KEY}\r\n" in server.checks[-1].head
    server.reset()
    try:
        restart_with(gateway, AURORA_ENCRYPTION_KEY=base64.b64encode(b"x" * 32).decode())
        assert "AURORA_ENCRYPTION_KEY does not decrypt" in hook.error(user("Hi")) and not server.checks
    finally:
        restart_with(gateway)
    shown = gateway.log("dataplane") + gateway.log("controlplane") + gateway.ctl("guardrails", "list").stdout
    assert API_KEY not in error + shown


def test_a_private_address_is_not_called_where_those_are_denied(gateway: Node, server: Detectors) -> None:
    guarded = Guarded(gateway, server, "presidio")
    try:
        restart_with(gateway, AURORA_ADMIN_ALLOW_PRIVATE_NETWORKS="false")
        assert "private" in guarded.error(user("Hi")) and not server.checks
    finally:
        restart_with(gateway)
