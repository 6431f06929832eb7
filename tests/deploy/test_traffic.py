"""How traffic leaves a pod or a systemd unit: the drain, and forwarding through a peer."""

import re
from pathlib import Path
from typing import Any

import chart
import pytest
from chart import ROOT, containers, one, pod, render

needs_helm = pytest.mark.skipif(not chart.HELM, reason="NO HELM: tools/install-deps test makes it")


def setting(values: dict[str, Any], name: str) -> str | None:
    """Returns the value of a variable, on which both processes must agree."""
    both = containers(render(values)).values()
    (value,) = {next((e["value"] for e in container["env"] if e["name"] == name), None) for container in both}
    return value


@needs_helm
@pytest.mark.parametrize("seconds", [None, 155, 180])
def test_an_unset_drain_follows_the_grace_period(seconds: int | None) -> None:
    values = {"terminationGracePeriodSeconds": seconds} if seconds else {}
    assert pod(render(values))["spec"]["terminationGracePeriodSeconds"] == (seconds or 660)
    assert setting(values, "AURORA_SERVER_STOP_TIMEOUT") == f"{seconds or 660}s"
    assert setting(values, "AURORA_SERVER_DRAIN_TIMEOUT") is None


@needs_helm
@pytest.mark.parametrize("seconds", [0, 120])
def test_a_drain_that_is_set_reaches_both_processes(seconds: int) -> None:
    values = {"terminationGracePeriodSeconds": 180, "dataPlane": {"drain": {"timeoutSeconds": seconds}}}
    assert setting(values, "AURORA_SERVER_DRAIN_TIMEOUT") == f"{seconds}s"


def test_systemd_waits_as_long_as_it_tells_the_processes() -> None:
    unit = Path(ROOT, "deploy/debian/common.conf").read_text()
    assert re.findall(r"^(?:TimeoutStopSec|Environment=AURORA_SERVER_STOP_TIMEOUT)=(\d+)", unit, re.M) == ["660"] * 2


@needs_helm
@pytest.mark.parametrize(("given", "wanted"), [(None, "auto"), ("any", "any"), ("off", "off"), (False, "off")])
def test_provider_forwarding_reaches_both_processes(given: object, wanted: str) -> None:
    assert setting({"cluster": {"providerForwarding": given}}, "CLUSTER_PROVIDER_FORWARDING") == wanted


@needs_helm
def test_the_settings_of_a_standby_are_unset_unless_given() -> None:
    for cluster, variable, wanted in (
        ({"failoverMode": "active_passive", "withoutQuorum": "serve"}, "CLUSTER_WITHOUT_QUORUM", "serve"),
        ({"region": "us", "primaryRegion": "EU"}, "CLUSTER_PRIMARY_REGION", "EU"),
    ):
        assert setting({}, variable) is None
        assert setting({"cluster": cluster}, variable) == wanted


@needs_helm
def test_hubs_and_leaves_reach_each_others_peer_port() -> None:
    docs = render({"networkPolicy": {"enabled": True}, "leaves": {"enabled": True}})
    policy = next(doc["spec"] for doc in docs if doc["kind"] == "NetworkPolicy")
    for template in (pod(docs), one(docs, "Deployment")["spec"]["template"]):
        assert 7950 in [port["containerPort"] for c in template["spec"]["containers"] for port in c["ports"]]
        for direction, side in (("ingress", "from"), ("egress", "to")):
            (rule,) = [rule for rule in policy[direction] if {"port": 7950, "protocol": "TCP"} in rule["ports"]]
            assert rule[side][0]["podSelector"]["matchLabels"].items() <= template["metadata"]["labels"].items()


@needs_helm
def test_the_metrics_ports_admit_only_their_namespace_and_that_of_prometheus() -> None:
    def admitted(**values: object) -> object:
        (policy,) = [doc["spec"] for doc in render({"networkPolicy": values}) if doc["kind"] == "NetworkPolicy"]
        (rule,) = [rule for rule in policy["ingress"] if {9091, 9092} & {one["port"] for one in rule["ports"]}]
        return rule["from"]

    def namespace(name: str) -> object:
        return {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": name}}}

    own = {"podSelector": {}}
    assert admitted() == [own, namespace("monitoring")]
    assert admitted(prometheusNamespace="observability") == [own, namespace("observability")]
    assert admitted(prometheusNamespace="") == [own]
    assert admitted(metricsFrom=[namespace("other")]) == [namespace("other")]
