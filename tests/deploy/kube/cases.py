"""What people do with the chart, each in a namespace of its own. The name of a case says what must hold."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Callable
from pathlib import Path

import yaml
from api import path_of
from examples import run_examples
from release import CHART, ROOT, SHELL_IMAGE, VERSION, Release, must, until
from traffic import Provider

Case = Callable[[Release], None]
CASES: dict[str, Case] = {}
KEEP = "--reset-then-reuse-values"
DEBUG = ("--set", "log.level=debug")
ONE_NODE = "replicaCount=1,cluster.enabled=false,cluster.tls.enabled=false,adminService.enabled=false"


def case(name: str) -> Callable[[Case], Case]:
    def add(function: Case) -> Case:
        CASES[name] = function
        return function

    return add


def installs(path: Path) -> Case:
    def check(r: Release) -> None:
        # The cluster has one node and one address family, and no registry, load balancer or other region.
        r.base |= {
            "podAntiAffinity": "soft",
            "testImage": SHELL_IMAGE,
            "image": {"registry": "", "repository": "aurora"},
        }
        r.base |= {"service": {"ipFamilies": []}, "cluster": {"bootstrapExpect": None}}
        first = yaml.safe_load(path.read_text()).get("initContainers", [])
        r.base["initContainers"] = [{**c, "image": SHELL_IMAGE, "command": ["/bin/bash", "-c", ":"]} for c in first]
        r.install("-f", path, wait=False)
        r.settled()
        r.services_lead_to_every_pod()
        r.as_rendered()
        must("200 OK" in r.helm("test", r.name, "--logs"), "helm test shows no response")
        r.helm("uninstall", r.name, "--wait")
        until(lambda: not r.left(), lambda: f"still there: {r.left()}")

    return check


for found in [*sorted((CHART / "ci").glob("*.yaml")), *sorted((ROOT / "deploy/k8s/examples").glob("*.yaml"))]:
    if "bucket" not in (yaml.safe_load(found.read_text()) or {}):  # This cluster has no object store.
        CASES[f"values: installs with {found.stem}"] = installs(found)


@case("chart: an upgrade right after the pods are ready replaces one after the other")
def at_once(r: Release) -> None:
    r.install(wait=False)
    until(lambda: r.state()["status"].get("readyReplicas") == 3, "three ready pods")
    r.upgrade(*DEBUG, "--no-hooks", wait=False)
    must(r.settled() == 2, "more than one pod was unready")


@case("chart: two upgrades in a row end")
def twice(r: Release) -> None:
    r.install()
    r.upgrade(*DEBUG, wait=False)
    until(lambda: r.state()["status"].get("updatedReplicas"), "the first upgrade has begun")
    r.upgrade("--set", "log.level=warn")
    pods = r.uids()
    r.healthy()
    r.upgrade("--set", "log.level=warn")
    must(r.uids() == pods, "pods go on being replaced")


@case("chart: an upgrade while pod 0 restarts ends")
def restarting(r: Release) -> None:
    r.install()
    r.api.call("DELETE", path_of("Pod", r.namespace, f"{r.full}-0"))
    until(lambda: r.state()["status"].get("readyReplicas") == 2, "pod 0 is gone")
    r.upgrade(*DEBUG, "--no-hooks")


@case("chart: a bad upgrade is rolled back")
def bad(r: Release) -> None:
    r.install()
    r.upgrade("--set", "hooks.check=none,cluster.maxStaleness=1s", wait=False)
    until(lambda: "max_staleness" in r.kubectl("describe", "pods"), "pod 2 has crashed")
    r.helm("rollback", r.name, 1)
    # docs/reference/helm-chart.md#troubleshooting says why.
    r.kubectl("delete", "pod", f"{r.full}-2", "--ignore-not-found")
    r.settled()
    r.as_rendered()


@case("chart: active_active becomes active_passive")
def passive(r: Release) -> None:
    r.install()
    r.upgrade("--set", "cluster.failoverMode=active_passive")
    r.as_rendered()


def copy_of_chart(version: str) -> Path:
    folder = Path(tempfile.mkdtemp(prefix="aurora-chart-")) / "aurora"
    shutil.copytree(CHART, folder)
    described = yaml.safe_load((folder / "Chart.yaml").read_text())
    described.update(version=version, appVersion=version)
    (folder / "Chart.yaml").write_text(yaml.safe_dump(described))
    return folder


@case("chart: a newer version of the chart comes and goes")
def newer(r: Release) -> None:
    chart = copy_of_chart("9.9.9")
    try:
        r.install()
        r.upgrade("--reuse-values", "--set", f"image.tag={VERSION}", chart=chart)
        r.as_rendered()
        r.helm("rollback", r.name, 1, "--wait")
        r.settled()
    finally:
        shutil.rmtree(chart.parent)


@case("chart: a variable that the chart sets as well is replaced, changed and given back")
def override(r: Release) -> None:
    def level(value: str) -> tuple[str, str]:
        return "--set-string", f"extraEnv[0].name=AURORA_LOG_LEVEL,extraEnv[0].value={value}"

    r.install(*level("debug"), wait=False)
    for args in (level("warn"), ()):
        r.upgrade(*args, wait=False)
        r.as_rendered()
    names = [e["name"] for e in r.state()["spec"]["template"]["spec"]["containers"][0]["env"]]
    must(names.count("AURORA_LOG_LEVEL") == 1, f"AURORA_LOG_LEVEL is there {names.count('AURORA_LOG_LEVEL')} times")


@case("chart: a generated key outlives its replacement by a secret of one's own")
def seal(r: Release) -> None:
    r.install("--set", "cluster.gossip.existingSecret=aurora-secrets", wait=False)
    partial = r.secret()
    r.upgrade(wait=False)
    generated = r.secret()
    must(partial.items() < generated.items(), "the absent key was not added to the others")
    for own in (("encryption",), ("auth", "encryption", "cluster.gossip")):
        r.upgrade("--set", ",".join(f"{where}.existingSecret=aurora-secrets" for where in own), wait=False)
        must(r.secret() == generated, f"{set(generated) - set(r.secret())} is gone")


@case("chart: documented upgrades keep the values of the release")
def keeps(r: Release) -> None:
    example = ROOT / "deploy/k8s/examples/dr-region.yaml"
    r.install("-f", example, wait=False)
    before = r.values()
    r.upgrade(KEEP, "--set", "autoscaling.enabled=true", wait=False)
    after = r.values()
    must(after["autoscaling"].pop("enabled") and not before["autoscaling"].pop("enabled"), "it is not turned on")
    must(after == before, "other values have changed")


@case("chart: a rollback brings back the secrets of that revision")
def old_secrets(r: Release) -> None:
    r.install("--set", "auth.masterKey=first-0123456789abcdef", wait=False)
    first = r.secret("-values")["master-key"]
    r.upgrade("--set", "auth.masterKey=second-0123456789abcdef", wait=False)
    must(r.secret("-values")["master-key"] != first, "the second key is not in force")
    r.helm("rollback", r.name, 1)
    must(r.secret("-values")["master-key"] == first, "the README says that the first one is back")


@case("chart: certificates of the chart, of cert-manager, and of the chart again")
def issuers(r: Release) -> None:
    r.install()
    r.upgrade("--set", "cluster.tls.mode=certManager,cluster.tls.issuerRef.name=ca")
    r.upgrade()
    r.as_rendered()


@case("chart: claims grow as the README says")
def claims(r: Release) -> None:
    r.install()
    uids = {p["metadata"]["uid"] for p in r.pods()}
    for number in range(3):
        change = {"spec": {"resources": {"requests": {"storage": "20Gi"}}}}
        r.api.merge("PersistentVolumeClaim", r.namespace, f"state-{r.full}-{number}", change)
    r.api.call("DELETE", path_of("StatefulSet", r.namespace, r.full), {"propagationPolicy": "Orphan"})
    until(lambda: r.api.get("StatefulSet", r.namespace, r.full) is None, "the StatefulSet is gone")
    r.upgrade(KEEP, "--set", "persistence.size=20Gi")
    must({p["metadata"]["uid"] for p in r.pods()} == uids, "pods were replaced")


@case("chart: an upgrade keeps the number of pods that an autoscaler chose")
def scales(r: Release) -> None:
    r.install("--set", "autoscaling.enabled=true")
    r.kubectl("scale", "statefulset", r.full, "--replicas=4")  # An autoscaler uses the same subresource.
    chosen = r.state()["spec"]["replicas"]
    r.upgrade(KEEP, *DEBUG, wait=False)
    must(r.state()["spec"]["replicas"] >= chosen, f"{chosen} pods became {r.state()['spec']['replicas']}")


@case("chart: a release is removed and installed again on its claims")
def again(r: Release) -> None:
    r.install()
    sealed = r.secret()["encryption-key"]
    r.helm("uninstall", r.name, "--wait")
    r.install()
    must(r.secret()["encryption-key"] == sealed, "the key that sealed what is in the claims is another one")


@case("chart: no storage class")
def dash(r: Release) -> None:
    r.install("--set", "persistence.storageClass=-", wait=False)
    r.as_rendered()


@case("chart: labels of one's own come and go")
def labels(r: Release) -> None:
    r.install()
    r.upgrade("--set", "commonLabels.team=platform,podLabels.tier=edge,commonAnnotations.owner=platform")
    r.as_rendered()
    r.upgrade()
    r.services_lead_to_every_pod()


@case("chart: a name with a dot")
def dotted(r: Release) -> None:
    r.name, r.full = "gw.prod", "gw-prod-aurora"
    r.install()
    r.services_lead_to_every_pod()


@case("manual: the examples of docs/guides/kubernetes.md")
def guide_examples(r: Release) -> None:
    r.api.call("DELETE", path_of("Secret", r.namespace, "provider-keys"))
    run_examples(r, "docs/guides/kubernetes.md", values=f"providers.env.OPENAI_BASE_URL={Provider().url}")
    r.settled()


@case("manual: the examples of the chart's README")
def chart_examples(r: Release) -> None:
    r.api.call("DELETE", path_of("Secret", r.namespace, "provider-keys"))
    run_examples(r, "deploy/k8s/aurora/README.md")
    r.settled()
    must(r.values()["persistence"]["size"] == "20Gi" and r.values()["providers"], f"the values are {r.values()}")


@case("manual: the examples of the README of the values files")
def values_examples(r: Release) -> None:
    r.namespace = "ai"
    run_examples(r, "deploy/k8s/examples/README.md", values=f"podAntiAffinity=soft,testImage={SHELL_IMAGE}")
    r.settled()


@case("manual: the examples of the manifests' README")
def manifest_examples(r: Release) -> None:
    run_examples(r, "deploy/k8s/manifests/README.md", folder="deploy/k8s/manifests")
    r.namespace = r.name = r.full = "aurora"
    r.settled()
    r.services_lead_to_every_pod()
    generation = r.state()["metadata"]["generation"]
    r.kubectl("apply", "-f", ROOT / "deploy/k8s/manifests/aurora.yaml")
    must(r.state()["metadata"]["generation"] == generation, "the same file has changed the StatefulSet")
