"""A company on one hub: its policy, a month of its requests, and a provider that accepts any call."""

from __future__ import annotations

import base64
import contextlib
import itertools
import json
import os
import resource
import sqlite3
import subprocess
import time
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from support import growth_policy, usage_rows
from support.billed_cluster import admin
from support.cluster import Cluster
from support.node import BIN, Node, until
from support.plans import apply, document, key_document, secret_of
from support.upstream import Connection, Upstream

Json = dict[str, Any]

# The usual size.
KEYS, PEOPLE, REQUESTS, BODY_BYTES = 1000, 300, 100_000, 20_000
DOCUMENTS_IN_FILE = 180  # the settings file, or a repository
PEOPLE_PER_TEAM = 30
MODELS = ("demo/demo", "demo-anthropic/demo", "demo-gemini/demo")
LEAKED = "ghp_" + "Zq8rT2vLx9Wm4Kd7Hs3Bn6Yc1Fj5Pa0UeGiO"
WEBHOOK_SECRET = "whsec_" + "a" * 32
VENDORS = {"openai": "/v1", "anthropic": "", "gemini": "", "cohere": "/v2"}


def respond_to_anything(connection: Connection) -> None:
    while head := connection.read_head():
        connection.read_body(head)
        name = f"object{time.monotonic_ns()}"
        usage = {"prompt_tokens": 1, "completion_tokens": 1, "input_tokens": 1, "output_tokens": 1}
        connection.answer(json.dumps({"id": name, "name": f"objects/{name}", "data": [], "usage": usage}))


def person_of(number: int) -> str:
    return f"dev{number}@example.com"


