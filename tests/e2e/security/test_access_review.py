"""`aurora-ctl access` agrees with real requests, and lists what an auditor looks for."""

import json
import os
import random
import time

import pytest
from support.node import Node
from support.plans import apply, csv_rows, document, key_document, rest, secret_of
from support.released import admin
from support.upstream import Scripted

PROVIDERS, MODELS = ["a", "b"], ["m1", "m2", "n1"]
TARGETS = [f"{provider}/{model}" for provider in PROVIDERS for model in MODELS]
ALIASES = ["chat", "code", "a/m1"]
NAMES = [*ALIASES, *TARGETS, *MODELS, "any-1", "any-2"]
PATHS = ["/red", "/red/one", "/blue"]
KEYS = [f"k{i}" for i in range(4)]
MARKER = "the marker of the guardrail"
SEEDS = range(int(os.environ.get("AURORA_ACCESS_SEEDS", "12")))


@pytest.fixture(scope="module")
def gateway():
    """No target knows its model, so each request goes on to all its fallbacks."""
    calls = []

    def unknown_at(provider):
        def serve(connection, _head, body):
            calls.append((f"{provider}/{json.loads(body)['model']}", MARKER.encode() in body))
            connection.answer(json.dumps({"error": {"code": "model_not_found", "message": "No such model"}}), 404)
            return True

        return serve

    upstreams = [Scripted(dict.fromkeys(MODELS, unknown_at(name))) for name in PROVIDERS]
    node = Node(toml="".join(one.toml(name, retries=8) for name, one in zip(PROVIDERS, upstreams, strict=True)))
    try:
        yield node.start(), calls
    finally:
        node.stop()
        for upstream in upstreams:
            upstream.stop()


def draw_targets(rng):
    return [{"model": model, "order": rng.randrange(3)} for model in rng.sample(TARGETS, rng.randint(1, 3))]


def draw_rules(rng):
    entries = [*ALIASES, *TARGETS, *MODELS, "a/", "b/m*", "any-*"]
    choices = {
        "allowed_providers": [rng.choice(PROVIDERS)],
        "allowed_models": rng.sample(entries, rng.randint(1, 4)),
        "denied_models": rng.sample(entries, rng.randint(1, 2)),
    }
    return {field: value for field, value in choices.items() if rng.random() < 0.3}


def draw_policy(rng):
    policy = [document("Alias", "any-*", targets=[{"model": f"{rng.choice(PROVIDERS)}/m*"}])]
    for name in ALIASES:
        conditions = [{"user_path": rng.choice(PATHS)}, {"tag": "batch"}, {"above_input_tokens": 200}]
        rules = [when | {"targets": draw_targets(rng)} for when in rng.sample(conditions, rng.randrange(3))]
        policy.append(document("Alias", name, targets=draw_targets(rng), rules=rules))
    policy += [document("Team", path, **draw_rules(rng)) for path in PATHS]
    for target in rng.sample(TARGETS, rng.randrange(3)):
        restriction = rng.choice([{"enabled": False}, {"user_paths": [rng.choice(PATHS)]}])
        policy.append(document("ModelOverride", target, **restriction))

    mark = {"mode": "prepend", "text": MARKER}
    policy.append(document("Guardrail", "mark", type="system_prompt", config=mark, user_path=rng.choice(PATHS)))
    for path in rng.sample(PATHS, rng.randint(1, 2)):
        steps = rng.choice([{"guardrails": [{"ref": "mark"}]}, {"exempt_guardrails": ["mark"]}, {}])
        policy.append(document("Workflow", f"/#{path}", features={"fallback": rng.random() < 0.6}, **steps))
    return policy + [key_document(name, rng.choice(PATHS), **draw_rules(rng)) for name in KEYS]


def really_reached(node, calls, key):
    calls.clear()
    for name in NAMES:
        variants = [({}, "hi"), ({"x-aurora-tags": "batch"}, "hi"), ({}, "word " * 400)]
        for headers, text in variants if name in ALIASES else variants[:1]:
            body = {"model": name, "messages": [{"role": "user", "content": text}]}
            headers = {"authorization": f"Bearer {secret_of(key)}", **headers}
            assert node.request(node.proxy, "POST", "/v1/chat/completions", body, headers).status in (403, 404)
    return set(calls)


def grants(node, query):
    found = admin(node, "GET", f"access?page_size=1000&{query}")["grants"]
    return [grant for grant in found if grant["provider"] in PROVIDERS]


