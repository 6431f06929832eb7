"""The life of a cluster with its own CA, and the instructions for a cluster without one."""

from __future__ import annotations

import base64
import os
import re
import shutil
from pathlib import Path

import pytest
from support.clock import shifted_clock
from support.machines import FIRST, Machine, await_healthy, await_renewals, form_cluster, load_without_failure, site
from support.manual import ROOT, blocks
from support.node import until

SHORT = "CLUSTER_CERTIFICATE_LIFETIME=30s"
DELIVERED = ("master.key", "encryption.key", "cluster/gossip.keys", "cluster/ca.pem")


def await_expiry(machine: Machine) -> None:
    line = f"openssl x509 -checkend 0 -in {machine.state}/cluster/node.pem"
    until(lambda: "will expire" in machine.run(line).stdout, "the certificate has expired", 120)


def await_status(machine: Machine, text: str) -> None:
    until(lambda: text in machine.status(), machine.status, 60)


def remove(machine: Machine, by: Machine) -> None:
    until(lambda: by.run(f"aurora ctl nodes remove {machine.name}").returncode == 0, by.nodes, 90)


@pytest.mark.parametrize("mode", ["active_active", "active_passive"])
def test_certificates_renew_under_load(mode: str) -> None:
    with site(4) as (m1, m2, m3, m4):
        key = form_cluster(m1, m2, m3, m4, variables=f"{SHORT} CLUSTER_FAILOVER_MODE={mode}")
        assert mode in m4.status()
        with load_without_failure(key, m1, m2, m3, m4):
            await_renewals(4, m1, m2, m3, m4)

        # The first certificates have expired, so the new connections prove that both ports use the renewed ones.
        m1.destroy()
        m4.power_off()
        m4.start()
        for machine in (m2, m3, m4):
            machine.await_serving(key)
        with load_without_failure(key, m2, m3, m4):
            await_renewals(4, m2, m3, m4)
        m4.await_serving(m2.ctl("keys create --name later")["value"])


def test_a_node_that_was_off_past_its_certificate_says_how_to_return() -> None:
    with site(2) as (m1, m2):
        form_cluster(m1, m2, variables=SHORT)
        m2.invite()
        m2.stop()
        await_expiry(m2)
        m2.start()
        advice = "start it with the command that `aurora-ctl cluster invite` prints"
        await_status(m1, advice)
        await_status(m2, advice)
        assert advice in m2.log.read_text()
        m2.stop()
        m2.start(m1.invite()["command"])
        await_healthy(m1, m2)

        for machine in (m1, m2):
            machine.power_off()
        for machine in (m1, m2):
            await_expiry(machine)
        assert m1.run("aurora run --renew").returncode == 0
        m1.start()
        m2.start(m1.invite()["command"])
        await_healthy(m1, m2)


def test_a_hub_whose_clock_is_weeks_ahead_keeps_its_certificate(tmp_path: Path) -> None:
    ahead = " ".join(f"{name}={value}" for name, value in shifted_clock(tmp_path, 35 * 86400).items())
    with site(3) as (m1, m2, m3):
        form_cluster(m1, m2, m3)
        certificate = m3.read("cluster/node.pem")
        for name in ("first", "second"):
            m3.stop()
            m3.start(f"{ahead} aurora run")
            m3.await_serving(m1.ctl(f"keys create --name {name}-key")["value"])
            await_status(m3, "clock")
        assert m3.read("cluster/node.pem") == certificate


def test_a_removed_hub_cannot_renew_or_invite() -> None:
    with site(3) as (m1, m2, m3):
        form_cluster(m1, m2, m3, variables="CLUSTER_CERTIFICATE_LIFETIME=60s")
        m3.invite()
        m3.stop()
        certificate = m3.read("cluster/node.pem")
        remove(m3, by=m1)
        m1.destroy()

        m3.start()
        await_status(m3, "was removed from the cluster")
        assert "was removed" in m3.run("aurora ctl cluster invite").stderr
        await_expiry(m3)
        m3.stop()
        assert "lacks the CA's key" in m3.rejected("aurora run --renew")
        assert m3.read("cluster/node.pem") == certificate

        m3.start(m2.invite()["command"])
        await_renewals(1, m3)


def test_the_ca_and_the_delivered_keys_are_replaced() -> None:
    """Follows docs/reference/rotation.md#the-clusters-own-ca."""
    with site(4) as (m1, m2, m3, lost):
        key = form_cluster(m1, m2, m3)
        (m1.home / "gossip.key").write_bytes(base64.b64encode(os.urandom(32)))
        installed = m1.ctl("keyring install -f gossip.key")["fingerprint"]
        until(lambda: m1.run(f"aurora ctl keyring use {installed}").returncode == 0, "all have the gossip key", 30)
        lost.start(m1.invite()["command"])
        lost.stop()
        remove(lost, by=m1)

        assert "stop this node first" in m1.rejected("aurora run --replace-keys")
        with load_without_failure(key, m2, m3):
            m1.stop()
            assert m1.run("aurora run --replace-keys").returncode == 0
            assert "is not complete" in m1.rejected("aurora run --replace-keys")
            m1.start(FIRST)
        written_meanwhile = m3.ctl("keys create --name meanwhile")["value"]
        for machine, other in ((m2, m3), (m3, m2)):
            with load_without_failure(key, m1, other):
                machine.stop()
                machine.start(m1.invite()["command"])
        await_healthy(m1, m2, m3)

        m1.ctl("providers reencrypt --wait all")
        for machine in (m1, m2, m3):
            machine.stop()
            (machine.state / "encryption.key.previous").unlink()
            machine.start()
            machine.await_serving(written_meanwhile)
            assert all(m1.read(name) == machine.read(name) != lost.read(name) for name in DELIVERED)
            assert installed not in str(machine.ctl("keyring list"))
            machine.invite()

        lost.start()
        until(lambda: "with a new invitation" in lost.log.read_text(), lost.log.read_text, 60)
        until(lambda: "is rejected" in m1.log.read_text(), "the old keys are rejected", 60)
        await_healthy(m1, m2, m3)


