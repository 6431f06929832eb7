"""Values that platform teams set, and what upgrades need of an object. tests/deploy/kube has an API server for them."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import chart
import pytest
import yaml
from chart import CHART, CI, ROOT, containers, notes, one, pod, refusal, render

pytestmark = pytest.mark.skipif(not chart.HELM, reason="NO HELM: tools/install-deps test makes it")
Doc = dict[str, Any]
SELECT = {"app.kubernetes.io/name": "aurora", "app.kubernetes.io/instance": "gw"}


def environment(docs: list[Doc], container: str) -> dict[str, Any]:
    entries = containers(docs)[container]["env"]
    names = [entry["name"] for entry in entries]
    assert len(names) == len(set(names)), "a name that is there twice is lost in an upgrade"
    return {entry["name"]: entry.get("value", entry.get("valueFrom")) for entry in entries}


def named(docs: list[Doc], kind: str, name: str) -> Doc:
    (found,) = [d for d in docs if (d["kind"], d["metadata"]["name"]) == (kind, name)]
    return found


def test_an_update_takes_one_pod_after_the_other_on_every_kubernetes() -> None:
    spec = one(render("default"), "StatefulSet")["spec"]
    assert spec["podManagementPolicy"] == "Parallel" and "minReadySeconds" not in spec
    assert one(render({"minReadySeconds": 5}), "StatefulSet")["spec"]["minReadySeconds"] == 5
    assert spec["updateStrategy"] == {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}
    canary = one(render({"updateStrategy": {"rollingUpdate": {"partition": 2}}}), "StatefulSet")["spec"]
    assert canary["updateStrategy"]["rollingUpdate"] == {"partition": 2}
    by_hand = one(render({"updateStrategy": {"type": "OnDelete"}}), "StatefulSet")["spec"]
    assert by_hand["updateStrategy"] == {"type": "OnDelete"}


def test_documented_upgrades_keep_the_values_of_the_release() -> None:
    listed = ["git", "ls-files", "docs", "deploy", "README.md"]
    paths = subprocess.run(listed, cwd=ROOT, capture_output=True, text=True, check=True).stdout.split()
    commands = []
    for path in (p for p in paths if p.endswith((".md", ".yaml", ".txt"))):
        text = re.sub(r"\\\n", " ", Path(ROOT, path).read_text())
        commands += [(path, found) for found in re.findall(r"helm upgrade [^`\n]*--set[^`\n]*", text)]
    assert commands
    for path, command in commands:
        assert re.search(r" -f |--reset-then-reuse-values", command), f"{path}: {command} resets what is not in it"


def test_a_variable_of_yours_replaces_that_of_the_chart() -> None:
    values = {
        "extraEnv": [{"name": "AURORA_LOG_LEVEL", "value": "warn"}, {"name": "CLUSTER_REGION", "value": "eu"}],
        "dataPlane": {"extraEnv": [{"name": "AURORA_LOG_LEVEL", "value": "debug"}]},
    }
    docs = render(values)
    assert environment(docs, "data-plane")["AURORA_LOG_LEVEL"] == "debug"
    control = environment(docs, "control-plane")
    assert (control["AURORA_LOG_LEVEL"], control["CLUSTER_REGION"]) == ("warn", "eu")
    assert "want another name" in refusal({"extraEnv": [{"name": "POD_NAME", "value": "x"}]})


@pytest.mark.parametrize("values", CI)
def test_the_client_port_never_leads_to_the_admin_api(values: str) -> None:
    for name in containers(render(values)):
        assert environment(render(values), name)["AURORA_ADMIN_ON_PROXY_PORT"] == "false"


def test_ports_are_numbers_and_those_of_gossip_are_always_there() -> None:
    for values in ("default", "off", "container"):
        docs = render(values)
        for service in (d for d in docs if d["kind"] == "Service"):
            assert all(isinstance(port["targetPort"], int) for port in service["spec"]["ports"])
        ports = [(p["port"], p["protocol"]) for p in one(docs, "Service", "-headless")["spec"]["ports"]]
        assert {(7946, "TCP"), (7946, "UDP"), (7947, "TCP")} < set(ports)
        assert {7946, 7947} < {p["containerPort"] for p in containers(docs)["control-plane"]["ports"]}


def test_cert_manager_and_the_chart_write_different_secrets() -> None:
    issued = render("cert-manager")
    secret = one(issued, "Certificate")["spec"]["secretName"]
    assert secret not in one(chart.hooks("default"), "Role")["rules"][0]["resourceNames"]
    volumes = {v["name"]: v for v in pod(issued)["spec"]["volumes"]}
    assert volumes["cluster-tls"]["secret"]["secretName"] == secret


def test_a_release_may_have_dots_in_its_name() -> None:
    r = chart.helm("template", "gw.prod", CHART, "--namespace", "ai", "--kube-version", chart.KUBE)
    assert r.returncode == 0, r.stderr
    docs = chart.documents(r.stdout)
    assert {d["metadata"]["name"] for d in docs if d["kind"] == "Service"} == {
        "gw-prod-aurora",
        "gw-prod-aurora-admin",
        "gw-prod-aurora-headless",
        "gw-prod-aurora-seed",
    }
    assert one(docs, "StatefulSet")["spec"]["selector"]["matchLabels"]["app.kubernetes.io/instance"] == "gw.prod"


def test_a_storage_class_of_a_dash_is_none() -> None:
    def claim(**persistence: Any) -> Doc:
        docs = render({"persistence": persistence})
        spec: Doc = one(docs, "StatefulSet")["spec"]["volumeClaimTemplates"][0]["spec"]
        return spec

    assert claim(storageClass="-")["storageClassName"] == ""
    assert claim(storageClass="fast")["storageClassName"] == "fast"
    assert "storageClassName" not in claim()


def test_text_that_looks_like_a_number_stays_text() -> None:
    import kubernetes_validate

    own = {"existingSecret": "123", "existingSecretKey": "456"}
    docs = render(
        {
            "auth": own,
            "encryption": {**own, "existingSecretPreviousKey": "789"},
            "cluster": {"gossip": own, "tls": {"mode": "existingSecret", "existingSecret": "1e3"}},
            "providers": {"existingSecret": "0x10", "existingSecretKeys": ["OPENAI_API_KEY"]},
            "service": {"tls": {"existingSecret": "123"}, "type": "LoadBalancer", "loadBalancerClass": "123"},
            "ingress": {"enabled": True, "host": "123", "className": "123", "tlsSecret": "123"},
            "serviceAccount": {"name": "123"},
            "priorityClassName": "123",
            "persistence": {"storageClass": "123", "size": "1000000000"},
            "image": {"repository": "123", "tag": "1.0"},
            "commonLabels": {"build": "123", "on": "true"},
            "commonAnnotations": {"build": "123"},
            "podAnnotations": {"build": "1.0"},
        }
    )
    for doc in docs:
        kubernetes_validate.validate(doc, chart.KUBE, strict=True)


def test_no_label_of_yours_replaces_one_that_selects() -> None:
    for where in ("commonLabels", "podLabels"):
        assert "stays aurora" in refusal({where: {"app.kubernetes.io/name": "other"}})
        same = render({where: {**SELECT, "app.kubernetes.io/component": "x", "app.kubernetes.io/version": "7"}})
        assert pod(same)["metadata"]["labels"].items() >= {**SELECT, "app.kubernetes.io/version": "7"}.items()
        nodes = one(same, "Service", "-headless")["metadata"]["labels"]
        assert nodes["app.kubernetes.io/component"] == "nodes", "what a ServiceMonitor looks for"


@pytest.mark.parametrize("persistent", [True, False])
def test_scheduled_backups_have_a_claim_of_their_own_and_leaves_make_none(persistent: bool) -> None:
    backup = {"enabled": True, "interval": "6h", "keep": 28, "size": "9Gi", "storageClass": "remote"}
    values = yaml.safe_load(Path(chart.values_file("leaves")).read_text())
    docs = render({**values, "backup": backup, "persistence": {"enabled": persistent}})
    claims = {c["metadata"]["name"]: c["spec"] for c in one(docs, "StatefulSet")["spec"]["volumeClaimTemplates"]}
    assert list(claims) == ["state"] * persistent + ["backups"]
    assert claims["backups"]["storageClassName"] == "remote"
    assert claims["backups"]["resources"]["requests"]["storage"] == "9Gi"
    for name, container in containers(docs).items():
        env = environment(docs, name)
        assert {"name": "backups", "mountPath": env["AURORA_STORAGE_BACKUP_DIR"]} in container["volumeMounts"]
        assert (env["AURORA_STORAGE_BACKUP_INTERVAL"], env["AURORA_STORAGE_BACKUP_KEEP"]) == ("6h", "28")
    assert "backup" not in str(one(docs, "Deployment")).lower()
    assert "keep" in refusal({"backup": {"keep": 0}})


def test_annotations_are_on_every_object() -> None:
    docs = render("platform")
    for doc in docs:
        if doc["metadata"]["name"] not in ("gw-more", "gw-text"):
            assert doc["metadata"]["annotations"]["example.com/team"] == "platform", doc["metadata"]
    assert "example.com/team" not in pod(docs)["metadata"]["annotations"], "a new one would restart the pods"
    state = one(docs, "StatefulSet")
    assert state["metadata"]["annotations"]["reloader.example.com/auto"] == "true"
    assert state["spec"]["volumeClaimTemplates"][0]["metadata"]["annotations"] == {"backup.example.com/include": "true"}
    assert one(docs, "Service", "-headless")["metadata"]["annotations"]["example.com/dns"]
    assert one(docs, "ConfigMap", "-dashboards")["metadata"]["annotations"]["grafana_folder"] == "AI"


def test_objects_containers_and_variables_of_yours_are_taken() -> None:
    docs = render("platform")
    assert one(docs, "ConfigMap", "gw-more")["data"] == {"service": "gw-aurora"}
    assert one(docs, "ConfigMap", "gw-text")
    spec = pod(docs)["spec"]
    assert [c["name"] for c in spec["initContainers"]] == ["wait", "control-plane"]
    assert all(c["envFrom"][0]["configMapRef"]["name"] == "internal-ca" for c in containers(docs).values())
    plain = pod(render({"initContainers": [{"name": "wait", "image": "x"}], "controlPlane": {"mode": "container"}}))
    assert [c["name"] for c in plain["spec"]["initContainers"]] == ["wait"]
    assert one(docs, "Pod")["spec"]["containers"][0]["image"] == "registry.example.com/tools/bash:5"


def test_a_service_has_families_a_class_and_who_may_reach_it() -> None:
    docs = render("platform")
    client = named(docs, "Service", "gw-aurora")["spec"]
    assert (client["ipFamilyPolicy"], client["ipFamilies"]) == ("PreferDualStack", ["IPv4", "IPv6"])
    assert client["loadBalancerClass"] == "example.com/internal" and client["externalTrafficPolicy"] == "Local"
    assert client["loadBalancerSourceRanges"] == ["10.0.0.0/8", "fd00::/8"]
    assert named(docs, "Service", "gw-aurora-admin")["spec"]["ipFamilyPolicy"] == "SingleStack"
    for service in ("service", "adminService"):
        assert f"need {service}.type=LoadBalancer" in refusal({service: {"loadBalancerClass": "x"}})
        assert "it is ClusterIP" in refusal({service: {"externalTrafficPolicy": "Local"}})


def test_a_route_of_a_gateway_and_an_ingress_of_several_hosts_lead_to_the_client_api() -> None:
    docs = render("platform")
    route = one(docs, "HTTPRoute")["spec"]
    (rule,) = route["rules"]
    assert rule["backendRefs"] == [{"name": "gw-aurora", "port": 80}] and rule["timeouts"] == {"request": "0s"}
    assert route["parentRefs"][0]["name"] == "public" and "*.ai.example.net" in route["hostnames"]
    ingress = one(docs, "Ingress")["spec"]
    hosts = ["ai.example.com", "ai.example.org", "*.ai.example.net"]
    assert [r["host"] for r in ingress["rules"]] == hosts
    assert {r["http"]["paths"][0]["backend"]["service"]["name"] for r in ingress["rules"]} == {"gw-aurora"}
    assert [t["hosts"] for t in ingress["tls"]] == [hosts, ["old.example.com"]]
    assert "needs httpRoute.parentRefs" in refusal({"httpRoute": {"enabled": True}})
    no_limit = {"enabled": True, "parentRefs": [{"name": "a"}], "timeouts": None}
    assert "timeouts" not in one(render({"httpRoute": no_limit}), "HTTPRoute")["spec"]["rules"][0]


def test_a_service_monitor_relabels() -> None:
    for endpoint in one(render("platform"), "ServiceMonitor")["spec"]["endpoints"]:
        assert endpoint["relabelings"][0]["targetLabel"] == "node"
        assert endpoint["metricRelabelings"][0]["action"] == "drop"


# The values that the first chart lacked. Helm stores the values of an installation, and `helm upgrade --reuse-values`
# hands them on without new defaults, so an installation of the previous release may still lack all of these.
ADDED_VALUES: dict[str, tuple[str, ...]] = {
    "": (
        "backup",
        "bucket",
        "commonAnnotations",
        "statefulSetAnnotations",
        "testImage",
        "envFrom",
        "initContainers",
        "httpRoute",
        "headlessService",
        "leaves",
        "extraObjects",
        "telemetry",
        "policy",
        "hooks",
    ),
    "networkPolicy": ("podIdentity", "prometheusNamespace"),
    "cluster": ("providerForwarding", "primaryRegion", "withoutQuorum"),
    "auth": ("oidc", "signIn"),
    "persistence": ("annotations",),
    "service": (
        "ipFamilyPolicy",
        "ipFamilies",
        "loadBalancerClass",
        "loadBalancerSourceRanges",
        "externalTrafficPolicy",
    ),
    "adminService": (
        "grpcPort",
        "ipFamilyPolicy",
        "ipFamilies",
        "loadBalancerClass",
        "loadBalancerSourceRanges",
        "externalTrafficPolicy",
    ),
    "ingress": ("hosts", "tls"),
    "metrics.serviceMonitor": ("annotations", "relabelings", "metricRelabelings"),
    "metrics.prometheusRule": ("annotations",),
    "metrics.grafana": ("annotations",),
}


def added(old: Doc, new: Doc, where: str = "") -> set[tuple[str, str]]:
    """The group and name of each value that only `new` has."""
    found = {(where, name) for name in new if name not in old}
    for name in new.keys() & old.keys():
        if isinstance(old[name], dict) and isinstance(new[name], dict) and old[name]:
            found |= added(old[name], new[name], f"{where}.{name}".lstrip("."))
    return found


def test_every_value_that_an_installation_may_lack_is_listed() -> None:
    show = ["git", "show", "1ac5c3b:deploy/k8s/aurora/values.yaml"]
    released = subprocess.run(show, cwd=ROOT, capture_output=True, text=True)
    if released.returncode != 0:
        pytest.skip("NO HISTORY: this clone has no commit 1ac5c3b")
    new = added(yaml.safe_load(released.stdout), yaml.safe_load(Path(CHART, "values.yaml").read_text()))
    assert new == {(where, name) for where, names in ADDED_VALUES.items() for name in names}


@pytest.mark.parametrize("values", ["secrets", "edge", "monitoring", "off"])
def test_the_stored_values_of_any_installation_are_enough(values: str, tmp_path: Path) -> None:
    shutil.copytree(CHART, tmp_path / "aurora")
    held = yaml.safe_load((tmp_path / "aurora/values.yaml").read_text())
    for where, names in ADDED_VALUES.items():
        group = held
        for part in filter(None, where.split(".")):
            group = group[part]
        for name in names:
            del group[name]
    (tmp_path / "aurora/values.yaml").write_text(yaml.safe_dump(held))
    r = chart.template(values, where=str(tmp_path / "aurora"))
    assert r.returncode == 0, r.stderr
    assert strip(chart.documents(r.stdout)) == strip(chart.documents(chart.template(values).stdout))


def strip(docs: list[Doc]) -> list[Doc]:
    """Without the sum over the values."""
    for template in (d["spec"]["template"] for d in docs if d["kind"] == "StatefulSet"):
        del template["metadata"]["annotations"]["checksum/secrets"]
    return docs


def test_the_notes_warn_of_an_image_without_a_registry() -> None:
    warning = "names no registry"
    assert warning in notes("default") and warning in notes({"image": {"repository": "team/aurora"}})
    assert warning not in notes("platform") and warning not in notes({"image": {"repository": "localhost:5000/aurora"}})


def test_the_network_policy_lets_the_data_plane_reach_its_collector_and_no_metadata_server() -> None:
    for endpoint, port in {
        "http://collector.observability:4318": 4318,
        "https://otlp.example.com/v1": 443,
        "http://collector": 80,
    }.items():
        rules = one(render({"telemetry": {"endpoint": endpoint}}), "NetworkPolicy")["spec"]["egress"]
        (rule,) = [
            r
            for r in rules
            if r["ports"] == [{"port": port, "protocol": "TCP"}] and {"namespaceSelector": {}} in r["to"]
        ]
        assert ["169.254.0.0/16"] in [peer["ipBlock"]["except"] for peer in rule["to"] if "ipBlock" in peer]
    assert environment(render({}), "data-plane").get("OTEL_EXPORTER_OTLP_ENDPOINT") is None


def test_records_are_exported_only_on_request_and_may_reach_their_collector() -> None:
    assert "AURORA_TELEMETRY_RECORDS" not in environment(render({"telemetry": {"endpoint": "http://c"}}), "data-plane")
    assert "telemetry.records has no collector" in refusal({"telemetry": {"records": True}})
    values = {"records": True, "logsEndpoint": "http://c:4319/v1/logs", "content": "all", "headers": "a=b"}
    objects = render({"telemetry": values})
    names = set(environment(objects, "data-plane"))
    assert {"AURORA_TELEMETRY_RECORDS", "AURORA_TELEMETRY_CONTENT", "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT"} <= names
    assert "OTEL_EXPORTER_OTLP_HEADERS_FILE" in names and "OTEL_EXPORTER_OTLP_ENDPOINT" not in names
    rules = one(objects, "NetworkPolicy")["spec"]["egress"]
    assert any({"port": 4319, "protocol": "TCP"} in rule["ports"] for rule in rules)


def test_headers_for_a_collector_come_from_one_place() -> None:
    both = {"telemetry": {"endpoint": "http://c", "headers": "a=b", "existingSecret": "own"}}
    assert "telemetry.headers and telemetry.existingSecret are both set" in refusal(both)


def test_leaves_are_the_same_pod_without_a_claim_and_the_autoscaler_scales_them():
    docs = render("leaves")
    deployment = one(docs, "Deployment")
    leaf = deployment["spec"]["template"]
    assert deployment["spec"]["selector"]["matchLabels"] == {**SELECT, "app.kubernetes.io/component": "leaf"}
    assert deployment["spec"]["selector"]["matchLabels"].items() <= leaf["metadata"]["labels"].items()
    assert "emptyDir" in next(volume for volume in leaf["spec"]["volumes"] if volume["name"] == "state")
    for container in leaf["spec"]["initContainers"] + leaf["spec"]["containers"]:
        of_hub = containers(docs)[container["name"]]
        assert container == {**of_hub, "env": [*of_hub["env"], {"name": "CLUSTER_HUB", "value": "never"}]}
    assert one(docs, "StatefulSet")["spec"]["volumeClaimTemplates"]
    target = one(docs, "HorizontalPodAutoscaler")["spec"]["scaleTargetRef"]
    assert (target["kind"], target["name"]) == ("Deployment", deployment["metadata"]["name"])
    assert "cluster.enabled" in refusal({"leaves": {"enabled": True}, "cluster": {"enabled": False}, "replicaCount": 1})


def test_both_processes_accept_the_sign_in_values_of_the_manual(tmp_path: Path) -> None:
    section = Path(ROOT, "docs/reference/helm-chart.md").read_text().split("## Developer sign-in\n")[1]
    docs = render(yaml.safe_load(section.split("```")[1].removeprefix("yaml")))
    files = chart.Pod(docs, tmp_path)
    (tmp_path / "company-ca/ca.pem").write_text(chart.self_signed()["ca.crt"])
    settings = tmp_path / "config/aurora.toml"
    text = settings.read_text()
    (ca_file,) = re.findall(r'ca_file = "(.*)"', text)
    for container in containers(docs).values():
        mounted = files.path(container, ca_file)
        assert Path(mounted).is_file()
        settings.write_text(text.replace(ca_file, mounted))
        checked = files.run(container, "--check-config")
        assert checked.returncode == 0, checked.stderr
