"""The load `idle` of tools/bench --growth: what a node costs after it has served some requests and gone quiet.

A wake-up is a context switch of any thread of the node. The settings are the defaults, and one key has limits.
"""

import contextlib
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from support.cluster import Cluster
from support.growth_policy import Report
from support.node import BIN, Node, until
from support.plans import apply, document, key_document, secret_of

# The last requests stay in a rate limit for a minute, and are indexed after that.
SETTLE_SECONDS = 110
WATCH_SECONDS = 60


class SupervisedNode(Node):
    """A node under `aurora run`."""

    def command(self, name: str) -> list[str]:
        return [f"{BIN}/aurora", "run"] if name == "supervisor" else super().command(name)

    def start(self) -> Node:
        self.write_config()
        self.spawn("demo")
        self.spawn("supervisor")
        self.wait_ready()
        return self

    def stop(self) -> None:
        if "supervisor" in self.children:
            self.children["supervisor"].terminate()
            self.children["supervisor"].wait(30)
        super().stop()


def processes_of(node: Node) -> list[int]:
    started = [child.pid for name, child in node.children.items() if name != "demo"]
    children = (Path(f"/proc/{pid}/task/{pid}/children").read_text().split() for pid in started)
    return started + [int(pid) for pids in children for pid in pids]


def switches_by_thread(node: Node) -> dict[str, int]:
    switches = {}
    for pid in processes_of(node):
        for task in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(OSError):  # The thread has ended.
                lines = (task / "status").read_text().splitlines()
                switches[task.name] = sum(int(line.split()[1]) for line in lines if "ctxt_switches" in line)
    return switches


def written_bytes(pid: int) -> int:
    """The pages of files that the process has made dirty. Unlike `wchar`, it leaves sockets and event counters out."""
    lines = Path(f"/proc/{pid}/io").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("write_bytes:"))


def modification_times(node: Node) -> dict[Path, int]:
    return {path: path.stat().st_mtime_ns for path in Path(node.state).rglob("*") if path.is_file()}


@dataclass
class Sample:
    switches: dict[str, int]
    cpu_ms: float
    written: int
    modified: dict[Path, int]

    @staticmethod
    def of(node: Node) -> Sample:
        pids = processes_of(node)
        cpu_ms = sum(time.clock_gettime((~pid << 3) | 2) * 1000 for pid in pids)
        return Sample(switches_by_thread(node), cpu_ms, sum(map(written_bytes, pids)), modification_times(node))


@dataclass
class Cost:
    wakeups: float  # a second
    cpu_ms: float  # a second
    written_mb: float  # an hour
    files: list[str]

    @staticmethod
    def between(before: Sample, after: Sample) -> Cost:
        switches = sum(count - before.switches.get(thread, 0) for thread, count in after.switches.items())
        return Cost(
            switches / WATCH_SECONDS,
            (after.cpu_ms - before.cpu_ms) / WATCH_SECONDS,
            (after.written - before.written) / WATCH_SECONDS * 3600 / 1e6,
            sorted(path.name for path, at in after.modified.items() if before.modified.get(path) != at),
        )


@contextlib.contextmanager
def running_nodes(count: int) -> Iterator[list[Node]]:
    # The nodes of the tests send heartbeats more often than the default.
    group = SupervisedNode() if count == 1 else Cluster(CLUSTER_HEARTBEAT_INTERVAL_SECONDS="30")
    try:
        group.start()
        yield group.nodes if isinstance(group, Cluster) else [group]
    finally:
        group.stop()


def serve_some_requests(nodes: list[Node]) -> None:
    limit = document("RateLimit", "path:/team", requests_per_minute=1000, requests_per_day=100_000)
    apply(nodes[0], limit, key_document("app", "/team"))
    key = secret_of("app")
    for node in nodes:
        until(lambda node=node: node.models(key).status == 200, "the key is accepted")
        node.await_model_lists()
        for _ in range(20):
            assert node.chat(key).status == 200


def idle(report: Report, scale: int) -> None:
    """The two sizes are a single node and a node of three, of which the dearest one counts."""
    is_single = scale == 1
    with running_nodes(1 if is_single else 3) as nodes:
        serve_some_requests(nodes)
        time.sleep(SETTLE_SECONDS)
        before = [Sample.of(node) for node in nodes]
        time.sleep(WATCH_SECONDS)
        costs = [Cost.between(sample, Sample.of(node)) for sample, node in zip(before, nodes, strict=True)]

    name = "an idle single node" if is_single else "an idle node of three"
    files = sorted({file for cost in costs for file in cost.files})
    report(f"{name} wakes", max(cost.wakeups for cost in costs), "times a second", 10 if is_single else 120)
    report("it takes", max(cost.cpu_ms for cost in costs), "ms of CPU a second")
    report("it writes", max(cost.written_mb for cost in costs), "MB an hour")
    report(f"files of its state that change: {', '.join(files) or 'none'}", len(files), "", 0 if is_single else None)
