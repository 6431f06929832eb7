"""What `aurora run` of an earlier release stores for a cluster with a settings file: on its disk, or in a bucket.

tests/e2e/script installed.py disk|bucket RELEASE FILE archives it. test_upgrade_installed.py starts from the archives.
"""

from __future__ import annotations

import contextlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from support.diskless import PROVIDER_KEY, Task, await_ready, deployment_on, kill, terminate
from support.node import BIN, until
from support.released import HAVE_BUCKET, programs, stored_files, write_archive
from support.s3 import seaweedfs

PROVIDER = "127.79.0.6:9400"  # A stored credential never follows its provider to another host.
ROTATED_PROVIDER_KEY = "sk-provider-rotated-by-hand-2222"
STATE = ".local/state/aurora"
REQUESTS = 3
POLICY = f"""
policy:
  - kind: Provider
    name: stored
    spec: {{type: openai, base_url: "http://{PROVIDER}/v1", models: [demo], credentials: [{{api_key: "env:SECRET"}}]}}
  - {{kind: Pricing, name: "stored/demo@2026-01-01T00:00:00Z", spec: {{input_per_mtok: 1000, output_per_mtok: 1000}}}}
  - {{kind: Alias, name: from-file, spec: {{targets: [{{model: stored/demo}}]}}}}
"""
POLICY_OF_BUCKET_RELEASES = """\
  - {kind: Budget, name: "path:/search@total", spec: {limit_usd: 100}}
  - kind: Alias
    name: by-rule
    spec: {targets: [{model: stored/none}], rules: [{user_path: /search, targets: [{model: stored/demo}]}]}
"""
# The node's own region is not the configured primary, so that there is something to switch.
VARIABLES = {"SECRET": PROVIDER_KEY, "CLUSTER_REGION": "eu", "CLUSTER_PRIMARY_REGION": "us"}
NAMED = {"CLUSTER_NODE_ID": "first"}  # The default is the name of the machine.


def policy_of(release: str) -> str:
    return POLICY + (POLICY_OF_BUCKET_RELEASES if release in HAVE_BUCKET else "")


@contextlib.contextmanager
def provider() -> Iterator[None]:
    command = [f"{BIN}/demo-provider", "--listen", PROVIDER]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


@contextlib.contextmanager
def running(home: Path, policy: str, variables: dict[str, str], *flags: str, folder: str = BIN) -> Iterator[Task]:
    (home / "aurora.yaml").write_text(policy)
    task = Task({**VARIABLES, **variables}, "--config", "aurora.yaml", *flags, programs=folder, home=home)
    try:
        await_ready(task)
        yield task
    finally:
        kill(task)
        print(task.log()[-3000:])


def use(task: Task) -> dict[str, Any]:
    """Makes the changes that the file does not have, spends a little, and stops the node."""
    kept = task.ctl("keys", "create", "--name", "kept", "--user-path", "/search")["value"]
    revoked = task.ctl("keys", "create", "--name", "revoked", "--user-path", "/search")["value"]
    task.ctl("keys", "deactivate", "revoked")
    task.ctl("providers", "set", "stored", "--api-key-file", "-", text=ROTATED_PROVIDER_KEY)
    task.ctl("failover", "region", "eu")
    for _ in range(REQUESTS):
        until(lambda: task.chat(kept) == 200, task.log)
    until(lambda: task.ctl("usage", "summary")["total"]["requests"] == REQUESTS, "the requests are logged")

    cluster_id = task.ctl("status")["cluster"]["cluster_id"]
    spent = [limit["used"] for limit in task.ctl("usage", "limits").get("limits", [])]
    terminate(task)
    ca = (task.state / "cluster/ca.pem").read_text()
    told = {"kept": kept, "revoked": revoked, "cluster_id": cluster_id, "ca": ca, "spent": spent}
    return told | {"ended_at": time.time()}


def keep_disk(release: str, home: Path, target: Path) -> None:
    with running(home, policy_of(release), NAMED, "--cluster", folder=programs(release)) as task:
        told = use(task)
    write_archive(target, told, stored_files(task.state))


def keep_bucket(release: str, home: Path, target: Path) -> None:
    with seaweedfs() as server, deployment_on(server) as deployment:
        with running(home, policy_of(release), deployment.variables, folder=programs(release)) as task:
            told = use(task)
        write_archive(target, told, deployment.objects.read_all())


if __name__ == "__main__":
    keep = {"disk": keep_disk, "bucket": keep_bucket}[sys.argv[1]]
    with tempfile.TemporaryDirectory(prefix="aurora-installed-") as folder, provider():
        keep(sys.argv[2], Path(folder), Path(sys.argv[3]))
