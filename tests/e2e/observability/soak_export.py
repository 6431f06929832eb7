"""The export with a real Collector, S3 server, DuckDB and Phoenix: tests/e2e/script suites.py soak_export.py -s"""

from __future__ import annotations

import http.client
import json
import os
import re
import shutil
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest
import yaml
from support.elastic import CHAT, PLANES, Elastic, elastic, eventually, kill, new_key, shut_down
from support.exporting import EMAIL, agent_turn, export_metric, export_to, logging_node, set_price
from support.manual import ROOT, blocks
from support.node import Node, free_address, request, until
from support.suites import BUILD, require_isolation, running

REQUESTS = int(os.environ.get("SOAK_REQUESTS", "100000"))
OUTAGE_S = int(os.environ.get("SOAK_OUTAGE", "300"))
HOST, BUCKET = "127.0.0.1", "/aurora-records"
S3, PHOENIX = (HOST, 8333), (HOST, 6006)


def block(language: str) -> str:
    return blocks(ROOT / "docs/guides/logs-and-export.md", language)[0]


def status_of(where: tuple[str, int], method: str, path: str, body: Any = None) -> int:
    with suppress(OSError):
        return int(request(where, method, path, body).status)
    return 0


class Sink(ExitStack):
    """The manual's Collector in front of SeaweedFS."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self.folder = folder

    def start_s3(self) -> None:
        credentials, actions = [{"accessKey": "test", "secretKey": "test"}], ["Admin", "Read", "Write", "List"]
        users: list[dict[str, Any]] = [{"name": "anonymous"}, {"name": "collector", "credentials": credentials}]
        config = self.folder / "s3.json"
        config.write_text(json.dumps({"identities": [{**user, "actions": actions} for user in users]}))
        volumes = (f"-dir={self.folder}", "-volume.port=8334", "-volume.max=32", "-master.volumeSizeLimitMB=256")
        options = (f"-ip={HOST}", "-s3", f"-s3.config={config}", *volumes)
        self.enter_context(running(BUILD / "seaweedfs/bin/weed", "server", *options))
        until(lambda: status_of(S3, "PUT", BUCKET) == 200, "the bucket exists", 120)

    def start_collector(self, s3_port: int = S3[1]) -> None:
        config = yaml.safe_load(block("yaml"))
        config["exporters"]["awss3"]["s3uploader"].update(endpoint=f"http://{HOST}:{s3_port}", s3_force_path_style=True)
        path = self.folder / "collector.yaml"
        path.write_text(yaml.safe_dump(config))
        env = ("AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_EC2_METADATA_DISABLED=true")
        self.collector = self.enter_context(running("env", "-i", *env, BUILD / "otelcol", "--config", path))
        until(lambda: status_of((HOST, 4318), "GET", "/"), "the Collector listens", 60)

    def kill_collector(self) -> None:
        self.collector.kill()
        self.collector.wait()

    def download(self) -> None:
        """DuckDB would fetch its S3 extension from the internet, so it reads a copy of the bucket."""
        after = ""
        while keys := re.findall("<Key>(.*?)</Key>", request(S3, "GET", f"{BUCKET}?marker={after}").body.decode()):
            for key in keys:
                path = Path(f"{self.folder}{BUCKET}/{key}")
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(request(S3, "GET", f"{BUCKET}/{quote(key)}").body)
            after = quote(keys[-1])

    def query(self, sql: str) -> Any:
        code = "import duckdb, json, sys; duckdb.sql('SET enable_progress_bar = false');"
        code += "print(json.dumps(duckdb.sql(sys.argv[1]).fetchall()))"
        local = sql.replace("s3:/", str(self.folder))
        return json.loads(subprocess.check_output([BUILD / "export-venv/bin/python", "-c", code, local]))

    def column(self, name: str, kind: str) -> list[str]:
        source = f"read_ndjson('s3:/{BUCKET}/*/*', columns = {{type: 'VARCHAR', {name}: 'VARCHAR'}})"
        return [value for (value,) in self.query(f"SELECT {name} FROM {source} WHERE type = '{kind}'")]


@pytest.fixture
def sink(tmp_path: Path) -> Iterator[Sink]:
    require_isolation()
    with Sink(tmp_path) as made:
        made.start_s3()
        made.start_collector()
        yield made


class Traffic:
    def __init__(self, cluster: Elastic) -> None:
        self.cluster = cluster
        self.keys = [new_key(n, f"team-{i}", "--user-path", f"/team-{i}")[1] for i, n in enumerate(cluster.nodes)]
        self.served: list[str] = []

    def send(self, node: Node, count: int) -> None:
        with closing(http.client.HTTPConnection(*node.proxy, timeout=60)) as connection:
            for i in range(count):
                headers = {"authorization": f"Bearer {self.keys[i % 3]}", "content-type": "application/json"}
                connection.request("POST", "/v1/chat/completions", json.dumps(CHAT).encode(), headers)
                response = connection.getresponse()
                body = response.read()
                assert response.status == 200, body
                self.served.append(response.headers["x-request-id"])

    def run(self) -> None:
        """Sends an eighth of the requests, and returns once their rows are on the disks."""
        nodes = self.cluster.running()
        with ThreadPoolExecutor(len(nodes)) as pool:
            list(pool.map(lambda node: self.send(node, REQUESTS // 8 // len(nodes)), nodes))
        eventually(lambda: self.cluster.requests(nodes[0]), len(self.served), 120)


def start(node: Node) -> None:
    for plane in PLANES:
        node.spawn(plane)
    node.wait_ready(120)


def let_pass(seconds: float, since: float) -> None:
    until(lambda: time.monotonic() >= since + seconds, "the time has passed", seconds + 10)


def await_export(cluster: Elastic) -> None:
    eventually(lambda: {export_metric(node, "lag_seconds") for node in cluster.running()}, {0}, 300)


def outage(cluster: Elastic, sink: Sink, traffic: Traffic) -> None:
    """First the Collector cannot reach S3 and dies with what it has received, then it stays down."""
    began = time.monotonic()
    sink.kill_collector()
    sink.start_collector(s3_port=S3[1] - 1)
    traffic.run()
    let_pass(OUTAGE_S / 3, began)
    sink.kill_collector()
    for stop, node in ((kill, cluster.nodes[1]), (shut_down, cluster.running()[-1])):
        traffic.run()
        stop(node)
        start(node)
    let_pass(OUTAGE_S, began)
    lag = export_metric(cluster.nodes[0], "lag_seconds")
    assert lag >= OUTAGE_S - 10
    sink.start_collector()
    returned = time.monotonic()
    await_export(cluster)
    print(f"\na lag of {lag:.0f} s was caught up in {time.monotonic() - returned:.0f} s")


def test_duckdb_computes_the_bill_of_usage_summary_despite_faults(sink: Sink) -> None:
    # A leaf that stops during the outage retries for its whole drain time.
    with elastic(**export_to(HOST), AURORA_SERVER_DRAIN_TIMEOUT="20s") as cluster:
        hubs, traffic = cluster.nodes, Traffic(cluster)
        leaves = [cluster.join(name, CLUSTER_HUB="never") for name in ("l1", "l2")]
        assert [cluster.status(leaf)["role"] for leaf in leaves] == ["leaf"] * 2
        traffic.run()
        set_price(hubs[0], 3.25)
        hubs[0].ctl("usage", "reprice", "--since", "1h")
        kill(hubs[2])
        start(hubs[2])
        traffic.run()
        new_key(leaves[0], "on-a-leaf")
        shut_down(leaves[0])  # It never returns, so only its drain saves its last records.
        cluster.join("l3", CLUSTER_HUB="never")
        traffic.run()
        outage(cluster, sink, traffic)
        traffic.run()
        let_pass(10, time.monotonic())
        kill(leaves[1])
        shutil.rmtree(leaves[1].state)
        os.mkdir(leaves[1].state)
        start(leaves[1])
        traffic.run()
        groups = cluster.get(hubs[0], "usage/summary?group_by=user_path")["groups"]
        assert {export_metric(node, "records_dropped_total") for node in cluster.running()} == {0}
        shut_down(*cluster.running())
    sink.download()
    bill, exported = sink.query(block("sql")), sink.column("request_id", "usage")
    print(f"{len(traffic.served)} requests, {len(exported)} usage records with repeats and revisions; the bill: {bill}")
    assert bill == sorted(
        [g["group"], g["requests"], g["input_tokens"], g["output_tokens"], g["cost_nano_usd"] / 1e9] for g in groups
    )
    assert sum(revision != "0" for revision in sink.column("revision", "usage")) >= REQUESTS // 8
    assert set(exported) == set(traffic.served)
    audited = {json.loads(after).get("name") for after in sink.column("after", "audit") if after}
    assert {"team-0", "team-1", "team-2", "on-a-leaf"} <= audited


def test_phoenix_shows_a_conversation_with_its_tool_calls(tmp_path: Path) -> None:
    require_isolation()
    offline = ("PHOENIX_TELEMETRY_ENABLED=false", "PHOENIX_ALLOW_EXTERNAL_RESOURCES=false", f"PHOENIX_HOST={HOST}")
    env = {"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": f"http://{HOST}:6006/v1/traces", "AURORA_TELEMETRY_CONTENT": "traces"}

    def listed(what: str) -> Any:
        return request(PHOENIX, "GET", f"/v1/projects/default/{what}").json()["data"]

    with running("env", "-i", f"HOME={tmp_path}", *offline, BUILD / "export-venv/bin/phoenix", "serve"):
        until(lambda: status_of(PHOENIX, "GET", "/healthz") == 200, "Phoenix listens", 600)
        with logging_node(free_address(), **env) as node:
            agent_turn(node, "/logged")
            (span,) = until(lambda: [s for s in listed("spans") if s["span_kind"] == "LLM"], "its span", 60)
        assert [session["session_id"] for session in listed("sessions")] == ["s-1"]
    shown = span["attributes"]  # Phoenix renders conversations from the llm.* attributes, which it derives.
    assert shown["llm.input_messages.0.message.content"] == "Mail a.txt to [EMAIL_1]"
    assert shown["llm.input_messages.1.message.tool_calls.0.tool_call.function.name"] == "read_file"
    assert shown["llm.input_messages.2.message.content"] == "the file"
    assert shown["llm.output_messages.0.message.tool_calls.0.tool_call.function.name"] == "send_mail"
    assert shown["user.id"] == "/logged/ann" and EMAIL not in str(shown)
