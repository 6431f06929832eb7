"""Runs a program or a test in its own network, mount and process namespaces.

The network has no way out, so several rigs can use the same addresses at once. When the program ends, the kernel ends
all that it has started.
"""

from __future__ import annotations

import functools
import inspect
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from typing import Any

MARKER = "AURORA_E2E_SANDBOX"
TOOLS = ("unshare", "nsenter", "setpriv", "ip", "ss", "nft", "dnsmasq", "haproxy", "nginx", "promtool")


def is_inside() -> bool:
    return MARKER in os.environ


def run(*command: str) -> subprocess.CompletedProcess[str]:
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    unshare = ["unshare", *user, "--net", "--pid", "--mount-proc", "--kill-child"]
    env = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")} | {MARKER: "1"}
    words = ["setpriv", "--pdeathsig", "KILL", *unshare, *command]
    return subprocess.run(words, env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True)


@functools.cache
def why_unavailable() -> str:
    """Returns what this machine lacks, or nothing."""
    if missing := [tool for tool in TOOLS if not shutil.which(tool)]:
        return f"no {', '.join(missing)}; run tools/install-deps test"

    tried = run("sh", "-c", "ip link add type bridge && ip link add type veth && nft add table inet fault")
    return f"no network namespaces: {tried.stderr.strip()}" if tried.returncode else ""


def sandboxed(test: Callable[..., None]) -> Callable[..., None]:
    """Decorates a test, so that another pytest runs it in a sandbox."""

    @functools.wraps(test)
    def wrapper(**arguments: Any) -> None:
        import pytest  # The bench starts a process for each row, and does not need it.

        if is_inside():
            return test(**arguments)
        if why := why_unavailable():
            pytest.skip(why)

        name = os.environ["PYTEST_CURRENT_TEST"].partition("::")[2].removesuffix(" (call)")
        options = ["-qs", "--tb=short", "--noconftest", "--disable-plugin-autoload", "-p", "no:cacheprovider"]
        result = run(sys.executable, "-m", "pytest", *options, f"{inspect.getfile(test)}::{name}")
        if result.returncode:
            pytest.fail(result.stdout + result.stderr, pytrace=False)
        print(result.stdout)

    return wrapper
