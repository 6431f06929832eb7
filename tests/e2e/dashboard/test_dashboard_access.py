"""Admin tokens in the browser: made, used with the rights of their role, and revoked."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from support.browser import Browser, why_none
from support.node import Node, until
from support.plans import apply, key_document

from dashboard.test_dashboard import act, look, quiet, sign_in
from dashboard.test_dashboard_usage import catch_files

pytestmark = pytest.mark.skipif(bool(why_none()), reason=why_none())


def make(browser: Browser, name: str, role: str, path: str = "") -> str:
    browser.click("text=Create…")
    browser.fill("dialog input[name=name]", name)
    browser.select("dialog select", role)
    if path:
        browser.fill("dialog input[name=path]", path)
    browser.click("dialog button[type=submit]")
    browser.see("[data-testid=secret]")
    secret = str(browser.call("innerText", "[data-testid=secret]"))
    browser.click("text=Done")
    browser.see(f"tr[data-token='{name}']")
    return secret


def downloaded(browser: Browser, button: str) -> tuple[str, bytes]:
    """The name and the content of the file that the browser is given."""
    catch_files(browser)
    browser.click(button)
    name = until(lambda: browser.evaluate("file.name"), lambda: browser.text("main"), 60)
    read = "file.blob.bytes().then((bytes) => Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))"
    return name, browser.evaluate(read).encode("latin-1")


def test_a_backup_is_made_checked_downloaded_restored_and_deleted(browser: Browser, shared: Node) -> None:
    def confirm(action: str) -> None:
        browser.click(f"li[data-backup] >> text={action}…")
        browser.fill("dialog input", action.lower())
        browser.click("dialog button[type=submit]")

    sign_in(browser, f"http://{shared.host}:7949", shared.token, "backups")
    browser.see("text=No backup yet")
    shared.ctl("aliases", "set", "backed-up", "--models", "demo/demo")
    # The file must have several chunks.
    keys = [key_document(f"filler-{i}", "/filler", description=os.urandom(400).hex()) for i in range(100)]
    apply(shared, *keys)
    browser.click("text=Back up now")
    browser.click("li[data-backup] >> text=Check")
    browser.see("li[data-backup] >> text=Intact")
    look(browser, "backups")
    [file] = Path(shared.state).rglob("*.backup")
    assert file.stat().st_size > 512 << 10
    assert downloaded(browser, "li[data-backup] >> text=Download") == (file.name, file.read_bytes())
    shared.ctl("aliases", "delete", "backed-up")
    confirm("Restore")
    browser.see("dialog .tone-warn >> text=1 entity still differs")
    assert browser.count("dialog .tone-ok") == 0
    look(browser, "backups-merged")
    browser.see("dialog li:has-text('Alias backed-up was deleted since')")
    browser.click("dialog >> text=Make the policy equal to the backup…")
    browser.see("dialog li:has-text('Alias backed-up would be created')")
    browser.click("dialog >> text=Make the change")
    browser.see("dialog >> text=Entities that were made equal to the backup: 1.")
    browser.see("dialog .tone-ok >> text=The policy is equal to the backup.")
    shared.ctl("aliases", "delete", "backed-up")
    browser.click("dialog button.primary")
    confirm("Delete")
    browser.see("dialog >> text=It is deleted")
    browser.click("dialog button.primary")
    browser.see("text=No backup yet")
    browser.goto(f"http://{shared.host}:7949/admin/dashboard/changes")
    browser.click("text=Verify integrity")
    browser.see("text=/All .* entries are intact/")
    quiet(browser)


def test_what_runs_now_is_shown(browser: Browser, shared: Node) -> None:
    _, secret = shared.create_key("runner")
    connection, _ = shared.open_stream(secret)
    try:
        sign_in(browser, f"http://{shared.host}:7949", shared.token, "running")
        browser.see("main li:has-text('demo/demo-slow'):has-text('runner')")
        look(browser, "running")
    finally:
        connection.close()
    quiet(browser)


def test_a_token_is_made_used_and_revoked(browser: Browser, shared: Node) -> None:
    url = f"http://{shared.host}:7949"
    sign_in(browser, url, shared.token, "access")
    viewer = make(browser, "looks", "viewer")
    team = make(browser, "search", "team", "/search")
    look(browser, "access")
    quiet(browser)
    sign_in(browser, url, viewer, "access")
    browser.see("text=You are looks")
    browser.see("button:disabled:has-text('Create…')")
    assert 'needs the permission "access"' in str(browser.call("getAttribute", "main button:disabled", "title"))
    quiet(browser)
    sign_in(browser, url, team, "")
    browser.see("nav[aria-label=Path] [aria-current]:text-is('/search')")
    browser.see("nav >> text=API keys")
    assert browser.evaluate("document.querySelector('nav').innerText.includes('Audit log')") is False
    quiet(browser)
    sign_in(browser, url, shared.token, "access")
    act(browser, "tr[data-token='search']", "Revoke…")
    browser.click("dialog button[type=submit]")
    browser.see(".toast >> text=search is revoked")
    browser.gone("tr[data-token='search']")
    headers = {"authorization": f"Bearer {team}"}
    assert shared.request(shared.rest, "GET", "/admin/api/v1/auth-keys", headers=headers).status == 401
    quiet(browser)


def test_a_rotated_token_works_on_only_if_an_overlap_is_chosen(browser: Browser, shared: Node) -> None:
    def rotate(old_secret: str) -> str:
        act(browser, "tr[data-token='turns']", "Rotate…")
        browser.call("selectOption", "dialog select", {"label": old_secret})
        browser.click("dialog button[type=submit]")
        secret = str(browser.text("[data-testid=secret]"))
        browser.click("text=Done")
        until(lambda: status(secret) == 200, "the new secret works")
        return secret

    def status(secret: str) -> int:
        headers = {"authorization": f"Bearer {secret}"}
        return int(shared.request(shared.rest, "GET", "/admin/api/v1/auth-keys", headers=headers).status)

    sign_in(browser, f"http://{shared.host}:7949", shared.token, "access")
    first = make(browser, "turns", "viewer")
    second = rotate("Works one more hour")
    assert status(first) == 200
    rotate("Stops at once")
    assert status(second) == 401
    quiet(browser)
