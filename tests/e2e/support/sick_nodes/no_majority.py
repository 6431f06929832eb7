"""Faults that leave an active_passive cluster without a leader, and the script that expects a stand-in."""

from __future__ import annotations

import re
import shutil
import time
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

from support.disks import with_disk_shim
from support.node import until
from support.sick_nodes.rig import Rig, RigNode
from support.sick_nodes.trial import NOTICE_S, STEADY_S, Trial
from support.stored import stored_number

SERVE = {"CLUSTER_WITHOUT_QUORUM": "serve"}
SERVICE_RETURNS_S = 10
SAVE_EVERY_S = 10
CERTIFICATES_LAST_S = 60  # The cluster must have started by then.


def totals_saved_at(node: RigNode) -> float:
    return stored_number(node, "limits.db", "SELECT MAX(complete_until_us) FROM progress") / 1e6


def await_stored(rig: Rig) -> None:
    """A kill loses the usage of the last second, and brings back the estimates that the last saved totals held."""
    assert not rig.billing_errors()
    settled = time.time()

    def is_saved(node: RigNode) -> bool:
        """A node that has nothing new does not save."""
        return totals_saved_at(node) > settled or time.time() > settled + 2 * SAVE_EVERY_S

    until(lambda: all(map(is_saved, rig.nodes)), "the totals are saved", 60)


def power_off(rig: Rig, nodes: list[RigNode]) -> None:
    await_stored(rig)
    for node in nodes:
        node.kill_all()
    rig.first = rig.running()[0]


def kill_active_node(rig: Rig) -> None:
    power_off(rig, [node for node in rig.nodes if node.name == rig.leader()])


def name_regions(rig: Rig) -> None:
    for number, node in enumerate(rig.nodes):
        node.extra_env["CLUSTER_REGION"] = "primary" if number < 3 else "standby"


def lose_primary_region(rig: Rig) -> None:
    power_off(rig, rig.nodes[:3])


def lose_last_disk(rig: Rig) -> None:
    """Each node that stops gives up its vote if it has to, so the last one has the only vote."""
    assert not rig.billing_errors()
    for node in rig.nodes:
        node.shut_down()
    shutil.rmtree(rig.nodes[-1].state)
    Path(rig.nodes[-1].state).mkdir()
    for node in rig.nodes:
        node.launch()


def use_disk_shim(rig: Rig) -> None:
    add_shim = with_disk_shim(rig.folder, "/state/", lambda node: node)
    for node in rig.nodes:
        add_shim(node=node)


def slow_disks_and_restart(rig: Rig) -> None:
    await_stored(rig)
    for node in rig.nodes:
        Path(node.dir, "disk").write_text("slow 2000")
    (active,) = (node for node in rig.nodes if node.name == rig.leader())
    active.kill("dataplane")
    active.spawn("dataplane")


def use_short_certificates(rig: Rig) -> None:
    end = datetime.now(UTC) + timedelta(seconds=CERTIFICATES_LAST_S)
    ca_key: Any = serialization.load_pem_private_key(Path(rig.certificates.directory, "ca.key").read_bytes(), None)
    for node in rig.nodes:
        path, key = rig.certificates.leaf(node.name, f"IP:{node.host}")
        old = x509.load_pem_x509_certificate(Path(path).read_bytes())
        fields = (old.issuer, old.subject, old.public_key(), old.serial_number, old.not_valid_before_utc, end)
        short = x509.CertificateBuilder(*fields, list(old.extensions)).sign(ca_key, hashes.SHA256())
        Path(path).write_bytes(short.public_bytes(serialization.Encoding.PEM))
        node.extra_env |= {"CLUSTER_TLS_CERT": path, "CLUSTER_TLS_KEY": key, "CLUSTER_TLS_CA": rig.certificates.ca}


def restart_two_after_expiry(rig: Rig) -> None:
    certificate = x509.load_pem_x509_certificate(Path(rig.first.extra_env["CLUSTER_TLS_CERT"]).read_bytes())
    end = certificate.not_valid_after_utc + timedelta(seconds=1)
    until(lambda: datetime.now(UTC) > end, "the certificates expire", 2 * CERTIFICATES_LAST_S)

    await_stored(rig)
    for node in rig.nodes[1:]:
        node.kill_all()
    for node in rig.nodes[1:]:
        node.launch()


def renew_certificates(rig: Rig) -> None:
    for node in rig.nodes:
        rig.certificates.leaf(node.name, f"IP:{node.host}")


def repair_disks(rig: Rig) -> None:
    for node in rig.nodes:
        Path(node.dir, "disk").unlink()


def start_the_dead(rig: Rig) -> None:
    for node in rig.nodes:
        if not node.children:
            node.launch()


def recover_votes(rig: Rig) -> None:
    rig.first.ctl("voters", "unsafe-recover", "--cluster-id", rig.first.status()["cluster_id"])


def stand_in_serves(trial: Trial) -> None:
    """Service must return without an operator. The repair afterwards must bring a leader back and fail no request."""
    row, rig, result = trial.row, trial.rig, trial.result
    assert row.fault and row.repair
    trial.were_ready = []
    trial.inject(row.fault)

    def is_named() -> bool:
        return any(re.search(row.reason, reason) for reason in rig.first.status()["reasons"])

    trial.watch(SERVICE_RETURNS_S)
    trial.require(trial.watch(NOTICE_S, is_named), "the status did not name the cause")
    trial.await_recovery()
    trial.require((result.recovered or 0) <= SERVICE_RETURNS_S, f"service took more than {SERVICE_RETURNS_S} s")
    trial.may_fail = sum(one.began < trial.began + SERVICE_RETURNS_S for one in trial.clients.failed())

    trial.record_alerts()
    trial.require(rig.first.status().get("stand_in_id"), "the status names no stand-in")
    trial.require(any(alert.startswith("AuroraStandIn") for alert in result.alerts), "no alert names the stand-in")
    trial.require("AuroraNoLeader" not in result.alerts, "an alert says that nothing is served")
    trial.require(not rig.passing("/active"), "/active returned 200 without a lease")
    voters_are_gone = row.repair in (start_the_dead, recover_votes)
    advised = any("unsafe-recover" in text for text in result.status)
    trial.require(advised == voters_are_gone, "the advice about unsafe-recover is wrong")

    def has_yielded() -> bool:
        return len(rig.passing("/active")) == 1 and rig.passing("/traffic") == rig.passing("/active")

    row.repair(rig)
    repaired = time.monotonic()
    with suppress(AssertionError):
        until(has_yielded, "only a leader serves", 90)
        result.notes.append(f"only a leader served {time.monotonic() - repaired:.1f} s after the repair")
    trial.watch(STEADY_S)
    trial.require(has_yielded(), "the stand-in did not yield to a leader")
