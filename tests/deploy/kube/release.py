"""One release of the chart in a namespace of its own: what people do with it, and what they would look at afterwards.

Every helm command must end well and warn of nothing; otherwise its case fails with what helm said.
"""

from __future__ import annotations

import base64
import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml
from api import PLACES, Api, Doc, path_of
from nodes import Nodes

ROOT = Path(__file__).resolve().parents[3]
CHART = Path(os.environ.get("AURORA_CHART", ROOT / "deploy/k8s/aurora"))
HELM = os.environ["AURORA_HELM"]
KEY = base64.b64encode(b"k" * 32).decode()
# The secrets that values files and examples refer to.
SECRETS = {
    "aurora-own": {
        "token": "0123456789abcdef0123",
        "seal": KEY,
        "seal-before": KEY,
        "ring": KEY,
        "otlp": "a=b",
        "oidc": "0123456789abcdef",
    },
    "aurora-secrets": {"master-key": "0123456789abcdef0123", "encryption-key": KEY, "gossip-keys": KEY},
    "provider-keys": {"OPENAI_API_KEY": "x", "OPENAI_EAST_API_KEY": "y"},
    "registry": {},
}
CERTIFICATES = ("aurora-nodes-tls", "aurora-tls", "aurora-public-tls", "ai-example-tls")


class Failure(Exception):
    pass


def until(condition: Callable[[], object], what: str | Callable[[], str], seconds: float = 90) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"not within {seconds:.0f} s: {what if isinstance(what, str) else what()}")
        time.sleep(0.3)


