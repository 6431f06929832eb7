"""A policy field cannot be declared incompletely, and its options cost the C++ messages nothing."""

from __future__ import annotations

import shutil
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
PROTO = HERE.parents[2] / "proto"
sys.path.insert(0, str(PROTO))

import descriptors  # noqa: E402
from policy_schema import Schema, collect  # noqa: E402

PLAIN = 'label: "Lamps", default: "none", max: 5'


def without_rule(schema: Schema) -> list[str]:
    """Returns the fields after 0.6.0 that do not say what happens beside an older node."""
    lines = map(str.split, (HERE / "fields_of_0.6.0.txt").read_text().splitlines()[1:])
    released = {name: set(map(int, numbers)) for name, *numbers in lines}
    missing = []
    for name, message in schema.items():
        for field in message["fields"]:
            since = tuple(map(int, field.get("since", message.get("since", "0")).split(".")))
            if "number" in field and field["number"] not in released.get(name, ()) and since <= (0, 6, 0):
                missing.append(f"{name}.{field['name']}")
    return missing


def with_fields(**added: str) -> descriptors.Node:
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree(PROTO / "aurora", f"{folder}/aurora")
        path = Path(folder, "aurora/v1/policy.proto")
        for message, line in added.items():
            path.write_text(path.read_text().replace(f"message {message} {{", f"message {message} {{ {line}"))
        return descriptors.read(Path(folder))


class Declarations(unittest.TestCase):
    def test_every_new_field_has_a_rule_for_older_nodes(self) -> None:
        self.assertEqual(without_rule(collect(with_fields())), [], "give each the options `since` and `on_older_node`")

    def test_a_field_without_that_rule_is_found(self) -> None:
        files = with_fields(
            AliasTarget=f"int64 lamps = 900 [(field) = {{{PLAIN}}}];",
            CapacitySpec=f"int64 lamps = 900 [(field) = {{{PLAIN}}}];",
            RateLimits=f'int64 lamps = 900 [(field) = {{{PLAIN}, since: "0.6.0", on_older_node: ACCEPT}}];',
            McpPin=f'int64 lamps = 900 [(field) = {{{PLAIN}, since: "0.7.0", on_older_node: ACCEPT}}];',
        )
        self.assertEqual(without_rule(collect(files)), ["RateLimits.lamps", "AliasTarget.lamps", "CapacitySpec.lamps"])

    def test_an_incomplete_field_stops_the_build(self) -> None:
        files = with_fields(
            AliasTarget="int64 lamps = 900;",
            AliasSpec=f"int64 lamps = 900 [(field) = {{{PLAIN}}}];",
            McpPin='string lamp = 900 [(field) = {since: "0.7", when: "lit=true"}];',
            WebhookConfig="repeated WebhookSpec lamps = 900;",
        )
        with self.assertRaises(SystemExit) as stopped:
            collect(files)
        for error in (
            "AliasTarget.lamps needs a `label`",
            "AliasTarget.lamps needs a `default`",
            "AliasTarget.lamps needs a `max`",
            "AliasSpec.lamps needs a field of the same name and type in Alias",
            "McpPin.lamp needs `max_bytes`",
            "McpPin.lamp needs both `since` and `on_older_node`",
            "McpPin.lamp needs a version",
            "McpPin.lamp needs the name of a sibling",
            "WebhookConfig.lamps needs a `key`",
        ):
            self.assertIn(error, str(stopped.exception))

    def test_options_do_not_reach_the_cpp_messages(self) -> None:
        bare = descriptors.cpp_messages(PROTO, with_fields(McpPin="int64 lamps = 900;"))
        declared = descriptors.cpp_messages(PROTO, with_fields(McpPin=f"int64 lamps = 900 [(field) = {{{PLAIN}}}];"))
        self.assertTrue(bare == declared)
        self.assertIn("set_lamps", bare["policy.pb.h"])
        self.assertFalse(any("options.pb.h" in text or "descriptor.pb.h" in text for text in bare.values()))


if __name__ == "__main__":
    unittest.main()
