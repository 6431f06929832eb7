"""An OpenTelemetry collector that keeps what it gets, decoded by the protocol's own messages."""

from __future__ import annotations

import gzip
import json
import ssl
import threading
from collections.abc import Callable, Iterator
from concurrent import futures
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import grpc
from opentelemetry.proto.collector.logs.v1 import logs_service_pb2 as logs_pb
from opentelemetry.proto.collector.logs.v1 import logs_service_pb2_grpc as logs_grpc
from opentelemetry.proto.collector.metrics.v1 import metrics_service_pb2 as metrics_pb
from opentelemetry.proto.collector.metrics.v1 import metrics_service_pb2_grpc as metrics_grpc
from opentelemetry.proto.collector.trace.v1 import trace_service_pb2 as trace_pb
from opentelemetry.proto.collector.trace.v1 import trace_service_pb2_grpc as trace_grpc

from support.upstream import Certificates


def plain(value: Any) -> Any:
    kind = value.WhichOneof("value")
    return [plain(v) for v in value.array_value.values] if kind == "array_value" else getattr(value, kind)


def attributes(owner: Any) -> dict[str, Any]:
    return {a.key: plain(a.value) for a in owner.attributes}


class Collector:
    """`answer`: what HTTP requests get, a status; it may wait. `certificates`: TLS, and clients show one too."""

    def __init__(
        self, host: str, answer: Callable[[int], int] = lambda number: 200, certificates: Certificates | None = None
    ) -> None:
        self.lock = threading.Lock()
        self.spans: list[Any] = []
        self.resources: list[dict[str, Any]] = []
        self.metrics: dict[str, Any] = {}
        self.headers: list[dict[str, str]] = []
        self.raw = b""
        self.records: list[dict[str, Any]] = []
        self.body_max = 20 << 20
        self.retry_after = ""
        self.poison = b""  # a request that contains it gets 500
        self.page = b""  # a proxy returns it instead of passing requests on
        self.answer = answer
        self.over = False
        collector = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["content-length"]))
                if collector.over:  # a kept connection outlives its server
                    self.close_connection = True
                    return
                with collector.lock:
                    collector.headers.append({k.lower(): v for k, v in self.headers.items()})
                    number = len(collector.headers)
                status = 413 if len(body) > collector.body_max else collector.answer(number)
                status = 500 if collector.poison and collector.poison in body else status
                page = collector.page
                if status == 200 and not page:
                    collector.take(self.path, gzip.decompress(body) if self.headers["content-encoding"] else body)
                self.send_response(status)
                if collector.retry_after:
                    self.send_header("retry-after", collector.retry_after)
                self.send_header("content-length", str(len(page)))
                self.end_headers()
                self.wfile.write(page)

            def log_message(self, format: str, *args: object) -> None:
                pass

        self.http = ThreadingHTTPServer((host, 4318), Handler)
        self.http.daemon_threads = True
        if certificates:
            files = certificates.leaf("collector", f"IP:{host}")
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*files)
            context.load_verify_locations(certificates.ca)
            context.verify_mode = ssl.CERT_REQUIRED
            self.http.socket = context.wrap_socket(self.http.socket, server_side=True)
        threading.Thread(target=self.http.serve_forever, daemon=True).start()
        self.grpc = grpc.server(futures.ThreadPoolExecutor(4))
        trace_grpc.add_TraceServiceServicer_to_server(Traces(self), self.grpc)
        metrics_grpc.add_MetricsServiceServicer_to_server(Metrics(self), self.grpc)
        logs_grpc.add_LogsServiceServicer_to_server(Logs(self), self.grpc)
        if certificates:
            certificate, key, ca = (Path(path).read_bytes() for path in (*files, certificates.ca))
            credentials = grpc.ssl_server_credentials([(key, certificate)], ca, require_client_auth=True)
            assert self.grpc.add_secure_port(f"{host}:4317", credentials)
        else:
            assert self.grpc.add_insecure_port(f"{host}:4317")
        self.grpc.start()

    def take(self, path: str, body: bytes) -> None:
        with self.lock:
            self.raw += body
            if path == "/v1/traces":
                for group in trace_pb.ExportTraceServiceRequest.FromString(body).resource_spans:
                    self.resources.append(attributes(group.resource))
                    self.spans += [span for scope in group.scope_spans for span in scope.spans]
            elif path == "/v1/logs":
                for log in logs_pb.ExportLogsServiceRequest.FromString(body).resource_logs[0].scope_logs[0].log_records:
                    record = json.loads(log.body.string_value)
                    assert attributes(log) == {"log.record.uid": record["id"]}
                    self.records.append(record)
            else:
                assert path == "/v1/metrics", path
                for resource in metrics_pb.ExportMetricsServiceRequest.FromString(body).resource_metrics:
                    self.metrics.update({m.name: m for scope in resource.scope_metrics for m in scope.metrics})

    def trace_of(self, request_id: str) -> list[Any]:
        """The request's own span, then its attempts in order; [] until all are there."""
        with self.lock:
            own = [s for s in self.spans if attributes(s).get("aurora.request.id") == request_id]
            attempts = [s for s in self.spans if own and s.parent_span_id == own[0].span_id]
        return own + sorted(attempts, key=lambda s: s.start_time_unix_nano)

    def find(self, **fields: Any) -> list[dict[str, Any]]:
        """The exported records with these values."""
        with self.lock:
            return [record for record in self.records if fields.items() <= record.items()]

    def points(self, name: str) -> Iterator[tuple[dict[str, Any], Any]]:
        with self.lock:
            found = self.metrics.get(name)
        for point in (*found.histogram.data_points, *found.sum.data_points) if found else ():
            yield attributes(point), point

    def stop(self) -> None:
        self.over = True
        self.http.shutdown()
        self.http.server_close()
        self.grpc.stop(None)


class Service:
    def __init__(self, collector: Collector) -> None:
        self.collector = collector

    def keep(self, path: str, request: Any, context: grpc.ServicerContext) -> None:
        with self.collector.lock:
            self.collector.headers.append(dict(context.invocation_metadata()))
        self.collector.take(path, request.SerializeToString())


class Traces(Service, trace_grpc.TraceServiceServicer):
    def Export(self, request: Any, context: grpc.ServicerContext) -> Any:
        self.keep("/v1/traces", request, context)
        return trace_pb.ExportTraceServiceResponse()


class Metrics(Service, metrics_grpc.MetricsServiceServicer):
    def Export(self, request: Any, context: grpc.ServicerContext) -> Any:
        self.keep("/v1/metrics", request, context)
        return metrics_pb.ExportMetricsServiceResponse()


class Logs(Service, logs_grpc.LogsServiceServicer):
    def Export(self, request: Any, context: grpc.ServicerContext) -> Any:
        self.keep("/v1/logs", request, context)
        return logs_pb.ExportLogsServiceResponse()
