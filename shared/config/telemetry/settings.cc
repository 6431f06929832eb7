#include "shared/config/telemetry/settings.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "shared/base/status.h"
#include "shared/config/convert.h"
#include "shared/http/url.h"
#include "shared/tls/context.h"

namespace aurora::config {
namespace {

constexpr Rule kText{Kind::kString, 0, 0, {}};
constexpr Rule kExporter{Kind::kEnum, 0, 0, "otlp|none"};
constexpr Rule kMillis{Kind::kInt, 1, 86'400'000, {}};

#define STORE(field, from) (+[](Config& c, Value& v) { c.telemetry.field = from; })
#define TEXT(field) STORE(field, std::move(v.text))
#define MILLIS(field) STORE(field, Duration::Millis(v.integer))

constexpr Setting kTelemetry[] = {
    {"telemetry.endpoint", kText, "", TEXT(endpoint),
     "OTLP collector, such as `http://127.0.0.1:4318`; over HTTP, a path such as `/v1/traces` is appended; unset: "
     "telemetry is off",
     "OTEL_EXPORTER_OTLP_ENDPOINT"},
    {"telemetry.traces_endpoint", kText, "", TEXT(traces_endpoint),
     "Separate endpoint for traces; over HTTP, include the path", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"},
    {"telemetry.metrics_endpoint", kText, "", TEXT(metrics_endpoint),
     "Separate endpoint for metrics; over HTTP, include the path", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"},
    {"telemetry.logs_endpoint", kText, "", TEXT(logs_endpoint),
     "Separate endpoint for `telemetry.records`; over HTTP, include the path", "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT"},
    {"telemetry.records", Rule{Kind::kBool, 0, 0, {}}, "false", STORE(records, v.boolean),
     "Export usage rows and audit entries as OTLP logs, at least once"},
    {"telemetry.content", Rule{Kind::kEnum, 0, 0, "none|records|traces|all"}, "none",
     STORE(content, static_cast<ExportedContent>(v.integer)),
     "Which exports include the prompts and responses that a workflow logs"},
    {"telemetry.protocol",
     {Kind::kEnum, 0, 0, "http/protobuf|grpc"},
     "http/protobuf",
     STORE(protocol, static_cast<OtlpProtocol>(v.integer)),
     "OTLP transport",
     "OTEL_EXPORTER_OTLP_PROTOCOL"},
    {"telemetry.headers",
     {Kind::kSecret, 0, 0, {}},
     "",
     STORE(headers, crypto::Secret::Take(v.text)),
     "Headers for the collector: `name=value,name=value`, values percent-encoded",
     "OTEL_EXPORTER_OTLP_HEADERS"},
    {"telemetry.logs_headers",
     {Kind::kSecret, 0, 0, {}},
     "",
     STORE(logs_headers, crypto::Secret::Take(v.text)),
     "Separate headers for `telemetry.records`; unset: `telemetry.headers`",
     "OTEL_EXPORTER_OTLP_LOGS_HEADERS"},
    {"telemetry.timeout_ms", kMillis, "10000", MILLIS(timeout), "Timeout of one export request, in milliseconds",
     "OTEL_EXPORTER_OTLP_TIMEOUT"},
    {"telemetry.compression",
     {Kind::kEnum, 0, 0, "none|gzip"},
     "none",
     STORE(gzip, v.integer == 1),
     "Compression of exports",
     "OTEL_EXPORTER_OTLP_COMPRESSION"},
    {"telemetry.use_proxy", Rule{Kind::kBool, 0, 0, {}}, "false", STORE(use_proxy, v.boolean),
     "Reach the collector through `HTTPS_PROXY` or `HTTP_PROXY`"},
    {"telemetry.tls.ca", kText, "", TEXT(ca_file), "CA certificates (PEM) for the collector; unset: the system CAs",
     "OTEL_EXPORTER_OTLP_CERTIFICATE"},
    {"telemetry.tls.cert", kText, "", TEXT(certificate_file),
     "Client certificate chain (PEM) for mTLS with the "
     "collector",
     "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"},
    {"telemetry.tls.key", kText, "", TEXT(key_file),
     "Private key (PEM) of that "
     "certificate",
     "OTEL_EXPORTER_OTLP_CLIENT_KEY"},
    {"telemetry.service_name", kText, "", TEXT(service_name),
     "`service.name`; unset: that of the resource attributes, or `aurora`", "OTEL_SERVICE_NAME"},
    {"telemetry.resource_attributes", kText, "", TEXT(resource_attributes),
     "Attributes of this node: `key=value,key=value`, values percent-encoded", "OTEL_RESOURCE_ATTRIBUTES"},
    {"telemetry.sampler",
     {Kind::kEnum, 0, 0,
      "parentbased_always_on|always_on|always_off|traceidratio|parentbased_always_off|parentbased_traceidratio"},
     "parentbased_always_on",
     STORE(sampler, static_cast<TraceSampler>(v.integer)),
     "Which requests are traced; `parentbased_`: a caller that sends `traceparent` decides",
     "OTEL_TRACES_SAMPLER"},
    {"telemetry.sampler_arg", kText, "", TEXT(sampler_arg), "The ratio of `traceidratio`, 0 to 1; unset: 1",
     "OTEL_TRACES_SAMPLER_ARG"},
    {"telemetry.traces_exporter", kExporter, "otlp", STORE(traces, v.integer == 0), "`none`: no traces",
     "OTEL_TRACES_EXPORTER"},
    {"telemetry.metrics_exporter", kExporter, "otlp", STORE(metrics, v.integer == 0),
     "`none`: no OTLP metrics; `/metrics` is unaffected", "OTEL_METRICS_EXPORTER"},
    {"telemetry.disabled",
     {Kind::kBool, 0, 0, {}},
     "false",
     STORE(disabled, v.boolean),
     "Disables telemetry even if an endpoint is set",
     "OTEL_SDK_DISABLED"},
    {"telemetry.metrics_interval_ms", kMillis, "60000", MILLIS(metrics_interval),
     "Metric export interval, in milliseconds", "OTEL_METRIC_EXPORT_INTERVAL"},
    {"telemetry.batch.delay_ms", kMillis, "5000", MILLIS(batch_delay),
     "Maximum delay before a batch of spans is sent, in milliseconds", "OTEL_BSP_SCHEDULE_DELAY"},
    {"telemetry.batch.timeout_ms", kMillis, "30000", MILLIS(batch_timeout),
     "Timeout of a batch, including retries, in milliseconds", "OTEL_BSP_EXPORT_TIMEOUT"},
    {"telemetry.batch.queue_max",
     {Kind::kInt, 1, 1'000'000, {}},
     "2048",
     STORE(queue_max, static_cast<int>(v.integer)),
     "Maximum queued spans; more are dropped and counted",
     "OTEL_BSP_MAX_QUEUE_SIZE"},
    {"telemetry.conventions", kText, "", TEXT(conventions),
     "With `gen_ai_latest_experimental` in this list, spans and metrics have the names of the conventions after 1.41",
     "OTEL_SEMCONV_STABILITY_OPT_IN"},
};

#undef MILLIS
#undef TEXT
#undef STORE

bool IsUrl(std::string_view text) {
  const size_t scheme = text.starts_with("http://") ? 7 : text.starts_with("https://") ? 8 : 0;
  const std::string_view rest = text.substr(scheme);
  return scheme > 0 && !rest.empty() && rest.front() != '/' && rest.front() != ':' &&
         std::all_of(rest.begin(), rest.end(), [](char c) { return c > ' ' && c <= '~' && c != '@'; });
}

std::optional<double> Ratio(std::string_view text) {
  if (text.empty()) {
    return 1;
  }
  // Digits with one point; from_chars for doubles would take "inf" and exponents as well.
  double value = 0;
  double unit = 1;
  bool fraction = false;
  for (const char c : text) {
    if (c == '.' && !fraction && text.size() > 1) {
      fraction = true;
    } else if (c >= '0' && c <= '9') {
      unit = fraction ? unit / 10 : unit;
      value = fraction ? value + unit * (c - '0') : value * 10 + (c - '0');
    } else {
      return std::nullopt;
    }
  }
  return value <= 1 ? std::optional(value) : std::nullopt;
}

// Header names are tokens, and a decoded value must not end its line.
bool AreHeaders(const std::optional<Pairs>& pairs) {
  return pairs.has_value() && std::all_of(pairs->begin(), pairs->end(), [](const auto& pair) {
           return std::all_of(pair.first.begin(), pair.first.end(),
                              [](char c) {
                                return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                                       std::string_view("-_.!#$&'*+^`|~").find(c) != std::string_view::npos;
                              }) &&
                  std::all_of(pair.second.begin(), pair.second.end(), [](char c) { return c >= ' ' && c <= '~'; });
         });
}

// OTEL_EXPORTER_OTLP_HEADERS and its like have a twin for each signal, such as OTEL_EXPORTER_OTLP_TRACES_HEADERS. One
// exporter sends all signals, so a twin counts only while no other signal uses the setting.
void TakeTwins(Loading& loading, std::string_view signal) {
  const Telemetry& t = loading.config.telemetry;
  constexpr std::string_view kShared = "OTEL_EXPORTER_OTLP_";
  for (const Setting& setting : kTelemetry) {
    const bool is_headers = setting.key == "telemetry.headers";  // records have their own
    if (!setting.variable.starts_with(kShared) || setting.variable.ends_with("ENDPOINT") ||
        setting.key == "telemetry.logs_headers" || (is_headers && signal == "LOGS")) {
      continue;
    }
    const std::string twin = std::string(setting.variable).insert(kShared.size(), std::string(signal) + "_");
    Raw raw;
    if (!FromEnvironment(loading, setting.key, twin, IsSecret(setting.rule.kind), &raw)) {
      continue;
    }
    const std::array users = {!t.TracesUrl().empty(), !t.MetricsUrl().empty(), !t.LogsUrl().empty() && !is_headers};
    if (std::ranges::count(users, true) > 1) {
      loading.config.warnings.push_back(raw.source + " is ignored, because several signals are sent; set " +
                                        std::string(setting.variable) + " for all of them");
      continue;
    }
    std::string allowed;
    std::optional<Value> value = Convert(setting.rule, raw, &allowed);
    if (!value.has_value()) {
      loading.mistakes.push_back(Mistake(setting.key, setting.rule, raw, allowed));
      continue;
    }
    *std::find_if(loading.config.values.begin(), loading.config.values.end(), [&](const EffectiveValue& effective) {
      return effective.key == setting.key;
    }) = {std::string(setting.key), Display(setting.rule, *value), raw.source};
    setting.store(loading.config, *value);
    loading.raws.insert_or_assign(std::string(setting.key), std::move(raw));
  }
}

void CheckFiles(Loading& loading) {
  const Telemetry& t = loading.config.telemetry;
  if (t.certificate_file.empty() != t.key_file.empty()) {
    loading.Refuse(t.certificate_file.empty() ? "telemetry.tls.key" : "telemetry.tls.cert",
                   t.certificate_file + t.key_file,
                   "is incomplete, want telemetry.tls.cert and telemetry.tls.key together");
    return;
  }
  if (!t.ca_file.empty()) {
    CheckTrust(loading, "telemetry.tls.ca", t.ca_file);
  }
  if (t.certificate_file.empty()) {
    return;
  }
  const auto pair =
      tls::ClientContext::Create({.certificate_file = t.certificate_file, .key_file = t.key_file, .verify = false});
  if (!pair.ok()) {
    loading.Refuse("telemetry.tls.cert", t.certificate_file,
                   "is not a certificate for telemetry.tls.key: " + std::string(Std(pair.status().message())) +
                       ", want a PEM chain and its private key");
  }
}

// `own`: the signal's separate endpoint.
std::string UrlOfSignal(const Telemetry& t, bool enabled, const std::string& own, std::string_view path) {
  if (t.disabled || !enabled) {
    return "";
  }
  if (!own.empty() || t.endpoint.empty()) {
    return own;
  }
  return t.protocol == OtlpProtocol::kGrpc ? t.endpoint
                                           : t.endpoint + (t.endpoint.ends_with('/') ? "" : "/") + std::string(path);
}

// Call this before TakeTwins, so that the collector of records never gets the credential of another signal.
void CheckLogsHeaders(Loading& loading) {
  Telemetry& t = loading.config.telemetry;
  if (!t.records) {
    return;
  }
  if (!AreValidHeaders(t.logs_headers.Reveal())) {
    loading.RefuseSecret("telemetry.logs_headers",
                         "is not allowed, want name=value,name=value with percent-encoded values");
  }
  if (const auto shared = loading.raws.find("telemetry.headers");
      t.logs_headers.empty() && shared != loading.raws.end()) {
    t.logs_headers = t.headers;
    loading.raws.insert_or_assign("telemetry.logs_headers", Raw(shared->second));  // so that its file is reloaded
  }
}

void CheckRecords(Loading& loading) {
  const Telemetry& t = loading.config.telemetry;
  if (t.records && !t.disabled && loading.options.process == Process::kDataPlane && t.LogsUrl().empty()) {
    loading.Refuse("telemetry.records", "true", "has no collector, want telemetry.endpoint or telemetry.logs_endpoint");
  }
  if (t.content == ExportedContent::kRecords && !t.records) {
    loading.config.warnings.emplace_back("telemetry.content has no effect; set telemetry.records to true");
  }
}

}  // namespace

std::string Telemetry::TracesUrl() const {
  return UrlOfSignal(*this, traces, traces_endpoint, "v1/traces");
}

std::string Telemetry::MetricsUrl() const {
  return UrlOfSignal(*this, metrics, metrics_endpoint, "v1/metrics");
}

std::string Telemetry::LogsUrl() const {
  return UrlOfSignal(*this, records, logs_endpoint, "v1/logs");
}

double Telemetry::SampledRatio() const {
  return Ratio(sampler_arg).value_or(1);
}

std::optional<Pairs> ParsePairs(std::string_view text) {
  Pairs out;
  for (const std::string& part : SplitList(text)) {
    const size_t equals = part.find('=');
    std::string value;
    if (equals == std::string::npos || !http::PercentDecode(Trim(std::string_view(part).substr(equals + 1)), value)) {
      return std::nullopt;
    }
    const std::string_view key = Trim(std::string_view(part).substr(0, equals));
    if (key.empty()) {
      return std::nullopt;
    }
    out.emplace_back(key, std::move(value));
  }
  return out;
}

std::span<const Setting> TelemetrySettings() {
  return kTelemetry;
}

void CheckTelemetry(Loading& loading) {
  const Telemetry& t = loading.config.telemetry;
  const Pairs signals = {{"TRACES", t.TracesUrl()}, {"METRICS", t.MetricsUrl()}, {"LOGS", t.LogsUrl()}};
  CheckLogsHeaders(loading);
  for (const auto& [signal, url] : signals) {
    if (!url.empty()) {
      TakeTwins(loading, signal);
    }
  }
  CheckRecords(loading);
  const std::string logs_endpoint = t.records ? t.logs_endpoint : "";  // otherwise it is meant for other programs
  for (const auto& [key, url] : {std::pair("telemetry.endpoint", &t.endpoint),
                                 {"telemetry.traces_endpoint", &t.traces_endpoint},
                                 {"telemetry.metrics_endpoint", &t.metrics_endpoint},
                                 {"telemetry.logs_endpoint", &logs_endpoint}}) {
    if (!url->empty() && !IsUrl(*url)) {
      loading.Refuse(key, *url, "is not allowed, want an http:// or https:// URL without user and password");
    }
  }
  if (!Ratio(t.sampler_arg).has_value()) {
    loading.Refuse("telemetry.sampler_arg", t.sampler_arg, "is not allowed, want a number from 0 to 1, such as 0.05");
  }
  if (!AreValidHeaders(t.headers.Reveal())) {
    loading.RefuseSecret("telemetry.headers", "is not allowed, want name=value,name=value with percent-encoded values");
  }
  if (!ParsePairs(t.resource_attributes).has_value()) {
    loading.Refuse("telemetry.resource_attributes", t.resource_attributes,
                   "is not allowed, want key=value,key=value with percent-encoded values");
  }
  const bool used = !t.disabled && !(t.endpoint + t.traces_endpoint + t.metrics_endpoint + logs_endpoint).empty();
  if (used && loading.options.process == Process::kDataPlane) {
    CheckFiles(loading);
  }
  if (used) {
    return;
  }
  // The variables were set for other programs.
  const auto others =
      std::stable_partition(loading.mistakes.begin(), loading.mistakes.end(), [](const std::string& line) {
        return !line.starts_with("telemetry.") || line.find("(environment OTEL_") == std::string::npos;
      });
  std::move(others, loading.mistakes.end(), std::back_inserter(loading.config.warnings));
  loading.mistakes.erase(others, loading.mistakes.end());
}

bool AreValidHeaders(std::string_view text) {
  return AreHeaders(ParsePairs(text));
}

}  // namespace aurora::config
