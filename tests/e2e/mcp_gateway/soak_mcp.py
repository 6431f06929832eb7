"""The MCP gateway with the official conformance suite, reference server and Python client, Claude Code and Codex.
Run it with suites.py."""

import json
import os
import socket
import subprocess
from collections import Counter

import pytest
from clients.soak_agents import claude_code
from clients.test_clients import codex
from clients.test_clients import run as run_task
from operations.test_run import home, run  # noqa: F401
from support import suites
from support.elastic import elastic, kill
from support.mcp_peers import LEGACY, MODERN
from support.node import Node, until
from support.polyglot import MODELS, THOUGHT, Polyglot, Said
from support.round_robin import RoundRobin

from mcp_gateway.test_mcp import Rig, write

REFERENCE_PORT = 3001
REFERENCE = f"http://127.0.0.1:{REFERENCE_PORT}/mcp"
MODEL = f"messages/{MODELS['messages'][2]}"


@pytest.fixture(scope="module", autouse=True)
def reference():
    def listens():
        assert process.poll() is None, "the reference server has exited"
        with socket.socket() as sock:
            return sock.connect_ex(("127.0.0.1", REFERENCE_PORT)) == 0

    suites.require_isolation()
    flags = ["--port", str(REFERENCE_PORT), "--log-level", "CRITICAL"]
    with suites.running(suites.MCP_PYTHON, suites.REFERENCE_SERVER, *flags) as process:
        until(listens, "the reference server listens", 120)
        yield


@pytest.fixture
def rig():
    front = RoundRobin([])
    # The suite expects a server to accept its own origin.
    with elastic(AURORA_SERVER_CORS_ORIGINS=front.url) as cluster:
        own = Rig(cluster.nodes)
        own.front, front.nodes = front, cluster.nodes
        try:
            write(own.node, "mcp-servers/reference", {"url": REFERENCE})
            yield own
        finally:
            own.stop()
            front.stop()


def conformance(url, version, folder):
    """The checks of each scenario."""
    command = ["node", suites.CONFORMANCE, "server", "--url", url, "--requirements", version, "-o", folder]
    subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, timeout=900, check=False)
    # A folder's name is that of its scenario and the time.
    return {
        path.parent.name.removeprefix("server-")[: -len("-2026-01-01T00-00-00-000Z")]: json.loads(path.read_text())
        for path in folder.glob("**/checks.json")
    }


def having(status, checks):
    return Counter(check["id"] for check in checks if check["status"] == status)


@pytest.mark.parametrize(("version", "scored"), [("2025-11-25", 30), ("2026-07-28", 37)])
def test_each_scenario_that_passes_directly_passes_through_three_nodes(rig, tmp_path, version, scored):
    rig.front.key = rig.key("reference/*").value
    direct = conformance(REFERENCE, version, tmp_path / "direct")
    relayed = conformance(f"{rig.front.url}/mcp/reference", version, tmp_path / "relayed")
    passing = [name for name, checks in direct.items() if having("SUCCESS", checks) and not having("FAILURE", checks)]
    worse = {
        name: [check for check in relayed[name] if check["status"] not in ("SUCCESS", "INFO")]
        for name in passing
        if having("FAILURE", relayed[name]) or having("SUCCESS", direct[name]) - having("SUCCESS", relayed[name])
    }
    requests = Counter(one.node.host for one in rig.front.relayed)
    print(f"\n{version}: {len(passing)} of {len(direct)} scenarios pass directly, {len(passing) - len(worse)} of them")
    print(f"through the gateway; requests by node: {sorted(requests.values())}")
    assert not worse, json.dumps(worse, indent=1)
    assert len(passing) >= scored and len(requests) == 3


def with_claude_code(place, url, key, folder):
    command, variables = claude_code(folder, place[0].url, place[1], MODEL)
    server = {"type": "http", "url": url, "headers": {"Authorization": f"Bearer {key}"}}
    done = subprocess.run(
        [*command, "mcp__aurora", "--mcp-config", json.dumps({"mcpServers": {"aurora": server}})],
        env={"PATH": os.environ["PATH"], "HOME": str(folder), "SHELL": "/bin/bash", **variables},
        cwd=folder,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=180,
    )
    return done.stdout + done.stderr


