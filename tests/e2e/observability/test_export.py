"""Usage rows, audit entries and logged prompts reach a collector, whatever happens to it or to the node."""

from __future__ import annotations

import json
import re
import signal
import sqlite3
import time
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest
from support.collector import Collector, attributes
from support.elastic import elastic, new_key, shut_down
from support.exporting import EMAIL, MANUAL, agent_turn, export_metric, export_to, logging_node, set_price
from support.node import Node, free_address, until
from support.released import admin

from observability.test_webhooks import SECRET, receiver  # noqa: F401


class Rig:
    def __init__(self, node: Node, sink: Collector) -> None:
        self.node, self.sink = node, sink
        self.key_id, self.key = node.create_key("exported", "--user-path", "/logged")
        self.env = dict(node.extra_env)

    def chat(self, text: str = "hello") -> str:
        """Returns the id of the request once its row is on the disk."""
        request_id = str(self.node.chat(self.key, text=text).headers["x-request-id"])
        until(lambda: self.node.ctl("requests", "get", request_id, check=False).returncode == 0, "its row", 30)
        return request_id

    def record(self, kind: str, /, **fields: Any) -> Any:
        return until(lambda: self.sink.find(type=kind, **fields), f"a record of {kind} with {fields}", 30)[-1]

    def status(self) -> Any:
        return json.loads(self.node.ctl("status", check=False).stdout)

    def restart(self, signum: int = signal.SIGKILL, **env: str) -> None:
        self.node.kill("dataplane", signum)
        self.node.extra_env = {**self.env, **env}
        self.node.spawn("dataplane")
        self.node.wait_ready()


@pytest.fixture(scope="module")
def shared() -> Iterator[Rig]:
    host = free_address()
    sink = Collector(host)
    env = {"AURORA_TELEMETRY_RECORDS": "true", "AURORA_TELEMETRY_CONTENT": "all"}
    try:
        with logging_node(host, OTEL_EXPORTER_OTLP_ENDPOINT=f"http://{host}:4318", **env) as node:
            yield Rig(node, sink)
    finally:
        sink.stop()


@pytest.fixture
def rig(shared: Rig) -> Rig:
    shared.sink.answer, shared.sink.body_max, shared.sink.retry_after = lambda _: 200, 1 << 20, ""
    shared.restart(signal.SIGTERM)
    return shared


def documented(heading: str) -> set[str]:
    section = MANUAL.split(f"# {heading}\n")[1].split("\n#")[0]
    return set(re.findall(r"`(\w+)`", "".join(re.findall(r"^\|[^|]*", section, re.M))))


def test_records_have_the_documented_fields_and_the_values_of_the_log(rig: Rig) -> None:
    request_id = rig.chat()
    usage = rig.record("usage", request_id=request_id)
    audit = rig.record("audit", entity_id=rig.key_id, kind="AuthKey")
    assert json.loads(audit["after"])["name"] == "exported"
    for record in (usage, audit, rig.record("content", request_id=request_id, time=usage["time"])):
        assert set(record) == documented("Schema") | documented(record["type"].title())
    (logged,) = [row for row in admin(rig.node, "GET", "usage/log")["entries"] if row["request_id"] == request_id]
    logged["unpriced"] = not logged["cost_source"]
    assert {name: usage[name] for name in documented("Usage")} == {name: logged[name] for name in documented("Usage")}
    assert rig.key.encode() not in rig.sink.raw


@pytest.mark.parametrize("status", [200, 400, 401, 500, 503])
def test_an_outage_and_a_crash_lose_nothing_and_status_shows_the_lag(rig: Rig, status: int) -> None:
    rig.sink.answer = lambda _: status
    rig.sink.page = b"<html>Sign in</html>"
    ids = [rig.chat() for _ in range(3)]
    rig.restart()
    until(lambda: rig.status()["export_lag_seconds"] > 0 < export_metric(rig.node, "errors_total"), "a lag", 30)
    rig.sink.answer, rig.sink.page = lambda _: 200, b""
    assert len({rig.record("usage", request_id=one)["id"] for one in ids}) == 3
    until(lambda: rig.status()["export_lag_seconds"] == 0, "no lag", 30)
    assert export_metric(rig.node, "records_dropped_total") == 0


