"""aurora-ctl import litellm --from, and the routes that LiteLLM's clients call."""

import json
import re
import subprocess
import time
from pathlib import Path

import pytest
from support.billed_cluster import admin, new_key
from support.budgets import put_budget, set_price
from support.litellm_proxy import MASTER_KEY, LiteLlmProxy, serving, token_of
from support.node import BIN, Node, until
from support.upstream import Scripted


class Bare(Node):
    """It has no provider of its own."""

    def write_config(self):
        open(f"{self.dir}/aurora.toml", "w").close()


def deployment(name, model, **params):
    return {"model_name": name, "litellm_params": {"model": model, **params}, "model_info": {"db_model": True}}


def stored_key(secret, **fields):
    return {"token": token_of(secret), "key_alias": secret.removeprefix("sk-"), "spend": 0.0, "models": [], **fields}


def run_import(node, proxy, *flags, **variables):
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", "import", "litellm", "--from", proxy.url, *flags]
    environment = {"LITELLM_MASTER_KEY": MASTER_KEY, **variables}
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)


def move(node, proxy):
    """Sets the variables that the report names, and returns it."""
    report = run_import(node, proxy).stderr
    variables = dict.fromkeys(re.findall(r"does not reveal: set (\w+)", report), "demo")
    done = run_import(node, proxy, "--apply", "--wait", "all", **variables)
    assert done.returncode == 0, done.stderr
    return report


def get(node, secret, path):
    return node.request(node.proxy, "GET", path, headers={"authorization": f"Bearer {secret}"})


def served(node, secret, model):
    return [node.chat(secret, model).status for _ in range(15)].count(200)


@pytest.fixture
def bare():
    node = Bare()
    try:
        yield node.start()
    finally:
        node.stop()


def test_a_key_that_has_spent_4_90_of_5_dollars_gets_ten_more_cents(shared):
    set_price(shared, 0.01)
    with serving(LiteLlmProxy(keys=[stored_key("sk-nearly", max_budget=5.0, spend=4.9)])) as proxy:
        move(shared, proxy)
        [budget] = get(shared, "sk-nearly", "/v1/key").json()["budgets"]
        assert (budget["period"], budget["imported_usd"], budget["remaining_usd"]) == ("total", 4.9, 0.1)
        assert served(shared, "sk-nearly", "demo/demo") == 10
        move(shared, proxy)
        assert served(shared, "sk-nearly", "demo/demo") == 0


def test_a_second_import_adds_the_difference_to_what_was_spent_here(shared):
    set_price(shared, 1)
    ends = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + 3600))
    both = stored_key("sk-both", team_id="t1", user_id="ann", max_budget=20)
    both |= {"budget_duration": "30d", "budget_reset_at": ends}
    member = {"user_id": "ann", "team_id": "t1", "spend": 3, "litellm_budget_table": {"max_budget": 40}}
    team = {"team_id": "t1", "team_alias": "both", "max_budget": 90, "spend": 7, "team_memberships": [member]}
    with serving(LiteLlmProxy(teams=[team], keys=[both])) as proxy:
        both["spend"] = 2
        move(shared, proxy)
        assert shared.chat("sk-both").status == 200
        both["spend"] = 5
        move(shared, proxy)
    until(lambda: get(shared, "sk-both", "/key/info").json()["info"]["spend"] == 6, "both gateways count")
    info = get(shared, "sk-both", "/team/info").json()
    assert (info["team_info"]["spend"], info["team_memberships"][0]["spend"]) == (8, 4)