def with_codex(place, url, key, _folder):
    def program(folder, *gateway):
        command = codex(folder, *gateway)
        with open(f"{folder}/config.toml", "a", encoding="utf-8") as f:
            f.write(f'[mcp_servers.aurora]\nurl = "{url}"\nhttp_headers = {{ Authorization = "Bearer {key}" }}\n')
            f.write('required = true\ndefault_tools_approval_mode = "approve"\n')
        return command

    return json.dumps(run_task(program, place, MODEL)[-3:])


@pytest.mark.parametrize(("agent", "version"), [(with_claude_code, MODERN), (with_codex, LEGACY)])
def test_an_agent_calls_tools_of_both_generations_while_a_node_is_killed(rig, tmp_path, agent, version):
    rig.add("old", LEGACY)
    rig.add("new", MODERN)
    key = rig.key("old/echo", "new/reverse", "reference/test_simple_text")
    tools = ["old__echo", "new__reverse", "reference__test_simple_text"]
    steps = [(tool, {} if "reference" in tool else {"text": f"word{i}"}) for i, tool in enumerate(tools * 2)]
    listed = set()

    def calls():
        return [one for one in rig.front.relayed if b'"tools/call"' in one.body]

    def respond(asked):
        offered = {name.partition("aurora")[2].lstrip("_."): name for name in asked.tools if "aurora" in name}
        listed.update(offered)
        thought = THOUGHT if asked.thinks else ""
        if not offered and not asked.results and "ToolSearch" in asked.tools:  # Claude Code loads tools on demand
            return Said(thought, "", [("call_search", "ToolSearch", {"query": "+aurora", "max_results": 20})])
        done = len(calls())
        if not offered or done >= len(steps):
            return Said("", "It says: " + " | ".join(asked.results), [])
        if done == 1:
            kill(calls()[0].node)
        return Said(thought, "", [(f"call_{done}", offered[steps[done][0]], steps[done][1])])

    models = Polyglot(respond=respond)
    node = Node(Polyglot.toml(f"{models.host}:{models.port}", first_byte="60s"))
    try:
        said = agent((node.start(), node.create_key()[1]), f"{rig.front.url}/mcp", key.value, tmp_path)
    finally:
        node.stop()
        models.stop()
    assert listed == set(tools), said
    for text in ("echo: word0", "1drow", "echo: word3", "4drow"):
        assert text in said
    assert said.count("simple text response") >= 2
    assert [len(rig.servers[name].of("tools/call")) for name in ("old", "new")] == [2, 2]
    assert all(f"mcp-protocol-version: {version}" in one.head.lower() for one in calls())
    assert [one.node for one in calls()].count(calls()[0].node) == 1 and not calls()[0].node.get_status(
        calls()[0].node.proxy
    )


PYTHON_CLIENT = """
import asyncio, sys, httpx2
from mcp import Client
from mcp.client.streamable_http import streamable_http_client

async def main(url, key, mode, tool):
    async with httpx2.AsyncClient(headers={"authorization": f"Bearer {key}"}, trust_env=False) as http:
        async with Client(streamable_http_client(url, http_client=http), mode=mode) as client:
            print(*[one.name for one in (await client.list_tools()).tools])
            print((await client.call_tool(tool, {"text": "hello"})).content[0].text)

asyncio.run(main(*sys.argv[1:]))
"""


@pytest.mark.parametrize("mode", ["auto", "legacy"])
def test_the_official_python_client_uses_the_demo_server(run, mode):  # noqa: F811
    gateway = run("--demo")
    url, key = gateway.serving()
    for path, prefix in [("/mcp", "demo__"), ("/mcp/demo", "")]:
        command = [suites.MCP_PYTHON, "-c", PYTHON_CLIENT, url.removesuffix("/v1") + path, key, mode, f"{prefix}echo"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        assert (done.stdout, done.stderr) == (f"{prefix}echo {prefix}time\nhello\n", "")
