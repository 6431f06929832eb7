// BodyBudget: the memory that bodies in flight may use in the whole process. BodyLease: the part of one request.
// Source: docs/size-limits.md. Thread: all loops share the budget, without a lock; a lease has one loop.
// Units: bytes. Bounds: keys are hashed into kShares shares, and keys with the same hash have one together.
// Always: a key gets no more than it leaves free, so n busy keys hold at most 1/(n+1) of the budget each. A key's only
// request may use whatever is free, and the only request of the process is always granted.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "shared/base/time.h"

namespace aurora::memory {

// A request up to this size, with its headers, is not counted. server.limits.connections_max bounds those.
inline constexpr size_t kUncountedBytes = 4096;

enum class Grant : uint8_t {
  kGranted,
  kWait,         // ask again at BodyLease::RetryAt
  kKeyFull,      // the key's other requests hold its share
  kProcessFull,  // other keys hold the budget
};

class BodyBudget {
 public:
  static constexpr size_t kShares = 8192;
  // Of one key. A waiting request holds what one read has delivered, and the kernel's buffer of its socket.
  // Waiting also slows down a client that would repeat a rejected request at once.
  static constexpr int32_t kWaitingMax = 1024;

  explicit BodyBudget(int64_t total) : total_(total) {}

  int64_t total() const { return total_; }
  int64_t used() const { return used_.load(std::memory_order_relaxed); }

 private:
  friend class BodyLease;
  struct Share {
    std::atomic<int64_t> bytes{0};
    std::atomic<int32_t> waiting{0};
  };

  // The request has `held`, and its key may hold `ratio` times what stays free.
  Grant Take(Share& share, int64_t held, int64_t more, int64_t ratio) {
    int64_t before = used();
    do {
      const int64_t of_key = share.bytes.load(std::memory_order_relaxed);
      const int64_t free = total_ - before - more;
      if (before > held && (free < 0 || (of_key > held && of_key + more > ratio * free))) {
        return of_key > held && (free >= 0 || 2 * of_key >= before) ? Grant::kKeyFull : Grant::kProcessFull;
      }
    } while (!used_.compare_exchange_weak(before, before + more, std::memory_order_relaxed));
    share.bytes.fetch_add(more, std::memory_order_relaxed);
    return Grant::kGranted;
  }

  const int64_t total_;
  std::atomic<int64_t> used_{0};
  std::array<Share, kShares> shares_;
};

class BodyLease {
 public:
  static constexpr Duration kWaitMax = Duration::Seconds(2);

  BodyLease() = default;
  ~BodyLease() { Release(); }
  BodyLease(const BodyLease&) = delete;
  BodyLease& operator=(const BodyLease&) = delete;

  // Must precede Request and Resize. `key`: a hash of the API key. Without a budget everything is granted.
  void Open(BodyBudget* budget, uint32_t key) {
    budget_ = budget;
    share_ = static_cast<uint16_t>(key % BodyBudget::kShares);
  }

  // Raises the lease to `bytes` for data that the client has yet to send, and that can therefore wait.
  Grant Request(uint64_t bytes, Instant now) {
    const Grant grant = Raise(bytes, 1);
    if (grant != Grant::kGranted && MayWait(now)) {
      return Grant::kWait;
    }
    EndWait();
    return grant;
  }
  // After kWait. The intervals grow, so that many waiting requests cost little.
  Instant RetryAt(Instant now) const {
    const Duration interval = std::clamp(Waited(now) / 2, Duration::Millis(2), Duration::Millis(200));
    return now + std::min(interval, kWaitMax - Waited(now));
  }

  // Sets the lease to `bytes` for data that exists already. It may go beyond the key's share, up to twice what stays
  // free, so that requests which fill the share can still finish. Never kWait.
  Grant Resize(uint64_t bytes) {
    if (bytes < this->bytes()) {
      Give(bytes_ - static_cast<int64_t>(bytes));
    }
    return Raise(bytes, 2);
  }

  // Takes over what `other` holds, in place of the own bytes.
  void MoveFrom(BodyLease& other) {
    Release();
    other.EndWait();
    Open(std::exchange(other.budget_, nullptr), other.share_);
    bytes_ = std::exchange(other.bytes_, 0);
  }

  void Release() {
    if (budget_ != nullptr) [[unlikely]] {
      Close();
    }
  }

  uint64_t bytes() const { return static_cast<uint64_t>(bytes_); }

 private:
  BodyBudget::Share& share() const { return budget_->shares_[share_]; }

  Grant Raise(uint64_t bytes, int64_t ratio) {
    const int64_t more = static_cast<int64_t>(bytes) - bytes_;
    if (budget_ == nullptr || more <= 0) {
      return Grant::kGranted;
    }
    const Grant grant = budget_->Take(share(), bytes_, more, ratio);
    bytes_ += grant == Grant::kGranted ? more : 0;
    return grant;
  }
  void Give(int64_t bytes) {
    share().bytes.fetch_sub(bytes, std::memory_order_relaxed);
    budget_->used_.fetch_sub(bytes, std::memory_order_relaxed);
    bytes_ -= bytes;
  }
  Duration Waited(Instant now) const { return Duration::Micros(static_cast<uint32_t>(now.micros()) - waits_since_us_); }
  bool MayWait(Instant now) {
    if (std::exchange(waiting_, true)) {
      return Waited(now) < kWaitMax;
    }
    waits_since_us_ = static_cast<uint32_t>(now.micros());
    return share().waiting.fetch_add(1, std::memory_order_relaxed) < BodyBudget::kWaitingMax;
  }
  void EndWait() {
    if (std::exchange(waiting_, false)) {
      share().waiting.fetch_sub(1, std::memory_order_relaxed);
    }
  }
  // Not inlined, because most requests never open their lease.
  [[gnu::noinline]] void Close() {
    EndWait();
    Give(bytes_);
    budget_ = nullptr;
  }

  BodyBudget* budget_ = nullptr;
  int64_t bytes_ = 0;
  uint32_t waits_since_us_ = 0;  // the low bits, because every idle stream has a lease
  uint16_t share_ = 0;
  bool waiting_ = false;
};

}  // namespace aurora::memory
