"""Coding agents, unchanged but for base URL and key, work a task of three turns with models of three makers."""

import json
import os
import subprocess
import tempfile
from collections.abc import Iterator

import pytest
from support.netns import LoopbackNode
from support.polyglot import MODELS, Polyglot

from clients.test_clients import Program, codex, opencode, run

E2E = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
PORT = 9500
MAKERS = ("chat", "messages", "gemini")


def serve_models(script: str, toml: str) -> Iterator[tuple[LoopbackNode, str]]:
    """A node with the models of the script and a key, where these agents reach nobody else."""
    try:
        node = LoopbackNode()
    except OSError as e:
        pytest.skip(f"no network namespace: {e}")
    node.toml = toml
    command = [*node.enter(), f"{E2E}/script", script, str(PORT)]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as models:
        assert models.stdout and models.stdin
        assert models.stdout.readline() == "ready\n"
        try:
            yield node.start(), node.create_key()[1]
        finally:
            node.stop()
            models.stdin.close()


@pytest.fixture(scope="module")
def place() -> Iterator[tuple[LoopbackNode, str]]:
    yield from serve_models("polyglot.py", Polyglot.toml(f"127.0.0.1:{PORT}", first_byte="60s"))


@pytest.mark.parametrize("maker", MAKERS)
@pytest.mark.parametrize("program", (codex, opencode))
def test_an_agent_runs_parallel_commands_and_tells_what_came_out(
    place: tuple[LoopbackNode, str], program: Program, maker: str
) -> None:
    events = run(program, place, f"{maker}/{MODELS[maker][2]}")
    said = json.dumps(events[-3:])
    assert "It says: " in said and "one two" in said, events


@pytest.fixture(scope="module")
def aider() -> str:
    """The program. The first run installs it, apart from the tests' packages: it wants others of many."""
    made = subprocess.run([f"{E2E}/venv", "aider"], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if made.returncode and "connection broken" in made.stderr:  # pip's words for a registry that it cannot reach
        pytest.skip("aider is not installed, and the package registry cannot be reached")
    assert made.returncode == 0, made.stderr
    return f"{made.stdout.strip()}/bin/aider"


@pytest.mark.parametrize("maker", MAKERS)
@pytest.mark.long
def test_aider_edits_a_file_until_its_tests_pass(place: tuple[LoopbackNode, str], aider: str, maker: str) -> None:
    """The tests want 1, then 2, then 3 in the file."""
    node, key = place
    check = 'n=$(cat steps.txt); [ "$n" = 3 ] || { echo "wants $((n + 1))"; exit 1; }'
    with tempfile.TemporaryDirectory(prefix="aurora-e2e-") as home:
        for name, text in (("steps.txt", "0\n"), ("check.sh", check)):
            with open(f"{home}/{name}", "w", encoding="utf-8") as f:
                f.write(text)
        switches = "--no-git --yes-always --no-check-update --analytics-disable --no-show-model-warnings --auto-test"
        command = [aider, "--model", f"openai/{maker}/{MODELS[maker][2]}", "--edit-format", "whole", *switches.split()]
        command += ["--test-cmd", "sh check.sh", "--message", "Make the tests pass.", "steps.txt"]
        done = subprocess.run(
            [*node.enter(), *command],
            env={"PATH": os.environ["PATH"], "HOME": home, "OPENAI_API_BASE": f"{node.url}/v1", "OPENAI_API_KEY": key},
            cwd=home,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=180,
        )
        with open(f"{home}/steps.txt", encoding="utf-8") as f:
            assert f.read().strip() == "3", done.stdout + done.stderr
