"""One command for each node, on machines in network namespaces. soak_invitations.py has the long cases."""

from __future__ import annotations

import base64
import json
import re
from concurrent.futures import ThreadPoolExecutor

from support.machines import (
    CHAT_URL,
    FIRST,
    PROVIDER_KEY,
    Machine,
    await_healthy,
    await_renewals,
    form_cluster,
    load_without_failure,
    site,
)
from support.node import until


def test_three_machines_form_an_encrypted_cluster_and_a_fourth_joins_without_the_first() -> None:
    with site(4) as (m1, m2, m3, m4):
        key = form_cluster(m1, m2, m3, variables="CLUSTER_CERTIFICATE_LIFETIME=45s")
        assert '"active_active"' in m3.status()
        assert len({machine.read("cluster/node.key") for machine in (m1, m2, m3)}) == 3
        m2.invite()
        m1.destroy()

        with load_without_failure(key, m2, m3):
            invitation = m2.invite()
            m4.start(invitation["command"])
            m4.await_serving(key)
            await_renewals(1, m2, m3)

        m4.power_off()
        m4.start("aurora run --join")
        m4.await_serving(key)
        assert m4.nodes()["m2"] == "alive"

        # A plain request shows that the capture sees what crosses the network.
        wire = m1.home.parent / "wire"
        m3.run(f"curl -s http://{m2.address}:8080/visible-on-the-wire")
        until(lambda: b"visible-on-the-wire" in wire.read_bytes(), "the capture has the request")
        keys = [m2.read("encryption.key"), m2.read("cluster/gossip.keys")]
        texts = [*keys, m2.read("master.key"), invitation["token"], PROVIDER_KEY, key, "PRIVATE KEY"]
        token = base64.urlsafe_b64decode(invitation["token"].removeprefix("aurora-invite-") + "==")
        invitation_secret, cluster_id = token[6:38], token[40:72]
        secrets = [*map(str.encode, texts), *map(base64.b64decode, keys), invitation_secret]
        assert cluster_id.decode() in m2.status()
        assert cluster_id not in wire.read_bytes()  # Plain gossip would have it.
        for place in (wire, m2.log, m4.log, m2.state / "cluster/record.pb"):
            assert not [secret for secret in secrets if secret in place.read_bytes()], place
        assert all(file.stat().st_mode & 0o077 == 0 for file in (m4.state / "cluster").iterdir())


def test_a_hub_invites_as_soon_as_it_serves_and_a_healthy_start_does_not_warn() -> None:
    with site(3) as (m1, m2, m3):
        m1.start(FIRST)
        m2.start(m1.ctl("cluster invite")["command"])
        m3.start(m2.ctl("cluster invite")["command"])
        assert m3.ctl("cluster invite")["invitation"]["issuer"] == "m3"
        assert not any("not admitted" in machine.log.read_text() for machine in (m1, m2, m3))
        assert re.search(r"server.stop_timeout +(660s|11m)", m3.run("aurora ctl config view").stdout)


def test_an_invitation_that_waits_for_the_key_of_the_ca_ends_and_does_not_block_a_stop() -> None:
    with site(2) as (m1, m2):
        m1.start(FIRST)
        m2.start(f"CLUSTER_HUB=never {m1.invite()['command']}")  # A leaf does not get the key.
        m1.power_off()
        m2.power_off()
        m2.start("CLUSTER_HUB=always AURORA_QUOTA_KEEP_LOST=10s aurora run --join")
        until(lambda: '"role": "leaf"' not in m2.status(), m2.status, 60)
        assert "lacks the key of the cluster's CA" in m2.run("aurora ctl cluster invite").stderr

        waiting = m2.spawn("exec aurora ctl cluster invite", m2.home / "invite.log")
        m2.status()  # The invitation has had as much time to arrive.
        m2.stop()
        assert waiting.wait(30) != 0


