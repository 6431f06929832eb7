"""Claude Code works a task on the strict clouds, directly and through a node, in each of its modes."""

import json
import os
import subprocess
import tempfile
from typing import Any

import pytest
from support.native_clouds import CloudCall, Json, NativeClouds, native_clouds, without_network
from support.polyglot import next_step

from clients.soak_agents import claude_code, installed  # noqa: F401

MODEL = "claude-opus-5-5"
NAMES = {"anthropic": MODEL, "azure": MODEL, "vertex": MODEL, "bedrock": f"global.anthropic.{MODEL}"}
ENVELOPE = ("model", "stream", "anthropic_version", "anthropic_beta")


def variables_of(mode: str, url: str) -> dict[str, str]:
    if mode == "anthropic":
        return {"ANTHROPIC_BASE_URL": url}
    return {
        f"CLAUDE_CODE_USE_{mode.upper()}": "1",
        f"CLAUDE_CODE_SKIP_{mode.upper()}_AUTH": "1",
        f"ANTHROPIC_{mode.upper()}_BASE_URL": url + ("/v1" if mode == "vertex" else ""),
        "ANTHROPIC_VERTEX_PROJECT_ID": "p",
        "CLOUD_ML_REGION": "global",
        "METADATA_SERVER_DETECTION": "none",
        "AWS_REGION": "us-east-1",
        "AWS_ACCESS_KEY_ID": "dummy",
        "AWS_SECRET_ACCESS_KEY": "dummy",
        "AWS_EC2_METADATA_DISABLED": "true",
    }


def work(clouds: NativeClouds, mode: str, url: str, key: str) -> tuple[Json, list[CloudCall]]:
    """Returns Claude Code's own report, and what the provider has received."""
    clouds.calls = []
    with tempfile.TemporaryDirectory(prefix="aurora-e2e-") as home:
        command, _ = claude_code(home, url, key, NAMES[mode])
        env = {"PATH": os.environ["PATH"], "HOME": home, "SHELL": "/bin/bash", "ANTHROPIC_AUTH_TOKEN": key}
        env |= {"CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC": "1", **variables_of(mode, url)}
        done = subprocess.run(
            [*command, "--output-format", "json"],
            env=env,
            cwd=home,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=180,
        )
    assert "It says: one two" in done.stdout, done.stdout + done.stderr
    return json.loads(done.stdout), [call for call in clouds.calls if call.route]


def fields_of(value: Any) -> Any:
    """All but the cloud's envelope, and the texts that name a session or a folder."""
    if isinstance(value, list):
        return [fields_of(element) for element in value]
    if isinstance(value, dict):
        return {name: fields_of(member) for name, member in value.items() if name not in ENVELOPE}
    varies = isinstance(value, str) and any(word in value for word in ("aurora-e2e-", "session_id", "cc_version"))
    return "" if varies else value


@pytest.mark.parametrize("mode", ["anthropic", "bedrock", "vertex"])
@without_network
def test_claude_code_sends_and_costs_the_same_as_without_the_gateway(mode: str) -> None:
    with native_clouds(next_step) as clouds:
        _, direct = work(clouds, mode, f"{clouds.url}/{mode}", "a-key")
        assert [call.status for call in direct] == [200] * 3

        for cloud, name in NAMES.items():
            clouds.begin()
            clouds.alias(MODEL, {"model": f"{cloud}/{name}"})
            report, calls = work(clouds, mode, clouds.node.url, clouds.key)

            assert clouds.routes() == ["invoke" if cloud == "bedrock" else cloud] * 3
            assert [fields_of(call.json()) for call in calls] == [fields_of(call.json()) for call in direct], cloud
            if cloud in (mode, "azure"):
                assert [call.betas for call in calls] == [call.betas for call in direct], cloud
            billed = sum(int(row["cost_nano_usd"]) for row in clouds.rows(3)) / 1e9
            assert billed == pytest.approx(report["total_cost_usd"]) and billed > 0, cloud

        clouds.alias(MODEL, {"model": "openai/gpt-4o"})
        work(clouds, mode, clouds.node.url, clouds.key)
        assert clouds.routes() == ["chat"] * 3

        clouds.alias(MODEL, {"model": f"bedrock/{NAMES['bedrock']}"})
        clouds.closed["invoke"] = 403
        work(clouds, mode, clouds.node.url, clouds.key)
        assert clouds.routes().count("converse") == 3
