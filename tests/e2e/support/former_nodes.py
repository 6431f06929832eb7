"""Requests that can be recognized in the log, and what the commands that read it say about them."""

import json
import uuid

from support.diskless import CHAT, await_one_cluster, bearer, terminate
from support.node import request, until

PRICE_USD = 0.01


def set_price(task, usd, year=2020):
    spec = {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": usd}
    price = {"kind": "Pricing", "name": f"stored/demo@{year}-01-01T00:00:00Z", "spec": spec}
    task.ctl("apply", "-f", "-", "--wait", "all", text=json.dumps(price))


def set_up(deployment, task):
    """Returns a key whose requests have a price and a finding."""
    key = deployment.set_up(task)
    set_price(task, PRICE_USD)
    monitor = {"kind": "Guardrail", "name": "sensitive", "spec": {"type": "sensitive_data", "action": "monitor"}}
    task.ctl("apply", "-f", "-", "--wait", "all", text=json.dumps(monitor))
    return key


def serve(tasks, key, count=4):
    """Returns the ids of the requests."""
    ids = []
    body = {**CHAT, "messages": [{"role": "user", "content": "my card is 4111 1111 1111 1111"}]}
    for task in tasks * count:
        ids.append(str(uuid.uuid4()))
        headers = {**bearer(key), "x-request-id": ids[-1], "x-session-id": "the-session"}
        assert request((task.host, 8080), "POST", "/v1/chat/completions", body, headers).status == 200
    return ids


def listed(task, *flags):
    return task.ctl("requests", "list", "--limit", "10000", *flags).get("entries", [])


def await_listed(task, ids):
    def found():
        return sorted(row["request_id"] for row in listed(task))

    until(lambda: found() == sorted(ids), lambda: (len(found()), len(ids), task.run("requests", "list").stderr))


def readings(task):
    """The results of all commands that read the log, without what depends on the present nodes."""
    plan = task.run("providers", "delete", "stored", "--plan", "--max-affected", "5")
    rehearsal = task.ctl("rehearse", "--provider", "stored")
    findings = task.ctl("guardrails", "findings")
    return {
        "rows": listed(task),
        "dearest": [row["cost_nano_usd"] for row in task.ctl("requests", "list", "--sort", "cost")["entries"]],
        "plan": (plan.returncode, json.loads(plan.stdout)["traffic"], json.loads(plan.stdout).get("missing_requests")),
        "rehearsal": (rehearsal["requests"], rehearsal["outages"][0]["failed"], rehearsal.get("missing_requests")),
        "findings": (findings["findings"], findings["guardrails"]),
        "sessions": task.ctl("usage", "summary", "--group-by", "session")["groups"],
    }


def replace_oldest(deployment, tasks):
    tasks += deployment.start()
    await_one_cluster(*tasks)
    terminate(tasks.pop(0))
