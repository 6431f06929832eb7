"""The rows of tools/bench --nodes. To add one, write its fault as a function of the rig and list it in ROWS."""

from __future__ import annotations

import re
import signal
from typing import Any

from support.released import ROOT
from support.sick_nodes import hub_faults, network, no_majority, scripts
from support.sick_nodes.any_node import ANY_NODE
from support.sick_nodes.empty_seed import EMPTY_SEED
from support.sick_nodes.one_cluster import ONE_CLUSTER
from support.sick_nodes.rig import BACKUP_VARIABLES, NO_PROVIDER, Rig
from support.sick_nodes.trial import Row
from support.upstream import Certificates

PROXY = {"HTTPS_PROXY": "http://proxy.test:3128"}
AZURE = """[providers.azure]
type = "azure"
base_url = "https://provider.test/openai/v1"
token_url = "https://login.test/token"
api_key = "11111111-1111-1111-1111-111111111111:22222222-2222-2222-2222-222222222222:secret"
models = ["m"]
"""


def reset(rig: Rig) -> None:
    rig.network.block(rig.sick.host)


def reject(rig: Rig) -> None:
    rig.network.block(rig.sick.host, rule="reject with icmp type admin-prohibited")


def drop(rig: Rig) -> None:
    rig.network.block(rig.sick.host, rule="drop")


def drop_early(rig: Rig) -> None:
    """The provider never learns that its last response has arrived, so it keeps repeating it."""
    rig.network.block(rig.sick.host, rule="tcp flags == ack drop")
    assert rig.sick.chat(rig.key, "openai/m").status == 200
    drop(rig)


def remove_route(rig: Rig) -> None:
    rig.sick.machine.ip("route del default")


def forget_connections(rig: Rig) -> None:
    ports = ", ".join(rig.sick.machine.provider_ports())
    rig.network.block(rig.sick.host, rule=f"tcp sport {{ {ports} }} drop")


def remove_records(rig: Rig) -> None:
    rig.sick.machine.resolve({"backup.test": network.BACKUP})


def stop_dns(rig: Rig) -> None:
    rig.sick.machine.dns.send_signal(signal.SIGSTOP)


def resolve_wrongly(rig: Rig) -> None:
    rig.sick.machine.resolve(network.NAMES | {"provider.test": network.NOWHERE})


def remove_ca(rig: Rig) -> None:
    rig.sick.extra_env["SSL_CERT_FILE"] = Certificates().ca


def hang_handshakes(rig: Rig) -> None:
    rig.provider.ignored.add(rig.sick.name)
    rig.provider.disconnect(rig.sick.name)


def kill_proxy(rig: Rig) -> None:
    rig.proxy.disconnect(rig.sick.name)
    rig.network.block(rig.sick.host, network.PROXY)


def deny_at_proxy(rig: Rig) -> None:
    rig.proxy.denied.add(rig.sick.name)
    rig.proxy.disconnect(rig.sick.name)


def remove_variables(rig: Rig) -> None:
    rig.sick.extra_env |= NO_PROVIDER


def block_token_server(rig: Rig) -> None:
    for node in rig.nodes:
        node.toml = AZURE
    rig.network.block(rig.sick.host, network.TOKEN_SERVER)


def choose_leaf(rig: Rig) -> None:
    rig.sick = rig.nodes[-1]
    rig.sick.extra_env["CLUSTER_HUB"] = "never"


def use_systemd_timeouts(rig: Rig) -> None:
    unit = (ROOT / "deploy/debian/common.conf").read_text()
    for node in rig.nodes:
        node.extra_env = dict(re.findall(r"^Environment=(\w+_TIMEOUT)=(\S+)$", unit, re.M)) | node.extra_env


def add_fallback(rig: Rig) -> None:
    rig.write("PUT", "aliases/chat", {"targets": [{"model": "openai/m"}, {"model": "openai-backup/spare", "order": 1}]})


def unreachable(name: str, about: str, causes: str, **more: Any) -> Row:
    reason = rf"cannot reach provider \w+ \(({causes})"
    return Row(name, about, scripts.one_sick_node, reason=reason, alert="AuroraNodeCannotReachProvider", **more)


def lacking(name: str, about: str, **more: Any) -> Row:
    defaults = {"script": scripts.one_sick_node, "prepare": [remove_variables], "reason": "lacks provider openai"}
    return Row(name, about, alert="AuroraNodeProviderMismatch", in_settings=True, **defaults | more)


def leaderless(name: str, about: str, **more: Any) -> Row:
    return Row(name, about, no_majority.stand_in_serves, env=no_majority.SERVE, modes=["active_passive"], **more)


