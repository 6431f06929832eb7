"""The nginx and Caddy files of docs/guides/reverse-proxy.md, with TLS, a browser and real OpenID providers."""

import asyncio
import http.client
import json
import shutil
import ssl
import threading
from contextlib import ExitStack, closing, contextmanager
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest
import yaml
from developer.machine import BOTH, Machine, finish, shown
from developer.team import approve
from sign_in.recipes import trial
from support.billed_cluster import admin
from support.browser import Browser, why_none
from support.manual import blocks
from support.node import Node, until
from support.openid import Provider
from support.reverse_proxy import OFFICE, OUTSIDE, PAGE, file_of_guide, make_network, running_proxy
from support.sick_nodes.sandbox import sandboxed
from support.sign_in import IdentityProvider, Visitor, direct, sign_in_settings
from support.upstream import Certificates, Scripted
from websockets.asyncio.client import connect

MISSING = why_none() or ("" if shutil.which("caddy") else "no caddy; run tools/install-deps test")
pytestmark = pytest.mark.skipif(bool(MISSING), reason=MISSING)

FORGED = {"x-forwarded-for": "203.0.113.66", "x-aurora-client": "203.0.113.66"}
# All else is nginx's default: it buffers, speaks HTTP/1.0, replaces Host and names neither the client nor the path.
BARE_NGINX = """server {
  listen 443 ssl;
  ssl_certificate /etc/ssl/aurora/cert.pem;
  ssl_certificate_key /etc/ssl/aurora/key.pem;
  location /ai/ { proxy_pass http://127.0.0.1:8080/; }
}"""


def chunk(text):
    return json.dumps({"choices": [{"index": 0, "delta": {"content": text}}]})


@contextmanager
def running_site(folder, url, settings="", **env):
    make_network(folder)
    received = threading.Semaphore(0)

    def stream_in_step(connection, head, body):
        """Sends each event only after the client has received the one before."""
        connection.sse()
        for word in ("one", "two", "three"):
            connection.event(chunk(word))
            assert received.acquire(timeout=60)
        connection.event("[DONE]")
        connection.send("0\r\n\r\n")

    def measure(connection, head, body):
        """nginx would obey this header if Aurora passed it on."""
        size = len(json.loads(body)["messages"][0]["content"])
        connection.answer(json.dumps({"size": size}), headers="x-accel-redirect: /elsewhere\r\n")

    with ExitStack() as stack:
        provider = Scripted({"in-step": stream_in_step, "measure": measure})
        stack.callback(provider.stop)
        node = Node(provider.toml() + settings, host="127.0.0.1", **env)
        stack.callback(node.stop)
        browser = Browser()
        stack.callback(browser.stop)
        certificates = Certificates()
        stack.callback(shutil.rmtree, certificates.directory)
        leaf = certificates.leaf("site", "DNS:example.com,DNS:ai.example.com")
        session = direct()
        session.verify = certificates.ca
        site = SimpleNamespace(url=url, path=urlsplit(url).path, host=urlsplit(url).hostname, folder=folder)
        vars(site).update(node=node, browser=browser, ca=certificates.ca, leaf=leaf, http=session, received=received)
        yield site


def bearer(secret):
    return {"authorization": f"Bearer {secret}"}


def new_key(site, name):
    return admin(site.node, "POST", "auth-keys?wait=all", {"name": name, "user_path": "/eng"})


def addresses_of(site, key, count):
    def rows():
        entries = admin(site.node, "GET", "usage/log?page_size=500")["entries"]
        return [row["client_address"] for row in entries if row["auth_key_id"] == key["id"]]

    until(lambda: len(rows()) == count, lambda: str(rows()), 30)
    return set(rows())


def check_stream(site, key):
    body = {"model": "up/in-step", "stream": True, "messages": [{"role": "user", "content": "hello"}]}
    context = ssl.create_default_context(cafile=site.ca)
    words = []
    with closing(http.client.HTTPSConnection(site.host, context=context, timeout=30)) as connection:
        headers = bearer(key["value"]) | FORGED | {"content-type": "application/json"}
        # Caddy 2.6 reads a body of known length once more after it has passed it on, and cuts the stream if the
        # response has begun by then. It passes on the end of a chunked body only after its last read.
        connection.request("POST", f"{site.path}/v1/chat/completions", [json.dumps(body).encode()], headers)
        for line in connection.getresponse():
            if line.startswith(b"data: {"):
                words.append(json.loads(line.removeprefix(b"data: "))["choices"][0]["delta"]["content"])
                site.received.release()
    assert words == ["one", "two", "three"]


