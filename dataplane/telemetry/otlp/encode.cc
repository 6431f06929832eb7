#include "dataplane/telemetry/otlp/encode.h"

#include <array>
#include <cmath>
#include <type_traits>

#include <google/protobuf/arena.h>

#include "opentelemetry/proto/logs_subset.pb.h"
#include "opentelemetry/proto/metrics_subset.pb.h"
#include "opentelemetry/proto/trace_subset.pb.h"
#include "shared/base/utf8.h"

namespace aurora::otlp {
namespace {

constexpr const char* kScope = "aurora";

uint64_t Nanos(int64_t us) {
  return static_cast<uint64_t>(us) * 1000;
}

// Ids are sent as big-endian bytes.
std::string Bytes(uint64_t word) {
  std::string out(8, '\0');
  for (size_t i = out.size(); i-- > 0; word >>= 8) {
    out[i] = static_cast<char>(word & 0xff);
  }
  return out;
}

// proto3 refuses text that is not UTF-8, and names of models come from clients.
void SetValue(const telemetry::Value& value, common::AnyValue& out) {
  std::visit(
      [&out](const auto& v) {
        using T = std::decay_t<decltype(v)>;
        if constexpr (std::is_same_v<T, bool>) {
          out.set_bool_value(v);
        } else if constexpr (std::is_same_v<T, int64_t>) {
          out.set_int_value(v);
        } else if constexpr (std::is_same_v<T, double>) {
          out.set_double_value(v);
        } else if constexpr (std::is_same_v<T, std::string>) {
          out.set_string_value(ValidUtf8(v));
        } else {
          for (const std::string& text : v) {
            out.mutable_array_value()->add_values()->set_string_value(ValidUtf8(text));
          }
        }
      },
      value);
}

// `key`: UTF-8. `Owner`: a message with attributes.
template <class Owner>
void AddAttribute(std::string_view key, const telemetry::Value& value, Owner& owner) {
  common::KeyValue& added = *owner.add_attributes();
  added.set_key(key.data(), key.size());
  SetValue(value, *added.mutable_value());
}

template <class Owner>
void AddText(std::string_view key, std::string_view value, Owner& owner) {
  if (!value.empty()) {
    AddAttribute(key, std::string(value), owner);
  }
}

// `Group`: ResourceSpans, ResourceMetrics or ResourceLogs. Returns its only scope.
template <class Group, class Scope>
Scope& Describe(const Resource& resource, Group& group, Scope& scope) {
  for (const auto& [key, value] : resource.attributes) {
    AddText(ValidUtf8(key), value, *group.mutable_resource());
  }
  scope.mutable_scope()->set_name(kScope);
  scope.mutable_scope()->set_version(resource.version);
  scope.set_schema_url(resource.schema_url);
  return scope;
}

void FillSpan(const telemetry::Span& from, trace::Span& to) {
  to.set_trace_id(Bytes(from.context.trace_high) + Bytes(from.context.trace_low));
  to.set_span_id(Bytes(from.context.span));
  if (from.parent != 0) {
    to.set_parent_span_id(Bytes(from.parent));
  }
  to.set_trace_state(from.tracestate);
  to.set_flags(from.context.flags);
  to.set_name(ValidUtf8(from.name));
  to.set_kind(from.client ? trace::Span::SPAN_KIND_CLIENT : trace::Span::SPAN_KIND_SERVER);
  to.set_start_time_unix_nano(Nanos(from.began_us));
  to.set_end_time_unix_nano(Nanos(from.ended_us));
  for (const telemetry::Attribute& attribute : from.attributes) {
    AddAttribute(attribute.key, attribute.value, to);
  }
  if (from.failed) {
    to.mutable_status()->set_code(trace::Status::STATUS_CODE_ERROR);
    to.mutable_status()->set_message(ValidUtf8(from.message));
  }
}

// `Data`: Sum or Histogram. Returns the new point, without its value.
template <class Data>
auto& AddPoint(const telemetry::Series& series, int64_t began_us, int64_t now_us, Data& data) {
  data.set_aggregation_temporality(points::AGGREGATION_TEMPORALITY_CUMULATIVE);
  auto& point = *data.add_data_points();
  point.set_start_time_unix_nano(Nanos(began_us));
  point.set_time_unix_nano(Nanos(now_us));
  if (series.overflow) {
    AddAttribute("otel.metric.overflow", true, point);
  } else {
    AddText("gen_ai.operation.name", series.operation, point);
    AddText("gen_ai.provider.name", series.provider, point);
    AddText("gen_ai.request.model", series.model, point);
    AddText("gen_ai.token.type", series.token_type, point);
    AddText("gen_ai.token.modality", series.modality, point);
    AddText("server.address", series.host, point);
    AddAttribute("server.port", int64_t{series.port}, point);
    AddText("error.type", series.error, point);
  }
  return point;
}

void FillPoint(const telemetry::Histogram& histogram, const telemetry::Bounds& bounds,
               points::HistogramDataPoint& point) {
  for (const double bound : bounds) {
    point.add_explicit_bounds(bound);
  }
  for (const uint64_t count : histogram.counts) {
    point.add_bucket_counts(count);
  }
  point.set_count(histogram.count);
  point.set_sum(histogram.sum);
  point.set_min(histogram.min);
  point.set_max(histogram.max);
}

}  // namespace

std::string EncodeLogs(const Resource& resource, std::span<const LogRecord> records) {
  constexpr int kSeverityInfo = 9;
  google::protobuf::Arena arena;
  auto& request = *google::protobuf::Arena::CreateMessage<logs::ExportRequest>(&arena);
  logs::ResourceLogs& group = *request.add_resource_logs();
  logs::ScopeLogs& scope = Describe(resource, group, *group.add_scope_logs());
  for (const LogRecord& record : records) {
    logs::Record& added = *scope.add_log_records();
    added.set_time_unix_nano(Nanos(record.time_us));
    added.set_severity_number(kSeverityInfo);
    added.set_event_name(record.event);
    added.mutable_body()->set_string_value(record.body);
    AddText("log.record.uid", record.uid, added);
  }
  return request.SerializeAsString();
}

std::string EncodeSpans(const Resource& resource, const std::vector<telemetry::Span>& spans) {
  google::protobuf::Arena arena;  // a batch has thousands of small parts
  auto& request = *google::protobuf::Arena::CreateMessage<trace::ExportRequest>(&arena);
  trace::ResourceSpans& group = *request.add_resource_spans();
  trace::ScopeSpans& scope = Describe(resource, group, *group.add_scope_spans());
  for (const telemetry::Span& span : spans) {
    FillSpan(span, *scope.add_spans());
  }
  return request.SerializeAsString();
}

std::string EncodeMetrics(const Resource& resource, const telemetry::GenAiMetrics& observed, int64_t began_us,
                          int64_t now_us) {
  points::ExportRequest request;
  points::ResourceMetrics& group = *request.add_resource_metrics();
  points::ScopeMetrics& scope = Describe(resource, group, *group.add_scope_metrics());
  for (const auto& [name, measured] : observed.all()) {
    const telemetry::Instrument& instrument = *measured.instrument;
    points::Metric& metric = *scope.add_metrics();
    metric.set_name(std::string(name));
    metric.set_unit(std::string(instrument.unit));
    metric.set_description(std::string(instrument.help));
    for (const auto& [series, histogram] : measured.series) {
      if (instrument.kind == telemetry::Instrument::kCounter) {
        metric.mutable_sum()->set_is_monotonic(true);
        AddPoint(series, began_us, now_us, *metric.mutable_sum()).set_as_int(std::llround(histogram.sum));
      } else {
        FillPoint(histogram, instrument.bounds(), AddPoint(series, began_us, now_us, *metric.mutable_histogram()));
      }
    }
  }
  return request.SerializeAsString();
}

telemetry::Reply ReadTaken(std::string_view response) {
  common::ExportResponse parsed;
  telemetry::Reply reply;
  if (parsed.ParseFromArray(response.data(), static_cast<int>(response.size()))) {
    reply.rejected = parsed.partial_success().rejected();
    reply.why = parsed.partial_success().error_message();
  }
  return reply;
}

}  // namespace aurora::otlp
