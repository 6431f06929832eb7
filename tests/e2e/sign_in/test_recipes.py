"""The recipes for hosted identity providers, each on one node with a mock. Only origins and folders are replaced."""

import re
from contextlib import ExitStack
from pathlib import Path
from types import SimpleNamespace

import pytest
from cryptography import x509
from developer.machine import BOTH, Machine
from support.mcp_peers import LEGACY, Client, Server
from support.node import Node, until
from support.sign_in import Company, Visitor, query_of

from sign_in.hosted import BASIC, JWT, POST, PROVIDERS, SECRET, Provider
from sign_in.recipes import in_browser, key_with_certificate, settings, trial

EACH = pytest.mark.parametrize("name", PROVIDERS)


class Site(Company):
    def __init__(self, stack, name, secret, env):
        idp, self.node = PROVIDERS[name](), Node(**env)
        stack.callback(idp.stop)
        stack.callback(self.node.stop)
        super().__init__(self.node.url, idp, SimpleNamespace(nodes=[self.node]))
        self.admin = f"http://{self.node.host}:7949/admin"
        idp.redirects = {"DEVELOPERS_ID": f"{self.url}/oauth/callback", "DASHBOARD_ID": f"{self.admin}/oidc/callback"}
        text = settings(name, self.node.dir).replace("https://ai.example.com", self.url)
        self.node.toml = re.sub(r'(?<=issuer = ")https://[^/"]+', idp.url, text)
        for file in ("developers-secret", "dashboard-secret"):
            Path(self.node.dir, file).write_text(secret)
        self.node.start().create_key("eng", "--user-path", "/eng", "--tools", "*")

    def role(self):
        """Or the page of the error."""
        visitor = Visitor("ann")
        page = visitor.visit(f"{self.admin}/oidc/sign-in", f"{self.admin}/dashboard")
        return visitor.send(f"{self.admin}/api/v1/session").json().get("role", page)

    def rejection(self):
        return query_of(Visitor("ann").visit(self.begin()[0]))["error_description"]

    def logs(self, text, times=1):
        until(lambda: self.node.log("controlplane").count(text) >= times, f"the log has {text}")

    def put_server(self, **spec):
        headers = {"authorization": f"Bearer {self.node.token}"}
        return self.node.request(self.node.rest, "PUT", "/admin/api/v1/mcp-servers/wiki?wait=all", spec, headers)


@pytest.fixture
def stack():
    with ExitStack() as own:
        yield own


@pytest.fixture
def start(stack):
    return lambda name, secret=SECRET, **env: Site(stack, name, secret, env)


@pytest.fixture(scope="module")
def pem():
    return key_with_certificate()


def register_key(idp, pem):
    idp.registered, idp.certificate = (JWT,), x509.load_pem_x509_certificate(pem.encode())


@EACH
def test_a_recipe_gives_a_key_and_a_role_until_the_person_leaves_the_group(start, name):
    site = start(name)
    code, report = trial(Visitor("ann"), site.url)
    assert (code, report["key"], report["refresh"], report["claims"]["sub"]) == (0, "eng", "ok", "1")
    tokens = site.refreshed(site.refreshed(site.sign_in("ann")))
    assert tokens["expires_in"] == 3600 and site.node.chat(tokens["access_token"]).status == 200
    assert sum(method not in site.idp.registered for method in site.idp.used) <= 1, "the method is remembered"
    assert site.role() == "admin"

    accepted, site.idp.registered = site.idp.registered, ()
    assert site.refresh(tokens).status_code == 503, "a wrong secret ends no session"
    site.logs(site.idp.wrong_client[1][:13] or "invalid_client")
    site.idp.registered, site.idp.groups = accepted, []
    assert "has no groups. These claims arrived: aud" in site.refresh(tokens).json()["error_description"]
    until(lambda: site.node.chat(tokens["access_token"]).status == 401, "her token is rejected")

    site.idp.assigned = False
    assert "User is not assigned" in site.rejection() and "User is not assigned" in site.role()
    site.logs("User is not assigned", 2)
    metrics = site.node.request(site.node.controlplane_ops, "GET", "/metrics").body.decode()
    for event, count in {"signed_in": 1, "refreshed": 2, "refresh_rejected": 1, "sign_in_failed": 1}.items():
        assert f'aurora_sign_in_events_total{{event="{event}"}} {count}\n' in metrics
    assert 'aurora_dashboard_sign_ins_total{result="failed"} 1\n' in metrics


