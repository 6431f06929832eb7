"""The bucket fails, or someone who can write to it deletes objects and brings back old ones."""

import base64
import json
import re

import pytest
from support.diskless import ENCRYPTION_KEY, await_one_cluster, await_ready, kill, requests_to, terminate
from support.node import until
from support.s3 import error

OTHER_KEY = base64.b64encode(b"n" * 32).decode()


def policy_parts(deployment):
    return [name for name in deployment.objects.names("parts/") if "/policy-" in name]


def await_repairs(task, count):
    until(lambda: task.log().count("bucket_repaired") >= count, task.log, 60)


def test_a_failing_bucket_costs_a_running_cluster_no_request_and_no_write(deployment):
    tasks = deployment.start_ready(2)
    key = deployment.set_up(tasks[0])
    leaked = [tasks[0].ctl("keys", "create", "--name", f"leaked{n}", "--wait", "all")["value"] for n in range(2)]

    deployment.front.fault = lambda _: error(503, "SlowDown")
    with requests_to(tasks, key) as responses:
        warned = tasks[0].run("keys", "revoke", "leaked0")
        assert warned.returncode == 0 and "warning: the change is not in the bucket yet" in warned.stderr
        strict = tasks[1].run("keys", "revoke", "leaked1", "--strict")
        assert strict.returncode == 8 and "not in the bucket yet" in strict.stderr
        late = tasks[0].ctl("keys", "create", "--name", "late", "--wait", "all")["value"]

        (empty,) = deployment.start()
        empty.await_unready("503 SlowDown")
        for task in tasks:
            until(lambda task=task: task.metric("aurora_bucket_failing") == 1, task.status, 60)
            assert "cannot use the bucket" in task.status()
    assert {status for _, status in responses} == {200}

    # A node with state serves regardless.
    terminate(tasks[1])
    tasks[1].start()
    await_ready(tasks[1])
    assert [tasks[1].chat(one) for one in (late, *leaked)] == [200, 401, 401]

    deployment.front.fault = lambda _: None
    await_one_cluster(*tasks, empty)
    until(lambda: not any(task.metric("aurora_bucket_failing") for task in tasks), tasks[0].status, 60)
    terminate(*tasks, empty)
    (new,) = deployment.start_ready()
    assert [new.chat(one) for one in (late, *leaked)] == [200, 401, 401]


def test_a_stopping_hub_tries_again_until_the_bucket_takes_its_last_changes(deployment):
    (old,) = deployment.start_ready(AURORA_SERVER_DRAIN_GRACE="0s")
    key = deployment.set_up(old)
    failures = iter([error(403, "AccessDenied")] * 6)
    deployment.front.fault = lambda _: next(failures, None)
    assert old.chat(key) == 200
    terminate(old)
    assert deployment.start_ready()[0].spent_requests() == 1


