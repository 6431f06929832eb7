"""A budget agrees with the usage report, and its alerts say whose it is."""

import csv
import json
import re
import signal
import subprocess
from contextlib import closing

import pytest
from support.billed_cluster import admin, new_key
from support.budgets import USD, RandomRun, billed, delete_budget, put_budget, reprice, set_price, spent
from support.elastic import PLANES, admitted, elastic, eventually, freeze, kill, shut_down
from support.node import BIN, until
from support.outage import start_planes
from support.stored import stored_number

from limits.test_leaf_shares import await_totals


@pytest.fixture(scope="module")
def cluster():
    with elastic() as made:
        yield made


def spend(nodes, path, requests, usd=1, **more):
    """Returns a new key, once the report has its requests."""
    set_price(nodes[0], usd)
    key = new_key(nodes[0], path, **more)
    assert admitted(nodes, key, requests) == requests
    eventually(lambda: billed(nodes[0], f"path:{path}@month")[1], requests)
    return key


def await_spent(nodes, name, usd):
    eventually(lambda: [spent(node).get(name) for node in nodes], [round(usd * USD)] * len(nodes), 90)


def warning_of(node, name, usd):
    """On a busy machine a write may return before the usage is added, and says so."""

    def final():
        put_budget(node, name, usd + 1)
        warnings = put_budget(node, name, usd)
        return all("provisional" not in warning for warning in warnings) and warnings

    return until(final, "a warning", 60)[-1]


def set_workflow(node, path, **features):
    document = {"kind": "Workflow", "name": f"demo/demo#{path}", "spec": {"features": features}}
    with open(f"{node.dir}/workflow.json", "w") as file:
        json.dump(document, file)
    node.ctl("apply", "-f", file.name)


def test_a_new_budget_starts_with_the_usage_of_its_period(cluster):
    nodes, name = cluster.nodes, "path:/new@month"
    key = spend(nodes, "/new/sub", 5)
    assert warning_of(nodes[1], name, 3).startswith("the budget is already spent (5 of 3 USD); requests are rejected")
    await_spent(nodes, name, 3)
    assert admitted(nodes, key, 3) == 0

    delete_budget(nodes[0], name)
    assert admitted(nodes, key, 2) == 2
    for again in (name, "path:/new@week"):
        put_budget(nodes[2], again, 10)
        await_spent(nodes, again, 7)
    own = nodes[0].request(nodes[0].proxy, "GET", "/v1/key", headers={"authorization": f"Bearer {key}"}).json()
    assert [budget["remaining_usd"] for budget in own["budgets"]] == [3, 3]


def test_repricing_corrects_a_budget_in_both_directions(cluster):
    nodes, name = cluster.nodes, "path:/priced@month"
    put_budget(nodes[0], name, 30)
    key = spend(nodes, "/priced", 3, usd=10)
    await_spent(nodes, name, 30)
    set_price(nodes[0], 0.01)
    assert admitted(nodes, key, 3) == 0
    assert reprice(nodes[0])["not_repriced_nano_usd"] == 0
    await_spent(nodes, name, 0.03)
    assert admitted(nodes, key, 3) == 3
    eventually(lambda: billed(nodes[0], name)[0], 60_000)
    set_price(nodes[0], 2)
    reprice(nodes[1])
    await_spent(nodes, name, 12)


def test_budgets_equal_the_report_after_random_changes(cluster):
    RandomRun(cluster, seed=1).round(requests=240, changes=12)


def test_a_killed_hub_does_not_count_again_what_a_new_budget_started_with(cluster):
    nodes, name = cluster.nodes, "path:/killed@month"
    key = spend(nodes[2:], "/killed", 3)
    put_budget(nodes[0], name, 100)
    await_spent(nodes, name, 3)
    nodes[2].kill("dataplane")
    nodes[2].spawn("dataplane")
    nodes[2].wait_ready(60)
    until(lambda: admitted(nodes[2:], key, 1), "the hub counts again", 60)
    await_spent(nodes, name, 4)


