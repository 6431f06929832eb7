"""Each state of a provider names its real cause, and reports count the requests that Aurora has rescued."""

import json
import re
import shlex
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from support import usage_rows
from support.node import BIN, Node, until
from support.upstream import Connection, Scripted

# By the provider's key: its status and error code, and what Aurora must report.
FAULTS = {
    "revoked": (401, "invalid_api_key", "credential_rejected", "Key main was rejected (HTTP 401)"),
    "unpaid": (402, "payment_required", "no_credit", "Key main has no credit"),
    "exhausted": (429, "insufficient_quota", "no_credit", "Key main has no credit"),
    "limited": (429, "rate_limit_exceeded", "rate_limited", "rate limit"),
    "broken": (500, "server_error", "server_error", "with m: the provider reported a server error (HTTP 500)"),
}


@pytest.fixture(scope="module")
def url() -> Iterator[str]:
    once = {"flaky": FAULTS["broken"]}

    def respond(connection: Connection, head: str, _: bytes) -> bool:
        secret = re.findall(r"Bearer sk-(\w+)", head)[0]
        if fault := FAULTS.get(secret) or once.pop(secret, None):
            connection.answer(json.dumps({"error": {"code": fault[1], "message": "no"}}), fault[0])
        else:
            connection.answer('{"choices": [], "usage": {"prompt_tokens": 1000000, "completion_tokens": 0}}')
        return True

    upstream = Scripted({"m": respond})
    yield f"http://127.0.0.1:{upstream.port}/v1"
    upstream.stop()


def store(node: Node, name: str, url: str, secret: str) -> None:
    """Stores a provider, and an alias of the same name with a fallback."""
    body = {
        "type": "openai",
        "base_url": url,
        "models": ["m"],
        "credentials": [{"id": "main", "api_key": f"sk-{secret}"}],
    }
    headers = {"authorization": f"Bearer {node.token}"}
    assert node.request(node.rest, "PUT", f"/admin/api/v1/providers/{name}?wait=all", body, headers).status < 300
    node.ctl("aliases", "set", name, "--models", f"{name}/m,demo/demo", "--wait", "all")


def printed(node: Node, *words: str) -> str:
    command = [f"{BIN}/aurora-ctl", "--addr", f"unix://{node.socket}", *words]
    return subprocess.check_output(command, stderr=subprocess.STDOUT, text=True, timeout=30)


def rescued(node: Node, requests: int, *filters: str) -> list[int]:
    """Returns the counts for retries, fallbacks and other nodes."""

    def total() -> Any:
        return json.loads(node.ctl("usage", "summary", *filters).stdout)["total"]

    until(lambda: total()["requests"] == requests, total)
    return [total()[f"rescued_by_{how}"] for how in ("retry", "fallback", "node")]


@pytest.mark.parametrize("name", FAULTS)
def test_a_fallback_rescues_every_request_and_the_status_names_the_cause(
    shared: Node, key: str, url: str, name: str
) -> None:
    store(shared, name, url, name)
    assert [shared.chat(key, name).status for _ in range(24)] == [200] * 24

    assert rescued(shared, 24, "--alias", name) == [0, 24, 0]
    assert shared.provider(name)["cause"] == FAULTS[name][2]
    assert re.search(f"^{name}: .*{re.escape(FAULTS[name][3])}", printed(shared, "providers", "status"), re.MULTILINE)


def test_a_replaced_key_is_no_longer_reported_as_rejected(shared: Node, key: str, url: str) -> None:
    store(shared, "rotated", url, "revoked")
    assert shared.chat(key, "rotated/m").status == 401
    assert shared.provider("rotated")["problems"] == ["Key main was rejected (HTTP 401)."]

    store(shared, "rotated", url, "good")
    assert shared.provider("rotated")["cause"] == ""


def test_a_closed_port_is_named_and_a_failed_request_is_not_rescued(shared: Node, key: str) -> None:
    store(shared, "closed", f"http://{shared.host}:1/v1", "good")
    assert shared.chat(key, "closed/m").status == 502

    assert rescued(shared, 1, "--provider", "closed") == [0, 0, 0]
    assert shared.provider("closed")["cause"] == "connect_error"
    assert "refused" in " ".join(shared.provider("closed")["problems"])


def test_a_retry_counts_once_and_only_tables_show_dollar_signs(shared: Node, url: str) -> None:
    key = shared.create_key("tagged", "--tags", "nightly")[1]
    store(shared, "flaky", url, "flaky")
    shared.ctl("pricing", "set", "flaky/m", "--input", "500.5", "--output", "1", "--wait", "all")
    assert [shared.chat(key, "flaky/m").status for _ in range(3)] == [200] * 3

    assert rescued(shared, 3, "--tag", "nightly", "--provider", "flaky") == [1, 0, 0]
    assert " $1,501.50 " in printed(shared, "usage", "summary", "--provider", "flaky")
    assert ",1501.5," in printed(shared, "usage", "summary", "--provider", "flaky", "-o", "csv")


def test_a_table_has_its_days_in_order_and_a_csv_file_the_busiest_first(shared: Node) -> None:
    noon_s = int(time.time()) // 86_400 * 86_400 + 43_200
    ends = [(noon_s - days * 86_400 + i) * 10**6 for days, count in ((4, 2), (3, 1), (2, 3)) for i in range(count)]
    rows = [usage_rows.Row(end, "k", "/past", "demo", "demo", 200, "success", 0, 1, 1, 1) for end in ends]
    usage_rows.write(f"{shared.state}/traffic.db", "local", rows)

    def requests(output: str) -> list[str]:
        flags = f"--group-by day --since 7d --user-path /past -o {output}"
        return re.findall(r"^20[^ ,]+[ ,]+(\d+)", printed(shared, "usage", "summary", *flags.split()), re.MULTILINE)

    until(lambda: requests("table") == ["2", "1", "3"], lambda: requests("table"), 30)
    assert requests("csv") == ["3", "2", "1"]


def test_the_status_counts_the_models_that_providers_list(shared: Node) -> None:
    def agrees() -> bool:
        served = json.loads(shared.ctl("models", "list", "--show", "served").stdout)["models"]
        return bool(served) and f" {len(served)} served\n" in printed(shared, "status")

    until(agrees, lambda: printed(shared, "status"))
    assert json.loads(shared.ctl("status").stdout)["models"] == 0


def test_every_command_has_a_section_and_every_example_parses(shared: Node, tmp_path: Path) -> None:
    top = printed(shared, "--help")
    assert "\nOther:" not in top
    helps = [printed(shared, name, "--help") for name in re.findall(r"^  ([a-z][a-z-]+)(?:,|  )", top, re.MULTILINE)]
    examples = set(re.findall(r"^  aurora-ctl ([^<>\n]+)", top + "".join(helps), re.MULTILINE))
    assert len(examples) > 30

    # The program checks this variable only after the command line, so no example has an effect.
    environment = {"HOME": str(tmp_path), "AURORA_CTL_ADDR": "unix://relative"}
    for example in examples:
        command = [f"{BIN}/aurora-ctl", *shlex.split(example)]
        done = subprocess.run(command, env=environment, cwd=tmp_path, capture_output=True, text=True, timeout=30)
        assert done.returncode == 0 or re.search("unix://|No such file", done.stderr), (example, done.stderr)