@pytest.mark.parametrize(
    ("variables", "cause"),
    [
        ({"AWS_SECRET_ACCESS_KEY": "wrong"}, "signing method.): check this node's AWS credentials"),
        ({"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}, "this node has no AWS credentials"),
        ({"AWS_ENDPOINT_URL_S3": "http://127.0.0.1:1"}, "127.0.0.1:1 cannot be reached"),
        ({"AURORA_ENCRYPTION_KEY": OTHER_KEY}, "encrypted with another key"),
    ],
)
def test_an_empty_node_that_cannot_read_the_bucket_stays_unready_and_names_the_cause(deployment, variables, cause):
    terminate(*deployment.start_ready())
    stored = deployment.objects.read_all()
    (task,) = deployment.start(**variables)
    task.await_unready(cause)
    assert task.chat("sk_aur_any") == 503
    terminate(task)
    assert deployment.objects.read_all() == stored


@pytest.mark.parametrize("header", ["if-match", "if-none-match"])
def test_a_store_that_ignores_a_condition_is_rejected(deployment, header):
    def drop_condition(request):
        request.headers.pop(header, None)

    deployment.front.fault = drop_condition
    (task,) = deployment.start()
    task.await_unready(f"ignores {header.title()} on a PUT")
    assert "head" not in deployment.objects.names()


def test_a_running_hub_repairs_an_older_head_and_deleted_objects(deployment):
    (hub,) = deployment.start_ready()
    key = deployment.set_up(hub)
    leaked = hub.ctl("keys", "create", "--name", "leaked")["value"]
    hub.revoke_in_bucket("first")
    before_revocation = deployment.objects.call("GET", "head")
    hub.revoke_in_bucket("leaked")
    deployment.await_writes(2)

    deployment.objects.call("PUT", "head", before_revocation)
    await_repairs(hub, 1)
    for name in deployment.objects.names():
        deployment.objects.call("DELETE", name)
    await_repairs(hub, 2)
    until(lambda: policy_parts(deployment), hub.log, 30)
    hub.revoke_in_bucket("leaked")
    terminate(hub)

    (new,) = deployment.start_ready()
    assert (new.chat(key), new.chat(leaked)) == (200, 401)


def test_a_gap_keeps_empty_nodes_unready_until_the_object_returns(deployment):
    (first,) = deployment.start_ready()
    until(lambda: "this node has created an empty one" in first.log(), first.log)
    key = deployment.set_up(first)
    terminate(first)
    terminate(*deployment.start_ready())
    stored = deployment.objects.read_all()

    deployment.objects.call("DELETE", "head")
    (without_head,) = deployment.start()
    without_head.await_unready("the object `head` is missing")
    kill(without_head)
    deployment.objects.call("PUT", "head", stored["head"])

    newest = max(policy_parts(deployment))
    deployment.objects.call("DELETE", newest)
    (task,) = deployment.start()
    assert re.search("revoked keys could return.*AURORA_STORAGE_BUCKET_RESTORE=", task.await_unready(newest))
    deployment.objects.call("PUT", newest, stored[newest])
    await_ready(task)
    assert task.chat(key) == 200


def test_another_cluster_warns_and_displaces_nothing(deployment):
    (owner,) = deployment.start_ready()
    key = deployment.set_up(owner)
    terminate(owner)
    stored = deployment.objects.read_all()

    (other,) = deployment.start_ready(AURORA_STORAGE_BUCKET_URL=deployment.variables["AURORA_STORAGE_BUCKET_URL"] + "x")
    terminate(other)
    other.variables.update(deployment.variables)
    other.start()
    await_ready(other)
    until(lambda: "give each cluster a prefix of its own" in other.status(), other.status, 30)
    assert "only on this node" in other.run("backup", "create", "foreign").stderr
    terminate(other)
    assert deployment.objects.read_all() == stored
    assert deployment.start_ready()[0].chat(key) == 200


def test_the_encryption_key_is_rotated_with_new_nodes_and_the_previous_one_then_admits_nobody(deployment):
    (task,) = deployment.start_ready()
    key = deployment.set_up(task)
    for current, previous in ((ENCRYPTION_KEY, OTHER_KEY), (OTHER_KEY, ENCRYPTION_KEY), (OTHER_KEY, "")):
        if not previous:
            results = task.ctl("providers", "reencrypt", "--wait", "all")["providers"]
            assert "resealed" in json.dumps(results)
        (new,) = deployment.start(AURORA_ENCRYPTION_KEY=current, AURORA_ENCRYPTION_KEY_PREVIOUS=previous)
        await_one_cluster(task, new)
        terminate(task)
        task = new
        until(lambda task=task: task.metric("aurora_bucket_writer"), task.log, 30)
        assert task.chat(key) == 200

    (with_previous_key,) = deployment.start()
    with_previous_key.await_unready("encrypted with another key")
    assert not (with_previous_key.state / "cluster/node.pem").exists()
    terminate(task)
    (restored,) = deployment.start_ready(AURORA_ENCRYPTION_KEY=OTHER_KEY)
    assert restored.spent_requests() == 3 and restored.chat(key) == 200
