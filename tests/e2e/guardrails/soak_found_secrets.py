"""Real Claude Code reads one token 30 times, which gives one entry and one webhook event."""

import os
import subprocess
import sys
from contextlib import ExitStack

from clients.soak_agents import TARGETS, claude_code
from observability.test_webhooks import SECRET, Receiver
from security.test_leaks_and_departures import github_token, secret_events
from support.node import Node, until
from support.plans import apply, document
from support.polyglot import Polyglot
from support.released import admin
from support.suites import install_npm

from guardrails.soak_restored_secrets import QuotingModel

READS = 30


def test_claude_code_reads_one_token_thirty_times(request, tmp_path):
    if "AURORA_E2E_ISOLATED" not in os.environ:
        install_npm("agents")
        again = [sys.executable, "-m", "pytest", "-qs", "-p", "no:cacheprovider", f"{__file__}::{request.node.name}"]
        subprocess.run(["unshare", "-Urn", *again], env={**os.environ, "AURORA_E2E_ISOLATED": "1"}, check=True)
        return

    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    (project := tmp_path / "project").mkdir()
    (project / ".env").write_text(f"GITHUB_TOKEN={github_token(1)}\n")
    with ExitStack() as stack:
        stack.callback((model := QuotingModel()).stop)
        stack.callback((receiver := Receiver()).server.shutdown)
        stack.callback((node := Node(Polyglot.toml(f"{model.host}:{model.port}", first_byte="60s"))).stop)
        apply(
            node.start(),
            document("Guardrail", "secrets", type="sensitive_data"),
            document("Webhook", "ops", url=receiver.url, secret=SECRET, events=["secret_found"]),
        )
        key = node.create_key("laptop", "--team", "eng", "--owner", "ann@example.com")[1]

        command, variables = claude_code(tmp_path, node.url, key, TARGETS["messages"])
        model.steps = [("Bash", {"command": f"cat .env  # {i}"}) for i in range(READS)] + ["All is done."]
        env = {"PATH": os.environ["PATH"], "HOME": tmp_path, "SHELL": "/bin/bash", **variables}
        subprocess.run(command, env=env, cwd=project, input=b"", timeout=400, check=True)
        assert not model.steps and model.requests[-1].count("GITHUB_TOKEN=") >= READS

        def complete():
            secrets = admin(node, "GET", "usage/secrets")["secrets"]
            return secrets and secrets[0]["requests"] >= READS and secrets

        secrets = until(complete, "all turns are logged")
        until(lambda: receiver.of("secret_found"), "the event is delivered")
        receiver.drain()
        counts = (len(secrets), len(secret_events(node)), len(receiver.of("secret_found")))
        print(f"{secrets[0]['requests']} requests held it; entries, events and deliveries: {counts}")
        assert counts == (1, 1, 1) and not secrets[0]["reached_provider"]
