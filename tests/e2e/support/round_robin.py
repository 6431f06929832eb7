"""A load balancer that sends each request to the next node that listens. It relays streams and upgrades."""

from __future__ import annotations

import itertools
import re
import select
import socket
from collections.abc import Sequence
from dataclasses import dataclass

from support.node import Node
from support.upstream import Connection, Upstream


@dataclass
class Relayed:
    node: Node
    head: str
    body: bytes
    status: int = 0


class RoundRobin(Upstream):
    def __init__(self, nodes: Sequence[Node], key: str = "") -> None:
        """`key` is added to every request."""
        self.nodes, self.key, self.turn = nodes, key, itertools.count()
        self.relayed: list[Relayed] = []
        super().__init__(self.relay)

    def relay(self, client: Connection) -> None:
        if not (head := client.read_head()):
            return
        body = client.read_body(head)
        if not re.search(r"(?im)^upgrade:", head):  # so that the next request is balanced too
            head = re.sub(r"(?i)\r\nconnection:[^\r]*", "", head) + "\r\nconnection: close"
        head += f"\r\nauthorization: Bearer {self.key}" if self.key else ""
        for _ in self.nodes:
            node = self.nodes[next(self.turn) % len(self.nodes)]
            with socket.socket() as server:
                if server.connect_ex(node.proxy) == 0:
                    self.relayed.append(relayed := Relayed(node, head, body))
                    server.sendall(f"{head}\r\n\r\n".encode("latin-1") + body + client.buffer)
                    self.splice(client.sock, server, relayed)
                    return

    @staticmethod
    def splice(client: socket.socket, server: socket.socket, relayed: Relayed) -> None:
        while True:
            for source in select.select([client, server], [], [])[0]:
                if not (data := source.recv(65536)):
                    return
                if source is server and not relayed.status:
                    relayed.status = int(data.split(b" ", 2)[1])
                (client if source is server else server).sendall(data)
