"""Each field of each kind is changed or deleted. The plan must equal what the data plane does after the real write."""

from __future__ import annotations

import contextlib
import copy
from collections.abc import Iterator
from typing import Any, NamedTuple
from urllib.parse import quote

import pytest
from support import policy_fields as fields
from support.mcp_peers import MODERN, Client
from support.node import Node, free_address
from support.plans import Json, apply, await_logged, document, key_document, rest, secret_of
from support.released import admin

TOOL = "wiki__echo"
# The counts are powers of two, so that a sum says which requests are in it.
CALLS = [("a", "chat"), ("a", "main/mine"), ("a", "demo/demo-tool"), ("a", TOOL), ("b", "chat"), ("b", "main/mine")]
REQUESTS = {call: 2**i for i, call in enumerate(CALLS)}
COUNTS = (
    "newly_rejected",
    "newly_allowed",
    "rerouted",
    "loses_guardrail",
    "loses_budget",
    "gains_guardrail",
    "gains_budget",
)
# One entity of each kind that those requests depend on.
IN_USE: dict[str, Json] = {
    "Provider": {"name": "main", "type": "openai", "base_url": fields.URL, "models": ["demo"]},
    "Model": {"provider": "main", "id": "mine", "upstream_id": "demo"},
    "Alias": {"name": "chat", "targets": [{"model": "main/demo"}, {"model": "demo/demo", "order": 1}]},
    "ModelOverride": {"selector": "main/mine", "enabled": True, "user_paths": ["/team"]},
    "Guardrail": {"name": "words", "type": "regex_block", "user_path": "/team", "config": {"patterns": ["zzz"]}},
    "Workflow": {
        "provider": "demo",
        "model": "demo",
        "user_path": "/other",
        "guardrails": [{"ref": "words"}],
        "features": {},
    },
    "Budget": {"scope": "path:/other", "period": "month", "limit_usd": 100},
    "ModelBudget": {"scope": "path:/team", "name": "m", "models": ["main/mine"], "limit_usd": 100},
    "McpServer": {"name": "wiki", "url": "http://{host}:9400/mcp"},
    "AuthKey": key_document("a", "/team", denied_models=["demo-tool"], tools=["wiki/*"], enabled=True)["spec"],
}
# These are tried besides the generated value of a field.
VALUES: dict[str, list[Any]] = {
    "user_path": ["/other", "/"],
    "user_paths": [[], ["/other"]],
    "allowed_models": [[], ["chat"], ["main/*"]],
    "allowed_providers": [["main"], ["demo"]],
    "denied_models": [["main/demo"], ["chat"]],
    "expires_at": ["2020-01-01T00:00:00Z"],
    "models": [["main/*"], ["demo-tool"]],
    "model": ["main/mine", "mine"],
    "selector": ["main/", "/"],
    "scope": ["path:/", "path:/*", "key:a"],
}
ADDRESSES = ("base_url", "token_url", "url")  # Without one, an entity could mean a vendor's server.


class Decision(NamedTuple):
    target: tuple[str, str] | None  # None: it is rejected
    guardrails: set[tuple[str, str]]
    budgets: set[tuple[str, str]]


def document_of(node: Node, kind: str, entity: Json) -> Json:
    spec = {name: value.replace("{host}", node.host) if name in ADDRESSES else value for name, value in entity.items()}
    return document(kind, "a" if kind == "AuthKey" else fields.name_of(kind, entity), **spec)


@pytest.fixture(scope="module")
def served() -> Iterator[Node]:
    host = free_address()
    node = Node(host=host, https_proxy=f"http://{host}:1", no_proxy=host, AURORA_SERVER_LOOPS="1")
    try:
        node.start()
        apply(node, key_document("b", "/other"), *(document_of(node, *each) for each in IN_USE.items()))
        for (key, model), decision in observe(node).items():
            for _ in range(REQUESTS[key, model]):
                if model == TOOL:
                    assert Client([node.proxy], secret_of(key), MODERN).text(TOOL) == "hi"
                else:
                    assert node.chat(secret_of(key), model).status == (200 if decision.target else 403)
        await_logged(node, sum(REQUESTS.values()))
        yield node
    finally:
        node.stop()


def observe(node: Node) -> dict[tuple[str, str], Decision]:
    """Explain runs the whole request up to the provider's call, and adds no row to the traffic that is replayed."""
    upstream = {(m["provider"], m["id"]): m["upstream_id"] for m in fields.stored(node, "Model")}
    sides = {
        g["name"]: ("input", "output") if g["direction"] == "both" else (g["direction"],)
        for g in fields.stored(node, "Guardrail")
        if g.get("action") != "monitor"
    }
    decisions = {}
    for key, model in CALLS:
        chat = ("/v1/chat/completions", f'{{"model":"{model}","messages":[{{"role":"user","content":"hello"}}]}}')
        path, body = ("/mcp", f'{{"method":"tools/call","params":{{"name":"{TOOL}"}}}}') if model == TOOL else chat
        seen = admin(node, "POST", "explain", {"auth_key": key, "path": path, "body": body})
        first = next(((t["provider"], t["model"]) for t in seen["targets"]), ("mcp", TOOL))
        decisions[key, model] = Decision(
            (first[0], upstream.get(first) or first[1]) if seen["status"] in (0, 429) else None,
            {(name, side) for name in seen["guardrails"] for side in sides.get(name, ())},
            {(limit["scope"], limit["window"]) for limit in seen["limits"] if limit["unit"] == "micro_usd"},
        )
    return decisions


