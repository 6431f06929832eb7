"""A server sees only the gateway's credential, so the gateway keeps the work of its callers apart."""

import json
import re

import pytest
from support.mcp_peers import LEGACY, META, MODERN
from support.node import Node

from mcp_gateway.test_mcp import GENERATIONS, ROUTES, Rig, write

SERVER = {LEGACY: "old", MODERN: "new"}
RELATED = META + "related-task"


@pytest.fixture(scope="module")
def rig():
    own = Rig([Node(AURORA_ADMIN_ALLOW_PRIVATE_NETWORKS="true", AURORA_SERVER_ALLOW_UNSUPPORTED="thread,vendor/open")])
    try:
        own.node.start()
        for version, name in SERVER.items():
            own.add(name, version)
        own.ann, own.bob = own.key("*", user_path="/a", person_header="x-user"), own.key("*", user_path="/a")
        yield own
    finally:
        own.stop()
        own.node.stop()


def relayed(rig, key, version):
    return rig.client(key, version, SERVER[version], False)


def start_task(rig, client, task_id):
    task = {"taskId": task_id, "status": "working"}
    created = {"task": task} if client.version == LEGACY else {"resultType": "task", **task}
    rig.servers[SERVER[client.version]].result = created
    result = client.call("return")["result"]
    return result.get("task", result)["taskId"]


def code(reply):
    return reply.last()["error"]["code"]


@GENERATIONS
def test_only_the_caller_who_started_a_task_can_use_it(rig, version):
    ann, bob = relayed(rig, rig.ann, version), relayed(rig, rig.bob, version)
    task, own = start_task(rig, ann, "1"), start_task(rig, bob, "2")
    for method in ("tasks/get", "tasks/result", "tasks/update", "tasks/cancel"):
        result = relayed(rig, rig.ann, version).send(method, taskId=task).last()["result"]
        assert result["taskId"] == result["_meta"][RELATED]["taskId"] == task
        for params in ({"taskId": task}, {"taskId": "1"}, {}, {"taskId": own, "task_id": "1"}):
            assert code(bob.send(method, **params)) == -32602
        assert code(bob.send(method, {"mcp-name": "1"}, taskId=own)) == -32020
        assert [one[1]["params"]["taskId"] for one in rig.servers[SERVER[version]].of(method)] == ["1"]
    assert code(bob.send("tools/call", name="echo", _meta={RELATED: {"taskId": "1"}})) == -32602


def test_a_task_is_bound_to_its_person_and_its_server(rig):
    ann = relayed(rig, rig.ann, MODERN)
    task = start_task(rig, ann, "1")
    assert code(ann.send("tasks/get", {"x-user": "eve"}, taskId=task)) == -32602
    assert code(relayed(rig, rig.ann, LEGACY).send("tasks/get", taskId=task)) == -32602


def test_a_listener_hears_only_of_tasks_that_it_has_shown_to_be_its_own(rig, monkeypatch):
    changed = {"method": "notifications/tools/list_changed", "params": {}}
    for name, method in (("new", "notifications/tasks"), ("old", "notifications/tasks/status")):
        statuses = [{"method": method, "params": {"taskId": task}} for task in "12"]
        monkeypatch.setattr(rig.servers[name], "broadcast", [*statuses, changed])
    ann = relayed(rig, rig.ann, MODERN)
    task = start_task(rig, ann, "1")
    heard = ann.send("subscriptions/listen", notifications={"taskIds": [task]}).messages()
    assert [message["params"] for message in heard] == [{"taskId": task}, {}]
    assert code(ann.send("subscriptions/listen", notifications={"taskIds": [task, "2"]})) == -32602
    assert [message["params"] for message in relayed(rig, rig.bob, LEGACY).raw(None, None, "GET").messages()] == [{}]


