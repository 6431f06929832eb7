#include "dataplane/main/metering_wiring.h"

#include <chrono>
#include <filesystem>
#include <utility>

#include "dataplane/telemetry/metering/earlier_run.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"

namespace aurora::server {

void MeteringWiring::Wire(Worker::Options& worker) {
  rings_.push_back(std::make_unique<metering::UsageRing>());
  worker.usage = [this, ring = rings_.back().get()](const model::UsageRecord& record, const IpAddress& client) {
    const bool pushed = metering::PushUsage(*ring, record, client);
    if (metering::Writer* const writer = started_writer_.load(std::memory_order_acquire)) {
      writer->OnPushed();
    }
    return pushed;
  };
  worker.texts = {[this](model::KeptText text) { writer_->SaveText(std::move(text)); },
                  static_cast<size_t>(config_.server.audit_body_max_bytes)};
  worker.usage_clock = &clock_;
}

int64_t MeteringWiring::NowUs() const {
  const auto own = std::chrono::system_clock::now().time_since_epoch();
  return clock_.Correct(own / std::chrono::microseconds(1), uv::Loop::Now());
}

void MeteringWiring::AddCalls(ControlCalls& calls) const {
  calls.Add(DataPlaneCall::kReadFailures, [this](const DataPlaneCall& call, const channel::Reply& reply) {
    reply(failures_.Read(call.read_failures(), NowUs() / 1'000'000));
  });
}

void MeteringWiring::Start(std::function<void(const model::UsageRecord&)> on_unpriced) {
  metering::Options options;
  options.path = config_.storage.state_dir + "/traffic.db";
  options.node_id = config_.cluster.node_id;
  options.min_free_bytes = static_cast<uint64_t>(config_.storage.min_free_bytes);
  options.max_age = config_.storage.traffic_max_age;
  options.max_bytes = static_cast<uint64_t>(config_.storage.traffic_max_bytes);
  options.texts_max_age = config_.storage.audit_max_age;
  options.texts_max_bytes = static_cast<uint64_t>(config_.storage.audit_max_bytes);
  options.now_us = [this] { return NowUs(); };
  ReportUsageHealth(options);
  options.on_unpriced = std::move(on_unpriced);
  options.on_records = [this](const metering::UsageRing& ring, size_t count, int64_t unix_s) {
    failures_.Add(ring, count, unix_s);
    guardrail_log_.Add(ring, count, uv::Loop::Now());
    ReportSecrets(ring, count);
  };
  RecallSecretEvents(options.path);
  std::vector<metering::UsageRing*> rings;
  rings.reserve(rings_.size());
  for (const auto& ring : rings_) {
    rings.push_back(ring.get());
  }
  writer_ = std::make_unique<metering::Writer>(std::move(options), std::move(rings));
  started_writer_.store(writer_.get(), std::memory_order_release);
}

void MeteringWiring::RecallSecretEvents(const std::string& traffic_path) {
  for (const auto& event : metering::LoadEvents(traffic_path).value_or(std::vector<metering::DataPlaneEvent>())) {
    if (event.type == metering::SecretEvents::kType) {
      secret_events_.Recall(event.text, event.at_us);
    }
  }
}

void MeteringWiring::ReportSecrets(const metering::UsageRing& ring, size_t count) {
  for (size_t i = 0; i < count; ++i) {
    if (ring.At(i).secrets == nullptr) [[likely]] {
      continue;
    }
    for (metering::SecretEvents::Event& event : secret_events_.Add(ring.At(i))) {
      writer_->SaveEvent(event.sent ? "critical" : "warning", std::string(metering::SecretEvents::kType),
                         std::move(event.text));
    }
  }
}

void MeteringWiring::Stop() {
  if (writer_ != nullptr) {
    writer_->Stop();
  }
}

// The control plane puts into the node's status what the role page says about traffic.db.
void MeteringWiring::ReportUsageHealth(metering::Options& options) {
  options.on_lost = [this] { page_.SetUsageLost(rolepage::BoottimeNs()); };
  options.on_alarm = [this](std::string_view why) {
    page_.SetUsageUnwritten(!why.empty());
    why.empty() ? log::Info("usage is written again") : log::Error("usage is not written", {{"why", why}});
  };
  std::error_code error;
  const bool ran_before = std::filesystem::exists(config_.storage.state_dir + "/limits.db", error);
  if (ran_before && !std::filesystem::exists(options.path, error)) {
    options.on_lost();
  }
}

}  // namespace aurora::server