def test_renamed_keys_and_teams_keep_their_budgets_and_a_regenerated_secret_replaces_the_old_one(shared):
    set_price(shared, 1)
    team = {"team_id": "t-renamed", "team_alias": "before", "max_budget": 50, "spend": 0}
    key = stored_key("sk-renamed", team_id="t-renamed", max_budget=5.0, spend=1.0)
    with serving(LiteLlmProxy(teams=[team], keys=[key])) as proxy:
        move(shared, proxy)
        assert shared.chat("sk-renamed").status == 200
        key["token"] = token_of("sk-regenerated")
        move(shared, proxy)
        assert (shared.chat("sk-renamed").status, shared.chat("sk-regenerated").status) == (401, 200)

        key["key_alias"], team["team_alias"] = "another\tname", "after"
        move(shared, proxy)
        assert served(shared, "sk-regenerated", "demo/demo") == 2
        assert admin(shared, "GET", "auth-keys/renamed")["user_path"] == "/before"

        key["max_budget"] = None
        assert "budgets[key:renamed@total]: is not in LiteLLM, and still applies" in move(shared, proxy)


def test_an_import_takes_over_no_other_key_or_team(node):
    def team_of(secret):
        return get(node, secret, "/key/info").json()["info"]["team_id"]

    own = {"kind": "AuthKey", "name": "backend", "spec": {"user_path": "/prod", "sha256": token_of("sk-own")}}
    Path(node.dir, "own.json").write_text(json.dumps(own))
    node.ctl("apply", "-f", f"{node.dir}/own.json")
    teams = [{"team_id": name, "team_alias": "dev"} for name in ("first", "second")]
    keys = [stored_key("sk-backend"), stored_key("sk-first", key_alias="ci", team_id="first")]
    with serving(LiteLlmProxy(teams=teams, keys=keys)) as proxy:
        move(node, proxy)
        del proxy.teams[0]
        proxy.keys[1] = stored_key("sk-second", key_alias="ci", team_id="second")
        assert "keys[ci]: is no longer in LiteLLM" in move(node, proxy)
    assert [team_of(secret) for secret in ("sk-own", "sk-backend", "sk-first")] == ["prod", None, "dev"]
    assert team_of("sk-second").startswith("dev-")


def test_a_secret_that_was_revoked_or_rotated_here_does_not_return(node):
    revoked = stored_key("sk-revoked")
    with serving(LiteLlmProxy(keys=[revoked, stored_key("sk-rotated")])) as proxy:
        move(node, proxy)
        node.ctl("keys", "revoke", "revoked")
        node.ctl("keys", "rotate", "rotated", "--overlap", "0s")
        node.ctl("keys", "update", "rotated", "--description", "ours")
        revoked["key_alias"] = "renamed"
        assert "a key of that name with another secret" in move(node, proxy)
    assert [node.chat(secret).status for secret in ("sk-revoked", "sk-rotated")] == [401, 401]


def test_only_a_key_with_the_same_time_of_creation_counts_as_regenerated(node):
    first = stored_key("sk-one", key_alias="app", created_at="2026-01-01T00:00:00.123000Z")
    with serving(LiteLlmProxy(keys=[first])) as proxy:
        move(node, proxy)
        first |= {"token": token_of("sk-two"), "key_alias": None}
        move(node, proxy)
        proxy.keys[0] = stored_key("sk-three", key_alias="app", created_at="2026-02-01T00:00:00Z")
        move(node, proxy)
    assert [node.chat(secret).status for secret in ("sk-one", "sk-two", "sk-three")] == [401, 200, 200]


def test_a_provider_keeps_its_address_when_an_earlier_deployment_is_deleted(bare):
    urls = {place: f"http://{bare.host}:9400/{place}" for place in ("eu", "us")}
    deployments = [deployment(f"chat-{place}", "openai/demo", api_base=url) for place, url in urls.items()]
    with serving(LiteLlmProxy(deployments)) as proxy:
        move(bare, proxy)
        del proxy.deployments[0]
        move(bare, proxy)
    stored = {one["name"]: one["base_url"] for one in admin(bare, "GET", "providers")["providers"]}
    assert stored == {"openai": urls["eu"], "openai-2": urls["us"]}


