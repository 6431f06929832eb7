"""This version accepts, stores and rejects generated values as 0.6.0 does, apart from recognized mistakes."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import pytest
from support import policy_fields as fields
from support.node import Node
from support.policy_fields import Json
from support.released import LATEST, Versioned, programs

NUMBERS = [-2, -1, 0, -0.0, 0.001, 1, 2**31 - 1, 2**63 - 1]
TEXTS = ["", " a", "a b", "a/b", "a/", "/", "/a", "/a/", "*", "a*", "a*b", "@a", "a\n", "\x01", "é", "ftp://a", "key:a"]
TIMES = ["1969-12-31T23:59:59Z", "1970-01-01T00:00:00Z", "2020-01-01T00:00:00.5Z", "9999-12-31T23:59:59Z"]
KEPT = ("AuthKey", "Provider", "Model", "Alias", "ModelOverride")  # The others cannot be created twice.
# The changelog has the steps for a price without these rates, and for Presidio without roles.
OMITTED_DIFFERENTLY = ("input_per_mtok", "output_per_mtok", "prices", "roles")
# The helpers cannot delete a team of 0.6.0, and no boundary value makes a valid calendar.
COMPARED = [kind for kind in fields.KINDS if kind not in ("Team", "Calendar")]
OF_THE_NODE = ("created_at", "updated_at", "propagation", "warnings", "id", "value", "redacted_value")


@pytest.fixture(scope="module")
def released() -> Iterator[Node]:
    node = Versioned()
    node.provider, node.programs = node.host, programs(LATEST)
    try:
        yield node.start()
    finally:
        node.stop()


def single_values(field: Json) -> list[Any]:
    if field["type"] in ("integer", "double"):
        return NUMBERS + [field[bound] + step for bound in ("min", "max") if bound in field for step in (-1, 0, 1)]
    if field["type"] in ("string", "secret"):
        size = field.get("max_bytes", 128)
        return [*TEXTS, *field.get("choices", []), "x" * size, "x" * (size + 1), "x" * 40_000]
    return list(
        {"time": TIMES, "bool": [True, False], "enum": ["", *field.get("choices", [])]}.get(field["type"], [{}])
    )


def boundary_values(field: Json, value: Any) -> list[Any]:
    if not field.get("list"):
        return single_values(field) + ([] if field["name"] == "effective_from" else [None])  # that one would be "now"
    key, first = field.get("key"), value[0]
    if key and field["max_items"] > 1000:
        first = {}  # keeps the body below the API's limit
    most = [first | {key: f"k{i}"} if key else first for i in range(field["max_items"] + 1)]
    return [None, [], value * 2, most[1:], most] + [[one] for one in single_values(field)]


def is_newer(field: Json) -> bool:
    return tuple(map(int, field.get("since", "0").split("."))) > (0, 6, 0)


def has_newer_type(kind: str, entity: Json) -> bool:
    """The field that configures a type of guardrail has that type's name."""
    return any(field["name"] == entity.get("type") and is_newer(field) for field in fields.settable(f"{kind}Spec"))


def outcome(node: Node, kind: str, entity: Json) -> tuple[int, Json]:
    response = fields.write(node, kind, entity)
    if response.status < 300 and kind not in KEPT:
        fields.clear(node, kind)
    body = response.json()
    if "error" in body:
        # A new field can turn the list of all fields into a suggestion.
        message = re.sub("(?<=no such field).*", "", body["error"]["message"])
        body["error"]["message"] = set(re.findall(r"[^\s,;]+", message))
    return response.status, {name: value for name, value in body.items() if name not in OF_THE_NODE}


def keeps(new: Any, old: Any) -> bool:
    """A response may only have gained members, and an error message words, such as new choices."""
    if isinstance(new, set) and isinstance(old, set):
        return new >= old
    if isinstance(new, dict) and isinstance(old, dict):
        return all(name in new and keeps(new[name], value) for name, value in old.items())
    if isinstance(new, list) and isinstance(old, list):
        return len(new) == len(old) and all(map(keeps, new, old, strict=True))
    return bool(new == old) or (new is None and old == 0)


def is_recognized_mistake(field: Json, value: Any, body: Json) -> bool:
    """Such a value is now rejected or honoured; test_restricting_fields.py covers it."""
    if field["name"] in OMITTED_DIFFERENTLY and value in (None, [], [{}]):
        return True
    return ("zero" in field and value == 0) or {"so", "would"} <= body.get("error", {}).get("message", set())


@pytest.mark.parametrize("kind", [kind for kind in COMPARED if not is_newer(fields.SCHEMA[f"{kind}Spec"])])
def test_each_boundary_value_has_the_released_result(shared: Node, released: Node, kind: str) -> None:
    differences, statuses = [], []
    for entity in fields.samples(kind, shared.host):
        if has_newer_type(kind, entity):
            continue
        for steps, field, _ in reversed(list(fields.walk(f"{kind}Spec", entity))):
            if is_newer(field):
                del fields.at(entity, steps[:-1])[steps[-1]]
        for steps, field, value in fields.walk(f"{kind}Spec", entity):
            for other in boundary_values(field, value):
                changed = fields.with_value(entity, steps, other)
                if field.get("fixed") and len(str(other)) > 1000:
                    continue  # it does not fit into a URL
                if has_newer_type(kind, changed):
                    continue
                new, old = outcome(shared, kind, changed), outcome(released, kind, changed)
                statuses.append(old[0])
                if not keeps(list(new), list(old)) and not is_recognized_mistake(field, other, new[1]):
                    differences.append(f"{fields.path_of(steps)}={other!r:.40}: {new!s:.300} instead of {old!s:.300}")
    accepted = sum(status < 300 for status in statuses)
    print(
        f"{kind}: {len(statuses)} values, {accepted} accepted, {len(differences)} differences", *differences, sep="\n"
    )
    assert 0 < accepted < len(statuses) and not differences
