"""deploy/ecs/aurora.yaml and docs/guides/ecs.md, without AWS: the template is valid, and its values fit Aurora's."""

from __future__ import annotations

import base64
import re
import subprocess
import sys
from pathlib import Path

import pytest
from cfnlint.decode import cfn_yaml
from chart import BIN, ROOT

FILE = Path(ROOT, "deploy/ecs/aurora.yaml")
PAGE = Path(ROOT, "docs/guides/ecs.md").read_text()
TEMPLATE = cfn_yaml.load(str(FILE))
RESOURCES = {name: resource["Properties"] for name, resource in TEMPLATE["Resources"].items()}
(CONTAINER,) = RESOURCES["Task"]["ContainerDefinitions"]
ENVIRONMENT = {entry["Name"]: entry["Value"] for entry in CONTAINER["Environment"]}


def lint(path: Path) -> subprocess.CompletedProcess[str]:
    """Uses the schemas in the package, and so needs neither a network nor credentials."""
    command = [str(Path(sys.executable).with_name("cfn-lint")), "--include-checks", "I", "--template", str(path)]
    return subprocess.run(command, env={}, capture_output=True, text=True, timeout=300)


def test_cfn_lint_accepts_the_template() -> None:
    done = lint(FILE)
    assert (done.returncode, done.stdout) == (0, ""), done.stdout + done.stderr


def test_cfn_lint_rejects_an_unknown_property_and_a_size_that_fargate_lacks(tmp_path: Path) -> None:
    text = FILE.read_text().replace("StopTimeout:", "StopTime:").replace('Memory: "2048"', 'Memory: "512"')
    (tmp_path / "invalid.yaml").write_text(text)
    done = lint(tmp_path / "invalid.yaml")
    assert done.returncode != 0 and "E3002" in done.stdout and "E3047" in done.stdout, done.stdout + done.stderr


def variables(state: Path, parameters: dict[str, str]) -> dict[str, str]:
    """The container's environment, for these values of the template's parameters."""
    known = {name: parameter.get("Default") for name, parameter in TEMPLATE["Parameters"].items()}
    known |= {"AWS::Region": "eu-west-1", **parameters}
    own = {"AURORA_STORAGE_STATE_DIR": str(state)}
    for name, value in ENVIRONMENT.items():
        if isinstance(value, str):
            own.setdefault(name, value)
        elif "Ref" in value:
            own[name] = known[value["Ref"]]
        else:
            own[name] = value["Fn::Sub"][0].replace("${Name}", "aurora-state")

    secrets = [entry["Name"] for entry in CONTAINER["Secrets"] if "Name" in entry]
    return own | dict.fromkeys(secrets, base64.b64encode(b"k" * 32).decode())


@pytest.mark.parametrize("parameters", [{}, {"RestoreCode": "0123abcdef", "TrustedProxies": "10.0.0.0/24,10.0.1.0/24"}])
@pytest.mark.parametrize("process", ["controlplane", "dataplane"])
def test_both_processes_read_the_variables(process: str, parameters: dict[str, str], tmp_path: Path) -> None:
    own = variables(tmp_path, parameters)
    checked, shown = (
        subprocess.run([f"{BIN}/aurora-{process}", flag], env=own, capture_output=True, text=True, timeout=30)
        for flag in ("--check-config", "--print-config")
    )
    assert checked.returncode == 0 and "is ignored" not in checked.stdout + checked.stderr, checked.stderr
    settings = {name for name, value in own.items() if value} - {"AURORA_CTL_ADDR", "AWS_REGION", "AURORA_MASTER_KEY"}
    assert [name for name in settings if f"# environment {name}\n" not in shown.stdout] == []


def attribute(resource: str, group: str, key: str) -> int:
    (value,) = [entry["Value"] for entry in RESOURCES[resource][group] if entry["Key"] == key]
    return int(value)


def default_seconds(setting: str) -> int:
    rows = Path(ROOT, "docs/reference/configuration.md").read_text()
    (default,) = re.findall(rf"^\| `{re.escape(setting)}` \|.*\| `(\d+)s` \|", rows, re.M)
    return int(default)


def test_no_timeout_ends_a_long_call_early() -> None:
    idle = attribute("LoadBalancer", "LoadBalancerAttributes", "idle_timeout.timeout_seconds")
    own_idle = int(ENVIRONMENT["AURORA_SERVER_LIMITS_IDLE_TIMEOUT"].removesuffix("s"))
    assert default_seconds("timeouts.total") < idle < own_idle and idle <= 4000

    delay = attribute("Targets", "TargetGroupAttributes", "deregistration_delay.timeout_seconds")
    assert default_seconds("timeouts.first_byte") < delay <= 3600
    assert ENVIRONMENT["AURORA_SERVER_STOP_TIMEOUT"] == f"{CONTAINER['StopTimeout']}s" == "120s"
    assert f"| {idle} s at the load balancer, {own_idle} s in Aurora |" in PAGE and f"| {delay} s |" in PAGE


