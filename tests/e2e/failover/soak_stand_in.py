"""cluster.without_quorum = serve: partitions, limits, leaves, and failovers that need no stand-in."""

import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from support.failover import ActivePassive, drill, overlap
from support.load import Load
from support.node import until
from support.periods import DAY, stay_within
from support.released import admin
from support.sick_nodes.no_majority import SERVE, lose_primary_region, name_regions
from support.sick_nodes.rig import Rig
from support.sick_nodes.rows import choose_leaf
from support.sick_nodes.sandbox import sandboxed
from support.sick_nodes.services import MICRO_USD_PER_CALL


def route_to_peers(rig, node, verb):
    for other in set(rig.nodes) - {node}:
        node.machine.ip(f"route {verb} blackhole {other.host}/32")
        other.machine.ip(f"route {verb} blackhole {node.host}/32")


def spend(node, key, share):
    """Sends requests until most of the node's share is used and 20 more are rejected. Returns how many succeeded."""
    statuses = []

    def is_spent():
        statuses.extend(node.chat(key, "openai/m", max_tokens=5).status for _ in range(5))
        return statuses.count(200) >= 0.9 * share and 200 not in statuses[-20:]

    until(is_spent, lambda: f"{node.name} served {statuses.count(200)} of its {share}", 90)
    return statuses.count(200)


def test_ordinary_failovers_never_have_two_callers():
    cluster = ActivePassive(**SERVE)
    try:
        cluster.start()
        with Load([node.proxy for node in cluster.nodes], cluster.key, 30) as load:
            for fault in ("kill", "controlplane", "proxy", "switch") * 3:
                cluster.await_successors()
                drill(cluster, fault, load)
                cluster.revive()
            for node in cluster.nodes:
                for plane in ("dataplane", "controlplane"):
                    node.kill(plane, signal.SIGTERM)
                cluster.revive()
        assert overlap(cluster.arrivals())[1] < 0
        assert not any("failover_stand_in" in cluster.events(node) for node in cluster.nodes)
    finally:
        cluster.stop()


@pytest.mark.parametrize("isolated", ["leader", "follower"])
@sandboxed
def test_both_sides_of_a_partition_serve_within_their_shares_and_merge(isolated):
    stay_within(DAY, 300)
    limit = 90
    with Rig("active_passive", **SERVE) as rig:
        rig.start()
        budget = {"scope": "path:/team/b", "period": "day", "limit_usd": limit * MICRO_USD_PER_CALL / 1e6}
        rig.write("POST", "budgets", budget)
        specs = [
            {"name": "rate", "user_path": "/team/r", "rate_limits": {"requests_per_day": limit}},
            {"name": "money", "user_path": "/team/b"},
            {"name": "revoked"},
        ]
        rate, money, revoked = (rig.write("POST", "auth-keys", spec) for spec in specs)
        alone, other = (rig.sick, rig.first) if isolated == "leader" else (rig.first, rig.sick)

        route_to_peers(rig, alone, "add")
        shares = {alone: limit / 3, other: limit * 2 / 3}
        with ThreadPoolExecutor(4) as pool:
            runs = [[pool.submit(spend, node, key["value"], shares[node]) for node in shares] for key in (rate, money)]
        totals = [sum(side.result() for side in sides) for sides in runs]
        assert max(totals) <= limit + len(rig.nodes) - 1, totals
        assert alone.status()["stand_in_id"] == alone.name
        assert len(rig.passing("/traffic")) == 2 and len(rig.passing("/active")) == 1
        created = admin(other, "POST", "auth-keys?wait=local", {"name": "created"})["value"]
        alone.ctl("keys", "revoke", revoked["id"], "--wait", "local")

        route_to_peers(rig, alone, "del")
        until(lambda: rig.passing("/traffic") == rig.passing("/active") != [], "the stand-in yields", 60)
        until(lambda: alone.models(created).status == 200, "the new key arrives", 60)
        until(lambda: other.models(revoked["value"]).status == 401, "the revocation arrives", 60)
        until(lambda: rig.counted()["usage"][1:] == rig.billed()[1:], lambda: (rig.counted(), rig.billed()), 60)
        until(lambda: all(node.status()["state"] == "healthy" for node in rig.nodes), rig.first.status, 60)


