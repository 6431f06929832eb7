"""The manual's `bash` examples that need a package, SSH, a local model or a coding agent.

Each test has a network namespace with loopback alone, so the examples keep their addresses and ports.
"""

import contextlib
import glob
import json
import os
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from clients.soak_agents import AGENTS, installed  # noqa: F401
from clients.soak_llama import BUILD, llama_server, model_file
from support.manual import ROOT, blocks
from support.netns import Namespace
from support.node import BIN, until

E2E = Path(__file__).parents[1]


class Terminal:
    def __init__(self, home):
        self.home, self.running, self.space = home, [], Namespace(user=os.geteuid() != 0)
        self.environment = {"HOME": str(home), "PATH": f"{os.path.abspath(BIN)}:{os.environ['PATH']}"}
        self.space.run("ip", "link", "set", "lo", "up")

    def add_to_path(self, program):
        self.environment["PATH"] = f"{Path(program).parent}:{self.environment['PATH']}"

    def popen(self, script, output):
        command = [*self.space.enter, "bash", "-euo", "pipefail", "-c", script]
        streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": subprocess.STDOUT}
        self.running.append(subprocess.Popen(command, cwd=self.home, env=self.environment, process_group=0, **streams))
        return self.running[-1]

    def run(self, script):
        process = self.popen(script, subprocess.PIPE)
        output = process.communicate(timeout=180)[0].decode()
        assert process.returncode == 0, script + output
        return output

    def start(self, script, ready):
        """Starts a script that stays in the foreground, and waits until the command `ready` succeeds."""
        log = self.home / f"{len(self.running)}.log"
        with log.open("wb") as output:
            process = self.popen(script, output)

        def is_ready():
            assert process.poll() is None, log.read_text()
            return self.popen(ready, subprocess.DEVNULL).wait(30) == 0

        until(is_ready, lambda: f"{ready}: {log.read_text()}", 120)

    def start_aurora(self, script, host="127.0.0.1"):
        key_file = ".local/state/aurora/api_key"
        self.start(script, f'curl -sf http://{host}:8080/v1/models -H "Authorization: Bearer $(cat {key_file})"')
        self.environment["KEY"] = (self.home / key_file).read_text().strip()

    def close(self):
        for process in self.running:
            if process.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        self.space.end()


@pytest.fixture
def terminal(tmp_path_factory):
    with contextlib.closing(Terminal(tmp_path_factory.mktemp("t"))) as made:  # the path of a socket must be short
        yield made


def ollama():
    program = f"{BUILD}/ollama/bin/ollama"
    if not os.path.exists(program):
        install = ["micromamba", "create", "-q", "-y", "-p", f"{BUILD}/ollama", "-c", "conda-forge", "ollama=*=cpu*"]
        subprocess.run(install, check=True)
    return program


def test_readme_installs_the_wheel_and_sends_a_request(terminal):
    # The packages hold the program under test. tests/deploy/install covers the static build.
    release = terminal.home / "tools/release"
    release.parent.mkdir()
    release.write_text(f'#!/bin/sh\nexec {ROOT}/tools/release "$1" --program {BIN}/aurora --out "build/packages/$1"\n')
    release.chmod(0o755)
    subprocess.run([sys.executable, "-m", "venv", terminal.home / "venv"], check=True)
    terminal.environment["PATH"] = f"{terminal.home}/venv/bin:{os.environ['PATH']}"
    terminal.environment["XDG_CACHE_HOME"] = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    terminal.start_aurora(blocks(ROOT / "README.md", "bash")[1])
    (request,) = blocks(ROOT / "README.md", "sh")
    assert json.loads(terminal.run(request))["choices"][0]["message"]["content"] == "hello"


def test_the_packages_readme_starts_a_gateway(terminal):
    (example,) = blocks(ROOT / "deploy/packages/README.md", "bash")
    terminal.start_aurora(example)
    assert "demo" in terminal.run("aurora ctl providers list")


def test_ssh_forwards_the_admin_ports(terminal):
    node = "127.0.0.2"  # its loopback is not that of the reader's machine
    (example,) = blocks(ROOT / "docs/reference/admin-access.md", "bash")
    venv = subprocess.run([E2E / "venv", "ssh"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()
    terminal.start_aurora(f"aurora run --demo --listen {node}:8080", node)
    terminal.start(f"{venv}/bin/python {E2E}/support/ssh_server.py", ": </dev/tcp/127.0.0.1/22")
    options = "-N -F /dev/null -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null 127.0.0.1"
    terminal.start(example.replace("127.0.0.1", node).replace("NODE", options), "curl -sf http://127.0.0.1:7949/")
    listed = "aurora-ctl --addr 127.0.0.1:7948 --token-file .local/state/aurora/master.key providers list"
    assert "demo" in terminal.run(listed)


def test_the_llama_cpp_examples_run(terminal):
    page = ROOT / "docs/guides/local-models.md"
    server, client = blocks(page, "bash")[:2]
    (terminal.home / "smol.gguf").symlink_to(model_file())
    (terminal.home / "aurora.yaml").write_text(blocks(page, "yaml")[0])
    terminal.add_to_path(llama_server())
    terminal.start(server, "curl -sf http://127.0.0.1:8081/health")
    gateway, request = client.split("\n", 1)
    terminal.start_aurora(gateway)
    assert json.loads(terminal.run(request))["content"][0]["text"]


def test_the_ollama_example_runs(terminal):
    example = blocks(ROOT / "docs/guides/local-models.md", "bash")[2]
    (name,) = re.findall(r"ollama pull (\S+)", example)
    (terminal.home / "Modelfile").write_text(f"FROM {model_file()}\n")
    terminal.add_to_path(ollama())
    terminal.start("ollama serve", "ollama list")
    terminal.start_aurora(example.replace("ollama pull", "ollama create"))  # there is no registry to pull from
    curl = 'curl -s -H "Authorization: Bearer $KEY" http://127.0.0.1:8080/v1'
    until(lambda: f"{name}:latest" in terminal.run(f"{curl}/models"), "the model is discovered", 60)
    body = {"model": f"ollama/{name}:latest", "max_tokens": 5, "messages": [{"role": "user", "content": "Hello"}]}
    response = json.loads(terminal.run(f"{curl}/chat/completions --json {shlex.quote(json.dumps(body))}"))
    assert response["usage"]["completion_tokens"] > 0, response


def test_the_coding_agent_example_runs(terminal):
    """The demo provider stands in for Ollama, because an agent's prompt does not fit the small model."""
    example = blocks(ROOT / "docs/guides/local-models.md", "bash")[3]
    terminal.add_to_path(*glob.glob(f"{AGENTS}/node_modules/@anthropic-ai/claude-code-linux-*[46]/claude"))
    terminal.start("demo-provider --listen 127.0.0.1:11434", ": </dev/tcp/127.0.0.1/11434")
    terminal.start_aurora("OLLAMA_BASE_URL=http://127.0.0.1:11434/v1 aurora run")
    terminal.run(f"{example.strip()} --print hello")
    rows = until(lambda: json.loads(terminal.run("aurora ctl -o json requests list"))["entries"], "a usage row")
    assert 200 in {row["status"] for row in rows}, rows