def test_a_budget_of_0_and_metadata_are_imported(shared):
    metadata = {"cost_center": "4711", "model_rpm_limit": {"chat": 1}, "slack_token": "xoxb-hidden"}
    metadata |= {"private-key": "a", "accessToken": "b", "vendor": "sk-proj-c"}
    with serving(LiteLlmProxy(keys=[stored_key("sk-frozen", max_budget=0.0, metadata=metadata)])) as proxy:
        report = move(shared, proxy)
    assert "keys[frozen].metadata.model_rpm_limit" in report and "keys[frozen].metadata.slack_token" in report
    assert admin(shared, "GET", "auth-keys/frozen")["metadata"] == {"cost_center": "4711"}
    assert shared.chat("sk-frozen").json()["error"]["code"] == "insufficient_quota"


def test_clients_see_the_names_that_litellm_listed(bare):
    base = f"http://{bare.host}:9400/v1"
    deployments = [
        deployment("chat", "openai/demo", api_base=base),
        deployment("test-*", "openai/demo-t*", api_base=base),
        deployment("large", "sagemaker/mistral-large"),
    ]
    with serving(LiteLlmProxy(deployments, keys=[stored_key("sk-lister")], expansions=["test-ool"])) as proxy:
        report = move(bare, proxy)
    assert re.search(r"model_list\[large\].*is not imported", report)
    assert "OPENAI_API_KEY" not in report  # the vendor's key must not reach another address
    names = [model["id"] for model in bare.models("sk-lister").json()["data"]]
    assert {"chat", "test-ool"} <= set(names) and all(name == "chat" or name.startswith("test-") for name in names)
    assert [bare.chat("sk-lister", name).status for name in ("chat", "test-ool")] == [200, 200]


def test_a_wildcard_stays_one_although_the_proxy_lists_hundreds_of_rows(shared):
    deployments = [deployment("openai/*", "openai/*"), deployment("claude-*", "anthropic/claude-*")]
    known = {"openai": [f"gpt-{i}" for i in range(300)], "anthropic": ["claude-one"]}
    with serving(LiteLlmProxy(deployments, known_models=known, has_database=False)) as proxy:
        done = run_import(shared, proxy, "-o", "json")
        assert "use the master key" in run_import(shared, proxy, LITELLM_MASTER_KEY="sk-wrong").stderr
    documents = {(one["kind"], one["name"]): one["spec"] for one in json.loads(done.stdout)}
    assert set(documents) == {("Provider", "openai"), ("Provider", "anthropic"), ("Alias", "claude-*")}
    assert "models" not in documents["Provider", "openai"]


def test_a_config_map_is_imported_and_the_router_says_what_it_serves(shared, tmp_path):
    served = {
        "vertex_ai/meta/llama-4-scout-17b-16e-instruct-maas": "chat",
        "vertex_ai/mistral-large@2411": "chat",
        "vertex_ai/mistral-ocr-2505": "ocr",
        "gemini/gemini-2.5-flash-preview-tts": "audio_speech",
        "bedrock/cohere.rerank-v3-5:0": "rerank",
        "azure/gpt-image-1": "image_generation",
        "openai/gpt-realtime": "realtime",
    }
    unserved = {"bedrock/amazon.nova-canvas-v1:0": "image_generation", "anthropic/vectors": "embedding"}
    models = [
        {"model_name": f"m{i}", "litellm_params": {"model": model}, "model_info": {"mode": mode}}
        for i, (model, mode) in enumerate((served | unserved).items())
    ]
    path = tmp_path / "config-map.yaml"
    config = json.dumps({"model_list": models})
    path.write_text(f"apiVersion: v1\nkind: ConfigMap\ndata:\n  config.yaml: |\n    {config}\n")
    done = shared.ctl("import", "litellm", str(path), "--all-notes", check=False)
    assert sum(one["kind"] == "Alias" for one in json.loads(done.stdout)) == len(models)
    assert re.findall(r"model_list\[(\d+)\]: cannot be called", done.stderr) == ["7", "8"], done.stderr


