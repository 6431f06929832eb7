#include "dataplane/main/telemetry_wiring.h"

#include <algorithm>
#include <string>

#include "shared/config/secret_file.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"

namespace aurora::server {
namespace {

telemetry::Sampling SamplingFrom(const config::Telemetry& settings) {
  switch (settings.sampler) {
    case config::TraceSampler::kParentAlwaysOn:
      return {.by_parent = true, .ratio = 1};
    case config::TraceSampler::kAlwaysOn:
      return {.by_parent = false, .ratio = 1};
    case config::TraceSampler::kAlwaysOff:
      return {.by_parent = false, .ratio = 0};
    case config::TraceSampler::kRatio:
      return {.by_parent = false, .ratio = settings.SampledRatio()};
    case config::TraceSampler::kParentAlwaysOff:
      return {.by_parent = true, .ratio = 0};
    case config::TraceSampler::kParentRatio:
      return {.by_parent = true, .ratio = settings.SampledRatio()};
  }
  return {};
}

otlp::Resource ResourceFrom(const config::Config& config, std::string_view version) {
  otlp::Resource resource;
  resource.version = version;
  resource.attributes = config::ParsePairs(config.telemetry.resource_attributes).value_or(config::Pairs{});
  const auto add = [&resource](std::string_view key, std::string_view value, bool wins) {
    auto& all = resource.attributes;
    const auto at = std::find_if(all.begin(), all.end(), [key](const auto& pair) { return pair.first == key; });
    if (at == all.end()) {
      all.emplace_back(key, value);
    } else if (wins) {
      at->second = value;
    }
  };
  const std::string& name = config.telemetry.service_name;
  add("service.name", name.empty() ? "aurora" : name, !name.empty());
  add("service.version", version, false);
  add("service.instance.id", config.cluster.node_id, false);
  add("telemetry.sdk.name", "aurora", true);
  add("telemetry.sdk.language", "cpp", true);
  add("telemetry.sdk.version", version, true);
  return resource;
}

// Replaces its sender when the file with the collector's headers has changed.
class ReloadingSender final : public otlp::Sender {
 public:
  using Make = std::function<absl::StatusOr<std::unique_ptr<otlp::Sender>>(const crypto::Secret& headers)>;

  ReloadingSender(std::unique_ptr<otlp::Sender> first, std::shared_ptr<const config::SecretFile> headers, Make make)
      : sender_(std::move(first)), headers_(std::move(headers)), make_(std::move(make)) {}

  telemetry::Reply Send(std::string_view message, Duration timeout, const std::atomic<bool>& cancel) override {
    if (const uint64_t version = headers_->version(); version != version_) {
      if (auto next = make_(headers_->value()); next.ok()) {
        sender_ = *std::move(next);
        version_ = version;
      }
    }
    return sender_->Send(message, timeout, cancel);
  }

