"""Earlier releases: their programs, nodes that run them, and policy of every kind that the oldest knows.

tests/e2e/script released.py RELEASE FILE: archives what a node of that release leaves on its disk.
test_upgrade.py starts from these archives. Without FILE, it builds the release and prints its folder.
"""

from __future__ import annotations

import io
import json
import os
import signal
import sqlite3
import subprocess
import sys
import tarfile
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from support.elastic import CHAT, Elastic, elastic, eventually, kill, new_key, shut_down
from support.failover import OneProvider
from support.node import BIN, Node, until
from support.sign_in import Company, IdentityProvider, sign_in_settings

WITH_LEAVES = "0.2.0+f879983"  # it reports 0.2.0 too
LATEST = "0.6.0"
WITH_HOURLY_TOTALS = "0.2.0"
HAVE_BUCKET = ("0.6.0",)  # and lifetime budgets, and rules of aliases
HAVE_SETTINGS_FILE = ("0.5.0", *HAVE_BUCKET)  # with policy in it; and a CA, and switches of regions
HAVE_TEAMS = ("0.5.0", "0.6.0")  # and blocks of people
HAVE_HISTORY = ("0.4.0", *HAVE_TEAMS)  # and tags, and the export of records
HAVE_SIGN_IN = ("0.3.0", *HAVE_HISTORY)  # and agent sessions, and backups of a whole cluster
HAVE_LEAVES = (WITH_LEAVES, *HAVE_SIGN_IN)
COMMITS = {
    "0.1.0": "1ac5c3b",
    "0.2.0": "5b87486",
    WITH_LEAVES: "f879983",
    "0.3.0": "5feee35",
    "0.4.0": "60ff689",
    "0.5.0": "e0ad5ce",
    "0.6.0": "a36c384a",
}
ROOT = Path(__file__).resolve().parents[3]
PROGRAMS = ("aurora-dataplane", "aurora-controlplane")
TARGETS = (*PROGRAMS, "aurora-ctl")
# Not a node's own address: a stored credential never follows its provider to another host.
STORED_PROVIDER = "127.79.0.1:9400"
FORMER_HOSTS = ("127.79.0.2", "127.79.0.3")  # stored too, so no node of another test may have them
STORED = (".db", ".pb", ".counts", ".backup")
# A sign-in token is valid only for the public URL and the issuer that it was made with.
PUBLIC_HOST, ISSUER_HOST = "127.79.0.4", "127.79.0.5"
PUBLIC_URL = f"http://{PUBLIC_HOST}:8080"
SIGN_IN = sign_in_settings(PUBLIC_URL, f"http://{ISSUER_HOST}:9500")
EXPORT = {"AURORA_TELEMETRY_RECORDS": "true", "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT": f"http://{PUBLIC_HOST}:4318/v1/logs"}
DOCUMENTS = """
kind: Guardrail
name: no-secrets
spec: {type: regex_block, config: {patterns: ["(?i)top secret"]}}
---
kind: Workflow
name: demo/#/team
spec: {description: the team's, guardrails: [{ref: no-secrets, step: 1}]}
---
kind: Pricing
name: demo/demo@2026-01-01T00:00:00Z
spec: {input_per_mtok: 2, output_per_mtok: 8}
---
{"kind": "Budget", "name": "path:/team@month", "spec": {"limit_usd": 100}}
"""


def programs(version: str) -> str:
    """The folder with the programs of the release. Builds them from its commit the first time, which takes minutes."""
    commit = COMMITS[version]
    source = ROOT / f"build/released-{commit}"
    found = source / "build/release/bin"
    targets = (*TARGETS, "aurora") if version in HAVE_SETTINGS_FILE else TARGETS
    if not all((found / name).exists() for name in targets):
        if not source.exists():
            subprocess.run(["git", "worktree", "add", "--force", "--detach", source, commit], cwd=ROOT, check=True)
        configure = ["cmake", "--preset", "release", "-DAURORA_WERROR=OFF"]  # their presets stop at a warning
        # They were written for Debian's GCC 12, and some of them crash GCC 16.
        configure += ["-DCMAKE_C_COMPILER=/usr/bin/gcc", "-DCMAKE_CXX_COMPILER=/usr/bin/g++"]
        subprocess.run(configure, cwd=source, check=True, stdout=subprocess.DEVNULL)
        build = ["cmake", "--build", "--preset", "release", "--parallel", "2", "--target", *targets]
        subprocess.run(build, cwd=source, check=True)
    return str(found)


