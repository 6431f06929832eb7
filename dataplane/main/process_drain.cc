// Process, from a stop signal to the end of its loops.
#include <algorithm>
#include <cstdlib>

#include "dataplane/main/process.h"
#include "shared/log/log.h"

namespace aurora::server {

void Process::Stopping() {
  if (phase_ != Phase::kServing) {
    log::Warn("second stop signal: exiting immediately");
    log::Flush();
    std::_Exit(1);
  }
  log::Info("draining", {{"grace", config_.server.drain_grace}, {"timeout", config_.server.drain_timeout}});
  ops_->SetDraining();
  page_->SetDraining(true);
  for (const auto& worker : workers_) {
    worker->RetireConnections();
  }
  tick_->Start(Duration());  // it may have been slow
  phase_ = Phase::kGrace;
  phase_ends_ = uv::Loop::Now() + config_.server.drain_grace;
}

void Process::Advance() {
  const Instant now = uv::Loop::Now();
  if (phase_ == Phase::kGrace && now >= phase_ends_) {
    constexpr Duration kIdleMax = Duration::Seconds(3);
    for (const auto& worker : workers_) {
      worker->StopAccepting(std::min(config_.server.drain_grace, kIdleMax));
    }
    phase_ = Phase::kDraining;
    phase_ends_ = now + config_.server.drain_timeout;
  }
  if (phase_ != Phase::kDraining) {
    return;
  }
  const bool drained = std::all_of(workers_.begin(), workers_.end(), [](const auto& one) { return one->drained(); });
  if (!drained && now < phase_ends_) {
    return;
  }
  uint64_t cut = 0;
  for (const auto& worker : workers_) {
    worker->Stop();
    cut += worker->cut_count();
  }
  log::Info("drained", {{"cut", cut}});
  phase_ = Phase::kEnded;
  loop_.Stop();
}

}  // namespace aurora::server
