"""The report of missed prompt caches, for a session of the real Claude Code in a namespace with loopback alone."""

import json
import os
import subprocess

import pytest
from support.caching_claude import JOB, MODELS
from support.node import until

from clients.soak_agents import claude_code, installed  # noqa: F401
from clients.test_agents import PORT, serve_models


@pytest.fixture(scope="module")
def place():
    toml = f'[providers.claude]\ntype = "anthropic"\nbase_url = "http://127.0.0.1:{PORT}"\napi_key = "a-key"\n'
    yield from serve_models("caching_claude.py", f"{toml}models = {MODELS}\n")


def test_compaction_and_another_model_are_named_and_subagents_are_no_miss(place, tmp_path):
    node, key = place
    (program, *_), variables = claude_code(tmp_path, node.url, key, MODELS[0])
    formats = ["--input-format", "stream-json", "--output-format", "stream-json", "--verbose"]
    command = [*node.enter(), program, "--print", *formats, "--model", MODELS[0], "--allowedTools", "Bash,Agent,Task"]
    env = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "SHELL": "/bin/bash", **variables}
    env["CLAUDE_CODE_DISABLE_BACKGROUND_TASKS"] = "1"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}

    def requests():
        return json.loads(node.ctl("requests", "list").stdout)["entries"][::-1]

    def causes_after(count):
        until(lambda: sum(entry["input_tokens"] > 5000 for entry in requests()) >= count, "the turns are logged")
        groups = json.loads(node.ctl("usage", "cache-misses").stdout)["groups"]
        return {(group["client_program"], group["cause"], group["caused_by"]): group["misses"] for group in groups}

    with subprocess.Popen(["timeout", "180", *command], env=env, cwd=tmp_path, **pipes) as agent:

        def say(text):
            print(
                json.dumps({"type": "user", "message": {"role": "user", "content": text}}), file=agent.stdin, flush=True
            )
            result = next(event for event in map(json.loads, agent.stdout) if event["type"] == "result")
            assert not result["is_error"], result

        say(JOB)
        assert causes_after(6 + 3 * 3) == {}
        for text in (f"/model {MODELS[1]}", "Go on.", "/compact", "Go on.", "Go on."):
            say(text)
        agent.stdin.close()

    assert causes_after(6 + 3 * 3 + 4) == {("claude-cli", "model", ""): 1, ("claude-cli", "compaction", ""): 1}
