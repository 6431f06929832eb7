"""A small company under steady traffic, and the mistakes that its administrator makes."""

import itertools
import json
import re
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from support.node import until
from support.released import admin

RATE = 20
PROVIDER_KEY = "the-stored-provider-key"
TEAMS = ("search", "ads", "mail", "maps")


def apply(node, documents, *flags, check=True):
    path = Path(node.dir, "documents.json")
    path.write_text(json.dumps([{"kind": kind, "name": name, "spec": spec} for kind, name, spec in documents]))
    return node.ctl("apply", "-f", str(path), *flags, check=check)


def provider(url, key=PROVIDER_KEY, **more):
    spec = {"type": "openai", "base_url": url, "credentials": [{"id": "main", "api_key": key}]}
    return "Provider", "main", spec | {"models": ["demo", "demo-fail-500"]} | more


def alias(model, name="chat"):
    return "Alias", name, {"targets": [{"model": model}]}


def api_key(team, **more):
    return "AuthKey", team, {"user_path": f"/co/{team}"} | more


def changes(node, *args):
    return json.loads(node.ctl("changes", *args).stdout)["changes"]


def alarms(node):
    return json.loads(node.ctl("status", check=False).stdout)["alarms"]


def events(node, kind):
    return [e["message"] for e in admin(node, "GET", f"events?search={kind}")["events"] if e["type"] == kind]


class Company:
    """Four teams use the alias `chat` of the stored provider `main`, which runs beside the first node."""

    def __init__(self, nodes):
        self.nodes, first = list(nodes), nodes[0]
        self.url, self.dead_url = f"http://{first.host}:9400/v1", f"http://{first.host}:9499/v1"
        self.documents = [provider(self.url), alias("main/demo"), *map(api_key, TEAMS)]
        apply(first, self.documents, "--owner", "platform")
        price = {"input_per_mtok": 1000, "output_per_mtok": 1000, "effective_from": "2026-01-01T00:00:00Z"}
        apply(first, [("Pricing", "main/demo", price)])
        rotate = "auth-keys/{}/rotate?timeout_ms=20000"
        self.keys = {team: admin(first, "POST", rotate.format(team))["value"] for team in TEAMS}
        self.statuses, self.timeout = [], 30

    @contextmanager
    def traffic(self):
        stop = threading.Event()

        def send(calls):
            due = time.monotonic()
            for turn, key in enumerate(itertools.cycle(self.keys.values())):
                due = max(due + 1 / RATE, time.monotonic() - 1)
                if stop.wait(due - time.monotonic()):
                    return
                nodes = self.nodes
                calls.submit(self.chat, nodes[turn % len(nodes)], key)

        with ThreadPoolExecutor(3 * RATE) as calls:
            sender = calls.submit(send, calls)
            try:
                self.await_working()
                yield self
            finally:
                stop.set()
                sender.result()

    def chat(self, node, key):
        try:
            self.statuses.append(node.chat(key, "chat", timeout=self.timeout).status)
        except OSError:
            self.statuses.append(0)

    def await_working(self, requests=3 * RATE):
        begin = len(self.statuses)
        until(lambda: self.statuses[begin:][-requests:] == [200] * requests, lambda: self.statuses[-40:], 40)

    def await_calm(self):
        self.await_working()
        until(lambda: not any(map(alarms, self.nodes)), lambda: alarms(self.nodes[0]), 30)


def dead_webhook(company):
    return "Guardrail", "dlp", {"type": "webhook", "config": {"url": company.dead_url}}


def writes(*documents):
    return lambda company, node: apply(node, [one(company) if callable(one) else one for one in documents])


def runs(*command):
    return lambda company, node: node.ctl(*command)


def wrong_price(company, node):
    spent = sum(int(group["cost_nano_usd"]) for group in admin(node, "GET", "usage/summary")["groups"]) / 1e9
    apply(node, [("Budget", "path:/co@month", {"limit_usd": round(spent) + 100})])
    company.await_working(4 * RATE)
    apply(node, [("Pricing", "main/demo", {"input_per_mtok": 1e6, "output_per_mtok": 1e6})])