def differences(before: Decision, after: Decision) -> list[Any]:
    if not (before.target and after.target):
        return [before.target, after.target, *[False] * 5]
    lost = [before.guardrails - after.guardrails, before.budgets - after.budgets]
    gained = [after.guardrails - before.guardrails, after.budgets - before.budgets]
    return [False, False, before.target != after.target, *lost, *gained]


def without(entity: Json, steps: fields.Steps) -> Json:
    changed = copy.deepcopy(entity)
    del fields.at(changed, steps[:-1])[steps[-1]]
    return changed


def edits(kind: str, host: str) -> Iterator[Json]:
    entity = IN_USE[kind]
    for steps, field, _ in fields.walk(f"{kind}Spec", entity):
        if field["name"] not in ADDRESSES:
            yield without(entity, steps)
    generated = {s: (f, v) for sample in fields.samples(kind, host) for s, f, v in fields.walk(f"{kind}Spec", sample)}
    for steps, (field, value) in generated.items():
        if len(steps) == 1 or steps[0] in entity:
            for each in (value, *VALUES.get(field["name"], ())):
                with contextlib.suppress(KeyError, TypeError):  # The entity lacks the message that has this field.
                    yield fields.with_value(entity, steps, each)


def request_for(node: Node, kind: str, entity: Json) -> tuple[str, str, Json | None]:
    if kind in ("AuthKey", "Provider", "Model", "Alias", "ModelOverride"):
        named = document_of(node, kind, IN_USE[kind] | entity)
        return "POST", "apply", {"documents": [named | {"spec": {name: named["spec"][name] for name in entity}}]}
    spec = document_of(node, kind, IN_USE.get(kind, {}) | entity)["spec"] if kind == "McpServer" else entity
    body = {name: spec[name] for name in entity}
    if kind in IN_USE and (name := fields.name_of(kind, IN_USE[kind])) == fields.name_of(kind, IN_USE[kind] | entity):
        return "PUT", f"{fields.REST[kind]}/{quote(name, safe='')}", body
    return "POST", fields.REST[kind], body


def restore(node: Node, kind: str) -> None:
    if kind != "AuthKey":
        fields.clear(node, kind)
    if kind in ("Team", "AuthKey"):
        admin(node, "PATCH", "auth-keys/a?wait=all", {"enabled": True, "expires_at": None})  # No file renews it.
    if kind in IN_USE:
        apply(node, document_of(node, kind, IN_USE[kind]))


def compare(served: Node, kind: str, requests: list[tuple[str, str, Json | None]]) -> int:
    """Returns how many of the writes have an exact effect."""
    before, with_effect = observe(served), 0
    for method, path, body in requests:
        planned, written = rest(served, method, f"plan/{path}", body), rest(served, method, path, body)
        assert fields.BY_TYPE["secret"].encode() not in planned.body
        if written.status >= 400:
            assert (planned.status, planned.body) == (written.status, written.body), f"{body} {written.body!r}"
            continue
        after, traffic = observe(served), planned.json()["traffic"]
        restore(served, kind)
        if any(effect["estimated"] and effect["type"] != "repriced" for effect in traffic["effects"]):
            continue
        real = {
            count: sum(REQUESTS[call] for call in CALLS if differences(before[call], after[call])[i])
            for i, count in enumerate(COUNTS)
        }
        assert {count: traffic[count] for count in COUNTS} == real, f"{body} {traffic}"
        with_effect += any(real.values())
    print(f"{kind}: {len(requests)} writes, {with_effect} with an exact effect")
    return with_effect


@pytest.mark.parametrize("kind", IN_USE)
def test_the_plan_equals_what_the_write_does(served: Node, kind: str) -> None:
    requests = [request_for(served, kind, entity) for entity in edits(kind, served.host)]
    if kind != "AuthKey":
        requests.append(("DELETE", f"{fields.REST[kind]}/{quote(fields.name_of(kind, IN_USE[kind]), safe='')}", None))
    assert compare(served, kind, requests) >= 2


@pytest.mark.parametrize("kind", [kind for kind in fields.KINDS if kind not in IN_USE])
def test_limits_prices_and_the_other_kinds_have_no_exact_effect(served: Node, kind: str) -> None:
    samples = fields.samples(kind, served.host)
    entities = samples + [without(one, steps) for one in samples for steps, _, _ in fields.walk(f"{kind}Spec", one)]
    with_effect = compare(served, kind, [request_for(served, kind, entity) for entity in entities])
    assert (with_effect > 0) == (kind == "Team")  # It brings its budgets.


@pytest.mark.parametrize("kind", fields.KINDS)
def test_the_plan_says_how_it_evaluates_each_field(served: Node, kind: str) -> None:
    for sample in fields.samples(kind, served.host):
        written = document(kind, fields.name_of(kind, sample), **sample)
        entities = admin(served, "POST", "plan/apply", {"documents": [written]})["entities"]
        amounts = [sample.pop(name) for name in fields.TEAM_BUDGETS if name in sample]
        assert [each["kind"] for each in entities if each["kind"] != kind] == ["Budget"] * len(amounts)
        [entity] = [each for each in entities if each["kind"] == kind]
        listed = entity["exact"] + entity["estimated"] + entity["not_evaluated"]
        for steps, field, value in fields.walk(f"{kind}Spec", sample):
            name = ".".join(step for step in steps if isinstance(step, str)).replace("api_key", "redacted_value")
            if "message" not in field and value is not False and name not in ("id", "name"):
                assert sum(f"{each}.".startswith(f"{name}.") for each in listed) == 1, (name, entity)
