"""What happens to a cluster under load, and the bounds that it must keep. Several rows share each script."""

from __future__ import annotations

import time

from support.node import until
from support.sick_nodes.rig import NO_PROVIDER
from support.sick_nodes.trial import NOTICE_S, SLOW_S, STEADY_S, Trial

FORWARDING_ENDS_S = 10
REPAIR_S = 45  # A node caches an address for 30 s, and then needs several good probes.


def one_sick_node(trial: Trial) -> None:
    row, rig, result = trial.row, trial.rig, trial.result
    if row.fault:
        trial.inject(row.fault)
    if row.reason:
        trial.require(trial.watch(NOTICE_S, trial.is_named), f"the status did not name the fault in {NOTICE_S} s")
    trial.await_recovery()

    known = time.monotonic()
    trial.record_alerts()
    if result.recovered is not None:
        waited = [one for one in trial.clients.since(known) if one.error or one.seconds > SLOW_S]
        trial.require(not waited, f"{len(waited)} requests failed or waited although the fault was known")
    if row.alert:
        named = any(alert.startswith(f"{row.alert} {rig.sick.name}:") for alert in result.alerts)
        trial.require(named, f"{row.alert} did not name {rig.sick.name}")
    trial.require(
        not any(alert.startswith("AuroraProvider") for alert in result.alerts), "an alert blames the provider"
    )

    if row.reason and not row.in_settings:
        repair(trial)
    if row.drops_packets:
        others = [one for one in trial.clients.failed() if one.error[0].isdigit() and "provider_error" not in one.error]
        trial.require(not others, f"{len(others)} requests failed for another reason than a dead connection")
    longest = max(one.seconds for one in trial.clients.samples)
    trial.require(longest <= NOTICE_S, f"a request took {longest:.0f} s")
    trial.require(not rig.backup.bill, f"{len(rig.backup.bill)} requests went to the fallback instead of a peer")
    trial.limit_lease_moves(1)


def repair(trial: Trial) -> None:
    rig = trial.rig
    rig.repair()
    repaired = time.monotonic()
    is_healthy = trial.watch(REPAIR_S, lambda: not rig.first.status()["reasons"] and rig.sick.is_ready())
    trial.require(is_healthy, f"the cluster was not healthy {REPAIR_S} s after the repair")
    if is_healthy:
        trial.result.notes.append(f"healthy {time.monotonic() - repaired:.1f} s after the repair")
    trial.watch(2)


def bad_rollout(trial: Trial) -> None:
    sick = trial.rig.sick
    trial.watch(3)
    trial.were_ready.remove(sick)
    sick.restart(**NO_PROVIDER)
    trial.began = time.monotonic()

    one_sick_node(trial)
    trial.require("providers:" in sick.readiness(), "the node is ready, so the rollout would continue")


def provider_outage(trial: Trial) -> None:
    """The time to recover counts from the provider's return."""
    rig, result = trial.rig, trial.result
    if trial.row.fault:
        trial.inject(trial.row.fault)
        trial.await_recovery()
    trial.inject(lambda rig: rig.network.block())
    down = trial.began

    trial.watch(FORWARDING_ENDS_S)
    forwarded = rig.forwarded()
    trial.record_alerts()
    trial.require(rig.forwarded() == forwarded, f"requests were still forwarded after {FORWARDING_ENDS_S} s")
    trial.require(not rig.first.status()["reasons"], "the status blames a node")
    trial.require(not any(alert.startswith("AuroraNode") for alert in result.alerts), "an alert blames a node")
    trial.require(any(alert.startswith("AuroraProvider") for alert in result.alerts), "no alert names the provider")

    rig.repair()
    trial.began, result.recovered = time.monotonic(), None
    trial.await_recovery()
    trial.may_fail = sum(bool(one.error) for one in trial.clients.since(down))
    trial.limit_lease_moves(0)


def rolling_restart(trial: Trial) -> None:
    rig, clients = trial.rig, trial.clients
    with clients.paused():
        expected = len(rig.provider.bill) + 6 * len(clients.balancers)
        for _ in range(6):
            clients.send(trial.call_seconds)
        until(lambda: len(rig.provider.bill) == expected, "the long calls run", 30)

    trial.began = time.monotonic()
    for node in sorted(rig.nodes, key=lambda node: node is not rig.sick):
        node.restart()
        node.wait_ready(60)
        until(lambda: all(one.status()["state"] == "healthy" for one in rig.nodes), rig.first.status, 60)
    cut = sum(one.is_long for one in clients.failed())
    trial.result.notes.append(f"{cut} calls of {trial.call_seconds} s cut; the restarts took {trial.elapsed():.0f} s")

    trial.watch(STEADY_S)
    trial.await_recovery()
    trial.record_alerts()
