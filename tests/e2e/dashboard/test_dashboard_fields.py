"""Every declared field can be set in a form, and a form changes only what the user edits."""

from __future__ import annotations

import json
from typing import Any

import pytest
from support import policy_fields as fields
from support.browser import Browser, why_none
from support.node import Node, until
from support.policy_fields import Json
from support.released import admin, rows

from dashboard.test_dashboard import act, look, quiet, sign_in

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

FOLDED = "dialog details:not([open]) > summary"


@pytest.fixture(scope="module")
def page(browser: Browser, shared: Node) -> Browser:
    return sign_in(browser, f"http://{shared.host}:7949", shared.token, "keys", height=1200)


def visit(page: Browser, node: Node, kind: str) -> None:
    address = "keys" if kind == "AuthKey" else f"policy?kind={fields.REST[kind]}"
    page.goto(f"http://{node.host}:7949/admin/dashboard/{address}")


def edit(page: Browser, node: Node, kind: str) -> None:
    visit(page, node, kind)
    row = f"tr[data-provider={fields.stored(node, kind)[0]['name']}]" if kind == "Provider" else "tbody tr"
    act(page, row, "Edit…")
    page.see("dialog form")


def unfold(page: Browser) -> None:
    while page.count(FOLDED):
        page.click(FOLDED)


def named(path: str) -> str:
    return f'dialog [name="{path}"]'


def save(page: Browser) -> None:
    page.click("dialog button[type=submit]")
    until(lambda: page.count("dialog form") == 0, lambda: page.text("dialog"))


def enter(page: Browser, path: str, field: Json, value: Any) -> None:
    if "message" in field:
        if field.get("list") and page.count(f"{named(path)} > [role=group]") == 0:
            page.click(f"{named(path)} > button")
        unfold(page)
    elif field.get("list") and "choices" in field:
        page.click(f'{named(path)}[value="{value[0]}"]')
    elif field.get("list"):
        page.fill(named(path), ("\n" if page.count(f'textarea[name="{path}"]') else ", ").join(value))
    elif "choices" in field or field["type"] == "bool":
        page.select(named(path), str(value).lower())
    elif field["type"] == "time":
        page.fill(named(path), value.removesuffix(":00Z"))
    else:
        page.fill(named(path), value if isinstance(value, str) else json.dumps(value))


def assert_saving_changes_nothing(page: Browser, node: Node, kind: str) -> None:
    before = rows(node)  # the digests cover the encrypted secrets too
    edit(page, node, kind)
    unfold(page)
    save(page)
    assert rows(node) == before


@pytest.mark.parametrize("kind", fields.KINDS)
def test_every_field_can_be_set_and_saving_again_changes_nothing(page: Browser, shared: Node, kind: str) -> None:
    for entity in fields.samples(kind, shared.host):
        fields.clear(shared, kind)
        visit(page, shared, kind)
        page.click("main button.primary")
        unfold(page)
        declared = list(fields.walk(f"{kind}Spec", entity))
        for steps, field, value in declared:
            enter(page, fields.path_of(steps), field, value)
        assert page.text("dialog").count("Default: ") >= sum("default" in field for _, field, _ in declared)
        if kind == "Alias" or entity.get("type") == "prompt_injection" or entity.get("as_person") == "relay":
            look(page, f"fields-{kind}")
        save(page)
        fields.assert_stored(shared, kind, entity)
        assert_saving_changes_nothing(page, shared, kind)
    fields.clear(shared, kind)
    quiet(page)


SPARSE: dict[str, Json] = {
    "AuthKey": {"name": " k ", "allowed_models": [], "expires_at": "2099-01-01T00:00:01.123456789Z"},
    "Alias": {"name": "a", "queue_ms": 0, "targets": [{"model": "b", "extra_body": {}, "only_in_regions": ["x, y"]}]},
    "ModelOverride": {"selector": "demo/"},
    "Guardrail": {"name": "g", "type": "regex_block", "order": -1, "config": {"patterns": ["a\r\nb", " "]}},
    "Workflow": {},
    "Pricing": {"selector": "free", "cached_input_per_mtok": 0, "effective_from": "2020-01-01T00:00:00Z"},
    "Budget": {"scope": "path:/team/*", "period": "day", "limit_usd": 1e-7, "alert_percent": 0},
    "Catalog": {"name": "c", "models": [{"id": f"m{i}", "prices": [{}]} for i in range(2)]},
}


