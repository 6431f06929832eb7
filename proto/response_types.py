"""Writes the TypeScript types of the admin API's responses, by the JSON mapping of shared/protojson/protojson.h."""

from __future__ import annotations

from descriptors import Node
from policy_schema import Schema, choices_of, types_of

SCALARS = {"TYPE_STRING": "string", "TYPE_BYTES": "string", "TYPE_BOOL": "boolean"}
# The messages that are one value in JSON.
WRAPPERS = {
    "Timestamp": "string",
    "StringList": "string[]",
    "JsonObject": "Record<string, unknown>",
    "SecretText": "string",
}


def type_name(field: Node) -> str:
    """A nested message is named after the outer one too, as in NodeTrafficLink."""
    return "".join(part for part in str(field.get("type_name", "")).split(".") if part[:1].isupper())


def value_type(field: Node, types: dict[str, Node]) -> str:
    inner = type_name(field)
    if field.get("type") == "TYPE_ENUM":
        return " | ".join(f'"{choice}"' for choice in ["", *choices_of(types[inner])["choices"]])
    if field.get("type") == "TYPE_MESSAGE":
        return WRAPPERS.get(inner, inner)
    return SCALARS.get(field.get("type"), "number")


def member(field: Node, types: dict[str, Node]) -> str:
    name, one = field.get("name"), value_type(field, types)
    if field.get("label") == "LABEL_REPEATED":
        return f"{name}: Array<{one}>"
    if field.get("proto3_optional"):
        return f"{name}?: {one}"
    may_be_null = field.get("type") == "TYPE_MESSAGE" and not field.option("always_set")
    return f"{name}: {one} | null" if may_be_null else f"{name}: {one}"


def response_types(files: Node, schema: Schema) -> str:
    """Covers the responses and all that they contain. The types of policy come from the other generated file."""
    types = types_of(files)
    types |= {name + each.get("name"): each for name, outer in types.items() for each in outer.all("nested_type")}
    policy = {message.get("api", name) for name, message in schema.items()}
    wanted = [name for name in types if name.endswith("Response")] + ["SessionState"]
    lines = []
    for name in wanted:  # The list grows while it is read.
        if name in policy:
            lines.append(f'export type {name} = import("../policy/schema.gen").{name};')
            continue
        fields = types[name].all("field")
        lines += [f"export interface {name} {{", *(f"  {member(field, types)};" for field in fields), "}"]
        contained = {type_name(field) for field in fields if field.get("type") == "TYPE_MESSAGE"}
        wanted += sorted(contained - set(wanted) - WRAPPERS.keys())
    return "\n".join(lines)
