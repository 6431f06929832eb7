"""Restored secrets stay hidden with real Claude Code on three nodes, with leaves, and beside failed or older nodes."""

import json
import os
import re
import signal
import subprocess
import sys
import time
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from clients.soak_agents import TARGETS, claude_code
from clients.test_clients import TEXT
from support import released
from support.elastic import PLANES, elastic, new_key, shut_down
from support.node import Node, until
from support.polyglot import THOUGHT, Asked, Polyglot, Said
from support.recommended import GUARDRAILS
from support.round_robin import RoundRobin
from support.suites import install_npm
from support.upstream import Connection

from guardrails.test_restored_secrets import Echo

PASSWORD = "Xk9mQ2vLp7Zw41"
ENV = f"DEBUG=false\nDB_PASSWORD={PASSWORD}\n"


class QuotingModel(Polyglot):
    """Takes the steps that it is given. In them, VALUE stands for the password as the model sees it."""

    def __init__(self) -> None:
        self.requests: list[str] = []
        self.steps: list[Any] = []
        super().__init__(0, self.next_step)

    def serve_one(self, connection: Connection, protocol: str, path: str, body: dict[str, Any]) -> None:
        self.requests.append(json.dumps(body))
        super().serve_one(connection, protocol, path, body)

    def next_step(self, asked: Asked) -> Said:
        found = re.search(rf"\[SECRET_\w+\]|{PASSWORD}", self.requests[-1])
        value = found[0] if found else ""
        step = json.dumps(self.steps.pop(0) if self.steps else "Nothing is left.")
        filled = json.loads(step.replace("BARE_VALUE", value.strip("[]")).replace("VALUE", value))
        if isinstance(filled, str):
            return Said("", filled, [])
        return Said(THOUGHT * asked.thinks, "", [(f"call_{len(self.requests)}", *filled)])


def test_claude_code_compacts_starts_a_subagent_and_rewrites_the_file(
    request: pytest.FixtureRequest, tmp_path: Path
) -> None:
    if "AURORA_E2E_ISOLATED" not in os.environ:
        install_npm("agents")
        again = [sys.executable, "-m", "pytest", "-qs", "-p", "no:cacheprovider", f"{__file__}::{request.node.name}"]
        subprocess.run(["unshare", "-Urn", *again], env={**os.environ, "AURORA_E2E_ISOLATED": "1"}, check=True)
        return

    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    (project := tmp_path / "project").mkdir()
    (project / ".env").write_text(ENV)
    with ExitStack() as stack:
        stack.callback((model := QuotingModel()).stop)
        make = partial(Node, Polyglot.toml(f"{model.host}:{model.port}", first_byte="60s"))
        nodes = stack.enter_context(elastic(make=make, CLUSTER_FAILOVER_MODE="active_active")).nodes
        stack.callback((balancer := RoundRobin(nodes)).stop)
        for name, spec in GUARDRAILS.items():
            released.admin(nodes[0], "PUT", f"guardrails/{name}?wait=all", spec)
        key = new_key(nodes[0], "ann")[1]

        def prompt(text: str, *steps: Any) -> None:
            command, variables = claude_code(tmp_path, balancer.url, key, TARGETS["messages"])
            command[command.index(TEXT)] = text
            command += ["Read", "Write", "Agent"] + ["--continue"] * bool(model.requests)
            env = {"PATH": os.environ["PATH"], "HOME": tmp_path, "SHELL": "/bin/bash", **variables}
            env["CLAUDE_CODE_DISABLE_BACKGROUND_TASKS"] = "1"  # The steps need a fixed order.
            model.steps = list(steps)
            subprocess.run(command, env=env, cwd=project, input=b"", timeout=240, check=True)
            assert not model.steps

        # Claude Code would attach the file again after the compaction if its tool Read had opened it.
        prompt("Look at the settings.", ("Bash", {"command": "cat .env"}), "I have read them.")
        prompt("/compact", "<summary>DB_PASSWORD is set to `VALUE`.</summary>")
        compacted = len(model.requests)
        task = {"description": "Check", "prompt": "Is `VALUE` long enough?", "subagent_type": "general-purpose"}
        prompt(
            "Switch debugging on.",
            ("Agent", task),
            "Yes, `VALUE` is.",
            ("Read", {"file_path": ".env"}),
            ("Write", {"file_path": ".env", "content": "DEBUG=true\nDB_PASSWORD=BARE_VALUE\n"}),
            "All is done.",
        )

    leaks = sum(PASSWORD in seen for seen in model.requests)
    used = {one.node.host for one in balancer.relayed if "/v1/messages" in one.head}
    print(f"{len(model.requests)} requests through {len(used)} nodes; the provider saw the password in {leaks}")
    assert leaks == 0 and len(used) == 3
    assert (project / ".env").read_text() == ENV.replace("false", "true")

    (placeholder,) = set(re.findall(r"\[SECRET_\w+\]", "".join(model.requests)))
    summary, subagent = model.requests[compacted : compacted + 2]
    assert f"is set to `{placeholder}`" in summary and "DB_PASSWORD=" not in summary
    assert f"Is `{placeholder}` long enough?" in subagent and "DB_PASSWORD" not in subagent


def test_leaves_take_part_and_no_failed_or_older_node_stalls_a_response(request: pytest.FixtureRequest) -> None:
    request.addfinalizer((echo := Echo()).stop)

    def timed(what: str, node: Node) -> tuple[str, str]:
        began = time.monotonic()
        restored = echo.restore(node, stream=True)
        print(f"a response with a new secret, {what}: {(took := time.monotonic() - began) * 1000:.0f} ms")
        assert took < 2
        return restored

    def arrives(node: Node, password: str, placeholder: str) -> None:
        until(lambda: echo.seen(node, password) == placeholder, "the fingerprint has arrived", 60)

    with elastic(make=partial(Node, echo.toml), CLUSTER_FAILOVER_MODE="active_active") as cluster:
        first, second, third = cluster.nodes
        echo.guard(first)
        earlier = echo.restore(first)
        leaf = cluster.join("leaf", CLUSTER_HUB="never")
        arrives(leaf, *earlier)
        cluster.await_status(cluster.nodes, "leaf", "alive")
        for source, target in ((leaf, second), (third, leaf)):
            password, placeholder = timed("all nodes up", source)
            assert echo.seen(target, password) == placeholder

        leaf.children["controlplane"].send_signal(signal.SIGSTOP)
        timed("a peer frozen", first)
        timed("the own control plane frozen", leaf)
        leaf.kill("controlplane")
        alone = timed("the own control plane dead", leaf)
        leaf.spawn("controlplane")
        arrives(second, *alone)

        shut_down(third)
        older = released.programs(released.LATEST)
        current = third.command
        third.command = lambda name: [f"{older}/aurora-{name}", *current(name)[1:]]
        for plane in PLANES:
            third.spawn(plane)
        third.wait_ready(60)
        password, placeholder = timed("beside the last release", first)
        assert echo.seen(second, password) == placeholder
        assert echo.seen(third, f"DB_PASSWORD={password}") == f"DB_PASSWORD={placeholder}"
