// Arena: scratch memory of one step, in which heads, chunk framing and error bodies are rendered.
// Thread: one loop. Bounds: 64 KiB without malloc. A step that needs more gets overflow blocks, which Reset() frees.
// Lifetime: everything is valid until Reset(), which the driver calls after it has drained the Outbox.
// Always: 64 readable bytes follow every allocation, because simdjson needs them.
// AddressSanitizer: all other bytes are poisoned, and each step uses other addresses than the step before it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <initializer_list>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "dataplane/base/memory/poison.h"

namespace aurora::memory {

inline constexpr size_t kPaddingBytes = 64;

class Arena {
 public:
  explicit Arena(size_t bytes = 64 * 1024) : block_(new char[BlockBytes(bytes)]()), bytes_(bytes) {
    Poison(block_.get(), BlockBytes(bytes));
  }
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  // Returns uninitialised bytes without alignment.
  char* Allocate(size_t n) {
    if (n > bytes_ - used_) [[unlikely]] {
      return AllocateOverflow(n);
    }
    char* p = front() + used_;
    used_ += n;
    Unpoison(p, n + kPaddingBytes);
    return p;
  }
  // Frees the unused end of the latest allocation, from `end` on. Has no effect on an overflow block.
  void ShrinkTo(const char* end) {
    if (end >= front() && end <= front() + used_) {
      Poison(end + kPaddingBytes, static_cast<size_t>(front() + used_ - end));
      used_ = static_cast<size_t>(end - front());
    }
  }
  // Whether the next Allocate(n) starts exactly at `end`. Then two pieces can be joined.
  bool Continues(const char* end, size_t n) const {
    return end == front() + used_ && n <= bytes_ - used_;
  }
  std::string_view Copy(std::string_view s) {
    char* p = Allocate(s.size());
    if (!s.empty()) {
      std::memcpy(p, s.data(), s.size());
    }
    return {p, s.size()};
  }
  std::string_view Join(std::initializer_list<std::string_view> parts) {
    size_t size = 0;
    for (const std::string_view part : parts) {
      size += part.size();
    }
    char* const text = Allocate(size);
    char* at = text;
    for (const std::string_view part : parts) {
      if (!part.empty()) {
        std::memcpy(at, part.data(), part.size());
        at += part.size();
      }
    }
    return {text, size};
  }

  void Reset() {
#ifdef AURORA_ADDRESS_SANITIZER
    MoveFront();
#endif
    used_ = 0;
    if (!overflow_.empty()) [[unlikely]] {
      overflow_.clear();
      spare_ = {};
    }
  }
  size_t used() const { return used_; }

 private:
  // Small allocations share a block, so that they still join. Otherwise AddJoining would copy the output again and
  // again.
  [[gnu::noinline]] char* AllocateOverflow(size_t n) {
    if (n > spare_.size()) {
      const size_t bytes = std::max(n, bytes_);
      char* const block = overflow_.emplace_back(std::make_unique_for_overwrite<char[]>(bytes + kPaddingBytes)).get();
      if (n == bytes) {
        return block;
      }
      Poison(block, bytes + kPaddingBytes);
      spare_ = {block, bytes};
    }

    char* const begin = spare_.data();
    spare_ = spare_.subspan(n);
    Unpoison(begin, n + kPaddingBytes);
    return begin;
  }

  static size_t BlockBytes(size_t bytes) { return (kPoisons ? 2 * bytes : bytes) + kPaddingBytes; }
#ifdef AURORA_ADDRESS_SANITIZER
  char* front() const { return block_.get() + front_; }
  // If the next step began at the same address, its first allocation would make a stale view accessible again.
  void MoveFront() {
    Poison(front(), used_ + kPaddingBytes);
    if (used_ > 0) {
      front_ += (used_ + kPaddingBytes + 7) / 8 * 8;
      front_ = front_ <= bytes_ ? front_ : 0;
    }
  }

  size_t front_ = 0;
#else
  char* front() const { return block_.get(); }
#endif
  std::unique_ptr<char[]> block_;
  size_t bytes_;
  size_t used_ = 0;
  std::vector<std::unique_ptr<char[]>> overflow_;
  std::span<char> spare_;  // the unused end of an overflow block
};

}  // namespace aurora::memory
