#include "dataplane/main/capacity_wiring.h"

#include <chrono>
#include <utility>

#include "dataplane/routing/pacing/metrics.h"
#include "dataplane/routing/pacing/report_codec.h"
#include "shared/crypto/random.h"

namespace aurora::server {

CapacityWiring::CapacityWiring(uv::Loop& loop, const Workers& workers, const PublishedSnapshots& snapshots,
                               int64_t body_bytes)
    : snapshots_(snapshots), pools_(loop, [&workers](const pool::PoolResolver::Published& pools) {
        for (const auto& worker : workers.all()) {
          worker->Post([&context = worker->state().context, pools] { context.pools = pools; });
        }
      }) {
  const int64_t unix_us = std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1);
  const capacity::Pacer::Options options{.waiting_bytes_max = static_cast<uint64_t>(body_bytes / 4),
                                         .unix_offset = Instant::FromMicros(unix_us) - uv::Loop::Now(),
                                         .seed = crypto::RandomU64()};
  driver_ = std::make_unique<capacity::Driver>(options, [this](const capacity::Envelope& envelope) {
    if (limits::Driver* const limits = limits_) {
      limits->SendReport(envelope.to, capacity::EncodeReport(envelope.report));
    }
  });
}

void CapacityWiring::Wire(limits::DriverOptions& limits) const {
  limits.on_peers = [this](capacity::Peers peers) {
    driver_->With([&peers](capacity::Pacer& pacer, Instant now) { pacer.SetPeers(std::move(peers), now); });
  };
  limits.on_report = [this](capacity::NodeId from, std::string_view bytes) {
    if (const std::optional<capacity::Report> report = capacity::DecodeReport(bytes)) {
      driver_->With([&](capacity::Pacer& pacer, Instant now) { pacer.Receive(from, *report, now); });
    }
  };
}

void CapacityWiring::ResolvePools() {
  if (const std::shared_ptr<const model::Catalog> catalog = snapshots_.Catalog()) {
    pools_.Look(*catalog, uv::Loop::Now());
  }
}

void CapacityWiring::CollectInto(metrics::Families& families) const {
  std::vector<capacity::QuotaStatus> quotas;
  capacity::Pacer::Tallies tallies;
  driver_->With([&](const capacity::Pacer& pacer, Instant now) {
    quotas = pacer.Status(now);
    tallies = pacer.tallies();
  });
  capacity::CollectMetrics(std::move(quotas), tallies, *pools_.pools(), families);
}

}  // namespace aurora::server
