"""A provider on the node, and streaming clients that never retry."""

from __future__ import annotations

import concurrent.futures
import contextlib
import http.client
import http.server
import json
import os
import socket
import threading
import time
from collections.abc import Callable, Iterator

from api import Doc
from release import Release, must, until

IPV6 = os.environ.get("KUBE_FAMILY") == "6"
NODE = "fd00:99::1" if IPV6 else "10.99.0.1"
WORDS = 10
LONG = "Think for five minutes."
LONG_SECONDS = 300


class Completions(http.server.BaseHTTPRequestHandler):
    server: Provider

    def reply(self, status: int, kind: str, parts: list[str], pace: float = 0.1) -> None:
        self.send_response(status)
        self.send_header("content-type", kind)
        self.send_header("content-length", str(sum(map(len, parts))))
        self.end_headers()
        for part in parts:
            self.wfile.write(part.encode())
            time.sleep(pace)  # The pace keeps streams open while pods stop.

    def authorized(self) -> bool:
        valid = self.headers["authorization"] in {f"Bearer {key}" for key in self.server.keys}
        if not valid:
            self.reply(
                401, "application/json", ['{"error": {"message": "Incorrect API key", "code": "invalid_api_key"}}']
            )
        return valid

    def do_GET(self) -> None:
        if self.authorized():
            self.reply(200, "application/json", ['{"object": "list", "data": [{"id": "gpt-4o", "object": "model"}]}'])

    def do_POST(self) -> None:
        long = LONG.encode() in self.rfile.read(int(self.headers["content-length"]))
        if not self.authorized():
            return
        self.server.last_keys[self.client_address[0]] = self.headers["authorization"].split()[1]
        choices = [{"delta": {"content": "word "}}] * WORDS + [{"delta": {}, "finish_reason": "stop"}]
        chunks = [{"id": "c", "object": "chat.completion.chunk", "choices": [{"index": 0, **c}]} for c in choices]
        events = [f"data: {data}\n\n" for data in [*map(json.dumps, chunks), "[DONE]"]]
        if long:
            self.server.long_callers.append(self.client_address[0])
        self.reply(200, "text/event-stream", events, LONG_SECONDS / (len(events) - 1) if long else 0.1)

    def log_message(self, *_: object) -> None:
        pass


class Provider(http.server.ThreadingHTTPServer):
    address_family = socket.AF_INET6 if IPV6 else socket.AF_INET
    request_queue_size = 64

    def __init__(self) -> None:
        super().__init__((NODE, 0), Completions)
        self.keys = {"first"}
        self.last_keys: dict[str, str] = {}  # by the address of the pod
        self.long_callers: list[str] = []
        self.url = f"http://{f'[{NODE}]' if IPV6 else NODE}:{self.server_port}/v1"
        threading.Thread(target=self.serve_forever, daemon=True).start()


def chat(r: Release, key: str, model: str = "openai/gpt-4o", text: str = "Hello", pod_ip: str = "") -> str:
    """Streams one response through the Service, or from a pod. Returns "ok", or what went wrong."""
    body = json.dumps({"model": model, "stream": True, "messages": [{"role": "user", "content": text}]})
    headers = {"authorization": f"Bearer {key}", "content-type": "application/json"}
    host, port = (pod_ip, 8080) if pod_ip else (f"{r.full}.{r.namespace}.svc", 80)
    try:
        with contextlib.closing(http.client.HTTPConnection(host, port, timeout=30)) as connection:
            connection.request("POST", "/v1/chat/completions", body, headers)
            response = connection.getresponse()
            received = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
    return "ok" if received.count("word ") == WORDS and "[DONE]" in received else f"{response.status} {received[-300:]}"


def serves(r: Release, key: str, model: str = "openai/gpt-4o") -> None:
    until(lambda: chat(r, key, model) == "ok", lambda: f"a response of {model}: {chat(r, key, model)}")


@contextlib.contextmanager
def repeated(r: Release, what: str, call: Callable[[], str], clients: int) -> Iterator[None]:
    """Repeats the call until the block ends. Every call must return "ok"."""
    results: list[str] = []
    over = threading.Event()

    def client() -> None:
        while not over.wait(0.2):
            results.append(call())

    threads = [threading.Thread(target=client) for _ in range(clients)]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        over.set()
        for thread in threads:
            thread.join()
    failed = [result for result in results if result != "ok"]
    r.figures.append(f"{len(failed)} of {len(results)} {what} failed")
    must(results and not failed, str(sorted(set(failed))[:3]))


def load(r: Release, key: str, model: str = "openai/gpt-4o") -> contextlib.AbstractContextManager[None]:
    serves(r, key, model)
    return repeated(r, "streams", lambda: chat(r, key, model), clients=4)


@contextlib.contextmanager
def long_calls(r: Release, provider: Provider, key: str) -> Iterator[None]:
    """Gives each pod two calls of five minutes shortly before a rolling update stops it. All must end well."""
    calls: list[concurrent.futures.Future[str]] = []
    pods = r.pods()[::-1]  # A StatefulSet replaces its last pod first.

    with concurrent.futures.ThreadPoolExecutor(2 * len(pods) + 1) as pool:

        def call(pod: Doc) -> None:
            calls.extend(pool.submit(chat, r, key, text=LONG, pod_ip=pod["status"]["podIP"]) for _ in range(2))
            until(lambda: len(provider.long_callers) >= len(calls), "the long calls have begun")

        def follow_rollout() -> None:
            for pod in pods[1:]:
                concurrent.futures.wait(calls)  # The pod before it stops now.
                call(pod)

        call(pods[0])
        follower = pool.submit(follow_rollout)
        yield
        follower.result()

    failed = [result for future in calls if (result := future.result()) != "ok"]
    r.figures.append(f"{len(failed)} of {len(calls)} calls of {LONG_SECONDS} s failed")
    must(not failed, str(failed[:3]))