@pytest.mark.parametrize("kind", SPARSE)
def test_saving_keeps_absent_empty_and_unusual_values(page: Browser, shared: Node, kind: str) -> None:
    assert fields.write(shared, kind, SPARSE[kind]).status in (200, 201)
    assert_saving_changes_nothing(page, shared, kind)
    fields.clear(shared, kind)


def test_a_renamed_fallback_stays_one_and_a_removed_row_takes_its_values(page: Browser, shared: Node) -> None:
    targets = [{"model": "a", "weight": 3}, {"model": "b"}, {"model": "c", "order": 1, "hedge_after_ms": 5}]
    admin(shared, "PUT", "aliases/chat", {"targets": targets})
    edit(page, shared, "Alias")
    look(page, "fields-targets")
    page.fill(named("targets[2].model"), "renamed")
    page.click("[aria-label='Remove target 1']")
    assert page.call("inputValue", named("targets[0].model")) == "b"
    page.click("text=Add target")
    page.fill(named("targets[2].model"), "no name")
    page.click("dialog button[type=submit]")
    page.see('text=Target 3, Model: "no name" is not a name')
    page.fill(named("targets[2].model"), "d")
    page.click("dialog button[type=submit]")
    page.click("text=Change it anyway")  # No provider has these models.
    page.gone("dialog")
    saved = admin(shared, "GET", "aliases/chat")["targets"]
    expected = [("b", 0, None, None), ("renamed", 1, None, 5), ("d", 2, None, None)]
    assert [(t["model"], t["order"], t["weight"], t["hedge_after_ms"]) for t in saved] == expected
    fields.clear(shared, "Alias")
    quiet(page, "400")


def test_a_second_provider_key_leaves_the_first(page: Browser, shared: Node) -> None:
    provider = {"type": "openai", "base_url": f"http://{shared.host}:9400/v1"}
    first = {"id": "key-2", "api_key": "the-first-provider-key"}
    [kept] = admin(shared, "PUT", "providers/two", provider | {"credentials": [first]})["credentials"]
    edit(page, shared, "Provider")
    for forwards in ("true", "false"):
        page.select(named("client_credential"), forwards)
    page.click("text=Add key")
    page.fill(named("credentials[1].api_key"), "the-second-one-of-them")
    look(page, "fields-provider-keys")
    save(page)
    old, new = admin(shared, "GET", "providers/two")["credentials"]
    assert old == kept and new["redacted_value"].endswith("them")
    fields.clear(shared, "Provider")


def test_a_key_is_disabled_and_its_restrictions_are_changed(page: Browser, shared: Node) -> None:
    key, secret = shared.create_key("edited", "--expires", "30d", "--models", "demo/*", "--rpd", "900")
    budget = f"budgets/key:{key}@month"
    admin(shared, "PUT", budget, {"limit_usd": 5, "alert_percent": 50})
    edit(page, shared, "AuthKey")
    look(page, "fields-key")
    page.select(named("enabled"), "false")
    page.select("[aria-label='Expires: presets']", "0")
    for path, text in {"allowed_models": "", "denied_models": "a, b*", "budget.limit_usd": "7"}.items():
        page.fill(named(path), text)
    unfold(page)
    page.click("[aria-label='Allow none: Allowed providers']")
    save(page)
    changed = {"expires_at": None, "allowed_models": None, "allowed_providers": [], "denied_models": ["a", "b*"]}
    fields.assert_stored(shared, "AuthKey", changed | {"enabled": False, "rate_limits": {"requests_per_day": 900}})
    fields.assert_stored(shared, "Budget", {"limit_usd": 7, "alert_percent": 50})
    assert shared.models(secret).status == 401
    fields.clear(shared, "Budget")
    fields.clear(shared, "AuthKey")


