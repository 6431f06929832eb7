"""Rules of the manual in their less usual combinations."""

import json

import pytest
from support.upstream import Mock
from support.wire import Rig, events_of, request_of, stream, whole


@pytest.fixture(scope="module")
def rig():
    own = Rig({"closed": ("chat", ""), "second": ("responses", "")})
    own.always(stream(events_of("chat", "Hi")))
    try:
        own.node.start()
        yield own
    finally:
        own.stop()


def post(rig, key, path, body, **headers):
    return rig.node.request(rig.node.proxy, "POST", path, body, {"authorization": f"Bearer {key['value']}", **headers})


def test_an_open_model_of_a_closed_provider_opens_no_other(rig):
    rig.node.ctl("overrides", "set", "closed/", "--enabled", "false")
    rig.node.ctl("overrides", "set", rig.models["closed"], "--enabled", "true")
    key = rig.key()
    path, body = request_of("chat", rig.models["closed"])
    passed = body | {"model": body["model"].removeprefix("closed/")}
    for route, own, ambiguous in ((path, body, 400), ("/p/closed/chat/completions", passed, 403)):
        statuses = [post(rig, key, route, own | more).status for more in ({}, {"models": ["a"]}, {"Model": "a"})]
        assert statuses == [200, 403, ambiguous], route
    assert post(rig, key, path, body | {"model": rig.models["chat"], "models": ["a"]}).status == 200


def test_the_longest_user_path_has_its_session_cap_and_its_rows(rig):
    path = "".join(f"/{letter * 63}" for letter in "abcd")
    rig.node.ctl("session-caps", "set", path, "--requests", "1")
    key = rig.admin("POST", "auth-keys?wait=all", {"name": "long", "user_path": path})
    request = request_of("chat", rig.models["chat"])
    assert [post(rig, key, *request, **{"x-session-id": "s"}).status == 200 for _ in range(2)] == [True, False]
    assert rig.rows(key)[0]["user_path"] == path


def test_half_a_price_keeps_the_other_half_whatever_the_providers_name(rig):
    rig.admin("PUT", "providers/stored", {"type": "openai", "base_url": rig.url, "credentials": [{"api_key": "k"}]})
    for provider in ("openai", "second", "stored"):
        rig.node.ctl("pricing", "set", f"{provider}/gpt-4o", "--input", "7")
        assert json.loads(rig.node.ctl("pricing", "get", f"{provider}/gpt-4o").stdout)["output_per_mtok"] == 10


def test_a_reference_to_an_item_finds_its_account(rig):
    def serve(connection, call):
        found = whole({"id": "resp_1", "object": "response", "status": "completed", "output": []})
        connection.send(found if "Bearer owner" in call.head else whole({"error": {"message": "Item not found."}}, 404))

    upstream = Mock(serve, keep_alive=False)
    try:
        spec = {"type": "openai", "base_url": f"http://127.0.0.1:{upstream.port}/v1", "models": ["m"]}
        rig.admin("PUT", "providers/two", spec | {"credentials": [{"api_key": "other"}, {"api_key": "owner"}]})
        key = rig.admin("POST", "auth-keys?wait=all", {"name": "items"})
        for kind in ({"type": "item_reference"}, {}):
            body = {"model": "two/m", "input": [kind | {"id": "msg_abcdefgh"}]}
            assert [post(rig, key, "/v1/responses", body).status for _ in range(6)] == [200] * 6
    finally:
        upstream.stop()


def test_the_settings_variable_does_not_replace_the_file_of_a_command(rig, monkeypatch):
    monkeypatch.setenv("AURORA_CONFIG", "settings.toml")
    for command in (("catalog", "import"), ("keyring", "install", "-f")):
        assert "given.txt" in rig.node.ctl(*command, "given.txt", check=False).stderr
