"""Sends many frames of a Control stream in one write. On a busy host, gRPC's Python client is too slow for a flood."""

import socket
import struct
from collections.abc import Iterable
from typing import Any

from support.syncpeer import sync_pb2

DATA, HEADERS, SETTINGS, END_HEADERS = 0, 1, 4, 4  # RFC 9113
FRAME_BYTES_MAX = 16384


def http2_frame(kind: int, payload: bytes, flags: int = 0) -> bytes:
    return len(payload).to_bytes(3) + struct.pack(">BBI", kind, flags, kind != SETTINGS) + payload


def flood(host: str, frames: Iterable[Any]) -> Any:
    """Returns the node's Bye, or None. The frames must fit the initial window of 64 KiB."""
    pb = sync_pb2()
    fields = {":method": "POST", ":scheme": "http", ":path": "/aurora.v1.SyncService/Control", ":authority": host}
    fields |= {"content-type": "application/grpc", "te": "trailers"}
    literals = "".join(f"\0{chr(len(name))}{name}{chr(len(value))}{value}" for name, value in fields.items())
    messages = (pb.ControlRequest(frame=frame).SerializeToString() for frame in frames)
    body = b"".join(len(message).to_bytes(5) + message for message in messages)

    request = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(SETTINGS, b"")
    request += http2_frame(HEADERS, literals.encode(), END_HEADERS)
    for at in range(0, len(body), FRAME_BYTES_MAX):
        request += http2_frame(DATA, body[at : at + FRAME_BYTES_MAX])

    with socket.create_connection((host, 7947), 60) as connection, connection.makefile("rb") as response:
        connection.sendall(request)
        data = b""
        while head := response.read(9):
            payload = response.read(int.from_bytes(head[:3]))
            data += payload if head[3] == DATA else b""
            while len(data) >= (end := 5 + int.from_bytes(data[1:5])):
                frame, data = pb.ControlResponse.FromString(data[5:end]).frame, data[end:]
                if frame.HasField("bye"):
                    return frame.bye
    return None
