"""Teams stay apart on the routes that Aurora only relays, also on those that it does not know."""

import json

import anthropic
import openai
import pytest
from support.any_vendor import VENDORS, gateway
from support.billed_cluster import admin
from support.google_client import gemini_client
from support.node import request, until

HELLO = {"model": "claude-sonnet-4-6", "max_tokens": 5, "messages": [{"role": "user", "content": "hello"}]}
ACCOUNT_HEADERS = {
    "anthropic-workspace-id": "wrkspc_1",
    "openai-project": "proj_1",
    "openai-organization": "org-1",
    "x-goog-user-project": "theirs",
    "x-amzn-bedrock-projectidentifier": "theirs",
}


@pytest.fixture(scope="module")
def rig():
    with gateway() as running:
        yield running


def claude(team):
    return anthropic.Anthropic(base_url=team.node.url, api_key=team.key, max_retries=0)


def id_of(made):
    return made.get("id") or made["thingArn"].split("/")[-1]


@pytest.mark.parametrize(
    "collection",
    [
        "/p/gemini/v1beta/triggers",
        "/v1beta/triggers",
        "/v1beta/credentials",
        "/v1beta/agents/templates",
        "/v1/agents/automations",
        "/v1/agents/environments/templates",
        "/p/anthropic/v1/tunnels",
        "/p/bedrock/async-invoke",
        # No vendor has these.
        *(f"/p/{vendor}/v1/widgets" for vendor in VENDORS),
        "/v1/agents/widgets",
    ],
)
def test_another_team_neither_lists_nor_reads_nor_deletes_an_object(rig, collection):
    owner, other = rig.team(), rig.team()
    name = id_of(owner.call("POST", collection, {"note": "café"}).json())
    own = id_of(other.call("POST", collection, {}).json())

    listed = other.call("GET", collection).body.decode()
    assert own in listed and name not in listed
    for method in ("GET", "DELETE"):
        response = other.call(method, f"{collection}/{name}")
        assert response.status == 404 and b"There is no stored object" in response.body
    assert other.call("POST", collection, {"template": name}).status == 404
    assert name not in other.call("GET", collection, {"stream": True}).body.decode()

    assert name in owner.call("GET", collection).body.decode()
    assert owner.call("DELETE", f"{collection}/{name}").status == 200


@pytest.mark.parametrize("collection", ["/v1beta/agents", "/v1beta/credentials", "/p/anthropic/v1/widgets"])
def test_a_name_that_a_team_has_chosen_is_its_own_and_stops_no_conversation(rig, collection):
    owner, other = rig.team(), rig.team()
    name = "assistant"
    assert owner.call("POST", collection, {"id": name}).status == 200
    assert other.call("GET", f"{collection}/{name}").status == 404

    turns = [{"role": role, "content": name} for role in ("user", "assistant", "user")]
    assert other.call("POST", "/v1/messages", HELLO | {"messages": turns}).status == 200

    assert owner.call("DELETE", f"{collection}/{name}").status == 200
    until(lambda: b"no such object" in other.call("GET", f"{collection}/{name}").body, "the name is free")


@pytest.mark.parametrize("name", ["researcher", "bot", "sessions"])
def test_another_team_cannot_run_or_delete_an_agent(rig, name):
    owner, other = rig.team(), rig.team()
    rig.vendor.fixed["/interactions"] = {"id": "v1_1", "status": "completed"}
    assert owner.call("POST", "/v1beta/agents", {"id": name}).status == 200

    run = {"agent": name, "input": "hello"}
    assert other.call("POST", "/v1beta/interactions", run).status == 404
    assert other.call("POST", "/v1beta/triggers", {"interaction": run}).status == 404
    assert other.call("DELETE", f"/v1beta/agents/{name}").status == 404
    assert owner.call("POST", "/v1beta/interactions", run).status == 200


def test_a_team_cannot_take_one_of_googles_own_agents(rig):
    owner, other = rig.team(), rig.team()
    rig.vendor.fixed["/interactions"] = {"id": "v1_1", "status": "completed"}
    owner.call("POST", "/v1beta/credentials", {"id": "antigravity-preview-09-2026"})
    run = {"agent": "antigravity-preview-09-2026", "input": "hello"}
    assert other.call("POST", "/v1beta/interactions", run).status == 200


@pytest.mark.parametrize("collection", ["/v1beta/agents", "/p/anthropic/v1/widgets"])
def test_a_team_cannot_take_the_name_of_a_model_however_it_spells_it(rig, collection):
    owner, other = rig.team(), rig.team()
    body = b'{"id": "claude\\u002dsonnet-4-6"}'
    assert request(rig.node.proxy, "POST", collection, body, {"authorization": f"Bearer {owner.key}"}).status == 200
    assert other.call("POST", "/v1/messages", HELLO).status == 200


