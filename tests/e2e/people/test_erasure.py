"""`people erase` and `requests erase-text` without a bucket."""

import json
import subprocess

import pytest
from support.cluster import Cluster
from support.erasure import Sender, files_in
from support.node import BIN, Node, until
from usage.test_spend import apply, call

MODEL = "demo/demo"
LOGGING = ("Workflow", "/", {"features": {"audit": True}})


@pytest.fixture
def keeping():
    node = Node(AURORA_SERVER_KEPT_RESPONSES_BYTES="1MiB", AURORA_CACHE_MAX_BYTES="1MiB")
    try:
        yield node.start().await_model_lists()
    finally:
        node.stop()


def typed(node, reply, *words):
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", *words]
    return subprocess.run(command, input=reply, capture_output=True, text=True, timeout=90)


def new_key(node, name, *flags):
    """Unlike Node.create_key, it sends no request with the key."""
    return json.loads(node.ctl("keys", "create", "--name", name, "--wait", "all", *flags).stdout)["value"]


def sender(node, name, number, *flags):
    return Sender(new_key(node, name, *flags), f"127.213.178.{100 + number}", f"typed-with-{name}-key")


def paths(node):
    return sorted(row["user_path"] for row in call(node, "GET", "usage/log")["entries"])


def text_of(node, name):
    return json.loads(node.ctl("requests", "get", name, check=False).stdout or "{}").get("request_text", "")


def test_a_person_is_erased_on_all_paths_after_a_question_and_keeps_block_and_budget(node):
    apply(node, LOGGING, ("Pricing", f"{MODEL}@2020-01-01T00:00:00Z", {"per_request": 1}))
    node.ctl("budgets", "set", "/sales/ann", "--period", "total", "--usd", "1")
    own = sender(node, "laptop", 1, "--user-path", "/sales", "--owner", "ann")
    named = sender(node, "chat", 2, "--user-path", "/chat", "--person-from-body=true")
    namesake = sender(node, "bot", 3, "--user-path", "/apps/ann")
    other = Sender(named.key, "127.213.178.104", "typed-by-bob")
    first = own.send(node.host, MODEL)
    named.send(node.host, MODEL, user="Ann")
    namesake.send(node.host, MODEL)
    last = other.send(node.host, MODEL, user="bob")
    until(lambda: text_of(node, last), "the requests are logged")
    log_id = json.loads(node.ctl("requests", "get", first).stdout)["served"]["log_id"]

    for reply in ("", "n\n"):
        declined = typed(node, reply, "people", "erase", "Ann")
        assert declined.returncode == 1 and "nothing was erased" in declined.stderr
    assert "2 requests of ann with their client addresses, and 2 logged prompts" in declined.stderr
    assert "Under: /chat/ann, /sales/ann" in declined.stderr and "applications: /apps/ann" in declined.stderr
    assert "until" in typed(node, "", "people", "erase", "ann", "--dry-run").stdout
    assert "did you mean ann?" in typed(node, "", "people", "erase", "anm", "--dry-run").stderr
    assert len(paths(node)) == 4

    node.ctl("people", "block", "ann", "--team", "/chat")
    erased = typed(node, "y\n", "people", "erase", "ann")
    assert erased.returncode == 0 and erased.stdout.startswith("Erased 2 requests"), erased
    for remainder in ("usage totals", "audit log", "backups", "exported records"):
        assert remainder in erased.stdout

    files = files_in(node.state, node.runtime)
    assert own.traces(files) == named.traces(files) == [] and namesake.traces(files) and other.traces(files)
    assert paths(node) == ["/apps/ann", "/chat/bob"]
    assert [node.ctl("requests", "get", name, check=False).returncode for name in (first, log_id)] == [5, 5]
    assert call(node, "GET", "usage/summary?since=2020-01-01&person=ann")["total"]["cost_nano_usd"] == 2 * 10**9
    assert node.chat(own.key).status == 429 and node.chat(named.key, user="ann").status == 403

    (entry,) = (one for one in json.loads(node.ctl("audit", "list").stdout)["entries"] if one["action"] == "erase")
    assert entry["detail"] == "person ann, 2 requests"
    assert "Erasure" not in node.ctl("export").stdout + node.ctl("changes").stdout


def test_an_erasure_outlasts_a_kill_of_both_processes(node):
    apply(node, LOGGING)
    ann = sender(node, "laptop", 1, "--user-path", "/sales", "--owner", "ann")
    request_id = ann.send(node.host, MODEL)
    until(lambda: text_of(node, request_id), "the request is logged")

    node.kill("dataplane")
    unfinished = node.ctl("people", "erase", "ann", "--yes", check=False)
    assert unfinished.returncode == 8 and "data plane" in unfinished.stderr
    assert ann.traces(files_in(node.state))

    node.kill("controlplane")
    node.spawn("dataplane")
    node.spawn("controlplane")
    until(lambda: not ann.traces(files_in(node.state)), lambda: ann.traces(files_in(node.state)))


