// Ring: passes values from one event loop to another thread. It has a single producer and a single consumer.
// Thread: Push on the loop only; Readable, At and Consume on the consumer's thread only; `dropped` on any.
// Bounds: kCapacity values, allocated once. Errors: a full ring drops the new value and counts it; Push never blocks or
// allocates. Always: values leave in the order in which they came; At(i) is valid until Consume.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "shared/base/check.h"

namespace aurora::uv {

template <class T, size_t capacity>
class Ring {
 public:
  static constexpr size_t kCapacity = capacity;

  Ring() : slots_(std::make_unique<T[]>(kCapacity)) {}
  Ring(const Ring&) = delete;
  Ring& operator=(const Ring&) = delete;

  // False: the ring is full, and the value was dropped and counted.
  template <class U>
  bool Push(U&& value) {
    const uint64_t tail = tail_.load(std::memory_order_relaxed);
    if (tail - head_.load(std::memory_order_acquire) == kCapacity) {
      dropped_.fetch_add(1, std::memory_order_relaxed);
      return false;
    }
    slots_[tail % kCapacity] = std::forward<U>(value);
    tail_.store(tail + 1, std::memory_order_release);
    // The next slot was last used a whole round ago, so it has left the cache. The first level would lose it again
    // before the next Push.
    const auto* const next = reinterpret_cast<const char*>(&slots_[(tail + 1) % kCapacity]);
#pragma GCC unroll 32
    for (size_t at = 0; at < sizeof(T); at += 64) {
      __builtin_prefetch(next + at, 1, 2);
    }
    return true;
  }

  size_t Readable() const {
    return static_cast<size_t>(tail_.load(std::memory_order_acquire) - head_.load(std::memory_order_relaxed));
  }
  // The i-th oldest value, which may be moved from. `i` must be less than an earlier result of Readable().
  T& At(size_t i) const {
    return slots_[(head_.load(std::memory_order_relaxed) + i) % kCapacity];
  }
  void Consume(size_t n) {
    AURORA_DCHECK(n <= Readable());
    head_.store(head_.load(std::memory_order_relaxed) + n, std::memory_order_release);
  }

  uint64_t dropped() const {
    return dropped_.load(std::memory_order_relaxed);
  }

 private:
  const std::unique_ptr<T[]> slots_;
  // On separate cache lines, so that the two threads do not slow each other down.
  alignas(64) std::atomic<uint64_t> head_{0};
  alignas(64) std::atomic<uint64_t> tail_{0};
  std::atomic<uint64_t> dropped_{0};
};

}  // namespace aurora::uv
