"""Traces and metrics as a collector gets them, and requests that do not care whether there is one."""

from __future__ import annotations

import json
import re
import signal
import threading
from collections.abc import Iterator
from typing import Any

import pytest
from support.collector import Collector, attributes
from support.node import Node, free_address, request, until
from support.upstream import Certificates, Connection, Scripted

PARENT = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
SECRET = "collector-secret"
SOON = {"OTEL_BSP_SCHEDULE_DELAY": "20", "OTEL_METRIC_EXPORT_INTERVAL": "100"}
ERROR = 2  # Status.code


def busy(connection: Connection, head: str, body: bytes) -> bool:
    connection.answer(b'{"error":{"message":"busy"}}', 503)
    return True


def answer(connection: Connection, head: str, body: bytes) -> bool:
    connection.answer(
        json.dumps(
            {
                "choices": [{"message": {"role": "assistant", "content": "the-answer"}, "finish_reason": "length"}],
                "usage": {"prompt_tokens": 11, "completion_tokens": 22},
            }
        )
    )
    return True


class Setup:
    """A node whose provider `first` is always busy and whose provider `second` answers."""

    def __init__(self, certificates: Certificates | None = None, **env: str) -> None:
        host = free_address()
        self.collector = Collector(host, certificates=certificates)
        self.first = Scripted({"m": busy, "broken": busy}, host=host)
        self.second = Scripted({"m": answer}, host=host)
        toml = self.first.toml("first", retries=1) + self.second.toml("second")
        env = {"OTEL_EXPORTER_OTLP_ENDPOINT": "http://{host}:4318", **SOON, **env}
        self.node = Node(toml, host=host, **{name: value.replace("{host}", host) for name, value in env.items()})
        self.node.start()
        self.key_id, self.key = self.node.create_key("traced", "--user-path", "/team/a")

    def chat(self, model: str, text: str = "the-prompt", **headers: str) -> Any:
        body = {"model": model, "messages": [{"role": "user", "content": text}]}
        all_headers = {"authorization": f"Bearer {self.key}", **headers}
        return request(self.node.proxy, "POST", "/v1/chat/completions", body, all_headers)

    def trace(self, response: Any, spans: int) -> list[Any]:
        request_id = response.headers["x-request-id"]
        until(lambda: len(self.collector.trace_of(request_id)) == spans, f"{spans} spans of {request_id}")
        return self.collector.trace_of(request_id)

    def stop(self) -> None:
        self.node.stop()
        self.collector.stop()
        self.first.stop()
        self.second.stop()


@pytest.fixture(scope="module")
def traced() -> Iterator[Setup]:
    setup = Setup(OTEL_EXPORTER_OTLP_HEADERS=f"authorization=Bearer%20{SECRET}", OTEL_RESOURCE_ATTRIBUTES="team=ml")
    try:
        yield setup
    finally:
        setup.stop()


def test_a_retried_request_has_a_span_for_each_attempt_in_its_callers_trace(traced: Setup) -> None:
    response = traced.chat("m", traceparent=PARENT, tracestate="vendor=1")
    assert response.status == 200
    own, failed, answered = traced.trace(response, 3)
    assert own.trace_id.hex() == PARENT[3:35] and own.parent_span_id.hex() == PARENT[36:52]
    assert own.name == "POST /v1/chat/completions" and own.trace_state == "vendor=1" and own.status.code != ERROR
    said = attributes(own)
    assert said["aurora.key.id"] == traced.key_id and said["aurora.user_path"] == "/team/a"
    assert said["http.response.status_code"] == 200 and said["aurora.node.id"] == "local"
    assert failed.name == answered.name == "chat m"
    assert failed.status.code == ERROR and attributes(failed)["error.type"] == "503"
    said = attributes(answered)
    assert (said["gen_ai.usage.input_tokens"], said["gen_ai.usage.output_tokens"]) == (11, 22)
    assert said["gen_ai.response.finish_reasons"] == ["length"]
    assert said["server.address"] == traced.node.host and said["server.port"] == traced.second.port
    for provider, span in ((traced.first, failed), (traced.second, answered)):
        line = re.search(r"(?im)^traceparent: (\S+)", provider.heads[-1])
        assert line and line[1] == f"00-{span.trace_id.hex()}-{span.span_id.hex()}-01"
        assert "tracestate: vendor=1" in provider.heads[-1]
    assert traced.collector.resources[-1]["service.name"] == "aurora" and traced.collector.resources[-1]["team"] == "ml"


def test_a_span_has_the_tags_of_its_request(traced: Setup) -> None:
    own = traced.trace(traced.chat("m", **{"x-aurora-tags": "env:prod, ci"}), 3)[0]
    assert attributes(own)["aurora.tags"] == ["ci", "env:prod"]
    assert "env:prod" not in traced.second.heads[-1]