class Release:
    def __init__(self, api: Api, nodes: Nodes, kubeconfig: Path, namespace: str, name: str = "gw") -> None:
        self.api, self.nodes, self.namespace, self.name = api, nodes, namespace, name
        self.full = f"{name.replace('.', '-')}-aurora"
        home = str(kubeconfig.parent)
        self.environment = {"HOME": home, "PATH": os.environ["PATH"], "KUBECONFIG": str(kubeconfig)}
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        metadata = {"name": namespace, "labels": labels}
        api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
        held: dict[str, dict[str, str]] = {**SECRETS, **dict.fromkeys(CERTIFICATES, nodes.certificate)}
        for secret, data in held.items():
            self.create("Secret", secret, stringData=data)
        self.create("ConfigMap", "internal-ca", data={"ca": nodes.certificate["ca.crt"]})

    def create(self, kind: str, name: str, **content: Any) -> None:
        doc = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **content}
        self.api.create(doc, self.namespace)

    # What people do.

    def run(self, *args: object) -> subprocess.CompletedProcess[str]:
        command = [HELM, "-n", self.namespace, *map(str, args)]
        return subprocess.run(command, capture_output=True, text=True, env=self.environment, timeout=300)

    def helm(self, *args: object) -> str:
        r = self.run(*args)
        warned = [line for line in r.stderr.splitlines() if re.search("error|warning", line, re.I)]
        if r.returncode or warned:
            raise Failure(f"helm {' '.join(map(str, args[:2]))}: {' '.join(warned or [r.stderr])[:600]}")
        return r.stdout

    def install(self, *args: object, chart: Path = CHART, wait: bool = True) -> None:
        self.helm("install", self.name, chart, *args, *(["--wait", "--timeout", "120s"] if wait else []))
        if wait:
            self.settled()

    def upgrade(self, *args: object, chart: Path = CHART, wait: bool = True) -> None:
        """From the chart's defaults, as `helm upgrade --set` does it, unless told otherwise."""
        kept = [] if any("reuse" in str(arg) for arg in args) else ["--reset-values"]
        waits = ["--wait", "--timeout", "180s"] if wait else []
        self.helm("upgrade", self.name, chart, *kept, *args, *waits)
        if wait:
            self.settled()

    # What they look at.

    def state(self) -> Doc:
        found = self.api.get("StatefulSet", self.namespace, self.full)
        if found is None:
            raise Failure(f"no StatefulSet {self.full}")
        return found

    def pods(self) -> list[Doc]:
        """Those of the StatefulSet. Leaves belong to a Deployment."""
        selector = f"app.kubernetes.io/instance={self.name},statefulset.kubernetes.io/pod-name"
        return self.api.list("Pod", self.namespace, selector)

    def is_settled(self) -> bool:
        state = self.state()
        told, wanted = state["status"], state["spec"]["replicas"]
        revisions = {p["metadata"]["labels"]["controller-revision-hash"] for p in self.pods()}
        return (
            told.get("observedGeneration") == state["metadata"]["generation"]
            and told.get("currentRevision") == told.get("updateRevision")
            and told.get("replicas") == told.get("availableReplicas", 0) == wanted
            and revisions == {told["updateRevision"]}
        )

    def settled(self, seconds: float = 90) -> None:
        """The rollout has ended."""

        def shown() -> str:
            rows = []
            for pod in self.pods():
                waits = [
                    c["state"].get("waiting", {}).get("message", "") for c in pod["status"].get("containerStatuses", [])
                ]
                rows.append(f"{pod['metadata']['name']} {pod['status']['phase']} {' '.join(filter(None, waits))}")
            return f"the rollout never ends: {'; '.join(rows)}"

        until(self.is_settled, shown, seconds)

    def mark(self) -> int:
        return len(self.nodes.log)

    def fewest(self, mark: int) -> int:
        """How many pods were ready at the least since `mark`."""
        ready: set[str] = set()
        fewest = None
        for at, (namespace, pod, what) in enumerate(self.nodes.log):
            if at >= mark:
                fewest = len(ready) if fewest is None else min(fewest, len(ready))
            if namespace == self.namespace and re.fullmatch(rf"{self.full}-\d+", pod):
                (ready.add if what == "ready" else ready.discard)(pod)
        return len(ready) if fewest is None else min(fewest, len(ready))

    def secret(self, suffix: str = "-secrets") -> dict[str, str]:
        found = self.api.get("Secret", self.namespace, self.full + suffix)
        data: dict[str, str] = (found or {}).get("data", {})
        return data

    def values(self) -> Doc:
        given: Doc = yaml.safe_load(self.helm("get", "values", self.name, "-o", "json")) or {}
        return given

    def reached(self, service: str) -> tuple[set[str], int]:
        """The ports and the number of pods that a Service leads to."""
        slices = self.api.list("EndpointSlice", self.namespace, f"kubernetes.io/service-name={service}")
        v4 = [s for s in slices if s["addressType"] == "IPv4"]
        ports = {p["name"] for s in v4 for p in s.get("ports") or []}
        return ports, len({e["addresses"][0] for s in v4 for e in s.get("endpoints") or []})

    def services_lead_to_every_pod(self) -> None:
        leaves = self.api.list("Deployment", self.namespace, f"app.kubernetes.io/instance={self.name}")
        pods = sum(workload["spec"]["replicas"] for workload in (self.state(), *leaves))
        services = self.api.list("Service", self.namespace, f"app.kubernetes.io/instance={self.name}")
        wanted = {s["metadata"]["name"]: ({p["name"] for p in s["spec"]["ports"]}, pods) for s in services}

        def found() -> dict[str, tuple[set[str], int]]:
            return {name: self.reached(name) for name in wanted}

        until(lambda: found() == wanted, lambda: f"wanted {wanted}, found {found()}", 20)

    def manifest(self) -> list[Doc]:
        return [doc for doc in yaml.safe_load_all(self.helm("get", "manifest", self.name)) if doc]

    def as_rendered(self, but: str = "") -> None:
        """The API server holds what helm rendered, and in lists nothing else. `but`: a difference that does no harm."""
        lost: list[str] = []
        for doc in self.manifest():
            name = doc["metadata"]["name"]
            held = self.api.get(doc["kind"], self.namespace, name)
            differ(doc, held or {}, f"{doc['kind']} {name}", lost)
        lost = [what for what in lost if not but or but not in what]
        if lost:
            raise Failure("; ".join(lost[:5]))

    def left(self) -> list[str]:
        """Objects of the release, but those that are to outlive it."""
        kept = {"Secret", "PersistentVolumeClaim", "Pod"}
        within = [kind for kind in PLACES if kind not in kept and "/namespaces/" in path_of(kind, "x")]
        skipped = {"Node", "PersistentVolume", "Namespace", "PriorityClass", "StorageClass", "APIService", "Endpoints"}
        kinds = [kind for kind in within if kind not in skipped | {"CustomResourceDefinition", "EndpointSlice"}]
        found = [(kind, doc["metadata"]["name"]) for kind in kinds for doc in self.api.list(kind, self.namespace)]
        return [f"{kind} {name}" for kind, name in found if name.startswith(self.name)]


def differ(wanted: object, held: object, where: str, found: list[str]) -> None:
    if isinstance(wanted, dict) and isinstance(held, dict):
        for key, value in wanted.items():
            if value not in (None, {}, [], "") or key in held:
                differ(value, held.get(key), f"{where}.{key}", found)
    elif isinstance(wanted, list) and isinstance(held, list):
        if len(wanted) != len(held):
            found.append(f"{where}: {len(wanted)} rendered, {len(held)} held")
            return
        for number, (one, other) in enumerate(zip(wanted, held, strict=True)):
            differ(one, other, f"{where}[{one.get('name', number) if isinstance(one, dict) else number}]", found)
    elif (wanted or held) and str(wanted) != str(held):
        found.append(f"{where}: {wanted!r} rendered, {held!r} held")