def test_a_leaf_reprices_and_keeps_the_corrections_when_the_hub_loses_its_disk():
    with elastic(names=["n1"]) as cluster:
        hub, leaf = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never")
        spend([leaf], "/cheaper", 4, usd=2)
        put_budget(leaf, "path:/cheaper@month", 10)
        await_spent([hub], "path:/cheaper@month", 8)
        key = spend([hub], "/spent", 5)
        reprice(hub)
        put_budget(hub, "path:/spent@month", 3)
        await_spent([hub], "path:/cheaper@month", 4)
        await_spent([hub], "path:/spent@month", 3)
        await_totals(leaf)
        kill(hub)
        assert admitted([leaf], key, 2) == 0
        new = cluster.join("n2")
        await_spent([new], "path:/cheaper@month", 4)
        put_budget(new, "path:/spent@month", 4, wait="local")
        assert billed(new, "path:/spent@month")[0] == 0
        assert admitted([new, leaf], key, 4) == 0


def test_a_count_that_reaches_the_hub_after_its_usage_row_counts_once():
    with elastic(names=["n1"]) as cluster:
        hub, leaf, name = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never"), "path:/late@month"
        put_budget(hub, name, 100)
        key = spend([hub], "/late", 1)
        await_totals(leaf)
        leaf.kill("controlplane")
        assert admitted([leaf], key, 2) == 2
        written = b"\naurora_usage_records_written_total 2\n"
        until(lambda: written in leaf.request(leaf.dataplane_ops, "GET", "/metrics").body, "the rows are written", 30)
        leaf.children["dataplane"].send_signal(signal.SIGSTOP)
        leaf.spawn("controlplane")
        eventually(lambda: billed(hub, name)[0], 3 * USD)
        put_budget(hub, name, 200, wait="local")
        put_budget(hub, "path:/late@week", 100, wait="local")
        await_spent([hub], "path:/late@week", 1)  # so a pass has run without the leaf's confirmation
        leaf.children["dataplane"].send_signal(signal.SIGCONT)
        set_price(hub, 10)
        until(lambda: admitted([leaf], key, 1), "the leaf serves", 60)
        await_spent([hub], name, 13)
        await_spent([hub], "path:/late@week", 13)


def test_running_requests_do_not_lower_a_budget_that_was_created_while_a_node_was_absent():
    with elastic(names=["n1"]) as cluster:
        hub, leaf, name = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never"), "path:/a@month"
        set_price(hub, 1, "demo/demo-slow")
        key = spend([hub], "/a", 5, usd=2)
        set_price(hub, 1)
        reprice(hub)
        leaf.kill("controlplane")
        put_budget(hub, name, 10, wait="local")
        await_spent([hub], name, 5)
        streams = [hub.open_stream(key, words=4000) for _ in range(5)]
        leaf.spawn("controlplane")
        leaf.wait_ready()
        until(lambda: leaf.ctl("keys", "list", check=False).returncode == 0, "the leaf has a hub", 30)
        for usd in (8, 9, 10):  # each write waits for a pass
            put_budget(hub, name, usd)
        assert spent(hub)[name] == 10 * USD and b"have reserved the remainder" in hub.chat(key).body
        for connection, _ in streams:
            connection.close()


def test_a_budget_never_gets_the_old_prices_of_an_absent_node():
    with elastic(names=["n1"]) as cluster:
        hub, leaf, name = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never"), "path:/old@month"
        spend([leaf], "/old", 4, usd=2)
        spend([hub], "/old/hub", 1)
        copied = "SELECT TOTAL(requests) FROM block WHERE source = 'leaf'"
        until(lambda: stored_number(hub, "usage_sums.db", copied) >= 4, "the hub has the leaf's sums", 60)
        freeze(hub)
        assert admin(leaf, "POST", "usage/reprice", {"since": "2020-01-01T00:00:00Z"})["changed"] >= 4
        leaf.kill("controlplane")
        for plane in PLANES:
            hub.children[plane].send_signal(signal.SIGCONT)
        put_budget(hub, name, 100, wait="local")
        await_spent([hub], name, 1)
        leaf.spawn("controlplane")
        await_spent([hub], name, 5)