# The deciding entity, and what the administrator does.
MISTAKES = {
    "wrong port": ("Provider main", writes(lambda c: provider(c.dead_url))),
    "wrong path": ("Provider main", writes(lambda c: provider(c.url + "/chat"))),
    "wrong scheme": ("Provider main", writes(lambda c: provider(c.url.replace("http", "https")))),
    "disabled provider": ("Alias chat", writes(lambda c: provider(c.url, enabled=False))),
    "deleted provider": ("Alias chat", runs("providers", "delete", "main")),
    "wrong region": ("Alias chat", writes(lambda c: provider(c.url, only_in_regions=["eu"]))),
    "typo in an alias": ("Alias chat", writes(alias("main/dmeo"))),
    "alias to a broken model": ("Provider main", writes(alias("main/demo-fail-500"))),
    "deleted alias": ("Alias chat", runs("aliases", "delete", "chat")),
    "disabled model": ("Alias chat", writes(("Model", "main/demo", {"enabled": False}))),
    "override for all": ("ModelOverride /", writes(("ModelOverride", "/", {"enabled": False}))),
    "pattern that matches everything": (
        "Guardrail words",
        writes(("Guardrail", "words", {"type": "regex_block", "config": {"patterns": ["secret|."]}})),
    ),
    "dead guardrail webhook": ("Guardrail dlp", writes(dead_webhook)),
    "typo in a workflow": ("Guardrail dpl", writes(("Workflow", "/", {"guardrails": [{"ref": "dpl", "step": 1}]}))),
    "limit of 1": ("RateLimit path:/co", writes(("RateLimit", "path:/co", {"requests_per_minute": 1}))),
    "limit of 1 for a key": ("AuthKey ads", writes(api_key("ads", rate_limits={"requests_per_minute": 1}))),
    "typo in allowed models": ("AuthKey ads", writes(api_key("ads", allowed_models=["caht"]))),
    "wrong key disabled": ("AuthKey mail", writes(api_key("mail", enabled=False))),
    "expiry in the past": ("AuthKey maps", writes(api_key("maps", expires_at="2026-01-01T00:00:00Z"))),
    "budget below what is spent": ("Budget path:/@week", writes(("Budget", "path:/@week", {"limit_usd": 0.01}))),
    "prune with the wrong file": (
        "AuthKey ",
        lambda company, node: apply(node, [alias("demo/demo", "other")], "--owner", "platform", "--prune"),
    ),
    "price off by 1000": ("Budget path:/co@month", wrong_price),
}
# Nothing tells these from the response to a leak, so their alarm names the change without advising its undo.
LOCKOUTS = {"wrong key disabled", "expiry in the past"}


def name_and_undo(company, mistake, seconds):
    """One node takes the mistake, a second one names it and a third one undoes it. Returns the alarm and its delay."""
    entity, make = MISTAKES[mistake]
    first, second, third = company.nodes[:3]
    make(company, first)
    began = time.monotonic()
    [change] = changes(second, "--limit", "1")
    flags = ["--enable-keys"] if mistake == "prune with the wrong file" else []
    try:
        [alarm] = until(lambda: alarms(second), lambda: f"an alarm; {company.statuses[-20:]}", seconds)
        took = time.monotonic() - began
        assert alarm["entity"].startswith(entity) and alarm["change_id"] == change["id"], alarm
        advice = "If that was intended, .* aurora-ctl changes" if mistake in LOCKOUTS else "Undo: aurora-ctl undo"
        words = " ".join([change["id"], *flags])
        assert re.search(rf"Cause: {change['actor']} .* ago\. {advice} {words}$", alarm["message"])
        assert alarm["undoable"] == (mistake not in LOCKOUTS)
    finally:
        third.ctl("undo", change["id"], *flags)
        company.await_calm()
    return alarm, took
