"""The cases of docs/internals/founding.md#two-clusters and #causes that are too slow for every run."""

from __future__ import annotations

import shutil
import sqlite3
import subprocess
import time
from collections.abc import Callable
from contextlib import closing, suppress
from pathlib import Path

import pytest
from support.elastic import PLANES, shut_down
from support.healing import Authority, Split, SplitNode, await_reason, copy_disk, knows_three_voters, reasons, split
from support.member import Member, linked, three, whole
from support.node import BIN, free_address, until
from support.released import LATEST, admin, programs


def lose_disks(cluster: Split, count: int = 1) -> SplitNode:
    cluster.use()
    cluster.cut_power()
    cluster.bootstrap_again(cluster.nodes[:count])
    return cluster.nodes[0]


def await_decision(node: SplitNode) -> None:
    until(Path(node.state, "switching").exists, node.reasons, 60)


def assert_stays(node: SplitNode, reason: str) -> None:
    until(lambda: reason in node.reasons(), node.reasons, 60)
    end = time.monotonic() + 10
    until(lambda: time.monotonic() > end or reason not in node.reasons(), "twice the time of a switch", 30)
    assert reason in node.reasons() and not list(Path(node.state).glob("former-*"))


def test_the_seed_regains_its_vote_and_rejects_no_key_once_it_has_switched() -> None:
    with split(CLUSTER_FAILOVER_MODE="active_passive") as cluster:
        seed, second, third = cluster.nodes

        def is_accepted() -> bool:
            status = 0
            with suppress(OSError):
                status = seed.chat(cluster.key).status
            assert status != 401
            return status == 200

        cluster.use()
        until(lambda: all(map(knows_three_voters, cluster.nodes)), "three voters", 90)
        cluster.cut_power()
        cluster.bootstrap_again([seed])
        cluster.power_on()
        until(lambda: list(Path(seed.state).glob("former-*")), seed.reasons, 60)
        until(is_accepted, cluster.describe, 60)

        until(lambda: all(map(knows_three_voters, cluster.nodes)), cluster.describe, 90)
        leader = second if second.status()["leader_id"] == "n2" else third
        leader.power_off()
        until(lambda: seed.serves(cluster.key), cluster.describe, 30)


@pytest.mark.parametrize("version", ["this", LATEST])
def test_two_nodes_yield_to_a_cluster_that_was_off_for_days(version: str) -> None:
    with split() as cluster:
        cluster.nodes[2].programs = BIN if version == "this" else programs(version)
        lose_disks(cluster, 2)
        with closing(sqlite3.connect(f"{cluster.nodes[2].state}/election.db")) as db, db:
            db.execute("UPDATE peer SET last_seen_ms = last_seen_ms - 10 * 86400000")

        cluster.power_on()
        cluster.await_healed()


def test_nodes_that_had_left_are_claimed_at_new_addresses_and_their_leaf_follows() -> None:
    with split() as cluster:
        cluster.use()
        for node in cluster.nodes:
            shut_down(node)
        cluster.cut_power()

        cluster.seed = free_address()
        for k, host in enumerate((cluster.seed, free_address())):
            cluster.nodes[k].stop()
            cluster.nodes[k] = cluster.build(f"n{k + 1}", host)
        cluster.nodes[2].extra_env["CLUSTER_SEED_NODES"] = f"{cluster.seed}:7946"
        cluster.nodes.append(cluster.build("leaf", free_address(), CLUSTER_HUB="never"))
        cluster.bootstrap_again([*cluster.nodes[:2], cluster.nodes[3]])

        cluster.power_on()
        cluster.await_healed()


def test_an_empty_hub_yields_to_its_surviving_leaf() -> None:
    with split(2) as cluster:
        leaf = cluster.nodes[1]
        leaf.extra_env["CLUSTER_HUB"] = "never"
        cluster.use()
        role = Path(leaf.state, "role.pb")
        until(lambda: role.exists() and b"n1" in role.read_bytes(), "the leaf has stored its hub", 60)
        cluster.cut_power()
        cluster.bootstrap_again(cluster.nodes[:1])

        cluster.power_on()
        cluster.await_healed()


def test_a_cluster_with_a_hub_that_is_not_remembered_stays() -> None:
    with split(2) as cluster:
        seed = lose_disks(cluster)
        cluster.nodes.append(cluster.build("stranger", free_address()))
        cluster.bootstrap_again(cluster.nodes[2:])
        cluster.power_on()
        assert_stays(seed, "yields if all its hubs are up and remembered")


def test_a_cluster_with_other_secrets_stays() -> None:
    with split(2) as cluster:
        seed, other = cluster.nodes
        cluster.use()
        cluster.cut_power()
        seed.token, seed.extra_env["AURORA_ENCRYPTION_KEY"] = "another-master-key-0123456789abcdef", ""
        cluster.bootstrap_again([seed])

        cluster.power_on()
        assert_stays(other, "another cluster runs on n1")
        assert any("another cluster runs on n2" in text for text in seed.status()["warnings"])
        assert "cluster_yields" not in seed.log("controlplane")


def test_of_two_unused_clusters_that_remember_each_other_one_yields(members: Callable[..., Member]) -> None:
    first = members("n1", CLUSTER_BOOTSTRAP_EXPECT="2")
    nodes, ids = [first, members("n2", [first.host], CLUSTER_BOOTSTRAP_EXPECT="2")], []
    for attempt in range(2):
        for node in nodes:
            node.start()
        ids.append(until(lambda: linked(nodes) and whole(nodes), "one cluster", 40))
        for node in nodes:
            node.stop()
            shutil.move(f"{node.dir}/state", f"{node.dir}/{attempt}")

    for attempt, node in enumerate(nodes):
        shutil.move(f"{node.dir}/{attempt}", f"{node.dir}/state")
        node.start()
    assert until(lambda: whole(nodes), lambda: list(map(reasons, nodes)), 60) == min(ids)
    assert sum("cluster_yields" in node.log() for node in nodes) == 1


