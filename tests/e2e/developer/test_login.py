"""login, token and logout of both clients, against an OAuth server that fails as each test says."""

import base64
import contextlib
import hashlib
import json
import os
import shutil
import signal
import subprocess
import threading
from pathlib import Path
from urllib.parse import parse_qsl, urlencode, urlsplit

import pytest
from support.node import BIN, request, until
from support.upstream import Certificates, ConnectProxy, Mock

from developer.machine import BOTH, PROGRAMS, Machine, finish, shown

with_windows = pytest.mark.parametrize("machine", (*BOTH, "win32"), indirect=True)


class Gateway(Mock):
    def __init__(self, url=None, **more):
        super().__init__(keep_alive=False, **more)
        self.url = url or self.url
        paths = {
            "authorization": "authorize",
            "revocation": "revoke",
            "token": "token",
            "device_authorization": "device",
        }
        self.metadata = {"issuer": self.url} | {f"{name}_endpoint": f"{self.url}/{paths[name]}" for name in paths}
        self.forms, self.faults, self.open = [], [], threading.Event()
        self.open.set()

    def handle(self, connection, call):
        path, form = call.target, dict(parse_qsl(call.body.decode()))
        if path == "/.well-known/oauth-authorization-server":
            return connection.answer(json.dumps(self.metadata))
        assert form.pop("client_id") == "aurora-cli"
        if path == "/device":
            offer = {"device_code": "d", "user_code": "BCDF-GHJK", "verification_uri": f"{self.url}/page"}
            return connection.answer(json.dumps(offer | {"interval": 1, "expires_in": 60}))
        self.forms.append(form)
        self.open.wait()
        if self.faults:
            return self.faults.pop(0)(connection)
        n = int(form.get("refresh_token", "aurora_r0").removeprefix("aurora_r")) + 1
        tokens = {"access_token": f"aurora_a{n}", "refresh_token": f"aurora_r{n}", "expires_in": 3600}
        return connection.answer(json.dumps(tokens | {"email": "alice\x1b@example.com"}))

    def refreshes(self):
        return [form["refresh_token"] for form in self.forms if "refresh_token" in form]


def error(status, name):
    return lambda connection: connection.answer(json.dumps({"error": name}), status)


@pytest.fixture
def gateway():
    server = Gateway()
    yield server
    server.open.set()
    if not server.over:
        server.stop()


@pytest.fixture(params=BOTH)
def machine(request, tmp_path):
    return Machine(request.param, tmp_path)


def come_back(page, issuer, **changes):
    """What the browser does at the end. Returns the authorization request."""
    sent = dict(parse_qsl(urlsplit(page).query))
    back = urlsplit(sent["redirect_uri"])
    query = urlencode({"code": "c", "state": sent["state"], "iss": issuer} | changes)
    request((back.hostname, back.port), "GET", f"{back.path}?{query}")
    return sent


def sign_in(machine, gateway, *flags):
    process = machine.start("login", gateway.url, "--browser", *flags)
    come_back(shown(process), gateway.url)
    finish(process)


@pytest.mark.parametrize("machine", PROGRAMS, indirect=True)
def test_login_proves_pkce_ignores_a_foreign_state_and_saves_a_private_file(machine, gateway):
    process = machine.start("login", f"{gateway.url}/v1/", BROWSER="true")
    page = shown(process)
    come_back(page, gateway.url, state="forged", code="of-another")
    sent = come_back(page, gateway.url)
    assert shown(process, r"Signed in at \S+ as (.*)") == "alice@example.com."
    assert finish(process) == ""
    (form,) = gateway.forms
    digest = base64.urlsafe_b64encode(hashlib.sha256(form["code_verifier"].encode()).digest()).decode().rstrip("=")
    assert (form["code"], digest, form["redirect_uri"]) == ("c", sent["code_challenge"], sent["redirect_uri"])
    assert machine.session_file().stat().st_mode & 0o777 == 0o600
    assert machine.token() == "aurora_a1" and gateway.refreshes() == []


