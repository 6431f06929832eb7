"""Reads the table of faults, and what the CLI and the pages show of them."""

from __future__ import annotations

import json
import re
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import grpc

from support.browser import Browser
from support.node import BIN

ROOT = Path(__file__).resolve().parents[3]
ROW = re.compile(r'Info\{Code::k\w+,\s+"(\w+)",\s+k(\w+),\s+k(\w+),\s+"([^"]+)",((?:\s+"[^"]+")+)\}')
READ_PAGE = """[document.querySelector('[data-verdict] .badge')?.textContent,
  [...document.querySelectorAll('[data-fault]')].map((row) => [
    row.dataset.fault, row.querySelector('.badge').textContent,
    [...row.querySelectorAll('.fault-reason')].map((e) => e.textContent),
    row.querySelector('.fault-advice').textContent])]"""

Status = dict[str, Any]
Shown = tuple[str, list[tuple[str, str, str, str]]]  # the verdict's title; the code, title, reason and advice of faults


def read_table(text: str) -> dict[str, dict[str, str]]:
    return {
        code: {
            "code": code,
            "severity": severity.lower(),
            "listed": listed.lower(),
            "title": title,
            "advice": "".join(re.findall('"([^"]+)"', advice)),
        }
        for code, severity, listed, title, advice in ROW.findall(text)
    }


SOURCE = (ROOT / "controlplane/faults/faults.cc").read_text()
STATUS_FAULTS, TRAFFIC_FAULTS = map(read_table, SOURCE.split("// Of the traffic."))


def shown_by_cli(status: Status) -> Shown:
    faults = [(one["code"], one["title"], one["reason"].replace("`", ""), one["advice"]) for one in status["faults"]]
    return status["verdict"]["title"], faults


def shown_by_page(browser: Browser) -> Shown:
    """Leaves out what only the Overview has: the faults of the traffic, and its words for a healthy cluster."""
    verdict, rows = browser.evaluate(READ_PAGE)
    faults = [(code, title, reason, advice) for code, title, reasons, advice in rows for reason in reasons]
    verdict = "Healthy" if verdict in ("All clear", "Needs attention") else verdict
    return verdict, [fault for fault in faults if fault[0] in STATUS_FAULTS]


def run_status(address: str, output: str) -> subprocess.CompletedProcess[str]:
    command = [f"{BIN}/aurora-ctl", "--addr", address, "-o", output, "status"]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


def text_format(message: Status) -> str:
    def field(name: str, value: object) -> str:
        if isinstance(value, list):
            return " ".join(field(name, each) for each in value)
        return f"{name} {{{text_format(value)}}}" if isinstance(value, dict) else f"{name}: {json.dumps(value)}"

    return " ".join(field(name, value) for name, value in message.items())


class GivenStatus:
    """An admin API on a socket of the test, whose only call returns the status that was last given to it."""

    def __init__(self, socket: Path) -> None:
        self.address, self.encoded = f"unix://{socket}", b""

    def give(self, status: Status) -> None:
        command = ["protoc", f"-I{ROOT}/proto", "--encode=aurora.v1.GetNodeStatusResponse", "aurora/v1/admin.proto"]
        self.encoded = subprocess.run(
            command, input=text_format(status).encode(), capture_output=True, check=True
        ).stdout


@contextmanager
def given_status(folder: Path) -> Iterator[GivenStatus]:
    given = GivenStatus(folder / "admin.sock")
    calls = {"GetNodeStatus": grpc.unary_unary_rpc_method_handler(lambda _request, _context: given.encoded)}
    with ThreadPoolExecutor(1) as pool:
        server = grpc.server(pool, [grpc.method_handlers_generic_handler("aurora.v1.AdminService", calls)])
        server.add_insecure_port(given.address)
        server.start()
        try:
            yield given
        finally:
            server.stop(None).wait()
