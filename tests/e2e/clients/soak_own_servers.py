"""Claude Code, unchanged but for base URL and key, works with servers whose context is 40 000 tokens."""

from collections.abc import Iterator

import pytest
from support.netns import LoopbackNode
from support.node import until
from support.own_servers import OwnServers
from support.released import admin

from clients.soak_agents import claude_code, finish_with_text, installed  # noqa: F401
from clients.test_agents import PORT, serve_models


@pytest.fixture(scope="module")
def place() -> Iterator[tuple[LoopbackNode, str]]:
    yield from serve_models("own_servers.py", OwnServers.toml(f"127.0.0.1:{PORT}"))


@pytest.mark.parametrize("server", ("vllm-8", "vllm-11", "vllm-17", "sglang-0", "sglang", "tgi"))
def test_claude_code_finishes_its_task_although_its_token_limit_does_not_fit(
    place: tuple[LoopbackNode, str], server: str
) -> None:
    node = place[0]
    _, key = node.create_key(server, "--user-path", f"/{server}")
    finish_with_text(node, key, claude_code, node.url, f"{server}/qwen3-coder")

    def has_retried_turns() -> bool:
        rows = admin(node, "GET", f"usage/log?user_path=/{server}")["entries"]
        assert {row["status"] for row in rows} <= {200}
        return sum(row["attempts"] > 1 for row in rows) >= 3

    until(has_retried_turns, "each of the three turns was rejected before it was served")
