"""Budgets beside the usage report, and a seeded random run that compares them."""

from __future__ import annotations

import itertools
import json
import random
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from urllib.parse import quote

from support.billed_cluster import admin
from support.elastic import PLANES, Elastic, shut_down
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
    return json.loads(node.ctl("usage", "reprice", "--since", "2400h").stdout)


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
        amounts[f"{scope}@{one.get('model_budget') or one['window']}"] = one["max"] - one["left"] - one["set_aside"]
    return amounts


def period_start(period: str, now: float) -> datetime:
    hour = datetime.fromtimestamp(now // 3600 * 3600, UTC)
    day = hour.replace(hour=0)
    return {"hour": hour, "day": day, "week": day - timedelta(day.weekday()), "month": day.replace(day=1)}[period]


def billed(node: Node, name: str, now: float = 0, model: str = "") -> tuple[float, int]:
    """Micro-USD and requests that the usage report has for the scope and period of a budget."""
    scope, period = name.rsplit("@", 1)
    since = period_start(period, now or time.time())
    which = scope.replace("key:", "auth_key_id=").replace("path:", "user_path=")
    total = admin(node, "GET", f"usage/summary?since={since:{TIME}}&{which}&model={model}")["total"]
    return total["cost_nano_usd"] / 1000, total["requests"]


class RandomRun:
    """Budgets, credits, prices and keys change while requests run. Nodes restart between the rounds."""

    PATHS = ("/run/a", "/run/a/x", "/run/b", "/run/c")
    MODELS = ("demo/demo", "demo/demo-tool")
    PERIODS = ("hour", "day", "week", "month")
    PRICE_MAX = 0.02

    def __init__(self, cluster: Elastic, seed: int, clock: Callable[[], float] = time.time) -> None:
        self.cluster, self.random, self.clock = cluster, random.Random(seed), clock
        self.budgets: dict[str, tuple[str, str, int]] = {}  # period, model or "", and limit
        self.credits: list[tuple[str, float, int]] = []  # budget, end and amount
        self.crossing: Counter[float] = Counter()  # the requests that ran when this hour began
        self.excess_max: Counter[str] = Counter()  # micro-USD that kills may have added, by budget
        self.prices = dict.fromkeys(self.MODELS, 0.01)
        first = cluster.nodes[0]
        self.keys = [admin(first, "POST", "auth-keys?wait=all", {"name": "k", "user_path": p}) for p in self.PATHS]
        self.scopes = [f"path:{path}" for path in ("/run", *self.PATHS)] + [f"key:{key['id']}" for key in self.keys]
        for model, usd in self.prices.items():
            set_price(first, usd, model)

    def send(self, node: Node, secret: str, model: str) -> None:
        began = self.clock()
        until(lambda: node.chat(secret, model).status == 200, "the request is served", 60)
        hour = (self.clock() + 0.2) // 3600 * 3600
        self.crossing[hour] += began - 0.2 < hour

    def path_of(self, name: str) -> str:
        return f"{'model-budgets' if self.budgets[name][1] else 'budgets'}/{quote(name, safe='')}"

    def put(self, node: Node, wait: str = "all") -> None:
        pick = self.random.choice
        period, model, usd = pick(self.PERIODS), pick(["", "", *self.MODELS]), self.random.randrange(10**5, 10**6)
        name = f"{pick(self.scopes)}@{model.removeprefix('demo/')}{period}"
        self.budgets[name] = (period, model, usd)
        spec = {"limit_usd": usd, "period": period, **({"models": [model]} if model else {})}
        admin(node, "PUT", f"{self.path_of(name)}?wait={wait}", spec)

    def credit(self, node: Node, name: str) -> None:
        (scope, suffix), (period, model, _) = name.rsplit("@", 1), self.budgets[name]
        usd = self.random.randrange(1, 100)
        spec = {"amount_usd": usd, "reason": "r", "period": period, "model_budget": model and suffix}
        made = admin(node, "PUT", f"credits/{scope}@{len(self.credits)}?wait=all", spec)
        self.credits.append((name, datetime.fromisoformat(made["expires_at"]).timestamp(), usd))

    def change(self) -> None:
        pick = self.random.choice
        node = pick(self.cluster.running())
        action = pick(["put", "put", "put", "delete", "credit", "reprice", "move"])
        if action == "delete" and self.budgets:
            admin(node, "DELETE", f"{self.path_of(name := pick(list(self.budgets)))}?wait=all")
            del self.budgets[name]
        elif action == "credit" and self.budgets:
            self.credit(node, pick(list(self.budgets)))
        elif action == "reprice":
            usd, model = round(self.random.uniform(0, self.PRICE_MAX), 8), pick(self.MODELS)
            self.prices[model] = usd
            set_price(node, usd, model)
            reprice(pick(self.cluster.nodes))
        elif action == "move":
            node.ctl("keys", "update", pick(self.keys)["id"], "--user-path", pick(self.PATHS), "--wait", "all")
        else:
            self.put(node)

    def differences(self) -> list[object]:
        now, nodes = self.clock(), self.cluster.nodes
        amounts, limits = [spent(node) for node in nodes], []
        wrong: list[object] = []
        for name, (period, model, usd) in self.budgets.items():
            cost, requests = billed(nodes[0], f"{name.rsplit('@', 1)[0]}@{period}", now, model)
            slack = requests + self.crossing[period_start(period, now).timestamp()] * self.PRICE_MAX * USD
            most = cost + slack + self.excess_max[name]
            wrong += [(name, of[name], cost) for of in amounts if not cost - slack <= of[name] <= most]
            limits.append(USD * (usd + sum(more for to, end, more in self.credits if to == name and now < end)))
        for node in nodes:
            wrong += set(limits) - {one["max"] for one in admin(node, "GET", "limits")["limits"]}
        return wrong

    def round(self, requests: int, changes: int) -> None:
        pick, nodes, each = self.random.choice, self.cluster.running(), requests // changes
        with ThreadPoolExecutor(3) as pool:
            for _ in range(changes):
                calls = [(pick(nodes), pick(self.keys)["value"], pick(self.MODELS)) for _ in range(each)]
                sent = [pool.submit(self.send, *call) for call in calls]
                self.change()
                for one in sent:
                    one.result()
        until(lambda: not self.differences(), self.differences, 90)

    def restart(self) -> None:
        node = self.random.choice(self.cluster.running())
        shut_down(node)
        for plane in PLANES:
            node.spawn(plane)
        node.wait_ready(60)
        self.await_connected()

    def await_connected(self) -> None:
        def responds_to(hub: Node) -> bool:
            parts = admin(hub, "GET", "usage/summary")["nodes"]
            return sum(not (part.get("error") or part.get("silent")) for part in parts) == len(self.cluster.running())

        until(lambda: all(map(responds_to, self.cluster.nodes)), "all nodes are connected", 60)
