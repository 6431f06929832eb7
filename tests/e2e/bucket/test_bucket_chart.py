"""The containers of the chart's pods, with a bucket and without volumes, as plain processes."""

import os
import subprocess
import sys
import tempfile
from contextlib import ExitStack, contextmanager, suppress

import pytest
from support.manual import ROOT
from support.node import BIN, free_address, request, until
from support.s3 import BUCKET, KEYS

sys.path.append(str(ROOT / "tests/deploy"))
import chart


@contextmanager
def pods(rendered):
    """Yields a function that runs aurora-ctl in the first pod, once the bucket could restore the cluster. All pods are
    killed at the end."""
    hosts = [free_address() for _ in range(3)]

    def readiness():
        with suppress(OSError):
            return [request((host, 9091), "GET", "/readyz").json() for host in hosts]

    def has_writer():
        return any(b"\naurora_bucket_writer 1" in request((host, 9092), "GET", "/metrics").body for host in hosts)

    with tempfile.TemporaryDirectory(prefix="aurora-") as folder, ExitStack() as processes:
        for number, host in enumerate(hosts):
            pod = chart.Pod(rendered, f"{folder}/{number}", number, host)
            for name, container in chart.containers(rendered).items():
                env = {k: host + v if k.endswith("_LISTEN") else v for k, v in pod.environment(container).items()}
                if name == "control-plane":
                    env |= {**KEYS, "CLUSTER_SEED_NODES": ",".join(f"{one}:7946" for one in hosts)}
                    env |= {"CLUSTER_BIND_ADDR": host, "CLUSTER_SYNC_BIND_ADDR": host}
                program = f"{BIN}/{os.path.basename(container['command'][0])}"
                processes.callback(processes.enter_context(subprocess.Popen(program, env=env)).kill)
        until(lambda: [one["status"] for one in readiness() or []] == ["ok"] * 3, readiness, 90)
        until(has_writer, "a hub has written the whole cluster to the bucket", 90)
        ctl = [f"{BIN}/aurora-ctl", "--addr", f"unix://{folder}/0/runtime/admin/control.sock"]
        yield lambda words: subprocess.check_output([*ctl, *words.split()], text=True)


@pytest.mark.skipif(not chart.HELM, reason="NO HELM: tools/install-deps test makes it")
def test_empty_pods_at_new_addresses_continue_the_cluster(deployment):
    bucket = {"url": f"s3://{BUCKET}/chart", "endpoint": deployment.front.url}
    rendered = chart.render({"bucket": bucket, "persistence": {"enabled": False}, "dataPlane": {"loops": 1}})

    with pods(rendered) as ctl:
        assert ctl("keys create --name kept --wait all --wait-timeout-ms 25000")
        deployment.await_writes(2)  # The first one may have been on its way.
    with pods(rendered) as ctl:
        assert "kept" in ctl("keys list")
