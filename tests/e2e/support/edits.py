"""A small entity of each kind of policy, with what two administrators and a move can change in it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from support import policy_fields as fields
from support.node import Node, Response
from support.plans import rest
from support.policy_fields import Json

SECRET = "a-secret-of-some-length"
CLOSED = "http://{host}:9"  # a port of the node's own address on which nothing listens


@dataclass(frozen=True)
class Sample:
    entity: Json
    first: tuple[str, Any]  # a field and another value
    second: tuple[str, Any]
    move: Json  # another name or scope


def samples(host: str) -> dict[str, Sample]:
    closed, scope, elsewhere = CLOSED.format(host=host), {"scope": "path:/t"}, {"scope": "path:/elsewhere"}
    named, renamed, disabled = {"name": "one"}, {"name": "renamed"}, ("enabled", False)
    headers = [{"name": "X-Secret", "value": SECRET}]
    provider = {"type": "openai", "base_url": f"http://{host}:9400/v1", "headers": headers}
    return {
        "AuthKey": Sample({"id": "", "name": "one"}, ("description", "a"), ("user_path", "/b"), {}),
        "Provider": Sample(
            named | provider | {"credentials": [{"id": "main", "api_key": SECRET}]}, ("queue_ms", 5), disabled, renamed
        ),
        "Model": Sample({"provider": "demo", "id": "one"}, ("display_name", "A"), disabled, {"id": "renamed"}),
        "Alias": Sample(named | {"targets": [{"model": "demo/demo"}]}, ("queue_ms", 5), ("strategy", "cost"), renamed),
        "ModelOverride": Sample({"selector": "demo/demo-tool"}, ("user_paths", ["/a"]), disabled, {"selector": "x/"}),
        "Capacity": Sample(
            named | {"models": ["demo/*"]}, ("requests_per_minute", 600), ("tokens_per_minute", 9000), renamed
        ),
        "Guardrail": Sample(
            named | {"type": "webhook", "user_path": "/t", "config": {"url": closed, "headers": headers}},
            ("order", 3),
            disabled,
            renamed,
        ),
        "Workflow": Sample({"user_path": "/t"}, ("name", "a"), ("description", "b"), {"user_path": "/elsewhere"}),
        "RateLimit": Sample(
            scope | {"requests_per_minute": 5}, ("tokens_per_day", 9000), ("requests_per_day", 7), elsewhere
        ),
        "Budget": Sample(scope | {"period": "month", "limit_usd": 5}, ("limit_usd", 7), disabled, {"period": "week"}),
        "ModelBudget": Sample(
            scope | named | {"models": ["demo/*"], "period": "month", "limit_usd": 5},
            ("limit_usd", 7),
            disabled,
            elsewhere,
        ),
        "Credit": Sample(
            scope | named | {"amount_usd": 5, "reason": "r", "period": "total"},
            ("amount_usd", 7),
            ("reason", "b"),
            renamed,
        ),
        "Calendar": Sample(
            {"name": "default", "time_zone": "Europe/Paris"},
            ("time_zone", "Asia/Tokyo"),
            ("time_zone", "Europe/Rome"),
            {},
        ),
        "SessionCap": Sample(scope | {"max_requests": 5}, ("limit_usd", 7), ("max_requests", 9), elsewhere),
        "McpServer": Sample(named | {"url": closed, "secret": SECRET}, disabled, ("url", f"{closed}/mcp"), renamed),
        "Webhook": Sample(
            named | {"url": f"{closed}/{SECRET}", "secret": "whsec_" + "a" * 32}, disabled, ("format", "slack"), renamed
        ),
        "Pricing": Sample(
            {"selector": "demo/one", "input_per_mtok": 1, "output_per_mtok": 2},
            ("input_per_mtok", 3),
            ("output_per_mtok", 4),
            {"selector": "demo/renamed"},
        ),
        "Catalog": Sample(named | {"source": "s", "models": [{"id": "m"}]}, ("source", "a"), ("source", "b"), renamed),
        "Team": Sample(
            {"path": "/t", "budget_usd": 5}, ("budget_usd", 7), ("display_name", "B"), {"path": "/elsewhere"}
        ),
    }


def edit(kind: str, before: Json | None, after: Json | None) -> Json:
    return {"kind": kind, "before": before, "after": after}


def save(node: Node, *edits: Json, token: str = "", path: str = "edits") -> Response:
    return rest(node, "POST", path, {"edits": edits}, token)


def in_effect(node: Node, kind: str) -> list[Json]:
    """Leaves out the earlier versions of workflows and prices."""
    entities = [entity for entity in fields.stored(node, kind) if entity.get("active") is not False]
    return list({entity["selector"]: entity for entity in entities}.values()) if kind == "Pricing" else entities
