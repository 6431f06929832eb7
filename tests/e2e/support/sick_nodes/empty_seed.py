"""The row `empty-seed`: after a power cut, the only seed starts first with an empty disk."""

from __future__ import annotations

import shutil
import time
from contextlib import suppress

from support.healing import knows_three_voters
from support.node import until
from support.sick_nodes.rig import Rig
from support.sick_nodes.trial import STEADY_S, Row, Trial

HEALS_S = 60


def use_one_seed(rig: Rig) -> None:
    for node in rig.nodes:
        node.extra_env |= {"CLUSTER_SEED_NODES": f"{rig.sick.name}:7946", "CLUSTER_BOOTSTRAP_EXPECT": "0"}
        if rig.mode == "active_passive":
            node.extra_env.setdefault("CLUSTER_WITHOUT_QUORUM", "serve")


def cut_power(rig: Rig) -> None:
    """The seed has served nothing yet, so no usage is lost with its disk."""
    for node in rig.nodes:
        node.kill_all()
        shutil.rmtree(node.runtime)
    shutil.rmtree(rig.sick.state)


def await_voters(rig: Rig) -> None:
    until(lambda: all(map(knows_three_voters, rig.nodes)), "three voters", 90)


def empty_seed(trial: Trial) -> None:
    """The time to recover counts from the start of the other nodes."""
    rig, seed = trial.rig, trial.rig.sick
    with trial.clients.paused():
        cluster_id = rig.first.status()["cluster_id"]
        cut_power(rig)
    trial.were_ready = []
    seed.launch()
    until(lambda: any(one.error.startswith("401") for one in trial.clients.samples), "a second cluster serves", 60)

    trial.began = time.monotonic()
    for node in rig.nodes:
        if node is not seed:
            node.launch()
    until(lambda: rig.first.get_status(rig.first.controlplane_ops) == 200, "the status can be read", 30)

    def is_healed() -> bool:
        with suppress(OSError, AssertionError):  # The seed closes its ports for a moment.
            is_back = seed.status()["cluster_id"] == cluster_id and seed.is_ready()
            return is_back and time.monotonic() - trial.last_trouble() > STEADY_S
        return False

    healed = trial.watch(HEALS_S + STEADY_S - trial.elapsed(), is_healed)
    trial.require(healed, f"service did not return within {HEALS_S} s")
    if healed:
        trial.result.recovered = trial.last_trouble() - trial.began
    trial.may_fail = len(trial.clients.failed())

    trial.require(any("two clusters" in text for text in trial.result.status), "the status did not name the cause")
    trial.require(trial.watch(HEALS_S, lambda: not rig.first.status()["reasons"]), "the cluster stayed degraded")


EMPTY_SEED = Row(
    "empty-seed",
    "after a power cut, the only seed starts first with an empty disk",
    empty_seed,
    prepare=[use_one_seed],
    policy=[await_voters],
)
