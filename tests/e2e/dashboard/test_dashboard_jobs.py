"""The dashboard has a place for each admin call, and the occasional jobs can be finished there."""

import json
import re
from pathlib import Path

from support.browser import Browser
from support.node import Node
from support.plans import apply, document, key_document, rest
from support.released import admin
from support.upstream import Mock

from dashboard.test_dashboard import act, look, quiet, sign_in
from dashboard.test_dashboard_usage import saved

ROOT = Path(__file__).parents[3]
SUBMIT = "dialog button[type=submit]"


def visit(browser: Browser, node: Node, page: str, token: str = "") -> None:
    sign_in(browser, f"http://{node.host}:7949", token or node.token, page)


def is_called(path: str, method: str, shares_path: bool, sources: list[str]) -> bool:
    """Whether a source spells the route. The part before a variable, or a final action, may come from a function."""
    parent, _, action = path.rpartition("/")
    start = f"`{parent.split('/{')[0]}/${{"
    if method == "post" and any(start in text and re.search(rf'"{action}"|\b{action}:', text) for text in sources):
        return True

    *_, before, last = ["", *re.split(r"\{\w+\}", path)]
    if "{" not in path:
        spelled = rf'["`]{re.escape(path)}["`?$/]'
    elif last:
        spelled = rf"\}}{re.escape(last)}[`?]"
    else:
        spelled = rf"`{re.escape(before)}\$\{{[^`/?]*[`?]"
    verbs = {"get": "get|use[A-Z]", "post": 'post|"POST"|ConfirmDialog'}.get(method, f'"{method.upper()}"')
    return any(re.search(spelled, text) and (not shares_path or re.search(verbs, text)) for text in sources)


def test_each_admin_call_has_a_place_or_a_reason(shared: Node) -> None:
    folder = ROOT / "controlplane/dashboard/src"
    sources = [file.read_text() for file in folder.rglob("*.ts*") if ".gen." not in file.name]
    # The pages of policy list, edit and delete every kind in one way, which test_dashboard_policy.py tries.
    kinds = {"auth-keys", *re.findall(r'^    path: "([\w-]+)",$', (folder / "policy/kinds.ts").read_text(), re.M)}

    placed, unplaced = set(), set()
    for address, operations in admin(shared, "GET", "openapi.json")["paths"].items():
        path = address.removeprefix("/admin/api/v1/")
        is_of_entity = re.sub(r"/\{\w+\}$", "", path) in kinds or path.startswith("plan/")
        for method, operation in operations.items():
            has_place = is_of_entity or is_called(path, method, len(operations) > 1, sources)
            (placed if has_place else unplaced).add(operation["operationId"])

    # The routes of the kinds have their own names for the calls that they share.
    rpcs = set(re.findall(r"rpc (\w+)\(", (ROOT / "proto/aurora/v1/admin.proto").read_text()))
    unplaced |= {name for name in rpcs - placed if not re.fullmatch(r"\w+Entit(y|ies)", name)}
    section = (ROOT / "docs/reference/dashboard.md").read_text().split("## Not in the dashboard")[1].split("\n## ")[0]
    rows = re.findall(r"^\| (`.*?) \| \w.* \|$", section, re.M)
    assert len(placed) > 100
    assert unplaced == {name for row in rows for name in re.findall(r"`(\w+)`", row)}


def test_a_key_is_found_by_its_secret_which_stays_out_of_the_address(browser: Browser, shared: Node) -> None:
    key_id, secret = shared.create_key("leaked")
    shared.create_key("other")
    visit(browser, shared, "keys?show=expired")
    browser.click("text=Find by secret…")
    shortened = admin(shared, "GET", f"auth-keys/{key_id}")["redacted_value"]
    for typed, error in ((shortened, "not a whole key"), (secret[:-1], "no API key has or had this secret")):
        browser.fill("dialog input", typed)
        browser.click(SUBMIT)
        browser.see(f"dialog [role=alert]:has-text('{error}')")
    look(browser, "keys-find")
    browser.press("Escape")

    browser.fill("input[aria-label='Search keys']", secret)
    browser.click(SUBMIT)
    browser.see("tr[data-key=leaked]")
    browser.gone("tr[data-key=other]")
    assert not [url for _, _, url, _ in quiet(browser, "404") if secret in url]
    assert secret not in browser.evaluate("location.href")


def test_a_revoked_key_is_deleted(browser: Browser, shared: Node) -> None:
    key_id, _ = shared.create_key("retired")
    shared.ctl("keys", "revoke", key_id)
    visit(browser, shared, "keys?q=retired")
    act(browser, "tr[data-key=retired]", "Delete…")
    look(browser, "keys-delete")
    browser.click(SUBMIT)
    browser.see(".toast >> text=retired is deleted")
    browser.gone("tr[data-key=retired]")
    assert rest(shared, "GET", f"auth-keys/{key_id}").status == 404
    quiet(browser)


