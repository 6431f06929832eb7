"""What was asked and answered, where a workflow says `audit`: kept without what the guardrails took out."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator

import pytest
from support.cluster import Cluster
from support.node import BIN, Node, until

POLICY = """
kind: Guardrail
name: pii
spec: {type: pii_redact, direction: input, order: 1}
---
kind: Workflow
name: "/#/kept"
spec: {features: {audit: true, guardrails: true}}
"""


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    own = Node()
    try:
        own.start()
        path = f"{own.dir}/policy.yaml"
        with open(path, "w", encoding="utf-8") as f:
            f.write(POLICY)
        own.ctl("apply", "-f", path, "--wait", "all")
        yield own
    finally:
        own.stop()


def ask(node: Node, secret: str) -> str:
    """Returns the id of the request."""
    answer = node.chat(secret, text="I am ann@example.org")
    assert answer.status == 200
    return str(answer.headers["x-request-id"])


def texts(node: Node, request_id: str) -> tuple[str, str]:
    """As the command line shows them; nothing while the request is not in the log."""
    got = node.ctl("requests", "get", request_id, check=False)
    found = json.loads(got.stdout) if got.returncode == 0 else {"request_text": "", "answer_text": ""}
    return found["request_text"], found["answer_text"]


def test_texts_are_kept_for_the_workflow_that_says_so_and_for_no_other(node: Node) -> None:
    other = ask(node, node.create_key("other")[1])
    kept = ask(node, node.create_key("kept", "--user-path", "/kept")[1])
    until(lambda: texts(node, kept)[0] != "", "the texts are kept")
    asked, answered = texts(node, kept)
    assert "I am [EMAIL]" in asked and "ann@example.org" not in asked
    assert "choices" in answered
    assert texts(node, other) == ("", "")  # it is older, so its texts would be there too


def test_a_long_text_is_cut_and_read_from_another_node() -> None:
    cluster = Cluster(names=("n1", "n2"), AURORA_SERVER_PROMPT_LOG_BODY_MAX_BYTES="1KiB")
    try:
        serving, other = cluster.start().nodes
        workflow = {"kind": "Workflow", "name": "/#/kept", "spec": {"features": {"audit": True}}}
        assert cluster.rest(serving, "POST", "apply?wait=all", {"documents": [workflow]}).status == 200
        answer = serving.chat(serving.create_key("long", "--user-path", "/kept")[1], text="long " * 2000)
        kept = str(answer.headers["x-request-id"])
        until(lambda: texts(other, kept)[0] != "", "the texts are kept")
        assert all("long long" in text and len(text.encode()) < 1100 for text in texts(other, kept))
    finally:
        cluster.stop()


def test_a_viewer_sees_that_texts_were_kept_not_what_they_say(node: Node) -> None:
    kept = ask(node, node.create_key("seen", "--user-path", "/kept")[1])
    until(lambda: texts(node, kept)[0] != "", "the texts are kept")
    made = node.ctl("tokens", "create", "--name", "auditor", "--role", "viewer").stdout
    command = [f"{BIN}/aurora-ctl", "--addr", f"{node.host}:7948", "-o", "json", "requests", "get", kept]
    env = {"AURORA_CTL_TOKEN": json.loads(made)["value"]}
    seen = subprocess.run(command, capture_output=True, text=True, timeout=30, env=env, check=True).stdout
    assert "may not read it" in json.loads(seen)["request_text"] and "I am" not in seen and "choices" not in seen