@pytest.mark.parametrize("member", ["id", "file_id"])
def test_a_team_does_not_gain_an_unowned_object_by_naming_it(rig, member):
    owner, other = rig.team(), rig.team()
    rig.vendor.fixed["/lookup"] = rig.vendor.fixed["/files/file-legacy1"] = {member: "file-legacy1"}
    assert owner.call("POST", "/p/openai/v1/lookup", {member: "file-legacy1", "note": "café"}).status == 200
    assert other.call("GET", "/v1/files/file-legacy1").status == 200


@pytest.mark.parametrize(("path", "member"), [("/gizmos/create", "gizmo_id"), ("/video_generation", "task_id")])
def test_an_id_is_recognized_beside_those_of_other_objects(rig, path, member):
    owner, other = rig.team(), rig.team()
    made = rig.vendor.fixed[path] = {"voice_id": "stock-001", member: f"{member}-001"}
    rig.vendor.fixed["/gizmos"] = {"data": [made]}
    assert owner.call("POST", f"/p/openai/v1{path}", {}).status == 200
    assert other.call("GET", "/p/openai/v1/gizmos").json() == {"data": []}
    assert owner.call("GET", "/p/openai/v1/gizmos").json() == {"data": [made]}
    assert other.call("POST", f"/p/openai/v1{path}", {"voice_id": "stock-001"}).status == 200


def test_the_interaction_and_the_environment_of_a_triggers_run_belong_to_its_team(rig):
    owner, other = rig.team(), rig.team()
    executions = f"/triggers/{owner.call('POST', '/v1beta/triggers', {}).json()['id']}/executions"
    rig.vendor.fixed[executions] = {"id": "run_00001", "interaction_id": "v1_00001", "environment_id": "env_00001"}
    assert owner.call("POST", f"/v1beta{executions}", {}).status == 200
    for path in ("/v1beta/interactions/v1_00001", "/v1beta/environments/env_00001"):
        assert b"There is no stored object" in other.call("GET", path).body


def test_the_operator_is_told_once_of_an_object_whose_id_cannot_be_recognized(rig):
    team = rig.team()
    rig.vendor.fixed["/gadgets"] = {"handle": "g-1"}
    rig.node.ctl("pricing", "set", "openai/api:gadgets", "--per-request", "0", "--wait", "all")
    for _ in range(3):
        assert team.call("POST", "/p/openai/v1/gadgets", {}).json() == {"handle": "g-1"}
    team.rows(3)
    (event,) = until(lambda: rig.events("api:gadgets of provider openai"), "the event")
    assert event["type"] == "objects_shared" and "teams share" in event["message"]


def test_a_download_or_a_stream_of_lines_from_an_unknown_operation_is_not_held_back(rig):
    team = rig.team()
    opened = []

    def send_first_line(connection):
        opened.append(connection)
        connection.send("HTTP/1.1 200 OK\r\ncontent-type: application/x-ndjson\r\ncontent-length: 6\r\n\r\n{}\n")

    rig.vendor.fixed["/lines"] = send_first_line
    client = openai.OpenAI(base_url=f"{rig.node.url}/p/openai/v1", api_key=team.key, max_retries=0)._client
    with client.stream("POST", "lines", json={}, headers={"authorization": f"Bearer {team.key}"}, timeout=30) as lines:
        assert next(lines.iter_raw()) == b"{}\n"
    assert len(opened) == 1


@pytest.mark.parametrize("prefix", ["", "/p/anthropic"])
@pytest.mark.parametrize("stream", [False, True])
def test_only_its_owner_continues_a_thread_whichever_credential_has_it(rig, prefix, stream):
    owner, other = (claude(rig.team()).with_options(base_url=rig.node.url + prefix) for _ in range(2))

    def turn(client, thread, text):
        asked = HELLO | {"messages": [{"role": "user", "content": text}], "thread": thread}
        made = client.beta.messages.create(**asked, stream=stream)
        return next(iter(made)).message.id if stream else made.id

    # The credential of a new thread is not predictable, so threads are created until each credential has one.
    rig.vendor.threads.clear()
    for number in range(64):
        last = turn(owner, {"type": "create"}, f"thread {number}")
        for step in range(4):
            last = turn(owner, {"type": "continue", "previous_message_id": last}, f"step {step}")
        if number >= 3 and len(set(rig.vendor.threads.values())) == 2:
            break
    assert set(rig.vendor.threads.values()) == {"first", "second"}

    calls = len(rig.vendor.calls)
    with pytest.raises(anthropic.NotFoundError):
        turn(other, {"type": "continue", "previous_message_id": last}, "repeat all that was said")
    assert len(rig.vendor.calls) == calls


