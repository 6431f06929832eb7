"""Lets a script that is the first command on a fresh machine continue with the tools of tools/toolchain.

This file, and the scripts that call it, are first read by the distribution's Python, which may be as old as 3.11.
"""

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]


def use_toolchain() -> None:
    """Puts the installed tools on PATH, for the commands that the script runs."""
    os.environ["PATH"] = subprocess.check_output([ROOT / "tools/toolchain", "path"], text=True).rstrip("\n")


def require_python() -> None:
    """If this Python is too old for the project's other modules, starts the script again with a later one."""
    use_toolchain()
    wanted = tuple(map(int, (ROOT / ".python-version").read_text().split(".")))
    if sys.version_info >= wanted:
        return

    if subprocess.call([ROOT / "tools/toolchain", "install", "python", "gcc", "cmake", "node"]):
        sys.exit(1)

    # With pyenv, the current folder decides which version python3 is.
    where = ["python3", "-c", "import sys; print(sys.executable)"]
    python = subprocess.check_output(where, cwd=ROOT, text=True).rstrip("\n")
    os.execv(python, [python, *sys.argv])
