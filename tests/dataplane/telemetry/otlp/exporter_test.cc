// From a loop's Recorder to the messages that a collector gets.
#include "dataplane/telemetry/otlp/exporter.h"

#include <chrono>
#include <set>

#include "opentelemetry/proto/metrics_subset.pb.h"
#include "opentelemetry/proto/trace_subset.pb.h"
#include "shared/uv/loop.h"
#include "tests/dataplane/telemetry/otlp/fake_collector.h"
#include "tests/dataplane/telemetry/tracing/make.h"
#include "tests/support/test.h"

namespace aurora::otlp {
namespace {

using testing::FakeCollector;

std::unique_ptr<Sender> HttpTo(const FakeCollector& collector, const std::string& path) {
  Collector to;
  to.url = collector.url() + path;
  return *MakeHttpSender(to);
}

// Waits until `done`, at most ten seconds.
template <class Done>
bool Until(Done done) {
  const Instant end = uv::Loop::Now() + Duration::Seconds(10);
  while (!done() && uv::Loop::Now() < end) {
    std::this_thread::yield();
  }
  return done();
}

Exporter::Options OptionsFor(size_t queue_max = 2048) {
  Exporter::Options options;
  options.resource = {{{"service.name", "aurora"}}, "1.2.3"};
  options.batches = {.delay = Duration::Millis(1), .queue_max = queue_max, .batch_max = 512};
  options.metrics_interval = Duration::Seconds(3600);
  return options;
}

TEST_CASE("a finished request arrives as spans, and at the end as metrics") {
  const FakeCollector collector([](size_t, const auto&) { return FakeCollector::Status(200); });
  const auto counts = std::make_shared<Counts>();
  Exporter exporter(OptionsFor(), counts, HttpTo(collector, "/v1/traces"), HttpTo(collector, "/v1/metrics"));
  exporter.recorder(0)->done(telemetry::MakeTrace());
  REQUIRE(Until([&] { return counts->sent == 3; }));
  exporter.Stop();
  const auto requests = collector.requests();
  REQUIRE(requests.size() == 2);
  trace::ExportRequest traces;
  REQUIRE(traces.ParseFromString(requests[0].body));
  const auto& group = traces.resource_spans(0);
  CHECK(group.resource().attributes(0).value().string_value() == "aurora");
  CHECK(group.scope_spans(0).scope().version() == "1.2.3");
  REQUIRE(group.scope_spans(0).spans_size() == 3);
  const auto& span = group.scope_spans(0).spans(0);
  CHECK(span.trace_id() == std::string("\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\2", 16));
  CHECK(span.span_id() == std::string("\0\0\0\0\0\0\0\3", 8));
  CHECK(span.parent_span_id().size() == 8);
  CHECK(group.scope_spans(0).spans(1).parent_span_id() == span.span_id());
  CHECK(group.scope_spans(0).spans(1).status().code() == trace::Status::STATUS_CODE_ERROR);
  points::ExportRequest metrics;
  REQUIRE(metrics.ParseFromString(requests[1].body));
  std::set<std::string> names;
  for (const auto& metric : metrics.resource_metrics(0).scope_metrics(0).metrics()) {
    names.insert(metric.name());
    for (const auto& point : metric.histogram().data_points()) {
      CHECK(point.bucket_counts_size() == point.explicit_bounds_size() + 1);
      CHECK(point.start_time_unix_nano() < point.time_unix_nano());
    }
  }
  CHECK(names == std::set<std::string>{"gen_ai.client.operation.duration",
                                       "gen_ai.client.operation.time_to_first_chunk", "gen_ai.client.token.usage"});
}

TEST_CASE("text that is not UTF-8 does not spoil a message") {
  const FakeCollector collector([](size_t, const auto&) { return FakeCollector::Status(200); });
  const auto counts = std::make_shared<Counts>();
  Exporter exporter(OptionsFor(), counts, HttpTo(collector, "/"), nullptr);
  auto trace = telemetry::MakeTrace();
  trace->attempts[0].model = "caf\xc3\xa9 \xff\xed\xa0\x80";
  exporter.recorder(0)->done(std::move(trace));
  REQUIRE(Until([&] { return counts->sent == 3; }));
  trace::ExportRequest traces;
  REQUIRE(traces.ParseFromString(collector.requests().at(0).body));
  CHECK(traces.resource_spans(0).scope_spans(0).spans(1).name() == "chat caf\xc3\xa9 ????");
}

TEST_CASE("a request that is not sampled has no spans, and counts in metrics") {
  const FakeCollector collector([](size_t, const auto&) { return FakeCollector::Status(200); });
  const auto counts = std::make_shared<Counts>();
  Exporter exporter(OptionsFor(), counts, HttpTo(collector, "/v1/traces"), HttpTo(collector, "/v1/metrics"));
  auto trace = telemetry::MakeTrace();
  trace->context.flags = 0;
  exporter.recorder(0)->done(std::move(trace));
  exporter.Stop();
  REQUIRE(collector.requests().size() == 1);
  CHECK(collector.requests()[0].target == "/v1/metrics");
  CHECK(counts->sent == 0);
}

TEST_CASE("what a stuck collector makes us drop is counted, and no loop waits for it") {
  std::atomic<bool> over{false};
  const FakeCollector collector([&over](size_t, const auto&) {
    while (!over) {
      std::this_thread::yield();
    }
    return FakeCollector::Status(200);
  });
  const auto counts = std::make_shared<Counts>();
  Exporter exporter(OptionsFor(30), counts, HttpTo(collector, "/"), nullptr);
  exporter.recorder(0)->done(telemetry::MakeTrace());
  REQUIRE(Until([&] { return collector.requests().size() == 1; }));
  for (int i = 0; i < 1000; ++i) {
    exporter.recorder(0)->done(telemetry::MakeTrace());
  }
  REQUIRE(Until([&] { return counts->unqueued == 3 * 990; }));
  over = true;
  exporter.Stop();
  CHECK(counts->sent == 3 * 11);
  CHECK(counts->untaken == 0);
}

TEST_CASE("a batch that the collector is too busy for is sent again") {
  const FakeCollector collector([](size_t number, const auto&) {
    return number == 1 ? FakeCollector::Status(503, "Retry-After: 0\r\n") : FakeCollector::Status(200);
  });
  const auto counts = std::make_shared<Counts>();
  Exporter exporter(OptionsFor(), counts, HttpTo(collector, "/"), nullptr);
  exporter.recorder(0)->done(telemetry::MakeTrace());
  REQUIRE(Until([&] { return counts->sent == 3; }));
  CHECK(collector.requests().size() == 2);
  CHECK(collector.requests()[0].body == collector.requests()[1].body);
  CHECK(counts->trace_errors == 1);
}

TEST_CASE("a batch that the collector refuses is lost and counted") {
  const FakeCollector collector([](size_t, const auto&) { return FakeCollector::Status(401); });
  const auto counts = std::make_shared<Counts>();
  Exporter exporter(OptionsFor(), counts, HttpTo(collector, "/"), nullptr);
  exporter.recorder(0)->done(telemetry::MakeTrace());
  REQUIRE(Until([&] { return counts->untaken == 3; }));
  CHECK(counts->sent == 0);
}

}  // namespace
}  // namespace aurora::otlp
