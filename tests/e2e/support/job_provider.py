"""The batches and background responses of OpenAI, Azure and Anthropic, beside Google's jobs, and nodes that use them.

Each API key is an account that knows only its own jobs. A test decides what becomes of a job.
"""

from __future__ import annotations

import json
import re
import secrets
import sys
import threading
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path
from typing import Any

from support.billed_cluster import admin, usage_rows
from support.billing_provider import PRICE
from support.clock import shifted_clock
from support.node import Node, until
from support.strict.google import EMBEDDER, MODEL, PROJECT, Google, Json, RejectedError, require
from support.upstream import Call

AZURE_VERSION = "2025-04-01-preview"
TOKENS = {"input_tokens": 100, "output_tokens": 20}  # of each request
RESPONSE_COST, RESULT_COST = 360, 180  # in micro-USD, at PRICE


class JobProvider(Google):  # type: ignore[misc]
    """Jobs have finished by the time they are first read, and batches have two requests."""

    def __init__(self) -> None:
        self.accounts: dict[str, dict[str, Json | bytes]] = defaultdict(dict)  # by key, then by path
        self.poll_status = 0  # If it is set, polls fail with it.
        self.polls_may_pass = threading.Event()
        self.polls_may_pass.set()
        super().__init__()

    def store_providers(self, node: Node) -> None:
        def put(name: str, kind: str, path: str, keys: list[str], **more: Any) -> None:
            credentials = [{"id": key, "api_key": key} for key in keys]
            spec = {"type": kind, "base_url": self.url + path, "credentials": credentials, "models": ["m"], **more}
            admin(node, "PUT", f"providers/{name}?wait=all", spec)

        put("oa", "openai", "/oa/v1", ["oa-1", "oa-2"], models=["m", "nameless"])
        put("az", "azure", "/az", ["az-1"], api_version=AZURE_VERSION, models=["m", "prod"])
        put("an", "anthropic", "/an", ["an-1"])
        put("ge", "gemini", "", ["project-a", "project-b"], models=[MODEL, EMBEDDER])
        put("ve", "vertex", f"/v1/{PROJECT}", ["project-v"], models=[MODEL])
        for model in ("m", MODEL, EMBEDDER, "researcher"):
            admin(node, "PUT", f"model-pricing/{model}?wait=all", PRICE)

    def find(self, name: str) -> tuple[dict[str, Any], str]:
        """Returns the account that has an object with this id, and the object's key in it."""
        accounts = [*self.accounts.values(), *(project.objects for project in self.projects.values())]
        return next((account, key) for account in accounts for key in list(account) if key.endswith(f"/{name}"))

    def job(self, name: str) -> Any:
        account, key = self.find(name)
        return account[key]

    def lose(self, name: str) -> None:
        account, key = self.find(name)
        del account[key]

    def set_results(self, batch: str, content: bytes) -> None:
        account, key = self.find(batch)
        file = account[key].get("output_file_id")
        account[f"files/{file}/content" if file else f"{key}/results"] = content

    @property
    def polls(self) -> list[Call]:
        return [call for call in self.own_calls if call.is_poll]

    def polls_of(self, name: str) -> list[Call]:
        return [call for call in self.polls if name in call.path]

    def respond(self, call: Call) -> Json | list[Json] | bytes:
        if call.is_poll:
            self.polls_may_pass.wait(60)
            require(not self.poll_status, "Try again later.", self.poll_status)
        route = re.fullmatch(r"/(oa/v1|az/openai|an/v1)/(.*)", call.path)
        if not route:
            response: Json | list[Json] | bytes = super().respond(call)
            return response

        vendor, path = route[1][:2], route[2]
        key = call.headers.get({"oa": "authorization", "az": "api-key", "an": "x-api-key"}[vendor], "")
        require(key.removeprefix("Bearer ").startswith(vendor), "Incorrect API key.", 401)
        require(vendor != "az" or call.query.get("api-version") == AZURE_VERSION, "Resource not found", 404)
        require(vendor != "an" or "anthropic-version" in call.headers, "anthropic-version: header is required")

        account = self.accounts[key]
        if call.method == "POST":
            return create(account, path, call.json())
        require(path in account, f"No such object: {path}", 404)
        if call.method == "DELETE":
            for stored in [one for one in account if one.startswith(path)]:
                del account[stored]
            return {"id": path.rpartition("/")[2], "deleted": True}
        return account[path]


