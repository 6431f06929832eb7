"""What reaches a provider or the prompt log under default settings."""

import json
import re
from types import SimpleNamespace
from urllib.parse import quote

import pytest
from limits.test_limits import admin, new_key
from support.detectors import NAME, Detectors
from support.node import Node, request, until
from support.upstream import Mock

CLOSE = "connection: close\r\n"
CHAT = "/v1/chat/completions"
EMAIL = "ann@example.com"
TOKEN = "ghp_" + "Zq7Lm2Xw9Rb4Tn6Vc1Kd8Hs3Jf5Gp0Ya2Ue7"
HELLO = [{"role": "user", "content": "hello"}]
GUARDRAIL = {"guardrailIdentifier": "g", "guardrailVersion": "1"}
TYPES = {"main": "openai", "spare": "openai", "down": "openai", "own": "vllm", "claude": "anthropic", "aws": "bedrock"}


def respond(provider, body):
    """The status and the body of a provider. Those of OpenAI's protocol repeat the last message."""
    if provider == "down":
        return 503, {"error": {"message": "down"}}
    if provider == "aws":
        message = {"role": "assistant", "content": [{"text": "hi"}]}
        return 200, {"output": {"message": message}, "stopReason": "end_turn", "usage": {"inputTokens": 1}}
    if provider == "claude":
        return 200, {"type": "message", "content": [{"type": "text", "text": "hi"}], "stop_reason": "end_turn"}
    text = json.loads(body)["messages"][-1]["content"] if b'"messages"' in body else "hi"
    return 200, {"choices": [{"message": {"role": "assistant", "content": text}, "finish_reason": "stop"}]}


@pytest.fixture(scope="module")
def rig():
    def serve(connection, call):
        if call.method == "GET":
            connection.answer('{"data":[]}', headers=CLOSE)
            return
        status, response = respond(call.provider, call.body)
        connection.answer(json.dumps(response), status, CLOSE)

    upstream = Mock(serve, keep_alive=False)
    own = SimpleNamespace(calls=upstream.calls, url=upstream.url)
    own.node = Node(
        "".join(
            f'[providers.{name}]\ntype = "{kind}"\nbase_url = "{own.url}/{name}"\napi_key = "k"\nmodels = ["m"]\n'
            for name, kind in TYPES.items()
        )
    )
    try:
        own.node.start()
        yield own
    finally:
        own.node.stop()
        upstream.stop()


def put(rig, kind, name, **spec):
    return admin(rig.node, "PUT", f"{kind}/{quote(name, safe='')}", spec)


def attempt(rig, method, path, body):
    """A write that may be rejected."""
    headers = {"authorization": f"Bearer {rig.node.token}"}
    return request(rig.node.rest, method, f"/admin/api/v1/{path}?wait=all", body, headers)


def send(rig, key, body, headers=None, path=CHAT):
    rig.calls.clear()
    return request(rig.node.proxy, "POST", path, body, {"authorization": f"Bearer {key}", **(headers or {})})


def say(rig, key, text, headers=None):
    return send(rig, key, {"model": "main/m", "messages": [{"role": "user", "content": text}]}, headers)


def explained(rig, response, member):
    """That member of the request's explanation, once the log has it."""

    def read():
        result = rig.node.ctl("explain", response.headers["x-request-id"], check=False)
        return json.loads(result.stdout) if result.returncode == 0 else {}

    until(lambda: read().get(member), f"the log has {member}")
    return read()


@pytest.mark.parametrize("action", ["redact", "block"])
def test_no_address_leaves_in_a_label_or_in_the_name_of_a_file(rig, action):
    put(rig, "guardrails", f"labels-{action}", type="sensitive_data", action=action, user_path=f"/{action}")
    key = new_key(rig.node, {}, user_path=f"/{action}")
    labels = {"user": EMAIL, "prompt_cache_key": EMAIL, "metadata": {"customer": EMAIL}}
    sent = []
    for _ in range(2):
        assert send(rig, key, {"model": "main/m", "messages": HELLO, **labels}).status == 200
        sent.append(json.loads(rig.calls[0].body))
    placeholder = sent[0]["user"]
    assert re.fullmatch(r"\[EMAIL_[0-9A-F]{12}\]", placeholder) and sent[0] == sent[1]
    assert (sent[0]["prompt_cache_key"], sent[0]["metadata"]) == (placeholder, {"customer": placeholder})

    form = f'--b\r\nContent-Disposition: form-data; name="file"; filename="{EMAIL}.txt"\r\n\r\nhello\r\n--b--\r\n'
    headers = {"content-type": "multipart/form-data; boundary=b", "x-aurora-provider": "main"}
    assert send(rig, key, form.encode(), headers, "/v1/files").status == 200
    assert f'filename="{placeholder}.txt"' in rig.calls[0].body.decode()


