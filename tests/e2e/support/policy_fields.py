"""The declared policy fields, and valid entities that together give each of them a value other than its default.

A new field gets its value from its options. Only one with a check of its own needs an entry in VALUES or VARIANTS.
"""

from __future__ import annotations

import copy
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

from support.node import Node
from support.released import admin

Json = dict[str, Any]
Steps = tuple[str | int, ...]

ROOT = Path(__file__).resolve().parents[3]
SCHEMA: dict[str, Json] = json.loads(subprocess.check_output([sys.executable, ROOT / "proto/generate.py", "json"]))
KINDS = [message["kind"] for message in SCHEMA.values() if "kind" in message]
_ROWS = re.findall(r'KindInfo\{\{k(\w+), "(.+?)", ".+?", "(.+?)"', (ROOT / "shared/schema/kinds.h").read_text())
REST = {kind: rest for kind, rest, _ in _ROWS}
GROUP = {kind: group for kind, _, group in _ROWS}

URL = "http://{host}:9400/v1"  # the node's own demo provider
BY_FORMAT = {"URL": URL, "USER_PATH": "/team", "CAPABILITY": "auto_cache=true", "TOOL_PATTERN": "wiki/read"}
BY_TYPE = {"time": "2099-01-01T00:00:00Z", "json": {"top_k": [3]}, "secret": "a-secret-of-some-length"}
VALUES: Json = {
    "scope": "path:/team",
    "CreditSpec.period": "day",
    "CreditSpec.time_zone": "Atlantic/Reykjavik",  # Its days end when the sample of expires_at does.
    "sha256": "ab" * 32,
    "url": URL,
    "authorization_url": URL,
    "McpServerSpec.url": URL + "?",
    "WebhookSpec.secret": "whsec_" + "a" * 32,
    "RegexBlockConfig.patterns": ["a{1,3} ", "b"],
    "GuardrailSpec.action": "monitor",
    "chunk_bytes": 2048,
    "CapacitySpec.models": ["demo/a*", "demo/b"],
    "PricingSpec.effective_from": "2020-01-01T00:00:00Z",
}
# These fields of a team are stored as budgets, which outlast it.
TEAM_BUDGETS = {"budget_usd": "", "person_budget_usd": "/*"}
# Fields that exclude each other are in different entities. None leaves a field out.
VARIANTS: dict[str, list[Json]] = {
    "Provider": [{"type": "azure", "client_credential": None}, {"type": "bedrock"}],
    "Guardrail": [
        *({"type": field["name"]} for field in SCHEMA["GuardrailSpec"]["fields"] if "oneof" in field),
        {"type": "pii_redact", "restore": None},
    ],
    "Workflow": [{"WorkflowFeatures.guardrails": None}, {"WorkflowSpec.guardrails": None}],
    "McpServer": [
        {"as_person": "relay", "header": None},
        {"as_person": "exchange", "header": None},
        dict.fromkeys(["as_person", "token_url", "client_id", "oauth_scope"]),
    ],
}


def settable(message: str, omit: str = "") -> list[Json]:
    fields = [field for field in SCHEMA[message]["fields"] if not field.get("internal") and field["name"] != omit]
    return sorted(fields, key=lambda field: "when" in field or "oneof" in field)  # those depend on the others


def applies(field: Json, entity: Json) -> bool:
    if "when" not in field:
        return "oneof" not in field or entity["type"] == field["name"]
    sibling, values = re.split("!?=", field["when"])
    return (str(entity.get(sibling)).lower() in values.split("|")) != ("!=" in field["when"])


def value_of(field: Json, given: Json) -> Any:
    if "message" in field:
        return filled(field["message"], given, field.get("omit", ""))
    if "choices" in field:
        return [choice for choice in field["choices"] if choice != field.get("default")][-1]
    if field["type"] == "bool":
        return field["default"] != "true"
    if field["type"] in ("integer", "double"):
        return min(field["number"] + 2, field.get("max", 100)) - (0.25 if field["type"] == "double" else 0)
    return BY_TYPE.get(field["type"]) or BY_FORMAT.get(field.get("format", "")) or field.get("example", field["name"])


