"""No declared field silently widens access when it is blank, 0 or misspelt."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest
from support import policy_fields as fields
from support.node import Node
from support.policy_fields import KINDS, Json, Steps
from support.released import admin

OPEN_DEFAULTS = {"no limit", "any", "any size", "all users", "all regions", "learned from the provider", "unchanged"}
LIFTED_BY_OMISSION = {"IF_WIDER", "IF_NARROWER", "IF_LATER", "IF_ANY_PART", "IF_LOWER", "IF_HIGHER_OR_ZERO"}
# The options of these fields do not show that they restrict.
OTHER_RESTRICTIONS = {"user_path", "owner", "person_header", "person_from_body", "enabled", "weight", "models"}
OTHER_RESTRICTIONS |= {"pinned", "deny_unowned_objects", "guardrails", "patterns", "roles", "direction", "rules"}
# A blank leaves the stored amount or the default threshold, or the document's name has the value.
HARMLESS_BLANKS = {"imported_usd", "alert_percent", "Workflow.provider", "Workflow.model"}
# What a misspelt name in these fields fails to match is not allowed, or is not served.
FAIL_CLOSED = {"allowed_models", "user_paths", "listed_models", "McpServer.user_path", "Credit.scope"}
FAIL_CLOSED |= {"Alias.model", "search_model", "context_window_fallbacks", "content_policy_fallbacks"}
# These declare a name, or restrict no client.
DECLARED = {"Team.path", "Alias.name", "Capacity.models", "Pricing.selector"}


@pytest.fixture(scope="module")
def node(shared: Node) -> Node:
    admin(shared, "PUT", "teams/team", {})
    return shared


def is_among(names: set[str], kind: str, field: Json) -> bool:
    return field["name"] in names or f"{kind}.{field['name']}" in names


def restricts(field: Json) -> bool:
    is_open = field.get("default") in OPEN_DEFAULTS or field.get("loosens") in LIFTED_BY_OMISSION
    return is_open or field["name"] in OTHER_RESTRICTIONS


def each_field(node: Node, kind: str) -> Iterator[tuple[Json, Steps, Json]]:
    for entity in fields.samples(kind, node.host):
        assert dry_run(node, kind, entity).status == 200
        for steps, field, _ in fields.walk(f"{kind}Spec", entity):
            yield entity, steps, field


def dry_run(node: Node, kind: str, entity: Json, name: str = "") -> Any:
    """Sends the entity as a YAML file, in which the text BLANK is left out."""
    spec = json.dumps(entity).replace('"BLANK"', "")
    text = f"kind: {kind}\nname: {json.dumps(name or fields.name_of(kind, entity))}\nspec: {spec}\n"
    headers = {"authorization": f"Bearer {node.token}", "content-type": "application/yaml"}
    return node.request(node.rest, "POST", "/admin/api/v1/apply?dry_run=true", text.encode(), headers)


def is_rejected(response: Any, words: str) -> bool:
    return bool(response.status == 400 and words in response.json()["error"]["message"])


@pytest.mark.parametrize("kind", KINDS)
def test_a_blank_restriction_is_rejected(node: Node, kind: str) -> None:
    accepted = []
    for entity, steps, field in each_field(node, kind):
        if restricts(field) and not is_among(HARMLESS_BLANKS, kind, field):
            response = dry_run(node, kind, fields.with_value(entity, steps, "BLANK"), fields.name_of(kind, entity))
            accepted += [] if is_rejected(response, f"{field['name']}: has no value") else [steps]
    assert accepted == []


@pytest.mark.parametrize("kind", KINDS)
def test_a_zero_is_rejected_or_stays_apart_from_the_default(node: Node, kind: str) -> None:
    for entity, steps, field in each_field(node, kind):
        is_literal = field.get("default", "0") == "0" or field.get("zero") == "LITERAL"
        if field["type"] not in ("integer", "double") or is_literal:
            continue
        zero, unset = (dry_run(node, kind, fields.with_value(entity, steps, value)) for value in (0, None))
        if zero.status == 200 and unset.status == 200:
            assert written(zero) != written(unset), steps
        else:
            assert zero.status in (200, 400), steps
        if field.get("zero") == "REJECTED":
            assert is_rejected(zero, f"{fields.path_of(steps)}: 0 is not allowed"), steps


def written(response: Any) -> list[Json]:
    entities = [document["after"] or {} for document in response.json()["documents"]]
    return [{name: value for name, value in one.items() if not name.endswith(("_at", "id"))} for one in entities]


@pytest.mark.parametrize("kind", KINDS)
def test_a_misspelt_field_is_rejected(node: Node, kind: str) -> None:
    for entity, steps, _ in each_field(node, kind):
        misspelt = fields.with_value(entity, (*steps[:-1], f"{steps[-1]}x"), fields.at(entity, steps))
        del fields.at(misspelt, steps[:-1])[steps[-1]]
        assert dry_run(node, kind, misspelt, fields.name_of(kind, entity)).status == 400, steps


def misspelling_for(kind: str, field: Json) -> str:
    if field["name"] == "scope":
        return "path:/taem"
    if field.get("format") == "USER_PATH":
        return "/taem"
    if kind == "Workflow":
        return {"provider": "dmeo", "model": "demo-solw"}.get(field["name"], "")
    return "demo/demo-solw" if field.get("format") == "MODEL_PATTERN" or field["name"] == "selector" else ""


@pytest.mark.parametrize("kind", KINDS)
def test_a_misspelt_name_is_rejected_unless_it_fails_closed(node: Node, kind: str) -> None:
    node.await_model_lists()
    accepted = []
    for entity, steps, field in each_field(node, kind):
        name = misspelling_for(kind, field)
        restricts_nothing = kind == "Workflow" and "guardrails" not in entity
        if name and not restricts_nothing and not is_among(FAIL_CLOSED | DECLARED, kind, field):
            response = dry_run(node, kind, fields.with_value(entity, steps, [name] if field.get("list") else name))
            accepted += [] if is_rejected(response, "; write ") else [steps]
    assert accepted == []
