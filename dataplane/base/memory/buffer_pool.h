// BufferPool and BodyBuffer: memory for bytes that are needed longer than one step, such as request bodies kept for a
// retry and incomplete events.
// Thread: one loop. Bounds: free lists of 1, 4, 16, 64 and 256 KiB, each with at most kIdleBytesMax of unused memory.
// Larger buffers come from operator new, or from a Spill, and are freed at once. The driver reads `bytes_in_use` to
// shed load.
// Always: kPaddingBytes readable bytes follow `capacity`, because simdjson needs them. A BodyBuffer never outlives its
// pool.
// AddressSanitizer: a buffer in a free list is poisoned, and the one that has been there longest is used first.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <new>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/poison.h"
#include "shared/base/check.h"

namespace aurora::memory {

// Other memory for large buffers. Take returns null if there is none.
class Spill {
 public:
  virtual ~Spill() = default;
  virtual char* Take(size_t bytes) = 0;
  virtual void Give(char* memory, size_t bytes) = 0;
};

class BufferPool {
 public:
  // The smallest size fits a short request that waits for its stream. It matters when thousands wait at the same time.
  static constexpr std::array<size_t, 5> kClasses = {1u << 10, 4u << 10, 16u << 10, 64u << 10, 256u << 10};
  static constexpr size_t kIdleBytesMax = 4u << 20;

  BufferPool() {
    for (auto& list : free_) {
      list.reserve(64);
    }
  }
  ~BufferPool() {
    for (auto& list : free_) {
      for (char* p : list) {
        ::operator delete(p);
      }
    }
  }
  BufferPool(const BufferPool&) = delete;
  BufferPool& operator=(const BufferPool&) = delete;

  // From ordinary memory.
  size_t bytes_in_use() const { return bytes_in_use_; }
  // Takes buffers above the largest class from `spill` while more than `bytes` are in use.
  void SpillAbove(size_t bytes, Spill* spill) {
    spill_above_ = bytes;
    spill_ = spill;
  }

 private:
  friend class BodyBuffer;

  static size_t ClassOf(size_t n) {
    for (size_t i = 0; i < kClasses.size(); ++i) {
      if (n <= kClasses[i]) {
        return i;
      }
    }
    return kClasses.size();
  }
  // The capacity of the buffer for n bytes.
  static size_t CapacityFor(size_t n) {
    const size_t c = ClassOf(n);
    return c < kClasses.size() ? kClasses[c] : n;
  }
  char* Take(size_t capacity) {
    const size_t c = ClassOf(capacity);
    if (c == kClasses.size() && spill_ != nullptr && bytes_in_use_ + capacity > spill_above_) [[unlikely]] {
      if (char* spilled = spill_->Take(capacity + kPaddingBytes); spilled != nullptr) {
        spilled_.push_back(spilled);
        return spilled;
      }
    }
    bytes_in_use_ += capacity;
    if (c < kClasses.size() && !free_[c].empty()) {
      char* p = free_[c].back();
      free_[c].pop_back();
      Unpoison(p, capacity + kPaddingBytes);
      return p;
    }
    char* p = static_cast<char*>(::operator new(capacity + kPaddingBytes));
    std::memset(p + capacity, 0, kPaddingBytes);
    return p;
  }
  void Give(char* p, size_t capacity) {
    const size_t c = ClassOf(capacity);
    if (c == kClasses.size() && !spilled_.empty()) [[unlikely]] {
      if (const auto at = std::find(spilled_.begin(), spilled_.end(), p); at != spilled_.end()) {
        spilled_.erase(at);
        spill_->Give(p, capacity + kPaddingBytes);
        return;
      }
    }
    bytes_in_use_ -= capacity;
    if (c < kClasses.size() && (free_[c].size() + 1) * capacity <= kIdleBytesMax) {
      free_[c].push_back(p);
      if constexpr (kPoisons) {
        Poison(p, capacity + kPaddingBytes);
        std::rotate(free_[c].begin(), free_[c].end() - 1, free_[c].end());
      }
    } else {
      ::operator delete(p);
    }
  }

  std::array<std::vector<char*>, kClasses.size()> free_;
  size_t bytes_in_use_ = 0;
  size_t spill_above_ = 0;
  Spill* spill_ = nullptr;
  std::vector<char*> spilled_;  // the buffers that came from it
};

// A byte string that grows in pooled memory. An empty one uses no memory.
class BodyBuffer {
 public:
  BodyBuffer() = default;
  ~BodyBuffer() { Release(); }
  BodyBuffer(const BodyBuffer&) = delete;
  BodyBuffer& operator=(const BodyBuffer&) = delete;

  void Reserve(BufferPool& pool, size_t n) {
    if (n <= capacity_) {
      return;
    }
    const size_t capacity = BufferPool::CapacityFor(n);
    char* p = pool.Take(capacity);
    if (size_ > 0) {
      std::memcpy(p, data_, size_);
    }
    const size_t size = size_;
    Release();
    pool_ = &pool;
    data_ = p;
    capacity_ = capacity;
    size_ = size;
  }
  // The unused bytes at the end of the buffer. Bytes that are written to their front and then passed to Append need not
  // be copied.
  std::span<char> Room() { return {data_ + size_, capacity_ - size_}; }
  void Append(BufferPool& pool, std::string_view s) {
    if (data_ != nullptr && s.data() == data_ + size_ && s.size() <= capacity_ - size_) {
      size_ += s.size();
      return;
    }
    if (s.size() > capacity_ - size_) {
      // Doubling keeps the cost of many appends linear. The first allocation has exactly the size needed.
      Reserve(pool, size_ == 0 ? s.size() : std::max(size_ + s.size(), capacity_ * 2));
    }
    if (!s.empty()) {
      std::memcpy(data_ + size_, s.data(), s.size());  // NOLINT: there is no capacity without data_
      size_ += s.size();
    }
  }
  // Requires room for `s`. It does not touch the pool, so another thread may call it.
  void AppendInPlace(std::string_view s) {
    AURORA_CHECK(s.size() <= capacity_ - size_);
    std::copy(s.begin(), s.end(), data_ + size_);
    size_ += s.size();
  }
  // Removes the first n bytes.
  void ConsumeFront(size_t n) {
    AURORA_DCHECK(n <= size_);
    std::memmove(data_, data_ + n, size_ - n);
    size_ -= n;
  }
  // Removes the last n bytes.
  void Shorten(size_t n) {
    AURORA_DCHECK(n <= size_);
    size_ -= n;
  }
  void Clear() { size_ = 0; }
  void Swap(BodyBuffer& other) {
    std::swap(pool_, other.pool_);
    std::swap(data_, other.data_);
    std::swap(size_, other.size_);
    std::swap(capacity_, other.capacity_);
  }
  void Release() {
    if (data_ != nullptr) {
      GiveBack();
    }
    size_ = 0;
  }

  std::string_view view() const { return {data_, size_}; }
  size_t size() const { return size_; }
  size_t capacity() const { return capacity_; }
  bool empty() const { return size_ == 0; }
  bool holds_memory() const { return data_ != nullptr; }

 private:
  // Not inlined, so that releasing an empty buffer, as every request does several times, costs nothing.
  [[gnu::noinline]] void GiveBack() {
    pool_->Give(data_, capacity_);
    data_ = nullptr;
    capacity_ = 0;
  }

  BufferPool* pool_ = nullptr;
  char* data_ = nullptr;
  size_t size_ = 0;
  size_t capacity_ = 0;
};

}  // namespace aurora::memory
