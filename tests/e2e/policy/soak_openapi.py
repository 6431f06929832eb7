"""The OpenAPI description and the schema of policy files, against a running node, with schemathesis and a generated
client. Generated requests store arbitrary addresses, so this runs only in a network namespace with loopback alone;
tests/soak.csv has the command."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest
import yaml
from support.cluster import Cluster
from support.node import Node, request
from support.released import write_policy

E2E = Path(__file__).parents[1]
EXAMPLES = os.environ.get("AURORA_E2E_EXAMPLES", "25")
SETTINGS = """
hooks = "hooks.py"
# The HTTP parser does not know QUERY, and responds with 501 as RFC 9110 prescribes.
[phases.coverage]
unexpected-methods = ["GET", "PUT", "POST", "DELETE", "OPTIONS", "PATCH", "TRACE"]
# A value of the right type may still be out of range, or contradict another.
[checks.positive_data_acceptance]
expected-statuses = ["2xx", 400, 404, 409, 412, 422]
# A workflow's name may contain slashes, so with GET, PUT or DELETE this path names the workflow "ID/deactivate".
[[operations]]
include-path = "/admin/api/v1/workflows/{id}/deactivate"
phases.coverage.unexpected-methods = ["OPTIONS", "PATCH", "TRACE"]
"""
# An export is a stream of YAML documents, and schemathesis by itself reads only a single one. It also copies empty ids
# from responses into paths, against their minLength, and its client then shortens the path to that of another route.
HOOKS = """
import schemathesis, yaml
from schemathesis.core.media_types import YAML_MEDIA_TYPES
@schemathesis.deserializer(*YAML_MEDIA_TYPES)
def documents(context, response):
    return list(yaml.safe_load_all(response.content))
@schemathesis.hook
def before_call(context, case, kwargs):
    for name, value in (case.path_parameters or {}).items():
        if value == "":
            case.path_parameters[name] = "unknown"
"""


@pytest.fixture(scope="module")
def tools():
    routes = Path("/proc/net/route").read_text().splitlines()[1:]
    assert not routes, "run this in a network namespace with loopback alone"
    return Path(subprocess.check_output([E2E / "venv", "openapi"], text=True).strip()) / "bin"


def run(tools, *command, cwd):
    env = {**os.environ, "PATH": f"{tools}:{os.environ['PATH']}", "no_proxy": "*"}
    result = subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True, check=False)
    output = result.stdout + result.stderr
    assert result.returncode == 0 and "Traceback" not in output, output
    return output


def base_url(node):
    return f"http://{node.host}:7949"


@pytest.mark.parametrize("clustered", [False, True])
def test_schemathesis_finds_no_mismatch(tools, tmp_path, clustered):
    env = {"AURORA_ADMIN_ALLOW_PRIVATE_NETWORKS": "false"}
    node = Cluster(names=["n1"], **env).nodes[0] if clustered else Node(**env)
    try:
        node.start()
        write_policy(node)
        assert node.chat(node.create_key()[1]).status == 200
        (tmp_path / "schemathesis.toml").write_text(SETTINGS)
        (tmp_path / "hooks.py").write_text(HOOKS)
        url = f"{base_url(node)}/admin/api/v1/openapi.json"
        options = ["--checks", "all", "--max-examples", EXAMPLES, "--continue-on-failure"]
        if not clustered:  # The other operations do not depend on a cluster.
            options += ["--include-path-regex", "cluster|sync|failover|backup|restore|audit|status"]
        header = f"Authorization: Bearer {node.token}"
        print(run(tools, "schemathesis", "run", url, "-H", header, *options, cwd=tmp_path))
        assert not node.dead()
    finally:
        node.stop()


def test_a_generated_client_creates_a_key(tools, tmp_path, node):
    url = f"{base_url(node)}/admin/api/v1/openapi.json"
    output = run(tools, "openapi-python-client", "generate", "--url", url, "--meta", "none", cwd=tmp_path)
    # The generator does not support YAML bodies.
    assert set(re.findall(r"WARNING parsing \w+ /admin/api/v1/(\S+)", output)) == {"apply", "export", "import/litellm"}
    assert output.count("WARNING") == 3
    script = f"""
from aurora_admin_api_client import AuthenticatedClient
from aurora_admin_api_client.api.auth_keys import create_auth_key, list_auth_keys
from aurora_admin_api_client.models import AuthKeyInput
client = AuthenticatedClient("{base_url(node)}", "{node.token}")
key = create_auth_key.sync(client=client, body=AuthKeyInput(name="generated", user_path="/team"))
assert [listed.id for listed in list_auth_keys.sync(client=client).auth_keys] == [key.id]
print(key.value)
"""
    assert node.chat(run(tools, "python", "-c", script, cwd=tmp_path).strip()).status == 200


def test_the_schema_accepts_an_export_and_rejects_mistakes(tools, tmp_path, node):
    write_policy(node)
    exported = request(node.rest, "GET", "/admin/api/v1/export", None, {"authorization": f"Bearer {node.token}"})
    good = list(yaml.load_all(exported.body, yaml.BaseLoader))
    budget = {"kind": "Budget", "name": "path:/team@month", "spec": {"limit_usd": 1}}
    bad = [{**budget, **change} for change in ({"kind": "Lamp"}, {"spec": {"limit": 1}}, {"spec": {"limit_usd": "x"}})]
    schema = request(node.rest, "GET", "/admin/api/v1/policy.schema.json").json()
    (tmp_path / "input.json").write_text(json.dumps([schema, [*good, good, *bad, bad]]))
    script = """
import json, jsonschema_rs
schema, documents = json.load(open("input.json"))
jsonschema_rs.meta.validate(schema)
print(json.dumps([jsonschema_rs.is_valid(schema, document) for document in documents]))
"""
    assert len(good) >= 8
    assert json.loads(run(tools, "python", "-c", script, cwd=tmp_path)) == [True] * (len(good) + 1) + [False] * 4
