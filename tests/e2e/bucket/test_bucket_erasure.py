"""An erasure reaches all nodes, those that return later, and the bucket."""

import json
from contextlib import suppress

import pytest
from support.diskless import ENCRYPTION_KEY, await_one_cluster, kill, terminate
from support.erasure import Sender, decrypted, files_in
from support.former_nodes import PRICE_USD, await_listed, listed, set_price, set_up
from support.node import until
from support.s3 import error

LOGGING = json.dumps({"kind": "Workflow", "name": "/", "spec": {"features": {"audit": True}}})
MODEL = "stored/demo"


def sender(task, name, team, address):
    flags = f"--name {name}-{team} --user-path /{team} --owner {name}@example.com --wait all"
    return Sender(task.ctl("keys", "create", *flags.split())["value"], address, f"what-{name}-has-typed")


def objects_of(deployment):
    """Returns None if a merge has come between the list and the reads, or has not finished."""
    with suppress(AssertionError, LookupError):
        return decrypted(deployment.objects.read_all(), ENCRYPTION_KEY)


def totals(task):
    """Those of the last hour are the month's, but do not change at midnight."""
    report = task.ctl("usage", "summary", "--since", "1h", "--group-by", "person")
    return {group["group"]: (group["requests"], group["cost_nano_usd"]) for group in report["groups"]}


def spent(task):
    (budget,) = (one for one in task.ctl("usage", "limits")["limits"] if one["unit"] == "micro_usd")
    return int(budget["max"]) - int(budget["left"])


def test_after_an_erasure_on_three_nodes_no_file_and_no_object_has_the_prompt_or_the_address(deployment):
    deployment.variables["AURORA_STORAGE_BUCKET_PROMPTS_MAX_AGE"] = "7d"
    (former,) = deployment.start_ready()
    set_up(deployment, former)
    former.ctl("apply", "-f", "-", "--wait", "all", text=LOGGING)
    former.ctl("budgets", "set", "/sales/ann@example.com", "--period", "total", "--usd", "100", "--wait", "all")
    ann = sender(former, "ann", "sales", "127.213.177.191")
    ann_elsewhere = sender(former, "ann", "eng", "127.213.177.192")
    bob = sender(former, "bob", "sales", "127.213.177.193")
    senders = (ann, ann_elsewhere, bob)

    # The bucket has the rows and prompts of a node that is gone, and of one that has stopped.
    ids = [one.send(former.host, MODEL) for one in senders]
    terminate(former)
    first, second, away = tasks = deployment.start_ready(3)
    until(lambda: any("/merged/" in name for name in deployment.objects.names("log/")), first.log, 60)
    ids += [one.send(task.host, MODEL) for task in tasks for one in senders]
    await_listed(first, ids)
    each = round(PRICE_USD * 1e9)
    before = {"ann@example.com": (8, 8 * each), "bob@example.com": (4, 4 * each)}
    until(lambda: totals(first) == before and spent(first) == 4 * each // 1000, lambda: (totals(first), spent(first)))
    away_id = away.ctl("status")["node_id"]
    terminate(away)
    await_listed(second, ids)

    def stored():
        return files_in(*(task.home for task in tasks)) | until(lambda: objects_of(deployment), "no merge is running")

    for place in ("/merged/", "prompts/", *(str(task.state) for task in tasks)):
        assert any(place in name for name in ann.traces(stored())), place
    cached = list(second.state.glob("log_cache/*"))
    assert cached

    erased = first.run("people", "erase", "ann@example.com", "--yes")
    report = json.loads(erased.stdout)
    assert (report["requests"], report["user_paths"]) == (8, ["/eng/ann@example.com", "/sales/ann@example.com"])
    assert (erased.returncode, report["complete"]) == (0, True), erased
    assert away_id in report["remains"][0]["holds"]
    assert all(name.startswith(str(away.state)) for name in ann.traces(stored()))
    assert not any(path.exists() for path in cached)
    assert {row["person"] for row in listed(second)} == {"bob@example.com"}

    later = Sender(ann.key, "127.213.177.194", "what-she-types-later")
    kept = later.send(first.host, MODEL)
    away.start()
    await_one_cluster(*tasks)
    until(lambda: not ann.traces(files_in(away.home)), lambda: (ann.traces(files_in(away.home)), away.log()), 60)
    await_listed(away, [*ids[2::3], kept])
    assert "what-she-types-later" in away.ctl("requests", "get", kept)["request_text"]
    assert bob.prompt in away.ctl("requests", "get", ids[2])["request_text"]

    def check_accounts(usd):
        cost = round(usd * 1e9)
        wanted = {"ann@example.com": (9, 9 * cost), "bob@example.com": (4, 4 * cost)}, 5 * cost // 1000
        until(lambda: (totals(away), spent(away)) == wanted, lambda: (totals(away), spent(away)), 60)

    check_accounts(PRICE_USD)
    set_price(first, 2, 2021)
    first.ctl("usage", "reprice", "--since", "1h")
    check_accounts(2)

    terminate(*tasks)
    at_the_end = stored()
    assert ann.traces(at_the_end) == ann_elsewhere.traces(at_the_end) == []
    assert bob.traces(at_the_end) and later.traces(at_the_end)


@pytest.mark.long
def test_an_erasure_through_a_leaf_outlasts_a_killed_holder_and_a_failing_bucket(deployment):
    deployment.variables["AURORA_STORAGE_BUCKET_PROMPTS_MAX_AGE"] = "7d"
    (holder,) = deployment.start_ready()
    set_up(deployment, holder)
    holder.ctl("apply", "-f", "-", "--wait", "all", text=LOGGING)
    ann = sender(holder, "ann", "sales", "127.213.177.191")
    ids = [ann.send(holder.host, MODEL)]
    terminate(holder)
    holder.start()
    await_one_cluster(holder)
    (hub,) = deployment.start()
    await_one_cluster(holder, hub)
    (leaf,) = deployment.start(CLUSTER_HUB="never", CLUSTER_NODE_ID="leaf")
    until(leaf.is_ready, leaf.log, 60)
    ids += [ann.send(task.host, MODEL) for task in (hub, leaf)]
    await_listed(hub, ids)
    assert ann.traces(files_in(leaf.home)) and ann.traces(until(lambda: objects_of(deployment), "no merge is running"))

    deployment.front.fault = lambda one: error(403, "AccessDenied") if "/log/" in one.target else None
    held_up = leaf.run("people", "erase", "ann@example.com", "--yes")
    assert held_up.returncode == 8 and "the bucket fails" in held_up.stderr, held_up
    assert not ann.traces(files_in(holder.home, hub.home, leaf.home))

    kill(holder)
    deployment.front.fault = lambda _: None
    until(lambda: any(name.endswith("/erased") for name in deployment.objects.names("log/")), hub.log, 90)
    assert not ann.traces(until(lambda: objects_of(deployment), "no merge is running"))
