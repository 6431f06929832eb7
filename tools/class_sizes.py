"""Counts the methods that each C++ class declares, for tools/lint.

This reads tokens, not types: a member is a method if a parameter list follows its name before any initializer.
Overloads, inline accessors, operators, constructors and destructors count, also when defaulted or deleted. Friends do
not. A nested class counts on its own.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass

IGNORED = re.compile(
    r"""//[^\n]*|/\*[\s\S]*?\*/|R"(\w*)\([\s\S]*?\)\1"|"(?:\\.|[^"\\\n])*"|\b\d[\w']*|'(?:\\.|[^'\\\n])+'"""
    r"|^[ \t]*\#(?:\\\n|[^\n])*|\[\[[\w:, ]*\]\]",
    re.M,
)
TOKEN = re.compile(r"\boperator\b\s*(?:\(\))?[^(]*|\w+|::|->|\S")
CLOSING = {"(": ")", "[": "]", "{": "}"}
# Words whose parentheses are no parameter list: specifiers and macros.
SPECIFIER = re.compile(r"alignas|decltype|explicit|requires|__attribute__|[A-Z][A-Z0-9]*_[A-Z0-9_]+")
NOT_MEMBERS = {"friend", "using", "typedef", "static_assert"}


@dataclass
class Node:
    """A token, or an opening bracket with everything up to its closing one."""

    text: str
    offset: int
    inside: list[Node]


@dataclass
class ClassSize:
    name: str
    line: int
    methods: int


def parse(code: str) -> list[Node]:
    stack = [Node("", 0, [])]
    for token in TOKEN.finditer(code):
        if token[0] == CLOSING.get(stack[-1].text):
            stack.pop()
            continue
        node = Node(token[0], token.start(), [])
        stack[-1].inside.append(node)
        if node.text in CLOSING:
            stack.append(node)
    return stack[0].inside


def declarations(nodes: list[Node]) -> Iterator[list[Node]]:
    """Splits a scope after each `;` and each body. Template arguments and specifiers are left out."""
    found: list[Node] = []
    depth = 0  # of angle brackets
    initializer = False
    for node, following in zip(nodes, [*nodes[1:], Node(";", 0, [])], strict=False):
        if node.text == "<" and not initializer:
            depth += 1
        elif depth and node.text != ";":
            depth -= node.text == ">"
        elif node.text == "(" and found and SPECIFIER.fullmatch(found[-1].text):
            found.pop()
        else:
            found.append(node)
            initializer |= node.text == "="
            # In `A() : a{1}, b{2} {}` only the last braces are the body.
            if node.text == ";" or (node.text == "{" and not initializer and following.text not in (",", "{")):
                yield found
                found, depth, initializer = [], 0, False


def is_method(declaration: list[Node]) -> bool:
    for node, following in zip(declaration, declaration[1:], strict=False):
        if node.text in NOT_MEMBERS or node.text in ("=", "{"):
            return False
        if node.text == "(":
            points_to_function = following.text == "(" and any(inner.text in "*&" for inner in node.inside[:3])
            return not points_to_function
    return False


def class_name(declaration: list[Node]) -> str | None:
    """The name of the class that this declaration defines; None if it defines none."""
    words = [node.text for node in declaration]
    key = next((i for i, word in enumerate(words) if word in ("class", "struct", "union")), None)
    if key is None or words[-1] != "{" or {"enum", "(", "="} & set(words):
        return None
    name = words[key + 1 : -1]
    return "".join(word for word in name[: name.index(":") if ":" in name else None] if word != "final")


def classes_in(nodes: list[Node], code: str, outer: str) -> Iterator[ClassSize]:
    for declaration in declarations(nodes):
        name = class_name(declaration)
        if name is not None:
            body = declaration[-1]
            methods = sum(is_method(member) for member in declarations(body.inside))
            yield ClassSize(outer + name, code.count("\n", 0, body.offset) + 1, methods)
        for node in declaration:
            if node.text == "{":
                yield from classes_in(node.inside, code, outer if name is None else f"{outer}{name}::")


def class_sizes(text: str) -> list[ClassSize]:
    """Every class, struct and union that the source text defines."""
    code = IGNORED.sub(lambda ignored: " " + "\n" * ignored[0].count("\n"), text)
    return list(classes_in(parse(code), code, ""))
