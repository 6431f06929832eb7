"""`aurora run` as a user runs it: the first request, Ctrl-C, a process that dies, a second start, and wrong flags."""

from __future__ import annotations

import contextlib
import json
import os
import pty
import re
import signal
import socket
import subprocess
import tempfile
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from support.node import BIN, Node, free_address, request, until

SERVING = re.compile(r"aurora: serving on (http://\S+/v1)  key: in (\S+)\n")


class Gateway:
    """One `aurora run` whose user has an empty home."""

    def __init__(self, home: str, *flags: str, host: str = "", **variables: str) -> None:
        self.host = host or free_address()
        self.environment = {"PATH": os.environ["PATH"], "HOME": home, **variables}
        self.errors = Path(home, "errors")
        with self.errors.open("ab") as errors:
            self.process = subprocess.Popen(
                [f"{BIN}/aurora", "run", "--listen", f"{self.host}:8080", *flags],
                env=self.environment,
                cwd=home,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=errors,
                text=True,
                process_group=0,
            )

    def serving(self) -> tuple[str, str]:
        """The URL of the first line that it prints, and the key in the file that this line names."""
        assert self.process.stdout is not None
        line = self.process.stdout.readline()
        said = SERVING.fullmatch(line)
        assert said, line + self.errors.read_text()
        return said[1], Path(said[2]).read_text().strip()

    def children(self) -> dict[str, int]:
        """The pids by the word that follows `aurora` on the command line."""
        listed = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
        found = {}
        for pid in listed:
            with contextlib.suppress(OSError):  # it has ended since
                for word in Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:2]:
                    found[word] = int(pid)
        return found

    def ctl(self, *words: str) -> dict[str, object]:
        answer = subprocess.run(
            [f"{BIN}/aurora", "ctl", "-o", "json", *words], env=self.environment, capture_output=True, check=True
        )
        return dict(json.loads(answer.stdout))

    def interrupt(self) -> int:
        """What Ctrl-C does: the signal reaches the whole group of the foreground process."""
        os.killpg(self.process.pid, signal.SIGINT)
        return self.process.wait(30)


@pytest.fixture
def home() -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="aurora-run-") as path:
        yield path


@pytest.fixture
def run(home: str) -> Iterator[Callable[..., Gateway]]:
    started: list[Gateway] = []

    def start(*flags: str, **variables: str) -> Gateway:
        started.append(Gateway(home, *flags, **variables))
        return started[-1]

    yield start
    for gateway in started:
        if gateway.process.poll() is None:
            gateway.process.terminate()
            gateway.process.terminate()
            gateway.process.wait(30)


def curl(url: str, key: str) -> str:
    body = json.dumps({"model": "demo", "messages": [{"role": "user", "content": "hello"}]})
    command = ["curl", "-s", f"{url}/chat/completions", "-H", f"Authorization: Bearer {key}"]
    command += ["-H", "Content-Type: application/json", "-d", body]
    return subprocess.run(command, capture_output=True, text=True, timeout=30, check=False).stdout


def answers(url: str, key: str) -> bool:
    return '"content":"hello"' in curl(url, key)


def test_the_first_curl_is_answered_and_ctrl_c_ends_every_process(run: Callable[..., Gateway]) -> None:
    gateway = run("--demo")
    url, key = gateway.serving()
    assert answers(url, key), curl(url, key)
    assert gateway.ctl("status")["data_plane"] == "up"
    children = gateway.children()
    assert set(children) == {"demo-provider", "controlplane", "dataplane"}
    assert "no provider" not in gateway.errors.read_text()
    assert gateway.interrupt() == 0
    assert not [pid for pid in children.values() if os.path.exists(f"/proc/{pid}")]


def test_a_newcomer_finds_the_dashboard_and_sees_spend(run: Callable[..., Gateway], home: str) -> None:
    gateway = run("--demo")
    url, key = gateway.serving()
    assert gateway.process.stdout is not None
    dashboard = f"http://{gateway.host}:7949/admin/dashboard/"
    token = f"{home}/.local/state/aurora/master.key"
    assert gateway.process.stdout.readline() == f"aurora: dashboard on {dashboard}  token: in {token}\n"
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{gateway.host}:7949/") as page:
        assert page.url == dashboard
    assert answers(url, key)
    until(lambda: re.search(r'"cost_nano_usd": [1-9]', json.dumps(gateway.ctl("usage", "summary"))), "there is spend")


def test_the_demo_has_its_price_as_soon_as_the_gateway_is_ready(run: Callable[..., Gateway], home: str) -> None:
    settings = Path(home, "aurora.yaml")
    settings.write_text("policy: {keys: {app: {}}}")
    gateway = run("--demo", "--config", str(settings))

    def is_ready() -> bool:
        with contextlib.suppress(OSError):
            return bool(request((gateway.host, 8080), "GET", "/readyz").status == 200)
        return False

    until(is_ready, gateway.errors.read_text, 60)
    assert answers(f"http://{gateway.host}:8080/v1", Path(home, ".local/state/aurora/keys/app.key").read_text().strip())
    until(lambda: re.search(r'"cost_nano_usd": [1-9]', json.dumps(gateway.ctl("usage", "summary"))), "there is spend")


def test_default_ports_that_are_in_use_do_not_stop_the_start(run: Callable[..., Gateway]) -> None:
    host = free_address()
    with contextlib.ExitStack() as taken:
        for port in (7948, 7949, 9091, 9092, 9400):
            taken.enter_context(socket.create_server((host, port)))
        gateway = run("--demo", host=host)
        assert answers(*gateway.serving())
        assert gateway.ctl("debug", "exchanges")["exchanges"] is not None, "the control plane finds the data plane"
        assert f"port 9091 is in use, so metrics.dataplane_listen is {host}:" in gateway.errors.read_text()
        chosen = run("--state-dir", "other", AURORA_METRICS_DATAPLANE_LISTEN=f"{host}:9091")
        assert chosen.process.wait(30) == 2, "a port that the user chose is not replaced"


