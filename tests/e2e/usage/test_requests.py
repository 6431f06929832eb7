"""What the nodes of a cluster have served, asked of one of them: sums, the request log, one request."""

from __future__ import annotations

import csv
import io
import json
import subprocess
from collections.abc import Iterator
from datetime import datetime

import pytest
from support.cluster import NAMES, Cluster
from support.node import BIN, Node, Response, request, until
from support.upstream import Call, Connection, Mock

CHAT = {"model": "demo/demo", "messages": [{"role": "user", "content": "hi"}]}


def refuse(connection: Connection, call: Call) -> None:
    """The error repeats the provider's key and the prompt."""
    key = call.headers["authorization"].removeprefix("Bearer ")
    error = {"message": f"{key} may not ask {call.body.decode()}", "code": "no_permission"}
    connection.answer(json.dumps({"error": error}), 400)


def rest(node: Node, path: str) -> Response:
    return request(node.rest, "GET", f"/admin/api/v1/{path}", None, {"authorization": f"Bearer {node.token}"})


def ctl(node: Node, *args: str, form: str = "json") -> subprocess.CompletedProcess[str]:
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "-o", form, *args]
    return subprocess.run(command, capture_output=True, text=True, timeout=30)


@pytest.fixture(scope="module")
def trio() -> Iterator[Cluster]:
    cluster = Cluster()
    try:
        cluster.start()
        yield cluster
    finally:
        cluster.stop()


@pytest.fixture(scope="module")
def served(trio: Cluster) -> dict[str, str]:
    """Requests of two keys, spread over the nodes; returns the ids of the keys by name."""
    keys = {}
    for name, path in (("red", "/team/red"), ("blue", "/team/blue")):
        asked = ctl(trio.nodes[0], "keys", "create", "--name", name, "--user-path", path, "--wait", "all")
        made = json.loads(asked.stdout)
        keys[name] = made["id"]
        for i, node in enumerate(trio.nodes):
            for _ in range(i + 1):
                assert node.chat(made["value"]).status == 200

    def counted() -> bool:
        return bool(rest(trio.nodes[0], "usage/summary").json()["total"]["requests"] == 12)

    until(counted, "all nodes have written their rows")
    return keys


def test_any_node_sums_what_all_have_served(trio: Cluster, served: dict[str, str]) -> None:
    for node in trio.nodes:
        answer = rest(node, "usage/summary?group_by=auth_key").json()
        assert {g["name"]: g["requests"] for g in answer["groups"]} == {"red": 6, "blue": 6}
        assert len(answer["nodes"]) == 3 and not any(part.get("trouble") for part in answer["nodes"])
    one = rest(trio.nodes[0], f"usage/summary?node_id={NAMES[2]}&user_path=/team/red").json()
    assert one["total"]["requests"] == 3
    below = {
        path: rest(trio.nodes[0], f"usage/summary?user_path={path}").json()["total"]["requests"]
        for path in ("/", "/team", "team", "/team/red/", "/tea")
    }
    assert below == {"/": 12, "/team": 12, "team": 12, "/team/red/": 6, "/tea": 0}
    assert len(rest(trio.nodes[0], "usage/log?user_path=team/red").json()["entries"]) == 6
    assert rest(trio.nodes[0], "usage/summary?node_id=nobody").status == 404


def test_the_log_of_all_nodes_is_one_list_in_order(trio: Cluster, served: dict[str, str]) -> None:
    seen: list[dict[str, object]] = []
    token = ""
    while True:
        page = rest(trio.nodes[1], f"usage/log?page_size=5&page_token={token}").json()
        seen += page["entries"]
        token = page.get("next_page_token", "")
        if not token:
            break
    assert len({e["request_id"] for e in seen}) == len(seen) == 12
    assert [e["id"] for e in seen] == sorted((int(str(e["id"])) for e in seen), reverse=True)
    assert len({e["node_id"] for e in seen}) == 3
    blue = rest(trio.nodes[1], f"usage/log?auth_key_id={served['blue']}&errors=false").json()["entries"]
    assert {e["auth_key_name"] for e in blue} == {"blue"} and len(blue) == 6