def target_of(grant):
    return f"{grant['provider']}/{grant['model']}"


@pytest.mark.parametrize("seed", SEEDS)
def test_access_agrees_with_real_requests_for_drawn_policies(gateway, seed):
    node, calls = gateway
    policy = draw_policy(random.Random(seed))
    apply(node, *policy, owner="drawn", prune=True)

    reached = {key: really_reached(node, calls, key) for key in KEYS}
    for key in KEYS:
        listed = {(target_of(one), "mark" in one["guardrails"]) for one in grants(node, f"auth_key_id={key}")}
        assert listed == reached[key], (key, policy)

    def keys_at(prefix):
        return {key for key in KEYS if any(target.startswith(prefix) for target, _ in reached[key])}

    for target in TARGETS:
        assert {one["auth_key_id"] for one in grants(node, f"model={target}")} == keys_at(target), (target, policy)
    for provider in PROVIDERS:
        assert {one["auth_key_id"] for one in grants(node, f"provider={provider}")} == keys_at(provider + "/"), policy
    everything = {target for each in reached.values() for target, _ in each}
    assert {target_of(one) for one in grants(node, "user_path=/")} == everything, policy


def rows(node, *args):
    return csv_rows(node, "access", *args)


def test_a_person_has_their_fallbacks_tools_guardrails_and_budgets(shared):
    apply(
        shared,
        document("Alias", "chat", targets=[{"model": "demo/demo"}, {"model": "demo-gemini/demo", "order": 1}]),
        document("Team", "/sales", budget_usd=500, person_budget_usd=5, allowed_models=["chat"]),
        document("Guardrail", "secrets", type="sensitive_data", action="monitor"),
        document(
            "McpServer",
            "crm",
            url=f"http://{shared.host}:1/mcp",
            grants=[{"user_path": "/sales", "tools": ["read_*"]}, {"user_path": "/legal", "tools": ["delete"]}],
        ),
        key_document("laptop", "/sales", owner="ann@example.com"),
        key_document("other", "/legal"),
        key_document("open", "/apps"),
        key_document("portal", "/sales", person_from_body=True),
    )
    found = {(row["provider"], row["model"]): row for row in rows(shared, "--person", "Ann@example.com")}
    assert set(found) == {("demo", "demo"), ("demo-gemini", "demo"), ("mcp:crm", "read_*")}
    fallback = found["demo-gemini", "demo"]
    assert (fallback["names"], fallback["guardrails"]) == ("chat (fallback)", "secrets (monitor)")
    assert fallback["budgets"] == "$5 per month for /sales/ann@example.com,$500 per month for /sales"
    assert [row["auth_key_name"] for row in rows(shared, "--model", "mcp:crm/delete")] == ["other"]
    assert {row["keys"] for row in rows(shared, "--team", "sales")} == {"2"}
    portal = rows(shared, "--key", "portal", "--model", "Demo/Demo")
    assert [row["budgets"] for row in portal] == ["$500 per month for /sales,$5 per month for each person"]

    token = admin(shared, "POST", "admin-tokens", {"name": "lead", "role": "team", "user_path": "/sales"})["value"]
    seen = rest(shared, "GET", "access?provider=demo", token=token)
    assert [grant["auth_key_name"] for grant in seen.json()["grants"]] == ["laptop", "portal"]
    for path in ("access?auth_key_id=other", "access?user_path=/legal", "access/review?user_path=/legal"):
        assert rest(shared, "GET", path, token=token).status in (403, 404), path
    assert b"other" not in rest(shared, "GET", "access/review", token=token).body


def test_the_review_lists_each_concern(node):
    year = time.strftime("%Y-%m-%dT00:00:00Z", time.gmtime(time.time() + 365 * 86400))
    apply(
        node,
        document("Team", "/sales", budget_usd=500),
        key_document("sound", "/sales", owner="ann@example.com", expires_at=year),
        key_document("loose", "/other", provider_admin=True),
        key_document("off", "/other", enabled=False),
    )
    admin(node, "POST", "admin-tokens", {"name": "ci", "role": "viewer", "expires_at": year})
    concerns = {row["name"]: set(row["concerns"].split(",")) for row in rows(node)}
    assert concerns == {"loose": {"no_budget", "no_owner", "no_expiry", "provider_admin"}, "ci": {"no_owner"}}
    assert [row["name"] for row in rows(node, "--concern", "no_budget")] == ["loose"]
    assert "allowed are no_budget" in node.ctl("access", "--concern", "old", check=False).stderr