def test_a_guardrail_on_the_path_of_a_person_checks_that_person(rig, tmp_path):
    put(rig, "guardrails", "of-ann", type="sensitive_data", user_path=f"/app/{EMAIL.title()}")  # in any case
    by_header = new_key(rig.node, {}, name="by-header", user_path="/app", person_header="x-person")
    by_body = new_key(rig.node, {}, user_path="/app", person_from_body=True)
    for person, is_checked in ((EMAIL, True), ("bob", False)):
        assert say(rig, by_header, TOKEN, {"x-person": person}).status == 200
        assert (TOKEN not in rig.calls[0].body.decode()) == is_checked
        body = {"model": "main/m", "user": person, "messages": [{"role": "user", "content": TOKEN}]}
        response = send(rig, by_body, body)
        assert (TOKEN not in rig.calls[0].body.decode()) == is_checked and EMAIL not in rig.calls[0].body.decode()
        assert explained(rig, response, "user_path")["user_path"] == f"/app/{person}"

    (tmp_path / "body.json").write_text(json.dumps(body))
    result = rig.node.ctl("explain", "-f", str(tmp_path / "body.json"), "--as", "by-header", "--person", EMAIL)
    assert json.loads(result.stdout)["guardrails"] == ["of-ann"]


def test_a_new_presidio_guardrail_must_state_its_roles(rig):
    def write(**config):
        spec = {"type": "presidio", "user_path": "/unused", "config": {"url": "http://127.0.0.1:9", **config}}
        return attempt(rig, "PUT", "guardrails/names", spec)

    assert write().status == 400 and "config.roles: is required" in write().json()["error"]["message"]
    assert write(roles=["user"]).status == 201
    assert write().status == 400


def test_a_workflow_that_exempts_a_guardrail_runs_those_that_are_added_later(rig):
    put(rig, "guardrails", "addresses", type="pii_redact", user_path="/sales")
    put(rig, "workflows", "/#/sales", exempt_guardrails=["addresses"])
    put(rig, "guardrails", "plans", type="regex_block", user_path="/sales", config={"patterns": ["secret plan"]})
    key = new_key(rig.node, {}, user_path="/sales/emea")
    assert say(rig, key, EMAIL).status == 200 and EMAIL in rig.calls[0].body.decode()
    assert say(rig, key, "the secret plan").status == 400


def test_a_new_guardrail_that_a_list_would_shadow_is_rejected(rig):
    put(rig, "guardrails", "old", type="prompt_injection", user_path="/eng")
    listed = {"guardrails": [{"ref": "old"}]}
    put(rig, "workflows", "/#/eng", **listed)
    new = {"type": "sensitive_data", "user_path": "/eng"}
    guardrail = {"kind": "Guardrail", "name": "new", "spec": new}

    def apply(workflow):
        documents = [guardrail, {"kind": "Workflow", "name": "/#/eng", "spec": workflow}]
        return attempt(rig, "POST", "apply", {"documents": documents})

    rejected = [attempt(rig, "PUT", "guardrails/new", new | {"user_path": path}) for path in ("/eng", "/eng/ml", "/")]
    for response in (*rejected, apply(listed)):
        assert response.status == 400 and '"/#/eng"' in response.json()["error"]["message"]
    assert rig.node.ctl("guardrails", "get", "new", check=False).returncode != 0

    assert attempt(rig, "PUT", "guardrails/moved", new | {"user_path": "/engine"}).status == 201
    assert attempt(rig, "PUT", "guardrails/moved", new).status == 400

    assert apply({"guardrails": [{"ref": "old"}, {"ref": "new"}]}).status == 200
    assert (
        say(rig, new_key(rig.node, {}, user_path="/eng"), TOKEN).status == 200
        and TOKEN not in rig.calls[0].body.decode()
    )

    # A stored guardrail that a list omits can still be changed, and a new one can be exempted.
    put(rig, "workflows", "/#/eng", **listed, exempt_guardrails=["later"])
    assert attempt(rig, "PUT", "guardrails/new", new | {"action": "block"}).status == 200
    assert attempt(rig, "PUT", "guardrails/later", new).status == 201


def test_a_file_may_create_a_guardrail_together_with_a_list_that_omits_it(rig):
    documents = [
        {"kind": "Workflow", "name": "/#/copy", "spec": {"guardrails": [{"ref": "one"}]}},
        *(
            {"kind": "Guardrail", "name": name, "spec": {"type": "pii_redact", "user_path": "/copy"}}
            for name in ("one", "two")
        ),
    ]
    for _ in range(2):
        assert attempt(rig, "POST", "apply", {"documents": documents}).status == 200


def test_what_a_monitor_has_found_is_not_logged(rig):
    detectors = Detectors()
    try:
        names = {"url": detectors.url, "roles": ["user"]}
        put(rig, "guardrails", "watch-names", type="presidio", action="monitor", user_path="/logged", config=names)
        put(rig, "guardrails", "watch", type="sensitive_data", action="monitor", user_path="/logged")
        put(rig, "workflows", "/#/logged", features={"audit": True})
        response = say(rig, new_key(rig.node, {}, user_path="/logged"), f"{NAME} uses {TOKEN} today")
    finally:
        detectors.stop()
    assert TOKEN in rig.calls[0].body.decode() and TOKEN.encode() in response.body
    logged = explained(rig, response, "request_text")
    assert "[PERSON] uses [SECRET] today" in logged["request_text"]
    assert "[PERSON] uses [SECRET] today" in logged["answer_text"]


