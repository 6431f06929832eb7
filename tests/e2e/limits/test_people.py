"""A budget for each person, on three hubs and a leaf, and what a key's holder can see of it."""

import gzip
import json
import time
from types import SimpleNamespace

import pytest
from support.billed_cluster import admin
from support.browser import why_none
from support.elastic import CHAT, elastic, eventually
from support.issuer import Issuer
from support.node import request, until

PRICE = {"input_per_mtok": 0, "output_per_mtok": 0, "per_request": 0.5}


def write(node, path, body, method="PUT"):
    written = admin(node, method, f"{path}?wait=all&timeout_ms=30000", body)
    assert not written["propagation"]["pending"]
    return written


def new_key(node, user_path, **more):
    return write(node, "auth-keys", {"name": user_path[1:], "user_path": user_path, **more}, "POST")["value"]


def team(node, path, usd, **more):
    key = new_key(node, path, **more)
    assert "warnings" not in write(node, f"budgets/path:{path}/*@month", {"limit_usd": usd})
    return key


def ask(node, key, body=None, path="/v1/chat/completions", **headers):
    """Repeats a request that only waited for other nodes."""
    headers = {"authorization": f"Bearer {key}", **{name.replace("_", "-"): v for name, v in headers.items()}}

    def decided():
        sent = body if isinstance(body, bytes) else {**CHAT, **(body or {})}
        response = request(node.proxy, "POST", path, sent, headers)
        return response.status != 503 and b"have not yet confirmed" not in response.body and response

    return until(decided, "a decision", 30)


def read(node, key, path="/v1/key", **headers):
    headers = {"authorization": f"Bearer {key}", **{name.replace("_", "-"): v for name, v in headers.items()}}
    return until(lambda: (got := request(node.proxy, "GET", path, None, headers)).status != 503 and got, path, 30)


def remaining(node, key, **headers):
    return [budget["remaining_usd"] for budget in read(node, key, **headers).json()["budgets"]]


@pytest.fixture(scope="module")
def rig():
    issuer = Issuer()
    try:
        with elastic(**issuer.settings("search=search")) as cluster:
            cluster.join("leaf", CLUSTER_HUB="never")
            for node in cluster.running():
                eventually(lambda node=node: cluster.status(node).get("healthy_count"), 4, 60)
            write(cluster.nodes[0], "model-pricing/%2F", PRICE)
            team(cluster.nodes[0], "/search", 2, person_header="x-person", person_from_body=True)
            yield SimpleNamespace(nodes=cluster.running(), token=lambda **c: issuer.token(groups=["search"], **c))
    finally:
        issuer.stop()


@pytest.fixture(scope="module")
def alone(shared):
    write(shared, "model-pricing/%2F", PRICE)
    return shared


def test_one_of_50_people_behind_one_group_exhausts_their_budget_and_the_others_are_served(rig):
    spender, *others = [rig.token(email=f"person{i}@example.com") for i in range(50)]
    for i, node in enumerate(rig.nodes):
        assert ask(node, spender).status == 200
        for other in rig.nodes:
            eventually(lambda other=other: remaining(other, spender), [1.5 - i / 2], 30)
    for node in rig.nodes:
        # Neither another spelling nor the means of the group's key make a token somebody else.
        error = ask(node, rig.token(email="Person0@Example.com"), {"user": "new"}, x_person="new").json()["error"]
        assert error["code"] == "insufficient_quota"
        assert error["message"].startswith("User path /search/person0@example.com has a budget of 2 USD per month")
    assert [ask(rig.nodes[i % 4], token).status for i, token in enumerate(others)] == [200] * 49

    def spent():
        groups = admin(rig.nodes[0], "GET", "usage/summary?group_by=user_path&user_path=/search")["groups"]
        return {group["group"]: group["cost_usd"] for group in groups}

    eventually(spent, {f"/search/person{i}@example.com": 0.5 if i else 2 for i in range(50)}, 30)
    write(rig.nodes[1], "budgets/path:/search/person0@example.com@month", {"limit_usd": 2.5})
    assert ask(rig.nodes[3], spender).status == 200
    for node in rig.nodes:
        eventually(lambda node=node: remaining(node, spender), [0], 30)