def test_the_task_role_has_only_its_prefix_and_ecs_exec() -> None:
    assert "ManagedPolicyArns" not in RESOURCES["TaskRole"]
    (policy,) = RESOURCES["TaskRole"]["Policies"]
    objects, listing, exec_channels = policy["PolicyDocument"]["Statement"]
    url, name = ENVIRONMENT["AURORA_STORAGE_BUCKET_URL"]["Fn::Sub"]
    arn = "arn:${AWS::Partition}:s3:::"

    assert objects["Action"] == ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"]
    assert objects["Resource"]["Fn::Sub"] == [url.replace("s3://", arn) + "/*", name]
    assert (listing["Action"], listing["Resource"]["Fn::Sub"]) == (["s3:ListBucket"], [arn + "${Name}", name])
    assert "Condition" not in listing, "a missing object must return 404"
    assert all(re.fullmatch(r"ssmmessages:\w+Channel", action) for action in exec_channels["Action"])


def test_the_role_calls_bedrock_only_on_request() -> None:
    condition = TEMPLATE["Conditions"][TEMPLATE["Resources"]["BedrockAccess"]["Condition"]]
    assert condition == {"Fn::Equals": [{"Ref": "Bedrock"}, "allow"]}
    assert TEMPLATE["Parameters"]["Bedrock"]["Default"] == "deny"
    (statement,) = RESOURCES["BedrockAccess"]["PolicyDocument"]["Statement"]
    assert all(action.startswith("bedrock:InvokeModel") for action in statement["Action"])


def test_the_container_sees_the_memory_of_its_task() -> None:
    assert CONTAINER["Memory"] == int(RESOURCES["Task"]["Memory"])


def test_the_bucket_is_private_needs_tls_and_outlasts_the_stack() -> None:
    for name in ("Bucket", "BucketPolicy"):
        resource = TEMPLATE["Resources"][name]
        assert resource["DeletionPolicy"] == resource["UpdateReplacePolicy"] == "Retain"
    assert list(RESOURCES["Bucket"]["PublicAccessBlockConfiguration"].values()) == [True] * 4
    (statement,) = RESOURCES["BucketPolicy"]["PolicyDocument"]["Statement"]
    assert (statement["Effect"], statement["Condition"]) == ("Deny", {"Bool": {"aws:SecureTransport": "false"}})
    (rule,) = RESOURCES["Bucket"]["LifecycleConfiguration"]["Rules"]
    assert rule["NoncurrentVersionExpiration"] == {"NoncurrentDays": 1}
    assert not {"ExpirationInDays", "ExpirationDate"} & rule.keys(), "current objects never expire"


@pytest.mark.parametrize(("direction", "peer"), [("Ingress", "Source"), ("Egress", "Destination")])
def test_tasks_reach_each_other_on_the_ports_of_the_cluster_only(direction: str, peer: str) -> None:
    group, opened = {"Ref": "TaskGroup"}, set()
    for name, resource in TEMPLATE["Resources"].items():
        rule = resource["Properties"]
        if resource["Type"] == f"AWS::EC2::SecurityGroup{direction}" and rule["GroupId"] == group:
            assert rule[f"{peer}SecurityGroupId"] == group and name in TEMPLATE["Resources"]["Service"]["DependsOn"]
            opened |= {(rule["IpProtocol"], port) for port in range(rule["FromPort"], rule["ToPort"] + 1)}
    assert opened == {("udp", 7946), ("tcp", 7946), ("tcp", 7947), ("tcp", 7950)}


def test_the_commands_of_the_page_give_the_template_its_parameters(tmp_path: Path) -> None:
    substitute = f'aws() {{ printf "%s\\n" "$@" >> {tmp_path}/words; echo result; }}\n'
    script = substitute + "".join(re.findall(r"^```bash\n(.*?)^```", PAGE, re.S | re.M))
    subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=ROOT, check=True, timeout=30)
    words = (tmp_path / "words").read_text().splitlines()

    def after(flag: str) -> str:
        return words[words.index(flag) + 1]

    assert Path(ROOT, after("--template-file")) == FILE and after("--cluster") == after("--stack-name")
    assert len(base64.b64decode(after("--secret-string"))) == 32
    required = {name for name, parameter in TEMPLATE["Parameters"].items() if "Default" not in parameter}
    assert {match[1] for word in words if (match := re.match(r"([A-Z][a-z]\w{1,20})=.", word))} == required
    assert [name for name in TEMPLATE["Parameters"].keys() - required if f"`{name}`" not in PAGE] == []
