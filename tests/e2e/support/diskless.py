"""Nodes without disks: each `aurora run` starts at a new address, with an empty directory and the same variables."""

from __future__ import annotations

import base64
import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from support.node import BIN, Response, free_address, request, spawned, until
from support.s3 import BUCKET, KEYS, Front, Objects, Server

MASTER_KEY = "master-key-of-all-nodes-0123456789abcdef"
ENCRYPTION_KEY = base64.b64encode(b"k" * 32).decode()
PROVIDER_KEY = "sk-provider-7c1e9b3a5d2f4860"
CHAT = {"model": "stored/demo", "messages": [{"role": "user", "content": "hello"}]}
_prefixes = (f"cluster-{number}" for number in itertools.count())


class Task:
    def __init__(
        self, variables: dict[str, str], *flags: str, programs: str = BIN, home: Path | None = None, host: str = ""
    ) -> None:
        self.host = host or free_address()
        self.programs = programs
        self.home = home or Path(tempfile.mkdtemp(prefix="aurora-task-"))
        self.state = self.home / ".local/state/aurora"
        self.variables = {"PATH": os.environ["PATH"], "HOME": str(self.home), **variables}
        self.flags = flags
        self.start()

    def start(self) -> None:
        command = [f"{self.programs}/aurora", "run", "--listen", f"{self.host}:8080", *self.flags]
        with (self.home / "log").open("ab") as log:
            self.process = subprocess.Popen(
                command, env=self.variables, cwd=self.home, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        spawned.append(self.process)

    def log(self) -> str:
        return (self.home / "log").read_text()

    def get(self, path: str, port: int = 8080) -> Response:
        with contextlib.suppress(OSError):
            return request((self.host, port), "GET", path)
        return Response(0, {}, b"")

    def is_ready(self) -> bool:
        assert self.process.poll() is None, self.log()
        return bool(self.get("/readyz").status == 200)

    def await_unready(self, cause: str) -> str:
        """Returns the response of /readyz, which must never be ready meanwhile."""

        def names_cause() -> str:
            response = self.get("/readyz")
            assert response.status != 200, self.log()
            return str(response.body.decode()) if cause in response.body.decode() else ""

        return str(until(names_cause, lambda: (self.get("/readyz").body, self.log()), 60))

    def chat(self, key: str) -> int:
        return int(request((self.host, 8080), "POST", "/v1/chat/completions", CHAT, bearer(key)).status)

    def run(self, *words: str, text: str = "") -> subprocess.CompletedProcess[str]:
        command = [f"{self.programs}/aurora", "ctl", "-o", "json", *words]
        return subprocess.run(command, env=self.variables, input=text, capture_output=True, text=True, timeout=120)

    def ctl(self, *words: str, text: str = "") -> Any:
        done = self.run(*words, text=text)
        assert done.returncode in (0, 7), done  # 7 is a degraded status.
        return json.loads(done.stdout or "{}")

    def revoke_in_bucket(self, key_name: str) -> None:
        """On a busy machine the store may need more than the 2 s of one attempt."""
        until(lambda: self.run("keys", "revoke", key_name, "--strict").returncode == 0, self.log, 60)

    def alive(self) -> list[str]:
        nodes = json.loads(self.run("nodes", "list").stdout or "{}").get("nodes", [])
        return sorted(node["node_id"] for node in nodes if node["status"] == "alive")

    def status(self) -> str:
        return self.run("status").stdout

    def metric(self, name: str) -> float:
        """Returns the sum of the control plane's series that begin with `name`."""
        values = re.findall(rf"^{re.escape(name)}\S* (\S+)$", self.get("/metrics", 9092).body.decode(), re.M)
        return sum(map(float, values))

    def spent_requests(self) -> int:
        """Returns what the daily limit of Deployment.set_up has counted."""
        (limit,) = (one for one in self.ctl("usage", "limits")["limits"] if int(one["max"]) == 1_000_000)
        return int(limit["max"]) - int(limit["left"])

    def children(self) -> list[int]:
        pid = self.process.pid
        return [int(child) for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def bearer(key: str) -> dict[str, str]:
    return {"authorization": f"Bearer {key}"}


def await_ready(*tasks: Task) -> None:
    until(lambda: all(task.is_ready() for task in tasks), lambda: [(t.get("/readyz").body, t.log()) for t in tasks], 90)


def await_one_cluster(*tasks: Task) -> None:
    def is_one() -> bool:
        views = [task.alive() for task in tasks]
        return len(views[0]) == len(tasks) and all(view == views[0] for view in views)

    await_ready(*tasks)
    until(is_one, lambda: [task.status() for task in tasks], 60)
    # A node that was ready in a cluster of its own is a member of the new one before it has the policy.
    await_ready(*tasks)


def kill(*tasks: Task) -> None:
    """No process can react to the end of another one."""
    running = [task for task in tasks if task.process.poll() is None]
    for task in running:
        task.process.send_signal(signal.SIGSTOP)
    for child in [child for task in running for child in task.children()]:
        os.kill(child, signal.SIGKILL)
    for task in running:
        task.process.kill()
        task.process.wait()


def terminate(*tasks: Task) -> None:
    for task in tasks:
        task.process.terminate()
    for task in tasks:
        assert task.process.wait(90) == 0, task.log()


class Deployment:
    """The tasks of one prefix of the bucket, and their provider."""

    def __init__(self, front: Front) -> None:
        prefix = next(_prefixes)
        self.front = front
        self.objects = Objects(front.behind, prefix)
        self.tasks: list[Task] = []
        self.provider = f"{free_address()}:9400"
        self.variables = {
            "AURORA_STORAGE_BUCKET_URL": f"s3://{BUCKET}/{prefix}",
            "AURORA_ENCRYPTION_KEY": ENCRYPTION_KEY,
            "AURORA_MASTER_KEY": MASTER_KEY,
            "AWS_ENDPOINT_URL_S3": front.url,
            "AWS_EC2_METADATA_DISABLED": "true",
            **KEYS,
        }

    def start(self, count: int = 1, *flags: str, **variables: str) -> list[Task]:
        self.tasks += [Task({**self.variables, **variables}, *flags) for _ in range(count)]
        return self.tasks[-count:]

    def start_ready(self, count: int = 1, *flags: str, **variables: str) -> list[Task]:
        tasks = self.start(count, *flags, **variables)
        await_one_cluster(*tasks)
        return tasks

    def await_writes(self, count: int) -> None:
        """Waits until the store has accepted that many more heads. Hubs that lose a race send some too."""

        def writes() -> int:
            accepted = (one for one in self.front.requests if one.status == 200)
            return sum(one.method == "PUT" and one.target.endswith("/head") for one in accepted)

        wanted = writes() + count
        until(lambda: writes() >= wanted, lambda: [task.log() for task in self.tasks], 60)

    def set_up(self, task: Task) -> str:
        """Stores a provider, and returns a key with a daily limit."""
        url = f"http://{self.provider}/v1"
        words = f"providers set stored --type openai --base-url {url} --models demo --api-key-file - --wait all"
        task.ctl(*words.split(), text=PROVIDER_KEY)
        limit = {"kind": "RateLimit", "name": "path:/search-team", "spec": {"requests_per_day": 1_000_000}}
        task.ctl("apply", "-f", "-", "--wait", "all", text=json.dumps(limit))
        return str(task.ctl("keys", "create", "--name", "app", "--user-path", "/search-team", "--wait", "all")["value"])


@contextlib.contextmanager
def deployment_on(server: Server) -> Iterator[Deployment]:
    with Front(server) as front:
        deployment = Deployment(front)
        command = [f"{BIN}/demo-provider", "--listen", deployment.provider]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as provider:
            try:
                yield deployment
            finally:
                kill(*deployment.tasks)
                provider.kill()
                for task in deployment.tasks:
                    print(task.host, task.log()[-3000:])
                    shutil.rmtree(task.home, ignore_errors=True)


@contextlib.contextmanager
def requests_to(tasks: list[Task], key: str) -> Iterator[list[tuple[float, int]]]:
    """Calls each task about 25 times a second, whether or not it is ready. Records each response's time and status."""
    responses: list[tuple[float, int]] = []
    is_over = threading.Event()

    def call(task: Task) -> None:
        while not is_over.wait(0.04):
            with contextlib.suppress(OSError):
                status = task.chat(key)
                responses.append((time.monotonic(), status))

    threads = [threading.Thread(target=call, args=(task,)) for task in tasks]
    for thread in threads:
        thread.start()
    try:
        yield responses
    finally:
        is_over.set()
        for thread in threads:
            thread.join()
