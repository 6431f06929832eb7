"""Runs clang-tidy on the files whose present content has no result, for tools/lint --new --tidy.

The results are committed, because a fresh clone has no time to check every file. A result depends on the file, the
configuration and the major version of clang-tidy. It does not depend on included headers, because a change of a common
header would then cost a check of everything.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import shlex
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

# The digests include this name and not the full version, so that machines with different patch releases share results.
PROGRAM = "clang-tidy-22"
RESULTS = "tools/tidy-results.txt"
CONFIGURATIONS = [".clang-tidy", "tests/.clang-tidy"]
# Most of the time goes into the few functions on which the static analyzer exhausts its default of 225 000 steps.
FEWER_STEPS = ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=40000"]


def digests(root: Path, files: list[str]) -> dict[str, str]:
    configuration = PROGRAM.encode() + b"".join((root / path).read_bytes() for path in CONFIGURATIONS)
    return {path: hashlib.sha256(configuration + (root / path).read_bytes()).hexdigest()[:16] for path in files}


def feature_of(path: str) -> str:
    """For example dataplane/routing, or tests/dataplane/routing."""
    return "/".join(path.split("/")[:-1][: 3 if path.startswith("tests/") else 2])


def grouped(files: list[str], key: Callable[[str], str]) -> list[list[str]]:
    groups = defaultdict(list)
    for path in files:
        groups[key(path)].append(path)
    return list(groups.values())


def compiler_flags(build: Path) -> list[str]:
    """The include folders and macros of all targets together, so they also fit a fuzzer that this build lacks."""
    flags: dict[str, str] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        for word in shlex.split(entry["command"].replace(" -isystem ", " -isystem")):
            if word.startswith(("-I", "-isystem", "-D")):
                flags.setdefault(word.split("=")[0], word)

    # Left alone, clang takes the standard library of the distribution's GCC.
    libgcc = subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True).strip()
    return ["-std=c++23", "-w", f"--gcc-install-dir={Path(libgcc).parent}", *flags.values()]


def check_unit(root: Path, flags: list[str], files: list[str]) -> tuple[list[str], str]:
    """Returns the files that passed, and the findings. One unit saves time, most of which goes into common headers."""
    is_test = files[0].startswith("tests/")
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "tests").mkdir()
        for path in CONFIGURATIONS:
            Path(folder, path).symlink_to(root / path)
        # The static analyzer follows paths through included sources only if the unit is named UnifiedSource.
        # In tests it would spend seconds on the branches of each case's assertions.
        unit = Path(folder, "tests/unit.cc" if is_test else "UnifiedSource.cc")
        sources_first = sorted(files, key=lambda path: path.endswith(".h"))
        unit.write_text("".join(f'#include "{root}/{path}"\n' for path in sources_first))
        command = [PROGRAM, "--quiet", "--checks=-bugprone-suspicious-include"]
        command += [f"--header-filter=/({'|'.join(map(re.escape, files))})$", str(unit), "--", *flags]
        done = subprocess.run(command, cwd=root, capture_output=True, text=True, check=False)
    if done.returncode == 0:
        return files, ""
    if "[clang-diagnostic-error]" not in done.stdout:
        clean = [path for path in files if f"{path}:" not in done.stdout]
        return clean if done.returncode > 0 and clean != files else [], done.stdout or done.stderr
    if len(files) == 1 or "file not found [clang-diagnostic-error]" in done.stdout:
        return [], done.stdout
    # Files of different modules or programs may define the same name.
    folders = grouped(files, os.path.dirname)
    parts = [check_unit(root, flags, part) for part in (folders if len(folders) > 1 else [files[::2], files[1::2]])]
    return [path for passed, _ in parts for path in passed], "".join(findings for _, findings in parts)


def check(root: Path, build: Path, files: list[str], everything: bool = False) -> bool:
    """Requires the generated headers of `build`. With `everything`, files that have a result are checked again."""
    present = digests(root, [path for path in files if path.endswith((".cc", ".h"))])
    stored = map(str.split, (root / RESULTS).read_text().splitlines())
    clean = {path for path, digest in stored if present.get(path) == digest}
    wanted = [path for path in present if everything or path not in clean]
    flags = compiler_flags(build) + ([] if everything else FEWER_STEPS)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        units = {pool.submit(check_unit, root, flags, unit): unit for unit in grouped(wanted, feature_of)}
        for future in as_completed(units):
            unit, (passed, findings) = units[future], future.result()
            print(f"{findings}clang-tidy {feature_of(unit[0])}: {len(passed)} of {len(unit)} files pass", flush=True)
            clean = clean.difference(unit).union(passed)
            (root / RESULTS).write_text("".join(f"{path} {present[path]}\n" for path in sorted(clean)))
    failed = len(present) - len(clean)
    print(f"lint: clang-tidy checked {len(wanted)} of {len(present)} files; {failed} failed")
    if wanted:
        print(f"lint: commit {RESULTS}, so that other clones do not check these files again")
    return failed == 0
