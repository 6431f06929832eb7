"""What the chart takes from the cluster: an API server that knows little but secrets answers helm's look-ups."""
import http.server, json, threading

import pytest

import chart
from chart import CHART, documents, one

pytestmark = pytest.mark.skipif(not chart.HELM, reason="NO HELM: tools/install-deps test makes it")


# Helm looks up the kind of everything that it has rendered.
KINDS = {"v1": {"ConfigMap": "configmaps", "Secret": "secrets", "Service": "services", "ServiceAccount": "serviceaccounts"},
         "apps/v1": {"StatefulSet": "statefulsets"}, "autoscaling/v2": {"HorizontalPodAutoscaler": "horizontalpodautoscalers"},
         "networking.k8s.io/v1": {"NetworkPolicy": "networkpolicies"}, "policy/v1": {"PodDisruptionBudget": "poddisruptionbudgets"}}


def discovery():
    answers = {"/version": {"major": "1", "minor": "31", "gitVersion": "v1.31.0"}, "/api": {"kind": "APIVersions", "versions": ["v1"]},
                 "/apis": {"kind": "APIGroupList", "apiVersion": "v1", "groups": []}}
    for group_version, kinds in KINDS.items():
        group, _, number = group_version.rpartition("/")
        resources = [{"name": name, "singularName": kind.lower(), "kind": kind, "namespaced": True, "verbs": ["get"]} for kind, name in kinds.items()]
        answers[f"/{'apis' if group else 'api'}/{group_version}"] = {
            "kind": "APIResourceList", "apiVersion": "v1", "groupVersion": group_version, "resources": resources}
        if group:
            version = {"groupVersion": group_version, "version": number}
            answers["/apis"]["groups"].append({"name": group, "versions": [version], "preferredVersion": version})
    return answers


class Api(http.server.BaseHTTPRequestHandler):
    """The documents of discovery, secrets by name, and the StatefulSet that runs."""
    secrets = {}
    running = None

    def do_GET(self):
        path = self.path.split("?")[0]
        name = path.rsplit("/", 1)[-1]
        answers = discovery()
        if path.startswith("/api/v1/namespaces/ai/secrets/") and name in self.secrets:
            answers[path] = self.secrets[name]
        if path == "/apis/apps/v1/namespaces/ai/statefulsets/gw-aurora" and self.running:
            answers[path] = self.running
        status = 200 if path in answers else 404
        body = json.dumps(answers.get(path, {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "NotFound", "code": 404})).encode()
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@pytest.fixture
def api(tmp_path):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Api)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    config = {"apiVersion": "v1", "kind": "Config", "current-context": "c", "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}],
              "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}], "users": [{"name": "u", "user": {}}]}
    (tmp_path / "kubeconfig").write_text(json.dumps(config))

    def render(values):
        r = chart.helm("template", "gw", CHART, "--namespace", "ai", "--dry-run=server", "--kube-version", chart.KUBE,
                       "--disable-openapi-validation",  # this server has no schemas; test_kubeconform.py validates
                       "--kubeconfig", str(tmp_path / "kubeconfig"), "-f", "-", text=json.dumps(values))
        assert r.returncode == 0, r.stderr
        return documents(r.stdout)
    Api.secrets, Api.running = {}, None
    yield render
    server.shutdown()
    server.server_close()


# What Helm writes into the objects that it installs. It refuses to take over an object without it.
INSTALLED = {"annotations": {"meta.helm.sh/release-name": "gw", "meta.helm.sh/release-namespace": "ai"},
             "labels": {"app.kubernetes.io/managed-by": "Helm"}}


def store(metadata):
    held = {"gw-aurora-secrets": {"master-key": "bQ==", "encryption-key": "ZQ==", "gossip-keys": "Zw=="},
            "gw-aurora-tls": {"tls.crt": "Yw==", "tls.key": "aw==", "ca.crt": "YQ=="}}
    Api.secrets = {name: {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, **metadata}, "data": data}
                   for name, data in held.items()}
    return held


def test_secrets_that_the_hook_created_are_not_rendered(api):
    first = api({})
    store({"annotations": {"helm.sh/resource-policy": "keep"}})
    assert api({}) == first


def test_secrets_that_helm_installed_stay_in_the_release_unchanged(api):
    held = store(INSTALLED)
    own = {"existingSecret": "own"}
    for values in ({}, {"auth": own, "encryption": own, "cluster": {"gossip": own}}):
        assert {d["metadata"]["name"]: d["data"] for d in api(values) if d["kind"] == "Secret"} == held


def test_an_upgrade_keeps_the_number_the_autoscaler_chose(api):
    first = one(api({"autoscaling": {"enabled": True}}), "StatefulSet")
    assert first["spec"]["replicas"] == 3
    Api.running = {**first, "metadata": {**first["metadata"], "namespace": "ai", **INSTALLED}, "spec": {**first["spec"], "replicas": 7}}
    assert one(api({"autoscaling": {"enabled": True}}), "StatefulSet")["spec"]["replicas"] == 7
    assert one(api({}), "StatefulSet")["spec"]["replicas"] == 3
