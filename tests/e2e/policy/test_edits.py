"""The call behind the dashboard's forms: it is conditional and atomic, moves entities, and can be repeated."""

from __future__ import annotations

import time
import uuid
from collections.abc import Iterator
from datetime import UTC, datetime

import pytest
from limits.test_budgets import await_spent, spend
from support import policy_fields as fields
from support.cluster import Cluster
from support.edits import edit, in_effect, samples, save
from support.node import Node, Response
from support.plans import rest
from support.policy_fields import Json
from support.released import admin, rows

FUTURE, PAST = "2099-01-01T00:00:00Z", "2020-01-01T00:00:00Z"


@pytest.fixture
def empty(shared: Node) -> Iterator[Node]:
    yield shared
    for kind in ("Team", *fields.KINDS):
        fields.clear(shared, kind)


def results(response: Response) -> list[str]:
    assert response.status == 200, response.body
    return [entity["result"] for entity in response.json()["entities"]]


def error(response: Response, status: int) -> str:
    assert response.status == status, response.body
    return str(response.json()["error"]["message"])


def created(node: Node, kind: str, entity: Json) -> Json:
    assert results(save(node, edit(kind, None, entity))) == ["created"]
    return in_effect(node, kind)[-1]


def changed(seen: Json, /, **values: object) -> Json:
    """As a form sends it, without what names the version that it has read."""
    own = ("scope", "id", "active") if "active" in seen else ("effective_from",)
    return {name: value for name, value in seen.items() if name not in own} | values


def new_key(**values: object) -> Json:
    return {"id": str(uuid.uuid4()), "name": "k", **values}


def budget_of(key: Json, usd: float) -> Json:
    return {"scope": f"key:{key['id']}", "period": "month", "limit_usd": usd}


@pytest.mark.parametrize("kind", fields.KINDS)
def test_each_step_of_a_life_is_conditional_and_can_be_repeated(empty: Node, kind: str) -> None:
    def twice(before: Json | None, after: Json | None) -> str:
        [result] = results(save(empty, edit(kind, before, after)))
        written = rows(empty)
        assert results(save(empty, edit(kind, before, after))) == ["unchanged"]
        assert rows(empty) == written
        return result

    sample = samples(empty.host)[kind]
    entity = new_key() if kind == "AuthKey" else sample.entity
    first, second = dict([sample.first]), dict([sample.second])
    assert twice(None, entity) == "created"
    assert "already exists" in error(save(empty, edit(kind, None, entity | first)), 409)

    [stale] = in_effect(empty, kind)
    assert twice(stale, changed(stale, **first)) == "changed"
    written = rows(empty)
    assert "nothing was saved" in error(save(empty, edit(kind, stale, changed(stale, **second))), 412)
    assert rows(empty) == written

    [seen] = in_effect(empty, kind)
    if sample.move:
        assert twice(seen, changed(seen, **sample.move)) == "moved"
        [seen] = in_effect(empty, kind)
        assert (first | sample.move).items() <= seen.items()
        # The secrets have moved too: giving them again changes nothing.
        assert results(save(empty, edit(kind, seen, entity | first | sample.move))) == ["unchanged"]
    if kind != "AuthKey":
        assert twice(seen, None) == "deleted"
        assert in_effect(empty, kind) == []


def test_a_key_and_its_budget_are_one_change_or_none(empty: Node) -> None:
    key = new_key()
    rejected = save(empty, edit("AuthKey", None, key), edit("Budget", None, budget_of(key, -1)))
    assert error(rejected, 400).startswith("edits[1].after.limit_usd: ")
    assert fields.stored(empty, "AuthKey") == []

    both = edit("AuthKey", None, key), edit("Budget", None, budget_of(key, 5))
    made = save(empty, *both)
    assert empty.models(made.json()["entities"][0]["secret"]).status == 200
    assert admin(empty, "GET", f"changes/{made.headers['aurora-change']}")["changes"][0]["entity_count"] == 2
    assert [set(entity) for entity in save(empty, *both).json()["entities"]] == [{"kind", "name", "result"}] * 2

    [seen], [budget] = fields.stored(empty, "AuthKey"), fields.stored(empty, "Budget")
    admin(empty, "PUT", f"budgets/key:{key['id']}@month", {"limit_usd": 9})
    late = save(empty, edit("AuthKey", seen, seen | {"name": "n"}), edit("Budget", budget, budget | {"period": "day"}))
    assert "(limit_usd)" in error(late, 412)
    assert fields.stored(empty, "AuthKey") == [seen]


