"""The command line. help.txt describes it."""

from __future__ import annotations

import getopt
import io
import json
import os
import sys

from . import gateway, login, session, setup
from .errors import ClientError, UsageError

FLAGS = {
    "login": ["setup=", "model=", "no-mcp", "device", "browser", "ca-file="],
    "token": ["headers"],
    "logout": [],
    "setup": ["model=", "no-mcp", "dry-run", "undo"],
}


def run(command: str, arguments: list[str]) -> None:
    if command not in FLAGS:
        raise UsageError(f'no command "{command}"; want login, token, logout or setup (--help)')
    try:
        pairs, words = getopt.gnu_getopt(arguments, "", FLAGS[command])
    except getopt.GetoptError as error:
        raise UsageError(f"{error}; see --help") from None
    flags = dict(pairs)
    agents = flags["--setup"].split(",") if "--setup" in flags else []
    if command == "setup":
        agents = [words.pop(0) if words else ""]
    for agent in agents:
        setup.files_of(agent)
    if len(words) > 1:
        raise UsageError(f'unexpected argument "{words[1]}"; see --help')
    if "--device" in flags and "--browser" in flags:
        raise UsageError("--device and --browser exclude each other")
    dry_run = "--dry-run" in flags
    if "--undo" in flags:
        setup.setup(agents[0], None, dry_run)
        return
    url = gateway.normalize(words[0] if words else session.last_url())
    if command == "login":
        ca_file = os.path.abspath(flags["--ca-file"]) if flags.get("--ca-file") else ""
        login.login(url, ca_file, True if "--device" in flags else False if "--browser" in flags else None)
    elif command == "token":
        token = session.token(url)
        print(json.dumps({"Authorization": f"Bearer {token}"}) if "--headers" in flags else token)
    elif command == "logout":
        session.logout(url)
        print(f"Signed out at {url}.", file=sys.stderr)
    for agent in agents:
        key = setup.personal_key(url) if agent == "gemini" and not dry_run else ""
        setup.setup(agent, setup.values_for(url, flags.get("--model", ""), "--no-mcp" not in flags, key), dry_run)


def main() -> int:
    command, *arguments = sys.argv[1:] or [""]
    if isinstance(sys.stdout, io.TextIOWrapper):  # on Windows, $(aurora-client token) would end in a carriage return
        sys.stdout.reconfigure(newline="\n", errors="backslashreplace")
    try:
        if {"--help", "-h"} & {command, *arguments}:
            print(setup.resource("help.txt"), end="")
        elif command == "--refresh" and len(arguments) == 2:  # the process that session.token starts
            session.refresh(arguments[0], int(arguments[1]))
        else:
            run(command, arguments)
    except (ClientError, OSError, ValueError) as error:
        print(f"aurora-client: {error}", file=sys.stderr)
        return error.exit_code if isinstance(error, ClientError) else 1
    except KeyboardInterrupt:
        return 130
    return 0
