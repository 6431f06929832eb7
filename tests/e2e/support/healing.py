"""Clusters that split in two after a power cut, cloned disks, and certificates with any period of validity."""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from support.cluster import Cluster
from support.elastic import PLANES
from support.member import Member
from support.node import BIN, Node, until
from support.released import admin


class SplitNode(Node):
    programs = BIN

    def command(self, name: str) -> list[str]:
        return super().command(name) if name == "demo" else [f"{self.programs}/aurora-{name}"]

    def power_on(self) -> None:
        self.write_config()
        for name in ("demo", *PLANES):
            if name not in self.children:
                self.spawn(name)

    def power_off(self) -> None:
        for name in list(self.children):
            self.kill(name)

    def wipe(self) -> None:
        shutil.rmtree(self.state)

    def status(self) -> dict[str, Any]:
        with suppress(OSError, AssertionError):
            return dict(admin(self, "GET", "cluster/status"))
        return {"cluster_id": "", "reasons": ["no response"], "warnings": []}

    def reasons(self) -> str:
        return "\n".join(self.status()["reasons"])

    def serves(self, key: str) -> bool:
        with suppress(OSError):
            return bool(self.chat(key).status == 200)
        return False


class Split(Cluster):
    """n1 is the only seed, and bootstraps alone."""

    def __init__(self, count: int, **env: str) -> None:
        defaults = {"CLUSTER_BOOTSTRAP_EXPECT": "0", "CLUSTER_FAILOVER_MODE": "active_active"}
        names = [f"n{k + 1}" for k in range(count)]
        super().__init__(SplitNode, names=names, AURORA_SERVER_LOOPS="1", **defaults | env)
        self.nodes[0].extra_env["CLUSTER_BOOTSTRAP_EXPECT"] = "1"  # This halves the wait.
        self.cluster_id = self.key = ""

    def use(self) -> None:
        self.start()
        self.cluster_id = self.nodes[0].status()["cluster_id"]
        self.key = admin(self.nodes[0], "POST", "auth-keys?wait=all&timeout_ms=20000", {"name": "old"})["value"]

    def cut_power(self) -> None:
        for node in self.nodes:
            node.power_off()

    def bootstrap_again(self, nodes: Sequence[SplitNode]) -> None:
        for node in nodes:
            node.wipe()
            node.power_on()
        for node in nodes:
            node.wait_ready(60)
            assert node.status()["cluster_id"] not in ("", self.cluster_id)

    def power_on(self) -> None:
        for node in self.nodes:
            node.power_on()

    def await_healed(self) -> None:
        def is_healed(node: SplitNode) -> bool:
            in_cluster = node.status()["cluster_id"] == self.cluster_id
            return in_cluster and "two clusters" not in node.reasons() and node.serves(self.key)

        until(lambda: all(map(is_healed, self.nodes)), self.describe, 60)

    def describe(self) -> str:
        return "\n".join(f"{node.status()}\n{node.log('controlplane')[-2500:]}" for node in self.nodes)


@contextmanager
def split(count: int = 3, **env: str) -> Iterator[Split]:
    cluster = Split(count, **env)
    try:
        yield cluster
        assert not [text for node in cluster.nodes for text in node.dead()]
    finally:
        cluster.stop()


def knows_three_voters(node: Node) -> bool:
    """A vacant slot does not count, nor one that a lost disk holds."""
    voters = admin(node, "GET", "failover/status")["voters"]
    return sum(bool(voter["node_uid"] and voter["member"]) for voter in voters) == 3


def reasons(member: Member) -> str:
    return "\n".join(member.get("status").get("reasons", []))


def await_reason(members: Sequence[Member], text: str) -> None:
    until(lambda: all(text in reasons(one) for one in members), lambda: (text, list(map(reasons, members))), 60)


def copy_disk(original: Member, clone: Member) -> None:
    original.kill()
    shutil.copytree(f"{original.dir}/state", f"{clone.dir}/state")
    original.start()


class Authority:
    """A CA. Periods of validity are in days from now."""

    def __init__(self, name: str = "CA", days: tuple[int, int] = (-9, 9)) -> None:
        self.name, self.key = name, ec.generate_private_key(ec.SECP256R1())
        self.pem = self._sign(name, self.key, days)

    def _sign(self, name: str, key: ec.EllipticCurvePrivateKey, days: tuple[int, int]) -> bytes:
        issuer, subject = (x509.Name.from_rfc4514_string(f"CN={one}") for one in (self.name, name))
        begin, end = (datetime.now(UTC) + timedelta(days=count) for count in days)
        builder = x509.CertificateBuilder(issuer, subject, key.public_key(), x509.random_serial_number(), begin, end)
        builder = builder.add_extension(x509.BasicConstraints(ca=key is self.key, path_length=None), critical=True)
        return builder.sign(self.key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)

    def issue(self, member: Member, days: tuple[int, int] = (-1, 1)) -> None:
        key = ec.generate_private_key(ec.SECP256R1())
        plain = (serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        files = {"KEY": key.private_bytes(*plain), "CERT": self._sign(member.id, key, days), "CA": self.pem}
        for name, content in files.items():
            draft = Path(member.dir, "draft.pem")
            draft.write_bytes(content)
            member.extra[f"CLUSTER_TLS_{name}"] = str(draft.rename(draft.with_stem(name)))