def test_a_person_sees_only_their_own_usage_on_any_node(rig):
    ann, bob = rig.token(email="ann"), rig.token(email="ann2")
    assert [ask(node, ann).status for node in rig.nodes[2:]] + [ask(rig.nodes[0], bob).status] == [200] * 3
    for node in (rig.nodes[0], rig.nodes[3]):
        eventually(lambda node=node: read(node, ann, "/v1/key/usage").json()["total"]["cost_usd"], 1, 30)
        rows = read(node, ann, "/v1/key/usage?days=2").json()["data"]
        assert {row["model"] for row in rows} == {"demo"} and sum(row["requests"] for row in rows) == 2
        assert rows[0]["day"] <= time.strftime("%Y-%m-%d", time.gmtime()) and len(rows[0]["day"]) == 10
    assert read(rig.nodes[0], ann, "/v1/key/usage?days=93").json()["error"]["param"] == "days"
    assert read(rig.nodes[0], rig.token(), "/v1/key/usage").json()["error"]["code"] == "person_required"


def test_names_neither_escape_a_budget_nor_spend_another_s(alone):
    key = team(alone, "/app", 0.5, person_header="X-OpenWebUI-User-Email", person_from_body=True)
    names = ["ann", "ann/x", "ann%2fx", "ann_x", "../other", "..", ".", "*", "Élodie", "研究", "a" * 300, "a" * 301]
    assert [ask(alone, key, {"user": name}).status for name in names] == [200] * len(names)
    for name in names:
        assert ask(alone, key, {"user": f" {name.upper()}"}).status == 429
        assert ask(alone, key, {"user": "new"}, x_openwebui_user_email=name.encode()).status == 429
    assert ask(alone, key, {"user": "a" * 20_000}).json()["error"]["code"] == "invalid_person"

    def paths():
        groups = admin(alone, "GET", "usage/summary?group_by=user_path&user_path=/app")["groups"]
        return [group["group"] for group in groups if group["cost_usd"] == 0.5 and group["group"].count("/") == 2]

    until(lambda: len(paths()) == len(names), paths, 30)


def test_requests_without_a_person_share_one_budget(alone):
    key = team(alone, "/none", 0.5, person_from_body=True)
    plain = new_key(alone, "/none")
    assert [ask(alone, key, body).status for body in ({}, {"user": ""}, {"user": 7})] == [200, 429, 429]
    assert "requests without a person" in ask(alone, plain, {"user": "ann"}).json()["error"]["message"]
    # The shared budget is spent, and must not stop a body that has yet to name its person.
    large = {"messages": [{"role": "system", "content": "x" * 3_000_000}, *CHAT["messages"]], "user": "large"}
    packed = gzip.compress(json.dumps({**CHAT, "user": "packed"}).encode())
    form = b'--b\r\nContent-Disposition: form-data; name="user"\r\n\r\nlarge\r\n--b--\r\n'
    assert [ask(alone, key, large).status for _ in range(2)] == [200, 429]
    assert [ask(alone, key, packed, content_encoding="gzip").status for _ in range(2)] == [200, 429]
    edited = ask(alone, key, form, "/p/demo/v1/images/edits", content_type="multipart/form-data; boundary=b")
    assert "/none/large has a budget" in edited.json()["error"]["message"]


def test_a_person_s_budget_outlives_a_killed_data_plane_and_raises_an_alert(node):
    write(node, "model-pricing/%2F", PRICE)
    key = team(node, "/kept", 1, person_from_body=True)
    assert [ask(node, key, {"user": "ann"}).status for _ in range(3)] == [200, 200, 429]
    eventually(lambda: admin(node, "GET", "usage/summary")["total"]["cost_usd"], 1, 30)

    def alerts():
        return [e["message"] for e in admin(node, "GET", "events?last=100")["events"] if e["type"] == "budget_spent"]

    assert until(alerts, "an event", 30)[0].startswith("budget path:/kept/ann@month: all of its 1 USD")
    node.kill("dataplane")
    node.spawn("dataplane")
    node.wait_ready()
    assert [ask(node, key, {"user": name}).status for name in ("ann", "bob")] == [429, 200]


