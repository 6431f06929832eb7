"""The frame codec with the Autobahn suite, and Codex over WebSocket. Run it with suites.py."""

import json
import signal
import socket
import subprocess
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from clients.test_clients import codex, run
from support import suites
from support.elastic import elastic
from support.node import BIN, Node, until
from support.polyglot import MODELS, Polyglot, next_step
from support.round_robin import RoundRobin
from support.upstream import Upstream

from websocket_api.test_websocket import new_key, rows

STEPS = (("echo one > a", "echo two > b"), ("echo three > c",), ("paste -d ' ' a b c",))


@pytest.fixture(autouse=True)
def isolated():
    suites.require_isolation()


def test_autobahn_reports_no_failure(tmp_path):
    def serve(connection):
        subprocess.run([f"{BIN}/../tests/websocket-echo"], stdin=connection.sock, check=False)

    echo = Upstream(serve)
    spec = {
        "outdir": str(tmp_path),
        "servers": [{"agent": "codec", "url": f"ws://{echo.host}:{echo.port}"}],
        "cases": ["*"],
        "exclude-cases": ["12.*", "13.*"],  # compression
    }
    (tmp_path / "spec.json").write_text(json.dumps(spec))
    try:
        command = [suites.WSTEST, "-m", "fuzzingclient", "-s", tmp_path / "spec.json"]
        subprocess.run(command, stdout=subprocess.DEVNULL, timeout=1800, check=True)
    finally:
        echo.stop()
    cases = json.loads((tmp_path / "index.json").read_text())["codec"]
    verdicts = {name: (case["behavior"], case["behaviorClose"]) for name, case in cases.items()}
    print(f"\n{len(cases)} cases, by behaviour and close: {dict(Counter(verdicts.values()))}")
    # Non-strict: invalid UTF-8 is rejected at the end of its message, not at its first byte.
    allowed = {"OK", "INFORMATIONAL"}
    assert not {n: v for n, v in verdicts.items() if set(v) - allowed - ({"NON-STRICT"} if n[:4] == "6.4." else set())}
    assert len(cases) == 301


def codex_over_websocket(folder, url, model):
    command = codex(folder, url, model)
    with open(f"{folder}/config.toml", "a", encoding="utf-8") as f:
        f.write("supports_websockets = true\n")
    return command


def accepts(node):
    with socket.socket() as sock:
        return sock.connect_ex(node.proxy) == 0


@pytest.mark.parametrize("provider", ["responses", "chat", "messages"])
def test_codex_finishes_a_task_while_each_node_restarts_during_a_turn(provider):
    restarted, restarts = [], []

    def restart(node, process):
        assert process.wait(60) == 0
        node.spawn("dataplane")
        node.wait_ready(60)

    def respond(asked):
        """The first turn and the second share a connection. Each further turn is on a node that is draining."""
        if asked.results:
            if restarts:
                restarts[-1].result()
            restarted.append(node := [one.node for one in front.relayed if one.status == 101][-1])
            (process := node.children.pop("dataplane")).send_signal(signal.SIGTERM)
            until(lambda: not accepts(node), "the node drains", 30)
            restarts.append(pool.submit(restart, node, process))
        return next_step(asked, STEPS)

    models, front = Polyglot(respond=respond), RoundRobin([])
    toml = Polyglot.toml(f"{models.host}:{models.port}", first_byte="120s")
    with elastic(make=lambda **more: Node(toml, **more)) as cluster, ThreadPoolExecutor(1) as pool:
        front.nodes = cluster.nodes
        key = new_key(cluster.nodes[0])
        try:
            events = run(
                lambda folder, _, model: codex_over_websocket(folder, front.url, model),
                (cluster.nodes[0], key["value"]),
                f"{provider}/{MODELS[provider][2]}",
            )
        finally:
            front.stop()
            models.stop()
        assert "It says: " in json.dumps(events[-3:]) and "one two three" in json.dumps(events[-3:]), events
        assert [one.result() for one in restarts] == [None] * 3 and set(restarted) == set(cluster.nodes)
        turns = [(one.head.split()[0], one.status) for one in front.relayed if "/responses" in one.head.split()[1]]
        print(f"\n{provider}: {len(models.asked)} turns, {len(restarted)} restarts; requests to /v1/responses: {turns}")
        assert set(turns) == {("GET", 101)}
        assert len(models.asked) == len(STEPS) + 1
        assert [row["outcome"] for row in rows(cluster.nodes[0], key, len(STEPS) + 1)] == ["success"] * (len(STEPS) + 1)
