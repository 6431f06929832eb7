"""Every MCP method and every Realtime event against every rule. The matrix is the one in docs/reference/api.md."""

import contextlib
import itertools
import json
import re
import typing
from pathlib import Path
from types import SimpleNamespace

import pytest
from openai.types.realtime import RealtimeClientEvent, RealtimeServerEvent
from support.billed_cluster import set_budget
from support.mcp_peers import LEGACY, Client
from support.node import until
from support.realtime_provider import Realtime
from support.upstream import Mock
from websocket_api.test_websocket import VOICE, new_key, session, started, write
from websockets.exceptions import ConnectionClosed

ROOT = Path(__file__).parents[3]
ASKED, SAID = "a forbidden question", "a forbidden reply"
numbers = itertools.count()


def matrix(title):
    table = re.search(rf"^\| {title} \|.*?\n\n", (ROOT / "docs/reference/api.md").read_text(), re.M | re.S)[0]
    head, _, *rows = [[cell.strip() for cell in line.strip("|").split("|")] for line in table.strip().split("\n")]
    return {
        name: {rule: cell == "yes" for rule, cell in zip(head[1:], cells, strict=True)}
        for names, *cells in rows
        for name in re.findall(r"`([^`]+)`", names) or [names]
    }


def types_of(union):
    events = typing.get_args(typing.get_args(union)[0])
    return [typing.get_args(event.model_fields["type"].annotation)[0] for event in events]


METHODS, EVENTS = matrix("MCP method"), matrix("Realtime event of the provider")


@pytest.fixture(scope="module")
def rig():
    def serve(connection, call):
        message = call.json()
        params = message.get("params", {})
        own.marks.add(params.get("mark"))
        result = {"protocolVersion": LEGACY, "tools": [{"name": "ask"}], "task": {"taskId": "t"}}
        result["text"] = SAID if "mark" in params else ""
        connection.answer(json.dumps({"jsonrpc": "2.0", "id": message.get("id"), "result": result}))

    own = SimpleNamespace(marks=set(), voice=Realtime(), server=Mock(serve))
    try:
        for node in started(own.voice):
            own.node = node
            write(node, "mcp-servers/s", {"url": f"{own.server.url}/mcp"})
            write(node, "model-pricing/%2F", {"per_request": 1, "input_per_mtok": 1, "output_per_mtok": 1})
            for direction, pattern in (("input", ASKED), ("output", SAID)):
                spec = {"type": "regex_block", "direction": direction, "config": {"patterns": [pattern]}}
                write(node, f"guardrails/{direction}", {**spec, "user_path": f"/{direction}"})
            yield own
    finally:
        own.voice.stop()
        own.server.stop()


def key_under(rig, rule, **more):
    path = f"/{rule.split()[0].lower()}/{next(numbers)}"
    if rule == "budgets":
        set_budget(rig.node, path, 3_000_000)
    limits = {"requests_per_day": 100} if rule == "request limits" else {}  # each handshake takes one
    return new_key(rig.node, user_path=path, rate_limits=limits, **more)


def client_of(rig, key):
    return Client([rig.node.proxy], key["value"], LEGACY, "/mcp/s")


def spend(rig, key):
    until(lambda: client_of(rig, key).send("tools/call", name="ask").status == 429, "429")


def test_the_matrix_has_every_method_that_is_relayed():
    source = "".join(path.read_text() for path in (ROOT / "dataplane/mcp/gateway/protocol").glob("me*"))
    constants = dict(re.findall(r'(k\w+) = "([^"]+)"', source))
    known = {constants.get(name, name) for name in re.findall(r'^ +\{"?([\w/]+)"?, MethodNeeds', source, re.M)}
    assert known | {"vendor/method"} == set(METHODS)


@pytest.mark.parametrize("rule", METHODS["ping"])
def test_a_rule_holds_for_exactly_the_methods_that_the_matrix_names(rig, rule):
    key = key_under(rig, rule, tools=["s/*", "s/method:tasks/list", "s/method:vendor/method"])
    client = client_of(rig, key)
    task = client.send("tools/call", name="ask").last()["result"]["task"]["taskId"]
    if rule in ("request limits", "budgets"):
        spend(rig, key)
    elif rule == "API key":
        write(rig.node, f"auth-keys/{key['id']}/deactivate", {}, "POST")
    elif rule == "object isolation":
        client = client_of(rig, key_under(rig, rule, tools=key["tools"]))
    enforced = {}
    for method in METHODS:
        mark = next(numbers)
        said = str(client.send(method, name="ask", taskId=task, text=ASKED, mark=mark).last())
        sent = mark in rig.marks
        enforced[method] = sent and SAID not in said if rule == "output guardrails" else not sent
    assert enforced == {method: rules[rule] for method, rules in METHODS.items()}


def received_with(rig, ws, event):
    """What the client gets if the provider sends that event."""
    rig.voice.script = [event, {"type": "session.updated", "session": {"id": "last"}}]
    ws.send(json.dumps({"type": "response.create", "response": {"instructions": "script", "modalities": ["text"]}}))
    said = ""
    with contextlib.suppress(ConnectionClosed):
        while '"last"' not in said:
            said += ws.recv(30)
    return said


def event_of(kind):
    return {"type": kind, "response_id": "r", "item_id": "i", "delta" if kind.endswith(".delta") else "text": SAID}


@pytest.mark.parametrize("rule", EVENTS["all others"])
def test_a_rule_holds_for_exactly_the_events_that_the_matrix_names(rig, rule):
    key, kinds = key_under(rig, rule, tools=["*"]), [*types_of(RealtimeServerEvent), "vendor.event"]
    assert set(EVENTS) - set(kinds) == {"all others"}
    enforced = {}
    with contextlib.ExitStack() as stack:
        sessions = [stack.enter_context(session(rig.node, key, VOICE)) for _ in kinds]
        if rule != "output guardrails":
            spend(rig, key)
        for kind, ws in zip(kinds, sessions, strict=True):
            said = received_with(rig, ws, event_of(kind))
            enforced[kind] = SAID not in said if rule == "output guardrails" else '"last"' not in said
    assert enforced == {kind: EVENTS.get(kind, EVENTS["all others"])[rule] for kind in kinds}


def test_input_guardrails_check_every_event_of_a_client_but_audio(rig):
    rig.voice.events.clear()
    with session(rig.node, key_under(rig, "input"), VOICE) as ws:
        for kind in [*types_of(RealtimeClientEvent), "vendor.event"]:
            ws.send(json.dumps({"type": kind, "text": ASKED}))
        assert '"last"' in received_with(rig, ws, {"type": "vendor.event"})
    assert [event["type"] for event in rig.voice.events if "text" in event] == ["input_audio_buffer.append"]