def test_invalid_rules_are_rejected_and_a_team_cannot_outgrow_its_default(alone):
    def call(path, body, method="PUT", token=alone.token):
        return request(alone.rest, method, f"/admin/api/v1/{path}", body, {"authorization": f"Bearer {token}"})

    assert call("budgets/path:/a/*/b@month", {"limit_usd": 1}).json()["error"]["param"] == "scope"
    for spec, field in (({"person_from_body": True}, "user_path"), ({"person_header": "X-Api-Key"}, "person_header")):
        assert call("auth-keys", {"name": "k", **spec}, "POST").json()["error"]["param"] == field
    team(alone, "/org", 10)
    token = admin(alone, "POST", "admin-tokens", {"name": "t", "role": "team", "user_path": "/org/a@b"})["value"]
    budgets = [("/org/a@b", 11), ("/org/*", 1), ("/org/a@b", 9), ("/org/a@b", 10), ("/org/a@b/*", 99)]
    statuses = [call(f"budgets/path:{path}@month", {"limit_usd": usd}, token=token).status for path, usd in budgets]
    assert statuses == [403, 403, 201, 403, 201]


def test_a_key_shows_its_rules_and_what_is_left(alone):
    limits = {"requests_per_day": 10, "concurrent_requests": 3}
    key = team(alone, "/self", 2, person_from_body=True, allowed_models=["demo/demo"], rate_limits=limits)
    assert "warnings" not in write(alone, "budgets/path:/self/zoe@month", {"limit_usd": 3})
    (warning,) = write(alone, "budgets/path:/self/Ann@month", {"limit_usd": 3})["warnings"]
    assert warning.endswith("counts the usage of another spelling; set the limit on /self/ann instead")
    assert ask(alone, key, {"user": "ann"}).status == 200

    def shown():
        body = read(alone, key, "/v1/key?user=ANN").json()
        resets = [one.pop("resets_at") for one in body["limits"] + body["budgets"]]
        assert resets[0].endswith("T00:00:00Z") and resets[1] is None and resets[2].endswith("-01T00:00:00Z")
        return body

    expected = {
        "object": "key", "name": "self", "user_path": "/self/ann", "person": "ann", "expires_at": None,
        "allowed_providers": None, "allowed_models": ["demo/demo"], "denied_models": [], "models": ["demo"],
        "tools": [],
        "limits": [{"scope": "key", "type": "requests_per_day", "limit": 10, "remaining": 9},
                   {"scope": "key", "type": "concurrent_requests", "limit": 3, "remaining": 3}],
        "budgets": [{"scope": "/self/Ann", "period": "month", "limit_usd": 3, "remaining_usd": 2.5, "state": "ok"}],
    }  # fmt: skip
    eventually(shown, expected, 30)
    listed = json.loads(alone.ctl("usage", "limits", "--key", "self", "--person", "ann").stdout)["limits"]
    assert [one["left"] for one in listed if one["user_path"] == "/self/Ann"] == [2_500_000]
    assert read(alone, key, "/v1/models").json()["data"][0]["pricing"] == {**PRICE, "cached_input_per_mtok": 0}
    assert read(alone, "sk_aur_wrong").status == 401


def test_a_person_has_one_total_however_their_budget_is_spelled(alone):
    def totals():
        groups = admin(alone, "GET", "usage/summary?group_by=user_path&user_path=/total")["groups"]
        return {group["group"]: group["cost_usd"] for group in groups}

    key = team(alone, "/total", 2, person_header="x-user")
    assert ask(alone, key, x_user="ann").status == 200
    eventually(totals, {"/total/ann": 0.5}, 30)
    write(alone, "budgets/path:/total/Ann@month", {"limit_usd": 3})
    assert ask(alone, key, x_user="Ann").status == 200
    eventually(totals, {"/total/ann": 1}, 30)
    eventually(lambda: remaining(alone, key, x_user="ann"), [2], 30)


