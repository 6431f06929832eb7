"""Selects the end-to-end files for a change: by tests/e2e/features.toml, and by the Python modules that they import."""

from __future__ import annotations

import ast
import tomllib
from pathlib import Path

HOME = "tests/e2e"
FEATURES = f"{HOME}/features.toml"
USED_BY_ALL = {f"{HOME}/{name}" for name in ("conftest.py", "python", "requirements.txt", "run", "venv")}


def read_features(root: Path) -> dict[str, list[str]]:
    return tomllib.loads((root / FEATURES).read_text())


def contains(key: str, path: str) -> bool:
    return f"{path}/".startswith(f"{key}/")


def all_tests(root: Path) -> list[str]:
    return sorted(str(path.relative_to(root / HOME)) for path in (root / HOME).glob("*/test_*.py"))


def imports(path: Path) -> set[str]:
    """The paths that the imported names would have if they were modules of the end-to-end tests."""
    names = []
    for node in ast.walk(ast.parse(path.read_text(), path)):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and node.module:
            names += [node.module, *(f"{node.module}.{alias.name}" for alias in node.names)]
    return {f"{HOME}/{name.replace('.', '/')}.py" for name in names}


def with_importers(root: Path, changed: list[str]) -> set[str]:
    touched = {path for path in changed if contains(HOME, path)}
    if touched:
        imported = {str(path.relative_to(root)): imports(path) for path in (root / HOME).rglob("*.py")}
        while more := {path for path in imported if imported[path] & touched} - touched:
            touched |= more
    return touched


def select(root: Path, changed: list[str]) -> list[str]:
    """Returns paths below tests/e2e."""
    touched, features = with_importers(root, changed), read_features(root)
    if touched & USED_BY_ALL:
        return all_tests(root)
    names = {name for key in features if any(contains(key, path) for path in changed) for name in features[key]}
    return [test for test in all_tests(root) if f"{HOME}/{test}" in touched or names & set(test.split("/"))]
