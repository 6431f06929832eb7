// TelemetryWiring: the export of traces and metrics to OpenTelemetry collectors (docs/telemetry.md). It does nothing
// unless an endpoint is set.
// Thread: the main thread; a recorder belongs to its loop, and the exporter has its own threads. Errors: Create names
// the setting to change. Always: its destructor sends what the loops recorded, so destroy them first.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "dataplane/server/downstream/worker.h"
#include "dataplane/telemetry/otlp/exporter.h"
#include "shared/config/config.h"
#include "shared/metrics/metrics.h"

namespace aurora::server {

class TelemetryWiring {
 public:
  static absl::StatusOr<TelemetryWiring> Create(const config::Config& config, size_t loops, std::string_view version,
                                                metrics::Registry& registry);

  void Wire(Worker::Options& worker) const;

 private:
  explicit TelemetryWiring(std::unique_ptr<otlp::Exporter> exporter) : exporter_(std::move(exporter)) {}

  std::unique_ptr<otlp::Exporter> exporter_;  // null: no telemetry is sent
};

}  // namespace aurora::server