@pytest.mark.parametrize(
    ("changes", "message"),
    [({"iss": "http://127.0.0.1:1"}, "another issuer"), ({"code": "", "error": "access_denied"}, "access_denied")],
)
def test_a_denied_or_foreign_response_signs_no_one_in(machine, gateway, changes, message):
    process = machine.start("login", gateway.url, "--browser")
    come_back(shown(process), gateway.url, **changes)
    assert message in finish(process, 1) and gateway.forms == []
    assert "login URL" in machine.run("token", code=3)


def test_over_ssh_login_uses_the_device_flow_and_outlasts_an_error(machine, gateway):
    gateway.faults = [error(400, "authorization_pending"), error(503, "temporarily_unavailable")]
    process = machine.start("login", gateway.url, "--setup", "claude,codex", SSH_CONNECTION="x", DISPLAY=":0")
    assert (shown(process), shown(process, "code (.*)")) == (f"{gateway.url}/page", "BCDF-GHJK")
    out = finish(process)
    assert "+ apiKeyHelper" in out and "+ model_provider" in out
    assert json.loads(machine.token("--headers")) == {"Authorization": "Bearer aurora_a1"}


def test_without_the_device_flow_login_explains_port_forwarding(machine, gateway):
    del gateway.metadata["device_authorization_endpoint"]
    assert "device flow off" in machine.run("login", gateway.url, "--device", code=1)
    process = machine.start("login", gateway.url, SSH_CONNECTION="x")
    page, port = shown(process), shown(process, r"ssh -L (\d+)")
    assert f":{port}/" in come_back(page, gateway.url)["redirect_uri"]
    finish(process)


def test_metadata_cannot_send_tokens_elsewhere(machine, gateway):
    gateway.metadata["token_endpoint"] = f"{gateway.url}x/token"
    assert "must be below" in machine.run("login", gateway.url, code=1)
    gateway.metadata["issuer"] += "/other"
    assert f"public URL is {gateway.url}/other" in machine.run("login", gateway.url, code=1)
    gateway.metadata = []
    assert "server.sign_in" in machine.run("login", gateway.url, code=1)


def test_a_company_proxy_and_authority_are_used(machine):
    certificates = Certificates()
    gateway = Gateway("https://ai.test", context=certificates.server_context("ai.test", "DNS:ai.test"))
    proxy = ConnectProxy(gateway.port)
    machine.env["HTTPS_PROXY"] = f"http://127.0.0.1:{proxy.port}"
    try:
        assert "certificate" in machine.run("login", "AI.test:443", code=1)
        sign_in(machine, gateway, "--ca-file", certificates.ca)
        machine.age(expired=True)
        assert machine.token("ai.test") == "aurora_a2"
    finally:
        gateway.stop()
        proxy.stop()
        shutil.rmtree(certificates.directory)


def test_an_untrusted_certificate_names_the_flag(machine):
    certificates = Certificates()
    gateway = Gateway(context=certificates.server_context("gateway", "IP:127.0.0.1"))
    try:
        url = f"https://127.0.0.1:{gateway.port}"
        assert "--ca-file" in machine.run("login", url, code=1)
        wrong_name = machine.run("login", f"https://localhost:{gateway.port}", "--ca-file", certificates.ca, code=1)
        assert "mismatch" in wrong_name and "--ca-file" not in wrong_name
        command = [f"{BIN}/aurora-ctl", "sign-in", "test", url]
        assert b"--issuer-ca" in subprocess.run(command, env=machine.env, capture_output=True, check=False).stderr
    finally:
        gateway.stop()
        shutil.rmtree(certificates.directory)


@pytest.mark.parametrize("kinds", [BOTH, ("win32", "win32")])
def test_ten_callers_cause_one_refresh(kinds, tmp_path, gateway):
    machines = [Machine(kind, tmp_path) for kind in kinds]
    sign_in(machines[0], gateway)
    machines[0].age(expired=True)
    gateway.open.clear()
    callers = [machine.start("token") for machine in machines * 5]
    lock = f"{machines[0].session_file()}.lock"
    until(lambda: all(waits_at(lock, caller) for caller in callers), "ten processes at the lock", 60)
    gateway.open.set()
    assert [finish(caller) for caller in callers] == ["aurora_a2\n"] * 10
    assert gateway.refreshes() == ["aurora_r1"]


