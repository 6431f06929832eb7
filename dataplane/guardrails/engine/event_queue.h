// EventQueue: puts the text that a filter has held back where it stood among the events of its stream. A client joins
// deltas by their address, but a translation makes blocks from their order, so a late word would get a block of its
// own. The events behind such a gap wait until it is filled. Thread: one at a time. Bounds: beyond kGapsMax or
// kBytesMax the oldest gap closes, and its text goes out later. Always: the bytes of one text keep their order.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "dataplane/guardrails/engine/rest_event.h"

namespace aurora::guard {

class EventQueue {
 public:
  static constexpr size_t kGapsMax = 64;
  static constexpr size_t kBytesMax = size_t{256} << 10;

  struct Gap {
    uint64_t text = 0;
    size_t missing = 0;               // bytes of that text
    size_t at = 0;                    // in bytes()
    size_t event_at = 0;              // where the first event that waits begins
    const RestEvent* rest = nullptr;  // fills a gap between events; null: it is the end of a JSON string
  };
  enum class Next : uint8_t {
    kMore,       // the text continues
    kLastEvent,  // it ends in an event that takes what is left
    kNothing,    // it ends, so a gap takes what is left
  };

  // Checked events are appended to it.
  std::string& bytes() { return bytes_; }
  size_t size() const { return bytes_.size(); }
  // Requires: Fill ends the text before `gap.rest` is destroyed.
  void Add(const Gap& gap) { gaps_.push_back(gap); }
  // Closes the gap of this text that no event follows, so that the next event can fill it. Returns what it lacks.
  size_t TakeOver(uint64_t text);
  // Moves the beginning of `checked` into the gaps of this text. `changed`: it has a replacement, so their sizes fit
  // only up to the bracket of a placeholder. From that gap on it stays in one piece.
  void Fill(uint64_t text, bool changed, std::string& checked, Next next);
  bool has_gaps() const { return !gaps_.empty(); }
  bool HasGap(uint64_t text) const { return std::ranges::find(gaps_, text, &Gap::text) != gaps_.end(); }
  // Moves the events before the first gap to `out`.
  void Release(std::string& out);

 private:
  void Insert(size_t gap, std::string_view plain);

  std::string bytes_;
  std::vector<Gap> gaps_;  // by event
};

}  // namespace aurora::guard
