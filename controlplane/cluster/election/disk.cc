#include "controlplane/cluster/election/disk.h"

#include <algorithm>
#include <utility>

#include "shared/base/check.h"

namespace aurora::election {

void Disk::Await(Waiting step, bool durable) {
  step.version = durable ? durable_.version : 0;
  waiting_.push_back(std::move(step));
}

void Disk::DropAck() {
  std::erase_if(waiting_, [](const Waiting& w) { return w.step == Step::kAck; });
}

std::optional<Persist> Disk::Submit(Instant now) {
  if (!std::exchange(dirty_, false)) {
    return std::nullopt;
  }
  Persist persist{++version_, wanted_};
  writes_.push_back({persist, now});
  return persist;
}

std::optional<Waiting> Disk::TakeDue() {
  for (Waiting& step : waiting_) {
    step.version = step.version == 0 ? version_ : step.version;
  }
  const auto due =
      std::find_if(waiting_.begin(), waiting_.end(), [&](const Waiting& w) { return w.version <= durable_.version; });
  if (due == waiting_.end()) {
    return std::nullopt;
  }
  Waiting step = std::move(*due);
  waiting_.erase(due);
  return step;
}

void Disk::OnPersisted(uint64_t version) {
  AURORA_CHECK(version <= version_);
  while (!writes_.empty() && writes_.front().persist.version <= version) {
    durable_ = std::move(writes_.front().persist);
    writes_.pop_front();
    failed_ = false;
    reported_ = false;
    retry_at_ = Instant::Never();
  }
}

void Disk::OnFailed(Instant now, uint64_t version) {
  while (!writes_.empty() && writes_.front().persist.version <= version) {
    writes_.pop_front();
  }
  std::erase_if(waiting_, [&](const Waiting& w) {
    return w.version <= version && (w.step == Step::kVoteReply || w.step == Step::kCampaign);
  });
  failed_ = true;
  retry_at_ = now + kDiskRetry;
}

bool Disk::ShouldReport(Instant now) {
  return !Ok(now) && !std::exchange(reported_, true);
}

void Disk::Tick(Instant now) {
  if (now >= retry_at_) {
    retry_at_ = Instant::Never();
    dirty_ = true;
  }
}

Instant Disk::NextDeadline() const {
  if (writes_.empty() || reported_) {
    return retry_at_;
  }
  return std::min(retry_at_, writes_.front().since + kDiskTimeout + Duration::Millis(1));
}

}  // namespace aurora::election
