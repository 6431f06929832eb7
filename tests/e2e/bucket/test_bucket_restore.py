"""Nodes with a bucket form a cluster, and continue it after all of them are lost."""

import base64
import json
import os
import re
import signal
import ssl
import time
from pathlib import Path

import pytest
from support.diskless import (
    PROVIDER_KEY,
    Task,
    await_one_cluster,
    await_ready,
    deployment_on,
    kill,
    requests_to,
    terminate,
)
from support.node import until


def cluster_of(task):
    return task.ctl("status")["cluster"]["cluster_id"], (task.state / "cluster/ca.pem").read_text()


def served(responses):
    return sum(status == 200 for _, status in responses)


def await_one_writer(tasks):
    until(lambda: sum(task.metric("aurora_bucket_writer") for task in tasks) == 1, "one hub writes to the bucket", 60)


@pytest.mark.parametrize("rounds", [1, pytest.param(30, marks=pytest.mark.long)])
def test_three_identical_nodes_that_start_together_form_one_encrypted_cluster(store, rounds):
    for _ in range(rounds):
        with deployment_on(store) as deployment:
            tasks = deployment.start_ready(3)
            assert len({cluster_of(task) for task in tasks}) == 1
            key = deployment.set_up(tasks[0])
            assert [task.chat(key) for task in tasks] == [200] * 3
            assert sorted(one["name"] for one in tasks[1].ctl("keys", "list")["auth_keys"]) == ["app", "first"]

            assert tasks[2].ctl("keyring", "list")["keys"]
            assert "BEGIN CERTIFICATE" in ssl.get_server_certificate((tasks[2].host, 7947))
            until(lambda tasks=tasks: '"healthy"' in tasks[2].status(), tasks[2].status, 30)
            await_one_writer(tasks)


def test_after_all_nodes_are_killed_under_load_new_ones_continue_the_cluster(deployment):
    old = deployment.start_ready(3)
    key = deployment.set_up(old[0])
    leaked = old[1].ctl("keys", "create", "--name", "leaked", "--wait", "all")["value"]
    cluster = cluster_of(old[0])
    with requests_to(old, key) as before:
        until(lambda: len(before) > 300, "there is spending", 60)
        older = len(before)
        until(lambda: all(task.spent_requests() >= older for task in old), "each hub has that spending", 60)
        deployment.await_writes(3)  # One of them is a renewal. The simulator checks how far the bucket may lag.
        old[2].revoke_in_bucket("leaked")
        killed_at = time.monotonic()
        kill(*old)
    assert served(before) == len(before)

    new = deployment.start(3)
    with requests_to(new, key) as valid, requests_to(new, leaked) as revoked:
        until(lambda: any(task.is_ready() for task in new), lambda: [task.log() for task in new], 90)
        print(f"the first node was ready after {time.monotonic() - killed_at:.1f} s")
        await_one_cluster(*new)
    assert {status for _, status in valid} == {200, 503}
    assert {status for _, status in revoked} == {401, 503}
    assert {cluster_of(task) for task in new} == {cluster}

    until(lambda: new[0].spent_requests() >= older + served(valid), new[0].spent_requests)
    kept = new[0].spent_requests() - served(valid)
    print(f"{len(before) - kept} of {len(before)} requests were not counted")
    assert kept <= len(before) + len(old)  # Each node may have counted a request whose response was cut.


def test_after_sigterm_nothing_is_lost_and_the_bucket_shows_nothing(deployment):
    old = deployment.start_ready(3)
    key = deployment.set_up(old[0])
    with requests_to(old, key) as responses:
        until(lambda: len(responses) > 100, "there is spending", 30)
    late = old[2].ctl("keys", "create", "--name", "late")["value"]
    terminate(*old)

    stored = b"".join(deployment.objects.read_all().values())
    for text in (PROVIDER_KEY, "search-team", "BEGIN", old[0].host):
        assert text.encode() not in stored

    (new,) = deployment.start_ready()
    assert new.spent_requests() == served(responses) == len(responses)
    until(lambda: new.ctl("usage", "summary")["total"]["requests"] == len(responses), "usage is back", 30)
    until(lambda: "late" in [entry["detail"] for entry in new.ctl("audit", "list")["entries"]], "the audit log is back")
    assert new.chat(key) == new.chat(late) == 200
    until(lambda: '"healthy"' in new.status(), new.status, 30)


