"""Amazon's identities and errors, as moto implements them, and the three variables on machines of their own."""

import json
import sys
from collections.abc import Iterator

import pytest
from support.diskless import deployment_on, terminate
from support.machines import await_healthy, site
from support.node import until
from support.s3 import BUCKET, RELAY, Response, Server, moto
from support.suites import running

# The role `aurora` has the permissions that the guide lists, and `reader` cannot write.
ACCOUNT = f"""
import boto3, json
iam, sts = boto3.client("iam"), boto3.client("sts")
boto3.client("s3").create_bucket(Bucket="{BUCKET}")
def policy(*statements):
    return json.dumps(dict(Version="2012-10-17", Statement=[dict(Effect="Allow", **one) for one in statements]))
keys = dict()
for name, actions in (("aurora", ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"]), ("reader", ["s3:GetObject"])):
    trust = policy(dict(Principal=dict(Service="ecs-tasks.amazonaws.com"), Action="sts:AssumeRole"))
    arn = iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust)["Role"]["Arn"]
    allowed = policy(dict(Action=actions, Resource="arn:aws:s3:::{BUCKET}/*"),
                     dict(Action="s3:ListBucket", Resource="arn:aws:s3:::{BUCKET}"))
    iam.put_role_policy(RoleName=name, PolicyName="bucket", PolicyDocument=allowed)
    keys[name] = dict(sts.assume_role(RoleArn=arn, RoleSessionName="task")["Credentials"], RoleArn=arn)
print(json.dumps(keys, default=lambda time: time.isoformat()))
"""
NO_KEYS = {"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}


@pytest.fixture(scope="module")
def amazon() -> Iterator[tuple[Server, dict]]:
    with moto(ACCOUNT) as (server, keys):
        yield server, json.loads(keys)


def use_task_role(deployment, keys):
    def serve_keys(request):
        if request.target == "/credentials":
            return Response(body=json.dumps({**keys, "Token": keys["SessionToken"]}).encode())

    deployment.front.fault = serve_keys
    deployment.variables.update(NO_KEYS, AWS_CONTAINER_CREDENTIALS_FULL_URI=f"{deployment.front.url}/credentials")


def test_a_task_role_with_the_least_permissions_is_enough(amazon):
    server, keys = amazon
    with deployment_on(server) as deployment:
        use_task_role(deployment, keys["aurora"])
        old = deployment.start_ready(2)
        key = deployment.set_up(old[0])
        assert old[0].ctl("backup", "create", "one")["bucket_url"]
        old[0].ctl("backup", "delete", "one")
        terminate(*old)
        (new,) = deployment.start_ready()
        assert new.chat(key) == 200
        assert not any(keys["aurora"][name] in task.log() for name in keys["aurora"] for task in deployment.tasks)


def test_a_web_identity_is_exchanged_for_keys(amazon, tmp_path):
    server, keys = amazon

    # Once moto verifies signatures, it wants one for this action too, unlike Amazon.
    def exchange(request):
        if request.method == "POST":
            assert b"Action=AssumeRoleWithWebIdentity" in request.body and b"WebIdentityToken=a.b.c" in request.body
            fields = "".join(f"<{name}>{value}</{name}>" for name, value in keys["aurora"].items())
            return Response(body=f"<Credentials>{fields}</Credentials>".encode())

    with deployment_on(server) as deployment:
        deployment.front.fault = exchange
        (tmp_path / "token").write_text("a.b.c\n")
        identity = {"AWS_ROLE_ARN": keys["aurora"]["RoleArn"], "AWS_WEB_IDENTITY_TOKEN_FILE": str(tmp_path / "token")}
        (task,) = deployment.start_ready(**NO_KEYS, **identity, AWS_ENDPOINT_URL_STS=deployment.front.url)
        task.revoke_in_bucket("first")


@pytest.mark.parametrize(
    ("role", "variables", "cause"),
    [
        ("reader", {}, "): allow s3:GetObject, s3:PutObject"),
        ("aurora", {"AWS_ACCESS_KEY_ID": "AKIAUNKNOWN", "AWS_SECRET_ACCESS_KEY": "x"}, "403 InvalidAccessKeyId"),
    ],
)
def test_readyz_names_amazons_error(amazon, role, variables, cause):
    server, keys = amazon
    with deployment_on(server) as deployment:
        use_task_role(deployment, keys[role])
        deployment.start(**variables)[0].await_unready(cause)


def test_aurora_run_needs_only_the_variables_and_names_a_closed_port(deployment, store):
    with site(2) as (m1, m2):
        relays = [running(*m.space.enter, sys.executable, "-c", RELAY, "127.0.0.1:9000", store.path) for m in (m1, m2)]
        for machine in (m1, m2):
            machine.variables.update(deployment.variables, AWS_ENDPOINT_URL_S3="http://127.0.0.1:9000")
        with relays[0], relays[1]:
            m1.start()
            key = m1.store_provider()
            rules = "table inet wall { chain input { type filter hook input priority 0; th dport 7946 drop; }; }"
            m1.space.run("nft", "-f", "-", text=rules)

            m2.process = m2.spawn("exec aurora run", m2.log)
            cause = f"still writes to the bucket, but does not respond at {m1.address}:7946"
            until(lambda: cause in m2.run("aurora ready").stdout, m2.log.read_text, 60)
            assert m2.run("aurora ready").returncode != 0

            m1.space.run("nft", "delete", "table", "inet", "wall")
            m2.await_serving(key)
            await_healthy(m1, m2)
            until(lambda: m1.run(f"curl -sf http://{m2.address}:8080/readyz").stdout, "m2 is ready for others", 30)