def filled(message: str, given: Json, omit: str = "") -> Json:
    entity: Json = {}
    for field in settable(message, omit):
        made = [value_of(field, given)] if field.get("list") else value_of(field, given)
        value = given.get(f"{message}.{field['name']}", given.get(field["name"], made))
        if value is not None and applies(field, entity):
            entity[field.get("oneof", field["name"])] = value
    return entity


def samples(kind: str, host: str) -> list[Json]:
    entities = [filled(f"{kind}Spec", VALUES | variant) for variant in VARIANTS.get(kind, [{}])]
    return list(json.loads(json.dumps(entities).replace("{host}", host)))


def walk(message: str, entity: Json, above: Steps = ()) -> Iterator[tuple[Steps, Json, Any]]:
    """Yields the path, declaration and value of each field of the entity, a message before its fields."""
    for field in settable(message):
        member = field.get("oneof", field["name"])
        if member in entity and applies(field, entity):
            steps, value = (*above, member), entity[member]
            yield steps, field, value
            if "message" in field and field.get("list"):
                for i, row in enumerate(value):
                    yield from walk(field["message"], row, (*steps, i))
            elif "message" in field:
                yield from walk(field["message"], value, steps)


def path_of(steps: Steps) -> str:
    return "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in steps)[1:]


def at(value: Any, steps: Steps) -> Any:
    return at(value[steps[0]], steps[1:]) if steps else value


def with_value(entity: Json, steps: Steps, value: Any) -> Json:
    changed = copy.deepcopy(entity)
    at(changed, steps[:-1])[steps[-1]] = value
    return changed


def name_of(kind: str, entity: Json) -> str:
    """Returns the name of the entity in a policy file."""
    form = {
        "Model": "{provider}/{id}",
        "ModelOverride": "{selector}",
        "Workflow": "{provider}/{model}#{user_path}",
        "Pricing": "{selector}@{effective_from}",
        "Budget": "{scope}@{period}",
        "Team": "{path}",
    }
    return form.get(kind, "@".join(f"{{{part}}}" for part in ("scope", "name") if part in entity)).format_map(entity)


def write(node: Node, kind: str, entity: Json) -> Any:
    """Returns the response, whatever its status."""
    posted = kind not in ("Provider", "Model", "Alias", "ModelOverride")
    path = f"/admin/api/v1/{REST[kind]}" + ("" if posted else "/" + quote(name_of(kind, entity), safe=""))
    return node.request(node.rest, "POST" if posted else "PUT", path, entity, {"authorization": f"Bearer {node.token}"})


def stored(node: Node, kind: str) -> list[Json]:
    entities = admin(node, "GET", REST[kind])[REST[kind].replace("-", "_")]
    return [entity for entity in entities if entity.get("source") != "environment"]


def clear(node: Node, kind: str) -> None:
    for entity in stored(node, kind):
        name = entity["id"] if kind in ("AuthKey", "Workflow") else name_of(kind, entity)
        admin(node, "DELETE", f"{REST[kind]}/{quote(name, safe='')}" + ("?disable_keys=true" if kind == "Team" else ""))
        for amount, below in TEAM_BUDGETS.items():
            if entity.get(amount):
                admin(node, "DELETE", "budgets/" + quote(f"path:{name}{below}@month", safe=""))


def assert_stored(node: Node, kind: str, entity: Json) -> None:
    """The only entity of the kind has all these values, and shows only the end of each secret."""
    [found] = stored(node, kind)
    for steps, field, value in walk(f"{kind}Spec", entity):
        if field["type"] == "secret":
            shown = at(found, steps[:-1]).get("redacted_value") or at(found, steps)
            assert "…" in shown and value.endswith(shown.partition("…")[2]), steps
        elif "message" not in field:
            assert at(found, steps) == value, steps