def test_retry_after_is_followed(rig: Rig) -> None:
    rig.restart(OTEL_TRACES_EXPORTER="none", OTEL_METRICS_EXPORTER="none")
    times = []

    def busy_once(_: int) -> int:
        times.append(time.monotonic())
        return 429 if len(times) == 1 else 200

    rig.sink.answer, rig.sink.retry_after = busy_once, "2"
    rig.record("usage", request_id=rig.chat())
    assert times[1] - times[0] >= 2


def test_a_repriced_row_is_sent_again_with_a_higher_revision(rig: Rig) -> None:
    first = rig.record("usage", request_id=rig.chat())
    set_price(rig.node, 7)
    rig.node.ctl("usage", "reprice", "--since", "1h")
    cost = 7000 * (first["input_tokens"] + 3 * first["output_tokens"])
    assert rig.record("usage", id=first["id"], cost_nano_usd=cost)["revision"] > first["revision"]


def test_a_node_drains_its_export_when_it_stops_also_over_grpc(rig: Rig) -> None:
    grpc = {"OTEL_EXPORTER_OTLP_PROTOCOL": "grpc", "OTEL_EXPORTER_OTLP_ENDPOINT": f"http://{rig.node.host}:4317"}
    rig.restart(OTEL_BSP_SCHEDULE_DELAY="5000", **grpc)
    request_id = rig.node.chat(rig.key).headers["x-request-id"]
    rig.restart(signal.SIGTERM, AURORA_TELEMETRY_RECORDS="false")
    assert rig.sink.find(type="usage", request_id=request_id)
    assert rig.status().get("export_lag_seconds") is None


def test_a_dead_collector_does_not_keep_a_node_from_stopping(rig: Rig) -> None:
    rig.restart(OTEL_EXPORTER_OTLP_LOGS_ENDPOINT=f"http://{rig.node.host}:4319", OTEL_EXPORTER_OTLP_TIMEOUT="500")
    request_id = rig.chat()
    rig.restart(signal.SIGTERM)
    assert "some records are not exported" in rig.node.log("dataplane")
    rig.record("usage", request_id=request_id)


def test_a_leaf_that_stops_waits_for_the_collector() -> None:
    host = free_address()
    sink = Collector(host)
    env = {"OTEL_EXPORTER_OTLP_LOGS_ENDPOINT": f"http://{host}:4318/v1/logs", "OTEL_EXPORTER_OTLP_TIMEOUT": "1000"}
    try:
        with elastic(names=["hub"]) as cluster:
            leaf = cluster.join("leaf", CLUSTER_HUB="never", AURORA_TELEMETRY_RECORDS="true", **env)
            sink.answer = lambda _: 503
            request_id = leaf.chat(new_key(leaf, "app")[1]).headers["x-request-id"]
            recovers_at = len(sink.headers) + 12
            sink.answer = lambda number: 503 if number < recovers_at else 200
            shut_down(leaf)
            assert sink.find(type="usage", request_id=request_id)
    finally:
        sink.stop()


def test_a_record_that_never_fits_is_reported_and_holds_up_no_other(rig: Rig) -> None:
    rig.sink.body_max = 8000
    large, small = rig.chat("long " * 2000), rig.chat()
    rig.record("content", request_id=small)
    notice = rig.record("rejection", time=rig.record("usage", request_id=large)["time"])
    assert set(notice) == documented("Schema") | documented("Rejection")
    assert export_metric(rig.node, 'records_dropped_total{reason="rejected"}') == 1


def test_a_record_that_always_gets_500_is_reported_and_holds_up_no_other(rig: Rig) -> None:
    rig.sink.poison = b"indigestible"
    bad, good = rig.chat("indigestible"), rig.chat()
    rig.record("content", request_id=good)
    rig.record("rejection", time=rig.record("usage", request_id=bad)["time"])
    until(lambda: export_metric(rig.node, 'records_dropped_total{reason="rejected"}') == 1, "it is counted", 30)