@sandboxed
def test_fail_closed_and_stale_policy_bind_a_stand_in():
    strict = {"AURORA_QUOTA_POLICY": "fail_closed", "CLUSTER_STALE_POLICY": "refuse", "CLUSTER_MAX_STALENESS": "45s"}
    with Rig("active_passive", **SERVE, **strict) as rig:
        rig.start()
        unlimited = rig.write("POST", "auth-keys", {"name": "unlimited"})["value"]
        route_to_peers(rig, rig.first, "add")
        rig.await_status("n1 serves as a stand-in")
        until(lambda: rig.first.chat(rig.key, "openai/m").status == 429, "limited keys are rejected", 30)
        assert rig.first.chat(unlimited, "openai/m").status == 200
        until(lambda: b"stale_policy" in rig.first.chat(unlimited, "openai/m").body, "the policy is stale", 60)
        assert "n1" not in rig.passing("/traffic")


@sandboxed
def test_standbys_choose_by_priority_and_replace_a_stand_in_that_fails():
    with Rig("active_passive", 6, **SERVE) as rig:
        name_regions(rig)
        n4, n5, n6 = rig.nodes[3:]
        n6.extra_env["CLUSTER_PRIORITY"] = "200"
        rig.start()
        lose_primary_region(rig)
        assert [rig.caller(node) for node in (n4, n5, n6)] == ["n6"] * 3

        n6.kill_all()
        assert rig.caller(n5) == "n4"
        rig.network.block(n4.host)
        assert [rig.caller(node) for node in (n4, n5)] == ["n5"] * 2


@sandboxed
def test_a_leaf_follows_the_stand_in_and_stands_in_without_hubs():
    with Rig("active_passive", 4, **SERVE) as rig:
        choose_leaf(rig)
        rig.start()
        for node in rig.nodes[:2]:
            node.kill_all()
        until(lambda: rig.passing("/active") == [], "the lease ends")
        until(lambda: rig.caller(rig.sick) == "n3", "the leaf forwards to the stand-in", 30)

        rig.nodes[2].kill_all()
        assert rig.caller(rig.sick) == "n4"


@sandboxed
def test_a_standby_that_starts_alone_serves_from_its_disk():
    with Rig("active_passive", 2, **SERVE) as rig:
        rig.start()
        active, standby = rig.nodes
        standby.shut_down()
        active.kill_all()
        standby.launch()
        until(lambda: rig.passing("/traffic") == ["n2"], standby.readiness, 30)
        assert rig.caller(standby) == "n2"


@pytest.mark.parametrize("fault", ["provider", "stop"])
@sandboxed
def test_the_only_voter_passes_its_vote_on_also_by_default(fault):
    with Rig("active_passive", 2) as rig:
        rig.start()
        active, standby = rig.nodes
        assert rig.caller(standby, text="take 11") == "n1"  # Voters change at most every 10 s.
        if fault == "provider":
            rig.network.block(active.host)
        else:
            active.kill("dataplane", signal.SIGTERM)
            active.shut_down()
        assert rig.caller(standby) == "n2"
        assert rig.passing("/active") == ["n2"]


@sandboxed
def test_the_active_node_forwards_to_the_standby_after_its_control_plane_has_died():
    with Rig("active_passive", 2, **SERVE) as rig:
        rig.start()
        assert rig.caller(rig.first, text="take 2") == "n1"
        rig.first.kill("controlplane")
        until(lambda: rig.passing("/active") == [], "the lease ends")
        assert rig.caller(rig.first) == "n2"
