"""Mocks of OpenAI and Anthropic that serve models, and bill them through the vendors' admin APIs.

No live account was used. Queries and responses are validated against the types of the official SDKs, and the limits
are those of their documentation. A bill is computed when it is read, so a test can change the terms afterwards.
"""

from __future__ import annotations

import json
import re
import typing
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pydantic
from anthropic.types.beta.organization import analytics
from anthropic.types.organization import APIKey, APIKeyListParams
from openai.types.admin import organization
from openai.types.admin.organization import projects

from support.sdk_types import class_shape, shapes_of
from support.upstream import Call, Connection, Mock

Json = dict[str, Any]
DAY = 86400
ADMIN_KEY = "sk-admin-0f1e2d3c4b5a69788796a5b4c3d2e1f0"
BETA = "analytics-usage-cost-2026-08-24"
SEARCH_USD = 0.01


class Rejected(Exception):
    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


@dataclass
class Use:
    """What one request has used."""

    day: int
    key_id: str | None
    model: str
    tokens: dict[str, int]  # by input, cached, write and output, which do not overlap
    batch: bool = False
    searches: int = 0


@dataclass
class Terms:
    prices: dict[str, dict[str, float]]  # list prices by model and class of tokens, for a million
    discounts: Callable[[Use], float] = lambda use: 1
    unseen: list[Use] = field(default_factory=list)  # billed, but not served by this mock
    list_prices_from: int = 0  # OpenAI's earlier days have none
    refreshed_at: float | None = None
    lists_keys: bool = True
    searches_have_model: bool = True
    hints: dict[str, str] = field(default_factory=dict)  # by key id, in place of the true ones
    failures: list[int] = field(default_factory=list)  # the statuses of the next admin requests
    edit: Callable[[Json], Any] = lambda page: page  # damages a page after its validation


def validated(kind: type[pydantic.BaseModel], value: Json) -> Json:
    """The SDKs accept unknown members, which would hide a misspelled one."""

    def check(part: Any) -> None:
        if isinstance(part, pydantic.BaseModel):
            assert not part.model_extra, f"{type(part).__name__} has no {list(part.model_extra)}"
            part = [value for value in vars(part).values() if value is not None]
        for inner in part if isinstance(part, list) else ():
            check(inner)

    check(kind.model_validate_json(json.dumps(value), strict=True))
    return value


def parameters(kind: Any, query: str, limit_max: int) -> Json:
    """Rejects a query that the SDK's type of its parameters does not allow."""
    shape, found = class_shape(kind), {}
    for name, values in parse_qs(query, keep_blank_values=True).items():
        member = name.removesuffix("[]")
        if member not in shape.fields:
            raise Rejected(400, f"unknown parameter {name}")
        alternatives = shapes_of(shape.fields[member])
        is_list = alternatives[0].item is not None
        if is_list != name.endswith("[]") or (len(values) > 1 and not is_list):
            raise Rejected(400, f"{name} has the wrong form")
        choices = shapes_of(alternatives[0].item) if is_list else alternatives
        if choices[0].is_enum and not set(values) <= set(choices[0].values):
            raise Rejected(400, f"{name} has an unknown value")
        found[member] = values if is_list else values[0]
    if not set(shape.required) <= set(found) or not 1 <= int(found.get("limit", 1)) <= limit_max:
        raise Rejected(400, "a required parameter is missing, or limit is out of range")
    return found


def report_page(rows: list[Any], query: Json, default_limit: int, page_size_max: int) -> Json:
    """A server may return less than `limit`. These do, so that each report of a month has several pages."""
    start = int(query.get("page", "page=/0").removeprefix("page=/"))
    end = start + min(int(query.get("limit", default_limit)), page_size_max)
    more = end < len(rows)
    return {"data": rows[start:end], "has_more": more, "next_page": f"page=/{end}" if more else None}


def list_page(items: list[Json], after: str | None) -> Json:
    """Has one item a page."""
    start = [item["id"] for item in items].index(after) + 1 if after else 0
    last_id = items[start]["id"] if items[start:] else None
    return {"data": items[start : start + 1], "has_more": start + 1 < len(items), "last_id": last_id}