 private:
  std::unique_ptr<otlp::Sender> sender_;
  const std::shared_ptr<const config::SecretFile> headers_;
  const Make make_;
  uint64_t version_ = 0;
};

// `url` "": null.
absl::StatusOr<std::unique_ptr<otlp::Sender>> SenderFor(const config::Config& config, std::string url,
                                                        otlp::Signal signal, std::string_view version) {
  if (url.empty()) {
    return nullptr;
  }
  const config::Telemetry& settings = config.telemetry;
  otlp::Collector collector;
  collector.url = std::move(url);
  collector.gzip = settings.gzip;
  collector.ca_file = settings.ca_file;
  collector.certificate_file = settings.certificate_file;
  collector.key_file = settings.key_file;
  collector.version = version;
  if (settings.use_proxy) {
    AURORA_ASSIGN_OR_RETURN(collector.proxies, httpclient::ProxyRules::Create(config.proxy));
  }
  const bool grpc = settings.protocol == config::OtlpProtocol::kGrpc;
  auto make = [collector, grpc, signal](const crypto::Secret& headers) mutable {
    collector.headers = config::ParsePairs(headers.Reveal()).value_or(config::Pairs{});
    return grpc ? otlp::MakeGrpcSender(collector, signal) : otlp::MakeHttpSender(collector);
  };
  const bool logs = signal == otlp::Signal::kLogs;
  AURORA_ASSIGN_OR_RETURN(std::unique_ptr<otlp::Sender> sender, make(logs ? settings.logs_headers : settings.headers));
  if (auto file = config::FindSecretFile(config, logs ? "telemetry.logs_headers" : "telemetry.headers");
      file != nullptr) {
    return std::make_unique<ReloadingSender>(std::move(sender), std::move(file), std::move(make));
  }
  return sender;
}

}  // namespace

absl::StatusOr<TelemetryWiring> TelemetryWiring::Create(const config::Config& config, size_t loops,
                                                        std::string_view version, metrics::Registry& registry) {
  const config::Telemetry& settings = config.telemetry;
  const std::string traces_url = settings.TracesUrl();
  const std::string metrics_url = settings.MetricsUrl();
  if (traces_url.empty() && metrics_url.empty()) {
    return TelemetryWiring(nullptr, false);
  }
  AURORA_ASSIGN_OR_RETURN(auto traces, SenderFor(config, traces_url, otlp::Signal::kTraces, version));
  AURORA_ASSIGN_OR_RETURN(auto metrics, SenderFor(config, metrics_url, otlp::Signal::kMetrics, version));
  otlp::Exporter::Options options;
  options.loops = loops;
  options.resource = ResourceFrom(config, version);
  const bool latest = settings.conventions.find("gen_ai_latest_experimental") != std::string::npos;
  options.resource.schema_url = latest ? "" : "https://opentelemetry.io/schemas/1.41.0";
  options.spans = {.node_id = config.cluster.node_id,
                   .tls = config.server.tls.enabled(),
                   .conventions = latest ? telemetry::Conventions::kLatest : telemetry::Conventions::kV141};
  options.sampling = SamplingFrom(settings);
  options.batches = {.delay = settings.batch_delay, .queue_max = static_cast<size_t>(settings.queue_max)};
  options.metrics_interval = settings.metrics_interval;
  options.timeout = settings.timeout;
  options.give_up = settings.batch_timeout;
  options.seed = crypto::RandomU64();
  const auto counts = std::make_shared<otlp::Counts>();
  registry.Add(counts);
  auto exporter = std::make_unique<otlp::Exporter>(std::move(options), counts, std::move(traces), std::move(metrics));
  log::Info("telemetry is sent", {{"traces", traces_url}, {"metrics", metrics_url}});
  return TelemetryWiring(std::move(exporter),
                         !traces_url.empty() && settings.HasContentIn(config::ExportedContent::kTraces));
}

void TelemetryWiring::Wire(Worker::Options& worker) const {
  worker.recorder = exporter_ == nullptr ? nullptr : exporter_->recorder(worker.index);
  if (content_) {
    worker.texts.transcribe = std::bind_front(&otlp::Exporter::SetTranscript, exporter_.get(), worker.index);
  }
}

absl::Status ExportWiring::Start(const config::Config& config, std::string_view version, metrics::Registry& registry,
                                 rolepage::DataPage& page) {
  const config::Telemetry& settings = config.telemetry;
  AURORA_ASSIGN_OR_RETURN(auto sender, SenderFor(config, settings.LogsUrl(), otlp::Signal::kLogs, version));
  if (sender == nullptr) {
    return absl::OkStatus();
  }
  records::Exporter::Options options;
  options.backlog = {.state_dir = config.storage.state_dir,
                     .node_id = config.cluster.node_id,
                     .content = settings.HasContentIn(config::ExportedContent::kRecords),
                     .keys_of_tokens = people::KeysOfTokens(config.server.jwt)};
  options.resource = ResourceFrom(config, version);
  options.interval = std::min(options.interval, settings.batch_delay);
  options.timeout = settings.timeout;
  options.disk_stays = config.cluster.hub != config::HubChoice::kNever;
  options.on_lag = [&page](int64_t oldest_us) { page.SetExport(true, oldest_us); };
  options.on_dropped = [&page] { page.SetExportLost(rolepage::BoottimeNs()); };
  const auto counts = std::make_shared<records::Counts>();
  registry.Add(counts);
  page_ = &page;
  exporter_ = std::make_unique<records::Exporter>(std::move(options), counts, std::move(sender));
  log::Info("records are exported", {{"logs", settings.LogsUrl()}});
  return absl::OkStatus();
}

void ExportWiring::Stop(Instant drain_ends) {
  if (exporter_ != nullptr) {
    exporter_->Drain(std::max(drain_ends, uv::Loop::Now() + otlp::Exporter::kFlushMax));
    exporter_.reset();
    page_->SetExport(false, 0);  // the next data plane may be of a release that would not clear it
  }
}

}  // namespace aurora::server