def test_a_bad_invitation_is_rejected_with_its_cause() -> None:
    with site(3) as (m1, m2, m3):
        m1.start(FIRST)
        expired, used, revoked = m1.invite("--valid 1s"), m1.invite(), m1.invite()
        m2.start(used["command"])
        m2.ctl(f"cluster invitations revoke {revoked['invitation']['id']}")

        def states() -> list[str]:
            return [listed["state"] for listed in m2.ctl("cluster invitations list")["invitations"]]

        until(lambda: states() == ["expired", "used", "revoked"], states)
        m1.power_off()
        m1.start(FIRST)
        assert "was already used by m2" in m3.rejected(used["command"])
        assert "was revoked" in m3.rejected(revoked["command"])
        assert "expired at" in m3.rejected(expired["command"])

        # Even another hub of the same cluster is a wrong server.
        m2.invite()
        assert "is not the node that issued" in m3.rejected(m1.invite(f"--address {m2.address}")["command"])

        good = m1.invite()
        other_key = base64.b64encode(bytes(range(32))).decode()
        assert "needs an invitation" in m3.rejected("aurora run --join")
        assert "is not an invitation" in m3.rejected("AURORA_INVITATION=aurora-join-00c0ffee aurora run --join")
        assert "incomplete" in m3.rejected(f"AURORA_INVITATION={good['token'][:-9]} aurora run --join")
        assert "id m1 is running" in m3.rejected(f"CLUSTER_NODE_ID=m1 {good['command']}")
        assert "is not the cluster's" in m3.rejected(f"AURORA_ENCRYPTION_KEY={other_key} {good['command']}")

        m3.start()
        m3.store_provider()
        m3.stop()
        assert "holds policy" in m3.rejected(good["command"])
        m3.destroy()
        m3.start(good["command"])

        entries = m1.ctl("audit list")["entries"]
        assert {entry["action"] for entry in entries if entry["kind"] == "Invitation"} == {"create", "redeem", "revoke"}
        operator = re.findall(
            r'"(?:value|token)": "([^"]+)"', json.dumps(m1.ctl("tokens create --name ops --role operator"))
        )[0]
        url = "http://127.0.0.1:7949/admin/api/v1/cluster/invitations"
        assert " 403 " in m1.run(f"curl -si {url} -H 'Authorization: Bearer {operator}' --json '{{}}'").stdout


def test_a_single_node_becomes_the_first_and_names_the_provider_of_its_settings() -> None:
    with site(2) as (m1, m2):
        m1.start()
        key = m1.store_provider()
        assert "aurora run --cluster" in m1.run("aurora ctl cluster invite").stderr
        m1.stop()
        m1.start(f"OPENAI_API_KEY={PROVIDER_KEY} OPENAI_BASE_URL=http://127.0.0.1:9400/v1 {FIRST}")
        invited = m1.run(f"aurora ctl cluster invite --out {m2.home}/invitation")
        assert "Provider openai exists only in the settings of m1" in invited.stderr

        # This machine has run a gateway without using it, and has the same host name.
        m2.name = "m1"
        m2.start()
        assert "need --listen" not in m2.log.read_text()
        m2.stop()
        m2.start("aurora run --join --invitation-file invitation")
        assert "outside this machine need --listen" in m2.log.read_text()
        m2.await_serving(key)
        assert set(m2.nodes()) == {"m1", "m1-2"}
        assert sorted(listed["name"] for listed in m2.ctl("keys list")["auth_keys"]) == ["app", "first"]
        assert re.search(r"server.drain_grace\W+5s", m2.run("aurora ctl config view").stdout)

        (m2.home / "FILE").write_text(PROVIDER_KEY)
        m2.ctl(invited.stderr.split("aurora-ctl ")[1])
        until(lambda: m1.invite()["warnings"] == [], "the provider is stored")


def test_machines_that_all_have_new_addresses_are_reunited_by_the_advice_of_the_status() -> None:
    with site(3) as machines:
        key = form_cluster(*machines)
        await_healthy(*machines)
        for machine in machines:
            machine.power_off()
        for number, machine in enumerate(machines):
            machine.move_to(f"{machine.address.rpartition('.')[0]}.{number + 101}")
        with ThreadPoolExecutor(3) as pool:
            list(pool.map(Machine.start, machines))

        first, *others = machines
        until(lambda: "nodes contact ADDRESS" in first.status(), first.status, 60)
        assert "want an IP address" in first.run("aurora ctl nodes contact m2").stderr
        for machine in others:
            assert machine.ctl(f"nodes contact {first.address}") == {"node_id": "m1"}
        await_healthy(*machines)
        for machine in machines:
            machine.await_serving(key)


def test_a_member_that_stops_waits_for_a_long_call_until_the_second_signal() -> None:
    with site(2) as (m1, m2):
        key = form_cluster(m1, m2)
        await_healthy(m1, m2)
        m1.ctl("providers set stored --models demo,demo-slow --wait all")
        body = {"model": "stored/demo-slow", "stream": True, "messages": [{"role": "user", "content": "word " * 9000}]}
        (m2.home / "body").write_text(json.dumps(body))
        events = m2.home / "events"
        call = m2.spawn(f"exec curl -sN {CHAT_URL} -H 'Authorization: Bearer {key}' --json @body", events)
        until(lambda: "data:" in events.read_text(), events.read_text, 30)

        assert m2.process is not None
        m2.process.terminate()
        until(lambda: "draining" in m2.run("aurora ready").stdout, "m2 drains")
        received = events.stat().st_size
        until(lambda: events.stat().st_size > received, "the call continues")

        m2.process.terminate()
        m2.process.wait(30)
        call.wait(30)
        assert "[DONE]" not in events.read_text()
