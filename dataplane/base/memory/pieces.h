// Pieces: the output of one step to one side, as a list of spans that are written without copying.
// Thread: one loop. Bounds: 24 pieces; AddJoining joins them in the arena before the list is full.
// Lifetime: a piece is valid until the driver has drained the step's outbox.
#pragma once

#include <array>
#include <cstddef>
#include <cstring>
#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "shared/base/check.h"

namespace aurora::memory {

class Pieces {
 public:
  void Add(std::string_view s) {
    if (s.empty()) {
      return;
    }
    bytes_ += s.size();
    if (count_ > 0) {
      std::string_view& last = pieces_[count_ - 1];
      if (last.data() + last.size() == s.data()) {  // the two are adjacent in memory, so they become one piece
        last = {last.data(), last.size() + s.size()};
        return;
      }
    }
    AURORA_CHECK(count_ < pieces_.size());
    pieces_[count_++] = s;
  }
  // Does nothing if the first piece does not continue after `prefix`, or if the list is full.
  void ReplacePrefix(std::string_view prefix, std::string_view replacement) {
    if (count_ == 0 || count_ == pieces_.size() || pieces_[0] == prefix || !pieces_[0].starts_with(prefix)) {
      return;
    }
    pieces_[0].remove_prefix(prefix.size());
    for (size_t i = count_++; i > 0; --i) {
      pieces_[i] = pieces_[i - 1];
    }
    pieces_[0] = replacement;
    bytes_ = bytes_ - prefix.size() + replacement.size();
  }
  // Copies the last pieces into one. A piece that is longer than all behind it stays, or a step with thousands of
  // events would copy its beginning again and again.
  [[gnu::noinline]] void JoinLast(Arena& arena) {
    size_t first = 0;
    size_t size = bytes_;
    for (; first < count_ / 2 && 2 * pieces_[first].size() > size; ++first) {
      size -= pieces_[first].size();
    }

    char* const joined = arena.Allocate(size);
    char* end = joined;
    for (size_t i = first; i < count_; ++i) {
      end += pieces_[i].copy(end, pieces_[i].size());
    }
    pieces_[first] = {joined, size};
    count_ = first + 1;
  }
  void Clear() {
    count_ = 0;
    bytes_ = 0;
  }
  bool empty() const { return count_ == 0; }
  size_t count() const { return count_; }
  size_t bytes() const { return bytes_; }
  std::string_view operator[](size_t i) const { return pieces_[i]; }

 private:
  std::array<std::string_view, 24> pieces_;
  size_t count_ = 0;
  size_t bytes_ = 0;
};

// Adds a piece. Use it where one step may write more pieces than the list can hold.
inline void AddJoining(Pieces& pieces, Arena& arena, std::string_view bytes) {
  constexpr size_t kFull = 22;
  if (pieces.count() >= kFull) [[unlikely]] {
    pieces.JoinLast(arena);
  }
  pieces.Add(bytes);
}

}  // namespace aurora::memory
