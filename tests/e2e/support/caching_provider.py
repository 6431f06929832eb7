"""An Anthropic provider that reports the cache reads and writes that a prompt names, and records its callers."""

from __future__ import annotations

import json
import re

from support.node import Node
from support.released import admin
from support.upstream import Connection, Scripted

PLAIN_TOKENS = 1000  # of every prompt, beside those of the cache


def secret_of(credential: str) -> str:
    return f"sk-ant-secret-of-{credential}"


class CachingProvider(Scripted):  # type: ignore[misc]
    def __init__(self) -> None:
        super().__init__({"large": self.respond, "small": self.respond})
        self.credentials: list[str] = []  # of the calls, in order
        self.faults: list[str] = []  # for the next calls: "429", or "overloaded" after a stream has reported its input

    def respond(self, connection: Connection, head: str, body: bytes) -> bool:
        self.credentials += re.findall(secret_of(r"(\S+)"), head)
        [(read, written)] = re.findall(rb"read (\d+), write (\d+)", body)
        usage = {"input_tokens": PLAIN_TOKENS, "output_tokens": 0}
        usage |= {"cache_read_input_tokens": int(read), "cache_creation_input_tokens": int(written)}
        message = {"id": "msg_1", "type": "message", "role": "assistant", "content": [], "usage": usage}
        if b"previous_message_id" in body and read == b"0":
            reason = {"type": "messages_changed", "cache_missed_input_tokens": int(written)}
            message["diagnostics"] = {"cache_miss_reason": reason}
        fault = self.faults.pop(0) if self.faults else ""
        error = {"type": "rate_limit_error" if fault == "429" else "overloaded_error", "message": "Try again."}
        if fault == "429":
            connection.answer(json.dumps({"type": "error", "error": error}), 429, "retry-after: 1\r\n")
        elif json.loads(body).get("stream"):
            last = {"type": "error", "error": error} if fault else {"type": "message_stop"}
            connection.sse(json.dumps({"type": "message_start", "message": message}), json.dumps(last))
            connection.send("0\r\n\r\n")
        else:
            connection.answer(json.dumps(message | {"stop_reason": "end_turn"}))
        return True

    def register(self, node: Node, *credentials: str) -> None:
        spec = {"type": "anthropic", "base_url": f"http://{self.host}:{self.port}", "models": sorted(self.behaviours)}
        keys = [{"id": name, "api_key": secret_of(name)} for name in credentials]
        admin(node, "PUT", "providers/caching?wait=all", {**spec, "credentials": keys})
        set_price(node, 4, 2020)


def set_price(node: Node, input_per_mtok: float, from_year: int = 2021) -> None:
    """A million tokens cost $1 to read from the cache, and $5 to write to it."""
    price = {"input_per_mtok": input_per_mtok, "cached_input_per_mtok": 1, "cache_write_per_mtok": 5}
    price["output_per_mtok"] = 0
    admin(node, "PUT", f"model-pricing/caching%2F@{from_year}-01-01T00:00:00Z?wait=all", price)


def turn(node: Node, key: str, read: int, written: int, model: str = "large", stream: bool = False) -> str:
    """Returns the id of the request."""
    messages = [{"role": "user", "content": f"read {read}, write {written}"}]
    body = {"model": f"caching/{model}", "max_tokens": 10, "messages": messages, "stream": stream}
    response = node.request(node.proxy, "POST", "/v1/messages", body, {"x-api-key": key})
    assert response.status == 200, response.body
    return str(response.headers["x-request-id"])
