"""Reads what a running node has stored in its SQLite files."""

import sqlite3
from contextlib import closing

from support.node import Node


def stored_number(node: Node, file: str, query: str) -> int:
    """An aggregate over no rows counts as 0."""
    with closing(sqlite3.connect(f"file:{node.state}/{file}?mode=ro", uri=True, timeout=30)) as db:
        return int(db.execute(query).fetchone()[0] or 0)
