"""With a bucket, the request log and the list of changes outlive their nodes."""

import base64
import json

import pytest
from support.diskless import ENCRYPTION_KEY, MASTER_KEY, await_one_cluster, bearer, kill, terminate
from support.former_nodes import PRICE_USD, await_listed, listed, readings, replace_oldest, serve, set_price, set_up
from support.node import request, until
from support.s3 import error

LOGGING = json.dumps({"kind": "Workflow", "name": "/", "spec": {"features": {"audit": True}}})


def await_totals(task, requests):
    until(lambda: task.ctl("usage", "summary")["total"]["requests"] == requests, "the totals have all requests")


def explain(task, request_id, token=MASTER_KEY):
    return request((task.host, 7949), "POST", "/admin/api/v1/explain", {"request_id": request_id}, bearer(token))


@pytest.mark.parametrize("replacements", [2, pytest.param(10, marks=pytest.mark.long)])
def test_after_replacements_and_a_stop_of_all_nodes_each_reader_gives_what_it_gave(deployment, replacements):
    tasks = deployment.start_ready(2)
    key = set_up(deployment, tasks[0])
    ids = []
    for _ in range(replacements):
        ids += serve(tasks, key)
        await_listed(tasks[0], ids)
        before = readings(tasks[0])
        replace_oldest(deployment, tasks)
        assert readings(tasks[-1]) == before

    assert before["plan"][0] == 10 and before["rehearsal"] == (len(ids), len(ids), None)
    assert before["findings"][1][0]["requests"] == before["sessions"][0]["requests"] == len(ids)
    terminate(*tasks)
    stored = b"".join(deployment.objects.read_all().values())
    assert ids[0].encode() not in stored and b"search-team" not in stored

    (new,) = deployment.start_ready()
    await_totals(new, len(ids))
    assert readings(new) == before
    assert "warning" not in new.run("requests", "list").stderr

    oldest = before["rows"][-1]
    for name in (ids[0], oldest["log_id"]):
        assert new.ctl("requests", "get", name)["served"] == oldest
    assert listed(new, "--search", ids[0]) == [oldest]
    of_node = [row for row in before["rows"] if row["node_id"] == oldest["node_id"]]
    assert listed(new, "--node", oldest["node_id"]) == of_node

    for path, status in (("/other", 404), ("/search-team", 200)):
        token = new.ctl("tokens", "create", "--name", path[1:], "--role", "team", "--user-path", path)["value"]
        assert explain(new, ids[0], token).status == status


def test_a_killed_leaf_loses_at_most_a_minute(deployment):
    (hub,) = deployment.start_ready()
    key = set_up(deployment, hub)
    (leaf,) = deployment.start(CLUSTER_HUB="never", CLUSTER_NODE_ID="leaf")
    until(leaf.is_ready, leaf.log, 60)
    ids = serve([leaf], key)
    await_listed(hub, ids)
    # A node uploads at its start and then once a minute. A failed upload is repeated.
    failures = [error(403, "AccessDenied")]
    deployment.front.fault = lambda one: failures.pop() if "/list/added/" in one.target and failures else None
    until(lambda: not failures and deployment.objects.names("log/"), leaf.log, 150)

    lost = serve([leaf], key, 1)
    await_totals(hub, len(ids) + len(lost))
    kill(hub, leaf)
    (new,) = deployment.start_ready()
    found = {row["request_id"] for row in listed(new)}
    assert set(ids) <= found <= set(ids + lost)


