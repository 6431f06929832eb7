"""A jump in failures is named with its change, on every node. soak_mistakes.py has all mistakes and their times."""

import json
import time

import pytest
from observability.test_webhooks import SECRET, receiver  # noqa: F401
from support.elastic import elastic, new_key
from support.mistakes import RATE, Company, alarms, apply, changes, dead_webhook, events, name_and_undo, provider
from support.node import request, until
from support.released import admin


@pytest.fixture(scope="module")
def company():
    with elastic() as cluster, Company(cluster.nodes).traffic() as own:
        own.cluster = cluster
        yield own


def test_own_errors_and_a_budget_that_runs_out_raise_no_alarm_after_harmless_edits(company):
    node = company.nodes[0]
    _, poor = new_key(node, "poor", "--budget", "0.02")
    apply(node, [provider(company.url, queue_ms=5000)])
    end, seen = len(company.statuses) + 14 * RATE, set()

    def has_failed_for_long():
        seen.add(node.chat(poor, "chat").status)
        seen.add(node.chat(company.keys["ads"], "no-such-model").status)
        seen.add(node.chat("sk_aur_unknown", "chat").status)
        return len(company.statuses) > end

    until(has_failed_for_long, "the traffic goes on", 90)
    assert seen == {200, 401, 404, 429}
    assert [events(one, "requests_failing") for one in company.nodes] == [[], [], []]


@pytest.mark.parametrize("mistake", ["prune with the wrong file", "limit of 1 for a key", "price off by 1000"])
def test_a_mistake_is_named_and_one_command_restores_the_traffic(company, mistake):
    name_and_undo(company, mistake, 60)


def test_a_dead_guardrail_shows_in_status_log_metrics_and_webhooks_also_through_a_leaf(company, receiver):  # noqa: F811
    hub, leaf = company.nodes[0], company.cluster.join("leaf", CLUSTER_HUB="never")
    admin(hub, "PUT", "webhooks/ops?wait=all", {"url": receiver.url, "secret": SECRET})
    company.nodes = [leaf]
    company.await_working()
    began = time.monotonic()
    apply(leaf, [dead_webhook(company)])
    command = f"aurora-ctl undo {changes(leaf)[0]['id']}"
    for node in (*company.cluster.nodes, leaf):
        until(lambda node=node: command in node.ctl("status", check=False).stderr, "the status names it", 60)
    assert "connection refused" in alarms(hub)[0]["message"]
    line, *reminders = [line for line in leaf.log("dataplane").splitlines() if "a guardrail cannot check" in line]
    assert len(reminders) <= (time.monotonic() - began) // 60
    assert "dlp" in line and "connection refused" in line
    series = f'{{entity="Guardrail dlp",status="400",change="{command.split()[-1]}"}}'  # without the actor
    until(lambda: series in request(hub.controlplane_ops, "GET", "/metrics").body.decode(), "the metric has it")
    until(lambda: any(command in json.dumps(one.data) for one in receiver.of("requests_failing")), "it is sent", 60)

    leaf.ctl("undo")
    company.await_calm()
    until(lambda: receiver.of("requests_recovered"), "the recovery is sent", 60)
