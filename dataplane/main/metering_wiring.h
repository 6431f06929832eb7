// MeteringWiring: the way of usage records from the loops into traffic.db (docs/reference/usage.md): a ring for each
// loop, and the writer. The role page reports usage that is lost or not written.
// Thread: the main thread; after Start any thread may use writer(). Errors: logged. Always: the loops have no policy
// before Start, so nothing needs the writer earlier.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "dataplane/base/types/usage_clock.h"
#include "dataplane/main/control_calls.h"
#include "dataplane/server/downstream/worker.h"
#include "dataplane/telemetry/metering/failure_counts.h"
#include "dataplane/telemetry/metering/guardrail_log.h"
#include "dataplane/telemetry/metering/secrets.h"
#include "dataplane/telemetry/metering/writer.h"
#include "shared/config/config.h"
#include "shared/rolepage/data_page.h"

namespace aurora::server {

class MeteringWiring {
 public:
  MeteringWiring(const config::Config& config, rolepage::DataPage& page) : config_(config), page_(page) {}

  void Wire(Worker::Options& worker);
  void AddCalls(ControlCalls& calls) const;
  // Call this after the last Wire. `on_unpriced` runs on the writer's thread.
  void Start(std::function<void(const model::UsageRecord&)> on_unpriced);
  // Writes what is left and ends the writer's thread, if it was started.
  void Stop();

  metering::Writer& writer() const { return *writer_; }
  model::UsageClock& clock() { return clock_; }
  // Returns the present by that clock, in Unix microseconds. Any thread may call it.
  int64_t NowUs() const;

 private:
  void ReportUsageHealth(metering::Options& options);
  void RecallSecretEvents(const std::string& traffic_path);
  void ReportSecrets(const metering::UsageRing& ring, size_t count);

  const config::Config& config_;
  rolepage::DataPage& page_;
  model::UsageClock clock_;
  std::vector<std::unique_ptr<metering::UsageRing>> rings_;  // one per loop
  metering::FailureCounts failures_;
  metering::GuardrailLog guardrail_log_;
  metering::SecretEvents secret_events_;
  std::unique_ptr<metering::Writer> writer_;
  std::atomic<metering::Writer*> started_writer_ = nullptr;  // The loops reject requests before Start too.
};

}  // namespace aurora::server
