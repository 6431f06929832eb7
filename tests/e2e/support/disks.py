"""Nodes whose disks hang or are slow on demand, through disk_shim.c."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from support.node import Node


def with_disk_shim(folder: Path, file: str = "aurora.db", make: Any = Node) -> Callable[..., Node]:
    """Returns a `make` for a cluster. Each node has a disk of its own for the paths that contain `file`."""
    if not shutil.which("cc"):
        pytest.skip("no C compiler: no hanging disk was tested")
    shim = folder / "disk_shim.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", shim, Path(__file__).with_name("disk_shim.c"), "-ldl"], check=True)

    def build(**arguments: str) -> Node:
        node: Node = make(**arguments)
        node.extra_env.update(LD_PRELOAD=str(shim), AURORA_DISK_SHIM=f"{node.dir}/disk", AURORA_DISK_SHIM_FILE=file)
        return node

    return build


@contextmanager
def disks(state: str, *nodes: Node) -> Iterator[None]:
    for node in nodes:
        Path(node.dir, "disk").write_text(state)
    try:
        yield
    finally:
        for node in nodes:
            Path(node.dir, "disk").unlink()


def write(node: Node, *command: str) -> Any:
    """Runs a command without waiting for other nodes."""
    return json.loads(node.ctl(*command, "--wait", "local").stdout)


def readiness(node: Node) -> str:
    """Returns the body of /readyz, or "" while the data plane does not listen."""
    try:
        return str(node.request(node.proxy, "GET", "/readyz").body.decode())
    except OSError:
        return ""


def status_with(node: Node, secret: str) -> int:
    """Returns the status of a chat request, or 0 while the data plane does not listen."""
    try:
        return int(node.chat(secret).status)
    except OSError:
        return 0
