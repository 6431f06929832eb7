"""The services outside the cluster: providers that keep a bill, and an outbound proxy."""

from __future__ import annotations

import json
import select
import socket
import ssl
import threading
import time
from contextlib import suppress
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from typing import Any

from support.sick_nodes.network import NAMES, OUTSIDE, number_of

USAGE = {"prompt_tokens": 30, "completion_tokens": 5, "total_tokens": 35}
PRICE = {"input_per_mtok": 2, "output_per_mtok": 8}
MICRO_USD_PER_CALL = 100


@dataclass(frozen=True)
class Call:
    node: str
    body: bytes  # only the first 4 KiB


class Service(ThreadingTCPServer):
    """A server that can treat each node differently. Nodes are given by their names."""

    daemon_threads = True
    request_queue_size = 256

    def __init__(self, address: tuple[str, int], handler: type[Handler], tls: ssl.SSLContext | None = None) -> None:
        super().__init__(address, handler)
        self.tls = tls
        self.bill: list[Call] = []
        self.denied: set[str] = set()  # These nodes get 403.
        self.ignored: set[str] = set()  # These nodes can connect, but receive nothing.
        self.connections: dict[socket.socket, str] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: Any, client_address: Any) -> None:
        node = f"n{number_of(client_address[0])}"
        with suppress(OSError):
            if node in self.ignored:
                request.makefile("rb").read()
                return
            with self.tls.wrap_socket(request, server_side=True) if self.tls else request as connection:
                self.connections[connection] = node
                try:
                    super().finish_request(connection, client_address)
                finally:
                    del self.connections[connection]

    def disconnect(self, node: str) -> None:
        """Closes the node's keep-alive connections, so that a fault of new connections takes effect."""
        for connection, owner in list(self.connections.items()):
            if owner == node:
                with suppress(OSError):
                    socket.socket.shutdown(connection, socket.SHUT_RDWR)

    def repair(self) -> None:
        self.denied.clear()
        self.ignored.clear()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Service

    @property
    def node(self) -> str:
        return self.server.connections[self.connection]

    def log_message(self, format: str, *args: Any) -> None:
        pass

    def read_body(self) -> bytes:
        length = int(self.headers["content-length"])
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionResetError
        return body

    def respond(self, content: Any, status: int = 200) -> None:
        body = json.dumps(content).encode()
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Provider(Handler):
    """Serves chat completions, and bills each one that it accepts. The prompt "take N" lasts N seconds."""

    def do_GET(self) -> None:
        model = "spare" if self.headers["host"] == "backup.test" else "m"
        self.respond({"object": "list", "data": [{"id": model, "object": "model"}]})

    def do_POST(self) -> None:
        body = self.read_body()
        if self.headers["authorization"] not in ("Bearer key", "Bearer token"):
            return self.respond({"error": {"message": "Invalid credential"}}, 401)
        if self.node in self.server.denied:
            error = {"code": "unsupported_country_region_territory", "message": "Country not supported"}
            return self.respond({"error": error}, 403)

        request = json.loads(body)
        self.server.bill.append(Call(self.node, body[:4096]))
        prompt = str(request["messages"][-1]["content"])
        seconds = int(prompt.split()[1]) if prompt.startswith("take ") else 0
        if request.get("stream"):
            return self.stream(seconds)

        time.sleep(seconds)
        choice = {"index": 0, "message": {"role": "assistant", "content": self.node}, "finish_reason": "stop"}
        self.respond({"id": "c", "object": "chat.completion", "model": "m", "choices": [choice], "usage": USAGE})

    def stream(self, seconds: int) -> None:
        def event(*choices: Any, **more: Any) -> None:
            chunk = {"id": "c", "object": "chat.completion.chunk", "model": "m", "choices": choices, **more}
            data = f"data: {json.dumps(chunk)}\n\n".encode()
            self.wfile.write(b"%x\r\n%s\r\n" % (len(data), data))

        self.wfile.write(b"HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\ntransfer-encoding: chunked\r\n\r\n")
        event({"index": 0, "delta": {"role": "assistant", "content": self.node}})
        for _ in range(seconds):
            time.sleep(1)
            event({"index": 0, "delta": {"content": "."}})

        event({"index": 0, "delta": {}, "finish_reason": "stop"})
        event(usage=USAGE)
        self.wfile.write(b"e\r\ndata: [DONE]\n\n\r\n0\r\n\r\n")


class TokenServer(Handler):
    def do_POST(self) -> None:
        self.read_body()
        self.respond({"access_token": "token", "token_type": "Bearer", "expires_in": 3600})


class Proxy(Handler):
    def do_CONNECT(self) -> None:
        self.close_connection = True
        target = NAMES.get(self.path.partition(":")[0])
        if not target or self.node in self.server.denied:
            return self.respond({}, 403)

        # The source address keeps the node's number, by which the provider knows the caller.
        source = (f"{OUTSIDE}.{number_of(self.client_address[0])}", 0)
        with socket.create_connection((target, 443), source_address=source) as server:
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            other = {server: self.connection, self.connection: server}
            while True:
                ready = select.select(list(other), [], [])[0][0]
                if not (data := ready.recv(65536)):
                    return
                other[ready].sendall(data)