def waits_at(lock, caller):
    """Whether the caller's child has opened this file."""
    children = Path(f"/proc/{caller.pid}/task/{caller.pid}/children").read_text().split()
    with contextlib.suppress(OSError):
        return any(os.readlink(fd) == lock for child in children for fd in Path(f"/proc/{child}/fd").iterdir())


@with_windows
def test_the_result_is_saved_after_the_caller_was_killed(machine, gateway):
    sign_in(machine, gateway)
    machine.age(expired=True)
    gateway.open.clear()
    caller = machine.start("token")
    until(gateway.refreshes, "the refresh", 30)
    os.killpg(caller.pid, signal.SIGKILL)
    finish(caller, -signal.SIGKILL)
    gateway.open.set()
    until(lambda: machine.session()["refresh_token"] == "aurora_r2", "the new refresh token")


def test_a_lost_response_is_retried_with_the_same_refresh_token(machine, gateway):
    sign_in(machine, gateway)
    machine.age(expired=True)
    cut_off = 'HTTP/1.1 200 OK\r\ncontent-length: 99\r\n\r\n{"access'
    gateway.faults = [
        lambda connection: connection.reset(),
        lambda connection: connection.send(cut_off),
        error(429, "x"),
    ]
    assert machine.token() == "aurora_a2" and gateway.refreshes() == ["aurora_r1"] * 4


def test_a_valid_token_is_printed_while_the_gateway_hangs_or_is_down(machine, gateway):
    sign_in(machine, gateway)
    machine.age()
    gateway.open.clear()
    assert machine.token() == "aurora_a1"
    gateway.open.set()
    until(lambda: machine.session()["access_token"] == "aurora_a2", "the late response")
    gateway.stop()
    machine.age()
    assert machine.token() == "aurora_a2"
    until(lambda: machine.session()["failed_at"], "the end of the retries")
    machine.age(expired=True)
    assert "cannot reach" in machine.run("token", code=1)
    assert machine.session()["refresh_token"] == "aurora_r2"
    assert "has not revoked" in machine.run("logout", code=1)
    machine.run("token", code=3)


@pytest.mark.parametrize("status", (400, 401))
def test_an_ended_session_asks_for_a_new_login(machine, gateway, status):
    sign_in(machine, gateway)
    machine.age(expired=True)
    gateway.faults = [error(status, "invalid_grant")]
    assert f"login {gateway.url}" in machine.run("token", code=3)
    assert gateway.refreshes() == ["aurora_r1"]


@with_windows
def test_logout_revokes_and_deletes_the_tokens(machine, gateway):
    sign_in(machine, gateway)
    machine.run("logout")
    assert gateway.forms[-1] == {"token": "aurora_r1"}
    assert not [path for path in machine.home.rglob("*") if path.is_file() and "aurora_" in path.read_text()]


def test_a_second_login_revokes_the_session_that_it_replaces(machine, gateway):
    sign_in(machine, gateway)
    sign_in(machine, gateway)
    assert gateway.forms[-1] == {"token": "aurora_r1"}


def test_a_damaged_file_asks_for_a_new_login(machine, gateway):
    sign_in(machine, gateway)
    machine.session_file().write_text('{"access_token": ' + "[" * 100_000)
    machine.run("token", code=3)


def test_bad_arguments_are_named(machine):
    for words, message in {
        ("token", "http://ai.test"): "must use https",
        ("token", "https://ai.test/$(x)"): "is not an address",
        ("token", "--undo"): "--undo not recognized",
        ("setup", "vim"): '"vim" is not one of claude, codex',
        ("setup", "codex", "--model"): "--model requires",
    }.items():
        assert message in machine.run(*words, code=2)