def test_each_person_starts_with_their_own_usage(shared):
    key = spend([shared], "/people", 0, person_from_body=True)
    assert [shared.chat(key, user=user).status for user in ("ann", "ann", "ann", "bob")] == [200] * 4
    eventually(lambda: billed(shared, "path:/people@month")[1], 4)
    assert "already spent by /people/ann (3 of 2 USD)" in warning_of(shared, "path:/people/*@month", 2)
    assert [shared.chat(key, user=user).status for user in ("ann", "bob", "bob")] == [429, 200, 429]
    for person in ("ann", "bob"):
        message = until(lambda person=person: events(shared, f"/people/{person}@"), "the event", 30)[0]
        assert message.endswith(f"user path /people/{person}, person {person})")


def test_exempt_requests_are_not_added_and_unlogged_ones_are_not_taken_off(shared):
    set_workflow(shared, "/mixed/exempt", budget=False)
    set_workflow(shared, "/mixed/unlogged", usage=False)
    spend([shared], "/mixed/exempt", 2)
    spend([shared], "/mixed/plain", 1)
    put_budget(shared, "path:/mixed@month", 100)
    put_budget(shared, "path:/mixed/unlogged@month", 4)
    await_spent([shared], "path:/mixed@month", 1)
    key = new_key(shared, "/mixed/unlogged")
    assert [shared.chat(key).status for _ in range(5)] == [200] * 4 + [429]
    set_price(shared, 0.5)
    reprice(shared)
    await_spent([shared], "path:/mixed@month", 4.5)
    assert shared.chat(key).status == 429
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{shared.socket}", "-o", "csv", "usage", "limits"]
    rows = csv.reader(subprocess.check_output(command, text=True).splitlines())
    assert next(row[6:8] for row in rows if row[0] == "/mixed") == ["1.50", "3.00"]


def events(node, words):
    listed = admin(node, "GET", "events?last=1000")["events"]
    return [event["message"] for event in listed if event["type"] == "budget_spent" and words in event["message"]]


def test_a_raised_budget_alerts_again_and_names_its_key(shared):
    set_price(shared, 1)
    key_id, key = shared.create_key("search", "--user-path", "/alerted")
    for alerts, usd in enumerate((2, 4), 1):
        put_budget(shared, f"key:{key_id}@month", usd)
        assert [shared.chat(key).status for _ in range(3)] == [200, 200, 429]
        eventually(lambda: len(events(shared, key_id)), alerts)
    details = r'all of its 4 USD .* \(spent 4 USD, resets \d+-\d+-01T00:00:00Z, key "search", user path /alerted\)$'
    assert re.search(details, events(shared, key_id)[1])


def test_a_budget_stays_exhausted_after_a_kill_and_without_room_for_usage(node):
    key = spend([node], "/full", 2)
    put_budget(node, "path:/full@month", 4)
    eventually(lambda: stored_number(node, "limits.db", "SELECT SUM(units) FROM total"), 2 * USD)
    node.kill("dataplane")
    node.extra_env["AURORA_STORAGE_MIN_FREE_BYTES"] = "1024TiB"
    node.spawn("dataplane")
    node.wait_ready(60)
    assert [node.chat(key).status for _ in range(3)] == [200, 200, 429]
    assert "(4 of 3 USD)" in warning_of(node, "path:/full@month", 3)
    assert billed(node, "path:/full@month")[0] == 2 * USD


def test_a_write_without_the_data_plane_is_provisional_and_is_completed_later(node):
    spend([node], "/late", 2)
    node.kill("dataplane")
    assert "provisional" in put_budget(node, "path:/late@month", 10, wait="local")[0]
    node.spawn("dataplane")
    node.wait_ready(60)
    await_spent([node], "path:/late@month", 2)