def test_a_write_after_the_decision_is_kept() -> None:
    with split(2) as cluster:
        seed = lose_disks(cluster)
        cluster.power_on()
        await_decision(seed)
        key = admin(seed, "POST", "auth-keys", {"name": "late"})["value"]

        until(lambda: "this node stays in its cluster" in seed.log("controlplane"), cluster.describe, 30)
        assert_stays(seed, "does not yield")
        until(lambda: seed.serves(key), cluster.describe, 30)


def test_a_rollback_during_the_switch_keeps_what_the_older_version_wrote() -> None:
    with split(2) as cluster:
        seed = lose_disks(cluster)
        cluster.power_on()
        await_decision(seed)
        seed.power_off()
        seed.programs = programs(LATEST)
        _, key = seed.start().create_key()

        seed.power_off()
        seed.programs = BIN
        assert_stays(seed.start(), "does not yield")
        assert seed.serves(key)


def test_the_switch_survives_a_kill_after_each_step() -> None:
    with split(2) as cluster:
        seed = lose_disks(cluster)
        cluster.power_on()
        await_decision(seed)
        cluster.nodes[1].power_off()
        seed.kill("controlplane")

        # Each run renames one file, and is killed at the next.
        killer = ["strace", "-o", "/dev/null", "-e", "inject=/^rename:signal=KILL:when=2"]
        kills = 0
        while Path(seed.state, "switching").exists():
            subprocess.run([*killer, *seed.command("controlplane")], env=seed.env(), timeout=60, check=False)
            seed.kill("dataplane")
            seed.spawn("dataplane")
            kills += 1
        assert kills > 8

        seed.power_on()
        until(lambda: "has yielded to cluster" in seed.reasons(), seed.reasons, 30)
        until(lambda: admin(seed, "GET", "node/status")["uptime_seconds"] > 12, "longer than a bootstrap takes", 30)
        assert not seed.status()["cluster_id"] and seed.get_status(seed.proxy) == 503
        cluster.power_on()
        cluster.await_healed()


@pytest.mark.parametrize("use", ["none", "request", "edit"])
def test_the_first_key_of_aurora_run_counts_only_once_it_is_used(use: str) -> None:
    with split(2) as cluster:
        seed, other = cluster.nodes
        cluster.use()
        cluster.cut_power()
        seed.wipe()
        seed.spawn("demo")
        launcher = subprocess.Popen([f"{BIN}/aurora", "run"], env=seed.env())
        try:
            path = Path(seed.state, "api_key")
            key = until(lambda: path.exists() and path.read_text().strip(), "the first key", 60)
            seed.wait_ready(60)
            if use == "request":
                assert seed.serves(key)
            elif use == "edit":
                seed.ctl("keys", "update", "first", "--rpd", "5")

            other.power_on()
            if use == "none":
                cluster.await_healed()
                assert seed.chat(key).status == 401 and not path.exists()
            else:
                assert_stays(seed, "does not yield")
        finally:
            launcher.terminate()
            assert launcher.wait(60) == 0


def test_a_process_that_has_switched_holds_no_former_file_and_stops_cleanly() -> None:
    with split(2) as cluster:
        seed = lose_disks(cluster)
        cluster.power_on()
        cluster.await_healed()

        (former,) = Path(seed.state).glob("former-*")
        locks = Path("/proc/locks").read_text()
        assert not [path for path in former.iterdir() if f":{path.stat().st_ino} " in locks]
        for plane in PLANES:
            seed.children[plane].terminate()
        assert [seed.children.pop(plane).wait(60) for plane in PLANES] == [0, 0]


def test_each_fault_of_a_certificate_is_named(members: Callable[..., Member]) -> None:
    authority, nodes = Authority(), three(members, CLUSTER_BOOTSTRAP_EXPECT="3")
    nodes.append(members("leaf", [nodes[0].host], CLUSTER_HUB="never"))
    for node in nodes:
        authority.issue(node)
        node.start()
    until(lambda: whole(nodes), "one cluster", 60)

    authority.issue(nodes[1], days=(-2, -1))
    await_reason(nodes, "the cluster certificate of n2 expired")
    authority.issue(nodes[1])

    for node, issuer, days, text in (
        (nodes[3], authority, (-2, -1), "the cluster certificate of leaf expired"),
        (nodes[2], authority, (1, 2), "the cluster certificate of n3 is not valid before"),
        (nodes[2], Authority("other"), (-1, 1), "is not trusted"),
    ):
        node.kill()
        issuer.issue(node, days)
        await_reason([nodes[0], node.start()], text)

    expired = Authority(days=(-2, -1))
    for node in nodes:
        expired.issue(node)
    await_reason(nodes[:3], "the CA certificate of n1 expired")


@pytest.mark.parametrize("name", ["n1", "copy"])
@pytest.mark.parametrize("count", [1, 3])
def test_a_clone_is_named_until_it_is_repaired(members: Callable[..., Member], count: int, name: str) -> None:
    nodes = [node.start() for node in three(members)[:count]]
    until(lambda: whole(nodes) and linked(nodes), "one cluster", 60)
    clone = members(name, [nodes[0].host])
    copy_disk(nodes[0], clone)
    until(lambda: whole(nodes) and linked(nodes), "the original is back", 60)
    nodes.append(clone.start())
    await_reason(nodes, "cloned disk")

    clone.stop()
    shutil.rmtree(f"{clone.dir}/state")
    clone.id = "copy"
    clone.start()
    until(lambda: whole(nodes), lambda: list(map(reasons, nodes)), 90)
