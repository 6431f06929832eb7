"""What nodes do with default settings when a control plane is down, a node is gone, or a secret is weak or rotated."""

import json
import signal
import subprocess
from pathlib import Path

import pytest
from support.billed_cluster import admin
from support.budgets import put_budget, set_price
from support.elastic import CHAT, PLANES, admitted, elastic, eventually, freeze, kill, new_key
from support.node import BIN, Node, until
from support.outage import PATIENT, revoke

FORWARDS = "forwarding requests to other nodes"
OWN_PROVIDER = '[providers.own]\ntype = "openai"\nbase_url = "http://{host}:9400/v1"\napi_key = "demo"\n'


def await_forwarding(node):
    until(lambda: FORWARDS in node.log("dataplane"), "it forwards its requests", 60)


def await_ready_peers(node):
    """The data plane learns a moment later than the status that the others are ready, and then stores that."""

    def knows_them():
        path = Path(node.state, "peers.pb")
        return path.exists() and path.read_bytes().count(b"\x08\x01\x12") >= path.read_bytes().count(b":7950") > 0

    until(knows_them, "the data plane has stored its peers", 30)


def metrics(node):
    return "".join(
        node.request(at, "GET", "/metrics").body.decode() for at in (node.dataplane_ops, node.controlplane_ops)
    )


@pytest.mark.long
@pytest.mark.parametrize("mode", ["single_node", "active_active"])
def test_a_node_without_its_control_plane_rejects_revoked_keys_and_keeps_to_budgets(mode):
    with elastic(CLUSTER_FAILOVER_MODE=mode, AURORA_QUOTA_KEEP_LOST="1s", CLUSTER_MAX_STALENESS="15s") as cluster:
        first, second, lost = cluster.nodes
        set_price(first, 1)
        put_budget(first, "path:/team@month", 100)
        _, limited = new_key(first, "limited", "--user-path", "/team", *PATIENT)
        _, plain = new_key(first, "plain", *PATIENT)
        revoked_id, revoked = new_key(first, "revoked", *PATIENT)
        await_ready_peers(lost)

        lost.kill("controlplane")
        assert revoke(first, revoked_id)[0] == 8
        await_forwarding(lost)
        eventually(lambda: (lost.chat(revoked).status, lost.chat(plain).status), (401, 200))
        assert lost.get_status(lost.proxy) == 200
        connection, stream = lost.open_stream(plain, words=5)
        assert b"[DONE]" in stream.read()
        connection.close()
        assert (
            100 <= admitted([lost, first, second], limited, 300) + admitted([lost, first, second], limited, 30) <= 101
        )

        # However long the node is gone, the revocation is incomplete until an operator removes it.
        eventually(lambda: revoke(first, revoked_id)[1]["gone"], ["n3"], 60)
        code, _, stderr = revoke(first, revoked_id)
        assert code == 8 and "n3" in stderr and "nodes remove" in stderr
        assert first.ctl("keys", "update", "limited", "--enabled", "false", check=False).returncode == 8
        assert first.ctl("keys", "delete", "limited", "--yes", check=False).returncode == 8

        # The data plane remembers its peers over a restart.
        lost.kill("dataplane")
        lost.spawn("dataplane")
        until(lambda: lost.log("dataplane").count(FORWARDS) == 2, "it forwards again", 60)
        eventually(lambda: lost.chat(revoked).status, 401)

        kill(lost)
        first.ctl("nodes", "remove", "n3")
        eventually(lambda: [revoke(hub, revoked_id)[0] for hub in (first, second)], [0, 0])


@pytest.mark.long
def test_a_node_whose_control_plane_hangs_serves_what_its_peer_cannot():
    with elastic(names=["n1"]) as cluster:
        peer, lost = cluster.nodes[0], cluster.launch("n2", programs=())
        lost.toml = OWN_PROVIDER.format(host=lost.host)
        lost.write_config()
        for program in ("demo", *PLANES):
            lost.spawn(program)
        lost.wait_ready(60)
        _, plain = new_key(peer, "plain", *PATIENT)
        revoked_id, revoked = new_key(peer, "revoked", *PATIENT)
        await_ready_peers(lost)

        lost.children["controlplane"].send_signal(signal.SIGSTOP)
        revoke(peer, revoked_id)
        await_forwarding(lost)
        eventually(lambda: lost.chat(revoked).status, 401)
        assert lost.chat(plain, "own/demo").status == 200

        # From here on, only this node would accept the revoked key.
        freeze(peer)
        assert lost.chat(revoked).status == 200
        for plane in PLANES:
            peer.children[plane].send_signal(signal.SIGCONT)
        eventually(lambda: lost.chat(revoked).status, 401)

        peer.kill("controlplane")
        eventually(lambda: lost.chat(revoked).status, 200, 60)
        peer.kill("dataplane")
        assert [lost.chat(plain).status for _ in range(3)] == [200] * 3


@pytest.mark.long
def test_a_node_without_its_control_plane_serves_what_an_overloaded_peer_rejects():
    with elastic(names=["n1"], AURORA_SERVER_LIMITS_CONNECTIONS_MAX="64") as cluster:
        peer, lost = cluster.nodes[0], cluster.join("n2")
        revoked_id, revoked = new_key(peer, "revoked", *PATIENT)
        _, plain = new_key(peer, "plain", *PATIENT)
        await_ready_peers(lost)
        lost.kill("controlplane")
        revoke(peer, revoked_id)
        await_forwarding(lost)

        streams = []
        try:
            with pytest.raises(OSError):
                for _ in range(100):
                    streams.append(peer.open_stream(plain, words=4000))
            streams += [lost.open_stream(plain, words=4000) for _ in range(8)]  # They use up the open connections.
            assert lost.chat(revoked).status == 200
        finally:
            for connection, _ in streams:
                connection.close()
        eventually(lambda: lost.chat(revoked).status, 401)