async def check_websocket(site, headers):
    """The library's other client reads and writes one TLS session on two threads, which can lose the handshake."""
    url, context = f"wss://{site.host}{site.path}/v1/responses", ssl.create_default_context(cafile=site.ca)
    request = {"type": "response.create", "model": "demo/demo", "input": "hello", "store": False}
    async with asyncio.timeout(60):
        async with connect(url, ssl=context, additional_headers=headers, proxy=None, open_timeout=30) as socket:
            await socket.send(json.dumps(request))
            while (event := json.loads(await socket.recv()))["type"] != "response.completed":
                assert event["type"] != "error", event


def check_client_api(site, key):
    check_stream(site, key)

    headers = bearer(key["value"]) | FORGED
    body = {"model": "up/measure", "messages": [{"role": "user", "content": "x" * 20_000_000}]}
    response = site.http.post(f"{site.url}/v1/chat/completions", json=body, headers=headers, timeout=60)
    assert response.json() == {"size": 20_000_000}

    asyncio.run(check_websocket(site, headers))
    assert addresses_of(site, key, 3) == {OFFICE}
    root = site.http.get(f"{site.url}/", timeout=30)
    assert root.status_code == 404 and "error" in root.json()


def check_admin_api(site):
    api, headers = f"{site.url}/admin/api/v1", bearer(site.node.token) | FORGED
    written = site.http.put(f"{api}/budgets/path:%2Feng@month", json={"limit_usd": 900}, headers=headers, timeout=30)
    assert written.status_code == 201, written.text
    assert site.http.delete(f"{api}/budgets/path:%2Feng@month", headers=headers, timeout=30).status_code == 200
    entries = admin(site.node, "GET", "audit/log")["entries"]
    assert {entry["address"] for entry in entries if entry["kind"] == "Budget"} == {OFFICE}

    servers = site.http.get(f"{api}/openapi.json", timeout=30).json().get("servers")
    assert servers == ([{"url": site.path}] if site.path else None)

    context = ssl.create_default_context(cafile=site.ca)
    with closing(http.client.HTTPSConnection(site.host, context=context, source_address=(OUTSIDE, 0))) as outside:
        outside.request("GET", f"{site.path}/admin/api/v1/auth-keys", headers=headers)
        assert outside.getresponse().status == 403


def check_dashboard(site, key, sign_in):
    browser = site.browser
    browser.open(ignoreHTTPSErrors=True)
    browser.goto(f"{site.url}/admin")
    sign_in()
    browser.see("main#main", 60)

    browser.goto(f"{site.url}/admin/dashboard/settings/routing")
    browser.click("nav >> text=API keys")
    browser.see(f"main >> text={key['name']}", 60)
    assert browser.evaluate("location.href") == f"{site.url}/admin/dashboard/keys"

    seen = browser.send(seen=True)
    own = [(status, url) for status, _, url, _ in seen["answers"] if urlsplit(url).hostname == site.host]
    assert [(status, url) for status, url in own if status >= 400 or not url.startswith(site.url)] == []
    assert seen["errors"] == []
    (cookie,) = (cookie for cookie in browser.send(cookies=True) if cookie["name"].endswith("aurora_session"))
    assert cookie["path"] == f"{site.path}/admin"
    return cookie


def sign_in_with_sso(browser):
    browser.click("text=Sign in with 127.")
    browser.fill("input[name=login]", "alice")
    browser.press("Enter")


def check_portal(site):
    browser = site.browser
    browser.open(ignoreHTTPSErrors=True)
    browser.goto(site.url)
    assert browser.evaluate("location.href") == f"{site.url}/key"
    browser.click("text=Sign in with your company account")
    approve(browser, "ann", "section[aria-label='Personal keys']")
    assert browser.evaluate("location.href") == f"{site.url}/key"


def visitor_of(site, name, **more):
    visitor = Visitor(name, **more)
    visitor.session.verify = site.ca
    return visitor


