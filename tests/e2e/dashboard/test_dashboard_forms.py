"""No form loses work: not to another administrator, another node, a lost response or a stray key."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

import pytest
from support import policy_fields as fields
from support.browser import Browser, why_none
from support.cluster import Cluster
from support.edits import edit, in_effect, samples, save
from support.node import Node, Response, until
from support.plans import await_logged, rest
from support.released import admin

from dashboard.test_dashboard import act, look, quiet, sign_in
from dashboard.test_dashboard_fields import named

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())

SUBMIT = "dialog button[type=submit]"
QUESTION = "[role=alertdialog]"
SECRET = "[data-testid=secret]"
CHANGED = "Someone else has changed this"
PERSON = "ann@example.com"
ROW = "tbody tr:has([aria-haspopup=menu])"


@dataclass(frozen=True)
class Form:
    page: str
    opener: str | tuple[str, str]  # a button, or a row and an item of its menu
    values: dict[str, Any] = field(default_factory=dict)  # by the names of the inputs


@dataclass(frozen=True)
class Turns:
    """Both open their form before the first one saves."""

    component: str  # in the dashboard's source
    prepare: Callable[[Node], object]
    first: Form
    second: Form
    told: str  # what the second one then reads
    kept: Callable[[Node], bool]


def url_of(node: Node) -> str:
    return f"http://{node.host}:7949"


@pytest.fixture(scope="module")
def both(browser: Browser, shared: Node) -> Browser:
    for name in ("first", "second"):
        token = admin(shared, "POST", "admin-tokens", {"name": name, "role": "admin"})["value"]
        browser.swap()
        sign_in(browser, url_of(shared), token, "keys")
    return browser


@pytest.fixture
def empty(shared: Node, browser: Browser) -> Iterator[Node]:
    """The other window may still show what an earlier test has deleted, so each test expects a 404."""
    browser.send(seen=True)
    yield shared
    for kind in ("Team", *fields.KINDS):
        fields.clear(shared, kind)
    rest(shared, "DELETE", "admin-tokens/one")
    rest(shared, "DELETE", f"people/{PERSON}/block")


def enter(page: Browser, name: str, value: Any) -> None:
    if page.count(named(name)) == 0:
        page.click("dialog .fields > .inputs > details > summary")
    if page.count(f'select[name="{name}"]'):
        page.select(named(name), str(value).lower())
    else:
        page.fill(named(name), ", ".join(value) if isinstance(value, list) else str(value))


def fill(page: Browser, node: Node, form: Form) -> None:
    page.goto(f"{url_of(node)}/admin/dashboard/{form.page}")
    if isinstance(form.opener, str):
        page.click(form.opener)
    else:
        act(page, *form.opener)
    page.see("dialog form")
    for name, value in form.values.items():
        enter(page, name, value)


def submit(page: Browser, outcome: str = ".toast") -> None:
    """Confirms the plan if it asks."""
    confirm = "dialog button:text-matches('it anyway')"
    page.click(SUBMIT)
    page.see(f"{outcome}, {confirm}")
    if page.count("dialog") > 1:
        page.click(confirm)
        page.see(outcome)


def store(node: Node, kind: str, **values: Any) -> None:
    assert fields.write(node, kind, samples(node.host)[kind].entity | values).status in (200, 201)


def has(kind: str, **values: Any) -> Callable[[Node], bool]:
    return lambda node: [values.items() <= entity.items() for entity in in_effect(node, kind)] == [True]


def edits_of(kind: str, host: str) -> Turns:
    sample = samples(host)[kind]
    page = "keys" if kind == "AuthKey" else f"policy?kind={fields.REST[kind]}"
    opener = ("[data-provider=one]" if kind == "Provider" else ROW, "Edit…")
    first, second = (Form(page, opener, dict([each])) for each in (sample.first, sample.second))
    component = "ChangeDialog" if kind == "AuthKey" else "EditDialog"
    return Turns(component, lambda node: store(node, kind), first, second, CHANGED, has(kind, **first.values))


def key_with_budget(node: Node) -> None:
    key = admin(node, "POST", "auth-keys", {"name": "one", "owner": PERSON, "user_path": "/t"})["id"]
    store(node, "Budget", scope=f"key:{key}")


def token(node: Node) -> None:
    admin(node, "POST", "admin-tokens", {"name": "one", "role": "viewer"})


def blocked(node: Node) -> None:
    key_with_budget(node)
    admin(node, "PUT", f"people/{PERSON}/block", {})


def assigned(node: Node) -> None:
    admin(node, "POST", "objects/assign", {"provider": "demo", "ids": ["file-1"], "user_path": "/t"})


def of_key(action: str, values: dict[str, Any] | None = None) -> Form:
    return Form("keys", (ROW, action), values or {})


def of_token(action: str) -> Form:
    return Form("access", ("[data-token=one]", action))


def pair(page: str, opener: str | tuple[str, str], name: str, /, *values: Any, **same: Any) -> tuple[Form, Form]:
    first, second = (Form(page, opener, same | {name: value}) for value in values)
    return first, second


def events(node: Node, action: str) -> int:
    entries = admin(node, "GET", "audit/log?page_size=2")["entries"]
    return sum(entry["action"] == action for entry in entries)


OTHER_FORMS = {
    "a key's budget": Turns(
        "ChangeDialog",
        key_with_budget,
        of_key("Edit…", {"budget.limit_usd": 7}),
        of_key("Edit…", {"budget.period": "week"}),
        CHANGED,
        has("Budget", limit_usd=7, period="month"),
    ),
    "a new entity": Turns(
        "EditDialog",
        lambda node: None,
        *pair("limits", "main button.primary", "limit_usd", 5, 7, scope="/t"),
        "already exists",
        has("Budget", limit_usd=5),
    ),
    "a team's budget": Turns(
        "EditDialog",
        lambda node: store(node, "Team"),
        *pair("teams", ("[data-team='/t']", "Set a budget…"), "limit_usd", 7, 9),
        CHANGED,
        has("Budget", limit_usd=7),
    ),
    "a delete": Turns(
        "DeleteDialog",
        lambda node: store(node, "Alias"),
        Form("policy?kind=aliases", (ROW, "Edit…"), {"strategy": "cost"}),
        Form("policy?kind=aliases", (ROW, "Delete…")),
        CHANGED,
        has("Alias", strategy="cost"),
    ),
    "an enforcement": Turns(
        "EnforceDialog",
        lambda node: store(node, "Guardrail", type="sensitive_data", action="monitor", config={}),
        Form("policy?kind=guardrails", (ROW, "Edit…"), {"order": 3}),
        Form("findings", "text=Enforce…"),
        CHANGED,
        has("Guardrail", order=3, action="monitor"),
    ),
    "two new keys": Turns(
        "CreateDialog",
        lambda node: None,
        *pair("keys", "main button.primary", "name", "a", "b"),
        "Copy the key now",
        lambda node: {key["name"] for key in in_effect(node, "AuthKey")} == {"a", "b"},
    ),
    "a key's rotation": Turns(
        "RotateDialog",
        key_with_budget,
        of_key("Rotate…"),
        of_key("Rotate…"),
        "was already rotated",
        lambda node: events(node, "rotate") == 1,
    ),
    "a key's revocation": Turns(
        "RevokeDialog",
        key_with_budget,
        of_key("Revoke…", {"confirm": "one"}),
        of_key("Edit…", {"name": "two"}),
        CHANGED,
        lambda node: in_effect(node, "AuthKey")[0]["deactivated_at"] is not None,
    ),
    "a new token": Turns(
        "CreateToken",
        lambda node: None,
        *pair("access", "main button.primary", "role", "viewer", "admin", name="one"),
        "is taken",
        lambda node: admin(node, "GET", "admin-tokens/one")["role"] == "viewer",
    ),
    "a token's rotation": Turns(
        "RotateToken",
        token,
        of_token("Rotate…"),
        of_token("Rotate…"),
        "was already rotated",
        lambda node: events(node, "rotate") == 1,
    ),
    "a token's owner": Turns(
        "ChangeOwner",
        token,
        *pair("access", ("[data-token=one]", "Change the owner…"), "owner", PERSON, "bob@example.com"),
        CHANGED,
        lambda node: admin(node, "GET", "admin-tokens/one")["owner"] == PERSON,
    ),
    "a token's revocation": Turns(
        "RevokeToken",
        token,
        of_token("Revoke…"),
        of_token("Rotate…"),
        "no AdminToken",
        lambda node: rest(node, "GET", "admin-tokens/one").status == 404,
    ),
    "a block": Turns(
        "BlockDialog",
        key_with_budget,
        *pair(f"people?name={PERSON}", "text=Block…", "reason", "has left", "leaked a key"),
        'had already blocked them; this replaces the reason "has left"',
        lambda node: admin(node, "GET", f"people/{PERSON}")["person"]["state"] == "blocked",
    ),
    "an unblock": Turns(
        "UnblockDialog",
        blocked,
        Form(f"people?name={PERSON}", "text=Unblock…"),
        Form(f"people?name={PERSON}", "text=Unblock…"),
        "has no block",
        lambda node: admin(node, "GET", f"people/{PERSON}")["person"]["state"] != "blocked",
    ),
    "an assignment": Turns(
        "AssignDialog",
        assigned,
        *pair("objects", (ROW, "Assign to a team…"), "user_path", "/a", "/b"),
        "now belongs to /a",
        lambda node: admin(node, "GET", "objects")["objects"][0]["user_path"] == "/a",
    ),
}
WITHOUT_TURNS = {
    "FormDialog": "It is the frame of the others.",
    "SignOutDialog": "It has no input, and a second sign-out keeps the first.",
    "DeleteKeyDialog": "It has no input, and a revoked key cannot be edited.",
    "EraseDialog": "It has no input, and a second erasure removes only what has been logged since the first.",
    "ApproveDialog": "It has no input, and adds one pin to the server as that is stored when it saves.",
    "KeyStep": "It has no input, and each administrator gets a key of their own.",
    "Apply": "It is no dialog, and has its own test below.",
    "UndoButton": "It is no dialog, and has its own test below.",
}


def test_every_component_that_writes_has_a_case() -> None:
    writing = set()
    for file in (fields.ROOT / "controlplane/dashboard/src").rglob("*.tsx"):
        functions = re.split(r"^(?:export )?(?:default )?function ", file.read_text(), flags=re.MULTILINE)[1:]
        writing |= {re.split(r"\W", text)[0] for text in functions if re.search(r"<FormDialog\b|useWrite<", text)}
    assert writing == {turns.component for turns in OTHER_FORMS.values()} | set(WITHOUT_TURNS)


@pytest.mark.parametrize("form", [*fields.KINDS, *OTHER_FORMS])
def test_two_administrators_save_in_turn_and_the_second_is_told(both: Browser, empty: Node, form: str) -> None:
    turns = OTHER_FORMS.get(form) or edits_of(form, empty.host)
    turns.prepare(empty)
    fill(both, empty, turns.second)
    both.swap()
    fill(both, empty, turns.first)
    submit(both, f".toast, {SECRET}, [aria-label=Ended]")
    both.swap()

    both.click(SUBMIT)
    both.see(f"dialog [role=alert]:has-text({json.dumps(turns.told)})")
    assert turns.kept(empty)
    if both.count("dialog form"):
        typed = {name: both.call("inputValue", named(name)) for name in turns.second.values}
        assert typed == {name: str(v).lower() if v is False else str(v) for name, v in turns.second.values.items()}
    quiet(both, "40[49]", "412")


def test_a_file_is_not_applied_over_a_change_since_its_comparison(both: Browser, empty: Node) -> None:
    store(empty, "Alias")
    both.goto(f"{url_of(empty)}/admin/dashboard/files")
    both.fill("main textarea", "kind: Alias\nname: one\nspec: {targets: [{model: demo/demo}], queue_ms: 5}")
    both.click("text=Compare")
    both.see("[aria-label=Differences]")
    store(empty, "Alias", strategy="cost")
    both.click("button:text-is('Apply')")
    both.see("[role=alert]:has-text('has changed since you compared it')")
    both.see("[aria-label=Differences]:has-text('strategy')")
    assert has("Alias", strategy="cost")(empty)

    both.click("nav >> text=API keys")  # The browser asks, and the test's browser declines.
    assert both.evaluate("location.pathname").endswith("/files")
    both.click("button:text-is('Apply')")
    both.see("text=Enforced on 1 of 1 node")
    assert has("Alias", queue_ms=5)(empty)


def test_a_rejected_undo_offers_what_its_message_advises(both: Browser, empty: Node) -> None:
    for queue_ms in (1, 2, 3):
        store(empty, "Alias", queue_ms=queue_ms)
    both.goto(f"{url_of(empty)}/admin/dashboard/history")
    both.click("button.undo >> nth=1")
    both.see(".toast:has-text('Not undone'):has-text('or overwrite them')")
    assert "--" not in both.text(".toast")
    both.click("text=Overwrite the later changes…")
    both.click("text=Make the change")
    both.see(".toast:has-text('Undone:')")
    assert has("Alias", queue_ms=1)(empty)
    quiet(both, "40[49]")


def test_a_key_and_its_budget_have_one_preview_and_going_back_keeps_neither(both: Browser, empty: Node) -> None:
    store(empty, "Pricing", selector="demo/")
    assert empty.chat(empty.create_key("busy")[1]).status == 200
    await_logged(empty, 1)
    before = fields.stored(empty, "AuthKey")
    fill(both, empty, of_key("Edit…", {"budget.limit_usd": 0, "rate_limits.requests_per_minute": 50}))
    both.click("text=Preview")
    both.see("dialog:has-text('may do harm'):has-text('newly rejected') li:has-text('Budget key:busy@month')")
    both.click("text=Go back")
    until(lambda: both.evaluate("document.activeElement.innerText") == "Preview", "the focus is back")
    assert (fields.stored(empty, "AuthKey"), fields.stored(empty, "Budget")) == (before, [])

    submit(both)
    both.click(".toast button.undo")
    both.click("text=Change it anyway")  # The key loses its budget.
    both.see(".toast:has-text('Undone:')")
    assert has("AuthKey", rate_limits=before[0]["rate_limits"])(empty) and fields.stored(empty, "Budget") == []


def test_another_name_or_scope_moves_the_entity_after_a_question_if_it_is_in_use(both: Browser, empty: Node) -> None:
    store(empty, "Workflow")
    fill(both, empty, Form("policy?kind=workflows", (ROW, "Edit…"), {"user_path": "/elsewhere"}))
    submit(both)
    assert has("Workflow", user_path="/elsewhere")(empty)

    store(empty, "Alias")
    store(empty, "ModelOverride", selector="one")
    fill(both, empty, Form("policy?kind=aliases", (ROW, "Edit…"), {"name": "two"}))
    both.click(SUBMIT)
    both.see("dialog:has-text('Alias one would be deleted'):has-text('is used by ModelOverride one')")
    look(both, "forms-move")
    both.click("text=Change it anyway")
    both.see("[data-entity=two]")
    assert has("Alias", name="two")(empty)


def test_an_earlier_workflow_replaces_only_the_active_one_that_its_form_has_seen(both: Browser, empty: Node) -> None:
    def activate(name: str) -> None:
        admin(empty, "PUT", "workflows/%2F%23%2Ft", {"name": name})

    earlier = Form("policy?kind=workflows", (f"{ROW}:has-text('earlier')", "Edit…"))
    activate("earlier")
    activate("seen")
    fill(both, empty, earlier)
    both.see("dialog >> text=replaces the active one, seen")
    activate("unseen")
    both.click(SUBMIT)
    both.see(f"dialog >> text={CHANGED}")

    both.press("Escape")
    act(both, *earlier.opener)
    submit(both)
    assert has("Workflow", name="earlier")(empty)


def test_the_current_price_is_marked(both: Browser, empty: Node) -> None:
    for year in (2020, 2021, 2099):
        store(empty, "Pricing", effective_from=f"{year}-01-01T00:00:00Z")
    both.goto(f"{url_of(empty)}/admin/dashboard/policy?kind=model-pricing")
    for year, state in ((2020, "Replaced"), (2021, "Current"), (2099, "Scheduled")):
        both.see(f"[data-entity*='@{year}'] .badge:text-is('{state}')")
    look(both, "forms-prices")


def send_twice(page: Browser, path: str) -> None:
    page.send(lose=f"**/v1/{path}*")
    page.click(SUBMIT)
    page.see("dialog [role=alert]:has-text('may or may not be saved')")
    page.click(SUBMIT)


def test_a_form_that_is_sent_again_after_a_lost_response_creates_nothing_twice(both: Browser, empty: Node) -> None:
    fill(both, empty, Form("keys", "main button.primary", {"name": "once", "budget.limit_usd": 5}))
    send_twice(both, "edits")
    both.click("dialog:has-text('its secret was lost') >> text=Get a new secret…")
    submit(both, SECRET)
    assert empty.models(both.text(SECRET)).status == 200
    assert has("AuthKey", name="once")(empty) and has("Budget", limit_usd=5)(empty)

    fill(both, empty, Form("access", "main button.primary", {"name": "one"}))
    send_twice(both, "admin-tokens")
    both.see("dialog [role=alert]:has-text('rotate the token to get a secret')")
    fill(both, empty, of_token("Rotate…"))
    send_twice(both, "admin-tokens/*/rotate")
    both.see("dialog [role=alert]:has-text('rotate the token once more')")
    assert events(empty, "rotate") == 1

    both.goto(f"{url_of(empty)}/admin/dashboard/backups")
    both.see("text=No backup yet")
    both.send(lose="**/v1/backups")
    for said in ("may have been created", "was already created"):
        both.click("text=Back up now")
        both.see(f".toast:has-text('{said}')")
    assert len(admin(empty, "GET", "backups")["backups"]) == 1


def test_an_admin_token_is_not_offered_to_the_playground(both: Browser, empty: Node) -> None:
    fill(both, empty, Form("access", "main button.primary", {"name": "one"}))
    submit(both, SECRET)
    assert "playground" not in both.text("dialog")
    assert both.evaluate("localStorage.length + sessionStorage.length") == 0


def focused(page: Browser, selector: str) -> None:
    until(lambda: page.evaluate(f"document.activeElement.matches({json.dumps(selector)})"), f"{selector} has the focus")


def test_on_a_phone_and_by_keyboard_nothing_is_discarded_without_a_question(browser: Browser, empty: Node) -> None:
    sign_in(browser, url_of(empty), empty.token, "teams", width=390, height=600)
    browser.evaluate("[...document.querySelectorAll('nav a')].find(link => link.text === 'API keys').click()")
    browser.call("focus", "main button:text-is('Create key')")
    browser.press("Enter")
    focused(browser, "dialog [name=name]")
    browser.call("keyboard.type", "typed")
    for dismiss in (
        lambda: browser.press("Escape"),
        lambda: browser.call("mouse.click", 2, 2),
        lambda: browser.click("dialog [aria-label=Close]"),
        lambda: browser.click("dialog >> text=Cancel"),
    ):
        dismiss()
        focused(browser, f"{QUESTION} .primary")
        browser.press("Escape")
        browser.gone(QUESTION)
    declined = "new Promise((resolve) => { window.confirm = (text) => void resolve(text); history.back(); })"
    assert browser.evaluate(declined).startswith("Discard your changes?")

    browser.fill(named("expires_at"), "2020-01-01T00:00")
    browser.call("press", named("name"), "Enter")
    browser.see("dialog [role=alert]:has-text('Expires: 2020-01-01T00:00:00Z is in the past')")
    focused(browser, "dialog [role=alert]")
    box = browser.evaluate("document.activeElement.getBoundingClientRect().toJSON()")
    assert 0 <= box["top"] < box["bottom"] <= 600
    look(browser, "forms-phone-error")

    browser.fill(named("expires_at"), "")
    browser.call("press", named("name"), "Enter")
    secret = browser.text(SECRET)
    for _ in range(5):
        browser.press("Escape")
    browser.see(f"{QUESTION}:has-text('Close without the secret?')")
    look(browser, "forms-phone-question")
    browser.press("Enter")
    assert browser.text(SECRET) == secret and has("AuthKey", name="typed")(empty)

    browser.call("press", "dialog button:text-is('Done')", "Enter")
    focused(browser, "main button.primary")
    browser.press("Enter")
    browser.call("keyboard.type", "discarded")
    for key in ("Escape", "Shift+Tab", "Enter"):
        browser.press(key)
    browser.gone("dialog")
    focused(browser, "main button.primary")
    quiet(browser, "40[04]")


def race(n1: Node, n2: Node) -> None:
    """Of two edits that reach two nodes at once, one is rejected or is reported as overwritten."""
    all_nodes = "edits?wait=all&timeout_ms=30000"
    assert save(n1, edit("RateLimit", None, samples("")["RateLimit"].entity), path=all_nodes).status == 200
    [seen] = in_effect(n1, "RateLimit")

    def write(node: Node, limit: int) -> Response:
        return save(node, edit("RateLimit", seen, seen | {"requests_per_minute": limit}), path=all_nodes)

    with ThreadPoolExecutor() as pool:
        responses = list(pool.map(write, (n1, n2), (11, 12)))
    if {response.status for response in responses} != {200, 412}:
        [lost] = until(lambda: admin(n1, "GET", "changes?overwritten=true")["changes"], "the loser is named")
        loser = responses[in_effect(n1, "RateLimit")[0]["requests_per_minute"] == 11]
        assert lost["id"] == loser.headers["aurora-change"]
    admin(n1, "DELETE", "rate-limits/path:%2Ft?wait=all&timeout_ms=30000")


def test_the_loser_of_a_conflict_between_two_nodes_is_told(browser: Browser) -> None:
    cluster = Cluster(names=("n1", "n2"))
    try:
        n1, n2 = cluster.start().nodes
        alias = samples(n1.host)["Alias"].entity
        assert save(n1, edit("Alias", None, alias), path="edits?wait=all&timeout_ms=30000").status == 200
        race(n1, n2)
        winner = admin(n1, "POST", "admin-tokens?wait=all&timeout_ms=30000", {"name": "w", "role": "admin"})["value"]

        # Each node takes its write while the other is down.
        n2.kill("controlplane")
        sign_in(browser, url_of(n1), n1.token, "policy?kind=aliases")
        fill(browser, n1, Form("policy?kind=aliases", (ROW, "Edit…"), {"strategy": "cost"}))
        submit(browser)
        n1.kill("controlplane")
        n2.spawn("controlplane")
        until(lambda: n2.get_status(n2.controlplane_ops) == 200, "n2 is up")
        [seen] = in_effect(n2, "Alias")
        assert save(n2, edit("Alias", seen, seen | {"queue_ms": 5}), token=winner).status == 200
        n1.spawn("controlplane")

        browser.see("[data-overwritten]:has-text('has replaced this change of Alias one')", 60)
        look(browser, "forms-overwritten")
        until(lambda: b'"overwritten"' in rest(n2, "GET", "changes").body, "the other node knows it too", 60)
        assert rest(n2, "GET", "changes?overwritten=true", token=winner).json()["changes"] == []
        browser.click("[data-overwritten] button")
        browser.goto(f"{url_of(n1)}/admin/dashboard/history")
        browser.see(".badge:has-text('Overwritten on another node')")
        assert browser.count("[data-overwritten]") == 0
    finally:
        cluster.stop()