def test_a_key_is_not_under_the_budget_of_a_path_in_another_case(alone):
    write(alone, "budgets/path:/Web@month", {"limit_usd": 3})
    write(alone, "teams/web", {})
    assert [remaining(alone, new_key(alone, path)) for path in ("/Web", "/web")] == [[3], []]


@pytest.mark.skipif(bool(why_none()), reason=why_none())
def test_the_page_shows_a_pasted_key_as_text(alone, browser):
    key = new_key(alone, "/page", name="<img src=x>", rate_limits={"requests_per_minute": 600})
    write(alone, "budgets/path:/page@month", {"limit_usd": 20})
    assert ask(alone, key).status == 200
    assert alone.models(key).status == 200  # which costs nothing, also under a price for all models
    eventually(lambda: read(alone, key, "/v1/key/usage").json()["total"]["requests"], 2, 30)
    browser.open()
    browser.goto(f"{alone.url}/key")
    browser.fill("#key", "wrong")
    browser.click("button")
    browser.see("[role=alert]:has-text('key')")
    browser.fill("#key", key)

    def shows_the_spend():  # on a busy machine the query of the usage may time out
        browser.click("button")
        browser.see("section[aria-label^=Spend]", 30)
        return "Spend in the last 31 days: $0.50" in browser.text()

    until(shows_the_spend, browser.text, 60)
    assert "<img src=x>" in browser.text() and "$19.50" in browser.text()
    assert browser.send(axe=True) == []


def test_the_lists_of_keys_and_teams_show_a_person_with_their_budget(rig):
    node, leaf = rig.nodes[0], rig.nodes[3]
    assert [ask(rig.nodes[1], rig.token(email="Cy")).status for _ in range(2)] == [200, 200]
    new_key(node, "/search/bot")

    def team_token(path):
        spec = {"name": path.replace("/", "-")[1:], "role": "team", "user_path": path}
        return write(node, "admin-tokens", spec, "POST")["value"]

    def listed(path, token, of=node):
        body = request(of.rest, "GET", f"/admin/api/v1/usage/{path}", None, {"authorization": f"Bearer {token}"}).json()
        rows = body.get("keys", body.get("teams"))
        return rows and [(r["user_path"], r["cost_nano_usd"] / 1e9, (r["budget"] or {}).get("left")) for r in rows]

    lead, own = team_token("/search"), team_token("/search/cy")
    for token, of in [(node.token, node), (lead, leaf)]:
        for path, expected in [
            ("keys?user_path=/search/Cy", [("/search", 1, 1_000_000)]),
            ("keys?user_path=/search/bot", [("/search/bot", 0, 2_000_000)]),
            ("keys?user_path=/search/cy&search=/cy&sort=budget.used", []),
            ("teams?user_path=/search&search=/cy", [("/search/cy", 1, 1_000_000)]),
            ("teams?user_path=/search&search=/cy&sort=-budget.used", [("/search/cy", 1, 1_000_000)]),
        ]:
            eventually(lambda path=path, token=token, of=of: listed(path, token, of), expected, 30)
    assert listed("keys", own) == []  # the group's key is outside that path
    assert admin(node, "GET", "usage/teams?user_path=/search/Cy")["parent"]["budget"]["user_path"] == "/search/cy"


def test_a_person_keeps_their_usage_when_a_budget_spells_their_name(alone):
    key = team(alone, "/spelt", 5, person_from_body=True)

    def spent():
        usage = read(alone, key, "/v1/key/usage?user=dee").json()
        return usage["total"]["cost_usd"], sum(row["cost_usd"] for row in usage["data"])

    assert ask(alone, key, {"user": "dee"}).status == 200
    write(alone, "budgets/path:/spelt/Dee@month", {"limit_usd": 3})
    eventually(spent, (0.5, 0.5), 30)
    assert ask(alone, key, {"user": "dee"}).status == 200
    eventually(lambda: admin(alone, "GET", "usage/summary?user_path=/spelt")["total"]["cost_usd"], 1, 30)
    eventually(spent, (1, 1), 30)