@pytest.mark.parametrize("word", ["dataplane", "controlplane", "demo-provider"])
def test_a_process_that_dies_is_started_again(run: Callable[..., Gateway], word: str) -> None:
    gateway = run("--demo")
    url, key = gateway.serving()
    old = gateway.children()[word]
    os.kill(old, signal.SIGKILL)
    until(lambda: gateway.children().get(word, old) != old, f"another {word}")
    until(lambda: answers(url, key), "the gateway serves again")
    assert f"the {word} was ended by signal 9" in gateway.errors.read_text()
    assert gateway.interrupt() == 0


def test_only_a_terminal_gets_the_secret_of_the_first_key(home: str) -> None:
    screen, terminal = pty.openpty()
    command = [f"{BIN}/aurora", "run", "--demo", "--listen", f"{free_address()}:8080"]
    with open(screen) as shown, subprocess.Popen(command, env={"HOME": home}, stdout=terminal) as process:
        os.close(terminal)
        try:
            line = shown.readline()
        finally:
            process.terminate()
    assert line.split("key: ")[1].strip() == Path(home, ".local/state/aurora/api_key").read_text().strip()


def test_keys_and_state_outlast_a_second_start(run: Callable[..., Gateway], home: str) -> None:
    first = run("--demo")
    _, key = first.serving()
    first.ctl("keys", "create", "--name", "second")
    assert first.interrupt() == 0
    second = run("--demo")
    url, again = second.serving()
    assert again == key and answers(url, key)
    state = Path(home, ".local/state/aurora")
    assert [path for path in state.rglob("*") if path.lstat().st_mode & 0o077] == []
    arguments = [Path(f"/proc/{pid}/cmdline").read_text() for pid in second.children().values()]
    assert not [line for line in arguments if key in line]


def test_the_demo_leaves_no_warning_behind(run: Callable[..., Gateway]) -> None:
    demo = run("--demo")
    demo.serving()
    assert demo.interrupt() == 0

    gateway = run()
    gateway.serving()
    gateway.ctl("pricing", "set", "misspelt", "--input", "1", "--output", "1")
    until(lambda: "Pricing misspelt" in str(gateway.ctl("status")), "a real mistake is reported")
    assert "demo" not in str(gateway.ctl("status"))


def test_a_second_ctrl_c_ends_a_running_stream(run: Callable[..., Gateway]) -> None:
    gateway = run("--demo")
    url, key = gateway.serving()
    body = {"model": "demo-slow", "stream": True, "messages": [{"role": "user", "content": "word " * 2000}]}
    command = ["curl", "-sN", f"{url}/chat/completions", "-H", f"Authorization: Bearer {key}", "-d", json.dumps(body)]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as stream:
        assert stream.stdout is not None and stream.stdout.readline()
        os.killpg(gateway.process.pid, signal.SIGINT)
        until(lambda: "Ctrl-C again" in gateway.errors.read_text(), "it says what it waits for")
        assert gateway.process.poll() is None and stream.stdout.readline()
        assert gateway.interrupt() == 0


def test_a_gateway_without_a_provider_says_how_to_get_one(run: Callable[..., Gateway]) -> None:
    gateway = run()
    gateway.serving()
    until(lambda: "providers set openai --type openai" in gateway.errors.read_text(), "it says what is missing")
    assert gateway.interrupt() == 0


def test_a_provider_of_the_environment_is_served(run: Callable[..., Gateway], shared: Node) -> None:
    gateway = run(OPENAI_API_KEY="sk-of-the-user\n", OPENAI_BASE_URL=f"http://{shared.host}:9400/v1")
    url, key = gateway.serving()
    until(lambda: answers(url, key), lambda: curl(url, key))


def test_a_second_gateway_on_the_same_state_is_refused(run: Callable[..., Gateway]) -> None:
    first = run()
    first.serving()
    second = run()
    assert second.process.wait(30) == 2
    assert f"run.lock is held by process {first.process.pid}" in second.errors.read_text()


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["rnu"], 'no command "rnu"'),
        (["run", "--listen", "here"], '--listen: "here" is not an address'),
        (["run", "--config", "/nowhere.toml"], "/nowhere.toml"),
        (["run", "--state-dir", "/dev/null/x"], "choose another directory"),
        (["run", "--state-dir", "/tmp/" + "x" * 100], "choose a shorter --state-dir"),
        (["run", "--nonsense"], "--nonsense"),
        (["run", "aurora.yaml"], "needs --config before the name of a file"),
        (["run", "AURORA.TOML"], "needs --config before the name of a file"),
    ],
)
def test_a_mistake_ends_the_start_with_one_line(home: str, words: list[str], said: str) -> None:
    ended = subprocess.run([f"{BIN}/aurora", *words], env={"HOME": home}, capture_output=True, text=True, timeout=30)
    assert ended.returncode == 2 and said in ended.stderr, ended.stderr
    assert ended.stdout == ""


@pytest.mark.parametrize("name", ["aurora-ctl", "aurora-dataplane", "aurora-controlplane"])
def test_a_link_to_the_program_is_the_program_of_that_name(home: str, name: str) -> None:
    link = Path(home, name)
    link.symlink_to(f"{BIN}/aurora")
    ended = subprocess.run([link, "--version"], capture_output=True, text=True, timeout=30, check=True)
    assert ended.stdout.startswith(f"{name} ")
