"""One release of the chart in a namespace of its own: what people do with it, and what they would look at afterwards.

Every helm command must end well and warn of nothing; otherwise its case fails with what helm said.
"""

from __future__ import annotations

import base64
import functools
import json
import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml
from api import PLACES, Api, Doc, path_of

ROOT = Path(__file__).resolve().parents[3]
CHART = ROOT / "deploy/k8s/aurora"
VERSION = yaml.safe_load((CHART / "Chart.yaml").read_text())["version"]
# A case that has a version in its name gets that image.
COMMITS = {"0.6.0": "a36c384a"}
SHELL_IMAGE = "localhost/bash:1"
APP_KEY = "9f2c41d87ab3605e1c7d94f0b8a2e653"
KEY = base64.b64encode(b"k" * 32).decode()
# The secrets that values files and examples refer to.
SECRETS = {
    "aurora-own": {
        "token": "0123456789abcdef0123",
        "app": APP_KEY,
        "seal": KEY,
        "seal-before": base64.b64encode(b"p" * 32).decode(),
        "ring": KEY,
        "otlp": "a=b",
        "oidc": "0123456789abcdef",
    },
    "aurora-secrets": {"master-key": "0123456789abcdef0123", "encryption-key": KEY, "gossip-keys": KEY},
    "provider-keys": {"OPENAI_API_KEY": "first", "OPENAI_EAST_API_KEY": "y"},
    "registry": {},
}
# The first is what cert-manager would write.
CERTIFICATES = ("gw-aurora-cert", "aurora-nodes-tls", "aurora-tls", "aurora-public-tls", "ai-example-tls")


class Failure(Exception):
    pass


def must(what: object, otherwise: str) -> None:
    if not what:
        raise Failure(otherwise)


def until[T](condition: Callable[[], T], what: str | Callable[[], str], seconds: float = 180) -> T:
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise Failure(f"not within {seconds:.0f} s: {what if isinstance(what, str) else what()}")
        time.sleep(0.5)
    return result


@functools.cache
def certificate() -> dict[str, str]:
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -subj /CN=nodes"
    text = subprocess.run(command.split(), capture_output=True, text=True, check=True).stdout
    at = text.index("-----BEGIN CERTIFICATE")
    return {"tls.key": text[:at], "tls.crt": text[at:], "ca.crt": text[at:]}


