"""The pages that users read, and their code blocks."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import yaml

ROOT = Path(__file__).resolve().parents[3]
PATTERNS = ("README.md", "docs/upgrade.md", "docs/guides/*.md", "docs/reference/*.md", "deploy/**/README.md")
PAGES = [page for pattern in PATTERNS for page in sorted(ROOT.glob(pattern)) if page.name != "metrics.md"]


def blocks(page: Path, language: str) -> list[str]:
    found = re.findall(r"^```(\w*)\n(.*?)^```", page.read_text(), re.S | re.M)
    return [text for marked, text in found if marked == language]


def as_toml(settings: str) -> str:
    """Converts a page's YAML settings, so that they can be appended to the TOML file of a test's node."""
    tables: dict[str, str] = {}

    def add(key: str, value: Any) -> None:
        if isinstance(value, dict):
            for name, inner in value.items():
                add(f"{key}.{name}", inner)
        else:
            table, name = key.rsplit(".", 1)
            tables[table] = tables.get(table, "") + f"{name} = {json.dumps(value)}\n"

    for key, value in yaml.safe_load(settings).items():
        add(key, value)
    return "".join(f"[{table}]\n{lines}" for table, lines in tables.items())


def name_of(page: Path) -> str:
    return str(page.relative_to(ROOT))