def test_a_stall_and_a_loss_reach_other_nodes_and_webhooks(receiver: Any) -> None:  # noqa: F811
    sink = Collector(host := free_address(), lambda _: 401)
    try:
        with elastic(names=["hub"]) as cluster:
            [hub] = cluster.nodes
            admin(hub, "PUT", "webhooks/ops", {"url": receiver.url, "secret": SECRET})
            leaf = cluster.join("leaf", CLUSTER_HUB="never", OTEL_BSP_SCHEDULE_DELAY="50", **export_to(host))
            leaf.chat(new_key(leaf, "app")[1])

            def is_reported() -> bool:
                db.execute("UPDATE usage_batch SET first_id = first_id - 60000000")  # a minute passes
                return "the export of leaf is stalled" in hub.ctl("status", check=False).stderr

            with closing(sqlite3.connect(f"{leaf.state}/traffic.db", timeout=30, isolation_level=None)) as db:
                until(is_reported, "the hub warns", 60)
                db.execute("DELETE FROM usage_batch")
            until(lambda: receiver.of("export_stalled") and receiver.of("export_records_lost"), "both are sent", 60)
            sink.answer = lambda _: 200
    finally:
        sink.stop()


def test_status_warns_of_an_old_backlog_and_reports_its_deletion(rig: Rig) -> None:
    rig.sink.answer = lambda _: 503
    rig.chat()
    with closing(sqlite3.connect(f"{rig.node.state}/traffic.db", timeout=30, isolation_level=None)) as db:
        db.execute("UPDATE usage_batch SET first_id = first_id - 60000000")
        until(lambda: "the export of records is" in str(rig.status()["warnings"]), "the status warns", 30)
        db.execute("DELETE FROM usage_batch")  # as retention does, which runs only once a minute
    until(lambda: "before the collector stored them" in str(rig.status()["reasons"]), "the status reports it", 30)
    until(lambda: export_metric(rig.node, 'records_dropped_total{reason="retention"}') == 1, "it is counted", 30)


def test_a_usage_record_names_its_person_session_and_tags(rig: Rig) -> None:
    usage = rig.record("usage", request_id=agent_turn(rig.node, "/team"))
    assert (usage["user_path"], usage["session"], usage["tags"]) == ("/team/ann", "s-1", ["ci", "env:prod"])


def attempt_of(rig: Rig, request_id: str) -> dict[str, Any]:
    return attributes(until(lambda: rig.sink.trace_of(request_id), "its trace", 30)[-1])


def test_content_is_exported_as_the_guardrails_left_it(rig: Rig) -> None:
    request_id = agent_turn(rig.node, "/logged")
    span = attempt_of(rig, request_id)
    assert (span["session.id"], span["user.id"]) == ("s-1", "/logged/ann")
    assert [message["role"] for message in json.loads(span["gen_ai.input.messages"])] == ["user", "assistant", "tool"]
    call = {"type": "tool_call", "id": "c2", "name": "send_mail", "arguments": {"to": "[EMAIL_1]"}}
    assert json.loads(span["gen_ai.output.messages"])[0]["parts"] == [call]
    assert "[EMAIL_1]" in rig.record("content", request_id=request_id)["response"]
    assert EMAIL.encode() not in rig.sink.raw


@pytest.mark.parametrize(("path", "content"), [("/other", "all"), ("/logged", "none")])
def test_content_needs_both_the_workflow_and_the_setting(rig: Rig, path: str, content: str) -> None:
    rig.restart(AURORA_TELEMETRY_CONTENT=content)
    request_id = agent_turn(rig.node, path)
    assert "a.txt" not in str(attempt_of(rig, request_id))
    rig.restart(signal.SIGTERM)
    assert {record["type"] for record in rig.sink.find(request_id=request_id)} == {"usage"}
