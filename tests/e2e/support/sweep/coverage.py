"""All loads in the order in which they run, and the calls and routes that they leave out."""

from __future__ import annotations

import re
from pathlib import Path

from support.billed_cluster import admin
from support.node import Node
from support.sweep import admin_loads, client_loads, commands
from support.sweep.load import Load

PROTO = Path(__file__).resolve().parents[4] / "proto/aurora/v1/admin.proto"


def loads() -> list[Load]:
    reads = [*admin_loads.READS, *commands.READS, *client_loads.loads()]
    return [*reads, *admin_loads.KINDS, *admin_loads.WRITES, *commands.WRITES, *admin_loads.ERASURES]


def reasons() -> dict[str, str]:
    return admin_loads.REASONS | client_loads.reasons()


def admin_routes(node: Node) -> dict[str, str]:
    """The operation of each route, such as "GET auth-keys/{}". The node prints this document from its tables."""
    return {
        f"{method.upper()} {re.sub(r'{\w+}', '{}', path.removeprefix('/admin/api/v1/'))}": operation["operationId"]
        for path, methods in admin(node, "GET", "openapi.json")["paths"].items()
        for method, operation in methods.items()
    }


def gaps(node: Node, chosen: list[Load]) -> list[str]:
    """A sentence for each call or route with neither a load nor a reason, and for each such entry without a route."""
    routes = admin_routes(node)
    calls = re.findall(r"(?m)^\s*rpc (\w+)\(", PROTO.read_text())
    existing = {*calls, *routes, *(row.name for row in client_loads.rows())}

    named = {name for load in chosen for name in load.covers} | {*commands.REPRICE_COVERS, *reasons()}
    covered = named | {routes[name] for name in named & routes.keys()}
    return [
        *(f"{name} has neither a load nor a reason" for name in sorted(existing - covered)),
        *(f"{name} is neither a call nor a route" for name in sorted(named - existing)),
    ]