def test_nothing_is_applied_if_a_page_fails_or_the_key_is_wrong(shared):
    with serving(LiteLlmProxy(keys=[stored_key(f"sk-paged-{i}") for i in range(250)], failing_page=3)) as proxy:
        failed = run_import(shared, proxy, "--apply")
        assert failed.returncode == 1 and "page=3: status 500" in failed.stderr
        wrong = run_import(shared, proxy, "--apply", LITELLM_MASTER_KEY="sk-wrong")
        assert wrong.returncode == 1 and "use the master key" in wrong.stderr and "sk-wrong" not in wrong.stderr
        assert "LITELLM_MASTER_KEY" in run_import(shared, proxy, LITELLM_MASTER_KEY="").stderr
        assert "paged-" not in shared.ctl("keys", "list").stdout
        proxy.failing_page = 0
        assert "Read 250 of 250 keys" in move(shared, proxy)
    assert shared.ctl("keys", "list").stdout.count('"id": "paged-') == 250


def test_a_key_reads_only_its_own_key_user_and_team(shared):
    set_price(shared, 0.25)
    ours, theirs = new_key(shared, "/ours/ann"), new_key(shared, "/theirs/bob")
    put_budget(shared, "path:/ours@month", 10)
    put_budget(shared, "path:/theirs@month", 77)
    assert shared.chat(ours).status == shared.chat(theirs).status == 200

    until(lambda: get(shared, ours, "/key/info").json()["info"]["spend"] == 0.25, "the usage is logged")
    for query in (f"?key={ours}", f"?key={token_of(ours)}"):
        info = get(shared, ours, f"/key/info{query}").json()["info"]
        assert (info["team_id"], info["user_id"], info["max_budget"]) == ("ours", "ann", None)
        assert info["key_name"] == f"sk-...{ours[-4:]}"
    team = get(shared, ours, "/team/info?team_id=ours").json()["team_info"]
    assert (team["spend"], team["max_budget"], team["budget_duration"]) == (0.25, 10, "1mo")
    assert b"theirs" not in get(shared, ours, "/user/info?user_id=ann").body
    for path in (f"/key/info?key={token_of(theirs)}", "/team/info?team_id=theirs", "/user/info?user_id=bob"):
        assert get(shared, ours, path).status == 404
    assert get(shared, "sk-unknown", "/key/info").status == 401


def test_model_info_has_the_models_of_the_list(shared):
    secret = new_key(shared, "/narrow", allowed_models=["demo/demo"])
    listed = [model["id"] for model in shared.models(secret).json()["data"]]
    for path in ("/model/info", "/v1/model/info"):
        response = get(shared, secret, path)
        assert [model["model_name"] for model in response.json()["data"]] == listed
        assert shared.host.encode() not in response.body
        assert response.json()["data"][0]["model_info"]["supports_function_calling"] is True


def test_probes_need_no_key_and_writes_name_the_equivalent(shared, key):
    for path in ("/health/liveliness", "/health/liveness", "/health/readiness"):
        assert shared.get_status(shared.proxy, path) == 200
    for path, named in (("/key/generate", "auth-keys"), ("/team/new", "teams"), ("/model/new", "providers")):
        response = shared.request(shared.proxy, "POST", path, {}, {"authorization": f"Bearer {key}"})
        assert response.status == 400 and f"/admin/api/v1/{named}" in response.json()["error"]["message"]


def test_the_key_in_litellms_header_works_and_stays_here(node):
    upstream = Scripted({"m": lambda connection, *_: connection.answer(json.dumps({"choices": []})) or True})
    try:
        url = f"http://{upstream.host}:{upstream.port}/v1"
        admin(node, "PUT", "providers/up?wait=all", {"type": "openai", "base_url": url, "models": ["m"]})
        secret, body = new_key(node, "/"), {"model": "up/m", "messages": []}
        for value in (secret, f"Bearer {secret}"):
            headers = {"x-litellm-api-key": value, "authorization": "Bearer of-another-service"}
            assert node.request(node.proxy, "POST", "/v1/chat/completions", body, headers).status == 200
        assert not any(secret in head for head in upstream.heads)
    finally:
        upstream.stop()