def test_a_renamed_provider_key_does_not_inherit_a_removed_secret(page: Browser, shared: Node) -> None:
    keys = [{"id": "main", "api_key": "the-revoked-provider-key"}, {"id": "b", "api_key": "the-second-one-of-them"}]
    provider = {"type": "openai", "base_url": f"http://{shared.host}:9400/v1", "credentials": keys}
    admin(shared, "PUT", "providers/two", provider)
    edit(page, shared, "Provider")
    page.click("[aria-label='Remove key 1']")
    unfold(page)
    page.fill(named("credentials[0].id"), "main")
    page.click("dialog button[type=submit]")
    page.see("text=enter its secret again")
    page.fill(named("credentials[0].api_key"), keys[1]["api_key"])
    save(page)
    [kept] = admin(shared, "GET", "providers/two")["credentials"]
    assert kept["id"] == "main" and kept["redacted_value"].endswith("them")
    fields.clear(shared, "Provider")


def test_a_credit_for_another_period_ends_with_that_period(page: Browser, shared: Node) -> None:
    credit = {"scope": "path:/t", "name": "c", "amount_usd": 5, "reason": "r", "period": "month"}
    fields.write(shared, "Credit", credit | {"expires_at": "2099-01-01T00:00:00Z"})
    edit(page, shared, "Credit")
    page.select(named("period"), "day")
    save(page)
    assert fields.stored(shared, "Credit")[0]["expires_at"] < "2098"
    fields.clear(shared, "Credit")


def test_an_edit_of_a_scheduled_price_does_not_apply_it_today(page: Browser, shared: Node) -> None:
    fields.write(
        shared,
        "Pricing",
        {"selector": "x", "input_per_mtok": 1, "output_per_mtok": 0, "effective_from": "2099-01-01T00:00:00Z"},
    )
    edit(page, shared, "Pricing")
    page.fill(named("input_per_mtok"), "2")
    save(page)
    assert [(p["effective_from"][:4], p["input_per_mtok"]) for p in fields.stored(shared, "Pricing")] == [("2099", 2)]
    fields.clear(shared, "Pricing")
    quiet(page)


def test_the_key_form_enforces_its_budget_and_overwrites_no_other(page: Browser, shared: Node) -> None:
    key, _ = shared.create_key("two-budgets")
    admin(shared, "PUT", f"budgets/key:{key}@day", {"limit_usd": 5, "enabled": False})
    admin(shared, "PUT", f"budgets/key:{key}@month", {"limit_usd": 100})
    edit(page, shared, "AuthKey")
    page.fill(named("budget.limit_usd"), "7")
    save(page)
    edit(page, shared, "AuthKey")
    page.select(named("budget.period"), "month")
    page.click("dialog button[type=submit]")
    page.see("dialog >> text=already exists, so nothing was saved")
    assert [(b["limit_usd"], b["enabled"]) for b in fields.stored(shared, "Budget")] == [(7, True), (100, True)]
    fields.clear(shared, "Budget")
    fields.clear(shared, "AuthKey")
    quiet(page, "409")


def test_an_alias_keeps_its_numbers_and_takes_zero_only_as_a_weight(page: Browser, shared: Node) -> None:
    admin(shared, "PUT", "aliases/chat", {"targets": [{"model": "a", "extra_body": {"seed": 2**53 + 1, "t": 1.0}}]})
    assert_saving_changes_nothing(page, shared, "Alias")
    edit(page, shared, "Alias")
    page.fill(named("targets[0].weight"), "0")
    page.see(named("targets[0].weight") + ":valid")
    hedge = named("targets[0].hedge_after_ms")
    page.evaluate("document.querySelectorAll('dialog details').forEach(each => each.open = true)")
    page.fill(hedge, "0")
    page.see(hedge + ":invalid")
    fields.clear(shared, "Alias")
