"""MCP servers that see the person, by token exchange and by relay. Passive nodes forward the messages."""

import pytest
from support.mcp_peers import LEGACY, MODERN, Client
from support.node import until
from support.openid import NONE
from support.personal_mcp import personal_servers, put_server
from support.sign_in import CALLBACK, Visitor, direct, query_of, running_company
from support.upstream import Mock

pytestmark = pytest.mark.skipif(bool(NONE), reason=NONE)
MODES = pytest.mark.parametrize("mode", ["exchange", "relay"])


@pytest.fixture(scope="module")
def company():
    with running_company(CLUSTER_FAILOVER_MODE="active_passive", AURORA_SERVER_LOOPS="1") as own:
        token = own.sign_in("probe")["access_token"]
        until(lambda: all(node.chat(token).status == 200 for node in own.nodes), "a node is active", 30)
        yield own


@pytest.fixture(scope="module", autouse=True)
def servers(company):
    with personal_servers(company) as own:
        yield own


def client(company, tokens, path, version=LEGACY):
    return Client([node.proxy for node in company.nodes], tokens["access_token"], version, path)


def connect(company, name, path, version=LEGACY):
    return client(company, company.sign_in(name, resource=company.url + path), path, version).start()


@MODES
@pytest.mark.parametrize("version", [LEGACY, MODERN])
def test_the_server_sees_two_people_as_two(company, servers, mode, version):
    people = {name: connect(company, name, f"/mcp/{mode}", version) for name in ("ann", "bob")}
    for name, person in [*people.items()] * 3:
        assert person.text("whoami") == name
        assert person.tools() == [f"files_of_{name}", "whoami"]
    assert "aurora_" not in str(servers[mode].requests)


def test_the_merged_list_has_the_person_s_own_tools_after_one_exchange(company):
    people = {"ann": connect(company, "ann", "/mcp"), "bob": client(company, company.sign_in("bob"), "/mcp").start()}
    company.idp.control(grants=[])
    for name, person in [*people.items()] * 3:
        assert person.text("exchange__whoami") == name
        assert person.tools() == [f"exchange__files_of_{name}", "exchange__whoami"]
    assert len(company.idp.control()["grants"]) == 2
    assert "must sign in" in people["ann"].text("relay__whoami")


@MODES
def test_a_caller_without_the_person_s_token_is_asked_to_sign_in_and_reaches_no_server(company, servers, mode):
    key = {"access_token": company.ctl("keys", "create", "--name", "robot", "--tools", "*")["value"]}
    other = company.sign_in("ann", resource=f"{company.url}/mcp/{'relay' if mode == 'exchange' else 'exchange'}")
    servers[mode].requests.clear()
    page = company.sign_in("ann", client_id="aurora-web", redirect_uri=f"{company.url}/key")
    for tokens in (key, other, page, *([company.sign_in("ann")] if mode == "relay" else [])):
        reply = client(company, tokens, f"/mcp/{mode}").send("tools/list")
        assert reply.status == 401
        metadata = direct().get(reply.response.getheader("www-authenticate").split('"')[1]).json()
        assert (metadata["resource"], metadata["authorization_servers"]) == (f"{company.url}/mcp/{mode}", [company.url])
    assert client(company, key, "/mcp").start().tools() == []
    assert servers[mode].of("tools/list") == []


@pytest.mark.parametrize("path", ["/mcp", "/mcp/exchange"])
def test_an_mcp_token_opens_no_model_route_and_a_refresh_cannot_widen_it(company, path):
    tokens = company.sign_in("ann", resource=company.url + path)
    assert company.refresh(tokens, resource=company.url).json()["error"] == "invalid_target"
    token = company.refreshed(tokens)["access_token"]
    for node in company.nodes:
        headers = {"authorization": f"Bearer {token}"}
        secret = node.request(node.proxy, "POST", "/v1/realtime/client_secrets", {}, headers)
        assert (node.chat(token).status, node.models(token).status, secret.status) == (401, 401, 401)