def test_a_move_replaces_nothing_names_what_it_breaks_and_is_one_undo(empty: Node) -> None:
    targets = [{"model": "demo/demo"}]
    chat = created(empty, "Alias", {"name": "chat", "targets": targets})
    created(empty, "Alias", {"name": "other", "targets": targets})
    assert "Alias other already exists" in error(save(empty, edit("Alias", chat, chat | {"name": "other"})), 409)

    created(empty, "AuthKey", new_key(name="intern", denied_models=["chat"]))
    move = edit("Alias", chat, chat | {"name": "talk"})
    plan = save(empty, move, path="plan/edits").json()
    assert [(each["name"], each["result"]) for each in plan["entities"]] == [("talk", "created"), ("chat", "deleted")]
    assert plan["harmful"] and "AuthKey intern (denied_models)" in plan["problems"][0]["message"]

    admin(empty, "POST", f"changes/{save(empty, move).headers['aurora-change']}/undo", {})
    assert [alias["name"] for alias in in_effect(empty, "Alias")] == ["chat", "other"]


def test_a_renamed_provider_sends_its_key_to_no_other_host(empty: Node) -> None:
    seen = created(empty, "Provider", samples(empty.host)["Provider"].entity)
    moved = seen | {"name": "renamed", "base_url": f"http://{empty.host}:9/v1"}
    assert "is required again" in error(save(empty, edit("Provider", seen, moved)), 400)
    assert in_effect(empty, "Provider") == [seen]


def test_a_team_moves_with_its_budgets_but_not_away_from_its_keys(empty: Node) -> None:
    team = created(empty, "Team", {"path": "/old", "budget_usd": 5, "person_budget_usd": 1})
    created(empty, "AuthKey", new_key(user_path="/old"))
    move = edit("Team", team, team | {"path": "/elsewhere"})
    assert "has 1 working key" in error(save(empty, move), 409)

    fields.clear(empty, "AuthKey")
    assert "stay at /old" in save(empty, move).json()["warnings"][0]
    assert {budget["scope"] for budget in in_effect(empty, "Budget")} == {"path:/elsewhere", "path:/elsewhere/*"}


def test_a_budget_that_moves_to_another_period_keeps_its_spend(empty: Node) -> None:
    spend([empty], "/spent", 2)
    seen = created(empty, "Budget", {"scope": "path:/spent", "period": "day", "limit_usd": 5})
    moved = save(empty, edit("Budget", seen, seen | {"period": "total"}))
    assert "counted again" in moved.json()["warnings"][0]
    await_spent([empty], "path:/spent@total", 2)


def test_only_the_current_price_gets_a_version_and_a_scheduled_one_is_replaced(empty: Node) -> None:
    price = {"selector": "demo/", "input_per_mtok": 1, "output_per_mtok": 1}
    old = created(empty, "Pricing", price | {"effective_from": PAST})
    current = created(empty, "Pricing", price | {"effective_from": "2021-01-01T00:00:00Z"})
    scheduled = created(empty, "Pricing", price | {"effective_from": FUTURE})
    assert admin(empty, "GET", "model-pricing?sort=-selector")["in_force"] == [f"demo/@{current['effective_from']}"]

    assert "has been replaced" in error(save(empty, edit("Pricing", old, changed(old, input_per_mtok=2))), 412)
    assert "immutable" in error(save(empty, edit("Pricing", current, current | {"input_per_mtok": 2})), 409)
    assert results(save(empty, edit("Pricing", scheduled, scheduled | {"input_per_mtok": 3}))) == ["changed"]
    assert [each["input_per_mtok"] for each in fields.stored(empty, "Pricing")] == [1, 1, 3]


