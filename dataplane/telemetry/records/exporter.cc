#include "dataplane/telemetry/records/exporter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <pthread.h>

#include "dataplane/telemetry/otlp/clock.h"
#include "dataplane/telemetry/otlp/delivery.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "shared/uv/loop.h"

namespace aurora::records {
namespace {

constexpr Duration kRetryAfterMax = Duration::Seconds(300);
constexpr Duration kRetryMin = Duration::Millis(500);
constexpr std::array<std::string_view, kStreams.size()> kSignals = {"usage records", "audit records",
                                                                    "repriced records", "content records"};

std::chrono::microseconds ToChrono(Duration duration) {
  return std::chrono::microseconds(duration.micros());
}

}  // namespace

Exporter::Exporter(Options options, std::shared_ptr<Counts> counts, std::unique_ptr<otlp::Sender> sender)
    : options_(std::move(options)), counts_(std::move(counts)), sender_(std::move(sender)), rng_(crypto::RandomU64()) {
  // The cursors must exist before the first request ends. After an error, the thread tries again and logs it.
  OpenBacklog().IgnoreError();
  PublishLag();
  thread_ = std::thread([this] { Run(); });
}

Exporter::~Exporter() {
  {
    const std::lock_guard lock(mu_);
    cancel_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

void Exporter::Drain(Instant deadline) {
  std::unique_lock lock(mu_);
  phase_ = Phase::kDraining;
  wake_.notify_all();
  for (int64_t sent = -1; (sent != counts_->sent || !options_.disk_stays) && uv::Loop::Now() < deadline;) {
    sent = counts_->sent;
    const Duration patience = std::min(options_.timeout, deadline - uv::Loop::Now());
    if (wake_.wait_for(lock, ToChrono(patience), [this] { return phase_ == Phase::kDrained; })) {
      return;
    }
  }
  log::Warn("some records are not exported; they are sent when the node starts again with this disk");
}

void Exporter::Run() {
  pthread_setname_np(pthread_self(), "aurora-export");
  std::unique_lock lock(mu_);
  Phase seen = Phase::kRunning;
  // The first round waits too, because the control plane may still be creating aurora.db.
  Duration pause = options_.interval;
  while (true) {
    wake_.wait_for(lock, ToChrono(pause), [&] { return cancel_ || phase_ != seen; });
    if (cancel_) {
      return;
    }
    if (std::exchange(seen, phase_) != phase_) {
      for (Lane& lane : lanes_) {
        lane.shipment.reset();  // a page that was read before the drain may not be the last one
        lane.retry_at = {};
      }
    }
    lock.unlock();
    const Instant next = Round(/*draining=*/seen == Phase::kDraining);
    pause = next - uv::Loop::Now();
    lock.lock();
    if (seen == Phase::kDraining && counts_->oldest_us == 0) {
      phase_ = Phase::kDrained;
      wake_.notify_all();
      return;
    }
  }
}

Instant Exporter::Round(bool draining) {
  const Instant now = uv::Loop::Now();
  Instant next = now + (draining ? kRetryMin : options_.interval);
  // The order varies, or the first stream would take all that a throttling collector allows.
  const size_t first = rng_.Below(lanes_.size());
  for (size_t turn = 0; turn < lanes_.size() && !cancel_; ++turn) {
    const size_t i = (first + turn) % lanes_.size();
    Lane& lane = lanes_[i];
    if (now < lane.retry_at) {
      next = std::min(next, lane.retry_at);
      continue;
    }

    const absl::StatusOr<bool> exported = Export(kStreams[i], lane);
    next = exported.value_or(false) ? now : next;
    if (!exported.ok()) {
      ++counts_->errors;
      // A node that stops has no time for a long backoff, and the collector's own pause replaces it.
      const Duration backoff = draining || uv::Loop::Now() < paused_until_ ? kRetryMin : lane.pace.NextBackoff(rng_);
      lane.retry_at = std::max(uv::Loop::Now() + backoff, paused_until_);
      next = std::min(next, lane.retry_at);
      lane.oldest_us = lane.oldest_us == 0 ? otlp::UnixMicros() : lane.oldest_us;  // an unreadable stream lags too
    }
    if (const auto news = exported.ok() ? failures_.End(kSignals[i])
                                        : failures_.Add(kSignals[i], Std(exported.status().message()), now)) {
      otlp::TellFailures(*news);
    }
    PublishLag();
  }
  if (backlog_.has_value()) {
    Drop(counts_->expired, backlog_->TakeExpired().value_or(0), "retention has deleted them");
  }
  std::ranges::for_each(failures_.Look(now), otlp::TellFailures);
  return next;
}

absl::StatusOr<bool> Exporter::Export(Stream stream, Lane& lane) {
  AURORA_ASSIGN_OR_RETURN(Backlog* const backlog, OpenBacklog());
  const bool resumes = lane.shipment.has_value() && lane.shipment->begun();
  if (!resumes) {
    absl::StatusOr<Page> page = backlog->Read(stream);
    if (!page.ok()) {
      backlog_.reset();
      return page.status();
    }
    lane.oldest_us = page->oldest_us;
    lane.shipment.emplace(*std::move(page), options_.backlog.node_id, lane.pace, rng_);
  }
  const Page& page = lane.shipment->page();
  if (page.rows.empty()) {
    lane.pace.ResetBackoff();
    return false;
  }
  PublishLag();
  AURORA_RETURN_IF_ERROR(Send(*lane.shipment));
  if (absl::Status saved = backlog->Acknowledge(page); !saved.ok()) {
    backlog_.reset();
    return saved;
  }
  Drop(counts_->damaged, page.damaged, "traffic.db is damaged");
  const bool more = page.full() || resumes;  // records have arrived during the pauses
  lane.oldest_us = more ? page.oldest_us : 0;
  lane.shipment.reset();
  return more;
}

absl::Status Exporter::Send(Shipment& shipment) {
  while (!shipment.done()) {
    if (cancel_ || uv::Loop::Now() < paused_until_) {
      return Unavailable(cancel_ ? "the node is stopping" : "it has asked for a pause");
    }

    const Instant began = uv::Loop::Now();
    const telemetry::Reply reply =
        sender_->Send(otlp::EncodeLogs(options_.resource, shipment.Next()), options_.timeout, cancel_);
    const auto took_us = static_cast<double>((uv::Loop::Now() - began).micros());
    const Shipment::Progress progress =
        shipment.OnReply(reply, took_us / static_cast<double>(options_.timeout.micros()));
    counts_->sent += progress.sent;
    Drop(counts_->rejected, progress.rejected, "the collector has rejected them: " + reply.why);
    if (progress.failed) {
      paused_until_ = uv::Loop::Now() + std::min(reply.pause, kRetryAfterMax);
      return Unavailable(reply.why);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Backlog*> Exporter::OpenBacklog() {
  if (!backlog_.has_value()) {
    AURORA_ASSIGN_OR_RETURN(backlog_, Backlog::Open(options_.backlog));
  }
  return &*backlog_;
}

void Exporter::PublishLag() {
  int64_t oldest_us = 0;
  for (const Lane& lane : lanes_) {
    if (lane.oldest_us != 0 && (oldest_us == 0 || lane.oldest_us < oldest_us)) {
      oldest_us = lane.oldest_us;
    }
  }
  counts_->oldest_us = oldest_us;
  options_.on_lag(oldest_us);
}

void Exporter::Drop(std::atomic<int64_t>& counter, int64_t records, std::string_view why) {
  if (records > 0) {
    counter += records;
    log::Warn("records are dropped from the export", {{"dropped", records}, {"why", why}});
    options_.on_dropped();
  }
}

}  // namespace aurora::records
