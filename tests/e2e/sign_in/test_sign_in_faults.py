"""Sessions while nodes and processes fail."""

import base64
import json
import resource
import signal
from collections import Counter
from http.client import HTTPConnection
from pathlib import Path

import pytest
from support.mcp_peers import MODERN, Client, Server
from support.node import free_address, until
from support.openid import NONE
from support.sign_in import Visitor, running_company

pytestmark = pytest.mark.skipif(bool(NONE), reason=NONE)
PLANES = ("controlplane", "dataplane")


def restart(node, **env):
    node.extra_env |= env
    for plane in PLANES:
        node.kill(plane)
    for plane in PLANES:
        node.spawn(plane)
    node.wait_ready()


def served(node, tokens):
    return node.chat(tokens["access_token"]).status == 200


def test_sessions_survive_a_failover_and_a_response_that_is_lost_with_its_node():
    with running_company(CLUSTER_FAILOVER_MODE="active_passive") as company:
        sessions = [company.sign_in(f"p{n}") for n in range(9)]
        until(lambda: all(served(node, sessions[0]) for node in company.nodes), "every node serves or forwards", 30)
        name = json.loads(company.nodes[0].ctl("failover", "status").stdout)["leader_id"]
        active, *others = sorted(company.nodes, key=lambda node: node.extra_env["CLUSTER_NODE_ID"] != name)
        device = company.post("device_authorization", active).json()
        lost = [company.refreshed(tokens, active) for tokens in sessions]
        for plane in PLANES:
            active.kill(plane)
        assert [company.refreshed(tokens) for tokens in sessions] == lost
        sessions = [company.refreshed(tokens) for tokens in lost]
        until(lambda: all(served(node, t) for node in others for t in sessions), "the new active node serves", 30)
        until(lambda: company.poll(device)["error"] == "expired_token", "the flow has gone with its node", 60)
        partial = others[0].ctl("people", "sign-out", "p0@example.com", check=False)
        assert partial.returncode == 8 and name in partial.stderr
        assert [served(node, sessions[0]) for node in others] == [False, False]


def test_sessions_work_on_a_leaf_and_beside_frozen_or_stopped_control_planes():
    with running_company() as company:
        hub = company.nodes[0]
        company.nodes.append(leaf := company.cluster.build("leaf", free_address(), CLUSTER_HUB="never"))
        leaf.start()
        until(lambda: all('"leaf"' in n.ctl("nodes", "list").stdout for n in company.nodes), "all know the leaf", 30)
        device = company.post("device_authorization", leaf).json()
        assert "You are signed in" in Visitor("lea", device["user_code"]).visit(device["verification_uri"])
        tokens = company.refreshed(company.poll(device, hub), leaf)
        assert served(leaf, tokens)
        assert company.post("revoke", leaf, token=tokens["access_token"]).status_code == 200
        until(lambda: not any(served(node, tokens) for node in company.nodes), "all nodes reject it")

        tokens = company.sign_in("lea")
        hub.children["controlplane"].send_signal(signal.SIGSTOP)
        tokens = company.refreshed(tokens, company.nodes[1])
        hub.children["controlplane"].send_signal(signal.SIGCONT)
        tokens = company.refreshed(tokens, hub)
        for node in company.nodes[:3]:
            node.kill("controlplane")
        stopped = company.refresh(tokens, hub)
        assert (stopped.status_code, stopped.json()["error"]) == (503, "temporarily_unavailable")
        tokens = company.refreshed(tokens, leaf)
        assert all(served(node, tokens) for node in company.nodes)


def test_a_token_survives_a_new_encryption_key_and_is_rejected_by_another_cluster():
    with running_company(("n1",)) as company:
        [node] = company.nodes
        before = company.sign_in("kim")
        old, new = node.env()["AURORA_ENCRYPTION_KEY"], base64.b64encode(b"n" * 32).decode()
        restart(node, AURORA_ENCRYPTION_KEY=new, AURORA_ENCRYPTION_KEY_PREVIOUS=old)
        assert served(node, before)
        after = company.refreshed(before)
        restart(node, AURORA_ENCRYPTION_KEY_PREVIOUS="", AURORA_SERVER_OAUTH_TOKEN_LIFETIME="1s")
        assert served(node, after) and not served(node, before)
        brief = company.refreshed(after)
        until(lambda: not served(node, brief), "it has expired")
        assert "x-should-retry" not in node.chat(brief["access_token"]).headers
        restart(node, AURORA_SERVER_PUBLIC_URL="https://other.example")
        assert node.chat(after["access_token"]).headers["x-should-retry"] == "false"
        assert company.refresh(brief).json()["error"] == "invalid_grant"


def test_a_flood_of_device_requests_fits_a_memory_cap_and_ends_no_session():
    with running_company(("n1",), AURORA_SERVER_OAUTH_TRUSTED_PROXIES="127.0.0.0/8") as company:
        [node] = company.nodes
        tokens = company.refreshed(company.sign_in("flo"))
        pid = node.children["controlplane"].pid
        used = int(Path(f"/proc/{pid}/statm").read_text().split()[5]) * resource.getpagesize()
        resource.prlimit(pid, resource.RLIMIT_DATA, (used + (64 << 20),) * 2)
        connection = HTTPConnection(*node.proxy, timeout=30)

        def begin(address):
            connection.request("POST", "/oauth/device_authorization", "", {"x-forwarded-for": address})
            response = connection.getresponse()
            response.read()
            return response.status

        one_network = Counter(begin(f"2001:db8::{n:x}") for n in range(300))
        assert set(one_network) == {200, 429} and one_network[200] <= 240
        many = Counter(begin(f"10.0.{n >> 8}.{n & 255}") for n in range(10_200))
        assert set(many) == {200, 503} and many[200] + one_network[200] <= 10_000
        assert served(node, company.refreshed(tokens))


def test_a_tool_call_outlives_its_token_and_a_listening_stream_does_not():
    server = Server(MODERN)
    try:
        with running_company(("n1",), AURORA_SERVER_OAUTH_TOKEN_LIFETIME="6s") as company:
            [node] = company.nodes
            company.ctl("mcp-servers", "set", "wiki", "--url", server.url)
            tokens = company.sign_in("tim")
            client = Client([node.proxy], tokens["access_token"], MODERN)
            listener, call = client.send("subscriptions/listen"), client.send("tools/call", name="wiki__wait")
            assert "result" in listener.last()
            until(lambda: not served(node, tokens), "it has expired")
            server.go_on.set()
            assert call.last()["result"]["content"][0]["text"] == "waited"
    finally:
        server.stop()
