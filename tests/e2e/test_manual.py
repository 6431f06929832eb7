"""The manual's shell examples work, and its CLI reference is what the program prints.

Blocks marked `sh` run, page by page, against a fresh `aurora run --demo`. Blocks marked `bash` need root, a cluster or
other hosts; their `aurora-ctl` commands and flags are compared with the reference.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from node import BIN, until
from test_run import Gateway, answers

ROOT = Path(__file__).resolve().parents[2]
PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md")), *sorted((ROOT / "docs/operations").glob("*.md"))]
FILES = {
    "openai.key": "demo",
    "new.key": "demo-2",
    "policy.yaml": "kind: Alias\nname: chat\nspec: {targets: [{model: demo}]}\n",
}


def blocks(page: Path, language: str) -> list[str]:
    found = re.findall(r"^```(\w*)\n(.*?)^```", page.read_text(), re.S | re.M)
    return [text for marked, text in found if marked == language]


class Shell:
    """A reader's terminal beside a gateway."""

    def __init__(self, home: str) -> None:
        # A provider's public URL must not be reached: the proxy is a closed port on loopback.
        self.gateway = Gateway(home, "--demo", AURORA_CACHE_MAX_BYTES="1MiB", HTTPS_PROXY="http://127.0.0.1:1")
        self.home = home
        self.environment = {"HOME": home, "PATH": f"{os.path.abspath(BIN)}:{os.environ['PATH']}"}

    def run(self, script: str) -> subprocess.CompletedProcess[bytes]:
        host = self.gateway.host
        script = script.replace("--type openai", f"--type openai --base-url http://{host}:9400/v1")
        command = ["bash", "-euxo", "pipefail", "-c", script.replace("127.0.0.1", host)]
        return subprocess.run(command, env=self.environment, cwd=self.home, capture_output=True, timeout=120)

    def check(self, script: str) -> bytes:
        done = self.run(script)
        assert done.returncode == 0 and b'"error":{' not in done.stdout, done.stderr.decode() + str(done.stdout)
        return done.stdout


@pytest.fixture
def shell() -> Iterator[Shell]:
    with tempfile.TemporaryDirectory(prefix="aurora-manual-") as home:
        made = Shell(home)
        try:
            url, made.environment["KEY"] = made.gateway.serving()
            assert answers(url, made.environment["KEY"])
            yield made
        finally:
            made.gateway.interrupt()


@pytest.mark.parametrize("page", [p for p in PAGES if blocks(p, "sh")], ids=lambda page: page.stem)
def test_the_examples_of_a_page_run(shell: Shell, page: Path) -> None:
    script = "".join(blocks(page, "sh"))
    for name, text in FILES.items():
        Path(shell.home, name).write_text(text)
    if "search" in script and "keys create --name search" not in script:
        shell.check("aurora-ctl keys create --name search --user-path /search")
    if "providers set openai --api-key-file" in script:
        shell.check("aurora-ctl providers set openai --type openai --api-key-file openai.key")
    if "$REQUEST_ID" in script:
        listed = "aurora-ctl requests list -o json"
        entries = until(lambda: json.loads(shell.check(listed))["entries"], "the request is in the log")
        shell.environment["REQUEST_ID"] = entries[0]["request_id"]
    shell.check(script)


def test_a_backup_of_several_chunks_is_downloaded_and_imported_unchanged(shell: Shell) -> None:
    folder = Path(shell.home, ".local/state/aurora/backups")
    shell.check("aurora-ctl backup create small")
    large = (folder / "small.backup").read_bytes() + os.urandom(1_500_000)
    (folder / "large.backup").write_bytes(large)
    shell.check("aurora-ctl backup download large -f - | aurora-ctl backup import copy -f -")
    shell.check("aurora-ctl backup download copy -f copy")
    assert Path(shell.home, "copy").read_bytes() == large
    assert Path(shell.home, "copy").stat().st_mode & 0o777 == 0o600
    assert b"download" in shell.check("aurora-ctl audit list --kind Backup")
    shell.check("aurora-ctl tokens create --name ops --role operator > ops.token")
    for words, code in {
        "backup download small -f copy": 6,
        "backup download absent -f absent": 5,
        "backup download ../aurora -f escaped": 1,
        "--addr 127.0.0.1:7948 --token-file ops.token backup download small -f denied": 4,
        "backup import small -f copy": 6,
        "backup import ../outside -f copy": 2,
        "backup import text -f ops.token": 1,
    }.items():
        done = shell.run(f"aurora-ctl {words}")
        assert done.returncode == code, done.stderr
    assert sorted(path.name for path in folder.iterdir()) == ["copy.backup", "large.backup", "small.backup"]
    assert sorted(os.listdir(shell.home)) == [".local", "copy", "errors", "ops.token"]


def test_the_cli_reference_is_what_the_program_prints() -> None:
    printed = subprocess.run([f"{BIN}/aurora-ctl", "reference"], capture_output=True, text=True, check=True).stdout
    assert (ROOT / "docs/cli.md").read_text() == printed, "run: aurora-ctl reference > docs/cli.md"


def test_examples_that_cannot_run_here_use_commands_and_flags_that_exist() -> None:
    sections = re.split(r"^##+ ", (ROOT / "docs/cli.md").read_text(), flags=re.M)[1:]
    commands = {" ".join(re.findall(r"(?<!\S)[a-z][a-z-]*", text.split("\n")[0])): text for text in sections}
    checked = 0
    for page in PAGES:
        for line in "".join(blocks(page, "bash")).split("\n"):
            call = re.search(r"(?:^|[ (])(?:aurora-)?ctl ([a-z][^#|)]*)", line)
            if not call:
                continue
            words = call[1].split()
            leaves = [name for name in commands if words[: len(name.split())] == name.split()]
            assert leaves and not any(name.startswith(leaves[-1] + " ") for name in commands), f"{page.name}: {line}"
            for flag in (word for word in words if re.match(r"--?[a-z]", word)):
                assert re.search(f"[`,]{flag}[`,]", commands[leaves[-1]] + sections[0]), f"{page.name}: {line}"
            checked += 1
    assert checked > 20
