"""Signing in at a real OpenID provider (the npm package oidc-provider): the dashboard's way and aurora-ctl login."""

import json
import stat
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from sign_in.recipes import trial
from support.browser import Browser, why_none
from support.member import Member
from support.node import BIN, request, until
from support.openid import NONE, Person, Provider, login
from support.sign_in import Visitor

pytestmark = pytest.mark.skipif(bool(NONE), reason=NONE)


@pytest.fixture(scope="module")
def pair(module_members: Callable[..., Member]) -> Iterator[tuple[Member, Provider]]:
    node = module_members("solo")
    provider = Provider(node).start("RS256")
    secret = Path(node.dir, "client-secret")
    secret.write_text("revoked")  # Every sign-in below shows that the rotated secret is used.
    node.extra.update(
        AURORA_ADMIN_OIDC_ISSUER=provider.issuer,
        AURORA_ADMIN_OIDC_CLIENT_ID="aurora",
        AURORA_ADMIN_OIDC_CLIENT_SECRET_FILE=str(secret),
        AURORA_ADMIN_OIDC_CLI_CLIENT_ID="aurora-ctl",
        AURORA_ADMIN_OIDC_SCOPES="openid,email,groups",
        AURORA_ADMIN_OIDC_ROLES="platform=admin,search=team:/search,ads=team:/ads",
    )
    node.start()
    until(lambda: node.rest("node/status"), "the admin API answers", 30)
    try:
        secret.write_text("e2e-client-secret")
        until(lambda: "a secret was reloaded" in node.log(), "the rotated secret is read")
        yield node, provider
    finally:
        provider.stop()


def session_of(node: Member, person: Person) -> dict[str, object]:
    session: dict[str, object] = json.loads(person.open(f"http://{node.host}:7949/admin/api/v1/session")[2])
    return session


def test_a_browser_comes_back_signed_in_with_the_role_of_its_group(pair: tuple[Member, Provider]) -> None:
    node, provider = pair
    start = f"http://{node.host}:7949/admin/oidc/sign-in"
    alice = Person("alice")
    assert session_of(node, alice) == {"signed_in": False, "token_accepted": True, "issuer": provider.issuer}
    status, at, page = alice.sign_in(start, provider)
    assert (status, at) == (200, f"http://{node.host}:7949/admin/dashboard/"), page
    session = session_of(node, alice)
    assert (session["name"], session["role"]) == ("oidc alice@example.com", "admin")
    bob = Person("bob")
    assert bob.sign_in(start, provider)[0] == 200
    assert (session_of(node, bob)["role"], session_of(node, bob)["user_path"]) == ("team", "/search")
    assert bob.open(f"http://{node.host}:7949/admin/api/v1/providers")[0] == 403
    assert bob.open(f"http://{node.host}:7949/admin/api/v1/auth-keys")[0] == 200


@pytest.mark.skipif(bool(why_none()), reason=why_none())
def test_the_button_of_the_dashboard_leads_there_and_back(pair: tuple[Member, Provider]) -> None:
    node, provider = pair
    browser = Browser()
    try:
        browser.open()
        browser.goto(f"http://{node.host}:7949/admin/")
        browser.click(f"text=Sign in with {provider.host}")
        browser.fill("input[name=login]", "alice")
        browser.press("Enter")
        browser.see("main#main")
        assert browser.evaluate("location.pathname").startswith("/admin/dashboard/")
    finally:
        browser.stop()


def test_nobody_gets_in_without_a_role_or_with_the_answer_to_another_browser(pair: tuple[Member, Provider]) -> None:
    node, provider = pair
    carol = Person("carol")
    status, _, page = carol.sign_in(f"http://{node.host}:7949/admin/oidc/sign-in", provider)
    assert status == 403 and "has no role here" in page, page
    assert session_of(node, carol)["signed_in"] is False
    stolen = Person("carol").open(f"{provider.callback}?code=x&state=y")
    assert stolen[0] == 401 and "this browser did not start it" in stolen[2]


def ctl(node: Member, home: Path, *args: str) -> subprocess.CompletedProcess[str]:
    command = [f"{BIN}/aurora-ctl", "--addr", f"{node.host}:7948", "-o", "json", *args]
    return subprocess.run(command, env={"HOME": str(home)}, capture_output=True, text=True, timeout=30)