def test_a_request_is_found_wherever_it_was_served(trio: Cluster, served: dict[str, str]) -> None:
    entries = rest(trio.nodes[0], f"usage/log?node_id={NAMES[2]}").json()["entries"]
    found = json.loads(ctl(trio.nodes[0], "requests", "get", entries[0]["request_id"]).stdout)
    assert found["served"]["node_id"] == NAMES[2]
    none = ctl(trio.nodes[0], "requests", "get", "no-such-request")
    assert none.returncode != 0 and "no-such-request" in none.stderr


def test_a_failure_says_why_without_key_or_prompt(trio: Cluster, served: dict[str, str]) -> None:
    made = json.loads(ctl(trio.nodes[1], "keys", "create", "--name", "failing", "--wait", "all").stdout)
    refusing = Mock(refuse)
    try:
        provider = {
            "name": "refusing",
            "type": "openai",
            "base_url": f"{refusing.url}/v1",
            "credentials": [{"api_key": "sk-very-secret-1"}],
        }
        assert (
            request(
                trio.nodes[0].rest,
                "PUT",
                "/admin/api/v1/providers/refusing?wait=all",
                provider,
                {"authorization": f"Bearer {trio.nodes[0].token}"},
            ).status
            < 300
        )
        assert trio.nodes[1].chat(made["value"], model="refusing/m").status == 400
    finally:
        refusing.stop()
    entries: list[dict[str, str]] = []

    def logged() -> bool:
        entries[:] = rest(trio.nodes[0], f"usage/log?auth_key_id={made['id']}&errors=true").json()["entries"]
        return len(entries) == 1

    until(logged, "the failure is logged")
    assert entries[0]["error"].startswith("no_permission: ... may not ask {")
    assert "secret" not in entries[0]["error"] and "content" not in entries[0]["error"]


def test_changes_on_any_node_are_one_list(trio: Cluster, served: dict[str, str]) -> None:
    for node in trio.nodes:
        ctl(node, "keys", "create", "--name", "changed")
    changes = rest(trio.nodes[0], "audit/log").json()["entries"]
    assert {c["node_id"] for c in changes} == set(NAMES)
    assert [c["at"] for c in changes] == sorted((c["at"] for c in changes), key=datetime.fromisoformat, reverse=True)
    own = rest(trio.nodes[0], f"audit/log?node_id={NAMES[1]}&before_seq={changes[0]['seq']}").json()["entries"]
    assert {c["node_id"] for c in own} == {NAMES[1]}


def test_the_command_line_lists_and_exports(trio: Cluster, served: dict[str, str]) -> None:
    rows = list(csv.DictReader(io.StringIO(ctl(trio.nodes[0], "requests", "list", "--key", "red", form="csv").stdout)))
    assert len(rows) == 6 and {row["auth_key_name"] for row in rows} == {"red"}
    assert "TOTAL" in ctl(trio.nodes[0], "usage", "summary", "--group-by", "model", form="table").stdout
    assert len(ctl(trio.nodes[0], "requests", "tail", form="table").stdout.splitlines()) == 11


def test_a_node_that_is_down_is_named(trio: Cluster, served: dict[str, str]) -> None:
    down = trio.nodes[2]
    down.kill("controlplane")

    def named() -> bool:
        parts = rest(trio.nodes[0], "usage/summary").json()["nodes"]
        return any(part["node_id"] == NAMES[2] and (part.get("trouble") or part.get("as_of")) for part in parts)

    until(named, "the answer names the missing node", 30)
    done = ctl(trio.nodes[0], "usage", "summary")
    assert f"node {NAMES[2]}" in done.stderr
