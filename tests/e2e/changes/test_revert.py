"""A change with --revert-on-errors undoes itself, unless a client would gain something by that."""

import socket
import time

import pytest
from support.elastic import elastic, kill
from support.mistakes import Company, alias, api_key, apply, changes, dead_webhook, events, provider
from support.node import Node, until
from support.released import admin

from changes.test_undo import call

WATCHED = ("--revert-on-errors", "10m")
WRONG = {"wrong URL": lambda company: provider(company.dead_url), "dead guardrail webhook": dead_webhook}


def revert_after_kill(mistake):
    with elastic() as cluster, Company(cluster.nodes).traffic() as company:
        first, *company.nodes = cluster.nodes
        apply(first, [WRONG[mistake](company)], *WATCHED, "--wait", "all", "--wait-timeout-ms", "20000")
        began = time.monotonic()
        kill(first)
        until(lambda: set(company.statuses[-5:]) & {400, 502}, "requests fail")
        until(lambda: any(events(node, "change_reverted") for node in company.nodes), "it is reverted", 90)
        company.await_working(5)
        took = time.monotonic() - began
        revert, *_ = changes(company.nodes[1])
        assert revert["actor"] == "revert-on-errors"
        assert changes(company.nodes[1], revert["undoes"])[0]["state"] == "undone"
        again = apply(company.nodes[1], [WRONG[mistake](company)], *WATCHED, check=False)
        assert again.returncode == 6 and "was reverted" in again.stderr
        return took


def test_a_wrong_url_reverts_itself_although_its_node_is_killed():
    revert_after_kill("wrong URL")


@pytest.fixture(scope="module")
def company():
    node = Node()
    try:
        node.start()
        with Company([node]).traffic() as own:
            yield own
    finally:
        node.stop()


def await_event(company, kind, documents):
    [node] = company.nodes
    apply(node, documents, *WATCHED)
    change = changes(node)[0]["id"]
    return change, until(lambda: [text for text in events(node, kind) if change in text], kind, 60)[0]


def test_a_dead_guardrail_is_reverted_with_its_workflow_and_the_rules_of_that_change_stay(company):
    [node] = company.nodes
    workflow = "Workflow", "/", {"guardrails": [{"ref": "dlp", "step": 1}]}
    rule = api_key("ads", denied_models=["o1"])
    change, _ = await_event(company, "change_reverted", [dead_webhook(company), workflow, rule])
    company.await_calm()
    assert admin(node, "GET", "auth-keys/ads")["denied_models"] == ["o1"]
    assert changes(node, change)[0]["state"] == "partly_undone"
    node.ctl("undo", change)
    assert admin(node, "GET", "auth-keys/ads")["denied_models"] == []


def test_a_server_that_hangs_is_reverted_although_the_clients_give_up_first(company):
    company.timeout = 2
    with socket.create_server((company.nodes[0].host, 9498), backlog=2000):
        await_event(company, "change_reverted", [provider(company.dead_url.replace("9499", "9498"))])
    company.timeout = 30
    company.await_calm()


@pytest.mark.parametrize("why", ["as it is configured to", "a replaced secret"])
def test_it_only_alerts_if_a_revert_would_loosen_a_rule_or_restore_a_secret(company, why):
    blocks = "Guardrail", "words", {"type": "regex_block", "config": {"patterns": ["hello"]}}
    documents = [blocks, alias("demo/demo", "new")] if "configured" in why else [provider(company.dead_url, "another")]
    change, message = await_event(company, "change_not_reverted", documents)
    assert why in message and changes(company.nodes[0])[0]["id"] == change
    admin(company.nodes[0], "POST", "auth-keys", {"name": "of somebody else"})
    assert change in call(company.nodes[0], "POST", "changes/latest/undo").json()["error"]["message"]
    company.nodes[0].ctl("undo", *([] if "configured" in why else ["--restore-secrets"]))
    company.await_calm()


def test_a_leaked_key_stays_disabled_and_nothing_advises_otherwise(company):
    [node] = company.nodes
    change, message = await_event(company, "change_not_reverted", [api_key("mail", enabled=False)])
    [alarm] = [text for text in events(node, "requests_failing") if change in text]
    assert "undo" not in (message + alarm).lower()
    series = b'entity="AuthKey",status="401",change=""'
    until(lambda: series in node.request(node.controlplane_ops, "GET", "/metrics").body, "the alert has no change")
    plan = admin(node, "POST", f"plan/changes/{change}/undo")
    assert plan["harmful"] and "leaked" in plan["problems"][0]["message"]
    assert node.chat(company.keys["mail"], "chat").status == 401
    node.ctl("undo", change)
    company.await_working(8)