def check_login(site, kind):
    machine = Machine(kind, site.folder / kind)
    machine.home.mkdir()
    flow = "--device" if kind == "native" else "--browser"
    login = machine.start("login", site.url, flow, "--ca-file", site.ca)
    page = shown(login)
    if flow == "--device":
        visitor = visitor_of(site, "ann", user_code=shown(login, r"Enter the code (\S+)"))
        assert "You are signed in" in visitor.visit(page)
        assert any(f"<dd>{OFFICE}</dd>" in seen.text for seen in visitor.seen)
    else:
        assert "go back to the terminal" in visitor_of(site, "ann").visit(page)
    finish(login)
    assert site.http.get(f"{site.url}/v1/models", headers=bearer(machine.token()), timeout=30).status_code == 200

    machine.run("setup", "claude")
    assert json.loads((machine.home / ".claude/settings.json").read_text())["env"]["ANTHROPIC_BASE_URL"] == site.url


def check_discovery(site):
    challenge = site.http.post(f"{site.url}/mcp", json={}, timeout=30).headers["www-authenticate"]
    well_known = f"https://{site.host}/.well-known"
    for url in (challenge.split('"')[1], f"{well_known}/oauth-protected-resource{site.path}/mcp"):
        resource = site.http.get(url, timeout=30).json()
        assert (resource["resource"], resource["authorization_servers"]) == (f"{site.url}/mcp", [site.url])
    assert site.http.get(f"{well_known}/oauth-authorization-server{site.path}", timeout=30).json()["issuer"] == site.url

    code, report = trial(visitor_of(site, "bob"), site.url, "--issuer-ca", site.ca)
    assert (code, report["key"]) == (0, "eng")


@pytest.mark.parametrize(
    ("url", "clients"),
    [("https://ai.example.com", BOTH), ("https://example.com/ai", BOTH[::-1])],
    ids=["root", "path"],
)
@sandboxed
def test_the_files_of_the_guide_carry_every_kind_of_client(url, clients, tmp_path):
    settings = ""
    for name, section in yaml.safe_load(blocks(PAGE, "yaml")[0].replace("https://ai.example.com", url)).items():
        settings += f"[{name}]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in section.items())
    with running_site(tmp_path, url, settings) as site, ExitStack() as stack:
        developers = IdentityProvider(f"{url}/oauth/callback")
        stack.callback(developers.stop)
        administrators = Provider(site.node)
        administrators.callback = f"{url}/admin/oidc/callback"
        stack.callback(administrators.start("RS256").stop)
        site.node.extra_env = sign_in_settings(url, developers.issuer) | {
            "AURORA_SERVER_PUBLIC_URL": "",  # The guide's settings have it.
            "CLUSTER_FAILOVER_MODE": "",
            "AURORA_SERVER_OAUTH_PERSONAL_KEY_LIFETIME": "7d",
            "AURORA_ADMIN_OIDC_ISSUER": administrators.issuer,
            "AURORA_ADMIN_OIDC_CLIENT_ID": "aurora",
            "AURORA_ADMIN_OIDC_CLIENT_SECRET": "e2e-client-secret",
            "AURORA_ADMIN_OIDC_SCOPES": "openid,email,groups",
            "AURORA_ADMIN_OIDC_ROLES": "platform=admin",
        }
        site.node.start()
        new_key(site, "eng")

        for program, client in zip(("nginx", "caddy"), clients, strict=True):
            print(f"through {program}")
            key = new_key(site, f"through-{program}")
            with running_proxy(program, file_of_guide(program, site.host), tmp_path, site.leaf):
                check_client_api(site, key)
                check_admin_api(site)
                assert check_dashboard(site, key, lambda: sign_in_with_sso(site.browser))["secure"]
                check_portal(site)
                check_login(site, client)
                check_discovery(site)
            site.http.close()


@sandboxed
def test_streams_and_pages_work_below_a_path_with_the_defaults_of_nginx_and_of_aurora(tmp_path):
    with running_site(tmp_path, "https://example.com/ai") as site:
        site.node.start()
        key = new_key(site, "through-defaults")

        def sign_in_with_token():
            site.browser.fill("input[type=password]", site.node.token)
            site.browser.press("Enter")

        with running_proxy("nginx", BARE_NGINX, tmp_path, site.leaf):
            check_stream(site, key)
            assert addresses_of(site, key, 1) == {"127.0.0.1"}
            check_dashboard(site, key, sign_in_with_token)
            site.browser.goto(site.url)
            assert site.browser.evaluate("location.href") == f"{site.url}/key"