class Versioned(OneProvider):  # type: ignore[misc]
    """A node whose two processes come from the folder `programs`."""

    programs = BIN

    def command(self, name: str) -> list[str]:
        return super().command(name) if name == "demo" else [f"{self.programs}/aurora-{name}"]

    def end(self) -> None:
        """As a service manager does it: both at once, and running requests end."""
        for name in ("dataplane", "controlplane"):
            self.children[name].send_signal(signal.SIGTERM)
        for name in ("dataplane", "controlplane"):
            assert self.children.pop(name).wait(60) == 0, self.log(name)[-1500:]


def admin(node: Node, method: str, path: str, body: Any = None) -> Any:
    head = {"authorization": f"Bearer {node.token}"}
    answer = node.request(node.rest, method, f"/admin/api/v1/{path}", body, head)
    assert answer.status in (200, 201), f"{method} {path}: {answer.status} {answer.body!r}"
    return answer.json()


def write_policy(node: Node) -> None:
    """A row of every kind that the release has."""
    credentials = [{"id": "main", "api_key": "stored-provider-key"}]
    provider = {"type": "openai", "base_url": f"http://{STORED_PROVIDER}/v1", "credentials": credentials}
    admin(node, "PUT", "providers/stored", provider)
    admin(node, "PUT", "models/stored/demo", {"display_name": "kept", "context_window": 1000})
    admin(node, "PUT", "aliases/usual", {"targets": [{"model": "demo/demo", "weight": 1}]})
    admin(node, "PUT", "model-overrides/demo%2Fdemo-hang", {"enabled": False})
    path = Path(node.dir, "policy.yaml")
    path.write_text(DOCUMENTS)
    node.ctl("apply", "-f", str(path))


def rows(node: Node) -> dict[tuple[str, str], str]:
    """What the node holds: kind and name of each row, with the digest that nodes compare."""
    db = sqlite3.connect(f"file:{node.state}/aurora.db?mode=ro", uri=True, timeout=30)
    try:
        return {(kind, name): digest for kind, name, digest in db.execute("SELECT kind, id, hex(digest) FROM row")}
    finally:
        db.close()


def add_former_nodes(cluster: Elastic, key: str) -> None:
    """A hub that has left, with usage and an audit entry that only the first node still has, and a leaf that died."""
    (first,) = cluster.nodes
    hub = cluster.join("former", FORMER_HOSTS[0], CLUSTER_HUB="always")
    new_key(hub, "by-former")
    for _ in range(2):
        assert hub.chat(key).status == 200
    shut_down(hub)
    summary = "usage/summary?node_id=former"
    until(lambda: cluster.get(first, summary)["total"]["requests"] == 2, "the usage is handed over")
    leaf = cluster.join("leaf", FORMER_HOSTS[1], CLUSTER_HUB="never")
    role = Path(first.state, "role.pb")
    until(lambda: role.exists() and b"leaf" in role.read_bytes(), "the hub has stored its leaf", 60)
    kill(leaf)


def add_hourly_totals(cluster: Elastic, key: str) -> None:
    """A node that has left, whose usage only usage_totals.db of the first node still has."""
    (first,) = cluster.nodes
    former = cluster.join("former", FORMER_HOSTS[0])
    eventually(lambda: former.models(key).status, 200)
    for _ in range(2):
        assert former.chat(key).status == 200

    def nodes_with_totals() -> int:
        with closing(sqlite3.connect(f"file:{first.state}/usage_totals.db?mode=ro", uri=True)) as db:
            return len(db.execute("SELECT 1 FROM total GROUP BY node_uid HAVING SUM(requests) >= 2").fetchall())

    until(lambda: nodes_with_totals() == 2, "the first node has the totals of both", 90)
    shut_down(former)


def chat_in_session(node: Node, key: str, session: str) -> Any:
    headers = {"authorization": f"Bearer {key}", "x-session-id": session}
    return node.request(node.proxy, "POST", "/v1/chat/completions", CHAT, headers)


def add_sessions(cluster: Elastic, idp: IdentityProvider) -> dict[str, Any]:
    """Ann is signed in and has used one of two requests of an agent session, and Bob is signed out."""
    (node,) = cluster.nodes
    new_key(node, "eng", "--user-path", "/eng", "--rpd", "100")
    admin(node, "PUT", "session-caps/path:%2Feng?wait=all", {"max_requests": 2})
    tokens = {name: Company(PUBLIC_URL, idp, cluster).sign_in(name) for name in ("ann", "bob")}
    node.ctl("people", "sign-out", "bob@example.com")
    assert chat_in_session(node, tokens["ann"]["access_token"], "begun").status == 200
    until(lambda: cluster.get(node, "usage/summary?user_path=/eng")["total"]["requests"], "the request is logged")
    return {"tokens": tokens}


