"""Owners of admin tokens, secrets that a rotation has replaced, and secrets in prompts."""

import json
import random
import string
import subprocess
from datetime import datetime
from pathlib import Path

import pytest
from observability.test_webhooks import SECRET, Receiver
from support.node import BIN, until
from support.plans import apply, document, rest
from support.released import admin


def github_token(seed):
    return "ghp_" + "".join(random.Random(seed).choices(string.ascii_letters + string.digits, k=36))


def with_stdin(node, text, *args):
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "-o", "json", *args]
    return subprocess.run(command, input=text, capture_output=True, text=True, timeout=60)


def logged(node, query):
    return admin(node, "GET", f"usage/log?{query}")["entries"]


def secret_events(node):
    return [one for one in admin(node, "GET", "events?last=200")["events"] if one["type"] == "secret_found"]


@pytest.fixture
def receiver():
    own = Receiver()
    yield own
    own.server.shutdown()
    own.server.server_close()


def test_only_a_block_of_the_whole_cluster_stops_a_persons_admin_token(trio):
    first, second, third = trio.nodes

    def token(name, *flags):
        return json.loads(first.ctl("tokens", "create", "--name", name, "--wait", "all", *flags).stdout)["value"]

    def statuses(secret):
        return {rest(node, "GET", "aliases", token=secret).status for node in trio.nodes}

    own = token("ann", "--role", "admin", "--owner", "Ann@Example.com")
    later = token("later", "--role", "viewer")
    lead = token("lead", "--role", "team", "--user-path", "/sales")
    key = first.create_key("laptop", "--team", "sales", "--owner", "ann@example.com", "--wait", "all")[1]
    first.ctl("tokens", "update", "later", "--owner", "ann@example.com")

    assert rest(second, "GET", "aliases", token=own).status == 200
    page = admin(third, "GET", "people/ann%40example.com")
    assert {one["name"]: bool(one["last_used_at"]) for one in page["admin_tokens"]} == {"ann": True, "later": False}
    assert not rest(first, "GET", "people/ann%40example.com", token=lead).json()["admin_tokens"]

    assert rest(first, "PUT", "people/ann%40example.com/block?wait=all", token=lead).status == 200
    assert statuses(own) == {200}
    token("ci", "--role", "viewer")
    assert rest(first, "POST", "admin-tokens/ci/rotate?wait=all", {}, token=own).status == 200
    done = json.loads(first.ctl("people", "block", "ann@example.com").stdout)
    assert any('"ann", "later"' in line or '"later", "ann"' in line for line in done["ended"])
    assert any("rotate these" in line and '"ci"' in line for line in done["left_alone"])
    assert admin(first, "GET", "access/review")["admin_tokens"] == 2
    assert (statuses(own), statuses(later), statuses(lead)) == ({401}, {401}, {200})

    refused = second.chat(key)
    assert (refused.status, refused.json()["error"]["code"]) == (403, "person_blocked")
    [attempt] = until(lambda: logged(first, "person=ann%40example.com&errors=true"), "the attempt is logged")
    assert "blocked" in attempt["error"]

    first.ctl("people", "unblock", "ann@example.com")
    assert statuses(own) == {200}


def test_a_replaced_secret_is_recognized_and_its_attempts_are_logged(shared):
    key_id, oldest = shared.create_key("app")
    old = json.loads(shared.ctl("keys", "rotate", "app").stdout)["value"]
    new = json.loads(shared.ctl("keys", "rotate", "app").stdout)["value"]

    assert shared.chat(oldest).json()["error"]["code"] == "rotated_api_key"
    [attempt] = until(lambda: logged(shared, f"auth_key_id={key_id}&errors=true"), "the attempt is logged")
    assert (shared.chat(old).status, shared.chat(new).status) == (401, 200)
    found = [json.loads(with_stdin(shared, secret, "keys", "find").stdout) for secret in (oldest, old, new)]
    assert [(one["id"], "valid_until" in one) for one in found] == [(key_id, True), (key_id, True), (key_id, False)]

    report = json.loads(shared.ctl("usage", "summary", "--key", "app", "--group-by", "client_address").stdout)
    assert [group["group"] for group in report["groups"]] == [attempt["client_address"]]


