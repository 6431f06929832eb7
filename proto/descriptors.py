"""Reads and writes descriptors in protoc's text format, so that the build needs no Python package."""

from __future__ import annotations

import ast
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

OPTIONS = "aurora/v1/options.proto"
ADMIN_API = ["aurora/v1/admin.proto", "aurora/v1/rest.proto"]
SET = "google.protobuf.FileDescriptorSet"


@dataclass
class Node:
    """A message. Scalars stay as protoc has printed them."""

    members: list[tuple[str, Node | str]]

    def all(self, name: str) -> list[Any]:
        return [value if isinstance(value, Node) else scalar(value) for key, value in self.members if key == name]

    def get(self, name: str, default: Any = None) -> Any:
        return next(iter(self.all(name)), default)

    def option(self, name: str, default: Any = None) -> Any:
        return self.get("options", Node([])).get(f"[aurora.v1.{name}]", default)


def scalar(text: str) -> Any:
    if text.startswith('"'):
        return ast.literal_eval("b" + text).decode()
    if text in ("true", "false"):
        return text == "true"
    return text if text[0].isalpha() else ast.literal_eval(text)


def parse(lines: Iterator[str]) -> Node:
    node = Node([])
    for line in lines:
        if line == "}":
            break
        name, colon, value = line.partition(": ")
        node.members.append((name, value) if colon else (name.removesuffix(" {"), parse(lines)))
    return node


def protoc(*arguments: str, stdin: bytes = b"") -> bytes:
    command = [os.environ.get("AURORA_PROTOC", "protoc"), *arguments]
    done = subprocess.run(command, input=stdin, stdout=subprocess.PIPE, check=False)
    if done.returncode != 0:
        sys.exit(done.returncode)  # protoc has printed the reason
    return done.stdout


def read(root: Path) -> Node:
    """Returns the descriptors of the admin API and of all that it imports."""
    with tempfile.NamedTemporaryFile() as file:
        protoc(f"-I{root}", "--include_imports", f"--descriptor_set_out={file.name}", *ADMIN_API)
        text = protoc(f"-I{root}", f"--decode={SET}", OPTIONS, stdin=file.read()).decode()
    return parse(line.strip() for line in text.splitlines())


def without_options(node: Node) -> str:
    lines = []
    for name, value in node.members:
        if name.startswith("[aurora.v1.") or name == "json_name" or (name, value) == ("dependency", f'"{OPTIONS}"'):
            continue
        if isinstance(value, str):
            lines.append(f"{name}: {value}")
        elif inner := without_options(value):
            lines.append(f"{name} {{ {inner} }}")
    return "\n".join(lines)


def cpp_messages(root: Path, files: Node) -> dict[str, str]:
    """Returns protoc's C++ files by name, as if there were no options.

    With them every unit would include descriptor.pb.h, and an edit of a help text would compile all of those again.
    """
    with tempfile.TemporaryDirectory() as folder:
        plain = Path(folder, "plain")
        plain.write_bytes(protoc(f"-I{root}", f"--encode={SET}", OPTIONS, stdin=without_options(files).encode()))
        protoc(f"--descriptor_set_in={plain}", f"--cpp_out={folder}", "aurora/v1/policy.proto", *ADMIN_API)
        return {path.name: path.read_text() for path in Path(folder, "aurora/v1").iterdir()}