def check_costs(task, ids, usd):
    def costs():
        (budget,) = (one for one in task.ctl("usage", "limits")["limits"] if one["unit"] == "micro_usd")
        total = task.ctl("usage", "summary")["total"]["cost_nano_usd"]
        return {row["cost_nano_usd"] for row in listed(task)}, total, int(budget["max"]) - int(budget["left"])

    each = round(usd * 1e9)
    until(lambda: costs() == ({each}, len(ids) * each, len(ids) * each // 1000), costs, 60)


def test_repricing_reaches_former_nodes_and_totals_and_budgets_follow(deployment):
    tasks = deployment.start_ready(2)
    key = set_up(deployment, tasks[0])
    tasks[0].ctl("budgets", "set", "/search-team", "--period", "total", "--usd", "100", "--wait", "all")
    ids = serve(tasks, key)
    replace_oldest(deployment, tasks)

    check_costs(tasks[0], ids, PRICE_USD)
    for year, usd in ((2021, 3), (2022, 2)):
        set_price(tasks[0], usd, year)
        result = tasks[1].ctl("usage", "reprice", "--since", "1h")
        assert (result["changed"], result["not_repriced_nano_usd"]) == (len(ids), 0)
        for task in tasks:
            assert {row["cost_nano_usd"] for row in listed(task)} == {usd * 10**9}
            check_costs(task, ids, usd)
    assert tasks[0].ctl("usage", "reprice", "--since", "1h")["changed"] == 0

    terminate(*tasks)
    check_costs(deployment.start_ready()[0], ids, 2)


@pytest.mark.parametrize("usd", [3, 0.001])
def test_a_node_that_returns_with_its_disk_follows_the_repricing_of_its_rows(deployment, usd):
    stays, returns = deployment.start_ready(2)
    key = set_up(deployment, stays)
    stays.ctl("budgets", "set", "/search-team", "--period", "total", "--usd", "100", "--wait", "all")
    ids = serve([stays, returns], key)
    terminate(returns)
    set_price(stays, usd, 2021)
    stays.ctl("usage", "reprice", "--since", "1h")
    check_costs(stays, ids, usd)

    returns.start()
    await_one_cluster(stays, returns)
    check_costs(stays, ids, usd)
    set_price(stays, PRICE_USD, 2022)
    assert stays.ctl("usage", "reprice", "--since", "1h")["changed"] == len(ids)
    terminate(returns)
    check_costs(stays, ids, PRICE_USD)


def test_a_node_with_a_fixed_id_finds_the_rows_of_its_lost_disk_and_survives_a_failing_bucket(deployment):
    (old,) = deployment.start_ready(CLUSTER_NODE_ID="fixed")
    key = set_up(deployment, old)
    ids = serve([old], key)
    terminate(old)
    (new,) = deployment.start_ready(CLUSTER_NODE_ID="fixed")
    own = serve([new], key)
    await_listed(new, ids + own)
    await_totals(new, len(ids + own))
    assert readings(new)["rehearsal"] == (len(ids + own), len(ids + own), None)

    deployment.front.fault = lambda one: error(403, "AccessDenied") if "log" in one.target else None
    missed = new.run("requests", "get", ids[0])
    assert missed.returncode == 7 and "no response from the bucket" in missed.stderr
    partial = new.run("requests", "list")
    assert sorted(row["request_id"] for row in json.loads(partial.stdout)["entries"]) == sorted(own)
    assert "the bucket was not read" in partial.stderr
    assert new.run("providers", "set", "stored", "--models", "demo,b", "--plan", "--max-affected", "5").returncode == 7
    assert new.chat(key) == 200

    deployment.front.fault = lambda _: None
    until(lambda: len(listed(new)) == len(ids + own) + 1, lambda: new.run("requests", "list"))


def test_changes_can_be_undone_by_new_nodes_unless_they_have_replaced_a_secret(deployment):
    (old,) = deployment.start_ready()
    deployment.set_up(old)
    old.ctl("providers", "set", "stored", "--api-key-file", "-", text="sk-another-0123456789abcdef")
    old.ctl("aliases", "set", "chat", "--targets", '[{"model": "stored/demo"}]')
    old.ctl("aliases", "delete", "chat", "--yes")
    changes = old.ctl("changes")["changes"]
    terminate(old)

    (new,) = deployment.start_ready()
    until(lambda: [one["id"] for one in new.ctl("changes")["changes"]] == [one["id"] for one in changes], new.log)
    new.ctl("undo", changes[0]["id"], "--yes")
    assert new.run("aliases", "get", "chat").returncode == 0
    rejected = new.run("undo", changes[2]["id"], "--yes", "--restore-secrets")
    assert rejected.returncode != 0 and "which the bucket does not keep" in rejected.stderr + rejected.stdout


def test_prompts_need_an_opt_in_and_rows_survive_a_rotation_of_the_key(deployment):
    (first,) = deployment.start_ready()
    key = set_up(deployment, first)
    first.ctl("apply", "-f", "-", "--wait", "all", text=LOGGING)
    (private,) = serve([first], key, 1)
    until(lambda: explain(first, private).json().get("request_text"), "the prompt is logged")
    terminate(first)
    assert not deployment.objects.names("prompts/")

    deployment.variables["AURORA_STORAGE_BUCKET_PROMPTS_MAX_AGE"] = "7d"
    deployment.variables["AURORA_ENCRYPTION_KEY"] = base64.b64encode(b"n" * 32).decode()
    (second,) = deployment.start_ready(AURORA_ENCRYPTION_KEY_PREVIOUS=ENCRYPTION_KEY)
    second.ctl("providers", "reencrypt", "--wait", "all")
    (kept,) = serve([second], key, 1)
    text = until(lambda: explain(second, kept).json().get("request_text"), "the prompt is logged")
    deployment.await_writes(3)
    terminate(second)

    (third,) = deployment.start_ready()
    assert explain(third, kept).json()["request_text"] == text
    assert explain(third, private).status == 200 and not explain(third, private).json().get("request_text")
    assert "read_prompt" in [entry["action"] for entry in third.ctl("audit", "list")["entries"]]