def test_a_stream_says_when_its_first_chunk_came(traced: Setup) -> None:
    _, response = traced.node.open_stream(traced.key, "demo/demo-slow", words=20)
    request_id = response.headers["x-request-id"]
    response.read()
    until(lambda: len(traced.collector.trace_of(request_id)) == 2, "the stream's spans")
    said = attributes(traced.collector.trace_of(request_id)[1])
    assert said["gen_ai.request.stream"] is True and said["gen_ai.response.time_to_first_chunk"] > 0
    assert said["gen_ai.usage.output_tokens"] > 0 and said["gen_ai.response.finish_reasons"] == ["stop"]
    assert said["gen_ai.response.id"] and said["gen_ai.response.model"] == "demo-slow"
    until(lambda: list(traced.collector.points("gen_ai.client.operation.time_per_output_chunk")), "times of chunks")


def test_only_what_this_side_could_not_do_is_an_error(traced: Setup) -> None:
    response = traced.chat("broken")
    assert response.status == 503
    own = traced.trace(response, 3)[0]
    assert own.status.code == ERROR and attributes(own)["error.type"] == "503"
    response = traced.chat("there-is-none")
    assert response.status == 404
    assert traced.trace(response, 1)[0].status.code != ERROR


def test_a_malformed_context_is_ignored(traced: Setup) -> None:
    own = traced.trace(traced.chat("m", traceparent=PARENT[:-3], tracestate="vendor=1"), 3)[0]
    assert own.trace_id.hex() != PARENT[3:35] and own.parent_span_id == b"" and own.trace_state == ""


def test_metrics_count_each_attempt(traced: Setup) -> None:
    def counted(**wanted: object) -> int:
        points = traced.collector.points("gen_ai.client.operation.duration")
        return sum(p.count for said, p in points if wanted.items() <= said.items())

    assert traced.chat("m").status == 200
    failed = {"server.port": traced.first.port, "error.type": "503"}
    asked = traced.first.seen()
    until(lambda: counted(**failed) == asked, lambda: f"{asked} failed attempts, not {counted(**failed)}")
    tokens = [
        p for said, p in traced.collector.points("gen_ai.client.token.usage") if said["gen_ai.request.model"] == "m"
    ]
    assert len(tokens) == 2 and all(p.sum / p.count in (11, 22) for p in tokens)


def test_no_text_of_a_conversation_and_no_secret_leaves(traced: Setup) -> None:
    traced.trace(traced.chat("m"), 3)
    for hidden in ("the-prompt", "the-answer", traced.key, "up-secret"):
        assert hidden.encode() not in traced.collector.raw, hidden
    assert {h["authorization"] for h in traced.collector.headers} == {f"Bearer {SECRET}"}
    assert SECRET not in traced.node.log("dataplane") + traced.node.log("controlplane")
    metrics = request(traced.node.dataplane_ops, "GET", "/metrics").body.decode()
    assert SECRET not in metrics and re.search(r"(?m)^aurora_telemetry_spans_sent_total [1-9]", metrics)


def test_the_newer_names_are_sent_to_who_asks_for_them() -> None:
    setup = Setup(OTEL_SEMCONV_STABILITY_OPT_IN="http,gen_ai_latest_experimental")
    try:
        assert "gen_ai.system" not in attributes(setup.trace(setup.chat("m"), 3)[2])
        name = "gen_ai.client.inference.usage.output_tokens"
        [(said, point)] = until(lambda: list(setup.collector.points(name)), "the counter of tokens")
        assert point.as_int == 22 and said["gen_ai.token.modality"] == "unknown"
        assert setup.collector.metrics[name].sum.is_monotonic
        assert sum(p.count for _, p in setup.collector.points("gen_ai.client.inference.duration")) == 2
        assert "gen_ai.client.operation.duration" not in setup.collector.metrics
    finally:
        setup.stop()


def test_grpc_takes_the_same_packed() -> None:
    setup = Setup(
        OTEL_EXPORTER_OTLP_ENDPOINT="http://{host}:4317",
        OTEL_EXPORTER_OTLP_PROTOCOL="grpc",
        OTEL_EXPORTER_OTLP_COMPRESSION="gzip",
        OTEL_EXPORTER_OTLP_HEADERS="X-Tenant=a",
        OTEL_SERVICE_NAME="gw",
    )
    try:
        assert len(setup.trace(setup.chat("m"), 3)) == 3
        assert setup.collector.resources[-1]["service.name"] == "gw"
        assert setup.collector.headers[-1]["x-tenant"] == "a"
        until(lambda: list(setup.collector.points("gen_ai.client.token.usage")), "metrics over gRPC")
    finally:
        setup.stop()


