"""A block closes every way in on three nodes, and only for its person. Source: docs/reference/teams-and-people.md."""

import json
import time
from urllib.parse import quote

import pytest
from support.cluster import Cluster
from support.issuer import Issuer
from support.node import until
from support.openid import NONE
from support.plans import rest
from support.released import admin
from support.sign_in import Visitor, direct, query_of, running_company

pytestmark = pytest.mark.skipif(bool(NONE), reason=NONE)

CHAT = {"model": "demo/demo", "max_tokens": 9, "messages": [{"role": "user", "content": "hello"}]}
LIST_TOOLS = {"jsonrpc": "2.0", "id": 1, "method": "tools/list"}


@pytest.fixture(scope="module")
def company():
    with running_company(AURORA_SERVER_OAUTH_PERSONAL_KEY_LIFETIME="7d") as own:
        own.portal = key(own, "portal", "--team", "apps", "--person-header", "x-person")
        own.helpdesk = key(own, "helpdesk", "--team", "apps", "--person-from-body", "true")
        yield own


def key(company, name, *flags):
    return company.ctl("keys", "create", "--name", name, "--tools", "*", *flags)["value"]


def send(url, token, body, named=None, **options):
    headers = {"authorization": f"Bearer {token}", "accept": "application/json, text/event-stream", "x-person": named}
    return direct().post(url, json=body, headers=headers, timeout=30, **options)


def statuses(nodes, token, named=None, user=None):
    """The status of each kind of request on each node."""
    calls = {"v1/chat/completions": CHAT | {"user": user}}
    if user is None:  # These bodies have no such field.
        calls |= {"v1/messages": CHAT, "mcp": LIST_TOOLS}
    return {send(f"{n.url}/{path}", token, body, named).status_code for n in nodes for path, body in calls.items()}


def open_stream(node, token, named=None, user=None):
    body = {"model": "demo/demo-slow", "stream": True, "messages": [{"role": "user", "content": "word " * 4000}]}
    response = send(f"{node.url}/v1/chat/completions", token, body | {"user": user}, named, stream=True)
    assert response.status_code == 200, response.text
    return response


def cancelled(company):
    return sum(len(node.demo_json("/cancellations")["cancellations"]) for node in company.nodes)


def ways_in(company, name):
    address = f"{name}@example.com"
    personal = company.sign_in(name, client_id="aurora-web", redirect_uri=f"{company.url}/key", scope="personal_key")
    return {
        "own key": {"token": key(company, f"{name}-laptop", "--team", "eng", "--owner", address)},
        "key on their path": {"token": key(company, f"{name}-old", "--user-path", f"/ops/{address}")},
        "session": {"token": company.sign_in(name)["access_token"]},
        "personal key": {"token": personal["access_token"]},
        "header": {"token": company.portal, "named": address.upper()},
        "body": {"token": company.helpdesk, "user": address},
    }


def open_ways(company, ways):
    found = {name: statuses(company.nodes, **way) for name, way in ways.items()}
    assert all(each in ({200}, {401}, {403}) for each in found.values()), found
    return {name for name, each in found.items() if each == {200}}


def test_a_block_closes_every_way_in_and_an_unblock_revives_no_secret(company):
    ann, bob = ways_in(company, "ann"), ways_in(company, "bob")
    session, code = company.sign_in("ann"), company.code("ann")
    key(company, "ann-script", "--team", "eng", "--owner", "Ann Lee")
    assert open_ways(company, ann) == set(ann)
    hers, his = ([open_stream(node, **way) for node in company.nodes for way in of.values()] for of in (ann, bob))

    done = company.ctl("people", "block", " Ann@Example.com", "--reason", "left")
    assert (done["propagation"]["enforced"], done["warnings"]) == (3, [])
    assert '"ann-laptop", "ann-old"' in done["ended"][0]
    assert all(name in str(done["left_alone"]) for name in ('"ann-script"', '"helpdesk", "portal"', '"eng", "ops"'))

    assert open_ways(company, ann) == set()
    assert all('"error"' in stream.text[-600:] for stream in hers)
    assert company.refresh(session).json()["error"] == company.post("token", **code).json()["error"] == "invalid_grant"
    assert query_of(Visitor("ann").visit(company.begin()[0])).get("error") == "access_denied"
    later = key(company, "later", "--team", "eng", "--owner", "ann@example.com")
    assert company.nodes[2].chat(later).json()["error"]["code"] == "person_blocked"

    assert open_ways(company, bob) == set(bob)
    until(lambda: cancelled(company) == len(hers), "the provider has lost her streams, and no others")
    for stream in his:
        stream.close()

    company.ctl("people", "unblock", "ann@example.com")
    assert open_ways(company, ann) == {"header", "body"}
    assert statuses(company.nodes, company.sign_in("ann")["access_token"]) == {200}


@pytest.mark.parametrize("command", ["block", "sign-out"])
def test_a_misspelt_name_gets_a_warning(company, command):
    key(company, f"carol-{command}", "--team", "eng", "--owner", "carol@example.com")
    warning = company.nodes[0].ctl("people", command, "craol@example.com").stderr
    assert "warning" in warning and "carol@example.com" in warning