def test_a_budget_that_never_resets_outlasts_the_nodes(deployment):
    (old,) = deployment.start_ready()
    key = deployment.set_up(old)
    price = {"kind": "Pricing", "name": "demo", "spec": {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": 1}}
    old.ctl("apply", "-f", "-", text=json.dumps(price))
    old.ctl("budgets", "set", "/search-team", "--period", "total", "--usd", "3", "--wait", "all")
    assert [old.chat(key) for _ in range(2)] == [200, 200]
    terminate(old)
    (new,) = deployment.start_ready()
    assert [new.chat(key) for _ in range(2)] == [200, 429]


def test_a_deployment_replaces_the_nodes_one_by_one(deployment):
    tasks = deployment.start_ready(2)
    key = deployment.set_up(tasks[0])
    total = 0
    for _ in range(2):
        tasks += deployment.start()
        await_one_cluster(*tasks)
        with requests_to(tasks[1:], key) as responses:
            terminate(tasks.pop(0))
        assert served(responses) == len(responses)
        total += len(responses)
    until(lambda: tasks[0].spent_requests() == total, lambda: (tasks[0].spent_requests(), total), 30)
    await_one_writer(tasks)


def test_a_hub_restores_the_cluster_for_empty_leaves_that_were_waiting(deployment):
    (old,) = deployment.start_ready()
    assert old.chat(deployment.set_up(old)) == 200
    terminate(old)

    leaves = deployment.start(2, CLUSTER_HUB="never")
    for leaf in leaves:
        leaf.await_unready("only a node that can be a hub restores")
    (hub,) = deployment.start()
    await_one_cluster(hub, *leaves)
    assert hub.spent_requests() == 1


@pytest.mark.parametrize("course", ["stop at once", "stop after promotion", "hubs go silent", "hubs count nothing"])
def test_leaves_whose_hubs_were_lost_lose_no_spending(deployment, course):
    deployment.variables["AURORA_SERVER_DRAIN_GRACE"] = "0s"
    hubs = deployment.start_ready(3)
    key = deployment.set_up(hubs[0])
    leaves = deployment.start(2)
    await_one_cluster(*hubs, *leaves)
    assert [node["role"] for node in hubs[0].ctl("nodes", "list")["nodes"]].count("leaf") == 2
    assert [leaf.chat(key) for leaf in leaves] == [200, 200]
    until(lambda: [leaf.spent_requests() for leaf in leaves] == [2, 2], "the leaves have the totals")
    deployment.await_writes(3)

    children = [child for hub in hubs for child in hub.children()]
    if course == "hubs go silent":
        for child in children:
            os.kill(child, signal.SIGSTOP)
    elif course == "hubs count nothing":  # Their control planes still respond, as those of stopping hubs do.
        for child in children:
            if b"dataplane" in Path(f"/proc/{child}/cmdline").read_bytes():
                os.kill(child, signal.SIGSTOP)
    else:
        kill(*hubs)
    assert {leaf.chat(key) for leaf in leaves * 10} == {200}
    if course == "stop after promotion":
        await_one_writer(leaves)
    terminate(*leaves)
    kill(*hubs)

    (new,) = deployment.start_ready()
    assert new.spent_requests() == 22
    until(lambda: new.ctl("usage", "summary")["total"]["requests"] == 22, lambda: new.ctl("usage", "summary"), 30)


@pytest.mark.parametrize("end", [terminate, kill])
def test_a_task_of_another_cluster_may_get_the_address_of_one_that_has_ended(deployment, end):
    stays, ends = deployment.start_ready(2)
    end(ends)

    other_prefix = {"AURORA_STORAGE_BUCKET_URL": deployment.variables["AURORA_STORAGE_BUCKET_URL"] + "x"}
    other = Task(deployment.variables | other_prefix, host=ends.host)
    deployment.tasks.append(other)
    await_ready(other)
    deployment.await_writes(4)
    assert other.is_ready() and other.run("status").returncode == 0, other.status()
    assert "two clusters" not in stays.status() + other.status()


def test_in_active_passive_a_restore_needs_the_operators_word(deployment):
    deployment.variables["CLUSTER_FAILOVER_MODE"] = "active_passive"
    (old,) = deployment.start_ready()
    key = deployment.set_up(old)
    terminate(old)

    (waiting,) = deployment.start()
    code = re.search(r"AURORA_STORAGE_BUCKET_RESTORE=(\w+)", waiting.await_unready("Once all former nodes"))[1]
    kill(waiting)
    (confirmed,) = deployment.start(AURORA_STORAGE_BUCKET_RESTORE=code)
    await_ready(confirmed)
    assert confirmed.chat(key) == 200

    # The variable that was left in place does not confirm the next restore.
    terminate(confirmed)
    deployment.start(AURORA_STORAGE_BUCKET_RESTORE=code)[0].await_unready("Once all former nodes")


def test_a_node_with_policy_gets_a_bucket_and_then_needs_no_disk(deployment):
    (first,) = deployment.start(AURORA_STORAGE_BUCKET_URL="")
    await_ready(first)
    key = deployment.set_up(first)
    assert first.chat(key) == 200
    terminate(first)

    first.variables.update(deployment.variables)
    first.start()
    (second,) = until(lambda: "head" in deployment.objects.names() and deployment.start(), first.log, 30)
    await_one_cluster(first, second)
    terminate(first, second)
    (third,) = deployment.start_ready()
    assert third.spent_requests() == 1 and third.chat(key) == 200


def used_node(deployment):
    """A stopped gateway that has served without a bucket, and its key. It has the bucket's variables from now on."""
    (used,) = deployment.start(AURORA_STORAGE_BUCKET_URL="")
    await_ready(used)
    key = deployment.set_up(used)
    terminate(used)
    used.variables.update(deployment.variables)
    return used, key


def test_a_gateway_does_not_move_into_a_bucket_with_a_new_encryption_key(deployment):
    used, key = used_node(deployment)
    used.variables["AURORA_ENCRYPTION_KEY"] = base64.b64encode(b"n" * 32).decode()
    used.start()
    assert used.process.wait(60) == 2
    assert "cannot decrypt the secrets of Provider stored" in used.log() and "with its present key" in used.log()
    assert not deployment.objects.names()

    used.variables.update(deployment.variables)
    used.start()
    await_ready(used)
    assert used.chat(key) == 200


def test_a_cluster_that_empty_nodes_have_just_created_yields_to_the_running_gateway(deployment, tmp_path):
    used, key = used_node(deployment)
    (tmp_path / "aurora.yaml").write_text("policy:\n  teams:\n    support: {budget_usd: 200}\n")
    early = deployment.start_ready(2, "--config", str(tmp_path / "aurora.yaml"))
    used.start()

    await_one_cluster(used, *early)
    assert {cluster_of(task) for task in early} == {cluster_of(used)}
    assert [task.chat(key) for task in early] == [200, 200]
    terminate(used, *early)
    assert deployment.start_ready()[0].chat(key) == 200


def test_the_warning_s_remedy_saves_a_gateway_whose_bucket_a_cluster_in_use_has_taken(deployment):
    used, key = used_node(deployment)
    (early,) = deployment.start_ready()
    early.ctl("keys", "create", "--name", "of-early")
    deployment.await_writes(2)
    used.start()
    until(lambda: "delete their state and the prefix's objects" in used.status(), used.status, 30)

    terminate(early)
    for name in deployment.objects.names():
        deployment.objects.call("DELETE", name)
    await_one_writer([used])
    until(lambda: "cannot use the bucket" not in used.status(), used.status, 60)
    (second,) = deployment.start()
    await_one_cluster(used, second)
    terminate(used, second)
    assert deployment.start_ready()[0].chat(key) == 200


def test_a_member_does_not_create_the_head_with_a_new_encryption_key(deployment):
    (member,) = deployment.start(1, "--cluster", AURORA_STORAGE_BUCKET_URL="")
    await_ready(member)
    key = deployment.set_up(member)
    terminate(member)

    member.variables.update(deployment.variables, AURORA_ENCRYPTION_KEY=base64.b64encode(b"n" * 32).decode())
    member.start()
    until(lambda: "with its present key" in member.status(), member.status, 30)
    terminate(member)
    assert not deployment.objects.names()

    member.variables.update(deployment.variables)
    member.start()
    until(lambda: member.metric("aurora_bucket_writer"), member.status, 60)
    terminate(member)
    assert deployment.start_ready()[0].chat(key) == 200


def test_join_on_an_empty_disk_creates_no_cluster_and_names_the_remedy(deployment):
    (invited,) = deployment.start(1, "--join")
    assert invited.process.wait(60) == 2
    assert "omit --join" in invited.log()
    assert not deployment.objects.names()
