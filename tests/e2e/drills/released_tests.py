"""Runs the client-facing end-to-end tests of the last release, unchanged, against the programs of this tree.

tests/e2e/script released_tests.py [--bin DIR] [FILE...]
A test may fail only as accepted_failures.toml describes, and an entry whose tests all pass is an error too.
"""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

from support.node import BIN
from support.released import COMMITS, LATEST, ROOT

# What applications, developers and administrators' scripts see. The other folders test the cluster's internals, the
# dashboard's markup and the release's own pages.
FOLDERS = ["clients", "developer", "guardrails", "limits", "mcp_gateway", "observability", "policy", "providers"]
FOLDERS += ["changes", "people", "proxy", "security", "sign_in", "translation", "usage", "websocket_api"]
# These combinations do not exist, and skip themselves. Any other skip means that this machine lacks something.
IMPOSSIBLE = "(test_a_document_arrives_or_is_refused and [Cohere-) or (test_a_kept_response_is_continued and responses)"
ACCEPTED = Path(__file__).with_name("accepted_failures.toml")
# Each environment of clients under build/, and the file that pins its packages.
ENVIRONMENTS = {"e2e-venv": "requirements.txt", "aider-venv": "requirements-aider.txt"}


def extract_release() -> Path:
    """A fresh copy of the whole tree, because some tests read its pages and headers."""
    tree = ROOT / "build/released-tests"
    shutil.rmtree(tree, ignore_errors=True)
    (tree / "build").mkdir(parents=True)
    archive = subprocess.check_output(["git", "archive", COMMITS[LATEST]], cwd=ROOT)
    subprocess.run(["tar", "-x"], input=archive, cwd=tree, check=True)
    for name, pins in ENVIRONMENTS.items():
        installed = ROOT / "build" / name / "installed.txt"
        if installed.exists() and installed.read_bytes() == (tree / "tests/e2e" / pins).read_bytes():
            (tree / "build" / name).symlink_to(installed.parent)
    return tree


def environment_of(tree: Path) -> dict[str, str]:
    """Has the release's own Python first on PATH, because the packages that it pins may not work with a later one."""
    pinned = tree / ".python-version"
    version = pinned.read_text().strip() if pinned.exists() else "3.11"  # Releases up to 0.6.0 used Debian 12's.
    python = subprocess.check_output([ROOT / "tests/e2e/python", version], text=True).strip()

    # The interpreter's own folder could hide other programs, such as node.
    folder = tree / "build/python"
    folder.mkdir()
    (folder / "python3").symlink_to(Path(python).resolve())
    return os.environ | {"PATH": f"{folder}:{os.environ['PATH']}"}


def judge(report: Path) -> Iterator[str]:
    """Prints the accepted failures, and yields the errors."""
    accepted = tomllib.loads(ACCEPTED.read_text())
    ran, failed = set(), set()
    for case in ElementTree.parse(report).iter("testcase"):  # noqa: S314
        test = f"{case.attrib['classname'].rpartition('.')[2]}.py::{case.attrib['name']}"
        name = test if test in accepted else test.partition("[")[0]
        if case.find("skipped") is None:
            ran.add(name)
        for failure in [*case.iter("failure"), *case.iter("error")]:
            failed.add(name)
            # The attribute `message` holds only the start of a long explanation.
            message = "\n".join(line for line in (failure.text or "").splitlines() if line.startswith("E "))
            entry = accepted.get(name)
            if entry and entry["message"] in message:
                print(f"accepted: {test}: {entry['reason']}")
            else:
                yield f"not accepted: {test}: {message[:300]}"
    for name in sorted((ran - failed) & accepted.keys()):
        if not accepted[name].get("sometimes"):
            yield f"{name} passes; remove it from {ACCEPTED.name}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", default=BIN, metavar="DIR", help="the programs to test")
    parser.add_argument("files", nargs="*", metavar="FILE", help="default: all client-facing folders")
    args = parser.parse_args()
    tree = extract_release()
    report = tree / "build/report.xml"
    selection = args.files or ["-n", "4", "--dist", "loadfile", "-k", f"not ({IMPOSSIBLE})", *FOLDERS]
    command = [tree / "tests/e2e/run", "--bin", args.bin, f"--junitxml={report}", *selection]
    code = subprocess.call(command, env=environment_of(tree))
    if code not in (0, 1) or not report.exists():
        sys.exit(f"the tests of {LATEST} did not run to their end (exit code {code})")
    if errors := list(judge(report)):
        sys.exit("\n".join(errors))


if __name__ == "__main__":
    main()
