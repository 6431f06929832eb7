"""Eight nodes behind HAProxy are killed, frozen, partitioned and replaced, down to one survivor.

tests/e2e/script chaos.py [--seed N] [--minutes 30] [--keep-lost SECONDS] [--hub auto|never] [--logs DIR]
It runs in network namespaces of its own. The seed decides the faults; which nodes are hubs depends on timing too.
Exits 1 if a request fails that was not in flight on a failed node, a key at 70 % of its limit gets 429 later than
quota.keep_lost plus 15 s after one of the four faults, a spent budget admits a request, a revocation does not name a
node that still accepts the key, or budgets and usage differ from the provider's bill by more than the documented bound.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path

from support.balanced import NOTICED_S, PATIENT, Call, budgeted_key, charged, haproxy, traffic
from support.chaos_rules import CHANGE_OF_HUB_S, TOTALS_AGE_S, UNSAVED_S, USAGE_AGE_S, Allowed, Span, covered, within
from support.elastic import PLANES, Elastic, admitted, elastic, freeze, kill, new_key
from support.failover import OneProvider
from support.netns import NET, Net, NetNode
from support.node import BIN, Node, request, until
from support.outage import add_leaves, name_of, start_planes

HOSTS = [Net.address(k) for k in range(8)]
OUTSIDE = f"{NET}.100"  # the balancer and the provider, which no partition cuts off
# Eleven is prime, so round robin spreads each key evenly over any number of nodes.
EACH_SECOND = ("near", "plain", "far", "near", "ending", "far", "near", "plain", "spent", "near", "far")
NEAR_RPM = round(EACH_SECOND.count("near") * 60 / 0.7)


class Machine(OneProvider, NetNode):
    provider = OUTSIDE
    request = Node.request

    def spawn(self, name: str) -> None:
        if name != "demo":
            super().spawn(name)


class Chaos:
    """Episodes of one or two faults. After each, all eight nodes run again."""

    def __init__(self, cluster: Elastic, net: Net, args: argparse.Namespace) -> None:
        self.cluster, self.net, self.args = cluster, net, args
        self.rng = random.Random(args.seed)
        self.nodes: list[Node] = cluster.running()
        self.killed: list[Node] = []
        self.frozen: list[Node] = []
        self.began = time.monotonic()
        self.born = dict.fromkeys(self.nodes, self.began)
        self.former: list[Span] = []  # the lives of replaced nodes
        self.episodes: list[float] = []  # their beginnings
        self.allowed = Allowed()
        self.errors: list[str] = []

    def log(self, what: str, nodes: Sequence[Node] = ()) -> None:
        names = " ".join(f"{name_of(node)}@{HOSTS.index(node.host) + 1}" for node in nodes)
        print(f"{time.strftime('%T', time.gmtime())} {time.monotonic() - self.began:5.0f} s {what} {names}", flush=True)

    def live(self) -> list[Node]:
        return [node for node in self.nodes if node not in self.killed + self.frozen]

    def hubs(self) -> list[Node]:
        return [node for node in self.live() if self.cluster.status(node).get("role") != "leaf"]

    def choose(self, which: str) -> list[Node]:
        """One node always survives. For "hub" and "leaf" it is the only one, and has that role."""
        hubs, count = self.hubs(), self.rng.randint(1, 4)
        live = [node for node in self.rng.sample(self.nodes, len(self.nodes)) if node in self.live()]
        if which == "some":
            return live[1 : count + 1]
        live.sort(key=lambda node: (node in hubs) != (which == "hub"))
        return [node for node in live[1:] if which != "hubs" or node in hubs]

    def kill(self, nodes: Sequence[Node]) -> None:
        began = time.monotonic()
        for node in nodes:
            kill(node)
            self.allowed.fail.append(Span(began, time.monotonic(), node.host))
            self.allowed.miss_usage.append(Span(began - UNSAVED_S, time.monotonic(), node.host))
        self.allowed.miss_budget.append(Span(began - UNSAVED_S, time.monotonic()))
        self.killed += nodes

    def freeze(self, nodes: Sequence[Node]) -> None:
        for node in nodes:
            began = time.monotonic()
            freeze(node)
            self.allowed.fail.append(Span(began, time.monotonic() + NOTICED_S, node.host))
        self.frozen += nodes

    def partition(self, nodes: Sequence[Node]) -> None:
        side = [HOSTS.index(node.host) for node in nodes]
        rest = [k for k in range(len(HOSTS)) if k not in side]
        self.net.cut(side, rest)
        self.net.cut(rest, side)

    def inject(self, fault: Callable[[Sequence[Node]], None], which: str) -> None:
        if nodes := self.choose(which):
            self.log(fault.__name__, nodes)
            began = time.monotonic()
            fault(nodes)
            self.allowed.be_throttled.append(Span(began, began + self.args.keep_lost + 15))
            self.allowed.count_twice.append(Span(began, time.monotonic() + CHANGE_OF_HUB_S))

    def check_revocation(self, key_id: str, secret: str) -> None:
        for hub in self.hubs()[:1]:
            result = hub.ctl("keys", "deactivate", key_id, "--wait-timeout-ms", "1000", check=False)
            report = json.loads(result.stdout)["propagation"]
            named = report["pending"] + report["unreachable"] + report["gone"]
            accepting = self.frozen + [node for node in self.live() if node.models(secret).status == 200]
            if unnamed := [name_of(node) for node in accepting if name_of(node) not in named]:
                self.errors.append(f"a revocation on {name_of(hub)} does not name {unnamed}: {report}")
                self.log(self.errors[-1])

    def replace(self, old: Node, usage_survives: bool) -> None:
        """A new id and an empty disk at the same address. The first three may bootstrap a cluster."""
        k, now, since = HOSTS.index(old.host), time.monotonic(), self.episodes[-1]
        env = {"CLUSTER_BOOTSTRAP_EXPECT": "3"} if k < 3 else {"CLUSTER_HUB": self.args.hub}
        seeds = ",".join(f"{host}:7946" for host in HOSTS[:3])
        self.nodes[k] = self.cluster.launch(f"n{len(self.born) + 1}", old.host, CLUSTER_SEED_NODES=seeds, **env)
        self.born[self.nodes[k]] = now
        self.former.append(Span(self.born[old], now, old.host))
        self.allowed.miss_budget.append(Span(since, now, old.host))
        self.allowed.miss_usage.append(Span(since - USAGE_AGE_S, now, old.host) if usage_survives else self.former[-1])

    def repair(self, wiped: Sequence[Node], holders: dict[Node, list[str]]) -> None:
        self.log("repair; empty disks for", wiped)
        began, gone = time.monotonic(), {name_of(node) for node in wiped}
        self.net.heal()
        for node in self.frozen:
            for plane in PLANES:
                node.children[plane].send_signal(signal.SIGCONT)
        for node in self.killed:
            self.replace(node, not gone.issuperset(holders[node])) if node in wiped else start_planes(node)
        if all(gone.issuperset(names) for names in holders.values()):
            self.allowed.miss_usage += self.former
            self.allowed.miss_budget.append(Span(self.episodes[-1] - TOTALS_AGE_S, self.episodes[-1]))
        self.killed, self.frozen = [], []
        for node in self.nodes:
            node.wait_ready(90)
        until(self.is_whole, lambda: f"one cluster: {[self.cluster.status(node) for node in self.nodes]}", 120)
        if wiped:
            self.allowed.be_throttled.append(Span(began, began + self.args.keep_lost + 15))
        self.allowed.count_twice.append(Span(began, began + CHANGE_OF_HUB_S))
        self.log("whole; the hubs are", self.hubs())

    def is_whole(self) -> bool:
        return all(self.cluster.status(node).get("healthy_count") == len(HOSTS) for node in self.nodes)

    def episode(self, faults: Sequence[tuple[str, str]], long: bool, wipe: float) -> None:
        """The sleeps are the durations of the faults."""
        hubs = self.hubs()
        key_id, secret = new_key(hubs[0], "revoked", wait="local")
        until(lambda: all(node.models(secret).status == 200 for node in self.nodes), "a new key works everywhere", 30)
        holders = {n: list(map(name_of, hubs)) if n in hubs else self.cluster.hubs_of(n) for n in self.nodes}
        self.episodes.append(time.monotonic())
        for fault, which in faults:
            self.inject(getattr(self, fault), which)
            time.sleep(self.rng.uniform(1, 25))
        time.sleep(self.args.keep_lost + 30 if long else 0)
        self.check_revocation(key_id, secret)
        self.repair([node for node in self.nodes if self.rng.random() < wipe and node in self.killed], holders)
        time.sleep(20)

    def plan(self) -> Iterator[tuple[list[tuple[str, str]], bool, float]]:
        """All hubs lose their disks first, because later that would excuse the loss of most usage."""
        yield [("kill", "hubs")], False, 1
        lasting = [("kill", "leaf"), ("kill", "hub"), ("partition", "hubs"), ("freeze", "hubs")]
        kinds = [(fault, which) for fault in ("kill", "freeze", "partition") for which in ("some", "hubs", "leaf")]
        while True:
            for fault in self.rng.sample(lasting, len(lasting)):
                yield [fault], True, 0.5
                for _ in range(4):
                    yield self.rng.choices(kinds, k=2), False, 0.5

    def run(self) -> None:
        time.sleep(TOTALS_AGE_S)
        for episode in self.plan():
            if time.monotonic() - self.began >= self.args.minutes * 60:
                return
            self.episode(*episode)


def judge_calls(chaos: Chaos, calls: Sequence[Call]) -> list[str]:
    for key in sorted(set(EACH_SECOND)):
        print(f"{key}: statuses {dict(Counter(call.status for call in calls if call.key == key))}")
    near = [call for call in calls if call.key == "near"]
    print(f"near: {len(near) - covered(near, chaos.allowed.be_throttled)} requests were sent when no 429 is allowed")
    wrong = [call for call in calls if not chaos.allowed.permits(call)]
    return [f"{c.began - chaos.began:.1f} s: {c.key} on {c.server}: {c.status} {c.error!r}" for c in wrong]


def judge_money(chaos: Chaos, calls: Sequence[Call], far_id: str, ending_max: int) -> list[str]:
    cluster, allowed, hubs = chaos.cluster, chaos.allowed, chaos.hubs()
    arrived = {each["request_id"] for each in request((OUTSIDE, 9400), "GET", "/arrivals").json()["arrivals"]}
    bill = [call for call in calls if call.id in arrived]
    far, ending = ([call for call in bill if call.key == key] for key in ("far", "ending"))

    def budgets() -> set[int]:
        return {charged(cluster, hub, far_id) for hub in hubs}

    def usage(hub: Node) -> int:
        total = cluster.get(hub, "usage/summary?user_path=/far")["total"]
        return int(total["requests"]) - int(total["errors"])

    with suppress(AssertionError):  # the last requests are on their way
        until(lambda: budgets() == {usage(hubs[0])} == {len(far)}, "", USAGE_AGE_S)
    errors = [] if len(budgets()) == 1 else [f"the hubs disagree on a budget: {budgets()}"]
    twice = covered([call for call in calls if call.key == "far"], allowed.count_twice + allowed.fail)
    errors += within("requests in the budget", min(budgets()), len(far), covered(far, allowed.miss_budget), twice)
    for count in {usage(hub) for hub in hubs}:
        errors += within("requests in the usage", count, len(far), covered(far, allowed.miss_usage + allowed.fail), 0)
    # The second side of a partition may spend again what was free when the last episode began.
    spent = [covered(ending, [Span(0, began - TOTALS_AGE_S)]) for began in chaos.episodes]
    free = min(ending_max - each for each in spent if each < ending_max)
    over = free + len(HOSTS) + covered(ending, allowed.miss_budget)
    twice = covered(ending, allowed.count_twice + allowed.fail)
    return errors + within("requests billed on a budget that ran out", len(ending), ending_max, twice, over)


def connect_outside(net: Net) -> None:
    for command in (
        "link set lo up",
        f"link add eth0 up type veth peer name outside netns {net.hub.holder.pid}",
        f"addr add {OUTSIDE}/24 dev eth0",
    ):
        subprocess.run(["ip", *command.split()], check=True)
    net.hub.run("ip", "link", "set", "outside", "master", "br0", "up")


def save_logs(cluster: Elastic, folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for node in cluster.nodes + cluster.others:
        for plane in PLANES:
            (folder / f"{name_of(node)}-{plane}.log").write_text(node.log(plane))


def run(args: argparse.Namespace, stack: ExitStack) -> list[str]:
    Machine.net = net = stack.enter_context(Net(len(HOSTS)))
    connect_outside(net)
    provider = [f"{BIN}/demo-provider", "--listen", f"{OUTSIDE}:9400"]
    stack.callback(stack.enter_context(subprocess.Popen(provider, stdout=subprocess.DEVNULL)).kill)
    env = {"AURORA_ADMIN_ALLOW_INSECURE": "true", "AURORA_QUOTA_KEEP_LOST": f"{args.keep_lost}s"}
    cluster = stack.enter_context(elastic(Machine, HOSTS[:3], **env))
    if args.logs:
        stack.callback(save_logs, cluster, args.logs)
    add_leaves(cluster, len(HOSTS) - 3, args.hub, HOSTS[3:])
    first, ending_max = cluster.nodes[0], int(args.minutes * 30)
    cluster_id = cluster.status(first)["cluster_id"]
    keys = {
        "plain": new_key(first, "plain", *PATIENT),
        "near": new_key(first, "near", "--rpm", str(NEAR_RPM), *PATIENT),
        "far": budgeted_key(cluster, "far", 1_000_000, "--rpm", "100000"),
        "ending": budgeted_key(cluster, "ending", ending_max),
        "spent": budgeted_key(cluster, "spent", 30),
    }
    secrets = {name: secret for name, (_, secret) in keys.items()}
    assert admitted([first], secrets["spent"], 40) >= 30
    chaos = Chaos(cluster, net, args)
    with haproxy(OUTSIDE, HOSTS) as address, traffic(address, secrets, EACH_SECOND) as calls:
        try:
            chaos.run()
        except (AssertionError, OSError, ValueError) as error:
            return [repr(error), *judge_calls(chaos, list(calls))]
    chaos.log(f"seed {args.seed}: {len(chaos.allowed.be_throttled)} faults, {len(chaos.former)} nodes replaced")
    if {cluster.status(node)["cluster_id"] for node in chaos.nodes} != {cluster_id}:
        chaos.errors.append("there is a second cluster")
    return chaos.errors + judge_calls(chaos, calls) + judge_money(chaos, calls, keys["far"][0], ending_max)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--keep-lost", type=int, default=120)
    parser.add_argument("--hub", choices=["auto", "never"], default="auto", help="cluster.hub of five nodes")
    parser.add_argument("--logs", type=Path, help="a folder for the logs of all nodes")
    parser.add_argument("--unshared", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()
    if not shutil.which("haproxy"):
        parser.error("haproxy is not installed: tools/install-deps test")
    if not args.unshared:
        os.execvp("unshare", ["unshare", "-n" if os.geteuid() == 0 else "-Urn", *sys.orig_argv, "--unshared"])
    with ExitStack() as stack:
        errors = run(args, stack)
    print("\n".join([*errors, f"{len(errors)} errors"]))
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
