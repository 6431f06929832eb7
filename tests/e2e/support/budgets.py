"""Budgets beside the usage report, and a seeded random run that compares them."""

from __future__ import annotations

import itertools
import json
import random
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from urllib.parse import quote

from support.billed_cluster import admin
from support.elastic import PLANES, Elastic, kill, shut_down
from support.node import Node, until

USD = 10**6
TIME = "%Y-%m-%dT%H:%M:%SZ"
_price_times = itertools.count(1_600_000_000)


def set_price(node: Node, usd: float, model: str = "demo/demo") -> None:
    """For each request. It is backdated, and replaces the earlier ones."""
    since = time.strftime(TIME, time.gmtime(next(_price_times)))
    price = {"selector": model, "effective_from": since, "input_per_mtok": 0, "output_per_mtok": 0, "per_request": usd}
    admin(node, "POST", "model-pricing?wait=all", price)


def reprice(node: Node) -> dict[str, int]:
    return json.loads(node.ctl("usage", "reprice", "--since", "24h").stdout)


def put_budget(node: Node, name: str, usd: float, wait: str = "all") -> list[str]:
    """Returns the warnings."""
    return admin(node, "PUT", f"budgets/{quote(name, safe='')}?wait={wait}", {"limit_usd": usd}).get("warnings", [])


def delete_budget(node: Node, name: str) -> None:
    admin(node, "DELETE", f"budgets/{quote(name, safe='')}?wait=all")


def spent(node: Node, query: str = "") -> dict[str, int]:
    """Micro-USD by the name of the budget."""
    amounts = {}
    for one in admin(node, "GET", f"limits?{query}")["limits"]:
        scope = f"key:{one['auth_key_id']}" if one.get("auth_key_id") else f"path:{one['user_path']}"
        amounts[f"{scope}@{one['window']}"] = one["max"] - one["left"] - one["set_aside"]
    return amounts


def billed(node: Node, name: str) -> tuple[float, int]:
    """Micro-USD and requests that the usage report has for the scope and period of a budget."""
    scope, period = name.rsplit("@", 1)
    hour = datetime.now(UTC).replace(minute=0, second=0)
    day = hour.replace(hour=0)
    since = {"hour": hour, "day": day, "week": day - timedelta(day.weekday()), "month": day.replace(day=1)}[period]
    which = scope.replace("key:", "auth_key_id=").replace("path:", "user_path=")
    total = admin(node, "GET", f"usage/summary?since={since:{TIME}}&{which}")["total"]
    return total["cost_nano_usd"] / 1000, total["requests"]


class RandomRun:
    """Budgets, prices and keys change while requests run. Nodes restart between the rounds."""

    PATHS = ("/run/a", "/run/a/x", "/run/b", "/run/c")
    PRICE_MAX = 0.02

    def __init__(self, cluster: Elastic, seed: int) -> None:
        self.cluster, self.random = cluster, random.Random(seed)
        self.budgets: set[str] = set()
        self.crossing = 0  # requests that ran at the end of a period
        first = cluster.nodes[0]
        self.keys = [admin(first, "POST", "auth-keys?wait=all", {"name": "k", "user_path": p}) for p in self.PATHS]
        self.scopes = [f"path:{path}" for path in ("/run", *self.PATHS)] + [f"key:{key['id']}" for key in self.keys]
        set_price(first, 0.01)

    def send(self, node: Node, secret: str) -> None:
        began = time.time()
        until(lambda: node.chat(secret).status == 200, "the request is served", 60)
        self.crossing += (began - 1) // 3600 != (time.time() + 1) // 3600

    def change(self) -> None:
        pick = self.random.choice
        node = pick(self.cluster.running())
        action = pick(["put", "put", "put", "delete", "reprice", "move"])
        if action == "delete" and self.budgets:
            self.budgets.remove(name := pick(sorted(self.budgets)))
            delete_budget(node, name)
        elif action == "reprice":
            set_price(node, round(self.random.uniform(0, self.PRICE_MAX), 8))
            reprice(pick(self.cluster.nodes))
        elif action == "move":
            node.ctl("keys", "update", pick(self.keys)["id"], "--user-path", pick(self.PATHS), "--wait", "all")
        else:
            self.budgets.add(name := f"{pick(self.scopes)}@{pick(['hour', 'day', 'week', 'month'])}")
            put_budget(node, name, self.random.randrange(10**5, 10**6))

    def differences(self) -> list[tuple[str, int, float]]:
        bills = {name: billed(self.cluster.nodes[0], name) for name in self.budgets}
        return [
            (name, amounts[name], cost)
            for amounts in map(spent, self.cluster.nodes)
            for name, (cost, requests) in bills.items()
            if abs(amounts[name] - cost) > requests + self.crossing * self.PRICE_MAX * USD
        ]

    def round(self, requests: int, changes: int) -> None:
        pick, nodes, each = self.random.choice, self.cluster.running(), requests // changes
        with ThreadPoolExecutor(3) as pool:
            for _ in range(changes):
                sent = [pool.submit(self.send, pick(nodes), pick(self.keys)["value"]) for _ in range(each)]
                self.change()
                for one in sent:
                    one.result()
        until(lambda: not self.differences(), self.differences, 90)

    def restart(self, *, killed: bool = False) -> None:
        node = self.random.choice(self.cluster.running())
        (kill if killed else shut_down)(node)
        for plane in PLANES:
            node.spawn(plane)
        node.wait_ready(60)

        def responds_to(hub: Node) -> bool:
            parts = admin(hub, "GET", "usage/summary")["nodes"]
            return sum(not (part.get("error") or part.get("silent")) for part in parts) == len(self.cluster.running())

        until(lambda: all(map(responds_to, self.cluster.nodes)), "all nodes are connected", 60)
