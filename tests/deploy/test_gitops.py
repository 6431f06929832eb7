"""What the chart renders for hooks, variables, supplied Secrets and egress. tests/deploy/kube runs the pods."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any

import chart
import pytest
from chart import CHART, CI, Pod, containers, hooks, notes, one, pod, refusal, render

pytestmark = pytest.mark.skipif(not chart.HELM, reason="NO HELM: tools/install-deps test makes it")
Doc = dict[str, Any]
REFERENCE = {"name": "OPENAI_API_KEY", "valueFrom": {"secretKeyRef": {"name": "own", "key": "token"}}}


def variables(**given: str) -> Doc:
    return {"extraEnv": [{"name": name, "value": value} for name, value in given.items()]}


def job(values: Doc | str, name: str) -> Doc:
    (found,) = [d for d in hooks(values) if d["kind"] == "Job" and f"-{name}-" in d["metadata"]["name"]]
    return found


def spec_of(workload: Doc) -> Doc:
    return workload["spec"]["template"]["spec"]


def network(values: Doc | str) -> Doc:
    return one(render(values), "NetworkPolicy", "gw-aurora")["spec"]


def ports(rules: list[Doc]) -> set[int]:
    return {port["port"] for rule in rules for port in rule["ports"]}


@pytest.mark.parametrize("values", ["default", "inline", "secrets", "policy", "leaves", "platform"])
def test_rendering_is_deterministic(values: str) -> None:
    assert chart.template(values).stdout == chart.template(values).stdout != ""


def test_only_the_hook_for_generated_secrets_has_a_role_and_a_token() -> None:
    assert "Secret" not in {d["kind"] for d in render({}) + hooks({})}
    rule, workload = one(hooks({}), "Role")["rules"]
    assert (workload["resourceNames"], workload["verbs"]) == (["gw-aurora"], ["get"])
    assert rule["resourceNames"] == ["gw-aurora-secrets", "gw-aurora-secrets-backup", "gw-aurora-tls"]
    assert one(hooks("secrets"), "Role")["rules"][0]["resourceNames"] == ["gw-aurora-tls"]
    assert {d["kind"] for d in hooks("examples/two-regions-eu")} == {"ConfigMap", "Job"}
    for name in ("secrets", "check", "policy"):
        assert spec_of(job("policy", name))["automountServiceAccountToken"] == (name == "secrets")


@pytest.mark.parametrize("values", CI)
def test_the_check_needs_no_object_of_the_release_and_accepts_valid_values(values: str, tmp_path: Path) -> None:
    check = job(values, "check")
    later = {d["metadata"]["name"] for d in render(values) if d["kind"] in ("Secret", "ConfigMap", "ServiceAccount")}
    assert not {*later, "gw-aurora-cert"} & set(chart.leaves(spec_of(check)))
    selector = one(render(values), "StatefulSet")["spec"]["selector"]["matchLabels"]
    assert not selector.items() <= check["spec"]["template"]["metadata"]["labels"].items()
    spec_of(check).setdefault("volumes", [])
    files = Pod([*hooks(values), {**check, "kind": "StatefulSet"}], str(tmp_path), ip="10.0.0.7")
    for container in spec_of(check)["containers"]:
        done = files.run({"env": [], **container}, *container["args"])
        assert done.returncode == 0, done.stderr


def test_only_the_image_is_checked_if_settings_may_come_from_elsewhere(tmp_path: Path) -> None:
    def flags(values: Doc | str) -> list[str]:
        return spec_of(job(values, "check"))["containers"][0]["args"]

    claim = {"extraVolumes": [{"name": "x", "persistentVolumeClaim": {"claimName": "x"}}]}
    assert flags("extra-env") == flags({**claim, "hooks": {"check": "settings"}}) == ["--check-config"]
    for values in ("platform", claim, {"podAnnotations": {"vault.hashicorp.com/agent-inject": "true"}}):
        assert flags(values) == ["--version"]
    shutil.copytree(CHART, tmp_path / "charts/aurora")
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: parent, version: 1.0.0}")
    assert "- --version" in chart.template({}, where=str(tmp_path)).stdout


def test_a_job_with_other_inputs_has_another_name() -> None:
    changes = [{}, {"image": {"tag": "next"}}, {"config": "[log]"}, {"config": "[server]"}]
    assert len({job(values, "check")["metadata"]["name"] for values in changes}) == len(changes)


def test_grpc_is_exposed_like_rest() -> None:
    assert [p["targetPort"] for p in one(render({}), "Service", "-admin")["spec"]["ports"]] == [7949, 7948]
    (rule,) = [rule for rule in network("policy")["ingress"] if 7948 in ports([rule])]
    admins, applier = (peer["podSelector"]["matchLabels"] for peer in rule["from"])
    assert ports([rule]) == {7948, 7949} and admins == {"role": "admin"}
    assert applier.items() <= job("policy", "policy")["spec"]["template"]["metadata"]["labels"].items()
    assert "--addr gw-aurora-admin.ai.svc:443 --ca-cert" in notes({"adminService": {"grpcPort": 443}})
    assert "7948" not in str(render("three"))


def test_cluster_variables_are_validated_like_values() -> None:
    for word in ("false", "Off", "0"):
        assert "cluster.enabled is false" in refusal(variables(CLUSTER_ENABLED=word))
    passive = variables(CLUSTER_FAILOVER_MODE="active_passive")
    assert "needs persistence" in refusal({**passive, "persistence": {"enabled": False}})
    assert "want true or false" in refusal(variables(CLUSTER_ENABLED="maybe"))
    assert "want a port" in refusal(variables(CLUSTER_BIND_PORT="0"))
    assert "the same id" in refusal(variables(CLUSTER_NODE_ID="n1"))


def test_cluster_variables_of_one_process_configure_the_release() -> None:
    enabled = variables(CLUSTER_ENABLED="true", CLUSTER_FAILOVER_MODE="active_passive")
    by_variables = render({"cluster": {"enabled": False}, "controlPlane": enabled})
    by_values = render({"cluster": {"failoverMode": "active_passive"}})
    for docs in (by_variables, by_values):
        containers(docs)["control-plane"]["env"].sort(key=lambda entry: entry["name"])
    assert by_variables == by_values


def test_ports_follow_literal_variables_only() -> None:
    moved = variables(CLUSTER_BIND_PORT="8946", CLUSTER_SYNC_BIND_PORT="8947", CLUSTER_PEER_LISTEN="[::]:8950")
    text = str(render({**moved, "leaves": {"enabled": True}}))
    assert not [port for port in (7946, 7947, 7950) if f":{port}" in text or f": {port}" in text]
    assert {8946, 8947, 8950} < ports(network(moved)["egress"]) and "seed.ai.svc:8946" in text
    for source in ({"value": "$(PORT)"}, {"valueFrom": {"configMapKeyRef": {"name": "own", "key": "port"}}}):
        entry = {"name": "CLUSTER_BIND_PORT", **source}
        assert entry in containers(render({"extraEnv": [entry]}))["control-plane"]["env"]
        assert network({"extraEnv": [entry]}) == network({})


def test_a_provider_key_comes_from_a_reference_or_any_key_of_a_secret() -> None:
    assert REFERENCE in containers(render({"extraEnv": [REFERENCE]}))["data-plane"]["env"]
    keys = ["openai-api-key", {"name": "GROQ_API_KEY", "key": "token"}]
    supplied = {"providers": {"existingSecret": "own", "existingSecretKeys": keys}}
    (volume,) = [v for v in pod(render(supplied))["spec"]["volumes"] if v["name"] == "providers"]
    files = {item["path"]: item["key"] for item in volume["projected"]["sources"][0]["secret"]["items"]}
    assert files == {"OPENAI_API_KEY": "openai-api-key", "GROQ_API_KEY": "token"}
    assert "want one of them" in refusal({**supplied, "extraEnv": [REFERENCE]})


@pytest.mark.parametrize("identity", ["web-identity", "instance", "workload-identity", "profile:prod"])
def test_the_name_of_an_identity_is_not_a_secret(identity: str) -> None:
    config = f'[providers.cloud]\napi_key = "{identity}"\n'
    assert identity in one(render({"config": config}), "ConfigMap", "-config")["data"]["aurora.toml"]
    assert identity in str(pod(render(variables(BEDROCK_API_KEY=identity))))
    assert "must not contain secrets" in refusal({"config": config + '[providers.x]\napi_key = "instance-4711"'})


@pytest.mark.parametrize(
    ("values", "opened"),
    [
        ({"providers": {"env": {"VLLM_BASE_URL": "http://vllm:8000/v1"}}}, {8000}),
        (variables(OLLAMA_BASE_URL="http://[fd00::1]/v1", HTTPS_PROXY="http://u:1@proxy:3128"), {80, 3128}),
        (variables(HTTPS_PROXY="proxy:3128"), {3128}),
        ({"config": "[providers.x]\nbase_url = 'http://[fd00::1]:81/v1' # base_url = 'http://old:82'"}, {81}),
        ({"auth": {"oidc": {"issuer": "https://id:8443/realm", "clientId": "x"}}}, {8443}),
        ({"policy": {"documents": [{"kind": "McpServer", "spec": {"url": "http://tools:3000"}}]}}, {3000}),
        (variables(AURORA_SERVER_PUBLIC_URL="https://ai:444", VLLM_BASE_URL="http://vllm:$(PORT)/v1"), set()),
    ],
)
def test_egress_ports_follow_configured_urls(values: Doc, opened: set[int]) -> None:
    added = [rule for rule in network(values)["egress"] if rule not in network({})["egress"]]
    assert ports(added) == opened
    for rule in added:
        assert rule["to"][0] == {"namespaceSelector": {}}


def test_only_a_host_outside_the_cluster_opens_its_port_to_other_addresses() -> None:
    def addresses(url: str, **policy: Any) -> list[Doc]:
        return network(variables(VLLM_BASE_URL=url) | {"networkPolicy": policy})["egress"][-1]["to"][1:]

    v4, v6 = addresses("http://llm.example:8000/v1")
    assert "169.254.0.0/16" in v4["ipBlock"]["except"] and "fd00:ec2::/32" in v6["ipBlock"]["except"]
    assert addresses("http://10.0.0.1/v1") == addresses("http://[fd00::1]/v1") == [v4, v6]
    assert addresses("http://vllm/v1") == addresses("http://vllm.ai.svc.cluster.local:8000") == []
    assert addresses("https://llm.example/v1", providerPorts=[3128]) == []


def test_hooks_run_the_image_of_the_gateway_unless_they_have_their_own() -> None:
    def image(values: Doc) -> str:
        return spec_of(job(values, "secrets"))["containers"][0]["image"]

    assert image({"image": {"tag": "0.6.0-corp1"}}).endswith(":0.6.0-corp1")
    assert image({"hooks": {"image": "own:1"}}) == "own:1"


def test_pod_identity_opens_only_the_endpoint_of_that_cloud() -> None:
    for cloud, opened in {
        "eks": {("169.254.170.23/32", 80), ("fd00:ec2::23/128", 80)},
        "gke": {("169.254.169.254/32", 80), ("169.254.169.252/32", 988)},
    }.items():
        rules = network({"networkPolicy": {"podIdentity": cloud}})["egress"]
        added = [rule for rule in rules if rule not in network({})["egress"]]
        assert {(peer["ipBlock"]["cidr"], *ports([rule])) for rule in added for peer in rule["to"]} == opened


def test_policy_restarts_no_pod_and_holds_no_secret() -> None:
    documents = [{"kind": "Alias", "name": "on", "spec": {"description": "{{ x }}: <é>\n---\n"}}]
    docs = render({"policy": {"documents": documents}})
    assert json.loads(one(docs, "ConfigMap", "-policy-values")["data"]["helm-values.json"]) == documents
    assert pod(docs) == pod(render({}))
    for kind, spec in {"AuthKey": {"value": "s3cret"}, "Provider": {"credentials": [{"api_key": "s3cret"}]}}.items():
        why = refusal({"policy": {"documents": [{"kind": kind, "name": "x", "spec": spec}]}})
        assert "policy.secrets" in why and "s3cret" not in why
    assert "needs adminService" in refusal({"policy": {"documents": []}, "adminService": {"enabled": False}})