def test_a_listener_gets_nothing_of_a_task_if_a_tool_has_guardrails_of_its_own(rig, monkeypatch):
    write(rig.node, "guardrails/pii", {"type": "pii_redact", "direction": "both", "user_path": "/none"})
    for name in SERVER.values():
        write(rig.node, f"workflows/mcp%3A{name}%2Freturn%23%2Fstrict", {"guardrails": [{"ref": "pii", "step": 1}]})
    key = rig.key("*", user_path="/strict")
    client = relayed(rig, key, MODERN)
    reply = client.send("subscriptions/listen", notifications={"taskIds": [start_task(rig, client, "1")]})
    assert "guardrails of its own" in reply.last()["error"]["message"]
    log = {"method": "notifications/message", "params": {"data": "a@b.org", "_meta": {RELATED: {"taskId": "1"}}}}
    changed = {"method": "notifications/tools/list_changed", "params": {}}
    monkeypatch.setattr(rig.servers["old"], "broadcast", [log, changed])
    assert [message["params"] for message in relayed(rig, key, LEGACY).raw(None, None, "GET").messages()] == [{}]
    assert len(list(relayed(rig, rig.bob, LEGACY).raw(None, None, "GET").messages())) == 2


def test_a_task_that_runs_at_the_client_keeps_its_id(rig, monkeypatch):
    poll = {"jsonrpc": "2.0", "id": 7, "method": "tasks/get", "params": {"taskId": "mine"}}
    monkeypatch.setattr(rig.servers["old"], "broadcast", [poll])
    ann = relayed(rig, rig.ann, LEGACY)
    assert ann.raw(None, None, "GET").last() == poll
    response = {"jsonrpc": "2.0", "id": 7, "result": {"taskId": "mine"}}
    assert ann.raw(json.dumps(response).encode()).status == 202
    assert response in [message for _, message in rig.servers["old"].requests]


@ROUTES
def test_the_state_of_a_call_is_of_no_use_to_another_key_or_tool(rig, merged):
    ann, bob = (rig.client(key, MODERN, "new", merged) for key in (rig.ann, rig.bob))
    state = ann.call(ann.prefix + "ask")["result"]["requestState"]
    for sent in (state, "a@example.org"):
        assert code(bob.send("tools/call", name=bob.prefix + "ask", inputResponses={}, requestState=sent)) == -32602
    assert code(ann.send("tools/call", name=ann.prefix + "echo", inputResponses={}, requestState=state)) == -32602


def test_a_stream_is_resumed_only_by_its_caller(rig):
    server, ann, bob = rig.servers["old"], relayed(rig, rig.ann, LEGACY), relayed(rig, rig.bob, LEGACY)
    (signed,) = re.findall("id: (.*)", ann.send("tools/call", name="poll").response.read().decode())
    (((_, event), rest),) = server.unsent.items()
    server.unsent = {(session, event): rest for session in list(server.sessions)}  # one event store for all sessions
    tried = ((bob, signed), (bob, event), (ann, signed))
    assert [client.raw(None, {"last-event-id": last}, "GET").status for client, last in tried] == [405, 405, 200]


@GENERATIONS
def test_a_method_without_a_rule_needs_a_grant_by_name(rig, version):
    name, methods = SERVER[version], ("tasks/list", "tasks/export", "vendor/history", "notifications/vendor")
    bob = relayed(rig, rig.bob, version)
    granted = relayed(rig, rig.key(*(f"{name}/method:{method}" for method in methods)), version)
    for method in methods:
        error = bob.send(method).last()["error"]
        assert error["code"] == -32601 and f"'{name}/method:{method}'" in error["message"]
        granted.send(method).last()
        assert len(rig.servers[name].of(method)) == 1


@GENERATIONS
def test_a_setting_allows_a_method_for_keys_that_may_use_the_whole_server(rig, version):
    name = SERVER[version]
    assert code(relayed(rig, rig.key(f"{name}/return"), version).send("vendor/open")) == -32601
    assert not rig.servers[name].of("vendor/open")
    relayed(rig, rig.bob, version).send("vendor/open").last()
    assert len(rig.servers[name].of("vendor/open")) == 1


def test_the_list_of_tasks_is_offered_only_to_a_key_that_may_read_it(rig):
    for key, offered in ((rig.bob, ["cancel"]), (rig.key("old/method:tasks/list"), ["list", "cancel"])):
        assert list(relayed(rig, key, LEGACY).send("initialize").last()["result"]["capabilities"]["tasks"]) == offered