def add_team(node: Node) -> dict[str, Any]:
    """A team with a shared application, for which Eve is blocked."""
    admin(node, "POST", "teams", {"path": "/support"})
    new_key(node, "laptop", "--user-path", "/support", "--owner", "eve")
    shared = node.create_key("helpdesk", "--user-path", "/support", "--person-from-body", "true")[1]
    node.ctl("people", "block", "eve")
    until(lambda: node.chat(shared, user="eve").status == 403, "the block is in effect")
    return {"helpdesk": shared}


def add_change(node: Node) -> dict[str, Any]:
    """Changes the target of an alias, so that the history has something to undo."""
    for model in ("demo/demo", "demo/demo-slow"):
        admin(node, "PUT", "aliases/changed", {"targets": [{"model": model}]})
    return {"change": json.loads(node.ctl("changes", "--limit", "1").stdout)["changes"][0]["id"]}


def add_tagged_requests(node: Node, key: str) -> dict[str, Any]:
    """Sends two requests with a tag, and leaves the export's cursor between them."""
    from support.collector import Collector  # Most users of this module should not pay for importing gRPC.

    def send() -> str:
        headers = {"authorization": f"Bearer {key}", "x-aurora-tags": "nightly"}
        return str(node.request(node.proxy, "POST", "/v1/chat/completions", CHAT, headers).headers["x-request-id"])

    collector = Collector(PUBLIC_HOST)
    try:
        exported = send()
        until(lambda: collector.find(request_id=exported), "the request is exported", 60)
    finally:
        collector.stop()

    unexported = send()
    until(lambda: len(admin(node, "GET", "usage/log?tag=nightly")["entries"]) == 2, "both requests are logged")
    return {"exported": exported, "unexported": unexported}


@contextmanager
def identity_provider() -> Iterator[IdentityProvider]:
    idp = IdentityProvider(f"{PUBLIC_URL}/oauth/callback", ISSUER_HOST)
    try:
        yield idp
    finally:
        idp.stop()


def stored_files(state: Path) -> dict[str, bytes]:
    """Everything that a stopped node has left, with databases that need no journal."""
    for path in state.glob("*.db"):
        with closing(sqlite3.connect(path)) as db:
            db.execute("PRAGMA journal_mode = DELETE")
            db.execute("VACUUM")
    paths = sorted(path for path in state.rglob("*") if path.is_file() and path.suffix != ".lock")
    return {str(path.relative_to(state)): path.read_bytes() for path in paths}


def write_archive(target: Path, told: dict[str, Any], files: dict[str, bytes]) -> None:
    """`told` is what the tests need to know, such as the secrets of keys."""
    files = {"keys.json": json.dumps(told, indent=1).encode(), **files}
    with tarfile.open(target, "w:xz") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(data), 0o600
            archive.addfile(entry, io.BytesIO(data))
    print(f"{target}: {os.path.getsize(target)} bytes, {' '.join(files)}")


def keep(version: str, target: Path) -> None:
    """One node in a cluster of its own: policy of every kind, a revoked key, and requests that were served."""

    def make(host: str, **env: str) -> Versioned:
        node = Versioned(host=host, **env)
        node.provider, node.programs = host, programs(version)
        return node

    settings = SIGN_IN if version in HAVE_SIGN_IN else {}
    if version in HAVE_HISTORY:
        settings = settings | EXPORT
    with identity_provider() as idp, elastic(make=make, hosts=[PUBLIC_HOST], names=["n1"], **settings) as cluster:
        (node,) = cluster.nodes
        write_policy(node)
        kept, revoked = node.create_key("kept")[1], node.create_key("revoked")
        for _ in range(3):
            assert node.chat(kept).status == 200
        node.ctl("keys", "deactivate", revoked[0])
        until(lambda: node.models(revoked[1]).status == 401, "the revoked key is refused")
        told = add_sessions(cluster, idp) if version in HAVE_SIGN_IN else {}
        if version in HAVE_TEAMS:
            told |= add_team(node)
        if version == WITH_HOURLY_TOTALS:
            add_hourly_totals(cluster, kept)
        if version in HAVE_LEAVES:
            add_former_nodes(cluster, kept)
        if version in HAVE_HISTORY:
            told |= add_change(node) | add_tagged_requests(node, kept)
        if version in HAVE_SIGN_IN:
            told["backup"] = json.loads(node.ctl("backup", "create", "whole").stdout)
        node.end()
        told["ended_at"] = time.time()
        told |= {"kept": kept, "revoked": revoked[1], "rows": sorted(f"{kind} {name}" for kind, name in rows(node))}
        files = {name: data for name, data in stored_files(Path(node.state)).items() if name.endswith(STORED)}
    write_archive(target, told, files)


if __name__ == "__main__":
    if len(sys.argv) == 2:
        print(programs(sys.argv[1]))
    else:
        keep(sys.argv[1], Path(sys.argv[2]))