def create(account: dict[str, Json | bytes], path: str, body: Json) -> Json | list[Json]:
    suffix = secrets.token_hex(12)
    if path == "responses":
        queued = {"id": f"resp_{suffix}", "object": "response", "status": "queued", "model": body["model"]}
        account[f"responses/resp_{suffix}"] = queued | {"status": "completed", "output": [], "usage": TOKENS}
        # A stream breaks off after its first event.
        return [{"type": "response.created", "response": queued}] if body.get("stream") else queued

    if path == "batches":
        begun = {"id": f"batch_{suffix}", "object": "batch", "status": "validating"}
        usage = {name: 2 * count for name, count in TOKENS.items()}
        done = {"status": "completed", "output_file_id": f"file-{suffix}", "model": "m", "usage": usage}
        account[f"batches/batch_{suffix}"] = begun | done | {"request_counts": {"completed": 2, "total": 2}}
        account[f"files/file-{suffix}"] = {"id": f"file-{suffix}", "purpose": "batch_output"}
        line = {"response": {"status_code": 200, "body": {"model": "m", "usage": TOKENS}}, "error": None}
        account[f"files/file-{suffix}/content"] = (json.dumps(line) + "\n").encode() * 2
        return begun

    if path == "messages/batches":
        begun = {"id": f"msgbatch_{suffix}", "type": "message_batch", "processing_status": "in_progress"}
        ended: Json = {"processing_status": "ended", "request_counts": {"succeeded": 2}}
        account[f"{path}/msgbatch_{suffix}"] = begun | ended
        account[f"{path}/msgbatch_{suffix}/results"] = message_result() * 2
        return begun
    raise RejectedError(404, "Invalid URL")


def message_result(text: str = "ok") -> bytes:
    message = {"model": "m", "content": [{"type": "text", "text": text}], "usage": TOKENS}
    return (json.dumps({"custom_id": "k", "result": {"type": "succeeded", "message": message}}) + "\n").encode()


class TimeLapse:
    """The wall clock of nodes, which a test moves ahead so that their polls become due."""

    def __init__(self, folder: Path) -> None:
        self.env, self.ahead_s = shifted_clock(folder, 0), 0

    def advance(self, seconds: int) -> None:
        self.ahead_s += seconds
        with open(self.env["AURORA_CLOCK_SHIM"], "r+b") as file:
            file.write(self.ahead_s.to_bytes(8, sys.byteorder, signed=True))

    def until(self, condition: Callable[[], Any], what: Any, step_s: int = 5, seconds: int = 60) -> Any:
        """Advances the clock whenever the condition is found to be false."""

        def holds() -> Any:
            if not (value := condition()):
                self.advance(step_s)
            return value

        return until(holds, what, seconds)


def job_rows(node: Node, user_path: str) -> dict[str, list[Json]]:
    """The rows of the request log that belong to jobs, by their id. Requests have the latency that these lack."""
    rows = defaultdict(list)
    for row in usage_rows(node, user_path):
        if not int(row.get("latency_us", 0)):
            rows[row["request_id"]].append(row)
    return dict(rows)


def costs(node: Node, user_path: str) -> dict[str, list[int]]:
    """In micro-USD, of each row of each job."""
    jobs = job_rows(node, user_path).items()
    return {name: [int(row.get("cost_nano_usd", 0)) // 1000 for row in rows] for name, rows in jobs}
