"""The balancers of deploy/examples choose nodes by their probes, and send no request twice."""

import shutil
import threading
from collections.abc import Iterator
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from typing import Any

import pytest
from support.elastic import CHAT, eventually
from support.node import free_address, request, until
from support.sick_nodes.rig import Rig
from support.sick_nodes.sandbox import sandboxed

from failover.test_failover_lb import Balancer

# The statuses of /traffic, /active and /readyz.
ACTIVE, PASSIVE, STAND_IN, PASSIVE_REGION = (200, 200, 200), (503, 503, 200), (200, 503, 200), (503, 200, 200)
UNREADY = (503, 503, 503)


class Handler(BaseHTTPRequestHandler):
    server: FakeNode

    def log_message(self, format: str, *args: Any) -> None:
        pass

    def do_GET(self) -> None:
        traffic, active, ready = self.server.probes
        self.send_response({"/traffic": traffic, "/active": active, "/readyz": ready}[self.path])
        self.end_headers()

    def do_HEAD(self) -> None:
        self.do_GET()

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["content-length"]))
        self.server.posts += 1
        if self.path != "/crash":
            self.send_response(int(self.path[1:]))
            self.end_headers()
            self.wfile.write(self.server.name.encode())


class FakeNode(ThreadingHTTPServer):
    """Responds to `POST /STATUS` with that status and its name."""

    request_queue_size = 64

    def __init__(self, name: str) -> None:
        self.name, self.host, self.probes, self.posts = name, free_address(), ACTIVE, 0
        super().__init__((self.host, 8080), Handler)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()


@pytest.fixture(params=["haproxy", "nginx"])
def site(request: pytest.FixtureRequest) -> Iterator[SimpleNamespace]:
    if not shutil.which(request.param):
        pytest.skip(f"{request.param} is not installed")
    with ExitStack() as stack:
        made = SimpleNamespace(nodes=[stack.enter_context(FakeNode(name)) for name in "abc"])
        for node in made.nodes:
            stack.callback(node.shutdown)
        balancer = Balancer(request.param, made)
        stack.callback(balancer.stop)
        made.address = balancer.address
        yield made


def test_requests_go_to_the_nodes_that_ask_for_traffic_or_else_to_the_ready_ones(site: SimpleNamespace) -> None:
    def used() -> set[str]:
        return {request(site.address, "POST", "/200", CHAT).body.decode() for _ in range(30)}

    for probes, expected in (
        ((PASSIVE, STAND_IN, PASSIVE), "b"),
        ((ACTIVE, PASSIVE_REGION, ACTIVE), "ac"),
        ((PASSIVE, PASSIVE, PASSIVE), "abc"),
        ((PASSIVE, UNREADY, PASSIVE), "ac"),
    ):
        for node, statuses in zip(site.nodes, probes, strict=True):
            node.probes = statuses
        eventually(used, set(expected))


def test_a_request_right_after_the_death_of_all_preferred_nodes_is_served(site: SimpleNamespace) -> None:
    site.nodes[2].probes = PASSIVE
    eventually(lambda: {request(site.address, "POST", "/200", CHAT).body for _ in range(30)}, {b"a", b"b"})

    for node in site.nodes[:2]:
        node.shutdown()
        node.server_close()
    assert request(site.address, "POST", "/200", CHAT).body == b"c"


def test_an_error_keeps_its_body_and_no_request_is_repeated(site: SimpleNamespace) -> None:
    for status in (503, 404, 429):
        response = request(site.address, "POST", f"/{status}", CHAT)
        assert response.status == status and response.body in (b"a", b"b", b"c")

    assert request(site.address, "POST", "/crash", CHAT).status == 502
    assert sum(node.posts for node in site.nodes) == 4


@sandboxed
def test_a_node_that_is_cut_off_from_its_cluster_gets_no_requests() -> None:
    with Rig("active_passive") as rig:
        rig.start()
        balancers = rig.balance()
        rig.sick.machine.ip(*(f"route add blackhole {node.host}" for node in rig.nodes if node is not rig.sick))
        until(lambda: rig.leader() not in ("", rig.sick.name), "another node leads", 60)

        def is_served(address: tuple[str, int]) -> bool:
            body, headers = CHAT | {"model": "m"}, {"x-api-key": rig.key}
            return all(request(address, "POST", "/v1/chat/completions", body, headers).status == 200 for _ in range(30))

        until(lambda: all(map(is_served, balancers.values())), "30 requests in a row succeed", 60)
        assert rig.sick.is_ready()
