"""The recipes of docs/reference/identity-providers.md, and the commands that check them."""

from __future__ import annotations

import json
import re
import subprocess
from typing import Any

from support.manual import ROOT, as_toml, blocks
from support.node import BIN
from support.sign_in import Visitor

PAGE = ROOT / "docs/reference/identity-providers.md"


def block(provider: str, language: str, has_settings: bool = False) -> str:
    section = PAGE.read_text().split(f"\n## {provider}\n")[1].split("\n## ")[0]
    found = re.findall(rf"```{language}\n(.*?)```", section, re.S)
    [text] = [text for text in found if text.startswith("server.jwt:") == has_settings]
    return str(text)


def settings(provider: str, folder: str) -> str:
    own = block(provider, "yaml", has_settings=True).replace("/etc/aurora", folder)
    return as_toml(blocks(PAGE, "yaml")[0] + own)


def in_browser(visitor: Visitor, command: list[str], env: dict[str, str]) -> tuple[int, str]:
    """The exit code and output of a program whose sign-in the visitor completes."""
    with subprocess.Popen(command, env=env, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        try:
            lines = []
            for line in process.stderr or ():
                if line.startswith("  http"):
                    page = visitor.visit(line.strip())
                    assert visitor.seen[-1].url.startswith("http://127.0.0.1:"), page
                lines.append(line)
            return process.wait(30), process.communicate()[0] or "".join(lines)
        finally:
            process.kill()


def trial(visitor: Visitor, *words: str, **env: str) -> tuple[int, Any]:
    code, out = in_browser(visitor, [f"{BIN}/aurora-ctl", "-o", "json", "sign-in", "test", *words], env)
    assert out.startswith("{"), out
    return code, json.loads(out)


def key_with_certificate() -> str:
    command = "openssl req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=aurora"
    return subprocess.run(command.split(), capture_output=True, text=True, check=True).stdout
