"""A real OpenID provider (the npm package oidc-provider), and people who sign in there."""

from __future__ import annotations

import http.cookiejar
import os
import shutil
import subprocess
import urllib.parse
import urllib.request
from pathlib import Path
from typing import Protocol

from support.browser import JS
from support.node import BIN, free_address

NONE = "NO NODE: tools/install-deps test brings it" if shutil.which("node") is None else ""
PORT = 9500


class HasHost(Protocol):
    host: str


class Provider:
    def __init__(self, node: HasHost) -> None:
        self.host, self.callback = free_address(), f"http://{node.host}:7949/admin/oidc/callback"
        self.issuer = f"http://{self.host}:{PORT}"

    def start(self, algorithm: str) -> Provider:
        """With new keys."""
        command = ["node", os.path.join(JS, "oidc.mjs"), self.host, str(PORT), self.callback, algorithm]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        assert self.process.stdout is not None
        assert self.process.stdout.readline().strip() == "up"
        return self

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


class Person:
    """Somebody with a browser that runs no scripts."""

    def __init__(self, name: str) -> None:
        self.name, self.jar = name, http.cookiejar.CookieJar()
        direct = urllib.request.ProxyHandler({})
        self.opener = urllib.request.build_opener(direct, urllib.request.HTTPCookieProcessor(self.jar))

    def open(self, url: str, form: dict[str, str] | None = None) -> tuple[int, str, str]:
        """(status, the last address, the page)"""
        data = urllib.parse.urlencode(form).encode() if form else None
        try:
            with self.opener.open(url, data, timeout=30) as answer:
                return answer.status, answer.url, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.url or url, error.read().decode()

    def sign_in(self, url: str, provider: Provider) -> tuple[int, str, str]:
        """Fills in the provider's form, which sends the browser back."""
        _, at, page = self.open(url)
        assert at.startswith(provider.issuer) and 'name="login"' in page, page
        return self.open(at, {"login": self.name})


def login(node: HasHost, provider: Provider, name: str, home: Path) -> tuple[int, str]:
    """aurora-ctl login, with somebody who opens the address that it prints."""
    env = {"HOME": str(home), "PATH": os.environ["PATH"]}
    command = [f"{BIN}/aurora-ctl", "--addr", f"{node.host}:7948", "login"]
    with subprocess.Popen(command, env=env, stderr=subprocess.PIPE, text=True) as process:
        assert process.stderr is not None
        try:
            address = next(line.strip() for line in process.stderr if line.strip().startswith("http"))
            page = Person(name).sign_in(address, provider)[2]
            assert "You are signed in" in page, page
            return process.wait(30), process.stderr.read()
        finally:
            process.kill()