def test_the_command_line_signs_in_keeps_it_for_its_user_and_forgets_it(
    pair: tuple[Member, Provider], tmp_path: Path
) -> None:
    node, provider = pair
    code, said = login(node, provider, "alice", tmp_path)
    assert code == 0 and "as oidc alice@example.com, role admin" in said, said
    kept = tmp_path / ".config/aurora/logins.json"
    assert stat.S_IMODE(kept.stat().st_mode) == 0o600
    assert json.loads(ctl(node, tmp_path, "whoami").stdout)["role"] == "admin"
    assert ctl(node, tmp_path, "keys", "create", "--name", "hers").returncode == 0
    assert json.loads(node.ctl("audit", "tail").stdout)["entries"][0]["actor"] == "oidc alice@example.com"
    token = json.loads(kept.read_text())[f"{node.host}:7948"]["id_token"]
    assert ctl(node, tmp_path, "logout").returncode == 0
    assert ctl(node, tmp_path, "whoami").returncode == 4
    assert token not in node.log() and "e2e-client-secret" not in node.log()
    head, body, signature = token.split(".")
    forged = f"{head}.{body}.{signature[::-1]}"
    answer = request((node.host, 7949), "GET", "/admin/api/v1/session", headers={"authorization": f"Bearer {forged}"})
    assert answer.status == 401


@pytest.mark.skipif(bool(why_none()), reason=why_none())
def test_a_person_in_two_groups_manages_both_teams(pair: tuple[Member, Provider], tmp_path: Path) -> None:
    node, provider = pair
    assert login(node, provider, "dora", tmp_path)[0] == 0
    for team, code in (("search", 0), ("ads", 0), ("other", 4)):
        done = ctl(node, tmp_path, "keys", "create", "--name", f"of-{team}", "--user-path", f"/{team}")
        assert done.returncode == code, done.stderr
    browser = Browser()
    try:
        browser.open()
        browser.goto(f"http://{node.host}:7949/admin/")
        browser.click(f"text=Sign in with {provider.host}")
        browser.fill("input[name=login]", "dora")
        browser.press("Enter")
        browser.click("nav a[href$='/keys']")
        browser.see("text=of-search")
        browser.select("[aria-label='Team shown']", "/ads")
        browser.see("text=of-ads")
        assert "of-search" not in browser.text()
    finally:
        browser.stop()


def test_new_keys_of_the_provider_are_read_when_a_token_names_one(
    pair: tuple[Member, Provider], tmp_path: Path
) -> None:
    node, provider = pair
    provider.stop()
    provider.start("ES256")
    assert Person("alice").sign_in(f"http://{node.host}:7949/admin/oidc/sign-in", provider)[0] == 200
    assert login(node, provider, "bob", tmp_path)[0] == 0
    assert json.loads(ctl(node, tmp_path, "whoami").stdout)["user_path"] == "/search"


def test_the_test_command_shows_claims_and_role_and_saves_nothing(
    pair: tuple[Member, Provider], tmp_path: Path
) -> None:
    address = ("--addr", f"{pair[0].host}:7948")
    code, report = trial(Visitor("bob"), *address, HOME=str(tmp_path))
    assert (code, report["role"], report["user_path"]) == (0, "team", "/search") and "search" in report["claims"][
        "groups"
    ]
    code, report = trial(Visitor("carol"), *address, HOME=str(tmp_path))
    assert code == 4 and "admin.oidc.roles" in report["error"] and not any(tmp_path.iterdir())


def test_a_block_ends_a_session_for_good_and_rejects_sign_ins_while_it_lasts(pair: tuple[Member, Provider]) -> None:
    node, provider = pair
    start = f"http://{node.host}:7949/admin/oidc/sign-in"
    alice, bob = Person("alice"), Person("bob")
    assert [each.sign_in(start, provider)[0] for each in (alice, bob)] == [200, 200]
    node.ctl("people", "block", "Bob@example.com", "--wait-timeout-ms", "1")
    until(lambda: bob.open(f"http://{node.host}:7949/admin/api/v1/auth-keys")[0] == 401, "his session has ended")
    assert "has blocked this person" in Person("bob").sign_in(start, provider)[2]
    assert session_of(node, alice)["signed_in"]

    node.ctl("people", "unblock", "bob@example.com", "--wait-timeout-ms", "1")
    until(lambda: Person("bob").sign_in(start, provider)[0] == 200, "he signs in again")
    assert not session_of(node, bob)["signed_in"]
