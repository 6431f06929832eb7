"""From the last release to this version and back, node by node, under load through a load balancer.

tests/e2e/script upgrade.py [--mode active_active|active_passive] [--balancer haproxy|nginx] [--clear]
A line for each direction. Exits 1 when a request failed, a stream was cut, a row, an audit entry or a served request is
missing, or a key that was made meanwhile does not work on every node.
"""

from __future__ import annotations

import argparse
import base64
import json
import shutil
import sqlite3
import subprocess
import sys
import tempfile
from collections.abc import Callable
from contextlib import closing

from failover.test_failover_lb import Balancer
from support.failover import ActivePassive
from support.load import Load
from support.node import BIN, until
from support.released import LATEST, STORED_PROVIDER, Versioned, admin, programs, rows, write_policy

NEWER = {
    "rate-limits/path:%2Fshared": {"requests_per_minute": 1000},
    "catalog/own": {"models": [{"id": "m", "context_window": 1000}]},
    "providers/newer": {
        "type": "cohere",
        "base_url": f"http://{STORED_PROVIDER}",
        "credentials": [{"id": "main", "api_key": "x"}],
    },
    "aliases/newer": {"strategy": "latency", "targets": [{"model": "demo/demo", "weight": 1}]},
    "guardrails/newer": {"type": "prompt_injection", "user_path": "/shared", "config": {}},
}


class Cluster(ActivePassive):  # type: ignore[misc]
    def settled(self, nodes: list[Versioned] | None = None) -> object:
        """In active_active nobody leads."""
        return self.env["CLUSTER_FAILOVER_MODE"] == "active_active" or super().settled(nodes)

    def served(self) -> int:
        """Requests in the usage of all nodes. Each is asked for its own."""

        def own(node: Versioned) -> int:
            told = node.ctl("usage", "summary", "--node", node.extra_env["CLUSTER_NODE_ID"])
            return int(json.loads(told.stdout)["total"]["requests"])

        return sum(map(own, self.nodes))

    def audited(self) -> int:
        """The entries about keys in the audit logs of all nodes."""

        def own(node: Versioned) -> int:
            with closing(sqlite3.connect(f"file:{node.state}/aurora.db?mode=ro", uri=True)) as db:
                return int(db.execute("SELECT COUNT(*) FROM audit_admin WHERE kind = 'AuthKey'").fetchone()[0])

        return sum(map(own, self.nodes))

    def equal(self) -> dict[tuple[str, str], str] | None:
        held = [rows(node) for node in self.nodes]
        return held[0] if held[0] == held[1] == held[2] else None


def make_key(cluster: Cluster, node: Versioned) -> str:
    """A key from `node` that all nodes enforce, whatever their versions."""
    made = json.loads(node.ctl("keys", "create", "--name", "meanwhile", "--wait", "all").stdout)
    assert made["propagation"]["enforced"] == len(cluster.nodes), made["propagation"]
    secret: str = made["value"]
    return secret


def roll(cluster: Cluster, balancer: Balancer, folder: str, between: Callable[[Versioned], None]) -> list[str]:
    """Moves every node to the programs in `folder`. Returns what went wrong."""
    before, served = until(cluster.equal, "three equal nodes", 30), cluster.served()
    audited, keys = cluster.audited(), []
    with Load([balancer.address], cluster.key, rate=20, streams=4, words=60) as load:
        until(lambda: len(load.good()) > 40, "load runs")
        for node in reversed(cluster.nodes):
            node.end()
            node.programs = folder
            cluster.revive()
            keys += [make_key(cluster, node), make_key(cluster, cluster.nodes[0])]
            between(node)
    after = until(cluster.equal, "three equal nodes", 30)
    wrong = [f"failed: {sample}" for sample in load.bad()] + [f"cut: {cut}" for cut in load.cut]
    wrong += [f"lost: {row}" for row in before if row not in after]
    refused = [node.host for node in cluster.nodes for key in keys if node.models(key).status != 200]
    wrong += [f"refused on {host}: a key made meanwhile" for host in refused]
    if cluster.audited() < audited + len(keys):
        wrong.append(f"the audit logs have {cluster.audited()} entries of {audited + len(keys)}")
    verified = cluster.nodes[0].ctl("audit", "verify", check=False)
    wrong += [f"audit verify: {verified.stderr}"] if verified.returncode != 0 else []
    wanted = served + len(load.good()) + load.whole
    try:
        until(lambda: cluster.served() >= wanted, "", 20)
    except AssertionError:
        wrong.append(f"usage has {cluster.served()} requests of {wanted}")
    print(f"{len(load.good())} answered, {len(load.bad())} failed, {load.whole} streams whole, {len(load.cut)} cut, "
          f"{len(after)} rows, {len(keys)} keys made meanwhile", flush=True)  # fmt: skip
    return wrong


def certificates(folder: str) -> dict[str, str]:
    """Settings that seal what nodes tell each other, as in production."""
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
    command += ["-keyout", f"{folder}/key", "-out", f"{folder}/cert", "-days", "2", "-subj", "/CN=nodes"]
    subprocess.run(command, check=True, capture_output=True)
    files = {"CERT": f"{folder}/cert", "KEY": f"{folder}/key", "CA": f"{folder}/cert"}
    keys = base64.b64encode(b"g" * 32).decode()
    return {**{f"CLUSTER_TLS_{name}": path for name, path in files.items()}, "CLUSTER_GOSSIP_KEYS": keys}


def run(release: str, mode: str, kind: str, clear: bool) -> list[str]:
    old = programs(release)
    folder = tempfile.mkdtemp(prefix="aurora-upgrade-")
    sealed = {} if clear else certificates(folder)
    # A node that stops takes connections for longer than the load balancer needs to notice; 5 s by default.
    cluster = Cluster(mode=mode, make=Versioned, AURORA_SERVER_DRAIN_GRACE="1s", **sealed)
    for node in cluster.nodes:
        node.programs = old
    balancer = None

    def newer(node: Versioned) -> None:
        """What the release does not know: its nodes store it, pass it on and go on serving."""
        for path, body in NEWER.items():
            admin(node, "PUT", path, body)

    try:
        cluster.start()
        write_policy(cluster.nodes[0])
        balancer = Balancer(kind, cluster)
        print(f"{mode}, {kind}: {release} to this version: ", end="", flush=True)
        wrong = roll(cluster, balancer, BIN, newer)
        print(f"{mode}, {kind}: back to {release}: ", end="", flush=True)
        return wrong + roll(cluster, balancer, old, lambda _: None)
    finally:
        if balancer:
            balancer.stop()
        cluster.stop()
        shutil.rmtree(folder)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mode", choices=["active_active", "active_passive"], default="active_passive")
    parser.add_argument("--balancer", choices=["haproxy", "nginx"], default="haproxy")
    parser.add_argument("--clear", action="store_true", help="no certificates and gossip keys")
    args = parser.parse_args()
    if not shutil.which(args.balancer):
        parser.error(f"{args.balancer} is not installed: tools/install-deps test")
    wrong = run(LATEST, args.mode, args.balancer, args.clear)
    print("\n".join(wrong[:30]))
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