def test_a_webhook_is_tested(browser: Browser, shared: Node) -> None:
    statuses, bodies = [200, 503], []

    def serve(connection, call) -> None:
        bodies.append(call.body)
        connection.answer(status=statuses.pop(0), headers="connection: close\r\n")

    receiver = Mock(serve, host=shared.host, keep_alive=False)
    try:
        url = f"http://{shared.host}:{receiver.port}/hook"
        apply(shared, document("Webhook", "pager", url=url, format="slack", events=["backup_failed"]))
        visit(browser, shared, "policy?kind=webhooks")
        for result in (".tone-ok:text-is('Delivered')", "div:has(> .tone-bad):has-text('503')"):
            act(browser, "tr[data-entity=pager]", "Send a test event")
            browser.see(f".toast {result}")
    finally:
        receiver.stop()
    assert len(bodies) == 2
    quiet(browser)


def test_objects_are_assigned_and_taken_from_their_owner_only_with_force(browser: Browser, shared: Node) -> None:
    def assign(team: str) -> None:
        browser.click("text=Assign objects…")
        browser.fill("dialog input[name=user_path]", team)
        browser.select("dialog select", "demo")
        browser.fill("dialog textarea", "file-one\nfile-two\n")
        browser.click(SUBMIT)

    visit(browser, shared, "providers")
    browser.click("nav >> text=Stored objects")
    assign("/sales")
    browser.see("tr[data-object=file-two] >> text=/sales")
    look(browser, "objects")
    assign("/eng")
    browser.see("dialog [role=alert]:has-text('file-one belongs to /sales')")
    assert "--force" not in browser.text("dialog")
    look(browser, "objects-assign")
    browser.click("dialog input[name=force]")
    browser.click(SUBMIT)
    browser.see(".toast >> text=Objects assigned: 2")
    assert [one["user_path"] for one in admin(shared, "GET", "objects")["objects"]] == ["/eng", "/eng"]
    quiet(browser, "409")


def test_a_hidden_tool_is_approved(browser: Browser, shared: Node) -> None:
    apply(shared, document("McpServer", "wiki", url=f"http://{shared.host}:9400/mcp", pinned=True))
    visit(browser, shared, "tools")
    act(browser, "tr[data-tool=wiki__echo]:has-text('New, hidden')", "Approve…")
    look(browser, "tools-approve")
    browser.click(SUBMIT)
    browser.see("tr[data-tool=wiki__echo] >> text=Approved")
    assert [pin["tool"] for pin in admin(shared, "GET", "mcp-servers/wiki")["pins"]] == ["echo"]
    quiet(browser)


def test_the_audit_log_names_the_token_of_a_session(browser: Browser, shared: Node) -> None:
    made = json.loads(shared.ctl("tokens", "create", "--name", "dora", "--role", "admin", "--wait", "all").stdout)
    visit(browser, shared, "backups", made["value"])
    browser.click("text=Back up now")
    browser.see("li[data-backup]")
    assert [entry["actor"] for entry in admin(shared, "GET", "audit/log?kind=Backup")["entries"]] == ["dora"]
    quiet(browser)


def test_the_name_of_a_key_finds_its_budget_and_the_file_says_what_changed(browser: Browser, shared: Node) -> None:
    key_id, _ = shared.create_key("report-bot")
    apply(shared, key_document("report-bot@night", "/ops"), document("Budget", "key:report-bot@night@day", limit_usd=1))
    for limit_usd in (5, 10):
        apply(shared, document("Budget", f"key:{key_id}@month", limit_usd=limit_usd))

    for query, kinds in (("id=report-bot", ["Budget", "Budget", "AuthKey"]), ("q=REPORT-BOT+month", ["Budget"] * 2)):
        visit(browser, shared, f"changes?{query}")
        browser.see("li:has-text('Budget of the key report-bot')")
        _, rows = saved(browser, "changes")
        assert [row["kind"] for row in rows] == kinds
        assert (rows[0]["auth_key_name"], rows[0]["change"]) == ("report-bot", "limit_usd: 5.0 -> 10.0")
        assert "limit_usd: none -> 5" in rows[1]["change"]
        quiet(browser)

    # A page of 1000 entries must fit into a response between nodes.
    models = [f"demo/{'e' * 100}-{i}" for i in range(20)]
    apply(shared, key_document("wordy", "/ops", description="ü" * 200, allowed_models=models, denied_models=models))
    [entry] = admin(shared, "GET", "audit/log?id=wordy&with_changes=true")["entries"]
    assert "ü..." in entry["change"] and len(entry["change"].encode()) < 700
    assert "change" not in admin(shared, "GET", "audit/log?id=wordy")["entries"][0]