class Company:
    def __init__(self, scale: int, vendor: Upstream) -> None:
        self.scale, self.vendor = scale, vendor
        self.node: Node = Cluster(names=("n1",)).nodes[0]
        self.node.extra_env["AURORA_SERVER_LOOPS"] = "1"
        self.values: dict[str, str] = {}  # These fill the placeholders of the loads.
        self.repository: list[Json] = []

    def key(self, number: int) -> Json:
        person = number % (PEOPLE * self.scale)
        rules = {"denied_models": ["demo/demo-big"]} if number % 10 == 0 else {}
        return key_document(f"key-{number}", f"/team{person // PEOPLE_PER_TEAM}", owner=person_of(person), **rules)

    def write_settings(self, edit: int = 0) -> None:
        """Each `edit` changes one line of the file."""
        url = f"http://{self.vendor.host}:{self.vendor.port}"
        text = "".join(
            f'[providers.{name}]\ntype = "{name}"\nbase_url = "{url}{path}"\n'
            'api_key = "k"\nmodels = ["m", "claude-m"]\n'
            for name, path in VENDORS.items()
        )
        for number in range(DOCUMENTS_IN_FILE * self.scale):
            spec = self.key(number)["spec"] | ({"description": f"edit {edit}"} if number == 0 else {})
            fields = ", ".join(f"{name} = {json.dumps(value)}" for name, value in spec.items())
            text += f'[[policy]]\nkind = "AuthKey"\nname = "key-{number}"\nspec = {{{fields}}}\n'
        self.node.toml = text
        self.node.write_config()

    def start(self) -> None:
        self.write_settings()
        self.node.start()
        self.write_policy()
        self.fill_log()

    def write_policy(self) -> None:
        teams = PEOPLE * self.scale // PEOPLE_PER_TEAM
        retires_at = f"{datetime.now(UTC) + timedelta(20):%Y-%m-%dT00:00:00Z}"
        documents = [
            *(self.key(number) for number in range(DOCUMENTS_IN_FILE * self.scale, KEYS * self.scale)),
            *(document("Team", f"/team{n}", budget_usd=10**6, person_budget_usd=10**5) for n in range(teams)),
            *(document("Budget", f"key:key-{n}@month", limit_usd=10**5) for n in range(1, KEYS * self.scale, 5)),
            *(document("Model", f"demo/m{n}", provider="demo", id=f"m{n}", upstream_id="demo") for n in range(50)),
            key_document("operator", "/platform", provider_admin=True),
            document("Pricing", "/@2020-01-01T00:00:00Z", input_per_mtok=1, output_per_mtok=2, per_request=0.001),
            document("Alias", "chat", strategy="weighted", targets=[{"model": model} for model in MODELS]),
            document("Guardrail", "secrets", type="sensitive_data", user_path="/team0"),
            document("Catalog", "demo", models=[{"id": "demo", "retires_at": retires_at}]),
            document(
                "McpServer",
                "tools",
                url=f"http://{self.node.host}:9400/mcp",
                grants=[{"user_path": "/", "tools": ["*"]}],
            ),
            document(
                "Webhook", "hook", url=f"http://{self.vendor.host}:{self.vendor.port}/hook", secret=WEBHOOK_SECRET
            ),
        ]
        # The files of one owner may have 2000 documents, so the policy is in several repositories.
        for number, part in enumerate(itertools.batched(documents, DOCUMENTS_IN_FILE * self.scale, strict=False)):
            apply(self.node, *part, owner=f"repository-{number}")
        self.repository = documents[: DOCUMENTS_IN_FILE * self.scale]

        apply(self.node, document("Capacity", "demo", models=["demo/*"], requests_per_minute=10**6))
        spec = {"name": "generated", "user_path": "/team1", "owner": person_of(40)}
        self.values["key"] = admin(self.node, "POST", "auth-keys?wait=all", spec)["id"]

    def fill_log(self) -> None:
        """The rows are copies of a hundred real ones, of which two have failed and one has had a secret."""
        node, secret = self.node, secret_of("key-1")
        for number in range(98):
            response = node.chat(secret, "chat", f"Use {LEAKED}." if number == 0 else "hello")
            assert response.status == 200, response.body
        for _ in range(2):
            assert node.chat(secret, "no-such-model").status == 404
        until(lambda: self.stored("traffic.db", "SELECT total(row_count) FROM usage_batch") == 100, "they are logged")

        keys = json.loads(node.ctl("keys", "list").stdout)["auth_keys"]
        keys.sort(key=lambda key: key["id"] != self.values["key"])  # Its requests are equally old at both sizes.
        callers = "".join(f"{key['id']} {key['user_path']}/{key['owner']}\n" for key in keys if key["owner"])
        planes, rows = ("dataplane", "controlplane"), REQUESTS * self.scale
        for plane in planes:
            node.kill(plane)
        command = [f"{BIN}/../bench/fill_log", f"{node.state}/traffic.db", str(rows), "callers"]
        subprocess.run(command, input=callers, text=True, check=True)
        for plane in planes:
            node.spawn(plane)
        node.wait_ready(120)

    def await_indexed(self) -> None:
        node, rows = self.node, REQUESTS * self.scale
        until(lambda: usage_rows.indexed(node.state) >= rows - 1024, "the log is indexed", 900)
        until(lambda: self.stored("usage_sums.db", "SELECT total(requests) FROM block") >= rows, "it is counted", 900)
        self.settle(120)

        now = datetime.now(UTC)
        text = "Some words of a prompt. " * (BODY_BYTES * self.scale // 24)
        old = admin(node, "GET", f"usage/log?until={now - timedelta(20):%Y-%m-%d}&page_size=1")["entries"][0]
        self.values |= {
            "person": person_of(7),
            "request": old["request_id"],
            "session": old["session"],
            "month": f"since={now - timedelta(30):%Y-%m-%d}",
            "period": "this-month" if now.day > 15 else "last-month",
            "host": node.host,
            "text": text,
            "encoded": base64.b64encode(
                json.dumps({"messages": [{"role": "user", "content": text}]}).encode()
            ).decode(),
        }

    def stored(self, file: str, sql: str) -> int:
        with contextlib.closing(sqlite3.connect(f"{self.node.state}/{file}")) as db:
            return int(db.execute(sql).fetchone()[0])

    def run(self, program: str, *words: str, text: str = "", codes: tuple[int, ...] = (0,)) -> str:
        """Returns all that the program has printed."""
        variables = {"AURORA_STORAGE_RUNTIME_DIR": self.node.runtime, "HOME": self.node.dir, "PATH": os.environ["PATH"]}
        address = ["--addr", f"unix://{self.node.socket}"] if program == "aurora-ctl" else []
        command = [str(Path(BIN, program).absolute()), *address, *words]
        done = subprocess.run(command, input=text, env=variables, capture_output=True, text=True, timeout=600)
        assert done.returncode in codes, f"exit code {done.returncode}: {done.stderr[-500:]}{done.stdout[-500:]}"
        return done.stdout + done.stderr

    def cpu_ms(self) -> float:
        """That of both planes, and of the commands that have ended."""
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return sum(growth_policy.cpu_ms(self.node).values()) + 1000 * (commands.ru_utime + commands.ru_stime)

    def settle(self, seconds: float) -> None:
        """Waits until the work that earlier calls have left behind is done, or the time is over."""
        deadline = time.monotonic() + seconds
        window = max(seconds / 200, 0.01)
        while time.monotonic() < deadline:
            before = self.cpu_ms()
            time.sleep(window)
            if self.cpu_ms() - before < 1000 * window / 10:
                return


@contextlib.contextmanager
def companies() -> Iterator[tuple[Company, Company]]:
    """One of the usual size, and one of ten times that."""
    vendor = Upstream(respond_to_anything)
    both = Company(1, vendor), Company(10, vendor)
    try:
        for company in both:
            company.start()
        for company in both:
            company.await_indexed()
        yield both
    finally:
        for company in both:
            company.node.stop()
        vendor.stop()