def test_a_teams_administrator_sees_and_blocks_only_under_the_teams_path(company):
    node, dan = company.nodes[0], f"people/{quote('dan@example.com')}"
    inside, outside = (key(company, f"dan-{t}", "--team", t, "--owner", "dan@example.com") for t in ("red", "blue"))
    key(company, "eve", "--team", "blue", "--owner", "eve@example.com")
    token = company.ctl("tokens", "create", "--name", "lead", "--role", "team", "--user-path", "/red")["value"]

    def lead(method, path, body=None):
        return node.request(node.rest, method, f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {token}"})

    assert [node.chat(each).status for each in (inside, outside, outside)] == [200] * 3
    until(lambda: admin(node, "GET", dan)["person"]["requests"] == 3, "the requests are logged")
    assert [(p["name"], p["requests"]) for p in lead("GET", "people").json()["people"]] == [("dan@example.com", 1)]
    assert lead("GET", "people/eve%40example.com").status == 404
    for path in (dan, "usage/log?person=dan%40example.com", "usage/summary?person=dan%40example.com&group_by=team"):
        assert lead("GET", path).status == 200 and b"blue" not in lead("GET", path).body

    assert lead("PUT", "teams/red", {}).status == 403
    company.ctl("teams", "create", "red", "--budget", "5")
    edits = ({"display_name": "Red"}, {"budget_usd": 4}, {"budget_usd": 6})
    assert [lead("PUT", "teams/red", edit).status for edit in edits] == [200, 200, 403]
    assert lead("DELETE", "teams/red").status == 403

    assert lead("PUT", f"{dan}/block", {"user_path": "/blue"}).status == 403
    assert lead("PUT", f"{dan}/block").json()["user_paths"] == ["/red"]
    assert (statuses(company.nodes, inside), statuses(company.nodes, outside)) == ({403}, {200})
    assert statuses(company.nodes, company.portal, "dan@example.com") == {200}

    company.ctl("people", "block", "dan@example.com")
    [own] = lead("GET", "auth-keys").json()["auth_keys"]
    assert lead("PATCH", f"auth-keys/{own['id']}", {"enabled": True, "owner": ""}).status == 403
    assert "still blocked everywhere" in str(lead("DELETE", f"{dan}/block").json()["warnings"])
    assert lead("DELETE", f"{dan}/block").status == 404
    assert statuses(company.nodes, company.portal, "dan@example.com") == {403}


def test_a_teams_administrator_sees_no_personal_key(company):
    node, gus = company.nodes[0], "people/gus%40example.com"
    company.sign_in("gus", client_id="aurora-web", redirect_uri=f"{company.url}/key", scope="personal_key")
    until(lambda: rest(node, "GET", gus).json().get("personal_keys"), "an administrator sees it")
    token = company.ctl("tokens", "create", "--name", "green", "--role", "team", "--user-path", "/green")["value"]
    assert rest(node, "PUT", f"{gus}/block", token=token).status == 200
    assert rest(node, "GET", gus, token=token).json()["personal_keys"] == []


@pytest.mark.parametrize("name", ["corp/joe", "x~y@example.com", "z" * 80])
def test_a_person_is_blocked_by_the_name_that_the_list_shows(company, name):
    assert statuses(company.nodes[:1], company.portal, name) == {200}

    def listed():
        return [p["name"] for p in admin(company.nodes[0], "GET", "people?user_path=/apps")["people"]]

    [shown] = until(lambda: [each for each in listed() if each[0] == name[0]], "they are listed")
    assert "unknown under /aps" in str(company.ctl("people", "block", shown, "--team", "aps")["warnings"])
    company.ctl("people", "block", shown)
    assert statuses(company.nodes, company.portal, name) == {403}


def test_a_restore_lifts_no_block(company):
    node = company.nodes[0]
    backup = admin(node, "POST", "backups", {})["name"]
    company.ctl("people", "block", "fay")
    admin(node, "POST", f"backups/{backup}/restore", {})
    company.cluster.everywhere()
    assert statuses(company.nodes, company.portal, "fay") == {403}


def test_a_block_rejects_later_jwts_and_names_a_node_that_did_not_get_it():
    issuer = Issuer()
    cluster = Cluster(CLUSTER_FAILOVER_MODE="active_active", **issuer.settings("eng=eng"))
    try:
        first, _, last = cluster.start().nodes
        first.ctl("keys", "create", "--name", "eng", "--team", "eng", "--tools", "*", "--wait", "all")
        later = int(time.time()) + 50
        joe, kim = (issuer.token(email=f"{name}@example.com", groups=["eng"], iat=later) for name in ("joe", "kim"))
        assert statuses(cluster.nodes, joe) == {200}

        last.kill("controlplane")
        done = first.ctl("people", "block", "joe@example.com", "--wait-timeout-ms", "500", check=False)
        assert done.returncode == 8 and "n3" in str(json.loads(done.stdout)["propagation"])
        last.spawn("controlplane")
        until(lambda: statuses(cluster.nodes, joe) == {403}, "the node has caught up", 30)
        assert statuses(cluster.nodes, kim) == {200}
    finally:
        cluster.stop()
        issuer.stop()
