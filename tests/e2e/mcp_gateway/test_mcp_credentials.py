"""The query of a server's URL, and access tokens that the server rejects."""

import json
from pathlib import Path

import pytest
from support.billed_cluster import admin
from support.elastic import eventually
from support.mcp_peers import LEGACY, MODERN
from support.upstream import Mock

from mcp_gateway import test_mcp

single = test_mcp.single


def test_the_query_of_a_url_reaches_the_server_and_nothing_else(single, tmp_path):
    own, query = single(), "key=hidden-value%2F1&read_only=true"
    server, node = own.add("docs", LEGACY), own.node
    file = tmp_path / "policy.yaml"
    file.write_text(f"kind: McpServer\nname: docs\nspec:\n  url: {server.url}?{query}\n")
    shown = node.ctl("apply", "-f", str(file), "--dry-run").stdout + node.ctl("apply", "-f", str(file)).stdout
    stored = admin(node, "GET", "mcp-servers/docs")
    assert stored["url"] == server.url + "?"
    test_mcp.write(node, "mcp-servers/docs", {**stored, "renames": [{"tool": "fail", "to": "other"}]})
    key = own.key("*")
    server.targets.clear()
    assert own.client(key, MODERN).text("docs__echo") == "echo: hi"
    assert own.client(key, LEGACY, "docs", merged=False).text("echo") == "echo: hi"
    assert server.targets == {f"/mcp?{query}"}
    shown += own.client(key, MODERN).text("docs__crash")
    for url, reason in ((f"{server.url}?{query} x", "%20"), (f"ftp://a/?{query}", "url"), ("http://b/?", "url_query")):
        rejected = node.ctl("mcp-servers", "set", "docs", "--url", url, check=False)
        assert rejected.returncode != 0 and reason in rejected.stderr
        shown += rejected.stderr
    shown += json.dumps(stored) + node.ctl("export").stdout + node.log("dataplane") + node.log("controlplane")
    assert "hidden-value" not in shown
    files = list(Path(node.dir).rglob("*.db*"))
    assert files and not [one for one in files if b"hidden-value" in one.read_bytes()]


@pytest.mark.parametrize(("version", "merged"), [(MODERN, True), (LEGACY, True), (LEGACY, False)])
def test_a_call_whose_token_is_rejected_is_served_with_a_new_one(single, version, merged):
    issued = []

    def issue(connection, call):
        issued.append(call.body)
        connection.answer(json.dumps({"access_token": f"token-{len(issued)}", "expires_in": 3600}))

    own, tokens = single(), Mock(issue, keep_alive=False)
    try:
        url = f"{tokens.url}/token"
        server = own.add("docs", version, "Bearer token-1", token_url=url, client_id="gateway", secret="secret")
        key = own.key("*")
        eventually(lambda: own.client(key, MODERN).text("docs__echo"), "echo: hi")
        client = own.client(key, version, "docs", merged)
        server.authorization = "Bearer token-2"
        assert (client.text(client.prefix + "echo"), len(issued)) == ("echo: hi", 2)
        server.authorization = "Bearer none of them"
        calls = len(server.of("tools/call"))
        assert "rejects this gateway's credential" in client.text(client.prefix + "echo")
        assert len(server.of("tools/call")) - calls <= 2
    finally:
        tokens.stop()
