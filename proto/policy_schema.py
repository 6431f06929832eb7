"""Collects the messages of policy with their options (aurora/v1/options.proto), and rejects incomplete declarations."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator
from typing import Any

from descriptors import Node

Rule = dict[str, Any]
Schema = dict[str, Rule]

TYPES = {
    "TYPE_STRING": "string",
    "TYPE_BOOL": "bool",
    "TYPE_DOUBLE": "double",
    "TYPE_INT32": "integer",
    "TYPE_INT64": "integer",
    "TYPE_UINT32": "integer",
    "TYPE_ENUM": "enum",
    "TYPE_MESSAGE": "message",
}
# The messages that are one value in JSON.
WRAPPERS = {"Timestamp": "time", "StringList": "string", "JsonObject": "json", "SecretText": "secret"}
DEFAULT_MAX_ITEMS = 1000


def options_of(node: Node, extension: str) -> Rule:
    options = node.option(extension, Node([]))
    return {name: options.all(name) if name == "choices" else options.get(name) for name, _ in options.members}


def type_name(field: Node) -> str:
    return str(field.get("type_name", "")).rpartition(".")[2]


def choices_of(enum: Node) -> Rule:
    values = enum.all("value")
    prefix = os.path.commonprefix([value.get("name") for value in values]).rpartition("_")[0] + "_"
    named = {value.get("name").removeprefix(prefix).lower(): value for value in values[1:]}
    labels = [value.option("label", name.replace("_", " ").capitalize()) for name, value in named.items()]
    return {"choices": list(named), "choice_labels": labels}


def field_rule(field: Node, message: Node, types: dict[str, Node]) -> Rule:
    rule = {"name": field.get("name"), **options_of(field, "field")}
    inner = type_name(field)
    rule["type"] = "secret" if rule.pop("secret", False) else WRAPPERS.get(inner) or TYPES.get(field.get("type"))
    if field.get("label") == "LABEL_REPEATED" or inner == "StringList":
        rule = {"max_items": DEFAULT_MAX_ITEMS, "list": True} | rule
    if field.get("type") == "TYPE_MESSAGE" and field.get("label") != "LABEL_REPEATED":
        rule["nullable"] = True
    if field.get("proto3_optional"):
        rule["optional"] = True
    elif field.get("oneof_index") is not None:
        rule["oneof"] = message.all("oneof_decl")[field.get("oneof_index")].get("name")
    if rule["type"] == "enum":
        rule |= choices_of(types[inner])
    elif rule["type"] == "bool":
        rule.setdefault("default", "false")
    elif rule["type"] == "message" and not rule.get("internal"):
        rule["message"] = inner
    elif rule["type"] in ("integer", "double") and not rule.get("optional") and rule.get("default", "0") != "0":
        rule.setdefault("zero", "REJECTED")
    return rule


def add_message(name: str, types: dict[str, Node], schema: Schema) -> None:
    """Adds the message after those that it contains. `number` is that of the stored field."""
    if name not in types:
        sys.exit(f"{name}: maps and nested types are not supported; use a repeated message with the option `key`")
    rule = options_of(types[name], "policy")
    fields = {
        field.get("name"): field_rule(field, types[name], types) | {"number": field.get("number")}
        for field in types[name].all("field")
    }
    api = types[rule.get("api", name)]
    for field in api.all("field"):
        shown = field_rule(field, api, types)
        stored = fields.setdefault(shown["name"], shown if "label" in shown else shown | {"internal": True})
        stored["in_api"] = all(stored.get(part) == shown.get(part) for part in ("type", "list"))
    for each in fields.values():
        if "planned" in rule:
            each.setdefault("planned", rule["planned"])
        if "message" in each and each["message"] not in schema:
            add_message(each["message"], types, schema)
    schema[name] = rule | {"fields": list(fields.values())}


def has_secret(field: Rule, schema: Schema) -> bool:
    inner = schema[field["message"]]["fields"] if "message" in field else []
    return field["type"] == "secret" or any(has_secret(each, schema) for each in inner)


def version_errors(rule: Rule) -> Iterator[str]:
    if ("since" in rule) != ("on_older_node" in rule):
        yield "needs both `since` and `on_older_node`"
    if not re.fullmatch(r"\d\d?\.\d\d?\.\d\d?", rule.get("since", "0.0.0")):
        yield 'needs a version such as "0.7.0" in `since`'


def field_errors(field: Rule, message: Rule, schema: Schema) -> Iterator[str]:
    yield from version_errors(field)
    if field.get("internal"):
        return
    kind, form, is_list = field["type"], field.get("format", "PLAIN"), field.get("list", False)
    if kind is None or (is_list and kind not in ("string", "enum", "message")):
        yield "has a type that forms and flags do not support"
    if "label" not in field:
        yield "needs a `label`, or `internal`"
    if not field.get("in_api"):
        yield f"needs a field of the same name and type in {message['api']} of admin.proto"
    if not {"default", "required"} & field.keys() and (kind != "message" or is_list):
        yield "needs a `default`, or `required`"
    if kind in ("integer", "double") and form != "CUSTOM" and "max" not in field:
        yield "needs a `max`"
    if kind == "string" and form in ("PLAIN", "PROSE") and not {"max_bytes", "choices"} & field.keys():
        yield "needs `max_bytes`, `choices` or a `format`"
    if "when" in field and re.split("!?=", field["when"])[0] not in [each["name"] for each in message["fields"]]:
        yield "needs the name of a sibling in `when`"
    if kind == "message" and is_list and ("key" in field or has_secret(field, schema)):
        inner = schema[field["message"]]["fields"]
        if field.get("key") not in [each["name"] for each in inner if each["type"] == "string" and "list" not in each]:
            yield "needs a `key` that names a string of its rows"


def types_of(files: Node) -> dict[str, Node]:
    """Returns Aurora's messages and enums by name."""
    return {
        each.get("name"): each
        for file in files.all("file")
        if file.get("package") == "aurora.v1"
        for each in file.all("message_type") + file.all("enum_type")
    }


def collect(files: Node) -> Schema:
    types = types_of(files)
    schema: Schema = {}
    for name, node in types.items():
        if "kind" in options_of(node, "policy"):
            add_message(name, types, schema)
    errors = []
    for name, message in schema.items():
        errors += [f"{name} {error}" for error in version_errors(message)]
        for field in message["fields"]:
            errors += [f"{name}.{field['name']} {error}" for error in field_errors(field, message, schema)]
            if has_secret(field, schema):
                field["has_secret"] = True
    if errors:
        sys.exit("\n".join(f"policy.proto: {error}" for error in errors))
    return schema
