"""A primary region and a secondary that is 80 ms away, behind HAProxy: tests/e2e/run soak_primary_region.py -s"""

import signal
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from types import SimpleNamespace

import pytest
from support.distance import far_away
from support.elastic import PLANES, eventually, freeze, kill, shut_down
from support.node import until
from support.sick_nodes import network
from support.sick_nodes.clients import Clients
from support.sick_nodes.rig import Rig, RigNode
from support.sick_nodes.sandbox import sandboxed

PRIMARY, SECONDARY = {"n1", "n2", "n3", "n4"}, {"n5", "n6"}


@contextmanager
def two_regions(primary: str = "eu") -> Iterator[Rig]:
    """The last node of each region is a leaf. The balancer and the provider are beside the primary."""
    router = SimpleNamespace(hub=SimpleNamespace(enter=[], run=network.run))
    with Rig(count=6, AURORA_SERVER_LOOPS="1") as rig, far_away(router, [5, 6], 0.080):
        for node in rig.nodes:
            node.extra_env["CLUSTER_REGION"] = "eu" if node.name in PRIMARY else "us"
            node.extra_env["CLUSTER_PRIMARY_REGION"] = primary
        rig.nodes[5].extra_env["CLUSTER_HUB"] = "never"
        rig.start()
        assert rig.nodes[3].status()["role"] == "leaf"
        yield rig


def taking_traffic(nodes: Sequence[RigNode]) -> set[str]:
    return {node.name for node in nodes if node.get_status(node.proxy, "/traffic") == 200}


def start_clients(rig: Rig) -> Clients:
    eventually(lambda: taking_traffic(rig.nodes), PRIMARY, 15)
    clients = Clients(rig.balance(["haproxy"]), rig.key, ["m"], 100)
    clients.start(per_second=10)
    next_callers(rig, 20)  # HAProxy counts every node as up until its first check.
    return clients


def next_callers(rig: Rig, count: int = 40) -> Counter[str]:
    first = len(rig.provider.bill)
    until(lambda: len(rig.provider.bill) >= first + count, "the provider is called", 60)
    return Counter(call.node for call in rig.provider.bill[first : first + count])


def await_only(rig: Rig, names: set[str]) -> None:
    """Waits until exactly these nodes take traffic. Meanwhile some node always must."""

    def has_moved() -> bool:
        taking = taking_traffic(rig.nodes)
        assert taking
        return taking == names

    until(has_moved, f"{names} take the traffic", 150)


def thaw(node: RigNode) -> None:
    for plane in PLANES:
        node.children[plane].send_signal(signal.SIGCONT)


def cut_off(rig: Rig) -> None:
    """The primary's nodes keep running and reach each other, but all their other packets are lost."""
    inside = f"{network.LAN}.1-{network.LAN}.4"
    rules = "add table ip cut\n"
    for hook, match in (("input", "iifname eth0 ip saddr"), ("output", "oifname eth0 ip daddr")):
        rules += f"add chain ip cut {hook} {{ type filter hook {hook} priority 0; }}\n"
        rules += f"add rule ip cut {hook} {match} != {inside} drop\n"
    for node in rig.nodes[:4]:
        node.machine.namespace.run("nft", "-f", "-", text=rules)


def lose_provider(rig: Rig) -> None:
    rig.network.block(f"{network.LAN}.1-{network.LAN}.4")


def in_primary(action: Callable[[RigNode], object]) -> Callable[[Rig], object]:
    return lambda rig: [action(node) for node in rig.nodes[:4]]


FAULTS = {
    "killed": (in_primary(kill), in_primary(RigNode.launch)),
    "cut-off": (cut_off, in_primary(lambda node: node.machine.namespace.run("nft", "delete table ip cut"))),
    "frozen": (in_primary(freeze), in_primary(thaw)),
    "stopped": (
        lambda rig: [c.terminate() for n in rig.nodes[:4] for c in n.children.values()],
        in_primary(RigNode.restart),
    ),
    "no-provider": (lose_provider, Rig.repair),
}


