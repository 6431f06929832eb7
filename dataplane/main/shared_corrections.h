// SharedCorrections: the CorrectionTable of all loops. Thread: any.
// Always: a request takes the lock only if its target, or one in the same bucket, has needed a correction lately.
#pragma once

#include <array>
#include <atomic>
#include <mutex>

#include "dataplane/proxy/exchange/attempts/correction_memory.h"

namespace aurora::server {

class SharedCorrections final : public exchange::CorrectionMemory {
 public:
  bool MayKnow(uint64_t target, Instant now) const override {
    return now < expires_[target % kBuckets].load(std::memory_order_relaxed);
  }

  std::vector<dialect::Correction> Recall(uint64_t scope, Instant now) const override {
    const std::lock_guard lock(mu_);
    return table_.Recall(scope, now);
  }

  void Remember(uint64_t target, uint64_t scope, const dialect::Correction& correction, Instant now) override {
    const std::lock_guard lock(mu_);
    table_.Remember(scope, correction, now);
    expires_[target % kBuckets].store(now + exchange::CorrectionTable::kLifetime, std::memory_order_relaxed);
  }

 private:
  static constexpr size_t kBuckets = 509;

  std::array<std::atomic<Instant>, kBuckets> expires_ = {};
  mutable std::mutex mu_;
  exchange::CorrectionTable table_;
};

}  // namespace aurora::server