def test_a_past_expiry_is_rejected_unless_it_was_stored(empty: Node) -> None:
    credit = samples(empty.host)["Credit"].entity
    for kind, entity in (("AuthKey", new_key()), ("Credit", credit)):
        rejected = save(empty, edit(kind, None, entity | {"expires_at": "2020-01-01"}))
        assert error(rejected, 400).startswith("edits[0].after.expires_at: 2020-01-0")
        assert fields.stored(empty, kind) == []

    admin(empty, "POST", "auth-keys", {"name": "expired", "expires_at": PAST})
    [seen] = fields.stored(empty, "AuthKey")
    assert results(save(empty, edit("AuthKey", seen, seen | {"name": "renamed"}))) == ["changed"]


def test_a_team_may_do_what_its_single_calls_may(empty: Node) -> None:
    def token(role: str, path: str = "") -> str:
        return str(admin(empty, "POST", "admin-tokens", {"name": role, "role": role, "user_path": path})["value"])

    lead, key = token("team", "/own"), new_key()
    assert results(save(empty, edit("AuthKey", None, key), edit("Budget", None, budget_of(key, 5)), token=lead))
    [own_key] = fields.stored(empty, "AuthKey")
    assert own_key["user_path"] == "/own"

    theirs = created(empty, "RateLimit", {"scope": "path:/another", "requests_per_minute": 5})
    limit = created(empty, "RateLimit", {"scope": "path:/own", "requests_per_minute": 5})
    below = created(empty, "RateLimit", {"scope": "path:/own/below", "requests_per_minute": 5})
    written = rows(empty)
    for status, denied in (
        (403, edit("AuthKey", own_key, own_key | {"user_path": "/another"})),
        (403, edit("RateLimit", below, below | {"scope": "path:/another"})),
        (403, edit("RateLimit", limit, limit | {"scope": "path:/own/moved"})),
        (403, edit("RateLimit", limit, None)),
        (403, edit("RateLimit", None, theirs)),
        (403, edit("Alias", None, samples(empty.host)["Alias"].entity)),
        (404, edit("RateLimit", theirs, theirs | {"scope": "path:/own/taken"})),
        (404, edit("RateLimit", theirs | {"requests_per_minute": 6}, None)),
    ):
        for path in ("edits", "plan/edits"):
            assert "requests_per_minute" not in error(save(empty, denied, token=lead, path=path), status)
    assert rows(empty) == written

    for role in ("viewer", "deployer"):
        assert "permission" in error(save(empty, edit("RateLimit", below, None), token=token(role)), 403)


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ([], "edits: want an array"),
        ({"edits": []}, "allowed are 1 to 20"),
        ({"edits": [7]}, "edits[0]"),
        ({"edits": [{"kind": "Alias"}]}, "at least one of before and after"),
        ({"edits": [{"kind": "Alias", "after": "x"}]}, "edits[0].after: want an object"),
        ({"edits": [{"kind": "Alias", "before": {"name": 1}}]}, "the whole entity"),
        ({"edits": [{"kind": "AdminToken", "after": {}}]}, "is unknown"),
        ({"edits": [{"kind": "AuthKey", "after": {"name": "k"}}]}, "id: is required"),
        ({"edits": [{"kind": "AuthKey", "before": {"id": "k"}}]}, "revoke or disable it"),
    ],
)
def test_a_malformed_call_is_rejected(shared: Node, body: object, message: str) -> None:
    assert message in error(rest(shared, "POST", "edits", body), 400)


def test_the_edit_of_a_price_that_another_node_has_replaced_at_once_is_reported(trio: Cluster) -> None:
    def add_version(node: Node, selector: str, seconds: int, rates: tuple[int, int]) -> None:
        at = datetime.fromtimestamp(int(time.time()) + seconds, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        price = {"selector": selector, "effective_from": at, "input_per_mtok": rates[0], "output_per_mtok": rates[1]}
        admin(node, "POST", "model-pricing?wait=all", price)

    n1, n2, _ = trio.nodes
    # The later writer has not seen the input rate, has seen it, or has used the same node.
    for selector, node, rates in (("lost", n2, (1, 50)), ("kept", n2, (5, 50)), ("in-turn", n1, (1, 50))):
        add_version(n1, selector, -3600, (1, 2))
        add_version(n1, selector, -2, (5, 2))
        add_version(node, selector, 0, rates)

    [lost] = admin(n1, "GET", "changes?overwritten=true")["changes"]
    assert "has replaced this change of Pricing lost" in lost["overwritten"]
