// Ring: passes values from one event loop to another thread. It has a single producer and a single consumer.
// Thread: Push on the loop only; Readable, At and Consume on the consumer's thread only; `dropped` on any.
// Bounds: kCapacity values. Their memory is reserved once, but the ring reuses its latest chunks first, so it touches
// only as much as its longest backlog has needed.
// Errors: a full ring drops the new value and counts it; Push never blocks or allocates.
// Always: values leave in the order in which they came; At(i) is valid until Consume. Push and Readable are
// sequentially consistent, so a consumer that announces its sleep in an atomic flag misses no value.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "shared/base/check.h"

namespace aurora::uv {

template <class T, size_t capacity>
class Ring {
 public:
  static constexpr size_t kCapacity = capacity;

  Ring() : memory_(std::allocator<T>().allocate(kChunksMax * kChunk), kChunksMax * kChunk) {}
  ~Ring() {
    std::destroy_n(memory_.data(), constructed_);
    std::allocator<T>().deallocate(memory_.data(), memory_.size());
  }
  Ring(const Ring&) = delete;
  Ring& operator=(const Ring&) = delete;

  // False: the ring is full, and the value was dropped and counted.
  template <class U>
  bool Push(U&& value) {
    const uint64_t tail = tail_.load(std::memory_order_relaxed);
    const uint64_t head = head_.load(std::memory_order_acquire);
    if (tail - head == kCapacity) {
      dropped_.fetch_add(1, std::memory_order_relaxed);
      return false;
    }
    if (tail % kChunk == 0) [[unlikely]] {
      BeginChunk(head, tail);
    }
    SlotAt(tail) = std::forward<U>(value);
    tail_.store(tail + 1);

    // The consumer has read the next slot last, so it is not in this core's cache. The first level would lose it again
    // before the next Push.
    const auto* const next = reinterpret_cast<const char*>(&SlotAt((tail + 1) % kChunk == 0 ? tail : tail + 1));
#pragma GCC unroll 32
    for (size_t at = 0; at < sizeof(T); at += 64) {
      __builtin_prefetch(next + at, 1, 2);
    }
    return true;
  }

  size_t Readable() const { return static_cast<size_t>(tail_.load() - head_.load(std::memory_order_relaxed)); }
  // The i-th oldest value, which may be moved from. `i` must be less than an earlier result of Readable().
  T& At(size_t i) const { return SlotAt(head_.load(std::memory_order_relaxed) + i); }
  void Consume(size_t n) {
    AURORA_DCHECK(n <= Readable());
    head_.store(head_.load(std::memory_order_relaxed) + n, std::memory_order_release);
  }

  uint64_t dropped() const { return dropped_.load(std::memory_order_relaxed); }

 private:
  static constexpr size_t kChunk = std::min<size_t>(32, kCapacity);
  // A full ring begins and ends in the middle of a chunk.
  static constexpr size_t kChunksMax = kCapacity / kChunk + 1;
  // The remainder of a power of two needs no division.
  static constexpr size_t kPlaces = 2 * (kCapacity / kChunk);
  static_assert(kCapacity % kChunk == 0);

  T& SlotAt(uint64_t position) const { return chunks_[position / kChunk % kPlaces][position % kChunk]; }

  void BeginChunk(uint64_t head, uint64_t tail) {
    for (; reclaimed_ < head / kChunk; ++reclaimed_) {
      free_[free_count_++] = chunks_[reclaimed_ % kPlaces];
    }
    if (free_count_ == 0) {
      T* const fresh = memory_.subspan(constructed_, kChunk).data();
      std::uninitialized_value_construct_n(fresh, kChunk);
      constructed_ += kChunk;
      free_[free_count_++] = fresh;
    }
    chunks_[tail / kChunk % kPlaces] = free_[--free_count_];
  }

  const std::span<T> memory_;
  std::array<T*, kPlaces> chunks_ = {};  // The producer sets an entry before it publishes the chunk's first value.

  // Only the producer uses these.
  size_t constructed_ = 0;
  uint64_t reclaimed_ = 0;  // the number of chunks that have been consumed and freed
  std::array<T*, kChunksMax> free_ = {};
  size_t free_count_ = 0;

  // On separate cache lines, so that the two threads do not slow each other down.
  alignas(64) std::atomic<uint64_t> head_{0};
  alignas(64) std::atomic<uint64_t> tail_{0};
  std::atomic<uint64_t> dropped_{0};
};

}  // namespace aurora::uv