def test_without_fallback_no_prompt_reaches_a_later_order_during_an_outage(rig, tmp_path):
    put(rig, "aliases", "chat", targets=[{"model": "down/m"}, {"model": "spare/m", "order": 1}])
    put(rig, "workflows", "/#/strict", features={"fallback": False})
    key = new_key(rig.node, {}, name="strict", user_path="/strict")
    body = {"model": "chat", "messages": HELLO}
    for _ in range(15):
        assert send(rig, key, body).status == 503
        assert {call.provider for call in rig.calls} == {"down"}
    assert send(rig, new_key(rig.node, {}, user_path="/lenient"), body).status == 200

    (tmp_path / "body.json").write_text(json.dumps(body))
    targets = json.loads(rig.node.ctl("explain", "-f", str(tmp_path / "body.json"), "--as", "strict").stdout)["targets"]
    assert [(target["provider"], target["place"]) for target in targets] == [("down", 1), ("spare", 0)]
    assert "fallback: false" in targets[1]["reason"]


@pytest.mark.parametrize(
    "restriction",
    [
        {"guardrailConfig": GUARDRAIL},
        {"safetySettings": [{"category": "HARM_CATEGORY_HARASSMENT", "threshold": "BLOCK_LOW_AND_ABOVE"}]},
        {"extra_body": {"google": {"safety_settings": [{"threshold": "BLOCK_ONLY_HIGH"}]}}},
        {"provider": {"zdr": True}},
        {"safe_prompt": True},
        {"guardrails": ["pii"]},
        {"safety_mode": "STRICT"},
        {"inference_geo": "us"},
        {"modelArmorConfig": {"promptTemplateName": "t"}},
    ],
    ids=lambda restriction: next(iter(restriction)),
)
def test_a_translation_rejects_a_restriction_that_it_cannot_carry(rig, restriction):
    response = send(
        rig, new_key(rig.node, {}, user_path="/any"), {"model": "claude/m", "messages": HELLO, **restriction}
    )
    assert (response.status, response.json()["error"]["param"], rig.calls) == (400, next(iter(restriction)), [])


def test_a_field_that_restricts_nothing_is_only_dropped(rig):
    harmless = {"safetySettings": [{"threshold": "OFF"}], "provider": {"sort": "price"}, "safe_prompt": False}
    response = send(rig, new_key(rig.node, {}, user_path="/any"), {"model": "claude/m", "messages": HELLO, **harmless})
    assert response.status == 200 and "safetySettings" in response.headers["x-aurora-dropped"]


def test_an_alias_skips_the_targets_that_would_lose_the_guardrail_of_bedrock(rig):
    put(rig, "aliases", "guarded", targets=[{"model": "claude/m"}, {"model": "aws/m", "order": 1}])
    key = new_key(rig.node, {}, user_path="/any")
    headers = {f"x-amzn-bedrock-{name}": value for name, value in GUARDRAIL.items()}
    for more, sent in (({"guardrailConfig": GUARDRAIL}, {}), ({}, headers)):
        assert send(rig, key, {"model": "guarded", "messages": HELLO, **more}, sent).status == 200
        assert [(call.provider, json.loads(call.body)["guardrailConfig"]) for call in rig.calls] == [("aws", GUARDRAIL)]
    assert (say(rig, key, "hello", headers).status, rig.calls) == (400, [])


def test_a_hosted_provider_gets_only_the_headers_of_the_allow_list(rig, tmp_path):
    put(rig, "providers", "added", type="openai", base_url=f"{rig.url}/added", models=["m"], forward_headers=["Ocp-*"])
    key = new_key(rig.node, {}, name="with-headers", user_path="/any")
    headers = {"x-vault-token": "s.1", "Ocp-Apim-Subscription-Key": "2", "x-app": "cli"}

    def received(provider):
        response = send(rig, key, {"model": f"{provider}/m", "messages": HELLO}, headers)
        return response, [name for name in headers if name.lower() in rig.calls[0].headers]

    response, names = received("main")
    assert names == received("claude")[1] == ["x-app"]
    assert received("added")[1] == ["Ocp-Apim-Subscription-Key", "x-app"]
    assert received("own")[1] == list(headers)
    omitted = explained(rig, response, "omitted_headers")["omitted_headers"]
    assert omitted == ["x-vault-token", "ocp-apim-subscription-key"]

    (tmp_path / "body.json").write_text(json.dumps({"model": "added/m", "messages": HELLO}))
    flags = [word for name in (*headers, "cookie: a=b") for word in ("-H", name)]
    result = rig.node.ctl("explain", "-f", str(tmp_path / "body.json"), "--as", "with-headers", *flags)
    assert json.loads(result.stdout)["omitted_headers"] == ["x-vault-token", "cookie"]