def test_a_trial_warns_of_a_key_that_does_not_exist(start):
    site = start("Okta")
    assert "warning" not in trial(Visitor("ann"), site.url)[1]
    site.node.ctl("keys", "deactivate", "eng")
    code, report = trial(Visitor("ann"), site.url)
    assert (code, report["key"], report["refresh"]) == (0, "eng", "ok") and "does not exist" in report["warning"]


def test_unknown_groups_are_named_and_unreadable_ones_give_no_default_role(start):
    site = start("Okta", AURORA_ADMIN_OIDC_DEFAULT_ROLE="viewer")
    site.idp.groups = ["/engineering", "sales"]
    assert "2 groups: /engineering, sales" in site.rejection()
    site.logs("/engineering, sales")
    code, report = trial(Visitor("ann"), site.url)
    assert code == 4 and "server.jwt.keys" in report["error"] and report["claims"]["groups"] == site.idp.groups
    tester = Visitor("ann")
    assert re.search(r'Role: viewer.*"sales"', tester.visit(f"{site.admin}/oidc/test"), re.S)
    assert not tester.send(f"{site.admin}/api/v1/session").json()["signed_in"]
    for site.idp.user_info_status in (401, 503):
        assert "user info" in site.role()


def test_omitted_groups_give_no_default_key_or_role(start):
    site = start(
        "Entra ID",
        AURORA_ADMIN_OIDC_DEFAULT_ROLE="viewer",
        AURORA_SERVER_JWT_DEFAULT_KEY="eng",
        AURORA_SERVER_JWT_AUDIENCES="DASHBOARD_ID",
    )
    site.idp.groups = []
    assert site.role() == "viewer" and site.refreshed(site.sign_in("ann"))["expires_in"] == 3600
    site.idp.groups = [str(n) for n in range(201)]
    token = site.idp.sign(aud="DASHBOARD_ID", **site.idp.id_claims({"scope": "profile"}))
    api = site.node.request(
        site.node.rest, "GET", "/admin/api/v1/auth-keys", None, {"authorization": f"Bearer {token}"}
    )
    for said in (site.role(), site.rejection(), api.body.decode(), site.node.chat(token).body.decode()):
        assert "has too many" in said


def test_an_unverified_address_is_accepted_by_the_setting_that_its_error_names(start):
    strict, lenient = start("Cognito"), start("Cognito", AURORA_SERVER_OAUTH_REQUIRE_VERIFIED_EMAIL="false")
    strict.idp.more_claims = lenient.idp.more_claims = {"email_verified": False}
    assert "server.oauth.require_verified_email" in strict.rejection() and strict.role() == "admin"
    assert lenient.sign_in("ann")["email"] == "ann@example.com"


@pytest.mark.parametrize("name", ["Entra ID", "Okta", "Auth0"])
def test_a_private_key_authenticates_the_client(start, name, pem):
    site = start(name, "\ufeff" + pem.replace("\n", "\r\n"))
    register_key(site.idp, pem)
    assert site.refreshed(site.sign_in("ann"))["expires_in"] == 3600 and site.role() == "admin"
    assert set(site.idp.used) == {JWT}


@pytest.mark.parametrize("method", [POST, JWT])
def test_on_behalf_of_works_after_a_refresh(start, stack, pem, method):
    secret, wiki = pem if method == JWT else SECRET, Server(LEGACY, "Bearer for-api://wiki/.default")
    stack.callback(wiki.stop)
    site = start("Entra ID", secret)
    register_key(site.idp, pem)
    site.idp.registered = (method,)
    spec = {"url": wiki.url, "token_url": f"{site.idp.url}/token", "client_id": "DEVELOPERS_ID"}
    assert b"only with as_person" in site.put_server(**spec, secret=pem).body
    assert (
        site.put_server(**spec, secret=secret, as_person="on_behalf_of", oauth_scope="api://wiki/.default").status < 300
    )
    token = site.refreshed(site.sign_in("ann"))["access_token"]
    assert "echo" in Client([site.node.proxy], token, LEGACY, "/mcp/wiki").start().tools()


def test_a_relayed_server_gets_the_method_that_its_client_is_registered_with(start, stack, pem):
    site, vendor = start("Google"), Provider()
    stack.callback(vendor.stop)
    register_key(vendor, pem)
    vendor.redirects = {"aurora": f"{site.url}/oauth/callback/wiki"}
    spec = {"url": vendor.url, "authorization_url": f"{vendor.url}/authorize", "token_url": f"{vendor.url}/token"}
    spec |= {"as_person": "relay", "client_id": "aurora", "oauth_scope": "offline_access"}
    for method, listed in ((BASIC, BASIC), (POST, POST), (JWT, JWT), (POST, BASIC)):
        vendor.registered, vendor.methods, vendor.used = (method,), (listed,), []
        assert site.put_server(**spec, secret=pem if method == JWT else SECRET).status < 300
        site.refreshed(site.sign_in("ann", resource=f"{site.url}/mcp/wiki"))
        assert vendor.used == ([method] if method == listed else [listed, method]) * 2