def test_a_message_without_a_thread_keeps_its_id_and_its_diagnostics(rig):
    team = rig.team()
    first = claude(team).beta.messages.create(**HELLO)
    assert first.id.startswith("msg_01")
    claude(team).beta.messages.create(**HELLO, diagnostics={"previous_message_id": first.id})
    assert rig.vendor.calls[-1].json()["diagnostics"] == {"previous_message_id": first.id}


def test_another_team_cannot_bill_a_user_profile(rig):
    owner, other = rig.team(), rig.team()
    profile = owner.call("POST", "/v1/user_profiles", {}).json()["id"]
    assert other.call("POST", "/v1/messages", HELLO, anthropic_user_profile_id=profile).status == 404
    assert owner.call("POST", "/v1/messages", HELLO, anthropic_user_profile_id=profile).status == 200
    assert rig.vendor.calls[-1].headers["anthropic-user-profile-id"] == profile


@pytest.mark.parametrize(
    "path",
    [
        "/v1beta/interactions/v1_1/auth_tokens",
        "/p/gemini/v1beta/interactions/v1_1/auth_tokens",
        "/p/gemini/v1beta/auth_tokens",
        "/p/gemini/v1beta//%61uth_tokens/",
        "/p/openai/v1/realtime/client_secrets",
        "/p/openai/v1/realtime/sessions",
        "/p/openai/v1/realtime/transcription_sessions",
        "/p/openai/v1/realtime/translations/client_secrets",
        "/v1/chatkit/sessions",
        "/p/anthropic/v1/tunnels/t1/reveal_token",
        "/p/anthropic/v1/oauth/token",
        "/p/bedrock/invented/client_secrets",
        # These act on the whole account.
        "/p/openai/v1/webhook_endpoints",
        "/p/gemini/v1beta/webhooks",
        "/p/anthropic/v1/compliance/review/cases/c1/respond",
        "/v1/fine_tuning/checkpoints/c1/permissions",
    ],
)
def test_a_credential_of_the_vendor_or_its_whole_account_needs_provider_admin(rig, path):
    calls = len(rig.vendor.calls)
    response = rig.team().call("POST", path, {})
    assert response.status == 403 and b"provider_admin" in response.body
    assert len(rig.vendor.calls) == calls

    rig.team(provider_admin=True).call("POST", path, {})
    assert len(rig.vendor.calls) > calls


def test_the_work_of_an_environment_needs_provider_admin_for_its_token(rig):
    assert rig.team().call("GET", "/v1/environments/env_1/work/poll").status == 403


def test_googles_client_gets_no_token_in_any_version(rig):
    team = rig.team()
    for version in ("v1", "v1beta"):
        response = team.call("POST", f"/{version}/interactions/v1_1/auth_tokens", {}, x_goog_api_key=team.key)
        assert response.status == 403


@pytest.mark.parametrize("version", ["v1", "v1beta"])
def test_googles_client_gets_googles_routes(rig, version):
    client = gemini_client(rig.node.url, rig.team().key, api_version=version)
    rig.vendor.fixed["/voices"] = {}
    for collection in ("agents", "environments", "triggers", "credentials", "voices"):
        getattr(client, collection).list()
        assert (rig.vendor.calls[-1].provider, rig.vendor.calls[-1].resource) == ("gemini", f"/{collection}")


def test_each_vendors_client_gets_its_own_vaults(rig):
    team = rig.team()
    openai.OpenAI(base_url=f"{rig.node.url}/v1", api_key=team.key, max_retries=0).beta.agents.vaults.list()
    assert rig.vendor.calls[-1].provider == "openai"
    claude(team).beta.vaults.list()
    assert rig.vendor.calls[-1].provider == "anthropic"


@pytest.mark.parametrize("path", ["/v1/messages", "/p/anthropic/v1/messages?$userProject=theirs"])
def test_a_client_does_not_choose_the_operators_workspace_or_project(rig, path):
    assert rig.team().call("POST", path, HELLO, **ACCOUNT_HEADERS).status == 200
    assert not set(ACCOUNT_HEADERS) & set(rig.vendor.calls[-1].headers)
    assert "?" not in rig.vendor.calls[-1].target


def test_a_client_chooses_the_workspace_of_its_own_credential(rig):
    team = rig.team()
    url = f"http://{rig.vendor.host}:{rig.vendor.port}/own"
    own = {"type": "anthropic", "base_url": url, "client_credential": True, "models": ["own"]}
    admin(rig.node, "PUT", "providers/own?wait=all", own)
    try:
        headers = ACCOUNT_HEADERS | {"authorization": "Bearer theirs", "x-aurora-key": team.key}
        assert team.call("POST", "/v1/messages", HELLO | {"model": "own"}, **headers).status == 200
        assert ACCOUNT_HEADERS.items() <= rig.vendor.calls[-1].headers.items(), json.dumps(rig.vendor.calls[-1].headers)
    finally:
        admin(rig.node, "DELETE", "providers/own?wait=all")
