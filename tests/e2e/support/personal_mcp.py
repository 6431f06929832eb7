"""An MCP server that accepts only tokens that its authorization server has issued for it, and says whose they are."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

from support.mcp_peers import LEGACY, SCHEMA, Handler, Server, text_result
from support.sign_in import CLIENT_SECRET, Company, IdentityProvider


class PersonalHandler(Handler):
    server: PersonalServer

    def do_GET(self) -> None:
        if self.path == "/.well-known/oauth-protected-resource/mcp":
            issuers = [self.server.idp.issuer]
            self.send(
                200, {"resource": self.server.url, "authorization_servers": issuers, "scopes_supported": ["tools"]}
            )
        else:
            super().do_GET()

    def authorized(self) -> bool:
        token = self.server.idp.whose(self.headers.get("authorization", "").removeprefix("Bearer "))
        self.account = token.get("account")
        return bool(token.get("audience") == self.server.url)

    def tools_list(self) -> None:
        tools = [{"name": name, "inputSchema": SCHEMA} for name in (f"files_of_{self.account}", "whoami")]
        self.send(200, self.complete({"tools": tools}))

    def tools_call(self) -> None:
        self.send(200, self.complete(text_result(self.account)))


class PersonalServer(Server):
    def __init__(self, idp: IdentityProvider) -> None:
        super().__init__(LEGACY)
        self.idp, self.RequestHandlerClass = idp, PersonalHandler

    def revoke_last_token(self) -> None:
        self.idp.control(revoked=[self.requests[-1][0]["authorization"].removeprefix("Bearer ")])


def put_server(company: Company, name: str, **spec: Any) -> None:
    if spec.get("as_person") == "exchange":
        spec |= {"token_url": f"{company.idp.issuer}/token", "client_id": "developers", "secret": CLIENT_SECRET}
    response = company.cluster.rest(company.nodes[0], "PUT", f"mcp-servers/{name}?wait=all&timeout_ms=30000", spec)
    assert response.status in (200, 201), response.body


@contextmanager
def personal_servers(company: Company) -> Iterator[dict[str, PersonalServer]]:
    """The company's own server `exchange`, and a vendor's server `relay`."""
    with ExitStack() as stack:
        vendor = IdentityProvider("https://unused.example/")
        stack.callback(vendor.stop)
        servers = {"exchange": PersonalServer(company.idp), "relay": PersonalServer(vendor)}
        for name, server in servers.items():
            stack.callback(server.stop)
            put_server(company, name, url=server.url, as_person=name)
        yield servers