@pytest.mark.parametrize("protocol,port", [("http/protobuf", 4318), ("grpc", 4317)])
def test_collector_and_node_know_each_other_by_certificates(protocol: str, port: int) -> None:
    certificates = Certificates()
    certificate, key = certificates.leaf("node", "DNS:node")
    setup = Setup(
        certificates,
        OTEL_EXPORTER_OTLP_ENDPOINT=f"https://{{host}}:{port}",
        OTEL_EXPORTER_OTLP_PROTOCOL=protocol,
        OTEL_EXPORTER_OTLP_CERTIFICATE=certificates.ca,
        OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE=certificate,
        OTEL_EXPORTER_OTLP_CLIENT_KEY=key,
    )
    try:
        assert setup.trace(setup.chat("m"), 3)
    finally:
        setup.stop()


def test_a_stopping_node_sends_what_is_left() -> None:
    setup = Setup(OTEL_BSP_SCHEDULE_DELAY="3600000", OTEL_METRIC_EXPORT_INTERVAL="3600000")
    try:
        response = setup.chat("m")
        assert setup.node.kill("dataplane", signal.SIGTERM) == 0
        assert len(setup.collector.trace_of(response.headers["x-request-id"])) == 3
        assert list(setup.collector.points("gen_ai.client.operation.duration"))
    finally:
        setup.stop()


@pytest.mark.parametrize("silent", [False, True])
def test_a_dead_or_silent_collector_delays_no_request(silent: bool) -> None:
    # A request that waited for an export would wait for an hour.
    hour = "3600000"
    setup = Setup(OTEL_BSP_MAX_QUEUE_SIZE="20", OTEL_BSP_EXPORT_TIMEOUT=hour, OTEL_EXPORTER_OTLP_TIMEOUT=hour)
    holds, released = threading.Event(), threading.Event()

    def hold(_number: int) -> int:
        holds.set()
        released.wait()
        return 200

    try:
        setup.trace(setup.chat("m"), 3)
        if silent:
            setup.collector.answer = hold
            until(lambda: setup.chat("m") and holds.is_set(), "the collector holds an export")
        else:
            setup.collector.stop()
        assert [setup.chat("m").status for _ in range(100)] == [200] * 100
    finally:
        released.set()
        setup.stop()


@pytest.mark.parametrize("silent", [False, True])
def test_a_dead_or_silent_collector_is_told_once(silent: bool) -> None:
    # A working collector on a busy machine must not time out.
    setup = Setup(OTEL_BSP_MAX_QUEUE_SIZE="20", OTEL_BSP_EXPORT_TIMEOUT="3500", OTEL_EXPORTER_OTLP_TIMEOUT="3000")
    node, speaks = setup.node, threading.Event()

    def dropped() -> float:
        text = request(node.dataplane_ops, "GET", "/metrics").body.decode()
        return sum(float(v) for v in re.findall(r"(?m)^aurora_telemetry_spans_dropped_total\S* (\S+)", text))

    def told(part: str) -> int:
        return sum(part in line and '"traces"' in line for line in node.log("dataplane").splitlines())

    try:
        setup.trace(setup.chat("m"), 3)
        if silent:
            setup.collector.answer = lambda number: 200 if speaks.wait(60) else 500
        else:
            setup.collector.stop()
        assert [setup.chat("m").status for _ in range(100)] == [200] * 100
        until(
            lambda: dropped() > 0 and told("does not reach its collector"),
            "drops are counted, and the log says why",
        )
        assert told("does not reach its collector") == 1, node.log("dataplane")[-3000:]
        speaks.set()
        if not silent:
            setup.collector = Collector(node.host)
        until(lambda: setup.chat("m") and told("telemetry reaches its collector again"), "the end is told")
    finally:
        speaks.set()
        setup.stop()


def test_without_an_endpoint_the_context_passes_and_nothing_runs() -> None:
    setup = Setup(OTEL_EXPORTER_OTLP_ENDPOINT="", OTEL_TRACES_EXPORTER="console")
    try:
        assert setup.chat("m", traceparent=PARENT).status == 200
        assert f"traceparent: {PARENT}" in setup.second.heads[-1]
        assert "aurora_telemetry" not in request(setup.node.dataplane_ops, "GET", "/metrics").body.decode()
        # Only a warning, because others may need the value.
        until(lambda: "OTEL_TRACES_EXPORTER" in setup.node.log("dataplane"), "the warning is logged")
        assert setup.collector.headers == []
    finally:
        setup.stop()
