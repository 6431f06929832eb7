"""JSON that may have comments and trailing commas. Of two members with one name, the last counts."""

from __future__ import annotations

import json
from dataclasses import dataclass, field

from .document import Document

DEPTH_MAX = 200
BLANK = r"(?:[ \t\r\n]+|//[^\n]*|/\*[\s\S]*?\*/)*"
STRING = r'"[^"\\\n]*(?:\\.[^"\\\n]*)*"'
SCALAR = STRING + r"|true|false|null|-?[0-9][0-9.eE+-]*"


@dataclass
class Value:
    begin: int
    end: int = 0
    members: list[Value] = field(default_factory=list)
    # As a member of an object:
    name: str = ""
    lead: int = 0  # behind the brace or comma before it
    name_at: int = 0
    comma: int = 0  # the one behind it; 0: there is none


class Jsonc(Document):
    def scalar(self, pattern: str, at: int, what: str) -> tuple[object, int]:
        end = self.skip(pattern, at)
        try:
            return json.loads(self.text[at:end]), end
        except ValueError:
            raise self.error(at, f"expected {what}") from None

    def parse(self, at: int, depth: int) -> Value:
        value = Value(self.skip(BLANK, at))
        closer = {"{": "}", "[": "]"}.get(self.text[value.begin : value.begin + 1])
        if closer is None:
            value.end = self.scalar(SCALAR, value.begin, "a value")[1]
            return value
        if depth == DEPTH_MAX:
            raise self.error(at, "nested too deeply")
        lead = value.begin + 1
        while not self.text.startswith(closer, at := self.skip(BLANK, lead)):
            member = self.parse_member(at, depth + 1) if closer == "}" else self.parse(at, depth + 1)
            value.members.append(member)
            member.lead, lead = lead, self.skip(BLANK, member.end)
            if self.text.startswith(",", lead):
                member.comma, lead = lead, lead + 1
            elif not self.text.startswith(closer, lead):
                raise self.error(lead, f"expected , or {closer}")
        value.end = at + 1
        return value

    def parse_member(self, at: int, depth: int) -> Value:
        name, end = self.scalar(STRING, at, "a name")
        if not self.text.startswith(":", end := self.skip(BLANK, end)):
            raise self.error(end, "expected :")
        member = self.parse(end + 1, depth)
        member.name, member.name_at = str(name), at
        return member

    def exchange(self, path: list[str], value: str | None) -> str | None:
        if self.skip(BLANK, self.start) == len(self.text):
            if value is None:
                return None
            self.splice(self.start, self.start, "{}" + self.newline)
        root = parent = found = self.parse(self.start, 0)
        if (end := self.skip(BLANK, root.end)) < len(self.text):
            raise self.error(end, "expected the end of the file")
        for depth, name in enumerate(path):
            parent = found
            if self.text[parent.begin] != "{":
                raise self.error(parent.begin, "expected an object")
            named = [member for member in parent.members if member.name == name]
            if not named:
                if value is not None:
                    self.insert(parent, path, depth, value, self.indent_of(root))
                return None
            found = named[-1]
        before = self.text[found.begin : found.end]
        if value is not None:
            self.splice(found.begin, found.end, value)
        elif self.remove(parent, found) and len(path) > 1:
            self.exchange(path[:-1], None)
        return before

    def indent_of(self, root: Value) -> str:
        line = self.text[: root.members[0].name_at].rpartition("\n")[2] if root.members else ""
        return line if line.isspace() else "  "

    def insert(self, parent: Value, path: list[str], depth: int, value: str, indent: str) -> None:
        """As the first member, so that no other line changes."""
        for level in range(len(path), depth, -1):
            text = f'{self.newline}{indent * level}"{path[level - 1]}": {value}'
            value = f"{{{text}{self.newline}{indent * (level - 1)}}}"
        if parent.end - parent.begin == 2:
            self.splice(parent.begin, parent.end, value)
        else:
            self.splice(parent.begin + 1, parent.begin + 1, text + ("," if parent.members else ""))

    def remove(self, parent: Value, member: Value) -> bool:
        """True if that leaves `parent` without members and comments."""
        size = len(self.text)
        if member.comma:
            self.splice(member.comma, member.comma + 1, "")
        self.splice(member.name_at if self.text[member.lead : member.name_at].strip() else member.lead, member.end, "")
        if not member.comma and len(parent.members) > 1:
            self.splice(member.lead - 1, member.lead, "")
        end = parent.end - (size - len(self.text))
        if self.text[parent.begin + 1 : end - 1].strip():
            return False
        self.splice(parent.begin, end, "{}")
        return True
