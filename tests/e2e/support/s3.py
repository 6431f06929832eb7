"""S3 servers for the tests of the bucket. Each runs in a network namespace without a way out, behind a front that
records requests and can replace responses."""

from __future__ import annotations

import contextlib
import fcntl
import http.client
import json
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from support.netns import Namespace, probe
from support.node import free_address, until
from support.suites import BUILD, E2E, install_minio, install_seaweedfs, running

BUCKET = "aurora-state"
KEYS = {"AWS_ACCESS_KEY_ID": "AKIAOFTHETEST", "AWS_SECRET_ACCESS_KEY": "secret/of+the+test"}
SERVER_PORT = 8333

# Its arguments are the address to listen on and the one to connect to. Each is HOST:PORT or the path of a socket.
RELAY = """
import asyncio, contextlib, sys
async def copy(reader, writer):
    with contextlib.suppress(OSError), contextlib.closing(writer):
        while data := await reader.read(1 << 18):
            writer.write(data)
            await writer.drain()
async def serve(reader, writer, to=sys.argv[2]):
    with contextlib.suppress(OSError), contextlib.closing(writer):
        other = await (asyncio.open_unix_connection(to) if "/" in to else asyncio.open_connection(*to.split(":")))
        await asyncio.gather(copy(reader, other[1]), copy(other[0], writer))
async def main(at=sys.argv[1]):
    server = await (asyncio.start_unix_server(serve, at) if "/" in at else asyncio.start_server(serve, *at.split(":")))
    await server.serve_forever()
asyncio.run(main())
"""


@dataclass
class Message:
    headers: dict[str, str] = field(default_factory=dict)  # The names are in lower case.
    body: bytes = b""


@dataclass
class Request(Message):
    method: str = "GET"
    target: str = "/"
    status: int = 0  # The front sets it once it has the response.


@dataclass
class Response(Message):
    status: int = 200


def error(status: int, code: str) -> Response:
    return Response(body=f"<Error><Code>{code}</Code></Error>".encode(), status=status)


