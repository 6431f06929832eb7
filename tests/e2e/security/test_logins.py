"""Wrong admin tokens, tried on a control plane in real processes from addresses of this machine."""

import http.client
import json
import re
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest
from support.member import TOKEN, Member
from support.node import BIN, until

FREE = 10  # wrong tokens that cost an address nothing
OPERATOR = "127.0.0.78"


def ask(node: Member, source: str, token: str) -> http.client.HTTPResponse:
    connection = http.client.HTTPConnection(node.host, 7949, timeout=30, source_address=(source, 0))
    try:
        connection.request("GET", "/admin/api/v1/node/status", headers={"authorization": f"Bearer {token}"})
        answer = connection.getresponse()
        answer.read()
        return answer
    finally:
        connection.close()


def wrong_lines(node: Member, source: str) -> list[dict]:
    lines = [json.loads(line) for line in node.log().splitlines() if "wrong admin token" in line]
    return [line for line in lines if line["peer"] == source]


@pytest.fixture
def node(members: Callable[..., Member]) -> Iterator[Member]:
    solo = members("solo").start()
    until(lambda: solo.rest("node/status"), "the admin API answers", 30)
    yield solo


def test_who_guesses_waits_and_nobody_else_does(node: Member) -> None:
    guessers: list[str] = []

    def guess_until_held() -> http.client.HTTPResponse | None:
        """None: this machine took longer than the wait of one second."""
        guessers.append(f"127.0.0.{100 + len(guessers)}")
        for _ in range(FREE + 1):
            last_guess_at = time.monotonic()
            assert ask(node, guessers[-1], "guess").status == 401
        response = ask(node, guessers[-1], TOKEN)
        return None if response.status == 200 and time.monotonic() - last_guess_at > 1 else response

    held = until(guess_until_held, "the right token follows within the wait", 60)
    guesser = guessers[-1]
    assert held.status == 429 and 1 <= int(held.headers["retry-after"]) <= 2, held.headers
    assert ask(node, OPERATOR, TOKEN).status == 200
    until(lambda: ask(node, guesser, TOKEN).status == 200, "the wait ends, and the right token with it")
    assert ask(node, guesser, "guess").status == 401
    assert node.metric("aurora_admin_wrong_tokens_total") == (FREE + 1) * len(guessers) + 1
    assert node.metric("aurora_admin_held_back_total") >= 1
    until(lambda: len(wrong_lines(node, guesser)) == 3, "lines for the first, the wait and the next round")
    assert [line["count"] for line in wrong_lines(node, guesser)] == [1, FREE + 1, 1]
    assert "guess" not in re.sub(r"guessed|guessing", "", node.log())


def test_the_same_holds_over_grpc(node: Member) -> None:
    def ctl(token: str) -> subprocess.CompletedProcess:
        command = [f"{BIN}/aurora-ctl", "--addr", f"{node.host}:7948", "--token", token, "status"]
        return subprocess.run(command, capture_output=True, text=True, timeout=30)

    def is_held_after_guesses() -> bool:
        """False: this machine took longer than the wait of one second, and the right token has reset the count."""
        for _ in range(FREE + 1):
            last_guess_at = time.monotonic()
            assert "wrong admin token" in ctl("guess").stderr
        is_held = "too many wrong admin tokens" in ctl(TOKEN).stderr
        assert is_held or time.monotonic() - last_guess_at > 1
        return is_held

    until(is_held_after_guesses, "the right token follows within the wait", 60)
    assert node.ctl("status").stdout, "the node's own socket never waits"
    until(lambda: "too many" not in ctl(TOKEN).stderr, "the wait ends")


def test_a_weak_master_key_and_admin_on_the_client_port_are_told(members: Callable[..., Member]) -> None:
    # The control plane only judges server.listen; nothing binds it here.
    open_port = {"AURORA_SERVER_LISTEN": "0.0.0.0:8080", "AURORA_ADMIN_ON_PROXY_PORT": "true"}
    weak = members("weak", AURORA_MASTER_KEY="sk-1234").start()
    until(lambda: weak.ctl("status").stdout, "it has state", 30)
    weak.process.terminate()
    weak.process.wait(60)
    weak.extra.update(open_port)
    weak.start()
    status = until(lambda: weak.ctl("status").stdout, "the status answers", 30)
    warnings = json.loads(status)["warnings"]
    assert any("admin.master_key is easy to guess" in w and "server.listen" in w for w in warnings), warnings
    until(lambda: "admin.master_key is easy to guess" in weak.log(), "the log has it")
    assert "sk-1234" not in weak.log() + status
    plain = members("plain").start()
    status = until(lambda: plain.ctl("status").stdout, "the status answers", 30)
    assert any("/admin is served on server.listen" in w for w in json.loads(status)["warnings"]), status