DROPS: dict[str, Any] = {"drops_packets": True}
TWO: dict[str, Any] = {"env": BACKUP_VARIABLES}  # With a second provider the node is ready, and can hold the lease.
LARGE: dict[str, Any] = {"prompt_bytes": 4_000_000, "per_second": 1}
FALLBACK: dict[str, Any] = {"env": BACKUP_VARIABLES, "policy": [add_fallback], "models": ["chat"]}
TOKENS: dict[str, Any] = {"env": NO_PROVIDER, "prepare": [block_token_server], "models": ["azure/m"]}

ROWS = [
    unreachable("reset", "a firewall resets connections", "connect", fault=reset),
    unreachable("reject", "a firewall rejects packets with ICMP", "connect|timeout", fault=reject, **DROPS),
    unreachable("drop", "a firewall drops packets", "timeout", fault=drop, **DROPS),
    unreachable("drop-early", "drop, while the provider repeats a packet", "timeout", fault=drop_early, **DROPS),
    unreachable("no-route", "the default route is gone", "connect", fault=remove_route, **DROPS),
    unreachable("dns-unknown", "DNS lacks the name, from the start", "dns", prepare=[remove_records]),
    unreachable("dns-one-of-two", "the same, for one of two providers", "dns", prepare=[remove_records], **TWO),
    unreachable("dns-silent", "DNS does not respond, from the start", "dns|timeout", prepare=[stop_dns]),
    unreachable("dns-wrong", "DNS returns a wrong address, from the start", "connect", prepare=[resolve_wrongly]),
    unreachable("no-ca", "the node lacks the provider's CA", "tls", prepare=[remove_ca], in_settings=True),
    unreachable("tls-hangs", "TLS handshakes get no response", "timeout|tls", fault=hang_handshakes),
    unreachable("proxy-dead", "the outbound proxy resets connections", "proxy", fault=kill_proxy, env=PROXY),
    unreachable("proxy-denies", "the outbound proxy returns 403", "proxy", fault=deny_at_proxy, env=PROXY),
    unreachable("token", "the cloud's token server is unreachable, from the start", "token", **TOKENS),
    lacking("no-variables", "the node lacks the variables of the only provider"),
    lacking("one-of-two", "the node lacks the variables of one of two providers", **TWO),
    lacking("bad-rollout", "the node restarts without the variables", script=scripts.bad_rollout, prepare=[]),
    Row("nat", "a NAT forgets the idle connections", scripts.one_sick_node, fault=forget_connections, **DROPS),
    unreachable("leaf", "reset, on a leaf", "connect", fault=reset, nodes=4, prepare=[choose_leaf]),
    lacking("leaf-no-variables", "no-variables, on a leaf", nodes=4, prepare=[choose_leaf, remove_variables]),
    unreachable("large", "reset, with turns of 4 MB", "connect", fault=reset, **LARGE),
    lacking("large-one-of-two", "one-of-two, with turns of 4 MB", **TWO, **LARGE),
    unreachable("six", "reset, on one of six nodes", "connect", fault=reset, nodes=6),
    unreachable("fallback", "reset, with an alias that has a fallback", "connect", fault=reset, **FALLBACK),
    lacking("fallback-one-of-two", "one-of-two, with an alias that has a fallback", **FALLBACK),
    Row("outage", "the provider is down for all nodes, and returns", scripts.provider_outage),
    Row("outage-after-reset", "the same, while one node is already sick", scripts.provider_outage, fault=reset),
    leaderless(
        "quorum-two-nodes",
        "the active one of two nodes dies",
        nodes=2,
        fault=no_majority.kill_active_node,
        reason="voter n1 is down",
        repair=no_majority.start_the_dead,
    ),
    leaderless(
        "quorum-region",
        "the primary region is lost, and three standbys live",
        nodes=6,
        prepare=[no_majority.name_regions],
        fault=no_majority.lose_primary_region,
        reason="in region primary is down",
        repair=no_majority.start_the_dead,
    ),
    leaderless(
        "quorum-last-disk",
        "after a clean shutdown, the last node loses its disk, and all start",
        fault=no_majority.lose_last_disk,
        reason="voter n3 has lost its disk",
        repair=no_majority.recover_votes,
    ),
    leaderless(
        "quorum-slow-disks",
        "fsync takes 2 s everywhere, and the active data plane restarts",
        prepare=[no_majority.use_disk_shim],
        fault=no_majority.slow_disks_and_restart,
        reason="the last fsync took",
        repair=no_majority.repair_disks,
    ),
    leaderless(
        "quorum-certificates",
        "the nodes' certificates have expired, and two restart",
        prepare=[no_majority.use_short_certificates],
        fault=no_majority.restart_two_after_expiry,
        reason="expired",
        repair=no_majority.renew_certificates,
    ),
    *ANY_NODE,
    EMPTY_SEED,
    *ONE_CLUSTER,
    *hub_faults.ROWS,
    Row("restart", "a rolling restart during long calls", scripts.rolling_restart, prepare=[use_systemd_timeouts]),
    Row("restart-run", "the same with `aurora run` and its defaults", scripts.rolling_restart, invited=True),
]
