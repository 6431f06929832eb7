"""Lints and type-checks the files that are newer than this check. tools/lint --new uses it.

tools/lint-older.txt lists the files that were there before; they stay as they are. tools/lint --record writes it anew.
A list works in every clone, also in one without history.
"""

from __future__ import annotations

import fcntl
import json
import math
import os
import re
import shutil
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

OLDER = "tools/lint-older.txt"
TIDY_SECONDS = 90  # for all files together; those that had no turn are named
NOT_FOR_TIDY = re.compile(r" (-Xclang \S+|-include \S+cmake_pch\S+|--param=\S+|-W\S+|-ffold-\S+|-fno-exceptions)")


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
    good = [not cpp or ran("clang-format", ["clang-format", "--dry-run", "-Werror", *cpp], root)]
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
    shutil.rmtree(work, ignore_errors=True)
    shutil.copytree(home, work, ignore=shutil.ignore_patterns("node_modules", "__pycache__"))
    cache = build.cache_dir(work)
    with open(f"{cache}/lock", "w", encoding="utf-8") as lock:  # a build may be installing the same packages
        fcntl.flock(lock, fcntl.LOCK_EX)
        os.symlink(build.packages(cache, "npm"), f"{work}/node_modules")
    names = [path.removeprefix("controlplane/dashboard/") for path in files]
    yield ran("eslint", ["node", "node_modules/eslint/bin/eslint.js", "--max-warnings=0", *names], work)
    yield ran("tsc", ["node", "node_modules/typescript/bin/tsc", "--noEmit"], work)


def tidy(root: str, build_folder: str, everything: bool = False, since: str | None = None) -> bool:
    """clang-tidy with the compile commands of a build, whose generated headers are there.

    Without `everything` there is no time for all files, so the ones that changed last come first. New files that
    are compiled as one unit are checked as one, because most of the time goes into their common headers.
    With `since`, a revision, all files that differ from it are checked, however long it takes.
    """
    files = latest_first(root, new_files(root))
    place = f"{build_folder}/tidy"
    os.makedirs(place, exist_ok=True)
    shutil.copy(f"{root}/tests/.clang-tidy", f"{build_folder}/tests")  # the units of the tests stand there
    sources = [path for path in files if path.endswith(".cc")]
    units = units_of(root, build_folder, changed_sources(root, files, since) if since else sources)
    with open(f"{place}/compile_commands.json", "w", encoding="utf-8") as f:
        json.dump([unit.command for unit in units], f)
    reported = "|".join(re.escape(path) for path in files)
    until = time.monotonic() + (math.inf if everything or since else TIDY_SECONDS)
    unseen: list[str] = []

    def one(unit: Unit) -> bool:
        left = until - time.monotonic()
        command = ["timeout", str(max(left, 0.01)), "clang-tidy", "-p", place, "--quiet"]
        command += ["--checks=-bugprone-suspicious-include", f"--header-filter=({reported})$", unit.command["file"]]
        p = subprocess.run(command, cwd=root, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, check=False)
        if p.returncode == 124:
            unseen.extend(unit.files)
            return True
        names = " ".join(unit.files)
        print(f"clang-tidy {names}: {'findings' if p.returncode else 'ok'}\n{p.stdout}", end="", flush=True)
        return p.returncode == 0

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        good = list(pool.map(one, units))
    print(f"lint: clang-tidy had no time for {len(unseen)} of {sum(len(unit.files) for unit in units)} new files")
    print("".join(f"  not reached: {path}\n" for path in files if path in unseen), end="")
    return all(good)


def changed_sources(root: str, files: list[str], revision: str) -> list[str]:
    """The sources to check for those of `files` that differ from `revision`. A header needs one that includes it."""

    def git(*arguments: str) -> list[str]:
        p = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False)
        if p.returncode > 1:  # 1: git grep found nothing
            sys.exit(f"lint: cannot compare with '{revision}': {p.stderr.strip()}")
        return p.stdout.splitlines()

    changed = {
        *git("diff", "--name-only", "--merge-base", revision, "--"),
        *git("ls-files", "-o", "--exclude-standard"),
    }
    sources = [path for path in files if path in changed and path.endswith(".cc")]
    for header in (path for path in files if path in changed and path.endswith(".h")):
        reached = [header]
        for path in reached:  # grows until it has a source
            users = git("grep", "--untracked", "-lF", f'#include "{path}"')
            if candidates := [user for user in users if user.endswith(".cc") and user in files]:
                sources += [] if set(candidates) & set(sources) else candidates[:1]
                break
            reached += [user for user in users if user.endswith(".h") and user not in reached]
        else:
            print(f"lint: no new source includes {header}, so clang-tidy does not check it")
    return sources


def latest_first(root: str, files: list[str]) -> list[str]:
    """By the last change of their content, uncommitted changes first. In a clone without history the order stays."""

    def git(*arguments: str) -> list[str]:
        out = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False).stdout
        return [line for line in out.split("\n") if line]

    order = git("ls-files", "-o", "--exclude-standard") + git("diff", "--name-only", "HEAD")
    now: dict[str, str] = {}  # the present path of a file that was moved
    for line in git("log", "--format=", "--name-status", "--find-renames", "-l0", "-300"):
        status, *paths = line.split("\t")
        path = now.get(paths[-1], paths[-1])
        if status.startswith("R"):
            now[paths[0]] = path  # a move changes include paths too, so even one below 100 % is no change
        else:
            order.append(path)
    place = {path: i for i, path in reversed(list(enumerate(order)))}
    return sorted(files, key=lambda path: place.get(path, len(order)))


@dataclass(frozen=True)
class Unit:
    files: list[str]
    command: dict[str, str]  # an entry of compile_commands.json


def units_of(root: str, build_folder: str, wanted: list[str]) -> list[Unit]:
    """The units with wanted files, in the order of these."""
    found = []
    with open(f"{build_folder}/compile_commands.json", encoding="utf-8") as f:
        entries = json.load(f)
    for entry in entries:
        sources = [entry["file"]]
        if "/Unity/" in entry["file"]:
            with open(entry["file"], encoding="utf-8") as f:
                sources = re.findall(r'#include "([^"]+)"', f.read())
        files = [path for path in (os.path.relpath(source, root) for source in sources) if path in wanted]
        if files:
            found.append(Unit(files, command_for(root, entry, files)))
    return sorted(found, key=lambda unit: min(wanted.index(path) for path in unit.files))


def command_for(root: str, entry: dict[str, str], files: list[str]) -> dict[str, str]:
    """`entry` for clang and for `files` alone. Without the precompiled header it also finds a missing include."""
    command = NOT_FOR_TIDY.sub("", entry["command"]) + " -w"
    source = entry["file"]
    if "/Unity/" in source:
        source = source.removesuffix(".cxx") + "_new.cxx"
        with open(source, "w", encoding="utf-8") as f:
            f.writelines(f'#include "{root}/{path}"\n' for path in files)
    return {"directory": entry["directory"], "file": source, "command": command.replace(entry["file"], source)}