class Server:
    """A server on SERVER_PORT of its own namespace, which is reached through the socket at `path`."""

    def __init__(self, space: Namespace, folder: Path) -> None:
        self.space, self.folder, self.path = space, folder, str(folder / "s3.sock")

    def send(self, request: Request) -> Response:
        with contextlib.closing(http.client.HTTPConnection("s3")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(60)
            connection.sock.connect(self.path)
            connection.request(request.method, request.target, request.body or None, request.headers)
            response = connection.getresponse()
            return Response({k.lower(): v for k, v in response.getheaders()}, response.read(), response.status)

    def accepts(self, request: Request) -> bool:
        with contextlib.suppress(OSError):
            return self.send(request).status == 200
        return False


@contextlib.contextmanager
def isolated_server() -> Iterator[Server]:
    why, user = probe()
    if why:
        pytest.skip(f"network namespaces: {why}")
    space = Namespace(user=user)
    try:
        space.run("ip", "link", "set", "lo", "up")
        with tempfile.TemporaryDirectory(prefix="aurora-s3-") as folder:
            server = Server(space, Path(folder))
            with running(*space.enter, sys.executable, "-c", RELAY, server.path, f"127.0.0.1:{SERVER_PORT}"):
                yield server
    finally:
        space.end()


@contextlib.contextmanager
def one_installer() -> Iterator[None]:
    with (BUILD / "s3-servers.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@contextlib.contextmanager
def seaweedfs() -> Iterator[Server]:
    """It verifies the signatures of KEYS. The tests' own requests have none."""
    if not shutil.which("micromamba"):
        pytest.skip("micromamba is needed to install SeaweedFS")
    with one_installer():
        install_seaweedfs()

    with isolated_server() as server:
        credentials = [dict(zip(("accessKey", "secretKey"), KEYS.values(), strict=True))]
        users: list[dict[str, object]] = [{"name": "anonymous"}, {"name": "aurora", "credentials": credentials}]
        actions = ["Admin", "Read", "Write", "List"]
        (server.folder / "s3.json").write_text(json.dumps({"identities": [{**u, "actions": actions} for u in users]}))
        # It puts sockets with fixed names into /tmp, so each server gets its own.
        script = (
            f"cd {BUILD}/seaweedfs/bin && mount --bind {server.folder} /tmp && exec ./weed server -ip=127.0.0.1 "
            "-dir=/tmp -volume.max=32 -master.volumeSizeLimitMB=256 -volume.minFreeSpace=0 -s3 -s3.config=/tmp/s3.json"
        )
        with running(*server.space.enter, "unshare", "-m", "sh", "-c", script):
            # The first object that is not tiny waits until the server has made its volumes.
            for target, size in ((f"/{BUCKET}", 0), (f"/{BUCKET}/first", 1 << 16)):
                request = Request(method="PUT", target=target, body=bytes(size))
                until(lambda request=request: server.accepts(request), f"SeaweedFS has {target}", 120)
            yield server


@contextlib.contextmanager
def minio() -> Iterator[Server]:
    """It verifies the signatures of KEYS. The bucket's policy allows the tests' own requests, which have none."""
    if not shutil.which("micromamba"):
        pytest.skip("micromamba is needed to install MinIO")
    with one_installer():
        install_minio()

    user, password = KEYS.values()
    address = f"127.0.0.1:{SERVER_PORT}"
    resources = [f"arn:aws:s3:::{BUCKET}", f"arn:aws:s3:::{BUCKET}/*"]
    statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": resources}
    policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
    with isolated_server() as server:
        variables = [f"HOME={server.folder}", f"MINIO_ROOT_USER={user}", f"MINIO_ROOT_PASSWORD={password}"]
        variables += ["MINIO_UPDATE=off", "MINIO_BROWSER=off"]
        command = [str(BUILD / "minio/bin/minio"), "server", "--address", address, str(server.folder / "data")]
        with running(*server.space.enter, "env", "-i", *variables, *command):
            until(lambda: server.accepts(Request(target="/minio/health/cluster")), "MinIO responds", 120)
            put = ["curl", "-fsS", "--noproxy", "*", "--retry", "5", "-X", "PUT", "--user", f"{user}:{password}"]
            put += ["--aws-sigv4", "aws:amz:us-east-1:s3", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
            server.space.run(*put, f"http://{address}/{BUCKET}")
            server.space.run(*put, "--json", policy, f"http://{address}/{BUCKET}?policy=")
            yield server


@contextlib.contextmanager
def moto(script: str) -> Iterator[tuple[Server, str]]:
    """Runs the boto3 script and returns its output. From then on, moto verifies signatures and IAM policies."""
    with one_installer():
        subprocess.run([E2E / "venv", "moto"], check=True, stdout=subprocess.DEVNULL)
    programs = BUILD / "moto-venv/bin"
    with isolated_server() as server, running(*server.space.enter, programs / "moto_server", "-p", str(SERVER_PORT)):
        until(lambda: server.accepts(Request(target="/moto-api/")), "moto responds", 120)
        settings = {**KEYS, "AWS_DEFAULT_REGION": "us-east-1", "AWS_ENDPOINT_URL": f"http://127.0.0.1:{SERVER_PORT}"}
        variables = [f"{name}={value}" for name, value in settings.items()]
        output = server.space.run("env", "-i", *variables, str(programs / "python"), "-c", script)
        assert server.accepts(Request({"content-type": "text/plain"}, b"0", "POST", "/moto-api/reset-auth"))
        yield server, output


class Front(ThreadingHTTPServer):
    """The address that nodes use. A `fault` may change a request, or return a response in place of the server's."""

    daemon_threads = True

    def __init__(self, server: Server) -> None:
        self.address = f"{free_address()}:9000"
        super().__init__((self.address.split(":")[0], 9000), Forwarder)
        self.behind = server
        self.url = f"http://{self.address}"
        self.fault: Callable[[Request], Response | None] = lambda _: None
        self.requests: list[Request] = []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, request: object, client_address: object) -> None:
        """Nodes are killed in the middle of requests."""

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class Forwarder(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Front

    def forward(self) -> None:
        size = int(self.headers.get("content-length", 0))
        headers = {name.lower(): value for name, value in self.headers.items()}
        request = Request(headers, self.rfile.read(size), self.command, self.path)
        if len(request.body) < size:
            return
        self.server.requests.append(request)
        response = self.server.fault(request) or self.server.behind.send(request)
        request.status = response.status

        self.send_response_only(response.status)
        for name, value in {**response.headers, "content-length": str(len(response.body))}.items():
            if name not in ("transfer-encoding", "connection"):
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_PUT = do_POST = do_DELETE = forward  # noqa: N815


class Objects:
    """The objects below one prefix, as someone without the encryption key sees them."""

    def __init__(self, server: Server, prefix: str) -> None:
        self.server, self.prefix = server, prefix

    def call(self, method: str, name: str, body: bytes = b"") -> bytes:
        response = self.server.send(Request(body=body, method=method, target=f"/{BUCKET}/{self.prefix}/{name}"))
        assert response.status < 300, response
        return response.body

    def names(self, folder: str = "") -> list[str]:
        listed = self.server.send(Request(target=f"/{BUCKET}?list-type=2&prefix={self.prefix}/{folder}"))
        return re.findall(f"<Key>{self.prefix}/([^<]*[^/<])</Key>", listed.body.decode())

    def read_all(self) -> dict[str, bytes]:
        return {name: self.call("GET", name) for name in self.names()}