def test_an_erasure_covers_a_running_request_and_kept_responses_but_no_later_request(keeping):
    node = keeping
    apply(node, LOGGING)
    key = new_key(node, "laptop", "--user-path", "/sales", "--owner", "ann")
    other = new_key(node, "desktop", "--user-path", "/sales", "--owner", "bob")

    def respond(secret, **more):
        body = {"model": "demo-anthropic/demo", "input": "hello", **more}
        return node.request(node.proxy, "POST", "/v1/responses", body, {"authorization": f"Bearer {secret}"})

    stored = {secret: respond(secret).json()["id"] for secret in (key, other)}
    continued = respond(key, previous_response_id=stored[key])
    assert continued.status == 200, continued.body
    assert [node.chat(key).headers["x-aurora-cache"] for _ in range(2)] == ["miss", "hit"]
    connection, _ = node.open_stream(key, words=4000)
    node.ctl("people", "erase", "ann", "--yes")
    assert call(node, "GET", "exchanges")["exchanges"], "the stream has ended too early"
    connection.close()

    def total():
        return call(node, "GET", "usage/summary?since=2020-01-01&person=ann")["total"]["requests"]

    until(lambda: total() == 5, "the stream has its row")
    later = node.chat(key).headers
    assert later["x-aurora-cache"] == "miss"
    until(lambda: text_of(node, later["x-request-id"]), "the later request is logged")
    assert paths(node) == ["/sales/ann", "/sales/bob"]
    assert not any(b"word word" in content for content in files_in(node.state).values())
    assert respond(key, previous_response_id=stored[key]).status in (400, 404)
    assert respond(other, previous_response_id=stored[other]).status == 200


def test_the_text_of_one_request_is_erased_and_its_row_and_a_request_with_the_same_id_stay(node):
    apply(node, LOGGING)
    leaked = sender(node, "leaked", 1)
    harmless = Sender(leaked.key, leaked.address, "nothing-special")
    harmless.send(node.host, MODEL, "same-id")
    assert (
        node.request(
            node.proxy,
            "POST",
            "/v1/chat/completions",
            {"model": MODEL, "messages": [{"role": "user", "content": leaked.prompt}]},
            {"authorization": f"Bearer {leaked.key}", "x-request-id": "same-id"},
        ).status
        == 200
    )
    until(lambda: leaked.prompt in text_of(node, "same-id"), "the request is logged")
    newer, older = (row["log_id"] for row in call(node, "GET", "usage/log")["entries"])

    def token(role):
        return json.loads(node.ctl("tokens", "create", "--name", role, "--role", role).stdout)["value"]

    call(node, "POST", f"requests/{newer}/erase-text", {}, token("viewer"), status=403)
    call(node, "POST", "people/ann/erase", {}, token("operator"), status=403)
    call(node, "POST", "requests/unknown/erase-text", {}, status=404)
    call(node, "POST", "people/%2F/erase", {}, status=400)
    preview = call(node, "POST", "requests/same-id/erase-text?dry_run=true", {})["report"]
    assert (preview["log_id"], preview["texts"]) == (newer, 1) and "same id" in preview["warnings"][0]
    assert text_of(node, newer)

    report = json.loads(node.ctl("requests", "erase-text", newer, "--yes").stdout)
    assert report["complete"] and not any(leaked.prompt.encode() in one for one in files_in(node.state).values())
    assert text_of(node, newer) == "" and harmless.prompt in text_of(node, older)
    assert len(paths(node)) == 2


def test_a_killed_member_is_named_and_erases_its_part_when_it_returns():
    cluster = Cluster(names=("n1", "n2"))
    try:
        present, absent = cluster.start().nodes
        apply(present, LOGGING)
        ann = sender(present, "laptop", 1, "--user-path", "/sales", "--owner", "ann")
        request_id = ann.send(absent.host, MODEL)
        until(lambda: text_of(present, request_id), "the request is logged")
        absent.kill("dataplane")
        absent.kill("controlplane")

        unfinished = present.ctl("people", "erase", "ann", "--yes", check=False)
        assert unfinished.returncode == 8 and "node n2 has not responded" in unfinished.stderr
        assert ann.traces(files_in(absent.state))
        absent.spawn("controlplane")
        absent.spawn("dataplane")
        until(lambda: not ann.traces(files_in(absent.state)), lambda: ann.traces(files_in(absent.state)))
    finally:
        cluster.stop()