def test_every_write_that_stops_a_key_fails_while_a_node_lacks_it(tmp_path):
    def apply(*keys):
        file = tmp_path / "keys.yaml"
        file.write_text("---\n".join(f"kind: AuthKey\nname: {name}\nspec: {{{spec}}}\n" for name, spec in keys))
        return first.ctl("apply", "-f", str(file), "--owner", "git", "--prune", "--yes", check=False)

    with elastic(names=["n1", "n2"]) as cluster:
        first, lost = cluster.nodes
        assert apply(("a", ""), ("b", ""), ("c", "")).returncode == 0
        kill(lost)

        assert apply(("a", "description: other"), ("b", ""), ("c", ""), ("d", "enabled: false")).returncode == 0
        pruned = apply(("a", ""), ("b", ""))
        assert pruned.returncode == 8 and "n2" in pruned.stderr
        assert apply(("a", ""), ("b", "")).returncode == 8  # A pipeline that is run again does not turn green.
        assert apply(("a", ""), ("b", "enabled: false")).returncode == 8
        assert apply(("a", "expires_at: 2020-01-01T00:00:00Z"), ("b", "enabled: false")).returncode == 8

        first.ctl("keys", "create", "--name", "new")
        assert first.ctl("undo", "--yes", check=False).returncode == 8
        first.ctl("keys", "create", "--name", "old")
        first.ctl("keys", "update", "old", "--expires", "2099-01-01T00:00:00Z")
        assert first.ctl("keys", "update", "old", "--expires", "2020-01-01T00:00:00Z", check=False).returncode == 8


def test_a_dashboard_session_ends_with_the_secret_of_its_admin_token():
    with elastic(names=["n1", "n2"]) as cluster:
        first, second = cluster.nodes
        token = json.loads(first.ctl("tokens", "create", "--name", "ci", "--role", "admin", "--wait", "all").stdout)
        signed_in = first.request(first.rest, "POST", "/admin/api/v1/session", {"token": token["value"]})
        cookie = signed_in.headers["set-cookie"].partition(";")[0]
        session = {"cookie": cookie, "x-aurora-csrf": signed_in.json()["csrf_token"]}

        def write(node):
            return node.request(node.rest, "POST", "/admin/api/v1/auth-keys", {"name": "made"}, session).status

        assert write(second) in (200, 201)
        admin(first, "POST", "admin-tokens/ci/rotate", {"overlap_seconds": 0})
        eventually(lambda: [write(first), write(second)], [401, 401])


@pytest.mark.parametrize("program", [["aurora-controlplane"], ["aurora", "run"]])
def test_a_new_node_does_not_start_with_a_guessable_master_key_on_the_network(program):
    node = Node(AURORA_MASTER_KEY="sk-1234", AURORA_SERVER_LISTEN="192.0.2.1:8080", AURORA_ADMIN_ON_PROXY_PORT="true")
    try:
        node.write_config()
        for _ in range(2):  # The first attempt leaves no state that would let the second one pass.
            command = [f"{BIN}/{program[0]}", *program[1:]]
            result = subprocess.run(command, env=node.env(), capture_output=True, text=True, timeout=30)
            assert result.returncode == 2 and "openssl rand -hex 32" in result.stderr
            assert "sk-1234" not in result.stderr + result.stdout
    finally:
        node.stop()


def test_metrics_name_no_people():
    node = Node().start()
    try:
        set_price(node, 1)
        node.ctl("teams", "set", "/eng/search")
        paths = [
            "/eng",
            "/eng/search",
            "/eng/annabel@example.com",
            "/eng/search/bartholomew",
            "/cordelia",
            "/chat/dorothea",
        ]
        for path in paths:
            put_budget(node, f"path:{path}@month", 4)

        def spend(fields, **body):
            key = admin(node, "POST", "auth-keys?wait=all", {"name": "key", **fields})["value"]
            headers = {"authorization": f"Bearer {key}"}
            assert node.request(node.proxy, "POST", "/v1/chat/completions", CHAT | body, headers).status == 200

        spend({"user_path": "/eng/annabel@example.com"})
        spend({"user_path": "/eng/search/bartholomew"})
        spend({"user_path": "/cordelia", "owner": "cordelia"})
        spend({"user_path": "/chat", "person_from_body": True}, user="dorothea")
        spend({"user_path": "/evangeline@example.com/laptop"})

        wanted = [
            'aurora_budget_spent_ratio{budget="path:/eng@month"} 0.5',
            'aurora_budget_spent_ratio{budget="path:/eng/search@month"} 0.25',
            'aurora_budget_spent_ratio{budget="path:/eng/*@month"} 0.25',
            'aurora_budget_spent_ratio{budget="path:/*@month"} 0.25',
            'aurora_budget_spent_ratio{budget="path:/chat/*@month"} 0.25',
            'aurora_usage_cost_usd_total{team="/eng",provider="demo",model="demo"} 2',
            'aurora_usage_cost_usd_total{team="/",provider="demo",model="demo"} 2',
        ]
        eventually(lambda: sorted(set(wanted) - set(metrics(node).splitlines())), [])
        page = metrics(node)
        assert [name for name in ("annabel", "bartholomew", "cordelia", "dorothea", "evangeline") if name in page] == []
    finally:
        node.stop()
