"""Sign-in with the official MCP SDK, and beside the last release: tests/e2e/script suites.py soak_oauth.py."""

import subprocess

import pytest
from support.node import BIN, Node, until
from support.personal_mcp import personal_servers
from support.released import LATEST, PROGRAMS, programs
from support.sign_in import Visitor, running_company
from support.suites import MCP_PYTHON, require_isolation

SDK_CLIENT = """
import asyncio, sys, httpx2
from mcp import Client
from mcp.client.oauth import BrowserAuth
from mcp.client.streamable_http import streamable_http_client

async def show(url):
    print(url, flush=True)

async def main(url, tool):
    async with httpx2.AsyncClient(auth=BrowserAuth("SDK", open_url=show), timeout=30) as http:
        async with Client(streamable_http_client(url, http_client=http)) as client:
            while await asyncio.to_thread(sys.stdin.readline):
                print((await client.call_tool(tool, {})).content[0].text, flush=True)

asyncio.run(main(*sys.argv[1:]))
"""


@pytest.fixture(scope="module")
def company():
    require_isolation()
    with running_company(AURORA_SERVER_OAUTH_TOKEN_LIFETIME="5s") as own, personal_servers(own):
        yield own


@pytest.mark.parametrize("name", ["ann", "bob"])
@pytest.mark.parametrize(
    ("path", "tool"), [("/mcp", "exchange__whoami"), ("/mcp/exchange", "whoami"), ("/mcp/relay", "whoami")]
)
def test_the_sdk_signs_in_with_the_url_alone_and_refreshes(company, name, path, tool):
    command = [MCP_PYTHON, "-c", SDK_CLIENT, company.url + path, tool]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env={}) as sdk:

        def calls_and_has_refreshed():
            print(file=sdk.stdin, flush=True)
            assert sdk.stdout.readline().strip() == name
            return "refresh_token" in company.idp.control()["grants"]

        try:
            company.idp.control(grants=[])
            Visitor(name).visit(sdk.stdout.readline().strip())
            until(calls_and_has_refreshed, "the SDK has refreshed its token", 60)
            assert calls_and_has_refreshed()
        finally:
            sdk.kill()


class Replaceable(Node):
    folder = BIN

    def command(self, name):
        return [f"{self.folder}/aurora-{name}"] if f"aurora-{name}" in PROGRAMS else super().command(name)

    def switch_to(self, folder):
        self.folder = folder
        for name in ("dataplane", "controlplane"):
            self.kill(name)
        for name in ("controlplane", "dataplane"):
            self.spawn(name)
        self.wait_ready(60)


def test_tokens_of_this_version_and_of_the_last_release_work_and_refresh_on_both():
    with running_company(make=Replaceable) as company:
        new, _, old = company.nodes
        old.switch_to(programs(LATEST))
        company.cluster.everywhere()
        tokens = company.sign_in("ann")
        for node in (old, new, old):
            tokens = company.refreshed(tokens, node)
            assert [each.chat(tokens["access_token"]).status for each in (new, old)] == [200, 200]