class Release:
    def __init__(self, api: Api, namespace: str) -> None:
        self.api, self.namespace, self.name, self.full = api, namespace, "gw", "gw-aurora"
        self.figures: list[str] = []
        # These values apply to every install and upgrade. The small requests let releases share the node.
        self.base: Doc = {part: {"resources": {"requests": {"cpu": "30m"}}} for part in ("dataPlane", "controlPlane")}
        self.home = Path.home() / namespace
        self.home.mkdir()
        config = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_text())
        config["contexts"][0]["context"]["namespace"] = namespace
        (self.home / "kubeconfig").touch(0o600)
        (self.home / "kubeconfig").write_text(json.dumps(config))
        self.environment = {**os.environ, "KUBECONFIG": str(self.home / "kubeconfig")}
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        metadata = {"name": namespace, "labels": labels}
        api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
        held: dict[str, dict[str, str]] = {**SECRETS, **dict.fromkeys(CERTIFICATES, certificate())}
        for secret, data in held.items():
            self.create("Secret", secret, stringData=data)
        self.create("ConfigMap", "internal-ca", data={"ca": certificate()["ca.crt"]})

    def create(self, kind: str, name: str, **content: Any) -> None:
        doc = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **content}
        self.api.create(doc, self.namespace)

    # What people do.

    def run(self, *args: object, text: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            list(map(str, args)),
            input=text,
            capture_output=True,
            text=True,
            env=self.environment,
            cwd=self.home,
            timeout=1800,
        )

    def check(self, *args: object, text: str = "") -> str:
        done = self.run(*args, text=text)
        must(done.returncode == 0, f"{' '.join(map(str, args))[:200]}: {done.stdout[-400:]}{done.stderr[-800:]}")
        return done.stdout

    def kubectl(self, *args: object, text: str = "") -> str:
        return self.check("kubectl", "-n", self.namespace, *args, text=text)

    def in_pod(self, number: int) -> list[str]:
        return ["kubectl", "exec", "-i", f"{self.full}-{number}", "-c", "control-plane", "--", "aurora-ctl"]

    def ctl(self, *args: object, text: str = "") -> str:
        return self.check(*self.in_pod(0), *args, text=text)

    def new_key(self) -> str:
        self.healthy()
        return json.loads(self.ctl("keys", "create", "--name", "app", "--wait", "all", "-o", "json"))["value"]

    def released(self, version: str) -> Path:
        """The chart of an earlier release."""
        self.check("git", "-C", ROOT, "archive", "-o", self.home / "old.tar", COMMITS[version], "deploy/k8s/aurora")
        self.check("tar", "-xf", "old.tar")
        return self.home / "deploy/k8s/aurora"

    def helm(self, *args: object) -> str:
        r = self.run("helm", *args, text=json.dumps(self.base))
        # Helm cancels its watch of a finished hook, and its client library sometimes logs that.
        lines = [line for line in r.stderr.splitlines() if not re.search(r"reflector\.go.*watch ended", line)]
        warned = [line for line in lines if re.search("error|warning", line, re.I)]
        if r.returncode or warned:
            raise Failure(f"helm {' '.join(map(str, args[:2]))}: {' '.join(warned or [r.stderr])[:600]}")
        return r.stdout

    def install(self, *args: object, chart: Path = CHART, wait: bool = True) -> None:
        self.helm("install", self.name, chart, *args, "-f", "-", *(["--wait"] if wait else []))
        if wait:
            self.settled()

    def upgrade(self, *args: object, chart: Path = CHART, wait: bool = True) -> None:
        """From the chart's defaults, as `helm upgrade --set` does it, unless told otherwise."""
        kept = [] if any("reuse" in str(arg) for arg in args) else ["--reset-values"]
        waits = ["--wait"] if wait else []
        self.helm("upgrade", self.name, chart, *kept, *args, "-f", "-", *waits)
        if wait:
            self.settled()

    def rejected(self, *args: object) -> None:
        """An install or upgrade that a hook must fail."""
        done = self.run("helm", "upgrade", "--install", self.name, CHART, *args, "-f", "-", text=json.dumps(self.base))
        must(
            done.returncode and re.search("(pre|post)-(install|upgrade)", done.stderr), f"no hook failed: {done.stderr}"
        )

    def apply(self, *args: object, chart: Path = CHART, prune: bool = False) -> None:
        """Syncs by `helm template | kubectl apply`."""
        text = self.helm("template", self.name, chart, "--skip-tests", "--kube-version=1.34.0", *args, "-f", "-")
        own = f"--selector=app.kubernetes.io/instance={self.name}"
        self.kubectl("delete", "jobs", own)
        self.kubectl("apply", "-f", "-", *(["--prune", own] if prune else []), text=text)
        if chart == CHART:
            self.kubectl("wait", "jobs", own, "--for=condition=Complete", "--timeout=180s")
        self.settled()

    def remove(self) -> None:
        self.kubectl("delete", "statefulsets,deployments,jobs,pods", "--all", "--grace-period=1", "--wait=false")
        self.kubectl("delete", "pods", "--all", "--grace-period=1", "--ignore-not-found")

    # What they look at.

    def diagnose(self) -> str:
        """Saves the descriptions and logs of the pods, and returns a summary."""
        log = Path.home() / "log" / self.namespace
        commands = (
            "get pods",
            "describe pods",
            "logs -l app.kubernetes.io/name --all-containers --prefix --tail=200 --ignore-errors",
        )
        outputs = [self.run("kubectl", "-n", self.namespace, *command.split()).stdout for command in commands]
        log.write_text("".join(outputs))
        return f"{outputs[0]}      see {log}"

    def healthy(self) -> None:
        status = [*self.in_pod(0), "status"]
        until(lambda: self.run(*status).returncode == 0, lambda: self.run(*status).stdout)

    def uids(self) -> set[str]:
        return {pod["metadata"]["uid"] for pod in self.pods()}

    def generated(self) -> dict[str, str]:
        return self.secret() | self.secret("-tls")

    def failed_readiness_probes(self, number: int) -> int:
        selector = f"involvedObject.uid={self.pods()[number]['metadata']['uid']}"
        events = self.api.call("GET", f"/api/v1/namespaces/{self.namespace}/events?fieldSelector={selector}")["items"]
        return sum(event["count"] for event in events if event["message"].startswith("Readiness probe failed"))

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

    def settled(self) -> int:
        """Waits for the end of the rollout. Returns the smallest number of ready pods that it saw."""
        ready: list[int] = []

        def ended() -> bool:
            ready.append(self.state()["status"].get("readyReplicas", 0))
            return self.is_settled()

        until(ended, "the rollout ends")
        return min(ready)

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

        until(lambda: found() == wanted, lambda: f"wanted {wanted}, found {found()}")

    def manifest(self) -> list[Doc]:
        return [doc for doc in yaml.safe_load_all(self.helm("get", "manifest", self.name)) if doc]

    def as_rendered(self) -> None:
        """The API server holds what helm rendered, and in lists nothing else."""
        lost: list[str] = []
        for doc in self.manifest():
            name = doc["metadata"]["name"]
            held = self.api.get(doc["kind"], self.namespace, name)
            differ(doc, held or {}, f"{doc['kind']} {name}", lost)
        if lost:
            raise Failure("; ".join(lost[:5]))

    def left(self) -> list[str]:
        """Objects of the release, but those that are to outlive it."""
        kept = {"Secret", "PersistentVolumeClaim", "Pod"}
        within = [kind for kind in PLACES if kind not in kept and "/namespaces/" in path_of(kind, "x")]
        skipped = {"Namespace", "PriorityClass", "Endpoints"}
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
