"""The list of rules, and the questions about a request that they share."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import groupby, pairwise
from typing import Any

Json = dict[str, Any]


@dataclass
class Request:
    protocol: str
    vendor: str  # a provider type
    model: str
    body: Json

    @property
    def messages(self) -> list[Json]:
        return list(self.body.get("messages") or self.body.get("contents") or [])

    @property
    def roles(self) -> list[str]:
        return [message.get("role", "user") for message in self.messages]

    @property
    def turns(self) -> list[list[Json]]:
        """The blocks of each run of messages with the same role."""
        runs = groupby(self.messages, lambda message: message.get("role"))
        return [[block for message in run for block in parts_of(message)] for _, run in runs]

    @property
    def blocks(self) -> list[Json]:
        return [block for message in self.messages for block in parts_of(message)]


@dataclass
class Rule:
    protocols: list[str]
    vendors: list[str]  # empty: all
    models: str  # a regular expression
    source: str
    check: Callable[[Request], Any]  # true: the request is rejected
    message: str


RULES: list[Rule] = []


def rule(protocols: str, vendors: str, models: str, source: str, message: str, check: Callable[[Request], Any]) -> None:
    RULES.append(Rule(protocols.split(), vendors.split(), models, source, check, message))


def problem_of(request: Request) -> str:
    """The provider's error message; "" = it accepts the request."""
    for r in RULES:
        applies = request.protocol in r.protocols and (not r.vendors or request.vendor in r.vendors)
        if applies and re.search(r.models, request.model) and (found := r.check(request)):
            return f"{r.message}{'' if found is True else f' {found}'} [strict: {r.source}]"
    return ""


def parts_of(message: Json) -> list[Json]:
    content = message.get("content", message.get("parts"))
    return [{"type": "text", "text": content}] if isinstance(content, str) else list(content or [])


def items_of(body: Json) -> list[Json]:
    given = body.get("input", [])
    return [{"role": "user", "content": given}] if isinstance(given, str) else list(given)


def objects_in(value: Any) -> Iterator[Json]:
    if isinstance(value, dict):
        yield value
    for inner in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        yield from objects_in(inner)


def subschemas(schema: Any) -> Iterator[Json]:
    if isinstance(schema, dict):
        yield schema
        for name in ("properties", "$defs", "definitions"):
            for inner in (schema.get(name) or {}).values():
                yield from subschemas(inner)
        for inner in (schema.get("items"), *(s for name in ("anyOf", "oneOf", "allOf") for s in schema.get(name, []))):
            yield from subschemas(inner)


def repeated(values: list[Any]) -> set[Any]:
    return {value for value in values if values.count(value) > 1}


def given(holder: Json, *names: str) -> list[str]:
    return [name for name in names if holder.get(name) is not None]


def unknown(holder: Json, known: str) -> set[str]:
    return set(holder) - set(known.split())


def follows(r: Request, first: str, second: str) -> bool:
    return (first, second) in pairwise(r.roles)


def functions(r: Request) -> list[Json]:
    """The tools of the client, in any protocol."""
    tools = r.body.get("tools") or r.body.get("toolConfig", {}).get("tools") or []
    if r.protocol == "gemini":
        groups = [tools] if isinstance(tools, dict) else tools
        return [f for group in groups for f in group.get("functionDeclarations", [])]
    found = [tool.get("function") or tool.get("toolSpec") or tool for tool in tools]
    return [tool for tool in found if "name" in tool]


def schema_of(tool: Json) -> Json:
    found = tool.get("parameters") or tool.get("input_schema") or tool.get("inputSchema", {}).get("json")
    return dict(found or tool.get("parametersJsonSchema") or {})


def root_unions(r: Request) -> list[str]:
    return [name for tool in functions(r) for name in given(schema_of(tool), "anyOf", "oneOf", "allOf")]


def open_strict_objects(r: Request) -> bool:
    schemas = [s for tool in functions(r) if tool.get("strict") for s in subschemas(schema_of(tool))]
    return any(s.get("properties") and s.get("additionalProperties") is not False for s in schemas)
