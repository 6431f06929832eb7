"""TOML, read as far as is needed to find where each key, value and table header is."""

from __future__ import annotations

from dataclasses import dataclass

from .document import Document

BLANK = r"(?:[ \t\r\n]+|#[^\n]*)*"
SPACE = r"[ \t]*"
LINE_STRING = r""""(?:[^"\\\n]|\\.)*"|'[^'\n]*'"""
STRING = r'"""(?:[^\\]|\\[\s\S])*?"{3,5}' + r"|'''[\s\S]*?'{3,5}" + rf"|(?!\"\"\"|''')(?:{LINE_STRING})"


@dataclass
class Statement:
    table: list[str]
    key: list[str]  # empty for a table header
    begin: int
    value: tuple[int, int]
    end: int  # behind its line


class Toml(Document):
    def parse_key(self, at: int) -> tuple[list[str], int]:
        parts: list[str] = []
        while True:
            at = self.skip(SPACE, at)
            if (end := self.skip(rf"[A-Za-z0-9_-]+|{LINE_STRING}", at)) == at or len(parts) == 32:
                raise self.error(at, "expected a key")
            parts.append(self.text[at + 1 : end - 1] if self.text[at] in "\"'" else self.text[at:end])
            if not self.text.startswith(".", at := self.skip(SPACE, end)):
                return parts, at
            at += 1

    def value_end(self, begin: int) -> int:
        at, end, depth = begin, begin, 0
        while at < len(self.text) and self.text[at] not in "#\r\n":
            depth += (self.text[at] in "[{") - (self.text[at] in "]}")
            if (end := self.skip(STRING, at) if self.text[at] in "\"'" else at + 1) == at:
                raise self.error(at, "the string does not end")
            at = self.skip(BLANK if depth else SPACE, end)
        if depth or end == begin:
            raise self.error(begin, "expected a value")
        return end

    def expect(self, text: str, at: int) -> int:
        if not self.text.startswith(text, at):
            raise self.error(at, f"expected {text}")
        return at + len(text)

    def parse(self) -> list[Statement]:
        statements: list[Statement] = []
        table: list[str] = []
        at = self.start
        while (begin := self.skip(BLANK, at)) < len(self.text):
            key: list[str] = []
            if brackets := self.skip(r"\[\[?", begin) - begin:
                table, at = self.parse_key(begin + brackets)
                value = (at, self.expect("]" * brackets, at))
            else:
                key, at = self.parse_key(begin)
                at = self.skip(SPACE, self.expect("=", at))
                value = (at, self.value_end(at))
            at = self.skip(r"[ \t\r]*(?:#[^\n]*)?\n?", value[1])
            if at < len(self.text) and self.text[at - 1] != "\n":
                raise self.error(at, "expected the end of the line")
            statements.append(Statement(table, key, begin, value, at))
        return statements

    def exchange(self, path: list[str], value: str | None) -> str | None:
        statements = self.parse()
        table = [one for one in statements if one.table == path[:-1]]
        found = next((one for one in statements if one.key and one.table + one.key == path), None)
        if found is None:
            if value is not None:
                self.check_room(statements, path)
                self.insert(table, path, value)
            return None
        before = self.text[slice(*found.value)]
        if value is not None:
            self.splice(*found.value, value)
            return before
        self.splice(found.begin, found.end, "")
        if len(table) == 2 and not table[0].key and table[1] is found:
            begin, end = table[0].begin, table[0].end
            if self.text.endswith(self.newline * (1 if end == len(self.text) else 2), 0, begin):
                begin -= len(self.newline)
            self.splice(begin, end, "")
        return before

    def check_room(self, statements: list[Statement], path: list[str]) -> None:
        for one in statements:
            full = one.table + one.key
            inline = one.key and path[: len(full)] == full
            dotted = len(one.table) < len(path) - 1 and full[: len(path) - 1] == path[:-1]
            if inline or dotted or full[: len(path)] == path:
                raise self.error(one.begin, f"{'.'.join(path)} cannot be added beside this; rewrite or remove it")

    def insert(self, table: list[Statement], path: list[str], value: str) -> None:
        line = f"{path[-1]} = {value}{self.newline}"
        if len(path) == 1:
            at = self.skip(r"#:[^\n]*\n", self.start)  # editors look for "#:schema" in the first line
        elif table:
            at = table[0].end
            line = line if self.text[at - 1] == "\n" else self.newline + line
        else:
            at, line = len(self.text), f"{self.newline}[{'.'.join(path[:-1])}]{self.newline}{line}"
        self.splice(at, at, line)
