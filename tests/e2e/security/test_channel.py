"""The two processes call each other on private sockets, and the metrics port changes no state."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from support.budgets import reprice, set_price
from support.node import Node, until
from support.released import admin

REPRICE = f"/usage/reprice?since=0&until={2**62}&after=0"
REPORTS = ("/limits", "/explain", "/providers", "/providers/test", "/models", "/mcp/tools", "/responses")
COUNTERS = tuple(f"/limits/{name}" for name in ("totals", "restore", "repricings", "confirm", "reconcile"))


@pytest.fixture
def deep() -> Iterator[Node]:
    """A node that has not started, whose runtime directory is too long for the address of a socket."""
    node = Node()
    node.runtime += "/" + "long" * 40
    node.socket = node.extra_env["AURORA_ADMIN_SOCKET"] = f"{node.dir}/admin/control.sock"
    node.write_config()
    yield node
    node.stop()


def open_routes(node: Node) -> set[str]:
    calls = [(method, path) for method in ("GET", "POST") for path in (REPRICE, *REPORTS, *COUNTERS)]
    return {path for method, path in calls if node.request(node.dataplane_ops, method, path).status != 404}


def underpriced_request(node: Node) -> str:
    key: str = node.create_key()[1]
    assert node.chat(key).status == 200
    until(lambda: any(row["model"] for row in admin(node, "GET", "usage/log")["entries"]), "the request is logged", 30)
    set_price(node, 1)
    return key


def test_the_metrics_port_has_no_internal_route_before_beside_or_after_a_control_plane(deep: Node) -> None:
    deep.spawn("dataplane")
    until(lambda: deep.get_status(deep.dataplane_ops, "/livez") == 200, "the data plane runs", 30)
    assert not open_routes(deep)
    deep.spawn("demo")
    deep.spawn("controlplane")
    deep.wait_ready()
    key = underpriced_request(deep)
    assert not open_routes(deep)
    assert int(reprice(deep)["changed"]) == 1
    assert deep.request(deep.proxy, "GET", "/v1/key/usage", headers={"authorization": f"Bearer {key}"}).status == 200
    assert {path.stat().st_mode & 0o777 for path in Path(deep.runtime).glob("*.sock")} == {0o600}
    deep.kill("controlplane")
    assert not open_routes(deep)
    assert deep.request(deep.dataplane_ops, "GET", "/debug/exchanges").json()["exchanges"] == []


def test_a_call_fails_while_the_data_plane_is_down_and_reaches_its_successor(node: Node) -> None:
    node.kill("dataplane")
    assert "dataplane.sock: connection refused" in node.ctl("debug", "exchanges", check=False).stderr
    node.spawn("dataplane")
    node.wait_ready()
    assert admin(node, "GET", "exchanges")["exchanges"] == []