def test_the_voters_of_active_passive_elect_a_leader_with_new_keys() -> None:
    with site(3) as (m1, m2, m3):
        key = form_cluster(m1, m2, m3, variables="CLUSTER_FAILOVER_MODE=active_passive")
        until(lambda: len(m1.ctl("failover status")["voters"]) == 3, "three voters", 90)
        m1.stop()
        assert m1.run("aurora run --replace-keys").returncode == 0
        m1.process = m1.spawn("exec aurora run", m1.log)
        for machine in (m2, m3):
            machine.stop()
            machine.process = machine.spawn(f"exec env {m1.invite()['command']}", machine.log)
        for machine in (m1, m2, m3):
            machine.await_serving(key)
        await_healthy(m1, m2, m3)


def test_containers_find_each_other_by_name_when_all_addresses_change() -> None:
    with site(3) as machines:
        hosts = machines[0].hosts
        hosts.write_text("".join(f"{machine.address} {machine.name}\n" for machine in machines))
        form_cluster(*machines)
        for machine in machines:
            machine.invite()
        for machine in machines:
            machine.power_off()
            machine.space.run("ip", "addr", "del", f"{machine.address}/24", "dev", "eth0")
            machine.address += "0"
            machine.space.run("ip", "addr", "add", f"{machine.address}/24", "dev", "eth0")

        hosts.write_text("".join(f"{machine.address} {machine.name}\n" for machine in machines))
        for machine in machines:
            machine.start()
        await_healthy(*machines)


def test_a_setup_that_fails_halfway_is_completed_by_the_next_start() -> None:
    with site(2) as (m1, m2):
        key = form_cluster(m1)
        obstacle = m2.state / "cluster/node.pem"
        obstacle.mkdir(parents=True)
        assert "node.pem cannot be written" in m2.rejected(m1.invite()["command"])
        obstacle.rmdir()
        m2.start("aurora run --join")
        m2.await_serving(key)


BY_HAND = "CLUSTER_ENABLED=true CLUSTER_NODE_ID=m1 CLUSTER_BOOTSTRAP_EXPECT=1 CLUSTER_FAILOVER_MODE=active_active"


@pytest.mark.parametrize("tls", [False, True])
def test_the_instructions_for_a_cluster_set_up_by_hand_give_a_node_that_serves(tls: bool) -> None:
    with site(2) as (m1, m2):
        variables = f"{BY_HAND} CLUSTER_LABEL='our gateway'"
        if tls:
            script = next(text for text in blocks(ROOT / "docs/reference/hardening.md", "sh") if "ca.key" in text)
            assert m1.run(script + "openssl rand -base64 32 > gossip.keys").returncode == 0
            variables += " CLUSTER_TLS_CERT=node.pem CLUSTER_TLS_KEY=node.key CLUSTER_TLS_CA=ca.pem"
            variables += " CLUSTER_GOSSIP_KEYS_FILE=gossip.keys"
        m1.start(f"{variables} aurora run")
        key = m1.store_provider()

        response = m1.invite()
        assert not response["token"] and m1.read("encryption.key") not in str(response)
        for name in re.findall(r"/etc/aurora/([\w.]*\w)", " ".join(response["steps"])):
            shutil.copy(next(m1.home.rglob(name)), m2.home)
        m2.start(response["command"].replace("/etc/aurora", str(m2.home)))
        m2.await_serving(key)
        await_healthy(m1, m2)

        m1.power_off()
        assert "set up by hand" in m1.rejected(FIRST)


def test_a_node_with_only_the_master_key_is_told_of_the_key_and_not_to_upgrade() -> None:
    with site(2) as (m1, m2):
        secret = f"AURORA_MASTER_KEY={os.urandom(32).hex()}"
        m1.start(f"{BY_HAND} {secret} aurora run")
        m1.store_provider()
        variables = f"{BY_HAND} CLUSTER_NODE_ID=m2 CLUSTER_BOOTSTRAP_EXPECT=0 CLUSTER_SEED_NODES={m1.address}:7946"
        m2.process = m2.spawn(f"exec env {variables} {secret} aurora run", m2.log)
        until(lambda: "cannot decrypt" in m2.run("aurora ctl status").stdout, m2.log.read_text, 60)
        assert "upgrade" not in m2.status()
