"""Plans through REST, and aurora-ctl on a terminal."""

from __future__ import annotations

import contextlib
import csv
import hashlib
import os
import pty
import subprocess
from collections.abc import Callable
from typing import Any

from support.node import BIN, Node, Response, until
from support.released import admin

Json = dict[str, Any]
QUESTION = "[y/N]"


def rest(node: Node, method: str, path: str, body: Any = None, token: str = "") -> Response:
    headers = {"authorization": f"Bearer {token or node.token}"}
    return node.request(node.rest, method, f"/admin/api/v1/{path}", body, headers)


def document(kind: str, name: str, /, **spec: Any) -> Json:
    return {"kind": kind, "name": name, "spec": spec}


def secret_of(key: str) -> str:
    return f"sk-the-secret-of-the-key-{key}"


def key_document(name: str, path: str, **spec: Any) -> Json:
    sha256 = hashlib.sha256(secret_of(name).encode()).hexdigest()
    return document("AuthKey", name, name=name, user_path=path, sha256=sha256, **spec)


def apply(node: Node, *documents: Json, **more: Any) -> None:
    admin(node, "POST", "apply?wait=all&timeout_ms=20000", {"documents": documents, **more})


def plan(node: Node, *documents: Json, **more: Any) -> Json:
    return admin(node, "POST", "plan/apply", {"documents": documents, **more})


def await_logged(node: Node, requests: int) -> None:
    idle = document("Alias", "unused", targets=[{"model": "demo/demo"}])
    until(lambda: plan(node, idle)["traffic"]["requests"] >= requests, "the requests are in the log", 30)


def csv_rows(node: Node, *args: str) -> list[dict[str, str]]:
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "-o", "csv", *args]
    return list(csv.DictReader(subprocess.check_output(command, text=True, timeout=60).splitlines()))


def at_terminal(node: Node, *args: str, answer: Callable[[], str] = lambda: "n") -> tuple[int, str]:
    """Returns the exit code and all that the person has seen."""
    ours, theirs = pty.openpty()
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", *args]
    seen = b""
    with subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs) as child, open(ours, "r+b", 0) as tty:
        os.close(theirs)
        with contextlib.suppress(OSError):  # A terminal ends with an error.
            while part := tty.read(4096):
                seen += part
                if seen.endswith(f"{QUESTION} ".encode()):
                    tty.write(f"{answer()}\n".encode())
        return child.wait(30), seen.decode()