def test_the_list_of_limits_is_provisional_and_names_the_nodes_while_they_are_absent(tmp_path):
    def named():
        bodies = [admin(node, "GET", "limits") for node in (hub, leaf)]
        bodies.append(hub.request(hub.rest, "GET", "/admin/api/v1/limits", None, team).json())
        bodies.append(json.loads(hub.ctl("usage", "limits").stdout))
        assert all(body["limits"] for body in bodies)
        texts = [*(str(body.get("warnings")) for body in bodies), hub.ctl("usage", "limits").stderr]
        return {tuple(re.findall(r"provisional: .*? until (\w+)", text)) for text in texts}

    with elastic() as cluster:
        (hub, _, third), leaf = cluster.nodes, cluster.join("leaf", CLUSTER_HUB="never")
        token = json.loads(hub.ctl("tokens", "create", "--name", "t", "--role", "team", "--user-path", "/team").stdout)
        team = {"authorization": f"Bearer {token['value']}"}
        put_budget(hub, "path:/team@month", 3)
        eventually(named, {()})
        kill(third)
        eventually(named, {("n3",)})
        (tmp_path / "token").write_text(token["value"])
        (tmp_path / "token").chmod(0o600)
        command = [f"{BIN}/aurora-ctl", "--addr", f"{hub.host}:7948", "--token-file", tmp_path / "token", "-o", "json"]
        assert "until n3" in json.loads(subprocess.check_output([*command, "usage", "limits"]))["warnings"][0]
        start_planes(third)
        third.wait_ready(60)
        eventually(named, {()})
        leaf.kill("dataplane")
        eventually(named, {("leaf",)})


def end_hubs_during_a_request(cluster, leaf, end):
    """Returns the hub that stays, and the request's estimate and cost in path:/team@month."""
    name = "path:/team@month"
    eventually(lambda: len(cluster.hubs_of(leaf)), 2)
    hubs = [node for node in cluster.nodes if node.extra_env["CLUSTER_NODE_ID"] in cluster.hubs_of(leaf)]
    (stays,) = (node for node in cluster.nodes if node not in hubs)
    price = {"selector": "demo/demo-slow", "input_per_mtok": 15, "output_per_mtok": 75}
    admin(stays, "POST", "model-pricing?wait=all", {**price, "effective_from": "2020-01-01T00:00:00Z"})
    put_budget(stays, name, 100)
    connection, response = leaf.open_stream(new_key(stays, "/team"), words=100)
    with closing(connection):
        estimate = until(lambda: spent(stays)[name], "the estimate is counted")
        end(*hubs)
        assert b"[DONE]" in response.read()
    eventually(lambda: billed(stays, name)[1], 1)
    cost = billed(stays, name)[0]
    assert cost < estimate
    return stays, estimate, cost


def kill_all(*nodes):
    for node in nodes:
        kill(node)


@pytest.mark.parametrize("end", [shut_down, kill_all])
def test_a_running_request_of_a_leaf_is_settled_although_its_hubs_end(end):
    with elastic() as cluster:
        stays, _, cost = end_hubs_during_a_request(cluster, cluster.join("leaf", CLUSTER_HUB="never"), end)
        eventually(lambda: spent(stays)["path:/team@month"], cost, 90)


def test_a_hub_waits_for_the_requests_of_leaves_no_longer_than_the_drain_timeout():
    with elastic(names=["n1"], AURORA_SERVER_DRAIN_TIMEOUT="1s") as cluster:
        hub, leaf = cluster.nodes[0], cluster.join("leaf", CLUSTER_HUB="never")
        set_price(hub, 1, "demo/demo-slow")
        put_budget(hub, "path:/team@month", 100)
        connection, _ = leaf.open_stream(new_key(hub, "/team"), words=2000)
        with closing(connection):
            await_spent([hub], "path:/team@month", 1)
            assert hub.kill("dataplane", signal.SIGTERM) == 0
            assert len(admin(leaf, "GET", "exchanges")["exchanges"]) == 1