def test_a_secret_is_one_entry_and_one_event_on_three_nodes(trio, receiver):
    first = trio.nodes[0]
    hidden, sent = github_token(1), github_token(2)
    apply(
        first,
        document("Guardrail", "secrets", type="sensitive_data", action="redact"),
        document("Webhook", "ops", url=receiver.url, secret=SECRET, events=["secret_found"]),
    )
    key = first.create_key("agent", "--team", "eng", "--owner", "bob@example.com", "--wait", "all")[1]
    for turn in range(30):
        assert trio.nodes[turn % 3].chat(key, text=f"Turn {turn}: TOKEN={hidden}").status == 200
    first.ctl("guardrails", "set", "secrets", "--action", "monitor", "--wait", "all")
    assert first.chat(key, text=f"Use {sent}.").status == 200

    def listed():
        secrets = admin(trio.nodes[1], "GET", "usage/secrets")["secrets"]
        return [one["requests"] for one in secrets] == [1, 30] and secrets

    reached, kept = until(listed, "both secrets are listed, the one that has left first")
    assert (reached["providers"], kept["reached_provider"]) == (["demo"], False)
    assert kept["senders"][0]["user_path"] == "/eng/bob@example.com"
    assert kept["kind"].startswith("github")
    assert datetime.fromisoformat(kept["first_seen_at"]) <= datetime.fromisoformat(kept["last_seen_at"])

    lookup = with_stdin(trio.nodes[2], f"export TOKEN={hidden}\r\n", "secrets", "find")
    assert [one["fingerprint"] for one in json.loads(lookup.stdout)["secrets"]] == [kept["fingerprint"]]
    assert with_stdin(first, github_token(3), "secrets", "find").returncode == 5
    many = "\n".join([*map(github_token, range(100, 300)), sent])
    assert len(json.loads(with_stdin(first, many, "secrets", "find").stdout)["secrets"]) == 1

    until(lambda: sum(len(secret_events(node)) for node in trio.nodes) == 4, "each node has raised its events")
    until(lambda: len(receiver.of("secret_found")) >= 2, "both are delivered")
    receiver.drain()
    messages = [event.data["message"] for event in receiver.of("secret_found")]
    assert sorted(message.split()[1] for message in messages) == sorted([kept["fingerprint"], reached["fingerprint"]])

    files = [path for node in trio.nodes for path in Path(node.dir).rglob("*") if path.is_file()]
    assert not [path for path in files for value in (hidden, sent) if value[4:].encode() in path.read_bytes()]


def test_the_secrets_of_a_key_are_bounded_and_stay_within_their_team(shared):
    apply(shared, document("Guardrail", "secrets", type="sensitive_data", action="redact"))
    flood, other = (shared.create_key(team, "--team", team)[1] for team in ("flood", "quiet"))
    for first in range(100, 400, 50):
        assert shared.chat(flood, text=" ".join(map(github_token, range(first, first + 50)))).status == 200
    assert shared.chat(other, text=github_token(4)).status == 200

    until(lambda: admin(shared, "GET", "usage/secrets?user_path=/quiet")["secrets"], "the last request is logged")
    report = admin(shared, "GET", "usage/secrets?user_path=/flood")
    assert (report["total"], report["requests_with_more"]) == (200, 2)
    until(lambda: any('"quiet"' in event["message"] for event in secret_events(shared)), "the last event is raised")
    assert len(secret_events(shared)) == 11

    def token(name, **spec):
        return admin(shared, "POST", "admin-tokens", {"name": name, **spec})["value"]

    lead, viewer = token("lead", role="team", user_path="/quiet"), token("viewer", role="viewer")
    assert rest(shared, "GET", "usage/secrets", token=lead).json()["total"] == 1
    guess = {"secret": github_token(100)}
    assert rest(shared, "POST", "usage/secrets/find", guess, token=lead).json()["secrets"] == []
    assert rest(shared, "POST", "usage/secrets/find", guess, token=viewer).status == 403
    assert len(rest(shared, "POST", "usage/secrets/find", guess).json()["secrets"]) == 1


def test_a_password_is_found_although_a_url_has_encoded_it(node):
    apply(node, document("Guardrail", "secrets", type="sensitive_data"))
    assert node.chat(node.create_key()[1], text="postgres://app:Zq8r%40T2vLx9Wm4@db.example.com/shop").status == 200
    until(lambda: with_stdin(node, "Zq8r@T2vLx9Wm4", "secrets", "find").returncode == 0, "it is found")
    for spelling in ("DB_PASSWORD=Zq8r@T2vLx9Wm4", "Zq8r%40T2vLx9Wm4"):
        assert with_stdin(node, spelling, "secrets", "find").returncode == 0, spelling


def test_an_erasure_names_the_requests_from_before_the_person_owned_the_key(node):
    key = node.create_key("desk", "--team", "sales")[1]
    assert node.chat(key).status == 200
    node.ctl("keys", "update", "desk", "--owner", "eve@example.com", "--wait", "all")
    assert node.chat(key).status == 200
    until(lambda: logged(node, "person=eve%40example.com"), "the last request is logged")
    report = admin(node, "POST", "people/eve%40example.com/erase", {"dry_run": True})["report"]
    assert report["requests"] == 1 and 'requests of the key "desk" from before they owned it' in str(report["warnings"])
