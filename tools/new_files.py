"""Lints and type-checks the files that are newer than this check. tools/lint --new uses it.

tools/lint-older.txt lists the files that were there before; they stay as they are. tools/lint --record writes it anew.
A list works in every clone, also in one without history.
"""

from __future__ import annotations

import fcntl
import os
import re
import shutil
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Iterable

OLDER = "tools/lint-older.txt"


def listed(root: str) -> list[str]:
    """The files of the kinds that are checked; Python also without its ending."""
    out = subprocess.run(
        ["git", "ls-files", "-co", "--exclude-standard"], cwd=root, capture_output=True, text=True, check=True
    )
    files = sorted(path for path in out.stdout.split("\n") if os.path.isfile(f"{root}/{path}"))
    return [path for path in files if path.endswith((".cc", ".h", ".ts", ".tsx")) or is_python(root, path)]


def is_python(root: str, path: str) -> bool:
    if path.endswith(".py"):
        return True
    with open(f"{root}/{path}", "rb") as f:
        return "." not in os.path.basename(path) and re.match(rb"#!.*python", f.readline()) is not None


def record(root: str) -> None:
    with open(f"{root}/{OLDER}", "w", encoding="utf-8") as f:
        f.writelines(path + "\n" for path in listed(root))


def new_files(root: str) -> list[str]:
    with open(f"{root}/{OLDER}", encoding="utf-8") as f:
        older = set(f.read().split("\n"))
    return [path for path in listed(root) if path not in older]


def ran(name: str, command: list[str], cwd: str) -> bool:
    """False: it found something, which is printed."""
    started = time.monotonic()
    p = subprocess.run(command, cwd=cwd, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    print(f"{name}: {'ok' if p.returncode == 0 else 'findings'}, {time.monotonic() - started:.1f} s", flush=True)
    if p.returncode != 0:
        print(p.stdout)
    return p.returncode == 0


def check(root: str) -> bool:
    """Everything but clang-tidy, which needs a build."""
    files = new_files(root)
    print(f"lint: {len(files)} files are newer than {OLDER}")
    cpp = [path for path in files if path.endswith((".cc", ".h"))]
    dashboard = [
        path for path in files if path.startswith("controlplane/dashboard/") and path.endswith((".ts", ".tsx"))
    ]
    python = [path for path in files if is_python(root, path)]
    good = [not cpp or ran("clang-format", ["clang-format-22", "--dry-run", "-Werror", *cpp], root)]
    if python:
        good += check_python(root, python)
    if dashboard:
        good += check_dashboard(root, dashboard)
    return all(good)


def is_typed(path: str) -> bool:
    """Whether mypy checks it. Tests and their support code are left to ruff."""
    return not path.startswith("tests/")


def check_python(root: str, files: list[str]) -> Iterable[bool]:
    made = subprocess.run([f"{root}/tests/e2e/venv"], stdout=subprocess.PIPE, text=True, check=True)
    tools = made.stdout.strip() + "/bin"
    yield ran("ruff", [f"{tools}/ruff", "check", "--no-cache", *files], root)
    folders = defaultdict(list)
    for path in filter(is_typed, files):
        folders[os.path.dirname(path)].append(os.path.basename(path))
    # Each folder on its own: a script imports its neighbours, and two folders have a conftest.py.
    for folder, names in folders.items():
        command = [
            f"{tools}/mypy",
            "--check-untyped-defs",
            "--ignore-missing-imports",
            "--follow-imports=silent",
            "--scripts-are-modules",
            f"--cache-dir={root}/build/mypy",
            *names,
        ]
        yield ran(f"mypy {folder}", command, f"{root}/{folder}")


def check_dashboard(root: str, files: list[str]) -> Iterable[bool]:
    """In a copy beside the packages that the build of the dashboard fetches."""
    home = f"{root}/controlplane/dashboard"
    sys.path.insert(0, home)
    import build  # type: ignore[import-not-found]

    work = f"{root}/build/dashboard-lint"
    build.copy_sources(work)
    shutil.copy(f"{home}/eslint.config.js", work)
    cache = build.cache_dir(work)
    with open(f"{cache}/lock", "w", encoding="utf-8") as lock:  # a build may be installing the same packages
        fcntl.flock(lock, fcntl.LOCK_EX)
        os.symlink(build.packages(cache, "npm"), f"{work}/node_modules")
    names = [path.removeprefix("controlplane/dashboard/") for path in files]
    yield ran("eslint", ["node", "node_modules/eslint/bin/eslint.js", "--max-warnings=0", *names], work)
    yield ran("tsc", ["node", "node_modules/@typescript/native/bin/tsc", "--noEmit"], work)