@pytest.mark.parametrize("fault", FAULTS)
@sandboxed
def test_the_secondary_takes_over_and_the_return_fails_no_request(fault: str) -> None:
    begin, end = FAULTS[fault]
    with two_regions() as rig:
        clients = start_clients(rig)
        shares = next_callers(rig, 100)
        assert set(shares) == PRIMARY and min(shares.values()) >= 15 and not clients.failed(), shares

        began = time.monotonic()
        begin(rig)
        eventually(lambda: taking_traffic(rig.nodes[4:]), SECONDARY)
        takeover = time.monotonic() - began
        assert set(next_callers(rig, 200)) >= SECONDARY

        repaired = time.monotonic()
        end(rig)
        await_only(rig, SECONDARY)
        await_only(rig, PRIMARY | SECONDARY)
        returned = time.monotonic() - repaired
        await_only(rig, PRIMARY)
        eventually(lambda: set(next_callers(rig)), PRIMARY)
        clients.stop()

        # A request that hangs until the repair counts as failed too.
        failed = [sample for sample in clients.samples if sample.error or sample.seconds > 15]
        outage = max((sample.began - began for sample in failed), default=0)
        print(
            f"\n{fault}: shares {sorted(shares.values())}; /traffic moved after {takeover:.1f} s; {len(failed)} of"
            f" {len(clients.samples)} failed, the last one sent after {outage:.1f} s; returned after {returned:.0f} s"
        )
        assert takeover < 15 and outage < 15 and returned > 59, failed[-5:]


@sandboxed
def test_a_rolling_restart_moves_no_traffic_and_a_switch_fails_no_request() -> None:
    with two_regions() as rig:
        clients = start_clients(rig)
        first = len(rig.provider.bill)
        for node in rig.nodes:
            node.restart()
            rig.await_started(node)
        assert {call.node for call in rig.provider.bill[first:]} == PRIMARY

        for word, names in (("us", SECONDARY), ("--reset", PRIMARY)):
            rig.nodes[3].ctl("failover", "region", word)
            await_only(rig, names)
            eventually(lambda: set(next_callers(rig)), names)
        clients.stop()
        assert not clients.failed()


@pytest.mark.parametrize("names", ["n5+n6", "n6"])
@sandboxed
def test_a_secondary_that_was_scaled_to_zero_serves_from_its_disks(names: str) -> None:
    with two_regions() as rig:
        assert [rig.caller(node) for node in rig.nodes[4:]] == ["n5", "n6"]
        shut_down(*rig.nodes[4:])
        in_primary(kill)(rig)

        started, began = [node for node in rig.nodes if node.name in names], time.monotonic()
        for node in started:
            node.launch()
        eventually(lambda: taking_traffic(started), {node.name for node in started}, 60)
        print(f"\nfrom zero, {names}: /traffic after {time.monotonic() - began:.1f} s")
        for node in started:
            assert {rig.caller(node) for _ in range(20)} == {node.name}  # The key has limits and a budget.


@sandboxed
def test_a_node_without_its_control_plane_takes_traffic() -> None:
    with two_regions() as rig:
        eventually(lambda: taking_traffic(rig.nodes), PRIMARY)
        for node in (rig.nodes[1], rig.nodes[4]):
            node.kill("controlplane")
        assert taking_traffic(rig.nodes) == PRIMARY
        await_only(rig, PRIMARY | {"n5"})
        assert rig.caller(rig.nodes[4]) == "n5"

        rig.nodes[4].spawn("controlplane")
        await_only(rig, PRIMARY)


@sandboxed
def test_without_a_primary_only_a_region_that_alone_has_no_provider_declines_traffic() -> None:
    with two_regions(primary="") as rig:
        await_only(rig, PRIMARY | SECONDARY)
        lose_provider(rig)
        await_only(rig, SECONDARY)
        assert b"no_provider" in rig.first.request(rig.first.proxy, "GET", "/traffic").body
        rig.await_status("region eu reaches no provider", "warnings")

        rig.network.block()
        await_only(rig, PRIMARY | SECONDARY)


@sandboxed
def test_a_wrong_setting_causes_a_warning_and_no_failure() -> None:
    with two_regions() as rig:
        await_only(rig, PRIMARY)
        clients = Clients(rig.balance(), rig.key, ["m"], 100)
        clients.start(per_second=5)

        rig.nodes[1].restart(CLUSTER_PRIMARY_REGION="ue")
        rig.await_status("disagree about cluster.primary_region.*n2 has ue", "warnings")
        await_only(rig, PRIMARY | SECONDARY)
        clients.stop()
        assert not clients.failed()
