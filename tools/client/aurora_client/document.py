"""Changes one setting in the text of a file and keeps all other bytes. A value is a literal of the file's format."""

from __future__ import annotations

import re

from .errors import ClientError


class Document:
    """A file that is one value. Subclasses divide it into settings."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.newline = "\r\n" if "\r\n" in text else "\n"
        self.start = 1 if text.startswith("\ufeff") else 0

    def exchange(self, path: list[str], value: str | None) -> str | None:
        """Returns the earlier value. None stands for an absent setting."""
        before, self.text = self.text, value or ""
        return before or None

    def splice(self, begin: int, end: int, text: str) -> str:
        before, self.text = self.text[begin:end], self.text[:begin] + text + self.text[end:]
        return before

    def error(self, at: int, what: str) -> ClientError:
        line = self.text.count("\n", 0, at) + 1
        return ClientError(f"line {line}: {what}")

    def skip(self, pattern: str, at: int) -> int:
        match = re.compile(pattern).match(self.text, at)
        return match.end() if match else at


class Dotenv(Document):
    def exchange(self, path: list[str], value: str | None) -> str | None:
        pattern = rf"(?m)^\ufeff?([ \t]*(?:export[ \t]+)?{re.escape(path[0])}[ \t]*=([^\r\n]*)\r?\n?)"
        if found := list(re.finditer(pattern, self.text)):
            self.splice(*found[-1].span(1 if value is None else 2), value or "")
            return found[-1][2]
        if value is not None:
            self.splice(self.start, self.start, f"{path[0]}={value}{self.newline}")
        return None