def test_unreachable_client_metadata_is_logged_and_can_be_turned_off(start):
    site = start("Google", AURORA_SERVER_FETCH_FILES="any")
    document = f"https://{site.node.host}:1/client.json"
    assert "server.oauth.client_metadata" in Visitor("ann").visit(site.begin(client_id=document)[0])
    site.logs(document)
    node = start("Google", AURORA_SERVER_OAUTH_CLIENT_METADATA="false").node
    metadata = node.request(node.proxy, "GET", "/.well-known/oauth-authorization-server").json()
    assert not metadata["client_id_metadata_document_supported"] and metadata["registration_endpoint"]


@pytest.mark.parametrize("kind", BOTH)
def test_after_a_sign_out_the_token_command_asks_for_a_login(start, tmp_path, kind):
    site, machine = start("Google"), Machine(kind, tmp_path)
    login = [*machine.program, "login", site.url, "--browser"]
    assert in_browser(Visitor("ann"), login, machine.env)[0] == 0
    assert machine.session()["access_token"] == machine.token()
    site.ctl("people", "sign-out", "ann@example.com")
    assert f"login {site.url}" in machine.run("token", code=3)
    assert in_browser(Visitor("ann"), login, machine.env)[0] == 0
    site.node.kill("controlplane")
    assert site.node.chat(machine.token()).status == 200


@pytest.mark.parametrize("in_user_info", [False, True])
def test_a_refresh_without_an_id_token_loses_only_groups_that_the_user_info_had(start, in_user_info):
    site = start("Auth0")
    tokens, issue = site.sign_in("ann"), site.idp.token
    site.idp.token = lambda *request: issue(*request) | {"id_token": ""}
    site.idp.more_claims = {site.idp.groups_claim: site.idp.groups} if in_user_info else {}
    tokens = site.refreshed(tokens)
    assert site.node.chat(tokens["access_token"]).status == 200
    site.idp.more_claims = {}
    assert site.refresh(tokens).status_code == (400 if in_user_info else 200)


def test_auth0_gets_its_parameters_and_key_id_and_can_demand_a_second_factor(start, pem):
    site = start("Auth0", f"kid: key-2\n{pem}", AURORA_SERVER_OAUTH_PARAMETERS="prompt=consent,organization=org_1")
    register_key(site.idp, pem)
    site.idp.key_id = "key-2"
    site.sign_in("ann", client_id="aurora-web", redirect_uri=f"{site.url}/key")
    assert {(sent.get("organization"), sent.get("prompt")) for sent in site.idp.grants.values()} == {("org_1", None)}

    tokens = site.sign_in("ann")
    site.idp.assigned, site.idp.wrong_grant = False, ("mfa_required", "Multifactor authentication required", 403)
    assert site.refresh(tokens).json()["error"] == "invalid_grant"


def test_a_resource_may_be_repeated(start):
    site = start("Google")
    wiki = f"{site.url}/mcp/wiki"
    url, verifier = site.begin(resource=wiki)
    assert "two MCP servers" in Visitor("ann").visit(f"{url}&resource={site.url}/mcp/other")
    code = query_of(Visitor("ann").visit(f"{url}&resource={wiki}/"))["code"]
    form = {"grant_type": "authorization_code", "code": code, "code_verifier": verifier, "resource": [wiki, wiki]}
    tokens = site.refreshed(site.post("token", **form).json(), resource=[site.url, wiki])
    assert b"only for /mcp/wiki" in site.node.chat(tokens["access_token"]).body


def test_a_relayed_server_at_entra_gets_no_resource(start, stack):
    site, entra = start("Google"), PROVIDERS["Entra ID"]()
    stack.callback(entra.stop)
    entra.redirects = {"aurora": f"{site.url}/oauth/callback/wiki"}
    spec = {"authorization_url": f"{entra.url}/authorize", "token_url": f"{entra.url}/oauth2/v2.0/token"}
    spec |= {"url": entra.url, "as_person": "relay", "client_id": "aurora", "oauth_scope": "offline_access"}
    assert site.put_server(**spec, secret=SECRET).status < 300
    assert site.refreshed(site.sign_in("ann", resource=f"{site.url}/mcp/wiki"))["expires_in"] > 3000