def test_a_failed_exchange_never_falls_back_to_the_gateway_s_credential(company, servers):
    put_server(company, "denied", url=servers["exchange"].url + "/denied", as_person="exchange", audience="forbidden")
    try:
        assert "exchange failed: invalid_target" in connect(company, "ann", "/mcp").text("denied__whoami")
        assert "/mcp/denied" not in servers["exchange"].targets
    finally:
        company.ctl("mcp-servers", "delete", "denied")


def test_a_rejected_token_is_exchanged_again_within_the_call(company, servers):
    ann = connect(company, "ann", "/mcp/exchange")
    servers["exchange"].revoke_last_token()
    assert ann.text("whoami") == "ann"


def test_a_relayed_grant_is_refreshed_with_the_session_and_is_bound_to_the_server_s_url(company, servers):
    tokens, server = company.sign_in("rob", resource=f"{company.url}/mcp/relay"), servers["relay"]
    rob = client(company, tokens, "/mcp/relay").start()
    server.revoke_last_token()
    assert rob.send("tools/call", name="whoami").status == 401
    for status in (0, 503, 0):
        server.idp.control(status=status)
        tokens = company.refreshed(tokens)
        rob.headers["authorization"] = f"Bearer {tokens['access_token']}"
        assert rob.text("whoami") == "rob"
    put_server(company, "relay", url=server.url + "/moved", as_person="relay")
    try:
        assert rob.send("tools/list").status == 401 and "/mcp/moved" not in server.targets
        assert company.refresh(tokens).json()["error"] == "invalid_grant"
    finally:
        put_server(company, "relay", url=server.url, as_person="relay")


def test_a_registered_client_is_shown_as_text_before_any_redirect_and_gets_only_mcp(company):
    def register(uri):
        return direct().post(f"{company.url}/oauth/register", json={"client_name": "<b>A</b>", "redirect_uris": [uri]})

    for uri in ("javascript://a/%0aalert(1)", "http://example.com/cb", "https://a.example/#x", "data:/x", 7):
        assert register(uri).json()["error"] == "invalid_redirect_uri"
    remote = "https://client.example/cb"
    visitor = Visitor("ann", decision="deny")
    back = visitor.visit(company.begin(client_id=register(remote).json()["client_id"], redirect_uri=remote)[0], remote)
    assert "&lt;b&gt;A" in visitor.seen[0].text and "client.example" in visitor.seen[0].text
    assert query_of(back)["error"] == "access_denied" and len(visitor.seen) == 2
    tokens = company.sign_in("ann", client_id=register(CALLBACK).json()["client_id"])
    assert "valid only for /mcp" in company.nodes[0].chat(tokens["access_token"]).json()["error"]["message"]


def test_a_server_s_code_is_not_accepted_at_the_callback_of_another(company):
    visitor, url = Visitor("ann"), company.begin(resource=f"{company.url}/mcp/relay")[0]
    callback = visitor.visit(url, f"{company.url}/oauth/callback/relay")
    assert "another server" in query_of(visitor.visit(callback.replace("/relay?", "/other?")))["error_description"]


def test_the_grant_of_entra_id_has_its_own_parameters(company, servers):
    def token_endpoint(connection, call):
        forms.append(query_of("?" + call.body.decode()))
        connection.sock.sendall(b'HTTP/1.1 400 Bad\r\ncontent-length: 25\r\n\r\n{"error":"invalid_grant"}')

    forms, entra = [], Mock(token_endpoint, keep_alive=False)
    spec = {"token_url": f"{entra.url}/token", "client_id": "a", "secret": "s" * 20}
    put_server(company, "entra", url=servers["exchange"].url, as_person="on_behalf_of", oauth_scope="api://w/x", **spec)
    try:
        assert "exchange failed: invalid_grant" in connect(company, "ann", "/mcp").text("entra__whoami")
        assert company.idp.whose(forms[0].pop("assertion"))["account"] == "ann"
        grant = "urn:ietf:params:oauth:grant-type:jwt-bearer"
        assert forms[0] == {"grant_type": grant, "requested_token_use": "on_behalf_of", "scope": "api://w/x"}
    finally:
        company.ctl("mcp-servers", "delete", "entra")
        entra.stop()
