// Telemetry: where a data plane sends its traces, metrics and records, and which (docs/reference/telemetry.md,
// docs/reference/export.md).
// Source: the environment variables of OpenTelemetry's specification and of its OTLP exporter. They serve all programs
// of a machine, so a value that this one does not take is an error only once an endpoint is set.
// Thread: a value. Always: after Load, endpoints are http:// or https:// URLs, and headers and attributes can be
// parsed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "shared/base/time.h"
#include "shared/crypto/secret.h"

namespace aurora::config {

enum class OtlpProtocol : uint8_t { kHttp, kGrpc };
enum class TraceSampler : uint8_t {
  kParentAlwaysOn,
  kAlwaysOn,
  kAlwaysOff,
  kRatio,
  kParentAlwaysOff,
  kParentRatio,
};

enum class ExportedContent : uint8_t { kNone, kRecords, kTraces, kAll };

struct Telemetry {
  std::string endpoint;
  std::string traces_endpoint;  // of traces alone; over HTTP with its path
  std::string metrics_endpoint;
  std::string logs_endpoint;
  OtlpProtocol protocol = OtlpProtocol::kHttp;
  crypto::Secret headers;       // "name=value,…", values percent-encoded
  crypto::Secret logs_headers;  // replace them for records
  Duration timeout = Duration::Seconds(10);
  bool gzip = false;
  bool use_proxy = false;
  std::string ca_file;
  std::string certificate_file;  // this node's, with key_file
  std::string key_file;
  std::string service_name;  // "" = service.name of the attributes, or "aurora"
  std::string resource_attributes;
  TraceSampler sampler = TraceSampler::kParentAlwaysOn;
  std::string sampler_arg;
  bool traces = true;
  bool metrics = true;
  bool records = false;
  ExportedContent content = ExportedContent::kNone;
  bool disabled = false;
  Duration metrics_interval = Duration::Seconds(60);
  Duration batch_delay = Duration::Seconds(5);
  Duration batch_timeout = Duration::Seconds(30);
  int queue_max = 2048;
  std::string conventions;

  // Where each signal goes; "" = nowhere.
  std::string TracesUrl() const;
  std::string MetricsUrl() const;
  std::string LogsUrl() const;
  bool HasContentIn(ExportedContent signal) const { return content == signal || content == ExportedContent::kAll; }
  double SampledRatio() const;  // of the two samplers by ratio
};

using Pairs = std::vector<std::pair<std::string, std::string>>;

// "key=value,key=value" with percent-encoded values, as W3C baggage writes them. nullopt: a part is no pair.
std::optional<Pairs> ParsePairs(std::string_view text);

}  // namespace aurora::config