def rfc3339(seconds: float) -> str:
    return datetime.fromtimestamp(int(seconds), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Vendor(Mock):
    """The content of a request's first message is a JSON object, which says what the request uses."""

    NAME: typing.ClassVar[str]
    MODEL_PATH: typing.ClassVar[str]
    SNAPSHOT: typing.ClassVar[str]
    PRICES: typing.ClassVar[dict[str, dict[str, float]]]

    def __init__(self, clock: Callable[[], float], secrets: dict[str, str]) -> None:
        self.clock, self.secrets = clock, secrets  # by key id
        self.served: list[Use] = []
        self.admin_requests = 0
        self.reset_terms()
        super().__init__()

    def reset_terms(self) -> None:
        self.terms = Terms({model: dict(rates) for model, rates in self.PRICES.items()})

    def list_usd(self, use: Use, token_class: str) -> float:
        rate = self.terms.prices[use.model][token_class] * (0.5 if use.batch else 1)
        return use.tokens[token_class] * rate / 1e6

    def list_total(self, uses: list[Use]) -> float:
        return sum(self.list_usd(use, token_class) for use in uses for token_class in use.tokens)

    def total(self, uses: list[Use]) -> float:
        return sum((self.list_total([use]) + use.searches * SEARCH_USD) * self.terms.discounts(use) for use in uses)

    def uses(self, start: float, end: float) -> list[Use]:
        return [use for use in self.served + self.terms.unseen if start <= use.day * DAY < end]

    def hint(self, key_id: str, form: str) -> str:
        return self.terms.hints.get(key_id, form + self.secrets[key_id][-4:])

    def handle(self, connection: Connection, call: Call) -> None:
        headers, url = call.headers, urlsplit(call.target)
        try:
            if url.path == self.MODEL_PATH:
                response = self.generate(self.secret_in(headers), call.json())
            else:
                response = self.terms.edit(self.administer(url.path, url.query, headers))
            connection.answer(json.dumps(response))
        except Rejected as error:
            # OpenAI's errors repeat a part of the key. These repeat all of it.
            message = f"{error}; your key is {self.secret_in(headers)}"
            connection.answer(json.dumps({"error": {"message": message}}), error.status, "retry-after: 0\r\n")

    def generate(self, secret: str, body: Json) -> Json:
        wanted = json.loads(body["messages"][0]["content"])
        key_id = next((name for name, known in self.secrets.items() if known == secret), None)
        use = Use(int(self.clock() // DAY), key_id, body["model"], **wanted["use"])
        if key_id:  # Any other key is of another account.
            self.served.append(use)
        response = self.response_of(use) | {"id": "r1", "model": use.model + self.SNAPSHOT}
        return response | {"usage": None} if wanted.get("without_usage") else response

    def administer(self, path: str, query: str, headers: dict[str, str]) -> Json:
        if not path.startswith("/v1/organization"):
            raise Rejected(404, "no such route")
        self.admin_requests += 1
        if self.secret_in(headers) != ADMIN_KEY:
            raise Rejected(403 if self.secret_in(headers) in self.secrets.values() else 401, "not an admin key")
        if self.terms.failures:
            raise Rejected(self.terms.failures.pop(0), "as the test has planned")
        if path.endswith(("/api_keys", "/projects")) and not self.terms.lists_keys:
            raise Rejected(403, "a scope is missing")
        return self.route(path, query, headers)

    def secret_in(self, headers: dict[str, str]) -> str:
        raise NotImplementedError

    def response_of(self, use: Use) -> Json:
        raise NotImplementedError

    def route(self, path: str, query: str, headers: dict[str, str]) -> Json:
        raise NotImplementedError


class OpenAi(Vendor):
    NAME, MODEL_PATH, SNAPSHOT = "openai", "/v1/chat/completions", "-2025-04-14"
    PRICES = {
        "gpt-4.1": {"input": 2, "cached": 0.5, "output": 8},
        "gpt-4.1-mini": {"input": 0.4, "cached": 0.1, "output": 1.6},
        "gpt-4o": {"input": 2.5, "cached": 1.25, "output": 10},
        "unheard-of": {"input": 7, "cached": 0.7, "output": 21},
    }
    TOKEN_TYPES = {"input": "input", "cached": "input_cached", "output": "output"}

    def secret_in(self, headers: dict[str, str]) -> str:
        return headers.get("authorization", "").removeprefix("Bearer ")

    def response_of(self, use: Use) -> Json:
        usage = {
            "prompt_tokens": use.tokens["input"] + use.tokens["cached"],
            "prompt_tokens_details": {"cached_tokens": use.tokens["cached"]},
            "completion_tokens": use.tokens["output"],
        }
        choice = {"index": 0, "message": {"role": "assistant", "content": "ok"}, "finish_reason": "stop"}
        return {"choices": [choice], "usage": usage, "service_tier": "batch" if use.batch else "default"}

    def route(self, path: str, query: str, headers: dict[str, str]) -> Json:
        if path == "/v1/organization/costs":
            return self.costs(parameters(organization.UsageCostsParams, query, 180))
        if path == "/v1/organization/projects":
            after = parameters(organization.ProjectListParams, query, 100).get("after")
            made = [{"id": name, "created_at": 1, "object": "organization.project"} for name in ("proj_0", "proj_1")]
            return list_page([validated(organization.Project, project) for project in made], after)
        if match := re.fullmatch(r"/v1/organization/projects/proj_([01])/api_keys", path):
            after = parameters(projects.APIKeyListParams, query, 100).get("after")
            return list_page([self.key(key_id) for key_id in list(self.secrets)[int(match[1]) :: 2]], after)
        raise Rejected(404, "no such route")

    def key(self, key_id: str) -> Json:
        key = {"id": key_id, "name": f"name of {key_id}", "redacted_value": self.hint(key_id, "sk-proj-********")}
        key |= {"object": "organization.project.api_key", "created_at": 1, "owner": {}}
        return validated(projects.ProjectAPIKey, key | {"owner_project_access": "active"})

    def costs(self, query: Json) -> Json:
        start, end = int(query["start_time"]), int(query.get("end_time", self.clock()))
        if start >= end:
            raise Rejected(400, "end_time must be after start_time")
        page = report_page(list(range(start // DAY * DAY, end, DAY)), query, 7, page_size_max=20)
        page["data"] = [
            {"object": "bucket", "start_time": at, "end_time": at + DAY, "results": self.results(at, query)}
            for at in page["data"]
        ]
        page = validated(organization.UsageCostsResponse, page | {"object": "page"})

        # The real API has been seen to send amounts as strings, although its type has numbers.
        for bucket in page["data"][::2]:
            for result in bucket["results"]:
                result["amount"]["value"] = f"{result['amount']['value']:.12E}"
        return page

    def results(self, start: int, query: Json) -> list[Json]:
        by_key, by_item = (name in query.get("group_by", []) for name in ("api_key_id", "line_item"))
        sums: dict[Any, list[float]] = defaultdict(lambda: [0, 0, 0])
        for use in self.uses(start, start + DAY):
            model = use.model + self.SNAPSHOT
            items = [(None, None, "web search tool calls", use.searches * SEARCH_USD, use.searches)]
            for token_class, count in use.tokens.items():
                name = f"{'batch | ' * use.batch}{model}, {self.TOKEN_TYPES[token_class]}_tokens"
                items.append((model, self.TOKEN_TYPES[token_class], name, self.list_usd(use, token_class), count))
            for *item, usd, count in filter(lambda item: item[-1], items):
                total = sums[(use.key_id if by_key else None, *(item if by_item else [None] * 3))]
                total[:] = total[0] + usd * self.terms.discounts(use), total[1] + usd, total[2] + count

        has_list_prices = start // DAY >= self.terms.list_prices_from
        return [
            {
                "object": "organization.costs.result",
                "api_key_id": key_id,
                "model": model,
                "token_type": token_type,
                "line_item": name,
                "amount": {"currency": "usd", "value": usd},
                "list_amount": {"currency": "usd", "value": list_usd} if has_list_prices else None,
                "quantity": (count / 1000 if token_type == "output" else count) if by_item else None,
                "quantity_unit": token_type and ("1000_tokens" if token_type == "output" else "tokens"),
            }
            for (key_id, model, token_type, name), (usd, list_usd, count) in sums.items()
        ]


class Anthropic(Vendor):
    NAME, MODEL_PATH, SNAPSHOT = "anthropic", "/v1/messages", "-20250929"
    PRICES = {
        "claude-sonnet-4-5": {"input": 3, "cached": 0.3, "write": 3.75, "output": 15},
        "claude-haiku-4-5": {"input": 1, "cached": 0.1, "write": 1.25, "output": 5},
        "claude-opus-4-5": {"input": 5, "cached": 0.5, "write": 6.25, "output": 25},
    }
    TOKEN_TYPES = {
        "input": "uncached_input_tokens",
        "cached": "cache_read_input_tokens",
        "write": "cache_creation.ephemeral_5m_input_tokens",
        "output": "output_tokens",
    }

    def secret_in(self, headers: dict[str, str]) -> str:
        return headers.get("x-api-key", "")

    def response_of(self, use: Use) -> Json:
        usage = {
            "input_tokens": use.tokens["input"],
            "cache_read_input_tokens": use.tokens["cached"],
            "cache_creation_input_tokens": use.tokens["write"],
            "output_tokens": use.tokens["output"],
            "server_tool_use": {"web_search_requests": use.searches},
            "service_tier": "batch" if use.batch else "standard",
        }
        content = [{"type": "text", "text": "ok"}]
        return {"type": "message", "role": "assistant", "content": content, "stop_reason": "end_turn", "usage": usage}

    def route(self, path: str, query: str, headers: dict[str, str]) -> Json:
        if headers.get("anthropic-version") != "2023-06-01":
            raise Rejected(400, "anthropic-version is required")
        if path == "/v1/organizations/api_keys":
            after = parameters(APIKeyListParams, query, 1000).get("after_id")
            return list_page([self.key(key_id) for key_id in self.secrets], after)
        if BETA not in headers.get("anthropic-beta", ""):
            raise Rejected(400, "this endpoint is in beta")
        if path == "/v1/organizations/analytics/cost":
            return self.report(parameters(analytics.CostListParams, query, 1000), self.cost_rows)
        if path == "/v1/organizations/analytics/usage":
            return self.report(parameters(analytics.UsageListParams, query, 1000), self.usage_rows)
        raise Rejected(404, "no such route")

    def key(self, key_id: str) -> Json:
        key = {"id": key_id, "name": f"name of {key_id}", "partial_key_hint": self.hint(key_id, "sk-ant-api03-R2D...")}
        key |= {"type": "api_key", "key_type": "user", "status": "active", "created_at": rfc3339(1)}
        return validated(APIKey, key | {"scope": {"type": "organization"}})

    def report(self, query: Json, rows_of: Callable[[Json, list[Use], list[str]], list[Json]]) -> Json:
        if query.get("time_bucket_width") != "1d" or "ending_at" not in query:
            raise Rejected(400, "this mock has only daily buckets, and those need ending_at")
        start, end = (datetime.fromisoformat(query[name]).timestamp() for name in ("starting_at", "ending_at"))
        dimensions = [name for name in query.get("group_by", []) if name not in ("cost_type", "token_type")]
        if not 0 < end - start <= 31 * DAY or len(dimensions) > 5:
            raise Rejected(400, "a query has at most 31 days and 5 dimensions")

        refreshed_at = self.terms.refreshed_at or self.clock()
        groups = defaultdict(list)
        for use in self.uses(start, min(end, refreshed_at)):
            values = {"api_key_id": use.key_id, "model": use.model + self.SNAPSHOT, "context_window": "0-200k"}
            values |= {"service_tier": "batch" if use.batch else "standard", "speed": "standard"}
            groups[use.day, tuple((name, values.get(name)) for name in dimensions)].append(use)
        # The rows for cost_type and token_type do not count toward the limit.
        page = report_page(list(groups.items()), query, 20, page_size_max=50)
        rows = []
        for (day, group), uses in page["data"]:
            row = {"starting_at": rfc3339(day * DAY), "ending_at": rfc3339(day * DAY + DAY), "group": dict(group)}
            rows += rows_of(row, uses, query.get("group_by", []))
        return page | {"data": rows, "data_refreshed_at": rfc3339(refreshed_at)}

    def usage_rows(self, row: Json, uses: list[Use], group_by: list[str]) -> list[Json]:
        tokens = {name: sum(use.tokens[name] for use in uses) for name in self.TOKEN_TYPES}
        usage = {
            "uncached_input_tokens": tokens["input"],
            "cache_read_input_tokens": tokens["cached"],
            "cache_creation": {"ephemeral_5m_input_tokens": tokens["write"], "ephemeral_1h_input_tokens": 0},
            "output_tokens": tokens["output"],
            "total_tokens": sum(tokens.values()),
            "server_tool_use": {"web_search_requests": sum(use.searches for use in uses)},
        }
        return [validated(analytics.BetaAnalyticsUsageItem, row | {"usage": usage})]

    def cost_rows(self, row: Json, uses: list[Use], group_by: list[str]) -> list[Json]:
        if "token_type" not in group_by:
            raise Rejected(400, "this mock has costs only by token_type")
        parts = [
            ({"cost_type": "tokens", "token_type": name}, [self.list_usd(use, token_class) for use in uses])
            for token_class, name in self.TOKEN_TYPES.items()
        ]
        if "cost_type" in group_by:
            searches = {"cost_type": "web_search"} | ({} if self.terms.searches_have_model else {"model": None})
            parts.append((searches, [use.searches * SEARCH_USD for use in uses]))

        rows = []
        for group, amounts in filter(lambda part: sum(part[1]), parts):
            usd = sum(amount * self.terms.discounts(use) for use, amount in zip(uses, amounts, strict=True))
            cost = {"amount": f"{100 * usd:.6f}", "list_amount": f"{100 * sum(amounts):.6f}", "currency": "USD"}
            rows.append(validated(analytics.BetaAnalyticsCostItem, row | {"group": row["group"] | group, "cost": cost}))
        return rows
